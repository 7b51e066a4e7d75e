//! Describes events and intervals. All texts are unescaped.

use crate::base::text::{HumanTime, Thousands, counted, join_and, join_examples_with_noun};
use crate::diff::{Action, describe_setting_change};
use crate::history::durations::Durations;
use crate::history::events::effects::Effect;
use crate::history::events::fold::node_id;
use crate::history::events::unseen::describe_topic_deletion;
use crate::history::{
    AffectedPartitions, BrokerChange, ClusterEvent, ClusterEventKind as Kind, Elapsed, Interval,
    IntervalKind, PartitionEffects, Reassignment, ReleaseChange, TopicChange,
};
use crate::model::{self, Id};
use std::collections::BTreeSet;

/// A group within this many milliseconds is one operation, and needs only one time.
const MAX_UNMENTIONED_SPREAD_MS: i64 = 5_000;
/// How many names a text lists.
const MAX_LISTED_NAMES: usize = 3;
/// The state of a broker whose orderly stop would have left the same records as a failure.
const STOPPED_OR_DOWN: &str = "stopped or down";

/// The first kept record of an object may only repeat its value.
fn group_verb(events: &[ClusterEvent]) -> &'static str {
    let has = |action| {
        events
            .iter()
            .any(|event| matches!(&event.kind, Kind::OtherObject(it) if it.action == action))
    };
    if !has(Action::Set) {
        "changed"
    } else if has(Action::Removed) {
        "set or removed"
    } else {
        "set"
    }
}

fn replaces_object(event: &ClusterEvent) -> bool {
    matches!(&event.kind, Kind::OtherObject(update) if update.action == Action::Changed)
}

fn format_partition_count(count: u64) -> String {
    counted(Thousands(count), "partition", "partitions")
}

/// `a, b, c and 4 more`, where `count` includes the names.
fn list_with_more(names: &[String], count: usize) -> String {
    match count.saturating_sub(names.len()) {
        0 => join_and(names),
        more => format!("{} and {} more", names.join(", "), Thousands(more as u64)),
    }
}

fn format_brokers<'a>(ids: impl IntoIterator<Item = &'a i32>) -> String {
    join_examples_with_noun("broker", &Vec::from_iter(ids.into_iter().copied().map(i64::from)))
}

/// `broker 2`, `brokers 1 and 3` or `brokers 1-50`.
fn describe_nodes<'a>(role: &str, events: impl IntoIterator<Item = &'a ClusterEvent>) -> String {
    let ids: BTreeSet<i64> = events.into_iter().filter_map(node_id).map(i64::from).collect();
    join_examples_with_noun(role, &Vec::from_iter(ids))
}

impl TopicChange {
    pub(crate) fn describe(self, name: &str, partition_count: u64) -> String {
        let count = format_partition_count(partition_count);
        match self {
            Self::Created => format!("topic {name} created ({count})"),
            Self::Migrated => format!("topic {name} migrated from ZooKeeper ({count})"),
            Self::Deleted => format!("topic {name} deleted ({count})"),
            Self::PartitionsAdded => format!("{count} added to topic {name}"),
        }
    }
}

impl ClusterEvent {
    /// What happened, in a few words: `broker 2 down for 17m`.
    pub(crate) fn title(&self) -> String {
        // A controlled shutdown normally takes seconds.
        let is_shutdown = matches!(self.kind, Kind::Broker(_, BrokerChange::ShuttingDown));
        let shortest = if is_shutdown { 30_000 } else { 1_000 };
        self.title_with_duration(
            self.duration.filter(|elapsed| elapsed.ms >= shortest || elapsed.is_lower_bound()),
        )
    }

    /// The title without a duration: `broker 2 down`.
    pub(crate) fn title_without_duration(&self) -> String {
        self.title_with_duration(None)
    }

