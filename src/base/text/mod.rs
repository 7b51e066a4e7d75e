//! Text formatting: Java's formats where Kafka prints a value, and human-readable ones for terminals.
//!
//! Everything here is a `Display` wrapper or a pure function, independent of the output. JSON escaping is left to
//! `serde_json`.

#![deny(clippy::indexing_slicing)]

mod amount;
mod append;
mod encoded;
mod escape;
mod glob;
pub mod java;
mod named;
pub mod path;
mod quoted;
mod sentence;
mod shell;
mod similarity;
mod time;
mod width;

pub use amount::{ByteSize, HumanDuration, Thousands, counted, format_config_unit, join_and};
pub use append::{Append, small_number};
pub use encoded::{Base64, Hex};
pub use escape::{Escaped, escape, is_plain};
pub use glob::Pattern;
pub use java::double::JavaDouble;
pub use java::order::{decimal_sort_key, java_cmp};
pub use java::properties::parse_properties;
pub(crate) use named::named;
pub use quoted::Quoted;
pub use sentence::{capitalize, clause, sentence};
pub use shell::{escape_sentence, shell_comment, shell_quote};
pub use similarity::edit_distance;
pub use time::spec::{ParseTimeSpecError, TimeSpec, resolve_time};
pub use time::{Clock, JavaTime, ParseTimeError, Rfc3339, Utc, parse_time};
pub use width::{PadLeft, PadRight, display_width};

/// Writes a path as a string, also if it is not UTF-8: for `#[serde(serialize_with)]`.
pub(crate) fn serialize_path<S: serde::Serializer>(path: &std::path::Path, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&path.display())
}

pub(crate) fn serialize_paths<S: serde::Serializer>(
    paths: &[std::path::PathBuf],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(paths.iter().map(|path| path.to_string_lossy()))
}
