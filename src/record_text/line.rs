//! Formats a record as one human-readable line. All input text is escaped.

use super::content::{Content, Step};
use super::fields::{Fields, Word};
use super::secrecy::{self, REDACTED};
use super::transactions::{Fate, Within};
use crate::ids::Timestamp;
use crate::image::DecodedRecord;
use crate::kafka::codes::{AclOperation, AclPatternType, AclPermissionType, AclResourceType, ConfigResourceType};
use crate::kafka::{levels, marks, secrets};
use crate::model::{About, Kind};
use crate::record::dynamic::Decoded;
use crate::record::{ControlReading, ControlRecord, Frame, MetadataRecord, Reading, Unread, dynamic};
use crate::schema::{Schemas, snake};
use crate::text::{Escaped, Hex, JavaDouble, Rfc3339, Thousands};
use std::fmt::{self, Display};

/// The maximum number of bytes shown in hex.
const HEX: usize = 64;

/// The emphasis for part of a line.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Stress {
    Quiet,
    Notice,
    Bad,
}

/// Highlights parts of a line, if the output supports it.
pub(crate) trait Paint: Copy {
    /// Highlights `text`, which must already be escaped.
    fn stress(self, stress: Stress, text: impl Display) -> String;
}

/// No highlighting.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Plain;

impl Paint for Plain {
    fn stress(self, _: Stress, text: impl Display) -> String {
        text.to_string()
    }
}

/// A record's line, without the offset.
pub(crate) struct Line<'s, 'w, 'l, P> {
    pub(crate) step: &'s Step<'w, 'l>,
    pub(crate) reveal: bool,
    pub(crate) paint: P,
    /// Omits the record type and subject, for callers that show them in separate columns.
    pub(crate) only_value: bool,
}

impl<P: Paint> Display for Line<'_, '_, '_, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.step.content {
            Content::Data(content) => self.data(f, content)?,
            Content::Given(given) => self.given(f, given)?,
            Content::Control(Ok(reading)) => self.control(f, reading)?,
            Content::Control(Err(fault)) => {
                write!(f, "{}", self.bad(format_args!("unreadable: {fault}")))?;
                self.value(f, self.hides_control_bytes())?;
            }
        }
        self.frame(f)?;
        if let Some(within) = self.step.within {
            // A committed transaction is labelled only on its first record.
            let begins = within.begin == self.step.record.reference();
            if begins || within.fate != Fate::Committed {
                transaction(f, within, self.paint)?;
            }
        }
        Ok(())
    }
}

impl<'l, P: Paint> Line<'_, '_, 'l, P> {
    fn bad(&self, text: impl Display) -> String {
        self.paint.stress(Stress::Bad, text)
    }

    /// Whether to redact bytes outside any known field.
    fn hides_bytes(&self, key: Option<i16>) -> bool {
        !self.reveal && secrecy::hides_bytes(self.step.batch.is_crc_right(), key)
    }

    fn hides_control_bytes(&self) -> bool {
        !self.reveal && secrecy::hides_control_bytes(self.step.batch, self.step.record)
    }

    fn data(&self, f: &mut fmt::Formatter<'_>, content: &Result<Reading<'l>, Unread<'l>>) -> fmt::Result {
        let value = self.step.record.value().unwrap_or_default();
        let frame = Frame::parse(value).ok();
        let key = frame.map(|frame| frame.api_key);
        let hides_bytes = self.hides_bytes(key);
        let hidden = !self.reveal && secrecy::hides_value(self.step.batch.is_crc_right(), key, value);
        let words = type_name(self.step.batch.log().schemas(), frame);
        if !self.only_value {
            f.write_str(&words)?;
        }
        match content {
            Ok(_) | Err(Unread::Leftover(..)) if hidden => write!(f, "  {REDACTED}"),
            Ok(reading) => {
                self.record(f, value, &reading.record)?;
                match reading.unknown_tags {
                    0 => Ok(()),
                    _ => self.unknown_tags(f, value, hides_bytes),
                }
            }
            Err(Unread::Leftover(_, record, left)) => {
                self.record(f, value, record)?;
                let text = format!("{} bytes left over:", left.len());
                match hides_bytes {
                    true => write!(f, "  {} {REDACTED}", self.bad(text)),
                    false => write!(f, "  {} {}", self.bad(text), Bytes(left)),
                }
            }
            Err(Unread::Frame(fault)) => {
                write!(f, "{}", self.bad(format_args!("not a metadata record: {fault}")))?;
                self.value(f, hides_bytes)
            }
            Err(Unread::UnknownType(frame)) => {
                write!(f, " version {}: {}", frame.version, self.bad("unknown type"))?;
                self.value(f, hides_bytes)
            }
            Err(Unread::UnknownVersion(frame)) => {
                write!(f, " version {}: {}", frame.version, self.bad("unknown version"))?;
                self.value(f, hides_bytes)
            }
            Err(Unread::Body(frame, fault)) => {
                let text = format!("unreadable at byte {} of its value: {fault}", fault.at);
                write!(f, " version {}: {}", frame.version, self.bad(text))?;
                self.value(f, hides_bytes)
            }
        }
    }

