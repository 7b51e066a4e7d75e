//! The guesses that an answer rests on, and the one message that says what settles them.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{join_and, join_with_noun, shell_quote};
use crate::kafka::admin_commands::DESCRIBE_ALL;
use crate::model::effective_configs::NO_NODE;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

/// Stands for every key, in a question that reads all of a node's static configs.
const ALL_KEYS: &str = "server.properties";
/// Stands for the file itself, in a question about its lines or about the next start.
const FILE_TEXT: &str = "the server.properties";
/// Stands for what a node has described, in a question that compares that with its file.
pub(super) const SECTION: &str = "the running config";

/// Why the value of a config is not known for a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum WhyUnseen {
    /// Nothing was passed for any node.
    NoSource,
    /// Only the configs of other nodes were passed.
    OnlyOtherNodes,
    /// The node's file is needed, and only the output of `kafka-configs.sh` was passed.
    OnlyDescribed,
    /// This file does not set it, and is not complete.
    Excerpt(Arc<Path>),
    /// It is not set, and the default depends on a release that is not known exactly.
    UnknownRelease,
    /// The files are of a later time than the state.
    PastState,
    /// It is set, but masked. With the file, unless it is in the metadata.
    Masked(Option<Arc<Path>>),
    FromProvider,
    Invalid,
    /// The node runs with another value than its file has.
    PendingEdit,
    /// The broker may use seven days instead (KAFKA-17584).
    MayBeDropped,
    /// It is that of a broker which Kafka may or may not choose for a previewed partition.
    Placement,
}

impl WhyUnseen {
    /// Whether no source shows the value, so that `--assume` can fill it.
    pub(crate) fn is_fillable(&self) -> bool {
        self.lacks_source() || matches!(self, Self::UnknownRelease | Self::PastState)
    }

    fn lacks_source(&self) -> bool {
        matches!(
            self,
            Self::NoSource | Self::OnlyOtherNodes | Self::OnlyDescribed | Self::Excerpt(_)
        )
    }

    /// A sentence on why the inputs did not settle it.
    fn describe(&self) -> Option<String> {
        let sentence = match self {
            Self::NoSource => return None,
            Self::Excerpt(path) => {
                let path = path.display();
                return Some(format!("The file {path} is incomplete, and may lack settings"));
            }
            Self::Masked(Some(path)) => {
                return Some(format!("The value is hidden in {}", path.display()));
            }
            Self::OnlyOtherNodes => "The configs that were passed are those of other nodes",
            Self::OnlyDescribed => "The output of kafka-configs.sh cannot replace the file here",
            Self::UnknownRelease => "The default depends on the exact Kafka release",
            Self::PastState => "The configs that were passed apply only to the latest state",
            Self::Masked(None) => "The value is masked or damaged in the metadata",
            Self::FromProvider => "The value comes from a config provider",
            Self::Invalid => "The value that is set is invalid",
            Self::PendingEdit => "The running value differs from that in server.properties",
            Self::MayBeDropped => {
                "Up to Kafka 3.8.0, it can be 7 days whatever the file says (KAFKA-17584). To be \
                 sure, set it in milliseconds in the files, and restart the brokers"
            }
            Self::Placement => {
                "The brokers' values differ, and Kafka chooses the brokers of a new partition. To \
                 choose them yourself, add --replica-assignment to the command in the script"
            }
        };
        Some(sentence.to_owned())
    }
}

/// A set that is never empty. Most guesses have one node and one reason, and so allocate nothing.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct OneOrMore<T> {
    least: T,
    others: BTreeSet<T>,
}

impl<T: Clone + Ord> OneOrMore<T> {
    fn new(least: T) -> Self {
        Self { least, others: BTreeSet::new() }
    }

    fn iter(&self) -> impl Iterator<Item = &T> {
        std::iter::once(&self.least).chain(&self.others)
    }

