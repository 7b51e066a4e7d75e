//! The page of `info`: the answer, why, what to do, and whose files these are.

use super::plan::{BACKUP_NOTE, asks_for_backup, first_step_rows, help_rows, loss_rows, step_rows};
use super::problem::evidence_below_headline;
use crate::answers::check::{
    Advice, AdvisedSteps, ClusterAnswer, cluster_label, describe_id_collisions, limits_of_headline,
};
use crate::base::ids::Timestamp;
use crate::base::problem::Severity;
use crate::base::sort::sorted_by_key;
use crate::base::text::{Detail, HumanDuration, HumanTime, Thousands, counted, join_and};
use crate::diagnosis::{Diagnosis, Situation};
use crate::evidence::{Cluster, IdCollision, Node, NodeProfile};
use crate::history::BrokerPhase;
use crate::image::Image;
use crate::kafka::levels::CONTROLLER_UNREGISTRATION;
use crate::log::{Log, has_metadata_dir_name};
use crate::plan::{Assessment, InstructionOptions};
use crate::query::tree::metadata_version_name;
use crate::render::{Page, Row, Tone};
use itertools::Itertools as _;
use std::cmp::Reverse;

/// The most lines of `info` in a pipe.
const MAX_LINES: usize = 15;
/// The terminal on which `info` has to fit.
const SCREEN_COLUMNS: usize = 80;
const SCREEN_LINES: usize = 24;

/// What surrounds the summary of `info`.
pub(crate) struct SummaryFrame {
    /// Further rows that must not be missed.
    pub(crate) notes: Vec<Row>,
    /// The last line.
    pub(crate) footer: Option<String>,
    /// Whether the page is cut down to one screen.
    pub(crate) is_short: bool,
}

/// Which rows about the cluster a short page keeps longest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    Low,
    Medium,
    /// "Not checked", which moves to the last line instead of being dropped.
    High,
    /// Identifies the files, so it is never dropped.
    Essential,
}

/// The parts of the page for one cluster, which are cut down until it fits.
#[derive(Clone)]
struct Summary {
    /// What to do, if a line says it.
    advice: Option<String>,
    evidence: Vec<Row>,
    loss: Vec<Row>,
    steps: Vec<Row>,
    /// What is left of them if they do not fit.
    first_step: Vec<Row>,
    /// Whether the advice or the steps ask for a backup.
    has_backup: bool,
    facts: Vec<(Priority, Row)>,
    /// Whoever opens a snapshot wants to know what is in it, so the advice gives way to the facts.
    keeps_facts: bool,
    /// What was not checked, once there is no room for its row.
    not_checked: Option<String>,
    other_problems: Vec<Row>,
    /// What could not be read, or was read in a special way.
    notes: Vec<Row>,
}

impl Summary {
    fn new(assessment: &Assessment, mut notes: Vec<Row>, detail: Detail) -> Self {
        let Assessment { cluster, diagnosis, .. } = assessment;
        let advice = Advice::new(assessment, detail);
        let StepRows { steps, first_step, has_backup } = lay_out_steps(assessment, &advice, detail);

        let loss = assessment.loss_on_start(detail);

        notes.truncate(2);
        if let Some(note) = cluster.best_node().log.damage_handling_note() {
            notes.push(Row::new("Note", note).with_tone(Tone::Warning));
        }
        Self {
            advice: advice.line,
            evidence: match diagnosis.actionable_causes().next() {
                Some(worst) => evidence_below_headline(worst, &diagnosis.impact_of(worst)),
                None => Vec::new(),
            },
            loss: loss_rows(&loss, loss.lead),
            steps,
            first_step,
            has_backup,
            facts: ranked_cluster_rows(assessment, detail),
            keeps_facts: is_only_a_snapshot(cluster.best_node()),
            not_checked: None,
            other_problems: other_problem_rows(assessment),
            notes,
        }
    }

