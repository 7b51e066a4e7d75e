//! Suggestions for a tree path that does not exist.

use crate::base::text::{Escaped, shell_quote};
use crate::query::tree::{Component, Node, Tree, push_component};
use std::io::Write;

/// Reports a missing entry, with a suggestion.
pub(crate) fn report_missing_path(tree: &Tree<'_>, path: &str, err: &mut dyn Write) {
    let _ = writeln!(err, "kraftlens: no such entry: {}", Escaped(path));
    if let Some((pattern, found)) = search_by_name(tree, path) {
        let _ = match found.as_slice() {
            [one] => writeln!(err, "hint: did you mean {}", tree.path(one)),
            all => {
                let count = all.len();
                let pattern = shell_quote(&pattern);
                writeln!(err, "hint: {count} names contain it: {pattern}")
            }
        };
        return;
    }
    let input = tree.state().image().log().path().to_string_lossy();
    let input = shell_quote(&input);
    if let Some(topic) = path.strip_prefix("/image/topics/byName/") {
        let topic = shell_quote(topic.split('/').next().unwrap_or(topic));
        let _ = writeln!(
            err,
            "hint: `kraftlens history {input} {topic}` shows whether it existed earlier"
        );
    }
    let _ = match most_similar_path(tree, path) {
        // Tree paths are safe to print, and escaping would make them unusable as input.
        Some(near) => writeln!(err, "hint: did you mean {near}"),
        None => writeln!(err, "hint: `kraftlens ls {input} /` lists the top of the tree"),
    };
}

/// A pattern for the entries whose names contain a word, and its matches.
fn search_by_name(tree: &Tree<'_>, path: &str) -> Option<(String, Vec<Node>)> {
    let word = path.strip_prefix('/')?;
    let plain = |c: char| c.is_alphanumeric() || "._-".contains(c);
    // `most_similar_path` handles the children of /image.
    let is_unknown = tree.find(&format!("/image/{word}")).is_empty();
    if word.is_empty() || !word.chars().all(plain) || !is_unknown {
        return None;
    }
    let patterns = [
        format!("/image/topics/byName/{word}"),
        format!("/image/topics/byName/*{word}*"),
        format!("/image/*/*{word}*"),
        format!("/image/*/*/*{word}*"),
    ];
    patterns
        .into_iter()
        .map(|pattern| (pattern.clone(), tree.find(&pattern)))
        .find(|(_, nodes)| !nodes.is_empty())
}

fn most_similar_path(tree: &Tree<'_>, path: &str) -> Option<String> {
    let below_image = format!("/image/{}", path.trim_start_matches('/'));
    if let Some(node) = tree.find(&below_image).first() {
        return Some(tree.path(node));
    }
    let (parent, Component::Quoted(name) | Component::Unquoted(name)) =
        tree.first_missing_component(path)?;
    let mut found = tree.path(&parent);
    push_component(&mut found, &tree.most_similar_child_name(&parent, &name, usize::MAX)?);
    Some(found)
}
