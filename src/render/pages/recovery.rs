//! The pages of `recover` and `apply`.

use crate::answers::share::{Application, summarize_note};
use crate::base::answer::Answer;
use crate::base::text::{
    Detail, HumanTime, Thousands, counted, join_and, sentence_to_clause, shell_quote_path,
};
use crate::query::tree::metadata_version_name;
use crate::recover::{DiskPlan, Note, NoteCode, NoteSection, Recovery, RecoveryPlan};
use crate::render::{Page, Row, Tone};
use itertools::Itertools as _;

/// How many objects of a note are listed without `-v`: more of those that are lost.
const MAX_LISTED_NOTE_ITEMS: usize = 3;
const MAX_LISTED_LOSSES: usize = 20;

impl Page {
    fn add_recovery_note(&mut self, note: &Note, recovery: &Recovery, verbose: bool) {
        use NoteCode::{DeletedTopic, NewVoter, RetentionOff};
        let is_warning = note.section != NoteSection::Changed
            || matches!(note.code, NewVoter | DeletedTopic | RetentionOff);
        let label = if is_warning { "warning" } else { "note" };
        let tone = is_warning.then_some(Tone::Warning);

        let end = recovery.source.as_ref().map(|source| source.offset);
        if !verbose && let Some((headline, detail)) = summarize_note(note, end) {
            self.problem_heading(label, headline, tone);
            self.rows(vec![Row::prose("", detail)]);
            return;
        }

        self.problem_heading(label, sentence_to_clause(note.headline), tone);
        if !note.detail.is_empty() {
            self.rows(vec![Row::prose("", note.detail)]);
        }
        self.rows(item_rows(note, verbose));
    }
}

fn item_rows(note: &Note, verbose: bool) -> Vec<Row> {
    let is_urgent = note.section == NoteSection::Lost || note.code == NoteCode::MissingLogin;
    let max = if is_urgent { MAX_LISTED_LOSSES } else { MAX_LISTED_NOTE_ITEMS };
    let shown = if verbose || note.items.len() <= max + 1 { note.items.len() } else { max };

    let mut rows = Vec::new();
    for item in &note.items[..shown] {
        let detail = Detail::from_verbose(verbose).shorten(item.detail.clone(), &item.short_form);
        rows.push(Row::bullet(match &*detail {
            "" => item.subject.clone(),
            detail => format!("{} ({detail})", item.subject),
        }));
        if let Some(command) = &item.command {
            rows.push(Row { prose_indent: Some(6), ..Row::command("", command) });
        }
    }
    if shown < note.items.len() {
        let hidden = Thousands((note.items.len() - shown) as u64);
        rows.push(Row::bullet(format!("and {hidden} more (use -v)")));
    }
    rows
}

pub(crate) fn node_ids(plan: &RecoveryPlan) -> Vec<i32> {
    plan.disks.iter().map(|disk| disk.node).unique().collect()
}

/// A step with its command on the same line.
fn command_step(label: &str, command: String) -> Row {
    Row { is_command: true, ..Row::prose(format!("{label}: "), command) }
}

/// What to do with a saved plan. `path` is quoted.
fn next_step_rows(recovery: &Recovery, path: &str, verbose: bool) -> Vec<Row> {
    let Recovery { plan, source, notes, .. } = recovery;
    let mut rows = vec![command_step("1. Review it", format!("kraftlens verify {path}"))];
    if verbose {
        rows.push(command_step("   Its ACLs", format!("kraftlens list {path} acls")));
        if let Some(source) = source {
            let source = shell_quote_path(&source.path);
            let command = format!("kraftlens diff {source} {path} --include-damaged");
            rows.push(command_step("   Its changes", command));
        }
    }

    if let [node] = node_ids(plan).as_slice() {
        let command = format!("kraftlens apply {path} --node {node} LOG_DIR...");
        rows.push(command_step(&format!("2. On node {node}"), command));
        rows.push(Row::prose("3.", format!("Start node {node}, then restart the clients.")));
    } else {
        let command = format!("kraftlens apply {path} --node ID LOG_DIR...");
        let text = format!("on nodes {}, without starting any yet, run", join_and(node_ids(plan)));
        rows.extend(Row::instruction("2.", &text, vec![command]));
        rows.push(Row::prose("3.", "Start all nodes together, then restart the clients."));
    }

    use NoteCode::{MissingControllerLogin, MissingLogin, MissingNodeAcls, ShortRetention};
    if notes.iter().any(|it| {
        matches!(it.code, MissingControllerLogin | MissingLogin | MissingNodeAcls | ShortRetention)
    }) {
        rows.push(Row::note("before step 3, prepare server.properties as the warnings describe"));
    }

    let receivers = plan.disks.iter().filter(|disk| !disk.copied_batches.is_empty());
    for node in receivers.map(|disk| disk.node).dedup() {
        rows.push(Row::note(&format!("node {node} also needs {path}.messages next to the plan")));
    }
    rows
}

