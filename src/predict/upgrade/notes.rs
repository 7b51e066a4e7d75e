//! Notes for the operator that do not affect the decision.

use super::cluster_features::ClusterFeatures;
use super::feature_verdict::{FeatureVerdict, KafkaVariant, decide_updates};
use super::node::supported_range;
use super::request::{FeatureChange, Request};
use super::static_configs::StaticConfigCheck;
use crate::base::text::{Detail, ShortForm, Thousands, join_and, join_with_noun};
use crate::image::Image;
use crate::kafka::admin_commands::UpgradeType;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{Scope, exact_definition, why_broker_ignores};
use crate::kafka::features;
use crate::kafka::levels::{self, METADATA_VERSION, MetadataVersionText};
use crate::kafka::releases::{NEWEST_RELEASE, ReleaseRange};
use crate::log::ServerProperties;
use serde::Serialize;
use std::collections::BTreeSet;

/// Something to know about a request. `audit` reports what is wrong with the registrations
/// themselves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Note {
    /// The identifier used in JSON output.
    #[serde(rename = "code")]
    pub name: &'static str,
    /// The message, as one sentence.
    #[serde(rename = "summary")]
    pub message: String,
    /// How a page shortens a list in the message.
    #[serde(skip)]
    pub short_form: Option<ShortForm>,
}

impl Note {
    pub(crate) fn new(name: &'static str, message: String) -> Self {
        Self { name, message, short_form: None }
    }

    /// The message beside the answer.
    pub(crate) fn brief_message(&self) -> String {
        Detail::Brief.shorten(self.message.clone(), &self.short_form)
    }

    /// Whether it may affect the operator's next step.
    pub(crate) fn is_important(&self) -> bool {
        matches!(
            self.name,
            "records-missing"
                | "finalized-out-of-range"
                | "controllers-not-checked"
                | "broker-voters"
                | "new-or-retired"
                | "draft-records"
                | "ignored-dynamic-config"
                | "oauth-url"
                | "refused-topic-config"
                | "level-open"
                | "several-log-dirs"
        )
    }
}

/// Warns of brokers with more log directories than the present metadata.version supports.
pub(crate) fn note_on_log_dirs(
    cluster: &ClusterFeatures,
    files: &[ServerProperties],
) -> Option<Note> {
    cluster.metadata_version.filter(|level| *level < levels::DIRECTORY_ASSIGNMENT)?;
    let id = files.iter().find(|file| file.is_broker_with_several_log_dirs())?.node_id()?;
    let message = format!(
        "broker {id} has several log directories, which needs metadata.version 3.7-IV2, so raise \
         it to 3.7 before you move beyond Kafka 3.7; until then, later releases log an error at \
         every start"
    );
    Some(Note::new("several-log-dirs", message))
}

/// Warns of brokers that list other voters than a static quorum has. Kafka does not look at that.
pub(crate) fn note_on_broker_voters(image: &Image, files: &[ServerProperties]) -> Option<Note> {
    let voters: BTreeSet<i32> = image.quorum().voter_ids().iter().map(|id| id.0).collect();
    if voters.is_empty() || image.quorum().voters().is_some() {
        return None;
    }

    let mut brokers = Vec::new();
    for file in files.iter().filter(|file| file.is_only_broker()) {
        let listed = BTreeSet::from_iter(file.static_voters().unwrap_or_default());
        if !listed.is_empty() && listed != voters {
            brokers.extend(file.node_id());
        }
    }
    if brokers.is_empty() {
        return None;
    }

    let message = format!(
        "controller.quorum.voters on {} does not match the voters, which are {}. That does not \
         affect this request, but a broker cannot reach a leader that it does not list",
        join_with_noun("broker", &brokers),
        join_and(&voters)
    );
    Some(Note::new("broker-voters", message))
}

/// No file shows a node's JVM properties, so this can only be a note.
pub(crate) fn note_on_oauth(configs: &StaticConfigCheck) -> Option<Note> {
    let message = format!(
        "on Kafka 4.0 and later, a node with {} does not start unless that URL is allowed: add \
         -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=URL,... to KAFKA_OPTS",
        configs.oauth_url_key?
    );
    Some(Note::new("oauth-url", message))
}

/// The first metadata.version of Kafka 4: 4.0-IV0.
const FIRST_4X_LEVEL: i16 = 22;

