//! What changed between two states, in the lines of `kraftlens diff`. The details have the fields
//! and the risks.

use super::list_view::{
    Collector, Fed, ListOrTable, ListRow, ListRows, ListView, Listing, QueryTable, RowKind,
};
use super::{View, split_args};
use crate::answers::diff::{DiffQuestion, Gate, Sources};
use crate::base::ids::Offset;
use crate::base::messages::MessageQueue;
use crate::base::problem;
use crate::base::text::{Thousands, counted, escape, truncate_start};
use crate::diff::{ChangeRows, Comparison, RiskLevel, Selection, SummaryRow, is_reversed};
use crate::evidence::{CopyCache, LogOpener};
use crate::image::{Needs, Progress as _, State, StepSize};
use crate::log::{BaseSnapshot, FileGroups, LogOptions};
use crate::render::time_axis::short_time;
use crate::render::{self, Page, Tone, action_mark, field_rows};
use crate::source::Storage;
use crate::tui::data::context::Context;
use crate::tui::data::event_history::EventHistory;
use crate::tui::data::log_position::{LogPosition, MarkedState};
use crate::tui::keymap::Command;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};

const MAX_LISTED_CHANGES: usize = 10_000;
const NO_EARLIER_STATE: &str = "No earlier state here. Try :diff FILE.";

/// Which two states are compared.
pub(crate) enum DiffSource {
    /// The mark and the state on the screen. Without a mark, the two snapshots that were opened, or
    /// else the states around the last event that changed anything.
    MarkOrLastEvent,
    Offsets(Offset, Offset),
    /// Another path and the state on the screen.
    OtherPath(PathBuf),
}

pub(crate) fn open(source: DiffSource) -> Box<dyn View> {
    let columns = vec![
        Column::name("object"),
        Column::text("risk").with_status_color(),
        Column::wrapped("change"),
    ];
    let source = Arc::new(CachedSource { source, last: Mutex::default() });
    let of_list = source.clone();
    let commands = &[Command::ToggleShowAll, Command::Sort];
    let list =
        ListView::open("Changes", columns, commands, move |ctx, shows_all, progress| match of_list
            .states(ctx, progress)
        {
            Ok(states) => states?.list_changes(ctx, shows_all, progress),
            Err(reason) => Some(Listing::new(Vec::new(), reason).with_summary("")),
        });

    let fields = RowKind {
        title: "Changed fields",
        schema: ChangeRows::SCHEMA,
        shown: &["object", "risk", "field", "before", "after"],
        totals: &["risk"],
        feed: Box::new(move |ctx, collector, progress| match source.states(ctx, progress) {
            Ok(states) => states?.push_rows(ctx, collector).map(Ok),
            Err(reason) => Some(Err(reason)),
        }),
    };
    ListOrTable::with_queries(
        list.accepting_unknowns(),
        QueryTable::new(vec![fields], "risk = high"),
    )
}

#[derive(Clone)]
struct ComparedStates {
    old: Arc<State>,
    new: Arc<State>,
    /// Follows the number of changes in the title.
    description: String,
    command_line: Vec<String>,
}

/// Keeps the two states, so that they are not read again for each key of a condition.
struct CachedSource {
    source: DiffSource,
    last: Mutex<Option<CachedStates>>,
}

struct CachedStates {
    /// What the screen showed, and where the mark was.
    shown: Weak<State>,
    mark: Option<Offset>,
    states: ComparedStates,
}

impl CachedSource {
    /// None if canceled. The error says why there is nothing to compare.
    fn states(
        &self,
        ctx: &Context,
        progress: &TaskProgress,
    ) -> Result<Option<ComparedStates>, String> {
        let shown = Arc::downgrade(&ctx.state);
        let mark = ctx.mark.as_ref().map(|mark| mark.log_position.offset);
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        last.take_if(|last| !last.shown.ptr_eq(&shown) || last.mark != mark);
        if last.is_none() {
            let states = self.source.read_states(ctx, progress)?;
            *last = states.map(|states| CachedStates { shown, mark, states });
        }
        Ok(last.as_ref().map(|last| last.states.clone()))
    }
}

