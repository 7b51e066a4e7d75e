//! Lays out human-readable output once, for both the command line and the browser.
//!
//! A page holds unescaped text; [`Page::pane_lines`] escapes it.

pub(crate) mod columns;
pub(crate) mod config_grid;
pub(crate) mod formats;
mod lanes;
mod link;
mod open_outages;
pub(crate) mod pages;
pub(crate) mod records;
pub(crate) mod report;
pub(crate) mod subject;
pub(crate) mod time_axis;
mod wrap;

pub(crate) use link::Link;
pub(crate) use pages::change::{UNKNOWN_DELETER_NOTE, action_mark, field_rows};
pub(crate) use pages::details::fields_page;
pub(crate) use pages::info::{describe_last_record, log_identity_rows, roles};
pub(crate) use pages::plan::{
    BACKUP_NOTE, asks_for_backup, fix_rows, loss_on_start_rows, step_rows,
};
pub(crate) use pages::problem::{consequence_row, evidence_rows, partition_filter_for};
pub(crate) use wrap::{wrap_hanging, wrap_text};

use crate::answers::doubts::DoubtLines;
use crate::base::answer::{Emphasis, Headline};
use crate::base::problem::Severity;
use crate::base::text::{
    PadLeft, PadRight, Thousands, display_width, escape, escape_keeping_shell_quotes, to_sentence,
    truncate_middle,
};
use formats::fit::{Content, FittedColumn, choose_columns, dropped_columns, set_widths};
use std::ops::Range;
use std::sync::Arc;

/// What a color is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// Headings and paths.
    Heading,
    /// Warnings.
    Warning,
    /// Errors.
    Error,
    /// Labels, locations and hints.
    Dim,
    /// What is only in the second of two states.
    Added,
    /// What is only in the first.
    Removed,
}

impl Tone {
    pub(crate) fn from_emphasis(emphasis: Emphasis) -> Option<Self> {
        match emphasis {
            Emphasis::Plain => None,
            Emphasis::Calm => Some(Self::Heading),
            Emphasis::Warning => Some(Self::Warning),
            Emphasis::Error => Some(Self::Error),
        }
    }

    /// The tone of a problem; None for info.
    pub(crate) fn from_severity(severity: Severity) -> Option<Self> {
        match severity {
            Severity::Error => Some(Self::Error),
            Severity::Warning => Some(Self::Warning),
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
    Text(String, Option<Tone>),
    /// Like `Text`, with a link.
    LinkedText(Row),
    /// `error[code]:` as the label, and the headline.
    ProblemHeading(Row),
    /// The minimum width of the labels, and the rows.
    Rows(usize, Vec<Row>),
    Table(TextTable),
    /// A dim, indented remark.
    Note(String),
    /// One line in several colors, which is not wrapped.
    Line(StyledLine),
    Lanes(lanes::Lanes),
    Section(columns::Section),
}

/// A small table on a page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TextTable {
    /// The first row is the head.
    pub(crate) rows: Vec<Vec<String>>,
    /// The indexes of the columns that hold numbers. These are right-aligned and never cut.
    pub(crate) number_columns: Range<usize>,
    /// The headings of the columns that a narrow terminal drops, the least important first.
    pub(crate) optional_columns: Vec<&'static str>,
}

impl TextTable {
    pub(crate) fn new(rows: Vec<Vec<String>>) -> Self {
        Self { rows, ..Self::default() }
    }

    pub(crate) fn with_numbers_in(self, number_columns: Range<usize>) -> Self {
        Self { number_columns, ..self }
    }
}

impl From<Vec<Row>> for Page {
    fn from(rows: Vec<Row>) -> Self {
        let mut page = Self::default();
        page.rows(rows);
        page
    }
}

/// `Brokers    3 up`, or `note: Broker 2 holds the only replica of audit-0.`
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Row {
    /// The left column.
    pub label: String,
    /// The right column, which is wrapped.
    pub text: String,
    /// The color of the text.
    pub tone: Option<Tone>,
    /// Where it leads in the browser, as a `Link` in text: `/image/topics/byName/orders`.
    pub link: Option<String>,
    /// Whether the text is one shell command.
    pub is_command: bool,
    /// If set, the row is running text with this extra indent: the text follows its label (`note:`,
    /// `1.`) directly, and not in the column of the other rows.
    pub prose_indent: Option<usize>,
    /// What the browser copies in place of the text.
    pub value: Option<RowValue>,
}

/// The value that a row describes, as a command takes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowValue {
    /// `host:port`.
    Address(String),
    /// A key, and its value unless that is masked or differs between brokers.
    Config(String, Option<String>),
}

