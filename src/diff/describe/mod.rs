//! Describes changes in plain language.

mod masked;
pub(super) mod message;
mod state_sentences;
mod unrated;

pub(crate) use state_sentences::describe_state;

use super::risk::{PAST_ELECTION_FIELD, restates_values};
use super::server_properties::SEVERAL_KEYS;
use super::{Action, AssessedDifference, Difference, ReplicaChange, RiskCode, RiskLevel};
use crate::base::ids::Uuid;
use crate::base::text::{
    Thousands, counted, humanize_config_value, join_and, join_examples_with_noun,
};
use crate::image::{BrokerList, Image};
use crate::kafka::codes::{AclResourceType, ConfigResourceType, ScramMechanism};
use crate::kafka::levels::{self, METADATA_VERSION, NodeRelease};
use crate::model::access::Resources;
use crate::model::availability::{ElectionLoss, OfflineCause};
use crate::model::known::{KnownImage, KnownPartition};
use crate::model::nodes::BrokerPhase;
use crate::model::{FieldChange, Id, Kind, Value, quota_entity_name};
use itertools::Itertools as _;
use message::{Message, Wording};
use std::collections::BTreeSet;

/// The risks of a partition that was added, removed or recreated. They are shown in the row of its
/// topic.
pub(super) const TOPIC_ROW_RISKS: [RiskCode; 5] = [
    RiskCode::TopicRecreated,
    RiskCode::TopicRemoved,
    RiskCode::PartitionRemoved,
    RiskCode::KeyedPartitionsAdded,
    RiskCode::PartitionsAdded,
];

/// Describes the changes between two images. Equal changes get equal messages, so that they can be
/// grouped. A clause that needs an unknown value is left out.
#[derive(Clone, Copy, Debug)]
pub(super) struct Describer<'a> {
    pub(super) before: KnownImage<'a>,
    pub(super) after: KnownImage<'a>,
    pub(super) reveals_secrets: bool,
    /// Whether the images are from different clusters, so that a missing object does not mean a
    /// deletion.
    pub(super) is_cross_cluster: bool,
}

impl<'a> Describer<'a> {
    /// For changes within one log, of which `image` is any image.
    fn within(image: &'a Image, reveals_secrets: bool) -> Self {
        let image = KnownImage::new(image);
        Self { before: image, after: image, reveals_secrets, is_cross_cluster: false }
    }

    /// What happened to the object, and why that is a risk if it is not evident.
    pub(super) fn describe(self, change: &AssessedDifference) -> String {
        let mut message = self.describe_change(change);
        if let Some(line) = change.undone_line {
            message = format!("temporarily, from line {line}: {message}");
        }
        let has_own_clauses = change.difference.kind() == Kind::Partition
            && change.difference.action == Action::Changed;
        if change.is_unrated() && !has_own_clauses {
            return format!("{message}; {}", describe_both_ratings(change));
        }
        if let Some(risk) = change.conditional_risk()
            && !has_own_clauses
        {
            return format!("{message}; {}", risk.describe());
        }
        let Some(risk) = change.risks.first() else { return message };
        let is_evident = match change.difference.kind() {
            Kind::Topic => change.difference.action != Action::Added,
            Kind::Feature => self.is_cross_cluster,
            kind => kind == Kind::Partition,
        };
        if is_evident {
            return message;
        }

        let needs_reason = !self.is_cross_cluster
            && matches!(risk.code, RiskCode::UpgradeIrreversible | RiskCode::ScramPasswordChanged);
        match &risk.effect {
            Some(effect) if restates_values(effect, &change.difference) => message,
            Some(effect) if risk.code.level() != RiskLevel::Low => format!("{message}; {effect}"),
            _ if risk.code.is_high() || needs_reason => {
                format!("{message}; {}", risk.reason)
            }
            _ => message,
        }
    }

