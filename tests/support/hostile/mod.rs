//! Files made to cost as much as they can, read by the program: what it takes of memory, how it ends,
//! and what it lets through to a terminal.

mod archives;
mod files;

use rayon::prelude::*;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

/// The exhaustive tests are built with `--release`.
const IS_OPTIMIZED: bool = cfg!(feature = "exhaustive");
/// Names that a terminal would act on, or a reader could not tell apart.
const NAMES: &[&str] = &[
    "\u{1b}[2J\u{1b}]0;title\u{7}",
    "\u{9b}31m",
    "a\nb\r\tc",
    "a/b",
    "..",
    "",
    "nul\0nul",
    "\u{202e}gnp.exe",
    "\u{2066}x\u{2069}\u{200b}",
    "\"quoted\" \\ and 'more'",
    "=cmd()|x,;",
    "<script>alert(1)</script>",
];

/// What every file is read with.
#[cfg(feature = "exhaustive")]
const COMMANDS: &[&[&str]] = &[
    &["info"],
    &["info", "--format", "json"],
    &["verify"],
    &["verify", "--format", "json"],
    &["records"],
    &["records", "--format", "jsonl"],
    &["records", "--format", "dump-log"],
    &["tree"],
    &["tree", "--format", "json"],
    &["tree", "--format", "kafka-jsonl"],
    &["list", "partitions"],
    &["list", "configs", "--format", "json"],
    &["list", "quotas", "--sort", "name"],
    &["list", "problems"],
    &["list", "topics"],
    &["list", "topics", "--where", "partitions >= 0", "--format", "csv"],
    &["info", "--untrusted"],
    &["info", "--as-kafka"],
    &["ls", "/image/topics/byName"],
    &["find", "/problems"],
];

/// How a run ended.
struct RunResult {
    status: Option<i32>,
    /// KiB; none where the system does not tell.
    peak: Option<u64>,
    /// What the processors worked on it, where the system tells: what it waited says nothing of the file.
    time: Option<Duration>,
    stderr_text: String,
}

/// KiB that a process takes, or took at most. Without optimisation the text of the program alone is
/// resident with some 18 MiB, which say nothing of what a file does to it, so there only what the program
/// made itself is counted.
fn memory_kib(id: u32) -> Option<u64> {
    static OURS: LazyLock<PathBuf> = LazyLock::new(|| std::fs::canonicalize(env!("CARGO_BIN_EXE_kraftlens")).unwrap());
    // For a moment after it was started a process still has the memory of this one.
    let program = std::fs::read_link(format!("/proc/{id}/exe")).ok()?;
    if program != *OURS {
        return None;
    }
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).ok()?;
    let name = if IS_OPTIMIZED { "VmHWM:" } else { "RssAnon:" };
    let line = status.lines().find_map(|line| line.strip_prefix(name))?;
    line.trim().strip_suffix(" kB")?.parse().ok()
}

/// How long the first thread of a process worked.
fn cpu_time(id: u32) -> Option<Duration> {
    let stat = std::fs::read_to_string(format!("/proc/{id}/schedstat")).ok()?;
    let nanoseconds = stat.split_whitespace().next()?.parse().ok()?;
    Some(Duration::from_nanos(nanoseconds))
}

/// Runs the program to its end, and kills it when it hangs. What it prints is thrown away.
fn run(path: &Path, args: &[&str]) -> RunResult {
    // The path stands behind the kind of a list.
    let (command, flags) = args.split_at(if args[0] == "list" { 2 } else { 1 });
    let started = Instant::now();
    let mut child = Command::new(env!("CARGO_BIN_EXE_kraftlens"))
        .env_clear()
        .args(command)
        .arg(path)
        .args(flags)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stderr = child.stderr.take().unwrap();
    let stderr_text = std::thread::spawn(move || std::io::read_to_string(&mut stderr).unwrap());
    let (mut peak, mut time) = (None, None);
    let status = loop {
        peak = peak.max(memory_kib(child.id()));
        time = time.max(cpu_time(child.id()));
        if let Some(status) = child.try_wait().unwrap() {
            break status;
        }
        if started.elapsed() > TIMEOUT {
            child.kill().unwrap();
        }
        std::thread::sleep(Duration::from_millis(1));
    };
    RunResult { status: status.code(), peak, time, stderr_text: stderr_text.join().unwrap() }
}

