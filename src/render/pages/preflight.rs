//! The page of `preflight`: yes or no, what blocks it, and what to type.

use super::plan::BACKUP_NOTE;
use super::whatif::capped_rows;
use crate::base::text::{
    Thousands, ZonedRfc3339, capitalize, join_all, join_and, join_with_noun, to_sentence,
};
use crate::kafka::features::KRAFT_VERSION;
use crate::kafka::levels::{METADATA_VERSION, latest_production_level};
use crate::model::availability::MIN_ISR_KEY;
use crate::model::nodes::EventTime;
use crate::plan::upgrade::{Preflight, RemedyAction, UpgradeStep, VariantVerdict};
use crate::plan::with_condition;
use crate::predict::upgrade::{
    Blocker, BlockerCause, BlockingNode, ConfigProblem, FeatureVerdict,
    KRAFT_VERSION_UPGRADE_SINCE, KafkaVariant, MinIsrRewrite, NodeStatus, RangeSource, Retirement,
    RetirementKind, RetirementOutcome, UpdateCondition, UpgradeType, VoterSource, format_nodes,
    gained_capabilities,
};
use crate::query::tree::metadata_version_name;
use crate::render::{Page, Row, TextTable, Tone};
use std::collections::BTreeMap;

/// What the headline is about, so that the rows below it continue it and do not repeat it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    Blockers,
    FirstBreak,
    Other,
}

/// Lays out an answer. `verbose` adds each feature, who decides, and every node that blocks.
pub(crate) fn preflight_page(preflight: &Preflight, verbose: bool) -> Page {
    let mut page = Page::default();
    let Some(main_verdict) = preflight.deciding_verdict() else {
        return page;
    };
    let layout = PreflightPageBuilder { preflight, main_verdict };
    let (headline, subject) = layout.headline();
    let other_breaks = preflight.breaks.iter().skip(usize::from(subject == Subject::FirstBreak));
    page.line(headline, if preflight.can_proceed() { Tone::Heading } else { Tone::Error });

    let mut rows = Vec::new();
    match group_blockers(&main_verdict.blockers).as_slice() {
        _ if subject != Subject::Blockers => {}
        [all] => page.line(
            format!(
                "{} {}.",
                if all.len() == 1 { "It" } else { "They" },
                describe_block_reason(all)
            ),
            None,
        ),
        groups => {
            let row = |group: &Vec<&Blocker>| {
                let nodes = format_blockers(group.iter().copied());
                Row::prose("", to_sentence(&format!("{nodes} {}", describe_block_reason(group))))
            };
            rows.extend(capped_rows(groups.iter().map(row)));
        }
    }
    rows.extend(layout.refused_config_rows());
    rows.extend(
        other_breaks.map(|text| Row::prose("warning:", to_sentence(text)).with_tone(Tone::Error)),
    );
    rows.extend(preflight.only_accepting_variant().map(accepting_variant_row));

    if preflight.steps.iter().all(|step| step.steps.is_empty()) {
        rows.extend(step_rows(&preflight.steps));
    } else {
        page.paragraph(std::mem::take(&mut rows));
        add_step_paragraphs(&mut page, &preflight.steps);
    }

    let effects = preflight
        .retirements
        .iter()
        .filter(|retirement| retirement.is_accepted() && !retirement.retires_voter());
    rows.extend(effects.map(|retirement| Row::note(&retirement.message)));
    if !preflight.sent_changes.is_empty() {
        rows.extend(layout.gain_and_loss_rows());
    }
    rows.extend(layout.aftermath_rows());
    rows.extend(layout.note_rows());
    if preflight.steps.iter().any(has_backup) {
        rows.push(Row::note(BACKUP_NOTE));
    }
    page.paragraph(rows);
    if verbose {
        layout.add_details(&mut page);
    }
    page
}

fn has_backup(step: &UpgradeStep) -> bool {
    step.fix.asks_for_backup() || step.steps.iter().any(has_backup)
}

