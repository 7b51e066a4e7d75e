//! Which rows of the timeline the folds and the filter leave.

use crate::render::time_axis::short_time;
use crate::tui::data::event_history::EventHistory;
use crate::tui::widgets::text_filter::Matcher;
use std::collections::HashSet;

#[derive(Clone, Copy, Debug)]
pub(super) struct Line {
    /// An index into the rows of the history.
    pub(super) row: usize,
    /// Set if it shows one of the effects of that row.
    pub(super) effect: Option<usize>,
    pub(super) is_unfolded: bool,
}

pub(super) fn can_unfold(history: &EventHistory, index: usize) -> bool {
    let row = &history.rows[index];
    row.subtree_end > index + 1 || !history.effects(row).is_empty()
}

/// `toggled` are the rows whose folding differs from the default. The filter is ignored until the
/// history has its search texts.
pub(super) fn list_lines(
    history: &EventHistory,
    matcher: &Matcher,
    toggled: &HashSet<usize>,
) -> Vec<Line> {
    let hits = Hits::find(history, matcher);
    let is_hit = |row, text| hits.as_ref().is_none_or(|hits| hits.has_text(row, text));

    let mut lines = Vec::new();
    let mut index = 0;
    // Everything inside a matching event is shown when that is unfolded.
    let mut inside_match = 0;
    while let Some(row) = history.rows.get(index) {
        let matches = index < inside_match || is_hit(index, 0);
        let has_hit_inside = |hits: &Hits| hits.has_any_row(index, row.subtree_end);
        let is_shown = matches || (!matcher.negated && hits.as_ref().is_some_and(has_hit_inside));
        let is_unfolded =
            is_shown && matches == toggled.contains(&index) && can_unfold(history, index);
        if is_shown {
            lines.push(Line { row: index, effect: None, is_unfolded });
        }
        if is_unfolded {
            let effects = 0..history.effects(row).len();
            let shown = effects.filter(|effect| matches || is_hit(index, effect + 1));
            lines.extend(shown.map(|it| Line { row: index, effect: Some(it), is_unfolded: false }));
        }
        inside_match = inside_match.max(if matches { row.subtree_end } else { 0 });
        index = if is_unfolded { index + 1 } else { row.subtree_end };
    }
    lines
}

/// The search texts that a filter accepts, in order. Each is the index of its row, and its own
/// among the texts of that row.
struct Hits(Vec<(usize, usize)>);

impl Hits {
    /// `None` if everything is shown.
    fn find(history: &EventHistory, matcher: &Matcher) -> Option<Self> {
        if matcher.is_empty() {
            return None;
        }
        let hits = Self::accepted_by_all(history, std::slice::from_ref(matcher))?;

        // The phrase comes first, since the words of `broker 2` are in many other rows.
        if hits.0.is_empty()
            && let Some(words) = matcher.split_into_words()
        {
            return Self::accepted_by_all(history, &words);
        }
        Some(hits)
    }

    fn accepted_by_all(history: &EventHistory, matchers: &[Matcher]) -> Option<Self> {
        let mut hits = Vec::new();
        for (index, (row, texts)) in history.rows.iter().zip(history.search_texts()?).enumerate() {
            let time = short_time(row.start.time, Some(row.start.time));
            for (position, text) in texts.iter().enumerate() {
                if matchers.iter().all(|it| it.accepts_row([&time, text])) {
                    hits.push((index, position));
                }
            }
        }
        Some(Self(hits))
    }

    fn has_text(&self, row: usize, text: usize) -> bool {
        self.0.binary_search(&(row, text)).is_ok()
    }

    fn has_any_row(&self, from: usize, to: usize) -> bool {
        let first = self.0.partition_point(|(row, _)| *row < from);
        self.0.get(first).is_some_and(|(row, _)| *row < to)
    }
}
