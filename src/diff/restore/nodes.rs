//! Restore steps for feature levels, brokers, controllers, voters and static configs.

use super::{Difference, Part, Restore, Step, by_hand, former};
use crate::diff::Action;
use crate::ids::NodeId;
use crate::image::{KRAFT_VERSION, Voter};
use crate::kafka::levels::{CONTROLLERS_UNREGISTER, LevelText, METADATA_VERSION, downgrade_blocker};
use crate::kafka::tools::{AdminCommand, FeatureUpdate};
use crate::model::Value;

fn level(value: &Option<Value>) -> i16 {
    let level = value.as_ref().and_then(Value::number).unwrap_or(0);
    i16::try_from(level).unwrap_or(i16::MAX)
}

impl Restore<'_> {
    pub(super) fn feature(&mut self, difference: &Difference, name: &str) {
        let Some(field) = difference.field("level") else {
            return;
        };
        let (had, has) = (level(&field.before), level(&field.after));
        let update = |direction| Step::run(AdminCommand::UpdateFeatures(direction, vec![(name.to_owned(), had)]));
        // Kafka: FeatureCommand splits at the equals sign.
        if name.contains('=') || name.is_empty() {
            self.note(Part::Lost, difference, "Kafka's tools do not accept this name");
        } else if had > has {
            self.step(Part::RaisedFeatures, update(FeatureUpdate::Upgrade));
        } else if name == KRAFT_VERSION {
            self.note(Part::Lost, difference, format!("level {had}: kraft.version cannot be downgraded"));
        } else if name == METADATA_VERSION
            && let Some(blocker) = downgrade_blocker(has, had)
        {
            self.note(
                Part::Lost,
                difference,
                format!(
                    "{}: Kafka refuses to downgrade below {}, which changed metadata",
                    LevelText(had),
                    blocker.name
                ),
            );
        } else {
            self.step(Part::LoweredFeatures, update(FeatureUpdate::SafeDowngrade));
        }
    }

    pub(super) fn broker(&mut self, difference: &Difference, id: i32) {
        match difference.action {
            Action::Added => {
                self.note(
                    Part::NewNodes,
                    difference,
                    "it is new: move its replicas away and stop it before you unregister it",
                );
                self.step(Part::NewNodes, Step::destroy(AdminCommand::UnregisterBroker(NodeId(id))));
            }
            Action::Removed => self.note(Part::Nodes, difference, "start it, and it registers itself"),
            _ => {
                if difference.became("fenced") {
                    self.note(Part::Nodes, difference, "it is fenced: start it");
                }
                self.registration(difference);
            }
        }
    }

    /// Adds a note for the fields that a node reports itself.
    fn registration(&mut self, difference: &Difference) {
        let has_note = |name: &str| name == "decommissioned" || (name == "fenced" && difference.became(name));
        let former = former(difference, |name| !has_note(name));
        if !former.is_empty() {
            self.note(Part::Nodes, difference, format!("reported by the node itself: {former}"));
        }
    }

    /// Whether all voters of the first state still are. Otherwise removing the new ones may leave no majority.
    fn has_former_voters(&self) -> bool {
        let [before, after] =
            [self.before, self.after].map(|image| image.quorum().voters().map_or(&[][..], |set| &set.voters));
        let is_left =
            |voter: &Voter| after.iter().any(|other| (other.id, other.directory) == (voter.id, voter.directory));
        !before.is_empty() && before.iter().all(is_left)
    }

    pub(super) fn controller(&mut self, difference: &Difference, id: i32) {
        match difference.action {
            Action::Added => {
                self.note(
                    Part::NewNodes,
                    difference,
                    "it is new: stop it before you unregister it, which needs 4.4-IV2 (33)",
                );
                // Levels are raised before this step, and lowered after it.
                let levels = [self.before, self.after].map(|image| image.features().metadata_version());
                let stays_voter = self.after.quorum().voter_ids().contains(&NodeId(id)) && !self.has_former_voters();
                if !stays_voter && levels.into_iter().flatten().any(|(level, _)| level >= CONTROLLERS_UNREGISTER) {
                    self.step(Part::NewNodes, Step::destroy(AdminCommand::UnregisterController(NodeId(id))));
                }
            }
            Action::Removed => self.note(Part::Nodes, difference, "start it, and it registers itself"),
            _ => {
                if difference.became("decommissioned") {
                    self.note(Part::Nodes, difference, "it was decommissioned: start it, and it registers itself");
                } else if difference.field("decommissioned").is_some() {
                    let command = by_hand(&AdminCommand::DecommissionController(NodeId(id)));
                    self.note(
                        Part::Nodes,
                        difference,
                        format!("it was decommissioned before; on patched Kafka run {command}"),
                    );
                }
                self.registration(difference);
            }
        }
    }

    pub(super) fn voter(&mut self, difference: &Difference, id: i32) {
        match (difference.action, difference.field("directoryId").and_then(|field| field.after.as_ref())) {
            (Action::Added, Some(Value::Uuid(directory))) => {
                let remove = AdminCommand::RemoveController(NodeId(id), *directory);
                if self.has_former_voters() {
                    self.step(Part::Voters, Step::destroy(remove));
                } else {
                    let command = by_hand(&remove);
                    self.note(
                        Part::Voters,
                        difference,
                        format!("it is new; once the former voters are back, run {command}"),
                    );
                }
            }
            (Action::Removed, _) => {
                let command = by_hand(&AdminCommand::AddController);
                self.note(Part::Voters, difference, format!("it was a voter; on that node run {command}"));
            }
            _ => {
                let former = former(difference, |_| true);
                self.note(Part::Voters, difference, format!("set by its configuration and disk: {former}"));
            }
        }
    }

    pub(super) fn static_config(&mut self, difference: &Difference, id: i32, key: &str) {
        let Some(field) = difference.field("value") else {
            return;
        };
        let words = match &field.before {
            None => format!("broker {id} did not report it"),
            Some(Value::Null) => format!("not set in the file of broker {id}: {key}"),
            Some(value) => format!("in the file of broker {id}: {key}={}", value.inline()),
        };
        self.note(Part::Nodes, difference, words);
    }
}
