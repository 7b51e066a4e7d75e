//! Which objects the problems of a diagnosis are about, for their rows and their pages.

use super::Subject;
use crate::base::problem::{self, Code, Severity, SubjectId, SubjectRole};
use crate::base::text::{join_and, to_sentence};
use crate::diagnosis::{Cause, Situation};
use crate::evidence::Cluster;
use crate::model::effective_configs::setting_name;
use crate::plan::Assessment;
use crate::predict::outage::Readiness;
use crate::predict::{AdminObject, Loss, ReplicaLoss};
use crate::render::{Link, Page, Row, Tone};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A page with more problems counts the rest, so that its subject's state stays in view.
const MAX_MARKS_ON_PAGE: usize = 4;

/// An error or a warning, as one of its subjects shows it.
#[derive(Clone, Debug)]
pub(crate) struct Mark {
    pub(crate) severity: Severity,
    /// None for a predicted loss, which several problems may cause together.
    pub(crate) code: Option<Code>,
    /// A raw sentence.
    pub(crate) title: Arc<str>,
    /// The index of its cause in the diagnosis.
    pub(crate) cause_index: Option<usize>,
    /// Whether the title is that of this very problem, which has no other subject.
    is_only_subject: bool,
}

impl Mark {
    /// A few words for a cell.
    pub(crate) fn label(&self) -> &'static str {
        self.code.map_or("could lose data", Code::as_str)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MarkedObject {
    Subject(Subject),
    /// A key, on whichever broker.
    BrokerConfig(String),
    TreePath(String),
}

#[derive(Debug, Default)]
pub(crate) struct ProblemMarks {
    /// Each object's marks, the worst first.
    marks: BTreeMap<MarkedObject, Vec<Mark>>,
    /// The nodes whose files are those of a broker, whether or not they have registered.
    pub(crate) nodes_with_broker_files: BTreeSet<i32>,
    /// The voters that `whatif` takes to be down, unless a problem says what is wrong with them.
    pub(crate) down_voters: Vec<i32>,
    /// Whether the quorum cannot elect a leader, or had none in the end.
    pub(crate) has_no_leader: bool,
    /// Whether nothing kept the state up to date in the end. It then only shows how nodes and
    /// partitions were last seen.
    pub(crate) is_state_outdated: bool,
}

impl ProblemMarks {
    pub(crate) fn new(assessment: &Assessment) -> Self {
        let has_no_leader = has_no_leader(assessment);
        let is_state_outdated = has_no_leader || has_ended(assessment);
        let mut marks = Self { has_no_leader, is_state_outdated, ..Self::default() };
        marks.add_losses(&assessment.plan.loss, &assessment.cluster);

        for node in &assessment.cluster.nodes {
            let has_role = node.config.as_ref().is_some_and(|config| config.is_broker());
            if has_role || node.partition_dirs().next().is_some() {
                marks.nodes_with_broker_files.extend(node.id().map(|id| id.0));
            }
        }

        for (index, cause) in assessment.diagnosis.causes.iter().enumerate() {
            marks.add_cause(index, cause, &assessment.cluster);
        }

        let Assessment { cluster, diagnosis, .. } = assessment;
        marks.down_voters = Readiness::new(cluster, &diagnosis.outcome)
            .down_voters(cluster.best_node().state().image());
        marks.down_voters.retain(|id| {
            !marks.marks.contains_key(&MarkedObject::Subject(Subject::Controller(*id)))
        });

        // The lack of votes is the quorum's problem. A node's own says what is wrong with it.
        for of_object in marks.marks.values_mut() {
            of_object.sort_by_key(|it| (Reverse(it.severity), it.code == Some(Code::TooFewVoters)));
            // Thousands of partitions may have a single mark each.
            of_object.shrink_to_fit();
        }
        marks
    }

