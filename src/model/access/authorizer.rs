//! The decision on a request.

use super::{
    AccessFilter, Acl, AclSet, Authorization, AuthorizerSettings, Deciders, Principal, Resources,
    Scope,
};
use crate::image::Image;
use crate::kafka::codes::AclOperation;
use crate::kafka::configs::ALLOW_EVERYONE_KEY;
use crate::log::ServerProperties;
use crate::model::effective_configs::{EffectiveConfigs, UnseenConfigs};

/// Kafka's StandardAuthorizer with the ACLs and the settings of one state.
#[derive(Clone, Debug)]
pub struct Authorizer {
    /// The ACLs of the state.
    pub acls: AclSet,
    /// The static configs, and which of them had to be assumed.
    pub settings: AuthorizerSettings,
    /// Whether records are lost, so that nothing follows from the absence of an ACL.
    pub(crate) may_lack_acls: bool,
    /// Whether a later record shows that an authorizer was enabled.
    pub(super) has_later_acl: bool,
}

/// What the authorizer answers, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Decision<'a> {
    /// False also if the authorizer would fail.
    pub is_allowed: bool,
    /// The rule that decided.
    pub reason: Reason<'a>,
    /// Whether that rule is about the cluster, although the request is about a topic.
    pub is_from_cluster: bool,
}

/// A rule of the authorizer, in the order in which they are tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason<'a> {
    /// `authorizer.class.name` is empty, so everything is allowed.
    NoAuthorizer,
    /// The principal is in `super.users`, which no DENY overrides.
    SuperUser,
    /// A DENY matches, or else an ALLOW.
    Acl(&'a Acl),
    /// The resource has no ACL at all, and `allow.everyone.if.no.acl.found` is true.
    NoAclFound,
    /// Nothing allows it.
    NotGranted,
}

/// Why the real cluster may not decide as an [`Authorizer`] does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AuthorizerDoubt<'a> {
    /// `authorizer.class.name` has this class, whose rules are unknown.
    OtherClass(&'a str),
    DuplicateAcl {
        acl: &'a Acl,
        original: &'a Acl,
    },
    /// No listener authenticates, and `User:ANONYMOUS` is a super user.
    EveryClientIsSuperUser,
}

impl Authorizer {
    /// `files` are the `server.properties` of any nodes, or empty.
    pub fn new(image: &Image, files: &[ServerProperties]) -> Self {
        Self::from_configs(EffectiveConfigs::from_files(image, files))
    }

    pub(crate) fn from_configs(configs: EffectiveConfigs<'_>) -> Self {
        let settings = AuthorizerSettings::from_configs(configs, &[]);
        Self::with_parts(configs.image, settings, AclSet::from_image(configs.image))
    }

    /// `settings` and `acls` are those of `image`.
    pub(super) fn with_parts(image: &Image, settings: AuthorizerSettings, acls: AclSet) -> Self {
        Self { acls, settings, may_lack_acls: image.is_incomplete(), has_later_acl: false }
    }