/// The ways for stock and for patched Kafka are alternatives, so they get no number.
fn step_rows(steps: &[UpgradeStep]) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut is_after_alternative = false;
    for (number, step) in (1..).zip(steps) {
        let text = describe_step(step, is_after_alternative);
        is_after_alternative |= step.fix.when.is_some();
        let marker = if is_after_alternative { "help:".to_owned() } else { format!("{number}.") };

        let mut lines: Vec<String> =
            step.fix.command_to_run().iter().map(ToString::to_string).collect();
        if let Some(file) = &step.file {
            lines.extend(file.lines.iter().cloned());
        }
        rows.extend(Row::instruction(&marker, &text, lines));
        if let Some(file) = &step.file {
            rows.push(Row { prose_indent: Some(marker.len() + 1), ..Row::new("", &file.caution) });
        }
    }
    rows
}

/// A paragraph for each step, with its own steps below it.
fn add_step_paragraphs(page: &mut Page, steps: &[UpgradeStep]) {
    for (index, step) in steps.iter().enumerate() {
        let mut sentence = to_sentence(&describe_step(step, index > 0));
        let mut rows = step_rows(&step.steps);
        if let Some(command) = step.fix.command_to_run() {
            rows.push(Row { prose_indent: Some(0), ..Row::command("", command) });
        }
        if !rows.is_empty() {
            sentence.pop();
            sentence.push(':');
        }
        page.blank_line();
        page.line(sentence, None);
        page.rows(rows);
    }
}

fn describe_step(step: &UpgradeStep, follows_another: bool) -> String {
    let action = step.fix.text();
    match step.fix.condition() {
        Some(condition) => with_condition(condition, &action),
        None if follows_another => format!("then {action}"),
        None => action,
    }
}

struct PreflightPageBuilder<'a> {
    preflight: &'a Preflight,
    /// The answer that determines the result.
    main_verdict: &'a VariantVerdict,
}

