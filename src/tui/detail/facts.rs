//! Fields as text, escaped, wrapped to a width.
//!
//! ```text
//! id                    1
//! status                active
//! endpoints
//!   name PLAINTEXT, host broker1, port 9092,
//!     protocol PLAINTEXT
//! ```

use crate::model::Fields;
use crate::text::{display_width, escape};
use crate::tui::fit::wrap;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;

/// A fact's line, escaped.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Fact {
    depth: usize,
    label: String,
    value: String,
}

/// A line of the pane.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Line {
    /// Spaces before the label or, without one, before the value.
    indent: usize,
    /// The name of the fact; empty on the lines that follow.
    label: String,
    /// Columns before the value.
    value_at: usize,
    /// The value, or a piece of it.
    value: String,
}

/// Fields as text.
#[derive(Clone, Debug, Default)]
pub(super) struct Text {
    facts: Vec<Fact>,
    width: usize,
    lines: Vec<Line>,
    top: usize,
}

impl Text {
    /// The text of facts before it is wrapped: it has no lines yet.
    pub(super) fn new(facts: &Fields) -> Self {
        let facts = facts.lines().into_iter().map(|line| Fact {
            depth: line.depth,
            label: escape(&line.label).into_owned(),
            value: escape(&line.value).into_owned(),
        });
        Self { facts: facts.collect(), ..Self::default() }
    }

    /// The escaped text to copy: the value if there is one, otherwise all fields.
    pub(super) fn copied(&self) -> String {
        if let Some(value) = self.facts.iter().find(|f| f.depth == 0 && f.label == "value") {
            return value.value.clone();
        }
        let lines = self.facts.iter().map(|fact| {
            let indent = " ".repeat(indent(fact.depth));
            let gap = if fact.label.is_empty() || fact.value.is_empty() { "" } else { "  " };
            format!("{indent}{}{gap}{}", fact.label, fact.value)
        });
        lines.collect::<Vec<_>>().join("\n")
    }

    /// `9 of 12`, the last line that is seen, when not all of them are.
    pub(super) fn seen(&self, height: usize) -> Option<String> {
        let all = self.lines.len();
        let last = self.top.saturating_add(height).min(all);
        (all > height).then(|| format!("{last} of {all}"))
    }

    /// Wraps to a width, unless it is wrapped to it already.
    pub(super) fn fold(&mut self, width: usize) {
        if width == self.width {
            return;
        }
        self.width = width;
        self.lines.clear();
        let columns = value_columns(&self.facts, width);
        for (fact, column) in self.facts.iter().zip(columns) {
            fold_fact(fact, column, width, &mut self.lines);
        }
    }

    /// Moves the window over the lines; no line is missing below the last.
    pub(super) fn scroll(&mut self, by: isize, height: usize) {
        let top = self.top.saturating_add_signed(by);
        self.top = top.min(self.lines.len().saturating_sub(height));
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let (label, text) = (canvas.style(Role::Label), canvas.style(Role::Text));
        let lines = self.lines.iter().skip(self.top);
        for (at, line) in (0..canvas.height()).zip(lines) {
            let mut pen = canvas.line(at);
            pen.skip(line.indent);
            pen.write(&line.label, label);
            if !line.value.is_empty() {
                let mut pen = canvas.line(at);
                pen.skip(line.value_at);
                pen.write(&line.value, text);
            }
        }
    }
}

fn indent(depth: usize) -> usize {
    depth.saturating_mul(2)
}

/// Where the value of each fact begins: facts of one parent have theirs in one column. The widest label
/// counts as long as it leaves most of the width to the values.
fn value_columns(facts: &[Fact], width: usize) -> Vec<usize> {
    // The widest label of each parent's facts; those of the fact at hand and of its parents, by depth.
    let mut widest: Vec<usize> = Vec::new();
    let mut open: Vec<usize> = Vec::new();
    let mut of_fact = Vec::with_capacity(facts.len());
    for fact in facts {
        open.truncate(fact.depth.saturating_add(1));
        while open.len() <= fact.depth {
            open.push(widest.len());
            widest.push(0);
        }
        let group = open.last().copied().unwrap_or(0);
        of_fact.push(group);
        let label = display_width(&fact.label);
        let most = (width / 2).saturating_sub(indent(fact.depth)).max(12);
        if let Some(widest) = widest.get_mut(group)
            && !fact.value.is_empty()
            && label <= most
        {
            *widest = label.max(*widest);
        }
    }
    let column = |(fact, group): (&Fact, usize)| {
        let widest = widest.get(group).copied().unwrap_or(0);
        let gap = if widest == 0 { 0 } else { 2 };
        indent(fact.depth).saturating_add(widest).saturating_add(gap)
    };
    facts.iter().zip(of_fact).map(column).collect()
}

