//! Formats a record as one human-readable line. All input text is escaped.

use super::decoded_record::{RecordContent, RecordContext};
use super::fields::{MAX_ITEMS, QuotedIfNeeded, RecordFields};
use super::redaction::{self, REDACTED};
use super::transactions::TransactionSpan;
use crate::base::ids::Timestamp;
use crate::base::text::{Escaped, Hex, JavaDouble, Thousands, ZonedRfc3339};
use crate::image::{DecodedRecord, TransactionEnd};
use crate::kafka::codes::{
    AclOperation, AclPatternType, AclPermissionType, AclResourceType, ConfigResourceType,
    NO_LEADER_CHANGE,
};
use crate::kafka::{decommission_marker, levels, secrets};
use crate::model::{Kind, RecordSubject};
use crate::record::dynamic::DynamicRecord;
use crate::record::schema::{Schemas, snake_case};
use crate::record::{
    ControlRecord, MetadataRecord, ParseError, ParsedControlRecord, ParsedRecord, Text, dynamic,
};
use crate::render::Tone;
use crate::render::formats::color::Colorizer;
use itertools::Itertools;
use std::fmt::{self, Display};

/// The maximum number of bytes shown in hex.
const MAX_HEX_BYTES: usize = 64;

/// A record's line, without the offset.
pub(crate) struct RecordLine<'s, 'w, 'l> {
    pub(crate) context: &'s RecordContext<'w, 'l>,
    pub(crate) reveal: bool,
    pub(crate) paint: Colorizer,
    /// Omits the record type and subject, for callers that show them in separate columns.
    pub(crate) omits_type_and_subject: bool,
}

impl Display for RecordLine<'_, '_, '_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.context.content {
            RecordContent::Metadata(DecodedRecord::Builtin(parsed)) => {
                self.write_metadata(f, Ok(parsed))?
            }
            RecordContent::Metadata(DecodedRecord::Undecodable(error)) => {
                self.write_metadata(f, Err(error))?
            }
            RecordContent::Metadata(external) => self.write_supplied_schema_record(f, external)?,
            RecordContent::Control(Ok(parsed)) => self.write_control(f, parsed)?,
            RecordContent::Control(Err(error)) => {
                self.write_unreadable(f, format!("unreadable: {error}"))?
            }
        }
        self.write_unusual_fields(f)?;
        let Some(TransactionSpan { name, begin, end }) = self.context.transaction else {
            return Ok(());
        };
        // A committed transaction is labelled only on its first record.
        let tone = match end {
            TransactionEnd::Committed(_) if *begin != self.context.record.reference => {
                return Ok(());
            }
            TransactionEnd::Committed(_) => Tone::Dim,
            TransactionEnd::Aborted { .. } | TransactionEnd::Open => Tone::Warning,
        };
        let name = name.as_ref().map(|name| format!(" \"{}\"", Escaped(name))).unwrap_or_default();
        let outcome = end.name();
        write!(f, "  {}", self.paint.colorize(tone, format_args!("({outcome} transaction{name})")))
    }
}

impl<'l> RecordLine<'_, '_, 'l> {
    /// Formats bytes outside any known field.
    fn format_unparsed(&self, bytes: &[u8]) -> String {
        match bytes.len() {
            0 => "empty".to_owned(),
            _ if !self.reveal => REDACTED.to_owned(),
            1..=MAX_HEX_BYTES => Hex(bytes).to_string(),
            length => format!(
                "{} and {} more",
                Hex(&bytes[..MAX_HEX_BYTES]),
                Thousands((length - MAX_HEX_BYTES) as u64)
            ),
        }
    }

    fn write_metadata(
        &self,
        f: &mut fmt::Formatter<'_>,
        content: Result<&ParsedRecord<'l>, &ParseError<'l>>,
    ) -> fmt::Result {
        let value = self.context.record.value.unwrap_or_default();
        let key = self.context.record.api_key();
        let hidden = !self.reveal
            && redaction::redacts_entire_value(self.context.batch.has_valid_crc(), key, value);
        if !self.omits_type_and_subject {
            f.write_str(&record_type_label(self.context))?;
        }
        let (frame, error) = match content {
            Ok(_) | Err(ParseError::TrailingBytes(..)) if hidden => {
                return write!(f, "  {REDACTED}");
            }
            Ok(parsed) => {
                self.write_record(f, value, &parsed.record)?;
                let decoded = (parsed.unknown_tag_count > 0)
                    .then(|| dynamic::decode(Schemas::builtin(), value).ok());
                return decoded
                    .flatten()
                    .map_or(Ok(()), |decoded| self.write_unknown_tags(f, &decoded));
            }
            Err(ParseError::TrailingBytes(_, record, leftover)) => {
                self.write_record(f, value, record)?;
                return self.write_leftover(f, leftover);
            }
            Err(ParseError::Frame(error)) => (None, format!("not a metadata record: {error}")),
            Err(ParseError::UnknownType(frame)) => (Some(frame), "unknown type".to_owned()),
            Err(ParseError::UnknownVersion(frame)) => (Some(frame), "unknown version".to_owned()),
            Err(ParseError::MalformedBody(frame, error)) => (
                Some(frame),
                format!("unreadable at byte {} of its value: {error}", error.position),
            ),
        };
        if let Some(frame) = frame {
            write!(f, " version {}: ", frame.version)?;
        }
        self.write_unreadable(f, error)
    }

