//! The ACLs of a cluster, indexed by their scopes.

use super::{Acl, Hosts, Principal, Resources, Scope};
use crate::base::sort::{ranks, sort_by, sort_by_ranks};
use crate::image::{Broker, Image, Interner, METADATA_VERSION};
use crate::kafka::codes::{AclOperation, AclResourceType};
use crate::kafka::is_legal_topic_name;
use crate::record::{AccessControlEntryRecord, MetadataRecord};
use crate::source::RecordRef;
use foldhash::HashMap;
use foldhash::fast::RandomState;
use rayon::prelude::*;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher as _;
use std::ops::Range;
use std::sync::Arc;

// Kafka: MetadataVersion.isCidrAclSupported.
const MIN_LEVEL_FOR_RANGES: i16 = 32;

/// An index into the patterns of a set.
type PatternIndex = usize;

type PatternsByName = HashMap<Arc<str>, PatternIndex>;

/// The ACLs that have the same resources.
#[derive(Debug)]
struct Pattern {
    /// Where they are among all.
    acls: Range<usize>,
    /// The longest prefix that covers them.
    parent: Option<PatternIndex>,
}

/// ACLs sorted by resource, principal and host. A lookup costs at most a hash for each length of
/// prefix that is in use. Clones share the ACLs.
#[derive(Clone, Debug, Default)]
pub struct AclSet {
    sorted: Arc<Vec<Acl>>,
    patterns: Arc<Vec<Pattern>>,
    /// Indexes into `sorted`.
    by_principal: Arc<HashMap<Principal, Vec<usize>>>,
    /// By the type, and whether a name is that of a single resource.
    by_resources: Arc<BTreeMap<(AclResourceType, bool), PatternsByName>>,
    name_prefix_lengths: BTreeSet<usize>,
    host_prefix_lengths: BTreeSet<u8>,
    /// Whether the brokers match CIDR ranges.
    pub(crate) supports_ranges: bool,
}

impl AclSet {
    /// The ACLs of a state.
    pub fn from_image(image: &Image) -> Self {
        Self::from_records(image, records_in_file_order(image), brokers_support_ranges(image))
    }

    /// Only those that are for everyone, are on the cluster or on all topics, have an invalid name
    /// or host, or may have a duplicate. These are few, and far quicker to index than all.
    pub(crate) fn unusual_in(image: &Image) -> Self {
        let supports_ranges = brokers_support_ranges(image);
        let hasher = RandomState::default();
        let mut unusual = Vec::new();
        let mut ordinary = Vec::new();
        for record in records_in_file_order(image) {
            let Some(MetadataRecord::AccessControlEntry(entry)) = image.records().read(record)
            else {
                continue;
            };
            match hash_if_ordinary(&entry, supports_ranges, &hasher) {
                Some(hash) => ordinary.push((hash, record)),
                None => unusual.push(record),
            }
        }

        ordinary.sort_unstable_by_key(|(hash, _)| *hash);
        for alike in ordinary.chunk_by(|a, b| a.0 == b.0).filter(|alike| alike.len() > 1) {
            unusual.extend(alike.iter().map(|(_, record)| *record));
        }
        Self::from_records(image, unusual, supports_ranges)
    }

    fn from_records(image: &Image, records: Vec<RecordRef>, supports_ranges: bool) -> Self {
        let mut texts = Interner::default();
        let mut acls = Vec::with_capacity(records.len());
        for record in records {
            let share = |text: &str| texts.intern(text);
            acls.extend(Acl::read_sharing(image.records(), record, supports_ranges, share));
        }
        Self::new(acls, supports_ranges)
    }

    pub(super) fn new(mut sorted: Vec<Acl>, supports_ranges: bool) -> Self {
        sort(&mut sorted);

        let mut set = Self { supports_ranges, ..Self::default() };
        let patterns = find_patterns(&sorted);
        let mut by_resources = BTreeMap::<_, PatternsByName>::new();
        for (index, pattern) in patterns.iter().enumerate() {
            let Resources { resource_type, name, is_single } =
                &sorted[pattern.acls.start].scope.resources;
            let by_name = by_resources.entry((*resource_type, *is_single)).or_default();
            by_name.insert(Arc::clone(name), index);
            if !is_single {
                set.name_prefix_lengths.insert(name.len());
            }
        }

        let mut by_principal = HashMap::<Principal, Vec<usize>>::default();
        for (index, Acl { scope, .. }) in sorted.iter().enumerate() {
            by_principal.entry(scope.principal.clone()).or_default().push(index);
            if let Hosts::Range(_, bits) = scope.hosts {
                set.host_prefix_lengths.insert(bits);
            }
        }
        Self {
            sorted: Arc::new(sorted),
            patterns: Arc::new(patterns),
            by_principal: Arc::new(by_principal),
            by_resources: Arc::new(by_resources),
            ..set
        }
    }

