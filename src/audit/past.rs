//! Collects partition events during replay.

use super::{Context, Violations, Watcher};
use crate::ids::Uuid;
use crate::image::{Change, Partition};
use crate::model::Id;
use crate::problem::Fix;
use crate::source::RecordRef;

/// Called on partition changes that are not routine (see `Hears::Notable`). Returns a description of the event, to which
/// the time is appended.
type Befell = fn(&Partition, &Partition) -> Option<String>;

/// Called after the replay: whether the event turned out to be harmless.
type Harmless = fn(&Context<'_>, &Befallen) -> bool;

/// Returns a fix step to add to the rule's general advice.
type Help = fn(&Context<'_>, &Befallen) -> Option<String>;

/// An event on a partition.
#[derive(Debug)]
pub struct Befallen {
    pub topic: Uuid,
    pub before: Partition,
    /// The partition right after the event.
    pub after: Partition,
    at: RecordRef,
    what: String,
}

/// Partition events and their records. Keeps only the first ones, since a log may have millions.
#[derive(Debug)]
pub struct PastOfPartitions {
    befell: Befell,
    harmless: Harmless,
    help: Help,
    first: Vec<Befallen>,
    more: u64,
}

impl PastOfPartitions {
    /// `befell` receives the partition before and after each change.
    pub fn new(befell: Befell, harmless: Harmless) -> Self {
        Self { befell, harmless, help: |_, _| None, first: Vec::new(), more: 0 }
    }

    /// Adds a fix step, taken from the first event for which `help` returns one.
    pub fn with_help(self, help: Help) -> Self {
        Self { help, ..self }
    }

    const KEPT: usize = 10_000;
}

impl Watcher for PastOfPartitions {
    fn change(&mut self, at: RecordRef, change: &Change) {
        let Change::Partition { topic, before: Some(before), after } = change else {
            return;
        };
        let Some(what) = (self.befell)(before, after) else {
            return;
        };
        if self.first.len() < Self::KEPT {
            self.first.push(Befallen { topic: *topic, before: before.clone(), after: after.clone(), at, what });
        } else {
            self.more = self.more.saturating_add(1);
        }
    }

    fn finish(self: Box<Self>, context: &Context<'_>, hits: &mut Violations<'_>) {
        let topics = context.image().topics();
        let mut help = None;
        for befallen in self.first {
            // Deleted topics no longer matter.
            if topics.by_id(befallen.topic).is_none() || (self.harmless)(context, &befallen) {
                continue;
            }
            help = help.or_else(|| (self.help)(context, &befallen));
            let Befallen { topic, after, at, what, .. } = befallen;
            hits.add_if_room(|| (Id::Partition(topic, after.id()), Some(at), format!("{what} {}", context.at(at))));
        }
        hits.add_unnamed(self.more);
        if let Some(help) = help {
            hits.fix(Fix::new(help));
            hits.advise();
        }
    }
}
