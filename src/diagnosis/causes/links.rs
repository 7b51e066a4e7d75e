//! Which problem follows from which. A symptom is shown under its cause, and needs no action of its
//! own.

use crate::base::problem::{
    CausedBy, Code, Consequence, ConsequenceKind, DefectSpecialCase, Defects, Problem, Severity,
};
use crate::diagnosis::causes::cause::{Cause, Scope};
use crate::diagnosis::findings::Symptom;
use crate::diagnosis::rules::Property;
use std::collections::HashSet;
use std::ffi::OsStr;

/// Causes, their symptoms, and when one follows from the other. An empty list stands for any code.
type CausalLink = (&'static [Code], &'static [Code], fn(&Cause, &Cause) -> bool);

/// For the causes that rules and readers find. A finding says in its own file what it explains.
const CAUSAL_LINKS: &[CausalLink] = {
    use Code::*;
    &[
        // Between rules.
        (
            &[Code::SERVER_PROPERTIES, Code::LOST_MAJORITY, Code::LEADER_WITHOUT_FOLLOWERS],
            &[Code::FAILED_ELECTIONS],
            |cause, _| cause.needs_action(),
        ),
        (
            &[Code::BROKER_DOWN, Code::UNREGISTERED_BROKER],
            &[Code::UNAVAILABLE_PARTITION],
            leads_symptom_partitions,
        ),
        (
            &[Code::RECOVERING_PARTITION],
            &[Code::UNDER_REPLICATED_PARTITION],
            covers_symptom_objects,
        ),
        (
            &[Code::FAILED_DIRECTORY, Code::REMOVED_DIRECTORY],
            &[Code::UNDER_REPLICATED_PARTITION, Code::OFFLINE_PARTITION],
            covers_symptom_objects,
        ),
        (&[Code::STALLED_VOTER], &[Code::FREQUENT_ELECTIONS], always),
        (&[Code::MISSING_INTER_BROKER_USER], &[Code::UNDER_REPLICATED_PARTITION], always),
        (
            &[Code::MISSING_INTER_BROKER_USER],
            &[Code::MISSING_BOOTSTRAP_USER],
            covers_symptom_objects,
        ),
        (&[Code::UNDER_MIN_ISR], &[Code::UNDER_REPLICATED_PARTITION], |cause, _| {
            cause.problem.find_consequence(ConsequenceKind::ReplicasBelowMinIsr).is_none()
        }),
        // Between files, log directories and the state.
        // That some nodes have less than others hardly matters if none has it all.
        (&[MissingLogEnd], &[RecordsAtRisk], |cause, symptom| {
            let is_on_more_nodes =
                covers_symptom_nodes(cause, symptom) && cause.nodes.len() > symptom.nodes.len();
            let last_lost = |one: &Cause| one.problem.lost_offsets().map(|(_, last)| last);
            is_error(cause) && (is_on_more_nodes || last_lost(cause) > last_lost(symptom))
        }),
        // A snapshot that ends inside a batch is one fault, and the missing footer is what matters.
        (&[NoFooter], &[TruncatedBatch], |cause, symptom| {
            cause.problem.location.file == symptom.problem.location.file
                && covers_symptom_nodes(cause, symptom)
        }),
        (
            &[Code::FAILED_DIRECTORY, Code::REMOVED_DIRECTORY],
            &[UnregisteredDirectory],
            |_, symptom| symptom.problem.caused_by.is_some(),
        ),
        (
            &[SnapshotDiffersFromLog],
            &[SnapshotsDisagree, Code::UNREGISTERED_BROKER, Code::ORPHAN_TOPIC_CONFIG],
            |cause, _| cause.problem.special_case != Some(DefectSpecialCase::InUnusedSnapshot),
        ),
        // The rule names a faulty node only if that broker is fenced, and all its nodes are alike.
        (&[Code::STATIC_VOTERS], &[Code::BROKER_DOWN], |cause, symptom| {
            !cause.problem.faulty_nodes.is_empty()
                && symptom.problem.subjects.count <= cause.nodes.len() as u64
        }),
        (&[MisplacedLogDir], &[UnexpectedDirectory], covers_symptom_nodes),
        (&[], &[MissingReplica], |cause, symptom| {
            cause.loses_records() && has_directories_of_other_topics(cause, symptom)
        }),
        (&[Code::ELR_WITHOUT_FEATURE], &[PrematureRecordVersion], |cause, _| is_error(cause)),
        (&[Code::OTHER_DISTRIBUTION], &[UnknownRecordType, UnknownTag], |_, symptom| {
            !symptom.needs_action()
        }),
        (&[], &[OrphanDirectory], |cause, symptom| {
            cause.loses_records() && covers_symptom_nodes(cause, symptom)
        }),
    ]
};

