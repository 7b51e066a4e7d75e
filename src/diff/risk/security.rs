//! Who can no longer log in or work: the nodes, most users, or the only clients of a topic.

use super::values::ValueChange;
use super::{Action, Difference, RiskAssessor, RiskCode as R, RiskList};
use crate::base::text::{Thousands, counted};
use crate::image::Image;
use crate::kafka::INTERNAL_TOPICS;
use crate::kafka::codes::{AclOperation, AclResourceType, ScramMechanism};
use crate::model::access::{Authorizer, Login, Principal, Resources, Scope, find_logins};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The operations for which a topic needs a client.
pub(super) const CLIENT_OPERATIONS: [AclOperation; 2] = [AclOperation::READ, AclOperation::WRITE];

/// Facts about access that many differences ask for.
#[derive(Debug)]
pub(super) struct AccessFacts {
    /// The principals as which nodes are known to connect to each other in the first state.
    nodes: BTreeSet<Principal>,
    unchanged_logins: Vec<Login>,
    /// The SCRAM users of the first state that have no credential in the second.
    deleted_users: BTreeSet<Principal>,
    former_user_count: usize,
}

impl RiskAssessor<'_> {
    pub(super) fn assess_credential(
        &self,
        difference: &Difference,
        mechanism: i8,
        user: &str,
        found: &mut RiskList,
    ) {
        match difference.action {
            Action::Added => found.add(R::ScramAdded),
            Action::Removed => {
                let has_weaker = (1..mechanism)
                    .any(|code| self.after.scram().contains_key(&(code, user.into())));
                found.add(if has_weaker { R::ScramWeakened } else { R::ScramRemoved });
                found.add_if(self.has_unchanged_login(mechanism, user), R::NodesCutOff);
                self.assess_deleted_user(&user_principal(user), found);
            }
            _ => {
                found.add_if(difference.has_decreased("iterations"), R::ScramWeakened);
                // Setting a password always generates a new salt.
                let has_new_password = ["storedKey", "serverKey", "salt"]
                    .iter()
                    .any(|name| difference.field(name).is_some());
                found.add_if(has_new_password, R::ScramPasswordChanged);
                if has_new_password && self.has_unchanged_login(mechanism, user) {
                    let effect = "a node logs in as this user, and its file has not changed";
                    found.add_with_effect(R::NodesCutOff, Some(effect.to_owned()));
                }
            }
        }
    }

    /// Whether a node logs in with this credential, in the same way in both states.
    fn has_unchanged_login(&self, mechanism: i8, user: &str) -> bool {
        let mut logins = self.access_facts().unchanged_logins.iter();
        logins.any(|login| login.mechanism.0 == mechanism && *login.user == *user)
    }

    fn assess_deleted_user(&self, user: &Principal, found: &mut RiskList) {
        let facts = self.access_facts();
        if !facts.deleted_users.contains(user) {
            return;
        }
        found.add_if(self.is_node(user), R::NodesCutOff);

        let deleted = facts.deleted_users.len();
        if deleted > 1 && deleted * 2 > facts.former_user_count {
            let total = facts.former_user_count;
            let effect = format!("{deleted} of {total} users can no longer log in");
            found.add_with_effect(R::ClientsCutOff, Some(effect));
        }
        // A user who was retired has no ACLs left.
        for acl in self.derived_after.authorizer().acls.with_principal(user) {
            if acl.is_allow() {
                let operations = Vec::from_iter(acl.operations());
                self.assess_lockout(&acl.scope.resources, &operations, found);
            }
        }
    }

    /// Reports the SCRAM users that have no credential for the mechanisms that remain.
    pub(super) fn assess_former_mechanisms(&self, values: &ValueChange<'_>, found: &mut RiskList) {
        let users_of = |mechanisms: BTreeSet<&str>| {
            let mut users = BTreeSet::new();
            for (mechanism, user) in self.after.scram().keys() {
                if ScramMechanism(*mechanism).name().is_some_and(|it| mechanisms.contains(it)) {
                    users.insert(user);
                }
            }
            users
        };
        let old = users_of(values.old_items());
        let cut_off = old.difference(&users_of(values.new_items())).count();
        if cut_off * 2 > old.len() {
            let users = counted(Thousands(cut_off as u64), "user", "users");
            found.add_with_effect(R::ClientsCutOff, Some(format!("{users} can no longer log in")));
        }
    }

    pub(super) fn assess_former_super_users(&self, values: &ValueChange<'_>, found: &mut RiskList) {
        for name in values.old_items().difference(&values.new_items()) {
            let principal = Principal::new(name);
            let scope = Scope { principal, ..Scope::from(Resources::cluster()) };
            let acls = &self.derived_after.authorizer().acls;

            // No file shows the name in a node's certificate.
            let is_unknown = self.access_facts().nodes.is_empty() || name.contains("CN=");
            let may_be_node = self.is_node(&scope.principal)
                || (is_unknown && !self.can_log_in(&scope.principal));
            let has_acl = acls.allows(&scope, AclOperation::CLUSTER_ACTION);
            found.add_if(may_be_node && !has_acl, R::NodesCutOff);
        }
    }

    /// For a setting that decides about the resources without ACLs.
    pub(super) fn assess_closed_default(&self, found: &mut RiskList) {
        let every_topic =
            Resources { resource_type: AclResourceType::TOPIC, ..Resources::everything() };
        self.assess_lockout(&every_topic, &CLIENT_OPERATIONS, found);
        self.assess_node_rights(&Principal::Everyone, found);
    }

    /// Reports the nodes among these principals that have lost CLUSTER_ACTION.
    pub(super) fn assess_node_rights(&self, principals: &Principal, found: &mut RiskList) {
        for node in &self.access_facts().nodes {
            let scope = Scope { principal: node.clone(), ..Scope::from(Resources::cluster()) };
            let [was_allowed, is_allowed] = [&self.derived_before, &self.derived_after]
                .map(|state| state.authorizer().decide(&scope, AclOperation::CLUSTER_ACTION));
            let is_meant = [&Principal::Everyone, node].contains(&principals);
            found.add_if(
                is_meant && was_allowed.is_allowed && !is_allowed.is_allowed,
                R::NodesCutOff,
            );
        }
    }

    /// Reports the topics among `resources` that have lost their last client for an operation.
    pub(super) fn assess_lockout(
        &self,
        resources: &Resources,
        operations: &[AclOperation],
        found: &mut RiskList,
    ) {
        if resources.resource_type != AclResourceType::TOPIC {
            return;
        }
        for (index, operation) in CLIENT_OPERATIONS.into_iter().enumerate() {
            if !operations.contains(&operation) {
                continue;
            }

            let count = if resources.is_single {
                usize::from(self.has_lost_last_client(&resources.name, operation))
            } else {
                let all = self.locked_topics[index].get_or_init(|| self.find_locked(operation));
                let later = &all[all.partition_point(|name| *name < resources.name)..];
                later.partition_point(|name| name.starts_with(&*resources.name))
            };
            if count > 0 {
                let topics = if resources.is_single {
                    resources.to_string()
                } else {
                    counted(Thousands(count as u64), "topic", "topics")
                };
                let effect = format!("no client is left with {operation} on {topics}");
                found.add_with_effect(R::LockedOut, Some(effect));
            }
        }
    }

    /// Sorted.
    fn find_locked(&self, operation: AclOperation) -> Vec<Arc<str>> {
        let names = self.after.topics().reachable_by_name().map(|(name, _)| name);
        let mut locked: Vec<_> =
            names.filter(|name| self.has_lost_last_client(name, operation)).cloned().collect();
        locked.sort_unstable();
        locked
    }

    fn has_lost_last_client(&self, topic: &str, operation: AclOperation) -> bool {
        let resource = Resources::single(AclResourceType::TOPIC, topic);
        let deleted_users = &self.access_facts().deleted_users;
        let is_in_both =
            [self.before, self.after].iter().all(|it| it.topics().by_name(topic).is_some());
        // Clients reach the internal topics only through the coordinators.
        is_in_both
            && !INTERNAL_TOPICS.contains(&topic)
            && !has_client(self.derived_after.authorizer(), &resource, operation, deleted_users)
            && has_client(self.derived_before.authorizer(), &resource, operation, &BTreeSet::new())
    }

    /// False for a principal that seems to have been retired: it has no credential and no ACL.
    pub(super) fn still_exists(&self, principal: &Principal) -> bool {
        let acls = &self.derived_after.authorizer().acls;
        *principal == Principal::Everyone
            || self.can_log_in(principal)
            || acls.with_principal(principal).next().is_some()
            // Nobody retires all clients at once.
            || (acls.iter().next().is_none() && self.before.acls().len() > 1)
    }

    /// Whether a principal has a SCRAM credential in the second state.
    fn can_log_in(&self, principal: &Principal) -> bool {
        let Some(user) = principal.describe().strip_prefix("User:") else { return false };
        has_credential(self.after, &user.into())
    }

    fn is_node(&self, principal: &Principal) -> bool {
        self.access_facts().nodes.contains(principal)
    }

    fn access_facts(&self) -> &AccessFacts {
        self.access_facts.get_or_init(|| {
            let users: BTreeSet<_> = self.before.scram().keys().map(|(_, user)| user).collect();
            let deleted = users.iter().filter(|user| !has_credential(self.after, user));
            AccessFacts {
                nodes: self.find_node_principals(),
                unchanged_logins: self.find_unchanged_logins(),
                deleted_users: deleted.map(|user| user_principal(user)).collect(),
                former_user_count: users.len(),
            }
        })
    }

    fn find_unchanged_logins(&self) -> Vec<Login> {
        let mut unchanged = Vec::new();
        // The credentials of two clusters have nothing to do with each other.
        if self.is_cross_cluster {
            return unchanged;
        }
        for node in self.derived_after.server_properties().iter().filter_map(|it| it.node_id()) {
            for login in self.configs_after.file_of(node).into_iter().flat_map(find_logins) {
                let old = self.configs_before.of_node(node, &login.key);
                if old == self.configs_after.of_node(node, &login.key) {
                    unchanged.push(login);
                }
            }
        }
        unchanged
    }

    /// The users in the nodes' files. Without any, those whom an ACL gives CLUSTER_ACTION.
    fn find_node_principals(&self) -> BTreeSet<Principal> {
        let logins = self.derived_after.server_properties().iter().flat_map(find_logins);
        let from_files: BTreeSet<_> = logins.map(|login| user_principal(&login.user)).collect();
        if !from_files.is_empty() {
            return from_files;
        }

        let mut with_that_right = BTreeSet::new();
        let mut with_all_rights = BTreeSet::new();
        let acls = self.derived_before.authorizer().acls.for_resources(&Resources::cluster());
        for acl in acls.filter(|acl| acl.is_allow()) {
            match acl.binding.operation {
                AclOperation::CLUSTER_ACTION => with_that_right.insert(acl.scope.principal.clone()),
                AclOperation::ALL_OPERATIONS => with_all_rights.insert(acl.scope.principal.clone()),
                _ => false,
            };
        }
        // Administrators have all rights too.
        if with_that_right.is_empty() && with_all_rights.len() == 1 {
            return with_all_rights;
        }
        with_that_right
    }
}

/// Whether anybody may do this on a topic. Super users do not count: they are seldom its clients.
fn has_client(
    authorizer: &Authorizer,
    topic: &Resources,
    operation: AclOperation,
    deleted_users: &BTreeSet<Principal>,
) -> bool {
    let is_allowed = |scope: &Scope| {
        [operation, AclOperation::DESCRIBE]
            .iter()
            .all(|it| authorizer.decide(scope, *it).is_allowed)
    };
    is_allowed(&Scope::from(topic.clone()))
        || authorizer.acls.for_resources(topic).any(|acl| {
            acl.is_allow()
                && acl.matches_operation(operation)
                && !deleted_users.contains(&acl.scope.principal)
                && is_allowed(&Scope { resources: topic.clone(), ..acl.scope.clone() })
        })
}

fn has_credential(image: &Image, user: &Arc<str>) -> bool {
    let mechanisms = [ScramMechanism::SHA_256, ScramMechanism::SHA_512];
    mechanisms.iter().any(|mechanism| image.scram().contains_key(&(mechanism.0, user.clone())))
}

fn user_principal(user: &str) -> Principal {
    Principal::Named(format!("User:{user}").into())
}
