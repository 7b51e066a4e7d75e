//! The nodes that changes are seen at.

use super::{Node, TopicsBy, Tree};
use crate::image::Change;
use crate::model::{Id, changes};
use crate::source::RecordRef;
use std::collections::HashSet;

impl Tree<'_> {
    /// The nodes that some changes made, changed or removed, with all directories above them but the root.
    pub fn changed(&self, all: &[(RecordRef, Change)]) -> HashSet<Node> {
        let mut seen = HashSet::new();
        let records = self.state.image().records();
        for (_, change) in all {
            changes(change, records, &mut |change| {
                if change.is_side_effect {
                    return;
                }
                for mut node in places(change.id) {
                    while node != Node::Root {
                        let above = self.parent(&node);
                        // What is above one that is known is known as well.
                        if !seen.insert(node) {
                            break;
                        }
                        node = above;
                    }
                }
            });
        }
        seen
    }
}

/// All places that an object may have in the tree.
fn places(id: Id) -> Vec<Node> {
    let both = [TopicsBy::Name, TopicsBy::Id];
    match id {
        Id::Topic(id) => both.map(|by| Node::Topic(by, id)).into(),
        Id::Partition(id, number) => both.map(|by| Node::Partition(by, id, number)).into(),
        Id::Controller(id) => vec![Node::Object(Id::Controller(id)), Node::DecommissionedController(id)],
        id => vec![Node::Object(id)],
    }
}
