//! The risk of an ACL follows from the access that it opens or closes.

use super::lockout::CLIENT_OPERATIONS;
use crate::diff::risk::{RiskAssessor, RiskCode as R, RiskList};
use crate::diff::{Action, Difference};
use crate::kafka::codes::{AclOperation, AclResourceType};
use crate::model::access::{
    Acl, Authorization, Authorizer, Deciders, Hosts, Principal, Scope, is_harmless_operation,
};
use crate::model::known::{Known, KnownState, NotKnown};
use crate::source::RecordRef;
use itertools::Itertools as _;

impl RiskAssessor<'_> {
    /// ACLs are assessed as if an authorizer were on: one may be turned on later.
    pub(in crate::diff::risk) fn assess_acl(
        &self,
        difference: &Difference,
        found: &mut RiskList,
    ) -> Known<()> {
        if difference.action == Action::IdChanged {
            return Ok(());
        }
        self.assume_authorizer(found);
        self.for_each_authorizer(found, |it, found| it.assess_acl_effects(difference, found))
    }

    fn assess_acl_effects(&self, difference: &Difference, found: &mut RiskList) -> Known<()> {
        let Ok(before) = self.derived_before.authorizer() else {
            return self.assess_beside_unknown_acls(difference, found);
        };
        let after = self.derived_after.authorizer()?;

        if let Some(removed) = read_acl(&self.derived_before, difference.before_record)? {
            let effect = Effect::new(&removed, before, after);
            if let Some(access) = effect.denied {
                found.add_with_details(R::DenyRemoved, access.describe());
                found.add(R::AclWidened);
            }
            if let Some(access) = effect.ended_default {
                access.report_opened(found);
            }
            if let Some(access) = effect.granted {
                self.assess_closed(&access, found)?;
            }
        }

        if let Some(added) = read_acl(&self.derived_after, difference.after_record)? {
            let effect = Effect::new(&added, after, before);
            if let Some(access) = effect.granted {
                access.report_opened(found);
            }
            if let Some(access) = effect.denied {
                self.assess_denied(access, found)?;
            }
            if let Some(access) = effect.ended_default {
                self.assess_closed(&access, found)?;
            }
        }
        Ok(())
    }

    /// Rates a new ALLOW by what it adds to the known ACLs. That a forgotten one may have allowed
    /// the same is no reason to hide it.
    fn assess_beside_unknown_acls(
        &self,
        difference: &Difference,
        found: &mut RiskList,
    ) -> Known<()> {
        let added = read_acl(&self.derived_after, difference.after_record)?.ok_or(NotKnown)?;
        if difference.action != Action::Added || !added.is_allow() {
            return Err(NotKnown);
        }

        let before = self.derived_before.authorizer_of_known_acls()?;
        let after = self.derived_after.authorizer_of_known_acls()?;
        let effect = Effect::new(&added, after, before);
        if let Some(access) = effect.granted {
            access.report_opened(found);
            for risk in &mut found.certain {
                risk.reason +=
                    ", though an ACL that is not in these files may have allowed it already";
            }
        }

        // If it is the first ACL on its resources, it locks everyone else out.
        if effect.ended_default.is_some() { Err(NotKnown) } else { Ok(()) }
    }

    fn assess_denied(&self, access: Access, found: &mut RiskList) -> Known<()> {
        // No client gets past its first request without DESCRIBE.
        let Scope { principal, resources, hosts } = &access.scope;
        if access.operations == [AclOperation::DESCRIBE] {
            self.assess_lost_permission(&access.scope, &CLIENT_OPERATIONS, found)?;
        }

        // The metadata does not list groups and transactional IDs, so any may be in use.
        let stops_clients = CLIENT_OPERATIONS.iter().any(|it| access.operations.contains(it));
        let is_for_all = *principal == Principal::Everyone && *hosts == Hosts::Any;
        let is_on_topics = resources.resource_type == AclResourceType::TOPIC;
        if stops_clients && is_for_all && !is_on_topics {
            found.add_with_reason(R::LockedOut, format!("clients are locked out of {resources}"));
        }

        self.assess_closed(&access, found)
    }

    fn assess_closed(&self, access: &Access, found: &mut RiskList) -> Known<()> {
        found.add_with_details(R::AclNarrowed, access.describe());
        let Scope { principal, resources, .. } = &access.scope;
        let is_wide = *principal == Principal::Everyone || resources.is_entire_type();
        if is_wide && !access.is_harmless() {
            let reason = format!("a right of {} on {resources} was revoked", principal.describe());
            found.add_with_reason(R::AclClosedWidely, reason);
        }

        if access.operations.contains(&AclOperation::CLUSTER_ACTION) {
            self.assess_node_rights(principal, found)?;
            self.assess_unseen_logins(found);
            if *principal == Principal::Everyone {
                found.add_where(&self.has_other_super_users(), R::NodesCutOff);
            }
        }
        self.assess_lost_permission(&access.scope, &access.operations, found)?;
        self.assess_last_of_type(access, found)
    }

    /// The metadata does not list groups and transactional IDs, so only the last one counts.
    fn assess_last_of_type(&self, access: &Access, found: &mut RiskList) -> Known<()> {
        let Scope { principal, resources, .. } = &access.scope;
        let (operation, reason) = match resources.resource_type {
            AclResourceType::GROUP => {
                (AclOperation::READ, "the user can still read topics, but cannot join any group")
            }
            AclResourceType::TRANSACTIONAL_ID => (
                AclOperation::WRITE,
                "the user can still write to topics, but cannot use any transactional ID",
            ),
            _ => return Ok(()),
        };
        if access.operations.contains(&operation)
            && self.has_only_topics_left(principal, operation, resources.resource_type)?
        {
            found.add_with_reason(R::LockedOut, reason);
        }
        Ok(())
    }

    /// Whether a principal is allowed an operation on some topic, but on nothing of `other_type`.
    fn has_only_topics_left(
        &self,
        principal: &Principal,
        operation: AclOperation,
        other_type: AclResourceType,
    ) -> Known<bool> {
        let authorizer = self.derived_after.authorizer()?;
        let is_allowed = |grantee: &Principal, resource_type| {
            authorizer.acls.with_principal(grantee).any(|acl| {
                let scope = Scope { principal: principal.clone(), ..acl.scope.clone() };
                scope.resources.resource_type == resource_type
                    && authorizer.decide(&scope, operation).is_allowed
            })
        };
        Ok(is_allowed(principal, AclResourceType::TOPIC)
            && !is_allowed(principal, other_type)
            && !is_allowed(&Principal::Everyone, other_type)
            && !authorizer.settings.allows_everyone_by_default(Deciders::Brokers)
            && authorizer.settings.has_authorizer(Deciders::Brokers)
            && !authorizer.is_super_user(principal, Deciders::Brokers))
    }
}

