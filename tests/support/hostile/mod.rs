//! Runs the program on files built to be as expensive as possible, and checks its memory, CPU time
//! and exit status. The limits are those of an optimized build.

mod archives;
mod files;

use rayon::prelude::*;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

/// Names that a terminal would interpret, or that look confusing.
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

/// The commands that are run on every file.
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
    &["info", "--include-damaged"],
    &["info", "--as-kafka"],
    &["ls", "/image/topics/byName"],
    &["find", "/problems"],
];

/// How a run ended.
struct RunResult {
    status: Option<i32>,
    /// Peak memory in KiB; `None` if the system does not report it.
    peak: Option<u64>,
    /// CPU time, if the system reports it. Time spent waiting does not depend on the file.
    time: Option<Duration>,
    stderr_text: String,
}

/// The peak RSS of a process in KiB, without the files that it has mapped. Those are mostly its code,
/// of which the kernel maps 17 to 24 MiB, depending on how that file got into the page cache.
fn memory_kib(id: u32) -> Option<u64> {
    static OURS: LazyLock<PathBuf> =
        LazyLock::new(|| std::fs::canonicalize(env!("CARGO_BIN_EXE_kraftlens")).unwrap());
    // Until it calls exec, the child still has the memory of this process.
    let program = std::fs::read_link(format!("/proc/{id}/exe")).ok()?;
    if program != *OURS {
        return None;
    }
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).ok()?;
    let field = |name: &str| -> Option<u64> {
        let value = status.lines().find_map(|line| line.strip_prefix(name))?;
        value.trim().strip_suffix(" kB")?.parse().ok()
    };
    field("VmHWM:")?.checked_sub(field("RssFile:")?)
}

/// The CPU time of a process's main thread.
fn cpu_time(id: u32) -> Option<Duration> {
    let stat = std::fs::read_to_string(format!("/proc/{id}/schedstat")).ok()?;
    let nanoseconds = stat.split_whitespace().next()?.parse().ok()?;
    Some(Duration::from_nanos(nanoseconds))
}

/// Runs the program to completion, and kills it if it hangs. Its stdout is discarded.
fn run(path: &Path, args: &[&str]) -> RunResult {
    let (command, flags) = args.split_at(1);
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
    let mut peak = None;
    let mut time = None;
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

/// Longer than any run takes, even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The memory limit of a run: 64 MiB, less 17 for its code.
pub(crate) const MAX_MEMORY_KIB: u64 = 47 << 10;

/// What one run may take.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) cpu_time: Duration,
    pub(crate) memory_kib: u64,
}

/// All files and archives. The compressed files have up to `records` records.
fn all(records: u64) -> Vec<files::HostileFile> {
    let mut all = files::all(records);
    all.extend(archives::all());
    all
}

/// Runs the commands on a file. Returns the failures, the peak memory in KiB if measured, and the
/// longest CPU time with its command.
fn read(
    hostile: &files::HostileFile,
    dir: &Path,
    commands: &[&[&str]],
    limits: Limits,
) -> (Vec<String>, Option<u64>, (Duration, String)) {
    let path = dir.join(&hostile.name).join(hostile.file);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    let bytes = hostile.bytes();
    std::fs::write(&path, &bytes).unwrap();
    let mut failures = Vec::new();
    let mut max_memory = None;
    let mut longest = (Duration::ZERO, String::new());
    for args in commands {
        let result = run(&path, args);
        let what = format!("{} of {}", args.join(" "), hostile.name);
        let first_line = result.stderr_text.lines().next().unwrap_or_default();
        if !matches!(result.status, Some(0..=2)) || result.stderr_text.contains("panicked") {
            failures.push(format!("{what} ended with {:?}: {first_line}", result.status));
        }
        // After a usage error the file was never read.
        if result.stderr_text.contains("--help") {
            failures.push(format!("{what} is a usage error: {first_line}"));
        }
        let peak = result.peak.unwrap_or(0);
        if peak > limits.memory_kib {
            failures.push(format!("{what} took {} MiB", peak >> 10));
        }
        let time = result.time.unwrap_or_default();
        if time > limits.cpu_time {
            failures.push(format!("{what} took {time:.1?}"));
        }
        if result.peak.is_some() {
            max_memory = max_memory.max(Some(peak));
        }
        if time > longest.0 {
            longest = (time, args.join(" "));
        }
    }
    std::fs::remove_file(&path).unwrap();
    (failures, max_memory, longest)
}

/// Runs the commands on the files and returns the failures.
fn check(files: &[files::HostileFile], commands: &[&[&str]], limits: Limits) -> Vec<String> {
    let dir = tempfile::tempdir().unwrap();
    let results: Vec<_> =
        files.par_iter().map(|hostile| read(hostile, dir.path(), commands, limits)).collect();

    let mut failures = Vec::new();
    let mut has_memory = false;
    let mut has_time = false;
    for (hostile, (of_file, peak, (time, command))) in files.iter().zip(results) {
        let mebibytes = peak.unwrap_or(0) >> 10;
        println!("{mebibytes:3} MiB {:5.2} s {} ({command})", time.as_secs_f64(), hostile.name);
        failures.extend(of_file);
        has_memory |= peak.is_some();
        has_time |= !time.is_zero();
    }

    // A short run can end before it is sampled, but not all of them.
    assert!(has_memory, "memory was not measured: this needs /proc/PID/status");
    assert!(has_time, "CPU time was not measured: this needs /proc/PID/schedstat");

    println!("{} files with {} commands each", files.len(), commands.len());
    failures
}

/// Runs every command on every file and returns the failures.
pub(crate) fn check_all(limits: Limits) -> Vec<String> {
    // This many records fill the decompression budget of a file of this size.
    check(&all(300_000), COMMANDS, limits)
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "measures memory through /proc")]
fn no_1_mib_file_exceeds_the_memory_limit() {
    // benches/hostile.rs checks the target of two seconds. A busy machine can take several times as
    // long, so this limit only catches unbounded growth.
    let cpu_time = Duration::from_secs(20);
    let failures = check_all(Limits { cpu_time, memory_kib: MAX_MEMORY_KIB });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
