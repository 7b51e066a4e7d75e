//! `--follow`: prints records as they are appended.

use crate::base::problem::Defects;
use crate::cli::exit_status::Failure;
use crate::cli::follow::FollowSession;
use crate::image::{LiveUpdate, NoObserver};
use crate::model::KnownSubjects;
use crate::render::records::formats::filter::RecordFilter;
use crate::render::records::formats::walk::{Printer, RecordWalker};
use crate::render::records::transactions::Transactions;
use std::sync::Arc;

/// Prints new records until following ends, and returns the defects found.
pub(super) fn follow(
    session: &mut FollowSession,
    filter: &RecordFilter,
    mut transactions: Transactions,
    printer: &mut Printer<'_>,
) -> Result<Defects, Failure> {
    let mut defects = Defects::default();
    session.live_state.apply_new_records(NoObserver);
    printer.out.flush()?;
    while !session.has_passed_offset(filter.bounds.to) {
        let last = session.live_state.log().segments().last().map(|file| Arc::clone(&file.path));
        let defect_count = session.live_state.log().defects().stored().len();
        let Some(update) = session.next_update()? else { break };
        let log = Arc::clone(session.live_state.log());
        let (batches, before, last, defect_count) = match update {
            LiveUpdate::Appended { batches, .. } => {
                let before = session.live_state.image().clone();
                session.live_state.apply_new_records(NoObserver);
                (batches, before, last, defect_count)
            }
            LiveUpdate::Reopened(divergence) => {
                if divergence.has_truncation_or_gap() {
                    printer
                        .emit(|formatter, out| formatter.write_log_truncation(&divergence, out))?;
                }
                session.live_state.apply_new_records(NoObserver);
                let new = log.batches().filter(|b| !b.in_snapshot());
                let new = new.filter(|batch| batch.header.base_offset >= divergence.diverges_at);
                let first = new.map(|batch| batch.index).next();
                let batches = first.unwrap_or(log.batch_count())..log.batch_count();
                transactions = Transactions::default();
                (batches, session.live_state.image().clone(), None, 0)
            }
        };
        transactions =
            transactions.scan_appended(batches.clone().filter_map(|index| log.batch(index)));
        let new_defects = log.defects().stored().get(defect_count..).unwrap_or_default();
        let walk =
            RecordWalker::new(KnownSubjects::from_image(&before), filter, &transactions, printer);
        defects.extend(walk.print_appended(&log, batches, new_defects, last)?.defects);
        printer.out.flush()?;
    }
    defects.extend(session.live_state.log().defects().clone());
    Ok(defects)
}
