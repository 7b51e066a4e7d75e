//! Which copies of a node its `server.properties` or their places rule out, whatever their age.

use super::restored_copy::{DatedCopy, find_restored_copies};
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::log::ServerProperties;
use itertools::Itertools as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How much of a configured path a directory matches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PathMatch {
    Nothing,
    /// Only its last component, as in a copy from another machine.
    Name,
    /// All of a relative path with several components.
    Relative,
    /// All of an absolute path.
    Absolute,
}

impl PathMatch {
    /// `place` is canonical.
    pub(crate) fn new(configured: &Path, place: &Path) -> Self {
        if configured.is_absolute() && crate::source::Storage::Disk.canonical(configured) == place {
            Self::Absolute
        } else if configured.iter().count() > 1 && place.ends_with(configured) {
            Self::Relative
        } else if configured.file_name() == place.file_name() {
            Self::Name
        } else {
            Self::Nothing
        }
    }
}

/// A copy of a node, and how well it matches the metadata directory in its own configuration.
struct Placement<'a> {
    index: NodeIndex,
    node: &'a Node,
    place: PathBuf,
    configured: Vec<&'a Path>,
    path_match: PathMatch,
}

impl<'a> Placement<'a> {
    fn new(index: NodeIndex, node: &'a Node) -> Self {
        let place = node.log.storage().canonical(node.path());
        let configured = node.config.iter().flat_map(ServerProperties::metadata_and_log_dirs);
        let configured: Vec<&Path> = configured.collect();
        let mut path_match =
            configured.first().map_or(PathMatch::Nothing, |dir| PathMatch::new(dir, &place));

        // The configured name may be that of a link.
        if node.has_configured_name() {
            path_match = path_match.max(PathMatch::Name);
        }
        Self { index, node, place, configured, path_match }
    }

    /// Whether this copy's configuration names it and not the other, and applies to both. The file
    /// in a backup says nothing about a directory elsewhere that comes without one.
    fn rules_out(&self, other: &Self) -> bool {
        let applies = self.path_match == PathMatch::Absolute
            || self.node.path().parent() == other.node.path().parent()
            || self.configured.first() == other.configured.first();
        applies
            && self.path_match > other.path_match
            && self.configured.iter().all(|dir| PathMatch::new(dir, &other.place) < self.path_match)
    }

    /// Whether this copy is empty, and Kafka may just as well use it. It has no age that could
    /// show it to be the backup, and a start on it is the worse of the two.
    fn may_have_replaced(&self, other: &Self) -> bool {
        !self.node.has_records()
            && other.node.has_records()
            && !self.node.has_other_role_than(other.node)
            && self.path_match >= other.path_match.max(PathMatch::Name)
    }

    /// Whether this copy seems to have been restored in the place of the other, which is newer.
    fn is_restored_over(&self, other: &Self, restored: &[&DatedCopy]) -> bool {
        restored.iter().any(|copy| copy.place == self.place)
            && self.node.last_record_time() < other.node.last_record_time()
    }
}

impl Cluster {
    /// Whether a copy is judged in the place of a newer one that no `server.properties` rules out.
    pub(crate) fn is_taken_for_restored(&self, index: NodeIndex) -> bool {
        let node = &self.nodes[index];
        self.unused_copies.iter().any(|&unused| {
            let other = &self.nodes[unused];
            other.id() == node.id()
                && node.has_records()
                && other.last_record_time() > node.last_record_time()
                && !Placement::new(index, node).rules_out(&Placement::new(unused, other))
        })
    }
}

fn dated_copy(node: &Node) -> Option<DatedCopy> {
    Some(DatedCopy {
        node_id: node.id()?.0,
        place: node.log.storage().canonical(node.path()),
        last_record: node.last_record_time()?,
    })
}

/// The copies in whose place another copy of the same node is judged, sorted.
pub(super) fn find_unused_copies(nodes: &[Arc<Node>]) -> Vec<NodeIndex> {
    let mut indexes: Vec<NodeIndex> = (0..nodes.len()).collect();
    indexes.retain(|&index| nodes[index].id().is_some() && !nodes[index].log_dirs.is_empty());

    let dated: Vec<_> = indexes.iter().filter_map(|&index| dated_copy(&nodes[index])).collect();
    let restored = find_restored_copies(&dated);

    // A bundle shows the directories at its own time only.
    let groups =
        indexes.into_iter().into_group_map_by(|&it| (nodes[it].id(), nodes[it].bundled_at));
    let mut unused = Vec::new();
    for group in groups.into_values().filter(|group| group.len() > 1) {
        let copies: Vec<_> = group.iter().map(|&it| Placement::new(it, &nodes[it])).collect();
        let (ruled_out, possible): (Vec<_>, Vec<_>) =
            copies.iter().partition(|copy| copies.iter().any(|other| other.rules_out(copy)));
        unused.extend(ruled_out.iter().map(|copy| copy.index));
        for copy in &possible {
            let is_replaced = possible.iter().any(|other| {
                other.may_have_replaced(copy) || other.is_restored_over(copy, &restored)
            });
            if is_replaced {
                unused.push(copy.index);
            }
        }
    }

    // Kafka may have been started with another configuration.
    unused.retain(|&index| !nodes[index].is_running());
    unused.sort_unstable();
    unused
}
