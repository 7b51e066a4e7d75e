//! Metadata transactions (KIP-868), as a replay reports them.

use crate::source::RecordRef;

/// A metadata transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The name from the BeginTransactionRecord.
    pub name: Option<String>,
    /// The BeginTransactionRecord.
    pub begin_record: RecordRef,
    /// The number of records, excluding the begin and end records.
    pub record_count: usize,
    /// How it ended.
    pub end: TransactionEnd,
}

/// How a transaction ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransactionEnd {
    /// Its records apply, all at once.
    Committed(RecordRef),
    /// Its records never apply.
    Aborted {
        /// The AbortTransactionRecord.
        record: RecordRef,
        /// The reason given by the controller.
        reason: Option<String>,
    },
    /// It has no end in the log: its records are pending.
    Open,
}

impl TransactionEnd {
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Committed(_) => "committed",
            Self::Aborted { .. } => "aborted",
            Self::Open => "open",
        }
    }

    /// The record that ends the transaction.
    pub(crate) fn record(&self) -> Option<RecordRef> {
        match self {
            Self::Committed(record) | Self::Aborted { record, .. } => Some(*record),
            Self::Open => None,
        }
    }
}
