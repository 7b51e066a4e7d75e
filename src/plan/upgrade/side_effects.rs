//! What a request breaks although Kafka accepts it.

use super::Preflight;
use crate::base::problem::Fix;
use crate::base::text::{join_and, join_with_noun};
use crate::image::Image;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{Scope, exact_definition};
use crate::kafka::levels::{METADATA_VERSION, first_production_release};
use crate::kafka::releases::Release;
use crate::predict::outage::find_shared_voter_address;
use std::collections::BTreeSet;

pub(super) struct SideEffect {
    /// A clause.
    pub description: String,
    /// What to do before the request.
    pub prevention: Fix,
}

pub(super) fn find_side_effects(image: &Image, preflight: &Preflight) -> Vec<SideEffect> {
    let effects =
        [check_voter_addresses(image, preflight), check_removed_topic_configs(image, preflight)];
    effects.into_iter().flatten().collect()
}

// Checked with Kafka 4.4.0: the upgrade wrote localhost:9093 three times, and after a restart of
// all controllers there was no leader.
fn check_voter_addresses(image: &Image, preflight: &Preflight) -> Option<SideEffect> {
    if !preflight.raises_kraft_version() || preflight.cluster.ignores_kraft_version_raise() {
        return None;
    }
    let address = find_shared_voter_address(image)?;
    Some(SideEffect {
        description: format!(
            "several voters would be recorded at {address}, so the quorum would not survive a \
             restart"
        ),
        prevention: Fix::new(
            "give each controller its own address in advertised.listeners, and restart them one \
             at a time",
        ),
    })
}

// Kafka: before 4.2, the controller validates all configs of a topic at each change, and rejects
// unknown keys (KAFKA-19851).
fn check_removed_topic_configs(image: &Image, preflight: &Preflight) -> Option<SideEffect> {
    let change =
        preflight.request.changes.iter().find(|change| change.feature == METADATA_VERSION)?;
    let current = first_production_release(preflight.cluster.level(METADATA_VERSION))?;
    let target = first_production_release(change.level)?;
    let runs = preflight.cluster.active_controller.release.unwrap_or(target).max(target);
    if runs >= Release::new(4, 2) {
        return None;
    }

    let mut topics = BTreeSet::new();
    let mut keys = BTreeSet::new();
    for (resource, configs) in image.configs().iter() {
        if resource.kind != ConfigResourceType::TOPIC.0 {
            continue;
        }
        for key in configs.keys() {
            let definition = exact_definition(Scope::Topic, key);
            let last = definition.and_then(|known| known.last_release.parse::<Release>().ok());
            if last.is_some_and(|last| (current..target).contains(&last)) {
                topics.insert(&resource.name);
                keys.insert(key);
            }
        }
    }
    if topics.is_empty() {
        return None;
    }

    let topics = join_with_noun("topic", &Vec::from_iter(topics));
    let keys = join_and(keys);
    Some(SideEffect {
        description: format!(
            "Kafka {target} no longer has {keys}, and would refuse config changes to {topics}"
        ),
        prevention: Fix::new(format!("delete {keys} from {topics} with kafka-configs.sh")),
    })
}
