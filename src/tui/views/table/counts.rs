//! Counts the rows of a table by a column, and leads from a group back to its rows.

use super::TableView;
use super::totals::summed_columns;
use crate::model::{Field, Kind, Value};
use crate::query::table::{Filter, Query, QueryText, Schema, Surroundings, quote_value, tally};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::views::list_view::{Listing, counts};
use crate::tui::views::{Target, View};

impl TableView {
    pub(super) fn open_counts(&self, key: &'static Field) -> Box<dyn View> {
        let kind = self.kind;
        let scope = self.scope.clone();
        let fields = self.column_fields.clone();
        let typed = self.filter_input.matcher.text().to_owned();

        // The same table is made again for each state that is shown.
        counts::open(&Self::new(kind).title(), key, move |ctx, progress| {
            let mut table = Self::with_scope(kind, scope.clone());
            table.column_fields.clone_from(&fields);
            table.set_filter(&typed);
            table.count(key, ctx, progress)
        })
    }

    /// None if canceled.
    fn count(
        mut self,
        key: &'static Field,
        ctx: &Context,
        progress: &TaskProgress,
    ) -> Option<Listing> {
        let kind = self.kind;
        let count_by = &[key.name.to_owned()];
        let summed = summed_columns(kind).iter().map(|(name, _)| (*name).to_owned());
        let sum = &Vec::from_iter(summed);
        let text = QueryText { count_by, sum, ..QueryText::default() };
        let query = Query::parse(&text, Schema::Objects(kind), &Surroundings::NONE).ok()?;
        let grouping = query.grouping.as_ref()?;

        // A sort makes the query compute what the column needs, even if it is not shown.
        self.sort_field_and_descending = Some((key, false));
        let (find_rows, filters) = self.prepare_query(ctx);
        let result = find_rows(ctx, progress)?;
        let may_lack_rows = result.may_lack_rows();
        let totals = result.owned_table.with_dependent(|_, table| {
            tally(table, &result.rows(), &filters, grouping).finish(may_lack_rows, None)
        });

        let conditions = self.conditions();
        let has_text_filter = self.filter_input.is_active() && !self.has_filter_in_command_line();
        let mut listing = counts::list_groups(totals, key, may_lack_rows, move |value| {
            if has_text_filter { None } else { rows_of_group(kind, &conditions, key, value) }
        });
        if self.filter_input.is_active() {
            listing = listing.with_summary(self.filter_input.describe());
        }

        self.sort_field_and_descending = None;
        let mut command_line = self.command_line(ctx);
        command_line.extend(counts::count_options(key, sum));
        Some(Listing { command_line, has_text_filter, ..listing })
    }
}

/// The rows that meet `conditions`, and have this value. `None` if no condition selects just them.
fn rows_of_group(kind: Kind, conditions: &[String], key: &Field, value: &Value) -> Option<Target> {
    let literal = match value {
        Value::Text(text) => quote_value(text),
        Value::Int(number) => number.to_string(),
        Value::Count(number) => number.to_string(),
        Value::Bool(flag) => flag.to_string(),
        _ => return None,
    };
    let title = match key.value_type.element_type() {
        Some(_) => format!("{literal} in {}", key.name),
        None => format!("{} = {literal}", key.name),
    };

    let mut clauses = Vec::from_iter(conditions.iter().map(|condition| format!("({condition})")));
    clauses.push(title.clone());
    let condition = clauses.join(" and ");
    Filter::parse(&condition, kind).ok()?;
    Some(Target::Table { kind, title, condition })
}
