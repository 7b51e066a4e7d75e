//! Reads one entry of a plan: a line of `diff -o jsonl`, or the part of it that a person writes.

use super::target::{ACL_KEYS, Target};
use super::values::{compared_field_names, is_volatile, read_field};
use super::{ExpectedChange, ExpectedField, Mistake, Place, Source};
use crate::base::ids::Uuid;
use crate::diff::Action;
use crate::diff::server_properties::SEVERAL_KEYS;
use crate::model::{Id, Kind, ObjectKey, Value};
use serde_json::Value as Json;

pub(super) type Entry = serde_json::Map<String, Json>;

pub(super) const EXAMPLE: &str =
    r#"a change looks like {"object": "config:TOPIC:orders/retention.ms", "after": 86400000}"#;

/// The keys that say what is planned.
pub(super) const KEYS: [&str; 7] =
    ["object", "action", "after", "before", "field", "fields", "comment"];
/// The keys in which `diff` repeats a part of `object`.
const NAMING_KEYS: [&str; 7] =
    ["kind", "topic", "partition", "node", "resourceType", "resource", "name"];
/// The other keys of `diff`'s output, which a person may have left in.
const IGNORED_KEYS: [&str; 9] = [
    "path",
    "formerPath",
    "risk",
    "riskCode",
    "risks",
    "possibleRisks",
    "unrated",
    "beforeOrigin",
    "afterOrigin",
];

/// A field as it was written.
struct WrittenField<'e> {
    name: String,
    before: Option<&'e Json>,
    after: Option<&'e Json>,
}