/// The kinds of consequence under which a cause counts the partitions of another rule.
const CONSEQUENCE_CODES: [(ConsequenceKind, Code); 4] = [
    (ConsequenceKind::Offline, Code::OFFLINE_PARTITION),
    (ConsequenceKind::UnderMinIsr, Code::UNDER_MIN_ISR),
    (ConsequenceKind::UnderReplicated, Code::UNDER_REPLICATED_PARTITION),
    (ConsequenceKind::LeaderDown, Code::UNAVAILABLE_PARTITION),
];

impl Consequence {
    /// The rule that would report these partitions if they had no known cause.
    pub fn code(&self) -> Option<Code> {
        CONSEQUENCE_CODES.iter().find(|(kind, _)| *kind == self.kind).map(|(_, code)| *code)
    }
}

impl ConsequenceKind {
    /// What is the matter with the subjects of a rule, if it is one of these kinds.
    pub(crate) fn reported_by(rule: Code) -> Option<Self> {
        CONSEQUENCE_CODES.iter().find(|(_, code)| *code == rule).map(|(kind, _)| *kind)
    }
}

fn always(_: &Cause, _: &Cause) -> bool {
    true
}

fn is_error(cause: &Cause) -> bool {
    cause.problem.severity == Severity::Error
}

fn covers_symptom_nodes(cause: &Cause, symptom: &Cause) -> bool {
    symptom.nodes.iter().all(|node| cause.nodes.contains(node))
}

/// Whether the brokers of the cause lead all partitions of the symptom.
fn leads_symptom_partitions(cause: &Cause, symptom: &Cause) -> bool {
    let led =
        cause.problem.find_consequence(ConsequenceKind::LeaderDown).map(|led| led.partition_count);
    led == Some(symptom.problem.subjects.count)
}

/// Whether each replica that the symptom misses is there, with a topic ID that the metadata lacks.
fn has_directories_of_other_topics(cause: &Cause, symptom: &Cause) -> bool {
    let Some(replicas) = symptom.incomplete_replicas() else { return false };
    let orphans = cause.symptoms.iter().filter(|it| it.code == Code::OrphanDirectory);
    let names: HashSet<_> =
        orphans.filter_map(|it| it.location.file.as_deref()?.file_name()).collect();
    covers_symptom_nodes(cause, symptom)
        && replicas.partitions.iter().all(|it| names.contains(OsStr::new(&it.name())))
}

fn covers_symptom_objects(cause: &Cause, symptom: &Cause) -> bool {
    let all = &cause.problem.subjects;
    let some = &symptom.problem.subjects;
    some.count <= all.count
        && some.listed.iter().all(|it| all.listed.iter().any(|one| one.tree_path == it.tree_path))
}

fn link_applies(
    (causes, symptoms, condition): &CausalLink,
    cause: &Cause,
    symptom: &Cause,
) -> bool {
    let has = |codes: &[Code], one: &Cause| codes.is_empty() || codes.contains(&one.problem.code);
    has(causes, cause) && has(symptoms, symptom) && condition(cause, symptom)
}