    fn describe_change(self, change: &AssessedDifference) -> String {
        let difference = &change.difference;
        match (&difference.id, difference.action) {
            _ if self.has_unknown_side(difference) => self.describe_unrated(difference),
            (Id::Topic(id), _) => self.describe_topic(*id, change),
            (Id::Partition(..), Action::Changed) => self
                .describe_partition(change, true)
                .into_iter()
                .map(|(_, message)| message)
                .join("; "),
            (Id::Partition(..), action) => self.describe_partition_presence(action).to_owned(),
            (Id::StaticConfig(broker, key), action) if **key == *SEVERAL_KEYS => self
                .describe_static_config_reporting(*broker, action)
                .unwrap_or_default()
                .to_owned(),
            (Id::Voter(_), Action::Added | Action::Removed) if self.is_cross_cluster => {
                "in the quorum".to_owned()
            }
            (_, Action::Removed) if self.is_cross_cluster => {
                let mut added = Difference { action: Action::Added, ..difference.clone() };
                added.fields.iter_mut().for_each(|field| field.after = field.before.take());
                self.describe_non_topic(&added)
            }
            (Id::Acl(_), Action::Removed) => {
                format!("removed: {}", self.describe_non_topic(difference))
            }
            _ => match self.describe_masked_changes(difference) {
                Some(message) => message,
                None => self.describe_non_topic(difference),
            },
        }
    }

    /// What to say instead of each key, if a broker reports it in only one of the images.
    pub(super) fn describe_static_config_reporting(
        self,
        broker: i32,
        action: Action,
    ) -> Option<&'static str> {
        if action == Action::Changed {
            return None;
        }
        let is_reported = self.after.reports_static_configs(broker).ok()?;
        if self.before.reports_static_configs(broker).ok()? == is_reported {
            return match action {
                Action::Reported if self.is_cross_cluster => Some("the second reports more keys"),
                Action::Unreported if self.is_cross_cluster => Some("the first reports more keys"),
                Action::Reported => {
                    Some("more keys are reported; their earlier values are unknown")
                }
                _ => Some("some keys are no longer reported"),
            };
        }

