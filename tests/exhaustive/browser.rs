//! A million random keys, clicks and resizes: the browser neither panics nor hangs, draws inside
//! the screen, and keeps its cursor visible.

use kraftlens::internal::tui::FuzzDriver;
use rayon::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

const SAMPLES: [&str; 4] = [
    "sample-snapshots/every-record",
    "sample-snapshots/kafka-3.3.2-static/controller-3001/__cluster_metadata-0",
    "sample-snapshots/marked-controllers/static-quorum-log",
    "sample-snapshots/transactions",
];
const WALKS: u64 = 100;
/// Enough for 10,000 events, some of which take more than one byte.
const BYTES: usize = 11_500;

#[test]
fn browser_survives_million_random_keys() {
    let paths = SAMPLES.map(|sample| Path::new(env!("CARGO_MANIFEST_DIR")).join(sample));
    let panics = |walk: &u64| {
        let mut seed = *walk;
        let random = std::iter::repeat_with(|| {
            seed = seed
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            seed.to_be_bytes()[0]
        });
        let script: Vec<u8> = random.take(BYTES).collect();
        let walked = AssertUnwindSafe(|| FuzzDriver::open(&paths).unwrap().run_script(&script, 4));
        catch_unwind(walked).is_err()
    };
    let bad: Vec<u64> = (0..WALKS).into_par_iter().filter(panics).collect();
    assert!(bad.is_empty(), "seeds that panicked, see above: {bad:?}");
}
