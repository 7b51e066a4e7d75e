//! The backup that comes before the start of a broker which may have messages that its partitions'
//! leaders lack. Every fix and every plan that starts such a broker gets it from here.

use super::Cause;
use crate::base::ids::NodeId;
use crate::base::problem::Fix;
use crate::base::text::{join_all, join_all_with_noun};
use crate::image::Image;
use crate::model::availability::ReplicaKey;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// One step for all such brokers.
#[derive(Clone, Debug)]
pub(crate) struct BackupBeforeStart {
    /// Sorted, and never empty.
    pub(crate) brokers: Vec<NodeId>,
    pub(crate) fix: Fix,
}

impl BackupBeforeStart {
    /// `None` if there are no `replicas` that a start may truncate.
    pub(crate) fn new<'a>(
        replicas: impl IntoIterator<Item = &'a ReplicaKey>,
        image: &Image,
    ) -> Option<Self> {
        /// An instruction cannot end in "and 9 more".
        const MAX_NAMED_PARTITIONS: usize = 5;

        let mut brokers = BTreeSet::new();
        let mut partitions = BTreeSet::new();
        for &(topic, number, broker) in replicas {
            if let Some(topic) = image.topics().by_id(topic) {
                brokers.insert(NodeId(broker));
                partitions.insert((topic.name(), number));
            }
        }
        if brokers.is_empty() {
            return None;
        }

        let what = if partitions.len() <= MAX_NAMED_PARTITIONS {
            join_all(partitions.iter().map(|(topic, number)| format!("{topic}-{number}")))
        } else {
            "the log directories".to_owned()
        };
        let brokers = brokers.into_iter().collect_vec();
        let names = join_all_with_noun("broker", &brokers);
        let (them, they) = if brokers.len() == 1 { ("it", "It") } else { ("them", "They") };
        let fix = Fix::new(format!(
            "back up {what} on {names} before you start {them}. {they} would truncate any messages \
             that the new leader lacks"
        ));
        Some(Self { brokers, fix })
    }

    /// Whether a fix starts one of the brokers.
    fn must_precede(&self, fix: &Fix) -> bool {
        fix.nodes_to_start().iter().any(|id| self.brokers.contains(id))
    }

    /// Makes it the first fix of each problem that starts one of the brokers.
    pub(in crate::diagnosis) fn add_to(&self, causes: &mut [Cause]) {
        for cause in causes {
            for problem in std::iter::once(&mut cause.problem).chain(&mut cause.symptoms) {
                if problem.fixes.iter().any(|fix| self.must_precede(fix)) {
                    problem.fixes.insert(0, self.fix.clone());
                }
            }
        }
    }
}
