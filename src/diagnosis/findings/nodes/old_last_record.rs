use crate::base::text::HumanDuration;
use crate::diagnosis::MaxAge;
use crate::diagnosis::findings::framework::*;
use crate::evidence::Node;
use std::path::Path;

/// Nodes that should be writing records, and show no sign of life.
#[derive(Clone, Debug, PartialEq)]
pub struct OldLastRecord {
    /// The directory that shows it.
    pub path: PathBuf,
    /// How it shows.
    pub silence: Silence,
}

/// How nodes are known to be silent.
#[derive(Clone, Debug, PartialEq)]
pub enum Silence {
    /// A node's newest copy is older than `--max-age` allows.
    TooOld {
        /// `None` if there are only older copies of it.
        node: Option<NodeIndex>,
        /// Its ID, if that is known.
        id: Option<NodeId>,
        /// The time of its last record, if it has one.
        last: Option<Timestamp>,
        /// The limit.
        max_age: MaxAge,
    },
    /// These voters do not run, and the others are too few to elect a leader.
    StoppedMajority(Vec<NodeIndex>),
    /// Nodes that run, but get no records.
    CutOff {
        /// Those nodes.
        nodes: Vec<NodeIndex>,
        /// The age of the newest record among them, in milliseconds.
        age_ms: i64,
    },
}

const CHECK_BACKUP_JOB: &str = "check the backup job";

impl OldLastRecord {
    pub(in crate::diagnosis) fn find(cluster: &Cluster, max_age: Option<MaxAge>) -> Vec<Self> {
        match max_age {
            Some(max_age) => find_old_copies(cluster, max_age),
            None => {
                Vec::from_iter(find_stopped_majority(cluster).or_else(|| find_cut_off(cluster)))
            }
        }
    }
}

fn find_old_copies(cluster: &Cluster, max_age: MaxAge) -> Vec<OldLastRecord> {
    let mut all = Vec::new();
    let mut check = |path: &Path, node, id: Option<NodeId>, last: Option<Timestamp>| {
        if last.is_none_or(|last| max_age.now.millis_since(last) > max_age.millis)
            && !id.is_some_and(|id| cluster.takes_turns(id, max_age.millis))
        {
            let silence = Silence::TooOld { node, id, last, max_age };
            all.push(OldLastRecord { path: path.into(), silence });
        }
    };

    let mut current = cluster.one_copy_per_node();
    if current.is_empty() {
        current.push(cluster.best_node_index);
    }
    for index in current {
        let node = &cluster.nodes[index];
        check(node.path(), Some(index), node.id(), node.last_record_time());
    }

    // The copies of one node can stop while those of the others continue.
    let brokers = cluster.best_node().state().image().cluster().brokers();
    let voters = cluster.voters().ids;
    for copy in cluster.superseded_nodes() {
        if voters.contains(&copy.id) || brokers.contains_key(&copy.id.0) {
            check(&copy.path, None, Some(copy.id), Some(copy.last_record));
        }
    }
    all
}

fn find_stopped_majority(cluster: &Cluster) -> Option<OldLastRecord> {
    let running = cluster.running_nodes();
    let first = &cluster.nodes[*running.first()?];
    let voters = cluster.voters();
    let mut stopped = cluster.one_copy_per_node();
    stopped.retain(|index| voters.contains(&cluster.nodes[*index]) && !running.contains(index));
    if stopped.is_empty() || voters.ids.len() >= stopped.len() + voters.majority() {
        return None;
    }

    // A copy holds no lock either, although its node may be running on another machine.
    let are_originals = stopped.iter().all(|&index| cluster.nodes[index].is_in_place());
    if !are_originals && !running.iter().all(|&index| cluster.nodes[index].is_cut_off()) {
        return None;
    }
    Some(OldLastRecord { path: first.path().into(), silence: Silence::StoppedMajority(stopped) })
}

fn find_cut_off(cluster: &Cluster) -> Option<OldLastRecord> {
    let mut nodes = cluster.running_nodes();
    nodes.retain(|&index| cluster.nodes[index].is_cut_off());
    let path = cluster.nodes[*nodes.first()?].path().into();
    let age_ms = nodes.iter().filter_map(|&node| cluster.nodes[node].last_record_age_ms()).min()?;
    Some(OldLastRecord { path, silence: Silence::CutOff { nodes, age_ms } })
}

