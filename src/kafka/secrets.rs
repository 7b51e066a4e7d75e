//! Decides what is secret. Nothing else may: whoever shows, writes or hexes a value asks here, and
//! shows [`REDACTED`] instead unless the user asked to reveal.
//!
//! When in doubt it hides: a value shown by mistake is out permanently, one hidden by mistake is a flag
//! away.

mod names;
mod within;

use super::codes::ConfigResourceType;
use super::configs::{self, Scope, Type};
use crate::schema::{self, Schemas, Struct};
use std::collections::HashSet;
use std::sync::OnceLock;

/// What is in the place of a secret.
// Kafka: RecordRedactor, MetadataNode.
pub const REDACTED: &str = "[redacted]";

/// Whether the value of a config is secret: by its key, or by a secret inside it.
///
/// Secret by their key are configs of type PASSWORD, bare or behind `listener.name.LISTENER.`,
/// `listener.name.LISTENER.MECHANISM.` and `config.providers.PROVIDER.param.`, on any kind of
/// resource; and keys without a definition for that resource whose name has a telling word (password,
/// pwd, token, private, ...) or ends in a key. Other defined keys are not, whatever their names. Of a cluster
/// mirror, which has the credentials of another cluster, every key is that is not known to be plain.
///
/// Secret whatever the key is a value that holds a password in an address or an option, an Authorization
/// header, or what only keys and tokens look like.
pub fn is_secret_config(resource: ConfigResourceType, key: &str, value: &str) -> bool {
    is_secret_key(resource, key) || within::has_secret(value)
}

/// Whether the value of a static config of a broker (RegisterBrokerRecord, StaticConfigs) is secret.
pub fn is_secret_static_config(key: &str, value: &str) -> bool {
    is_secret_config(ConfigResourceType::BROKER, key, value)
}

fn is_secret_key(resource: ConfigResourceType, key: &str) -> bool {
    is_password(key)
        || known_password_behind_prefix(key)
        || match resource {
            ConfigResourceType::CLUSTER_MIRROR => !configs::is_plain_of_mirror(key),
            _ => configs::definition(resource, key).is_none() && (names::tells(key) || names::ends_in_key(key)),
        }
}

/// Whether a field is secret wherever it appears, by the names of the record schema and of the field.
/// Values of configs depend on their key: see [`is_secret_config`].
// Kafka: RecordRedactor.
pub fn is_secret_field(record: &str, field: &str) -> bool {
    record == "UserScramCredentialRecord" && matches!(field, "Salt" | "StoredKey" | "ServerKey")
}

/// Whether a record value must be hidden as a whole when its fields cannot be distinguished or trusted:
/// it does not decode, has bytes left over or unknown tags, or is in a damaged batch. `None` is a
/// value whose type itself cannot be read.
///
/// ConfigRecord (4) and UserScramCredentialRecord (11) carry secrets. RegisterBrokerRecord (0) carries
/// static configs from version 5 on, where a broker of another make may report any key; all its versions
/// are hidden, for a damaged version number, and the unknown tag under which an older version would carry
/// them, cannot be trusted either. Those of types that no release has are shown: they are evidence, and
/// nothing else shows what they are.
pub fn hides_whole_value(api_key: Option<i16>) -> bool {
    api_key.is_none_or(carries_secrets)
}

/// Whether records of a type carry secrets, by what Kafka has in them.
pub fn carries_secrets(api_key: i16) -> bool {
    matches!(api_key, 0 | 4 | 11)
}

/// Whether a value of a type that carries secrets must be hidden as a whole although a schema that was
/// given tells its fields apart: the schema has another record by that number, so that no rule about
/// its fields is known.
pub fn hides_given_record(api_key: i16, name: &str) -> bool {
    let built_in = Schemas::builtin().metadata(api_key);
    carries_secrets(api_key) && built_in.is_none_or(|record| record.name() != name)
}

