//! The commands of `kafka-acls`.
//!
//! Kafka: `AclCommand`.

use super::options::{BOOTSTRAP_CONTROLLER, BOOTSTRAP_SERVER, COMMAND_CONFIG, Grammar, Options};
use crate::kafka::codes::{
    AclOperation as O, AclPatternType, AclPermissionType, AclResourceType as R,
};
use crate::model::access::Resources;
use crate::preview::request::{AclClients, AclResource, Acls, Request};
use crate::preview::{PreviewError, Stop, refuse};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const PRODUCER: &str = "--producer";
const CONSUMER: &str = "--consumer";
const IDEMPOTENT: &str = "--idempotent";
const CLUSTER: &str = "--cluster";
const OPERATION: &str = "--operation";
const PATTERN_TYPE: &str = "--resource-pattern-type";

const NAMED_RESOURCES: [(&str, R); 5] = [
    ("--topic", R::TOPIC),
    ("--group", R::GROUP),
    ("--transactional-id", R::TRANSACTIONAL_ID),
    ("--delegation-token", R::DELEGATION_TOKEN),
    ("--user-principal", R::USER),
];

const CLIENTS: [(&str, &str, AclPermissionType); 2] = [
    ("--allow-principal", "--allow-host", AclPermissionType::ALLOW),
    ("--deny-principal", "--deny-host", AclPermissionType::DENY),
];

pub(super) const GRAMMAR: Grammar = Grammar {
    flags: &["--add", "--remove", "--list", "--force", PRODUCER, CONSUMER, IDEMPOTENT, CLUSTER],
    with_value: &[
        BOOTSTRAP_SERVER,
        BOOTSTRAP_CONTROLLER,
        COMMAND_CONFIG,
        OPERATION,
        PATTERN_TYPE,
        "--topic",
        "--group",
        "--transactional-id",
        "--delegation-token",
        "--user-principal",
        "--allow-principal",
        "--allow-host",
        "--deny-principal",
        "--deny-host",
        "--principal",
    ],
};

pub(super) fn read(options: &Options<'_>) -> Result<Option<Request>, Stop> {
    let action = options.action(&["--add", "--remove", "--list"])?;
    if action == "--list" {
        options.forbid(action, &[PRODUCER, CONSUMER, "--allow-principal", "--deny-principal"])?;
        return Ok(None);
    }
    options.forbid(action, &["--principal"])?;
    check_roles(options)?;

    let pattern = read_pattern_type(options)?;
    let clients = read_clients(options)?;
    // Kafka: without a principal, the tool does not even read the operations.
    let operations = if clients.is_empty() || !options.has(OPERATION) {
        BTreeSet::from([O::ALL_OPERATIONS])
    } else {
        read_operations(options)?
    };
    let acls = Acls { resources: read_resources(options, pattern, &operations)?, clients };
    acls.resources.iter().try_for_each(check_operations)?;
    if action == "--remove" {
        return Ok(Some(Request::RemoveAcls(acls)));
    }

    if [AclPatternType::ANY, AclPatternType::MATCH].contains(&pattern) {
        return refuse(format!("a new ACL needs the {PATTERN_TYPE} literal or prefixed"));
    }
    if acls.clients.is_empty() {
        return refuse("a new ACL needs --allow-principal or --deny-principal");
    }
    Ok(Some(Request::AddAcls(acls)))
}

fn check_roles(options: &Options<'_>) -> Result<(), PreviewError> {
    for role in [PRODUCER, CONSUMER] {
        options.forbid(role, &[OPERATION, "--deny-principal", "--deny-host"])?;
    }
    if !options.has(PRODUCER) {
        options.forbid(CONSUMER, &[CLUSTER, "--transactional-id"])?;
    }

    let requirements = [
        (PRODUCER, "--topic"),
        (CONSUMER, "--topic"),
        (CONSUMER, "--group"),
        (IDEMPOTENT, PRODUCER),
    ];
    for (option, required) in requirements {
        if options.has(option) && !options.has(required) {
            return Err(PreviewError::new(format!("{option} needs {required}")));
        }
    }
    Ok(())
}

fn read_pattern_type(options: &Options<'_>) -> Result<AclPatternType, Stop> {
    let Some(typed) = options.one(PATTERN_TYPE)? else { return Ok(AclPatternType::LITERAL) };
    match AclPatternType::from_name(&typed.to_ascii_uppercase()) {
        Some(pattern) => Ok(pattern),
        None => refuse(format!("{PATTERN_TYPE} must be literal, prefixed, any or match")),
    }
}

