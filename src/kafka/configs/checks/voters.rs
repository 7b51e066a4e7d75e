//! Where the node looks for the controllers, and whether that fits its ID and its roles.

use super::listeners::{ANY_ADDRESS, Listeners, parse_address};
use super::{Check, Checker, MistakeCertainty, ROLES, Roles, node};
use std::collections::BTreeMap;

const VOTERS: &str = "controller.quorum.voters";
const BOOTSTRAP: &str = "controller.quorum.bootstrap.servers";

/// The host and the port of each voter, by ID. The last entry for an ID counts.
type Voters<'a> = BTreeMap<i32, (&'a str, u16)>;

pub(super) fn check(checker: &mut Checker<'_>, roles: Roles, listeners: &Listeners) {
    if roles.are_known() {
        check_quorum_is_set(checker);
    }
    if checker.is_at_least(3, 9) {
        check_bootstrap_servers(checker);
    }
    check_auto_join(checker, roles);

    let Some(voters) = parse_voters(checker) else { return };
    for (id, (host, port)) in &voters {
        if *host == ANY_ADDRESS && checker.is_at_least(3, 8) {
            let fault = format!("{VOTERS} has {ANY_ADDRESS} as the host of voter {id}");
            let fix = format!("write {id}@HOST:{port} in {VOTERS}, with a reachable host");
            checker.refuse(Check::UnroutableVoter, VOTERS, fault, fix).identified_by(id);
        }
    }
    if let Some(id) = node::id(checker) {
        check_role(checker, roles, id, &voters);
        check_own_port(checker, listeners, id, &voters);
    }
}

fn check_quorum_is_set(checker: &mut Checker<'_>) {
    if checker.effective(VOTERS) != Some("") {
        return;
    }
    if !checker.is_at_least(3, 9) {
        let fault = format!("{VOTERS} is not set, and {BOOTSTRAP} needs Kafka 3.9 or later");
        let fix = format!("set {VOTERS} as on the other nodes");
        checker.refuse(Check::NoQuorum, VOTERS, fault, fix);
    } else if checker.effective(BOOTSTRAP) == Some("") {
        let fault = format!("neither {VOTERS} nor {BOOTSTRAP} is set");
        let fix = format!("set {VOTERS} for a static quorum, or {BOOTSTRAP} for a dynamic one");
        checker.refuse(Check::NoQuorum, VOTERS, fault, fix);
    }
}

fn check_bootstrap_servers(checker: &mut Checker<'_>) {
    let entries = checker.list(BOOTSTRAP).unwrap_or_default();
    if let Some(index) = entries.iter().position(|it| parse_quorum_address(checker, it).is_none()) {
        let fault = format!("entry {} of {BOOTSTRAP} is not HOST:PORT", index + 1);
        let fix = format!("write {BOOTSTRAP} like host1:9093,host2:9093, without node IDs");
        checker.refuse(Check::QuorumSyntax, BOOTSTRAP, fault, fix).identified_by(index);
    }
}

/// `None` if there are no static voters, or they are unknown.
fn parse_voters<'a>(checker: &mut Checker<'a>) -> Option<Voters<'a>> {
    let text = checker.get(VOTERS).filter(|text| !text.is_empty())?;
    let mut voters = Voters::new();
    for (index, entry) in text.split(',').enumerate() {
        let Some((id, address)) = parse_voter(checker, entry.trim_ascii()) else {
            let fault = format!("entry {} of {VOTERS} is not ID@HOST:PORT", index + 1);
            let fix = format!("write {VOTERS} like 1@host1:9093,2@host2:9093");
            checker.refuse(Check::QuorumSyntax, VOTERS, fault, fix).identified_by(index);
            return None;
        };
        voters.insert(id, address);
    }
    Some(voters)
}

fn parse_voter<'a>(checker: &Checker<'_>, entry: &'a str) -> Option<(i32, (&'a str, u16))> {
    let (id, address) = entry.split_once('@')?;
    if address.contains('@') {
        return None;
    }
    Some((id.parse().ok()?, parse_quorum_address(checker, address)?))
}

// Kafka: Utils.getHost skips a prefix such as `CONTROLLER://`. Before 4.0, it skips any text.
fn parse_quorum_address<'a>(checker: &Checker<'_>, text: &'a str) -> Option<(&'a str, u16)> {
    let address = text.split_once("://").map_or(text, |(_, address)| address);
    let parsed = parse_address(address);
    if parsed.is_some() || checker.is_at_least(4, 0) {
        return parsed;
    }
    let (host, port) = address.rsplit_once(':')?;
    Some((host, port.parse().ok()?))
}

fn check_role(checker: &mut Checker<'_>, roles: Roles, id: i32, voters: &Voters<'_>) {
    let is_voter = voters.contains_key(&id);
    if roles.is_controller && !is_voter {
        let fault = format!("{ROLES} has controller, but {VOTERS} lacks node.id {id}");
        let fix = format!(
            "add node {id} to {VOTERS} if it is a voter. Otherwise, correct node.id or remove \
             controller from {ROLES}"
        );
        checker.refuse(Check::VoterRole, VOTERS, fault, fix).identified_by(id);
    } else if roles.is_only_broker() && is_voter {
        let fault = format!("{VOTERS} has node.id {id}, but {ROLES} lacks controller");
        let fix = format!(
            "add controller to {ROLES} if node {id} is a voter. Otherwise, correct node.id or \
             remove it from {VOTERS}"
        );
        checker.refuse(Check::VoterRole, ROLES, fault, fix).identified_by(id);
    }
}

/// Kafka accepts this, and it works if the port is forwarded to another one.
fn check_own_port(checker: &mut Checker<'_>, listeners: &Listeners, id: i32, voters: &Voters<'_>) {
    let Some((_, port)) = voters.get(&id) else { return };
    let Some(controller_names) = &listeners.controller_names else { return };
    let mut on_port = listeners.bound.iter().flatten().filter(|endpoint| endpoint.port == *port);
    let Some(first) = on_port.clone().next() else { return };
    if *port == 0
        || on_port.any(|it| controller_names.iter().any(|name| name.eq_ignore_ascii_case(&it.name)))
    {
        return;
    }

    let fault =
        format!("{VOTERS} has port {port} for this node, which belongs to listener {}", first.name);
    let fix = format!("use the port of the controller listener for node {id} in {VOTERS}");
    checker
        .report(MistakeCertainty::Doubtful, Check::VoterPort, VOTERS, fault, fix)
        .identified_by((port, &first.name));
}

fn check_auto_join(checker: &mut Checker<'_>, roles: Roles) {
    const KEY: &str = crate::kafka::configs::AUTO_JOIN_KEY;
    if checker.is_at_least(4, 2) && roles.is_only_broker() && checker.is_enabled(KEY) {
        let fault = format!("{KEY} is true, but {ROLES} lacks controller");
        checker.refuse(Check::AutoJoin, KEY, fault, format!("remove {KEY}"));
    }
}
