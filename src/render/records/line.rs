//! Formats a record as one human-readable line. All input text is escaped.

use super::content::{RecordContent, RecordContext};
use super::fields::{Quoted, RecordFields};
use super::redaction::{self, REDACTED};
use super::transactions::{Fate, TransactionSpan};
use crate::base::ids::Timestamp;
use crate::base::text::{Escaped, Hex, JavaDouble, Rfc3339, Thousands};
use crate::image::DecodedRecord;
use crate::kafka::codes::{AclOperation, AclPatternType, AclPermissionType, AclResourceType, ConfigResourceType};
use crate::kafka::{decommission, levels, secrets};
use crate::model::{Kind, Subject};
use crate::record::dynamic::DynamicRecord;
use crate::record::schema::{Schemas, snake_case};
use crate::record::{ControlRecord, Frame, MetadataRecord, ParseError, ParsedControlRecord, ParsedRecord, dynamic};
use std::fmt::{self, Display};

/// The maximum number of bytes shown in hex.
const MAX_HEX_BYTES: usize = 64;

/// The emphasis for part of a line.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Emphasis {
    Dim,
    Warning,
    Error,
}

/// Highlights parts of a line, if the output supports it.
pub(crate) trait Highlighter: Copy {
    /// Highlights `text`, which must already be escaped.
    fn highlight(self, emphasis: Emphasis, text: impl Display) -> String;
}

/// No highlighting.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NoHighlight;

impl Highlighter for NoHighlight {
    fn highlight(self, _: Emphasis, text: impl Display) -> String {
        text.to_string()
    }
}

/// A record's line, without the offset.
pub(crate) struct RecordLine<'s, 'w, 'l, P> {
    pub(crate) context: &'s RecordContext<'w, 'l>,
    pub(crate) reveal: bool,
    pub(crate) highlighter: P,
    /// Omits the record type and subject, for callers that show them in separate columns.
    pub(crate) value_only: bool,
}

impl<P: Highlighter> Display for RecordLine<'_, '_, '_, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.context.content {
            RecordContent::Data(content) => self.write_data(f, content)?,
            RecordContent::External(external) => self.write_external(f, external)?,
            RecordContent::Control(Ok(parsed)) => self.write_control(f, parsed)?,
            RecordContent::Control(Err(fault)) => {
                write!(f, "{}", self.highlight_error(format_args!("unreadable: {fault}")))?;
                self.write_hex_value(f, self.hides_control_bytes())?;
            }
        }
        self.write_envelope(f)?;
        if let Some(transaction) = self.context.transaction {
            // A committed transaction is labelled only on its first record.
            let begins = transaction.begin == self.context.record.reference();
            if begins || transaction.outcome != Fate::Committed {
                write_transaction(f, transaction, self.highlighter)?;
            }
        }
        Ok(())
    }
}

impl<'l, P: Highlighter> RecordLine<'_, '_, 'l, P> {
    fn highlight_error(&self, text: impl Display) -> String {
        self.highlighter.highlight(Emphasis::Error, text)
    }

    /// Whether to redact bytes outside any known field.
    fn hides_bytes(&self, key: Option<i16>) -> bool {
        !self.reveal && redaction::hides_bytes(self.context.batch.has_valid_crc(), key)
    }

    fn hides_control_bytes(&self) -> bool {
        !self.reveal && redaction::hides_control_bytes(self.context.batch, self.context.record)
    }

