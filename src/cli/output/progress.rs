//! One line on stderr while a terminal waits: a bar for work that is counted, or else a spinner.
//!
//! Work only registers a [`Job`] and counts. One thread draws, so the line also moves while the
//! work reports nothing, and [`ProgressAwareWriter`] removes it before anything else is printed.

use crate::source::started_pipe_count;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use rustix::termios::{LocalModes, tcgetattr, tcgetpgrp};
use std::io::{self, IsTerminal as _, Write};
use std::os::fd::AsFd;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// How long a terminal waits before the line shows.
const SHOW_AFTER: Duration = Duration::from_millis(500);
const REDRAW_EVERY: Duration = Duration::from_millis(100);

const SPINNER: &str = "{spinner} {msg}";
const BYTES_BAR: &str = "{spinner} {msg} {wide_bar} {bytes} of {total_bytes}, {eta} left";
const ROWS_BAR: &str =
    "{spinner} writing {msg} {wide_bar} {human_pos} of {human_len} rows, {eta} left";
const READING_BAR: &str =
    "{spinner} reading {wide_bar} {human_pos} of {human_len} {msg}, {eta} left";

static LINE: Mutex<Line> = Mutex::new(Line {
    jobs: Vec::new(),
    drawn: None,
    silent_since: None,
    pause_count: 0,
    is_in_output: false,
});

/// Whether [`Line::drawn`] is set, for those who cannot wait for the lock.
static IS_DRAWN: AtomicBool = AtomicBool::new(false);

struct Line {
    /// In the order in which they began.
    jobs: Vec<Arc<Counter>>,
    /// What is on the screen, with its template and its message.
    drawn: Option<(ProgressBar, [&'static str; 2])>,
    /// `None` until [`show_while_silent`] is called.
    silent_since: Option<Instant>,
    pause_count: usize,
    /// Whether the cursor is not at the start of a line.
    is_in_output: bool,
}

fn line() -> MutexGuard<'static, Line> {
    LINE.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Line {
    fn draw(&mut self) {
        let is_due = self.silent_since.is_some_and(|since| since.elapsed() >= SHOW_AFTER);
        if !is_due || self.pause_count > 0 || self.is_in_output || is_terminal_taken() {
            return;
        }

        let counting = self.jobs.iter().rfind(|job| job.is_counting()).cloned();
        let look = match (&counting, self.jobs.last()) {
            (Some(job), _) => [job.template, job.message],
            // The message of the other templates is no verb.
            (None, Some(job)) if [SPINNER, BYTES_BAR].contains(&job.template) => {
                [SPINNER, job.message]
            }
            _ => [SPINNER, "working"],
        };
        if self.drawn.as_ref().is_some_and(|(_, drawn)| *drawn != look) {
            self.clear();
        }

        IS_DRAWN.store(true, Relaxed);
        let (bar, _) = self.drawn.get_or_insert_with(|| (new_bar(look), look));
        if let Some(job) = counting {
            bar.update(|state| {
                state.set_len(job.total.load(Relaxed));
                state.set_pos(job.done.load(Relaxed));
            });
        } else {
            bar.tick();
        }
        // At the end of the line, the echo of Ctrl-C would wrap, and leave the line behind.
        let _ = io::stderr().write_all(b"\r");
    }

    fn clear(&mut self) {
        if let Some((bar, _)) = self.drawn.take() {
            bar.finish_and_clear();
            IS_DRAWN.store(false, Relaxed);
        }
    }

    fn restart_silence(&mut self) {
        if self.silent_since.is_some() {
            self.silent_since = Some(Instant::now());
        }
    }
}

/// Whether another program uses the terminal: a pager, a question for a password, or the shell
/// that has put this process in the background.
fn is_terminal_taken() -> bool {
    let stderr = io::stderr();
    let ordinary = LocalModes::ICANON | LocalModes::ECHO;
    tcgetattr(&stderr).is_ok_and(|modes| !modes.local_modes.contains(ordinary))
        || tcgetpgrp(&stderr).is_ok_and(|group| group != rustix::process::getpgrp())
}

fn new_bar([template, message]: [&'static str; 2]) -> ProgressBar {
    let style = ProgressStyle::with_template(template);
    ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr())
        .with_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()))
        .with_message(message)
}

/// From now on, shows the line whenever stderr is a terminal and nothing has been printed for a
/// while. That waits for the first bytes of all piped inputs: until then, a program at the other
/// end may be asking a question.
pub(crate) fn show_while_silent(piped_input_count: usize) {
    if !io::stderr().is_terminal() {
        return;
    }
    line().silent_since = Some(Instant::now());

    // Without a spare thread, the command runs without the line.
    let _ = std::thread::Builder::new().spawn(move || {
        loop {
            std::thread::sleep(REDRAW_EVERY);
            if started_pipe_count() >= piped_input_count {
                line().draw();
            }
        }
    });
}

pub(crate) fn may_be_shown() -> bool {
    line().silent_since.is_some()
}

