use crate::base::problem::{Command, Defect, DefectSpecialCase};
use crate::diagnosis::findings::framework::*;
use crate::diagnosis::subjects;
use crate::evidence::Node;
use crate::image::State;
use crate::kafka::admin_commands::{AdminCommand, ConfigChange};
use crate::kafka::codes::ScramMechanism;
use crate::model::Id;
use crate::model::nodes::admin_endpoints;
use crate::model::nodes::ids::broker_and_voter_ids;
use crate::predict::replay_bugs::{EmptiedMechanism, find_users_lost_in_snapshot};
use std::sync::Arc;

/// SCRAM users that nodes lose when they replay the deletion of another user.
#[derive(Clone, Debug, PartialEq)]
pub struct LostUsers {
    /// The nodes that lose them.
    pub nodes: Vec<NodeIndex>,
    /// The users, and the deletion.
    pub loss: EmptiedMechanism,
    /// How far it has come.
    pub stage: LossStage,
    /// Whether the nodes are known to be stopped.
    pub is_stopped: bool,
}

/// How far a loss of users has come. Each stage has a different cure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LossStage {
    /// The node still has the users.
    AtNextStart,
    /// It has replayed the deletion, but has written no snapshot since.
    SinceLastStart,
    /// Its newest snapshot lacks the users.
    InSnapshot,
}

impl LostUsers {
    pub(super) fn new(node: &Node, loss: EmptiedMechanism) -> Self {
        // A password that was set after the last start works until the next one.
        let image = node.state().image();
        let has_lost_any = loss.lost_users.iter().any(|user| {
            let record = image.scram().get(&(loss.mechanism, Arc::clone(user)));
            let origin = record.and_then(|record| image.log().origin(*record));
            origin.is_some_and(|set| super::has_started_since(node, set.offset.max(loss.deletion)))
        });
        let stage = if has_lost_any { LossStage::SinceLastStart } else { LossStage::AtNextStart };
        Self { nodes: Vec::new(), loss, stage, is_stopped: super::is_stopped(node) }
    }

    /// `replayed` is the node's state as read from its earliest base.
    pub(in crate::diagnosis) fn find_in_snapshot(
        cluster: &Cluster,
        index: NodeIndex,
        replayed: &State,
    ) -> Vec<Self> {
        let node = &cluster.nodes[index];
        let loaded = node.state().image();
        let has_same_end = replayed.image().provenance().offset == loaded.provenance().offset;
        if node.is_loose() || !has_same_end || replayed.defects().has_damaged_records() {
            return Vec::new();
        }

        let mut found = Vec::new();
        for loss in find_users_lost_in_snapshot(replayed.image(), loaded) {
            let is_stopped = super::is_stopped(node);
            found.push(Self { nodes: vec![index], loss, stage: LossStage::InSnapshot, is_stopped });
        }
        found
    }

    /// Whether a defect of the snapshot is part of this finding.
    pub(in crate::diagnosis) fn reports(&self, defect: &Defect) -> bool {
        defect.special_case == Some(DefectSpecialCase::SnapshotLacksUser(self.loss.mechanism))
    }

    fn set_password(&self, cluster: &Cluster, user: &str) -> Command {
        let mechanism = ScramMechanism(self.loss.mechanism).display_name();
        let change = ConfigChange::set("users", Some(user), &mechanism, "[password=PASSWORD]");
        let endpoints = admin_endpoints(cluster.best_node().state().image());
        AdminCommand::AlterConfigs(change).command(&endpoints)
    }

    // Checked with Kafka 4.4.0: setting the passwords of the lost users does not last.
    fn cancel_deletion(&self, cluster: &Cluster) -> Vec<Fix> {
        let user = &self.loss.deleted_user;
        let create = format!("create user {user} again, with a password that nobody keeps");
        let mut fixes = vec![Fix::new(create).command(self.set_password(cluster, user))];

        if self.stage == LossStage::AtNextStart && !self.is_stopped {
            fixes.push(self.wait_for_snapshot().when("if you do not create it"));
        } else {
            let restart = Fix::restart(
                broker_and_voter_ids(cluster.best_node().state().image()),
                "restart it after that command, and before its next snapshot. Setting the \
                 passwords again would only last until a restart",
            );
            fixes.push(restart.when("if a node has started without the users"));
        }
        fixes
    }

