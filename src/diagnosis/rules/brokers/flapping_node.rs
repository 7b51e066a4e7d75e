use crate::diagnosis::rules::framework::*;
use crate::history::log_activity::{Flapping, NodeRegistrations};

pub(crate) const RULE: Rule = rule!("flapping-node", Severity::Warning, Check::State(check), {
    title: "Brokers and controllers that keep re-registering",
    summary: SummaryTemplate::WithNames("node", "{keeps|keep} re-registering"),
    meaning:
        "Each process registers with a new incarnation ID, which invalidates the previous \
         process's epoch. If incarnations alternate, several processes are using the same node.id. \
         This is reported after five restarts at most ten minutes apart, or when an earlier \
         incarnation reappears. After a quick restart, DUPLICATE_BROKER_REGISTRATION is normal \
         until the old session expires.",
    advice:
        "Find out what keeps stopping the node: a fatal error, a liveness probe or a lack of \
         memory. If it registers from several hosts, stop all but one of the processes and give \
         the others their own node.id.",
    kafka_references: "ClusterControlManager.registerBroker, BrokerHeartbeatManager",
    properties: [Transient],
});

const FIND_REASON: &str =
    "find out what keeps stopping the node: a fatal error, a liveness probe or a lack of memory";
/// The maximum number of processes or hosts listed.
const MAX_LISTED: usize = 4;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if !context
        .activity()
        .flapping_nodes()
        .any(|(_, flapping)| is_still_flapping(context, &flapping))
    {
        violations.set_severity(Severity::Info);
    }
    let controllers = context.image().cluster().controllers();
    let mut node_ids = Vec::new();
    let mut has_id_conflict = false;
    for (node, flapping) in context.activity().flapping_nodes() {
        let (id, record) = match node.role {
            NodeRole::Broker => (Id::Broker(node.id), context.broker_registration(node.id)),
            NodeRole::Controller => {
                (Id::Controller(node.id), controllers.get(&node.id).map(|c| c.registration))
            }
        };
        // It has been unregistered since.
        if record.is_none() {
            continue;
        }
        if violations.add_lazy(|| (id.clone(), record, describe(node, &flapping))) {
            node_ids.push(node.id);
        }
        if flapping.id_conflicts > 0 {
            has_id_conflict = true;
            let hosts: BTreeSet<&str> =
                node.processes.iter().filter_map(|process| process.host.as_deref()).collect();
            let hosts: Vec<&str> = hosts.into_iter().take(MAX_LISTED).collect();
            let processes =
                counted(node.processes.len(), "process is running", "processes are running");
            violations.set_summary_if_one(format!(
                "{processes} as {} on {}",
                id.describe(None),
                join_and(&hosts)
            ));
            let stop = "stop all of the processes except the one that has this node's data. Give \
                each of the others its own node.id before you start it again";
            // The node itself stays up, so nothing is gained by putting this off.
            let stop = Fix::stop(Downtime::OutOfService, [], stop);
            violations.add_fix_when("if they are still running", stop);
        }
    }

    if !has_id_conflict {
        violations.add_fix(Fix::inspect(FIND_REASON));
    }

    // A combined node registers in both of its roles.
    let distinct = BTreeSet::from_iter(&node_ids);
    if distinct.len() < node_ids.len() {
        let nodes = match distinct.len() {
            1 => format!("node {}", node_ids[0]),
            count => format!("{count} nodes"),
        };
        violations.set_summary(format!("{nodes} {}", RULE.summary.phrase(distinct.len() == 1)));
    }
}

fn describe(node: &NodeRegistrations, flapping: &Flapping) -> String {
    let duration = flapping.last.time.millis_since(flapping.first.time).max(0);
    let times = match flapping.restarts {
        1 => "once".to_owned(),
        many => format!("{many} times"),
    };
    let first = flapping.first.offset;
    let last = flapping.last.offset;
    let mut description = format!(
        "restarted {times} within {}, between offsets {first} and {last}",
        HumanDuration(duration)
    );
    if let Some(rate) = flapping.restarts_per_minute().filter(|rate| *rate >= 0.1) {
        description.push_str(&format!(" ({rate:.1} per minute)"));
    }
    if flapping.id_conflicts > 0 {
        let mut processes = node.processes.iter().take(MAX_LISTED).map(|process| {
            let host = process.host.as_deref().unwrap_or("an unknown host");
            let count = counted(process.registration_count, "registration", "registrations");
            format!("{} at {host} ({count})", process.incarnation)
        });
        description.push_str(&format!("; several processes use this ID: {}", processes.join(", ")));
    }
    description
}

/// Whether it is still going on, and is more than somebody restarting a development cluster.
fn is_still_flapping(context: &Context<'_>, flapping: &Flapping) -> bool {
    let activity = context.activity();
    let quiet_ms = activity.uptime_ms(flapping.last.time, context.now);
    if flapping.id_conflicts > 0 {
        return quiet_ms < 86_400_000;
    }
    let offsets = flapping.first.offset..flapping.last.offset;
    let elections =
        activity.elections.iter().filter(|election| offsets.contains(&election.offset)).count()
            as u64;
    // A restart of the whole cluster brings an election each time.
    let is_loop = elections < flapping.restarts
        || flapping.restarts_per_minute().is_some_and(|rate| rate >= 1.0);
    is_loop
        && quiet_ms < 600_000
        && !activity.controller_gaps.iter().any(|gap| gap.after >= flapping.last.offset)
}
