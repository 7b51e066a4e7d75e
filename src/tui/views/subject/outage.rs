//! The partitions that stopping a broker would harm, the worst first.

use crate::image::Needs;
use crate::model::Id;
use crate::predict::outage::Impact;
use crate::render::pages::whatif::partition_row;
use crate::render::subject::simulate_stop;
use crate::tui::data::context::Context;
use crate::tui::data::diagnosis::DiagnosisSummary;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::views::list_view::{ListRow, ListView, Listing, MAX_ROWS};
use crate::tui::views::{Target, View};
use crate::tui::widgets::grid::Column;

pub(crate) fn open(broker: i32) -> Box<dyn View> {
    let columns = vec![Column::name("partition"), Column::text("effect").with_status_color()];
    ListView::open(&format!("Without broker {broker}"), columns, &[], move |ctx, _, progress| {
        Some(load(broker, ctx, progress)?.with_command_line(&format!("whatif {broker}")))
    })
    .needing(Needs::Health)
}

fn load(broker: i32, ctx: &Context, progress: &TaskProgress) -> Option<Listing> {
    let diagnosis = DiagnosisSummary::get_or_diagnose(ctx, progress)?;
    let Some(outage) =
        simulate_stop(broker, &ctx.state, &diagnosis.stop_predictions.as_ref()?.premises)
    else {
        return Some(Listing::new(Vec::new(), "The broker is not registered at this moment."));
    };

    let mut rows = Vec::new();
    for affected in outage.affected_partitions.iter().take(MAX_ROWS) {
        progress.continue_unless_canceled()?;
        let status = match affected.impact {
            Impact::UnderMinIsr => Status::Warning,
            _ => Status::Error,
        };
        let id = Id::Partition(affected.topic.id(), affected.partition.id());
        let target = Target::Node(ctx.tree().node_for_object(id));
        let row = partition_row(&outage, affected);
        rows.push(ListRow::new(status, [row.label, row.text]).with_target(target));
    }

    let total = outage.affected_partitions.len() as u64;
    Some(Listing::new(rows, "No partitions would be affected.").with_total(total))
}
