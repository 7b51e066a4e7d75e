use super::gone_broker::is_gone;
use super::reassigned_partition::stalled_moves;
use crate::activity::stopped_majority;
use crate::audit::{Check, Context, Placement, Rule, Standing, Summary, Violations};
use crate::ids::NodeId;
use crate::image::{Broker, Topic};
use crate::kafka::tools::AdminCommand;
use crate::model::Id;
use crate::problem::{ConsequenceKind, Fix, RuleCode, Severity};
use crate::text::{Thousands, counted, listed};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "broker-down", severity: Severity::Warning },
    title: "Brokers that are down",
    says: Summary::Named("broker", ["is down", "are down"]),
    meaning: "The controllers fenced the broker: it has stopped, or it cannot reach them. Partitions are offline when \
              all their complete replicas are on brokers that are down. The others continue with fewer copies, and \
              refuse producers with acks=all when fewer than min.insync.replicas are left.",
    advice: "Start the brokers with their existing disks. Nothing needs to be reassigned. Do not unregister or format \
             a broker that offline partitions depend on.",
    kafka: "ClusterControlManager, BrokerHeartbeatManager, KIP-966",
    messages: &[],
    check: Check::State(check),
};

/// How long a broker may take to come up: 10 minutes, in milliseconds.
const STARTING: i64 = 600_000;
/// A cluster observed for less than this many milliseconds may still be starting.
const SEEN: i64 = 300_000;
/// The default of broker.session.timeout.ms.
const SESSION: i64 = 9000;

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let brokers = context.image().cluster().brokers().values();
    // Restarts are routine only as long as they leave a quorum.
    let has_quorum = stopped_majority(context.image()).is_none();
    let mut expected = true;
    let mut down = Vec::new();
    for broker in brokers.clone().filter(|broker| broker.fenced) {
        let placed = context.placements.get(&broker.id).copied().unwrap_or_default();
        if is_gone(context, broker, &placed) {
            continue;
        }
        let starting = is_starting(context, broker);
        expected &= starting || is_restarting(context, broker, has_quorum);
        down.push((broker, placed, state(context, broker, starting)));
    }
    let is_moving = down.iter().any(|(_, placed, _)| placed.moving > 0);
    let stalled = if is_moving { stalled_moves(context) } else { Vec::new() };
    for (broker, placed, (is, state)) in &down {
        let waits = stalled.first().map(|first| format!(", and the move of {} waits for it", first.name));
        hits.full_headline(format!("broker {} {is}{state}{}", broker.id, waits.unwrap_or_default()));
        hits.add(&Id::Broker(broker.id), broker.fenced_by, format!("{state}; {}", follows(placed)));
    }
    let offline = down.iter().filter_map(|(_, placed, _)| placed.first_offline);
    let offline = offline.min_by_key(|(topic, id)| (topic.name(), *id));
    let all = context.down;
    hits.follows(ConsequenceKind::Offline, all.offline, offline.map(|(topic, id)| format!("{}-{id}", topic.name())));
    hits.short_of_replicas(all);
    // A snapshot in which all brokers are fenced could show either an outage or a start.
    let unseen = |broker: &Broker| {
        let origin = context.log().origin(broker.fenced_by);
        origin.is_some_and(|o| o.in_checkpoint && context.age(broker.fenced_by) < SEEN)
    };
    if expected || brokers.clone().all(|broker| broker.fenced && unseen(broker)) {
        hits.weigh(Severity::Info);
    } else if all.offline > 0 || all.read_only > 0 {
        hits.weigh(Severity::Error);
    }
    let ids: Vec<i32> = down.iter().map(|(broker, ..)| broker.id).collect();
    steps(context, &ids, offline, hits);
    if let Some(first) = stalled.first() {
        hits.follows(ConsequenceKind::Group("moves that wait"), stalled.len() as u64, Some(first.name.clone()));
        // A cancel covers all partitions of a file, so one that is refused matters most.
        hits.fix(stalled.iter().find(|stalled| !stalled.can_cancel).unwrap_or(first).way_out());
    }
}

/// Returns a leading verb, if needed, and a phrase saying since when the broker has been unavailable.
fn state(context: &Context<'_>, broker: &Broker, starting: bool) -> (&'static str, String) {
    let by = broker.fenced_by;
    // A newly registered broker is fenced until it has caught up.
    let has_registered = context.image().records().broker(by).is_some()
        && context.log().origin(by).is_some_and(|origin| !origin.in_checkpoint);
    match (starting, has_registered) {
        (true, _) => ("is ", format!("starting {}", context.since(by))),
        (false, true) => ("", format!("has not come up since it registered {}", context.at(by))),
        (false, false) => ("is ", format!("down {}", context.since(by))),
    }
}

