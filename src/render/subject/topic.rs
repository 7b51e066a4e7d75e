//! The page of a topic: its health, configs, replicas, history and access.

use super::{PageBuilder, Subject};
use crate::answers::partition::{Health, ReplicaState};
use crate::base::sort::sorted_by_key;
use crate::base::text::{HumanTime, Thousands, counted};
use crate::diff::format_setting_value;
use crate::image::{BrokerList, ConfigResource};
use crate::kafka::codes::{ConfigResourceType, NO_LEADER};
use crate::kafka::configs;
use crate::model::known::{Known, KnownPartition, KnownTopic};
use crate::model::{Id, NamedValue, Value};
use crate::query::tree::Node;
use crate::render::{Link, Page, Row, RowValue, Tone};
use itertools::{Itertools as _, MinMaxResult};
use std::collections::BTreeSet;

/// What people ask about every topic, whether or not it sets them.
const MAIN_CONFIGS: [&str; 3] = ["cleanup.policy", "min.insync.replicas", "retention.ms"];
/// Up to this many brokers have a column each.
const MAX_BROKER_COLUMNS: usize = 6;

impl<'a> PageBuilder<'_, 'a> {
    pub(super) fn topic_page(&self, topic: KnownTopic<'a>) -> Option<Page> {
        let object = self.derived.object(Id::Topic(topic.id()))?;
        let mut page = Page::default();
        self.add_topic_health(topic, &mut page);
        self.add_stopped_cluster_note(&mut page);

        let mut facts = vec![describe_size(topic)];
        if let Some(lifetime) = self.derived.lifetime(&object) {
            facts.push(format!("created {}", self.time(lifetime.created)));
        }
        facts.push(format!("ID {}", topic.id()));
        page.line(facts.join(", "), None);
        self.add_caveat(&mut page);

        page.section("Effective configs", self.topic_configs(topic).into());
        page.section("Replicas", self.replica_map(topic));
        self.add_availability_history(&object, &mut page);
        page.section("Access", self.current_rights(&Subject::Topic(topic.name().clone())));
        Some(page)
    }

    /// The page of a topic that is older than the records, which delete it by its ID. `None` for
    /// any other subject.
    // Kafka: only TopicRecord has both the name and the ID.
    pub(super) fn nameless_topic_page(&self) -> Option<Page> {
        let Subject::Topic(name) = self.subject else { return None };
        let named = self.view().topic_from_before_gap(name);
        let id = named.map(|(id, _)| id).or_else(|| name.parse().ok())?;

        let mut page = Page::default();
        if self.known(self.view().topic(id)).is_none() {
            page.line("? It still exists at this time, but its state is unknown.", Tone::Dim);
        } else {
            let deletion = self.options.history?.deletion_of_nameless_topic(id)?;
            page.line(
                format!("This topic was deleted at {}.", HumanTime(deletion.time)),
                Tone::Warning,
            );
        }
        self.add_caveat(&mut page);

        let unknown_name = "? (only a snapshot from before the deletion has it)";
        let name = Row::new("Name", named.map_or(unknown_name, |(_, name)| name));
        page.section("Topic", vec![Row::new("ID", id.to_string()), name].into());
        if let Some(history) = self.read_history() {
            self.add_history(&history, Vec::new(), &mut page);
        }
        Some(page)
    }

    /// A line for each kind of trouble, the worst first.
    fn add_topic_health(&self, topic: KnownTopic<'a>, page: &mut Page) {
        let mut lines = Vec::new();
        for trouble in Health::TROUBLES {
            if let Some(text) = self.describe_trouble(topic, trouble) {
                lines.push((text, trouble.tone()));
            }
        }
        if let count @ 1.. =
            topic.partitions().filter(|it| self.partitions().may_hide_outage(*it)).count()
        {
            let partitions = counted(Thousands(count as u64), "partition", "partitions");
            lines
                .push((format!("? {partitions} may be refusing writes with acks=all."), Tone::Dim));
        }
        let unknown =
            topic.partitions().filter(|it| self.partitions().health(*it) == Health::Unknown);
        if let count @ 1.. = unknown.count() {
            let subject = counted(Thousands(count as u64), "partition is", "partitions are");
            lines.push((format!("? {subject} {}.", Health::Unknown.describe(&[])), Tone::Dim));
        }

        if lines.is_empty() && self.image().is_incomplete() {
            page.line(
                "! Its health is unknown, because some records could not be read.",
                Tone::Warning,
            );
        } else if topic.partitions().len() == 0 {
            page.line("! It has no partitions.", Tone::Warning);
        } else if lines.is_empty() {
            self.add_state("●", "all partitions are online and in sync", Tone::Added, page);
        }
        for (text, tone) in lines {
            page.line(text, tone);
        }
    }

    /// `None` if no partition is known to have it.
    fn describe_trouble(&self, topic: KnownTopic<'a>, trouble: Health) -> Option<String> {
        let mut count = 0;
        let mut bound = "";
        let mut brokers = BTreeSet::new();
        for partition in topic.partitions() {
            match self.known(self.partitions().has_trouble(partition, trouble)) {
                Some(true) => {
                    count += 1;
                    brokers.extend(self.partitions().lagging_brokers(trouble, partition));
                }
                Some(false) => {}
                None => bound = "At least ",
            }
        }
        if count == 0 {
            return None;
        }

        // Offline partitions are below their minimum too, but have a line of their own.
        let subject = if trouble == Health::UnderMinIsr
            && topic.partitions().any(|it| it.is_offline() == Ok(true))
        {
            counted(Thousands(count), "more partition is", "more partitions are")
        } else {
            counted(Thousands(count), "partition is", "partitions are")
        };
        let state = trouble.describe(&Vec::from_iter(brokers));
        Some(format!("{} {bound}{subject} {state}.", trouble.symbol()))
    }

    fn topic_configs(&self, topic: KnownTopic<'a>) -> Vec<Row> {
        let mut rows = self.dynamic_config_rows(ConfigResourceType::TOPIC, topic.name());

        // A partition has the defaults of the broker that leads it.
        let mut brokers = BTreeSet::new();
        for partition in topic.partitions() {
            let Some(replicas) = self.known(partition.list(BrokerList::Replicas)) else {
                brokers.extend(self.view().possible_broker_ids());
                break;
            };
            brokers.extend(replicas.iter());
        }
        if brokers.is_empty() {
            brokers.insert(NO_LEADER);
        }

        let mut keys = BTreeSet::from(MAIN_CONFIGS);
        keys.extend(self.derived.broker_configs().configured_topic_defaults(&brokers));
        keys.extend(self.view().unknown_topic_defaults(&brokers));
        for key in keys {
            if rows.iter().all(|row| row.label != key) {
                let mut row = self.inherited_config_row(key, &brokers);
                if self.image().is_incomplete() {
                    row.text += ", unless an unread record sets it";
                }
                rows.push(row);
            }
        }
        rows
    }

    /// The configs that are set on a topic, a broker or a group.
    pub(super) fn dynamic_config_rows(&self, kind: ConfigResourceType, name: &str) -> Vec<Row> {
        let resource = ConfigResource { kind: kind.0, name: name.into() };
        let configs = self.tree().fields(&Node::ConfigResource(resource.clone()), self.derived);

        let mut rows = Vec::new();
        for NamedValue { name: key, value } in configs {
            if value.is_unknown() {
                rows.push(self.unknown_row(key));
                continue;
            }

            let id = Id::Config(resource.clone(), key.as_ref().into());
            let since = match self.first_set_at(&id) {
                Some(at) => format!(" {at}"),
                None => self.since(self.last_change(id.clone()).filter(|time| time.is_exact)),
            };
            let place = if name.is_empty() { "cluster default" } else { "set here" };
            let text = format!("{} · {place}{since}", format_setting_value(&key, &value));
            rows.push(self.link_to_object(Row::new(&*key, text), id));
        }
        rows
    }

    fn inherited_config_row(&self, key: &str, brokers: &BTreeSet<i32>) -> Row {
        let effective = self.view().effective_configs(self.derived.server_properties());
        if let Some(config) = configs::definition(ConfigResourceType::TOPIC, key)
            && brokers.iter().any(|id| self.view().inherited_link(effective, *id, config).is_err())
        {
            return self.unknown_row(key);
        }

        let inherited =
            self.derived.broker_configs().inherited_by_topics(key, brokers.iter().copied());
        let values = inherited.describe_values(|text| {
            if configs::has_provider_variable(text) {
                return format!("unknown, from {text}");
            }
            format_setting_value(key, &Value::Text(text.to_owned()))
        });
        let sources = inherited.describe_sources() + inherited.describe_bug();
        let text = format!("{values} · {sources}{}", inherited.describe_unknown());
        Row::new(key, text).with_value(RowValue::config(key, inherited.only_value().cloned()))
    }

    /// A line for each partition, the worst first.
    fn replica_map(&self, topic: KnownTopic<'a>) -> Page {
        let mut body = Page::default();
        let mut listed: Vec<_> = topic.partitions().collect();
        if listed.is_empty() {
            return body;
        }
        listed.sort_by_cached_key(|partition| self.partitions().health(*partition));
        listed.truncate(self.row_limit());

        let replicas: Vec<_> = listed
            .iter()
            .map(|it| self.partitions().replica_states(*it).unwrap_or_default())
            .collect();
        let brokers =
            sorted_by_key(replicas.iter().flatten().map(|(id, _)| *id).unique(), |id| *id);
        let id_width = brokers.iter().map(|id| id.to_string().len()).max().unwrap_or(0);
        let has_columns = brokers.len() <= MAX_BROKER_COLUMNS;
        if has_columns && !brokers.is_empty() {
            let ids = brokers.iter().map(|id| format!("{id:<id_width$}")).join("   ");
            body.spans(vec![(Some(Tone::Dim), format!("  {:16}{ids}", "on broker"))], None);
        }

        for (&partition, replicas) in listed.iter().zip(&replicas) {
            let mut spans = vec![(Some(Tone::Dim), format!("  partition {:<6}", partition.id()))];
            if has_columns {
                for broker in &brokers {
                    let state = replicas.iter().find(|(id, _)| id == broker).map(|(_, it)| *it);
                    let symbol = state.map_or(" ", ReplicaState::symbol);
                    spans.push((state.map(ReplicaState::tone), format!("{symbol:id_width$}   ")));
                }
            } else {
                for (id, state) in replicas.iter().take(self.row_limit()) {
                    let text = format!("{} {id:<id_width$}  ", state.symbol());
                    spans.push((Some(state.tone()), text));
                }
            }
            spans.extend(self.partition_remark(partition));
            body.spans(spans, self.partition_link(partition));
        }

        if let Some(more) = Row::and_n_more((topic.partitions().len() - listed.len()) as u64) {
            let condition = format!("topicId = {}", topic.id());
            body.rows(vec![self.link_unless_removed(more, Link::Partitions(&condition))]);
        }
        let states: BTreeSet<_> = replicas.iter().flatten().map(|(_, state)| *state).collect();
        body.note(states.iter().map(|it| format!("{} {}", it.symbol(), it.label())).join("  "));
        body
    }

    /// What the symbols of its replicas do not show.
    fn partition_remark(&self, partition: KnownPartition<'a>) -> Option<(Option<Tone>, String)> {
        let (tone, text) = match self.partitions().health(partition) {
            Health::Offline => (Some(Tone::Error), "offline"),
            Health::LeaderDown => (Some(Tone::Error), "leader down"),
            Health::UnderMinIsr => (Some(Tone::Error), "under min ISR"),
            _ if partition.replica_count().is_err() => (Some(Tone::Dim), "replicas unknown"),
            _ if partition.is_reassigning() == Ok(true) => (None, "reassigning"),
            _ if partition.leader().is_err() => (Some(Tone::Dim), "leader unknown"),
            _ => return None,
        };
        Some((tone, text.to_owned()))
    }

    fn partition_link(&self, partition: KnownPartition<'a>) -> Option<String> {
        let Subject::Topic(name) = self.subject else { return None };
        Some(Subject::Partition(name.clone(), partition.id()).to_string())
    }
}

/// `12 partitions × 3 replicas`.
fn describe_size(topic: KnownTopic<'_>) -> String {
    let partitions = counted(Thousands(topic.partitions().len() as u64), "partition", "partitions");
    let factors: Known<Vec<usize>> =
        topic.partitions().map(KnownPartition::replication_factor).collect();
    match factors.unwrap_or_default().into_iter().minmax() {
        MinMaxResult::NoElements => partitions,
        MinMaxResult::MinMax(min, max) if min < max => {
            format!("{partitions} × {min} to {max} replicas")
        }
        MinMaxResult::OneElement(count) | MinMaxResult::MinMax(count, _) => {
            format!("{partitions} × {}", counted(count, "replica", "replicas"))
        }
    }
}
