use crate::base::problem::Defect;
use crate::diagnosis::findings::framework::*;
use crate::evidence::Node;
use crate::evidence::log_dirs::{LogDir, PartitionDir, PartitionSummary};

/// Several directories of one partition on one node.
#[derive(Clone, Debug, PartialEq)]
pub struct DuplicateDirectory {
    /// The node that has them.
    pub node: NodeIndex,
    /// The name of the one at which Kafka stops.
    pub name: String,
    /// The one that has all offsets of the others, if there is one.
    pub complete_copy: Option<PathBuf>,
    obstacle: Defect,
}

impl DuplicateDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, obstacle: &Defect) -> Option<Self> {
        if obstacle.code != Code::DuplicateDirectory {
            return None;
        }
        let dir = facts.node.find_partition_dir(obstacle.location.file.as_deref()?)?;
        let disk = find_complete_copy(facts.node, dir);
        Some(Self {
            node: facts.index,
            name: dir.name.to_string(),
            complete_copy: disk.map(|disk| disk.path.join(&*dir.name)),
            obstacle: obstacle.clone(),
        })
    }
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

impl Report for DuplicateDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::DuplicateDirectory,
        help(
            "A replica was being moved between log directories, or was copied manually.",
            "Kafka refuses to start if a partition has two directories.",
            "Keep the one that has all offsets, and move the other out of the log directories.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let choice = match &self.complete_copy {
            Some(path) => format!(
                "keep {}, unless kafka-dump-log finds an invalid batch or a jump in its offsets",
                cluster.path_on_node(path).display()
            ),
            None => format!(
                "compare the directories of {} with kafka-dump-log and keep one (each may have \
                 messages that the others lack)",
                self.name
            ),
        };
        let rest = "Move the rest out of the log directories, but do not delete anything";
        Problem::without_advice(self.obstacle.clone())
            .fix(Fix::edit_files(format!("{choice}. {rest}")))
    }
}
