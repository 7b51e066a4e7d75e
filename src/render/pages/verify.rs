//! The nodes of a cluster side by side: their logs, their files and their log directories.

use crate::answers::check::start::{Startup, describe_shared_startup, describe_startup};
use crate::base::problem::Severity;
use crate::base::text::{ByteSize, Detail, HumanTime, ShortForm, Thousands, capitalize, counted};
use crate::evidence::snapshots_and_epochs::log_and_snapshots_size;
use crate::evidence::{Cluster, CommitProof, Node, NodeIndex, state_changing_records};
use crate::plan::Assessment;
use crate::predict::first_topic_to_expire;
use crate::predict::partition_dirs::{DirClass, DirClassification};
use crate::render::config_grid::format_id_ranges;
use crate::render::{Page, Row, Tone};
use itertools::Itertools as _;
use std::sync::Arc;

impl Page {
    /// A block for each node that stands out, or with `is_verbose` for every node.
    pub(crate) fn add_node_blocks(&mut self, assessment: &Assessment, is_verbose: bool) {
        let Assessment { cluster, diagnosis, .. } = assessment;
        let outcome = &diagnosis.outcome;
        let is_startup_shared = describe_shared_startup(cluster, outcome).is_some();

        for (index, node) in cluster.nodes.iter().enumerate() {
            let mut rows = Vec::new();
            if is_verbose && cluster.nodes.len() > 1 {
                rows.push(checked_row(std::slice::from_ref(node)));
            }
            if !is_startup_shared
                && let Some(startup) = describe_startup(cluster, outcome, index)
                && (is_verbose || startup != Startup::LoadsAllRecords)
            {
                rows.push(Row::new("Startup", startup.to_string()));
            }
            let by_dir = &outcome.nodes[index].dirs.classifications;
            if is_verbose || by_dir.iter().flatten().any(|dir| dir.class != DirClass::Expected) {
                rows.extend(log_dir_rows(node, by_dir, Detail::from_verbose(is_verbose)));
            }

            if !rows.is_empty() {
                self.blank_line();
                self.line(cluster.path_label(index), Tone::Dim);
                self.rows(rows);
            }
        }
    }
}

/// The table of `verify`. Without `has_startup`, the headline says what Kafka would do.
pub(crate) fn verified_rows(assessment: &Assessment, has_startup: bool) -> Vec<Row> {
    let Assessment { cluster, diagnosis, .. } = assessment;
    let outcome = &diagnosis.outcome;

    let mut rows = Vec::new();
    if cluster.nodes.len() > 1 {
        rows = log_end_rows(cluster);
    }
    rows.push(checked_row(&cluster.nodes));
    // A node can load its records and still fail, so this must not reassure below an error.
    if has_startup
        && let Some(startup) = describe_shared_startup(cluster, outcome)
        && (startup != Startup::LoadsAllRecords
            || diagnosis.worst_severity() < Some(Severity::Error))
    {
        rows.push(Row::new("Startup", startup.to_string()));
    }
    let dirs = outcome.nodes.iter().flat_map(|node| &node.dirs.classifications).flatten();
    if let Some(counts) = count_by_class(dirs) {
        rows.push(Row::new("Partitions", counts));
    }
    rows.extend(retention_row(assessment));
    rows
}

fn checked_row(nodes: &[Arc<Node>]) -> Row {
    let mut file_count = 0;
    let mut size = 0;
    for node in nodes {
        let loaded = node.log.files().iter().map(|file| &file.path);
        file_count += loaded.chain(node.log.snapshot_paths()).unique().count() as u64;
        size += log_and_snapshots_size(&node.log);
    }
    let files = counted(Thousands(file_count), "file", "files");
    Row::new("Checked", format!("{files} ({})", ByteSize(size)))
}

/// `12 as expected, 1 duplicated`. `None` if there are no partition directories.
fn count_by_class<'a>(dirs: impl IntoIterator<Item = &'a DirClassification>) -> Option<String> {
    let counts = dirs.into_iter().map(|dir| dir.class).sorted().dedup_with_count();
    let mut parts = counts.map(|(n, class)| format!("{} {}", Thousands(n as u64), class.label()));
    let text = parts.join(", ");
    (!text.is_empty()).then_some(text)
}

/// What each log directory of a node holds.
fn log_dir_rows(node: &Node, by_dir: &[Vec<DirClassification>], detail: Detail) -> Vec<Row> {
    let mut rows = Vec::new();
    for (dir, classifications) in node.log_dirs.iter().zip(by_dir) {
        if classifications.is_empty() && node.log_dirs.len() == 1 && node.has_records() {
            continue;
        }
        let counts = count_by_class(classifications).unwrap_or_else(|| "none".to_owned());
        let id = dir.directory_id().map_or_else(String::new, |id| format!(" ({id})"));
        rows.push(Row::new("Partitions", format!("{counts}, in {}{id}", dir.path.display())));

        let renamed = dir.partitions.iter().filter(|partition| partition.suffix.is_some());
        let names = Vec::from_iter(renamed.map(|partition| &partition.name));
        if !names.is_empty() {
            rows.push(Row::new("Set aside", ShortForm::of_names(&names).text(detail)));
        }
    }
    rows
}

