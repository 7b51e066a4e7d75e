//! Folds events that belong together into one. The events of one node never change their order.

pub(super) mod overlap;

use crate::base::sort::sort_by_key;
use crate::history::{BrokerChange, ClusterEvent, ClusterEventKind as Kind, Elapsed};
use crate::image::METADATA_VERSION;
use crate::model::{self, Id};
use std::collections::{HashMap, HashSet};

const SECOND_MS: i64 = 1_000;
const MINUTE_MS: i64 = 60 * SECOND_MS;
/// The longest time that a restart takes, and the longest pause within a rolling restart.
const MAX_RESTART_MS: i64 = 30 * MINUTE_MS;
/// Twice the default of `leader.imbalance.check.interval.seconds`, after which leaders return to a
/// restarted broker.
const MAX_LEADER_REBALANCE_DELAY_MS: i64 = 10 * MINUTE_MS;
/// How many events may lie between two that are folded.
const MAX_FOLD_LOOKBACK_EVENTS: usize = 20;

/// Folds `events`, which are in log order, and keeps the selected ones.
///
/// Restarts are found among all events, so that a filter never forms one that did not happen.
/// Groups only save lines, and are made of what is left.
pub(crate) fn fold_and_select(
    events: Vec<ClusterEvent>,
    is_selected: &dyn Fn(&ClusterEvent) -> bool,
) -> Vec<ClusterEvent> {
    let mut selected = Vec::new();
    for event in fold_rolling_restarts(fold_restarts(events)) {
        select(event, is_selected, &mut selected);
    }
    sort_by_key(&mut selected, |event| event.start.offset);
    fold_bursts(fold_same_change_across_nodes(selected))
}

/// A restart stays one event if its beginning and its end are selected, and a rolling restart if
/// all its restarts do. Otherwise the selected parts stand by themselves.
fn select(
    event: ClusterEvent,
    is_selected: &dyn Fn(&ClusterEvent) -> bool,
    selected: &mut Vec<ClusterEvent>,
) {
    if !event.is_aggregate() {
        if is_selected(&event) {
            selected.push(event);
        }
        return;
    }

    let essential_count = count_essential_parts(&event.kind, &event.children);
    let mut parts = Vec::new();
    for child in event.children {
        select(child, is_selected, &mut parts);
    }
    if count_essential_parts(&event.kind, &parts) == essential_count {
        selected.push(aggregate(event.kind, parts));
    } else {
        selected.append(&mut parts);
    }
}

fn count_essential_parts(aggregate: &Kind, parts: &[ClusterEvent]) -> usize {
    use BrokerChange::{ShuttingDown, UpAgain};
    let is_essential = |part: &&ClusterEvent| match aggregate {
        Kind::RollingRestart => matches!(part.kind, Kind::Restart { .. }),
        _ => matches!(part.kind, Kind::Broker(_, ShuttingDown | UpAgain)),
    };
    parts.iter().filter(is_essential).count()
}

/// One event for `children`, which must not be empty.
fn aggregate(kind: Kind, children: Vec<ClusterEvent>) -> ClusterEvent {
    let steps = children.iter().filter(|child| child.kind != Kind::OtherPartitionChanges);
    let last = steps.map(|child| child.end).max();
    let may_begin_earlier = children[0].duration.is_some_and(|first| first.may_begin_earlier);

    let mut folded = ClusterEvent::new(kind, children[0].start);
    for child in children {
        folded.add_child(child);
    }
    folded.duration = last.map(|last| Elapsed {
        may_begin_earlier,
        ..Elapsed::ended(last.millis_since(folded.start))
    });
    folded
}

/// Replaces each list of events, given by ascending indexes, by one event of the given kind.
fn apply_folds(
    events: Vec<ClusterEvent>,
    folds: impl IntoIterator<Item = (Kind, Vec<usize>)>,
) -> Vec<ClusterEvent> {
    let mut slots: Vec<_> = events.into_iter().map(Some).collect();
    for (kind, members) in folds {
        let children: Vec<_> = members.iter().filter_map(|index| slots[*index].take()).collect();
        slots[members[0]] = Some(aggregate(kind, children));
    }
    slots.into_iter().flatten().collect()
}

