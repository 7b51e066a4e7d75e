//! The answer of `diff`: whether a change trips the gate, and what could make that wrong.
//!
//! The exit status, the headline, the notes, the JSON's `differs`, and what the browser and the
//! report say about a comparison as a whole all come from one [`DiffAnswer`].

mod approval;
mod blind_spots;
mod dropped_retention;
mod gate;
mod headline;
mod not_compared;
mod notes;
mod plan;
mod preview;
mod unknown_risks;
mod unseen_configs;

pub(crate) use gate::{FailOn, Gate};
pub(crate) use notes::{Shown, doubts_about_inputs};
pub(crate) use plan::PlanAnswer;
pub(crate) use preview::Preview;

use crate::base::answer::{Answer, AnswerStatus, Conclusion, Doubt};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{Thousands, counted, join_and};
use crate::diff::{Action, Comparison, SummaryRow, Totals, is_reversed};
use crate::image::State;
use crate::log::ServerProperties;
use crate::model::Id;
use crate::model::effective_configs::{SharedUnseen, WhyUnseen};
use crate::record::NoOpRecord;

/// Where the two states come from, as far as that limits what they can prove.
#[derive(Debug, Default)]
pub(crate) struct Sources {
    /// Set if the second state is only what a file of changes would lead to.
    pub(crate) preview: Option<Preview>,
    /// What to call each state in a message.
    pub(crate) names: [String; 2],
    /// Whether they are two copies, each read to its end.
    pub(crate) are_whole_copies: bool,
    /// Whether they turned out to be of different clusters, although nobody had said so.
    pub(crate) are_unrelated: bool,
    /// Whether the logs lack a part of the period that was asked about.
    pub(crate) has_gaps: bool,
    /// Set if files contradict each other, or were not read.
    pub(crate) doubt: Option<Doubt>,
    /// Set if a state that stands for the running cluster is that of a dead node.
    pub(crate) dead_node: Option<Caveat>,
    /// For each state, the sets of files that may have been in effect, if backups leave that open.
    pub(crate) possible_files: [Vec<Vec<ServerProperties>>; 2],
    /// The topic configs on which the nodes disagree in the second state, but not in the first.
    pub(crate) disputed_configs: Vec<Id>,
    /// If a copy is compared with itself, the nodes whose given file has no earlier version in it.
    pub(crate) nodes_without_earlier_file: Vec<i32>,
    /// The nodes for which either state has files that contradict each other or the metadata.
    pub(crate) nodes_with_rival_files: std::collections::BTreeSet<i32>,
}

/// A comparison and its gate.
#[derive(Debug)]
pub(crate) struct DiffQuestion<'q, 'a> {
    comparison: &'q Comparison<'a>,
    gate: &'q Gate,
    sources: &'q Sources,
    /// What is selected, and cannot be compared.
    not_compared: Vec<Caveat>,
    /// Set if a value from a file takes the place of a dynamic config.
    files_in_use: Option<Caveat>,
}

/// What a comparison comes to.
#[derive(Debug)]
pub(crate) struct DiffAnswer {
    pub(crate) totals: Totals,
    /// Whether anything selected differs. `None` if the files cannot tell.
    pub(crate) differs: Option<bool>,
    /// Its conclusion is that of the gate.
    pub(crate) verdict: Answer,
    has_unknown_past: bool,
    /// Whether the gate has failed only by Kafka's defaults, as a note says.
    is_conditional: bool,
    has_gate_on_risks: bool,
}

impl<'q, 'a> DiffQuestion<'q, 'a> {
    pub(crate) fn new(
        comparison: &'q Comparison<'a>,
        gate: &'q Gate,
        sources: &'q Sources,
    ) -> Self {
        let mut question =
            Self { comparison, gate, sources, not_compared: Vec::new(), files_in_use: None };
        question.not_compared = question.find_not_compared();
        question
    }

    /// Makes the answer say so if a file takes the place of a config that has this `action`.
    pub(crate) fn noting_files_in_use(self, action: Action) -> Self {
        Self { files_in_use: self.relies_on_files(action), ..self }
    }

    pub(crate) fn files_in_use(&self) -> Option<&Caveat> {
        self.files_in_use.as_ref()
    }

    /// The caveats for what is selected, and cannot be compared.
    pub(crate) fn not_compared(&self) -> &[Caveat] {
        &self.not_compared
    }

    /// Whether a selected change may be missing from those that the comparison finds.
    pub(crate) fn may_lack_changes(&self) -> bool {
        !self.has_complete_states() || self.not_compared.iter().any(|caveat| caveat.is_doubt)
    }

    /// Whether both states were read in full, are current, and nothing contradicts them.
    pub(crate) fn has_complete_states(&self) -> bool {
        !self.sources.has_gaps
            && self.sources.dead_node.is_none()
            && self.sources.doubt != Some(Doubt::Contradiction)
            && !self.is_damaged()
    }

