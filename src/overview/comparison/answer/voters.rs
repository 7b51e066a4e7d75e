//! Voters whose disks were restored, wiped, cloned or formatted again.

use super::{Answer, Names};
use crate::compare::changes_from;
use crate::ids::{NodeId, Offset};
use crate::problem::{Fix, Severity};

impl Names<'_> {
    /// The offset after the last record of a copy.
    pub(super) fn end(&self, copy: usize) -> Offset {
        Offset(self.copy(copy).and_then(|copy| copy.last_offset).unwrap_or(-1)).plus(1)
    }

    /// The copies whose nodes have a vote.
    pub(super) fn voting(&self) -> impl Iterator<Item = usize> {
        let election = &self.cluster.election;
        let copies = self.members().map(|member| member.copy).filter(|copy| !election.other_disk.contains(copy));
        copies.filter(|copy| self.node(*copy).is_some_and(|node| election.here.contains(&node)))
    }

    fn voters_known_to(&self, copy: usize) -> Vec<NodeId> {
        self.states.get(copy).map(|state| state.image().quorum().voter_ids()).unwrap_or_default()
    }

    /// A node that was formatted with --standalone although the cluster has other voters.
    // Checked with Kafka 4.4.0: it elects itself, and a healthy voter that follows it truncates its log.
    pub(super) fn standalone(&self) -> Option<Answer> {
        let copies = || self.members().map(|member| member.copy);
        let node = copies().filter(|copy| !self.has_log(*copy)).find_map(|copy| {
            let node = self.node(copy).filter(|node| self.voters_known_to(copy) == [*node])?;
            copies().any(|other| self.voters_known_to(other).iter().any(|voter| *voter != node)).then_some(node)
        })?;
        let answer =
            Answer::new(Severity::Error, format!("Do not start node {node}: it was formatted as the only voter."))
                .why("it would elect itself with an empty log, and other nodes may follow it")
                .step(format!(
                    "format node {node} again with --no-initial-controllers, and start the other voters first"
                ))
                .step_when(
                    Fix::LED,
                    "start it and run add-controller, after remove-controller if it was a voter before",
                );
        Some(answer)
    }

    /// Two identical disks where the disk of another voter is missing.
    pub(super) fn cloned(&self) -> Option<Answer> {
        let election = &self.cluster.election;
        let absent = election.voters.iter().find(|voter| !election.here.contains(voter))?;
        let voting: Vec<usize> = self.voting().collect();
        let [one, other] = *self.comparison.same_directory.iter().find(|[one, other]| {
            voting.len() == election.voters.len()
                && voting.contains(one)
                && self.node(*one) == self.node(*other)
                && self.end(*one) == self.end(*other)
        })?;
        let words = format!(
            "Both {} and {} claim to be node {}, and voter {absent} is not here.",
            self.path(one),
            self.path(other),
            self.node(one)?
        );
        Some(Answer::new(Severity::Warning, words).step(format!(
            "start only one of them, and look for the disk of node {absent}: a clone lacks its records and partitions"
        )))
    }

    /// A node without a vote has records that no voter has, as after restoring the controllers from an old backup.
    pub(super) fn voters_behind(&self) -> Option<Answer> {
        let (best, election) = (self.best(), &self.cluster.election);
        let [history] = self.cluster.histories.as_slice() else { return None };
        let end = self.voting().map(|copy| self.end(copy)).max().filter(|end| *end < self.end(best))?;
        // Otherwise they may be uncommitted records of a leader that is not here.
        let is_lost = history.committed_below > end.0
            || election.here == election.voters && changes_from(self.states.get(best)?.image().log(), end) > 0;
        let words = format!(
            "Do not start the controllers yet: only {}, which has no vote, has offsets {end} to {}.",
            self.name(best),
            self.end(best).plus(-1)
        );
        let answer = Answer::new(Severity::Error, words)
            .why("the elected leader would lack these records, unless the copies were just taken at different times");
        is_lost.then(|| self.restore(answer, &self.voting().collect::<Vec<_>>()))
    }

    /// A voter that is needed for a majority, but cannot join with an empty disk.
    // Checked with Kafka 4.4.0: it stops if it was the last leader, or if it does not know the voters of a dynamic quorum.
    pub(super) fn empty_voter(&self) -> Option<Answer> {
        let quorum = self.states.get(self.best())?.image().quorum();
        let leader = quorum.leaders().last().map(|last| last.leader);
        let stops = |copy: &usize| {
            self.node(*copy) == leader || quorum.voters().is_some() && self.voters_known_to(*copy).is_empty()
        };
        let empty: Vec<usize> = self.voting().filter(|copy| !self.has_log(*copy)).filter(stops).collect();
        let words = format!("The log of {} is gone, and no leader can be elected without it.", self.names(&empty));
        (!empty.is_empty() && self.others(&empty) < self.cluster.election.needed)
            .then(|| self.restore(Answer::new(Severity::Error, words), &empty))
    }

    /// Adds the steps that give these copies the best log.
    fn restore(&self, answer: Answer, copies: &[usize]) -> Answer {
        let (source, targets) = (self.folder(self.best()), self.folders(copies));
        answer
            .repairs(copies)
            .step(self.save_all())
            .step(format!("put a copy of {source} in place of {targets} before any node starts"))
    }

    /// Empty disks with a different cluster.id than the disks that have a log.
    pub(super) fn misformatted(&self) -> Option<Answer> {
        let right = self.cluster.id.as_ref()?;
        let id = |copy: usize| self.copy(copy)?.subject.cluster_id.as_ref().filter(|id| *id != right);
        let wrong: Vec<usize> = self.members().map(|member| member.copy).filter(|copy| id(*copy).is_some()).collect();
        let first = *wrong.first().filter(|_| !wrong.iter().any(|copy| self.has_log(*copy)))?;
        let (path, node) = (self.path(first), self.node(first)?);
        let answer = Answer::new(
            Severity::Error,
            format!("Node {node} cannot join: {path} was formatted with another cluster.id."),
        )
        .why(format!("it has {}, but the cluster is {right}", id(first)?))
        .step(format!(
            "mount the right disk; or, if {path} holds no data, set cluster.id={right} in its meta.properties"
        ))
        .step("run this comparison again before you start any node");
        Some(answer.repairs(&[first]))
    }

    /// A log without meta.properties next to nodes that have one, while a voter is missing. On its own such a log
    /// looks exactly like a copy of only the metadata directory.
    pub(super) fn without_identity(&self) -> Option<Answer> {
        let election = &self.cluster.election;
        let parent = |copy: usize| {
            let folder = self.states.get(copy)?.image().log().folder()?;
            folder.parent().filter(|_| folder.ends_with("__cluster_metadata-0"))?.parent()
        };
        let is_sibling =
            |copy: usize| parent(copy).is_some() && self.voting().any(|voter| parent(voter) == parent(copy));
        let copy =
            self.members().map(|member| member.copy).find(|copy| self.node(*copy).is_none() && is_sibling(*copy))?;
        // Two copies may just as well be a node and its backup.
        let voter = election
            .voters
            .iter()
            .find(|voter| self.members().count() >= election.voters.len() && !election.here.contains(voter))?;
        let directory = election.directories.get(voter).map_or_else(String::new, |id| format!(", directory.id={id}"));
        let words = format!("There is no meta.properties in {}, and a node cannot start without it.", self.path(copy));
        Some(Answer::new(Severity::Warning, words).step(format!(
            "if this is the disk of voter {voter}, recreate the file with version=1, node.id={voter}{directory} and cluster.id={}",
            self.cluster.id.as_ref()?
        )))
    }

    pub(super) fn save_all(&self) -> String {
        let all: Vec<usize> = self.members().map(|member| member.copy).filter(|copy| self.has_log(*copy)).collect();
        format!("save a copy of {}", self.folders(&all))
    }
}
