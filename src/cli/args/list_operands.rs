//! The PATH and KIND of `list`. PATH comes first as in every command, but users of kubectl type
//! the kind first, so both orders are accepted.

use super::config_files;
use super::input_path;
use super::operands::first_input;
use crate::base::text::{Escaped, distance_if_similar};
use crate::cli::context::Context;
use crate::cli::exit_status::Failure;
use crate::history::ObjectName;
use crate::image::Needs;
use crate::log::ServerProperties;
use crate::model::{Kind, Selector};
use crate::source::Storage;
use clap::builder::{PossibleValue, TypedValueParser};
use clap::{Arg, Args, Command};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

pub(crate) const KINDS_HINT: &str = "`kraftlens list PATH` shows the kinds";

/// The operands as they were typed: the first or the last may be the kind.
#[derive(Debug, Args)]
pub(crate) struct ListOperands {
    /// Directory, archive or the files of one log, or - for stdin
    #[arg(id = "path", value_name = "PATH")]
    first: Option<PathBuf>,

    /// A kind, or objects such as acl:topic:payments [default: count all]
    #[arg(id = "more", value_name = "KIND")]
    #[arg(value_parser = KindCompleter, hide_possible_values = true)]
    rest: Vec<PathBuf>,
}

impl ListOperands {
    /// The input, which is the working directory if none was given.
    pub(crate) fn path(&self, ctx: &Context) -> Result<PathBuf, Failure> {
        let paths = self.paths();
        if paths.is_empty() {
            return Ok(input_path::resolve(Path::new(".")));
        }

        // `list PATH partitions orders`: the kind is right, and the word after it is too much.
        let before_last = self.rest.split_last().map_or(&[][..], |(_, others)| others);
        if before_last.iter().any(|it| has_kind(&it.to_string_lossy()) && !exists(it)) {
            if !ctx.given_configs().is_empty() && self.rest.last().is_some_and(|it| exists(it)) {
                let message = "--server-properties takes one path".to_owned();
                let hint =
                    "pass the folder that contains the files, or repeat the option".to_owned();
                return Err(Failure::Other { message, hint: Some(hint) });
            }
            let message = "list takes a kind or an object, but not both".to_owned();
            let hint = "use topic:NAME, 'partition:NAME-*', or a kind with --where".to_owned();
            return Err(Failure::Other { message, hint: Some(hint) });
        }
        first_input(&paths, ctx)
    }

    /// The files, with those of `--server-properties`, if the paths are nothing but configs of
    /// nodes.
    pub(crate) fn config_files(
        &self,
        ctx: &Context,
    ) -> Result<Option<Vec<ServerProperties>>, Failure> {
        let paths = ctx.file_groups.distinct_inputs(&self.paths());
        if paths.is_empty() {
            return Ok(None);
        }
        Ok(config_files::read_all(&paths, ctx)?)
    }

    /// All operands but the kind.
    pub(crate) fn paths(&self) -> Vec<PathBuf> {
        let mut operands: Vec<&PathBuf> = self.first.iter().chain(&self.rest).collect();
        if let Some(index) = self.kind_index() {
            operands.remove(index);
        }
        operands.into_iter().map(|path| input_path::resolve(path)).collect()
    }

    /// The kind and which of its objects to list, or None if only PATH was given. Fails for an
    /// unknown kind.
    pub(crate) fn kind(&self, ctx: &Context) -> Result<Option<(Kind, ObjectName)>, Failure> {
        let mut operands = self.first.iter().chain(&self.rest);
        let operand = self.kind_index().and_then(|index| operands.nth(index));
        let Some(operand) = operand else { return Ok(None) };

        let text = operand.to_string_lossy();
        let mut hint = KINDS_HINT.to_owned();
        match (text.parse::<ObjectName>(), nearest_kind(&text)) {
            (Ok(name), Some(kind)) if name.is_bare_word() => hint = format!("did you mean {kind}?"),
            (Ok(name), _) if name.is_bare_word() && text.contains('/') => {}
            (Ok(name), _) => {
                let input = ctx.request(Needs::Everything);
                let name = ctx.disambiguate(&name, &self.path(ctx)?, &input);
                if let Some(kind) = table_of(&name.selector) {
                    return Ok(Some((kind, name)));
                }
            }
            (Err(reason), _) => hint = reason,
        }

        let message = format!("{} is not a kind of object", Escaped(&text));
        Err(Failure::Other { message, hint: Some(hint) })
    }

    /// Which operand is meant as the kind.
    fn kind_index(&self) -> Option<usize> {
        if self.is_kind_first() {
            return Some(0);
        }
        let last = self.rest.last()?;
        let is_file = exists(last) && !has_kind(&last.to_string_lossy());
        if is_file { None } else { Some(self.rest.len()) }
    }

    fn is_kind_first(&self) -> bool {
        let Some(first) = &self.first else { return false };
        let name = first.to_string_lossy();
        let is_kind = has_kind(&name);

        match self.rest.last() {
            None => !exists(first) && (is_kind || nearest_kind(&name).is_some()),
            // A directory may have the name of a kind, such as `brokers`.
            Some(last) if has_kind(&last.to_string_lossy()) => {
                is_kind && !exists(first) && exists(last)
            }
            Some(last) => is_kind || !exists(first) && exists(last),
        }
    }
}

fn exists(path: &Path) -> bool {
    Storage::Disk.size(path).is_some()
}

/// Whether an operand is a kind, or has one. A bare word could be a path.
fn has_kind(text: &str) -> bool {
    let prefix = text.split(':').next().unwrap_or(text);
    if prefix.contains('/') || prefix == text && Kind::from_name(text).is_none() {
        return false;
    }
    text.parse().is_ok_and(|selector| table_of(&selector).is_some())
}

fn table_of(selector: &Selector) -> Option<Kind> {
    Kind::tables().find(|kind| selector.targets_directly(*kind))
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
