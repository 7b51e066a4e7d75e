//! Reads the FILE of `--preview` and `--expect`.

use super::{DiffArgs, DiffFormat};
use crate::base::error::{Error, ErrorKind, Location};
use crate::base::text::{Escaped, reject_utf16};
use crate::cli::exit_status::{Failure, usage_error};
use crate::cli::flags::GlobalArgs;
use crate::diff::expect::{ExpectedChanges, is_json};
use crate::evidence::describe_lost_records;
use crate::image::State;
use crate::log::ServerProperties;
use crate::preview::{ChangeFile, MAX_SCRIPT_BYTES, PreviewError, Rehearsal};
use crate::source::{open_stdin, open_stream};
use encoding_rs_io::DecodeReaderBytesBuilder;
use std::io::Read;
use std::path::{Path, PathBuf};

/// A reassignment of two million partitions has about a fifth of this.
const MAX_JSON_BYTES: u64 = 1 << 30;
/// This much is checked first, so that a file that is no plan is refused at once.
const START_BYTES: u64 = 64 << 10;

/// Reads all of a file, unless its start is wrong for JSON and not one that `is_script`.
pub(super) fn read(path: &Path, is_script: fn(&[u8]) -> bool) -> Result<Vec<u8>, Failure> {
    let unreadable = |error| Error::new(ErrorKind::Io(error), Location::file(path));
    let file = if path == Path::new("-") { open_stdin() } else { open_stream(path) };
    let file = file.map_err(unreadable)?;
    let file_len = file.metadata().map_err(unreadable)?.len();

    // `diff -o jsonl > FILE` writes UTF-16 in Windows PowerShell.
    let mut input = DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(file);
    let mut bytes = Vec::new();
    input.by_ref().take(START_BYTES).read_to_end(&mut bytes).map_err(unreadable)?;
    reject_utf16(&bytes).map_err(unreadable)?;

    let (limit, too_large, hint) = if is_script(&bytes) {
        (MAX_SCRIPT_BYTES as u64, "16 MiB", "split the file")
    } else {
        if bytes.len() as u64 == START_BYTES {
            ExpectedChanges::check_start(&bytes).map_err(|error| describe_error(path, error))?;
        }
        (MAX_JSON_BYTES, "1 GiB", "split the plan, and check each part with --only or an object")
    };
    if file_len <= limit {
        let mut rest = input.take(limit - bytes.len() as u64);
        rest.read_to_end(&mut bytes).map_err(unreadable)?;
        if rest.into_inner().read(&mut [0]).map_err(unreadable)? == 0 {
            return Ok(bytes);
        }
    }
    Err(Failure::Other {
        message: format!("{} is larger than {too_large}", Escaped(&path.display().to_string())),
        hint: Some(hint.to_owned()),
    })
}

pub(super) fn describe_error(path: &Path, error: impl Into<PreviewError>) -> Failure {
    let error = error.into();
    let message = Escaped(&error.describe(path.display())).to_string();
    Failure::Other { message, hint: error.help().map(str::to_owned) }
}

/// Reads the file of `--preview`, if there is one.
pub(super) fn prepare_preview(
    args: &mut DiffArgs,
    flags: &GlobalArgs,
) -> Result<Option<Script>, Failure> {
    let Some(path) = &args.preview else { return Ok(None) };
    if args.format == DiffFormat::Commands {
        return Err(usage_error("--preview cannot be used with -o commands: nothing has changed"));
    }
    if args.paths.len() > 1 {
        return Err(usage_error(
            "--preview takes one PATH; to check a change that was made, use --expect",
        ));
    }

    let script = Script::read(path, flags)?;
    args.needs_known_state = true;
    Ok(Some(script))
}

/// Changes that are made in memory, to find out what they do.
pub(super) struct Script {
    pub(super) path: PathBuf,
    changes: ChangeFile,
}

impl Script {
    pub(super) fn read(path: &Path, flags: &GlobalArgs) -> Result<Self, Failure> {
        Self::parse(path, &read(path, |start| !is_json(start))?, flags)
    }

    pub(super) fn parse(path: &Path, bytes: &[u8], flags: &GlobalArgs) -> Result<Self, Failure> {
        if flags.reveal {
            return Err(usage_error(
                "--reveal cannot be used with a file of changes, whose passwords are never shown",
            ));
        }
        if flags.include_damaged {
            return Err(usage_error("--include-damaged cannot be used with a file of changes"));
        }
        let changes = ChangeFile::parse(bytes).map_err(|error| describe_error(path, error))?;
        Ok(Self { path: path.to_owned(), changes })
    }

    pub(super) fn rehearse(
        &self,
        state: &State,
        files: &[ServerProperties],
    ) -> Result<Rehearsal, Failure> {
        // A topic or an ACL that seems to be absent could be in the lost records.
        if state.damage().next().is_some() {
            let reason = describe_lost_records(state)
                .unwrap_or_else(|| "some data is damaged or unreadable".to_owned());
            let message = format!("cannot tell what {} would do: {reason}", self.path.display());
            return Err(Failure::Other {
                message: Escaped(&message).to_string(),
                hint: Some("pass an intact copy of the metadata, such as another node's".into()),
            });
        }
        self.changes.rehearse(state, files).map_err(|error| describe_error(&self.path, error))
    }
}
