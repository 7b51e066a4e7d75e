//! Who votes, who leads, and which controllers are registered: a node per line.

use super::listing::{Answer, Entry};
use crate::model::Id;
use crate::overview::{QuorumReport, controllers};
use crate::text::escape;
use crate::tree::{Node, Tree};
use crate::tui::work::Watch;
use std::collections::BTreeMap;

#[derive(Debug)]
pub(super) struct Quorum;

impl Answer for Quorum {
    fn crumb(&self) -> String {
        "quorum".to_owned()
    }

    fn columns(&self) -> &'static [(&'static str, usize)] {
        &[("node", 12), ("role", 40), ("release", 20), ("endpoints", 80)]
    }

    fn entries(&self, tree: &Tree<'_>, _: &Watch) -> Option<Vec<Entry>> {
        let quorum = QuorumReport::of(tree);
        let leader = quorum.leader.as_ref();
        let dynamic = quorum.voters.iter().map(|voter| voter.id);
        let voters: Vec<i32> = dynamic.chain(quorum.static_voters.iter().copied()).collect();
        // Whether each is registered.
        let mut nodes: BTreeMap<i32, bool> = voters.iter().map(|id| (*id, false)).collect();
        nodes.extend(leader.map(|leader| (leader.id, false)));
        nodes.extend(controllers(tree).iter().map(|controller| (controller.id, true)));
        let entry = |(id, is_registered): (i32, bool)| {
            let node = Node::Object(if is_registered { Id::Controller(id) } else { Id::Voter(id) });
            let mut role = match leader.filter(|leader| leader.id == id) {
                Some(leader) => format!("leader of epoch {}", leader.epoch),
                None if voters.contains(&id) => "voter".to_owned(),
                None if voters.is_empty() => "controller".to_owned(),
                None => "not a voter".to_owned(),
            };
            let object = tree.object(&node);
            let note = tree.note(&node);
            if !note.words.is_empty() && is_registered {
                role = format!("{role}, {}", note.words);
            }
            if !is_registered {
                role.push_str(", not registered");
            }
            let get = |field| {
                let value = object.as_ref().and_then(|object| object.get(field));
                value.filter(|value| !value.is_nothing()).map(|value| value.inline())
            };
            let cells =
                [id.to_string(), role, get("release").unwrap_or_default(), get("endpoints").unwrap_or_default()];
            Entry::new(cells.iter().map(|cell| escape(cell).into_owned()).collect())
                .signed(note.sign)
                .about_node(object.is_some().then_some(node))
        };
        Some(nodes.into_iter().map(entry).collect())
    }

    fn nothing(&self) -> &'static str {
        "these files do not list the voters"
    }

    fn command_line(&self) -> Vec<String> {
        vec!["list".to_owned(), "controllers".to_owned()]
    }
}