    fn add_cause(&mut self, index: usize, cause: &Cause, cluster: &Cluster) {
        let title: Arc<str> = to_sentence(&cause.standalone_title(cluster)).into();
        for problem in cause.problems().filter(|it| it.severity > Severity::Info) {
            let is_root_cause = std::ptr::eq(problem, &cause.problem);
            let mark = Mark {
                severity: problem.severity,
                code: Some(problem.code),
                title: title.clone(),
                cause_index: Some(index),
                is_only_subject: is_root_cause && problem.subjects.count == 1,
            };
            // A problem that names the nodes at fault clears those on which it was only found.
            let names_faulty_nodes = !problem.faulty_nodes.is_empty();
            for object in problem.subjects.listed.iter().flat_map(marked_objects) {
                let is_node = matches!(
                    object,
                    MarkedObject::Subject(Subject::Broker(_) | Subject::Controller(_))
                );
                if !(is_node && names_faulty_nodes) {
                    self.add(object, &mark);
                }
            }

            // The node on which it was found need not be its subject: it may have another's disk.
            let mut nodes = problem.faulty_nodes.clone();
            if !names_faulty_nodes && is_root_cause {
                nodes.extend(cause.nodes.iter().filter_map(|node| cluster.nodes[*node].id()));
            }
            for node in nodes {
                self.add(MarkedObject::Subject(Subject::Broker(node.0)), &mark);
                self.add(MarkedObject::Subject(Subject::Controller(node.0)), &mark);
            }
        }
    }

    fn add_losses(&mut self, loss: &Loss, cluster: &Cluster) {
        let mut losses = BTreeMap::<&str, BTreeSet<&str>>::new();
        for topic in loss.objects.iter().filter_map(AdminObject::affected_topic) {
            losses.entry(topic).or_default().insert("metadata");
        }
        for replica in loss.replicas.iter().filter(|it| !is_of_earlier_topic(it, cluster)) {
            losses.entry(&replica.topic).or_default().insert("replicas");
        }
        for messages in &loss.messages {
            losses.entry(&messages.topic).or_default().insert("messages");
        }

        for (topic, kinds) in losses {
            let kinds = join_and(kinds);
            let title =
                format!("This topic could lose {kinds}. Run an audit before you start any node.");
            let mark = Mark {
                severity: Severity::Error,
                code: None,
                title: title.into(),
                cause_index: None,
                is_only_subject: false,
            };
            self.add(MarkedObject::Subject(Subject::Topic(topic.into())), &mark);
        }
    }

    /// An object has one mark for each cause: that of the worst problem which names it.
    fn add(&mut self, object: MarkedObject, mark: &Mark) {
        let marks = self.marks.entry(object).or_default();
        match marks.last_mut().filter(|last| last.cause_index == mark.cause_index) {
            Some(last) if last.severity < mark.severity => *last = mark.clone(),
            Some(_) => {}
            None => marks.push(mark.clone()),
        }
    }

    fn all_of(&self, object: &MarkedObject) -> &[Mark] {
        self.marks.get(object).map_or(&[], Vec::as_slice)
    }

    /// The marks of a subject, the worst first.
    pub(crate) fn of_subject(&self, subject: Subject) -> &[Mark] {
        self.all_of(&MarkedObject::Subject(subject))
    }

    /// The worst mark of a node, in either of its roles.
    pub(crate) fn of_node(&self, id: i32) -> Option<&Mark> {
        let roles = [Subject::Broker(id), Subject::Controller(id)];
        let worst = roles.into_iter().filter_map(|role| self.of_subject(role).first());
        worst.max_by_key(|mark| mark.severity)
    }

    pub(crate) fn of_broker_config(&self, key: &str) -> &[Mark] {
        self.all_of(&MarkedObject::BrokerConfig(setting_name(key).to_owned()))
    }

    pub(crate) fn of_tree_path(&self, path: String) -> &[Mark] {
        self.all_of(&MarkedObject::TreePath(path))
    }

