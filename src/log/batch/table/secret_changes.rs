//! Where a log changes a credential or a config, and where it only writes the same value again.
//!
//! A masked record cannot show that by its value. So `bundle` compares each one with the previous
//! value of the same credential or config, and stores the result in the record's attributes byte,
//! which Kafka does not use. These *marks* say nothing about the value itself, or about any other
//! user's.

use crate::base::ids::Offset;
use crate::log::batch::torn_tail::uncompressed_records;
use crate::log::{BaseSnapshot, Batch, Log, LogOptions, Moment, MomentRange, Record};
use crate::record::masks::{eq_ignoring_padding, is_masked_record};
use crate::record::{
    self, AbortTransactionRecord, BeginTransactionRecord, ConfigRecord, EndTransactionRecord,
    MetadataRecord, UserScramCredentialRecord,
};
use crate::source::RecordRef;
use foldhash::HashMap;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;

const COMPARED_BIT: u8 = 1;
const SALT_BIT: u8 = 2;
const VALUE_BIT: u8 = 4;

/// What differs between two versions of a SCRAM credential or a config.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SecretChange {
    /// Only a credential has one.
    pub salt: bool,
    /// The keys of a credential, or the value of a config.
    pub value: bool,
}

impl SecretChange {
    pub(crate) const NONE: Self = Self { salt: false, value: false };
    /// A record set it, and its previous value is unknown.
    pub(crate) const SET_AGAIN: Self = Self { salt: true, value: true };

    /// The attributes byte of a masked record. `None` means that it was not compared.
    pub(crate) fn to_mark(change: Option<Self>) -> u8 {
        let Some(Self { salt, value }) = change else { return 0 };
        COMPARED_BIT | if salt { SALT_BIT } else { 0 } | if value { VALUE_BIT } else { 0 }
    }

    fn from_mark(record: &Record<'_>) -> Option<Self> {
        let mark = record.attributes.cast_unsigned();
        let change = Self { salt: mark & SALT_BIT != 0, value: mark & VALUE_BIT != 0 };
        (mark & COMPARED_BIT != 0).then_some(change)
    }

    fn followed_by(self, next: Self) -> Self {
        Self { salt: self.salt || next.salt, value: self.value || next.value }
    }
}

/// Whether a record is masked, and is not marked as equal to its predecessor.
pub(crate) fn may_hide_change(record: &Record<'_>) -> bool {
    is_masked(record) && SecretChange::from_mark(record) != Some(SecretChange::NONE)
}

fn is_masked(record: &Record<'_>) -> bool {
    record.value.is_some_and(is_masked_record)
}

fn lacks_mark(record: &Record<'_>) -> bool {
    is_masked(record) && SecretChange::from_mark(record).is_none()
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Key<'a> {
    Credential { mechanism: i8, user: Cow<'a, [u8]> },
    Config { resource_type: i8, resource: Cow<'a, [u8]>, name: Cow<'a, [u8]> },
}

impl Key<'_> {
    fn into_owned(self) -> Key<'static> {
        let copy = |bytes: Cow<'_, [u8]>| Cow::Owned(bytes.into_owned());
        match self {
            Self::Credential { mechanism, user } => Key::Credential { mechanism, user: copy(user) },
            Self::Config { resource_type, resource, name } => {
                Key::Config { resource_type, resource: copy(resource), name: copy(name) }
            }
        }
    }
}

#[derive(Clone, Copy)]
struct Secret<'a> {
    salt: &'a [u8],
    /// Both keys of a credential, or a config's value and nothing.
    values: [&'a [u8]; 2],
    is_masked: bool,
}

enum Effect<'a> {
    Sets(Key<'a>, Secret<'a>),
    /// This includes removals: what is set again afterwards is compared with its last value.
    SetsNothing,
    BeginsTransaction,
    EndsTransaction,
    AbortsTransaction,
    Unknown,
}

