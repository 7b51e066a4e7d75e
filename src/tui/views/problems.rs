//! The problems, a line each. The details have their consequences, fixes and objects.

use super::list_view::{ListRow, ListView, Listing, MAX_ROWS};
use super::{Target, View};
use crate::base::problem::Severity;
use crate::base::text::counted;
use crate::tui::data::context::Context;
use crate::tui::data::diagnosis::list_affected_objects;
use crate::tui::keymap::Command;
use crate::tui::theme::{self, Status};
use crate::tui::widgets::grid::Column;

/// A list of this length has room for the notes.
const MAX_ROWS_TO_SHOW_NOTES: usize = 10;

/// The full list also has the codes, and the notes on request.
pub(super) fn open(shows_codes_and_notes: bool) -> Box<dyn View> {
    let columns = if shows_codes_and_notes {
        vec![Column::untruncated("problem"), Column::text("code")]
    } else {
        vec![Column::wrapped("problem")]
    };
    let columns = columns.into_iter().map(Column::with_hidden_title).collect();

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
    Listing::new(rows.collect(), "No problems found.").with_summary(summary)
}

/// All objects of the problem with this index, or the partitions of one of its consequences.
/// None while there is no diagnosis.
pub(crate) fn open_affected(
    index: usize,
    consequence: Option<usize>,
    ctx: &Context,
) -> Option<Box<dyn View>> {
    let code = ctx.diagnosis.as_ref()?.problems.get(index)?.code;
    let columns = vec![Column::untruncated("object"), Column::text("problem")];
    Some(ListView::open(code, columns, &[], move |ctx, _, progress| {
        let affected = list_affected_objects(code, consequence, MAX_ROWS, ctx, progress)?;
        let rows = affected.first_objects.into_iter().map(|object| {
            ListRow::new(Status::Plain, [object.name, object.description])
                .with_target(Target::PathOrSelector(object.tree_path))
        });
        let listing = Listing::new(rows.collect(), "Nothing has this problem at this moment.");
        Some(listing.with_total(affected.count).with_command_line("audit -v"))
    }))
}
