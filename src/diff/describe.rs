//! Describes changes in plain language.

use super::{Action, Change, Difference, RiskCode, RiskLevel};
use crate::base::ids::Uuid;
use crate::base::text::{Thousands, counted, format_config_unit, join_and};
use crate::image::{Broker, Image, Resource};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::model::{FieldChange, Id, Kind, Object, ObjectData, Value, entity_name};

/// Describes the changes between two images. Equal changes get equal messages, so that they can be grouped.
#[derive(Clone, Copy, Debug)]
pub(super) struct Describer<'a> {
    pub(super) before: &'a Image,
    pub(super) after: &'a Image,
    pub(super) reveal: bool,
    /// Whether the images are from different clusters, so that a missing object does not mean a deletion.
    pub(super) by_name: bool,
}

impl Describer<'_> {
    /// Returns the object's name, without its kind, and what happened to it.
    pub(super) fn describe(self, change: &Change) -> (String, String) {
        let difference = &change.difference;
        let message = match (&difference.id, difference.action) {
            (Id::Topic(id), _) => self.describe_topic(*id, difference),
            (Id::Partition(..), Action::Changed) if difference.former_id.is_some() && !self.by_name => {
                "created again with its topic".to_owned()
            }
            (Id::Partition(..), Action::Changed) => self
                .describe_partition(change, true)
                .into_iter()
                .map(|(_, message)| message)
                .collect::<Vec<_>>()
                .join("; "),
            (Id::Partition(..), action) => self.presence_text(action).to_owned(),
            (Id::Voter(_), Action::Added | Action::Removed) if self.by_name => "in the quorum".to_owned(),
            (_, Action::Removed) if self.by_name => {
                let swapped =
                    |field: &FieldChange| FieldChange { after: field.before.clone(), before: None, ..field.clone() };
                let fields = difference.fields.iter().map(swapped).collect();
                let added = Difference { action: Action::Added, fields, ..difference.clone() };
                return describe_object(&added, self.after, self.before, self.reveal);
            }
            (Id::Acl(_), Action::Removed) => {
                let (name, rule) = describe_object(difference, self.before, self.after, self.reveal);
                return (name, format!("removed: {rule}"));
            }
            _ => return describe_object(difference, self.before, self.after, self.reveal),
        };
        (difference.id.name(difference.topic.as_deref()), message)
    }

    /// What it means that a partition is in one image only.
    pub(super) fn presence_text(self, action: Action) -> &'static str {
        match (self.by_name, action) {
            (true, Action::Added) => "only in the second",
            (true, _) => "only in the first",
            (false, action) => action.name(),
        }
    }

    fn describe_topic(self, id: Uuid, difference: &Difference) -> String {
        let size =
            |image: &Image, id| Thousands(image.topics().by_id(id).map_or(0, |topic| topic.partitions().len() as u64));
        let former = difference.former_id.as_ref().and_then(Id::topic).unwrap_or(id);
        let former_size = counted(size(self.before, former), "partition", "partitions");
        match difference.action {
            Action::Added => self.topic_overview(self.after, id),
            Action::Removed if self.by_name => self.topic_overview(self.before, id),
            Action::Removed => format!("deleted, with {former_size}"),
            Action::Recreated => {
                format!(
                    "deleted and created again: {former_size} before, {} now; its records are lost",
                    size(self.after, id)
                )
            }
            Action::Changed if difference.former_id.is_some() => "the name now belongs to a different topic".to_owned(),
            Action::Changed | Action::Renumbered => describe_fields(difference, self.reveal),
        }
    }

    /// A topic's partition count, replicas and first few configs.
    fn topic_overview(self, image: &Image, id: Uuid) -> String {
        const MAX_CONFIGS: usize = 3;
        let Some(topic) = image.topics().by_id(id) else {
            return "created".to_owned();
        };
        let mut message = counted(Thousands(topic.partitions().len() as u64), "partition", "partitions");
        match topic.partitions() {
            [one] => message += &format!(" on {}", broker_list(&Vec::from_iter(image.partition(one).replicas.iter()))),
            [first, ..] => message += &format!(", {} each", counted(first.replica_count(), "replica", "replicas")),
            [] => {}
        }
        let resource = Resource { kind: ConfigResourceType::TOPIC.0, name: topic.name().clone() };
        // Internal topics have the same configs everywhere.
        let Some(configs) = image.configs().get(&resource).filter(|_| !topic.name().starts_with("__")) else {
            return message;
        };
        for (key, record) in configs.iter().take(MAX_CONFIGS) {
            let config =
                Object::new(image.log(), Id::Config(resource.clone(), key.clone()), ObjectData::Record(*record));
            message += &format!(", {key}={}", value_text(&config.get("value").unwrap_or(Value::Null), self.reveal));
        }
        match configs.len().saturating_sub(MAX_CONFIGS) {
            0 => message,
            more => format!("{message} and {}", counted(more, "more config", "more configs")),
        }
    }

    /// Each thing that happened to a partition, with its worst risk. Without `is_continued`, as for a partition of a new
    /// topic, only the high risks.
    pub(super) fn describe_partition(
        self,
        Change { difference, risks }: &Change,
        is_in_both: bool,
    ) -> Vec<(Option<RiskCode>, String)> {
        let events = if is_in_both { self.partition_events(difference) } else { Vec::new() };
        let worst = |codes: &[RiskCode]| risks.iter().map(|risk| risk.code).find(|code| codes.contains(code));
        let mut all: Vec<_> = events.into_iter().map(|(codes, message)| (worst(codes), message)).collect();
        for risk in risks.iter().filter(|risk| risk.code.danger() == RiskLevel::High) {
            // The topic's row has removed partitions.
            if risk.code != RiskCode::PartitionRemoved && all.iter().all(|(code, _)| *code != Some(risk.code)) {
                let message = match risk.code {
                    RiskCode::PartitionOffline => "offline",
                    RiskCode::UnderMinIsr => "too few in-sync replicas",
                    code => code.reason(),
                };
                all.push((Some(risk.code), message.to_owned()));
            }
        }
        if all.is_empty() && is_in_both {
            let names: Vec<&str> = difference.fields.iter().map(|field| &*field.name).collect();
            all.push((risks.first().map(|risk| risk.code), format!("{} changed", join_and(&names))));
        }
        all
    }

    /// Messages about a partition that is in both images, each with the risks that it expresses.
    fn partition_events(self, difference: &Difference) -> Vec<(&'static [RiskCode], String)> {
        use RiskCode as R;
        let mut events: Vec<(&[R], String)> = Vec::new();
        let mut is_offline = false;
        if let Some(field) = difference.field("leader") {
            let leader = |value: &Option<Value>| value.as_ref().and_then(Value::as_i64);
            let message = match (leader(&field.before), leader(&field.after)) {
                (Some(old), Some(new)) => format!("leader {old} -> {new}{}", self.leader_loss_cause(old)),
                (Some(old), None) => format!("offline{}", self.leader_loss_cause(old)),
                (None, new) => format!("online again, leader {}", new.unwrap_or(-1)),
            };
            is_offline = leader(&field.after).is_none();
            events.push((&[R::PartitionOffline], message));
        }
        if let Some(field) = difference.field("replicas") {
            let message = match removed_and_added(field) {
                // Placement is not comparable across clusters.
                _ if self.by_name => {
                    format!(
                        "replication factor {} -> {}",
                        sorted_ids(&field.before).len(),
                        sorted_ids(&field.after).len()
                    )
                }
                (old, new) if old.is_empty() && new.is_empty() => "replicas reordered".to_owned(),
                (old, new) if old.is_empty() => format!("also on {}", broker_list(&new)),
                (old, new) if new.is_empty() => format!("no longer on {}", broker_list(&old)),
                (old, new) => format!("moved from {} to {}", broker_list(&old), broker_list(&new)),
            };
            events.push((&[R::ReplicasLost, R::ReplicasReplaced, R::IsrShrunk], message));
        } else {
            let (old, new) = difference.field("isr").filter(|_| !is_offline).map(removed_and_added).unwrap_or_default();
            if !old.is_empty() {
                events.push((&[R::IsrShrunk], format!("out of sync on {}", broker_list(&old))));
            }
            if !new.is_empty() {
                events.push((&[], format!("in sync again on {}", broker_list(&new))));
            }
            if let Some(field) = difference.field("directories") {
                let is_lost =
                    matches!(&field.after, Some(Value::List(all)) if all.contains(&Value::Directory(Uuid::LOST)));
                let message = if is_lost { "in a log directory that failed" } else { "in another log directory" };
                events.push((&[R::ReplicaDirectoryLost], message.to_owned()));
            }
        }
        let adding = difference.field("addingReplicas").map(|field| sorted_ids(&field.after)).unwrap_or_default();
        if !adding.is_empty() {
            events.push((&[], format!("being copied to {}", broker_list(&adding))));
        }
        let recovery = difference.field("leaderRecoveryState").and_then(|field| field.after.as_ref()?.as_text());
        if recovery == Some("RECOVERING") {
            events.push((&[R::UncleanElection], "unclean election: records are lost".to_owned()));
        }
        events
    }

    /// Why a broker no longer leads, if the second image shows that.
    fn leader_loss_cause(self, leader: i64) -> String {
        let broker = i32::try_from(leader).ok().and_then(|id| self.after.cluster().brokers().get(&id));
        match broker {
            Some(broker) if broker.fenced && broker.in_controlled_shutdown => {
                format!(", because broker {leader} has shut down")
            }
            Some(broker) if broker.fenced || broker.in_controlled_shutdown => {
                format!(", because broker {leader} is {}", broker_status(broker))
            }
            Some(_) => String::new(),
            None => format!(", because broker {leader} is no longer registered"),
        }
    }
}

