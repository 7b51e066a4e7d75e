//! Compares the state that a node loads from its newest snapshot with the one that a replay of its
//! log gives.
//!
//! If they differ, nodes that start from the snapshot diverge from nodes that replay the log. Kafka
//! never compares the two.

use super::{Check, PassedChecks, topic_with_extra_config};
use crate::base::error::Location;
use crate::base::problem::{Code, Defect, DefectSpecialCase, Defects, Layer, Severity};
use crate::diff::{Action, Difference, Selection, diff};
use crate::image::{Image, State};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs;
use crate::kafka::features::ELR_VERSION;
use crate::log::{BaseSnapshot, Log};
use crate::model::{FieldChange, Id, Lifetimes, Value};
use std::cell::LazyCell;
use std::collections::HashSet;
use std::sync::Arc;

/// Reopens a log from an earlier snapshot or from its beginning, if it has one and that part is
/// undamaged.
pub(crate) fn reopen_from_earliest(log: &Log) -> Option<Arc<Log>> {
    if log.starts_from_earliest_base() || log.defects().has_damaged_records() {
        return None;
    }
    let base = |log: &Log| log.snapshot().map(|file| Arc::clone(&file.path));
    let earliest = log.reopen(log.cutoff_offset(), BaseSnapshot::Earliest).ok()?;
    // On a running node, both replays must still end at the same record.
    let earliest = earliest.without_batches_after(log);
    let is_intact = !earliest.defects().has_damaged_records() && earliest.find_break().is_none();
    (base(&earliest) != base(log) && is_intact).then(|| Arc::new(earliest))
}

/// A state as read from an earlier base, compared with the one that the node loads.
#[derive(Clone, Debug)]
pub(crate) struct FullReplay {
    pub state: State,
    /// The result of [`check_snapshot_content`]. `None` if the replay met damaged records, which
    /// would explain any difference.
    pub mismatches: Option<Defects>,
    has_same_end: bool,
}

impl FullReplay {
    /// `loaded` is the state as read from the newest snapshot.
    pub(crate) fn compare(state: State, loaded: &State) -> Self {
        let mut mismatches = None;
        if !state.defects().has_damaged_records() {
            loaded.image().log().reading().count(|counts| counts.comparisons += 1);
            mismatches = Some(check_snapshot_content(&state, loaded));
        }
        let has_same_end = state.image().provenance().offset == loaded.image().provenance().offset;
        Self { state, mismatches, has_same_end }
    }

    /// Whether it has ended in the state that Kafka would load.
    pub(crate) fn leads_to_loaded_state(&self) -> bool {
        let is_harmless = |found: &Defects| found.max_severity() <= Some(Severity::Info);
        self.has_same_end && self.mismatches.as_ref().is_some_and(is_harmless)
    }

    fn is_flawless(&self) -> bool {
        self.has_same_end
            && self.state.defects().is_empty()
            && self.mismatches.as_ref().is_some_and(Defects::is_empty)
    }
}

/// The replay from the earliest base. `None` if there is none, or if it has no defect and ends in
/// `loaded`, the state as read from the newest snapshot.
pub(crate) fn replay_unless_it_agrees(loaded: &State, passed: &PassedChecks) -> Option<FullReplay> {
    let log = loaded.image().log();
    let earliest = reopen_from_earliest(log)?;
    let replay = || FullReplay::compare(State::read(Arc::clone(&earliest)), loaded);
    let is_sound = loaded.defects().is_empty() && earliest.defects().is_empty();
    if !is_sound || log.cutoff_offset().is_some() {
        return Some(replay());
    }

    let mut replayed = None;
    let agrees = passed
        .passes(succession(&earliest, log, passed), || replayed.insert(replay()).is_flawless());
    if agrees { None } else { replayed }
}

/// The key for comparing the states of one log from two bases.
fn succession(earliest: &Log, newest: &Log, passed: &PassedChecks) -> Option<Check> {
    let mut base = None;
    if earliest.snapshot().is_some() {
        base = Some(passed.fingerprint_snapshot(earliest)?);
    }
    let snapshot = passed.fingerprint_snapshot(newest)?;
    let start = earliest.first_applied_offset();
    let batches = earliest.folded_batches_from(earliest.segment_batch_indexes(), start);
    let changes = passed.fingerprint_changes(batches, newest.first_applied_offset());
    Some(Check::Succession { base, changes, snapshot })
}

