//! Who may do what at the moment shown, and the rights that had ended by then.
//!
//! ```text
//!   principal     resource           access           since            until
//!   User:billing  topic invoices.v2  WRITE, DESCRIBE  15:21:30
//! ⊘ User:billing  topic invoices     WRITE, DESCRIBE  before 09:00:00  15:36:20
//! ```

use super::list_view::{ListRow, ListRows, ListView, Listing, RowBuilder, SortOrder};
use super::table::TableView;
use super::{Target, View};
use crate::answers::access::AccessReview;
use crate::base::sort::sorted_by_key;
use crate::base::text::{Thousands, counted, escape};
use crate::history::is_short_lived_acl;
use crate::image::Image;
use crate::kafka::codes::AclResourceType;
use crate::model::access::{AccessFilter, AccessHistory, Reason, Right};
use crate::model::nodes::EventTime;
use crate::model::{Id, Kind};
use crate::query::tree::Node;
use crate::render::pages::access::{describe_resources, describe_rule};
use crate::render::subject::Subject;
use crate::render::time_axis::short_event_time;
use crate::render::{Link, Page, Row};
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::subject_items;
use crate::tui::keymap::Command;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;
use std::cmp::Reverse;

/// A longer list hides the rights that came and went.
const MAX_UNFOLDED_RIGHTS: usize = 50;

type Rights<'a> = Vec<Right<'a>>;

self_cell::self_cell!(
    /// The rights of a list, from which each row is built when it comes into view.
    struct ListedRights {
        owner: (Context, AccessFilter),
        #[covariant]
        dependent: Rights,
    }
);

struct RightRows {
    listed: ListedRights,
    notes: Vec<String>,
}

impl RowBuilder for RightRows {
    fn row_count(&self) -> usize {
        self.listed.borrow_dependent().len()
    }

    fn row(&self, index: usize) -> ListRow {
        right_row(
            &self.listed.borrow_dependent()[index],
            &self.notes,
            &self.listed.borrow_owner().0,
        )
    }

    fn texts(&self, index: usize) -> Vec<String> {
        let right = &self.listed.borrow_dependent()[index];
        let cells = right_cells(right, &self.listed.borrow_owner().0);
        let texts = cells.iter().map(String::as_str).chain([permission(right)]);
        texts.map(|text| escape(text).into_owned()).collect()
    }

    fn first_cell(&self, index: usize) -> Option<String> {
        let principal = &self.listed.borrow_dependent()[index].scope.principal;
        Some(escape(&principal.to_string()).into_owned())
    }
}

/// All rights, or those of one user or on one topic.
pub(crate) fn open(subject: Option<Subject>) -> Box<dyn View> {
    let mut columns = vec![Column::name("principal"), Column::name("resource")];
    columns.push(Column::text("access"));
    columns.extend(["since", "until"].map(Column::whole));
    columns.push(Column::text("granted by"));
    let commands = &[Command::Sort, Command::ToggleShowAll];
    let is_of_one_subject = subject.is_some();
    let list = ListView::open("Access", columns, commands, move |ctx, shows_all, progress| {
        load(subject.as_ref(), shows_all, ctx, progress)
    })
    .accepting_unknowns();

    // No condition selects the ACLs that affect a subject.
    if is_of_one_subject { list } else { list.with_conditions_on(TableView::new(Kind::Acl)) }
}

fn load(
    subject: Option<&Subject>,
    shows_all: bool,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Listing> {
    let filter = subject.map(Subject::access_filter).unwrap_or_default();
    let mut verdict = String::new();
    let mut notes = Vec::new();
    let owner = (ctx.without_tables_and_events(), filter);
    let mut listed = ListedRights::try_new(owner, |(ctx, filter)| {
        let history = access_history(ctx, progress).ok_or(())?;
        let review = review_with_ended_rights(history, ctx.state.image(), filter);
        verdict = review.summary;
        notes.extend(review.caveats.into_iter().map(|caveat| caveat.summary));
        Ok::<_, ()>(review.rights)
    })
    .ok()?;

    let image = ctx.state.image();
    let may_lack_rules =
        image.is_incomplete() || image.unknowns().is_some_and(|it| it.has_any_acl());
    let mut summary = count_rights(listed.borrow_dependent());
    if may_lack_rules {
        summary.insert_str(0, "at least ");
    }

    let total = listed.borrow_dependent().len();
    if !shows_all && subject.is_none() && total > MAX_UNFOLDED_RIGHTS {
        listed.with_dependent_mut(|_, rights| {
            rights.retain(|it| !matches!(it.reason, Reason::Acl(acl) if is_short_lived_acl(acl)));
        });
    }

    let rights = listed.borrow_dependent();
    let empty = format!("{verdict} {}", notes.join(" "));
    let mut listing =
        Listing::new(Vec::new(), empty).with_summary(summary).with_command_line("access");
    if may_lack_rules {
        "No rule is known, but unknown rules may allow or deny access."
            .clone_into(&mut listing.empty_message);
    }
    listing.command_line.extend(subject.map(Subject::to_string));
    listing.sort_orders = sort_orders(rights);
    if rights.len() < total {
        let hidden = Thousands((total - rights.len()) as u64);
        listing.legend = format!("{hidden} short-lived not shown · a shows all");
    }

    Some(Listing { rows: ListRows::on_demand(RightRows { listed, notes }), ..listing })
}

/// The review of the current rights, with those that have ended put back among them.
fn review_with_ended_rights<'a>(
    history: &'a AccessHistory,
    image: &Image,
    filter: &'a AccessFilter,
) -> AccessReview<'a> {
    let mut rights = history.rights(filter);
    let mut places = sorted_by_key(0..rights.len(), |index| !rights[*index].period.is_current());
    let ended = Vec::from_iter(rights.extract_if(.., |right| !right.period.is_current()));
    let mut review = AccessReview::of_current_rights(history, image, filter, rights);

    // A second list would take 200 bytes for each ACL, so each is swapped to its place.
    review.rights.extend(ended);
    for index in 0..places.len() {
        while places[index] != index {
            let place = places[index];
            review.rights.swap(index, place);
            places.swap(index, place);
        }
    }
    review
}