        Some(if self.is_cross_cluster && is_reported {
            "static configs are reported only in the second"
        } else if self.is_cross_cluster {
            "static configs are reported only in the first"
        } else if is_reported {
            "static configs are now reported; the earlier values are unknown"
        } else {
            "static configs are no longer reported"
        })
    }

    /// What it means that a partition is in one image only, or was recreated.
    pub(super) fn describe_partition_presence(self, action: Action) -> &'static str {
        match (self.is_cross_cluster, action) {
            (true, Action::Added) => "only in the second",
            (true, _) => "only in the first",
            (false, Action::Recreated) => "deleted and recreated",
            (false, action) => action.name(),
        }
    }

    fn describe_topic(self, id: Uuid, change: &AssessedDifference) -> String {
        let difference = &change.difference;
        let size = |image: KnownImage<'_>, id| match image.topic(id) {
            Ok(Some(topic)) => Thousands(topic.partitions().len() as u64),
            _ => Thousands(0),
        };
        let former = difference.former_id.as_ref().and_then(Id::topic).unwrap_or(id);
        let former_size = counted(size(self.before, former), "partition", "partitions");
        match difference.action {
            Action::Added => self.topic_overview(self.after, id, &change.configs),
            Action::Removed if self.is_cross_cluster => {
                self.topic_overview(self.before, id, &change.configs)
            }
            Action::Removed => format!("deleted, with {former_size}"),
            Action::Recreated => {
                let mut size = size(self.after, id).to_string();
                if self.after.stand_ins().partition_counts.contains(&id) {
                    size = "the default number".to_owned();
                }
                let mut message = format!(
                    "deleted and recreated: {former_size} before, {size} now; its records \
                     are lost"
                );
                for config in change.configs.iter().filter(|config| is_notable(config)) {
                    message += &format!("; {}", self.describe_non_topic(&config.difference));
                }
                message
            }
            Action::Changed if difference.former_id.is_some() => {
                "the name now belongs to a different topic".to_owned()
            }
            _ => self.describe_fields(difference),
        }
    }

    /// A topic's partition count, replicas and a few configs, including all that have a risk.
    pub(super) fn topic_overview(
        self,
        image: KnownImage<'_>,
        id: Uuid,
        configs: &[AssessedDifference],
    ) -> String {
        const MAX_CONFIGS: usize = 3;
        let Ok(Some(topic)) = image.topic(id) else {
            return "created".to_owned();
        };
        let mut message =
            counted(Thousands(topic.partitions().len() as u64), "partition", "partitions");
        let stand_ins = image.stand_ins();
        if stand_ins.partition_counts.contains(&id) {
            message = "the default number of partitions".to_owned();
        }
        if stand_ins.replication_factors.contains(&id) {
            message += ", the default replication factor";
        } else if let Some(first) = topic.partitions().next()
            && let Ok(replicas) = first.list(BrokerList::Replicas)
        {
            if topic.partitions().len() == 1 && stand_ins.placements.contains(&(id, 0)) {
                message += &format!(", replication factor {}", replicas.len());
            } else if topic.partitions().len() == 1 {
                let brokers = Vec::from_iter(replicas.iter().map(i64::from));
                message += &format!(" on {}", format_brokers(&brokers));
            } else {
                message += &format!(", {} each", counted(replicas.len(), "replica", "replicas"));
            }
        }

        let (mut shown, harmless): (Vec<_>, Vec<_>) =
            configs.iter().partition(|config| is_notable(config));
        // Internal topics have the same configs everywhere.
        let harmless = if topic.name().starts_with("__") { Vec::new() } else { harmless };
        let room = MAX_CONFIGS.saturating_sub(shown.len());
        shown.extend(harmless.iter().take(room).copied());
        for config in shown {
            let [old, new] = config.difference.old_and_new("value");
            if let Id::Config(_, key) = &config.difference.id
                && let Some(value) = new.or(old)
            {
                message += &format!(", {key}={}", self.reveal_if_allowed(value).to_line());
            }
        }
        match harmless.len().saturating_sub(room) {
            0 => message,
            more => format!("{message} and {}", counted(more, "more config", "more configs")),
        }
    }

    /// Each thing that happened to a partition, with its worst risk. Without `is_in_both_states`,
    /// as for a partition of a new topic, only the high risks.
    pub(super) fn describe_partition(
        self,
        change: &AssessedDifference,
        is_in_both_states: bool,
    ) -> Vec<(Option<RiskCode>, Message)> {
        let AssessedDifference { difference, risks, .. } = change;
        let events =
            if is_in_both_states { self.describe_partition_events(difference) } else { Vec::new() };
        let worst = |codes: &[RiskCode]| {
            risks.iter().map(|risk| risk.code).find(|code| codes.contains(code))
        };
        let mut all: Vec<_> =
            events.into_iter().map(|(codes, message)| (worst(codes), message)).collect();
        for risk in risks.iter().filter(|risk| risk.code.is_high()) {
            let code = risk.code;
            if !TOPIC_ROW_RISKS.contains(&code) && all.iter().all(|(other, _)| *other != Some(code))
            {
                let words = match code {
                    RiskCode::PartitionOffline => "offline",
                    RiskCode::UnderMinIsr => "under min ISR",
                    code => code.reason(),
                };
                let clauses = [Some(words), risk.condition.as_deref()];
                all.push((Some(code), Message::text(clauses.into_iter().flatten().join(", "))));
            }
        }
        if is_in_both_states && change.is_unrated() {
            all.push((None, Message::text(describe_both_ratings(change))));
        }
        if all.is_empty() && is_in_both_states {
            let names: Vec<&str> = difference.fields.iter().map(|field| &*field.name).collect();
            all.push((
                risks.first().map(|risk| risk.code),
                Message::text(format!("{} changed", join_and(&names))),
            ));
        }
        all
    }

    /// Messages about a partition that is in both images, each with the risks that it expresses.
    fn describe_partition_events(
        self,
        difference: &Difference,
    ) -> Vec<(&'static [RiskCode], Message)> {
        use RiskCode as R;
        let mut events: Vec<(&[R], Message)> = Vec::new();
        let mut is_offline = false;
        if difference.field("leader").is_some() {
            let [old, new] = difference.old_and_new_numbers("leader");
            let message = match (old, new) {
                // A reassignment moved it, whatever became of its broker afterwards.
                (Some(old), Some(new))
                    if removed_and_added(difference, "replicas").0.contains(&old) =>
                {
                    Message::new(Wording::LeaderChanged, [old], [new])
                }
                (Some(old), Some(new)) => self.describe_new_leader(old, new),
                (Some(_), None) => self.describe_offline(&difference.id),
                (None, new) => Message::new(Wording::OnlineAgain, [], [new.unwrap_or(-1)]),
            };
            is_offline = new.is_none();
            events.push((&[R::PartitionOffline], message));
        }
        let replica_risks =
            &[R::ReplicasReduced, R::ReplicationLowered, R::AllReplicasReplaced, R::IsrShrunk];
        if difference.field("replicas").is_some()
            && let Some((old, new)) = self.replication_factor_change(&difference.id)
        {
            // The brokers differ from partition to partition, and would take a row each.
            let message = Message::text(ReplicaChange::replication_factor(old, new).to_string());
            events.push((replica_risks, message));
        } else if difference.field("replicas").is_some() {
            let message = match removed_and_added(difference, "replicas") {
                // Placement is not comparable across clusters.
                _ if self.is_cross_cluster => {
                    let [old, new] =
                        difference.old_and_new("replicas").map(|value| sorted_ids(value).len());
                    Message::text(ReplicaChange::replication_factor(old, new).to_string())
                }
                (old, new) if old.is_empty() && new.is_empty() => {
                    Message::text(ReplicaChange::Reordered.to_string())
                }
                (old, new) if old.is_empty() => Message::with_brokers("also on", new),
                (old, new) if new.is_empty() => Message::with_brokers("no longer on", old),
                (old, new) => Message::new(Wording::ReplicasMoved, old, new),
            };
            events.push((replica_risks, message));
        } else {
            let (old, mut new) = removed_and_added(difference, "isr");
            // A replica that was being copied joins for the first time.
            let (copied, _) = removed_and_added(difference, "addingReplicas");
            new.retain(|id| copied.binary_search(id).is_err());
            if !is_offline && !old.is_empty() {
                events.push((&[R::IsrShrunk], Message::with_brokers("left the ISR on", old)));
            }
            if !is_offline && !new.is_empty() {
                events.push((&[], Message::with_brokers("rejoined the ISR on", new)));
            }
            if let Some(field) = difference.field("directories") {
                let is_lost = match &field.after {
                    Some(Value::List(all)) => all.contains(&Value::Directory(Uuid::LOST)),
                    _ => false,
                };
                let message =
                    if is_lost { "in a failed log directory" } else { "in another log directory" };
                events.push((&[R::ReplicaDirectoryLost], Message::text(message)));
            }
        }
        let adding = sorted_ids(difference.old_and_new("addingReplicas")[1]);
        if !adding.is_empty() {
            events.push((&[], Message::with_brokers("being copied to", adding)));
        }
        if let Some(message) = self.describe_end_of_reassignment(difference) {
            events.push((&[], Message::text(message)));
        }
        if difference.field("leaderRecoveryState").is_some()
            && let Some(loss) = self.election_loss(&difference.id)
        {
            events.push((&[R::UncleanElection], Message::text(loss.describe())));
        }
        if let [_, Some(time)] = difference.old_and_new(PAST_ELECTION_FIELD) {
            let message = format!("unclean election at {}: messages may be lost", time.to_line());
            events.push((&[R::UncleanElection], Message::text(message)));
        }
        events
    }

    /// The number of replicas in both images, if it differs. A reassignment counts as completed.
    fn replication_factor_change(self, id: &Id) -> Option<(usize, usize)> {
        let factor = |image| Some(find_partition(image, id)?.target_replicas().ok()?.len());
        factor(self.before).zip(factor(self.after)).filter(|(old, new)| old != new)
    }

    /// What the election has cost from which a partition is recovering in the second image.
    fn election_loss(self, id: &Id) -> Option<ElectionLoss> {
        find_partition(self.after, id)?.election_loss().ok()?
    }

    /// What became of a reassignment that is in progress only in the first image.
    fn describe_end_of_reassignment(self, difference: &Difference) -> Option<&'static str> {
        difference.field("addingReplicas").or(difference.field("removingReplicas"))?;
        let old = find_partition(self.before, &difference.id)?;
        let new = find_partition(self.after, &difference.id)?;
        if new.is_reassigning().ok()? {
            return None;
        }

        let target = old.target_replicas().ok()?.into_iter().sorted_unstable();
        Some(if target.eq(new.list(BrokerList::Replicas).ok()?.iter().sorted_unstable()) {
            "reassignment finished"
        } else {
            "reassignment canceled or replaced"
        })
    }

    /// Also says why the old leader no longer leads, if the second image shows that.
    fn describe_new_leader(self, old: i64, new: i64) -> Message {
        let mut message = Message::new(Wording::LeaderChanged, [old], [new]);
        if let Ok(id) = i32::try_from(old)
            && let Ok(Some(absence)) = self.after.absence(id)
        {
            message.wording = Wording::LeaderFailedOver;
            message.absences.insert(id, absence);
        }
        message
    }

    /// Says why a partition is offline in the second image.
    fn describe_offline(self, id: &Id) -> Message {
        if let Some(partition) = find_partition(self.after, id)
            && let Ok(Some(cause)) = partition.offline_cause()
        {
            return match cause {
                OfflineCause::ReplicasAway(absences) => {
                    Message { absences, ..Message::new(Wording::Offline, [], []) }
                }
                cause => Message::text(format!("offline, because {cause}")),
            };
        }
        Message::text("offline")
    }

    /// Describes a change to anything but a topic or a partition.
    pub(super) fn describe_non_topic(self, difference: &Difference) -> String {
        let text = |name: &str| {
            let [before, after] = difference.old_and_new(name);
            after
                .or(before)
                .map(|value| self.reveal_if_allowed(value).to_line())
                .unwrap_or_default()
        };
        let setting = |key: &str| self.describe_values(key, difference.old_and_new("value"));
        match (&difference.id, difference.action) {
            (Id::Feature(feature), _) => {
                let [old, new] =
                    difference.old_and_new_numbers("level").map(|level| level.unwrap_or(0));
                let name = |level: i64| match i16::try_from(level).ok().and_then(levels::level) {
                    Some(known) if **feature == *METADATA_VERSION => known.name.into(),
                    _ => level.to_string(),
                };
                if old == 0 { name(new) } else { format!("{} -> {}", name(old), name(new)) }
            }
            (Id::Broker(_) | Id::Controller(_), Action::Added) => {
                match old_and_new_releases(difference) {
                    [_, Some(release)] => format!("registered, Kafka {release}"),
                    [_, None] => "registered".to_owned(),
                }
            }
            (Id::Broker(_) | Id::Controller(_), Action::Removed) => "unregistered".to_owned(),
            (Id::Voter(_), Action::Added) => "added to the quorum".to_owned(),
            (Id::Voter(_), Action::Removed) => "removed from the quorum".to_owned(),
            (Id::Voter(_), _) if difference.field("directoryId").is_some() => {
                "has a different metadata directory".into()
            }
            (Id::Broker(_) | Id::Controller(_) | Id::Voter(_), _) => self.describe_node(difference),
            (Id::Config(_, key), _) => setting(key),
            (Id::StaticConfig(_, key), _) => format!("in its static configs: {}", setting(key)),
            (Id::Quota(entity, key), _) => {
                format!("{}: {}", quota_entity_name(entity), setting(key))
            }
            (Id::ProducerIds, _) => format!("allocated up to {}", text("nextProducerId")),
            (Id::Acl(_), Action::IdChanged) => "unchanged except for its ID".to_owned(),
            (Id::Acl(_), Action::Added | Action::Removed) => {
                let permission =
                    if text("permissionType") == "DENY" { "is denied" } else { "is allowed" };
                let name = text("resourceName");
                let is_prefix = text("patternType") == "PREFIXED";
                let pattern = acl_name_suffix(&text("resourceType"), &name, is_prefix);
                let resource = format!("{} {name}{pattern}", text("resourceType").to_lowercase());
                let host = if text("host") == "*" {
                    String::new()
                } else {
                    format!(" from {}", text("host"))
                };
                format!(
                    "{} {permission} {} on {resource}{host}",
                    text("principal"),
                    text("operation")
                )
            }
            (Id::Scram(mechanism, _), action) => {
                let mechanism = ScramMechanism(*mechanism).display_name();
                match action {
                    Action::Added => format!("can log in with {mechanism}"),
                    Action::Set => format!("{mechanism} credential was set"),
                    Action::Removed => format!("can no longer log in with {mechanism}"),
                    _ if self.is_cross_cluster => format!("has another {mechanism} credential"),
                    _ if ["salt", "iterations"].iter().all(|it| difference.field(it).is_none()) => {
                        format!("{mechanism} credential has a new password")
                    }
                    // A new salt gives new keys, even for the same password.
                    _ => format!("{mechanism} credential was set again"),
                }
            }
            (Id::Token(_), Action::Added) => format!("issued to {}", text("owner")),
            (Id::Token(_), Action::Removed) => {
                format!("removed; it was issued to {}", text("owner"))
            }
            (Id::ZkMigration, _) => difference
                .old_and_new("state")
                .into_iter()
                .flatten()
                .map(Value::to_line)
                .join(" -> "),
            _ => self.describe_fields(difference),
        }
    }

    /// Describes the changes to a broker, controller or voter that is in both images.
    fn describe_node(self, difference: &Difference) -> String {
        let mut parts = Vec::new();
        if let Id::Broker(id) = difference.id
            && difference.field("fenced").or(difference.field("inControlledShutdown")).is_some()
            && let Ok(Some(phase)) = self.after.phase(id)
        {
            parts.push(match phase {
                BrokerPhase::Up => "up again".to_owned(),
                phase => phase.label().to_owned(),
            });
        }
        // The patch rewrites the feature ranges as part of its mark.
        let is_mark_changed = difference.field("decommissioned").is_some();
        if is_mark_changed {
            let no_longer =
                if difference.became_true("decommissioned") { "" } else { "no longer " };
            parts.push(format!("{no_longer}decommissioned"));
        }
        let status_parts = parts.len();
        if !is_mark_changed && let [Some(old), Some(new)] = old_and_new_releases(difference) {
            parts.push(if old == new {
                format!("Kafka {new}")
            } else {
                format!("Kafka {old} -> {new}")
            });
        }
        for field in &difference.fields {
            match &*field.name {
                "fenced" | "inControlledShutdown" | "decommissioned" => {}
                name if name.starts_with("features.")
                    && (is_mark_changed || parts.len() > status_parts) => {}
                _ => parts.push(self.describe_node_field(field)),
            }
        }
        parts.join(", ")
    }

    fn describe_node_field(self, field: &FieldChange) -> String {
        match &*field.name {
            "logDirs" => describe_log_dirs_change(field),
            name => self.describe_field(name.trim_prefix("endpoints."), field),
        }
    }

    fn describe_fields(self, difference: &Difference) -> String {
        let fields = difference.fields.iter().filter(|field| !field.has_no_values());
        fields.map(|field| self.describe_field(&field.name, field)).join(", ")
    }

    fn describe_field(self, label: &str, field: &FieldChange) -> String {
        self.describe_values(label, [field.before.as_ref(), field.after.as_ref()])
    }

    fn describe_values(self, label: &str, values: [Option<&Value>; 2]) -> String {
        let [old, new] = values.map(|value| Some(self.reveal_if_allowed(value?)));
        describe_setting_change(label, old.as_ref(), new.as_ref())
    }

    fn reveal_if_allowed(self, value: &Value) -> Value {
        if self.reveals_secrets { value.clone().revealed() } else { value.clone() }
    }
}

