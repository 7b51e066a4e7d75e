//! What the state of a copy holds of its cluster: features, brokers, counts, transactions, and the migration
//! from ZooKeeper.

use crate::analysis::PartitionCounts;
use crate::diagnosis::PointInTime;
use crate::image::{State, TransactionEnd};
use crate::kafka::codes::{ConfigResourceType, ZkMigrationState};
use crate::log::{Log, Options};
use crate::model::{Id, Value, static_configs};
use crate::problem::Code;
use crate::tree::{Node, Tree, level_name};
use serde::Serialize;
use std::borrow::Cow;
use std::sync::Arc;

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Features {
    pub(crate) metadata_version: Option<Level>,
    pub(crate) others: Vec<Level>,
    /// Why there is no metadata.version, or what that means.
    pub(crate) note: Option<Cow<'static, str>>,
    /// The metadata.version that `format` chose, while no data is in the log.
    #[serde(skip)]
    pub(crate) of_format: Option<i16>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Level {
    pub(crate) name: String,
    pub(crate) level: i16,
}

/// Registered brokers.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Brokers {
    pub(crate) registered: usize,
    /// Neither fenced nor in controlled shutdown.
    pub(crate) active: usize,
    pub(crate) fenced: Vec<i32>,
    /// Not counting fenced brokers.
    pub(crate) in_controlled_shutdown: Vec<i32>,
    pub(crate) with_static_configs: Vec<StaticConfigs>,
    /// Brokers that report no static configs, although others do.
    pub(crate) without_static_configs: Vec<i32>,
    /// Ids that have dynamic configs but no registration.
    pub(crate) only_configs: Vec<i32>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct StaticConfigs {
    pub(crate) broker: i32,
    pub(crate) configs: usize,
    pub(crate) bytes: u64,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Objects {
    pub(crate) topics: usize,
    #[serde(flatten)]
    pub(crate) partitions: PartitionCounts,
    pub(crate) config_resources: usize,
    pub(crate) configs: usize,
    pub(crate) acls: usize,
    pub(crate) quota_entities: usize,
    pub(crate) quotas: usize,
    pub(crate) scram_credentials: usize,
    pub(crate) delegation_tokens: usize,
    pub(crate) next_producer_id: Option<i64>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Transactions {
    pub(crate) committed: usize,
    pub(crate) aborted: usize,
    pub(crate) open: Option<OpenTransaction>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct OpenTransaction {
    pub(crate) name: Option<String>,
    pub(crate) since: Option<PointInTime>,
    pub(crate) records: usize,
}

/// The ZooKeeper migration, as its last record has it.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Migration {
    pub(crate) state: String,
    pub(crate) code: i8,
    pub(crate) since: Option<PointInTime>,
}

pub(crate) fn features(state: &State) -> Features {
    let features = state.image().features();
    let not_recorded = state.problems().counts().any(|(code, ..)| code == Code::NoMetadataVersion);
    let read = state.checkpoint_tally().batches() > 0 || state.log_tally().batches() > 0;
    let is_open = features.metadata_version().is_none() && !not_recorded;
    let formatted = is_open.then(|| of_format(state)).flatten();
    let note = match (features.metadata_version(), not_recorded, read) {
        (Some(_), ..) | (None, _, false) => None,
        (None, true, _) => Some("not recorded: Kafka 3.x assumes 3.0-IV1 (1), a controller of 4.x stops on it".into()),
        (None, false, true) => Some(match formatted {
            Some(level) => {
                let name = level_name(level);
                format!("not recorded yet: the first leader writes {name} ({level}), from bootstrap.checkpoint").into()
            }
            None if state.open_transaction().is_some() => "not set yet: a transaction is open that may set it".into(),
            None => "unknown: the record that sets it is missing or unreadable".into(),
        }),
    };
    Features {
        note,
        of_format: formatted,
        metadata_version: features
            .metadata_version()
            .map(|(level, _)| Level { name: level_name(level).into_owned(), level }),
        others: features.others().map(|(name, level, _)| Level { name: name.to_string(), level }).collect(),
    }
}

/// The metadata.version that `format` chose, while no data is in the log.
fn of_format(state: &State) -> Option<i16> {
    let begun =
        [state.checkpoint_tally(), state.log_tally()].into_iter().any(|tally| tally.metadata().next().is_some());
    if begun || state.problems().is_damaged() {
        return None;
    }
    let log = state.image().log();
    let path = log.storage().above(log.folder()?)?.join("bootstrap.checkpoint");
    let bootstrap = Log::open(&path, &Options::default()).ok()?;
    let state = State::read(Arc::new(bootstrap));
    state.image().features().metadata_version().map(|(level, _)| level)
}

pub(crate) fn brokers(tree: &Tree<'_>) -> Brokers {
    let image = tree.state().image();
    let brokers = image.cluster().brokers();
    let of = |is: fn(&crate::image::Broker) -> bool| {
        let these = brokers.values().filter(|b| is(b));
        these.map(|b| b.id).collect::<Vec<_>>()
    };
    let mut reporting: Vec<StaticConfigs> = tree
        .children(&Node::StaticConfigs)
        .into_iter()
        .filter_map(|child| match child.node {
            Node::BrokerStaticConfigs(broker) => Some(StaticConfigs {
                broker,
                configs: static_configs(image, broker).len(),
                bytes: match tree.object(&Node::Object(Id::Broker(broker)))?.get("staticConfigsSize") {
                    Some(Value::Size(bytes)) => bytes,
                    _ => 0,
                },
            }),
            _ => None,
        })
        .collect();
    reporting.sort_by_key(|r| r.broker);
    let reports = |id: &i32| reporting.iter().any(|r| r.broker == *id);
    let silent = brokers.keys().copied().filter(|id| !reports(id));
    let configured = image.configs().iter().map(|(resource, _)| resource);
    Brokers {
        registered: brokers.len(),
        active: of(|b| !b.fenced && !b.in_controlled_shutdown).len(),
        fenced: of(|b| b.fenced),
        in_controlled_shutdown: of(|b| !b.fenced && b.in_controlled_shutdown),
        without_static_configs: if reporting.is_empty() { Vec::new() } else { silent.collect() },
        with_static_configs: reporting,
        only_configs: configured
            .filter(|r| r.kind == ConfigResourceType::BROKER.0)
            .filter_map(|r| r.name.parse().ok())
            .filter(|id| !brokers.contains_key(id) && !image.cluster().controllers().contains_key(id))
            .collect(),
    }
}

pub(crate) fn objects(state: &State) -> Objects {
    let image = state.image();
    Objects {
        topics: image.topics().len(),
        partitions: PartitionCounts::of(image),
        config_resources: image.configs().len(),
        configs: image.configs().iter().map(|(_, configs)| configs.len()).sum(),
        acls: image.acls().len(),
        quota_entities: image.quotas().len(),
        quotas: image.quotas().iter().map(|(_, quotas)| quotas.len()).sum(),
        scram_credentials: image.scram().len(),
        delegation_tokens: image.tokens().len(),
        next_producer_id: image.producer_ids().map(|(next, _)| next),
    }
}

pub(crate) fn transactions(state: &State) -> Transactions {
    let count = |is: fn(&TransactionEnd) -> bool| state.transactions().iter().filter(|t| is(&t.end)).count();
    Transactions {
        committed: count(|end| matches!(end, TransactionEnd::Committed(_))),
        aborted: count(|end| matches!(end, TransactionEnd::Aborted { .. })),
        open: state.open_transaction().map(|t| OpenTransaction {
            name: t.name.clone(),
            since: PointInTime::of(state.image().log(), t.begin),
            records: t.records,
        }),
    }
}

pub(crate) fn migration(tree: &Tree<'_>) -> Option<Migration> {
    let image = tree.state().image();
    let (code, at) = image.migration()?;
    Some(Migration {
        state: ZkMigrationState(code).readable().to_string(),
        code,
        since: PointInTime::of(image.log(), at),
    })
}