/// The risk of adding an ACL, if no other one decides about the same requests.
pub(crate) fn rate_lone_acl(acl: &Acl) -> Option<R> {
    let access = Access::new(&acl.scope, acl.operations())?;
    if !acl.is_allow() {
        return Some(R::AclNarrowed);
    }
    Some(if access.why_wide().is_some() { R::AclOpenedWidely } else { R::AclWidened })
}

fn read_acl(state: &KnownState<'_>, record: Option<RecordRef>) -> Known<Option<Acl>> {
    record.map_or(Ok(None), |record| state.acl(record))
}

/// What an ACL does in the state that has it, compared with the other state.
#[derive(Default)]
struct Effect {
    granted: Option<Access>,
    denied: Option<Access>,
    /// What `allow.everyone.if.no.acl.found` allows only in the other state.
    ended_default: Option<Access>,
}

impl Effect {
    fn new(acl: &Acl, with: &Authorizer, without: &Authorizer) -> Self {
        let scope = &acl.scope;
        let resources = &scope.resources;
        let deciders = |operation| Authorization::of(resources.resource_type, operation).deciders;
        let is_open_without =
            |operation| without.is_open_by_default(resources, deciders(operation));
        let mut effect = Self::default();

        if resources.can_exist() {
            let everyone = Scope::from(resources.clone());
            let ended = resources.operations().iter().copied().filter(|&it| {
                is_open_without(it)
                    && !with.acls.allows(&everyone, it)
                    && !with.is_allowed_by_cluster(&everyone, it)
            });
            effect.ended_default = Access::new(&everyone, ended);
        }

        // No ACL on these resources matters for what both states allow in another way.
        let operations = acl.operations().filter(|&it| {
            ![with, without].iter().all(|authorizer| {
                authorizer.is_super_user(&scope.principal, deciders(it))
                    || authorizer.is_allowed_by_cluster(scope, it)
            })
        });
        if acl.is_allow() {
            let has_narrower_acls = !without.acls.below(resources).is_empty();
            let granted = operations.filter(|&it| {
                (!is_open_without(it) || has_narrower_acls)
                    && with.acls.allows(scope, it)
                    && !without.acls.allows(scope, it)
            });
            effect.granted = Access::new(scope, granted);
        } else {
            let denied = operations
                .filter(|&it| is_open_without(it) || without.acls.may_allow_part(scope, it));
            effect.denied = Access::new(scope, denied);
        }
        effect
    }
}

/// Requests that are allowed in only one of the states.
struct Access {
    scope: Scope,
    operations: Vec<AclOperation>,
}

impl Access {
    /// `None` without any operation.
    fn new(scope: &Scope, operations: impl Iterator<Item = AclOperation>) -> Option<Self> {
        let operations: Vec<_> = operations.collect();
        if operations.is_empty() {
            return None;
        }
        Some(Self { scope: scope.clone(), operations })
    }

    fn describe(&self) -> String {
        format!(
            "{}: {} on {}",
            self.scope.principal.describe(),
            self.operations.iter().format(", "),
            self.scope.describe_resources_and_hosts()
        )
    }

    fn is_harmless(&self) -> bool {
        self.operations.iter().copied().all(is_harmless_operation)
    }

    /// Wide access gets both codes, so that a gate on the first misses nothing.
    fn report_opened(&self, found: &mut RiskList) {
        found.add_with_details(R::AclWidened, self.describe());
        if let Some(reason) = self.why_wide() {
            found.add_with_reason(R::AclOpenedWidely, reason);
        }
    }

    /// `None` for the kind of access that ordinary clients have.
    fn why_wide(&self) -> Option<&'static str> {
        let Scope { principal, resources, .. } = &self.scope;
        if self.is_harmless() {
            return None;
        }
        if *principal == Principal::Everyone {
            return Some("this gives access to every user");
        }
        if *principal == Principal::new("User:ANONYMOUS") {
            return Some("this gives access to clients that have not logged in");
        }

        // Ordinary clients create topics, and often may use any group or transactional ID.
        let is_ordinary =
            |it: &AclOperation| *it == AclOperation::CREATE || is_harmless_operation(*it);
        if !resources.is_entire_type() || self.operations.iter().all(is_ordinary) {
            return None;
        }
        match resources.resource_type {
            AclResourceType::TOPIC => Some("this covers all topics, including future ones"),
            AclResourceType::CLUSTER => Some("this is an administrator's right"),
            _ => None,
        }
    }
}
