//! Prefix search over child names, for completion. Only the matches that are shown get sorted, so it scales to a
//! hundred thousand topics.

use super::{Node, TopicsBy, Tree};
use crate::base::text::java_cmp;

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
}

#[cfg(test)]
mod tests {
    use super::Completions;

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
