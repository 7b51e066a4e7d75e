//! Detects secrets under harmless-looking keys: passwords in URLs and options, and keys in headers.

use super::{REDACTED, is_text, name_heuristics};
use regex::{Captures, Regex};
use std::borrow::Cow;
use std::sync::LazyLock;

/// Well-known prefixes of keys and tokens: PEM, JSON web tokens, and keys of cloud and code hosting
/// providers.
const SECRET_PREFIXES: [&str; 6] = ["-----BEGIN ", "eyJ", "AKIA", "ASIA", "ghp_", "glpat-"];

/// Whether a value looks like it contains a secret.
pub(super) fn has_secret(value: &str) -> bool {
    SECRET_PREFIXES.iter().any(|start| value.contains(start))
        || has_url_userinfo(value)
        || has_address_userinfo(value)
        || has_authorization(value)
        || has_secret_assignment(value)
}

/// `https://user:password@host`. Nothing else that Kafka knows has an `@` in an address.
fn has_url_userinfo(value: &str) -> bool {
    value.split("://").skip(1).any(|rest| {
        let (word, after) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
        // A password with a space begins like a port, but a port is followed by a path, a list or a
        // remark.
        let is_password =
            |(_, port): (&str, &str)| match port.trim_start_matches(|c: char| c.is_ascii_digit()) {
                "" => !after.trim_start().starts_with(['#', '!', '/', ',']),
                tail => !tail.starts_with(['/', ',', ';']),
            };
        word.contains('@') || after.contains('@') && word.rsplit_once(':').is_some_and(is_password)
    })
}

/// `user:password@host:2181`. A voter (`1@host:9093`) has no password, and a principal
/// (`User:a@REALM`) no port.
fn has_address_userinfo(value: &str) -> bool {
    value.split([',', ';']).filter_map(|address| address.rsplit_once('@')).any(|(user, host)| {
        user.split_once(':').is_some_and(|(name, rest)| !name.contains('@') || !rest.contains(' '))
            && host
                .split_once(':')
                .is_some_and(|(_, port)| port.starts_with(|c: char| c.is_ascii_digit()))
    })
}

/// `user:password@host`, even without a port. A principal looks the same.
pub(super) fn has_login(value: &str) -> bool {
    let is_login = |(user, password): (&str, &str)| {
        let user = user.trim_ascii_start();
        // An address with a remark that has an email address.
        let is_port = password.split_once(' ').is_some_and(|(port, _)| port.parse::<u16>().is_ok());
        user.chars().all(|c| c.is_alphanumeric() || "._-+%".contains(c))
            && !["", "RULE"].contains(&user)
            && !password.starts_with("//")
            && !is_port
    };
    let entries = value.split([',', ';']);
    entries.filter_map(|entry| entry.rsplit_once('@')?.0.split_once(':')).any(is_login)
}

/// Replaces the default in `${env:NAME:-default}` or `${NAME-default}`, unless it is a number or a
/// boolean. Whatever is kept out of a file by a variable may well be a secret.
pub(super) fn redact_defaults(value: &str) -> Cow<'_, str> {
    static DEFAULT: LazyLock<Regex> = LazyLock::new(|| {
        super::server_properties::regex(r"(\$\{(?:[^}]*?:|[A-Z0-9_]+)[-=])([^}]*)")
    });

    if !value.contains("${") {
        return value.into();
    }
    DEFAULT.replace_all(value, |parts: &Captures<'_>| {
        // As in `${AWS-SM:key}`, the dash is then a part of a provider's name.
        let is_provider = !parts[1].contains(':') && parts[2].contains(':');
        let default = if is_text(&parts[2]) && !is_provider { REDACTED } else { &parts[2] };
        format!("{}{default}", &parts[1])
    })
}

/// `Bearer TOKEN`, `Basic BASE64`: what follows the scheme of an Authorization header.
fn has_authorization(value: &str) -> bool {
    let mut tokens = value.split(|c: char| c.is_whitespace() || "\"':=,;".contains(c));
    let scheme = |token: &str| ["bearer", "basic"].iter().any(|s| token.eq_ignore_ascii_case(s));
    tokens.any(scheme) && tokens.any(|token| !token.is_empty())
}

