//! The definition of a rule.

use super::{Context, PartitionContext, SummaryTemplate, Violations};
use crate::base::problem::{Code, ConsequenceKind, RuleCode};
use crate::image::{Change, Image};
use crate::model::Kind;
use crate::source::RecordRef;

/// An audit check and its documentation.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    /// The id and severity. An id must never change: baselines and scripts refer to it.
    pub code: RuleCode,
    /// A few words, without a full stop: "Partitions without a leader".
    pub title: &'static str,
    /// How its problem is put in one line.
    pub summary: SummaryTemplate,
    /// What it means for the cluster, in complete sentences. Mentions if Kafka's tools count
    /// differently.
    pub meaning: &'static str,
    /// What to do in general, in complete sentences, with one step in each line. It may name a
    /// tool, but command lines belong in fixes.
    pub advice: &'static str,
    /// Where Kafka defines it: classes, KIPs, configs.
    pub kafka_references: &'static str,
    /// What other stages have to know about it.
    pub properties: &'static [Property],
    /// The test itself.
    pub check: Check,
}

/// What sets a rule apart, for the stages that select, rank or plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Property {
    /// It runs for each log directory of each node.
    OfLogDir,
    /// It runs for each node's log directory that has the metadata log.
    OfMetadataLogDir,
    /// It relies on the releases, fields and configs of Apache Kafka. Its advice could harm a
    /// cluster of another distribution.
    ApacheKafkaOnly,
    /// Its general advice changes nothing, so it needs no backup.
    AdviceOnlyInspects,
    /// It says nothing about a node whose static configs are unknown.
    NeedsStaticConfigs,
    /// It does not run while any SCRAM credential is unknown.
    ReadsCredentials,
    /// It does not run while any quota is unknown.
    ReadsQuotas,
    /// Its problem means that there is no active controller, so admin commands time out.
    MeansNoLeader,
    /// Its errors are dynamic configs that keep nodes from starting, so no tool can remove them.
    FatalConfig,
    /// Its errors keep the release of `--release` from starting.
    RefusedByRelease,
    /// Its problem can pass within seconds, so it is unreliable if the end of the log is missing.
    Transient,
    /// Every cluster has its problem after a shutdown.
    FollowsShutdown,
    /// Its problem is always a note, on which no other problem and no step depends. So it need not
    /// run for an answer that neither shows nor counts notes.
    IsolatedNote,
}

/// Builds a [`Rule`] from its id, severity and check, its texts, and any [`Property`]s.
macro_rules! rule {
    ($id:literal, $severity:expr, $check:expr, {
        title: $title:expr,
        summary: $summary:expr,
        meaning: $meaning:expr,
        advice: $advice:expr,
        kafka_references: $references:expr,
        $(properties: [$($property:ident),+],)?
    }) => {
        Rule {
            code: RuleCode { id: $id, severity: $severity },
            title: $title,
            summary: $summary,
            meaning: $meaning,
            advice: $advice,
            kafka_references: $references,
            properties: &[$($(Property::$property),+)?],
            check: $check,
        }
    };
}

pub(crate) use rule;

impl Rule {
    /// The code of its problems.
    pub(crate) const fn code(&self) -> Code {
        Code::Rule(self.code)
    }

    pub(crate) fn has(&self, property: Property) -> bool {
        self.properties.contains(&property)
    }

    /// Whether it would read something that is unknown in an unbroken state.
    pub(crate) fn reads_unknowns(&self, image: &Image) -> bool {
        let Some(unknowns) = image.unknowns() else { return false };
        let lacks = |kind| unknowns.ids(kind).next().is_some();
        (self.has(Property::ReadsCredentials) && lacks(Kind::Scram))
            || (self.has(Property::ReadsQuotas) && lacks(Kind::Quota))
    }
}

/// How a rule is evaluated.
#[derive(Clone, Copy, Debug)]
pub enum Check {
    /// Runs on every partition, in the shared pass.
    Partitions {
        /// Whether a partition violates the rule. Called millions of times, so test what is cheap
        /// first.
        is_violated: fn(&PartitionContext<'_>) -> bool,
        /// Returns the responsible record and a description. Called only for violations that are
        /// listed or looked up in a baseline.
        describe: fn(&PartitionContext<'_>) -> (RecordRef, String),
        /// Categories of violations that are counted separately.
        consequences: &'static [ConsequencePredicate],
        /// Adds fixes after the pass, in place of the rule's general advice.
        add_fixes: Option<fn(&Context<'_>, &mut Violations<'_>)>,
    },
    /// Runs once, after the partition pass.
    State(fn(&Context<'_>, &mut Violations<'_>)),
    /// Keeps some changes during the replay and reports at the end, for what the final state no
    /// longer shows.
    Log {
        /// Whether the rule needs a change. Must be cheap. Not called for new partitions and
        /// routine changes: see `EventFilter::SkipRoutineChanges`.
        should_keep: fn(&Change) -> bool,
        /// How many changes to keep. Later ones are only counted.
        max_changes: usize,
        /// Runs after the partition pass.
        check: fn(&Context<'_>, &CollectedChanges, &mut Violations<'_>),
    },
}

/// A category of partitions: its kind and its predicate.
pub(crate) type ConsequencePredicate = (ConsequenceKind, fn(&PartitionContext<'_>) -> bool);

/// The changes that a [`Check::Log`] asked for.
#[derive(Clone, Debug, Default)]
pub struct CollectedChanges {
    /// The first ones with their records, oldest first.
    pub changes: Vec<(RecordRef, Change)>,
    /// How many more there were.
    pub omitted_count: u64,
}
