//! Following: a log that a writer appends to, in whatever pieces, is the log that it comes to be.

use crate::support::samples;
use kraftlens::ids::Offset;
use kraftlens::image::{Change, Followed, News, Observer, State};
use kraftlens::log::writer::segment_name;
use kraftlens::log::{Diverged, Log, Options};
use kraftlens::problem::Code;
use kraftlens::source::RecordRef;
use kraftlens::tree::{Secrets, Tree};
use std::convert::Infallible;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

fn lines(state: &State) -> Vec<String> {
    let mut lines = Vec::new();
    Tree::new(state, Secrets::Revealed)
        .kafka_lines(&mut |line| {
            lines.push(line.to_string());
            Ok::<_, Infallible>(())
        })
        .unwrap();
    lines.sort();
    lines
}

/// What is known of a state besides its image.
fn around(state: &State) -> String {
    let log = state.image().log();
    let file = |file: &kraftlens::log::LogFile| {
        let origins = log.batches_of(file).map(|batch| batch.place().to_string());
        (file.kind(), file.size(), origins.collect::<Vec<_>>())
    };
    let files: Vec<_> = log.segments().iter().map(file).collect();
    let codes: Vec<_> = state.defects().counts().collect();
    let records = state.log_tally().records();
    let leaders = state.image().quorum().leaders().len();
    format!("{files:?} {:?} {codes:?} {records} {leaders}", log.log_end())
}

fn is_as_read_anew(followed: &Followed, folder: &Path) {
    let options = Options { follow: true, ..Options::default() };
    let anew = State::read(Arc::new(Log::open(folder, &options).unwrap()));
    let state = followed.state();
    assert_eq!(lines(&state), lines(&anew));
    assert_eq!(around(&state), around(&anew));
}

fn append(path: &Path, bytes: &[u8]) {
    let file = OpenOptions::new().append(true).create(true).open(path);
    file.unwrap().write_all(bytes).unwrap();
}

/// A directory with the beginning of a real log, and the rest of it.
fn begun(first: usize) -> (tempfile::TempDir, PathBuf, Vec<u8>) {
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let bytes = std::fs::read(sample.join(segment_name(Offset(0)))).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(segment_name(Offset(0)));
    append(&path, &bytes[..first]);
    (folder, path, bytes[first..].to_vec())
}

#[test]
fn pieces_of_any_length_become_the_log() {
    for length in [61, 1000, 4099] {
        let (folder, path, rest) = begun(2000);
        let mut followed = Followed::open(folder.path(), Options::default()).unwrap();
        let mut grown = 0;
        for piece in rest.chunks(length) {
            append(&path, piece);
            let news = followed.advance().unwrap();
            grown += u32::from(news.is_some());
            assert!(!matches!(news, Some(News::Other(_))), "{news:?}");
            // A batch that is not whole yet is no damage.
            assert_eq!(followed.state().defects().kept(), []);
        }
        assert!(grown > 3, "{grown} steps of {length} bytes");
        assert_eq!(followed.advance().unwrap(), None);
        is_as_read_anew(&followed, folder.path());
    }
}

/// Batches of the log from a place on: as many as are wanted, each a byte range of the file.
fn batches(bytes: &[u8]) -> Vec<&[u8]> {
    let mut rest = bytes;
    let mut found = Vec::new();
    while let Some(size) = rest.get(8..12) {
        let length = 12 + i32::from_be_bytes(size.try_into().unwrap()) as usize;
        let (batch, behind) = rest.split_at(length);
        found.push(batch);
        rest = behind;
    }
    found
}

fn base(batch: &[u8]) -> Offset {
    Offset(i64::from_be_bytes(batch[..8].try_into().unwrap()))
}

#[test]
fn the_log_goes_on_in_new_segments_and_snapshots_are_told() {
    let (folder, path, rest) = begun(0);
    let all = batches(&rest);
    append(&path, all[0]);
    let mut followed = Followed::open(folder.path(), Options::default()).unwrap();
    let mut path = path;
    for (n, batch) in all.iter().enumerate().skip(1) {
        if n % 7 == 0 {
            path = folder.path().join(segment_name(base(batch)));
            // A new segment is there before it holds anything.
            append(&path, b"");
            if n % 2 == 0 {
                followed.advance().unwrap();
            }
        }
        append(&path, batch);
        // Now and then several batches, and a segment with all of its own, come at once.
        if n % 11 < 8 {
            let news = followed.advance().unwrap();
            assert!(matches!(news, Some(News::More { .. })), "{n}: {news:?}");
        }
    }
    followed.advance().unwrap();
    is_as_read_anew(&followed, folder.path());
    assert_eq!(followed.log().segments().len(), all.len().div_ceil(7));

    let name = "00000000000000000080-0000000001.checkpoint";
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    std::fs::copy(sample.join(name), folder.path().join(name)).unwrap();
    let Some(News::More { batches, snapshots }) = followed.advance().unwrap() else {
        panic!("the snapshot is not told");
    };
    assert!(batches.is_empty());
    let told = &followed.log().passed_over()[snapshots];
    assert_eq!((told.len(), told[0].path.file_name().unwrap()), (1, name.as_ref()));
    assert_eq!(followed.advance().unwrap(), None);

    // Kafka deletes segments that a snapshot covers.
    std::fs::remove_file(folder.path().join(segment_name(Offset(0)))).unwrap();
    assert_eq!(followed.advance().unwrap(), None);
}

