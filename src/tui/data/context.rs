//! The current state, and what the views share.

use super::diagnosis::{DiagnosisSummary, PendingDiagnosis};
use super::event_history::EventHistory;
use super::inputs::{Inputs, ReadOptions};
use super::liveness::Liveness;
use super::log_position::{LogPosition, MarkedState};
use crate::answers::partition::Troubles;
use crate::base::error::Error;
use crate::base::ids::Timestamp;
use crate::base::text::{DAY_MS, wall_clock};
use crate::export::OutputGuard;
use crate::history::HistoryIndex;
use crate::image::{Needs, Partition, State, TimelinePoint, Topic};
use crate::model::known::KnownImage;
use crate::model::nodes::NodeHistory;
use crate::model::{DerivedState, Id, Kind, state_with_elections};
use crate::query::table::{Filter, Table};
use crate::query::tree::{Annotation, Node, Secrets, StatusMark, Tree};
use crate::render::subject::{Mark, ProblemMarks, Subject, build_history_index};
use crate::tui::task::{Executor, Task, TaskProgress, Uncancelable};
use crate::tui::theme::Status;
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

/// A state that was read, or that a move in time led to.
#[derive(Clone, Debug)]
pub(crate) struct LoadedState {
    pub(crate) state: Arc<State>,
    pub(crate) log_position: LogPosition,
    /// The nodes that the last step to it changed, and those above them.
    pub(crate) step_changes: Arc<HashSet<Node>>,
    /// A mark that was set on the way.
    pub(crate) mark: Option<MarkedState>,
    pub(crate) message: Option<&'static str>,
    /// Its diagnosis, if that is known already.
    pub(crate) diagnosis: Option<Arc<DiagnosisSummary>>,
    /// Set when the files were opened, and not after a move.
    pub(crate) input: Option<Arc<Inputs>>,
    /// The history of its log, if that is known already.
    pub(crate) event_history: Option<Arc<EventHistory>>,
}

impl LoadedState {
    /// A state without time travel.
    pub(crate) fn new(state: Arc<State>) -> Self {
        let log_position = LogPosition::end_of(&state);
        let (step_changes, mark, message, diagnosis, input, event_history) = Default::default();
        Self { state, log_position, step_changes, mark, message, diagnosis, input, event_history }
    }

    /// Reads `copy`, or else the newest copy below the paths.
    pub(crate) fn open(
        paths: &[PathBuf],
        copy: Option<&Path>,
        options: &ReadOptions,
        progress: &TaskProgress,
    ) -> Result<Self, Error> {
        let (input, point) = Inputs::open(paths, copy, options, progress)?;
        Ok(Self {
            input: Some(Arc::new(input)),
            step_changes: Arc::default(),
            ..Self::from_point(point)
        })
    }

    /// The state at another moment.
    pub(crate) fn from_point(point: TimelinePoint) -> Self {
        let changes = &point.last_step_changes.first_changes;
        let step_changes =
            Arc::new(Tree::new(&point.state, Secrets::Masked).changed_nodes_and_ancestors(changes));
        Self {
            log_position: LogPosition::from_point(&point),
            step_changes,
            ..Self::new(Arc::new(point.state))
        }
    }
}

/// What stays the same whichever state is shown.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) secrets: Secrets,
    /// Whether a key may show secrets.
    pub(crate) may_reveal_secrets: bool,
    pub(crate) executor: Executor,
    /// How long a moment is on the screen before it is diagnosed.
    pub(crate) diagnosis_delay: Duration,
    /// The options that a command needs to read the files as the browser does.
    pub(crate) read_option_args: Vec<String>,
    /// The current time, if ages are shown.
    pub(crate) now: Option<Timestamp>,
    /// What `:w` must stay out of. None if nothing may be written, as under random keys.
    pub(crate) output_guard: Option<OutputGuard>,
}

