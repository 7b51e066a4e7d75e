//! Filters and sorts the rows of a table, and tracks the selection.

use super::cells::{Health, cell, health_with_problems};
use super::totals::describe_totals;
use super::{SavedSelection, TableView};
use crate::history::Gap;
use crate::image::Progress as _;
use crate::model::{Field, Id, Kind};
use crate::query::table::{Filter, MatchCounts, RowIndex, Table, count_matches, select, sort};
use crate::query::tree::{Node, Tree};
use crate::tui::data::context::{Context, OwnedTable};
use crate::tui::data::diagnosis::find_stop_verdicts;
use crate::tui::data::table_file::RowSource;
use crate::tui::task::TaskProgress;
use crate::tui::widgets::text_filter::Matcher;
use rayon::prelude::*;
use std::ops::Range;
use std::sync::Arc;

const ROWS_PER_CHUNK: usize = 4096;

#[derive(Clone)]
pub(super) struct QueryResult {
    pub(super) owned_table: Arc<OwnedTable>,
    /// The rows that were searched.
    searched_range: Range<RowIndex>,
    /// Those that passed, in their order. None means the entire range, which then takes no memory.
    matching_rows: Option<Vec<RowIndex>>,
    /// How many there would be without the typed filter.
    pub(super) unfiltered_count: usize,
    /// Set if unknown values leave the condition undecided for some rows, shown or not.
    pub(super) undecided: Option<MatchCounts>,
    /// Whether rows may be missing that cannot even be counted.
    pub(super) may_have_unlisted_rows: bool,
    /// What the rows that a typed filter leaves add up to; escaped.
    pub(super) totals: String,
    /// Whether the log has been replayed for its table, so that no cell has to wait for that.
    has_history: bool,
}

impl QueryResult {
    /// Those that passed, in their order.
    pub(super) fn rows(&self) -> Vec<RowIndex> {
        self.matching_rows.clone().unwrap_or_else(|| self.searched_range.clone().collect())
    }

    pub(super) fn may_lack_rows(&self) -> bool {
        self.may_have_unlisted_rows || self.undecided.is_some()
    }

    pub(super) fn into_row_source(self, fields: Vec<&'static Field>) -> RowSource {
        Box::new(move |_, file| {
            file.write_header(fields.iter().map(|field| field.name))?;

            let rows = self.rows();
            self.owned_table.with_dependent(|_, table| {
                let mut cursor = table.cursor();
                for row in rows {
                    let Some(object) = cursor.seek(row) else { continue };
                    let mut values = Vec::new();
                    for field in &fields {
                        let value = field.value(object, Some(table.derived()));
                        values.push(if table.reveal_secrets { value.revealed() } else { value });
                    }
                    file.write_row(&values)?;
                }
                Ok(())
            })
        })
    }

    fn line_of_row(&self, row: RowIndex) -> Option<usize> {
        match &self.matching_rows {
            Some(rows) => rows.iter().position(|other| *other == row),
            None => self
                .searched_range
                .contains(&row)
                .then(|| (row - self.searched_range.start) as usize),
        }
    }
}

impl TableView {
    pub(super) fn len(&self) -> usize {
        self.result.as_ref().map_or(0, |result| {
            result.matching_rows.as_ref().map_or(result.searched_range.len(), Vec::len)
        })
    }

    /// The row on a line of the list.
    pub(super) fn row_at_line(&self, index: usize) -> Option<RowIndex> {
        let result = self.result.as_ref()?;
        result
            .matching_rows
            .as_ref()
            .map_or(result.searched_range.clone().nth(index), |rows| rows.get(index).copied())
    }

    fn object_id_at_line(&self, index: usize) -> Option<Id> {
        let row = self.row_at_line(index)?;
        let result = self.result.as_ref()?;
        result.owned_table.with_dependent(|_, table| Some(table.cursor().seek(row)?.id().clone()))
    }

    pub(super) fn node_at_line(&self, index: usize, ctx: &Context) -> Option<Node> {
        Some(ctx.tree().node_for_object(self.object_id_at_line(index)?))
    }

    /// Recomputes the rows in the background, and cancels earlier work.
    pub(super) fn start_query(&mut self, ctx: &Context) {
        let (query, _) = self.prepare_query(ctx);
        self.task = ctx.spawn(query);
    }

