use crate::base::sort::sorted_by_key;
use crate::diagnosis::rules::framework::*;
use crate::log::ServerProperties;
use crate::model::nodes::quorum_routes::voter_set::{SharedAddress, find_shared_addresses};

pub(crate) const RULE: Rule = rule!("shared-endpoint", Severity::Warning, Check::State(check), {
    title: "Nodes that share an address",
    summary: SummaryTemplate::WithNames("node", "{has|have} the same address as another node"),
    meaning:
        "Only one process can listen on a given host and port. Either one of the brokers was \
         replaced by a broker with a new ID, or clients are reaching the wrong one. Voters that \
         all advertise localhost or the same load balancer cannot reach each other, so they cannot \
         elect a leader.",
    advice:
        "Check whether both brokers are running. If so, give each its own host and port in \
         advertised.listeners. If one is gone, reassign its replicas with \
         kafka-reassign-partitions.sh and unregister it.",
    kafka_references: "advertised.listeners, RegisterBrokerRecord, VotersRecord",
});

/// A node's id, and the record that has its addresses.
type NodeAndRecord = (i32, RecordRef);

/// Maps each address to the first node that claimed it.
#[derive(Default)]
struct AddressOwners(BTreeMap<(String, u16), NodeAndRecord>);

impl AddressOwners {
    /// Claims a node's addresses. Returns the first one that is already taken, with its owner.
    fn claim_and_find_conflict(
        &mut self,
        node: NodeAndRecord,
        addresses: Vec<(String, u16)>,
    ) -> Option<(String, NodeAndRecord)> {
        let mut shared = None;
        for (host, port) in
            addresses.into_iter().filter(|(host, port)| !host.is_empty() && *port != 0)
        {
            let owner = *self.0.entry((host.to_lowercase(), port)).or_insert(node);
            if owner.0 != node.0 && shared.is_none() {
                shared = Some((format!("{host}:{port}"), owner));
            }
        }
        shared
    }
}

/// A broker listener that is advertised at the address of the node's own controller: its name, and
/// the port that it listens on.
fn find_advertised_controller_port(file: &ServerProperties) -> Option<(&str, u16)> {
    let controller_names = file.get_list("controller.listener.names")?;
    let is_controller =
        |name: &str| controller_names.iter().any(|it| it.eq_ignore_ascii_case(name));
    let id = file.node_id()?.to_string();
    let (_, host, port) =
        file.addresses("controller.quorum.voters").find(|(voter, ..)| *voter == Some(&id))?;

    let mut listeners = file.addresses("listeners");
    listeners.find(|(name, _, its_port)| *its_port == port && name.is_some_and(is_controller))?;
    let (name, ..) =
        file.addresses("advertised.listeners").find(|(name, its_host, its_port)| {
            (*its_host, *its_port) == (host, port) && name.is_some_and(|name| !is_controller(name))
        })?;
    let (.., listening_port) = file.addresses("listeners").find(|(other, ..)| *other == name)?;
    Some((name?, listening_port))
}