fn find_partition<'a>(image: KnownImage<'a>, id: &Id) -> Option<KnownPartition<'a>> {
    let Id::Partition(topic, number) = *id else { return None };
    image.partition(topic, number).ok()?
}

/// Whether a config of a whole topic has more of a risk than that it changed.
fn is_notable(config: &AssessedDifference) -> bool {
    config.worst_risk().is_some_and(|code| code != RiskCode::ConfigChanged)
}

/// `low with Kafka's defaults, but high (retention-cut) if the brokers keep at least 300 days`.
pub(super) fn describe_both_ratings(change: &AssessedDifference) -> String {
    let Some(worst) = change.possible_risks.first() else { return String::new() };
    let mut text = change.worst_risk_level().map_or("harmless", RiskLevel::name).to_owned();
    if change.dependence.configs.of_level().has_defaults() {
        text += " with Kafka's defaults";
    }
    let condition = worst.condition.as_deref().unwrap_or_default();
    format!("{text}, but {} ({}) {condition}", worst.code.level(), worst.code)
}

fn format_brokers(ids: &[i64]) -> String {
    join_examples_with_noun("broker", ids)
}

/// The ids in a list, sorted and distinct.
fn sorted_ids(value: Option<&Value>) -> Vec<i64> {
    let Some(Value::List(all)) = value else { return Vec::new() };
    all.iter().filter_map(Value::as_i64).sorted_unstable().dedup().collect()
}

