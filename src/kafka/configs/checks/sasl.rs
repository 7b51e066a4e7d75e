//! SASL: whether the nodes use mechanisms that they also accept, and have a login for each.

use super::listeners::Listeners;
use super::{Check, Checker, MistakeCertainty, PROTOCOL_MAP, Roles};
use regex::Regex;
use std::sync::LazyLock;

const ENABLED: &str = "sasl.enabled.mechanisms";
const INTER_BROKER_MECHANISM: &str = "sasl.mechanism.inter.broker.protocol";
const CONTROLLER_MECHANISM: &str = "sasl.mechanism.controller.protocol";
const SERVICE_NAME: &str = "sasl.kerberos.service.name";
const KERBEROS: &str = "GSSAPI";
const OAUTH_PACKAGE: &str = "org.apache.kafka.common.security.oauthbearer";

/// A login module, its flag, any options and a semicolon.
static JAAS_ENTRY: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?is)^[^\s\x22']+\s+(required|requisite|sufficient|optional)\b.*;\s*(//.*)?$")
        .expect("the pattern is a valid constant")
});

/// A string in double or single quotes.
static QUOTED: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\x22(\\.|[^\x22\\])*\x22|'(\\.|[^'\\])*'")
        .expect("the pattern is a valid constant")
});

/// An option whose value begins like a number, or has a character that ends a word.
// Kafka: JaasConfig reads the entry with a StreamTokenizer.
static VALUE_THAT_IS_NO_WORD: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"=\s*([0-9.\-]|[\w.$*\-]*[^\w.$*\s\-])").expect("the pattern is a valid constant")
});

/// What the whole file says about logins.
#[derive(Clone, Copy)]
struct Logins {
    /// If it has none, the node probably has a JAAS file.
    has_jaas_setting: bool,
    has_service_name: bool,
}

pub(super) fn check(checker: &mut Checker<'_>, roles: Roles, listeners: &Listeners) {
    let mut keys = checker.settings.values.keys();
    let logins = Logins {
        has_jaas_setting: keys.clone().any(|key| key.to_lowercase().contains("jaas")),
        has_service_name: keys.any(|key| key.ends_with(SERVICE_NAME)),
    };

    if let Some(name) = &listeners.inter_broker_name
        && listeners.uses_sasl(name)
    {
        check_is_enabled(checker, name, INTER_BROKER_MECHANISM, MistakeCertainty::Certain);
    }

    // Every node is a client of the first controller listener.
    if let Some(name) = listeners.first_controller_name()
        && listeners.uses_sasl(&name)
        && let Some(mechanism) = checker.effective(CONTROLLER_MECHANISM)
    {
        // Kafka does not compare these, but fails when it sets up Kerberos.
        let is_kerberos_by_accident =
            checker.is_unset(CONTROLLER_MECHANISM) && !logins.has_service_name;
        let certainty = if is_kerberos_by_accident {
            MistakeCertainty::Certain
        } else {
            MistakeCertainty::Doubtful
        };
        if !roles.is_controller || check_is_enabled(checker, &name, CONTROLLER_MECHANISM, certainty)
        {
            check_login(checker, logins, &name, CONTROLLER_MECHANISM, mechanism);
        }
    }

    for endpoint in listeners.bound.iter().flatten().filter(|it| listeners.uses_sasl(&it.name)) {
        let key = enabled_key(checker, &endpoint.name);
        for mechanism in checker.list(&key).unwrap_or_default() {
            check_login(checker, logins, &endpoint.name, &key, mechanism);
            check_callback_handlers(checker, &endpoint.name, mechanism);
        }
    }
}

/// Kafka 4.0 removed the OAuth handlers in the package `secured`, which had moved one level up.
fn check_callback_handlers(checker: &mut Checker<'_>, listener: &str, mechanism: &str) {
    if !checker.is_at_least(4, 0) {
        return;
    }
    let prefix = format!("listener.name.{listener}.{mechanism}").to_lowercase();
    for side in ["server", "login"] {
        let key = format!("{prefix}.sasl.{side}.callback.handler.class");
        let class = checker.get(&key).and_then(|class| class.strip_prefix(OAUTH_PACKAGE));
        if let Some(
            name @ ("OAuthBearerValidatorCallbackHandler" | "OAuthBearerLoginCallbackHandler"),
        ) = class.and_then(|class| class.strip_prefix(".secured."))
        {
            let fault = format!("Kafka 4.0 removed the class in {key}");
            let fix = format!("use {OAUTH_PACKAGE}.{name}");
            let rule = format!("Kafka 4.0 removed this class, so {fix}");
            checker.refuse(Check::Class, &key, fault, fix).value_rule = Some(rule);
        }
    }
}

