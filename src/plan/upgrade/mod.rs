//! The answer of `preflight`: what Kafka would do with a feature update or the retirement of a
//! controller, and the steps that get it accepted. The decision itself is in
//! [`crate::predict::upgrade`].

mod advice;
mod remedy;
mod side_effects;
mod step;
mod temporary_node;
#[cfg(test)]
mod tests;

pub(crate) use remedy::RemedyAction;
pub(crate) use step::UpgradeStep;

use crate::base::ids::NodeId;
use crate::base::problem::{Code, Command, Fix, FixAction, When};
use crate::base::text::{join_and, join_with_noun};
use crate::diagnosis::rules::Property;
use crate::diagnosis::rules::features::unsupported_feature::{
    find_superseded_levels, wait_for_snapshot,
};
use crate::diagnosis::rules::voters::unregistered_voter;
use crate::image::{Image, State};
use crate::kafka::admin_commands::DESCRIBE_ALL;
use crate::kafka::features::{self, KRAFT_VERSION};
use crate::kafka::releases::{NEWEST_RELEASE, Release};
use crate::log::ServerProperties;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::EffectiveConfigs;
use crate::model::nodes::admin_endpoints_without;
use crate::model::nodes::ids::broker_and_voter_ids;
use crate::plan::{Assessment, EarlierSteps, StartAdvisor};
use crate::predict::config_hazards::ConfiguredCluster;
use crate::predict::upgrade::{
    Aftermath, Blocker, BlockingNode, ClusterFeatures, ClusterOverrides, DowngradeLoss,
    FeatureChange, FeatureVerdict, KRAFT_VERSION_UPGRADE_SINCE, KafkaVariant, MinIsrRewrite, Note,
    Request, Retirement, RetirementKind, StaticConfigCheck, UpgradeType, collect_notes,
    decide_updates, find_blockers, find_downgrade_losses, format_nodes, note_on_broker_voters,
    note_on_log_dirs, note_on_oauth,
};
use advice::Adviser;
use remedy::{Remedy, find_remedy, simulate_actions};
use serde::Serialize;

/// The oldest and the newest release that the patch for KAFKA-20295 was ported to.
const FIRST_PATCHED_RELEASE: Release = Release::new(4, 0);
const LAST_PATCHED_RELEASE: Release = Release::new(4, 3);

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Preflight {
    /// Whether Kafka carries out the whole request, in each of `variants`; null if the files cannot
    /// decide.
    pub accepted: Option<bool>,
    /// Whether records that could not be applied may change a yes.
    #[serde(skip)]
    pub is_incomplete: bool,
    /// Whether the log has draft records, which only a development build can read.
    #[serde(skip)]
    pub needs_draft: bool,
    /// The release that the controllers need, if the answer depends on whether they run it.
    #[serde(skip)]
    pub unconfirmed_controller_release: Option<Release>,
    /// False if a voter would be retired, a node would not start on the target release, the request
    /// breaks something, may retire an unseen static voter or may change an unseen
    /// min.insync.replicas, or the cluster must not be started at all.
    #[serde(rename = "safe")]
    pub keeps_nodes_running: bool,
    #[serde(skip)]
    pub request: Request,
    /// The feature changes that the commands in `steps` send, which a remedy may have edited.
    #[serde(skip)]
    pub sent_changes: Vec<FeatureChange>,
    /// The cluster after the retirements.
    pub cluster: ClusterFeatures,
    pub retirements: Vec<Retirement>,
    /// One per requested variant of Kafka.
    #[serde(rename = "variants")]
    pub variant_verdicts: Vec<VariantVerdict>,
    pub configs: StaticConfigCheck,
    /// What stops working although Kafka accepts the request, each as a clause.
    pub breaks: Vec<String>,
    /// What the commands in `steps` change besides the levels.
    pub afterwards: Aftermath,
    /// One per downgraded feature.
    pub losses: Vec<DowngradeLoss>,
    /// Notes for the operator that do not affect the decision.
    pub notes: Vec<Note>,
    /// Everything to do, in order. A step that only stock or only patched Kafka needs says so in
    /// `when`.
    pub steps: Vec<UpgradeStep>,
}