    /// Compares the states, and answers.
    pub(crate) fn answer(&self) -> DiffAnswer {
        self.answer_from(self.comparison.totals())
    }

    /// Answers with a few rows, in which similar changes are folded. `None` if `should_continue`,
    /// which is asked after every change, returns false.
    pub(crate) fn summarize(
        &self,
        reveal: bool,
        should_continue: &dyn Fn() -> bool,
    ) -> Option<(DiffAnswer, Vec<SummaryRow>)> {
        let (rows, totals) = self.comparison.summary(reveal, should_continue)?;
        Some((self.answer_from(totals), rows))
    }

    /// Calls `emit` with a row for each change, the worst first. There may be millions, so they are
    /// not a part of the answer.
    pub(crate) fn for_each_row<E>(
        &self,
        reveal: bool,
        emit: &mut dyn FnMut(SummaryRow) -> Result<(), E>,
    ) -> Result<(), E> {
        self.comparison.run_worst_first(&mut |change, is_unrated| {
            emit(SummaryRow { is_unrated, ..self.comparison.row(change, reveal) })
        })?;
        Ok(())
    }

    /// Answers from the totals of a run that has listed the changes.
    pub(crate) fn answer_from(&self, totals: Totals) -> DiffAnswer {
        let is_tripped = self.gate.is_tripped(&totals);
        let preview = self.sources.preview.as_ref();
        let is_refused = preview.is_some_and(|preview| !preview.refusals.is_empty());
        let mut verdict = Answer::of_check(is_tripped || is_refused)
            .with_doubts(self.sources.doubt)
            .with_caveats(self.sources.dead_node.clone())
            .with_caveats(self.not_compared.iter().cloned())
            .with_caveats(self.check_order(&totals))
            .with_caveats(self.find_unknown_risks(&totals, is_tripped));
        if !is_tripped {
            verdict = verdict
                .with_caveats(self.find_undated_file_change())
                .with_caveats(self.find_possibly_dropped_retention());
        }
        verdict = verdict.with_caveats(self.files_in_use.clone());
        verdict = verdict.with_caveats(preview.into_iter().flat_map(|it| it.remarks.clone()));

        // Even a change that was found may only be the effect of a lost record.
        if self.is_damaged() {
            verdict.add_doubt(Doubt::Undecided);
        }
        // A gate must not pass if the cluster was replaced.
        if self.sources.has_gaps || (self.sources.are_unrelated && !self.gate.is_off()) {
            verdict.add_doubt(Doubt::Unseen);
        }

        let proves_equality =
            !self.may_lack_changes() && !self.sources.are_unrelated && totals.unrated.is_empty();
        let differs = (totals.has_changes() || proves_equality).then_some(totals.has_changes());
        let answer = DiffAnswer {
            has_unknown_past: self.comparison.has_unknown_past(),
            is_conditional: self.gate.conditional_changes(&totals).is_some(),
            has_gate_on_risks: self.gate.is_about_risks(),
            totals,
            differs,
            verdict,
        };
        let headline = self.compose_headline(&answer);
        DiffAnswer { verdict: answer.verdict.with_headline(headline), ..answer }
    }

    fn is_damaged(&self) -> bool {
        self.comparison.states().iter().any(|state| state.damage().next().is_some())
    }

    /// Swapped states make a deletion look like a creation, and a stale copy shows no changes.
    fn check_order(&self, totals: &Totals) -> Option<Caveat> {
        if self.comparison.selection().is_cross_cluster {
            return None;
        }

        let [before, after] = self.comparison.states();
        let should_be_later = self.sources.are_whole_copies && keeps_writing(after);
        if is_reversed(before, after) {
            let is_doubt = self.gate.is_about_risks() && (totals.changes > 0 || should_be_later);
            return Some(Caveat::new(CaveatCode::ReversedStates, headline::REVERSED, is_doubt));
        }

        // Of a mask and a password, neither is a copy of the other, and they may differ.
        let is_masked = [before, after].map(|state| state.image().log().is_masked());
        let may_have_new_secret =
            is_masked[0] != is_masked[1] && self.comparison.risk_hidden_in_masked_files().is_some();
        let is_unchanged = !totals.has_changes() && totals.unselected == 0 && !may_have_new_secret;
        let is_stale = should_be_later && is_unchanged && ends_with(before, after);
        (is_stale && self.gate.is_about_risks()).then(|| {
            let [first, second] = &self.sources.names;
            let summary = if after.image().log().segments().is_empty() {
                format!(
                    "{second} is no later than {first}, and a snapshot lacks every change after it \
                     was written; copy the whole metadata directory after the change"
                )
            } else {
                format!(
                    "{second} is no later than {first}, although the cluster was running and \
                     writes two records a second; take a new copy after the change"
                )
            };
            Caveat::doubt(CaveatCode::MissingRecords, summary)
        })
    }
}

impl DiffAnswer {
    pub(crate) fn is_tripped(&self) -> bool {
        self.verdict.conclusion() == Conclusion::Failed
    }

