//! Random ACLs and requests. They use few names, so that they often meet.

use super::builder::{acl, feature, remove_acl};
use super::random_history::random::Random;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::kafka::codes::{AclOperation, AclResourceType};
use kraftlens::internal::model::access::{Hosts, Principal, Resources, Scope};
use kraftlens::internal::record::RecordBuilder;

pub(crate) const PRINCIPALS: &[&str] =
    &["User:alice", "User:bob", "User:Alice", "Group:a:b", "User:admin"];
pub(crate) const ADDRESSES: &[&str] = &[
    "10.0.0.7",
    "10.0.0.0",
    "10.0.0.255",
    "10.0.1.7",
    "192.168.0.1",
    "::1",
    "2001:db8::7",
    "::ffff:10.0.0.7",
];
pub(crate) const NAMES: &[&str] = &["o", "ord", "orders", "orders-eu", "ox", "pay", "*", "*x", "ö"];
const ACL_PRINCIPALS: &[&str] =
    &["User:alice", "User:alice", "User:bob", "User:*", "User:*", "Group:*", "Group:a:b"];
const ACL_HOSTS: &[&str] = &[
    "10.0.0.7",
    "10.0.0.0/24",
    "10.0.0.9/8",
    "10.0.0.7/32",
    "10.0.0.6/31",
    "0.0.0.0/0",
    "010.0.0.0/08",
    "010.0.0.7",
    "10.0.0.0/33",
    "10.0.0/24",
    "::1",
    "0:0:0:0:0:0:0:1",
    "::1/128",
    "2001:db8::/32",
    "[2001:DB8::]/64",
    "::/0",
    "::ffff:10.0.0.0/120",
    "0:0:0:0:0:ffff:a00:7",
    "localhost",
    "",
];

/// One request of a client.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) principal: &'static str,
    pub(crate) address: &'static str,
    pub(crate) operation: AclOperation,
    pub(crate) resource: Resources,
}

impl Request {
    pub(crate) fn random(random: &mut Random) -> Self {
        let resource = match resource_type(random) {
            AclResourceType::CLUSTER => Resources::cluster(),
            other => Resources::single(other, random.pick::<&str>(NAMES)),
        };
        Self {
            principal: random.pick::<&str>(PRINCIPALS),
            address: random.pick::<&str>(ADDRESSES),
            operation: *random.pick(resource.operations()),
            resource,
        }
    }

    /// Every request that [`Self::random`] can make.
    pub(crate) fn all() -> Vec<Self> {
        let mut resources = vec![Resources::cluster()];
        for resource_type in [AclResourceType::TOPIC, AclResourceType::GROUP] {
            resources.extend(NAMES.iter().map(|name| Resources::single(resource_type, name)));
        }
        let mut requests = Vec::new();
        for (resource, principal, address) in
            itertools::iproduct!(&resources, PRINCIPALS, ADDRESSES)
        {
            for &operation in resource.operations() {
                requests.push(Self { principal, address, operation, resource: resource.clone() });
            }
        }
        requests
    }

    pub(crate) fn scope(&self) -> Scope {
        Scope {
            resources: self.resource.clone(),
            principal: Principal::new(self.principal),
            hosts: Hosts::from_address(self.address.parse().unwrap()),
        }
    }
}

fn resource_type(random: &mut Random) -> AclResourceType {
    match random.below(10) {
        0 => AclResourceType::CLUSTER,
        1 => AclResourceType::GROUP,
        _ => AclResourceType::TOPIC,
    }
}

/// An ACL whose id is still to be set. A few are such as only a faulty tool writes.
fn random_acl(random: &mut Random) -> RecordBuilder {
    let resource_type = resource_type(random);
    let name = match resource_type {
        _ if random.percent(20) => "*",
        AclResourceType::CLUSTER => *random.pick(&["kafka-cluster", "kafka-", "prod"]),
        _ => *random.pick(NAMES),
    };
    let pattern = if random.percent(2) { 2 } else { *random.pick(&[3, 4]) };
    let principal = if random.percent(1) { "alice" } else { *random.pick(ACL_PRINCIPALS) };
    let host = if random.percent(55) { "*" } else { *random.pick(ACL_HOSTS) };
    let operation = if random.percent(35) { 2 } else { random.within(1, 12) as i8 };
    let permission = if random.percent(2) { 1 } else { *random.pick(&[2, 3, 3, 3]) };
    acl(Uuid([0; 16]), (name, pattern), (principal, host), operation, permission)
        .set("ResourceType", resource_type.0)
}

/// A metadata.version, and then `count` records that add and remove ACLs. It has no duplicates.
pub(crate) fn random_acl_history(random: &mut Random, count: usize) -> Vec<RecordBuilder> {
    let mut records = vec![feature("metadata.version", 33)];
    let mut existing: Vec<(Uuid, Vec<u8>)> = Vec::new();
    while records.len() <= count {
        if !existing.is_empty() && random.percent(25) {
            let (id, _) = existing.swap_remove(random.below(existing.len()));
            records.push(remove_acl(id));
            continue;
        }

        let acl = random_acl(random);
        let bytes = acl.to_bytes().unwrap();
        if existing.iter().all(|(_, other)| *other != bytes) {
            let id = random.uuid();
            existing.push((id, bytes));
            records.push(acl.set("Id", id));
        }
    }
    records
}

/// The text of a `server.properties` with StandardAuthorizer.
pub(crate) fn random_settings(random: &mut Random) -> String {
    let users =
        *random.pick(&["", "User:admin", " User:admin ;;User:bob", "User:*", "User:a,User:bob"]);
    let default = *random.pick(&["false", "true", "TRUE ", "yes"]);
    format!(
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n\
         super.users={users}\nallow.everyone.if.no.acl.found={default}\n"
    )
}
