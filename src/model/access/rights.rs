//! Effective rights: what is left of each ALLOW after the DENYs, and for how long.

use super::past_settings::RolePeriods;
use super::{
    AccessHistory, Acl, Authorization, Authorizer, Deciders, Period, Principal, Reason, Resources,
    Scope,
};
use crate::base::sort::{sort_by, sort_by_key};
use crate::base::text::named;
use crate::kafka::codes::{AclOperation, AclResourceType};
use crate::log::Reset;
use crate::model::nodes::EventTime;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// Which rights to list. The default is all of them.
#[derive(Clone, Debug, Default)]
pub struct AccessFilter {
    /// Rights are cut down to this scope.
    pub scope: Scope,
    /// `None` for all operations.
    pub operation: Option<AclOperation>,
}

/// What one rule allowed during one period. If the rule is a DENY, this is an exception to the
/// wider rights that ACLs give.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Right<'a> {
    /// The part of the rule's scope that was asked about. With [`Reason::NoAclFound`], only those
    /// of its resources that have no ACL.
    pub scope: Scope,
    /// With the implied ones, and without those that are denied in all of the scope. Never empty.
    pub operations: Vec<AclOperation>,
    /// The rule.
    pub reason: Reason<'a>,
    /// It begins with the grant or the end of a DENY, and ends with the revocation or a new DENY.
    pub period: Period,
    /// The nodes that have the setting behind it, if it is current and other nodes differ.
    pub nodes: Vec<i32>,
}

named! {
    /// Whether the requests of a scope are allowed.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Permission {
        /// All of them are.
        Yes = "yes",
        /// It depends on the address or on the resource.
        Partly = "partly",
        /// None is.
        No = "no",
    }
}

impl Right<'_> {
    /// `READ, DESCRIBE`, or `ALL`.
    pub(crate) fn describe_operations(&self) -> String {
        self.join_operations(", ")
    }

    /// The same with another separator.
    pub(crate) fn join_operations(&self, separator: &str) -> String {
        if self.operations.len() > 1 && self.operations == self.scope.resources.operations() {
            return "ALL".to_owned();
        }
        self.operations.iter().join(separator)
    }
}

impl AccessFilter {
    pub(crate) fn includes(&self, operation: AclOperation) -> bool {
        self.operation.is_none_or(|wanted| wanted == operation)
    }

    pub(crate) fn has_resource(&self) -> bool {
        self.scope.resources != Resources::everything()
    }

    /// Whether it is a yes or no about one principal and one resource, and not a list.
    pub(crate) fn is_single_request(&self) -> bool {
        self.operation.is_some()
            && self.scope.principal != Principal::Everyone
            && self.scope.resources.is_single
    }

    /// The nodes whose settings matter for the answer.
    pub(crate) fn deciders(&self) -> Deciders {
        let Some(operation) = self.operation else { return Deciders::Both };
        Authorization::of(self.scope.resources.resource_type, operation).deciders
    }

    /// The operations that were asked about, on these resources.
    fn operations(&self, resources: &Resources) -> impl Iterator<Item = AclOperation> {
        resources.operations().iter().copied().filter(|operation| self.includes(*operation))
    }
}

/// Collects the operations that one rule decides in one scope, as a right for each period.
struct RightsByPeriod<'a, 's> {
    scope: &'s Scope,
    reason: Reason<'a>,
    rights: BTreeMap<(i64, i64), Right<'a>>,
}

impl<'a, 's> RightsByPeriod<'a, 's> {
    fn new(scope: &'s Scope, reason: Reason<'a>) -> Self {
        Self { scope, reason, rights: BTreeMap::new() }
    }

    fn add(&mut self, operation: AclOperation, periods: Vec<Period>) {
        for period in periods {
            let key = (period.start_offset(), period.end_offset());
            let right = self.rights.entry(key).or_insert_with(|| Right {
                scope: self.scope.clone(),
                operations: Vec::new(),
                reason: self.reason,
                period,
                nodes: Vec::new(),
            });
            if right.operations.last() != Some(&operation) {
                right.operations.push(operation);
            }
        }
    }
}