impl DiffSource {
    fn read_states(
        &self,
        ctx: &Context,
        progress: &TaskProgress,
    ) -> Result<Option<ComparedStates>, String> {
        match (self, &ctx.mark) {
            (Self::OtherPath(path), _) => ComparedStates::of_path(path, ctx).map(Some),
            (Self::Offsets(from, to), _) => ComparedStates::of_offsets(*from, *to, ctx, progress),
            (Self::MarkOrLastEvent, Some(mark)) => Ok(Some(ComparedStates::of_mark(mark, ctx))),
            (Self::MarkOrLastEvent, None) => match two_snapshots(ctx) {
                Some(paths) => ComparedStates::of_snapshots(paths, ctx).map(Some),
                None => states_around_last_change(ctx, progress),
            },
        }
    }
}

/// The files that were opened, if they are two snapshots and the later one is shown.
fn two_snapshots(ctx: &Context) -> Option<[&Path; 2]> {
    let [first, second] = ctx.input.paths.as_slice() else { return None };
    let has_no_log = ctx.state.image().log().segments().is_empty();
    let are_files = Storage::Disk.is_file(first) && Storage::Disk.is_file(second);
    let applies = has_no_log && ctx.log_position.is_end && are_files;
    applies.then_some([first.as_path(), second.as_path()])
}

/// Events such as an election may leave the state as it was, and are passed over.
fn states_around_last_change(
    ctx: &Context,
    progress: &TaskProgress,
) -> Result<Option<ComparedStates>, String> {
    let Some(history) = EventHistory::get_or_load(ctx, progress) else { return Ok(None) };
    let position = ctx.log_position.offset;
    for event in history.steps.iter().rev().filter(|event| event.start.offset <= position) {
        let from = event.start.offset.plus(-1);
        let to = event.last_offset.min(position);
        let Some(mut states) = ComparedStates::of_offsets(from, to, ctx, progress)? else {
            return Ok(None);
        };

        let time = short_time(event.start.time, ctx.time_with_obvious_date());
        states.description = if position < event.last_offset {
            format!("since {time}, part of an event: {}", history.step_title(event))
        } else {
            format!("at {time}, the last event: {}", history.step_title(event))
        };
        if states.differ(ctx) {
            return Ok(Some(states));
        }
    }

    let has_earlier_state = history.log_range.is_some_and(|(first, _)| first.offset < position);
    if has_earlier_state {
        Err("No earlier event in this log changed the state. Try :diff FILE.".to_owned())
    } else {
        Err(NO_EARLIER_STATE.to_owned())
    }
}

/// None if canceled.
fn read_state_at(
    offset: Offset,
    ctx: &Context,
    progress: &TaskProgress,
) -> Result<Option<MarkedState>, String> {
    let shared = ctx.input.timeline.as_ref();
    let mut timeline = shared.and_then(|timeline| timeline.lock().ok()).ok_or(NO_EARLIER_STATE)?;
    let first = timeline.available_ranges().first().map_or(offset, |range| range.first);
    let point = timeline.state_at(offset.max(first), StepSize::Record, progress);
    point.map(|point| point.map(MarkedState::from_point)).map_err(|error| error.to_string())
}

/// The last state at a path, as `kraftlens diff` reads it.
fn read_state(path: &Path, ctx: &Context) -> Result<Arc<State>, String> {
    let mut options = LogOptions { at: None, follow: false, ..ctx.input.options.log.clone() };
    options.internal.file_groups = Arc::new(FileGroups::new(&[path.to_owned()]));
    let opener = LogOpener {
        options,
        needs: Needs::Everything,
        several_inputs: &[],
        always_names_copy: false,
        cache: &CopyCache::default(),
        notes: &MessageQueue::default(),
    };
    let log = opener.open(path, BaseSnapshot::Newest).map_err(|error| error.to_string())?;
    Ok(Arc::new(State::read(log)))
}

fn short_path(path: &Path) -> String {
    truncate_start(&path.to_string_lossy(), 36)
}

