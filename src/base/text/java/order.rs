//! The order of Java strings.

use std::cmp::Ordering;

/// The order of `java.lang.String.compareTo`, by UTF-16 code units, in which Kafka's shell lists
/// names. It differs from the order of code points only between the characters from U+E000 to
/// U+FFFF and those above, which Java writes as surrogates below them.
#[inline]
pub(crate) fn java_cmp(a: &str, b: &str) -> Ordering {
    // Names often share a prefix, so skip it eight bytes at a time.
    let [(a_chunks, _), (b_chunks, _)] = [a, b].map(|text| text.as_bytes().as_chunks::<8>());
    let equal_chunks = a_chunks.iter().zip(b_chunks).take_while(|(x, y)| x == y);
    let equal_chunks = equal_chunks.count();
    let rest = |text| str::bytes(text).skip(equal_chunks * 8);
    let differing = rest(a).zip(rest(b)).find(|(x, y)| x != y);
    match differing {
        // In UTF-8 a lead byte of 0xf0 or more begins a character above U+FFFF, and 0xee and 0xef
        // begin U+E000 to U+FFFF; bytes that continue a character are all below.
        Some((0xf0.., 0xee | 0xef)) => Ordering::Less,
        Some((0xee | 0xef, 0xf0..)) => Ordering::Greater,
        Some((x, y)) => x.cmp(&y),
        None => a.len().cmp(&b.len()),
    }
}

/// A key that sorts numbers like their decimal strings: 10 before 2.
pub(crate) fn lexicographic_sort_key(number: i32) -> (bool, u64, u32) {
    const DIGITS: u32 = i32::MAX.ilog10();
    let magnitude = u64::from(number.unsigned_abs());
    let exponent = magnitude.checked_ilog10().unwrap_or(0);
    // Pad with zeros to the same length; on a tie, the shorter number sorts first.
    (number >= 0, magnitude * 10u64.pow(DIGITS - exponent), exponent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_sort_like_decimal_strings() {
        let mut all =
            [i32::MIN, -20, -3, -2, -1, 0, 1, 2, 9, 10, 11, 19, 20, 100, 101, 1_000_000, i32::MAX];
        all.sort_by_key(|number| lexicographic_sort_key(*number));
        let texts: Vec<String> = all.iter().map(i32::to_string).collect();
        assert!(texts.is_sorted_by(|a, b| java_cmp(a, b).is_lt()), "{texts:?}");
    }

    #[test]
    fn java_cmp_matches_utf16_order() {
        let texts = [
            "",
            "a",
            "ab",
            "b",
            "é",
            "\u{7ff}",
            "\u{800}",
            "\u{d7ff}",
            "\u{e000}",
            "\u{ffff}",
            "\u{10000}",
            "\u{10ffff}",
            "a\u{e000}",
            "a\u{10000}",
            "a\u{10001}",
            "1",
            "10",
            "2",
        ];
        for a in texts {
            for b in texts {
                let units = a.encode_utf16().cmp(b.encode_utf16());
                assert_eq!(java_cmp(a, b), units, "{a:?} {b:?}");
            }
        }
    }
}