    /// Drops the least important row or list. Returns false if only the essentials are left.
    fn shrink(&mut self) -> bool {
        /// The place, and what Kafka would do.
        const MAIN_EVIDENCE_ROWS: usize = 2;
        if self.keeps_facts && self.drop_later_steps() {
            // The line of advice has the first step, and the footer points to the others.
            if self.steps.len() == 1 {
                self.steps.clear();
            }
            return true;
        }
        if self.take_fact(Priority::Low).is_some() {
            return true;
        }
        if self.evidence.len() > MAIN_EVIDENCE_ROWS {
            return self.evidence.pop().is_some();
        }
        // Half a list of losses would reassure.
        if !self.loss.is_empty() {
            self.loss.clear();
            return true;
        }
        if self.take_fact(Priority::Medium).is_some() || self.evidence.pop().is_some() {
            return true;
        }
        if let Some(row) = self.take_fact(Priority::High) {
            self.not_checked = Some(format!("{}: {}.", row.label, row.text));
            return true;
        }
        // The steps include the fixes for the other problems that prevent a start.
        if !self.steps.is_empty() && !std::mem::take(&mut self.other_problems).is_empty() {
            return true;
        }
        // The step that takes a backup matters more than the note about it.
        std::mem::take(&mut self.has_backup)
    }

    /// Returns false if there is only one step, or they were dropped before.
    fn drop_later_steps(&mut self) -> bool {
        if self.steps.len() < self.first_step.len() || self.steps == self.first_step {
            return false;
        }
        self.steps.clone_from(&self.first_step);
        self.has_backup = false;
        true
    }

    fn take_fact(&mut self, priority: Priority) -> Option<Row> {
        if self.keeps_facts {
            return None;
        }
        let index = self.facts.iter().rposition(|(other, _)| *other == priority)?;
        Some(self.facts.remove(index).1)
    }

    fn page(&self, above: &Page, footer: Option<&str>) -> Page {
        let mut page = above.clone();
        page.optional_line(self.advice.clone(), None);
        page.paragraph([self.evidence.as_slice(), &self.loss, &self.steps].concat());
        let facts = self.facts.iter().map(|(_, row)| row);
        page.compact_paragraph(
            facts.chain(&self.other_problems).chain(&self.notes).cloned().collect(),
        );

        // A line of its own would push the steps off many pages.
        let mut last_line = Vec::from_iter(self.not_checked.as_deref());
        if self.has_backup {
            last_line.push(BACKUP_NOTE);
        }
        last_line.extend(footer);
        if !last_line.is_empty() {
            page.add_footer(Some(&last_line.join(" ")));
        }
        page
    }

    fn shortened_page(mut self, above: &Page, footer: Option<&str>) -> Page {
        loop {
            let page = self.page(above, footer);
            if page.fits_on_screen() || !self.shrink() {
                return page;
            }
        }
    }
}

impl Page {
    /// The summary of one cluster, below its headline.
    pub(crate) fn add_summary(&mut self, assessment: &Assessment, frame: SummaryFrame) {
        let mut summary =
            Summary::new(assessment, frame.notes, Detail::from_verbose(!frame.is_short));
        let footer = frame.footer.as_deref();
        if !frame.is_short {
            *self = summary.page(self, footer);
            return;
        }

        let mut page = summary.clone().shortened_page(self, footer);
        if !page.fits_on_screen() && summary.drop_later_steps() {
            page = summary.shortened_page(self, footer);
        }
        *self = page;
    }

    /// Several clusters, a row each, the worst first.
    pub(crate) fn add_clusters_summary(
        &mut self,
        all: &[Assessment],
        answers: &[ClusterAnswer],
        collisions: &[IdCollision],
        frame: SummaryFrame,
    ) {
        let sorted = sorted_by_key(all.iter().zip(answers), |(assessment, _)| {
            Reverse(assessment.diagnosis.worst_severity())
        });

        let mut notes = frame.notes;
        for text in describe_id_collisions(all, collisions) {
            notes.push(Row::note(&text).with_tone(Tone::Warning));
        }
        let rows: Vec<Row> =
            sorted.iter().map(|(one, answer)| cluster_row(one, answer, all)).collect();

        let mut max_rows = if frame.is_short { MAX_LINES } else { usize::MAX };
        loop {
            let mut page = self.clone();
            page.paragraph(
                [first_rows(&rows, max_rows), first_rows(&notes, max_rows / 2)].concat(),
            );
            page.add_footer(frame.footer.as_deref());
            if !frame.is_short || page.fits_on_screen() || max_rows == 1 {
                *self = page;
                return;
            }
            max_rows -= 1;
        }
    }

