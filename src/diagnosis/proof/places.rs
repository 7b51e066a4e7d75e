//! The proof that `log.dirs` leads Kafka to the directories that were checked.
//!
//! That is certain for the very directory, and for a bundle of it. A plain copy does not show where
//! it came from. It counts if its path has the part in which the nodes' `log.dirs` differ, since
//! that is where a swap or an edit would show.

use super::{MissingProof, Proven};
use crate::evidence::{Cluster, Fit, Node, Place, path_names};
use crate::kafka::hosts::is_wildcard;
use crate::log::ServerProperties;
use crate::predict::UnknownReason;
use itertools::Itertools as _;
use std::collections::HashMap;
use std::path::Path;

/// Each log directory of a node with a `server.properties` stands for an entry of that file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Places(());

pub(super) fn prove_places(cluster: &Cluster) -> Proven<Places> {
    let mut indexes = cluster.one_copy_per_node();
    indexes.retain(|&index| cluster.nodes[index].config.is_some());
    let nodes = Vec::from_iter(indexes.iter().map(|&index| &*cluster.nodes[index]));

    let by_roles =
        nodes.iter().filter_map(|node| node.config.as_ref()).into_group_map_by(|it| roles(it));
    let layouts: HashMap<_, _> =
        by_roles.into_iter().map(|(roles, files)| (roles, Layout::new(&files))).collect();

    indexes.retain(|&index| {
        let node = &cluster.nodes[index];
        let layout = node.config.as_ref().and_then(|file| layouts.get(&roles(file)));
        !layout.is_some_and(|layout| is_in_its_place(node, layout, &nodes))
    });
    if indexes.is_empty() {
        return Ok(Places(()));
    }

    let names = cluster.node_names(&indexes);
    Err(MissingProof::new(UnknownReason::LogDirs)
        .because(format!("log.dirs may not point to the files of {names}"))
        .listed_as(format!("whether log.dirs points to the files of {names}"))
        .settled_by(
            "compare log.dirs with where the data is on each node. Then run `kraftlens bundle` \
             there with --server-properties, or pass copies that keep those paths",
        ))
}

fn is_in_its_place(node: &Node, layout: &Layout<'_>, all: &[&Node]) -> bool {
    node.log_dirs.iter().all(|disk| {
        let Some(place) = &disk.place else { return false };
        match place.fit {
            Fit::Original => true,
            Fit::Displaced => false,
            Fit::Copy(shared) => {
                shared >= layout.count_telling_names(Path::new(&place.configured))
                    && !all.iter().any(|other| has_better_claim(other, node, place))
            }
        }
    })
}

fn roles(file: &ServerProperties) -> [bool; 2] {
    [file.is_broker(), file.is_controller()]
}

/// What the `log.dirs` of the nodes with the same roles have in common.
struct Layout<'a> {
    /// The paths that each of them has.
    shared: Vec<&'a Path>,
    /// With how many names all paths begin alike.
    prefix_len: usize,
}

impl<'a> Layout<'a> {
    fn new(files: &[&'a ServerProperties]) -> Self {
        let lists = Vec::from_iter(files.iter().map(|file| file.metadata_and_log_dirs()));
        let mut shared = lists.first().cloned().unwrap_or_default();
        shared.retain(|path| lists.iter().all(|list| list.contains(path)));

        let paths = Vec::from_iter(lists.iter().flatten().map(|path| path_names(path)));
        let common = paths.iter().map(|names| {
            names.iter().zip(&paths[0]).take_while(|(name, first)| name == first).count()
        });
        Self { shared, prefix_len: common.min().unwrap_or_default() }
    }

    /// How many names at the end of a configured path tell it from those of the other nodes.
    fn count_telling_names(&self, configured: &Path) -> usize {
        if self.shared.contains(&configured) {
            return 1;
        }
        path_names(configured).len().saturating_sub(self.prefix_len).max(1)
    }
}

/// Whether another node on the same host names the same path, and its directory fits that better.
fn has_better_claim(other: &Node, node: &Node, place: &Place) -> bool {
    let mut places = other.log_dirs.iter().filter_map(|disk| disk.place.as_ref());
    other.id() != node.id()
        && places.any(|it| it.configured == place.configured && it.fit > place.fit)
        && hosts(node).any(|host| hosts(other).any(|it| it.eq_ignore_ascii_case(host)))
}

fn hosts(node: &Node) -> impl Iterator<Item = &str> {
    let listeners = node
        .config
        .iter()
        .flat_map(|file| file.addresses("listeners").chain(file.addresses("advertised.listeners")));
    listeners.map(|(_, host, _)| host).filter(|host| !is_wildcard(host))
}
