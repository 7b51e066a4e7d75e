//! The quorum according to one copy: voters, former voters and leader.

use crate::diagnosis::PointInTime;
use crate::ids::{NodeId, Uuid};
use crate::image::{QuorumKind, Voter, VoterSet};
use crate::model::Id;
use crate::tree::{Node, Tree};
use serde::Serialize;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct QuorumReport {
    /// `static`, `dynamic`, or `unknown` if the deciding records are missing.
    pub(crate) kind: &'static str,
    /// Null if it may be set in missing records.
    pub(crate) kraft_version: Option<i16>,
    pub(crate) leader: Option<LeaderReport>,
    /// In a dynamic quorum.
    pub(crate) voters: Vec<VoterReport>,
    /// Former voters.
    pub(crate) removed_voters: Vec<RemovedVoter>,
    /// In a static quorum: as the last leader knew them.
    pub(crate) static_voters: Vec<i32>,
    pub(crate) quorum_state: Option<QuorumStateReport>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct LeaderReport {
    pub(crate) id: i32,
    pub(crate) epoch: i32,
    pub(crate) since: Option<PointInTime>,
}

#[derive(Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct VoterReport {
    pub(crate) id: i32,
    pub(crate) directory_id: Uuid,
    pub(crate) endpoints: Vec<String>,
    pub(crate) registered: bool,
    pub(crate) decommissioned: bool,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct RemovedVoter {
    #[serde(flatten)]
    pub(crate) voter: VoterReport,
    /// The first set without it.
    pub(crate) removed: Option<PointInTime>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct QuorumStateReport {
    pub(crate) leader_id: Option<i32>,
    pub(crate) leader_epoch: i32,
    pub(crate) voted_id: Option<i32>,
}

impl QuorumReport {
    pub(crate) fn of(tree: &Tree<'_>) -> Self {
        let image = tree.state().image();
        let (log, quorum) = (image.log(), image.quorum());
        let kind = image.quorum_kind();
        let last = quorum.leaders().last();
        let known = |id: i32| Some(id).filter(|id| *id >= 0);
        Self {
            kind: match kind {
                QuorumKind::Static => "static",
                QuorumKind::Dynamic => "dynamic",
                QuorumKind::Unknown => "unknown",
            },
            kraft_version: image.kraft_level(),
            leader: last.map(|l| LeaderReport {
                id: l.leader.0,
                epoch: l.epoch.0,
                since: PointInTime::of(log, l.record),
            }),
            voters: quorum.voters().map_or_else(Vec::new, |set| {
                let told = set.voters.iter().take(MOST_NODES);
                told.map(|v| voter(tree, v)).collect()
            }),
            removed_voters: removed(tree, quorum.voter_history()),
            static_voters: match (quorum.voters(), last) {
                (None, Some(l)) => l.voters.iter().map(|id| id.0).collect(),
                _ => Vec::new(),
            },
            quorum_state: log.side_files().quorum_state.as_ref().map(|s| QuorumStateReport {
                leader_id: known(s.leader_id.0),
                leader_epoch: s.leader_epoch.0,
                voted_id: known(s.voted_id.0),
            }),
        }
    }
}

fn voter(tree: &Tree<'_>, voter: &Voter) -> VoterReport {
    let controllers = tree.state().image().cluster().controllers();
    let endpoint = |e: &crate::image::Endpoint| format!("{} {}:{}", e.name, e.host, e.port);
    VoterReport {
        id: voter.id.0,
        directory_id: voter.directory,
        endpoints: voter.endpoints.iter().map(endpoint).collect(),
        registered: controllers.contains_key(&voter.id.0),
        decommissioned: controllers.get(&voter.id.0).is_some_and(|c| c.mark.is_some()),
    }
}

/// Voters of earlier sets, by id and directory, that the last set does not have.
fn removed(tree: &Tree<'_>, history: &[Arc<VoterSet>]) -> Vec<RemovedVoter> {
    let key = |voter: &Voter| (voter.id, voter.directory);
    let keys = |set: &VoterSet| set.voters.iter().map(key).collect::<BTreeSet<_>>();
    let Some(last) = history.last() else {
        return Vec::new();
    };
    // Current voters, and those already listed.
    let mut known = keys(last);
    let mut gone: Vec<RemovedVoter> = Vec::new();
    let pairs = history.iter().zip(history.iter().skip(1));
    // The latest removal first, so that a voter removed twice counts once, with that one.
    for (before, after) in pairs.rev() {
        let stay = keys(after);
        for lost in before.voters.iter().filter(|v| !stay.contains(&key(v))) {
            if gone.len() >= MOST_NODES || !known.insert(key(lost)) {
                continue;
            }
            gone.push(RemovedVoter {
                voter: voter(tree, lost),
                removed: PointInTime::of(tree.state().image().log(), after.record),
            });
        }
    }
    gone.sort_by_key(|g| g.voter.id);
    gone
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct ControllerReport {
    pub(crate) id: i32,
    /// Whether it is a voter; none when nothing names any.
    pub(crate) voter: Option<bool>,
    pub(crate) decommissioned: bool,
    /// The same in words.
    pub(crate) note: Option<String>,
    pub(crate) metadata_version: Option<RangeReport>,
    /// Whether any range is open to 32767.
    pub(crate) open_ranges: bool,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RangeReport {
    pub(crate) min: i16,
    pub(crate) max: i16,
}

/// How many controllers and voters are listed: more than any cluster has.
const MOST_NODES: usize = 1000;

/// Registered controllers, by id.
pub(crate) fn controllers(tree: &Tree<'_>) -> Vec<ControllerReport> {
    let image = tree.state().image();
    let voters = image.quorum().voter_ids();
    let controllers = image.cluster().controllers().values();
    controllers
        .take(MOST_NODES)
        .map(|controller| {
            let id = controller.id;
            let record = image.records().controller(controller.registration);
            let features = record.iter().flat_map(|r| r.features.iter());
            let range = features
                .clone()
                .find(|f| f.name.bytes() == crate::image::METADATA_VERSION.as_bytes())
                .map(|f| RangeReport { min: f.min_supported_version, max: f.max_supported_version });
            let open_ranges = features.clone().any(|f| f.max_supported_version == i16::MAX);
            let decommissioned = controller.mark.is_some();
            let since = decommissioned.then(|| tree.note(&Node::Object(Id::Controller(id))).words);
            let note = since.or_else(|| {
                let words = "ranges open to 32767, but not decommissioned";
                open_ranges.then(|| words.to_owned())
            });
            ControllerReport {
                id,
                voter: (!voters.is_empty()).then(|| voters.contains(&NodeId(id))),
                decommissioned,
                note,
                metadata_version: range,
                open_ranges,
            }
        })
        .collect()
}
