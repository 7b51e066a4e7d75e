//! Who may do what, as `access`, the report and the browser show it.

use crate::answers::access::{AccessReview, on_nodes};
use crate::base::answer::Answer;
use crate::base::ids::Timestamp;
use crate::base::text::{Detail, HumanTime, truncate_end};
use crate::image::Image;
use crate::model::access::{AccessFilter, Principal, Reason, Right};
use crate::model::nodes::format_event_time;
use crate::render::{Page, TextTable, Tone, describe_last_record};

pub(crate) fn access_page(review: &AccessReview<'_>, answer: &Answer, image: &Image) -> Page {
    let mut page = Page::default();
    page.add_headline(answer.headline());
    if !review.rights.is_empty() {
        page.blank_line();
        let cells = rights_table(&review.rights, |time| HumanTime(time).to_string());
        let mut table = TextTable::new(cells);
        table.optional_columns = optional_rights_columns(&review.rights, review.filter);
        page.table(table);
    }

    page.blank_line();
    page.optional_line(describe_last_record(image), Some(Tone::Dim));
    page.add_doubts(review.gather_doubts(image).last_lines(Detail::Overview));
    page
}

/// Rights as the cells of a table, the head first. It has the column `until` if any right ended.
pub(crate) fn rights_table(
    rights: &[Right<'_>],
    format_time: impl Fn(Timestamp) -> String,
) -> Vec<Vec<String>> {
    /// Every row is padded to the longest name. This is more than any topic has.
    const MAX_NAME_WIDTH: usize = 320;
    const UNTIL_COLUMN: usize = 4;

    let describe_time = |when| format_event_time(when, &format_time);
    let head = ["principal", "access", "resource", "since", "until", "granted by"];
    let mut rows = vec![Vec::from(head.map(str::to_owned))];
    for right in rights {
        let denial = if right.reason.is_allow() { "" } else { "denied: " };
        let cells = [
            right.scope.principal.to_string(),
            format!("{denial}{}", right.describe_operations()),
            describe_resources(right),
            right.period.since.map_or("unknown".to_owned(), describe_time),
            right.period.until.map_or("-".to_owned(), describe_time),
            describe_rule(right),
        ];
        rows.push(cells.iter().map(|it| truncate_end(it, MAX_NAME_WIDTH).to_string()).collect());
    }

    if rights.iter().all(|right| right.period.is_current()) {
        for row in &mut rows {
            row.remove(UNTIL_COLUMN);
        }
    }
    rows
}

/// The columns of [`rights_table`] that a narrow terminal can do without, the least important
/// first. What the question names is in the sentence above the table.
fn optional_rights_columns(rights: &[Right<'_>], filter: &AccessFilter) -> Vec<&'static str> {
    let asked = &filter.scope;
    let mut columns = Vec::new();
    let has_asked_resource = |right: &Right<'_>| {
        right.scope.resources == asked.resources && right.scope.hosts == asked.hosts
    };
    if asked.resources.is_single && rights.iter().all(has_asked_resource) {
        columns.push("resource");
    }
    if asked.principal != Principal::Everyone
        && rights.iter().all(|right| right.scope.principal == asked.principal)
    {
        columns.push("principal");
    }
    columns.extend(["granted by", "since", "until"]);
    columns
}

pub(crate) fn describe_resources(right: &Right<'_>) -> String {
    let resources = right.scope.describe_resources_and_hosts();
    if right.reason == Reason::NoAclFound && !right.scope.resources.is_single {
        return format!("{resources} without an ACL");
    }
    resources
}

/// Names the rule, and says in what an ACL is wider than the row.
pub(crate) fn describe_rule(right: &Right<'_>) -> String {
    let place = on_nodes(&right.nodes);
    let acl = match right.reason {
        Reason::Acl(acl) => acl,
        Reason::NoAuthorizer => return format!("no authorizer{place}"),
        Reason::SuperUser => return format!("super.users{place}"),
        Reason::NoAclFound | Reason::NotGranted => {
            return format!("allow.everyone.if.no.acl.found{place}");
        }
    };

    let mut text = format!("ACL {}", acl.id);
    if acl.has_untyped_principal() {
        return text + ", whose principal has no type";
    }
    if acl.scope.principal != right.scope.principal {
        text += " for everyone";
    }
    if acl.scope.resources != right.scope.resources {
        text += &format!(" on {}", acl.scope.resources);
    }
    text
}
