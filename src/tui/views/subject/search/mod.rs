//! Search as you type at `:`, for anything that a screen shows.
//!
//! The names are collected in the background when they are first needed, and kept. Those of the
//! state are searched while those of the log are still being read. Closing the prompt cancels all
//! of that work.

mod matching;
mod names;
mod not_found;
mod suggestion;

pub(crate) use not_found::not_found_page;

use crate::base::ids::Offset;
use crate::base::text::{PadRight, display_width, escape, truncate_distinctly};
use crate::image::State;
use crate::kafka::is_legal_topic_name;
use crate::render::subject::Subject;
use crate::tui::data::context::Context;
use crate::tui::data::inputs::Inputs;
use crate::tui::task::{Task, TaskProgress, take_if_finished};
use crate::tui::views::{ScreenId, Target};
use crate::tui::widgets::cursor::ListCursor;
use names::{LoggedNames, Names};
use std::sync::{Arc, Weak};
use suggestion::Suggestion;

const MAX_VISIBLE_RESULTS: usize = 8;
/// What a name leaves for the borders, the gaps, and the start of its description.
const WIDTH_BESIDE_NAME: usize = 20;

/// What a line does if it is run as it was typed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LineMeaning {
    noun: &'static str,
    about: &'static str,
    /// Whether it keeps this meaning even if an object has that name.
    is_reserved: bool,
}

impl LineMeaning {
    pub(crate) fn new(noun: &'static str, about: &'static str, is_reserved: bool) -> Self {
        Self { noun, about, is_reserved }
    }
}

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
    /// What was typed, and what it does by itself.
    line: String,
    line_meaning: Option<LineMeaning>,
    needs_search: bool,
    task: Option<Task<Vec<Suggestion>>>,
    /// Enter opens the selected one, which is the first unless the user has moved.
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
    pub(crate) fn start(&mut self, text: &str, line_meaning: Option<LineMeaning>) {
        let text = text.trim();
        let is_plain_command =
            line_meaning.is_some_and(|it| it.is_reserved) && text.contains(['/', '@', ' ']);
        let mut earlier_results = std::mem::take(&mut self.results);
        earlier_results.retain(|result| result.target.is_some());
        if text.is_empty() || is_plain_command {
            self.cancel();
            earlier_results.clear();
        } else {
            text.clone_into(&mut self.text);
            self.needs_search = true;
        }

        text.clone_into(&mut self.line);
        self.line_meaning = line_meaning;
        self.result_cursor = ListCursor::default();
        self.has_user_selection = false;
        // They stay until the new ones are found, so that the menu does not flicker.
        self.set_results(earlier_results);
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
        let is_reserved = self.line_meaning.is_some_and(|meaning| meaning.is_reserved);
        let is_named = !self.is_matching() && self.results.first().is_some_and(|it| it.is_exact);
        self.is_busy() && !is_reserved && !is_named && !self.has_user_selection
    }

    /// Where the selected row leads. None if the line is to be run as it was typed.
    pub(crate) fn selected_target(&self) -> Option<Target> {
        self.results.get(self.result_cursor.cursor())?.target.clone()
    }

    /// Selects another result. Returns whether there is a choice.
    pub(crate) fn try_move_selection(&mut self, by: isize) -> bool {
        if self.results.iter().all(|result| result.target.is_none()) {
            return false;
        }

        self.result_cursor.step(by);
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
            let is_only_name = self.line_meaning.is_none();
            self.task = ctx.spawn(move |ctx, progress| {
                suggest(&text, is_only_name, &current, &logged, ctx, progress)
            });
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
    fn set_results(&mut self, mut results: Vec<Suggestion>) {
        if let Some(LineMeaning { noun, about, is_reserved }) = self.line_meaning {
            // `User:bill` is a valid page, but more likely the start of `User:billing`.
            let is_qualified = self.line.contains(':');
            let better = results.iter().take_while(|result| {
                result.is_exact || (is_qualified && result.name.starts_with(&self.line))
            });
            let better_count = better.count();
            let name = self.line.clone();
            let row =
                Suggestion { noun, name, about: about.to_owned(), target: None, is_exact: false };
            results.insert(if is_reserved { 0 } else { better_count }, row);
        }

        let mut line = None;
        if self.has_user_selection {
            let selected = self.selected_target();
            line = results.iter().position(|result| result.target == selected);
        }

        self.results = results;
        self.result_cursor.resize(self.results.len(), MAX_VISIBLE_RESULTS);
        self.result_cursor.select(line.unwrap_or(0));
    }

    /// The visible results as escaped name and description, and the selected index.
    pub(crate) fn visible_results(&self, width: usize) -> (Vec<(String, String)>, Option<usize>) {
        let top = self.result_cursor.top();
        let visible = self.results.iter().skip(top).take(MAX_VISIBLE_RESULTS);
        let noun_width = visible.clone().map(|result| result.noun.len()).max().unwrap_or(0);
        let names: Vec<_> = visible.clone().map(|result| escape(&result.name)).collect();
        let names: Vec<&str> = names.iter().map(|name| &**name).collect();
        let widest = names.iter().map(|name| display_width(name)).max().unwrap_or(0);
        let name_width = widest.min(width.saturating_sub(noun_width + WIDTH_BESIDE_NAME));
        let names = truncate_distinctly(&names, name_width);
        // A long name pushes only its own description aside.
        let padded_width = name_width.min(width / 2);

        let mut lines = Vec::new();
        for (Suggestion { noun, about, .. }, name) in visible.zip(names) {
            let name = format!("{noun:noun_width$}  {}", PadRight(&name, padded_width));
            lines.push((name, escape(about).into_owned()));
        }
        if let Some(task) = &self.logged_names.task {
            let note = format!("searching the log for deleted objects, {}%", task.percent());
            lines.push(("…".to_owned(), note));
        }
        // Until the results are those of this text, none of them is what Enter opens.
        let is_decided = !self.results.is_empty() && !self.is_undecided();
        (lines, is_decided.then(|| self.result_cursor.cursor().saturating_sub(top)))
    }
}

