//! Keeps one copy of the bytes that several members have, in one archive or in many.
//!
//! The nodes of a cluster have the same batches in segments that begin at different offsets. So
//! the pool has *stretches* of a log, and a segment is a slice of one. Each byte is compared as it
//! streams by, and only those beyond the end of the stretch are stored. Offsets merely say where
//! to compare: a segment that differs anywhere moves to a stretch that has its own bytes.

use crate::source::{Bytes, checked};
use std::collections::{BTreeSet, HashMap};
use std::ffi::OsString;
use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// The offsets and the size of the batch that these bytes begin with, from its header alone.
pub(crate) type BatchFramer = fn(&[u8]) -> Option<(Range<i64>, usize)>;

/// How many stretches or files are tried. There are more only if their contents differ.
const MAX_CANDIDATES: usize = 16;

/// A segment that has moved this often gets a stretch that is joined with no other.
const MAX_MOVES: u32 = 3;

/// Joining copies a stretch, so a segment may cause that only for one of this many times its size.
const MAX_JOINED_RATIO: usize = 8;

const INDEX_INTERVAL_BYTES: usize = 64 << 10;

#[derive(Default)]
pub(super) struct Pool {
    stretches: Mutex<Stretches>,
    whole_files: Mutex<FilesByNameAndSize>,
}

type FilesByNameAndSize = HashMap<(OsString, usize), Vec<Weak<Bytes>>>;

// The contents can include secrets.
impl std::fmt::Debug for Pool {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Pool").finish_non_exhaustive()
    }
}

impl Pool {
    /// These bytes, or the equal ones of an earlier file with the same name.
    pub(super) fn share_file(&self, path: &Path, bytes: Bytes) -> Arc<Bytes> {
        let key = (path.file_name().unwrap_or_default().to_owned(), bytes.len());
        let mut files = self.whole_files.lock().unwrap_or_else(PoisonError::into_inner);
        let known = files.entry(key).or_default();
        known.retain(|file| file.strong_count() > 0);
        if let Some(equal) = known.iter().filter_map(Weak::upgrade).find(|it| ***it == *bytes) {
            return equal;
        }

        let bytes = Arc::new(bytes);
        if known.len() < MAX_CANDIDATES {
            known.push(Arc::downgrade(&bytes));
        }
        bytes
    }

    /// The memory that it takes, in bytes.
    pub(super) fn kept_bytes(&self) -> u64 {
        let in_stretches: usize = self.lock().all.iter().map(|it| it.bytes.len()).sum();
        let files = self.whole_files.lock().unwrap_or_else(PoisonError::into_inner);
        let in_use = files.values().flatten().filter_map(Weak::upgrade);
        in_use.map(|file| file.len()).fold(in_stretches, usize::saturating_add) as u64
    }

    fn lock(&self) -> MutexGuard<'_, Stretches> {
        self.stretches.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A segment whose bytes are in the pool.
#[derive(Clone, Debug)]
pub(super) struct PooledSegment {
    pool: Arc<Pool>,
    /// `None` while it is empty.
    start: Option<Place>,
    length: usize,
    declared_size: usize,
    framer: BatchFramer,
    move_count: u32,
}

#[derive(Clone, Copy, Debug)]
struct Place {
    stretch: usize,
    position: usize,
}

impl Place {
    fn plus(self, bytes: usize) -> Self {
        Self { position: self.position.saturating_add(bytes), ..self }
    }
}

impl PooledSegment {
    pub(super) fn new(pool: &Arc<Pool>, declared_size: u64, framer: BatchFramer) -> Self {
        let pool = Arc::clone(pool);
        let declared_size = declared_size as usize;
        Self { pool, start: None, length: 0, declared_size, framer, move_count: 0 }
    }

    pub(super) fn length(&self) -> usize {
        self.length
    }

    /// Whether less is left of its declared size than it has so far.
    pub(super) fn is_past_middle(&self) -> bool {
        self.declared_size.saturating_sub(self.length) <= self.length
    }

    /// While the result is in use, its stretch can neither grow nor be joined. So all archives
    /// should be unpacked before a log in them is opened.
    pub(super) fn bytes(&self) -> Bytes {
        self.bytes_in(&self.pool.lock())
    }

    fn bytes_in(&self, stretches: &Stretches) -> Bytes {
        let start = self.start.map(|start| stretches.resolve(start));
        let slice = start.and_then(|start| {
            let bytes = Arc::clone(&stretches.all.get(start.stretch)?.bytes);
            Some(Bytes::Slice(bytes, start.position..start.plus(self.length).position))
        });
        slice.unwrap_or_else(|| Bytes::Owned([].into()))
    }

