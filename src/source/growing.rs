//! Memory for a file that is written to while it is read: what is added comes behind what is there, and
//! what is there never moves.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

/// Bytes that grow at their end.
pub(super) struct Growing {
    /// Addresses set aside for all that may come; the system gives memory for what is written alone.
    memory: memmap2::MmapRaw,
    /// How many bytes from the first on are there for everybody. They are never written again.
    filled: AtomicUsize,
    /// Whoever writes behind them.
    adding: Mutex<()>,
}

impl Growing {
    /// Sets addresses aside for so many bytes, or for fewer where the system refuses that many, down to
    /// `least`.
    pub(super) fn new(most: usize, least: usize) -> io::Result<Self> {
        let mut bytes = most.max(least).max(1);
        let memory = loop {
            let mut wanted = memmap2::MmapOptions::new();
            match wanted.len(bytes).no_reserve_swap().map_anon() {
                Ok(memory) => break memory,
                Err(error) if bytes <= least => return Err(error),
                Err(_) => bytes = (bytes / 2).max(least),
            }
        };
        Ok(Self { memory: memory.into(), filled: AtomicUsize::new(0), adding: Mutex::new(()) })
    }

    #[expect(unsafe_code, reason = "a slice that stays while more is written behind it cannot be had otherwise")]
    pub(super) fn bytes(&self) -> &[u8] {
        let filled = self.filled.load(Ordering::Acquire);
        // SAFETY: `filled` is never more than the mapping has, which lives as long as `self`; bytes below
        // it were written before it was raised, and nothing writes below it afterwards (see `add`).
        unsafe { std::slice::from_raw_parts(self.memory.as_ptr(), filled) }
    }

    /// Adds up to `most` bytes: `write` puts them into memory that nobody else sees and returns how many
    /// of them, from the first on, are to be there. Reports how many came to be.
    #[expect(unsafe_code, reason = "as for `bytes`")]
    pub(super) fn add(&self, most: usize, write: impl FnOnce(&mut [u8]) -> io::Result<usize>) -> io::Result<usize> {
        let _alone = self.adding.lock().unwrap_or_else(PoisonError::into_inner);
        let filled = self.filled.load(Ordering::Relaxed);
        let free = self.memory.len().saturating_sub(filled).min(most);
        // SAFETY: the range is inside the mapping and behind `filled`, so no slice of `bytes` reaches
        // it; the lock keeps every other writer out. The memory is the system's zeros at first.
        let room = unsafe {
            let start = self.memory.as_mut_ptr().add(filled);
            std::slice::from_raw_parts_mut(start, free)
        };
        let added = write(room)?.min(free);
        self.filled.store(filled.saturating_add(added), Ordering::Release);
        Ok(added)
    }

    /// How many bytes may still be added.
    pub(super) fn room(&self) -> usize {
        let filled = self.filled.load(Ordering::Acquire);
        self.memory.len().saturating_sub(filled)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_there_stays_while_more_comes() {
        let growing = Growing::new(1 << 40, 8).unwrap();
        let write = |text: &'static [u8], keep: usize| {
            let added = growing.add(text.len(), |room| {
                room.copy_from_slice(text);
                Ok(keep)
            });
            added.unwrap()
        };
        assert_eq!(write(b"whole, half", 7), 7);
        let first = growing.bytes();
        assert_eq!(write(b"done", 4), 4);
        assert_eq!((first, growing.bytes()), (&b"whole, "[..], &b"whole, done"[..]));
        assert!(growing.add(1, |_| Err(io::ErrorKind::Other.into())).is_err());
        assert_eq!(growing.bytes().len(), 11);
    }

    #[test]
    fn no_more_is_taken_than_there_is_room_for() {
        let growing = Growing::new(3, 3).unwrap();
        assert_eq!(growing.add(9, |room| Ok(room.len() + 5)).unwrap(), 3);
        assert_eq!((growing.bytes(), growing.room()), (&[0; 3][..], 0));
    }
}
