//! The words around the rows: the headline before them, and the scope after them.

use super::{DiffAnswer, DiffQuestion};
use crate::base::answer::{AnswerStatus, Emphasis, Headline};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{HumanTime, Thousands, counted, to_sentence};
use crate::diff::{RiskLevel, Totals, is_reversed};

pub(super) const REVERSED: &str =
    "The first state is newer than the second. Swap them to see what happened.";

impl DiffQuestion<'_, '_> {
    /// What the gate says and what was found, then what to know before reading the rows.
    pub(super) fn compose_headline(&self, answer: &DiffAnswer) -> Headline {
        let status = answer.verdict.status();
        let findings = self.describe_findings(answer);
        let verdict = match status {
            AnswerStatus::Clear => "Passes",
            AnswerStatus::Flagged => "Fails",
            AnswerStatus::Unknown => "Cannot tell whether this passes",
        };
        let verdict =
            self.gate.is_about_risks().then(|| format!("{verdict} --fail-on {}.", self.gate));
        let emphasis = match status {
            AnswerStatus::Unknown => Emphasis::Warning,
            AnswerStatus::Flagged if self.gate.is_about_risks() => Emphasis::Error,
            AnswerStatus::Clear | AnswerStatus::Flagged => Emphasis::Calm,
        };

        let mut headline = match (&self.sources.preview, verdict) {
            (Some(preview), verdict) => preview.headline(verdict, findings, emphasis),
            (None, Some(verdict)) => Headline::new(format!("{verdict} {findings}"), emphasis),
            (None, None) => Headline::new(findings, emphasis),
        };
        headline.push_all(self.describe_states(), Emphasis::Warning);
        if self.comparison.selection().is_cross_cluster && answer.has_rows() {
            let legend = "Lines with - are only in the first, lines with + only in the second.";
            headline.push(legend, Emphasis::Plain);
        }
        let premises = answer.verdict.caveats().iter().filter(|it| answer.is_premise(it));
        headline.push_all(premises.map(|caveat| to_sentence(&caveat.summary)), Emphasis::Plain);
        headline
    }

    /// `Found 5 changes. Risk: 1 high, 2 low.`
    fn describe_findings(&self, answer: &DiffAnswer) -> String {
        let totals = &answer.totals;
        if !answer.has_rows() {
            return answer.describe_equality().to_owned();
        }

        let changes = counted(Thousands(totals.changes), "change", "changes");
        let uncounted = totals.unrated_object_count();
        if totals.changes == 0 {
            let found = counted(Thousands(uncounted), "change that is", "changes that are");
            return format!("Found {found} not fully known, and therefore unrated.");
        }

        // The risks count the others.
        let found = if uncounted > 0 {
            let others = if uncounted == 1 { "another that is" } else { "others that are" };
            format!("{changes}, and {others} not fully known")
        } else if self.may_lack_changes() {
            format!("{changes} in what could be compared")
        } else {
            changes.to_string()
        };
        format!("Found {found}.{}", describe_risks(totals))
    }

    /// A warning if the states are from different clusters, or in reverse order.
    pub(crate) fn describe_states(&self) -> Option<String> {
        let states = self.comparison.states();
        if !self.comparison.selection().is_cross_cluster {
            return is_reversed(states[0], states[1]).then(|| REVERSED.to_owned());
        }

        let ids = match states.map(|state| state.image().log().side_files().cluster_id()) {
            [Some(one), Some(other)] if one != other => format!(" (clusters {one} and {other})"),
            _ => String::new(),
        };
        Some(format!("Compared by name{ids}, ignoring IDs, epochs and addresses."))
    }

    /// The lines after the rows: what was compared, and what is not shown or not rated.
    pub(crate) fn describe_scope(&self, answer: &DiffAnswer, has_folded_rows: bool) -> Vec<String> {
        let mut sentences = Vec::new();
        if answer.totals.changes > 0 {
            sentences.extend(self.describe_period());
        }
        if answer.totals.unselected > 0 {
            let objects = counted(Thousands(answer.totals.unselected), "object", "objects");
            sentences.push(format!("Not selected: changes to {objects}."));
        }
        if has_folded_rows {
            sentences.push("-v lists each object.".to_owned());
        }

        let mut lines = Vec::new();
        if !sentences.is_empty() {
            lines.push(sentences.join(" "));
        }
        lines.extend(answer.describe_unrated_below_headline());
        lines
    }

    /// `From TIME to TIME (58 offsets).`, or as much of that as is known.
    fn describe_period(&self) -> Option<String> {
        if self.comparison.selection().is_cross_cluster || self.sources.preview.is_some() {
            return None;
        }

        let [from, to] = self.comparison.states().map(|state| state.image().provenance());
        let distance = to.offset.0.abs_diff(from.offset.0);
        let offsets = (distance > 0 && from.offset.0.min(to.offset.0) >= 0)
            .then(|| counted(Thousands(distance), "offset", "offsets"));
        if from.time.0.min(to.time.0) < 0 {
            return offsets.map(|offsets| format!("The states are {offsets} apart."));
        }

        let offsets = offsets.map_or_else(String::new, |offsets| format!(" ({offsets})"));
        Some(if from.time.0 / 1000 == to.time.0 / 1000 {
            format!("At {}{offsets}.", HumanTime(to.time))
        } else {
            format!("From {} to {}{offsets}.", HumanTime(from.time), HumanTime(to.time))
        })
    }
}

/// ` Risk: 1 high, 3 unrated, 2 low.`, in the order of the rows. Empty if nothing has a risk.
fn describe_risks(totals: &Totals) -> String {
    let levels = totals.by_risk_level.iter();
    let mut counts =
        Vec::from_iter(levels.map(|(level, count)| format!("{} {level}", Thousands(*count))));
    let unrated = totals.unseen.unrated.count + totals.unrated_object_count();
    if unrated > 0 {
        let after_high = usize::from(totals.by_risk_level.contains_key(&RiskLevel::High));
        counts.insert(after_high, format!("{} unrated", Thousands(unrated)));
    }
    if counts.is_empty() { String::new() } else { format!(" Risk: {}.", counts.join(", ")) }
}

impl DiffAnswer {
    /// Whether a gate on risks has passed on something that it assumes or has not compared.
    fn is_premise(&self, caveat: &Caveat) -> bool {
        use CaveatCode::{AssumedConfigs, AssumedUnchanged, NotCompared};
        self.is_pass() && matches!(caveat.code, AssumedConfigs | AssumedUnchanged | NotCompared)
    }

    /// Whether the headline states this caveat, so that no note has to.
    pub(crate) fn is_in_headline(&self, caveat: &Caveat) -> bool {
        caveat.code == CaveatCode::ReversedStates
            || (self.is_premise(caveat) && self.verdict.caveats().contains(caveat))
    }
}
