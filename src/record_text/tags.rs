//! Tagged fields that no schema knows, wherever in a record they are.

use crate::record::Field;
use crate::record::dynamic::{Struct, Value};
use std::fmt;

/// Where a struct is in a record: nothing for the record itself, else as `endPoints[1]`. It is put
/// into words only for the few that have something to tell.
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

/// Reports each one: the struct that it is in, its tag, its bytes.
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
                    // Only lists of structs can hold any.
                    let Value::Struct(inner) = item else { break };
                    within(&below(Some(n)), &inner, visit);
                }
            }
            _ => {}
        }
    }
    data.unknown_tags(&mut |tag, span| visit(place, tag, data.bytes(span)));
}
