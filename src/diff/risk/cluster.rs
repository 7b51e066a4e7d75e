//! Risks from changes to nodes, voters and features.

use super::{Action, Difference, Found, RiskCode as R, Risks, Value, text_or};
use crate::image::KRAFT_VERSION;
use crate::kafka::codes::SecurityProtocol;
use crate::kafka::levels::{LevelText, METADATA_VERSION, downgrade_blocker};
use crate::text::Thousands;
use std::collections::HashMap;

pub(super) fn broker(difference: &Difference, id: i32, risks: &Risks<'_>, found: &mut Found) {
    if difference.action == Action::Removed {
        let replicas = risks.replicas_after.get_or_init(|| replicas_by_broker(risks));
        if let Some(count) = replicas.get(&id) {
            let count = Thousands(*count);
            let of = if count.0 == 1 { "partition has a replica" } else { "partitions have replicas" };
            found.add(R::BrokerRemoved, format!("unregistered, while {count} {of} on it"));
        }
        return;
    }
    if difference.action != Action::Changed {
        return;
    }
    if difference.became("fenced") {
        let reason = if difference.became("inControlledShutdown") {
            "fenced after it shut down"
        } else {
            "fenced: it is down or starting"
        };
        found.add(R::BrokerFenced, reason);
    } else if difference.became("inControlledShutdown") {
        found.add(R::BrokerFenced, "shuts down");
    }
    if let Some(field) = difference.field("logDirs")
        && let (Some(Value::List(before)), Some(Value::List(after))) = (&field.before, &field.after)
    {
        let lost: Vec<String> = before.iter().filter(|id| !after.contains(id)).map(Value::inline).collect();
        if !lost.is_empty() {
            found.add(R::LogDirectoryLost, format!("no longer has the log directory {}", lost.join(", ")));
        }
    }
    if let Some(field) = difference.field("rack") {
        found.add(
            R::RackChanged,
            format!(
                "{} before, {} now: its replicas were placed for the old rack",
                text_or(&field.before, "no rack"),
                text_or(&field.after, "no rack")
            ),
        );
    }
    listeners(difference, found);
    software(difference, found);
}

fn replicas_by_broker(risks: &Risks<'_>) -> HashMap<i32, u64> {
    let mut counts: HashMap<i32, u64> = HashMap::new();
    let topics = risks.after.topics().iter();
    for partition in topics.flat_map(|topic| topic.partitions()) {
        for id in risks.after.partition(partition).replicas.iter() {
            let count = counts.entry(id).or_default();
            *count = count.saturating_add(1);
        }
    }
    counts
}

pub(super) fn controller(difference: &Difference, found: &mut Found) {
    if difference.action == Action::Removed {
        return found.add(R::ControllerRemoved, "its registration is gone");
    }
    if difference.became("decommissioned") {
        found.add(R::Decommissioned, "decommissioned");
    } else if difference.action == Action::Changed && difference.field("decommissioned").is_some() {
        found.add(R::Recommissioned, "it was decommissioned, and is back");
    }
    listeners(difference, found);
    software(difference, found);
}

fn listeners(difference: &Difference, found: &mut Found) {
    for field in &difference.fields {
        let Some(name) = field.name.strip_prefix("endpoints.") else {
            continue;
        };
        let protocol = |value: &Option<Value>| match value {
            Some(Value::Endpoint(_, _, protocol)) => protocol.map(SecurityProtocol),
            _ => None,
        };
        let (Some(before), Some(after)) = (protocol(&field.before), protocol(&field.after)) else {
            continue;
        };
        let encrypts = |protocol| matches!(protocol, SecurityProtocol::SSL | SecurityProtocol::SASL_SSL);
        let asks = |protocol| matches!(protocol, SecurityProtocol::SASL_PLAINTEXT | SecurityProtocol::SASL_SSL);
        let what = match (encrypts(before) && !encrypts(after), asks(before) && !asks(after)) {
            (true, true) => "no longer encrypts or authenticates",
            (true, false) => "no longer encrypts",
            (false, true) => "no longer authenticates",
            (false, false) => continue,
        };
        let (after, before) = (after.readable(), before.readable());
        found.add(R::ListenerWeakened, format!("the listener {name} {what}: {after} now, {before} before"));
    }
}