    /// Writes a record decoded with a user-supplied or assumed schema.
    fn given(&self, f: &mut fmt::Formatter<'_>, given: &DecodedRecord<'_>) -> fmt::Result {
        let Some(decoded) = given.decoded() else {
            return Ok(());
        };
        if !self.only_value {
            f.write_str(&type_words(decoded.schema.name()))?;
        }
        let trusted = self.step.batch.is_crc_right();
        if !self.reveal && secrecy::hides_given(trusted, decoded) {
            write!(f, "  {REDACTED}")?;
        } else {
            self.name(f)?;
            let but = stands_in_name(&self.step.about());
            let fields = Fields { data: &decoded.data, but, reveal: self.reveal }.to_string();
            if !fields.is_empty() {
                write!(f, "  {fields}")?;
            }
        }
        let key = Some(decoded.frame.api_key);
        match given {
            DecodedRecord::Assumed(_, _, frame) => {
                let (of, by) = (frame.version, decoded.frame.version);
                let text = format!("of unknown version {of}, read as {by}");
                write!(f, "  {}", self.paint.stress(Stress::Notice, text))?;
            }
            DecodedRecord::Misfit(_, fault) => {
                write!(f, "  {}", self.bad(format_args!("not applied: {fault}")))?;
            }
            DecodedRecord::Leftover(_) => {
                let text = format!("{} bytes left over:", decoded.leftover.len());
                match self.hides_bytes(key) {
                    true => write!(f, "  {} {REDACTED}", self.bad(text))?,
                    false => write!(f, "  {} {}", self.bad(text), Bytes(decoded.leftover))?,
                }
            }
            _ => {}
        }
        self.tags(f, decoded, self.hides_bytes(key))
    }

    /// Writes the subject's name. The record type already implies its kind.
    fn name(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.step.about().name() {
            name if name.is_empty() || self.only_value => Ok(()),
            name => write!(f, " {}", Escaped(&name)),
        }
    }

    /// Writes the value in hex.
    fn value(&self, f: &mut fmt::Formatter<'_>, hidden: bool) -> fmt::Result {
        match self.step.record.value() {
            None => f.write_str("; null"),
            Some(value) if hidden => write!(f, "; {} bytes: {REDACTED}", value.len()),
            Some(value) => write!(f, "; {} bytes: {}", value.len(), Bytes(value)),
        }
    }

    fn record(&self, f: &mut fmt::Formatter<'_>, value: &[u8], record: &MetadataRecord<'_>) -> fmt::Result {
        use MetadataRecord as R;
        let mut but = stands_in_name(&self.step.about());
        self.name(f)?;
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
                    Some(value) => write!(f, "= {}", Word(&value.to_str())),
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
                    Word(&r.principal.to_str()),
                    AclOperation(r.operation).readable(),
                    AclPatternType(r.pattern_type).readable(),
                    AclResourceType(r.resource_type).readable(),
                    Word(&r.resource_name.to_str()),
                    Word(&r.host.to_str()),
                );
            }
            R::RegisterController(r) => {
                let names: Vec<_> = r.features.iter().map(|f| f.name.to_str()).collect();
                if marks::is_marked(names.iter().map(AsRef::as_ref)) {
                    write!(f, " {}", self.paint.stress(Stress::Notice, "decommissioned"))?;
                }
            }
            R::ClearElr(r) if r.topic_name.is_empty() => return f.write_str("  all topics"),
            R::BrokerRegistrationChange(r) => {
                but = &["BrokerId", "Fenced", "InControlledShutdown"];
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
                but = &["PartitionId", "TopicId", "RemovingReplicas", "AddingReplicas"];
            }
            _ => {}
        }
        let Ok(decoded) = dynamic::decode(Schemas::builtin(), value) else {
            return Ok(());
        };
        let fields = Fields { data: &decoded.data, but, reveal: self.reveal }.to_string();
        match fields.is_empty() {
            true => Ok(()),
            false => write!(f, "  {fields}"),
        }
    }

    fn unknown_tags(&self, f: &mut fmt::Formatter<'_>, value: &[u8], hidden: bool) -> fmt::Result {
        match dynamic::decode(Schemas::builtin(), value) {
            Ok(decoded) => self.tags(f, &decoded, hidden),
            Err(_) => Ok(()),
        }
    }

    fn tags(&self, f: &mut fmt::Formatter<'_>, decoded: &Decoded<'_>, hidden: bool) -> fmt::Result {
        let mut result = Ok(());
        super::tags::each(&decoded.data, &mut |path, tag, bytes| {
            if result.is_err() {
                return;
            }
            let place = if path.is_record() { String::new() } else { format!(" in {path}") };
            let text = format!("unknown tag {tag}{place}:");
            result = match hidden {
                true => write!(f, "  {} {REDACTED}", self.paint.stress(Stress::Notice, text)),
                false => write!(f, "  {} {}", self.paint.stress(Stress::Notice, text), Bytes(bytes)),
            };
        });
        result
    }

    fn control(&self, f: &mut fmt::Formatter<'_>, reading: &ControlReading<'_>) -> fmt::Result {
        let (words, gap) = match self.only_value {
            true => ("", ""),
            false => (control_name(&reading.record), "  "),
        };
        f.write_str(words)?;
        match &reading.record {
            ControlRecord::Abort { coordinator_epoch: n } | ControlRecord::Commit { coordinator_epoch: n } => {
                write!(f, "{gap}coordinatorEpoch={n}")?
            }
            ControlRecord::Unknown { type_id } => {
                let text = format!("unknown control record of type {type_id}");
                write!(f, "{}", self.bad(text))?;
                self.value(f, self.hides_control_bytes())?;
            }
            ControlRecord::LeaderChange(change) => {
                write!(f, "{gap}leader {}, voters ", change.leader_id)?;
                ids(f, change.voters.iter().map(|v| v.voter_id))?;
                f.write_str(", granted by ")?;
                ids(f, change.granting_voters.iter().map(|v| v.voter_id))?;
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
                let key = self.step.record.key().unwrap_or_default();
                let value = self.step.record.value().unwrap_or_default();
                if let Ok(Some(control)) = dynamic::decode_control(Schemas::builtin(), key, value) {
                    let fields = Fields { data: &control.data, but: &["Version"], reveal: self.reveal };
                    write!(f, "{gap}{fields}")?;
                }
            }
        }
        match reading.leftover {
            [] => Ok(()),
            left => {
                let text = format!("{} bytes left over:", left.len());
                match self.hides_control_bytes() {
                    true => write!(f, "  {} {}", self.bad(text), super::secrecy::REDACTED),
                    false => write!(f, "  {} {}", self.bad(text), Bytes(left)),
                }
            }
        }
    }

    /// Writes what metadata records normally lack: a key, headers, attributes or their own timestamp.
    fn frame(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let record = self.step.record;
        let hidden = !self.reveal && !self.step.batch.is_crc_right();
        if !self.step.batch.header().is_control()
            && let Some(key) = record.key()
        {
            match hidden {
                true => write!(f, "  key: {REDACTED}")?,
                false => write!(f, "  key: {}", Bytes(key))?,
            }
        }
        for (key, value) in record.headers() {
            if hidden {
                write!(f, "  header: {REDACTED}")?;
                continue;
            }
            let key = crate::record::Text::new(key).to_str();
            write!(f, "  header {}: ", Word(&key))?;
            match value {
                Some(value) => write!(f, "{}", Bytes(value))?,
                None => f.write_str("null")?,
            }
        }
        if record.attributes() != 0 {
            write!(f, "  attributes {}", record.attributes())?;
        }
        if record.timestamp() != self.step.batch.header().max_timestamp {
            write!(f, "  at {}", Rfc3339(record.timestamp()))?;
        }
        Ok(())
    }
}

