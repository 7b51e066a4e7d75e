//! Groups problems under their causes, so that one fault raises one alarm.

use crate::base::ids::{NodeId, Offset};
use crate::base::problem::{Code, DataLoss, Defect, Problem, Severity, SubjectId};
use crate::base::text::to_sentence;
use crate::diagnosis::findings::{Finding, IncompleteReplicas};
use crate::diagnosis::rule_runner::is_node_rule;
use crate::diagnosis::rules::Property;
use crate::diagnosis::{Diagnosis, subjects};
use crate::evidence::{Cluster, NodeIndex};
use crate::log::{FileKind, file_name};
use crate::predict::ReplicaFault;
use serde::Serialize;
use std::borrow::{Borrow, BorrowMut};
use std::sync::Arc;

/// What a problem is about. Commands select by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Scope {
    /// How the nodes' logs and identities fit together.
    Quorum,
    /// A node's metadata files.
    Files,
    /// A node's log directories and its server.properties.
    Node,
    /// What the metadata says about the cluster.
    State,
}

/// A problem that nothing else explains, with those that it explains.
#[derive(Clone, Debug, PartialEq)]
pub struct Cause {
    /// The problem itself.
    pub problem: Problem,
    /// What it is about.
    pub scope: Scope,
    /// The nodes on which it was found. Empty for a problem of the cluster's state.
    pub nodes: Vec<NodeIndex>,
    /// Problems that follow from it, or repeat it in another place.
    pub symptoms: Vec<Problem>,
    /// How many more problems of its code were counted, but not kept.
    pub omitted_count: u64,
    finding: Option<Arc<Finding>>,
}

impl Cause {
    /// The problem of a rule, or a reader's defect.
    pub(crate) fn new(
        problem: Problem,
        scope: Scope,
        nodes: impl IntoIterator<Item = NodeIndex>,
    ) -> Self {
        let nodes = nodes.into_iter().collect();
        Self { problem, scope, nodes, symptoms: Vec::new(), omitted_count: 0, finding: None }
    }

    /// Puts a finding into words.
    pub(crate) fn from_finding(finding: impl Into<Finding>, cluster: &Cluster) -> Self {
        let finding = finding.into();
        let mut cause = Self::new(finding.describe(cluster), finding.scope(), finding.nodes());
        cause.finding = Some(Arc::new(finding));
        cause.with_subjects(cluster)
    }

    /// The facts behind its problem, on the first of its nodes. `None` for a rule's problem and for
    /// a reader's defect.
    pub fn finding(&self) -> Option<&Finding> {
        self.finding.as_deref()
    }

    /// Its finding, if it is about replicas.
    pub fn incomplete_replicas(&self) -> Option<&IncompleteReplicas> {
        match self.finding()? {
            Finding::IncompleteReplicas(replicas) => Some(replicas),
            _ => None,
        }
    }

    /// If it costs messages, how many are known to be gone or at risk.
    pub fn lost_messages(&self) -> Option<u64> {
        self.incomplete_replicas()?.lost_messages
    }

    /// Whether the files do not show what is on the disks because of it.
    pub(crate) fn may_explain_anything(&self) -> bool {
        self.finding().is_some_and(Finding::may_explain_anything)
    }

    /// Whether Kafka would get it wrong on startup, although the files are sound.
    pub(crate) fn is_replay_bug(&self) -> bool {
        let has_inherited_config =
            self.problem.code == Code::ORPHAN_TOPIC_CONFIG && self.concerns_start();
        has_inherited_config
            || matches!(self.finding(), Some(Finding::LostUsers(_) | Finding::ReplayFailure(_)))
    }

    /// Whether it is a warning or an error.
    pub(crate) fn needs_action(&self) -> bool {
        self.problem.severity > Severity::Info
    }

    /// Gives its problems their subjects on the nodes.
    pub(crate) fn with_subjects(mut self, cluster: &Cluster) -> Self {
        let event = self.finding().and_then(Finding::event);
        subjects::add_nodes_and_file(&mut self.problem, cluster, &self.nodes, event);
        self
    }