#[test]
fn a_log_that_was_cut_is_read_again() {
    let (folder, path, rest) = begun(0);
    let all = batches(&rest);
    let whole: usize = all.iter().map(|batch| batch.len()).sum();
    append(&path, &rest[..whole]);
    let mut followed = Followed::open(folder.path(), Options::default()).unwrap();
    let (cut, kept) = all.split_last().unwrap();
    let at = base(cut);
    let end = whole - cut.len();
    let cut_there = News::Other(Diverged { ended: Offset(at.0 + 1), at, begins: None });

    // To the same length, as when a record of another leader takes the place of one: the epoch differs.
    let mut bytes = rest[..whole].to_vec();
    bytes[end + 12..end + 16].copy_from_slice(&99i32.to_be_bytes());
    std::fs::write(&path, &bytes).unwrap();
    assert_eq!(followed.advance().unwrap(), Some(cut_there.clone()));
    is_as_read_anew(&followed, folder.path());

    // Shorter.
    std::fs::write(&path, &bytes[..end]).unwrap();
    assert_eq!(followed.advance().unwrap(), Some(cut_there));
    is_as_read_anew(&followed, folder.path());
    assert_eq!(followed.log().batch_count(), kept.len());
    assert_eq!(followed.advance().unwrap(), None);

    // Another log in its place, which a snapshot covers that was fetched.
    std::fs::remove_file(&path).unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let name = "00000000000000000158-0000000001.checkpoint";
    std::fs::copy(sample.join(name), folder.path().join(name)).unwrap();
    append(&folder.path().join(segment_name(Offset(158))), b"");
    let parted = |ended, at, begins| Some(News::Other(Diverged { ended, at, begins }));
    let fetched = Offset(158);
    assert_eq!(followed.advance().unwrap(), parted(at, fetched, None));
    is_as_read_anew(&followed, folder.path());

    // And one that begins later than all that was known.
    std::fs::remove_file(folder.path().join(segment_name(Offset(158)))).unwrap();
    append(&folder.path().join(segment_name(Offset(500))), b"");
    let news = followed.advance().unwrap();
    assert_eq!(news, parted(fetched, fetched, Some(Offset(500))));
}

/// What `format` wrote is state until the first leader writes, and then nothing of it is.
#[test]
fn a_cluster_is_followed_from_its_first_record_on() {
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let bytes = std::fs::read(sample.join(segment_name(Offset(0)))).unwrap();
    let name = "00000000000000000000-0000000000.checkpoint";
    let folder = tempfile::tempdir().unwrap();
    std::fs::copy(sample.join(name), folder.path().join(name)).unwrap();
    let path = folder.path().join(segment_name(Offset(0)));
    append(&path, b"");
    let mut followed = Followed::open(folder.path(), Options::default()).unwrap();
    for batch in batches(&bytes) {
        append(&path, batch);
        match followed.advance().unwrap() {
            Some(News::Other(parted)) => assert!(!parted.is_loss(), "{parted:?}"),
            news => assert!(news.is_some()),
        }
        is_as_read_anew(&followed, folder.path());
    }
    assert_eq!(followed.log().checkpoint().map(|file| file.kind()), None);
}

#[test]
fn damage_is_told_when_waiting_will_not_mend_it() {
    let (folder, path, rest) = begun(0);
    let all = batches(&rest);
    append(&path, all[0]);
    let mut followed = Followed::open(folder.path(), Options::default()).unwrap();
    let mut bad = all[1].to_vec();
    *bad.last_mut().unwrap() ^= 1;
    append(&path, &bad);
    // Its last bytes may be on their way.
    assert_eq!(followed.advance().unwrap(), None);
    assert!(followed.advance().unwrap().is_some());
    let codes = |followed: &Followed| -> Vec<Code> {
        let found = followed.log().defects().kept();
        found.iter().map(|problem| problem.code).collect()
    };
    assert_eq!(codes(&followed), [Code::CrcMismatch]);

    // Half a batch is waited for until the log goes on elsewhere.
    append(&path, &all[2][..all[2].len() / 2]);
    assert_eq!(followed.advance().unwrap(), None);
    let next = folder.path().join(segment_name(base(all[3])));
    append(&next, all[3]);
    assert!(followed.advance().unwrap().is_some());
    assert_eq!(codes(&followed), [Code::CrcMismatch, Code::CutBatch]);
    assert_eq!(followed.log().log_end(), Some(base(all[4])));
}

#[test]
fn changes_are_told_once_and_transactions_when_they_end() {
    #[derive(Default)]
    struct Counter(Vec<RecordRef>);
    impl Observer for Counter {
        fn change(&mut self, at: RecordRef, _: &Change) {
            self.0.push(at);
        }
    }
    let sample = samples().join("transactions").join(segment_name(Offset(0)));
    let bytes = std::fs::read(sample).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(segment_name(Offset(0)));
    append(&path, b"");
    let mut followed = Followed::new(folder.path(), Options::default()).unwrap();
    let mut told = followed.read(Counter::default());
    for batch in batches(&bytes) {
        append(&path, batch);
        assert!(followed.look().unwrap().is_some());
        told = followed.read(told);
    }
    let log = Arc::new(Log::open(folder.path(), &Options::default()).unwrap());
    let mut wanted = Vec::new();
    State::read_watched(log, &mut |at, _| wanted.push(at.position()));
    let told: Vec<_> = told.0.iter().map(|at| at.position()).collect();
    assert_eq!(told, wanted);
}

#[test]
fn what_cannot_grow_is_refused() {
    let refused = |path: &str| {
        let error = Followed::open(&samples().join(path), Options::default()).unwrap_err();
        error.to_string()
    };
    let node = "kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0";
    let checkpoint = format!("{node}/00000000000000000158-0000000001.checkpoint");
    assert!(refused(&checkpoint).contains("a snapshot"));
}
