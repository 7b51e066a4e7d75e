//! Fields of files, problems, transactions and record origins.

use super::{Field, FieldType as T};
use crate::base::error::Location;
use crate::base::problem::{
    AffectedObject, AffectedObjects, Code, Consequence, Defect, Fix, Problem, SalvageableBatch,
};
use crate::base::text::{Hex, named};
use crate::image::{Image, TransactionEnd};
use crate::kafka::secrets;
use crate::log::{FileKind, LogFile, Origin, SideFiles};
use crate::model::{Fields, Id, NamedValue, Object, ObjectData, Value, ValueSink};
use crate::record::Frame;
use crate::source::RecordRef;
use serde::{Serialize, Serializer};

/// The record that last set an object.
pub(crate) static ORIGIN: &[Field] = &[
    Field::new("originFile", T::Text, "", "file of the record that last set it")
        .same_per_snapshot()
        .compute(|o, to| to.put(o.origin().map(|origin| origin.file.to_string_lossy()))),
    Field::new("originPosition", T::Number, "byte", "where the record, or its compressed batch, begins")
        .compute(|o, to| to.put(o.origin().map(|origin| origin.position))),
    Field::new("originOffset", T::Number, "offset", "its offset; for a snapshot, the last offset it contains")
        .same_per_snapshot()
        .compute(|o, to| to.put(o.origin().map(|origin| origin.offset))),
    Field::new("originEpoch", T::Number, "epoch", "its leader epoch")
        .same_per_snapshot()
        .compute(|o, to| to.put(o.origin().map(|origin| origin.epoch))),
    Field::new("originTime", T::Time, "", "when the leader appended it (an upper bound if from a snapshot)")
        .same_per_snapshot()
        .compute(|o, to| to.put(o.origin().map(|origin| origin.time))),
    Field::new("originLeader", T::Number, "controller id", "the leader of that epoch; null for a snapshot")
        .same_per_snapshot()
        .derive(|o, d, to| {
            let epoch = o.origin().filter(|origin| !origin.in_snapshot).map(|origin| origin.epoch);
            let leader = epoch.and_then(|epoch| d.state().image().quorum().leader_of(epoch));
            to.put(leader.map(|leader| leader.leader));
        }),
    Field::new("originInSnapshot", T::Bool, "", "that record is in a snapshot, so originTime is only an upper bound")
        .same_per_snapshot()
        .compute(|o, to| to.put(o.origin().map(|origin| origin.in_snapshot))),
    Field::new("afterSnapshot", T::Bool, "", "only in the log after the newest snapshot").same_per_snapshot().compute(
        |o, to| {
            let has_snapshot = o.log().snapshot().is_some();
            to.put(o.origin().map(|origin| has_snapshot && !origin.in_snapshot));
        },
    ),
];

named! {
    /// A small file beside segments and snapshots.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
    pub enum SideFile {
        LeaderEpochs = "leader-epoch-checkpoint",
        MetaProperties = "meta.properties",
        PartitionMetadata = "partition.metadata",
        QuorumState = "quorum-state",
    }
}

impl SideFile {
    /// The file's path and contents, or `None` if it was not found.
    pub(crate) fn content(self, files: &SideFiles) -> Option<Fields> {
        Some(match self {
            Self::MetaProperties => {
                let file = files.meta_properties.as_ref()?;
                Fields::new()
                    .with("path", file.path.to_string_lossy())
                    .with("version", file.version)
                    .with("nodeId", file.node_id)
                    .with("clusterId", file.cluster_id.as_deref())
                    .with("directoryId", file.directory_id)
            }
            Self::QuorumState => {
                let file = files.quorum_state.as_ref()?;
                let voters = file.current_voters.as_ref();
                let voters = voters.map_or(Value::Null, |ids| Value::List(ids.iter().map(|&id| id.into()).collect()));
                Fields::new()
                    .with("path", file.path.to_string_lossy())
                    .with("dataVersion", file.data_version)
                    .with("leaderId", file.leader_id)
                    .with("leaderEpoch", file.leader_epoch)
                    .with("votedId", file.voted_id)
                    .with("votedDirectoryId", file.voted_directory_id)
                    .with("currentVoters", &voters)
            }
            Self::LeaderEpochs => {
                let file = files.leader_epochs.as_ref()?;
                let row = |&(epoch, start): &(_, _)| Fields::new().with("epoch", epoch).with("startOffset", start);
                Fields::new()
                    .with("path", file.path.to_string_lossy())
                    .with("epochs", file.entries.iter().map(row).collect::<Vec<_>>())
            }
            Self::PartitionMetadata => {
                let file = files.partition_metadata.as_ref()?;
                Fields::new()
                    .with("path", file.path.to_string_lossy())
                    .with("version", file.version)
                    .with("topicId", file.topic_id)
            }
        })
    }
}

