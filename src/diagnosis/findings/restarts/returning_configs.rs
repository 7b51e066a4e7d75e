use crate::diagnosis::findings::framework::*;
use crate::diagnosis::rules::configs::orphan_topic_config::{hold_off_retention, overwrite_fixes};
use crate::diagnosis::subjects;
use crate::diff::decides_what_is_kept;
use crate::evidence::Node;
use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::model::Id;
use crate::predict::replay_bugs::OldTopicConfig;

/// Configs of deleted topics that a restart gives to their successors. Once a snapshot has them,
/// the rule with the same code takes over.
#[derive(Clone, Debug, PartialEq)]
pub struct ReturningConfigs {
    /// The nodes that would apply them.
    pub nodes: Vec<NodeIndex>,
    /// Never empty.
    pub configs: Vec<OldTopicConfig>,
    /// Whether the nodes have already started once since a deletion.
    pub has_restarted: bool,
    /// Whether they are known to be stopped.
    pub is_stopped: bool,
}

impl ReturningConfigs {
    pub(super) fn new(node: &Node, configs: Vec<OldTopicConfig>) -> Self {
        let has_restarted = configs.iter().any(|it| super::has_started_since(node, it.deletion));
        Self { nodes: Vec::new(), configs, has_restarted, is_stopped: super::is_stopped(node) }
    }

    fn summary(&self, cluster: &Cluster) -> String {
        let names = cluster.node_names(&self.nodes);
        let configs = match &self.configs[..] {
            [OldTopicConfig { topic, key, value, .. }] => {
                format!("a deleted topic's {key}={value} to {topic}")
            }
            all => format!("{} configs of deleted topics", Thousands(all.len() as u64)),
        };
        if self.has_restarted {
            let verb = singular_or_plural(&self.nodes, "applies", "apply");
            format!("{names} probably already {verb} {configs}")
        } else {
            format!("{names} would probably apply {configs} at the next start")
        }
    }

    fn may_delete_messages(&self, cluster: &Cluster) -> bool {
        let mut keys = self.configs.iter().map(|config| &config.key);
        self.nodes.iter().any(|&node| cluster.profile(node).is_broker)
            && keys.any(|key| decides_what_is_kept(ConfigResourceType::TOPIC, key))
    }
}

impl Report for ReturningConfigs {
    const SCOPE: Scope = Scope::Node;

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        const MAX_LISTED: usize = 100;
        let image = cluster.best_node().state().image();
        let mut problem =
            Problem::without_location(Code::ORPHAN_TOPIC_CONFIG, self.summary(cluster));
        for OldTopicConfig { topic, key, value, deletion } in self.configs.iter().take(MAX_LISTED) {
            let resource =
                ConfigResource { kind: ConfigResourceType::TOPIC.0, name: topic.as_str().into() };
            let subject = subjects::from_object(&Id::Config(resource, key.as_str().into()), image);
            let description =
                format!("it was {value} on the topic that was deleted at offset {deletion}");
            problem = problem.about(Subject { description, event: Some(*deletion), ..subject });
        }
        problem.subjects.count = self.configs.len() as u64;

        let mut behavior = "On startup, Kafka would give a deleted topic's configs to the new \
            topic with the same name."
            .to_owned();
        if self.may_delete_messages(cluster) {
            behavior += " That could delete its messages.";
            if self.is_stopped {
                problem = problem.severity(Severity::Error).fix(hold_off_retention());
            }
        }

        let keys = Vec::from_iter(self.configs.iter().map(|it| (&*it.topic, &*it.key)));
        problem.fixes.extend(overwrite_fixes(image, &keys));
        problem.kafka_behavior(behavior)
    }
}