/// What stock or patched Kafka answers to the feature changes.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct VariantVerdict {
    pub variant: KafkaVariant,
    /// Whether every change is accepted. One refusal fails the whole request.
    pub accepted: bool,
    /// One per requested change, in request order.
    #[serde(rename = "changes")]
    pub verdicts: Vec<FeatureVerdict>,
    pub blockers: Vec<Blocker>,
    /// The decommissioned controllers that were ignored, by ascending id.
    #[serde(rename = "skipped")]
    pub ignored_decommissioned_ids: Vec<i32>,
    /// How to get the request accepted once the retirements are carried out; null if it then is.
    pub remedy: Option<Remedy>,
    /// The remedy as instructions.
    pub fixes: Vec<UpgradeStep>,
    /// The commands that send the request afterwards; empty if they would fail or change nothing.
    pub commands: Vec<Command>,
}

impl VariantVerdict {
    fn remedy_actions(&self) -> &[RemedyAction] {
        self.remedy.as_ref().map_or(&[], |remedy| &remedy.actions)
    }

    fn has_intermediate_upgrade(&self) -> bool {
        let mut actions = self.remedy_actions().iter();
        actions.any(|action| matches!(action, RemedyAction::IntermediateUpgrade { .. }))
    }
}

/// The answer that determines the result: the first refusal, or else the first answer.
fn deciding_verdict(verdicts: &[VariantVerdict]) -> Option<&VariantVerdict> {
    verdicts.iter().find(|verdict| !verdict.accepted).or(verdicts.first())
}

impl Preflight {
    /// The variant's answer that determines the result.
    pub(crate) fn deciding_verdict(&self) -> Option<&VariantVerdict> {
        deciding_verdict(&self.variant_verdicts)
    }

    /// The variant that would accept the feature changes, although the other one would refuse them.
    pub(crate) fn only_accepting_variant(&self) -> Option<&VariantVerdict> {
        if self.deciding_verdict()?.accepted {
            return None;
        }
        self.variant_verdicts.iter().find(|verdict| verdict.accepted)
    }

    /// Whether the operator can go ahead.
    pub(crate) fn can_proceed(&self) -> bool {
        self.accepted == Some(true) && self.keeps_nodes_running
    }

    /// Whether kraft.version was asked for by name, from a release that accepts it and then ignores
    /// it.
    pub(crate) fn is_kraft_version_ignored(&self) -> bool {
        self.request.release_metadata_version.is_none()
            && self.raises_kraft_version()
            && self.cluster.ignores_kraft_version_raise()
    }

    /// Puts before each step that starts a broker what that start needs, and prices the stops.
    pub(crate) fn decide_starts(&mut self, assessment: &Assessment) {
        let Assessment { cluster, diagnosis, plan } = assessment;

        if let Some(backup) = &plan.backup
            && !self.steps.is_empty()
            && (self.retirement_may_restart_brokers() || self.is_blocked_by_any(backup.nodes()))
        {
            // The start of such a broker would otherwise get the same backup again.
            let of_start = diagnosis.backup_before_start.as_ref().map(|it| &it.fix);
            let same = of_start.filter(|fix| fix.includes_backup(backup));
            self.steps.insert(0, same.unwrap_or(backup).clone().into());
        }

        let upgraded = self.find_stopped_nodes_to_upgrade(assessment);
        let mut advisor = StartAdvisor::new(cluster, diagnosis);
        let of_variants = self.variant_verdicts.iter_mut().map(|verdict| &mut verdict.fixes);
        for steps in of_variants.chain([&mut self.steps]) {
            let mut earlier = EarlierSteps::default();
            let undecided = std::mem::take(steps);
            if !undecided.is_empty() {
                let checks = advisor.check_first(&upgraded, &mut earlier);
                steps.extend(checks.into_iter().map(UpgradeStep::from));
            }

            for step in undecided {
                if step.file.is_some() || !step.steps.is_empty() {
                    steps.push(step);
                    continue;
                }
                let fixes = advisor.advise(step.fix, &mut earlier);
                steps.extend(fixes.into_iter().map(UpgradeStep::from));
            }
            *steps = step::price_stops(assessment, std::mem::take(steps));
        }
    }