impl<'a> Effect<'a> {
    fn of(record: &Record<'a>) -> Self {
        match record.api_key() {
            Some(ConfigRecord::API_KEY | UserScramCredentialRecord::API_KEY) => {}
            Some(BeginTransactionRecord::API_KEY) => return Self::BeginsTransaction,
            Some(EndTransactionRecord::API_KEY) => return Self::EndsTransaction,
            Some(AbortTransactionRecord::API_KEY) => return Self::AbortsTransaction,
            Some(_) => return Self::SetsNothing,
            None => return Self::Unknown,
        }

        let is_masked = is_masked(record);
        match record::read(record.value.unwrap_or_default()).map(|parsed| parsed.record) {
            Ok(MetadataRecord::UserScramCredential(it)) => Self::Sets(
                Key::Credential { mechanism: it.mechanism, user: it.name.bytes().into() },
                Secret { salt: it.salt, values: [it.stored_key, it.server_key], is_masked },
            ),
            Ok(MetadataRecord::Config(it)) => {
                let Some(value) = it.value else { return Self::SetsNothing };
                let key = Key::Config {
                    resource_type: it.resource_type,
                    resource: it.resource_name.bytes().into(),
                    name: it.name.bytes().into(),
                };
                Self::Sets(key, Secret { salt: &[], values: [value.bytes(), &[]], is_masked })
            }
            _ => Self::Unknown,
        }
    }
}

/// The records of a log's segments that are not known to repeat the previous value.
#[derive(Default)]
pub(crate) struct SecretChanges {
    /// The offsets whose records were all read, in order.
    stretches: Vec<Range<Offset>>,
    /// `None` for a record whose predecessor is unknown.
    by_offset: BTreeMap<Offset, Option<SecretChange>>,
    /// In order.
    offsets_by_key: HashMap<Key<'static>, Vec<Offset>>,
}

impl SecretChanges {
    /// What the record at this offset changed, if it sets a credential or a config. `None` if that
    /// is unknown.
    pub(crate) fn at(&self, offset: Offset) -> Option<SecretChange> {
        if !self.covers(offset, offset) {
            return None;
        }
        self.by_offset.get(&offset).copied().unwrap_or(Some(SecretChange::NONE))
    }

    fn covers(&self, first: Offset, last: Offset) -> bool {
        let index = self.stretches.partition_point(|stretch| stretch.end <= last);
        self.stretches.get(index).is_some_and(|stretch| stretch.start <= first)
    }
}

/// What a record of an open transaction has replaced.
struct Overwritten<'a> {
    offset: Offset,
    key: Key<'a>,
    previous: Option<Secret<'a>>,
}

/// One pass over the segments.
struct Scanner<'a> {
    log: &'a Log,
    changes: SecretChanges,
    stretch: Range<Offset>,
    last_values: HashMap<Key<'a>, Secret<'a>>,
    /// `None` unless a transaction that began in this stretch is open.
    transaction: Option<Vec<Overwritten<'a>>>,
    /// The end of the base snapshot, until its values are needed.
    unread_snapshot_end: Option<Offset>,
}

impl<'a> Scanner<'a> {
    fn scan(log: &'a Log) -> SecretChanges {
        let mut scanner = Self {
            log,
            changes: SecretChanges::default(),
            stretch: Offset(0)..Offset(0),
            last_values: HashMap::default(),
            transaction: None,
            unread_snapshot_end: log.snapshot().and_then(|file| file.kind.snapshot_end()),
        };
        for batch in log.folded_applicable_batches() {
            let is_in_order = batch.header.base_offset >= scanner.stretch.end;
            if is_in_order && batch.is_trusted() && !batch.is_inferred() {
                scanner.add_batch(&batch);
            }
        }
        scanner.changes.stretches.push(scanner.stretch);
        scanner.changes
    }

