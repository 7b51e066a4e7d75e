//! Each value by itself: its type, its range, and the class that it names.

use super::{Check, Checker, MistakeCertainty, ROLES};
use crate::base::sort::sort_by_key;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::valid_values::static_value_error;
use crate::kafka::configs::{ConfigKey, PROVIDERS_KEY, Scope, Type, definition, exact_definition};
use crate::kafka::secrets::{REDACTED, is_redacted_by_hand};
use crate::log::java_text::BYTE_ORDER_MARK;

const AUTHORIZER: &str = "authorizer.class.name";
const ACL_AUTHORIZER: &str = "kafka.security.authorizer.AclAuthorizer";
/// Where `AclAuthorizer` keeps its ACLs, if not at `zookeeper.connect`.
const ACL_STORE: &str = "authorizer.zookeeper.url";
const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

pub(super) fn check(checker: &mut Checker<'_>) {
    for (key, value) in checker.settings.values.clone() {
        check_byte_order_mark(checker, key);
        if let Some(known) = definition(ConfigResourceType::BROKER, key)
            && known.kind != Type::Password
        {
            check_variables(checker, key, value);
        }
        if let Some(known) = exact_definition(Scope::Broker, key) {
            check_value(checker, key, known);
        }
    }
    check_authorizer(checker);
    sort_by_key(&mut checker.mistakes, |mistake| mistake.line);
}

/// Checks the value of `key`, which may have a listener's prefix.
pub(super) fn check_value(checker: &mut Checker<'_>, key: &str, known: &ConfigKey) {
    let Some(value) = checker.settings.values.get(key).copied() else { return };
    if is_redacted_by_hand(value) {
        return;
    }
    let (check, reason) = match static_value_error(known, value, checker.release) {
        Some(reason) => (Check::Value, reason),
        None if lacks_class_name(checker, key, known) => {
            (Check::Class, "it must be the name of a class".to_owned())
        }
        None => return,
    };

    // The value is not quoted: a remark after it may be a secret.
    let fix = match known.default_value() {
        _ if value.contains('#') => format!("move the comment after {key} to a line of its own"),
        _ if value.starts_with(['"', '\'']) => {
            format!("remove the quotes around the value of {key}")
        }
        Some(default) if !default.is_empty() && !known.required => {
            format!("correct the value of {key}")
        }
        _ => format!("correct {key}"),
    };
    let mistake = checker.refuse(check, key, format!("{key} has an invalid value: {reason}"), fix);
    mistake.identified_by(&reason);
    mistake.value_rule = Some(reason);
    checker.unusable_keys.insert(key.to_owned());
}

fn lacks_class_name(checker: &Checker<'_>, key: &str, known: &ConfigKey) -> bool {
    let Some(value) = checker.get(key) else { return false };
    let has_other_chars = value.contains(|c: char| !c.is_alphanumeric() && !"._$".contains(c));
    if key == AUTHORIZER {
        return has_other_chars;
    }
    known.kind == Type::Class
        && known.exists_in_release(checker.release)
        && (has_other_chars || value.is_empty())
}

// Kafka: ConfigTransformer replaces only ${PROVIDER:KEY} and ${PROVIDER:PATH:KEY}.
fn check_variables(checker: &mut Checker<'_>, key: &str, value: &str) {
    let names = value.split("${").skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
    for name in names.filter(|name| !name.contains(REDACTED)) {
        let fix = match name.split_once(':') {
            Some((provider, _)) if may_have_provider(checker, provider) => continue,
            Some(_) => format!(
                "list the provider that {key} uses in {PROVIDERS_KEY} and set {PROVIDERS_KEY}.NAME.class, \
                 unless a script replaces the variable before startup"
            ),
            None => format!(
                "replace the variable in {key} with its value, unless a script does so before \
                 startup"
            ),
        };
        let fault = format!("{key} has a variable that Kafka does not expand");
        checker.report(MistakeCertainty::Doubtful, Check::Variable, key, fault, fix);
        return;
    }
}

