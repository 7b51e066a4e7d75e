//! A changed object, formatted as one line or field by field.

use crate::diff::{Action, Difference, Risk, differences_by};
use crate::image::{Change, State};
use crate::model::{FieldChange, Fields, Id, origin_fields};
use crate::page::{action_words, field_rows};
use crate::source::RecordRef;
use crate::text::escape;
use crate::tree::Secrets;

#[derive(Clone, Debug)]
pub(super) struct ChangedObject {
    pub(super) action: Action,
    /// `partition orders-3`, escaped.
    pub(super) name: String,
    /// Its path in the tree, raw.
    pub(super) path: String,
    fields: Vec<FieldChange>,
    id: Id,
    pub(super) risks: Vec<Risk>,
    /// The records that it was set by, before and after.
    records: [Option<RecordRef>; 2],
}

/// The first `most` changes made by the records of a step.
pub(super) fn steps(state: &State, changes: &[(RecordRef, Change)], most: usize) -> Vec<ChangedObject> {
    let mut all = Vec::new();
    for (_, change) in changes {
        if all.len() >= most {
            break;
        }
        differences_by(change, state, &mut |difference| all.push(ChangedObject::of(difference, Vec::new())));
    }
    all.truncate(most);
    all
}

impl ChangedObject {
    pub(super) fn of(difference: Difference, risks: Vec<Risk>) -> Self {
        Self {
            action: difference.action,
            name: escape(&difference.words()).into_owned(),
            path: difference.path(),
            id: difference.id,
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
        let listed: Vec<&FieldChange> = match (self.action, all().any(|field| !field.volatile)) {
            // An ACL's id does not say what was removed.
            (Action::Removed, _) if !is_acl => Vec::new(),
            (_, true) => all().filter(|field| !field.volatile).collect(),
            (_, false) => all().collect(),
        };
        let rows = field_rows(Some(&self.id), listed, secrets == Secrets::Revealed);
        let fields: Vec<String> = rows.iter().map(|row| format!("{} {}", row.label, row.words)).collect();
        match fields.is_empty() {
            true => action_words(self.action).to_owned(),
            false => escape(&fields.join(", ")).into_owned(),
        }
    }

    /// The record that set it last.
    pub(super) fn record(&self) -> Option<RecordRef> {
        self.records[1]
    }

    /// All fields, with the source record on each side.
    pub(super) fn facts(&self, before: Option<&State>, after: &State, secrets: Secrets) -> Fields {
        let mut facts = Fields::new().with("what", action_words(self.action));
        for risk in &self.risks {
            let danger = risk.code.danger().name();
            facts.add(format!("{danger} risk"), risk.reason.clone());
        }
        let mut fields = Fields::new();
        for row in field_rows(Some(&self.id), &self.fields, secrets == Secrets::Revealed) {
            fields.add(row.label, row.words);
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
