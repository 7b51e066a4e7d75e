//! Ranks events, so that a long list can fold those that matter least.

use crate::base::problem::Severity;
use crate::base::text::{DAY_MS, Thousands, counted};
use crate::diff::{Action, RiskCode, rate_lone_acl, rate_lone_config, rate_lone_quota};
use crate::history::{ClusterEvent, ClusterEventKind, ClusterHistory, PointInTime, TopicChange};
use crate::kafka::codes::ConfigResourceType;
use crate::model::Id;
use crate::model::access::Acl;
use foldhash::{HashMap, HashSet};
use std::collections::BTreeMap;

/// What exists for longer may have been relied on, so its removal matters.
pub(crate) const MAX_SHORT_LIFE_MS: i64 = DAY_MS;
/// In a longer list, the less important events are folded.
const MAX_UNFOLDED_EVENTS: usize = 50;

pub(crate) type RankedEvent<'a> = (Importance, &'a ClusterEvent);

/// How much a reader would miss an event, the most first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Importance {
    /// Its row in a report is marked as a failure or a high risk, so it must stay in sight.
    Marked,
    /// A failure, an event of a node, or a change that `diff` may rate as a high risk.
    High,
    /// Any other change that somebody made.
    Ordinary,
    /// Leaders or ISRs changed, and no client failed.
    Routine,
    /// It is about an object that came and went, as in a test run.
    ShortLived,
}

/// Tells the [`Importance`] of the events of one history. It needs no state.
#[derive(Debug, Default)]
pub(crate) struct EventRanking {
    short_lived: HashSet<(Id, PointInTime)>,
}

impl EventRanking {
    pub(crate) fn new(history: &ClusterHistory) -> Self {
        Self { short_lived: find_short_lived(&history.expanded_events()) }
    }

    pub(crate) fn rank<'a>(&self, events: &'a [ClusterEvent]) -> Vec<RankedEvent<'a>> {
        events.iter().map(|event| (self.importance(event), event)).collect()
    }

    /// Whether it is never folded, however long the history is.
    pub(crate) fn is_important(&self, event: &ClusterEvent) -> bool {
        self.importance(event) <= Importance::High
    }

    pub(crate) fn importance(&self, event: &ClusterEvent) -> Importance {
        if event.severity() == Some(Severity::Error) || event.is_uncertain {
            return Importance::High;
        }
        if let Some((id, action)) = changed_object(event) {
            if self.short_lived.contains(&(id.clone(), event.start)) {
                return Importance::ShortLived;
            }
            return importance_of_change(&id, action, isolated_risk(event));
        }

        match &event.kind {
            ClusterEventKind::Group => {
                let members = event.children.iter().map(|member| self.importance(member));
                members.min().unwrap_or(Importance::High)
            }
            ClusterEventKind::OtherPartitionChanges if event.effects.changes_replicas() => {
                Importance::Ordinary
            }
            ClusterEventKind::OtherPartitionChanges => Importance::Routine,
            _ => Importance::High,
        }
    }
}

/// Splits events into those that are listed, each by itself, and the runs that are folded.
pub(crate) fn split_into_folds<'s, 'a>(
    events: &'s [RankedEvent<'a>],
) -> Vec<&'s [RankedEvent<'a>]> {
    let Some(least_listed) = least_listed_importance(events) else { return Vec::new() };
    events.chunk_by(|(a, _), (b, _)| *a > least_listed && *b > least_listed).collect()
}

