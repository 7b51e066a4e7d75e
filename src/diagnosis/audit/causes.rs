//! Links rule problems to their causes. An effect is counted under its cause and needs no action of its own.

use super::{BrokerState, Context};
use crate::base::error::Location;
use crate::base::problem::{Code, Consequence, ConsequenceKind, Defects, Problem, Severity};

/// Whether an effect follows from a cause.
type Holds = fn(&Context<'_>, &Problem, &Problem) -> bool;

/// The kinds of consequence under which a cause counts the partitions of another rule.
const SYMPTOMS: [(ConsequenceKind, Code); 4] = [
    (ConsequenceKind::Offline, Code::OFFLINE_PARTITION),
    (ConsequenceKind::TooFewInSync, Code::UNDER_MIN_ISR),
    (ConsequenceKind::OutOfSync, Code::UNDER_REPLICATED_PARTITION),
    (ConsequenceKind::LeaderDown, Code::UNAVAILABLE_PARTITION),
];

/// The code under which a consequence is reported if it has no known cause.
pub(crate) fn symptom_code(kind: ConsequenceKind) -> Option<Code> {
    SYMPTOMS.iter().find(|(own, _)| *own == kind).map(|(_, code)| *code)
}

impl Consequence {
    /// The rule that would report these partitions if they had no known cause.
    pub fn code(&self) -> Option<Code> {
        SYMPTOMS.iter().find(|(kind, _)| *kind == self.kind).map(|(_, code)| *code)
    }
}

/// Effect, cause, and when the one follows from the other.
const LINKS: &[(Code, Code, Holds)] = &[
    (Code::FAILED_ELECTIONS, Code::SERVER_PROPERTIES, |_, _, _| true),
    (Code::FAILED_ELECTIONS, Code::LOST_MAJORITY, |_, _, _| true),
    (Code::FAILED_ELECTIONS, Code::UNFOLLOWED_LEADER, |_, _, _| true),
    (Code::UNAVAILABLE_PARTITION, Code::BROKER_DOWN, is_led_by_starting),
    (Code::UNAVAILABLE_PARTITION, Code::UNREGISTERED_BROKER, is_led_by_nobody),
    (Code::UNDER_REPLICATED_PARTITION, Code::RECOVERING_PARTITION, has_all_of),
    (Code::UNDER_REPLICATED_PARTITION, Code::LOST_DIRECTORY, has_all_of),
    (Code::UNDER_REPLICATED_PARTITION, Code::REMOVED_DIRECTORY, has_all_of),
    (Code::OFFLINE_PARTITION, Code::LOST_DIRECTORY, has_all_of),
    (Code::OFFLINE_PARTITION, Code::REMOVED_DIRECTORY, has_all_of),
    (Code::UNDER_REPLICATED_PARTITION, Code::UNDER_MIN_ISR, |_, _, cause| {
        cause.consequence(ConsequenceKind::TooFewReplicas).is_none()
    }),
];

/// Rules about transient conditions, which are unreliable if the end of the log is missing.
const TRANSIENT: [Code; 6] = [
    Code::BROKER_DOWN,
    Code::OFFLINE_PARTITION,
    Code::UNDER_MIN_ISR,
    Code::UNDER_REPLICATED_PARTITION,
    Code::STUCK_SHUTDOWN,
    Code::FLAPPING_NODE,
];

/// Links each problem to its cause.
pub(crate) fn link(all: &mut [Problem], read: &Defects, context: &Context<'_>) {
    for &(effect, cause, holds) in LINKS {
        let find = |code| all.iter().position(|problem| problem.code == code && problem.because.is_none());
        let (Some(at), Some(by)) = (find(effect), find(cause)) else { continue };
        let (Some(effect), Some(cause)) = (all.get(at), all.get(by)) else { continue };
        if !holds(context, effect, cause) {
            continue;
        }
        let found = effect.affected.as_ref();
        let counted = SYMPTOMS.iter().find(|(_, code)| *code == effect.code).map(|&(kind, _)| Consequence {
            kind,
            partitions: found.map_or(0, |found| found.count),
            first: found.and_then(|found| found.objects.first()).map(|first| first.name.clone()),
        });
        let (place, why) = (cause.location.clone(), cause.summary.clone());
        if let (Some(cause), Some(counted)) = (all.get_mut(by), counted)
            && cause.consequence(counted.kind).is_none()
        {
            cause.consequences.push(counted);
        }
        if let Some(effect) = all.get_mut(at) {
            follows(effect, place, why);
        }
    }
    if let Some(end) = read.stored().iter().find(|problem| problem.code == Code::MissingEnd && problem.lost.is_some()) {
        for problem in all.iter_mut().filter(|problem| TRANSIENT.contains(&problem.code)) {
            follows(problem, end.location.clone(), "this may have changed in the missing records".to_owned());
        }
    }
    // No release writes such a record at this level, so it does not reflect a controller's decision.
    let odd = read.stored().iter().filter(|problem| problem.code == Code::VersionAheadOfLevel);
    for odd in odd {
        let rests = |problem: &&mut Problem| {
            let found = problem.affected.iter().find(|found| found.count == found.objects.len() as u64);
            problem.severity == Severity::Warning
                && found.is_some_and(|found| found.objects.iter().all(|object| object.location == odd.location))
        };
        for problem in all.iter_mut().filter(rests) {
            follows(problem, odd.location.clone(), odd.summary.clone());
        }
    }
}

fn follows(problem: &mut Problem, place: Location, why: String) {
    problem.severity = Severity::Info;
    problem.because = Some((place, why));
}

/// Whether all of these partitions are led by brokers that are not registered.
fn is_led_by_nobody(context: &Context<'_>, effect: &Problem, _: &Problem) -> bool {
    let gone = context.placements.iter().filter(|(id, _)| context.brokers.state(**id) == BrokerState::Unregistered);
    let led = gone.fold(0u64, |all, (_, placed)| all.saturating_add(placed.leads));
    effect.affected.as_ref().is_some_and(|found| found.count == led)
}

/// Whether the cause includes all listed partitions of the effect.
fn has_all_of(_: &Context<'_>, effect: &Problem, cause: &Problem) -> bool {
    let (Some(cause), Some(effect)) = (&cause.affected, &effect.affected) else { return false };
    effect.count <= cause.count
        && effect.objects.iter().all(|object| cause.objects.iter().any(|other| other.path == object.path))
}

/// Whether all of these partitions are led by brokers that have just registered again, as Kafka 3.x allows.
fn is_led_by_starting(context: &Context<'_>, effect: &Problem, _: &Problem) -> bool {
    let brokers = context.image().cluster().brokers().values();
    let starting = brokers.filter(|broker| broker.fenced && crate::diagnosis::rules::is_starting(context, broker));
    let led = starting.filter_map(|broker| context.placements.get(&broker.id)).map(|placed| placed.leads);
    effect.affected.as_ref().map(|found| found.count) == Some(led.fold(0, u64::saturating_add))
}
