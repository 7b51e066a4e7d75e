//! The error for an ENTRY that names nothing in the tree.

use crate::base::text::{Escaped, shell_quote_path};
use crate::cli::args::object_name::absence_error;
use crate::history::{ObjectName, Presence, ResolvedName};
use crate::model::UnknownPast;
use crate::query::tree::{Component, Tree, push_component};
use std::io::Write;

/// The topic or partition that a path leads to or through, whether or not it exists.
pub(super) fn object_in_path(path: &str) -> Option<ObjectName> {
    let below = path.strip_prefix("/image/topics/")?;
    let mut components = below.split('/').skip(1);
    let topic = components.next()?;
    match components.next().and_then(|number| number.parse::<u32>().ok()) {
        Some(number) => format!("partition:{topic}-{number}").parse().ok(),
        None => format!("topic:{topic}").parse().ok(),
    }
}

/// Reports a missing entry. `resolved` is what it means as the name of an object, if anything.
pub(super) fn report_missing(
    tree: &Tree<'_>,
    path: &str,
    resolved: Option<&ResolvedName>,
    err: &mut dyn Write,
) {
    let image = tree.state().image();
    if let Some(resolved) = resolved {
        // A bare word may also be a directory of the tree.
        let is_unknown =
            matches!(resolved.presence, Presence::NeverMentioned(_) | Presence::Unknown(_));
        let may_be_path = is_unknown && resolved.name.is_bare_word();
        let is_path = may_be_path
            && (path_with_name(tree, path).is_some() || resolved.help(image.log()).is_none());
        if !is_path {
            return absence_error(resolved, image.log()).print(err);
        }
    }

    // A bare word has been resolved against the root.
    let shown = path.strip_prefix('/').filter(|name| !name.contains('/')).unwrap_or(path);
    let shown = Escaped(shown);
    let parent = tree.first_missing_component(path).map(|(parent, _)| parent);
    let doubt = parent.and_then(|parent| tree.doubt_about_children(&parent));
    let _ = if image.is_incomplete() || doubt == Some(UnknownPast::Entries) {
        writeln!(err, "error: '{shown}' is not in the records that were read, but it may exist")
    } else {
        writeln!(err, "error: no topic or path named '{shown}'")
    };

    let input = shell_quote_path(image.log().path());
    let _ = match path_with_name(tree, path).or_else(|| similar_path(tree, path)) {
        // Tree paths are safe to print, and escaping would make them unusable as input.
        Some(near) => writeln!(err, "help: did you mean {near}"),
        None => writeln!(err, "help: `kraftlens ls {input} /` lists the top of the tree"),
    };
}

/// An entry further down that has this path as its end: `/image/cluster/brokers` for `/brokers`.
fn path_with_name(tree: &Tree<'_>, path: &str) -> Option<String> {
    let parents = ["/image", "/image/cluster", "/image/topics", "/image/topics/byName"];
    let mut found = parents.into_iter().flat_map(|parent| tree.find(&format!("{parent}{path}")));
    found.next().map(|node| tree.path(&node))
}

fn similar_path(tree: &Tree<'_>, path: &str) -> Option<String> {
    let (parent, Component::Quoted(name) | Component::Unquoted(name)) =
        tree.first_missing_component(path)?;
    let mut found = tree.path(&parent);
    push_component(&mut found, &tree.most_similar_child_name(&parent, &name, usize::MAX)?);
    Some(found)
}
