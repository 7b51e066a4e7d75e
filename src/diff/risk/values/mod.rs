//! Rates the change of a config's effective value, from nothing but its key and the two values.

mod candidates;
mod limits;

pub(super) use candidates::{BrokersValue, Text};
pub(super) use limits::MIN_BYTE_RATE;

use super::{RiskCode, RiskCode as R};
use crate::base::text::{counted, humanize_config_value};
use crate::diff::Difference;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{
    self, ConfigKey, DangerousConfig, SUPER_USERS_KEY, Type, parse_java_double,
};
use crate::kafka::secrets::is_hidden_value;
use crate::model::effective_configs::keys::{CLEANUP_POLICY, ConfigType as _};
use crate::model::effective_configs::{MAIN_TOPIC_KEYS, unit_factor};
use crate::model::{Id, Value};
use itertools::iproduct;
use limits::leaves_working_range;
use std::collections::BTreeSet;

/// A retention that falls by this factor loses nearly all that it kept.
const DRASTIC_FACTOR: i64 = 10;
/// The metadata does not show how large a partition is. A first limit of this size or more is
/// taken for a safety net.
const GENEROUS_RETENTION_BYTES: f64 = (10u64 << 30) as f64;

/// Whether `diff` rates it high if the effective value of a broker config goes from `old` to `new`.
///
/// The values are in the unit of `key`, and `None` stands for Kafka's default. `diff` also
/// considers the topics and users that a change reaches, which this does not.
pub(crate) fn is_high_risk_config_change(key: &str, old: Option<&str>, new: Option<&str>) -> bool {
    let change = ValueChange::new(ConfigResourceType::BROKER, key, old, new);
    change.rate().is_some_and(RiskCode::is_high)
}

/// The risks that a config's values can have on some topic or node. Here, `None` stands for an
/// unknown value.
pub(super) fn possible_config_risks(
    resource: ConfigResourceType,
    key: &str,
    old: Option<&str>,
    new: Option<&str>,
) -> BTreeSet<RiskCode> {
    /// A change is rated by its direction and size, so the extremes of each type are enough.
    const OLD_VALUES: &[&str] = &["", "true", "-1", "1", "9223372036854775807"];
    /// The last one is within every working range, where the milder risks are.
    const NEW_VALUES: &[&str] = &["true", "false", "0", "1", "1000000000"];

    let old_values = if old.is_some() { old.as_slice() } else { OLD_VALUES };
    let new_values = if new.is_some() { new.as_slice() } else { NEW_VALUES };
    let mut risks = BTreeSet::new();
    for (old, new) in iproduct!(old_values, new_values) {
        let change = ValueChange::new(resource, key, Some(old), Some(new));
        risks.extend(change.rate());

        // Only the replicas of each partition would tell.
        if change.danger == Some(DangerousConfig::MinIsr)
            && matches!(change.numbers(), [Some(old @ 1.0..), Some(new)] if old < new)
        {
            risks.extend([R::UnderMinIsr, R::MinIsrAboveReplicas]);
        }
    }
    risks
}

/// The worst risk that the change of a dynamic config may have, without the rest of the state. A
/// value is `None` if the config is not set.
pub(crate) fn rate_lone_config(
    resource: ConfigResourceType,
    key: &str,
    values: [Option<&Value>; 2],
) -> Option<RiskCode> {
    let [old, new] = values.map(|value| value?.as_text());
    let change = ValueChange::new(resource, key, old, new);

    // Few clusters leave these at Kafka's default, so whatever is inherited is unknown too.
    if values.contains(&Some(&Value::Unknown)) || MAIN_TOPIC_KEYS.contains(&change.name) {
        return possible_config_risks(resource, key, old, new).first().copied();
    }
    change.rate()
}

/// Whether the effect of a risk says no more than the old and new value of its config do.
pub(crate) fn restates_values(effect: &str, difference: &Difference) -> bool {
    let (resource, key) = match &difference.id {
        Id::Config(resource, key) => (ConfigResourceType(resource.kind), key),
        Id::StaticConfig(_, key) => (ConfigResourceType::BROKER, key),
        _ => return false,
    };
    let [Some(Value::Text(old)), Some(Value::Text(new))] = difference.old_and_new("value") else {
        return false;
    };
    ValueChange::new(resource, key, Some(old), Some(new)).describe().as_deref() == Some(effect)
}