fn broker_list(ids: &[impl std::fmt::Display]) -> String {
    format!("{} {}", if ids.len() == 1 { "broker" } else { "brokers" }, join_and(ids))
}

/// The ids in a list, sorted and distinct.
fn sorted_ids(value: &Option<Value>) -> Vec<i64> {
    let Some(Value::List(all)) = value else { return Vec::new() };
    let mut ids: Vec<i64> = all.iter().filter_map(Value::as_i64).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// The ids that are only in the old list, and those only in the new one.
fn removed_and_added(field: &FieldChange) -> (Vec<i64>, Vec<i64>) {
    let (old, new) = (sorted_ids(&field.before), sorted_ids(&field.after));
    let only = |a: &[i64], b: &[i64]| a.iter().copied().filter(|id| b.binary_search(id).is_err()).collect();
    (only(&old, &new), only(&new, &old))
}

/// The singular and plural nouns that precede object names.
pub(super) fn kind_nouns(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Feature => ("", "features"),
        Kind::Scram => ("user", "users"),
        Kind::ProducerIds => ("producer ids", "producer ids"),
        Kind::ZkMigration => ("ZooKeeper migration", "ZooKeeper migration"),
        Kind::Acl => ("ACL", "ACLs"),
        Kind::Token => ("delegation token", "delegation tokens"),
        Kind::StaticConfig => ("broker", "brokers"),
        kind => (kind.name(), kind.plural()),
    }
}

