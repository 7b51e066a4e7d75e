//! The three static configs that decide on access beside the ACLs.

use super::{Deciders, Principal, Reason};
use crate::base::ids::NodeId;
use crate::base::text::join_and;
use crate::image::Image;
use crate::kafka::configs::{ALLOW_EVERYONE_KEY, SUPER_USERS_KEY, split_joined_principals};
use crate::kafka::secrets::is_secret_property;
use crate::log::ServerProperties;
use crate::model::effective_configs::keys::{
    ALLOW_EVERYONE, AUTHORIZER, STANDARD_AUTHORIZER, SUPER_USERS, SuperUsers,
};
use crate::model::effective_configs::{
    Config, ConfigChain, EffectiveConfigs, NO_NODE, UnseenConfigs,
};
use itertools::Itertools as _;
use serde::Serialize;
use std::collections::BTreeSet;

pub(crate) const AUTHORIZER_KEY: &str = AUTHORIZER.name;

/// How the authorizer is set up on the brokers and on the controllers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct AuthorizerSettings {
    /// They decide on reads and writes.
    pub brokers: RoleSettings,
    /// They decide on most admin requests.
    pub controllers: RoleSettings,
    /// Whether a broker authenticates nobody, and User:ANONYMOUS is a super user.
    #[serde(skip)]
    pub(super) is_every_client_super_user: bool,
    /// The keys that no node shows, and whose values are assumed.
    pub assumed: Vec<&'static str>,
    /// The keys on which the nodes differ.
    pub differing: Vec<&'static str>,
    /// What each node shows.
    #[serde(skip)]
    nodes: Vec<NodeSettings>,
    /// What is unknown about a node that neither the metadata nor a file names.
    #[serde(skip)]
    unseen_on_others: UnseenConfigs,
}

/// The settings of the nodes with one role. Where they differ, this is the most that any allows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct RoleSettings {
    /// `authorizer.class.name`. Empty if no authorizer is enabled.
    pub authorizer: String,
    /// `super.users`.
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub super_users: BTreeSet<String>,
    /// The entries of `super.users` that may have a secret joined to them. They decide like the
    /// others, but are never listed.
    #[serde(skip)]
    hidden_super_users: BTreeSet<String>,
    /// `allow.everyone.if.no.acl.found`.
    pub allow_everyone_if_no_acl_found: bool,
    /// The nodes that do not show a setting which others show. They are assumed to be like those.
    pub assumed_on: Vec<i32>,
}

/// The settings of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
struct NodeSettings {
    /// `None` for a file without `node.id`, and for nodes whose IDs are unknown.
    id: Option<i32>,
    is_broker: bool,
    is_controller: bool,
    /// Whether a file of it was read, which may hide a value or be only an excerpt.
    has_file: bool,
    authorizer: Config<String>,
    super_users: Config<SuperUsers>,
    allow_everyone_if_no_acl_found: Config<bool>,
}

impl NodeSettings {
    /// It has no role yet.
    // Kafka: StandardAuthorizer.configure. None of the three can be changed dynamically.
    fn read<'a>(
        configs: EffectiveConfigs<'a>,
        id: Option<i32>,
        file: Option<&'a ServerProperties>,
    ) -> Self {
        let configs = configs.with_file(file);
        let node = id.unwrap_or(NO_NODE);
        let only_static = ConfigChain::without_dynamic;
        Self {
            id,
            is_broker: false,
            is_controller: false,
            has_file: file.is_some(),
            authorizer: configs.get_from(AUTHORIZER, node, only_static),
            super_users: configs.get_from(SUPER_USERS, node, only_static),
            allow_everyone_if_no_acl_found: configs.get_from(ALLOW_EVERYONE, node, only_static),
        }
    }

    fn known_super_users(&self) -> Option<&BTreeSet<String>> {
        self.super_users.known().map(|users| &users.0)
    }

    fn unseen(&self) -> impl Iterator<Item = &UnseenConfigs> {
        let open_default = self.allow_everyone_if_no_acl_found.unseen();
        [self.authorizer.unseen(), self.super_users.unseen(), open_default].into_iter().flatten()
    }

    /// Whether this is a file without an ID, which is passed in place of those of all nodes with
    /// its role.
    fn stands_for(&self, is_broker: bool, is_controller: bool) -> bool {
        self.has_file
            && self.id.is_none()
            && ((self.is_broker && is_broker) || (self.is_controller && is_controller))
    }

    fn decides(&self, deciders: Deciders) -> bool {
        match deciders {
            Deciders::Brokers => self.is_broker,
            Deciders::Controller => self.is_controller,
            Deciders::Both => self.is_broker || self.is_controller,
        }
    }

    /// Whether it has the setting that gives this reason. `None` if that is unknown.
    fn gives(&self, reason: Reason<'_>, principal: &Principal) -> Option<bool> {
        match (reason, principal) {
            (Reason::NoAuthorizer, _) => self.authorizer.known().map(String::is_empty),
            (Reason::SuperUser, Principal::Named(name)) => {
                self.known_super_users().map(|users| users.contains(&**name))
            }
            (Reason::NoAclFound, _) => self.allow_everyone_if_no_acl_found.known().copied(),
            _ => None,
        }
    }

    fn known_keys(&self) -> [bool; 3] {
        [
            self.authorizer.known().is_some(),
            self.super_users.known().is_some(),
            self.allow_everyone_if_no_acl_found.known().is_some(),
        ]
    }
}