    fn title_with_duration(&self, elapsed: Option<Elapsed>) -> String {
        let took = elapsed.map_or_else(String::new, |elapsed| format!(" in {elapsed:#}"));
        match &self.kind {
            Kind::Election { leader, epoch, previous_leader, .. } => {
                let again = if *previous_leader == Some(*leader) { " again" } else { "" };
                let term = elapsed.map_or_else(String::new, |elapsed| format!(" {elapsed}"));
                format!("controller {leader} becomes leader{again} (epoch {epoch}){term}")
            }
            Kind::Broker(..) | Kind::Controller(..) | Kind::StaticConfigChange { .. } => {
                self.node_title(std::slice::from_ref(self), elapsed.map(Durations::from))
            }
            Kind::Topic { change: TopicChange::Deleted, id, .. }
                if self.is_about_nameless_topic() =>
            {
                describe_topic_deletion(*id)
            }
            Kind::Topic { change: TopicChange::Deleted, name, .. } if self.is_object_unseen => {
                format!("topic {name} deleted")
            }
            Kind::Topic { change, id, partition_count, .. } if self.is_about_nameless_topic() => {
                change.describe(&format!("ID {id}"), *partition_count)
            }
            Kind::Topic { change, name, partition_count, .. } => {
                change.describe(name, *partition_count)
            }
            Kind::OtherPartitionChanges => self.effects.describe(self).join("; "),
            Kind::OtherObject(update) => update.description.clone(),
            Kind::MissingOffsets { first, last } => {
                format!("offsets {first}-{last} are missing or damaged")
            }
            Kind::Silence => {
                let length = elapsed.map_or_else(String::new, |elapsed| format!(" {elapsed}"));
                format!("the leader wrote no record{length}")
            }
            Kind::VotersSet(ids) => format!("the voters are now {}", join_and(ids)),
            Kind::Reset(reset) => reset.to_string(),
            Kind::Restart { broker } => format!("broker {broker} restarted{took}"),
            Kind::RollingRestart => {
                let how = if self.is_simultaneous_restart() { "simultaneous" } else { "rolling" };
                format!("{how} restart of {}{took}", describe_nodes("broker", self.restarts()))
            }
            Kind::Group => self.children[0].group_title(self),
        }
    }

    /// When the last member of a group happened, unless that was right after the first.
    fn describe_spread(&self) -> String {
        let last = self.children.last().map_or(self.start, |member| member.start);
        if last.millis_since(self.start) <= MAX_UNMENTIONED_SPREAD_MS {
            return String::new();
        }
        format!(" (the last at {})", HumanTime(last.time))
    }

    /// The restarts of single brokers that a rolling restart consists of.
    fn restarts(&self) -> impl Iterator<Item = &Self> {
        self.children.iter().filter(|child| child.kind != Kind::OtherPartitionChanges)
    }

    fn is_simultaneous_restart(&self) -> bool {
        self.restarts().map(|one| one.start).max() < self.restarts().map(|one| one.end).min()
    }

    fn describe_overlap(&self) -> Option<String> {
        let overlap = self.overlap.as_ref()?;
        if self.is_simultaneous_restart() && overlap.brokers.len() == self.restarts().count() {
            return None;
        }
        Some(format!(
            "{} were down at the same time, {} from {}",
            format_brokers(&overlap.brokers),
            overlap.duration,
            HumanTime(overlap.start.time)
        ))
    }

    /// Describes this event's step as that of all `members`.
    fn node_title(&self, members: &[Self], durations: Option<Durations>) -> String {
        let (role, phrase) = match self.kind {
            Kind::Broker(..) if self.may_be_clean_stop => ("broker", STOPPED_OR_DOWN),
            Kind::Broker(_, change) => ("broker", change.label()),
            Kind::Controller(_, change) => ("controller", change.label()),
            _ => ("broker", "restarted with different static configs"),
        };
        let mut title = format!("{} {phrase}", describe_nodes(role, members));
        let Some(durations) = durations else { return title };
        if matches!(self.kind, Kind::Broker(_, BrokerChange::StartedUncleanly)) {
            title += ", down";
        }
        durations.after(&title)
    }

