//! The guesses behind the health of partitions: the brokers' min ISR, and the controllers' unclean
//! elections. They reach many rules and the links between problems, so whether one matters shows
//! only if the checks run again with another candidate.

use super::{Check, CheckCommand};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::problem::{Code, Severity};
use crate::base::text::join_with_noun;
use crate::diagnosis::rule_runner::Candidate;
use crate::diagnosis::{Diagnosis, diagnose};
use crate::image::{Image, Partition, Progress};
use crate::model::availability::{MinIsrResolver, UncleanElectionPolicy, workable_min_isrs};
use crate::model::effective_configs::{EffectiveConfigs, UnseenConfigs};
use crate::plan::Assessment;
use crate::predict::unclean_policy_on_start;
use foldhash::HashSet;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The other values that an unseen config could have.
pub(super) struct Guess {
    candidates: Vec<Candidate>,
    /// What would then be different, as a clause.
    effect: &'static str,
    /// What settles it, in sentences without the last period.
    help: String,
}

impl Guess {
    /// A doubt if any candidate gives another `result`. The outer `None` is for a cancellation.
    pub(super) fn find_doubt<T: PartialEq>(
        &self,
        Assessment { cluster, diagnosis, .. }: &Assessment,
        result: impl Fn(&Diagnosis) -> T,
        progress: &dyn Progress,
    ) -> Option<Option<Caveat>> {
        let result_with = |candidate| {
            let mut options = diagnosis.options.clone();
            options.lists_disproved = false;
            options.audit_options.candidate = candidate;
            Some(result(&diagnose(cluster, &options, progress)?))
        };

        for candidate in &self.candidates {
            // The plan and the older copies have added to `diagnosis`, which may be the difference.
            let other = result_with(Some(candidate.clone()))?;
            if other != result(diagnosis) && other != result_with(None)? {
                let summary = format!("if {}, {}. {}", describe(candidate), self.effect, self.help);
                return Some(Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary)));
            }
        }
        Some(None)
    }
}

fn describe(candidate: &Candidate) -> String {
    match candidate {
        Candidate::MinIsr(by_leader) => {
            format!("min.insync.replicas is {}", describe_values(by_leader))
        }
        Candidate::UncleanElections => {
            "unclean.leader.election.enable is true on the controllers".to_owned()
        }
    }
}

/// `2 on the brokers`, or `1 on brokers 1 and 3, and 2 on broker 2`.
fn describe_values(by_leader: &BTreeMap<i32, i32>) -> String {
    let mut by_value: BTreeMap<i32, Vec<i32>> = BTreeMap::new();
    for (leader, value) in by_leader {
        by_value.entry(*value).or_default().push(*leader);
    }
    if let Ok(value) = by_value.keys().exactly_one() {
        return format!("{value} on the brokers");
    }
    let mut parts =
        by_value.iter().map(|(value, ids)| format!("{value} on {}", join_with_noun("broker", ids)));
    parts.join(", and ")
}

/// `None` if the setting is known, or no election is in sight.
pub(super) fn of_unclean_elections(
    Assessment { cluster, diagnosis, .. }: &Assessment,
) -> Option<Guess> {
    let image = diagnosis.audited_state.image();
    let has_replicas = cluster.nodes.iter().any(|node| node.partition_dirs().next().is_some());
    if !has_replicas && image.topics().partition_counts().offline == 0 {
        return None;
    }
    let on_start = unclean_policy_on_start(cluster, image);
    if image.topics().iter().all(|topic| on_start.of_topic(topic).is_some()) {
        return None;
    }

    let sources = cluster.static_configs(&[]);
    let configs = EffectiveConfigs::from_files(image, &sources).with_assumptions();
    let policy = UncleanElectionPolicy::new(image, configs);
    let help = match policy.by_default().unseen() {
        Some(unseen) => describe_with_help(unseen),
        None if policy.by_default().may_be(&true) => "Only their own files count where a start is \
            simulated, so pass those with --server-properties"
            .to_owned(),
        None => return None,
    };
    let effect = "a replica that lacks messages can be elected";
    Some(Guess { candidates: vec![Candidate::UncleanElections], effect, help })
}

fn describe_with_help(unseen: &UnseenConfigs) -> String {
    match Vec::from_iter(unseen.nodes()).as_slice() {
        [] => unseen.help(),
        nodes => format!("It is unknown for {}. {}", join_with_noun("node", nodes), unseen.help()),
    }
}

