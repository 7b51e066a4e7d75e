//! Resolves, completes and corrects tree paths.

use crate::base::text::{Thousands, edit_distance, escape, truncate_end};
use crate::query::tree::{Component, Node, Pattern, Tree, quote, split};

/// How many names Tab lists.
const MAX_CANDIDATES: usize = 20;

/// The most names among which a misspelled one is looked for.
const MAX_SPELLING_CANDIDATES: usize = 1000;

/// The nodes that a path or pattern leads to, at least one. A relative path is tried from `from`, then from the root.
///
/// # Errors
/// Says what is missing, and the nearest name. Not escaped.
pub(crate) fn find(tree: &Tree<'_>, from: &Node, path: &str) -> Result<Vec<Node>, String> {
    let absolute = if path.starts_with('/') { path.to_owned() } else { join(tree, from, path) };
    let found = [&absolute, path].into_iter().map(|path| tree.find(path)).find(|nodes| !nodes.is_empty());
    found.ok_or_else(|| describe_missing(tree, &absolute))
}

pub(crate) fn has_pattern(path: &str) -> bool {
    split(path).iter().any(is_pattern)
}

fn join(tree: &Tree<'_>, from: &Node, path: &str) -> String {
    format!("{}/{path}", tree.path(from))
}

fn describe_missing(tree: &Tree<'_>, path: &str) -> String {
    let mut current = Node::Root;
    for component in split(path) {
        let (Component::Quoted(name) | Component::Unquoted(name)) = &component;
        match tree.child(&current, name) {
            Some(child) => current = child,
            None if is_pattern(&component) => break,
            None => {
                let names = tree.complete(&current, "", MAX_SPELLING_CANDIDATES).matches.into_iter();
                let nearest = names.filter_map(|(other, _)| Some((edit_distance(name, &other)?, other))).min();
                let nearest = nearest.map(|(_, other)| format!("; nearest: {other}")).unwrap_or_default();
                return format!("no {} in {}{nearest}", truncate_end(name, 40), tree.path(&current));
            }
        }
    }
    format!("nothing matches {}", truncate_end(path, 60))
}

fn is_pattern(component: &Component) -> bool {
    matches!(component, Component::Unquoted(name) if Pattern::new(name).is_some())
}

/// What a path that is being typed may become.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Completion {
    /// The unambiguous part.
    pub(crate) text: String,
    /// The escaped candidates, if there are several.
    pub(crate) candidates: Option<String>,
}

/// Completes the last component of a path.
pub(crate) fn complete(tree: &Tree<'_>, from: &Node, path: &str) -> Option<Completion> {
    let path = path.trim_start();
    let cut = last_component_start(path);
    let (dir, start) = path.split_at_checked(cut)?;
    let relative = !path.starts_with('/');
    let dir_path = if relative { join(tree, from, dir) } else { dir.to_owned() };
    let dir_node = tree.find(&dir_path).into_iter().next()?;
    let start = start.strip_prefix('"').unwrap_or(start);
    let found = tree.complete(&dir_node, start, MAX_CANDIDATES);
    let mut out = dir.to_owned();
    match found.matches.as_slice() {
        [] => return None,
        [(name, is_directory)] => {
            out.push_str(&quote(name));
            out.extend(is_directory.then_some('/'));
        }
        // An open quote would have to be closed at once, so the common prefix stays without one.
        _ => out.push_str(&found.common_prefix),
    }
    let mut names: Vec<String> = found.matches.iter().map(|(name, _)| escape(name).into_owned()).collect();
    if found.total > names.len() {
        names.push(format!("… {} in all", Thousands(found.total as u64)));
    }
    Some(Completion { text: out, candidates: (found.total > 1).then(|| names.join("  ")) })
}

/// Where the last component begins: after the last slash outside quotes.
fn last_component_start(path: &str) -> usize {
    let (mut from, mut quoted, mut escaped) = (0usize, false, false);
    for (index, c) in path.char_indices() {
        match c {
            _ if escaped => escaped = false,
            '\\' if quoted => escaped = true,
            '"' if index == from => quoted = true,
            '"' => quoted = false,
            '/' if !quoted => from = index + 1,
            _ => {}
        }
    }
    from
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_component_ignores_quoted_slashes() {
        assert_eq!(last_component_start("/image/to"), 7);
        assert_eq!(last_component_start("/image/"), 7);
        assert_eq!(last_component_start("im"), 0);
        assert_eq!(last_component_start("/a/\"b/c"), 3);
        assert_eq!(last_component_start("/a/\"b/c\"/d"), 9);
    }
}
