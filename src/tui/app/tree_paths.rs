//! Resolves, completes and corrects tree paths.

use crate::base::text::{Thousands, escape, truncate_end};
use crate::query::tree::{Component, GlobPattern, Node, Tree, quote, split, split_partial_path};
use crate::render::subject::find_named_nodes;

/// How many names Tab lists.
const MAX_LISTED_COMPLETIONS: usize = 20;

/// The most names among which a misspelled one is looked for.
const MAX_SPELLING_CANDIDATES: usize = 1000;

/// The nodes that a path or pattern leads to, at least one. A relative path is tried from `from`,
/// then from the root.
///
/// # Errors
/// Says what is missing, and the nearest name. Not escaped.
pub(crate) fn find(tree: &Tree<'_>, from: &Node, path: &str) -> Result<Vec<Node>, String> {
    let absolute = make_absolute(tree, from, path);
    let found =
        [&absolute, path].into_iter().map(|path| tree.find(path)).find(|nodes| !nodes.is_empty());
    found.ok_or_else(|| describe_missing(tree, &absolute))
}

/// Like [`find`], but takes a text that is no path for the name of an object, as `cat` does.
pub(crate) fn find_path_or_name(
    tree: &Tree<'_>,
    from: &Node,
    text: &str,
) -> Result<Vec<Node>, String> {
    find(tree, from, text).or_else(|reason| {
        let nodes = find_named_nodes(tree, text);
        if nodes.is_empty() { Err(reason) } else { Ok(nodes) }
    })
}

pub(crate) fn has_pattern(path: &str) -> bool {
    split(path).iter().any(is_pattern)
}

fn make_absolute(tree: &Tree<'_>, from: &Node, path: &str) -> String {
    if path.starts_with('/') { path.to_owned() } else { format!("{}/{path}", tree.path(from)) }
}

fn describe_missing(tree: &Tree<'_>, path: &str) -> String {
    let Some((parent, component)) =
        tree.first_missing_component(path).filter(|(_, component)| !is_pattern(component))
    else {
        return format!("nothing matches {}", truncate_end(path, 60));
    };
    let (Component::Quoted(name) | Component::Unquoted(name)) = &component;
    let nearest = tree.most_similar_child_name(&parent, name, MAX_SPELLING_CANDIDATES);
    let nearest = nearest.map(|other| format!("; nearest: {other}")).unwrap_or_default();
    format!("no {} in {}{nearest}", truncate_end(name, 40), tree.path(&parent))
}

fn is_pattern(component: &Component) -> bool {
    matches!(component, Component::Unquoted(name) if GlobPattern::new(name).is_some())
}

/// What a path that is being typed may become.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Completion {
    /// The unambiguous part.
    pub(crate) text: String,
    /// The escaped candidates, if there are several.
    pub(crate) candidates_hint: Option<String>,
}

/// Completes the last component of a path.
pub(crate) fn complete(tree: &Tree<'_>, from: &Node, path: &str) -> Option<Completion> {
    let path = path.trim_start();
    let (dir, start) = split_partial_path(path);
    let dir_node = tree.find(&make_absolute(tree, from, dir)).into_iter().next()?;
    let found = tree.complete(&dir_node, &start, MAX_LISTED_COMPLETIONS);
    let mut text = dir.to_owned();
    match found.first_matches.as_slice() {
        [] => return None,
        [(name, is_directory)] => {
            text.push_str(&quote(name));
            if *is_directory {
                text.push('/');
            }
        }
        // An open quote would have to be closed at once, so the common prefix stays without one.
        _ => text.push_str(&found.common_prefix),
    }
    let mut names: Vec<String> =
        found.first_matches.iter().map(|(name, _)| escape(name).into_owned()).collect();
    if found.total > names.len() {
        names.push(format!("… {} in all", Thousands(found.total as u64)));
    }
    Some(Completion { text, candidates_hint: (found.total > 1).then(|| names.join("  ")) })
}