    fn add_footer(&mut self, footer: Option<&str>) {
        if let Some(footer) = footer {
            self.blank_line();
            self.line(footer, Tone::Dim);
        }
    }

    fn fits_on_screen(&self) -> bool {
        self.terminal_lines(None).len() <= MAX_LINES
            && self.terminal_lines(Some(SCREEN_COLUMNS)).len() <= SCREEN_LINES
    }

    pub(crate) fn optional_line(&mut self, text: Option<String>, tone: Option<Tone>) {
        text.into_iter().for_each(|text| self.line(text, tone));
    }
}

fn cluster_row(assessment: &Assessment, answer: &ClusterAnswer, all: &[Assessment]) -> Row {
    let mut text = answer.headline.text();
    if let nodes @ 2.. = assessment.cluster.nodes.len() {
        text += &format!(" ({nodes} nodes)");
    }
    Row::new(cluster_label(assessment, all), text)
        .with_tone(assessment.diagnosis.worst_severity().and_then(Tone::from_severity))
}

/// The first `max` rows, and one that counts the others.
fn first_rows(rows: &[Row], max: usize) -> Vec<Row> {
    let more = Row::and_n_more(rows.len().saturating_sub(max) as u64);
    rows.iter().take(max).cloned().chain(more).collect()
}

/// The titles of the problems after the first, of which the last row counts the rest.
fn other_problem_rows(Assessment { cluster, diagnosis, .. }: &Assessment) -> Vec<Row> {
    const MAX_TITLES: usize = 2;
    let others = sorted_by_key(diagnosis.actionable_causes().skip(1), |cause| {
        Reverse(cause.problem.severity)
    });

    let mut rows = Vec::new();
    let mut last_severity = None;
    for cause in others.iter().take(MAX_TITLES) {
        let severity = cause.problem.severity;
        let label = match severity {
            _ if last_severity == Some(severity) => "",
            Severity::Error => "Errors",
            _ => "Warnings",
        };
        let title = cause.standalone_title(cluster);
        rows.push(Row::new(label, title).with_tone(Tone::from_severity(severity)));
        last_severity = Some(severity);
    }
    if let more @ 1.. = others.len().saturating_sub(MAX_TITLES)
        && let Some(last) = rows.last_mut()
    {
        last.text += &format!(" (and {})", counted(more, "more problem", "more problems"));
    }
    rows
}

/// The steps that are not in the line of advice.
#[derive(Default)]
struct StepRows {
    steps: Vec<Row>,
    /// The first step, unless the line has it, and where to find the others.
    first_step: Vec<Row>,
    has_backup: bool,
}

/// Half a plan must not be taken for all of it.
fn with_pointer_to_rest(mut rows: Vec<Row>) -> Vec<Row> {
    rows.push(Row::prose("help:", "For the remaining steps, run `kraftlens audit`."));
    rows
}

fn lay_out_steps(assessment: &Assessment, advice: &Advice<'_>, detail: Detail) -> StepRows {
    match &advice.steps {
        AdvisedSteps::None => StepRows::default(),
        AdvisedSteps::Plan { causes } => {
            let is_shown = |index: usize| causes.contains(&index);
            let options = InstructionOptions { detail, ..InstructionOptions::brief(&is_shown) };
            StepRows {
                steps: step_rows(assessment, options),
                first_step: with_pointer_to_rest(first_step_rows(assessment, options)),
                has_backup: asks_for_backup(assessment, options),
            }
        }
        AdvisedSteps::Fixes { fixes, has_backup } => {
            let first_fix = if advice.line.is_none() { fixes.first().cloned() } else { None };
            StepRows {
                steps: help_rows(assessment, 0, fixes.iter().cloned(), detail),
                first_step: with_pointer_to_rest(help_rows(assessment, 0, first_fix, detail)),
                has_backup: *has_backup,
            }
        }
    }
}

