//! ACLs sorted by resource pattern, and detection of redundant ones.
//!
//! A cluster may have hundreds of thousands, so each ACL is compared only with those that cover the same resources,
//! which are looked up by name.

use crate::ids::Uuid;
use crate::image::Image;
use crate::kafka::codes::{
    AclOperation as Operation, AclPatternType, AclPermissionType as Permission, AclResourceType,
};
use crate::record::{MetadataRecord, Text};
use crate::source::RecordRef;
use std::collections::HashMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acl<'a> {
    pub id: Uuid,
    /// The AccessControlEntryRecord.
    pub record: RecordRef,
    /// The kind of resource.
    pub resource: AclResourceType,
    /// The resource name or prefix.
    pub name: Text<'a>,
    /// How the name is matched.
    pub pattern: AclPatternType,
    /// For example `User:alice`.
    pub principal: Text<'a>,
    /// The client address, or `*` for any host.
    pub host: Text<'a>,
    pub operation: Operation,
    pub permission: Permission,
}

/// The wildcard for resource names, users and hosts.
const ANY: &[u8] = b"*";
const EVERYONE: &[u8] = b"User:*";

impl Acl<'_> {
    /// Describes the ACL: "allows User:alice READ on topic orders".
    pub fn words(&self) -> String {
        let says = match self.permission {
            Permission::ALLOW => "allows",
            Permission::DENY => "denies",
            _ => "neither allows nor denies",
        };
        let operation = self.operation.readable();
        format!("{says} {} {operation} on {}", self.whose(), self.guarded())
    }

    /// Describes the principal and host: "User:alice", "everyone from 10.0.0.1".
    fn whose(&self) -> String {
        let who = match self.principal.bytes() {
            EVERYONE => "everyone".into(),
            _ => self.principal.to_str(),
        };
        match self.host.bytes() {
            ANY => who.into_owned(),
            _ => format!("{who} from {}", self.host),
        }
    }

    /// Whether its principal and host cover those of `other`.
    #[cfg(feature = "cli")]
    fn is_for_all_of(&self, other: &Self) -> bool {
        (self.principal == other.principal || self.principal.bytes() == EVERYONE)
            && (self.host == other.host || self.host.bytes() == ANY)
    }

    /// Whether it applies to a resource.
    #[cfg(feature = "cli")]
    fn applies_to(&self, resource: AclResourceType, name: &str) -> bool {
        let name = name.as_bytes();
        self.resource == resource
            && match self.pattern {
                AclPatternType::PREFIXED => name.starts_with(self.name.bytes()),
                _ => self.is_of_all() || self.name.bytes() == name,
            }
    }

    /// Describes the resource pattern: "topic orders", "every topic", "topics that begin with pay".
    pub fn guarded(&self) -> String {
        let kind = self.resource.readable().to_string();
        let kind = kind.to_lowercase().replace('_', " ");
        if self.resource == AclResourceType::CLUSTER {
            return "the cluster".to_owned();
        }
        match (self.pattern, self.name.bytes()) {
            (AclPatternType::LITERAL, ANY) => format!("every {kind}"),
            (AclPatternType::PREFIXED, _) => format!("{kind}s that begin with {}", self.name),
            _ => format!("{kind} {}", self.name),
        }
    }

    /// Whether it applies to every resource of its type.
    pub fn is_of_all(&self) -> bool {
        self.pattern == AclPatternType::LITERAL && self.name.bytes() == ANY
    }

    /// Whether it applies to every user on every host.
    pub fn is_for_everyone(&self) -> bool {
        self.principal.bytes() == EVERYONE && self.host.bytes() == ANY
    }

    /// Sort key of the resource pattern. A prefix sorts before the names it covers.
    fn guards(&self) -> (i8, Text<'_>, std::cmp::Reverse<i8>) {
        let pattern = std::cmp::Reverse(self.pattern.0);
        (self.resource.0, self.name, pattern)
    }

    fn rest(&self) -> (Text<'_>, Text<'_>, i8, i8) {
        let (operation, permission) = (self.operation.0, self.permission.0);
        (self.principal, self.host, operation, permission)
    }

    /// Whether the two ACLs are equal apart from id and record.
    pub fn says_the_same(&self, other: &Self) -> bool {
        self.guards() == other.guards() && self.rest() == other.rest()
    }
}

/// All ACLs, sorted by resource pattern, principal, host, operation, permission and age.
#[derive(Clone, Debug, Default)]
pub struct Acls<'a>(Vec<Acl<'a>>);

