//! Random valid histories of a cluster, as the files that its controllers would have written.
//!
//! A history obeys the controller's rules: no unknown topics, partitions or brokers, matching
//! epochs, records only at levels that allow them, and well-formed transactions. It uses the
//! encoder and writer of kraftlens, but none of its reading code. The same seed gives the same
//! bytes.

mod cluster;
mod nodes;
pub(crate) mod random;
mod security;
mod settings;
mod topics;

use crate::support::builder::{batch, feature};
use cluster::{Cluster, Step, Unpublished};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use kraftlens::internal::record::{Fields, RecordBuilder, fields, record};
use random::Random;
use std::fs;
use std::io::Write as _;
use std::path::Path;

/// The levels that Kafka 4.4 reads and a controller may finalize.
pub(crate) const LEVELS: std::ops::RangeInclusive<i16> = 7..=33;

const GZIP: i16 = 1;
const ZSTD: i16 = 4;

/// The maximum number of voters. Their ids start at 3000.
const MAX_VOTERS: i32 = 5;

/// A generated metadata log.
#[derive(Debug, PartialEq)]
pub(crate) struct History {
    /// The initial metadata.version level.
    pub(crate) level: i16,
    /// Its segments: base offset and bytes.
    pub(crate) segments: Vec<(i64, Vec<u8>)>,
    /// The end offsets of data batches outside transactions, where a snapshot could be taken.
    pub(crate) ends: Vec<i64>,
}

impl History {
    /// Generates the history for a seed. Consecutive seeds cycle through the levels.
    pub(crate) fn new(seed: u64) -> Self {
        let levels = LEVELS.count() as u64;
        let level = LEVELS.start() + (seed % levels) as i16;
        let mut writer =
            HistoryWriter::begin(Random::new(seed.wrapping_mul(0x2545_f491_4f6c_dd1d)), level);
        let batches = 5 + writer.random.below(80);
        for _ in 0..batches {
            writer.random_event();
        }
        writer.end(level)
    }

    /// Writes the segments into a directory.
    pub(crate) fn write(&self, dir: &Path) {
        fs::create_dir_all(dir).expect("creating a test directory");
        for (base, bytes) in &self.segments {
            fs::write(dir.join(segment_name(Offset(*base))), bytes).expect("writing a test file");
        }
    }
}

/// A transaction that is open.
struct OpenTransaction {
    /// The state to restore if the transaction is aborted.
    before: Cluster,
    /// Whether the leader has changed, so that the transaction must be aborted.
    must_abort: bool,
}

/// Generates the log batch by batch.
struct HistoryWriter {
    random: Random,
    cluster: Cluster,
    unpublished: Unpublished,
    open: Option<OpenTransaction>,
    next: i64,
    epoch: i32,
    clock: i64,
    dynamic: bool,
    voters: Vec<i32>,
    segments: Vec<(i64, Vec<u8>)>,
    ends: Vec<i64>,
}

impl HistoryWriter {
    /// Writes the first batches: a leader change, the bootstrap records and some broker
    /// registrations.
    fn begin(mut random: Random, level: i16) -> Self {
        let clock = random.within(1_500_000_000_000, 1_900_000_000_000);
        let voters = vec![3000, 3001, 3002];
        let dynamic = level >= 21 && random.percent(60);
        let epoch = random.within(1, 3) as i32;
        let mut writer = Self {
            random,
            cluster: Cluster { level, ..Cluster::default() },
            unpublished: Unpublished::default(),
            open: None,
            next: 0,
            epoch,
            clock,
            dynamic,
            voters,
            segments: vec![(0, Vec::new())],
            ends: Vec::new(),
        };
        writer.elect_leader();
        let mut records = vec![feature("metadata.version", level)];
        if level >= 13 {
            records.insert(0, record("BeginTransactionRecord", 0).set("Name", "Bootstrap records"));
            records.push(record("EndTransactionRecord", 0));
        }
        writer.data(records);
        for _ in 0..3 {
            writer.append_requests(Cluster::register_broker);
        }
        writer
    }

    /// One more batch of any kind, or a new segment.
    fn random_event(&mut self) {
        self.clock += self.random.within(0, 5000);
        match self.random.below(100) {
            0..4 => self.segments.push((self.next, Vec::new())),
            4..8 => {
                self.epoch += self.random.within(1, 3) as i32;
                self.elect_leader();
            }
            8..10 if self.dynamic => self.voters(),
            10..18 if self.cluster.level >= 13 => self.transaction(),
            _ if self.open.as_ref().is_some_and(|open| open.must_abort) => self.abort(Vec::new()),
            _ => self.append_requests(Cluster::step),
        }
    }