/// Longer than any run takes, also without optimisation on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// KiB that the program may have at any time.
const MAX_MEMORY_KIB: u64 = 64 << 10;

/// What the processors may work on a file where the program is optimised. The promise is two seconds,
/// which benches/hostile.rs measures: a busy machine works some times as long on the same, so that here
/// only what grows without bounds is told.
const MAX_CPU_TIME: Duration = Duration::from_secs(20);

/// Every file, those with compressed records with up to this many.
fn all(records: u64) -> Vec<files::HostileFile> {
    let mut all = files::all(records);
    all.extend(archives::all());
    all
}

/// Reads a file with commands. Tells what does not hold, the most memory that any of them took, and the
/// longest work.
fn read(hostile: &files::HostileFile, dir: &Path, commands: &[&[&str]]) -> (Vec<String>, u64, (Duration, String)) {
    let path = dir.join(&hostile.name).join(hostile.file);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    let bytes = hostile.bytes();
    std::fs::write(&path, &bytes).unwrap();
    // The file is mapped, and a part of the other count already.
    let mapped = if IS_OPTIMIZED { 0 } else { bytes.len() as u64 >> 10 };
    let mut failures = Vec::new();
    let (mut max_memory, mut longest) = (0, (Duration::ZERO, String::new()));
    for args in commands {
        let result = run(&path, args);
        let what = format!("{} of {}", args.join(" "), hostile.name);
        let first_line = result.stderr_text.lines().next().unwrap_or_default();
        if !matches!(result.status, Some(0..=2)) || result.stderr_text.contains("panicked") {
            failures.push(format!("{what} ended with {:?}: {first_line}", result.status));
        }
        // Or the file was never read.
        if result.stderr_text.contains("--help") {
            failures.push(format!("{what} is wrong usage: {first_line}"));
        }
        let peak = result.peak.unwrap_or(0).saturating_add(mapped);
        if peak > MAX_MEMORY_KIB {
            failures.push(format!("{what} took {} MiB", peak >> 10));
        }
        let time = result.time.unwrap_or_default();
        if time > MAX_CPU_TIME && IS_OPTIMIZED {
            failures.push(format!("{what} took {time:.1?}"));
        }
        max_memory = max_memory.max(peak);
        if time > longest.0 {
            longest = (time, args.join(" "));
        }
    }
    std::fs::remove_file(&path).unwrap();
    (failures, max_memory, longest)
}

/// Reads files with commands and tells what does not hold.
fn check(files: &[files::HostileFile], commands: &[&[&str]]) -> Vec<String> {
    let dir = tempfile::tempdir().unwrap();
    let read = |hostile: &files::HostileFile| {
        let (failures, peak, (time, command)) = read(hostile, dir.path(), commands);
        let seconds = time.as_secs_f64();
        println!("{:3} MiB {seconds:5.2} s {} ({command})", peak >> 10, hostile.name);
        failures
    };
    let failures: Vec<_> = files.par_iter().flat_map_iter(read).collect();
    println!("{} files with {} commands each", files.len(), commands.len());
    failures
}

/// Every file with every command: what does not hold.
#[cfg(feature = "exhaustive")]
pub(crate) fn check_all() -> Vec<String> {
    // Anything that a file of this size may expand to is filled by so many records.
    check(&all(300_000), COMMANDS)
}

#[cfg(feature = "exhaustive")]
#[test]
fn no_1_mib_file_takes_64_mib() {
    let failures = check_all();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// The worst files only, with the commands that read all: the whole takes minutes.
#[cfg(not(feature = "exhaustive"))]
#[test]
fn the_worst_files_of_a_mebibyte_do_not_take_64_mebibytes() {
    let worst = |file: &files::HostileFile| WORST.contains(&file.name.as_str());
    let files: Vec<_> = all(65_000).into_iter().filter(worst).collect();
    assert_eq!(files.len(), WORST.len());
    let wrong = check(&files, &[&["info"]]);
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[cfg(not(feature = "exhaustive"))]
const WORST: &[&str] = &["quotas-zstd", "bombs-of-31-mib-zstd", "every-conflict-plain", "tar-of-segments"];
