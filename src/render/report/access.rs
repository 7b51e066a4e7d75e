//! The report's tables of who has access, and who lost it.

use super::markup::{
    HeadingZone, MAX_ROWS, name_to_html, prose_to_html, ranked_table, text_to_html, truncation_note,
};
use super::ratings::Ratings;
use crate::answers::access::AccessReview;
use crate::base::text::{capitalize, counted};
use crate::diff::{RiskCode, rate_lone_acl};
use crate::history::{HistoryBounds, Importance, is_short_lived_acl};
use crate::image::Image;
use crate::model::Id;
use crate::model::access::{AccessFilter, AccessHistory, Period, Reason, Right};
use crate::render::formats::fit::is_name_column;
use crate::render::pages::access::rights_table;
use maud::{Html, html};

/// The rights at the end of the log, and those that were held within `bounds` but have ended.
pub(super) fn to_html(
    image: &Image,
    history: &AccessHistory,
    bounds: HistoryBounds,
    ratings: &Ratings,
    zone: HeadingZone,
) -> Html {
    let filter = AccessFilter::default();
    let review = AccessReview::of_state(history, image, &filter);
    let mut ended = history.rights(&filter);
    ended.retain(|right| !right.period.is_current() && bounds.may_overlap(right.period));
    let mut unknown_ends = history.unknown_acl_removals.clone();
    unknown_ends.retain(|end| bounds.may_overlap(Period { since: None, until: Some(*end) }));

    html! {
        h3 { "Permissions as of the last record" }
        p { (text_to_html(&review.summary)) }
        @for caveat in &review.caveats {
            p.intro { (prose_to_html(&caveat.summary)) }
        }
        (rights_to_html(&review.rights, "kraftlens access", ratings, zone))
        @if !ended.is_empty() || !unknown_ends.is_empty() {
            h3 { "Revoked permissions" }
            @if let Some(last) = unknown_ends.last() { p {
                (counted(unknown_ends.len(), "unknown ACL", "unknown ACLs")) " existed until "
                (zone.format(last.time)) ", and could have been any ALLOW or DENY."
            } }
            (rights_to_html(&ended, "kraftlens access --from", ratings, zone))
        }
    }
}

fn importance(right: &Right<'_>, ratings: &Ratings) -> Importance {
    // Every other reason gives access to everything, or to everyone.
    let Reason::Acl(acl) = right.reason else { return Importance::High };
    // Wide access matters however old it is.
    if rate_lone_acl(acl).is_some_and(RiskCode::is_high) {
        return Importance::High;
    }

    if is_short_lived_acl(acl) {
        return Importance::ShortLived;
    }
    if ratings.has_high_risk(&Id::Acl(acl.id)) { Importance::High } else { Importance::Ordinary }
}

fn rights_to_html(
    rights: &[Right<'_>],
    command: &str,
    ratings: &Ratings,
    zone: HeadingZone,
) -> Html {
    // All rights of a table have ended, or none has, so any of them gives the same columns.
    let to_cells =
        |right: &Right<'_>| rights_table(std::slice::from_ref(right), |time| zone.format(time));
    let Some(first) = rights.first() else { return html! {} };
    let columns = to_cells(first).remove(0);
    let head: Vec<String> = columns.iter().map(|name| capitalize(name)).collect();

    let to_row = |right: &&Right<'_>| {
        let is_important = importance(right, ratings) == Importance::High;
        html! { tr.important[is_important] {
            @for (column, cell) in columns.iter().zip(&to_cells(right)[1]) { td {
                @if is_name_column(column) { (name_to_html(cell)) } @else { (text_to_html(cell)) }
            } }
        } }
    };
    let ranked: Vec<_> = rights.iter().map(|right| (importance(right, ratings), right)).collect();
    html! {
        (ranked_table(&head, &ranked, MAX_ROWS, to_row))
        (truncation_note(rights.len(), command))
    }
}