/// None if canceled.
fn access_history<'c>(ctx: &'c Context, progress: &TaskProgress) -> Option<&'c AccessHistory> {
    ctx.with_derived_state(progress, |derived| derived.access_history())
}

fn count_rights(rights: &[Right<'_>]) -> String {
    let (current, ended): (Vec<_>, Vec<_>) = rights.iter().partition(|it| it.period.is_current());
    let mut text = counted(Thousands(current.len() as u64), "rule", "rules");
    if !ended.is_empty() {
        text += &format!(", and {} that ended", Thousands(ended.len() as u64));
    }
    if current.iter().any(|right| right.reason == Reason::NoAuthorizer) {
        text += "; no authorizer is enabled";
    }
    text
}

fn sort_orders(rights: &[Right<'_>]) -> Vec<SortOrder> {
    let indexes = 0..rights.len();
    let by_resource = sorted_by_key(indexes.clone(), |index| &rights[*index].scope);
    let by_change = sorted_by_key(indexes.clone(), |index| {
        let period = rights[*index].period;
        Reverse(period.until.or(period.since).map(|time| time.offset))
    });
    vec![
        SortOrder { name: "principal", rows: indexes.collect() },
        SortOrder { name: "resource", rows: by_resource },
        SortOrder { name: "latest grant or revocation", rows: by_change },
    ]
}

fn permission(right: &Right<'_>) -> &'static str {
    if right.reason.is_allow() { "ALLOW" } else { "DENY" }
}

fn right_cells(right: &Right<'_>, ctx: &Context) -> [String; 6] {
    let denial = if right.reason.is_allow() { "" } else { "denied: " };
    let show = |time| short_event_time(time, ctx.time_with_obvious_date());
    [
        right.scope.principal.to_string(),
        describe_resources(right),
        format!("{denial}{}", right.describe_operations()),
        right.period.since.map_or("unknown".to_owned(), show),
        right.period.until.map_or("-".to_owned(), show),
        describe_rule(right),
    ]
}

fn right_row(right: &Right<'_>, notes: &[String], ctx: &Context) -> ListRow {
    let status = if !right.period.is_current() {
        Status::Decommissioned
    } else if right.reason == Reason::NoAuthorizer {
        Status::Warning
    } else {
        Status::Plain
    };
    let cells = right_cells(right, ctx);

    let acl = match right.reason {
        Reason::Acl(acl) if acl.period.is_current() => Some(Node::Object(Id::Acl(acl.id))),
        _ => None,
    };
    let user = Subject::User(right.scope.principal.to_string().into());
    let details = right_details(right, &user, notes);
    let title = format!("{} on {}", cells[2], cells[1]);
    let mark = acl.as_ref().and_then(|node| ctx.node_mark(node));
    ListRow::new(status.with_mark(mark), &cells)
        .with_search_texts(vec![permission(right).to_owned()])
        .with_copy_items(subject_items(&user, ctx))
        .with_saved_time(3, right.period.since)
        .with_saved_time(4, right.period.until)
        .with_details(&title, details, acl.as_ref().map(|node| (node, ctx)))
        .with_target(Target::Page(user))
}

fn right_details(right: &Right<'_>, user: &Subject, notes: &[String]) -> Page {
    let resources = &right.scope.resources;
    let mut resource = Row::new("Resource", describe_resources(right));
    if resources.resource_type == AclResourceType::TOPIC && resources.is_single {
        resource = resource.with_link(Subject::Topic(resources.name.clone()).to_string());
    }

    let mut rows = vec![resource, Row::new("Principal", user.title()).with_link(user.to_string())];
    rows.extend(right.period.since.map(|time| time_row("Began", time)));
    rows.extend(right.period.until.map(|time| time_row("Ended", time)));
    rows.push(Row::new("Granted by", describe_rule(right)));

    let mut page = Page::from(rows);
    for note in notes {
        page.note(note);
    }
    page
}

fn time_row(label: &str, time: EventTime) -> Row {
    let row = Row::new(label, time.to_string());
    if time.is_exact { row.with_link(Link::Record(time.offset)) } else { row }
}
