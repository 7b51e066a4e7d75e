//! What a node would get wrong at its next start, although its files are sound.
//!
//! A running node applies records as they come. A starting node applies all that follow its
//! snapshot as one `MetadataDelta`, and Kafka has bugs there. Timing can split a delta, so these
//! predictions are likely, but not certain. `tests/judge restarts` compares them with Kafka.

mod cleared_elr;
mod events;
mod topic_configs;
mod users;

pub use cleared_elr::FatalRecord;
pub(crate) use cleared_elr::{fails_to_clear_elrs, has_short_lived_topic};
pub use topic_configs::OldTopicConfig;
pub use users::EmptiedMechanism;
pub(crate) use users::find_users_lost_in_snapshot;

use crate::evidence::{Cluster, Node, NodeIndex};
use crate::image::{State, TransactionEnd};
use crate::kafka::releases::{Release, ReleaseRange};
use crate::model::effective_configs::NO_NODE;
use crate::model::nodes::possible_releases;
use crate::record::{ClearElrRecord, RemoveTopicRecord, RemoveUserScramCredentialRecord};
use events::read_deltas;

/// How the state after a node's next start would differ from that of its log.
#[derive(Debug, Default)]
pub(crate) struct ReplayBugs {
    pub emptied_mechanisms: Vec<EmptiedMechanism>,
    pub old_configs: Vec<OldTopicConfig>,
    pub fatal_record: Option<FatalRecord>,
}

impl ReplayBugs {
    /// For a node of a cluster. `release` replaces the one that it last registered with.
    pub(crate) fn predict(cluster: &Cluster, index: NodeIndex, release: Option<Release>) -> Self {
        let node = &cluster.nodes[index];
        let alone = Self::find(node, node, release);

        // A node fetches what it has missed before it applies its log, and that may be the cure.
        let best = cluster.best_node();
        let (_, end) = node.log_end();
        if !alone.is_empty()
            && cluster.agrees_with_best(index)
            && best.log.trusted_batch_at(end).is_some()
        {
            return Self::find(node, best, release);
        }
        alone
    }

    fn is_empty(&self) -> bool {
        self.emptied_mechanisms.is_empty()
            && self.old_configs.is_empty()
            && self.fatal_record.is_none()
    }

    fn find(node: &Node, leader: &Node, release: Option<Release>) -> Self {
        let log = &*node.log;
        if !has_deletion(node.state()) || !is_predictable(node) {
            return Self::default();
        }

        let mut deltas = read_deltas(log, log.first_applied_offset());
        if let Some(last) = deltas.last_mut() {
            let (_, end) = node.log_end();
            last.extend(read_deltas(&leader.log, end).into_iter().flatten());
        }

        let image = leader.state().image();
        let registered = possible_releases(image, node.id().map_or(NO_NODE, |id| id.0));
        let releases = release.map_or(registered, ReleaseRange::only);
        Self {
            emptied_mechanisms: users::find_emptied_mechanisms(log, &deltas, image),
            old_configs: topic_configs::find_old_configs(log, &deltas, image, releases),
            fatal_record: cleared_elr::find_fatal_record(&deltas, releases),
        }
    }
}

/// Whether Kafka is sure to get the same state from a node's own files as we do. This also rules
/// out two rare bugs that have no prediction.
pub(crate) fn replays_correctly(node: &Node) -> bool {
    let state = node.state();

    // Kafka: MetadataBatchLoader keeps the records of an aborted transaction if more follow.
    let has_aborted_records = state.transactions().iter().any(|transaction| {
        matches!(transaction.end, TransactionEnd::Aborted { .. }) && transaction.record_count > 0
    });

    // Kafka: in 4.0.0, a ClearElrRecord brings back a deleted topic (KAFKA-19383).
    let releases = possible_releases(state.image(), node.id().map_or(NO_NODE, |id| id.0));
    let may_revive_topic = releases.oldest <= Release::new(4, 0)
        && has_deletion(state)
        && state.log_tally().metadata().any(|(api_key, _)| api_key == ClearElrRecord::API_KEY);

    !has_aborted_records && !may_revive_topic && ReplayBugs::find(node, node, None).is_empty()
}

/// Each of the bugs needs one.
fn has_deletion(state: &State) -> bool {
    const API_KEYS: [i16; 2] =
        [RemoveTopicRecord::API_KEY, RemoveUserScramCredentialRecord::API_KEY];
    state.log_tally().metadata().any(|(api_key, _)| API_KEYS.contains(&api_key))
}

/// Whether Apache Kafka would start on these very records. Damage has predictions of its own.
fn is_predictable(node: &Node) -> bool {
    let state = node.state();
    node.log.dir().is_some()
        && node.log.cutoff_offset().is_none()
        && state.unbroken().is_some()
        && !state.image().is_incomplete()
        && state.image().features().distribution().is_none()
}
