//! What a simulated outage takes for granted, because the files do not show it.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::model::effective_configs::UnseenConfigs;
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

/// The harm that outages would do if something that was not seen is otherwise than guessed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PossibleHarm {
    /// Each harm with its condition, as a clause.
    pub clauses: Vec<String>,
    /// What must hold for none of them to occur, beside the [`OutageAssumptions`]. Each is a clause
    /// that names no node. Those of racks and directories are left out.
    pub other_conditions: BTreeSet<String>,
    /// The configs that they depend on.
    pub(super) unseen: UnseenConfigs,
    /// What else they depend on, and what settles that.
    others: Vec<Caveat>,
}

impl PossibleHarm {
    pub(crate) fn is_empty(&self) -> bool {
        self.clauses.is_empty()
    }

    pub(super) fn add_doubt(&mut self, code: CaveatCode, summary: impl Into<String>) {
        let doubt = Caveat::doubt(code, summary);
        if !self.others.contains(&doubt) {
            self.others.push(doubt);
        }
    }

    pub(super) fn merge(&mut self, other: Self) {
        self.clauses.extend(other.clauses);
        self.other_conditions.extend(other.other_conditions);
        self.unseen.merge(&other.unseen);
        for doubt in other.others {
            self.add_doubt(doubt.code, doubt.summary);
        }
    }

    /// What is unknown, and what settles it.
    pub(crate) fn to_doubts(&self) -> Vec<Caveat> {
        self.unseen.to_doubt().into_iter().chain(self.others.iter().cloned()).collect()
    }
}