fn software(difference: &Difference, found: &mut Found) {
    let Some(field) = difference.field("features.metadata.version") else {
        return;
    };
    let most = |value: &Option<Value>| match value {
        Some(Value::Range(_, max)) => Some(*max),
        _ => None,
    };
    if let (Some(before), Some(after)) = (most(&field.before), most(&field.after))
        && after < before
    {
        found.add(
            R::SoftwareOlder,
            format!(
                "runs older software: it supports metadata.version up to {}, {} before",
                LevelText(after),
                LevelText(before)
            ),
        );
    }
}

pub(super) fn voter(difference: &Difference, risks: &Risks<'_>, found: &mut Found) {
    let voters = risks.after.quorum().voters();
    let left = voters.map_or(0, |set| set.voters.len());
    let majority = left.div_euclid(2).saturating_add(1);
    let now = match left {
        0 => "the log names no voters any more".to_owned(),
        1 => "only one voter is left".to_owned(),
        _ => format!("{majority} of {left} voters are now a majority"),
    };
    match difference.action {
        Action::Removed => found.add(R::VoterRemoved, format!("no longer a voter: {now}")),
        Action::Added => found.add(R::VoterAdded, format!("a new voter: {now}")),
        _ => {
            if difference.field("directoryId").is_some() {
                found.add(
                    R::VoterReplaced,
                    "the same id on another disk: the former log of this voter is lost, or it is \
                     another node",
                );
            }
            let moved = |name: &str| name.starts_with("endpoints.");
            if difference.fields.iter().any(|field| moved(&field.name)) {
                found.add(R::VoterMoved, "reached elsewhere");
            }
        }
    }
}

pub(super) fn feature(difference: &Difference, name: &str, found: &mut Found) {
    let Some(field) = difference.field("level") else {
        return;
    };
    // A missing feature has level 0, except metadata.version, which every log has.
    let is_metadata_version = name == METADATA_VERSION;
    let level = |value: &Option<Value>| {
        let level = value.as_ref().and_then(Value::number);
        i16::try_from(if is_metadata_version { level? } else { level.unwrap_or(0) }).ok()
    };
    let (Some(before), Some(after)) = (level(&field.before), level(&field.after)) else {
        return;
    };
    let show = |level: i16| {
        if is_metadata_version { LevelText(level).to_string() } else { level.to_string() }
    };
    let (old, new) = (show(before), show(after));
    if after < before {
        let lost = if is_metadata_version && downgrade_blocker(before, after).is_some() {
            ": metadata that needs the higher level is lost"
        } else {
            ""
        };
        found.add(R::FeatureLowered, format!("{new}, {old} before{lost}"));
    } else if name == KRAFT_VERSION {
        found.add(R::FeatureRaised, "it cannot be downgraded".to_owned());
    } else if is_metadata_version && let Some(blocker) = downgrade_blocker(after, before) {
        found.add(R::FeatureRaised, format!("it cannot be downgraded below {}, which changed metadata", blocker.name));
    }
}

pub(super) fn migration(difference: &Difference, found: &mut Found) {
    if let Some(field) = difference.field("state") {
        let (before, after) = (text_or(&field.before, "nothing"), text_or(&field.after, "nothing"));
        found.add(R::MigrationChanged, format!("the migration from ZooKeeper is at {after}, {before} before"));
    }
}

pub(super) fn producer_ids(difference: &Difference, found: &mut Found) {
    let Some((before, after)) = difference.numbers("nextProducerId") else {
        return;
    };
    if after < before {
        found.add(R::ProducerIdsWentBack, format!("the next is {after}, {before} before: ids are reused"));
    }
}