fn follows_from(symptom: &Cause, cause: &Cause) -> bool {
    // The heading and the exit status are those of the cause, so a warning would hide an error.
    let hides_error = cause.problem.severity == Severity::Warning && is_error(symptom);
    if hides_error {
        return false;
    }

    let is_on_same_nodes = covers_symptom_nodes(cause, symptom);
    let candidate = Symptom { cause: symptom, code: symptom.problem.code, is_on_same_nodes };
    cause.finding().is_some_and(|finding| finding.explains(&candidate))
        || CAUSAL_LINKS.iter().any(|link| link_applies(link, cause, symptom))
}

/// Moves problems under causes that were found by another check.
pub(crate) fn move_symptoms_under_causes(mut causes: Vec<Cause>) -> Vec<Cause> {
    // The loop runs backwards, so each symptom goes before those that it has moved so far.
    let mut own_counts: Vec<usize> = causes.iter().map(|cause| cause.symptoms.len()).collect();
    for index in (0..causes.len()).rev() {
        let symptom = &causes[index];
        let found = causes.iter().enumerate().position(|(other, cause)| {
            // `demote_rule_symptoms` has done the problems of the state among each other.
            let are_both_of_state = cause.scope == Scope::State && symptom.scope == Scope::State;
            other != index && !are_both_of_state && follows_from(symptom, cause)
        });
        let Some(found) = found else { continue };

        let position = own_counts[found];
        own_counts.remove(index);
        let mut symptom = causes.remove(index);
        let found = if found > index { found - 1 } else { found };
        // The reason why a broker is down must not hide the partitions that wait for it.
        if symptom.problem.code == Code::BROKER_DOWN {
            causes[found].problem.consequences.append(&mut symptom.problem.consequences);
        }
        let problems = symptom.into_problems();
        causes[found].symptoms.splice(position..position, problems);
    }
    causes
}

/// Turns the problems of rules into notes if they follow from another rule, or from one of the
/// log's `defects`. This needs no other evidence, so it also applies where only the rules run.
pub(crate) fn demote_rule_symptoms(problems: Vec<Problem>, defects: &Defects) -> Vec<Problem> {
    let mut all: Vec<Cause> =
        problems.into_iter().map(|problem| Cause::new(problem, Scope::State, [])).collect();
    for link in CAUSAL_LINKS {
        for index in 0..all.len() {
            let mut symptom = all.remove(index);
            let mut causes = all.iter().filter(|cause| cause.problem.caused_by.is_none());
            if symptom.problem.caused_by.is_none()
                && let Some(Cause { problem: cause, .. }) =
                    causes.find(|cause| link_applies(link, cause, &symptom))
            {
                demote_to_symptom(&mut symptom.problem, CausedBy::defect(cause));
            }
            all.insert(index, symptom);
        }
    }
    let mut problems: Vec<Problem> = all.into_iter().map(|cause| cause.problem).collect();
    let missing_end = defects
        .stored()
        .iter()
        .find(|defect| defect.code == Code::MissingLogEnd && defect.lost.is_some());
    for problem in &mut problems {
        if let Some(end) = missing_end
            && problem.code.has(Property::Transient)
        {
            let explanation = "this may have changed in the missing records";
            demote_to_symptom(problem, CausedBy::new(end.location.clone(), explanation));
        }
        // No release writes such a record at this level, so it does not reflect a controller's
        // decision.
        let subjects = &problem.subjects;
        let mut early =
            defects.stored().iter().filter(|defect| defect.code == Code::PrematureRecordVersion);
        let early = early.find(|defect| {
            subjects.are_all_listed()
                && subjects.listed.iter().all(|it| it.location == defect.location)
        });
        if let Some(defect) = early
            && problem.severity == Severity::Warning
        {
            demote_to_symptom(problem, CausedBy::defect(defect));
        }
    }
    problems
}

fn demote_to_symptom(problem: &mut Problem, cause: CausedBy) {
    problem.severity = Severity::Info;
    problem.caused_by = Some(cause);
}
