//! What a masked bundle has in place of the hidden bytes of a record.
//!
//! Bytes are replaced in place. The mask of a config's value is then padded, so that it does not
//! show the length of a password. The bundles of 0.1.0 have no padding.

use super::{FieldView, Value, decode};
use crate::base::bytes::put_uvarint;
use crate::record::schema::Schemas;
use crate::record::{ConfigRecord, Frame, RegisterBrokerRecord};
use std::ops::Range;

/// Replaces each byte of a secret: ASCII DEL, which no real value consists of.
pub(crate) const MASK_BYTE: u8 = 0x7f;

/// Replaces bytes that cannot be parsed. A run of it is not a valid length or varint, so it cannot
/// be parsed either.
pub(crate) const UNPARSABLE_BYTE: u8 = 0xff;

/// The length of a padded mask is a multiple of this.
const PADDING_BYTES: usize = 64;
/// The last multiple below Kafka's limit for a string.
const MAX_MASK_BYTES: usize = (1 << 15) - PADDING_BYTES;

/// Whether this is the value of a record that was changed for a masked bundle.
pub(crate) fn is_masked_record(value: &[u8]) -> bool {
    value.first() == Some(&Frame::MASKED_FRAME_VERSION)
}

pub(crate) fn is_mask(bytes: &[u8]) -> bool {
    !bytes.is_empty() && bytes.iter().all(|byte| *byte == MASK_BYTE)
}

fn padded_length(length: usize) -> usize {
    length.next_multiple_of(PADDING_BYTES).min(MAX_MASK_BYTES)
}

/// A masked record's value with its masks padded. `None` if it has no mask of a config's value.
pub(crate) fn pad_masks(value: &[u8]) -> Option<Vec<u8>> {
    let configs = masked_configs(value)?;
    Some(configs.rewrite(|text| {
        if is_mask(text) { vec![MASK_BYTE; padded_length(text.len())] } else { text.to_vec() }
    }))
}

/// Whether the record may be longer than it is on the node.
pub(crate) fn has_padded_mask(value: &[u8]) -> bool {
    let is_padded = |text: &[u8]| is_mask(text) && text.len() == padded_length(text.len());
    masked_configs(value).is_some_and(|configs| configs.texts().any(is_padded))
}

fn masked_configs(value: &[u8]) -> Option<ConfigValues<'_>> {
    if !is_masked_record(value) {
        return None;
    }
    ConfigValues::find(value).filter(|configs| configs.texts().any(is_mask))
}

/// Whether two values may be of the same record, with or without masks and their padding.
pub(crate) fn eq_ignoring_masks(x: &[u8], y: &[u8]) -> bool {
    if eq_in_place(x, y) {
        return true;
    }
    let Some((x, y)) = ConfigValues::find(x).zip(ConfigValues::find(y)) else { return false };

    let stands_for = |mask: &[u8], text: &[u8]| {
        is_mask(mask) && [text.len(), padded_length(text.len())].contains(&mask.len())
    };
    eq_in_place(&x.rewrite(|_| Vec::new()), &y.rewrite(|_| Vec::new()))
        && x.texts().zip(y.texts()).all(|(a, b)| a == b || stands_for(a, b) || stands_for(b, a))
}

/// Whether two masked values are the same, or one is the other with padding. Unpadded masks of
/// different lengths are of different secrets.
pub(crate) fn eq_ignoring_padding(x: &[u8], y: &[u8]) -> bool {
    x == y || pad_masks(x).as_deref() == Some(y) || pad_masks(y).as_deref() == Some(x)
}

/// A mask matches any byte.
fn eq_in_place(x: &[u8], y: &[u8]) -> bool {
    let is_wildcard = |byte: &u8| [MASK_BYTE, UNPARSABLE_BYTE].contains(byte);
    let frame_version = usize::from(is_masked_record(x) || is_masked_record(y));
    let mut pairs = x.iter().zip(y).skip(frame_version);
    x.len() == y.len() && pairs.all(|(a, b)| a == b || is_wildcard(a) || is_wildcard(b))
}

/// Where a record has the values of configs.
struct ConfigValues<'a> {
    record: &'a [u8],
    /// In order, without those that are null. A span includes the length before the text.
    values: Vec<(Range<usize>, &'a [u8])>,
    /// The content of the tagged field that they are in, which follows its size.
    tagged_field: Option<Range<usize>>,
}

impl<'a> ConfigValues<'a> {
    /// `None` unless it is a config, or a registration with static configs.
    fn find(record: &'a [u8]) -> Option<Self> {
        let api_key = Frame::parse(record).ok()?.api_key;
        if ![ConfigRecord::API_KEY, RegisterBrokerRecord::API_KEY].contains(&api_key) {
            return None;
        }

        let data = decode(Schemas::builtin(), record).ok()?.data;
        let text_of = |field: FieldView<'a>| match field.value.present()? {
            Value::Text(text) => Some((field.span?, text.bytes())),
            _ => None,
        };
        if api_key == ConfigRecord::API_KEY {
            let values = Vec::from_iter(text_of(data.get("Value")?));
            return Some(Self { record, values, tagged_field: None });
        }

        let field = data.get("StaticConfigs")?;
        let Value::Array(configs) = field.value.present()? else { return None };
        let values = configs.iter().filter_map(|(config, _)| match config {
            Value::Struct(config) => text_of(config.get("Value")?),
            _ => None,
        });
        Some(Self { record, values: values.collect(), tagged_field: field.span })
    }

    fn texts(&self) -> impl Iterator<Item = &'a [u8]> {
        self.values.iter().map(|(_, text)| *text)
    }

    /// The record with other values.
    fn rewrite(&self, replace: impl Fn(&[u8]) -> Vec<u8>) -> Vec<u8> {
        let bytes = |range: Range<usize>| self.record.get(range).unwrap_or_default();
        let whole = self.tagged_field.clone().unwrap_or(0..self.record.len());

        let mut content = Vec::new();
        let mut copied = whole.start;
        for (span, text) in &self.values {
            let text = replace(text);
            content.extend(bytes(copied..span.start));
            put_uvarint(&mut content, (text.len() as u64).saturating_add(1));
            content.extend(text);
            copied = span.end;
        }
        content.extend(bytes(copied..whole.end));
        if self.tagged_field.is_none() {
            return content;
        }

        // The tag and the size are varints, each of which ends in its only byte below 0x80.
        let mut out = bytes(0..whole.start.saturating_sub(1)).to_vec();
        while out.pop_if(|byte| *byte >= 0x80).is_some() {}
        put_uvarint(&mut out, content.len() as u64);
        out.extend(content);
        out.extend(bytes(whole.end..self.record.len()));
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A masked ConfigRecord for the key `k` of all brokers.
    fn config(mask_length: u8) -> Vec<u8> {
        let mut record = vec![Frame::MASKED_FRAME_VERSION, 4, 0, 4, 1, 2, b'k'];
        record.push(mask_length.saturating_add(1));
        record.extend(vec![MASK_BYTE; usize::from(mask_length)]);
        record.push(0);
        record
    }

    #[test]
    fn unpadded_masks_of_different_lengths_differ() {
        assert!(eq_ignoring_padding(&config(8), &config(64)));
        assert!(eq_ignoring_padding(&config(64), &config(12)));
        assert!(!eq_ignoring_padding(&config(8), &config(12)));
    }
}
