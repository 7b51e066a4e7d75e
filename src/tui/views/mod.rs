//! The views and their registry.
//!
//! A view fills one panel: a type with [`View`], or a [`list_view::ListView`] of rows. A line in
//! [`SCREENS`] makes a screen of one or more views; from it follow the number key, the name at `:`,
//! the tab and the line in the help. Views know nothing of each other; they say with a [`Response`]
//! where a key leads.

pub(super) mod access;
pub(super) mod broker_configs;
pub(super) mod diff;
pub(super) mod effective_configs;
mod features;
mod list_view;
mod nodes;
pub(super) mod overview;
pub(super) mod problems;
pub(super) mod records;
pub(super) mod subject;
pub(super) mod table;
mod timeline;
mod tree;

use super::data::context::Context;
use super::data::copy_items::CopyItem;
use super::data::table_file::RowSource;
use super::data::time_travel::Destination;
use super::widgets::canvas::Canvas;
use super::widgets::cursor::ListCursor;
use super::widgets::text_filter::{Matcher, looks_like_condition};
use crate::base::ids::Offset;
use crate::base::text::HumanDuration;
use crate::base::text::Thousands;
use crate::model::{Field, Kind};
use crate::query::tree::Node;
use crate::render::subject::Subject;
pub(super) use crate::render::time_axis::short_time;
use crate::render::{Link, Page, StyledLine};
use crate::source::RecordRef;
use crate::tui::keymap::Command;
use crate::tui::widgets::layout::DetailPlacement;
use nodes::{controllers, copies};
use std::path::PathBuf;
use std::sync::Arc;
use subject::missing;
use table::TableView;
pub(super) use timeline::outages;
pub(super) use tree::find_results;

/// A screen of the registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ScreenId {
    Overview,
    Timeline,
    Topics,
    Nodes,
    Configs,
    Security,
    Tree,
    Records,
    Partitions,
    Access,
    Controllers,
    Copies,
    Features,
    Files,
    Changes,
    Outages,
}

/// Opens the panels of a screen.
type OpenFn = fn(&Context) -> Vec<Box<dyn View>>;

/// A line of the registry.
pub(super) struct ScreenEntry {
    pub(super) id: ScreenId,
    /// Its name on the tabs and, in lowercase, at `:`.
    pub(super) name: &'static str,
    /// One line of help.
    pub(super) about: &'static str,
    pub(super) open: OpenFn,
}

const fn screen(
    id: ScreenId,
    name: &'static str,
    about: &'static str,
    open: OpenFn,
) -> ScreenEntry {
    ScreenEntry { id, name, about, open }
}

/// How many of the screens have a tab and a number: the first ones.
pub(super) const TAB_COUNT: usize = 8;

