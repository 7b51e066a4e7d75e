//! The Raft quorum according to control records: kraft.version, voters, leaders by epoch.
//!
//! Follows `KRaftControlRecordStateMachine` and `VoterSetHistory`: the last record wins, reading
//! the snapshot and then the log to its end, whether committed or not.

use crate::base::ids::{Epoch, NodeId, Uuid};
use crate::image::change::Change;
use crate::log::SideFiles;
use crate::record::{LeaderChangeMessage, VotersRecord};
use crate::source::RecordRef;
use std::sync::Arc;

/// A member of a dynamic quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voter {
    /// `node.id`.
    pub id: NodeId,
    /// `directory.id` of its metadata log directory; zero when unknown.
    pub directory_id: Uuid,
    /// Controller listeners: name, host, port.
    pub endpoints: Vec<Endpoint>,
    /// The range of kraft.version it supports.
    pub kraft_version_range: (i16, i16),
}

/// Where a voter listens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// Listener name.
    pub name: Arc<str>,
    /// Host name or address.
    pub host: Arc<str>,
    /// TCP port.
    pub port: u16,
}

/// The complete voter set from one record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterSet {
    /// The VotersRecord.
    pub record: RecordRef,
    /// Its voters in the record's order.
    pub voters: Vec<Voter>,
}

impl VoterSet {
    /// The limit on voters plus endpoints kept across all sets. A real quorum has about a dozen,
    /// with one set per quorum change, but a record in a compressed batch can list millions.
    const MAX_VOTERS_AND_ENDPOINTS: usize = 200_000;

    fn voter_and_endpoint_count(&self) -> usize {
        self.voters.iter().map(|voter| voter.endpoints.len() + 1).sum()
    }
}

/// The start of a leader epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EpochLeader {
    /// The leader epoch of its batch.
    pub epoch: Epoch,
    /// The voter that was elected.
    pub leader: NodeId,
    /// Voter ids as the leader knew them: for a static quorum the only trace of it in the log.
    pub voters: Vec<NodeId>,
    /// The voters that granted their vote.
    pub granting_voters: Vec<NodeId>,
    /// The LeaderChangeMessage.
    pub record: RecordRef,
}

/// Where the voter set is defined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QuorumKind {
    /// In `controller.quorum.voters` of each node: kraft.version 0.
    Static,
    /// In the log: kraft.version 1 and later.
    Dynamic,
    /// The relevant records are missing or unreadable.
    Unknown,
}

/// The quorum according to control records.
#[derive(Clone, Debug, Default)]
pub struct Quorum {
    kraft_version: Option<(i16, RecordRef)>,
    voter_history: Vec<Arc<VoterSet>>,
    /// Voters and endpoints in all sets.
    voter_and_endpoint_count: usize,
    leader_history: Vec<Arc<EpochLeader>>,
    /// The static voters in the node's quorum-state.
    quorum_state_voters: Arc<[NodeId]>,
}

impl Quorum {
    /// The quorum before any record is read.
    pub(crate) fn new(files: &SideFiles) -> Self {
        let voters =
            files.quorum_state.iter().flat_map(|file| file.current_voters.iter().flatten());
        Self { quorum_state_voters: voters.copied().collect(), ..Self::default() }
    }

    /// kraft.version: 1 when voters are in the log (dynamic quorum), 0 when they are in each node's
    /// configuration; `None` if no record sets it, which means 0.
    pub(crate) fn kraft_version(&self) -> Option<(i16, RecordRef)> {
        self.kraft_version
    }

    /// The current voters; `None` in a static quorum.
    pub fn voters(&self) -> Option<&Arc<VoterSet>> {
        self.voter_history.last()
    }

    /// The current voter ids. In a static quorum, they come from the last leader change, or from
    /// quorum-state if the log no longer has one. Empty if unknown.
    pub fn voter_ids(&self) -> Vec<NodeId> {
        match (self.voters(), self.leader_history.last()) {
            (Some(set), _) => set.voters.iter().map(|voter| voter.id).collect(),
            (None, Some(last)) => last.voters.clone(),
            (None, None) => self.quorum_state_voters.to_vec(),
        }
    }

    /// All voter sets seen, ending with the current one. The oldest are dropped if the history
    /// grows too long.
    pub(crate) fn voter_history(&self) -> &[Arc<VoterSet>] {
        &self.voter_history
    }

    /// Leaders in the order of the log.
    pub fn leader_history(&self) -> &[Arc<EpochLeader>] {
        &self.leader_history
    }

    /// The leader of an epoch.
    pub(crate) fn leader_of(&self, epoch: Epoch) -> Option<&Arc<EpochLeader>> {
        self.leader_history.iter().rev().find(|l| l.epoch == epoch)
    }

    pub(in crate::image) fn take_kraft_version(&mut self) -> Option<i16> {
        self.kraft_version.take().map(|(level, _)| level)
    }

    /// Removes all voter sets, and returns the current one.
    pub(in crate::image) fn take_voters(&mut self) -> Option<Arc<VoterSet>> {
        self.voter_and_endpoint_count = 0;
        std::mem::take(&mut self.voter_history).pop()
    }

    pub(crate) fn set_kraft_version(&mut self, handle: RecordRef, level: i16) -> Change {
        let after = (level, handle);
        let before = self.kraft_version.replace(after);
        Change::KraftVersion { before, after }
    }

    pub(crate) fn set_voters(&mut self, handle: RecordRef, record: &VotersRecord<'_>) -> Change {
        let mut entries = 0;
        let fits = |voter: &crate::record::Voter<'_>| {
            entries += voter.endpoints.len() + 1;
            entries <= VoterSet::MAX_VOTERS_AND_ENDPOINTS
        };
        let voters = record
            .voters
            .iter()
            .take_while(fits)
            .map(|voter| Voter {
                id: NodeId(voter.voter_id),
                directory_id: voter.voter_directory_id,
                endpoints: voter
                    .endpoints
                    .iter()
                    .map(|e| Endpoint {
                        name: e.name.to_str().into(),
                        host: e.host.to_str().into(),
                        port: e.port,
                    })
                    .collect(),
                kraft_version_range: (
                    voter.kraft_version_feature.min_supported_version,
                    voter.kraft_version_feature.max_supported_version,
                ),
            })
            .collect();
        let before = self.voter_history.last().cloned();
        let after = Arc::new(VoterSet { record: handle, voters });
        self.voter_and_endpoint_count += after.voter_and_endpoint_count();
        if self.voter_and_endpoint_count > VoterSet::MAX_VOTERS_AND_ENDPOINTS {
            self.drop_older_voter_sets();
        }
        self.voter_history.push(after.clone());
        Change::Voters { before, after }
    }

    /// Drops the older half of the history.
    fn drop_older_voter_sets(&mut self) {
        let half = self.voter_history.len().div_ceil(2);
        for set in self.voter_history.drain(..half) {
            self.voter_and_endpoint_count -= set.voter_and_endpoint_count();
        }
    }

    pub(crate) fn set_leader(
        &mut self,
        handle: RecordRef,
        epoch: Epoch,
        record: &LeaderChangeMessage<'_>,
    ) -> Change {
        let after = Arc::new(EpochLeader {
            epoch,
            leader: NodeId(record.leader_id),
            voters: record.voters.iter().map(|v| NodeId(v.voter_id)).collect(),
            granting_voters: record.granting_voters.iter().map(|v| NodeId(v.voter_id)).collect(),
            record: handle,
        });
        self.leader_history.push(after.clone());
        Change::QuorumLeader { after }
    }
}
