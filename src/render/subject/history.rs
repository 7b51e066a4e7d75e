//! The lanes and events of one subject.

use super::{PageBuilder, Subject};
use crate::base::ids::Uuid;
use crate::base::text::{HumanTime, Thousands, counted};
use crate::history::{
    ClusterEvent, ClusterEventKind, ClusterHistory, Focus, HistoryBounds, HistoryIndex,
    HistoryOptions, IntervalKind, PointInTime,
};
use crate::image::{Image, Progress, State};
use crate::log::ServerProperties;
use crate::model::known::KnownImage;
use crate::model::nodes::EventTime;
use crate::model::{DerivedState, Kind, Object, Selector, find_topic};
use crate::query::tree::Secrets;
use crate::render::lanes::{Lane, LaneState, Lanes};
use crate::render::{Link, Page, Row, Tone};

const MAX_EVENTS: usize = 50;
/// This many planned leader changes in a row share a line.
const MIN_FOLDED_EVENTS: usize = 4;
/// Each record is matched with each of them, so for more it is faster to index all objects.
const MAX_FOCUSED_SUBJECTS: usize = 20;

/// The index for the pages of a state, and that state as its replay has left it. `None` if
/// canceled.
pub(crate) fn build_history_index(
    state: &State,
    server_properties: &[ServerProperties],
    secrets: Secrets,
    progress: &dyn Progress,
) -> Option<(HistoryIndex, Option<State>)> {
    let log = ClusterHistory::longest_log(state.image().log());
    let options = index_options(server_properties, secrets);
    HistoryIndex::replay_keeping_state(&log, &options, None, progress)
}

/// Like [`build_history_index`], or with `subjects` only for their pages. The same replay also
/// gives `derived` the times of its partitions.
pub(crate) fn build_history_index_for(
    derived: &DerivedState<'_>,
    subjects: Option<&[Subject]>,
    secrets: Secrets,
) -> Option<HistoryIndex> {
    let log = ClusterHistory::longest_log(derived.state().image().log());
    let options = index_options(derived.server_properties(), secrets);
    let focus = subjects.filter(|it| it.len() <= MAX_FOCUSED_SUBJECTS).map(|subjects| {
        let mut focus = Focus::default();
        subjects.iter().for_each(|it| it.add_to_focus(derived.state().image(), &mut focus));
        focus
    });
    let (index, state) = HistoryIndex::replay_keeping_state(&log, &options, focus, &())?;
    if let Some(state) = state {
        derived.cache_fully_replayed_state(state);
    }
    Some(index)
}

fn index_options(server_properties: &[ServerProperties], secrets: Secrets) -> HistoryOptions {
    HistoryOptions {
        reveals_secrets: secrets == Secrets::Revealed,
        server_properties: server_properties.to_vec(),
        ..HistoryOptions::default()
    }
}

impl Subject {
    /// A warning if its history may lack a revocation.
    pub(crate) fn describe_unknown_removals(&self, index: &HistoryIndex) -> Option<String> {
        if !matches!(self, Self::Topic(_) | Self::User(_)) {
            return None;
        }
        let removals = index.unknown_acl_removals();
        let time = HumanTime(removals.last()?.time);
        let acls = counted(removals.len(), "unknown ACL was", "unknown ACLs were");
        Some(format!("{acls} removed by {time}, and may have applied to it."))
    }

    /// Its events and intervals. `None` if it is a topic that `image` lacks, unless the files have
    /// only its ID, and for a group.
    pub(crate) fn history(&self, image: &Image, index: &HistoryIndex) -> Option<ClusterHistory> {
        Some(match self {
            Self::Topic(name) => {
                let Some(topic) = find_topic(image, name) else {
                    let id = id_of_nameless_topic(name, image)?;
                    let is_nameless = KnownImage::new(image).topic(id).is_err()
                        || index.deletion_of_nameless_topic(id).is_some();
                    return is_nameless.then(|| index.of_nameless_topic(id));
                };
                index.of_partitions(
                    topic,
                    None,
                    Selector::Named(Kind::Topic, (**topic.name()).into()),
                )
            }
            Self::Partition(name, number) => {
                let selector = Selector::Partition((**name).into(), *number);
                index.of_partitions(find_topic(image, name)?, Some(*number), selector)
            }
            _ => index.of_objects(self.selector_of_user_or_node()?),
        })
    }

