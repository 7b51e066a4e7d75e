use super::stale_broker::is_stale_broker;
use super::stalled_reassignments::{add_stalled_reassignments, find_stalled};
use super::stopping_broker::{MIN_OUTAGE_MS, is_shutdown_an_outage, severity_of_routine};
use crate::base::problem;
use crate::diagnosis::rules::directory_assignment::replaced_directory::would_lead_from_new_disk;
use crate::diagnosis::rules::framework::*;
use crate::history::silence::Silence;
use crate::kafka::timing::MAX_RESTART_MS;

pub(crate) const RULE: Rule = rule!("broker-down", Severity::Warning, Check::State(check), {
    title: "Brokers that are down",
    summary: SummaryTemplate::WithNames("broker", "{is|are} down"),
    meaning:
        "The controllers have fenced the broker, because it stopped, cannot reach them, or is \
         still starting. A \
         partition goes offline if all of its in-sync replicas are on brokers that are down. The \
         others become under-replicated, and reject writes with acks=all once the ISR is smaller \
         than min.insync.replicas.",
    advice:
        "Bring the brokers back with their existing data. First run `kraftlens audit` on the \
         log directories of all nodes to see whether that is safe, and in which order.\n\
         Do not unregister or format a broker that offline partitions depend on.\n\
         To remove a broker, keep it running until its replicas have been reassigned \
         (kafka-reassign-partitions.sh), and then unregister it (kafka-cluster.sh).\n\
         Only if a broker's data is gone for good, back up its offline partitions on the other \
         brokers, because Kafka may elect the shortest log. Then give up the rest: run an unclean \
         election for each (kafka-leader-election.sh), reassign its replicas and unregister it.\n\
         If that data included the only replica of a partition, no election can help. Delete \
         the topic, which loses all of its messages, and create it again.",
    kafka_references: "ClusterControlManager, BrokerHeartbeatManager, KIP-966",
    properties: [Transient, FollowsShutdown],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let brokers = context.registered_brokers();
    let operations = &context.operations;
    let mut is_expected = true;
    let mut down = Vec::new();
    for broker in brokers.clone().filter(|broker| broker.fenced) {
        let placement = context.broker_partition_counts(broker.id);
        if is_stale_broker(context, broker, &placement) || operations.is_leaving(broker.id) {
            continue;
        }
        is_expected &=
            operations.is_coming_back(broker.id) || is_awaiting_registration(context, broker.id);
        down.push((broker, placement, Downtime::new(context, broker)));
    }
    if down.is_empty() {
        return;
    }

    let waits = find_stalled(context).map(|(moved, _)| {
        format!(", blocking the reassignment of {}", moved.partitions.list_names())
    });
    let waits = waits.unwrap_or_default();
    for (broker, placement, downtime) in &down {
        let state = downtime.describe("down");
        let in_full = downtime.describe("down (fenced)");
        violations.set_full_summary_if_one(format!("broker {} {in_full}{waits}", broker.id));
        let detail = format!("it {state}; {}", describe_impact(placement));
        violations.add(Id::Broker(broker.id), broker.fenced_change_record, detail);
    }
    let offline = down.iter().filter_map(|(_, placement, _)| placement.first_offline_until_start);
    let offline = offline.min_by_key(|PartitionName(topic, id)| (topic.name(), *id));
    let ids: Vec<i32> = down.iter().map(|(broker, ..)| broker.id).collect();
    let counts = violations.count_partitions_waiting_for(context, ids.iter().copied());
    let has_offline = counts.offline.count > 0;
    // Kafka 3.x lets a broker register again while it still leads.
    let starting = down.iter().filter(|(broker, ..)| operations.is_starting(broker.id));
    violations.add_consequence(
        ConsequenceKind::LeaderDown,
        starting.map(|(_, counts, _)| counts.leaderships).sum(),
        None,
    );
    if ids.iter().all(|id| operations.broker_in_phase(*id, BrokerPhase::Starting).is_some()) {
        let phrase = if is_expected {
            "{is|are} starting"
        } else if brokers.clone().all(|broker| broker.fenced) {
            "{has|have} not finished starting, so no broker is serving clients"
        } else {
            "{has|have} not finished starting"
        };
        violations.set_summary_template(SummaryTemplate::WithNames("broker", phrase));
    } else if has_offline
        && !is_expected
        && brokers.clone().all(|broker| broker.fenced && !broker.in_controlled_shutdown)
    {
        violations.set_summary_template(SummaryTemplate::WithNames(
            "broker",
            "{is down|are down after an unclean shutdown}",
        ));
    }
    // A snapshot in which all brokers are fenced could show either an outage or a start.
    let is_only_in_snapshot = |broker: &Broker| {
        let origin = context.log().origin(broker.fenced_change_record);
        origin.is_some_and(|o| {
            o.in_snapshot
                && context.cluster_uptime_ms_since(broker.fenced_change_record) < MAX_RESTART_MS
        })
    };
    if is_expected || brokers.clone().all(|broker| broker.fenced && is_only_in_snapshot(broker)) {
        let is_outage = down.iter().any(|(broker, counts, _)| {
            counts.first_offline_until_start.is_some_and(|partition| {
                is_shutdown_an_outage(context, broker) || is_lasting_outage(context, partition)
            })
        });
        if is_outage || (has_offline && is_serving_right_now(context)) {
            violations.set_severity(Severity::Error);
        } else {
            violations.set_severity(severity_of_routine(context, &ids, &counts));
        }
    } else if counts.under_min_isr() > 0 {
        violations.set_severity(Severity::Error);
    }
    if has_offline {
        add_consumer_groups_fact(context, violations);
    }
    add_fixes(context, &ids, offline, counts.offline.count, violations);
    add_stalled_reassignments(context, violations);
}

/// Whether a broker has begun to start on a new disk, although it has not registered again yet.
fn is_awaiting_registration(context: &Context<'_>, id: i32) -> bool {
    let operations = &context.operations;
    operations.refill(id).is_some()
        && operations.broker_in_phase(id, BrokerPhase::Starting).is_none()
}

/// Whether the cluster was seen to run, and its other brokers serve clients. Only a copy may have
/// been taken during a restart that is long over.
fn is_serving_right_now(context: &Context<'_>) -> bool {
    let mut presences = context.node_presence.iter().flat_map(|all| all.values());
    presences.any(|presence| matches!(presence, Presence::Running { .. }))
        && context.registered_brokers().any(|broker| broker.state() == BrokerState::Active)
}

/// Whether a partition has been offline for a while, during all of which another broker served
/// clients. That its broker is starting again does not end the outage.
fn is_lasting_outage(context: &Context<'_>, PartitionName(topic, id): PartitionName<'_>) -> bool {
    let Some(partition) = topic.partition(id) else { return false };
    let offline_ms = context.cluster_uptime_ms_since(partition.leader_record());

    offline_ms >= MIN_OUTAGE_MS
        && context.registered_brokers().any(|other| {
            !other.fenced
                && !other.in_controlled_shutdown
                && context.cluster_uptime_ms_since(other.fenced_change_record) >= offline_ms
        })
}

/// How long a broker has been fenced. The times are phrases such as `since TIME`.
enum Downtime {
    Down { since: String },
    ShutDown { since: String },
    Starting { since: String },
    Restarting { since: String, down_since: String },
    NeverUnfenced { registered_at: String },
}

impl Downtime {
    fn new(context: &Context<'_>, broker: &Broker) -> Self {
        let fenced_by = broker.fenced_change_record;
        let phase = context.broker_phase(broker);
        let first_record = phase.first_record(broker);
        let since = context.format_since(first_record);

        match phase {
            BrokerPhase::StoppedCleanly => Self::ShutDown { since },
            BrokerPhase::Starting if !context.operations.is_starting(broker.id) => {
                Self::NeverUnfenced { registered_at: context.format_at(first_record) }
            }
            BrokerPhase::Starting if fenced_by == first_record => Self::Starting { since },
            BrokerPhase::Starting => {
                Self::Restarting { since, down_since: context.format_since(fenced_by) }
            }
            _ => Self::Down { since: describe_silent_failure(context, broker).unwrap_or(since) },
        }
    }

    /// What follows the name of the broker. `down` is the word for a fenced one.
    fn describe(&self, down: &str) -> String {
        match self {
            Self::Down { since } => format!("has been {down} {since}"),
            Self::ShutDown { since } => format!("has been shut down {since}"),
            Self::Starting { since } => format!("has been starting {since}"),
            Self::Restarting { since, down_since } => {
                format!("has been starting {since}, and out of service {down_since}")
            }
            Self::NeverUnfenced { registered_at } => {
                format!("registered {registered_at}, but has not finished starting")
            }
        }
    }
}

/// `since at least TIME`, if the broker may have failed while no controller could fence it.
fn describe_silent_failure(context: &Context<'_>, broker: &Broker) -> Option<String> {
    let log = context.log();
    let fencing = log.origin(broker.fenced_change_record).filter(|it| !it.in_snapshot)?;
    Silence::hiding_failure(log, log.origin(broker.registration)?.offset, fencing.offset)?;
    Some(format!("since at least {}", HumanTime(fencing.time)))
}

/// Adds the fix steps, including the case of a lost disk.
fn add_fixes(
    context: &Context<'_>,
    ids: &[i32],
    offline: Option<PartitionName<'_>>,
    offline_count: u64,
    violations: &mut Violations<'_>,
) {
    // Each broker gets the advice that meets what it is waiting for.
    let mut starting = Vec::new();
    let mut running = Vec::new();
    let mut converted = Vec::new();
    let mut stopped = Vec::new();
    for &id in ids {
        if context.operations.broker_in_phase(id, BrokerPhase::Starting).is_some()
            || is_awaiting_registration(context, id)
        {
            starting.push(id);
        } else if context.is_only_controller_now(id) {
            converted.push(id);
        } else if matches!(context.presence(id), Some(Presence::Running { .. })) {
            running.push(id);
        } else if would_lead_from_new_disk(context, id) {
            violations.add_fix(Fix::bring_back([NodeId(id)], BrokerReturn::OnOriginalDisk));
        } else {
            stopped.push(id);
        }
    }
    add_fixes_for_stopped(context, &stopped, offline.is_some(), violations);
    add_fixes_for_starting(context, &starting, violations);
    if !running.is_empty() {
        violations.add_fix(Fix::inspect(format!(
            "look in the server log of {}. The process is running, but is not sending \
             heartbeats: it may be stopping or starting, or unable to reach the controllers",
            join_all_with_noun("broker", &running)
        )));
    }
    add_fixes_for_converted(context, &converted, violations);

    // A broker that is alive has not lost its data.
    if stopped.is_empty() && converted.is_empty() {
        return;
    }
    if let Some(fix) = offline.and_then(|name| lost_data_fix(context, name, offline_count)) {
        violations.add_fix(fix);
    }
}

/// Nodes that were brokers too, and now run only as controllers.
fn add_fixes_for_converted(context: &Context<'_>, ids: &[i32], violations: &mut Violations<'_>) {
    if ids.is_empty() {
        return;
    }
    let brokers = join_all_with_noun("broker", ids);
    let run = if ids.len() == 1 { "runs only as a controller" } else { "run only as controllers" };
    violations.add_note(format!(
        "Node{} {} {run}. Kafka assigns replicas to a broker for as long as it is registered.",
        if ids.len() == 1 { "" } else { "s" },
        join_and(ids)
    ));

    let it = if ids.len() == 1 { "it" } else { "them" };
    let add_role =
        format!("add the broker role to process.roles again for {brokers}, and restart {it}");
    if ids.iter().any(|id| context.broker_partition_counts(*id).is_in_isr_or_elr()) {
        let keep = "Keep that role until the replicas have been reassigned to other brokers";
        return violations.add_fix(Fix::restart(to_node_ids(ids), format!("{add_role}. {keep}")));
    }

    let when = "if that is intended";
    violations.add_fix_when(
        when,
        format!("reassign the replicas on {brokers} with kafka-reassign-partitions.sh"),
    );
    violations.add_fix_per_object(when, |object| match object {
        Id::Broker(id) if ids.contains(id) => unregister_broker_fix(object),
        _ => None,
    });
    violations.add_fix_when("if it is not", Fix::restart(to_node_ids(ids), add_role));
}

fn add_fixes_for_starting(context: &Context<'_>, ids: &[i32], violations: &mut Violations<'_>) {
    let (on_time, stuck): (Vec<i32>, Vec<i32>) = ids.iter().partition(|id| {
        context.operations.is_starting(**id) || is_awaiting_registration(context, **id)
    });
    if !on_time.is_empty() {
        let brokers = join_all_with_noun("broker", &on_time);
        // A startup that fails leaves no record.
        violations.add_fix(Fix::inspect(format!(
            "check the server log of {brokers} to see whether the process is still starting or has \
             exited"
        )));
    }
    if stuck.is_empty() {
        return;
    }

    // Kafka: a broker registers before it loads its logs, and is unfenced afterwards. The metadata
    // log does not show whether the process is still alive.
    let wait = Fix::wait(format!(
        "let {} finish loading the partitions, because a restart would begin that again. Give \
         any health probes more time, and check the latency of the disks",
        join_all_with_noun("broker", &stuck)
    ));
    let mut unseen = stuck;
    unseen.retain(|id| !context.presence(*id).is_some_and(Presence::is_alive));
    if unseen.is_empty() {
        return violations.add_fix(wait);
    }

    let brokers = join_all_with_noun("broker", &unseen);
    let look = format!("look in the server log of {brokers} for how far the startup got");
    violations.add_fix(Fix::inspect(look));
    violations.add_fix_when("if the process is still running", wait);
    let start = Fix::bring_back(unseen.into_iter().map(NodeId), BrokerReturn::AfterFixingError);
    violations.add_fix_when("if it has exited", start);
}

fn add_fixes_for_stopped(
    context: &Context<'_>,
    ids: &[i32],
    has_offline: bool,
    violations: &mut Violations<'_>,
) {
    if ids.is_empty() {
        return;
    }
    let nodes = ids.iter().map(|id| NodeId(*id));
    let voters = context.image().quorum().voter_ids();
    let is_empty_voter =
        |id: NodeId| voters.contains(&id) && context.broker_partition_counts(id.0).replicas == 0;
    if nodes.clone().all(is_empty_voter) && !context.partition_counts_by_broker.is_empty() {
        return add_fixes_for_empty_voters(context, ids, violations);
    }

    let brokers = join_all_with_noun("broker", ids);
    let retired = find_possibly_retired(context, ids);
    let replacements = find_possible_replacements(context, ids);
    let is_reassigning = ids.iter().any(|id| context.broker_partition_counts(*id).reassigning > 0);
    // Without the controllers of most of its nodes, the quorum could not have fenced their brokers.
    let fenced_voters = nodes.clone().filter(|id| voters.contains(id) && !retired.contains(&id.0));
    let may_have_lost_role =
        voters.len() > 1 && fenced_voters.count() > voters.len() / 2 && !has_offline;

    let is_only_step =
        retired.is_empty() && replacements.is_empty() && !is_reassigning && !may_have_lost_role;
    let how = if is_only_step {
        BrokerReturn::InsteadOfReassigning
    } else {
        BrokerReturn::WithExistingData
    };
    violations.add_fix(Fix::bring_back(nodes, how));

    if may_have_lost_role {
        let action = "reassign their replicas to other brokers before you unregister them";
        violations.add_fix_when("if they are only controllers now", action);
    } else if !retired.is_empty() {
        // During an outage that a restart explains, all that matters is to get the broker back.
        if !has_offline || !retired.iter().all(|id| context.operations.is_coming_back(*id)) {
            add_scale_down_fix(context, &retired, violations);
        }
    } else if !replacements.is_empty() && !has_offline {
        let action = format!(
            "reassign the replicas to {} with kafka-reassign-partitions.sh, then unregister \
             {brokers}",
            join_all_with_noun("broker", &replacements)
        );
        violations.add_fix_when("if you are replacing a broker", action);
    }
}

/// Combined nodes that were drained and stopped. Told only to start them, people remove them again.
fn add_fixes_for_empty_voters(context: &Context<'_>, ids: &[i32], violations: &mut Violations<'_>) {
    let nodes = join_all_with_noun("node", ids);
    let (is, it) = if ids.len() == 1 {
        ("is down, but is still a voter", "it")
    } else {
        ("are down, but are still voters", "them")
    };
    let summary = format!("{nodes} {is}");
    violations.set_summary(summary.clone());
    violations.set_summary_if_one(summary);

    let margin = describe_quorum_margin(context, ids);
    violations.add_note(format!("{margin} Draining a broker does not remove it from the quorum."));
    let start = format!(
        "start {nodes} again, and keep {it} running for as long as the quorum includes {it}"
    );
    violations.add_fix(Fix::start(ids.iter().map(|id| NodeId(*id)), start));
}

/// The brokers that were shut down cleanly with their replicas, while others stayed up. That is
/// maintenance, or a scale-down without a reassignment.
fn find_possibly_retired(context: &Context<'_>, down: &[i32]) -> Vec<i32> {
    if context.registered_brokers().all(|broker| broker.fenced) {
        return Vec::new();
    }
    let brokers = down.iter().filter_map(|id| context.image().cluster().brokers().get(id));
    let stopped = brokers.filter(|broker| broker.in_controlled_shutdown).map(|broker| broker.id);
    stopped.filter(|id| context.broker_partition_counts(*id).replicas > 0).collect()
}

/// The brokers without replicas that registered after one with replicas went down. Under a new id,
/// a replacement gets nothing by itself.
fn find_possible_replacements(context: &Context<'_>, down: &[i32]) -> Vec<i32> {
    let offset = |record| Some(context.log().origin(record)?.offset);
    let with_replicas = down.iter().filter(|id| context.broker_partition_counts(**id).replicas > 0);
    let brokers = with_replicas.filter_map(|id| context.image().cluster().brokers().get(id));
    let Some(first_down) = brokers.filter_map(|broker| offset(broker.fenced_change_record)).min()
    else {
        return Vec::new();
    };

    let mut empty = context.empty_brokers();
    empty.retain(|id| context.broker_registration(*id).and_then(offset) > Some(first_down));
    empty
}

fn add_scale_down_fix(context: &Context<'_>, retired: &[i32], violations: &mut Violations<'_>) {
    let names = join_all_with_noun("broker", retired);
    let empty = context.empty_brokers();
    let mut targets = "other brokers".to_owned();
    if !empty.is_empty() {
        targets = join_all_with_noun("broker", &empty);
        violations
            .add_note(format!("The replicas were not reassigned before the shutdown of {names}."));
        add_empty_brokers_fact(context, violations);
    }

    // Stopping a combined node also stops a voter, whether or not it has replicas.
    let voters = context.image().quorum().voter_ids();
    let mut combined = retired.to_vec();
    combined.retain(|id| voters.contains(&NodeId(*id)));

    // The start is a fix of its own, so that the plan can hold it back where it is not safe.
    let mut reassign = format!(
        "wait for {names} to be up again, and then reassign the replicas to {targets} with \
         kafka-reassign-partitions.sh"
    );
    let when = "to scale down";
    if combined.is_empty() {
        violations.add_fix_when(when, reassign);
        let stop = format!("stop and unregister {names} when that has finished");
        let stop = Fix::stop(problem::Downtime::AfterReassignment, to_node_ids(retired), stop);
        return violations.add_fix_when(when, stop);
    }

    reassign += &format!(
        ". Afterwards, keep {} running for as long as the quorum includes {}",
        join_all_with_noun("controller", &combined),
        if combined.len() == 1 { "it" } else { "them" }
    );
    violations.add_fix_when(when, reassign);
}

/// Each group has its coordinator on the leader of one partition of `__consumer_offsets`.
fn add_consumer_groups_fact(context: &Context<'_>, violations: &mut Violations<'_>) {
    let Some(topic) = context.image().topics().by_name("__consumer_offsets") else { return };
    let text = match topic.partitions().iter().filter(|partition| partition.is_offline()).count() {
        0 => return,
        count if count == topic.partitions().len() => {
            "All consumer groups are failing, because __consumer_offsets is offline."
        }
        _ => {
            "Some consumer groups are failing on every topic, because __consumer_offsets is \
             partly offline."
        }
    };
    violations.add_note(text);
}

fn describe_impact(placement: &BrokerPartitionCounts<'_>) -> String {
    let offline =
        placement.first_offline_until_start.map(|name| match placement.offline_until_start {
            1 => format!("{name} is offline"),
            many => format!("{} partitions are offline, including {name}", Thousands(many)),
        });
    let outside_isr = placement.replicas.saturating_sub(placement.in_sync);
    let out_of_sync = (outside_isr > 0).then(|| {
        format!("{} not in the ISR", counted(Thousands(outside_isr), "replica is", "replicas are"))
    });
    let parts: Vec<String> = [offline, out_of_sync].into_iter().flatten().collect();
    if !parts.is_empty() {
        parts.join("; ")
    } else if placement.replicas > 0 {
        "no partition needs it as a leader".to_owned()
    } else {
        "no partition needs it".to_owned()
    }
}
