//! What a typed path or name stands for, in `cat` and at the browser's prompt.

use super::Subject;
use crate::base::text::GlobPattern;
use crate::history::ObjectName;
use crate::model::{Kind, RecordSubject, Selector};
use crate::query::tree::{Node, Tree};
use std::collections::HashSet;

/// The nodes of the objects that a text names, in any form of `kraftlens help objects` but a path.
/// It reads only the state, so it finds nothing that was deleted.
pub(crate) fn find_named_nodes(tree: &Tree<'_>, text: &str) -> Vec<Node> {
    // A topic can have the name of a kind, such as `features`.
    let is_topic = tree.state().image().topics().by_name(text).is_some();
    let text = if is_topic { &format!("topic:{text}") } else { text };
    let Ok(name) = text.parse::<ObjectName>() else { return Vec::new() };
    for reading in name.readings() {
        let paths = reading.selector.tree_paths(tree.state(), tree.server_properties());
        let mut nodes = tree.find_all(&paths);
        nodes.extend(unknown_nodes(tree, &reading.selector, &nodes));
        if !nodes.is_empty() {
            return nodes;
        }
    }
    Vec::new()
}

/// The objects that a selector names and of which only the ID is known, apart from `found`.
fn unknown_nodes(tree: &Tree<'_>, selector: &Selector, found: &[Node]) -> Vec<Node> {
    let Some(unknowns) = tree.state().image().unknowns() else { return Vec::new() };
    let kinds = Kind::ALL.into_iter().filter(|kind| selector.targets_directly(*kind));
    let ids = kinds.flat_map(|kind| unknowns.ids(kind));
    let named = ids.filter(|id| selector.owns(&RecordSubject::of(id.clone())));
    let found: HashSet<&Node> = found.iter().collect();
    named.map(|id| tree.node_for_object(id)).filter(|node| !found.contains(node)).collect()
}

/// The subject whose page a name with its kind stands for, even if the state lacks it. `None` for
/// a pattern, although `User:*` is a principal.
pub(crate) fn find_named_subject(text: &str) -> Option<Subject> {
    let subject = Subject::parse(text)?;

    // There is no list of groups that a pattern could match.
    let is_literal = text == "User:*" || matches!(subject, Subject::Coordinated(..));
    if !is_literal && GlobPattern::new(text).is_some() {
        return None;
    }
    Some(subject)
}
