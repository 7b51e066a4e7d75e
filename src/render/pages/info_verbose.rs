//! What `info -v` adds: each node's files, and what the state holds.

use crate::answers::check::bootstrap_metadata_version;
use crate::base::ids::Timestamp;
use crate::base::problem::Code;
use crate::base::sort::sorted_by_key;
use crate::base::text::{ByteSize, HumanTime, Thousands, counted, join_and};
use crate::diagnosis::{BackupStatus, Diagnosis};
use crate::evidence::Node;
use crate::image::{
    Broker, Image, METADATA_VERSION, Provenance, QuorumKind, State, TransactionEnd, TypeTally,
    Voter, available_ranges,
};
use crate::log::{Batch, Log, ServerProperties, file_name};
use crate::model::effective_configs::keys::MIN_ISR;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs};
use crate::model::nodes::BrokerPhase;
use crate::model::{reserved_directory_name, static_config_ids};
use crate::plan::Assessment;
use crate::query::tree::{metadata_version_name, quote};
use crate::render::{Page, Row, TextTable, Tone};
use crate::source::RecordRef;
use itertools::Itertools;
use std::collections::BTreeMap;

/// `KafkaRaftClient.MAX_BATCH_SIZE_BYTES`: the most bytes of a batch that a leader writes.
const MAX_BATCH_BYTES: u32 = 8 << 20;
/// `QuorumController.DEFAULT_MAX_RECORDS_PER_BATCH`: the most records of a batch that a controller
/// writes.
const MAX_BATCH_RECORDS: i32 = 10_000;

/// How many rows one label gets, except for lists of nodes.
const MAX_ROWS_PER_LABEL: usize = 6;

impl Page {
    /// The files of every node, then the quorum, the objects and the records of the copy to keep.
    pub(crate) fn add_verbose_info(&mut self, Assessment { cluster, diagnosis, .. }: &Assessment) {
        for node in &cluster.nodes {
            self.blank_line();
            self.line(node.log.dir().unwrap_or(node.path()).to_string_lossy(), Tone::Heading);
            self.rows(node_rows(node));
        }
        let state = cluster.best_node().state();
        self.paragraph(quorum_rows(state.image()));
        self.paragraph(state_summary_rows(state, diagnosis, &cluster.static_configs(&[])));
        self.blank_line();
        self.table(record_type_table(state));
    }
}

/// A row for each of the first few texts, and how many more there are.
fn rows_under_label(label: &str, max: usize, texts: impl Iterator<Item = String>) -> Vec<Row> {
    let mut texts = texts.fuse();
    let mut rows: Vec<Row> = texts.by_ref().take(max).map(|text| Row::new("", text)).collect();
    rows.extend(Row::and_n_more(texts.count() as u64));
    rows.iter_mut().take(1).for_each(|row| label.clone_into(&mut row.label));
    rows
}

/// `, 2026-01-01 00:00:03 UTC`.
fn time_suffix(time: impl Into<Option<Timestamp>>) -> String {
    time.into()
        .filter(|time| time.0 > 0)
        .map_or_else(String::new, |time| format!(", {}", HumanTime(time)))
}

fn since_suffix(log: &Log, record: RecordRef) -> String {
    match log.origin(record) {
        None => String::new(),
        Some(origin) if origin.offset.known().is_none() => String::new(),
        Some(origin) if origin.in_snapshot => format!(", since offset {} or before", origin.offset),
        Some(origin) => format!(", since offset {}{}", origin.offset, time_suffix(origin.time)),
    }
}

