use crate::base::error::PermissionDenied;
use crate::diagnosis::Cause;
use crate::diagnosis::findings::framework::*;

/// What this user may not read. It comes first, because everything else was concluded without it.
#[derive(Clone, Debug, PartialEq)]
pub struct NotPermitted {
    /// The first such path.
    pub path: PathBuf,
    /// How many more there are.
    pub other_count: usize,
    denied: PermissionDenied,
}

impl NotPermitted {
    pub(in crate::diagnosis) fn find(cluster: &Cluster, of_nodes: &[Cause]) -> Option<Self> {
        // If Kafka's user may not read a file either, another user is no cure.
        let mut paths = cluster.denied_paths.clone();
        for problem in of_nodes.iter().flat_map(Cause::problems) {
            if matches!(problem.code, Code::WrongOwner | Code::WrongMode)
                && let Some(path) = &problem.location.file
            {
                paths.remove(&**path);
            }
        }
        let (path, denied) = paths.pop_first()?;
        Some(Self { path, other_count: paths.len(), denied })
    }
}

impl Report for NotPermitted {
    const SCOPE: Scope = Scope::Node;

    fn nodes(&self) -> Vec<NodeIndex> {
        Vec::new()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let mut summary = format!("cannot read {}: {}", self.path.display(), self.denied);
        if self.other_count > 0 {
            let others = counted(Thousands(self.other_count as u64), "more path", "more paths");
            summary += &format!(", and {others}");
        }
        Problem::new(Code::NotPermitted, Location::file(&*self.path), summary)
            .fix(Fix::new(self.denied.advice()))
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        symptom.code == Code::NotPermitted
    }
}