    /// The brokers may have to be pointed at the voters that remain. The command that retires a
    /// controller touches none by itself.
    fn retirement_may_restart_brokers(&self) -> bool {
        let spares_brokers = |step: &UpgradeStep| match &step.fix.action {
            FixAction::Retire { stop_first, .. } => {
                stop_first.as_ref().is_none_or(|(id, _)| !self.cluster.brokers.contains_key(&id.0))
            }
            _ => false,
        };
        !self.retirements.is_empty() && !self.steps.iter().all(spares_brokers)
    }

    /// The nodes whose broker is down, and starts as part of their upgrade.
    fn find_stopped_nodes_to_upgrade(&self, assessment: &Assessment) -> Vec<NodeId> {
        let brokers = assessment.cluster.best_node().state().image().cluster().brokers();
        let is_shut_down = assessment.diagnosis.shutdown.is_some();

        let mut ids = Vec::new();
        for action in self.variant_verdicts.iter().flat_map(VariantVerdict::remedy_actions) {
            match action {
                RemedyAction::RunRelease { node, .. } => ids.extend(node.id()),
                RemedyAction::IntermediateUpgrade { needs_node_upgrade: true, .. } => {
                    ids.extend(brokers.keys())
                }
                _ => {}
            }
        }
        ids.retain(|id| brokers.get(id).is_some_and(|broker| broker.fenced || is_shut_down));
        ids.into_iter().map(NodeId).collect()
    }

    fn is_blocked_by_any(&self, brokers: &[NodeId]) -> bool {
        let mut blockers = self.variant_verdicts.iter().flat_map(|verdict| &verdict.blockers);
        blockers
            .any(|it| matches!(it.node, BlockingNode::Broker(id) if brokers.contains(&NodeId(id))))
    }

    /// Sets `accepted`, or why it is unknown.
    fn decide(&mut self, state: &State) {
        let verdict = deciding_verdict(&self.variant_verdicts);
        if self.retirements.iter().any(Retirement::is_refused) {
            self.accepted = Some(false);
        } else if self.cluster.is_controller_release_unknown()
            && let Some(
                [RemedyAction::RunRelease { node: BlockingNode::ActiveController, release }],
            ) = verdict.map(VariantVerdict::remedy_actions)
        {
            self.unconfirmed_controller_release = Some(*release);
        } else if verdict.is_some_and(|it| !it.accepted) || self.is_kraft_version_ignored() {
            self.accepted = Some(false);
        } else if state.newer_kafka_records().count > 0 {
            self.is_incomplete = true;
        } else if self.retirements.iter().all(Retirement::is_accepted)
            && !self.may_be_refused_for_unseen_voters()
        {
            self.accepted = Some(true);
        }
    }

    /// The patch refuses to decommission a listed controller. Stock Kafka unregisters it, and
    /// refuses only the feature updates after that.
    // Checked with Kafka 4.4.0: it accepted the request for a live voter.
    fn may_be_refused_for_unseen_voters(&self) -> bool {
        let mut open = self.retirements.iter().filter(|it| it.depends_on_unseen_voters);
        open.any(|it| it.kind == RetirementKind::Decommission || !self.request.changes.is_empty())
    }

    /// Set if a retirement depends on a `controller.quorum.voters` that was not seen.
    pub(crate) fn describe_unseen_voters(&self) -> Option<String> {
        let open = self.retirements.iter().filter(|it| it.depends_on_unseen_voters);
        let ids = Vec::from_iter(open.map(|it| it.id));
        if ids.is_empty() {
            return None;
        }

        let leader = match self.cluster.active_controller.id() {
            Some(id) => format!("the active controller ({id})"),
            None => "the active controller".to_owned(),
        };
        Some(format!(
            "controller.quorum.voters may still list {}. Pass the server.properties of {leader}, or \
             its output of `{DESCRIBE_ALL}`, with --server-properties. Or give \
             that list with --voters (`none` if it is not set)",
            join_with_noun("controller", &ids)
        ))
    }

    /// Set if the request may change a min.insync.replicas that was not seen.
    pub(crate) fn describe_unseen_min_isr(&self) -> Option<String> {
        let unseen = &self.afterwards.min_isr.as_ref()?.unseen;
        if unseen.is_empty() {
            return None;
        }
        Some(format!(
            "eligible leader replicas could change the brokers' value, and {}. {}. Setting a \
             cluster-wide default first also settles this",
            unseen.describe(),
            unseen.help()
        ))
    }