/// What a node's log gives, where its newest snapshot contradicts that.
#[derive(Debug)]
pub(crate) struct ContradictingLog {
    /// The state as read from the earliest base.
    pub state: State,
    /// From that state to the one that the node loads. Empty if they differ only in that the node
    /// cannot apply a record.
    pub differences: Vec<Difference>,
}

impl ContradictingLog {
    /// `loaded` is the state as read from the newest snapshot. This replays the log again.
    pub(crate) fn find(loaded: &State) -> Option<Self> {
        let state = State::read(reopen_from_earliest(loaded.image().log())?);
        let has_same_end = state.image().provenance().offset == loaded.image().provenance().offset;
        if !has_same_end || state.image().is_incomplete() || has_inapplicable_record(&state) {
            return None;
        }

        let mut differences = Vec::new();
        let Ok(()) = diff(&state, loaded, &Selection::for_snapshot_contents(), &mut |difference| {
            let has_no_effect = topic_with_extra_config(&difference)
                .is_some_and(|topic| state.image().topics().by_name(topic).is_none());
            if !has_no_effect && is_unexplained(&difference, &state) {
                differences.push(difference);
            }
            Ok::<_, !>(())
        });
        if differences.is_empty() && !has_inapplicable_record(loaded) {
            return None;
        }
        Some(Self { state, differences })
    }
}

fn has_inapplicable_record(state: &State) -> bool {
    state.defects().counts().any(|(code, severity, _)| {
        severity == Severity::Error && code.layer() == Layer::Image && code.is_data_damage()
    })
}

pub(super) fn is_unexplained(difference: &Difference, replayed: &State) -> bool {
    difference_defect(difference, replayed, Location::default()).severity == Severity::Error
}

/// Reports each object that differs between `replayed`, read from an earlier base, and `loaded`,
/// read from the newest snapshot. Nothing if they end at different offsets: the log then does not
/// reach the snapshot.
pub fn check_snapshot_content(replayed: &State, loaded: &State) -> Defects {
    let mut defects = Defects::default();
    let has_same_end = replayed.image().provenance().offset == loaded.image().provenance().offset;
    if let Some(snapshot) = loaded.image().log().snapshot()
        && has_same_end
    {
        let location = Location::file(Arc::clone(&snapshot.path));
        for_each_difference(replayed, loaded, |difference| {
            defects.push(difference_defect(&difference, replayed, location.clone()));
        });
    }
    defects
}

/// The differences for which [`check_snapshot_content`] would report an error.
pub(crate) fn find_unexplained_differences(replayed: &State, loaded: &State) -> Vec<Difference> {
    let mut found = Vec::new();
    for_each_difference(replayed, loaded, |difference| {
        if is_unexplained(&difference, replayed) {
            found.push(difference);
        }
    });
    found
}

fn for_each_difference(replayed: &State, loaded: &State, mut visit: impl FnMut(Difference)) {
    let deleted_names = LazyCell::new(|| deleted_topic_names(replayed));
    let Ok(()) = diff(replayed, loaded, &Selection::for_snapshot_contents(), &mut |difference| {
        if !is_leftover_config(&difference, || &*deleted_names) {
            visit(difference);
        }
        Ok::<_, !>(())
    });
}

/// This replays the log again.
pub(super) fn deleted_topic_names(state: &State) -> HashSet<String> {
    let deleted = Lifetimes::read(state.image()).changes.deleted_topics;
    deleted.into_values().map(|topic| topic.name.to_string()).collect()
}

/// Whether it is a config that the snapshot has kept of a deleted topic. That is no fault of the
/// file, and the rule `orphan-topic-config` reports it.
pub(super) fn is_leftover_config<'a>(
    difference: &Difference,
    deleted_names: impl FnOnce() -> &'a HashSet<String>,
) -> bool {
    difference.action == Action::Added
        && topic_with_extra_config(difference).is_some_and(|name| deleted_names().contains(&**name))
}

