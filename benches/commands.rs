//! Measures commands on a large cluster, as separate processes. Prints the table of
//! docs/performance.md:
//!
//!     cargo bench --bench commands                 # inputs by our own encoder
//!     cargo bench --bench commands -- --kafka      # Kafka's writers and tools; needs Java
//!     cargo bench --bench commands -- OTHER        # beside another build of kraftlens
//!     cargo bench --bench commands -- --export     # only `export`
//!     cargo bench --bench commands -- --count      # instructions, against instructions.txt
//!     cargo bench --bench commands -- --access     # only the commands about ACLs
//!     cargo bench --bench commands -- --series     # only a year of nightly bundles
//!     cargo bench --bench commands -- --week       # only a week, with and without an operator
//!     cargo bench --bench commands -- --queries    # only the queries of `history`; needs jq
//!     cargo bench --bench commands -- --preview    # only `diff --preview` of a long script
//!     cargo bench --bench commands -- --whatif     # `whatif`, `preflight` and lost disks
//!     cargo bench --bench commands -- --server-log # `explain` of 1 GB, against `grep`
//!
//! Output is read from a pipe and dropped.

#![allow(
    missing_docs,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a bench that cannot continue has failed"
)]

use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions};
use large::Disks;
use large::busy::{
    IDLE_INTERVAL_MS, OPERATOR_USERS, SPARSE_INTERVAL_MS, write_changed_week, write_operator_week,
    write_week,
};
use std::fs;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::Instant;

#[path = "../tests/support/large/mod.rs"]
mod large;

const KRAFTLENS: &str = env!("CARGO_BIN_EXE_kraftlens");
const KAFKA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/oracle/run");
/// 2,000,000 partitions.
const TOPICS: u32 = 100_000;
/// 10,000 partitions are enough to count instructions.
const FEW_TOPICS: u32 = 500;
const PARTITIONS: u32 = 20;
/// The highest allowed ratio of an instruction count to the recorded one.
const MAX_RATIO: f64 = 1.1;

/// Reads the state and prints almost nothing. PATH is replaced with the input.
const READ: &[&str] = &["cat", "PATH", "/image/provenance"];
const COMMANDS: &[&[&str]] = &[
    READ,
    &["info", "PATH"],
    &["records", "PATH", "-o", "dump-log"],
    &["records", "PATH", "-o", "jsonl"],
    &["list", "PATH", "partitions", "-o", "csv"],
    &["tree", "PATH"],
    &["audit", "PATH"],
    &["diff", "PATH", "PATH"],
];

const PREFLIGHT: &[&str] = &["preflight", "PATH", "metadata.version=25"];
const INFO: &[&str] = &["info", "PATH"];

/// For the busy cluster, whose cost is in its log.
const BUSY_COMMANDS: &[&[&str]] = &[
    &["info", "PATH"],
    &["audit", "PATH"],
    &["verify", "PATH"],
    &["history", "PATH"],
    &["history", "PATH", "topic:topic-00007"],
    &["report", "PATH", "--out", "-"],
    &["cat", "PATH", "/image/provenance", "--at", "last-healthy"],
    &["info", "PATH", "--at", "last-healthy"],
];

/// 26,000 partitions.
const WEEK_TOPICS: u32 = 1300;
const WEEK_PAGE: &[&str] = &["cat", "PATH", "topic-00007"];
const WEEK_HISTORY: &[&str] = &["history", "PATH"];
const WEEK_COMMANDS: &[&[&str]] = &[
    &["list", "PATH", "topics"],
    &["list", "PATH", "partitions", "--at", "-3d"],
    INFO,
    &["audit", "PATH"],
    &["whatif", "PATH"],
    PREFLIGHT,
    WEEK_HISTORY,
    &["diff", "PATH", "--from", "-1d"],
    &["access", "PATH"],
    WEEK_PAGE,
    &["report", "PATH", "--out", "-"],
];

const OPERATOR_COMMANDS: &[&[&str]] = &[
    INFO,
    WEEK_HISTORY,
    &["access", "PATH"],
    &["cat", "PATH", "broker:17"],
    &["report", "PATH", "--out", "-"],
    &["list", "PATH", "scram"],
    &["diff", "PATH", "--from", "-1d"],
];

