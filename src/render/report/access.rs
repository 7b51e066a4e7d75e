//! The report's tables of who has access, and who lost it.

use super::markup::{
    HeadingZone, MAX_ROWS, name_to_html, prose_to_html, table, text_to_html, truncation_note,
};
use crate::base::text::capitalize;
use crate::history::HistoryBounds;
use crate::image::Image;
use crate::log::ServerProperties;
use crate::model::access::{AccessFilter, AccessHistory, Right};
use crate::render::formats::fit::is_name_column;
use crate::render::pages::access::{access_notes, rights_table, summarize_rights};
use maud::{Markup, html};

/// The rights at the end of the log, and those that were held within `bounds` but have ended.
pub(super) fn to_html(
    image: &Image,
    files: &[ServerProperties],
    bounds: HistoryBounds,
    zone: HeadingZone,
) -> Markup {
    let history = AccessHistory::read(image, files);
    let filter = AccessFilter::default();
    let (current, mut ended): (Vec<_>, Vec<_>) =
        history.rights(&filter).into_iter().partition(|right| right.period.is_current());
    ended.retain(|right| bounds.may_overlap(right.period));

    html! {
        h3 { "Permissions as of the last record" }
        p { (text_to_html(&summarize_rights(&history.authorizer, &current, &filter, None))) }
        @for note in access_notes(&history, image, &filter) {
            p.intro { (prose_to_html(&note)) }
        }
        @if !current.is_empty() { (rights_to_html(&current, "kraftlens access", zone)) }
        @if !ended.is_empty() {
            h3 { "Revoked permissions" }
            (rights_to_html(&ended, "kraftlens access --from", zone))
        }
    }
}

fn rights_to_html(rights: &[Right<'_>], command: &str, zone: HeadingZone) -> Markup {
    let cells = rights_table(&rights[..rights.len().min(MAX_ROWS)], |time| zone.format(time));
    let head: Vec<String> = cells[0].iter().map(|name| capitalize(name)).collect();
    let rows = cells[1..].iter().map(|row| {
        html! { tr { @for (column, cell) in cells[0].iter().zip(row) { td {
            @if is_name_column(column) { (name_to_html(cell)) } @else { (text_to_html(cell)) }
        } } } }
    });
    html! { (table(&head, rows)) (truncation_note(rights.len(), command)) }
}