/// An ACL that has little or no effect.
#[derive(Clone, Copy, Debug)]
pub struct Needless<'a, 'l> {
    pub acl: &'l Acl<'a>,
    /// The ACL that overrides or covers it.
    pub by: &'l Acl<'a>,
}

/// The maximum number of prefixes checked per name: the length limit of a topic name.
const DEEP: usize = 249;

impl<'a> Acls<'a> {
    pub(crate) fn of(image: &'a Image) -> Self {
        let records = image.records();
        let all = image.acls().iter();
        let all = all.filter_map(|(&id, record)| match records.read(record)? {
            MetadataRecord::AccessControlEntry(acl) => Some(Acl {
                id,
                record,
                resource: AclResourceType(acl.resource_type),
                name: acl.resource_name,
                pattern: AclPatternType(acl.pattern_type),
                principal: acl.principal,
                host: acl.host,
                operation: Operation(acl.operation),
                permission: Permission(acl.permission_type),
            }),
            _ => None,
        });
        let mut all: Vec<Acl<'a>> = all.collect();
        all.sort_unstable_by(|a, b| {
            let by = a.guards().cmp(&b.guards()).then(a.rest().cmp(&b.rest()));
            by.then(a.record.cmp(&b.record))
        });
        Self(all)
    }

    pub fn iter(&self) -> std::slice::Iter<'_, Acl<'a>> {
        self.0.iter()
    }

    /// Lists who may perform `operation` on a resource: "User:alice", "everyone but not User:bob".
    // Kafka: StandardAuthorizerData.findResult: DENY takes precedence.
    #[cfg(feature = "cli")]
    pub(crate) fn who_may(&self, operation: Operation, resource: AclResourceType, name: &str) -> Vec<String> {
        let is_about = |acl: &&Acl<'a>| {
            [Operation::ALL_OPERATIONS, operation].contains(&acl.operation) && acl.applies_to(resource, name)
        };
        let of = |permission| self.iter().filter(is_about).filter(move |acl| acl.permission == permission);
        let denied: Vec<&Acl<'a>> = of(Permission::DENY).collect();
        let mut who: Vec<String> = of(Permission::ALLOW)
            .filter(|acl| !denied.iter().any(|no| no.is_for_all_of(acl)))
            .map(|acl| {
                let is_some = |no: &&&Acl<'a>| {
                    let is_any = |text: Text<'_>| [EVERYONE, ANY].contains(&text.bytes());
                    (no.principal == acl.principal || is_any(no.principal) || is_any(acl.principal))
                        && (no.host == acl.host || is_any(no.host) || is_any(acl.host))
                };
                let but: Vec<String> = denied.iter().filter(is_some).map(|no| no.whose()).collect();
                match but.as_slice() {
                    [] => acl.whose(),
                    but => format!("{} but not {}", acl.whose(), but.join(" or ")),
                }
            })
            .collect();
        who.sort();
        who.dedup();
        who
    }

    /// Returns the ACLs that duplicate an older one, each paired with the original.
    pub fn duplicates(&self) -> impl Iterator<Item = Needless<'a, '_>> {
        let groups = self.0.chunk_by(Acl::says_the_same);
        groups.flat_map(|same| {
            let (by, others) = match same.split_first() {
                Some((first, others)) => (Some(first), others),
                None => (None, same),
            };
            let found = others.iter();
            found.filter_map(move |acl| Some(Needless { acl, by: by? }))
        })
    }

    /// Returns the ACLs that have no effect because of a wider ACL or a DENY.
    pub fn shadowed(&self) -> Vec<Needless<'a, '_>> {
        let index = Index::of(&self.0);
        let mut found = Vec::new();
        // The prefixes of the current name, shortest first.
        let mut prefixes: Vec<&Acl<'a>> = Vec::new();
        for group in self.0.chunk_by(|a, b| a.guards() == b.guards()) {
            let Some(first) = group.first() else {
                continue;
            };
            while prefixes.last().is_some_and(|last| {
                last.resource != first.resource || !first.name.bytes().starts_with(last.name.bytes())
            }) {
                prefixes.pop();
            }
            if first.pattern == AclPatternType::PREFIXED && prefixes.len() < DEEP {
                prefixes.push(first);
            }
            let all = (first.resource.0, AclPatternType::LITERAL.0, Text::new(ANY));
            let mut guards: Vec<Guard<'a>> = prefixes.iter().map(|acl| guard(acl)).collect();
            for more in [all, guard(first)] {
                if !guards.contains(&more) {
                    guards.push(more);
                }
            }
            guards.retain(|guard| index.guards.contains_key(guard));
            for acl in group {
                found.extend(index.wider(acl, &guards).map(|by| Needless { acl, by }));
            }
        }
        found
    }
}