fn read_resources(
    options: &Options<'_>,
    pattern: AclPatternType,
    typed: &BTreeSet<O>,
) -> Result<Vec<AclResource>, Stop> {
    let mut named = BTreeSet::new();
    for (option, kind) in NAMED_RESOURCES {
        for name in options.all(option) {
            let name = if kind == R::TRANSACTIONAL_ID { name } else { name.trim_ascii() };
            named.insert((kind, Arc::from(name), pattern));
        }
    }
    // Kafka: with another pattern type, --cluster is dropped without a word.
    if (options.has(CLUSTER) && pattern == AclPatternType::LITERAL) || options.has(IDEMPOTENT) {
        named.insert((R::CLUSTER, Resources::cluster().name, AclPatternType::LITERAL));
    }
    if named.is_empty() && options.has(CLUSTER) {
        return refuse(format!("{CLUSTER} needs the {PATTERN_TYPE} literal"));
    }
    if named.is_empty() {
        return refuse("it names no resource, such as --topic");
    }

    let has_role = options.has(PRODUCER) || options.has(CONSUMER);
    let of_roles = R::ALL.iter().map(|kind| (*kind, operations_of_roles(options, *kind)));
    let of_roles = BTreeMap::from_iter(of_roles);
    let mut resources = Vec::new();
    for (kind, name, pattern) in named {
        let operations = if has_role { of_roles[&kind].clone() } else { typed.clone() };
        if !operations.is_empty() {
            resources.push(AclResource { kind, name, pattern, operations });
        }
    }
    Ok(resources)
}

/// What `--producer` and `--consumer` stand for. They ignore the other kinds of resources.
fn operations_of_roles(options: &Options<'_>, kind: R) -> BTreeSet<O> {
    const RIGHTS: [(&str, R, &[O]); 5] = [
        (PRODUCER, R::TOPIC, &[O::WRITE, O::DESCRIBE, O::CREATE]),
        (PRODUCER, R::TRANSACTIONAL_ID, &[O::WRITE, O::DESCRIBE]),
        (IDEMPOTENT, R::CLUSTER, &[O::IDEMPOTENT_WRITE]),
        (CONSUMER, R::TOPIC, &[O::READ, O::DESCRIBE]),
        (CONSUMER, R::GROUP, &[O::READ]),
    ];
    let rights = RIGHTS.into_iter().filter(|(role, on, _)| *on == kind && options.has(role));
    rights.flat_map(|(.., operations)| operations).copied().collect()
}

fn read_operations(options: &Options<'_>) -> Result<BTreeSet<O>, Stop> {
    let mut operations = BTreeSet::new();
    for typed in options.all(OPERATION) {
        // Kafka: SecurityUtils.operation knows DescribeConfigs in any case, but no underscores.
        let is_typed = |operation: &&O| {
            operation.display_name().replace('_', "").eq_ignore_ascii_case(typed.trim_ascii())
        };
        let Some(operation) = O::ALL.iter().find(is_typed) else {
            return refuse(format!("each {OPERATION} must be one name, such as DescribeConfigs"));
        };
        operations.insert(*operation);
    }
    Ok(operations)
}

fn check_operations(resource: &AclResource) -> Result<(), Stop> {
    let resources = Resources::single(resource.kind, "");
    for operation in &resource.operations {
        if *operation != O::ALL_OPERATIONS && !resources.operations().contains(operation) {
            return refuse(format!("a {} has no operation {operation}", resources.type_noun()));
        }
    }
    Ok(())
}

fn read_clients(options: &Options<'_>) -> Result<Vec<AclClients>, Stop> {
    let values = |option: &str| -> BTreeSet<Arc<str>> {
        options.all(option).map(|value| Arc::from(value.trim_ascii())).collect()
    };

    let mut clients = Vec::new();
    for (principal_option, host_option, permission) in CLIENTS {
        let principals = values(principal_option);
        if principals.iter().any(|principal| !principal.contains(':')) {
            return refuse(format!("{principal_option} needs a type, as in User:alice"));
        }
        let mut hosts = values(host_option);
        if hosts.is_empty() {
            hosts.insert("*".into());
        }
        if !principals.is_empty() {
            clients.push(AclClients { permission, principals, hosts });
        }
    }
    Ok(clients)
}
