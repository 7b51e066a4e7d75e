//! The order and the hash of Java strings.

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

/// `java.lang.String.hashCode`.
pub(crate) fn java_hash(text: &str) -> i32 {
    let mut hash = 0i32;
    for unit in text.encode_utf16() {
        hash = hash.wrapping_mul(31).wrapping_add(unit.into());
    }
    hash
}

/// Puts distinct keys, given in the order of their insertion, into the order in which a
/// `java.util.HashMap` iterates over them. Buckets that Java turns into trees are not modeled.
pub(crate) fn sort_like_hash_map(keys: &mut [&str]) {
    const INITIAL_CAPACITY: usize = 16;
    // The table doubles once it is more than three quarters full.
    let capacity = (keys.len() * 4).div_ceil(3).next_power_of_two().max(INITIAL_CAPACITY);
    keys.sort_by_cached_key(|key| {
        let hash = java_hash(key).cast_unsigned();
        (hash ^ (hash >> 16)) as usize % capacity
    });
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

    /// Java printed these orders. `BB` and `Aa` have the same hash, and key 13 doubles the table.
    #[test]
    fn keys_are_in_the_order_of_a_hash_map() {
        let inserted = "admin billing test BB Aa app connect mirror zoë ops etl web audit";
        for (count, expected) in [
            (12, "BB Aa app mirror ops test web zoë admin etl connect billing"),
            (13, "BB Aa app mirror test admin billing ops web audit zoë etl connect"),
        ] {
            let mut keys = Vec::from_iter(inserted.split(' ').take(count));
            sort_like_hash_map(&mut keys);
            assert_eq!(keys.join(" "), expected);
        }
    }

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
