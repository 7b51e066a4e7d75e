//! Prefix search over child names, for completion. Only the matches that are shown get sorted, so it scales to a
//! hundred thousand topics.

use super::{Component, Node, TopicsBy, Tree, split};
use crate::base::text::{edit_distance, java_cmp};

/// The names that match a prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Completions<T> {
    /// The first matches in Java string order, up to the requested limit.
    pub matches: Vec<(String, T)>,
    /// The total number of matches.
    pub total: usize,
    /// The longest common prefix of all matches.
    pub common_prefix: String,
    limit: usize,
    /// The greatest name retained, once the limit is reached.
    cutoff_name: Option<String>,
}

impl<T> Completions<T> {
    pub(super) fn new(limit: usize) -> Self {
        Self { matches: Vec::new(), total: 0, common_prefix: String::new(), limit, cutoff_name: None }
    }

    pub(super) fn add(&mut self, name: &str, value: T) {
        if self.total == 0 {
            name.clone_into(&mut self.common_prefix);
        }
        let same = self.common_prefix.chars().zip(name.chars()).take_while(|(a, b)| a == b);
        self.common_prefix.truncate(same.map(|(c, _)| c.len_utf8()).sum());
        self.total += 1;
        // In a long list most names sort after all retained ones, and cost only this comparison.
        if self.cutoff_name.as_ref().is_none_or(|last| java_cmp(name, last).is_lt()) {
            self.matches.push((name.to_owned(), value));
            if self.matches.len() / 4 > self.limit {
                self.truncate();
            }
        }
    }

    fn truncate(&mut self) {
        self.matches.sort_by(|a, b| java_cmp(&a.0, &b.0));
        self.matches.truncate(self.limit);
        self.cutoff_name = self.matches.last().map(|(name, _)| name.clone());
    }

    pub(super) fn sorted(mut self) -> Self {
        self.truncate();
        self
    }
}

impl Tree<'_> {
    /// The first `limit` children whose names start with `prefix`. The flag marks directories.
    pub fn complete(&self, node: &Node, prefix: &str, limit: usize) -> Completions<bool> {
        let mut completions = Completions::new(limit);
        let mut add = |name: &str, is_directory| {
            if name.starts_with(prefix) {
                completions.add(name, is_directory);
            }
        };
        if *node == Node::TopicsBy(TopicsBy::Name) {
            // `child_nodes` would sort all topics.
            self.state.image().topics().reachable_by_name().for_each(|(name, _)| add(name, true));
        } else {
            self.child_nodes(node).iter().for_each(|child| add(&self.name(child), child.is_directory()));
        }
        completions.sorted()
    }

    /// The first component of a path that names no child, and the node that lacks it.
    pub(crate) fn first_missing(&self, path: &str) -> Option<(Node, Component)> {
        let mut parent = Node::Root;
        for component in split(path) {
            let (Component::Quoted(name) | Component::Unquoted(name)) = &component;
            let Some(child) = self.child(&parent, name) else { return Some((parent, component)) };
            parent = child;
        }
        None
    }

    /// The name among the first `limit` children that is most like a misspelled one.
    pub(crate) fn nearest_child(&self, parent: &Node, name: &str, limit: usize) -> Option<String> {
        let names = self.complete(parent, "", limit).matches.into_iter();
        names.filter_map(|(other, _)| Some((edit_distance(name, &other)?, other))).min().map(|(_, other)| other)
    }
}

/// Splits a partly typed path after its last slash outside quotes: the directory as typed, and the unquoted rest.
pub(crate) fn split_partial_path(path: &str) -> (&str, String) {
    let (mut start, mut name, mut is_quoted) = (0, String::new(), false);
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
        let mut completions = Completions::new(3);
        for n in (0..1000).rev() {
            completions.add(&format!("orders-{n:04}"), n);
        }
        let completions = completions.sorted();
        let first: Vec<_> = completions.matches.iter().map(|(_, n)| *n).collect();
        assert_eq!((first, completions.total), (vec![0, 1, 2], 1000));
        assert_eq!(completions.common_prefix, "orders-0");
    }

    #[test]
    fn common_prefix_ends_at_char_boundary() {
        let mut completions = Completions::new(10);
        for name in ["naïve", "naïf", "naïv"] {
            completions.add(name, ());
        }
        assert_eq!(completions.common_prefix, "naï");
    }
}
