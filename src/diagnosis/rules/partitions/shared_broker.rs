//! The one broker that several under-replicated partitions have in common. While all brokers are
//! up, that is the place to look.

use crate::diagnosis::rules::framework::*;
use crate::model::nodes::only_broker_address;

/// What all the partitions that violate a rule share.
struct Shared {
    leader: Option<i32>,
    /// The brokers that are missing from every ISR.
    lagging: Vec<i32>,
    has_in_sync_follower: bool,
}

/// Names the broker in the summary and in a fix, if the partitions of a rule share exactly one
/// lagging follower, or else their leader.
pub(super) fn name_shared_broker(context: &Context<'_>, violations: &mut Violations<'_>) {
    let are_all_up = context.registered_brokers().all(|it| it.state() == BrokerState::Active);
    if !are_all_up || violations.first_ids().len() < 2 {
        return;
    }
    let Some(shared) = find_shared(context, violations.rule) else { return };

    if context.log().segments().is_empty() {
        violations.add_fix(Fix::inspect(
            "audit the whole metadata directory first. This is normal for a moment after a \
             restart, and a snapshot does not show how long it has lasted",
        ));
    }
    match (shared.lagging.as_slice(), shared.leader) {
        (&[follower], leader) => name_follower(follower, leader, violations),
        (_, Some(leader)) => name_leader(context, leader, &shared, violations),
        _ => {}
    }
}

fn name_follower(follower: i32, leader: Option<i32>, violations: &mut Violations<'_>) {
    // With a common leader too, either of the two may be at fault.
    let leaders = leader.map_or("the leaders".to_owned(), |id| format!("broker {id}"));
    violations.set_summary_ending(format!(", with broker {follower} lagging behind {leaders}"));
    if leader.is_none() {
        violations.set_faulty_nodes(&[follower]);
    }
    violations.add_fix(Fix::inspect(format!(
        "look in the server log of broker {follower} for why it is not fetching from {leaders}. \
         Either it cannot connect, or its disk or network cannot keep up"
    )));
}

fn name_leader(
    context: &Context<'_>,
    leader: i32,
    shared: &Shared,
    violations: &mut Violations<'_>,
) {
    violations.set_summary_ending(format!(", with followers lagging behind broker {leader}"));
    violations.set_faulty_nodes(&[leader]);

    let address = only_broker_address(context.image(), leader);
    let address = address.as_deref().unwrap_or("its advertised address");
    let mut fix =
        format!("check that the other brokers can connect to broker {leader} at {address}");
    if !shared.has_in_sync_follower {
        fix += ". Keep it running, because it has the only in-sync replica of these partitions";
    }
    violations.add_fix(Fix::inspect(fix));
}

/// `None` if they share nothing, or if any of them lacks no replica.
fn find_shared(context: &Context<'_>, rule: &Rule) -> Option<Shared> {
    let Check::Partitions { is_violated, .. } = rule.check else { return None };

    let mut found: Option<Shared> = None;
    for topic in context.image().topics().iter() {
        let min_isr = context.min_isr.topic_override(topic);
        for state in topic.partitions() {
            let partition = PartitionContext::new(context, topic, state, min_isr);
            if !is_violated(&partition) {
                continue;
            }

            let leader = state.leader().0;
            let lagging: Vec<i32> = partition.out_of_sync_replicas().sorted_unstable().collect();
            let shared = found.get_or_insert_with(|| Shared {
                leader: Some(leader),
                lagging: lagging.clone(),
                has_in_sync_follower: false,
            });
            shared.leader = shared.leader.filter(|id| *id == leader);
            shared.lagging.retain(|id| lagging.binary_search(id).is_ok());
            shared.has_in_sync_follower |= state.isr_count() > 1;

            if lagging.is_empty() || (shared.leader.is_none() && shared.lagging.is_empty()) {
                return None;
            }
        }
    }
    found
}
