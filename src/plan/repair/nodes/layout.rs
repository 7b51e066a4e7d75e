//! Checks that each node's disks are all here, and only once, and finds the one for its metadata.

use super::Members;
use crate::base::text::{counted, join_and};
use crate::evidence::inventory::is_data_disk;
use crate::evidence::log_dirs::registered_dirs;
use crate::image::Image;
use crate::log::{METADATA_DIR, ServerProperties};
use crate::plan::repair::{Disk, Disks, Preparation, Reason, Refusal};
use itertools::Itertools as _;
use std::path::Path;

/// Where disks are in the wrong machines, any other complaint would mislead.
pub(in crate::plan::repair) fn check_machines(disks: &Disks<'_>) -> Result<(), Refusal> {
    for id in disks.node_ids() {
        NodeDisks::new(disks, id).check_belong_together()?;
    }
    Ok(())
}

pub(in crate::plan::repair) fn choose_metadata_disks(
    disks: &mut Disks<'_>,
    image: Option<&Image>,
) -> Result<(), Refusal> {
    for id in disks.node_ids() {
        let node = NodeDisks::new(disks, id);
        node.check_all_given(image)?;

        let index = disks.indexes_of(id).start + node.find_metadata_disk()?;
        disks.all[index].edits.has_metadata = true;
    }
    Ok(())
}

pub(in crate::plan::repair) fn find_preparations(
    disks: &Disks<'_>,
    members: &Members,
) -> Vec<Preparation> {
    let mut preparations = Vec::new();
    for &Disk { node_id, dir, .. } in &disks.all {
        if !dir.exists {
            preparations.push(Preparation::CreateLogDir { node_id, path: dir.path.to_path_buf() });
        }

        // Only a broker looks for partitions, and only in its log.dirs.
        let is_only_for_metadata = disks.of_node(node_id).len() > 1 && dir.has_only_metadata();
        if members.brokers.contains(&node_id) && !is_only_for_metadata {
            let unexpected = dir.unexpected_dirs.iter().map(|name| dir.path.join(&**name));
            for path in unexpected.chain(dir.misnamed_files()) {
                preparations.push(Preparation::MoveAway { node_id, path });
            }
        }
    }
    preparations
}

struct NodeDisks<'a> {
    id: i32,
    disks: &'a [Disk<'a>],
    config: Option<&'a ServerProperties>,
}

impl<'a> NodeDisks<'a> {
    fn new(disks: &'a Disks<'a>, id: i32) -> Self {
        Self { id, disks: disks.of_node(id), config: disks.server_properties(id) }
    }

    fn paths(&self) -> String {
        join_and(self.disks.iter().map(|disk| disk.dir.path.display()))
    }

    fn configured_dirs(&self) -> Vec<&Path> {
        self.config.into_iter().flat_map(ServerProperties::metadata_and_log_dirs).unique().collect()
    }

    fn check_belong_together(&self) -> Result<(), Refusal> {
        let Self { id, disks, .. } = *self;
        // A meta.properties that was cut short has version 0 too, but no id.
        if disks.iter().any(|disk| disk.node.uses_zookeeper() && disk.dir.node_id().is_some()) {
            let message = format!("node {id} uses ZooKeeper");
            return Err(Reason::Unsupported.refuse(message, "only KRaft clusters can be recovered"));
        }

        for Disk { node, dir, .. } in disks {
            let configured = node.config.as_ref().and_then(ServerProperties::node_id);
            let mut claimed = configured.into_iter().chain(node.id().map(|id| id.0));
            if let Some(other) = claimed.find(|other| *other != id) {
                let message = format!(
                    "{} belongs to node {id}, but it is among the files of node {other}",
                    dir.path.display()
                );
                let hint = "put each disk back into its own machine, and do not change node.id";
                return Err(Reason::Inconsistent.refuse(message, hint));
            }
        }

        let log_count = disks.iter().filter(|disk| disk.dir.metadata_dir.is_some()).count();
        if log_count > 1 || !disks.iter().filter_map(|disk| disk.dir.directory_id()).all_unique() {
            let message =
                format!("{} cannot all be current log directories of node {id}", self.paths());
            let hint = "pass each node once, and its other copies with --backup";
            return Err(Reason::Inconsistent.refuse(message, hint));
        }
        Ok(())
    }

    /// A disk that was not given may have the only copy of some messages.
    fn check_all_given(&self, image: Option<&Image>) -> Result<(), Refusal> {
        let Self { id, disks, .. } = *self;
        let configured = self.configured_dirs().len();
        if configured == disks.len() {
            return Ok(());
        }
        if configured > 0 {
            let message = format!(
                "node {id} has {}, but these are here: {}",
                counted(configured, "log directory", "log directories"),
                self.paths()
            );
            let hint = "pass exactly those in its server.properties. Remove a lost directory from \
                 log.dirs, or format a new one";
            return Err(Reason::MissingNodeOrDisk.refuse(message, hint));
        }

        let registered = image.map(|image| registered_dirs(image, id)).unwrap_or_default();
        let data_disks = disks.iter().filter(|disk| is_data_disk(disk.dir, &registered));
        if data_disks.count() >= registered.len() {
            return Ok(());
        }
        let absent = registered.iter().filter(|&&directory| {
            disks.iter().all(|disk| disk.dir.directory_id() != Some(directory))
        });
        let message = format!(
            "broker {id} has registered the directory.id {}, which is not in {}",
            join_and(absent),
            self.paths()
        );
        let hint = "pass all of its log directories. If one is lost, also pass the broker's \
             current server.properties";
        Err(Reason::MissingNodeOrDisk.refuse(message, hint))
    }

    /// An index into its disks.
    fn find_metadata_disk(&self) -> Result<usize, Refusal> {
        if let Some(index) = self.disks.iter().position(|disk| disk.dir.metadata_dir.is_some()) {
            return Ok(index);
        }

        // A copy is elsewhere than its original, so only the ends of the paths can match.
        let configured = self.configured_dirs().first().copied().unwrap_or(Path::new(""));
        let best = (0..self.disks.len())
            .max_set_by_key(|&index| common_suffix_length(&self.disks[index].dir.path, configured));
        if let [index] = best[..] {
            return Ok(index);
        }

        let message = format!(
            "it is unknown which of {} holds the metadata of node {}",
            self.paths(),
            self.id
        );
        let hint = format!(
            "pass its configuration with --server-properties, or create an empty {METADATA_DIR} \
             there"
        );
        Err(Reason::NeedsOption.refuse(message, hint))
    }
}

fn common_suffix_length(one: &Path, other: &Path) -> usize {
    one.iter().rev().zip(other.iter().rev()).take_while(|(a, b)| a == b).count()
}
