//! The principals that the metadata names. Kafka has no list of users.

use super::{Authorizer, Principal};
use crate::image::rewind::Key;
use crate::image::{Image, QuotaEntity};
use crate::kafka::codes::ScramMechanism;
use crate::record::MetadataRecord;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What the metadata has about a principal, apart from its ACLs.
#[derive(Clone, Debug, Default)]
pub(crate) struct User {
    /// SCRAM mechanisms, and `token` for a delegation token that has not expired.
    pub logins: BTreeSet<String>,
    /// Values by key. A key is followed by its client id, if it has one.
    pub quotas: BTreeMap<String, f64>,
    /// Before the oldest snapshot: the SCRAM mechanisms for which it may have had a credential.
    pub unknown_mechanisms: BTreeSet<i8>,
    /// Likewise, the keys of the quotas that it may have had.
    pub unknown_quotas: BTreeSet<String>,
}

/// Everybody with a credential, a token, a quota or an ACL, and the super users, by principal.
pub(crate) fn find_users(image: &Image, authorizer: &Authorizer) -> BTreeMap<Arc<str>, User> {
    let mut users = BTreeMap::<Arc<str>, User>::new();
    for (mechanism, name) in image.scram().keys() {
        let user = users.entry(format!("User:{name}").into()).or_default();
        user.logins.insert(ScramMechanism(*mechanism).display_name().into_owned());
    }

    for &record in image.delegation_tokens().values() {
        if let Some(MetadataRecord::DelegationToken(token)) = image.records().read(record) {
            let user = users.entry(token.owner.to_str().into()).or_default();
            if token.expiration_timestamp >= image.provenance().time.0.max(token.issue_timestamp) {
                user.logins.insert("token".to_owned());
            }
        }
    }

    for acl in authorizer.acls.iter() {
        users.entry(acl.scope.principal.to_string().into()).or_default();
    }
    for principal in authorizer.settings.super_users() {
        users.entry(principal.into()).or_default();
    }

    for (entity, quotas) in image.quotas().iter() {
        let Some((principal, client)) = split_entity(entity) else { continue };
        let user = users.entry(principal.into()).or_default();
        for (key, quota) in quotas.iter() {
            user.quotas.insert(format!("{key}{client}"), quota.value);
        }
    }

    add_unknowns(image, &mut users);
    users
}

fn add_unknowns(image: &Image, users: &mut BTreeMap<Arc<str>, User>) {
    let Some(unknowns) = image.unknowns() else { return };
    for key in unknowns.objects().keys() {
        if let Key::Scram(mechanism, name) = key {
            let user = users.entry(format!("User:{name}").into()).or_default();
            user.unknown_mechanisms.insert(*mechanism);
        } else if let Key::Quota(entity, key) = key
            && let Some((principal, client)) = split_entity(entity)
        {
            let user = users.entry(principal.into()).or_default();
            user.unknown_quotas.insert(format!("{key}{client}"));
        }
    }
}

/// The principal of a quota, and its client id as a suffix for the key. The quotas of the default
/// user go to `User:*`, like the ACLs for everyone.
fn split_entity(entity: &QuotaEntity) -> Option<(String, String)> {
    let principal = match entity.part_name("user")? {
        Some(name) => format!("User:{name}"),
        None => Principal::Everyone.to_string(),
    };
    let client = match entity.part_name("client-id") {
        Some(client) => format!("[client-id={}]", client.unwrap_or("<default>")),
        None => String::new(),
    };
    Some((principal, client))
}