/// Whether a field that only a given schema knows is secret, by the names of its struct and itself and,
/// for the value of a pair, by its key; or by what a text holds. Numbers, booleans and ids are not.
pub fn is_secret_given_field(record: &str, field: &str, key: Option<&str>, text: Option<&str>) -> bool {
    let carries = matches!(record, "ConfigRecord" | "UserScramCredentialRecord" | "BrokerStaticConfig");
    let lower = field.to_lowercase();
    carries
        || names::tells(field)
        || (lower.ends_with("key") && lower != "key")
        || (lower.contains("value") && key.is_some_and(|key| is_secret_key(ConfigResourceType::BROKER, key)))
        || text.is_some_and(within::has_secret)
}

/// Whether the built-in schemas have a field, in a record or nested struct of this name.
pub fn is_built_in_field(record: &str, field: &str) -> bool {
    /// Every field, by the names of its struct and itself.
    type Fields = HashSet<(&'static str, &'static str), foldhash::fast::FixedState>;
    static FIELDS: OnceLock<Fields> = OnceLock::new();
    fn collect(layout: &'static Struct, all: &mut Fields) {
        for field in &layout.fields {
            all.insert((&layout.name, &field.name));
            let mut kind = &field.kind;
            while let schema::Type::Array(item) = kind {
                kind = item;
            }
            if let schema::Type::Struct(inner) = kind {
                collect(inner, all);
            }
        }
    }
    let fields = FIELDS.get_or_init(|| {
        let (mut all, schemas) = (Fields::default(), Schemas::builtin());
        for record in schemas.all_metadata().iter().chain(schemas.all_control()) {
            collect(&record.layout, &mut all);
        }
        all
    });
    fields.contains(&(record, field))
}

fn is_password(key: &str) -> bool {
    configs::config(Scope::Broker, key).is_some_and(|c| c.kind == Type::Password)
}

/// The keys that a prefixed key may represent: what follows one of the places where the prefix may
/// end. A listener's or provider's name may itself hold points, so every point is such a place.
fn behind_points(rest: &str) -> impl Iterator<Item = &str> {
    rest.match_indices('.').filter_map(|(at, point)| rest.get(at.saturating_add(point.len())..))
}

