//! Lists in sentences, and what becomes of a long one.
//!
//! A text is written once, with its lists in full, and that is what JSON and `-v` show. A
//! [`ShortForm`] beside it says how a page without `-v` shortens one part of it. Only a sentence
//! whose items are listed elsewhere in the answer may settle for [`join_examples`].

use super::amount::{Thousands, counted};
use std::collections::BTreeSet;
use std::fmt;

/// The most items of a list that is not long.
pub(crate) const MAX_LISTED: usize = 5;
/// How many items stand for a long list.
const EXAMPLE_COUNT: usize = 3;
/// The most names in the full form of a [`ShortForm`]. A cluster can have millions of partitions.
const MAX_NAMES: usize = 1000;

/// `1, 2 and 3`, with every item.
pub(crate) fn join_and(items: impl IntoIterator<Item = impl fmt::Display>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    match items.as_slice() {
        [] => String::new(),
        [only] => only.clone(),
        [others @ .., last] => format!("{} and {last}", others.join(", ")),
    }
}

/// `broker 1`, `brokers 1 and 2`, or for a long list `brokers 1-22 and 24-36`. It has every item.
pub(crate) fn join_with_noun(noun: &str, items: &[impl fmt::Display]) -> String {
    with_noun(noun, items.len(), &join_and(merge_ranges(items)))
}

/// Like [`join_with_noun`], but without ranges. For the nodes that a step acts on.
pub(crate) fn join_all_with_noun(noun: &str, items: &[impl fmt::Display]) -> String {
    with_noun(noun, items.len(), &join_and(items))
}

/// `a, b and c`, or above five items `a, b, c and 9 more`. Never for what a step acts on.
pub(crate) fn join_examples(items: impl IntoIterator<Item = impl fmt::Display>) -> String {
    join_first(items, MAX_LISTED, EXAMPLE_COUNT)
}

/// [`join_with_noun`] if that is short, and otherwise the noun with [`join_examples`].
pub(crate) fn join_examples_with_noun(noun: &str, items: &[impl fmt::Display]) -> String {
    let parts = merge_ranges(items);
    let list = if parts.len() <= MAX_LISTED { join_and(parts) } else { join_examples(items) };
    with_noun(noun, items.len(), &list)
}

/// All items if there are at most `max`, and otherwise the first `kept` and a count of the others.
fn join_first(
    items: impl IntoIterator<Item = impl fmt::Display>,
    max: usize,
    kept: usize,
) -> String {
    let mut items = items.into_iter().fuse();
    let listed: Vec<String> = items.by_ref().take(max).map(|item| item.to_string()).collect();
    match items.count() {
        0 => join_and(listed),
        more => {
            let omitted = Thousands((more + max - kept) as u64);
            format!("{} and {omitted} more", listed[..kept].join(", "))
        }
    }
}

fn with_noun(noun: &str, count: usize, list: &str) -> String {
    format!("{noun}{} {list}", if count == 1 { "" } else { "s" })
}

/// The items as text. In a long list of IDs, three or more in a row become one: `1-22`.
fn merge_ranges(items: &[impl fmt::Display]) -> Vec<String> {
    let texts = Vec::from_iter(items.iter().map(ToString::to_string));
    let ids: Option<Vec<u64>> = texts.iter().map(|text| parse_id(text)).collect();
    let Some(ids) = ids.filter(|ids| ids.len() > MAX_LISTED) else { return texts };

    let mut parts = Vec::new();
    for run in ids.chunk_by(|id, next| id.checked_add(1) == Some(*next)) {
        match run {
            [first, _, .., last] => parts.push(format!("{first}-{last}")),
            _ => parts.extend(run.iter().map(u64::to_string)),
        }
    }
    parts
}

/// `None` for a name such as `007`, which a range would spell differently.
fn parse_id(text: &str) -> Option<u64> {
    text.parse().ok().filter(|id: &u64| id.to_string() == text)
}

/// How much of a text a reader gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    /// All of it: with `-v`, in JSON, and in the details of the browser and the report.
    Full,
    /// The short forms, for a command that has `-v`.
    Brief,
    /// The short forms, for a reader who cannot add `-v`: in the browser, or in the report.
    Overview,
}

impl Detail {
    pub(crate) fn from_verbose(is_verbose: bool) -> Self {
        if is_verbose { Self::Full } else { Self::Brief }
    }

    /// Shortens these parts of `text`. A text that no longer has one stays as it is, so rewording a
    /// step cannot lose its guard.
    pub(crate) fn shorten<'a>(
        self,
        text: String,
        parts: impl IntoIterator<Item = &'a ShortForm>,
    ) -> String {
        parts.into_iter().fold(text, |text, part| text.replacen(&part.full, &part.text(self), 1))
    }
}

/// A part of a text, and what takes its place where that has to be short.
///
/// It is never for what the user asked for, for a command, or for the nodes and paths that a step
/// acts on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ShortForm {
    full: String,
    short: String,
    /// Whether the reader has to be told where to find the items.
    hides_items: bool,
}

impl ShortForm {
    /// `short` only counts or describes a list that `full` has.
    pub(crate) fn summary(full: impl Into<String>, short: impl Into<String>) -> Self {
        Self { full: full.into(), short: short.into(), hides_items: true }
    }

    /// `short` says as much as `full`, apart from details such as internal codes.
    pub(crate) fn equivalent(full: impl Into<String>, short: impl Into<String>) -> Self {
        Self { full: full.into(), short: short.into(), hides_items: false }
    }

