//! The voters of the repaired cluster.

use super::{Endpoint, Members};
use crate::base::ids::NodeId;
use crate::base::text::join_all;
use crate::image::Image;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::plan::repair::{Disks, NoteCode, Notes, Reason, Refusal};
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// The lowest metadata.version of a dynamic quorum: 3.9-IV0.
const MIN_DYNAMIC_QUORUM_LEVEL: i16 = 21;

impl Members {
    pub(in crate::plan::repair) fn plan_quorum(
        &mut self,
        disks: &Disks<'_>,
        image: Option<&Image>,
        metadata_version: i16,
        notes: &mut Notes,
    ) -> Result<(), Refusal> {
        let was_dynamic = image.is_some_and(|image| image.quorum().voters().is_some());
        let mut files = self.controllers.iter().filter_map(|&id| disks.server_properties(id));
        let lacks_static_voters =
            files.any(|file| file.node_id().is_some() && static_voters(file).is_empty());
        if !was_dynamic && !lacks_static_voters {
            return self.plan_static_quorum(disks, image);
        }

        if metadata_version < MIN_DYNAMIC_QUORUM_LEVEL {
            let message =
                format!("a quorum without {STATIC_VOTERS_KEY} needs metadata.version 3.9 or later");
            let hint = "set the voters in each server.properties";
            return Err(Reason::WouldNotStart.refuse(message, hint));
        }
        for &id in &self.controllers {
            self.voter_endpoints.insert(id, choose_endpoints(id, disks, image, notes)?);
        }
        Ok(())
    }

    fn plan_static_quorum(
        &mut self,
        disks: &Disks<'_>,
        image: Option<&Image>,
    ) -> Result<(), Refusal> {
        let mut voters = agreed_static_voters(disks)?;
        if voters.is_empty()
            && let Some(image) = image
        {
            voters.extend(image.quorum().voter_ids().iter().map(|id| id.0));
        }

        self.controllers.retain(|id| voters.contains(id));
        if self.controllers.len() <= voters.len() / 2 {
            let absent = join_all(voters.iter().filter(|id| !self.controllers.contains(id)));
            let message = format!("without {absent}, the static quorum has no majority");
            let hint = format!(
                "pass formatted log directories for the new voters, or shorten \
                 {STATIC_VOTERS_KEY} on all nodes and pass those files"
            );
            return Err(Reason::WouldNotStart.refuse(message, hint));
        }
        Ok(())
    }
}

fn static_voters(file: &ServerProperties) -> BTreeSet<i32> {
    file.static_voters().into_iter().flatten().collect()
}

/// Empty if no `server.properties` has any.
fn agreed_static_voters(disks: &Disks<'_>) -> Result<BTreeSet<i32>, Refusal> {
    let mut agreed = BTreeSet::new();
    for file in disks.node_ids().into_iter().filter_map(|id| disks.server_properties(id)) {
        let voters = static_voters(file);
        if agreed.is_empty() {
            agreed = voters;
        } else if !voters.is_empty() && voters != agreed {
            let path = file.path.display();
            let message = format!(
                "{path} lists different voters in {STATIC_VOTERS_KEY} than the other nodes"
            );
            let hint = "use the same list on all nodes, or they would form two quorums";
            return Err(Reason::Inconsistent.refuse(message, hint));
        }
    }
    Ok(agreed)
}

/// The configuration comes before the metadata, because the hosts may have been renamed.
fn choose_endpoints(
    id: i32,
    disks: &Disks<'_>,
    image: Option<&Image>,
    notes: &mut Notes,
) -> Result<Vec<Endpoint>, Refusal> {
    let subject = format!("voter:{id}");
    let mut endpoints =
        disks.server_properties(id).and_then(configured_endpoints).unwrap_or_default();
    if endpoints.is_empty() {
        endpoints = image.and_then(|image| logged_endpoints(image, id)).unwrap_or_default();
        notes.add(NoteCode::VoterAddress, &subject, "");
    }
    if endpoints.is_empty() {
        let message = format!("the address of voter {id} is unknown");
        let hint = "pass its configuration with --server-properties, with the controller's host in \
             advertised.listeners";
        return Err(Reason::NeedsOption.refuse(message, hint));
    }

    let addresses =
        endpoints.iter().map(|Endpoint { host, port, .. }| format!("{host}:{port}")).join(", ");
    notes.add(NoteCode::Voters, &subject, format!("{}, {addresses}", disks.metadata_dir_id(id)));
    Ok(endpoints)
}

fn logged_endpoints(image: &Image, id: i32) -> Option<Vec<Endpoint>> {
    let voter = image.quorum().voters()?.voters.iter().find(|voter| voter.id == NodeId(id))?;
    let endpoints = voter.endpoints.iter().map(|old| Endpoint {
        name: old.name.to_string(),
        host: old.host.to_string(),
        port: old.port,
    });
    Some(endpoints.collect())
}

fn configured_endpoints(file: &ServerProperties) -> Option<Vec<Endpoint>> {
    let names = file.get_list("controller.listener.names").unwrap_or_default();
    names.into_iter().map(|name| configured_endpoint(file, name.trim())).collect()
}

/// `None` if the host is left for Kafka or a config provider to fill in.
fn configured_endpoint(file: &ServerProperties, name: &str) -> Option<Endpoint> {
    let mut listeners =
        ["advertised.listeners", "listeners"].into_iter().flat_map(|key| file.addresses(key));
    let (_, host, port) = listeners
        .find(|(other, ..)| other.is_some_and(|other| other.eq_ignore_ascii_case(name)))?;

    let host = host.trim_matches(['[', ']']);
    if ["", "0.0.0.0", "::"].contains(&host) || host.contains('$') {
        return None;
    }
    Some(Endpoint { name: name.to_uppercase(), host: host.to_owned(), port })
}
