//! The page of a topic, partition, broker, controller, user or group, for `cat` and the browser.
//!
//! A page begins with the state of its subject in a sentence, and has the most telling sections
//! first, because the pane beside a list shows only its top.
//!
//! Before the oldest snapshot, the pages are the same. They read the state through
//! [`KnownState`], show `?` for an unknown value, and leave out what would follow from it.

mod broker;
mod controller;
mod coordinator;
mod history;
mod lookup;
mod marks;
mod name;
mod partition;
mod topic;
mod user;

pub(crate) use broker::{LeaderBalance, StopPredictions, simulate_stop};
pub(crate) use controller::is_controller_down;
pub(crate) use history::{build_history_index, build_history_index_for, event_row};
pub(crate) use lookup::{find_named_nodes, find_named_subject};
pub(crate) use marks::{Mark, ProblemMarks};
pub(crate) use name::Subject;

use super::time_axis::short_time;
use super::{Link, Page, Row, RowValue, Tone};
use crate::answers::partition::PartitionStates;
use crate::answers::stopped_cluster::stopped_cluster_note;
use crate::base::ids::Timestamp;
use crate::base::problem::Severity;
use crate::base::text::{HumanTime, Thousands};
use crate::base::text::{capitalize, to_sentence};
use crate::history::{BrokerChange, ClusterEventKind, HistoryIndex};
use crate::image::rewind::{Key, removals_of_unknown, reopen_at};
use crate::image::{Image, Needs, State};
use crate::kafka::codes::SecurityProtocol;
use crate::log::BridgedGap;
use crate::model::known::{Known, KnownImage, KnownState};
use crate::model::nodes::{EventTime, format_event_time, format_since};
use crate::model::{DerivedState, Id, Object, UnknownPast, Value, find_topic};
use crate::query::tree::{Secrets, Tree};
use std::cell::Cell;
use std::sync::Arc;

/// How many partitions, rights or configs a section lists.
const MAX_ROWS: usize = 12;

/// What a page includes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PageOptions<'a> {
    pub(crate) secrets: Secrets,
    /// With the index of the same state, a page has its events and its lanes.
    pub(crate) history: Option<&'a HistoryIndex>,
    pub(crate) lists_all_rows: bool,
    /// The date is shown above the page, as in the browser, so times may leave it out.
    pub(crate) has_date_heading: bool,
    /// With those of the same state, the page of a broker says what stopping it would do.
    pub(crate) stop_predictions: Option<&'a StopPredictions>,
    /// With those of the same state, a page begins with the problems of its subject.
    pub(crate) marks: Option<&'a ProblemMarks>,
    /// Whether the state only shows how its subjects were last seen, so that none is shown as fine.
    pub(crate) is_state_outdated: bool,
    /// Whether the reader has already been told that the state is only partly known.
    pub(crate) has_caveat_above: bool,
}

#[derive(Debug)]
pub(crate) struct SubjectPage {
    pub(crate) page: Page,
    /// Whether it shows an unknown value, or lacks something because of one.
    pub(crate) is_partial: bool,
}

impl Subject {
    /// The caveat of its page in a state that is only partly known.
    pub(crate) fn caveat(&self) -> UnknownPast {
        if matches!(self, Self::User(_)) { UnknownPast::Entries } else { UnknownPast::Values }
    }
}

/// The page of a subject, without a title. Something that was deleted is shown as it last was.
///
/// Exact times and deleted topics need `DerivedState::with_full_replay`. Returns `None` if the
/// files have no such subject.
pub(crate) fn subject_page(
    subject: &Subject,
    derived: &DerivedState<'_>,
    options: PageOptions<'_>,
) -> Option<SubjectPage> {
    let is_partial = Cell::new(false);
    let state = KnownState::of(derived);
    let builder = PageBuilder {
        subject,
        derived,
        state,
        options,
        is_removed: false,
        is_partial: &is_partial,
    };
    let mut body = builder
        .build()
        .or_else(|| builder.nameless_topic_page())
        .or_else(|| builder.build_as_it_last_was())?;

    let marks = builder.marks();
    if options.is_state_outdated || marks.iter().any(|mark| mark.severity == Severity::Error) {
        body.dim_good_states();
    }
    let mut page = Page::default();
    page.add_marks(marks);
    page.append(body);
    Some(SubjectPage { page, is_partial: is_partial.get() })
}

struct PageBuilder<'b, 'a> {
    subject: &'b Subject,
    derived: &'b DerivedState<'a>,
    state: KnownState<'a, &'b DerivedState<'a>>,
    options: PageOptions<'b>,
    /// Whether the state is the one before the subject's removal, and not the reader's.
    is_removed: bool,
    is_partial: &'b Cell<bool>,
}

