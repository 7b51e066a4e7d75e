//! ACLs sorted by resource pattern, and detection of redundant ones.
//!
//! A cluster may have hundreds of thousands, so each ACL is compared only with those that cover the
//! same resources, which are looked up by name.

use crate::base::ids::Uuid;
use crate::image::Image;
use crate::kafka::MAX_TOPIC_NAME_LEN;
use crate::kafka::codes::{
    AclOperation as Operation, AclPatternType, AclPermissionType as Permission, AclResourceType,
};
use crate::record::{MetadataRecord, Text};
use crate::source::RecordRef;
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::HashMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Acl<'a> {
    pub id: Uuid,
    /// The AccessControlEntryRecord.
    pub record: RecordRef,
    /// The kind of resource.
    pub resource_type: AclResourceType,
    /// The resource name or prefix.
    pub resource_name: Text<'a>,
    /// How the name is matched.
    pub pattern_type: AclPatternType,
    /// For example `User:alice`.
    pub principal: Text<'a>,
    /// The client address, or `*` for any host.
    pub host: Text<'a>,
    pub operation: Operation,
    pub permission: Permission,
}

/// The wildcard for resource names, users and hosts.
const WILDCARD: &[u8] = b"*";
const WILDCARD_PRINCIPAL: &[u8] = b"User:*";

impl<'a> Acl<'a> {
    /// Describes the ACL: "allows User:alice READ on topic orders".
    pub(crate) fn describe(&self) -> String {
        let verb = match self.permission {
            Permission::ALLOW => "allows",
            Permission::DENY => "denies",
            _ => "neither allows nor denies",
        };
        let operation = self.operation.display_name();
        format!(
            "{verb} {} {operation} on {}",
            self.describe_principal_and_host(),
            self.describe_resource()
        )
    }

    /// Describes the principal and host: "User:alice", "everyone from 10.0.0.1".
    fn describe_principal_and_host(&self) -> String {
        let who = match self.principal.bytes() {
            WILDCARD_PRINCIPAL => "everyone".into(),
            _ => self.principal.to_str(),
        };
        match self.host.bytes() {
            WILDCARD => who.into_owned(),
            _ => format!("{who} from {}", self.host),
        }
    }

    /// Whether its principal and host cover those of `other`.
    #[cfg(feature = "cli")]
    fn covers_principal_and_host(&self, other: &Self) -> bool {
        (self.principal == other.principal || self.principal.bytes() == WILDCARD_PRINCIPAL)
            && (self.host == other.host || self.host.bytes() == WILDCARD)
    }

    /// Whether it applies to a resource.
    pub(crate) fn applies_to(&self, resource: AclResourceType, name: &str) -> bool {
        let name = name.as_bytes();
        self.resource_type == resource
            && match self.pattern_type {
                AclPatternType::PREFIXED => name.starts_with(self.resource_name.bytes()),
                _ => self.is_wildcard_resource() || self.resource_name.bytes() == name,
            }
    }

    /// Describes the resource pattern: "topic orders", "every topic", "topics that begin with pay".
    pub(crate) fn describe_resource(&self) -> String {
        let kind = self.resource_type.display_name().to_string();
        let kind = kind.to_lowercase().replace('_', " ");
        if self.resource_type == AclResourceType::CLUSTER {
            return "the cluster".to_owned();
        }
        match (self.pattern_type, self.resource_name.bytes()) {
            (AclPatternType::LITERAL, WILDCARD) => format!("every {kind}"),
            (AclPatternType::PREFIXED, _) => {
                format!("{kind}s that begin with {}", self.resource_name)
            }
            _ => format!("{kind} {}", self.resource_name),
        }
    }

    /// Whether it applies to every resource of its type.
    pub(crate) fn is_wildcard_resource(&self) -> bool {
        self.pattern_type == AclPatternType::LITERAL && self.resource_name.bytes() == WILDCARD
    }

    /// Whether it applies to every user on every host, and to the cluster or to every resource of
    /// its type.
    pub(crate) fn covers_everyone_everywhere(&self) -> bool {
        let is_everywhere =
            self.is_wildcard_resource() || self.resource_type == AclResourceType::CLUSTER;
        is_everywhere
            && self.principal.bytes() == WILDCARD_PRINCIPAL
            && self.host.bytes() == WILDCARD
    }

    fn resource_key(&self) -> ResourcePattern<'a> {
        (self.resource_type.0, self.resource_name, Reverse(self.pattern_type.0))
    }

    fn entry_key(&self) -> (Text<'a>, Text<'a>, i8, i8) {
        (self.principal, self.host, self.operation.0, self.permission.0)
    }

    /// Whether the two ACLs are equal apart from id and record.
    pub(crate) fn is_equivalent(&self, other: &Self) -> bool {
        self.resource_key() == other.resource_key() && self.entry_key() == other.entry_key()
    }
}