/// The display name of a file kind.
pub(crate) fn file_kind_name(kind: FileKind) -> &'static str {
    match kind {
        FileKind::Segment { .. } => "log segment",
        FileKind::Snapshot { .. } | FileKind::UnnamedSnapshot { .. } => "snapshot",
        FileKind::Bootstrap => "bootstrap snapshot",
    }
}

pub(crate) static FILE: &[Field] = &[
    Field::new("path", T::Text, "", "its path").usual().identity().read(|o, to| match o.data() {
        ObjectData::File(file) => to.put(file.path().to_string_lossy()),
        ObjectData::IgnoredFile(file) => to.put(file.path.to_string_lossy()),
        _ => to.put(side_file(o).as_ref().and_then(|content| content.get("path"))),
    }),
    Field::new("kind", T::Text, "", "log segment, snapshot, bootstrap snapshot, ...").usual().read(|o, to| {
        match (o.data(), o.id()) {
            (ObjectData::File(file), _) => to.put(file_kind_name(file.kind())),
            (ObjectData::IgnoredFile(file), _) => to.put(&*file.kind),
            (_, Id::SideFile(file)) => to.put(file.name()),
            _ => to.null(),
        }
    }),
    Field::new("used", T::Bool, "", "the state was read from it")
        .usual()
        .read(|o, to| to.put(matches!(o.data(), ObjectData::File(_)))),
    Field::new("ignored", T::Text, "", "why it was ignored").usual().read(|o, to| match o.data() {
        ObjectData::IgnoredFile(file) => to.put(&*file.reason),
        _ => to.null(),
    }),
    Field::new("size", T::Size, "bytes", "its length")
        .usual()
        .read(|o, to| to.scalar(&file(o).map_or(Value::Null, |file| Value::Size(file.size())))),
    Field::new("batches", T::Number, "batches", "batches in it")
        .usual()
        .read(|o, to| to.put(file(o).map(|file| file.batches().len()))),
    Field::new("firstOffset", T::Number, "offset", "first offset of a segment")
        .usual()
        .read(|o, to| to.put(segment(o).and_then(|s| o.log().file_batches(s).next()).map(|b| b.header().base_offset))),
    Field::new("lastOffset", T::Number, "offset", "last offset of a segment").usual().read(|o, to| {
        to.put(segment(o).and_then(|s| o.log().file_batches(s).next_back()).map(|b| b.header().last_offset()))
    }),
    Field::new("lastTime", T::Time, "", "time of the last batch of a segment").read(|o, to| {
        to.put(segment(o).and_then(|s| o.log().file_batches(s).next_back()).map(|b| b.header().max_timestamp))
    }),
    Field::new("lastContainedLogTime", T::Time, "", "time of the last record that a snapshot contains")
        .read(|o, to| to.put(file(o).and_then(LogFile::header_time))),
    Field::new("footer", T::Bool, "", "whether a snapshot is complete")
        .read(|o, to| to.put(file(o).filter(|file| file.kind().is_snapshot()).map(LogFile::has_footer))),
    Field::new("content", T::Fields, "", "contents of a small file such as quorum-state")
        .read(|o, to| to.put(side_file(o).as_ref())),
];

pub(crate) static TRANSACTION: &[Field] = &[
    Field::new("name", T::Text, "", "its name").usual().read(|o, to| match o.data() {
        ObjectData::Transaction(t) => to.put(t.name.as_deref()),
        _ => to.null(),
    }),
    Field::new("state", T::Text, "", "committed, aborted or open")
        .one_of(|| vec!["committed", "aborted", "open"])
        .usual()
        .read(|o, to| match o.data() {
            ObjectData::Transaction(t) => to.put(match t.end {
                TransactionEnd::Committed(_) => "committed",
                TransactionEnd::Aborted { .. } => "aborted",
                TransactionEnd::Open => "open",
            }),
            _ => to.null(),
        }),
    Field::new("records", T::Number, "records", "records in it").usual().read(|o, to| match o.data() {
        ObjectData::Transaction(t) => to.put(t.records),
        _ => to.null(),
    }),
    Field::new("reason", T::Text, "", "why it was aborted").usual().read(|o, to| match o.data() {
        ObjectData::Transaction(t) => to.put(match &t.end {
            TransactionEnd::Aborted { reason, .. } => reason.as_deref(),
            _ => None,
        }),
        _ => to.null(),
    }),
    Field::new("endOffset", T::Number, "offset", "the record that ended it")
        .read(|o, to| to.put(end_origin(o).map(|origin| origin.offset))),
    Field::new("endTime", T::Time, "", "when it ended").read(|o, to| to.put(end_origin(o).map(|origin| origin.time))),
];

