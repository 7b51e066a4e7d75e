//! Runs the whole pipeline on paths, and extracts the parts of the assessment that tests compare.

use crate::plan::backup_first::assert_backup_comes_first;
use crate::plan::starts::assert_starts_are_guarded;
use crate::plan::stops::assert_stops_are_sound;
use crate::support::copy_dir;
use kraftlens::internal::base::problem::{FixAction, Problem, Severity};
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::evidence::{Cluster, Evidence, NodeIndex, collect};
use kraftlens::internal::log::{Log, LogOptions, ServerProperties};
use kraftlens::internal::plan::{Action, Assessment, FileEdit, assess};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// All nodes in these paths, each of which must be readable.
pub(crate) fn evidence(paths: &[PathBuf], configs: &[ServerProperties]) -> Evidence {
    let evidence = collect(paths, configs, &LogOptions::default());
    assert!(evidence.read_errors.is_empty(), "{paths:?}: {:?}", evidence.read_errors);
    evidence
}

/// Assesses each cluster.
pub(crate) fn assess_all(evidence: Evidence, options: &DiagnoseOptions) -> Vec<Assessment> {
    let mut answers = Vec::new();
    for cluster in evidence.clusters {
        let answer = assess(cluster, options, &()).unwrap();
        assert_shared_texts_are_true(&answer);
        assert_backup_comes_first(&answer);
        assert_stops_are_sound(&answer);
        assert_starts_are_guarded(&answer);
        for cause in &answer.diagnosis.causes {
            cause.problems().for_each(assert_drastic_advice_has_condition);
        }
        answers.push(answer);
    }
    answers
}

/// The planner guards the steps that stop or change a node by their type, and cannot read text.
pub(crate) fn assert_drastic_advice_has_condition(problem: &Problem) {
    for fix in problem.fixes.iter().filter(|fix| fix.when.is_none()) {
        if let FixAction::Manual(text) = &fix.action {
            assert!(!is_drastic_without_condition(text), "{}: {text}", problem.code);
        }
    }
}

/// Whether a text says to stop, format or delete, with no condition in that sentence or before it.
pub(crate) fn is_drastic_without_condition(text: &str) -> bool {
    const VERBS: [&str; 5] = ["stop", "format", "reformat", "delete", "wipe"];
    const CONDITIONS: [&str; 5] = ["if", "unless", "once", "when", "while"];
    for sentence in text.to_lowercase().replace('\n', " ").split(". ") {
        let words = Vec::from_iter(sentence.split(' '));
        if words.iter().any(|word| CONDITIONS.contains(word)) {
            return false;
        }
        if has_imperative(sentence, &VERBS) {
            return true;
        }
    }
    false
}

/// Whether a lowercase sentence has one of these verbs as an instruction.
pub(crate) fn has_imperative(sentence: &str, verbs: &[&str]) -> bool {
    // An imperative begins a clause, and whatever follows "do not" is forbidden.
    let mut begins_clause = true;
    for word in sentence.split(' ').take_while(|word| *word != "not") {
        if begins_clause && verbs.contains(&word.trim_end_matches([',', '.'])) {
            return true;
        }
        begins_clause =
            word.ends_with([',', ';', ':']) || ["and", "or", "then", "first"].contains(&word);
    }
    false
}

/// A cause that several nodes share has the text of the first. So a fingerprint must have every
/// fact that the text depends on.
fn assert_shared_texts_are_true(answer: &Assessment) {
    for cause in &answer.diagnosis.causes {
        for repetition in cause.repetitions() {
            let code = repetition.code;
            assert_eq!(text_of(repetition), text_of(&cause.problem), "the fingerprint of {code}");
        }
    }
}

/// All that `audit` says about a problem, apart from its place.
fn text_of(problem: &Problem) -> Vec<String> {
    let mut texts = vec![problem.summary.clone()];
    texts.extend(problem.kafka_behavior.clone());
    texts.extend(problem.notes.iter().map(|note| note.text().to_owned()));
    texts.extend(problem.fixes.iter().map(|fix| fix.text()));
    if problem.has_itemized_subjects() {
        texts.extend(problem.subjects.listed.iter().map(|subject| subject.description.clone()));
    }
    texts
}

