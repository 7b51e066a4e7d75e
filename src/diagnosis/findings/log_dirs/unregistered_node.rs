use crate::diagnosis::findings::framework::*;
use crate::evidence::NodeProfile;
use crate::kafka::levels;

/// A log directory of a node that the metadata does not know.
#[derive(Clone, Debug, PartialEq)]
pub struct UnregisteredNode {
    /// That node.
    pub node: NodeIndex,
    /// Its ID.
    pub id: NodeId,
    /// Its `meta.properties`.
    pub path: PathBuf,
    /// The IDs that are registered.
    pub registered: Vec<i32>,
    /// Whether it was just formatted, and has yet to register.
    pub is_new: bool,
}

impl UnregisteredNode {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Option<Self> {
        let node = facts.node;
        let image = facts.image()?;
        let id = node.id()?;

        // Controllers register from 3.7-IV0 on, and leader changes list the voters.
        let lists_all_nodes = image.features().level(levels::METADATA_VERSION)
            >= levels::CONTROLLER_REGISTRATION
            || !image.quorum().leader_history().is_empty();
        let profile = NodeProfile::from_metadata(image, id);
        // Only its elections name the former voters of a static quorum.
        let mut elections = image.quorum().leader_history().iter();
        let is_known = profile.is_broker
            || profile.is_controller
            || elections.any(|election| election.voters.contains(&id));
        if is_known || !lists_all_nodes || image.log().find_record_loss_defect().is_some() {
            return None;
        }

        let registered =
            image.cluster().brokers().keys().chain(image.cluster().controllers().keys());
        Some(Self {
            node: facts.index,
            id,
            path: node.log_dirs.first()?.path.join("meta.properties"),
            registered: registered.copied().sorted().dedup().collect(),
            // Formatting from 3.7 on writes a directory.id.
            is_new: node.is_blank() && node.directory_id().is_some(),
        })
    }
}

impl Report for UnregisteredNode {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::UnregisteredNode,
        help(
            "The node is new, was unregistered, or belongs to another cluster.",
            "The node registers on startup, with no replicas assigned to it. The partitions \
             in its log directory become strays.",
            "Check that this is the right log directory and the right metadata.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let id = self.id;
        let expected = match self.registered.as_slice() {
            [] => "none".to_owned(),
            ids => format!("one of {}", join_and(ids)),
        };
        let summary =
            format!("node.id {id} does not match any registered broker, controller or voter");
        Problem::new(Code::UnregisteredNode, Location::file(&*self.path), summary)
            .identified_by(id)
            .severity(if self.is_new { Severity::Info } else { Severity::Warning })
            .expected_found(expected, format!("node.id {id}"))
            .kafka_behavior(
                "Kafka would refuse to start if server.properties has a different node.id. \
                 Otherwise, it would register as a new node.",
            )
    }
}
