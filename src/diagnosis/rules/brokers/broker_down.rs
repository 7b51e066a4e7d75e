use super::stale_broker::is_stale_broker;
use super::stalled_reassignments::find_stalled_reassignments;
use super::stopping_broker::{MIN_OUTAGE_MS, is_shutdown_an_outage, will_stay_offline};
use crate::base::sort::sorted_by_key;
use crate::diagnosis::rules::framework::*;
use crate::kafka::timing::{DEFAULT_SESSION_TIMEOUT_MS, MAX_RESTART_MS};

pub(crate) const RULE: Rule = rule!("broker-down", Severity::Warning, Check::State(check), {
    title: "Brokers that are down",
    summary: SummaryTemplate::WithNames("broker", "{is|are} down"),
    meaning:
        "The controllers have fenced the broker, because it stopped or cannot reach them. A \
         partition goes offline if all of its in-sync replicas are on brokers that are down. The \
         others become under-replicated, and reject writes with acks=all once the ISR is smaller \
         than min.insync.replicas.",
    advice:
        "The brokers need to come back with their existing data. To check whether that is safe, and in \
         which order, run `kraftlens audit` on the log directories of all nodes. If you want to \
         remove a broker, keep it running until its replicas have been reassigned. Do not \
         unregister or format a broker that offline partitions depend on.",
    kafka_references: "ClusterControlManager, BrokerHeartbeatManager, KIP-966",
});

/// How long a broker may take to come up: 10 minutes, in milliseconds.
const MAX_STARTUP_MS: i64 = 600_000;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let brokers = context.registered_brokers();
    // Restarts are routine only as long as they leave a quorum.
    let has_quorum = stopped_voters_if_no_quorum(context.image()).is_none();
    let longest_up = longest_up_by_quorum_epoch(context);
    let mut is_expected = true;
    let mut down = Vec::new();
    for broker in brokers.clone().filter(|broker| broker.fenced) {
        let placement = context.broker_partition_counts(broker.id);
        if is_stale_broker(context, broker, &placement) || context.is_drained(broker) {
            continue;
        }
        let starting = is_starting(context, broker);
        is_expected =
            is_expected && (starting || is_restarting(context, broker, has_quorum, &longest_up));
        down.push((broker, placement, Downtime::new(context, broker, starting)));
    }
    let is_moving = down.iter().any(|(_, placement, _)| placement.reassigning > 0);
    let stalled = if is_moving { find_stalled_reassignments(context) } else { Vec::new() };
    let waits = stalled
        .first()
        .map(|first| format!(", blocking the reassignment of {}", first.partition_name));
    let waits = waits.unwrap_or_default();
    for (broker, placement, downtime) in &down {
        let state = downtime.describe("down");
        violations.set_full_summary_if_one(format!("broker {} {state}{waits}", broker.id));
        if down.len() == 1 {
            let state = downtime.describe("down (fenced)");
            violations.set_standalone_summary(format!("broker {} {state}{waits}", broker.id));
        }
        let detail = format!("it {state}; {}", describe_impact(placement));
        violations.add(Id::Broker(broker.id), broker.fenced_change_record, detail);
    }
    let offline = down.iter().filter_map(|(_, placement, _)| placement.first_offline_until_start);
    let offline = offline.min_by_key(|PartitionName(topic, id)| (topic.name(), *id));
    let all = context.down_broker_impact;
    violations.add_consequence(
        ConsequenceKind::Offline,
        all.offline,
        offline.map(|name| name.to_string()),
    );
    violations.add_isr_consequences(all);
    // Kafka 3.x lets a broker register again while it still leads.
    let starting = down.iter().filter(|(broker, ..)| is_starting(context, broker));
    violations.add_consequence(
        ConsequenceKind::LeaderDown,
        starting.map(|(_, counts, _)| counts.leaderships).sum(),
        None,
    );
    if all.offline > 0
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
        let is_outage = is_outage || will_stay_offline(context);
        violations.set_severity(if is_outage { Severity::Error } else { Severity::Info });
    } else if all.offline > 0 || all.under_min_isr > 0 {
        violations.set_severity(Severity::Error);
    }
    let ids: Vec<i32> = down.iter().map(|(broker, ..)| broker.id).collect();
    if all.offline > 0 {
        add_consumer_groups_fact(context, violations);
    }
    add_fixes(context, &ids, offline, violations);
    if let Some(first) = stalled.first() {
        let kind = ConsequenceKind::Custom("with a stalled reassignment");
        violations.add_consequence(kind, stalled.len() as u64, Some(first.partition_name.clone()));
        // A cancel covers all partitions of a file, so one that is refused matters most.
        violations
            .add_fix(stalled.iter().find(|stalled| !stalled.can_cancel).unwrap_or(first).fix());
    }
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
    Starting { since: String },
    Restarting { down_since: String },
    NeverUnfenced { registered_at: String },
}

