//! Collects the objects that violate a rule: counts all of them and keeps the first few.

use super::baseline::Accepted;
use super::rules::OF_KINDS;
use super::{Parameters, Rule, commands};
use crate::image::{Image, place};
use crate::model::Id;
use crate::problem::{Code, Consequence, Evidence, Fix, Problem, Severity, Witness};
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
    says: [&'static str; 2],
    /// The first objects.
    ids: Vec<Id>,
}

impl<'a> Violations<'a> {
    /// The default number of objects listed per problem.
    pub const NAMED: usize = 100;
    /// How many ids are kept for filling in commands: as many as a sentence lists.
    const IDS: usize = 8;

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
        if room || self.known.is_some() {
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

    /// Counts the most recently added partition under a short label, such as "offline".
    pub fn count_part(&mut self, what: &'static str) {
        self.count_parts(what, 1);
    }

    fn count_parts(&mut self, what: &'static str, partitions: u64) {
        match self.consequences.iter_mut().find(|follows| follows.what == what) {
            Some(follows) => follows.partitions = follows.partitions.saturating_add(partitions),
            None => self.follows(what, partitions, None),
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
            self.count_parts(follows.what, follows.partitions);
        }
    }

    /// Records a consequence: the number of affected partitions and the name of the first.
    pub fn follows(&mut self, what: &'static str, partitions: u64, first: Option<String>) {
        if partitions > 0 {
            self.consequences.push(Consequence { what, partitions, first });
        }
    }

    /// Adds a fix for these objects. Fixes replace the rule's general advice.
    pub fn fix(&mut self, fix: Fix) {
        self.fixes.push(fix);
    }

    /// Adds a specific fix step. Steps replace the rule's general advice.
    pub fn step(&mut self, when: impl Into<Option<&'static str>>, what: impl Into<String>) {
        self.fixes.push(Fix::new(what).when(when));
    }

    /// Overrides the rule's severity.
    pub fn weigh(&mut self, severity: Severity) {
        self.severity = severity;
    }

    /// Sets the summary to use instead of a count if exactly one object violates the rule.
    pub fn headline(&mut self, words: String) {
        self.headline = Some(words);
    }

    /// Overrides the rule's singular and plural summary phrases.
    pub fn says(&mut self, says: [&'static str; 2]) {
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
        let [one, many] = self.says;
        let says = if self.evidence.count == 1 { one } else { many };
        let count = Thousands(self.evidence.count);
        let own = self.headline.take().filter(|_| self.evidence.count == 1).or_else(|| self.named(says));
        let summary = match (self.of, says.split_once(' ')) {
            _ if own.is_some() => own.unwrap_or_default(),
            (Some(all), Some((what, so))) if all > self.evidence.count => {
                format!("{count} {what} of {} {so}", Thousands(all))
            }
            _ => format!("{count} {says}"),
        };
        let first = self.evidence.objects.first();
        let place = first.map(|first| first.place.clone()).unwrap_or_default();
        let code = Code::Rule(self.rule.code);
        if self.fixes.is_empty() {
            self.advise();
        }
        let mut problem = Problem::new(code, place, summary).severity(self.severity).evidence(self.evidence);
        (problem.consequences, problem.fixes) = (self.consequences, self.fixes);
        Some(problem)
    }

    /// Adds the rule's advice, one step per sentence.
    pub(super) fn advise(&mut self) {
        let of_kind = OF_KINDS.iter().find_map(|(rule, (kind, advice))| {
            let follows = self.consequences.iter().find(|follows| follows.what == *kind)?;
            (rule.code == self.rule.code).then_some((*kind, *advice, follows.partitions))
        });
        if let Some((kind, advice, count)) = of_kind {
            let is_all = count >= self.evidence.count;
            let what = commands::filled(advice, &self.ids, self.image);
            self.step((!is_all).then_some(kind), what);
            if is_all {
                return;
            }
        }
        for what in self.rule.advice.split_inclusive(". ") {
            let what = commands::filled(what.trim_end(), &self.ids, self.image);
            for sentence in what.split_inclusive(". ").map(str::trim_end) {
                // A full stop would be pasted with the command.
                let has_command = sentence.contains(" --bootstrap-");
                self.step(None, sentence.strip_suffix('.').filter(|_| has_command).unwrap_or(sentence));
            }
        }
    }

    /// Adds a step that repeats the last one for other objects.
    pub(super) fn repeat_for(&mut self, others: &[impl std::fmt::Display]) {
        if !others.is_empty() {
            self.step("then", format!("do the same for {}", listed(others)));
        }
    }

    /// A summary that names the objects, if there are few: `orders-0 has no leader`, `brokers 1 and 2 are down`.
    fn named(&self, says: &str) -> Option<String> {
        const NAMED: usize = 3;
        let (noun, so) = says.split_once(' ')?;
        let objects = &self.evidence.objects;
        if objects.len() > NAMED || objects.len() as u64 != self.evidence.count {
            return None;
        }
        let names: Vec<&str> = objects.iter().map(|object| &*object.object).collect();
        let kind = match noun.trim_end_matches('s') {
            "partition" => return Some(format!("{} {so}", listed(&names))),
            // Say "broker" or "controller" instead of "node".
            "node" => names.first()?.split(' ').next()?,
            kind @ ("broker" | "controller" | "topic") => kind,
            _ => return None,
        };
        let names = names.iter().map(|name| name.strip_prefix(kind)?.strip_prefix(' '));
        let names: Vec<&str> = names.collect::<Option<_>>()?;
        let many = if names.len() == 1 { "" } else { "s" };
        Some(format!("{kind}{many} {} {so}", listed(&names)))
    }
}