/// The ids that are only in the old list of a field, and those only in the new one.
fn removed_and_added(difference: &Difference, field: &str) -> (Vec<i64>, Vec<i64>) {
    let [old, new] = difference.old_and_new(field).map(sorted_ids);
    let only = |a: &[i64], b: &[i64]| {
        a.iter().copied().filter(|id| b.binary_search(id).is_err()).collect()
    };
    (only(&old, &new), only(&new, &old))
}

/// The singular and plural nouns that precede object names.
pub(super) fn kind_nouns(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Feature => ("", "features"),
        Kind::Scram => ("user", "users"),
        Kind::ProducerIds => ("producer IDs", "producer IDs"),
        Kind::ZkMigration => ("ZooKeeper migration", "ZooKeeper migration"),
        Kind::Acl => ("ACL", "ACLs"),
        Kind::Token => ("delegation token", "delegation tokens"),
        Kind::StaticConfig => ("node", "nodes"),
        kind => (kind.name(), kind.plural()),
    }
}

/// What follows the resource name of an ACL, to show what it matches.
fn acl_name_suffix(resource_type: &str, name: &str, is_prefix: bool) -> &'static str {
    let mut topics = Resources::single(AclResourceType::TOPIC, name);
    topics.is_single = !is_prefix;
    let is_impossible = resource_type == "TOPIC" && topics.is_impossible_topic();

    if is_prefix {
        return if is_impossible { " (a prefix that matches no topic)" } else { "*" };
    }
    match name {
        "*" => "",
        _ if is_impossible => " (a literal name that matches no topic)",
        _ if name.ends_with('*') => " (a literal name, not a prefix)",
        _ => "",
    }
}

