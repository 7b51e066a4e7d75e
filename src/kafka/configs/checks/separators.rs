//! Values with a wrong or missing separator. Kafka takes all of such a line as one value, and may
//! well start with it.

use super::{Check, Checker, MistakeCertainty};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::unread_keys::known_keys;
use crate::kafka::configs::{SUPER_USERS_KEY, Type, definition, split_joined_principals};

pub(super) fn check(checker: &mut Checker<'_>) {
    for (key, value) in checker.settings.values.clone() {
        // A login module has options, which look like settings.
        let kind = match definition(ConfigResourceType::BROKER, key) {
            Some(known) if known.kind != Type::Password => known.kind,
            None if key == SUPER_USERS_KEY => Type::String,
            _ => continue,
        };

        if let Some(other_key) = find_second_setting(value) {
            report_second_setting(checker, key, other_key);
        } else if checker.mistakes.iter().all(|mistake| mistake.key != key)
            && let Some((fault, fix)) = find_wrong_separator(key, kind, value)
        {
            checker
                .report(MistakeCertainty::Doubtful, Check::Value, key, &fault, fix)
                .identified_by(&fault);
        }
    }
}

/// The first known key that is assigned within a value, and not in a comment after it.
fn find_second_setting(value: &str) -> Option<&'static str> {
    let before_comment = value.split('#').next()?;
    before_comment.match_indices('=').find_map(|(index, _)| {
        let before = before_comment[..index].trim_end();
        known_keys().filter(|key| before.ends_with(key)).max_by_key(|key| key.len())
    })
}

fn report_second_setting(checker: &mut Checker<'_>, key: &str, other_key: &str) {
    // Whatever else is wrong with the value follows from this.
    let of_key = checker.mistakes.extract_if(.., |mistake| mistake.key == key);
    let certainty =
        of_key.map(|mistake| mistake.certainty).max().unwrap_or(MistakeCertainty::Doubtful);

    let fault = format!("Kafka takes the setting of {other_key} as a part of the value of {key}");
    let fix = "put each setting on a line of its own, without a backslash at its end";
    checker.report(certainty, Check::Value, key, fault, fix).identified_by(other_key);
}

/// The fault and its fix. The value is not quoted, since a comment may be a secret.
fn find_wrong_separator(key: &str, kind: Type, value: &str) -> Option<(String, String)> {
    let is_joined = |entry: &str| split_joined_principals(entry.trim_ascii()).len() > 1;
    if value.contains(" #") || value.contains("\t#") {
        let fault = format!("Kafka takes the comment after {key} as a part of its value");
        Some((fault, format!("move the comment after {key} to a line of its own")))
    } else if key == SUPER_USERS_KEY && value.split(';').any(is_joined) {
        let fault = format!(
            "Kafka splits {key} at semicolons, so the users that are joined without one are not \
             super users"
        );
        Some((fault, format!("separate the entries of {key} with semicolons")))
    } else if key == SUPER_USERS_KEY && value.trim_ascii().starts_with(['"', '\'']) {
        let fault = format!("Kafka takes the quotes in {key} as a part of the users' names");
        Some((fault, format!("remove the quotes around the value of {key}")))
    } else if kind == Type::List && value.contains(';') {
        let fault = format!("Kafka splits {key} at commas, so a semicolon is a part of an entry");
        Some((fault, format!("separate the entries of {key} with commas")))
    } else {
        None
    }
}