/// Two effective values of a config, each in one spelling. Null is the empty text.
#[derive(Debug)]
pub(super) struct ValueChange<'a> {
    /// The name of the topic config if there is one, and otherwise the key without its listener.
    pub(super) name: &'a str,
    definition: Option<&'static ConfigKey>,
    pub(super) danger: Option<DangerousConfig>,
    old: String,
    new: String,
}

impl<'a> ValueChange<'a> {
    /// The values are in the unit of `key`. `None` stands for Kafka's default.
    pub(super) fn new(
        resource: ConfigResourceType,
        key: &'a str,
        old: Option<&str>,
        new: Option<&str>,
    ) -> Self {
        let mut definition = configs::definition(resource, key);
        let mut factor = 1;
        if resource == ConfigResourceType::BROKER
            && let Some(inheriting) = configs::inheriting_topic_configs(key).next()
        {
            definition = Some(inheriting);
            factor = unit_factor(key, inheriting.name);
        }

        let normalize = |value: Option<&str>| {
            let Some(value) = value else {
                return definition
                    .and_then(ConfigKey::default_value)
                    .unwrap_or_default()
                    .to_owned();
            };
            match value.trim_ascii().parse::<i64>() {
                Ok(number @ 0..) => number.saturating_mul(factor).to_string(),
                _ => value.trim_ascii().to_owned(),
            }
        };
        let [old, new] = [old, new].map(|value| {
            let value = normalize(value);
            definition.map_or_else(|| value.clone(), |known| known.normalize(&value))
        });
        let name = definition.map_or(key, |known| known.name);
        Self { name, definition, danger: DangerousConfig::of(resource, key), old, new }
    }

    /// The worst that the change can do. `None` if both values mean the same.
    pub(super) fn rate(&self) -> Option<RiskCode> {
        if self.is_same() {
            return None;
        }
        if [&self.old, &self.new].into_iter().any(|it| is_hidden_value(it)) {
            return Some(R::ConfigChanged);
        }
        if self.danger != Some(DangerousConfig::Retention)
            && self.danger != Some(DangerousConfig::OffsetRetention)
            && let [old, Some(new)] = self.numbers()
            && leaves_working_range(self.name, self.definition, old, new)
        {
            return Some(R::ExtremeValue);
        }

        let code = match self.danger {
            Some(danger) => self.rate_dangerous(danger),
            None => self.rate_other(),
        };
        Some(code.unwrap_or(R::ConfigChanged))
    }

    /// The high risks that a broker config can have, depending on what a config provider supplies.
    pub(super) fn risks_of_provided_values(&self) -> Vec<RiskCode> {
        let [old, new] = [&self.old, &self.new]
            .map(|value| (!configs::has_provider_variable(value)).then_some(value.as_str()));
        // Most of a plugin's settings are its credentials.
        let is_rated = self.danger.is_some_and(|danger| danger != DangerousConfig::Plugins);
        if !is_rated || (old.is_some() && new.is_some()) {
            return Vec::new();
        }
        let risks = possible_config_risks(ConfigResourceType::BROKER, self.name, old, new);
        risks.into_iter().filter(|code| code.is_high()).collect()
    }

    fn is_same(&self) -> bool {
        match self.name {
            _ if [&self.old, &self.new].iter().any(|it| configs::has_provider_variable(it)) => {
                self.old == self.new
            }
            "cleanup.policy" | SUPER_USERS_KEY => self.old_items() == self.new_items(),
            configs::ALLOW_EVERYONE_KEY => is_true(&self.old) == is_true(&self.new),
            _ => self.old == self.new,
        }
    }