    /// The IDs of the nodes that it is about, sorted. Symptoms count too.
    pub fn node_ids(&self, cluster: &Cluster) -> Vec<NodeId> {
        let mut ids: Vec<NodeId> = self.subject_ids().flat_map(SubjectId::nodes).copied().collect();
        // A setting is the same subject on every node.
        ids.extend(self.nodes.iter().filter_map(|&node| cluster.nodes[node].id()));
        ids.sort_unstable();
        ids.dedup();
        ids
    }

    /// The listed subjects of the problem and its symptoms.
    pub fn subject_ids(&self) -> impl Iterator<Item = &SubjectId> {
        self.problems().flat_map(|problem| problem.subjects.ids())
    }

    /// Whether it is an error in the files, as opposed to one in the state that they describe.
    pub(crate) fn is_error_on_disk(&self) -> bool {
        self.scope != Scope::State && self.problem.severity == Severity::Error
    }

    /// Whether it is the one problem for all paths that this user may not read.
    pub(crate) fn lists_denied_paths(&self) -> bool {
        matches!(self.finding(), Some(Finding::NotPermitted(_)))
    }

    /// Whether it is an error in a node's files that costs records.
    pub(crate) fn loses_records(&self) -> bool {
        self.scope == Scope::Files
            && self.problem.lost.is_some()
            && self.problem.severity == Severity::Error
    }

    /// Its error about a dynamic config that keeps nodes from starting, if it has one.
    pub(crate) fn fatal_config(&self) -> Option<&Problem> {
        self.problems().find(|problem| {
            problem.code.has(Property::FatalConfig) && problem.severity == Severity::Error
        })
    }

    /// The problem and its symptoms.
    pub fn problems(&self) -> impl Iterator<Item = &Problem> + Clone {
        std::iter::once(&self.problem).chain(&self.symptoms)
    }

    pub(crate) fn problems_mut(&mut self) -> impl Iterator<Item = &mut Problem> {
        std::iter::once(&mut self.problem).chain(&mut self.symptoms)
    }

    /// Whether the two differ at most in their fixes, which a plan may have rewritten.
    pub(crate) fn is_same_problem(&self, other: &Self) -> bool {
        self.problem.defect == other.problem.defect
            && self.problem.subjects == other.problem.subjects
            && self.nodes == other.nodes
    }

    /// The symptoms that are the problem itself in another place, and share its text.
    pub fn repetitions(&self) -> impl Iterator<Item = &Problem> {
        self.symptoms.iter().filter(|symptom| symptom.is_same_fault(&self.problem))
    }

    pub(crate) fn into_problems(self) -> impl Iterator<Item = Problem> {
        std::iter::once(self.problem).chain(self.symptoms)
    }

    /// The summary, with the nodes that it is about if the cluster has others.
    pub(crate) fn title(&self, cluster: &Cluster) -> String {
        self.with_nodes(&self.problem.summary, cluster)
    }

    /// The title for a first line, or a row.
    pub(crate) fn standalone_title(&self, cluster: &Cluster) -> String {
        const MAX_NAMED_NODES: usize = 3;
        let summary = &self.problem.summary;

        // A first line has no room for a long list of nodes.
        let count = self.nodes.len();
        if count > MAX_NAMED_NODES && count < cluster.nodes.len() && self.needs_nodes(cluster) {
            return format!("on {count} nodes, {summary}");
        }
        self.with_nodes(summary, cluster)
    }

    fn with_nodes(&self, summary: &str, cluster: &Cluster) -> String {
        if !self.needs_nodes(cluster) {
            summary.to_owned()
        } else if self.nodes.len() == cluster.nodes.len() {
            format!("on every node, {summary}")
        } else {
            format!("on {}, {summary}", cluster.node_names(&self.nodes))
        }
    }

