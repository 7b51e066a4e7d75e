//! Every single-bit flip and every truncation of small real files: nothing panics or hangs, and
//! every flip that a CRC covers is reported at its batch. Also runs the hostile files, and a
//! million random keys in the browser. Takes some minutes in an optimized build, so it is separate
//! from the other tests: `.ci/run exhaustive`.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot continue has failed")]

mod browser;
#[path = "../support/hostile/mod.rs"]
mod hostile;

use kraftlens::internal::base::ids::Position;
use kraftlens::internal::base::problem::Code;
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::model::DerivedState;
use kraftlens::internal::query::tree::{Node, Secrets, Tree};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The directory and name of each file to damage. They cover every codec, decommissioned
/// controllers, transactions, static configs and a middle segment. The other files of the directory
/// stay intact beside the damaged one.
const FILES: &[(&str, &str)] = &[
    ("sample-snapshots/codecs/none", "00000000000000000900.log"),
    ("sample-snapshots/codecs/gzip", "00000000000000000900-0000000002.checkpoint"),
    ("sample-snapshots/codecs/snappy", "00000000000000000900-0000000002.checkpoint"),
    ("sample-snapshots/codecs/lz4", "00000000000000000900.log"),
    ("sample-snapshots/codecs/zstd", "00000000000000000900-0000000002.checkpoint"),
    ("sample-snapshots/marked-controllers/static-quorum-log", "00000000000000000000.log"),
    (
        "sample-snapshots/marked-controllers/option-a-and-g",
        "00000000000000005000-0000000004.checkpoint",
    ),
    ("sample-snapshots/transactions", "00000000000000000000.log"),
    (
        "sample-snapshots/kafka-3.3.2-static/controller-3001/__cluster_metadata-0",
        "00000000000000000099-0000000001.checkpoint",
    ),
    // The middle one of three segments.
    (
        "tests/data/cases/segments/three-segments-two-snapshots/node/__cluster_metadata-0",
        "00000000000000000008.log",
    ),
    // With the static configs of a broker.
    (
        "tests/data/cases/configs/static-default-and-override/__cluster_metadata-0",
        "00000000000000000000.log",
    ),
];

/// The byte range of a batch that holds the CRC and everything it covers.
const CRC: Range<u64> = 17..u64::MAX;

struct Damaged {
    /// Contains only the directory of `file`: opening a log also lists its parent, and the system's
    /// temporary directory may be large.
    _parent: tempfile::TempDir,
    file: PathBuf,
    bytes: Vec<u8>,
    batches: Vec<Range<u64>>,
}

impl Damaged {
    fn new(dir: &str, name: &str) -> Self {
        let project = Path::new(env!("CARGO_MANIFEST_DIR"));
        let parent = tempfile::tempdir().unwrap();
        let copy = parent.path().join("__cluster_metadata-0");
        std::fs::create_dir(&copy).unwrap();
        for entry in std::fs::read_dir(project.join(dir)).unwrap() {
            let path = entry.unwrap().path();
            if path.is_file() {
                std::fs::copy(&path, copy.join(path.file_name().unwrap())).unwrap();
            }
        }
        let file = copy.join(name);
        let bytes = std::fs::read(&file).unwrap();
        let intact = Log::open(&file, &LogOptions::default()).unwrap();
        assert!(!mentions(&intact, Code::CrcMismatch, None), "{dir} must be intact");
        let batches = intact
            .batches()
            .map(|b| b.position().0..b.position().0 + b.bytes().len() as u64)
            .collect();
        Self { _parent: parent, file, bytes, batches }
    }

    /// Writes these bytes to the file and reads the state of the directory. With `deep`, also
    /// visits every tree node and its fields.
    fn read(&self, bytes: &[u8], deep: bool) -> Option<Arc<Log>> {
        std::fs::write(&self.file, bytes).unwrap();
        // An error is acceptable: the file may no longer be recognizable as metadata.
        let log = Arc::new(Log::open(self.file.parent().unwrap(), &LogOptions::default()).ok()?);
        let state = State::read(Arc::clone(&log));
        if deep {
            let tree = Tree::new(&state, Secrets::Masked);
            let derived = DerivedState::new(&state);
            let mut nodes = vec![Node::Root];
            while let Some(node) = nodes.pop() {
                assert!(tree.fields(&node, &derived).labeled_lines().len() < 100_000);
                nodes.extend(tree.children(&node).into_iter().map(|child| child.node));
            }
        }
        Some(log)
    }

    fn batch_at(&self, byte: u64) -> Option<&Range<u64>> {
        self.batches.iter().find(|batch| batch.contains(&byte))
    }
}

fn mentions(log: &Log, code: Code, position: Option<Position>) -> bool {
    log.defects()
        .stored()
        .iter()
        .any(|f| f.code == code && (position.is_none() || f.location.position == position))
}

#[test]
fn every_bit_flip_is_reported() {
    let flip_all = |(dir, name): &(&str, &str)| {
        let damaged = Damaged::new(dir, name);
        // A refusal counts as a report, so it must be the flip that causes it.
        let intact = damaged.read(&damaged.bytes, false).expect("the intact files open");
        assert!(!mentions(&intact, Code::CrcMismatch, None), "{dir}/{name}");
        drop(intact);

        let mut tried = 0u64;
        for byte in 0..damaged.bytes.len() {
            for bit in 0..8 {
                let mut bytes = damaged.bytes.clone();
                bytes[byte] ^= 1 << bit;
                let log = damaged.read(&bytes, bit == 0 && byte % 16 == 0);
                tried += 1;
                let batch = damaged.batch_at(byte as u64).unwrap();
                if CRC.contains(&(byte as u64 - batch.start)) {
                    let reported = log.as_ref().is_none_or(|log| {
                        mentions(log, Code::CrcMismatch, Some(Position(batch.start)))
                            || log.ignored_files().iter().any(|p| p.path.ends_with(name))
                    });
                    assert!(reported, "{dir}/{name}: bit {bit} of byte {byte} is not reported");
                }
            }
        }
        tried
    };
    let tried: u64 = std::thread::scope(|scope| {
        let threads: Vec<_> =
            FILES.iter().map(|file| scope.spawn(move || flip_all(file))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).sum()
    });
    println!("{tried} flips");
    assert!(tried > 100_000, "only {tried} flips");
}

#[test]
fn every_truncation_is_reported() {
    let mut tried = 0u64;
    for (dir, name) in FILES {
        let damaged = Damaged::new(dir, name);
        for end in 0..damaged.bytes.len() {
            let log = damaged.read(&damaged.bytes[..end], end % 16 == 0);
            tried += 1;
            let is_batch_boundary = damaged.batches.iter().any(|batch| batch.end == end as u64);
            if let Some(log) = log
                && name.ends_with(".log")
                && !is_batch_boundary
                && end > 0
            {
                // The first bytes of an offset may be zeros, which are reported as a zero tail.
                let reported = mentions(&log, Code::TruncatedBatch, None)
                    || mentions(&log, Code::ZeroTail, None);
                assert!(reported, "{dir}/{name} cut at {end}");
            }
        }
    }
    println!("{tried} cuts");
    assert!(tried > 10_000, "only {tried} cuts");
}
