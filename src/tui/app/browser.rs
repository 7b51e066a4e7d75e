//! One state being browsed: the screens that were opened on it, the details of the selection, and
//! the focus.

use super::Focus;
use super::following::LiveUpdates;
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::shell_quote_path;
use crate::model::{Id, Kind};
use crate::query::tree::{Node, Secrets, Tree};
use crate::render::subject::{Subject, find_named_nodes};
use crate::tui::data::context::Context;
use crate::tui::data::diagnosis::DiagnosisSummary;
use crate::tui::data::event_history::EventHistory;
use crate::tui::data::log_position::MarkedState;
use crate::tui::data::time_travel::{Destination, StateUpdate, TimeTravel};
use crate::tui::detail::{DetailPane, Section};
use crate::tui::frame::{self, banner};
use crate::tui::keymap::Command;
use crate::tui::task::{Task, take_if_finished};
use crate::tui::views::records::record_at;
use crate::tui::views::table::TableView;
use crate::tui::views::{
    Response, ScreenId, Selection, Target, View, access, broker_configs, diff, effective_configs,
    find_results, outages, overview, problems, set_typed_filter, subject,
};
use crate::tui::widgets::layout::{DetailPlacement, Layout, LayoutRequest, content_area};
use itertools::Itertools as _;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// The room that details get before they are loaded.
const MIN_DETAIL_LINES: usize = 4;

/// The panels of the overview, or lists of which one is shown at a time.
pub(crate) struct Screen {
    pub(crate) panels: Vec<Box<dyn View>>,
    pub(crate) active_panel: usize,
    /// The most lines that details have had here. It never shrinks, so that the layout does not
    /// jump with each row.
    peak_detail_lines: usize,
    /// The same for the width of the list.
    peak_panel_width: Option<usize>,
}

impl Screen {
    fn new(panels: Vec<Box<dyn View>>, active_panel: usize) -> Self {
        Self { panels, active_panel, peak_detail_lines: 0, peak_panel_width: None }
    }
}

/// A main screen and the stack of screens opened from it.
struct ScreenStack {
    id: ScreenId,
    /// Never empty: the last one is shown.
    screens: Vec<Screen>,
}

impl ScreenStack {
    fn open(id: ScreenId, ctx: &Context) -> Self {
        let active_panel = if id == ScreenId::Overview { overview::PROBLEMS_PANEL } else { 0 };
        Self { id, screens: vec![Screen::new((id.entry().open)(ctx), active_panel)] }
    }
}

pub(crate) struct Browser {
    pub(crate) ctx: Context,
    pub(crate) time_travel: TimeTravel,
    pub(super) diagnosis_task: Option<Task<Arc<DiagnosisSummary>>>,
    pub(super) live: LiveUpdates,
    /// The diagnosis of the end of the log, kept while other moments are shown.
    end_of_log_diagnosis: Option<(Offset, Arc<DiagnosisSummary>)>,
    history_task: Option<Task<EventHistory>>,
    past_history_task: Option<Task<EventHistory>>,
    /// Whether the log has grown since its history was read.
    pub(super) history_is_stale: bool,
    /// Whether other moments reuse the diagnosis. Only for random keys, where audits would take
    /// most of the time.
    pub(crate) reuses_stale_diagnosis: bool,
    /// The stacks that were visited, the current one last. Never empty.
    visited_stacks: Vec<ScreenStack>,
    /// Those left with Escape, kept so that they can be resumed.
    closed_stacks: Vec<ScreenStack>,
    pub(crate) detail: Option<DetailPane>,
    detail_section: Section,
    /// Whether the user opened the details, which then get more room.
    are_details_expanded: bool,
    pub(crate) focus: Focus,
    /// The text above the panels.
    pub(crate) banner: Vec<Line<'static>>,
    /// The banner and the panels of the previous state, while the views load this one.
    pub(crate) held_contents: Option<Buffer>,
    /// The path that `cd` led to, unless that is the root.
    pub(crate) cd_path: Option<String>,
    /// Another copy that the user asked for; the model reads it.
    pub(crate) requested_log_copy: Option<PathBuf>,
    /// Every path that was opened or compared with, which `:w` must not change.
    pub(crate) paths_read: BTreeSet<PathBuf>,
}

impl Browser {
    pub(crate) fn new(ctx: Context, time_travel: TimeTravel) -> Self {
        Self {
            visited_stacks: vec![ScreenStack::open(ScreenId::Overview, &ctx)],
            closed_stacks: Vec::new(),
            paths_read: ctx.input.paths.iter().cloned().collect(),
            ctx,
            time_travel,
            diagnosis_task: None,
            live: LiveUpdates::default(),
            end_of_log_diagnosis: None,
            history_task: None,
            past_history_task: None,
            history_is_stale: false,
            reuses_stale_diagnosis: false,
            detail: None,
            detail_section: Section::Summary,
            are_details_expanded: false,
            focus: Focus::View,
            banner: Vec::new(),
            held_contents: None,
            cd_path: None,
            requested_log_copy: None,
        }
    }

