//! Brokers that are stopping, restarting, starting or leaving.

use super::Operation;
use crate::base::sort::sorted_by_key;
use crate::diagnosis::rules::framework::*;
use crate::image::Image;
use crate::kafka::timing::DEFAULT_SESSION_TIMEOUT_MS;
use crate::model::availability::LeaderCandidates;

pub(super) fn find(context: &Context<'_>) -> BTreeMap<i32, Operation> {
    // Restarts are routine only as long as they leave a quorum.
    let has_quorum = stopped_voters_if_no_quorum(context.image()).is_none();
    let is_alone = context.registered_brokers().all(|broker| broker.fenced);
    let crashed_leaders = find_crashed_leaders(context.image());
    let mut longest_up = None;

    let mut operations = BTreeMap::new();
    for broker in context.registered_brokers() {
        let id = broker.id;
        let phase = context.broker_phase(broker);
        let in_phase = OperationKind::Broker { id, phase, is_alone };

        let kind = match phase {
            BrokerPhase::Up => continue,
            BrokerPhase::ShuttingDown | BrokerPhase::Starting => in_phase,
            _ if is_drained(context, broker) => OperationKind::BrokerLeaving(id),
            BrokerPhase::StoppedCleanly if has_quorum => in_phase,
            BrokerPhase::Down if crashed_leaders.contains(&id) => continue,
            BrokerPhase::StoppedCleanly | BrokerPhase::Down => {
                let longest_up =
                    longest_up.get_or_insert_with(|| longest_up_by_quorum_epoch(context));
                if !is_controller_back(context, broker)
                    && !are_others_back(context, broker, longest_up)
                {
                    continue;
                }
                in_phase
            }
        };
        if let Some(operation) = Operation::new(kind, phase.first_record(broker), context) {
            operations.insert(id, operation);
        }
    }
    operations
}

/// Whether other brokers have all partitions. A voter is missed even without replicas.
// Kafka: BrokerHeartbeatManager.calculateNextBrokerState skips the controlled shutdown of a broker
// that leads nothing, so its records are the same whether it was stopped or killed.
fn is_drained(context: &Context<'_>, broker: &Broker) -> bool {
    let counts = &context.partition_counts_by_broker;
    let is_voter = context.image().quorum().voter_ids().contains(&NodeId(broker.id));
    !counts.is_empty()
        && !counts.contains_key(&broker.id)
        && (!is_voter || context.is_only_controller_now(broker.id))
}

/// The brokers that could lead an offline partition, for those partitions that show no sign of a
/// restart: none of these brokers had a controlled shutdown, and none has registered again.
pub(in crate::diagnosis::rule_runner) fn find_crashed_leaders(image: &Image) -> BTreeSet<i32> {
    let mut leaders = BTreeSet::new();
    if image.topics().partition_counts().offline == 0 {
        return leaders;
    }

    let mut crashed = BTreeSet::new();
    for broker in image.cluster().brokers().values() {
        // A snapshot does not show whether a fenced broker has registered again.
        if BrokerPhase::if_known(broker, image) == Some(BrokerPhase::Down)
            && image.records().is_logged(broker.fenced_change_record)
            && find_later_controller_registration(image, broker).is_none()
        {
            crashed.insert(broker.id);
        }
    }
    if crashed.is_empty() {
        return leaders;
    }

    let is_elr_enabled = image.features().level(ELR_VERSION) > 0;
    let partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    for partition in partitions.filter(|partition| partition.is_offline()) {
        let view = image.partition_view(partition);
        let candidates = LeaderCandidates::new(&view, is_elr_enabled, |_| false);
        let mut could_lead = candidates.electable_once_active;
        could_lead.extend(candidates.last_known_leader);
        if could_lead.is_empty() {
            could_lead.extend(view.replicas.iter());
        }

        if could_lead.iter().all(|id| crashed.contains(id)) {
            leaders.extend(could_lead);
        }
    }
    leaders
}

fn is_controller_back(context: &Context<'_>, broker: &Broker) -> bool {
    let registration = find_later_controller_registration(context.image(), broker);
    registration.is_some_and(|record| context.is_recent(record))
}

/// A combined node registers as a controller first, and as a broker when its old session has
/// expired.
fn find_later_controller_registration(image: &Image, broker: &Broker) -> Option<RecordRef> {
    let controller = image.cluster().controllers().get(&broker.id)?;
    let time = |record| image.log().origin(record).map_or(0, |origin| origin.time.0);
    let delay_ms = time(controller.registration).saturating_sub(time(broker.registration));
    if delay_ms > DEFAULT_SESSION_TIMEOUT_MS { Some(controller.registration) } else { None }
}

/// After a cold start, a broker's old session may expire when the others are already back.
fn are_others_back(
    context: &Context<'_>,
    broker: &Broker,
    longest_up: &BTreeMap<Option<Epoch>, &Broker>,
) -> bool {
    let epoch = context.log().origin(broker.registration).map(|origin| origin.epoch);
    let cause = |other_epoch| {
        if other_epoch > epoch { broker.registration } else { broker.fenced_change_record }
    };
    !longest_up.is_empty()
        && longest_up
            .iter()
            .all(|(epoch, other)| context.was_just_unfenced_after(other.id, cause(*epoch)))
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