/// A resource pattern: resource type, pattern type and name.
type Guard<'a> = (i8, i8, Text<'a>);

fn guard<'a>(acl: &Acl<'a>) -> Guard<'a> {
    (acl.resource.0, acl.pattern.0, acl.name)
}

/// ACLs indexed by all their fields, with strings interned.
struct Index<'a, 'l> {
    guards: HashMap<Guard<'a>, u32>,
    words: HashMap<Text<'a>, u32>,
    acls: HashMap<(u32, u32, u32, i8, i8), &'l Acl<'a>>,
}

/// Interns a key and returns its number.
fn number<K: std::hash::Hash + Eq>(numbers: &mut HashMap<K, u32>, of: K) -> u32 {
    let next = u32::try_from(numbers.len()).unwrap_or(u32::MAX);
    *numbers.entry(of).or_insert(next)
}

impl<'a, 'l> Index<'a, 'l> {
    fn of(all: &'l [Acl<'a>]) -> Self {
        let mut index = Self { guards: HashMap::new(), words: HashMap::new(), acls: HashMap::with_capacity(all.len()) };
        for acl in all {
            let guard = number(&mut index.guards, guard(acl));
            let principal = number(&mut index.words, acl.principal);
            let host = number(&mut index.words, acl.host);
            let key = (guard, principal, host, acl.operation.0, acl.permission.0);
            index.acls.entry(key).or_insert(acl);
        }
        index
    }

    /// Finds an ACL on one of `guards` that fully covers `acl`. Like Kafka, checks DENY before ALLOW.
    fn wider(&self, acl: &Acl<'a>, guards: &[Guard<'a>]) -> Option<&'l Acl<'a>> {
        let either = |own: Text<'a>, any: &'static [u8]| {
            let any = Text::new(any);
            let any = (any != own).then_some(any);
            let both = [Some(own), any].into_iter().flatten();
            both.filter_map(|text| self.words.get(&text).copied())
        };
        for permission in [Permission::DENY, Permission::ALLOW] {
            for &operation in deciding(acl, permission) {
                for guard in guards {
                    let Some(&guard) = self.guards.get(guard) else {
                        continue;
                    };
                    for principal in either(acl.principal, EVERYONE) {
                        for host in either(acl.host, ANY) {
                            let key = (guard, principal, host, operation.0, permission.0);
                            let by = self.acls.get(&key).copied();
                            if let Some(by) = by.filter(|by| !by.says_the_same(acl)) {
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

/// The operations with which an ACL of `permission` overrides or covers `acl`.
// Kafka: StandardAuthorizerData.findResult: DENY takes precedence, and allowing READ, WRITE, DELETE or ALTER implies
// DESCRIBE.
fn deciding(acl: &Acl<'_>, permission: Permission) -> &'static [Operation] {
    use Operation as O;
    macro_rules! or_all {
        ($($name:ident)*) => {
            match acl.operation {
                $(O::$name => &[O::ALL_OPERATIONS, O::$name],)*
                _ => &[O::ALL_OPERATIONS],
            }
        };
    }
    match (acl.permission, permission) {
        (Permission::ALLOW, Permission::ALLOW) if acl.operation == O::DESCRIBE => {
            &[O::ALL_OPERATIONS, O::DESCRIBE, O::READ, O::WRITE, O::DELETE, O::ALTER]
        }
        (Permission::ALLOW, Permission::ALLOW) if acl.operation == O::DESCRIBE_CONFIGS => {
            &[O::ALL_OPERATIONS, O::DESCRIBE_CONFIGS, O::ALTER_CONFIGS]
        }
        (Permission::ALLOW, Permission::ALLOW | Permission::DENY) | (Permission::DENY, Permission::DENY) => or_all!(
            READ WRITE CREATE DELETE ALTER DESCRIBE CLUSTER_ACTION DESCRIBE_CONFIGS ALTER_CONFIGS
            IDEMPOTENT_WRITE CREATE_TOKENS DESCRIBE_TOKENS TWO_PHASE_COMMIT
        ),
        _ => &[],
    }
}