    /// Writes a record decoded with a user-supplied or assumed schema.
    fn write_supplied_schema_record(
        &self,
        f: &mut fmt::Formatter<'_>,
        external: &DecodedRecord<'_>,
    ) -> fmt::Result {
        let Some(decoded) = external.dynamic() else { return Ok(()) };
        if !self.omits_type_and_subject {
            f.write_str(&schema_name_to_label(decoded.schema.name()))?;
        }
        if !self.reveal
            && redaction::redacts_supplied_schema_value(self.context.batch.has_valid_crc(), decoded)
        {
            write!(f, "  {REDACTED}")?;
        } else {
            self.write_subject(f)?;
            self.write_fields(f, decoded, fields_shown_in_subject(&self.context.subject()))?;
        }
        match external {
            DecodedRecord::AssumedCompatible(_, _, frame) => {
                let text = format!(
                    "of unknown version {}, read as {}",
                    frame.version, decoded.frame.version
                );
                write!(f, "  {}", self.paint.colorize(Tone::Warning, text))?;
            }
            DecodedRecord::CustomSchemaIncompatible(_, error) => write!(
                f,
                "  {}",
                self.paint.colorize(Tone::Error, format!("not applied: {error}"))
            )?,
            DecodedRecord::CustomSchemaTrailingBytes(_) => {
                self.write_leftover(f, decoded.leftover)?
            }
            _ => {}
        }
        self.write_unknown_tags(f, decoded)
    }

    /// Writes the subject's name. The record type already implies its kind.
    fn write_subject(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.context.subject().name() {
            name if name.is_empty() || self.omits_type_and_subject => Ok(()),
            name => write!(f, " {}", Escaped(&name)),
        }
    }

    /// Writes why the value cannot be read, and the value in hex.
    fn write_unreadable(&self, f: &mut fmt::Formatter<'_>, error: String) -> fmt::Result {
        write!(f, "{}; ", self.paint.colorize(Tone::Error, error))?;
        let Some(value) = self.context.record.value else { return f.write_str("null") };
        write!(f, "{} bytes: {}", value.len(), self.format_unparsed(value))
    }

    fn write_record(
        &self,
        f: &mut fmt::Formatter<'_>,
        value: &[u8],
        record: &MetadataRecord<'_>,
    ) -> fmt::Result {
        use MetadataRecord as R;
        let mut except = fields_shown_in_subject(&self.context.subject());
        self.write_subject(f)?;
        match record {
            R::Config(r) => {
                let Some(value) = r.value.map(Text::to_str) else { return f.write_str(" removed") };
                if !self.reveal
                    && secrets::is_secret_config(
                        ConfigResourceType(r.resource_type),
                        &r.name.to_str(),
                        &value,
                    )
                {
                    return write!(f, " = {REDACTED}");
                }
                return write!(f, " = {}", QuotedIfNeeded(&value));
            }
            R::ClientQuota(r) if r.remove => return f.write_str(" removed"),
            R::ClientQuota(r) => return write!(f, " = {}", JavaDouble(r.value)),
            R::FeatureLevel(r) => {
                write!(f, " = {}", r.feature_level)?;
                if r.name == levels::METADATA_VERSION
                    && let Some(level) = levels::level(r.feature_level)
                {
                    write!(f, " ({})", level.name)?;
                }
                return Ok(());
            }
            R::AccessControlEntry(r) => {
                return write!(
                    f,
                    "  {} {} {} on {} {} {} from {}",
                    AclPermissionType(r.permission_type).display_name(),
                    QuotedIfNeeded(&r.principal.to_str()),
                    AclOperation(r.operation).display_name(),
                    AclPatternType(r.pattern_type).display_name(),
                    AclResourceType(r.resource_type).display_name(),
                    QuotedIfNeeded(&r.resource_name.to_str()),
                    QuotedIfNeeded(&r.host.to_str()),
                );
            }
            R::RegisterController(r) => {
                let names: Vec<_> = r.features.iter().map(|f| f.name.to_str()).collect();
                if decommission_marker::is_decommissioned(names.iter().map(AsRef::as_ref)) {
                    write!(f, " {}", self.paint.colorize(Tone::Warning, "decommissioned"))?;
                }
            }
            R::ClearElr(r) if r.topic_name.is_empty() => return f.write_str("  all topics"),
            R::BrokerRegistrationChange(r) => {
                except = &["BrokerId", "Fenced", "InControlledShutdown"];
                f.write_str(match r.fenced.value() {
                    1 => "  fenced",
                    -1 => "  unfenced",
                    _ => "",
                })?;
                if r.in_controlled_shutdown.value() == 1 {
                    f.write_str("  in controlled shutdown")?;
                }
            }
            // A narrow table cuts off the end of the line.
            R::PartitionChange(r)
                if self.omits_type_and_subject && r.leader.value() != NO_LEADER_CHANGE =>
            {
                except = &["PartitionId", "TopicId", "Leader"];
                write!(f, "leader={}", r.leader.value())?;
            }
            R::Partition(r) if r.removing_replicas.is_empty() && r.adding_replicas.is_empty() => {
                except = &["PartitionId", "TopicId", "RemovingReplicas", "AddingReplicas"];
            }
            _ => {}
        }
        dynamic::decode(Schemas::builtin(), value)
            .map_or(Ok(()), |decoded| self.write_fields(f, &decoded, except))
    }

