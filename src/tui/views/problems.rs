//! The problems, a line each. The details have their consequences, fixes and objects.

use super::View;
use super::listing::{ListRow, ListView, Listing};
use crate::base::problem::Severity;
use crate::base::text::counted;
use crate::tui::data::context::Context;
use crate::tui::keys::Command;

use crate::tui::theme;
use crate::tui::widgets::grid::Column;

/// The full list also has the codes, and the notes on request.
pub(super) fn open(is_full: bool) -> Box<dyn View> {
    let columns = std::iter::once(Column::subject("")).chain(is_full.then(|| Column::text(""))).collect();
    let commands: &[Command] = if is_full { &[Command::ToggleAll] } else { &[] };
    ListView::open("Problems", columns, commands, move |ctx, all, _| {
        Some(load(ctx, is_full, all).with_command("audit"))
    })
}

fn load(ctx: &Context, is_full: bool, all: bool) -> Listing {
    let Some(health) = &ctx.health else {
        return Listing::new(Vec::new(), "checking …").with_summary("");
    };
    let (notes, serious) =
        (health.count(Severity::Info), health.count(Severity::Error) + health.count(Severity::Warning));
    // With nothing worse to show, the tab has room for the notes.
    let all = all || is_full && serious == 0;
    let shown = health.problems.iter().filter(|problem| all || problem.severity > Severity::Info);
    let rows = shown.map(|problem| {
        let row = ListRow::new(problem.severity.into(), [&problem.message, problem.code]).styled(1, theme::DIM);
        row.with_details(problem.code, problem.details.clone(), None)
    });
    let hint = if all { "" } else { " (a shows them)" };
    let summary = match counted(notes, "note", "notes") {
        notes_text if is_full && notes > 0 => format!("{serious}, and {notes_text}{hint}"),
        _ => serious.to_string(),
    };
    Listing::new(rows.collect(), "No problem found.").with_summary(summary)
}
