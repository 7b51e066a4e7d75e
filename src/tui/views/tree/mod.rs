//! The tree: that of kafka-metadata-shell, and ours beside it.

mod draw;
mod rows;

use super::{Response, Selection, Target, View};
use crate::base::text::escape;
use crate::query::tree::Node;
use crate::tui::data::context::Context;
use crate::tui::keys::Command;
use crate::tui::layout::Placement;
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::matcher::Matcher;
use rows::TreeRows;
use std::collections::HashSet;

/// The tree with its opened directories.
#[derive(Debug)]
struct TreeView {
    rows: TreeRows,
    /// The row to come back to when a filter is dropped.
    anchor: usize,
}

pub(super) fn open(context: &Context) -> Box<dyn View> {
    Box::new(TreeView { rows: TreeRows::new(&context.tree(), &HashSet::from([Node::Image])), anchor: 0 })
}

impl TreeView {
    fn enter(&mut self, context: &Context) -> Response {
        let directory = self.rows.selected().is_some_and(|row| row.is_directory);
        if !directory {
            return Response::Go(Target::Details);
        }
        if !self.rows.open(&context.tree()) && !self.rows.select_first_child() {
            return Response::Message("nothing in it".to_owned());
        }
        Response::Handled
    }
}

impl View for TreeView {
    fn title(&self) -> String {
        "Tree".to_owned()
    }

    fn summary(&self, _: &Context) -> Option<String> {
        Some(match self.rows.hits() {
            Some(hits) => format!("{hits} with {}", escape(self.rows.filter.text())),
            None => ":cd :ls :cat :find".to_owned(),
        })
    }

    fn height(&self) -> usize {
        usize::MAX
    }

    fn selected(&self, _: &Context) -> Option<Selection> {
        self.rows.selected().map(|row| Selection::Node(row.node.clone()))
    }

    fn handle(&mut self, command: Command, context: &Context, height: usize) -> Response {
        match command {
            Command::Open | Command::Right => return self.enter(context),
            Command::Left => {
                if !self.rows.close() {
                    self.rows.select_parent();
                }
            }
            Command::Unfold if self.rows.close() => {}
            Command::Unfold | Command::Expand => drop(self.rows.open(&context.tree())),
            Command::NextMatch | Command::PreviousMatch if self.rows.filter.is_empty() => {
                return Response::Message("no filter: / sets one".to_owned());
            }
            Command::NextMatch | Command::PreviousMatch => self.rows.select_hit(command == Command::NextMatch),
            _ => drop(self.rows.list.handle(command, height)),
        }
        if command == Command::Expand {
            // The contents are what was asked for.
            self.rows.list.fit(self.rows.len(), 0);
            self.rows.list.begin_at(self.rows.list.cursor());
        }
        Response::Handled
    }

    fn update(&mut self, _: &Context, (_, height): (usize, usize)) {
        self.rows.list.fit(self.rows.len(), height);
    }

    fn draw(&self, context: &Context, canvas: &mut Canvas<'_>) {
        draw::draw(&self.rows, context, canvas);
    }

    fn placement(&self) -> Placement {
        Placement::Beside { from: 80, percent: 45 }
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, context: &Context) -> Response {
        let line_index = self.rows.list.top().saturating_add(line);
        let Some(clicked) = self.rows.get(line_index) else {
            return Response::Handled;
        };
        let on_arrow = column == draw::arrow_column(clicked);
        let directory = clicked.is_directory;
        self.rows.select(line_index);
        // The first click of two on the arrow has done it already.
        if directory && (on_arrow != double) && !self.rows.close() {
            self.rows.open(&context.tree());
        }
        Response::Handled
    }

    fn list(&self) -> &ListCursor {
        &self.rows.list
    }

    fn list_mut(&mut self) -> &mut ListCursor {
        &mut self.rows.list
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.rows.filter)
    }

    fn begin_filter(&mut self) {
        self.anchor = self.rows.selected_index();
    }

    fn set_filter(&mut self, text: &str, _: &Context) {
        // From where the prompt was opened, so that an erased letter undoes what it did.
        if text != self.rows.filter.text() {
            self.rows.set_filter("");
            self.rows.select_index(self.anchor);
            self.rows.set_filter(text);
        }
    }

    fn end_filter(&mut self, keep: bool, context: &Context) -> Response {
        if !keep {
            self.set_filter("", context);
            return Response::Handled;
        }
        if self.rows.hits() != Some(0) {
            return Response::Handled;
        }
        let filter = escape(self.rows.filter.text()).into_owned();
        self.rows.set_filter("");
        self.rows.select_index(self.anchor);
        Response::Message(format!("no expanded entry matches {filter}; press : to search everywhere"))
    }

    fn filter_hint(&self) -> String {
        match self.rows.hits() {
            Some(hits) => format!("{hits} found"),
            None => "searches expanded entries".to_owned(),
        }
    }

    /// Falls back to the nearest existing row.
    fn reveal(&mut self, object: &Selection, context: &Context) -> bool {
        matches!(object, Selection::Node(node) if self.rows.reveal(&context.tree(), node))
    }

    fn reload(&mut self, context: &Context) {
        let tree = context.tree();
        let filter = self.rows.filter.text().to_owned();
        let mut node = self.rows.selected().map_or(Node::Root, |row| row.node.clone());
        self.rows = TreeRows::new(&tree, &self.rows.opened());
        // What is gone is looked for one directory up.
        while !self.rows.reveal(&tree, &node) && node != Node::Root {
            node = tree.parent(&node);
        }
        self.rows.set_filter(&filter);
        self.anchor = self.rows.selected_index();
    }

    fn command_line(&self, context: &Context) -> Vec<String> {
        let selected = self.rows.selected();
        let command = match selected {
            Some(row) if !row.is_directory => "cat",
            _ => "ls",
        };
        let path = selected.map_or_else(|| "/".to_owned(), |row| context.tree().path(&row.node));
        vec![command.to_owned(), path]
    }
}
