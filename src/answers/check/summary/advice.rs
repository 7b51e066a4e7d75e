//! What `info` says to do about a cluster.

use crate::answers::check::describe_agreement;
use crate::base::problem::Fix;
use crate::base::text::{Detail, Thousands, join_and, join_with_noun, to_sentence};
use crate::diagnosis::Situation;
use crate::history::shutdown::StopKind;
use crate::image::State;
use crate::plan::{Assessment, Condition};
use crate::query::tree::metadata_version_name;
use std::collections::BTreeSet;
use std::sync::Arc;

/// One of the fixes of a cause, and its condition.
pub(crate) type ShownFix<'a> = (&'a Fix, Option<Condition>);

/// What to do about the worst problem, or what happens next if there is none.
pub(crate) struct Advice<'a> {
    /// It stands below the headline.
    pub line: Option<String>,
    pub steps: AdvisedSteps<'a>,
}

/// The steps that are not in the line of advice.
pub(crate) enum AdvisedSteps<'a> {
    None,
    /// The plan, with the fixes for the causes that have these indexes.
    Plan {
        causes: BTreeSet<usize>,
    },
    /// Further fixes for the worst problem. `has_backup` counts those in the line too.
    Fixes {
        fixes: Vec<ShownFix<'a>>,
        has_backup: bool,
    },
}

impl<'a> Advice<'a> {
    pub(crate) fn new(assessment: &'a Assessment, detail: Detail) -> Self {
        let Assessment { diagnosis, plan, .. } = assessment;
        if diagnosis.worst_severity().is_none() {
            let line = describe_what_happens_next(assessment, detail);
            return Self { line, steps: AdvisedSteps::None };
        }
        if plan.has_only_advice_steps() {
            return Self::of_worst_problem(assessment, detail);
        }

        // Without the fixes for the other errors on the nodes, the steps would lead to a start that
        // fails.
        let is_shown = |index: &usize| *index == 0 || diagnosis.causes[*index].is_error_on_disk();
        let causes = (0..diagnosis.causes.len()).filter(is_shown).collect();
        Self { line: assessment.plan_summary(), steps: AdvisedSteps::Plan { causes } }
    }

    /// The line has the first fixes, as far as they need no command and have no condition.
    fn of_worst_problem(assessment: &'a Assessment, detail: Detail) -> Self {
        let mut in_line = shown_fixes(assessment, 0, false);
        let mut sentences = Vec::new();
        for (fix, condition) in &in_line {
            if fix.command_to_run().is_some()
                || condition.is_some()
                || assessment.is_guarded_fix(0, fix)
            {
                break;
            }
            sentences.push(to_sentence(&fix.shorten(fix.text(), detail)));
        }

        let mut fixes = in_line.split_off(sentences.len());
        if !sentences.is_empty() {
            // Dangerous steps are left to `audit`, where the evidence stands above them.
            fixes.retain(|(_, condition)| {
                !matches!(condition, Some(Condition::Dangerous { .. } | Condition::LossAccepted))
            });
        }
        let has_backup = in_line.iter().chain(&fixes).any(|(fix, _)| fix.asks_for_backup());
        Self {
            line: (!sentences.is_empty()).then(|| sentences.join(" ")),
            steps: AdvisedSteps::Fixes { fixes, has_backup },
        }
    }
}

/// The fixes of one cause that are advised.
pub(crate) fn shown_fixes(
    assessment: &Assessment,
    cause_index: usize,
    is_verbose: bool,
) -> Vec<ShownFix<'_>> {
    let mut shown: Vec<ShownFix<'_>> = Vec::new();
    for (fix, condition) in assessment.fixes_for_cause(cause_index) {
        if fix.as_note().is_some() {
            // A backup that is only for this fix is left out with it.
            shown.pop_if(|(last, if_last)| last.is_precaution() && *if_last == condition);
        } else if is_verbose || !condition.as_ref().is_some_and(Condition::is_last_resort) {
            shown.push((fix, condition));
        }
    }
    shown
}

/// What happens next in a cluster without problems.
fn describe_what_happens_next(assessment: &Assessment, detail: Detail) -> Option<String> {
    let Assessment { cluster, diagnosis, plan } = assessment;
    if diagnosis.broken_by.is_some() {
        return None;
    }
    if let Some(precaution) = diagnosis.describe_precaution_in(detail) {
        return Some(precaution);
    }
    if cluster.nodes.len() > 1 && cluster.best_node().has_records() {
        let start = if plan.steps.len() == 1 { assessment.next_step() } else { None };
        let agreement = describe_agreement(cluster);
        return Some(start.map_or(agreement.clone(), |start| format!("{agreement} {start}")));
    }
    match diagnosis.situation {
        Situation::NeverStarted | Situation::AwaitingLeader | Situation::BootstrapFileOnly => {
            let state = cluster.best_node().state();
            let mut records = vec![format!(
                "metadata.version {}",
                metadata_version_name(bootstrap_metadata_version(state)?)
            )];
            let bootstrap =
                state.image().log().open_bootstrap().map(|log| State::read(Arc::new(log)));
            let credentials = [Some(state), bootstrap.as_ref()]
                .into_iter()
                .flatten()
                .flat_map(|state| state.image().scram().keys());
            let users: BTreeSet<String> =
                credentials.map(|(_, user)| format!("the SCRAM user {user}")).collect();
            records.extend(users);
            if state.image().quorum().voters().is_some() {
                records.push(format!("the {}", join_with_noun("voter", &cluster.voters().ids)));
                return Some(format!("The first leader will write {}.", join_and(&records)));
            }
            Some(format!(
                "In a new cluster, the first leader will write {}. In an existing one, this \
                 node will fetch the log from the leader.",
                join_and(&records)
            ))
        }
        Situation::Stopped { how: StopKind::Unfinished, .. } => {
            Some("Kafka will recover its logs on startup.".to_owned())
        }
        Situation::Stopped { how: StopKind::Clean, .. }
            if diagnosis.no_problem_caveat().is_none() && diagnosis.outcome.is_intact() =>
        {
            let partitions_text = match diagnosis.audited_state.image().topics().partition_count() {
                0 => return None,
                1 => "the only partition will get its leader".to_owned(),
                2 => "both partitions will get their leaders".to_owned(),
                all => format!("all {} partitions will get their leaders", Thousands(all as u64)),
            };
            Some(format!("When the brokers start, {partitions_text} back."))
        }
        _ => None,
    }
}

/// The metadata.version that formatting chose, for a state without records.
pub(crate) fn bootstrap_metadata_version(state: &State) -> Option<i16> {
    let level = |state: &State| state.image().features().metadata_version().map(|(level, _)| level);
    level(state).or_else(|| level(&State::read(Arc::new(state.image().log().open_bootstrap()?))))
}