/// The changes of an entry. That of a topic may also have its configs.
pub(super) fn read_line(entry: &Entry, place: Place) -> Result<Vec<ExpectedChange>, Mistake> {
    let is_from_diff = entry.contains_key("path") && entry.contains_key("risks");
    let source = if is_from_diff { Source::Diff } else { Source::Person };
    let Some(object) = entry.get("object").and_then(Json::as_str) else {
        return Err(describe_other_entry(entry));
    };

    let (kind, name) = Target::split(object)?;
    let action = read_action(entry)?;
    if kind.is_volatile() || action == Some(Action::IdChanged) || entry.contains_key("undoneLine") {
        return Ok(Vec::new());
    }
    let mut written = written_fields(entry, kind)?;
    written.extend(fields_as_keys(entry, kind)?);
    if kind == Kind::Acl {
        return Ok(vec![read_acl(entry, name, &written, action, source, place)?]);
    }

    let path = entry.get("path").and_then(Json::as_str).unwrap_or_default();
    let target = Target::parse(kind, name, path)?;
    check_naming_keys(entry, kind, &target.key())?;
    if written.is_empty() && action.is_none() {
        return Err(Mistake::new(format!("this entry does not say what happens to {object}"))
            .with_help(r#"add "after" with its new value, or "action": "added" or "removed""#));
    }

    let mut main = ExpectedChange::new(target, action, source, place);
    let mut changes = Vec::new();
    let mut has_compared_field = written.is_empty();
    for field in &written {
        if let Some(config) = config_in_field(&main.target, &field.name) {
            let mut change = ExpectedChange::new(config, action, source, place);
            if kind == Kind::Topic && action != Some(Action::Removed) {
                change.action = None;
            }
            change.fields.push(expected_field(&change, "value", field)?);
            changes.push(change);
        } else if !is_volatile(kind, &field.name) {
            main.fields.push(expected_field(&main, &field.name, field)?);
            has_compared_field = true;
        }
    }

    if has_compared_field || (kind == Kind::Topic && action.is_some_and(|it| it != Action::Changed))
    {
        aim_at_end_of_move(&mut main);
        changes.insert(0, main);
    }
    Ok(changes)
}

fn describe_other_entry(entry: &Entry) -> Mistake {
    if entry.contains_key("gap") || entry.contains_key("contradiction") {
        return Mistake::new("the diff that wrote this plan was incomplete")
            .with_help("check that the plan lacks no change, and delete this line");
    }
    if entry.contains_key("topics") {
        return Mistake::new("this is a list of topics to move, not a reassignment")
            .with_help("pass the file that was given to --reassignment-json-file");
    }
    Mistake::new(r#"this entry has no "object""#).with_help(EXAMPLE)
}

/// A new value may stand under the name of its field: `"partitions": 6`. Fails for any other key,
/// so that a typo cannot leave a value unchecked.
fn fields_as_keys(entry: &Entry, kind: Kind) -> Result<Vec<WrittenField<'_>>, Mistake> {
    let names = compared_field_names(kind);
    let mut fields = Vec::new();
    for (key, value) in entry {
        let name = key.as_str();
        let is_of_acl = kind == Kind::Acl && ACL_KEYS.contains(&name);
        let is_known =
            KEYS.contains(&name) || NAMING_KEYS.contains(&name) || IGNORED_KEYS.contains(&name);
        if is_known || is_of_acl {
            continue;
        }
        if !names.contains(&name) && !name.contains('.') {
            return Err(no_such_key(name, kind));
        }
        fields.push(WrittenField { name: key.clone(), before: None, after: Some(value) });
    }
    Ok(fields)
}

fn no_such_key(name: &str, kind: Kind) -> Mistake {
    let names = [&compared_field_names(kind)[..], &KEYS].concat();
    Mistake::new(format!("a change to {} has no key '{name}'", kind.plural()))
        .with_choices(name, &names)
}

/// These keys must say the same as `object`. Otherwise they are a typo, as `partition` is for
/// `partitions`, or a half-finished edit.
fn check_naming_keys(entry: &Entry, kind: Kind, object: &ObjectKey) -> Result<(), Mistake> {
    for key in NAMING_KEYS {
        let Some(written) = entry.get(key).filter(|value| !value.is_null()) else { continue };
        let in_object = match key {
            "resourceType" if kind == Kind::Acl => continue,
            "kind" => Some(object.kind.to_owned()),
            "topic" => object.topic.clone(),
            "partition" => object.partition.map(|number| number.to_string()),
            "node" => object.node.map(|id| id.to_string()),
            "resourceType" => object.resource_type.clone(),
            "resource" => object.resource.clone(),
            _ => object.name.clone(),
        };
        let in_object = in_object.ok_or_else(|| no_such_key(key, kind))?;

        let written = written.as_str().map_or_else(|| written.to_string(), str::to_owned);
        let is_code = matches!(key, "kind" | "resourceType");
        if written != in_object && !(is_code && written.eq_ignore_ascii_case(&in_object)) {
            return Err(Mistake::new(format!(r#""{key}" does not agree with "object""#))
                .with_help(format!(
                    r#"only "object" says what changes; correct or delete "{key}""#
                )));
        }
    }
    Ok(())
}

fn read_action(entry: &Entry) -> Result<Option<Action>, Mistake> {
    let Some(written) = entry.get("action") else { return Ok(None) };
    let name = written.as_str().unwrap_or_default();
    let wanted = match name {
        "created" => "added",
        "deleted" => "removed",
        name => name,
    };
    match Action::ALL.into_iter().find(|action| action.name() == wanted) {
        // The diff did not know whether the object was new.
        Some(Action::Set) => Ok(None),
        Some(action) => Ok(Some(action)),
        None => Err(Mistake::new(format!("there is no action '{name}'"))
            .with_choices(name, &["added", "changed", "removed", "recreated"])),
    }
}

/// The fields of `fields`, and those of `field`, `before` and `after`.
fn written_fields(entry: &Entry, kind: Kind) -> Result<Vec<WrittenField<'_>>, Mistake> {
    let mut fields = Vec::new();
    match entry.get("fields") {
        Some(Json::Array(list)) => {
            for item in list {
                fields.push(listed_field(item)?);
            }
        }
        Some(_) => return Err(malformed_fields()),
        None => {}
    }

    let before = entry.get("before");
    let after = entry.get("after");
    let field = match entry.get("field") {
        None | Some(Json::Null) => None,
        Some(Json::String(name)) => Some(name.as_str()),
        Some(_) => return Err(malformed_fields()),
    };
    match (field, after.or(before)) {
        (Some(name), _) => fields.push(WrittenField { name: name.to_owned(), before, after }),
        (None, Some(Json::Object(values))) => {
            if before.is_some_and(|before| !has_only_keys_of(before, values)) {
                return Err(Mistake::new(r#""before" may only have the fields of "after""#));
            }
            for name in values.keys() {
                let [before, after] = [before, after].map(|side| side?.get(name));
                fields.push(WrittenField { name: name.clone(), before, after });
            }
        }
        (None, Some(_)) => fields.push(WrittenField { name: main_field(kind)?, before, after }),
        (None, None) => {}
    }
    Ok(fields)
}

fn has_only_keys_of(value: &Json, other: &Entry) -> bool {
    value.as_object().is_some_and(|value| value.keys().all(|key| other.contains_key(key)))
}

fn listed_field(item: &Json) -> Result<WrittenField<'_>, Mistake> {
    const FIELD_KEYS: [&str; 5] = ["name", "before", "after", "volatile", "unknown"];
    let item = item.as_object().ok_or_else(malformed_fields)?;
    if let Some(key) = item.keys().find(|key| !FIELD_KEYS.contains(&key.as_str())) {
        let mistake = Mistake::new(format!("a field has no key '{key}'"));
        return Err(mistake.with_choices(key, &FIELD_KEYS[..3]));
    }
    let name = item.get("name").and_then(Json::as_str).ok_or_else(malformed_fields)?;

    let mut before = item.get("before");
    if item.contains_key("unknown") {
        if item.get("after").is_some_and(Json::is_null) {
            return Err(Mistake::new(format!(
                "the diff that wrote this did not know the new {name}"
            ))
            .with_help(r#"fill in "after", and delete "unknown""#));
        }
        before.take_if(|value| value.is_null());
    }
    Ok(WrittenField { name: name.to_owned(), before, after: item.get("after") })
}

fn malformed_fields() -> Mistake {
    Mistake::new(r#""fields" must be a list of fields with their names"#)
        .with_help(r#"write "fields": [{"name": "replicas", "after": [1, 2]}]"#)
}

/// The field that a value without a name is meant for.
fn main_field(kind: Kind) -> Result<String, Mistake> {
    match kind {
        Kind::Config | Kind::StaticConfig | Kind::Quota => Ok("value".to_owned()),
        Kind::Partition => Ok("replicas".to_owned()),
        Kind::Feature => Ok("level".to_owned()),
        _ => {
            let names = compared_field_names(kind).join(", ");
            Err(Mistake::new(format!("{} have several fields", kind.plural()))
                .with_help(format!(r#"in place of "after", write any of {names}"#)))
        }
    }
}

/// The config that a field stands for: `configs.KEY` of a topic, or one of the keys that a broker
/// reports for the first time.
fn config_in_field(target: &Target, field: &str) -> Option<Target> {
    match target {
        Target::Topic(topic) => Some(Target::topic_config(topic, field.strip_prefix("configs.")?)),
        Target::Other(Id::StaticConfig(node, key)) if **key == *SEVERAL_KEYS => {
            Some(Target::Other(Id::StaticConfig(*node, field.into())))
        }
        _ => None,
    }
}

fn expected_field(
    change: &ExpectedChange,
    name: &str,
    written: &WrittenField<'_>,
) -> Result<ExpectedField, Mistake> {
    // In the output of diff, a side that is left out does not exist.
    let is_gone = matches!(change.action, Some(Action::Removed | Action::Unreported));
    let after = match written.after {
        None if change.source == Source::Diff || is_gone => Some(&Json::Null),
        None if written.before.is_some() => {
            return Err(Mistake::new(format!("{name} has an old value, but no new one"))
                .with_help(r#"add "after", which is null for a deletion"#));
        }
        after => after,
    };
    read_field(change, name, [written.before, after])
}

/// An ACL is known by what it says, because Kafka generates its ID.
fn read_acl(
    entry: &Entry,
    id: &str,
    written: &[WrittenField<'_>],
    action: Option<Action>,
    source: Source,
    place: Place,
) -> Result<ExpectedChange, Mistake> {
    let uuid: Option<Uuid> = id.parse().ok();
    if uuid.is_none() && !id.is_empty() {
        return Err(Mistake::new(format!("'{id}' is not the ID of an ACL"))
            .with_help(r#"write "object": "acl", and name it by its principal and other keys"#));
    }
    let name = uuid.map(|id| id.to_string());
    let key = ObjectKey { kind: Kind::Acl.name(), name, ..ObjectKey::default() };
    check_naming_keys(entry, Kind::Acl, &key)?;

    let mut parts = Entry::new();
    for key in ACL_KEYS {
        if let Some(value) = entry.get(key) {
            parts.insert(key.to_owned(), value.clone());
        }
    }
    for field in written {
        let name = &field.name;
        if !ACL_KEYS.contains(&name.as_str()) {
            let mistake = Mistake::new(format!("ACLs have no field '{name}'"));
            return Err(mistake.with_choices(name, &ACL_KEYS));
        }
        let sides = [field.before, field.after].map(|side| side.filter(|it| !it.is_null()));
        if source == Source::Person && matches!(sides, [Some(old), Some(new)] if old != new) {
            return Err(Mistake::new(format!("the {name} of an ACL cannot change"))
                .with_help("plan to remove one ACL, and to add another"));
        }
        if let Some(value) = field.after.or(field.before).filter(|value| !value.is_null())
            && parts.insert(name.clone(), value.clone()).is_some_and(|first| first != *value)
        {
            return Err(Mistake::new(format!("this ACL has two different values for {name}"))
                .with_help(r#"correct it both at the top and in "fields""#));
        }
    }

    let target = match uuid {
        Some(id) if parts.is_empty() => Target::Other(Id::Acl(id)),
        _ => Target::parse_acl(&parts)?,
    };
    let has_only_old_values = !written.is_empty() && written.iter().all(|it| it.after.is_none());
    let implied = if has_only_old_values { Action::Removed } else { Action::Added };
    Ok(ExpectedChange::new(target, action.or(Some(implied)), source, place))
}

/// A diff that was taken during a move has the old and the new replicas. Only the new ones count.
fn aim_at_end_of_move(change: &mut ExpectedChange) {
    let leaving = match change.field("removingReplicas").and_then(|it| it.after.as_ref()) {
        Some(Value::List(brokers)) => brokers.clone(),
        _ => Vec::new(),
    };
    let Some(replicas) = change.fields.iter_mut().find(|field| field.name == "replicas") else {
        return;
    };
    if let Some(Value::List(brokers)) = &mut replicas.after {
        brokers.retain(|broker| !leaving.contains(broker));
    }
    change.fields.retain(|field| !matches!(&*field.name, "addingReplicas" | "removingReplicas"));
}
