//! The proofs that the `server.properties` files show what a start depends on. What is unknown is
//! never read as the default.

use super::{MissingProof, Proven};
use crate::base::text::{join_and, join_with_noun};
use crate::evidence::{Cluster, Node, PackedDoubt, find_missing_keys};
use crate::image::Image;
use crate::predict::{UnknownReason, find_exposed_topics};

/// Each file that was passed is whole, and hides no value that matters. A file that was not passed
/// is an entry under "Not checked".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Configs(());

/// No setting that the files do not show can change who is elected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Elections(());

pub(super) fn prove_configs(cluster: &Cluster) -> Proven<Configs> {
    for index in cluster.one_copy_per_node() {
        if let Some(gap) = find_gap(&cluster.nodes[index]) {
            return Err(gap.to_doubt(&cluster.node_name(index)));
        }
    }
    Ok(Configs(()))
}

/// Whether a node's file, if it has one, shows all that a start depends on.
pub(crate) fn is_config_whole(node: &Node) -> bool {
    find_gap(node).is_none()
}

enum Gap<'a> {
    Missing(Vec<&'a str>),
    Hidden(Vec<&'a str>),
    HiddenByBundle,
}

fn find_gap(node: &Node) -> Option<Gap<'_>> {
    let file = node.config.as_ref()?;
    let missing = find_missing_keys(file);
    if !missing.is_empty() {
        return Some(Gap::Missing(missing));
    }

    // A bundle that has checked the original vouches for what it has masked.
    let has_recorded_gap = node.was_packed_with(PackedDoubt::Config);
    if node.has_packed_config() && !has_recorded_gap {
        return None;
    }
    let hidden = file.find_hidden_start_keys();
    if !hidden.is_empty() {
        return Some(Gap::Hidden(hidden));
    }
    has_recorded_gap.then_some(Gap::HiddenByBundle)
}

impl Gap<'_> {
    fn to_doubt(&self, node: &str) -> MissingProof {
        let doubt = MissingProof::new(UnknownReason::IncompleteConfigs);
        let file = format!("the server.properties of {node}");
        match self {
            Self::Missing(keys) => doubt
                .because(format!("{file} lacks {}", join_and(keys)))
                .listed_as(format!("the rest of {file}"))
                .settled_by(
                    "pass the whole file, with any settings that come from --override or the \
                     environment",
                ),
            Self::Hidden(keys) => doubt
                .because(format!("{file} does not show the value of {}", join_and(keys)))
                .settled_by("pass a copy with the actual values, using --server-properties"),
            Self::HiddenByBundle => doubt
                .because(format!("the bundle's mask hides a mistake in {file}"))
                .listed_as(format!("the masked lines in {file}"))
                .settled_by("run `kraftlens verify` on that node, or pass the original file"),
        }
    }
}

pub(super) fn prove_elections(
    cluster: &Cluster,
    before_shutdown: Option<&Image>,
) -> Proven<Elections> {
    let newcomers = cluster.possible_new_voters();
    if !newcomers.is_empty() {
        let remedy =
            format!("pass the server.properties of {}", join_with_noun("node", &newcomers));
        return Err(MissingProof::new(UnknownReason::PossibleVoters).settled_by(remedy));
    }
    if find_exposed_topics(cluster, before_shutdown).iter().all(|topic| topic.is_setting_known) {
        return Ok(Elections(()));
    }

    let voters = cluster.voters_without_config();
    let mut remedy = "pass the whole server.properties of each controller".to_owned();
    if !voters.is_empty() {
        remedy = format!("pass the server.properties of {}", join_with_noun("controller", &voters));
    }
    Err(MissingProof::new(UnknownReason::PossibleUncleanElection).settled_by(remedy))
}
