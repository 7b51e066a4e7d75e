//! No command unpacks an archive twice, however many backups there are.

use crate::cli::arg;
use crate::support::large::nights::{days, write_night};
use kraftlens::internal::base::ids::Epoch;
use kraftlens::internal::cli::run_in_process;
use kraftlens::internal::log::writer::{segment_name, snapshot_name};
use kraftlens::internal::source::unpack_count;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// Many more than the archives that are kept in any case.
const NIGHT_COUNT: usize = 16;

const COMMANDS: [&str; 22] = [
    "info PATH",
    "info PATH --no-mmap --max-unpacked 1G",
    "audit PATH",
    "audit PATH --at 2026-01-08",
    "verify PATH",
    "history PATH",
    "history PATH --from 2026-01-03 --to 2026-01-14",
    "list PATH topics",
    "list PATH topics --at 2026-01-08",
    "records PATH",
    "growth PATH",
    "access PATH --from 2026-01-03",
    "cat PATH broker:1",
    "cat PATH broker:1 --at 2026-01-08",
    "diff PATH --from 2026-01-03",
    "diff PATH --from 2026-01-03 --to 2026-01-14",
    "whatif PATH",
    "recover PATH",
    "report PATH --out OUT",
    "report PATH --from 2026-01-03 --out OUT",
    "export PATH --out OUT",
    "bundle PATH --out OUT",
];

/// Packs every `step`th night into `root/backups`, and returns the archives.
fn write_backups(root: &Path, step: usize, pack: fn(&Path, &Path)) -> Vec<PathBuf> {
    let all = Vec::from_iter(days(20).take(NIGHT_COUNT * step));
    fs::create_dir(root.join("backups")).unwrap();
    let mut archives = Vec::new();
    for number in (1..=NIGHT_COUNT).map(|nth| nth * step) {
        let archive = root.join(format!("backups/night-{number:03}.tar.gz"));
        pack(&write_night(root, number, &all[..number]), &archive);
        archives.push(archive);
    }
    archives
}

fn pack_as_tar(dir: &Path, archive: &Path) {
    let file = fs::File::create(archive).unwrap();
    let mut tar = tar::Builder::new(flate2::write::GzEncoder::new(file, Default::default()));
    tar.append_dir_all("data", dir).unwrap();
    tar.into_inner().unwrap().finish().unwrap();
}

fn pack_as_bundle(dir: &Path, archive: &Path) {
    let args = ["bundle", arg(dir), "--reveal", "--out", arg(archive)];
    assert_eq!(run_in_process(args, false).0, 0);
}

fn assert_each_is_unpacked_once(step: usize, pack: fn(&Path, &Path)) {
    let temp = tempfile::tempdir().unwrap();
    let archives = write_backups(temp.path(), step, pack);
    let backups = temp.path().join("backups");

    let mut repeats = Vec::new();
    for (index, command) in COMMANDS.into_iter().enumerate() {
        let out = temp.path().join(format!("out-{index}"));
        let args = command.split(' ').map(|word| match word {
            "PATH" => arg(&backups),
            "OUT" => arg(&out),
            word => word,
        });
        let before = Vec::from_iter(archives.iter().map(|path| unpack_count(path)));
        run_in_process(args, false);
        let counts = archives.iter().zip(before).map(|(path, before)| unpack_count(path) - before);
        let counts = Vec::from_iter(counts);
        if counts.iter().max() != Some(&1) {
            repeats.push(format!("{command}: {counts:?}"));
        }
    }
    assert!(repeats.is_empty(), "{}", repeats.join("\n"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn nightly_tars() {
    assert_each_is_unpacked_once(1, pack_as_tar);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn nightly_bundles() {
    assert_each_is_unpacked_once(1, pack_as_bundle);
}

/// Only the records show whether a snapshot in another folder belongs to the segments.
#[test]
fn compressed_segment_beside_a_folder_of_snapshots() {
    let temp = tempfile::tempdir().unwrap();
    let all = Vec::from_iter(days(20).take(2));
    let [segments, snapshots] = ["segments", "snapshots"].map(|name| temp.path().join(name));
    let segment = segments.join(segment_name(all[1].start) + ".gz");
    let snapshot = snapshots.join(snapshot_name(all[0].end, Epoch(1)));
    let mut packed = Vec::new();
    flate2::read::GzEncoder::new(&*all[1].segment, Default::default())
        .read_to_end(&mut packed)
        .unwrap();
    for (path, bytes) in [(&segment, &packed), (&snapshot, &all[0].snapshot)] {
        fs::create_dir(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }

    for (count, command) in (1..).zip(["info", "history", "access"]) {
        assert_ne!(run_in_process([command, arg(&segment), arg(&snapshot)], false).0, 2);
        assert_eq!(unpack_count(&segment), count, "{command}");
    }
}

/// The history needs a snapshot of each, once all records have been read.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn bundles_with_gaps_between_them() {
    assert_each_is_unpacked_once(4, pack_as_bundle);
}
