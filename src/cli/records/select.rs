//! Selects records by type, object, offset and time.

use crate::cli::when::{When, when};
use crate::log::Moment;
use crate::model::Query;
use crate::record::Frame;
use crate::record_text::{Content, Step};
use crate::schema::Schemas;
use crate::text::distance;

/// A record filter. All given conditions must match.
#[derive(Clone, Debug, Default)]
pub(super) struct Selection {
    pub(super) types: Vec<TypeChoice>,
    pub(super) object: Option<Query>,
    pub(super) from: Option<Moment>,
    /// Inclusive.
    pub(super) to: Option<Moment>,
}

impl Selection {
    /// Whether every record is selected.
    pub(super) fn is_all(&self) -> bool {
        self.types.is_empty() && self.object.is_none() && self.from.is_none() && self.to.is_none()
    }

    pub(super) fn wants(&self, step: &Step<'_, '_>) -> bool {
        let is_early = match self.from {
            Some(Moment::Offset(from)) => step.offset < from,
            Some(Moment::Time(from)) => step.time < from,
            None => false,
        };
        let is_late = match self.to {
            Some(Moment::Offset(to)) => step.offset > to,
            Some(Moment::Time(to)) => step.time > to,
            None => false,
        };
        !is_early
            && !is_late
            && (self.types.is_empty() || self.types.iter().any(|t| t.fits(step)))
            && self.object.as_ref().is_none_or(|query| step.is_about(query))
    }
}

/// The value of `--from`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Start {
    At(When),
    /// After the last existing record.
    End,
}

pub(super) fn start(text: &str) -> Result<Start, String> {
    if text == "end" { Ok(Start::End) } else { when(text).map(Start::At) }
}

/// A type of record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TypeChoice {
    /// A metadata record by its apiKey.
    Metadata(i16),
    /// A control record by its type.
    Control(i16),
}

impl TypeChoice {
    fn fits(self, step: &Step<'_, '_>) -> bool {
        match (self, step.content) {
            (Self::Metadata(key), Content::Data(_) | Content::Given(_)) => {
                let value = step.record.value().unwrap_or_default();
                Frame::parse(value).is_ok_and(|frame| frame.api_key == key)
            }
            (Self::Control(kind), Content::Control(_)) => {
                let key = step.record.key().unwrap_or_default();
                crate::record::control_type(key) == Ok(kind)
            }
            _ => false,
        }
    }
}

/// Normalizes a type name so that `TOPIC_RECORD`, `TopicRecord` and `topic` are equal.
fn plain(name: &str) -> String {
    let mut name: String = name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect();
    for end in ["record", "message"] {
        if let Some(short) = name.strip_suffix(end).filter(|short| !short.is_empty()) {
            name.truncate(short.len());
        }
    }
    name
}

fn known_types(schemas: &Schemas) -> impl Iterator<Item = (&str, TypeChoice)> {
    let others = [
        ("ABORT", 0),
        ("COMMIT", 1),
        ("LEADER_CHANGE", 2),
        ("SNAPSHOT_HEADER", 3),
        ("SNAPSHOT_FOOTER", 4),
        ("KRAFT_VERSION", 5),
        ("KRAFT_VOTERS", 6),
    ];
    let metadata = schemas.given().iter().chain(schemas.all_metadata());
    let control = schemas.all_control().iter().map(|r| (r.kafka_name(), r.key));
    metadata
        .map(|r| (r.kafka_name(), TypeChoice::Metadata(r.key)))
        .chain(control.chain(others).map(|(name, kind)| (name, TypeChoice::Control(kind))))
}

/// Parses a record type: Kafka's name, the schema name, an apiKey, or `control:` and a number.
pub(super) fn parse_type(text: &str, schemas: &Schemas) -> Result<TypeChoice, String> {
    let text = text.trim();
    if let Ok(key) = text.parse::<i16>() {
        return Ok(TypeChoice::Metadata(key));
    }
    if let Some(Ok(kind)) = text.strip_prefix("control:").map(str::parse) {
        return Ok(TypeChoice::Control(kind));
    }
    let wanted = plain(text);
    if let Some((_, choice)) = known_types(schemas).find(|(name, _)| plain(name) == wanted) {
        return Ok(choice);
    }
    let nearest = known_types(schemas).filter_map(|(name, _)| Some((distance(&plain(name), &wanted)?, name))).min();
    Err(match nearest {
        Some((_, name)) => format!("unknown record type; did you mean {name}?"),
        None => "unknown record type; write it as TOPIC_RECORD, TopicRecord, 2 or LEADER_CHANGE".to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_type(text: &str) -> Result<TypeChoice, String> {
        super::parse_type(text, Schemas::builtin())
    }

    #[test]
    fn a_type_has_many_spellings() {
        for text in ["TOPIC_RECORD", "TopicRecord", "topic", "Topic-Record", "2"] {
            assert_eq!(parse_type(text), Ok(TypeChoice::Metadata(2)), "{text}");
        }
        for text in ["LEADER_CHANGE", "LeaderChangeMessage", "leaderchange", "control:2"] {
            assert_eq!(parse_type(text), Ok(TypeChoice::Control(2)), "{text}");
        }
        assert_eq!(parse_type("KRaftVoters"), parse_type("VotersRecord"));
        assert_eq!(parse_type("99"), Ok(TypeChoice::Metadata(99)));
        assert!(parse_type("topik").unwrap_err().ends_with("TOPIC_RECORD?"));
        assert!(parse_type("xyzzy").unwrap_err().contains("LEADER_CHANGE"));
    }
}
