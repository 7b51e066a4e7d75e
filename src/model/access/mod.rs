//! Who may do what: the one model of Kafka's StandardAuthorizer (KIP-801).
//!
//! An ACL is about a [`Scope`]: principals, resources and client addresses. In each of the three,
//! two sets are either disjoint or one contains the other. So the ACLs that cover a scope can be
//! looked up, and nothing here walks over topics or compares all ACLs with each other.

mod acl;
mod acl_set;
mod authorizer;
mod history;
mod hosts;
mod logins;
mod past_settings;
mod period;
mod quotas;
mod requests;
mod rights;
mod scope;
mod settings;
mod users;

pub use acl::{Acl, AclBinding};
pub(crate) use acl::{MAX_NAMED_READERS, is_harmless_operation};
pub use acl_set::AclSet;
pub(crate) use authorizer::AuthorizerDoubt;
pub use authorizer::{Authorizer, Decision, Reason};
pub use history::AccessHistory;
pub use hosts::Hosts;
pub(crate) use logins::{Credential, Login, find_logins};
pub use period::Period;
pub(crate) use quotas::{QuotaLevel, find_quotas};
pub(crate) use requests::{Authorization, Deciders};
pub use rights::{AccessFilter, Permission, Right};
pub use scope::{Principal, Resources, Scope};
pub(crate) use settings::AUTHORIZER_KEY;
pub use settings::{AuthorizerSettings, RoleSettings};
pub(crate) use users::{User, find_users};