/// The settings of each file, and of each broker and voter that has none.
fn read_nodes(configs: EffectiveConfigs<'_>, earlier_voters: &[NodeId]) -> Vec<NodeSettings> {
    let image = configs.image;
    let brokers = image.cluster().brokers();

    // A snapshot does not have the voters of a static quorum.
    let mut voters = image.quorum().voter_ids();
    if voters.is_empty() {
        voters = earlier_voters.to_vec();
    }
    if voters.is_empty() {
        let listed = configs.files().iter().filter_map(|file| file.static_voters().ok());
        voters = listed.flatten().map(NodeId).collect();
    }
    let is_voter = |id: i32| voters.contains(&NodeId(id));

    // A file in UTF-16 shows no value, so a key that it seems to lack may well be set.
    let mut nodes = Vec::new();
    for file in configs.files().iter().filter(|file| !file.is_utf16()) {
        let id = file.node_id();
        let is_combined = id.is_some_and(|id| brokers.contains_key(&id) && is_voter(id));
        nodes.push(NodeSettings {
            is_broker: file.may_be_of_broker(),
            is_controller: file.is_controller() || (!file.has_roles() && is_combined),
            ..NodeSettings::read(configs, id, Some(file))
        });
    }

    let file_count = nodes.len();
    let mut done: BTreeSet<i32> = nodes.iter().filter_map(|node| node.id).collect();
    let ids = brokers.keys().copied().chain(voters.iter().map(|id| id.0));
    for id in ids.filter(|id| done.insert(*id)) {
        let is_broker = brokers.contains_key(&id);
        let is_controller = is_voter(id);
        // An assumption fills only what no file shows.
        let mut configs = configs;
        if nodes[..file_count].iter().any(|file| file.stands_for(is_broker, is_controller)) {
            configs = EffectiveConfigs::new(image, None);
        }
        let settings = NodeSettings::read(configs, Some(id), None);
        nodes.push(NodeSettings { is_broker, is_controller, ..settings });
    }
    nodes
}

/// The values of a key on the nodes with a role. If none of them shows it, those of the others.
fn values_of_role<T>(
    nodes: &[NodeSettings],
    has_role: fn(&NodeSettings) -> bool,
    value: fn(&NodeSettings) -> Option<&T>,
) -> Vec<&T> {
    let values: Vec<&T> = nodes.iter().filter(|node| has_role(node)).filter_map(value).collect();
    if values.is_empty() { nodes.iter().filter_map(value).collect() } else { values }
}

impl RoleSettings {
    fn new(nodes: &[NodeSettings], has_role: fn(&NodeSettings) -> bool) -> Self {
        let mut settings = Self::default();

        // The empty name sorts first.
        let classes = values_of_role(nodes, has_role, |node| node.authorizer.known());
        let unusual = classes.into_iter().filter(|class| *class != STANDARD_AUTHORIZER).min();
        unusual.map_or(STANDARD_AUTHORIZER, String::as_str).clone_into(&mut settings.authorizer);

        let lists = values_of_role(nodes, has_role, NodeSettings::known_super_users);
        for user in lists.into_iter().flatten().unique() {
            if is_secret_property(SUPER_USERS_KEY, user) {
                settings.hidden_super_users.insert(user.clone());
            } else {
                settings.super_users.insert(user.clone());
            }
        }

        let flags = values_of_role(nodes, has_role, |it| it.allow_everyone_if_no_acl_found.known());
        settings.allow_everyone_if_no_acl_found = flags.contains(&&true);

        let known_anywhere = [0, 1, 2].map(|key| nodes.iter().any(|node| node.known_keys()[key]));
        let unseen = nodes.iter().filter(|it| has_role(it) && it.known_keys() != known_anywhere);
        settings.assumed_on = unseen.filter_map(|node| node.id).sorted().dedup().collect();
        settings
    }

