//! The panels about controllers, brokers and their copies of the log.

pub(super) mod broker_grid;
pub(super) mod controllers;
pub(super) mod copies;

use super::View;
use super::table::TableView;
use crate::model::Kind;
use crate::tui::data::context::Context;

/// The lists of the Nodes tab.
pub(super) fn open(ctx: &Context) -> Vec<Box<dyn View>> {
    let mut panels = vec![TableView::open(Kind::Broker), controllers::open(false)];
    if !ctx.input.copies_if_several.is_empty() {
        panels.push(copies::open());
    }
    panels
}
