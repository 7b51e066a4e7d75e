//! Losses that Kafka does not report: a hole in a segment, an old disk, a broker that was
//! unregistered. The clusters are those of `tests/data/chaos/silent-losses.tar.zst`.

use super::*;
use crate::assessed::{assess_only, assess_path, codes, describe, edits, starts};
use crate::cli::{arg, kraftlens};
use crate::predict::outcome::paste_steps;
use crate::support::copy_dir;
use kraftlens::Timestamp;
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::plan::RecoverArgument;
use kraftlens::internal::plan::{Action, Assessment, FileEdit, Safety};
use kraftlens::internal::predict::{UnknownReason, Verdict, first_topic_to_expire, verdict};
use kraftlens::internal::recover::Certainty;
use std::os::unix::fs::FileExt as _;

const BIG_SEGMENT: &str = "data/big-0/00000000000000000000.log";

pub(crate) fn saved(name: &str) -> Drill {
    let archive = if name.starts_with("busy") { "incident-moments" } else { "silent-losses" };
    let archive = project().join(format!("tests/data/chaos/{archive}.tar.zst"));
    let unpacked = tempfile::tempdir().unwrap();

    // A drill's nodes are directly in its directory, which is still empty.
    let drill = Drill(tempfile::tempdir().unwrap());
    fs::rename(crate::support::unpack(&archive, name, unpacked.path()), drill.root()).unwrap();
    drill
}

fn replace_nodes(drill: &Drill, from: &Drill, names: &[&str]) {
    for name in names {
        drill.remove(name);
        copy_dir(&from.path(name), &drill.path(name));
    }
}

fn open_big_segment(drill: &Drill, broker: &str) -> fs::File {
    fs::File::options().write(true).open(drill.path(broker).join(BIG_SEGMENT)).unwrap()
}

/// Kafka 4.4.0 kept only the 204 messages before this page, when broker 6 was elected.
fn with_hole() -> Drill {
    let drill = saved("solo/killed");
    open_big_segment(&drill, "broker-6").write_all_at(&[0; 4096], 40_960).unwrap();
    drill
}

fn assess_with_limit(drill: &Drill, unflushed_bytes_limit: u64) -> Assessment {
    let mut options = LogOptions::default();
    options.internal.unflushed_bytes_limit = Some(unflushed_bytes_limit);
    assess_only(collect(&[drill.root().into()], &[], &options), &DiagnoseOptions::default())
}

