//! Archives as PATH: the answers are those of the directories that they were made of.

use super::{arg, kraftlens};
use crate::support::{is_large, samples, walk};
use flate2::Compression;
use flate2::write::GzEncoder;
use kraftlens::ids::{Epoch, Offset, Timestamp};
use kraftlens::log::writer::BatchWriter;
use kraftlens::log::{Log, Options};
use std::path::{Path, PathBuf};

/// The directory and its archives have names of one length, so that columns stay where they are.
const FOLDER: &str = "copy.dir";
const ARCHIVES: [&str; 5] = ["copy.tar", "copy.tgz", "copy.tar.zst", "copy.zip", "kept.zip"];

pub(crate) fn tar_of(folder: &Path, out: impl std::io::Write) {
    let mut tar = tar::Builder::new(out);
    tar.append_dir_all(".", folder).unwrap();
    tar.finish().unwrap();
}

fn zip_of(folder: &Path, path: &Path, deflate: bool) {
    let named = |file: &Path| (file.strip_prefix(folder).unwrap().display().to_string(), std::fs::read(file).unwrap());
    std::fs::write(path, crate::zip::zip(walk(folder).iter().map(|file| named(file)), deflate)).unwrap();
}

/// Copies a directory and makes an archive of it.
fn pack(sample: &Path, into: &Path, archive: &str) {
    let folder = into.join(FOLDER);
    for file in walk(sample) {
        let copy = folder.join(file.strip_prefix(sample).unwrap());
        std::fs::create_dir_all(copy.parent().unwrap()).unwrap();
        std::fs::copy(&file, &copy).unwrap();
    }
    let path = into.join(archive);
    let create = || std::fs::File::create(&path).unwrap();
    match archive {
        "copy.tar" => tar_of(&folder, create()),
        "copy.tgz" => tar_of(&folder, GzEncoder::new(create(), Compression::fast())),
        "copy.tar.zst" => tar_of(&folder, zstd::Encoder::new(create(), 1).unwrap().auto_finish()),
        _ => zip_of(&folder, &path, archive == "copy.zip"),
    }
}

/// What a command says on both streams, and its status, with the directory's name for the archive's.
fn answer(args: &[&str], name: &str) -> (i32, String, String) {
    let ran = kraftlens(args);
    let named = |text: String| text.replace(name, FOLDER);
    (ran.status, named(ran.out), named(ran.err))
}

/// The directories of samples that a command takes as one state.
fn states() -> Vec<PathBuf> {
    let is_metadata = |folder: &Path| folder.ends_with("__cluster_metadata-0");
    let mut folders: Vec<PathBuf> = walk(&samples())
        .iter()
        .filter(|file| {
            let name = file.file_name().unwrap().to_str().unwrap();
            name.ends_with(".log") || name.ends_with(".checkpoint")
        })
        .map(|file| file.parent().unwrap())
        // Below the directory of a node other topics have directories too.
        .filter(|folder| is_metadata(folder) || !folder.to_str().unwrap().contains("/broker-"))
        .map(|folder| match folder.parent() {
            // The node's identity lies beside its metadata directory.
            Some(node) if is_metadata(folder) => node.into(),
            _ => folder.into(),
        })
        .collect();
    folders.dedup();
    assert!(folders.len() > 20, "{}", folders.len());
    folders
}

