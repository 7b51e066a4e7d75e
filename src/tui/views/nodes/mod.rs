//! The panels about controllers, brokers and their copies of the log.

pub(super) mod broker_grid;
pub(super) mod controllers;
pub(super) mod copies;

use super::table::TableView;
use super::{View, missing};
use crate::base::problem::Severity;
use crate::model::Kind;
use crate::render::subject::Mark;
use crate::tui::data::context::Context;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;

/// The lists of the Nodes tab.
pub(super) fn open(ctx: &Context) -> Vec<Box<dyn View>> {
    let mut panels = vec![TableView::open(Kind::Broker), controllers::open(false)];
    if !ctx.input.copies_if_several.is_empty() {
        panels.push(copies::open());
    }
    panels.push(missing::open_nodes());
    panels
}

/// The column of [`error_cell`]. It takes no room while it is empty.
pub(super) fn error_column() -> Column {
    Column::text("error").with_hidden_title().with_status_color()
}

/// Why a node is marked as broken, unless its own `state` shows that.
pub(super) fn error_cell(state: Status, mark: Option<&Mark>) -> String {
    match mark {
        Some(mark) if mark.severity == Severity::Error && state < Status::Error => {
            mark.label().to_owned()
        }
        _ => String::new(),
    }
}