    fn begin_stretch(&mut self, start: Offset) {
        self.changes.stretches.push(std::mem::replace(&mut self.stretch, start..start));
        self.last_values = HashMap::default();
        self.transaction = None;
    }

    /// Its records never took effect, so they are neither a change nor the previous value of one.
    fn abort_transaction(&mut self) {
        let Some(records) = self.transaction.take() else {
            self.last_values = HashMap::default();
            return;
        };
        for Overwritten { offset, key, previous } in records.into_iter().rev() {
            if let Some(offsets) = self.changes.offsets_by_key.get_mut(&key.clone().into_owned()) {
                offsets.pop_if(|last| *last == offset);
            }
            match previous {
                Some(secret) => self.last_values.insert(key, secret),
                None => self.last_values.remove(&key),
            };
        }
    }

    fn add_batch(&mut self, batch: &Batch<'a>) {
        if batch.first_covered_offset() > self.stretch.end {
            self.begin_stretch(batch.first_covered_offset());
        }

        let end = batch.header.next_offset().max(self.stretch.end);
        if !batch.header.is_control() {
            for record in batch.records() {
                let Ok(record) = record else { return self.begin_stretch(end) };
                match Effect::of(&record) {
                    Effect::Sets(key, secret) => self.add_record(&record, key, secret),
                    Effect::SetsNothing => {}
                    Effect::BeginsTransaction => self.transaction = Some(Vec::new()),
                    Effect::EndsTransaction => self.transaction = None,
                    Effect::AbortsTransaction => self.abort_transaction(),
                    Effect::Unknown => return self.begin_stretch(end),
                }
            }
        }
        self.stretch.end = end;
    }

    fn add_record(&mut self, record: &Record<'a>, key: Key<'a>, secret: Secret<'a>) {
        if let Some(end) = self.unread_snapshot_end.take_if(|end| *end <= record.offset)
            && end >= self.stretch.start
        {
            self.read_snapshot();
        }

        let previous = self.last_values.insert(key.clone(), secret);
        if let Some(records) = &mut self.transaction {
            records.push(Overwritten { offset: record.offset, key: key.clone(), previous });
        }

        let change = match previous {
            _ if secret.is_masked => SecretChange::from_mark(record),
            Some(previous) if !previous.is_masked => Some(SecretChange {
                salt: previous.salt != secret.salt,
                value: previous.values != secret.values,
            }),
            _ => None,
        };
        if change != Some(SecretChange::NONE) {
            self.changes.by_offset.insert(record.offset, change);
            self.changes.offsets_by_key.entry(key.into_owned()).or_default().push(record.offset);
        }
    }

    fn read_snapshot(&mut self) {
        let log = self.log;
        let batches = log.snapshot().into_iter().flat_map(|file| log.file_batches(file));
        for batch in batches.filter(|batch| batch.is_trusted() && !batch.header.is_control()) {
            for record in batch.records().flatten() {
                if let Effect::Sets(key, secret) = Effect::of(&record) {
                    self.last_values.insert(key, secret);
                }
            }
        }
    }
}

impl Log {
    /// Reads all segments on the first call.
    pub(crate) fn secret_changes(&self) -> &SecretChanges {
        self.secret_changes.get_or_init(|| Scanner::scan(self))
    }

    /// Makes [`Self::secret_changes`] read the older snapshots and copies that it needs to reach
    /// back to an offset. It has no effect after the first call of that method.
    pub(crate) fn trace_secrets_back_to(&self, offset: Offset) {
        let start = self.segments().first().and_then(|file| file.kind.base_offset());
        let has_all_records = start.is_some_and(|start| start <= offset);
        if (has_all_records && self.is_masked()) || !self.may_have_unread_history() {
            return;
        }

        let to = self.cutoff.map(Moment::Offset);
        let base = BaseSnapshot::EarliestWithDeleted;
        let mut options = LogOptions { at: to, base, ..self.options.clone() };
        options.internal.period = MomentRange { from: Some(Moment::Offset(offset)), to };
        if has_all_records {
            options.internal.series = None;
        }
        if let Ok(longer) = Self::open(&self.path, &options) {
            self.secret_changes.get_or_init(|| Scanner::scan(&longer));
        }
    }

