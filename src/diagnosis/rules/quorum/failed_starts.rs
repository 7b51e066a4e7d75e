use crate::diagnosis::rules::framework::*;
use crate::history::shutdown::restarted_combined_nodes;
use crate::kafka::timing::MAX_RESTART_MS;

pub(crate) const RULE: Rule = rule!("failed-starts", Severity::Warning, Check::State(check), {
    title: "Nodes that repeatedly fail to start",
    summary: SummaryTemplate::WithCount("node(s) repeatedly failed to start"),
    meaning:
        "A lone voter is elected once each time it starts, so each epoch is one startup attempt. \
         In three or more consecutive attempts, either the controller never became active or the \
         broker on the same node never registered. A broker gives up after \
         initial.broker.registration.timeout.ms (1 minute) and shuts down the process. With \
         several combined nodes, an attempt shows as a new registration of each controller. \
         This is an error if these nodes had all the brokers that were up.",
    advice: "Look for the first error in the node's server log. Restarting again will not help.",
    kafka_references: "BrokerLifecycleManager, KafkaRaftClient.initialize",
});

/// One or two starts may be a node that is being set up.
const MIN_FAILED_STARTS: usize = 3;

/// The elections of the starts that this rule reports; empty if there are too few.
pub(super) fn failed_start_elections<'a>(context: &'a Context<'_>) -> &'a [LeaderElection] {
    let image = context.image();
    let activity = context.activity();
    let [voter] = image.quorum().voter_ids()[..] else { return &[] };
    let brokers = activity.registrations.iter().filter(|node| node.role == NodeRole::Broker);
    let registered =
        brokers.filter_map(|node| node.registrations.last()).map(|last| last.offset).max();
    // A process that ran longer did not give up on its registration.
    let has_failed = |start: &LeaderElection| {
        Some(start.offset) > registered
            && start.active_until.is_none_or(|end| end.millis_since(start.time) < MAX_RESTART_MS)
    };
    let failed_start_elections =
        activity.elections.rsplit(|start| !has_failed(start)).next().unwrap_or_default();
    if activity.trailing_failed_elections().len() >= MIN_FAILED_STARTS {
        // The very first start gets as far as writing the bootstrap records.
        let has_led = |start: &LeaderElection| {
            start.active_until.is_some_and(|end| end.0.abs_diff(start.time.0) >= 1000)
        };
        return activity.elections.rsplit(has_led).next().unwrap_or_default();
    }
    if failed_start_elections.len() >= MIN_FAILED_STARTS && context.node(voter.0).is_broker {
        failed_start_elections
    } else {
        &[]
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let failed_start_elections = failed_start_elections(context);
    let Some(first) = failed_start_elections.first() else {
        return check_combined_nodes(context, violations);
    };
    let last = failed_start_elections.last().unwrap_or(first);

    let node = last.leader;
    let count = failed_start_elections.len();
    let record = context.image().quorum().leader_of(last.epoch).map(|leadership| leadership.record);
    let detail = format!(
        "{count} startup attempts between {} and {}",
        HumanTime(first.time),
        HumanTime(last.time)
    );
    violations.add(Id::EpochLeader(last.epoch), record, detail);
    if had_every_live_broker(context, &[node.0]) {
        violations.set_severity(Severity::Error);
    }
    if last.active_until.is_none() {
        violations.set_summary_if_one(format!(
            "node {node} exited immediately the last {count} times it was started"
        ));
    } else {
        violations.set_summary_if_one(format!(
            "the broker on combined node {node} failed to register in {count} startup attempts"
        ));
        violations.add_fix(advise_on_registration(context, last));
    }
}

/// A controller registers at the same address as its broker, so its record shows that this works.
fn advise_on_registration(context: &Context<'_>, last: &LeaderElection) -> &'static str {
    let nodes = context.activity().registrations.iter();
    let controllers = nodes.filter(|node| node.role == NodeRole::Controller);
    let mut registrations = controllers.filter_map(|node| node.registrations.last());
    if registrations.any(|registration| registration.offset > last.offset) {
        return "look for the first error in the node's server log. If there is none, or only \
                DUPLICATE_BROKER_REGISTRATION, something else ends the process too early, such as \
                a memory limit or a health check. Let it run longer, and do not delete anything";
    }
    "check that the address in controller.quorum.voters points to the controller listener"
}

/// Reports combined nodes that keep dying before the controller has even fenced their brokers.
fn check_combined_nodes(context: &Context<'_>, violations: &mut Violations<'_>) {
    /// The last start may still be in progress.
    const MIN_STARTS: usize = 2;
    let Some((_, ids)) = restarted_combined_nodes(context.image()) else { return };

    let mut failing = Vec::new();
    for id in ids {
        let Some(broker) = context.image().cluster().brokers().get(&id) else { continue };
        let Some(unfenced) = context.log().origin(broker.fenced_change_record) else { continue };
        let starts = count_starts_since(context, id, unfenced.offset);
        if starts >= MIN_STARTS {
            let times = if starts == 2 { "twice".to_owned() } else { format!("{starts} times") };
            let detail = format!("the node restarted {times} without its broker registering");
            violations.add(Id::Broker(id), broker.registration, detail);
            failing.push(id);
        }
    }
    violations.set_summary(format!(
        "{} repeatedly exited within seconds of starting, before any broker came up",
        join_with_noun("node", &failing)
    ));
    if had_every_live_broker(context, &failing) {
        violations.set_severity(Severity::Error);
    }
}

fn count_starts_since(context: &Context<'_>, id: i32, offset: Offset) -> usize {
    let activity = context.activity();
    let mut nodes = activity.registrations.iter();
    match nodes.find(|it| it.role == NodeRole::Controller && it.id == id) {
        // A process registers again if its first request times out.
        Some(node) => {
            let later = node.registrations.iter().filter(|it| it.offset > offset);
            later.map(|it| it.process_index).unique().count()
        }
        None if context.image().quorum().voter_ids() == [NodeId(id)] => {
            activity.elections.iter().filter(|election| election.offset > offset).count()
        }
        None => 0,
    }
}

/// Whether these nodes took down a cluster that was serving clients.
fn had_every_live_broker(context: &Context<'_>, nodes: &[i32]) -> bool {
    let mut live = context.registered_brokers().filter(|broker| !broker.fenced).peekable();
    live.peek().is_some() && live.all(|broker| nodes.contains(&broker.id))
}
