//! One state being browsed: the views that were opened on it, the details of what is selected, and which
//! pane has the focus.

use super::detail::{Detail, Page};
use super::frame::beside_scrollbar;
use super::judged::Judged;
use super::keys::Command;
use super::layout::{Layout, Share};
use super::model::Focus;
use super::time::{Arrived, Mark, TimeBar};
use super::views::page::{PageView, What};
use super::views::records::record_at;
use super::views::table::TableView;
use super::views::{Object, Step, TABS, VIEWS, View, ViewId, configs_of, partitions_of};
use super::work::{Task, answer};
use super::world::World;
use crate::image::Stride;
use crate::model::{Id, Kind};
use crate::text::shell_word;
use crate::tree::Node;
use std::sync::Arc;

/// A main view and the stack of views opened from it.
#[derive(Debug)]
struct Trail {
    id: ViewId,
    /// Never empty: the last one is on the screen.
    views: Vec<Box<dyn View>>,
}

#[derive(Debug)]
pub(super) struct Browser {
    pub(super) world: World,
    pub(super) time: TimeBar,
    /// The running diagnosis.
    judging: Option<Task<Judged>>,
    /// The running search for an earlier healthy state.
    looking_back: Option<Task<Judged>>,
    /// Visited trails, the current one last. Never empty.
    trails: Vec<Trail>,
    /// Trails left with Escape, kept so that they can be resumed.
    left: Vec<Trail>,
    pub(super) detail: Option<Detail>,
    /// The current page of the detail pane.
    page: Page,
    /// Whether the user opened the detail pane.
    is_open: bool,
    pub(super) focus: Focus,
    /// The path that `cd` led to, unless that is the root.
    pub(super) directory: Option<String>,
}

impl Browser {
    pub(super) fn new(world: World, time: TimeBar) -> Self {
        let first = ViewId::Overview;
        let mut browser = Self {
            trails: vec![Trail { id: first, views: open(first, &world) }],
            left: Vec::new(),
            world,
            time,
            judging: None,
            looking_back: None,
            detail: None,
            page: Page::Facts,
            is_open: false,
            focus: Focus::View,
            directory: None,
        };
        if browser.world.judged.is_none() {
            browser.judge(false);
        }
        browser
    }

    /// Starts diagnosing the current state.
    fn judge(&mut self, must: bool) {
        let (state, is_end) = (self.world.state.clone(), self.world.here.is_end);
        // Deferred work starts only with the next event, and none may come.
        let work = if must { self.world.work.clone() } else { self.world.work.later() };
        self.looking_back = None;
        self.judging = Some(work.start(move |watch| Judged::of(&state, is_end, must, watch)));
    }

    /// Whether the diagnosis is still running. During time travel only the diagnosis pages wait for it.
    pub(super) fn is_judging(&self) -> bool {
        self.judging.is_some() && (!self.time.is_shown || self.view().is_some_and(View::shows_diagnosis))
    }

    /// Switches to another state, keeping the position in each view.
    pub(super) fn renew(&mut self, world: World) {
        let work = world.work.clone();
        self.world = world;
        self.detail = None;
        if self.world.judged.is_none() {
            self.judge(false);
        }
        // Hidden views are refreshed lazily.
        self.world.work = work.later();
        let shown = self.trails.last_mut().and_then(|trail| trail.views.pop());
        for trail in self.trails.iter_mut().chain(&mut self.left) {
            for view in &mut trail.views {
                view.renew(&self.world);
            }
        }
        self.world.work = work;
        if let (Some(mut shown), Some(trail)) = (shown, self.trails.last_mut()) {
            shown.renew(&self.world);
            trail.views.push(shown);
        }
    }

    /// Shows the target of a time move once it is loaded. Returns a status message.
    pub(super) fn arrive(&mut self) -> Option<String> {
        let work = self.world.work.clone();
        match self.time.arrived(&work)? {
            Ok(Arrived::Later(state)) => {
                self.world.grown(state, &self.time.here);
                None
            }
            Ok(Arrived::At(loaded)) => {
                let (marked, said) = (loaded.mark.is_some(), loaded.said);
                let world = self.world.moved(*loaded);
                self.renew(world);
                if marked {
                    self.show(ViewId::Diff);
                }
                said.map(str::to_owned)
            }
            Err(why) => Some(why),
        }
    }

    /// Toggles the mark. Returns a status message.
    pub(super) fn mark(&mut self) -> String {
        let here = self.time.here.clone();
        self.time.is_shown = true;
        let marked = self.world.mark.as_ref().map(|mark| mark.here.offset);
        let words = if marked == Some(here.offset) {
            self.world.mark = None;
            "mark removed".to_owned()
        } else {
            let state = self.world.state.clone();
            let words = "marked: go to another time and press D to compare".to_owned();
            self.world.mark = Some(Mark { state, here });
            words
        };
        if let Some((view, world)) = self.view_mut() {
            view.renew(world);
        }
        words
    }

