//! What any output may show of a `server.properties`.
//!
//! People write remarks after values, and a stray backslash joins lines. Java takes both as a part
//! of the value. Neither can be recognized, so a value is kept only if it has the shape of its
//! type. Any word could be a password, so a text is kept only if it is a path, a URL, a class, a
//! word that Kafka knows, or a name that the checks compare with the metadata.

use super::stray_entries::{first_stray_entry, has_stray_entry};
use super::values::redact_defaults;
use super::{REDACTED, is_masked_or_from_provider, is_redacted_by_hand, is_secret_config};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Type, parse_java_double};
use crate::log::ServerProperties;
use crate::log::java_text::{Flaw, as_typed, is_invisible, without_invisible};
use itertools::Itertools as _;
use regex::Regex;
use std::sync::LazyLock;

/// The configs whose values name listeners, hosts, directories and racks.
pub(super) static NAMING_KEY: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r"(?x) listeners$ | listener\.names?$ | protocol\.map$ | ^controller\.quorum\.
            | log\.dirs?$ | \.(rack|connect)$",
    )
});

/// A path, a URL, a class, a Kafka version, or a standard name of TLS or SASL. No path has a colon,
/// which is how a password gets attached to one.
static HARMLESS_TEXT: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r"(?x) ^( /[^:]*
            | [a-z]+:// (\[[0-9a-fA-F:]+\] | [^/:]*) (:[0-9]*)? (/[^:]*)?
            | ([a-z][a-z0-9_]*\.){2,}[A-Z][\w.$]*
            | [0-9]\.[0-9.]{1,4}(-IV[0-9])?
            | TLS(v1[.0-3]*|_[A-Z0-9_]+)?
            | (?i:PKCS12|PEM|PLAIN|SCRAM-SHA-(256|512)|OAUTHBEARER) )$",
    )
});

static VARIABLE: LazyLock<Regex> = LazyLock::new(|| regex(r"\$\{[^}]*\}?"));

/// Replaces an entry that Kafka refuses, so that the checks refuse it in a bundle too.
const INVALID_ENTRY: &str = "[invalid]";

pub(super) fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the patterns are part of the program, and a test uses them")
}

/// Whether a line is a config. Any other may be a part of a secret that lacks its backslash, so not
/// even its key may be shown.
pub(crate) fn is_setting(key: &str, value: &str) -> bool {
    configs::definition(ConfigResourceType::BROKER, key).is_some()
        || has_config_key_syntax(key) && !value.is_empty()
}

/// Whether a value from a `server.properties` is hidden: a bundle would mask at least a part of it.
pub(crate) fn is_secret_property(key: &str, value: &str) -> bool {
    is_secret_config(ConfigResourceType::BROKER, key, value)
        || mask_property(key, value).as_deref() != Some(value)
}

/// Like [`is_secret_property`], and also for what only the rest of the file gives away. Prefer this
/// wherever the file is at hand.
pub(crate) fn is_secret_in_file(file: &ServerProperties, key: &str) -> bool {
    file.get(key).is_some_and(|value| is_secret_property(key, value)) || has_stray_entry(file, key)
}

/// A setting's value for a masked bundle. `None` if it is not set, or the line is no setting.
pub(crate) fn mask_in_file(file: &ServerProperties, key: &str) -> Option<String> {
    // A key with an invisible character stays as it is, so that it is reported from the bundle too.
    let masked = mask_property(&without_invisible(key), file.get(key)?)?;
    let Some(first_stray) = first_stray_entry(file, key) else { return Some(masked) };

    // Masking a variable may have removed commas.
    if !is_list(key) || masked.contains("${") {
        return Some(REDACTED.to_owned());
    }
    let entries = masked.split(',').enumerate();
    Some(entries.map(|(index, entry)| if index < first_stray { entry } else { REDACTED }).join(","))
}

