//! The panels about controllers, brokers and their copies of the log.

pub(super) mod broker_grid;
pub(super) mod controllers;
pub(super) mod copies;

use super::View;
use super::table::TableView;
use crate::model::Kind;
use crate::tui::data::context::Context;

/// The panels of the Nodes tab.
pub(super) fn open(ctx: &Context) -> Vec<Box<dyn View>> {
    let mut panels = vec![controllers::open(false), TableView::open(Kind::Broker)];
    panels.extend(broker_grid::open_if_many("Leaders", ctx));
    panels.push(copies::open());
    panels
}
