//! Collects the objects that violate a rule: counts all of them and keeps the first few.

use super::baseline::Accepted;
use super::{Check, Context, Parameters, Rule, Shortage, Summary};
use crate::analysis::admin_endpoints;
use crate::image::{Image, place};
use crate::kafka::tools::AdminCommand;
use crate::model::{Id, Kind};
use crate::problem::{Consequence, ConsequenceKind, Evidence, Fix, Problem, Severity, Witness};
use crate::source::RecordRef;
use crate::text::{Thousands, listed};
use std::path::Path;

/// The objects that violate one rule.
#[derive(Debug)]
pub struct Violations<'a> {
    rule: &'static Rule,
    image: &'a Image,
    limit: usize,
    known: Option<&'a Accepted>,
    accepted: u64,
    evidence: Evidence,
    consequences: Vec<Consequence>,
    fixes: Vec<Fix>,
    of: Option<u64>,
    severity: Severity,
    headline: Option<String>,
    says: Summary,
    kafka: Option<&'static str>,
    /// The first objects.
    ids: Vec<Id>,
}

impl<'a> Violations<'a> {
    /// The default number of objects listed per problem.
    pub const NAMED: usize = 100;
    /// How many objects are named in a summary, and get a command of their own.
    const IDS: usize = 3;

    pub(super) fn new(rule: &'static Rule, image: &'a Image, parameters: &'a Parameters) -> Self {
        Self {
            rule,
            image,
            limit: parameters.objects,
            known: parameters.baseline.of_code(rule.code.id),
            accepted: 0,
            evidence: Evidence::default(),
            consequences: Vec::new(),
            fixes: Vec::new(),
            of: None,
            severity: rule.code.severity,
            headline: None,
            says: rule.says,
            kafka: None,
            ids: Vec::new(),
        }
    }

    /// Adds an object, with a description and the responsible record, if any.
    pub fn add(&mut self, object: &Id, record: impl Into<Option<RecordRef>>, what: impl Into<String>) {
        let record = record.into();
        self.add_if_room(|| (object.clone(), record, what.into()));
    }

    /// Lazy variant of `add` for millions of objects: calls `tell` only to list the object or look it up in the
    /// baseline. Returns false if the baseline accepts it.
    pub fn add_if_room(&mut self, tell: impl FnOnce() -> (Id, Option<RecordRef>, String)) -> bool {
        let (image, mut id) = (self.image, None);
        let counts = self.add_named(|| {
            let (object, record, what) = tell();
            let topic = object.topic_name(image);
            let words = match object {
                Id::Partition(..) => object.name(topic),
                _ => object.words(topic),
            };
            let path = object.path(topic);
            id = Some(object);
            ((words, path), record, what)
        });
        if counts && self.ids.len() < Self::IDS {
            self.ids.extend(id);
        }
        counts
    }

    fn add_named(&mut self, tell: impl FnOnce() -> ((String, String), Option<RecordRef>, String)) -> bool {
        let room = self.evidence.objects.len() < self.limit;
        if room || self.known.is_some() || self.evidence.count < Self::IDS as u64 {
            let ((object, path), record, what) = tell();
            if self.known.is_some_and(|known| known.objects.contains(&path)) {
                self.accepted = self.accepted.saturating_add(1);
                return false;
            }
            if room {
                self.evidence.objects.push(Witness {
                    object,
                    path,
                    what,
                    place: record.map(|record| place(self.image.log(), record)).unwrap_or_default(),
                });
            }
        }
        self.evidence.count = self.evidence.count.saturating_add(1);
        true
    }

    /// Adds something that is not a state object, by name and tree path.
    pub fn add_other(
        &mut self,
        (object, path): (String, String),
        record: impl Into<Option<RecordRef>>,
        what: impl Into<String>,
    ) {
        let record = record.into();
        self.add_named(|| ((object, path), record, what.into()));
    }

    /// Adds a file of the log.
    pub fn add_file(&mut self, path: &Path, record: Option<RecordRef>, what: String) {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let mut node = "/files".to_owned();
        crate::text::path::push(&mut node, &name);
        self.add_other((format!("file {name}"), node), record, what);
    }

    /// Counts objects whose details were not kept.
    pub fn add_unnamed(&mut self, count: u64) {
        self.evidence.count = self.evidence.count.saturating_add(count);
    }

    /// Counts the most recently added partition under a kind of consequence.
    pub fn count_part(&mut self, kind: ConsequenceKind) {
        self.count_parts(kind, 1);
    }

    fn count_parts(&mut self, kind: ConsequenceKind, partitions: u64) {
        match self.consequences.iter_mut().find(|follows| follows.kind == kind) {
            Some(follows) => follows.partitions = follows.partitions.saturating_add(partitions),
            None => self.follows(kind, partitions, None),
        }
    }

    /// Appends the objects of `next` and merges its labeled counts.
    pub(super) fn join(&mut self, next: Self) {
        self.accepted = self.accepted.saturating_add(next.accepted);
        self.evidence.count = self.evidence.count.saturating_add(next.evidence.count);
        let room = self.limit.saturating_sub(self.evidence.objects.len());
        self.evidence.objects.extend(next.evidence.objects.into_iter().take(room));
        let room = Self::IDS.saturating_sub(self.ids.len());
        self.ids.extend(next.ids.into_iter().take(room));
        for follows in next.consequences {
            self.count_parts(follows.kind, follows.partitions);
        }
    }

    /// Records a consequence: the number of affected partitions and the name of the first.
    pub fn follows(&mut self, kind: ConsequenceKind, partitions: u64, first: Option<String>) {
        if partitions > 0 {
            self.consequences.push(Consequence { kind, partitions, first });
        }
    }

