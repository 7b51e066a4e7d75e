//! Collects the objects that violate a rule: counts all of them and keeps the first few.

use super::{Check, Context, PartitionContext, Property, Rule, config_change_fixes};
use crate::base::ids::NodeId;
use crate::base::problem::{
    Consequence, ConsequenceKind, Fingerprint, Fix, FixAction, Note, Problem, Severity, Subject,
    SubjectId, Subjects,
};
use crate::base::text::{ShortForm, Thousands, join_all_with_noun, join_and, sentence_to_clause};
use crate::diagnosis::rule_runner::AcceptedSubjects;
use crate::diagnosis::{availability_consequences, subjects};
use crate::image::{Image, record_location};
use crate::kafka::admin_commands::AdminCommand;
use crate::log::file_name;
use crate::model::availability::AvailabilityCounts;
use crate::model::effective_configs::UnseenConfigs;
use crate::model::nodes::admin_endpoints;
use crate::model::{Id, Kind};
use crate::predict::config_hazards::ConfiguredCluster;
use crate::source::RecordRef;
use itertools::Itertools as _;
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::hash::Hash;
use std::path::Path;

/// How a rule's problem is summarized. In the phrase, `(s)` is a plural ending and `{is|are}` a
/// singular and a plural.
#[derive(Clone, Copy, Debug)]
pub enum SummaryTemplate {
    /// The count, then the phrase: "ACL(s) {is|are} shadowed".
    WithCount(&'static str),
    /// A few objects by name or many as a count of the noun, then the phrase. With "broker" and
    /// "{is|are} down", that is "brokers 1 and 2 are down" or "12 brokers are down".
    WithNames(&'static str, &'static str),
}

impl SummaryTemplate {
    /// The phrase in the singular or the plural.
    pub(crate) fn phrase(self, is_one: bool) -> String {
        let (Self::WithCount(template) | Self::WithNames(_, template)) = self;
        let (is_used, ending) =
            if is_one { ([true, true, false], "") } else { ([true, false, true], "s") };
        // The parts are, in turn, common text, a singular and a plural.
        let parts = template.split(['{', '|', '}']).zip(is_used.into_iter().cycle());
        parts
            .filter_map(|(part, is_used)| is_used.then_some(part))
            .collect::<String>()
            .replace("(s)", ending)
    }
}

/// The objects that violate one rule.
#[derive(Debug)]
pub struct Violations<'a> {
    pub(crate) rule: &'static Rule,
    /// The static configs that the rule has asked for in vain.
    pub(crate) unseen: UnseenConfigs,
    image: &'a Image,
    max_listed: usize,
    baseline: Option<&'a AcceptedSubjects>,
    baselined_by_path_count: u64,
    subjects: Subjects,
    consequences: Vec<Consequence>,
    fixes: Vec<Fix>,
    notes: Vec<Note>,
    short_forms: Vec<ShortForm>,
    severity: Severity,
    summary: Option<String>,
    summary_if_one: Option<String>,
    summary_template: SummaryTemplate,
    summary_ending: String,
    fingerprint: Option<Fingerprint>,
    kafka_behavior: Option<&'static str>,
    first_ids: Vec<Id>,
    faulty_nodes: Vec<NodeId>,
    endangers_start: bool,
    casts_doubt_on_start: bool,
    with_old_coordinator_count: Vec<i32>,
    /// Whether `summary_if_one` makes the description of the only object redundant.
    is_summary_full: bool,
}

impl<'a> Violations<'a> {
    /// How many objects are named in a summary, and get a command of their own.
    pub(crate) const MAX_NAMED_OBJECTS: usize = 3;

    pub(crate) fn new(
        rule: &'static Rule,
        image: &'a Image,
        max_listed: usize,
        baseline: Option<&'a AcceptedSubjects>,
    ) -> Self {
        Self {
            rule,
            unseen: UnseenConfigs::default(),
            image,
            max_listed,
            baseline,
            baselined_by_path_count: 0,
            subjects: Subjects::default(),
            consequences: Vec::new(),
            fixes: Vec::new(),
            notes: Vec::new(),
            short_forms: Vec::new(),
            severity: rule.code.severity,
            summary: None,
            summary_if_one: None,
            summary_template: rule.summary,
            summary_ending: String::new(),
            fingerprint: None,
            kafka_behavior: None,
            first_ids: Vec::new(),
            faulty_nodes: Vec::new(),
            endangers_start: false,
            casts_doubt_on_start: false,
            with_old_coordinator_count: Vec::new(),
            is_summary_full: false,
        }
    }