// Kafka: AbstractConfig.instantiateConfigProviders skips a provider that has no class.
fn may_have_provider(checker: &Checker<'_>, provider: &str) -> bool {
    // An excerpt may leave the providers out, and a bundle may mask them.
    let Some(listed) = checker.get(PROVIDERS_KEY) else { return !checker.is_unset(PROVIDERS_KEY) };
    let has_class = !checker.is_unset(&format!("{PROVIDERS_KEY}.{provider}.class"));
    has_class && listed.split(',').any(|name| name.trim_ascii() == provider)
}

// Java: Properties.load takes the mark as a part of the first key. Before a comment it does no
// harm.
fn check_byte_order_mark<'a>(checker: &mut Checker<'a>, marked_key: &'a str) {
    let Some(key) = marked_key.strip_prefix(BYTE_ORDER_MARK) else { return };
    if exact_definition(Scope::Broker, key).is_none() || checker.is_set(key) {
        return;
    }

    let is_needed = key == ROLES || (key == "node.id" && !checker.is_set("broker.id"));
    let is_refused = is_needed || is_refused_without(checker, key, marked_key);
    let certainty = if is_refused { MistakeCertainty::Certain } else { MistakeCertainty::Doubtful };
    let fault = format!("Kafka ignores {key}, because a byte order mark precedes it");
    let fix = "check the file on the node, since copying may have added the mark. If it is there \
               too, save the file without it";
    let line = checker.settings.file.and_then(|file| file.line(marked_key));
    checker.report(certainty, Check::ByteOrderMark, key, fault, fix).line = line;
    checker.unusable_keys.insert(key.to_owned());
}

/// Whether Kafka refuses the default of `key`, beyond what it would refuse anyway.
fn is_refused_without<'a>(checker: &Checker<'a>, key: &'a str, marked_key: &str) -> bool {
    let mut as_read = checker.settings.clone();
    as_read.values.retain(|other, _| !other.starts_with(BYTE_ORDER_MARK));
    let mut as_meant = as_read.clone();
    as_meant.values.insert(key, checker.settings.values.get(marked_key).copied().unwrap_or(""));

    let anyway = as_meant.find_mistakes(checker.release);
    as_read.find_mistakes(checker.release).iter().any(|mistake| {
        mistake.certainty == MistakeCertainty::Certain
            && anyway.iter().all(|other| other.fingerprint != mistake.fingerprint)
    })
}

/// A class outside Kafka's own packages is a plugin, of which nothing is known.
fn check_authorizer(checker: &mut Checker<'_>) {
    let Some(class) = checker.get(AUTHORIZER) else { return };
    let (certainty, fault) = match class {
        STANDARD_AUTHORIZER => return,
        ACL_AUTHORIZER if checker.is_at_least(4, 0) => {
            (MistakeCertainty::Certain, "names AclAuthorizer, which was removed in Kafka 4.0")
        }
        // Kafka: AclAuthorizer.configure connects to ZooKeeper, in KRaft mode too.
        ACL_AUTHORIZER if checker.is_unset("zookeeper.connect") && checker.is_unset(ACL_STORE) => {
            (MistakeCertainty::Certain, "names AclAuthorizer, which needs ZooKeeper")
        }
        ACL_AUTHORIZER => return,
        "kafka.security.auth.SimpleAclAuthorizer" => {
            (MistakeCertainty::Certain, "names SimpleAclAuthorizer, which was removed in Kafka 3.0")
        }
        _ if class.starts_with("kafka.") || class.starts_with("org.apache.kafka.") => {
            (MistakeCertainty::Doubtful, "names a class that Apache Kafka does not include")
        }
        _ => return,
    };
    let fix = format!("set {AUTHORIZER}={STANDARD_AUTHORIZER}");
    let facts = (class, checker.is_at_least(4, 0));
    checker
        .report(certainty, Check::Class, AUTHORIZER, format!("{AUTHORIZER} {fault}"), fix)
        .identified_by(facts);
}