impl Report for OldLastRecord {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::OldLastRecord,
        help(
            "The node is down or disconnected, the quorum has no leader, or the backup job \
             has stopped. An incorrect clock has the same effect.",
            "By default (metadata.max.idle.interval.ms), the active controller writes a \
             record twice a second, and every running node fetches it.",
            "Check that the node is running and can reach the quorum. If this is a backup, \
             check the backup job.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        match &self.silence {
            Silence::TooOld { node, .. } => Vec::from_iter(*node),
            Silence::StoppedMajority(_) => Vec::new(),
            Silence::CutOff { nodes, .. } => nodes.clone(),
        }
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        match &self.silence {
            Silence::TooOld { node, id, last, max_age } => {
                let mut problem = self.describe_old_copy(*id, *last, *max_age);
                problem.fixes = fixes_for_old_copy(node.map(|node| &*cluster.nodes[node]));
                problem
            }
            Silence::StoppedMajority(stopped) => self.describe_stopped_majority(cluster, stopped),
            Silence::CutOff { nodes, age_ms } => self.describe_cut_off(cluster, nodes, *age_ms),
        }
    }
}

impl OldLastRecord {
    fn problem(&self, summary: String) -> Problem {
        Problem::new(Code::OldLastRecord, Location::file(&*self.path), summary)
    }

    fn describe_old_copy(
        &self,
        id: Option<NodeId>,
        last: Option<Timestamp>,
        max: MaxAge,
    ) -> Problem {
        let name = id.map_or_else(|| "this node's metadata".to_owned(), |id| format!("node {id}"));
        let Some(last) = last else {
            return self
                .problem(format!("{name} has no timestamped record to check against --max-age"));
        };

        let summary = format!(
            "the last record of {name} is {} old, but --max-age allows only {}",
            HumanDuration::in_seconds(max.now.millis_since(last)),
            HumanDuration(max.millis)
        );
        self.problem(summary).note(format!("The last record was written at {}.", HumanTime(last)))
    }

    fn describe_stopped_majority(&self, cluster: &Cluster, stopped: &[NodeIndex]) -> Problem {
        let names = cluster.all_node_names(stopped);
        let is = singular_or_plural(stopped, "is", "are");
        let ids: Vec<NodeId> =
            stopped.iter().filter_map(|&node| cluster.nodes[node].id()).collect();

        let mut problem = self
            .problem(format!("{names} {is} not running, so the quorum has no majority"))
            .kafka_behavior(
                "Without an active controller, no partition can get a new leader, and no metadata \
                 can change.",
            );
        for &id in &ids {
            problem.subjects.add(Subject::new(SubjectId::Node(id)));
        }
        problem.fix(Fix::start(ids, format!("start {names}")))
    }

    fn describe_cut_off(&self, cluster: &Cluster, nodes: &[NodeIndex], age_ms: i64) -> Problem {
        let summary = format!(
            "{} {} received no metadata for {}",
            cluster.node_names(nodes),
            singular_or_plural(nodes, "is running, but has", "are running, but have"),
            HumanDuration::in_seconds(age_ms)
        );
        let check_clock = Fix::new("compare this machine's clock with the leader's");
        self.problem(summary)
            .kafka_behavior("Either the quorum has no leader, or that leader cannot be reached.")
            .fix(Fix::new("check that a majority of the voters are running and reachable"))
            .fix(check_clock.when("if the quorum is healthy"))
    }
}

fn fixes_for_old_copy(node: Option<&Node>) -> Vec<Fix> {
    let Some(node) = node else { return vec![Fix::new(CHECK_BACKUP_JOB)] };
    if node.is_cut_off() || node.is_live() {
        return vec![Fix::new(
            "check that the quorum has a leader and that this node can reach it",
        )];
    }

    let check_node =
        Fix::new("check whether Kafka is running on this node, and if not, why it stopped");
    if node.log.storage().archive().is_some() {
        vec![Fix::new(CHECK_BACKUP_JOB), check_node.when("if this copy was made recently")]
    } else {
        vec![check_node, Fix::new(CHECK_BACKUP_JOB).when("if this is a backup")]
    }
}
