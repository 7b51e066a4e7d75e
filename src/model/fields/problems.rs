//! Fields of problems. Their JSON form is made from these too.

use super::{Field, FieldType as T};
use crate::base::error::Location;
use crate::base::ids::NodeId;
use crate::base::problem::{
    Code, Consequence, Defect, Fix, Problem, SalvageableBatch, StartupEffect, Subject, SubjectId,
    Subjects,
};
use crate::base::text::{ByteSize, Hex};
use crate::model::{Fields, NamedValue, Object, ObjectData, Value, ValueSink};
use serde::{Serialize, Serializer};

pub(crate) static PROBLEM: &[Field] = &[
    Field::text("severity", "info, warning or error")
        .ranked(|| vec!["info", "warning", "error"])
        .default_column()
        .read_defect(|p, to| to.put(p.severity.to_string())),
    Field::text("code", "its code, for `kraftlens explain`")
        .default_column()
        .read_defect(|p, to| to.put(p.code.as_str())),
    Field::text("summary", "what is wrong")
        .default_column()
        .read_defect(|p, to| to.put(&*p.summary)),
    Field::flag("isDamage", "bytes or records are damaged, missing or not understood")
        .read_defect(|p, to| to.put(p.code.is_data_damage())),
    Field::text("file", "where")
        .default_column()
        .read_defect(|p, to| to.put(p.location.file.as_ref().map(|file| file.to_string_lossy()))),
    Field::number("position", "byte", "where in the file")
        .default_column()
        .read_defect(|p, to| to.put(p.location.position)),
    Field::number("offset", "offset", "where in the log; in a snapshot, inside the file")
        .default_column()
        .read_defect(|p, to| to.put(p.location.offset)),
    Field::time("time", "the time of that record").read(|o, to| {
        let record = defect(o).and_then(|p| o.log().find_at_location(&p.location));
        to.put(record.map(|(batch, record)| {
            record.map_or(batch.header.max_timestamp, |r| batch.origin(&r).time)
        }));
    }),
    Field::text("expected", "what should be there")
        .read_defect(|p, to| to.put(p.expected.as_deref())),
    Field::text("found", "what is there").read_defect(|p, to| to.put(p.found.as_deref())),
    Field::new("against", T::Fields, "", "what it conflicts with, and where").read_defect(
        |p, to| to.put(p.conflict.as_ref().map(|(at, what)| related_fields(at, what))),
    ),
    Field::new("because", T::Fields, "", "the damage that caused it").read_defect(|p, to| {
        to.put(p.caused_by.as_ref().map(|it| related_fields(&it.location, &it.explanation)))
    }),
    Field::number("lostRecords", "records", "records lost by it")
        .read_defect(|p, to| to.put(p.lost.as_ref().and_then(|lost| lost.record_count))),
    Field::number("firstOffset", "offset", "first offset lost by it")
        .read_defect(|p, to| to.put(p.lost_offsets().map(|(first, _)| first))),
    Field::number("lastOffset", "offset", "last offset lost by it")
        .read_defect(|p, to| to.put(p.lost_offsets().map(|(_, last)| last))),
    Field::new("lostBytes", T::Size, "bytes", "bytes lost by it")
        .read_defect(|p, to| to.put(p.lost.as_ref().and_then(|lost| lost.bytes).map(ByteSize))),
    Field::new("readable", T::Fields, "", "batches that are readable but not applied").read_defect(
        |p, to| to.put_all(p.salvageable_batches.iter().map(salvageable_batch_fields)),
    ),
    Field::text("kafka", "what Kafka does with it")
        .read_defect(|p, to| to.put(p.kafka_behavior.as_deref())),
    Field::text("effect", "a stable code for what Kafka does, if it affects a node's start")
        .one_of(|| StartupEffect::ALL.map(StartupEffect::name).into())
        .read_defect(|p, to| to.put(p.startup_effect.map(|effect| effect.name()))),
    Field::new("notes", T::Fields, "", "further facts for people").read_problem(|p, to| {
        to.put_all(p.notes.iter().map(|note| Fields::new().with("summary", note.text())))
    }),
    Field::flag("restLoads", "whether the rest would load without this record")
        .read_defect(|p, to| to.put(p.loads_if_record_skipped)),
    Field::new("subjects", T::Fields, "", "what it is about: a count, and the first 100")
        .read_problem(|p, to| to.put(subjects_fields(&p.subjects))),
    Field::new(
        "consequences",
        T::Fields,
        "",
        "counts of its partitions; under min ISR leaves out offline ones",
    )
    .read_problem(|p, to| to.put_all(p.consequences.iter().map(consequence_fields))),
    Field::new("fixes", T::Fields, "", "what to do and when, safest first")
        .read_problem(|p, to| to.put_all(p.fixes.iter().map(fix_fields))),
    Field::text("value", "the bytes of a record that was not understood").read(|o, to| {
        if let Some(problem) =
            defect(o).filter(|p| p.code.is_undecodable_record() || p.code == Code::UnknownTag)
            && let Some((_, Some(record))) = o.log().find_at_location(&problem.location)
            && let Some(value) = record.value
        {
            return write_raw_value(value, to);
        }
        to.null();
    }),
];

