//! `--follow`: prints records as they are appended.

use super::select::Selection;
use super::walk::{Growth, Printer, walk_on};
use crate::cli::follow::Following;
use crate::cli::outcome::Failure;
use crate::image::{News, NoObserver};
use crate::log::{Log, Moment};
use crate::problem::Defects;
use crate::record_text::transactions::Transactions;
use std::ops::Range;
use std::sync::Arc;

/// Prints new records until following ends, and returns the defects found.
pub(super) fn go_on(
    following: &mut Following,
    selection: &Selection,
    mut transactions: Transactions,
    to: &mut Printer<'_>,
) -> Result<Defects, Failure> {
    let mut defects = Defects::default();
    following.followed.read(NoObserver);
    to.out.flush()?;
    let end = match selection.to {
        Some(Moment::Offset(offset)) => Some(offset),
        Some(Moment::Time(_)) | None => None,
    };
    while !following.is_past(end) {
        let last = last_file(following.followed.log());
        let known = following.followed.log().defects().kept().len();
        let Some(news) = following.next()? else { break };
        let log = Arc::clone(following.followed.log());
        let (batches, before, last, known) = match news {
            News::More { batches, .. } => {
                let before = following.followed.image().clone();
                following.followed.read(NoObserver);
                transactions = transactions.more(within(&log, &batches));
                (batches, before, last, known)
            }
            News::Other(parted) => {
                if parted.is_loss() {
                    to.say(|form, out| form.parted(&parted, out))?;
                }
                following.followed.read(NoObserver);
                let new = log.batches().filter(|b| !b.in_checkpoint());
                let new = new.filter(|batch| batch.header().base_offset >= parted.at);
                let first = new.map(|batch| batch.index()).next();
                let batches = first.unwrap_or(log.batch_count())..log.batch_count();
                transactions = Transactions::default().more(within(&log, &batches));
                (batches, following.followed.image().clone(), None, 0)
            }
        };
        let growth = Growth {
            log: &log,
            before: &before,
            batches,
            last,
            defects: log.defects().kept().get(known..).unwrap_or_default(),
        };
        defects.extend(walk_on(&growth, selection, &transactions, to)?.defects);
        to.out.flush()?;
    }
    defects.extend(following.followed.log().defects().clone());
    Ok(defects)
}

fn within<'l>(log: &'l Log, batches: &Range<usize>) -> impl Iterator<Item = crate::log::Batch<'l>> {
    batches.clone().filter_map(|index| log.batch(index))
}

/// The path of the last segment.
fn last_file(log: &Log) -> Option<Arc<std::path::Path>> {
    let file = log.segments().last()?;
    Some(Arc::clone(file.path()))
}