/// `password=...` as in options of a JVM, a login module or an address; `"password": ...` as in
/// JSON and headers; `--password ...`.
fn has_secret_assignment(value: &str) -> bool {
    let is_name_char = |c: char| c.is_alphanumeric() || "._-".contains(c);
    value.match_indices(['=', ':', ' ']).any(|(index, separator)| {
        let (before, after) = value.split_at(index);
        let after = after.strip_prefix(separator).unwrap_or_default();
        let bare = match separator {
            " " => before,
            _ => before.trim_end_matches([' ', '"', '\'', '\\']),
        };
        let (prefix, name) = bare.split_at(bare.trim_end_matches(is_name_char).len());
        let is_assignment = match separator {
            "=" => true,
            // A line of a properties file that a stray backslash has joined to the one before.
            _ if name.ends_with(".password") => true,
            // Not `PRIVATE:SASL_SSL`, which names a listener, nor the port of a host.
            ":" => bare.len() < before.len() || after.starts_with(' '),
            _ => name.starts_with('-'),
        };
        is_assignment
            && !after.trim().is_empty()
            && (name_heuristics::is_sensitive_name(name)
                || name_heuristics::last_word_is_key(name)
                || ["authorization", "auth"].iter().any(|header| name.eq_ignore_ascii_case(header))
                || prefix.ends_with(['?', '&'])
                    && ["sig", "signature", "key", "code"].contains(&name))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::configs::{self, Type};

    #[test]
    fn secret_values_are_detected() {
        for value in [
            "https://user:hunter2@host/x",
            "a, jdbc:postgresql://u:p@db:5432/x",
            "zk1:2181,u:hunter2@zk2:2181/kafka",
            "https://user:12 hunter2@host/x",
            "u:my hunter2@zk2:2181",
            "Bearer hunter2",
            "Authorization: Basic aHVudGVyMg==",
            "authorization=bearer hunter2",
            "-Xmx1g -Djavax.net.ssl.keyStorePassword=hunter2",
            "Module required username=\"a\" password=\"hunter2\";",
            "{\"clientSecret\": \"hunter2\"}",
            "{\"pwd\":\"hunter2\"}",
            "--db-password hunter2 -v",
            "AccountName=a;AccountKey=hunter2",
            "https://host/x?api_key=hunter2",
            "https://host/x?v=1&sig=hunter2",
            "https://host/x;auth=hunter2",
            "-storepass hunter2",
            "/a,ssl.key.password hunter2",
            "-----BEGIN ENCRYPTED PRIVATE KEY-----",
            "eyJhbGciOi.eyJzdWIi.c2ln",
        ] {
            assert!(has_secret(value), "{value}");
        }
    }

    #[test]
    fn plain_values_are_shown() {
        for value in [
            "",
            "compact,delete",
            "SASL_SSL://token-broker:9092,PRIVATE://:9093",
            "PRIVATE:SASL_SSL,PASSWORDLESS:SSL",
            "1@host-a:9093,2@host-b:9093",
            "User:CN=token-service,O=x;User:admin",
            "RULE:^CN=(.*?),OU=x.*$/$1/L,DEFAULT",
            "User:kafka@EXAMPLE.COM;User:1",
            "User:spiffe://td/kafka; User:admin@EXAMPLE.COM",
            "A://h:9092 # ask ops@example.com",
            "1@a:9093 2@b:9093",
            "password=",
            "https://host/x?v=1,code=2",
            "the password of nobody",
            "basic",
            "/etc/kafka/secrets/ca.pem",
        ] {
            assert!(!has_secret(value), "{value}");
        }
        for config in configs::all().iter().filter(|c| c.kind != Type::Password) {
            let default = config.default_value().unwrap_or_default();
            assert!(!has_secret(default), "{}: {default}", config.name);
        }
    }
}
