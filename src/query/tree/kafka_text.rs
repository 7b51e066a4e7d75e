//! Kafka's text for each node: the Java `toString` forms that MetadataShell prints in 4.2 and later.

use super::{Node, Tree};
use crate::base::ids::Uuid;
use crate::base::text::{Hex, JavaDouble, JavaTime};
use crate::image::{BrokerView, KRAFT_VERSION, METADATA_VERSION, Provenance};
use crate::kafka::codes;
use crate::kafka::secrets::REDACTED;
use crate::model::{Id, Object, ObjectData, Value, version_range};
use crate::record::{MetadataRecord, Text};
use std::collections::BTreeMap;
use std::fmt::{Display, Write as _};

impl Tree<'_> {
    /// The text MetadataShell prints for a leaf under `/image`, without the final newline. `None` for directories and
    /// nodes outside Kafka's tree.
    pub fn kafka_text(&self, node: &Node) -> Option<String> {
        let id = match node {
            Node::TopicField(_, _, field) => return Some(self.object(node)?.get(field)?.inline()),
            Node::Partition(_, id, number) => Id::Partition(*id, *number),
            Node::Object(id) => id.clone(),
            _ => return None,
        };
        let object = Object::find(self.state, id.clone())?;
        let secret = |text: String| if self.reveals_secrets() { text } else { REDACTED.to_owned() };
        Some(match (object.data(), object.record()) {
            (ObjectData::Provenance(provenance), _) => provenance_text(provenance),
            (ObjectData::Level(level, _), _) => match (&id, level) {
                (Id::Feature(name), _) if **name == *KRAFT_VERSION => return None,
                (Id::Feature(name), level) if **name == *METADATA_VERSION => match level {
                    Some(level) => format!("Optional[{}]", super::level_name(level)),
                    None => "Optional.empty".to_owned(),
                },
                (_, level) => level.unwrap_or_default().to_string(),
            },
            (ObjectData::Broker(_), _) if matches!(id, Id::Broker(_)) => broker_text(object.broker()?),
            (ObjectData::Controller(controller), Some(MetadataRecord::RegisterController(r))) => {
                let endpoints = r.end_points.iter().map(|e| (e.name, e.host, e.port, e.security_protocol));
                let features = r.features.iter().map(|f| (f.name, f.min_supported_version, f.max_supported_version));
                format!(
                    "ControllerRegistration(id={}, incarnationId={}, zkMigrationReady={}, \
                     listeners=[{}], supportedFeatures={{{}}})",
                    controller.id,
                    r.incarnation_id,
                    r.zk_migration_ready,
                    listeners(endpoints),
                    supported_features(features),
                )
            }
            (ObjectData::Partition(_, partition), _) => {
                let view = object.partition_view()?;
                format!(
                    "PartitionRegistration(replicas=[{}], directories=[{}], isr=[{}], \
                     removingReplicas=[{}], addingReplicas=[{}], elr=[{}], lastKnownElr=[{}], \
                     leader={}, leaderRecoveryState={}, leaderEpoch={}, partitionEpoch={})",
                    comma_separated(view.replicas.iter()),
                    comma_separated(view.directories.iter()),
                    comma_separated(view.isr.iter()),
                    comma_separated(view.removing.iter()),
                    comma_separated(view.adding.iter()),
                    comma_separated(view.elr.iter()),
                    comma_separated(view.last_known_elr.iter()),
                    partition.leader(),
                    if partition.is_recovering() { "RECOVERING" } else { "RECOVERED" },
                    partition.leader_epoch(),
                    partition.partition_epoch(),
                )
            }
            (ObjectData::Quota(value, _), _) => JavaDouble(value).to_string(),
            (ObjectData::ProducerIds(next, _), _) => next.unwrap_or(-1).to_string(),
            (ObjectData::Record(_), Some(MetadataRecord::Config(_))) => match object.get("value") {
                Some(Value::Secret(text)) => secret(text),
                Some(Value::Text(text)) => text,
                _ => return None,
            },
            (ObjectData::Record(_), Some(MetadataRecord::AccessControlEntry(r))) => format!(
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
            (ObjectData::Record(_), Some(MetadataRecord::UserScramCredential(r))) => format!(
                "ScramCredentialData(salt={}, storedKey={}, serverKey={}, iterations={})",
                secret(Hex(r.salt).to_string()),
                secret(Hex(r.stored_key).to_string()),
                secret(Hex(r.server_key).to_string()),
                // Kafka: the redacted form also hides the iterations, but they are not secret.
                r.iterations,
            ),
            // Kafka: TokenInformation and DelegationTokenData print these unbalanced parentheses.
            (ObjectData::Record(_), Some(MetadataRecord::DelegationToken(r))) => format!(
                "DelegationTokenDatatokenId={}(owner={}(tokenRequester={}(renewers={}, \
                 issueTimestamp={}, maxTimestamp={}), expiryTimestamp={}",
                r.token_id.to_str(),
                r.owner.to_str(),
                r.requester.to_str(),
                space_separated(r.renewers.iter()),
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
    let (offset, epoch, time) = (p.offset, p.epoch, JavaTime(p.time));
    format!("offset {offset}, epoch {epoch}, time {time}")
}

fn broker_text(view: &BrokerView<'_>) -> String {
    let (broker, r) = (view.broker, &view.registration);
    let endpoints = r.end_points.iter().map(|e| (e.name, e.host, e.port, e.security_protocol));
    let features = r.features.iter().map(|f| (f.name, f.min_supported_version, f.max_supported_version));
    // Kafka: BrokerRegistration sorts log directories and keeps cordoned ones as recorded.
    let mut dirs: Vec<Uuid> = view.log_dirs.iter().collect();
    dirs.sort_by(Uuid::java_cmp);
    format!(
        "BrokerRegistration(id={}, epoch={}, incarnationId={}, listeners=[{}], \
         supportedFeatures={{{}}}, rack={}, fenced={}, inControlledShutdown={}, \
         isMigratingZkBroker={}, directories=[{}], cordonedDirectories={})",
        broker.id,
        broker.epoch,
        broker.incarnation,
        listeners(endpoints),
        supported_features(features),
        match r.rack {
            Some(rack) => format!("Optional[{}]", rack.to_str()),
            None => "Optional.empty".to_owned(),
        },
        broker.fenced,
        broker.in_controlled_shutdown,
        r.is_migrating_zk_broker.value(),
        comma_separated(dirs.iter()),
        match view.cordoned {
            Some(dirs) => format!("[{}]", comma_separated(dirs.iter())),
            None => "null".to_owned(),
        },
    )
}

fn comma_separated(items: impl Iterator<Item = impl Display>) -> String {
    let mut out = String::new();
    for item in items {
        let _ = write!(out, "{}{item}", if out.is_empty() { "" } else { ", " });
    }
    out
}

fn space_separated<'a>(items: impl Iterator<Item = Text<'a>>) -> String {
    items.map(|item| item.to_str().into_owned()).collect::<Vec<_>>().join(" ")
}

// Kafka: listeners and features are maps, so the last duplicate wins. They print in Java string order.
fn sorted_by_name<'a, V>(items: impl Iterator<Item = (Text<'a>, V)>) -> Vec<(String, V)> {
    let mut by_name = BTreeMap::new();
    for (name, value) in items {
        by_name.insert(name.to_str().into_owned(), value);
    }
    let mut all: Vec<_> = by_name.into_iter().collect();
    all.sort_by(|a, b| crate::base::text::java_cmp(&a.0, &b.0));
    all
}

fn listeners<'a>(endpoints: impl Iterator<Item = (Text<'a>, Text<'a>, u16, i16)>) -> String {
    let by_name = sorted_by_name(endpoints.map(|(name, host, port, protocol)| (name, (host, port, protocol))));
    let texts = by_name.iter().map(|(name, (host, port, protocol))| {
        let protocol = codes::SecurityProtocol(*protocol);
        format!("Endpoint(listenerName='{name}', securityProtocol={protocol}, host='{}', port={port})", host.to_str())
    });
    comma_separated(texts)
}

fn supported_features<'a>(features: impl Iterator<Item = (Text<'a>, i16, i16)>) -> String {
    let by_name = sorted_by_name(features.map(|(name, min, max)| (name, (min, max))));
    comma_separated(by_name.iter().map(|(name, (min, max))| format!("{name}: {}", version_range(*min, *max))))
}
