//! Prefix search over child names, for completion. Only the matches that are shown get sorted, so it scales to a
//! hundred thousand topics.

use super::{Node, TopicsBy, Tree, topic_fields};
use crate::text::java_cmp;
use std::fmt::Write as _;

/// The names that match a prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Matching<T> {
    /// The first matches in Java string order, up to the requested limit.
    pub first: Vec<(String, T)>,
    /// The total number of matches.
    pub total: usize,
    /// The longest common prefix of all matches.
    pub common: String,
    most: usize,
    /// The greatest name retained, once the limit is reached.
    last: Option<String>,
}

impl<T> Matching<T> {
    pub(super) fn new(most: usize) -> Self {
        Self { first: Vec::new(), total: 0, common: String::new(), most, last: None }
    }

    pub(super) fn take(&mut self, name: &str, value: impl FnOnce() -> T) {
        if self.total == 0 {
            name.clone_into(&mut self.common);
        } else {
            let same = self.common.char_indices().zip(name.chars());
            let differ = same.into_iter().find(|((_, a), b)| a != b);
            let length = differ.map_or(self.common.len().min(name.len()), |((at, _), _)| at);
            self.common.truncate(length);
        }
        self.total = self.total.saturating_add(1);
        // In a long list most names sort after all retained ones, and cost only this comparison.
        let behind = |last: &String| java_cmp(last, name).is_le();
        if self.last.as_ref().is_some_and(behind) {
            return;
        }
        self.first.push((name.to_owned(), value()));
        if self.first.len() >= self.most.saturating_mul(4).max(64) {
            self.shorten();
        }
    }

    fn shorten(&mut self) {
        let Some(last) = self.most.checked_sub(1) else {
            self.first.clear();
            return;
        };
        if self.first.len() > self.most {
            self.first.select_nth_unstable_by(last, |a, b| java_cmp(&a.0, &b.0));
            self.first.truncate(self.most);
            self.last = self.first.last().map(|(name, _)| name.clone());
        }
    }

    pub(super) fn sorted(mut self) -> Self {
        self.shorten();
        self.first.sort_by(|a, b| java_cmp(&a.0, &b.0));
        self
    }
}

impl Tree<'_> {
    /// The first `most` children whose names start with `prefix`. The flag marks directories.
    pub fn matching(&self, node: &Node, prefix: &str, most: usize) -> Matching<bool> {
        let mut matching = Matching::new(most);
        let mut take = |name: &str, directory: &dyn Fn() -> bool| {
            if name.starts_with(prefix) {
                matching.take(name, directory);
            }
        };
        let topics = self.state().image().topics();
        let mut text = String::new();
        match node {
            Node::TopicsBy(TopicsBy::Name) => {
                for (name, _) in topics.named() {
                    take(name, &|| true);
                }
            }
            Node::TopicsBy(TopicsBy::Id) => {
                for topic in topics.iter() {
                    text.clear();
                    let _ = write!(text, "{}", topic.id());
                    take(&text, &|| true);
                }
            }
            Node::Topic(_, id) => {
                let topic = topics.by_id(*id);
                topic.into_iter().flat_map(|topic| topic_fields(topic)).for_each(|field| take(field, &|| false));
                for partition in topic.into_iter().flat_map(|topic| topic.partitions()) {
                    text.clear();
                    let _ = write!(text, "{}", partition.id());
                    take(&text, &|| false);
                }
            }
            _ => {
                for node in self.listed(node) {
                    take(&self.name(&node), &|| node.is_directory());
                }
            }
        }
        matching.sorted()
    }
}

#[cfg(test)]
mod tests {
    use super::Matching;

    #[test]
    fn the_first_are_kept_and_all_are_counted() {
        let mut matching = Matching::new(3);
        for n in (0..1000).rev() {
            matching.take(&format!("orders-{n:04}"), || n);
        }
        let matching = matching.sorted();
        let first: Vec<_> = matching.first.iter().map(|(_, n)| *n).collect();
        assert_eq!((first, matching.total), (vec![0, 1, 2], 1000));
        assert_eq!(matching.common, "orders-0");
    }

    #[test]
    fn what_is_common_ends_between_characters() {
        let mut matching = Matching::new(10);
        for name in ["naïve", "naïf", "naïv"] {
            matching.take(name, || ());
        }
        assert_eq!(matching.common, "naï");
    }
}
