//! The page of a partition: who leads it, and what each replica does.

use super::{PageBuilder, Subject, field_rows};
use crate::base::text::join_with_noun;
use crate::image::{Partition, Topic};
use crate::model::Id;
use crate::model::availability::{
    ElectionLoss, OfflineCause, ReplicaSet, brokers_awaited_by_reassignment, refuses_writes,
};
use crate::model::effective_configs::ConfigSource;
use crate::model::nodes::BrokerPhase;
use crate::render::{Page, Row, Tone};

/// The state of a partition, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Health {
    Offline,
    LeaderDown,
    UnderMinIsr,
    UnderReplicated,
    Reassigning,
    InSync,
}

impl Health {
    /// Completes "it is". `lagging_brokers` are those that the partition is waiting for.
    pub(super) fn describe(self, lagging_brokers: &[i32]) -> String {
        match self {
            Self::Offline => "offline".to_owned(),
            Self::LeaderDown => "led by a broker that is down".to_owned(),
            Self::UnderMinIsr => "below min.insync.replicas: writes with acks=all fail".to_owned(),
            Self::UnderReplicated if lagging_brokers.is_empty() => "under-replicated".to_owned(),
            Self::UnderReplicated => {
                format!("under-replicated on {}", join_with_noun("broker", lagging_brokers))
            }
            Self::Reassigning if lagging_brokers.is_empty() => "being reassigned".to_owned(),
            Self::Reassigning => {
                let brokers = join_with_noun("broker", lagging_brokers);
                format!("being reassigned, and waiting for {brokers} to join the ISR")
            }
            Self::InSync => "online and in sync".to_owned(),
        }
    }