fn node_rows(node: &Node) -> Vec<Row> {
    let log = &node.log;
    let state = node.state();
    let Provenance { offset, epoch, time } = state.image().provenance();
    let mut rows: Vec<Row> =
        node.directory_id().iter().map(|id| Row::new("directory.id", id.to_string())).collect();
    if offset.0 >= 0 {
        rows.push(Row::new(
            "State",
            format!("up to offset {offset}, epoch {epoch}{}", time_suffix(time)),
        ));
    }
    rows.extend(log.snapshot().map(|file| {
        let content = match file.kind.snapshot_end() {
            Some(end) if end.0 <= 0 => {
                "bootstrap records, not yet the state of a cluster".to_owned()
            }
            Some(end) => format!("up to offset {}", end.plus(-1)),
            None => "its name has no end offset".to_owned(),
        };
        Row::new(
            "Snapshot",
            format!("{}: {content}, {}", file_name(&file.path), ByteSize(file.size)),
        )
    }));
    let first = log.segments().iter().find_map(|file| log.file_batches(file).next());
    if let Some((first, end)) = first.zip(log.segments_end()) {
        let segments = counted(Thousands(log.segments().len() as u64), "segment", "segments");
        let size = ByteSize(log.segments().iter().map(|file| file.size).sum());
        let first = first.header.base_offset;
        let last = end.plus(-1);
        rows.push(Row::new("Log", format!("offsets {first}-{last}, {size} in {segments}")));
        // A snapshot is made of committed records, and a single voter commits without waiting for
        // anyone.
        let from = log.first_applied_offset();
        let last = log.cutoff_offset().unwrap_or(last);
        if from <= last && node.voter_ids().len() != 1 {
            let text = format!(
                "offsets {from}-{last} may be uncommitted (the high watermark is not stored)"
            );
            rows.push(Row::new("Unknown", text));
        }
    }
    // It counts the credentials.
    if state.image().unknowns().is_none() {
        rows.push(Row::new("Backup", BackupStatus::from_state(state).describe()));
    }
    let ranges = available_ranges(state.image().log()).into_iter().filter(|run| run.last.0 >= 0);
    let point = |offset, time| format!("offset {offset}{}", time_suffix(time));
    let ranges = ranges
        .map(|run| point(run.first, run.first_time) + " to " + &point(run.last, run.last_time));
    rows.extend(rows_under_label("Range of --at", MAX_ROWS_PER_LABEL, ranges));
    let ignored = log
        .ignored_files()
        .iter()
        .map(|file| format!("{}: {}", file_name(&file.path), file.reason));
    rows.extend(rows_under_label("Ignored", MAX_ROWS_PER_LABEL, ignored));
    let large = log
        .folded_batches()
        .filter(Batch::may_be_applied)
        .filter_map(|batch| describe_oversized_batch(&batch));
    rows.extend(rows_under_label("Large batches", MAX_ROWS_PER_LABEL, large));
    let schemas = log.schemas().supplied().iter().flat_map(|record| {
        log.schemas().added_or_overridden_versions(record).into_iter().map(
            move |(first, last, overrides)| {
                let overrides = if overrides { ", replacing the built-in schema" } else { "" };
                format!(
                    "{} ({}) versions {first} to {last}{overrides}",
                    record.name(),
                    record.type_id
                )
            },
        )
    });
    rows.extend(rows_under_label("--schema", MAX_ROWS_PER_LABEL, schemas));
    rows
}

/// Describes a batch that is larger than any that Kafka writes.
fn describe_oversized_batch(batch: &Batch<'_>) -> Option<String> {
    let header = &batch.header;
    let limit = if header.length > MAX_BATCH_BYTES {
        format!("a leader writes at most {MAX_BATCH_BYTES} bytes")
    } else if header.record_count > MAX_BATCH_RECORDS {
        format!(
            "a controller writes at most {} records",
            Thousands(MAX_BATCH_RECORDS.unsigned_abs().into())
        )
    } else {
        return None;
    };
    let records =
        counted(Thousands(header.record_count.unsigned_abs().into()), "record", "records");
    let first = header.base_offset;
    let last = header.last_offset();
    let size = ByteSize(header.length.into());
    Some(format!(
        "batch at offsets {first}-{last}, byte {}: {size}, {records}; {limit}",
        batch.position()
    ))
}