    /// Decides on a request: one principal, resource and address. For a wider scope, this is the
    /// decision on those of its requests that no narrower rule singles out.
    ///
    /// It is allowed if any node allows it that Kafka asks about this operation.
    pub fn decide(&self, scope: &Scope, operation: AclOperation) -> Decision<'_> {
        let reason = self.authorize(scope, operation);
        if !reason.is_allow()
            && let Some(cluster) = scope.on_cluster_for(operation)
            && let reason = self.authorize(&cluster, operation)
            && reason.is_allow()
        {
            return Decision { is_allowed: true, reason, is_from_cluster: true };
        }
        Decision { is_allowed: reason.is_allow(), reason, is_from_cluster: false }
    }

    /// The rule that decides on exactly these resources, without any right on the cluster.
    // Kafka: StandardAuthorizerData.authorize.
    pub(super) fn authorize(&self, scope: &Scope, operation: AclOperation) -> Reason<'_> {
        let deciders = Authorization::of(scope.resources.resource_type, operation).deciders;
        self.authorize_on(deciders, scope, operation)
    }

    /// Like [`Self::authorize`], if Kafka were to ask these nodes.
    pub(crate) fn authorize_on(
        &self,
        deciders: Deciders,
        scope: &Scope,
        operation: AclOperation,
    ) -> Reason<'_> {
        if !self.settings.has_authorizer(deciders) {
            Reason::NoAuthorizer
        } else if self.is_super_user(&scope.principal, deciders) {
            Reason::SuperUser
        } else if let Some(acl) = self.acls.deciding(scope, operation) {
            Reason::Acl(acl)
        } else if self.is_open_by_default(&scope.resources, deciders) {
            Reason::NoAclFound
        } else {
            Reason::NotGranted
        }
    }

    /// Whether nothing suggests that an authorizer is enabled. Kafka's default is none, and a
    /// cluster that has one almost always has ACLs. Decisions still assume StandardAuthorizer.
    pub(crate) fn is_probably_disabled(&self) -> bool {
        !self.settings.knows_authorizer()
            && !self.may_lack_acls
            && !self.has_later_acl
            && self.acls.iter().next().is_none()
    }

    pub(crate) fn is_super_user(&self, principal: &Principal, deciders: Deciders) -> bool {
        matches!(principal, Principal::Named(name) if self.settings.is_super_user(name, deciders))
    }

    /// Any ACL on a resource ends the default, even one for somebody else or one that never
    /// matches.
    pub(crate) fn is_open_by_default(&self, resources: &Resources, deciders: Deciders) -> bool {
        self.settings.allows_everyone_by_default(deciders)
            && !self.may_lack_acls
            && self.acls.for_resources(resources).next().is_none()
    }

    /// The unseen settings that could allow more of a filter's requests than are known to be.
    pub(crate) fn unseen_settings(&self, filter: &AccessFilter) -> UnseenConfigs {
        let scope = &filter.scope;
        let deciders = filter.deciders();
        let is_seen = |reason, deciders| self.settings.is_seen(reason, &scope.principal, deciders);
        let allows_all =
            |role| is_seen(Reason::NoAuthorizer, role) || is_seen(Reason::SuperUser, role);
        let is_all_allowed = match deciders {
            Deciders::Both => allows_all(Deciders::Brokers) && allows_all(Deciders::Controller),
            role => allows_all(role),
        };
        if is_all_allowed {
            return UnseenConfigs::default();
        }

        let mut unseen = self.settings.unseen(deciders);
        let has_acl = |scope: &Scope| self.acls.for_resources(&scope.resources).next().is_some();
        // A cluster without ACLs may be open to everyone, whatever those of the topic say.
        let cluster = filter.operation.and_then(|operation| scope.on_cluster_for(operation));
        if scope.resources.is_single && has_acl(scope) && cluster.as_ref().is_none_or(has_acl) {
            unseen.retain_keys(|key| key != ALLOW_EVERYONE_KEY);
        }
        unseen
    }

    /// Whether a reason to allow a request is a fact. A setting may be taken from other nodes than
    /// those that decide.
    pub(crate) fn is_proven(
        &self,
        reason: Reason<'_>,
        principal: &Principal,
        deciders: Deciders,
    ) -> bool {
        matches!(reason, Reason::Acl(_)) || self.settings.is_seen(reason, principal, deciders)
    }

    /// Why the real cluster may decide otherwise. Empty if there is no such reason.
    pub(crate) fn find_doubts(&self) -> Vec<AuthorizerDoubt<'_>> {
        let mut doubts = Vec::new();
        if let Some(class) = self.settings.custom_authorizer() {
            doubts.push(AuthorizerDoubt::OtherClass(class));
        }
        if !self.settings.has_any_authorizer() {
            return doubts;
        }
        if let Some((acl, original)) = self.acls.duplicates().next() {
            doubts.push(AuthorizerDoubt::DuplicateAcl { acl, original });
        }
        if self.settings.is_every_client_super_user {
            doubts.push(AuthorizerDoubt::EveryClientIsSuperUser);
        }
        doubts
    }
}

impl AuthorizerDoubt<'_> {
    /// The cause, as a clause.
    pub(crate) fn to_clause(self) -> &'static str {
        match self {
            Self::OtherClass(_) => "another authorizer than Kafka's decides",
            Self::DuplicateAcl { .. } => "Kafka fails to load these ACLs",
            Self::EveryClientIsSuperUser => "every client connects as a super user",
        }
    }

    /// The details, in sentences.
    pub(crate) fn describe(self) -> String {
        match self {
            Self::OtherClass(class) => format!(
                "The authorizer is {class}, whose rules are unknown. Only the ACLs in the \
                 metadata were read."
            ),
            Self::DuplicateAcl { acl, original } => format!(
                "ACL {} duplicates {}, so Kafka fails to load the ACLs: see `kraftlens explain \
                 duplicate-acl`.",
                acl.id, original.id
            ),
            Self::EveryClientIsSuperUser => "In practice, every client may do everything: no \
                listener authenticates, so all clients are User:ANONYMOUS, which is a super user."
                .to_owned(),
        }
    }
}

impl Reason<'_> {
    /// Whether the rule allows the requests that it decides on.
    pub fn is_allow(&self) -> bool {
        match self {
            Self::NoAuthorizer | Self::SuperUser | Self::NoAclFound => true,
            Self::Acl(acl) => acl.is_allow(),
            Self::NotGranted => false,
        }
    }
}