fn known_password_behind_prefix(key: &str) -> bool {
    if let Some(rest) = key.strip_prefix("listener.name.") {
        return behind_points(rest).any(is_password);
    }
    match key.strip_prefix("config.providers.") {
        Some(rest) => behind_points(rest).filter_map(|tail| tail.strip_prefix("param.")).any(is_password),
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BROKER: ConfigResourceType = ConfigResourceType::BROKER;
    const TOPIC: ConfigResourceType = ConfigResourceType::TOPIC;

    #[test]
    fn a_key_with_bytes_that_are_no_text_is_secret() {
        assert!(is_secret_key(BROKER, "my.store.passw\u{fffd}rd"));
        assert!(!is_secret_key(BROKER, "my.store.kind"));
    }

    #[test]
    fn every_password_config_is_secret_bare_and_behind_its_prefixes() {
        let mut seen = 0;
        for config in configs::all().iter().filter(|c| c.kind == Type::Password) {
            for prefix in [
                "",
                "listener.name.external.",
                "listener.name.external.scram-sha-512.",
                "listener.name.my.listener.plain.",
                "config.providers.vault.param.",
                "config.providers.my.vault.param.",
            ] {
                let key = format!("{prefix}{}", config.name);
                assert!(is_secret_key(BROKER, &key), "{key}");
                assert!(is_secret_static_config(&key, "x"), "{key}");
                assert!(is_secret_key(TOPIC, &key), "{key}");
            }
            seen += 1;
        }
        assert_eq!(seen, 15);
        // Named by no telling word: the type alone decides.
        assert!(is_secret_key(BROKER, "listener.name.ext.ssl.truststore.certificates"));
        assert!(is_secret_key(BROKER, "ssl.keystore.certificate.chain"));
    }

    #[test]
    fn other_defined_keys_are_shown_whatever_their_names() {
        for key in [
            "delegation.token.max.lifetime.ms",
            "password.encoder.iterations",
            "sasl.oauthbearer.token.endpoint.url",
            "listener.name.ext.sasl.oauthbearer.token.endpoint.url",
            "listener.name.ext.oauthbearer.sasl.oauthbearer.token.endpoint.url",
            "num.io.threads",
            "listener.name.ext.ssl.keystore.location",
        ] {
            assert!(!is_secret_key(BROKER, key), "{key}");
        }
        assert!(!is_secret_key(TOPIC, "retention.ms"));
    }

    #[test]
    fn unknown_keys_are_judged_by_name() {
        for key in [
            "my.PassWord.x",
            "x.secret",
            "Auth.Token",
            "cloud.credentials",
            "x.jaas",
            "db.pwd",
            "passwd",
            "privateThing",
            "encryption.KEY",
            "config.providers.vault.param.token",
            // defined elsewhere, but not as a parameter of a provider
            "config.providers.p.param.password.encoder.iterations",
            "listener.name.a.b.c.delegation.token.max.lifetime.ms",
        ] {
            assert!(is_secret_key(BROKER, key), "{key}");
        }
        for key in ["key.x", "monkey", "num.foo", "config.providers.file.param.paths", ""] {
            assert!(!is_secret_key(BROKER, key), "{key}");
        }
        // Defined for brokers, so unknown for topics and loggers.
        assert!(is_secret_key(TOPIC, "delegation.token.max.lifetime.ms"));
        assert!(is_secret_key(ConfigResourceType(99), "delegation.token.max.lifetime.ms"));
        assert!(!is_secret_key(ConfigResourceType::GROUP, "retention.ms"));
    }

    // The password type of the clients of 4.4.0; the other keys are those of a draft.
    #[test]
    fn a_mirror_shows_only_what_is_known_to_be_plain() {
        let mirror = ConfigResourceType::CLUSTER_MIRROR;
        for key in [
            "sasl.jaas.config",
            "sasl.oauthbearer.client.credentials.client.secret",
            "sasl.oauthbearer.assertion.private.key.passphrase",
            "ssl.key.password",
            "ssl.keystore.password",
            "ssl.keystore.key",
            "ssl.keystore.certificate.chain",
            "ssl.truststore.password",
            "ssl.truststore.certificates",
            "num.io.threads",
            "anything.new",
            "",
        ] {
            assert!(is_secret_key(mirror, key), "{key}");
        }
        for key in ["bootstrap.servers", "topics.include", "ssl.truststore.location", "sasl.mechanism"] {
            assert!(!is_secret_key(mirror, key), "{key}");
        }
        assert!(is_secret_config(mirror, "bootstrap.servers", "https://user:hunter2@host"));
    }

    #[test]
    fn fields_of_given_schemas_are_judged_by_their_names() {
        for (record, field, key) in [
            ("VaultRecord", "ClientSecret", None),
            ("VaultRecord", "SigningKey", None),
            ("ConfigRecord", "OldValue", None),
            ("Setting", "Value", Some("sasl.jaas.config")),
        ] {
            assert!(is_secret_given_field(record, field, key, None), "{record}.{field}");
        }
        for (record, field, key) in [
            ("RegisterBrokerRecord", "Zone", None),
            ("VaultRecord", "Key", None),
            ("Setting", "Value", Some("num.io.threads")),
        ] {
            assert!(!is_secret_given_field(record, field, key, None), "{record}.{field}");
        }
        assert!(is_built_in_field("BrokerEndpoint", "Host"));
        assert!(!is_built_in_field("BrokerEndpoint", "Zone"));
        assert!(hides_given_record(4, "SettingRecord") && !hides_given_record(4, "ConfigRecord"));
        assert!(!hides_given_record(1000, "VaultRecord"));
    }

    #[test]
    fn fields_and_whole_values() {
        assert!(is_secret_field("UserScramCredentialRecord", "StoredKey"));
        assert!(!is_secret_field("UserScramCredentialRecord", "Iterations"));
        assert!(!is_secret_field("DelegationTokenRecord", "TokenId"));
        assert!(hides_whole_value(None) && hides_whole_value(Some(0)));
        assert!(hides_whole_value(Some(4)) && hides_whole_value(Some(11)));
        assert!(!hides_whole_value(Some(2)) && !hides_whole_value(Some(2000)));
    }
}
