//! Kafka's text for each node: the Java `toString` forms that MetadataShell prints in 4.2 and
//! later.

use super::{Node, Tree};
use crate::base::ids::Uuid;
use crate::base::text::{Hex, JavaDouble, JavaTime, java_cmp};
use crate::image::{BrokerView, KRAFT_VERSION, METADATA_VERSION, Provenance};
use crate::kafka::codes;
use crate::kafka::secrets::REDACTED;
use crate::model::{Id, Object, ObjectData, Value, format_version_range};
use crate::record::{MetadataRecord, Text};
use itertools::Itertools;
use std::collections::BTreeMap;
use std::fmt::Display;

impl Tree<'_> {
    /// The value of a leaf of Kafka's tree that holds only one, unescaped.
    pub(crate) fn single_value(&self, node: &Node) -> Option<String> {
        match node {
            Node::ProgramVersion => Some(env!("CARGO_PKG_VERSION").to_owned()),
            // Kafka wraps this one in Java's `Optional[...]`.
            Node::Object(Id::Feature(name)) if **name == *METADATA_VERSION => {
                let ObjectData::FeatureLevel(level, _) = self.object(node)?.data() else {
                    return None;
                };
                Some(super::metadata_version_name(level?).into_owned())
            }
            Node::TopicField(..)
            | Node::Object(Id::Feature(_) | Id::Config(..) | Id::Quota(..) | Id::ProducerIds) => {
                self.metadata_shell_text(node)
            }
            _ => None,
        }
    }

    /// The text MetadataShell prints for a leaf under `/image`, without the final newline. `None`
    /// for directories and nodes outside Kafka's tree.
    pub fn metadata_shell_text(&self, node: &Node) -> Option<String> {
        let object = match node {
            Node::TopicField(_, _, field) => return Some(self.object(node)?.get(field)?.to_line()),
            Node::Partition(..) | Node::Object(_) => self.object(node)?,
            _ => return None,
        };
        // Kafka's text has no way to say "unknown".
        if object.partial_image().is_some()
            && matches!(object.data(), ObjectData::Broker(_) | ObjectData::Partition(..))
        {
            return None;
        }

        let id = object.id();
        let secret = |text: String| if self.reveals_secrets() { text } else { REDACTED.to_owned() };
        Some(match (object.data(), object.record()) {
            (ObjectData::Provenance(provenance), _) => provenance_text(provenance),
            (ObjectData::FeatureLevel(level, _), _) => match (id, level) {
                (Id::Feature(name), _) if **name == *KRAFT_VERSION => return None,
                (Id::Feature(name), level) if **name == *METADATA_VERSION => {
                    java_optional(level.map(super::metadata_version_name))
                }
                (_, level) => level.unwrap_or_default().to_string(),
            },
            (ObjectData::Broker(_), _) if matches!(id, Id::Broker(_)) => {
                broker_text(&object, object.broker()?)
            }
            (ObjectData::Controller(controller), Some(MetadataRecord::RegisterController(r))) => {
                format!(
                    "ControllerRegistration(id={}, incarnationId={}, zkMigrationReady={}, \
                     listeners=[{}], supportedFeatures={{{}}})",
                    controller.id,
                    r.incarnation_id,
                    r.zk_migration_ready,
                    listeners_text(&object),
                    supported_features_text(&object),
                )
            }
            (ObjectData::Partition(_, partition), _) => {
                let view = object.partition_view()?;
                format!(
                    "PartitionRegistration(replicas=[{}], directories=[{}], isr=[{}], \
                     removingReplicas=[{}], addingReplicas=[{}], elr=[{}], lastKnownElr=[{}], \
                     leader={}, leaderRecoveryState={}, leaderEpoch={}, partitionEpoch={})",
                    view.replicas.iter().format(", "),
                    view.directories.iter().format(", "),
                    view.isr.iter().format(", "),
                    view.removing.iter().format(", "),
                    view.adding.iter().format(", "),
                    view.elr.iter().format(", "),
                    view.last_known_elr.iter().format(", "),
                    partition.leader(),
                    if partition.is_recovering() { "RECOVERING" } else { "RECOVERED" },
                    partition.leader_epoch(),
                    partition.partition_epoch(),
                )
            }
            (ObjectData::Quota(value, _), _) => JavaDouble(value).to_string(),
            (ObjectData::ProducerIds(next, _), _) => next.unwrap_or(-1).to_string(),
            (ObjectData::SingleRecord(_), Some(MetadataRecord::Config(_))) => {
                match object.get("value") {
                    Some(Value::Secret(text)) => secret(text),
                    Some(Value::Text(text)) => text,
                    _ => return None,
                }
            }
            (ObjectData::SingleRecord(_), Some(MetadataRecord::AccessControlEntry(r))) => format!(
                "StandardAcl[resourceType={}, resourceName={}, patternType={}, principal={}, \
                 host={}, operation={}, permissionType={}]",
                codes::AclResourceType(r.resource_type),
                r.resource_name.to_str(),
                codes::AclPatternType(r.pattern_type),
                r.principal.to_str(),
                r.host.to_str(),
                codes::AclOperation(r.operation),
                codes::AclPermissionType(r.permission_type),
            ),
            (ObjectData::SingleRecord(_), Some(MetadataRecord::UserScramCredential(r))) => format!(
                "ScramCredentialData(salt={}, storedKey={}, serverKey={}, iterations={})",
                secret(Hex(r.salt).to_string()),
                secret(Hex(r.stored_key).to_string()),
                secret(Hex(r.server_key).to_string()),
                // Kafka: the redacted form also hides the iterations, but they are not secret.
                r.iterations,
            ),
            // Kafka: TokenInformation and DelegationTokenData print these unbalanced parentheses.
            (ObjectData::SingleRecord(_), Some(MetadataRecord::DelegationToken(r))) => format!(
                "DelegationTokenDatatokenId={}(owner={}(tokenRequester={}(renewers={}, \
                 issueTimestamp={}, maxTimestamp={}), expiryTimestamp={}",
                r.token_id.to_str(),
                r.owner.to_str(),
                r.requester.to_str(),
                r.renewers.iter().map(Text::to_str).format(" "),
                r.issue_timestamp,
                r.max_timestamp,
                r.expiration_timestamp,
            ),
            _ => return None,
        })
    }
}

