use crate::diagnosis::findings::framework::*;
use crate::evidence::compare_snapshots;
use crate::log::file_name;

/// Snapshots with the same name, but different states.
#[derive(Clone, Debug, PartialEq)]
pub struct SnapshotsDisagree {
    /// The first node that has the snapshot, and the one that differs from it.
    pub nodes: Vec<NodeIndex>,
    /// The file of the second.
    pub path: PathBuf,
    /// Whether the second lacks the voters that the first has.
    pub lacks_voters: bool,
    /// How many objects differ.
    pub object_count: u64,
    /// The tree paths of the first few.
    pub first_objects: Vec<String>,
}

impl QuorumCheck for SnapshotsDisagree {
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        let mismatches = compare_snapshots(facts.cluster).into_iter().map(|mismatch| {
            let [(one, _), (other, path)] = mismatch.files;
            Self {
                nodes: vec![one, other],
                path: path.to_path_buf(),
                lacks_voters: mismatch.lacks_voters,
                object_count: mismatch.differing_object_count,
                first_objects: mismatch.first_object_paths,
            }
        });
        mismatches.collect()
    }
}

impl Report for SnapshotsDisagree {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::SnapshotsDisagree,
        help(
            "Nodes wrote different states for the same records, or a snapshot comes from \
             another copy.",
            "Kafka never compares snapshots, so the nodes that load them stay inconsistent \
             permanently.",
            "Run `kraftlens diff` on the two files, and move the wrong one elsewhere before \
             starting its node.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        if self.lacks_voters
            && let [right, wrong] = self.nodes[..]
        {
            let to_stop = cluster.node_ids(&[wrong]);
            let right = cluster.node_name(right);
            let wrong = cluster.node_name(wrong);
            let summary = format!("the snapshot of {wrong} lacks the voters");
            let stop = format!("stop {wrong} for the next step");
            let replace = format!(
                "while {wrong} is stopped, move that file out of the log directory, and copy the \
                 one of the same name from {right}. Run `kraftlens audit` again before you start \
                 {wrong}"
            );
            return Problem::new(Code::SnapshotsDisagree, Location::file(&*self.path), summary)
                .kafka_behavior("A node that loads it would take the quorum for a static one.")
                .fix(Fix::stop(Downtime::ForRepair, to_stop, stop))
                .fix(Fix::edit_files(replace));
        }

        let summary = format!(
            "{} differs between {} in {}",
            file_name(&self.path),
            cluster.node_names(&self.nodes),
            counted(Thousands(self.object_count), "object", "objects")
        );
        let mut problem =
            Problem::new(Code::SnapshotsDisagree, Location::file(&*self.path), summary)
                .kafka_behavior(
                    "Kafka would not notice, and the nodes that load these snapshots would stay \
                 inconsistent permanently.",
                );
        problem.add_listing("The differences include ", &self.first_objects, ".");
        problem
    }
}
