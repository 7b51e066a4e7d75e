//! Selects records by type, object, offset and time.

use super::formatter::CONTROL_TYPE_NAMES;
use crate::base::text::distance_if_similar;
use crate::history::HistoryBounds;
use crate::history::log_activity::RecordType;
use crate::model::{Kind, Selector};
use crate::record::MetadataRecord;
use crate::record::schema::Schemas;
use crate::render::records::RecordContext;

/// A record filter. All given conditions must match.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecordFilter {
    pub(crate) types: Vec<RecordType>,
    pub(crate) object: Option<Selector>,
    pub(crate) bounds: HistoryBounds,
}

impl RecordFilter {
    /// Whether every record is selected.
    pub(crate) fn matches_everything(&self) -> bool {
        self.types.is_empty()
            && self.object.is_none()
            && self.bounds.from.is_none()
            && self.bounds.to.is_none()
    }

    #[inline]
    pub(crate) fn matches(&self, context: &RecordContext<'_, '_>) -> bool {
        self.has_time_and_type(context)
            && self.object.as_ref().is_none_or(|object| {
                object.matches(&context.subject())
                    || context.static_configs().iter().any(|config| object.matches(config))
            })
    }

    /// Whether it removes an ACL or a token that may have been the object's, but is not in the files.
    pub(crate) fn may_match_removal(&self, context: &RecordContext<'_, '_>) -> bool {
        let kind = match context.content.metadata_record() {
            Some(MetadataRecord::RemoveAccessControlEntry(_)) => Kind::Acl,
            Some(MetadataRecord::RemoveDelegationToken(_)) => Kind::Token,
            _ => return false,
        };
        self.object.as_ref().is_some_and(|object| object.can_match(kind))
            && self.has_time_and_type(context)
            && context.subject().principal_or_leader.is_none()
    }

    #[inline]
    fn has_time_and_type(&self, context: &RecordContext<'_, '_>) -> bool {
        self.bounds.contains(context.origin_offset(), Some(context.origin_time()))
            && (self.types.is_empty()
                || self.types.contains(&RecordType::from_record(context.batch, context.record)))
    }
}

/// Normalizes a type name so that `TOPIC_RECORD`, `TopicRecord` and `topic` are equal.
fn normalize_type_name(name: &str) -> String {
    let mut name: String =
        name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect();
    for end in ["record", "message"] {
        if let Some(short) = name.strip_suffix(end).filter(|short| !short.is_empty()) {
            name.truncate(short.len());
        }
    }
    name
}

fn known_types(schemas: &Schemas) -> impl Iterator<Item = (&str, RecordType)> {
    let metadata = schemas.supplied().iter().chain(schemas.all_builtin_metadata());
    let control = schemas.all_control().iter().map(|r| (r.upper_snake_name(), r.type_id));
    metadata.map(|r| (r.upper_snake_name(), RecordType::Metadata(r.type_id))).chain(
        control
            .chain(CONTROL_TYPE_NAMES.into_iter().zip(0..))
            .map(|(name, kind)| (name, RecordType::Control(kind))),
    )
}

/// Parses a record type: Kafka's name, the schema name, an apiKey, or `control:` and a number.
pub(crate) fn parse_type(text: &str, schemas: &Schemas) -> Result<RecordType, String> {
    let text = text.trim();
    if let Ok(key) = text.parse::<i16>() {
        return Ok(RecordType::Metadata(key));
    }
    if let Some(Ok(kind)) = text.strip_prefix("control:").map(str::parse) {
        return Ok(RecordType::Control(kind));
    }
    let wanted = normalize_type_name(text);
    if let Some((_, record_type)) =
        known_types(schemas).find(|(name, _)| normalize_type_name(name) == wanted)
    {
        return Ok(record_type);
    }
    let nearest = known_types(schemas)
        .filter_map(|(name, _)| {
            Some((distance_if_similar(&normalize_type_name(name), &wanted)?, name))
        })
        .min();
    Err(match nearest {
        Some((_, name)) => format!("unknown record type; did you mean {name}?"),
        None => "unknown record type; write it as TOPIC_RECORD, TopicRecord, 2 or LEADER_CHANGE"
            .to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_type(text: &str) -> Result<RecordType, String> {
        super::parse_type(text, Schemas::builtin())
    }

    #[test]
    fn record_type_has_many_spellings() {
        for text in ["TOPIC_RECORD", "TopicRecord", "topic", "Topic-Record", "2"] {
            assert_eq!(parse_type(text), Ok(RecordType::Metadata(2)), "{text}");
        }
        for text in ["LEADER_CHANGE", "LeaderChangeMessage", "leaderchange", "control:2"] {
            assert_eq!(parse_type(text), Ok(RecordType::Control(2)), "{text}");
        }
        assert_eq!(parse_type("KRaftVoters"), parse_type("VotersRecord"));
        assert_eq!(parse_type("99"), Ok(RecordType::Metadata(99)));
        assert!(parse_type("topik").unwrap_err().ends_with("TOPIC_RECORD?"));
        assert!(parse_type("xyzzy").unwrap_err().contains("LEADER_CHANGE"));
    }
}