    /// Whether the files cannot show what Kafka would answer.
    pub(crate) fn is_unknown(&self) -> bool {
        self.is_incomplete || self.unconfirmed_controller_release.is_some()
    }

    /// Adds the wait for a snapshot, if one of the nodes' `copies` has an earlier level that the
    /// release of an upgrade, or that of a temporary node, stops at.
    // Kafka: a node with an empty log fetches the leader's newest snapshot, or else the whole log.
    fn add_wait_before_upgrade(&mut self, copies: &[&Image]) {
        let mut installed = Vec::from_iter(self.request.needed_release());
        installed.retain(|release| Some(*release) > self.cluster.newest_release());
        let mut fixes = self.variant_verdicts.iter().flat_map(|verdict| &verdict.fixes);
        if fixes.any(temporary_node::starts_temporary_node) {
            installed.push(NEWEST_RELEASE);
        }
        let stopping = installed.into_iter().find(|release| has_superseded_level(copies, *release));
        let Some(release) = stopping else { return };

        let step = UpgradeStep::from(wait_for_snapshot(release));
        if !self.variant_verdicts.iter().any(VariantVerdict::has_intermediate_upgrade)
            && !self.steps.contains(&step)
        {
            self.steps.push(step);
        }
    }

    /// Adds the wait for a snapshot, if the release of a rollback stops at a level that the steps
    /// lower, or that is still in one of the nodes' `copies`.
    fn add_wait_before_rollback(&mut self, copies: &[&Image]) {
        let Some(release) = self.request.rollback_release else { return };
        if self.accepted != Some(true) && self.sent_changes.is_empty() {
            return;
        }
        let lowers_unsupported_level = self.sent_changes.iter().any(|change| {
            !features::is_supported(&change.feature, self.cluster.level(&change.feature), release)
        });
        if lowers_unsupported_level || has_superseded_level(copies, release) {
            self.steps.push(wait_for_snapshot(release).into());
        }
    }

    /// Whether the request asks to turn a static quorum into a dynamic one.
    fn raises_kraft_version(&self) -> bool {
        let is_raise = |c: &FeatureChange| {
            c.feature == KRAFT_VERSION && c.level == 1 && c.kind == UpgradeType::Upgrade
        };
        self.cluster.kraft_version == 0 && self.request.changes.iter().any(is_raise)
    }

    /// The steps that prepare and send the feature changes.
    fn feature_update_steps(
        &self,
        adviser: &Adviser<'_>,
        mut configured: ConfiguredCluster<'_>,
    ) -> Vec<UpgradeStep> {
        let Some(deciding) = self.deciding_verdict() else { return Vec::new() };
        let mut steps: Vec<UpgradeStep> = Vec::new();
        if self.is_kraft_version_ignored() && self.unconfirmed_controller_release.is_none() {
            let preparations = adviser.voter_changes().prepare_restarts();
            steps.extend(preparations.into_iter().map(UpgradeStep::from));
            let upgrade =
                format!("upgrade every node to Kafka {KRAFT_VERSION_UPGRADE_SINCE} or later");
            steps.push(
                Fix::restart(broker_and_voter_ids(adviser.voter_changes().image), upgrade).into(),
            );
        }

        // If the nodes run a release that the patch does not exist for, only stock Kafka is left.
        let mut answers: Vec<&VariantVerdict> = self.variant_verdicts.iter().collect();
        if !adviser.may_run_patch() && answers.len() > 1 {
            answers.retain(|answer| answer.variant == KafkaVariant::Stock);
        }

        let is_shared =
            |step: &&UpgradeStep| answers.iter().all(|answer| answer.fixes.contains(step));
        let first_fixes = answers.first().into_iter().flat_map(|answer| &answer.fixes);
        steps.extend(first_fixes.filter(is_shared).cloned());
        // The patch's way is much shorter, so it comes first.
        for answer in answers.iter().rev() {
            let condition = match answer.variant {
                KafkaVariant::Stock => "with stock Kafka",
                KafkaVariant::Patched => "with Aiven's patch for KAFKA-20295",
            };
            for step in answer.fixes.iter().filter(|step| !is_shared(step)) {
                steps.push(UpgradeStep { fix: step.fix.clone().when(condition), ..step.clone() });
            }
        }
        if self.is_incomplete || deciding.commands.is_empty() {
            return steps;
        }

        // This comes after the new software, because a dynamic default makes brokers up to 3.8.0
        // forget their retention. Eligible leader replicas need Kafka 4 on every broker.
        if let Some(fix) = self.keep_min_isr(adviser) {
            configured.is_upgraded_first = true;
            steps.push(configured.check_fix(fix).into());
        }

        // Checked with Kafka 4.4.0: a new leader may not know yet what the other voters support.
        let mut update = "update the features".to_owned();
        if self.restarts_controllers(deciding) {
            update += ". If Kafka refuses just after a restart, try again in ten seconds";
        }
        for command in &deciding.commands {
            steps.push(Fix::new(&update).command(command.clone()).into());
        }
        let cleanup = adviser.cleanup_steps();
        steps.extend(cleanup.into_iter().map(UpgradeStep::from));
        steps
    }