    /// Diagnoses the state once no move leads away from it, and collects the result.
    fn update_diagnosis(&mut self) {
        let is_missing = self.ctx.diagnosis.is_none() && self.diagnosis_task.is_none();
        if is_missing && self.time_travel.travel_percent().is_none() {
            self.diagnosis_task = self.ctx.spawn(DiagnosisSummary::get_or_diagnose);
        }
        if let Some(diagnosis) = take_if_finished(&mut self.diagnosis_task) {
            self.ctx.diagnosis = Some(diagnosis);
            self.ctx.results_revision += 1;
        }
    }

    pub(crate) fn history_load_percent(&self) -> Option<usize> {
        self.history_task.as_ref().map(Task::percent)
    }

    /// Whether anything on the screen waits for a background task.
    pub(crate) fn is_busy(&self) -> bool {
        self.is_loading_moment() || self.diagnosis_task.is_some()
    }

    /// Whether anything but the verdict does.
    pub(crate) fn is_loading_moment(&self) -> bool {
        self.are_contents_loading()
            || self.time_travel.travel_percent().is_some()
            || self.history_task.is_some()
            || self.past_history_task.is_some()
    }

    fn keep_diagnosis_of_end(&mut self) {
        if self.ctx.log_position.is_end
            && let Some(diagnosis) = &self.ctx.diagnosis
        {
            self.end_of_log_diagnosis = Some((self.ctx.log_position.offset, diagnosis.clone()));
        }
    }

    /// Switches to another state, keeping the position in each view.
    pub(crate) fn set_context(&mut self, ctx: Context) {
        self.keep_diagnosis_of_end();
        if !Arc::ptr_eq(&ctx.input, &self.ctx.input) || ctx.secrets != self.ctx.secrets {
            self.history_task = None;
            self.end_of_log_diagnosis = None;
        }
        if !Arc::ptr_eq(&ctx.input, &self.ctx.input) {
            self.live = LiveUpdates::default();
        }

        self.history_is_stale |= self.time_travel.following.is_some();
        self.paths_read.extend(ctx.input.paths.iter().cloned());
        self.ctx = ctx;
        self.past_history_task = None;
        self.diagnosis_task = None;
        self.detail = None;
        self.reload_views();
    }

    fn reload_views(&mut self) {
        for stack in self.visited_stacks.iter_mut().chain(&mut self.closed_stacks) {
            let panels = stack.screens.iter_mut().flat_map(|screen| &mut screen.panels);
            panels.for_each(|view| view.on_state_changed(&self.ctx));
        }
    }

    pub(crate) fn travel(&mut self, to: Destination) {
        // The diagnosis of the end is worth finishing: it is kept, and the move may be refused.
        if !self.ctx.log_position.is_end {
            self.diagnosis_task = None;
        }
        self.time_travel.queue_move(to);
        self.start_queued_moves();
    }

    /// Goes to the next or previous event. Among records, a step is a batch.
    pub(crate) fn step_in_time(&mut self, forward: bool) {
        if self.main_screen_id() == ScreenId::Records {
            self.travel(Destination::Batch { forward });
        } else {
            self.travel(Destination::Event { forward });
        }
    }

    fn start_queued_moves(&mut self) {
        let stale = if self.reuses_stale_diagnosis { self.ctx.diagnosis.clone() } else { None };
        // The files of a running node are no longer those that were diagnosed.
        let at_end = if self.is_running() { None } else { self.end_of_log_diagnosis.clone() };
        let mut ctx = self.ctx.clone();
        // A step must not skip the events that have arrived since the history was read.
        if self.history_is_stale || self.history_task.is_some() {
            ctx.event_history = None;
        }
        self.time_travel.start_queued_moves(&ctx, move |position| match at_end {
            Some((offset, diagnosis)) if offset == position.offset => Some(diagnosis),
            _ => stale,
        });
    }

    /// Whether a panel or the details wait for their contents, apart from a verdict that is still
    /// being made.
    fn are_contents_loading(&self) -> bool {
        let is_loading = |view: &dyn View| {
            let is_postponed = self.ctx.awaits_new_diagnosis() && view.awaits_verdict(&self.ctx);
            view.progress_percent().is_some() && !is_postponed
        };
        self.shown_views().any(is_loading) || self.detail.as_ref().is_some_and(DetailPane::is_busy)
    }

    /// The header is about to name another moment, for which this verdict could be taken.
    fn withdraw_verdict(&mut self, size: (u16, u16)) {
        self.keep_diagnosis_of_end();
        self.ctx.withdraw_diagnosis();
        self.update_banner(size, None);
        if self.active_view().awaits_verdict(&self.ctx) {
            self.detail = None;
        }
    }

    /// Keeps what is on the screen until the views have loaded the next state.
    fn hold_contents(&mut self, size: (u16, u16)) {
        if let (None, Some(layout)) = (&self.held_contents, self.layout(size)) {
            let mut buffer = Buffer::empty(layout.contents());
            frame::draw_contents(self, &layout, &mut buffer);
            self.held_contents = Some(buffer);
        }
    }

