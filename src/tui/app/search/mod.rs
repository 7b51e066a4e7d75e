//! Search as you type at `:`, for anything that a screen shows.
//!
//! The names are collected in the background when they are first needed, and kept. Those of the
//! state are searched while those of the log are still being read. Closing the prompt cancels all
//! of that work.

mod matching;
mod names;
mod suggestion;

use super::prompt_commands::{COMMANDS_WITH_ARGUMENT, is_reserved_line};
use crate::base::ids::Offset;
use crate::base::text::{PadRight, display_width, escape};
use crate::image::State;
use crate::tui::data::context::Context;
use crate::tui::data::inputs::Inputs;
use crate::tui::task::{Task, TaskProgress, take_if_finished};
use crate::tui::views::{ScreenId, Target};
use crate::tui::widgets::cursor::ListCursor;
use names::{LoggedNames, Names};
use std::sync::{Arc, Weak};
use suggestion::Suggestion;

const MAX_VISIBLE_RESULTS: usize = 8;
/// A longer name does not push the descriptions of the others aside.
const MAX_ALIGNED_NAME_WIDTH: usize = 40;

/// A value that is read in the background, once.
#[derive(Default)]
struct Cached<T> {
    value: Option<Arc<T>>,
    task: Option<Task<T>>,
}

impl<T: Send + Sync + 'static> Cached<T> {
    /// Starts to read the value if that is needed. Returns whether it has just arrived.
    fn poll(&mut self, ctx: &Context, read: fn(&Context, &TaskProgress) -> Option<T>) -> bool {
        if self.value.is_none() && self.task.is_none() {
            self.task = ctx.spawn(read);
        }
        let Some(value) = take_if_finished(&mut self.task) else { return false };
        self.value = Some(Arc::new(value));
        true
    }

    fn clear(&mut self, ctx: &Context) {
        self.task = None;
        // Freeing the names of a large cluster takes longer than a frame.
        if let Some(value) = self.value.take() {
            ctx.executor.spawn(move |_| {
                drop(value);
                Some(())
            });
        }
    }
}

#[derive(Default)]
pub(crate) struct PromptSearch {
    /// Empty if nothing is looked for.
    text: String,
    needs_search: bool,
    task: Option<Task<Vec<Suggestion>>>,
    results: Vec<Suggestion>,
    result_cursor: ListCursor,
    /// Whether one of the results was selected by a key.
    has_user_selection: bool,

    current_names: Cached<Names>,
    logged_names: Cached<LoggedNames>,
    /// What the names were read from.
    state: Weak<State>,
    input: Weak<Inputs>,
}

impl PromptSearch {
    /// Looks for a text that is being typed. Commands and paths need no search.
    pub(crate) fn start(&mut self, text: &str) {
        let text = text.trim_start();
        let is_command =
            text.split_once(' ').is_some_and(|(name, _)| COMMANDS_WITH_ARGUMENT.contains(&name));
        if text.is_empty() || text.starts_with(['/', '@']) || is_command {
            return self.cancel();
        }

        self.text = text.trim_end().to_owned();
        self.needs_search = true;
        self.result_cursor = ListCursor::default();
        self.has_user_selection = false;
    }

    /// Stops all work. Names that were read completely are kept.
    pub(crate) fn cancel(&mut self) {
        self.text.clear();
        self.results.clear();
        self.has_user_selection = false;
        self.needs_search = false;
        self.task = None;
        self.current_names.task = None;
        self.logged_names.task = None;
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.is_matching() || self.logged_names.task.is_some()
    }

    /// Whether the results are still those of an earlier text.
    pub(crate) fn is_matching(&self) -> bool {
        self.needs_search || self.task.is_some()
    }

    /// Whether more results could change where Enter leads.
    pub(crate) fn is_undecided(&self) -> bool {
        self.is_busy() && !is_reserved_line(&self.text) && self.chosen().is_none()
    }

    /// The result that wins over a command: one that was selected, or whose full name was typed.
    pub(crate) fn chosen(&self) -> Option<Target> {
        let selected = self.results.get(self.result_cursor.cursor())?;
        let is_named = selected.is_exact && !self.is_matching() && !is_reserved_line(&self.text);
        (self.has_user_selection || is_named).then(|| selected.target.clone())
    }

    /// Where a line leads that is not a command.
    pub(crate) fn best(&self) -> Option<Target> {
        Some(self.results.first()?.target.clone())
    }

