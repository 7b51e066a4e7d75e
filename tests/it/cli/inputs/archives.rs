//! An archive as PATH gives the same output as the directory it was made from.

use crate::cli::{arg, kraftlens};
use crate::support::{is_large, samples, sweep, walk};
use flate2::Compression;
use flate2::write::GzEncoder;
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::BatchWriter;
use kraftlens::internal::log::{Log, LogOptions};
use serde_json::Value;
use std::path::{Path, PathBuf};

/// The directory and its archives have names of the same length, so that columns in the output line
/// up.
const DIR: &str = "copy.dir";
const ARCHIVES: [&str; 5] = ["copy.tar", "copy.tgz", "copy.zst", "copy.zip", "kept.zip"];

pub(crate) fn write_tar(dir: &Path, out: impl std::io::Write) {
    let mut tar = tar::Builder::new(out);
    tar.append_dir_all(".", dir).unwrap();
    tar.finish().unwrap();
}

pub(super) fn write_zip(dir: &Path, path: &Path, deflate: bool) {
    let named = |file: &Path| {
        (file.strip_prefix(dir).unwrap().display().to_string(), std::fs::read(file).unwrap())
    };
    std::fs::write(path, crate::zip::zip(walk(dir).iter().map(|file| named(file)), deflate))
        .unwrap();
}

/// Copies a directory and makes an archive of it.
fn pack(sample: &Path, into: &Path, archive: &str) {
    let dir = into.join(DIR);
    for file in walk(sample) {
        let copy = dir.join(file.strip_prefix(sample).unwrap());
        std::fs::create_dir_all(copy.parent().unwrap()).unwrap();
        std::fs::copy(&file, &copy).unwrap();
    }
    let path = into.join(archive);
    let create = || std::fs::File::create(&path).unwrap();
    match archive {
        "copy.tar" => write_tar(&dir, create()),
        "copy.tgz" => write_tar(&dir, GzEncoder::new(create(), Compression::fast())),
        "copy.zst" => write_tar(&dir, zstd::Encoder::new(create(), 1).unwrap().auto_finish()),
        _ => write_zip(&dir, &path, archive == "copy.zip"),
    }
}

/// Runs a command. Returns its status, stdout and stderr, with the archive's name replaced by the
/// directory's.
fn run_normalized(args: &[&str], name: &str) -> (i32, String, String) {
    let output = kraftlens(args);
    let named = |text: String| text.replace(name, DIR);
    (output.status, without_step_wording(named(output.out)), named(output.err))
}

/// Removes the summary and the command of each step from a JSON report. For an archive, a step
/// names the node instead of a path. Any other output is returned as it is.
fn without_step_wording(output: String) -> String {
    let Ok(mut report) = serde_json::from_str::<Value>(&output) else { return output };
    let Some(Value::Array(steps)) = report.pointer_mut("/clusters/0/plan/steps") else {
        return output;
    };

    for step in steps {
        step["summary"] = Value::Null;
        step["command"] = Value::Null;
    }
    report.to_string()
}

/// The sample directories that each contain a single state.
fn state_dirs() -> Vec<PathBuf> {
    let is_metadata = |dir: &Path| dir.ends_with("__cluster_metadata-0");
    let mut dirs: Vec<PathBuf> = walk(&samples())
        .iter()
        .filter(|file| {
            let name = file.file_name().unwrap().to_str().unwrap();
            name.ends_with(".log") || name.ends_with(".checkpoint")
        })
        .map(|file| file.parent().unwrap())
        // The top directory has two loose snapshots, but also all other samples.
        .filter(|dir| *dir != samples())
        // Skip the partition directories of a broker's other topics.
        .filter(|dir| is_metadata(dir) || !dir.to_str().unwrap().contains("/broker-"))
        .filter(|dir| !crate::support::is_data_partition(dir))
        .map(|dir| match dir.parent() {
            // Use the node's directory, because meta.properties is beside the metadata directory.
            Some(node) if is_metadata(dir) => node.into(),
            _ => dir.into(),
        })
        .collect();
    dirs.dedup();
    assert!(dirs.len() > 20, "{}", dirs.len());
    dirs
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn archives_give_same_output_as_dirs() {
    const COMMANDS: &[&[&str]] = &[
        &["info", "--format", "json"],
        &["verify", "--format", "json"],
        &["tree", "/"],
        &["records", "--format", "dump-log"],
    ];
    // Each sample is tested with one archive format, round robin.
    let dirs = sweep::one_in(6, state_dirs().into_iter().filter(|sample| !is_large(sample)));
    assert!(dirs.len() >= ARCHIVES.len());
    for (sample, archive) in dirs.into_iter().zip(ARCHIVES.iter().cycle()) {
        let temp = tempfile::tempdir().unwrap();
        pack(&sample, temp.path(), archive);
        let path = |name: &str| temp.path().join(name);
        for command in COMMANDS {
            let run_on = |name: &str| {
                let path = path(name);
                let (first, rest) = command.split_first().unwrap();
                let args = [&[*first, arg(&path)], rest].concat();
                run_normalized(&args, name)
            };
            let expected = run_on(DIR);
            assert!(expected.0 < 2, "{command:?} of {}: {}", sample.display(), expected.2);
            let what = || format!("{command:?} of {archive} of {}", sample.display());
            assert!(run_on(archive) == expected, "{}", what());
        }
        let dir = path(DIR);
        let dir_diff = run_normalized(&["diff", arg(&sample), arg(&dir)], DIR);
        let archive_diff = run_normalized(&["diff", arg(&sample), arg(&path(archive))], archive);
        assert!(archive_diff == dir_diff, "{archive} of {}: {archive_diff:?}", sample.display());
    }
}

/// A tar may be truncated between two members, or in the padding of the last one.
#[test]
fn truncated_tar_is_not_reported_as_missing_log() {
    let dir = tempfile::tempdir().unwrap();
    let mut complete = Vec::new();
    write_tar(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &mut complete);
    let path = dir.path().join("cut.tar");
    for end in (512..6000).step_by(300) {
        std::fs::write(&path, &complete[..end]).unwrap();
        let output = kraftlens(["info", arg(&path), "-o", "json"]);
        assert!(
            output.status == 2 || output.out.contains("\"bad-archive\""),
            "{end}: {}",
            output.out
        );
    }
}

#[test]
fn truncated_zip_and_zstd_are_reported_as_truncated() {
    let dir = tempfile::tempdir().unwrap();
    for archive in ["copy.zip", "copy.zst"] {
        pack(&samples().join("kafka-4.4.0-dynamic/controller-3001"), dir.path(), archive);
        let path = dir.path().join(archive);
        let bytes = std::fs::read(&path).unwrap();
        std::fs::write(&path, &bytes[..bytes.len() - 30]).unwrap();
        let output = kraftlens(["audit", arg(&path)]);
        assert!(
            output.status > 0 && (output.out.clone() + &output.err).contains("truncated"),
            "{}{}",
            output.out,
            output.err
        );
    }
}

pub(super) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
    std::io::Write::write_all(&mut gzip, bytes).unwrap();
    gzip.finish().unwrap()
}

