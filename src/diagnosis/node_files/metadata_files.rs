//! The problems of one node's metadata files, ranked by what they do to its next start.

use crate::base::problem::{
    CausedBy, Code, DataLoss, Defect, Fix, Note, Problem, Problems, Severity, StartupEffect,
};
use crate::base::sort::sort_by_key;
use crate::base::text::to_sentence;
use crate::diagnosis::DiagnoseOptions;
use crate::evidence::snapshots_and_epochs::{FullReplay, PassedChecks, check_every_record};
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::log::{Log, file_name};
use crate::predict::{NodeStart, QuorumElection, StartupEvent, admin_changes_since};
use crate::source::EntryKind;
use std::cmp::Reverse;

/// Runs all checks of a node's metadata directory. `full_replay` is that from its earliest base.
pub(crate) fn check_files(
    node: &Node,
    start: &NodeStart,
    full_replay: Option<&FullReplay>,
    passed: &PassedChecks,
    options: &DiagnoseOptions,
) -> Problems {
    let mut problems = node.defects().clone();
    if let Some(FullReplay { state, mismatches: Some(mismatches), .. }) = full_replay {
        let mut earlier = state.defects().clone().without(&problems);
        // A controller rewrites only the state that it loads.
        earlier.retain_codes(|code| code != Code::UnrepresentableState);
        problems.extend(earlier);
        problems.extend(mismatches.clone());
    }
    if options.reads_every_record(node) {
        problems.extend(check_every_record(&node.log, passed).without(&problems));
    }
    let obstacles = start.obstacles.iter().map(|obstacle| &obstacle.defect);
    for problem in obstacles.filter(|defect| defect.code == Code::WrongOwner).cloned() {
        problems.retain_stored(|other| {
            other.code != Code::NotPermitted || other.location != problem.location
        });
        problems.push(problem);
    }
    // Repairing such files one by one would only let Kafka start an empty cluster.
    if let Some(missing) = node.log.find_record_loss_defect()
        && has_only_empty_files(&node.log)
    {
        let summary = "every file in the metadata directory is empty".to_owned();
        let fix = Fix::new(
            "find another copy. Nothing can be restored from these files, so do not try to repair \
             them",
        );
        let defect = Defect { summary, kafka_behavior: None, ..missing.clone() }.identified_by(());
        return [Problem::without_advice(defect).fix(fix)].into_iter().collect();
    }

    let mut problems: Problems = problems.into_problems();
    if node.is_loose() {
        problems.update_each(advise_on_single_file);
    }
    problems
}

/// The problem of a damaged archive. It names the first wrong CRC in any node inside, which a cut
/// does not explain.
pub(crate) fn describe_damaged_archive(damage: &Defect, cluster: &Cluster) -> Problem {
    let problem = Problem::from(damage.clone());
    for node in &cluster.nodes {
        let is_inside = node.log.archive_damage().is_some_and(|it| it.location == damage.location);
        let mut defects = node.log.defects().stored().iter();
        if is_inside && let Some(defect) = defects.find(|it| it.code == Code::CrcMismatch) {
            return problem.note(format!(
                "The node's own files may be damaged too: a batch failed its CRC check in {}.",
                defect.location
            ));
        }
    }
    problem
}

/// The general advice is about a node, but a file by itself may be a copy from anywhere.
fn advise_on_single_file(problem: &mut Problem) {
    let is_damage = problem.severity == Severity::Error && problem.lost.is_some();
    if problem.fixes.is_empty() && (is_damage || problem.code == Code::NoFooter) {
        problem.fixes.push(Fix::new(
            "get another copy of this file. If a node uses it, back up that node's log directory \
             and audit it before you start the node",
        ));
    }
}

fn has_only_empty_files(log: &Log) -> bool {
    let entries = log.dir().and_then(|dir| log.storage().entries(dir).ok()).unwrap_or_default();
    let mut files = entries.iter().filter(|entry| entry.kind == EntryKind::File);
    files.clone().any(|entry| entry.path.ends_with("quorum-state"))
        && files.all(|entry| log.storage().size(&entry.path) == Some(0))
}