impl RowValue {
    pub(crate) fn config(key: &str, value: Option<String>) -> Self {
        Self::Config(key.to_owned(), value)
    }
}

impl Row {
    pub(crate) fn new(label: impl Into<String>, text: impl Into<String>) -> Self {
        Self { label: label.into(), text: text.into(), ..Self::default() }
    }

    /// Running text after a marker such as `1.` or `-`, which may be empty.
    pub(crate) fn prose(marker: impl Into<String>, text: impl Into<String>) -> Self {
        Self { prose_indent: Some(0), ..Self::new(marker, text) }
    }

    /// `note:` and a sentence.
    pub(crate) fn note(text: &str) -> Self {
        Self::prose("note:", to_sentence(text))
    }

    /// An item of a list below running text.
    pub(crate) fn bullet(text: impl Into<String>) -> Self {
        Self { prose_indent: Some(2), ..Self::new("-", text) }
    }

    /// An instruction after a marker such as `help:` or `1.`, and below it the commands to paste.
    pub(crate) fn instruction(marker: &str, text: &str, commands: Vec<String>) -> Vec<Self> {
        let mut sentence = to_sentence(text);
        if !commands.is_empty() && sentence.ends_with('.') {
            sentence.pop();
            sentence.push(':');
        }

        // Commands are indented past the number of a step.
        let indent = if marker.ends_with('.') { marker.len() + 3 } else { 2 };
        let mut rows = vec![Self::prose(marker, sentence)];
        for command in commands {
            rows.push(Self { prose_indent: Some(indent), ..Self::command("", command) });
        }
        rows
    }

    /// `and 5 more`, if a list left out any entries.
    pub(crate) fn and_n_more(count: u64) -> Option<Self> {
        (count > 0).then(|| Self::new("", format!("and {} more", Thousands(count))))
    }

    pub(crate) fn with_tone(self, tone: impl Into<Option<Tone>>) -> Self {
        Self { tone: tone.into(), ..self }
    }

    /// A row with a [`Command`](crate::base::problem::Command), or another line that is already
    /// quoted for a shell.
    pub fn command(label: impl Into<String>, command: impl ToString) -> Self {
        Self { is_command: true, ..Self::new(label, command.to_string()) }
    }

    pub(crate) fn with_link(self, path: impl Into<String>) -> Self {
        Self { link: Some(path.into()), ..self }
    }

    pub(crate) fn with_value(self, value: RowValue) -> Self {
        Self { value: Some(value), ..self }
    }
}

/// A line as it is drawn. Its texts are escaped.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StyledLine {
    /// Runs of text with their colors.
    pub spans: Vec<(Option<Tone>, String)>,
    /// As in [`Row`].
    pub link: Option<String>,
    /// The row that the line is a part of, with raw texts.
    pub row: Option<Arc<Row>>,
}

impl StyledLine {
    fn new(tone: impl Into<Option<Tone>>, text: String) -> Self {
        Self::from_spans(vec![(tone.into(), text)])
    }

    fn from_spans(spans: Vec<(Option<Tone>, String)>) -> Self {
        Self { spans, ..Self::default() }
    }

    fn of_row(row: &Arc<Row>, spans: Vec<(Option<Tone>, String)>) -> Self {
        Self { spans, link: row.link.clone(), row: Some(row.clone()) }
    }

    /// Without its colors.
    pub(crate) fn text(&self) -> String {
        self.spans.iter().map(|(_, text)| text.as_str()).collect()
    }
}

impl Block {
    /// Its escaped lines, for a format that has no form of its own for it.
    fn plain_lines(&self) -> Vec<String> {
        Page { blocks: vec![self.clone()] }.pane_lines(None).iter().map(StyledLine::text).collect()
    }
}

/// The columns of the shortest label, and of the longest in a terminal.
const LABEL_WIDTH_RANGE: (usize, usize) = (10, 40);

impl Page {
    pub(crate) fn has_row(&self, row: &Row) -> bool {
        self.blocks.iter().any(|block| matches!(block, Block::Rows(_, rows) if rows.contains(row)))
    }

    /// A sentence across the page.
    pub(crate) fn line(&mut self, text: impl Into<String>, tone: impl Into<Option<Tone>>) {
        self.blocks.push(Block::Text(text.into(), tone.into()));
    }