    /// The work that finds the rows, and the conditions that it tests.
    pub(super) fn prepare_query(
        &mut self,
        ctx: &Context,
    ) -> (impl FnOnce(&Context, &TaskProgress) -> Option<QueryResult> + Send + use<>, Arc<[Filter]>)
    {
        let kind = self.kind;
        let sorted = self.sort_field_and_descending;
        let typed = self.filter_input.resolve(kind, ctx.state.image().provenance().time);
        let cell_matcher = self.filter_input.cell_matcher();
        let has_typed_filter = self.filter_input.is_active();
        let fields = self.column_fields.clone();
        let topic = self.scope.as_ref().and_then(|scope| scope.topic);
        let mut filters = Vec::from_iter(self.scope_filter());
        let scope_count = filters.len();
        filters.extend(typed);

        let needs_history = self.needs_history(&filters);
        let needs_stop_verdicts = self.needs_stop_verdicts(&filters);
        let had_history = self.result.as_ref().is_some_and(|result| result.has_history);
        self.is_reading_history = needs_history && !had_history;

        let filters = Arc::<[Filter]>::from(filters);
        let conditions = Arc::clone(&filters);
        let query = move |ctx: &Context, progress: &TaskProgress| {
            let owned_table = match kind {
                Kind::Problem => ctx.problem_table(progress)?,
                _ => ctx.table(kind, &filters),
            };
            if needs_history {
                read_history(&owned_table, kind, ctx, progress)?;
            }
            if needs_stop_verdicts {
                add_stop_verdicts(&owned_table, ctx, progress)?;
            }

            let advance = |done| progress.advance(done);
            owned_table.with_dependent(|_, table| {
                let mut range = topic.map_or(table.rows(), |topic| table.topic_rows(topic));
                let is_refused = !ctx.knows(kind.table_needs());
                if is_refused {
                    range = 0..0;
                }
                let undecided_before = table.undecided_row_count();
                let run = |filters: &[Filter]| {
                    progress.set_total(range.len());
                    select(table, range.clone(), filters, &advance)
                };
                let of_scope = &filters[..scope_count];
                let mut matching_rows =
                    if of_scope.is_empty() { None } else { Some(run(of_scope)?) };
                let unfiltered_count = matching_rows.as_ref().map_or(range.len(), Vec::len);
                let mut found = None;
                if filters.len() > scope_count {
                    found = Some(run(&filters)?);
                }
                if let Some(matcher) = &cell_matcher
                    && found.as_ref().is_none_or(|rows| rows.is_empty() && !matcher.negated)
                {
                    let rows = matching_rows.take().unwrap_or_else(|| range.clone().collect());
                    found = Some(search_cells(table, &rows, &fields, matcher, ctx, progress)?);
                }
                matching_rows = found.or(matching_rows);
                if let Some(sorted) = sorted {
                    let rows = matching_rows.unwrap_or_else(|| range.clone().collect());
                    progress.set_total(rows.len());
                    matching_rows = Some(sort(table, rows, &[sorted], &advance)?);
                } else if matches!(kind, Kind::Topic | Kind::Partition | Kind::Broker) {
                    let is_filtered = matching_rows.is_some();
                    let rows = matching_rows.unwrap_or_else(|| range.clone().collect());
                    let ordered = worst_first(table, &rows, ctx, progress)?;

                    // All rows in their natural order need no list.
                    let is_natural = !is_filtered && ordered == rows;
                    matching_rows = if is_natural { None } else { Some(ordered) };
                }
                let mut may_have_unlisted_rows =
                    is_refused || (topic.is_none() && may_have_unlisted_rows(table, &filters));
                let mut undecided = None;
                if table.undecided_row_count() > undecided_before {
                    if cell_matcher.is_some() {
                        // A text may be in any cell that is unknown.
                        may_have_unlisted_rows = true;
                    } else {
                        let counts = count_matches(table, range.clone(), &filters, &advance)?;
                        undecided = Some(counts).filter(|counts| counts.possible > 0);
                    }
                }
                let mut totals = String::new();
                if let (true, Some(rows)) = (has_typed_filter, &matching_rows) {
                    let may_lack_rows = may_have_unlisted_rows || undecided.is_some();
                    totals = describe_totals(table, rows, &filters, may_lack_rows);
                }
                let owned_table = owned_table.clone();
                Some(QueryResult {
                    owned_table,
                    searched_range: range,
                    matching_rows,
                    unfiltered_count,
                    undecided,
                    may_have_unlisted_rows,
                    totals,
                    has_history: needs_history,
                })
            })
        };
        (query, conditions)
    }

    /// The rows of one topic are a range, and need no filter.
    fn scope_filter(&self) -> Option<Filter> {
        let scope = self.scope.as_ref().filter(|scope| scope.topic.is_none())?;
        Filter::parse(&scope.condition, self.kind).ok()
    }

    fn needs_stop_verdicts(&self, filters: &[Filter]) -> bool {
        Kind::Broker.field(Field::CAN_STOP).is_ok_and(|field| self.uses(field, filters))
    }

    /// Whether a column that is shown, tested or sorted by takes a replay of the log.
    fn needs_history(&self, filters: &[Filter]) -> bool {
        self.kind.fields().any(|field| field.needs_history && self.uses(field, filters))
    }

    /// Whether a column is shown, tested or sorted by.
    fn uses(&self, field: &'static Field, filters: &[Filter]) -> bool {
        self.column_fields.contains(&field)
            || self.sort_field_and_descending.is_some_and(|(sorted, _)| sorted == field)
            || filters.iter().any(|filter| filter.uses(field))
    }

