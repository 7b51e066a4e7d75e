use crate::audit::{Check, Context, Rule, Summary, Violations};
use crate::ids::NodeId;
use crate::kafka::tools::AdminCommand;
use crate::model::Id;
use crate::problem::{Fix, RuleCode, Severity};
use crate::source::RecordRef;
use crate::text::listed;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "shared-endpoint", severity: Severity::Warning },
    title: "Nodes that share an address",
    says: Summary::Named("node", ["has the same address as another node", "have the same address as another node"]),
    meaning: "Only one process can listen on a host and port. Either one of the brokers was replaced under a new id, \
              or clients reach the wrong one. Voters that all use localhost or one load balancer cannot reach each \
              other, and elect no leader.",
    advice: "If a node is gone, move the replicas of the old broker id with kafka-reassign-partitions.sh and \
             unregister it. If both run, give each its own host and port in advertised.listeners.",
    kafka: "advertised.listeners, RegisterBrokerRecord, VotersRecord",
    messages: &[],
    check: Check::State(check),
};

/// Maps each address to the first node that claimed it.
#[derive(Default)]
struct Taken(BTreeMap<(String, u16), (i32, RecordRef)>);

impl Taken {
    /// Claims a node's addresses. Returns the first one that is already taken, with its owner and the owner's record.
    fn take(
        &mut self,
        (id, record): (i32, RecordRef),
        addresses: impl Iterator<Item = (String, u16)>,
    ) -> Option<(String, i32, RecordRef)> {
        let mut shared = None;
        for (host, port) in addresses.filter(|(host, port)| !host.is_empty() && *port != 0) {
            match self.0.entry((host.to_lowercase(), port)) {
                Entry::Vacant(free) => {
                    free.insert((id, record));
                }
                Entry::Occupied(taken) => {
                    let &(other, since) = taken.get();
                    if other != id && shared.is_none() {
                        shared = Some((format!("{host}:{port}"), other, since));
                    }
                }
            }
        }
        shared
    }
}

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let image = context.image();
    hits.short_of_replicas(context.address);
    if context.address.out_of_sync > 0 {
        hits.weigh(Severity::Error);
    }
    let mut brokers: Vec<_> = image.cluster().brokers().values().collect();
    brokers.sort_by_key(|broker| broker.registration);
    let mut taken = Taken::default();
    let mut there = BTreeSet::new();
    for broker in brokers {
        let Some(record) = image.records().broker(broker.registration) else {
            continue;
        };
        let addresses = record.end_points.iter();
        let addresses = addresses.map(|e| (e.host.to_str().into_owned(), e.port));
        let node = (broker.id, broker.registration);
        if let Some((address, other, since)) = taken.take(node, addresses) {
            let since = context.since(since);
            let what = format!("at {address}, where broker {other} is registered {since}");
            hits.add(&Id::Broker(broker.id), broker.registration, what);
            there.extend([broker.id, other]);
        }
    }
    of_brokers(context, &there.iter().copied().collect::<Vec<_>>(), hits);
    let mut taken = Taken::default();
    if let Some(set) = image.quorum().voters() {
        let mut shared = None;
        for voter in &set.voters {
            let addresses = voter.endpoints.iter();
            let addresses = addresses.map(|e| (e.host.to_string(), e.port));
            if let Some((address, other, _)) = taken.take((voter.id.0, set.record), addresses) {
                let what = format!("at {address}, as voter {other}");
                hits.add(&Id::Voter(voter.id.0), set.record, what);
                shared = Some(address);
            }
        }
        if let Some(address) = shared {
            of_voters(&address, hits);
        }
        return;
    }
    // A static quorum connects to the addresses in controller.quorum.voters, whatever its nodes register.
    if !there.is_empty() {
        return;
    }
    hits.weigh(Severity::Info);
    // In a static quorum, only registrations contain addresses. Those of former voters do not matter.
    let voters = image.quorum().voter_ids();
    for controller in image.cluster().controllers().values() {
        let record = image.records().controller(controller.registration);
        let Some(record) = record.filter(|_| voters.iter().any(|id| id.0 == controller.id)) else {
            continue;
        };
        let addresses = record.end_points.iter();
        let addresses = addresses.map(|e| (e.host.to_str().into_owned(), e.port));
        let node = (controller.id, controller.registration);
        if let Some((address, other, since)) = taken.take(node, addresses) {
            let since = context.since(since);
            let what = format!("at {address}, where controller {other} is registered {since}");
            hits.add(&Id::Controller(controller.id), controller.registration, what);
            hits.fix(Fix::new(format!(
                "if tools must reach controller {}, give it its own address in listeners",
                controller.id
            )));
        }
    }
}

/// Adds the fix steps for brokers that share an address, depending on whether one is down.
fn of_brokers(context: &Context<'_>, ids: &[i32], hits: &mut Violations<'_>) {
    let down: Vec<i32> = ids.iter().copied().filter(|id| context.brokers.is_down(*id)).collect();
    let apart =
        format!("give each of brokers {} its own address in advertised.listeners, and restart them", listed(ids));
    match down.as_slice() {
        _ if ids.is_empty() => {}
        [] => hits.fix(Fix::new(apart)),
        [first, ..] => {
            let gone = format!(
                "move the replicas of broker {} with kafka-reassign-partitions.sh, then unregister it",
                listed(&down)
            );
            let unregister = context.command(AdminCommand::UnregisterBroker(NodeId(*first)));
            hits.fix(Fix::new(gone).when("if it is gone").command(unregister));
            hits.fix(Fix::new(apart).when("if all are in use"));
        }
    }
}

/// Only a leader can change the voter set, so the first election has to work with the wrong address.
// Checked with Kafka 4.4.0, with three voters at localhost:9093.
fn of_voters(address: &str, hits: &mut Violations<'_>) {
    hits.weigh(Severity::Error);
    hits.fix(Fix::new(
        "give each controller its own address in listeners and advertised.listeners, and restart them one at a time",
    ));
    hits.fix(
        Fix::new(format!(
            "on each controller, forward {address} to another controller until a leader has written the new addresses"
        ))
        .when(Fix::LEADERLESS),
    );
}
