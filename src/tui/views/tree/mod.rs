//! The tree of kafka-metadata-shell, with our additions.
//!
//! ```text
//! /
//! ▾ image
//!   ▾ cluster  ⊘ 1 decommissioned
//!     ▸ brokers  3
//!     ▾ controllers  ⊘ 3, 1 decommissioned
//! ```

pub(crate) mod find_results;
mod rows;

use super::{Response, Selection, Target, TitleSummary, View};
use crate::base::text::{escape, truncate_end, truncate_middle};
use crate::query::tree::Node;
use crate::tui::data::context::Context;
use crate::tui::keymap::Command;
use crate::tui::task::{Task, take_if_finished};
use crate::tui::theme::{self, Status};
use crate::tui::widgets::canvas::{Canvas, LineWriter};
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::layout::DetailPlacement;
use crate::tui::widgets::text_filter::Matcher;
use rows::{TreeQuery, TreeRow, TreeRows};

#[derive(Default)]
struct TreeView {
    query: TreeQuery,
    listed: TreeRows,
    list: ListCursor,
    /// The node to select once the rows are listed again. None while they are up to date.
    pending_selection: Option<Node>,
    task: Option<Task<TreeRows>>,
    /// Whether the selection then moves on to the next match.
    should_select_next_match: bool,
    /// Whether the selection then scrolls to the top, to show its entries.
    should_put_selection_at_top: bool,
    /// Whether the rows are those of another state.
    is_stale: bool,
    /// The selection when the filter prompt was opened.
    pre_filter_node: Option<Node>,
}

pub(super) fn open() -> Box<dyn View> {
    let query = TreeQuery { open_dirs: [Node::Root, Node::Image].into(), ..TreeQuery::default() };
    Box::new(TreeView { query, pending_selection: Some(Node::Root), ..TreeView::default() })
}

impl TreeView {
    fn selected_node(&self) -> Node {
        let listed = self.listed.rows.get(self.list.cursor()).map(|row| &row.node);
        self.pending_selection.as_ref().or(listed).cloned().unwrap_or(Node::Root)
    }

    /// Has the rows listed again, and a node selected.
    fn relist_and_select(&mut self, node: Node) {
        self.pending_selection = Some(node);
        self.task = None;
        self.should_select_next_match = false;
    }

    /// Opens the selected directory. Returns whether that shows more.
    fn try_expand(&mut self) -> bool {
        let node = self.selected_node();
        let query = &mut self.query;
        let was_filtered = !query.filter.is_empty() && query.unfiltered_dirs.insert(node.clone());
        let shows_more =
            node.is_directory() && query.open_dirs.insert(node.clone()) || was_filtered;
        if shows_more {
            self.relist_and_select(node);
        }
        shows_more
    }

    /// Closes the selected directory, unless it is the root. Returns whether it was open.
    fn try_collapse(&mut self) -> bool {
        let node = self.selected_node();
        let was_open = node != Node::Root && self.query.open_dirs.remove(&node);
        if was_open {
            self.relist_and_select(node);
        }
        was_open
    }

    fn draw_row(&self, row: &TreeRow, ctx: &Context, mut writer: LineWriter<'_>) {
        let style =
            if ctx.step_changes.contains(&row.node) { theme::CHANGED_BY_STEP } else { theme::TEXT };
        writer.skip(arrow_column(row));
        let arrow = match row.depth {
            0 => "",
            _ if row.is_open => "▾ ",
            _ if row.node.is_directory() => "▸ ",
            _ => "  ",
        };
        writer.write(arrow, style);
        let name = if row.name.is_empty() { "\"\"" } else { &row.name };
        let name = truncate_middle(name, writer.remaining_width());
        let name = name.as_str();
        let matched = self.query.filter.find(name).unwrap_or(0..0);
        writer.write(&escape(&name[..matched.start]), style);
        writer.write(&escape(&name[matched.clone()]), theme::FILTER_MATCH);
        writer.write(&escape(&name[matched.end..]), style);
        if self.is_stale {
            return;
        }
        let annotation = ctx.tree().annotation(&row.node);
        let status = ctx.node_status(&row.node, &annotation);
        writer.skip(2);
        // The annotation of an unknown object is a question mark already.
        if !matches!(status, Status::Plain | Status::LastSeen) {
            writer.write(&format!("{} ", status.symbol()), status.symbol_style());
        }
        if annotation.status.is_none()
            && let Some(mark) = ctx.node_mark(&row.node)
        {
            writer.write(&format!("{}  ", mark.label()), status.text_style());
        }
        // A config value can have megabytes.
        let text = truncate_end(&annotation.text, 1000);
        writer.write(
            &escape(&text),
            if status == Status::Plain { theme::DIM } else { status.text_style() },
        );
    }
}

fn arrow_column(row: &TreeRow) -> usize {
    row.depth.saturating_sub(1) * 2 + 1
}

impl View for TreeView {
    fn title(&self) -> String {
        "Tree".to_owned()
    }

    fn summary(&self, _: &Context) -> Option<TitleSummary> {
        Some(TitleSummary::Text(match self.query.filter.text() {
            "" => ":cd :ls :cat :find".to_owned(),
            text => format!("{} with {}", self.listed.match_count, escape(text)),
        }))
    }

    fn unfiltered_height(&self) -> usize {
        self.listed.unfiltered_count
    }

    fn detail_placement(&self) -> DetailPlacement {
        DetailPlacement::Beside { min_width: 80, width_percent: 45 }
    }