/// The flaws of a file, without those of lines that are no settings, and without any character
/// that may be part of a secret.
pub(crate) fn reportable_flaws(file: &ServerProperties) -> Vec<Flaw> {
    // `bundle` has done this, while it had the values.
    if file.is_masked() {
        return file.flaws().to_vec();
    }

    let mut flaws = Vec::new();
    for flaw in file.flaws() {
        let value = file.get(&flaw.key).unwrap_or_default();
        if flaw.key.is_empty() || is_setting(&flaw.key, value) {
            let character = flaw.code_point.and_then(char::from_u32);
            let shown = character.filter(|c| is_harmless_character(&flaw.key, value, *c));
            flaws.push(Flaw { code_point: shown.map(u32::from), ..flaw.clone() });
        }
    }
    flaws
}

/// Whether the value as it was meant could be shown, at least up to this character.
fn is_harmless_character(key: &str, value: &str, character: char) -> bool {
    let meant = without_invisible(value);
    let typed = as_typed(value);
    let start = typed.split_inclusive(character).next().unwrap_or_default();
    let start = start.replace(is_invisible, "");
    !is_secret_config(ConfigResourceType::BROKER, key, &meant)
        && (!is_secret_property(key, &meant) || !is_secret_property(key, &start))
}

/// Masks what a value shows to be doubtful by itself. `None` for a line that is no setting.
pub(crate) fn mask_property(key: &str, value: &str) -> Option<String> {
    let definition = configs::definition(ConfigResourceType::BROKER, key);
    let kind = definition.map(|config| config.kind);
    if !is_setting(key, value) {
        return None;
    }
    let is_harmless = |text: &str| {
        let is_known =
            text.is_empty() || definition.is_none_or(|config| configs::is_known_word(config, text));
        is_single_word(text) && (is_known || has_harmless_form(key, text))
    };
    let value = &*redact_defaults(value);
    let text = value.trim_ascii();

    if text.is_empty() {
        return Some(value.to_owned());
    }
    if is_secret_config(ConfigResourceType::BROKER, key, value) {
        return Some(REDACTED.to_owned());
    }

    // No check judges a value with a variable or a redaction, so the mask has to show that.
    if (text.contains("${") || is_redacted_by_hand(text))
        && !NAMING_KEY.is_match(key)
        && !text.split(',').map(str::trim_ascii).all(is_harmless)
    {
        return Some(format!("${{{REDACTED}}}"));
    }

    // A variable can stand for a value of any type.
    let expected_kind = if text.starts_with("${") { None } else { kind };
    let is_valid = match expected_kind {
        Some(Type::Int | Type::Short | Type::Long | Type::Double) => {
            parse_java_double(text).is_some()
        }
        Some(Type::Boolean) => text.to_lowercase().parse::<bool>().is_ok(),
        _ if is_list(key) => {
            return Some(mask_list(&replace_invalid_entries(key, value), &is_harmless));
        }
        _ if key == "super.users" => text
            .split_terminator(';')
            .map(str::trim_ascii)
            .flat_map(configs::split_joined_principals)
            .all(is_principal),
        _ => is_harmless(text) && text.rsplit_once('@').is_none_or(|(user, _)| !user.contains(':')),
    };
    Some(if is_valid { value } else { REDACTED }.to_owned())
}

fn is_list(key: &str) -> bool {
    let definition = configs::definition(ConfigResourceType::BROKER, key);
    definition.is_some_and(|config| config.kind == Type::List)
        || ["listener.security.protocol.map", "metadata.log.dir"].contains(&key)
}

/// For a single word that Kafka does not know.
fn has_harmless_form(key: &str, text: &str) -> bool {
    let literal = VARIABLE.replace_all(text, "");
    if key.ends_with("log.dir") || key.ends_with("log.dirs") || key == "zookeeper.connect" {
        return find_attached_word(&literal).is_none();
    }
    NAMING_KEY.is_match(key) || literal.is_empty() || HARMLESS_TEXT.is_match(&literal)
}

