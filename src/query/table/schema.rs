//! The columns that a query can name.

use crate::model::{Field, Kind, UnknownField, find_field};
use itertools::Either;

/// The columns of some rows.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Schema {
    /// The objects of a state.
    Objects(Kind),
    /// Rows that give their own values, such as events.
    Rows {
        /// What they are called: `events`.
        plural: &'static str,
        columns: &'static [Field],
    },
}

impl Schema {
    pub(crate) fn plural(self) -> &'static str {
        match self {
            Self::Objects(kind) => kind.plural(),
            Self::Rows { plural, .. } => plural,
        }
    }

    pub(crate) fn fields(self) -> impl Iterator<Item = &'static Field> + Clone {
        match self {
            Self::Objects(kind) => Either::Left(kind.fields()),
            Self::Rows { columns, .. } => Either::Right(columns.iter()),
        }
    }

    /// Whether its column `name` has the keys of configs or quotas, or the names of features.
    pub(super) fn has_keys(self) -> bool {
        use Kind::{Config, ConfigDifference, EffectiveConfig, Feature, Quota, StaticConfig};
        matches!(
            self,
            Self::Rows { .. }
                | Self::Objects(
                    Config | StaticConfig | EffectiveConfig | ConfigDifference | Quota | Feature
                )
        )
    }

    /// Looks up a column, ignoring case, hyphens and underscores.
    pub(crate) fn field(self, name: &str) -> Result<&'static Field, UnknownField> {
        match self {
            Self::Objects(kind) => kind.field(name),
            Self::Rows { plural, columns } => find_field(columns.iter(), name, plural),
        }
    }
}
