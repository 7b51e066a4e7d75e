//! The PATH and KIND of `list`. PATH comes first as in every command, but users of kubectl type
//! the kind first, so both orders are accepted.

use super::input_path;
use crate::base::text::{Escaped, distance_if_similar};
use crate::cli::exit_status::Failure;
use crate::model::{Kind, Selector};
use crate::source::Storage;
use clap::builder::{PossibleValue, TypedValueParser};
use clap::{Arg, Args, Command};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// The operands as they were typed: either may be the kind.
#[derive(Debug, Args)]
pub(crate) struct ListOperands {
    /// Directory, file or archive to read, or - for stdin
    #[arg(id = "path", value_name = "PATH")]
    first: Option<PathBuf>,

    /// A kind, or objects such as acl:topic:payments [default: count all]
    #[arg(value_name = "KIND", value_parser = KindCompleter, hide_possible_values = true)]
    second: Option<PathBuf>,
}

impl ListOperands {
    /// The input, which is the working directory if none was given.
    pub(crate) fn path(&self) -> PathBuf {
        let path = if self.is_kind_first() { &self.second } else { &self.first };
        input_path::resolve(path.as_deref().unwrap_or(Path::new(".")))
    }

    /// The kind and which of its objects to list, or None if only PATH was given. Fails for an
    /// unknown kind.
    pub(crate) fn kind(&self) -> Result<Option<(Kind, Selector)>, Failure> {
        let operand = if self.is_kind_first() { &self.first } else { &self.second };
        let Some(operand) = operand else { return Ok(None) };

        let text = operand.to_string_lossy();
        if let Some(kind) = parse_kind(&text) {
            return Ok(Some(kind));
        }

        let hint = match nearest_kind(&text) {
            Some(kind) => format!("did you mean {kind}?"),
            None => "`kraftlens list PATH` shows the kinds, and a topic is topic:NAME".to_owned(),
        };
        let message = format!("{} is not a kind of object", Escaped(&text));
        Err(Failure::Other { message, hint: Some(hint) })
    }

    fn is_kind_first(&self) -> bool {
        let Some(first) = &self.first else { return false };
        let name = first.to_string_lossy();
        let is_kind = parse_kind(&name).is_some();

        match &self.second {
            None => !exists(first) && (is_kind || nearest_kind(&name).is_some()),
            // A directory may have the name of a kind, such as `brokers`.
            Some(second) if parse_kind(&second.to_string_lossy()).is_some() => {
                is_kind && !exists(first) && exists(second)
            }
            Some(second) => is_kind || !exists(first) && exists(second),
        }
    }
}

fn exists(path: &Path) -> bool {
    Storage::Disk.size(path).is_some()
}

fn parse_kind(text: &str) -> Option<(Kind, Selector)> {
    // Elsewhere a bare word is a topic name; here it is a path or a mistyped kind.
    let prefix = text.split(':').next()?;
    if prefix.contains('/') || prefix == text && Kind::from_name(text).is_none() {
        return None;
    }

    let selector: Selector = text.parse().ok()?;
    let kind = Kind::tables().find(|kind| selector.targets_directly(*kind))?;
    Some((kind, selector))
}

fn nearest_kind(text: &str) -> Option<&'static str> {
    let names = Kind::tables().map(Kind::plural);
    let similar = names.filter_map(|name| Some((distance_if_similar(text, name)?, name)));
    similar.min().map(|(_, name)| name)
}

/// Accepts any operand, and offers the kinds for completion.
#[derive(Clone)]
struct KindCompleter;

impl TypedValueParser for KindCompleter {
    type Value = PathBuf;

    fn parse_ref(
        &self,
        _: &Command,
        _: Option<&Arg>,
        value: &OsStr,
    ) -> Result<PathBuf, clap::Error> {
        Ok(value.into())
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(
            Kind::tables().map(|kind| PossibleValue::new(kind.plural()).help(kind.description())),
        ))
    }
}