impl PreflightPageBuilder<'_> {
    /// The first line, and what it is about.
    fn headline(&self) -> (String, Subject) {
        let Self { preflight, main_verdict } = self;
        let retirements = &preflight.retirements;
        let headline = if preflight.is_incomplete {
            "Unknown: some records could not be applied, and they may change the answer.".to_owned()
        } else if let Some(stock) =
            retirements.iter().find(|it| it.outcome == RetirementOutcome::NeedsPatch)
        {
            format!(
                "No: stock Kafka cannot decommission controller {}, but these steps retire it.",
                stock.id
            )
        } else if let Some(refused) = retirements.iter().find(|retirement| retirement.is_refused())
        {
            let Retirement { kind, id, message, outcome, .. } = refused;
            let node = match outcome {
                RetirementOutcome::NotRegistered if preflight.cluster.brokers.contains_key(id) => {
                    format!("node {id} as a controller")
                }
                _ => format!("controller {id}"),
            };
            format!(
                "No: {} would refuse to {kind} {node}, because {message}.",
                required_kafka_label(*kind)
            )
        } else if let Some(unknown) = retirements.iter().find(|it| !it.is_accepted()) {
            format!(
                "Unsafe: controller {} is a voter. Patched Kafka would decommission it anyway, \
                 unless it is still in controller.quorum.voters.",
                unknown.id
            )
        } else if let Some(voter) = retirements.iter().find(|retirement| retirement.retires_voter())
        {
            let Retirement { kind, id, message, .. } = voter;
            format!(
                "Accepted, but unsafe: {} would {kind} controller {id}, although {message}.",
                required_kafka_label(*kind)
            )
        } else if let Some(obstacle) = self.node_independent_refusal() {
            format!("No: {obstacle}.")
        } else if !preflight.configs.refused.is_empty()
            && main_verdict.blockers.iter().all(only_needs_upgrade)
        {
            let refused: Vec<_> = preflight.configs.refused.iter().collect();
            format!(
                "No: {} would not start on Kafka {}.",
                format_nodes_with_configs(&refused),
                refused[0].release
            )
        } else if let Some(release) = preflight.unconfirmed_controller_release {
            format!(
                "Unknown: {} needs Kafka {release} on the controllers, and these files do not \
                 show what they run. To confirm, pass --release.",
                self.describe_target()
            )
        } else if !main_verdict.blockers.is_empty() {
            return (self.blocked_headline(), Subject::Blockers);
        } else if let Some(broken) = preflight.breaks.first() {
            return (format!("Accepted, but unsafe: {broken}."), Subject::FirstBreak);
        } else {
            format!("{}.", self.accepted_headline())
        };
        (headline, Subject::Other)
    }

    /// Why the request fails whatever the nodes run.
    fn node_independent_refusal(&self) -> Option<String> {
        let cluster = &self.preflight.cluster;
        if self.preflight.unconfirmed_controller_release.is_some() {
            return None;
        }
        if self.preflight.is_kraft_version_ignored() {
            return Some(describe_condition(UpdateCondition::NoEffect));
        }
        let remedy = self.main_verdict.remedy.as_ref()?;
        let first = remedy.actions.iter().find_map(|action| match action {
            RemedyAction::FinishMigration if cluster.zk_brokers_after_migration.is_empty() => Some(
                "the migration from ZooKeeper is not finished, and Kafka 4.x cannot finish it"
                    .to_owned(),
            ),
            RemedyAction::FinishMigration => {
                let left = format_nodes(
                    cluster.zk_brokers_after_migration.iter().map(|id| BlockingNode::Broker(*id)),
                );
                Some(format!(
                    "the migration left {left} in ZooKeeper mode, which Kafka 4.x does not have"
                ))
            }
            RemedyAction::IntermediateUpgrade { .. } => {
                let level = metadata_version_name(cluster.level(METADATA_VERSION));
                Some(format!(
                    "Kafka 4.x does not start on {METADATA_VERSION} {level}, which the cluster has"
                ))
            }
            _ => None,
        });
        let is_decisive = self.main_verdict.blockers.is_empty()
            || remedy.actions.is_empty()
            || remedy.changes_request_to_downgrade();
        if first.is_some() || !is_decisive {
            return first;
        }

        self.main_verdict.verdicts.iter().find_map(FeatureVerdict::describe_non_node_refusal)
    }

    fn blocked_headline(&self) -> String {
        let blockers = &self.main_verdict.blockers;
        let nodes = format_blockers(blockers);
        let mut target = self.describe_target();
        if self.preflight.only_accepting_variant().is_some() {
            target += &format!(" on {}", self.main_verdict.variant.label());
        }
        let release = |action: &RemedyAction| {
            if let RemedyAction::RunRelease { release, .. } = action {
                Some(*release)
            } else {
                None
            }
        };
        let releases: Option<Vec<_>> =
            self.main_verdict.remedy.iter().flat_map(|r| &r.actions).map(release).collect();
        match releases.and_then(|releases| releases.into_iter().max()) {
            Some(needed)
                if self.preflight.request.release_metadata_version.is_some()
                    && blockers.iter().all(only_needs_upgrade) =>
            {
                let is_unknown = self.preflight.cluster.is_controller_release_unknown();
                let more = if is_unknown { " and on the controllers" } else { "" };
                let software = if self.preflight.needs_draft {
                    "a newer development build".to_owned()
                } else {
                    format!("Kafka {needed}")
                };
                format!(
                    "Not yet: first run {software} on {nodes}{more}, then raise the cluster to \
                     {target}."
                )
            }
            _ => format!(
                "No: {nodes} {} {target}.",
                if blockers.len() == 1 { "blocks" } else { "block" }
            ),
        }
    }

    fn accepted_headline(&self) -> String {
        let retirements = &self.preflight.retirements;
        let verdicts = &self.main_verdict.verdicts;
        let retire = |kind: RetirementKind| {
            let ids: Vec<_> = retirements
                .iter()
                .filter(|r| r.kind == kind)
                .map(|r| BlockingNode::Controller(r.id))
                .collect();
            (!ids.is_empty())
                .then(|| format!("{} can {kind} {}", required_kafka_label(kind), format_nodes(ids)))
        };
        let mut parts: Vec<String> = RetirementKind::ALL.into_iter().filter_map(retire).collect();
        let then = if parts.is_empty() { "" } else { "then " };
        match verdicts.first() {
            None => {}
            Some(_) if verdicts.iter().all(FeatureVerdict::changes_nothing) && parts.is_empty() => {
                return self.headline_without_changes();
            }
            Some(first) => {
                let is_upgrade = first.change.kind == UpgradeType::Upgrade;
                let direction = if is_upgrade { "upgraded" } else { "downgraded" };
                parts.push(format!(
                    "{then}the cluster can be {direction} to {}",
                    self.describe_target()
                ));
            }
        }
        let open = retirements.iter().filter(|retirement| retirement.depends_on_unseen_voters);
        let unconfirmed = Vec::from_iter(open.map(|it| BlockingNode::Controller(it.id)));
        if !unconfirmed.is_empty() && self.preflight.accepted == Some(true) {
            let them = if unconfirmed.len() == 1 { "it" } else { "them" };
            return format!(
                "Accepted, but maybe unsafe: Kafka would unregister {}, even if \
                 controller.quorum.voters still lists {them}",
                format_nodes(retirements.iter().map(|it| BlockingNode::Controller(it.id)))
            );
        }
        if !unconfirmed.is_empty() {
            return format!(
                "Unknown: unless controller.quorum.voters lists {}, {}",
                format_nodes(unconfirmed),
                parts.join(", and ")
            );
        }
        if self.preflight.describe_unseen_min_isr().is_some() {
            return format!(
                "Unknown: {}, but that could change the brokers' {MIN_ISR_KEY}",
                parts.join(", and ")
            );
        }
        format!("Yes: {}", parts.join(", and "))
    }

    fn headline_without_changes(&self) -> String {
        let Preflight { request, steps, .. } = self.preflight;
        // Lowering a single feature says nothing about the others.
        match request.release_metadata_version.and(request.rollback_release) {
            Some(release) if steps.is_empty() => {
                format!("Yes: the nodes can go back to Kafka {release} without a feature update")
            }
            Some(release) => {
                format!("Yes: the nodes can go back to Kafka {release}, but only after these steps")
            }
            None => format!(
                "Yes, but nothing would change: the cluster is already at {}",
                self.describe_target()
            ),
        }
    }

    /// The requested target, or the part of it that is refused.
    fn describe_target(&self) -> String {
        let is_relevant =
            |verdict: &&FeatureVerdict| self.main_verdict.accepted || !verdict.is_accepted();
        let verdicts: Vec<&FeatureVerdict> =
            self.main_verdict.verdicts.iter().filter(is_relevant).collect();
        // People know a release by its metadata.version.
        match verdicts.iter().find(|verdict| verdict.change.feature == METADATA_VERSION) {
            Some(main) if self.preflight.request.release_metadata_version.is_some() => {
                format_change(main)
            }
            _ => join_and(verdicts.into_iter().map(format_change)),
        }
    }

    /// A row for each refused value, with all nodes that have it.
    fn refused_config_rows(&self) -> Vec<Row> {
        let mut by_value: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for problem in &self.preflight.configs.refused {
            by_value
                .entry((&problem.key, &problem.value, &problem.reason))
                .or_default()
                .push(problem);
        }
        let rows = by_value.into_iter().map(|((key, value, reason), problems)| {
            let mut files = Vec::new();
            for problem in &problems {
                files.extend(problem.file.as_ref().map(|file| match problem.line {
                    Some(line) => format!("{file} (line {line})"),
                    None => file.clone(),
                }));
            }
            let setting = if value.is_empty() { key.clone() } else { format!("{key}={value}") };
            let source = if files.is_empty() {
                "its server.properties".to_owned()
            } else {
                join_and(&files)
            };
            let nodes = format_nodes_with_configs(&problems);
            let reason = reason.as_deref().unwrap_or_default();
            let message = if problems.iter().all(|problem| problem.is_about_whole_file) {
                format!("On {nodes}, {reason}")
            } else {
                format!("On {nodes}, change {setting} in {source}: {reason}")
            };
            Row::prose("help:", to_sentence(&message)).with_tone(Tone::Error)
        });
        capped_rows(rows)
    }

    /// What an accepted request brings and loses.
    fn gain_and_loss_rows(&self) -> Vec<Row> {
        let Preflight { cluster, sent_changes, losses, .. } = self.preflight;
        let mut rows = Vec::new();
        let gains = gained_capabilities(cluster, sent_changes);
        // A refusal is long enough without them. What would be lost is always said.
        if self.preflight.can_proceed() && !gains.is_empty() {
            rows.push(Row::note(&format!("This enables {}", gains.join(", "))));
        }

        let capabilities = Vec::from_iter(losses.iter().flat_map(|loss| &loss.capabilities));
        if !capabilities.is_empty() {
            rows.push(Row::note(&format!("You would lose {}", join_all(capabilities))));
        }
        for lost in losses.iter().flat_map(|loss| &loss.objects) {
            let text =
                format!("This would delete {} {}.", Thousands(lost.count as u64), lost.description);
            rows.push(Row::prose("warning:", text).with_tone(Tone::Warning));
        }
        rows
    }

    /// What Kafka does by itself, and what cannot be undone.
    fn aftermath_rows(&self) -> Vec<Row> {
        let afterwards = &self.preflight.afterwards;
        let mut rows = Vec::new();
        let mut irreversible = Vec::new();
        if let Some(floor) = afterwards.downgrade_floor {
            irreversible
                .push(format!("you cannot downgrade below {}", metadata_version_name(floor)));
        }
        if afterwards.makes_quorum_dynamic {
            irreversible.push(
                "the quorum is dynamic for good. Then replace controller.quorum.voters with \
                 controller.quorum.bootstrap.servers, one node at a time"
                    .to_owned(),
            );
        }
        if !irreversible.is_empty() {
            rows.push(Row::note(&format!("Afterwards, {}", irreversible.join(", and "))));
        }

        // Where a value is replaced, a warning has said so.
        if let Some(rewrite) = &afterwards.min_isr
            && rewrite.replaced_values().next().is_none()
        {
            rows.extend(min_isr_rows(rewrite));
        }
        rows
    }

    /// What else matters for the decision, and what could not be checked.
    fn note_rows(&self) -> Vec<Row> {
        let Preflight { cluster, configs, notes, request, retirements, .. } = self.preflight;
        let is_pending = |condition: &&UpdateCondition| {
            **condition != UpdateCondition::NoEffect || self.preflight.can_proceed()
        };
        let conditions = self
            .main_verdict
            .verdicts
            .iter()
            .flat_map(|verdict| &verdict.conditions)
            .filter(is_pending);
        let mut rows: Vec<Row> = conditions.map(|c| Row::note(&describe_condition(*c))).collect();

        let mut by_key: BTreeMap<_, Vec<_>> = BTreeMap::new();
        configs.removed.iter().for_each(|p| by_key.entry((&p.key, p.release)).or_default().push(p));
        let removed = by_key.into_iter().map(|((key, release), problems)| {
            let owners = format_nodes_with_configs(&problems);
            Row::note(&format!("Kafka {release} ignores {key}, which is set on {owners}"))
        });
        rows.extend(capped_rows(removed));

        let are_registered =
            |ids: &Vec<i32>| ids.iter().all(|id| cluster.controllers.contains_key(id));
        let are_all_voters_checked = cluster.checks_controller_ranges()
            && cluster.live_voters.as_ref().is_some_and(are_registered);
        let active = &cluster.active_controller;
        let is_assumed =
            matches!(active.source, RangeSource::Controllers | RangeSource::NewestRelease);
        let matters = is_assumed && !are_all_voters_checked && !request.changes.is_empty();
        if matters && let Some(release) = active.release {
            let text = format!(
                "This assumes that the active controller runs Kafka {release}. If not, pass \
                 --release"
            );
            rows.push(Row::note(&text));
        }
        let lacks_voters =
            cluster.kraft_version == 0 && cluster.static_voters.source == VoterSource::Unknown;
        if self.preflight.accepted == Some(true)
            && self.preflight.breaks.is_empty()
            && let Some(text) = self.preflight.describe_unseen_min_isr()
        {
            rows.push(Row::prose("help:", to_sentence(&text)));
        }
        let mut unchecked = Vec::new();
        if let Some(text) = self.preflight.describe_unseen_voters() {
            rows.push(Row::prose("help:", capitalize(&format!("the setting {text}."))));
        } else if (lacks_voters && cluster.checks_controller_ranges())
            || retirements.iter().any(|it| it.outcome == RetirementOutcome::Unknown)
        {
            unchecked.push("controller.quorum.voters".to_owned());
        }
        if !configs.unchecked_brokers.is_empty() && !self.main_verdict.commands.is_empty() {
            let brokers = configs.unchecked_brokers.iter().map(|id| BlockingNode::Broker(*id));
            unchecked.push(format!("the static configs of {}", format_nodes(brokers)));
        }
        if !unchecked.is_empty() {
            let unchecked = join_and(unchecked);
            let help =
                format!("To check {unchecked}, pass --server-properties FILE for each node.");
            rows.push(Row::prose("help:", help));
        }

        let important = notes.iter().filter(|note| note.is_important());
        rows.extend(important.map(|note| Row::note(&note.message).with_tone(Tone::Warning)));
        rows
    }

    fn add_details(&self, page: &mut Page) {
        let Preflight { variant_verdicts, cluster, configs, notes, .. } = self.preflight;
        let head = ["feature", "now", "requested"]
            .into_iter()
            .chain(variant_verdicts.iter().map(|a| a.variant.label()));
        let mut table = vec![head.map(str::to_owned).collect::<Vec<_>>()];
        for (index, verdict) in self.main_verdict.verdicts.iter().enumerate() {
            let feature = &verdict.change.feature;
            let levels = [verdict.current_level, verdict.change.level]
                .map(|level| format_level(feature, level));
            let verdicts = variant_verdicts.iter().filter_map(|answer| answer.verdicts.get(index));
            let accepted =
                verdicts.map(|verdict| if verdict.is_accepted() { "yes" } else { "no" }.to_owned());
            table.push([feature.clone()].into_iter().chain(levels).chain(accepted).collect());
        }
        if table.len() > 1 {
            page.blank_line();
            page.table(TextTable::new(table));
        }

        let leader = cluster
            .active_controller
            .leader
            .map(|leader| format!("controller {} (epoch {})", leader.id, leader.epoch));
        let release = cluster.active_controller.release.map(|release| format!("Kafka {release}"));
        let source = match cluster.active_controller.source {
            RangeSource::Given => "according to --release",
            RangeSource::Registration => "according to its registration",
            RangeSource::Controllers => "assumed from the newest registered controller",
            RangeSource::CombinedNode => "according to its registration as a broker",
            RangeSource::MetadataVersion => "or any later release",
            RangeSource::NewestRelease => "the newest known release",
        };
        let leader = leader.as_deref().unwrap_or("an unknown controller");
        let release = release.as_deref();
        let voters = match cluster.voters_that_must_register() {
            [] => "none has to be registered".to_owned(),
            ids if cluster.checks_dynamic_voters() => {
                format!("{} must be registered", join_and(ids))
            }
            ids => format!(
                "{} must be registered ({})",
                join_and(ids),
                cluster.static_voters.source.describe()
            ),
        };
        let mut rows = vec![
            Row::new(
                "Controller",
                format!("{leader} on {}, {source}", release.unwrap_or("an unknown release")),
            ),
            Row::new("Voters", voters),
        ];
        let blockers: BTreeMap<_, _> =
            variant_verdicts.iter().flat_map(|a| &a.blockers).map(|b| (b.node, b)).collect();
        let blockers = blockers.into_values().filter_map(|blocker| {
            let registered = blocker.registered?;
            let message = format!(
                "{}, registered {registered}{}",
                blocker.endpoints.join(", "),
                registered.offset.in_parentheses()
            );
            Some(Row::new(capitalize(&format_blockers([blocker])), message))
        });
        rows.extend(capped_rows(blockers.collect::<Vec<_>>().into_iter()));
        if !configs.files.is_empty() {
            rows.push(Row::new("Checked", join_and(&configs.files)));
        }
        rows.extend(
            notes.iter().filter(|note| !note.is_important()).map(|note| Row::note(&note.message)),
        );
        page.paragraph(rows);
    }
}