/// From when on a start would empty a topic. That is what retention is for, so it is no problem.
fn retention_row(Assessment { cluster, diagnosis, .. }: &Assessment) -> Option<Row> {
    let expiry = first_topic_to_expire(cluster, diagnosis.outcome.surviving_state.image())?;

    let assumed = if expiry.is_assumed { "the default " } else { "" };
    let text = format!(
        "A start after {} would delete all messages of {}, the first topic to expire \
         ({assumed}retention.ms is {}).",
        HumanTime(expiry.time),
        expiry.topic,
        expiry.retention_ms
    );
    Some(Row::new("Retention", text))
}

/// How far each node's log goes, and what is known to be committed.
pub(crate) fn log_end_rows(cluster: &Cluster) -> Vec<Row> {
    let mut rows = Vec::new();
    for lineage in &cluster.lineages {
        let all = Vec::from_iter(lineage.nodes.iter().map(|&it| (it, log_end_row(cluster, it))));
        for alike in all.chunk_by(|(_, one), (_, next)| one.text == next.text) {
            rows.extend(merge_rows(cluster, alike));
        }
    }

    let history = cluster.lineage_of(cluster.best_node_index);
    if let Some(proof) = history.commit_proof {
        let why = match proof {
            CommitProof::Snapshot => "a snapshot has them",
            CommitProof::AllVoters => "all voters have them",
            CommitProof::Majority => "a majority of the voters has them",
        };
        let text = format!("offsets below {} ({why})", history.committed_below);
        rows.push(Row::new("Committed", text));
    }
    rows
}

/// One row for nodes with the same text, unless only their paths tell them apart.
fn merge_rows(cluster: &Cluster, alike: &[(NodeIndex, Row)]) -> Vec<Row> {
    /// A label cannot be wrapped.
    const MAX_IDS_WIDTH: usize = 16;
    let (nodes, mut rows): (Vec<NodeIndex>, Vec<Row>) = alike.iter().cloned().unzip();

    if nodes.len() > 1
        && let Some(ids) = cluster.sorted_unique_ids(&nodes)
    {
        rows.truncate(1);
        let ids = format_id_ranges(&ids);
        if ids.len() > MAX_IDS_WIDTH {
            rows[0].label = format!("{} nodes", nodes.len());
            rows[0].text += &format!(" (nodes {ids})");
        } else {
            rows[0].label = format!("Nodes {ids}");
        }
    }
    rows
}

fn log_end_row(cluster: &Cluster, index: NodeIndex) -> Row {
    let node = &cluster.nodes[index];
    let history = cluster.lineage_of(index);
    let (epoch, end) = node.log_end();
    let is_damaged = cluster.is_damaged(index);
    let mut parts =
        vec![match cluster.damaged_headers.get(&index).and_then(|place| place.offset) {
            Some(offset) => format!("damaged at offset {offset}"),
            None if node.has_records() && end.0 == 0 => format!("epoch {epoch}, offset unknown"),
            None if node.has_records() => format!("up to offset {}, epoch {epoch}", end.plus(-1)),
            None if is_damaged => "the log is missing".to_owned(),
            None => "no records".to_owned(),
        }];
    let ends =
        |position: usize| history.nodes.get(position).map(|&node| cluster.nodes[node].log_end().1);
    match (
        ends(0).filter(|newest| *newest > end && node.has_records()),
        ends(1).filter(|second| *second < end),
    ) {
        _ if !cluster.damaged_headers.is_empty() => {}
        (Some(newest), _) => parts.push(format!(
            "{} behind",
            counted(newest.0.saturating_sub(end.0), "offset", "offsets")
        )),
        (None, Some(second)) => {
            parts.push(match state_changing_records(&node.log, second).count() as u64 {
                0 => "no changes that the other copies lack".to_owned(),
                count => format!(
                    "{} that no other copy has",
                    counted(Thousands(count), "change", "changes")
                ),
            })
        }
        (None, None) => {}
    }
    let is_other_history = !cluster.agrees_with_best(index) && cluster.damaged_headers.is_empty();
    let is_unused = cluster.unused_copies.contains(&index);
    let is_older_copy = !is_unused
        && !cluster.has_taken_id(index)
        && node.id().is_some()
        && node.metadata_dir().is_some()
        && !cluster.one_copy_per_node().contains(&index);
    let quorum = cluster.best_node().state().image().quorum();
    let mut former =
        quorum.voter_history().iter().flat_map(|set| &set.voters).map(|voter| voter.id);
    let is_removed = former.any(|id| node.id() == Some(id) && !quorum.voter_ids().contains(&id));
    let notes = [
        (
            is_damaged && node.has_records() && !cluster.damaged_headers.contains_key(&index),
            if node.log.archive_damage().is_some() { "damaged archive" } else { "damaged" },
        ),
        (is_other_history, "diverged"),
        (is_unused, "taken for a backup"),
        (is_older_copy, "an older copy"),
        (is_removed, "removed from the voters"),
    ];
    parts
        .extend(notes.into_iter().filter(|(applies, _)| *applies).map(|(_, note)| note.to_owned()));
    Row::new(capitalize(&cluster.node_name(index)), parts.join("; "))
        .with_tone(is_damaged.then_some(Tone::Error))
}