    /// The title of a `group` of events like this one.
    fn group_title(&self, group: &Self) -> String {
        let count = Thousands(group.children.len() as u64);
        let until = HumanTime(group.end.time);
        let title = match &self.kind {
            Kind::Broker(..) | Kind::Controller(..) | Kind::StaticConfigChange { .. } => {
                let members = &group.children;
                if members.iter().all(|other| node_id(other) == node_id(self)) {
                    let title = self.node_title(members, None);
                    return format!("{title} {count} times, until {until}");
                }
                let each = members.iter().filter_map(|member| member.duration);
                let all = each.map(Durations::from).reduce(Durations::merge);
                self.node_title(
                    members,
                    all.filter(|it| it.longest.ms >= 1000 || it.longest.is_lower_bound()),
                )
            }
            Kind::Election { .. } => {
                let controllers = describe_nodes("controller", &group.children);
                return format!("{count} elections among {controllers}, until {until}");
            }
            Kind::Topic { change: TopicChange::Created, .. } => format!("{count} topics created"),
            Kind::Topic { change: TopicChange::Migrated, .. } => {
                format!("{count} topics migrated from ZooKeeper")
            }
            Kind::Topic { change: TopicChange::Deleted, .. } => format!("{count} topics deleted"),
            Kind::Topic { .. } => format!("partitions added to {count} topics"),
            Kind::OtherObject(update) => {
                let verb = if update.is_migrated {
                    "migrated from ZooKeeper"
                } else {
                    group_verb(&group.children)
                };
                match update.id.kind() {
                    model::Kind::Acl => format!("{count} ACLs {verb}"),
                    // With a new salt, the passwords may well be the same.
                    model::Kind::Scram if group.children.iter().all(replaces_object) => {
                        format!("{count} credentials set again")
                    }
                    model::Kind::Scram => format!("{count} credentials {verb}"),
                    kind => format!("{count} {} {verb}", kind.plural()),
                }
            }
            _ => return format!("partitions changed repeatedly, until {until}"),
        };
        title + &group.describe_spread()
    }

    /// The releases that its nodes changed between, if any did.
    fn find_release_change(&self) -> Option<&ReleaseChange> {
        self.release_change
            .as_ref()
            .or_else(|| self.children.iter().find_map(Self::find_release_change))
    }

    /// What its nodes registered differently. If it is about several, each is named.
    fn describe_registration_changes(&self) -> Vec<String> {
        if node_id(self).is_some() {
            let parts = std::iter::once(self).chain(&self.children);
            let phrases: Vec<&str> =
                parts.flat_map(|it| &it.registration_changes).map(String::as_str).collect();
            return if phrases.is_empty() { Vec::new() } else { vec![phrases.join(", ")] };
        }

        let mut all = Vec::new();
        for child in &self.children {
            let Some(id) = node_id(child) else { continue };
            let role =
                if matches!(child.kind, Kind::Controller(..)) { "controller" } else { "broker" };
            for changes in child.describe_registration_changes() {
                all.push(format!("{changes} on {role} {id}"));
            }
        }
        if all.len() > MAX_LISTED_NAMES {
            let more = all.split_off(MAX_LISTED_NAMES).len();
            all.push(counted(more, "more registration changed", "more registrations changed"));
        }
        all
    }

    /// The first few children, as `describe` names them.
    fn list_first_children(&self, describe: impl Fn(&Self) -> Option<String>) -> Option<String> {
        let names: Vec<String> =
            self.children.iter().take(MAX_LISTED_NAMES).filter_map(describe).collect();
        (!names.is_empty()).then(|| list_with_more(&names, self.children.len()))
    }

    fn describe_settings(&self) -> Option<String> {
        self.list_first_children(|child| {
            let update = child.object_update()?;
            let (Id::Config(_, key) | Id::StaticConfig(_, key)) = &update.id else { return None };
            Some(describe_setting_change(key, update.before.as_ref(), update.after.as_ref()))
        })
    }