/// A restart is a controlled shutdown, a new registration and the unfencing. A crash is never
/// hidden in one.
fn fold_restarts(events: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
    use BrokerChange as B;
    let mut in_progress: HashMap<i32, (&ClusterEvent, Vec<usize>)> = HashMap::new();
    let mut restarts = Vec::new();
    for (index, event) in events.iter().enumerate() {
        let Kind::Broker(id, change) = event.kind else { continue };
        // The steps on both sides of a gap may belong to different restarts.
        if event.duration.is_some_and(|lasted| lasted.ends_at_gap) {
            in_progress.remove(&id);
            continue;
        }
        match (change, in_progress.remove(&id)) {
            (B::ShuttingDown, _) => drop(in_progress.insert(id, (event, vec![index]))),
            (B::StoppedCleanly | B::Started, Some((first, mut steps))) => {
                steps.push(index);
                in_progress.insert(id, (first, steps));
            }
            (B::UpAgain, Some((first, mut steps)))
                if event.start.millis_since(first.start) <= MAX_RESTART_MS =>
            {
                steps.push(index);
                restarts.push((Kind::Restart { broker: id }, steps));
            }
            _ => {}
        }
    }
    apply_folds(events, restarts)
}

/// The brokers of a rolling restart, and the ascending indexes of its events.
type RestartGroup = (HashSet<i32>, Vec<usize>);

/// A rolling restart ends with a long pause, or when a broker has its second turn.
fn fold_rolling_restarts(events: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
    let mut rolling_restarts: Vec<RestartGroup> = Vec::new();
    let mut latest: Option<&ClusterEvent> = None;
    for (index, event) in events.iter().enumerate() {
        let is_within =
            |ms| latest.is_some_and(|latest| event.start.millis_since(latest.end) <= ms);
        let is_rebalance = event.effects.only_moves_leaders();
        match (&event.kind, rolling_restarts.last_mut()) {
            (Kind::Restart { broker }, Some((brokers, members)))
                if is_within(MAX_RESTART_MS) && !brokers.contains(broker) =>
            {
                brokers.insert(*broker);
                members.push(index);
            }
            (Kind::Restart { broker }, previous) => {
                let mut next = (HashSet::from([*broker]), vec![index]);
                if let Some(previous) = previous {
                    move_unfinished_restarts(&events, event, previous, &mut next);
                }
                rolling_restarts.push(next);
            }
            (Kind::OtherPartitionChanges, Some((_, members)))
                if is_rebalance && is_within(MAX_LEADER_REBALANCE_DELAY_MS) =>
            {
                members.push(index);
                continue;
            }
            // The roll goes on if a broker fails after its turn.
            (Kind::Broker(id, change), Some((brokers, _)))
                if brokers.contains(id) && *change != BrokerChange::ShuttingDown =>
            {
                continue;
            }
            // What follows any other failure is not shown before it.
            (Kind::Broker(..), _) => {
                latest = None;
                continue;
            }
            _ => continue,
        }
        latest = Some(event);
    }
    rolling_restarts.retain(|(brokers, _)| brokers.len() > 1);
    apply_folds(
        events,
        rolling_restarts.into_iter().map(|(_, members)| (Kind::RollingRestart, members)),
    )
}

/// Restarts that are still going on when a broker has its second turn belong with that one, as when
/// a single restart is followed by that of the whole cluster.
fn move_unfinished_restarts(
    events: &[ClusterEvent],
    first: &ClusterEvent,
    (from_brokers, from_members): &mut RestartGroup,
    (to_brokers, to_members): &mut RestartGroup,
) {
    while let Some(&last) = from_members.last()
        && let Kind::Restart { broker } = events[last].kind
        && events[last].end > first.start
    {
        from_members.pop();
        from_brokers.remove(&broker);
        to_members.insert(0, last);
        to_brokers.insert(broker);
    }
}

/// The node that an event is about. A combined node has one id for both of its roles.
pub(crate) fn node_id(event: &ClusterEvent) -> Option<i32> {
    match event.kind {
        Kind::Broker(id, _) | Kind::Controller(id, _) => Some(id),
        Kind::StaticConfigChange { broker } | Kind::Restart { broker } => Some(broker),
        Kind::Election { leader, .. } => Some(leader.0),
        _ => None,
    }
}

