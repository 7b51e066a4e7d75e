//! Finds unknown tagged fields at any depth in a record.

use crate::record::Field;
use crate::record::dynamic::{Struct, Value};
use std::fmt;

/// The path of a struct within a record, such as `endPoints[1]`; empty for the record itself. Formatted lazily, since
/// few structs have unknown tags.
pub(crate) struct Within<'a> {
    above: Option<&'a Within<'a>>,
    name: &'a str,
    index: Option<usize>,
}

impl Within<'_> {
    pub(crate) fn is_record(&self) -> bool {
        self.above.is_none()
    }
}

impl fmt::Display for Within<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(above) = self.above else {
            return Ok(());
        };
        above.fmt(f)?;
        let joint = if above.is_record() { "" } else { "." };
        write!(f, "{joint}{}", self.name)?;
        match self.index {
            Some(index) => write!(f, "[{index}]"),
            None => Ok(()),
        }
    }
}

/// Calls `visit` with the enclosing path, tag and bytes of each unknown tagged field.
pub(crate) fn each<'a>(data: &Struct<'a>, visit: &mut dyn FnMut(&Within<'_>, u32, &'a [u8])) {
    let record = Within { above: None, name: "", index: None };
    within(&record, data, visit);
}

fn within<'a>(place: &Within<'_>, data: &Struct<'a>, visit: &mut dyn FnMut(&Within<'_>, u32, &'a [u8])) {
    let has_structs = data.layout().fields.iter().any(|field| field.kind.has_structs());
    for view in has_structs.then(|| data.fields()).into_iter().flatten() {
        let below = |index| Within { above: Some(place), name: &view.field.json_name, index };
        match view.value {
            Field::Present(Value::Struct(inner)) => within(&below(None), &inner, visit),
            Field::Present(Value::Array(list)) => {
                for (n, (item, _)) in list.iter().enumerate() {
                    // Only structs can have tagged fields.
                    let Value::Struct(inner) = item else { break };
                    within(&below(Some(n)), &inner, visit);
                }
            }
            _ => {}
        }
    }
    data.unknown_tags(&mut |tag, span| visit(place, tag, data.bytes(span)));
}