/// The state on the screen. Views are given it with each call and keep nothing that borrows from
/// it. It is cheap to clone for a background task.
#[derive(Clone)]
pub(crate) struct Context {
    pub(crate) state: Arc<State>,
    pub(crate) input: Arc<Inputs>,
    pub(crate) secrets: Secrets,
    /// The diagnosis, once it is ready.
    pub(crate) diagnosis: Option<Arc<DiagnosisSummary>>,
    pub(super) pending_diagnosis: Arc<PendingDiagnosis>,
    /// Whether a moment before this one has had a diagnosis.
    has_had_diagnosis: bool,
    /// The history of the whole log, once it is ready.
    pub(crate) event_history: Option<Arc<EventHistory>>,
    /// At an earlier moment, the history up to then, once it is ready.
    pub(crate) past_history: Option<Arc<EventHistory>>,
    /// Starts what may take longer than a frame.
    pub(crate) executor: Executor,
    /// The position of the state in the log.
    pub(crate) log_position: LogPosition,
    /// The nodes that the last step changed, and those above them.
    pub(crate) step_changes: Arc<HashSet<Node>>,
    /// The point in time that diffs compare with.
    pub(crate) mark: Option<MarkedState>,
    /// Grows whenever a background result is added, so that views can catch up.
    pub(crate) results_revision: usize,
    /// How long ago the last record arrived, while a node is live.
    pub(crate) live_age_ms: i64,
    /// Set once the log of a followed node has fallen silent.
    pub(crate) silence: Option<Liveness>,
    tables: Arc<[OnceLock<Arc<OwnedTable>>; Kind::ALL.len()]>,
    derived: Arc<DerivedCache>,
    history_index: Arc<OnceLock<Option<HistoryIndex>>>,
    /// Held while the log is replayed for `derived`. It is shared with other moments.
    replay_lock: Arc<Mutex<()>>,
}