/// The options of a query on a history, and the highest ratio of its time to that of the plain one.
const HISTORY_QUERIES: &[(&[&str], f64)] = &[
    (&["--where", "event = topic-deleted and topic !~ ci.*"], 1.2),
    (&["--count-by", "event,topics", "--max", "durationMs"], 1.2),
    (
        &[
            "--intervals",
            "--where",
            "interval = offline",
            "--count-by",
            "topics",
            "--sum",
            "durationMs",
        ],
        1.2,
    ),
    (&["--intervals", "--where", "interval = reassignment", "--sort", "-durationMs"], 1.2),
    (LONE_REPLICAS, 2.0),
    (&["--changes", "--where", "field = leader and topic = topic-00007 and partition = 3"], 2.0),
    (&["--changes", "--count-by", "record,topic"], 2.0),
    // Every row replaces an earlier one, so only its memory has a limit.
    (&["--changes", "--sort", "-offset", "-n", "5"], f64::INFINITY),
];
const LONE_REPLICAS: &[&str] = &["--changes", "--where", "field = isr and len(after) = 1"];

/// An option that runs only one benchmark, and that benchmark.
type Mode = (&'static str, fn(&Path) -> ExitCode);
const MODES: &[Mode] = &[
    ("--count", count),
    ("--access", measure_access),
    ("--series", measure_series),
    ("--whatif", measure_predictions),
    ("--server-log", measure_server_log),
    ("--week", measure_week),
    ("--queries", measure_queries),
    ("--preview", measure_preview),
];

fn main() -> ExitCode {
    let dir = tempfile::tempdir().unwrap();
    let arguments: Vec<String> = std::env::args().skip(1).filter(|arg| arg != "--bench").collect();
    if let Some((_, measure)) = MODES.iter().find(|(flag, _)| arguments.iter().any(|it| it == flag))
    {
        return measure(dir.path());
    }
    let with_kafka = arguments.iter().any(|arg| arg == "--kafka");
    if arguments.iter().any(|arg| arg == "--export") {
        measure_exports(
            &write_snapshot(&dir.path().join("large"), TOPICS, with_kafka),
            &dir.path().join("tables"),
        );
        return ExitCode::SUCCESS;
    }
    let other = arguments.iter().find(|arg| !arg.starts_with("--"));
    let snapshot = write_snapshot(&dir.path().join("large"), TOPICS, with_kafka);
    // The measurements are interleaved, because the speed of a shared machine drifts.
    let round = || {
        let kafka =
            with_kafka.then(|| (kafka_replay(&snapshot), run(KAFKA, &snapshot, &["dump", "PATH"])));
        if let Some((replay, dump)) = kafka {
            println!("Kafka: replay {replay:.2} s, kafka-dump-log {dump:.2} s");
        }
        let read = median_time(KRAFTLENS, &snapshot, READ);
        let row = |command: &&[&str]| {
            let ours = run(KRAFTLENS, &snapshot, command);
            let kafka = kafka.and_then(|(replay, dump)| match command[0] {
                "cat" | "info" => Some(replay),
                "records" | "list" => Some(dump),
                _ => None,
            });
            let other = other.map(|other| run(other, &snapshot, command));
            [ours, ours / read, kafka.unwrap_or(f64::NAN) / ours, other.unwrap_or(f64::NAN) / ours]
        };
        COMMANDS.iter().map(row).collect::<Vec<_>>()
    };
    let rounds = [(); 5].map(|()| round());
    println!("{:36} {:>8} {:>8} {:>8} {:>8}", "", "seconds", "reads", "x Kafka", "x other");
    for (n, command) in COMMANDS.iter().enumerate() {
        let cells =
            [0, 1, 2, 3].map(|column| median(rounds.each_ref().map(|round| round[n][column])));
        let cells =
            cells.map(|cell| if cell.is_nan() { " ".repeat(8) } else { format!("{cell:8.2}") });
        println!("{:36} {}", command.join(" "), cells.join(" "));
    }

    let directory = snapshot.parent().unwrap();
    let state = Log::open(&snapshot, &LogOptions::default()).unwrap();
    let topics: Vec<_> =
        State::read(state.into()).image().topics().iter().map(|topic| topic.id()).collect();
    println!("memory beside the files: {} MiB", memory(&snapshot, READ));
    measure_exports(&snapshot, &dir.path().join("tables"));
    measure_diffs(&dir.path().join("diffs"));
    for times in [1, 3] {
        large::write_partition_changes(directory, &topics, PARTITIONS, times);
        let read = median_time(KRAFTLENS, &snapshot, READ);
        let changed = median_time(KRAFTLENS, directory, READ);
        let each = (changed / read - 1.0) / f64::from(times);
        let info = median_time(KRAFTLENS, directory, &["info", "PATH"]);
        print!(
            "every partition changed {times} x: {changed:.2} s, info {info:.2} s, {} MiB; ",
            memory(directory, READ)
        );
        println!("a change costs {each:.1} partition records");
    }
    for topics in [TOPICS / 10, TOPICS, TOPICS * 4] {
        let directory = dir.path().join(topics.to_string());
        let path = if topics == TOPICS {
            snapshot.clone()
        } else {
            write_snapshot(&directory, topics, with_kafka)
        };
        let each = median_time(KRAFTLENS, &path, READ) * 1e9 / f64::from(topics * PARTITIONS);
        println!("{} partitions: {each:.0} ns each", topics * PARTITIONS);
    }
    measure_busy_cluster(dir.path());
    let small = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("sample-snapshots/kafka-4.4.0-dynamic/controller-3001");
    println!(
        "info of a small directory: {:.1} ms",
        median_time(KRAFTLENS, &small, &["info", "PATH"]) * 1e3
    );
    let statuses = [measure_week(dir.path()), measure_access(dir.path())];
    if statuses.contains(&ExitCode::FAILURE) { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Both programs use one core, so their times are CPU times.
fn measure_server_log(directory: &Path) -> ExitCode {
    const MAX_GREPS: f64 = 10.0;
    const EXPLAIN: &[&str] = &["explain", "PATH"];

    // Two starts, a rolling restart under load and a reassignment, over and over.
    let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/messages/whole-logs.tar.zst");
    let decoder = zstd::Decoder::new(fs::File::open(archive).unwrap()).unwrap();
    tar::Archive::new(decoder).unpack(directory).unwrap();
    let day = fs::read(directory.join("busy-day-new/node-1.log")).unwrap();

    let repeated = |_: usize| day.clone();
    let shapes = [("busy", &repeated as &dyn Fn(usize) -> _), ("troubled", &troubled_entries)];

    let mut status = ExitCode::SUCCESS;
    for (name, part) in shapes {
        for megabytes in [100, 1_000] {
            let log = directory.join("server.log");
            let mut file = std::io::BufWriter::new(fs::File::create(&log).unwrap());
            for number in 0..megabytes * 1_000_000 / part(0).len() {
                file.write_all(&part(number)).unwrap();
            }
            file.flush().unwrap();

            let ours = median_time(KRAFTLENS, &log, EXPLAIN);
            let ratio = ours / median_time("grep", &log, &["-c", "ERROR", "PATH"]);
            let size = memory(&log, EXPLAIN);
            println!("{name} log of {megabytes} MB: {ours:.2} s, {ratio:.1} greps, {size} MiB");
            if megabytes == 1_000 && ratio > MAX_GREPS {
                status = ExitCode::FAILURE;
            }
        }
    }
    status
}

/// Sixteen entries, of which four are warnings or errors. No two entries of a log are equal.
fn troubled_entries(number: usize) -> Vec<u8> {
    let partition = format!("topic{}-{}", number % 3_000, number % 6);
    let offset = 1_000_000_000 + number;
    let frames =
        "\tat kafka.server.ReplicaManager.appendRecords(ReplicaManager.scala:1302)\n".repeat(6);
    let problems = [
        format!(
            "ERROR [ReplicaManager broker=1] Error processing append operation on partition \
             {partition} at {offset} (kafka.server.ReplicaManager)\n\
             org.apache.kafka.common.errors.NotEnoughReplicasException: The size of the current \
             ISR Set(1) is insufficient to satisfy the min.isr requirement of 2 for partition \
             {partition}\n"
        ),
        format!(
            "WARN [ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] Received \
             UNKNOWN_TOPIC_ID from the leader for partition {partition} at offset {offset} \
             (kafka.server.ReplicaFetcherThread)\n"
        ),
        format!(
            "ERROR [KafkaApi-1] Unexpected error handling request {offset:x} for {partition} \
             (kafka.server.KafkaApis)\njava.lang.IllegalStateException: No state for {partition}\n\
             {frames}"
        ),
        format!(
            "WARN [Partition {partition} broker=1] Follower 2 has not fetched offset {offset} for \
             a while (kafka.cluster.Partition)\n"
        ),
    ];

    let time = jiff::Timestamp::from_second(1_767_225_600 + number as i64).unwrap();
    let time = time.strftime("[%Y-%m-%d %H:%M:%S,000]").to_string();
    let mut text = String::new();
    for (index, problem) in problems.iter().enumerate() {
        text += &format!("{time} {problem}");
        for millis in 3 * index..3 * index + 3 {
            text += &format!(
                "{time} INFO [LocalLog partition={partition}, dir=/var/lib/kafka] Rolled new log \
                 segment at offset {offset} in {millis} ms. (kafka.log.LocalLog)\n"
            );
        }
    }
    text.into_bytes()
}

fn measure_busy_cluster(directory: &Path) {
    let busy = directory.join("busy/__cluster_metadata-0");
    large::busy::write(&busy);
    for command in BUSY_COMMANDS {
        let read = median_time(KRAFTLENS, &busy, READ);
        let ours = median_time(KRAFTLENS, &busy, command);
        // `history` of one topic and `report` should take at most two audits.
        let audits = ours / median_time(KRAFTLENS, &busy, &["audit", "PATH"]);
        println!(
            "busy cluster: {:50} {ours:.2} s, {:.1} reads, {audits:.1} audits",
            command.join(" "),
            ours / read
        );
    }
}

/// Idle batches should cost little more than reading their bytes, which is what `cksum` does. So
/// each command is compared with the same week almost without them.
fn measure_week(directory: &Path) -> ExitCode {
    const MAX_RATIO: f64 = 1.3;
    const MAX_CKSUMS: f64 = 3.0;
    const MAX_MIB: u64 = 100;
    let week = directory.join("week/__cluster_metadata-0");
    let sparse = directory.join("sparse/__cluster_metadata-0");
    let segment = write_week(&week, WEEK_TOPICS, IDLE_INTERVAL_MS);
    write_week(&sparse, WEEK_TOPICS, SPARSE_INTERVAL_MS);

    let mut status = ExitCode::SUCCESS;
    for command in WEEK_COMMANDS {
        let rounds = [(); 5].map(|()| {
            let cksum = run("cksum", &segment, &["PATH"]);
            [run(KRAFTLENS, &week, command), run(KRAFTLENS, &sparse, command), cksum]
        });
        let [seconds, sparse_seconds, cksum] = [0, 1, 2].map(|it| median(rounds.map(|r| r[it])));
        let limit = MAX_RATIO * sparse_seconds + MAX_CKSUMS * cksum;
        let mib = memory(&week, command);
        println!(
            "a week: {:36} {seconds:.2} s (sparse {sparse_seconds:.2}, limit {limit:.2}), {mib} MiB",
            command.join(" ")
        );
        if seconds > limit || mib > MAX_MIB {
            status = ExitCode::FAILURE;
        }
    }
    measure_operator_week(directory, &week);
    status
}

/// A query should cost little more than the plain history, in time and in memory.
fn measure_queries(directory: &Path) -> ExitCode {
    const MAX_EXTRA_MIB: u64 = 10;
    const MIN_SPEEDUP_OVER_JQ: f64 = 10.0;
    let week = directory.join("week/__cluster_metadata-0");
    let operator = directory.join("operator/__cluster_metadata-0");
    write_week(&week, WEEK_TOPICS, IDLE_INTERVAL_MS);
    write_operator_week(&operator, WEEK_TOPICS, OPERATOR_USERS);

    let mut is_too_slow = false;
    for (name, path) in [("a week", &week), ("with an operator", &operator)] {
        let plain_mib = memory(path, WEEK_HISTORY);
        for (options, max_ratio) in HISTORY_QUERIES {
            let command = [WEEK_HISTORY, options].concat();
            let ratios = [(); 5]
                .map(|()| run(KRAFTLENS, path, &command) / run(KRAFTLENS, path, WEEK_HISTORY));
            let ratio = median(ratios);
            let mib = memory(path, &command);
            println!(
                "{name}: {ratio:.2} plain histories (limit {max_ratio}), {mib} MiB (plain {plain_mib}): {}",
                options.join(" ")
            );
            is_too_slow |= ratio > *max_ratio || mib > plain_mib + MAX_EXTRA_MIB;
        }

        let script = "\"$0\" records \"$1\" -o jsonl | jq -c 'select(.data.isr? | length == 1)'";
        let jq_seconds = run("sh", path, &["-c", script, KRAFTLENS, "PATH"]);
        let speedup =
            jq_seconds / median_time(KRAFTLENS, path, &[WEEK_HISTORY, LONE_REPLICAS].concat());
        println!("{name}: --changes is {speedup:.0} times as fast as jq ({jq_seconds:.1} s)");
        is_too_slow |= speedup < MIN_SPEEDUP_OVER_JQ;
    }
    if is_too_slow { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// A preview should cost little more than the diff after the script has really run.
fn measure_preview(directory: &Path) -> ExitCode {
    const MAX_DIFFS: f64 = 1.5;
    const SCRIPT_COMMANDS: u32 = 10_000;
    let before = directory.join("before/__cluster_metadata-0");
    let after = directory.join("after/__cluster_metadata-0");
    let script = directory.join("change.sh");
    let (text, records) = large::script::generate(SCRIPT_COMMANDS, WEEK_TOPICS);
    write_week(&before, WEEK_TOPICS, IDLE_INTERVAL_MS);
    write_changed_week(&after, WEEK_TOPICS, &records);
    fs::write(&script, text).unwrap();

    let real = ["diff", "PATH", after.to_str().unwrap(), "--assume", "defaults"];
    let preview = ["diff", "PATH", "--preview", script.to_str().unwrap(), "--assume", "defaults"];

    // A preview that refuses its commands would be fast too.
    let count_changes = |command: &[&str]| {
        let mut program = with_path(Command::new(KRAFTLENS), &before, command);
        let output = program.args(["-o", "jsonl"]).output().unwrap();
        String::from_utf8(output.stdout).unwrap().lines().count()
    };
    assert_eq!(count_changes(&preview), count_changes(&real));

    let rounds = [(); 5].map(|()| [&preview[..], &real].map(|it| run(KRAFTLENS, &before, it)));
    let seconds = median(rounds.map(|[preview, _]| preview));
    let ratio = median(rounds.map(|[preview, real]| preview / real));
    let mib = memory(&before, &preview);
    println!("{SCRIPT_COMMANDS} commands: {seconds:.2} s, {ratio:.2} real diffs, {mib} MiB");
    if ratio > MAX_DIFFS { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Compares a week under an operator, which has four times the bytes, with `plain_week`.
fn measure_operator_week(directory: &Path, plain_week: &Path) {
    let week = directory.join("operator/__cluster_metadata-0");
    write_operator_week(&week, WEEK_TOPICS, OPERATOR_USERS);

    for command in OPERATOR_COMMANDS {
        let seconds = median_time(KRAFTLENS, &week, command);
        let ratio = seconds / median_time(KRAFTLENS, plain_week, command);
        let mib = memory(&week, command);
        let name = command.join(" ");
        println!("with an operator: {name:26} {seconds:.2} s, {ratio:.1} plain weeks, {mib} MiB");
    }
}

/// A year of nightly bundles, with a tenth of the NoOpRecords of a real cluster.
fn measure_series(directory: &Path) -> ExitCode {
    const NIGHTS: usize = 365;
    const HISTORY: &[&str] = &["history", "PATH"];
    const ONE_DAY: &[&str] = &["history", "PATH", "--from", "2026-07-01", "--to", "2026-07-02"];
    let bundles = directory.join("bundles");
    fs::create_dir(&bundles).unwrap();

    let mut recent = Vec::new();
    let mut unpacked_bytes = 0;
    let mut one_by_one = 0.0;
    for (number, day) in (1..=NIGHTS).zip(large::nights::days(17_280)) {
        unpacked_bytes += 2 * day.segment.len() as u64;
        recent.push(day);
        recent.drain(..recent.len().saturating_sub(3));

        let night = large::nights::write_night(directory, number, &recent);
        let bundle = bundles.join(format!("day-{number:03}.tar.gz"));
        run(KRAFTLENS, &night, &["bundle", "PATH", "--out", bundle.to_str().unwrap()]);
        fs::remove_dir_all(night).unwrap();
        one_by_one += run(KRAFTLENS, &bundle, READ);
    }

    let year = run(KRAFTLENS, &bundles, HISTORY);
    let one_day = median_time(KRAFTLENS, &bundles, ONE_DAY);
    let peak_mib = memory(&bundles, HISTORY);
    let unpacked_mib = unpacked_bytes >> 20;
    println!("{NIGHTS} bundles, {unpacked_mib} MiB unpacked: reading each once {one_by_one:.2} s");
    println!("history of the year: {year:.2} s, {peak_mib} MiB; of one day: {one_day:.2} s");

    if year > 2.0 * one_by_one || one_day > year / 10.0 || peak_mib > unpacked_mib / 10 {
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// With ten times as many ACLs and topics, a quadratic command would take 100 times as long.
fn measure_access(directory: &Path) -> ExitCode {
    const MAX_GROWTH: f64 = 25.0;
    let few = directory.join("few-acls");
    let many = directory.join("many-acls");
    large::acls::write(&few, TOPICS / 10);
    large::acls::write(&many, TOPICS);

    let mut status = ExitCode::SUCCESS;
    for line in [
        "access PATH",
        "access PATH --from 0 -o csv",
        "access PATH topic:topic-1230",
        "access PATH User:app-7 topics --operation write",
        "list PATH users",
        "audit PATH",
        "diff PATH --from 5000",
    ] {
        let command: Vec<&str> = line.split(' ').collect();
        let seconds = median_time(KRAFTLENS, &many, &command);
        let growth = seconds / median_time(KRAFTLENS, &few, &command);
        println!("100,000 ACLs: {line:50} {seconds:.2} s, {growth:.1} times that of 10,000");
        if growth > MAX_GROWTH {
            status = ExitCode::FAILURE;
        }
    }
    status
}

/// A question about a step should take at most 3 times as long as `audit`. A cluster with an error
/// in every partition is shown beside the healthy one.
fn measure_predictions(directory: &Path) -> ExitCode {
    const MAX_AUDITS: f64 = 3.0;
    let healthy = write_cluster(&directory.join("healthy"), TOPICS, Disks::Intact);
    let broken = write_cluster(&directory.join("lost-disks"), TOPICS, Disks::Lost);
    let runs: [(&Path, &[&str]); 6] = [
        (&healthy, INFO),
        (&broken, INFO),
        (&healthy, &["whatif", "PATH"]),
        (&healthy, &["whatif", "PATH", "rack:a"]),
        (&healthy, PREFLIGHT),
        (
            &healthy,
            &[
                "list",
                "PATH",
                "topics",
                "--columns",
                "name,retention.ms,cleanup.policy,configsDiffer",
            ],
        ),
    ];

    let mut status = ExitCode::SUCCESS;
    for (path, command) in runs {
        let seconds = median_time(KRAFTLENS, path, command);
        let reads = seconds / median_time(KRAFTLENS, path, READ);
        let audits = seconds / median_time(KRAFTLENS, &healthy, &["audit", "PATH"]);
        let name = describe_run(path, command);
        println!("{name:44} {seconds:.2} s, {reads:.1} reads, {audits:.1} times `audit`");
        if audits > MAX_AUDITS {
            status = ExitCode::FAILURE;
        }
    }
    status
}

/// A snapshot and the registrations of its brokers, in a new directory.
fn write_cluster(directory: &Path, topics: u32, disks: Disks) -> PathBuf {
    fs::create_dir(directory).unwrap();
    large::write_snapshot(directory, topics, PARTITIONS);
    large::write_brokers(directory, disks);
    directory.to_owned()
}

/// A command on a directory of [`write_cluster`]: `lost-disks: info PATH`.
fn describe_run(directory: &Path, command: &[&str]) -> String {
    format!("{}: {}", directory.file_name().unwrap().display(), command.join(" "))
}

/// Parquet should take at most 10 times as long as `READ`, and at most 200 MiB more.
fn measure_exports(snapshot: &Path, out: &Path) {
    for format in ["parquet", "csv", "jsonl"] {
        let command = [
            "export",
            "PATH",
            "-o",
            format,
            "--out",
            out.to_str().unwrap(),
            "--cluster-name",
            "c",
            "--force",
        ];
        let rounds = [(); 5]
            .map(|()| (median_time(KRAFTLENS, snapshot, READ), run(KRAFTLENS, snapshot, &command)));
        let seconds = median(rounds.map(|(_, ours)| ours));
        let reads = median(rounds.map(|(read, ours)| ours / read));
        let more = memory(snapshot, &command).saturating_sub(memory(snapshot, READ));
        println!(
            "export -o {format:8} {seconds:.2} s, {reads:.1} reads, {more} MiB more than reading"
        );
        fs::remove_dir_all(out).unwrap();
    }
}

/// Compares two snapshots in which few partitions differ, and two in which all do. The first should
/// take at most 2.5 times as long as `READ`, and no option should need more than 1 GB.
fn measure_diffs(directory: &Path) {
    let [base, few, all] = [0, 1000, TOPICS * PARTITIONS].map(|shrunk| {
        let directory = directory.join(shrunk.to_string());
        fs::create_dir_all(&directory).unwrap();
        // Moved replicas and leaders are the worst case for `-o commands`.
        large::write_snapshot_with_changes(&directory, TOPICS, PARTITIONS, shrunk, 5)
    });
    let reads = median_time(KRAFTLENS, &base, &["diff", "PATH", few.to_str().unwrap()])
        / median_time(KRAFTLENS, &base, READ);
    println!("diff, 1,000 partitions differ: {reads:.2} reads");
    for options in ["", "-q", "-v", "-o json", "-o csv", "-o commands"] {
        let command: Vec<&str> = ["diff", "PATH", all.to_str().unwrap()]
            .into_iter()
            .chain(options.split_whitespace())
            .collect();
        println!(
            "diff {options:14} all differ: {:.2} s, {} MiB",
            run(KRAFTLENS, &base, &command),
            memory(&base, &command)
        );
    }
    let lines = ["tree", "PATH", "-o", "lines"];
    println!(
        "tree -o lines: {:.2} s, {} MiB",
        run(KRAFTLENS, &base, &lines),
        memory(&base, &lines)
    );
    fs::remove_dir_all(directory).unwrap();
}

/// A snapshot in a new directory.
fn write_snapshot(directory: &Path, topics: u32, with_kafka: bool) -> PathBuf {
    fs::create_dir(directory).unwrap();
    if with_kafka {
        run(
            KAFKA,
            directory,
            &["large", "PATH", &topics.to_string(), &PARTITIONS.to_string(), "3", "1000"],
        );
        fs::remove_dir_all(directory.join("log")).unwrap();
    } else {
        large::write_snapshot(directory, topics, PARTITIONS);
    }
    let path = fs::read_dir(directory).unwrap().next().unwrap().unwrap().path();
    // Otherwise the system would flush it during the measurement.
    fs::File::open(&path).unwrap().sync_all().unwrap();
    path
}

/// The replay time in seconds as Kafka measures it, without JVM startup.
fn kafka_replay(snapshot: &Path) -> f64 {
    let stdout =
        String::from_utf8(Command::new(KAFKA).arg("time").arg(snapshot).output().unwrap().stdout)
            .unwrap();
    stdout
        .split(|c: char| !c.is_ascii_digit())
        .filter_map(|arg| arg.parse::<f64>().ok())
        .next_back()
        .unwrap()
        / 1e3
}

fn median_time(program: &str, path: &Path, command: &[&str]) -> f64 {
    median([(); 5].map(|()| run(program, path, command)))
}

fn median(mut times: [f64; 5]) -> f64 {
    times.sort_by(f64::total_cmp);
    times[2]
}

/// Runs a command and returns its wall-clock time in seconds.
fn run(program: &str, path: &Path, command: &[&str]) -> f64 {
    let mut buffer = vec![0; 1 << 17];
    let started = Instant::now();
    let mut child = with_path(Command::new(program), path, command)
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut has_answered = false;
    while child.stdout.as_mut().is_some_and(|pipe| pipe.read(&mut buffer).unwrap() > 0) {
        has_answered = true;
    }

    // Status 2 is also that of an answer which depends on unseen configs.
    let status = child.wait().unwrap().code();
    let is_ok = matches!(status, Some(0 | 1)) || (status == Some(2) && has_answered);
    assert!(is_ok, "{program} {command:?} failed");
    started.elapsed().as_secs_f64()
}

/// A command's peak memory in MiB, excluding mapped files; 0 without /proc.
fn memory(path: &Path, command: &[&str]) -> u64 {
    let mut child =
        with_path(Command::new(KRAFTLENS), path, command).stdout(Stdio::null()).spawn().unwrap();
    let mut peak = 0;
    while child.try_wait().unwrap().is_none() {
        let status = fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
        let own = status.lines().find_map(|line| {
            line.strip_prefix("RssAnon:")?.split_whitespace().next()?.parse().ok()
        });
        peak = own.unwrap_or(0).max(peak);
        std::thread::sleep(std::time::Duration::from_millis(1));
    }
    peak >> 10
}

fn with_path(mut program: Command, path: &Path, command: &[&str]) -> Command {
    program.args(
        command.iter().map(|arg| if *arg == "PATH" { path.as_os_str() } else { arg.as_ref() }),
    );
    program
}

/// Counts each command's instructions on one core, since time depends on the machine. A regression
/// fails only with the compiler that produced the recorded counts; with another one, the counts are
/// just printed.
fn count(directory: &Path) -> ExitCode {
    let snapshot = large::write_snapshot(directory, FEW_TOPICS, PARTITIONS);
    let healthy = write_cluster(&directory.join("healthy"), FEW_TOPICS, Disks::Intact);
    let broken = write_cluster(&directory.join("lost-disks"), FEW_TOPICS, Disks::Lost);
    let mut runs: Vec<_> = COMMANDS.iter().map(|&it| (it.join(" "), &snapshot, it)).collect();
    for (path, command) in [(&healthy, INFO), (&healthy, PREFLIGHT), (&broken, INFO)] {
        runs.push((describe_run(path, command), path, command));
    }
    let broken_snapshot = directory.join("lost-disks-snapshot");
    fs::create_dir(&broken_snapshot).unwrap();
    large::write_snapshot_with_brokers(&broken_snapshot, FEW_TOPICS, PARTITIONS, Disks::Lost);
    runs.push((describe_run(&broken_snapshot, INFO), &broken_snapshot, INFO));
    let week = directory.join("week");
    write_week(&week.join("__cluster_metadata-0"), FEW_TOPICS / 10, IDLE_INTERVAL_MS);
    for command in [INFO, WEEK_HISTORY, WEEK_PAGE] {
        runs.push((describe_run(&week, command), &week, command));
    }
    let operator = directory.join("operator");
    let metadata = operator.join("__cluster_metadata-0");
    write_operator_week(&metadata, FEW_TOPICS / 10, OPERATOR_USERS / 3);
    for command in OPERATOR_COMMANDS {
        runs.push((describe_run(&operator, command), &operator, command));
    }

    let file = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("benches/instructions.txt");
    let known = fs::read_to_string(&file).unwrap_or_default();
    let compiler = Command::new("rustc").arg("--version").output().unwrap().stdout;
    let compiler = String::from_utf8(compiler).unwrap().trim().to_owned();
    let is_same_compiler = known.lines().next() == Some(&compiler);
    let mut counted = vec![compiler];
    let mut has_regressed = false;
    for (name, path, command) in runs {
        let mut valgrind = Command::new("taskset");
        valgrind.args([
            "-c",
            "0",
            "valgrind",
            "--tool=callgrind",
            "--callgrind-out-file=/dev/null",
            KRAFTLENS,
        ]);
        let output = with_path(valgrind, path, command).stdout(Stdio::null()).output().unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        let (_, number) = stderr.rsplit_once("Collected : ").unwrap_or_else(|| panic!("{stderr}"));
        let now: f64 = number.split_whitespace().next().unwrap().parse().unwrap();
        let before =
            known.lines().find_map(|line| line.strip_prefix(&name)?.trim().parse::<f64>().ok());
        // A command without a recorded count must not pass unnoticed.
        let ratio = before.map_or(f64::INFINITY, |before| now / before);
        println!("{name:44} {now:14} instructions, {ratio:.3} times what is known");
        has_regressed |= ratio > MAX_RATIO;
        counted.push(format!("{name:44} {now}"));
    }
    if std::env::var_os("KRAFTLENS_REWRITE").is_some() {
        fs::write(file, counted.join("\n") + "\n").unwrap();
        return ExitCode::SUCCESS;
    }
    match (has_regressed, is_same_compiler) {
        (true, true) => {
            println!("Commands do more than they did. If that is wanted: KRAFTLENS_REWRITE=1");
            ExitCode::FAILURE
        }
        (_, false) => {
            println!(
                "The known numbers are of another compiler, so that nothing follows from them."
            );
            ExitCode::SUCCESS
        }
        (false, true) => ExitCode::SUCCESS,
    }
}