    /// Shows the target of a move in time once it is loaded. Returns a status message.
    pub(crate) fn poll_time_travel(
        &mut self,
        size: (u16, u16),
        diagnosis_delay: Duration,
    ) -> Option<String> {
        let update = self.time_travel.take_update()?;
        let message = self.apply_state_update(update, size, diagnosis_delay);
        self.start_queued_moves();
        message
    }

    fn apply_state_update(
        &mut self,
        update: StateUpdate,
        size: (u16, u16),
        diagnosis_delay: Duration,
    ) -> Option<String> {
        match update {
            StateUpdate::NoOpsOnly(state, _) => {
                self.ctx.state = state;
                self.ctx.log_position = self.time_travel.log_position.clone();
                None
            }
            StateUpdate::Unchanged => None,
            StateUpdate::Changed { loaded, .. } => {
                let is_marked = loaded.mark.is_some();
                let message = loaded.message;
                if loaded.event_history.is_some() {
                    self.history_task = None;
                    self.history_is_stale = false;
                }
                // A followed state arrives with its verdict.
                if self.time_travel.following.is_none() {
                    self.withdraw_verdict(size);
                }
                self.hold_contents(size);
                self.set_context(self.ctx.at_moment(*loaded, diagnosis_delay));
                // The end of a running node's log is the present.
                let is_paused = self.is_running() && self.time_travel.following.is_none();
                if is_paused && self.ctx.log_position.is_end && !self.time_travel.has_queued_moves()
                {
                    self.follow();
                }
                if is_marked {
                    self.show_main_screen(ScreenId::Changes);
                }
                message.map(str::to_owned)
            }
            StateUpdate::ReadabilityChanged { message, .. } | StateUpdate::Failed(message) => {
                Some(message)
            }
        }
    }

