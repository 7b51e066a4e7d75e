//! Formats output in parallel and prints it in order, using little memory even for long rows.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::sync::mpsc;

/// The size in bytes at which a piece is ready to print.
pub(crate) const LONG: usize = 256 << 10;

/// Preallocates a buffer for `rows`, since growing it costs more than filling it.
pub(crate) fn room_for(rows: &Range<usize>) -> String {
    String::with_capacity(rows.len().saturating_mul(1024).min(LONG))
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
    let mut size = rows.len().div_ceil(at_once).clamp(1, MOST_ROWS);
    rayon::in_place_scope(|scope| {
        let (mut begun, mut next) = (VecDeque::new(), rows.start);
        loop {
            while begun.len() < at_once && next < rows.end {
                let (from, end) = (next, rows.end.min(next.saturating_add(size)));
                let (send, made) = mpsc::sync_channel(1);
                scope.spawn(move |_| drop(send.send(make(from..end))));
                begun.push_back((from, end, made));
                next = end;
            }
            let Some((from, end, made)) = begun.pop_front() else { return Ok(()) };
            // If this is a thread of the pool, there may be no other to do the work.
            while rayon::yield_local() == Some(rayon::Yield::Executed) {}
            let (piece, stopped) = made.recv().map_err(io::Error::other)?;
            let stopped = stopped.clamp(from.saturating_add(1), end);
            print(piece, stopped)?;
            if stopped < end {
                size = (from..stopped).len().div_ceil(2);
                in_order(stopped..end, make, print)?;
            } else {
                size = MOST_ROWS.min(size.saturating_add(1));
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::in_order;

    #[test]
    fn the_only_thread_of_a_pool_does_not_wait_for_itself() {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap();
        pool.install(all_rows_come_once_and_in_order_wherever_pieces_stop);
    }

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