/// What an operator should know about the request and this cluster.
pub(crate) fn collect_notes(
    image: &Image,
    cluster: &ClusterFeatures,
    request: &Request,
    variants: &[KafkaVariant],
) -> Vec<Note> {
    let mut all = Vec::new();
    let mut add = |name, message| all.push(Note::new(name, message));
    let current_level = MetadataVersionText(cluster.metadata_version.unwrap_or(0));
    let (min, max) = supported_range(&cluster.active_controller.supported_ranges, METADATA_VERSION);
    if cluster.metadata_version.is_some_and(|level| !(min..=max).contains(&level)) {
        let message = format!(
            "the release of the active controller does not start at metadata.version \
             {current_level}"
        );
        add("finalized-out-of-range", message);
    }
    if cluster.metadata_version.is_some() && !cluster.checks_controller_ranges() {
        let message = format!(
            "controllers do not register at metadata.version {current_level}, so Kafka does not \
             check them: make sure that each runs the new release"
        );
        add("controllers-not-checked", message);
    }
    for controller in cluster.controllers.values() {
        let id = controller.id;
        if controller.has_unbounded_ranges() && !controller.decommissioned {
            let message = format!(
                "controller {id} claims to support every level up to 32767, so Kafka cannot \
                 check what it runs"
            );
            add("open-ranges", message);
        }
        if controller.decommissioned && controller.supported_ranges.is_empty() {
            let message = format!(
                "controller {id} is decommissioned and lists no levels, so stock Kafka treats \
                 every feature as 0 to 0"
            );
            add("decommissioned-without-levels", message);
        }
    }
    for change in &request.changes {
        let feature = change.feature.as_str();
        all.extend(note_on_ignored_configs(image, cluster, change));
        if feature == METADATA_VERSION
            && change.level >= FIRST_4X_LEVEL
            && change.kind == UpgradeType::Upgrade
            && let Some(message) = describe_invalid_topic_configs(image)
        {
            all.push(Note::new("refused-topic-config", message));
        }
        if feature != METADATA_VERSION
            && features::feature(feature).is_none()
            && cluster.level(feature) != 0
        {
            let message = format!(
                "no known release has {feature}: this build of Kafka may behave differently"
            );
            all.push(Note::new("unknown-feature", message));
        }
    }
    all.extend(candidate_levels_note(cluster, request, variants));
    all
}

/// The dynamic configs that stop having an effect on the way from Kafka 3 to Kafka 4.
fn note_on_ignored_configs(
    image: &Image,
    cluster: &ClusterFeatures,
    change: &FeatureChange,
) -> Option<Note> {
    let reaches_kafka_4 = change.feature == METADATA_VERSION
        && change.level >= FIRST_4X_LEVEL
        && cluster.level(METADATA_VERSION) < FIRST_4X_LEVEL;
    if !reaches_kafka_4 {
        return None;
    }
    let release = change.first_supporting_release()?;

    let mut ignored = Vec::new();
    for (resource, configs) in image.configs().iter() {
        let (scope, owner) = match ConfigResourceType(resource.kind) {
            ConfigResourceType::TOPIC => (Scope::Topic, "topic"),
            ConfigResourceType::BROKER => (Scope::Broker, "broker"),
            _ => continue,
        };
        for (key, &record) in configs.iter() {
            let is_removed =
                exact_definition(scope, key).is_some_and(|it| it.is_removed_as_of(release));
            let is_invalid = scope == Scope::Broker
                && image.config_value(record).is_some_and(|value| {
                    let releases = ReleaseRange::only(release);
                    why_broker_ignores(key, &value, resource.name.is_empty(), releases).is_some()
                });
            if !is_removed && !is_invalid {
                continue;
            }
            if resource.name.is_empty() {
                ignored.push(format!("the cluster-wide {key}"));
            } else {
                ignored.push(format!("{key} of {owner} {}", resource.name));
            }
        }
    }
    if ignored.is_empty() {
        return None;
    }
    let list = ShortForm::of_names(&ignored);
    let message = format!("Kafka {release} ignores these dynamic configs: {}", list.full());
    Some(Note { name: "ignored-dynamic-config", message, short_form: Some(list) })
}

fn describe_invalid_topic_configs(image: &Image) -> Option<String> {
    let mut invalid = image.invalid_topic_configs();
    let first = invalid.next()?;
    let others = match invalid.count() {
        0 => "has a value".to_owned(),
        more => format!("and {} more have values", Thousands(more as u64)),
    };
    Some(format!(
        "{} of topic {} {others} that would prevent the latest 4.x brokers from starting: \
         `audit --only refused-topic-config --release {NEWEST_RELEASE}` lists them",
        first.key, first.resource.name
    ))
}

/// Reports the outcome for the other levels that an upcoming release may end up with.
fn candidate_levels_note(
    cluster: &ClusterFeatures,
    request: &Request,
    variants: &[KafkaVariant],
) -> Option<Note> {
    let requested = request.release_metadata_version?;
    let kind = request.changes.first()?.kind;
    let candidates = request.upcoming_release_levels.iter().filter_map(|&n| levels::level(n));
    let others = candidates.filter(|level| level.level != requested.level);
    let others = others.map(|level| {
        let changes = Request::for_release(level, kind)
            .adjust_for_features_tool(cluster.active_controller.release)
            .changes;
        let accepts = |variant| {
            decide_updates(cluster, &changes, variant).iter().all(FeatureVerdict::is_accepted)
        };
        let refusing: Vec<_> =
            variants.iter().filter(|variant| !accepts(**variant)).map(|v| v.name()).collect();
        let level = MetadataVersionText(level.level);
        match refusing.len() {
            0 => format!("{level} would be accepted"),
            all if all == variants.len() => format!("{level} would be refused"),
            _ => format!("{level} would be refused by {} Kafka", refusing.concat()),
        }
    });
    let others: Vec<_> = others.collect();
    let message = format!(
        "Kafka {} is not released yet, so its level may change: {}",
        levels::NEXT_RELEASE,
        others.join(", ")
    );
    (!others.is_empty()).then_some(Note::new("level-open", message))
}