impl<'a> PageBuilder<'_, 'a> {
    fn build(&self) -> Option<Page> {
        let topic_id = |name| Some(find_topic(self.image(), name)?.id());
        match self.subject {
            Subject::Topic(name) => self.topic_page(self.view().topic(topic_id(name)?).ok()??),
            Subject::Partition(name, number) => {
                self.partition_page(self.view().partition(topic_id(name)?, *number).ok()??)
            }
            Subject::Broker(id) => self.broker_page(*id),
            Subject::Controller(id) => self.controller_page(*id),
            Subject::User(principal) => self.user_page(principal),
            Subject::Coordinated(kind, name) => Some(self.coordinator_page(*kind, name)),
        }
    }

    fn build_as_it_last_was(&self) -> Option<Page> {
        let (what, time) = self.find_removal()?;
        let mut page = Page::default();
        page.line(format!("{what} {time}."), Tone::Warning);

        let gap = self.gap_since_last_known_state(time);
        let before = gap.map_or(time.offset, |gap| gap.first_offset).plus(-1);
        let Ok(log) = reopen_at(self.image().log(), before) else {
            page.line("The state before that cannot be read.", Tone::Dim);
            return Some(page);
        };
        let state = State::read(Arc::new(log.into_partly_known()));

        // The times below that have no date are of this day.
        let then = HumanTime(state.image().provenance().time);
        let mut text = match gap {
            Some(_) => format!("This page shows its last known state, before a gap, at {then}"),
            None => format!("This page shows its last state, at {then}"),
        };
        // Snapshots that have lost their names only have an order.
        if state.image().log().end_offset().is_some() {
            text += &before.in_parentheses();
        }
        page.spans(vec![(Some(Tone::Dim), text)], Some(Link::Moment(before).into()));

        let files = self.derived.server_properties();
        let derived = DerivedState::with_server_properties(&state, files).with_full_replay();
        let mut history = None;
        if self.options.history.is_some() {
            let subjects = std::slice::from_ref(self.subject);
            history = build_history_index_for(&derived, Some(subjects), self.options.secrets);
        }
        let builder = PageBuilder {
            subject: self.subject,
            derived: &derived,
            state: KnownState::of(&derived),
            options: PageOptions {
                history: history.as_ref(),
                stop_predictions: None,
                marks: None,
                is_state_outdated: false,
                ..self.options
            },
            is_removed: true,
            is_partial: self.is_partial,
        };
        page.append(builder.build()?);
        Some(page)
    }

    /// The gap between the last state of the subject that the files have and its removal.
    fn gap_since_last_known_state(&self, removal: EventTime) -> Option<BridgedGap> {
        let before = removal.offset.plus(-1);
        if removal.after.is_none() && !self.image().log().is_in_series() {
            return None;
        }

        // Between a gap and the next snapshot, nothing but the name of an older topic is known.
        let log = self.image().longest_log();
        let mut gap_end = removal.offset;
        if let Some(resumed) = log.resumed_log_at(before)
            && removals_of_unknown(resumed, Key::is_topic)
                .iter()
                .any(|it| it.offset == removal.offset)
        {
            gap_end = resumed.first_applied_offset().plus(-1);
        }
        log.gap_ending_at(gap_end)
    }

    /// How the subject last went, as the start of a sentence, and when.
    fn find_removal(&self) -> Option<(String, EventTime)> {
        match self.subject {
            Subject::Topic(name) | Subject::Partition(name, _) => {
                // The name has been used again.
                if self.view().topic_from_before_gap(name).is_some() {
                    return None;
                }
                let deletions = self.derived.deleted_topics().filter_map(|(id, topic)| {
                    let time = EventTime::from(topic.deletion_origin.as_ref()?);
                    (topic.name == *name || name.parse() == Ok(*id)).then_some((topic, time))
                });
                let (topic, time) = deletions.max_by_key(|(_, time)| time.offset)?;
                Some((format!("Topic {} was deleted", topic.name), time))
            }
            Subject::Broker(id) => {
                let history = self.read_history()?;
                let removal = ClusterEventKind::Broker(*id, BrokerChange::Unregistered);
                let start = history.expanded_events().iter().rfind(|it| it.kind == removal)?.start;
                let time = EventTime {
                    offset: start.offset,
                    time: start.time,
                    is_exact: true,
                    after: None,
                };
                Some((format!("Broker {id} was unregistered"), time))
            }
            // These go in steps, all of which their pages show.
            Subject::Controller(_) | Subject::User(_) => None,
            Subject::Coordinated(..) => None,
        }
    }

    fn marks(&self) -> &[Mark] {
        self.options.marks.map_or(&[], |marks| marks.of_subject(self.subject.clone()))
    }

    /// Adds the sentence about the subject's state. `state` begins in lowercase.
    fn add_state(&self, symbol: &str, state: &str, tone: Tone, page: &mut Page) {
        if tone == Tone::Added && self.options.is_state_outdated {
            page.line(format!("? Last seen: {state}."), Tone::Dim);
        } else {
            page.line(format!("{symbol} {}.", capitalize(state)), tone);
        }
    }

    /// Ends the sentences at the top of a page.
    fn add_caveat(&self, page: &mut Page) {
        if self.image().unknowns().is_some() && !self.options.has_caveat_above {
            page.line(to_sentence(&self.subject.caveat().to_string()), Tone::Dim);
        }
    }

    /// The answer if there is one. Otherwise the page counts as partial.
    fn known<T>(&self, answer: Known<T>) -> Option<T> {
        if answer.is_err() {
            self.is_partial.set(true);
        }
        answer.ok()
    }

    /// For a section that reads a whole part of the state. Without it, the page counts as partial.
    fn knows(&self, needs: Needs) -> bool {
        self.known(self.view().require(needs)).is_some()
    }

    fn unknown_row(&self, label: impl Into<String>) -> Row {
        self.is_partial.set(true);
        Row::new(label, "?")
    }

    /// A row for each of these fields that has a value. Each is given by its label and its name.
    fn field_rows(&self, object: &Object<'a>, fields: &[(&str, &str)]) -> Vec<Row> {
        let mut rows = Vec::new();
        for &(label, name) in fields {
            let Ok(field) = object.id().kind().field(name) else { continue };
            match field.value(object, Some(self.derived)) {
                Value::Unknown => rows.push(self.unknown_row(label)),
                Value::AtLeast(count) => {
                    let text = format!("at least {}", Thousands(count));
                    rows.push(Row { text, ..self.unknown_row(label) });
                }
                value if value.is_empty() => {}
                value => rows.push(Row::new(label, value.to_line())),
            }
        }
        rows
    }

    /// A row for each listener of a broker or controller.
    fn address_rows(&self, node: &Id) -> Vec<Row> {
        let Ok(endpoints) = self.view().endpoints(node) else {
            return vec![self.unknown_row("Listeners")];
        };

        let mut rows = Vec::new();
        for (listener, host, port, protocol) in endpoints {
            let protocol = SecurityProtocol(protocol);
            let address = host_and_port(&host.to_str(), port);
            let row = Row::new(listener.to_str(), format!("{address} {protocol}"));
            rows.push(row.with_value(RowValue::Address(address)));
        }
        rows
    }

    fn partitions(&self) -> PartitionStates<'_, 'a, &DerivedState<'a>> {
        PartitionStates::new(&self.state, self.image().is_incomplete(), self.is_partial)
    }

    fn view(&self) -> KnownImage<'a> {
        self.state.image()
    }

    /// Not for anything that can be unknown: that is in [`Self::view`].
    fn image(&self) -> &'a Image {
        self.derived.state().image()
    }

    fn tree(&self) -> Tree<'a> {
        Tree::new(self.derived.state(), self.options.secrets)
    }

    fn row_limit(&self) -> usize {
        if self.options.lists_all_rows { usize::MAX } else { MAX_ROWS }
    }

    /// A full time, or under a date heading only as much of the date as differs from it.
    fn timestamp(&self, time: Timestamp) -> String {
        if self.options.has_date_heading {
            short_time(time, Some(self.image().provenance().time))
        } else {
            HumanTime(time).to_string()
        }
    }

    /// `10:52:40` or `before 09:00:00`, in the form of [`Self::timestamp`].
    fn time(&self, time: EventTime) -> String {
        format_event_time(time, |time| self.timestamp(time))
    }

    /// ` since 10:52:40`, or nothing if the time is unknown.
    fn since(&self, time: Option<EventTime>) -> String {
        match time {
            Some(time) if time.time.0 >= 0 => {
                format!(" {}", format_since(time, |time| self.timestamp(time)))
            }
            _ => String::new(),
        }
    }

    fn last_change(&self, id: Id) -> Option<EventTime> {
        Some(self.derived.lifetime(&self.derived.object(id)?)?.changed)
    }

    /// `by T`, if an object has not changed since its first kept record.
    fn first_set_at(&self, id: &Id) -> Option<String> {
        let time = self.last_change(id.clone())?;
        self.derived
            .is_first_kept_record(id, time)
            .then(|| format!("by {}", self.timestamp(time.time)))
    }

    /// Links a row to something that exists only as long as the subject does.
    fn link_unless_removed(&self, row: Row, link: impl Into<String>) -> Row {
        if self.is_removed { row } else { row.with_link(link) }
    }

    fn link_to_object(&self, row: Row, id: Id) -> Row {
        self.link_unless_removed(row, self.tree().path(&self.tree().node_for_object(id)))
    }

    /// Explains why everything is offline, if no broker is up.
    fn add_stopped_cluster_note(&self, page: &mut Page) {
        if let Some(note) = stopped_cluster_note(self.image()) {
            page.line(to_sentence(&note), None);
        }
    }
}

/// An address as `--bootstrap-server` takes it, with brackets around an IPv6 host.
pub(crate) fn host_and_port(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}
