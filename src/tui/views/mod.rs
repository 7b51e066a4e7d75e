//! The views and their registry.
//!
//! A view is one file: a type with [`View`], and a line in [`VIEWS`]. From that line follow its number key,
//! its name at `:`, its place among the tabs and its line in the help. Views know nothing of each other;
//! they say with a [`Step`] where a key leads.

pub(super) mod diff;
mod effective;
mod features;
pub(super) mod grid;
pub(super) mod listing;
pub(super) mod output;
pub(super) mod page;
mod quorum;
pub(super) mod records;
pub(super) mod table;
mod tree;

use super::keys::Command;
use super::layout::Share;
use super::list::List;
use super::pen::Canvas;
use super::world::World;
use crate::ids::{Offset, Uuid};
use crate::model::Kind;
use crate::source::RecordRef;
use crate::tree::Node;
use crate::tui::changes::SharedAbout;
use diff::DiffView;
use effective::Effective;
use features::Features;
use listing::ListingView;
use page::{PageView, What};
use quorum::Quorum;
use records::RecordsView;
use table::TableView;
use tree::TreeView;

/// A view by its index in the registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum ViewId {
    Overview,
    Topics,
    Brokers,
    Quorum,
    Configs,
    Security,
    Records,
    Problems,
    Tree,
    Partitions,
    Features,
    Files,
    Diff,
}

/// A line of the registry.
pub(super) struct Entry {
    pub(super) id: ViewId,
    /// Its name on the tabs and, in lowercase, at `:`.
    pub(super) name: &'static str,
    /// One line of help.
    pub(super) about: &'static str,
    /// What it first shows.
    pub(super) open: fn(&World) -> Box<dyn View>,
}

const fn entry(id: ViewId, name: &'static str, about: &'static str, open: fn(&World) -> Box<dyn View>) -> Entry {
    Entry { id, name, about, open }
}

/// How many of the views have a tab and a number: the first ones.
pub(super) const TABS: usize = 8;

/// All views.
pub(super) static VIEWS: &[Entry] = &[
    entry(ViewId::Overview, "Overview", "cluster health, and what to do", |_| PageView::open(What::Overview)),
    entry(ViewId::Topics, "Topics", "topics and their partitions", |world| TableView::open(&[Kind::Topic], world)),
    entry(ViewId::Brokers, "Brokers", "brokers and the partitions on them", |world| {
        TableView::open(&[Kind::Broker], world)
    }),
    entry(ViewId::Quorum, "Quorum", "controllers and voters", |world| ListingView::open(Quorum, world)),
    entry(ViewId::Configs, "Configs", "dynamic configs; again: static configs", |world| {
        TableView::open(&[Kind::Config, Kind::StaticConfig], world)
    }),
    entry(ViewId::Security, "Security", "ACLs; again: SCRAM users, quotas, delegation tokens", |world| {
        TableView::open(&[Kind::Acl, Kind::Scram, Kind::Quota, Kind::Token], world)
    }),
    entry(ViewId::Records, "Records", "the log, record by record", RecordsView::open),
    entry(ViewId::Problems, "Problems", "what is wrong, and what to do", |_| PageView::open(What::Problems)),
    entry(ViewId::Tree, "Tree", "the tree of kafka-metadata-shell and more", |world| Box::new(TreeView::new(world))),
    entry(ViewId::Partitions, "Partitions", "the partitions of all topics", |world| {
        TableView::open(&[Kind::Partition], world)
    }),
    entry(ViewId::Features, "Features", "feature levels, and which upgrades are possible", |world| {
        ListingView::open(Features, world)
    }),
    entry(ViewId::Files, "Files", "the files that were read, and those that were ignored", |world| {
        TableView::open(&[Kind::File], world)
    }),
    entry(ViewId::Diff, "Diff", "what changed", DiffView::open),
];

/// The effective configs of the selected broker or topic.
pub(super) fn configs_of(object: &Object, world: &World) -> Option<Box<dyn View>> {
    let Object::Node(node) = object else {
        return None;
    };
    let of = Effective::of(&world.tree(), node)?;
    Some(ListingView::open(of, world))
}

/// The partitions of a topic.
pub(super) fn partitions_of(topic: Uuid, world: &World) -> Box<dyn View> {
    TableView::of_topic(topic, world)
}

impl ViewId {
    pub(super) fn entry(self) -> Option<&'static Entry> {
        VIEWS.iter().find(|entry| entry.id == self)
    }

    /// The view that shows what is in a directory of the tree, where one does.
    pub(super) fn of(node: &Node) -> Option<Self> {
        Some(match node {
            Node::Topics | Node::TopicsBy(_) => Self::Topics,
            Node::Cluster | Node::Objects(Kind::Broker) => Self::Brokers,
            Node::Quorum | Node::Objects(Kind::Voter | Kind::Controller) => Self::Quorum,
            Node::Configs => Self::Configs,
            Node::Acls | Node::Objects(Kind::Acl) => Self::Security,
            Node::Objects(Kind::Feature) => Self::Features,
            Node::Objects(Kind::File) => Self::Files,
            Node::Objects(Kind::Problem) => Self::Problems,
            _ => return None,
        })
    }

    /// Finds a view by a unique, case-insensitive prefix.
    pub(super) fn named(name: &str) -> Option<Self> {
        let mut found = Self::beginning(name);
        let first = found.next()?;
        let only = first.name.len() == name.len() || found.next().is_none();
        only.then_some(first.id)
    }

    /// The views with this prefix.
    pub(super) fn beginning(name: &str) -> impl Iterator<Item = &'static Entry> {
        let begins = move |entry: &&Entry| {
            let start = entry.name.get(..name.len()).filter(|start| !start.is_empty());
            start.is_some_and(|start| start.eq_ignore_ascii_case(name))
        };
        VIEWS.iter().filter(begins)
    }
}

