//! What the outcome of a start says about the cluster, and about each node.

use crate::base::answer::{Emphasis, Headline};
use crate::base::problem::Code;
use crate::base::text::{Detail, Thousands, counted, says, to_sentence};
use crate::diagnosis::{Diagnosis, MissingProof, NotChecked, Unchecked};
use crate::evidence::{Cluster, NodeIndex};
use crate::plan::Assessment;
use crate::predict::{
    ConditionStatus, Outcome, StartCondition, StartFailure, UnknownReason, Verdict,
};
use itertools::Itertools as _;
use std::fmt;

/// What Kafka would do with a node's files on startup. `Display` gives sentences.
#[derive(PartialEq, Eq)]
pub(crate) enum Startup {
    LoadsAllRecords,
    LoadsWhatIsLeft,
    /// A clause for each thing that would go wrong.
    Mishaps(Vec<String>),
}

impl fmt::Display for Startup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::LoadsAllRecords => f.write_str("Kafka would load all records."),
            Self::LoadsWhatIsLeft => f.write_str("Kafka would load what is left of the metadata."),
            Self::Mishaps(clauses) => {
                f.write_str(&clauses.iter().map(|clause| to_sentence(clause)).join(" "))
            }
        }
    }
}

/// `None` if the files allow no prediction.
pub(crate) fn describe_startup(
    cluster: &Cluster,
    outcome: &Outcome,
    index: NodeIndex,
) -> Option<Startup> {
    // The prediction is for Apache Kafka, which stops at the records of another distribution.
    if cluster.profile(index).distribution.is_some() {
        return None;
    }

    let mishaps = describe_mishaps(outcome, index);
    if !mishaps.is_empty() {
        return Some(Startup::Mishaps(mishaps));
    }
    let node = &cluster.nodes[index];
    if node.log.dir().is_none() || !node.has_records() || node.unmatched_config.is_some() {
        return None;
    }
    if node.log.find_record_loss_defect().is_some() {
        return Some(Startup::LoadsWhatIsLeft);
    }

    Some(Startup::LoadsAllRecords)
}

/// The same, if it holds for every node.
pub(crate) fn describe_shared_startup(cluster: &Cluster, outcome: &Outcome) -> Option<Startup> {
    let mut all = cluster.node_indexes().map(|index| describe_startup(cluster, outcome, index));
    all.all_equal_value().ok()?
}

/// Says what the files show about a start. Unless a proof `is_required`, the exit status says only
/// whether they show anything against it, and so does this line.
///
/// It adds nothing for loose files, on which no node starts, nor if the headline already says not
/// to start.
pub(super) fn add_verdict(
    assessment: &Assessment,
    is_required: bool,
    detail: Detail,
    headline: &mut Headline,
) {
    let Assessment { cluster, diagnosis, .. } = assessment;
    if cluster.one_copy_per_node().is_empty() || assessment.verdict_warning().is_some() {
        return;
    }

    let shows_no_risk = matches!(
        diagnosis.verdict,
        Verdict::Safe(_) | Verdict::Unknown(UnknownReason::AbsentConfigs)
    );
    match diagnosis.verdict {
        _ if shows_no_risk && diagnosis.baselined_count > 0 => headline.push(
            "The baseline may hide a reason not to start. To check, add --require-safe-start.",
            Emphasis::Plain,
        ),
        Verdict::Safe(_) => headline.push(
            "A start is safe: Kafka would keep every message, except those past their retention \
             and those that were still being replicated when a broker stopped.",
            Emphasis::Plain,
        ),
        Verdict::Unknown(_) => {
            headline.push_all(describe_doubt(diagnosis, is_required, detail), Emphasis::Plain);
        }
        Verdict::CannotStart(StartFailure::NodeFails) => {
            headline.push("At least one node would fail to start.", Emphasis::Error);
        }
        Verdict::CannotStart(_) => {
            headline.push("This cluster would fail to start.", Emphasis::Error);
        }
        Verdict::LosesMessages(_)
        | Verdict::LosesMetadata
        | Verdict::UnfinishedRecovery
        | Verdict::ForeignVoter => {
            headline.push("This cluster is not safe to start.", Emphasis::Error);
        }
    }
}

