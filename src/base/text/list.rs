//! Lists in sentences, and what becomes of a long one.
//!
//! A text is written once, with its lists in full, and that is what JSON and `-v` show. A
//! [`ShortForm`] beside it says how a page without `-v` shortens one part of it.

use super::amount::{Thousands, counted};
use std::collections::BTreeSet;
use std::fmt;

/// The most items of a list that is not long.
pub(crate) const MAX_LISTED: usize = 5;

/// Formats `1, 2 and 3`, or above five items `1, 2, 3 and 9 more`.
pub(crate) fn join_and(items: impl IntoIterator<Item = impl fmt::Display>) -> String {
    const LISTED_IF_MORE: usize = 3;
    let mut items = items.into_iter().fuse();
    let listed: Vec<String> =
        items.by_ref().take(MAX_LISTED).map(|item| item.to_string()).collect();
    match items.count() {
        0 => join_all(listed),
        more => {
            let omitted = Thousands((more + MAX_LISTED - LISTED_IF_MORE) as u64);
            format!("{} and {omitted} more", listed[..LISTED_IF_MORE].join(", "))
        }
    }
}

/// `broker 1`, or `brokers 1 and 2`. A long list is `brokers 1-22 and 24-36` if a few ranges have
/// all of it, and is otherwise cut.
pub(crate) fn join_with_noun(noun: &str, items: &[impl fmt::Display]) -> String {
    let list = join_as_ranges(items).unwrap_or_else(|| join_and(items));
    format!("{noun}{} {list}", if items.len() == 1 { "" } else { "s" })
}

/// Like [`join_and`], but never cut. For instructions, which cannot be followed with "and 9 more".
pub(crate) fn join_all(items: impl IntoIterator<Item = impl fmt::Display>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    match items.as_slice() {
        [] => String::new(),
        [only] => only.clone(),
        [others @ .., last] => format!("{} and {last}", others.join(", ")),
    }
}

/// Like [`join_with_noun`], but with every item.
pub(crate) fn join_all_with_noun(noun: &str, items: &[impl fmt::Display]) -> String {
    format!("{noun}{} {}", if items.len() == 1 { "" } else { "s" }, join_all(items))
}

/// `1-22 and 24-36`. `None` unless the items are a long list of IDs that a few ranges cover.
fn join_as_ranges(items: &[impl fmt::Display]) -> Option<String> {
    if items.len() <= MAX_LISTED {
        return None;
    }
    let ids: Vec<u64> = items.iter().map(|it| parse_id(&it.to_string())).collect::<Option<_>>()?;

    let mut parts = Vec::new();
    for run in ids.chunk_by(|id, next| id.checked_add(1) == Some(*next)) {
        match run {
            [first, _, .., last] => parts.push(format!("{first}-{last}")),
            _ => parts.extend(run.iter().map(u64::to_string)),
        }
    }
    (parts.len() <= MAX_LISTED).then(|| join_all(parts))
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
        if ids.len() <= MAX_LISTED || join_as_ranges(ids).is_some() {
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
            Self::equivalent(full, format!("all {noun}s except {}", join_all(others)))
        }
    }

    /// `clicks, orders, payments and 9 more`.
    pub(crate) fn of_names(names: &[impl fmt::Display]) -> Self {
        let hides_items = names.len() > MAX_LISTED;
        Self { full: join_all(names), short: join_and(names), hides_items }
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

    /// Shortens the part within `text`. A text that no longer has it stays as it is, so rewording
    /// a step cannot lose its guard.
    pub(crate) fn apply(&self, text: &str, detail: Detail) -> String {
        text.replacen(&self.full, &self.text(detail), 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_above_five_are_cut() {
        assert_eq!(join_and(1..=5), "1, 2, 3, 4 and 5");
        assert_eq!(join_and(1..=6), "1, 2, 3 and 3 more");
        assert_eq!(join_and(1..=1203), "1, 2, 3 and 1,200 more");
        assert_eq!(join_all(1..=6), "1, 2, 3, 4, 5 and 6");
    }

    #[test]
    fn many_ids_become_ranges_if_those_are_few() {
        assert_eq!(join_with_noun("node", &[1, 2, 3, 4, 5]), "nodes 1, 2, 3, 4 and 5");
        assert_eq!(join_with_noun("node", &[1, 2, 3, 5, 6, 9]), "nodes 1-3, 5, 6 and 9");
        assert_eq!(join_with_noun("node", &[1, 3, 5, 7, 9, 11]), "nodes 1, 3, 5 and 3 more");

        let names = ["01", "02", "03", "04", "05", "06"];
        assert_eq!(join_with_noun("topic", &names), "topics 01, 02, 03 and 3 more");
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
        assert_eq!(list.apply(&text, Detail::Brief), "wait for nodes 1-6, then start node 7");
        assert_eq!(list.apply(&text, Detail::Full), text);
        assert_eq!(list.apply("start node 7", Detail::Brief), "start node 7");
    }
}
