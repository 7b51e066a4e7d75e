//! Bundles with equal logs share one in memory, and that changes no answer.

use super::*;
use kraftlens::internal::evidence::collect_sharing_logs;
use kraftlens::internal::log::BaseSnapshot;

fn problem_codes(evidence: &Evidence) -> Vec<Code> {
    let options = kraftlens::internal::diagnosis::DiagnoseOptions {
        is_only_for_plan: true,
        ..Default::default()
    };
    let answer =
        kraftlens::internal::plan::assess(evidence.clusters[0].clone(), &options, &()).unwrap();
    let causes = answer.diagnosis.actionable_causes();
    causes.flat_map(|cause| cause.problems()).map(|problem| problem.code).collect()
}

/// The nodes that have the segments of another. Also compares the repair with one from directories.
fn sharing_nodes(drill: &Drill) -> Vec<i32> {
    let bundles = drill.bundles();
    let evidence = collect_sharing_logs(&[bundles.path().into()], &[], &LogOptions::default());
    let recovery = recover(&evidence, &Evidence::default(), &none()).unwrap();
    let expected = drill.recover(&none());
    assert_eq!(recovery.plan.id(), expected.plan.id());
    assert_eq!(recovery.simpler_repair(&evidence), expected.simpler_repair(&drill.evidence()));
    assert_eq!(problem_codes(&evidence), problem_codes(&drill.evidence()));

    let mut sharing = Vec::new();
    for node in &evidence.clusters[0].nodes {
        if node.log.segments().iter().any(|file| !file.path.starts_with(node.path())) {
            let reread = node.log.reopen(None, BaseSnapshot::Newest).unwrap();
            assert_eq!(reread.end_offset(), node.log.end_offset());
            sharing.push(node.id().unwrap().0);
        }
    }
    sharing
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn only_intact_logs_of_brokers_with_the_same_end_are_shared() {
    let drill = Drill::new("old-backup");
    assert_eq!(sharing_nodes(&drill), [5, 6]);

    let change = crate::support::builder::config(2, "orders", "segment.ms", Some("600000"));
    drill.append("broker-6", &[change]);
    assert_eq!(sharing_nodes(&drill), [5]);

    drill.edit("broker-5/data/__cluster_metadata-0/quorum-state", |_| String::new());
    assert_eq!(sharing_nodes(&drill), [0; 0]);
}
