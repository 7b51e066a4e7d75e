//! Finds the metadata transactions in the segments before printing, because only a later record shows whether a
//! transaction commits.

use crate::base::text::named;
use crate::image::DecodedRecord;
use crate::log::Batch;
use crate::record::MetadataRecord;
use crate::source::RecordRef;

/// The extent and outcome of a transaction.
#[derive(Clone, Debug)]
pub(crate) struct TransactionSpan {
    pub(crate) name: Option<String>,
    pub(crate) begin: RecordRef,
    /// The record that ends it.
    pub(crate) end: Option<RecordRef>,
    pub(crate) outcome: TransactionOutcome,
}

named! {
    /// How a transaction ends.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(crate) enum TransactionOutcome {
        Committed = "committed",
        Aborted = "aborted",
        Open = "open",
    }
}

/// All transactions, in the order they begin.
#[derive(Debug, Default)]
pub(crate) struct Transactions {
    all: Vec<TransactionSpan>,
    /// Whether the first transaction began before the scanned batches.
    pub(crate) starts_in_open_transaction: bool,
}

impl Transactions {
    pub(crate) fn get(&self, n: usize) -> Option<&TransactionSpan> {
        self.all.get(n)
    }

    /// Finds the transactions in subsequent batches, carrying over one that is still open. By the controller's rules,
    /// a nested begin and an unmatched end are ignored.
    pub(crate) fn scan_appended<'l>(&self, batches: impl Iterator<Item = Batch<'l>>) -> Self {
        let carried_over = self.all.last().filter(|last| last.outcome == TransactionOutcome::Open);
        let mut spans = Vec::from_iter(carried_over.cloned());
        let batches =
            batches.filter(|batch| batch.may_be_applied() && !batch.in_snapshot() && !batch.header.is_control());
        for (log, record) in batches.flat_map(|batch| batch.records().flatten().map(move |record| (batch.log, record)))
        {
            if !matches!(record.api_key(), Some(23..=25)) {
                continue;
            }
            let open = spans.last_mut().filter(|last| last.outcome == TransactionOutcome::Open);
            let end = Some(record.reference);
            match (DecodedRecord::decode(log, &record).parsed().map(|parsed| &parsed.record), open) {
                (Some(MetadataRecord::BeginTransaction(begin)), None) => {
                    let name = begin.name.value().map(|name| name.to_str().into_owned());
                    spans.push(TransactionSpan {
                        name,
                        begin: record.reference,
                        end: None,
                        outcome: TransactionOutcome::Open,
                    });
                }
                (Some(MetadataRecord::EndTransaction(_)), Some(open)) => {
                    (open.end, open.outcome) = (end, TransactionOutcome::Committed)
                }
                (Some(MetadataRecord::AbortTransaction(_)), Some(open)) => {
                    (open.end, open.outcome) = (end, TransactionOutcome::Aborted)
                }
                _ => {}
            }
        }
        Self { all: spans, starts_in_open_transaction: carried_over.is_some() }
    }
}
