//! Prints the records of a metadata log or snapshot as JSON, with secrets redacted.
//!
//!     cargo run --example print_records -- sample-snapshots/after.checkpoint

use kraftlens::records::Batch;
use kraftlens::{Log, LogOptions, Severity, escape};
use std::error::Error;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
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
    let [path] = paths.as_slice() else { return Err("usage: print_records PATH".into()) };
    let log = Log::open(path, &LogOptions::default())?;

    let mut out = BufWriter::new(io::stdout().lock());
    let mut unreadable_count = 0;
    // The newest snapshot comes first. Its offsets start at 0, and are not those of the log.
    for file in log.files() {
        writeln!(out, "# {}", escape(&file.path.to_string_lossy()))?;
        for batch in log.file_batches(file) {
            unreadable_count += print_batch(&mut out, &batch)?;
        }
    }
    out.flush()?;

    // Damage does not make `open` fail, and missing records leave no batch to report.
    for defect in log.defects().stored() {
        if defect.severity == Severity::Error {
            return Err(format!("{}: {}", defect.location, defect.summary).into());
        }
    }
    if unreadable_count > 0 {
        return Err("some records could not be read".into());
    }
    Ok(())
}

/// Returns how many times it printed a reason instead of a record.
fn print_batch(out: &mut impl Write, batch: &Batch<'_>) -> io::Result<usize> {
    if !batch.is_trusted() {
        writeln!(out, "# skipped a damaged batch at byte {}", batch.position())?;
        return Ok(1);
    }

    let mut unreadable_count = 0;
    for record in batch.records() {
        let record = match record {
            Ok(record) => record,
            Err(error) => {
                writeln!(out, "# {error}")?;
                unreadable_count += 1;
                continue;
            }
        };
        match batch.decode(&record) {
            Ok(data) => writeln!(out, "{} {} {}", record.offset, data.type_name(), data.to_json())?,
            Err(error) => {
                writeln!(out, "# offset {}: {}", record.offset, error.reason)?;
                unreadable_count += 1;
            }
        }
    }
    Ok(unreadable_count)
}
