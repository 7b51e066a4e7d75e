//! Names that suggest a secret, used for undefined config keys and for names inside values.

/// Matched anywhere in a name, ignoring separators such as dots, hyphens and underscores.
const TELLING: [&str; 13] = [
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
    // basic.auth.user.info of schema registries: a user name and password.
    "userinfo",
];

/// Matched only as a whole word: `db.pass`, not `bypass`.
const WORDS: [&str; 7] = ["pass", "pw", "psk", "cred", "creds", "jwk", "jwks"];

/// Whether a name suggests a secret. A name with invalid UTF-8 (U+FFFD) also does, since that could hide a sensitive
/// word.
pub(super) fn tells(name: &str) -> bool {
    let joined: String = name.chars().filter(|c| c.is_alphanumeric()).collect();
    let joined = joined.to_lowercase();
    name.contains(char::REPLACEMENT_CHARACTER)
        || TELLING.iter().any(|word| joined.contains(word))
        || words(name).any(|word| WORDS.iter().any(|telling| word.eq_ignore_ascii_case(telling)))
}

/// Whether the last of several words is "key": `tls.key`, `accountKey`, not `monkey` or `key`.
pub(super) fn ends_in_key(name: &str) -> bool {
    let mut last = words(name).filter(|word| !word.is_empty());
    last.next().is_some() && last.last().is_some_and(|word| word.eq_ignore_ascii_case("key"))
}

/// The words of a name: `db.userPass` has three.
fn words(name: &str) -> impl Iterator<Item = &str> {
    name.split(|c: char| !c.is_alphanumeric()).flat_map(|part| {
        let mut rest = part;
        std::iter::from_fn(move || {
            if rest.is_empty() {
                return None;
            }
            let mut before = false;
            let end = rest.char_indices().find_map(|(at, c)| {
                let begins = before && c.is_uppercase();
                before = c.is_lowercase();
                begins.then_some(at)
            });
            let (word, left) = rest.split_at(end.unwrap_or(rest.len()));
            rest = left;
            Some(word)
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_taken_apart_as_people_write_them() {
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
            assert!(tells(name), "{name}");
        }
        for name in ["bypass", "compass.x", "passive", "num.threads", "key", ""] {
            assert!(!tells(name), "{name}");
        }
        assert!(ends_in_key("tls.key") && ends_in_key("accountKey") && ends_in_key("A_KEY"));
        assert!(!ends_in_key("monkey") && !ends_in_key("key") && !ends_in_key("key.x"));
    }
}
