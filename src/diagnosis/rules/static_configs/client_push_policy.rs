use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::model::Id;
use crate::record::Text;
use std::collections::BTreeMap;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "client-push-policy", severity: Severity::Warning },
    title: "Brokers with a different client config policy",
    summary: Summary::Named(
        "broker",
        [
            "has a different client config policy than the others",
            "have a different client config policy than the others",
        ],
    ),
    meaning: "Clients can push their configs to brokers that set client.configs.policy.class.name (a draft). If \
              brokers differ in this setting, the result depends on which broker a client connects to.",
    advice: "Set client.configs.policy.class.name to the same value on every broker.",
    kafka: "client.configs.policy.class.name",
    messages: &[],
    check: Check::State(check),
};

const POLICY_KEY: &str = "client.configs.policy.class.name";
pub(crate) const SIZE_KEY: &str = "client.configs.max.bytes";

/// Whether a key belongs to client config push, which has its own rules.
pub(crate) fn is_push_config(key: Text<'_>) -> bool {
    key == POLICY_KEY || key == SIZE_KEY
}

/// The policy of each broker whose config is known; `None` if the feature is off.
pub(crate) fn policies(context: &Context<'_>) -> Vec<(i32, Option<String>)> {
    let mut policies = Vec::new();
    for &broker in context.image().cluster().brokers().keys() {
        let first = context.configs.broker_settings(broker, POLICY_KEY).into_iter().next();
        let is_known = context.static_configs.is_reported_by(broker) || context.options.properties.is_some();
        if first.is_some() || is_known {
            let policy = first.and_then(|setting| context.display_value(setting));
            policies.push((broker, policy.filter(|class| !class.trim().is_empty())));
        }
    }
    policies
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let policies = policies(context);
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for policy in policies.iter().filter_map(|(_, policy)| policy.as_deref()) {
        let count = counts.entry(policy).or_default();
        *count = count.saturating_add(1);
    }
    let Some((common, others)) = counts.iter().max_by_key(|(_, count)| **count) else {
        return;
    };
    for (broker, policy) in &policies {
        let own = match policy.as_deref() {
            Some(policy) if policy == *common => continue,
            Some(policy) => policy,
            None => "no policy",
        };
        let others = match others {
            1 => "another broker has".to_owned(),
            others => format!("{others} others have"),
        };
        let detail = format!("{own}; {others} {common}");
        violations.add(&Id::Broker(*broker), context.registration(*broker), detail);
    }
}
