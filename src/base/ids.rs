//! Newtypes that keep offsets, positions, epochs and ids from being mixed up.

use std::cmp::Ordering;
use std::fmt;

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

number!(
    /// Offset of a record in the metadata log. Inside a snapshot, offsets restart at 0 and mean
    /// nothing for the log. -1 is unknown, and is null in JSON.
    Offset(i64)
);
number!(
    /// Byte position in a file or buffer.
    #[derive(serde::Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    Position(u64)
);
number!(
    /// Epoch of a Raft leader: `partitionLeaderEpoch` of a batch. -1 is unknown.
    #[derive(serde::Serialize, serde::Deserialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    Epoch(i32)
);
number!(
    /// `node.id` of a broker or controller. -1 is none.
    #[derive(serde::Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    NodeId(i32)
);
number!(
    /// Milliseconds since 1970-01-01T00:00:00Z. -1 is none.
    Timestamp(i64)
);

impl Timestamp {
    /// The time on this machine's clock.
    pub(crate) fn now() -> Self {
        Self(jiff::Timestamp::now().as_millisecond())
    }

    /// Milliseconds from `earlier` to this time: negative if it is later, and saturating on
    /// overflow.
    pub(crate) fn millis_since(self, earlier: Self) -> i64 {
        self.0.saturating_sub(earlier.0)
    }
}

impl serde::Serialize for Offset {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if *self == Self::UNKNOWN {
            serializer.serialize_none()
        } else {
            serializer.serialize_i64(self.0)
        }
    }
}

impl<'de> serde::Deserialize<'de> for Offset {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Option::deserialize(deserializer)?.map_or(Self::UNKNOWN, Self))
    }
}

impl Offset {
    pub(crate) const UNKNOWN: Self = Self(-1);

    /// `None` for -1: the offset of an empty state, and of a snapshot that has lost its name.
    pub(crate) fn known(self) -> Option<Self> {
        (self.0 >= 0).then_some(self)
    }

    /// ` (offset 7)`, to follow a time or an event. Empty if the offset is unknown.
    pub(crate) fn in_parentheses(self) -> String {
        self.known().map_or_else(String::new, |offset| format!(" (offset {offset})"))
    }

    /// Adds `delta`, saturating on overflow.
    pub fn plus(self, delta: i64) -> Self {
        Self(self.0.saturating_add(delta))
    }
}

impl Epoch {
    /// `None` for -1.
    pub(crate) fn known(self) -> Option<Self> {
        (self.0 != -1).then_some(self)
    }
}

/// A big-endian 16-byte id, like `org.apache.kafka.common.Uuid`. `Ord` compares bytes; for Kafka's
/// order, use [`Uuid::java_cmp`].
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
// Unaligned, it is split into odd pieces whenever it passes through a `Result`.
#[repr(align(8))]
pub struct Uuid(pub [u8; 16]);

// Hash as one integer: an array also hashes its length, which takes twice as long.
impl std::hash::Hash for Uuid {
    #[inline]
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        state.write_u128(u128::from_le_bytes(self.0));
    }
}

impl Uuid {
    /// `DirectoryId.MIGRATING`, also `Uuid.ZERO_UUID`: no id at all.
    pub const ZERO: Self = Self([0; 16]);
    /// `DirectoryId.UNASSIGNED`: the broker has not yet reported the replica's directory.
    pub const UNASSIGNED: Self = Self(1u128.to_be_bytes());
    /// `DirectoryId.LOST`: a replica in a directory that its broker lost.
    pub const LOST: Self = Self(2u128.to_be_bytes());

    /// The 22 characters of base64url that Kafka prints, written to a buffer.
    #[inline]
    pub(crate) fn write_base64(self, text: &mut [u8; 22]) {
        /// Two characters for each value of twelve bits.
        static BASE64_PAIRS: [[u8; 2]; 4096] = {
            let digits = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
            let mut pairs = [[0; 2]; 4096];
            let mut n = 0;
            while n < pairs.len() {
                pairs[n] = [digits[n / 64], digits[n % 64]];
                n += 1;
            }
            pairs
        };
        let bits = u128::from_be_bytes(self.0);
        for (n, pair) in text.as_chunks_mut().0.iter_mut().enumerate() {
            *pair = BASE64_PAIRS[(bits << (12 * n) >> 116) as usize];
        }
    }

    /// Whether the id is reserved, and so never identifies a real directory.
    // Kafka: DirectoryId.reserved, which compares the lower half as a signed number.
    pub(crate) fn is_reserved(&self) -> bool {
        let bits = i128::from_be_bytes(self.0);
        (bits >> 64) == 0 && (bits as i64) < 100
    }

    /// The order of Java's `Uuid.compareTo`: both halves as signed 64-bit numbers.
    pub fn java_cmp(&self, other: &Self) -> Ordering {
        let halves = |id: &Self| {
            let bits = i128::from_be_bytes(id.0);
            ((bits >> 64) as i64, bits as i64)
        };
        halves(self).cmp(&halves(other))
    }
}

impl fmt::Display for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = [0; 22];
        self.write_base64(&mut text);
        f.pad(std::str::from_utf8(&text).unwrap_or_default())
    }
}

impl fmt::Debug for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl serde::Serialize for Uuid {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> serde::Deserialize<'de> for Uuid {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        <&str>::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// Text that is not a 22-character base64url id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not an id of 22 base64url characters")]
pub struct ParseUuidError;

impl std::str::FromStr for Uuid {
    type Err = ParseUuidError;

    fn from_str(text: &str) -> Result<Self, ParseUuidError> {
        use base64::Engine as _;
        // A 22-character text decodes into an estimate of 18 bytes, so decode through a Vec.
        let decoded = base64::engine::general_purpose::URL_SAFE_NO_PAD
            // Kafka: Uuid.fromString accepts padding.
            .decode(text.trim_suffix("=="))
            .map_err(|_| ParseUuidError)?;
        decoded.try_into().map(Self).map_err(|_| ParseUuidError)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uuid_text_matches_kafka() {
        assert_eq!(Uuid::ZERO.to_string(), "AAAAAAAAAAAAAAAAAAAAAA");
        assert_eq!(Uuid::UNASSIGNED.to_string(), "AAAAAAAAAAAAAAAAAAAAAQ");
        assert_eq!(Uuid::LOST.to_string(), "AAAAAAAAAAAAAAAAAAAAAg");
        assert_eq!("AAAAAAAAAAAAAAAAAAAAAg".parse(), Ok(Uuid::LOST));
        assert_eq!("AAAAAAAAAAAAAAAAAAAAAg==".parse(), Ok(Uuid::LOST));
        for bad in ["AAAAAAAAAAAAAAAAAAAAA", "AAAAAAAAAAAAAAAAAAAAAg="] {
            assert_eq!(bad.parse::<Uuid>(), Err(ParseUuidError));
        }
    }

    #[test]
    fn low_and_negative_ids_are_reserved() {
        let low = |low: i64| Uuid(i128::from(low as u64).to_be_bytes());
        assert!(low(0).is_reserved() && low(99).is_reserved() && low(-1).is_reserved());
        assert!(!low(100).is_reserved() && !Uuid([0xff; 16]).is_reserved());
    }

    #[test]
    fn uuid_order_is_signed() {
        let negative = Uuid([0xff; 16]);
        assert_eq!(negative.java_cmp(&Uuid::ZERO), Ordering::Less);
        let mut low = [0; 16];
        low[8] = 0x80;
        assert_eq!(Uuid(low).java_cmp(&Uuid::ZERO), Ordering::Less);
    }
}
