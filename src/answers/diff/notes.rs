//! The doubts that follow an answer, each unless the output has already stated it.

use super::{DiffAnswer, DiffQuestion};
use crate::answers::doubts::Doubts;
use crate::base::answer::{Answer, AnswerStatus};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{Detail, Thousands, counted};
use crate::diff::Totals;
use crate::evidence::describe_lost_records;
use crate::log::Log;

/// How much of an answer the output has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shown {
    /// Only the exit status was asked for.
    Status,
    /// Its rows, if it has any.
    Rows,
    /// Its headline, its rows and its scope.
    Page,
}

impl DiffQuestion<'_, '_> {
    /// The notes for a reader who has seen so much of the answer. They are not escaped.
    pub(crate) fn list_notes(&self, answer: &DiffAnswer, shown: Shown) -> Vec<String> {
        let mut notes = Vec::new();
        if let (Some(preview), Shown::Rows) = (&self.sources.preview, shown) {
            notes.extend(preview.notes());
        }

        let is_replaced =
            self.sources.are_unrelated && !answer.is_tripped() && answer.verdict.is_unknown();
        // Whoever has asked for a comparison by name knows what it ignores.
        let is_expected =
            self.comparison.selection().is_cross_cluster && !self.sources.are_unrelated;
        let needs_warning = match shown {
            Shown::Status => is_replaced,
            Shown::Rows => !is_expected,
            Shown::Page => false,
        };
        if needs_warning {
            notes.extend(self.describe_states());
        }
        if is_replaced {
            notes.push(
                "add --by-name if these are meant to be two clusters; if not, the cluster was \
                 replaced"
                    .to_owned(),
            );
        }

        let caveats = answer.verdict.caveats().iter().filter(|it| answer.needs_note(it, shown));
        let detail = if shown == Shown::Page { Detail::Brief } else { Detail::Full };
        notes.extend(caveats.map(|caveat| caveat.text(detail)));
        notes.extend(self.describe_damage(&answer.totals));
        notes
    }

    /// What limits the inputs, for a document that is read without the notes.
    pub(crate) fn describe_inputs(&self) -> Vec<&'static str> {
        let mut sentences = Vec::new();
        if self.is_damaged() {
            sentences
                .push("The comparison is incomplete: an input is damaged, or partly unreadable.");
        }
        if self.comparison.states().iter().any(|state| state.image().log().is_masked()) {
            sentences.push(
                "An input is masked, so a secret counts as changed only if the log shows it.",
            );
        }
        sentences
    }

    /// The notes on damaged inputs.
    pub(crate) fn describe_damage(&self, totals: &Totals) -> Vec<String> {
        let mut notes = Vec::new();
        for (name, state) in self.sources.names.iter().zip(self.comparison.states()) {
            if state.damage().next().is_some() {
                let reason = describe_lost_records(state)
                    .unwrap_or_else(|| "some data is damaged or unreadable".to_owned());
                notes.push(format!("the comparison is incomplete: in {name}, {reason}"));
            }
        }
        if totals.hidden_by_damage > 0 {
            let count = counted(Thousands(totals.hidden_by_damage), "difference", "differences");
            notes.push(format!(
                "omitted {count} that the damage may have caused; use --include-damaged to show all"
            ));
        }
        notes
    }
}

impl DiffAnswer {
    fn needs_note(&self, caveat: &Caveat, shown: Shown) -> bool {
        // Exit status 2 always comes with its reason.
        if caveat.is_doubt && self.verdict.is_unknown() {
            return true;
        }

        // The scope of a page says what is unrated, and why.
        let is_page = shown == Shown::Page;
        let has_unrated = !self.totals.unrated.is_empty() || self.totals.unseen.unrated.count > 0;
        match caveat.code {
            _ if shown == Shown::Status || (is_page && self.is_in_headline(caveat)) => false,
            CaveatCode::ReversedStates => false,
            CaveatCode::UnknownPast => !is_page && has_unrated,
            CaveatCode::UnknownConfigs => !(is_page && has_unrated),
            _ => true,
        }
    }
}

/// What the page of this verdict says about its inputs. `log` is that of the second state.
pub(crate) fn doubts_about_inputs(verdict: &Answer, caveats: &[Caveat], log: &Log) -> Doubts {
    Doubts::of_inputs(caveats, log, verdict.status() == AnswerStatus::Clear)
}