    /// `brokers 1-22 and 24-36`, `all brokers except 5 and 23`, or `24 brokers`: the first that is
    /// short. `ids` are sorted, and `all` is empty if it is unknown which others there are.
    pub(crate) fn of_ids<T: fmt::Display + Ord>(noun: &str, ids: &[T], all: &[T]) -> Self {
        let full = join_all_with_noun(noun, ids);
        if merge_ranges(ids).len() <= MAX_LISTED {
            return Self::equivalent(full, join_with_noun(noun, ids));
        }

        let listed = BTreeSet::from_iter(ids);
        let all = BTreeSet::from_iter(all);
        let others = Vec::from_iter(all.difference(&listed));
        if !listed.is_subset(&all) || others.len() > MAX_LISTED {
            Self::summary(full, counted(ids.len(), noun, &format!("{noun}s")))
        } else if others.is_empty() {
            Self::equivalent(full, format!("all {noun}s"))
        } else {
            Self::equivalent(full, format!("all {noun}s except {}", join_and(others)))
        }
    }

    /// `clicks, orders, payments and 9 more`.
    pub(crate) fn of_names(names: &[impl fmt::Display]) -> Self {
        let hides_items = names.len() > MAX_LISTED;
        let full = join_first(names, MAX_NAMES, MAX_NAMES);
        Self { full, short: join_examples(names), hides_items }
    }

    /// The same without a pointer to `-v`, for the middle of a sentence that has an aside already.
    pub(crate) fn of_examples(names: &[impl fmt::Display]) -> Self {
        let Self { full, short, .. } = Self::of_names(names);
        Self::equivalent(full, short)
    }

    /// `topics a, b, c and 9 more`, also without that pointer.
    pub(crate) fn of_examples_with_noun(noun: &str, names: &[impl fmt::Display]) -> Self {
        let full = with_noun(noun, names.len(), Self::of_names(names).full());
        Self::equivalent(full, join_examples_with_noun(noun, names))
    }

    /// The part as it is written into its text.
    pub(crate) fn full(&self) -> &str {
        &self.full
    }

    /// The shortest form from which a reader can still tell every item.
    pub(crate) fn with_every_item(&self) -> &str {
        if self.hides_items { &self.full } else { &self.short }
    }

    /// The part by itself.
    pub(crate) fn text(&self, detail: Detail) -> String {
        match (detail, self.hides_items) {
            (Detail::Full, _) => self.full.clone(),
            (_, false) => self.short.clone(),
            (Detail::Brief, true) => format!("{} (-v lists them)", self.short),
            (Detail::Overview, true) => format!("{} (`kraftlens audit -v` lists them)", self.short),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_examples_are_cut() {
        assert_eq!(join_examples(1..=5), "1, 2, 3, 4 and 5");
        assert_eq!(join_examples(1..=6), "1, 2, 3 and 3 more");
        assert_eq!(join_examples(1..=1203), "1, 2, 3 and 1,200 more");
        assert_eq!(join_and(1..=6), "1, 2, 3, 4, 5 and 6");

        let odd = [1, 3, 5, 7, 9, 11];
        assert_eq!(join_examples_with_noun("node", &odd), "nodes 1, 3, 5 and 3 more");
        assert_eq!(join_with_noun("node", &odd), "nodes 1, 3, 5, 7, 9 and 11");
    }

    #[test]
    fn many_ids_become_ranges() {
        assert_eq!(join_with_noun("node", &[1, 2, 3, 4, 5]), "nodes 1, 2, 3, 4 and 5");
        assert_eq!(join_with_noun("node", &[1, 2, 3, 5, 6, 9]), "nodes 1-3, 5, 6 and 9");
        assert_eq!(join_examples_with_noun("node", &[1, 2, 3, 4, 5, 9]), "nodes 1-5 and 9");

        let names = ["01", "02", "03", "04", "05", "06"];
        assert_eq!(join_with_noun("topic", &names), "topics 01, 02, 03, 04, 05 and 06");
    }

    #[test]
    fn even_the_full_form_of_a_huge_list_is_bounded() {
        let list = ShortForm::of_names(&Vec::from_iter(1..=100_000));
        assert!(list.full().ends_with(", 999, 1000 and 99,000 more"));
        assert_eq!(list.text(Detail::Brief), "1, 2, 3 and 99,997 more (-v lists them)");
    }

    #[test]
    fn a_long_list_becomes_a_range_its_complement_or_a_count() {
        let odd = [1, 3, 5, 7, 9, 11];
        let brief =
            |ids: &[i32], all: &[i32]| ShortForm::of_ids("node", ids, all).text(Detail::Brief);
        assert_eq!(brief(&[1, 2, 3, 4, 5, 6], &[]), "nodes 1-6");
        assert_eq!(brief(&odd, &odd), "all nodes");
        assert_eq!(brief(&odd, &[1, 2, 3, 5, 7, 9, 11]), "all nodes except 2");
        assert_eq!(brief(&odd, &[1, 2, 3, 5, 7, 9]), "6 nodes (-v lists them)");
        assert_eq!(brief(&odd, &Vec::from_iter(1..=12)), "6 nodes (-v lists them)");
    }

    #[test]
    fn only_the_part_of_a_text_is_shortened() {
        let list = ShortForm::of_ids("node", &[1, 2, 3, 4, 5, 6], &[]);
        let text = format!("wait for {}, then start node 7", list.full());
        let shorten = |text: &str, detail: Detail| detail.shorten(text.to_owned(), [&list]);
        assert_eq!(shorten(&text, Detail::Brief), "wait for nodes 1-6, then start node 7");
        assert_eq!(shorten(&text, Detail::Full), text);
        assert_eq!(shorten("start node 7", Detail::Brief), "start node 7");
    }
}
