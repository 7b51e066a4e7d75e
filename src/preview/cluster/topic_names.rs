//! Finds the topics that a pattern matches, without visiting the others.

use crate::image::Image;
use std::collections::BTreeSet;

pub(super) struct TopicNames(BTreeSet<Vec<u8>>);

impl TopicNames {
    pub(super) fn new(image: &Image) -> Self {
        Self(image.topics().reachable_by_name().map(|(name, _)| name.as_bytes().to_vec()).collect())
    }

    pub(super) fn insert(&mut self, name: &str) {
        self.0.insert(name.as_bytes().to_vec());
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.0.remove(name.as_bytes());
    }

    /// The names, in order, that have one of the characters in each position. `None` allows any.
    pub(super) fn find(&self, pattern: &[Option<&[u8]>]) -> Vec<String> {
        let mut prefixes = vec![Vec::new()];
        for characters in pattern {
            if let Some([only]) = characters {
                prefixes.iter_mut().for_each(|prefix| prefix.push(*only));
                continue;
            }
            prefixes = prefixes.iter().flat_map(|prefix| self.continuations(prefix)).collect();
            if let Some(characters) = characters {
                prefixes.retain(|prefix| prefix.last().is_some_and(|it| characters.contains(it)));
            }
        }

        prefixes.retain(|name| self.0.contains(name));
        prefixes.into_iter().filter_map(|name| String::from_utf8(name).ok()).collect()
    }

    /// Each prefix of a name that is one character longer than this one.
    fn continuations(&self, prefix: &[u8]) -> Vec<Vec<u8>> {
        let mut found = Vec::new();
        let mut least = Some(0);
        while let Some(character) = least {
            let from = [prefix, &[character]].concat();
            let mut later = self.0.range(from..);
            let Some(name) = later.next().filter(|name| name.starts_with(prefix)) else { break };
            found.push(name[..=prefix.len()].to_vec());
            least = name[prefix.len()].checked_add(1);
        }
        found
    }
}