    /// An assumption can call for this step, but never makes it unnecessary.
    fn keep_min_isr(&self, adviser: &Adviser<'_>) -> Option<Fix> {
        let rewrite = self.afterwards.min_isr.as_ref()?;
        adviser.keep_min_isr(rewrite).or_else(|| {
            let configs = EffectiveConfigs::from_files(adviser.image, adviser.files);
            adviser.keep_min_isr(&MinIsrRewrite::new(configs, adviser.cluster))
        })
    }

    /// Whether the steps before the feature changes restart a voter.
    fn restarts_controllers(&self, verdict: &VariantVerdict) -> bool {
        self.retirements.iter().any(|retirement| retirement.is_voter == Some(true))
            || verdict.remedy_actions().iter().any(|action| match action {
                RemedyAction::RunRelease { node: BlockingNode::Controller(id), .. } => {
                    self.cluster.is_voter(*id)
                }
                RemedyAction::RunRelease { node: BlockingNode::ActiveController, .. }
                | RemedyAction::LeaveStaticVoters { .. } => true,
                _ => false,
            })
    }

    /// Adds the harm that no rule would find afterwards, with the steps that prevent it.
    fn add_hazards(&mut self, adviser: &Adviser<'_>) {
        let unchecked = adviser.unchecked_voters();
        if !unchecked.is_empty() {
            let preparations = adviser.voter_changes().prepare_restarts();
            self.steps.extend(preparations.into_iter().map(UpgradeStep::from));
        }
        for voter in unchecked {
            let name = format_nodes([voter]);
            let is_marked =
                adviser.cluster.registered_node(voter).is_some_and(|it| it.decommissioned);
            let fault = if is_marked {
                "is decommissioned but still a voter"
            } else {
                "is a voter that claims to support every level"
            };
            self.breaks.push(format!(
                "{name} {fault}, so Kafka could finalize a level that it cannot read"
            ));
            let restart =
                format!("restart {name} on the new release, so that Kafka checks it again");
            self.steps.push(Fix::restart(voter.id().map(NodeId), restart).into());
        }

        if let Some(rewrite) = &self.afterwards.min_isr
            && rewrite.replaced_values().next().is_some()
        {
            self.breaks.push(describe_replaced_min_isr(rewrite));
        }
    }

    /// Adds what to know before following the steps.
    fn add_notes_on_steps(&mut self) {
        let mut actions = self.variant_verdicts.iter().flat_map(VariantVerdict::remedy_actions);
        if actions.any(|action| matches!(action, RemedyAction::RunRelease { .. }))
            && self.needs_draft
        {
            let message = format!(
                "the log has draft records that no release up to {NEWEST_RELEASE} can read, so the \
                 nodes must stay on a build that has the draft"
            );
            self.notes.push(Note::new("draft-records", message));
        }
    }