/// The selection of a view.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Object {
    /// A node of the tree.
    Node(Node),
    /// A record of the log.
    Record(RecordRef),
    /// Something else, with its details.
    About(SharedAbout),
}

/// Where a key leads.
#[derive(Debug)]
pub(super) enum Step {
    /// It is done, or the view has no use for it.
    Stay,
    /// Into another view of what was selected; Escape comes back.
    Into(Box<dyn View>),
    /// Another one in place of this.
    Instead(Box<dyn View>),
    /// Back to where this view was opened from.
    Back,
    /// To the details.
    Detail,
    /// To a record in the log.
    Record(RecordRef),
    /// To the record at an offset.
    Offset(Offset),
    /// To where an object is best seen.
    Visit(Node),
    /// To where a page leads.
    Follow(String),
    /// Stay, and show a message.
    Say(String),
}

/// One view. All texts that it hands out are escaped.
pub(super) trait View: std::fmt::Debug {
    /// Its crumb: where it is, in a word or two.
    fn crumb(&self, world: &World) -> String;

    /// The row count and filter, for the title.
    fn count(&self, world: &World) -> Option<String>;

    fn chosen(&self, world: &World) -> Option<Object>;

    /// The view's own commands, besides moving, filtering and those for any object.
    fn offers(&self) -> &'static [Command] {
        &[]
    }

    /// Handles a command, given the visible height.
    fn act(&mut self, command: Command, world: &World, height: usize) -> Step;

    /// Collects task results and clamps the cursor. Called after every action, before `draw`.
    fn settle(&mut self, world: &World, size: (usize, usize));

    fn draw(&self, world: &World, canvas: &mut Canvas<'_>);

    /// The table to switch to when the view's key is pressed again.
    fn next_table(&mut self, _world: &World) {}

    /// The names of the columns that its rows can be sorted by.
    fn columns(&self) -> Vec<String> {
        Vec::new()
    }

    /// Sorts by one of them; by the same one again the other way.
    fn sort(&mut self, _column: usize, _world: &World) {}

    /// Whether the rows are up to date. Until then, keys that act on a row must wait.
    fn has_rows(&self) -> bool {
        true
    }

    /// Whether it shows command output, which the next command replaces.
    fn is_output(&self) -> bool {
        false
    }

    /// Whether it shows the diagnosis.
    fn shows_diagnosis(&self) -> bool {
        false
    }

    /// How it shares the screen with the details.
    fn share(&self) -> Share {
        Share::TABLE
    }

    /// The cursor and window. A view without one overrides the methods that use it.
    fn list(&self) -> Option<&List> {
        None
    }

    /// Mutable access to the same.
    fn list_mut(&mut self) -> Option<&mut List> {
        None
    }

    /// A click on a place inside, in columns and lines from its top left.
    fn click(&mut self, (_, line): (usize, usize), double: bool, world: &World) -> Step {
        let is_chosen = self.list_mut().is_some_and(|list| list.choose_line(line));
        match is_chosen && double {
            true => self.act(Command::Open, world, 1),
            false => Step::Stay,
        }
    }

    /// Moves the window over the lines.
    fn scroll(&mut self, by: isize, height: usize) {
        if let Some(list) = self.list_mut() {
            list.scroll(by, height);
        }
    }

    /// The progress of its background task, in percent.
    fn busy(&self) -> Option<usize> {
        None
    }

    /// The text that it is filtered by; none when it has no filter.
    fn filter(&self) -> Option<&str> {
        None
    }

    /// Remembers the position before a filter is typed.
    fn begin_filter(&mut self) {}

    /// Filters by a text that is being typed, or not at all when it is empty.
    fn set_filter(&mut self, _text: &str, _world: &World) {}

    /// Keeps or drops the filter when the prompt closes.
    fn end_filter(&mut self, keep: bool, world: &World) -> Step {
        if !keep {
            self.set_filter("", world);
        }
        Step::Stay
    }

    /// What the filter found or what is wrong with it, beside the prompt.
    fn filter_hint(&self) -> String {
        String::new()
    }

    /// Goes to a node. Whether it has a row for it.
    fn reveal(&mut self, _node: &Node, _world: &World) -> bool {
        false
    }

    /// Goes to a record.
    fn reveal_record(&mut self, _at: RecordRef, _world: &World) {}

    /// Refreshes after a reload or time move, keeping the position.
    fn renew(&mut self, world: &World);

    /// The equivalent command, without PATH.
    fn command_line(&self, world: &World) -> Vec<String>;

    /// An extra path that precedes PATH in that command.
    fn path_before(&self) -> Option<String> {
        None
    }

    /// The selected line, the first one on the screen, and how many there are.
    fn place(&self) -> (usize, usize, usize) {
        self.list().map_or((0, 0, 0), |list| (list.cursor(), list.top(), list.len()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn views_are_found_by_name_or_a_clear_start_of_it() {
        for entry in VIEWS {
            assert_eq!(ViewId::named(entry.name), Some(entry.id));
            assert_eq!(entry.id.entry().map(|e| e.name), Some(entry.name));
        }
        assert_eq!(ViewId::named("topi"), Some(ViewId::Topics));
        assert_eq!(ViewId::named("t"), None);
        assert_eq!(ViewId::named(""), None);
        assert_eq!(ViewId::named("日本"), None);
    }
}