    /// How many records after an offset, up to `record`, change what it sets. `None` unless one of
    /// them may have undone the others.
    pub(crate) fn count_undoable_secret_changes(
        &self,
        after: Offset,
        record: RecordRef,
    ) -> Option<usize> {
        let last = self.origin(record)?.offset;
        let Effect::Sets(key, _) = Effect::of(&self.record(record)?) else { return None };
        let all = self.secret_changes();
        let offsets_by_key: &HashMap<Key<'_>, _> = &all.offsets_by_key;
        let offsets = offsets_by_key.get(&key)?.iter().filter(|it| after < **it && **it <= last);
        let changes: Vec<_> =
            offsets.map(|offset| all.at(*offset).unwrap_or(SecretChange::SET_AGAIN)).collect();

        // What has changed exactly once differs, whatever has happened to the rest.
        let salt_count = changes.iter().filter(|change| change.salt).count();
        let value_count = changes.iter().filter(|change| change.value).count();
        (changes.len() > 1 && salt_count != 1 && value_count != 1).then_some(changes.len())
    }

    /// How the credential or config that `record` sets differs from its version at offset `after`.
    /// A value that was changed and changed back counts as changed. `None` if records in between
    /// are missing, and the others show no change.
    pub(crate) fn secret_change_since(
        &self,
        after: Offset,
        record: RecordRef,
    ) -> Option<SecretChange> {
        let origin = self.origin(record)?;
        let Effect::Sets(key, _) = Effect::of(&self.record(record)?) else {
            return (!origin.in_snapshot).then_some(SecretChange::SET_AGAIN);
        };
        let changes = self.secret_changes();
        if !origin.in_snapshot && changes.at(origin.offset).is_none() {
            return Some(SecretChange::SET_AGAIN);
        }

        let is_complete = changes.covers(after.plus(1), origin.offset);
        let offsets_by_key: &HashMap<Key<'_>, _> = &changes.offsets_by_key;
        let offsets = offsets_by_key.get(&key).map(Vec::as_slice).unwrap_or_default();
        let (_, later) = offsets.split_at(offsets.partition_point(|offset| *offset <= after));
        let mut total = SecretChange::NONE;
        for offset in later.iter().take_while(|offset| **offset <= origin.offset) {
            match changes.at(*offset) {
                Some(change) => total = total.followed_by(change),
                None if is_complete => return Some(SecretChange::SET_AGAIN),
                // The first record after a gap never has a predecessor.
                None => {}
            }
        }
        (is_complete || total != SecretChange::NONE).then_some(total)
    }
}

impl Batch<'_> {
    /// Whether it has a masked record whose predecessor was not in the bundled directory.
    pub(crate) fn lacks_secret_marks(&self) -> bool {
        self.header.has_masked_secrets() && self.records().flatten().any(|it| lacks_mark(&it))
    }

    /// Whether `other` is the same batch from another bundle, and has no mark that this one lacks.
    pub(crate) fn has_all_secret_marks_of(&self, other: &[u8]) -> bool {
        let Some((header, records)) = uncompressed_records(other, self.record_buffer()) else {
            return false;
        };
        let is_as_good = |(record, other): (Record<'_>, Record<'_>)| {
            (record.offset, record.timestamp) == (other.offset, other.timestamp)
                && record.value.zip(other.value).is_some_and(|(x, y)| eq_ignoring_padding(x, y))
                && (lacks_mark(&other) || record.attributes == other.attributes)
        };
        header.epoch == self.header.epoch
            && header.record_count == self.header.record_count
            && self.records().flatten().zip(records.flatten()).all(is_as_good)
    }
}