    /// Adds an object, with a description and the responsible record, if any.
    pub(crate) fn add(
        &mut self,
        object: Id,
        record: impl Into<Option<RecordRef>>,
        detail: impl Into<String>,
    ) {
        let record = record.into();
        self.add_lazy(|| (object, record, detail.into()));
    }

    /// Lazy variant of `add` for millions of objects: calls `describe` only to list the object or
    /// look it up in the baseline. Returns false if the baseline accepts it.
    pub(crate) fn add_lazy(
        &mut self,
        describe: impl FnOnce() -> (Id, Option<RecordRef>, String),
    ) -> bool {
        let image = self.image;
        let mut id = None;
        let is_counted = self.add_subject_lazily(|| {
            let (object, record, detail) = describe();
            let subject = subjects::from_object(&object, image);
            id = Some(object);
            (subject, record, detail)
        });
        if is_counted && self.first_ids.len() < Self::MAX_NAMED_OBJECTS {
            self.first_ids.extend(id);
        }
        is_counted
    }

    /// Like `add`, for an object that a baseline accepts only with this value, which must not be a
    /// secret. Returns false if the baseline accepts it.
    pub(crate) fn add_with_value(
        &mut self,
        object: Id,
        value: String,
        record: Option<RecordRef>,
        detail: String,
    ) -> bool {
        let subject = subjects::from_object(&object, self.image).with_value(value);
        let is_counted = self.add_subject(subject, record, detail);
        if is_counted && self.first_ids.len() < Self::MAX_NAMED_OBJECTS {
            self.first_ids.push(object);
        }
        is_counted
    }

    /// Like `add`, for what is not an object of the state. Returns false if the baseline accepts
    /// it.
    pub(crate) fn add_subject(
        &mut self,
        subject: Subject,
        record: Option<RecordRef>,
        detail: String,
    ) -> bool {
        self.add_subject_lazily(|| (subject, record, detail))
    }

    fn add_subject_lazily(
        &mut self,
        describe: impl FnOnce() -> (Subject, Option<RecordRef>, String),
    ) -> bool {
        let has_room = self.subjects.listed.len() < self.max_listed;
        let is_named = self.subjects.count < Self::MAX_NAMED_OBJECTS as u64;
        if has_room || is_named || self.baseline.is_some() {
            let (mut subject, record, description) = describe();
            subject.description = description;
            if let Some(record) = record {
                subject.location = record_location(self.image.log(), record);
            }
            if self.reports_events() {
                subject.event = subject.location.offset;
            }

            let accepted = self.baseline.and_then(|baseline| baseline.severity_of(&subject));
            if accepted.is_some() {
                self.baselined_by_path_count += 1;
                return false;
            }
            if has_room {
                self.subjects.listed.push(subject);
            }
        }
        self.subjects.count += 1;
        true
    }

    /// Whether its subjects are things that happened, so that one object can be there twice.
    fn reports_events(&self) -> bool {
        matches!(self.rule.check, Check::Log { .. })
    }

    /// Adds a file of the log.
    pub(crate) fn add_file(&mut self, path: &Path, record: Option<RecordRef>, detail: String) {
        let name = file_name(path).into_owned();
        let mut tree_path = "/files".to_owned();
        crate::base::text::tree_path::push(&mut tree_path, &name);

        let node = self.image.log().side_files().meta_properties.as_ref().and_then(|it| it.node_id);
        let label = format!("file {name}");
        let subject = Subject::new(SubjectId::File { node, name }).named(label);
        self.add_subject(Subject { tree_path, ..subject }, record, detail);
    }

    /// Counts objects whose details were not kept.
    pub(crate) fn add_unlisted(&mut self, count: u64) {
        self.subjects.count += count;
    }

