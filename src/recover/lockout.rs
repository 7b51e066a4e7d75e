//! Whether lost users and ACLs would lock the nodes out of each other, and what to do then.

use super::NoteCode;
use crate::base::problem::{Code, Command};
use crate::diagnosis::Diagnosis;
use crate::diagnosis::rules::security::credentials::missing_inter_broker_user;
use crate::image::Image;
use crate::kafka::admin_commands::{AclBinding, AdminCommand, ConfigChange};
use crate::log::ServerProperties;
use crate::model::access::{Authorizer, AuthorizerSettings};
use crate::model::access::{Login, find_logins};
use crate::plan::repair::{Notes, Repair};
use itertools::Itertools as _;

pub(super) const MISSING_USER: Code = missing_inter_broker_user::RULE.code();

/// `image` and `diagnosis` are those of the repaired cluster.
pub(super) fn note_lockouts(image: &Image, diagnosis: &Diagnosis, repair: &mut Repair<'_>) {
    let ids = repair.disks.node_ids().into_iter();
    let files: Vec<ServerProperties> =
        ids.filter_map(|id| repair.disks.server_properties(id).cloned()).collect();
    let settings = Authorizer::new(image, &files).settings;
    let notes = &mut repair.notes;

    let has_lost_acls = notes.has(NoteCode::NoMetadata)
        && image.acls().is_empty()
        && settings.knows_authorizer()
        && settings.brokers.has_authorizer();
    let denies_by_default = !settings.brokers.allow_everyone_if_no_acl_found;
    if has_lost_acls && denies_by_default {
        // No file shows the principal of a certificate, so only the operator can check this.
        notes.add(NoteCode::MissingNodeAcls, "cluster", describe_super_users(&settings));
    } else if has_lost_acls {
        notes.add(NoteCode::OpenAccess, "cluster", "");
    }

    if !diagnosis.has_code(MISSING_USER) {
        return;
    }
    let logins = files.iter().flat_map(find_logins);
    let missing = logins.filter(|login| !image.scram().contains_key(&login.credential()));
    for login in missing.unique_by(|login| (login.credential(), login.is_for_controllers)) {
        // The ACL comes first, so that no broker is logged in without being authorized.
        let principal = format!("User:{}", login.user);
        let needs_acl = has_lost_acls
            && denies_by_default
            && !settings.brokers.super_users.contains(&principal);
        if needs_acl && !login.is_for_controllers {
            note_missing_acl(principal, notes);
        }
        note_missing_user(&login, notes);
    }
}

fn describe_super_users(settings: &AuthorizerSettings) -> String {
    if settings.brokers.super_users.is_empty() {
        return String::new();
    }
    format!("super.users has {}", settings.brokers.super_users.iter().join("; "))
}

fn note_missing_acl(principal: String, notes: &mut Notes) {
    let item = notes.add(NoteCode::MissingLogin, &principal, "its ACL for replication");
    item.command = Some(with_temporary_listener(&AdminCommand::AddAcl(AclBinding {
        resource_option: ("--cluster", None),
        is_prefixed: false,
        is_allow: true,
        principal,
        host: "*".to_owned(),
        operation: "ClusterAction".to_owned(),
    })));
}

fn note_missing_user(login: &Login, notes: &mut Notes) {
    let code = if login.is_for_controllers {
        NoteCode::MissingControllerLogin
    } else {
        NoteCode::MissingLogin
    };
    let mechanism = login.mechanism.display_name();
    let change = ConfigChange::set("users", Some(&*login.user), &mechanism, "[password=PASSWORD]");

    let item = notes.add(code, format!("scram:{}/{mechanism}", login.user), "");
    item.command = Some(with_temporary_listener(&AdminCommand::AlterConfigs(change)));
}

// Checked with Kafka 4.4.0: kafka-configs.sh cannot create a user with --bootstrap-controller.
fn with_temporary_listener(command: &AdminCommand) -> Command {
    let connection = ["--bootstrap-server", "HOST:PORT", "--command-config", "CLIENT_PROPERTIES"];
    command.command_with(&connection)
}
