//! What `info --all` adds to the first screen: everything that is known of each copy.

use super::batches::{MAX_BYTES, MAX_RECORDS};
use super::copies::Copy;
use super::quorum::VoterReport;
use super::report::Report;
use super::tally::RecordsReport;
use crate::diagnosis::PointInTime;
use crate::model::directory_name;
use crate::page::{Page, Row, Tone};
use crate::text::{ByteSize, Thousands, Utc, counted, listed};
use crate::tree::{level_name, quote};

/// For all but the first copy of a cluster, only files and problems are shown.
pub(crate) fn details(copy: &Copy<'_>, is_alone: bool, page: &mut Page) {
    let report = copy.report();
    page.line(&report.subject.path, Tone::Heading);
    if !is_alone {
        page.line(report.diagnosis.headline(), report.diagnosis.worst().and_then(Tone::of));
    }
    page.rows(files(report));
    if let Copy::Furthest(_) = copy {
        for rows in [quorum(report), objects(report)] {
            page.gap();
            page.rows(rows);
        }
        page.gap();
        page.table(records(&report.records));
    }
    for cause in &report.diagnosis.problems {
        page.gap();
        page.cause(cause, None);
    }
}

/// A row for each of the first few, and how many more there are.
fn some<T>(label: &str, all: &[T], one: impl Fn(&T) -> String) -> Vec<Row> {
    const SHOWN: usize = 6;
    let more = all.len().saturating_sub(SHOWN);
    let more = (more > 0).then(|| format!("and {more} more"));
    let words = all.iter().take(SHOWN).map(one).chain(more);
    words.enumerate().map(|(n, words)| Row::new(if n == 0 { label } else { "" }, words)).collect()
}

/// `, 2026-01-01 00:00:03 UTC`.
fn at(point: &PointInTime) -> String {
    if point.time.0 <= 0 { String::new() } else { format!(", {}", Utc(point.time)) }
}

fn since(point: Option<&PointInTime>) -> String {
    point.map_or_else(String::new, |point| format!(", since offset {}{}", point.offset, at(point)))
}

fn name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// The files, and which offsets are in them.
fn files(report: &Report) -> Vec<Row> {
    let subject = &report.subject;
    let mut rows: Vec<Row> = subject.directory_id.iter().map(|id| Row::new("directory.id", id.to_string())).collect();
    if subject.offset.0 >= 0 {
        let last = PointInTime { offset: subject.offset, time: subject.time };
        rows.push(Row::new("state", format!("up to offset {}, epoch {}{}", last.offset, subject.epoch, at(&last))));
    }
    rows.extend(report.snapshot.as_ref().map(|snapshot| {
        let up_to = match snapshot.offset {
            Some(offset) if offset.0 < 0 => "bootstrap records, not yet the state of a cluster".to_owned(),
            Some(offset) => format!("up to offset {offset}"),
            None => "its name has no end offset".to_owned(),
        };
        let size = report.files.iter().find(|file| file.path == snapshot.path);
        let size = size.map_or_else(String::new, |file| format!(", {:#}", ByteSize(file.bytes)));
        Row::new("snapshot", format!("{}: {up_to}{size}", name(&snapshot.path)))
    }));
    if let Some(log) = &report.log {
        let segments = counted(Thousands(log.segments as u64), "segment", "segments");
        let (first, last) = (log.first.offset, log.last.offset);
        rows.push(Row::new("log", format!("offsets {first} to {last}, {:#} in {segments}", ByteSize(log.bytes))));
    }
    rows.push(Row::new("as a backup", report.backup.words()));
    rows.extend(report.maybe_uncommitted.as_ref().map(|offsets| {
        let (first, last) = (offsets.first_offset, offsets.last_offset);
        let words = format!("offsets {first} to {last}: may be uncommitted (the high watermark is not stored)");
        Row::new("unknown", words)
    }));
    rows.extend(some("--at takes", &report.reachable, |run| {
        format!("offset {}{} to offset {}{}", run.first.offset, at(&run.first), run.last.offset, at(&run.last))
    }));
    let older = report.ignored.iter().filter(|file| file.path.ends_with(".deleted")).count();
    if older > 0 {
        let files = counted(older, "file that Kafka deletes soon has", "files that Kafka deletes soon have");
        let words = format!("{files} older records, which `history` and --at can read");
        rows.push(Row::new("older", words));
    }
    rows.extend(some("ignored", &report.ignored, |file| format!("{}: {}", name(&file.path), file.why)));
    let beyond: Vec<_> = report.largest_batches.iter().filter(|batch| batch.beyond_limits).collect();
    rows.extend(some("note", &report.notes, String::clone));
    rows.extend(some("large", &beyond, |batch| {
        let limit = match batch.bytes > MAX_BYTES {
            true => format!("a leader writes at most {MAX_BYTES} bytes"),
            false => format!("a controller writes at most {} records", Thousands(MAX_RECORDS.unsigned_abs().into())),
        };
        format!(
            "batch of offsets {} to {} at byte {}: {:#}, {}; {limit}",
            batch.first_offset,
            batch.last_offset,
            batch.position,
            ByteSize(batch.bytes.into()),
            counted(Thousands(batch.records.unsigned_abs().into()), "record", "records"),
        )
    }));
    rows.extend(some("--schema", &report.schemas, |schema| {
        let overrides = if schema.overrides { ", replacing the built-in schema" } else { "" };
        let (first, last) = (schema.first_version, schema.last_version);
        format!("{} ({}) versions {first} to {last}{overrides}", schema.name, schema.api_key)
    }));
    rows
}

