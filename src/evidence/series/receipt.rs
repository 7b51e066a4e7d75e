//! What `verify` confirms about bundles and series: the files, their periods, and the gaps.

use super::reader::enclosing_file;
use super::{Catalog, Findings, LogCopy, Series};
use crate::base::ids::{Offset, Timestamp};
use crate::base::offset_set::OffsetSet;
use crate::base::problem::{Defects, Severity};
use crate::evidence::{Cluster, Manifest, sha256_hex};
use crate::history::{Coverage, Gap, HistoryBounds, Stretch};
use crate::image::State;
use crate::image::rewind::rewind;
use crate::log::Log;
use crate::source::{SourceBuffers, Storage};
use itertools::Itertools as _;
use serde::Serialize;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The copies of one cluster, and what they cover together.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Receipt {
    pub cluster_id: Option<String>,
    /// Oldest first.
    pub copies: Vec<CopyReceipt>,
    /// The periods of which every change is on record.
    pub covered: Vec<Stretch>,
    /// What is missing between these.
    pub gaps: Vec<Gap>,
    #[serde(flatten)]
    pub findings: Findings,
    /// Why the copies are no history at all.
    pub problem: Option<String>,
    /// Whether a node's log was copied more than once. Nobody expects the nodes of a quorum, or
    /// bare snapshots, to leave no gap.
    #[serde(skip)]
    is_trail: bool,
}

impl Receipt {
    /// The gaps of an audit trail that ended at `since` or later.
    pub(crate) fn find_gaps_in_trail(&self, since: Option<Timestamp>) -> Findings {
        let mut gaps = self.gaps.clone();
        gaps.retain(|gap| self.is_trail && gap.to >= since);
        // A reset is a problem of its own, and no more frequent copies would close its gap.
        for reset in &self.findings.resets {
            gaps.retain(|gap| gap.to <= Some(reset.from) || gap.from >= Some(reset.to));
        }
        Findings { gaps, ..Findings::default() }
    }
}

/// One directory, bundle or snapshot.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct CopyReceipt {
    pub path: String,
    pub node_id: Option<i32>,
    /// The time of its earliest record or snapshot.
    pub from: Timestamp,
    /// The time of its last record.
    pub to: Timestamp,
    /// Both offsets are null for a snapshot that has lost its name.
    pub first_offset: Option<Offset>,
    pub last_offset: Option<Offset>,
    /// When its bundle was made. Null unless it is in one whose files match their hashes.
    pub packed: Option<String>,
    /// Of the archive or snapshot. Null for a directory and, without `--reveal`, for a file that
    /// is not masked: the hash would confirm a guessed password.
    pub sha256: Option<String>,
    /// Why it is damaged, or not part of the history.
    pub problem: Option<String>,
    /// Whether a newer copy was diagnosed in its place.
    pub is_superseded: bool,
}

impl Catalog {
    /// Reads every copy of each cluster that is here as a series or in bundles.
    pub(crate) fn receipts(&self, reveals_secrets: bool) -> Vec<Receipt> {
        let wanted = self.series.iter().filter(|series| series.needs_receipt());
        wanted.map(|series| series.receipt(reveals_secrets)).collect()
    }

    /// The copies that a diagnosis of `cluster` has left out, oldest first. Their hashes could
    /// confirm a guessed password.
    pub(crate) fn hash_superseded_copies(&self, cluster: &Cluster) -> Vec<CopyReceipt> {
        let path = cluster.best_node().log.path();
        let Some(series) = self.series.iter().find(|series| series.contains(path)) else {
            return Vec::new();
        };
        let mut copies = series.receipt(true).copies;
        copies.retain(|copy| copy.is_superseded);
        copies
    }
}

impl CopyReceipt {
    /// Whether something is wrong with it that the diagnosis has not seen.
    pub(crate) fn has_undiagnosed_problem(&self) -> bool {
        self.is_superseded && self.problem.is_some()
    }
}

impl Series {
    fn needs_receipt(&self) -> bool {
        if self.repeats_a_node() || (self.adds_history() && !self.is_plain_quorum()) {
            return true;
        }
        self.copies.iter().any(|copy| {
            let storage = self.reader.storage(&copy.path);
            Manifest::find_above(&storage, &copy.path).is_some()
        })
    }

