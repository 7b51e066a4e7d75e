//! Effective rights: what is left of each ALLOW after the DENYs, and for how long.

use super::{AccessHistory, Acl, Authorizer, Period, Principal, Reason, Scope};
use crate::base::sort::{sort_by, sort_by_key};
use crate::base::text::named;
use crate::kafka::codes::AclOperation;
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
}

named! {
    /// Whether the requests of a scope are allowed.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Answer {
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

    /// A right to every operation that was asked about.
    fn full_right<'a>(&self, scope: Scope, reason: Reason<'a>, period: Period) -> Right<'a> {
        let operations = match self.operation {
            Some(operation) => vec![operation],
            None => scope.resources.operations().to_vec(),
        };
        Right { scope, operations, reason, period }
    }
}

impl AccessHistory {
    /// All rights that anybody ever had, by principal, resource and age. Those that
    /// [`Period::is_current`] are the rights in the state.
    pub fn rights(&self, filter: &AccessFilter) -> Vec<Right<'_>> {
        let mut rights = self.rights_from_settings(filter);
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

    fn rights_from_settings(&self, filter: &AccessFilter) -> Vec<Right<'_>> {
        let past = &self.past_settings;
        let mut rights = Vec::new();
        for period in &self.periods_without_authorizer {
            rights.push(filter.full_right(filter.scope.clone(), Reason::NoAuthorizer, *period));
        }

        let mut users: BTreeSet<&str> =
            past.iter().flat_map(|it| &it.super_users).map(String::as_str).collect();
        // Whoever asks about a principal knows its name already, even if it is hidden.
        if let Principal::Named(name) = &filter.scope.principal {
            users.insert(name);
        }
        for user in users {
            let scope = Scope { principal: Principal::new(user), ..Scope::default() };
            let Some(scope) = scope.intersection(&filter.scope) else { continue };
            for period in past.periods_where(|settings| settings.is_super_user(user)) {
                rights.push(filter.full_right(scope.clone(), Reason::SuperUser, period));
            }
        }

        // The ACL that ends this default may be among the lost records.
        if self.authorizer.may_lack_acls {
            return rights;
        }
        for open in past.periods_where(|settings| settings.allow_everyone_if_no_acl_found) {
            let acls = self.all_acls.for_resources(&filter.scope.resources);
            for period in open.without(acls.map(|acl| acl.period).collect()) {
                rights.push(filter.full_right(filter.scope.clone(), Reason::NoAclFound, period));
            }
        }
        rights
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
        let mut exempt_periods = Vec::new();
        if acl.is_allow() {
            denies.extend(self.all_denies.all_covering(scope));
        } else {
            exempt_periods.extend_from_slice(&self.periods_without_authorizer);
            if let Principal::Named(name) = &scope.principal {
                exempt_periods
                    .extend(self.past_settings.periods_where(|it| it.is_super_user(name)));
            }
        }

        let mut by_period = BTreeMap::new();
        for operation in acl.operations().filter(|operation| filter.includes(*operation)) {
            let overriding = denies.iter().filter(|deny| deny.matches_operation(operation));
            let overriding =
                overriding.map(|deny| deny.period).chain(exempt_periods.iter().copied());
            for period in acl.period.without(overriding.collect()) {
                let key = (period.start_offset(), period.end_offset());
                let right = by_period.entry(key).or_insert_with(|| Right {
                    scope: scope.clone(),
                    operations: Vec::new(),
                    reason: Reason::Acl(acl),
                    period,
                });
                right.operations.push(operation);
            }
        }
        rights.extend(by_period.into_values());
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
    pub fn answer(&self, scope: &Scope, operation: AclOperation) -> Answer {
        let decision = self.decide(scope, operation);
        let has_exception = match decision.reason {
            Reason::NoAuthorizer | Reason::SuperUser => false,
            _ => {
                let narrower = self.acls.below(&scope.resources);
                let mut acls = self.acls.for_resources(&scope.resources).chain(narrower);
                acls.any(|acl| {
                    // An ACL for somebody else also singles its resources out: it ends the default.
                    let parts = [acl.scope.clone(), Scope::from(acl.scope.resources.clone())];
                    let mut parts = parts.iter().filter_map(|part| part.intersection(scope));
                    parts.any(|it| self.decide(&it, operation).is_allowed != decision.is_allowed)
                })
            }
        };

        if has_exception {
            Answer::Partly
        } else if decision.is_allowed {
            Answer::Yes
        } else {
            Answer::No
        }
    }

    /// What is left of an ACL in the state, without a period. `None` if nothing is.
    pub(crate) fn effective_right<'a>(&self, acl: &'a Acl) -> Option<Right<'a>> {
        let mut operations: Vec<AclOperation> = acl.operations().collect();
        operations.retain(|it| self.decide(&acl.scope, *it).is_allowed == acl.is_allow());
        if operations.is_empty() {
            return None;
        }
        let scope = acl.scope.clone();
        Some(Right { scope, operations, reason: Reason::Acl(acl), period: Period::default() })
    }
}