/// `topic orders`, `ACL`, `metadata.version`.
pub(super) fn subject(kind: Kind, name: &str) -> String {
    format!("{} {name}", kind_nouns(kind).0).trim().to_owned()
}

/// Describes a change in one sentence, without a full stop. Not for topics or partitions.
pub(crate) fn describe_change(difference: &Difference, image: &Image, reveal: bool) -> String {
    let (name, message) = describe_object(difference, image, image, reveal);
    let subject = subject(difference.kind(), &name);
    match (difference.kind(), difference.action) {
        (Kind::Acl, Action::Removed) => format!("ACL removed: {message}"),
        (Kind::Acl, _) => format!("ACL added: {message}"),
        (Kind::Quota, _) => format!("quota {message}"),
        (Kind::Voter | Kind::Scram, _) => format!("{subject} {message}"),
        _ => format!("{subject}: {message}"),
    }
}

/// Returns the object's name, without its kind, and a description of the change.
fn describe_object(difference: &Difference, before: &Image, after: &Image, reveal: bool) -> (String, String) {
    let action = difference.action;
    let name = difference.id.name(difference.topic.as_deref());
    let field = |name: &str| difference.field(name);
    let sides = |name: &str| {
        let field = field(name);
        let side = |value: Option<&Value>| value.map(|value| value_text(value, reveal));
        (side(field.and_then(|f| f.before.as_ref())), side(field.and_then(|f| f.after.as_ref())))
    };
    let text = |name: &str| {
        let (before, after) = sides(name);
        after.or(before).unwrap_or_default()
    };
    match &difference.id {
        Id::Feature(feature) => {
            let level = |value: Option<&Value>| {
                let level = value.and_then(Value::as_i64).and_then(|n| i16::try_from(n).ok()).unwrap_or(0);
                let known = levels::level(level).filter(|_| **feature == *METADATA_VERSION);
                known.map_or_else(|| level.to_string(), |known| known.name.to_owned())
            };
            let (old, new) = field("level").map_or((None, None), |f| (f.before.as_ref(), f.after.as_ref()));
            let was_unset = old.and_then(Value::as_i64).is_none_or(|level| level == 0);
            (name, if was_unset { level(new) } else { format!("{} -> {}", level(old), level(new)) })
        }
        Id::Broker(id) => {
            let message = match action {
                Action::Added => format!("registered{}", release_suffix(difference, "features")),
                Action::Removed => "unregistered".to_owned(),
                _ => {
                    let broker_status =
                        |image: &Image| image.cluster().brokers().get(id).map(|broker| broker_status(broker));
                    let (old_status, is) = (broker_status(before), broker_status(after));
                    let is_shown = field("fenced").is_some() || field("inControlledShutdown").is_some();
                    let message = is.filter(|is| is_shown && Some(*is) != old_status).map(|is| match is {
                        "up" => "up again".to_owned(),
                        is => is.to_owned(),
                    });
                    let others = describe_node_changes(difference, reveal);
                    message.into_iter().chain(others).collect::<Vec<_>>().join(", ")
                }
            };
            (name, message)
        }
        Id::Controller(_) => {
            let message = match action {
                Action::Added => format!("registered{}", release_suffix(difference, "features")),
                Action::Removed => "unregistered".to_owned(),
                _ => {
                    let message = field("decommissioned").map(|field| match field.after {
                        Some(Value::Bool(true)) => "decommissioned".to_owned(),
                        _ => "no longer decommissioned".to_owned(),
                    });
                    message.into_iter().chain(describe_node_changes(difference, reveal)).collect::<Vec<_>>().join(", ")
                }
            };
            (name, message)
        }
        Id::Voter(_) => match action {
            Action::Added => (name, "added to the quorum".to_owned()),
            Action::Removed => (name, "removed from the quorum".to_owned()),
            _ if field("directoryId").is_some() => (name, "has a different metadata directory".to_owned()),
            _ => (name, describe_node_changes(difference, reveal).join(", ")),
        },
        Id::Config(resource, key) => {
            let resource_name = match ConfigResourceType(resource.kind) {
                ConfigResourceType::TOPIC => resource.name.to_string(),
                kind => {
                    let kind = kind.readable().to_string().to_lowercase().replace('_', " ");
                    match &*resource.name {
                        "" => format!("of every {kind}"),
                        name => format!("{kind} {name}"),
                    }
                }
            };
            (resource_name, describe_setting(key, sides("value")))
        }
        Id::StaticConfig(broker, key) => {
            (broker.to_string(), format!("in its configuration file: {}", describe_setting(key, sides("value"))))
        }
        Id::Quota(entity, key) => {
            (String::new(), format!("{}: {}", entity_name(entity), describe_setting(key, sides("value"))))
        }
        Id::ProducerIds => (String::new(), format!("allocated up to {}", text("nextProducerId"))),
        Id::Acl(_) if action == Action::Renumbered => (name, "unchanged except for its id".to_owned()),
        Id::Acl(_) if action == Action::Changed => (name, describe_fields(difference, reveal)),
        Id::Acl(_) => {
            let permission = if text("permissionType") == "DENY" { "is denied" } else { "is allowed" };
            let name = match &*text("patternType") {
                "PREFIXED" => format!("{}*", text("resourceName")),
                _ => text("resourceName"),
            };
            let from = match &*text("host") {
                "*" => String::new(),
                host => format!(" from {host}"),
            };
            let resource_type = text("resourceType").to_lowercase();
            (
                String::new(),
                format!("{} {permission} {} on {resource_type} {name}{from}", text("principal"), text("operation")),
            )
        }
        Id::Scram(mechanism, user) => {
            let mechanism = crate::kafka::codes::ScramMechanism(*mechanism).readable().to_string();
            let verb = match action {
                Action::Added => "can log in with",
                Action::Removed => "can no longer log in with",
                _ => "has a new password for",
            };
            (user.to_string(), format!("{verb} {mechanism}"))
        }
        Id::Token(_) => match action {
            Action::Added => (name, format!("issued to {}", text("owner"))),
            Action::Removed => (name, format!("removed; it was issued to {}", text("owner"))),
            _ => (name, describe_fields(difference, reveal)),
        },
        Id::ZkMigration => {
            let (old, new) = sides("state");
            (name, [old, new].into_iter().flatten().collect::<Vec<_>>().join(" -> "))
        }
        _ => (name, describe_fields(difference, reveal)),
    }
}

