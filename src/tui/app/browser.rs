//! One state being browsed: the screens that were opened on it, the details of the selection, and the focus.

use super::Focus;
use crate::base::ids::Offset;
use crate::base::text::{Rfc3339, shell_quote};
use crate::image::Stride;
use crate::model::{Id, Kind, selected_paths};
use crate::query::tree::{Node, Secrets};
use crate::tui::data::context::Context;
use crate::tui::data::events::EventLog;
use crate::tui::data::health::Health;
use crate::tui::data::time_travel::{Destination, Mark, StateUpdate, TimeTravel};
use crate::tui::detail::{DetailPane, Section};
use crate::tui::keys::Command;
use crate::tui::layout::{Layout, LayoutRequest, Placement, content_area};
use crate::tui::task::{Task, take_result};
use crate::tui::views::records::{is_at_offset, record_at};
use crate::tui::views::table::TableView;
use crate::tui::views::{Response, Selection, Target, View, ViewId, controllers, diff, effective_configs, overview};
use crate::tui::widgets::pager::wrap_line;
use ratatui::layout::Rect;
use ratatui::text::Line;
use std::path::PathBuf;
use std::sync::Arc;

/// Views that are shown together.
#[derive(Debug)]
pub(crate) struct Screen {
    pub(crate) panels: Vec<Box<dyn View>>,
    pub(crate) active: usize,
}

/// A main screen and the stack of screens opened from it.
#[derive(Debug)]
struct ScreenStack {
    id: ViewId,
    /// Never empty: the last one is shown.
    screens: Vec<Screen>,
}

impl ScreenStack {
    fn open(id: ViewId, world: &Context) -> Self {
        let panels = id.entry().map(|entry| (entry.open)(world)).unwrap_or_default();
        let active = if id == ViewId::Overview { overview::FIRST_PANEL } else { 0 };
        Self { id, screens: vec![Screen { panels, active }] }
    }
}

#[derive(Debug)]
pub(crate) struct Browser {
    pub(crate) world: Context,
    pub(crate) time: TimeTravel,
    diagnosis: Option<Task<Health>>,
    /// The diagnosis of the end of the log, kept while other moments are shown.
    final_health: Option<(Offset, Arc<Health>)>,
    history: Option<Task<EventLog>>,
    /// Whether the log has grown since its history was read.
    history_is_stale: bool,
    /// Whether other moments reuse the diagnosis. Only for random keys, where audits would take most of the time.
    pub(crate) keeps_diagnosis: bool,
    /// Visited trails, the current one last. Never empty.
    stacks: Vec<ScreenStack>,
    /// Trails left with Escape, kept so that they can be resumed.
    closed_stacks: Vec<ScreenStack>,
    pub(crate) detail: Option<DetailPane>,
    section: Section,
    /// Whether the user opened the details, which then get more room.
    details_open: bool,
    pub(crate) focus: Focus,
    /// The text above the panels.
    pub(crate) banner: Vec<Line<'static>>,
    /// The path that `cd` led to, unless that is the root.
    pub(crate) directory: Option<String>,
    /// Another copy that the user asked for; the model reads it.
    pub(crate) requested_copy: Option<PathBuf>,
}

impl Browser {
    pub(crate) fn new(world: Context, time: TimeTravel) -> Self {
        let mut browser = Self {
            stacks: vec![ScreenStack::open(ViewId::Overview, &world)],
            closed_stacks: Vec::new(),
            world,
            time,
            diagnosis: None,
            final_health: None,
            history: None,
            history_is_stale: false,
            keeps_diagnosis: false,
            detail: None,
            section: Section::Summary,
            details_open: false,
            focus: Focus::View,
            banner: Vec::new(),
            directory: None,
            requested_copy: None,
        };
        browser.start_diagnosis();
        browser
    }

    /// Diagnoses the state, unless that is done.
    fn start_diagnosis(&mut self) {
        let world = self.world.clone();
        self.diagnosis = world.health.is_none().then(|| {
            self.world
                .executor
                .spawn(move |watch| Health::check(&world.state, world.moment.is_end, &world.input, watch))
        });
    }

    pub(crate) fn is_checking(&self) -> bool {
        self.diagnosis.is_some()
    }