    fn write_fields(
        &self,
        f: &mut fmt::Formatter<'_>,
        decoded: &DynamicRecord<'_>,
        except: &[&str],
    ) -> fmt::Result {
        let fields = RecordFields {
            data: &decoded.data,
            omitted_fields: except,
            reveal: self.reveal,
            max_items: MAX_ITEMS,
        }
        .to_string();
        if fields.is_empty() { Ok(()) } else { write!(f, "  {fields}") }
    }

    fn write_leftover(&self, f: &mut fmt::Formatter<'_>, bytes: &[u8]) -> fmt::Result {
        let label =
            self.paint.colorize(Tone::Error, format_args!("{} bytes left over:", bytes.len()));
        write!(f, "  {label} {}", self.format_unparsed(bytes))
    }

    fn write_unknown_tags(
        &self,
        f: &mut fmt::Formatter<'_>,
        decoded: &DynamicRecord<'_>,
    ) -> fmt::Result {
        let mut result = Ok(());
        dynamic::unknown_tags::for_each_unknown_tag(&decoded.data, &mut |path, tag, bytes| {
            let location = if path.is_root() { String::new() } else { format!(" in {path}") };
            let label =
                self.paint.colorize(Tone::Warning, format_args!("unknown tag {tag}{location}:"));
            result = result.and_then(|()| write!(f, "  {label} {}", self.format_unparsed(bytes)));
        });
        result
    }

    fn write_control(
        &self,
        f: &mut fmt::Formatter<'_>,
        parsed: &ParsedControlRecord<'_>,
    ) -> fmt::Result {
        let (label, gap) = if self.omits_type_and_subject {
            ("", "")
        } else {
            (control_name(&parsed.record), "  ")
        };
        f.write_str(label)?;
        match &parsed.record {
            ControlRecord::Abort { coordinator_epoch }
            | ControlRecord::Commit { coordinator_epoch } => {
                write!(f, "{gap}coordinatorEpoch={coordinator_epoch}")?
            }
            ControlRecord::Unknown { type_id } => {
                let error = format!("unknown control record of type {type_id}");
                self.write_unreadable(f, error)?;
            }
            ControlRecord::LeaderChange(change) => {
                let [voters, granting] = [change.voters, change.granting_voters].map(|list| {
                    if list.is_empty() {
                        "none".to_owned()
                    } else {
                        list.iter().map(|voter| voter.voter_id).join(", ")
                    }
                });
                write!(
                    f,
                    "{gap}leader {}, voters {voters}, granted by {granting}",
                    change.leader_id
                )?;
            }
            ControlRecord::SnapshotHeader(header) => {
                write!(
                    f,
                    "{gap}last contained time {}",
                    ZonedRfc3339(Timestamp(header.last_contained_log_timestamp))
                )?;
            }
            ControlRecord::SnapshotFooter(_) => {}
            ControlRecord::KRaftVersion(version) => {
                write!(f, "{gap}kraft.version = {}", version.kraft_version)?
            }
            ControlRecord::Voters(_) => {
                let key = self.context.record.key.unwrap_or_default();
                let value = self.context.record.value.unwrap_or_default();
                if let Ok(Some(control)) = dynamic::decode_control(Schemas::builtin(), key, value) {
                    let fields = RecordFields {
                        data: &control.data,
                        omitted_fields: &["Version"],
                        reveal: self.reveal,
                        max_items: MAX_ITEMS,
                    };
                    write!(f, "{gap}{fields}")?;
                }
            }
        }
        if parsed.leftover.is_empty() { Ok(()) } else { self.write_leftover(f, parsed.leftover) }
    }

