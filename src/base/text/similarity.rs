//! Name similarity, for "did you mean" suggestions.

/// The case-insensitive edit distance; `None` if the names are too different.
pub(crate) fn distance_if_similar(a: &str, b: &str) -> Option<usize> {
    const MAX_CHARS: usize = 64;
    let normalize = |text: &str| text.to_lowercase().chars().take(MAX_CHARS).collect::<String>();
    let a = normalize(a);
    let b = normalize(b);
    let a_len = a.chars().count();
    let b_len = b.chars().count();
    let max_distance = a_len.max(b_len).div_euclid(3).max(1);
    if a_len.abs_diff(b_len) > max_distance {
        return None;
    }
    // Swapping adjacent characters counts as one typo.
    Some(strsim::osa_distance(&a, &b)).filter(|distance| *distance <= max_distance)
}

#[cfg(test)]
mod tests {
    use super::distance_if_similar;

    #[test]
    fn only_similar_names_have_edit_distance() {
        for (a, b, expected) in [
            ("orders", "orders", Some(0)),
            ("orders", "Orders", Some(0)),
            ("order", "orders", Some(1)),
            ("ordres", "orders", Some(1)),
            ("brokers", "controllers", None),
            ("1", "2", Some(1)),
            ("", "ab", None),
        ] {
            assert_eq!(distance_if_similar(a, b), expected, "{a} {b}");
        }
    }
}
