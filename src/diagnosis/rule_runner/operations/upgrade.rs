//! A rolling upgrade, from the first restart on the new release until metadata.version is raised.

use super::{EarlierRegistrations, Operation};
use crate::diagnosis::rules::framework::*;
use crate::kafka::levels::NodeRelease;
use crate::model::nodes::max_metadata_version;

/// A broker or voter, and the highest metadata.version that it supports.
struct NodeLevel {
    id: i32,
    registration: RecordRef,
    level: Option<i16>,
    level_before_restart: Option<i16>,
}

pub(super) fn find(context: &Context<'_>, earlier: &EarlierRegistrations) -> Option<Operation> {
    let nodes = node_levels(context, earlier);
    let target = nodes.iter().filter_map(|node| node.level).max()?;
    let upgraded = nodes.iter().filter(|node| {
        node.level == Some(target) && node.level_before_restart.is_some_and(|old| old < target)
    });
    let first = upgraded.map(|node| node.registration).min()?;

    // Any level that was chosen since then ends it, even one below the new release's.
    let (level, set_by) = context.image().features().metadata_version()?;
    let offset = |record| Some(context.log().origin(record)?.offset);
    let remaining = nodes.iter().filter(|node| node.level.is_some_and(|level| level < target));
    let remaining: Vec<i32> = remaining.map(|node| node.id).sorted().dedup().collect();
    if remaining.is_empty() && (level >= target || offset(set_by) > offset(first)) {
        return None;
    }

    let release = NodeRelease { max_level: target }.describe()?;
    Operation::new(OperationKind::Upgrade { release, remaining }, first, context)
}

fn node_levels(context: &Context<'_>, earlier: &EarlierRegistrations) -> Vec<NodeLevel> {
    let image = context.image();
    let of_broker = |record| {
        let registration = image.records().broker_record(record)?;
        let feature = registration.features.iter().find(|it| it.name == *METADATA_VERSION)?;
        Some(feature.max_supported_version)
    };
    let of_controller = |record| max_metadata_version(&image.records().controller_record(record)?);

    let mut nodes = Vec::new();
    for broker in context.registered_brokers() {
        nodes.push(NodeLevel {
            id: broker.id,
            registration: broker.registration,
            level: of_broker(broker.registration),
            level_before_restart: earlier.brokers.get(&broker.id).copied().and_then(of_broker),
        });
    }
    for voter in image.quorum().voter_ids() {
        let Some(controller) = image.cluster().controllers().get(&voter.0) else { continue };
        nodes.push(NodeLevel {
            id: controller.id,
            registration: controller.registration,
            level: of_controller(controller.registration),
            level_before_restart: earlier
                .controllers
                .get(&controller.id)
                .copied()
                .and_then(of_controller),
        });
    }
    nodes
}