    fn write_data(
        &self,
        f: &mut fmt::Formatter<'_>,
        content: &Result<ParsedRecord<'l>, ParseError<'l>>,
    ) -> fmt::Result {
        let value = self.context.record.value().unwrap_or_default();
        let frame = Frame::parse(value).ok();
        let key = frame.map(|frame| frame.api_key);
        let hides_bytes = self.hides_bytes(key);
        let hidden = !self.reveal && redaction::hides_value(self.context.batch.has_valid_crc(), key, value);
        let label = type_name(self.context.batch.log().schemas(), frame);
        if !self.value_only {
            f.write_str(&label)?;
        }
        match content {
            Ok(_) | Err(ParseError::Leftover(..)) if hidden => write!(f, "  {REDACTED}"),
            Ok(parsed) => {
                self.write_record(f, value, &parsed.record)?;
                match parsed.unknown_tags {
                    0 => Ok(()),
                    _ => self.write_unknown_tags(f, value, hides_bytes),
                }
            }
            Err(ParseError::Leftover(_, record, left)) => {
                self.write_record(f, value, record)?;
                let text = format!("{} bytes left over:", left.len());
                match hides_bytes {
                    true => write!(f, "  {} {REDACTED}", self.highlight_error(text)),
                    false => write!(f, "  {} {}", self.highlight_error(text), HexBytes(left)),
                }
            }
            Err(ParseError::Frame(fault)) => {
                write!(f, "{}", self.highlight_error(format_args!("not a metadata record: {fault}")))?;
                self.write_hex_value(f, hides_bytes)
            }
            Err(ParseError::UnknownType(frame)) => {
                write!(f, " version {}: {}", frame.version, self.highlight_error("unknown type"))?;
                self.write_hex_value(f, hides_bytes)
            }
            Err(ParseError::UnknownVersion(frame)) => {
                write!(f, " version {}: {}", frame.version, self.highlight_error("unknown version"))?;
                self.write_hex_value(f, hides_bytes)
            }
            Err(ParseError::Body(frame, fault)) => {
                let text = format!("unreadable at byte {} of its value: {fault}", fault.position);
                write!(f, " version {}: {}", frame.version, self.highlight_error(text))?;
                self.write_hex_value(f, hides_bytes)
            }
        }
    }

    /// Writes a record decoded with a user-supplied or assumed schema.
    fn write_external(&self, f: &mut fmt::Formatter<'_>, external: &DecodedRecord<'_>) -> fmt::Result {
        let Some(decoded) = external.dynamic() else {
            return Ok(());
        };
        if !self.value_only {
            f.write_str(&type_label(decoded.schema.name()))?;
        }
        let has_valid_crc = self.context.batch.has_valid_crc();
        if !self.reveal && redaction::hides_external(has_valid_crc, decoded) {
            write!(f, "  {REDACTED}")?;
        } else {
            self.write_name(f)?;
            let except = fields_in_name(&self.context.subject());
            let fields = RecordFields { data: &decoded.data, except, reveal: self.reveal }.to_string();
            if !fields.is_empty() {
                write!(f, "  {fields}")?;
            }
        }
        let key = Some(decoded.frame.api_key);
        match external {
            DecodedRecord::Assumed(_, _, frame) => {
                let (version, assumed_version) = (frame.version, decoded.frame.version);
                let text = format!("of unknown version {version}, read as {assumed_version}");
                write!(f, "  {}", self.highlighter.highlight(Emphasis::Warning, text))?;
            }
            DecodedRecord::Incompatible(_, fault) => {
                write!(f, "  {}", self.highlight_error(format_args!("not applied: {fault}")))?;
            }
            DecodedRecord::Leftover(_) => {
                let text = format!("{} bytes left over:", decoded.leftover.len());
                match self.hides_bytes(key) {
                    true => write!(f, "  {} {REDACTED}", self.highlight_error(text))?,
                    false => write!(f, "  {} {}", self.highlight_error(text), HexBytes(decoded.leftover))?,
                }
            }
            _ => {}
        }
        self.write_tags(f, decoded, self.hides_bytes(key))
    }

    /// Writes the subject's name. The record type already implies its kind.
    fn write_name(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.context.subject().name() {
            name if name.is_empty() || self.value_only => Ok(()),
            name => write!(f, " {}", Escaped(&name)),
        }
    }

    /// Writes the value in hex.
    fn write_hex_value(&self, f: &mut fmt::Formatter<'_>, hidden: bool) -> fmt::Result {
        match self.context.record.value() {
            None => f.write_str("; null"),
            Some(value) if hidden => write!(f, "; {} bytes: {REDACTED}", value.len()),
            Some(value) => write!(f, "; {} bytes: {}", value.len(), HexBytes(value)),
        }
    }