    pub(super) fn view(&self) -> Option<&dyn View> {
        let view = self.trails.last()?.views.last()?;
        Some(view.as_ref())
    }

    /// The view on the screen, and the world that it is given.
    pub(super) fn view_mut(&mut self) -> Option<(&mut dyn View, &World)> {
        let view = self.trails.last_mut()?.views.last_mut()?;
        Some((view.as_mut(), &self.world))
    }

    /// The main view of the current trail.
    pub(super) fn current(&self) -> Option<ViewId> {
        self.trails.last().map(|trail| trail.id)
    }

    /// The breadcrumbs of the current trail.
    pub(super) fn crumbs(&self) -> String {
        let views = self.trails.last().into_iter().flat_map(|t| &t.views);
        let crumbs: Vec<String> = views.map(|view| view.crumb(&self.world)).collect();
        crumbs.join(" › ")
    }

    /// Whether the current view is the root of its trail.
    fn is_at_start(&self) -> bool {
        self.trails.last().is_none_or(|trail| trail.views.len() <= 1)
    }

    /// Switches to a main view; if already there, to its next table.
    pub(super) fn show(&mut self, id: ViewId) {
        let is_there = self.current() == Some(id) && self.is_at_start() && self.focus == Focus::View;
        self.close_details();
        if is_there && let Some((view, world)) = self.view_mut() {
            view.next_table(world);
            return;
        }
        let known = self.trails.iter().position(|trail| trail.id == id);
        let known = known.map(|at| self.trails.remove(at));
        let known = known.or_else(|| {
            let left = self.left.iter().position(|trail| trail.id == id);
            left.map(|at| self.left.remove(at))
        });
        let mut trail = known.unwrap_or_else(|| Trail { id, views: open(id, &self.world) });
        trail.views.truncate(1);
        self.trails.push(trail);
        // During time travel a large state is audited only on request.
        let is_known = self.world.judged.as_ref().is_none_or(|judged| judged.is_complete());
        if id == ViewId::Problems && !is_known && self.judging.is_none() {
            self.judge(true);
        }
    }

    /// Performs a step. Returns a status message.
    pub(super) fn go(&mut self, step: Step) -> Option<String> {
        match step {
            Step::Stay => {}
            Step::Say(words) => return Some(words),
            Step::Detail => {
                if self.detail.is_some() {
                    self.is_open = true;
                    self.focus = Focus::Detail;
                }
            }
            Step::Record(at) => {
                if self.current() != Some(ViewId::Records) || !self.is_at_start() {
                    self.show(ViewId::Records);
                }
                self.close_details();
                if let Some((view, world)) = self.view_mut() {
                    view.reveal_record(at, world);
                }
            }
            Step::Offset(offset) => {
                return match record_at(self.world.state.image().log(), offset) {
                    Some(at) => self.go(Step::Record(at)),
                    None => Some(format!("the log has no record at offset {offset}")),
                };
            }
            Step::Into(view) => {
                self.close_details();
                if let Some(trail) = self.trails.last_mut() {
                    trail.views.push(view);
                }
            }
            Step::Instead(view) => {
                if let Some(trail) = self.trails.last_mut() {
                    trail.views.pop();
                    trail.views.push(view);
                }
            }
            Step::Back => {
                self.back();
            }
            Step::Visit(node) => return self.visit(&node),
            Step::Follow(lead) => return self.follow(&lead),
        }
        None
    }

    /// Follows a page link: to a problem, filtered partitions, or a node.
    fn follow(&mut self, lead: &str) -> Option<String> {
        if let Some(Ok(n)) = lead.strip_prefix('#').map(str::parse) {
            return self.go(Step::Into(PageView::open(What::Problem(n))));
        }
        if let Some(test) = lead.strip_prefix('?') {
            return self.go(Step::Into(TableView::of(&[Kind::Partition], test, test, &self.world)));
        }
        match self.world.tree().find(lead).into_iter().next() {
            Some(node) => self.visit(&node),
            None => Some("it does not exist at this point in time".to_owned()),
        }
    }

    /// Opens the best view for a node: the partitions of a topic, otherwise its table.
    fn visit(&mut self, node: &Node) -> Option<String> {
        if let Some(view) = ViewId::of(node) {
            self.show(view);
            return None;
        }
        let mut view = match node {
            Node::Topic(_, id) | Node::Partition(_, id, _) => partitions_of(*id, &self.world),
            Node::Object(Id::Broker(_)) => TableView::open(&[Kind::Broker], &self.world),
            _ => return self.reveal(node),
        };
        if !matches!(node, Node::Topic(..)) {
            view.reveal(node, &self.world);
        }
        self.go(Step::Into(view))
    }

