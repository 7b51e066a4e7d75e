//! Suggestions for a tree path that does not exist.

use crate::base::text::{Escaped, Rfc3339, shell_quote};
use crate::model::nodes::EventTime;
use crate::model::{DerivedState, Id, Kind, RecordSubject, Selector};
use crate::query::tree::{Component, Node, Tree, push_component};
use crate::record::Text;
use std::io::Write;

/// If the argument, or its absolute `path`, names a deleted topic or one of its partitions, says
/// when that was deleted and returns true.
pub(super) fn report_deleted_topic(
    tree: &Tree<'_>,
    argument: &str,
    path: &str,
    err: &mut dyn Write,
) -> bool {
    let text = if path.starts_with("/image/topics/") { path } else { argument };
    let selector = match text.parse() {
        Ok(Selector::Partition(topic, _)) => Selector::Named(Kind::Topic, topic),
        Ok(selector) if selector.can_match(Kind::Topic) => selector,
        _ => return false,
    };
    if selector.find(tree.state().image()).next().is_some() {
        return false;
    }

    let derived = DerivedState::new(tree.state()).with_full_replay();
    let deletions = derived.deleted_topics().filter_map(|(id, topic)| {
        let subject = RecordSubject {
            kind: Some(Kind::Topic),
            id: Some(Id::Topic(*id)),
            topic: Some(Text::new(topic.name.as_bytes())),
            ..RecordSubject::default()
        };
        let time = EventTime::from(topic.deletion_origin.as_ref()?);
        selector.matches(&subject).then_some((&topic.name, time))
    });
    let Some((name, time)) = deletions.max_by_key(|(_, time)| time.offset) else { return false };

    let offset = time.offset;
    let _ = writeln!(err, "error: topic {} was deleted {time} (offset {offset})", Escaped(name));
    let before = match time.after {
        Some(gap_start) => Rfc3339(gap_start).to_string(),
        None => offset.plus(-1).to_string(),
    };
    let _ = writeln!(err, "help: add --at {before} to see it as it was");
    true
}

/// Reports a missing entry, with a suggestion.
pub(crate) fn report_missing_path(tree: &Tree<'_>, path: &str, err: &mut dyn Write) {
    // A bare word has been resolved against the root.
    let shown = path.strip_prefix('/').filter(|name| !name.contains('/')).unwrap_or(path);
    let shown = Escaped(shown);
    let _ = if tree.state().image().is_incomplete() {
        writeln!(err, "error: '{shown}' is not in the records that were read, but it may exist")
    } else {
        writeln!(err, "error: no topic or path named '{shown}'")
    };
    if let Some((pattern, found)) = search_by_name(tree, path) {
        let _ = match found.as_slice() {
            [one] => writeln!(err, "help: did you mean {}", tree.path(one)),
            all => {
                let count = all.len();
                let pattern = shell_quote(&pattern);
                writeln!(err, "help: {count} names contain it: {pattern}")
            }
        };
        return;
    }
    let input = tree.state().image().log().path().to_string_lossy();
    let input = shell_quote(&input);
    let _ = match most_similar_path(tree, path) {
        // Tree paths are safe to print, and escaping would make them unusable as input.
        Some(near) => writeln!(err, "help: did you mean {near}"),
        None => writeln!(err, "help: `kraftlens ls {input} /` lists the top of the tree"),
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
