//! Finds unknown tagged fields at any depth in a record.

use super::{Struct, Value};
use crate::record::Field;
use std::fmt;

/// The path of a struct within a record, such as `endPoints[1]`; empty for the record itself.
/// Formatted lazily, since few structs have unknown tags.
pub(crate) struct StructPath<'a> {
    parent: Option<&'a StructPath<'a>>,
    name: &'a str,
    index: Option<usize>,
}

impl StructPath<'_> {
    pub(crate) fn is_root(&self) -> bool {
        self.parent.is_none()
    }
}

impl fmt::Display for StructPath<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(parent) = self.parent else {
            return Ok(());
        };
        parent.fmt(f)?;
        let separator = if parent.is_root() { "" } else { "." };
        write!(f, "{separator}{}", self.name)?;
        self.index.map_or(Ok(()), |index| write!(f, "[{index}]"))
    }
}

/// Calls `visit` with the enclosing path, tag and bytes of each unknown tagged field.
pub(crate) fn for_each_unknown_tag<'a>(
    data: &Struct<'a>,
    visit: &mut dyn FnMut(&StructPath<'_>, u32, &'a [u8]),
) {
    let record = StructPath { parent: None, name: "", index: None };
    visit_struct(&record, data, visit);
}

fn visit_struct<'a>(
    path: &StructPath<'_>,
    data: &Struct<'a>,
    visit: &mut dyn FnMut(&StructPath<'_>, u32, &'a [u8]),
) {
    let has_structs = data.layout().fields.iter().any(|field| field.kind.has_structs());
    if has_structs {
        visit_nested_structs(path, data, visit);
    }
    data.for_each_unknown_tag(&mut |tag, span| visit(path, tag, data.bytes(span)));
}

fn visit_nested_structs<'a>(
    path: &StructPath<'_>,
    data: &Struct<'a>,
    visit: &mut dyn FnMut(&StructPath<'_>, u32, &'a [u8]),
) {
    for view in data.fields() {
        let child_path =
            |index| StructPath { parent: Some(path), name: &view.field.json_name, index };
        match view.value {
            Field::Present(Value::Struct(inner)) => visit_struct(&child_path(None), &inner, visit),
            Field::Present(Value::Array(list)) => {
                for (n, (item, _)) in list.iter().enumerate() {
                    // Only structs can have tagged fields.
                    let Value::Struct(inner) = item else { break };
                    visit_struct(&child_path(Some(n)), &inner, visit);
                }
            }
            _ => {}
        }
    }
}