/// Whose files these are, and what is in them.
pub(crate) fn cluster_summary_rows(assessment: &Assessment) -> Vec<Row> {
    ranked_cluster_rows(assessment, Detail::Overview).into_iter().map(|(_, row)| row).collect()
}

/// Whose files these are, for a state that is known too little to be assessed.
pub(crate) fn log_identity_rows(image: &Image) -> Vec<Row> {
    let log = image.log();
    let side_files = log.side_files();
    let source = match side_files.meta_properties.as_ref().and_then(|file| file.node_id) {
        Some(id) => format!("node {id}"),
        None => "node ID unknown".to_owned(),
    };

    let mut rows = vec![
        Row::new("Cluster", side_files.cluster_id().unwrap_or("ID unknown")),
        Row::new("Read from", source),
    ];
    if let Some(period) = describe_log_period(log, image) {
        rows.push(Row::new("Period", period));
    }
    rows
}

fn ranked_cluster_rows(
    Assessment { cluster, diagnosis, .. }: &Assessment,
    detail: Detail,
) -> Vec<(Priority, Row)> {
    let best = cluster.best_node();
    let image = best.state().image();
    let mut identity = match cluster.id() {
        Some("") => "empty ID",
        id => id.unwrap_or("ID unknown"),
    }
    .to_owned();
    if best.has_records()
        && let Some((level, _)) = image.features().metadata_version()
    {
        identity += &format!(", metadata.version {}", metadata_version_name(level));
    }

    let mut rows = vec![
        (Priority::Essential, Row::new("Cluster", identity)),
        (
            Priority::Essential,
            Row::new("Read from", describe_node(best, cluster.profile(cluster.best_node_index))),
        ),
    ];
    if let Some(period) = describe_period(cluster) {
        rows.push((Priority::Essential, Row::new("Period", period)));
    }
    if best.has_records() {
        let audited = diagnosis.audited_state.image();
        let with_voters = cluster.node_with_voter_set();
        let mut voters = describe_voters(with_voters.state().image(), audited);
        if !std::ptr::eq(with_voters, best) {
            let node = cluster.node_name(cluster.best_node_index);
            voters += &format!("; the metadata of {node} lacks them");
        }
        rows.push((Priority::Low, Row::new("Voters", voters)));
        // Where they can be unregistered, a warning names them.
        let is_reported = image
            .features()
            .metadata_version()
            .is_some_and(|(level, _)| level >= CONTROLLER_UNREGISTRATION);
        let ids: Vec<i32> = image.decommissioned_controllers().map(|(it, _)| it.id).collect();
        if !ids.is_empty() && !is_reported {
            let text = format!(
                "{} {} decommissioned",
                join_and(&ids),
                if ids.len() == 1 { "is" } else { "are" }
            );
            rows.push((Priority::Medium, Row::new("Controllers", text)));
        }
        rows.push((Priority::Medium, Row::new("Brokers", describe_brokers(audited, diagnosis))));
        rows.push((Priority::Low, Row::new("Topics", describe_topics(audited))));
        rows.extend(operation_rows(diagnosis).into_iter().map(|row| (Priority::Medium, row)));
    }

    if let Some(text) = limits_of_headline(diagnosis).list_not_checked(detail) {
        // Beside an error, only what may explain it is left.
        let is_error = diagnosis.worst_severity() == Some(Severity::Error);
        let priority = if is_error { Priority::Essential } else { Priority::High };
        rows.push((priority, Row::new("Not checked", text)));
    }
    rows
}

/// The first few operations in progress, of which the last row counts the rest.
fn operation_rows(diagnosis: &Diagnosis) -> Vec<Row> {
    const MAX_OPERATIONS: usize = 3;
    let operations = diagnosis.operations_in_progress();

    let mut rows = Vec::new();
    for operation in operations.iter().take(MAX_OPERATIONS) {
        let label = if rows.is_empty() { "In progress" } else { "" };
        rows.push(Row::new(label, operation.describe()));
    }
    if let more @ 1.. = operations.len().saturating_sub(MAX_OPERATIONS)
        && let Some(last) = rows.last_mut()
    {
        last.text += &format!(" (and {} more)", Thousands(more as u64));
    }
    rows
}