    fn selector_of_user_or_node(&self) -> Option<Selector> {
        match self {
            // A wildcard in the name of a user is none.
            Self::User(name) => Some(Selector::User(name.strip_prefix("User:")?.into())),
            Self::Broker(_) | Self::Controller(_) => self.to_string().parse().ok(),
            Self::Topic(_) | Self::Partition(..) | Self::Coordinated(..) => None,
        }
    }

    /// Adds all that [`Self::history`] may look up.
    fn add_to_focus(&self, image: &Image, focus: &mut Focus) {
        let (Self::Topic(name) | Self::Partition(name, _)) = self else {
            if let Some(partition) = self.coordinating_object(image) {
                partition.add_to_focus(image, focus);
            }
            return focus.selectors.extend(self.selector_of_user_or_node());
        };

        let (id, name) = match find_topic(image, name) {
            Some(topic) => (topic.id(), topic.name().to_string()),
            None => match id_of_nameless_topic(name, image) {
                Some(id) => (id, id.to_string()),
                None => return,
            },
        };
        focus.topics.push(id);
        focus.selectors.push(Selector::Named(Kind::Topic, name.as_str().into()));
    }
}

/// The ID that a name may stand for, if `image` has no such topic.
fn id_of_nameless_topic(name: &str, image: &Image) -> Option<Uuid> {
    let named = KnownImage::new(image).topic_from_before_gap(name);
    named.map(|(id, _)| id).or_else(|| name.parse().ok())
}

