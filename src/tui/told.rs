//! A changed object, formatted as one line or field by field.

use crate::diff::{Action, Difference, Risk, differences_by};
use crate::image::{Change, METADATA_VERSION, State};
use crate::kafka::levels::LevelText;
use crate::model::{FieldChange, Fields, Id, Value, origin_fields};
use crate::source::RecordRef;
use crate::text::escape;
use crate::tree::Secrets;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub(super) struct Told {
    pub(super) action: Action,
    /// `partition orders-3`, escaped.
    pub(super) name: String,
    /// Its path in the tree, raw.
    pub(super) path: String,
    fields: Vec<FieldChange>,
    is_level: bool,
    pub(super) risks: Vec<Risk>,
    /// The records that it was set by, before and after.
    records: [Option<RecordRef>; 2],
}

/// As diff(1) marks lines.
pub(super) fn glyph(action: Action) -> &'static str {
    match action {
        Action::Added => "+",
        Action::Removed => "-",
        Action::Changed => "~",
        Action::Recreated => "!",
        Action::Renumbered => "=",
    }
}

fn words(action: Action) -> &'static str {
    match action {
        Action::Added => "created",
        Action::Removed => "removed",
        Action::Changed => "changed",
        Action::Recreated => "deleted and created again",
        Action::Renumbered => "unchanged except for its id",
    }
}

/// The first `most` changes made by the records of a step.
pub(super) fn steps(state: &State, changes: &[(RecordRef, Change)], most: usize) -> Vec<Told> {
    let mut all = Vec::new();
    for (_, change) in changes {
        if all.len() >= most {
            break;
        }
        differences_by(change, state, &mut |difference| all.push(Told::of(difference, Vec::new())));
    }
    all.truncate(most);
    all
}

impl Told {
    pub(super) fn of(difference: Difference, risks: Vec<Risk>) -> Self {
        Self {
            action: difference.action,
            name: escape(&difference.words()).into_owned(),
            path: difference.path(),
            is_level: matches!(&difference.id, Id::Feature(name) if **name == *METADATA_VERSION),
            fields: difference.fields,
            risks,
            records: [difference.before, difference.after],
        }
    }

    /// What happened to it on one line, escaped: the fields that matter first.
    pub(super) fn words(&self, secrets: Secrets) -> String {
        // The name is already in front.
        let all = || self.fields.iter().filter(|field| !field.is_nothing() && field.name != "name");
        let is_acl = self.path.starts_with("/image/acls/");
        let told: Vec<&FieldChange> = match (self.action, all().any(|field| !field.volatile)) {
            // An ACL's id does not say what was removed.
            (Action::Removed, _) if !is_acl => Vec::new(),
            (_, true) => all().filter(|field| !field.volatile).collect(),
            (_, false) => all().collect(),
        };
        let fields: Vec<String> =
            told.iter().map(|field| format!("{} {}", field.name, self.value(field, secrets))).collect();
        match (fields.is_empty(), self.action) {
            (true, action) => words(action).to_owned(),
            (false, Action::Removed) => escape(&format!("removed: {}", fields.join(", "))).into_owned(),
            (false, _) => escape(&fields.join(", ")).into_owned(),
        }
    }

    /// `1 → 2`, raw.
    fn value(&self, field: &FieldChange, secrets: Secrets) -> String {
        let text = |value: &Value| match value {
            Value::Text(text) if text.is_empty() => "\"\"".to_owned(),
            Value::Int(level) if self.is_level => LevelText(i16::try_from(*level).unwrap_or(i16::MAX)).to_string(),
            value => text(value, secrets),
        };
        match (&field.before, &field.after) {
            (Some(before), None) if self.action == Action::Removed => text(before),
            _ => sides(field, text),
        }
    }

    /// The record that set it last.
    pub(super) fn record(&self) -> Option<RecordRef> {
        self.records[1]
    }

    /// All fields, with the source record on each side.
    pub(super) fn facts(&self, before: Option<&State>, after: &State, secrets: Secrets) -> Fields {
        let mut facts = Fields::new().with("what", words(self.action));
        for risk in &self.risks {
            let danger = risk.code.danger().name();
            facts.add(format!("{danger} risk"), risk.reason.clone());
        }
        let mut fields = Fields::new();
        for field in self.fields.iter().filter(|field| !field.is_nothing()) {
            fields.add(field.name.clone(), self.value(field, secrets));
        }
        if !fields.is_empty() {
            facts.add("fields", fields);
        }
        let [old, new] = self.records;
        let sides = [("setBefore", before, old), ("setBy", Some(after), new)];
        for (name, state, record) in sides {
            let Some((state, record)) = state.zip(record) else {
                continue;
            };
            if let Some(origin) = origin_fields(state.image(), record) {
                facts.add(name, origin);
            }
        }
        facts
    }
}

/// `1 → 2`: a field on both sides, its values as `text` has them.
pub(super) fn sides(field: &FieldChange, text: impl Fn(&Value) -> String) -> String {
    match (&field.before, &field.after) {
        (Some(before), Some(after)) => {
            let (before, after) = (text(before), text(after));
            // Two secrets read alike and differ.
            let note = if before == after { " (another)" } else { "" };
            format!("{before} → {after}{note}")
        }
        (Some(before), None) => format!("{} → gone", text(before)),
        (None, Some(after)) => text(after),
        (None, None) => String::new(),
    }
}

/// A value among others on a line, raw.
pub(super) fn text(value: &Value, secrets: Secrets) -> String {
    match value {
        Value::List(all) if !all.is_empty() => {
            all.iter().map(|value| text(value, secrets)).collect::<Vec<_>>().join(",")
        }
        value if secrets == Secrets::Revealed => value.clone().revealed().inline(),
        value => value.inline(),
    }
}

/// Details of something that is not a tree node.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct About {
    /// Where it is found, raw.
    pub(super) path: String,
    /// The record that made it so, one of the state on the screen.
    pub(super) record: Option<RecordRef>,
    pub(super) facts: Fields,
}

/// Shared, because views are asked for it after every key.
pub(super) type SharedAbout = Arc<About>;