/// Says that the other variant of Kafka would accept the request.
fn accepting_variant_row(verdict: &VariantVerdict) -> Row {
    let mut text = format!("{} would accept it", verdict.variant.label());
    if !verdict.ignored_decommissioned_ids.is_empty() {
        let ids = verdict.ignored_decommissioned_ids.iter();
        let ignored = format_nodes(ids.map(|id| BlockingNode::Controller(*id)));
        text += &format!(", because it ignores decommissioned {ignored}");
    }
    Row::note(&format!(
        "{text}. If all controllers run it, pass --kafka {}",
        verdict.variant.name()
    ))
}

fn min_isr_rows(rewrite: &MinIsrRewrite) -> Vec<Row> {
    let mut rows = Vec::new();
    if rewrite.is_assumed {
        rows.push(Row::note(&format!(
            "Kafka would make the active controller's {MIN_ISR_KEY} ({} by default) the \
             cluster-wide default, which overrides the brokers' server.properties",
            rewrite.default
        )));
    } else if rewrite.writes_default {
        rows.push(Row::note(&format!(
            "Kafka would set the cluster-wide default {MIN_ISR_KEY}={}, from the active controller",
            rewrite.default
        )));
    }
    if !rewrite.deleted_from.is_empty() {
        let brokers = join_with_noun("broker", &rewrite.deleted_from);
        rows.push(Row::note(&format!("Kafka would delete the dynamic {MIN_ISR_KEY} of {brokers}")));
    }
    rows
}