/// In the order of [`ScreenId`].
pub(super) static SCREENS: &[ScreenEntry] = &[
    screen(ScreenId::Overview, "Overview", "cluster health, and what to do", overview::open),
    screen(ScreenId::Timeline, "Timeline", "what happened, and for how long", |_| {
        vec![timeline::open()]
    }),
    screen(ScreenId::Topics, "Topics", "topics and their partitions", |_| {
        vec![TableView::open(Kind::Topic), missing::open_topics()]
    }),
    screen(
        ScreenId::Nodes,
        "Nodes",
        "brokers, controllers, and each node's copy of the log",
        nodes::open,
    ),
    screen(ScreenId::Configs, "Configs", "broker configs that differ; dynamic configs", |_| {
        vec![broker_configs::open(), TableView::open(Kind::Config)]
    }),
    screen(ScreenId::Security, "Security", "access, SCRAM users, quotas and tokens", |_| {
        let mut panels = vec![access::open(None)];
        panels.extend([Kind::Scram, Kind::Quota, Kind::Token].map(TableView::open));
        panels
    }),
    screen(ScreenId::Tree, "Tree", "the tree of kafka-metadata-shell", |_| vec![tree::open()]),
    screen(ScreenId::Records, "Records", "the log, record by record", |ctx| {
        vec![records::open(ctx)]
    }),
    screen(ScreenId::Partitions, "Partitions", "the partitions of all topics", |_| {
        vec![TableView::open(Kind::Partition)]
    }),
    screen(ScreenId::Access, "Access", "who may do what, and since when", |_| {
        vec![access::open(None)]
    }),
    screen(ScreenId::Controllers, "Controllers", "voters, and decommissioned controllers", |_| {
        vec![controllers::open(false)]
    }),
    screen(ScreenId::Copies, "Copies", "each node's copy of the log, and its lag", |_| {
        vec![copies::open()]
    }),
    screen(
        ScreenId::Features,
        "Features",
        "feature levels, and which upgrades are possible",
        |_| vec![features::open()],
    ),
    screen(ScreenId::Files, "Files", "the files that were read or ignored", |_| {
        vec![TableView::open(Kind::File)]
    }),
    screen(ScreenId::Changes, "Changes", "the last change, or all since the mark", |_| {
        vec![diff::open(diff::DiffSource::MarkOrLastEvent)]
    }),
    screen(ScreenId::Outages, "Outages", "the topics that were offline or refused writes", |_| {
        vec![outages::open(None)]
    }),
];

impl ScreenId {
    pub(super) fn entry(self) -> &'static ScreenEntry {
        &SCREENS[self as usize]
    }

    pub(super) fn has_tab(self) -> bool {
        (self as usize) < TAB_COUNT
    }

    /// The screen that shows the contents of a directory of the tree, where one does.
    pub(super) fn for_directory_node(node: &Node) -> Option<Self> {
        Some(match node {
            Node::Topics | Node::TopicsBy(_) => Self::Topics,
            Node::Cluster | Node::Objects(Kind::Broker) => Self::Nodes,
            Node::Quorum | Node::Objects(Kind::Voter | Kind::Controller) => Self::Controllers,
            Node::Configs => Self::Configs,
            Node::Acls | Node::Objects(Kind::Acl) => Self::Security,
            Node::Objects(Kind::Feature) => Self::Features,
            Node::Objects(Kind::File) => Self::Files,
            _ => return None,
        })
    }

    /// Finds a screen by a unique, case-insensitive prefix.
    pub(super) fn from_unique_prefix(name: &str) -> Option<Self> {
        let mut found = Self::entries_with_prefix(name);
        let first = found.next()?;
        (first.name.len() == name.len() || found.next().is_none()).then_some(first.id)
    }

    /// The screens with this prefix.
    pub(super) fn entries_with_prefix(name: &str) -> impl Iterator<Item = &'static ScreenEntry> {
        SCREENS.iter().filter(move |entry| {
            entry
                .name
                .get(..name.len())
                .is_some_and(|start| !start.is_empty() && start.eq_ignore_ascii_case(name))
        })
    }
}

/// The selection of a view.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Selection {
    Node(Node),
    Record(RecordRef),
    /// Shared, because views are asked for their selection after every key.
    Custom(Arc<CustomDetails>),
    /// What has a page but no node: a user, or something that was deleted.
    Subject(Subject),
}

impl Selection {
    pub(super) fn from_subject(subject: Subject, ctx: &Context) -> Self {
        subject.node(&ctx.tree()).map_or(Self::Subject(subject), Self::Node)
    }

    /// What it is, if that has a page.
    pub(super) fn subject(&self, ctx: &Context) -> Option<Subject> {
        match self {
            Self::Node(node) => Subject::from_node(node, ctx.state.image()),
            Self::Subject(subject) => Some(subject.clone()),
            Self::Record(_) | Self::Custom(_) => None,
        }
    }
}

