//! Prefix search over child names, for completion. Only the matches that are shown get sorted, so it scales to a
//! hundred thousand topics.

use super::{Node, TopicsBy, Tree, topic_fields};
use crate::base::text::java_cmp;
use std::fmt::Write as _;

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
    last: Option<String>,
}

impl<T> Completions<T> {
    pub(super) fn new(limit: usize) -> Self {
        Self { matches: Vec::new(), total: 0, common_prefix: String::new(), limit, last: None }
    }

    pub(super) fn add(&mut self, name: &str, value: impl FnOnce() -> T) {
        if self.total == 0 {
            name.clone_into(&mut self.common_prefix);
        } else {
            let same = self.common_prefix.char_indices().zip(name.chars());
            let differ = same.into_iter().find(|((_, a), b)| a != b);
            let length = differ.map_or(self.common_prefix.len().min(name.len()), |((index, _), _)| index);
            self.common_prefix.truncate(length);
        }
        self.total = self.total.saturating_add(1);
        // In a long list most names sort after all retained ones, and cost only this comparison.
        let sorts_after = |last: &String| java_cmp(last, name).is_le();
        if self.last.as_ref().is_some_and(sorts_after) {
            return;
        }
        self.matches.push((name.to_owned(), value()));
        if self.matches.len() >= self.limit.saturating_mul(4).max(64) {
            self.truncate();
        }
    }

    fn truncate(&mut self) {
        let Some(last) = self.limit.checked_sub(1) else {
            self.matches.clear();
            return;
        };
        if self.matches.len() > self.limit {
            self.matches.select_nth_unstable_by(last, |a, b| java_cmp(&a.0, &b.0));
            self.matches.truncate(self.limit);
            self.last = self.matches.last().map(|(name, _)| name.clone());
        }
    }

    pub(super) fn sorted(mut self) -> Self {
        self.truncate();
        self.matches.sort_by(|a, b| java_cmp(&a.0, &b.0));
        self
    }
}

impl Tree<'_> {
    /// The first `most` children whose names start with `prefix`. The flag marks directories.
    pub fn complete(&self, node: &Node, prefix: &str, limit: usize) -> Completions<bool> {
        let mut completions = Completions::new(limit);
        let mut add = |name: &str, directory: &dyn Fn() -> bool| {
            if name.starts_with(prefix) {
                completions.add(name, directory);
            }
        };
        let topics = self.state().image().topics();
        let mut text = String::new();
        match node {
            Node::TopicsBy(TopicsBy::Name) => {
                for (name, _) in topics.reachable_by_name() {
                    add(name, &|| true);
                }
            }
            Node::TopicsBy(TopicsBy::Id) => {
                for topic in topics.iter() {
                    text.clear();
                    let _ = write!(text, "{}", topic.id());
                    add(&text, &|| true);
                }
            }
            Node::Topic(_, id) => {
                let topic = topics.by_id(*id);
                topic.into_iter().flat_map(|topic| topic_fields(topic)).for_each(|field| add(field, &|| false));
                for partition in topic.into_iter().flat_map(|topic| topic.partitions()) {
                    text.clear();
                    let _ = write!(text, "{}", partition.id());
                    add(&text, &|| false);
                }
            }
            _ => {
                for node in self.child_nodes(node) {
                    add(&self.name(&node), &|| node.is_directory());
                }
            }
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
            completions.add(&format!("orders-{n:04}"), || n);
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
            completions.add(name, || ());
        }
        assert_eq!(completions.common_prefix, "naï");
    }
}
