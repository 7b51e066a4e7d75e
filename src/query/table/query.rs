//! A query: its conditions, order, columns and totals, checked against a schema.

use super::filter::{Filter, FilterError, Match, Surroundings};
use super::row::Row;
use super::schema::Schema;
use super::totals::{Function, Grouping};
use crate::base::text::{join_and, similar_names};
use crate::model::{Field, FieldType};
use itertools::Itertools as _;

/// The options of a query as they were typed.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct QueryText<'a> {
    pub filters: &'a [String],
    /// `-NAME` sorts in descending order.
    pub sort: &'a [String],
    pub columns: &'a [String],
    pub count_by: &'a [String],
    pub sum: &'a [String],
    pub min: &'a [String],
    pub max: &'a [String],
    pub limit: Option<usize>,
}

/// Why a query is invalid. Its texts are unescaped.
#[derive(Debug, thiserror::Error)]
pub(crate) enum QueryError {
    #[error("--where: {0}")]
    Condition(#[from] FilterError),
    #[error("{option}: {message}")]
    Column { option: &'static str, message: String, hint: String },
}

/// A valid query.
#[derive(Debug)]
pub(crate) struct Query {
    pub schema: Schema,
    /// A row has to pass all of them.
    pub filters: Vec<Filter>,
    /// The columns that the rows are sorted by, each with whether it descends.
    pub sort: Vec<(&'static Field, bool)>,
    /// Empty if none were chosen.
    pub columns: Vec<&'static Field>,
    /// Set if the answer has totals instead of rows.
    pub grouping: Option<Grouping>,
    pub limit: Option<usize>,
}

impl Query {
    pub(crate) fn parse(
        text: &QueryText<'_>,
        schema: Schema,
        surroundings: &Surroundings<'_>,
    ) -> Result<Self, QueryError> {
        let mut query = Self {
            schema,
            filters: Filter::parse_all(text.filters, schema, surroundings)?,
            sort: Vec::new(),
            columns: find_columns("--columns", text.columns, schema)?,
            grouping: parse_grouping(text, schema)?,
            limit: text.limit,
        };

        for name in text.sort {
            let name = name.trim();
            let is_descending = name.starts_with('-');
            let name = name.trim_prefix('-');
            match &mut query.grouping {
                Some(grouping) => {
                    let column = find_total(name, grouping, schema)?;
                    grouping.sort.push((column, is_descending));
                }
                None => query.sort.push((find_column("--sort", name, schema)?, is_descending)),
            }
        }
        Ok(query)
    }

    pub(crate) fn decide(&self, row: &impl Row) -> Match {
        Filter::test_all(&self.filters, row)
    }

    /// Whether the answer has other columns than the rows usually do.
    pub(crate) fn needs_table(&self) -> bool {
        !self.columns.is_empty() || self.grouping.is_some()
    }

    /// The chosen columns. Without any, people get the default columns and programs get all.
    pub(crate) fn shown_columns(&self, is_for_people: bool) -> Vec<&'static Field> {
        if !self.columns.is_empty() {
            return self.columns.clone();
        }
        // The rows of a history have few default columns, and an order that nothing shows is puzzling.
        let explains_order = |field: &Field| {
            matches!(self.schema, Schema::Rows { .. })
                && self.sort.iter().any(|(key, _)| key.name == field.name)
        };
        let fields = self.schema.fields();
        fields.filter(|it| it.is_default_column || !is_for_people || explains_order(it)).collect()
    }

    /// The columns that are counted by or added up.
    pub(crate) fn total_columns(&self) -> Vec<&'static Field> {
        self.grouping.iter().flat_map(Grouping::fields).collect()
    }

    /// Whether a condition or the order depends on a column.
    pub(crate) fn selects_by(&self, column: &Field) -> bool {
        self.filters.iter().any(|filter| filter.uses(column))
            || self.sort.iter().any(|(key, _)| key.name == column.name)
    }

    /// Whether any option names a column.
    pub(crate) fn names(&self, column: &Field) -> bool {
        let mut printed = self.columns.iter().copied().chain(self.total_columns());
        self.selects_by(column) || printed.any(|it| it.name == column.name)
    }
}

fn parse_grouping(text: &QueryText<'_>, schema: Schema) -> Result<Option<Grouping>, QueryError> {
    let keys = find_columns("--count-by", text.count_by, schema)?;
    check_lists(&keys)?;
    let mut totals = Vec::new();
    for (function, names) in
        [(Function::Sum, text.sum), (Function::Min, text.min), (Function::Max, text.max)]
    {
        for column in find_columns(function.option(), names, schema)? {
            check_total(function, column, schema)?;
            totals.push((function, column));
        }
    }
    Ok((!keys.is_empty() || !totals.is_empty()).then(|| Grouping::new(keys, totals)))
}

/// Two lists would pair each element with each, such as a topic with the partitions of another.
/// Only lists of nodes are short, and have pairs that mean something: `added,removed`.
fn check_lists(keys: &[&Field]) -> Result<(), QueryError> {
    let lists = Vec::from_iter(keys.iter().filter(|key| is_list(key)));
    let has_only_nodes = lists.iter().all(|list| list.value_type == FieldType::Numbers);
    if lists.len() < 2 || has_only_nodes {
        return Ok(());
    }

    let names = join_and(lists.iter().map(|list| list.name));
    Err(QueryError::Column {
        option: "--count-by",
        message: format!("{names} are lists, whose elements do not belong together"),
        hint: "count by one of them at a time".to_owned(),
    })
}

fn is_list(column: &Field) -> bool {
    column.value_type == FieldType::Fields || column.value_type.element_type().is_some()
}

fn check_total(function: Function, column: &Field, schema: Schema) -> Result<(), QueryError> {
    let applies_to = |column: &Field| match function {
        Function::Sum => column.value_type.is_numeric(),
        Function::Min | Function::Max => !is_list(column),
    };
    if applies_to(column) {
        return Ok(());
    }

    let name = column.name;
    let message = match function {
        Function::Sum => format!("{name} is not a number"),
        Function::Min | Function::Max => format!("{name} is a list, which has no order"),
    };
    let hint =
        format!("to count the {} for each of its values, use --count-by {name}", schema.plural());
    Err(QueryError::Column { option: function.option(), message, hint })
}

/// A column that is named twice is taken once, since JSON cannot repeat a key.
fn find_columns(
    option: &'static str,
    names: &[String],
    schema: Schema,
) -> Result<Vec<&'static Field>, QueryError> {
    let columns = names.iter().map(|name| find_column(option, name.trim(), schema));
    let columns: Vec<&Field> = columns.collect::<Result<_, _>>()?;
    Ok(columns.into_iter().unique_by(|column| column.name).collect())
}