/// Details that a view writes itself. Texts are raw.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct CustomDetails {
    pub(super) title: String,
    /// The tree path or query of the object that they are about; may be empty.
    pub(super) path_or_selector: String,
    /// The record behind it, one of the state on the screen.
    pub(super) record: Option<RecordRef>,
    /// The terms of `history --only` for what they are about, if that is more than one object.
    pub(super) history_terms: Vec<String>,
    pub(super) page: Page,
}

/// Something that can be opened.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Target {
    /// The details of the selection.
    Details,
    /// All fields of the selection.
    AllFields,
    /// The page of a subject, which may not exist in this state.
    Page(Subject),
    /// All rights, or those of a user or on a topic.
    Rights(Option<Subject>),
    /// The partitions that stopping this broker would harm.
    Outage(i32),
    /// The objects of the problem with this index.
    /// With the index of a consequence, only the partitions that it counts.
    Affected(usize, Option<usize>),
    Screen(ScreenId),
    /// The problems on the overview.
    Problems,
    /// The details of the problem with this index in the diagnosis.
    Problem(usize),
    /// The view in which a node is best seen.
    Node(Node),
    /// What `cat` shows for a path or a name (`broker:2`); it may not exist in this state.
    PathOrSelector(String),
    NodeInTree(Node),
    /// The rows that meet a condition, as `--where` takes it. The title is raw.
    Table {
        kind: Kind,
        title: String,
        condition: String,
    },
    Record(RecordRef),
    RecordAtOffset(Offset),
    /// The overview of the cluster after an offset, or at a time.
    OverviewAt(Destination),
    /// The differences between the states at two offsets.
    DiffBetween(Offset, Offset),
    /// The topics hit by the outages that began between two offsets, inclusive.
    OutagesBetween(Offset, Offset),
    /// The values of a key on all brokers.
    BrokerConfig(String),
    /// The timeline, at the event that includes an offset.
    TimelineEvent(Offset),
    /// Another node's metadata directory.
    LogCopy(PathBuf),
}

impl Target {
    /// Reads the link of a page's row.
    pub(super) fn from_link(link: &str) -> Self {
        match Link::parse(link) {
            Link::Object(object) => Self::PathOrSelector(object.to_owned()),
            Link::Partitions(condition) => Self::Table {
                kind: Kind::Partition,
                title: condition.to_owned(),
                condition: condition.to_owned(),
            },
            Link::Record(offset) => Self::RecordAtOffset(offset),
            Link::Event(offset) => Self::TimelineEvent(offset),
            Link::Moment(offset) => Self::OverviewAt(Destination::Offset(offset)),
            Link::Rights(subject) => Self::Rights(Subject::parse(subject)),
            Link::Outage(broker) => Self::Outage(broker),
            Link::Problem(cause) => Self::Problem(cause),
            Link::Affected(cause) => Self::Affected(cause, None),
            Link::Counted(cause, consequence) => Self::Affected(cause, Some(consequence)),
        }
    }
}

/// Where a key leads.
#[derive(Debug)]
pub(crate) enum Response {
    /// It is done, or the view has no use for it.
    Handled,
    /// Stay, and show a message.
    Message(String),

    Go(Target),
}

/// What follows the title of a view.
#[derive(Clone, Debug)]
pub(super) enum TitleSummary {
    /// Only a number. If it is that of the rows, the position of the cursor can take its place.
    Count(usize),
    /// The number of the rows, if unknown values may keep others out.
    AtLeast(usize),
    Text(String),
}

impl std::fmt::Display for TitleSummary {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Count(count) => Thousands(*count as u64).fmt(f),
            Self::AtLeast(count) => write!(f, "at least {}", Thousands(*count as u64)),
            Self::Text(text) => f.write_str(text),
        }
    }
}

/// The content of one panel. All texts that it hands out are escaped.
pub(super) trait View {
    fn title(&self) -> String;

    /// The row count and filter, which follow the title.
    fn summary(&self, ctx: &Context) -> Option<TitleSummary>;