    /// How far the history has been read, in percent.
    pub(crate) fn history_progress(&self) -> Option<usize> {
        self.history.as_ref().map(Task::percent)
    }

    /// Whether anything on the screen waits for a background task.
    pub(crate) fn is_busy(&self) -> bool {
        self.screen().is_some_and(|screen| screen.panels.iter().any(|view| view.progress().is_some()))
            || self.time.progress().is_some()
            || self.detail.as_ref().is_some_and(DetailPane::is_busy)
            || self.is_checking()
            || self.history.is_some()
    }

    /// Switches to another state, keeping the position in each view.
    pub(crate) fn set_world(&mut self, mut world: Context) {
        if self.world.moment.is_end {
            self.final_health = self.world.health.clone().map(|health| (self.world.moment.offset, health));
        }
        if !Arc::ptr_eq(&world.input, &self.world.input) || world.secrets != self.world.secrets {
            (self.history, self.final_health) = (None, None);
        }
        let cached = self
            .final_health
            .clone()
            .filter(|(offset, _)| *offset == world.moment.offset && self.time.following.is_none());
        let reused = self.world.health.clone().filter(|_| self.keeps_diagnosis);
        world.health = world.health.or(cached.map(|(_, health)| health)).or(reused);
        self.history_is_stale |= self.time.following.is_some();
        self.world = world;
        self.detail = None;
        self.start_diagnosis();
        self.reload_views();
    }

    fn reload_views(&mut self) {
        // The tasks start when a view is next updated, so hidden views cost nothing.
        let mut world = self.world.clone();
        world.executor = world.executor.deferred();
        let screens = self.stacks.iter_mut().chain(&mut self.closed_stacks).flat_map(|stack| &mut stack.screens);
        screens.flat_map(|screen| &mut screen.panels).for_each(|view| view.reload(&world));
    }

    pub(crate) fn travel(&mut self, to: Destination) {
        self.time.travel_to(to, &self.world.executor);
    }

    fn travel_and_show(&mut self, to: Destination) {
        self.travel(to);
        self.show(ViewId::Overview);
    }

    /// Shows the target of a move in time once it is loaded. Returns a status message.
    pub(crate) fn poll_time_travel(&mut self) -> Option<String> {
        match self.time.poll(&self.world.executor)? {
            Ok(StateUpdate::Unchanged(state)) => {
                (self.world.state, self.world.moment) = (state, self.time.moment.clone());
                None
            }
            Ok(StateUpdate::Changed(loaded)) => {
                let (is_marked, message) = (loaded.mark.is_some(), loaded.message);
                self.set_world(self.world.at_moment(*loaded));
                if is_marked {
                    self.show(ViewId::Changes);
                }
                message.map(str::to_owned)
            }
            Err(reason) => Some(reason),
        }
    }