impl Context {
    /// What a view without rows says: `text`, unless its rows may be in records that are lost.
    pub(crate) fn empty_message<'a>(&self, text: &'a str) -> &'a str {
        if self.state.image().is_incomplete() {
            return "Unknown: some records could not be read.";
        }
        text
    }

    pub(crate) fn new(loaded: LoadedState, settings: &Settings) -> Self {
        let LoadedState {
            state,
            log_position,
            step_changes,
            mark,
            diagnosis,
            input,
            event_history,
            ..
        } = loaded;
        let input = input.unwrap_or_default();
        Self {
            derived: DerivedCache::build(&state, &input),
            state,
            input,
            event_history,
            past_history: None,
            secrets: settings.secrets,
            diagnosis,
            pending_diagnosis: Arc::new(PendingDiagnosis::after(Duration::ZERO)),
            has_had_diagnosis: false,
            executor: settings.executor.clone(),
            log_position,
            step_changes,
            mark,
            results_revision: 0,
            live_age_ms: 0,
            silence: None,
            tables: Arc::default(),
            history_index: Arc::default(),
            replay_lock: Arc::default(),
        }
    }

    /// Another moment of the same log.
    pub(crate) fn at_moment(&self, loaded: LoadedState, diagnosis_delay: Duration) -> Self {
        let LoadedState {
            state, log_position, step_changes, mark, diagnosis, event_history, ..
        } = loaded;
        let mark = mark.or_else(|| self.mark.clone());
        let derived = DerivedCache::build(&state, &self.input);
        Self {
            state,
            log_position,
            step_changes,
            mark,
            diagnosis,
            pending_diagnosis: Arc::new(PendingDiagnosis::after(diagnosis_delay)),
            has_had_diagnosis: self.has_had_diagnosis || self.diagnosis.is_some(),
            event_history: event_history.or_else(|| self.event_history.clone()),
            past_history: None,
            tables: Arc::default(),
            derived,
            history_index: Arc::default(),
            ..self.clone()
        }
    }

    /// Whether a move in time has taken the diagnosis away, and the next one is not ready.
    pub(crate) fn awaits_new_diagnosis(&self) -> bool {
        self.has_had_diagnosis && self.diagnosis.is_none()
    }

    /// For a state that stays on the screen while another moment loads.
    pub(crate) fn withdraw_diagnosis(&mut self) {
        self.has_had_diagnosis |= self.diagnosis.take().is_some();
    }

    pub(crate) fn with_secrets(&self, secrets: Secrets) -> Self {
        Self {
            secrets,
            event_history: None,
            past_history: None,
            tables: Arc::default(),
            history_index: Arc::default(),
            ..self.clone()
        }
    }

    /// For a list that builds its rows later, and may outlive this moment.
    pub(crate) fn without_tables_and_events(&self) -> Self {
        Self { mark: None, ..self.with_secrets(self.secrets) }
    }

    /// Has the history read again, up to the NoOp records that have arrived since.
    pub(crate) fn forget_history_index(&mut self) {
        self.history_index = Arc::default();
    }

    /// The time that durations count up to. On a live screen it goes on between records.
    pub(crate) fn present(&self) -> Option<Timestamp> {
        Some(Timestamp(self.log_position.time?.0.saturating_add(self.live_age_ms)))
    }

    pub(crate) fn present_second(&self) -> Option<i64> {
        Some(self.present()?.0 / 1000)
    }

    /// Starts a task that works on a copy of the context. It is an `Option`, as `take_if_finished`
    /// takes it.
    pub(crate) fn spawn<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self, &TaskProgress) -> Option<T> + Send + 'static,
    ) -> Option<Task<T>> {
        let ctx = self.clone();
        Some(self.executor.spawn(move |progress| work(&ctx, progress)))
    }

    /// Whether the cluster was shut down, so that fenced brokers and offline partitions are
    /// expected.
    pub(crate) fn is_cluster_stopped(&self) -> bool {
        self.diagnosis.as_ref().is_some_and(|diagnosis| diagnosis.is_cluster_stopped)
    }

    /// The history as it was known at the moment on the screen, once it is ready.
    pub(crate) fn history_until_now(&self) -> Option<&EventHistory> {
        let history =
            if self.log_position.is_end { &self.event_history } else { &self.past_history };
        history.as_deref()
    }

    /// Whether the state is from before the oldest snapshot, and has unknown values.
    pub(crate) fn is_partly_known(&self) -> bool {
        self.state.image().unknowns().is_some()
    }

    pub(crate) fn knows(&self, needs: Needs) -> bool {
        needs.are_met_by(self.state.image())
    }

    /// False if there is only a snapshot.
    pub(crate) fn has_log_history(&self) -> bool {
        let log = self.state.image().log();
        let may_have_events = || !log.segments().is_empty() || log.may_have_unread_history();
        self.event_history
            .as_ref()
            .map_or_else(may_have_events, |events| events.log_range.is_some())
    }

    /// Whether the state only shows how nodes and partitions were last seen.
    pub(crate) fn is_state_outdated(&self) -> bool {
        self.silence.is_some() || self.marks().is_some_and(|marks| marks.is_state_outdated)
    }

    /// None until the diagnosis is ready.
    pub(crate) fn marks(&self) -> Option<&ProblemMarks> {
        Some(&self.diagnosis.as_ref()?.marks)
    }

    /// The worst problem that is about a subject.
    pub(crate) fn subject_mark(&self, subject: Subject) -> Option<&Mark> {
        self.marks()?.of_subject(subject).first()
    }

    /// The worst problem that is about a node of the tree.
    pub(crate) fn node_mark(&self, node: &Node) -> Option<&Mark> {
        let marks = self.marks()?;
        match (Subject::from_node(node, self.state.image()), node.object_id()?) {
            (Some(subject), _) => self.subject_mark(subject),
            (None, Id::Voter(id)) => self.subject_mark(Subject::Controller(id)),
            (None, _) => marks.of_tree_path(self.tree().path(node)).first(),
        }
    }

    /// The state of a node, given its annotation.
    pub(crate) fn node_status(&self, node: &Node, annotation: &Annotation) -> Status {
        // An annotation does not know min.insync.replicas.
        if let Node::Topic(_, id) | Node::Partition(_, id, _) = node
            && let Some(topic) = self.state.image().topics().by_id(*id)
        {
            let mut partitions = topic.partitions();
            if let Node::Partition(_, _, number) = node {
                partitions = topic.partition(*number).map(std::slice::from_ref).unwrap_or_default();
            }
            return self.troubles(topic, partitions).status().with_mark(self.node_mark(node));
        }
        if node
            .object_id()
            .is_some_and(|id| KnownImage::new(self.state.image()).has_only_id_of(&id))
        {
            return Status::LastSeen;
        }

        let mark = annotation
            .status
            .filter(|mark| !self.is_cluster_stopped() || *mark == StatusMark::Decommissioned);
        mark.map_or(Status::Plain, Status::from).with_mark(self.node_mark(node))
    }

    /// What is wrong with some partitions of a topic.
    pub(crate) fn troubles(&self, topic: &Topic, partitions: &[Partition]) -> Troubles {
        if self.is_cluster_stopped() {
            return Troubles::none(partitions);
        }
        self.with_state_alone(|derived| Troubles::count(Some(topic), partitions, derived))
    }

    /// The position of the open copy in [`Inputs::copies_if_several`].
    pub(crate) fn current_copy_index(&self) -> Option<usize> {
        let path = self.state.image().log().path();
        self.input.copies_if_several.iter().position(|copy| copy.path == path)
    }

    pub(crate) fn tree(&self) -> Tree<'_> {
        Tree::new(&self.state, self.secrets).with_server_properties(&self.input.server_properties)
    }

    /// Prefers a topic's by-name node to its by-id node.
    pub(crate) fn prefer_by_name_node(&self, node: Node) -> Node {
        match node {
            Node::Topic(_, id) => self.tree().node_for_object(Id::Topic(id)),
            Node::Partition(_, id, number) => {
                self.tree().node_for_object(Id::Partition(id, number))
            }
            node => node,
        }
    }

    /// Reads values that may need a replay of the log, which then happens once per state. Slow, so
    /// call it from a task. None if canceled.
    pub(crate) fn with_derived_state<'w, T>(
        &'w self,
        progress: &TaskProgress,
        read: impl for<'a> FnOnce(&'w DerivedState<'a>) -> T,
    ) -> Option<T> {
        // A replay cannot be interrupted, so those of moments that were left meanwhile must not
        // even start. One at a time also bounds the memory.
        let _guard = self.replay_lock.lock();
        progress
            .continue_unless_canceled()
            .map(|()| self.derived.with_dependent(|_, derived| read(&derived.with_replay)))
    }

    /// Reads values that need no replay, and so does not wait for one.
    pub(crate) fn with_state_alone<T>(&self, read: impl FnOnce(&DerivedState<'_>) -> T) -> T {
        self.derived.with_dependent(|_, derived| read(&derived.without_replay))
    }

    /// The index that pages take their history from. The first call replays the log, so call it
    /// from [`Context::with_derived_state`].
    pub(crate) fn history_index(&self, progress: &TaskProgress) -> Option<&HistoryIndex> {
        // The next page needs the index as much as the one that was just left.
        let progress = Uncancelable(progress);
        let files = &self.input.server_properties;
        let build = || {
            let (index, replayed) =
                build_history_index(&self.state, files, self.secrets, &progress)?;
            // At the end the timeline asks too, and it needs no second state.
            if !self.log_position.is_end
                && let Some(state) = replayed
            {
                self.derived
                    .with_dependent(|_, it| it.with_replay.cache_fully_replayed_state(state));
            }
            Some(index)
        };
        self.history_index.get_or_init(build).as_ref()
    }

    /// The time whose date other times may leave out. There is none unless all that the files cover
    /// happened on the day in the header.
    pub(crate) fn time_with_obvious_date(&self) -> Option<Timestamp> {
        let day = |time: Timestamp| wall_clock(time).0.div_euclid(DAY_MS);
        let shown = self.log_position.time?;
        let ends = [self.input.first_time, self.input.last_time];
        ends.into_iter().flatten().all(|end| day(end) == day(shown)).then_some(shown)
    }

    /// The past of the nodes; see [`Context::with_derived_state`].
    pub(crate) fn kafka_node_history(&self, progress: &TaskProgress) -> Option<&NodeHistory> {
        self.with_derived_state(progress, |derived| derived.node_history())
    }

    /// The table that `list` would test with these filters. Slow, so call it from a task.
    pub(crate) fn table(&self, kind: Kind, filters: &[Filter]) -> Arc<OwnedTable> {
        let build = || Arc::new(OwnedTable::build(self, kind, filters));
        if Table::depends_on_filters(kind) {
            return build();
        }
        self.tables[kind as usize].get_or_init(build).clone()
    }

    /// The table of `list problems`, which has those of the diagnosis. None if canceled.
    pub(crate) fn problem_table(&self, progress: &TaskProgress) -> Option<Arc<OwnedTable>> {
        let diagnosis = DiagnosisSummary::get_or_diagnose(self, progress)?;
        let state = Arc::new(self.state.with_defects_from(diagnosis.table_rows.clone()));
        Some(Arc::new(OwnedTable::of_state(state, self, Kind::Problem, &[])))
    }
}