/// How many batches can be read from an archive with these bytes.
fn batches_in(name: &str, bytes: &[u8]) -> usize {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join(name), bytes).unwrap();
    Log::open(&dir.path().join(name), &LogOptions::default()).unwrap().batch_count()
}

#[test]
fn truncated_gzip_yields_earlier_batches() {
    let segment =
        "kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0/00000000000000000000.log";
    let complete = gzip(&std::fs::read(samples().join(segment)).unwrap());
    let name = "00000000000000000000.log.gz";
    assert!(
        (1..batches_in(name, &complete))
            .contains(&batches_in(name, &complete[..complete.len() / 2]))
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn discarded_topic_data_leaves_room_for_the_metadata() {
    let mut data = Vec::new();
    for offset in 0..64 {
        BatchWriter::new(Offset(offset), Epoch(0), Timestamp(0))
            .record(None, Some(&[b'x'; 954]))
            .write(&mut data);
    }
    data.resize(64 << 10, 0);
    // Gzip members may follow each other, so the data is compressed only once.
    let packed = gzip(&data);
    let mut archive = Vec::new();
    let mut metadata = Vec::new();
    for partition in 0..800 {
        let mut header = tar::Header::new_gnu();
        header.set_path(format!("orders-{partition}/00000000000000000000.log")).unwrap();
        header.set_size(data.len() as u64);
        header.set_cksum();
        archive.extend([&gzip(header.as_bytes())[..], &packed].concat());
    }
    write_tar(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &mut metadata);
    archive.extend(gzip(&metadata));
    assert_eq!(batches_in("node.tgz", &archive), batches_in("node.tar", &metadata));
}

#[test]
fn archive_that_unpacks_out_of_proportion_needs_an_option() {
    let temp = tempfile::tempdir().unwrap();
    let mut tar = tar::Builder::new(zstd::Encoder::new(Vec::new(), 1).unwrap());
    let mut header = tar::Header::new_gnu();
    let zeros = vec![0; 8 << 20];
    header.set_size(zeros.len() as u64);
    tar.append_data(&mut header, "zeros", &*zeros).unwrap();
    let node = samples().join("demo/controller-3001");
    tar.append_dir_all("node", &node).unwrap();
    let bytes = tar.into_inner().unwrap().finish().unwrap();
    let bomb = temp.path().join("bomb.tar.zst");
    std::fs::write(&bomb, &bytes).unwrap();

    for refused in [
        kraftlens(["info", arg(&bomb), "--max-unpacked=1M"]),
        kraftlens(["info", arg(temp.path()), "--max-unpacked=1M"]),
        super::stdin::run_with_stdin(&["list", "topics", "-", "--max-unpacked=1M"], &bytes[..4096]),
    ] {
        assert_eq!(refused.status, 2);
        assert!(refused.err.contains("--max-unpacked"), "{}", refused.err);
    }
    assert_eq!(kraftlens(["list", "topics", arg(&bomb), "--max-unpacked=16M"]).status, 0);

    // Ordinary data may have any size.
    pack(&node, temp.path(), "copy.zst");
    let ordinary = temp.path().join("copy.zst");
    assert_eq!(kraftlens(["list", "topics", arg(&ordinary), "--max-unpacked=1K"]).status, 0);
}
