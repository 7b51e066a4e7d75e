//! Authorization and authentication risks.

use super::{Action, Difference, Found, RiskCode as R, Risks, text_or};
use crate::image::Image;
use crate::kafka::codes::{AclOperation, AclPatternType, AclPermissionType, AclResourceType, ScramMechanism};
use crate::record::{AccessControlEntryRecord, MetadataRecord};
use crate::source::RecordRef;

pub(super) fn acl(difference: &Difference, risks: &Risks<'_>, found: &mut Found) {
    if difference.action == Action::Renumbered {
        return;
    }
    if let Some(rule) = rule(risks.before, difference.before) {
        let (what, who) = words(&rule);
        match AclPermissionType(rule.permission_type) {
            AclPermissionType::DENY => found.add(R::DenyRemoved, format!("{what} is no longer denied to {who}")),
            AclPermissionType::ALLOW => found.add(R::AclClosed, format!("{what} is no longer allowed to {who}")),
            _ => {}
        }
    }
    if let Some(rule) = rule(risks.after, difference.after) {
        let (what, who) = words(&rule);
        match AclPermissionType(rule.permission_type) {
            AclPermissionType::ALLOW => found.add(R::AclOpened, format!("{what} is allowed to {who}")),
            AclPermissionType::DENY => found.add(R::AclClosed, format!("{what} is denied to {who}")),
            _ => {}
        }
    }
}

fn rule(image: &Image, at: Option<RecordRef>) -> Option<AccessControlEntryRecord<'_>> {
    match image.records().read(at?)? {
        MetadataRecord::AccessControlEntry(rule) => Some(rule),
        _ => None,
    }
}

/// `WRITE on TOPIC pay...` and `everyone from 10.0.0.1`.
fn words(rule: &AccessControlEntryRecord<'_>) -> (String, String) {
    let name = rule.resource_name.to_str();
    let name = match (AclPatternType(rule.pattern_type), &*name) {
        (AclPatternType::LITERAL, "*") => "any".to_owned(),
        (AclPatternType::PREFIXED, name) => format!("{name}..."),
        (_, name) => name.to_owned(),
    };
    let (operation, kind) = (AclOperation(rule.operation).readable(), AclResourceType(rule.resource_type).readable());
    let who = if rule.principal == "User:*" { "everyone".into() } else { rule.principal.to_str() };
    let from = if rule.host == "*" { String::new() } else { format!(" from {}", rule.host) };
    (format!("{operation} on {kind} {name}"), format!("{who}{from}"))
}

pub(super) fn credential(difference: &Difference, mechanism: i8, user: &str, risks: &Risks<'_>, found: &mut Found) {
    let name = ScramMechanism(mechanism).readable();
    match difference.action {
        Action::Added => found.add(R::ScramAdded, format!("the user can now log in with {name}")),
        Action::Removed => {
            let weaker = (1..mechanism).find(|code| risks.after.scram().get(&(*code, user.into())).is_some());
            match weaker.map(|code| ScramMechanism(code).readable()) {
                Some(weaker) => {
                    found.add(R::ScramWeakened, format!("only the weaker {weaker} is left"));
                }
                None => found.add(R::ScramRemoved, format!("can no longer log in with {name}")),
            }
        }
        _ => {
            if let Some((before, after)) = difference.numbers("iterations")
                && after < before
            {
                found.add(R::ScramWeakened, format!("{after} iterations, {before} before"));
            }
            let secret = |name: &str| difference.field(name).is_some();
            // Setting a password always generates a new salt.
            if secret("storedKey") || secret("serverKey") || secret("salt") {
                found.add(R::ScramChanged, "the password was changed");
            }
        }
    }
}

pub(super) fn token(difference: &Difference, found: &mut Found) {
    let owner = difference.field("owner");
    match (difference.action, owner) {
        (Action::Removed, _) => found.add(R::TokenRemoved, "no longer valid"),
        (Action::Added, Some(owner)) => {
            let owner = text_or(&owner.after, "no one");
            found.add(R::TokenAdded, format!("anyone who has this token acts as {owner}"));
        }
        (_, Some(owner)) => {
            let (before, after) = (text_or(&owner.before, "no one"), text_or(&owner.after, "no one"));
            found.add(R::TokenAdded, format!("anyone who has this token acts as {after} instead of {before}"));
        }
        (_, None) => {}
    }
}
