//! The only place that decides what is secret. Code that shows, writes or hex-dumps a value must
//! check here, and show [`REDACTED`] instead unless the user asked to reveal secrets.
//!
//! When in doubt, it hides the value: a leak cannot be undone, but a wrongly hidden value only
//! takes a flag to reveal.

mod config_keys;
mod fields;
mod hidden_bytes;
mod name_heuristics;
mod server_properties;
mod stray_entries;
mod values;

pub(crate) use fields::{field_value, redacts_supplied_schema_value, should_redact_field};
pub(crate) use hidden_bytes::{for_each_hidden_part, may_show_checksum};
pub(crate) use server_properties::{
    is_secret_in_file, is_secret_property, is_setting, mask_in_file, mask_property,
    redact_free_path, reportable_flaws,
};
pub(crate) use stray_entries::{has_stray_entry, is_stray_entry};

use super::codes::ConfigResourceType;
use super::configs;
use crate::record::masks::is_mask;
use crate::record::schema::{self, Schemas, Struct};
use config_keys::is_secret_key;
use std::collections::HashSet;
use std::sync::OnceLock;

pub(crate) use crate::record::json::REDACTED;

/// Whether a value is what a masked bundle has in place of a secret.
pub(crate) fn is_masked_value(value: impl AsRef<[u8]>) -> bool {
    let value = value.as_ref();
    value == REDACTED.as_bytes() || is_mask(value)
}

/// Whether a value in a `server.properties` is masked, at least in part, or comes from a config
/// provider (KIP-421).
pub(crate) fn is_masked_or_from_provider(value: Option<&str>) -> bool {
    value.is_some_and(|value| {
        value.contains("${") || value.contains(REDACTED) || is_redacted_by_hand(value)
    })
}

/// Like [`is_masked_or_from_provider`], for a value from the metadata or from a file.
pub(crate) fn is_hidden_value(value: &str) -> bool {
    is_masked_value(value) || is_masked_or_from_provider(Some(value))
}

/// Whether somebody replaced a value, or a part of it, before sharing a `server.properties`.
pub(crate) fn is_redacted_by_hand(value: &str) -> bool {
    const PLACEHOLDERS: [&str; 9] = [
        "***",
        "REDACTED",
        "<redacted>",
        "[hidden]",
        "<hidden>",
        "<removed>",
        "<masked>",
        "XXXXX",
        "x.x.x.x",
    ];
    let text = value.trim_ascii();
    let is_crossed_out = text.len() >= 3 && text.chars().all(|c| c.eq_ignore_ascii_case(&'x'));
    is_crossed_out || text == "redacted" || PLACEHOLDERS.iter().any(|it| text.contains(it))
}

/// Whether a config value is hidden, in every output. A plugin or a vendor may call its password
/// anything, so this includes any text under a key that Kafka does not define for the resource.
pub(crate) fn is_secret_config(resource: ConfigResourceType, key: &str, value: &str) -> bool {
    // A principal such as `User:kafka@EXAMPLE.COM` looks just like a login.
    let may_be_login = values::has_login(value) && key != configs::SUPER_USERS_KEY;
    is_evident_secret(resource, key, value)
        || may_be_login
        || values::redact_defaults(value) != value
        || is_text(value) && !is_kafkas_key(resource, key)
}

fn is_kafkas_key(resource: ConfigResourceType, key: &str) -> bool {
    /// Kafka's authorizer and drafts define these, outside the broker's own list.
    const EXTRA_BROKER_KEYS: [&str; 3] =
        ["super.users", configs::ALLOW_EVERYONE_KEY, "client.configs.policy.class.name"];

    match resource {
        ConfigResourceType::BROKER if EXTRA_BROKER_KEYS.contains(&key) => true,
        ConfigResourceType::CLUSTER_MIRROR => configs::is_non_secret_mirror_key(key),
        _ => configs::definition(resource, key).is_some(),
    }
}

/// Whether a value is more than a number, a boolean or nothing.
fn is_text(value: &str) -> bool {
    let value = value.trim_ascii();
    let is_boolean = value.eq_ignore_ascii_case("true") || value.eq_ignore_ascii_case("false");
    // Not `f64`, which would accept a key of any number of digits.
    let is_number = value.splitn(2, '.').all(|digits| digits.parse::<i64>().is_ok());
    !(value.is_empty() || is_boolean || is_number)
}

/// Whether the key or the content of a config says that it is a secret. This is for problems
/// about secrets; [`is_secret_config`] decides what is shown.
///
/// Keys of type PASSWORD are secret on any resource, whether bare or prefixed with
/// `listener.name.LISTENER.`, `listener.name.LISTENER.MECHANISM.` or
/// `config.providers.PROVIDER.param.`. So are keys not defined for the resource whose name contains
/// a sensitive word (password, pwd, token, private, ...) or ends in the word "key". Other defined
/// keys are not secret, whatever their names. A cluster mirror holds another cluster's credentials,
/// so its keys are secret unless known to be harmless.
///
/// Under any key, a value is secret if it contains a password in a URL or option, an Authorization
/// header, or something that looks like a key or token.
pub(crate) fn is_evident_secret(resource: ConfigResourceType, key: &str, value: &str) -> bool {
    is_secret_key(resource, key) || values::has_secret(value) || is_masked_value(value)
}

/// Whether the value of a static config of a broker (RegisterBrokerRecord, StaticConfigs) is
/// secret.
pub(crate) fn is_secret_static_config(key: &str, value: &str) -> bool {
    is_secret_config(ConfigResourceType::BROKER, key, value)
}