    /// Whether the summary leaves open which nodes it is about.
    fn needs_nodes(&self, cluster: &Cluster) -> bool {
        // A damaged archive is not the problem of any node.
        if self.nodes.is_empty() {
            return false;
        }
        if cluster.nodes.len() == 1 || !matches!(self.scope, Scope::Files | Scope::Node) {
            return false;
        }
        if let Some(finding) = self.finding() {
            return !finding.names_nodes(cluster);
        }

        // A rule about a node's disks names that node, which is enough unless another copy has
        // that ID too.
        let is_about_nodes = is_node_rule(self.problem.code)
            && self.problem.subjects.ids().all(|id| matches!(id, SubjectId::Node(_)));
        !(is_about_nodes && matches!(self.nodes[..], [node] if cluster.has_unique_id(node)))
    }

    /// The title as a sentence, followed by what is at stake for the cluster. Of these one or two
    /// lines, the first has at most one count.
    pub(crate) fn headline_lines(&self, cluster: &Cluster, diagnosis: &Diagnosis) -> Vec<String> {
        let impact = diagnosis.impact_of(self);
        let mut first = vec![to_sentence(&self.standalone_title(cluster))];
        let mut second = Vec::new();
        if let Some(replicas) = self.incomplete_replicas()
            && replicas.lost_messages.is_some()
        {
            let mut loss = replicas.describe_loss().into_iter();
            first.extend(loss.next());
            second.extend(loss);
            second.extend(impact.main);
        } else {
            first.extend(impact.main);
        }
        second.extend(impact.further);
        second.extend(diagnosis.describe_headline_counts(&self.problem));

        let mut lines = vec![first.join(" ")];
        if !second.is_empty() {
            lines.push(second.join(" "));
        }
        lines
    }

    /// Whether its heading can stand for a problem of another node too.
    fn covers(&self, other: &Problem) -> bool {
        self.problem.severity == other.severity && self.problem.is_same_fault(other)
    }

    /// Makes its heading stand for the same problem on another node too.
    fn add_subjects_of(&mut self, other: &Problem) {
        if !other.has_itemized_subjects() {
            for subject in &other.subjects.listed {
                self.problem.subjects.add(subject.clone());
            }
        }
    }

    /// Takes over another cause and its symptoms.
    pub(crate) fn add_as_symptom(&mut self, mut other: Self) {
        self.symptoms.push(other.problem);
        self.symptoms.append(&mut other.symptoms);
    }

    /// Takes over the missing log end of another node. Real damage differs a little between nodes,
    /// and is still one fault. Returns false if these are no two such ends.
    fn merge_missing_end(&mut self, other: &Self) -> bool {
        let Some((first, last)) = self.missing_end() else { return false };
        let Some((other_first, other_last)) = other.missing_end() else { return false };

        let first = first.max(other_first);
        let last = last.max(other_last);
        self.problem.summary =
            format!("the end of the log is missing (at least offsets {first}-{last})");
        self.problem.fingerprint = None;
        self.problem.lost = Some(DataLoss::from_offsets(first..last.plus(1)));
        self.nodes.extend(&other.nodes);
        self.add_subjects_of(&other.problem);
        self.add_as_symptom(other.clone());
        true
    }

    fn missing_end(&self) -> Option<(Offset, Offset)> {
        if self.problem.code != Code::MissingLogEnd || !self.loses_records() {
            return None;
        }
        self.problem.lost_offsets()
    }