    /// Appends one batch with the records of one or more requests.
    fn append_requests(&mut self, handle: fn(&mut Cluster, &mut Step<'_>)) {
        let records = self.request_records(handle, 0);
        if !records.is_empty() {
            self.data(records);
        }
    }

    fn request_records(
        &mut self,
        handle: fn(&mut Cluster, &mut Step<'_>),
        after: usize,
    ) -> Vec<RecordBuilder> {
        let mut records = Vec::new();
        for _ in 0..1 + self.random.below(4) {
            let mut step = Step {
                random: &mut self.random,
                unpublished: &mut self.unpublished,
                base: self.next + (after + records.len()) as i64,
                now: self.clock,
                records: Vec::new(),
            };
            handle(&mut self.cluster, &mut step);
            records.append(&mut step.records);
        }
        records
    }

    /// Begins, ends or aborts a transaction, with other records around in the same batch.
    fn transaction(&mut self) {
        if self.open.is_none() {
            let mut records = Vec::new();
            if self.random.percent(40) {
                records = self.request_records(Cluster::step, 0);
            }
            let before = self.cluster.clone();
            // The records before BeginTransactionRecord are published at that point.
            self.unpublished = Unpublished::default();
            let name = self.random.percent(70).then(|| self.random.odd_text());
            records.push(record("BeginTransactionRecord", 0).set("Name", name));
            let after = records.len();
            records.append(&mut self.request_records(Cluster::step, after));
            self.open = Some(OpenTransaction { before, must_abort: false });
            if self.random.percent(25) {
                records.push(record("EndTransactionRecord", 0));
                self.open = None;
            }
            self.data(records);
        } else if self.open.as_ref().is_some_and(|open| open.must_abort) || self.random.percent(35)
        {
            let records = if self.random.percent(40) {
                self.request_records(Cluster::step, 0)
            } else {
                Vec::new()
            };
            self.abort(records);
        } else {
            let mut records = if self.random.percent(40) {
                self.request_records(Cluster::step, 0)
            } else {
                Vec::new()
            };
            records.push(record("EndTransactionRecord", 0));
            self.open = None;
            if self.random.percent(40) {
                let after = records.len();
                records.append(&mut self.request_records(Cluster::step, after));
            }
            self.data(records);
        }
    }

    /// Aborts the open transaction. The record is the last of its batch, because Kafka's loader
    /// forgets the abort if an ordinary record follows in the same batch.
    fn abort(&mut self, mut records: Vec<RecordBuilder>) {
        let reason = self.random.percent(70).then(|| self.random.odd_text());
        records.push(record("AbortTransactionRecord", 0).set("Reason", reason));
        if let Some(open) = self.open.take() {
            self.cluster = open.before;
        }
        self.data(records);
    }

    fn data(&mut self, records: Vec<RecordBuilder>) {
        let batch = self.codec(batch(
            Offset(self.next),
            Epoch(self.epoch),
            Timestamp(self.clock),
            &records,
        ));
        self.append(batch);
        if self.open.is_none() {
            self.unpublished = Unpublished::default();
            self.ends.push(self.next);
        }
    }

    /// Compresses a few batches. Controllers do not compress, but compressed batches must still be
    /// readable.
    fn codec(&mut self, batch: BatchWriter) -> BatchWriter {
        match self.random.below(40) {
            0 => batch.compressed(GZIP, |records| {
                let mut gzip =
                    flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
                gzip.write_all(records).expect("writing to memory");
                gzip.finish().expect("writing to memory")
            }),
            1 => batch.compressed(ZSTD, |records| {
                zstd::bulk::compress(records, 1).expect("writing to memory")
            }),
            _ => batch,
        }
    }

    /// Writes the first batch of a new leader.
    fn elect_leader(&mut self) {
        if let Some(open) = &mut self.open {
            open.must_abort = true;
        }
        let leader = *self.random.pick(&self.voters);
        let voters: Vec<Fields> =
            self.voters.iter().map(|id| fields().set("VoterId", *id)).collect();
        let granting = voters.iter().take(2).cloned().collect::<Vec<_>>();
        let mut records = vec![
            record("LeaderChangeMessage", 0)
                .set("LeaderId", leader)
                .set("Voters", voters)
                .set("GrantingVoters", granting),
        ];
        if self.dynamic && (self.next == 0 || self.random.percent(30)) {
            records.push(record("KRaftVersionRecord", 0).set("KRaftVersion", 1i16));
            records.push(self.voters_record());
        }
        self.control(&records);
    }

    /// Adds or removes a voter.
    fn voters(&mut self) {
        let max = self.voters.len() == MAX_VOTERS as usize;
        if max || self.voters.len() > 2 && self.random.percent(50) {
            self.voters.pop();
        } else {
            self.voters.push(3000 + self.voters.len() as i32);
        }
        let record = self.voters_record();
        self.control(&[record]);
    }

    fn voters_record(&mut self) -> RecordBuilder {
        let voters: Vec<Fields> = self
            .voters
            .iter()
            .map(|id| {
                let endpoint = fields()
                    .set("Name", "CONTROLLER")
                    .set("Host", format!("controller-{id}.example"))
                    .set("Port", 9093u16);
                let range =
                    fields().set("MinSupportedVersion", 0i16).set("MaxSupportedVersion", 1i16);
                fields()
                    .set("VoterId", *id)
                    .set("VoterDirectoryId", self.random.uuid())
                    .set("Endpoints", vec![endpoint])
                    .set("KRaftVersionFeature", range)
            })
            .collect();
        record("VotersRecord", 0).set("Voters", voters)
    }

    fn control(&mut self, records: &[RecordBuilder]) {
        self.append(batch(Offset(self.next), Epoch(self.epoch), Timestamp(self.clock), records));
    }

    fn append(&mut self, batch: BatchWriter) {
        let (_, bytes) = self.segments.last_mut().expect("there is always a segment");
        batch.write(bytes);
        self.next = batch.next_offset().0;
    }

    fn end(mut self, level: i16) -> History {
        // Drops empty segments, whose base offset may equal that of the next one.
        self.segments.retain(|(_, bytes)| !bytes.is_empty());
        History { level, segments: self.segments, ends: self.ends }
    }
}