    pub(crate) fn add_headline(&mut self, headline: &Headline) {
        for (line, emphasis) in headline.lines() {
            self.line(line, Tone::from_emphasis(emphasis));
        }
    }

    pub(crate) fn add_doubts(&mut self, doubts: DoubtLines) {
        for sentence in doubts.sentences {
            self.line(sentence, None);
        }
        self.optional_line(doubts.not_checked, Some(Tone::Dim));
    }

    /// The same below an empty line. Without doubts it adds nothing.
    pub(crate) fn add_closing_doubts(&mut self, doubts: DoubtLines) {
        if !doubts.is_empty() {
            self.blank_line();
            self.add_doubts(doubts);
        }
    }

    /// Its running text, without any rows or tables.
    pub(crate) fn sentences(&self) -> String {
        let lines = self.blocks.iter().filter_map(|block| match block {
            Block::Text(text, _) => Some(text.as_str()),
            _ => None,
        });
        Vec::from_iter(lines).join(" ")
    }

    fn linked_line(&mut self, row: Row) {
        self.blocks.push(Block::LinkedText(row));
    }

    /// Dims what says that something is fine. Lanes keep their colors, since they show the past.
    fn dim_good_states(&mut self) {
        let dim = |tone: &mut Option<Tone>| {
            if *tone == Some(Tone::Added) {
                *tone = Some(Tone::Dim);
            }
        };
        for block in &mut self.blocks {
            match block {
                Block::Text(_, tone) => dim(tone),
                Block::Rows(_, rows) => rows.iter_mut().for_each(|row| dim(&mut row.tone)),
                Block::Line(line) => line.spans.iter_mut().for_each(|(tone, _)| dim(tone)),
                Block::Section(section) => section.body.dim_good_states(),
                _ => {}
            }
        }
    }

    /// A remark below rows.
    pub(crate) fn note(&mut self, text: impl Into<String>) {
        self.blocks.push(Block::Note(text.into()));
    }

    /// A line that is made of raw texts with their colors.
    fn spans(&mut self, mut spans: Vec<(Option<Tone>, String)>, link: Option<String>) {
        for (_, text) in &mut spans {
            *text = escape(text).into_owned();
        }
        self.blocks.push(Block::Line(StyledLine { spans, link, row: None }));
    }

    fn lanes(&mut self, lanes: lanes::Lanes) {
        self.blocks.push(Block::Lanes(lanes));
    }

    /// An empty line, unless nothing is above it.
    pub(crate) fn blank_line(&mut self) {
        if !self.blocks.is_empty() {
            self.line("", None);
        }
    }

    /// Rows whose texts begin in one column.
    pub fn rows(&mut self, rows: Vec<Row>) {
        if !rows.is_empty() {
            self.blocks.push(Block::Rows(LABEL_WIDTH_RANGE.0, rows));
        }
    }

    /// Rows below an empty line, in a column that is no wider than their labels need.
    pub(crate) fn compact_paragraph(&mut self, rows: Vec<Row>) {
        if !rows.is_empty() {
            self.blank_line();
            self.blocks.push(Block::Rows(0, rows));
        }
    }

    /// `error[code]: headline`, or `warning: headline`.
    fn problem_heading(&mut self, label: &str, headline: impl Into<String>, tone: Option<Tone>) {
        let row = Row::new(format!("{label}:"), headline).with_tone(tone);
        self.blocks.push(Block::ProblemHeading(row));
    }

    /// Rows below an empty line. Without rows it adds nothing.
    pub(crate) fn paragraph(&mut self, rows: Vec<Row>) {
        if !rows.is_empty() {
            self.blank_line();
            self.rows(rows);
        }
    }

    pub(crate) fn table(&mut self, table: TextTable) {
        self.blocks.push(Block::Table(table));
    }

    /// Adds the blocks of another page.
    pub(crate) fn append(&mut self, mut other: Self) {
        self.blocks.append(&mut other.blocks);
    }

    /// The shell commands among its rows, outside of sections.
    pub(crate) fn commands(&self) -> impl Iterator<Item = &str> {
        let rows = self.blocks.iter().flat_map(|block| match block {
            Block::Rows(_, rows) => rows.as_slice(),
            _ => &[],
        });
        rows.filter(|row| row.is_command).map(|row| row.text.as_str())
    }

    /// The lines at a width in columns. Without one nothing is wrapped, as for a pipe. A command
    /// that is too wide is continued with backslashes, since a pane would cut it off.
    pub fn pane_lines(&self, width: Option<usize>) -> Vec<StyledLine> {
        self.lay_out(width, true)
    }

