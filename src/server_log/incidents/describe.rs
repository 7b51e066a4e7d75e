//! Incidents in words. Names are not escaped.

use super::episodes::{Absence, Blame};
use super::sequels::announces_election;
use super::{Circumstance, Incident};
use crate::base::ids::Timestamp;
use crate::base::problem::Code;
use crate::base::text::{
    BareTime, HumanTime, WallTime, join_and, join_examples, join_with_noun, to_sentence,
};
use crate::diagnosis::rules::security::unmatched_acl_host;
use crate::history::BrokerPhase;
use crate::model::access::Period;
use crate::model::availability::ElectionLoss;
use crate::model::nodes::EventTime;
use crate::server_log::catalog::Condition;
use std::collections::BTreeSet;

/// Whether an incident still matters in the last state.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    NotOver,
    /// It has ended, but one of its subjects is in trouble again.
    TroubleRemains,
    /// Somebody has access now, but the entries do not say who was denied.
    OverForSome,
    Over,
}

impl Ending {
    pub(crate) fn sentence(self) -> &'static str {
        match self {
            Self::NotOver => "It is not over.",
            Self::TroubleRemains => "That has ended, but such requests would still fail.",
            Self::OverForSome => "It is over for the clients that have an ACL now.",
            Self::Over => "It is over.",
        }
    }

    /// The same in a few words.
    pub(crate) fn remark(self) -> &'static str {
        match self {
            Self::NotOver => "not over",
            Self::TroubleRemains => "ended, but such requests would still fail",
            Self::OverForSome => "over for clients with an ACL",
            Self::Over => "over",
        }
    }
}

impl Incident {
    pub(crate) fn condition(&self) -> Condition {
        match self.circumstance {
            Circumstance::BrokerDown(_) | Circumstance::NoController(_) => Condition::NodeDown,
            Circumstance::LeaderDown(_) => Condition::LeaderDown,
            Circumstance::Offline(_) => Condition::Offline,
            Circumstance::UnderMinIsr(_) => Condition::UnderMinIsr,
            Circumstance::UnderReplicated(_) => Condition::UnderReplicated,
            Circumstance::UncleanElection { .. } => Condition::UncleanElection,
            Circumstance::NoTopic { .. } => Condition::NoTopic,
            Circumstance::Denied { .. } => Condition::Denied,
        }
    }

    /// Whether it has not ended, or has lost messages, which its end does not bring back.
    pub(crate) fn is_lasting(&self) -> bool {
        if self.condition() == Condition::UncleanElection {
            return !self.is_return_of_leader();
        }
        self.period.is_current()
    }

    /// Whether the entries only announce that a partition got its last leader back, which Kafka
    /// calls an unclean election after every kill of a broker with the only replica.
    fn is_return_of_leader(&self) -> bool {
        matches!(
            self.circumstance,
            Circumstance::UncleanElection { loss: ElectionLoss::Nothing, .. }
        ) && self.entries.iter().all(|entries| announces_election(&entries.failure))
    }

    /// The problems under which `audit` reports it.
    pub(crate) fn codes(&self) -> Vec<Code> {
        let mut codes = self.condition().codes();
        if !self.unmatched_principals().is_empty() {
            codes.push(unmatched_acl_host::RULE.code());
        }
        codes
    }

    /// The principals whose ACLs would end a denial, but for a host that never matches.
    pub(crate) fn unmatched_principals(&self) -> &[String] {
        match &self.circumstance {
            Circumstance::Denied { unmatched_principals, .. } => unmatched_principals,
            _ => &[],
        }
    }

    /// The brokers that were not up, and caused it.
    pub(crate) fn absences(&self) -> &[Absence] {
        match &self.circumstance {
            Circumstance::BrokerDown(absence) | Circumstance::LeaderDown(absence) => {
                std::slice::from_ref(absence)
            }
            Circumstance::Offline(blame)
            | Circumstance::UnderMinIsr(blame)
            | Circumstance::UnderReplicated(blame) => &blame.absences,
            _ => &[],
        }
    }

    /// What its entries are about: `orders-0`, `node 2`.
    pub(crate) fn subjects(&self) -> BTreeSet<&str> {
        self.entries.iter().flat_map(|it| &it.subjects).map(String::as_str).collect()
    }