/// Explains a difference that is expected, because Kafka's snapshot writer cannot represent it at
/// these feature levels.
// Kafka: ImageWriterOptions.handleLoss, PartitionRegistration.toRecord.
fn explain_if_expected(image: &Image, difference: &Difference) -> Option<String> {
    let level = image.features().metadata_version().map_or(1, |(level, _)| level);
    let has_elr = image.features().level(ELR_VERSION) > 0;
    let is_removed = difference.action == Action::Removed;
    let only = |names: &[&str]| {
        difference.action == Action::Changed
            && difference.fields.iter().all(|field| names.contains(&&*field.name))
    };
    let below = |needed: i16, what: &str| {
        (level < needed).then(|| {
            format!(
                "a snapshot at metadata.version {level} cannot hold {what}; that needs {needed}"
            )
        })
    };
    match &difference.id {
        Id::Partition(..) if !has_elr && only(&["elr", "lastKnownElr"]) => {
            Some("Kafka omits the ELR from snapshots while the feature is disabled".into())
        }
        Id::Partition(..) if only(&["directories"]) => below(17, "replica directory assignments"),
        Id::Broker(_) if only(&["logDirs"]) => below(17, "broker log directories"),
        Id::Broker(_) if only(&["cordonedLogDirs"]) => below(30, "cordoned directories"),
        Id::Broker(_) if only(&["isMigratingZkBroker"]) => {
            below(8, "a broker's ZooKeeper migration flag")
        }
        Id::Config(resource, key)
            if is_removed
                && !configs::survives_kafka_replay(ConfigResourceType(resource.kind), key) =>
        {
            Some("Kafka 4.2 and later drop unknown keys when they load a log".into())
        }
        _ if is_removed => {
            let first = image.records().min_metadata_version(difference.before_record?)?;
            below(first.level, first.description)
        }
        _ => None,
    }
}

pub(super) fn difference_defect(
    difference: &Difference,
    replayed: &State,
    location: Location,
) -> Defect {
    let file_name = location.file.as_ref().and_then(|file| file.file_name()).unwrap_or_default();
    let name = file_name.display();
    let object = difference.object_description();
    let summary = match difference.action {
        Action::Added | Action::Reported => {
            format!("{name} contains {object}, which is not in the log")
        }
        Action::Removed | Action::Unreported => {
            format!("{name} is missing {object}, which is in the log")
        }
        Action::Recreated | Action::IdChanged => {
            format!("{name} and the log have different IDs for {object}")
        }
        Action::Changed | Action::Set => {
            format!("{name} and the log have different values for {object}")
        }
    };
    let cause = explain_if_expected(replayed.image(), difference);
    let summary = cause.iter().fold(summary, |summary, cause| format!("{summary}: {cause}"));
    let mut defect = Defect::new(Code::SnapshotDiffersFromLog, location.clone(), summary)
        .identified_by((file_name, &difference.id, difference.action, &cause));
    if difference.action == Action::Changed {
        let side = |pick: fn(&FieldChange) -> &Option<Value>| {
            let all = difference.fields.iter().map(|field| {
                let text = pick(field).as_ref().map_or_else(|| "absent".to_owned(), Value::to_line);
                format!("{} {text}", field.name)
            });
            all.collect::<Vec<_>>().join(", ")
        };
        defect = defect.expected_found(side(|field| &field.before), side(|field| &field.after));
    }
    if let Some(origin) =
        difference.before_record.and_then(|record| replayed.image().log().origin(record))
    {
        let other = Location::new(&origin.file, origin.position, origin.offset);
        defect = defect.conflicts_with(other, "the log record that last set it");
    }
    let is_volatile = difference.action == Action::Changed
        && difference.fields.iter().all(|field| field.is_volatile);
    match difference.id {
        _ if cause.is_some() || is_volatile => defect.severity(Severity::Info),
        Id::Controller(_) if difference.action == Action::Removed => defect
            .severity(Severity::Warning)
            .kafka_behavior(
                "Kafka would start without the registration. Each controller registers again on \
                 startup.",
            )
            .special_case(DefectSpecialCase::SnapshotLacksController),
        Id::Scram(mechanism, _) if difference.action == Action::Removed => defect
            .kafka_behavior("Kafka would load the snapshot without a warning.")
            .special_case(DefectSpecialCase::SnapshotLacksUser(mechanism)),
        Id::Topic(_) | Id::Partition(..) if difference.action != Action::Changed => defect
            .kafka_behavior(
                "Kafka would load the snapshot without a warning, and treat unknown partitions as \
                 strays.",
            ),
        _ => {
            let values = defect.found.as_ref().zip(defect.expected.as_ref());
            let values =
                values.map(|(found, expected)| format!(", with {found} instead of {expected}"));
            defect.kafka_behavior(format!(
                "Kafka would load the snapshot without a warning{}.",
                values.unwrap_or_default()
            ))
        }
    }
}
