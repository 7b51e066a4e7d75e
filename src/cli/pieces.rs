//! Formats output in parallel and prints it in order, using little memory even for long rows.

use rayon::prelude::*;
use std::io;
use std::ops::Range;

/// The size in bytes at which a piece is ready to print.
pub(crate) const LONG: usize = 128 << 10;

/// Preallocates a buffer for `rows`, since growing it costs more than filling it.
pub(crate) fn room_for(rows: &Range<usize>) -> String {
    String::with_capacity(rows.len().saturating_mul(512))
}

/// Formats `rows` in parallel pieces and passes each to `print` in order, with its end row. `make` must format at least
/// one row and may stop early, ideally once the piece reaches [`LONG`] bytes.
pub(crate) fn in_order<T: Send>(
    rows: Range<usize>,
    make: &(dyn Fn(Range<usize>) -> (T, usize) + Sync),
    print: &mut dyn FnMut(T, usize) -> io::Result<()>,
) -> io::Result<()> {
    const MOST_ROWS: usize = 1 << 8;
    const MOST_PIECES: usize = 16;
    let at_once = rayon::current_num_threads().saturating_mul(4).min(MOST_PIECES);
    let size = rows.len().div_ceil(at_once).clamp(1, MOST_ROWS);
    for first in rows.clone().step_by(size.saturating_mul(at_once)) {
        let starts = (first..rows.end).step_by(size).take(at_once).collect::<Vec<_>>();
        let pieces = starts.into_par_iter().map(|from| {
            let end = from.saturating_add(size).min(rows.end);
            let (piece, stopped) = make(from..end);
            (piece, stopped.clamp(from.saturating_add(1), end), end)
        });
        for (piece, stopped, end) in pieces.collect::<Vec<_>>() {
            print(piece, stopped)?;
            if stopped < end {
                in_order(stopped..end, make, print)?;
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::in_order;

    #[test]
    fn all_rows_come_once_and_in_order_wherever_pieces_stop() {
        for stop in [1, 3, usize::MAX] {
            let mut printed = Vec::new();
            let make = |rows: std::ops::Range<usize>| {
                let end = rows.start.saturating_add(stop).min(rows.end);
                ((rows.start..end).collect::<Vec<_>>(), end)
            };
            in_order(7..5000, &make, &mut |piece, end| {
                assert_eq!(piece.last(), Some(&(end - 1)));
                printed.extend(piece);
                Ok(())
            })
            .unwrap();
            assert!(printed.into_iter().eq(7..5000), "{stop}");
        }
    }
}