/// A doubt if the check would end otherwise with a stricter min.insync.replicas on the brokers
/// whose value was not seen, or else what a pass assumes of it. The outer `None` is for a
/// cancellation.
pub(super) fn check_min_isr(
    check: &Check<'_>,
    assessment: &Assessment,
    has_failed: bool,
    progress: &dyn Progress,
) -> Option<Option<Caveat>> {
    let codes = &check.filter.only_codes;
    let Some(asked) = check.least_severity else { return Some(None) };
    // Without `--only`, a guess is a doubt only if it may hide an error.
    let least = if codes.is_empty() { Severity::Error } else { asked };

    // With a stricter value, at-min-isr can also vanish or be about a full ISR, and a lagging
    // replica or a fenced leader can become a symptom.
    let asks_at_min_isr = least == Severity::Info && codes.contains(Code::AT_MIN_ISR.as_str());
    let symptoms = [Code::UNDER_REPLICATED_PARTITION, Code::UNAVAILABLE_PARTITION];
    let asks_symptom_as_cause =
        !check.selects_by_symptom && symptoms.iter().any(|code| codes.contains(code.as_str()));
    let can_vanish = asks_at_min_isr || asks_symptom_as_cause;
    if check.command == CheckCommand::Verify || (has_failed && !can_vanish) {
        return Some(None);
    }

    let image = assessment.diagnosis.audited_state.image();
    let is_degraded = image.topics().partition_counts().under_replicated > 0;
    let asks_under_min_isr = codes.contains(Code::UNDER_MIN_ISR.as_str());
    if !is_degraded && !asks_at_min_isr && !asks_under_min_isr {
        return Some(None);
    }

    let sources = assessment.cluster.static_configs(&[]);
    let configs = EffectiveConfigs::from_files(image, &sources).with_assumptions();
    let resolver = MinIsrResolver::from_configs(configs);
    let isrs = find_isrs_with_guess(image, &resolver);
    let mut guesses = Vec::new();
    if has_failed && asks_at_min_isr {
        guesses.extend(guess_none_at_min_isr(&isrs, &resolver));
    }
    if !has_failed || asks_symptom_as_cause {
        guesses.push(guess_min_isr(&isrs, &resolver, asks_at_min_isr));
    }
    let fails = |diagnosis: &Diagnosis| check.worst_selected(diagnosis) >= Some(least);
    for guess in guesses {
        if let Some(doubt) = guess.find_doubt(assessment, fails, progress)? {
            return Some(Some(doubt));
        }
    }

    let is_gate_for_errors = codes.is_empty() && asked == Severity::Error;
    if has_failed || !(asks_under_min_isr || is_gate_for_errors) {
        return Some(None);
    }
    let highest = isrs.iter().map(|isr| isr.size.max(isr.highest_min_isr)).min();
    Some(highest.map(|highest| {
        let summary =
            format!("this assumes that the brokers' min.insync.replicas is at most {highest}");
        Caveat::remark(CaveatCode::AssumedConfigs, summary)
    }))
}

/// The ISR of a replicated partition whose min.insync.replicas was not seen.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct GuessedIsr {
    leader: i32,
    size: i32,
    highest_min_isr: i32,
}

impl GuessedIsr {
    fn new(partition: &Partition, image: &Image) -> Self {
        Self {
            leader: partition.leader().0,
            size: i32::try_from(partition.isr_count()).unwrap_or(i32::MAX),
            highest_min_isr: *workable_min_isrs(partition, image).end(),
        }
    }

    fn is_at(self, min_isr: i32) -> bool {
        self.size == min_isr.min(self.highest_min_isr)
    }
}

/// Millions of partitions share a few.
fn find_isrs_with_guess(image: &Image, resolver: &MinIsrResolver<'_>) -> HashSet<GuessedIsr> {
    let mut all = HashSet::default();
    for topic in image.topics().iter().filter(|topic| resolver.topic_override(topic).is_none()) {
        for partition in topic.partitions() {
            if partition.replica_count() > 1 && !partition.is_offline() {
                all.insert(GuessedIsr::new(partition, image));
            }
        }
    }
    all.retain(|isr: &GuessedIsr| resolver.is_guessed(isr.leader));
    all
}

/// Its candidates are the values that would put any of `isrs` under the minimum, or also at it.
fn guess_min_isr(
    isrs: &HashSet<GuessedIsr>,
    resolver: &MinIsrResolver<'_>,
    counts_at_min_isr: bool,
) -> Guess {
    let mut unseen = UnseenConfigs::default();
    let mut values = BTreeSet::new();
    for isr in isrs {
        let lowest = if counts_at_min_isr { isr.size.max(2) } else { isr.size.saturating_add(1) };
        if lowest <= isr.highest_min_isr {
            let _ = resolver.inherited(isr.leader).open_all(&mut unseen);
            values.insert(lowest);
        }
    }

    // The highest stops the writes to all of them. Each try costs a whole diagnosis.
    let extremes = values.first().into_iter().chain(values.last());
    let effect = if counts_at_min_isr {
        "other partitions are at min ISR"
    } else {
        "writes with acks=all fail on the partitions with fewer in-sync replicas"
    };
    let on_all = |&value: &i32| isrs.iter().map(|isr| (isr.leader, value)).collect();
    let candidates = extremes.dedup().map(on_all).map(Candidate::MinIsr).collect();
    Guess { candidates, effect, help: describe_with_help(&unseen) }
}

/// Its candidates give each leader a value with which none of its `isrs` is at the minimum. `None`
/// if some leader has no such value.
fn guess_none_at_min_isr(
    isrs: &HashSet<GuessedIsr>,
    resolver: &MinIsrResolver<'_>,
) -> Option<Guess> {
    if isrs.is_empty() {
        return None;
    }

    // Other selected problems may come or go with a stricter value, so both ends are tried.
    let mut strictest = BTreeMap::new();
    let mut mildest = BTreeMap::new();
    let mut unseen = UnseenConfigs::default();
    for (leader, of_leader) in isrs.iter().into_group_map_by(|isr| isr.leader) {
        let highest = of_leader.iter().map(|isr| isr.highest_min_isr).max()?;
        let is_never_at = |value: &i32| of_leader.iter().all(|isr| !isr.is_at(*value));
        strictest.insert(leader, (1..=highest).rfind(is_never_at)?);
        mildest.insert(leader, (1..=highest).find(is_never_at)?);
        let _ = resolver.inherited(leader).open_all(&mut unseen);
    }

    let candidates = [strictest, mildest].into_iter().dedup().map(Candidate::MinIsr).collect();
    Some(Guess {
        candidates,
        effect: "no partition is at min ISR",
        help: describe_with_help(&unseen),
    })
}
