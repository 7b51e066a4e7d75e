//! What a simulated outage takes for granted, because the files do not show it.

use serde::Serialize;
use std::collections::BTreeSet;

/// The conditions under which an outage does no more harm than predicted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct OutageAssumptions {
    /// The highest min.insync.replicas that the brokers may have whose value was not seen. Null if
    /// no such value matters.
    #[serde(rename = "minIsr")]
    pub highest_min_isr: Option<usize>,
    /// The voters that the majority needs, and that are not known to be running: their files were
    /// not given, or their copies end before the others.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    pub healthy_voters: BTreeSet<i32>,
    /// The brokers that lose a log directory, and that halt if it holds their metadata log.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    pub metadata_elsewhere: BTreeSet<i32>,
    /// The brokers that are assumed to reach the remaining voters: their server.properties was not
    /// given, or has addresses of no known node. Empty unless a voter fails.
    #[cfg_attr(test, schemars(with = "Vec<i32>"))]
    pub reach_other_voters: BTreeSet<i32>,
}

impl OutageAssumptions {
    /// Adds the conditions of another outage.
    pub(crate) fn merge(&mut self, other: &Self) {
        if let Some(highest) = other.highest_min_isr {
            self.limit_min_isr(highest);
        }
        self.healthy_voters.extend(&other.healthy_voters);
        self.metadata_elsewhere.extend(&other.metadata_elsewhere);
        self.reach_other_voters.extend(&other.reach_other_voters);
    }

    pub(super) fn limit_min_isr(&mut self, highest: usize) {
        self.highest_min_isr = Some(self.highest_min_isr.map_or(highest, |old| old.min(highest)));
    }
}