    fn insert(&mut self, item: &T) {
        if *item < self.least {
            self.others.insert(std::mem::replace(&mut self.least, item.clone()));
        } else if *item > self.least {
            self.others.insert(item.clone());
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct UnseenKey {
    name: &'static str,
    nodes: OneOrMore<i32>,
    /// Not by node: thousands of nodes share a few reasons.
    reasons: OneOrMore<WhyUnseen>,
    /// The likeliest value, if `--assume` takes it.
    suggestion: Option<Arc<str>>,
}

impl UnseenKey {
    fn merge(&mut self, other: &Self) {
        if self.suggestion.is_none() {
            self.suggestion.clone_from(&other.suggestion);
        }
        other.nodes.iter().for_each(|node| self.nodes.insert(node));
        other.reasons.iter().for_each(|why| self.reasons.insert(why));
    }
}

/// The configs that were read without being known, by key and node.
///
/// Keep one for each finding, or for whatever else can change the status, and merge those that do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct UnseenConfigs {
    /// Sorted by name. Every guess has such a list, mostly of one key, for which a map is too large.
    keys: Vec<UnseenKey>,
}

impl UnseenConfigs {
    pub(super) fn of_key(
        key: &'static str,
        node: i32,
        why: WhyUnseen,
        suggestion: Option<&str>,
    ) -> Self {
        let unseen = UnseenKey {
            name: key,
            nodes: OneOrMore::new(node),
            reasons: OneOrMore::new(why),
            suggestion: suggestion.map(Arc::from),
        };
        Self { keys: vec![unseen] }
    }

    pub(super) fn of_file(node: i32, why: WhyUnseen) -> Self {
        Self::of_key(ALL_KEYS, node, why, None)
    }

    pub(super) fn of_file_text(node: i32, why: WhyUnseen) -> Self {
        Self::of_key(FILE_TEXT, node, why, None)
    }

    /// For a period whose nodes need not be today's.
    #[must_use]
    pub(crate) fn without_nodes(mut self) -> Self {
        for unseen in &mut self.keys {
            unseen.nodes = OneOrMore::new(NO_NODE);
        }
        self
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        for unseen in &other.keys {
            match self.keys.binary_search_by_key(&unseen.name, |known| known.name) {
                Ok(index) => self.keys[index].merge(unseen),
                Err(index) => self.keys.insert(index, unseen.clone()),
            }
        }
    }

    /// For a state in the past, to which the files that were passed do not apply.
    #[must_use]
    pub(crate) fn in_past(mut self) -> Self {
        for unseen in &mut self.keys {
            if unseen.reasons.iter().any(WhyUnseen::lacks_source) {
                let past = OneOrMore::new(WhyUnseen::PastState);
                for why in std::mem::replace(&mut unseen.reasons, past).iter() {
                    if !why.lacks_source() {
                        unseen.reasons.insert(why);
                    }
                }
            }
        }
        self
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// The broker configs, each by its first synonym. `server.properties` stands for all of them.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &'static str> {
        self.keys.iter().map(|unseen| unseen.name)
    }

    fn has_key(&self, name: &str) -> bool {
        self.keys().any(|key| key == name)
    }

    /// Whether all configs of a node were asked for, and not just some keys.
    pub(crate) fn has_whole_configs(&self) -> bool {
        [ALL_KEYS, FILE_TEXT, SECTION].iter().any(|key| self.has_key(key))
    }

    /// Whether each key has a value that `--assume` takes.
    pub(super) fn has_suggestions(&self) -> bool {
        self.keys.iter().all(|unseen| unseen.suggestion.is_some())
    }

    pub(crate) fn retain_keys(&mut self, keep: impl Fn(&str) -> bool) {
        self.keys.retain(|unseen| keep(unseen.name));
    }

    /// Those whose IDs are known.
    pub(crate) fn nodes(&self) -> BTreeSet<i32> {
        let ids = self.keys.iter().flat_map(|unseen| unseen.nodes.iter().copied());
        ids.filter(|id| *id != NO_NODE).collect()
    }

    pub(crate) fn reasons(&self) -> impl Iterator<Item = &WhyUnseen> {
        self.keys.iter().flat_map(|unseen| unseen.reasons.iter())
    }

    /// `min.insync.replicas is unknown for nodes 1 and 2`.
    pub(crate) fn describe(&self) -> String {
        let subject = match Vec::from_iter(self.keys())[..] {
            _ if self.has_key(FILE_TEXT) => format!("{FILE_TEXT} is"),
            _ if self.has_key(ALL_KEYS) => "the static configs are".to_owned(),
            [key] => format!("{key} is"),
            _ => format!("{} are", join_and(self.keys())),
        };
        let nodes = Vec::from_iter(self.nodes());
        if nodes.is_empty() {
            return format!("{subject} unknown");
        }
        format!("{subject} unknown for {}", join_with_noun("node", &nodes))
    }

    /// Sentences on why the inputs did not settle it, and what does. The last has no period.
    pub(crate) fn help(&self) -> String {
        // One example of each reason is enough.
        let reasons = self.reasons().sorted().unique_by(|why| std::mem::discriminant(*why));
        let mut sentences = Vec::from_iter(reasons.filter_map(WhyUnseen::describe));

        let describe = format!("the output of `{DESCRIBE_ALL}`");
        let has = |is_it: fn(&WhyUnseen) -> bool| self.reasons().any(is_it);
        let sources = if self.has_key(SECTION) {
            Some(format!("{describe} and each node's server.properties"))
        } else if has(WhyUnseen::lacks_source) && self.needs_file() {
            Some("each node's server.properties".to_owned())
        } else if has(WhyUnseen::lacks_source) {
            Some(format!("each node's server.properties, or {describe},"))
        } else if has(|why| matches!(why, WhyUnseen::Masked(Some(_)))) {
            Some("the original server.properties".to_owned())
        } else {
            None
        };
        match (self.suggest_assumptions(), sources) {
            (Some(assume), Some(sources)) => {
                sentences.push(assume);
                sentences.push(format!("Or pass {sources} with --server-properties"));
            }
            (Some(assume), None) => sentences.push(assume),
            (None, Some(sources)) => {
                sentences.push(format!("Pass {sources} with --server-properties"));
            }
            (None, None) => {}
        }
        sentences.join(". ")
    }

    /// The output of `kafka-configs.sh` hides every login.
    fn needs_file(&self) -> bool {
        self.keys().any(|key| key == FILE_TEXT || key == "sasl.jaas.config")
    }

    /// `None` unless assumptions would settle everything.
    fn suggest_assumptions(&self) -> Option<String> {
        if !self.reasons().all(WhyUnseen::is_fillable) {
            return None;
        }
        let mut options = Vec::new();
        for unseen in &self.keys {
            let assumption = format!("{}={}", unseen.name, unseen.suggestion.as_ref()?);
            options.push(format!("--assume {}", shell_quote(&assumption)));
        }
        Some(format!("Add `{}` if that is true", options.join(" ")))
    }

    /// [`Self::describe`] and [`Self::help`], as an unknown that could change the answer.
    pub(crate) fn to_doubt(&self) -> Option<Caveat> {
        Some(Caveat::doubt(CaveatCode::UnknownConfigs, self.summary()?))
    }

    /// The same for one that leaves the exit status as it is.
    pub(crate) fn to_remark(&self) -> Option<Caveat> {
        Some(Caveat::remark(CaveatCode::UnknownConfigs, self.summary()?))
    }

    fn summary(&self) -> Option<String> {
        (!self.is_empty()).then(|| format!("{}. {}", self.describe(), self.help()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn merged(reads: &[(i32, WhyUnseen)]) -> UnseenConfigs {
        let mut all = UnseenConfigs::default();
        for (node, why) in reads {
            all.merge(&UnseenConfigs::of_key("log.retention.ms", *node, why.clone(), Some("1")));
        }
        all
    }

    #[test]
    fn an_assumption_is_suggested_only_if_it_settles_every_read() {
        let unset = (1, WhyUnseen::NoSource);
        assert!(merged(&[unset.clone(), (2, WhyUnseen::NoSource)]).help().contains("--assume"));

        for node in [0, 1, 2] {
            let all = merged(&[unset.clone(), (node, WhyUnseen::FromProvider)]);
            assert_eq!(all, merged(&[(node, WhyUnseen::FromProvider), unset.clone()]));
            let help = all.without_nodes().help();
            assert!(help.contains("config provider") && !help.contains("--assume"), "{help}");
        }
    }

    #[test]
    fn in_the_past_only_a_missing_source_becomes_a_later_one() {
        let all = merged(&[(1, WhyUnseen::NoSource), (2, WhyUnseen::Invalid)]).in_past();
        assert_eq!(Vec::from_iter(all.reasons()), [&WhyUnseen::PastState, &WhyUnseen::Invalid]);
    }
}
