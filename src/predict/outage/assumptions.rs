//! What a simulated outage takes for granted, because the files do not show it.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{Thousands, counted, join_with_noun};
use crate::model::availability::HIGHEST_UNSEEN_MIN_ISR;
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

/// Something unseen on which it depends whether an outage does any harm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum OpenQuestion {
    /// These partitions are left with one in-sync replica.
    MinIsr { partitions: u64 },
    /// These offline partitions lose the replica that an unclean election would choose.
    UncleanElection { partitions: u64 },
    /// The majority needs these voters, which may be only brokers.
    VoterRole(Vec<i32>),
    /// These brokers may know no other voter than those that stop.
    BootstrapServers(Vec<i32>),
    /// These brokers halt if their metadata log is in a failed directory.
    MetadataDirectory(Vec<i32>),
    /// The metadata cannot tell which replica of an offline partition still has its messages.
    OfflineReplica,
}

impl OpenQuestion {
    /// The harm and its condition, as a clause.
    pub(crate) fn describe_harm(&self) -> String {
        match self {
            Self::MinIsr { partitions } => format!(
                "{} would reject writes with acks=all if the brokers' min.insync.replicas is \
                 {HIGHEST_UNSEEN_MIN_ISR}",
                counted(Thousands(*partitions), "partition", "partitions")
            ),
            Self::UncleanElection { partitions } => format!(
                "{} would lose the next leader if the controllers allow unclean elections",
                counted(Thousands(*partitions), "offline partition", "offline partitions")
            ),
            Self::VoterRole(ids) => format!(
                "the controllers would lose their majority if {} {}",
                join_with_noun("voter", ids),
                if ids.len() == 1 { "is only a broker" } else { "are only brokers" }
            ),
            Self::BootstrapServers(ids) => format!(
                "{} could be cut off from the quorum if controller.quorum.bootstrap.servers lists \
                 no other voter",
                join_with_noun("broker", ids)
            ),
            Self::MetadataDirectory(ids) => format!(
                "{} would stop if that directory has the metadata log, and partitions or the \
                 quorum could then be harmed",
                join_with_noun("broker", ids)
            ),
            Self::OfflineReplica => {
                "an offline partition would lose a replica that it may need".to_owned()
            }
        }
    }

    /// What is unknown, and what settles it.
    pub(crate) fn to_caveat(&self) -> Caveat {
        let (code, summary) = match self {
            Self::MinIsr { .. } => (
                CaveatCode::UnknownConfigs,
                "the brokers' min.insync.replicas is unknown. Pass each broker's file with \
                 --server-properties"
                    .to_owned(),
            ),
            Self::UncleanElection { .. } => (
                CaveatCode::UnknownConfigs,
                "the controllers' unclean.leader.election.enable is unknown. Pass each \
                 controller's file with --server-properties"
                    .to_owned(),
            ),
            Self::VoterRole(ids) => (
                CaveatCode::UnknownConfigs,
                format!(
                    "no controller has registered for {}. To see process.roles, pass each such \
                     node's file with --server-properties",
                    join_with_noun("voter", ids)
                ),
            ),
            Self::BootstrapServers(_) => (
                CaveatCode::UnknownConfigs,
                "the brokers' controller.quorum.bootstrap.servers is unknown. Pass each broker's \
                 file with --server-properties"
                    .to_owned(),
            ),
            Self::MetadataDirectory(ids) => (
                CaveatCode::NotRead,
                format!(
                    "the metadata does not say which directory has a broker's metadata log. Ask \
                     again with the log directories of {}",
                    join_with_noun("broker", ids)
                ),
            ),
            Self::OfflineReplica => (
                CaveatCode::NotRead,
                "the metadata does not show which replica of an offline partition has its \
                 messages. Keep this one until the partition has a leader again"
                    .to_owned(),
            ),
        };
        Caveat::doubt(code, summary)
    }
}
