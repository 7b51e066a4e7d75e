//! Whether the files rule out an unclean election on startup. That takes more than a question about
//! the running cluster does: no excerpt and no other node's file counts.

use crate::base::ids::NodeId;
use crate::evidence::{Cluster, find_missing_keys};
use crate::image::Image;
use crate::log::ServerProperties;
use crate::model::availability::{UNCLEAN_ELECTION_KEY, UncleanElectionPolicy};
use crate::model::effective_configs::WhyUnseen;
use crate::model::effective_configs::keys::UNCLEAN_ELECTION;

pub(crate) fn unclean_policy_on_start<'a>(
    cluster: &Cluster,
    image: &'a Image,
) -> UncleanElectionPolicy<'a> {
    let files = cluster.server_properties(&[]);
    let mut policy = UncleanElectionPolicy::from_files(image, &files);
    if policy.by_default().known() == Some(&true) {
        return policy;
    }

    let unseen = policy.by_default().unseen();
    if unseen.is_some_and(|unseen| !unseen.reasons().all(WhyUnseen::is_fillable)) {
        return policy;
    }
    if !has_files_of_all_voters(cluster, &files) {
        return UncleanElectionPolicy::from_files(image, &[]);
    }
    // What is still unseen is the file of a leader that is no longer a voter.
    policy.settle_default(false);
    policy
}

/// Any voter can become the active controller, so the file of each one counts.
fn has_files_of_all_voters(cluster: &Cluster, files: &[ServerProperties]) -> bool {
    let voters = cluster.voters().ids;
    let mut of_controllers = Vec::from_iter(files);
    of_controllers.retain(|file| {
        file.is_controller() || file.node_id().is_some_and(|id| voters.contains(&NodeId(id)))
    });
    !of_controllers.is_empty()
        && cluster.voters_without_config().is_empty()
        && of_controllers.into_iter().all(shows_setting)
}

fn shows_setting(file: &ServerProperties) -> bool {
    match file.get(UNCLEAN_ELECTION_KEY) {
        Some(text) => UNCLEAN_ELECTION.parse(text).is_some(),
        None => find_missing_keys(file).is_empty(),
    }
}
