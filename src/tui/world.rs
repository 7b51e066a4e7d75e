//! The current state, and what the views share.

use super::judged::Judged;
use super::time::{Here, Mark, SharedTimeline};
use super::work::Work;
use super::{Commands, Seen};
use crate::ids::Timestamp;
use crate::image::{State, Stop, Timeline};
use crate::log::Options;
use crate::model::Kind;
use crate::table::Table;
use crate::tree::{Node, Note, Secrets, Sign, TopicsBy, Tree};
use std::collections::HashSet;
use std::sync::{Arc, Mutex, OnceLock};

#[derive(Clone, Debug)]
pub(super) struct Loaded {
    pub(super) state: Arc<State>,
    /// Its position in the log.
    pub(super) here: Here,
    /// The nodes that the last step to it changed, and those above them.
    pub(super) changed: Arc<HashSet<Node>>,
    /// A mark that was set on the way.
    pub(super) mark: Option<Mark>,
    pub(super) said: Option<&'static str>,
    /// Its diagnosis, if it has been shown before.
    pub(super) judged: Option<Arc<Judged>>,
    /// The timeline; set only on the first load.
    pub(super) timeline: Option<(SharedTimeline, Options)>,
}

impl Loaded {
    /// A state by itself.
    pub(super) fn new(state: Arc<State>) -> Self {
        Self {
            here: Here::alone(&state),
            changed: Arc::default(),
            mark: None,
            said: None,
            judged: None,
            timeline: None,
            state,
        }
    }

    /// The state that a timeline was opened at.
    pub(super) fn first(timeline: Timeline, stop: Stop) -> Self {
        let options = timeline.options().clone();
        Self {
            // Nobody has moved yet.
            changed: Arc::default(),
            timeline: Some((Arc::new(Mutex::new(timeline)), options)),
            ..Self::at(stop)
        }
    }

    /// The state at another moment.
    pub(super) fn at(stop: Stop) -> Self {
        let here = Here::of(&stop);
        let tree = Tree::new(&stop.state, Secrets::Masked);
        let changed = Arc::new(tree.changed(&stop.effects.changes));
        let state = Arc::new(stop.state);
        Self { here, changed, mark: None, said: None, judged: None, timeline: None, state }
    }
}

/// What is the same for every state being shown.
#[derive(Clone)]
pub(super) struct Given {
    pub(super) secrets: Secrets,
    /// Whether a key may show them.
    pub(super) may_reveal: bool,
    /// Starts what may take longer than a frame.
    pub(super) work: Work,
    /// Runs the commands of `kraftlens`.
    pub(super) commands: Arc<dyn Commands>,
    /// The current time, if ages are shown.
    pub(super) now: Option<Timestamp>,
}

impl std::fmt::Debug for Given {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Given").finish_non_exhaustive()
    }
}

/// A state on the screen. Views are given it with each call and keep nothing that borrows from it.
pub(super) struct World {
    pub(super) state: Arc<State>,
    pub(super) secrets: Secrets,
    /// The diagnosis, once it is ready.
    pub(super) judged: Option<Arc<Judged>>,
    /// Whether other moments take over this diagnosis. Only for random keys, where audits would take most of the time.
    pub(super) keeps_diagnosis: bool,
    /// Starts what may take longer than a frame.
    pub(super) work: Work,
    /// Runs the commands of `kraftlens`.
    pub(super) commands: Arc<dyn Commands>,
    /// The current time, if ages are shown.
    pub(super) now: Option<Timestamp>,
    /// Its position in the log.
    pub(super) here: Here,
    /// The nodes that the last step changed, and those above them.
    pub(super) changed: Arc<HashSet<Node>>,
    /// The point in time that diffs compare with.
    pub(super) mark: Option<Mark>,
    /// How it was read: other paths are read so too.
    pub(super) options: Options,
    sheets: Arc<[OnceLock<Arc<Sheet>>; Kind::ALL.len()]>,
}

impl std::fmt::Debug for World {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("World").field(&self.here.offset).finish()
    }
}

