//! A list that shows a table in its place while the filter is a condition.
//!
//! The list's own cells are worded for people, and its rows are not always the objects. With the
//! table, the rows, their count and the command line are those of `--where`.

use super::QueryTable;
use crate::model::Field;
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::data::table_file::RowSource;
use crate::tui::keymap::Command;
use crate::tui::views::{Response, Selection, Target, TitleSummary, View};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::layout::DetailPlacement;
use crate::tui::widgets::text_filter::Matcher;

pub(in crate::tui::views) struct ListOrTable {
    list: Box<dyn View>,
    table: Box<dyn View>,
    shows_table: bool,
    /// Whether the table also takes the place of the list for a sort.
    is_sorted_as_table: bool,
}

impl ListOrTable {
    pub(super) fn open(list: Box<dyn View>, table: Box<dyn View>) -> Box<dyn View> {
        Box::new(Self { list, table, shows_table: false, is_sorted_as_table: false })
    }

    /// For a list that has only its own order.
    pub(in crate::tui::views) fn with_queries(
        list: Box<dyn View>,
        table: QueryTable,
    ) -> Box<dyn View> {
        Box::new(Self {
            list,
            table: Box::new(table),
            shows_table: false,
            is_sorted_as_table: true,
        })
    }

    fn shown(&self) -> &dyn View {
        if self.shows_table { self.table.as_ref() } else { self.list.as_ref() }
    }

    fn shown_mut(&mut self) -> &mut dyn View {
        if self.shows_table { self.table.as_mut() } else { self.list.as_mut() }
    }

    fn filter_text(&self) -> String {
        self.filter().map_or("", Matcher::text).to_owned()
    }
}

impl View for ListOrTable {
    fn refuses_filter(&self, _: &str) -> bool {
        false
    }

    fn condition_error(&self, text: &str) -> Option<String> {
        self.table.condition_error(text)
    }

    fn set_filter(&mut self, text: &str) {
        let is_condition = self.list.refuses_filter(text) || self.table.is_comparison(text);
        if is_condition || self.table.is_sorted_by_user() {
            self.table.set_filter(text);
        }

        // The table drops its sort if the filter is about another kind of rows.
        self.shows_table = is_condition || self.table.is_sorted_by_user();
        if self.shows_table {
            self.list.set_filter("");
        } else {
            self.table.set_filter("");
            self.list.set_filter(text);
        }
    }

    fn end_filter(&mut self, keep: bool) -> Response {
        let response = self.shown_mut().end_filter(keep);
        if self.table.filter().is_none_or(Matcher::is_empty) {
            self.shows_table = self.table.is_sorted_by_user();
        }
        response
    }

    fn select_target(&mut self, target: &Target, ctx: &Context) {
        self.table.clear_sort();
        self.table.set_filter("");
        self.shows_table = false;
        self.list.select_target(target, ctx);
    }

    fn sort_columns_and_current(&self) -> (Vec<String>, usize) {
        if self.is_sorted_as_table {
            return self.table.sort_columns_and_current();
        }
        self.shown().sort_columns_and_current()
    }

    fn sort(&mut self, column: usize) {
        if !self.is_sorted_as_table {
            return self.shown_mut().sort(column);
        }
        let text = self.filter_text();
        self.table.sort(column);
        self.set_filter(&text);
    }

    fn is_sorted_by_user(&self) -> bool {
        self.table.is_sorted_by_user()
    }

    fn clear_sort(&mut self) {
        let text = self.filter_text();
        self.table.clear_sort();
        self.set_filter(&text);
    }

    fn countable_columns(&self) -> Vec<&'static Field> {
        self.table.countable_columns()
    }

    fn count_by(&mut self, column: &'static Field) -> Option<Box<dyn View>> {
        if self.shows_table {
            return self.table.count_by(column);
        }
        // The hidden table does not have the text that the list is filtered by.
        let text = self.filter_text();
        self.table.set_filter(&text);
        let counts = self.table.count_by(column);
        self.table.set_filter("");
        counts
    }

    fn filter_hint(&self) -> String {
        let suggests_condition = self.is_sorted_as_table && self.filter_text().is_empty();
        if suggests_condition { self.table.filter_hint() } else { self.shown().filter_hint() }
    }

    fn detail_placement(&self) -> DetailPlacement {
        self.shown().detail_placement()
    }

    fn enter_key_label(&self) -> &'static str {
        self.shown().enter_key_label()
    }

    fn on_state_changed(&mut self, ctx: &Context) {
        self.list.on_state_changed(ctx);
        self.table.on_state_changed(ctx);
    }

    fn unfiltered_height(&self) -> usize {
        if self.is_sorted_as_table {
            return self.shown().unfiltered_height();
        }
        self.list.unfiltered_height().max(self.shown().unfiltered_height())
    }

    fn is_known_empty(&self, ctx: &Context) -> bool {
        self.list.is_known_empty(ctx)
    }

    fn title(&self) -> String {
        self.shown().title()
    }

    fn summary(&self, ctx: &Context) -> Option<TitleSummary> {
        self.shown().summary(ctx)
    }

    fn selected(&self, ctx: &Context) -> Option<Selection> {
        self.shown().selected(ctx)
    }

    fn handle(&mut self, command: Command, ctx: &Context, height: usize) -> Response {
        self.shown_mut().handle(command, ctx, height)
    }

    fn update(&mut self, ctx: &Context, size: (usize, usize)) {
        self.shown_mut().update(ctx, size);
    }

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>) {
        self.shown().draw(ctx, canvas);
    }

    fn command_line(&self, ctx: &Context) -> Vec<String> {
        self.shown().command_line(ctx)
    }

    fn may_lack_rows(&self) -> bool {
        self.shown().may_lack_rows()
    }

    fn has_filter_in_command_line(&self) -> bool {
        self.shown().has_filter_in_command_line()
    }

    fn rows_to_save(&self) -> Option<RowSource> {
        self.shown().rows_to_save()
    }

    fn list_cursor(&self) -> &ListCursor {
        self.shown().list_cursor()
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        self.shown_mut().list_cursor_mut()
    }

    fn own_commands(&self) -> &'static [Command] {
        self.shown().own_commands()
    }

    fn copy_items(&self) -> Vec<CopyItem> {
        self.shown().copy_items()
    }

    fn wanted_width(&self) -> Option<usize> {
        self.shown().wanted_width()
    }

    fn legend(&self) -> &str {
        self.shown().legend()
    }

    fn is_loaded(&self) -> bool {
        self.shown().is_loaded()
    }

    fn awaits_verdict(&self, ctx: &Context) -> bool {
        self.shown().awaits_verdict(ctx)
    }

    fn progress_percent(&self) -> Option<usize> {
        self.shown().progress_percent()
    }

    fn click(&mut self, position: (usize, usize), double: bool, ctx: &Context) -> Response {
        self.shown_mut().click(position, double, ctx)
    }

    fn filter(&self) -> Option<&Matcher> {
        self.shown().filter()
    }
}
