//! Finds the metadata transactions in the segments before printing, because only a later record
//! shows whether a transaction commits.

use crate::image::{DecodedRecord, TransactionEnd};
use crate::log::Batch;
use crate::record::MetadataRecord;
use crate::source::RecordRef;

/// The extent and outcome of a transaction.
#[derive(Clone, Debug)]
pub(crate) struct TransactionSpan {
    pub(crate) name: Option<String>,
    pub(crate) begin: RecordRef,
    pub(crate) end: TransactionEnd,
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

    /// Finds the transactions in subsequent batches, carrying over one that is still open. By the
    /// controller's rules, a nested begin and an unmatched end are ignored.
    pub(crate) fn scan_appended<'l>(&self, batches: impl Iterator<Item = Batch<'l>>) -> Self {
        let carried_over = self.all.last().filter(|last| last.end == TransactionEnd::Open);
        let mut spans = Vec::from_iter(carried_over.cloned());
        let batches = batches.filter(|batch| {
            batch.may_be_applied() && !batch.in_snapshot() && !batch.header.is_control()
        });
        for (log, record) in batches
            .flat_map(|batch| batch.records().flatten().map(move |record| (batch.log, record)))
        {
            if !matches!(record.api_key(), Some(23..=25)) {
                continue;
            }
            let open = spans.last_mut().filter(|last| last.end == TransactionEnd::Open);
            match (DecodedRecord::decode(log, &record).parsed().map(|parsed| &parsed.record), open)
            {
                (Some(MetadataRecord::BeginTransaction(begin)), None) => {
                    let name = begin.name.value().map(|name| name.to_str().into_owned());
                    spans.push(TransactionSpan {
                        name,
                        begin: record.reference,
                        end: TransactionEnd::Open,
                    });
                }
                (Some(MetadataRecord::EndTransaction(_)), Some(open)) => {
                    open.end = TransactionEnd::Committed(record.reference)
                }
                (Some(MetadataRecord::AbortTransaction(abort)), Some(open)) => {
                    let reason = abort.reason.value().map(|reason| reason.to_str().into_owned());
                    open.end = TransactionEnd::Aborted { record: record.reference, reason };
                }
                _ => {}
            }
        }
        Self { all: spans, starts_in_open_transaction: carried_over.is_some() }
    }
}
