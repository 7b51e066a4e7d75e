//! Batches found in bytes of which nothing else is known.

use crate::support::{project, samples, walk};
use kraftlens::carve::{Carving, Choice, Fault, Holds, Of, Region, carve};
use kraftlens::ids::{Epoch, Offset, Position, Timestamp};
use kraftlens::log::writer::{BatchWriter, control_key};
use kraftlens::log::{Log, Options};

fn carved(bytes: &[u8]) -> Carving {
    carve(bytes, &mut |_| {})
}

fn saved(carving: &Carving, choice: &Choice, bytes: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    carving.choose(choice).write(bytes, &mut out).unwrap();
    out
}

/// Bytes without any order, the same at every run.
fn noise(seed: &mut u32, length: usize) -> Vec<u8> {
    let byte = |_| {
        *seed = seed.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (*seed >> 24) as u8
    };
    (0..length).map(byte).collect()
}

fn metadata(name: &str) -> std::path::PathBuf {
    samples().join(name).join("__cluster_metadata-0")
}

#[test]
fn each_batch_between_random_bytes_is_found_at_its_byte() {
    for sample in ["kafka-3.9.2-static", "kafka-4.4.0-dynamic"] {
        let path = metadata(&format!("{sample}/controller-3001")).join("00000000000000000000.log");
        let log = Log::open(&path, &Options::default()).unwrap();
        let (mut dump, mut known, mut seed) = (Vec::new(), Vec::new(), 7);
        for (n, batch) in log.batches().enumerate() {
            dump.extend(noise(&mut seed, n * 37 % 1009));
            known.push((dump.len() as u64, batch.header().base_offset));
            dump.extend(batch.bytes());
        }
        dump.extend(noise(&mut seed, 100_000));
        let carving = carved(&dump);
        let found: Vec<_> = carving.batches.iter().map(|b| (b.found.position.0, b.found.base_offset)).collect();
        assert!(known.len() > 40, "{} batches", known.len());
        assert_eq!(found, known);
        assert!(carving.runs.iter().all(|run| run.of == Of::Log));
        assert_eq!(carving.suspects, []);
        assert_eq!(carving.offsets().len(), 1);
        // Put together again it is the file.
        let segment = saved(&carving, &Choice::default(), &dump);
        assert_eq!(segment, std::fs::read(&path).unwrap());
    }
}

#[test]
fn what_reading_a_file_finds_carving_finds_too() {
    let mut compressed = 0;
    for path in walk(&samples()) {
        let name = path.to_str().unwrap();
        if !name.ends_with(".log") && !name.ends_with(".checkpoint") {
            continue;
        }
        let carving = carved(&std::fs::read(&path).unwrap());
        let Ok(log) = Log::open(&path, &Options::default()) else {
            // The data of a topic, or an empty file.
            let other = |of: Of| matches!(of, Of::Other | Of::Unknown);
            assert!(carving.runs.iter().all(|run| other(run.of)), "{name}");
            continue;
        };
        let known: Vec<_> = log.batches().map(|b| (b.position(), b.header().base_offset, b.header().epoch)).collect();
        let found: Vec<_> =
            carving.batches.iter().map(|b| (b.found.position, b.found.base_offset, b.found.epoch)).collect();
        assert_eq!(found, known, "{name}");
        let of = if name.ends_with(".log") { Of::Log } else { Of::Checkpoint };
        let runs: Vec<_> = carving.runs.iter().map(|run| run.of).collect();
        // What format wrote for the first leader has neither header nor footer.
        if name.ends_with("/bootstrap.checkpoint") {
            assert!(runs.len() == 1, "{name}: {runs:?}");
        } else {
            assert_eq!(runs, [of], "{name}");
        }
        let mut batches = carving.batches.iter();
        let packed = |b: &kraftlens::carve::Batch| b.found.codec != kraftlens::log::Codec::None;
        compressed += usize::from(batches.any(packed));
    }
    assert!(compressed >= 4, "{compressed} files with compressed batches");
}

