use super::two_metadata_logs::are_disks_of_one_node;
use crate::diagnosis::findings::framework::*;

/// Two log directories with one node ID, which are not that node at different times.
#[derive(Clone, Debug, PartialEq)]
pub struct DuplicateNodeId {
    /// That ID.
    pub id: NodeId,
    /// The copy that is not taken for the node, and the one that is.
    pub copies: [NodeIndex; 2],
    /// If both have the same directory.id too, the voter in whose place one of them may be.
    pub missing_voter: Option<NodeId>,
    /// Whether one of them has another node's server.properties, which no backup has.
    pub is_clone: bool,
    /// Whether the first is a broker on another host, which ran while the second was registered.
    pub is_second_broker: bool,
}

impl QuorumCheck for DuplicateNodeId {
    fn find(ClusterFacts { cluster, voters, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let absent = cluster.absent_voters();
        let voting = cluster.nodes.iter().filter(|node| voters.contains(node)).count();

        let mut all = find_new_nodes_with_taken_ids(cluster);
        for (id, copies) in pairs_with_one_id(cluster) {
            let [older, newer] = copies.map(|node| &cluster.nodes[node]);
            let is_second_broker = cluster.has_taken_id(copies[0]);
            if !older.has_records() || (older.log_end() != newer.log_end() && !is_second_broker) {
                continue;
            }

            let is_clone = older.has_foreign_config() || newer.has_foreign_config();
            if older.directory_id() != newer.directory_id() {
                if !are_disks_of_one_node(cluster, id, copies) {
                    all.push(Self { id, copies, missing_voter: None, is_clone, is_second_broker });
                }
            } else if let [voter] = absent[..]
                && voting == voters.ids.len()
            {
                all.push(Self {
                    id,
                    copies,
                    missing_voter: Some(voter),
                    is_clone,
                    is_second_broker,
                });
            }
        }
        all
    }
}

impl DuplicateNodeId {
    /// The nodes without a file that share their ID with another log directory. Only their
    /// listeners tell a second broker from an old disk of the first.
    pub(crate) fn find_undecided(cluster: &Cluster) -> Vec<NodeIndex> {
        let mut nodes = Vec::new();
        for (_, copies) in pairs_with_one_id(cluster) {
            let [older, newer] = copies.map(|node| &cluster.nodes[node]);
            if older.has_records() && older.directory_id() != newer.directory_id() {
                nodes.extend(copies);
            }
        }
        nodes.retain(|&index| cluster.nodes[index].config.is_none());
        nodes.sort_unstable();
        nodes.dedup();
        nodes
    }
}

/// The nodes that have no records yet, and the ID of a node with the other role.
fn find_new_nodes_with_taken_ids(cluster: &Cluster) -> Vec<DuplicateNodeId> {
    let mut all = Vec::new();
    for owner in cluster.one_copy_per_node() {
        let Some(id) = cluster.nodes[owner].id() else { continue };
        for (index, node) in cluster.nodes.iter().enumerate() {
            if node.id() == Some(id)
                && !node.has_records()
                && node.has_other_role_than(&cluster.nodes[owner])
            {
                all.push(DuplicateNodeId {
                    id,
                    copies: [index, owner],
                    missing_voter: None,
                    is_clone: false,
                    is_second_broker: false,
                });
            }
        }
    }
    all
}

/// Each copy that is not taken for its node, with the one that is. Both have a directory.id.
pub(super) fn pairs_with_one_id(cluster: &Cluster) -> Vec<(NodeId, [NodeIndex; 2])> {
    let current = cluster.one_copy_per_node();
    let mut pairs = Vec::new();
    for older in cluster.node_indexes().filter(|node| !current.contains(node)) {
        if cluster.agrees_with_best(older)
            && !cluster.unused_copies.contains(&older)
            && let Some(id) = cluster.nodes[older].id()
            && let Some(&newer) = current.iter().find(|&&it| cluster.nodes[it].id() == Some(id))
            && [older, newer].iter().all(|&it| cluster.nodes[it].directory_id().is_some())
        {
            pairs.push((id, [older, newer]));
        }
    }
    pairs
}

impl Report for DuplicateNodeId {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::DuplicateNodeId,
        help(
            "A disk was cloned, or two nodes were formatted with the same node.id.",
            "The controllers reject the second node that uses an ID.",
            "Find out which node each log directory belongs to. Only one node may run with \
             that ID.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.copies.to_vec()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let id = self.id;
        let labels = join_and(self.copies.map(|node| cluster.path_label(node)));
        let problem =
            |summary| problem_of_nodes(Code::DuplicateNodeId, cluster, &self.copies, summary);

        if self.is_second_broker {
            let [second, registered] = self.copies.map(|node| cluster.path_label(node));
            let behavior = format!(
                "The registered broker uses {registered}. Kafka rejects the other, which can still \
                 push broker {id} out of the ISR while it runs."
            );
            let fix = format!(
                "stop the broker that uses {second}, and give it an unused node.id and a new, empty \
                 log directory before you start it again"
            );
            let fix = Fix::stop(Downtime::OutOfService, [], fix);
            return problem(format!("two brokers have the node ID {id}: {labels}"))
                .kafka_behavior(behavior)
                .fix(fix.when("if the rejected broker is the new one"));
        }

        let [new, _] = self.copies;
        if !cluster.nodes[new].has_records() {
            let fix = format!(
                "give the node that uses {} an unused node.id, and format a new, empty log directory \
                 for it",
                cluster.path_label(new)
            );
            return problem(format!(
                "a broker and a controller both have the node ID {id}: {labels}"
            ))
            .severity(Severity::Warning)
            .fix(Fix::new(fix).when("if it is the new one"));
        }

        let Some(voter) = self.missing_voter else {
            let summary =
                format!("{labels} are different log directories, but both claim to be node {id}");
            return problem(summary).fix(Fix::new(
                "find out which node each log directory belongs to, and correct node.id in the \
                 meta.properties that is wrong",
            ));
        };

        // A backup looks the same.
        let severity = if self.is_clone { Severity::Error } else { Severity::Warning };
        let summary = format!("both {labels} claim to be node {id}, and voter {voter} is missing");
        problem(summary).severity(severity).fix(Fix::new(
            "keep one of them stopped, and look for the missing node's data. A clone does not \
             have its records or partitions",
        ))
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        let is_contested_replica = symptom.code == Code::REMOVED_DIRECTORY
            && symptom.cause.problem.faulty_nodes == [self.id];
        symptom.is_local(&[Code::SERVER_PROPERTIES])
            || (self.is_second_broker && is_contested_replica)
    }
}