    /// Adds a fix for these objects. Fixes replace the rule's general advice.
    pub fn fix(&mut self, fix: Fix) {
        self.fixes.push(fix);
    }

    /// Adds the rule's general advice as a fix.
    pub fn advise(&mut self) {
        self.fix(Fix::new(self.rule.advice));
    }

    /// Adds a fix for each of the first few objects for which `fix` returns an action and its command.
    pub fn fix_each(
        &mut self,
        when: impl Into<Option<&'static str>>,
        fix: impl Fn(&Id) -> Option<(String, AdminCommand)>,
    ) {
        let (when, before) = (when.into(), self.fixes.len());
        for (action, command) in self.ids.iter().filter_map(fix) {
            self.fixes.push(Fix::new(action).when(when).command(command.command(&admin_endpoints(self.image))));
        }
        if self.fixes.len() > before && self.evidence.count > self.ids.len() as u64 {
            self.fix(Fix::new("do the same for the others").when(when));
        }
    }

    /// Runs the `fixes` of a partition rule.
    pub(super) fn add_partition_fixes(&mut self, context: &Context<'_>) {
        if let Check::Partitions { fixes: Some(fixes), .. } = self.rule.check {
            fixes(context, self);
        }
    }

    /// Overrides the rule's severity.
    pub fn weigh(&mut self, severity: Severity) {
        self.severity = severity;
    }

    /// Sets the summary to use instead of a count if exactly one object violates the rule.
    pub fn headline(&mut self, words: String) {
        self.headline = Some(words);
    }

    /// Like `headline`, for a summary that makes the object's description redundant.
    pub fn full_headline(&mut self, summary: String) {
        self.headline(summary);
        self.evidence.is_in_summary = true;
    }

    /// Sets what Kafka does about it.
    pub fn kafka(&mut self, behavior: &'static str) {
        self.kafka = Some(behavior);
    }

    /// Records what brokers that are down or unreachable do to partitions that still have a leader.
    pub fn short_of_replicas(&mut self, shortage: Shortage) {
        self.follows(ConsequenceKind::TooFewInSync, shortage.read_only, None);
        self.follows(ConsequenceKind::OutOfSync, shortage.out_of_sync, None);
    }

    /// The first few objects.
    pub fn ids(&self) -> &[Id] {
        &self.ids
    }

    /// Adds a fix for the partitions that were counted under `kind`, and the general advice for any others.
    pub fn fix_part(&mut self, kind: ConsequenceKind, action: &str) {
        let Some(part) = self.consequences.iter().find(|follows| follows.kind == kind) else { return };
        if part.partitions >= self.evidence.count {
            return self.fix(Fix::new(action));
        }
        self.fix(Fix::new(action).when(kind.label()));
        self.advise();
    }

    /// Overrides the rule's summary.
    pub fn says(&mut self, says: Summary) {
        self.says = says;
    }

    /// Sets the total number of objects checked.
    pub fn of(&mut self, all: u64) {
        self.of = Some(all);
    }

    /// How many the baseline accepted.
    pub(super) fn accepted(&self) -> u64 {
        if self.is_accepted() {
            return self.accepted.saturating_add(self.evidence.count);
        }
        self.accepted
    }

    /// Whether the count is within the limit of a baseline that could not list every object.
    fn is_accepted(&self) -> bool {
        let up_to = self.known.and_then(|known| known.up_to);
        up_to.is_some_and(|up_to| self.evidence.count.saturating_add(self.accepted) <= up_to)
    }

    /// Builds the problem. Returns `None` if there are no violations or the baseline accepts them.
    pub(super) fn problem(mut self) -> Option<Problem> {
        if self.evidence.count == 0 || self.is_accepted() {
            return None;
        }
        self.evidence.is_in_summary &= self.evidence.count == 1;
        let summary = self.headline.take().filter(|_| self.evidence.count == 1).unwrap_or_else(|| self.summary());
        if self.fixes.is_empty() {
            self.advise();
        }
        let place = self.evidence.objects.first().map(|first| first.place.clone()).unwrap_or_default();
        let mut problem =
            Problem::new(self.rule.code(), place, summary).severity(self.severity).evidence(self.evidence);
        problem.kafka = self.kafka.map(str::to_owned);
        Some(Problem { consequences: self.consequences, fixes: self.fixes, ..problem })
    }

    /// `orders-0 has no leader`, `brokers 1 and 2 are down`, `17 of 19 partitions have no leader`.
    fn summary(&self) -> String {
        let (count, is_one) = (Thousands(self.evidence.count), self.evidence.count == 1);
        let (Summary::Counted([one, many]) | Summary::Named(_, [one, many])) = self.says;
        let (phrase, s) = if is_one { (one, "") } else { (many, "s") };
        let Summary::Named(noun, _) = self.says else { return format!("{count} {phrase}") };
        // Brokers and controllers are only named if they are not mixed.
        let kind = self.ids.first().map(Id::kind).filter(|kind| self.ids.iter().all(|id| id.kind() == *kind));
        let names: Vec<String> = self.ids.iter().map(|id| id.name(id.topic_name(self.image))).collect();
        let subject = match (kind.filter(|_| names.len() as u64 == self.evidence.count), self.of) {
            (Some(Kind::Partition), _) => listed(&names),
            (Some(kind @ (Kind::Broker | Kind::Controller | Kind::Voter | Kind::Topic)), _) => {
                format!("{}{s} {}", kind.name(), listed(&names))
            }
            (_, Some(all)) if all > self.evidence.count => format!("{count} of {} {noun}s", Thousands(all)),
            _ => format!("{count} {noun}{s}"),
        };
        format!("{subject} {phrase}")
    }
}