    /// Whether ACLs are enforced on all of these nodes.
    pub(crate) fn has_authorizer(&self) -> bool {
        !self.authorizer.is_empty()
    }

    /// Whether `super.users` has this principal on any of these nodes.
    pub(super) fn is_super_user(&self, name: &str) -> bool {
        self.super_users.contains(name) || self.hidden_super_users.contains(name)
    }

    /// Whether both decide alike, however well they are known.
    pub(crate) fn decides_like(&self, other: &Self) -> bool {
        self.authorizer == other.authorizer
            && self.super_users == other.super_users
            && self.hidden_super_users == other.hidden_super_users
            && self.allow_everyone_if_no_acl_found == other.allow_everyone_if_no_acl_found
    }
}

impl AuthorizerSettings {
    /// Reads what brokers reported (KIP-1326), and the `server.properties` of any nodes.
    pub(crate) fn new(image: &Image, files: &[ServerProperties]) -> Self {
        Self::from_configs(EffectiveConfigs::from_files(image, files), &[])
    }

    /// `earlier_voters` are for a state whose last election may be only in older copies.
    pub(super) fn from_configs(configs: EffectiveConfigs<'_>, earlier_voters: &[NodeId]) -> Self {
        let mut nodes = read_nodes(configs, earlier_voters);

        // An assumption also holds for the nodes whose IDs are unknown.
        let is_broker = !nodes.iter().any(|node| node.is_broker);
        let is_controller = !nodes.iter().any(|node| node.is_controller);
        let mut unseen_on_others = UnseenConfigs::default();
        if is_broker || is_controller {
            let others = NodeSettings::read(configs, None, None);
            others.unseen().for_each(|unseen| unseen_on_others.merge(unseen));
            if others.known_keys().contains(&true) {
                nodes.push(NodeSettings { is_broker, is_controller, ..others });
            }
        }

        let mut files = configs.files().iter();
        let mut settings = Self {
            brokers: RoleSettings::new(&nodes, |node| node.is_broker),
            controllers: RoleSettings::new(&nodes, |node| node.is_controller),
            is_every_client_super_user: files
                .any(ServerProperties::makes_every_client_a_super_user),
            unseen_on_others,
            ..Self::default()
        };

        settings.compare(AUTHORIZER_KEY, nodes.iter().filter_map(|it| it.authorizer.known()));
        settings.compare(SUPER_USERS_KEY, nodes.iter().filter_map(|it| it.super_users.known()));
        settings.compare(
            ALLOW_EVERYONE_KEY,
            nodes.iter().filter_map(|it| it.allow_everyone_if_no_acl_found.known()),
        );
        Self { nodes, ..settings }
    }

    /// Notes whether a key is unknown, or differs.
    fn compare<T: PartialEq>(&mut self, key: &'static str, mut values: impl Iterator<Item = T>) {
        let Some(first) = values.next() else { return self.assumed.push(key) };
        if values.any(|value| value != first) {
            self.differing.push(key);
        }
    }

    /// The settings of the nodes that decide.
    fn roles(&self, deciders: Deciders) -> impl Iterator<Item = &RoleSettings> {
        let roles = match deciders {
            Deciders::Brokers => [Some(&self.brokers), None],
            Deciders::Controller => [Some(&self.controllers), None],
            Deciders::Both => [Some(&self.brokers), Some(&self.controllers)],
        };
        roles.into_iter().flatten()
    }

    /// Whether both decide alike, however well they are known.
    pub(super) fn decides_like(&self, other: &Self) -> bool {
        self.brokers.decides_like(&other.brokers)
            && self.controllers.decides_like(&other.controllers)
    }

    /// Whether all of these nodes enforce ACLs.
    pub(crate) fn has_authorizer(&self, deciders: Deciders) -> bool {
        self.roles(deciders).all(RoleSettings::has_authorizer)
    }

    /// Whether the brokers or the controllers enforce ACLs.
    pub(crate) fn has_any_authorizer(&self) -> bool {
        self.roles(Deciders::Both).any(RoleSettings::has_authorizer)
    }