/// What `ProvenanceNode` prints.
pub(super) fn provenance_text(p: Provenance) -> String {
    let offset = p.offset;
    let epoch = p.epoch;
    let time = JavaTime(p.time);
    format!("offset {offset}, epoch {epoch}, time {time}")
}

fn broker_text(object: &Object<'_>, view: &BrokerView<'_>) -> String {
    let broker = view.broker;
    let r = &view.registration;
    // Kafka: BrokerRegistration sorts log directories and keeps cordoned ones as recorded.

    format!(
        "BrokerRegistration(id={}, epoch={}, incarnationId={}, listeners=[{}], \
         supportedFeatures={{{}}}, rack={}, fenced={}, inControlledShutdown={}, \
         isMigratingZkBroker={}, directories=[{}], cordonedDirectories={})",
        broker.id,
        broker.epoch,
        broker.incarnation,
        listeners_text(object),
        supported_features_text(object),
        java_optional(r.rack.map(Text::to_str)),
        broker.fenced,
        broker.in_controlled_shutdown,
        r.is_migrating_zk_broker.value(),
        view.log_dirs.iter().sorted_by(Uuid::java_cmp).format(", "),
        view.cordoned_dirs
            .map_or_else(|| "null".to_owned(), |dirs| format!("[{}]", dirs.iter().format(", "))),
    )
}

// Kafka: listeners and features are maps, so the last duplicate wins. They print in Java string
// order.
fn join_sorted_by_key<'a>(entries: impl Iterator<Item = (Text<'a>, String)>) -> String {
    let by_name: BTreeMap<_, _> = entries.map(|(name, text)| (name.to_str(), text)).collect();
    by_name.into_iter().sorted_by(|a, b| java_cmp(&a.0, &b.0)).map(|(_, text)| text).join(", ")
}

fn listeners_text(node: &Object<'_>) -> String {
    join_sorted_by_key(node.endpoints().into_iter().map(|(key, host, port, protocol)| {
        let name = key.to_str();
        let host = host.to_str();
        let protocol = codes::SecurityProtocol(protocol);
        (
            key,
            format!(
                "Endpoint(listenerName='{name}', securityProtocol={protocol}, host='{host}', \
             port={port})"
            ),
        )
    }))
}

fn supported_features_text(node: &Object<'_>) -> String {
    let ranges = node.feature_ranges().into_iter();
    join_sorted_by_key(ranges.map(|(name, min, max)| {
        (name, format!("{}: {}", name.to_str(), format_version_range(min, max)))
    }))
}

/// Java's `Optional.toString`.
fn java_optional(value: Option<impl Display>) -> String {
    value.map_or_else(|| "Optional.empty".to_owned(), |value| format!("Optional[{value}]"))
}
