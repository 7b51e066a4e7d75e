//! The complete answers of the checks at 80 columns, so that a change of wording or layout
//! shows up in review.

use crate::support::sweep;
use kraftlens::internal::cli::run_in_process;

/// Relative to the package root, where tests run, so that the answers are the same everywhere.
const PATHS: [&str; 40] = [
    "sample-snapshots/demo",
    "sample-snapshots/broken",
    "sample-snapshots/kafka-4.4.0-dynamic",
    "sample-snapshots/static-configs",
    "tests/data/cases/brokers/advertise-localhost/localhost",
    "tests/data/cases/brokers/cluster-stopped/three-nodes-stopped",
    "tests/data/cases/brokers/gone-but-registered",
    "tests/data/cases/brokers/never-comes-up/dies-at-once",
    "tests/data/cases/brokers/retired-with-their-partitions/not-moved",
    "tests/data/cases/brokers/unfinished-shutdown/killed-while-stopping",
    "tests/data/cases/configs/values-that-brokers-ignore",
    "tests/data/cases/copies/all-lack-the-same-end",
    "tests/data/cases/copies/node-reformatted",
    "tests/data/cases/copies/two-histories",
    "tests/data/cases/disks/identity-mismatch",
    "tests/data/cases/disks/in-the-wrong-machines",
    "tests/data/cases/disks/largest-loss-comes-first/no-log-files",
    "tests/data/cases/disks/metadata-log-missing/just-formatted",
    "tests/data/cases/disks/partition-without-topic-id",
    "tests/data/cases/disks/topic-deleted-while-broker-down/deleted-meanwhile",
    "tests/data/cases/elections/authorizer-refuses-votes",
    "tests/data/cases/elections/majority-stopped/left-running",
    "tests/data/cases/elections/started-but-never-elected/no-leader",
    "tests/data/cases/migration/broker-left-in-zookeeper-mode",
    "tests/data/cases/migration/waits-to-begin",
    "tests/data/cases/partitions/min-isr-above-replicas/two-are-down",
    "tests/data/cases/partitions/offline",
    "tests/data/cases/partitions/stalled-reassignment/old-replica-in-sync",
    "tests/data/cases/quorum/empty-disk-beside-a-lagging-one",
    "tests/data/cases/quorum/one-voter-left-of-three",
    "tests/data/cases/quorum/only-controller-lost-its-disk/wiped",
    "tests/data/cases/quorum/voter-hostnames-changed/controller-1",
    "tests/data/cases/records/one-unknown-record/unknown-type",
    "tests/data/cases/security/bootstrap-user-never-created/user-never-created",
    "tests/data/cases/segments/half-written-last-batch/a",
    "tests/data/cases/segments/log-end-missing/end-is-missing",
    "tests/data/cases/segments/zero-tail/a",
    "tests/data/cases/snapshots/ahead-of-the-log/only-voter",
    "tests/data/cases/snapshots/topic-missing/topic-lost",
    "tests/data/cases/upgrades/blocked-by-old-controllers",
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

        let name = path.trim_start_matches("tests/data/cases/").replace(['/', '.'], "_");
        insta::with_settings!({ prepend_module_to_snapshot => false, omit_expression => true }, {
            insta::assert_snapshot!(name, text);
        });
    }
}

#[test]
fn other_checks_read_as_reviewed() {
    let mut text = String::new();
    for line in [
        "verify sample-snapshots/demo",
        "verify sample-snapshots/broken",
        "verify tests/data/cases/disks/identity-mismatch",
        "verify sample-snapshots/kafka-4.4.0-dynamic -v",
        "verify tests/data/cases/disks/in-the-wrong-machines",
        "whatif sample-snapshots/demo 1,3",
        "preflight sample-snapshots/demo 4.5",
        "audit sample-snapshots/demo -v --only draft-version,decommissioned-controller",
        "list sample-snapshots/demo problems --count-by severity",
        "diff sample-snapshots/aged/kept --from 03:32:50 --only settings",
    ] {
        let answer = on_screen(&Vec::from_iter(line.split(' ')));
        text += &format!("$ kraftlens {line}\n{answer}\n");
    }
    insta::assert_snapshot!(text);
}

#[test]
fn stderr_has_only_what_the_answer_lacks() {
    let cases = [
        ("diff DEMO DEMO", true),
        ("list DEMO brokers", true),
        ("info DEMO --at -2h", true),
        ("cat DEMO orders --at -2h", true),
        ("whatif DEMO 1", true),
        ("list DEMO brokers --at -2h", false),
        ("whatif DEMO 1 -o json", false),
        ("records DEMO --from 484200", false),
    ];
    for (line, is_silent) in sweep::one_in(4, cases) {
        let ran = super::kraftlens(line.replace("DEMO", PATHS[0]).split(' '));
        assert!(ran.status < 2, "{line}: {}", ran.err);
        assert_eq!(ran.err.is_empty(), is_silent, "{line}: {}", ran.err);
    }
}