#[test]
fn a_checkpoint_in_the_same_dump_stays_out_of_the_log() {
    let folder = metadata("kafka-4.4.0-dynamic/controller-3001");
    let read = |name: &str| std::fs::read(folder.join(name)).unwrap();
    let log = read("00000000000000000000.log");
    let checkpoint = read("00000000000000000158-0000000001.checkpoint");
    // Its header is torn off; the footer still tells what it is.
    let first = u32::from_be_bytes(checkpoint[8..12].try_into().unwrap()) as usize + 12;
    for checkpoint in [&checkpoint[..], &checkpoint[first..]] {
        let dump = [checkpoint, &[0; 512], &log].concat();
        let carving = carved(&dump);
        let runs: Vec<_> = carving.runs.iter().map(|r| (r.of, r.position.0)).collect();
        let at = checkpoint.len() as u64 + 512;
        assert_eq!(runs, [(Of::Checkpoint, 0), (Of::Log, at)]);
        assert!(carving.batches.iter().all(|b| b.against.is_none()));
        assert_eq!(saved(&carving, &Choice::default(), &dump), log);
        let first_run = Choice { runs: vec![0], ..Choice::default() };
        assert_eq!(saved(&carving, &first_run, &dump), checkpoint);
    }
}

#[test]
fn another_topics_batches_are_told_apart() {
    let batch = |base: i64| BatchWriter::new(Offset(base), Epoch(3), Timestamp(1_700_000_000_000));
    let no_op = [1, 20, 0, 0];
    let mut dump = Vec::new();
    batch(0).record(None, Some(&no_op)).write(&mut dump);
    let other = dump.len() as u64;
    // A key, and a value that is no frame.
    batch(1).record(Some(b"k"), Some(&no_op)).write(&mut dump);
    batch(2).record(None, Some(b"hello")).write(&mut dump);
    let marker = dump.len() as u64;
    // COMMIT of a producer's transaction.
    batch(3).control().record(Some(&control_key(1)), Some(&[0; 6])).write(&mut dump);
    let carving = carved(&dump);
    let runs: Vec<_> = carving.runs.iter().map(|r| (r.of, r.position.0, r.offsets)).collect();
    assert_eq!(runs, [(Of::Log, 0, (Offset(0), Offset(0))), (Of::Other, other, (Offset(1), Offset(3))),]);
    let last = carving.batches.last().unwrap().found;
    assert_eq!((last.position, last.holds), (Position(marker), Holds::Other));
    assert!(last.control);
}

/// Two nodes' logs that part at offset 17, in one dump.
#[test]
fn histories_that_share_offsets_are_told_and_chosen_by_epoch() {
    let case = project().join("tests/cases/BR-17-two-histories");
    let logs: Vec<_> = walk(&case).into_iter().filter(|path| path.extension().is_some_and(|e| e == "log")).collect();
    let [a, b] = [&logs[0], &logs[1]].map(|path| std::fs::read(path).unwrap());
    let dump = [a.as_slice(), &[0xff; 61], &b].concat();
    let carving = carved(&dump);
    let common = a.iter().zip(&b).take_while(|(x, y)| x == y).count() as u64;
    let second = a.len() as u64 + 61;
    for batch in &carving.batches {
        let at = batch.found.position.0;
        // What stands before the first byte that differs is the same in both.
        if at >= second && batch.found.end().0 <= second + common {
            assert_eq!(batch.same_as, Some(Position(at - second)));
        }
        if batch.found.end().0 <= common {
            assert_eq!((batch.same_as, batch.against), (None, None));
        }
    }
    let apart: Vec<_> = carving.batches.iter().filter(|b| b.against.is_some()).collect();
    assert!(apart.len() >= 2, "{apart:?}");
    let chosen = carving.choose(&Choice::default());
    assert_eq!(chosen.conflicting.len(), apart.len());
    assert!(chosen.repeated > 0);
    for pair in chosen.batches.windows(2) {
        assert!(pair[0].found.last_offset < pair[1].found.base_offset);
    }
    // All of one history, by its run.
    for (log, runs) in [(&a, 0), (&b, 1)] {
        let of_run = |n: usize| carving.runs[n].position.0 >= second;
        let choice = Choice {
            runs: (0..carving.runs.len()).filter(|n| of_run(*n) == (runs == 1)).collect(),
            ..Choice::default()
        };
        assert_eq!(&saved(&carving, &choice, &dump), log);
    }
}