/// Assesses the only cluster.
#[track_caller]
pub(crate) fn assess_only(evidence: Evidence, options: &DiagnoseOptions) -> Assessment {
    let paths = |cluster: &Cluster| {
        cluster.nodes.iter().map(|node| node.path().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(
        evidence.clusters.len(),
        1,
        "{:?}",
        evidence.clusters.iter().map(paths).collect::<Vec<_>>()
    );
    assess_all(evidence, options).remove(0)
}

#[track_caller]
pub(crate) fn assess_paths(paths: &[PathBuf]) -> Assessment {
    assess_only(evidence(paths, &[]), &DiagnoseOptions::default())
}

#[track_caller]
pub(crate) fn assess_path(path: &Path) -> Assessment {
    assess_paths(&[path.to_owned()])
}

/// Assesses a log alone, without its log directories.
pub(crate) fn assess_log(log: Arc<Log>) -> Assessment {
    assess_only(Evidence::from_log(log, None), &DiagnoseOptions::default())
}

/// Assesses a modified copy of a directory, then deletes the copy.
#[track_caller]
pub(crate) fn assess_changed(from: &Path, change: impl FnOnce(&Path)) -> Assessment {
    let temp = tempfile::tempdir().unwrap();
    let copy = temp.path().join("copy");
    copy_dir(from, &copy);
    change(&copy);
    assess_path(&copy)
}

/// The errors and warnings that are not symptoms of another problem, in reported order.
pub(crate) fn alarms(answer: &Assessment) -> Vec<(Severity, &'static str)> {
    answer
        .diagnosis
        .actionable_causes()
        .map(|cause| (cause.problem.severity, cause.problem.code.as_str()))
        .collect()
}

/// The codes of [`alarms`].
pub(crate) fn codes(answer: &Assessment) -> Vec<&'static str> {
    alarms(answer).into_iter().map(|(_, code)| code).collect()
}

/// The first problem with this code, whether a cause or a symptom.
pub(crate) fn find<'a>(answer: &'a Assessment, code: &str) -> Option<&'a Problem> {
    answer
        .diagnosis
        .causes
        .iter()
        .flat_map(|cause| cause.problems())
        .find(|problem| problem.code.as_str() == code)
}

/// The first cause's finding of a kind: `finding!(answer, EmptyVoter)`.
macro_rules! finding {
    ($answer:expr, $kind:ident) => {{
        use kraftlens::internal::diagnosis::findings::Finding;
        let mut all = $answer.diagnosis.causes.iter().filter_map(|cause| cause.finding());
        let found = all.find_map(|it| if let Finding::$kind(it) = it { Some(it) } else { None });
        found.unwrap_or_else(|| {
            panic!("no {}: {}", stringify!($kind), $crate::assessed::describe(&$answer))
        })
    }};
}
pub(crate) use finding;

/// The node ids of some nodes, with -1 for a copy that has none.
pub(crate) fn ids(cluster: &Cluster, nodes: &[NodeIndex]) -> Vec<i32> {
    nodes.iter().map(|&node| cluster.nodes[node].id().map_or(-1, |id| id.0)).collect()
}

/// The node ids of each step that starts nodes, whatever its condition.
pub(crate) fn starts(answer: &Assessment) -> Vec<Vec<i32>> {
    let started = answer.plan.steps.iter().filter_map(|step| match &step.action {
        Action::Start { nodes } => Some(ids(&answer.cluster, nodes)),
        _ => None,
    });
    started.collect()
}

/// The changes to files, each with its node's id.
pub(crate) fn edits(answer: &Assessment) -> Vec<(i32, &FileEdit)> {
    let edits = answer.plan.steps.iter().filter_map(|step| match &step.action {
        Action::Edit { node, edit } => Some((ids(&answer.cluster, &[*node])[0], edit)),
        _ => None,
    });
    edits.collect()
}

/// The problems and the plan, for the message of a failed assertion.
pub(crate) fn describe(answer: &Assessment) -> String {
    let causes = answer.diagnosis.causes.iter().map(|cause| {
        let symptoms: Vec<_> = cause.symptoms.iter().map(|problem| problem.code.as_str()).collect();
        format!(
            "\n  {} {}: {} {symptoms:?}",
            cause.problem.severity, cause.problem.code, cause.problem.summary
        )
    });
    let steps = (0..answer.plan.steps.len())
        .map(|index| format!("\n  - {}", answer.plan.describe_step(index, &answer.cluster)));
    causes
        .chain([format!("\n  {:?} {:?}", answer.plan.safety, answer.plan.loss.offsets)])
        .chain(steps)
        .collect()
}