/// Adds the fix steps, including the case of a lost disk.
fn steps(context: &Context<'_>, ids: &[i32], offline: Option<(&Topic, i32)>, hits: &mut Violations<'_>) {
    let (brokers, disks) = match ids {
        [_] => ("broker", "its disk"),
        _ => ("brokers", "their disks"),
    };
    let overtaken = ids.iter().filter_map(|id| Some((*id, context.placements.get(id)?)));
    let (behind, placed): (Vec<i32>, Vec<&Placement<'_>>) =
        overtaken.filter(|(_, placed)| placed.overtaken > 0).unzip();
    if let Some((topic, id)) = placed.first().and_then(|placed| placed.first_overtaken) {
        let is_same = |(other, number): (&Topic, i32)| (other.id(), number) == (topic.id(), id);
        let is_one = placed.iter().all(|placed| placed.overtaken == 1 && placed.first_overtaken.is_some_and(is_same));
        let which = if is_one { format!("{}-{id}", topic.name()) } else { "the recovering partitions".to_owned() };
        let brokers = if behind.len() == 1 { "broker" } else { "brokers" };
        hits.fix(Fix::new(format!("first back up {which} on {brokers} {}", listed(&behind))));
    }
    let start = Fix::new(format!("start {brokers} {} with {disks}; nothing needs to be reassigned", listed(ids)));
    hits.fix(start.starting(ids.iter().map(|id| NodeId(*id))));
    let Some((topic, id)) = offline else { return };
    let Some(partition) = topic.partition(id) else { return };
    let name = topic.name();
    let view = context.image().partition(partition);
    let alive = view.replicas.iter().any(|id| context.brokers.standing(id) == Standing::Active);
    // With several ELR members, other complete replicas are down as well.
    let is_only_one = view.elr.len() < 2;
    let when = if is_only_one { "if a disk is lost" } else { "if all disks are lost" };
    let fix = if alive {
        let election = context.command(AdminCommand::ElectUnclean(name.to_string(), id));
        Fix::new("elect another replica, which loses any records it lacks").command(election)
    } else if partition.replica_count() > 1 {
        Fix::new(format!(
            "start the other replicas of {name}-{id} first: one of them can lead, without the records that it lacks"
        ))
    } else {
        Fix::new(format!("the records of {name}-{id} are lost: there is no other replica"))
    };
    hits.fix(fix.when(when));
}

/// Whether the broker registered recently and has not been unfenced yet.
pub(in crate::audit) fn is_starting(context: &Context<'_>, broker: &Broker) -> bool {
    let origin = |at| context.log().origin(at);
    let Some(registered) = origin(broker.registration) else {
        return false;
    };
    !registered.in_checkpoint && context.age(broker.registration) < STARTING && {
        let fenced = origin(broker.fenced_by);
        fenced.is_none_or(|fenced| fenced.offset <= registered.offset)
    }
}

/// Whether it was fenced a moment ago as part of a restart, of itself or of the whole cluster.
fn is_restarting(context: &Context<'_>, broker: &Broker, has_quorum: bool) -> bool {
    let cluster = context.image().cluster();
    // A combined node registers as a controller first, and as a broker when its old session has expired.
    let time = |record| context.log().origin(record).map_or(0, |origin| origin.time.0);
    let is_back = cluster.controllers().get(&broker.id).is_some_and(|controller| {
        context.is_recent(controller.registration)
            && time(controller.registration).saturating_sub(time(broker.registration)) > SESSION
    });
    let mut up = cluster.brokers().values().filter(|other| !other.fenced).peekable();
    // After a cold start its old session may expire when the others are already back.
    let epoch = |broker: &Broker| context.log().origin(broker.registration).map(|origin| origin.epoch);
    let all_restarted = up.peek().is_some()
        && up.all(|other| {
            context.came_up_after(
                other.id,
                if epoch(other) > epoch(broker) { broker.registration } else { broker.fenced_by },
            )
        });
    context.age(broker.fenced_by) < SEEN && (broker.in_controlled_shutdown && has_quorum || is_back || all_restarted)
}

/// Describes the effect of the broker's absence on partitions.
fn follows(placed: &Placement<'_>) -> String {
    let offline = placed.first_offline.map(|(topic, id)| {
        let name = format!("{}-{id}", topic.name());
        match placed.offline {
            1 => format!("{name} is offline"),
            many => format!("{} partitions are offline, the first is {name}", Thousands(many)),
        }
    });
    let out_of_sync =
        (placed.out_of_sync > 0).then(|| format!("{} out of sync", counted(placed.out_of_sync, "replica", "replicas")));
    let parts: Vec<String> = [offline, out_of_sync].into_iter().flatten().collect();
    if parts.is_empty() { "no partition needs it".to_owned() } else { parts.join("; ") }
}
