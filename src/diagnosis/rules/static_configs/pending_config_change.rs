use crate::base::text::to_sentence;
use crate::diagnosis::rules::framework::*;
use crate::diff::is_high_risk_config_change;
use crate::model::effective_configs::{
    KeyComparison, PendingChange, PendingListener, RACK_KEY, setting_name,
};

pub(crate) const RULE: Rule = rule!("pending-config-change", Severity::Info, Check::State(check), {
    title: "Static configs that will change at the next restart",
    summary: SummaryTemplate::WithCount("static config(s) will change at the next restart"),
    meaning:
        "A broker's server.properties differs from what the broker reported when it registered: \
         its rack, a new listener, or any static config (RegisterBrokerRecord version 5, a \
         draft). This is a warning if `diff` would rate the change as a high risk, if the broker \
         leaves its rack, if it would differ from other brokers, or if they already have the \
         listener. Secrets are not compared, and `--override` options are unknown.",
    advice: "Review server.properties, and undo any unintended change before the broker restarts.",
    kafka_references: "RegisterBrokerRecord, KIP-1326",
});

/// What is notable about a pending change, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rating {
    HighRisk,
    MovesRack,
    AddsDrift,
    EndsDrift,
    Ordinary,
    NoEffect,
}

impl Rating {
    fn describe(self) -> Option<&'static str> {
        match self {
            Self::HighRisk => Some("this could lose messages, open access or stop clients"),
            Self::MovesRack => Some("Kafka does not move any replicas when a rack changes"),
            Self::AddsDrift => Some("the brokers will then have different values"),
            Self::EndsDrift => Some("this ends the difference between the brokers"),
            Self::Ordinary => None,
            Self::NoEffect => Some("the effective value stays the same"),
        }
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    context.open_files(NodeSet::Brokers, violations);
    let mut has_listener_subject = false;
    for listener in context.broker_configs.pending_listeners() {
        has_listener_subject |= report_listener(context, &listener, violations);
    }

    let ratings = report_changes(context, violations);
    if ratings.is_empty() {
        return;
    }
    violations.add_general_advice();
    if ratings
        .iter()
        .any(|it| matches!(it, Rating::HighRisk | Rating::MovesRack | Rating::AddsDrift))
    {
        violations.set_severity(Severity::Warning);
    }
    if let [only] = ratings[..]
        && let Some(clause) = only.describe()
        && !has_listener_subject
    {
        violations.set_explanation(to_sentence(clause));
    }
}

/// Returns false if the baseline accepts it.
// Kafka: KRaftMetadataCache reports no leader to a client whose listener the leader lacks.
fn report_listener(
    context: &Context<'_>,
    listener: &PendingListener,
    violations: &mut Violations<'_>,
) -> bool {
    let PendingListener { name, brokers, is_in_use } = listener;
    let names = join_with_noun("broker", brokers);
    let verb = if brokers.len() == 1 { "needs" } else { "need" };
    let summary = format!("{names} {verb} a restart to get the listener {name}");

    let subject = Subject::new(SubjectId::Setting("listeners".to_owned()));
    let value = format!("{name} on {}", brokers.iter().join(","));
    if !violations.add_subject(subject.with_value(value), None, summary.clone()) {
        return false;
    }
    violations.set_full_summary_if_one(summary);

    if *is_in_use {
        violations.set_severity(Severity::Warning);
        violations.add_note(format!("Clients of {name} cannot use the partitions led by {names}."));

        add_restart_preparations(context, violations, brokers);
        let pace = if brokers.len() == 1 { "" } else { ", one at a time" };
        let restart = format!("restart {}{pace}", join_all_with_noun("broker", brokers));
        violations.add_fix(Fix::restart(to_node_ids(brokers), restart));
    }
    true
}

/// Returns the rating of each change that the baseline does not accept.
fn report_changes(context: &Context<'_>, violations: &mut Violations<'_>) -> Vec<Rating> {
    let configs = &context.broker_configs;
    let Some(restart) = context.next_restart() else { return Vec::new() };

    let mut comparisons = HashMap::new();
    let mut brokers_by_change: BTreeMap<_, Vec<i32>> = BTreeMap::new();
    for change in &restart.changes {
        let Some(after) = restart.comparisons.get(&change.key) else { continue };
        let before = comparisons.entry(&change.key).or_insert_with(|| configs.compare(&change.key));
        let rating = rate(change, before, after);
        let values = [&change.current, &change.next].map(|it| configs.display_value(it));
        brokers_by_change.entry((rating, &change.key, values)).or_default().push(change.broker);
    }

    let mut reported = Vec::new();
    for ((rating, key, [current, next]), brokers) in brokers_by_change {
        let names = join_with_noun("broker", &brokers);
        let (owner, verb) =
            if brokers.len() == 1 { ("its", "changes") } else { ("their", "change") };
        let mut detail = format!("{names} {verb} it from {current} to {next}");
        if let Some(clause) = rating.describe() {
            detail = format!("{detail}; {clause}");
        }

        let subject = Subject::new(SubjectId::Setting(key.to_string()));
        let value = format!("{next} on {}", brokers.iter().join(","));
        if violations.add_subject(subject.with_value(value), None, detail) {
            violations.set_full_summary_if_one(format!(
                "at {owner} next restart, {names} {verb} {key} from {current} to {next}"
            ));
            reported.push(rating);
        }
    }
    reported
}

/// `before` and `after` compare the nodes in the key of the change.
fn rate(change: &PendingChange, before: &KeyComparison, after: &KeyComparison) -> Rating {
    let Some(effect) = &change.effect else { return Rating::NoEffect };
    let differing_before = before.count_differing_from(change.broker);
    let differing_after = after.count_differing_from(change.broker);

    if is_high_risk_config_change(&effect.key, effect.old.as_deref(), effect.new.as_deref()) {
        Rating::HighRisk
    } else if *effect.key == *RACK_KEY && effect.old.is_some() {
        Rating::MovesRack
    } else if differing_after > differing_before {
        Rating::AddsDrift
    } else if before.differs() && !after.differs() {
        Rating::EndsDrift
    } else {
        Rating::Ordinary
    }
}

/// The brokers that only have to restart for all to agree on a key. `None` if that is not enough.
pub(super) fn find_corrected_brokers(context: &Context<'_>, key: &str) -> Option<Vec<i32>> {
    let restart = context.next_restart()?;
    let mut changes = Vec::from_iter(&restart.changes);
    changes.retain(|change| setting_name(&change.key) == key);

    if restart.comparisons.get(&changes.first()?.key)?.differs() {
        return None;
    }
    Some(changes.iter().map(|change| change.broker).dedup().collect())
}

pub(super) fn restart_fix(key: &str, brokers: &[i32]) -> Fix {
    let brokers = join_all_with_noun("broker", brokers);
    let action = format!(
        "leave {key} as it is in server.properties. The next restart of {brokers} ends the \
         difference"
    );
    Fix::new(action).dangerous(broker_config_warning(key))
}