    /// Like [`Page::pane_lines`], but a command in a column stays on one line, which the terminal
    /// folds.
    pub(crate) fn terminal_lines(&self, width: Option<usize>) -> Vec<StyledLine> {
        self.lay_out(width, false)
    }

    fn lay_out(&self, width: Option<usize>, wraps_commands: bool) -> Vec<StyledLine> {
        let mut lines = Vec::new();
        for block in &self.blocks {
            match block {
                Block::Text(text, tone) => {
                    let wrapped =
                        wrap_text(&escape_keeping_shell_quotes(text), width.unwrap_or(usize::MAX));
                    lines.extend(wrapped.into_iter().map(|line| StyledLine::new(*tone, line)));
                }
                Block::LinkedText(row) => lay_out_linked_text(row, width, &mut lines),
                Block::ProblemHeading(row) => lay_out_problem_heading(row, width, &mut lines),
                Block::Rows(min_label_width, rows) => {
                    lay_out_rows(*min_label_width, rows, width, wraps_commands, &mut lines)
                }
                Block::Note(text) => {
                    let room = width.map_or(usize::MAX, |width| width.saturating_sub(2));
                    for line in wrap_text(&escape_keeping_shell_quotes(text), room) {
                        lines.push(StyledLine::new(Tone::Dim, format!("  {line}")));
                    }
                }
                Block::Line(line) => lines.push(line.clone()),
                Block::Lanes(lanes) => lanes.lay_out(width, &mut lines),
                Block::Section(section) => {
                    lines.push(StyledLine::default());
                    lines.push(StyledLine::new(Tone::Heading, escape(&section.title).into_owned()));
                    lines.extend(section.body.lay_out(width, wraps_commands));
                }
                Block::Table(table) => lay_out_table(table, width, &mut lines),
            }
        }
        lines
    }
}

/// The indent of all rows.
const ROW_INDENT: usize = 2;

fn lay_out_problem_heading(row: &Row, width: Option<usize>, lines: &mut Vec<StyledLine>) {
    /// Sets the rest of a long headline apart from the rows below it.
    const CONTINUATION: &str = "    ";
    let heading = format!("{} {}", row.label, escape_keeping_shell_quotes(&row.text));
    let mut wrapped = wrap::wrap_hanging(&heading, width, CONTINUATION.len()).into_iter();

    let first = wrapped.next().unwrap_or_default();
    let headline = first.trim_prefix(&row.label).to_owned();
    let spans = vec![(row.tone, row.label.clone()), (Some(Tone::Heading), headline)];
    lines.push(StyledLine::from_spans(spans));
    for text in wrapped {
        lines.push(StyledLine::new(Tone::Heading, format!("{CONTINUATION}{text}")));
    }
}

/// The first line begins with a symbol, and the others are indented past it.
fn lay_out_linked_text(row: &Row, width: Option<usize>, lines: &mut Vec<StyledLine>) {
    let row = Arc::new(row.clone());
    let mut indent = "";
    for text in wrap::wrap_hanging(&escape_keeping_shell_quotes(&row.text), width, 2) {
        lines.push(StyledLine::of_row(&row, vec![(None, indent.to_owned()), (row.tone, text)]));
        indent = "  ";
    }
}

fn lay_out_prose(row: &Arc<Row>, indent: usize, width: Option<usize>, lines: &mut Vec<StyledLine>) {
    let mut prefix = " ".repeat(indent);
    if !row.label.is_empty() {
        prefix.push_str(&escape(&row.label));
        prefix.push(' ');
    }
    let mut margin = display_width(&prefix);
    if row.is_command {
        margin += 2;
    }

    let room = width.map_or(usize::MAX, |width| width.saturating_sub(margin));
    let wrap = if row.is_command { wrap::wrap_command } else { wrap_text };
    for text in wrap(&escape_keeping_shell_quotes(&row.text), room) {
        let spans = vec![(Some(Tone::Dim), prefix), (row.tone, text)];
        lines.push(StyledLine::of_row(row, spans));
        prefix = " ".repeat(margin);
    }
}