    /// Whether a gate on risks lets the changes through.
    pub(crate) fn is_pass(&self) -> bool {
        self.has_gate_on_risks && self.verdict.status() == AnswerStatus::Clear
    }

    pub(crate) fn has_rows(&self) -> bool {
        self.totals.changes > 0 || !self.totals.unrated.is_empty()
    }

    /// The sentence for a comparison without any change.
    pub(crate) fn describe_equality(&self) -> &'static str {
        match self.differs {
            Some(false) => "No differences.",
            _ => "No differences in what could be compared.",
        }
    }

    /// For a page that shows the ratings without their conditions.
    pub(crate) fn describe_conditional(&self) -> Option<String> {
        let conditional = &self.totals.unseen.conditional;
        let ratings = counted(Thousands(conditional.count), "rating depends", "ratings depend");
        let keys = join_and(conditional.configs.of_level().to_merged().keys());
        (conditional.count > 0)
            .then(|| format!("{ratings} on the nodes' {keys}, which no input shows."))
    }

    /// Which changes have no rating, and what would give them one. Each item is a line.
    pub(crate) fn describe_unrated(&self) -> Vec<String> {
        self.list_unrated(true)
    }

    /// The same below a headline, which counts them all. Only a part of them then needs a count.
    fn describe_unrated_below_headline(&self) -> Vec<String> {
        self.list_unrated(self.totals.unseen.unrated.count > 0 && !self.totals.unrated.is_empty())
    }

    fn list_unrated(&self, has_counts: bool) -> Vec<String> {
        let introduce = |count: u64, singular, plural| {
            if !has_counts {
                return "Unrated: the risk depends on".to_owned();
            }
            let count = counted(Thousands(count), singular, plural);
            format!("Unrated: {count} whose risk depends on")
        };

        let unrated = &self.totals.unseen.unrated;
        let mut lines = Vec::new();
        if unrated.count > 0 && !self.has_reason(CaveatCode::UnknownConfigs) {
            let lead = introduce(unrated.count, "change", "changes");
            let configs = unrated.configs.of_level();
            let keys = join_and(configs.to_merged().keys());
            let mut line = format!("{lead} the nodes' {keys}.");
            // The note on a conditional failure has the cure, but only the keys that it rests on.
            if !self.is_conditional {
                line += &format!(" {}.", describe_cure(&configs));
            }
            lines.push(line);
        }
        if !self.totals.unrated.is_empty() {
            let lead = introduce(self.totals.unrated_object_count(), "object", "objects");
            lines.push(format!("{lead} {}.", self.describe_cause_of_uncounted()));
        }
        lines
    }

    fn describe_cause_of_uncounted(&self) -> &'static str {
        if self.totals.are_unrated_only_by_masks() {
            "masked values. Compare unmasked files instead"
        } else if self.has_unknown_past && self.has_reason(CaveatCode::UnknownPast) {
            "unknown values before the oldest snapshot"
        } else if self.has_unknown_past {
            "unknown values before the oldest snapshot. Compare with a bundle or snapshot from \
             that time instead"
        } else if self.has_note_on_configs() {
            "the brokers' static configs"
        } else {
            "the brokers' static configs. Include a broker's server.properties for both states"
        }
    }

    /// Whether a note says what would settle the unknown configs, so that no line has to.
    fn has_note_on_configs(&self) -> bool {
        self.is_conditional || self.has_reason(CaveatCode::UnknownConfigs)
    }

    /// Whether such a doubt is why the answer is unknown. Its note then says what settles it.
    fn has_reason(&self, code: CaveatCode) -> bool {
        self.verdict.is_unknown() && self.verdict.doubtful_caveats().any(|it| it.code == code)
    }
}

/// No exit status is at stake here, so it is short where nothing was passed.
fn describe_cure(configs: &SharedUnseen) -> String {
    let unseen = configs.to_merged();
    if configs.has_defaults() && unseen.reasons().all(|why| *why == WhyUnseen::NoSource) {
        return "Pass --server-properties or --assume".to_owned();
    }
    unseen.help()
}

/// Whether a broker was up at the last record, and a later copy should therefore have more records.
fn keeps_writing(state: &State) -> bool {
    // Kafka: with metadata.max.idle.interval.ms=0 there are no NoOp records. A snapshot has none.
    let records = state.log_tally();
    let writes_when_idle = records.record_count() == 0
        || records.metadata().any(|(api_key, _)| api_key == NoOpRecord::API_KEY);

    let mut brokers = state.image().cluster().brokers().values();
    writes_when_idle && brokers.any(|broker| !broker.fenced && !broker.in_controlled_shutdown)
}

/// Whether both are known to end with the same record.
fn ends_with(one: &State, other: &State) -> bool {
    let [one, other] = [one, other].map(|state| state.image().provenance());
    one.time.0 >= 0
        && one.time == other.time
        && (one.offset == other.offset || one.offset.0.min(other.offset.0) < 0)
}
