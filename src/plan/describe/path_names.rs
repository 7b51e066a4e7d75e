//! What the steps call a file.
//!
//! A path inside an archive or a bundle does not exist on any node, and whoever backs it up or
//! edits it has done nothing for the cluster. Such a file is named by its node, and by its place in
//! that node's log directory.

use crate::base::text::{join_all_with_noun, join_and, shell_quote, shell_quote_path};
use crate::evidence::{Cluster, NodeIndex};
use crate::log::file_name;
use itertools::Itertools as _;
use std::path::{Path, PathBuf};

impl Cluster {
    /// The nodes that have these files or directories, each once.
    pub(in crate::plan) fn owners_of(&self, paths: &[PathBuf]) -> Vec<NodeIndex> {
        paths.iter().filter_map(|path| self.owner_of(path)).unique().collect()
    }

    /// One node's directory may be inside another's, so the innermost one counts.
    fn owner_of(&self, path: &Path) -> Option<NodeIndex> {
        let mut roots = Vec::new();
        for (index, node) in self.nodes.iter().enumerate() {
            roots.push((index, node.path()));
            roots.extend(node.log_dirs.iter().map(|disk| (index, &*disk.path)));
        }
        roots.retain(|(_, root)| path.starts_with(root));

        let (owner, _) = roots.into_iter().max_by_key(|(_, root)| root.components().count())?;
        Some(owner)
    }
}

/// Names the files of one cluster.
pub(in crate::plan) struct PathNames<'a> {
    cluster: &'a Cluster,
    is_packed: bool,
}

impl<'a> PathNames<'a> {
    pub(super) fn new(cluster: &'a Cluster) -> Self {
        Self { cluster, is_packed: cluster.has_archive_or_bundle() }
    }

    /// A file on the node that the step is about.
    pub(super) fn local(&self, path: &Path) -> String {
        if !self.is_packed {
            return quote(path);
        }

        let owner = self.cluster.owner_of(path);
        let disks = owner.map_or(&[][..], |node| &self.cluster.nodes[node].log_dirs);
        let Some(disk) = disks.iter().find(|disk| path.starts_with(&disk.path)) else {
            return shell_quote(&file_name(path)).into_owned();
        };

        let with_disk = quote(self.cluster.path_on_node(path));
        let inside = path.strip_prefix(&disk.path).unwrap_or(path);
        let is_log_dir = inside.as_os_str().is_empty();
        match disks.len() {
            1 if is_log_dir => "the log directory".to_owned(),
            1 => quote(inside),
            _ if is_log_dir => format!("the log directory {with_disk}"),
            _ => with_disk,
        }
    }

    /// The list is never shortened, because the operator needs each of them.
    pub(super) fn all_local(&self, paths: &[PathBuf]) -> String {
        join_and(paths.iter().map(|path| self.local(path)))
    }

    /// A file on any node. One in a backup keeps its path, since that is the only place it is in.
    pub(in crate::plan) fn with_node(&self, path: &Path) -> String {
        match self.cluster.owner_of(path) {
            Some(node) if self.is_packed && self.cluster.one_copy_per_node().contains(&node) => {
                format!("{} on {}", self.local(path), self.node_name(&[node]))
            }
            _ => quote(path),
        }
    }

    /// The instruction to back up these metadata directories and log directories.
    pub(super) fn describe_backup(&self, paths: &[PathBuf]) -> String {
        if !self.is_packed {
            return format!("back up {}", self.all_local(paths));
        }

        let mut log_dirs = Vec::new();
        let mut metadata_dirs = Vec::new();
        for path in paths {
            if self.cluster.log_dirs().any(|disk| *disk.path == **path) {
                log_dirs.push(path.clone());
            } else {
                metadata_dirs.push(path.clone());
            }
        }

        let mut parts = Vec::new();
        for (what, dirs) in [("the log directories", log_dirs), ("the metadata log", metadata_dirs)]
        {
            if !dirs.is_empty() {
                parts.push(format!("{what} on {}", self.node_name(&self.cluster.owners_of(&dirs))));
            }
        }
        format!("back up {}. {USE_OWN_FILES}", parts.join(", and "))
    }

    /// Says on which node to carry out an instruction, unless its paths show that.
    pub(super) fn on_node(&self, node: NodeIndex, instruction: String) -> String {
        if !self.is_packed {
            return instruction;
        }
        format!("on {}, {instruction}. {USE_OWN_FILES}", self.node_name(&[node]))
    }

    /// By their IDs, even if there are several copies of one: the steps are for the nodes.
    fn node_name(&self, nodes: &[NodeIndex]) -> String {
        if nodes.iter().any(|&node| self.cluster.nodes[node].id().is_none()) {
            return self.cluster.all_node_names(nodes);
        }
        let ids = self.cluster.node_ids(nodes).into_iter().sorted().dedup().collect_vec();
        join_all_with_noun("node", &ids)
    }
}

/// What follows each backup and each edit of files that came in an archive or a bundle.
pub(super) const USE_OWN_FILES: &str =
    "Work on the node's own directories, not on the archive or bundle";

pub(super) fn quote(path: &Path) -> String {
    shell_quote_path(path)
}