fn required_kafka_label(kind: RetirementKind) -> &'static str {
    if kind == RetirementKind::Decommission { KafkaVariant::Patched.label() } else { "Kafka" }
}

fn format_level(feature: &str, level: i16) -> String {
    if feature == METADATA_VERSION {
        metadata_version_name(level).into_owned()
    } else {
        level.to_string()
    }
}

fn format_change(verdict: &FeatureVerdict) -> String {
    format!(
        "{} {}",
        verdict.change.feature,
        format_level(&verdict.change.feature, verdict.change.level)
    )
}

fn describe_condition(condition: UpdateCondition) -> String {
    let releases = format!("Kafka {KRAFT_VERSION_UPGRADE_SINCE}");
    match condition {
        UpdateCondition::NoEffect => {
            format!("{KRAFT_VERSION} stays 0, because only {releases} and later raise it")
        }
        UpdateCondition::EveryVoterUp => {
            format!(
                "{KRAFT_VERSION} is raised only while every voter is up with {releases} or later"
            )
        }
    }
}

/// The nodes that have these configs; a file represents a node that is not registered.
fn format_nodes_with_configs(problems: &[&ConfigProblem]) -> String {
    let nodes: Vec<BlockingNode> = problems.iter().filter_map(|problem| problem.node).collect();
    let mut files: Vec<_> =
        problems.iter().filter(|p| p.node.is_none()).filter_map(|p| p.file.as_ref()).collect();
    files.dedup();
    let files = files.into_iter().map(|file| format!("the node of {file}"));
    join_and((!nodes.is_empty()).then(|| format_nodes(nodes)).into_iter().chain(files))
}

