//! Describes records from older, unsupported releases for use in defects. They are never applied.

use crate::base::bytes::Cursor;
use crate::base::text::Quoted;
use crate::record::{FeatureLevelRecord, Frame, Text};

/// Describes a record type that 3.5 and later do not know.
pub(crate) fn describe_retired_type(api_key: i16) -> Option<&'static str> {
    Some(match api_key {
        6 => "AccessControlRecord, which was removed in 3.5",
        13 => "a type that no release ever wrote",
        16 => "RemoveFeatureLevelRecord, used in 3.0 to 3.2 and removed in 3.3",
        _ => return None,
    })
}

/// Describes a record that matches an earlier release's layout for the same type and version.
// FeatureLevelRecord 0 of 2.8 to 3.2: Name, MinFeatureLevel int16, MaxFeatureLevel int16.
pub(crate) fn describe_old_layout(frame: &Frame<'_>) -> Option<String> {
    if frame.api_key != FeatureLevelRecord::API_KEY || frame.version != 0 {
        return None;
    }
    let mut cursor = Cursor::new(frame.body);
    let length = cursor.uvarint().ok()?.checked_sub(1)?;
    let name = Text::new(cursor.take(usize::try_from(length).ok()?).ok()?);
    let min = cursor.i16().ok()?;
    let max = cursor.i16().ok()?;
    let tags = cursor.uvarint().ok()?;
    let fits = tags == 0 && cursor.remaining() == 0;
    fits.then(|| {
        format!(
            "it matches the layout of 2.8 to 3.2: {} from level {min} to {max}",
            Quoted(&name.to_str())
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn feature_level_layout_of_3_2_is_recognized() {
        let value = [
            1, 12, 0, // frame: feature level
            2, b'f', // name
            0, 1, // lowest level 1
            0, 3, // highest level 3
            0, // no tags
        ];
        let old = describe_old_layout(&Frame::parse(&value).unwrap()).unwrap();
        assert!(old.ends_with("\"f\" from level 1 to 3"), "{old}");
        for end in 3..value.len() {
            assert_eq!(describe_old_layout(&Frame::parse(&value[..end]).unwrap()), None);
        }
        let today = [1, 12, 0, 2, b'f', 0, 1, 0];
        assert_eq!(describe_old_layout(&Frame::parse(&today).unwrap()), None);
    }
}
