//! The three static configs that decide on access beside the ACLs.

use super::{Deciders, Principal, Reason};
use crate::base::ids::NodeId;
use crate::base::text::join_and;
use crate::image::Image;
use crate::kafka::configs::{ALLOW_EVERYONE_KEY, SUPER_USERS_KEY, split_joined_principals};
use crate::kafka::secrets::{
    has_stray_entry, is_masked_or_from_provider, is_secret_in_file, is_secret_property,
    is_secret_static_config,
};
use crate::log::ServerProperties;
use itertools::Itertools as _;
use serde::Serialize;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const AUTHORIZER_KEY: &str = "authorizer.class.name";
/// In the order of [`NodeSettings::known_keys`].
const KEYS: [&str; 3] = [AUTHORIZER_KEY, SUPER_USERS_KEY, ALLOW_EVERYONE_KEY];
const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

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

/// What the nodes that decide on a request do not show. Any of it could allow more.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnseenSettings {
    /// The keys whose values are redacted or variables, or that an excerpt lacks.
    pub hidden_keys: BTreeSet<&'static str>,
    /// The keys of the nodes whose files were not passed.
    pub missing_keys: BTreeSet<&'static str>,
    /// Those nodes, as far as their IDs are known.
    pub nodes: BTreeSet<i32>,
    /// Whether the controllers are among them, and no file has their IDs.
    pub has_unknown_controllers: bool,
}

impl UnseenSettings {
    pub(crate) fn is_empty(&self) -> bool {
        self.hidden_keys.is_empty() && self.missing_keys.is_empty()
    }

    /// In the order in which the authorizer tries them.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &'static str> {
        let all = KEYS.into_iter();
        all.filter(|key| self.hidden_keys.contains(key) || self.missing_keys.contains(key))
    }

    pub(super) fn forget(&mut self, key: &str) {
        self.hidden_keys.remove(key);
        self.missing_keys.remove(key);
    }
}

/// The settings of one node, each `None` if it is unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct NodeSettings {
    /// `None` for a file without `node.id`.
    id: Option<i32>,
    is_broker: bool,
    is_controller: bool,
    /// Whether a file of it was read, which may hide a value or be only an excerpt.
    has_file: bool,
    authorizer: Option<String>,
    super_users: Option<BTreeSet<String>>,
    allow_everyone_if_no_acl_found: Option<bool>,
}

impl NodeSettings {
    /// Takes the keys that are still unknown from `get`.
    fn fill_in<'a>(&mut self, get: impl Fn(&str) -> Option<Cow<'a, str>>) {
        let read = |key: &str| {
            let value = get(key)?;
            let is_hidden =
                is_masked_or_from_provider(Some(&value)) || is_secret_static_config(key, &value);
            (!is_hidden).then(|| value.trim_ascii().to_owned())
        };

        if self.authorizer.is_none() {
            self.authorizer = read(AUTHORIZER_KEY);
        }
        if self.super_users.is_none() {
            self.super_users = read(SUPER_USERS_KEY).as_deref().map(parse_super_users);
        }
        if self.allow_everyone_if_no_acl_found.is_none() {
            self.allow_everyone_if_no_acl_found =
                read(ALLOW_EVERYONE_KEY).map(|value| value.eq_ignore_ascii_case("true"));
        }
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
            (Reason::NoAuthorizer, _) => self.authorizer.as_ref().map(String::is_empty),
            (Reason::SuperUser, Principal::Named(name)) => {
                self.super_users.as_ref().map(|users| users.contains(&**name))
            }
            (Reason::NoAclFound, _) => self.allow_everyone_if_no_acl_found,
            _ => None,
        }
    }

    fn known_keys(&self) -> [bool; 3] {
        [
            self.authorizer.is_some(),
            self.super_users.is_some(),
            self.allow_everyone_if_no_acl_found.is_some(),
        ]
    }
}

