//! The page of a group or a transactional ID: which broker coordinates it, and who may use it.

use super::{PageBuilder, Subject};
use crate::answers::partition::Health;
use crate::kafka::codes::ConfigResourceType;
use crate::model::Id;
use crate::model::availability::coordinators::{CoordinatorType, coordinator_partition};
use crate::model::known::{KnownPartition, KnownTopic};
use crate::model::nodes::EventTime;
use crate::render::{Page, Row, Tone};

impl<'a> PageBuilder<'_, 'a> {
    pub(super) fn coordinator_page(&self, kind: CoordinatorType, name: &str) -> Page {
        let topic = self.known(self.view().topic_named(kind.topic()));
        let partition = topic.flatten().and_then(|topic| self.partition_holding(name, topic));

        let mut page = Page::default();
        if let Some(partition) = partition {
            self.add_coordinator(partition, &mut page);
            self.add_expansions(name, partition.topic(), &mut page);
            self.add_stopped_cluster_note(&mut page);
        } else if matches!(topic, Some(None)) && !self.image().is_incomplete() {
            let topic = kind.topic();
            let text =
                format!("! No coordinator exists yet, because {topic} has not been created.");
            page.line(text, Tone::Warning);
        } else {
            let topic = kind.topic();
            let text = format!("? Its coordinator is unknown, because the state of {topic} is.");
            page.line(text, Tone::Dim);
        }
        let noun = kind.noun();
        page.line(format!("The metadata does not show whether this {noun} exists."), Tone::Dim);
        self.add_caveat(&mut page);

        if let Some(partition) = partition {
            page.section("Partition", self.partition_summary(partition));
        }
        if kind == CoordinatorType::Group {
            let configs = self.dynamic_config_rows(ConfigResourceType::GROUP, name);
            page.section("Configs", configs.into());
        }
        page.section("Access", self.current_rights(self.subject));
        page
    }

    fn partition_holding(&self, name: &str, topic: KnownTopic<'a>) -> Option<KnownPartition<'a>> {
        let number = coordinator_partition(name, topic.partitions().len())?;
        self.known(self.view().partition(topic.id(), number))?
    }

    fn add_coordinator(&self, partition: KnownPartition<'a>, page: &mut Page) {
        let name = format!("{}-{}", partition.topic().name(), partition.id());
        let health = self.partitions().health(partition);
        let state = if health == Health::Offline {
            format!("it has no coordinator, because {name} is offline")
        } else if let Some(leader) = self.known(partition.leader()) {
            format!("its coordinator is broker {leader}, the leader of {name}")
        } else {
            format!("its coordinator is the leader of {name}, which is unknown")
        };
        self.add_state(health.symbol(), &state, health.tone(), page);
    }

    /// Warns of each time that the log shows new partitions of the internal topic.
    // Kafka: BrokerMetadataPublisher gives the coordinators the partition count only once, on
    // startup.
    fn add_expansions(&self, name: &str, topic: KnownTopic<'a>, page: &mut Page) {
        let times = Vec::from_iter(topic.partitions().map(|it| self.creation_time(it)));

        let mut warnings = Vec::new();
        for (old_count, pair) in (1..).zip(times.windows(2)) {
            // The partitions of one request are in one batch, and so have the same time.
            if let [Some(previous), Some(created)] = pair
                && created.is_exact
                && created.time != previous.time
                && let Some(number) = coordinator_partition(name, old_count)
            {
                let topic = topic.name();
                let time = self.timestamp(created.time);
                warnings.push(format!(
                    "! {topic} was expanded at {time}. Brokers that started before then use the \
                     old count of {old_count} partitions, and name the leader of {topic}-{number}."
                ));
            }
        }
        for warning in warnings.into_iter().rev().take(self.row_limit()) {
            page.line(warning, Tone::Warning);
        }
    }

    fn creation_time(&self, partition: KnownPartition<'a>) -> Option<EventTime> {
        let object = self.derived.object(Id::Partition(partition.topic().id(), partition.id()))?;
        Some(self.derived.lifetime(&object)?.created)
    }

    /// The top of the partition's own page, and a link to the rest.
    fn partition_summary(&self, partition: KnownPartition<'a>) -> Page {
        let topic = partition.topic();
        let mut body = Page::default();
        if let Some(object) = self.derived.object(Id::Partition(topic.id(), partition.id())) {
            self.add_partition_state(partition, &object, &mut body);
        }

        let link = Subject::Partition(topic.name().clone(), partition.id()).to_string();
        let name = format!("{}-{}", topic.name(), partition.id());
        let mut rows = vec![Row::new("Name", name).with_link(link)];
        rows.extend(self.replica_rows(partition));
        body.rows(rows);
        body
    }
}
