//! Fields of the replicas on the brokers' disks.

use super::{Field, FieldType as T};
use crate::base::text::ByteSize;
use crate::model::{Object, ObjectData, Replica, ReplicaState};

pub(super) static REPLICA: &[Field] = &[
    Field::text("topic", "the topic in the name of its directory")
        .default_column()
        .read(|o, to| to.put(replica(o).map(|r| r.topic.as_str()))),
    Field::number("partition", "", "its partition number")
        .default_column()
        .read(|o, to| to.put(replica(o).map(|r| r.partition))),
    Field::number("broker", "broker ID", "the broker that the log directory belongs to")
        .default_column()
        .read(|o, to| to.put(replica(o).and_then(|r| r.broker))),
    Field::text("state", "leader, in-sync, out-of-sync, unassigned, future, stray or deleted")
        .one_of(|| ReplicaState::ALL.map(ReplicaState::name).into())
        .default_column()
        .read(|o, to| to.put(replica(o).and_then(|r| r.state).map(ReplicaState::name))),
    Field::new(
        "size",
        T::Size,
        "bytes",
        "its segments without their indexes, as in kafka-log-dirs",
    )
    .default_column()
    .read(|o, to| to.put(replica(o).and_then(|r| r.size_bytes).map(ByteSize))),
    Field::new("leftover", T::Size, "bytes", "other files, such as .deleted and .cleaned segments")
        .default_column()
        .read(|o, to| to.put(replica(o).and_then(|r| r.leftover_bytes).map(ByteSize))),
    Field::number("startOffset", "offset", "where its log begins on this disk")
        .default_column()
        .read(|o, to| to.put(replica(o).and_then(|r| r.start_offset))),
    Field::number("endOffset", "offset", "the offset after its last message")
        .default_column()
        .read(|o, to| to.put(replica(o).and_then(|r| r.end_offset))),
    Field::number("highWatermark", "offset", "as the broker last saved it")
        .read(|o, to| to.put(replica(o).and_then(|r| r.high_watermark))),
    Field::time("lastWrite", "the timestamp of its newest message, which the producer may set")
        .default_column()
        .read(|o, to| to.put(replica(o).and_then(|r| r.last_write))),
    Field::text("logDir", "the log directory that it is in")
        .default_column()
        .read(|o, to| to.put(replica(o).map(|r| r.log_dir.to_string_lossy()))),
    Field::text("directory", "the name of its own directory")
        .read(|o, to| to.put(replica(o).map(|r| &*r.dir_name))),
    Field::new("topicId", T::Uuid, "", "the id in its partition.metadata")
        .read(|o, to| to.put(replica(o).and_then(|r| r.topic_id))),
];

fn replica<'a>(object: &Object<'a>) -> Option<&'a Replica> {
    extract!(object.data(), ObjectData::Replica(replica) => replica)
}
