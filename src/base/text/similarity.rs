//! Name similarity, for "did you mean" suggestions.

/// The case-insensitive edit distance; `None` if the names are too different for a typo.
pub(crate) fn distance_if_similar(a: &str, b: &str) -> Option<usize> {
    /// More than any topic name has.
    const MAX_CHARS: usize = 256;
    /// Long names of one cluster share most of their letters, so a third of them would be too many.
    const MAX_TYPOS: usize = 3;
    let normalize = |text: &str| text.to_lowercase().chars().take(MAX_CHARS).collect::<String>();
    let a = normalize(a);
    let b = normalize(b);
    let a_len = a.chars().count();
    let b_len = b.chars().count();
    let max_distance = a_len.max(b_len).div_euclid(3).min(MAX_TYPOS);
    if a_len.abs_diff(b_len) > max_distance {
        return None;
    }
    // Swapping adjacent characters counts as one typo.
    Some(strsim::osa_distance(&a, &b)).filter(|distance| *distance <= max_distance)
}

/// The names that `wanted` may stand for: the nearest spellings or, if there are none, the longer
/// names that contain it, the shortest first.
pub(crate) fn similar_names<'a>(
    wanted: &str,
    known: impl Iterator<Item = &'a str>,
) -> Vec<&'a str> {
    /// Fewer letters than this are in many names by chance.
    const MIN_PART_LEN: usize = 3;
    let part = wanted.to_lowercase();
    let mut near = Vec::new();
    let mut longer = Vec::new();
    for name in known {
        if let Some(distance) = distance_if_similar(wanted, name) {
            near.push((distance, name));
        } else if part.len() >= MIN_PART_LEN && name.to_lowercase().contains(&part) {
            longer.push(name);
        }
    }

    if let Some(least) = near.iter().map(|(distance, _)| *distance).min() {
        near.retain(|(distance, _)| *distance == least);
        return near.into_iter().map(|(_, name)| name).collect();
    }
    longer.sort_by_key(|name| name.len());
    longer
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
            ("1", "2", None),
            ("prod.payments.ledger.v1", "prod.payments.gateway.v1", None),
            ("", "ab", None),
        ] {
            assert_eq!(distance_if_similar(a, b), expected, "{a} {b}");
        }
    }
}