fn describe_doubt(diagnosis: &Diagnosis, is_required: bool, detail: Detail) -> Option<String> {
    let doubt = diagnosis.doubt.as_ref()?;
    if is_required {
        return Some(doubt.explain("Cannot tell whether a start is safe", detail));
    }
    if let Some(risk) = find_precaution(diagnosis) {
        return Some(risk.explain("A start needs a precaution", detail));
    }
    if diagnosis.worst_severity().is_some() || !may_be_started(doubt) {
        return None;
    }

    let mut text = "These files show nothing against a start.".to_owned();
    if let Some(remedy) = &doubt.remedy {
        text += &format!(" To prove it safe, {remedy}.");
    }
    Some(text)
}

fn find_precaution(diagnosis: &Diagnosis) -> Option<&MissingProof> {
    let doubt = diagnosis.doubt.as_ref().filter(|doubt| may_be_started(doubt))?;
    if doubt.reason == UnknownReason::NeedsPrecaution {
        return Some(doubt);
    }
    diagnosis.risk_on_start()
}

/// Backups are not meant to be started, and unchecked data has lines of its own.
fn may_be_started(doubt: &MissingProof) -> bool {
    !matches!(
        doubt.reason,
        UnknownReason::Backups | UnknownReason::SingleFiles | UnknownReason::UncheckedData
    )
}

/// The missing proof of a safe start, for an answer whose first lines do not name it.
pub(super) fn unproven_start(assessment: &Assessment) -> Option<NotChecked> {
    let doubt = assessment.diagnosis.doubt.as_ref().filter(|doubt| may_be_started(doubt))?;
    let mut verdict = Headline::default();
    add_verdict(assessment, false, Detail::Full, &mut verdict);
    let is_named = doubt.remedy.as_ref().is_some_and(|remedy| says(&verdict.text(), remedy))
        || find_precaution(&assessment.diagnosis).is_some()
        || doubt.reason == UnknownReason::Problems;
    if is_named || assessment.cluster.one_copy_per_node().is_empty() {
        return None;
    }
    let phrase = "whether a start is safe (use --require-safe-start)";
    Some(NotChecked::new(Unchecked::Proof(doubt.reason), phrase))
}

/// What a successful startup also depends on, but the files of some node cannot show. Leaves out
/// the files themselves, which the diagnosis already lists if they are missing.
pub(super) fn unchecked_start_conditions(outcome: &Outcome) -> Vec<NotChecked> {
    let mut entries = Vec::new();
    for (condition, kind) in [
        (StartCondition::SpaceAndRights, Unchecked::FileSystem),
        (StartCondition::Release, Unchecked::Release),
    ] {
        if outcome.nodes.iter().any(|start| start.status(condition) == ConditionStatus::NotSeen) {
            entries.push(NotChecked::new(kind, condition.label()));
        }
    }
    entries
}

/// Each is a sentence.
fn describe_mishaps(outcome: &Outcome, index: NodeIndex) -> Vec<String> {
    let start = &outcome.nodes[index];
    let events = start.metadata.events.iter();
    let mut texts: Vec<String> = events.map(|event| event.description.clone()).dedup().collect();
    texts.extend(start.release_caveat.clone());

    let obstacles = start.obstacles.iter();
    let others = obstacles.filter(|obstacle| obstacle.condition != StartCondition::MetadataLog);
    if let Some(worst) = others.min_by_key(|obstacle| (!obstacle.stops_node, obstacle.condition)) {
        let defect = &worst.defect;
        let effect = if defect.code == Code::MisplacedLogDir && defect.startup_effect.is_none() {
            "ignore this directory"
        } else if worst.stops_node {
            "fail to start"
        } else {
            "take a log directory offline"
        };
        texts.push(format!("Kafka would {effect}: {}", defect.summary));
        return texts;
    }

    let incomplete = outcome.incomplete_replicas().filter(|(_, replica)| replica.node == index);
    let (damaged, short): (Vec<_>, Vec<_>) =
        incomplete.partition(|(_, replica)| replica.truncated_at.is_some());
    if let count @ 1.. = damaged.len() as u64 {
        let replicas = counted(Thousands(count), "damaged replica", "damaged replicas");
        texts.push(format!("Kafka would log a warning and truncate {replicas}"));
    }
    if let count @ 1.. = short.len() as u64 {
        let replicas = counted(Thousands(count), "incomplete replica", "incomplete replicas");
        texts.push(format!("Kafka would silently open {replicas}"));
    }
    let lost = outcome.loss.replicas.iter().filter(|replica| replica.node == index);
    if let count @ 1.. = lost.count() as u64 {
        let dirs = counted(Thousands(count), "partition directory", "partition directories");
        texts.push(format!("Kafka would stop using {dirs}"));
    }
    texts
}