/// Who votes, who leads, and which controllers are registered.
fn quorum_rows(image: &Image) -> Vec<Row> {
    /// More than any real cluster has.
    const MAX_NODES: usize = 100;
    let log = image.log();
    let quorum = image.quorum();
    let controllers = image.cluster().controllers();
    let kind = match (image.quorum_kind(), image.kraft_version_level()) {
        (QuorumKind::Dynamic, Some(level)) => {
            format!("dynamic (kraft.version {level}): the voters are in the log")
        }
        (QuorumKind::Dynamic, None) => {
            "dynamic, according to quorum-state; the voter records are missing here".to_owned()
        }
        (QuorumKind::Unknown, _) => {
            "unknown: the kraft.version and voter records are missing".to_owned()
        }
        // Until 4.3 format wrote the same for both.
        _ if log.path().ends_with("bootstrap.checkpoint") => {
            "unknown: this node has not joined a quorum yet".to_owned()
        }
        _ => "static (kraft.version 0): the voters are in controller.quorum.voters of each node"
            .to_owned(),
    };
    let mut rows = vec![Row::new("Quorum", kind)];
    let voter_ids = quorum.voter_ids();
    if quorum.voters().is_none() && !voter_ids.is_empty() {
        rows.push(Row::new("Voters", join_and(&voter_ids)));
    }
    let leader = quorum.leader_history().last();
    rows.extend(leader.map(|last| {
        Row::new(
            "Leader",
            format!("{} of epoch {}{}", last.leader, last.epoch, since_suffix(log, last.record)),
        )
    }));
    rows.extend(log.side_files().quorum_state.as_ref().map(|file| {
        let leader = if file.leader_id.0 < 0 {
            "no leader".to_owned()
        } else {
            format!("leader {}", file.leader_id)
        };
        let voted = if file.voted_id.0 < 0 {
            String::new()
        } else {
            format!(", voted for {}", file.voted_id)
        };
        Row::new("quorum-state", format!("{leader}, epoch {}{voted}", file.leader_epoch))
    }));
    let describe = |voter: &Voter| {
        let directory = reserved_directory_name(voter.directory_id)
            .map_or_else(|| voter.directory_id.to_string(), str::to_owned);
        let endpoints = voter.endpoints.iter().map(|e| format!("{} {}:{}", e.name, e.host, e.port));
        format!("{}  {directory}  {}", voter.id, join_and(endpoints))
    };
    let note =
        |voter: &Voter| if controllers.contains_key(&voter.id.0) { "" } else { ", not registered" };
    let voters = quorum.voters().into_iter().flat_map(|set| &set.voters);
    rows.extend(rows_under_label(
        "Voters",
        MAX_NODES,
        voters.map(|voter| describe(voter) + note(voter)),
    ));
    let removed = quorum.voter_history().windows(2).flat_map(|sets| {
        let is_kept = |old: &Voter| {
            sets[1]
                .voters
                .iter()
                .any(|new| (new.id, new.directory_id) == (old.id, old.directory_id))
        };
        let gone = sets[0].voters.iter().filter(move |old| !is_kept(old));
        gone.map(|old| format!("{}{}", describe(old), since_suffix(log, sets[1].record)))
    });
    rows.extend(rows_under_label("Removed", MAX_ROWS_PER_LABEL, removed));
    let registered = controllers.values().map(|controller| {
        let is_voter = voter_ids.iter().any(|id| id.0 == controller.id);
        let since = since_suffix(log, controller.registration);
        let role = match controller.decommission_record {
            Some(_) if is_voter => format!("voter, decommissioned{since}"),
            Some(_) => format!("decommissioned{since}"),
            None if is_voter => "voter".to_owned(),
            None => if voter_ids.is_empty() { "registered" } else { "not a voter" }.to_owned(),
        };
        let record = image.records().controller_record(controller.registration);
        let range =
            record.and_then(|record| record.features.iter().find(|f| f.name == *METADATA_VERSION));
        let range = range.map_or_else(String::new, |range| {
            let min = range.min_supported_version;
            let max = range.max_supported_version;
            format!(
                ", metadata.version {} to {} ({min}-{max})",
                metadata_version_name(min),
                metadata_version_name(max)
            )
        });
        format!("{}: {role}{range}", controller.id)
    });
    rows.extend(rows_under_label("Controllers", MAX_NODES, registered));
    rows
}

