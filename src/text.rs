//! Text formatting: Java's formats where Kafka prints a value, and human-readable ones for terminals.
//!
//! Everything here is a `Display` wrapper or a pure function, independent of the output. JSON escaping is left to
//! `serde_json`.

#![deny(clippy::indexing_slicing)]

mod amount;
mod append;
mod double;
mod encoded;
mod escape;
mod glob;
mod named;
mod near;
mod order;
pub mod path;
mod properties;
mod quoted;
mod sentence;
mod shell;
mod time;
mod when;
mod width;

pub use amount::{ByteSize, HumanDuration, Thousands, counted, format_config_unit, join_and};
pub use append::{Append, small_number};
pub use double::JavaDouble;
pub use encoded::{Base64, Hex};
pub use escape::{Escaped, escape, is_plain};
pub use glob::Pattern;
pub(crate) use named::named;
pub use near::edit_distance;
pub use order::{decimal_sort_key, java_cmp};
pub use properties::parse_properties;
pub use quoted::Quoted;
pub use sentence::{capitalize, clause, sentence};
pub use shell::{escape_sentence, shell_comment, shell_quote};
pub use time::{Clock, JavaTime, ParseTimeError, Rfc3339, Utc, parse_time};
pub use when::{ParseTimeSpecError, TimeSpec, resolve_time};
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
