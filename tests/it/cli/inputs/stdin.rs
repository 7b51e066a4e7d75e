//! Standard input as PATH gives the same output as the original directory or file.

use super::archives::write_tar;
use crate::cli::{RunOutput, arg, command, kraftlens};
use crate::support::samples;
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::BatchWriter;
use std::io::{Read, Write as _};
use std::path::Path;
use std::process::{Output, Stdio};

/// Runs a command with `input` on stdin.
pub(crate) fn run_with_stdin(args: &[&str], mut input: impl Read + Send) -> RunOutput {
    let mut command = command();
    command.args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut stdin = child.stdin.take().unwrap();
    let Output { status, stdout, stderr } = std::thread::scope(|scope| {
        // The command may exit before it has read everything, so errors are ignored.
        scope.spawn(move || std::io::copy(&mut input, &mut stdin));
        child.wait_with_output().unwrap()
    });
    let text = |bytes| String::from_utf8(bytes).unwrap();
    RunOutput {
        status: status.code().expect("the process was killed by a signal"),
        out: text(stdout),
        err: text(stderr),
    }
}

fn tar(dir: &Path) -> Vec<u8> {
    let mut bytes = Vec::new();
    write_tar(dir, &mut bytes);
    bytes
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn tar_on_stdin_gives_same_output_as_dir() {
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let tar = tar(&node);
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(&tar).unwrap();
    let gzip = gzip.finish().unwrap();
    // Two frames, as parallel compressors write them.
    let zstd: Vec<u8> =
        tar.chunks(tar.len() / 2 + 1).flat_map(|half| zstd::encode_all(half, 1).unwrap()).collect();
    for (name, rest) in [("tree", &["/image"][..]), ("verify", &[]), ("diff", &["--from", "1"])] {
        let dir = kraftlens([&[name, arg(&node)], rest].concat());
        let args = [&[name, "-"], rest].concat();
        for stream in [&tar, &gzip, &zstd] {
            let stream = run_with_stdin(&args, stream.as_slice());
            let expected = (dir.status, dir.out.replace(arg(&node), "-"));
            assert_eq!((stream.status, stream.out), expected, "{args:?}: {}", stream.err);
        }
    }
    let same = run_with_stdin(&["diff", arg(&node), "-"], tar.as_slice());
    assert_eq!(same.status, 0, "{}{}", same.out, same.err);
}

#[test]
fn single_file_is_read_from_stdin() {
    let dir = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let files = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let is_state = |path: &std::path::PathBuf| {
        let extension = path.extension().unwrap_or_default();
        extension == "log" || extension == "checkpoint"
    };
    for file in files.filter(is_state) {
        let expected = kraftlens(["tree", arg(&file), "/image/topics"]);
        let stream =
            run_with_stdin(&["tree", "-", "/image/topics"], std::fs::File::open(&file).unwrap());
        assert_eq!(
            (stream.status, stream.out),
            (expected.status, expected.out),
            "{}",
            file.display()
        );
    }
}

#[test]
fn topic_data_is_skipped() {
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let mut data = Vec::new();
    for offset in 0..64 {
        BatchWriter::new(Offset(offset), Epoch(0), Timestamp(1_700_000_000_000))
            .record(None, Some(&[b'x'; 16 << 10]))
            .write(&mut data);
    }
    let mut tar = tar::Builder::new(Vec::new());
    let mut header = tar::Header::new_gnu();
    header.set_size(data.len() as u64);
    let segment = "orders-0/00000000000000000000.log";
    tar.append_data(&mut header, segment, data.as_slice()).unwrap();
    tar.append_dir_all(".", &node).unwrap();
    let tar = tar.into_inner().unwrap();
    let dir = kraftlens(["list", "brokers", arg(&node), "--columns", "id,rack,epoch"]);
    let stream =
        run_with_stdin(&["list", "brokers", "-", "--columns", "id,rack,epoch"], tar.as_slice());
    assert_eq!((stream.status, stream.out), (0, dir.out), "{}", stream.err);
    // The segment was skipped. Had it been kept, it would be read and identified by its content.
    let skipped = run_with_stdin(&["records", "--", &format!("-/{segment}")], tar.as_slice());
    assert!(
        skipped.status == 2 && skipped.err.contains("it holds a topic's data"),
        "{}",
        skipped.err
    );
}

#[test]
fn non_metadata_input_is_refused() {
    let tar = tar(&samples().join("kafka-4.4.0-dynamic/controller-3001"));
    let refused = |input: &mut (dyn Read + Send), expected: &str| {
        let ran = run_with_stdin(&["info", "-"], input);
        assert_eq!(ran.status, 2, "{expected}: {}{}", ran.out, ran.err);
        assert!(ran.err.contains(expected), "no {expected:?} in {}", ran.err);
    };
    refused(&mut std::io::empty(), "standard input is empty");
    refused(&mut [0; 10240].as_slice(), "the archive is empty");
    refused(&mut "tar: /var/lib/kafka: Cannot open\n".as_bytes(), "a text file");
    refused(&mut &b"\xfd7zXZ\0\0\x04\xe6\xd6\xb4\x46\x02\0\x21\x01\x16\0\0\0"[..], "xz -dc ");
    // Streams that never end.
    refused(&mut std::io::repeat(b'y'), "a text file");
    refused(&mut std::io::repeat(0), "the archive is empty");
    let with_endless_tail = run_with_stdin(&["info", "-"], tar.chain(std::io::repeat(b'y')));
    assert_eq!(with_endless_tail.status, 0, "{}", with_endless_tail.err);
    let truncated = run_with_stdin(&["verify", "-"], tar.get(..tar.len() / 2).unwrap());
    assert!(
        truncated.status == 1 && truncated.out.contains("bad-archive"),
        "{}{}",
        truncated.out,
        truncated.err
    );
    // `info` reports the truncated archive first, even though the node's own files may be intact.
    let truncated = run_with_stdin(&["info", "-", "-o", "json"], tar.get(..tar.len() / 2).unwrap());
    let truncated: serde_json::Value = serde_json::from_str(&truncated.out).unwrap();
    assert_eq!(crate::cli::codes(&truncated["clusters"][0])[0], "bad-archive", "{truncated}");
}

#[test]
fn recover_is_not_told_to_read_stdin_again() {
    let stream = tar(&samples().join("broken/node-1/data"));
    let output = run_with_stdin(&["audit", "-", "-o", "json"], stream.as_slice());
    let answer: serde_json::Value = serde_json::from_str(&output.out).unwrap();

    let steps = crate::cli::items(&answer["clusters"][0]["plan"]["steps"]);
    let recover = steps.iter().find(|step| step["action"]["kind"] == "recover").unwrap();
    assert_eq!(recover["command"]["argv"][2], "PATH...");
}

/// The writer opens the pipe once, so it is gone if a command opens that only for a look.
#[test]
fn named_pipe_whose_writer_comes_first_is_read() {
    let snapshot = samples().join("after.checkpoint");
    let expected = kraftlens(["list", arg(&snapshot), "topics"]).out;
    let temp = tempfile::tempdir().unwrap();

    for name in ["input", "2027.checkpoint"] {
        let pipe = temp.path().join(name);
        assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
        let bytes = std::fs::read(&snapshot).unwrap();
        let target = pipe.clone();
        let writer = std::thread::spawn(move || std::fs::write(target, bytes));

        let ran = kraftlens(["list", arg(&pipe), "topics"]);
        assert_eq!((ran.status, &ran.out), (0, &expected), "{name}: {}", ran.err);
        writer.join().unwrap().unwrap();
    }
}
