//! One ACL: what its record says, and what the authorizer makes of it.

use super::{Hosts, Period, Principal, Resources, Scope};
use crate::base::ids::Uuid;
use crate::image::{Image, RecordResolver};
use crate::kafka::codes::{AclOperation, AclPatternType, AclPermissionType, AclResourceType};
use crate::record::{AccessControlEntryRecord, MetadataRecord};
use crate::source::RecordRef;
use std::sync::Arc;

/// An access control entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acl {
    /// The random id that the controller gave it.
    pub id: Uuid,
    /// Its record in the state. `None` if the ACL was removed.
    pub(crate) record: Option<RecordRef>,
    pub(crate) binding: AclBinding,
    /// The requests that it applies to.
    pub scope: Scope,
    /// When it existed, if the history was read.
    pub period: Period,
}

/// The fields of an ACL as they were written (Kafka's `StandardAcl`, KIP-801). The text is not
/// escaped.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AclBinding {
    /// `TYPE:NAME`, such as `User:alice`. `User:*` matches everyone.
    pub principal: Arc<str>,
    /// The kind of resource.
    pub resource_type: AclResourceType,
    /// A name or a prefix. The literal `*` matches any name.
    pub resource_name: Arc<str>,
    /// Whether `resource_name` is a literal or a prefix.
    pub pattern_type: AclPatternType,
    /// The client's address. `*` matches any.
    pub host: Arc<str>,
    /// What it allows or denies.
    pub operation: AclOperation,
    /// `ALLOW` or `DENY`.
    pub permission: AclPermissionType,
}

impl AclBinding {
    pub(super) fn is_that_of(&self, entry: &AccessControlEntryRecord<'_>) -> bool {
        *self.principal == *entry.principal.to_str()
            && *self.resource_name == *entry.resource_name.to_str()
            && *self.host == *entry.host.to_str()
            && self.resource_type.0 == entry.resource_type
            && self.pattern_type.0 == entry.pattern_type
            && self.operation.0 == entry.operation
            && self.permission.0 == entry.permission_type
    }
}

impl Image {
    /// All ACLs with their IDs, in ID order (Kafka's `AclsImage`).
    pub fn acl_bindings(&self) -> impl Iterator<Item = (Uuid, AclBinding)> {
        self.acls().values().filter_map(|record| {
            // Support for address ranges affects only the scope.
            let acl = Acl::read(self.records(), *record, false)?;
            Some((acl.id, acl.binding))
        })
    }
}

impl Acl {
    /// `None` if the record is not an AccessControlEntryRecord.
    pub(crate) fn read(
        records: RecordResolver<'_>,
        record: RecordRef,
        supports_ranges: bool,
    ) -> Option<Self> {
        Self::read_sharing(records, record, supports_ranges, |text| text.into())
    }

    /// The same with the texts that `share` returns. Thousands of ACLs may have one principal.
    pub(super) fn read_sharing(
        records: RecordResolver<'_>,
        record: RecordRef,
        supports_ranges: bool,
        mut share: impl FnMut(&str) -> Arc<str>,
    ) -> Option<Self> {
        let MetadataRecord::AccessControlEntry(entry) = records.read(record)? else { return None };
        let binding = AclBinding {
            principal: share(&entry.principal.to_str()),
            resource_type: AclResourceType(entry.resource_type),
            resource_name: share(&entry.resource_name.to_str()),
            pattern_type: AclPatternType(entry.pattern_type),
            host: share(&entry.host.to_str()),
            operation: AclOperation(entry.operation),
            permission: AclPermissionType(entry.permission_type),
        };
        let resources = Resources::from_pattern(
            binding.resource_type,
            binding.pattern_type,
            Arc::clone(&binding.resource_name),
        );

        let scope = Scope::from(resources);
        let mut acl =
            Self { id: entry.id, record: Some(record), binding, scope, period: Period::default() };
        if !acl.has_untyped_principal() {
            acl.scope.principal = Principal::from_shared(Arc::clone(&acl.binding.principal));
            acl.scope.hosts =
                Hosts::parse(&acl.binding.host, supports_ranges).unwrap_or(Hosts::Nobody);
        }
        Some(acl)
    }