pub(crate) static PROBLEM: &[Field] = &[
    Field::new("severity", T::Text, "", "info, warning or error")
        .one_of(|| vec!["info", "warning", "error"])
        .usual()
        .defect(|p, to| to.put(p.severity.to_string())),
    Field::new("code", T::Text, "", "its code, for `kraftlens explain`")
        .usual()
        .defect(|p, to| to.put(p.code.as_str())),
    Field::new("summary", T::Text, "", "what is wrong").usual().defect(|p, to| to.put(&*p.summary)),
    Field::new("damage", T::Bool, "", "bytes or records are damaged, missing or not understood")
        .defect(|p, to| to.put(p.code.is_damage())),
    Field::new("file", T::Text, "", "where")
        .usual()
        .defect(|p, to| to.put(p.location.file.as_ref().map(|file| file.to_string_lossy()))),
    Field::new("position", T::Number, "byte", "where in the file").usual().defect(|p, to| to.put(p.location.position)),
    Field::new("offset", T::Number, "offset", "where in the log; in a snapshot, inside the file")
        .usual()
        .defect(|p, to| to.put(p.location.offset)),
    Field::new("time", T::Time, "", "the time of that record").read(|o, to| {
        let record = problem(o).and_then(|p| o.log().locate(&p.location));
        to.put(record.map(|(batch, record)| record.map_or(batch.header().max_timestamp, |r| batch.origin(&r).time)));
    }),
    Field::new("expected", T::Text, "", "what should be there").defect(|p, to| to.put(p.expected.as_deref())),
    Field::new("found", T::Text, "", "what is there").defect(|p, to| to.put(p.found.as_deref())),
    Field::new("against", T::Fields, "", "what it conflicts with, and where")
        .defect(|p, to| write_related(p.conflict.as_ref(), to)),
    Field::new("because", T::Fields, "", "the damage that caused it")
        .defect(|p, to| write_related(p.because.as_ref(), to)),
    Field::new("lostRecords", T::Number, "records", "records lost by it")
        .defect(|p, to| to.put(p.lost.as_ref().and_then(|lost| lost.records))),
    Field::new("lostFrom", T::Number, "offset", "first offset lost by it")
        .defect(|p, to| to.put(p.lost.as_ref().and_then(|lost| lost.offsets).map(|(first, _)| first))),
    Field::new("lostTo", T::Number, "offset", "last offset lost by it")
        .defect(|p, to| to.put(p.lost.as_ref().and_then(|lost| lost.offsets).map(|(_, last)| last))),
    Field::new("lostBytes", T::Size, "bytes", "bytes lost by it")
        .defect(|p, to| to.put(p.lost.as_ref().and_then(|lost| lost.bytes).map(Value::Size).as_ref())),
    Field::new("readable", T::Fields, "", "batches that are readable but not applied").defect(|p, to| {
        let all: Vec<Value> = p.salvageable.iter().map(|batch| salvageable_batch_fields(batch).into()).collect();
        to.all(all.iter());
    }),
    Field::new("kafka", T::Text, "", "what Kafka does with it").defect(|p, to| to.put(p.kafka.as_deref())),
    Field::new("effect", T::Text, "", "the same as a fixed value, if it affects a node's start")
        .defect(|p, to| to.put(p.effect.map(|effect| effect.name()))),
    Field::new("details", T::Fields, "", "further facts for people").problem(|p, to| {
        let detail =
            |(label, text): &(String, String)| Fields::new().with("label", &**label).with("text", &**text).into();
        to.all(p.details.iter().map(detail).collect::<Vec<Value>>().iter());
    }),
    Field::new("restLoads", T::Bool, "", "whether the rest would load without this record")
        .defect(|p, to| to.put(p.rest_loads)),
    Field::new("evidence", T::Fields, "", "the affected objects")
        .problem(|p, to| to.put(p.affected.as_ref().map(affected_objects_fields).as_ref())),
    Field::new("consequences", T::Fields, "", "counts of affected partitions").problem(|p, to| {
        let all: Vec<Value> = p.consequences.iter().map(|consequence| consequence_fields(consequence).into()).collect();
        to.all(all.iter());
    }),
    Field::new("fixes", T::Fields, "", "what to do and when, safest first").problem(|p, to| {
        let all: Vec<Value> = p.fixes.iter().map(|one| fix_fields(one).into()).collect();
        to.all(all.iter());
    }),
    Field::new("value", T::Text, "", "the bytes of a record that was not understood").read(|o, to| {
        if let Some(problem) = problem(o).filter(|p| p.code.is_undecodable_record() || p.code == Code::UnknownTag)
            && let Some((batch, Some(record))) = o.log().locate(&problem.location)
            && let Some(value) = record.value()
        {
            return write_raw_value(value, batch.has_valid_crc(), to);
        }
        to.null();
    }),
];

