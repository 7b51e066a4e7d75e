//! Adds and removes ACLs.
//!
//! Kafka: `AclControlManager` and `ResourcePatternFilter`.

use super::{Cluster, stand_in_id};
use crate::base::ids::Uuid;
use crate::image::Image;
use crate::kafka::codes::{AclOperation, AclPatternType, AclPermissionType, AclResourceType};
use crate::model::Id;
use crate::preview::Stop;
use crate::preview::request::{AclResource, Acls};
use crate::record::record;
use itertools::iproduct;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The principal, host, operation and permission of an ACL.
type Entry = (Arc<str>, Arc<str>, AclOperation, AclPermissionType);

/// Kafka lets there be only one ACL with an entry, but a log may have more.
type Entries = BTreeMap<Entry, Vec<Uuid>>;

type ByName = BTreeMap<Arc<str>, Entries>;

/// The ACLs by their resource, so that a command visits only those that it is about.
pub(super) struct AclIndex(BTreeMap<(AclResourceType, AclPatternType), ByName>);

impl AclIndex {
    fn new(image: &Image) -> Self {
        let mut index = Self(BTreeMap::new());
        for (id, acl) in image.acl_bindings() {
            let by_name = index.by_name(acl.resource_type, acl.pattern_type);
            let entry = (acl.principal, acl.host, acl.operation, acl.permission);
            by_name.entry(acl.resource_name).or_default().entry(entry).or_default().push(id);
        }
        index
    }

    fn by_name(&mut self, kind: AclResourceType, pattern: AclPatternType) -> &mut ByName {
        self.0.entry((kind, pattern)).or_default()
    }
}

impl Acls {
    fn entries_on(&self, resource: &AclResource) -> impl Iterator<Item = Entry> {
        self.clients.iter().flat_map(move |clients| {
            let all = iproduct!(&clients.principals, &clients.hosts, &resource.operations);
            all.map(move |(principal, host, operation)| {
                (Arc::clone(principal), Arc::clone(host), *operation, clients.permission)
            })
        })
    }

    fn entry_count_on(&self, resource: &AclResource) -> usize {
        let clients = self.clients.iter().map(|it| it.principals.len() * it.hosts.len());
        clients.sum::<usize>() * resource.operations.len()
    }
}

impl Cluster<'_> {
    fn acl_index(&mut self) -> &mut AclIndex {
        self.acls.get_or_insert_with(|| AclIndex::new(self.first))
    }

    pub(super) fn add_acls(&mut self, acls: &Acls) -> Result<(), Stop> {
        for resource in &acls.resources {
            self.count_objects(acls.entry_count_on(resource))?;
            for entry in acls.entries_on(resource) {
                let id = acl_id(resource, &entry);
                let by_name = self.acl_index().by_name(resource.kind, resource.pattern);
                let entries = by_name.entry(Arc::clone(&resource.name)).or_default();
                if entries.contains_key(&entry) {
                    continue;
                }

                let (principal, host, operation, permission) = &entry;
                let record = record("AccessControlEntryRecord", 0)
                    .set("Id", id)
                    .set("ResourceType", resource.kind.0)
                    .set("ResourceName", &*resource.name)
                    .set("PatternType", resource.pattern.0)
                    .set("Principal", &**principal)
                    .set("Host", &**host)
                    .set("Operation", operation.0)
                    .set("PermissionType", permission.0);
                entries.insert(entry, vec![id]);
                self.write(Id::Acl(id), &record)?;
            }
        }
        Ok(())
    }

    pub(super) fn remove_acls(&mut self, acls: &Acls) -> Result<(), Stop> {
        let mut has_match = false;
        for resource in &acls.resources {
            for (pattern, name) in matching_patterns(resource) {
                let by_name = self.acl_index().by_name(resource.kind, pattern);
                let Some(entries) = by_name.get_mut(name) else { continue };

                // Kafka: without a principal, the tool ignores --operation and the hosts too.
                let ids: Vec<Uuid> = if acls.clients.is_empty() {
                    std::mem::take(entries).into_values().flatten().collect()
                } else {
                    self.count_objects(acls.entry_count_on(resource))?;
                    self.take_acls(acls, resource, pattern, name)
                };
                has_match |= !ids.is_empty();
                for id in ids {
                    let removal = record("RemoveAccessControlEntryRecord", 0).set("Id", id);
                    self.write(Id::Acl(id), &removal)?;
                }
            }
        }
        if !has_match {
            self.unmatched_removals.push(self.line);
        }
        Ok(())
    }

    /// An entry matches only itself: `*` and `All` are no wildcards here.
    fn take_acls(
        &mut self,
        acls: &Acls,
        resource: &AclResource,
        pattern: AclPatternType,
        name: &str,
    ) -> Vec<Uuid> {
        let by_name = self.acl_index().by_name(resource.kind, pattern);
        let Some(entries) = by_name.get_mut(name) else { return Vec::new() };
        acls.entries_on(resource).filter_map(|entry| entries.remove(&entry)).flatten().collect()
    }
}

fn acl_id(resource: &AclResource, (principal, host, operation, permission): &Entry) -> Uuid {
    let AclResource { kind, name, pattern, .. } = resource;
    let codes = format!("{} {} {} {}", kind.0, pattern.0, operation.0, permission.0);
    stand_in_id(&format!("{codes}\0{name}\0{principal}\0{host}"))
}

/// The types and names of the patterns whose ACLs a removal is about.
fn matching_patterns(resource: &AclResource) -> Vec<(AclPatternType, &str)> {
    let name = &*resource.name;
    match resource.pattern {
        AclPatternType::ANY => {
            vec![(AclPatternType::LITERAL, name), (AclPatternType::PREFIXED, name)]
        }
        AclPatternType::MATCH => {
            let mut all = vec![(AclPatternType::LITERAL, name), (AclPatternType::LITERAL, "*")];
            let prefixes = (0..=name.len()).filter_map(|len| name.get(..len));
            all.extend(prefixes.map(|prefix| (AclPatternType::PREFIXED, prefix)));
            all
        }
        pattern => vec![(pattern, name)],
    }
}