    /// `None` for the harmless direction.
    fn rate_dangerous(&self, danger: DangerousConfig) -> Option<RiskCode> {
        use DangerousConfig as D;
        match danger {
            D::Compaction if self.is_switched_off() => Some(R::CleanerDisabled),
            D::Retention | D::OffsetRetention | D::Compaction => self.rate_retention(),
            D::CleanupPolicy => self.gains_item().then_some(R::CleanupPolicyAdded),
            D::RemoteStorage => self.is_switched_off().then_some(R::RemoteStorageDisabled),
            // It deletes nothing until remote storage is disabled.
            D::RemoteDeletion => None,
            D::UncleanElection => self.is_switched_on().then_some(R::UncleanElectionEnabled),
            D::MinIsr => match self.lowered_to()? {
                ..=1.0 => Some(R::MinIsrLowered),
                _ => Some(R::MinIsrRelaxed),
            },
            D::LogDirs => self.loses_item().then_some(R::DataDirectoryDropped),
            D::Authorization => Some(self.rate_authorization()),
            D::Security => Some(self.rate_security()),
            D::Addresses => self.rate_addresses(),
            // These are numbers, which have a floor.
            D::ConnectionLimit => None,
            D::Plugins => self.is_switched_off().then_some(R::RemoteStorageDisabled),
        }
    }

    // Kafka: a negative retention is unlimited.
    fn rate_retention(&self) -> Option<RiskCode> {
        let [Some(old), Some(new)] = self.numbers() else { return None };
        if new < 0.0 || (0.0..=new).contains(&old) {
            return None;
        }

        let is_drastic = match self.name {
            // What leaves the broker is in remote storage.
            "local.retention.ms" | "local.retention.bytes" => false,
            // These have a floor instead.
            "delete.retention.ms" | "max.compaction.lag.ms" => false,
            "retention.bytes" if old < 0.0 => new < GENEROUS_RETENTION_BYTES,
            _ => old < 0.0 || new * DRASTIC_FACTOR as f64 <= old,
        };
        Some(if is_drastic { R::RetentionCut } else { R::RetentionShortened })
    }

    fn rate_authorization(&self) -> RiskCode {
        let is_high = match self.name {
            configs::ALLOW_EVERYONE_KEY => is_true(&self.new),
            SUPER_USERS_KEY => self.gains_item() || self.new_items().is_empty(),
            // Whom a first authorizer locks out depends on the ACLs.
            "authorizer.class.name" => !self.old.is_empty(),
            _ => true,
        };
        if is_high { R::AuthorizationChanged } else { R::SecurityConfigChanged }
    }

    fn rate_security(&self) -> RiskCode {
        const BROKEN_PROTOCOLS: [&str; 4] = ["SSLv2", "SSLv3", "TLSv1", "TLSv1.1"];
        // Kafka: SslClientAuth.
        let strength = |value: &str| {
            ["requested", "required"].iter().position(|word| value.eq_ignore_ascii_case(word))
        };
        let old = self.old_items();
        let new = self.new_items();

        match self.name {
            "ssl.client.auth" if strength(&self.new) < strength(&self.old) => R::ListenerWeakened,
            "ssl.endpoint.identification.algorithm" if new.is_empty() => R::ListenerWeakened,
            "ssl.enabled.protocols"
                if new.difference(&old).any(|it| BROKEN_PROTOCOLS.contains(it)) =>
            {
                R::ListenerWeakened
            }
            name if name.contains(".allow.unverified.") && self.is_switched_on() => {
                R::ListenerWeakened
            }
            // Clients get other names, for which their ACLs were not written.
            "ssl.principal.mapping.rules" | "sasl.kerberos.principal.to.local.rules"
                if self.loses_item() =>
            {
                R::AuthorizationChanged
            }
            _ => R::SecurityConfigChanged,
        }
    }

    fn rate_addresses(&self) -> Option<RiskCode> {
        // A dynamic quorum has no static voters.
        let count = self.new_items().len();
        let is_too_small = (1..super::MIN_SAFE_COPIES.min(self.old_items().len())).contains(&count);
        (self.name == "controller.quorum.voters" && is_too_small).then_some(R::QuorumTooSmall)
    }

    /// The new number, if it is less than the old one.
    fn lowered_to(&self) -> Option<f64> {
        match self.numbers() {
            [Some(old), Some(new)] if new < old => Some(new),
            _ => None,
        }
    }

