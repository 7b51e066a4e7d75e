//! The copies that the source does not continue, as after a split brain.

use super::{MetadataCopies, MetadataCopy};
use crate::base::ids::{Epoch, Offset, Uuid};
use crate::diff::{Action, Difference, Selection, diff};
use crate::evidence::{Cluster, Fork, ForkKind, Node};
use crate::image::State;
use crate::log::BaseSnapshot;
use crate::model::{Id, Kind};
use crate::plan::repair::{NoteCode, Notes};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Two sides that each had a controller, and so may have given one leader epoch to two brokers.
pub(in crate::plan::repair) struct SplitBrain<'a> {
    cluster: &'a Cluster,
    /// The last state that they share, if a log still has it.
    last_common_state: Option<State>,
}

impl<'a> SplitBrain<'a> {
    pub(super) fn find(cluster: &'a Cluster) -> Option<Self> {
        let forks = cluster.forks.iter();
        let last_common = forks
            .filter(|fork| matches!(fork.kind, ForkKind::SplitBrain | ForkKind::DiskRolledBack))
            .filter(|fork| !is_damaged_header(cluster, fork))
            .map(|fork| fork.last_common)
            .min()?;

        let mut nodes = cluster.nodes.iter();
        let log =
            nodes.find_map(|node| node.log.reopen(Some(last_common?), BaseSnapshot::Newest).ok());
        Some(Self { cluster, last_common_state: log.map(|log| State::read(Arc::new(log))) })
    }

    /// A node without records may have been on either side.
    pub(in crate::plan::repair) fn separates(&self, one: &Node, other: &Node) -> bool {
        self.side_of(one) != self.side_of(other) || !one.has_records() || !other.has_records()
    }

    fn side_of(&self, node: &Node) -> Option<usize> {
        let index = self.cluster.nodes.iter().position(|other| std::ptr::eq(&**other, node))?;
        self.cluster.lineages.iter().position(|lineage| lineage.nodes.contains(&index))
    }

    pub(in crate::plan::repair) fn last_common_leader_epoch(
        &self,
        topic: Uuid,
        partition: i32,
    ) -> Option<Epoch> {
        let topic = self.last_common_state.as_ref()?.image().topics().by_id(topic)?;
        Some(topic.partition(partition)?.leader_epoch())
    }
}

/// Whether two logs only seem to diverge, because the offset or the epoch of a batch is damaged.
fn is_damaged_header(cluster: &Cluster, fork: &Fork) -> bool {
    fork.newest_per_side.iter().any(|node| cluster.damaged_headers.contains_key(node))
}

impl MetadataCopies<'_> {
    /// Announces what the other branch tips changed and the source did not, apart from the topics
    /// that the repair takes care of. Returns whether they disagree about a config.
    pub(in crate::plan::repair) fn note_other_branches(
        &self,
        handled_topics: &BTreeSet<Uuid>,
        notes: &mut Notes,
    ) -> bool {
        let Some((source, others)) = self.branch_tips.split_first() else { return false };

        let mut has_disputed_config = false;
        for other in others {
            let branch = Branch { source, other, fork: find_fork(source, other), handled_topics };
            let everything = Selection::default();
            let Ok(()) = diff(source.state, other.state, &everything, &mut |change| {
                if let Some(code) = branch.note_code(&change) {
                    has_disputed_config |= branch.fork.is_some() && change.kind() == Kind::Config;
                    notes.add(code, change.selector_text(), other.node.path().display());
                }
                Ok::<(), !>(())
            });
        }
        has_disputed_config
    }
}

/// The offset from which the source may lack records of `other`. `None` if they share no history.
fn find_fork(source: &MetadataCopy<'_>, other: &MetadataCopy<'_>) -> Option<Offset> {
    if !source.shares_history(other) {
        return None;
    }
    let (_, end) = source.complete_until;
    Some(source.node.first_difference_from(other.node).map_or(end, |first| first.min(end)))
}

struct Branch<'a> {
    source: &'a MetadataCopy<'a>,
    other: &'a MetadataCopy<'a>,
    fork: Option<Offset>,
    handled_topics: &'a BTreeSet<Uuid>,
}

impl Branch<'_> {
    /// `None` unless an administrator may have made this difference on the other branch.
    fn note_code(&self, difference: &Difference) -> Option<NoteCode> {
        if !self.is_reported(difference) {
            return None;
        }

        if difference.action == Action::Removed {
            let fork = self.fork?;
            let origin = difference.before_record.and_then(|at| self.source.node.log.origin(at));
            let is_new = origin.is_some_and(|origin| origin.offset >= fork && !origin.in_snapshot);
            return if is_new { None } else { Some(NoteCode::NotInOtherCopy) };
        }

        // What the other copy has from before the fork, the source has changed on purpose.
        let fork = self.fork.unwrap_or(Offset(0));
        let origin = difference.after_record.and_then(|at| self.other.node.log.origin(at));
        let is_old = origin.is_some_and(|origin| origin.offset < fork);
        if is_old { None } else { Some(NoteCode::OnlyInOtherCopy) }
    }

    fn is_reported(&self, difference: &Difference) -> bool {
        match &difference.id {
            Id::Topic(id) => {
                !self.handled_topics.contains(id) && difference.action != Action::Removed
            }
            Id::Config(resource, _) => !self.supplies_topic(&resource.name),
            _ => matches!(
                difference.kind(),
                Kind::Acl | Kind::Scram | Kind::Quota | Kind::Token | Kind::Feature
            ),
        }
    }

    /// Whether a topic comes from the other branch, with its configs.
    fn supplies_topic(&self, name: &str) -> bool {
        let Some(topic) = self.other.image().topics().by_name(name) else { return false };
        self.source.image().topics().by_name(name).is_none()
            && self.handled_topics.contains(&topic.id())
    }
}
