//! A log with as many ACLs as topics.

use super::{TIME, topic_id, uuid};
use kraftlens::internal::base::ids::{Epoch, Offset};
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use kraftlens::internal::record::{RecordBuilder, record};
use std::path::Path;

/// Writes `count` topics and `count` ACLs. Most ACLs overlap with a fifth of the others, which is
/// the worst case for anything that compares them in pairs.
pub(crate) fn write(dir: &Path, count: u32) {
    write_with(dir, count, acl);
}

/// The same, but each ACL is for a user and a topic of its own.
pub(crate) fn write_disjoint(dir: &Path, count: u32) {
    write_with(dir, count, |n| acl(5 * n));
}

fn write_with(dir: &Path, count: u32, acl: fn(u32) -> RecordBuilder) {
    let level = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
    let mut values = vec![level.set("FeatureLevel", 33).to_bytes().unwrap()];
    for n in 0..count {
        let topic = record("TopicRecord", 0).set("Name", format!("topic-{n}"));
        values.push(topic.set("TopicId", topic_id(n)).to_bytes().unwrap());
        values.push(acl(n).to_bytes().unwrap());
    }

    let mut log = Vec::new();
    for (offset, chunk) in (0..).step_by(1000).zip(values.chunks(1000)) {
        let mut batch = BatchWriter::new(Offset(offset), Epoch(1), TIME);
        for value in chunk {
            batch = batch.record(None, Some(value));
        }
        batch.write(&mut log);
    }
    std::fs::create_dir_all(dir).unwrap();
    std::fs::write(dir.join(segment_name(Offset(0))), log).unwrap();
}

fn acl(n: u32) -> RecordBuilder {
    let read_one_topic = record("AccessControlEntryRecord", 0)
        .set("Id", uuid(0xac1, n.into()))
        .set("ResourceType", 2i8)
        .set("ResourceName", format!("topic-{n}"))
        .set("PatternType", 3i8)
        .set("Principal", format!("User:app-{n}"))
        .set("Host", "*")
        .set("Operation", 3i8)
        .set("PermissionType", 3i8);
    match n % 5 {
        0 => read_one_topic,
        1 => read_one_topic.set("PatternType", 4i8).set("Principal", "User:*"),
        2 => read_one_topic.set("ResourceName", "*"),
        3 => read_one_topic.set("Principal", "User:*").set("PermissionType", 2i8),
        _ => read_one_topic
            .set("ResourceName", "*")
            .set("Principal", "User:*")
            .set("Host", std::net::Ipv4Addr::from(10 << 24 | n).to_string())
            .set("PermissionType", 2i8),
    }
}