impl AccessHistory {
    /// All rights that anybody ever had, by principal, resource and age. Those that
    /// [`Period::is_current`] are the rights in the state.
    ///
    /// For topics, these include the rights on the cluster that Kafka accepts in their place, and
    /// the right to replicate them. Such a right keeps the cluster as its resource, since no DENY on
    /// a topic restricts it.
    pub fn rights(&self, filter: &AccessFilter) -> Vec<Right<'_>> {
        let mut rights = self.rights_from_settings(filter);
        rights.extend(self.rights_from_cluster(filter));
        for acl in self.all_acls.iter() {
            if acl.scope.resources.is_entire_type() && filter.scope.resources.escapes_wildcard() {
                continue;
            }
            if let Some(scope) = acl.scope.intersection(&filter.scope) {
                self.add_acl_rights(acl, &scope, filter, &mut rights);
            }
        }

        sort_by_key(&mut rights, |right| right.period.start_offset());
        if let Some((reset, former)) = self.former.as_deref() {
            rights = join_at_reset(former.rights(filter), reset, rights);
        }

        // Offsets do not order the rights of different logs, so this keeps their order.
        sort_by(&mut rights, |a, b| {
            a.scope.principal.cmp(&b.scope.principal).then_with(|| a.scope.cmp(&b.scope))
        });
        rights
    }

    /// When no ACL gave anybody a right on a resource.
    pub(crate) fn periods_without_grant(&self, resources: &Resources) -> Vec<Period> {
        let filter = AccessFilter { scope: Scope::from(resources.clone()), operation: None };
        let mut rights = Vec::new();
        for acl in self.all_acls.for_resources(resources).filter(|acl| acl.is_allow()) {
            if let Some(scope) = acl.scope.intersection(&filter.scope) {
                self.add_acl_rights(acl, &scope, &filter, &mut rights);
            }
        }
        self.period_with_known_acls().without(rights.iter().map(|right| right.period).collect())
    }

    /// The rights on the cluster that allow what the filter asks about topics.
    fn rights_from_cluster(&self, filter: &AccessFilter) -> Vec<Right<'_>> {
        let resources = &filter.scope.resources;
        let mut operations = Vec::from_iter(filter.operations(resources));
        operations.retain(|operation| filter.scope.on_cluster_for(*operation).is_some());
        // Kafka: KafkaApis.handleFetchRequest gives a follower every topic for this right alone.
        if resources.resource_type == AclResourceType::TOPIC && filter.operation.is_none() {
            operations.push(AclOperation::CLUSTER_ACTION);
        }
        if operations.is_empty() {
            return Vec::new();
        }
        let scope = Scope { resources: Resources::cluster(), ..filter.scope.clone() };
        let on_cluster = AccessFilter { scope, operation: None };

        // The other settings allow the same on the topics themselves.
        let mut rights = Vec::new();
        self.add_default_rights(&on_cluster, &mut rights);
        for acl in self.all_acls.for_resources(&on_cluster.scope.resources) {
            if let Some(scope) = acl.scope.intersection(&on_cluster.scope) {
                self.add_acl_rights(acl, &scope, &on_cluster, &mut rights);
            }
        }
        rights.retain_mut(|right| {
            right.operations.retain(|operation| operations.contains(operation));
            !right.operations.is_empty()
        });

        // A DENY on the cluster takes nothing away from the rights on a topic.
        if !rights.iter().any(|right| right.reason.is_allow()) {
            rights.clear();
        }
        rights
    }

    fn rights_from_settings(&self, filter: &AccessFilter) -> Vec<Right<'_>> {
        let past = &self.past_settings;
        let mut rights = Vec::new();
        let periods = &self.periods_without_authorizer;
        self.add_setting_rights(Reason::NoAuthorizer, periods, filter, &mut rights);

        let mut users: BTreeSet<&str> = past.iter().flat_map(|it| it.super_users()).collect();
        // Whoever asks about a principal knows its name already, even if it is hidden.
        if let Principal::Named(name) = &filter.scope.principal {
            users.insert(name);
        }
        for user in users {
            let scope = Scope { principal: Principal::new(user), ..Scope::default() };
            let Some(scope) = scope.intersection(&filter.scope) else { continue };
            let periods = past.periods_by_role(|role| role.is_super_user(user));
            let filter = AccessFilter { scope, operation: filter.operation };
            self.add_setting_rights(Reason::SuperUser, &periods, &filter, &mut rights);
        }

        self.add_default_rights(filter, &mut rights);
        rights
    }

    /// Adds what `allow.everyone.if.no.acl.found` allows.
    fn add_default_rights<'a>(&self, filter: &AccessFilter, rights: &mut Vec<Right<'a>>) {
        // The ACL that ends this default may be among the lost records.
        if self.authorizer.may_lack_acls {
            return;
        }
        let open = self.past_settings.periods_by_role(|role| role.allow_everyone_if_no_acl_found);
        self.add_setting_rights(Reason::NoAclFound, &open, filter, rights);
    }

    /// Adds what a setting allows of the filter's requests: those that the nodes with the setting
    /// decide on.
    fn add_setting_rights<'a>(
        &self,
        reason: Reason<'a>,
        periods: &RolePeriods,
        filter: &AccessFilter,
        rights: &mut Vec<Right<'a>>,
    ) {
        let mut parts = vec![filter.scope.resources.clone()];
        if !periods.are_alike() {
            parts = filter.scope.resources.split_by_type();
        }

        for resources in parts {
            let mut closed = Vec::new();
            if reason == Reason::NoAclFound {
                closed.extend(self.all_acls.for_resources(&resources).map(|acl| acl.period));
            }

            let scope = Scope { resources, ..filter.scope.clone() };
            let mut by_period = RightsByPeriod::new(&scope, reason);
            for operation in filter.operations(&scope.resources) {
                let deciders = Authorization::of(scope.resources.resource_type, operation).deciders;
                for period in periods.on(deciders) {
                    by_period.add(operation, period.without(closed.clone()));
                }
            }
            for mut right in by_period.rights.into_values() {
                if right.period.is_current() {
                    right.nodes = self.authorizer.settings.nodes_with(reason, &scope.principal);
                }
                rights.push(right);
            }
        }
    }

    /// Adds a right for each period: a DENY may have interrupted only some operations of an ACL.
    fn add_acl_rights<'a>(
        &self,
        acl: &'a Acl,
        scope: &Scope,
        filter: &AccessFilter,
        rights: &mut Vec<Right<'a>>,
    ) {
        let mut denies = Vec::new();
        let mut as_super_user = RolePeriods::default();
        if acl.is_allow() {
            denies.extend(self.all_denies.all_covering(scope));
        } else if let Principal::Named(name) = &scope.principal {
            as_super_user = self.past_settings.periods_by_role(|role| role.is_super_user(name));
        }

        let mut by_period = RightsByPeriod::new(scope, Reason::Acl(acl));
        for operation in acl.operations().filter(|operation| filter.includes(*operation)) {
            let matching = denies.iter().filter(|deny| deny.matches_operation(operation));
            let mut overriding: Vec<Period> = matching.map(|deny| deny.period).collect();
            if !acl.is_allow() {
                let deciders = Authorization::of(scope.resources.resource_type, operation).deciders;
                overriding.extend(self.periods_without_authorizer.on(deciders));
                overriding.extend(as_super_user.on(deciders));
            }
            by_period.add(operation, acl.period.without(overriding));
        }
        rights.extend(by_period.rights.into_values());
    }
}

