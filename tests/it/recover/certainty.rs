//! A plan says whether something is lost, may be lost, or is unknown.

use super::damaged_files::{change_segment, details};
use super::*;
use crate::support::builder::{batch_bytes, config};
use kraftlens::Timestamp;
use kraftlens::internal::record::record;
use kraftlens::internal::recover::Certainty;

fn worst(recovery: &Recovery) -> Option<Certainty> {
    recovery.notes.iter().flat_map(|note| &note.items).filter_map(|item| item.certainty).max()
}

/// Lets the controllers write a record five seconds after the brokers' logs end.
fn continue_without_brokers(drill: &Drill, record: &RecordBuilder) {
    for id in 1..=3 {
        let dir = drill.path(&format!("controller-{id}/data")).join(METADATA);
        let log = Log::open(&dir, &LogOptions::default()).unwrap();
        let last = log.batches().next_back().unwrap().header;
        let time = Timestamp(last.max_timestamp.0 + 5000);
        let records = std::slice::from_ref(record);
        let batch = batch_bytes(log.end_offset().unwrap(), last.epoch, time, records);
        let path = &log.segments().last().unwrap().path;
        fs::write(path, [fs::read(path).unwrap(), batch].concat()).unwrap();
    }
}

#[test]
fn end_is_unknown_if_the_remaining_replicas_are_from_an_earlier_time() {
    let unknown = |drill: &Drill| subjects(&drill.recover(&none()), NoteCode::LastReplica).len();
    let drill = Drill::healthy();
    drill.remove("broker-4/data/orders-1");
    assert_eq!(unknown(&drill), 0);

    continue_without_brokers(&drill, &record("NoOpRecord", 0));
    let recovery = drill.recover(&none());
    assert_eq!(subjects(&recovery, NoteCode::LastReplica), ["partition:orders-1"]);
    assert_eq!(worst(&recovery), Some(Certainty::Unknown));

    continue_without_brokers(&drill, &config(2, "orders", "segment.ms", Some("60000")));
    assert_eq!(unknown(&drill), recovery.repaired_cluster.partitions);
}

#[test]
fn recreated_topic_may_have_lost_what_its_high_watermark_covers() {
    let drill = Drill::new("recreated-and-majority-lost");
    let recovery = drill.recover(&none());
    assert_eq!(subjects(&recovery, NoteCode::DeletedTopic), ["topic:orders"]);
    assert_eq!(worst(&recovery), None);

    for broker in 4..=6 {
        let dir = drill.path(&format!("broker-{broker}/data"));
        fs::write(dir.join("orders-0").join(writer::segment_name(Offset(0))), "").unwrap();
        fs::write(dir.join("replication-offset-checkpoint"), "0\n1\norders 0 7\n").unwrap();
    }
    let recovery = drill.recover(&none());
    assert_eq!(details(&recovery, NoteCode::UnconfirmedEnd), ["offsets 0-6"]);
}

#[test]
fn replica_from_before_an_unclean_election_loses_nothing_if_it_had_rejoined() {
    for is_in_sync in [true, false] {
        let drill = Drill::healthy();
        let evidence = drill.evidence();
        let topics = evidence.clusters[0].best_node().state().image().topics();
        let id = topics.by_name("refunds").unwrap().id();
        let isr = if is_in_sync { vec![5, 4, 6] } else { vec![5, 6] };
        let election = record("PartitionChangeRecord", 0)
            .set("TopicId", id)
            .set("PartitionId", 0)
            .set("Leader", 5)
            .set("Isr", isr);
        drill.append("", &[election]);

        drill.append_message("broker-4/data/refunds-0", 10, 0);
        for broker in [5, 6] {
            let dir = format!("broker-{broker}/data/refunds-0");
            drill.append_message(&dir, 10, 1);
            drill.edit(&format!("{dir}/leader-epoch-checkpoint"), |_| "0\n2\n0 0\n1 10\n".into());
        }

        let recovery = drill.recover(&none());
        let code =
            if is_in_sync { NoteCode::DiscardedMessages } else { NoteCode::DivergedMessages };
        assert_eq!(subjects(&recovery, code), ["partition:refunds-0"]);
        assert_eq!(worst(&recovery), (!is_in_sync).then_some(Certainty::MayBeLost));
    }
}

#[test]
fn segments_of_an_earlier_deletion_do_not_explain_a_later_gap() {
    let drill = Drill::healthy();
    let original = fs::read(super::damaged_files::segment(&drill, 4)).unwrap();
    let batches = super::damaged_files::batches(&original);

    // The log should start at offset 10, and does at 30.
    for (deleted_batches, lost) in [(3, &[][..]), (1, &["offsets 10-29"])] {
        for broker in 4..=6 {
            let dir = drill.path(&format!("broker-{broker}/data/orders-1"));
            let first = dir.join(writer::segment_name(Offset(0)));
            if first.exists() {
                change_segment(&drill, broker, |bytes| _ = bytes.drain(..batches[3].start));
                fs::rename(&first, dir.join(writer::segment_name(Offset(30)))).unwrap();
                for file in
                    walk(&dir).iter().filter(|file| file.to_str().unwrap().ends_with("index"))
                {
                    fs::remove_file(file).unwrap();
                }
                let epochs = dir.join("leader-epoch-checkpoint");
                let text = fs::read_to_string(&epochs).unwrap();
                fs::write(epochs, text.replacen(" 0\n", " 10\n", 1)).unwrap();
                fs::write(dir.with_file_name(".lock"), "").unwrap();
            }
            let deleted = &original[..batches[deleted_batches].start];
            fs::write(first.with_extension("log.deleted"), deleted).unwrap();
        }
        assert_eq!(details(&drill.recover(&none()), NoteCode::MissingSegments), lost);
    }
}

#[test]
fn end_is_unknown_if_only_malformed_checkpoints_could_show_it() {
    let drill = Drill::healthy();
    let is_unknown =
        || subjects(&drill.recover(&none()), NoteCode::LastReplica).contains(&"partition:orders-1");
    let spoil = |broker: i32, name: &str| {
        drill.edit(&format!("broker-{broker}/data/{name}-offset-checkpoint"), |text| text + "x\n");
    };

    spoil(4, "replication");
    spoil(5, "replication");
    assert!(!is_unknown());
    spoil(6, "replication");
    assert!(is_unknown());

    // After a clean shutdown, the recovery point is the end.
    fs::write(drill.path("broker-4/data/.kafka_cleanshutdown"), "").unwrap();
    assert!(!is_unknown());
    spoil(4, "recovery-point");
    assert!(is_unknown());
}
