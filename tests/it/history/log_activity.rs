//! Log growth: the idle and flapping cases, and synthetic logs with a known write rate.

use crate::support::builder::LogBuilder;
use crate::support::{project, samples};
use kraftlens::internal::base::ids::{Offset, Timestamp, Uuid};
use kraftlens::internal::history::log_activity::{LogActivity, RecordType};
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::model::nodes::NodeRole;
use kraftlens::internal::record::{Fields, RecordBuilder, record};
use std::path::Path;

fn growth(path: &Path) -> LogActivity {
    LogActivity::from_log(&Log::open(path, &LogOptions::default()).unwrap())
}

fn case(name: &str) -> LogActivity {
    growth(&project().join("tests/data/cases").join(name))
}

#[test]
fn idle_cluster_growth_per_day() {
    let growth = case("segments/idle-log-of-no-ops");
    assert_eq!((growth.total().records, growth.batch_count), (603, 603));
    let idle = growth.no_op_tally();
    assert_eq!((idle.records, idle.bytes), (600, 600 * 72));
    assert_eq!(growth.total().bytes, 43_487);
    // One day is 172,800 NoOp records of 72 bytes.
    let day = growth.bytes_per_day().unwrap() as f64;
    assert!((day / 12_441_600.0 - 1.0).abs() < 0.05, "{day}");
    assert_eq!(growth.flapping_nodes().count() + growth.controller_gaps.len(), 0);
}

#[test]
fn flapping_broker_lists_its_processes() {
    let growth = case("brokers/flapping-registration");
    let found: Vec<_> = growth.flapping_nodes().collect();
    let [(node, flapping)] = found.as_slice() else {
        panic!("{found:?}");
    };
    assert_eq!((node.role, node.id, flapping.restarts), (NodeRole::Broker, 1, 200));
    assert_eq!(flapping.restarts_per_minute(), Some(10.0));
    assert_eq!((flapping.first.offset, flapping.last.offset), (Offset(7), Offset(207)));
    let processes: Vec<_> = node
        .processes
        .iter()
        .map(|p| (p.incarnation.to_string(), p.host.clone().unwrap(), p.registration_count))
        .collect();
    let process = |id: &str, host: &str, times| (id.to_owned(), host.to_owned(), times);
    let expected = [
        process("MibSLyPhS_CR6QT1OnBhCw", "broker-1a.example", 101),
        process("x59tPH_XQ8OXgnOAGK6wkQ", "broker-1b.example", 100),
    ];
    assert_eq!(processes, expected);
}

const START: i64 = 1_767_225_600_000;

/// The activity of a log with one record per batch, each at the given number of seconds after
/// `START`.
fn activity_of_records(records: &[(i64, RecordBuilder)]) -> LogActivity {
    let dir = tempfile::tempdir().unwrap();
    LogBuilder::from_timed(
        records.iter().map(|(seconds, record)| (Timestamp(START + seconds * 1000), record)),
    )
    .write(dir.path());
    growth(dir.path())
}

fn idle() -> RecordBuilder {
    record("NoOpRecord", 0)
}

fn registration(process: u8) -> RecordBuilder {
    record("RegisterBrokerRecord", 0)
        .set("BrokerId", 1)
        .set("IncarnationId", Uuid([process; 16]))
        .set("BrokerEpoch", 1i64)
        .set("EndPoints", Vec::<Fields>::new())
        .set("Features", Vec::<Fields>::new())
        .set("Rack", None::<&str>)
        .set("Fenced", true)
}

#[test]
fn silence_does_not_lower_growth_rate() {
    let busy = (0..600).chain(50_000..50_600);
    let growth = activity_of_records(&busy.map(|second| (second, idle())).collect::<Vec<_>>());
    let [silence] = growth.controller_gaps.as_slice() else {
        panic!("{:?}", growth.controller_gaps);
    };
    assert_eq!(silence.after, Offset(599));
    let time = |second: i64| Timestamp(START + second * 1000);
    assert_eq!((silence.from, silence.to), (time(599), time(50_000)));
    let day = growth.bytes_per_day().unwrap() as f64;
    assert!((day / (86_400.0 * 72.0) - 1.0).abs() < 0.01, "{day}");
    // A controller that is configured to write every five minutes has no gaps between those writes.
    let slow: Vec<_> = (0..50).map(|n| (n * 300, idle())).collect();
    assert_eq!(activity_of_records(&slow).controller_gaps, []);
}

#[test]
fn occasional_restarts_are_not_flapping() {
    let flapping = |all: &[(i64, u8)]| {
        let records: Vec<_> =
            all.iter().map(|(time, value)| (*time, registration(*value))).collect();
        let growth = activity_of_records(&records);
        growth.flapping_nodes().next().map(|(_, f)| (f.restarts, f.id_conflicts))
    };
    assert_eq!(flapping(&[(0, 1)]), None);
    assert_eq!(flapping(&[(0, 1), (60, 2), (120, 3), (180, 4), (240, 5)]), None);
    let each_day: Vec<_> = (0..20).map(|day| (i64::from(day) * 86_400, day)).collect();
    assert_eq!(flapping(&each_day), None);
    let each_minute: Vec<_> = (0..20).map(|n| (i64::from(n) * 60, n)).collect();
    assert_eq!(flapping(&each_minute), Some((19, 0)));
    // Two machines with the same broker id, each restarted occasionally.
    assert_eq!(flapping(&[(0, 1), (40_000, 2), (80_000, 1)]), Some((2, 1)));
}

/// For any log, the buckets add up to the totals, and the total bytes equal the size of the segment
/// files.
#[test]
fn buckets_and_types_add_up_to_log_size() {
    for sample in [
        "kafka-4.4.0-dynamic/controller-3001",
        "kafka-3.9.2-static/broker-1",
        "every-record",
        "codecs/gzip",
    ] {
        let log = Log::open(&samples().join(sample), &LogOptions::default()).unwrap();
        let growth = LogActivity::from_log(&log);
        let files = log.segments().iter().map(|file| file.size);
        assert_eq!(growth.total().bytes, files.sum::<u64>(), "{sample}");
        let sum_buckets =
            |value: fn(&kraftlens::internal::history::log_activity::TimeBucket) -> u64| {
                growth.buckets.iter().map(value).sum::<u64>()
            };
        assert_eq!(sum_buckets(|step| step.total().bytes), growth.total().bytes, "{sample}");
        assert_eq!(sum_buckets(|step| step.total().records), growth.total().records, "{sample}");
        assert_eq!(sum_buckets(|step| step.batch_count), growth.batch_count, "{sample}");
        assert!((1..=21).contains(&growth.buckets.len()), "{sample}");
        assert!(
            !growth.tallies_by_type.contains_key(&RecordType::Unknown) || sample == "every-record"
        );
        let elections =
            growth.tallies_by_type.get(&RecordType::Control(2)).map_or(0, |t| t.records);
        assert_eq!(growth.elections.len() as u64, elections, "{sample}");
    }
}
