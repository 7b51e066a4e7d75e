//! The prompt: line editing, completion and history.

use super::{Interpreter, LineStatus};
use crate::cli::commands::shell::history_file;
use crate::cli::outcome::Failure;
use crate::cli::output::console::Console;
use rustyline::completion::{Completer, Pair};
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::{DefaultHistory, History as _, SearchDirection};
use rustyline::validate::Validator;
use rustyline::{CompletionType, Config, Context, Editor, Helper};
use std::cell::RefCell;
use std::io::{self, BufRead as _, IsTerminal as _, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const PROMPT: &str = ">> ";

/// Runs lines until EOF or `exit`. Returns true if a line from non-interactive input failed.
pub(super) fn run(
    shell: &mut dyn Interpreter,
    stop: &Arc<AtomicBool>,
    console: &mut Console<'_>,
) -> Result<bool, Failure> {
    if io::stdin().is_terminal() {
        run_interactive(shell, stop, console).map(|()| false)
    } else {
        run_piped(shell, console)
    }
}

fn run_piped(shell: &mut dyn Interpreter, console: &mut Console<'_>) -> Result<bool, Failure> {
    let mut lines = Vec::new();
    let mut failed = false;
    for line in io::stdin().lock().lines() {
        // Invalid UTF-8 cannot match anything.
        let Ok(line) = line else { break };
        let tokens = shell.tokens(&line);
        lines.push(line);
        match run_line(shell, &tokens, &lines, console)? {
            LineStatus::Done => {}
            LineStatus::Failed => failed = true,
            LineStatus::Exit => break,
        }
        console.out.flush()?;
    }
    Ok(failed)
}

fn run_line(
    shell: &mut dyn Interpreter,
    tokens: &[String],
    lines: &[String],
    console: &mut Console<'_>,
) -> Result<LineStatus, Failure> {
    match shell.run(tokens, lines, console) {
        Ok(status) => Ok(status),
        Err(failure) => {
            shell.report_failure(failure, console)?;
            Ok(LineStatus::Failed)
        }
    }
}

fn run_interactive<'s>(
    shell: &'s mut (dyn Interpreter + 's),
    stop: &Arc<AtomicBool>,
    console: &mut Console<'_>,
) -> Result<(), Failure> {
    let config = Config::builder()
        .completion_type(CompletionType::List)
        .history_ignore_space(true)
        .auto_add_history(false)
        .build();
    let shell = RefCell::new(shell);
    let mut editor: Editor<PromptHelper<'_, '_>, DefaultHistory> =
        Editor::with_config(config).map_err(readline_failure)?;
    editor.set_helper(Some(PromptHelper { shell: &shell }));
    let mut history_file = HistoryFile::load(&mut editor);
    catch_interrupts(stop);
    loop {
        let line = match editor.readline(PROMPT) {
            Ok(line) => line,
            Err(ReadlineError::Interrupted) => continue,
            Err(ReadlineError::Eof) => return Ok(()),
            Err(error) => return Err(readline_failure(error)),
        };
        if line.trim().is_empty() {
            continue;
        }
        history_file.add(&mut editor, &line);
        let lines = lines(&editor);
        console.columns = width();
        stop.store(false, Ordering::Relaxed);
        let mut shell = shell.borrow_mut();
        let tokens = shell.tokens(&line);
        let mut out = InterruptibleWriter { out: &mut *console.out, stop };
        let mut line_console = Console {
            out: &mut out,
            err: &mut *console.err,
            is_terminal: console.is_terminal,
            paint: console.paint,
            columns: console.columns,
        };
        let status = run_line(&mut **shell, &tokens, &lines, &mut line_console);
        let stopped = stop.swap(false, Ordering::Relaxed);
        match status {
            Ok(LineStatus::Exit) => return Ok(()),
            Ok(_) => {}
            Err(Failure::Write(_)) if stopped => {}
            Err(failure) => return Err(failure),
        }
        console.out.flush()?;
    }
}

fn readline_failure(error: ReadlineError) -> Failure {
    match error {
        ReadlineError::Io(error) => Failure::Write(error),
        other => Failure::Write(io::Error::other(other)),
    }
}

/// The lines typed so far, the oldest first.
fn lines(editor: &Editor<PromptHelper<'_, '_>, DefaultHistory>) -> Vec<String> {
    let history = editor.history();
    let line = |index| history.get(index, SearchDirection::Forward).ok().flatten();
    (0..history.len()).filter_map(|index| line(index).map(|found| found.entry.into_owned())).collect()
}

/// How wide the terminal is now; none for one that cannot place text.
fn width() -> Option<usize> {
    if std::env::var_os("TERM").is_none_or(|term| term == "dumb") {
        return None;
    }
    terminal_size::terminal_size().map(|(width, _)| usize::from(width.0))
}

/// Makes Ctrl-C set `stop` while a command runs, which ends its search or output. A second one ends the process.
fn catch_interrupts(stop: &Arc<AtomicBool>) {
    #[cfg(unix)]
    {
        use signal_hook::consts::SIGINT;
        // Without the handlers Ctrl-C ends the process, as it does elsewhere.
        drop(signal_hook::flag::register_conditional_shutdown(SIGINT, 130, stop.clone()));
        drop(signal_hook::flag::register(SIGINT, stop.clone()));
    }
    #[cfg(not(unix))]
    let _ = stop;
}

/// A writer that fails after Ctrl-C.
struct InterruptibleWriter<'a> {
    out: &'a mut dyn Write,
    stop: &'a AtomicBool,
}

impl Write for InterruptibleWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.stop.load(Ordering::Relaxed) {
            return Err(io::Error::other("stopped"));
        }
        self.out.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// The history file. Errors are ignored: the prompt works without it.
#[derive(Default)]
struct HistoryFile {
    file: Option<Option<PathBuf>>,
}

impl HistoryFile {
    const NAME: &str = "history";

    fn load(editor: &mut Editor<PromptHelper<'_, '_>, DefaultHistory>) -> Self {
        if let Some(file) = history_file::state_path(Self::NAME) {
            let _ = editor.load_history(&file);
        }
        Self::default()
    }

    fn add(&mut self, editor: &mut Editor<PromptHelper<'_, '_>, DefaultHistory>, line: &str) {
        if !editor.add_history_entry(line).unwrap_or(false) {
            return;
        }
        let history_file = self.file.get_or_insert_with(|| history_file::create_state_path(Self::NAME));
        if history_file.as_ref().is_some_and(|file| editor.append_history(file).is_err()) {
            *history_file = None;
        }
    }
}

struct PromptHelper<'a, 's> {
    shell: &'a RefCell<&'s mut (dyn Interpreter + 's)>,
}

impl Completer for PromptHelper<'_, '_> {
    type Candidate = Pair;

    fn complete(&self, line: &str, pos: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        let typed = line.get(..pos).unwrap_or(line);
        let found = self.shell.borrow().complete(typed);
        let pairs = found.list.into_iter().map(|(display, replacement)| Pair { display, replacement });
        Ok((found.from, pairs.collect()))
    }
}

impl Hinter for PromptHelper<'_, '_> {
    type Hint = String;
}
impl Highlighter for PromptHelper<'_, '_> {}
impl Validator for PromptHelper<'_, '_> {}
impl Helper for PromptHelper<'_, '_> {}
