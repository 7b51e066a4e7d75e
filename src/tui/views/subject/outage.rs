//! The partitions that stopping a broker would harm, the worst first.

use crate::answers::maintenance::outage_rows::partition_row;
use crate::image::Needs;
use crate::model::Id;
use crate::predict::outage::{Impact, Outage};
use crate::render::subject::simulate_stop;
use crate::tui::data::context::Context;
use crate::tui::data::diagnosis::DiagnosisSummary;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::views::list_view::{ListRow, ListRows, ListView, Listing, MAX_ROWS, RowBuilder};
use crate::tui::views::{Target, View};
use crate::tui::widgets::grid::Column;
use std::sync::Arc;

pub(crate) fn open(broker: i32) -> Box<dyn View> {
    let columns = vec![Column::name("partition"), Column::text("effect").with_status_color()];
    ListView::open_with_verdict(
        &format!("Without broker {broker}"),
        columns,
        &[],
        move |ctx, _, progress| {
            Some(load(broker, ctx, progress)?.with_command_line(&format!("whatif {broker}")))
        },
    )
    .needing(Needs::Health)
}

fn load(broker: i32, ctx: &Context, progress: &TaskProgress) -> Option<Listing> {
    let diagnosis = DiagnosisSummary::get_or_diagnose(ctx, progress)?;
    diagnosis.stop_predictions.as_ref()?;
    let owner = (ctx.without_tables_and_events(), diagnosis);
    let simulated = SimulatedStop::try_new(owner, |(ctx, diagnosis)| {
        let predictions = diagnosis.stop_predictions.as_ref().ok_or(())?;
        simulate_stop(broker, &ctx.state, &predictions.premises).ok_or(())
    });
    let Ok(stop) = simulated else {
        return Some(Listing::new(Vec::new(), "The broker is not registered at this moment."));
    };

    let total = stop.with_dependent(|_, outage| outage.affected_partitions.len() as u64);
    let listing = Listing::new(ListRows::on_demand(stop), "No partitions would be affected.");
    Some(listing.with_total(total))
}

self_cell::self_cell!(
    struct SimulatedStop {
        owner: (Context, Arc<DiagnosisSummary>),
        #[not_covariant]
        dependent: Outage,
    }
);

impl RowBuilder for SimulatedStop {
    fn row_count(&self) -> usize {
        self.with_dependent(|_, outage| outage.affected_partitions.len().min(MAX_ROWS))
    }

    fn row(&self, index: usize) -> ListRow {
        self.with_dependent(|(ctx, _), outage| {
            let affected = &outage.affected_partitions[index];
            let status = match affected.impact {
                Impact::UnderMinIsr => Status::Warning,
                _ => Status::Error,
            };
            let id = Id::Partition(affected.topic.id(), affected.partition.id());
            let target = Target::Node(ctx.tree().node_for_object(id));
            let row = partition_row(outage, affected);
            ListRow::new(status, [row.label, row.text]).with_target(target)
        })
    }
}
