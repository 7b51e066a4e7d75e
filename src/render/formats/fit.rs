//! Fits the columns of a table into a terminal. In this order: headings get shorter, optional
//! columns are dropped, and the widest texts are cut.

use crate::base::text::{display_width, join_and, truncate_end, truncate_middle, truncate_start};
use crate::render::wrap_text;

pub(crate) const COLUMN_GAP: usize = 2;

/// Whether a field holds the name of a topic, principal or other resource. If such a name is too
/// long, it loses its middle.
pub(crate) fn is_name_column(field: &str) -> bool {
    ["name", "topic", "resource", "resourceName", "principal", "user", "owner"].contains(&field)
}

/// What a column holds, which decides how it is cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    /// It is never cut.
    Number,
    /// A time, an ID or a list of IDs, which is of no use in part.
    Indivisible,
    Name,
    Path,
    Text,
    /// It is wrapped, so it gives way before anything is cut.
    Sentence,
}

impl Content {
    /// For a column of text.
    pub(crate) fn of_text_column(name: &str) -> Self {
        match name {
            _ if is_name_column(name) => Self::Name,
            "code" | "entity" | "object" | "topics" => Self::Name,
            "path" | "file" | "logDir" | "staticFile" => Self::Path,
            "since" | "until" | "event" | "interval" => Self::Indivisible,
            "effective" => Self::Sentence,
            _ => Self::Text,
        }
    }

    /// The width below which it is cut only if nothing else is left to cut.
    fn readable_width(self) -> usize {
        match self {
            Self::Number | Self::Indivisible => usize::MAX,
            Self::Name | Self::Path | Self::Sentence => 24,
            Self::Text => 12,
        }
    }

    fn lossless_width(self) -> usize {
        if self == Self::Sentence { self.readable_width() } else { usize::MAX }
    }

    fn least_width(self) -> usize {
        if self == Self::Number { usize::MAX } else { 8 }
    }
}

/// A column as it is laid out.
#[derive(Clone, Debug)]
pub(crate) struct FittedColumn<'a> {
    name: &'a str,
    short_name: &'a str,
    content: Content,
    /// Of its widest cell, without the heading.
    pub(crate) cell_width: usize,
    pub(crate) heading: &'a str,
    pub(crate) width: usize,
    pub(crate) is_shown: bool,
}

impl<'a> FittedColumn<'a> {
    pub(crate) fn new(name: &'a str, short_name: &'a str, content: Content) -> Self {
        Self { name, short_name, content, cell_width: 0, heading: name, width: 0, is_shown: true }
    }

    /// The lines of an escaped cell. `None` if the column is not wrapped.
    pub(crate) fn wrap(&self, cell: &str) -> Option<Vec<String>> {
        if self.content != Content::Sentence {
            return None;
        }
        let lines = wrap_text(cell, self.width);
        Some(lines.iter().map(|line| truncate_middle(line, self.width)).collect())
    }

    /// Cuts an escaped cell to the width of the column.
    pub(crate) fn cut(&self, cell: &str) -> String {
        match self.content {
            Content::Name => truncate_middle(cell, self.width),
            Content::Path => truncate_start(cell, self.width),
            _ => truncate_end(cell, self.width),
        }
    }
}

fn total_width(columns: &[FittedColumn<'_>]) -> usize {
    let shown = columns.iter().filter(|column| column.is_shown);
    shown.map(|column| column.width + COLUMN_GAP).sum::<usize>().saturating_sub(COLUMN_GAP)
}

fn set_full_widths(columns: &mut [FittedColumn<'_>]) {
    for column in columns {
        column.width = column.cell_width.max(display_width(column.heading));
    }
}

/// Chooses the headings and the columns to show. `optional` names those that may be dropped, the
/// least important first.
pub(crate) fn choose_columns(
    columns: &mut [FittedColumn<'_>],
    optional: &[&str],
    screen_width: usize,
) {
    set_full_widths(columns);
    if total_width(columns) <= screen_width {
        return;
    }

    for column in columns.iter_mut() {
        column.heading = column.short_name;
        column.is_shown = !optional.contains(&column.name);
    }
    set_full_widths(columns);

    for name in optional.iter().rev() {
        let Some(index) = columns.iter().position(|column| column.name == *name) else { continue };
        columns[index].is_shown =
            total_width(columns) + COLUMN_GAP + columns[index].width <= screen_width;
    }
}

/// Sets the widths of the columns. Without a screen, as in a pipe, nothing is cut.
pub(crate) fn set_widths(columns: &mut [FittedColumn<'_>], screen_width: Option<usize>) {
    set_full_widths(columns);
    let Some(screen_width) = screen_width else { return };

    for column in columns.iter_mut() {
        column.width = column.width.min(screen_width.max(column.content.least_width()));
    }
    for floor in [Content::lossless_width, Content::readable_width, Content::least_width] {
        while total_width(columns) > screen_width {
            let cuttable =
                columns.iter_mut().filter(|it| it.is_shown && it.width > floor(it.content));
            let Some(widest) = cuttable.max_by_key(|column| column.width) else { break };
            widest.width -= 1;
        }
    }
}

/// `id and epoch`; `None` if all columns are shown.
pub(crate) fn dropped_columns(columns: &[FittedColumn<'_>]) -> Option<String> {
    let dropped = columns.iter().filter(|column| !column.is_shown);
    let names = join_and(dropped.map(|column| column.name));
    (!names.is_empty()).then_some(names)
}
