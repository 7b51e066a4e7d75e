//! The node itself: its roles, its ID, its directories, and what is left from ZooKeeper mode.

use super::{Check, Checker, ROLES, Roles};
use itertools::Itertools as _;

const NODE_ID: &str = "node.id";
const BROKER_ID: &str = "broker.id";
const TIERED: &str = "remote.log.storage.system.enable";
const ZOOKEEPER: &str = "zookeeper.connect";

pub(super) fn check(checker: &mut Checker<'_>) -> Roles {
    let roles = check_roles(checker);
    let may_use_zookeeper = !roles.are_known() && checker.is_set(ZOOKEEPER);
    if !may_use_zookeeper {
        check_id(checker);
    }
    check_log_dirs(checker, roles);
    check_storage_manager(checker, roles);
    check_classic_protocol(checker);
    if roles.are_known() && !checker.is_at_least(4, 0) {
        check_zookeeper_settings(checker);
    }
    roles
}

/// `node.id`, or its older name.
pub(super) fn id(checker: &Checker<'_>) -> Option<i32> {
    let key = if checker.is_set(NODE_ID) { NODE_ID } else { BROKER_ID };
    checker.get(key)?.parse().ok().filter(|id| *id >= 0)
}

fn check_roles(checker: &mut Checker<'_>) -> Roles {
    let entries = checker.list(ROLES).unwrap_or_default();
    let has_none = checker.is_unset(ROLES) || checker.get(ROLES) == Some("");
    if has_none && (checker.is_at_least(4, 0) || checker.is_unset(ZOOKEEPER)) {
        let fix = if checker.is_set(ZOOKEEPER) {
            "migrate the cluster to KRaft on Kafka 3.9 first: Kafka 4.0 removed ZooKeeper mode"
        } else {
            "set process.roles to broker, controller or broker,controller"
        };
        checker.refuse(Check::Roles, ROLES, "process.roles is not set", fix);
    }
    if !entries.iter().all_unique() {
        let fix = format!("set {ROLES}={}", entries.iter().unique().join(","));
        checker.refuse(Check::Roles, ROLES, "process.roles lists a role twice", fix);
    }
    Roles { is_broker: entries.contains(&"broker"), is_controller: entries.contains(&"controller") }
}

fn check_id(checker: &mut Checker<'_>) {
    let number = |key| checker.get(key)?.parse::<i32>().ok();
    match (number(NODE_ID), number(BROKER_ID)) {
        (Some(node), Some(broker)) if node != broker => {
            let fault = format!("broker.id is {broker}, but node.id is {node}");
            checker
                .refuse(Check::NodeId, BROKER_ID, fault, "remove broker.id")
                .identified_by((broker, node));
        }
        (Some(..0), _) => {
            let fix = "set node.id to 0 or more";
            checker.refuse(Check::NodeId, NODE_ID, "node.id is negative", fix);
        }
        (None, broker) if checker.is_unset(NODE_ID) => {
            let lacks_broker_id = checker.is_unset(BROKER_ID) || broker.is_some_and(|id| id < 0);
            if lacks_broker_id {
                let fix = "set node.id, unless the start script passes it with --override";
                checker.refuse(Check::NodeId, NODE_ID, "node.id is not set", fix);
            }
        }
        _ => {}
    }
}

fn check_log_dirs(checker: &mut Checker<'_>, roles: Roles) {
    let key = if checker.is_unset("log.dirs") { "log.dir" } else { "log.dirs" };
    let Some(dirs) = checker.list(key) else { return };

    if dirs.is_empty() {
        let fix = format!("set {key} to the directories that hold the node's data");
        checker.refuse(Check::LogDirs, key, format!("{key} is empty"), fix);
    }

    let needs_single_dir = checker.is_at_least(3, 6) && !checker.is_at_least(3, 8);
    if needs_single_dir && dirs.len() > 1 && checker.is_enabled(TIERED) {
        let fault = format!("{TIERED} does not work with several directories in {key}");
        let fix = format!("upgrade to Kafka 3.8 or later, or set {TIERED}=false");
        checker.refuse(Check::LogDirs, TIERED, fault, fix).identified_by(key);
    }

    if roles.is_broker && checker.is_at_least(4, 3) {
        check_cordoned_dirs(checker, key, &dirs);
    }
}

// Kafka: KIP-1066.
fn check_cordoned_dirs(checker: &mut Checker<'_>, dirs_key: &str, dirs: &[&str]) {
    const KEY: &str = "cordoned.log.dirs";
    let Some(cordoned) = checker.list(KEY) else { return };
    if cordoned == ["*"] {
        return;
    }
    if let Some(other) = cordoned.iter().find(|dir| !dirs.contains(dir)) {
        let fault = format!("{KEY} has {}, which is not in {dirs_key}", checker.quote(KEY, other));
        let fix = format!("set {KEY} to entries of {dirs_key}, or to * alone");
        checker.refuse(Check::CordonedDirs, KEY, fault, fix).identified_by((other, dirs_key));
    }
}

// Kafka: KafkaConfig accepts this, but RemoteLogManager.createRemoteStorageManager then fails.
fn check_storage_manager(checker: &mut Checker<'_>, roles: Roles) {
    const MANAGER: &str = "remote.log.storage.manager.class.name";
    let is_needed = roles.is_broker && checker.is_at_least(3, 6) && checker.is_enabled(TIERED);
    if is_needed && checker.is_unset(MANAGER) {
        let fault = format!("{TIERED} is true, but {MANAGER} is not set");
        let fix = format!(
            "set {MANAGER} to the class of your tiered storage plugin. The default metadata \
             manager also needs remote.log.metadata.manager.listener.name"
        );
        checker.refuse(Check::Class, MANAGER, fault, fix);
    }
}

fn check_classic_protocol(checker: &mut Checker<'_>) {
    const KEY: &str = "group.coordinator.rebalance.protocols";
    let Some(protocols) = checker.list(KEY) else { return };
    if checker.is_at_least(3, 7) && !protocols.contains(&"classic") {
        let fault = format!("{KEY} lacks classic, which is required");
        checker.refuse(Check::ClassicProtocol, KEY, fault, format!("add classic to {KEY}"));
    }
}

/// Kafka 4.0 no longer knows these settings, and ignores them.
fn check_zookeeper_settings(checker: &mut Checker<'_>) {
    const CONTROL_PLANE: &str = "control.plane.listener.name";
    const MIGRATION: &str = "zookeeper.metadata.migration.enable";
    const PROTOCOL: &str = "inter.broker.protocol.version";

    if checker.is_set(CONTROL_PLANE) {
        let fault = format!("{CONTROL_PLANE} works only in ZooKeeper mode");
        let fix = format!("remove {CONTROL_PLANE}");
        checker.refuse(Check::ZooKeeperSetting, CONTROL_PLANE, fault, fix);
    }

    if checker.is_enabled(MIGRATION) && checker.is_unset(ZOOKEEPER) {
        let fault = format!("{MIGRATION} is true, but {ZOOKEEPER} is not set");
        let fix = format!("set {ZOOKEEPER} during a migration, and remove {MIGRATION} after it");
        checker.refuse(Check::ZooKeeperSetting, MIGRATION, fault, fix);
    }

    if checker.get(PROTOCOL).is_some_and(|version| !version.starts_with("3.")) {
        let fault = format!("{PROTOCOL} is not a version that supports KRaft");
        let fix = format!("remove {PROTOCOL}, which metadata.version replaces");
        checker.refuse(Check::ZooKeeperSetting, PROTOCOL, fault, fix);
    }
}