/// Who votes, who leads, and which controllers are registered.
fn quorum(report: &Report) -> Vec<Row> {
    let quorum = &report.quorum;
    let kind = match (quorum.kind, quorum.kraft_version) {
        ("dynamic", Some(level)) => format!("dynamic (kraft.version {level}): the voters are in the log"),
        ("dynamic", None) => "dynamic, according to quorum-state; the voter records are missing here".to_owned(),
        ("unknown", _) => "unknown: the kraft.version and voter records are missing".to_owned(),
        // Until 4.3 format wrote the same for both.
        _ if report.files.iter().any(|file| file.path.ends_with("bootstrap.checkpoint")) => {
            "unknown: this node has not joined a quorum yet".to_owned()
        }
        _ => "static (kraft.version 0): the voters are in controller.quorum.voters of each node".to_owned(),
    };
    let mut rows = vec![Row::new("quorum", kind)];
    if !quorum.static_voters.is_empty() {
        rows.push(Row::new("voters", format!("{}, according to the last leader", listed(&quorum.static_voters))));
    }
    rows.extend(quorum.leader.as_ref().map(|leader| {
        Row::new("leader", format!("{} of epoch {}{}", leader.id, leader.epoch, since(leader.since.as_ref())))
    }));
    rows.extend(quorum.quorum_state.as_ref().map(|state| {
        let leader = state.leader_id.map_or("no leader".to_owned(), |id| format!("leader {id}"));
        let voted = state.voted_id.map_or_else(String::new, |id| format!(", voted for {id}"));
        Row::new("quorum-state", format!("{leader}, epoch {}{voted}", state.leader_epoch))
    }));
    let voter = |voter: &VoterReport| {
        let directory =
            directory_name(voter.directory_id).map_or_else(|| voter.directory_id.to_string(), str::to_owned);
        format!("{}  {directory}  {}", voter.id, voter.endpoints.join(", "))
    };
    rows.extend(quorum.voters.iter().map(|one| {
        let (note, tone) = match (one.decommissioned, one.registered) {
            (true, _) => (", decommissioned", Some(Tone::Bad)),
            (_, false) => (", not registered", None),
            _ => ("", None),
        };
        Row::new("voter", voter(one) + note).toned(tone)
    }));
    rows.extend(quorum.removed_voters.iter().map(|removed| {
        let when = removed.removed.as_ref().map(|point| format!(", at offset {}{}", point.offset, at(point)));
        Row::new("removed", voter(&removed.voter) + &when.unwrap_or_default())
    }));
    rows.extend(report.controllers.iter().map(|controller| {
        let voter = match controller.voter {
            Some(true) => "voter",
            Some(false) => "not a voter",
            None => "registered",
        };
        let range = controller.metadata_version.as_ref().map(|range| {
            let (min, max) = (range.min, range.max);
            format!(", metadata.version {} to {} ({min}-{max})", level_name(min), level_name(max))
        });
        let note = controller.note.as_ref().map(|note| format!(", {note}"));
        let tone = note.is_some().then_some(Tone::Notice);
        let words = format!("{}: {voter}{}{}", controller.id, range.unwrap_or_default(), note.unwrap_or_default());
        Row::new("controller", words).toned(tone)
    }));
    rows
}

