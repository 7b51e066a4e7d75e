//! Links rule problems to their causes. An effect is counted under its cause and needs no action of its own.

use super::{Context, Standing};
use crate::error::Place;
use crate::problem::{Code, Consequence, Problem, Problems, Severity};

/// Whether an effect follows from a cause.
type Holds = fn(&Context<'_>, &Problem, &Problem) -> bool;

/// Effect, cause, and the label under which the cause counts its partitions.
const LINKS: &[(&str, &str, Option<&str>, Holds)] = &[
    ("failed-elections", "server-properties", None, |_, _, _| true),
    ("failed-elections", "lost-majority", None, |_, _, _| true),
    ("failed-elections", "unfollowed-leader", None, |_, _, _| true),
    ("unavailable-partition", "broker-down", Some("led by it"), is_led_by_starting),
    ("unavailable-partition", "unregistered-broker", Some("led by it"), is_led_by_nobody),
    ("under-replicated-partition", "recovering-partition", Some("out of sync"), has_all_of),
    ("under-replicated-partition", "lost-directory", Some("out of sync"), has_all_of),
    ("under-replicated-partition", "removed-directory", Some("out of sync"), has_all_of),
    ("offline-partition", "lost-directory", Some("offline"), has_all_of),
    ("offline-partition", "removed-directory", Some("offline"), has_all_of),
    ("under-replicated-partition", "under-min-isr", Some("out of sync"), |_, _, cause| {
        cause.consequences.iter().all(|follows| follows.what != super::rules::FEW_REPLICAS)
    }),
];

/// Rules about transient conditions, which are unreliable if the end of the log is missing.
const PASSING: [&str; 6] = [
    "broker-down",
    "offline-partition",
    "under-min-isr",
    "under-replicated-partition",
    "stuck-shutdown",
    "flapping-node",
];

/// Links each problem to its cause.
pub(super) fn link(all: &mut [Problem], read: &Problems, context: &Context<'_>) {
    for &(effect, cause, what, holds) in LINKS {
        let find = |id: &str| all.iter().position(|problem| problem.code.as_str() == id && problem.because.is_none());
        let (Some(at), Some(by)) = (find(effect), find(cause)) else { continue };
        let (Some(effect), Some(cause)) = (all.get(at), all.get(by)) else { continue };
        if !holds(context, effect, cause) {
            continue;
        }
        let found = effect.evidence.as_ref();
        let counted = what.map(|what| Consequence {
            what,
            partitions: found.map_or(0, |found| found.count),
            first: found.and_then(|found| found.objects.first()).map(|first| first.object.clone()),
        });
        let (place, why) = (cause.place.clone(), cause.summary.clone());
        if let (Some(cause), Some(counted)) = (all.get_mut(by), counted)
            && cause.consequences.iter().all(|known| known.what != counted.what)
        {
            cause.consequences.push(counted);
        }
        if let Some(effect) = all.get_mut(at) {
            follows(effect, place, why);
        }
    }
    if let Some(end) = read.kept().iter().find(|problem| problem.code == Code::MissingEnd && problem.lost.is_some()) {
        for problem in all.iter_mut().filter(|problem| PASSING.contains(&problem.code.as_str())) {
            follows(problem, end.place.clone(), "this may have changed in the missing records".to_owned());
        }
    }
    // No release writes such a record at this level, so it does not reflect a controller's decision.
    let odd = read.kept().iter().filter(|problem| problem.code == Code::VersionAheadOfLevel);
    for odd in odd {
        let rests = |problem: &&mut Problem| {
            let found = problem.evidence.iter().find(|found| found.count == found.objects.len() as u64);
            problem.severity == Severity::Warning
                && found.is_some_and(|found| found.objects.iter().all(|object| object.place == odd.place))
        };
        for problem in all.iter_mut().filter(rests) {
            follows(problem, odd.place.clone(), odd.summary.clone());
        }
    }
}

fn follows(problem: &mut Problem, place: Place, why: String) {
    problem.severity = Severity::Info;
    problem.because = Some((place, why));
}

/// Whether all of these partitions are led by brokers that are not registered.
fn is_led_by_nobody(context: &Context<'_>, effect: &Problem, _: &Problem) -> bool {
    let gone = context.placements.iter().filter(|(id, _)| context.brokers.standing(**id) == Standing::Unregistered);
    let led = gone.fold(0u64, |all, (_, placed)| all.saturating_add(placed.leads));
    effect.evidence.as_ref().is_some_and(|found| found.count == led)
}

/// Whether the cause includes all listed partitions of the effect.
fn has_all_of(_: &Context<'_>, effect: &Problem, cause: &Problem) -> bool {
    let (Some(cause), Some(effect)) = (&cause.evidence, &effect.evidence) else { return false };
    effect.count <= cause.count
        && effect.objects.iter().all(|object| cause.objects.iter().any(|other| other.path == object.path))
}

/// Attributes `unregistered-broker` problems to the snapshot that lacks the brokers.
pub(super) fn lacks_broker(all: &mut [Problem], snapshot: &Problem) {
    for problem in all.iter_mut().filter(|problem| problem.code.as_str() == "unregistered-broker") {
        follows(problem, snapshot.place.clone(), snapshot.summary.clone());
    }
}

/// Whether all of these partitions are led by brokers that have just registered again, as Kafka 3.x allows.
fn is_led_by_starting(context: &Context<'_>, effect: &Problem, _: &Problem) -> bool {
    let brokers = context.image().cluster().brokers().values();
    let starting = brokers.filter(|broker| broker.fenced && super::rules::is_starting(context, broker));
    let led = starting.filter_map(|broker| context.placements.get(&broker.id)).map(|placed| placed.leads);
    effect.evidence.as_ref().map(|found| found.count) == Some(led.fold(0, u64::saturating_add))
}
