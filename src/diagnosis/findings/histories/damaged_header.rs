use crate::diagnosis::findings::framework::*;

/// A metadata batch whose offset or epoch differs from that of the same batch on another node.
#[derive(Clone, Debug, PartialEq)]
pub struct DamagedHeader {
    /// The node that has it.
    pub node: NodeIndex,
    /// The batch.
    pub location: Location,
}

impl QuorumCheck for DamagedHeader {
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        let all = facts.cluster.damaged_headers.iter();
        all.map(|(&node, location)| Self { node, location: location.clone() }).collect()
    }
}

impl Report for DamagedHeader {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::BatchHeadersDiffer,
        help(
            BYTES_CHANGED,
            "The CRC covers neither the offset nor the epoch, so the node can win an \
             election and truncate the intact logs.",
            AUDIT_ALL_NODES,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let name = cluster.node_name(self.node);
        let summary = format!("a metadata batch on {name} has a damaged offset or epoch");
        Problem::new(Code::BatchHeadersDiffer, self.location.clone(), summary).kafka_behavior(
            "The CRC does not cover these fields. Kafka could mistake this log for the newest \
             one, and truncate the intact logs.",
        )
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        symptom.cause.scope == Scope::Files && symptom.is_on_same_nodes
    }
}
