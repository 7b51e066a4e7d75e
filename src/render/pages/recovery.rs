//! The pages of `recover` and `apply`.

use crate::base::text::{HumanTime, Thousands, counted, join_and, shell_quote};
use crate::kafka::levels::MetadataVersionText;
use crate::recover::{DiskPlan, Note, NoteSection, Recovery, RecoveryPlan, SimplerRepair};
use crate::render::{Page, Row, Tone};
use itertools::Itertools as _;

/// How many objects of a note are listed without `-v`: more of those that are lost.
const MAX_LISTED_NOTE_ITEMS: usize = 3;
const MAX_LISTED_LOSSES: usize = 20;

fn note_rows(note: &Note, verbose: bool) -> Vec<Row> {
    let (label, tone, max) = match note.section {
        NoteSection::Lost => ("lost", Some(Tone::Error), MAX_LISTED_LOSSES),
        NoteSection::Unwanted => ("may return", Some(Tone::Warning), MAX_LISTED_NOTE_ITEMS),
        NoteSection::Guessed => ("guessed", Some(Tone::Warning), MAX_LISTED_NOTE_ITEMS),
        NoteSection::Changed => ("changed", None, MAX_LISTED_NOTE_ITEMS),
        NoteSection::Remaining => ("remains", Some(Tone::Warning), MAX_LISTED_NOTE_ITEMS),
    };
    let shown = if verbose || note.items.len() <= max + 1 { note.items.len() } else { max };

    let mut rows = vec![Row::new(label, note.message).with_tone(tone)];
    for item in &note.items[..shown] {
        let text = match &*item.detail {
            "" => format!("- {}", item.subject),
            detail => format!("- {} ({detail})", item.subject),
        };
        rows.push(Row::new("", text));
    }
    if shown < note.items.len() {
        let hidden = Thousands((note.items.len() - shown) as u64);
        rows.push(Row::new("", format!("- and {hidden} more: -v lists them")));
    }
    rows
}

fn node_ids(plan: &RecoveryPlan) -> Vec<i32> {
    plan.disks.iter().map(|disk| disk.node).unique().collect()
}

/// What to do with a saved plan. `path` is quoted.
fn next_step_rows(Recovery { plan, source, .. }: &Recovery, path: &str) -> Vec<Row> {
    let mut rows = vec![
        Row::new("review", "what it does to each disk, and the cluster after the repair"),
        Row::command("", format!("kraftlens verify {path}")),
        Row::command("", format!("kraftlens list {path} acls")),
    ];
    if let Some(source) = source {
        let source = shell_quote(&source.path);
        rows.push(Row::command("", format!("kraftlens diff {source} {path} --include-damaged")));
    }

    let receivers = plan.disks.iter().filter(|disk| !disk.copied_batches.is_empty());
    for node in receivers.map(|disk| disk.node).dedup() {
        rows.push(Row::new(
            "messages",
            format!("node {node} also needs {path}.messages, beside the plan"),
        ));
    }

    match node_ids(plan).as_slice() {
        [node] => rows.extend([
            Row::new("step 1", format!("run this on node {node}")),
            Row::command("", format!("kraftlens apply {path} --node {node} LOG_DIR...")),
            Row::new("step 2", "start the node, then restart the clients"),
        ]),
        nodes => rows.extend([
            Row::new(
                "step 1",
                format!("run this on nodes {}, and start none of them yet", join_and(nodes)),
            ),
            Row::command("", format!("kraftlens apply {path} --node ID LOG_DIR...")),
            Row::new("step 2", "start all nodes together, then restart the clients"),
        ]),
    }
    rows
}