/// The position of a colon that is followed by more than a port, a part of a device's name, or the
/// rest of a path.
fn find_attached_word(text: &str) -> Option<usize> {
    static WORD: LazyLock<Regex> = LazyLock::new(|| regex(r":[^/\\:]*[[:alpha:]--[a-f]]"));
    WORD.find(text).map(|found| found.start())
}

/// No check quotes an address without a port, or a listener without a protocol. What stands in the
/// place of those may be a secret.
fn replace_invalid_entries(key: &str, list: &str) -> String {
    let is_valid_end: fn(&str) -> bool = match key {
        "listeners"
        | "advertised.listeners"
        | "controller.quorum.voters"
        | "controller.quorum.bootstrap.servers" => {
            |end| end.parse::<i64>().is_ok() || end.starts_with("//")
        }
        "listener.security.protocol.map" => is_protocol,
        _ => return list.to_owned(),
    };
    let is_invalid = |entry: &str| {
        let end = entry.rsplit(':').next().unwrap_or_default();
        is_single_word(entry) && !end.is_empty() && !has_placeholder(entry) && !is_valid_end(end)
    };
    let entries = list.split(',');
    entries.map(|it| if is_invalid(it.trim_ascii()) { INVALID_ENTRY } else { it }).join(",")
}

/// Whether it has a variable or a redaction. A `$` is not enough, since many passwords have one.
pub(super) fn has_placeholder(text: &str) -> bool {
    static SHELL_VARIABLE: LazyLock<Regex> =
        LazyLock::new(|| regex(r"(?x) (^|[^$]) \$[A-Z_][A-Z0-9_]+\b | [:/@] \$[a-z_]"));
    is_masked_or_from_provider(Some(text)) || SHELL_VARIABLE.is_match(text)
}

pub(super) fn is_protocol(name: &str) -> bool {
    let protocols = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
    protocols.iter().any(|protocol| protocol.eq_ignore_ascii_case(name))
}

/// Masks the entries from the first one with free text on. Their number stays, since checks count
/// them.
fn mask_list(list: &str, is_harmless: &dyn Fn(&str) -> bool) -> String {
    let plain_count = list.split(',').take_while(|entry| is_harmless(entry.trim_ascii())).count();
    let mask = |(index, entry): (usize, &str)| match entry.split_once('#') {
        _ if index < plain_count || entry.is_empty() => entry.to_owned(),
        _ if index > plain_count => REDACTED.to_owned(),
        // The remark breaks the value, and the checks need to see that.
        Some((value, _)) if is_harmless(value.trim_ascii()) => format!("{value}#"),
        _ => REDACTED.to_owned(),
    };
    list.split(',').enumerate().map(mask).join(",")
}

/// Redacts what may have been attached to a part of a log directory's path in `file`.
pub(crate) fn redact_free_path(file: &ServerProperties, text: &str) -> String {
    let keys = ["log.dirs", "log.dir", "metadata.log.dir"];
    if keys.iter().any(|key| super::is_stray_entry(file, key, |entry| entry.ends_with(text))) {
        return REDACTED.to_owned();
    }

    let ends = [text.find(|c| !is_word_char(c)), find_attached_word(text)];
    match ends.into_iter().flatten().min() {
        Some(end) => format!("{}{REDACTED}", &text[..end]),
        None => text.to_owned(),
    }
}

fn is_single_word(text: &str) -> bool {
    text.chars().all(is_word_char)
}

fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || "._-+*%/\\:@[]${}".contains(c)
}

/// `User:admin` or `User:CN=admin,O=shop`.
fn is_principal(text: &str) -> bool {
    let is_attribute = |(name, value): (&str, &str)| {
        name.chars().all(|c| c.is_ascii_uppercase()) && is_single_word(value)
    };
    let is_name = |name: &str| {
        is_single_word(name)
            || name.split(',').all(|part| part.split_once('=').is_some_and(is_attribute))
    };
    // With a dot, it is the key of a line that a backslash has joined to this one.
    let is_kind = |kind: &str| is_single_word(kind) && !kind.contains('.');
    text.split_once(':').is_some_and(|(kind, name)| is_kind(kind) && is_name(name))
}