fn recovery_fact_rows(recovery: &Recovery, verbose: bool) -> Vec<Row> {
    let Recovery { source, repaired_cluster: cluster, plan, .. } = recovery;
    let version = metadata_version_name(cluster.metadata_version);
    let basis = match source {
        Some(source) => {
            let path = source.path.display();
            format!("{path}, up to offset {} ({})", source.offset, HumanTime(source.time))
        }
        None => "the partition directories alone (no metadata is left)".to_owned(),
    };
    let mut rows = vec![
        Row::new("Cluster", format!("{}, metadata.version {version}", plan.cluster_id)),
        Row::new("Based on", basis),
    ];

    if verbose {
        rows.extend(source.as_ref().map(|source| Row::new("Reason", &source.reason)));
    }
    if verbose || node_ids(plan).len() > 1 {
        let quorum = if cluster.is_dynamic { "dynamic" } else { "static" };
        rows.push(Row::new("Voters", format!("{} ({quorum})", cluster.voters.iter().join(", "))));
        rows.push(Row::new("Brokers", cluster.brokers.iter().join(", ")));
    }
    if verbose {
        let name = plan.snapshot_name();
        let text = format!("{name} on every node, with higher epochs and producer IDs");
        rows.push(Row::new("Snapshot", text));
    }
    rows
}

/// `saved_plan_path` is the quoted path of the plan file.
pub(crate) fn recovery_page(
    recovery: &Recovery,
    answer: &Answer,
    saved_plan_path: Option<&str>,
    verbose: bool,
) -> Page {
    let Recovery { notes, plan, .. } = recovery;
    let mut page = Page::default();
    page.add_headline(answer.headline());
    page.compact_paragraph(recovery_fact_rows(recovery, verbose));

    if !notes.is_empty() {
        page.blank_line();
    }
    for note in notes {
        page.add_recovery_note(note, recovery, verbose);
    }

    page.blank_line();
    match saved_plan_path {
        None => page.line(
            "Nothing was changed or saved. To save the plan for `kraftlens apply`, add --out PLAN.",
            Tone::Dim,
        ),
        Some(path) => {
            page.line(
                format!("Saved plan {}. The file contains secrets.", plan.id()),
                Tone::Heading,
            );
            page.rows(next_step_rows(recovery, path, verbose));
        }
    }
    page
}

pub(crate) fn apply_preview_page(
    repair: &crate::recover::apply::NodeRepair<'_>,
    application: &Application<'_>,
) -> Page {
    let plan = repair.plan;
    let mut page = Page::default();
    page.add_headline(&application.announce());
    for (dir, disk, backup) in repair.disk_repairs() {
        let mut rows = vec![Row::new("Directory", dir.display().to_string())];
        if !application.is_undo {
            rows.extend(change_rows(plan, disk));
            let owner = format!("user {}, group {}", repair.owner.uid, repair.owner.gid);
            rows.push(Row::new("Owner", owner));
        }
        rows.push(Row::new("Old files", backup.join("old").display().to_string()));
        page.paragraph(rows);
    }
    page
}

impl Page {
    pub(crate) fn add_recovery_plan_heading(&mut self, plan: &RecoveryPlan) {
        let heading =
            format!("This is recovery plan {} for cluster {}.", plan.id(), plan.cluster_id);
        self.line(heading, Tone::Heading);
    }

    /// All that `apply` would do, on every node.
    pub(crate) fn add_disk_changes(&mut self, plan: &RecoveryPlan) {
        for disk in &plan.disks {
            let mut rows = vec![Row::new(
                format!("Node {}", disk.node),
                format!("log directory {}", disk.name),
            )];
            rows.extend(change_rows(plan, disk));
            if disk.is_for_empty_dir() {
                rows.push(Row::new("Needs", "--server-properties, because the directory is empty"));
            }
            if !disk.copied_batches.is_empty() {
                rows.push(Row::new("Needs", "the .messages file of this plan"));
            }
            self.paragraph(rows);
        }
        self.blank_line();
    }
}

fn change_rows(plan: &RecoveryPlan, disk: &DiskPlan) -> Vec<Row> {
    let mut rows = Vec::new();
    if disk.has_metadata {
        rows.push(Row::new("New file", format!("{} (metadata)", plan.snapshot_name())));
    }
    for name in disk.files.keys() {
        rows.push(Row::new("New file", name));
    }
    for (name, ranges) in &disk.invalid_bytes {
        let count = Thousands(ranges.iter().map(|bytes| bytes.end - bytes.start).sum::<u64>());
        let invalid = counted(count, "invalid byte", "invalid bytes");
        rows.push(Row::new("New file", format!("{name} without its {invalid}")));
    }
    for (name, all) in &disk.copied_batches {
        let count: u64 = all.iter().map(|batches| batches.bytes.end - batches.bytes.start).sum();
        rows.push(Row::new(
            "New file",
            format!("{name} with {} bytes from other replicas", Thousands(count)),
        ));
    }
    for (name, epochs) in &disk.corrected_epochs {
        for (offset, epoch) in epochs {
            rows.push(Row::new(
                "New file",
                format!("{name} with epoch {epoch} at offset {offset}"),
            ));
        }
    }
    for name in &disk.set_aside {
        rows.push(Row::new("Set aside", name));
    }
    for (from, to) in disk.renames() {
        rows.push(Row::new("New name", format!("{to} (was {from})")));
    }
    rows
}