    /// Its effects and other particulars, one phrase each: `39 partitions get a new leader`.
    pub(crate) fn details(&self) -> Vec<String> {
        let release = self
            .find_release_change()
            .map(|ReleaseChange { before, after }| format!("Kafka {before} -> {after}"));
        let mut details = Vec::from_iter(release);
        details.extend(self.describe_registration_changes());
        match &self.kind {
            Kind::Election { no_leader_ms, .. } => {
                details.extend(
                    no_leader_ms
                        .map(|ms| format!("the quorum had no leader {}", Durations::up_to(ms))),
                );
            }
            // Internal topics have the same configs everywhere.
            Kind::Topic { change: TopicChange::Created, name, .. } if name.starts_with("__") => {}
            Kind::Topic { change: TopicChange::Deleted, .. } if self.is_about_nameless_topic() => {
                details.push("its name and partitions are not in these files".to_owned());
            }
            Kind::Topic { change: TopicChange::Deleted, .. } if self.is_object_unseen => {}
            // In a gap, it may have got configs before it was deleted.
            Kind::Topic { .. } if self.had_no_configs && self.not_before.is_none() => {
                details.push("it had no configs of its own".to_owned());
            }
            Kind::Topic { .. } | Kind::StaticConfigChange { .. } => {
                details.extend(self.describe_settings())
            }
            Kind::MissingOffsets { .. } => {
                details.push("what happened there is unknown".to_owned())
            }
            Kind::Silence => {
                details.push(format!("availability is unknown until {}", HumanTime(self.end.time)))
            }
            Kind::Restart { .. } | Kind::RollingRestart => {
                details.extend(self.describe_overlap());
                details.extend(self.effects.describe_outages());
                details.extend(self.describe_shared_outages());
                details.extend(self.effects.describe_losses());
                return details;
            }
            Kind::OtherPartitionChanges => return details,
            Kind::Group => details.extend(match self.children.first() {
                Some(first) if matches!(first.kind, Kind::StaticConfigChange { .. }) => {
                    first.describe_settings()
                }
                _ => self.list_first_children(|child| match &child.kind {
                    Kind::Topic { name, .. } => Some(name.to_string()),
                    Kind::OtherObject(update) if update.id.kind() != model::Kind::Acl => {
                        Some(update.id.name(None))
                    }
                    _ => None,
                }),
            }),
            _ => {}
        }
        details.extend(self.effects.describe(self));
        details.extend(self.describe_shared_outages());
        if let Some(time) = self.not_before
            && self.follows_silence
        {
            details.push(format!(
                "it may have stopped or gone down earlier, as the log was silent after {}",
                HumanTime(time)
            ));
        }
        details
    }

    /// `with broker 1 down too, orders-0 was offline for at least 15s`.
    fn describe_shared_outages(&self) -> Option<String> {
        let (effects, brokers) = self.outages_shared_with_others();
        if effects.is_empty() {
            return None;
        }
        let outages = effects.describe_outages().join(", and ");
        if brokers.is_empty() {
            return Some(format!("meanwhile, {outages}"));
        }
        Some(format!("with {} down too, {outages}", format_brokers(&brokers)))
    }

    /// The title and the details on one line.
    pub(crate) fn summary(&self) -> String {
        let mut summary = match self.details() {
            details if details.is_empty() => self.title(),
            details => format!("{}: {}", self.title(), details.join("; ")),
        };
        if self.is_uncertain {
            summary += " (uncertain: known only by ID, so it may be unrelated)";
        }
        match self.not_before {
            Some(time) if !self.follows_silence => {
                format!("{summary} (between {} and {})", HumanTime(time), HumanTime(self.end.time))
            }
            _ => summary,
        }
    }
}

impl PartitionEffects {
    /// One phrase for each effect. `cause` is the event that has them.
    fn describe(&self, cause: &ClusterEvent) -> Vec<String> {
        let mut phrases = Vec::new();
        for (effect, verbs) in [
            (Effect::WentOffline, ["goes offline", "go offline"]),
            (Effect::BackOnline, ["is online again", "are online again"]),
            (
                Effect::RefusedWrites,
                ["refuses writes with acks=all", "refuse writes with acks=all"],
            ),
            (Effect::LeaderChange, ["gets a new leader", "get a new leader"]),
            (Effect::UnknownIsrChange, ["gets a new ISR", "get a new ISR"]),
            (
                Effect::DirectoryMove,
                ["moves to another log directory", "move to another log directory"],
            ),
        ] {
            let Some(phrase) = self.describe_effect(effect, verbs, Some(cause)) else { continue };
            phrases.push(phrase + &self.name_new_leaders(effect, cause).unwrap_or_default());
        }
        phrases.extend(self.describe_losses());
        phrases.extend(self.describe_isr_departures());

        for effect in self.kinds() {
            if let Effect::Replicas(change) = effect {
                phrases.push(format!("{change} for {}", self.describe_partitions(effect).0));
            }
        }
        phrases
    }

    /// ` (broker 2)`, for the effect that says who became leader, if only a few brokers did.
    fn name_new_leaders(&self, effect: Effect, cause: &ClusterEvent) -> Option<String> {
        let leaders = &self.new_leaders;
        let has_both = self.back_online > 0 && self.leader_changes > 0;
        let is_implied = leaders.iter().all(|id| node_id(cause) == Some(*id));
        if leaders.len() > MAX_LISTED_NAMES || is_implied || (has_both && leaders.len() > 1) {
            return None;
        }
        match effect {
            Effect::LeaderChange => Some(format!(" ({})", format_brokers(leaders))),
            Effect::BackOnline => Some(format!(" (led by {})", format_brokers(leaders))),
            _ => None,
        }
    }