    fn selected(&self, _: &Context) -> Option<Selection> {
        (!self.is_stale).then(|| Selection::Node(self.selected_node()))
    }

    fn handle(&mut self, command: Command, _: &Context, height: usize) -> Response {
        let cursor = self.list.cursor();
        let len = self.list.len();
        let depth = self.listed.rows.get(cursor).map_or(0, |row| row.depth);
        match command {
            Command::Open | Command::Right if !self.selected_node().is_directory() => {
                return Response::Go(Target::Details);
            }
            Command::Open | Command::Right if self.try_expand() => {}
            Command::Open | Command::Right => match self.listed.rows.get(cursor + 1) {
                Some(next) if next.depth > depth => self.list.step(1),
                _ => return Response::Message("nothing in it".to_owned()),
            },
            Command::Left | Command::ToggleFold if self.try_collapse() => {}
            Command::Left => {
                self.list.select(
                    self.listed.rows[..cursor]
                        .iter()
                        .rposition(|row| row.depth < depth)
                        .unwrap_or(0),
                );
            }
            Command::ToggleFold => {
                self.try_expand();
            }
            Command::ExpandDirectory => {
                self.try_expand();
                self.should_put_selection_at_top = true;
            }
            Command::NextMatch | Command::PreviousMatch if self.query.filter.is_empty() => {
                return Response::Message("no filter is set: press / to set one".to_owned());
            }
            Command::NextMatch | Command::PreviousMatch => {
                let mut matches = (cursor + 1..len)
                    .chain(0..cursor)
                    .filter(|line| self.listed.rows[*line].is_match);
                let next = if command == Command::NextMatch {
                    matches.next()
                } else {
                    matches.next_back()
                };
                self.list.select(next.unwrap_or(cursor));
            }
            _ => {
                self.list.try_handle_movement(command, height);
            }
        }
        Response::Handled
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, ctx: &Context) -> Response {
        if !self.is_loaded() || !self.list.try_select_screen_line(line) {
            return Response::Handled;
        }
        // On the arrow, the first of two clicks has done it already.
        let toggles = (column == arrow_column(&self.listed.rows[self.list.cursor()])) != double;
        if toggles { self.handle(Command::ToggleFold, ctx, 1) } else { Response::Handled }
    }

    fn update(&mut self, ctx: &Context, (_, height): (usize, usize)) {
        if let (Some(node), None) = (self.pending_selection.clone(), &self.task) {
            let query = self.query.clone();
            let seeks_match = self.should_select_next_match;
            self.task = ctx
                .spawn(move |ctx, progress| query.run(&ctx.tree(), &node, seeks_match, progress));
        }
        if let Some(listed) = take_if_finished(&mut self.task) {
            self.list.resize(listed.rows.len(), 0);
            self.list.select(listed.row_to_select);
            if std::mem::take(&mut self.should_put_selection_at_top) {
                self.list.select_at_top(listed.row_to_select);
            }
            self.listed = listed;
            self.pending_selection = None;
            self.is_stale = false;
        }
        self.list.resize(self.listed.rows.len(), height);
    }

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>) {
        for (line, row) in
            self.listed.rows[self.list.top()..].iter().take(canvas.height()).enumerate()
        {
            self.draw_row(row, ctx, canvas.line_writer(line));
        }
        canvas.highlight_line(self.list.cursor().saturating_sub(self.list.top()));
    }

    fn list_cursor(&self) -> &ListCursor {
        &self.list
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        &mut self.list
    }

    fn is_loaded(&self) -> bool {
        self.pending_selection.is_none()
    }

    fn progress_percent(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.query.filter)
    }

    fn begin_filter(&mut self) {
        self.pre_filter_node = Some(self.selected_node());
    }

    fn set_filter(&mut self, text: &str) {
        if text != self.query.filter.text() {
            self.query.filter = Matcher::new(text);
            self.query.unfiltered_dirs.clear();
            // From where the prompt was opened, so that an erased letter undoes what it did.
            self.relist_and_select(self.pre_filter_node.clone().unwrap_or(Node::Root));
            self.should_select_next_match = true;
        }
    }

    fn end_filter(&mut self, keep: bool) -> Response {
        let message = format!(
            "no expanded entry matches {}; press : to search everywhere",
            escape(self.query.filter.text())
        );
        let finds_nothing = keep && !self.query.filter.is_empty() && self.listed.match_count == 0;
        if !keep || finds_nothing {
            self.set_filter("");
        }
        if finds_nothing { Response::Message(message) } else { Response::Handled }
    }

    fn filter_hint(&self) -> String {
        if self.query.filter.is_empty() {
            return "searches expanded entries".to_owned();
        }
        format!("{} found", self.listed.match_count)
    }

    fn select_target(&mut self, target: &Target, ctx: &Context) {
        if let Target::Node(node) = target {
            self.set_filter("");
            self.query.open_dirs.extend(ctx.tree().self_and_ancestors(node).skip(1));
            self.relist_and_select(node.clone());
            if std::mem::take(&mut self.is_stale) {
                (self.listed, self.list) = Default::default();
            }
        }
    }

    fn on_state_changed(&mut self, _: &Context) {
        self.relist_and_select(self.selected_node());
        self.is_stale = true;
    }

    fn command_line(&self, ctx: &Context) -> Vec<String> {
        let node = self.selected_node();
        vec![if node.is_directory() { "ls" } else { "cat" }.to_owned(), ctx.tree().path(&node)]
    }
}
