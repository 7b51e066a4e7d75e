//! States with records that could not be applied. Every answer must say so first.

use crate::base::ids::Offset;
use crate::base::problem::Code;
use crate::base::text::{Thousands, counted, join_and};
use crate::image::{DecodedRecord, State};
use crate::model::KnownSubjects;
use crate::record::{self, Frame, decode_with_newest_layout, reencode_as_builtin};
use crate::source::RecordRef;
use itertools::Itertools;
use serde::Serialize;

/// What a state lacks.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct IncompleteState {
    /// How many records could not be applied.
    #[serde(rename = "records")]
    unapplied_count: u64,
    first_offset: Option<Offset>,
    /// The metadata.version at which they were written.
    metadata_version: Option<i16>,
    /// What they are about, as far as they can be read.
    objects: Vec<String>,
    /// The same for people, a sentence each.
    #[serde(rename = "notes")]
    pub summary: Vec<String>,
}

impl IncompleteState {
    /// None for a complete state.
    pub(crate) fn from_state(state: &State) -> Option<Self> {
        const MAX_LISTED: usize = 3;
        let unapplied = state.newer_kafka_records();
        if unapplied.count == 0 {
            return None;
        }
        let log = state.image().log();
        let described: Vec<_> = unapplied
            .first_records
            .iter()
            .filter_map(|&record| describe_object(state, record))
            .collect();
        let all_read = described.len() as u64 == unapplied.count;
        let objects: Vec<String> = described.into_iter().sorted().dedup().collect();
        let count = counted(Thousands(unapplied.count), "unknown record", "unknown records");
        let more =
            (objects.len() > MAX_LISTED).then(|| format!("{} more", objects.len() - MAX_LISTED));
        let named: Vec<_> = objects.iter().take(MAX_LISTED).chain(&more).collect();
        let (changes, them, last) = match unapplied.count {
            1 => ("It changes", "it", "it"),
            _ => ("They change", "them", "the last"),
        };
        let changes = match named.as_slice() {
            [] => format!("What {} is unknown", changes.to_lowercase()),
            named => format!("{changes} {}", join_and(named)),
        };
        let level = unapplied.metadata_version.map_or_else(String::new, |level| {
            format!("; {last} was written at metadata.version {level}")
        });
        let is_named = |&reference: &RecordRef| {
            let record = log.record(reference);
            record.is_some_and(|record| {
                matches!(DecodedRecord::decode(log, &record), DecodedRecord::CustomSchemaNewType(_))
            })
        };
        let mut help = match log.schemas().supplied() {
            _ if unapplied.first_records.iter().any(is_named) => {
                format!(
                    "The supplied schemas describe {them}, but this version of kraftlens does not \
                     know how to apply {them}"
                )
            }
            [] => format!("To read {them}, pass that release's kafka-metadata jar with --schema"),
            _ => format!(
                "The supplied schemas do not describe {them}. Use the jar of the release that \
                 wrote {them}"
            ),
        };
        if all_read {
            help.push_str(", or add --assume-compatible");
        }
        let summary = vec![
            format!("The cluster state is incomplete: {count} could not be applied."),
            format!("{changes}{level}."),
            help + ".",
        ];
        let first_offset = unapplied
            .first_records
            .first()
            .and_then(|&reference| log.origin(reference))
            .map(|origin| origin.offset);
        Some(Self {
            unapplied_count: unapplied.count,
            first_offset,
            metadata_version: unapplied.metadata_version,
            objects,
            summary,
        })
    }
}

/// Why a state lacks records, as a clause. `None` if it lacks none, or only those that
/// [`IncompleteState`] describes.
pub(crate) fn describe_lost_records(state: &State) -> Option<String> {
    let mut defects = state.lost_records().iter().filter(|defect| {
        !matches!(defect.code, Code::UnknownRecordType | Code::UnknownRecordVersion)
    });
    let first = defects.next()?;
    if first.code == Code::PartialLog && defects.all(|other| other.code == Code::PartialLog) {
        return Some(first.summary.clone());
    }
    Some("some records are damaged or missing".to_owned())
}

/// What a record of an unknown version is about, when the newest known layout reads it.
fn describe_object(state: &State, reference: RecordRef) -> Option<String> {
    let log = state.image().log();
    let value = log.record_value(reference)?;
    let schemas = log.schemas();
    let decoded = decode_with_newest_layout(schemas, Frame::parse(value).ok()?, value)?;
    let known = reencode_as_builtin(schemas, &decoded).ok()??;
    let parsed = record::read(&known).ok()?;
    let subject = KnownSubjects::from_image(state.image()).record_subject(&parsed.record);
    let topic = subject.topic.map(|name| name.to_str());
    match subject.id {
        Some(id) => Some(id.describe(topic.as_deref())),
        None => topic.map(|name| format!("topic {name}")),
    }
}
