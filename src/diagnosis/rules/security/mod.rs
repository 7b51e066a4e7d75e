//! ACLs, SCRAM credentials and delegation tokens.

pub(crate) mod credentials;
pub(crate) mod dangling_acl;
pub(crate) mod denied_to_everyone;
pub(crate) mod duplicate_acl;
pub(crate) mod misnamed_cluster_acl;
pub(crate) mod permissive_acl;
pub(crate) mod shadowed_acl;
pub(crate) mod unenforced_acls;
pub(crate) mod unmatched_acl_host;
pub(crate) mod unmatched_acl_topic;
pub(crate) mod untyped_principal;
pub(crate) mod wildcard_topic_acl;