    /// All ACLs, in order.
    pub fn iter(&self) -> std::slice::Iter<'_, Acl> {
        self.sorted.iter()
    }

    /// The resources of each pattern, with its ACLs, in order.
    pub(crate) fn by_pattern(&self) -> impl Iterator<Item = (&Resources, &[Acl])> {
        let sections = self.patterns.iter().map(|pattern| &self.sorted[pattern.acls.clone()]);
        sections.map(|acls| (&acls[0].scope.resources, acls))
    }

    /// The ACLs with exactly this principal.
    pub(crate) fn with_principal(
        &self,
        principal: &Principal,
    ) -> impl Iterator<Item = &Acl> + use<'_> {
        self.by_principal.get(principal).into_iter().flatten().map(|index| &self.sorted[*index])
    }

    /// The ACLs that apply to all of these resources, for whichever principal and host.
    pub(crate) fn for_resources(
        &self,
        resources: &Resources,
    ) -> impl Iterator<Item = &Acl> + use<'_> {
        self.sections(resources).into_iter().flatten()
    }

    /// The ACLs of each pattern that covers `resources`, the widest pattern first.
    fn sections(&self, resources: &Resources) -> Vec<&[Acl]> {
        let mut sections = Vec::new();
        let mut next = self.find_narrowest_pattern(resources);
        while let Some(index) = next {
            let pattern = &self.patterns[index];
            sections.push(&self.sorted[pattern.acls.clone()]);
            next = pattern.parent;
        }
        if resources.escapes_wildcard() {
            sections.pop_if(|widest| widest[0].scope.resources.name.is_empty());
        }
        sections.reverse();
        sections
    }

    fn find_narrowest_pattern(&self, resources: &Resources) -> Option<PatternIndex> {
        let Resources { resource_type, name, is_single } = resources;
        if *is_single
            && let Some(singles) = self.by_resources.get(&(*resource_type, true))
            && let Some(index) = singles.get(name)
        {
            return Some(*index);
        }

        let prefixes = self.by_resources.get(&(*resource_type, false))?;
        let mut lengths = self.name_prefix_lengths.range(..=name.len()).rev();
        lengths.find_map(|length| prefixes.get(name.get(..*length)?).copied())
    }

    /// The ACLs that apply to every request of a scope, in runs with the same scope. `sections` are
    /// those of its resources.
    fn covering_runs<'a>(&self, scope: &Scope, sections: &[&'a [Acl]]) -> Vec<&'a [Acl]> {
        let mut principals = vec![&Principal::Everyone, &scope.principal];
        principals.dedup();
        let mut ranges = vec![Hosts::Any];
        ranges.extend(self.host_prefix_lengths.iter().filter_map(|&n| scope.hosts.widened_to(n)));

        let mut runs = Vec::new();
        for &section in sections {
            for principal in &principals {
                let acls = equal_range(section, |found| found.principal.cmp(principal));
                for hosts in &ranges {
                    let run = equal_range(acls, |found| found.hosts.cmp(hosts));
                    if !run.is_empty() {
                        runs.push(run);
                    }
                }
            }
        }
        runs
    }

    /// The ACLs that apply to every request of a scope, whatever their operation. Of duplicates,
    /// which a damaged log can have in any number, only the first is returned.
    pub(super) fn covering(&self, scope: &Scope) -> Vec<&Acl> {
        self.covering_in(scope, &self.sections(&scope.resources))
    }

    fn covering_in<'a>(&self, scope: &Scope, sections: &[&'a [Acl]]) -> Vec<&'a Acl> {
        let mut found = Vec::new();
        for mut run in self.covering_runs(scope, sections) {
            while let Some(first) = run.first() {
                found.push(first);
                run = &run[run.partition_point(|acl| acl.binding == first.binding)..];
            }
        }
        found
    }

    /// The ACL that decides on a scope: a DENY that covers it, or else such an ALLOW. Narrower ACLs
    /// may decide otherwise on parts of it.
    pub(crate) fn deciding(&self, scope: &Scope, operation: AclOperation) -> Option<&Acl> {
        let matching = self.covering(scope).into_iter();
        matching.filter(|acl| acl.matches_operation(operation)).min_by_key(|acl| acl.is_allow())
    }

    /// Whether an ALLOW covers a scope, and no DENY does.
    pub(crate) fn allows(&self, scope: &Scope, operation: AclOperation) -> bool {
        self.deciding(scope, operation).is_some_and(Acl::is_allow)
    }

    /// Like [`Self::covering`], with duplicates: in a history these have different periods.
    pub(super) fn all_covering(&self, scope: &Scope) -> impl Iterator<Item = &Acl> + use<'_> {
        self.covering_runs(scope, &self.sections(&scope.resources)).into_iter().flatten()
    }

    /// The ACLs on parts of these resources.
    pub(crate) fn below(&self, resources: &Resources) -> &[Acl] {
        let start = self.sorted.partition_point(|acl| acl.scope.resources <= *resources);
        let later = &self.sorted[start..];
        &later[..later.partition_point(|acl| resources.covers(&acl.scope.resources))]
    }

    /// Whether these ACLs allow any request of a scope. If too many ACLs would have to be tried,
    /// the answer is yes.
    pub(crate) fn may_allow_part(&self, scope: &Scope, operation: AclOperation) -> bool {
        /// Keeps a diff linear when thousands of wide DENYs come or go.
        const MAX_CANDIDATES: usize = 1000;
        if let Some(acl) = self.deciding(scope, operation) {
            return acl.is_allow();
        }

        let by_resource = self.for_resources(&scope.resources).chain(self.below(&scope.resources));
        let mut candidates: Vec<&Acl> = by_resource.take(MAX_CANDIDATES).collect();
        if candidates.len() == MAX_CANDIDATES && scope.principal != Principal::Everyone {
            let for_everyone = self.with_principal(&Principal::Everyone);
            let by_principal = self.with_principal(&scope.principal).chain(for_everyone);
            candidates = by_principal.take(MAX_CANDIDATES).collect();
        }
        if candidates.len() == MAX_CANDIDATES {
            return true;
        }

        candidates.retain(|acl| acl.is_allow() && acl.matches_operation(operation));
        let mut parts = candidates.iter().filter_map(|acl| acl.scope.intersection(scope));
        parts.any(|part| self.allows(&part, operation))
    }

    /// The ACLs that equal an older one, each with that one.
    pub(crate) fn duplicates(&self) -> impl Iterator<Item = (&Acl, &Acl)> {
        let groups = self.sorted.chunk_by(|a, b| a.binding == b.binding);
        groups.flat_map(|same| same[1..].iter().map(|acl| (acl, &same[0])))
    }

    /// The pointless ACLs in order, each with another one that overrides it or decides the same.
    pub(crate) fn find_shadowed(&self) -> Vec<(&Acl, &Acl)> {
        const MIN_PATTERNS_PER_THREAD: usize = 100;
        let patterns = Vec::from_iter(self.by_pattern());
        let patterns = patterns.into_par_iter().with_min_len(MIN_PATTERNS_PER_THREAD);
        let shadowed = patterns.flat_map_iter(|(resources, acls)| {
            let sections = self.sections(resources);
            acls.iter().filter_map(move |acl| Some((acl, self.find_shadowing(acl, &sections)?)))
        });
        shadowed.collect()
    }

    /// An implied operation does not count, because `kafka-acls.sh --producer` and `--consumer` add
    /// DESCRIBE beside the operation that implies it.
    fn find_shadowing<'a>(&self, acl: &Acl, sections: &[&'a [Acl]]) -> Option<&'a Acl> {
        if !acl.can_match() || acl.has_untyped_principal() {
            return None;
        }

        let mut others = self.covering_in(&acl.scope, sections);
        others.retain(|other| {
            // Of two spellings of one rule, one has to stay.
            let is_same_rule = other.scope == acl.scope
                && other.is_allow() == acl.is_allow()
                && other.binding.operation == acl.binding.operation;
            if other.has_untyped_principal() || (is_same_rule && other.binding >= acl.binding) {
                return false;
            }
            other.names_operation(acl.binding.operation) && (acl.is_allow() || !other.is_allow())
        });
        others.into_iter().min_by_key(|other| other.is_allow())
    }
}