    /// Adds the next bytes, and returns whether the pool had all of them already.
    pub(super) fn push(&mut self, chunk: &[u8]) -> io::Result<bool> {
        let pool = Arc::clone(&self.pool);
        let mut stretches = pool.lock();
        let stored_before = stretches.stored_bytes;
        let start = self.start.map(|start| stretches.resolve(start));
        match start {
            Some(start) if stretches.write(start.plus(self.length), chunk, self)? => {}
            _ => self.start = Some(self.move_to_other_stretch(chunk, &mut stretches)?),
        }
        self.length = self.length.saturating_add(chunk.len());
        Ok(stretches.stored_bytes == stored_before)
    }

    /// Finds or begins a stretch with the bytes so far, followed by `chunk`.
    fn move_to_other_stretch(&mut self, chunk: &[u8], all: &mut Stretches) -> io::Result<Place> {
        self.release_unused_memory_in(all);
        let earlier = self.bytes_in(all);
        let first_batch = (self.framer)(if earlier.is_empty() { chunk } else { &earlier });
        let offset = first_batch.map_or(i64::MIN, |(offsets, _)| offsets.start);
        self.move_count = self.move_count.saturating_add(1);

        if self.move_count <= MAX_MOVES {
            for start in all.places_of(offset, self.framer) {
                if all.write(start, &earlier, self)?
                    && all.write(start.plus(self.length), chunk, self)?
                {
                    // The segment that first reached a later stretch may have been too small.
                    all.join_from(start.stretch, None, self)?;
                    return Ok(start);
                }
            }
        }
        all.add(offset, &[&earlier, chunk], self)
    }

    /// Gives back what was reserved for the rest, if the segment ends before its declared size.
    pub(super) fn release_unused_memory(&self) {
        self.release_unused_memory_in(&mut self.pool.lock());
    }

    fn release_unused_memory_in(&self, stretches: &mut Stretches) {
        let Some(start) = self.start.map(|start| stretches.resolve(start)) else { return };
        if let Some(bytes) = stretches.all.get_mut(start.stretch).and_then(Stretch::unused_bytes) {
            bytes.shrink_to_fit();
        }
    }
}

#[derive(Default)]
struct Stretches {
    all: Vec<Stretch>,
    /// The first offset and the index of each that has not been joined to another.
    by_first_offset: BTreeSet<(i64, usize)>,
    /// A running total.
    stored_bytes: usize,
}

/// Consecutive batches. Bytes are only ever added at the end.
struct Stretch {
    bytes: Arc<Bytes>,
    /// The offset and the position of some batches, beginning with the first.
    index: Vec<(i64, usize)>,
    /// Those of the first batch whose header has not been seen.
    next_batch: (i64, usize),
    /// Where its bytes are now, once it has been joined to an earlier stretch.
    moved_to: Option<Place>,
}

impl Stretches {
    fn resolve(&self, mut place: Place) -> Place {
        while let Some(start) = self.all.get(place.stretch).and_then(|it| it.moved_to) {
            place = start.plus(place.position);
        }
        place
    }

    /// Where stretches have the batch at this offset, or would continue with it.
    fn places_of(&self, offset: i64, framer: BatchFramer) -> Vec<Place> {
        let nearest = self.by_first_offset.range(..=(offset, usize::MAX)).rev();
        let places = nearest.take(MAX_CANDIDATES).filter_map(|&(_, stretch)| {
            Some(Place { stretch, position: self.all.get(stretch)?.position_of(offset, framer)? })
        });
        places.collect()
    }

    /// Begins a stretch with these parts.
    fn add(&mut self, offset: i64, parts: &[&[u8]], segment: &PooledSegment) -> io::Result<Place> {
        let mut bytes = Vec::new();
        for part in parts {
            append(&mut bytes, part, 0)?;
        }
        self.stored_bytes = self.stored_bytes.wrapping_add(bytes.len());

        let stretch = self.all.len();
        let bytes = Arc::new(Bytes::Pooled(bytes));
        self.all.push(Stretch {
            bytes,
            index: Vec::new(),
            next_batch: (offset, 0),
            moved_to: None,
        });
        self.by_first_offset.insert((offset, stretch));
        self.join_reached(stretch, segment)?;
        Ok(Place { stretch, position: 0 })
    }

    /// Makes a stretch have these bytes at a place that is not beyond its end. Returns false if it
    /// has others there, or cannot grow.
    fn write(&mut self, place: Place, bytes: &[u8], segment: &PooledSegment) -> io::Result<bool> {
        let Some(stretch) = self.all.get_mut(place.stretch) else { return Ok(false) };
        if stretch.moved_to.is_some() {
            return Ok(false);
        }
        let rest = stretch.bytes.get(place.position..);
        let Some(new) = rest.and_then(|rest| continuation(rest, bytes)) else { return Ok(false) };
        if new.is_empty() {
            return Ok(true);
        }

        let Some(stored) = stretch.unused_bytes() else { return Ok(false) };
        append(stored, new, segment.declared_size.saturating_sub(segment.length))?;
        self.stored_bytes = self.stored_bytes.wrapping_add(new.len());
        self.join_reached(place.stretch, segment)?;
        Ok(true)
    }