impl World {
    pub(super) fn new(loaded: Loaded, given: Given) -> Self {
        let Loaded { state, here, changed, mark, said: _, judged, timeline } = loaded;
        let Given { secrets, work, commands, now, .. } = given;
        Self {
            judged,
            keeps_diagnosis: false,
            state,
            secrets,
            work,
            commands,
            now,
            here,
            changed,
            mark,
            options: timeline.map(|(_, options)| options).unwrap_or_default(),
            sheets: Arc::default(),
        }
    }

    /// The state, to be looked at in another way.
    pub(super) fn loaded(&self) -> Loaded {
        Loaded {
            state: self.state.clone(),
            here: self.here.clone(),
            changed: self.changed.clone(),
            mark: self.mark.clone(),
            said: None,
            judged: self.judged.clone(),
            timeline: None,
        }
    }

    /// Another moment of the same log.
    pub(super) fn moved(&self, loaded: Loaded) -> Self {
        let given = Given {
            secrets: self.secrets,
            may_reveal: false,
            work: self.work.clone(),
            commands: self.commands.clone(),
            now: self.now,
        };
        let mark = loaded.mark.clone().or_else(|| self.mark.clone());
        let judged = if self.keeps_diagnosis { self.judged.clone() } else { loaded.judged.clone() };
        Self { mark, judged, options: self.options.clone(), ..Self::new(loaded, given) }
    }

    /// The same state at a later end of the log.
    pub(super) fn grown(&mut self, state: Arc<State>, here: &Here) {
        self.state = state;
        self.here = here.clone();
    }

    /// The state for commands to run against.
    pub(super) fn seen(&self) -> Seen {
        Seen {
            state: self.state.clone(),
            moment: (!self.here.is_end).then_some(self.here.offset),
            secrets: self.secrets,
        }
    }

    /// The sign beside a node.
    pub(super) fn sign(&self, note: &Note) -> Option<Sign> {
        let is_stopped = self.judged.as_ref().is_some_and(|judged| judged.is_stopped());
        note.sign.filter(|sign| !is_stopped || *sign == Sign::Decommissioned)
    }

    pub(super) fn tree(&self) -> Tree<'_> {
        Tree::new(&self.state, self.secrets)
    }

    /// Prefers a topic's by-name node to its by-id node.
    pub(super) fn familiar(&self, node: Node) -> Node {
        familiar(&self.state, node)
    }

    /// The table of a kind, when it has been made.
    pub(super) fn sheet(&self, kind: Kind) -> Option<Arc<Sheet>> {
        self.sheets.get(kind as usize)?.get().cloned()
    }

    /// Builds and caches the table of a kind. Slow, so call it from a task.
    pub(super) fn sheet_maker(&self, kind: Kind) -> impl Fn() -> Arc<Sheet> + Send + use<> {
        let (sheets, state, secrets) = (self.sheets.clone(), self.state.clone(), self.secrets);
        move || {
            let make = || Arc::new(Sheet::of(state.clone(), secrets, kind));
            match sheets.get(kind as usize) {
                Some(sheet) => sheet.get_or_init(make).clone(),
                None => make(),
            }
        }
    }
}

pub(super) fn familiar(state: &State, node: Node) -> Node {
    let topics = state.image().topics();
    let named = |id| {
        let name = topics.by_id(id).map(|topic| topic.name());
        name.and_then(|name| topics.by_name(name)).is_some_and(|topic| topic.id() == id)
    };
    match node {
        Node::Topic(_, id) if named(id) => Node::Topic(TopicsBy::Name, id),
        Node::Partition(_, id, n) if named(id) => Node::Partition(TopicsBy::Name, id, n),
        node => node,
    }
}

self_cell::self_cell!(
    /// A table that owns its state.
    pub(super) struct Sheet {
        owner: Arc<State>,
        #[not_covariant]
        dependent: Table,
    }
);

impl Sheet {
    fn of(state: Arc<State>, secrets: Secrets, kind: Kind) -> Self {
        let sheet = Self::new(state, |state| Table::new(state, kind, secrets == Secrets::Revealed));
        // Warm the shared caches here, off the UI thread.
        sheet.with_dependent(|_, table| {
            if let Some(object) = table.cursor().at(0) {
                kind.fields().for_each(|field| drop(table.value(field, object)));
            }
        });
        sheet
    }
}

impl std::fmt::Debug for Sheet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.with_dependent(|_, table| f.debug_tuple("Sheet").field(&table.kind()).finish())
    }
}
