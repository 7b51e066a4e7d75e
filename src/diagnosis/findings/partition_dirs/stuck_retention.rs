use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::LateSegment;
use crate::log::file_name;
use crate::model::effective_configs::EffectiveConfigs;
use crate::predict::time_retention;

/// A partition whose oldest segment has a message from the future, and holds back segments that
/// have expired.
// Kafka: UnifiedLog.deletableSegments stops at the first segment that has not expired.
#[derive(Clone, Debug, PartialEq)]
pub struct StuckRetention {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// Its topic.
    pub topic: String,
    /// The timestamp of that message.
    pub time: Timestamp,
    /// The base offset of the next segment.
    pub end_offset: Offset,
    /// How many of the later segments have expired.
    pub expired_count: u64,
    /// Whether there are more segments than were looked at.
    pub is_count_partial: bool,
}

impl StuckRetention {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Vec<Self> {
        let Some(image) = facts.image() else { return Vec::new() };
        let configs = EffectiveConfigs::new(image, facts.node.config.as_ref());
        let broker = facts.node.id().map_or(-1, |id| id.0);
        let now = image.provenance().time;

        let mut all = Vec::new();
        for (disk, dir) in facts.node.partition_dirs() {
            if let Some(late) = dir.loaded_summary().and_then(|it| it.late_first_segment.as_deref())
                && late.max_timestamp > now.0
                && dir.suffix.is_none()
                && image.topics().by_name(dir.topic()).is_some()
                && let Some(retention) = time_retention(&configs, broker, dir.topic())
            {
                let times = late.following_timestamps.iter();
                let expired =
                    times.filter(|time| now.0.saturating_sub(**time) > retention.millis).count();
                if expired > 0 {
                    all.push(Self {
                        node: facts.index,
                        path: disk.path.join(&*dir.name),
                        topic: dir.topic().to_owned(),
                        time: Timestamp(late.max_timestamp),
                        end_offset: late.end_offset,
                        expired_count: expired as u64,
                        is_count_partial: late.following_timestamps.len()
                            == LateSegment::MAX_FOLLOWING,
                    });
                }
            }
        }
        all
    }
}

impl Report for StuckRetention {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::StuckRetention,
        help(
            "A producer sent a message with a timestamp in the future, usually because of a \
             wrong clock or unit.",
            "Kafka deletes segments oldest first, by their largest timestamp, and stops at the \
             first one that has not expired. It logs no error, and the partition keeps growing.",
            "Delete the records of that segment with kafka-delete-records.sh, or set \
             retention.bytes. To reject such messages, set message.timestamp.after.max.ms.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let name = file_name(&self.path);
        let time = HumanTime(self.time);
        let summary = format!("retention of {name} is stuck behind a message dated {time}");

        let at_least = if self.is_count_partial { "at least " } else { "" };
        let segments =
            counted(Thousands(self.expired_count), "expired segment", "expired segments");
        let behavior = format!(
            "Kafka deletes segments oldest first, by their largest timestamp. That message is in \
             the oldest segment, which holds back {at_least}{segments}."
        );

        let delete = format!(
            "delete the messages before offset {} from {name} with \
             kafka-delete-records.sh. Alternatively, set retention.bytes",
            self.end_offset
        );
        let prevent = format!(
            "to reject such messages, set message.timestamp.after.max.ms on topic {} (Kafka 3.6 \
             or later)",
            self.topic
        );
        Problem::new(Code::StuckRetention, Location::file(&*self.path), summary)
            .identified_by((&name, self.time))
            .kafka_behavior(behavior)
            .fix(Fix::new(delete).when("if the old messages are no longer needed"))
            .fix(Fix::new(prevent))
    }
}