impl Downtime {
    fn new(context: &Context<'_>, broker: &Broker, starting: bool) -> Self {
        let fenced_by = broker.fenced_change_record;
        // A newly registered broker is fenced until it has caught up.
        let has_registered = context.image().records().broker_record(fenced_by).is_some()
            && context.log().origin(fenced_by).is_some_and(|origin| !origin.in_snapshot);

        if starting && fenced_by != broker.registration {
            Self::Restarting { down_since: context.format_since(fenced_by) }
        } else if starting {
            Self::Starting { since: context.format_since(fenced_by) }
        } else if has_registered {
            Self::NeverUnfenced { registered_at: context.format_at(fenced_by) }
        } else {
            Self::Down { since: context.format_since(fenced_by) }
        }
    }

    /// What follows the name of the broker. `down` is the word for a fenced one.
    fn describe(&self, down: &str) -> String {
        match self {
            Self::Down { since } => format!("has been {down} {since}"),
            Self::Starting { since } => format!("has been starting {since}"),
            Self::Restarting { down_since } => {
                format!("has been {down} {down_since}, and is starting again")
            }
            Self::NeverUnfenced { registered_at } => {
                format!("registered {registered_at}, but has not finished starting")
            }
        }
    }
}

/// Adds the fix steps, including the case of a lost disk.
fn add_fixes(
    context: &Context<'_>,
    ids: &[i32],
    offline: Option<PartitionName<'_>>,
    violations: &mut Violations<'_>,
) {
    let data = if ids.len() == 1 { "its existing data" } else { "their existing data" };
    let behind: Vec<i32> = ids
        .iter()
        .copied()
        .filter(|id| context.broker_partition_counts(*id).pending_truncations > 0)
        .collect();
    let name = |id: &i32| {
        let placement = context.broker_partition_counts(*id);
        if placement.pending_truncations != 1 {
            return None;
        }
        placement.first_pending_truncation.map(|name| name.to_string())
    };
    if let Some(first) = behind.first().map(name) {
        let is_same_everywhere = behind.iter().all(|id| name(id) == first);
        let which = match first {
            Some(only) if is_same_everywhere => only,
            _ => "the recovering partitions".to_owned(),
        };
        violations
            .add_fix(format!("first back up {which} on {}", join_all_with_noun("broker", &behind)));
    }
    let brokers = join_all_with_noun("broker", ids);
    let retired = find_possibly_retired(context, ids);
    let replacements = find_possible_replacements(context, ids);
    let mut start = format!("start {brokers} with {data}");
    let is_reassigning = ids.iter().any(|id| context.broker_partition_counts(*id).reassigning > 0);
    if retired.is_empty() && replacements.is_empty() && !is_reassigning {
        start.push_str(". No reassignment is needed");
    }
    violations.add_fix(Fix::new(start).with_nodes_to_start(ids.iter().map(|id| NodeId(*id))));

    // The quorum outlived the brokers of most of its nodes, so their controllers still run.
    let voters = context.image().quorum().voter_ids();
    let has_lost_role =
        voters.iter().filter(|voter| ids.contains(&voter.0)).count() > voters.len() / 2;
    if has_lost_role
        && voters.len() > 1
        && offline.is_none()
        && stopped_voters_if_no_quorum(context.image()).is_none()
    {
        let action = "reassign their replicas to other brokers before you unregister them";
        violations.add_fix_when("if they are only controllers now", action);
    } else if !retired.is_empty() {
        add_scale_down_fix(context, &retired, violations);
    } else if !replacements.is_empty() && offline.is_none() {
        let action = format!(
            "reassign the replicas to {} with kafka-reassign-partitions.sh, then unregister \
             {brokers}",
            join_with_noun("broker", &replacements)
        );
        violations.add_fix_when("if you are replacing a broker", action);
    }

    let Some(name @ PartitionName(topic, id)) = offline else { return };
    let Some(partition) = topic.partition(id) else { return };

    let view = context.image().partition_view(partition);
    let alive = view.replicas.iter().any(|id| context.brokers.state(id) == BrokerState::Active);
    // With several ELR members, other complete replicas are down as well.
    let is_only_one = view.elr.len() < 2;
    let when = if is_only_one {
        "if a broker's data is lost"
    } else {
        "if the data of all these brokers is lost"
    };
    let fix = if alive {
        let election = context.admin_command(AdminCommand::ElectUnclean {
            topic: topic.name().to_string(),
            partition: id,
        });
        Fix::new("run an unclean election, which loses any messages that the new leader lacks")
            .command(election)
    } else if partition.replica_count() > 1 {
        Fix::new(format!(
            "start the other replicas of {name} first. One of them can become the leader, but \
             the messages that it lacks would be lost"
        ))
        .with_nodes_to_start(view.replicas.iter().map(NodeId))
    } else {
        let holder = join_with_noun("broker", &view.replicas.iter().collect::<Vec<_>>());
        let fix = Fix::new(format!("restore {name} from a backup, since it has no other replica"));
        Fix { note: Some(format!("{holder} holds the only replica of {name}")), ..fix }
    };
    violations.add_fix(fix.when(when));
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
        targets = join_with_noun("broker", &empty);
        violations.add_fact(
            "shut down",
            format!("The replicas were not reassigned before the shutdown of {names}."),
        );
        add_empty_brokers_fact(context, violations);
    }

    // Stopping a combined node also stops a voter, whether or not it has replicas.
    let voters = context.image().quorum().voter_ids();
    let mut combined = retired.to_vec();
    combined.retain(|id| voters.contains(&NodeId(*id)));
    let last_step = if combined.is_empty() {
        format!("When that has finished, stop and unregister {names}")
    } else {
        format!(
            "Afterwards, keep {} running for as long as the quorum includes {}",
            join_with_noun("controller", &combined),
            if combined.len() == 1 { "it" } else { "them" }
        )
    };
    let action = format!(
        "first start {names}, and reassign the replicas to {targets} with \
         kafka-reassign-partitions.sh. {last_step}"
    );
    violations.add_fix_when("to scale down", action);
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
    violations.add_fact("consumers", text);
}