#[test]
fn offsets_choose_batches_and_holes_are_told() {
    let no_op = [1, 20, 0, 0];
    let mut dump = Vec::new();
    for (base, records) in [(0, 2), (2, 1), (5, 3), (9, 1)] {
        let mut batch = BatchWriter::new(Offset(base), Epoch(1), Timestamp(1));
        for _ in 0..records {
            batch = batch.record(None, Some(&no_op));
        }
        batch.write(&mut dump);
    }
    let carving = carved(&dump);
    let bases = |from: Option<i64>, to: Option<i64>| -> (Vec<i64>, Vec<(Offset, Offset)>) {
        let at = |offset| kraftlens::log::Moment::Offset(Offset(offset));
        let chosen = carving.choose(&Choice { from: from.map(at), to: to.map(at), ..Choice::default() });
        let bases = chosen.batches.iter().map(|b| b.found.base_offset.0);
        (bases.collect(), chosen.holes)
    };
    let span = |a, b| (Offset(a), Offset(b));
    assert_eq!(bases(None, None), (vec![0, 2, 5, 9], vec![span(3, 4), span(8, 8)]));
    // A batch that holds one of the offsets is taken whole.
    assert_eq!(bases(Some(1), Some(5)), (vec![0, 2, 5], vec![span(3, 4)]));
    assert_eq!(bases(Some(7), Some(8)), (vec![5], vec![]));
    assert_eq!(carving.offsets(), [span(0, 2), span(5, 7), span(9, 9)]);
}

#[test]
fn what_is_cut_or_has_a_wrong_crc_is_a_suspect_and_no_batch() {
    let path = metadata("kafka-4.4.0-dynamic/controller-3001").join("00000000000000000000.log");
    let mut bytes = std::fs::read(&path).unwrap();
    let whole = carved(&bytes);
    let (hurt, last) = (whole.batches[20].found, *whole.batches.last().unwrap());
    // The last byte of the one, and the end of the other.
    let at = usize::try_from(hurt.end().0).unwrap() - 1;
    bytes[at] ^= 1;
    bytes.truncate(bytes.len() - 3);
    let carving = carved(&bytes);
    assert_eq!(carving.batches.len(), whole.batches.len() - 2);
    let suspects: Vec<_> =
        carving.suspects.iter().map(|s| (s.position, s.offsets.0, matches!(s.fault, Fault::Crc { .. }))).collect();
    let cut = (last.found.position, last.found.base_offset, false);
    assert_eq!(suspects, [(hurt.position, hurt.base_offset, true), cut]);
    assert!(matches!(carving.suspects[1].fault, Fault::Cut { missing: 3 }));
    let regions: Vec<_> = carving
        .regions()
        .map(|region| match region {
            Region::Run(n, _) => format!("run {n}"),
            Region::Gap { position, bytes } => format!("gap {position} {bytes}"),
            Region::Suspect(s) => format!("suspect {}", s.position),
        })
        .collect();
    let gap = |f: &kraftlens::carve::Found, less: u32| format!("gap {} {}", f.position, f.length - less);
    assert_eq!(
        regions,
        [
            "run 0".to_owned(),
            gap(&hurt, 0),
            format!("suspect {}", hurt.position),
            "run 1".to_owned(),
            gap(&last.found, 3),
            format!("suspect {}", last.found.position),
        ]
    );
}

/// Headers everywhere, each with all that follows for its body, and each convincing.
#[test]
fn a_flood_of_suspects_is_counted_and_not_kept() {
    let mut head = Vec::new();
    BatchWriter::new(Offset(4), Epoch(1), Timestamp(1_700_000_000_000))
        .record(None, Some(&[1, 20, 0, 0]))
        .write(&mut head);
    head[8..12].copy_from_slice(&500_000i32.to_be_bytes());
    let flood = head.repeat(15_000);
    let carving = carved(&flood);
    assert_eq!(carving.suspect_count, 15_000);
    assert_eq!(carving.suspects.len(), Carving::SUSPECTS);
    assert_eq!(carving.batches, []);
}

#[test]
fn nothing_is_found_in_nothing() {
    for bytes in [&[][..], &[0; 10_000], &[2; 10_000], b"no batch here"] {
        let carving = carved(bytes);
        assert_eq!((carving.batches.len(), carving.suspect_count), (0, 0));
        assert!(carving.choose(&Choice::default()).batches.is_empty());
        assert_eq!(carving.regions().count(), usize::from(!bytes.is_empty()));
    }
}
