//! The configs of all brokers side by side, those that differ first. The details show where each value comes from.
//!
//! ```text
//!    key                  most brokers  others  in force
//!  ! num.io.threads       8 (1, 2)      2 (3)   differs
//!    min.insync.replicas  2 (1, 3)      1 (2)   2 everywhere: cluster default
//! ```

use super::controllers::describe_since;
use super::grid::Column;
use super::listing::{ListView, Listing, Row, Source};
use super::{View, arguments};
use crate::analysis::{Agreement, BrokerConfigs, ChainLink, ConfigSource, KeyComparison, NodeHistory, Setting, Since};
use crate::image::Resource;
use crate::kafka::codes::ConfigResourceType;
use crate::model::Id;
use crate::page::{self, Page, Tone};
use crate::text::{counted, listed};
use crate::tree::Node;
use crate::tui::keys::Command;
use crate::tui::theme::Status;
use crate::tui::work::Watch;
use crate::tui::world::World;

/// The most brokers whose chains the details of a key show.
const MAX_CHAINS: usize = 6;

#[derive(Debug)]
struct AllBrokers;

pub(super) fn open_brokers(world: &World) -> Box<dyn View> {
    ListView::open(AllBrokers, world)
}

impl Source for AllBrokers {
    fn title(&self) -> String {
        "Broker configs".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::subject("key"), Column::text("most brokers"), Column::text("others"), Column::text("in force")]
    }

    fn offers(&self) -> &'static [Command] {
        &[Command::All]
    }

    fn load(&self, world: &World, all: bool, watch: &Watch) -> Option<Listing> {
        let image = world.state.image();
        let chains = Chains::new(world, watch)?;
        let keys = chains.configs.compare_all();
        let differing = keys.iter().filter(|key| key.agreement <= Agreement::Overridden).count();
        // With nothing that differs, there is room for the rest.
        let all = all || differing == 0;
        let mut rows = Vec::new();
        for key in keys.iter().take(if all { keys.len() } else { differing }) {
            watch.go_on(0).then_some(())?;
            let status = if key.agreement == Agreement::Differs { Status::Warning } else { Status::Plain };
            let groups: Vec<String> = key.groups().iter().map(ToString::to_string).collect();
            let (most, others) = groups.split_at(groups.len().min(1));
            let row = Row::new(status, [&*key.key, &most.concat(), &others.join(", "), &key.describe_in_force()]);
            rows.push(row.with_details(&*key.key, chains.compare(key), None));
        }
        if !all && keys.len() > differing {
            rows.push(Row::new(Status::Inactive, [format!("{} more: a", keys.len() - differing)]));
        }
        let brokers = image.cluster().brokers();
        let unknown: Vec<i32> =
            brokers.keys().copied().filter(|id| !chains.configs.knows_static_configs(*id)).collect();
        let counts = format!(
            "{differing} of {} {}",
            counted(keys.len(), "key", "keys"),
            if differing == 1 { "differs" } else { "differ" }
        );
        let summary = match unknown.len() {
            0 if brokers.keys().any(|id| chains.configs.reported(*id).is_none()) => {
                format!("{counts}; from server.properties")
            }
            0 => counts,
            count if count == brokers.len() => format!("{counts}; static configs unknown"),
            _ => format!("{counts}; static configs of {} unknown", listed(&unknown)),
        };
        let empty = "No broker reported static configs, and no server.properties is beside the nodes.";
        Some(Listing::new(rows, empty).with_summary(summary))
    }

    fn command_line(&self, _: &World) -> Vec<String> {
        arguments("list config-differences")
    }
}

/// Explains where the values of brokers come from.
pub(super) struct Chains<'w> {
    pub(super) configs: BrokerConfigs<'w>,
    history: &'w NodeHistory,
    world: &'w World,
}

impl<'w> Chains<'w> {
    /// None if canceled.
    pub(super) fn new(world: &'w World, watch: &Watch) -> Option<Self> {
        let configs = BrokerConfigs::new(world.state.image(), &world.input.server_properties);
        Some(Self { configs, history: world.node_history(watch)?, world })
    }

    /// A chain for each value, the rarest first.
    fn compare(&self, key: &KeyComparison) -> Page {
        let mut page = Page::default();
        let singled_out = key.overrides.get(&ConfigSource::Broker).into_iter().flatten();
        let mut brokers: Vec<i32> = Vec::new();
        for broker in singled_out.chain(key.groups().iter().rev().filter_map(|group| group.brokers.first())) {
            if !brokers.contains(broker) && brokers.len() < MAX_CHAINS {
                brokers.push(*broker);
                page.gap();
                page.line(format!("On broker {broker}"), Tone::Heading);
                page.rows(self.rows(*broker, &key.key));
            }
        }
        page
    }

    /// The value as it may be shown.
    pub(super) fn value(&self, setting: &Setting) -> String {
        let revealed = setting.value.clone().filter(|value| self.world.tree().reveals() && !value.is_empty());
        revealed.unwrap_or_else(|| self.configs.value(setting).to_string())
    }

    /// The four places where a broker looks for a key.
    pub(super) fn rows(&self, broker: i32, key: &str) -> Vec<page::Row> {
        let row = |link: ChainLink| {
            let label = format!("{} {}", if link.in_force { "▶" } else { " " }, link.label());
            let Some(setting) = &link.setting else {
                let is_unknown = link.source == ConfigSource::BrokerStatic;
                return page::Row::new(label, if is_unknown { "not reported" } else { "not set" }).toned(Tone::Quiet);
            };
            let origin = self.origin(broker, setting).map(|origin| format!(", {origin}")).unwrap_or_default();
            let row =
                page::Row::new(label, self.value(setting) + &origin).toned(link.in_force.then_some(Tone::Heading));
            page::Row { leads_to: setting_node(setting, "", broker).map(|node| self.world.tree().path(&node)), ..row }
        };
        self.configs.chain(broker, key).map(row).into()
    }

    fn origin(&self, broker: i32, setting: &Setting) -> Option<String> {
        let since = |since: Since| describe_since(since, self.world);
        Some(match setting.source {
            ConfigSource::File => format!("in {}", self.configs.file(broker)?.display()),
            ConfigSource::BrokerStatic => match self.history.static_config_change(broker, &setting.key)? {
                (when, Some(before)) => {
                    format!("reported at its start, {}; it was {} before", since(when), self.value(&before))
                }
                (when, None) => format!("reported since {}", since(Since { is_exact: true, ..when })),
            },
            _ => format!("since {}", since(self.world.state.image().log().origin(setting.record?)?.into())),
        })
    }
}

/// The tree node of a setting of a topic or broker, if the log has one.
pub(super) fn setting_node(setting: &Setting, topic: &str, broker: i32) -> Option<Node> {
    let key = || setting.key.as_str().into();
    let dynamic =
        |kind: ConfigResourceType, name: &str| Id::Config(Resource { kind: kind.0, name: name.into() }, key());
    Some(Node::Object(match setting.source {
        ConfigSource::Topic => dynamic(ConfigResourceType::TOPIC, topic),
        ConfigSource::Broker => dynamic(ConfigResourceType::BROKER, &broker.to_string()),
        ConfigSource::ClusterDefault => dynamic(ConfigResourceType::BROKER, ""),
        ConfigSource::BrokerStatic => Id::StaticConfig(broker, key()),
        ConfigSource::File | ConfigSource::Default => return None,
    }))
}
