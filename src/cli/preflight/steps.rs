//! The steps and commands that make a refused request pass.

use super::words::Words;
use crate::preflight::{Action, Refusal, Verdict, Who};
use crate::text::{counted, listed};
use std::collections::BTreeMap;

/// Something to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Order(String),
    /// To be pasted.
    Command(String),
}

/// Actions that are the same for several nodes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Task {
    UpgradeActive,
    UpgradeBrokers,
    UpgradeVoters,
    RegisterOnce,
    Register,
    RemoveEmptyBrokers,
    RemoveBrokers,
    RemoveControllers,
    Decommission,
    LeaveStaticVoters,
}

/// `broker 1`, `brokers 1, 2 and 3`.
pub(super) fn nodes(role: &str, ids: &[i32]) -> String {
    let names: Vec<String> = ids.iter().map(i32::to_string).collect();
    format!("{role}{} {}", if ids.len() == 1 { "" } else { "s" }, listed(&names))
}

impl Words<'_> {
    /// The actions in order, grouping those that differ only in the node.
    pub(super) fn steps(&self, actions: &[Action], verdicts: &[Verdict]) -> Vec<Step> {
        let mut steps = Vec::new();
        let mut tasks: BTreeMap<Task, Vec<i32>> = BTreeMap::new();
        let mut release = String::new();
        for action in actions {
            let (task, id) = match action {
                Action::Run { who, release: needed } => {
                    release = format!("Kafka {needed} or later");
                    match who {
                        Who::Local if self.cluster.is_led_by_broker() => continue,
                        Who::Local => match self.id(*who) {
                            Some(id) => (Task::UpgradeVoters, id),
                            None => (Task::UpgradeActive, -1),
                        },
                        Who::Broker(id) => (Task::UpgradeBrokers, *id),
                        Who::Controller(id) if self.member(*who).is_none() => (Task::Register, *id),
                        Who::Controller(id) if self.voter(*who) == Some(false) => (Task::RegisterOnce, *id),
                        Who::Controller(id) => (Task::UpgradeVoters, *id),
                    }
                }
                Action::FinishMigration if !self.cluster.left_behind.is_empty() => {
                    let left = self.cluster.left_behind.iter();
                    steps.extend(left.map(|id| {
                        Step::Order(format!("restart broker {id} in KRaft mode, or unregister it if it is gone"))
                    }));
                    continue;
                }
                Action::FinishMigration => {
                    let words = "finish the migration from ZooKeeper on the current release: `kraftlens audit` shows \
                                 what is missing";
                    steps.push(Step::Order(words.to_owned()));
                    continue;
                }
                Action::RaiseFirst { release, is_newer } => {
                    let (while_running, server) = (format!("Kafka {release}"), self.server());
                    if *is_newer {
                        steps.push(Step::Order(format!("upgrade all nodes to {while_running}, and no further")));
                    }
                    steps.push(Step::Command(format!("kafka-features.sh {server} upgrade --metadata {release}")));
                    continue;
                }
                Action::UnregisterBroker { id } => match self.replicas.get(id) {
                    None | Some(0) => (Task::RemoveEmptyBrokers, *id),
                    Some(_) => (Task::RemoveBrokers, *id),
                },
                Action::UnregisterController { id } => (Task::RemoveControllers, *id),
                Action::Decommission { id } => (Task::Decommission, *id),
                Action::LeaveStaticVoters { id } => (Task::LeaveStaticVoters, *id),
                Action::AskAs { .. } => continue,
                Action::AskAlso { feature, level } => {
                    let level = Self::level(feature, *level);
                    steps.push(Step::Order(format!("raise {feature} to {level} as well")));
                    continue;
                }
                Action::LeaveOut { feature } => {
                    let verdict = verdicts.iter().find(|verdict| verdict.change.feature == *feature);
                    let why = verdict.and_then(|verdict| {
                        let is_of_request = |refusal: &&Refusal| {
                            !matches!(refusal, Refusal::Unsupported { .. } | Refusal::NotRegistered { .. })
                        };
                        let refusal = verdict.refusals.iter().find(is_of_request)?;
                        Some(format!(": {}", self.refusal(refusal, verdict)))
                    });
                    steps.push(Step::Order(format!("leave out {feature}{}", why.unwrap_or_default())));
                    continue;
                }
            };
            tasks.entry(task).or_default().push(id);
        }
        for (task, ids) in tasks {
            self.task(task, &ids, &release, &mut steps);
        }
        steps
    }

    fn task(&self, task: Task, ids: &[i32], release: &str, steps: &mut Vec<Step>) {
        let (brokers, controllers) = (nodes("broker", ids), nodes("controller", ids));
        let (they, them) = if ids.len() == 1 { ("it is", "it") } else { ("they are", "them") };
        let mut order = |words: String| steps.push(Step::Order(words));
        let tool = match task {
            Task::UpgradeActive => {
                return order(format!("upgrade {} to {release}", self.node(Who::Local)));
            }
            Task::UpgradeBrokers => return order(format!("upgrade {brokers} to {release}")),
            Task::UpgradeVoters => return order(format!("upgrade {controllers} to {release}")),
            Task::RegisterOnce => {
                let (a, registers) = if ids.len() == 1 {
                    ("a controller with id", "it registers")
                } else {
                    ("controllers with ids", "they register")
                };
                let ids: Vec<String> = ids.iter().map(i32::to_string).collect();
                return order(format!("start {a} {} on {release} once, so that {registers} again", listed(&ids)));
            }
            Task::Register => {
                let registers = if ids.len() == 1 { "it registers" } else { "they register" };
                return order(format!("start {controllers} on {release}, so that {registers}"));
            }
            Task::LeaveStaticVoters => {
                return order(format!("take {controllers} out of controller.quorum.voters on every node"));
            }
            Task::RemoveEmptyBrokers => {
                order(format!(
                    "start {brokers} on the new release; if {they} gone, remove {them} (no replica is there):"
                ));
                "unregister"
            }
            Task::RemoveBrokers => {
                let replicas =
                    ids.iter().filter_map(|id| self.replicas.get(id)).fold(0, |all: u64, n| all.saturating_add(*n));
                let replicas = counted(replicas, "replica", "replicas");
                order(format!(
                    "start {brokers} on the new release; if {they} gone, move {replicas} away and remove {them}:"
                ));
                "unregister"
            }
            Task::RemoveControllers => "unregister-controller",
            Task::Decommission => "decommission-controller",
        };
        let flag = if task == Task::Decommission { "--controller-id" } else { "--id" };
        let command = |id: &str| format!("kafka-cluster.sh {tool} {} {flag} {id}", self.server());
        if ids.len() <= 3 {
            steps.extend(ids.iter().map(|id| Step::Command(command(&id.to_string()))));
        } else {
            let ids: Vec<String> = ids.iter().map(i32::to_string).collect();
            steps.push(Step::Command(format!("for id in {}; do {}; done", ids.join(" "), command("$id"))));
        }
    }
}
