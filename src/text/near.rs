//! Name similarity, for "did you mean" suggestions.

/// The case-insensitive edit distance; `None` if the names are too different.
pub fn distance(a: &str, b: &str) -> Option<usize> {
    const LONGEST: usize = 64;
    let letters = |text: &str| text.to_lowercase().chars().take(LONGEST).collect::<String>();
    let (a, b) = (letters(a), letters(b));
    let (long, short) = (a.chars().count(), b.chars().count());
    let most = long.max(short).div_euclid(3).max(1);
    if long.abs_diff(short) > most {
        return None;
    }
    // Swapping adjacent characters counts as one typo.
    Some(strsim::osa_distance(&a, &b)).filter(|distance| *distance <= most)
}

#[cfg(test)]
mod tests {
    use super::distance;

    #[test]
    fn near_names_are_near() {
        for (a, b, far) in [
            ("orders", "orders", Some(0)),
            ("orders", "Orders", Some(0)),
            ("order", "orders", Some(1)),
            ("ordres", "orders", Some(1)),
            ("brokers", "controllers", None),
            ("1", "2", Some(1)),
            ("", "ab", None),
        ] {
            assert_eq!(distance(a, b), far, "{a} {b}");
        }
    }
}
