//! The tree: that of kafka-metadata-shell, and ours beside it.

mod draw;
mod rows;

use super::{Object, Step, Target, View};
use crate::text::escape;
use crate::tree::Node;
use crate::tui::keys::Command;
use crate::tui::layout::Placement;
use crate::tui::list::List;
use crate::tui::matcher::Matcher;
use crate::tui::pen::Canvas;
use crate::tui::world::World;
use rows::Rows;
use std::collections::HashSet;

/// The tree with its opened directories.
#[derive(Debug)]
struct TreeView {
    rows: Rows,
    /// The row to come back to when a filter is dropped.
    anchor: usize,
}

pub(super) fn open(world: &World) -> Box<dyn View> {
    Box::new(TreeView { rows: Rows::new(&world.tree(), &HashSet::from([Node::Image])), anchor: 0 })
}

impl TreeView {
    fn enter(&mut self, world: &World) -> Step {
        let directory = self.rows.selected().is_some_and(|row| row.directory);
        if !directory {
            return Step::Go(Target::Details);
        }
        if !self.rows.open(&world.tree()) && !self.rows.select_first_child() {
            return Step::Say("nothing in it".to_owned());
        }
        Step::Stay
    }
}

impl View for TreeView {
    fn title(&self) -> String {
        "Tree".to_owned()
    }

    fn summary(&self, _: &World) -> Option<String> {
        Some(match self.rows.hits() {
            Some(hits) => format!("{hits} with {}", escape(self.rows.filter.text())),
            None => ":cd :ls :cat :find".to_owned(),
        })
    }

    fn height(&self) -> usize {
        usize::MAX
    }

    fn selected(&self, _: &World) -> Option<Object> {
        self.rows.selected().map(|row| Object::Node(row.node.clone()))
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match command {
            Command::Open | Command::Right => return self.enter(world),
            Command::Left => {
                if !self.rows.close() {
                    self.rows.select_parent();
                }
            }
            Command::Unfold if self.rows.close() => {}
            Command::Unfold | Command::Expand => drop(self.rows.open(&world.tree())),
            Command::NextHit | Command::PreviousHit if self.rows.filter.is_empty() => {
                return Step::Say("no filter: / sets one".to_owned());
            }
            Command::NextHit | Command::PreviousHit => self.rows.select_hit(command == Command::NextHit),
            _ => drop(self.rows.list.go(command, height)),
        }
        if command == Command::Expand {
            // The contents are what was asked for.
            self.rows.list.fit(self.rows.len(), 0);
            self.rows.list.begin_at(self.rows.list.cursor());
        }
        Step::Stay
    }

    fn update(&mut self, _: &World, (_, height): (usize, usize)) {
        self.rows.list.fit(self.rows.len(), height);
    }

    fn draw(&self, world: &World, canvas: &mut Canvas<'_>) {
        draw::draw(&self.rows, world, canvas);
    }

    fn placement(&self) -> Placement {
        Placement::Beside { from: 80, percent: 45 }
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, world: &World) -> Step {
        let place = self.rows.list.top().saturating_add(line);
        let Some(clicked) = self.rows.get(place) else {
            return Step::Stay;
        };
        let on_arrow = column == draw::arrow_column(clicked);
        let directory = clicked.directory;
        self.rows.select(place);
        // The first click of two on the arrow has done it already.
        if directory && (on_arrow != double) && !self.rows.close() {
            self.rows.open(&world.tree());
        }
        Step::Stay
    }

    fn list(&self) -> &List {
        &self.rows.list
    }

    fn list_mut(&mut self) -> &mut List {
        &mut self.rows.list
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.rows.filter)
    }

    fn begin_filter(&mut self) {
        self.anchor = self.rows.selected_index();
    }

    fn set_filter(&mut self, text: &str, _: &World) {
        // From where the prompt was opened, so that an erased letter undoes what it did.
        if text != self.rows.filter.text() {
            self.rows.set_filter("");
            self.rows.select_index(self.anchor);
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
        let filter = escape(self.rows.filter.text()).into_owned();
        self.rows.set_filter("");
        self.rows.select_index(self.anchor);
        Step::Say(format!("no expanded entry matches {filter}; press : to search everywhere"))
    }

    fn filter_hint(&self) -> String {
        match self.rows.hits() {
            Some(hits) => format!("{hits} found"),
            None => "searches expanded entries".to_owned(),
        }
    }

    /// Falls back to the nearest existing row.
    fn reveal(&mut self, object: &Object, world: &World) -> bool {
        matches!(object, Object::Node(node) if self.rows.reveal(&world.tree(), node))
    }

    fn reload(&mut self, world: &World) {
        let tree = world.tree();
        let filter = self.rows.filter.text().to_owned();
        let mut node = self.rows.selected().map_or(Node::Root, |row| row.node.clone());
        self.rows = Rows::new(&tree, &self.rows.opened());
        // What is gone is looked for one directory up.
        while !self.rows.reveal(&tree, &node) && node != Node::Root {
            node = tree.parent(&node);
        }
        self.rows.set_filter(&filter);
        self.anchor = self.rows.selected_index();
    }

    fn command_line(&self, world: &World) -> Vec<String> {
        let selected = self.rows.selected();
        let command = match selected {
            Some(row) if !row.directory => "cat",
            _ => "ls",
        };
        let path = selected.map_or_else(|| "/".to_owned(), |row| world.tree().path(&row.node));
        vec![command.to_owned(), path]
    }
}