/// Whether the broker registered recently and has not been unfenced yet.
pub(crate) fn is_starting(context: &Context<'_>, broker: &Broker) -> bool {
    let Some(registered) = context.log().origin(broker.registration) else { return false };
    let is_still_fenced = context
        .log()
        .origin(broker.fenced_change_record)
        .is_none_or(|fenced| fenced.offset <= registered.offset);
    !registered.in_snapshot
        && context.cluster_uptime_ms_since(broker.registration) < MAX_STARTUP_MS
        && is_still_fenced
}

/// For each leader epoch in which running brokers registered, the one that has been up longest. If
/// that one has just restarted, so have the others, and a cluster with many brokers is not searched
/// once for each.
fn longest_up_by_quorum_epoch<'a>(context: &Context<'a>) -> BTreeMap<Option<Epoch>, &'a Broker> {
    let origin = |record| context.log().origin(record);
    let up = sorted_by_key(
        context.registered_brokers().filter(|broker| !broker.fenced).map(|broker| &**broker),
        |broker| {
            (
                context.is_recent(broker.fenced_change_record),
                origin(broker.fenced_change_record).map(|o| o.offset),
            )
        },
    );
    let mut first = BTreeMap::new();
    for broker in up {
        first.entry(origin(broker.registration).map(|o| o.epoch)).or_insert(broker);
    }
    first
}

/// Whether it was fenced a moment ago as part of a restart, of itself or of the whole cluster.
fn is_restarting(
    context: &Context<'_>,
    broker: &Broker,
    has_quorum: bool,
    longest_up: &BTreeMap<Option<Epoch>, &Broker>,
) -> bool {
    let cluster = context.image().cluster();
    // A combined node registers as a controller first, and as a broker when its old session has
    // expired.
    let time = |record| context.log().origin(record).map_or(0, |origin| origin.time.0);
    let is_back = cluster.controllers().get(&broker.id).is_some_and(|controller| {
        context.is_recent(controller.registration)
            && time(controller.registration).saturating_sub(time(broker.registration))
                > DEFAULT_SESSION_TIMEOUT_MS
    });

    // After a cold start its old session may expire when the others are already back.
    let epoch = context.log().origin(broker.registration).map(|origin| origin.epoch);
    let cause = |other_epoch| {
        if other_epoch > epoch { broker.registration } else { broker.fenced_change_record }
    };
    let all_restarted = !longest_up.is_empty()
        && longest_up
            .iter()
            .all(|(epoch, other)| context.was_just_unfenced_after(other.id, cause(*epoch)));
    context.cluster_uptime_ms_since(broker.fenced_change_record) < MAX_RESTART_MS
        && (broker.in_controlled_shutdown && has_quorum || is_back || all_restarted)
}

fn describe_impact(placement: &BrokerPartitionCounts<'_>) -> String {
    let offline =
        placement.first_offline_until_start.map(|name| match placement.offline_until_start {
            1 => format!("{name} is offline"),
            many => format!("{} partitions are offline, including {name}", Thousands(many)),
        });
    let out_of_sync = (placement.online_out_of_sync > 0).then(|| {
        format!(
            "{} not in the ISR",
            counted(placement.online_out_of_sync, "replica is", "replicas are")
        )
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