/// A broker's status in words.
fn broker_status(broker: &Broker) -> &'static str {
    match (broker.fenced, broker.in_controlled_shutdown) {
        (false, false) => "up",
        (false, true) => "shutting down",
        (true, true) => "shut down",
        (true, false) => "down",
    }
}

/// `retention.ms 604800000 (7 days) -> 86400000 (1 day)`.
fn describe_setting(key: &str, (old, new): (Option<String>, Option<String>)) -> String {
    let value = |value: String| match format_config_unit(key, &value) {
        Some(readable) => format!("{value} ({readable})"),
        None if value.is_empty() => "\"\"".to_owned(),
        None => value,
    };
    match (old.map(value), new.map(value)) {
        (Some(old), Some(new)) if old == new => format!("{key} changed"),
        (Some(old), Some(new)) => format!("{key} {old} -> {new}"),
        (Some(old), None) => format!("{key} no longer set; it was {old}"),
        (None, new) => format!("{key}={}", new.unwrap_or_default()),
    }
}

fn value_text(value: &Value, reveal: bool) -> String {
    if reveal { value.clone().revealed().inline() } else { value.inline() }
}

fn describe_fields(difference: &Difference, reveal: bool) -> String {
    let fields = difference.fields.iter().filter(|field| !field.is_empty());
    fields.map(|field| describe_field(field, reveal)).collect::<Vec<_>>().join(", ")
}

