//! The effective configs of a broker or topic, and their sources.
//!
//! ```text
//!   name                 value      set by
//!   cleanup.policy       compact    itself
//!   min.insync.replicas  2          all brokers
//!   retention.ms         604800000  default
//! ```

use super::listing::{Answer, Entry};
use crate::analysis::{ConfigSource, EffectiveConfigs, Setting};
use crate::image::Resource;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Scope};
use crate::kafka::secrets::{self, REDACTED};
use crate::model::{Fields, Id, static_configs};
use crate::text::escape;
use crate::tree::{Node, Tree};
use crate::tui::work::Watch;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Whose configs.
#[derive(Debug)]
pub(super) enum Effective {
    Broker(i32),
    Topic(Arc<str>),
}

impl Effective {
    /// Of what is selected, when it is or belongs to a broker or topic.
    pub(super) fn of(tree: &Tree<'_>, node: &Node) -> Option<Self> {
        match node {
            Node::Object(Id::Broker(id) | Id::StaticConfig(id, _)) | Node::BrokerStaticConfigs(id) => {
                Some(Self::Broker(*id))
            }
            Node::Topic(_, id) | Node::Partition(_, id, _) => {
                let topic = tree.state().image().topics().by_id(*id)?;
                Some(Self::Topic(topic.name().clone()))
            }
            _ => None,
        }
    }

    /// Every key that is set or known to have a value.
    fn keys(&self, tree: &Tree<'_>) -> BTreeSet<Arc<str>> {
        let mut keys = BTreeSet::new();
        let mut set = |resource: &Resource| {
            let configs = tree.state().image().configs().get(resource);
            keys.extend(configs.iter().flat_map(|configs| configs.keys().cloned()));
        };
        match self {
            Self::Broker(id) => {
                set(&resource(ConfigResourceType::BROKER, ""));
                set(&resource(ConfigResourceType::BROKER, &id.to_string()));
                let reported = static_configs(tree.state().image(), *id);
                keys.extend(reported.iter().map(|id| Arc::from(id.leaf())));
            }
            Self::Topic(name) => {
                set(&resource(ConfigResourceType::TOPIC, name));
                let known = configs::all().iter();
                let known = known.filter(|c| c.scope == Scope::Topic && c.is_current());
                keys.extend(known.map(|config| Arc::from(config.name)));
            }
        }
        keys
    }

    /// The setting that each broker applies to a topic.
    fn of_each(&self, tree: &Tree<'_>, key: &str) -> Vec<(i32, Setting)> {
        let Self::Topic(name) = self else {
            return Vec::new();
        };
        let image = tree.state().image();
        let configs = EffectiveConfigs::of(image, None);
        let of = |id: &i32| Some((*id, configs.of_topic(name, *id, key).into_iter().next()?));
        image.cluster().brokers().keys().filter_map(of).collect()
    }

    /// The effective setting and its source; None if brokers differ.
    fn holds(&self, tree: &Tree<'_>, key: &str) -> Option<(i32, Setting)> {
        let image = tree.state().image();
        let configs = EffectiveConfigs::of(image, None);
        let first = |settings: Vec<Setting>| settings.into_iter().next();
        match self {
            Self::Broker(id) => Some((*id, first(configs.of_broker(*id, key))?)),
            Self::Topic(name) => {
                let mut brokers = image.cluster().brokers().keys();
                // Without a broker only what the log sets for all of them counts.
                let one = brokers.next().copied().unwrap_or(-1);
                let found = first(configs.of_topic(name, one, key))?;
                let same = |id: &i32| {
                    let other = first(configs.of_topic(name, *id, key));
                    other.is_some_and(|other| other.value == found.value)
                };
                // What the topic sets itself holds everywhere.
                let everywhere = found.source == ConfigSource::Topic || brokers.all(same);
                everywhere.then_some((one, found))
            }
        }
    }
}

fn resource(kind: ConfigResourceType, name: &str) -> Resource {
    Resource { kind: kind.0, name: name.into() }
}

/// The tree node of a setting.
fn node(setting: &Setting, topic: &str, broker: i32) -> Option<Node> {
    let key: Arc<str> = setting.key.as_str().into();
    let dynamic = |kind, name: &str| Some(Node::Object(Id::Config(resource(kind, name), key.clone())));
    match setting.source {
        ConfigSource::Topic => dynamic(ConfigResourceType::TOPIC, topic),
        ConfigSource::Broker => dynamic(ConfigResourceType::BROKER, &broker.to_string()),
        ConfigSource::ClusterDefault => dynamic(ConfigResourceType::BROKER, ""),
        ConfigSource::BrokerStatic => Some(Node::Object(Id::StaticConfig(broker, key))),
        ConfigSource::File | ConfigSource::Default => None,
    }
}

impl Answer for Effective {
    fn crumb(&self) -> String {
        match self {
            Self::Broker(id) => format!("configs of broker {id}"),
            Self::Topic(name) => format!("configs of {}", escape(name)),
        }
    }