/// Whether the same thing happened to the nodes of both events, close enough in time to share a
/// line.
fn is_same_change_across_nodes(a: &ClusterEvent, b: &ClusterEvent) -> bool {
    let is_close = |ms| {
        b.start.millis_since(a.start) <= ms
            && a.release_change == b.release_change
            && a.effects.is_empty()
            && b.effects.is_empty()
    };
    match (&a.kind, &b.kind) {
        (Kind::Broker(_, change), Kind::Broker(_, other)) => {
            change == other && a.may_be_clean_stop == b.may_be_clean_stop && is_close(SECOND_MS)
        }
        (Kind::Controller(_, change), Kind::Controller(_, other)) => {
            change == other && is_close(SECOND_MS)
        }
        (Kind::StaticConfigChange { .. }, Kind::StaticConfigChange { .. }) => {
            fn setting(key: &ClusterEvent) -> Option<impl PartialEq> {
                let update = key.object_update()?;
                let Id::StaticConfig(_, name) = &update.id else { return None };
                Some((name, &update.before, &update.after))
            }
            is_close(MAX_RESTART_MS)
                && a.children.iter().map(setting).eq(b.children.iter().map(setting))
        }
        _ => false,
    }
}

fn join_group(group: &mut ClusterEvent, event: ClusterEvent) {
    if group.kind != Kind::Group {
        let first = std::mem::replace(group, ClusterEvent::new(Kind::Group, group.start));
        group.is_uncertain = first.is_uncertain;
        group.add_child(first);
    }
    group.add_child(event);
}

/// Folds the same step of several nodes: `brokers 1, 2 and 3 up`.
fn fold_same_change_across_nodes(events: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
    let mut folded: Vec<ClusterEvent> = Vec::new();
    // For each node, the first line that comes after all of its events so far.
    let mut first_joinable_line_by_node: HashMap<i32, usize> = HashMap::new();
    for event in events {
        let first_joinable_line = node_id(&event)
            .map_or(usize::MAX, |id| first_joinable_line_by_node.get(&id).copied().unwrap_or(0));
        let is_same = |old: &ClusterEvent| {
            let last = if old.kind == Kind::Group { old.children.last() } else { Some(old) };
            last.is_some_and(|last| is_same_change_across_nodes(last, &event))
        };
        let mut recent = folded
            .iter()
            .enumerate()
            .skip(first_joinable_line)
            .rev()
            .take(MAX_FOLD_LOOKBACK_EVENTS);
        let line =
            recent.find(|(_, earlier)| is_same(earlier)).map_or(folded.len(), |(line, _)| line);
        first_joinable_line_by_node.extend(
            [&event]
                .into_iter()
                .chain(&event.children)
                .filter_map(node_id)
                .map(|id| (id, line + 1)),
        );
        match folded.get_mut(line) {
            Some(group) => join_group(group, event),
            None => folded.push(event),
        }
    }
    folded
}

/// Whether `b` continues a burst that `a` is part of.
fn continues_burst(a: &ClusterEvent, b: &ClusterEvent) -> bool {
    let is_within = |ms| b.start.millis_since(a.end) <= ms;
    let is_level = |id: &Id| matches!(id, Id::Feature(name) if **name == *METADATA_VERSION);
    match (&a.kind, &b.kind) {
        _ if a.is_uncertain != b.is_uncertain => false,
        (Kind::OtherObject(a), Kind::OtherObject(b)) => {
            a.id.kind() == b.id.kind()
                && a.is_migrated == b.is_migrated
                && !is_level(&a.id)
                && !is_level(&b.id)
                && is_within(SECOND_MS)
        }
        (Kind::Topic { change, .. }, Kind::Topic { change: other, .. }) => {
            change == other && is_within(SECOND_MS)
        }
        (Kind::Election { .. }, Kind::Election { .. }) => is_within(MINUTE_MS),
        (Kind::OtherPartitionChanges, Kind::OtherPartitionChanges) => {
            a.severity() == b.severity() && is_within(MAX_LEADER_REBALANCE_DELAY_MS)
        }
        // A node that keeps restarting.
        (Kind::Broker(..) | Kind::Controller(..), _) => {
            (&a.kind, &a.release_change) == (&b.kind, &b.release_change)
                && a.may_be_clean_stop == b.may_be_clean_stop
        }
        _ => false,
    }
}

fn fold_bursts(events: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
    let bursts: Vec<usize> = events.chunk_by(continues_burst).map(<[_]>::len).collect();
    let mut events = events.into_iter();
    let mut folded = Vec::new();
    for length in bursts {
        let mut burst = events.by_ref().take(length);
        let Some(mut first) = burst.next() else { continue };
        let max_lines = match &first.kind {
            // The first leader of a cluster sets all features at once.
            Kind::OtherObject(update) if update.id.kind() == model::Kind::Feature => 2,
            Kind::Broker(..) | Kind::Controller(..) => 1,
            _ => 5,
        };
        if length > max_lines {
            burst.by_ref().for_each(|event| join_group(&mut first, event));
        }
        folded.push(first);
        folded.extend(burst);
    }
    folded
}
