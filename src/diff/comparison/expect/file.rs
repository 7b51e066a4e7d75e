//! Splits a plan into its entries. A plan is a sequence of JSON values, each of which is a change,
//! a list of changes, the document of `diff -o json`, or one of Kafka's reassignments.

use super::json_text::{JsonText, elements, reason_of, skip_filler};
use super::line::{EXAMPLE, Entry, KEYS, read_line};
use super::target::Target;
use super::{ExpectedChange, ExpectedChanges, ExpectedField, Mistake, PlanError, Source};
use crate::base::text::distance_if_similar;
use crate::model::{Kind, Value};
use itertools::Itertools as _;
use serde::Deserialize;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// Parsed, an entry takes many times its size. That of a topic with all configs has a few KiB.
const MAX_ENTRY_BYTES: usize = 16 << 20;

/// The keys of the document of `diff -o json`, and a comment. Only the first says what is planned.
const DOCUMENT_KEYS: [&str; 20] = [
    "changes",
    "comment",
    "version",
    "before",
    "after",
    "byName",
    "preview",
    "masked",
    "gaps",
    "contradictions",
    "damage",
    "caveats",
    "assumedConfigs",
    "differs",
    "total",
    "unselected",
    "withheld",
    "unrated",
    "counts",
    "risks",
];
const REASSIGNMENT_KEYS: [&str; 3] = ["partitions", "version", "comment"];
const ASSIGNMENT_KEYS: [&str; 5] = ["topic", "partition", "replicas", "log_dirs", "comment"];

type RawObject<'t> = BTreeMap<String, &'t RawValue>;

/// Whether nothing but comments comes before the first JSON value, if there is any.
pub(crate) fn is_json(bytes: &[u8]) -> bool {
    // A script may begin with `[ -f x ]` or `{ cmd; }`, and is then refused as JSON.
    skip_filler(bytes).first().is_none_or(|first| b"{[".contains(first))
}

impl ExpectedChanges {
    /// Reads a plan. An empty one means that nothing may change.
    ///
    /// # Errors
    /// Fails at the first mistake.
    pub fn parse(bytes: &[u8]) -> Result<Self, PlanError> {
        let mut reader = Reader::new(bytes);
        let rest = reader.read_complete_values(bytes)?;
        if rest.is_empty() {
            return Ok(reader.plan);
        }
        Err(Mistake::new("this entry has no end")
            .with_help("add its closing bracket, or check whether the file was cut short")
            .at(reader.text.place_of(rest)))
    }

    /// Fails if the first bytes of a file have a mistake, so that the rest need not be read.
    pub(crate) fn check_start(bytes: &[u8]) -> Result<(), PlanError> {
        // Half of a number, a character or a fence would look like a mistake.
        let end = bytes.iter().rposition(|byte| b"\n ,".contains(byte)).unwrap_or(bytes.len());
        Reader::new(bytes).read_complete_values(&bytes[..end]).map(drop)
    }
}

struct Reader<'t> {
    text: JsonText<'t>,
    plan: ExpectedChanges,
}

/// An entry of the file that kafka-reassign-partitions.sh reads.
#[derive(Deserialize)]
struct Assignment {
    topic: String,
    partition: i32,
    replicas: Vec<i32>,
    #[serde(default)]
    log_dirs: Vec<String>,
}

impl<'t> Reader<'t> {
    fn new(bytes: &'t [u8]) -> Self {
        Self { text: JsonText::new(bytes), plan: ExpectedChanges::default() }
    }

    /// Returns the value inside which the bytes end, if any.
    fn read_complete_values(&mut self, bytes: &'t [u8]) -> Result<&'t [u8], PlanError> {
        let mut rest = skip_filler(bytes);
        while let Some(first) = rest.first() {
            if !b"{[".contains(first) {
                return Err(describe_other_text(rest).at(self.text.place_of(rest)));
            }
            let Some(value) = self.text.first_value(rest)? else { break };
            self.read_value(value)?;
            rest = skip_filler(&rest[value.get().len()..]);
        }
        Ok(rest)
    }

    fn read_value(&mut self, value: &'t RawValue) -> Result<(), PlanError> {
        let Ok(object) = serde_json::from_str::<RawObject<'_>>(value.get()) else {
            return self.read_list(value, Self::read_change);
        };
        match (object.get("changes"), object.get("partitions")) {
            _ if object.contains_key("object") => self.read_change(value),
            (Some(changes), _) => {
                self.check_keys(&object, &DOCUMENT_KEYS, |_, _| false)?;
                self.read_list(changes, Self::read_change)
            }
            (_, Some(partitions)) => {
                // A list or an object could hold more changes.
                self.check_keys(&object, &REASSIGNMENT_KEYS, |key, value| {
                    is_of_other_tool(key) && !value.get().starts_with(['[', '{'])
                })?;
                self.read_list(partitions, Self::read_assignment)
            }
            _ => self.read_change(value),
        }
    }