impl ComparedStates {
    fn of_moments(old: MarkedState, new: MarkedState, ctx: &Context) -> Self {
        let describe = |position: &LogPosition| match position.time {
            Some(time) => short_time(time, ctx.time_with_obvious_date()),
            None => format!("offset {}", position.offset),
        };
        let from = &old.log_position;
        let to = &new.log_position;
        let description = format!("from {} to {}", describe(from), describe(to));
        let command_line = split_args(&format!("diff --from {} --to {}", from.offset, to.offset));
        Self { old: old.state, new: new.state, description, command_line }
    }

    /// None if canceled.
    fn of_offsets(
        from: Offset,
        to: Offset,
        ctx: &Context,
        progress: &TaskProgress,
    ) -> Result<Option<Self>, String> {
        let old = read_state_at(from, ctx, progress)?;
        let new = read_state_at(to, ctx, progress)?;
        Ok(old.zip(new).map(|(old, new)| Self::of_moments(old, new, ctx)))
    }

    fn of_mark(mark: &MarkedState, ctx: &Context) -> Self {
        let current =
            MarkedState { state: ctx.state.clone(), log_position: ctx.log_position.clone() };
        // Whichever was marked, time runs forward.
        if mark.log_position.offset > current.log_position.offset {
            Self::of_moments(current, mark.clone(), ctx)
        } else {
            Self::of_moments(mark.clone(), current, ctx)
        }
    }

    fn of_path(path: &Path, ctx: &Context) -> Result<Self, String> {
        let other = read_state(path, ctx)?;
        let shown = ctx.state.clone();
        let operand = problem::Command::text_argument(path);
        let offset = ctx.log_position.offset;

        // Whichever was opened first, time runs forward.
        if is_reversed(&other, &shown) {
            let mut command_line = split_args(&format!("diff --from {offset}"));
            command_line.push(operand);
            let description = format!("from this one (old) to {} (new)", short_path(path));
            return Ok(Self { old: shown, new: other, description, command_line });
        }

        let mut command_line = vec!["diff".to_owned(), operand];
        if !ctx.log_position.is_end {
            command_line.extend(split_args(&format!("--to {offset}")));
        }
        let description = format!("from {} (old) to this one (new)", short_path(path));
        Ok(Self { old: other, new: shown, description, command_line })
    }

    fn of_snapshots(paths: [&Path; 2], ctx: &Context) -> Result<Self, String> {
        let mut files =
            [(paths[0], read_state(paths[0], ctx)?), (paths[1], read_state(paths[1], ctx)?)];
        files.sort_by_key(|(_, state)| state.image().provenance().time);
        let [(old_path, old), (new_path, new)] = files;

        // The browser adds the files that it has open: both, or the one that is shown.
        let mut command_line = vec!["diff".to_owned()];
        if !ctx.input.copies_if_several.is_empty() {
            command_line.push(problem::Command::text_argument(old_path));
        }
        let name = |path: &Path| short_path(path.file_name().map_or(path, Path::new));
        let description = format!("from {} to {}", name(old_path), name(new_path));
        Ok(Self { old, new, description, command_line })
    }