fn fold_fact(fact: &Fact, column: usize, width: usize, lines: &mut Vec<Line>) {
    let indent = indent(fact.depth);
    let line = |label: &str, value_at: usize, value: &str| Line {
        indent,
        label: label.to_owned(),
        value_at,
        value: value.to_owned(),
    };
    let room = |from: usize| width.saturating_sub(from);
    if fact.label.is_empty() {
        // A table row wraps with a deeper indent.
        let mut pieces = wrap(&fact.value, room(indent.saturating_add(2))).into_iter();
        let mut at = indent;
        if let Some(first) = pieces.next() {
            lines.push(line("", at, first));
            at = at.saturating_add(2);
        }
        lines.extend(pieces.map(|piece| line("", at, piece)));
        return;
    }
    let label_end = indent.saturating_add(display_width(&fact.label)).saturating_add(2);
    let beside = label_end.saturating_add(display_width(&fact.value));
    if label_end > column && beside <= width {
        // A short value stays on the label's line, out of alignment.
        lines.push(line(&fact.label, label_end, &fact.value));
        return;
    }
    let below = room(indent.saturating_add(4));
    let longest = fact.value.split(' ').map(display_width).max().unwrap_or(0);
    let is_broken = (room(column).saturating_add(1)..=below).contains(&longest);
    if (label_end > column || is_broken) && !fact.value.is_empty() {
        // The label or value is too long, so the value goes on the next line.
        for piece in wrap(&fact.label, room(indent)) {
            lines.push(line(piece, 0, ""));
        }
        let at = indent.saturating_add(4);
        let pieces = wrap(&fact.value, below).into_iter();
        lines.extend(pieces.map(|piece| line("", at, piece)));
        return;
    }
    let mut pieces = wrap(&fact.value, room(column)).into_iter();
    let first = pieces.next().unwrap_or_default();
    lines.push(line(&fact.label, column, first));
    lines.extend(pieces.map(|piece| line("", column, piece)));
}

#[cfg(test)]
mod tests {
    use super::*;
    fn folded(facts: &Fields, width: usize) -> Vec<String> {
        let mut detail = Text::new(facts);
        detail.fold(width);
        let text = |line: &Line| {
            let label = format!("{}{}", " ".repeat(line.indent), line.label);
            let value = if line.value.is_empty() { 0 } else { line.value_at };
            format!("{label:value$}{}", line.value)
        };
        detail.lines.iter().map(text).collect()
    }

    #[test]
    fn values_are_in_one_column_and_fold_below_themselves() {
        let facts = Fields::new()
            .with("id", 1)
            .with("rack", "a rack of a long name")
            .with("state", Fields::new().with("offset", 7))
            .with("to", 9);
        assert_eq!(
            folded(&facts, 18),
            ["id    1", "rack  a rack of a", "      long name", "state", "  offset  7", "to    9",]
        );
    }

    #[test]
    fn a_short_value_stays_beside_a_long_label() {
        let facts =
            Fields::new().with("id", 1).with("in controlled shutdown", "no").with("topic id", "Kw2VS5wuTUquOQK7Rq2PBQ");
        assert_eq!(
            folded(&facts, 30),
            ["id        1", "in controlled shutdown  no", "topic id", "    Kw2VS5wuTUquOQK7Rq2PBQ",]
        );
    }

    #[test]
    fn a_label_that_is_too_long_has_its_value_below() {
        let facts = Fields::new().with("a.b", 1).with("some.very.long.config.name", "x\ny");
        assert_eq!(folded(&facts, 20), ["a.b  1", "some.very.long.", "config.name", "    x\\ny"]);
    }
}
