//! The nodes of a cluster side by side: their logs, their files and their log directories.

use crate::base::text::{ByteSize, HumanTime, Thousands, capitalize, counted, join_and};
use crate::evidence::{Cluster, CommitProof, ForkKind, NodeIndex, state_changing_records};
use crate::plan::Assessment;
use crate::predict::first_topic_to_expire;
use crate::render::{Page, Row, Tone};
use itertools::Itertools as _;

/// How the logs of a cluster relate, if there is no problem between them.
pub(crate) fn describe_agreement(cluster: &Cluster) -> String {
    let count = cluster.nodes.len();
    let best = cluster.best_node();
    let is_one_node =
        best.id().is_some() && cluster.nodes.iter().all(|node| node.id() == best.id());

    // Nothing says whose files are without an ID. They may be two downloads from one node.
    let ids: Option<Vec<_>> = cluster.nodes.iter().map(|node| node.id()).collect();
    let compared = match ids {
        Some(ids) => format!("{} nodes", ids.iter().unique().count()),
        None => format!("{count} copies"),
    };
    if !best.has_records() {
        "None of these nodes has any records.".to_owned()
    } else if is_one_node && cluster.nodes.iter().all(|node| node.log_end() == best.log_end()) {
        format!("These {count} copies of one node end at the same offset.")
    } else if is_one_node {
        format!(
            "These are {count} copies of one node, and {} is the newest intact one.",
            cluster.path_label(cluster.best_node_index)
        )
    } else if cluster.non_overlapping_pairs.len() == count * (count - 1) / 2 && count > 1 {
        "These files do not overlap, so they were not compared.".to_owned()
    } else if !cluster.non_overlapping_pairs.is_empty() {
        "Some of these files do not overlap, so they were not compared.".to_owned()
    } else if cluster.forks.is_empty() {
        format!("The metadata is consistent across {compared}.")
    } else {
        format!(
            "The metadata is consistent across {compared}, except for an uncommitted tail that \
             Kafka would truncate."
        )
    }
}

impl Page {
    /// How far each node's log goes, and what is known to be committed.
    pub(crate) fn add_log_ends(&mut self, Assessment { cluster, .. }: &Assessment) {
        let nodes = cluster.lineages.iter().flat_map(|history| &history.nodes);
        let mut rows: Vec<Row> = nodes.map(|&node| log_end_row(cluster, node)).collect();
        let history = cluster.lineage_of(cluster.best_node_index);
        rows.extend(history.commit_proof.map(|proof| {
            let why = match proof {
                CommitProof::Snapshot => "a snapshot has them",
                CommitProof::AllVoters => "all voters have them",
                CommitProof::Majority => "a majority of the voters has them",
            };
            Row::new("Committed", format!("offsets below {} ({why})", history.committed_below))
        }));
        self.rows(rows);
    }

    /// Names the copy that has all that the others have. Between copies that have diverged, or if
    /// a damaged one goes further, the choice loses something and is left to the plan.
    pub(crate) fn add_copy_to_keep(&mut self, cluster: &Cluster) {
        let best = cluster.best_node();
        let has_diverged = cluster.forks.iter().any(|fork| fork.kind != ForkKind::UncommittedTail);
        let is_newest = cluster.nodes.iter().all(|node| node.log_end() <= best.log_end());
        let is_intact = best.has_records() && !cluster.is_damaged(cluster.best_node_index);
        // A lone segment may be the newest, but it lacks everything older.
        let is_whole = !best.state().image().is_incomplete();
        // If a folder has several logs, it is only a guess which files belong to each.
        let is_guess = best.log.has_segment(best.log.path());
        if has_diverged || !is_newest || !is_intact || !is_whole || is_guess {
            return;
        }

        let copy = cluster.path_label(cluster.best_node_index);
        self.blank_line();
        self.line(format!("If you keep only one copy of the metadata, keep {copy}."), None);
    }

    /// What was checked on each node, and what Kafka would do with it.
    pub(crate) fn add_verified_files(
        &mut self,
        Assessment { cluster, diagnosis, .. }: &Assessment,
    ) {
        for (index, node) in cluster.nodes.iter().enumerate() {
            let loaded = node.log.files().iter().map(|file| &file.path);
            let files = loaded.chain(node.log.snapshot_paths()).unique().count();
            let size =
                ByteSize(crate::evidence::snapshots_and_epochs::log_and_snapshots_size(&node.log));

            let checked = format!("{} ({size})", counted(files, "file", "files"));
            let mut rows = vec![Row::new("Checked", checked)];
            rows.extend(super::node_start::start_rows(cluster, &diagnosis.outcome, index));
            for (dir, classifications) in
                node.log_dirs.iter().zip(&diagnosis.outcome.nodes[index].dirs.classifications)
            {
                let counts =
                    classifications.iter().map(|dir| dir.class).sorted().dedup_with_count();
                let classes =
                    counts.map(|(n, class)| format!("{} {}", Thousands(n as u64), class.label()));
                let classes: Vec<String> = classes.collect();
                if classes.is_empty() && node.log_dirs.len() == 1 && node.has_records() {
                    continue;
                }
                let partitions =
                    if classes.is_empty() { "none".to_owned() } else { classes.join(", ") };
                let id = dir.directory_id().map_or_else(String::new, |id| format!(" ({id})"));
                rows.push(Row::new(
                    "Partitions",
                    format!("{partitions}, in {}{id}", dir.path.display()),
                ));
                let renamed: Vec<&str> = dir
                    .partitions
                    .iter()
                    .filter(|p| p.suffix.is_some())
                    .map(|p| &*p.name)
                    .collect();
                if !renamed.is_empty() {
                    rows.push(Row::new("Set aside", join_and(&renamed)));
                }
            }
            self.blank_line();
            self.optional_line(
                (cluster.nodes.len() > 1).then(|| cluster.path_label(index)),
                Some(Tone::Dim),
            );
            self.rows(rows);
        }
    }

    /// From when on a start would empty a topic. That is what retention is for, so it is no
    /// problem.
    pub(crate) fn add_retention_row(&mut self, Assessment { cluster, diagnosis, .. }: &Assessment) {
        let image = diagnosis.outcome.surviving_state.image();
        let Some(expiry) = first_topic_to_expire(cluster, image) else { return };

        let assumed = if expiry.is_assumed { "the default " } else { "" };
        let text = format!(
            "A start after {} would delete all messages of {}, the first topic to expire \
             ({assumed}retention.ms is {}).",
            HumanTime(expiry.time),
            expiry.topic,
            expiry.retention_ms
        );
        self.paragraph(vec![Row::new("Retention", text)]);
    }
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
            "damaged",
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