    /// The steps treat every controller without a vote as retired, although `ids` may be new.
    fn add_note_on_possibly_new(&mut self, adviser: &Adviser<'_>, ids: &[i32]) {
        let Some(verdict) = self.deciding_verdict() else { return };
        let unregisters_all = !verdict.commands.is_empty() && !adviser.cleanup_steps().is_empty();

        let mut affected = Vec::new();
        for &id in ids {
            let node = BlockingNode::Controller(id);
            if unregisters_all || verdict.blockers.iter().any(|blocker| blocker.node == node) {
                affected.push(id);
            }
        }
        if affected.is_empty() {
            return;
        }

        let message = format!(
            "these steps treat {} as retired. If a controller is new and still running, upgrade it \
             like the voters instead",
            join_with_noun("controller", &affected)
        );
        self.notes.push(Note::new("new-or-retired", message));
    }

    /// Adds what breaks although Kafka accepts the request, with the steps that prevent it.
    fn add_side_effects(&mut self, state: &State, overrides: &ClusterOverrides) {
        let is_raised_first =
            self.variant_verdicts.iter().any(VariantVerdict::has_intermediate_upgrade);
        for problem in side_effects::find_side_effects(state, self, overrides) {
            // The remedy already has the steps that let the release start.
            if is_raised_first && problem.code.has(Property::RefusedByRelease) {
                continue;
            }
            self.breaks.push(format!("afterwards, {}", problem.summary));
            // The steps remove a voter from the quorum first, so it is not left without a
            // registration.
            if problem.code == unregistered_voter::RULE.code() && !self.retirements.is_empty() {
                continue;
            }
            // What would mend it also prevents it, unless that is for when the quorum is down.
            let fixes = problem.fixes.into_iter().filter(|fix| fix.when != Some(When::NoLeader));
            self.steps.extend(fixes.map(UpgradeStep::from));
        }
    }
}

/// Checks whether a request would be accepted in this state.
///
/// Each of `variants` must accept it. `sources` are the nodes' static configs, which
/// are checked against the target release in place of the static configs that brokers reported.
/// `copies` are the states that the nodes replay on startup, each from its own snapshot.
pub(crate) fn preflight(
    state: &State,
    copies: &[&Image],
    request: &Request,
    overrides: &ClusterOverrides,
    variants: &[KafkaVariant],
    sources: &[ServerProperties],
) -> Preflight {
    let image = state.image();
    // The steps and their guards go only by files.
    let files = &ServerProperties::only_files(sources)[..];
    let needs_draft = state.defects().stored().iter().any(|it| it.code == Code::DraftVersion);
    let retired_ids: Vec<i32> = request.retirements.iter().map(|(_, id)| *id).collect();
    let endpoints = &admin_endpoints_without(image, &retired_ids);
    let mut cluster = ClusterFeatures::from_image(image, overrides);
    let request = request.clone().adjust_for_features_tool(cluster.active_controller.release);
    let request = &request.adjust_for_rollback(&cluster);

    // Kafka's answers are about the cluster as it is, whereas each step is planned in the state
    // that the earlier ones leave.
    let mut prepared = cluster.clone();
    let mut retirements = Vec::new();
    let mut steps = Vec::new();
    for &(kind, id) in &request.retirements {
        let retirement = Retirement::decide(kind, id, variants, &mut cluster);
        let adviser = Adviser { image, cluster: &prepared, request, endpoints, files, needs_draft };
        steps.extend(adviser.retirement_steps(&retirement).into_iter().map(UpgradeStep::from));
        retirement.carry_out(&mut prepared);
        retirements.push(retirement);
    }

    let adviser = Adviser { image, cluster: &prepared, request, endpoints, files, needs_draft };
    let variant_verdicts: Vec<_> =
        variants.iter().map(|&variant| decide_for_variant(&cluster, &adviser, variant)).collect();
    let is_possible = !retirements.iter().any(Retirement::is_impossible);
    let (sent_changes, afterwards) = match deciding_verdict(&variant_verdicts) {
        Some(verdict) if is_possible => simulate_commands(&adviser, verdict, sources),
        _ => Default::default(),
    };
    let changes = if sent_changes.is_empty() { &request.changes } else { &sent_changes };
    let losses = find_downgrade_losses(image, &cluster, changes);
    let mut preflight = Preflight {
        accepted: None,
        is_incomplete: false,
        needs_draft,
        unconfirmed_controller_release: None,
        keeps_nodes_running: false,
        request: request.clone(),
        configs: StaticConfigCheck::new(image, &cluster, request, sources),
        breaks: Vec::new(),
        afterwards,
        losses,
        sent_changes,
        notes: collect_notes(image, &cluster, request, variants),
        cluster,
        retirements,
        variant_verdicts,
        steps,
    };

    preflight.notes.extend(note_on_log_dirs(&preflight.cluster, sources));
    preflight.notes.extend(note_on_broker_voters(image, sources));
    preflight.notes.extend(note_on_oauth(&preflight.configs));
    preflight.decide(state);

    preflight.add_hazards(&adviser);
    preflight.add_notes_on_steps();
    if preflight.retirements.iter().all(Retirement::is_accepted) {
        preflight.add_side_effects(state, overrides);
    }
    preflight.keeps_nodes_running = preflight.configs.refused.is_empty()
        && preflight.breaks.is_empty()
        && !preflight.retirements.iter().any(Retirement::retires_voter);

    if is_possible {
        preflight.add_wait_before_upgrade(copies);
        let configured = ConfiguredCluster::new(state, files);
        preflight.steps.extend(preflight.feature_update_steps(&adviser, configured));
        adviser.drop_repeated_preparations(&mut preflight.steps);
        preflight.add_wait_before_rollback(copies);
        preflight.add_note_on_possibly_new(&adviser, &overrides.new_or_retired_controllers);
    }
    preflight
}