    /// Writes what metadata records normally lack: a key, headers, attributes or their own
    /// timestamp.
    fn write_unusual_fields(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let record = self.context.record;
        if let Some(key) = record.key
            && !self.context.batch.header.is_control()
        {
            write!(f, "  key: {}", self.format_unparsed(key))?;
        }
        for (key, value) in record.headers() {
            if !self.reveal {
                write!(f, "  header: {REDACTED}")?;
            } else {
                let value =
                    value.map_or_else(|| "null".to_owned(), |value| self.format_unparsed(value));
                write!(f, "  header {}: {value}", QuotedIfNeeded(&Text::new(key).to_str()))?;
            }
        }
        if record.attributes != 0 {
            write!(f, "  attributes {}", record.attributes)?;
        }
        if record.timestamp != self.context.batch.header.max_timestamp {
            write!(f, "  at {}", ZonedRfc3339(record.timestamp))?;
        }
        Ok(())
    }
}

/// A record's line without its type, subject and colors, for a table that has those in other
/// columns.
pub(crate) fn describe_value(context: &RecordContext<'_, '_>, reveal: bool) -> String {
    let line =
        RecordLine { context, reveal, paint: Colorizer::new(false), omits_type_and_subject: true };
    line.to_string().trim_start().to_owned()
}

/// Every field of a metadata record, with no list shortened. `None` if Kafka's schemas do not
/// describe the record, or its secrets cannot be told from the other fields.
pub(crate) fn describe_all_fields(context: &RecordContext<'_, '_>, reveal: bool) -> Option<String> {
    if !matches!(context.content, RecordContent::Metadata(DecodedRecord::Builtin(_))) {
        return None;
    }
    let value = context.record.value?;
    let has_valid_crc = context.batch.has_valid_crc();
    if !reveal && redaction::redacts_entire_value(has_valid_crc, context.record.api_key(), value) {
        return None;
    }

    let decoded = dynamic::decode(Schemas::builtin(), value).ok()?;
    let fields =
        RecordFields { data: &decoded.data, omitted_fields: &[], reveal, max_items: usize::MAX };
    Some(fields.to_string())
}

/// The type of a record as text: `partition change`, `leader change`; empty when it has none.
pub(crate) fn record_type_label(context: &RecordContext<'_, '_>) -> String {
    match (context.content, context.record.api_key()) {
        (RecordContent::Control(Ok(parsed)), _) => control_name(&parsed.record).to_owned(),
        (RecordContent::Control(Err(_)), _) | (_, None) => String::new(),
        (_, Some(key)) => match context.batch.log.schemas().metadata(key) {
            Some(schema) => schema_name_to_label(schema.name()),
            None => format!("type {key}"),
        },
    }
}

fn control_name(record: &ControlRecord<'_>) -> &'static str {
    match record {
        ControlRecord::Abort { .. } => "ABORT marker",
        ControlRecord::Commit { .. } => "COMMIT marker",
        ControlRecord::Unknown { .. } => "",
        ControlRecord::LeaderChange(_) => "leader change",
        ControlRecord::SnapshotHeader(_) => "snapshot header",
        ControlRecord::SnapshotFooter(_) => "snapshot footer",
        ControlRecord::KRaftVersion(_) => "kraft version",
        ControlRecord::Voters(_) => "voters",
    }
}

/// Turns `RegisterBrokerRecord` into `register broker`.
fn schema_name_to_label(schema: &str) -> String {
    if schema == "NoOpRecord" {
        return "NoOp".to_owned();
    }
    let short = schema.trim_suffix("Record");
    snake_case(short).replace('_', " ")
}

/// The fields already shown in the object's name.
fn fields_shown_in_subject(subject: &RecordSubject<'_>) -> &'static [&'static str] {
    match subject.kind {
        Some(Kind::Topic) if subject.topic.is_some() => &["Name", "TopicName"],
        Some(Kind::Topic) => &["TopicId"],
        Some(Kind::Partition) => &["PartitionId", "TopicId"],
        Some(Kind::Broker) => &["BrokerId", "Id"],
        Some(Kind::Controller) => &["ControllerId"],
        Some(Kind::Scram) => &["Name", "Mechanism"],
        Some(Kind::Acl) => &["Id"],
        Some(Kind::Token) => &["TokenId"],
        _ => &[],
    }
}
