//! Prefix search over child names, for completion. Only the matches that are shown get sorted, so
//! it scales to a hundred thousand topics.

use super::{Component, Node, TopicsBy, Tree, split};
use crate::base::text::{distance_if_similar, java_cmp};
use itertools::Itertools;

/// The names that match a prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Completions {
    /// The first matches in Java string order, up to the requested limit. The flag marks
    /// directories.
    pub first_matches: Vec<(String, bool)>,
    /// The total number of matches.
    pub total: usize,
    /// The longest common prefix of all matches.
    pub common_prefix: String,
}

impl Completions {
    /// Keeps the first `limit` of the names that start with `prefix`.
    pub(super) fn collect<N: AsRef<str>>(
        names: impl Iterator<Item = (N, bool)>,
        prefix: &str,
        limit: usize,
    ) -> Self {
        let mut total = 0;
        let mut common_prefix = None::<String>;
        let matching =
            names.filter(|(name, _)| name.as_ref().starts_with(prefix)).inspect(|(name, _)| {
                let common = common_prefix.get_or_insert_with(|| name.as_ref().to_owned());
                let same = common.chars().zip(name.as_ref().chars()).take_while(|(a, b)| a == b);
                common.truncate(same.map(|(c, _)| c.len_utf8()).sum());
                total += 1;
            });
        let first = matching.k_smallest_by(limit, |a, b| java_cmp(a.0.as_ref(), b.0.as_ref()));
        let first_matches =
            first.map(|(name, is_directory)| (name.as_ref().to_owned(), is_directory)).collect();
        Self { first_matches, total, common_prefix: common_prefix.unwrap_or_default() }
    }
}

impl Tree<'_> {
    /// The first `limit` children whose names start with `prefix`.
    pub fn complete(&self, node: &Node, prefix: &str, limit: usize) -> Completions {
        if *node == Node::TopicsBy(TopicsBy::Name) {
            // `child_nodes` would sort all topics.
            let topics = self.state.image().topics().reachable_by_name();
            return Completions::collect(topics.map(|(name, _)| (name, true)), prefix, limit);
        }
        let children = self.child_nodes(node);
        Completions::collect(
            children.iter().map(|child| (self.name(child), child.is_directory())),
            prefix,
            limit,
        )
    }

    /// The first component of a path that names no child, and the node that lacks it.
    pub(crate) fn first_missing_component(&self, path: &str) -> Option<(Node, Component)> {
        let mut parent = Node::Root;
        for component in split(path) {
            let (Component::Quoted(name) | Component::Unquoted(name)) = &component;
            let Some(child) = self.child(&parent, name) else { return Some((parent, component)) };
            parent = child;
        }
        None
    }

    /// The name among the first `limit` children that is most like a misspelled one.
    pub(crate) fn most_similar_child_name(
        &self,
        parent: &Node,
        name: &str,
        limit: usize,
    ) -> Option<String> {
        let names = self.complete(parent, "", limit).first_matches.into_iter();
        names
            .filter_map(|(other, _)| Some((distance_if_similar(name, &other)?, other)))
            .min()
            .map(|(_, other)| other)
    }
}

/// Splits a partly typed path after its last slash outside quotes: the directory as typed, and the
/// unquoted rest.
pub(crate) fn split_partial_path(path: &str) -> (&str, String) {
    let mut start = 0;
    let mut name = String::new();
    let mut is_quoted = false;
    let mut chars = path.char_indices();
    while let Some((index, c)) = chars.next() {
        match c {
            '"' if index == start || is_quoted => is_quoted = !is_quoted,
            '\\' if is_quoted => name.extend(chars.next().map(|(_, escaped)| escaped)),
            '/' if !is_quoted => (start, name) = (index + 1, String::new()),
            _ => name.push(c),
        }
    }
    (&path[..start], name)
}

#[cfg(test)]
mod tests {
    use super::{Completions, split_partial_path};

    #[test]
    fn partial_path_is_split_outside_quotes() {
        for (path, dir, name) in [
            ("/image/to", "/image/", "to"),
            ("/image/", "/image/", ""),
            ("im", "", "im"),
            (r#"/a/"b/c"#, "/a/", "b/c"),
            (r#"/a/"b/c"/d"#, r#"/a/"b/c"/"#, "d"),
            (r#""a \"b"#, "", r#"a "b"#),
        ] {
            assert_eq!(split_partial_path(path), (dir, name.to_owned()));
        }
    }

    #[test]
    fn keeps_first_matches_and_counts_all() {
        let names = (0..1000).rev().map(|n| (format!("orders-{n:04}"), n == 1));
        let completions = Completions::collect(names, "orders", 3);
        let first: Vec<_> =
            completions.first_matches.iter().map(|(name, flag)| (name.as_str(), *flag)).collect();
        assert_eq!(first, [("orders-0000", false), ("orders-0001", true), ("orders-0002", false)]);
        assert_eq!(completions.total, 1000);
        assert_eq!(completions.common_prefix, "orders-0");
    }

    #[test]
    fn common_prefix_ends_at_char_boundary() {
        let names = ["naïve", "naïf", "naïv"].into_iter().map(|name| (name, false));
        assert_eq!(Completions::collect(names, "", 10).common_prefix, "naï");
    }
}