impl<'a> PageBuilder<'_, 'a> {
    /// The history of the subject alone. `None` without an index.
    pub(super) fn read_history(&self) -> Option<ClusterHistory> {
        self.subject.history(self.image(), self.options.history?)
    }

    /// Adds the lanes that have anything to show, and the events, newest first.
    pub(super) fn add_history(
        &self,
        history: &ClusterHistory,
        mut lanes: Vec<Lane>,
        page: &mut Page,
    ) {
        let mut body = Page::default();
        let Some(range) = history.replayed_range else {
            let log = self.image().log();
            if log.rewind().is_some() {
                body.note("The records in these files begin after this point.");
            } else if self.is_removed || log.is_joined() || log.is_in_series() {
                // The files have a history, but none up to this state.
                return;
            } else {
                body.note("These files have no log, so there is no history.");
            }
            return page.wide_section("History", body);
        };

        lanes.retain(|lane| !lane.is_empty());
        for interval in &history.intervals {
            if interval.kind == IntervalKind::ClusterStateUnknown {
                for lane in &mut lanes {
                    lane.add(LaneState::Unknown, interval.start, interval.end);
                }
            }
        }
        if !lanes.is_empty() {
            body.lanes(Lanes { range, lanes });
        }

        let rows = self.event_rows(&history.events);
        if let Some(index) = self.options.history
            && let Some(note) = self.subject.describe_unknown_removals(index)
        {
            body.note(note);
        } else if rows.is_empty() {
            body.note("It has no events up to this point.");
        }
        body.rows(rows);
        // The axis shows where the history starts.
        let gaps = history.coverage.gaps(HistoryBounds::default());
        for gap in gaps.iter().filter(|gap| gap.from.is_some()).take(self.row_limit()) {
            body.note(gap.to_string());
        }
        page.wide_section("History", body);
    }

    /// A rolling restart moves each leader twice, which would bury all other events of a topic.
    fn event_rows(&self, events: &[ClusterEvent]) -> Vec<Row> {
        let to_row = |event: &ClusterEvent| event_row(self.timestamp(event.start.time), event);
        let mut rows = Vec::new();
        for run in events.chunk_by(|a, b| only_moves_leaders(a) && only_moves_leaders(b)).rev() {
            let is_of_broker = matches!(self.subject, Subject::Broker(_));
            if run.len() < MIN_FOLDED_EVENTS || is_of_broker || self.options.lists_all_rows {
                rows.extend(run.iter().rev().map(to_row));
                continue;
            }

            let moves = Thousands(run.iter().map(|event| event.effects.leader_changes).sum());
            let mut what =
                counted(moves, "planned leader change", "planned leader changes").to_string();
            let restarts = run.iter().filter(|event| event.is_aggregate()).count();
            if restarts > 0 {
                what = format!("{} and {what}", counted(restarts, "restart", "restarts"));
            }
            let end = self.timestamp(run[run.len() - 1].end.time);
            let text = format!("{what}, until {end}");
            rows.push(Row { text, ..to_row(&run[0]) });
        }

        let total = rows.len();
        rows.truncate(self.row_limit().max(MAX_EVENTS));
        rows.extend(Row::and_n_more((total - rows.len()) as u64));
        rows
    }

    /// Adds the history of a topic or a partition.
    pub(super) fn add_availability_history(&self, object: &Object<'a>, page: &mut Page) {
        let Some(history) = self.read_history() else { return };
        let created = self.derived.lifetime(object).map(|lifetime| lifetime.created);

        let mut writable = Lane::writable(&history.intervals);
        let mut in_sync = Lane::new("all in sync");
        // An unbroken lane would promise that no write was ever refused.
        if !writable.is_empty() || !history.coverage.may_miss_outages {
            add_period(&mut writable, created, None, &history);
            add_unknown_health(&mut writable, &history);
            self.add_possible_refusals(&mut writable, object, &history);
        }
        add_period(&mut in_sync, created, None, &history);
        add_unknown_health(&mut in_sync, &history);
        for interval in &history.intervals {
            match interval.kind {
                IntervalKind::PartitionsOffline(_) => {
                    in_sync.add(LaneState::Down, interval.start, interval.end);
                }
                // A reassignment lasts only as long as one of its replicas is not in sync.
                IntervalKind::UnderReplicated { .. } | IntervalKind::Reassignment(_) => {
                    in_sync.add(LaneState::Degraded, interval.start, interval.end);
                }
                _ => {}
            }
        }
        self.add_history(&history, vec![writable, in_sync], page);
    }

    /// While min.insync.replicas is unknown, any missing replica may be one too many.
    fn add_possible_refusals(
        &self,
        lane: &mut Lane,
        object: &Object<'a>,
        history: &ClusterHistory,
    ) {
        for period in &history.coverage.possible_refusals.periods {
            lane.add(LaneState::Unproven, period.start, period.end);
        }

        let Some((index, topic)) = self.options.history.zip(object.topic()) else { return };
        let unknown = index.offsets_of_unknown_min_isr(topic.name());
        for interval in &history.intervals {
            if matches!(interval.kind, IntervalKind::UnderReplicated { .. })
                && unknown.iter().any(|offsets| offsets.contains(&interval.start.offset))
            {
                lane.add(LaneState::Unproven, interval.start, interval.end);
            }
        }
    }
}

/// Marks the time before the first record that shows the state of a lane's partitions.
fn add_unknown_health(lane: &mut Lane, history: &ClusterHistory) {
    for &(start, end) in &history.coverage.unknown_health {
        lane.add(LaneState::Unproven, start, end);
    }
}

/// An event after its formatted `time`, with a link to the timeline.
pub(crate) fn event_row(time: String, event: &ClusterEvent) -> Row {
    Row::new(time, event.summary())
        .with_tone(event.severity().and_then(Tone::from_severity))
        .with_link(Link::Event(event.start.offset))
}

/// Whether it is a restart or an election that did nothing to partitions but move leaders.
fn only_moves_leaders(event: &ClusterEvent) -> bool {
    let is_planned = matches!(
        event.kind,
        ClusterEventKind::Restart { .. } | ClusterEventKind::OtherPartitionChanges
    );
    is_planned
        && event.severity().is_none()
        && (event.effects.is_empty() || event.effects.only_moves_leaders())
}

/// Marks a lane as up between two times. They default to the ends of the history.
pub(super) fn add_period(
    lane: &mut Lane,
    since: Option<EventTime>,
    until: Option<EventTime>,
    history: &ClusterHistory,
) {
    let Some((first, last)) = history.replayed_range else { return };
    let point = |time: EventTime| PointInTime { offset: time.offset, time: time.time }.max(first);
    lane.add(LaneState::Up, since.map_or(first, point), until.map_or(last, point));
}
