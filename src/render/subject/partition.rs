//! The page of a partition: who leads it, and what each replica does.

use super::{PageBuilder, Subject};
use crate::answers::partition::{Health, ReplicaState, is_known_member};
use crate::image::BrokerList;
use crate::model::availability::{ElectionLoss, is_directory_online};
use crate::model::effective_configs::{ConfigSource, NO_NODE};
use crate::model::known::KnownPartition;
use crate::model::{Id, Object};
use crate::render::{Page, Row, Tone};

impl Health {
    pub(super) fn symbol(self) -> &'static str {
        match self {
            Self::Offline | Self::LeaderDown | Self::UnderMinIsr => "✗",
            Self::UnderReplicated => "!",
            Self::Reassigning => "+",
            Self::Unknown => "?",
            Self::InSync => "●",
        }
    }

    pub(super) fn tone(self) -> Tone {
        match self {
            Self::Offline | Self::LeaderDown | Self::UnderMinIsr => Tone::Error,
            Self::UnderReplicated | Self::Reassigning => Tone::Warning,
            Self::Unknown => Tone::Dim,
            Self::InSync => Tone::Added,
        }
    }
}

impl ReplicaState {
    pub(super) fn symbol(self) -> &'static str {
        match self {
            Self::Leader => "★",
            Self::InSync => "●",
            Self::BeingAdded => "+",
            Self::OutOfSync => "!",
            Self::BrokerDown => "✗",
            Self::Unknown => "?",
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::InSync => "in sync",
            Self::BeingAdded => "being added",
            Self::OutOfSync => "not in the ISR",
            Self::BrokerDown => "broker down",
            Self::Unknown => "unknown",
        }
    }

    pub(super) fn tone(self) -> Tone {
        match self {
            Self::Leader | Self::InSync => Tone::Added,
            Self::BeingAdded | Self::Unknown => Tone::Dim,
            Self::OutOfSync => Tone::Warning,
            Self::BrokerDown => Tone::Error,
        }
    }
}

impl<'a> PageBuilder<'_, 'a> {
    pub(super) fn partition_page(&self, partition: KnownPartition<'a>) -> Option<Page> {
        let topic = partition.topic();
        let object = self.derived.object(Id::Partition(topic.id(), partition.id()))?;

        let mut page = Page::default();
        self.add_partition_state(partition, &object, &mut page);
        match self.known(partition.election_loss()).flatten() {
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
        self.add_caveat(&mut page);
        page.section("Replicas", self.replica_rows(partition).into());

        let mut rows = Vec::new();
        if let Subject::Partition(name, _) = self.subject {
            let link = Subject::Topic(name.clone()).to_string();
            rows.push(Row::new("Topic", &**topic.name()).with_link(link));
        }
        rows.push(self.min_isr_row(partition));
        let mut fields = vec![("Leader epoch", "leaderEpoch")];
        if self.options.lists_all_rows || self.has_offline_directory(partition) {
            fields.push(("Directories", "directories"));
        }
        rows.extend(self.field_rows(&object, &fields));
        page.section("Partition", rows.into());

        self.add_availability_history(&object, &mut page);
        Some(page)
    }

    pub(super) fn add_partition_state(
        &self,
        partition: KnownPartition<'a>,
        object: &Object<'a>,
        page: &mut Page,
    ) {
        let elected =
            self.derived.time_of_record(object, |it| Some(it.partition()?.leader_record()));
        let since = self.since(elected);

        let health = self.partitions().health(partition);
        if health == Health::Offline {
            let text = match self.known(partition.offline_cause()).flatten() {
                Some(cause) => format!("✗ Offline{since}: {cause}."),
                None => format!("✗ Offline{since}."),
            };
            return page.line(text, Tone::Error);
        }

        self.add_health(health, partition, page);
        if self.partitions().may_hide_outage(partition) {
            page.line("? It may also be refusing writes with acks=all.", Tone::Dim);
        }
        if self.known(partition.is_reassigning()) == Some(true) && health != Health::Reassigning {
            self.add_health(Health::Reassigning, partition, page);
        }
        if let Some(leader) = self.known(partition.leader()) {
            let is = if since.is_empty() { "is" } else { "has been" };
            page.line(format!("Broker {leader} {is} the leader{since}."), None);
        } else if health != Health::Unknown {
            page.line("? Its leader is unknown.", Tone::Dim);
        }
    }

    fn add_health(&self, health: Health, partition: KnownPartition<'a>, page: &mut Page) {
        let state = health.describe(&self.partitions().lagging_brokers(health, partition));
        self.add_state(health.symbol(), &state, health.tone(), page);
    }

    /// Whether a replica is known to be in a log directory that is lost or has failed.
    fn has_offline_directory(&self, partition: KnownPartition<'a>) -> bool {
        let Ok(replicas) = partition.list(BrokerList::Replicas) else { return false };
        let Ok(directories) = partition.directories() else { return false };
        replicas.iter().zip(directories.iter()).any(|(broker, directory)| {
            let online = self.view().log_dirs(broker).ok().flatten().unwrap_or_default();
            !is_directory_online(directory, online.into_iter())
        })
    }

    fn min_isr_row(&self, partition: KnownPartition<'a>) -> Row {
        let Ok((min_isr, source)) = self.state.min_isr(partition) else {
            return self.unknown_row("Min ISR");
        };

        let leader = partition.leader().unwrap_or(NO_NODE);
        let resolver = self.derived.min_isr();
        let text = if source == ConfigSource::Topic || resolver.source(leader).1 {
            format!("{min_isr}, from {}", source.label())
        } else if let Some(assumed) = resolver.inherited(leader).known() {
            format!("{assumed}, from --assume")
        } else {
            "?, depends on the leading broker's server.properties".to_owned()
        };
        Row::new("Min ISR", text)
    }

    pub(super) fn replica_rows(&self, partition: KnownPartition<'a>) -> Vec<Row> {
        let Some(replicas) = self.partitions().replica_states(partition) else {
            return vec![self.unknown_row("Brokers")];
        };
        let in_sync = self.partitions().replica_set(partition, BrokerList::Isr);
        let roles = [
            (self.partitions().replica_set(partition, BrokerList::Elr), "eligible to lead (ELR)"),
            (self.partitions().replica_set(partition, BrokerList::LastKnownElr), "last known ELR"),
            (self.partitions().replica_set(partition, BrokerList::Removing), "being removed"),
        ];

        let mut rows = Vec::new();
        for &(id, state) in replicas.iter().take(self.row_limit()) {
            let label = match self.view().phase(id) {
                Ok(Some(phase)) if state == ReplicaState::BrokerDown => {
                    format!("broker {}", phase.label())
                }
                Ok(None) if self.image().is_incomplete() => {
                    format!("{}, registration unknown", state.label())
                }
                Ok(None) => "not registered".to_owned(),
                _ => state.label().to_owned(),
            };

            let mut parts = vec![label.as_str()];
            if state == ReplicaState::BrokerDown && is_known_member(id, in_sync.as_ref()) {
                parts.push("still in the ISR");
            }
            for (ids, role) in &roles {
                if is_known_member(id, ids.as_ref()) {
                    parts.push(role);
                }
            }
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
}
