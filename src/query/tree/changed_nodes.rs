//! Maps changes to the tree nodes they affect.

use super::{Node, TopicsBy, Tree};
use crate::image::Change;
use crate::model::{Id, for_each_changed_object};
use crate::source::RecordRef;
use std::collections::HashSet;

impl Tree<'_> {
    /// The nodes that were created, changed or removed, and all their ancestors except the root.
    pub(crate) fn changed_nodes_and_ancestors(
        &self,
        changes: &[(RecordRef, Change)],
    ) -> HashSet<Node> {
        let mut seen = HashSet::new();
        let records = self.state.image().records();
        for (_, change) in changes {
            for_each_changed_object(change, records, &mut |change| {
                if change.is_side_effect {
                    return;
                }
                for node in nodes_showing_object(change.id) {
                    seen.extend(
                        self.self_and_ancestors(&node).filter(|ancestor| *ancestor != Node::Root),
                    );
                }
            });
        }
        seen
    }
}

/// All nodes at which an object can appear.
fn nodes_showing_object(id: Id) -> Vec<Node> {
    let both = [TopicsBy::Name, TopicsBy::Id];
    match id {
        Id::Topic(id) => both.map(|by| Node::Topic(by, id)).into(),
        Id::Partition(id, number) => both.map(|by| Node::Partition(by, id, number)).into(),
        Id::Controller(id) => {
            vec![Node::Object(Id::Controller(id)), Node::DecommissionedController(id)]
        }
        id => vec![Node::Object(id)],
    }
}
