//! Names that suggest a secret, used for undefined config keys and for names inside values.

/// Matched anywhere in a name, ignoring separators such as dots, hyphens and underscores.
const SENSITIVE_SUBSTRINGS: [&str; 14] = [
    "password",
    "passwd",
    "passphrase",
    "passcode",
    "pwd",
    "secret",
    "token",
    "credential",
    "jaas",
    "private",
    "apikey",
    "accesskey",
    "license",
    // basic.auth.user.info of schema registries: a user name and password.
    "userinfo",
];

/// Matched only as a whole word: `db.pass`, not `bypass`.
const SENSITIVE_TOKENS: [&str; 10] =
    ["pass", "storepass", "keypass", "pin", "pw", "psk", "cred", "creds", "jwk", "jwks"];

/// Whether a name suggests a secret. A name with invalid UTF-8 (U+FFFD) also does, since that could
/// hide a sensitive word.
pub(super) fn is_sensitive_name(name: &str) -> bool {
    let joined: String = name.chars().filter(|c| c.is_alphanumeric()).collect();
    let joined = joined.to_lowercase();
    name.contains(char::REPLACEMENT_CHARACTER)
        || SENSITIVE_SUBSTRINGS.iter().any(|token| joined.contains(token))
        || split_name(name).any(|token| {
            (7..=9).contains(&token.len()) && strsim::osa_distance(token, "password") == 1
        })
        || split_name(name).any(|token| {
            SENSITIVE_TOKENS.iter().any(|sensitive| token.eq_ignore_ascii_case(sensitive))
        })
}

/// Whether the last of several words is "key": `tls.key`, `accountKey`, not `monkey` or `key`.
pub(super) fn last_word_is_key(name: &str) -> bool {
    let mut last = split_name(name).filter(|token| !token.is_empty());
    last.next().is_some() && last.last().is_some_and(|token| token.eq_ignore_ascii_case("key"))
}

/// The words of a name: `db.userPass` has three.
fn split_name(name: &str) -> impl Iterator<Item = &str> {
    name.split(|c: char| !c.is_alphanumeric()).flat_map(|part| {
        let mut rest = part;
        std::iter::from_fn(move || {
            if rest.is_empty() {
                return None;
            }
            let mut after_lowercase = false;
            let end = rest.char_indices().find_map(|(index, c)| {
                let begins = after_lowercase && c.is_uppercase();
                after_lowercase = c.is_lowercase();
                begins.then_some(index)
            });
            let (token, remainder) = rest.split_at(end.unwrap_or(rest.len()));
            rest = remainder;
            Some(token)
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sensitive_names_are_detected_in_any_style() {
        for name in [
            "db.pwd",
            "passwd",
            "DB_PASS",
            "userPass",
            "x.api.key",
            "api-key",
            "aws.access_key.id",
            "basic.auth.user.info",
            "ssl.key.pass.phrase",
            "my.jwks",
        ] {
            assert!(is_sensitive_name(name), "{name}");
        }
        for name in ["bypass", "compass.x", "passive", "num.threads", "key", ""] {
            assert!(!is_sensitive_name(name), "{name}");
        }
        assert!(
            last_word_is_key("tls.key")
                && last_word_is_key("accountKey")
                && last_word_is_key("A_KEY")
        );
        assert!(
            !last_word_is_key("monkey") && !last_word_is_key("key") && !last_word_is_key("key.x")
        );
    }
}
