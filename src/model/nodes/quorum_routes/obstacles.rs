//! What is sure to keep a node from the quorum, at once or as soon as a certain voter leads. An
//! unknown address is no obstacle, but loopback between hosts and the wrong machine for a static
//! voter are.

use super::voter_set::{is_unreachable, lacks_static_voters};
use super::{Loopback, QuorumRoutes, Reach, Route};
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};

/// One reason why a node does not reach the quorum.
#[derive(Debug)]
pub(crate) struct Obstacle {
    pub kind: ObstacleKind,
    /// The nodes at the other end, where the cause may lie just as well.
    pub peers: Vec<i32>,
    /// A clause.
    pub reason: String,
}

/// Identifies an obstacle of a node, also in another state of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ObstacleKind {
    /// None of its addresses leads to a voter.
    NoVoter,
    /// Its address for this static voter is wrong.
    WrongAddress(i32),
    /// It does not listen where the other voters look for it.
    UnservedEndpoint,
    /// This voter has no controller listener of the same name.
    ListenerName(i32),
    /// This voter does not offer its security protocol.
    Protocol(i32),
    Loopback(Loopback),
}

impl Obstacle {
    fn new(kind: ObstacleKind, peers: impl IntoIterator<Item = i32>, reason: String) -> Self {
        Self { kind, peers: Vec::from_iter(peers), reason }
    }
}

impl QuorumRoutes<'_> {
    /// All obstacles of the node that has this file.
    pub(crate) fn obstacles(&self, file: &ServerProperties) -> Vec<Obstacle> {
        let mut all = self.wrong_addresses(file);

        if is_unreachable(self.image, file, self.files.values().copied()) {
            let reason = "the other voters know it by another listener".to_owned();
            all.push(Obstacle::new(ObstacleKind::UnservedEndpoint, [], reason));
        }
        if let Some(loopback) = self.loopback(file) {
            all.push(Obstacle::new(ObstacleKind::Loopback(loopback), [], loopback.describe()));
        }
        for voter in self.voters_without_listener(file) {
            let reason = format!("voter {voter} has no controller listener of the same name");
            all.push(Obstacle::new(ObstacleKind::ListenerName(voter), [voter], reason));
        }
        for conflict in self.protocols.conflicts(file) {
            let id = conflict.controller;
            if self.voters.is_empty() || self.voters.contains(&id) {
                let reason = format!("it {}", conflict.describe());
                all.push(Obstacle::new(ObstacleKind::Protocol(id), [id], reason));
            }
        }
        all
    }

    fn wrong_addresses(&self, file: &ServerProperties) -> Vec<Obstacle> {
        let mut all = Vec::new();
        if !self.voters.is_empty() && lacks_static_voters(self.image, file) {
            let reason = format!("the quorum is static, but {STATIC_VOTERS_KEY} is not set");
            all.push(Obstacle::new(ObstacleKind::NoVoter, [], reason));
        }

        if let Some(list) = self.static_list(file) {
            for route in &list.routes {
                let Some(voter) = route.voter else { continue };
                let Some(reason) = list.describe_fault(route) else { continue };
                all.push(Obstacle::new(ObstacleKind::WrongAddress(voter), route.node(), reason));
            }
        }

        let list = self.bootstrap_list(file);
        if !self.may_be_voter(file) && self.reach(&list) == Reach::None {
            let peers = list.routes.iter().filter_map(Route::node);
            let reason = format!("no address in {} leads to a voter", list.key);
            all.push(Obstacle::new(ObstacleKind::NoVoter, peers, reason));
        }
        all
    }
}
