use crate::diagnosis::Cause;
use crate::diagnosis::findings::framework::*;
use crate::predict::Verdict;

/// A verdict that forbids a start, although no other check has found an error in the files.
#[derive(Clone, Debug, PartialEq)]
pub struct UnsafeStart {
    /// The nodes that must not start.
    pub nodes: Vec<NodeIndex>,
    /// Why they must not.
    pub verdict: Verdict,
}

impl UnsafeStart {
    pub(in crate::diagnosis) fn find(
        cluster: &Cluster,
        verdict: &Verdict,
        others: &[Cause],
    ) -> Option<Self> {
        if !verdict.forbids_start() || others.iter().any(Cause::is_error_on_disk) {
            return None;
        }
        let nodes = match verdict {
            Verdict::LosesMessages(brokers) => brokers.iter().copied().collect(),
            _ => cluster.one_copy_per_node(),
        };
        Some(Self { nodes, verdict: verdict.clone() })
    }
}

impl Report for UnsafeStart {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::UnsafeStart,
        help(
            "Together, these files have data that would be gone after a start. They may be \
             from different clusters, or from different times.",
            "Kafka continues from the log of the voter that it elects, and discards whatever \
             does not match that log.",
            "Check that you passed only the current directories of one cluster. If you did, \
             follow the steps of `kraftlens audit` before you start any node.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let harm = match self.verdict {
            Verdict::LosesMessages(_) => "lose messages",
            Verdict::ForeignVoter => "add a voter that has the log of another cluster",
            _ => "lose metadata",
        };
        let summary = format!("starting {} would {harm}", cluster.node_names(&self.nodes));
        Problem::without_location(Code::UnsafeStart, summary)
    }
}