    fn columns(&self) -> &'static [(&'static str, usize)] {
        &[("name", 48), ("value", 40), ("set by", 24)]
    }

    fn entries(&self, tree: &Tree<'_>, watch: &Watch) -> Option<Vec<Entry>> {
        let (kind, topic) = match self {
            Self::Broker(_) => (ConfigResourceType::BROKER, ""),
            Self::Topic(name) => (ConfigResourceType::TOPIC, &**name),
        };
        let shown = |key: &str, setting: &Setting| {
            let text = setting.value.as_deref().unwrap_or_default();
            let secret = secrets::is_secret_config(kind, key, text);
            let hides = |at| !tree.reveals() && (secret || !tree.state().image().records().has_valid_crc(at));
            match &setting.value {
                _ if setting.record.is_some_and(hides) => REDACTED.to_owned(),
                Some(value) => value.clone(),
                None => "-".to_owned(),
            }
        };
        let keys = self.keys(tree);
        watch.expect(keys.len());
        let mut entries = Vec::new();
        for key in keys {
            if !watch.go_on(1) {
                return None;
            }
            let name = escape(&key).into_owned();
            let Some((broker, setting)) = self.holds(tree, &key) else {
                let mut facts = Fields::new().with("set by", "each broker that holds a replica");
                for (id, setting) in self.of_each(tree, &key) {
                    facts.add(format!("broker {id}"), shown(&key, &setting));
                }
                let own = entry(name, "-".to_owned(), "per broker", None);
                entries.push((false, own.with_facts(&key, facts)));
                continue;
            };
            let value = escape(&shown(&key, &setting)).into_owned();
            // A file that brokers report has all defaults too.
            let known = configs::definition(kind, &key);
            let is_default = match (&setting.value, known) {
                (Some(value), Some(known)) => known.is_default(value),
                (None, known) => known.is_none_or(|known| known.default.is_none()),
                _ => false,
            };
            let by = match setting.source {
                ConfigSource::Default => "default",
                ConfigSource::BrokerStatic if is_default => "default",
                ConfigSource::Topic => "itself",
                ConfigSource::Broker if topic.is_empty() => "itself",
                ConfigSource::Broker => "each broker",
                ConfigSource::ClusterDefault => "all brokers",
                ConfigSource::BrokerStatic | ConfigSource::File => "file",
            };
            let node = node(&setting, topic, broker);
            let facts = Fields::new().with("value", shown(&key, &setting)).with(
                "set by",
                match setting.source {
                    ConfigSource::File => "the broker's server.properties",
                    _ => "not set: Kafka's default applies",
                },
            );
            let entry = entry(name, value, by, node);
            entries.push((by == "default", entry.with_facts(&key, facts)));
        }
        // Explicit settings come before defaults.
        entries.sort_by_key(|(is_default, _)| *is_default);
        Some(entries.into_iter().map(|(_, entry)| entry).collect())
    }

    fn nothing(&self) -> &'static str {
        "the log sets none, and this broker did not report its configuration file"
    }

    fn command_line(&self) -> Vec<String> {
        let (kind, test) = match self {
            Self::Broker(id) => ("effective-configs", format!("broker = {id}")),
            Self::Topic(name) => ("configs", format!("type = TOPIC and resource = {name:?}")),
        };
        ["list", kind, "--where", &test].map(str::to_owned).to_vec()
    }
}

fn entry(name: String, value: String, by: &str, node: Option<Node>) -> Entry {
    Entry::new(vec![name, value, by.to_owned()]).about_node(node)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::image::State;
    use crate::log::{Log, Options};
    use crate::tree::Secrets;
    use std::path::Path;

    fn configs(sample: &str, of: &Effective) -> Vec<Vec<String>> {
        let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots");
        let log = Log::open(&samples.join(sample), &Options::default()).unwrap();
        let state = State::read(Arc::new(log));
        let tree = Tree::new(&state, Secrets::Masked);
        let entries = of.entries(&tree, &Watch::default()).unwrap();
        entries.into_iter().map(|entry| entry.cells).collect()
    }

    fn holds(all: &[Vec<String>], name: &str, value: &str, by: &str) {
        let found = all.iter().find(|cells| cells[0] == name);
        assert_eq!(found.unwrap()[1..], [value, by], "{name}");
    }

    #[test]
    fn the_strongest_setting_holds() {
        let dynamic = "kafka-4.4.0-dynamic/controller-3001";
        let topic = configs(dynamic, &Effective::Topic("orders".into()));
        holds(&topic, "cleanup.policy", "compact", "itself");
        holds(&topic, "min.insync.replicas", "2", "itself");
        holds(&topic, "segment.bytes", "1073741824", "default");
        // Broker 1 sets its own.
        holds(&topic, "retention.ms", "-", "per broker");
        let broker = configs(dynamic, &Effective::Broker(1));
        holds(&broker, "log.retention.ms", "86400000", "itself");
        holds(&broker, "log.cleaner.threads", "2", "all brokers");
        let secret = "listener.name.plaintext.ssl.keystore.password";
        holds(&broker, secret, REDACTED, "itself");
    }

    #[test]
    fn files_of_brokers_show_what_is_not_dynamic() {
        let broker = configs("static-configs", &Effective::Broker(1));
        holds(&broker, "node.id", "1", "file");
        holds(&broker, "log.roll.hours", "168", "default");
        holds(&broker, "min.insync.replicas", "2", "all brokers");
        let topic = configs("static-configs", &Effective::Topic("any".into()));
        // log.roll.hours of the files, in milliseconds
        holds(&topic, "segment.ms", "604800000", "default");
        holds(&topic, "min.insync.replicas", "2", "all brokers");
    }
}