/// For a process that ends at once. It takes no lock, so it is safe in a signal handler.
pub(crate) fn erase_before_exit() {
    if IS_DRAWN.swap(false, Relaxed) {
        let _ = rustix::io::write(io::stderr(), b"\r\x1b[2K");
    }
}

/// Removes the line for the rest of the process.
pub(crate) fn stop() {
    let mut line = line();
    line.clear();
    line.silent_since = None;
}

/// Keeps the line away until it is dropped: while the program waits for the user or for new
/// records, or something else has the screen.
#[must_use]
pub(crate) struct Pause(());

pub(crate) fn pause() -> Pause {
    let mut line = line();
    line.clear();
    line.pause_count += 1;
    Pause(())
}

impl Drop for Pause {
    fn drop(&mut self) {
        let mut line = line();
        line.pause_count -= 1;
        line.is_in_output = false;
        line.restart_silence();
    }
}

/// Stdout or stderr. It removes the line before its output can reach the terminal.
pub(crate) struct ProgressAwareWriter<W> {
    out: W,
    reader: Reader,
}

#[derive(PartialEq, Eq)]
enum Reader {
    Terminal,
    /// It may pass the output on to the same terminal, as `grep` does.
    Program,
    File,
}

impl<W: AsFd> ProgressAwareWriter<W> {
    pub(crate) fn new(out: W) -> Self {
        use rustix::fs::FileType;
        let file_type = rustix::fs::fstat(&out).map(|stat| FileType::from_raw_mode(stat.st_mode));
        let reader = match file_type {
            _ if out.as_fd().is_terminal() => Reader::Terminal,
            Ok(FileType::RegularFile | FileType::CharacterDevice) => Reader::File,
            _ => Reader::Program,
        };
        Self { out, reader }
    }
}

impl<W: Write> Write for ProgressAwareWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.reader == Reader::File {
            return self.out.write(bytes);
        }

        let mut line = line();
        line.clear();
        let count = self.out.write(bytes)?;
        if self.reader == Reader::Terminal
            && let Some(last) = bytes[..count].last()
        {
            line.is_in_output = *last != b'\n';
        }
        line.restart_silence();
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

#[derive(Debug)]
struct Counter {
    template: &'static str,
    message: &'static str,
    done: AtomicU64,
    total: AtomicU64,
}

impl Counter {
    fn is_counting(&self) -> bool {
        self.done.load(Relaxed) < self.total.load(Relaxed)
    }
}

/// Work that the line names until this is dropped.
#[derive(Debug)]
#[must_use]
pub(crate) struct Job(Arc<Counter>);

impl Job {
    fn start(template: &'static str, message: &'static str) -> Self {
        let counter = Arc::new(Counter { template, message, done: 0.into(), total: 0.into() });
        line().jobs.push(Arc::clone(&counter));
        Self(counter)
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        line().jobs.retain(|job| !Arc::ptr_eq(job, &self.0));
    }
}

/// Names work of unknown length.
pub(crate) fn start_spinner(message: &'static str) -> Job {
    Job::start(SPINNER, message)
}

/// Counts the bytes of each pass over a log. It ends the pass once `is_cancelled` is set.
pub(crate) struct TerminalProgress<'a> {
    job: Job,
    is_cancelled: &'a AtomicBool,
}

impl<'a> TerminalProgress<'a> {
    pub(crate) fn new(message: &'static str, is_cancelled: &'a AtomicBool) -> Self {
        Self { job: Job::start(BYTES_BAR, message), is_cancelled }
    }

    /// Counts the rows of a table in place of bytes.
    pub(crate) fn for_table_rows(table: &'static str, is_cancelled: &'a AtomicBool) -> Self {
        Self { job: Job::start(ROWS_BAR, table), is_cancelled }
    }
}

impl crate::image::Progress for TerminalProgress<'_> {
    fn set_total(&self, total: usize) {
        self.job.0.done.store(0, Relaxed);
        self.job.0.total.store(total as u64, Relaxed);
    }

    fn advance(&self, more: usize) -> bool {
        self.job.0.done.fetch_add(more as u64, Relaxed);
        !self.is_cancelled.load(Relaxed)
    }
}

/// Counts the files or directories that have been read.
#[derive(Debug)]
pub(crate) struct ReadingBar {
    /// What is counted, in the plural.
    unit: &'static str,
    /// Set while any of them are left.
    job: Mutex<Option<Job>>,
}

impl ReadingBar {
    pub(crate) fn new(unit: &'static str) -> Self {
        Self { unit, job: Mutex::default() }
    }
}

impl crate::log::ReadProgress for ReadingBar {
    fn add_to_total(&self, count: u64) {
        let mut slot = self.job.lock().unwrap_or_else(PoisonError::into_inner);
        let Job(counter) = slot.get_or_insert_with(|| Job::start(READING_BAR, self.unit));
        counter.total.fetch_add(count, Relaxed);
    }

    fn advance(&self) {
        let mut slot = self.job.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(Job(counter)) = slot.as_ref() else { return };
        counter.done.fetch_add(1, Relaxed);
        if !counter.is_counting() {
            *slot = None;
        }
    }
}
