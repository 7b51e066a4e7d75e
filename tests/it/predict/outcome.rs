//! The outcome of a start, on the disks of real clusters with one fault at a time. In the healthy
//! drill, `orders-1` has seven batches of ten messages on brokers 4, 5 and 6, which are all in
//! sync.

use crate::assessed::{
    alarms, assess_changed, assess_only, assess_path, codes, describe, edits, evidence, find, ids,
    starts,
};
use crate::cli::{arg, command, kraftlens};
use crate::evidence::partition_summary::write_segment;
use crate::recover::Drill;
use crate::support::builder::{batch_bytes, config, partition_change, voters};
use crate::support::{case, copy_dir, samples, walk};
use kraftlens::Timestamp;
use kraftlens::internal::base::offset_set::OffsetSet;
use kraftlens::internal::base::problem::Severity;
use kraftlens::internal::evidence::Assumption;
use kraftlens::internal::evidence::log_dirs::PartitionSummary;
use kraftlens::internal::log::ReadDepth;
use kraftlens::internal::log::writer::BatchWriter;
use kraftlens::internal::plan::{Action, Assessment, FileEdit, Safety};
use kraftlens::internal::predict::{
    ConditionStatus, IncompleteReplica, PartitionOutcome, ReplicaFault, StartCondition,
};
use kraftlens::internal::record::RecordBuilder;
use kraftlens::internal::record::record;
use kraftlens::internal::source::Volume;
use kraftlens::{Code, LogOptions, Offset, Uuid};
use std::fs;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

const BATCH_BYTES: usize = 331;

fn offsets(range: Range<i64>) -> OffsetSet {
    OffsetSet::from(Offset(range.start)..Offset(range.end))
}