/// `controller`, `broker`, both or neither.
pub(crate) fn roles(profile: NodeProfile) -> Vec<&'static str> {
    let all = [(profile.is_controller, "controller"), (profile.is_broker, "broker")];
    all.into_iter().filter_map(|(has, role)| has.then_some(role)).collect()
}

/// `node 1 (controller and broker), up to offset 118`
fn describe_node(node: &Node, profile: NodeProfile) -> String {
    let is_snapshot = is_only_a_snapshot(node);
    let mut name = match (node.id(), roles(profile).as_slice()) {
        (Some(id), []) => format!("node {id}"),
        (Some(id), roles) => format!("node {id} ({})", roles.join(" and ")),
        (None, _) if node.log.is_recovery_plan() => "the state after the recovery plan".to_owned(),
        (None, _) if is_snapshot || node.is_loose() => describe_given_files(&node.log),
        (None, _) => "node ID unknown (cannot read meta.properties)".to_owned(),
    };
    if is_snapshot {
        if node.id().is_some() {
            name = format!("a snapshot of {name}");
        }
        if let Some(time) = node.log.snapshot().and_then(|file| file.last_contained_time) {
            name += &format!(", taken at {}", HumanTime(time));
        }
    }
    let name = if node.log.is_masked() { format!("{name}, masked") } else { name };
    let name = if node.is_running() { format!("{name}, running") } else { name };
    let age = node
        .last_record_age_ms()
        .map_or_else(String::new, |ms| format!(" ({} old)", HumanDuration::in_seconds(ms)));
    let offset = node.state().image().provenance().offset;
    let last = node.log_end().1.plus(-1);
    match node.log.cutoff_offset() {
        _ if !node.has_records() => format!("{name}, no records"),
        Some(until) if until < last => {
            format!("{name}, up to offset {offset} as requested; the log has records up to {last}")
        }
        _ if last.0 < 0 => name,
        _ => format!("{name}, up to offset {last}{age}"),
    }
}

/// The time that the records of the best node cover. `None` if it has only a snapshot.
fn describe_period(cluster: &Cluster) -> Option<String> {
    let node = cluster.best_node();
    let mut text = describe_log_period(&node.log, node.state().image())?;
    if cluster.is_series() {
        text += ", in the newest copy";
    }

    let mut profiles = cluster.node_indexes().map(|index| cluster.profile(index));
    let has_only_brokers = profiles.all(|profile| profile.is_broker && !profile.is_controller);
    if has_only_brokers && !node.log.has_records_past_cutoff() {
        text += "; a broker's copy ends when the broker stops";
    }
    Some(text)
}

/// The time from the first record of `log` to the last one that was asked for.
fn describe_log_period(log: &Log, image: &Image) -> Option<String> {
    let mut ranges = log.contiguous_ranges();
    ranges.retain(|range| log.is_within_cutoff(range.first));
    let start = ranges.first()?.first_time?;
    let mut end = ranges.last()?.last_time?;
    if log.has_records_past_cutoff() {
        end = image.provenance().time;
    }
    if start.0 <= 0 || end < start {
        return None;
    }

    // In whole seconds, like the two times beside it.
    let mut length = HumanDuration::in_seconds((end.0 / 1000 - start.0 / 1000) * 1000).to_string();
    if let gaps @ 1.. = ranges.len() as u64 - 1 {
        length += &format!(", with {}", counted(Thousands(gaps), "gap", "gaps"));
    }
    Some(format!("{} to {} ({length})", HumanTime(start), HumanTime(end)))
}

/// Whether a snapshot was given without a log, rather than a node that has lost its log.
fn is_only_a_snapshot(node: &Node) -> bool {
    let log = &node.log;
    log.snapshot().is_some_and(|file| !file.kind.is_bootstrap())
        && log.segments().is_empty()
        && !log.is_recovery_plan()
        && !log.dir().is_some_and(has_metadata_dir_name)
}