/// What each registered broker reported (KIP-1326), and what each file says.
fn read_nodes(
    image: &Image,
    files: &[ServerProperties],
    earlier_voters: &[NodeId],
) -> Vec<NodeSettings> {
    // A snapshot does not have the voters of a static quorum.
    let mut voters = image.quorum().voter_ids();
    if voters.is_empty() {
        voters = earlier_voters.to_vec();
    }
    if voters.is_empty() {
        let listed = files.iter().filter_map(|file| file.static_voters().ok());
        voters = listed.flatten().map(NodeId).collect();
    }

    let mut reports = BTreeMap::new();
    for broker in image.cluster().brokers().values() {
        let mut node = NodeSettings {
            id: Some(broker.id),
            is_broker: true,
            is_controller: voters.contains(&NodeId(broker.id)),
            ..NodeSettings::default()
        };
        if let Some(configs) = image.records().static_configs(broker)
            && image.records().has_valid_crc(broker.registration)
        {
            node.fill_in(|key| Some(configs.get(key)?.unwrap_or_default()));
        }
        reports.insert(broker.id, node);
    }

    // A file in UTF-16 shows no value, so a key that it seems to lack may well be set.
    let files = Vec::from_iter(files.iter().filter(|file| !file.is_utf16()));
    let mut nodes = Vec::new();
    for file in &files {
        // A report comes first, since the file may have been edited after the broker started.
        let report = file.node_id().and_then(|id| reports.get(&id));
        let mut node = report.cloned().unwrap_or_default();
        node.id = file.node_id();
        node.has_file = true;
        node.is_broker = file.may_be_of_broker();
        node.is_controller = file.is_controller() || (!file.has_roles() && node.is_controller);
        // An excerpt says nothing about the keys that it lacks.
        let if_absent = file.is_complete().then_some("");
        node.fill_in(|key| {
            // Super users are hidden one by one, where their own text gives a secret away.
            let is_hidden = match key {
                AUTHORIZER_KEY => is_secret_in_file(file, key),
                _ => has_stray_entry(file, key),
            };
            if is_hidden { None } else { file.get(key).or(if_absent).map(Cow::from) }
        });
        nodes.push(node);
    }

    let mut with_file: BTreeSet<i32> = files.iter().filter_map(|it| it.node_id()).collect();
    nodes.extend(reports.into_values().filter(|it| it.id.is_some_and(|id| with_file.insert(id))));
    for NodeId(id) in voters.into_iter().filter(|id| with_file.insert(id.0)) {
        nodes.push(NodeSettings { id: Some(id), is_controller: true, ..NodeSettings::default() });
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
        let classes = values_of_role(nodes, has_role, |node| node.authorizer.as_ref());
        let unusual = classes.into_iter().filter(|class| *class != STANDARD_AUTHORIZER).min();
        unusual.map_or(STANDARD_AUTHORIZER, String::as_str).clone_into(&mut settings.authorizer);

        let lists = values_of_role(nodes, has_role, |node| node.super_users.as_ref());
        for user in lists.into_iter().flatten().unique() {
            if is_secret_property(SUPER_USERS_KEY, user) {
                settings.hidden_super_users.insert(user.clone());
            } else {
                settings.super_users.insert(user.clone());
            }
        }

        let flags =
            values_of_role(nodes, has_role, |it| it.allow_everyone_if_no_acl_found.as_ref());
        settings.allow_everyone_if_no_acl_found = flags.contains(&&true);

        let known_anywhere = [0, 1, 2].map(|key| nodes.iter().any(|node| node.known_keys()[key]));
        let unseen = nodes.iter().filter(|it| has_role(it) && it.known_keys() != known_anywhere);
        settings.assumed_on = unseen.filter_map(|node| node.id).sorted().dedup().collect();
        settings
    }

    /// Leaves only what all nodes with the role allow.
    fn restrict(&mut self, nodes: &[NodeSettings], has_role: fn(&NodeSettings) -> bool) {
        let classes = values_of_role(nodes, has_role, |node| node.authorizer.as_ref());
        if !self.has_authorizer()
            && let Some(class) = classes.into_iter().max()
        {
            self.authorizer.clone_from(class);
        }

        for list in values_of_role(nodes, has_role, |node| node.super_users.as_ref()) {
            self.super_users.retain(|user| list.contains(user));
            self.hidden_super_users.retain(|user| list.contains(user));
        }

        let flags =
            values_of_role(nodes, has_role, |it| it.allow_everyone_if_no_acl_found.as_ref());
        self.allow_everyone_if_no_acl_found &= !flags.contains(&&false);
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
    // Kafka: StandardAuthorizer.configure. None of the three can be changed dynamically.
    pub(crate) fn new(image: &Image, files: &[ServerProperties]) -> Self {
        Self::with_earlier_voters(image, files, &[])
    }

    /// The same for a state whose last election may be only in older copies.
    pub(super) fn with_earlier_voters(
        image: &Image,
        files: &[ServerProperties],
        voters: &[NodeId],
    ) -> Self {
        let nodes = read_nodes(image, files, voters);
        let mut settings = Self {
            brokers: RoleSettings::new(&nodes, |node| node.is_broker),
            controllers: RoleSettings::new(&nodes, |node| node.is_controller),
            is_every_client_super_user: files
                .iter()
                .any(ServerProperties::makes_every_client_a_super_user),
            ..Self::default()
        };

        settings.compare(AUTHORIZER_KEY, nodes.iter().filter_map(|it| it.authorizer.as_ref()));
        settings.compare(SUPER_USERS_KEY, nodes.iter().filter_map(|it| it.super_users.as_ref()));
        settings.compare(
            ALLOW_EVERYONE_KEY,
            nodes.iter().filter_map(|it| it.allow_everyone_if_no_acl_found),
        );
        Self { nodes, ..settings }
    }

    /// With the least that any node of a role allows, in place of the most.
    pub(crate) fn strictest(&self) -> Self {
        let mut strictest = self.clone();
        strictest.brokers.restrict(&self.nodes, |node| node.is_broker);
        strictest.controllers.restrict(&self.nodes, |node| node.is_controller);
        strictest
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
        self.knows_super_users() && self.nodes.iter().all(|node| node.super_users.is_some())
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

    /// What these nodes do not show. One node's file says nothing about another's.
    pub(super) fn unseen(&self, deciders: Deciders) -> UnseenSettings {
        let mut unseen = UnseenSettings::default();
        if !self.nodes.iter().any(|node| node.decides(deciders)) {
            unseen.missing_keys.extend(KEYS);
        } else if matches!(deciders, Deciders::Both)
            && !self.nodes.iter().any(|node| node.is_controller)
        {
            unseen.missing_keys.extend(KEYS);
            unseen.has_unknown_controllers = true;
        }

        // A file without an ID is passed in place of those of all nodes with its role.
        let templates = Vec::from_iter(self.nodes.iter().filter(|node| node.id.is_none()));
        for node in self.nodes.iter().filter(|node| node.decides(deciders)) {
            let has_template = templates.iter().any(|template| {
                (template.is_broker && node.is_broker)
                    || (template.is_controller && node.is_controller)
            });
            let unknown = KEYS.into_iter().zip(node.known_keys()).filter(|(_, is_known)| !is_known);
            for (key, _) in unknown {
                if node.has_file {
                    unseen.hidden_keys.insert(key);
                } else if !has_template {
                    unseen.missing_keys.insert(key);
                    unseen.nodes.extend(node.id);
                }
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

fn parse_super_users(list: &str) -> BTreeSet<String> {
    // Kafka compares these as texts, so User:* is no wildcard here.
    let users = list.split(';').map(str::trim_ascii);
    users.filter(|user| user.contains(':') && *user != "User:*").map(str::to_owned).collect()
}