    /// Toggles the mark. Returns a status message.
    pub(crate) fn toggle_mark(&mut self) -> &'static str {
        let log_position = self.time_travel.log_position.clone();
        self.time_travel.shows_time_bar = true;
        let was_marked = self
            .ctx
            .mark
            .take()
            .is_some_and(|mark| mark.log_position.offset == log_position.offset);
        self.ctx.mark =
            (!was_marked).then(|| MarkedState { state: self.ctx.state.clone(), log_position });
        self.reload_views();
        if was_marked {
            "mark removed"
        } else {
            "marked: go to another time and press D to compare"
        }
    }

    fn stack(&self) -> &ScreenStack {
        self.visited_stacks.last().expect("there is always a stack")
    }

    fn stack_mut(&mut self) -> (&mut ScreenStack, &Context) {
        (self.visited_stacks.last_mut().expect("there is always a stack"), &self.ctx)
    }

    pub(crate) fn screen(&self) -> &Screen {
        self.stack().screens.last().expect("a stack is never empty")
    }

    /// The current screen, and the context that its views are given.
    pub(crate) fn screen_mut(&mut self) -> (&mut Screen, &Context) {
        let (stack, ctx) = self.stack_mut();
        (stack.screens.last_mut().expect("a stack is never empty"), ctx)
    }

    pub(crate) fn views_mut(&mut self) -> (impl Iterator<Item = &mut Box<dyn View>>, &Context) {
        let (screen, ctx) = self.screen_mut();
        (screen.panels.iter_mut(), ctx)
    }

    /// All panels of the overview; elsewhere only the active one.
    fn shown_views(&self) -> impl Iterator<Item = &dyn View> {
        let screen = self.screen();
        let is_overview = self.shows_main_screen(ScreenId::Overview);
        let views = screen.panels.iter().enumerate();
        let shown = views.filter(move |(index, _)| is_overview || *index == screen.active_panel);
        shown.map(|(_, view)| view.as_ref())
    }

    /// The titles of the other lists of this tab: those before the active one, and those after it.
    pub(crate) fn other_list_titles(&self) -> [Vec<String>; 2] {
        let screen = self.screen();
        let mut titles = [Vec::new(), Vec::new()];
        if self.shows_main_screen(ScreenId::Overview) {
            return titles;
        }
        for (index, view) in screen.panels.iter().enumerate() {
            if index != screen.active_panel && !view.is_known_empty(&self.ctx) {
                titles[usize::from(index > screen.active_panel)].push(view.title());
            }
        }
        titles
    }

    /// Whether Tab leads to another panel or list.
    pub(crate) fn has_other_panels(&self) -> bool {
        self.shows_main_screen(ScreenId::Overview)
            || self.other_list_titles().iter().any(|titles| !titles.is_empty())
    }

    /// Whether the active view is a page, which its details would only repeat.
    fn shows_page(&self) -> bool {
        self.active_view().detail_placement() == DetailPlacement::OnRequest
    }

    /// The active view.
    pub(crate) fn active_view(&self) -> &dyn View {
        self.screen().panels[self.screen().active_panel].as_ref()
    }

    pub(crate) fn active_view_mut(&mut self) -> (&mut dyn View, &Context) {
        let (screen, ctx) = self.screen_mut();
        (screen.panels[screen.active_panel].as_mut(), ctx)
    }

    /// The main screen of the current stack.
    pub(crate) fn main_screen_id(&self) -> ScreenId {
        self.stack().id
    }

    /// The titles of the views that led to the active one, and its own.
    pub(crate) fn breadcrumbs(&self) -> Vec<String> {
        let mut titles: Vec<_> = self
            .stack()
            .screens
            .iter()
            .map(|screen| screen.panels[screen.active_panel].title())
            .collect();
        if self.main_screen_id() == ScreenId::Overview {
            "Overview".clone_into(&mut titles[0]);
        }
        titles
    }

    /// Whether the main screen of `id` is shown.
    pub(crate) fn shows_main_screen(&self, id: ScreenId) -> bool {
        self.main_screen_id() == id && self.stack().screens.len() == 1
    }

    /// Switches to a main screen.
    pub(crate) fn show_main_screen(&mut self, id: ScreenId) {
        self.resume_stack(id);
        self.stack_mut().0.screens.truncate(1);
    }

    /// Switches to whatever was last shown in the stack of a main screen.
    fn resume_stack(&mut self, id: ScreenId) {
        self.close_details();
        let take = |stacks: &mut Vec<ScreenStack>| {
            stacks.iter().position(|stack| stack.id == id).map(|i| stacks.remove(i))
        };
        let existing = take(&mut self.visited_stacks).or_else(|| take(&mut self.closed_stacks));
        let stack = existing.unwrap_or_else(|| ScreenStack::open(id, &self.ctx));
        self.visited_stacks.push(stack);
    }

    /// Shows another tab as it was left, or the main screen of the current one.
    pub(crate) fn show_tab(&mut self, id: ScreenId) {
        if self.main_screen_id() == id {
            self.show_main_screen(id);
        } else {
            self.resume_stack(id);
        }
    }

    /// Handles the number of a tab: the first press shows it, the next ones go through its panels.
    pub(crate) fn show_or_cycle_tab(&mut self, id: ScreenId) {
        if self.shows_main_screen(id) && self.focus == Focus::View {
            self.activate_next_panel(true);
        }
        self.show_tab(id);
    }

    /// The text of the active view's filter; empty if it has none.
    fn filter_text(&self) -> &str {
        self.active_view().filter().map_or("", |filter| filter.text())
    }

    /// Activates a panel, and moves the filter to it.
    pub(super) fn activate_panel(&mut self, index: usize) {
        let text = self.filter_text().to_owned();
        let (screen, _) = self.screen_mut();
        let previous = std::mem::replace(&mut screen.active_panel, index);
        if previous != index && !text.is_empty() {
            screen.panels[previous].begin_filter();
            screen.panels[previous].end_filter(false);
            set_typed_filter(screen.panels[index].as_mut(), &text);
        }
    }

    /// Activates the next or previous panel that has anything to show.
    pub(super) fn activate_next_panel(&mut self, forward: bool) {
        let is_overview = self.shows_main_screen(ScreenId::Overview);
        let has_filter = !self.filter_text().is_empty();
        let (screen, ctx) = self.screen_mut();
        let count = screen.panels.len();
        let mut others = (1..count)
            .map(|step| (screen.active_panel + if forward { step } else { count - step }) % count);
        let next = others.find(|index| {
            let view = &screen.panels[*index];
            if has_filter && view.filter().is_none() {
                return false;
            }
            if is_overview { view.unfiltered_height() > 0 } else { !view.is_known_empty(ctx) }
        });
        if let Some(index) = next {
            self.activate_panel(index);
        }
    }

    /// Moves the focus to the next panel or list. If there is only one, to its details and back.
    pub(crate) fn cycle_focus(&mut self, forward: bool) {
        if self.focus == Focus::Detail {
            self.close_details();
        } else if self.has_other_panels() {
            self.activate_next_panel(forward);
        } else if self.detail.is_some() && !self.shows_page() {
            self.focus = Focus::Detail;
        }
    }

    /// Opens a view on top of the current screen.
    pub(crate) fn push_view(&mut self, view: Box<dyn View>) {
        self.close_details();
        self.stack_mut().0.screens.push(Screen::new(vec![view], 0));
    }

    /// Does what a view asked for. Returns a status message.
    pub(crate) fn apply_response(&mut self, response: Response) -> Option<String> {
        match response {
            Response::Handled => None,
            Response::Message(message) => Some(message),
            Response::Go(target) => self.go(target),
        }
    }

    /// Goes to a target. Returns a status message.
    pub(crate) fn go(&mut self, target: Target) -> Option<String> {
        match target {
            Target::Details => {
                self.are_details_expanded = true;
                self.focus = Focus::Detail;
            }
            Target::Screen(id) => self.show_main_screen(id),
            Target::Problems => {
                self.show_main_screen(ScreenId::Overview);
                self.screen_mut().0.active_panel = overview::PROBLEMS_PANEL;
            }
            Target::Problem(_) => {
                self.go(Target::Problems);
                let (view, ctx) = self.active_view_mut();
                view.select_target(&target, ctx);
                return self.go(Target::Details);
            }
            Target::Node(node) => self.open_node(node),
            Target::NodeInTree(node) => self.show_and_select(ScreenId::Tree, &Target::Node(node)),
            Target::PathOrSelector(path) => return self.open_path_or_selector(&path),
            Target::Page(subject) => self.push_view(subject::open(subject)),
            Target::AllFields => return self.handle_object_command(Command::ToggleShowAll),
            Target::Rights(subject) => self.push_view(access::open(subject)),
            Target::Outage(broker) => self.push_view(subject::outage::open(broker)),
            Target::Affected(cause, consequence) => {
                self.push_view(problems::open_affected(cause, consequence, &self.ctx)?)
            }
            Target::Table { kind, title, condition } => {
                self.push_view(TableView::open_where(kind, &title, condition))
            }
            Target::Record(_) => self.show_and_select(ScreenId::Records, &target),
            Target::RecordAtOffset(offset) => match record_at(self.ctx.state.image().log(), offset)
            {
                Some(record) => return self.go(Target::Record(record)),
                // It is in a segment that only an earlier state is built from.
                None => {
                    self.travel(Destination::MomentText(offset.to_string()));
                    self.show_main_screen(ScreenId::Records);
                }
            },
            Target::OverviewAt(moment) => {
                self.travel(moment);
                self.show_main_screen(ScreenId::Overview);
            }
            Target::DiffBetween(from, to) => {
                self.push_view(diff::open(diff::DiffSource::Offsets(from, to)))
            }
            Target::OutagesBetween(from, to) => self.push_view(outages::open(Some(from..=to))),
            Target::BrokerConfig(key) => self.push_view(broker_configs::open_key(key)),
            Target::TimelineEvent(_) => self.show_and_select(ScreenId::Timeline, &target),
            Target::LogCopy(path) => self.requested_log_copy = Some(path),
        }
        None
    }

    /// Returns a status message.
    fn open_path_or_selector(&mut self, text: &str) -> Option<String> {
        if let Some(subject) = Subject::parse(text) {
            return self.go(Target::Page(subject));
        }

        let mut nodes = find_nodes(&self.ctx.tree(), text);
        if nodes.len() > 1 {
            let name = text.to_owned();
            self.push_view(find_results::open(text, false, move |tree| {
                Ok(find_nodes(tree, &name))
            }));
            return None;
        }
        match nodes.pop() {
            Some(node) => self.go(Target::Node(self.ctx.prefer_by_name_node(node))),
            None if self.ctx.is_partly_known() || self.ctx.state.image().is_incomplete() => {
                Some("it is not known to exist at this point in time".to_owned())
            }
            None => Some("it does not exist at this point in time".to_owned()),
        }
    }

    /// Lists the partitions of the selected topic or broker. Returns a status message.
    fn show_partitions(&mut self) -> Option<String> {
        let view = match self.selected_node() {
            Some(Node::Topic(_, id)) => TableView::open_topic(id, &self.ctx),
            Some(node @ Node::Partition(_, id, _)) => {
                let mut view = TableView::open_topic(id, &self.ctx);
                view.select_target(&Target::Node(node), &self.ctx);
                view
            }
            Some(Node::Object(Id::Broker(id))) => {
                // The page of the broker is the breadcrumb before this one.
                let title = if self.shows_page() {
                    "Partitions".to_owned()
                } else {
                    format!("Partitions on broker {id}")
                };
                TableView::open_where(Kind::Partition, &title, format!("{id} in replicas"))
            }
            _ => return Some("select a broker or a topic that exists at this moment".to_owned()),
        };
        self.push_view(view);
        None
    }

    /// Opens the best view for a node: its page, or else its table.
    fn open_node(&mut self, node: Node) {
        if node == Node::Objects(Kind::Problem) {
            self.go(Target::Problems);
            return;
        }
        if let Some(id) = ScreenId::for_directory_node(&node) {
            return self.show_main_screen(id);
        }
        if let Some(subject) = Subject::from_node(&node, self.ctx.state.image()) {
            return self.push_view(subject::open(subject));
        }

        let mut view = match &node {
            Node::Object(Id::Voter(id)) => {
                return self.push_view(subject::open(Subject::Controller(*id)));
            }
            Node::Object(id) if matches!(id.kind(), Kind::Config | Kind::Acl | Kind::Quota) => {
                TableView::open(id.kind())
            }
            _ => return self.show_and_select(ScreenId::Tree, &Target::Node(node)),
        };
        view.select_target(&Target::Node(node), &self.ctx);
        self.push_view(view);
    }

    /// Shows a main screen, and selects something in it.
    fn show_and_select(&mut self, id: ScreenId, target: &Target) {
        self.show_main_screen(id);
        let (view, ctx) = self.active_view_mut();
        view.select_target(target, ctx);
    }

    /// Goes to the previous screen. Returns false if there is none.
    pub(crate) fn try_go_back(&mut self) -> bool {
        match self.visited_stacks.as_mut_slice() {
            [.., stack] if stack.screens.len() > 1 => {
                stack.screens.pop();
            }
            [_, _, ..] => self.closed_stacks.extend(self.visited_stacks.pop()),
            _ => return false,
        }
        self.close_details();
        true
    }

    /// Whether `q` would close something instead of quitting.
    pub(crate) fn can_close_topmost(&self) -> bool {
        self.focus == Focus::Detail
            || !self.main_screen_id().has_tab()
            || self.stack().screens.len() > 1
    }

    pub(crate) fn close_details(&mut self) {
        self.focus = Focus::View;
        self.are_details_expanded = false;
        self.detail_section = Section::Summary;
    }

    /// The node that the selection is or describes.
    pub(crate) fn selected_node(&self) -> Option<Node> {
        match self.active_view().selected(&self.ctx)? {
            Selection::Node(node) => Some(node),
            Selection::Custom(details) => self.find_node(&details.path_or_selector),
            Selection::Record(_) | Selection::Subject(_) => None,
        }
    }

    /// The node at a tree path, or that of an object's notation.
    pub(super) fn find_node(&self, object: &str) -> Option<Node> {
        find_nodes(&self.ctx.tree(), object).into_iter().next()
    }

    /// Handles the commands that work on any selected object. Returns a status message.
    pub(crate) fn handle_object_command(&mut self, command: Command) -> Option<String> {
        let section = match command {
            Command::ShowInTree => {
                return self.go(self
                    .selected_node()
                    .map_or(Target::Screen(ScreenId::Tree), Target::NodeInTree));
            }
            Command::ShowPartitions => return self.show_partitions(),
            Command::ShowConfigs => {
                let Some(view) =
                    self.selected_node().and_then(|node| effective_configs::open(&node, &self.ctx))
                else {
                    return Some("select a broker or a topic first".to_owned());
                };
                self.push_view(view);
                return None;
            }
            // A row without details of its own leads to where they are.
            Command::Details
                if self.detail.is_none() && self.active_view().list_cursor().len() > 0 =>
            {
                let (view, ctx) = self.active_view_mut();
                let response = view.handle(Command::Open, ctx, 1);
                return self.apply_response(response);
            }
            _ if self.detail.is_none() => return Some("nothing is selected".to_owned()),
            Command::GoToRecord => return self.go_to_record(),
            Command::Bytes => Section::Bytes,
            Command::History => Section::History,
            Command::ToggleShowAll => Section::AllFields,
            _ => Section::Summary,
        };
        match (self.detail_section == section && self.are_details_expanded, section) {
            (true, Section::Summary) => self.close_details(),
            (true, _) | (_, Section::Summary) if self.shows_page() => self.close_details(),
            (true, _) => self.detail_section = Section::Summary,
            (false, _) => {
                self.detail_section = section;
                self.are_details_expanded = true;
                self.focus = Focus::Detail;
            }
        }
        None
    }

    /// Shows the record that last changed the selection. Returns a status message.
    fn go_to_record(&mut self) -> Option<String> {
        let detail = self.detail.as_ref()?;
        if let Some(offset) = detail.exact_origin_offset.or(self.active_view().origin_offset()) {
            return self.go(Target::RecordAtOffset(offset));
        }
        let Some(record) = detail.origin_record else {
            return Some("it has no record: select something inside it".to_owned());
        };

        // The history may yet show a better record than the one that the state has.
        let is_stand_in = matches!(detail.selection, Selection::Node(_))
            && self.ctx.state.image().records().is_in_snapshot(record);
        let is_topic = matches!(detail.selection, Selection::Node(Node::Topic(..)));
        let is_loading = detail.is_busy() || self.active_view().progress_percent().is_some();
        if is_loading && (is_stand_in || is_topic) {
            return Some("still reading its history; try again in a moment".to_owned());
        }

        self.go(Target::Record(record));
        is_stand_in.then(|| "this is its record in the snapshot, not its last change".to_owned())
    }

    /// The commands available now, most useful first, except movement.
    pub(crate) fn available_commands(&self) -> Vec<Command> {
        let view = self.active_view();
        let is_overview = self.shows_main_screen(ScreenId::Overview);
        let is_object = self.detail.as_ref().is_some_and(|detail| detail.origin_record.is_some());
        let mut commands = vec![Command::Open];
        if self.is_running() || self.time_travel.following.is_some() {
            commands.push(Command::ToggleFollow);
        } else if !self.time_travel.log_position.is_end {
            commands.push(Command::EndOfLog);
        }

        if self.focus == Focus::Detail {
            commands.push(Command::Back);
            if is_object {
                commands.push(Command::ToggleShowAll);
            }
            commands.push(Command::Copy);
        } else {
            if self.has_other_panels() {
                commands.push(Command::CycleFocus { forward: true });
            }
            if is_overview && self.ctx.has_log_history() {
                commands.push(Command::LastHealthy);
            }
            if is_overview {
                commands.push(Command::Close);
            }
            if view.filter().is_some() {
                commands.push(Command::Filter);
            }
            // Outside of lists, a view's main commands matter more than copying.
            let own = view.own_commands();
            let is_list = view.detail_placement() == DetailPlacement::BesideOrBelow;
            let (first, others) = own.split_at(if is_list { 0 } else { own.len().min(2) });
            commands.extend(first);
            commands.push(Command::Copy);
            commands.extend(others);
            if !is_overview && !view.countable_columns().is_empty() {
                commands.push(Command::CountBy);
            }
        }

        if is_overview && self.ctx.input.copies_if_several.len() > 1 {
            commands.push(Command::NextLogCopy);
        }
        if self.time_travel.shows_time_bar {
            commands.extend([false, true].map(|forward| Command::StepInTime { forward }));
            commands.extend([Command::Diff, Command::ToggleMark]);
        }
        if self.detail.is_some() && self.focus == Focus::View && !self.shows_page() {
            commands.push(Command::Details);
        }
        if is_object {
            commands.extend([Command::History, Command::GoToRecord, Command::Bytes]);
        }
        commands
    }

    /// The base for relative paths: the selected directory in the tree, otherwise that of the last
    /// `cd`.
    pub(crate) fn working_directory(&self) -> Node {
        let tree = self.ctx.tree();
        let selected =
            if self.shows_main_screen(ScreenId::Tree) { self.selected_node() } else { None };
        match selected {
            Some(node) if node.is_directory() => node,
            Some(node) => tree.parent(&node),
            None => self
                .cd_path
                .as_ref()
                .and_then(|path| tree.find(path).into_iter().next())
                .unwrap_or(Node::Root),
        }
    }

    pub(crate) fn layout(&self, size: (u16, u16)) -> Option<Layout> {
        let screen = self.screen();
        let mut request = LayoutRequest {
            panel_lines: screen.panels.iter().map(|view| view.unfiltered_height()).collect(),
            detail_lines: screen.peak_detail_lines,
            active_panel: screen.active_panel,
            panel_width: screen.peak_panel_width,
            is_overview: self.shows_main_screen(ScreenId::Overview),
            banner_lines: self.banner.len(),
            detail_placement: self.active_view().detail_placement(),
            are_details_expanded: self.are_details_expanded,
            has_time_bar: self.time_travel.shows_time_bar,
        };
        let layout = Layout::new(size, &request)?;
        // The focus is never on a hidden pane.
        request.are_details_expanded = true;
        if self.focus == Focus::Detail && layout.detail.is_empty() {
            Layout::new(size, &request)
        } else {
            Some(layout)
        }
    }

    /// The command line that prints what is shown, quoted for a shell and safe for a terminal.
    pub(crate) fn command_line(&self, cli_args: &[String]) -> String {
        let ctx = &self.ctx;
        let detail = if self.focus == Focus::Detail { self.detail.as_ref() } else { None };
        let of_detail = detail.and_then(|detail| detail.command_args(ctx));
        let has_filter = self.active_view().has_filter_in_command_line();
        let is_filtered =
            !self.filter_text().is_empty() || self.active_view().has_hidden_text_filter();
        let lacks_filter = of_detail.is_none() && is_filtered && !has_filter;
        let arguments = match of_detail {
            Some(arguments) => arguments,
            None if self.shows_main_screen(ScreenId::Overview) && !has_filter => {
                vec!["info".to_owned()]
            }
            None => self.active_view().command_line(ctx),
        };
        let command = arguments.first().cloned().unwrap_or_default();
        // The other copies add their history and their server.properties. They are left out only
        // if the command would then read another one than is open.
        let is_default_copy = ctx.current_copy_index() == Some(0);
        let reads_all = matches!(&*command, "info" | "audit" | "verify")
            || (command == "list" && arguments.get(1).is_some_and(|kind| kind == "problems"))
            || (matches!(&*command, "list" | "access" | "history") && is_default_copy)
            || (command == "cat" && is_default_copy && ctx.input.paths.len() == 1)
            || ctx.input.copies_if_several.is_empty();
        let open_copy = [ctx.state.image().log().path().to_owned()];
        let paths = if reads_all && !ctx.input.paths.is_empty() {
            ctx.input.paths.as_slice()
        } else {
            &open_copy
        };
        // The old side of a diff comes before PATH.
        let has_operand =
            command == "diff" && arguments.get(1).is_some_and(|a| !a.starts_with('-'));
        let index = (1 + usize::from(has_operand)).min(arguments.len());
        let mut arguments = Vec::from_iter(arguments.into_iter().map(OsString::from));
        arguments.splice(index..index, paths.iter().map(OsString::from));
        if !ctx.log_position.is_end
            && !matches!(&*command, "diff" | "records" | "history" | "verify")
        {
            arguments.extend(["--at".into(), ctx.log_position.offset.to_string().into()]);
        }
        if command != "records" {
            for file in ctx.input.options.server_properties.iter().dedup_by(|a, b| a.path == b.path)
            {
                arguments.push("--server-properties".into());
                arguments.push(file.path.as_os_str().to_owned());
            }
        }
        arguments.extend(cli_args.iter().map(OsString::from));
        if ctx.secrets == Secrets::Revealed {
            arguments.push("--reveal".into());
        }

        let mut line = "kraftlens".to_owned();
        for argument in &arguments {
            line += &format!(" {}", shell_quote_path(argument.as_ref()));
        }
        if lacks_filter {
            line += "  # without the filter";
        }
        line
    }

    /// Collects background results, syncs the details with the selection, and fits the views to
    /// their panels.
    pub(crate) fn update(&mut self, size: (u16, u16), now: Option<Timestamp>) {
        self.update_diagnosis();
        self.update_present(now);
        // The verdict comes first, and only the screens that show events pay for them.
        let shows_events = matches!(self.main_screen_id(), ScreenId::Timeline | ScreenId::Outages)
            || self.main_screen_id() == ScreenId::Changes && self.ctx.mark.is_none()
            || self.ctx.diagnosis.is_some()
                && matches!(self.main_screen_id(), ScreenId::Overview | ScreenId::Nodes);
        if shows_events
            && self.history_task.is_none()
            && (std::mem::take(&mut self.history_is_stale) || self.ctx.event_history.is_none())
        {
            self.history_task = self.ctx.spawn(|ctx, progress| {
                ctx.with_derived_state(progress, |_| EventHistory::load(ctx, progress))?
            });
        }
        if let Some(events) = take_if_finished(&mut self.history_task) {
            self.ctx.event_history = Some(Arc::new(events));
            self.ctx.results_revision += 1;
        }
        self.update_past_history();
        self.update_banner(size, now);
        // Rows and details that arrive change the layout.
        for _ in 0..4 {
            let layout = self.layout(size);
            self.update_views(layout.as_ref());
            if self.layout(size) == layout {
                break;
            }
        }
        if !self.are_contents_loading() {
            self.held_contents = None;
        }
    }

    fn update_banner(&mut self, size: (u16, u16), now: Option<Timestamp>) {
        let is_overview = self.shows_main_screen(ScreenId::Overview);
        let previous_height = self.banner.len();
        self.banner = banner::lines(
            self.main_screen_id(),
            is_overview,
            &self.ctx,
            self.liveness(now),
            size.0.into(),
        );

        // A page begins with a verdict of its own.
        if self.shows_page() {
            self.banner.clear();
        }
        // The panels must not jump with each step.
        if is_overview && self.ctx.awaits_new_diagnosis() {
            self.banner.resize(previous_height.max(self.banner.len()), Line::default());
        }
    }

    /// Only the overview shows the events up to an earlier moment.
    fn update_past_history(&mut self) {
        let is_missing = self.ctx.past_history.is_none() && self.past_history_task.is_none();
        if is_missing
            && !self.ctx.log_position.is_end
            && self.main_screen_id() == ScreenId::Overview
        {
            self.past_history_task = self.ctx.spawn(EventHistory::load_past);
        }
        if let Some(events) = take_if_finished(&mut self.past_history_task) {
            self.ctx.past_history = Some(Arc::new(events));
            self.ctx.results_revision += 1;
        }
    }

    fn update_views(&mut self, layout: Option<&Layout>) {
        let is_overview = self.shows_main_screen(ScreenId::Overview);
        let active_panel = self.screen().active_panel;
        let (views, ctx) = self.views_mut();
        let sizes = layout
            .into_iter()
            .flat_map(|layout| layout.panels.iter().copied())
            .map(content_size)
            .chain(std::iter::repeat((0, 0)));
        for (index, (view, size)) in views.zip(sizes).enumerate() {
            if is_overview || index == active_panel {
                view.update(ctx, size);
            }
        }

        let wanted_width = self.active_view().wanted_width();
        let (screen, _) = self.screen_mut();
        screen.peak_panel_width = screen.peak_panel_width.max(wanted_width);

        let selected = self.active_view().selected(&self.ctx);
        if selected.as_ref() != self.detail.as_ref().map(|detail| &detail.selection) {
            self.detail = selected.map(|object| DetailPane::new(object, &self.ctx));
        }
        let Some(detail) = &mut self.detail else {
            if self.active_view().is_loaded() {
                self.close_details();
            }
            return;
        };
        if let Some(layout) = layout.filter(|layout| !layout.detail.is_empty()) {
            detail.update(
                self.detail_section,
                self.focus == Focus::Detail,
                &self.ctx,
                content_size(layout.detail),
            );
        } else if detail.is_busy() {
            // Nobody collects the result of a hidden pane, so the browser would wait for ever.
            *detail = DetailPane::new(detail.selection.clone(), &self.ctx);
        }
        let lines = if self.are_details_expanded { 0 } else { detail.scroll_top_and_len().1 };
        let (screen, _) = self.screen_mut();
        screen.peak_detail_lines = screen.peak_detail_lines.max(lines).max(MIN_DETAIL_LINES);
    }
}

/// The columns and lines inside a panel.
pub(crate) fn content_size(panel: Rect) -> (usize, usize) {
    let area = content_area(panel);
    (area.width.into(), area.height.into())
}

/// The nodes of an absolute path, or of the objects that a name stands for.
fn find_nodes(tree: &Tree<'_>, text: &str) -> Vec<Node> {
    if text.starts_with('/') { tree.find(text) } else { find_named_nodes(tree, text) }
}