fn check_advertised_controller_ports(context: &Context<'_>, violations: &mut Violations<'_>) {
    let brokers = context.image().cluster().brokers();
    if context.image().quorum().voter_ids().iter().any(|id| brokers.contains_key(&id.0)) {
        context.open_configs(NodeSet::Voters, violations);
    }

    // A node whose broker is advertised there may never have registered.
    for (id, file) in context.configs_by_node() {
        let Some((listener, port)) = find_advertised_controller_port(file) else { continue };
        violations.set_severity(Severity::Error);
        violations.set_summary_if_one(format!(
            "broker {id} sends its clients to the port of its controller"
        ));
        let detail = format!("advertised.listeners has the controller's port for {listener}");
        violations.add(Id::Broker(id), context.broker_registration(id), detail);
        let change = format!(
            "change the port of {listener} in advertised.listeners to {port}, and restart node {id}"
        );
        violations.add_fix(Fix::restart([NodeId(id)], change));
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    check_advertised_controller_ports(context, violations);
    if !violations.first_ids().is_empty() {
        return;
    }

    let image = context.image();
    let brokers = sorted_by_key(image.cluster().brokers().values(), |broker| broker.registration);
    let mut owners = AddressOwners::default();
    let mut sharing = BTreeSet::new();
    for broker in brokers {
        let addresses = image.records().listener_addresses(broker.registration);
        if let Some((address, (other, since))) =
            owners.claim_and_find_conflict((broker.id, broker.registration), addresses)
        {
            let since = context.format_since(since);
            let detail = format!("uses {address}, which broker {other} has used {since}");
            violations.add(Id::Broker(broker.id), broker.registration, detail);
            sharing.extend([broker.id, other]);
        }
    }
    // A broker that is down is out of sync for that reason.
    let unreachable = sharing.iter().copied().filter(|id| {
        context.brokers.shares_address(*id) && context.brokers.state(*id) == BrokerState::Active
    });
    if violations.count_partitions_waiting_for(context, unreachable).under_replicated.count > 0 {
        violations.set_severity(Severity::Error);
    }
    add_broker_fixes(context, &sharing.iter().copied().collect::<Vec<_>>(), violations);
    if let Some(set) = image.quorum().voters() {
        let mut shared = None;
        for SharedAddress { voter, other, address } in find_shared_addresses(image) {
            let detail = format!("uses {address}, as does voter {other}");
            violations.add(Id::Voter(voter), set.record, detail);
            shared = Some(address);
        }
        if let Some(address) = shared {
            report_shared_voter_address(context, &address, violations);
        }
        return;
    }
    // A static quorum connects to the addresses in controller.quorum.voters, whatever its nodes
    // register.
    if !sharing.is_empty() {
        return;
    }
    violations.set_severity(Severity::Info);
    // In a static quorum, only registrations contain addresses. Those of former voters do not
    // matter.
    let voters = image.quorum().voter_ids();
    let mut owners = AddressOwners::default();
    for controller in
        image.cluster().controllers().values().filter(|node| voters.contains(&NodeId(node.id)))
    {
        let id = controller.id;
        let registration = controller.registration;
        let addresses = image.records().listener_addresses(registration);
        if let Some((address, (other, since))) =
            owners.claim_and_find_conflict((id, registration), addresses)
        {
            let since = context.format_since(since);
            let detail = format!("uses {address}, which controller {other} has used {since}");
            violations.add(Id::Controller(id), registration, detail);
            violations.add_fix_when(
                "if admin tools need to reach it",
                format!("give controller {id} its own address in listeners"),
            );
        }
    }
}

/// Adds the fix steps for brokers that share an address, depending on whether one is down.
fn add_broker_fixes(context: &Context<'_>, ids: &[i32], violations: &mut Violations<'_>) {
    let down: Vec<i32> = ids.iter().copied().filter(|id| context.brokers.is_down(*id)).collect();
    let separate = format!(
        "give brokers {} different addresses in advertised.listeners, and restart them",
        join_and(ids)
    );
    let separate = Fix::restart(to_node_ids(ids), separate);
    match down.as_slice() {
        _ if ids.is_empty() => {}
        [] => violations.add_fix(separate),
        [first, ..] => {
            let gone = format!(
                "reassign the replicas on {} with kafka-reassign-partitions.sh, then unregister it",
                join_all_with_noun("broker", &down)
            );
            let unregister = context.admin_command(AdminCommand::UnregisterBroker(NodeId(*first)));
            violations
                .add_fix(Fix::new(gone).when("if the old broker is gone").command(unregister));
            violations.add_fix_when("if they are all in use", separate);
        }
    }
}

/// Only a leader can change the voter set, so the first election has to work with the wrong
/// address.
// Checked with Kafka 4.4.0, with three voters at localhost:9093.
fn report_shared_voter_address(
    context: &Context<'_>,
    address: &str,
    violations: &mut Violations<'_>,
) {
    violations.set_severity(Severity::Error);
    let forward = format!(
        "on each controller, forward {address} to another controller until a leader has written \
         the new addresses"
    );
    let correct = "its own address in listeners and advertised.listeners";

    let state = context.newest_quorum_state.or(context.quorum_state());
    if state.is_some_and(|file| file.leader_id.0 < 0) {
        violations.set_summary(format!(
            "the quorum has no leader because several voters share the address {address}"
        ));
        violations.set_kafka_behavior(
            "Kafka reads these addresses from the metadata log, so correcting the config files and \
             restarting would not help.",
        );
        violations.add_fix(forward);
        let start = format!("with the forwarding in place, start each controller with {correct}");
        violations.add_fix(Fix::start(context.image().quorum().voter_ids(), start));
        let recover = "correct the config files, stop all nodes, and use `kraftlens recover` to \
                       write a new voter set";
        violations
            .add_fix_when("if forwarding is not possible", FixAction::Recover(recover.into()));
        return;
    }

    violations.set_summary(format!(
        "the quorum would not survive a restart because several voters share the address {address}"
    ));
    violations.set_kafka_behavior(
        "Existing connections keep working, but each restart closes some of them.",
    );
    let quorum = context.image().quorum();
    let last_elected = quorum.leader_history().last().map(|last| last.leader);
    if let Some(leader) = state.map(|file| file.leader_id).or(last_elected) {
        let mut followers = quorum.voter_ids();
        followers.retain(|id| *id != leader);
        violations.add_fix(format!("keep controller {leader} running, because it is the leader"));
        let restart = format!(
            "restart {} one at a time, each with {correct}",
            join_all_with_noun("controller", &followers)
        );
        violations.add_fix(Fix::restart(followers, restart));
        let restart = format!(
            "wait until the quorum has their new addresses, and do the same for controller {leader}"
        );
        violations.add_fix(Fix::restart([leader], restart));
    } else {
        let restart = format!(
            "give each controller {correct}, and restart them one at a time, ending with the \
             leader"
        );
        violations.add_fix(Fix::restart(quorum.voter_ids(), restart));
    }
    violations.add_fix(Fix::new(forward).when_no_leader());
}