fn describe_features(state: &State) -> String {
    let features = state.image().features();
    let level = |level: i16| format!("{} ({level})", metadata_version_name(level));
    let is_missing = state.defects().counts().any(|(code, ..)| code == Code::NoMetadataVersion);
    let has_data = [state.snapshot_tally(), state.log_tally()]
        .iter()
        .any(|tally| tally.metadata().next().is_some());
    let is_only_formatted = !has_data && !state.defects().has_damage_errors();
    let formatted = if is_only_formatted { bootstrap_metadata_version(state) } else { None };

    let version = match (features.metadata_version(), formatted) {
        (Some((finalized, _)), _) => level(finalized),
        _ if is_missing => {
            "not recorded: Kafka 3.x assumes 3.0-IV1 (1), and a 4.x controller would fail to start"
                .to_owned()
        }
        (None, Some(bootstrap)) => {
            format!(
                "not recorded yet: the first leader writes {}, from bootstrap.checkpoint",
                level(bootstrap)
            )
        }
        _ if state.open_transaction().is_some() => {
            "not set yet: a transaction is open that may set it".to_owned()
        }
        _ => "unknown: the record that sets it is missing or unreadable".to_owned(),
    };
    let others =
        features.non_metadata_features().map(|(name, level, _)| format!(", {name} {level}"));
    format!("metadata.version {version}{}", others.collect::<String>())
}

/// The partitions as the rules saw them. There are no rows if that state is unknown.
fn partition_rows(diagnosis: &Diagnosis, files: &[ServerProperties]) -> Vec<Row> {
    let Some(all) = diagnosis.partition_counts.filter(|all| all.partitions > 0) else {
        return Vec::new();
    };
    let counts = [
        (all.offline.count, "offline"),
        (all.under_replicated.count, "under-replicated"),
        (all.under_min_isr(), "under min ISR"),
        (all.at_min_isr, "at min ISR"),
        (all.not_preferred_leader, "not led by their preferred replica"),
        (all.reassigning, "being reassigned"),
    ];
    let counts = counts.map(|(count, what)| format!("{} {what}", Thousands(count)));
    let when = if diagnosis.shutdown.is_some() { "before the shutdown: " } else { "" };

    let sources = all.min_isr_sources();
    let sources =
        sources.map(|(source, count)| format!("{} for {}", source.label(), Thousands(count)));
    let mut text = format!("set by {}", sources.format(", "));

    let image = diagnosis.audited_state.image();
    let defaults = EffectiveConfigs::from_files(image, files).get_per_broker(MIN_ISR);
    let is_inherited =
        all.min_isr_sources().any(|(source, _)| source > ConfigSource::ClusterDefault);
    if is_inherited && defaults.values().any(|value| value.known().is_none()) {
        text.push_str(" (assumed, here and in the counts above)");
    }
    vec![Row::new("Partitions", format!("{when}{}", counts.join(", "))), Row::new("Min ISR", text)]
}