/// Events of one importance are all listed or all folded. The most important are always listed.
fn least_listed_importance(events: &[RankedEvent<'_>]) -> Option<Importance> {
    let mut counts: BTreeMap<Importance, usize> = BTreeMap::new();
    for (importance, _) in events {
        *counts.entry(*importance).or_default() += 1;
    }

    let mut least = None;
    let mut listed = 0;
    for (importance, count) in counts {
        listed += count;
        if least.is_some() && listed > MAX_UNFOLDED_EVENTS {
            break;
        }
        least = Some(importance);
    }
    least
}

/// `11 other changes and 312 routine events`, or `312 events of short-lived objects`.
pub(crate) fn describe_fold(events: &[RankedEvent<'_>]) -> String {
    if events.iter().all(|(_, event)| event.is_uncertain) {
        let removals: usize = events.iter().map(|(_, event)| event.children.len().max(1)).sum();
        return format!("{} removals by ID that may be unrelated", Thousands(removals as u64));
    }

    let count = |wanted| events.iter().filter(|(importance, _)| *importance == wanted).count();
    if count(Importance::ShortLived) == events.len() {
        return format!("{} events of short-lived objects", Thousands(events.len() as u64));
    }

    let changes = count(Importance::Ordinary) as u64;
    let routine = events.len() as u64 - changes;
    let mut parts = Vec::new();
    if changes > 0 {
        parts.push(counted(Thousands(changes), "other change", "other changes"));
    }
    if routine > 0 {
        parts.push(counted(Thousands(routine), "routine event", "routine events"));
    }
    parts.join(" and ")
}

fn importance_of_change(id: &Id, action: Action, risk: Option<RiskCode>) -> Importance {
    match id {
        _ if may_do_harm(risk) => Importance::High,
        // Only the whole state would tell whether this locks a client out.
        Id::Acl(_) | Id::Scram(..) if action == Action::Removed => Importance::High,
        Id::Acl(_) | Id::Scram(..) | Id::Token(_) => Importance::Ordinary,
        Id::Topic(_) | Id::Config(..) | Id::Quota(..) => Importance::Ordinary,
        _ => Importance::High,
    }
}

/// Whether a change with this isolated risk may be a high one, as a DENY that locks a client out.
fn may_do_harm(risk: Option<RiskCode>) -> bool {
    risk.is_some_and(|risk| risk.is_high() || risk == RiskCode::AclNarrowed)
}

/// Whether the events of an ACL, whose period has been read, are [`Importance::ShortLived`].
pub(crate) fn is_short_lived_acl(acl: &Acl) -> bool {
    let Some((since, until)) = acl.period.since.zip(acl.period.until) else { return false };
    since.is_exact
        && until.time.millis_since(since.time) <= MAX_SHORT_LIFE_MS
        && !may_do_harm(rate_lone_acl(acl))
}

/// What an event did to a topic, or to an object such as a config or an ACL.
pub(crate) fn changed_object(event: &ClusterEvent) -> Option<(Id, Action)> {
    match &event.kind {
        ClusterEventKind::Topic { change, id, .. } => {
            let action = match change {
                TopicChange::Created => Action::Added,
                TopicChange::Deleted => Action::Removed,
                TopicChange::Migrated | TopicChange::PartitionsAdded => Action::Changed,
            };
            Some((Id::Topic(*id), action))
        }
        // What is copied from ZooKeeper is older than its record.
        ClusterEventKind::OtherObject(update) if update.is_migrated => {
            Some((update.id.clone(), Action::Changed))
        }
        ClusterEventKind::OtherObject(update) => Some((update.id.clone(), update.action)),
        _ => None,
    }
}

/// The worst risk that an event may have, as far as it shows that by itself.
fn isolated_risk(event: &ClusterEvent) -> Option<RiskCode> {
    match &event.kind {
        ClusterEventKind::Topic { change: TopicChange::Deleted, .. } => {
            Some(RiskCode::TopicRemoved)
        }
        ClusterEventKind::OtherObject(update) => {
            let values = [update.before.as_ref(), update.after.as_ref()];
            match &update.id {
                // A copy of what ZooKeeper had changes no value.
                Id::Config(..) | Id::Quota(..) if update.is_migrated => None,
                Id::Config(resource, key) => {
                    rate_lone_config(ConfigResourceType(resource.kind), key, values)
                }
                Id::Quota(_, key) => rate_lone_quota(key, values),
                _ => update.acl_risk,
            }
        }
        _ => None,
    }
}

/// The changes to objects that were created, and soon removed again.
fn find_short_lived(events: &[&ClusterEvent]) -> HashSet<(Id, PointInTime)> {
    let mut short_lived = HashSet::default();
    // The events of each object since it was created.
    let mut lives: HashMap<Id, Vec<&ClusterEvent>> = HashMap::default();
    let mut topics_by_name = HashMap::default();

    for &event in events {
        let Some((id, action)) = changed_object(event) else { continue };
        // Before the oldest snapshot, a new credential is only known to have been set.
        if action == Action::Added || (action == Action::Set && matches!(id, Id::Scram(..))) {
            lives.insert(id.clone(), Vec::new());
        }
        if let Some(life) = lives.get_mut(&id) {
            life.push(event);
        }

        // The configs of a topic come and go with it.
        if let ClusterEventKind::Topic { name, .. } = &event.kind {
            topics_by_name.insert(name.clone(), id.clone());
        }
        if let Id::Config(resource, _) = &id
            && resource.kind == ConfigResourceType::TOPIC.0
            && let Some(topic) = topics_by_name.get(&resource.name)
            && let Some(life) = lives.get_mut(topic)
        {
            life.push(event);
        }

        if action == Action::Removed
            && let Some(life) = lives.remove(&id)
            && is_short_and_harmless(&id, &life)
        {
            for event in life {
                let Some((id, _)) = changed_object(event) else { continue };
                short_lived.insert((id, event.start));
            }
        }
    }
    short_lived
}

fn is_short_and_harmless(id: &Id, life: &[&ClusterEvent]) -> bool {
    let [creation, .., removal] = life else { return false };
    let created = creation.not_before.unwrap_or(creation.start.time);
    if removal.start.time.millis_since(created) > MAX_SHORT_LIFE_MS {
        return false;
    }

    // A minute of access to all topics, or of a tiny retention, is enough to do harm. What is done
    // to a short-lived topic harms only that topic.
    matches!(id, Id::Topic(_)) || !life.iter().any(|event| may_do_harm(isolated_risk(event)))
}
