//! The configs whose change can delete messages, stop writes, open access or cut off a node.
//!
//! The risks of `diff` and the warnings in advice both ask here.

use super::{definition, inheriting_topic_configs, must_match};
use crate::kafka::codes::ConfigResourceType;

/// What a dangerous config controls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DangerousConfig {
    /// How long, or up to which size, a log is kept.
    Retention,
    CleanupPolicy,
    /// Whether and when the cleaner may remove a record.
    Compaction,
    RemoteStorage,
    /// Whether remote segments are kept once tiering is disabled.
    RemoteDeletion,
    UncleanElection,
    /// How many replicas must have a write with acks=all.
    MinIsr,
    /// How long the coordinators keep the offsets of a group.
    OffsetRetention,
    /// Where a node looks for its data.
    LogDirs,
    /// Who may do what.
    Authorization,
    /// Encryption and authentication.
    Security,
    /// The addresses at which nodes are reached.
    Addresses,
    /// How many connections a node accepts.
    ConnectionLimit,
    /// The plugins that other lines of a node's file rely on.
    Plugins,
}

impl DangerousConfig {
    /// Classifies a key. A broker key counts as the topic config that inherits it, and
    /// `listener.name.LISTENER.KEY` as its bare key.
    pub(crate) fn of(resource: ConfigResourceType, key: &str) -> Option<Self> {
        if resource == ConfigResourceType::TOPIC {
            return Self::of_topic_config(key);
        }
        if resource != ConfigResourceType::BROKER {
            return None;
        }

        let name = definition(resource, key).map_or(key, |definition| definition.name);
        match inheriting_topic_configs(name).next() {
            Some(inheriting) => Self::of_topic_config(inheriting.name),
            None => Self::of_broker_config(name),
        }
    }

    /// What changing it can do, as the condition of a fix.
    pub(crate) fn warning(self) -> &'static str {
        match self {
            Self::Retention
            | Self::CleanupPolicy
            | Self::Compaction
            | Self::RemoteStorage
            | Self::RemoteDeletion => "if you accept that this could delete messages",
            Self::UncleanElection => "if you accept that an unclean election could lose messages",
            Self::MinIsr => "if you accept that writes with acks=all could fail or be less durable",
            Self::OffsetRetention => "if you accept that this could delete consumer offsets",
            Self::LogDirs => "if you accept that the node could start without its data",
            Self::Authorization => {
                "if you accept that this could open access, or cut off any node whose own \
                 principal is not in super.users"
            }
            Self::Security => {
                "if you accept that this could open access, or cut off clients and nodes"
            }
            Self::Addresses | Self::ConnectionLimit => {
                "if you accept that this could cut off clients and nodes"
            }
            Self::Plugins => "if no other setting depends on it, or the node would fail to start",
        }
    }

    fn of_topic_config(name: &str) -> Option<Self> {
        match name {
            "retention.ms" | "retention.bytes" | "local.retention.ms" | "local.retention.bytes" => {
                Some(Self::Retention)
            }
            "cleanup.policy" => Some(Self::CleanupPolicy),
            "min.compaction.lag.ms" | "max.compaction.lag.ms" | "delete.retention.ms" => {
                Some(Self::Compaction)
            }
            "remote.storage.enable" => Some(Self::RemoteStorage),
            "remote.log.delete.on.disable" => Some(Self::RemoteDeletion),
            "unclean.leader.election.enable" => Some(Self::UncleanElection),
            "min.insync.replicas" => Some(Self::MinIsr),
            _ => None,
        }
    }

    fn of_broker_config(name: &str) -> Option<Self> {
        const SECURITY_PREFIXES: [&str; 4] = ["ssl.", "sasl.", "security.", "listener.name."];
        const PLUGIN_PREFIXES: [&str; 5] = [
            "config.providers",
            "remote.log.metadata.manager.",
            "remote.log.storage.",
            "rlmm.config.",
            "rsm.config.",
        ];
        match name {
            "log.cleaner.enable" => Some(Self::Compaction),
            "offsets.retention.minutes" => Some(Self::OffsetRetention),
            "log.dir" | "log.dirs" | "metadata.log.dir" => Some(Self::LogDirs),
            "allow.everyone.if.no.acl.found"
            | "authorizer.class.name"
            | "principal.builder.class"
            | "super.users" => Some(Self::Authorization),
            "listener.security.protocol.map" => Some(Self::Security),
            "listeners"
            | "advertised.listeners"
            | "inter.broker.listener.name"
            | "controller.listener.names"
            | "controller.quorum.voters"
            | "controller.quorum.bootstrap.servers" => Some(Self::Addresses),
            "max.connections" | "max.connections.per.ip" | "max.connections.per.ip.overrides" => {
                Some(Self::ConnectionLimit)
            }
            _ if PLUGIN_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) => {
                Some(Self::Plugins)
            }
            _ if SECURITY_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) => {
                Some(Self::Security)
            }
            _ => None,
        }
    }
}

/// A sort key for broker configs that differ between nodes: the lower, the more harm that can do.
pub(crate) fn risk_rank(key: &str) -> u8 {
    use DangerousConfig as D;
    match D::of(ConfigResourceType::BROKER, key) {
        Some(D::Retention | D::CleanupPolicy) => 0,
        Some(D::Authorization | D::MinIsr | D::UncleanElection) => 1,
        Some(_) => 2,
        None if must_match(key) => 3,
        None => 4,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_of_a_key_has_the_same_danger() {
        use ConfigResourceType as Resource;
        use DangerousConfig::*;
        for (resource, key, expected) in [
            (Resource::TOPIC, "retention.ms", Some(Retention)),
            (Resource::BROKER, "log.retention.hours", Some(Retention)),
            (Resource::BROKER, "log.cleaner.min.compaction.lag.ms", Some(Compaction)),
            (Resource::BROKER, "listener.name.x.principal.builder.class", Some(Authorization)),
            (Resource::BROKER, "listener.name.x.ssl.keystore.location", Some(Security)),
            (Resource::BROKER, "listener.name.x.max.connections", Some(ConnectionLimit)),
            (Resource::BROKER, "config.providers.env.class", Some(Plugins)),
            (Resource::BROKER, "min.insync.replicas", Some(MinIsr)),
            // Only their names look dangerous.
            (Resource::BROKER, "log.retention.check.interval.ms", None),
            (Resource::BROKER, "listener.name.x.num.network.threads", None),
            (Resource::GROUP, "retention.ms", None),
        ] {
            assert_eq!(DangerousConfig::of(resource, key), expected, "{key}");
        }
    }
}
