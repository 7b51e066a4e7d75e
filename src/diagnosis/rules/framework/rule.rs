//! The definition of a rule.

use super::{Context, PartitionContext, Summary, Violations};
use crate::base::problem::{Code, ConsequenceKind, RuleCode};
use crate::image::Change;
use crate::source::RecordRef;

/// An audit check and its documentation.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    /// The id and severity. An id must never change: baselines and scripts refer to it.
    pub code: RuleCode,
    /// A few words, without a full stop: "Partitions without a leader".
    pub title: &'static str,
    /// How its problem is put in one line.
    pub summary: Summary,
    /// What it means for the cluster, in complete sentences. Mentions if Kafka's tools count differently.
    pub meaning: &'static str,
    /// What to do in general, in complete sentences. It may name a tool, but command lines belong in fixes.
    pub advice: &'static str,
    /// Where Kafka defines it: classes, KIPs, configs.
    pub kafka_references: &'static str,
    /// What Kafka logs because of it; see [`Code::kafka_log_patterns`].
    pub server_log_messages: &'static [&'static str],
    /// The test itself.
    pub check: Check,
}

impl Rule {
    /// The code of its problems.
    pub(crate) const fn code(&self) -> Code {
        Code::Rule(self.code)
    }
}

/// How a rule is evaluated.
#[derive(Clone, Copy, Debug)]
pub enum Check {
    /// Runs on every partition, in the shared pass.
    Partitions {
        /// Whether a partition violates the rule. Called millions of times, so test what is cheap first.
        is_violated: fn(&PartitionContext<'_>) -> bool,
        /// Returns the responsible record and a description. Called only for violations that are listed or looked up in
        /// a baseline.
        describe: fn(&PartitionContext<'_>) -> (RecordRef, String),
        /// Categories of violations that are counted separately.
        categories: &'static [Category],
        /// Adds fixes after the pass, in place of the rule's general advice.
        fixes: Option<fn(&Context<'_>, &mut Violations<'_>)>,
    },
    /// Runs once, after the partition pass.
    State(fn(&Context<'_>, &mut Violations<'_>)),
    /// Observes changes during replay and reports at the end.
    Log(fn() -> Box<dyn Watcher>),
}

/// A category of partitions: its kind and its predicate.
pub(crate) type Category = (ConsequenceKind, fn(&PartitionContext<'_>) -> bool);

/// A rule that needs the history as well as the final state. It must do little work per change, and its memory use must
/// not grow with the log.
pub trait Watcher {
    /// Called when a record takes effect, except for new partitions and routine changes: see `EventFilter::SkipRoutineChanges`.
    fn change(&mut self, record: RecordRef, change: &Change);

    /// Called at the end of the replay.
    fn finish(self: Box<Self>, context: &Context<'_>, violations: &mut Violations<'_>);
}
