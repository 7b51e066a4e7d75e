use super::client_push_policy::{SIZE_KEY, policies};
use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::model::Id;
use std::collections::BTreeMap;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "client-push-size", severity: Severity::Warning },
    title: "Brokers with a different size limit for client configs",
    summary: Summary::Named(
        "broker",
        ["has a different size limit for client configs", "have a different size limit for client configs"],
    ),
    meaning: "A client whose configs exceed client.configs.max.bytes (a draft) gets CONFIG_TOO_LARGE from some \
              brokers but not from others. Only brokers with a client config policy are compared.",
    advice: "Set client.configs.max.bytes to the same value on every broker.",
    kafka: "client.configs.max.bytes",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let with_policy = policies(context);
    let with_policy = with_policy.iter().filter(|(_, policy)| policy.is_some());
    let sizes = with_policy.filter_map(|(broker, _)| {
        let first = context.configs.broker_settings(*broker, SIZE_KEY).into_iter().next();
        Some((*broker, context.display_value(first?)?.trim().to_owned()))
    });
    let sizes: Vec<(i32, String)> = sizes.collect();
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for (_, size) in &sizes {
        let count = counts.entry(size).or_default();
        *count = count.saturating_add(1);
    }
    let Some((common, others)) = counts.iter().max_by_key(|(_, count)| **count) else {
        return;
    };
    for (broker, size) in sizes.iter().filter(|(_, size)| size != common) {
        let others = match others {
            1 => "another broker allows".to_owned(),
            others => format!("{others} others take"),
        };
        let detail = format!("{size} bytes; {others} {common}");
        violations.add(&Id::Broker(*broker), context.registration(*broker), detail);
    }
}
