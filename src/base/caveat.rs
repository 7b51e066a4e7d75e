//! The limits of an answer, as values that a saved answer carries with it.

use super::text::{Detail, ShortForm};
use serde::Serialize;

/// What an answer assumes if it takes a value from a file. Kafka reads that only on startup.
pub(crate) const FILES_ARE_IN_USE: &str =
    "each node runs with the server.properties that was passed";

/// Something that the reader of an answer must know about its limits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Caveat {
    /// What it is about, such as `unknown-past` or `not-compared`.
    #[cfg_attr(test, schemars(with = "String"))]
    pub code: CaveatCode,
    /// For people; the wording may change.
    pub summary: String,
    /// Whether it is an unknown that could change the rows or the verdict of this answer.
    pub is_doubt: bool,
    /// How a page or a note shortens the summary.
    #[serde(skip)]
    pub short_forms: Vec<ShortForm>,
}

/// What a caveat is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CaveatCode {
    /// Values or objects from before the oldest snapshot are unknown.
    UnknownPast,
    /// The files lack records of the time that was asked about.
    MissingRecords,
    /// A condition depends on a value that is not known well enough.
    UndecidedCondition,
    /// The static configs of a node are unknown.
    UnknownConfigs,
    /// A default, or the value of another node, stands in for an unknown config.
    AssumedConfigs,
    /// The static configs or the health of one time stand in for those of another.
    AssumedUnchanged,
    /// Files are assumed to be parts of one log, or to be in a certain order.
    AssumedOrder,
    /// The first of two states is the newer one.
    ReversedStates,
    /// A time is only an upper bound.
    InexactTimes,
    /// A total includes both a row and its parts.
    CountedTwice,
    /// A file or a node was not passed, or could not be used.
    NotRead,
    /// Something was left out of a comparison.
    NotCompared,
    /// Kafka does not apply a record, a config or an ACL.
    NoEffect,
    /// The cluster may not decide as StandardAuthorizer would with these ACLs.
    UnusualAuthorizer,
    /// The state has nothing of a name in the question.
    UnknownName,
    /// The cluster was shut down, so everything looks offline.
    ClusterStopped,
    /// The metadata is that of a node which was killed, so the cluster may have changed since.
    DeadNode,
}

impl Caveat {
    /// `summary` is unescaped, and has its lists in full.
    pub(crate) fn new(code: CaveatCode, summary: impl Into<String>, is_doubt: bool) -> Self {
        Self { code, summary: summary.into(), is_doubt, short_forms: Vec::new() }
    }

    /// An unknown that could change the rows or the verdict. `summary` is unescaped.
    pub(crate) fn doubt(code: CaveatCode, summary: impl Into<String>) -> Self {
        Self::new(code, summary, true)
    }

    /// A limit or an assumption that never changes the exit status. `summary` is unescaped.
    pub(crate) fn remark(code: CaveatCode, summary: impl Into<String>) -> Self {
        Self::new(code, summary, false)
    }

    pub(crate) fn with_short_forms(mut self, parts: impl IntoIterator<Item = ShortForm>) -> Self {
        self.short_forms.extend(parts);
        self
    }

    pub(crate) fn text(&self, detail: Detail) -> String {
        detail.shorten(self.summary.clone(), &self.short_forms)
    }

    /// For an answer in which a file takes the place of a dynamic config.
    pub(crate) fn files_are_in_use() -> Self {
        let summary = format!(
            "this assumes that {FILES_ARE_IN_USE}; until it restarts, a broker may still use an \
             older one"
        );
        Self::remark(CaveatCode::AssumedUnchanged, summary)
    }
}