    fn write_record(&self, f: &mut fmt::Formatter<'_>, value: &[u8], record: &MetadataRecord<'_>) -> fmt::Result {
        use MetadataRecord as R;
        let mut except = fields_in_name(&self.context.subject());
        self.write_name(f)?;
        match record {
            R::Config(r) => {
                let key = r.name.to_str();
                f.write_str(" ")?;
                let kind = ConfigResourceType(r.resource_type);
                return match r.value {
                    None => f.write_str("removed"),
                    Some(value) if !self.reveal && secrets::is_secret_config(kind, &key, &value.to_str()) => {
                        write!(f, "= {REDACTED}")
                    }
                    Some(value) => write!(f, "= {}", Quoted(&value.to_str())),
                };
            }
            R::ClientQuota(r) => {
                f.write_str(" ")?;
                return match r.remove {
                    true => f.write_str("removed"),
                    false => write!(f, "= {}", JavaDouble(r.value)),
                };
            }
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
                    AclPermissionType(r.permission_type).readable(),
                    Quoted(&r.principal.to_str()),
                    AclOperation(r.operation).readable(),
                    AclPatternType(r.pattern_type).readable(),
                    AclResourceType(r.resource_type).readable(),
                    Quoted(&r.resource_name.to_str()),
                    Quoted(&r.host.to_str()),
                );
            }
            R::RegisterController(r) => {
                let names: Vec<_> = r.features.iter().map(|f| f.name.to_str()).collect();
                if decommission::is_decommissioned(names.iter().map(AsRef::as_ref)) {
                    write!(f, " {}", self.highlighter.highlight(Emphasis::Warning, "decommissioned"))?;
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
            R::Partition(r) if r.removing_replicas.is_empty() && r.adding_replicas.is_empty() => {
                except = &["PartitionId", "TopicId", "RemovingReplicas", "AddingReplicas"];
            }
            _ => {}
        }
        let Ok(decoded) = dynamic::decode(Schemas::builtin(), value) else {
            return Ok(());
        };
        let fields = RecordFields { data: &decoded.data, except, reveal: self.reveal }.to_string();
        match fields.is_empty() {
            true => Ok(()),
            false => write!(f, "  {fields}"),
        }
    }

    fn write_unknown_tags(&self, f: &mut fmt::Formatter<'_>, value: &[u8], hidden: bool) -> fmt::Result {
        match dynamic::decode(Schemas::builtin(), value) {
            Ok(decoded) => self.write_tags(f, &decoded, hidden),
            Err(_) => Ok(()),
        }
    }

    fn write_tags(&self, f: &mut fmt::Formatter<'_>, decoded: &DynamicRecord<'_>, hidden: bool) -> fmt::Result {
        let mut result = Ok(());
        super::unknown_tags::for_each_unknown_tag(&decoded.data, &mut |path, tag, bytes| {
            if result.is_err() {
                return;
            }
            let location = if path.is_record() { String::new() } else { format!(" in {path}") };
            let text = format!("unknown tag {tag}{location}:");
            result = match hidden {
                true => write!(f, "  {} {REDACTED}", self.highlighter.highlight(Emphasis::Warning, text)),
                false => write!(f, "  {} {}", self.highlighter.highlight(Emphasis::Warning, text), HexBytes(bytes)),
            };
        });
        result
    }

    fn write_control(&self, f: &mut fmt::Formatter<'_>, parsed: &ParsedControlRecord<'_>) -> fmt::Result {
        let (label, gap) = match self.value_only {
            true => ("", ""),
            false => (control_name(&parsed.record), "  "),
        };
        f.write_str(label)?;
        match &parsed.record {
            ControlRecord::Abort { coordinator_epoch: n } | ControlRecord::Commit { coordinator_epoch: n } => {
                write!(f, "{gap}coordinatorEpoch={n}")?
            }
            ControlRecord::Unknown { type_id } => {
                let text = format!("unknown control record of type {type_id}");
                write!(f, "{}", self.highlight_error(text))?;
                self.write_hex_value(f, self.hides_control_bytes())?;
            }
            ControlRecord::LeaderChange(change) => {
                write!(f, "{gap}leader {}, voters ", change.leader_id)?;
                write_ids(f, change.voters.iter().map(|v| v.voter_id))?;
                f.write_str(", granted by ")?;
                write_ids(f, change.granting_voters.iter().map(|v| v.voter_id))?;
            }
            ControlRecord::SnapshotHeader(header) => {
                let time = Timestamp(header.last_contained_log_timestamp);
                write!(f, "{gap}last contained time {}", Rfc3339(time))?;
            }
            ControlRecord::SnapshotFooter(_) => {}
            ControlRecord::KRaftVersion(version) => {
                write!(f, "{gap}kraft.version = {}", version.kraft_version)?;
            }
            ControlRecord::Voters(_) => {
                let key = self.context.record.key().unwrap_or_default();
                let value = self.context.record.value().unwrap_or_default();
                if let Ok(Some(control)) = dynamic::decode_control(Schemas::builtin(), key, value) {
                    let fields = RecordFields { data: &control.data, except: &["Version"], reveal: self.reveal };
                    write!(f, "{gap}{fields}")?;
                }
            }
        }
        match parsed.leftover {
            [] => Ok(()),
            left => {
                let text = format!("{} bytes left over:", left.len());
                match self.hides_control_bytes() {
                    true => write!(f, "  {} {}", self.highlight_error(text), super::redaction::REDACTED),
                    false => write!(f, "  {} {}", self.highlight_error(text), HexBytes(left)),
                }
            }
        }
    }