    fn compare<'a>(&'a self, selection: &'a Selection, ctx: &'a Context) -> Comparison<'a> {
        Comparison::new(&self.old, &self.new, selection)
            .with_server_properties(&ctx.input.server_properties)
    }

    fn differ(&self, ctx: &Context) -> bool {
        let selection = Selection::default();
        let first_change = self.compare(&selection, ctx).run(&mut |_| Err(()));
        !first_change.is_ok_and(|totals| totals.unrated.is_empty())
    }

    /// None if canceled.
    fn push_rows(&self, ctx: &Context, collector: &mut Collector<'_>) -> Option<Fed> {
        let selection = Selection::default();
        let comparison = self.compare(&selection, ctx);
        let reveal = ctx.tree().reveals_secrets();
        let mut push = |rows: ChangeRows<'_>| {
            rows.iter().try_for_each(|row| {
                collector.push(&row, || {
                    let line = comparison.row(rows.change().clone(), reveal);
                    move |cells| with_details(cells, &line, reveal)
                })
            })
        };

        let totals = comparison.run(&mut |change| {
            push(ChangeRows::new(&change, reveal).counted_in(&comparison)).ok_or(())
        });
        for unrated in &totals.ok()?.unrated {
            push(ChangeRows::unrated(unrated, reveal))?;
        }
        let may_lack_rows = ask(&comparison, |question| question.may_lack_changes());
        Some(Fed { command_line: self.command_line.clone(), may_lack_rows })
    }

    /// None if canceled.
    fn list_changes(
        &self,
        ctx: &Context,
        shows_all: bool,
        progress: &TaskProgress,
    ) -> Option<Listing> {
        let selection = Selection::default();
        let reveal = ctx.tree().reveals_secrets();
        let comparison = self.compare(&selection, ctx);
        ask(&comparison, |question| {
            // With `all`, and so for a filter, no object hides in a group.
            let (answer, lines) = if shows_all {
                (question.answer(), list_each_change(question, reveal, progress)?)
            } else {
                question.summarize(reveal, &|| progress.advance(0))?
            };

            let mut count = Thousands(answer.totals.changes).to_string();
            if lines.len() > MAX_LISTED_CHANGES {
                count += " (not all listed)";
            }
            if !question.has_complete_states() {
                count += " (incomplete because of damage)";
            }
            let headline = answer.verdict.headline().text();
            let mut listing = if lines.is_empty() {
                Listing::new(Vec::new(), headline)
            } else {
                let legend = escape(&headline).into_owned();
                Listing { legend, ..Listing::new(list_rows(lines, reveal), "") }
            };
            listing.command_line.clone_from(&self.command_line);
            Some(listing.with_summary(format!("{count} {}", self.description)))
        })
    }
}

/// One more than is listed, if there are more. None if canceled.
fn list_each_change(
    question: &DiffQuestion<'_, '_>,
    reveal: bool,
    progress: &TaskProgress,
) -> Option<Vec<SummaryRow>> {
    let mut lines = Vec::new();
    let _stopped_early = question.for_each_row(reveal, &mut |row| {
        lines.push(row);
        if lines.len() <= MAX_LISTED_CHANGES && progress.advance(0) { Ok(()) } else { Err(()) }
    });
    progress.advance(0).then_some(lines)
}

/// Reads the answer that `kraftlens diff` has without options.
fn ask<T>(comparison: &Comparison<'_>, read: impl FnOnce(&DiffQuestion<'_, '_>) -> T) -> T {
    read(&DiffQuestion::new(comparison, &Gate::any_change(), &Sources::default()))
}

fn list_rows(mut lines: Vec<SummaryRow>, reveal: bool) -> ListRows {
    lines.truncate(MAX_LISTED_CHANGES);
    ListRows::of_items(lines, move |line| {
        with_details(ListRow::new(Status::Plain, cells(line)), line, reveal)
    })
}

fn cells(line: &SummaryRow) -> [String; 3] {
    let (sign, _) = action_mark(line.action);
    [format!("{sign} {}", line.subject), line.risk_label().to_owned(), line.message.clone()]
}

fn with_details(row: ListRow, line: &SummaryRow, reveal: bool) -> ListRow {
    // Red means broken, which a risky change is not.
    let (status, tone) = match line.risk_level() {
        Some(RiskLevel::High) => (Status::Warning, Tone::Warning),
        _ => (Status::Plain, Tone::Heading),
    };
    let mut details = Page::default();
    details.line(&line.message, tone);
    for change in &line.sample_changes {
        let difference = &change.difference;
        let mut rows = vec![
            render::Row::new(difference.action.name(), difference.object_description())
                .with_link(difference.path()),
        ];
        rows.extend(change.risks.iter().map(|risk| {
            render::Row::new(format!("{} risk", risk.code.level().name()), risk.describe())
        }));
        rows.extend(field_rows(Some(&difference.id), &difference.fields, reveal));
        details.blank_line();
        details.rows(rows);
    }
    if line.count > line.sample_changes.len() as u64 {
        details.line(
            format!(
                "Press a in the list for all {}.",
                counted(Thousands(line.count), "object", "objects")
            ),
            Tone::Dim,
        );
    }

    let row = row.with_status(status).with_details(&line.subject, details, None);
    match line.sample_changes.as_slice() {
        [change] if line.count == 1 => row.with_history(vec![change.difference.selector_text()]),
        _ => row,
    }
}