/// The partitions whose end is unknown, and the number of messages that are gone or at risk.
fn losses(answer: &Assessment) -> (Vec<&str>, u64) {
    let all = &answer.diagnosis.outcome.loss.messages;
    let unknown = all.iter().filter(|loss| !loss.is_end_known).map(|loss| &*loss.partition);
    (unknown.collect(), all.iter().map(|loss| loss.gone.union(&loss.at_risk).count()).sum())
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn hole_in_an_unflushed_segment_is_found_without_deep() {
    let whole = assess_path(saved("solo/killed").root());
    assert!(verdict(&whole.diagnosis.outcome).loses_nothing());
    assert!(codes(&whole).is_empty());

    let drill = with_hole();
    let answer = assess_path(drill.root());
    assert_eq!(codes(&answer), ["corrupt-replica"]);
    assert_eq!(losses(&answer).1, 1500 - 204);
    assert!(answer.plan.steps.iter().all(|step| step.action != Action::VerifyDeep));
    assert_eq!(losses(&assess_path(drill.bundles().path())).1, 1500 - 204);

    paste_steps(&answer);
    assert!(codes(&assess_path(drill.root())).is_empty());
}

#[test]
fn partition_that_cannot_be_read_after_a_crash_is_unchecked() {
    for linked in ["big-0", "big-0/leader-epoch-checkpoint"] {
        let drill = with_hole();
        let path = drill.path("broker-6/data").join(linked);
        let outside = tempfile::tempdir().unwrap();
        fs::rename(&path, outside.path().join("target")).unwrap();
        std::os::unix::fs::symlink(outside.path().join("target"), &path).unwrap();

        let answer = assess_path(drill.root());
        let unreadable = answer.cluster.unchecked_data().unwrap().unreadable_dirs;
        assert_eq!(unreadable, [drill.path("broker-6/data/big-0")]);
        assert_eq!(answer.diagnosis.verdict, Verdict::Unknown(UnknownReason::UncheckedData));
        assert_eq!(kraftlens(["verify", "--deep", arg(drill.root())]).status, 2);

        // After a clean shutdown, Kafka does not check it either.
        fs::write(drill.path("broker-6/data/.kafka_cleanshutdown"), "").unwrap();
        assert_eq!(assess_path(drill.root()).cluster.unchecked_data(), None);
    }
}

#[test]
fn only_segments_that_kafka_checks_count() {
    let drill = saved("solo/killed");
    let size = drill.path("broker-6").join(BIG_SEGMENT).metadata().unwrap().len();
    let unchecked = || assess_with_limit(&drill, 0).cluster.unchecked_data().map(|it| it.bytes);
    assert_eq!(unchecked(), Some(3 * size));
    assert_eq!(assess_with_limit(&drill, 3 * size + 1).cluster.unchecked_data(), None);

    fs::write(drill.path("broker-4/data/.kafka_cleanshutdown"), "").unwrap();
    assert_eq!(unchecked(), Some(2 * size));

    // A new segment alone does not prove that the old one was flushed.
    fs::write(drill.path("broker-5/data/big-0").join(writer::segment_name(Offset(1500))), "")
        .unwrap();
    let recovery_points = drill.path("broker-5/data/recovery-point-offset-checkpoint");
    fs::write(&recovery_points, "0\n1\nbig 0 1499\n").unwrap();
    assert_eq!(unchecked(), Some(2 * size));
    fs::write(&recovery_points, "0\n1\nbig 0 1500\n").unwrap();
    assert_eq!(unchecked(), Some(size));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn too_much_unflushed_data_leaves_the_verdict_unknown() {
    let drill = with_hole();
    // Sparse, like a preallocated segment.
    open_big_segment(&drill, "broker-4").set_len(1 << 30).unwrap();

    let answer = assess_path(drill.root());
    assert_eq!(verdict(&answer.diagnosis.outcome), Verdict::Unknown(UnknownReason::UncheckedData));
    let verify = kraftlens(["verify", arg(drill.root())]);
    assert_eq!(verify.status, 2);
    insta::assert_snapshot!(verify.out.lines().take(2).collect::<Vec<_>>().join("\n"), @r"
    Brokers 4, 5 and 6 did not shut down cleanly, and 1.0 GiB of their data was not checked.
    If a machine crashed or lost power, run this again with --deep before you start them.
    ");
    for command in ["info", "audit"] {
        let output = kraftlens([command, arg(drill.root())]);
        assert_eq!(output.status, 0);
        assert_eq!(output.out.lines().next(), verify.out.lines().next());
    }

    // Each bundle adds up only its own node.
    let bundles = collect(&[drill.bundles().path().into()], &[], &LogOptions::default());
    let recovery = recover(&bundles, &Evidence::default(), &none()).unwrap();
    let unchecked = subjects(&recovery, NoteCode::UncheckedData);
    assert!(matches!(unchecked[..], [path] if path.contains("broker-4")), "{unchecked:?}");
}

#[test]
fn unchecked_replica_is_verified_before_it_is_copied() {
    let drill = saved("solo/killed");
    drill.remove("broker-6/data/big-0");

    let answer = assess_with_limit(&drill, 0);
    let actions: Vec<&Action> = answer.plan.steps.iter().map(|step| &step.action).collect();
    let copy = actions.iter().position(|action| matches!(action, Action::Edit { .. })).unwrap();
    assert_eq!(actions[copy - 1], &Action::VerifyDeep);
    assert_eq!(answer.plan.safety_of_given_nodes(), Safety::Unknown);
}

#[test]
fn recovery_does_not_choose_a_leader_with_a_hole() {
    let drill = saved("solo/killed");
    // It is the preferred leader.
    open_big_segment(&drill, "broker-4").write_all_at(&[0; 4096], 40_960).unwrap();

    let recovery = drill.recover(&none());
    assert!(!recovery.may_have_losses());
    assert_eq!(assignment(&repaired(&recovery), "big", 0).1, [5, 6]);
    drill.apply(&recovery.plan);
}

#[test]
fn loss_that_one_problem_has_counted_is_not_listed_again() {
    let drill = saved("solo/killed");
    replace_nodes(&drill, &saved("solo/earlier"), &["broker-4"]);

    let page = kraftlens(["audit", arg(drill.root())]).out;
    assert!(page.contains("error[outdated-disk]"), "{page}");
    assert_eq!(page.matches("could lose").count(), 1, "{page}");
    let page = kraftlens(["audit", arg(drill.root()), "-v"]).out;
    assert!(page.contains("On startup, you could lose:"), "{page}");
}

#[test]
fn only_replica_on_an_old_disk_is_in_doubt() {
    for (broker, in_doubt) in [("broker-4", &["solo-0"][..]), ("broker-5", &[])] {
        let drill = saved("solo/killed");
        replace_nodes(&drill, &saved("solo/earlier"), &[broker]);
        assert_eq!(losses(&assess_path(drill.root())).0, in_doubt);

        let recovery = drill.recover(&none());
        let items = recovery.notes.iter().flat_map(|note| &note.items);
        let unknown = items.filter(|item| item.certainty == Some(Certainty::Unknown));
        let names: Vec<_> = unknown.map(|item| item.subject.replace("partition:", "")).collect();
        assert_eq!(names, in_doubt);
    }
}

/// Kafka 4.4.0 lost 10 messages of events-0, which only broker 4 had.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn eligible_replica_shows_the_age_of_its_disk() {
    let drill = saved("busy/offline");
    assert_eq!(losses(&assess_path(drill.root())).0, [""; 0]);
    replace_nodes(&drill, &saved("busy/shrunk"), &["broker-4"]);
    assert!(losses(&assess_path(drill.root())).0.contains(&"events-0"));
}

#[test]
fn disk_whose_checkpoint_knows_of_a_lost_tail_is_not_old() {
    let drill = saved("solo/killed");
    open_big_segment(&drill, "broker-4").set_len(0).unwrap();
    let answer = assess_path(drill.root());
    assert_eq!(losses(&answer), (vec![], 1500));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn newer_backup_is_restored_or_named() {
    let current = saved("solo/killed");
    for brokers in [&["broker-4"][..], &["broker-4", "broker-5", "broker-6"]] {
        let drill = saved("solo/killed");
        replace_nodes(&drill, &saved("solo/earlier"), brokers);
        let backups: Vec<PathBuf> = brokers.iter().map(|name| current.path(name)).collect();
        let backups = collect(&backups, &[], &LogOptions::default());
        let recovery = recover(&drill.evidence(), &backups, &none()).unwrap();
        assert!(subjects(&recovery, NoteCode::OnlyInBackup).contains(&"partition:solo-0"));

        for name in brokers {
            copy_dir(&current.path(name), &drill.path("backup").join(name));
        }
        let answer = assess_path(drill.root());
        assert_eq!(codes(&answer), ["outdated-disk"]);
        let partitions = &answer.diagnosis.outcome.partitions;
        let solo = partitions.iter().find(|partition| partition.topic == "solo").unwrap();
        assert_eq!(solo.gone.count(), 20);
        assert!(matches!(edits(&answer)[0], (4, FileEdit::RestoreLogDir { .. })));
        assert!(
            answer.plan.loss.is_empty() && !starts(&answer).is_empty(),
            "{}",
            describe(&answer)
        );

        paste_steps(&answer);
        for name in brokers {
            let files = |root: &Drill| {
                Vec::from_iter(contents(&root.path(name)).into_values().map(|it| it.3))
            };
            assert!(files(&drill) == files(&current), "{name}");
        }
    }
}

#[test]
fn backup_that_lacks_a_replica_does_not_replace_its_disk() {
    let drill = saved("solo/killed");
    copy_dir(&drill.path("broker-4"), &drill.path("backup/broker-4"));
    replace_nodes(&drill, &saved("solo/earlier"), &["broker-4"]);
    drill.remove("backup/broker-4/data/solo-0");

    let answer = assess_path(drill.root());
    assert!(edits(&answer).is_empty() && starts(&answer).is_empty(), "{}", describe(&answer));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn bundle_proves_a_loss_but_has_no_messages() {
    let drill = saved("solo/killed");
    let bundles = drill.bundles();
    replace_nodes(&drill, &saved("solo/earlier"), &["broker-4"]);

    let backups = collect(&[bundles.path().join("broker-4.tar.gz")], &[], &LogOptions::default());
    let recovery = recover(&drill.evidence(), &backups, &none()).unwrap();
    assert_eq!(subjects(&recovery, NoteCode::ShortLog), ["partition:solo-0"]);
    assert_eq!(subjects(&recovery, NoteCode::OnlyInBackup), [""; 0]);
}

#[test]
fn older_backup_beside_a_current_disk_changes_nothing() {
    let drill = saved("solo/killed");
    copy_dir(saved("solo/earlier").root(), &drill.path("backup"));
    assert!(codes(&assess_path(drill.root())).is_empty());
}

#[test]
fn unregistered_broker_would_register_again() {
    let drill = saved("busy/offline");
    replace_nodes(
        &drill,
        &saved("unregistered"),
        &["controller-1", "controller-2", "controller-3"],
    );
    let erases_messages = || {
        let answer = assess_path(drill.root());
        let mut replicas = answer.diagnosis.outcome.incomplete_replicas();
        replicas.any(|(_, replica)| replica.broker == 4 && replica.makes_start_unsafe())
    };
    assert!(!erases_messages());

    // Its metadata is on another disk, which stays.
    let identity = fs::read_to_string(drill.path("broker-4/data/meta.properties")).unwrap();
    let (before, old_id) = identity.split_once("directory.id=").unwrap();
    drill.remove("broker-4/data");
    fs::create_dir(drill.path("broker-4/data")).unwrap();
    let identity = format!("{before}directory.id=AAAAbmV3LWRpc2stbmV3LQ{}", &old_id[22..]);
    fs::write(drill.path("broker-4/data/meta.properties"), identity).unwrap();
    assert!(erases_messages());
}

#[test]
fn unclean_elections_on_any_voter_count() {
    let drill = saved("busy/offline");
    // Only the topic alerts has unclean elections by itself.
    assert_eq!(starts(&assess_path(drill.root())).last().unwrap(), &[6]);

    drill.edit("controller-3/server.properties", |text| {
        text + "unclean.leader.election.enable=true\n"
    });
    let answer = assess_path(drill.root());
    assert_eq!(starts(&answer), [vec![1, 2, 3, 4, 7], vec![5, 6]], "{}", describe(&answer));
}

#[test]
fn lagging_broker_casts_no_doubt_on_a_current_replica() {
    let drill = saved("busy/lagging");
    for dir in subdirs(&drill.path("broker-7/data")) {
        fs::remove_dir_all(dir).unwrap();
    }
    assert_eq!(subjects(&drill.recover(&none()), NoteCode::LastReplica), [""; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn either_side_of_a_split_brain_can_be_pasted() {
    let drill = Drill::new("split-brain");
    let mut sources = Vec::new();
    for step in assess_path(drill.root()).plan.steps {
        if let Action::Recover { options, .. } = step.action
            && let [RecoverArgument::Source(path), ..] = &options[..]
        {
            sources.push(path.clone());
        }
    }
    assert_eq!(sources.len(), 2);

    for source in sources {
        let respelled = source.join("../data");
        let recovery = drill.recover(&RecoverOptions { source_copy: Some(respelled), ..none() });
        assert_eq!(subjects(&recovery, NoteCode::LastReplica), [""; 0]);
        assert_eq!(Path::new(&recovery.source.unwrap().path), source);
    }
}

#[test]
fn retention_goes_on_while_kafka_is_stopped() {
    let drill = saved("solo/killed");
    let answer = assess_path(drill.root());
    let expiry =
        first_topic_to_expire(&answer.cluster, answer.diagnosis.audited_state.image()).unwrap();
    assert_eq!((&*expiry.topic, expiry.retention_ms, expiry.is_assumed), ("week", 420_000, false));

    // The last messages were written a few seconds before the cluster was killed.
    let killed = answer.cluster.best_node().last_record_time().unwrap();
    let written = Timestamp(expiry.time.0 - 420_000);
    assert!((0..10_000).contains(&killed.0.saturating_sub(written.0)));

    let verify = kraftlens(["verify", arg(drill.root())]);
    assert_eq!(verify.status, 0);
    assert_eq!(verify.out.lines().filter(|line| line.starts_with("  Retention")).count(), 1);

    // One broker's default is enough. It has no replica of solo.
    drill.edit("broker-5/server.properties", |text| text + "log.retention.ms=1000\n");
    let answer = assess_path(drill.root());
    let expiry = first_topic_to_expire(&answer.cluster, answer.diagnosis.audited_state.image());
    assert!(expiry.is_some_and(|it| it.retention_ms == 1000 && it.topic != "solo"));
}

#[test]
fn nothing_is_moved_in_a_directory_that_is_not_kafkas() {
    let drill = saved("solo/killed");
    let foreign = drill.path("broker-4/etc");
    fs::create_dir_all(foreign.join("ssh")).unwrap();
    drill.edit("broker-4/server.properties", |text| {
        text.replace("log.dirs=broker-4/data", "log.dirs=broker-4/data,broker-4/etc")
    });
    drill.remove("broker-6/data/big-0");

    let answer = assess_path(drill.root());
    assert!(answer.diagnosis.has_code(Code::UnexpectedDirectory), "{}", describe(&answer));
    assert!(!kraftlens(["audit", arg(drill.root()), "-v"]).out.contains("etc/ssh"));
    assert_eq!(drill.refusal(&none()), Reason::Inconsistent);
}
