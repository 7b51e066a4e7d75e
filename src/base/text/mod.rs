//! Text formatting: Java's formats where Kafka prints a value, and human-readable ones for
//! terminals.
//!
//! Everything here is a `Display` wrapper or a pure function, independent of the output. JSON
//! escaping is left to `serde_json`.

mod amount;
mod append;
mod encoded;
mod escape;
mod glob;
pub(crate) mod java;
mod list;
mod named;
mod sentence;
mod shell;
mod similarity;
mod time;
pub(crate) mod tree_path;
mod width;

pub(crate) use amount::{
    ByteSize, HumanDuration, Thousands, counted, humanize_config_value, means_no_limit,
    parse_byte_size,
};
pub(crate) use append::{Append, lookup_padded_digits};
pub(crate) use encoded::{Base64, Hex, is_utf16, reject_utf16};
pub use escape::escape;
pub(crate) use escape::{Escaped, Quoted, is_plain_ascii};
pub use glob::GlobPattern;
pub(crate) use java::double::JavaDouble;
pub(crate) use java::order::{java_cmp, java_hash, lexicographic_sort_key, sort_like_hash_map};
pub(crate) use list::{
    Detail, MAX_LISTED, ShortForm, join_all_with_noun, join_and, join_examples,
    join_examples_with_noun, join_with_noun,
};
pub(crate) use named::named;
pub(crate) use sentence::{capitalize, says, sentence_to_clause, to_sentence, without_errno};
pub use shell::shell_quote;
pub(crate) use shell::{escape_keeping_shell_quotes, shell_comment, shell_quote_path};
pub(crate) use similarity::{distance_if_similar, similar_names};
pub use time::Rfc3339;
pub(crate) use time::spec::{ParseTimeSpecError, TimeSpec, WrittenUnit, parse_duration_ms};
pub(crate) use time::zone::{
    TimeZone, active_offset_ms_at_wall_clock, wall_clock, zone_label, zone_name, zone_offset_ms,
};
pub(crate) use time::{
    BareTime, DAY_MS, HumanTime, JavaTime, JsonTime, WallTime, ZonedRfc3339, parse_time,
    utc_timestamp,
};
pub(crate) use width::{
    PadLeft, PadRight, display_width, truncate_distinctly, truncate_end, truncate_middle,
    truncate_start,
};

use std::path::{Path, PathBuf};

/// Writes a path as a string, also if it is not UTF-8: for `#[serde(serialize_with)]`.
pub(crate) fn serialize_path<S: serde::Serializer>(
    path: &Path,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&path.display())
}

pub(crate) fn serialize_paths<S: serde::Serializer>(
    paths: &[PathBuf],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(paths.iter().map(|path| path.to_string_lossy()))
}
