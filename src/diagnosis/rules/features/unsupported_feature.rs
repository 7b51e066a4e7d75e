use crate::diagnosis::rules::framework::*;
use crate::image::{Image, State};
use crate::kafka::features;
use crate::kafka::releases::Release;
use crate::predict::upgrade::RegisteredNode;

pub(crate) const RULE: Rule = rule!("unsupported-feature", Severity::Warning, Check::State(check), {
    title: "Nodes that do not support a finalized feature",
    summary: SummaryTemplate::WithNames("node", "{does|do} not support a finalized feature"),
    meaning:
        "A broker must support every finalized feature level in order to register. This one was \
         down when the feature was upgraded, so it cannot rejoin on its old release. A controller \
         shuts down when it reads an unsupported level. Controllers are not checked if they are \
         decommissioned, or if metadata.version is below 3.7-IV0.",
    advice:
        "Upgrade the node before you start it. If it is not coming back, unregister it (for a \
         controller, this requires metadata.version 4.4-IV2).",
    kafka_references: "ClusterControlManager.registerBroker, FeatureControlManager.replay",
    properties: [ApacheKafkaOnly, RefusedByRelease],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let nodes = context.cluster_features();
    if let Some(release) = context.overrides.active_controller_release
        && let Some((level, record)) = level_at_start(context)
        && let Some(needed) =
            levels::first_production_release(level).filter(|needed| *needed > release)
    {
        let version = MetadataVersionText(level);
        violations.set_summary_if_one(format!(
            "Kafka {release} would fail to start with metadata.version {version}"
        ));
        violations.add(
            Id::Feature(METADATA_VERSION.into()),
            record,
            record.map_or("set when the node was formatted".to_owned(), |record| {
                format!("upgraded {}", context.format_at(record))
            }),
        );
        violations.set_severity(Severity::Error);
        return violations.add_fix(format!("install Kafka {needed} or later on the nodes"));
    }
    if let Some(release) = context.overrides.active_controller_release
        && let Some((name, level, record)) = find_superseded_levels(context.image(), release)
            .find(|(.., record)| !is_in_newest_snapshot(context, *record))
    {
        let level = levels::format_level(name, level);
        violations.set_summary_if_one(format!(
            "Kafka {release} would fail to start, because the log still has {name} {level}"
        ));
        let detail = format!("changed {}, after the newest snapshot", context.format_at(record));
        violations.add(Id::Feature(name.into()), record, detail);
        violations.set_severity(Severity::Error);
        return violations.add_fix(wait_for_snapshot(release));
    }

    let brokers = nodes.brokers.values().map(|m| (Id::Broker(m.id), m));
    let controllers = nodes
        .controllers
        .values()
        .filter(|m| nodes.checks_controller_ranges() && !m.decommissioned);
    let controllers = controllers.map(|m| (Id::Controller(m.id), m));
    for (id, node) in brokers.chain(controllers) {
        // kraft.version is decided by the voters, not by registrations.
        let finalized = nodes.finalized_levels().filter(|(name, _)| *name != KRAFT_VERSION);
        let mismatches: Vec<_> =
            finalized.filter_map(|(name, level)| describe_mismatch(node, name, level)).collect();
        if !mismatches.is_empty() {
            if matches!(id, Id::Controller(_)) {
                violations.set_kafka_behavior(
                    "A controller shuts down when it reads a feature level that it does not \
                     support.",
                );
            }
            violations.add(id, node.registration, mismatches.join(", "));
        }
    }
    violations.add_fix("upgrade the node before you start it");
    violations.add_fix_per_object(IF_NODE_GONE, unregister_broker_fix);
    let can_unregister = can_unregister_controllers(context);
    let when = if can_unregister { IF_NODE_GONE } else { "if you run patched Kafka" };
    add_retire_controller_fixes(context, violations, when);
}

/// The earlier levels that `release` does not support, and that were replayed on the way to an
/// image. Each has its feature, and the record that replaced it.
// Checked with Kafka 4.1.1 after a downgrade from 4.2, and with 4.4.0 after raising 3.3-IV0: the
// controller stops at such a level.
pub(crate) fn find_superseded_levels(
    image: &Image,
    release: Release,
) -> impl Iterator<Item = (&'static str, i16, RecordRef)> {
    let finalized = image.features();
    // No snapshot helps if the present level is unsupported too.
    finalized.superseded_levels().filter(move |&(name, level, _)| {
        !features::is_supported(name, level, release)
            && features::is_supported(name, finalized.level(name), release)
    })
}

/// The state before a shutdown may have been read from an older snapshot than a node starts on.
fn is_in_newest_snapshot(context: &Context<'_>, record: RecordRef) -> bool {
    let Some(origin) = context.log().origin(record) else { return false };
    context.activity().snapshots.iter().any(|snapshot| snapshot.end > origin.offset)
}

/// What makes such a level disappear from the log that a node replays.
pub(crate) fn wait_for_snapshot(release: Release) -> Fix {
    Fix::new(format!(
        "before you install Kafka {release}, wait until every node has written a snapshot \
         (*.checkpoint) since the last feature update. That can take \
         metadata.log.max.snapshot.interval.ms (1 hour by default). Until then, a controller on \
         Kafka {release} would stop at the old level in the log"
    ))
}

/// Describes the mismatch if the node does not support `level`.
fn describe_mismatch(node: &RegisteredNode, name: &str, level: i16) -> Option<String> {
    let (min, max) = node.supported_range(name);
    if (min..=max).contains(&level) {
        return None;
    }
    // A registration that omits a feature of its release was not written by Kafka and proves
    // nothing.
    let release = node.inferred_release();
    let knows = release.and_then(|release| features::supported_range(name, release));
    if !node.supported_ranges.contains_key(name) && knows.is_some() {
        return None;
    }
    let level = levels::format_level(name, level);
    Some(match max {
        0 => format!("{name} is {level}, but the node does not support this feature"),
        _ => format!("{name} is {level}, but the node supports {min} to {max}"),
    })
}

/// The metadata.version with its record, or else the one in `bootstrap.checkpoint`.
fn level_at_start(context: &Context<'_>) -> Option<(i16, Option<RecordRef>)> {
    if let Some((level, record)) = context.image().features().metadata_version() {
        return Some((level, Some(record)));
    }
    let bootstrap = State::read(Arc::new(context.log().open_bootstrap()?));
    Some((bootstrap.image().features().metadata_version()?.0, None))
}