    /// A class whose rules are unknown.
    pub(crate) fn custom_authorizer(&self) -> Option<&str> {
        let mut classes = self.roles(Deciders::Both).map(|role| role.authorizer.as_str());
        classes.find(|class| !class.is_empty() && *class != STANDARD_AUTHORIZER)
    }

    /// Whether any of these nodes has the principal in `super.users`.
    pub(super) fn is_super_user(&self, name: &str, deciders: Deciders) -> bool {
        self.roles(deciders).any(|role| role.is_super_user(name))
    }

    /// The super users of all nodes, without the hidden ones. A name may come twice.
    pub(crate) fn super_users(&self) -> impl Iterator<Item = &str> {
        self.roles(Deciders::Both).flat_map(|role| &role.super_users).map(String::as_str)
    }

    /// Whether any of these nodes has `allow.everyone.if.no.acl.found`.
    pub(crate) fn allows_everyone_by_default(&self, deciders: Deciders) -> bool {
        self.roles(deciders).any(|role| role.allow_everyone_if_no_acl_found)
    }

    /// The nodes on which a setting gives this reason, sorted. Empty unless others are known to
    /// differ.
    pub(crate) fn nodes_with(&self, reason: Reason<'_>, principal: &Principal) -> Vec<i32> {
        let mut ids = BTreeSet::new();
        let mut is_missing_elsewhere = false;
        for node in &self.nodes {
            match node.gives(reason, principal) {
                Some(true) => ids.extend(node.id),
                Some(false) => is_missing_elsewhere = true,
                None => {}
            }
        }
        if is_missing_elsewhere { ids.into_iter().collect() } else { Vec::new() }
    }

    /// Whether any file shows `authorizer.class.name`.
    pub(crate) fn knows_authorizer(&self) -> bool {
        !self.assumed.contains(&AUTHORIZER_KEY)
    }

    /// Whether any file shows `super.users`.
    pub(crate) fn knows_super_users(&self) -> bool {
        !self.assumed.contains(&SUPER_USERS_KEY)
    }

    /// Whether every node shows its `super.users`.
    pub(crate) fn knows_all_super_users(&self) -> bool {
        self.knows_super_users() && self.nodes.iter().all(|node| node.super_users.known().is_some())
    }

    /// Whether a node that decides has the setting behind a reason, and not just the others.
    pub(super) fn is_seen(
        &self,
        reason: Reason<'_>,
        principal: &Principal,
        deciders: Deciders,
    ) -> bool {
        let mut deciding = self.nodes.iter().filter(|node| node.decides(deciders));
        deciding.any(|node| node.gives(reason, principal) == Some(true))
    }

    /// Whether the metadata or a file names any controller.
    pub(crate) fn knows_controllers(&self) -> bool {
        self.nodes.iter().any(|node| node.is_controller)
    }

    /// What these nodes do not show. One node's file says nothing about another's.
    pub(crate) fn unseen(&self, deciders: Deciders) -> UnseenConfigs {
        let mut unseen = UnseenConfigs::default();
        if !self.nodes.iter().any(|node| node.decides(deciders))
            || (matches!(deciders, Deciders::Both) && !self.knows_controllers())
        {
            unseen.merge(&self.unseen_on_others);
        }

        let templates = Vec::from_iter(self.nodes.iter().filter(|node| node.id.is_none()));
        for node in self.nodes.iter().filter(|node| node.decides(deciders)) {
            let has_template =
                templates.iter().any(|it| it.stands_for(node.is_broker, node.is_controller));
            if node.has_file || !has_template {
                node.unseen().for_each(|of_key| unseen.merge(of_key));
            }
        }
        unseen
    }

    /// What is unusual about the settings that were seen, in sentences.
    pub(crate) fn describe_oddities(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if !self.differing.is_empty() {
            sentences.push(format!(
                "The nodes differ in {}. An operation counts as allowed if any node that decides \
                 on it allows it.",
                join_and(&self.differing)
            ));
        }
        if let Some(entry) = self.super_users().find(|it| split_joined_principals(it).len() > 1) {
            sentences.push(format!(
                "Kafka splits super.users at semicolons, so {entry} is a single principal, and \
                 makes none of these users a super user."
            ));
        }
        if self.roles(Deciders::Both).any(|role| !role.hidden_super_users.is_empty()) {
            sentences.push(
                "Some entries of super.users are not listed, because they may contain a secret. \
                 `kraftlens list PATH effective-config:super.users --reveal` shows them."
                    .to_owned(),
            );
        }
        sentences
    }
}