    /// Goes to the previous view. Returns false if there is none.
    pub(super) fn back(&mut self) -> bool {
        let Some(trail) = self.trails.last_mut() else {
            return false;
        };
        if trail.views.len() > 1 {
            trail.views.pop();
        } else if self.trails.len() > 1
            && let Some(trail) = self.trails.pop()
        {
            self.left.push(trail);
        } else {
            return false;
        }
        self.close_details();
        true
    }

    /// Whether `q` would close something instead of quitting.
    pub(super) fn closes(&self) -> bool {
        let is_main = VIEWS.iter().take(TABS).any(|entry| Some(entry.id) == self.current());
        self.focus == Focus::Detail || self.is_open || !self.is_at_start() || !is_main
    }

    /// Closes what is on top: the details, or a view that was opened from another one. Returns whether there was anything.
    pub(super) fn close(&mut self) -> bool {
        if self.focus == Focus::Detail || self.is_open {
            self.close_details();
            return true;
        }
        self.closes() && self.back()
    }

    pub(super) fn close_details(&mut self) {
        self.focus = Focus::View;
        self.is_open = false;
        self.page = Page::Facts;
    }

    /// Shows a node in the tree. Returns a message if it has no row.
    pub(super) fn reveal(&mut self, node: &Node) -> Option<String> {
        if self.current() != Some(ViewId::Tree) || !self.is_at_start() {
            self.show(ViewId::Tree);
        }
        self.close_details();
        let (tree, world) = self.view_mut()?;
        let found = tree.reveal(node, world);
        (!found).then(|| "it is not listed in the tree".to_owned())
    }

    /// What is selected, where that is a node.
    pub(super) fn chosen_node(&self) -> Option<Node> {
        match self.view()?.chosen(&self.world)? {
            Object::Node(node) => Some(node),
            Object::Record(_) | Object::About(_) => None,
        }
    }

    /// Handles the commands that work on any selected object. Returns a status message.
    pub(super) fn with_chosen(&mut self, command: Command) -> Option<String> {
        match command {
            Command::InTree => match self.chosen_node() {
                Some(node) => self.reveal(&node),
                None => {
                    self.show(ViewId::Tree);
                    None
                }
            },
            Command::Configs => {
                let chosen = self.view().and_then(|view| view.chosen(&self.world));
                match chosen.and_then(|object| configs_of(&object, &self.world)) {
                    Some(view) => self.go(Step::Into(view)),
                    None => Some("select a broker or a topic first".to_owned()),
                }
            }
            _ if self.detail.is_none() => Some("nothing is selected".to_owned()),
            Command::Record => match self.detail.as_ref().and_then(|detail| detail.record) {
                Some(at) => self.go(Step::Record(at)),
                None => Some("it has no record: select something inside it".to_owned()),
            },
            Command::Details if self.focus == Focus::Detail && self.page == Page::Facts => {
                self.close_details();
                None
            }
            _ => {
                let page = match command {
                    Command::Bytes => Page::Bytes,
                    Command::History => Page::History,
                    _ => Page::Facts,
                };
                let is_seen = self.page == page && self.focus == Focus::Detail;
                self.page = if is_seen { Page::Facts } else { page };
                self.go(Step::Detail)
            }
        }
    }

    /// The commands available now, most useful first, except movement.
    pub(super) fn offers(&self) -> Vec<Command> {
        let Some(view) = self.view() else {
            return Vec::new();
        };
        let mut offers = Vec::new();
        if self.time.is_shown && !self.time.here.is_end {
            offers.push(Command::Present);
        }
        let details = [Command::Details, Command::Related, Command::History, Command::Record, Command::Bytes];
        if self.focus == Focus::Detail {
            offers.extend(details.into_iter().skip(1));
        } else {
            if view.has_rows() && !view.is_output() {
                offers.push(Command::Open);
            }
            if view.filter().is_some() {
                offers.push(Command::Filter);
            }
            if view.shows_diagnosis() {
                offers.push(Command::Events);
            }
            let own = view.offers();
            offers.extend(self.detail.iter().flat_map(|_| details));
            offers.extend(own);
        }
        if self.time.is_shown {
            let steps = [false, true].map(|forward| Command::Step(Stride::Batch, forward));
            offers.extend(steps.into_iter().chain([Command::Mark, Command::Diff]));
        }
        offers
    }

