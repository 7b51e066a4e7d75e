//! Who gains or loses access. This file has the credentials, and the rights that the nodes need.

mod acls;
mod lockout;
mod passwords;
mod setups;

pub(crate) use acls::rate_lone_acl;
pub(super) use lockout::sorted_topic_names;
pub(super) use passwords::CheckedPasswords;
pub(super) use setups::{AuthorizerCases, NodeAccess};

use super::listeners::MECHANISMS_KEY;
use super::values::ValueChange;
use super::{Action, Difference, Premise, RiskAssessor, RiskCode as R, RiskList};
use crate::kafka::codes::{AclOperation, ScramMechanism, SecurityProtocol};
use crate::model::Id;
use crate::model::access::{
    Authorizer, Credential, Login, Principal, Resources, Scope, find_logins,
};
use crate::model::effective_configs::keys::Key;
use crate::model::effective_configs::{Config, NO_NODE};
use crate::model::known::{Known, KnownImage, NotKnown, is_any_true};
use itertools::iproduct;
use lockout::{CLIENT_OPERATIONS, every_topic};
use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, OnceLock};

const MECHANISMS: [ScramMechanism; 2] = [ScramMechanism::SHA_256, ScramMechanism::SHA_512];

const JAAS_KEY: &str = "sasl.jaas.config";
const ENABLED_MECHANISMS: Key<Vec<String>> = Key::of_node(MECHANISMS_KEY);
const INTER_BROKER_MECHANISM: Key<String> = Key::of_node("sasl.mechanism.inter.broker.protocol");
const CONTROLLER_MECHANISM: Key<String> = Key::of_node("sasl.mechanism.controller.protocol");

/// Facts about access that many differences ask for.
#[derive(Debug, Default)]
pub(super) struct AccessFacts {
    /// The principals as which nodes seem to connect to each other in the first state.
    nodes: OnceLock<Known<BTreeSet<Principal>>>,
    /// The nodes that log in with each credential in the second state.
    logins: OnceLock<HashMap<Credential, Vec<(i32, Login)>>>,
    /// The SCRAM mechanisms that a listener accepts in the second state.
    usable_mechanisms: OnceLock<Known<Vec<ScramMechanism>>>,
    user_counts: OnceLock<Known<UserCounts>>,
    /// Whether a broker of the second state logs in as a SCRAM user that no input names.
    has_unseen_login: OnceLock<Config<bool>>,
}

/// The SCRAM users of the first state.
#[derive(Clone, Copy, Debug)]
struct UserCounts {
    total: usize,
    /// Those that have no usable credential in the second.
    deleted: usize,
}

