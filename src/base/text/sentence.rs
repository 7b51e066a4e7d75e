//! Turns phrases into sentences.

/// Capitalizes the text and adds a full stop if needed.
pub(crate) fn to_sentence(text: &str) -> String {
    let end = if text.ends_with(['.', '?', '!']) { "" } else { "." };
    capitalize(text) + end
}

/// Whether `text` has this clause or sentence, in either form.
pub(crate) fn says(text: &str, statement: &str) -> bool {
    let statement = statement.trim_end_matches('.');
    text.contains(statement) || text.contains(&capitalize(statement))
}

/// Capitalizes the first word, unless it looks like a name (contains `-`, `.`, `+` or `/`).
pub(crate) fn capitalize(text: &str) -> String {
    let is_name = text.split(' ').next().is_some_and(|word| word.contains(['-', '.', '+', '/']));
    let mut rest = text.chars();
    match rest.next() {
        Some(first) if !is_name => first.to_uppercase().chain(rest).collect(),
        _ => text.to_owned(),
    }
}

/// The reverse of [`to_sentence`], for an instruction, which begins with a verb.
pub(crate) fn sentence_to_clause(sentence: &str) -> String {
    let mut chars = sentence.trim_end_matches('.').chars();
    chars.next().into_iter().flat_map(char::to_lowercase).chain(chars).collect()
}

/// The message of an I/O error, without the ` (os error 2)` that Rust appends.
pub(crate) fn without_errno(error: &impl std::fmt::Display) -> String {
    let message = error.to_string();
    match message.rsplit_once(" (os error ") {
        Some((reason, _)) => reason.to_owned(),
        None => message,
    }
}