    /// Shows a result, and stays at the selected row if that is still there.
    pub(super) fn set_result(&mut self, result: QueryResult, ctx: &Context) {
        let selects_first = std::mem::take(&mut self.should_select_first_row);
        let before = if selects_first {
            None
        } else {
            self.pre_filter_row.or_else(|| self.row_at_line(self.list.cursor()))
        };
        let row = self.saved_selection.as_ref().map_or(before, |saved| {
            let id = ctx.tree().find(&saved.path).first()?.object_id()?;
            result.owned_table.with_dependent(|_, table| table.find_row(&id))
        });
        let found = row.and_then(|row| result.line_of_row(row));
        self.last_unfiltered_count = result.unfiltered_count;
        self.result = Some(result);
        self.is_reading_history = false;
        // A long name that the filter has removed must not keep the room of the other columns.
        self.grid.reset_widths();
        self.list.resize(self.len(), 0);
        self.list.select(
            found.or(self.saved_selection.as_ref().map(|saved| saved.fallback_line)).unwrap_or(0),
        );
        // An object that does not exist in this state is looked for again in the next one.
        if found.is_some() {
            self.saved_selection = None;
        } else if let Some(saved) = &mut self.saved_selection {
            saved.fallback_line = self.list.cursor();
        }
    }

    /// The selection to restore in another state.
    pub(super) fn selection_to_restore(&self, ctx: &Context) -> Option<SavedSelection> {
        let fallback_line = self.list.cursor();
        let pending =
            self.saved_selection.as_ref().filter(|saved| saved.fallback_line == fallback_line);
        if pending.is_some() || self.result.is_none() {
            return self.saved_selection.clone();
        }
        let (state, _) = self.result.as_ref()?.owned_table.borrow_owner();
        let tree = Tree::new(state, ctx.secrets);
        let path = tree.path(&tree.node_for_object(self.object_id_at_line(fallback_line)?));
        Some(SavedSelection { path, fallback_line })
    }
}

/// Whether the files may lack rows that would pass the filters, for any reason that `list` gives.
fn may_have_unlisted_rows(table: &Table<'_>, filters: &[Filter]) -> bool {
    let image = table.state().image();
    image.unknowns().is_some_and(|unknowns| unknowns.may_hide(table.kind))
        || !Gap::in_table(table.kind, image.log()).is_empty()
        || (!filters.is_empty() && Filter::may_match_unlisted_row(filters, table))
}

/// The rows that have a text in a cell, as it is shown or in its full value. Secrets are searched
/// only while they are shown. None if canceled.
fn search_cells(
    table: &Table<'_>,
    rows: &[RowIndex],
    fields: &[&'static Field],
    matcher: &Matcher,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Vec<RowIndex>> {
    progress.set_total(rows.len());
    let chunks = rows.par_chunks(ROWS_PER_CHUNK).map(|chunk| {
        let mut cursor = table.cursor();
        let mut found = Vec::new();
        for row in chunk {
            let Some(object) = cursor.seek(*row) else { continue };
            let mut texts = Vec::new();
            for field in fields {
                texts.push(cell(field, object, table, ctx).to_string());
                texts.push(field.value(object, Some(table.derived())).to_line());
            }
            if matcher.accepts_row(&texts) {
                found.push(*row);
            }
        }
        progress.advance(chunk.len()).then_some(found)
    });
    Some(chunks.collect::<Option<Vec<_>>>()?.concat())
}

/// This waits for other replays, and starts none for a query that was canceled.
fn read_history(
    owned_table: &OwnedTable,
    kind: Kind,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<()> {
    ctx.with_derived_state(progress, |_| {
        owned_table.with_dependent(|_, table| table.derived().read_history_of(kind));
    })
}

/// Lets a table answer `canStop`. None if canceled.
fn add_stop_verdicts(
    owned_table: &OwnedTable,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<()> {
    if owned_table.with_dependent(|_, table| table.derived().stop_verdicts().is_none()) {
        let verdicts = find_stop_verdicts(ctx, progress)?;
        owned_table.with_dependent(|_, table| table.derived().set_stop_verdicts(verdicts));
    }
    Some(())
}

/// Rows that are equally well off keep their order. None if canceled.
fn worst_first(
    table: &Table<'_>,
    rows: &[RowIndex],
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Vec<RowIndex>> {
    progress.set_total(rows.len());
    let chunks = rows.par_chunks(ROWS_PER_CHUNK).map(|chunk| {
        let mut cursor = table.cursor();
        let mut healths = Vec::new();
        for row in chunk {
            let health = cursor.seek(*row).map(|object| health_with_problems(object, table, ctx));
            healths.push(health.unwrap_or(Health::Fine));
        }
        progress.advance(chunk.len()).then_some(healths)
    });
    let healths = chunks.collect::<Option<Vec<_>>>()?.concat();

    let mut ordered = Vec::with_capacity(rows.len());
    for wanted in [Health::Down, Health::UnderMinIsr, Health::Degraded, Health::Fine] {
        let alike = rows.iter().zip(&healths).filter(|(_, health)| **health == wanted);
        ordered.extend(alike.map(|(row, _)| *row));
    }
    Some(ordered)
}