    fn explains(&self, other: &Problem) -> bool {
        let problem = &self.problem;
        // Many problems have no place, so that alone does not identify a cause.
        if let Some(cause) = &other.caused_by
            && cause.location == problem.location
            && (cause.location.file.is_some() || cause.code == Some(problem.code))
            && self.needs_action()
        {
            return problem.caused_by.is_none() || problem.code == other.code;
        }

        // A rule reports all its objects in one problem, and what needs no action explains nothing
        // that does.
        if problem.has_itemized_subjects()
            || other.has_itemized_subjects()
            || self.needs_action() != (other.severity > Severity::Info)
        {
            return false;
        }

        // The fix for one small file or duplicate may lose data if applied to another.
        let has_same_fix = problem.location == other.location
            || !problem.fixes.is_empty() && problem.fixes == other.fixes;
        let is_same_kind = problem.code == other.code
            && (!matches!(
                problem.code,
                Code::BadSideFile | Code::DuplicateDirectory | Code::OverlappingSegments
            ) || has_same_fix);
        let is_same_file = problem.location.file.as_ref().is_some_and(|file| {
            let kind = FileKind::find_in_name(&file_name(file));
            problem.location.file == other.location.file
                && (problem.location == other.location || kind.is_some_and(FileKind::is_snapshot))
        });
        let is_same_cut = problem.code == Code::MissingLogEnd
            && matches!(other.code, Code::TruncatedBatch | Code::ZeroTail)
            || (problem.code, problem.severity, other.code)
                == (Code::ZeroTail, Severity::Error, Code::MissingLogEnd);

        // An owner says nothing about the content.
        is_same_kind
            || self.needs_action()
                && (is_same_file && problem.code != Code::WrongOwner || is_same_cut)
    }
}

impl Borrow<Defect> for Cause {
    fn borrow(&self) -> &Defect {
        &self.problem
    }
}

impl BorrowMut<Defect> for Cause {
    fn borrow_mut(&mut self) -> &mut Defect {
        &mut self.problem
    }
}

/// One cause for each fault and harm. If the fault is that of a whole disk, the replicas on it that
/// it harms less are symptoms.
pub(crate) fn group_by_disk(all: Vec<IncompleteReplicas>, cluster: &Cluster) -> Vec<Cause> {
    let mut causes: Vec<Cause> = Vec::new();
    for replicas in all {
        let fault = replicas.fault;
        let is_of_disk = matches!(fault, ReplicaFault::NoDisk | ReplicaFault::OutdatedDisk);
        let next = Cause::from_finding(replicas, cluster);
        let worse = causes.iter_mut().find(|worse| {
            is_of_disk
                && worse.incomplete_replicas().is_some_and(|it| it.fault == fault)
                && next.nodes.iter().all(|node| worse.nodes.contains(node))
        });
        match worse {
            Some(worse) => worse.add_as_symptom(next),
            None => causes.push(next),
        }
    }
    causes
}

/// Puts each problem under the first earlier one that explains it.
pub(crate) fn group_by_cause(all: impl IntoIterator<Item = Cause>) -> Vec<Cause> {
    let mut causes: Vec<Cause> = Vec::new();
    for next in all {
        let is_near = |cause: &Cause| cause.nodes == next.nodes || next.scope == Scope::State;
        match causes.iter_mut().find(|cause| is_near(cause) && cause.explains(&next.problem)) {
            Some(cause) => cause.add_as_symptom(next),
            None => causes.push(next),
        }
    }
    causes
}

/// Reports a cause that several nodes share only once.
pub(crate) fn merge_across_nodes(all: Vec<Cause>) -> Vec<Cause> {
    let mut causes: Vec<Cause> = Vec::new();
    for mut next in all {
        if let Some(cause) = causes.iter_mut().find(|cause| cause.covers(&next.problem)) {
            cause.nodes.append(&mut next.nodes);
            let is_repeat = cause.problem.defect == next.problem.defect
                && cause.problem.fixes == next.problem.fixes
                && cause.problem.notes == next.problem.notes
                && (!next.problem.has_itemized_subjects() || cause.problem == next.problem);
            cause.add_subjects_of(&next.problem);
            if !is_repeat {
                cause.add_as_symptom(next);
            }
        } else if !causes.iter_mut().any(|cause| cause.merge_missing_end(&next)) {
            causes.push(next);
        }
    }
    for cause in &mut causes {
        cause.nodes.sort_unstable();
        cause.nodes.dedup();
    }
    causes
}
