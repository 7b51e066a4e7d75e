//! The setups of the authorizer that the nodes have, or may have. Each node counts by itself: the
//! configs of one say nothing about another's.

use crate::diff::risk::config_view::ConfigView;
use crate::diff::risk::{Assumption, Premise, RiskAssessor, RiskList};
use crate::log::ServerProperties;
use crate::model::access::RoleSettings;
use crate::model::effective_configs::keys::{
    ALLOW_EVERYONE, AUTHORIZER, STANDARD_AUTHORIZER, SUPER_USERS, SuperUsers,
};
use crate::model::effective_configs::{Config, NO_NODE, UnseenConfigs};
use crate::model::known::{Known, KnownState};
use std::collections::BTreeSet;
use std::sync::OnceLock;

/// The three settings of one node.
#[derive(Debug)]
pub(in crate::diff::risk) struct NodeAccess {
    is_broker: bool,
    is_controller: bool,
    authorizer: Config<String>,
    super_users: Config<SuperUsers>,
    allows_everyone: Config<bool>,
}

/// What the nodes are taken to have where a setting is not known. They then have no super user.
#[derive(Clone, Copy)]
struct Supposition {
    has_authorizer: bool,
    allows_everyone: bool,
}

/// Which of the nodes with a role stands for all.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extreme {
    Laxest,
    Strictest,
}

/// What is computed once about the settings that are not known.
#[derive(Debug, Default)]
pub(in crate::diff::risk) struct AuthorizerCases<'a> {
    premises: OnceLock<Premises>,
    /// By [`Supposition`]: the assessors for the laxest and for the strictest node, or one if they
    /// are the same. `None` stands for the one that owns this.
    twins: [[OnceLock<Vec<Option<RiskAssessor<'a>>>>; 2]; 2],
}

#[derive(Debug)]
struct Premises {
    has_authorizer: Premise,
    allows_everyone: Premise,
    /// Whether `super.users` is set on a node that does not show it, in the second state.
    has_super_users: Config<bool>,
    /// The same for a broker in the first.
    had_super_users: Config<bool>,
}

impl ConfigView<'_> {
    fn node_access(&self) -> &[NodeAccess] {
        self.node_access.get_or_init(|| {
            let brokers = self.broker_ids();
            let controllers = self.controller_ids();
            let configs = self.effective();
            let read = |&id: &i32| NodeAccess {
                is_broker: brokers.contains(&id),
                is_controller: controllers.contains(&id),
                authorizer: configs.get(AUTHORIZER, id),
                super_users: configs.get(SUPER_USERS, id),
                allows_everyone: configs.get(ALLOW_EVERYONE, id),
            };
            brokers.union(&controllers).map(read).collect()
        })
    }

    fn broker_ids(&self) -> BTreeSet<i32> {
        let mut ids = BTreeSet::from_iter(self.image.possible_broker_ids());
        ids.extend(self.ids_in_files(ServerProperties::may_be_of_broker));
        or_unknown_node(ids)
    }

    fn controller_ids(&self) -> BTreeSet<i32> {
        let mut ids = BTreeSet::from_iter(self.ids_in_files(ServerProperties::is_controller));
        let mut voters = self.image.voter_ids();
        // A snapshot does not have the voters of a static quorum.
        if voters.is_empty() {
            voters.extend(self.files.iter().filter_map(|it| it.static_voters().ok()).flatten());
        }
        if voters.is_empty() && ids.is_empty() {
            voters.extend(self.image.controller_ids().into_iter().flatten());
        }
        ids.extend(voters);
        or_unknown_node(ids)
    }

    fn ids_in_files(&self, has_role: fn(&ServerProperties) -> bool) -> impl Iterator<Item = i32> {
        self.files.iter().filter(move |file| has_role(file)).filter_map(ServerProperties::node_id)
    }

    /// Those of the brokers, and those of the controllers.
    fn role_settings(&self, supposed: Supposition, extreme: Extreme) -> [RoleSettings; 2] {
        let roles: [fn(&NodeAccess) -> bool; 2] = [|it| it.is_broker, |it| it.is_controller];
        roles.map(|has_role| {
            let nodes = self.node_access().iter().filter(|node| has_role(node));
            join_settings(&Vec::from_iter(nodes), supposed, extreme)
        })
    }
}

fn or_unknown_node(ids: BTreeSet<i32>) -> BTreeSet<i32> {
    if ids.is_empty() { BTreeSet::from([NO_NODE]) } else { ids }
}

/// The values that a node has now or after a restart. `None` if they are not known.
fn real_values<T: PartialEq>(config: &Config<T>) -> Option<Vec<&T>> {
    let are_real = config.unseen().is_none_or(UnseenConfigs::is_pending_edit);
    are_real.then(|| config.open_all(&mut UnseenConfigs::default()))
}

fn join_settings(nodes: &[&NodeAccess], supposed: Supposition, extreme: Extreme) -> RoleSettings {
    let supposed_class =
        String::from(if supposed.has_authorizer { STANDARD_AUTHORIZER } else { "" });
    let nobody = SuperUsers::default();
    let mut classes = Vec::new();
    let mut lists = Vec::new();
    let mut flags = Vec::new();
    for node in nodes {
        classes.extend(real_values(&node.authorizer).unwrap_or_else(|| vec![&supposed_class]));
        lists.extend(real_values(&node.super_users).unwrap_or_else(|| vec![&nobody]));
        flags.extend(
            real_values(&node.allows_everyone).unwrap_or_else(|| vec![&supposed.allows_everyone]),
        );
    }

    // The empty name of no authorizer sorts first.
    let mut settings = RoleSettings::default();
    settings.super_users = lists.iter().flat_map(|list| &list.0).cloned().collect();
    if extreme == Extreme::Laxest {
        settings.authorizer = classes.into_iter().min().cloned().unwrap_or_default();
        settings.allow_everyone_if_no_acl_found = flags.contains(&&true);
    } else {
        settings.authorizer = classes.into_iter().max().cloned().unwrap_or_default();
        settings.allow_everyone_if_no_acl_found = !flags.contains(&&false);
        settings.super_users.retain(|user| lists.iter().all(|list| list.0.contains(user)));
    }
    settings
}