/// `audit_command` is that command for the same paths, and `saved_plan_path` the quoted path of the
/// plan file.
pub(crate) fn recovery_page(
    recovery: &Recovery,
    simpler_repair: Option<SimplerRepair>,
    audit_command: &str,
    saved_plan_path: Option<&str>,
    verbose: bool,
) -> Page {
    let Recovery { source, repaired_cluster: outcome, notes, plan, .. } = recovery;
    let mut page = Page::default();
    let advice = simpler_repair.map(|repair| match repair {
        SimplerRepair::PlainStart => {
            format!(
                "No repair seems necessary: `{audit_command}` finds nothing that prevents a start."
            )
        }
        SimplerRepair::ByHand => {
            format!(
                "A smaller repair by hand loses nothing, so consider it first: `{audit_command}` \
                 shows its steps."
            )
        }
    });
    page.optional_line(advice, Some(Tone::Heading));
    let count = |count: usize, one, many| counted(Thousands(count as u64), one, many);
    let size = format!(
        "{} with {}",
        count(outcome.topics, "topic", "topics"),
        count(outcome.partitions, "partition", "partitions")
    );
    if recovery.may_have_losses() {
        page.line(
            format!("This plan brings back {size}, but not everything: read what is lost."),
            Tone::Error,
        );
    } else {
        page.line(format!("This plan brings back {size}. No loss was found."), Tone::Heading);
    }
    let mut rows = match source {
        Some(source) => vec![
            Row::new("starts from", format!("{}: {}", source.path, source.reason)),
            Row::new(
                "",
                format!(
                    "It ends at {} (offset {}). Later changes are unknown.",
                    HumanTime(source.time),
                    source.offset
                ),
            ),
        ],
        None => vec![Row::new(
            "starts from",
            "the partition directories alone: no copy of the metadata is left",
        )],
    };
    let quorum = if outcome.is_dynamic { "dynamic" } else { "static" };
    let nodes = format!(
        "voters {} ({quorum}); brokers {}",
        join_and(&outcome.voters),
        join_and(&outcome.brokers)
    );
    let version = MetadataVersionText(outcome.metadata_version);
    rows.push(Row::new("cluster", format!("{}, metadata.version {version}", plan.cluster_id)));
    rows.push(Row::new("nodes", nodes));
    rows.push(Row::new(
        "writes",
        format!("{} on every node, with higher epochs and producer ids", plan.snapshot_name()),
    ));
    rows.extend(notes.iter().flat_map(|note| note_rows(note, verbose)));
    page.paragraph(rows);
    page.blank_line();
    match saved_plan_path {
        None => page.line(
            "Nothing was changed or saved. --out PLAN saves this plan for `kraftlens apply`.",
            Tone::Dim,
        ),
        Some(path) => {
            page.line(format!("Plan {} is saved. It contains secrets.", plan.id()), Tone::Heading);
            page.rows(next_step_rows(recovery, path));
        }
    }
    page
}

pub(crate) fn apply_preview_page(
    repair: &crate::recover::apply::NodeRepair<'_>,
    node: i32,
    is_undo: bool,
) -> Page {
    let plan = repair.plan;
    let mut page = Page::default();
    if is_undo {
        page.line(format!("This takes back plan {} on node {node}.", plan.id()), Tone::Heading);
        page.line(
            "Do not continue if any other node has started on the plan: its old files no longer \
             fit.",
            Tone::Warning,
        );
    } else {
        page.line(
            format!(
                "This applies plan {} to node {node} of cluster {}.",
                plan.id(),
                plan.cluster_id
            ),
            Tone::Heading,
        );
    }
    for (dir, disk, backup) in repair.disk_repairs() {
        let mut rows = vec![Row::new("directory", dir.display().to_string())];
        if !is_undo {
            rows.extend(change_rows(plan, disk));
            let owner = format!("user {}, group {}", repair.owner.uid, repair.owner.gid);
            rows.push(Row::new("owner", owner));
        }
        rows.push(Row::new("old files", backup.join("old").display().to_string()));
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
                format!("node {}", disk.node),
                format!("log directory {}", disk.name),
            )];
            rows.extend(change_rows(plan, disk));
            self.paragraph(rows);
        }
        self.blank_line();
    }
}

fn change_rows(plan: &RecoveryPlan, disk: &DiskPlan) -> Vec<Row> {
    let mut rows = Vec::new();
    if disk.has_metadata {
        rows.push(Row::new("write", format!("new metadata: {}", plan.snapshot_name())));
    }
    for name in disk.files.keys() {
        rows.push(Row::new("write", name));
    }
    for (name, ranges) in &disk.invalid_bytes {
        let count = Thousands(ranges.iter().map(|bytes| bytes.end - bytes.start).sum::<u64>());
        let invalid = counted(count, "invalid byte", "invalid bytes");
        rows.push(Row::new("write", format!("{name} without its {invalid}")));
    }
    for (name, all) in &disk.copied_batches {
        let count: u64 = all.iter().map(|batches| batches.bytes.end - batches.bytes.start).sum();
        rows.push(Row::new(
            "write",
            format!("{name} with {} bytes from other replicas", Thousands(count)),
        ));
    }
    for (name, epochs) in &disk.corrected_epochs {
        for (offset, epoch) in epochs {
            rows.push(Row::new("write", format!("{name} with epoch {epoch} at offset {offset}")));
        }
    }
    for name in &disk.set_aside {
        rows.push(Row::new("set aside", name));
    }
    for (from, to) in disk.renames() {
        rows.push(Row::new("rename", format!("{from} to {to}")));
    }
    rows
}

pub(crate) fn apply_result_page(plan: &RecoveryPlan, node: i32, is_undo: bool) -> Page {
    let mut page = Page::default();
    if is_undo {
        page.line(format!("Node {node} is as it was before plan {}.", plan.id()), Tone::Heading);
    } else {
        page.line(format!("Plan {} is applied to node {node}.", plan.id()), Tone::Heading);
        let nodes = node_ids(plan);
        if nodes.len() > 1 {
            let nodes = join_and(&nodes);
            page.line(
                format!("Start no node until the same plan is applied to nodes {nodes}."),
                None,
            );
        } else {
            page.line("It is the only node in the plan, so you can start it now.", None);
        }
    }
    page
}
