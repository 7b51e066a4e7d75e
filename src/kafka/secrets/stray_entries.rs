//! Entries of a `server.properties` that have the shape of their type, but that the rest of the file
//! shows to be out of place: a backslash has joined a line to them, or no other setting names them.

use super::server_properties::{NAMING_KEY, has_placeholder, is_protocol};
use crate::kafka::configs::SUPER_USERS_KEY;
use crate::log::ServerProperties;
use itertools::Itertools as _;

/// The settings that refer to listeners by their names.
const NAME_KEYS: [&str; 5] = [
    "control.plane.listener.name",
    "controller.listener.names",
    "early.start.listeners",
    "inter.broker.listener.name",
    "remote.log.metadata.manager.listener.name",
];
/// The settings in which a colon follows each listener's name.
const DEFINING_KEYS: [&str; 3] =
    ["listeners", "advertised.listeners", "listener.security.protocol.map"];

/// Whether a setting may have a secret that its value alone does not give away.
pub(crate) fn has_stray_entry(file: &ServerProperties, key: &str) -> bool {
    first_stray_entry(file, key).is_some()
}

/// Whether a matching entry of a setting is a stray one, or follows one.
pub(crate) fn is_stray_entry(
    file: &ServerProperties,
    key: &str,
    matches: impl Fn(&str) -> bool,
) -> bool {
    first_stray_entry(file, key).is_some_and(|first| entries(file, key).skip(first).any(matches))
}

/// Its index among the parts between the value's commas.
pub(super) fn first_stray_entry(file: &ServerProperties, key: &str) -> Option<usize> {
    let joined = first_joined_entry(file, key);
    if !NAME_KEYS.contains(&key) {
        return joined;
    }

    // A misspelled name is worth showing, and is in upper case like nearly all others.
    let is_conventional = |name: &str| !name.contains(|c: char| c.is_lowercase() || c == ':');
    let is_stray = |(index, entry): (usize, &str)| {
        // What follows the first word is masked in any case.
        let name = entry.split([' ', '\t', '#']).next().unwrap_or_default();
        let is_doubtful = joined.is_some_and(|joined| index >= joined)
            || !has_placeholder(name) && !is_conventional(name);
        is_doubtful && !is_known_listener(file, key, name)
    };
    entries(file, key).enumerate().position(is_stray)
}

fn entries<'a>(file: &'a ServerProperties, key: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    file.get(key).unwrap_or_default().split(',').map(str::trim_ascii)
}

/// The first entry that is continued in the middle of a word, or by a line that does not belong.
fn first_joined_entry(file: &ServerProperties, key: &str) -> Option<usize> {
    const SEPARATORS: [char; 4] = [',', ';', ' ', '\t'];
    /// No value ends like this, so the backslash after it is there on purpose.
    const OPEN_ENDS: [&str; 3] = ["://", "@", "."];

    let mut index = 0;
    let mut is_inside_word = false;
    for (line, next) in file.written_lines(key).iter().tuple_windows() {
        index += line.matches(',').count();
        if OPEN_ENDS.iter().any(|end| line.ends_with(end)) {
            is_inside_word = false;
            continue;
        }
        if !line.is_empty() {
            is_inside_word = !line.ends_with(SEPARATORS);
        }

        let word = next.split(SEPARATORS).next().unwrap_or_default();
        // The semicolon before it is missing, which the checks need to see.
        let is_super_user = key == SUPER_USERS_KEY && word.starts_with("User:");
        if !word.is_empty() && !is_super_user && (is_inside_word || is_odd_word(file, key, word)) {
            return Some(index);
        }
    }
    None
}

/// Whether a word at the start of a line is a bare one, in a setting that takes any name.
fn is_odd_word(file: &ServerProperties, key: &str, word: &str) -> bool {
    NAMING_KEY.is_match(key)
        && !word.contains([':', '/', '\\'])
        && !has_placeholder(word)
        && !is_known_listener(file, key, word)
}

/// Whether it is one of Kafka's usual names, or a setting other than `key` has it.
fn is_known_listener(file: &ServerProperties, key: &str, name: &str) -> bool {
    let others = NAME_KEYS.into_iter().chain(DEFINING_KEYS).filter(|other| *other != key);
    let mut names =
        others.flat_map(|other| entries(file, other)).filter_map(|it| it.split(':').next());
    is_protocol(name)
        || name.eq_ignore_ascii_case("controller")
        || names.any(|other| other.eq_ignore_ascii_case(name))
}