    /// Fails for a key that is not `known`, unless it `may_be_skipped`.
    fn check_keys(
        &self,
        object: &RawObject<'t>,
        known: &[&str],
        may_be_skipped: fn(&str, &RawValue) -> bool,
    ) -> Result<(), PlanError> {
        for (key, value) in object {
            if !known.contains(&key.as_str()) && !may_be_skipped(key, value) {
                let mistake = Mistake::new(format!("the key '{key}' has no meaning here"));
                let mistake = match known.iter().find(|it| distance_if_similar(key, it).is_some()) {
                    Some(nearest) => mistake.with_help(format!("did you mean {nearest}?")),
                    None => {
                        mistake.with_help("delete it, or plan that change in an entry of its own")
                    }
                };
                return Err(mistake.at(self.text.place_of(value.get())));
            }
        }
        Ok(())
    }

    fn read_list(
        &mut self,
        list: &'t RawValue,
        read: fn(&mut Self, &'t RawValue) -> Result<(), PlanError>,
    ) -> Result<(), PlanError> {
        let Some(mut entries) = elements(list) else {
            let mistake = Mistake::new("expected a list in square brackets").with_help(EXAMPLE);
            return Err(mistake.at(self.text.place_of(list.get())));
        };
        entries.try_for_each(|entry| read(self, entry))
    }

    fn read_change(&mut self, value: &'t RawValue) -> Result<(), PlanError> {
        let place = self.text.place_of(value.get());
        check_size(value).map_err(|mistake| mistake.at(place))?;
        let Ok(entry) = serde_json::from_str::<Entry>(value.get()) else {
            return Err(Mistake::new("this is not a change").with_help(EXAMPLE).at(place));
        };
        for change in read_line(&entry, place).map_err(|mistake| mistake.at(place))? {
            self.plan.add(change).map_err(|mistake| mistake.at(place))?;
        }
        Ok(())
    }

    fn read_assignment(&mut self, value: &'t RawValue) -> Result<(), PlanError> {
        let place = self.text.place_of(value.get());
        check_size(value).map_err(|mistake| mistake.at(place))?;
        let assignment: Assignment = serde_json::from_str(value.get()).map_err(|error| {
            Mistake::new(format!("this is not a partition's assignment: {}", reason_of(&error)))
                .with_help(r#"write it as {"topic": "orders", "partition": 0, "replicas": [1, 2]}"#)
                .at(place)
        })?;
        if let Ok(object) = serde_json::from_str(value.get()) {
            self.check_keys(&object, &ASSIGNMENT_KEYS, |key, _| is_of_other_tool(key))?;
        }
        if assignment.replicas.is_empty() || !assignment.replicas.iter().all_unique() {
            return Err(Mistake::new("replicas must list at least one broker, each once").at(place));
        }

        let Assignment { topic, partition, replicas, log_dirs } = assignment;
        if !log_dirs.is_empty() && log_dirs.len() != replicas.len() {
            return Err(Mistake::new("log_dirs must have one entry for each replica").at(place));
        }

        let target = Target::Partition(topic, partition);
        let mut change = ExpectedChange::new(target, None, Source::Reassignment, place);
        let with_paths = replicas.iter().zip(&log_dirs).filter(|(_, dir)| *dir != "any");
        change.brokers_with_paths = with_paths.map(|(broker, _)| *broker).collect();
        let after = Some(Value::from(replicas));
        change.fields.push(ExpectedField { name: "replicas".into(), before: None, after });
        self.plan.add(change).map_err(|mistake| mistake.at(place))
    }
}

/// Tools that generate reassignments add keys, which Kafka ignores. One that resembles a key of a
/// plan or a field of a partition was meant to be checked.
// Kafka: ReassignPartitionsCommand.parsePartitionReassignmentData.
fn is_of_other_tool(key: &str) -> bool {
    let fields = Kind::Partition.diffed_fields().map(|field| field.name);
    let mut ours = fields.chain(KEYS).chain(ASSIGNMENT_KEYS).chain(["partitions", "configs"]);
    !key.contains('.') && ours.all(|name| distance_if_similar(key, name).is_none())
}

fn check_size(entry: &RawValue) -> Result<(), Mistake> {
    if entry.get().len() > MAX_ENTRY_BYTES {
        return Err(Mistake::new("this is too large to be a change").with_help(EXAMPLE));
    }
    Ok(())
}

fn describe_other_text(text: &[u8]) -> Mistake {
    if text.starts_with(b"Current partition replica assignment")
        || text.starts_with(b"Proposed partition reassignment")
    {
        return Mistake::new("this is the whole output of kafka-reassign-partitions.sh").with_help(
            "pass only the JSON below \"Proposed partition reassignment configuration\"",
        );
    }
    if text.starts_with(b"action") {
        return Mistake::new("this is CSV, but a plan is JSON")
            .with_help("save the plan with `kraftlens diff -o jsonl`");
    }
    Mistake::new("expected a JSON object, or a comment that begins with #").with_help(EXAMPLE)
}
