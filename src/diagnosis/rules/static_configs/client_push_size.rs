use super::client_push_policy::{
    CLIENT_CONFIGS_MAX_BYTES_KEY, client_config_policies, effective_value, report_outliers,
};
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("client-push-size", Severity::Warning, Check::State(check), {
    title: "Brokers with a different size limit for client configs",
    summary: SummaryTemplate::WithNames(
        "broker", "{has|have} a different size limit for client configs",
    ),
    meaning:
        "A client whose configs exceed client.configs.max.bytes (a draft feature) gets \
         CONFIG_TOO_LARGE from some brokers but not from others. Only brokers with a client config \
         policy are compared.",
    advice: "Set client.configs.max.bytes to the same value on every broker.",
    kafka_references: "client.configs.max.bytes",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut sizes = Vec::new();
    for (broker, policy) in client_config_policies(context, violations) {
        if policy.is_some()
            && let Some(size) = effective_value(context, broker, CLIENT_CONFIGS_MAX_BYTES_KEY)
        {
            sizes.push((broker, Some(format!("{size} bytes"))));
        }
    }
    report_outliers(context, violations, &sizes);
}