/// All results for a text, the best one first. `is_only_name` says that it is no command, time or
/// path. None if canceled.
fn suggest(
    text: &str,
    is_only_name: bool,
    current: &Names,
    logged: &LoggedNames,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Vec<Suggestion>> {
    let mut results = Vec::new();
    // The full name of a view has the row of the line itself.
    for entry in ScreenId::entries_with_prefix(text).filter(|it| it.name.len() > text.len()) {
        let name = entry.name.to_lowercase();
        results.push(Suggestion::new("view", &name, entry.about, Target::Screen(entry.id)));
    }

    if let Ok(offset) = text.trim_prefix("offset ").trim_start().parse() {
        results.extend(Suggestion::for_record(Offset(offset), ctx));
    }
    let matches = matching::find_matches(text, current, logged, ctx, progress)?;
    for found in &matches {
        results.push(Suggestion::from_match(found, &matches, ctx));
    }
    let problems = ctx.diagnosis.iter().flat_map(|diagnosis| &diagnosis.problems);
    for (index, problem) in problems.enumerate() {
        if problem.code.starts_with(text) {
            let target = Target::Problem(index);
            results.push(Suggestion::new("problem", problem.code, &problem.message, target));
        }
    }

    results.sort_by_key(|result| !result.is_exact);
    if is_only_name
        && results.first().is_none_or(|best| !best.is_exact)
        && let Some(named) = Suggestion::for_object_name(text, logged, ctx)
    {
        results.insert(0, named);
    }

    // A near match must not pass for a topic whose name is not in these files.
    let may_be_topic = is_only_name && results.len() == matches.len() && is_legal_topic_name(text);
    if !logged.nameless_deletions.is_empty()
        && may_be_topic
        && matches.first().is_none_or(|best| best.may_hide_topic_named(text, ctx))
    {
        let target = Target::Page(Subject::Topic(text.into()));
        results.insert(0, Suggestion::new("topic", text, "not found; list the candidates", target));
    }
    Some(results)
}
