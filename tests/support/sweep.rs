//! A test that sweeps many cases runs a fixed sample of them in `cargo test`, and all of them in
//! the second tier, which has the feature `exhaustive`. What a test asserts about its own coverage
//! is required of the full run.

#![allow(dead_code, reason = "each test binary uses only a part")]

use std::ops::RangeInclusive;

/// Whether all cases are run.
pub(crate) fn is_full() -> bool {
    cfg!(feature = "exhaustive")
}

/// Chooses a number of cases, a range of seeds or a minimum of coverage.
pub(crate) fn quick_or_full<T>(quick: T, full: T) -> T {
    if is_full() { full } else { quick }
}

/// The seeds in `KRAFTLENS_SEEDS`, such as `17` or `0-999`, which replace those of a test.
pub(crate) fn requested_seeds() -> Option<RangeInclusive<u64>> {
    let text = std::env::var("KRAFTLENS_SEEDS").ok()?;
    let (first, last) = text.split_once('-').unwrap_or((&text, &text));
    Some(first.parse().unwrap()..=last.parse().unwrap())
}

/// One of every `n` consecutive cases, or all of them in a full run.
pub(crate) fn one_in<T>(n: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    if is_full() { cases.into_iter().collect() } else { sample(n, cases) }
}

/// One of every `n` consecutive cases, always the same ones.
pub(crate) fn sample<T>(n: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    /// 2^32 divided by the golden ratio. Its multiples are evenly spread and have no short period.
    const GOLDEN_RATIO: u32 = 0x9e37_79b9;

    let mut cases = cases.into_iter();
    let mut sample = Vec::new();
    let mut fraction = 0_u32;
    loop {
        let mut group: Vec<T> = cases.by_ref().take(n).collect();
        if group.is_empty() {
            return sample;
        }

        // With a fixed position, a product of lists could give the same value of one every time.
        fraction = fraction.wrapping_add(GOLDEN_RATIO);
        let position = (u64::from(fraction) * group.len() as u64) >> 32;
        sample.push(group.swap_remove(position as usize));
    }
}