/// What the state holds, counted.
fn objects(report: &Report) -> Vec<Row> {
    let (brokers, all) = (&report.brokers, &report.objects);
    let count = |count: usize, one, many| counted(Thousands(count as u64), one, many);
    let level = report.features.metadata_version.as_ref();
    let level = level.map(|level| format!("metadata.version {} ({})", level.name, level.level));
    let note = report.features.note.as_ref().map(|note| format!("metadata.version {note}"));
    let others = report.features.others.iter().map(|level| format!("{} {}", level.name, level.level));
    let features: Vec<String> = level.into_iter().chain(note).chain(others).collect();
    let mut rows = vec![Row::new("features", features.join(", "))];
    let reporting: Vec<i32> = brokers.with_static_configs.iter().map(|configs| configs.broker).collect();
    for (brokers, words) in [
        (&brokers.fenced, "fenced"),
        (&brokers.in_controlled_shutdown, "in controlled shutdown"),
        (&reporting, "reported static configs"),
        (&brokers.without_static_configs, "reported no static configs"),
        (&brokers.only_configs, "not registered, but with dynamic configs"),
    ] {
        if !brokers.is_empty() {
            let label = if brokers.len() == 1 { "broker" } else { "brokers" };
            rows.push(Row::new(label, format!("{}: {words}", listed(brokers))));
        }
    }
    let partitions = &all.partitions;
    if partitions.partitions > 0 {
        let counts = [
            (partitions.offline, "offline"),
            (partitions.under_replicated, "under-replicated"),
            (partitions.under_min_isr, "under min ISR"),
            (partitions.at_min_isr, "at min ISR"),
            (partitions.not_preferred_leader, "not led by their preferred replica"),
            (partitions.reassigning, "being reassigned"),
        ];
        let counts = counts.map(|(count, what)| format!("{} {what}", Thousands(count)));
        rows.push(Row::new("partitions", counts.join(", ")));
        let sources = partitions.min_isr_sources.iter();
        let sources = sources.map(|(source, count)| format!("{} for {}", source.words(), Thousands(*count)));
        rows.push(Row::new("min ISR", format!("set by {}", sources.collect::<Vec<_>>().join(", "))));
    }
    let others = [
        (all.configs, "config", "configs"),
        (all.acls, "ACL", "ACLs"),
        (all.scram_credentials, "SCRAM credential", "SCRAM credentials"),
        (all.delegation_tokens, "delegation token", "delegation tokens"),
        (all.quotas, "quota", "quotas"),
        (report.transactions.committed, "committed transaction", "committed transactions"),
        (report.transactions.aborted, "aborted transaction", "aborted transactions"),
    ];
    let others = others.into_iter().filter(|(all, ..)| *all > 0).map(|(all, one, many)| count(all, one, many));
    let others: Vec<String> = others.collect();
    if !others.is_empty() {
        rows.push(Row::new("also", others.join(", ")));
    }
    rows.extend(report.transactions.open.as_ref().map(|open| {
        let name = open.name.as_ref().map_or_else(String::new, |name| format!("{} ", quote(name)));
        let pending = count(open.records, "record", "records");
        Row::new("transaction", format!("{name}open{}: {pending} pending", since(open.since.as_ref())))
    }));
    rows.extend(report.zk_migration.as_ref().map(|migration| {
        let (state, code) = (&migration.state, migration.code);
        Row::new("ZooKeeper", format!("migration state {state} ({code}){}", since(migration.since.as_ref())))
    }));
    rows
}

/// Records by type, those of the snapshot beside those of the log.
fn records(records: &RecordsReport) -> Vec<Vec<String>> {
    let head = ["record", "in snapshot", "size", "in log", "size", "share"].map(str::to_owned).to_vec();
    let all = records.log.record_bytes.max(1);
    let row = |row: &super::tally::TypeReport| {
        let percent = 100.0 * row.log.bytes as f64 / all as f64;
        let tallies = [row.snapshot, row.log].map(|tally| {
            let size = format!("{:#}", ByteSize(tally.bytes));
            if tally.records == 0 {
                [String::new(), String::new()]
            } else {
                [Thousands(tally.records).to_string(), size]
            }
        });
        let share = if row.log.records == 0 { String::new() } else { format!("{percent:.1}%") };
        std::iter::once(row.name.clone()).chain(tallies.into_iter().flatten()).chain([share]).collect()
    };
    std::iter::once(head).chain(records.types.iter().map(row)).collect()
}