    /// The base for relative paths: the selected directory in the tree, otherwise that of the last `cd`.
    pub(super) fn here(&self) -> Node {
        let tree = self.world.tree();
        let directory = self.directory.as_ref();
        if let Some(path) = directory.filter(|_| self.current() != Some(ViewId::Tree))
            && let Some(node) = tree.find(path).into_iter().next()
        {
            return node;
        }
        // If this view has no selection, use the one that opened it.
        let views = self.trails.last().map(|trail| trail.views.iter().rev());
        let mut views = views.into_iter().flatten();
        match views.find_map(|view| view.chosen(&self.world)) {
            Some(Object::Node(node)) if node.is_directory() => node,
            Some(Object::Node(node)) => tree.parent(&node),
            Some(Object::Record(_) | Object::About(_)) | None => Node::Root,
        }
    }

    /// The areas of a screen of a size.
    pub(super) fn layout(&self, size: (u16, u16)) -> Option<Layout> {
        let share = self.view().map_or(Share::ALONE, View::share);
        Layout::new(size, self.focus, share, self.is_open, self.time.is_shown)
    }

    /// The command line that prints what is seen, for a shell and safe for a terminal.
    pub(super) fn command_line(&self) -> String {
        let detail = self.detail.as_ref().filter(|_| self.focus == Focus::Detail);
        let detail = detail.and_then(|detail| detail.command_line(&self.world));
        let view = self.view().filter(|_| detail.is_none());
        let words = detail.or_else(|| Some(view?.command_line(&self.world)));
        let words = words.unwrap_or_default();
        let command = words.first().map_or("", String::as_str);
        let mut seen = self.world.seen();
        // These always read the whole log.
        if ["compare", "records"].contains(&command) {
            seen.moment = None;
        }
        let mut outside = self.world.commands.outside(&seen, &words);
        if let Some(path) = view.and_then(View::path_before) {
            outside.insert(outside.len().min(1), path);
        }
        let mut line = "kraftlens".to_owned();
        for word in outside {
            line.push(' ');
            line.push_str(&shell_word(&word));
        }
        // There is no flag for a text filter.
        let letters = view.and_then(View::filter).unwrap_or_default().trim();
        if command == "records" && !letters.is_empty() {
            line.push_str(&format!(" | grep -iF -e {}", shell_word(letters)));
        }
        line
    }

    /// Gives the view its size.
    fn settle_view(&mut self, size: (u16, u16)) {
        let pane = self.layout(size).and_then(|layout| layout.view);
        let inside = pane.zip(self.view()).map(|(pane, view)| beside_scrollbar(pane, view));
        let inside = inside.map_or((0, 0), |area| (area.width.into(), area.height.into()));
        if let Some((view, world)) = self.view_mut() {
            view.settle(world, inside);
        }
    }

    /// Syncs the details with the selection, and clamps cursors and scroll positions.
    pub(super) fn settle(&mut self, size: (u16, u16)) {
        if self.is_judging()
            && let Some(judged) = answer(&mut self.judging)
        {
            let judged = Arc::new(judged);
            self.world.judged = Some(Arc::clone(&judged));
            let log = Arc::clone(self.world.state.image().log());
            // A large state is shown first and audited after that.
            if !judged.is_audited && !self.time.is_shown {
                self.judge(true);
            } else if judged.has_problems() && crate::audit::Effort::First.takes(&log) {
                // The search is dozens of audits, too much for a hint about a large state.
                self.looking_back = Some(self.world.work.start(move |watch| judged.looking_back(&log, watch)));
            }
        }
        if let Some(judged) = answer(&mut self.looking_back) {
            self.world.judged = Some(Arc::new(judged));
        }
        self.settle_view(size);
        let chosen = self.view().and_then(|view| view.chosen(&self.world));
        match chosen {
            None => self.detail = None,
            Some(object) if self.detail.as_ref().is_none_or(|d| d.object != object) => {
                self.detail = Some(Detail::of(object, &self.world));
            }
            Some(_) => {}
        }
        if self.detail.is_none() && self.focus == Focus::Detail {
            self.focus = Focus::View;
            // On a narrow screen it was not there until now.
            self.settle_view(size);
        }
        // The selection may have changed the layout.
        let area = self.layout(size).and_then(|layout| layout.detail);
        if let (Some(detail), Some(area)) = (&mut self.detail, area) {
            let size = (area.width.into(), area.height.into());
            detail.settle(self.page, &self.world, size);
        }
    }
}

fn open(id: ViewId, world: &World) -> Vec<Box<dyn View>> {
    let entry = id.entry().or(VIEWS.first());
    entry.map(|entry| (entry.open)(world)).into_iter().collect()
}
