//! A snapshot of many partitions, the same bytes each time: for benches and for what memory they take.

use kraftlens::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::log::writer::{BatchWriter, CheckpointWriter, checkpoint_name, segment_name};
use kraftlens::record::{Owned, record};
use std::path::{Path, PathBuf};

/// The end of the checkpoint, and when all was written.
const END: Offset = Offset(50_000_000);
const TIME: Timestamp = Timestamp(1_767_225_600_000);

fn uuid(high: u64, low: u64) -> Uuid {
    Uuid((u128::from(high) << 64 | u128::from(low)).to_be_bytes())
}

/// The id of a topic by its number.
pub(crate) fn topic_id(topic: u32) -> Uuid {
    uuid(0x5ca1_ab1e, u64::from(topic) + 1000)
}

/// Writes it into a directory and tells where. Each partition has three replicas among 100 brokers and
/// directories, as a cluster at 4.0-IV0 writes them.
pub(crate) fn checkpoint(folder: &Path, topics: u32, partitions: u32) -> PathBuf {
    checkpoint_with(folder, topics, partitions, 0)
}

/// The same, but so many partitions, spread over all topics, lost a replica of their ISR.
pub(crate) fn checkpoint_with(folder: &Path, topics: u32, partitions: u32, shrunk: u32) -> PathBuf {
    let each = (topics * partitions).checked_div(shrunk);
    let mut writer = CheckpointWriter::new(Epoch(3), TIME, TIME, &[]);
    let feature = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
    writer.push(&feature.set("FeatureLevel", 22).to_bytes().unwrap());
    for topic in 0..topics {
        let id = topic_id(topic);
        let name = format!("team-{:02}.topic-{topic:06}", topic % 50);
        let value = record("TopicRecord", 0).set("Name", name).set("TopicId", id);
        writer.push(&value.to_bytes().unwrap());
        for partition in 0..partitions {
            let brokers: Vec<i32> = (0..3).map(|n| ((topic + partition + n) % 100) as i32).collect();
            let dirs: Vec<Owned> = brokers.iter().map(|&b| uuid(0xd12, b as u64 + 1000).into()).collect();
            let list = |ids: &[i32]| Owned::from(ids.to_vec());
            let number = topic * partitions + partition;
            let is_shrunk = each.is_some_and(|each| number.is_multiple_of(each));
            let isr = if is_shrunk { &brokers[..2] } else { &brokers };
            let value = record("PartitionRecord", 1)
                .set("PartitionId", partition as i32)
                .set("TopicId", id)
                .set("Replicas", list(&brokers))
                .set("Isr", list(isr))
                .set("RemovingReplicas", list(&[]))
                .set("AddingReplicas", list(&[]))
                .set("Leader", brokers[0])
                .set("LeaderEpoch", 4)
                .set("PartitionEpoch", 9)
                .set("Directories", Owned::from(dirs));
            writer.push(&value.to_bytes().unwrap());
        }
    }
    let path = folder.join(checkpoint_name(END, Epoch(3)));
    std::fs::write(&path, writer.finish()).unwrap();
    path
}

/// A log behind the checkpoint in which each partition changes once, as when a broker starts again: one after the other
/// belongs to another topic.
#[allow(dead_code, reason = "most who take a large cluster leave it as it is")]
pub(crate) fn changes(folder: &Path, topics: &[Uuid], partitions: u32) {
    let all = topics.len() as u32 * partitions;
    let mut log = Vec::new();
    let mut batch = None;
    for n in 0..all {
        let partition = (u64::from(n) * 997 % u64::from(all)) as u32;
        let value = record("PartitionChangeRecord", 0)
            .set("PartitionId", (partition % partitions) as i32)
            .set("TopicId", topics[(partition / partitions) as usize])
            .set("Isr", Owned::from(vec![1, 2]))
            .set("Leader", 1);
        let begun = batch.take().unwrap_or_else(|| BatchWriter::new(END.plus(n.into()), Epoch(40), TIME));
        let grown = begun.record(None, Some(&value.to_bytes().unwrap()));
        match n % 1000 == 999 || n + 1 == all {
            true => grown.write(&mut log),
            false => batch = Some(grown),
        }
    }
    std::fs::write(folder.join(segment_name(END)), log).unwrap();
}
