//! Tells quickly whether a text has any of several hundred phrases.
//!
//! Every entry of a log is searched, and nearly none has a phrase. An automaton takes a dependent
//! memory access for each byte, and a vectorized search handles only a few dozen phrases. This one
//! hashes a sample of the text's windows, which do not depend on each other.

const WINDOW_BYTES: usize = 8;
const HASH_BITS: u32 = 16;

/// A set of phrases, whose ASCII case is ignored.
pub(crate) struct Sieve {
    /// The distance between the sampled windows of a text. Each phrase has this many windows in a
    /// row in `slots`, so one of them is sampled wherever the phrase is.
    stride: usize,
    /// By the hash of a window: its index in `groups`, where 0 is the empty one.
    slots: Vec<u16>,
    groups: Vec<Vec<Window>>,
}

struct Window {
    phrase: String,
    /// Where it begins in the phrase.
    offset: usize,
}

impl Sieve {
    /// `None` if a phrase is shorter than a window, or if there are too many.
    pub(crate) fn new(phrases: &[&str]) -> Option<Self> {
        let shortest = phrases.iter().map(|phrase| phrase.len()).min()?;
        let stride = shortest.checked_sub(WINDOW_BYTES)? + 1;

        let mut counts = vec![0_u32; 1 << HASH_BITS];
        for hash in phrases.iter().flat_map(|phrase| hash_windows(phrase)) {
            counts[hash] += 1;
        }

        let mut slots = vec![0; 1 << HASH_BITS];
        let mut groups = vec![Vec::new()];
        for phrase in phrases {
            // Words that many phrases have, such as "partition", are frequent in logs too.
            let hashes = Vec::from_iter(hash_windows(phrase));
            let frequency = |row: &[usize]| row.iter().map(|hash| counts[*hash]).sum::<u32>();
            let (first, row) =
                hashes.windows(stride).enumerate().min_by_key(|it| frequency(it.1))?;
            for (offset, hash) in (first..).zip(row) {
                let slot = &mut slots[*hash];
                if *slot == 0 {
                    *slot = u16::try_from(groups.len()).ok()?;
                    groups.push(Vec::new());
                }
                groups[usize::from(*slot)].push(Window { phrase: (*phrase).to_owned(), offset });
            }
        }
        Some(Self { stride, slots, groups })
    }

    pub(crate) fn is_match(&self, text: &str) -> bool {
        let text = text.as_bytes();
        let mut position = 0;
        while let Some(bytes) = text.get(position..).and_then(<[u8]>::first_chunk) {
            let group = usize::from(self.slots[hash(*bytes)]);
            if group != 0 && self.groups[group].iter().any(|it| it.is_at(text, position)) {
                return true;
            }
            position += self.stride;
        }
        false
    }
}

impl Window {
    /// Whether the whole phrase is in a text, with this window at `position`.
    fn is_at(&self, text: &[u8], position: usize) -> bool {
        let Some(start) = position.checked_sub(self.offset) else { return false };
        let found = text.get(start..start + self.phrase.len());
        found.is_some_and(|found| found.eq_ignore_ascii_case(self.phrase.as_bytes()))
    }
}

fn hash_windows(phrase: &str) -> impl Iterator<Item = usize> {
    phrase.as_bytes().windows(WINDOW_BYTES).filter_map(|it| it.first_chunk().copied()).map(hash)
}

/// Fibonacci hashing, without the bit in which the cases of a letter differ.
fn hash(window: [u8; WINDOW_BYTES]) -> usize {
    let folded = u64::from_le_bytes(window) | u64::from_le_bytes([0x20; WINDOW_BYTES]);
    (folded.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (u64::BITS - HASH_BITS)) as usize
}
