//! What a finding is made of, and what its check gets to see. Every finding imports this module
//! with `*`, so it also re-exports what several of them need from elsewhere.

pub(super) use crate::base::error::Location;
pub(super) use crate::base::ids::{NodeId, Offset, Timestamp, Uuid};
pub(super) use crate::base::problem::explanations::{
    AUDIT_ALL_NODES, BYTES_CHANGED, KAFKA_READS_NORMALLY, NO_ACTION_NEEDED, REFUSES_TO_START, help,
};
pub(super) use crate::base::problem::{
    CausedBy, Code, CodeHelp, Downtime, Fix, FixAction, Problem, Severity, Subject, SubjectId,
};
pub(super) use crate::base::text::{
    HumanTime, ShortForm, Thousands, counted, join_all_with_noun, join_and, join_examples,
    join_examples_with_noun, join_with_noun,
};
pub(super) use crate::diagnosis::Scope;
pub(super) use crate::evidence::{Cluster, NodeIndex};
pub(super) use itertools::Itertools as _;
pub(super) use std::path::PathBuf;

use crate::diagnosis::Cause;
use crate::evidence::log_dirs::{LogDir, PartitionDir, StateWithDeletedTopics};
use crate::evidence::{Node, Voters};
use crate::image::Image;
use crate::predict::partition_dirs::DirClassification;
use crate::predict::{NodeStart, Outcome, QuorumElection};

/// How a finding is graded and worded.
pub(super) trait Report {
    /// What it is about.
    const SCOPE: Scope;
    /// What `kraftlens explain` says about its code. Empty if another file has that.
    const HELP: &'static [(Code, CodeHelp)] = &[];
    /// Whether the files then do not show what is on the disks, so that no other result counts.
    const MAY_EXPLAIN_ANYTHING: bool = false;

    /// The nodes on which it was found.
    fn nodes(&self) -> Vec<NodeIndex>;

    /// Its code, severity, words and fixes. Its nodes and its file become its subjects.
    fn describe(&self, cluster: &Cluster) -> Problem;

    /// If it is an event, its offset. A baseline then accepts no later one.
    fn event(&self) -> Option<Offset> {
        None
    }

    /// Whether its summary says which nodes it is about. Otherwise its heading begins with them.
    fn names_nodes(&self, _cluster: &Cluster) -> bool {
        Self::SCOPE == Scope::Quorum
    }

    /// Whether another problem follows from it, and needs no action of its own.
    fn explains(&self, _symptom: &Symptom<'_>) -> bool {
        false
    }

    /// Whether its summary already says what its symptoms with this code do. Only `-v` and the
    /// JSON list those.
    fn restates(&self, _symptom: Code) -> bool {
        false
    }
}

/// A finding that compares the nodes of a cluster.
pub(super) trait QuorumCheck: Sized {
    /// Runs the check. It is only called if there are several nodes.
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self>;
}

/// What a check across nodes gets to see.
pub(crate) struct ClusterFacts<'a> {
    pub cluster: &'a Cluster,
    /// Those of the election.
    pub voters: &'a Voters,
    pub election: &'a QuorumElection<'a>,
    /// What happens if all nodes are started as they are.
    pub outcome: &'a Outcome,
}

/// What a check of one node's log directories gets to see.
pub(crate) struct NodeFacts<'a> {
    pub cluster: &'a Cluster,
    pub outcome: &'a Outcome,
    pub index: NodeIndex,
    pub node: &'a Node,
    pub start: &'a NodeStart,
    /// The metadata that Kafka would compare them with, if that is here.
    pub metadata: Option<&'a StateWithDeletedTopics>,
}

impl<'a> NodeFacts<'a> {
    pub(crate) fn image(&self) -> Option<&'a Image> {
        self.metadata.map(|metadata| metadata.state.image())
    }
}

/// What a check of one partition directory gets to see besides.
pub(crate) struct DirFacts<'a> {
    pub disk: &'a LogDir,
    pub dir: &'a PartitionDir,
    pub classification: &'a DirClassification,
}