/// The setting that lists the mechanisms of a listener.
fn enabled_key(checker: &Checker<'_>, listener: &str) -> String {
    let prefixed = format!("listener.name.{}.{ENABLED}", listener.to_lowercase());
    if checker.is_set(&prefixed) { prefixed } else { ENABLED.to_owned() }
}

/// Returns false if the listener does not accept the mechanism in `key`.
fn check_is_enabled(
    checker: &mut Checker<'_>,
    listener: &str,
    key: &str,
    certainty: MistakeCertainty,
) -> bool {
    let enabled_key = enabled_key(checker, listener);
    let Some(mechanism) = checker.effective(key) else { return true };
    let Some(enabled) = checker.list(&enabled_key) else { return true };
    if enabled.contains(&mechanism) {
        return true;
    }

    let shown = checker.quote(key, mechanism);
    let is_default = checker.is_unset(key);
    let origin = if is_default { " by default" } else { "" };
    let fault = format!("{key} is {shown}{origin}, which is not in {enabled_key}");
    let fix = match enabled.first() {
        Some(first) if !checker.is_unset(&enabled_key) => {
            format!(
                "enable {shown}, or set {key}={} if the other nodes use that",
                checker.quote(ENABLED, first)
            )
        }
        _ => format!("add {shown} to {enabled_key}"),
    };
    let facts = (mechanism, is_default, enabled_key);
    checker.report(certainty, Check::SaslMechanism, key, fault, fix).identified_by(facts);
    false
}

/// `source` is the setting that selects the mechanism. A JAAS file can supply whatever is missing.
fn check_login(
    checker: &mut Checker<'_>,
    logins: Logins,
    listener: &str,
    source: &str,
    mechanism: &str,
) {
    let prefix = format!("listener.name.{}", listener.to_lowercase());
    let key = format!("{prefix}.{}.sasl.jaas.config", mechanism.to_lowercase());
    let shown = checker.quote(ENABLED, mechanism);
    let usage = format!("listener {listener} uses SASL ({PROTOCOL_MAP}) with {shown} ({source})");

    if checker.is_set(&key) {
        let Some(entry) = checker.get(&key) else { return };
        if shown == mechanism && !entry.contains("/*") {
            check_jaas_entry(checker, &key, entry);
        }
    } else if mechanism == KERBEROS && !logins.has_service_name {
        let fault = format!("{usage}, but {SERVICE_NAME} is not set");
        let fix = format!(
            "set {source} to the mechanism that you use. For Kerberos, set {SERVICE_NAME} unless \
             the JAAS file has a serviceName"
        );
        checker
            .report(MistakeCertainty::Doubtful, Check::Kerberos, source, fault, fix)
            .identified_by((listener, mechanism));
    } else if logins.has_jaas_setting {
        let key = format!("{prefix}.{}.sasl.jaas.config", shown.to_lowercase());
        let fault = format!("{usage}, but {key} is not set");
        let fix = format!("set {key}, unless the node's JAAS file has a KafkaServer entry");
        checker
            .report(MistakeCertainty::Doubtful, Check::Jaas, &key, fault, fix)
            .identified_by((listener, mechanism, source));
    } else {
        checker.needs_jaas_file = true;
    }
}

fn check_jaas_entry(checker: &mut Checker<'_>, key: &str, entry: &str) {
    if !JAAS_ENTRY.is_match(entry) {
        let fix =
            format!("write {key} as MODULE required OPTION=\"VALUE\", with a final semicolon");
        checker.refuse(Check::Jaas, key, format!("{key} is not a valid JAAS entry"), fix);
        return;
    }

    let unquoted = QUOTED.replace_all(entry, " quoted ");
    let options = unquoted.split(';').next().unwrap_or_default();
    if VALUE_THAT_IS_NO_WORD.is_match(options) {
        let fault = format!("{key} has an unquoted value that Kafka may not be able to parse");
        let fix = format!("put each value in {key} in double quotes");
        checker.report(MistakeCertainty::Doubtful, Check::Jaas, key, fault, fix);
    }
}