/// `topic orders`, `ACL`, `metadata.version`.
pub(super) fn format_subject(kind: Kind, name: &str) -> String {
    format!("{} {name}", kind_nouns(kind).0).trim().to_owned()
}

/// Describes a change in one sentence, without a full stop. Not for topics or partitions.
pub(crate) fn describe_as_sentence(
    difference: &Difference,
    image: &Image,
    reveals_secrets: bool,
) -> String {
    let describer = Describer::within(image, reveals_secrets);
    let message = describer.describe_non_topic(difference);
    let subject = format_subject(difference.kind(), &object_name(difference));
    match (difference.kind(), difference.action) {
        (Kind::Acl, Action::Removed) => format!("ACL removed: {message}"),
        (Kind::Acl, _) => format!("ACL added: {message}"),
        (Kind::Quota, _) => format!("quota {message}"),
        (Kind::Voter, _) | (Kind::Scram, Action::Added | Action::Removed) => {
            format!("{subject} {message}")
        }
        _ => format!("{subject}: {message}"),
    }
}

/// Like [`describe_as_sentence`], for an object that a migration has copied from ZooKeeper.
pub(crate) fn describe_migrated(
    difference: &Difference,
    image: &Image,
    reveals_secrets: bool,
) -> String {
    if difference.kind() != Kind::Acl {
        let sentence = describe_as_sentence(difference, image, reveals_secrets);
        return format!("{sentence}, migrated from ZooKeeper");
    }
    let describer = Describer::within(image, reveals_secrets);
    format!("ACL migrated from ZooKeeper: {}", describer.describe_non_topic(difference))
}

