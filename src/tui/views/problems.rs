//! The problems, a line each. The details have their consequences, fixes and objects.

use super::listing::{ListRow, ListView, Listing, RowSource};
use super::{View, split_args};
use crate::base::problem::Severity;
use crate::base::text::counted;
use crate::tui::data::context::Context;
use crate::tui::keys::Command;
use crate::tui::task::TaskProgress;
use crate::tui::theme;
use crate::tui::widgets::grid::Column;

#[derive(Debug)]
struct Problems {
    with_codes: bool,
}

pub(super) fn open(with_codes: bool, context: &Context) -> Box<dyn View> {
    ListView::open(Problems { with_codes }, context)
}

impl RowSource for Problems {
    fn title(&self) -> String {
        "Problems".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        let code = self.with_codes.then(|| Column::text(""));
        std::iter::once(Column::subject("")).chain(code).collect()
    }

    fn commands(&self) -> &'static [Command] {
        if self.with_codes { &[Command::ToggleAll] } else { &[] }
    }

    fn load(&self, context: &Context, all: bool, _: &TaskProgress) -> Option<Listing> {
        let Some(health) = &context.health else {
            return Some(Listing::new(Vec::new(), "checking …").with_summary(""));
        };
        let (notes, serious) =
            (health.count(Severity::Info), health.count(Severity::Error) + health.count(Severity::Warning));
        // With nothing worse to show, the tab has room for the notes.
        let all = all || self.with_codes && serious == 0;
        let shown = health.problems.iter().filter(|problem| all || problem.severity > Severity::Info);
        let rows = shown.map(|problem| {
            let row = ListRow::new(problem.severity.into(), [&problem.message, problem.code]).styled(1, theme::DIM);
            row.with_details(problem.code, problem.details.clone(), None)
        });
        let hint = if all { "" } else { " (a shows them)" };
        let summary = match counted(notes, "note", "notes") {
            notes_text if self.with_codes && notes > 0 => format!("{serious}, and {notes_text}{hint}"),
            _ => serious.to_string(),
        };
        Some(Listing::new(rows.collect(), "No problem found.").with_summary(summary))
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        split_args("audit")
    }
}