    fn rate_other(&self) -> Option<RiskCode> {
        match (self.name, self.lowered_to()) {
            ("max.message.bytes", Some(_)) => Some(R::MessageSizeLowered),
            (name, Some(..=1.0)) if name.ends_with(".replication.factor") => Some(R::SingleReplica),
            ("default.replication.factor", Some(_)) => Some(R::DefaultReplicationLowered),
            ("process.roles" | "group.coordinator.rebalance.protocols", _)
                if self.loses_item() && !self.was_default() =>
            {
                Some(R::ClientsCutOff)
            }
            _ => None,
        }
    }

    /// Which of its meanings a code from [`Self::rate`] has here. `None` if it has only one.
    pub(super) fn specific_reason(&self, code: RiskCode) -> Option<&'static str> {
        if !matches!(code, R::AuthorizationChanged | R::ClientsCutOff | R::ListenerWeakened) {
            return None;
        }
        Some(match self.name {
            configs::ALLOW_EVERYONE_KEY => "everyone may use the resources that have no ACL",
            SUPER_USERS_KEY if self.gains_item() => "no ACL can restrict the new super user",
            SUPER_USERS_KEY => "no super user is left",
            "authorizer.class.name" if self.new.is_empty() => "ACLs are no longer enforced",
            "authorizer.class.name" => "the new authorizer may decide differently",
            name if name.contains("principal") => {
                "users may get names that their ACLs do not match"
            }
            "process.roles" => "the node stops serving in one of its roles",
            "group.coordinator.rebalance.protocols" => {
                "groups with the removed protocol stop working"
            }
            "ssl.client.auth" => "clients can connect without a valid certificate",
            "ssl.endpoint.identification.algorithm" => "host names are no longer verified",
            "ssl.enabled.protocols" => "an insecure version of TLS is accepted",
            _ => return None,
        })
    }

    /// `retention.ms falls from 7 days to 10 minutes`. `None` for free text, which may be secret.
    pub(super) fn describe(&self) -> Option<String> {
        let old = self.describe_value(&self.old)?;
        let new = self.describe_value(&self.new)?;
        let verb = match self.numbers() {
            _ if follows_total_retention(self.name, &self.old) => "goes",
            [Some(old), Some(new @ 0.0..)] if old < 0.0 || new < old => "falls",
            _ => "goes",
        };
        let subject = match self.name {
            "retention.ms" | "retention.bytes" => "retention",
            name => name,
        };
        Some(format!("{subject} {verb} from {old} to {new}"))
    }

    fn describe_value(&self, value: &str) -> Option<String> {
        if self.definition.is_some_and(|known| known.kind == Type::Password) {
            return None;
        }
        describe_value(self.name, value)
    }

    /// For a change of `cleanup.policy`.
    pub(super) fn was_compacting(&self) -> bool {
        CLEANUP_POLICY.parse(&self.old).is_some_and(|policy| policy.compacts)
    }

    /// The old and the new value, if they are numbers.
    pub(super) fn numbers(&self) -> [Option<f64>; 2] {
        [&self.old, &self.new].map(|value| parse_java_double(value))
    }

    pub(super) fn old_items(&self) -> BTreeSet<&str> {
        self.items(&self.old)
    }

    pub(super) fn new_items(&self) -> BTreeSet<&str> {
        self.items(&self.new)
    }

    fn items<'v>(&self, value: &'v str) -> BTreeSet<&'v str> {
        let separator = if self.name == SUPER_USERS_KEY { ';' } else { ',' };
        let items = value.split(separator).map(|item| item.trim_ascii().trim_end_matches('/'));
        items.filter(|item| !item.is_empty()).collect()
    }

    fn gains_item(&self) -> bool {
        !self.new_items().is_subset(&self.old_items())
    }

    fn loses_item(&self) -> bool {
        !self.old_items().is_subset(&self.new_items())
    }

    fn was_default(&self) -> bool {
        self.definition.is_some_and(|known| known.is_default(&self.old))
    }

    fn is_switched_on(&self) -> bool {
        !is_true(&self.old) && is_true(&self.new)
    }

    fn is_switched_off(&self) -> bool {
        is_true(&self.old) && self.new == "false" && self.definition.is_some()
    }
}

