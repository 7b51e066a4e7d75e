//! States with unknown records that could not be applied. Every answer must say so first.

use crate::ids::Offset;
use crate::image::{DecodedRecord, State};
use crate::log::Log;
use crate::model::TopicNames;
use crate::record::{self, Frame, as_built_in, by_newest};
use crate::source::RecordRef;
use crate::text::{Thousands, counted};
use serde::Serialize;
use std::collections::BTreeSet;

/// What a state lacks.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Incomplete {
    /// How many records could not be applied.
    records: u64,
    first_offset: Option<Offset>,
    /// The metadata.version at which they were written.
    metadata_version: Option<i16>,
    /// What they are about, as far as they can be read.
    objects: Vec<String>,
    /// The same for people, a sentence each.
    pub summary: Vec<String>,
}

impl Incomplete {
    /// None for a complete state.
    pub fn of(state: &State) -> Option<Self> {
        const NAMED: usize = 3;
        let lacks = state.unapplied();
        if lacks.records == 0 {
            return None;
        }
        let log = state.image().log();
        let mut objects = BTreeSet::new();
        let mut all_read = lacks.first.len() as u64 == lacks.records;
        for &at in &lacks.first {
            match object(state, log, at) {
                Some(name) => {
                    objects.insert(name);
                }
                None => all_read = false,
            }
        }
        let objects: Vec<String> = objects.into_iter().collect();
        let count = counted(Thousands(lacks.records), "unknown record", "unknown records");
        let level = lacks.level.map_or_else(String::new, |level| format!(" at metadata.version {level}"));
        let mut named: Vec<&str> = objects.iter().take(NAMED).map(String::as_str).collect();
        let more = format!("{} more", objects.len().saturating_sub(NAMED));
        if objects.len() > NAMED {
            named.push(&more);
        }
        let (changes, them, last) = match lacks.records {
            1 => ("It changes", "it", "it"),
            _ => ("They change", "them", "the last"),
        };
        let changes = match named.split_last() {
            None => format!("What {} is unknown", changes.to_lowercase()),
            Some((last, [])) => format!("{changes} {last}"),
            Some((last, others)) => format!("{changes} {} and {last}", others.join(", ")),
        };
        let is_named = |&at: &RecordRef| {
            let record = log.record(at);
            record.is_some_and(|record| matches!(DecodedRecord::of(log, &record), DecodedRecord::Named(_)))
        };
        let mut help = match log.schemas().given() {
            _ if lacks.first.iter().any(is_named) => {
                format!("The given schemas describe {them}, but this version of kraftlens does not know what they do")
            }
            [] => format!("To read {them}, add --schema with the kafka-metadata jar of that Kafka"),
            _ => format!("The given schemas do not describe {them}: use the jar of the Kafka that wrote {them}"),
        };
        if all_read {
            help.push_str(", or add --assume-compatible");
        }
        let summary = vec![
            format!("This is not the state of the cluster: {count} could not be applied."),
            format!("{changes}; {last} was written{level}."),
            help + ".",
        ];
        let first_offset = lacks.first.first().and_then(|&at| log.origin(at)).map(|origin| origin.offset);
        Some(Self { records: lacks.records, first_offset, metadata_version: lacks.level, objects, summary })
    }
}

/// What a record of an unknown version is about, when the newest known layout reads it.
fn object(state: &State, log: &Log, at: RecordRef) -> Option<String> {
    let value = log.value(at)?;
    let schemas = log.schemas();
    let decoded = by_newest(schemas, Frame::parse(value).ok()?, value).ok()?;
    let known = as_built_in(schemas, &decoded).ok()??;
    let reading = record::read(&known).ok()?;
    let about = TopicNames::of(state.image()).of_record(&reading.record);
    let topic = about.topic.map(|name| name.to_str());
    match about.id {
        Some(id) => Some(id.words(topic.as_deref())),
        None => topic.map(|name| format!("topic {name}")),
    }
}
