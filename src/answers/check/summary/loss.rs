//! What a start would lose, and where an answer says so: once, under its cause if it has only one.

use crate::base::text::Detail;
use crate::diagnosis::{Cause, Impact};
use crate::plan::{Assessment, Safety};
use itertools::Itertools as _;

const LOSS_IF_FORCED: &str = "The cluster cannot start. By forcing it, you could lose:";

/// The losses of a start, below the words that introduce them. The texts are not escaped.
#[derive(Debug)]
pub(crate) struct LossList {
    pub lead: &'static str,
    /// Empty if nothing is lost.
    pub items: Vec<String>,
    /// Whether no order of starts avoids them.
    pub is_unavoidable: bool,
}

/// What a start would cost, as far as that does not stand under one of the causes on a page.
#[derive(Debug, Default)]
pub(crate) struct SharedLoss {
    pub clauses: Vec<String>,
    pub list: Option<LossList>,
}

impl Assessment {
    /// The list that stands by itself.
    pub(crate) fn loss_on_start(&self, detail: Detail) -> LossList {
        self.list_loss("On startup, you could lose:", detail)
    }

    /// The list that stands under the cause with this index, unless that has said it all.
    pub(crate) fn loss_under(&self, index: usize) -> Option<LossList> {
        let cause = &self.diagnosis.causes[index];
        let is_repeated = self.loses_only_messages() && cause.lost_messages().is_some();
        if self.only_cause_of_loss() != Some(index) || is_repeated {
            return None;
        }
        let lead = if self.lacks_majority() { LOSS_IF_FORCED } else { "You could lose:" };
        Some(self.list_loss(lead, Detail::Brief))
    }

    /// The index of the cause that makes a start lose data, unless others may have a part in it.
    pub(crate) fn only_cause_of_loss(&self) -> Option<usize> {
        if self.plan.safety != Safety::DoNotStart || self.describe_loss(Detail::Brief).is_empty() {
            return None;
        }

        let causes = &self.diagnosis.causes;
        if self.loses_only_messages() {
            let culprits = causes.iter().positions(|cause| cause.lost_messages().is_some());
            return culprits.exactly_one().ok();
        }
        let only = causes.iter().position(Cause::is_error_on_disk)?;
        self.diagnosis.is_only_cause_on_disk(&causes[only]).then_some(only)
    }

    /// What a start would cost, if this cause alone is to blame.
    pub(crate) fn impact_under(&self, cause: &Cause) -> Impact {
        if self.diagnosis.is_only_cause_on_disk(cause) {
            return self.diagnosis.impact_of(cause);
        }
        Impact::default()
    }

    /// For a page that has the causes with the indexes `shown`.
    pub(in crate::answers) fn shared_loss(&self, shown: &[usize], detail: Detail) -> SharedLoss {
        let is_verbose = detail == Detail::Full;
        let has_culprit = self.only_cause_of_loss().is_some_and(|index| shown.contains(&index));
        let mut list = None;
        if is_verbose || !has_culprit {
            list = Some(self.loss_on_start(detail));
        }
        // If no start is safe, the list has all that the clauses would say about losses.
        let lists_everything =
            list.as_ref().is_some_and(|list| list.is_unavoidable && !list.items.is_empty());

        let shown = Vec::from_iter(shown.iter().map(|index| &self.diagnosis.causes[*index]));
        let mut clauses = Vec::new();
        for cause in shown.iter().filter(|cause| !self.diagnosis.is_only_cause_on_disk(cause)) {
            let Impact { main, further, .. } = self.diagnosis.impact_of(cause);
            if !lists_everything {
                clauses.extend(main.into_iter().chain(further));
            } else if main.is_some() && self.lacks_majority() {
                list = Some(self.list_loss(LOSS_IF_FORCED, detail));
            }
        }
        if !is_verbose && self.is_loss_stated_by(&shown) {
            list = None;
        }
        SharedLoss { clauses, list }
    }

    /// Whether only messages are lost, and one of the `shown` causes has counted them all.
    fn is_loss_stated_by(&self, shown: &[&Cause]) -> bool {
        let causes = &self.diagnosis.causes;
        let counts = Vec::from_iter(causes.iter().filter_map(Cause::lost_messages));
        let shown_counts = shown.iter().filter_map(|cause| cause.lost_messages());
        self.loses_only_messages()
            && self.plan.safety == Safety::DoNotStart
            && !self.lacks_majority()
            && shown_counts.count() == counts.len()
            && counts.iter().filter(|count| **count > 0).count() == 1
    }

    fn list_loss(&self, lead: &'static str, detail: Detail) -> LossList {
        let is_unavoidable = self.plan.safety == Safety::DoNotStart;
        LossList { lead, items: self.describe_loss(detail), is_unavoidable }
    }

    fn lacks_majority(&self) -> bool {
        self.diagnosis.outcome.quorum.has_majority == Some(false)
    }
}
