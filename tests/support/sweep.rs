//! A test that sweeps many cases runs a fixed sample of them, unless `KRAFTLENS_MANY_CASES` is set.
//! `.ci/run` runs both. What a test asserts about its own coverage is required of the full run.

#![allow(dead_code, reason = "each test binary uses only a part")]

use std::io::Write as _;

/// Whether all cases are run. Call it on the test's own thread, which has the test's name.
pub(crate) fn is_full() -> bool {
    record_test_name();
    std::env::var_os("KRAFTLENS_MANY_CASES").is_some()
}

/// Appends the test's name to the file `KRAFTLENS_SWEEP_LIST`. That is how `.ci/run` learns which
/// tests to run again in full.
fn record_test_name() {
    let Some(path) = std::env::var_os("KRAFTLENS_SWEEP_LIST") else { return };

    let thread = std::thread::current();
    let name = thread.name().filter(|name| name.contains("::"));
    let name = name.expect("a sweep chooses its cases on the test's own thread");

    let file = std::fs::OpenOptions::new().create(true).append(true).open(path);
    let mut file = file.expect("the list of sweeps can be opened");
    file.write_all(format!("{name}\n").as_bytes()).expect("the list of sweeps can be written");
}

/// Chooses a number of cases, a range of seeds or a minimum of coverage.
pub(crate) fn quick_or_full<T>(quick: T, full: T) -> T {
    if is_full() { full } else { quick }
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
