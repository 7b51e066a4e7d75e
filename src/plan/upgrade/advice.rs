//! Turns refusals and remedies into sentences and commands. Nothing is escaped here.

use super::remedy::{Remedy, RemedyAction, simulate_actions};
use super::step::UpgradeStep;
use super::temporary_node::register_again;
use super::{FIRST_PATCHED_RELEASE, LAST_PATCHED_RELEASE};
use crate::base::ids::NodeId;
use crate::base::problem::{BrokerReturn, Command, Fix};
use crate::base::text::counted;
use crate::diagnosis::rules::features::unsupported_feature::wait_for_snapshot;
use crate::diagnosis::voter_changes::VoterChanges;
use crate::image::{BrokerList, Image};
use crate::kafka::admin_commands::{AdminCommand, ConfigChange, Endpoints};
use crate::kafka::features::{self, KRAFT_VERSION};
use crate::kafka::levels::{
    CONTROLLER_REGISTRATION, CONTROLLER_UNREGISTRATION, METADATA_VERSION, format_level,
};
use crate::kafka::releases::Release;
use crate::log::ServerProperties;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::nodes::ids::broker_and_voter_ids;
use crate::predict::upgrade::{
    BlockingNode, ClusterFeatures, FeatureChange, FeatureVerdict, MinIsrRewrite, Refusal, Request,
    Retirement, RetirementKind, RetirementOutcome, UpgradeType, VoterSource, format_nodes,
};
use std::collections::BTreeMap;

/// Actions that are the same for several nodes, in the order in which they are advised.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NodeTask {
    Upgrade,
    RegisterAgain,
    StartToRegister,
    UnregisterBroker,
    UnregisterController,
    Decommission,
    LeaveStaticVoters,
}

impl FeatureVerdict {
    /// Why the change is refused whatever the nodes run, as a clause; `None` if only nodes block
    /// it.
    pub(crate) fn describe_non_node_refusal(&self) -> Option<String> {
        let feature = self.change.feature.as_str();
        let from = format_level(feature, self.current_level);
        let to = format_level(feature, self.change.level);
        let draft = features::feature(feature).is_some_and(|known| !known.is_released());
        if draft && self.refusals.iter().any(Refusal::is_about_node) {
            return Some(format!("no release of Kafka supports {feature} {to} yet"));
        }
        // The direction can be corrected, so any other reason comes first.
        let reasons = self.refusals.iter().filter(|refusal| !refusal.is_about_node());
        Some(
            match reasons.min_by_key(|refusal| {
                matches!(refusal, Refusal::IsDowngrade | Refusal::IsUpgrade)
            })? {
                Refusal::NoMetadataVersion => "the files have no metadata.version".to_owned(),
                Refusal::Negative => format!("{feature} cannot be below 0"),
                Refusal::IsDowngrade => format!("{feature} is at {from}, so {to} is a downgrade"),
                Refusal::IsUpgrade => format!("{feature} is at {from}, so {to} is an upgrade"),
                Refusal::NotALevel => format!("{feature} has no level {}", self.change.level),
                Refusal::CrossesMetadataChange { level } => format!(
                    "{feature} cannot be downgraded from {from} to {to}. Metadata records \
                     changed at {}, and no release can downgrade past that",
                    format_level(feature, *level)
                ),
                Refusal::DowngradeUnsupported => format!("{KRAFT_VERSION} cannot be downgraded"),
                Refusal::NotAFeature => format!("this release of Kafka has no feature {feature}"),
                Refusal::Requires { feature: other, required_level, level_after_request } => {
                    format!(
                        "{feature} {to} needs {other} {} or later, which is at {}",
                        format_level(other, *required_level),
                        format_level(other, *level_after_request)
                    )
                }
                Refusal::Unsupported { .. }
                | Refusal::NotRegistered { .. }
                | Refusal::VoterTooOld { .. } => return None,
            },
        )
    }
}

