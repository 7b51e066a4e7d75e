use super::fork_sides::ForkSides;
use crate::base::text::shell_quote_path;
use crate::diagnosis::findings::framework::*;
use crate::evidence::ForkKind;

/// Two groups of nodes that each continued with their own log.
#[derive(Clone, Debug, PartialEq)]
pub struct SplitBrain {
    /// The two groups.
    pub sides: ForkSides,
    /// When the side to keep wrote its first record of its own.
    pub time: Option<Timestamp>,
}

impl QuorumCheck for SplitBrain {
    fn find(ClusterFacts { cluster, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let forks =
            ForkSides::find(cluster, |it| it.kind == ForkKind::SplitBrain && !it.has_equal_states);

        let mut all = Vec::new();
        for sides in forks {
            let batch = cluster.nodes[sides.kept[0]].log.trusted_batch_at(sides.offset);
            let time = batch.map(|batch| batch.header.base_timestamp);
            all.push(Self { sides, time });
        }
        all
    }
}

impl Report for SplitBrain {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::SplitBrain,
        help(
            "Two groups of nodes each elected their own leader, usually because \
             controller.quorum.voters was changed on only some of them.",
            "The side that loses the next election also loses its topics: brokers rename \
             their partitions to *-stray.",
            AUDIT_ALL_NODES,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.sides.other.clone()
    }

    fn event(&self) -> Option<Offset> {
        Some(self.sides.offset)
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let kept = cluster.node_names(&self.sides.kept);
        let other = cluster.node_names(&self.sides.other);
        let how = match (self.sides.last_common, self.time) {
            (Some(last), Some(time)) => {
                format!("{other} diverged from {kept} after offset {last} ({})", HumanTime(time))
            }
            (Some(last), None) => format!("{other} diverged from {kept} after offset {last}"),
            (None, _) => format!("{other} began a second log for the quorum of {kept}"),
        };
        let summary = format!("split brain: {how}");

        let source = cluster.nodes[self.sides.other[0]].path();
        let keep_other = Fix::from(FixAction::Recover(format!(
            "run `kraftlens recover` on the log directories of all nodes, with --source {}, to keep \
             the metadata of {other}",
            shell_quote_path(source)
        )));
        let problem = self.sides.problem(Code::SplitBrain, cluster, summary);
        problem.fix(keep_other.when("if you would rather keep the other side"))
    }
}