    /// Whether no record shows when it began. A broker is fenced only some time after it fails.
    pub(crate) fn has_unknown_start(&self) -> bool {
        matches!(self.circumstance, Circumstance::LeaderDown(it) if it.phase == BrokerPhase::Down)
    }

    /// What happened, and when.
    pub(crate) fn describe(&self) -> String {
        let partitions = join_examples(self.subjects());
        let is_one = self.subjects().len() == 1;
        let when = describe_period(self.period);
        let is_over = self.period.until.is_some();
        let were = match (is_over, is_one) {
            (true, true) => "was",
            (true, false) => "were",
            (false, true) => "has been",
            (false, false) => "have been",
        };
        let noun = if is_one { "Partition" } else { "Partitions" };

        match &self.circumstance {
            Circumstance::BrokerDown(Absence { broker, phase, .. }) => {
                let state = match phase {
                    BrokerPhase::ShuttingDown | BrokerPhase::StoppedCleanly => "shut down",
                    BrokerPhase::Starting => "starting",
                    BrokerPhase::Down | BrokerPhase::Up => "down (fenced)",
                };
                format!("Broker {broker} {were} {state} {when}.")
            }
            Circumstance::NoController(id) => format!(
                "Controller {id} stopped leading, and there was no active controller {when}."
            ),
            Circumstance::LeaderDown(Absence {
                broker, phase: BrokerPhase::Down, start, ..
            }) => {
                format!(
                    "Broker {broker} failed, but stayed the leader of {partitions} until it was \
                     fenced {start}."
                )
            }
            Circumstance::LeaderDown(Absence { broker, start, .. }) => {
                format!("Broker {broker}, the leader of {partitions}, began to shut down {start}.")
            }
            Circumstance::Offline(blame) => {
                format!("{noun} {partitions} {were} offline {when}{}.", blame.describe())
            }
            Circumstance::UnderMinIsr(blame) => format!(
                "{noun} {partitions} {were} rejecting writes with acks=all {when}{}.",
                blame.describe()
            ),
            Circumstance::UnderReplicated(blame) => {
                format!("{noun} {partitions} {were} under-replicated {when}{}.", blame.describe())
            }
            Circumstance::UncleanElection { leader, loss } => {
                describe_election(*leader, *loss, &partitions, self.period)
            }
            Circumstance::NoTopic { name, was_deleted_offline } => {
                describe_missing_topic(name, *was_deleted_offline, self.period)
            }
            Circumstance::Denied { request, denying_acl, unmatched_principals, .. } => {
                let has = if is_over { "" } else { "has " };
                let clause = match denying_acl {
                    Some(id) => format!("ACL {id} {has}denied {request} {when}"),
                    None => format!("no ACL {has}allowed {request} {when}"),
                };
                let mut text = to_sentence(clause.trim_end());
                if !unmatched_principals.is_empty() {
                    let principals = join_and(unmatched_principals);
                    text += &format!(" The ACLs for {principals} have a host that never matches.");
                }
                text
            }
        }
    }

    /// `None` if its end is in a gap, and for a deletion or an election, which do not go on.
    pub(crate) fn ending(&self) -> Option<Ending> {
        let is_for_unknown_client =
            matches!(self.circumstance, Circumstance::Denied { has_principal: false, .. });
        match self.period.until {
            _ if self.is_return_of_leader() => Some(Ending::Over),
            Some(until) if until.after.is_some() => None,
            Some(_) if self.can_still_occur => Some(Ending::TroubleRemains),
            Some(_) if is_for_unknown_client => Some(Ending::OverForSome),
            Some(_) => Some(Ending::Over),
            None if matches!(self.condition(), Condition::NoTopic | Condition::UncleanElection) => {
                None
            }
            None => Some(Ending::NotOver),
        }
    }

    /// The records behind it, each as a clause.
    pub(crate) fn describe_records(&self) -> Vec<String> {
        let mut clauses = Vec::new();
        for Absence { broker, phase, start, .. } in self.absences() {
            let change = match phase {
                BrokerPhase::ShuttingDown | BrokerPhase::StoppedCleanly => "began to shut down",
                BrokerPhase::Starting => "registered",
                BrokerPhase::Down | BrokerPhase::Up => "was fenced",
            };
            clauses.push(format!("broker {broker} {change} {start}"));
        }
        clauses
    }
}