    /// The lines that it would fill without a filter; 0 if its title says it all.
    fn unfiltered_height(&self) -> usize;

    fn selected(&self, ctx: &Context) -> Option<Selection>;

    /// Handles a command, given the visible height.
    fn handle(&mut self, command: Command, ctx: &Context, height: usize) -> Response;

    /// Starts tasks, collects their results and clamps the cursor. Called after every action while
    /// it is visible.
    fn update(&mut self, ctx: &Context, size: (usize, usize));

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>);

    /// Prepares for another state, keeping the position. It starts no work, since the view may be
    /// hidden.
    fn on_state_changed(&mut self, _ctx: &Context) {}

    /// The equivalent command, without PATH.
    fn command_line(&self, _ctx: &Context) -> Vec<String> {
        Vec::new()
    }

    /// Whether unknown values may keep rows out of it, so that no match is no answer.
    fn may_lack_rows(&self) -> bool {
        false
    }

    /// Whether [`Self::command_line`] selects only the rows that the filter leaves.
    fn has_filter_in_command_line(&self) -> bool {
        false
    }

    /// Whether it was made of rows that another view had searched for a text, which
    /// [`Self::command_line`] does not.
    fn has_hidden_text_filter(&self) -> bool {
        false
    }

    /// What `:w` saves: all rows that the filter leaves, in their order. None if it is no table.
    fn rows_to_save(&self) -> Option<RowSource> {
        None
    }

    /// The cursor and window.
    fn list_cursor(&self) -> &ListCursor;

    fn list_cursor_mut(&mut self) -> &mut ListCursor;

    /// The view's own commands, besides moving, filtering and those for any object.
    fn own_commands(&self) -> &'static [Command] {
        &[]
    }

    /// For a view of one object: the offset of the record that last set it, if the log has that.
    fn origin_offset(&self) -> Option<Offset> {
        None
    }

    /// What can be copied from the selected row, besides the values of [`View::selected`].
    fn copy_items(&self) -> Vec<CopyItem> {
        Vec::new()
    }

    /// For a view that is a page: the line with the cursor.
    fn selected_page_line(&self) -> Option<&StyledLine> {
        None
    }

    /// The columns that its rows would fill, if that is known.
    fn wanted_width(&self) -> Option<usize> {
        None
    }

    /// What the signs in its rows mean, or their totals.
    fn legend(&self) -> &str {
        ""
    }

    /// What the footer says that Enter does.
    fn enter_key_label(&self) -> &'static str {
        "open"
    }

    fn detail_placement(&self) -> DetailPlacement {
        DetailPlacement::BesideOrBelow
    }

    /// Whether it has no rows, if that is known without loading them. A tab does not offer it then.
    fn is_known_empty(&self, _ctx: &Context) -> bool {
        false
    }

    /// The names of the columns that its rows can be sorted by, and the index of the current one.
    fn sort_columns_and_current(&self) -> (Vec<String>, usize) {
        (Vec::new(), 0)
    }

    /// Sorts by one of them; by the same one again in reverse.
    fn sort(&mut self, _column: usize) {}

    /// Whether it has an order that Esc takes back.
    fn is_sorted_by_user(&self) -> bool {
        false
    }

    fn clear_sort(&mut self) {}

    /// The columns that `--count-by` takes for its rows.
    fn countable_columns(&self) -> Vec<&'static Field> {
        Vec::new()
    }

    /// A view that counts the rows which the filter leaves, for each value of one of those columns.
    fn count_by(&mut self, _column: &'static Field) -> Option<Box<dyn View>> {
        None
    }

    /// Whether the rows are up to date. Until then, keys that act on a row must wait.
    fn is_loaded(&self) -> bool {
        true
    }

    /// Whether its rows come with the verdict, and are not yet those of this moment. It is then
    /// not drawn.
    fn awaits_verdict(&self, _: &Context) -> bool {
        false
    }

    /// The progress of its background task, in percent.
    fn progress_percent(&self) -> Option<usize> {
        None
    }

    /// A click, in columns and lines from the top left.
    fn click(&mut self, (_, line): (usize, usize), double: bool, ctx: &Context) -> Response {
        if self.list_cursor_mut().try_select_screen_line(line) && double {
            self.handle(Command::Open, ctx, 1)
        } else {
            Response::Handled
        }
    }

    /// The current filter; None if the view cannot be filtered.
    fn filter(&self) -> Option<&Matcher> {
        None
    }

    /// Whether a text is a condition that it cannot evaluate. A search for it would find nothing,
    /// which would read as "none", so [`set_typed_filter`] keeps it from the view.
    fn refuses_filter(&self, text: &str) -> bool {
        looks_like_condition(text)
    }

    /// Whether a text tests one of its columns with an operator, even if it is still incomplete.
    fn is_comparison(&self, _text: &str) -> bool {
        false
    }

    /// Why a text is no condition that it can evaluate; escaped.
    fn condition_error(&self, _text: &str) -> Option<String> {
        Some("this view only supports text search".to_owned())
    }

    /// Remembers the position before a filter is typed.
    fn begin_filter(&mut self) {}

    /// Filters by a text that is being typed, or not at all when it is empty.
    fn set_filter(&mut self, _text: &str) {}

    /// Keeps or drops the filter when the prompt closes.
    fn end_filter(&mut self, keep: bool) -> Response {
        if !keep {
            self.set_filter("");
        }
        Response::Handled
    }

    /// What the filter found or what is wrong with it, above the prompt.
    fn filter_hint(&self) -> String {
        match self.filter().filter(|filter| !filter.is_empty()) {
            Some(_) => format!("{} found", self.list_cursor().len()),
            None => "text in any column; !text excludes, a|b finds either".to_owned(),
        }
    }

    /// Selects a node, a record or an event, as soon as its row is there.
    fn select_target(&mut self, _target: &Target, _ctx: &Context) {}
}

