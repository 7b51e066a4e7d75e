//! Finds quickly which of several hundred phrases a text has.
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
    phrases: Vec<String>,
}

struct Window {
    /// The index of its phrase.
    phrase: usize,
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
        for (index, phrase) in phrases.iter().enumerate() {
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
                groups[usize::from(*slot)].push(Window { phrase: index, offset });
            }
        }
        let phrases = phrases.iter().map(|phrase| (*phrase).to_owned()).collect();
        Some(Self { stride, slots, groups, phrases })
    }

    /// The index of each phrase in a text, and where it begins.
    pub(crate) fn find_iter<'a>(&'a self, text: &'a str) -> Matches<'a> {
        Matches { sieve: self, text: text.as_bytes(), next_position: 0, position: 0, windows: &[] }
    }
}

pub(crate) struct Matches<'a> {
    sieve: &'a Sieve,
    text: &'a [u8],
    next_position: usize,
    /// Where the text has the hash of `windows`.
    position: usize,
    /// Those that have not been compared yet.
    windows: &'a [Window],
}

impl Iterator for Matches<'_> {
    type Item = (usize, usize);

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            while let Some(window) = self.windows.split_off_first() {
                if let Some(start) = self.find_start(window) {
                    return Some((window.phrase, start));
                }
            }
            self.advance()?;
        }
    }
}

impl Matches<'_> {
    /// Moves to the next sampled window that some phrase may have.
    fn advance(&mut self) -> Option<()> {
        let sieve = self.sieve;
        let mut position = self.next_position;
        loop {
            let bytes = self.text.get(position..)?.first_chunk()?;
            let group = usize::from(sieve.slots[hash(*bytes)]);
            if group != 0 {
                self.position = position;
                self.next_position = position + sieve.stride;
                self.windows = &sieve.groups[group];
                return Some(());
            }
            position += sieve.stride;
        }
    }

    /// Where the phrase of a window begins, if the text has all of it.
    fn find_start(&self, window: &Window) -> Option<usize> {
        let phrase = self.sieve.phrases[window.phrase].as_bytes();
        let start = self.position.checked_sub(window.offset)?;
        self.text.get(start..start + phrase.len())?.eq_ignore_ascii_case(phrase).then_some(start)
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