    /// Counts partitions that were already added under a kind of consequence.
    pub(crate) fn increment_consequence(&mut self, kind: ConsequenceKind, partitions: u64) {
        match self.consequences.iter_mut().find(|consequence| consequence.kind == kind) {
            Some(consequence) => consequence.partition_count += partitions,
            None => self.add_consequence(kind, partitions, None),
        }
    }

    /// Appends the objects of `next` and merges its labeled counts.
    pub(crate) fn merge(&mut self, next: Self) {
        self.baselined_by_path_count += next.baselined_by_path_count;
        self.subjects.count += next.subjects.count;
        let room = self.max_listed - self.subjects.listed.len();
        self.subjects.listed.extend(next.subjects.listed.into_iter().take(room));
        let room = Self::MAX_NAMED_OBJECTS - self.first_ids.len();
        self.first_ids.extend(next.first_ids.into_iter().take(room));
        for consequence in next.consequences {
            self.increment_consequence(consequence.kind, consequence.partition_count);
        }
    }

    /// Records a consequence: the number of affected partitions and the name of the first.
    pub(crate) fn add_consequence(
        &mut self,
        kind: ConsequenceKind,
        partitions: u64,
        first: Option<String>,
    ) {
        if partitions > 0 {
            self.consequences.push(Consequence {
                kind,
                partition_count: partitions,
                first_partition: first,
                partitions: None,
            });
        }
    }

    /// Adds a fix for these objects, or just its text. Fixes replace the rule's general advice.
    pub(crate) fn add_fix(&mut self, fix: impl Into<Fix>) {
        self.fixes.push(fix.into());
    }

    /// Adds a fix that applies under a condition which the files cannot decide.
    pub(crate) fn add_fix_when(&mut self, condition: &'static str, fix: impl Into<Fix>) {
        self.fixes.push(fix.into().when(condition));
    }

    /// Adds a fix that can delete messages, open access or cut off a node. `warning` says so, as
    /// its condition. Add the way that changes nothing in the running cluster first.
    pub(crate) fn add_dangerous_fix(&mut self, warning: &'static str, fix: impl Into<Fix>) {
        self.fixes.push(fix.into().dangerous(warning));
    }

    pub(crate) fn add_general_advice(&mut self) {
        let advice = self.general_advice();
        if self.rule.has(Property::AdviceOnlyInspects) {
            self.add_fix(Fix::inspect(advice));
        } else {
            self.add_fix(advice);
        }
    }

    /// Like [`Self::add_general_advice`], for a rule whose advice is to restart these nodes.
    pub(crate) fn add_advice_to_restart(&mut self, nodes: Vec<NodeId>) {
        self.add_fix(Fix::restart(nodes, self.general_advice()));
    }

    fn general_advice(&self) -> String {
        sentence_to_clause(&self.rule.advice.replace('\n', " "))
    }

    /// Adds a fix for each of the first few objects for which `fix` returns an action and its
    /// command.
    pub(crate) fn add_fix_per_object(
        &mut self,
        when: impl Into<Option<&'static str>>,
        fix: impl Fn(&Id) -> Option<(String, AdminCommand)>,
    ) {
        let when = when.into();
        let before = self.fixes.len();
        for (purpose, admin_command) in self.first_ids.iter().filter_map(fix) {
            if let AdminCommand::AlterConfigs(change) = admin_command {
                for fix in config_change_fixes(self.image, purpose, change) {
                    // Several changes may need the same first step.
                    let fix = fix.when(when);
                    if !self.fixes.contains(&fix) {
                        self.fixes.push(fix);
                    }
                }
                continue;
            }

            let command = admin_command.command(&admin_endpoints(self.image));
            let action = match admin_command {
                AdminCommand::UnregisterBroker(id) => {
                    let node = format!("broker {id}");
                    FixAction::Retire { verb: "unregister", node, stop_first: None, command }
                }
                _ => FixAction::Run { purpose, command },
            };
            self.fixes.push(Fix::from(action).when(when));
        }
        self.add_fix_for_others(before, when);
    }

