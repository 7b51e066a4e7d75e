//! The problems, a line each. The details have their consequences, fixes and objects.

use super::list_view::{ListRow, ListRows, ListView, Listing, MAX_ROWS};
use super::table::TableView;
use super::{Target, View};
use crate::answers::check::open_outages::OpenOutages;
use crate::base::problem::Severity;
use crate::base::text::{capitalize, counted};
use crate::image::Needs;
use crate::model::Kind;
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::data::diagnosis::list_affected_objects;
use crate::tui::data::liveness::describe_staleness;
use crate::tui::keymap::Command;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;

/// The overview's panel. Notes are folded into its last row.
pub(super) fn open() -> Box<dyn View> {
    let columns = vec![Column::wrapped("problem").with_hidden_title()];
    ListView::open_with_verdict(
        "Problems",
        columns,
        &[Command::ToggleShowAll],
        |ctx, shows_notes, _| Some(load(ctx, shows_notes).with_command_line("audit")),
    )
    .accepting_unknowns()
    .with_conditions_on(TableView::new(Kind::Problem))
}

fn load(ctx: &Context, shows_notes: bool) -> Listing {
    let Some(diagnosis) = &ctx.diagnosis else {
        return Listing::new(Vec::new(), "checking …").with_summary("");
    };

    if let Some(outages) = &diagnosis.open_outages {
        return list_outages(outages);
    }

    let mut rows = Vec::new();
    // No diagnosis of the files can see that they have stopped changing.
    if let Some((status, text)) = describe_staleness(ctx.silence, ctx) {
        rows.push(ListRow::new(status, [text]));
    }
    let serious = rows.len() + diagnosis.problems.len() - diagnosis.count(Severity::Info);

    for (index, problem) in diagnosis.problems.iter().enumerate() {
        if shows_notes || problem.severity > Severity::Info {
            let items = vec![
                CopyItem::new("message", &problem.message),
                CopyItem::new("code", problem.code),
            ];
            let mut row = ListRow::new(problem.severity.into(), [&problem.message])
                .with_copy_items(items)
                .with_search_texts(problem.evidence.clone())
                .with_details(problem.code, problem.details.clone(), None);
            row.problem_index = Some(index);
            rows.push(row);
        }
    }
    for operation in &diagnosis.operations {
        rows.push(ListRow::new(Status::Plain, [&format!("In progress: {operation}")]));
    }
    let notes = diagnosis.count(Severity::Info);
    if !shows_notes && notes > 0 {
        rows.push(ListRow::hint(&format!("▸ {}", counted(notes, "note", "notes"))));
    }

    Listing::new(rows, "No problems found.").with_count(serious)
}

fn list_outages(outages: &OpenOutages) -> Listing {
    let mut rows = Vec::new();
    for (interval, row) in outages.history.intervals.iter().zip(outages.rows()) {
        let status = interval.severity().map_or(Status::Plain, Status::from);
        let text = format!("{}, {}", capitalize(&row.text), row.label);
        rows.push(
            ListRow::new(status, [text]).with_target(Target::TimelineEvent(interval.start.offset)),
        );
    }
    Listing::new(rows, "The records show no outage at this time.").with_summary("outages only")
}

/// All objects of the problem with this index, or the partitions of one of its consequences.
/// None while there is no diagnosis.
pub(crate) fn open_affected(
    index: usize,
    consequence: Option<usize>,
    ctx: &Context,
) -> Option<Box<dyn View>> {
    let code = ctx.diagnosis.as_ref()?.problems.get(index)?.code;
    let columns = vec![Column::name("object"), Column::text("problem")];
    Some(
        ListView::open(code, columns, &[], move |ctx, _, progress| {
            let affected = list_affected_objects(code, consequence, MAX_ROWS, ctx, progress)?;
            let rows = ListRows::of_items(affected.listed, |object| {
                ListRow::new(Status::Plain, [&object.name, &object.description])
                    .with_target(Target::PathOrSelector(object.tree_path.clone()))
            });
            let listing = Listing::new(rows, "Nothing has this problem at this moment.");
            Some(listing.with_total(affected.count).with_command_line("audit -v"))
        })
        .needing(Needs::Health),
    )
}
