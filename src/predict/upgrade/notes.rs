//! Notes for the operator that do not affect the decision.

use super::cluster::{FeatureState, range};
use super::request::{Request, UpgradeType};
use crate::base::text::Thousands;
use crate::image::{Image, Resource};
use crate::kafka::features::{self, ELR_VERSION};
use crate::kafka::levels::{CONTROLLERS_UNREGISTER, LevelText, METADATA_VERSION};
use crate::model::analysis::MIN_ISR;
use serde::Serialize;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Note {
    /// The identifier used in JSON output.
    pub name: &'static str,
    /// The message, as one sentence.
    pub message: String,
}

impl Note {
    /// Whether it may affect the operator's next step.
    pub(crate) fn is_important(&self) -> bool {
        matches!(
            self.name,
            "records-missing"
                | "finalised-out-of-range"
                | "controllers-not-checked"
                | "decommissioned-voter"
                | "tool-refuses"
                | "refused-topic-config"
                | "level-open"
        )
    }
}

/// The config resource type of brokers.
const BROKER: i8 = 4;

/// The first metadata.version of Kafka 4: 4.0-IV0.
const FIRST_4X_LEVEL: i16 = 22;

/// What an operator should know about the request and this cluster.
pub(crate) fn collect_notes(image: &Image, cluster: &FeatureState, request: &Request) -> Vec<Note> {
    let mut all = Vec::new();
    let mut add = |name, message| all.push(Note { name, message });
    if let Some(missing) = image.log().find_missing_records() {
        let location = &missing.location;
        let message = format!("missing records may change the answer ({location}: {})", missing.summary);
        add("records-missing", message + "; check a complete copy");
    }
    let current_level = LevelText(cluster.metadata_version.unwrap_or(0));
    if cluster.metadata_version.is_some_and(|level| {
        let (min, max) = range(&cluster.active_controller.ranges, METADATA_VERSION);
        !(min..=max).contains(&level)
    }) {
        let message = format!(
            "the release of the active controller does not start at the current metadata.version {current_level}"
        );
        add("finalised-out-of-range", message);
    }
    if cluster.metadata_version.is_some() && !cluster.checks_controllers() {
        let message = format!(
            "controllers do not register at metadata.version {current_level}, so Kafka does not check them: make sure that \
             each runs the new release"
        );
        add("controllers-not-checked", message);
    }
    let is_live = |id: &i32| cluster.live_voters.as_ref().is_some_and(|ids| ids.contains(id));
    for controller in cluster.controllers.values() {
        let id = controller.id;
        if controller.has_open_ranges() && !controller.decommissioned {
            let message = format!(
                "controller {id} claims to support every level up to 32767, so it blocks nothing, whatever it runs"
            );
            add("open-ranges", message);
        }
        if !controller.decommissioned {
            continue;
        }
        if is_live(&id) {
            let message = format!(
                "controller {id} is decommissioned but still a voter: patched Kafka may accept a level that it can't \
                 read"
            );
            add("decommissioned-voter", message);
        }
        if cluster.static_voters.ids.contains(&id) {
            let message = format!("controller {id} is decommissioned but still in controller.quorum.voters");
            add("decommissioned-static-voter", message);
        }
        if controller.ranges.is_empty() {
            let message = format!(
                "controller {id} is decommissioned and lists no levels, so stock Kafka treats every feature as 0 to 0"
            );
            add("decommissioned-without-levels", message);
        }
        if cluster.metadata_version >= Some(CONTROLLERS_UNREGISTER) {
            let message = format!("controller {id} is decommissioned, and can be unregistered now");
            add("decommissioned-remains", message);
        }
    }
    let members = [("broker", &cluster.brokers), ("controller", &cluster.controllers)];
    for (role, members) in members {
        for member in members.values() {
            for name in &member.repeated {
                add(
                    "repeated-feature",
                    format!("{role} {} lists {name} more than once: the last entry wins", member.id),
                );
            }
        }
    }
    for change in &request.changes {
        if change.level == 0 && change.kind == UpgradeType::Upgrade {
            add(
                "tool-refuses",
                format!("kafka-features.sh refuses {}=0 as an upgrade: use its downgrade", change.feature),
            );
        }
        let targets_4x = *change.feature == *METADATA_VERSION && change.level >= FIRST_4X_LEVEL;
        if targets_4x && change.kind == UpgradeType::Upgrade {
            let mut refused = image.invalid_topic_configs();
            if let Some(first) = refused.next() {
                let others = match refused.count() {
                    0 => "has a value at which".to_owned(),
                    1 => "and 1 more have values at which".to_owned(),
                    more => format!("and {} more have values at which", Thousands(more as u64)),
                };
                let (key, topic) = (first.key, &first.resource.name);
                add(
                    "refused-topic-config",
                    format!(
                        "{key} of topic {topic} {others} brokers of the newest 4.x do not start: `audit --rule \
                         refused-topic-config` lists them"
                    ),
                );
            }
        }
        let enables = *change.feature == *ELR_VERSION && change.level > 0;
        if enables && cluster.level(ELR_VERSION) == 0 {
            add("writes-min-isr", describe_elr_changes(image));
        }
        let known = *change.feature == *METADATA_VERSION || features::feature(&change.feature).is_some();
        if !known && cluster.level(&change.feature) != 0 {
            add(
                "unknown-feature",
                format!("no known release has {}: this build of Kafka may behave differently", change.feature),
            );
        }
    }
    all
}

/// Describes the config changes that Kafka makes when eligible leader replicas are enabled.
// Kafka: ConfigurationControlManager.maybeGenerateElrSafetyRecords.
fn describe_elr_changes(image: &Image) -> String {
    let configs = image.configs();
    let has = |name: &str| {
        let resource = Resource { kind: BROKER, name: name.into() };
        configs.get(&resource).is_some_and(|keys| keys.contains_key(MIN_ISR))
    };
    let own = configs
        .iter()
        .filter(|(resource, keys)| resource.kind == BROKER && !resource.name.is_empty() && keys.contains_key(MIN_ISR));
    let brokers: Vec<String> = own.map(|(resource, _)| resource.name.to_string()).collect();
    let default = if has("") {
        format!("the cluster's {MIN_ISR} stays")
    } else {
        format!("the active controller's {MIN_ISR} becomes the cluster's")
    };
    if brokers.is_empty() {
        format!("enabling eligible leader replicas: {default}")
    } else {
        format!(
            "enabling eligible leader replicas: {default}, and the value set on these brokers is removed: {}",
            brokers.join(", ")
        )
    }
}
