//! What looks like a disaster and is none, in other shapes than those of the cases.

use crate::assessed::{assess_path, describe};
use crate::recover::Drill;
use crate::support::builder::{LogBuilder, WRITE_TIME, config, feature};
use crate::support::{case, copy_dir};
use kraftlens::Code;
use kraftlens::internal::plan::Safety;
use kraftlens::internal::record::record;
use std::fs;

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn histories_with_equal_states_are_no_split_brain() {
    let set = |value| config(2, "orders", "retention.ms", Some(value));
    for (last_value, is_split) in [("9000000000", false), ("8000000000", true)] {
        for has_common_end in [true, false] {
            let drill = Drill::healthy();
            for node in ["controller-1", "controller-2", "broker"] {
                drill.append(node, &[set("1000000000"), set("9000000000")]);
            }
            drill.append("controller-3", &[set("2000000000"), set(last_value)]);
            if has_common_end {
                drill.append("", &[record("NoOpRecord", 0)]);
            }

            let answer = assess_path(drill.root());
            let context = describe(&answer);
            assert_eq!(answer.diagnosis.has_code(Code::SplitBrain), is_split, "{context}");
            if !is_split {
                // Raft only replaces the end of a log, so logs that agree again were altered.
                let has_code = |code| answer.diagnosis.has_code(code);
                assert_eq!(has_code(Code::Contradiction), has_common_end, "{context}");
            }
            let is_harmless = !is_split && !has_common_end;
            assert_eq!(answer.diagnosis.has_code(Code::HarmlessFork), is_harmless, "{context}");
            assert_eq!(
                answer.plan.safety_of_given_nodes() == Safety::DoNotStart,
                is_split,
                "{context}"
            );
        }
    }
}

/// A broker in migration mode has a copy of the metadata log beside its partitions.
#[test]
fn partitions_are_no_strays_before_the_migration() {
    const NONE: i8 = 0;
    const PRE_MIGRATION: i8 = 2;
    for state in [PRE_MIGRATION, NONE] {
        let temp = tempfile::tempdir().unwrap();
        copy_dir(&case("migration/controller-with-broker-id/disk-of-broker-2"), temp.path());
        fs::write(temp.path().join("meta.properties"), "version=1\nnode.id=2\ncluster.id=c\n")
            .unwrap();
        let migration = record("ZkMigrationStateRecord", 0).set("ZkMigrationState", state);
        let mut log = LogBuilder::default();
        log.append(WRITE_TIME, &[feature("metadata.version", 21), migration]);
        log.write(&temp.path().join("__cluster_metadata-0"));

        let answer = assess_path(temp.path());
        let is_kept = answer.diagnosis.outcome.loss.replicas.is_empty();
        assert_eq!(is_kept, state == PRE_MIGRATION, "{}", describe(&answer));
    }
}

#[test]
fn static_voters_count_in_the_file_of_any_node() {
    for node in ["controller-1", "controller-3"] {
        let drill = Drill::healthy();
        drill.edit(&format!("{node}/server.properties"), |text| {
            text + "\ncontroller.quorum.voters=1@a:1,2@b:1,3@c:1\n"
        });
        assert!(crate::assessed::find(&assess_path(drill.root()), "static-voters").is_some());
    }
}

#[test]
fn verify_fails_on_a_voter_that_lists_only_itself() {
    let drill = Drill::new("majority-lost-static");
    let node = drill.path("controller-1");
    let status = || crate::cli::kraftlens(["verify", crate::cli::arg(&node)]).status;
    assert_eq!(status(), 0);

    drill.edit("controller-1/server.properties", |text| {
        text + "\ncontroller.quorum.voters=1@controller-1.example:9301\n"
    });
    assert_eq!(status(), 1);
}
