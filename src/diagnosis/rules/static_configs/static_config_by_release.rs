use super::static_config_drift::{differing_settings, is_set_by_somebody, values_by_release};
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("static-config-by-release",
    Severity::Info, Check::State(check), {
    title: "Static configs that differ between Kafka releases",
    summary: SummaryTemplate::WithCount(
        "config(s) {differs|differ} only between brokers on different releases",
    ),
    meaning:
        "Brokers on the same release have the same value, so the difference probably comes with the \
         release, for example as a new default. A broker's release is inferred from the highest \
         metadata.version it supports.",
    advice:
        "No action is needed during an upgrade. If a value must not change, set it explicitly in \
         server.properties.",
    kafka_references: "RegisterBrokerRecord, AbstractKafkaConfig",
    properties: [ApacheKafkaOnly],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for comparison in differing_settings(context) {
        // static-config-drift reports the other differences.
        let releases = values_by_release(context, &comparison);
        if is_set_by_somebody(context, &comparison) || releases.values().any(|it| it.len() > 1) {
            continue;
        }
        let known: Vec<_> =
            releases.iter().map(|(release, groups)| (release.max_level, &groups[0])).collect();
        let Some((_, newest)) = known.last() else { continue };
        if known.iter().any(|(_, group)| group.value != newest.value) {
            let values = known.iter().map(|(level, group)| {
                format!(
                    "{} on brokers that support up to {}",
                    group.value,
                    MetadataVersionText(*level)
                )
            });
            let broker = newest.brokers[0];
            let detail = values.collect::<Vec<_>>().join(", ");
            violations.add(
                Id::StaticConfig(broker, comparison.key),
                context.broker_registration(broker),
                detail,
            );
        }
    }
}