fn change_file(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

fn change_segment(drill: &Drill, broker: i32, change: impl FnOnce(&mut Vec<u8>)) {
    let path = format!("broker-{broker}/data/orders-1/00000000000000000000.log");
    change_file(&drill.path(&path), change);
}

#[track_caller]
fn only_partition(answer: &Assessment) -> &PartitionOutcome {
    let [partition] = &answer.diagnosis.outcome.partitions[..] else {
        panic!("{}", describe(answer))
    };
    partition
}

#[test]
fn new_disk_under_the_last_in_sync_replica_forbids_its_start() {
    let answer = assess_path(&case("disks/new-data-disk-beside-the-metadata/last-in-sync"));
    assert_eq!(alarms(&answer)[0], (Severity::Error, "absent-directory"));
    assert_eq!(only_partition(&answer).at_risk, offsets(0..20));
    assert_eq!(answer.plan.safety_of_given_nodes(), Safety::DoNotStart);
    let Action::Stop { nodes } = &answer.plan.steps[0].action else {
        panic!("{}", describe(&answer))
    };
    assert_eq!(ids(&answer.cluster, nodes), [4]);
}

#[test]
fn short_copies_lack_the_same_offsets_whether_or_not_they_were_running() {
    for (name, doubt) in
        [("copied-while-running", Some(Assumption::CopiedWhileRunning)), ("stopped-in-order", None)]
    {
        let answer = assess_path(&case("disks/copy-of-a-running-broker").join(name));
        let partition = only_partition(&answer);
        assert_eq!(partition.gone, offsets(40..42));
        let doubts: Vec<_> = partition.replicas.iter().map(|replica| replica.doubt).collect();
        assert_eq!(doubts, [doubt; 3]);
    }
}

#[test]
fn wrong_base_offset_does_not_make_a_short_replica_the_longest() {
    let drill = Drill::healthy();
    change_segment(&drill, 4, |log| {
        log.truncate(6 * BATCH_BYTES);
        log[5 * BATCH_BYTES + 6] = 1;
    });
    let answer = assess_path(drill.root());
    let partition = only_partition(&answer);
    assert_eq!(partition.at_risk, offsets(50..70));
    assert_eq!(partition.replicas[0].fault, ReplicaFault::Corrupt);
}

#[test]
fn high_watermark_counts_without_its_directory() {
    let drill = Drill::healthy();
    drill.remove("broker-5/data/orders-1");
    for broker in [4, 6] {
        change_segment(&drill, broker, |log| log.truncate(6 * BATCH_BYTES));
        for name in ["replication", "recovery-point"] {
            let file = format!("broker-{broker}/data/{name}-offset-checkpoint");
            drill.edit(&file, |text| text.replace("orders 1 70", "orders 1 60"));
        }
    }
    let answer = assess_path(drill.root());
    assert_eq!(only_partition(&answer).gone, offsets(60..70));
    assert_eq!(only_partition(&answer).at_risk, offsets(0..60));
}

#[test]
fn uncommitted_tail_on_one_replica_is_no_loss() {
    let drill = Drill::healthy();
    change_segment(&drill, 4, |log| {
        log.extend_from_within(6 * BATCH_BYTES..);
        log[7 * BATCH_BYTES..][..8].copy_from_slice(&70i64.to_be_bytes());
    });
    assert!(assess_path(drill.root()).diagnosis.outcome.partitions.is_empty());
}

/// Runs the lines of a plan in a shell, as an operator would.
pub(crate) fn paste_steps(answer: &Assessment) {
    let save_dir = tempfile::tempdir().unwrap();
    for line in answer.plan.steps.iter().filter_map(|step| step.action.shell_line(&answer.cluster))
    {
        let mut shell = std::process::Command::new("sh");
        let output = shell.args(["-c", &line]).env("SAVE_DIR", save_dir.path()).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn pasted_steps_replace_a_replica_that_could_erase_the_others() {
    let drill = Drill::healthy();
    drill.remove("broker-5/data/orders-1");
    let answer = assess_path(drill.root());
    assert_eq!(only_partition(&answer).possible_leaders, [4, 5, 6]);
    assert!(matches!(edits(&answer)[..], [(5, FileEdit::CopyLog { .. })]), "{}", describe(&answer));
    assert_eq!(answer.plan.safety_of_given_nodes(), Safety::Safe);

    paste_steps(&answer);
    assert!(assess_path(drill.root()).diagnosis.outcome.partitions.is_empty());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn pasted_steps_bring_back_a_majority() {
    let drill = Drill::new("majority-lost-static");
    let answer = assess_path(drill.root());
    assert!(!answer.diagnosis.outcome.is_intact());
    paste_steps(&answer);
    assert!(assess_path(drill.root()).diagnosis.outcome.is_intact());
}

#[test]
fn lost_meta_properties_are_written_again_with_their_ids() {
    let drill = Drill::healthy();
    let files = ["controller-2", "controller-3", "broker-4"]
        .map(|node| drill.path(node).join("data/meta.properties"));
    let originals = files.each_ref().map(|file| fs::read_to_string(file).unwrap());
    for file in &files {
        fs::remove_file(file).unwrap();
    }

    let answer = assess_path(drill.root());
    assert_eq!(answer.diagnosis.outcome.quorum.has_majority, Some(false));
    paste_steps(&answer);
    for (file, original) in files.iter().zip(originals) {
        let written = fs::read_to_string(file).unwrap();
        assert!(
            original.lines().all(|line| line.starts_with('#') || written.contains(line)),
            "{written}"
        );
    }
}

#[test]
fn broker_by_itself_does_not_show_whether_its_start_is_safe() {
    let drill = Drill::healthy();
    drill.remove("broker-5/data/orders-1");
    let answer = assess_path(&drill.path("broker-5"));
    assert_eq!(alarms(&answer), [(Severity::Warning, "missing-replica")]);
    assert_eq!(answer.plan.safety_of_given_nodes(), Safety::Unknown);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn running_replica_makes_a_missing_one_harmless() {
    let drill = Drill::healthy();
    drill.remove("broker-5/data/orders-1");
    let lock = fs::File::create(drill.path("broker-4/data/.lock")).unwrap();
    rustix::fs::fcntl_lock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive).unwrap();

    // A process does not see its own lock.
    let output = command().args(["audit", "-o", "json", arg(drill.root())]).output().unwrap();
    let document: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let answer = &document["clusters"][0];
    assert_eq!(answer["copies"][3]["runState"], "running");
    assert_eq!(answer["start"]["partitions"][0]["replicas"][0]["recovery"], "copied");
}

#[test]
fn configured_disk_that_does_not_exist_is_gone() {
    let drill = Drill::healthy();
    drill.remove("broker-5/data");
    let answer = assess_path(drill.root());
    assert_eq!(alarms(&answer)[0], (Severity::Error, "absent-directory"));

    drill.remove("broker-5");
    assert!(find(&assess_path(drill.root()), "absent-directory").is_none());
}

#[test]
fn copy_of_the_metadata_does_not_make_blank_brokers_safe() {
    let drill = Drill::new("corrupt-batch-everywhere");
    for disk in ["node-2/data", "node-3/data"] {
        drill.remove(disk);
        fs::create_dir(drill.path(disk)).unwrap();
    }
    let answer = assess_path(drill.root());
    let at_risk = answer.plan.loss.messages.iter().find(|loss| loss.partition == "orders-1");
    assert_eq!(at_risk.unwrap().at_risk, offsets(0..70), "{}", describe(&answer));
}

#[test]
fn full_disk_stops_the_node() {
    let mut found = evidence(&[case("disks/no-free-byte/data")], &[]);
    Arc::get_mut(&mut found.clusters[0].nodes[0]).unwrap().log_dirs[0].volume =
        Some(Volume::default());
    let answer = assess_only(found, &Default::default());
    assert_eq!(alarms(&answer), [(Severity::Error, "disk-full")]);

    let start = &answer.diagnosis.outcome.nodes[0];
    assert_eq!(start.status(StartCondition::SpaceAndRights), ConditionStatus::Fails);
    assert_eq!(start.status(StartCondition::MetadataLog), ConditionStatus::Holds);
    assert_eq!(start.status(StartCondition::Configuration), ConditionStatus::NotSeen);
}

/// Kafka 4.4.0 starts at offset 158 of 236.
#[test]
fn emptied_metadata_segment_is_a_missing_end() {
    let answer = assess_changed(&samples().join("kafka-4.4.0-dynamic/controller-3001"), |node| {
        let log = node.join("__cluster_metadata-0");
        fs::remove_file(log.join("00000000000000000236.snapshot")).unwrap();
        fs::write(log.join("00000000000000000000.log"), "").unwrap();
    });
    assert_eq!(codes(&answer)[0], "missing-end");
    assert_ne!(answer.plan.safety_of_given_nodes(), Safety::Safe);
}

#[test]
fn bundles_of_single_disks_make_one_node() {
    let node = case("disks/identity-mismatch/node-1001");
    let temp = tempfile::tempdir().unwrap();
    for disk in ["disk-a", "disk-b", "disk-c"] {
        let bundle = temp.path().join(disk).with_extension("tgz");
        assert_eq!(kraftlens(["bundle", arg(&node.join(disk)), "--out", arg(&bundle)]).status, 0);
    }
    assert_eq!(codes(&assess_path(temp.path())), ["identity-mismatch"]);
}

/// A bundle masks why a file is malformed. An empty one stops the broker, and other damage only
/// fails its disk.
#[test]
fn a_bundle_keeps_that_a_partition_metadata_file_was_empty() {
    let mut behaviors = Vec::new();
    for content in ["", "version"] {
        let temp = tempfile::tempdir().unwrap();
        let data = temp.path().join("data");
        copy_dir(&case("disks/no-free-byte/data"), &data);
        let mut files = walk(&data).into_iter();
        let file = files.find(|path| {
            path.ends_with("partition.metadata")
                && !path.starts_with(data.join("__cluster_metadata-0"))
        });
        fs::write(file.unwrap(), content).unwrap();
        let bundle = temp.path().join("node.tgz");
        assert_eq!(kraftlens(["bundle", arg(&data), "--out", arg(&bundle)]).status, 0);

        let [on_disk, bundled] = [&data, &bundle].map(|path| {
            let answer = assess_path(path);
            let obstacle = &answer.diagnosis.outcome.nodes[0].obstacles[0];
            obstacle.defect.kafka_behavior.clone()
        });
        assert_eq!(on_disk, bundled);
        behaviors.push(bundled);
    }
    assert_ne!(behaviors[0], behaviors[1]);
}

#[test]
fn no_start_of_a_series_of_backups_is_called_safe() {
    let nodes = case("disks/largest-loss-comes-first/two-records-more");
    assert_eq!(assess_path(&nodes).plan.safety_of_given_nodes(), Safety::Safe);
    let series = assess_changed(&nodes, |root| {
        copy_dir(&root.join("n1"), &root.join("n2-earlier"));
        fs::copy(root.join("n2/meta.properties"), root.join("n2-earlier/meta.properties")).unwrap();
    });
    assert_eq!(series.plan.safety_of_given_nodes(), Safety::Unknown);
}

#[test]
fn each_depth_finds_the_damage_that_it_reads() {
    let dir = tempfile::tempdir().unwrap();
    let old = write_segment(dir.path(), 0..40);
    write_segment(dir.path(), 40..50);
    change_file(&old, |log| {
        let batch_bytes = log.len() / 40;
        log[3 * batch_bytes + 100] ^= 1;
        log[20 * batch_bytes + 7] += 5;
        log[39 * batch_bytes + 100] ^= 1;
    });

    for (partition_depth, expected) in [
        (ReadDepth::NewestSegment, ""),
        (ReadDepth::SegmentEnds, "39"),
        (ReadDepth::EveryBatch, "3, 20 and 39"),
    ] {
        let mut options = LogOptions::default();
        options.internal.partition_depth = partition_depth;
        let summary = PartitionSummary::read(dir.path(), &options).unwrap();
        let damaged: OffsetSet = summary.damage.into_iter().map(|damage| damage.offsets).collect();
        assert_eq!(damaged.to_string(), expected);
    }
}

/// Appends records to the metadata of some nodes, each that many minutes after the log's end.
fn append_records(drill: &Drill, node_ids: &[i32], records: &[(i64, RecordBuilder)]) {
    let cluster = assess_path(drill.root()).cluster;
    let best = cluster.best_node();
    let (epoch, end) = best.log_end();
    let last_time = best.state().image().provenance().time;
    let segment = &best.log.segments().last().unwrap().path;

    let mut bytes = fs::read(segment).unwrap();
    for (offset, (minutes, record)) in (end.0..).zip(records) {
        let time = Timestamp(last_time.0 + minutes * 60_000);
        BatchWriter::new(Offset(offset), epoch, time)
            .record(None, Some(&record.to_bytes().unwrap()))
            .write(&mut bytes);
    }
    for node in cluster.nodes.iter().filter(|node| node_ids.contains(&node.id().unwrap().0)) {
        let path = &node.log.segments().last().unwrap().path;
        assert_eq!(path.file_name(), segment.file_name());
        fs::write(path, &bytes).unwrap();
    }
}

/// Each broker with the only replica of a partition of `clicks` stays behind.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn disk_from_last_night_is_outdated_although_its_broker_never_restarted() {
    for (minutes, is_outdated) in [(5, false), (600, true)] {
        let drill = Drill::healthy();
        let idle = [0, minutes].map(|minutes| (minutes, record("NoOpRecord", 0)));
        append_records(&drill, &[1, 2, 3], &idle);
        let answer = assess_path(drill.root());
        assert_eq!(codes(&answer).contains(&"outdated-disk"), is_outdated, "{}", describe(&answer));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broker_can_lead_until_a_majority_knows_that_it_left_the_isr() {
    for (voters, leaders) in [(&[1][..], &[4, 5, 6][..]), (&[1, 2], &[4, 6])] {
        let drill = Drill::healthy();
        drill.remove("broker-5/data/orders-1");
        let topic = only_partition(&assess_path(drill.root())).topic_id;
        let change =
            partition_change(1).set("TopicId", topic).set("Leader", 4).set("Isr", vec![4, 6]);
        append_records(&drill, voters, &[(0, change)]);
        assert_eq!(only_partition(&assess_path(drill.root())).possible_leaders, leaders);
    }
}

/// Broker 5 is ten messages behind, and `orders` allows unclean elections.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broker_that_was_merely_down_is_started_last_and_not_repaired() {
    for (isr, is_order_enough) in [(vec![4, 6], true), (vec![4, 5, 6], false)] {
        let drill = Drill::healthy();
        change_segment(&drill, 5, |log| log.truncate(6 * BATCH_BYTES));
        let topic = only_partition(&assess_path(drill.root())).topic_id;
        let change = partition_change(1).set("TopicId", topic).set("Leader", 4).set("Isr", isr);
        let unclean = config(2, "orders", "unclean.leader.election.enable", Some("true"));
        append_records(&drill, &[1, 2, 3], &[(0, change), (0, unclean)]);

        let answer = assess_path(drill.root());
        assert_eq!(only_partition(&answer).at_risk, offsets(60..70));
        assert_eq!(answer.plan.safety_of_given_nodes(), Safety::Safe, "{}", describe(&answer));
        assert_eq!(edits(&answer).is_empty(), is_order_enough, "{}", describe(&answer));
        if is_order_enough {
            assert_eq!(starts(&answer), [vec![1, 2, 3, 4, 6], vec![5]]);
        }
    }
}

/// The copy that lacks messages is the larger one, and no server.properties tells them apart.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_of_two_equal_copies_is_judged() {
    for lacks_messages in [true, false] {
        let drill = Drill::healthy();
        drill.remove("broker-5/server.properties");
        copy_dir(&drill.path("broker-5/data"), &drill.path("broker-5/other"));
        let stray = "broker-5/data/orders-2.0123456789abcdef0123456789abcdef-stray";
        copy_dir(&drill.path("broker-5/data/orders-1"), &drill.path(stray));
        if lacks_messages {
            change_segment(&drill, 5, |log| log.truncate(6 * BATCH_BYTES));
        }

        let answer = assess_path(drill.root());
        let is_at_risk = answer.diagnosis.outcome.endangers_messages();
        assert_eq!(is_at_risk, lacks_messages, "{}", describe(&answer));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn removed_voter_does_not_start_with_a_vote_for_itself() {
    for (voted_id, comes_up) in [(1, false), (2, true)] {
        let drill = Drill::healthy();
        let dir = drill.path("controller-1/data/__cluster_metadata-0");
        let cluster = assess_path(drill.root()).cluster;
        let (epoch, end) = cluster.nodes[0].log_end();
        let time = cluster.nodes[0].last_record_time().unwrap();
        change_file(&cluster.nodes[0].log.segments().last().unwrap().path, |log| {
            let others = voters(&[(2, 2, "controller-2"), (3, 3, "controller-3")]);
            log.extend(batch_bytes(end, epoch, time, &[others]));
        });
        let state = serde_json::json!({
            "leaderId": 3,
            "leaderEpoch": epoch.0,
            "votedId": voted_id,
            "votedDirectoryId": "AAAAAAAAAAAAAAAAAAAAAA",
            "data_version": 1,
        });
        fs::write(dir.join("quorum-state"), state.to_string()).unwrap();

        let answer = assess_path(&drill.path("controller-1"));
        assert_eq!(answer.diagnosis.outcome.nodes[0].comes_up(), comes_up, "{}", describe(&answer));
    }
}

/// Kafka loads the checkpoint from formatting until there is a later snapshot.
#[test]
fn damaged_bootstrap_checkpoint_stops_a_node_without_another_snapshot() {
    for has_later_snapshot in [false, true] {
        let answer =
            assess_changed(&samples().join("kafka-4.4.0-dynamic/controller-3001"), |dir| {
                let dir = dir.join("__cluster_metadata-0");
                for file in walk(&dir) {
                    let name = file.file_name().unwrap().to_str().unwrap();
                    let is_later = name.ends_with(".checkpoint") && !name.contains("-0000000000.");
                    if is_later && !has_later_snapshot {
                        fs::remove_file(&file).unwrap();
                    }
                }
                change_file(&dir.join("00000000000000000000-0000000000.checkpoint"), |bytes| {
                    let middle = bytes.len() / 2;
                    bytes[middle] ^= 1;
                });
            });
        let comes_up = answer.diagnosis.outcome.nodes[0].comes_up();
        assert_eq!(comes_up, has_later_snapshot, "{}", describe(&answer));
    }
}

#[test]
fn index_shows_a_lost_first_segment_without_the_list_of_epochs() {
    let drill = Drill::healthy();
    let dir = drill.path("broker-4/data/orders-1");
    let segment = dir.join("00000000000000000000.log");
    fs::write(dir.join("00000000000000000010.log"), &fs::read(&segment).unwrap()[BATCH_BYTES..])
        .unwrap();
    fs::remove_file(&segment).unwrap();
    fs::remove_file(dir.join("leader-epoch-checkpoint")).unwrap();
    assert_eq!(only_partition(&assess_path(drill.root())).at_risk, offsets(0..10));
}

/// Audits the healthy drill with another `leader-epoch-checkpoint` in one directory.
fn assess_with_epoch_list(dir: &str, entries: &[&str], is_clean: bool) -> Assessment {
    let drill = Drill::healthy();
    let list = format!("{dir}/leader-epoch-checkpoint");
    drill.edit(&list, |_| format!("0\n{}\n{}\n", entries.len(), entries.join("\n")));
    if is_clean {
        fs::write(drill.path(dir).with_file_name(".kafka_cleanshutdown"), "").unwrap();
    }
    assess_path(drill.root())
}

fn replicas_with_wrong_epoch_list(answer: &Assessment) -> Vec<&IncompleteReplica> {
    let replicas = answer.diagnosis.outcome.incomplete_replicas().map(|(_, replica)| replica);
    replicas.filter(|replica| replica.fault == ReplicaFault::WrongEpochList).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn epoch_list_that_contradicts_its_log_is_a_fault_of_the_replica() {
    for entries in [&["99 0"][..], &["0 0"], &["0 0", "1 20", "2 40", "99 50"]] {
        let answer = assess_with_epoch_list("broker-4/data/orders-1", entries, true);
        let [replica] = replicas_with_wrong_epoch_list(&answer)[..] else {
            panic!("{}", describe(&answer))
        };
        assert!(replica.broker == 4 && replica.makes_start_unsafe(), "{replica:?}");
        assert!(answer.diagnosis.outcome.data_ahead.is_empty());

        // The replica is replaced, so the advice to edit it no longer applies.
        assert!(matches!(edits(&answer)[0], (4, FileEdit::CopyLog { .. })));
        let mut actions = answer.plan.steps.iter().map(|step| &step.action);
        let has_advice = actions.any(|action| match action {
            Action::Fix { cause_index, .. } => {
                let cause = answer.diagnosis.causes.get(*cause_index);
                cause.is_some_and(|cause| cause.problem.code == Code::CorruptReplica)
            }
            _ => false,
        });
        assert!(!has_advice, "{}", describe(&answer));
    }
}

#[test]
fn wrong_epoch_list_of_the_leader_makes_no_follower_diverge() {
    let drill = Drill::healthy();
    let topic = fs::read_to_string(drill.path("broker-4/data/orders-1/partition.metadata"));
    let topic: Uuid = topic.unwrap().split_whitespace().last().unwrap().parse().unwrap();
    let shrink = record("PartitionChangeRecord", 0).set("TopicId", topic).set("PartitionId", 1);
    drill.append("", &[shrink.set("Leader", 4).set("Isr", vec![4])]);
    drill.edit("broker-4/data/orders-1/leader-epoch-checkpoint", |_| "0\n1\n99 0\n".into());

    let answer = assess_path(drill.root());
    let replicas = &only_partition(&answer).replicas;
    let faults: Vec<_> = replicas.iter().map(|replica| (replica.broker, replica.fault)).collect();
    assert_eq!(faults, [(4, ReplicaFault::WrongEpochList)]);
}

#[test]
fn crash_recovery_completes_an_epoch_list_but_removes_nothing_from_it() {
    for (entries, wrong_count) in [(["0 0"], 0), (["99 0"], 1)] {
        let answer = assess_with_epoch_list("broker-4/data/orders-1", &entries, false);
        let wrong = replicas_with_wrong_epoch_list(&answer);
        assert_eq!(wrong.len(), wrong_count, "{}", describe(&answer));
    }
}

/// DeleteRecords up to the end of the log leaves such a list, if the leader has changed since the
/// last message.
#[test]
fn epoch_list_that_begins_at_the_end_of_the_log_still_shows_old_metadata() {
    let answer = assess_with_epoch_list("broker-4/data/orders-1", &["99 70"], true);
    assert!(replicas_with_wrong_epoch_list(&answer).is_empty(), "{}", describe(&answer));
    assert_eq!(answer.diagnosis.outcome.data_ahead.len(), 1);
}

#[test]
fn wrong_epoch_list_of_an_only_replica_is_a_warning() {
    let answer = assess_with_epoch_list("broker-6/data/clicks-0", &["99 0"], false);
    assert_eq!(find(&answer, "corrupt-replica").unwrap().severity, Severity::Warning);
    assert_eq!(answer.plan.safety_of_given_nodes(), Safety::Safe);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn blank_time_index_costs_messages_only_if_kafka_trusts_it() {
    let drill = Drill::healthy();
    fs::write(drill.path("broker-4/data/refunds-0/00000000000000000000.timeindex"), [0; 24])
        .unwrap();
    assert!(assess_path(drill.root()).diagnosis.outcome.partitions.is_empty());

    fs::write(drill.path("broker-4/data/.kafka_cleanshutdown"), "").unwrap();
    let outcome = assess_path(drill.root()).diagnosis.outcome;
    let (_, replica) = outcome
        .incomplete_replicas()
        .find(|(partition, _)| partition.name() == "refunds-0")
        .unwrap();
    assert_eq!(replica.fault, ReplicaFault::StaleTimeIndex);
    // Its indexes are padded too, but it has retention.ms=-1.
    assert!(outcome.partitions.iter().all(|partition| partition.topic != "orders"));
}

#[test]
fn data_disks_in_each_others_machines_stop_both_brokers() {
    let nodes = case("disks/new-data-disk-beside-the-metadata/last-in-sync");
    for is_swapped in [false, true] {
        let answer = assess_changed(&nodes, |root| {
            for id in [4, 5] {
                let text = format!("node.id={id}\nmetadata.log.dir=/disk-1\nlog.dirs=/disk-2\n");
                fs::write(
                    root.join(format!("broker-{id}/server.properties")),
                    text + "controller.quorum.voters=1@ctl-1.example:9093\n",
                )
                .unwrap();
            }
            if is_swapped {
                fs::rename(root.join("broker-4/disk-2"), root.join("away")).unwrap();
                fs::rename(root.join("broker-5/disk-2"), root.join("broker-4/disk-2")).unwrap();
                fs::rename(root.join("away"), root.join("broker-5/disk-2")).unwrap();
            }
        });
        let comes_up: Vec<_> =
            answer.diagnosis.outcome.nodes.iter().map(|node| node.comes_up()).collect();
        assert_eq!(comes_up, [true, !is_swapped, !is_swapped], "{}", describe(&answer));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn record_that_only_an_observer_has_is_in_doubt_while_a_voter_is_absent() {
    let drill = Drill::healthy();
    let change = crate::support::builder::config(2, "orders", "retention.ms", Some("-1"));
    // A record from the same second could be due to the order of copying.
    append_records(&drill, &[4], &[(1, change)]);
    assert_eq!(codes(&assess_path(drill.root()))[0], "records-at-risk");

    drill.remove("controller-3");
    // Their addresses were renamed, which is a problem of its own.
    drill.remove("controller-1/server.properties");
    drill.remove("controller-2/server.properties");
    let answer = assess_path(drill.root());
    assert_eq!(answer.plan.safety_of_given_nodes(), Safety::Unknown, "{}", describe(&answer));
}

#[test]
fn directory_that_is_removed_after_reading_is_judged_as_it_was_read() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&case("quorum/single-voter-commits-everything/one-voter"), temp.path());
    let found = evidence(&[temp.path().to_owned()], &[]);
    drop(temp);
    assert_eq!(assess_only(found, &Default::default()).plan.loss.offsets, []);
}

#[test]
fn torn_tail_blocks_consumers_only_after_a_clean_shutdown() {
    for (name, safety) in
        [("stopped-in-order", Safety::DoNotStart), ("copied-while-running", Safety::Safe)]
    {
        let answer = assess_changed(&case("disks/copy-of-a-running-broker").join(name), |root| {
            for node in ["n1", "n2", "n3"] {
                let segment = root.join(node).join("orders-0/00000000000000000000.log");
                change_file(&segment, |log| log.extend([0; 18]));
            }
        });
        assert_eq!(answer.plan.safety_of_given_nodes(), safety, "{}", describe(&answer));
    }
}

/// Makes the `server.properties` of a broker name the very place of its files.
fn put_in_place(drill: &Drill, broker: &str) {
    let absolute = format!("log.dirs={}/", drill.root().display());
    drill.edit(&format!("{broker}/server.properties"), |text| text.replace("log.dirs=", &absolute));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn files_that_a_broker_lacks_in_its_real_place_were_not_left_out() {
    for keeps_small_files in [true, false] {
        let drill = Drill::healthy();
        let disk = drill.path("broker-4/data");
        for file in crate::support::walk(&disk) {
            let name = arg(file.strip_prefix(&disk).unwrap());
            let is_metadata = name.starts_with("__cluster_metadata") || name == "meta.properties";
            if !is_metadata && (name.contains("/0000") || !keeps_small_files) {
                fs::remove_file(&file).unwrap();
                // This succeeds once the directory is empty.
                fs::remove_dir(file.parent().unwrap()).ok();
            }
        }
        assert!(!assess_path(drill.root()).diagnosis.outcome.endangers_messages());

        put_in_place(&drill, "broker-4");
        assert!(assess_path(drill.root()).diagnosis.outcome.endangers_messages());
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn disk_in_its_real_place_is_outdated_once_its_session_would_have_expired() {
    let drill = Drill::healthy();
    append_records(&drill, &[1, 2, 3], &[0, 5].map(|minutes| (minutes, record("NoOpRecord", 0))));
    put_in_place(&drill, "broker-6");
    assert!(codes(&assess_path(drill.root())).contains(&"outdated-disk"));

    let longer = "broker.session.timeout.ms=600000";
    drill.edit("controller-1/server.properties", |text| format!("{text}\n{longer}\n"));
    assert!(!codes(&assess_path(drill.root())).contains(&"outdated-disk"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn start_that_failed_after_the_registration_does_not_outdate_a_disk() {
    for has_served in [false, true] {
        let drill = Drill::healthy();
        let cluster = assess_path(drill.root()).cluster;
        let old_epoch = cluster.best_node().state().image().cluster().brokers()[&6].epoch;
        let (_, end) = cluster.best_node().log_end();
        let new_epoch = end.0 + 1;

        let change = |name, epoch: i64| (0, record(name, 0).set("Id", 6).set("Epoch", epoch));
        let registration = record("RegisterBrokerRecord", 1)
            .set("BrokerId", 6)
            .set("BrokerEpoch", new_epoch)
            .set("Fenced", true);
        let mut records = vec![change("FenceBrokerRecord", old_epoch), (0, registration)];
        if has_served {
            records.push(change("UnfenceBrokerRecord", new_epoch));
            records.push(change("FenceBrokerRecord", new_epoch));
        }
        append_records(&drill, &[1, 2, 3], &records);

        let answer = assess_path(drill.root());
        assert_eq!(codes(&answer).contains(&"outdated-disk"), has_served, "{}", describe(&answer));
    }
}