fn has_config_key_syntax(key: &str) -> bool {
    let Some((first_word, _)) = key.split_once('.') else { return false };

    // A line that lacks its `=` has the password in its key.
    let ends_in_password = key
        .split("password")
        .skip(1)
        .any(|rest| rest.starts_with(char::is_alphanumeric) && !rest.contains('.'));

    first_word.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit())
        && key.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
        && !ends_in_password
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_with_a_remark_or_a_joined_line_is_masked() {
        let settings = [
            ("broker.rack", "a"),
            ("num.io.threads", "8"),
            ("auto.create.topics.enable", "true"),
            ("ssl.keystore.location", "/k.jks"),
            ("log.dirs", "/a,/b"),
            ("super.users", "User:a;User:CN=b,O=c"),
            ("listeners", "A://:9092, B://:9093"),
            ("sasl.oauthbearer.token.endpoint.url", "https://user"),
        ];
        let tails = [
            "#x9",
            " // x9",
            " the password is x9",
            " (x9)",
            ";x9",
            " x9,x9",
            ", x9 is it",
            "my.setting=x9",
            ":x9 x9@host",
        ];
        for (key, value) in settings {
            assert_eq!(mask_property(key, value).as_deref(), Some(value));
            for tail in tails {
                let masked = mask_property(key, &format!("{value}{tail}")).unwrap();
                assert!(masked.ends_with([']', '#']) && !masked.contains("x9"), "{key}={masked}");
            }
        }
        assert_eq!(mask_property("listeners", "A://:1,B://:2 # x9").unwrap(), "A://:1,B://:2 #");
        assert_eq!(
            mask_property("log.dirs", "/a,/my disk,/c").unwrap(),
            "/a,[redacted],[redacted]"
        );
        assert_eq!(mask_property("ssl.key.pasword", "123456").unwrap(), REDACTED);
        assert_eq!(mask_property("zookeeper.connect", "u:x9@host").unwrap(), REDACTED);
        assert_eq!(mask_property("Summer.leak", "2024"), None);
        assert_eq!(mask_property("listener.name.a.ssl.key.passwordHunter2", "="), None);
    }

    #[test]
    fn unknown_word_is_kept_only_as_a_name_that_the_metadata_has_too() {
        let keys = configs::all()
            .iter()
            .filter(|config| config.scope == configs::Scope::Broker)
            .map(|config| config.name);
        let keeps = |key: &&str| mask_property(key, "Hunter2").unwrap().contains("Hunter2");
        assert_eq!(
            keys.filter(keeps).join(" "),
            "broker.rack control.plane.listener.name controller.listener.names cordoned.log.dirs \
             early.start.listeners inter.broker.listener.name log.dir log.dirs metadata.log.dir \
             remote.log.metadata.manager.listener.name zookeeper.connect"
        );
        assert_eq!(
            mask_property("process.roles", "controller,Hunter2").unwrap(),
            "controller,[redacted]"
        );
    }

    #[test]
    fn valid_values_are_kept() {
        let defaults =
            configs::all().iter().filter(|config| config.scope == configs::Scope::Broker);
        let defaults = defaults.filter_map(|config| Some((config.name, config.default_value()?)));
        let others = [
            ("password.encoder.iterations", "4096"),
            ("num.io.threads", "${env:THREADS}"),
            ("my.threads", "-1"),
            ("process.roles", "Broker, controller"),
            ("listener.name.a.ssl.keystore.type", "PKCS12"),
            ("sasl.enabled.mechanisms", "SCRAM-SHA-512,GSSAPI"),
            ("inter.broker.protocol.version", "3.6-IV2"),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ];
        for (key, value) in defaults.chain(others) {
            assert_eq!(mask_property(key, value).as_deref(), Some(value), "{key}");
        }
    }
}
