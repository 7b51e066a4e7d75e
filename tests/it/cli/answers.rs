//! The complete answers of `info` and `audit` at 80 columns, so that a change of wording or layout
//! shows up in review.

use kraftlens::internal::cli::run_in_process;

/// Relative to the package root, where tests run, so that the answers are the same everywhere.
const PATHS: [&str; 40] = [
    "sample-snapshots/demo",
    "sample-snapshots/broken",
    "sample-snapshots/kafka-4.4.0-dynamic",
    "sample-snapshots/static-configs",
    "tests/cases/brokers/advertise-localhost/localhost",
    "tests/cases/brokers/cluster-stopped/three-nodes-stopped",
    "tests/cases/brokers/gone-but-registered",
    "tests/cases/brokers/never-comes-up/dies-at-once",
    "tests/cases/brokers/retired-with-their-partitions/not-moved",
    "tests/cases/brokers/unfinished-shutdown/killed-while-stopping",
    "tests/cases/configs/values-that-brokers-ignore",
    "tests/cases/copies/all-lack-the-same-end",
    "tests/cases/copies/node-reformatted",
    "tests/cases/copies/two-histories",
    "tests/cases/disks/identity-mismatch",
    "tests/cases/disks/in-the-wrong-machines",
    "tests/cases/disks/largest-loss-comes-first/no-log-files",
    "tests/cases/disks/metadata-log-missing/just-formatted",
    "tests/cases/disks/partition-without-topic-id",
    "tests/cases/disks/topic-deleted-while-broker-down/deleted-meanwhile",
    "tests/cases/elections/authorizer-refuses-votes",
    "tests/cases/elections/majority-stopped/left-running",
    "tests/cases/elections/started-but-never-elected/no-leader",
    "tests/cases/migration/broker-left-in-zookeeper-mode",
    "tests/cases/migration/waits-to-begin",
    "tests/cases/partitions/min-isr-above-replicas/two-are-down",
    "tests/cases/partitions/offline",
    "tests/cases/partitions/stalled-reassignment/old-replica-in-sync",
    "tests/cases/quorum/empty-disk-beside-a-lagging-one",
    "tests/cases/quorum/one-voter-left-of-three",
    "tests/cases/quorum/only-controller-lost-its-disk/wiped",
    "tests/cases/quorum/voter-hostnames-changed/controller-1",
    "tests/cases/records/one-unknown-record/unknown-type",
    "tests/cases/security/bootstrap-user-never-created/user-never-created",
    "tests/cases/segments/half-written-last-batch/a",
    "tests/cases/segments/log-end-missing/end-is-missing",
    "tests/cases/segments/zero-tail/a",
    "tests/cases/snapshots/ahead-of-the-log/only-voter",
    "tests/cases/snapshots/topic-missing/topic-lost",
    "tests/cases/upgrades/blocked-by-old-controllers",
];

/// What a terminal of 80 columns shows.
fn on_screen(args: &[&str]) -> String {
    let (_, out, err) = run_in_process(args, true);
    String::from_utf8([out, err].concat()).unwrap()
}

#[test]
fn info_and_audit_read_as_reviewed() {
    for path in PATHS {
        let mut text = String::new();
        for command in ["info", "audit"] {
            text += &format!("$ kraftlens {command} {path}\n{}\n", on_screen(&[command, path]));
        }

        let name = path.trim_start_matches("tests/cases/").replace(['/', '.'], "_");
        insta::with_settings!({ prepend_module_to_snapshot => false, omit_expression => true }, {
            insta::assert_snapshot!(name, text);
        });
    }
}
