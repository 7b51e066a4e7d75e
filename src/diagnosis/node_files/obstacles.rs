//! Adds advice to what keeps a node from starting.

use super::full_disk::explain_full_disk;
use crate::base::problem::{Code, Command, Defect, Fix, FixAction, Problem};
use crate::evidence::log_dirs::{LogDir, PartitionDir, PartitionSummary};
use crate::evidence::{Node, NodeProfile};
use crate::image::Image;
use crate::kafka::admin_commands::format_storage_command;
use crate::log::STATIC_VOTERS_KEY;
use std::path::Path;

/// `image` is the metadata of the node's cluster, if that is here.
pub(super) fn describe_obstacle(
    defect: &Defect,
    node: &Node,
    profile: NodeProfile,
    image: Option<&Image>,
) -> Problem {
    let mut problem = Problem::without_advice(defect.clone());
    let Some(path) = defect.location.file.as_deref() else { return problem };
    let disk = node.log_dirs.iter().find(|disk| *disk.path == *path);

    match (defect.code, node.find_partition_dir(path)) {
        (Code::NoMetaProperties, _) if disk.is_some_and(LogDir::is_empty) => {
            problem.fixes = fixes_for_blank_disk(path, node, profile, image);
            problem
        }
        (Code::DiskFull, _) => {
            if let Some(disk) = disk {
                explain_full_disk(&mut problem, node, disk, image);
            }
            problem
        }
        (Code::WrongMode, _) => {
            let disk = node.log_dirs.iter().find(|disk| path.starts_with(&disk.path));
            let dir = disk.map_or(path, |disk| &disk.path).to_string_lossy();
            let chmod = Command::needing_no_cluster(["chmod", "-R", "u+rwX", &dir]);
            problem.fix(
                Fix::new("give the owner read and write access to the log directory")
                    .command(chmod),
            )
        }
        (Code::BadSideFile, Some(_)) => problem.fix(Fix::new(
            "restore the file from another partition of the same topic. Without it, Kafka would \
             treat the partition as a stray",
        )),
        (Code::BadSideFile, _) if path.ends_with("leader-epoch-checkpoint") => problem
            .fix(Fix::new("move each malformed leader-epoch-checkpoint out of the log directory")),
        (Code::BadSideFile, _) if path.ends_with("meta.properties") => defect.clone().into(),
        (Code::SideFileMismatch, _) if path.ends_with("quorum-state") => problem.fix(Fix::new(
            "move quorum-state out of the log directory before starting this node again",
        )),
        (Code::MissingReplica, _) => problem.fix(Fix::new(
            "mount the volume that the symlink points to. If this is a copy, include the \
             symlink's target",
        )),
        (Code::DuplicateDirectory, Some(dir)) => problem.fix(fix_for_duplicate(node, dir)),
        _ => problem,
    }
}

fn fixes_for_blank_disk(
    disk: &Path,
    node: &Node,
    profile: NodeProfile,
    image: Option<&Image>,
) -> Vec<Fix> {
    let mount = Fix::new("mount it, and do not format the empty mount point")
        .when("if its volume is not mounted");
    let audit_first = Fix::new(
        "audit it together with the other nodes before formatting it. Empty voters can elect a \
         leader with an empty log",
    );
    let format = |needs_second_audit| {
        let command = format_command(node, profile, image);
        Fix::from(FixAction::Format {
            node: node.id(),
            disk: disk.into(),
            command,
            needs_second_audit,
        })
    };

    // The blank disk is not the one that votes.
    if node.has_records() {
        return vec![mount, format(false).when("if the disk is new")];
    }
    // Without its configuration and the metadata, nothing shows that it has no vote.
    let are_roles_known = profile.is_controller || node.has_kraft_config() || image.is_some();
    match are_roles_known.then_some(profile.is_controller) {
        Some(false) => {
            // Without an identity the broker's replicas are not judged, and it may be their leader.
            vec![mount, format(true).when("if the disk is new")]
        }
        Some(true) if image.is_some() => vec![mount, audit_first],
        Some(true) => vec![mount, audit_first, format(false).when("if the cluster is new")],
        None => vec![
            mount,
            audit_first.when("if it is a controller"),
            format(false).when("if it is a broker, or the cluster is new"),
        ],
    }
}

/// `None` unless the files show all of its arguments.
fn format_command(node: &Node, profile: NodeProfile, image: Option<&Image>) -> Option<Command> {
    let config = node.config.as_ref()?;
    let cluster_id = image?.log().side_files().cluster_id()?;
    // A path in an archive does not exist on the node.
    if node.log.storage().archive().is_some() {
        return None;
    }

    let joins_quorum = profile.is_controller && config.get(STATIC_VOTERS_KEY).is_none();
    Some(format_storage_command(cluster_id, &config.path, joins_quorum))
}

fn fix_for_duplicate(node: &Node, dir: &PartitionDir) -> Fix {
    let name = &*dir.name;
    let choice = match find_complete_copy(node, dir) {
        Some(disk) => format!(
            "keep {}, unless kafka-dump-log finds an invalid batch or a jump in its offsets",
            disk.path.join(name).display()
        ),
        None => format!(
            "compare the directories of {name} with kafka-dump-log and keep one (each may have \
             messages that the others lack)"
        ),
    };
    Fix::new(choice + ". Move the rest out of the log directories, but do not delete anything")
}

/// Of a node's disks with the partition of `dir`, one whose segment ends cover those of the others.
/// The assignment in the metadata says nothing about that: a move between disks may have been
/// interrupted at any point.
fn find_complete_copy<'a>(node: &'a Node, dir: &PartitionDir) -> Option<&'a LogDir> {
    let copies = node.log_dirs.iter().filter_map(|disk| Some((disk, disk.find_replica_of(dir)?)));
    let logs: Vec<_> = copies
        .map(|(disk, copy)| Some((disk, copy.summarize(disk).ok()?)))
        .collect::<Option<_>>()?;
    if logs.len() < 2 || dir.suffix.is_some() {
        return None;
    }

    let is_complete = |candidate: &PartitionSummary| {
        let mut others = logs.iter().map(|(_, log)| log).filter(|log| log.last_epoch.is_some());
        candidate.end_after_corrupt_batch.is_none()
            && others.all(|log| {
                candidate.last_epoch >= log.last_epoch
                    && candidate.has_all_offsets_in(&(log.start_offset..log.end_offset))
            })
    };
    logs.iter().find(|(_, log)| is_complete(log)).map(|(disk, _)| *disk)
}