    /// Such an ACL works like a DENY of everything to everyone.
    // Kafka: StandardAcl.kafkaPrincipal throws, which fails every request for the resource.
    pub(crate) fn has_untyped_principal(&self) -> bool {
        !self.binding.principal.contains(':')
    }

    /// Whether it allows the requests that it matches. Every other ACL denies them.
    // Kafka: StandardAuthorizerData.findResult treats an unknown permission as DENY.
    pub fn is_allow(&self) -> bool {
        self.binding.permission == AclPermissionType::ALLOW && !self.has_untyped_principal()
    }

    /// Whether any real request is in its scope.
    pub(crate) fn can_match(&self) -> bool {
        self.scope.hosts != Hosts::Nobody
            && self.binding.resource_type != AclResourceType::ANY
            && self.scope.resources.can_exist()
    }

    /// Whether it has this operation, or ALL.
    pub(super) fn names_operation(&self, operation: AclOperation) -> bool {
        [AclOperation::ALL_OPERATIONS, operation].contains(&self.binding.operation)
    }

    /// Whether it decides on requests with this operation.
    // Kafka: StandardAuthorizerData.findResult. Only an ALLOW implies other operations.
    pub(crate) fn matches_operation(&self, operation: AclOperation) -> bool {
        use AclOperation as O;
        if self.names_operation(operation) || self.has_untyped_principal() {
            return true;
        }
        let implying: &[O] = match operation {
            O::DESCRIBE => &[O::READ, O::WRITE, O::DELETE, O::ALTER],
            O::DESCRIBE_CONFIGS => &[O::ALTER_CONFIGS],
            _ => &[],
        };
        self.is_allow() && implying.contains(&self.binding.operation)
    }

    /// The operations of real requests that it decides on.
    pub(crate) fn operations(&self) -> impl Iterator<Item = AclOperation> {
        let possible = if self.can_match() { self.scope.resources.operations() } else { &[] };
        possible.iter().copied().filter(|operation| self.matches_operation(*operation))
    }

    /// What it has in common with the same grant to other principals. `None` unless it only lets
    /// one principal read, since a summary must name every denial and every writer.
    pub(crate) fn read_only_grant(&self) -> Option<AclBinding> {
        let reading = [AclOperation::READ, AclOperation::DESCRIBE, AclOperation::DESCRIBE_CONFIGS];
        let is_read_only = self.is_allow() && reading.contains(&self.binding.operation);
        if !is_read_only || self.scope.principal == Principal::Everyone {
            return None;
        }
        Some(AclBinding { principal: Arc::default(), ..self.binding.clone() })
    }

    /// `allows User:alice READ on topic orders`, not escaped.
    pub(crate) fn describe(&self) -> String {
        let AclBinding { principal, host, operation, permission, .. } = &self.binding;
        let verb = if *permission == AclPermissionType::ALLOW { "allows" } else { "denies" };
        let mut who = Principal::new(principal).describe().to_owned();
        if **host != *"*" {
            who += &format!(" from {host}");
        }
        format!("{verb} {who} {} on {}", operation.display_name(), self.scope.resources)
    }
}

/// A summary names at most this many principals that have the same read-only grant.
pub(crate) const MAX_NAMED_READERS: usize = 3;

/// Whether an operation by itself neither reads messages nor changes anything.
pub(crate) fn is_harmless_operation(operation: AclOperation) -> bool {
    matches!(
        operation,
        AclOperation::DESCRIBE | AclOperation::DESCRIBE_CONFIGS | AclOperation::IDEMPOTENT_WRITE
    )
}