impl DirFacts<'_> {
    pub(super) fn path(&self) -> PathBuf {
        self.disk.path.join(&*self.dir.name)
    }
}

/// A problem that a finding may explain.
pub(crate) struct Symptom<'a> {
    pub cause: &'a Cause,
    pub code: Code,
    /// Whether the finding is on all of its nodes.
    pub is_on_same_nodes: bool,
}

impl Symptom<'_> {
    /// Whether it has one of these codes, and only on the finding's nodes.
    pub(super) fn is_local(&self, codes: &[Code]) -> bool {
        self.is_on_same_nodes && codes.contains(&self.code)
    }
}

/// A problem that is located at the first of some nodes.
pub(super) fn problem_of_nodes(
    code: Code,
    cluster: &Cluster,
    nodes: &[NodeIndex],
    summary: String,
) -> Problem {
    let location = nodes.first().map(|&node| Location::file(cluster.nodes[node].path()));
    Problem::new(code, location.unwrap_or_default(), summary)
}

pub(super) fn singular_or_plural<'a, T>(all: &[T], one: &'a str, many: &'a str) -> &'a str {
    if all.len() == 1 { one } else { many }
}

pub(super) fn count_messages(count: u64) -> String {
    counted(Thousands(count), "message", "messages")
}

/// Defines `Finding` with a variant for each struct, and passes its methods on to their [`Report`].
macro_rules! findings {
    (
        across_nodes: [$($($check_path:ident)::+ => $check:ident,)+],
        others: [$($($other_path:ident)::+ => $other:ident,)+],
    ) => {
        $(pub use $($check_path::)+$check;)+
        $(pub use $($other_path::)+$other;)+
        findings!($($check)+ $($other)+);

        /// Runs every check across nodes, whatever the others find.
        pub(super) fn check_quorum(facts: &ClusterFacts<'_>) -> Vec<Finding> {
            let mut all = Vec::new();
            if facts.cluster.nodes.len() > 1 {
                $(all.extend(<$check as QuorumCheck>::find(facts).into_iter().map(Finding::from));)+
            }
            all
        }
    };
    ($($name:ident)+) => {
        /// The facts behind a problem of the quorum, the log directories or the replicas.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Finding {
            $(
                #[doc = concat!("See [`", stringify!($name), "`].")]
                $name(Box<$name>),
            )+
        }

        $(impl From<$name> for Finding {
            fn from(finding: $name) -> Self {
                Self::$name(Box::new(finding))
            }
        })+

        impl Finding {
            pub(super) fn scope(&self) -> Scope {
                match self { $(Self::$name(_) => $name::SCOPE,)+ }
            }

            pub(super) fn may_explain_anything(&self) -> bool {
                match self { $(Self::$name(_) => $name::MAY_EXPLAIN_ANYTHING,)+ }
            }

            pub(super) fn nodes(&self) -> Vec<NodeIndex> {
                match self { $(Self::$name(it) => it.nodes(),)+ }
            }

            pub(super) fn describe(&self, cluster: &Cluster) -> Problem {
                match self { $(Self::$name(it) => it.describe(cluster),)+ }
            }

            pub(super) fn event(&self) -> Option<Offset> {
                match self { $(Self::$name(it) => it.event(),)+ }
            }

            pub(super) fn names_nodes(&self, cluster: &Cluster) -> bool {
                match self { $(Self::$name(it) => it.names_nodes(cluster),)+ }
            }

            pub(super) fn explains(&self, symptom: &Symptom<'_>) -> bool {
                match self { $(Self::$name(it) => it.explains(symptom),)+ }
            }

            pub(crate) fn restates(&self, symptom: Code) -> bool {
                match self { $(Self::$name(it) => it.restates(symptom),)+ }
            }
        }

        impl Code {
            /// The detailed explanation; `None` for audit rules, which provide their own.
            pub(crate) fn help(self) -> Option<CodeHelp> {
                let mut of_findings = [$($name::HELP),+].into_iter().flatten();
                let found = of_findings.find(|(code, _)| *code == self);
                found.map(|(_, help)| *help).or_else(|| self.help_for_defect())
            }
        }
    };
}

pub(super) use findings;
