//! The voters of the repaired cluster.

use super::{Endpoint, Members, find_quorum_image};
use crate::base::ids::NodeId;
use crate::base::text::join_and;
use crate::image::Image;
use crate::kafka::admin_commands::Endpoints;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::plan::repair::{Disks, MetadataCopies, NoteCode, Notes, Reason, Refusal};
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// The lowest metadata.version of a dynamic quorum: 3.9-IV0.
const MIN_DYNAMIC_QUORUM_LEVEL: i16 = 21;

impl Members {
    /// Keeps the voters that are here, and adds one only if the quorum needs it.
    pub(in crate::plan::repair) fn plan_quorum<'a>(
        &mut self,
        disks: &Disks<'a>,
        copies: &MetadataCopies<'a>,
        metadata_version: i16,
        notes: &mut Notes,
    ) -> Result<(), Refusal> {
        let image = find_quorum_image(disks, copies);
        let former: BTreeSet<i32> =
            image.iter().flat_map(|image| image.quorum().voter_ids()).map(|id| id.0).collect();

        let was_dynamic = image.is_some_and(|image| image.quorum().voters().is_some());
        let mut files = self.controllers.iter().filter_map(|&id| disks.server_properties(id));
        let lacks_static_voters =
            files.any(|file| file.node_id().is_some() && static_voters(file).is_empty());
        if !was_dynamic && !lacks_static_voters {
            self.plan_static_quorum(disks, &former, notes)?;
            self.note_new_voters(&former, image, notes);
            return Ok(());
        }

        if metadata_version < MIN_DYNAMIC_QUORUM_LEVEL {
            let message =
                format!("a quorum without {STATIC_VOTERS_KEY} needs metadata.version 3.9 or later");
            let hint = "set the voters in each server.properties";
            return Err(Reason::WouldNotStart.refuse(message, hint));
        }

        if former.is_empty() {
            self.note_guessed_voters(notes);
        } else {
            self.keep_former_voters(&former, image, notes);
            self.note_new_voters(&former, image, notes);
        }
        for &id in &self.controllers {
            self.voter_endpoints.insert(id, choose_endpoints(id, disks, image, notes)?);
        }
        Ok(())
    }

    /// The new voter set has only nodes that are here, so one voter is enough for a majority.
    fn keep_former_voters(
        &mut self,
        former: &BTreeSet<i32>,
        image: Option<&Image>,
        notes: &mut Notes,
    ) {
        let all = std::mem::take(&mut self.controllers);
        self.controllers.extend(all.iter().filter(|id| former.contains(id)));
        if self.controllers.is_empty() {
            self.controllers.extend(all.iter().min_by_key(|&&id| NonVoter::new(id, image)));
        }

        for &id in all.iter().filter(|id| !self.controllers.contains(id)) {
            let detail = NonVoter::new(id, image).describe();
            notes.add(NoteCode::Observer, format!("controller:{id}"), detail);
        }
    }

    fn note_new_voters(&self, former: &BTreeSet<i32>, image: Option<&Image>, notes: &mut Notes) {
        for &id in &self.controllers {
            let kind = NonVoter::new(id, image);
            let is_new = if former.is_empty() {
                kind == NonVoter::Decommissioned
            } else {
                !former.contains(&id)
            };
            if is_new {
                notes.add(NoteCode::NewVoter, format!("controller:{id}"), kind.describe());
            }
        }
    }

    fn note_guessed_voters(&self, notes: &mut Notes) {
        // The only controller must have been the voter.
        if self.controllers.len() > 1 {
            for id in &self.controllers {
                notes.add(NoteCode::VoterList, format!("controller:{id}"), "");
            }
        }
    }

    /// A broker for the admin tools, if a `server.properties` shows its address.
    pub(crate) fn admin_endpoints(&self, disks: &Disks<'_>) -> Endpoints {
        let mut brokers = self.brokers.iter().filter_map(|&id| disks.server_properties(id));
        let broker = brokers.find_map(|file| {
            let protocol = file.get("security.inter.broker.protocol").unwrap_or("PLAINTEXT");
            let listener = file.get("inter.broker.listener.name").unwrap_or(protocol);
            configured_endpoint(file, listener.trim_ascii())
        });
        Endpoints { broker: broker.as_ref().map(Endpoint::address), controllers: Vec::new() }
    }

    fn plan_static_quorum(
        &mut self,
        disks: &Disks<'_>,
        former: &BTreeSet<i32>,
        notes: &mut Notes,
    ) -> Result<(), Refusal> {
        let mut voters = agreed_static_voters(disks)?;
        if voters.is_empty() {
            voters.clone_from(former);
        }
        if voters.is_empty() {
            self.note_guessed_voters(notes);
            return Ok(());
        }

        self.controllers.retain(|id| voters.contains(id));
        if self.controllers.len() <= voters.len() / 2 {
            let absent = join_and(voters.iter().filter(|id| !self.controllers.contains(id)));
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

impl Endpoint {
    fn address(&self) -> String {
        let Self { host, port, .. } = self;
        if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }
}

/// Why a controller is not a voter. Those that somebody has retired come last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NonVoter {
    Observer,
    Removed,
    Decommissioned,
}

impl NonVoter {
    fn new(id: i32, image: Option<&Image>) -> Self {
        let Some(image) = image else { return Self::Observer };
        if image.decommissioned_controllers().any(|(controller, _)| controller.id == id) {
            return Self::Decommissioned;
        }
        let mut past_voters = image.quorum().voter_history().iter().flat_map(|set| &set.voters);
        if past_voters.any(|voter| voter.id == NodeId(id)) { Self::Removed } else { Self::Observer }
    }

    fn describe(self) -> &'static str {
        match self {
            Self::Observer => "",
            Self::Removed => "it was removed from the quorum",
            Self::Decommissioned => "it was decommissioned",
        }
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

    let addresses = endpoints.iter().map(Endpoint::address).join(", ");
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
    names.into_iter().map(|name| configured_endpoint(file, name.trim_ascii())).collect()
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
