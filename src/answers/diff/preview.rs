//! The answer of `diff --preview`: that of any diff, with what Kafka would refuse and choose.

use crate::base::answer::{Emphasis, Headline};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::ids::Timestamp;
use crate::base::text::{HumanTime, Thousands, counted, join_and, sentence_to_clause};
use crate::preview::{Refusal, Rehearsal};

/// Only JSON has more.
const MAX_LISTED_REFUSALS: usize = 20;

/// What a comparison does not show of a file of changes.
#[derive(Clone, Debug, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Preview {
    /// As it was given.
    file: String,
    /// With any of these, the exit status is not 0. They change nothing, and all others are rated.
    pub(crate) refusals: Vec<Refusal>,
    /// That of the state.
    #[serde(skip)]
    time: Timestamp,
    #[serde(skip)]
    pub(super) remarks: Vec<Caveat>,
}

impl Preview {
    pub(crate) fn new(file: String, rehearsal: &Rehearsal) -> Self {
        let remarks =
            [describe_unmatched(&rehearsal.unmatched_removals), describe_left_out(rehearsal)];
        Self {
            file,
            refusals: rehearsal.refusals.clone(),
            time: rehearsal.state.image().provenance().time,
            remarks: remarks.into_iter().flatten().collect(),
        }
    }

    /// `verdict` is what a gate on risks says, and `findings` what the comparison has found.
    pub(super) fn headline(
        &self,
        verdict: Option<String>,
        findings: String,
        emphasis: Emphasis,
    ) -> Headline {
        let title = format!("Preview as of {}", self.describe_time());
        let mut headline = if let Some(refused) = self.describe_refused() {
            Headline::new(format!("{title}: {refused}."), Emphasis::Error)
        } else if let Some(verdict) = verdict {
            Headline::new(format!("{title}: {}.", sentence_to_clause(&verdict)), emphasis)
        } else {
            return Headline::new(format!("{title}: {}.", sentence_to_clause(&findings)), emphasis);
        };

        headline.push_all(self.list_refusals().map(|it| format!("  {it}")), Emphasis::Plain);
        if self.refusals.is_empty() {
            headline.push(findings, Emphasis::Plain);
        } else {
            let rest = format!("Otherwise: {}.", sentence_to_clause(&findings));
            headline.push(rest, Emphasis::Plain);
        }
        headline
    }

    /// For an output that has only the rows.
    pub(super) fn notes(&self) -> Vec<String> {
        let mut first = format!("this is a preview as of {}", self.describe_time());
        if let Some(refused) = self.describe_refused() {
            first += &format!("; {refused}");
        }
        std::iter::once(first).chain(self.list_refusals()).collect()
    }

    fn describe_time(&self) -> String {
        if self.time.0 < 0 {
            "an unknown time".to_owned()
        } else {
            HumanTime(self.time).to_string()
        }
    }

    fn describe_refused(&self) -> Option<String> {
        let count = counted(Thousands(self.refusals.len() as u64), "change", "changes");
        (!self.refusals.is_empty()).then(|| format!("Kafka would refuse {count}"))
    }

    fn list_refusals(&self) -> impl Iterator<Item = String> {
        let listed = self.refusals.iter().take(MAX_LISTED_REFUSALS);
        let omitted = self.refusals.len().saturating_sub(MAX_LISTED_REFUSALS) as u64;
        let rest =
            (omitted > 0).then(|| format!("and {} more; -o json lists them", Thousands(omitted)));
        listed.map(|it| format!("line {}: {}", it.line, it.reason)).chain(rest)
    }
}

/// Whoever wrote such a line believes that it revokes something.
fn describe_unmatched(lines: &[usize]) -> Option<Caveat> {
    let summary = match lines {
        [] => return None,
        [line] => format!("--remove matches no ACL on line {line}"),
        _ => format!("--remove matches no ACL on lines {}", join_and(lines)),
    };
    Some(Caveat::remark(CaveatCode::UnknownName, summary))
}

fn describe_left_out(rehearsal: &Rehearsal) -> Option<Caveat> {
    if rehearsal.names_log_dirs {
        let summary = "the moves between log directories are left out: the metadata has no paths";
        return Some(Caveat::remark(CaveatCode::NotCompared, summary));
    }

    let stand_ins = rehearsal.state.image().stand_ins();
    let mut chosen = Vec::new();
    if !stand_ins.placements.is_empty() {
        chosen.push("the brokers of new partitions");
    }
    if !stand_ins.topics.is_empty() {
        chosen.push("the IDs of new topics");
    }
    if chosen.is_empty() {
        return None;
    }
    let summary = format!("Kafka chooses {}, so they are left out", join_and(chosen));
    Some(Caveat::remark(CaveatCode::NotCompared, summary))
}
