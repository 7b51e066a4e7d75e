//! The page of a topic, partition, broker, controller, user or group, on a screen of its own.
//!
//! ```text
//!  ● Up since 13:08:58.
//!  Configs that differ ─────────────────────────────────────────────────────
//!    num.io.threads  2 since 13:08:56; 8 on brokers 1 and 2 ›
//!  If it stops ───────────────────────    Node ─────────────────────────────
//!    effect  1 partition goes offline ›     rack  zone-c
//! ```

mod loader;
pub(crate) mod missing;
pub(crate) mod outage;
pub(crate) mod search;

pub(crate) use loader::PageLoader;

use super::{Response, Selection, Target, TitleSummary, View};
use crate::base::ids::Offset;
use crate::base::text::{capitalize, escape};
use crate::render::StyledLine;
use crate::render::subject::Subject;
use crate::tui::data::context::Context;
use crate::tui::keymap::Command;
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::Grid;
use crate::tui::widgets::layout::DetailPlacement;
use crate::tui::widgets::page_view::PageView;
use crate::tui::widgets::text_filter::Matcher;

struct SubjectView {
    subject: Subject,
    /// None until the view is shown in this state.
    loader: Option<PageLoader>,
    page_view: PageView,
    /// Whether the tree of this state has the subject, which most commands need.
    has_node: bool,
    origin_offset: Option<Offset>,
}

pub(crate) fn open(subject: Subject) -> Box<dyn View> {
    Box::new(SubjectView {
        subject,
        loader: None,
        page_view: PageView::default(),
        has_node: false,
        origin_offset: None,
    })
}

impl View for SubjectView {
    fn title(&self) -> String {
        escape(&capitalize(&self.subject.title())).into_owned()
    }

    fn summary(&self, _: &Context) -> Option<TitleSummary> {
        None
    }

    fn unfiltered_height(&self) -> usize {
        self.page_view.list.len()
    }

    fn selected(&self, ctx: &Context) -> Option<Selection> {
        Some(Selection::from_subject(self.subject.clone(), ctx))
    }

    fn handle(&mut self, command: Command, _: &Context, height: usize) -> Response {
        match (command, self.page_view.selected_link()) {
            (Command::Open, Some(link)) => Response::Go(Target::from_link(link)),
            (Command::Open, None) => {
                Response::Message("lines with › can be opened; n selects the next one".to_owned())
            }
            (Command::ToggleShowAll, _) if self.has_node => Response::Go(Target::AllFields),
            _ => {
                self.page_view.try_move(command, height);
                Response::Handled
            }
        }
    }

    fn update(&mut self, ctx: &Context, size: (usize, usize)) {
        self.has_node = self.subject.node(&ctx.tree()).is_some();
        let subject = &self.subject;
        let loader =
            self.loader.get_or_insert_with(|| PageLoader::for_subject(subject.clone(), ctx));
        if let Some(loaded) = loader.poll(ctx) {
            self.origin_offset = loaded.origin_offset;
            self.page_view.set_page(loaded.page);
        }

        // A hidden panel has no width.
        if size.0 > 0 {
            self.page_view.resize(size);
            self.page_view.select_first_link(size.1);
        }
    }

    fn draw(&self, _: &Context, canvas: &mut Canvas<'_>) {
        if self.is_loaded() {
            self.page_view.draw(canvas);
        } else {
            Grid::draw_empty("reading …", canvas);
        }
    }

    fn click(&mut self, position: (usize, usize), double: bool, ctx: &Context) -> Response {
        if self.page_view.try_select_at(position) && double {
            return self.handle(Command::Open, ctx, 1);
        }
        Response::Handled
    }

    fn on_state_changed(&mut self, _: &Context) {
        self.loader = None;
        self.origin_offset = None;
    }

    fn origin_offset(&self) -> Option<Offset> {
        self.origin_offset
    }

    fn selected_page_line(&self) -> Option<&StyledLine> {
        self.page_view.chosen_line()
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        vec!["cat".to_owned(), self.subject.to_string()]
    }

    fn list_cursor(&self) -> &ListCursor {
        &self.page_view.list
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        &mut self.page_view.list
    }

    fn own_commands(&self) -> &'static [Command] {
        use Command::{NextMatch, ShowConfigs, ShowPartitions, ToggleShowAll};
        match self.subject {
            _ if !self.has_node => &[NextMatch],
            Subject::Controller(_) => &[NextMatch, ToggleShowAll],
            _ => &[NextMatch, ShowPartitions, ShowConfigs, ToggleShowAll],
        }
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.page_view.search)
    }

    fn set_filter(&mut self, text: &str) {
        self.page_view.search_for(text);
    }

    fn filter_hint(&self) -> String {
        if self.page_view.search.is_empty() {
            return "text in this page; after Enter, n selects the next match".to_owned();
        }
        format!("{} found", self.page_view.match_count())
    }

    fn detail_placement(&self) -> DetailPlacement {
        DetailPlacement::OnRequest
    }

    fn is_loaded(&self) -> bool {
        self.loader.as_ref().is_some_and(|loader| !loader.awaits_first_page())
    }

    fn progress_percent(&self) -> Option<usize> {
        self.loader.as_ref()?.progress_percent()
    }
}