    fn wait_for_snapshot(&self) -> Fix {
        let offset = self.loss.deletion;
        Fix::new(format!("do not restart a node until it has a snapshot past offset {offset}"))
    }

    // Checked with Kafka 4.4.0: deleting such a user keeps a controller from starting.
    fn set_passwords_again(&self, cluster: &Cluster) -> Vec<Fix> {
        let command = self.loss.lost_users.first().map(|user| self.set_password(cluster, user));
        let set = "set the password of each of these users again, without deleting the user first. \
             No restart is needed";
        let mut fixes = vec![Fix::new(set).command(command)];

        if self.stage == LossStage::InSnapshot && self.is_stopped {
            let condition = "if the passwords are unknown, or the node cannot start";
            fixes.extend(self.restore_from_log(cluster).into_iter().map(|it| it.when(condition)));
        }
        fixes
    }

    fn restore_from_log(&self, cluster: &Cluster) -> Vec<Fix> {
        let EmptiedMechanism { deleted_user, deletion, is_reversible, .. } = &self.loss;
        if !is_reversible {
            let recover = "stop all nodes, and run `kraftlens recover`, which follows the log";
            return vec![FixAction::Recover(recover.to_owned()).into()];
        }
        let nodes = cluster.node_ids(&self.nodes);
        let move_away = format!(
            "move all *.checkpoint files past offset {deletion} out of __cluster_metadata-0"
        );
        let restart = format!("create user {deleted_user} again, and restart the node");
        vec![
            Fix::edit_files(move_away),
            Fix::start(nodes.clone(), "start the node"),
            Fix::restart(nodes, restart),
        ]
    }
}

impl Report for LostUsers {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::LostUsers,
        help(
            "A SCRAM user was deleted, and all other users of its mechanism were created after \
             the snapshot that the node starts from.",
            "On startup, Kafka can drop all users of that mechanism (KAFKA-20774). The node's next \
             snapshot makes that permanent.",
            "Create the deleted user again. If a snapshot already lacks the other users, set \
             their passwords again instead, and do not delete them first.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn event(&self) -> Option<Offset> {
        Some(self.loss.deletion)
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        self.stage == LossStage::InSnapshot
            && (symptom.is_local(&[Code::RemovesAbsentObject])
                || symptom.code == Code::SnapshotsDisagree)
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        const MAX_LISTED: usize = 100;
        let EmptiedMechanism { mechanism, lost_users, deleted_user, deletion, .. } = &self.loss;
        let names = cluster.node_names(&self.nodes);
        let has = singular_or_plural(&self.nodes, "has", "have");
        let users = format!(
            "{} {}",
            ScramMechanism(*mechanism),
            join_examples_with_noun("user", lost_users)
        );
        let summary = match self.stage {
            LossStage::AtNextStart => {
                format!("{names} would probably lose {users} at the next start")
            }
            LossStage::SinceLastStart => format!("{names} {has} probably lost {users}"),
            LossStage::InSnapshot => format!("{names} {has} lost {users}"),
        };
        let severity = match self.stage {
            LossStage::InSnapshot => Severity::Error,
            LossStage::SinceLastStart if self.is_stopped => Severity::Error,
            _ => Severity::Warning,
        };

        let cause =
            format!("the deletion of user {deleted_user} at offset {deletion} (KAFKA-20774)");
        let behavior = if self.stage == LossStage::InSnapshot {
            format!(
                "The newest snapshot lacks users that the log has. Kafka probably dropped them \
                 when it replayed {cause}."
            )
        } else {
            format!(
                "On startup, Kafka would drop all users of this mechanism when it replays {cause}."
            )
        };
        let mut problem = Problem::without_location(Code::LostUsers, summary)
            .severity(severity)
            .kafka_behavior(behavior);
        if self.is_stopped || self.stage != LossStage::AtNextStart {
            problem =
                problem.note("Admin commands need a listener that does not depend on these users.");
        }

        let image = cluster.best_node().state().image();
        for user in lost_users.iter().take(MAX_LISTED) {
            let credential = Id::Scram(*mechanism, Arc::clone(user));
            problem = problem.about(subjects::from_object(&credential, image));
        }
        problem.subjects.count = lost_users.len() as u64;

        problem.fixes = if self.loss.is_reversible && self.stage != LossStage::InSnapshot {
            self.cancel_deletion(cluster)
        } else {
            self.set_passwords_again(cluster)
        };
        problem
    }
}