fn has_superseded_level(copies: &[&Image], release: Release) -> bool {
    copies.iter().any(|image| find_superseded_levels(image, release).next().is_some())
}

/// Kafka's answer in `cluster`, and the remedy in the adviser's.
fn decide_for_variant(
    cluster: &ClusterFeatures,
    adviser: &Adviser<'_>,
    variant: KafkaVariant,
) -> VariantVerdict {
    let Adviser { image, cluster: prepared, request, .. } = *adviser;
    let verdicts = decide_updates(cluster, &request.changes, variant);
    let skips = variant == KafkaVariant::Patched && cluster.checks_controller_ranges();
    let leader = cluster.active_controller.id();
    let skipped =
        cluster.controllers.values().filter(|c| skips && c.decommissioned && Some(c.id) != leader);

    let later = decide_updates(prepared, &request.changes, variant);
    let needs_remedy = !later.iter().all(FeatureVerdict::is_accepted);
    let remedy = needs_remedy.then(|| find_remedy(prepared, request, variant));
    VariantVerdict {
        variant,
        accepted: verdicts.iter().all(FeatureVerdict::is_accepted),
        blockers: find_blockers(image, cluster, variant, &verdicts),
        ignored_decommissioned_ids: skipped.map(|controller| controller.id).collect(),
        fixes: remedy.as_ref().map(|remedy| adviser.fixes(remedy, &later)).unwrap_or_default(),
        commands: adviser.feature_commands(remedy.as_ref(), &later),
        verdicts,
        remedy,
    }
}

/// What the verdict's commands send once its remedy is carried out, and what else that changes.
fn simulate_commands(
    adviser: &Adviser<'_>,
    verdict: &VariantVerdict,
    sources: &[ServerProperties],
) -> (Vec<FeatureChange>, Aftermath) {
    if verdict.commands.is_empty() {
        return Default::default();
    }
    let actions = verdict.remedy_actions();
    let (cluster, changes) = simulate_actions(actions, adviser.cluster, &adviser.request.changes);
    let configs = EffectiveConfigs::from_files(adviser.image, sources).with_assumptions();
    let aftermath = Aftermath::new(configs, &cluster, &changes);
    (changes, aftermath)
}

fn describe_replaced_min_isr(rewrite: &MinIsrRewrite) -> String {
    let present = rewrite.replaced_values();
    let present = join_and(
        present.map(|(value, ids)| format!("{value} on {}", join_with_noun("broker", ids))),
    );
    let replacement = if rewrite.is_assumed {
        format!("the active controller's value, which is {} by default", rewrite.default)
    } else if rewrite.writes_default {
        format!("the active controller's value, {}", rewrite.default)
    } else {
        format!("the cluster-wide default, {}", rewrite.default)
    };
    format!("Kafka would replace {MIN_ISR_KEY} ({present}) with {replacement}")
}
