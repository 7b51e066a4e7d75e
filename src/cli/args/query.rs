//! The query options that `list`, `history` and `diff` share.

use crate::base::ids::Timestamp;
use crate::base::text::Escaped;
use crate::cli::exit_status::Failure;
use crate::diagnosis::rule_runner::code_names;
use crate::query::table::{Clock, Query, QueryError, QueryText, Schema, Surroundings};
use crate::render::wrap_text;
use clap::Args;
use itertools::Itertools as _;
use std::cell::OnceCell;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct QueryArgs {
    /// Only rows that match this condition (repeatable)
    #[arg(long = "where", value_name = "TEST")]
    pub(crate) filters: Vec<String>,

    /// Sort by these columns; -COLUMN sorts descending
    #[arg(long, value_name = "COLUMN,...", value_delimiter = ',', allow_hyphen_values = true)]
    sort: Vec<String>,

    /// Print these columns
    #[arg(
        long,
        value_name = "COLUMN,...",
        value_delimiter = ',',
        conflicts_with_all = ["count_by", "sum", "min", "max"]
    )]
    columns: Vec<String>,

    /// Print at most this many rows
    #[arg(short = 'n', long, value_name = "N")]
    pub(crate) limit: Option<usize>,

    /// Count the rows for each value of these columns
    #[arg(long, value_name = "COLUMN,...", value_delimiter = ',')]
    count_by: Vec<String>,

    /// Add up these columns, over all rows or for each group of --count-by
    #[arg(long, value_name = "COLUMN,...", value_delimiter = ',')]
    sum: Vec<String>,

    /// Print the lowest value of these columns
    #[arg(long, value_name = "COLUMN,...", value_delimiter = ',')]
    min: Vec<String>,

    /// Print the highest value of these columns
    #[arg(long, value_name = "COLUMN,...", value_delimiter = ',')]
    max: Vec<String>,
}

impl QueryArgs {
    /// `read_last_record_time` is called only if a condition has a relative time.
    pub(crate) fn parse(
        &self,
        schema: Schema,
        read_last_record_time: impl Fn() -> Result<Option<Timestamp>, Failure>,
    ) -> Result<Query, Failure> {
        let Self { filters, sort, columns, limit, count_by, sum, min, max } = self;
        let text = QueryText { filters, sort, columns, count_by, sum, min, max, limit: *limit };

        let time = OnceCell::new();
        let clock =
            Clock::LastRecord(&|| *time.get_or_init(&read_last_record_time).as_ref().ok()?);
        let query = Query::parse(&text, schema, &Surroundings { clock, problem_codes: code_names });
        match time.into_inner() {
            Some(Err(failure)) => Err(failure),
            _ => Ok(query?),
        }
    }

    /// Whether any of these options was given.
    pub(crate) fn is_used(&self) -> bool {
        self.names_columns() || self.limit.is_some()
    }

    /// Whether any option but `-n` was given.
    pub(crate) fn names_columns(&self) -> bool {
        !self.filters.is_empty() || !self.columns.is_empty() || self.needs_all_rows()
    }

    /// Whether it sorts or has totals, so that nothing can be printed before the last row.
    pub(crate) fn needs_all_rows(&self) -> bool {
        [&self.sort, &self.count_by, &self.sum, &self.min, &self.max]
            .iter()
            .any(|it| !it.is_empty())
    }

    /// Whether the output may be anything but all matching rows in their usual order.
    pub(crate) fn reorders_or_totals(&self) -> bool {
        self.needs_all_rows() || self.limit.is_some()
    }
}

impl From<QueryError> for Failure {
    fn from(error: QueryError) -> Self {
        let message = Escaped(&error.to_string()).to_string();
        match error {
            QueryError::Condition(error) => {
                let (text, marks) = error.text_and_carets();
                Self::Other { message: format!("{message}\n  {text}\n  {marks}"), hint: error.hint }
            }
            QueryError::Column { hint, .. } => Self::Other { message, hint: Some(hint) },
        }
    }
}

/// The names of the columns, as a paragraph of `--help`.
pub(crate) fn describe_columns(schema: Schema) -> String {
    let names = schema.fields().map(|field| field.name).join(", ");
    let lines = wrap_text(&names, 76);
    format!("Columns of {}:\n  {}", schema.plural(), lines.join("\n  "))
}
