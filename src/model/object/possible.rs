//! What a field may really be if the files give only a bound or a guess, even in the latest state.

use crate::base::ids::Timestamp;
use crate::model::{DerivedState, Field, FieldType, Object, Value};

/// The values that the files do not rule out.
#[derive(Clone, Debug)]
pub(crate) enum PossibleValues {
    Any,
    /// The lowest and the highest, both inclusive.
    Between(Value, Value),
    OneOf(Vec<Value>),
}

/// Returns `None` if the value of the field is exact.
pub(in crate::model) type Estimator =
    for<'a> fn(&Field, &Object<'a>, &DerivedState<'a>) -> Option<PossibleValues>;

impl Field {
    /// Whether [`Self::possible_values`] can have a result.
    pub(crate) fn may_be_inexact(&self) -> bool {
        self.estimator.is_some() || self.value_type == FieldType::Time
    }

    /// `None` if the value is exact.
    pub(crate) fn possible_values<'a>(
        &self,
        object: &Object<'a>,
        derived: &DerivedState<'a>,
    ) -> Option<PossibleValues> {
        if self.value_type != FieldType::Time {
            return self.estimator?(self, object, derived);
        }

        let (earliest, latest) = match self.value(object, Some(derived)) {
            Value::TimeAtOrBefore(latest, Some(earliest)) => (earliest, latest),
            Value::TimeAtOrBefore(latest, None) | Value::SetAt(latest) => (Timestamp(0), latest),
            _ => return None,
        };
        // A snapshot may have no time.
        if latest < earliest {
            return Some(PossibleValues::Any);
        }
        Some(PossibleValues::Between(Value::Time(earliest), Value::Time(latest)))
    }
}
