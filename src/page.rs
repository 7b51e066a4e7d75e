//! An answer as people read it: built once, drawn by the command line and by the browser.
//!
//! Texts in it are raw; [`Page::lines`] escapes them.

mod change;
mod details;
mod inventory;
mod nodes;
mod plan;
mod preflight;
mod problem;
mod summary;
mod wrap;

pub use change::{WHO, action_words, event_summary, event_tone, field_rows, mark};
pub use details::{details, stopped_cluster_note};
pub use nodes::agreement;
pub use plan::{fix_rows, loss_rows, step_rows};
pub use preflight::preflight;
pub use problem::{about, consequences, test_for};
pub use summary::{cluster_label, describe_collisions, not_seen, roles};
pub use wrap::wrapped;

use crate::problem::Severity;
use crate::text::{PadLeft, PadRight, display_width, escape, escape_sentence};

/// What a color is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// Headings and paths.
    Heading,
    /// Warnings.
    Notice,
    /// Errors.
    Bad,
    /// Labels, places, hints.
    Quiet,
    /// What is only in the second of two states.
    Added,
    /// What is only in the first.
    Removed,
}

impl Tone {
    /// The tone of a problem; None for info.
    pub fn of(severity: Severity) -> Option<Self> {
        match severity {
            Severity::Error => Some(Self::Bad),
            Severity::Warning => Some(Self::Notice),
            Severity::Info => None,
        }
    }
}

/// Blocks of text, one below the other.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    blocks: Vec<Block>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Block {
    Words(String, Option<Tone>),
    /// A severity, a sentence, and a code at the end of the line.
    Head(Row, &'static str),
    /// An indent and its rows.
    Rows(usize, Vec<Row>),
    Table(Vec<Vec<String>>),
}

/// `brokers   3, all up`
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Row {
    pub label: String,
    pub words: String,
    /// The color of the words.
    pub tone: Option<Tone>,
    /// The path in the tree of the object that it is about: `/image/topics/byName/orders`.
    pub leads_to: Option<String>,
    /// Whether all of its words are one shell command.
    pub is_command: bool,
}

impl Row {
    pub fn new(label: impl Into<String>, words: impl Into<String>) -> Self {
        Self { label: label.into(), words: words.into(), ..Self::default() }
    }

    pub fn toned(self, tone: impl Into<Option<Tone>>) -> Self {
        Self { tone: tone.into(), ..self }
    }

    /// A row with a [`Command`](crate::problem::Command), or another line that is already quoted for a shell.
    pub fn command(label: impl Into<String>, command: impl ToString) -> Self {
        Self { is_command: true, ..Self::new(label, command.to_string()) }
    }

    pub fn leading_to(self, path: impl Into<String>) -> Self {
        Self { leads_to: Some(path.into()), ..self }
    }
}

/// A line as it is drawn. Its texts are escaped.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Line {
    pub pieces: Vec<(Option<Tone>, String)>,
    /// As in [`Row`].
    pub leads_to: Option<String>,
}

/// The columns of the shortest label, and of the longest in a terminal.
const LABEL: (usize, usize) = (10, 40);

impl Page {
    /// A sentence across the page.
    pub fn line(&mut self, words: impl Into<String>, tone: impl Into<Option<Tone>>) {
        self.blocks.push(Block::Words(words.into(), tone.into()));
    }

    /// An empty line, unless nothing is above it.
    pub fn gap(&mut self) {
        if !self.blocks.is_empty() {
            self.line("", None);
        }
    }

    /// Rows whose words begin in one column.
    pub fn rows(&mut self, rows: Vec<Row>) {
        self.indented(2, rows);
    }

    fn indented(&mut self, blanks: usize, rows: Vec<Row>) {
        if !rows.is_empty() {
            self.blocks.push(Block::Rows(blanks, rows));
        }
    }

    /// Cells one below the other. The first row is the head.
    pub fn table(&mut self, rows: Vec<Vec<String>>) {
        self.blocks.push(Block::Table(rows));
    }

    /// Adds the blocks of another page.
    pub fn append(&mut self, mut other: Self) {
        self.blocks.append(&mut other.blocks);
    }

    /// The lines at a width in columns. Without one nothing is wrapped, as for a pipe. A command that is too
    /// wide is continued with backslashes, since a pane would cut it off.
    pub fn lines(&self, width: Option<usize>) -> Vec<Line> {
        self.lay_out(width, true)
    }

    /// Like [`Page::lines`], but each command stays on one line. A terminal folds it, and it can be pasted as it is.
    pub fn terminal_lines(&self, width: Option<usize>) -> Vec<Line> {
        self.lay_out(width, false)
    }

    fn lay_out(&self, width: Option<usize>, wraps_commands: bool) -> Vec<Line> {
        let mut lines = Vec::new();
        for block in &self.blocks {
            match block {
                Block::Words(words, tone) => {
                    let wrapped = wrapped(&escape_sentence(words), width.unwrap_or(usize::MAX));
                    lines.extend(wrapped.into_iter().map(|line| Line { pieces: vec![(*tone, line)], leads_to: None }));
                }
                Block::Head(row, name) => headed(row, name, width, &mut lines),
                Block::Rows(blanks, rows) => laid_out(*blanks, rows, width, wraps_commands, &mut lines),
                Block::Table(rows) => aligned(rows, &mut lines),
            }
        }
        lines
    }
}