    /// Selects another result. Returns whether there are any.
    pub(crate) fn try_move_selection(&mut self, by: isize) -> bool {
        if self.results.is_empty() {
            return false;
        }

        if self.has_user_selection {
            self.result_cursor.step(by);
        } else {
            self.result_cursor.select(if by < 0 { usize::MAX } else { 0 });
        }
        self.has_user_selection = true;
        true
    }

    /// Starts the work that is needed, and collects its results.
    pub(crate) fn update(&mut self, ctx: &Context) {
        self.forget_stale_names(ctx);
        if self.text.is_empty() {
            // They take much memory on a large cluster, and are quick to collect again.
            self.current_names.clear(ctx);
            return;
        }
        self.needs_search |= self.current_names.poll(ctx, Names::read);
        self.needs_search |= self.logged_names.poll(ctx, LoggedNames::read);

        if self.needs_search
            && let Some(current) = self.current_names.value.clone()
        {
            self.needs_search = false;
            let logged = self.logged_names.value.clone().unwrap_or_default();
            let text = self.text.clone();
            self.task =
                ctx.spawn(move |ctx, progress| suggest(&text, &current, &logged, ctx, progress));
        }
        if let Some(results) = take_if_finished(&mut self.task) {
            self.set_results(results);
        }
        self.result_cursor.resize(self.results.len(), MAX_VISIBLE_RESULTS);
    }

    fn forget_stale_names(&mut self, ctx: &Context) {
        if self.state.as_ptr() != Arc::as_ptr(&ctx.state) {
            self.state = Arc::downgrade(&ctx.state);
            self.current_names.clear(ctx);
            self.needs_search = !self.text.is_empty();
        }

        let end_offset = ctx.state.image().log().end_offset();
        let has_grown =
            self.logged_names.value.as_ref().is_some_and(|names| names.end_offset < end_offset);
        if has_grown || self.input.as_ptr() != Arc::as_ptr(&ctx.input) {
            self.input = Arc::downgrade(&ctx.input);
            self.logged_names.clear(ctx);
        }
    }

    /// Results that arrive late do not move the selection to another object.
    fn set_results(&mut self, results: Vec<Suggestion>) {
        let selected = if self.has_user_selection { self.chosen() } else { None };
        let line = results.iter().position(|result| Some(&result.target) == selected.as_ref());

        self.results = results;
        self.result_cursor.resize(self.results.len(), MAX_VISIBLE_RESULTS);
        self.result_cursor.select(line.unwrap_or(0));
    }

    /// The visible results as escaped name and description, and the selected index.
    pub(crate) fn visible_results(&self) -> (Vec<(String, String)>, Option<usize>) {
        let top = self.result_cursor.top();
        let visible = self.results.iter().skip(top).take(MAX_VISIBLE_RESULTS);
        let noun_width = visible.clone().map(|result| result.noun.len()).max().unwrap_or(0);
        let name_widths = visible.clone().map(|result| display_width(&escape(&result.name)));
        let name_width = name_widths.max().unwrap_or(0).min(MAX_ALIGNED_NAME_WIDTH);

        let mut lines = Vec::new();
        for Suggestion { noun, name, about, .. } in visible {
            let name = format!("{noun:noun_width$}  {}", PadRight(&escape(name), name_width));
            lines.push((name, escape(about).into_owned()));
        }
        if let Some(task) = &self.logged_names.task {
            let note = format!("searching the log for deleted objects, {}%", task.percent());
            lines.push(("…".to_owned(), note));
        }
        (lines, self.has_user_selection.then(|| self.result_cursor.cursor().saturating_sub(top)))
    }
}

/// All results for a text, the best one first. None if canceled.
fn suggest(
    text: &str,
    current: &Names,
    logged: &LoggedNames,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Vec<Suggestion>> {
    let mut results = Vec::new();
    for entry in ScreenId::entries_with_prefix(text) {
        let name = entry.name.to_lowercase();
        results.push(Suggestion::new("view", &name, entry.about, Target::Screen(entry.id)));
    }

    if let Ok(offset) = text.strip_prefix("offset ").unwrap_or(text).trim_start().parse() {
        results.extend(Suggestion::for_record(Offset(offset), ctx));
    }
    let matches = matching::find_matches(text, current, logged, ctx, progress)?;
    for found in &matches {
        results.push(Suggestion::from_match(found, &matches, ctx));
    }
    for problem in ctx.diagnosis.iter().flat_map(|diagnosis| &diagnosis.problems) {
        if problem.code.starts_with(text) {
            let target = Target::Screen(ScreenId::Problems);
            results.push(Suggestion::new("problem", problem.code, &problem.message, target));
        }
    }

    results.sort_by_key(|result| !result.is_exact);
    Some(results)
}