struct DerivedStates<'a> {
    with_replay: DerivedState<'a>,
    without_replay: DerivedState<'a>,
}

self_cell::self_cell!(
    /// What is derived from a state, shared by all tasks.
    struct DerivedCache {
        owner: (Arc<State>, Arc<Inputs>),
        #[not_covariant]
        dependent: DerivedStates,
    }
);

impl DerivedCache {
    fn build(state: &Arc<State>, input: &Arc<Inputs>) -> Arc<Self> {
        let owner = (state.clone(), input.clone());
        Arc::new(Self::new(owner, |(state, input)| {
            let files = &input.server_properties;
            let without_replay = DerivedState::with_server_properties(state, files);
            let with_replay = DerivedState::with_server_properties(state, files)
                .with_full_replay()
                .with_authorizer_of(&without_replay);
            DerivedStates { with_replay, without_replay }
        }))
    }
}

self_cell::self_cell!(
    /// A table that owns its state.
    pub(crate) struct OwnedTable {
        owner: (Arc<State>, Arc<Inputs>),
        #[not_covariant]
        dependent: Table,
    }
);

impl OwnedTable {
    fn build(ctx: &Context, kind: Kind, filters: &[Filter]) -> Self {
        let state =
            state_with_elections(&ctx.state, kind).map_or_else(|| ctx.state.clone(), Arc::new);
        Self::of_state(state, ctx, kind, filters)
    }

    fn of_state(state: Arc<State>, ctx: &Context, kind: Kind, filters: &[Filter]) -> Self {
        let owned = Self::new((state, ctx.input.clone()), |(state, input)| {
            let derived = DerivedState::with_server_properties(state, &input.server_properties);
            let derived = ctx.with_state_alone(|shared| derived.with_authorizer_of(shared));
            Table::for_listing(derived, kind, ctx.secrets == Secrets::Revealed, filters)
        });

        // Warm the shared caches here, off the UI thread. The history waits until it is asked for.
        owned.with_dependent(|_, table| {
            if let Some(object) = table.cursor().seek(0) {
                for field in kind.fields().filter(|field| !field.needs_history) {
                    table.comparable_value(field, object);
                }
            }
        });
        owned
    }
}