/// In the order of their IDs, the records are scattered all over the files.
fn records_in_file_order(image: &Image) -> Vec<RecordRef> {
    let mut records = Vec::from_iter(image.acls().values().copied());
    records.sort_unstable();
    records
}

/// A hash of the binding, unless the ACL is unusual by itself.
fn hash_if_ordinary(
    entry: &AccessControlEntryRecord<'_>,
    supports_ranges: bool,
    hasher: &RandomState,
) -> Option<u64> {
    let principal = entry.principal.to_str();
    let name = entry.resource_name.to_str();
    let host = entry.host.to_str();
    let has_ordinary_resource = match AclResourceType(entry.resource_type) {
        AclResourceType::TOPIC => is_legal_topic_name(&name),
        AclResourceType::CLUSTER => false,
        _ => true,
    };
    let is_ordinary = has_ordinary_resource
        && principal.contains(':')
        && principal != "User:*"
        && Hosts::parse(&host, supports_ranges).is_ok();

    let codes = [entry.resource_type, entry.pattern_type, entry.operation, entry.permission_type];
    is_ordinary.then(|| hasher.hash_one((principal, name, host, codes)))
}

/// Sorts by scope, binding and record.
fn sort(acls: &mut [Acl]) {
    let resources = ranks(acls.iter().map(|acl| &acl.scope.resources));
    let principals = ranks(acls.iter().map(|acl| &acl.scope.principal));
    sort_by_ranks(acls, &resources, &principals);

    let are_tied =
        |a: &Acl, b: &Acl| a.scope.principal == b.scope.principal && have_same_resources(a, b);
    for tied in acls.chunk_by_mut(are_tied).filter(|tied| tied.len() > 1) {
        sort_by(tied, |a, b| {
            (a.scope.hosts, &a.binding, a.record).cmp(&(b.scope.hosts, &b.binding, b.record))
        });
    }
}

