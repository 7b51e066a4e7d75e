//! The prompt: line editing, completion and history.

use super::{Interpreter, LineStatus};
use crate::cli::exit_status::Failure;
use crate::cli::output::console::Console;
use crate::cli::output::progress::pause;
use crate::cli::signal::set_flag_on_signal;
use etcetera::BaseStrategy as _;
use rustyline::completion::{Completer, Pair};
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::DefaultHistory;
use rustyline::validate::Validator;
use rustyline::{CompletionType, Config, Context, Editor, Helper};
use std::cell::RefCell;
use std::io::{self, BufRead as _, IsTerminal as _, Write};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Runs lines until EOF or `exit`. Returns true if a line from non-interactive input failed.
pub(super) fn run(
    shell: &mut dyn Interpreter,
    interrupted: &Arc<AtomicBool>,
    console: &mut Console<'_>,
) -> Result<bool, Failure> {
    if io::stdin().is_terminal() {
        return run_interactive(shell, interrupted, console).map(|()| false);
    }
    let mut lines = Vec::new();
    let mut failed = false;
    let mut input = io::stdin().lock().split(b'\n');
    while let Some(line) = wait_for(|| input.next()) {
        let line = String::from_utf8_lossy(&line?).trim_end_matches('\r').to_owned();
        lines.push(line.clone());
        match shell.run_line(&line, &lines, console)? {
            LineStatus::Done | LineStatus::PartlyKnown => {}
            LineStatus::Failed => failed = true,
            LineStatus::Exit => break,
        }
        console.out.flush()?;
    }
    Ok(failed)
}

/// Waiting for a line is no work, so it shows no progress.
fn wait_for<T>(read_line: impl FnOnce() -> T) -> T {
    let _pause = pause();
    read_line()
}

fn run_interactive(
    shell: &mut dyn Interpreter,
    interrupted: &Arc<AtomicBool>,
    console: &mut Console<'_>,
) -> Result<(), Failure> {
    let config =
        Config::builder().completion_type(CompletionType::List).history_ignore_space(true).build();
    let shell = RefCell::new(shell);
    let mut editor = Editor::<_, DefaultHistory>::with_config(config).map_err(io::Error::other)?;
    editor.set_helper(Some(PromptHelper { shell: &shell }));
    // The prompt works without a history file, so its errors are ignored.
    let history_file = history_file();
    if let Some(file) = &history_file {
        let _ = editor.load_history(file);
    }
    // Ctrl-C ends the search or the output of a running command.
    set_flag_on_signal(signal_hook::consts::SIGINT, interrupted)?;
    loop {
        let prompt = shell.borrow().prompt();
        let line = match wait_for(|| editor.readline(&prompt)) {
            Ok(line) if !line.trim().is_empty() => line,
            Ok(_) | Err(ReadlineError::Interrupted) => continue,
            Err(ReadlineError::Eof) => return Ok(()),
            Err(error) => return Err(io::Error::other(error).into()),
        };
        if editor.add_history_entry(&line).unwrap_or(false)
            && let Some(file) = &history_file
            && file.parent().is_some_and(ensure_private_dir)
        {
            let _ = editor.append_history(file);
        }
        let lines: Vec<String> = editor.history().iter().cloned().collect();
        interrupted.store(false, Ordering::Relaxed);
        let mut out = InterruptibleWriter { out: &mut *console.out, interrupted };
        let mut line_console = Console {
            out: &mut out,
            err: &mut *console.err,
            listing_width: terminal_width(),
            ..*console
        };
        let status = shell.borrow_mut().run_line(&line, &lines, &mut line_console);
        let is_stopped = interrupted.swap(false, Ordering::Relaxed);
        match status {
            Ok(LineStatus::Exit) => return Ok(()),
            Err(failure) if !is_stopped => return Err(failure),
            _ => console.out.flush()?,
        }
    }
}

/// The file of typed lines in the user's state directory, if the user has one.
fn history_file() -> Option<PathBuf> {
    let dirs = etcetera::choose_base_strategy().ok()?;
    let file = dirs.state_dir().unwrap_or_else(|| dirs.data_dir()).join("kraftlens/history");
    // Under sudo, the home directory can be that of another user, who could put a link there.
    crate::source::is_controlled_by_trusted_users(&file).then_some(file)
}

/// Returns whether the directory exists now.
fn ensure_private_dir(dir: &Path) -> bool {
    std::fs::DirBuilder::new().mode(0o700).recursive(true).create(dir).is_ok()
}

/// The current width of the terminal; None for a dumb one.
fn terminal_width() -> Option<usize> {
    if std::env::var_os("TERM").is_none_or(|term| term == "dumb") {
        return None;
    }
    terminal_size::terminal_size().map(|(width, _)| usize::from(width.0))
}

/// A writer that fails after Ctrl-C.
struct InterruptibleWriter<'a> {
    out: &'a mut dyn Write,
    interrupted: &'a AtomicBool,
}

impl Write for InterruptibleWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.interrupted.load(Ordering::Relaxed) {
            return Err(io::Error::other("stopped"));
        }
        self.out.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

struct PromptHelper<'a, 's> {
    shell: &'a RefCell<&'s mut (dyn Interpreter + 's)>,
}

impl Completer for PromptHelper<'_, '_> {
    type Candidate = Pair;

    fn complete(
        &self,
        line: &str,
        pos: usize,
        _: &Context<'_>,
    ) -> rustyline::Result<(usize, Vec<Pair>)> {
        Ok(self.shell.borrow().complete(&line[..pos]))
    }
}

impl Hinter for PromptHelper<'_, '_> {
    type Hint = String;
}
impl Highlighter for PromptHelper<'_, '_> {}
impl Validator for PromptHelper<'_, '_> {}
impl Helper for PromptHelper<'_, '_> {}