fn is_true(value: &str) -> bool {
    bool::from_text(value) == Some(true)
}

// Kafka: LogConfig.DEFAULT_LOCAL_RETENTION_MS and DEFAULT_LOCAL_RETENTION_BYTES.
fn follows_total_retention(name: &str, value: &str) -> bool {
    name.starts_with("local.retention.") && value == "-2"
}

/// `10 minutes`. `None` for free text, which may be secret.
fn describe_value(name: &str, value: &str) -> Option<String> {
    if configs::has_provider_variable(value) {
        return Some("an unknown value".to_owned());
    }
    let Some(number) = i64::from_text(value) else {
        let is_word = |word| matches!(word, "true" | "false" | "compact" | "delete");
        return value.split(',').all(is_word).then(|| value.to_owned());
    };
    if follows_total_retention(name, value) {
        return Some("the total retention".to_owned());
    }
    if number < 0 || number == i64::MAX || number == i64::from(i32::MAX) {
        return Some("unlimited".to_owned());
    }

    let factor = unit_factor(name, "retention.ms");
    if factor > 1 || name.ends_with(".ms") {
        let milliseconds = number.saturating_mul(factor).to_string();
        let readable = humanize_config_value("retention.ms", &milliseconds);
        return Some(readable.unwrap_or_else(|| format!("{milliseconds} ms")));
    }
    if name.ends_with("bytes") {
        let readable = humanize_config_value(name, value);
        return Some(readable.unwrap_or_else(|| counted(number, "byte", "bytes")));
    }
    Some(value.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn broker_configs_are_rated_by_direction_and_size() {
        // A key, its old value, a dangerous new value, and a near miss. "" is not set.
        for (key, old, dangerous, routine) in [
            ("log.retention.hours", "72", "1", "24"),
            ("log.retention.ms", "", "604800", "86400000"),
            ("log.retention.minutes", "-1", "100000", "-1"),
            ("log.retention.bytes", "", "1073741824", "107374182400"),
            ("offsets.retention.minutes", "", "60", "4320"),
            ("log.cleanup.policy", "compact", "delete, compact", " compact"),
            ("log.cleaner.enable", "", "FALSE", "true"),
            ("log.cleaner.threads", "2", "0", "1"),
            ("log.cleaner.delete.retention.ms", "", "0", "3600000"),
            ("log.roll.hours", "", "0", "1"),
            ("log.segment.bytes", "", "1048576", "104857600"),
            ("log.index.size.max.bytes", "", "10240", "1048576"),
            ("log.dirs", "/a,/b", "/a", "/a/,/b,/c"),
            ("min.insync.replicas", "3", "1", "2"),
            ("default.replication.factor", "3", "", "2"),
            ("listener.name.a.max.connections", "", "10", "1000"),
            ("connections.max.reauth.ms", "", "100", "3600000"),
            ("connections.max.idle.ms", "", "600", "-1"),
            ("request.timeout.ms", "", "300", "10000"),
            ("group.min.session.timeout.ms", "", "60000", "0"),
            ("leader.replication.throttled.rate", "", "50", "50000000"),
            ("super.users", "User:a;User:b", "User:a;User:b;User:c", "User:b; User:a"),
            ("allow.everyone.if.no.acl.found", "", "true", "false"),
            ("ssl.client.auth", "requested", "", "required"),
            ("ssl.enabled.protocols", "", "TLSv1,TLSv1.2", "TLSv1.3"),
            ("remote.log.storage.system.enable", "true", "", "TRUE"),
            ("controller.quorum.voters", "1@a:1,2@b:1,3@c:1", "1@a:1", ""),
            ("log.retention.hours", "72", "1", "${env:HOURS}"),
        ] {
            let value = |text: &'static str| (!text.is_empty()).then_some(text);
            assert!(is_high_risk_config_change(key, value(old), value(dangerous)), "{key}");
            assert!(!is_high_risk_config_change(key, value(old), value(routine)), "{key}");
        }
    }
}