/// What a node has registered differently, one phrase each: its rack, endpoints and log
/// directories. Its state and its release are left out.
pub(crate) fn describe_registration_changes(difference: &Difference, image: &Image) -> Vec<String> {
    let describer = Describer::within(image, false);

    let mut phrases = Vec::new();
    for field in &difference.fields {
        let is_state = matches!(&*field.name, "fenced" | "inControlledShutdown" | "decommissioned");
        let is_release = field.name.starts_with("features.");
        if !is_state && !is_release && !field.is_volatile && !field.has_no_values() {
            phrases.push(describer.describe_node_field(field));
        }
    }
    phrases
}

/// `log directory ID added`.
fn describe_log_dirs_change(field: &FieldChange) -> String {
    let [old, new] = [&field.before, &field.after].map(|value| match value {
        Some(Value::List(all)) => all.iter().map(Value::to_line).collect(),
        _ => BTreeSet::new(),
    });
    // Kafka: brokers register their directories only from metadata.version 3.7-IV2 on (KIP-858).
    if old.is_empty() {
        return "log directories are now reported".to_owned();
    }

    let mut parts = Vec::new();
    for (ids, verb) in [(&old - &new, "removed"), (&new - &old, "added")] {
        if !ids.is_empty() {
            let noun = if ids.len() == 1 { "log directory" } else { "log directories" };
            parts.push(format!("{noun} {} {verb}", join_and(ids)));
        }
    }
    parts.join(", ")
}