    /// What it cost the clients, in the past tense.
    fn describe_outages(&self) -> Vec<String> {
        let offline =
            self.describe_effect(Effect::WentOffline, ["was offline", "were offline"], None);
        let refused =
            self.describe_effect(Effect::RefusedWrites, ["refused writes with acks=all"; 2], None);
        offline.into_iter().chain(refused).collect()
    }

    /// `orders-0 goes offline for 6m`. If the effect has lasted for any partition as long as its
    /// `cause`, which is not over, that time is not repeated.
    fn describe_effect(
        &self,
        effect: Effect,
        [one, many]: [&str; 2],
        cause: Option<&ClusterEvent>,
    ) -> Option<String> {
        if self.count(effect) == 0 {
            return None;
        }
        let (subject, is_one) = self.describe_partitions(effect);
        let text = format!("{subject} {}", if is_one { one } else { many });

        let is_implied = match (self.durations(effect), cause.and_then(|it| it.duration)) {
            (Some(durations), Some(cause)) if cause.is_ongoing => {
                Durations::from(durations.longest).merge(cause.into()).are_alike
            }
            _ => false,
        };
        Some(if is_implied { text } else { self.with_duration(text, effect) })
    }

    /// Adds how long an effect lasted to a statement about it.
    fn with_duration(&self, statement: String, effect: Effect) -> String {
        match self.durations(effect) {
            Some(durations) if self.is_summed(effect) && !durations.longest.is_lower_bound() => {
                durations.after(&statement) + " per outage"
            }
            Some(durations) => durations.after(&statement),
            None => statement,
        }
    }

    /// `broker 12 left the ISR of 4 partitions for 20s`, for each of the first few brokers.
    fn describe_isr_departures(&self) -> Vec<String> {
        let mut brokers = self.lagging_brokers();
        let others = brokers.split_off(brokers.len().min(MAX_LISTED_NAMES));

        let mut phrases = Vec::new();
        for broker in brokers {
            let effect = Effect::LeftIsr(broker);
            let (partitions, _) = self.describe_partitions(effect);
            let statement = format!("broker {broker} left the ISR of {partitions}");
            phrases.push(self.with_duration(statement, effect));
        }
        if !others.is_empty() {
            phrases.push(format!("{} also left an ISR", format_brokers(&others)));
        }
        phrases
    }

    /// The names of a few partitions or the number of many, and whether that is a singular.
    fn describe_partitions(&self, effect: Effect) -> (String, bool) {
        let names = self.names(effect);
        // The parts of an event may count the same partition, which only the names show.
        let are_all_named = self.names_all(effect);
        let count = if are_all_named { names.len() as u64 } else { self.count(effect) };
        let may_be_repeats = effect == Effect::LeaderChange && self.may_repeat_leaders;
        let is_lower_bound = self.lower_bounds.contains(&effect);
        if may_be_repeats || (!are_all_named && self.is_summed(effect)) {
            let bound = if is_lower_bound { "roughly" } else { "up to" };
            return (format!("{bound} {}", format_partition_count(count)), count == 1);
        }
        let least = if is_lower_bound { "at least " } else { "" };
        if let Some(topics) = self.unnamed_topics(effect) {
            let partitions = format!("{least}{}", format_partition_count(count));
            let text = match topics.as_slice() {
                [id] if are_all_named => format!("{partitions} of topic ID {id}"),
                _ => partitions,
            };
            return (text, count == 1);
        }

        // The outages of a rolling restart follow one another.
        let is_outage = matches!(effect, Effect::WentOffline | Effect::RefusedWrites);
        let total = if is_outage && self.is_summed(effect) { "a total of " } else { "" };
        let text = match self.only_topic() {
            _ if are_all_named && names.len() <= MAX_LISTED_NAMES => join_and(&names),
            Some(topic) => format!("{total}{least}{} of {topic}", format_partition_count(count)),
            None => format!("{total}{least}{}", format_partition_count(count)),
        };
        (text, count == 1)
    }