fn ids(f: &mut fmt::Formatter<'_>, ids: impl Iterator<Item = i32>) -> fmt::Result {
    let mut comma = "";
    for id in ids {
        write!(f, "{comma}{id}")?;
        comma = ", ";
    }
    match comma {
        "" => f.write_str("none"),
        _ => Ok(()),
    }
}

fn transaction(f: &mut fmt::Formatter<'_>, within: &Within, paint: impl Paint) -> fmt::Result {
    let name = match &within.name {
        Some(name) => format!(" \"{}\"", Escaped(name)),
        None => String::new(),
    };
    let text = format!("({} transaction{name})", within.fate.name());
    let stress = match within.fate {
        Fate::Committed => Stress::Quiet,
        Fate::Aborted | Fate::Open => Stress::Notice,
    };
    write!(f, "  {}", paint.stress(stress, text))
}

/// The type of a record in words: `partition change`, `leader change`; empty when it has none.
pub(crate) fn kind(step: &Step<'_, '_>) -> String {
    match step.content {
        Content::Control(Ok(reading)) => control_name(&reading.record).to_owned(),
        Content::Control(Err(_)) => String::new(),
        _ => {
            let value = step.record.value().unwrap_or_default();
            type_name(step.batch.log().schemas(), Frame::parse(value).ok())
        }
    }
}

fn type_name(schemas: &Schemas, frame: Option<Frame<'_>>) -> String {
    let Some(frame) = frame else {
        return String::new();
    };
    match schemas.metadata(frame.api_key) {
        Some(schema) => type_words(schema.name()),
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
fn type_words(schema: &str) -> String {
    if schema == "NoOpRecord" {
        return "NoOp".to_owned();
    }
    let short = schema.strip_suffix("Record").unwrap_or(schema);
    snake(short).replace('_', " ")
}

/// The fields already shown in the object's name.
fn stands_in_name(about: &About<'_>) -> &'static [&'static str] {
    match about.kind {
        Some(Kind::Topic) if about.topic.is_some() => &["Name", "TopicName"],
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
struct Bytes<'a>(&'a [u8]);

impl Display for Bytes<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.split_at_checked(HEX) {
            Some((first, rest)) if !rest.is_empty() => {
                write!(f, "{} and {} more", Hex(first), Thousands(rest.len() as u64))
            }
            _ if self.0.is_empty() => f.write_str("empty"),
            _ => Hex(self.0).fmt(f),
        }
    }
}
