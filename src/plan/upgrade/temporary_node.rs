//! The cure for a retired controller on stock Kafka: below metadata.version 4.4-IV2, only another
//! registration can replace its old one.
//!
//! `tests/judges/live/retired_controller.py` carries these steps out with real Kafka.

use super::advice::Adviser;
use super::step::{ConfigFile, UpgradeStep};
use crate::base::ids::NodeId;
use crate::base::problem::Fix;
use crate::base::text::join_all_with_noun;
use crate::diagnosis::voter_changes::VoterChanges;
use crate::image::Image;
use crate::kafka::admin_commands::{format_storage_command, start_server_command};
use crate::kafka::codes::SecurityProtocol;
use crate::kafka::releases::{NEWEST_RELEASE, Release};
use crate::log::STATIC_VOTERS_KEY;
use crate::model::nodes::voter_address;
use crate::predict::upgrade::ClusterFeatures;
use itertools::Itertools as _;
use std::path::Path;

const FILE_NAME: &str = "temporary.properties";
const ADDRESS: &str = "HOST:9093";

/// The step that registers each of these controllers again, from a node of the newest release. The
/// `needed` one would do for now, but its registration would block the next upgrade again.
pub(super) fn register_again(
    adviser: &Adviser<'_>,
    ids: &[i32],
    needed: Release,
) -> Option<UpgradeStep> {
    let changes = adviser.voter_changes();
    let VoterChanges { image, cluster, .. } = changes;
    let (&id, others) = ids.split_first()?;
    let is_dynamic = cluster.live_voters.is_some();
    let cluster_id = image.log().side_files().cluster_id().unwrap_or("CLUSTER_ID");
    let path = Path::new(FILE_NAME);

    let create =
        Fix::new(format!("create {FILE_NAME}, and add your controllers' security settings"));
    let format = Fix::new("format its directory");
    let start = Fix::new("start it");
    // Kafka: ControllerRegistrationManager.
    let stop = Fix::new("stop it when it logs \"Our registration has been persisted\"");
    // Two processes with one ID overwrite each other's registration over and over.
    let stop_old = changes.stop_former_voter(id);
    let mut steps = vec![
        stop_old.into(),
        UpgradeStep { file: Some(config_file(image, cluster, id)), ..create.into() },
        format.command(format_storage_command(cluster_id, path, is_dynamic)).into(),
        start.command(start_server_command(path)).into(),
        stop.into(),
    ];
    if !others.is_empty() {
        let others = join_all_with_noun("controller", others);
        let repeat = format!("repeat this for {others}, with a new empty directory each time");
        steps.push(Fix::new(repeat).into());
    }

    let release = needed.max(NEWEST_RELEASE);
    let software = if adviser.needs_draft {
        adviser.describe_software(release)
    } else {
        format!("the newest release ({release} or later)")
    };
    let controllers = join_all_with_noun("controller", ids);
    let summary = format!("register {controllers} again from a temporary node on {software}");
    Some(UpgradeStep { steps, ..Fix::new(summary).into() })
}

/// Whether this is the step of [`register_again`].
pub(super) fn starts_temporary_node(step: &UpgradeStep) -> bool {
    step.steps.iter().filter_map(|part| part.file.as_ref()).any(|file| file.name == FILE_NAME)
}

fn config_file(image: &Image, cluster: &ClusterFeatures, id: i32) -> ConfigFile {
    let (listener, protocol) = voters_listener(image, cluster)
        .unwrap_or_else(|| ("CONTROLLER".to_owned(), SecurityProtocol::PLAINTEXT));
    let mut lines = vec![
        "process.roles=controller".to_owned(),
        format!("node.id={id}"),
        "log.dirs=EMPTY_DIRECTORY".to_owned(),
        format!("listeners={listener}://{ADDRESS}"),
        format!("controller.listener.names={listener}"),
    ];
    if protocol != SecurityProtocol::PLAINTEXT {
        lines.push(format!("listener.security.protocol.map={listener}:{protocol}"));
    }

    let voters = voter_addresses(image, cluster);
    let caution = if cluster.live_voters.is_some() {
        let servers = voters.iter().map(|(_, address)| address).join(",");
        lines.push(format!("controller.quorum.bootstrap.servers={servers}"));
        "Do not enable controller.quorum.auto.join.enable, or it would become a voter.".to_owned()
    } else {
        // Kafka: a controller does not start unless its own list has it, and with bootstrap servers
        // it never registers in a static quorum.
        let list = voters.iter().map(|(voter, address)| format!("{voter}@{address}")).join(",");
        lines.push(format!("{STATIC_VOTERS_KEY}={list},{id}@{ADDRESS}"));
        format!("Do not add {id} to {STATIC_VOTERS_KEY} on any other node.")
    };
    ConfigFile { name: FILE_NAME, lines, caution }
}

/// The name and the protocol of the listener on which the voters talk to each other.
fn voters_listener(image: &Image, cluster: &ClusterFeatures) -> Option<(String, SecurityProtocol)> {
    let controllers = image.cluster().controllers();
    let voter = cluster.all_voters().iter().find_map(|id| controllers.get(id))?;
    let endpoint =
        image.records().controller_record(voter.registration)?.end_points.iter().next()?;

    // The name ends up in a file that is pasted.
    let name = endpoint.name.to_str().into_owned();
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
    is_plain.then_some((name, SecurityProtocol(endpoint.security_protocol)))
}

/// Each voter with its `host:port`, or with a placeholder if the log does not say how to reach it.
fn voter_addresses(image: &Image, cluster: &ClusterFeatures) -> Vec<(i32, String)> {
    let ids = cluster.live_voters.as_ref().unwrap_or(&cluster.static_voters.ids);
    let mut voters = Vec::new();
    for &id in ids.iter().sorted() {
        voters.push((id, voter_address(image, NodeId(id)).unwrap_or_default()));
    }

    // Static voters that advertise nothing may all register as localhost:9093.
    let is_ambiguous = !voters.iter().map(|(_, address)| address).all_unique();
    for (id, address) in &mut voters {
        if is_ambiguous || address.is_empty() || address.starts_with(':') {
            *address = format!("HOST_OF_{id}:PORT");
        }
    }
    voters
}