    /// Writes what metadata records normally lack: a key, headers, attributes or their own timestamp.
    fn write_envelope(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let record = self.context.record;
        let hidden = !self.reveal && !self.context.batch.has_valid_crc();
        if !self.context.batch.header().is_control()
            && let Some(key) = record.key()
        {
            match hidden {
                true => write!(f, "  key: {REDACTED}")?,
                false => write!(f, "  key: {}", HexBytes(key))?,
            }
        }
        for (key, value) in record.headers() {
            if hidden {
                write!(f, "  header: {REDACTED}")?;
                continue;
            }
            let key = crate::record::Text::new(key).to_str();
            write!(f, "  header {}: ", Quoted(&key))?;
            match value {
                Some(value) => write!(f, "{}", HexBytes(value))?,
                None => f.write_str("null")?,
            }
        }
        if record.attributes() != 0 {
            write!(f, "  attributes {}", record.attributes())?;
        }
        if record.timestamp() != self.context.batch.header().max_timestamp {
            write!(f, "  at {}", Rfc3339(record.timestamp()))?;
        }
        Ok(())
    }
}

fn write_ids(f: &mut fmt::Formatter<'_>, write_ids: impl Iterator<Item = i32>) -> fmt::Result {
    let mut comma = "";
    for id in write_ids {
        write!(f, "{comma}{id}")?;
        comma = ", ";
    }
    match comma {
        "" => f.write_str("none"),
        _ => Ok(()),
    }
}

fn write_transaction(
    f: &mut fmt::Formatter<'_>,
    transaction: &TransactionSpan,
    highlighter: impl Highlighter,
) -> fmt::Result {
    let name = match &transaction.name {
        Some(name) => format!(" \"{}\"", Escaped(name)),
        None => String::new(),
    };
    let text = format!("({} transaction{name})", transaction.outcome.name());
    let emphasis = match transaction.outcome {
        Fate::Committed => Emphasis::Dim,
        Fate::Aborted | Fate::Open => Emphasis::Warning,
    };
    write!(f, "  {}", highlighter.highlight(emphasis, text))
}

/// The type of a record in words: `partition change`, `leader change`; empty when it has none.
pub(crate) fn record_type_label(context: &RecordContext<'_, '_>) -> String {
    match context.content {
        RecordContent::Control(Ok(parsed)) => control_name(&parsed.record).to_owned(),
        RecordContent::Control(Err(_)) => String::new(),
        _ => {
            let value = context.record.value().unwrap_or_default();
            type_name(context.batch.log().schemas(), Frame::parse(value).ok())
        }
    }
}

fn type_name(schemas: &Schemas, frame: Option<Frame<'_>>) -> String {
    let Some(frame) = frame else {
        return String::new();
    };
    match schemas.metadata(frame.api_key) {
        Some(schema) => type_label(schema.name()),
        None => format!("type {}", frame.api_key),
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
fn type_label(schema: &str) -> String {
    if schema == "NoOpRecord" {
        return "NoOp".to_owned();
    }
    let short = schema.strip_suffix("Record").unwrap_or(schema);
    snake_case(short).replace('_', " ")
}

/// The fields already shown in the object's name.
fn fields_in_name(subject: &Subject<'_>) -> &'static [&'static str] {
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

/// Displays bytes in hex, truncated if long.
struct HexBytes<'a>(&'a [u8]);

impl Display for HexBytes<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.split_at_checked(MAX_HEX_BYTES) {
            Some((first, rest)) if !rest.is_empty() => {
                write!(f, "{} and {} more", Hex(first), Thousands(rest.len() as u64))
            }
            _ if self.0.is_empty() => f.write_str("empty"),
            _ => Hex(self.0).fmt(f),
        }
    }
}