impl RiskAssessor<'_> {
    /// For a credential or a right that the nodes may use. Only their files show whom they log in
    /// as.
    pub(super) fn assess_unseen_logins(&self, found: &mut RiskList) {
        if self.is_cross_cluster {
            return;
        }
        let has_login = self.access_facts.has_unseen_login.get_or_init(|| self.find_unseen_login());
        let premise =
            Premise::unlikely(has_login.clone(), "the nodes use this for their own login");
        found.add_where(&premise, R::NodesCutOff);
    }

    fn find_unseen_login(&self) -> Config<bool> {
        let brokers = self.after.possible_broker_ids();
        let mut keys = Vec::new();
        if brokers.iter().any(|id| self.may_use_sasl(&Id::Broker(*id))) {
            keys.push(INTER_BROKER_MECHANISM);
        }
        let mut controllers = self.after.controller_ids().into_iter().flatten();
        if controllers.any(|id| self.may_use_sasl(&Id::Controller(id))) {
            keys.push(CONTROLLER_MECHANISM);
        }

        let configs = self.configs_after.effective();
        let is_scram = |name: &String| MECHANISMS.iter().any(|it| it.name() == Some(name.as_str()));
        Config::any(iproduct!(brokers, keys).map(|(broker, key)| {
            let mechanism = configs.get(key, broker);
            if mechanism.is_fillable() {
                mechanism.differs_from_likeliest()
            } else if mechanism.known().is_none_or(is_scram) {
                configs.may_hide_in_secret(JAAS_KEY, broker)
            } else {
                false.into()
            }
        }))
    }

    /// False if a node has registered no listener with SASL in the second state.
    fn may_use_sasl(&self, node: &Id) -> bool {
        let is_sasl = |protocol| {
            matches!(protocol, SecurityProtocol::SASL_PLAINTEXT | SecurityProtocol::SASL_SSL)
        };
        match self.after.endpoints(node) {
            Ok(endpoints) => endpoints.iter().any(|(.., code)| is_sasl(SecurityProtocol(*code))),
            Err(NotKnown) => true,
        }
    }

    pub(super) fn assess_credential(
        &self,
        difference: &Difference,
        mechanism: i8,
        user: &str,
        found: &mut RiskList,
    ) -> Known<()> {
        let credential = (mechanism, Arc::from(user));
        match difference.action {
            Action::Added => found.add(R::ScramAdded),
            Action::Removed => {
                let weaker =
                    (1..mechanism).map(|code| self.after.has_credential(&(code, user.into())));
                if is_any_true(weaker)? {
                    found.add_with_reason(R::ScramWeakened, "only a weaker mechanism is left");
                } else {
                    found.add(R::ScramRemoved);
                }
                if !self.logins_with(&credential).is_empty() {
                    found.add_with_reason(R::NodesCutOff, "the nodes log in as this user");
                }
                self.assess_unseen_logins(found);
                self.assess_unseen_rights(found);
                self.for_each_authorizer(found, |it, found| it.assess_deleted_user(user, found))?;
                self.assess_remaining_credential(ScramMechanism(mechanism), user, found)?;
            }
            _ => {
                if difference.has_decreased("iterations") {
                    let reason = "with fewer iterations, the password is easier to break";
                    found.add_with_reason(R::ScramWeakened, reason);
                }
                let secrets = ["storedKey", "serverKey", "salt"];
                if secrets.iter().any(|name| difference.field(name).is_some()) {
                    self.assess_unseen_logins(found);
                    self.assess_new_keys(difference, &credential, found)?;
                }
            }
        }
        Ok(())
    }

    /// For the brokers whose listeners are not known. They may accept only the deleted mechanism.
    fn assess_remaining_credential(
        &self,
        deleted: ScramMechanism,
        user: &str,
        found: &mut RiskList,
    ) -> Known<()> {
        let Some(deleted) = deleted.name() else { return Ok(()) };
        if !has_credential(self.after, &user.into(), &MECHANISMS)? {
            return Ok(());
        }

        let configs = self.configs_after.effective();
        let mut brokers = self.after.possible_broker_ids();
        brokers.retain(|id| !configs.knows_static_config(*id, "listeners"));
        let is_only_one = Config::any(brokers.into_iter().map(|broker| {
            configs.get(ENABLED_MECHANISMS, broker).map_among([vec![deleted.to_owned()]], |list| {
                let mut scram = list.iter().filter(|name| name.starts_with("SCRAM-")).peekable();
                scram.peek().is_some() && scram.all(|name| name == deleted)
            })
        }));

        let premise = Premise::unlikely(is_only_one, "the brokers accept no other SCRAM mechanism");
        let user = user_principal(user);
        found.rate_either(&premise, |holds, found| {
            if !holds {
                return Ok(());
            }
            self.for_each_authorizer(found, |it, found| it.assess_lost_credential(&user, found))
        })
    }

    /// For a deleted credential. Its user may be a super user, who needs no ACL.
    fn assess_unseen_rights(&self, found: &mut RiskList) {
        if self.after.topics().next().is_some() {
            found.add_where(&self.had_unseen_super_user(), R::LockedOut);
        }
    }

    /// The nodes that log in with a credential in the second state.
    fn logins_with(&self, credential: &Credential) -> &[(i32, Login)] {
        let logins = self.access_facts.logins.get_or_init(|| self.index_logins());
        logins.get(credential).map_or(&[], Vec::as_slice)
    }

    fn assess_deleted_user(&self, name: &str, found: &mut RiskList) -> Known<()> {
        if !self.has_lost_all_credentials(&name.into())? {
            return Ok(());
        }
        let user = user_principal(name);
        if self.node_principals()?.contains(&user) {
            let reason = "nodes that connect as this user can no longer log in";
            found.add_with_reason(R::NodesCutOff, reason);
        }
        let rated = self.assess_lost_credential(&user, found);

        let counts = *self.access_facts.user_counts.get_or_init(|| self.count_users());
        let UserCounts { total, deleted } = counts?;
        if deleted > 1 && deleted * 2 > total {
            let reason = format!("{deleted} of {total} users can no longer log in");
            found.add_with_reason(R::ClientsCutOff, reason);
        }
        rated
    }

    pub(super) fn assess_former_super_users(
        &self,
        values: &ValueChange<'_>,
        found: &mut RiskList,
    ) -> Known<()> {
        for name in values.old_items().difference(&values.new_items()) {
            let principal = Principal::new(name);
            let scope = Scope { principal, ..Scope::from(Resources::cluster()) };
            let acls = &self.derived_after.authorizer()?.acls;

            // No file shows the name in a node's certificate.
            let nodes = self.node_principals()?;
            let is_unknown = nodes.is_empty() || name.contains("CN=");
            let may_be_node = nodes.contains(&scope.principal)
                || (is_unknown && !self.can_log_in(&scope.principal)?);
            let has_acl = acls.allows(&scope, AclOperation::CLUSTER_ACTION);
            if may_be_node && !has_acl {
                let reason = "nodes that connect as the former super user lose CLUSTER_ACTION";
                found.add_with_reason(R::NodesCutOff, reason);
            }
        }
        Ok(())
    }

    /// For a setting that decides about the resources without ACLs.
    pub(super) fn assess_closed_default(&self, found: &mut RiskList) -> Known<()> {
        self.for_each_authorizer(found, |it, found| {
            let rated = it.assess_lost_permission(&every_topic(), &CLIENT_OPERATIONS, found);
            rated.and(it.assess_node_rights(&Principal::Everyone, found))
        })
    }

    /// Reports the nodes among these principals that have lost CLUSTER_ACTION.
    fn assess_node_rights(&self, principals: &Principal, found: &mut RiskList) -> Known<()> {
        let authorizers = [self.derived_before.authorizer()?, self.derived_after.authorizer()?];
        let nodes = self.node_principals()?;
        if nodes.is_empty()
            && *principals == Principal::Everyone
            && closes_cluster_to_nodes(authorizers)
        {
            let reason =
                "the nodes lose CLUSTER_ACTION, unless their user has all rights on the cluster";
            found.add_reason_where(&self.has_no_super_user(), R::NodesCutOff, reason);
        }

        for node in nodes {
            let scope = Scope { principal: node.clone(), ..Scope::from(Resources::cluster()) };
            let [was_allowed, is_allowed] =
                authorizers.map(|it| it.decide(&scope, AclOperation::CLUSTER_ACTION));
            let is_meant = [&Principal::Everyone, node].contains(&principals);
            if is_meant && was_allowed.is_allowed && !is_allowed.is_allowed {
                let reason =
                    format!("nodes that connect as {} lose CLUSTER_ACTION", node.describe());
                found.add_with_reason(R::NodesCutOff, reason);
            }
        }
        Ok(())
    }

    /// Whether a principal has a SCRAM credential in the second state.
    fn can_log_in(&self, principal: &Principal) -> Known<bool> {
        let Some(user) = principal.describe().strip_prefix("User:") else { return Ok(false) };
        has_credential(self.after, &user.into(), &MECHANISMS)
    }

    fn node_principals(&self) -> Known<&BTreeSet<Principal>> {
        let nodes = self.access_facts.nodes.get_or_init(|| self.find_node_principals());
        nodes.as_ref().map_err(Clone::clone)
    }

    /// A credential that no listener accepts is no substitute for one that was deleted.
    fn has_lost_all_credentials(&self, user: &Arc<str>) -> Known<bool> {
        let usable = self.access_facts.usable_mechanisms.get_or_init(|| {
            let enabled = self.enabled_mechanisms()?;
            let mut usable = MECHANISMS.to_vec();
            usable.retain(|mechanism| mechanism.name().is_some_and(|it| enabled.contains(it)));
            Ok(usable)
        });
        let usable = usable.as_deref().map_err(Clone::clone)?;

        let had_usable = has_credential(self.before, user, usable)?;
        Ok(!has_credential(self.after, user, if had_usable { usable } else { &MECHANISMS })?)
    }

    fn count_users(&self) -> Known<UserCounts> {
        let users: BTreeSet<_> = self.before.credentials()?.map(|(_, user)| user).collect();
        let mut deleted = 0;
        for user in &users {
            deleted += usize::from(self.has_lost_all_credentials(user)?);
        }
        Ok(UserCounts { total: users.len(), deleted })
    }

    fn index_logins(&self) -> HashMap<Credential, Vec<(i32, Login)>> {
        let mut logins = HashMap::<_, Vec<_>>::new();
        // The credentials of two clusters have nothing to do with each other.
        if self.is_cross_cluster {
            return logins;
        }
        for file in self.derived_after.server_properties() {
            // A file without an ID stands for all brokers.
            let node = file.node_id().unwrap_or(NO_NODE);
            for login in find_logins(file) {
                logins.entry(login.credential()).or_default().push((node, login));
            }
        }
        logins
    }

    /// The users in the nodes' files. Without any, those whom an ACL gives CLUSTER_ACTION.
    fn find_node_principals(&self) -> Known<BTreeSet<Principal>> {
        let logins = self.derived_after.server_properties().iter().flat_map(find_logins);
        let from_files: BTreeSet<_> = logins.map(|login| user_principal(&login.user)).collect();
        if !from_files.is_empty() {
            return Ok(from_files);
        }

        let mut with_that_right = BTreeSet::new();
        let mut with_all_rights = BTreeSet::new();
        let acls = self.derived_before.authorizer()?.acls.for_resources(&Resources::cluster());
        for acl in acls.filter(|acl| acl.is_allow()) {
            match acl.binding.operation {
                AclOperation::CLUSTER_ACTION => with_that_right.insert(acl.scope.principal.clone()),
                AclOperation::ALL_OPERATIONS => with_all_rights.insert(acl.scope.principal.clone()),
                _ => false,
            };
        }
        // Administrators have all rights too.
        if with_that_right.is_empty() && with_all_rights.len() == 1 {
            if self.had_only_plaintext_listeners()? {
                // Kafka: DefaultKafkaPrincipalBuilder.build.
                return Ok(BTreeSet::from([user_principal("ANONYMOUS")]));
            }
            return Ok(with_all_rights);
        }
        Ok(with_that_right)
    }

    /// Whether the first state has registered listeners, and none of them authenticates.
    fn had_only_plaintext_listeners(&self) -> Known<bool> {
        let brokers = self.before.possible_broker_ids().into_iter().map(Id::Broker);
        let mut has_listener = false;
        for node in brokers.chain(self.before.controller_ids()?.map(Id::Controller)) {
            for (.., protocol) in self.before.endpoints(&node)? {
                if SecurityProtocol(protocol) != SecurityProtocol::PLAINTEXT {
                    return Ok(false);
                }
                has_listener = true;
            }
        }
        Ok(has_listener)
    }
}

/// Whether everyone had CLUSTER_ACTION, and nothing is set up for the nodes instead. This needs no
/// names, which no file shows for nodes that use certificates.
fn closes_cluster_to_nodes([before, after]: [&Authorizer; 2]) -> bool {
    let everyone = Scope::from(Resources::cluster());
    let is_open = |it: &Authorizer| it.decide(&everyone, AclOperation::CLUSTER_ACTION).is_allowed;
    let mut acls = after.acls.for_resources(&everyone.resources);
    is_open(before)
        && !is_open(after)
        && after.settings.super_users().next().is_none()
        && !acls.any(|acl| acl.is_allow() && acl.binding.operation == AclOperation::CLUSTER_ACTION)
}

fn has_credential(
    image: KnownImage<'_>,
    user: &Arc<str>,
    mechanisms: &[ScramMechanism],
) -> Known<bool> {
    is_any_true(mechanisms.iter().map(|it| image.has_credential(&(it.0, user.clone()))))
}

fn user_principal(user: &str) -> Principal {
    Principal::Named(format!("User:{user}").into())
}