#[test]
fn an_archive_of_a_sample_answers_as_the_folder() {
    const COMMANDS: &[&[&str]] = &[
        &["info", "--format", "json"],
        &["verify", "--format", "json"],
        &["tree", "/"],
        &["records", "--format", "dump-log"],
    ];
    // Each sample is read in one form, and the forms take turns.
    for (sample, archive) in states().into_iter().filter(|sample| !is_large(sample)).zip(ARCHIVES.iter().cycle()) {
        let place = tempfile::tempdir().unwrap();
        pack(&sample, place.path(), archive);
        let path = |name: &str| place.path().join(name);
        for command in COMMANDS {
            let ask = |name: &str| {
                let path = path(name);
                let (first, rest) = command.split_first().unwrap();
                let args = [&[*first, arg(&path)], rest].concat();
                answer(&args, name)
            };
            let expected = ask(FOLDER);
            assert!(expected.0 < 2, "{command:?} of {}: {}", sample.display(), expected.2);
            let what = || format!("{command:?} of {archive} of {}", sample.display());
            assert!(ask(archive) == expected, "{}", what());
        }
        let folder = path(FOLDER);
        let same = answer(&["diff", arg(&sample), arg(&folder)], FOLDER);
        let with = answer(&["diff", arg(&sample), arg(&path(archive))], archive);
        assert!(with == same, "{archive} of {}: {with:?}", sample.display());
    }
}

/// A tar may end between two members, or in what fills up the last one.
#[test]
fn a_cut_tar_is_no_directory_without_a_log() {
    let folder = tempfile::tempdir().unwrap();
    let mut whole = Vec::new();
    tar_of(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &mut whole);
    let path = folder.path().join("cut.tar");
    for end in (512..6000).step_by(300) {
        std::fs::write(&path, &whole[..end]).unwrap();
        let ran = kraftlens(["info", arg(&path), "-o", "json"]);
        assert!(ran.status == 2 || ran.out.contains("\"bad-archive\""), "{end}: {}", ran.out);
    }
}

#[test]
fn truncated_zip_and_zstd_are_reported_as_truncated() {
    let folder = tempfile::tempdir().unwrap();
    for archive in ["copy.zip", "copy.tar.zst"] {
        pack(&samples().join("kafka-4.4.0-dynamic/controller-3001"), folder.path(), archive);
        let path = folder.path().join(archive);
        let bytes = std::fs::read(&path).unwrap();
        std::fs::write(&path, &bytes[..bytes.len() - 30]).unwrap();
        let ran = kraftlens(["audit", arg(&path)]);
        assert!(ran.status > 0 && (ran.out.clone() + &ran.err).contains("truncated"), "{}{}", ran.out, ran.err);
    }
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
    std::io::Write::write_all(&mut gzip, bytes).unwrap();
    gzip.finish().unwrap()
}

/// How many batches can be read from an archive with these bytes.
fn batches_in(name: &str, bytes: &[u8]) -> usize {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(name), bytes).unwrap();
    Log::open(&folder.path().join(name), &Options::default()).unwrap().batch_count()
}

#[test]
fn a_truncated_gzip_gives_what_comes_before_the_cut() {
    let segment = "kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0/00000000000000000000.log";
    let whole = gzip(&std::fs::read(samples().join(segment)).unwrap());
    let name = "00000000000000000000.log.gz";
    assert!((1..batches_in(name, &whole)).contains(&batches_in(name, &whole[..whole.len() / 2])));
}

#[test]
fn discarded_topic_data_leaves_room_for_the_metadata() {
    let mut data = Vec::new();
    for offset in 0..64 {
        BatchWriter::new(Offset(offset), Epoch(0), Timestamp(0)).record(None, Some(&[b'x'; 954])).write(&mut data);
    }
    data.resize(64 << 10, 0);
    // Gzip members may follow each other, so the data is compressed only once.
    let (packed, mut archive, mut metadata) = (gzip(&data), Vec::new(), Vec::new());
    for partition in 0..800 {
        let mut header = tar::Header::new_gnu();
        header.set_path(format!("orders-{partition}/00000000000000000000.log")).unwrap();
        header.set_size(data.len() as u64);
        header.set_cksum();
        archive.extend([&gzip(header.as_bytes())[..], &packed].concat());
    }
    tar_of(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &mut metadata);
    archive.extend(gzip(&metadata));
    assert_eq!(batches_in("node.tgz", &archive), batches_in("node.tar", &metadata));
}
