//! Compares the values that a message names with those in the metadata.

use super::answers::{Status, Witnessed};
use super::server_log::{LoggedFailure, Timing};
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::diagnosis::rules::features::unsupported_feature;
use crate::evidence::Cluster;
use crate::image::{Image, METADATA_VERSION, record_location};
use crate::kafka::levels::{self, MetadataVersionText};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::model::Value;
use crate::model::effective_configs::TopicDefaults;
use crate::model::nodes::EventTime;
use crate::source::RecordRef;

const UNSUPPORTED_FEATURE: Code = unsupported_feature::RULE.code();

/// Whether the cluster has, or had, the metadata.version that a release has rejected.
pub(super) fn look_up_level(failure: &LoggedFailure, image: &Image) -> Option<Witnessed> {
    let level = failure.subjects.level?;
    if !failure.message?.codes().any(|code| code == UNSUPPORTED_FEATURE) {
        return None;
    }
    // Such a level is too old rather than too new, and a rule reports that.
    if level < levels::lowest_supported_level(NEWEST_RELEASE) {
        return None;
    }

    let version = format!("metadata.version {}", MetadataVersionText(level));
    let (current_level, record) = image.features().metadata_version()?;
    if current_level != level {
        let mut superseded = image.features().superseded_levels();
        let (.., change) = superseded.find(|it| it.0 == METADATA_VERSION && it.1 == level)?;
        let when = describe_time(image, change)?;
        let sentence = format!("The cluster had {version}, which was changed {when}.");
        // A controller still stops at the old record, until it has a snapshot.
        return Some(Witnessed { sentence, problem: None, status: Status::Changed });
    }

    if failure.timing == Timing::BeforeSuccessfulStart {
        let sentence = format!("The cluster has {version}, which the node did not support then.");
        return Some(Witnessed { sentence, problem: None, status: Status::Changed });
    }

    let node = failure.logged_by.map_or("the node".to_owned(), |id| format!("node {id}"));
    let when = describe_time(image, record)?;
    let summary = format!("the release on {node} does not support {version}, which was set {when}");
    let release = match levels::first_production_release(level) {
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

/// `at TIME (offset 158)`. A snapshot shows only an upper bound.
fn describe_time(image: &Image, record: RecordRef) -> Option<String> {
    let time = EventTime::from(&image.log().origin(record)?);
    if time.is_exact {
        return Some(format!("{time} (offset {})", time.offset));
    }
    Some(time.to_string())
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
    let defaults = TopicDefaults::new(image, &cluster.server_properties(&[]));
    let effective = defaults.of_topic(image, topic).get(key);
    let value = match effective.to_value() {
        Value::Text(text) => text,
        Value::Int(number) => number.to_string(),
        _ => return None,
    };

    if value != *required {
        let sentence = format!("Topic {name} has {key}={value}, not {required}.");
        return Some(Witnessed { sentence, problem: None, status: Status::Holds });
    }
    if effective.differs || effective.has_unknown_broker {
        return None;
    }
    let sentence = format!("Topic {name} now has {key}={value}, as required.");
    Some(Witnessed { sentence, problem: None, status: Status::Over })
}
