//! Partitions in which time-based retention has stopped.

use crate::base::error::Location;
use crate::base::ids::Timestamp;
use crate::base::problem::{Code, Fix, Problem};
use crate::base::text::{HumanTime, Thousands, counted};
use crate::evidence::Node;
use crate::evidence::log_dirs::{LateSegment, PartitionDir};
use crate::image::Image;
use crate::model::effective_configs::EffectiveConfigs;
use crate::predict::time_retention;

/// Reports the partitions whose oldest segment has a message from the future, and holds back
/// segments that have expired.
// Kafka: UnifiedLog.deletableSegments stops at the first segment that has not expired.
pub(super) fn check_stuck_retention(node: &Node, image: &Image) -> Vec<Problem> {
    let configs = EffectiveConfigs::new(image, node.config.as_ref());
    let broker = node.id().map_or(-1, |id| id.0);
    let now = image.provenance().time;

    let mut problems = Vec::new();
    for (disk, dir) in node.partition_dirs() {
        if let Some(late) = dir.loaded_summary().and_then(|it| it.late_first_segment.as_deref())
            && late.max_timestamp > now.0
            && dir.suffix.is_none()
            && image.topics().by_name(dir.topic()).is_some()
            && let Some((retention, _)) = time_retention(&configs, broker, dir.topic())
        {
            let times = late.following_timestamps.iter();
            let expired = times.filter(|time| now.0.saturating_sub(**time) > retention).count();
            if expired > 0 {
                let location = Location::file(disk.path.join(&*dir.name));
                problems.push(describe(dir, late, expired, location));
            }
        }
    }
    problems
}

fn describe(dir: &PartitionDir, late: &LateSegment, expired: usize, location: Location) -> Problem {
    let name = &dir.name;
    let time = HumanTime(Timestamp(late.max_timestamp));
    let summary = format!("retention of {name} is stuck behind a message dated {time}");

    let is_partial = late.following_timestamps.len() == LateSegment::MAX_FOLLOWING;
    let at_least = if is_partial { "at least " } else { "" };
    let segments = counted(Thousands(expired as u64), "expired segment", "expired segments");
    let behavior = format!(
        "Kafka deletes segments oldest first, by their largest timestamp. That message is in the \
         oldest segment, which holds back {at_least}{segments}."
    );

    let delete = format!(
        "if the messages before offset {} are no longer needed, delete them from {name} with \
         kafka-delete-records.sh. Alternatively, set retention.bytes",
        late.end_offset
    );
    let prevent = format!(
        "to reject such messages, set message.timestamp.after.max.ms on topic {} (Kafka 3.6 or \
         later)",
        dir.topic()
    );
    Problem::new(Code::StuckRetention, location, summary)
        .kafka_behavior(behavior)
        .fix(Fix::new(delete))
        .fix(Fix::new(prevent))
}