    /// Indexes the new batches of a stretch, and joins the stretches that begin among them.
    fn join_reached(&mut self, index: usize, segment: &PooledSegment) -> io::Result<()> {
        let Some(stretch) = self.all.get_mut(index) else { return Ok(()) };
        let (from, _) = stretch.next_batch;
        stretch.index_new_batches(segment.framer);
        self.join_from(index, Some(from), segment)
    }

    /// Joins the stretches that begin among the batches of one: from this offset on, or among all.
    fn join_from(
        &mut self,
        index: usize,
        from: Option<i64>,
        segment: &PooledSegment,
    ) -> io::Result<()> {
        let Some(stretch) = self.all.get(index) else { return Ok(()) };
        let (to, _) = stretch.next_batch;
        let from = from.or(stretch.index.first().map(|(offset, _)| *offset)).unwrap_or(to);
        if from >= to || segment.move_count > MAX_MOVES {
            return Ok(());
        }

        let reached = self.by_first_offset.range((from, 0)..(to, 0)).take(MAX_CANDIDATES);
        for (offset, later) in Vec::from_iter(reached.copied()) {
            if let Ok([stretch, other]) = self.all.get_disjoint_mut([index, later])
                && other.bytes.len() <= segment.declared_size.saturating_mul(MAX_JOINED_RATIO)
                && let Some(position) = stretch.position_of(offset, segment.framer)
                && stretch.take_bytes_of(other, position)?
            {
                other.moved_to = Some(Place { stretch: index, position });
                other.index = Vec::new();
                stretch.index_new_batches(segment.framer);
                self.by_first_offset.remove(&(offset, later));
            }
        }
        Ok(())
    }
}

impl Stretch {
    /// Its bytes, unless a reader has a slice of them.
    fn unused_bytes(&mut self) -> Option<&mut Vec<u8>> {
        match Arc::get_mut(&mut self.bytes)? {
            Bytes::Pooled(bytes) => Some(bytes),
            _ => None,
        }
    }

    fn index_new_batches(&mut self, framer: BatchFramer) {
        loop {
            let (_, position) = self.next_batch;
            let Some((offsets, size)) = self.bytes.get(position..).and_then(framer) else { return };
            let indexed = self.index.last().map(|(_, last)| position.saturating_sub(*last));
            if indexed.is_none_or(|distance| distance >= INDEX_INTERVAL_BYTES) {
                self.index.push((offsets.start, position));
            }
            self.next_batch = (offsets.end, position.saturating_add(size));
        }
    }

    fn position_of(&self, offset: i64, framer: BatchFramer) -> Option<usize> {
        if offset >= self.next_batch.0 {
            return (offset == self.next_batch.0).then_some(self.next_batch.1);
        }

        let after = self.index.partition_point(|(indexed, _)| *indexed <= offset);
        let &(_, start) = self.index.get(after.checked_sub(1)?)?;
        let mut position = start;
        while position.saturating_sub(start) < INDEX_INTERVAL_BYTES {
            let (offsets, size) = framer(self.bytes.get(position..)?)?;
            if offsets.start == offset {
                return Some(position);
            }
            position = position.saturating_add(size);
        }
        None
    }

    /// Continues with the bytes of `later` from this position on, if those that both have are equal.
    fn take_bytes_of(&mut self, later: &mut Self, position: usize) -> io::Result<bool> {
        let Some((bytes, later)) = self.unused_bytes().zip(later.unused_bytes()) else {
            return Ok(false);
        };
        let Some((before, common)) = bytes.split_at_checked(position) else { return Ok(false) };
        let Some(new) = continuation(common, later) else { return Ok(false) };

        // The smaller part is copied, since it takes twice its memory meanwhile.
        if new.len() <= before.len() {
            append(bytes, new, 0)?;
        } else {
            let length = later.len();
            append(later, before, 0)?;
            later.copy_within(..length, position);
            later.get_mut(..position).unwrap_or_default().copy_from_slice(before);
            std::mem::swap(bytes, later);
        }
        *later = Vec::new();
        Ok(true)
    }
}

/// What `bytes` has beyond `known`. `None` if they differ before either ends.
fn continuation<'a>(known: &[u8], bytes: &'a [u8]) -> Option<&'a [u8]> {
    let (common, rest) = bytes.split_at(bytes.len().min(known.len()));
    known.starts_with(common).then_some(rest)
}

/// If it has to grow, `bytes` gets room for `expected` more, since growing may copy them.
fn append(bytes: &mut Vec<u8>, more: &[u8], expected: usize) -> io::Result<()> {
    let wanted = expected.max(bytes.len() / 16).max(more.len());
    if bytes.spare_capacity_mut().len() < more.len()
        && bytes.try_reserve_exact(wanted).is_err()
        && bytes.try_reserve_exact(more.len()).is_err()
    {
        return checked(Err(rustix::io::Errno::NOMEM.into()));
    }
    bytes.extend_from_slice(more);
    Ok(())
}