fn fix_fields(fix_fields: &Fix) -> Fields {
    let command = fix_fields.command.as_ref().map(ToString::to_string);
    Fields::new().with("when", fix_fields.when).with("action", &*fix_fields.action).with("command", command.as_deref())
}

/// The non-empty fields of a problem that can be computed without the log.
pub(crate) fn problem_fields(defect: &Defect, problem: Option<&Problem>) -> Fields {
    let fields = PROBLEM.iter().map(|field| {
        let mut kept = crate::model::ValueBuilder::default();
        field.write_problem(defect, problem, &mut kept);
        NamedValue { name: field.name.into(), value: kept.finish() }
    });
    fields.filter(|field| !field.value.is_empty()).collect()
}

/// Gives problems the same shape in every output.
impl Serialize for Problem {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        problem_fields(self, Some(self)).serialize(to)
    }
}

/// The location of a record, and the leader that wrote it.
pub(crate) fn origin_fields(image: &Image, record: RecordRef) -> Option<Fields> {
    let origin = image.log().origin(record)?;
    let leader = image.quorum().leader_of(origin.epoch).filter(|_| !origin.in_snapshot);
    Some(
        Fields::new()
            .with("file", origin.file.to_string_lossy())
            .with("position", origin.position)
            .with("offset", origin.offset)
            .with("epoch", origin.epoch)
            .with("time", origin.time)
            .with("leader", leader.map(|leader| leader.leader)),
    )
}

pub(crate) fn location_fields(location: &Location) -> Fields {
    let mut fields = Fields::new();
    if let Some(file) = &location.file {
        fields.add("file", file.to_string_lossy());
    }
    if let Some(position) = location.position {
        fields.add("position", position);
    }
    if let Some(offset) = location.offset {
        fields.add("offset", offset);
    }
    fields
}

fn problem<'a>(object: &Object<'a>) -> Option<&'a Defect> {
    match object.data() {
        ObjectData::Problem(defect, _) => Some(defect),
        _ => None,
    }
}

fn write_related(write_related: Option<&(Location, String)>, to: &mut dyn ValueSink) {
    match write_related {
        Some((location, what)) => to.put(&Fields::new().with("what", &**what).chain(location_fields(location))),
        None => to.null(),
    }
}

fn affected_objects_fields(found: &AffectedObjects) -> Fields {
    let object = |affected: &AffectedObject| {
        Fields::new()
            .with("object", &*affected.name)
            .with("path", &*affected.path)
            .with("what", &*affected.description)
            .chain(location_fields(&affected.location))
    };
    Fields::new().with("count", found.count).with("objects", found.objects.iter().map(object).collect::<Vec<_>>())
}

fn consequence_fields(consequence: &Consequence) -> Fields {
    Fields::new()
        .with("what", consequence.kind.label())
        .with("partitions", consequence.partitions)
        .with("first", consequence.first.as_deref())
}

fn salvageable_batch_fields(batch: &SalvageableBatch) -> Fields {
    let (first, last) = batch.offsets;
    Fields::new()
        .with("position", batch.position)
        .with("bytes", Value::Size(batch.bytes))
        .with("firstOffset", first)
        .with("lastOffset", last)
        .with("epoch", batch.epoch)
        .with("records", batch.records)
        .with("crc", batch.crc.map(i64::from))
}

/// Writes a record's value in hex, truncated if long. With a bad CRC the type may be corrupt too, so the value is
/// always treated as secret.
fn write_raw_value(value: &[u8], has_valid_crc: bool, to: &mut dyn ValueSink) {
    /// Enough for all but the largest records.
    const MAX_HEX_BYTES: usize = 1024;
    let text = match value.get(..MAX_HEX_BYTES) {
        Some(head) if head.len() < value.len() => format!("{}...", Hex(head)),
        _ => Hex(value).to_string(),
    };
    let key = Frame::parse(value).ok().map(|frame| frame.api_key);
    match !has_valid_crc || secrets::redacts_entire_value(key) {
        true => to.secret(&text),
        false => to.text(&text),
    }
}

fn side_file(object: &Object<'_>) -> Option<Fields> {
    match object.id() {
        Id::SideFile(file) => file.content(object.log().side_files()),
        _ => None,
    }
}

fn file<'a>(object: &Object<'a>) -> Option<&'a LogFile> {
    match object.data() {
        ObjectData::File(file) => Some(file),
        _ => None,
    }
}

fn segment<'a>(object: &Object<'a>) -> Option<&'a LogFile> {
    file(object).filter(|file| !file.kind().is_snapshot())
}

fn end_origin(object: &Object<'_>) -> Option<Origin> {
    let ObjectData::Transaction(transaction) = object.data() else {
        return None;
    };
    match &transaction.end {
        TransactionEnd::Committed(record) | TransactionEnd::Aborted { record, .. } => object.log().origin(*record),
        TransactionEnd::Open => None,
    }
}