/// What the state holds, counted.
fn state_summary_rows(
    state: &State,
    diagnosis: &Diagnosis,
    files: &[ServerProperties],
) -> Vec<Row> {
    let image = state.image();
    let mut rows = vec![Row::new("Features", describe_features(state))];
    let ids = |predicate: &dyn Fn(&Broker) -> bool| {
        image
            .cluster()
            .brokers()
            .values()
            .filter(|b| predicate(b))
            .map(|b| b.id)
            .collect::<Vec<_>>()
    };
    let in_phase = |phase: BrokerPhase| {
        (ids(&|broker| BrokerPhase::of(broker, image.records()) == phase), phase.label())
    };
    let reporting = ids(&|broker| !static_config_ids(image, broker.id).is_empty());
    for (ids, status) in [
        in_phase(BrokerPhase::Down),
        in_phase(BrokerPhase::StoppedCleanly),
        in_phase(BrokerPhase::Starting),
        in_phase(BrokerPhase::ShuttingDown),
        (
            ids(&|broker| !reporting.is_empty() && !reporting.contains(&broker.id)),
            "reported no static configs",
        ),
        (reporting.clone(), "reported static configs"),
    ] {
        let label = if ids.len() == 1 { "Broker" } else { "Brokers" };
        if !ids.is_empty() {
            rows.push(Row::new(label, format!("{}: {status}", join_and(&ids))));
        }
    }
    rows.extend(partition_rows(diagnosis, files));
    let ends = || state.transactions().iter().map(|transaction| &transaction.end);
    let others = [
        (image.configs().iter().map(|(_, configs)| configs.len()).sum(), "config"),
        (image.acls().len(), "ACL"),
        (image.scram().len(), "SCRAM credential"),
        (image.delegation_tokens().len(), "delegation token"),
        (image.quotas().iter().map(|(_, quotas)| quotas.len()).sum(), "quota"),
        (
            ends().filter(|end| matches!(end, TransactionEnd::Committed(_))).count(),
            "committed transaction",
        ),
        (
            ends().filter(|end| matches!(end, TransactionEnd::Aborted { .. })).count(),
            "aborted transaction",
        ),
    ];
    let others = others.into_iter().filter(|(count, ..)| *count > 0);
    let others = others
        .map(|(count, one)| counted(Thousands(count as u64), one, &format!("{one}s")))
        .join(", ");
    if !others.is_empty() {
        let others = if image.unknowns().is_some() { format!("at least {others}") } else { others };
        rows.push(Row::new("Other", others));
    }
    rows.extend(state.open_transaction().map(|open| {
        let name = open.name.as_ref().map_or_else(String::new, |name| format!("{} ", quote(name)));
        let pending = counted(Thousands(open.record_count as u64), "record", "records");
        Row::new(
            "Transaction",
            format!(
                "{name}open{}: {pending} pending",
                since_suffix(image.log(), open.begin_record)
            ),
        )
    }));
    rows.extend(image.zk_migration().map(|(state, record)| {
        let name = state.display_name();
        let code = state.0;
        let since = since_suffix(image.log(), record);
        Row::new("ZooKeeper", format!("migration state {name} ({code}){since}"))
    }));
    rows
}

/// Records by type, those of the snapshot beside those of the log, the most bytes first.
fn record_type_table(state: &State) -> TextTable {
    let mut types: BTreeMap<String, [TypeTally; 2]> = BTreeMap::new();
    for (column, tally) in [state.snapshot_tally(), state.log_tally()].into_iter().enumerate() {
        let data = tally.metadata().map(|(key, count)| (false, Some(key), count));
        let control = tally.control().map(|(key, count)| (true, Some(key), count));
        for (is_control, key, count) in data
            .chain(control)
            .chain([(false, None, tally.unreadable_type)])
            .filter(|row| row.2.records > 0)
        {
            types.entry(state.image().log().schemas().type_name(is_control, key)).or_default()
                [column] = count;
        }
    }
    let total = types.values().map(|[_, log]| log.bytes).sum::<u64>().max(1);
    let types =
        sorted_by_key(types, |(_, [snapshot, log])| std::cmp::Reverse(snapshot.bytes + log.bytes));
    let row = |(name, tallies): (String, [TypeTally; 2])| {
        let cells = |tally: TypeTally| {
            [Thousands(tally.records).to_string(), ByteSize(tally.bytes).to_string()]
        };
        let share = (tallies[1].records > 0)
            .then(|| format!("{:.1}%", 100.0 * tallies[1].bytes as f64 / total as f64));
        let counts = tallies
            .into_iter()
            .flat_map(|tally| if tally.records == 0 { Default::default() } else { cells(tally) });
        [name].into_iter().chain(counts).chain([share.unwrap_or_default()]).collect()
    };
    let head =
        ["record", "in snapshot", "size", "in log", "size", "share"].map(str::to_owned).to_vec();
    let rows = [head].into_iter().chain(types.into_iter().map(row));
    TextTable::new(rows.collect()).with_numbers_in(1..6)
}