fn find_patterns(sorted: &[Acl]) -> Vec<Pattern> {
    let mut patterns = Vec::new();
    let mut start = 0;
    // A prefix sorts right before what it covers, so those that cover a pattern form a stack.
    let mut prefixes: Vec<(&Resources, PatternIndex)> = Vec::new();
    for (index, acls) in sorted.chunk_by(have_same_resources).enumerate() {
        let resources = &acls[0].scope.resources;
        while let Some((prefix, _)) = prefixes.last()
            && !(prefix.resource_type == resources.resource_type && prefix.covers(resources))
        {
            prefixes.pop();
        }

        let parent = prefixes.last().map(|(_, index)| *index);
        patterns.push(Pattern { acls: start..start + acls.len(), parent });
        start += acls.len();
        if !resources.is_single {
            prefixes.push((resources, index));
        }
    }
    patterns
}

fn have_same_resources(one: &Acl, other: &Acl) -> bool {
    one.scope.resources == other.scope.resources
}

fn equal_range(acls: &[Acl], compare: impl Fn(&Scope) -> Ordering) -> &[Acl] {
    let rest = &acls[acls.partition_point(|acl| compare(&acl.scope).is_lt())..];
    // Most lookups find nothing.
    if rest.first().is_none_or(|acl| compare(&acl.scope).is_ne()) {
        return &[];
    }
    &rest[..rest.partition_point(|acl| compare(&acl.scope).is_eq())]
}

/// The level only decides whether a range may be added. Whether it matches depends on the software.
fn brokers_support_ranges(image: &Image) -> bool {
    let level = image.features().metadata_version();
    if level.is_some_and(|(level, _)| level >= MIN_LEVEL_FOR_RANGES) {
        return true;
    }
    let brokers = image.cluster().brokers();
    !brokers.is_empty() && brokers.values().all(|broker| supports_ranges(image, broker))
}

fn supports_ranges(image: &Image, broker: &Broker) -> bool {
    let Some(record) = image.records().broker_record(broker.registration) else { return false };
    record.features.iter().any(|feature| {
        feature.name == *METADATA_VERSION && feature.max_supported_version >= MIN_LEVEL_FOR_RANGES
    })
}