/// The rights of a former log, followed by those of the log that replaced it. A reset ends the
/// rights that only the first had, and begins those that only the second has.
fn join_at_reset<'a>(
    mut rights: Vec<Right<'a>>,
    reset: &Reset,
    later: Vec<Right<'a>>,
) -> Vec<Right<'a>> {
    let at_reset = EventTime {
        offset: reset.first_offset,
        time: reset.to,
        is_exact: false,
        after: Some(reset.from),
    };
    let identity = |right: &Right<'_>| {
        let acl = if let Reason::Acl(acl) = right.reason { Some(acl.id) } else { None };
        (right.scope.clone(), right.operations.clone(), acl)
    };

    let mut held_until_reset = BTreeMap::new();
    for (index, right) in rights.iter_mut().enumerate().filter(|(_, it)| it.period.is_current()) {
        right.period.until = Some(at_reset);
        held_until_reset.insert(identity(right), index);
    }

    for mut right in later {
        if right.period.end_offset() < reset.first_offset.0 {
            continue;
        }
        if right.period.start_offset() < reset.first_offset.0 {
            if let Some(index) = held_until_reset.remove(&identity(&right)) {
                rights[index].period.until = right.period.until;
                continue;
            }
            right.period.since = Some(at_reset);
        }
        rights.push(right);
    }
    rights
}