/// All ACLs, sorted by resource pattern, principal, host, operation, permission and age.
#[derive(Clone, Debug, Default)]
pub struct Acls<'a>(Vec<Acl<'a>>);

/// An ACL that has little or no effect, and the one that overrides or covers it.
type AclAndCoveringAcl<'a, 'l> = (&'l Acl<'a>, &'l Acl<'a>);

impl<'a> Acls<'a> {
    pub(crate) fn from_image(image: &'a Image) -> Self {
        let records = image.records();
        let all = image.acls().iter().filter_map(|(&id, &record)| match records.read(record)? {
            MetadataRecord::AccessControlEntry(acl) => Some(Acl {
                id,
                record,
                resource_type: AclResourceType(acl.resource_type),
                resource_name: acl.resource_name,
                pattern_type: AclPatternType(acl.pattern_type),
                principal: acl.principal,
                host: acl.host,
                operation: Operation(acl.operation),
                permission: Permission(acl.permission_type),
            }),
            _ => None,
        });
        let mut all: Vec<Acl<'a>> = all.collect();
        all.sort_unstable_by_key(|acl| (acl.resource_key(), acl.entry_key(), acl.record));
        Self(all)
    }

    pub(crate) fn iter(&self) -> std::slice::Iter<'_, Acl<'a>> {
        self.0.iter()
    }

    /// Lists who may perform `operation` on a resource: "User:alice", "everyone but not User:bob".
    // Kafka: StandardAuthorizerData.findResult: DENY takes precedence.
    #[cfg(feature = "cli")]
    pub(crate) fn allowed_principals(
        &self,
        operation: Operation,
        kind: AclResourceType,
        name: &str,
    ) -> Vec<String> {
        let is_relevant = |acl: &&Acl<'a>| {
            [Operation::ALL_OPERATIONS, operation].contains(&acl.operation)
                && acl.applies_to(kind, name)
        };
        let with_permission = |permission| {
            self.iter().filter(is_relevant).filter(move |acl| acl.permission == permission)
        };
        let denied: Vec<&Acl<'a>> = with_permission(Permission::DENY).collect();
        with_permission(Permission::ALLOW)
            .filter(|acl| !denied.iter().any(|deny| deny.covers_principal_and_host(acl)))
            .map(|acl| {
                let overlaps = |deny: &&&Acl<'a>| {
                    let is_any =
                        |text: Text<'_>| [WILDCARD_PRINCIPAL, WILDCARD].contains(&text.bytes());
                    (deny.principal == acl.principal
                        || is_any(deny.principal)
                        || is_any(acl.principal))
                        && (deny.host == acl.host || is_any(deny.host) || is_any(acl.host))
                };
                let exceptions: Vec<String> = denied
                    .iter()
                    .filter(overlaps)
                    .map(|deny| deny.describe_principal_and_host())
                    .collect();
                match exceptions.as_slice() {
                    [] => acl.describe_principal_and_host(),
                    exceptions => format!(
                        "{} but not {}",
                        acl.describe_principal_and_host(),
                        exceptions.join(" or ")
                    ),
                }
            })
            .sorted()
            .dedup()
            .collect()
    }

    /// Returns the ACLs that duplicate an older one, each paired with the original.
    pub(crate) fn duplicates(&self) -> impl Iterator<Item = AclAndCoveringAcl<'a, '_>> {
        let groups = self.0.chunk_by(Acl::is_equivalent);
        groups.flat_map(|same| same[1..].iter().map(|acl| (acl, &same[0])))
    }

    /// Returns the ACLs that have no effect because of a wider ACL or a DENY.
    pub(crate) fn shadowed(&self) -> Vec<AclAndCoveringAcl<'a, '_>> {
        let index = AclIndex::new(&self.0);
        let mut found = Vec::new();
        // The prefixes of the current name, shortest first.
        let mut prefixes: Vec<&Acl<'a>> = Vec::new();
        for group in self.0.chunk_by(|a, b| a.resource_key() == b.resource_key()) {
            let first = &group[0];
            while prefixes.last().is_some_and(|last| {
                last.resource_type != first.resource_type
                    || !first.resource_name.bytes().starts_with(last.resource_name.bytes())
            }) {
                prefixes.pop();
            }
            if first.pattern_type == AclPatternType::PREFIXED && prefixes.len() < MAX_TOPIC_NAME_LEN
            {
                prefixes.push(first);
            }
            let all =
                (first.resource_type.0, Text::new(WILDCARD), Reverse(AclPatternType::LITERAL.0));
            let mut patterns: Vec<ResourcePattern<'a>> =
                prefixes.iter().map(|acl| acl.resource_key()).collect();
            for more in [all, first.resource_key()] {
                if !patterns.contains(&more) {
                    patterns.push(more);
                }
            }
            patterns.retain(|resource_pattern| index.pattern_ids.contains_key(resource_pattern));
            for acl in group {
                found.extend(index.find_covering(acl, &patterns).map(|by| (acl, by)));
            }
        }
        found
    }
}