/// Whether any node has another value than the default where its own is not known.
fn differs_where_unknown<'c, T: PartialEq + 'c>(
    all: impl Iterator<Item = &'c Config<T>>,
) -> Config<bool> {
    let unknown = all.filter(|config| real_values(config).is_none());
    Config::any(unknown.map(Config::differs_from_likeliest))
}

impl<'a> RiskAssessor<'a> {
    /// Runs a rule with each setup of the authorizer that a node has or may have.
    pub(super) fn for_each_authorizer(
        &self,
        found: &mut RiskList,
        rule: impl Fn(&Self, &mut RiskList) -> Known<()>,
    ) -> Known<()> {
        let premises = self.premises();
        found.rate_either(&premises.has_authorizer, |has_authorizer, found| {
            found.rate_either(&premises.allows_everyone, |allows_everyone, found| {
                // A client that one broker refuses loses its partitions, whatever the others allow.
                let mut rated = Ok(());
                for twin in self.twins(Supposition { has_authorizer, allows_everyone }) {
                    let mut on_node = RiskList::default();
                    rated = rated.and(rule(twin.as_ref().unwrap_or(self), &mut on_node));
                    found.append(on_node);
                }
                rated
            })
        })
    }

    /// States what the rating of an ACL takes for granted.
    pub(super) fn assume_authorizer(&self, found: &mut RiskList) {
        let mut nodes = self.configs_after.node_access().iter();
        if nodes.any(|node| real_values(&node.authorizer).is_none()) {
            found.assume(Assumption::StandardAuthorizer);
        }
        if self.premises().has_super_users.known().is_none() {
            found.assume(Assumption::NoSuperUser);
        }
    }

    /// For the nodes that do not show their super users in the second state.
    pub(super) fn has_no_super_user(&self) -> Premise {
        Premise::new(
            self.premises().has_super_users.map(|has_some| !has_some),
            "super.users lacks the nodes' user",
            "the nodes' user is a super user",
        )
    }

    pub(super) fn has_other_super_users(&self) -> Premise {
        let has_some = self.premises().has_super_users.clone();
        Premise::unlikely(has_some, "super.users lacks the nodes' user")
    }

    /// For the brokers that do not show their super users in the first state.
    pub(super) fn had_unseen_super_user(&self) -> Premise {
        Premise::unlikely(self.premises().had_super_users.clone(), "this is a super user")
    }

    fn premises(&self) -> &Premises {
        self.authorizer_cases.premises.get_or_init(|| {
            let before = self.configs_before.node_access();
            let after = self.configs_after.node_access();
            let both = || before.iter().chain(after);
            let former_brokers = before.iter().filter(|node| node.is_broker);

            // Nobody creates ACLs without an authorizer.
            let mut has_authorizer = Config::from(true);
            if !self.configs_after.filling.has_acls {
                has_authorizer = differs_where_unknown(both().map(|node| &node.authorizer));
            }
            Premises {
                has_authorizer: Premise::unlikely(has_authorizer, "an authorizer is enabled"),
                allows_everyone: Premise::new(
                    differs_where_unknown(both().map(|node| &node.allows_everyone)),
                    "allow.everyone.if.no.acl.found is true",
                    "allow.everyone.if.no.acl.found is false",
                ),
                has_super_users: differs_where_unknown(after.iter().map(|it| &it.super_users)),
                had_super_users: differs_where_unknown(former_brokers.map(|it| &it.super_users)),
            }
        })
    }

    fn twins(&self, supposed: Supposition) -> &[Option<Self>] {
        let by_flag = &self.authorizer_cases.twins[usize::from(supposed.has_authorizer)];
        by_flag[usize::from(supposed.allows_everyone)].get_or_init(|| {
            let sides = [&self.configs_before, &self.configs_after];
            let laxest = sides.map(|side| side.role_settings(supposed, Extreme::Laxest));
            let strictest = sides.map(|side| side.role_settings(supposed, Extreme::Strictest));
            if laxest == strictest {
                return vec![self.twin_with(laxest)];
            }
            vec![self.twin_with(laxest), self.twin_with(strictest)]
        })
    }

    /// `None` if both states have these settings already.
    fn twin_with(&self, [before, after]: [[RoleSettings; 2]; 2]) -> Option<Self> {
        let suppose = |state: &KnownState<'a>, [brokers, controllers]: [RoleSettings; 2]| {
            state.supposing(brokers, controllers)
        };
        let before = suppose(&self.derived_before, before);
        let after = suppose(&self.derived_after, after);
        if before.is_none() && after.is_none() {
            return None;
        }

        let before = before.unwrap_or_else(|| self.derived_before.duplicate());
        let after = after.unwrap_or_else(|| self.derived_after.duplicate());
        let mut twin = Self::new(before, after, self.is_cross_cluster);
        twin.configs_before.filling = self.configs_before.filling;
        twin.configs_after.filling = self.configs_after.filling;
        twin.remaining_topics = self.remaining_topics.clone();
        Some(twin)
    }
}
