//! The three static configs that decide on access beside the ACLs.

use crate::base::text::join_and;
use crate::image::Image;
use crate::kafka::secrets::{
    is_masked_or_from_provider, is_secret_property, is_secret_static_config,
};
use crate::log::ServerProperties;
use itertools::Itertools as _;
use serde::Serialize;
use std::collections::BTreeSet;

pub(super) const AUTHORIZER_KEY: &str = "authorizer.class.name";
const SUPER_USERS_KEY: &str = "super.users";
const DEFAULT_KEY: &str = "allow.everyone.if.no.acl.found";
const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// How the authorizer is set up. Where brokers differ, this is the most that any of them allows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct AuthorizerSettings {
    /// `authorizer.class.name`. Empty if no authorizer is enabled.
    pub authorizer: String,
    /// `super.users`.
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub super_users: BTreeSet<String>,
    /// The entries of `super.users` that may have a secret joined to them. They decide like the
    /// others, but are never listed.
    #[serde(skip)]
    pub(super) hidden_super_users: BTreeSet<String>,
    /// `allow.everyone.if.no.acl.found`.
    pub allow_everyone_if_no_acl_found: bool,
    /// Whether a broker authenticates nobody, and User:ANONYMOUS is a super user.
    #[serde(skip)]
    pub(super) is_every_client_super_user: bool,
    /// The keys that no node shows, and whose values are assumed.
    pub assumed: Vec<&'static str>,
    /// The keys that only controllers show. Brokers are assumed to have the same values.
    pub only_from_controllers: Vec<&'static str>,
    /// The keys on which the nodes differ.
    pub differing: Vec<&'static str>,
}

impl AuthorizerSettings {
    /// Reads what brokers reported (KIP-1326), and the `server.properties` of any nodes.
    // Kafka: StandardAuthorizer.configure. None of the three can be changed dynamically.
    pub(super) fn new(image: &Image, files: &[ServerProperties]) -> Self {
        let mut settings = Self::default();

        let classes = settings.read(image, files, AUTHORIZER_KEY, str::to_owned);
        // The empty name sorts first.
        let unusual = classes.into_iter().find(|class| class != STANDARD_AUTHORIZER);
        settings.authorizer = unusual.unwrap_or_else(|| STANDARD_AUTHORIZER.to_owned());

        let lists = settings.read(image, files, SUPER_USERS_KEY, parse_super_users);
        for user in lists.into_iter().flatten() {
            if is_secret_property(SUPER_USERS_KEY, &user) {
                settings.hidden_super_users.insert(user);
            } else {
                settings.super_users.insert(user);
            }
        }

        settings.is_every_client_super_user =
            files.iter().any(ServerProperties::makes_every_client_a_super_user);

        let flags = settings.read(image, files, DEFAULT_KEY, |it| it.eq_ignore_ascii_case("true"));
        settings.allow_everyone_if_no_acl_found = flags.contains(&true);
        settings
    }

    /// The distinct values of a key on the brokers. Notes how well they are known.
    fn read<T: Ord>(
        &mut self,
        image: &Image,
        files: &[ServerProperties],
        key: &'static str,
        parse: fn(&str) -> T,
    ) -> BTreeSet<T> {
        let parse_unless_hidden = |value: &str| {
            if is_masked_or_from_provider(Some(value)) || is_secret_static_config(key, value) {
                return None;
            }
            Some(parse(value.trim()))
        };

        let mut on_brokers = BTreeSet::new();
        let mut reporting_brokers = BTreeSet::new();
        for broker in image.cluster().brokers().values() {
            let configs = image.records().static_configs(broker);
            if let Some(value) = configs.and_then(|configs| configs.get(key))
                && image.records().has_valid_crc(broker.registration)
                && let Some(value) = parse_unless_hidden(&value.unwrap_or_default())
            {
                on_brokers.insert(value);
                reporting_brokers.insert(broker.id);
            }
        }

        let mut on_controllers = BTreeSet::new();
        for file in files {
            // The file may have been edited since the broker started.
            if file.node_id().is_some_and(|id| reporting_brokers.contains(&id)) {
                continue;
            }
            let value = parse_unless_hidden(file.get(key).unwrap_or_default());
            if file.is_controller() && !file.is_broker() {
                on_controllers.extend(value);
            } else {
                on_brokers.extend(value);
            }
        }

        match on_brokers.union(&on_controllers).count() {
            0 => self.assumed.push(key),
            1 => {}
            _ => self.differing.push(key),
        }
        if on_brokers.is_empty() && !on_controllers.is_empty() {
            self.only_from_controllers.push(key);
            return on_controllers;
        }
        on_brokers
    }

    /// Whether ACLs are enforced at all.
    pub(crate) fn has_authorizer(&self) -> bool {
        !self.authorizer.is_empty()
    }

    /// Whether a class decides whose rules are unknown.
    pub(super) fn has_custom_authorizer(&self) -> bool {
        self.has_authorizer() && self.authorizer != STANDARD_AUTHORIZER
    }

    /// Whether `super.users` has this principal.
    pub(super) fn is_super_user(&self, name: &str) -> bool {
        self.super_users.contains(name) || self.hidden_super_users.contains(name)
    }

    /// Whether any file shows `authorizer.class.name`.
    pub(crate) fn knows_authorizer(&self) -> bool {
        !self.assumed.contains(&AUTHORIZER_KEY)
    }

    /// Whether any file shows `super.users`.
    pub(crate) fn knows_super_users(&self) -> bool {
        !self.assumed.contains(&SUPER_USERS_KEY)
    }

    /// What had to be assumed, in sentences.
    pub(crate) fn describe_assumptions(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if !self.assumed.is_empty() && self.has_authorizer() {
            let assumptions = self.assumed.iter().map(|key| match *key {
                AUTHORIZER_KEY => "StandardAuthorizer is enabled",
                SUPER_USERS_KEY => "super.users is empty",
                _ => "allow.everyone.if.no.acl.found is false",
            });
            sentences.push(format!(
                "Assumed: {}. To confirm, pass a broker's file with --server-properties.",
                assumptions.format("; ")
            ));
        }
        if !self.only_from_controllers.is_empty() {
            sentences.push(format!(
                "Assumed: the brokers have the same {} as the controllers.",
                join_and(&self.only_from_controllers)
            ));
        }
        if !self.differing.is_empty() {
            sentences.push(format!(
                "The nodes differ in {}. This shows the broadest access that any broker allows.",
                join_and(&self.differing)
            ));
        }
        if !self.hidden_super_users.is_empty() {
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
    let users = list.split(';').map(str::trim);
    users.filter(|user| user.contains(':') && *user != "User:*").map(str::to_owned).collect()
}
