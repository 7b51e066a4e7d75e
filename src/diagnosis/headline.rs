//! The first line of an answer.

use super::{Diagnosis, Scope, Situation};
use crate::base::problem::Code;
use crate::base::text::{Thousands, counted};
use crate::evidence::Cluster;

impl Diagnosis {
    /// The first line of an answer: the worst problem, or the situation.
    pub(crate) fn headline(&self, cluster: &Cluster) -> String {
        let situation = self.situation.describe();
        let Some(first) = self.actionable_causes().next() else {
            return match self.situation {
                _ if self.has_code(Code::ZookeeperDirectory) => {
                    "This is the log directory of a broker in ZooKeeper mode: its topics are in \
                     ZooKeeper."
                        .to_owned()
                }
                _ if !self.situation.has_cluster_state() => situation,
                _ => {
                    format!(
                        "{situation} {}",
                        self.no_problem_caveat().unwrap_or_else(|| "No problem found.".to_owned())
                    )
                }
            };
        };
        let problem = first.describe(cluster, self.offline_partition_count());
        match self.situation {
            Situation::Stopped { .. } if first.scope == Scope::State => {
                format!("{situation} {problem}")
            }
            _ => problem,
        }
    }

    /// What is worth saying instead of "No problem found", although no action is needed.
    pub fn no_problem_caveat(&self) -> Option<String> {
        let mut events = self.outcome.nodes.iter().flat_map(|start| &start.metadata.events);
        let all_down =
            self.audited_state.image().cluster().brokers().values().all(|broker| broker.fenced);
        let refusal =
            events.find(|event| matches!(event.code, Code::DraftVersion | Code::UnsupportedLevel));

        match refusal {
            Some(event) if event.code == Code::DraftVersion => Some(
                "Only a development build can start on this log: controllers up to Kafka 4.4 \
                     stop."
                    .to_owned(),
            ),
            Some(_) => Some(
                "Kafka 4.x cannot start on this log until a snapshot covers its old \
                     metadata.version."
                    .to_owned(),
            ),
            None if self.has_code(Code::DeletedTopicData) => Some(
                "The messages of a deleted topic are still in -delete directories, for a \
                     minute."
                    .to_owned(),
            ),
            None if self.offline_partition_count() == 0 => {
                let caveat = "The metadata was copied from ZooKeeper; the migration can be \
                              finished or rolled back.";
                self.has_code(Code::MIGRATION_DUAL_WRITE).then(|| caveat.to_owned())
            }
            None if all_down && matches!(self.situation, Situation::Stopped { .. }) => {
                Some("These files do not show the state before that.".to_owned())
            }
            None => Some(format!(
                "{} waiting for a broker.",
                counted(
                    Thousands(self.offline_partition_count()),
                    "partition was",
                    "partitions were"
                )
            )),
        }
    }
}