    /// The subjects that have a mark, whether or not the state has them.
    pub(crate) fn subjects(&self) -> impl Iterator<Item = &Subject> {
        self.marks.keys().filter_map(|object| match object {
            MarkedObject::Subject(subject) => Some(subject),
            _ => None,
        })
    }
}

impl Page {
    /// A sentence for each problem, which leads to it.
    pub(crate) fn add_marks(&mut self, marks: &[Mark]) {
        for mark in marks.iter().take(MAX_MARKS_ON_PAGE) {
            let symbol = if mark.severity == Severity::Error { "✗" } else { "!" };
            let mut row = Row::prose("", format!("{symbol} {}", mark.title))
                .with_tone(Tone::from_severity(mark.severity));
            row.link = mark.cause_index.map(|index| Link::Problem(index).into());
            self.linked_line(row);
        }
        if marks.len() > MAX_MARKS_ON_PAGE {
            self.line(format!("  and {} more", marks.len() - MAX_MARKS_ON_PAGE), Tone::Dim);
        }
    }
}

/// Whether one of the marks that a page shows says since when its broker has been down. The title
/// has that time unless it covers several brokers.
pub(super) fn shows_downtime(marks: &[Mark]) -> bool {
    let mut shown = marks.iter().take(MAX_MARKS_ON_PAGE);
    shown.any(|mark| mark.code == Some(Code::BROKER_DOWN) && mark.is_only_subject)
}

/// Whether another topic has taken the name of the one that a directory belongs to.
fn is_of_earlier_topic(replica: &ReplicaLoss, cluster: &Cluster) -> bool {
    let dir = cluster.nodes[replica.node].find_partition_dir(&replica.path);
    let Some(id) = dir.and_then(|dir| dir.valid_topic_id()) else { return false };
    let current = cluster.best_node().state().image().topics().by_name(&replica.topic);
    current.is_some_and(|topic| topic.id() != id)
}

/// A subject marks itself and what it belongs to: a replica marks its partition, topic and broker.
fn marked_objects(subject: &problem::Subject) -> Vec<MarkedObject> {
    let id = &subject.id;
    let path = &subject.tree_path;
    let mut subjects = Vec::new();

    // A problem of one registration says nothing about the node's other role.
    let is_broker = subject.role == Some(SubjectRole::Broker);
    let is_controller = subject.role == Some(SubjectRole::Controller);
    for node in id.nodes() {
        if !is_controller {
            subjects.push(Subject::Broker(node.0));
        }
        if !is_broker && matches!(id, SubjectId::Node(_) | SubjectId::File { .. }) {
            subjects.push(Subject::Controller(node.0));
        }
    }

    if let Some(topic) = id.topic() {
        subjects.push(Subject::Topic(topic.into()));
    }
    if let Some((topic, number)) = id.partition() {
        subjects.push(Subject::Partition(topic.into(), number));
    }
    if let SubjectId::Principal(name) = id {
        subjects.push(Subject::User(name.as_str().into()));
    }

    let mut objects = Vec::from_iter(subjects.into_iter().map(MarkedObject::Subject));
    if let (Some(key), None) = (id.config_key(), id.topic()) {
        objects.push(MarkedObject::BrokerConfig(setting_name(key).to_owned()));
    }
    if !path.is_empty() {
        objects.push(MarkedObject::TreePath(path.clone()));
    }
    objects
}

fn has_no_leader(assessment: &Assessment) -> bool {
    let diagnosis = &assessment.diagnosis;
    let mut problems = diagnosis.causes.iter().flat_map(|cause| cause.problems());
    match diagnosis.situation {
        Situation::NoLeader { .. } => true,
        Situation::Running { .. } if diagnosis.ends_without_leader => true,
        _ => problems.any(|it| it.code == Code::TooFewVoters && it.severity == Severity::Error),
    }
}

/// Whether the cluster was stopped and has not come back, or the end of its log is lost.
fn has_ended(assessment: &Assessment) -> bool {
    match assessment.diagnosis.situation {
        Situation::Stopped { controllers_until: None, .. } | Situation::Starting { .. } => {
            !assessment.cluster.nodes.iter().any(|node| node.is_running())
        }
        Situation::LogMissing | Situation::LogTruncated { .. } => true,
        _ => false,
    }
}