/// Whether a field is secret wherever it appears, by the names of the record schema and of the
/// field. Values of configs depend on their key: see [`is_secret_config`].
// Kafka: RecordRedactor.
pub(crate) fn is_secret_builtin_field(record: &str, field: &str) -> bool {
    record == "UserScramCredentialRecord" && matches!(field, "Salt" | "StoredKey" | "ServerKey")
}

/// Whether Kafka stores secrets in records of this type. Such a record is hidden as a whole if its
/// fields cannot be trusted. Bytes outside any field are hidden in a record of any type.
///
/// RegisterBrokerRecord has static configs only from version 5 on, but its version may be damaged.
pub(crate) fn carries_secrets(api_key: i16) -> bool {
    const REGISTER_BROKER_RECORD: i16 = 0;
    const CONFIG_RECORD: i16 = 4;
    const USER_SCRAM_CREDENTIAL_RECORD: i16 = 11;

    matches!(api_key, REGISTER_BROKER_RECORD | CONFIG_RECORD | USER_SCRAM_CREDENTIAL_RECORD)
}

/// Whether a value must be hidden entirely even though a user-supplied schema decodes it. This is
/// the case if the schema reuses a secret-carrying apiKey for a different record, whose fields no
/// rule covers.
pub(crate) fn redefines_secret_record_type(api_key: i16, name: &str) -> bool {
    let built_in = Schemas::builtin().metadata(api_key);
    carries_secrets(api_key) && built_in.is_none_or(|record| record.name() != name)
}

/// Whether a field known only to a user-supplied schema is secret. Checks the struct and field
/// names, the key of a key-value pair, and the text content. Numbers, booleans and ids are not
/// secret.
pub(crate) fn is_secret_custom_schema_field(
    record: &str,
    field: &str,
    key: Option<&str>,
    text: Option<&str>,
) -> bool {
    let is_secret_record =
        matches!(record, "ConfigRecord" | "UserScramCredentialRecord" | "BrokerStaticConfig");
    let lower = field.to_lowercase();
    is_secret_record
        || name_heuristics::is_sensitive_name(field)
        || (lower.ends_with("key") && lower != "key")
        || (lower.contains("value")
            && key.is_some_and(|key| is_secret_key(ConfigResourceType::BROKER, key)))
        || text.is_some_and(values::has_secret)
}

/// Whether the built-in schemas have a field, in a record or nested struct of this name.
pub(crate) fn is_builtin_field(record: &str, field: &str) -> bool {
    /// Every field as (struct name, field name).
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
        let mut all = Fields::default();
        let schemas = Schemas::builtin();
        for record in schemas.all_builtin_metadata().iter().chain(schemas.all_control()) {
            collect(&record.layout, &mut all);
        }
        all
    });
    fields.contains(&(record, field))
}

#[cfg(test)]
mod tests {
    use super::*;
    use configs::Type;

    const BROKER: ConfigResourceType = ConfigResourceType::BROKER;
    const TOPIC: ConfigResourceType = ConfigResourceType::TOPIC;

    #[test]
    fn key_with_invalid_utf8_is_secret() {
        assert!(is_secret_key(BROKER, "my.store.passw\u{fffd}rd"));
        assert!(!is_secret_key(BROKER, "my.store.kind"));
    }

    #[test]
    fn password_configs_are_secret_with_any_prefix() {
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
        // These names have no sensitive word, so only the type makes them secret.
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
            "hsm.pin",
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

    // The PASSWORD configs come from the 4.4.0 clients, the other keys from a draft.
    #[test]
    fn unknown_mirror_keys_are_secret() {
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
        for key in
            ["bootstrap.servers", "topics.include", "ssl.truststore.location", "sasl.mechanism"]
        {
            assert!(!is_secret_key(mirror, key), "{key}");
        }
        assert!(is_secret_config(mirror, "bootstrap.servers", "https://user:hunter2@host"));
    }

    #[test]
    fn supplied_fields_are_judged_by_name() {
        for (record, field, key) in [
            ("VaultRecord", "ClientSecret", None),
            ("VaultRecord", "SigningKey", None),
            ("ConfigRecord", "OldValue", None),
            ("Setting", "Value", Some("sasl.jaas.config")),
        ] {
            assert!(is_secret_custom_schema_field(record, field, key, None), "{record}.{field}");
        }
        for (record, field, key) in [
            ("RegisterBrokerRecord", "Zone", None),
            ("VaultRecord", "Key", None),
            ("Setting", "Value", Some("num.io.threads")),
        ] {
            assert!(!is_secret_custom_schema_field(record, field, key, None), "{record}.{field}");
        }
        assert!(is_builtin_field("BrokerEndpoint", "Host"));
        assert!(!is_builtin_field("BrokerEndpoint", "Zone"));
        assert!(
            redefines_secret_record_type(4, "SettingRecord")
                && !redefines_secret_record_type(4, "ConfigRecord")
        );
        assert!(!redefines_secret_record_type(1000, "VaultRecord"));
    }

    #[test]
    fn secret_fields_and_record_types_are_redacted() {
        assert!(is_secret_builtin_field("UserScramCredentialRecord", "StoredKey"));
        assert!(!is_secret_builtin_field("UserScramCredentialRecord", "Iterations"));
        assert!(!is_secret_builtin_field("DelegationTokenRecord", "TokenId"));
        assert!([0, 4, 11].into_iter().all(carries_secrets) && !carries_secrets(2));
    }
}
