//! Adds advice to what keeps a node from starting.

use crate::base::problem::{Code, Command, Defect, Fix, Problem};
use crate::base::text::{join_and, join_with_noun};
use crate::evidence::log_dirs::{DirName, LogDir, METADATA_TOPIC};
use crate::evidence::{Cluster, Node};
use crate::log::file_name;
use std::collections::BTreeSet;
use std::path::Path;

/// For an obstacle that is no finding of its own.
pub(super) fn describe_obstacle(defect: &Defect, node: &Node, cluster: &Cluster) -> Problem {
    let problem = Problem::without_advice(defect.clone());
    let Some(path) = defect.location.file.as_deref() else { return problem };

    match (defect.code, node.find_partition_dir(path)) {
        (Code::WrongMode, _) => {
            let fix = Fix::new("give the owner read and write access to the log directory");
            if cluster.has_archive_or_bundle() {
                return problem.fix(fix);
            }

            let disk = node.log_dirs.iter().find(|disk| path.starts_with(&disk.path));
            // A command cannot hold a name that is not in UTF-8.
            let Some(dir) = disk.map_or(path, |disk| &disk.path).to_str() else {
                return problem.fix(fix);
            };
            let chmod = Command::needing_no_cluster(["chmod", "-R", "u+rwX", dir]);
            problem.fix(fix.command(chmod))
        }
        (Code::BadSideFile, Some(_)) => problem.fix(Fix::edit_files(
            "restore the file from another partition of the same topic. Without it, Kafka would \
             treat the partition as a stray",
        )),
        (Code::BadSideFile, _) if path.ends_with("leader-epoch-checkpoint") => problem.fix(
            Fix::edit_files("move each malformed leader-epoch-checkpoint out of the log directory"),
        ),
        (Code::BadSideFile, _) if path.ends_with("meta.properties") => defect.clone().into(),
        (Code::SideFileMismatch, _) if path.ends_with("quorum-state") => {
            problem.fix(Fix::edit_files(
                "move quorum-state out of the log directory before starting this node again",
            ))
        }
        (Code::MisplacedLogDir, _) => {
            match node.log_dirs.iter().find(|disk| path.parent() == Some(&disk.path)) {
                Some(outer) => advise_on_nested_dir(problem, path, outer, cluster),
                None => problem,
            }
        }
        (Code::MissingReplica, _) => problem.fix(Fix::new(
            "mount the volume that the symlink points to. If this is a copy, include the \
             symlink's target",
        )),
        _ => problem,
    }
}

/// For a log directory inside the configured one, as when a container image expects another layout.
fn advise_on_nested_dir(
    problem: Problem,
    nested: &Path,
    outer: &LogDir,
    cluster: &Cluster,
) -> Problem {
    let use_it = format!(
        "set log.dirs to {}, or mount that directory in place of {}. Nothing has to be moved",
        cluster.path_on_node(nested).display(),
        cluster.path_on_node(&outer.path).display()
    );

    let mut topics = BTreeSet::new();
    for entry in outer.storage.list(nested).unwrap_or_default() {
        if let DirName::Partition { topic, .. } = DirName::parse(&file_name(&entry))
            && topic != METADATA_TOPIC
        {
            topics.insert(topic.to_owned());
        }
    }
    let mut clear = format!("take {} out of the log directory", join_and(&outer.unexpected_dirs));
    if !topics.is_empty() {
        let topics = join_with_noun("topic", &Vec::from_iter(topics));
        clear += &format!(". The node then starts without {topics}");
    }

    problem
        .fix(Fix::new(use_it))
        .fix(Fix::edit_files(clear).when("if you do not need the data in there"))
}