    pub(super) fn symbol(self) -> &'static str {
        match self {
            Self::Offline | Self::LeaderDown | Self::UnderMinIsr => "✗",
            Self::UnderReplicated => "!",
            Self::Reassigning => "+",
            Self::InSync => "●",
        }
    }

    pub(super) fn tone(self) -> Tone {
        match self {
            Self::Offline | Self::LeaderDown | Self::UnderMinIsr => Tone::Error,
            Self::UnderReplicated | Self::Reassigning => Tone::Warning,
            Self::InSync => Tone::Added,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ReplicaState {
    Leader,
    InSync,
    BeingAdded,
    OutOfSync,
    BrokerDown,
}

impl ReplicaState {
    pub(super) fn symbol(self) -> &'static str {
        match self {
            Self::Leader => "★",
            Self::InSync => "●",
            Self::BeingAdded => "+",
            Self::OutOfSync => "!",
            Self::BrokerDown => "✗",
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::InSync => "in sync",
            Self::BeingAdded => "being added",
            Self::OutOfSync => "not in the ISR",
            Self::BrokerDown => "broker down",
        }
    }

    pub(super) fn tone(self) -> Tone {
        match self {
            Self::Leader | Self::InSync => Tone::Added,
            Self::BeingAdded => Tone::Dim,
            Self::OutOfSync => Tone::Warning,
            Self::BrokerDown => Tone::Error,
        }
    }
}

impl<'a> PageBuilder<'_, 'a> {
    pub(super) fn partition_page(
        &self,
        topic: &'a Topic,
        partition: &'a Partition,
    ) -> Option<Page> {
        let object = self.derived.object(Id::Partition(topic.id(), partition.id()))?;
        let elected =
            self.derived.time_of_record(&object, |it| Some(it.partition()?.leader_record()));
        let since = self.since(elected);

        let mut page = Page::default();
        if let Some(cause) = OfflineCause::find(partition, self.image()) {
            page.line(format!("✗ Offline{since}: {cause}."), Tone::Error);
        } else {
            let health = self.health(topic, partition);
            self.add_health(health, partition, &mut page);
            if partition.is_reassigning() && health != Health::Reassigning {
                self.add_health(Health::Reassigning, partition, &mut page);
            }
            let is = if since.is_empty() { "is" } else { "has been" };
            page.line(format!("Broker {} {is} the leader{since}.", partition.leader()), None);
        }
        match ElectionLoss::of(partition, self.image().records()) {
            Some(loss @ ElectionLoss::Nothing) => {
                page.line(format!("It is recovering after the {}.", loss.describe()), None);
            }
            Some(loss) => {
                page.line(
                    format!("! It is recovering from an {}.", loss.describe()),
                    Tone::Warning,
                );
            }
            None => {}
        }
        self.add_stopped_cluster_note(&mut page);
        page.section("Replicas", self.replica_rows(partition).into());

        let mut rows = Vec::new();
        if let Subject::Partition(name, _) = self.subject {
            let link = Subject::Topic(name.clone()).to_string();
            rows.push(Row::new("Topic", &**topic.name()).with_link(link));
        }
        let (min_isr, source) = self.derived.min_isr().for_partition(topic, partition);
        let mut text = format!("{min_isr}, from {}", source.label());
        if source != ConfigSource::Topic && self.derived.min_isr().is_assumed(partition.leader().0)
        {
            text.push_str(" (assumed)");
        }
        rows.push(Row::new("Min ISR", text));
        let fields = [("Leader epoch", "leaderEpoch"), ("Directories", "directories")];
        rows.extend(field_rows(&object, &fields));
        page.section("Partition", rows.into());

        self.add_availability_history(&object, &mut page);
        Some(page)
    }

    fn add_health(&self, health: Health, partition: &'a Partition, page: &mut Page) {
        let state = health.describe(&self.lagging_brokers(health, partition));
        self.add_state(health.symbol(), &state, health.tone(), page);
    }

    fn replica_rows(&self, partition: &'a Partition) -> Vec<Row> {
        let view = self.image().partition_view(partition);
        let replicas = self.replica_states(partition);
        let in_sync = ReplicaSet::new(view.isr);
        let roles = [
            (ReplicaSet::new(view.elr), "eligible to lead (ELR)"),
            (ReplicaSet::new(view.last_known_elr), "last known ELR"),
            (ReplicaSet::new(view.removing), "being removed"),
        ];

        let mut rows = Vec::new();
        for &(id, state) in replicas.iter().take(self.row_limit()) {
            let broker = self.image().cluster().brokers().get(&id);
            let is_registered = broker.is_some();
            let label = match broker {
                Some(broker) if state == ReplicaState::BrokerDown => {
                    format!("broker {}", BrokerPhase::of(broker, self.image().records()).label())
                }
                _ => state.label().to_owned(),
            };

            let mut parts = vec![label.as_str()];
            if !is_registered && self.image().is_incomplete() {
                parts.push("registration unknown");
            } else if !is_registered {
                parts = vec!["not registered"];
            }
            if state == ReplicaState::BrokerDown && in_sync.contains(id) {
                parts.push("still in the ISR");
            }
            parts.extend(roles.iter().filter(|(ids, _)| ids.contains(id)).map(|(_, role)| *role));
            if rows.is_empty() && replicas.len() > 1 {
                parts.push("preferred");
            }

            let text = format!("{} {}", state.symbol(), parts.join(", "));
            let row = Row::new(format!("Broker {id}"), text).with_tone(state.tone());
            rows.push(row.with_link(Subject::Broker(id).to_string()));
        }
        rows.extend(Row::and_n_more((replicas.len() - rows.len()) as u64));
        rows
    }

    pub(super) fn health(&self, topic: &Topic, partition: &Partition) -> Health {
        let (min_isr, _) = self.derived.min_isr().for_partition(topic, partition);
        if partition.is_offline() {
            Health::Offline
        } else if self.is_known_to_be_down(partition.leader().0) {
            Health::LeaderDown
        } else if refuses_writes(partition, min_isr, self.image()) {
            Health::UnderMinIsr
        } else if partition.is_under_replicated() {
            Health::UnderReplicated
        } else if partition.is_reassigning() {
            Health::Reassigning
        } else {
            Health::InSync
        }
    }

    /// A broker without a registration is gone, unless that record may be lost.
    fn is_known_to_be_down(&self, broker: i32) -> bool {
        match self.image().cluster().brokers().get(&broker) {
            Some(_) => !self.derived.is_broker_unfenced(broker),
            None => !self.image().is_incomplete(),
        }
    }

    /// By broker id, the preferred leader first.
    pub(super) fn replica_states(&self, partition: &'a Partition) -> Vec<(i32, ReplicaState)> {
        let view = self.image().partition_view(partition);
        let in_sync = ReplicaSet::new(view.isr);
        let adding = ReplicaSet::new(view.adding);

        let mut states = Vec::new();
        for id in view.replicas.iter() {
            let state = if self.is_known_to_be_down(id) {
                ReplicaState::BrokerDown
            } else if id == partition.leader().0 {
                ReplicaState::Leader
            } else if in_sync.contains(id) {
                ReplicaState::InSync
            } else if adding.contains(id) {
                ReplicaState::BeingAdded
            } else {
                ReplicaState::OutOfSync
            };
            states.push((id, state));
        }
        states
    }

    /// The brokers that keep a partition in this state.
    pub(super) fn lagging_brokers(&self, health: Health, partition: &'a Partition) -> Vec<i32> {
        if health == Health::Reassigning {
            return brokers_awaited_by_reassignment(&self.image().partition_view(partition));
        }

        let states = self.replica_states(partition).into_iter();
        states.filter(|(_, state)| *state >= ReplicaState::OutOfSync).map(|(id, _)| id).collect()
    }
}