impl Blame {
    /// `, because brokers 3 and 4 went down`, or nothing.
    fn describe(&self) -> String {
        let mut failed = Vec::new();
        let mut stopped = Vec::new();
        let mut starting = Vec::new();
        for absence in &self.absences {
            match absence.phase {
                BrokerPhase::Down | BrokerPhase::Up => failed.push(absence.broker),
                BrokerPhase::ShuttingDown | BrokerPhase::StoppedCleanly => {
                    stopped.push(absence.broker);
                }
                BrokerPhase::Starting => starting.push(absence.broker),
            }
        }

        let mut reasons = Vec::new();
        for (brokers, verb) in [
            (failed, "went down"),
            (stopped, "shut down"),
            (starting, "had not finished starting"),
            (Vec::from_iter(self.lagging.iter().copied()), "fell out of the ISR"),
        ] {
            if !brokers.is_empty() {
                reasons.push(format!("{} {verb}", join_with_noun("broker", &brokers)));
            }
        }
        if reasons.is_empty() { String::new() } else { format!(", because {}", join_and(reasons)) }
    }
}

fn describe_election(leader: i32, loss: ElectionLoss, partitions: &str, period: Period) -> String {
    let when = period.since.map_or_else(String::new, |it| format!(" {it}{}", offset_if_exact(it)));
    match loss {
        // Kafka: PartitionChangeBuilder.canElectLastKnownLeader.
        ElectionLoss::Nothing => format!(
            "Broker {leader}, the last known leader of {partitions}, was elected again{when}, \
             because no replica was left in the ISR or the ELR. Kafka does that regardless of \
             unclean.leader.election.enable. If the broker kept its log directory, only messages \
             that it had not flushed can be lost."
        ),
        ElectionLoss::Unknown => format!(
            "Broker {leader} became the leader of {partitions}{when}, possibly in an unclean \
             election. Any messages that it did not have are lost."
        ),
        ElectionLoss::Possible => format!(
            "Broker {leader} became the leader of {partitions} in an unclean election{when}. Any \
             messages that it did not have are lost."
        ),
    }
}

fn describe_missing_topic(name: &str, was_deleted_offline: bool, period: Period) -> String {
    let Some(deletion) = period.since else {
        return match period.until {
            Some(creation) => {
                format!("Topic {name} did not exist until it was created {creation}.")
            }
            None => format!("Topic {name} does not exist."),
        };
    };

    let mut text = format!("Topic {name} was deleted {deletion}{}", offset_if_exact(deletion));
    if was_deleted_offline {
        text.push_str(" while a partition was offline");
    }
    match period.until {
        Some(creation) => format!("{text}, and created again {creation}."),
        None => format!("{text}."),
    }
}

fn offset_if_exact(time: EventTime) -> String {
    if time.is_exact { format!(" (offset {})", time.offset) } else { String::new() }
}

/// `from A to B`, `since A`, `until B`, or nothing.
fn describe_period(period: Period) -> String {
    if let Some(last_seen) = period.until.and_then(|until| until.after) {
        let since = describe_period(Period { until: None, ..period });
        return format!("{since}, until at least {}", HumanTime(last_seen));
    }
    match (period.since, period.until) {
        (Some(since), Some(until)) if since.is_exact => {
            format!("from {}", describe_span(since.time, until.time))
        }
        (Some(since), Some(until)) => {
            format!("from {} or earlier to {}", HumanTime(since.time), HumanTime(until.time))
        }
        (Some(since), None) if since.is_exact => format!("since {}", HumanTime(since.time)),
        (Some(since), None) => format!("since at least {}", HumanTime(since.time)),
        (None, Some(until)) => format!("until {}", HumanTime(until.time)),
        (None, None) => String::new(),
    }
}

/// `2026-01-01 12:00:00 to 12:00:45 UTC`.
pub(crate) fn describe_span(first: Timestamp, last: Timestamp) -> String {
    let end = HumanTime(last).to_string();
    let days = WallTime::new(first).zip(WallTime::new(last));
    match end.split_once(' ') {
        Some((_, clock)) if days.is_some_and(|(first, last)| first.is_on_day_of(last)) => {
            format!("{} to {clock}", BareTime(first))
        }
        _ => format!("{} to {end}", BareTime(first)),
    }
}