fn describe_field(field: &FieldChange, reveal: bool) -> String {
    let side = |value: &Option<Value>| value.as_ref().map(|value| value_text(value, reveal));
    describe_setting(&field.name, (side(&field.before), side(&field.after)))
}

/// `, Kafka 4.4`: a node's release, inferred from its supported levels.
fn release_suffix(difference: &Difference, features: &str) -> String {
    let field = difference.field(&format!("{features}.{METADATA_VERSION}"));
    let release_suffix = field.and_then(|field| release_from_range(field.after.as_ref()));
    release_suffix.map_or_else(String::new, |release_suffix| format!(", Kafka {release_suffix}"))
}

fn release_from_range(range: Option<&Value>) -> Option<String> {
    match range {
        Some(Value::Range(_, max)) => levels::first_release(*max).map(|release_suffix| release_suffix.to_string()),
        _ => None,
    }
}

/// Describes the remaining changes to a broker, controller or voter.
fn describe_node_changes(difference: &Difference, reveal: bool) -> Vec<String> {
    let version = difference.field(&format!("features.{METADATA_VERSION}"));
    let releases =
        version.map(|field| (release_from_range(field.before.as_ref()), release_from_range(field.after.as_ref())));
    let mut message = Vec::new();
    if let Some((Some(old), Some(new))) = &releases {
        message.push(if old == new { format!("Kafka {new}") } else { format!("Kafka {old} -> {new}") });
    }
    for field in &difference.fields {
        match &*field.name {
            "fenced" | "inControlledShutdown" | "decommissioned" | "directoryId" => {}
            name if name.starts_with("features.") && !message.is_empty() => {}
            "logDirs" => message.push("different log directories".to_owned()),
            name => match name.strip_prefix("endpoints.") {
                Some(listener) => {
                    let side = |value: &Option<Value>| value.as_ref().map(|value| value_text(value, reveal));
                    message.push(describe_setting(listener, (side(&field.before), side(&field.after))));
                }
                None => message.push(describe_field(field, reveal)),
            },
        }
    }
    message
}
