//! The facts that findings hold, their subjects, and the fixes and steps that follow from them.

mod histories;
#[cfg(feature = "cli")]
mod log_dirs;
#[cfg(feature = "cli")]
mod partition_dirs;
#[cfg(feature = "cli")]
mod quorum;

use crate::assessed::{assess_changed, assess_path, assess_paths, describe, find, finding, ids};
use crate::support::case;
use kraftlens::internal::base::ids::{NodeId, Offset};
use kraftlens::internal::base::problem::SubjectId;
use kraftlens::internal::diagnosis::findings::{FormerTopic, OrphanReason};
use kraftlens::internal::plan::{Action, Condition, FileEdit, Safety};
use kraftlens::internal::predict::{UnknownReason, Verdict};
use std::fs;

#[test]
fn records_at_risk_have_their_offsets_holders_and_objects() {
    let answer = assess_path(&case("quorum/empty-disk-beside-a-lagging-one"));
    let risk = finding!(answer, RecordsAtRisk);
    assert_eq!((risk.first, risk.last), (Offset(640), Offset(899)));
    assert_eq!(ids(&answer.cluster, &risk.nodes), [3, 2]);
    assert_eq!(ids(&answer.cluster, &risk.holders), [1]);
    assert!(risk.objects.iter().any(|object| object.as_topic() == Some("payments")), "{risk:?}");
    assert_eq!(answer.diagnosis.causes[0].node_ids(&answer.cluster), [NodeId(2), NodeId(3)]);

    // The files as they are, and after the steps, are two questions.
    assert_eq!(answer.diagnosis.verdict, Verdict::LosesMetadata);
    assert_eq!(answer.plan.safety_of_given_nodes(), Safety::Safe);
}

#[test]
fn stuck_follower_is_a_subject_with_its_last_offset() {
    let dir = case("copies/same-records-other-batches");
    let answer = assess_paths(&[dir.join("n1"), dir.join("n3")]);
    assert_eq!(finding!(answer, LogEndsInsideBatch).last, Offset(243));

    let subjects = &find(&answer, "log-ends-inside-batch").unwrap().subjects.listed;
    let found: Vec<_> = subjects.iter().map(|subject| (&subject.id, subject.event)).collect();
    assert_eq!(found, [(&SubjectId::Node(NodeId(3)), Some(Offset(243)))]);
}

#[test]
fn consequence_names_its_partition() {
    let answer = assess_path(&case("partitions/min-isr-above-replicas/two-are-down"));
    let down = find(&answer, "broker-down").unwrap();
    assert_eq!(down.consequences[0].first_partition.as_deref(), Some("orders-0"));
}

#[test]
fn directory_of_a_recreated_topic_has_both_records() {
    let answer = assess_changed(&case("disks/partitions-differ-from-metadata/data"), |copy| {
        let intact = assess_path(copy);
        let orphans = intact.diagnosis.causes.iter().flat_map(|cause| cause.problems());
        for orphan in orphans.filter(|it| it.code.as_str() == "orphan-directory") {
            if orphan.conflict.is_none() {
                fs::remove_dir_all(orphan.location.file.as_ref().unwrap()).unwrap();
            }
        }
    });

    let reason = &finding!(answer, OrphanDirectory).reason;
    let OrphanReason::RecreatedTopic { former: FormerTopic::Deleted(_, deleted), created, .. } =
        reason
    else {
        panic!("{reason:?}");
    };
    assert_eq!(deleted.as_ref().unwrap().offset, Offset(20));
    assert_eq!(created.as_ref().unwrap().offset, Offset(21));
}

#[test]
fn lost_voter_is_replaced_between_a_backup_and_a_wait() {
    let answer = assess_path(&case("quorum/one-voter-left-of-three"));
    let votes = finding!(answer, TooFewVoters);
    assert_eq!((votes.votes, votes.majority, votes.has_newcomer), (1, 2, true));
    assert_eq!(answer.diagnosis.verdict, Verdict::Unknown(UnknownReason::AbsentVoters));

    let steps = &answer.plan.steps;
    let actions: Vec<&Action> = steps.iter().map(|step| &step.action).collect();
    let is_in_order = matches!(
        actions[..],
        [
            Action::AuditWithVoters { .. },
            Action::Backup { .. },
            Action::AuditWithBrokers { .. },
            Action::Fix { .. },
            Action::Fix { .. },
            Action::ReplaceVoter { voter: NodeId(2), directory_id: Some(_), .. },
            Action::WaitForLeader { offset: Offset(149), .. },
            ..,
        ]
    );
    assert!(is_in_order, "{}", describe(&answer));
    let starts_the_stopped_brokers = actions[7..].iter().any(|action| {
        matches!(action, Action::Fix { fix, .. } if fix.nodes_to_start() == [11, 12, 13].map(NodeId))
    });
    assert!(starts_the_stopped_brokers, "{}", describe(&answer));
    assert!(
        steps[3..].iter().all(|step| matches!(step.only_if, Some(Condition::VotersLost { .. })))
    );
}

/// A format script with Windows line endings leaves one, and Kafka runs with it.
#[test]
fn step_that_writes_meta_properties_escapes_a_carriage_return() {
    let answer = assess_changed(&case("quorum/empty-disk-beside-a-lagging-one"), |copy| {
        for node in ["controller-1", "controller-2", "controller-3"] {
            let path = copy.join(node).join("meta.properties");
            let text = fs::read_to_string(&path).unwrap();
            let id = text.lines().find(|line| line.starts_with("cluster.id=")).unwrap();
            let wanted =
                if node == "controller-3" { "cluster.id=x".into() } else { format!("{id}\\r") };
            fs::write(&path, text.replace(id, &wanted)).unwrap();
        }
    });

    let lines = answer.plan.steps.iter().find_map(|step| match &step.action {
        Action::Edit { edit: FileEdit::WriteMetaProperties { lines, .. }, .. } => Some(lines),
        _ => None,
    });
    let lines = lines.unwrap_or_else(|| panic!("{}", describe(&answer)));
    assert!(lines[1].starts_with("cluster.id=") && lines[1].ends_with("\\r"), "{lines:?}");
}
