//! Software that is built on Apache Kafka, and writes records of its own into the metadata log.

use std::fmt;

/// A distribution other than Apache Kafka. Its releases, feature levels and configs are its own,
/// so what is known about those of Apache Kafka does not apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Distribution {
    ConfluentServer,
    AutoMq,
}

impl Distribution {
    /// The distribution that alone has this feature.
    pub(crate) fn from_feature(name: &str) -> Option<Self> {
        match name.split_once('.')? {
            ("confluent", _) => Some(Self::ConfluentServer),
            ("automq", _) => Some(Self::AutoMq),
            _ => None,
        }
    }

    /// Apache Kafka numbers its record types from 0, and has about 30. Distributions keep far away
    /// from those: AutoMQ begins at 501.
    pub(crate) fn may_own_record_type(api_key: i16) -> bool {
        api_key >= 100
    }
}

impl fmt::Display for Distribution {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ConfluentServer => "Confluent Server",
            Self::AutoMq => "AutoMQ",
        })
    }
}
