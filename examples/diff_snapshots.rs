//! Prints what differs between two snapshots, or two metadata directories.
//!
//!     cargo run --example diff_snapshots -- sample-snapshots/{before,after}.checkpoint

use kraftlens::{DiffAction, Difference, Log, LogOptions, Selection, State, Value, diff, escape};
use std::error::Error;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

fn main() -> ExitCode {
    let Err(error) = run() else { return ExitCode::SUCCESS };
    // The reader has seen enough, as in `| head`.
    if error.downcast_ref().is_some_and(|e: &io::Error| e.kind() == io::ErrorKind::BrokenPipe) {
        return ExitCode::SUCCESS;
    }
    let _ = writeln!(io::stderr(), "error: {error}");
    ExitCode::from(2)
}

fn run() -> Result<(), Box<dyn Error>> {
    let paths: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let [old, new] = paths.as_slice() else { return Err("usage: diff_snapshots OLD NEW".into()) };
    let before = read_state(old)?;
    let after = read_state(new)?;

    // The default leaves out what changes on its own, such as leader epochs.
    let selection = Selection::default();
    let mut out = BufWriter::new(io::stdout().lock());
    diff(&before, &after, &selection, &mut |difference| print_difference(&mut out, &difference))?;
    Ok(out.flush()?)
}

fn read_state(path: &Path) -> Result<State, Box<dyn Error>> {
    let state = State::read(Log::open(path, &LogOptions::default())?.into());
    // Whatever a damaged snapshot has lost would show up as a difference.
    if let Some(defect) = state.damage().next() {
        return Err(format!("{}: {}", defect.location, defect.summary).into());
    }
    Ok(state)
}

fn print_difference(out: &mut impl Write, difference: &Difference) -> io::Result<()> {
    writeln!(out, "{} {}", difference.action.name(), escape(&difference.selector_text()))?;
    if matches!(difference.action, DiffAction::Added | DiffAction::Removed) {
        return Ok(());
    }

    for field in &difference.fields {
        // `to_line` redacts secrets.
        let before = field.before.as_ref().map_or("(none)".to_owned(), Value::to_line);
        let after = field.after.as_ref().map_or("(none)".to_owned(), Value::to_line);
        writeln!(out, "  {}: {} -> {}", escape(&field.name), escape(&before), escape(&after))?;
    }
    Ok(())
}
