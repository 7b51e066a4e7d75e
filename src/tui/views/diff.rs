//! What changed between two states, in the lines of `kraftlens diff`. The details have the fields
//! and the risks.

use super::list_view::{ListRow, ListView, Listing};
use super::{View, split_args};
use crate::base::ids::Offset;
use crate::base::text::{Thousands, counted, truncate_start};
use crate::diff::{Comparison, RiskLevel, Selection, SummaryRow};
use crate::image::{Progress as _, State, StepSize, Timeline};
use crate::render::time_axis::short_time;
use crate::render::{self, Page, Tone, action_mark, field_rows};
use crate::tui::data::context::Context;
use crate::tui::data::log_position::{LogPosition, MarkedState};
use crate::tui::keymap::Command;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;
use std::path::PathBuf;
use std::sync::Arc;

const MAX_LISTED_CHANGES: usize = 10_000;

/// Which two states are compared.
pub(crate) enum DiffSource {
    /// The mark and the state on the screen; without a mark, the state before the last change.
    MarkOrLastBatch,
    Offsets(Offset, Offset),
    /// Another path, as the old side, and the state on the screen.
    OtherPath(PathBuf),
}

pub(crate) fn open(source: DiffSource) -> Box<dyn View> {
    let columns = vec![
        Column::name("object"),
        Column::text("risk").with_status_color(),
        Column::wrapped("change"),
    ];
    ListView::open(
        "Changes",
        columns,
        &[Command::ToggleShowAll],
        move |ctx, shows_all, progress| {
            Some(Listing {
                command_line: source.command_line(ctx),
                ..source.load(ctx, shows_all, progress)?
            })
        },
    )
}

/// The old and the new state, and a description of both.
type ComparedStates = (Arc<State>, Arc<State>, String);

impl DiffSource {
    /// None if canceled.
    fn read_states(
        &self,
        ctx: &Context,
        progress: &TaskProgress,
    ) -> Result<Option<ComparedStates>, String> {
        let current =
            MarkedState { state: ctx.state.clone(), log_position: ctx.log_position.clone() };
        let shared = ctx.input.timeline.as_ref();
        let timeline = || {
            shared
                .and_then(|timeline| timeline.lock().ok())
                .ok_or("there is no log with earlier states")
        };
        let visit = |offset: Offset| {
            let mut timeline = timeline()?;
            let first = timeline.available_ranges().first().map_or(offset, |range| range.first);
            let point = timeline.state_at(offset.max(first), StepSize::Record, progress);
            point.map(|point| point.map(MarkedState::from_point)).map_err(|error| error.to_string())
        };
        let (old, new) = match (self, &ctx.mark) {
            (Self::OtherPath(path), _) => {
                let (_, point) = Timeline::open(path, ctx.input.options.log.clone(), progress)
                    .map_err(|error| error.to_string())?;
                let title = format!(
                    "from {} (old) to this one (new)",
                    truncate_start(&path.to_string_lossy(), 36)
                );
                return Ok(Some((Arc::new(point.state), current.state, title)));
            }
            (Self::Offsets(from, to), _) => (visit(*from)?, visit(*to)?),
            // Whichever was marked, time runs forward.
            (Self::MarkOrLastBatch, Some(mark))
                if mark.log_position.offset > current.log_position.offset =>
            {
                (Some(current), Some(mark.clone()))
            }
            (Self::MarkOrLastBatch, Some(mark)) => (Some(mark.clone()), Some(current)),
            (Self::MarkOrLastBatch, None) => {
                let before =
                    timeline()?.step(current.log_position.offset, StepSize::Batch, false, progress);
                (visit(before.unwrap_or(current.log_position.offset))?, Some(current))
            }
        };
        let describe_position = |position: &LogPosition| {
            position.time.map_or(format!("offset {}", position.offset), |time| {
                short_time(time, ctx.time_with_obvious_date())
            })
        };
        let Some((old, new)) = old.zip(new) else { return Ok(None) };
        let [from, to] = [&old.log_position, &new.log_position].map(describe_position);
        Ok(Some((old.state, new.state, format!("from {from} to {to}"))))
    }

    fn load(&self, ctx: &Context, shows_all: bool, progress: &TaskProgress) -> Option<Listing> {
        let (before, after, description) = match self.read_states(ctx, progress) {
            Ok(states) => states?,
            Err(reason) => return Some(Listing::new(Vec::new(), reason).with_summary("")),
        };
        let selection = Selection::default();
        let reveal = ctx.tree().reveals_secrets();
        let comparison = Comparison::new(&before, &after, &selection);
        // With `all`, and so for a filter, no object hides in a group.
        let (lines, totals) = if shows_all {
            let mut lines = Vec::new();
            let totals = comparison.run(&mut |change| {
                if lines.len() < MAX_LISTED_CHANGES {
                    lines.push(comparison.row(change, reveal));
                }
                progress.advance(0).then_some(()).ok_or(())
            });
            (lines, totals.ok()?)
        } else {
            comparison.summary(reveal, &|| progress.advance(0))?
        };
        let is_damaged = before.damage().chain(after.damage()).next().is_some();
        let notes = [
            (lines.len() >= MAX_LISTED_CHANGES, ", not all listed,"),
            (is_damaged, ", incomplete because of damage,"),
        ];
        let notes: String =
            notes.iter().filter(|(applies, _)| *applies).map(|(_, note)| *note).collect();
        let rows = lines.iter().take(MAX_LISTED_CHANGES).map(|line| to_row(line, reveal)).collect();
        let empty = if is_damaged {
            "No differences were found in what could be read."
        } else {
            "No differences."
        };
        Some(
            Listing::new(rows, empty)
                .with_summary(format!("{}{notes} {description}", Thousands(totals.changes))),
        )
    }

    fn command_line(&self, ctx: &Context) -> Vec<String> {
        let position = ctx.log_position.offset;
        let (from, to) = match (self, &ctx.mark) {
            (Self::OtherPath(path), _) => {
                let to = if ctx.log_position.is_end {
                    Vec::new()
                } else {
                    split_args(&format!("--to {position}"))
                };
                return [vec!["diff".to_owned(), path.to_string_lossy().into_owned()], to].concat();
            }
            (Self::Offsets(from, to), _) => (*from, *to),
            (Self::MarkOrLastBatch, Some(mark)) => (mark.log_position.offset, position),
            (Self::MarkOrLastBatch, None) => {
                let batch = ctx.state.image().log().trusted_batch_at(position);
                (batch.map_or(position, |batch| batch.header.base_offset).plus(-1), position)
            }
        };
        split_args(&format!("diff --from {} --to {}", from.min(to), from.max(to)))
    }
}

fn to_row(line: &SummaryRow, reveal: bool) -> ListRow {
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
            render::Row::new(format!("{} risk", risk.code.level().name()), &risk.reason)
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
    let (sign, _) = action_mark(line.action);
    let risk = line.risk_level().map_or("", |level| level.name());
    let row =
        ListRow::new(status, [format!("{sign} {}", line.subject).as_str(), risk, &line.message]);
    row.with_details(&line.subject, details, None)
}