/// A resource type, name and pattern type. A prefix sorts before the names it covers.
type ResourcePattern<'a> = (i8, Text<'a>, Reverse<i8>);

/// ACLs indexed by all their fields, with strings interned.
struct AclIndex<'a, 'l> {
    pattern_ids: HashMap<ResourcePattern<'a>, u32>,
    string_ids: HashMap<Text<'a>, u32>,
    acls: HashMap<(u32, u32, u32, i8, i8), &'l Acl<'a>>,
}

/// Interns a key and returns its number.
fn intern<K: std::hash::Hash + Eq>(numbers: &mut HashMap<K, u32>, key: K) -> u32 {
    let next = u32::try_from(numbers.len()).unwrap_or(u32::MAX);
    *numbers.entry(key).or_insert(next)
}

impl<'a, 'l> AclIndex<'a, 'l> {
    fn new(all: &'l [Acl<'a>]) -> Self {
        let mut index = Self {
            pattern_ids: HashMap::new(),
            string_ids: HashMap::new(),
            acls: HashMap::with_capacity(all.len()),
        };
        for acl in all {
            let resource_pattern = intern(&mut index.pattern_ids, acl.resource_key());
            let principal = intern(&mut index.string_ids, acl.principal);
            let host = intern(&mut index.string_ids, acl.host);
            let key = (resource_pattern, principal, host, acl.operation.0, acl.permission.0);
            index.acls.entry(key).or_insert(acl);
        }
        index
    }

    /// Finds an ACL on one of `patterns` that fully covers `acl`. Like Kafka, checks DENY before
    /// ALLOW.
    fn find_covering(
        &self,
        acl: &Acl<'a>,
        patterns: &[ResourcePattern<'a>],
    ) -> Option<&'l Acl<'a>> {
        let exact_or_wildcard = |exact: Text<'a>, any: &'static [u8]| {
            [exact, Text::new(any)]
                .into_iter()
                .dedup()
                .filter_map(|text| self.string_ids.get(&text).copied())
        };
        let permissions: &[Permission] = match acl.permission {
            Permission::ALLOW => &[Permission::DENY, Permission::ALLOW],
            Permission::DENY => &[Permission::DENY],
            _ => &[],
        };
        for &permission in permissions {
            for operation in covering_operations(acl.operation, permission) {
                for &resource_pattern in
                    patterns.iter().filter_map(|pattern| self.pattern_ids.get(pattern))
                {
                    for principal in exact_or_wildcard(acl.principal, WILDCARD_PRINCIPAL) {
                        for host in exact_or_wildcard(acl.host, WILDCARD) {
                            let key =
                                (resource_pattern, principal, host, operation.0, permission.0);
                            let by = self.acls.get(&key).copied();
                            if let Some(by) = by.filter(|by| !by.is_equivalent(acl)) {
                                return Some(by);
                            }
                        }
                    }
                }
            }
        }
        None
    }
}

/// The operations with which an ACL of `permission` overrides or covers one for `operation`.
// Kafka: StandardAuthorizerData.findResult: DENY takes precedence, and allowing READ, WRITE, DELETE
// or ALTER implies DESCRIBE.
fn covering_operations(
    operation: Operation,
    permission: Permission,
) -> impl Iterator<Item = Operation> {
    use Operation as O;
    let implying: &'static [O] = match (permission, operation) {
        (Permission::ALLOW, O::DESCRIBE) => &[O::READ, O::WRITE, O::DELETE, O::ALTER],
        (Permission::ALLOW, O::DESCRIBE_CONFIGS) => &[O::ALTER_CONFIGS],
        _ => &[],
    };

    let mut direct = [O::ALL_OPERATIONS, operation].into_iter();
    if !(O::READ..=O::TWO_PHASE_COMMIT).contains(&operation) {
        // Only a specific operation covers itself.
        direct.next_back();
    }
    direct.chain(implying.iter().copied())
}
