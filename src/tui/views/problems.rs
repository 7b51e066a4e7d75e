//! The problems, a line each. The details have their consequences, fixes and objects.

use super::View;
use super::list_view::{ListRow, ListView, Listing};
use crate::base::problem::Severity;
use crate::base::text::counted;
use crate::tui::data::context::Context;
use crate::tui::keymap::Command;
use crate::tui::theme;
use crate::tui::widgets::grid::Column;

/// A list of this length has room for the notes.
const MAX_ROWS_TO_SHOW_NOTES: usize = 10;

/// The full list also has the codes, and the notes on request.
pub(super) fn open(shows_codes_and_notes: bool) -> Box<dyn View> {
    let mut columns = vec![Column::untruncated("")];
    if shows_codes_and_notes {
        columns.push(Column::text(""));
    }

    let commands: &[Command] = if shows_codes_and_notes { &[Command::ToggleShowAll] } else { &[] };
    ListView::open("Problems", columns, commands, move |ctx, expands_notes, _| {
        Some(load(ctx, shows_codes_and_notes, expands_notes).with_command_line("audit"))
    })
}

fn load(ctx: &Context, shows_codes_and_notes: bool, expands_notes: bool) -> Listing {
    let Some(diagnosis) = &ctx.diagnosis else {
        return Listing::new(Vec::new(), "checking …").with_summary("");
    };
    let notes = diagnosis.count(Severity::Info);
    let serious = diagnosis.count(Severity::Error) + diagnosis.count(Severity::Warning);
    let expands_notes = expands_notes
        || shows_codes_and_notes && (serious == 0 || serious + notes <= MAX_ROWS_TO_SHOW_NOTES);
    let shown = diagnosis
        .problems
        .iter()
        .filter(|problem| expands_notes || problem.severity > Severity::Info);
    let rows = shown.map(|problem| {
        let row = ListRow::new(problem.severity.into(), [&problem.message, problem.code])
            .with_cell_style(1, theme::DIM);
        row.with_details(problem.code, problem.details.clone(), None)
    });
    let hint = if expands_notes { "" } else { " (a shows them)" };
    let summary = match counted(notes, "note", "notes") {
        notes_text if shows_codes_and_notes && notes > 0 => {
            format!("{serious}, and {notes_text}{hint}")
        }
        _ => serious.to_string(),
    };
    Listing::new(rows.collect(), "No problem found.").with_summary(summary)
}