/// The width of the severity label, including padding.
const HEAD: usize = 7;

fn headed(row: &Row, name: &str, width: Option<usize>, lines: &mut Vec<Line>) {
    /// Further apart nobody sees that they belong together.
    const WIDEST: usize = 100;
    /// The minimum width of the sentence. With less room, the code goes on its own line.
    const BESIDE: usize = 28;
    let whole = width.map(|width| width.min(WIDEST).saturating_sub(HEAD));
    let beside = whole.map(|whole| whole.saturating_sub(display_width(name)).saturating_sub(2));
    let is_beside = beside.is_none_or(|room| room >= BESIDE);
    let room = if is_beside { beside } else { whole };
    let (mut label, mut beside) = (row.label.as_str(), Some(name).filter(|_| is_beside));
    let mut line = |pieces| lines.push(Line { pieces, leads_to: row.leads_to.clone() });
    for words in wrapped(&escape_sentence(&row.words), room.unwrap_or(usize::MAX)) {
        let mut pieces = vec![(row.tone, PadRight(std::mem::take(&mut label), HEAD).to_string())];
        match beside.take() {
            Some(name) => {
                let words = PadRight(&words, room.unwrap_or_default()).to_string();
                pieces.extend([(Some(Tone::Heading), words), (Some(Tone::Quiet), format!("  {name}"))]);
            }
            None => pieces.push((Some(Tone::Heading), words)),
        }
        line(pieces);
    }
    if !is_beside {
        line(vec![(Some(Tone::Quiet), format!("{:HEAD$}{name}", ""))]);
    }
}

fn laid_out(blanks: usize, rows: &[Row], width: Option<usize>, wraps_commands: bool, lines: &mut Vec<Line>) {
    // In a narrow terminal the words need the room more than the labels do.
    let most = width.map_or(usize::MAX, |width| (width.saturating_mul(2) / 5).clamp(LABEL.0, LABEL.1));
    let labels: Vec<String> = rows.iter().map(|row| shortened(&escape(&row.label), most)).collect();
    let widest = labels.iter().map(|label| display_width(label)).max().unwrap_or(0).max(LABEL.0);
    let taken = widest.saturating_add(blanks).saturating_add(2);
    let room = width.map_or(usize::MAX, |width| width.saturating_sub(taken));
    for (row, label) in rows.iter().zip(labels) {
        let mut label = label.as_str();
        let wrap = if row.is_command { wrap::command } else { wrapped };
        let room = if row.is_command && !wraps_commands { usize::MAX } else { room };
        for words in wrap(&escape_sentence(&row.words), room) {
            let label =
                (Some(Tone::Quiet), format!("{:blanks$}{}  ", "", PadRight(std::mem::take(&mut label), widest)));
            lines.push(Line { pieces: vec![label, (row.tone, words)], leads_to: row.leads_to.clone() });
        }
    }
}

fn aligned(rows: &[Vec<String>], lines: &mut Vec<Line>) {
    let rows: Vec<Vec<String>> =
        rows.iter().map(|row| row.iter().map(|cell| escape(cell).into_owned()).collect()).collect();
    // The width of each column, and whether it holds amounts: these are right-aligned.
    let mut columns: Vec<(usize, bool)> = Vec::new();
    for (n, row) in rows.iter().enumerate() {
        columns.resize(columns.len().max(row.len()), (0, true));
        for ((width, is_amount), cell) in columns.iter_mut().zip(row) {
            *width = display_width(cell).max(*width);
            *is_amount &= n == 0 || is_amount_cell(cell);
        }
    }
    for (n, row) in rows.iter().enumerate() {
        let cells = row.iter().zip(&columns).map(|(cell, (width, is_amount))| match is_amount {
            true => PadLeft(cell, *width).to_string(),
            false => PadRight(cell, *width).to_string(),
        });
        let line = cells.collect::<Vec<_>>().join("  ");
        let tone = (n == 0).then_some(Tone::Quiet);
        lines.push(Line { pieces: vec![(tone, line.trim_end().to_owned())], leads_to: None });
    }
}

/// `1,024`, `4.5 KiB`, `12 bytes`, `41.1%`, or nothing.
fn is_amount_cell(cell: &str) -> bool {
    let (number, unit) = cell.split_once(' ').unwrap_or((cell, "B"));
    number.chars().all(|c| c.is_ascii_digit() || ",.%-".contains(c))
        && (unit.ends_with('B') || unit.starts_with("byte"))
}

/// A long name without its middle.
fn shortened(name: &str, most: usize) -> String {
    let count = name.chars().count();
    if count <= most {
        return name.to_owned();
    }
    let half = most.saturating_sub(1) / 2;
    let begin: String = name.chars().take(half).collect();
    let end: String = name.chars().skip(count.saturating_sub(half)).collect();
    format!("{begin}…{end}")
}

#[cfg(test)]
mod tests {
    use super::{Page, Row};

    #[test]
    fn every_line_of_a_row_leads_to_its_object() {
        let mut page = Page::default();
        page.rows(vec![Row::new("topic", "word ".repeat(20).trim_end()).leading_to("/x")]);
        let lines = page.lines(Some(60));
        assert_eq!(lines.len(), 3);
        assert!(lines.iter().all(|line| line.leads_to.as_deref() == Some("/x")));
        assert_eq!(page.lines(None).len(), 1);
    }
}
