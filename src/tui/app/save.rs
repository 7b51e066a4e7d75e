//! `:w FILE`: saves the table that has the focus, in the background.

use super::{Effect, Model};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::text::{Thousands, counted, escape};
use crate::evidence::series::Catalog;
use crate::export::{OutputFile, OutputGuard, OutputOptions};
use crate::log::ReadDepth;
use crate::query::tree::Secrets;
use crate::source::Storage;
use crate::tui::data::context::Context;
use crate::tui::data::table_file::{RowSource, TableFile, TableFormat};
use crate::tui::task::{Task, TaskProgress, take_if_finished};
use std::path::PathBuf;

/// What was typed after `:w`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SaveRequest {
    path: PathBuf,
    format: TableFormat,
    /// Whether it was `:w!`.
    overwrite: bool,
}

impl SaveRequest {
    /// None if the extension names no format.
    pub(super) fn new(file: &str, overwrite: bool) -> Option<Self> {
        // No shell has seen the name.
        let path = match file.strip_prefix("~/").zip(std::env::home_dir()) {
            Some((rest, home)) => home.join(rest),
            None => PathBuf::from(file),
        };
        Some(Self { format: TableFormat::from_path(&path)?, path, overwrite })
    }
}

pub(super) fn is_save_command(line: &str) -> bool {
    matches!(line.split_whitespace().next(), Some("w" | "w!"))
}

/// A table that is being saved.
pub(super) struct Saving {
    /// Gives the number of rows.
    task: Option<Task<Result<u64>>>,
    /// Escaped.
    file_name: String,
    /// The title and the filter of the view, escaped.
    description: String,
    quits_when_done: bool,
}

impl Model {
    /// Starts to save the active view, or says why it cannot.
    pub(super) fn start_saving(
        &mut self,
        request: SaveRequest,
    ) -> std::result::Result<(), &'static str> {
        let (Some(browser), Some(guard)) = (&self.browser, self.settings.output_guard.clone())
        else {
            return Err("files cannot be written here");
        };
        if self.saving.is_some() {
            return Err("another table is still being saved");
        }

        let view = browser.active_view();
        let rows = view.rows_to_save().ok_or(if view.is_loaded() {
            "this is not a table; Y copies the selection"
        } else {
            "this view is still loading; try again in a moment"
        })?;
        let description = match view.summary(&browser.ctx) {
            Some(summary) => format!("{}: {summary}", view.title()),
            None => view.title(),
        };
        let file_name = escape(&request.path.to_string_lossy()).into_owned();
        self.status_message = Some(format!("saving {file_name} …"));

        let inputs = Vec::from_iter(browser.paths_read.iter().cloned());
        let task = browser.ctx.spawn(move |ctx, progress| {
            let guard = protect_inputs(guard, &inputs, ctx);
            Some(write_file(&request, &guard, rows, ctx, progress))
        });
        self.saving = Some(Saving { task, file_name, description, quits_when_done: false });
        Ok(())
    }

    /// Whether quitting waits for a file. It does so once, so that a second try always leaves.
    pub(super) fn try_postpone_quit(&mut self) -> bool {
        let Some(saving) = self.saving.as_mut().filter(|saving| !saving.quits_when_done) else {
            return false;
        };
        saving.quits_when_done = true;
        self.status_message =
            Some(format!("still saving {}; quit again to discard it", saving.file_name));
        true
    }

    /// Reports a save that has ended, and quits if that waited for it and it succeeded.
    pub(super) fn poll_saving(&mut self) -> Option<Effect> {
        let result = take_if_finished(&mut self.saving.as_mut()?.task)?;
        let Saving { file_name, description, quits_when_done, .. } = self.saving.take()?;

        match result {
            Ok(row_count) => {
                let rows = counted(Thousands(row_count), "row", "rows");
                self.status_message = Some(format!("saved {rows} to {file_name} ({description})"));
                quits_when_done.then_some(Effect::Quit)
            }
            Err(error) => {
                self.status_message = Some(format!("not saved: {}", escape(&error.to_string())));
                None
            }
        }
    }
}

fn protect_inputs(mut guard: OutputGuard, inputs: &[PathBuf], ctx: &Context) -> OutputGuard {
    for path in inputs {
        guard.protect_file(path);
    }
    let catalog = Catalog::find(inputs, &ctx.input.options.log);
    for dir in catalog.copy_dirs() {
        guard.protect(dir);
    }
    let evidence = ctx.input.options.collect_evidence(&catalog, ReadDepth::Listing);
    guard.protect_found(&evidence.clusters, &evidence.read_errors);
    guard
}

/// Returns the number of rows.
fn write_file(
    request: &SaveRequest,
    guard: &OutputGuard,
    rows: RowSource,
    ctx: &Context,
    progress: &TaskProgress,
) -> Result<u64> {
    guard.check(&request.path)?;

    // `OutputFile` refuses this too, but its advice is for the command line.
    if !request.overwrite
        && Storage::Disk.is_file(&request.path)
        && !Storage::Disk.is_link(&request.path)
    {
        let message = "already exists: choose another name, or use :w!".to_owned();
        return Err(Error::new(ErrorKind::Usage(message), Location::file(request.path.as_path())));
    }

    let has_secrets = ctx.secrets == Secrets::Revealed;
    let options = OutputOptions { overwrite: request.overwrite, has_secrets };
    let mut file = OutputFile::create(&request.path, options)?;

    let mut table = TableFile::new(request.format, &mut file, progress);
    let written = rows(ctx, &mut table);
    let row_count = table.row_count;
    written.map_err(|error| file.error_with_path(error))?;

    file.commit()?;
    Ok(row_count)
}
