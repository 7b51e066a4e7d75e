//! The order in which to start brokers that are down. If a topic allows unclean elections, its
//! offline partitions take whichever replica is back first. An unknown setting counts as allowed.

use super::wording;
use crate::base::ids::NodeId;
use crate::base::problem::{BrokerReturn, Fix};
use crate::evidence::Cluster;
use crate::predict::ExposedTopic;
use std::collections::BTreeSet;

/// The brokers that must not be the first to return.
#[derive(Default)]
pub(super) struct StartOrder<'a> {
    /// Each lacks messages of a partition that it could be elected for.
    pub(super) late: Vec<NodeId>,
    /// The topics of those partitions that allow unclean elections.
    unclean_topics: Vec<&'a str>,
    /// Whether there is another one, for which the files do not show that.
    has_unknown_setting: bool,
    /// Whether these topics or the quorum need a late broker, which would then wait for itself.
    pub(super) is_circular: bool,
}

impl<'a> StartOrder<'a> {
    pub(super) fn find<'t>(
        cluster: &Cluster,
        topics: impl IntoIterator<Item = &'t ExposedTopic<'a>>,
        stopped: &[NodeId],
    ) -> Self
    where
        'a: 't,
    {
        let mut order = Self::default();
        let mut late = BTreeSet::<NodeId>::new();
        let mut complete_sets = Vec::new();
        for topic in topics {
            let mut behind = topic.behind.iter().filter(|id| stopped.contains(id)).peekable();
            if behind.peek().is_none() {
                continue;
            }

            late.extend(behind);
            complete_sets.extend(&topic.complete_sets);
            if topic.is_setting_known {
                order.unclean_topics.push(topic.name);
            } else {
                order.has_unknown_setting = true;
            }
        }
        if late.is_empty() {
            return order;
        }

        let voters = cluster.voters_at_start();
        let early_votes = voters.ids.iter().filter(|id| !late.contains(*id)).count();
        let lacks_majority = !voters.ids.is_empty() && early_votes < voters.majority();
        let lacks_leader = complete_sets.iter().any(|ids| ids.iter().all(|id| late.contains(id)));
        order.is_circular = lacks_majority || lacks_leader;
        order.late = Vec::from_iter(late);
        order
    }

    /// The wait between the other brokers and the late ones.
    pub(super) fn wait(&self) -> Fix {
        if self.has_unknown_setting {
            return wording::wait_for_other_brokers(&self.late);
        }
        wording::wait_for_topics(&self.late, &self.unclean_topics)
    }

    /// The steps that start the late brokers, once the others have been started.
    pub(super) fn start_late(&self, cluster: &Cluster, how: BrokerReturn) -> Vec<Fix> {
        if self.late.is_empty() {
            return Vec::new();
        }
        if !self.is_circular {
            return vec![self.wait(), wording::start_afterwards(&self.late, how)];
        }

        let mut steps = Vec::new();
        if !self.unclean_topics.is_empty() {
            steps.push(wording::disable_unclean_elections(&self.unclean_topics));
        }
        if self.has_unknown_setting {
            steps.push(wording::check_controller_configs(cluster, &self.late));
            steps.push(wording::start_if_no_risk(&self.late, how));
        } else {
            steps.push(wording::start_afterwards(&self.late, how));
        }
        steps
    }
}
