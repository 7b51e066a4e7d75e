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
use crate::tui::told::SharedAbout;
use diff::DiffView;
use effective::Effective;
use features::Features;
use listing::ListingView;
use page::{PageView, What};
use quorum::Quorum;
use records::RecordsView;
use table::TableView;
use tree::TreeView;

/// A view by its place in the registry.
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
    /// Its name on the tabs and, in small letters, at `:`.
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

/// The configs that hold for what is chosen, if it is or belongs to a broker or topic.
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
    /// Its line in the registry.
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

    /// The view of a name, whatever the case; a start that only one has is enough.
    pub(super) fn named(name: &str) -> Option<Self> {
        let mut found = Self::beginning(name);
        let first = found.next()?;
        let only = first.name.len() == name.len() || found.next().is_none();
        only.then_some(first.id)
    }

    /// The views whose names begin so.
    pub(super) fn beginning(name: &str) -> impl Iterator<Item = &'static Entry> {
        let begins = move |entry: &&Entry| {
            let start = entry.name.get(..name.len()).filter(|start| !start.is_empty());
            start.is_some_and(|start| start.eq_ignore_ascii_case(name))
        };
        VIEWS.iter().filter(begins)
    }
}

/// What a view has chosen, for the details and for whoever copies or looks further.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Object {
    /// A node of the tree.
    Node(Node),
    /// A record of the log.
    Record(RecordRef),
    /// Something else, with all that is known of it.
    About(SharedAbout),
}

/// Where a key leads.
#[derive(Debug)]
pub(super) enum Step {
    /// It is done, or the view has no use for it.
    Stay,
    /// Into another view of what was chosen; Escape comes back.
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
    /// Nowhere, for a reason.
    Say(String),
}

/// One view. All texts that it hands out are escaped.
pub(super) trait View: std::fmt::Debug {
    /// Its crumb: where it is, in a word or two.
    fn crumb(&self, world: &World) -> String;

    /// What is to be said of its rows: how many, filtered by what.
    fn count(&self, world: &World) -> Option<String>;

    fn chosen(&self, world: &World) -> Option<Object>;

    /// What it has a use for now, besides moving, filtering and what can be done with any chosen object.
    fn offers(&self) -> &'static [Command] {
        &[]
    }

    /// Does what a key asks for. So many lines are on the screen.
    fn act(&mut self, command: Command, world: &World, height: usize) -> Step;

    /// Looks after answers of tasks, and brings cursor and window inside their bounds. Called after every
    /// action, before `draw`.
    fn settle(&mut self, world: &World, size: (usize, usize));

    fn draw(&self, world: &World, canvas: &mut Canvas<'_>);

    /// The next table of the view, for whoever asks for the view once more.
    fn next_table(&mut self, _world: &World) {}

    /// The names of the columns that its rows can be sorted by.
    fn columns(&self) -> Vec<String> {
        Vec::new()
    }

    /// Sorts by one of them; by the same one again the other way.
    fn sort(&mut self, _column: usize, _world: &World) {}

    /// Whether its rows are those that were asked for last: some are worked out first, and until then a
    /// key that is about a row would meet another one.
    fn has_rows(&self) -> bool {
        true
    }

    /// Whether it is what a command printed: what the next one prints takes its place.
    fn is_output(&self) -> bool {
        false
    }

    /// Whether it tells how the cluster is.
    fn is_judgement(&self) -> bool {
        false
    }

    /// How it shares the screen with the details.
    fn share(&self) -> Share {
        Share::TABLE
    }

    /// The lines that its cursor goes over. A view that has none says itself what follows from them.
    fn list(&self) -> Option<&List> {
        None
    }

    /// The same, to move in them.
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

    /// What is left to do of the work it waits for, in percent done.
    fn busy(&self) -> Option<usize> {
        None
    }

    /// The text that it is filtered by; none when it has no filter.
    fn filter(&self) -> Option<&str> {
        None
    }

    /// A filter is going to be typed: the place to come back to is the one of now.
    fn begin_filter(&mut self) {}

    /// Filters by a text that is being typed, or not at all when it is empty.
    fn set_filter(&mut self, _text: &str, _world: &World) {}

    /// The prompt is left: the filter that was typed stays, if it can, or goes.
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

    /// The same place in another state: it was read again, or another moment is looked at.
    fn renew(&mut self, world: &World);

    /// What `kraftlens` takes to print what is seen here: the command, then what follows the path.
    fn command_line(&self, world: &World) -> Vec<String>;

    /// A path that stands in that line before the one that is browsed.
    fn path_before(&self) -> Option<String> {
        None
    }

    /// The chosen line, the first one on the screen, and how many there are.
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