    /// Adds the steps for each of the first few objects that is a controller or a voter.
    pub(crate) fn add_steps_per_controller(
        &mut self,
        when: impl Into<Option<&'static str>>,
        steps: impl Fn(i32) -> Vec<Fix>,
    ) {
        let when = when.into();
        let before = self.fixes.len();
        for object in &self.first_ids {
            if let Id::Controller(id) | Id::Voter(id) = object {
                self.fixes.extend(steps(*id).into_iter().map(|step| step.when(when)));
            }
        }
        self.add_fix_for_others(before, when);
    }

    /// `before` is the number of fixes before those for the first few objects.
    fn add_fix_for_others(&mut self, before: usize, when: Option<&'static str>) {
        if self.fixes.len() == before || self.subjects.count <= self.first_ids.len() as u64 {
            return;
        }

        let mut text = "do the same for the others".to_owned();
        let others = self.subjects.ids().skip(self.first_ids.len());
        let nodes: Option<Vec<_>> =
            others.map(|id| if let SubjectId::Node(id) = id { Some(id) } else { None }).collect();
        if let Some(nodes) = nodes
            && self.subjects.are_all_listed()
        {
            text += &format!(" ({})", join_all_with_noun("node", &nodes));
        }
        self.add_fix(Fix::new(text).when(when));
    }

    /// Guards or withholds each fix whose change to a broker config would do harm.
    pub(crate) fn check_config_edits(&mut self, context: &Context<'_>) {
        if self.subjects.count == 0 {
            return;
        }
        let mut cluster = ConfiguredCluster::new(context.state, context.node_configs);
        for (_, state) in context.node_states {
            cluster.other_logs.push(state.image().log());
        }
        self.fixes = self.fixes.drain(..).map(|fix| cluster.check_fix(fix)).collect();
    }

    /// Overrides the rule's severity.
    pub(crate) fn set_severity(&mut self, severity: Severity) {
        self.severity = severity;
    }

    /// Names the nodes at fault, if the objects are not these nodes themselves.
    pub(crate) fn set_faulty_nodes(&mut self, ids: &[i32]) {
        self.faulty_nodes = ids.iter().copied().map(NodeId).collect();
    }

    /// Has `whatif` warn of a restart of these brokers.
    pub(crate) fn add_brokers_with_old_count(&mut self, ids: &[i32]) {
        self.with_old_coordinator_count.extend(ids);
    }

    /// Has `verify` report the problem too, so that a start is not called safe.
    pub(crate) fn set_endangers_start(&mut self) {
        self.endangers_start = true;
    }

    /// Keeps a start from being called safe, although `verify` does not report the problem.
    pub(crate) fn set_casts_doubt_on_start(&mut self) {
        self.casts_doubt_on_start = true;
    }

    /// Adds a line to a list that is shown in full, in place of the first few objects.
    pub(crate) fn add_list_item(&mut self, text: String) {
        self.notes.push(Note::ListItem(text));
    }

    /// Adds a fact about all the objects together.
    pub(crate) fn add_note(&mut self, text: impl Into<String>) {
        self.notes.push(Note::Remark(text.into()));
    }

    /// Joins names for a description or a note, in which a page without `-v` shortens them.
    pub(crate) fn join_names(&mut self, names: &[impl std::fmt::Display]) -> String {
        let list = ShortForm::of_names(names);
        let text = list.full().to_owned();
        self.short_forms.push(list);
        text
    }

    /// Sets the summary to use instead of the template.
    pub(crate) fn set_summary(&mut self, summary: String) {
        self.summary = Some(summary);
    }

    /// Sets the summary to use instead of a count if exactly one object violates the rule.
    pub(crate) fn set_summary_if_one(&mut self, summary: impl Into<String>) {
        self.summary_if_one = Some(summary.into());
    }

    /// Like `set_summary_if_one`, for a summary that makes the object's description redundant.
    pub(crate) fn set_full_summary_if_one(&mut self, summary: String) {
        self.set_summary_if_one(summary);
        self.is_summary_full = true;
    }

    /// For a rule that runs on each node: the values that its summary and its list of objects
    /// depend on. Nodes that share a heading also share that list.
    #[track_caller]
    pub(crate) fn identify_by(&mut self, facts: impl Hash) {
        self.fingerprint = Some(Fingerprint::new(facts));
    }