/// Orders a node's problems, and gives those that affect its start their effect and their final
/// severity.
pub(crate) fn apply_startup_effects(
    problems: &Problems,
    election: &QuorumElection<'_>,
    node: NodeIndex,
) -> Vec<Problem> {
    let mut all = problems.stored().to_vec();
    sort_by_key(&mut all, |problem| Reverse(problem.severity));
    let mut first: Vec<Problem> = Vec::new();
    for event in election.startups[node].harmful_events(problems.stored()) {
        let here = all.iter().enumerate().filter(|(_, problem)| problem.location == event.location);
        let worst = here
            .max_by_key(|(index, problem)| (problem.code.severity(), Reverse(*index)))
            .map(|(index, _)| index);
        let Some(index) =
            worst.or_else(|| all.iter().position(|problem| problem.code == event.code))
        else {
            continue;
        };
        let behavior = match &event.local_description {
            Some(local) if all[index].location == event.location => local,
            _ => &event.description,
        };
        let mut problem =
            all.remove(index).severity(Severity::Error).startup_effect(event.effect, behavior);
        // A topic ID means nothing to a reader, so the first line names the offset instead.
        if problem.code == Code::UnknownTopic
            && let Some(offset) = problem.location.offset
        {
            let record = to_sentence(&problem.summary);
            problem.notes.push(Note::Remark(record));
            problem.summary =
                format!("the record at offset {offset} refers to a topic that does not exist");
            problem = problem.identified_by(offset);
        }
        // The prediction names this node's file, and what it would lose.
        problem.add_identifying_facts(behavior);
        problem.lost = problem.lost.take().or_else(|| event.lost.clone());
        // Of several unfinished snapshots Kafka takes the newest, and the reader the fullest.
        let used = election.cluster.nodes[node].log.snapshot().map(|file| &file.path);
        let is_unfinished = |path| {
            all.iter().any(|other| {
                other.code == Code::NoFooter && other.location.file.as_ref() == Some(path)
            })
        };
        if let Some(path) =
            used.filter(|path| problem.code == Code::NoFooter && is_unfinished(path))
        {
            let keep = format!(
                "Keep {}, which is more complete than the newer snapshot.",
                file_name(path)
            );
            problem.notes.push(Note::Remark(keep));
            problem.add_identifying_facts(path.file_name());
        }
        for other in all.iter_mut().filter(|other| is_symptom_of(other, &problem, event)) {
            other.caused_by = Some(CausedBy::defect(&problem));
        }
        first.push(problem);
    }
    first.extend(all);
    for problem in &mut first {
        downgrade_if_refetchable(problem, election, node);
        let is_truncated = problem.startup_effect == Some(StartupEffect::Truncates)
            && problem.severity == Severity::Error;
        if is_truncated && let Some((from, _)) = problem.lost_offsets() {
            let changes = admin_changes_since(&election.cluster.nodes[node], from, None);
            let objects = Vec::from_iter(changes);
            if !objects.is_empty() {
                problem.add_changes_at_risk(crate::diagnosis::list_objects(&objects));
            }
        }
    }
    first
}

/// Whether `other` is only what the damage of `problem` looks like from further on.
fn is_symptom_of(other: &Problem, problem: &Problem, event: &StartupEvent) -> bool {
    let last = |lost: &Option<DataLoss>| Some(lost.as_ref()?.first_and_last_offset?.1);
    match (problem.code, other.code) {
        (Code::CrcMismatch | Code::NotABatch, Code::NotABatch) => {
            other.location.file == problem.location.file
        }
        (Code::CrcMismatch | Code::NotABatch, Code::MissingLogEnd) => {
            last(&other.lost).is_some_and(|end| Some(end) <= last(&event.lost))
        }
        (Code::NoFooter, Code::NoBaseSnapshot) => true,
        (Code::MisnamedFile, Code::MissingLogEnd) => other
            .suggested_rename
            .as_ref()
            .is_some_and(|(from, _)| Some(from.as_path()) == problem.location.file.as_deref()),
        _ => false,
    }
}

/// Records that a node truncates or lacks are not lost if it can fetch them again.
fn downgrade_if_refetchable(problem: &mut Problem, election: &QuorumElection<'_>, node: NodeIndex) {
    let is_truncated = problem.startup_effect == Some(StartupEffect::Truncates);
    if !is_truncated && problem.code != Code::MissingLogEnd {
        return;
    }
    let cluster = election.cluster;
    let damaged = &election.cluster.nodes[node];
    let last = problem.lost_offsets().map(|(_, last)| last);
    let has_them = |&other: &NodeIndex| {
        let end = election.startups[other].recovered_log_end.1;
        other != node
            && election.has_usable_log(other)
            && last.map_or(!cluster.is_damaged(other), |last| end > last)
    };
    let is_observer = damaged
        .id()
        .is_some_and(|id| !election.voters.ids.is_empty() && !election.voters.ids.contains(&id));
    let is_covered =
        election.voting_nodes().into_iter().filter(has_them).count() >= election.voters.majority();
    if is_truncated && is_observer && (is_covered || !cluster.absent_voters().is_empty())
        || is_covered && !is_truncated
    {
        problem.severity = problem.severity.min(Severity::Warning);
        problem.kafka_behavior =
            Some("Kafka would fetch the missing records from the leader again.".to_owned());
        problem.add_identifying_facts(());
    } else if !is_truncated
        && (is_observer || cluster.absent_voters().iter().any(|id| Some(*id) != damaged.id()))
    {
        problem.add_identifying_facts(());
        let alone = problem.kafka_behavior.take();
        problem.kafka_behavior = alone.map(|alone| {
            format!(
                "Kafka would fetch the records again if the leader has them. Otherwise, {alone}"
            )
        });
    }
}
