//! The tree: that of kafka-metadata-shell, and ours beside it.

mod draw;
mod rows;

use super::{Object, Step, View};
use crate::text::escape;
use crate::tree::Node;
use crate::tui::keys::{Command, moved};
use crate::tui::layout::Share;
use crate::tui::pen::Canvas;
use crate::tui::world::World;
use rows::Rows;
use std::collections::HashSet;

/// The tree with its opened directories.
#[derive(Debug)]
pub(in crate::tui) struct TreeView {
    rows: Rows,
    /// The row to come back to when a filter is dropped.
    anchor: usize,
}

impl TreeView {
    pub(super) fn new(world: &World) -> Self {
        Self { rows: Rows::new(&world.tree(), &HashSet::from([Node::Image])), anchor: 0 }
    }

    fn enter(&mut self, world: &World) -> Step {
        let directory = self.rows.chosen().is_some_and(|row| row.directory);
        if !directory {
            return Step::Detail;
        }
        if !self.rows.open(&world.tree()) && !self.rows.choose_first_child() {
            return Step::Say("nothing in it".to_owned());
        }
        Step::Stay
    }
}

impl View for TreeView {
    fn crumb(&self, _: &World) -> String {
        "tree".to_owned()
    }

    fn count(&self, _: &World) -> Option<String> {
        let hits = self.rows.hits()?;
        Some(format!("{hits} with {}", escape(self.rows.filter())))
    }

    fn chosen(&self, _: &World) -> Option<Object> {
        self.rows.chosen().map(|row| Object::Node(row.node.clone()))
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match command {
            Command::Open | Command::Right => return self.enter(world),
            Command::Left => {
                if !self.rows.close() {
                    self.rows.choose_parent();
                }
            }
            Command::Back if self.rows.filter().is_empty() => return Step::Back,
            Command::Back => self.rows.set_filter(""),
            Command::NextHit | Command::PreviousHit if self.rows.filter().is_empty() => {
                return Step::Say("no filter: / sets one".to_owned());
            }
            Command::NextHit => {
                self.rows.next_hit();
            }
            Command::PreviousHit => {
                self.rows.previous_hit();
            }
            _ => {
                if let Some(by) = moved(command, height) {
                    self.rows.step(by);
                }
            }
        }
        Step::Stay
    }

    fn settle(&mut self, _: &World, (_, height): (usize, usize)) {
        if height > 0 {
            self.rows.keep_in_view(height);
        }
    }

    fn draw(&self, world: &World, canvas: &mut Canvas<'_>) {
        draw::draw(&self.rows, world, canvas);
    }

    fn share(&self) -> Share {
        Share::TREE
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, world: &World) -> Step {
        let place = self.rows.top().saturating_add(line);
        let Some(clicked) = self.rows.get(place) else {
            return Step::Stay;
        };
        let on_arrow = column == draw::arrow_column(clicked);
        let directory = clicked.directory;
        self.rows.choose(place);
        // The first click of two on the arrow has done it already.
        if directory && (on_arrow != double) && !self.rows.close() {
            self.rows.open(&world.tree());
        }
        Step::Stay
    }

    fn scroll(&mut self, by: isize, height: usize) {
        self.rows.scroll(by, height);
    }

    fn filter(&self) -> Option<&str> {
        Some(self.rows.filter())
    }

    fn begin_filter(&mut self) {
        self.anchor = self.rows.chosen_index();
    }

    fn set_filter(&mut self, text: &str, _: &World) {
        // From where the prompt was opened, so that an erased letter undoes what it did.
        if text != self.rows.filter() {
            self.rows.set_filter("");
            self.rows.choose_index(self.anchor);
            self.rows.set_filter(text);
        }
    }

    fn end_filter(&mut self, keep: bool, world: &World) -> Step {
        if !keep {
            self.set_filter("", world);
            return Step::Stay;
        }
        if self.rows.hits() != Some(0) {
            return Step::Stay;
        }
        let filter = escape(self.rows.filter()).into_owned();
        self.rows.set_filter("");
        self.rows.choose_index(self.anchor);
        Step::Say(format!("no expanded entry matches {filter}; press : to search everywhere"))
    }

    fn filter_hint(&self) -> String {
        match self.rows.hits() {
            Some(hits) => format!("{hits} found"),
            None => "searches expanded entries".to_owned(),
        }
    }

    /// Falls back to the nearest existing row.
    fn reveal(&mut self, node: &Node, world: &World) -> bool {
        self.rows.reveal(&world.tree(), node)
    }

    fn renew(&mut self, world: &World) {
        let tree = world.tree();
        let filter = self.rows.filter().to_owned();
        let mut node = self.rows.chosen().map_or(Node::Root, |row| row.node.clone());
        self.rows = Rows::new(&tree, &self.rows.opened());
        // What is gone is looked for one directory up.
        while !self.rows.reveal(&tree, &node) && node != Node::Root {
            node = tree.parent(&node);
        }
        self.rows.set_filter(&filter);
        self.anchor = self.rows.chosen_index();
    }

    fn command_line(&self, world: &World) -> Vec<String> {
        let chosen = self.rows.chosen();
        let command = match chosen {
            Some(row) if !row.directory => "cat",
            _ => "ls",
        };
        let path = chosen.map_or_else(|| "/".to_owned(), |row| world.tree().path(&row.node));
        vec![command.to_owned(), path]
    }

    fn place(&self) -> (usize, usize, usize) {
        (self.rows.cursor(), self.rows.top(), self.rows.len())
    }
}