fn lay_out_rows(
    min_label_width: usize,
    rows: &[Row],
    width: Option<usize>,
    wraps_commands: bool,
    lines: &mut Vec<StyledLine>,
) {
    let indent = ROW_INDENT;
    // In a narrow terminal the text needs the room more than the labels do.
    let max_width = width.map_or(usize::MAX, |width| {
        (width.saturating_mul(2) / 5).clamp(LABEL_WIDTH_RANGE.0, LABEL_WIDTH_RANGE.1)
    });
    // A pane never cuts a label: a long one gets a line of its own.
    let has_own_line = |row: &Row| wraps_commands && display_width(&escape(&row.label)) > max_width;
    let label = |row: &Row| {
        if has_own_line(row) || row.prose_indent.is_some() {
            String::new()
        } else {
            truncate_middle(&escape(&row.label), max_width)
        }
    };
    let labels: Vec<String> = rows.iter().map(label).collect();
    let widest =
        labels.iter().map(|label| display_width(label)).max().unwrap_or(0).max(min_label_width);
    let taken = widest + indent + 2;
    let room = width.map_or(usize::MAX, |width| width.saturating_sub(taken));
    for (row, label) in rows.iter().zip(labels) {
        let row = &Arc::new(row.clone());
        if let Some(extra) = row.prose_indent {
            lay_out_prose(row, indent + extra, width, lines);
            continue;
        }
        if has_own_line(row) {
            let spans = vec![(Some(Tone::Dim), format!("{:indent$}{}", "", escape(&row.label)))];
            lines.push(StyledLine::of_row(row, spans));
        }
        let mut label = label.as_str();
        let wrap = if row.is_command { wrap::wrap_command } else { wrap_text };
        let room = if row.is_command && !wraps_commands { usize::MAX } else { room };
        for text in wrap(&escape_keeping_shell_quotes(&row.text), room) {
            let label = (
                Some(Tone::Dim),
                format!("{:indent$}{}  ", "", PadRight(std::mem::take(&mut label), widest)),
            );
            lines.push(StyledLine::of_row(row, vec![label, (row.tone, text)]));
        }
    }
}

fn lay_out_table(table: &TextTable, width: Option<usize>, lines: &mut Vec<StyledLine>) {
    let TextTable { rows, number_columns, optional_columns } = table;
    let rows: Vec<Vec<String>> =
        rows.iter().map(|row| row.iter().map(|cell| escape(cell).into_owned()).collect()).collect();
    let Some((head, body)) = rows.split_first() else { return };

    let mut columns = Vec::new();
    let mut right_aligned = Vec::new();
    for index in 0..rows.iter().map(Vec::len).max().unwrap_or(0) {
        let name = head.get(index).map_or("", String::as_str);
        let cells = body.iter().filter_map(|row| row.get(index));
        let is_numeric = number_columns.contains(&index);
        let content = if is_numeric { Content::Number } else { Content::of_text_column(name) };
        let mut column = FittedColumn::new(name, name, content);
        column.cell_width = cells.map(|cell| display_width(cell)).max().unwrap_or(0);
        columns.push(column);
        right_aligned.push(is_numeric);
    }
    if let Some(width) = width {
        choose_columns(&mut columns, optional_columns, width);
    }
    set_widths(&mut columns, width);

    for (n, row) in rows.iter().enumerate() {
        let mut cells = Vec::new();
        for ((cell, column), is_right_aligned) in row.iter().zip(&columns).zip(&right_aligned) {
            let cell = if width.is_some() { &column.cut(cell) } else { cell };
            if column.is_shown && *is_right_aligned {
                cells.push(PadLeft(cell, column.width).to_string());
            } else if column.is_shown {
                cells.push(PadRight(cell, column.width).to_string());
            }
        }
        let tone = (n == 0).then_some(Tone::Dim);
        lines.push(StyledLine::new(tone, cells.join("  ").trim_end().to_owned()));
    }

    if let Some(names) = dropped_columns(&columns) {
        let note = format!("Not shown: {names}. Use a wider terminal, or a pipe.");
        let wrapped = wrap_text(&note, width.unwrap_or(usize::MAX));
        lines.extend(wrapped.into_iter().map(|line| StyledLine::new(Tone::Dim, line)));
    }
}

#[cfg(test)]
mod tests {
    use super::{Page, Row};

    #[test]
    fn wrapped_row_keeps_link_on_every_line() {
        let mut page = Page::default();
        page.rows(vec![Row::new("topic", "word ".repeat(20).trim_end()).with_link("/x")]);
        let lines = page.pane_lines(Some(60));
        assert_eq!(lines.len(), 3);
        assert!(lines.iter().all(|line| line.link.as_deref() == Some("/x")));
        assert_eq!(page.pane_lines(None).len(), 1);
    }
}
