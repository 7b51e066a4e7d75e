//! A state as sorted lines, one fact each, for version control.

use super::matching::is_unset;
use super::routine::is_unordered;
use super::selection::compared_kinds;
use super::{Action, Difference, Selection};
use crate::base::sort::{sort_by_key, sorted_by_key};
use crate::base::text::escape;
use crate::image::Image;
use crate::model::{
    FieldChange, Id, Kind, Object, RecordSubject, Value, ValueFormat, ValueWriter, WriteValue as _,
    diff_fields, find_data_in_image, ids_in_image,
};
use itertools::Itertools as _;
use rayon::prelude::*;

/// Passes the selected facts of `image` to `write`, some complete lines at a time, sorted by their
/// bytes.
///
/// A line is `OBJECT FIELD=VALUE`, or only `OBJECT` if none of its selected fields has a value.
/// Since ACLs are compared by content, an ACL is one line with all its fields. Two images give the
/// same lines exactly when [`diff`](super::diff) with this selection finds no difference in what
/// they show: not in masked secrets, the id of an unselected topic, or the order of an ISR or an
/// ELR. Those are sorted, unless the selection is exact, so that a restart changes no line.
/// Under `settings`, a new node has lines although it is no difference, and its host is `*`.
///
/// # Errors
/// Stops at the first error from `write` and returns it.
pub fn write_state_lines<E>(
    image: &Image,
    selection: &Selection,
    reveal: bool,
    write: &mut dyn FnMut(&str) -> Result<(), E>,
) -> Result<(), E> {
    const OBJECTS_PER_ROUND: usize = 1 << 12;
    let kinds =
        sorted_by_key(compared_kinds().filter(|kind| selection.can_select(*kind)), |kind| {
            kind.name()
        });
    for kind in kinds {
        // Labels have no spaces or control characters, so their order is that of their lines.
        let mut objects: Vec<(Box<str>, Id)> = ids_in_image(image, kind)
            .into_par_iter()
            .with_min_len(super::matching::MIN_ITEMS_PER_TASK)
            .map(|id| (object_label(image, &id).into(), id))
            .collect();
        objects.par_sort_unstable();
        let mut runs = objects.chunk_by(|(a, _), (b, _)| a == b).peekable();
        while runs.peek().is_some() {
            let round: Vec<_> = runs.by_ref().take(OBJECTS_PER_ROUND).collect();
            let text = round.into_par_iter().map(|run| {
                let objects = run
                    .iter()
                    .filter_map(|(label, id)| object_lines(image, label, id, selection, reveal));
                objects.flatten().sorted_unstable().map(|line| line + "\n").collect::<String>()
            });
            write(&text.collect::<String>())?;
        }
    }
    Ok(())
}

fn object_label(image: &Image, id: &Id) -> String {
    let label = match (id, find_data_in_image(image, id)) {
        (Id::Acl(_), Some(part)) => {
            let acl = Object::new(image.log(), id.clone(), part);
            let text = |field| {
                acl.get(field).as_ref().and_then(Value::as_text).unwrap_or_default().to_owned()
            };
            format!("acl:{}:{}", text("resourceType").to_lowercase(), text("resourceName"))
        }
        _ => id.selector_text(id.topic_name_unless_taken(image)),
    };
    escape(&label).replace(' ', "\\x20")
}

fn object_lines(
    image: &Image,
    label: &str,
    id: &Id,
    selection: &Selection,
    reveal: bool,
) -> Option<Vec<String>> {
    let part = find_data_in_image(image, id).filter(|part| !is_unset(id, Some(*part)))?;
    let object = Object::new(image.log(), id.clone(), part);
    let fields = || diff_fields(id.kind(), None, Some(&object));
    // A node is a setting only when it goes, so the facts are those that a removal would take away.
    let removal = Difference {
        id: id.clone(),
        former_id: None,
        topic_name: None,
        action: Action::Removed,
        before_record: None,
        after_record: None,
        fields: fields(),
    };
    let mut selected = selection.narrow(removal, &object, None)?.fields;
    for field in &mut selected {
        if let Some(Value::Endpoint(host, ..)) = &mut field.after
            && !selection
                .parts_of(&RecordSubject::of(id.clone()), Action::Changed)
                .has_host(&field.name)
        {
            "*".clone_into(host);
        }
    }
    if id.kind() == Kind::Partition && !selection.is_exact() {
        for field in selected.iter_mut().filter(|field| is_unordered(&field.name)) {
            if let Some(Value::List(brokers)) = &mut field.after {
                sort_by_key(brokers, Value::as_i64);
            }
        }
    }

    let fact = |field: &FieldChange| {
        // The lists of a partition are never null, and most are empty.
        let is_unset = |value: &&Value| {
            **value == Value::Null || (id.kind() == Kind::Partition && value.is_empty())
        };
        let value = field.after.as_ref().filter(|value| !is_unset(value))?;
        let mut fact = format!(" {}=", escape(&field.name));
        value.put(&mut ValueWriter::new(&mut fact, ValueFormat::MachineReadable, reveal));
        Some(fact)
    };
    let mut facts: Vec<String> = if id.kind() == Kind::Acl {
        vec![
            fields()
                .iter()
                .filter(|field| !field.name.starts_with("resource"))
                .filter_map(fact)
                .collect(),
        ]
    } else {
        let is_name_in_label =
            id.kind() == Kind::Topic && id.topic_name_unless_taken(image).is_some();
        selected
            .iter()
            .filter(|field| !is_name_in_label || field.name != "name")
            .filter_map(fact)
            .collect()
    };
    if facts.is_empty() {
        facts.push(String::new());
    }
    Some(facts.iter().map(|fact| format!("{label}{fact}")).collect())
}