    /// Whether it has one copy each of several nodes, and no offsets are missing between them.
    fn is_plain_quorum(&self) -> bool {
        let ranges = self.copies.iter().flat_map(|copy| copy.period.ranges());
        let offsets: OffsetSet = ranges.map(|it| it.first.offset..it.last.offset.plus(1)).collect();
        self.copies.len() > 1
            && self.copies.iter().filter_map(|copy| copy.period.node_id).all_unique()
            && offsets.ranges().len() == 1
    }

    fn receipt(&self, reveals_secrets: bool) -> Receipt {
        let mut inspected = HashMap::new();
        let mut hashes = HashMap::new();
        let history = self.join_all(&mut |copy, log| {
            let receipt = self.inspect(copy, log, reveals_secrets, &mut hashes);
            inspected.insert(copy.path.clone(), receipt);
        });
        let problem = history.as_ref().err().map(ToString::to_string);
        // As in `history`, the records before the oldest snapshot count.
        let log = history.map(|history| rewind(history.log.clone()));
        let coverage = log.map(|log| Coverage::with_former_logs(&log)).unwrap_or_default();
        let mut gaps = coverage.gaps(HistoryBounds::default());
        gaps.retain(|gap| gap.from.is_some());

        let left_out = self.reader.left_out();
        let mut copies = Vec::new();
        for copy in self.copies.iter().rev() {
            let mut receipt = inspected.remove(&copy.path).unwrap_or_else(|| self.describe(copy));
            if let Some((_, reason)) = left_out.iter().find(|(it, _)| it.starts_with(&copy.path)) {
                receipt.problem = Some(reason.clone());
            }
            copies.push(receipt);
        }

        Receipt {
            cluster_id: self.cluster_id().map(str::to_owned),
            copies,
            covered: coverage.all_stretches(),
            gaps,
            findings: self.findings_for_receipt(),
            problem,
            is_trail: self.is_trail(),
        }
    }

    fn is_trail(&self) -> bool {
        let periods = || self.copies.iter().map(|copy| &copy.period);
        let has_records = periods().any(|period| period.latest.first != period.latest.last);
        let repeats_an_id = !periods().filter_map(|period| period.node_id).all_unique();
        has_records && (repeats_an_id || self.repeats_a_node())
    }

    fn describe(&self, copy: &LogCopy) -> CopyReceipt {
        let period = &copy.period;
        let has_offsets = !self.has_ordinal_offsets;
        CopyReceipt {
            path: enclosing_file(&copy.path).unwrap_or(&copy.path).display().to_string(),
            node_id: period.node_id,
            from: period.start().time(),
            to: period.end().time(),
            first_offset: has_offsets.then_some(period.start().offset),
            last_offset: has_offsets.then_some(period.end().offset),
            packed: None,
            sha256: None,
            problem: None,
            is_superseded: self.is_superseded(copy),
        }
    }

    fn inspect(
        &self,
        copy: &LogCopy,
        log: &Arc<Log>,
        reveals_secrets: bool,
        hashes: &mut HashMap<PathBuf, Option<String>>,
    ) -> CopyReceipt {
        let mut receipt = self.describe(copy);
        let first_batch = log.applicable_batches().next().map(|batch| batch.header);
        if let Some(first) = first_batch
            && Some(first.base_offset) < receipt.first_offset
        {
            receipt.from = first.max_timestamp;
            receipt.first_offset = Some(first.base_offset);
        }

        receipt.problem = if receipt.is_superseded {
            describe_damage(State::read(Arc::clone(log)).defects())
        } else {
            describe_damage(log.defects())
        };

        let bundle = self.reader.verify_bundle(log.storage(), &copy.path).ok().flatten();
        let is_bundle_file = log.storage().archive().is_some_and(|archive| archive.is_bundle);
        let is_masked = is_bundle_file && bundle.as_ref().is_some_and(|it| it.is_masked);
        if (is_masked || reveals_secrets)
            && let Some(file) = enclosing_file(&copy.path)
        {
            let hash = hashes.entry(file.to_owned()).or_insert_with(|| hash_file(file));
            receipt.sha256.clone_from(hash);
        }
        receipt.packed = bundle.map(|bundle| bundle.created);
        receipt
    }
}

fn describe_damage(defects: &Defects) -> Option<String> {
    let mut errors = defects.stored().iter().filter(|it| it.severity == Severity::Error);
    errors.find(|it| it.code.is_data_damage()).map(|it| it.summary.clone())
}

fn hash_file(path: &Path) -> Option<String> {
    let buffers = SourceBuffers::default();
    let buffer = Storage::Disk.load(&buffers, path, true, &mut Defects::default()).ok()?;
    Some(sha256_hex(buffers.bytes(buffer)))
}
