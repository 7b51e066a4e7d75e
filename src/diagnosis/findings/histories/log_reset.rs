use crate::base::text::Rfc3339;
use crate::diagnosis::findings::framework::*;
use crate::log::Reset;

/// A cluster that was restored, wiped or repaired between two copies.
#[derive(Clone, Debug, PartialEq)]
pub struct LogReset {
    /// The nodes of which there is no copy from after that.
    pub left_behind: Vec<NodeId>,
    reset: Reset,
}

impl LogReset {
    pub(in crate::diagnosis) fn new(reset: Reset, cluster: &Cluster) -> Self {
        let behind = cluster.superseded_nodes().filter(|copy| copy.last_record <= reset.from);
        Self { left_behind: behind.map(|copy| copy.id).collect(), reset }
    }
}

impl Report for LogReset {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::LogReset,
        help(
            "Between two copies, the cluster was restored from a backup, formatted again or \
             repaired. The changes in the older copies did happen, and `kraftlens history` \
             shows them.",
            "Kafka knows only the current log. Changes after the restored state were undone, \
             so revoked ACLs and credentials may be valid again.",
            "Use `kraftlens diff` to see what was undone, and keep the older copies. If the \
             reset was intended, accept it with `kraftlens verify --write-baseline`.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        Vec::new()
    }

    fn describe(&self, _: &Cluster) -> Problem {
        // Offsets repeat after a reset, so only its time tells it from the next one.
        let name = format!("the log since {}", Rfc3339(self.reset.to));
        let mut subject = Subject::new(SubjectId::Cluster).named(name);
        subject.event = Some(self.reset.first_offset);

        let problem =
            Problem::without_location(Code::LogReset, self.reset.to_string()).about(subject);
        if self.left_behind.is_empty() {
            return problem;
        }
        problem.note(format!(
            "There is no copy of {} from after the reset. Do not start a node that still has the \
             former log.",
            join_with_noun("node", &self.left_behind)
        ))
    }
}