/// Whether a node is in use and merely runs an older release.
fn only_needs_upgrade(blocker: &Blocker) -> bool {
    blocker.status.is_none()
        && matches!(
            blocker.cause,
            BlockerCause::Registration | BlockerCause::Software | BlockerCause::TooOld
        )
}

fn format_blockers<'a>(blockers: impl IntoIterator<Item = &'a Blocker>) -> String {
    format_nodes(blockers.into_iter().map(|blocker| blocker.node))
}

/// Groups the nodes that one sentence can describe.
fn group_blockers(blockers: &[Blocker]) -> Vec<Vec<&Blocker>> {
    let mut groups: BTreeMap<_, Vec<&Blocker>> = BTreeMap::new();
    for b in blockers {
        groups.entry((b.status, b.cause, b.release, &b.feature, b.range)).or_default().push(b);
    }
    groups.into_values().collect()
}

/// What follows the names of a group of nodes:
/// `last registered on 2026-03-02 with Kafka 3.9 (levels 1 to 21)`.
fn describe_block_reason(group: &[&Blocker]) -> String {
    let Some(Blocker { cause, feature, range, release, status, .. }) = group.first() else {
        return String::new();
    };
    let by_number = |one, many| if group.len() == 1 { one } else { many };
    let levels = match range {
        Some((min, max)) if feature == METADATA_VERSION => format!("levels {min}-{max}"),
        Some((min, max)) => format!("{feature} {min}-{max}"),
        None => format!("no {feature}"),
    };
    let software = match (release, range) {
        (Some(release), Some((_, max)))
            if feature == METADATA_VERSION && Some(*max) < latest_production_level(*release) =>
        {
            format!("a development build of Kafka {release} ({levels})")
        }
        (Some(release), _) => format!("Kafka {release} ({levels})"),
        (None, _) => levels,
    };
    let is = by_number("is", "are");
    match cause {
        BlockerCause::Software => format!("runs {software}"),
        BlockerCause::TooOld => {
            format!(
                "last registered with Kafka {}",
                release.map(|release| release.to_string()).unwrap_or_default()
            )
        }
        BlockerCause::NotRegistered => format!("{is} among the voters, but not registered"),
        BlockerCause::DecommissionedVoter => {
            format!("{is} decommissioned, but still among the voters")
        }
        BlockerCause::Registration => {
            let times = group
                .iter()
                .filter_map(|blocker| blocker.registered)
                .filter(|since| since.time.0 >= 0);
            let day = |since: EventTime| {
                ZonedRfc3339(since.time).to_string().chars().take(10).collect::<String>()
            };
            let when = match (times.clone().map(day).min(), times.clone().map(day).max()) {
                // The time of a snapshot says little about a registration.
                _ if times.clone().any(|since| !since.is_exact) => String::new(),
                (Some(first), Some(last)) if first != last => {
                    format!(" between {first} and {last}")
                }
                (_, last) => last.map(|last| format!(" on {last}")).unwrap_or_default(),
            };
            let status = status.map(|status| match status {
                NodeStatus::Down => "down",
                NodeStatus::Decommissioned => "decommissioned",
                NodeStatus::NotAVoter => by_number("no longer a voter", "no longer voters"),
            });
            let status = status.map(|status| format!("{is} {status}, and ")).unwrap_or_default();
            format!("{status}last registered{when} with {software}")
        }
    }
}