fn find_column(
    option: &'static str,
    name: &str,
    schema: Schema,
) -> Result<&'static Field, QueryError> {
    schema.field(name).map_err(|missing| {
        let hint = match (missing.nearest, schema) {
            (Some(nearest), _) => format!("did you mean {nearest}?"),
            (None, Schema::Objects(kind)) => {
                format!("`kraftlens list {} --help` shows the columns", kind.plural())
            }
            (None, Schema::Rows { columns, .. }) => {
                format!("they have {}", columns.iter().map(|column| column.name).format(", "))
            }
        };
        QueryError::Column { option, message: missing.to_string(), hint }
    })
}

/// The index of a column of the totals.
fn find_total(name: &str, grouping: &Grouping, schema: Schema) -> Result<usize, QueryError> {
    let wanted = schema.field(name).map_or(name, |field| field.name);
    let names = Vec::from_iter(grouping.columns().iter().map(|column| column.name.as_str()));
    if let Some(index) = names.iter().position(|name| name.eq_ignore_ascii_case(wanted)) {
        return Ok(index);
    }

    let hint = match similar_names(wanted, names.iter().copied()).first() {
        Some(nearest) => format!("did you mean {nearest}?"),
        None => {
            format!("they have {}; --count-by, --sum, --min and --max add more", join_and(names))
        }
    };
    let message = format!("the totals have no column {name}");
    Err(QueryError::Column { option: "--sort", message, hint })
}