/// The object's name, without its kind. Empty if the description of the change names the object.
pub(super) fn object_name(difference: &Difference) -> String {
    match &difference.id {
        Id::Config(resource, _) if resource.kind == ConfigResourceType::TOPIC.0 => {
            resource.name.to_string()
        }
        Id::Config(resource, _) => {
            let kind =
                ConfigResourceType(resource.kind).display_name().to_lowercase().replace('_', " ");
            if resource.name.is_empty() {
                format!("of every {kind}")
            } else {
                format!("{kind} {}", resource.name)
            }
        }
        Id::StaticConfig(broker, _) => broker.to_string(),
        Id::Scram(_, user) => user.to_string(),
        Id::Quota(..) | Id::ProducerIds => String::new(),
        Id::Acl(_) if matches!(difference.action, Action::Added | Action::Removed) => String::new(),
        id => id.name(difference.topic_name.as_deref()),
    }
}

/// `86400000 (1 day)`, for the value of a config or quota.
pub(crate) fn format_setting_value(key: &str, value: &Value) -> String {
    let text = value.to_line();
    match humanize_config_value(key, &text) {
        Some(readable) => format!("{text} ({readable})"),
        None if text.is_empty() => "\"\"".to_owned(),
        None => text,
    }
}

/// `retention.ms 604800000 (7 days) -> 86400000 (1 day)`.
pub(crate) fn describe_setting_change(
    key: &str,
    old: Option<&Value>,
    new: Option<&Value>,
) -> String {
    let text = |value: &Value| format_setting_value(key, value);
    match (old.map(text), new.map(text)) {
        (Some(old), Some(new)) if old == new => format!("{key} changed"),
        (Some(old), Some(new)) => format!("{key} {old} -> {new}"),
        (Some(_), None) if old == Some(&Value::Unknown) => format!("{key} ? -> not set"),
        (Some(old), None) => format!("{key} no longer set; it was {old}"),
        (None, new) => format!("{key}={}", new.unwrap_or_default()),
    }
}

/// A node's old and new release, inferred from its supported levels, if these differ.
fn old_and_new_releases(difference: &Difference) -> [Option<String>; 2] {
    difference.old_and_new(&format!("features.{METADATA_VERSION}")).map(|range| match range {
        Some(&Value::LevelRange(_, max_level)) => NodeRelease { max_level }.describe(),
        _ => None,
    })
}