impl Authorizer {
    /// Whether all, some or none of a principal's requests in a scope are allowed.
    pub fn answer(&self, scope: &Scope, operation: AclOperation) -> Permission {
        let direct = self.answer_without_cluster(scope, operation);
        let Some(cluster) = scope.on_cluster_for(operation) else { return direct };
        match (direct, self.answer_without_cluster(&cluster, operation)) {
            (Permission::Yes, _) | (_, Permission::Yes) => Permission::Yes,
            (Permission::No, Permission::No) => Permission::No,
            _ => Permission::Partly,
        }
    }

    /// Whether a right on the cluster allows all of a scope's requests, whatever its ACLs say.
    pub(crate) fn is_allowed_by_cluster(&self, scope: &Scope, operation: AclOperation) -> bool {
        scope.on_cluster_for(operation).is_some_and(|cluster| {
            self.authorize(&cluster, operation).is_allow()
                && self.answer_without_cluster(&cluster, operation) == Permission::Yes
        })
    }

    fn answer_without_cluster(&self, scope: &Scope, operation: AclOperation) -> Permission {
        let reason = self.authorize(scope, operation);
        let has_exception = match reason {
            Reason::NoAuthorizer | Reason::SuperUser => false,
            _ => {
                let narrower = self.acls.below(&scope.resources).iter();
                let narrower = narrower.filter(|acl| acl.scope.resources.can_exist());
                let mut acls = self.acls.for_resources(&scope.resources).chain(narrower);
                acls.any(|acl| {
                    // An ACL for somebody else also singles its resources out: it ends the default.
                    let parts = [acl.scope.clone(), Scope::from(acl.scope.resources.clone())];
                    let mut parts = parts.iter().filter_map(|part| part.intersection(scope));
                    parts.any(|it| self.authorize(&it, operation).is_allow() != reason.is_allow())
                })
            }
        };

        if has_exception {
            Permission::Partly
        } else if reason.is_allow() {
            Permission::Yes
        } else {
            Permission::No
        }
    }

    /// What is left of an ACL in the state, without a period. `None` if nothing is.
    pub(crate) fn effective_right<'a>(&self, acl: &'a Acl) -> Option<Right<'a>> {
        let mut operations: Vec<AclOperation> = acl.operations().collect();
        operations.retain(|it| self.decide(&acl.scope, *it).is_allowed == acl.is_allow());
        if operations.is_empty() {
            return None;
        }
        Some(Right {
            scope: acl.scope.clone(),
            operations,
            reason: Reason::Acl(acl),
            period: Period::default(),
            nodes: Vec::new(),
        })
    }
}
