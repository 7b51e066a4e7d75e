//! Compares the values that a message names with those in the metadata.

use super::incidents::LogHistory;
use super::reading::{LoggedFailure, Timing};
use super::witness::{Status, Witnessed};
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::diagnosis::rules::features::unsupported_feature;
use crate::evidence::{Cluster, Node};
use crate::image::{Image, METADATA_VERSION, record_location};
use crate::kafka::configs::{Scope, exact_definition};
use crate::kafka::levels::{self, MetadataVersionText};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::model::Value;
use crate::model::effective_configs::keys::{CLEANUP_POLICY, Key};
use crate::model::effective_configs::{
    BrokerConfigs, EffectiveConfigs, MAIN_TOPIC_KEYS, TopicColumn, UnseenConfigs,
};
use crate::model::nodes::{EventTime, registered_max_level};
use crate::source::RecordRef;

const UNSUPPORTED_FEATURE: Code = unsupported_feature::RULE.code();
const WAIT_FOR_SNAPSHOT: &str = "If the error recurs, run the node on the newer release until it \
    has written a snapshot (*.checkpoint) since that change. Until then, a controller on the older \
    release stops at the old level in the log.";

/// Whether the cluster has, or had, the metadata.version that a release has rejected.
pub(super) fn look_up_level(
    failure: &LoggedFailure,
    image: &Image,
    history: &LogHistory,
) -> Option<Witnessed> {
    let level = failure.subjects.level?;
    if !failure.message?.codes().any(|code| code == UNSUPPORTED_FEATURE) {
        return None;
    }
    // Such a level is too old rather than too new, and a rule reports that.
    if level < levels::lowest_supported_level(NEWEST_RELEASE) {
        return None;
    }

    let (current_level, record) = image.features().metadata_version()?;
    let mut superseded = image.features().superseded_levels();
    if current_level != level && !superseded.any(|it| it.0 == METADATA_VERSION && it.1 == level) {
        return None;
    }

    let when = describe_time(image, record)?;
    if current_level < level {
        let sentence = format!(
            "The cluster had metadata.version {}, which was lowered to {} {when}.",
            MetadataVersionText(level),
            MetadataVersionText(current_level)
        );
        let next_step = Some(WAIT_FOR_SNAPSHOT);
        return Some(Witnessed { next_step, ..Witnessed::new(sentence, Status::Changed) });
    }

    // A release that rejects a level also rejects all higher ones.
    let version = format!("metadata.version {}", MetadataVersionText(current_level));

    // Files from before the error still have the registration from before the rollback.
    let reaches_error = history.last_time_of(failure).is_some() && !history.ends_before(failure);
    let has_rejoined = reaches_error
        && failure.logged_by.is_some_and(|id| is_up_with_level(image, id, current_level));
    if has_rejoined || failure.timing == Timing::BeforeSuccessfulStart {
        let sentence = format!("The cluster has {version}, which the node did not support then.");
        return Some(Witnessed::new(sentence, Status::Changed));
    }

    let node = failure.logged_by.map_or("the node".to_owned(), |id| format!("node {id}"));
    let summary = format!("the release on {node} did not support {version}, which was set {when}");
    let release = match levels::first_production_release(current_level) {
        Some(release) => format!("Kafka {release} or later"),
        None => "the release of the other nodes".to_owned(),
    };
    let downgrade = Fix::new(
        "check whether metadata.version can be lowered, with `kraftlens preflight DIR RELEASE \
         --downgrade`",
    );

    let problem = Problem::new(UNSUPPORTED_FEATURE, record_location(image.log(), record), summary)
        .severity(Severity::Error)
        .fix(Fix::new(format!("install {release} on {node} before you start it")))
        .fix(downgrade.when("if it has to stay on its release"));
    Some(problem.into())
}

/// Whether a broker is unfenced, and has registered with a release that supports `level`.
fn is_up_with_level(image: &Image, id: NodeId, level: i16) -> bool {
    let is_up = image.cluster().brokers().get(&id.0).is_some_and(|broker| !broker.fenced);
    is_up && registered_max_level(image, id.0) >= Some(level)
}

