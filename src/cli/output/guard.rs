//! How commands pass the guard before they create the file of `--out`.

use crate::cli::exit_status::Failure;
use crate::cli::flags::GlobalArgs;
use crate::cli::signal::remove_partial_files_on_signal;
use crate::export::OutputGuard;
use std::path::{Path, PathBuf};

/// A guard for the `given` paths, and the files of the global options.
pub(crate) fn output_guard<'a>(
    given: impl IntoIterator<Item = &'a PathBuf>,
    flags: &'a GlobalArgs,
) -> OutputGuard {
    OutputGuard::new(given.into_iter().chain(&flags.properties_paths).chain(&flags.schema))
}

/// Fails if writing to `out` would change an input. Otherwise makes sure that a signal leaves no
/// unfinished file.
pub(crate) fn admit(guard: &OutputGuard, out: &Path) -> Result<(), Failure> {
    guard.check(out)?;
    Ok(remove_partial_files_on_signal()?)
}