/// What was given in place of a directory: `a snapshot`, `3 segments`.
fn describe_given_files(log: &Log) -> String {
    let segments = counted(Thousands(log.segments().len() as u64), "segment", "segments");
    match log.snapshot() {
        Some(_) if log.segments().is_empty() => "a snapshot".to_owned(),
        Some(_) => format!("a snapshot and {segments}"),
        None => segments,
    }
}

/// Says which state an answer is about. `None` if the state has no time.
pub(crate) fn describe_last_record(image: &Image) -> Option<String> {
    let end = image.provenance();
    (end.time.0 > 0)
        .then(|| format!("Read up to {}{}.", HumanTime(end.time), end.offset.in_parentheses()))
}

/// `audited` is the state before a shutdown, which shows the combined nodes that were down.
fn describe_voters(image: &Image, audited: &Image) -> String {
    let voters = image.quorum().voter_ids();
    let leader = image.last_leader();
    let mut names = voters
        .iter()
        .map(|id| if leader == Some(*id) { format!("{id} (last leader)") } else { id.to_string() });
    let mut text = if !voters.is_empty() {
        names.join(", ")
    } else if image.kraft_version_level() == Some(0) {
        "set by controller.quorum.voters on each node".to_owned()
    } else {
        "unknown (their records are missing)".to_owned()
    };
    if let Some(leader) = leader.filter(|id| !voters.contains(id)) {
        text += &format!("; the last leader was {leader}");
    }

    // A combined node is one process, so its voter is down with its broker.
    let brokers = audited.cluster().brokers();
    let up = voters.iter().filter(|id| brokers.get(&id.0).is_none_or(|broker| !broker.fenced));
    let is_known = audited.log().find_break().is_none();
    if is_known && voters.len() > 1 && up.count() == voters.len() / 2 + 1 {
        text += "; losing any running voter would stop the quorum";
    }
    text
}

/// `2 up, 1 down`.
fn describe_brokers(image: &Image, diagnosis: &Diagnosis) -> String {
    if let Some(reason) = diagnosis.audited_state.find_break() {
        return format!("unknown, because {reason}");
    }
    let brokers = image.cluster().brokers();
    if brokers.is_empty() {
        return if image.is_incomplete() { "unknown" } else { "none registered" }.to_owned();
    }
    let until = match diagnosis.situation {
        Situation::Stopped { .. } => " until the shutdown",
        Situation::Starting { .. } => " before the restart",
        _ => "",
    };

    let mut parts = Vec::new();
    for phase in BrokerPhase::ALL {
        let in_phase = brokers.values().filter(|it| BrokerPhase::of(it, image.records()) == phase);
        match in_phase.count() {
            0 => {}
            count if phase == BrokerPhase::Up => parts.push(format!("{count} up{until}")),
            // The headline has the time only if a single broker is down.
            count @ 2.. if phase == BrokerPhase::Down => match find_first_failure(image) {
                Some(time) => {
                    parts.push(format!("{count} down (the first since {})", HumanTime(time)));
                }
                None => parts.push(format!("{count} down")),
            },
            count => parts.push(format!("{count} {}", phase.label())),
        }
    }
    parts.join(", ")
}

/// When the first of the brokers that are down was fenced. `None` if a snapshot hides that.
fn find_first_failure(image: &Image) -> Option<Timestamp> {
    let mut times = Vec::new();
    for broker in image.cluster().brokers().values() {
        if BrokerPhase::of(broker, image.records()) == BrokerPhase::Down {
            let origin = image.log().origin(broker.fenced_change_record)?;
            if origin.in_snapshot {
                return None;
            }
            times.push(origin.time);
        }
    }
    times.into_iter().min()
}

fn describe_topics(image: &Image) -> String {
    let topics = image.topics();
    if topics.is_empty() {
        return if image.is_incomplete() { "unknown" } else { "none" }.to_owned();
    }
    let partitions = counted(Thousands(topics.partition_count() as u64), "partition", "partitions");
    let doubt = if image.is_incomplete() { " in the records that were read" } else { "" };
    format!("{} ({partitions}){doubt}", Thousands(topics.len() as u64))
}
