//! Finds runs of zeros. Kafka preallocates 10 MiB for an index, so these compare whole pages.

const PAGE_BYTES: usize = 4096;

/// Whether no byte is set. That is true of no bytes at all.
pub(crate) fn is_all_zero(bytes: &[u8]) -> bool {
    static ZEROS: [u8; PAGE_BYTES] = [0; PAGE_BYTES];
    bytes.chunks(PAGE_BYTES).all(|page| ZEROS.starts_with(page))
}

/// The bytes up to the last one that is set.
pub(crate) fn without_trailing_zeros(bytes: &[u8]) -> &[u8] {
    let empty_pages = bytes.rchunks(PAGE_BYTES).take_while(|page| is_all_zero(page));
    let rest = &bytes[..bytes.len() - empty_pages.map(<[u8]>::len).sum::<usize>()];
    let end = rest.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    &rest[..end]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn single_byte_is_found_at_any_distance_from_a_page_boundary() {
        let mut bytes = vec![0; 3 * PAGE_BYTES + 5];
        assert!(is_all_zero(&bytes));
        assert!(without_trailing_zeros(&bytes).is_empty());

        for position in [0, 4, 5, PAGE_BYTES - 1, PAGE_BYTES, PAGE_BYTES + 5, bytes.len() - 1] {
            bytes[position] = 1;
            assert!(!is_all_zero(&bytes), "{position}");
            assert_eq!(without_trailing_zeros(&bytes).len(), position + 1);
            bytes[position] = 0;
        }
    }
}