    pub(crate) fn set_kafka_behavior(&mut self, behavior: &'static str) {
        self.kafka_behavior = Some(behavior);
    }

    /// Says in a few sentences what is wrong with all the objects together.
    pub(crate) fn set_explanation(&mut self, sentences: String) {
        self.notes.insert(0, Note::Explanation(sentences));
    }

    /// Counts the partitions of the problem, and records how many are offline, under min ISR and
    /// under-replicated. `is_affected` selects them among those that lack a leader or a replica.
    pub(crate) fn count_partitions(
        &mut self,
        context: &Context<'_>,
        is_affected: impl Fn(&PartitionContext<'_>) -> bool + Sync,
    ) -> AvailabilityCounts {
        const PARTITIONS_PER_TASK: usize = 4096;
        // Most rules find nothing, and a large outage has millions of partitions.
        if self.subjects.count == 0 {
            return AvailabilityCounts::default();
        }

        let chunks = context.degraded_partitions.par_chunks(PARTITIONS_PER_TASK).map(|chunk| {
            let mut counts = AvailabilityCounts::default();
            for partition in PartitionContext::of_each(context, chunk).filter(&is_affected) {
                counts.add(partition.topic, partition.state, partition.min_isr, context.image());
            }
            counts
        });
        let counts = chunks.reduce(AvailabilityCounts::default, AvailabilityCounts::merge);

        for mut consequence in availability_consequences(&counts, self.image) {
            // The summary has this count already.
            if consequence.code() == Some(self.rule.code()) {
                continue;
            }
            if context.lists_counted_partitions {
                consequence.partitions = Some(self.list(context, consequence.kind, &is_affected));
            }
            self.consequences.push(consequence);
        }
        counts
    }

    /// Like [`Self::count_partitions`], for those that wait for one of these brokers.
    pub(crate) fn count_partitions_waiting_for(
        &mut self,
        context: &Context<'_>,
        brokers: impl IntoIterator<Item = i32>,
    ) -> AvailabilityCounts {
        let brokers = BTreeSet::from_iter(brokers);
        self.count_partitions(context, |partition| partition.waits_for_any(&brokers))
    }

    /// The partitions behind one of the counts of [`Self::count_partitions`].
    fn list(
        &self,
        context: &Context<'_>,
        kind: ConsequenceKind,
        is_affected: impl Fn(&PartitionContext<'_>) -> bool,
    ) -> Subjects {
        let mut listed = Violations::new(self.rule, self.image, self.max_listed, None);
        for partition in PartitionContext::of_each(context, &context.degraded_partitions) {
            let has_kind = match kind {
                ConsequenceKind::Offline => partition.state.is_offline(),
                ConsequenceKind::UnderMinIsr => partition.rejects_acks_all(),
                _ => partition.state.is_under_replicated(),
            };
            if has_kind && is_affected(&partition) {
                let id = Id::Partition(partition.topic.id(), partition.state.id());
                listed.add_lazy(|| (id, None, partition.describe_isr()));
            }
        }
        listed.subjects
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.subjects.count == 0
    }

    pub(crate) fn first_ids(&self) -> &[Id] {
        &self.first_ids
    }

    /// Whether any partition was counted under `kind`.
    pub(crate) fn has_consequence(&self, kind: ConsequenceKind) -> bool {
        self.consequences.iter().any(|consequence| consequence.kind == kind)
    }

    /// Adds a fix for the partitions that were counted under `kind`. If there are others too, the
    /// fix gets the condition `when`, and the general advice follows.
    pub(crate) fn add_fix_for_consequence(
        &mut self,
        kind: ConsequenceKind,
        when: &'static str,
        action: &str,
    ) {
        let Some(part) = self.consequences.iter().find(|consequence| consequence.kind == kind)
        else {
            return;
        };
        if part.partition_count >= self.subjects.count {
            return self.add_fix(Fix::new(action));
        }
        self.add_fix(Fix::new(action).when(when));
        self.add_general_advice();
    }

    /// Overrides the rule's summary.
    pub(crate) fn set_summary_template(&mut self, template: SummaryTemplate) {
        self.summary_template = template;
    }

    /// Continues a summary that is made from the template.
    pub(crate) fn set_summary_ending(&mut self, ending: String) {
        self.summary_ending = ending;
    }

    /// How many the baseline accepted.
    pub(crate) fn baselined_count(&self) -> u64 {
        self.baselined_by_path_count
            + if self.is_within_baseline() { self.subjects.count } else { 0 }
    }

    /// Whether the count is within the limit of a baseline that could not list every object.
    fn is_within_baseline(&self) -> bool {
        let max_count = self.baseline.and_then(|baseline| baseline.max_count);
        max_count.is_some_and(|max_count| {
            self.subjects.count + self.baselined_by_path_count <= max_count
        })
    }

    /// Builds the problem. Returns `None` if there are no violations or the baseline accepts them.
    pub(crate) fn into_problem(mut self) -> Option<Problem> {
        if self.subjects.count == 0 || self.is_within_baseline() {
            return None;
        }
        if self.is_summary_full
            && self.subjects.count == 1
            && let Some(only) = self.subjects.listed.first_mut()
        {
            only.description.clear();
        }
        let summary = match self.summary_if_one.take() {
            Some(summary) if self.subjects.count == 1 => summary,
            _ => self
                .summary
                .take()
                .unwrap_or_else(|| self.summary_from_template() + &self.summary_ending),
        };
        if self.fixes.is_empty() {
            self.add_general_advice();
        }
        let location =
            self.subjects.listed.first().map(|first| first.location.clone()).unwrap_or_default();
        let mut problem = Problem::new(self.rule.code(), location, summary).severity(self.severity);
        problem.fingerprint = self.fingerprint;
        problem.add_identifying_facts(self.subjects.count);
        problem.kafka_behavior = self.kafka_behavior.map(str::to_owned);
        Some(Problem {
            subjects: self.subjects,
            consequences: self.consequences,
            fixes: self.fixes,
            notes: self.notes,
            short_forms: self.short_forms,
            faulty_nodes: self.faulty_nodes,
            endangers_start: self.endangers_start,
            casts_doubt_on_start: self.casts_doubt_on_start,
            with_old_coordinator_count: self.with_old_coordinator_count,
            ..problem
        })
    }

    /// Several events of one object count once, as far as they are listed.
    fn count_objects(&self) -> u64 {
        let listed = &self.subjects.listed;
        let distinct = listed.iter().map(|subject| &subject.tree_path).unique().count();
        self.subjects.count - (listed.len() - distinct) as u64
    }

    /// `orders-0 has no leader`, `brokers 1 and 2 are down`, `17 of 19 partitions have no leader`.
    fn summary_from_template(&self) -> String {
        let count = Thousands(self.subjects.count);
        let phrase = self.summary_template.phrase(self.subjects.count == 1);
        let SummaryTemplate::WithNames(noun, _) = self.summary_template else {
            return format!("{count} {phrase}");
        };
        // Brokers and controllers are only named if they are not mixed.
        let kind = self
            .first_ids
            .first()
            .map(Id::kind)
            .filter(|kind| self.first_ids.iter().all(|id| id.kind() == *kind));
        let names: Vec<String> = self
            .first_ids
            .iter()
            .map(|id| id.name(id.topic_name_unless_taken(self.image)))
            .unique()
            .collect();
        let total = self.image.topics().partition_count() as u64;
        let objects = self.count_objects();
        let names_all = names.len() as u64 == objects;
        let count = Thousands(objects);
        let s = if objects == 1 { "" } else { "s" };

        let subject = match kind {
            Some(Kind::Partition) if names_all => join_and(&names),
            Some(kind @ (Kind::Broker | Kind::Controller | Kind::Voter | Kind::Topic))
                if names_all =>
            {
                format!("{}{s} {}", kind.name(), join_and(&names))
            }
            Some(Kind::Partition) if total > objects => {
                format!("{count} of {} {noun}s", Thousands(total))
            }
            _ => format!("{count} {noun}{s}"),
        };
        format!("{subject} {phrase}")
    }
}
