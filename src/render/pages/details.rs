//! The fields of a node of the tree, for what has no page in [`crate::render::subject`].

use crate::base::text::HumanTime;
use crate::diff::format_setting_value;
use crate::model::nodes::EventTime;
use crate::model::{DerivedState, Field, FieldType, Fields, Id, Lifetime, NamedValue, Value};
use crate::query::tree::{Node, Tree};
use crate::render::{Page, Row};

/// Lists the fields of a node, without a title. `verbose` adds those that are empty, derived or
/// about the record's position. Its lifetime needs `DerivedState::with_full_replay`.
pub(crate) fn fields_page<'a>(
    tree: &Tree<'a>,
    node: &Node,
    derived: &DerivedState<'a>,
    verbose: bool,
) -> Page {
    let fields = tree.fields(node, derived);
    let Some(object) = tree.object(node) else {
        let row =
            |NamedValue { name, value }| Row::new(&*name, format_setting_value(&name, &value));
        return Vec::from_iter(fields.into_iter().map(row)).into();
    };
    let has_definitions = !matches!(object.id(), Id::SideFile(_));
    let is_shown = |NamedValue { name, value }: &NamedValue| {
        let field = object.id().kind().fields().find(|field| has_definitions && field.name == name);
        // These follow below, with their offsets.
        let is_lifetime = ["created", "changed", "createdBefore"].contains(&&**name);
        field.is_none_or(|field| !is_lifetime && (verbose || is_shown_by_default(field, value)))
    };
    let shown: Fields =
        fields.into_iter().filter(is_shown).map(|field| humanize(field, object.id())).collect();
    let mut rows: Vec<Row> =
        shown.labeled_lines().into_iter().map(|(label, text)| Row::new(label, text)).collect();
    if let Some(Lifetime { created, changed }) = derived.lifetime(&object) {
        let row = |label, time| {
            if derived.is_first_kept_record(object.id(), time) {
                return Row::new("set by", describe_time(EventTime { is_exact: true, ..time }));
            }
            Row::new(label, describe_time(time))
        };
        rows.push(row("created", created));
        if changed != created {
            rows.push(row("changed", changed));
        }
    }
    rows.into()
}

/// Whether a field is shown by default.
fn is_shown_by_default(field: &Field, value: &Value) -> bool {
    match (field.name, value) {
        // An empty value matters for these.
        ("leader" | "value", _) => true,
        (name, _) if name.starts_with("origin") || name == "afterSnapshot" => false,
        (_, Value::Bool(false) | Value::Count(0)) => false,
        (_, Value::AtLeast(_)) => true,
        (_, value) if value.is_empty() => false,
        (_, Value::Bool(true)) => true,
        ("features", _) => false,
        _ => {
            field.is_default_column
                || field.value_type == FieldType::Time
                || !(field.is_derived() || field.is_volatile)
        }
    }
}

/// Spells out times and units, and gives each step in the life of a controller its own line.
fn humanize(NamedValue { name, value }: NamedValue, id: &Id) -> NamedValue {
    let value = match (value, id) {
        (Value::Time(time), _) if time.0 >= 0 => Value::Text(HumanTime(time).to_string()),
        (Value::TimeAtOrBefore(time, Some(after)), _) if time.0 >= 0 => {
            Value::Text(format!("between {} and {}", HumanTime(after), HumanTime(time)))
        }
        (Value::TimeAtOrBefore(time, None), _) if time.0 >= 0 => {
            Value::Text(format!("before {}", HumanTime(time)))
        }
        (Value::List(steps), _) if name == "life" => Value::Fields(
            (1..)
                .zip(steps)
                .map(|(n, value)| NamedValue { name: format!("{n}.").into(), value })
                .collect(),
        ),
        (value, Id::Config(_, key) | Id::StaticConfig(_, key) | Id::Quota(_, key))
            if name == "value" =>
        {
            Value::Text(format_setting_value(key, &value))
        }
        (value, _) => value,
    };
    NamedValue { name, value }
}

fn describe_time(since: EventTime) -> String {
    if since.is_exact {
        format!("{} (offset {})", HumanTime(since.time), since.offset)
    } else {
        since.to_string()
    }
}