/// The fields that a problem has in JSON even if they are empty.
pub(crate) const REQUIRED_PROBLEM_FIELDS: [&str; 8] =
    ["severity", "code", "summary", "isDamage", "file", "offset", "subjects", "fixes"];

/// The fields of a problem that can be computed without the log. Empty ones are left out, unless
/// they are required.
pub(crate) fn problem_fields(defect: &Defect, problem: Option<&Problem>) -> Fields {
    let fields = PROBLEM.iter().map(|field| {
        let value = Value::build(|sink| field.write_problem(defect, problem, sink));
        NamedValue { name: field.name.into(), value }
    });
    let is_required = |name: &str| problem.is_some() && REQUIRED_PROBLEM_FIELDS.contains(&name);
    fields.filter(|field| !field.value.is_empty() || is_required(&field.name)).collect()
}

/// Gives problems the same shape in every output.
impl Serialize for Problem {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        problem_fields(self, Some(self)).serialize(to)
    }
}

impl Serialize for Fix {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        fix_fields(self).serialize(to)
    }
}

fn defect<'a>(object: &Object<'a>) -> Option<&'a Defect> {
    extract!(object.data(), ObjectData::Problem(defect, _) => defect)
}

fn location_fields(location: &Location) -> Fields {
    let file = location.file.as_ref().map(|file| file.to_string_lossy());
    let all = Fields::new()
        .with("file", file)
        .with("position", location.position)
        .with("offset", location.offset);
    all.into_iter().filter(|field| !field.value.is_empty()).collect()
}

fn related_fields(location: &Location, what: &str) -> Fields {
    Fields::new().with("summary", what).chain(location_fields(location))
}

fn fix_fields(fix: &Fix) -> Fields {
    let condition =
        fix.when.map(|when| Fields::new().with("kind", when.kind()).with("summary", when.clause()));
    let command = fix.command_to_run().map(|command| Value::Command(Box::new(command.clone())));
    let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect::<Vec<i32>>();
    Fields::new()
        .with("kind", fix.action.kind())
        .with("onlyIf", condition)
        .with("summary", &*fix.text())
        .with("command", command.as_ref())
        .with("nodes", ids(fix.nodes()))
        .with("orBackUp", ids(fix.backup_instead()))
}

fn subjects_fields(subjects: &Subjects) -> Fields {
    const MAX_LISTED: usize = 100;
    let objects: Vec<_> = subjects.listed.iter().take(MAX_LISTED).map(subject_fields).collect();
    Fields::new().with("count", subjects.count).with("objects", objects)
}

/// After the first four, only those fields that its kind has.
fn subject_fields(subject: &Subject) -> Fields {
    let id = &subject.id;
    let principal = if let SubjectId::Principal(name) = id { Some(&**name) } else { None };
    let nodes: Vec<i32> = id.nodes().iter().map(|node| node.0).collect();
    let all = Fields::new()
        .with("kind", id.kind())
        .with("name", &*subject.name)
        .with("object", subject.object())
        .with("nodes", nodes);

    let others = Fields::new()
        .with("topic", id.topic())
        .with("partition", id.partition().map(|(_, number)| number))
        .with("key", id.config_key())
        .with("principal", principal)
        .with("eventOffset", subject.event)
        .with("path", Some(&*subject.tree_path).filter(|path| !path.is_empty()))
        .with("summary", Some(&*subject.description).filter(|text| !text.is_empty()));
    let others: Fields = others.into_iter().filter(|field| !field.value.is_empty()).collect();
    all.chain(others).chain(location_fields(&subject.location))
}

fn consequence_fields(consequence: &Consequence) -> Fields {
    Fields::new()
        .with("summary", consequence.kind.label())
        .with("partitions", consequence.partition_count)
        .with("firstPartition", consequence.first_partition.as_deref())
}

fn salvageable_batch_fields(batch: &SalvageableBatch) -> Fields {
    let (first, last) = batch.first_and_last_offset;
    Fields::new()
        .with("position", batch.position)
        .with("bytes", ByteSize(batch.bytes))
        .with("firstOffset", first)
        .with("lastOffset", last)
        .with("epoch", batch.epoch)
        .with("records", batch.complete_record_count)
        .with("crcChecked", batch.verified_crc.is_some())
}

/// Writes a record's value in hex, truncated if long. What is not understood could be a secret.
fn write_raw_value(value: &[u8], to: &mut dyn ValueSink) {
    /// Enough for all but the largest records.
    const MAX_HEX_BYTES: usize = 1024;
    let text = match value.get(..MAX_HEX_BYTES) {
        Some(head) if head.len() < value.len() => format!("{}...", Hex(head)),
        _ => Hex(value).to_string(),
    };
    to.secret(&text);
}