    fn describe_losses(&self) -> Vec<String> {
        let mut phrases = Vec::new();
        if self.unclean_elections > 0 {
            let (partitions, _) = self.describe_partitions(Effect::UncleanElection);
            phrases.push(format!("unclean election in {partitions}, so messages may be lost"));
        }
        phrases.extend(self.describe_effect(
            Effect::DoubtfulElection,
            ["may have had an unclean election"; 2],
            None,
        ));
        let verbs = [
            "likely lost its messages: the log directory of its only in-sync replica was replaced",
            "likely lost their messages: the log directory of their only in-sync replica was replaced",
        ];
        phrases.extend(self.describe_effect(Effect::ReplacedReplica, verbs, None));
        phrases
    }
}

impl Reassignment {
    /// ` from broker 1 to brokers 4 and 5`, or as much of that as applies.
    pub(crate) fn describe_direction(&self) -> String {
        let mut text = String::new();
        if !self.removing.is_empty() {
            text.push_str(&format!(" from {}", format_brokers(&self.removing)));
        }
        if !self.adding.is_empty() {
            text.push_str(&format!(" to {}", format_brokers(&self.adding)));
        }
        text
    }
}

impl AffectedPartitions {
    /// `orders-0, orders-1, orders-2 and 4 more`.
    pub(crate) fn list_names(&self) -> String {
        let first = &self.first_names[..self.first_names.len().min(MAX_LISTED_NAMES)];
        list_with_more(first, self.count as usize)
    }

    /// `orders-3 offline`, or `40 partitions offline (orders and payments)`.
    fn describe(&self, state: &str, is_lower_bound: bool) -> String {
        if self.count <= MAX_LISTED_NAMES as u64 {
            return format!("{} {state}", join_and(&self.first_names));
        }

        let first: Vec<String> =
            self.topics.iter().take(MAX_LISTED_NAMES).map(ToString::to_string).collect();
        let topics = list_with_more(&first, self.topics.len());
        let least = if is_lower_bound { "at least " } else { "" };
        format!("{least}{} {state} ({topics})", format_partition_count(self.count))
    }
}

impl Interval {
    /// How long it lasted, for all of its partitions.
    pub(crate) fn durations(&self) -> Durations {
        // The old leader may have led on after its last record.
        if self.kind == IntervalKind::NoQuorumLeader {
            return Durations::up_to(self.duration().ms);
        }
        let longest = Durations::from(self.duration());
        match self.affected_partitions().and_then(|affected| affected.shortest_ms) {
            Some(ms) => longest.merge(Elapsed::ended(ms).into()),
            None => longest,
        }
    }

    /// What was the case, and for how long.
    pub(crate) fn summary(&self) -> String {
        self.durations().after(&self.title())
    }

    /// What was the case: `broker 2 down`.
    pub(crate) fn title(&self) -> String {
        match &self.kind {
            IntervalKind::QuorumLeader { id: Some(id), epoch } => {
                format!("controller {id} leads (epoch {epoch})")
            }
            IntervalKind::QuorumLeader { id: None, epoch } => {
                format!("an unknown controller leads (epoch {epoch})")
            }
            IntervalKind::NoQuorumLeader => "no leader".to_owned(),
            IntervalKind::Broker { id, .. } if self.may_be_clean_stop => {
                format!("broker {id} {STOPPED_OR_DOWN}")
            }
            IntervalKind::Broker { id, state } => format!("broker {id} {}", state.label()),
            IntervalKind::PartitionsOffline(affected) => {
                affected.describe("offline", self.may_miss_partitions)
            }
            IntervalKind::WritesRefused(affected) => {
                affected.describe("refusing writes with acks=all", self.may_miss_partitions)
            }
            IntervalKind::UnderReplicated { peak_partition_count } => {
                let bound = if self.may_miss_partitions { "at least" } else { "up to" };
                format!(
                    "{bound} {} under-replicated",
                    format_partition_count(*peak_partition_count)
                )
            }
            IntervalKind::Reassignment(reassignment) => {
                let state = if reassignment.is_canceled {
                    "in a canceled reassignment"
                } else {
                    "being reassigned"
                };
                reassignment.partitions.describe(state, self.may_miss_partitions)
                    + &reassignment.describe_direction()
            }
            IntervalKind::ClusterStateUnknown => "unknown state".to_owned(),
        }
    }
}