/// Builds the advice for one request.
pub(super) struct Adviser<'a> {
    pub(super) image: &'a Image,
    pub(super) cluster: &'a ClusterFeatures,
    pub(super) request: &'a Request,
    pub(super) endpoints: &'a Endpoints,
    pub(super) files: &'a [ServerProperties],
    /// See [`super::Preflight::needs_draft`].
    pub(super) needs_draft: bool,
}

impl Adviser<'_> {
    /// What to install on a node that needs `release`.
    pub(super) fn describe_software(&self, release: Release) -> String {
        if self.needs_draft {
            format!("a build that has the draft and supports all levels of Kafka {release}")
        } else {
            format!("Kafka {release} or later")
        }
    }

    /// Whether the patch for KAFKA-20295 exists for what the nodes run once the request is
    /// possible. A mark shows that this cluster has had it.
    pub(super) fn may_run_patch(&self) -> bool {
        let current = self.cluster.newest_release();
        let needed = self.request.needed_release();
        let mut controllers = self.image.cluster().controllers().values();
        if needed <= Some(LAST_PATCHED_RELEASE)
            && controllers.any(|it| it.decommission_record.is_some())
        {
            return true;
        }
        let patched = FIRST_PATCHED_RELEASE..=LAST_PATCHED_RELEASE;
        current.max(needed).is_none_or(|release| patched.contains(&release))
    }

    /// The commands that send the request, as the remedy has edited it; none if they would fail or
    /// change nothing.
    pub(super) fn feature_commands(
        &self,
        remedy: Option<&Remedy>,
        verdicts: &[FeatureVerdict],
    ) -> Vec<Command> {
        let changes = match remedy {
            None if verdicts.iter().all(FeatureVerdict::changes_nothing) => return Vec::new(),
            None => self.request.changes.clone(),
            // The operator has not seen yet what a downgrade loses.
            Some(remedy) if remedy.actions.is_empty() || remedy.changes_request_to_downgrade() => {
                return Vec::new();
            }
            Some(remedy) => {
                simulate_actions(&remedy.actions, self.cluster, &self.request.changes).1
            }
        };
        let only_metadata_version =
            self.request.uses_pre_4_0_tool(self.cluster.active_controller.release);
        let command = |update: UpgradeType| {
            // A feature that stays as it is could only get the request refused: the tool takes no
            // level 0 in an upgrade, and the controller no feature that it does not know.
            let mut levels = Vec::new();
            for FeatureChange { feature, level, kind } in &changes {
                if *kind == update && *level != self.cluster.level(feature) {
                    levels.push((feature.clone(), *level));
                }
            }
            if levels.is_empty() {
                return None;
            }
            let command = match self.request.release_as_typed.clone() {
                Some(version) if changes == self.request.changes => {
                    AdminCommand::UpdateFeaturesToRelease { update, version, only_metadata_version }
                }
                _ => AdminCommand::UpdateFeatures(update, levels),
            };
            Some(command.command(self.endpoints))
        };
        let order =
            [UpgradeType::SafeDowngrade, UpgradeType::UnsafeDowngrade, UpgradeType::Upgrade];
        order.into_iter().filter_map(command).collect()
    }

    /// The remedy's actions in order, with one fix for those that differ only in the node.
    pub(super) fn fixes(&self, remedy: &Remedy, verdicts: &[FeatureVerdict]) -> Vec<UpgradeStep> {
        if remedy.changes_request_to_downgrade() {
            return vec![
                Fix::new("add --downgrade to see whether that is possible, and what would be lost")
                    .into(),
            ];
        }
        let cluster = self.cluster;
        let mut fixes = Vec::new();
        let mut tasks: BTreeMap<NodeTask, Vec<BlockingNode>> = BTreeMap::new();
        let mut add = |task, node| {
            tasks.entry(task).or_default().push(cluster.resolve_active_controller(node))
        };
        let mut needed_release = None;
        for action in &remedy.actions {
            match action {
                RemedyAction::RunRelease { node, release } => {
                    needed_release = Some(*release);
                    match *node {
                        BlockingNode::ActiveController if cluster.is_leader_check_redundant() => {}
                        // Any voter can become the leader, and no registration shows what it runs.
                        BlockingNode::ActiveController
                            if cluster.controllers.is_empty()
                                && !cluster.all_voters().is_empty() =>
                        {
                            for id in cluster.all_voters() {
                                add(NodeTask::Upgrade, BlockingNode::Controller(id));
                            }
                        }
                        BlockingNode::Controller(_) if cluster.registered_node(*node).is_none() => {
                            add(NodeTask::StartToRegister, *node)
                        }
                        BlockingNode::Controller(id) if cluster.is_former_voter(id) => {
                            add(NodeTask::RegisterAgain, *node);
                        }
                        _ => add(NodeTask::Upgrade, *node),
                    }
                }
                RemedyAction::UnregisterBroker { id } => {
                    add(NodeTask::UnregisterBroker, BlockingNode::Broker(*id))
                }
                RemedyAction::UnregisterController { id } => {
                    add(NodeTask::UnregisterController, BlockingNode::Controller(*id))
                }
                RemedyAction::Decommission { id } => {
                    add(NodeTask::Decommission, BlockingNode::Controller(*id))
                }
                RemedyAction::LeaveStaticVoters { id } => {
                    add(NodeTask::LeaveStaticVoters, BlockingNode::Controller(*id))
                }
                RemedyAction::FinishMigration if cluster.zk_brokers_after_migration.is_empty() => {
                    fixes.push(Fix::new(
                        "finish the ZooKeeper migration on the current release. To see what is \
                         missing, run `kraftlens audit`",
                    ))
                }
                RemedyAction::FinishMigration => {
                    fixes.extend(cluster.zk_brokers_after_migration.iter().map(|id| {
                        let restart = format!(
                            "restart broker {id} in KRaft mode, or unregister it if it is gone"
                        );
                        Fix::start([NodeId(*id)], restart)
                    }))
                }
                RemedyAction::IntermediateUpgrade { release, needs_node_upgrade } => {
                    fixes.extend(self.intermediate_upgrade_fixes(*release, *needs_node_upgrade));
                }
                RemedyAction::ChangeUpgradeType { .. } => {}
                RemedyAction::AddFeature { feature, level } => {
                    fixes.push(Fix::new(format!(
                        "raise {feature} to {} as well",
                        format_level(feature, *level)
                    )));
                }
                RemedyAction::DropFeature { feature } => {
                    let verdict =
                        verdicts.iter().find(|verdict| verdict.change.feature == *feature);
                    let reason = verdict
                        .and_then(FeatureVerdict::describe_non_node_refusal)
                        .map(|reason| format!(": {reason}"));
                    fixes.push(Fix::new(format!(
                        "leave out {feature}{}",
                        reason.unwrap_or_default()
                    )));
                }
            }
        }

        let first = self.prepare_brokers(&tasks).into_iter().chain(fixes);
        let mut steps: Vec<UpgradeStep> = first.map(UpgradeStep::from).collect();
        for (task, nodes) in &tasks {
            steps.extend(self.task_steps(*task, nodes, needed_release));
        }
        steps
    }

    /// The steps that keep the brokers in contact with the quorum while `tasks` stop controllers.
    fn prepare_brokers(&self, tasks: &BTreeMap<NodeTask, Vec<BlockingNode>>) -> Vec<Fix> {
        let mut steps = Vec::new();
        let mut upgraded = tasks.get(&NodeTask::Upgrade).into_iter().flatten();
        if upgraded.any(|node| !matches!(node, BlockingNode::Broker(_))) {
            steps = self.voter_changes().prepare_restarts();
        }

        let mut retired = Vec::new();
        for task in
            [NodeTask::RegisterAgain, NodeTask::UnregisterController, NodeTask::Decommission]
        {
            retired.extend(tasks.get(&task).into_iter().flatten().filter_map(|node| node.id()));
        }
        steps.extend(self.voter_changes().prepare_stop(&retired));
        steps.dedup();
        steps
    }

    /// The steps that make the log readable for Kafka 4, by way of `release`.
    fn intermediate_upgrade_fixes(&self, release: Release, needs_node_upgrade: bool) -> Vec<Fix> {
        let mut fixes = Vec::new();
        if needs_node_upgrade {
            let upgrade = format!("upgrade all nodes to Kafka {release}, not to a later release");
            fixes.push(Fix::restart(broker_and_voter_ids(self.voter_changes().image), upgrade));
        }

        let raise = format!("raise {METADATA_VERSION} to the level of Kafka {release}");
        let command = AdminCommand::UpgradeMetadataVersion { release: release.to_string() };
        fixes.push(self.fix_with_command(raise, command));
        fixes.extend(self.request.needed_release().map(wait_for_snapshot));
        fixes
    }

    fn task_steps(
        &self,
        task: NodeTask,
        nodes: &[BlockingNode],
        release: Option<Release>,
    ) -> Vec<UpgradeStep> {
        let names = format_nodes(nodes.iter().copied());
        let action = match (task, release) {
            (NodeTask::Upgrade, Some(release)) => {
                let ids = nodes.iter().filter_map(|node| node.id()).map(NodeId);
                let upgrade = format!("upgrade {names} to {}", self.describe_software(release));
                return vec![Fix::restart(ids, upgrade).into()];
            }
            (NodeTask::RegisterAgain, Some(release)) => {
                let ids: Vec<i32> = nodes.iter().filter_map(|node| node.id()).collect();
                return Vec::from_iter(register_again(self, &ids, release));
            }
            (NodeTask::StartToRegister, Some(release)) => {
                let registers = if nodes.len() == 1 { "it registers" } else { "they register" };
                format!("start {names} on {}, so that {registers}", self.describe_software(release))
            }
            (NodeTask::LeaveStaticVoters, _) => {
                let ids = nodes.iter().filter_map(|node| node.id());
                return ids.flat_map(|id| self.unlist(id)).map(UpgradeStep::from).collect();
            }
            _ => {
                let mut fixes = self.removal_fixes(task, nodes);
                if task == NodeTask::UnregisterBroker {
                    let brokers = nodes.iter().filter_map(|node| node.id()).map(NodeId);
                    fixes.insert(0, Fix::bring_back(brokers, BrokerReturn::OnNewRelease));
                }
                return fixes.into_iter().map(UpgradeStep::from).collect();
            }
        };
        vec![Fix::new(action).into()]
    }

    /// The steps that take a controller out of `controller.quorum.voters`.
    fn unlist(&self, id: i32) -> Vec<Fix> {
        if self.cluster.live_voters.is_some() {
            self.unlist_without_vote(id)
        } else {
            self.voter_changes().remove_voter(id, true)
        }
    }

    /// Like [`Self::unlist`], if that list gives the controller no vote.
    fn unlist_without_vote(&self, id: i32) -> Vec<Fix> {
        let mut steps = self.voter_changes().prepare_restarts();
        steps.push(self.voter_changes().remove_from_unused_list(id));
        steps
    }

    /// The step that keeps the brokers' min.insync.replicas from being replaced.
    pub(super) fn keep_min_isr(&self, rewrite: &MinIsrRewrite) -> Option<Fix> {
        let (&value, _) = rewrite.replaced_values().next()?;
        let change = ConfigChange::set("brokers", None, MIN_ISR_KEY, &value.to_string());
        if rewrite.brokers_by_present_value.len() > 1 {
            let action = format!(
                "choose one {MIN_ISR_KEY} for all brokers, and set it as the cluster-wide default"
            );
            // One of the values stands for the choice, so that its hazards are checked.
            return Some(Fix { config_edits: change.broker_edits(), ..Fix::new(action) });
        }

        let action = format!("keep {MIN_ISR_KEY} at {value} by setting a cluster-wide default");
        Some(change.into_fix(action, self.endpoints))
    }

    /// The voters that are decommissioned or have open ranges, if the request raises a level. Their
    /// registrations no longer say whether they can read it.
    pub(super) fn unchecked_voters(&self) -> Vec<BlockingNode> {
        let cluster = self.cluster;
        let mut voters = Vec::new();
        if self.request.changes.iter().all(|it| it.level <= cluster.level(&it.feature)) {
            return voters;
        }
        for &id in cluster.live_voters.iter().flatten() {
            if cluster
                .controllers
                .get(&id)
                .is_some_and(|voter| voter.decommissioned || voter.has_unbounded_ranges())
            {
                voters.push(BlockingNode::Controller(id));
            }
        }
        voters
    }

    /// The steps that delete the registrations of retired controllers, if the request makes that
    /// possible. Otherwise they could block the next upgrade again.
    pub(super) fn cleanup_steps(&self) -> Vec<Fix> {
        let allows_it = self.request.changes.iter().any(|change| {
            change.feature == METADATA_VERSION && change.level >= CONTROLLER_UNREGISTRATION
        });
        let was_allowed = self.cluster.level(METADATA_VERSION) >= CONTROLLER_UNREGISTRATION;
        if !allows_it || was_allowed {
            return Vec::new();
        }

        let ids = self.retired_controllers();
        let mut steps = self.voter_changes().prepare_stop(&ids);
        let nodes = Vec::from_iter(ids.into_iter().map(BlockingNode::Controller));
        steps.extend(self.removal_fixes(NodeTask::UnregisterController, &nodes));
        steps
    }

    fn retired_controllers(&self) -> Vec<i32> {
        let registered = self.cluster.controllers.keys().copied();
        registered.filter(|id| self.cluster.is_former_voter(*id)).collect()
    }

    /// Several steps may stop a controller, but the brokers only need new addresses once.
    pub(super) fn drop_repeated_preparations(&self, steps: &mut Vec<UpgradeStep>) {
        if steps.len() < 2 {
            return;
        }

        let mut preparations = self.voter_changes().prepare_stop(&self.retired_controllers());
        preparations.extend(self.voter_changes().prepare_restarts());
        for fix in preparations {
            let Some(first) = steps.iter().position(|step| step.fix == fix) else { continue };
            let later = steps.split_off(first + 1);
            steps.extend(later.into_iter().filter(|step| step.fix != fix));
        }
    }

    /// A command for each of the first few nodes.
    fn removal_fixes(&self, task: NodeTask, nodes: &[BlockingNode]) -> Vec<Fix> {
        const MAX_COMMANDS: usize = 3;
        let (first, others) = nodes.split_at(nodes.len().min(MAX_COMMANDS));
        let fixes = first.iter().filter_map(|node| node.id()).map(|id| match task {
            NodeTask::UnregisterBroker => {
                let remove = match self.count_replicas(id) {
                    0 => "remove it (it has no replicas)".to_owned(),
                    replicas => format!(
                        "move {} away and remove it",
                        counted(replicas, "replica", "replicas")
                    ),
                };
                let action = format!("if broker {id} is gone, {remove}");
                self.fix_with_command(action, AdminCommand::UnregisterBroker(NodeId(id)))
            }
            NodeTask::Decommission => {
                self.voter_changes().retire(RetirementKind::Decommission, id, false)
            }
            _ => self.voter_changes().retire(RetirementKind::Unregister, id, false),
        });
        let more = (!others.is_empty()).then(|| {
            let replicas = if task == NodeTask::UnregisterBroker {
                ", after moving any replicas away"
            } else {
                ""
            };
            Fix::new(format!("do the same for {}{replicas}", format_nodes(others.iter().copied())))
        });
        fixes.chain(more).collect()
    }

    /// The steps that take a controller out of the quorum, if it is a voter, and then retire it.
    pub(super) fn retirement_steps(&self, retirement: &Retirement) -> Vec<Fix> {
        let Retirement { kind, id, outcome, .. } = *retirement;
        let mut steps = Vec::new();
        if outcome == RetirementOutcome::LevelTooLow
            && self.cluster.metadata_version >= Some(CONTROLLER_REGISTRATION)
        {
            let mut advice =
                "upgrade to 4.4 first. To check that, pass the target 4.4 without --unregister"
                    .to_owned();
            if self.cluster.controllers.get(&id).is_some_and(|it| !it.decommissioned)
                && self.may_run_patch()
            {
                advice += &format!(
                    ". Until then, it stays registered. Only patched Kafka can decommission it \
                     (--decommission {id})"
                );
            }
            steps.push(Fix::new(advice));
        }
        if retirement.is_impossible() {
            return steps;
        }

        let changes = self.voter_changes();
        let static_voters = &self.cluster.static_voters;
        let is_listed = static_voters.ids.contains(&id);
        let is_voter = self.cluster.is_live_voter(id);
        if is_voter {
            // Patched Kafka refuses to decommission a controller that its own list still has.
            let is_list_needed_but_unknown = !self.has_proof_of_static_voters()
                && kind == RetirementKind::Decommission
                && outcome != RetirementOutcome::NeedsPatch;
            steps.extend(changes.remove_voter(id, is_listed || is_list_needed_but_unknown));
        } else {
            steps.extend(changes.prepare_stop(&[id]));
            if is_listed {
                steps.extend(self.unlist_without_vote(id));
            }
        }

        if outcome == RetirementOutcome::NeedsPatch {
            steps.extend(self.retire_without_patch(id, is_voter));
            return steps;
        }
        if kind == RetirementKind::Decommission
            && let Some(release) = self.cluster.newest_release()
            && release < FIRST_PATCHED_RELEASE
        {
            for step in changes.prepare_restarts_without(&[id]) {
                if !steps.contains(&step) {
                    steps.push(step);
                }
            }
            steps.push(Fix::new(format!(
                "upgrade the cluster to a patched Kafka {FIRST_PATCHED_RELEASE} to \
                 {LAST_PATCHED_RELEASE}, since the patch does not exist for Kafka {release}"
            )));
        }

        if outcome != RetirementOutcome::Unchanged {
            steps.push(changes.retire(kind, id, is_voter));
        }
        steps
    }

    /// The output of `kafka-configs.sh` may be outdated, so it spares no step.
    fn has_proof_of_static_voters(&self) -> bool {
        match &self.cluster.static_voters.source {
            VoterSource::Unknown => false,
            VoterSource::Config(path) => self.files.iter().any(|file| file.path == *path),
            _ => true,
        }
    }

    /// What stock Kafka can do about a controller that has left the quorum.
    fn retire_without_patch(&self, id: i32, is_stopped: bool) -> Vec<Fix> {
        let changes = self.voter_changes();
        let is_registered = self.cluster.controllers.contains_key(&id);
        if is_registered && self.cluster.metadata_version >= Some(CONTROLLER_UNREGISTRATION) {
            return vec![changes.retire(RetirementKind::Unregister, id, is_stopped)];
        }

        let mut steps = Vec::new();
        if !is_stopped {
            steps.push(changes.stop_former_voter(id));
        }
        if is_registered && self.request.changes.is_empty() {
            steps.push(Fix::new(format!(
                "before the next upgrade, run `kraftlens preflight` with the target release. \
                 Controller {id} stays registered, and could block it"
            )));
        }
        steps
    }

    pub(super) fn voter_changes(&self) -> VoterChanges<'_> {
        VoterChanges { image: self.image, cluster: self.cluster, files: self.files }
    }

    fn fix_with_command(&self, action: String, command: AdminCommand) -> Fix {
        Fix::new(action).command(command.command(self.endpoints))
    }

    fn count_replicas(&self, broker: i32) -> usize {
        let records = self.image.records();
        let partitions = self.image.topics().iter().flat_map(|t| t.partitions());
        partitions
            .filter(|partition| records.is_broker_in_list(partition, BrokerList::Replicas, broker))
            .count()
    }
}
