//! What the rules report for the cases and samples. Their READMEs describe the inputs.

use super::reported_objects;
use kraftlens::internal::diagnosis::rule_runner::{AuditOptions, audit};
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions};
use std::path::Path;
use std::sync::Arc;

/// A directory, and the objects that each rule reports there. An empty list means that the rule
/// reports nothing.
type Expectation = (&'static str, &'static [(&'static str, &'static [&'static str])]);

const EXPECTED: &[Expectation] = &[
    (
        "tests/data/cases/partitions/elr-cleared/after-both",
        &[("elr-min-isr", &["config min.insync.replicas of broker 0: 1 cluster-wide default 2"])],
    ),
    (
        "tests/data/cases/configs/static-default-and-override",
        &[
            ("static-config-drift", &[]),
            ("static-config-by-release", &[]),
            (
                "shadowed-static-config",
                &["static config num.io.threads of broker 1: 2 default 4 2026-01-01 00:00:04"],
            ),
        ],
    ),
    (
        "tests/data/cases/records/acls-and-every-type/acls",
        &[
            ("permissive-acl", &[]),
            ("shadowed-acl", &[]),
            ("dangling-acl", &[]),
            ("unmatched-acl-host", &[]),
        ],
    ),
    (
        "tests/data/cases/records/acls-and-every-type/every-type",
        &[("unsupported-feature", &[]), ("producer-ids", &[])],
    ),
    (
        "tests/data/cases/security/tokens-and-secrets",
        &[
            (
                "token-expired-at-creation",
                &["token tok-b: 2026-01-01 01:00:00 2026-01-01 00:00:00"],
            ),
            ("dropped-config", &["config remote.store.password of topic orders:"]),
        ],
    ),
    (
        "tests/data/cases/segments/idle-log-of-no-ops",
        &[("missing-snapshot", &[]), ("fast-growth", &[]), ("no-controller-activity", &[])],
    ),
    (
        "tests/data/cases/migration/waits-to-begin",
        &[(
            "migration-pending",
            &["ZooKeeper migration: PRE_MIGRATION 2026-01-01 00:00:00 3s 750ms 7"],
        )],
    ),
    (
        "tests/data/cases/migration/broker-left-in-zookeeper-mode",
        &[("zk-broker-after-migration", &["broker 2: 2026-01-01 00:00:00 2026-01-01 00:00:02"])],
    ),
    (
        "sample-snapshots/marked-controllers/bare-mark",
        &[(
            "decommissioned-controller",
            &["controller 3000: decommissioned 2026-01-01 00:00:05 4.1-IV0"],
        )],
    ),
    (
        "sample-snapshots/marked-controllers/option-a",
        &[
            ("open-ranges", &[]),
            (
                "decommissioned-controller",
                &["controller 3000: decommissioned 2026-01-01 00:00:05 4.1-IV0"],
            ),
        ],
    ),
    ("sample-snapshots/marked-controllers/option-a-and-g", &[("open-ranges", &[])]),
    (
        "sample-snapshots/marked-controllers/static-quorum-log",
        &[
            (
                "decommissioned-static-voter",
                &["controller 3003: decommissioned 2026-01-01 00:00:01 3002 2 static voter"],
            ),
            ("returned-controller", &[]),
            ("decommissioned-leader", &[]),
        ],
    ),
    (
        "sample-snapshots/static-configs",
        &[
            (
                "static-config-drift",
                &[
                    "static config background.threads of broker 2: 5 3 10",
                    "static config num.network.threads of broker 3: 6 3 3",
                ],
            ),
            (
                "shadowed-static-config",
                &[
                    "static config min.insync.replicas of broker 4: 1 default 2 2026-01-01 00:00:07",
                    "static config num.io.threads of broker 3: 4 dynamic 16 2026-01-01 00:00:07",
                ],
            ),
            ("client-push-policy", &["broker 4: org.example.PolicyÜ 3"]),
            ("client-push-size", &["broker 1: 65536 131072 2"]),
            ("no-static-configs", &["broker 5: metadata.version 4.5-IV0 34"]),
            ("orphan-broker-config", &["config num.io.threads of broker 9: 9"]),
        ],
    ),
];

#[test]
fn rules_match_expectations_of_cases_and_samples() {
    let mut wrong = String::new();
    for (dir, rules) in EXPECTED {
        let options = LogOptions { base: BaseSnapshot::Earliest, ..LogOptions::default() };
        let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join(dir);
        let log = Arc::new(Log::open(&dir, &options).unwrap());
        let audit = audit(&log, &AuditOptions::default());
        for (rule, expected) in *rules {
            let found = reported_objects(rule, &audit);
            if found != *expected {
                wrong += &format!("{}: {rule} reports {found:#?}\n", dir.display());
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}