/// `at TIME (offset 158)`. A snapshot shows only an upper bound.
fn describe_time(image: &Image, record: RecordRef) -> Option<String> {
    let time = EventTime::from(&image.log().origin(record)?);
    if time.is_exact {
        return Some(format!("{time} (offset {})", time.offset));
    }
    Some(time.to_string())
}

/// Whether all log directories have the cluster ID that Kafka read where it expected another.
/// `nodes` are those that may have logged it.
// Kafka: MetaPropertiesEnsemble.verify expects the ID that the format command was given, or else
// that of another log directory.
pub(super) fn look_up_cluster_id(failure: &LoggedFailure, nodes: &[&Node]) -> Option<Witnessed> {
    let expected = failure.subjects.required.as_ref()?;
    let stored = failure.subjects.stored_cluster_id.as_ref()?;
    if nodes.is_empty() || !nodes.iter().all(|node| node.has_all_configured_disks()) {
        return None;
    }
    for dir in nodes.iter().flat_map(|node| &node.log_dirs) {
        if dir.properties()?.cluster_id.as_ref() != Some(stored) {
            return None;
        }
    }

    let sentence = format!("The node has cluster.id {stored} on disk, not {expected}.");
    Some(Witnessed::new(sentence, Status::Holds))
}

/// Whether a topic has the config for which a broker rejected its messages.
pub(super) fn look_up_rejecting_config(
    failure: &LoggedFailure,
    cluster: &Cluster,
) -> Option<Witnessed> {
    let (key, word) = failure.message?.topic_config?;
    let name = failure.subjects.topic.as_ref()?;
    let image = cluster.best_node().state().image();
    let topic = image.topics().by_name(name)?;

    let files = cluster.static_configs(&[]);
    let broker = failure.logged_by.map(|id| id.0);
    let broker = broker.or_else(|| image.cluster().brokers().keys().next().copied())?;
    let configs = EffectiveConfigs::from_files(image, &files);
    let text = Key::<String>::of_topic(exact_definition(Scope::Topic, key)?.name);
    let on_topic = configs.get_override(text, topic);
    let is_of_topic = on_topic.is_some();
    let config = on_topic.unwrap_or_else(|| configs.get(text, broker));
    // The log confirms a guess, since it names the same value.
    let value = config.open(&mut UnseenConfigs::default());

    // Only numbers and Kafka's own words are shown.
    let number = Key::<i64>::of_topic(text.name).parse(&value);
    if number.is_none() && CLEANUP_POLICY.parse(&value).is_none() {
        return None;
    }

    let holds = match (word, failure.subjects.limit) {
        (Some(word), _) => value.contains(word),
        (None, Some(limit)) => number? == limit,
        (None, None) => return None,
    };
    if holds {
        let has = if is_of_topic { "has" } else { "inherits" };
        return Some(Witnessed::new(format!("Topic {name} {has} {key}={value}."), Status::Holds));
    }
    // A default may be set in a file that was not passed.
    let sentence = format!("Topic {name} has {key}={value} now, but had another value then.");
    is_of_topic.then(|| Witnessed::new(sentence, Status::Changed))
}

/// Whether a topic has the value of a config that a message requires of it.
pub(super) fn look_up_topic_config(
    failure: &LoggedFailure,
    cluster: &Cluster,
) -> Option<Witnessed> {
    let name = failure.subjects.topic.as_ref()?;
    let key = failure.subjects.config.as_ref()?;
    let required = failure.subjects.required.as_ref()?;

    let image = cluster.best_node().state().image();
    let topic = image.topics().by_name(name)?;
    let config =
        exact_definition(Scope::Topic, key).filter(|it| MAIN_TOPIC_KEYS.contains(&it.name))?;
    let files = cluster.static_configs(&[]);
    let configs = BrokerConfigs::new(image, &files).doubting_corrected_files();
    let effective = TopicColumn::new(config, &configs).of_topic(image, topic).into_owned();
    let value = match effective.value {
        Value::Text(text) => text,
        Value::Int(number) => number.to_string(),
        _ => return None,
    };

    if value != *required {
        let sentence = format!("Topic {name} has {key}={value}, not {required}.");
        return Some(Witnessed::new(sentence, Status::Holds));
    }
    if effective.differs || effective.has_unknown_broker {
        return None;
    }
    let sentence = format!("Topic {name} now has {key}={value}, as required.");
    Some(Witnessed::new(sentence, Status::Over))
}