/// What the browser says if a view refuses a filter.
pub(super) const CONDITION_REFUSED: &str =
    "this view cannot evaluate conditions; to search for this text, quote it";

/// Gives a view what the user typed. Returns false, and leaves it unfiltered, if it refuses that.
pub(super) fn set_typed_filter(view: &mut dyn View, text: &str) -> bool {
    let is_accepted = !view.refuses_filter(text);
    view.set_filter(if is_accepted { text } else { "" });
    is_accepted
}

/// Splits a command that has no spaces inside its arguments.
fn split_args(command: &str) -> Vec<String> {
    command.split(' ').map(str::to_owned).collect()
}

/// A duration without the noise: whole seconds, and from ten minutes on whole minutes.
pub(super) fn round_duration(millis: i64) -> HumanDuration {
    let unit = [(600_000, 60_000), (1000, 1000)]
        .into_iter()
        .find(|(from, _)| millis >= *from)
        .map_or(1, |(_, unit)| unit);
    HumanDuration(millis / unit * unit)
}

/// A bar of up to `width` cells, empty only for 0.
fn render_bar(value: usize, max: usize, width: usize) -> String {
    "■".repeat(value.saturating_mul(width).div_ceil(max.max(1)).min(width))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn views_are_found_by_unique_prefix() {
        for entry in SCREENS {
            assert_eq!(ScreenId::from_unique_prefix(entry.name), Some(entry.id));
            assert_eq!(entry.id.entry().name, entry.name);
        }
        assert_eq!(ScreenId::from_unique_prefix("topi"), Some(ScreenId::Topics));
        assert_eq!(ScreenId::from_unique_prefix("t"), None);
        assert_eq!(ScreenId::from_unique_prefix(""), None);
        assert_eq!(ScreenId::from_unique_prefix("日本"), None);
    }
}