    /// Toggles the mark. Returns a status message.
    pub(crate) fn toggle_mark(&mut self) -> &'static str {
        let moment = self.time.moment.clone();
        self.time.is_shown = true;
        let was_marked = self.world.mark.take().is_some_and(|mark| mark.moment.offset == moment.offset);
        self.world.mark = (!was_marked).then(|| Mark { state: self.world.state.clone(), moment });
        self.reload_views();
        if was_marked { "mark removed" } else { "marked: go to another time and press D to compare" }
    }

    pub(crate) fn screen(&self) -> Option<&Screen> {
        self.stacks.last()?.screens.last()
    }

    /// The current screen, and the world that its views are given.
    pub(crate) fn screen_mut(&mut self) -> Option<(&mut Screen, &Context)> {
        Some((self.stacks.last_mut()?.screens.last_mut()?, &self.world))
    }

    /// The active view.
    pub(crate) fn view(&self) -> Option<&dyn View> {
        let screen = self.screen()?;
        Some(screen.panels.get(screen.active)?.as_ref())
    }

    pub(crate) fn view_mut(&mut self) -> Option<(&mut dyn View, &Context)> {
        let (screen, world) = self.screen_mut()?;
        Some((screen.panels.get_mut(screen.active)?.as_mut(), world))
    }

    /// The main screen of the current trail.
    pub(crate) fn current(&self) -> Option<ViewId> {
        self.stacks.last().map(|stack| stack.id)
    }

    /// The titles of the views that led to the active one, and its own.
    pub(crate) fn breadcrumbs(&self) -> String {
        let screens = self.stacks.last().into_iter().flat_map(|stack| &stack.screens);
        let titles = screens.filter_map(|screen| Some(screen.panels.get(screen.active)?.title()));
        let mut titles: Vec<String> = titles.collect();
        if let (Some(ViewId::Overview), Some(first)) = (self.current(), titles.first_mut()) {
            "Overview".clone_into(first);
        }
        titles.join(" › ")
    }

    /// Whether the main screen of `id` is shown.
    fn shows_main_screen(&self, id: ViewId) -> bool {
        self.stacks.last().is_some_and(|stack| stack.id == id && stack.screens.len() == 1)
    }

    /// Switches to a main screen.
    pub(crate) fn show(&mut self, id: ViewId) {
        self.close_details();
        let take =
            |stacks: &mut Vec<ScreenStack>| stacks.iter().position(|stack| stack.id == id).map(|i| stacks.remove(i));
        let existing = take(&mut self.stacks).or_else(|| take(&mut self.closed_stacks));
        let mut stack = existing.unwrap_or_else(|| ScreenStack::open(id, &self.world));
        stack.screens.truncate(1);
        self.stacks.push(stack);
    }

    /// Handles the number of a tab: the first press shows it, the next ones go through its panels.
    pub(crate) fn select_tab(&mut self, id: ViewId) {
        if self.shows_main_screen(id)
            && self.focus == Focus::View
            && let Some((screen, _)) = self.screen_mut()
        {
            screen.active = (screen.active + 1) % screen.panels.len().max(1);
        }
        self.show(id);
    }

    /// Moves the focus through the panels and then, except on the overview, to the details.
    pub(crate) fn cycle_focus(&mut self, forward: bool) {
        let (from_details, has_details) = (self.focus == Focus::Detail, self.detail.is_some());
        let stops_at_details = has_details && !self.shows_main_screen(ViewId::Overview);
        let Some((screen, _)) = self.screen_mut() else { return };
        let count = screen.panels.len().max(1);
        match (from_details, forward) {
            (true, false) => {}
            (false, true) if screen.active + 1 == count && stops_at_details => return self.focus = Focus::Detail,
            (_, true) => screen.active = (screen.active + 1) % count,
            (false, false) => screen.active = (screen.active + count - 1) % count,
        }
        self.close_details();
    }

    /// Opens a view on top of the current screen.
    pub(crate) fn push(&mut self, view: Box<dyn View>) {
        self.close_details();
        if let Some(stack) = self.stacks.last_mut() {
            stack.screens.push(Screen { panels: vec![view], active: 0 });
        }
    }

    /// Performs a step. Returns a status message.
    pub(crate) fn perform(&mut self, step: Response) -> Option<String> {
        match step {
            Response::Handled => None,
            Response::Message(message) => Some(message),
            Response::Back => {
                self.back();
                None
            }
            Response::Go(target) => self.go(target),
        }
    }

    /// Goes to a target. Returns a status message.
    pub(crate) fn go(&mut self, target: Target) -> Option<String> {
        match target {
            Target::Details => (self.details_open, self.focus) = (true, Focus::Detail),
            Target::View(id) => self.show(id),
            Target::Node(node) => self.open_node(&node),
            Target::InTree(node) => return self.reveal(&node),
            Target::Path(path) => match self.resolve(&path) {
                Some(node) => self.open_node(&self.world.by_name(node)),
                None => return Some("it does not exist at this point in time".to_owned()),
            },
            Target::Table { kind, title, condition } => {
                self.push(TableView::open_where(kind, &title, &condition, &self.world));
            }
            Target::Record(record) => {
                self.show(ViewId::Records);
                let (view, world) = self.view_mut()?;
                view.reveal(&Selection::Record(record), world);
            }
            Target::RecordAt(offset) => match record_at(self.world.state.image().log(), offset) {
                Some(record) if is_at_offset(&self.world, record, offset) => return self.go(Target::Record(record)),
                // It is in a segment that only an earlier state is built from.
                _ => {
                    self.travel(Destination::Typed(offset.to_string()));
                    self.show(ViewId::Records);
                }
            },
            Target::Moment(offset) => self.travel_and_show(Destination::Offset(offset)),
            Target::Time(time) => self.travel_and_show(Destination::Typed(Rfc3339(time).to_string())),
            Target::Changes(from, to) => self.push(diff::open_between(from, to, &self.world)),
            Target::Event(offset) => {
                self.show(ViewId::Timeline);
                let (view, world) = self.view_mut()?;
                view.reveal_event(offset, world);
            }
            Target::Copy(path) => self.requested_copy = Some(path),
        }
        None
    }

    /// Opens the best view for a node: the partitions of a topic, otherwise its table.
    fn open_node(&mut self, node: &Node) {
        if let Some(id) = ViewId::for_node(node) {
            return self.show(id);
        }
        let mut view = match node {
            Node::Topic(_, id) | Node::Partition(_, id, _) => TableView::open_topic(*id, &self.world),
            Node::Object(Id::Controller(_) | Id::Voter(_)) => controllers::open(&self.world),
            Node::Object(id) if matches!(id.kind(), Kind::Broker | Kind::Config | Kind::Acl | Kind::Quota) => {
                TableView::open(id.kind(), &self.world)
            }
            _ => return drop(self.reveal(node)),
        };
        if !matches!(node, Node::Topic(..)) {
            view.reveal(&Selection::Node(node.clone()), &self.world);
        }
        self.push(view);
    }

    /// Shows a node in the tree. Returns a message if it has no row.
    pub(crate) fn reveal(&mut self, node: &Node) -> Option<String> {
        self.show(ViewId::Tree);
        let (tree, world) = self.view_mut()?;
        (!tree.reveal(&Selection::Node(node.clone()), world)).then(|| "it is not listed in the tree".to_owned())
    }

    /// Goes to the previous screen. Returns false if there is none.
    fn back(&mut self) -> bool {
        match self.stacks.as_mut_slice() {
            [.., stack] if stack.screens.len() > 1 => drop(stack.screens.pop()),
            [_, _, ..] => self.closed_stacks.extend(self.stacks.pop()),
            _ => return false,
        }
        self.close_details();
        true
    }

    /// Whether `q` would close something instead of quitting.
    pub(crate) fn can_close(&self) -> bool {
        self.focus == Focus::Detail || !self.current().is_some_and(|id| id.has_tab() && self.shows_main_screen(id))
    }

    /// Closes the details, or a screen that was opened from another one. Returns whether there was anything.
    pub(crate) fn close(&mut self) -> bool {
        if self.focus == Focus::Detail {
            self.close_details();
            return true;
        }
        self.can_close() && self.back()
    }

    pub(crate) fn close_details(&mut self) {
        (self.focus, self.details_open, self.section) = (Focus::View, false, Section::Summary);
    }

    /// The node that the selection is or describes.
    pub(crate) fn selected_node(&self) -> Option<Node> {
        match self.view()?.selected(&self.world)? {
            Selection::Node(node) => Some(node),
            Selection::Custom(about) => self.resolve(&about.path),
            Selection::Record(_) => None,
        }
    }

    /// The node at a tree path, or that of an object's notation.
    fn resolve(&self, object: &str) -> Option<Node> {
        let path = match object.chars().next()? {
            '/' => object.to_owned(),
            _ => selected_paths(&object.parse().ok()?, &self.world.state).into_iter().next()?,
        };
        self.world.tree().find(&path).into_iter().next()
    }

    /// Handles the commands that work on any selected object. Returns a status message.
    pub(crate) fn handle_on_selection(&mut self, command: Command) -> Option<String> {
        let section = match command {
            Command::ShowInTree => {
                return self.go(self.selected_node().map_or(Target::View(ViewId::Tree), Target::InTree));
            }
            Command::Configs => {
                let view = self.selected_node().and_then(|node| effective_configs::open(&node, &self.world));
                return view
                    .map(|view| self.push(view))
                    .is_none()
                    .then(|| "select a broker or a topic first".to_owned());
            }
            _ if self.detail.is_none() => return Some("nothing is selected".to_owned()),
            Command::Record => {
                let detail = self.detail.as_ref()?;
                return match detail.set_at.map(Target::RecordAt).or(detail.record.map(Target::Record)) {
                    Some(target) => self.go(target),
                    None => Some("it has no record: select something inside it".to_owned()),
                };
            }
            Command::Bytes => Section::Bytes,
            Command::History => Section::History,
            Command::ToggleAll => Section::AllFields,
            _ => Section::Summary,
        };
        match (self.section == section && self.details_open, section) {
            (true, Section::Summary) => self.close_details(),
            (true, _) => self.section = Section::Summary,
            (false, _) => (self.section, self.details_open, self.focus) = (section, true, Focus::Detail),
        }
        None
    }

    /// What Enter does now.
    pub(crate) fn open_label(&self) -> &'static str {
        self.view().filter(|_| self.focus == Focus::View).map_or("open", View::open_label)
    }

    /// The commands available now, most useful first, except movement.
    pub(crate) fn commands(&self) -> Vec<Command> {
        let (Some(screen), Some(view)) = (self.screen(), self.view()) else {
            return Vec::new();
        };
        let is_object = self.detail.as_ref().is_some_and(|detail| detail.record.is_some());
        let mut commands = vec![Command::Open];
        if self.focus == Focus::Detail {
            commands.push(Command::Back);
            commands.extend(is_object.then_some(Command::ToggleAll));
            commands.push(Command::CopyValue);
        } else {
            commands.extend((screen.panels.len() > 1).then_some(Command::Focus(true)));
            commands.extend(view.filter().map(|_| Command::Filter));
            commands.extend(view.commands());
        }
        commands.extend((!self.time.moment.is_end).then_some(Command::EndOfLog));
        if self.shows_main_screen(ViewId::Overview) {
            commands.extend((self.world.input.copies.len() > 1).then_some(Command::NextCopy));
            commands.push(Command::LastHealthy);
        }
        if self.time.is_shown {
            commands.extend([false, true].map(|forward| Command::Step(Stride::Batch, forward)));
            commands.extend([Command::Diff, Command::Mark]);
        }
        commands.extend((self.detail.is_some() && self.focus == Focus::View).then_some(Command::Details));
        commands.extend([Command::History, Command::Record, Command::Bytes].into_iter().filter(|_| is_object));
        commands
    }

    /// The base for relative paths: the selected directory in the tree, otherwise that of the last `cd`.
    pub(crate) fn working_directory(&self) -> Node {
        let tree = self.world.tree();
        match self.selected_node().filter(|_| self.shows_main_screen(ViewId::Tree)) {
            Some(node) if node.is_directory() => node,
            Some(node) => tree.parent(&node),
            None => self.directory.as_ref().and_then(|path| tree.find(path).into_iter().next()).unwrap_or(Node::Root),
        }
    }

    pub(crate) fn layout(&self, size: (u16, u16)) -> Option<Layout> {
        let screen = self.screen()?;
        let mut request = LayoutRequest {
            lines: screen.panels.iter().map(|view| view.height()).collect(),
            active: screen.active,
            is_dashboard: self.shows_main_screen(ViewId::Overview),
            banner: self.banner.len(),
            placement: screen.panels.first().map_or(Placement::Below, |view| view.placement()),
            details_open: self.details_open,
            with_time: self.time.is_shown,
        };
        let layout = Layout::new(size, &request)?;
        // The focus is never on a hidden pane.
        request.details_open = true;
        if self.focus == Focus::Detail && layout.detail.is_empty() { Layout::new(size, &request) } else { Some(layout) }
    }

    /// The command line that prints what is shown, quoted for a shell and safe for a terminal.
    pub(crate) fn command_line(&self, flags: &[String]) -> String {
        let world = &self.world;
        let detail = self.detail.as_ref().filter(|_| self.focus == Focus::Detail);
        let mut arguments = match detail.and_then(|detail| detail.command_line(world)) {
            Some(arguments) => arguments,
            None if self.shows_main_screen(ViewId::Overview) => vec!["info".to_owned()],
            None => self.view().map(|view| view.command_line(world)).unwrap_or_default(),
        };
        let command = arguments.first().cloned().unwrap_or_default();
        // Of several copies, most commands read only the one that is open.
        let reads_all = matches!(&*command, "info" | "audit" | "compare") || world.input.copies.is_empty();
        let open_copy = [world.state.image().log().path().to_owned()];
        let paths = if reads_all && !world.input.paths.is_empty() { world.input.paths.as_slice() } else { &open_copy };
        // The kind of a list, and the old side of a diff, come before PATH.
        let has_operand = matches!(&*command, "list" | "diff") && arguments.get(1).is_some_and(|a| !a.starts_with('-'));
        let index = (1 + usize::from(has_operand)).min(arguments.len());
        arguments.splice(index..index, paths.iter().map(|path| path.to_string_lossy().into_owned()));
        if !world.moment.is_end && !matches!(&*command, "diff" | "records" | "history" | "compare") {
            arguments.extend(["--at".to_owned(), world.moment.offset.to_string()]);
        }
        arguments.extend_from_slice(flags);
        arguments.extend((world.secrets == Secrets::Revealed).then(|| "--reveal".to_owned()));
        let mut line = arguments.iter().fold("kraftlens".to_owned(), |line, arg| line + " " + &shell_quote(arg));
        // There is no option for a text filter.
        let filter = self.view().and_then(View::filter).filter(|filter| !filter.is_empty() && command == "records");
        if let Some(filter) = filter {
            let option = if filter.negated { "-viE" } else { "-iE" };
            line += &format!(" | grep {option} -e {}", shell_quote(filter.pattern()));
        }
        line
    }

    /// Collects background results, syncs the details with the selection, and fits the views to their panels.
    pub(crate) fn update(&mut self, size: (u16, u16)) {
        if let Some(health) = take_result(&mut self.diagnosis) {
            self.world.health = Some(Arc::new(health));
            self.world.revision += 1;
        }
        // The verdict comes first, and only the screens that show events pay for them.
        let shows_events = match self.current() {
            Some(ViewId::Overview) => self.world.health.is_some(),
            current => current == Some(ViewId::Timeline),
        };
        if shows_events
            && self.history.is_none()
            && (std::mem::take(&mut self.history_is_stale) || self.world.events.is_none())
        {
            let world = self.world.clone();
            self.history = Some(self.world.executor.spawn(move |watch| EventLog::load(&world, watch)));
        }
        if let Some(events) = take_result(&mut self.history) {
            self.world.events = Some(Arc::new(events));
            self.world.revision += 1;
        }
        let width = usize::from(size.0).saturating_sub(2);
        let banner = overview::banner(self.current(), &self.world).lines(Some(width));
        self.banner = banner.iter().flat_map(|line| wrap_line(line, width)).collect();
        // Rows that arrive, and details that close, change the layout.
        for _ in 0..3 {
            let layout = self.layout(size);
            self.update_views(layout.as_ref());
            if self.layout(size) == layout {
                break;
            }
        }
        let area = self.layout(size).map(|layout| layout.detail).filter(|area| !area.is_empty());
        if let (Some(detail), Some(area)) = (&mut self.detail, area) {
            detail.update(self.section, self.focus == Focus::Detail, &self.world, content_size(area));
        }
    }

    fn update_views(&mut self, layout: Option<&Layout>) {
        let Some((screen, world)) = self.screen_mut() else { return };
        for (index, view) in screen.panels.iter_mut().enumerate() {
            let area = layout.and_then(|layout| layout.panels.get(index));
            view.update(world, area.copied().map_or((0, 0), content_size));
        }
        let selected = self.view().and_then(|view| view.selected(&self.world));
        if selected.as_ref() != self.detail.as_ref().map(|detail| &detail.object) {
            self.detail = selected.map(|object| DetailPane::new(object, &self.world));
        }
        if self.detail.is_none() && self.view().is_some_and(View::has_rows) {
            self.close_details();
        }
    }
}

/// The columns and lines inside a panel.
pub(crate) fn content_size(panel: Rect) -> (usize, usize) {
    let area = content_area(panel);
    (area.width.into(), area.height.into())
}
