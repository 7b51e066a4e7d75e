//! Formats output in parallel and prints it in order, using little memory even for long rows.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::sync::mpsc;

/// The size in bytes at which a chunk is ready to print.
pub(crate) const CHUNK_BYTES: usize = 256 << 10;

/// Preallocates a buffer for `rows`, since growing it costs more than filling it.
pub(crate) fn new_chunk_buffer(rows: &Range<usize>) -> String {
    String::with_capacity((rows.len() * 1024).min(CHUNK_BYTES))
}

/// Formats `rows` in parallel chunks and passes each to `print` in order, with its end row.
/// `format` must format at least one row and may stop early, ideally once the chunk reaches
/// [`CHUNK_BYTES`] bytes.
pub(crate) fn format_chunks_in_parallel<T: Send>(
    rows: Range<usize>,
    format: &(dyn Fn(Range<usize>) -> (T, usize) + Sync),
    print: &mut dyn FnMut(T, usize) -> io::Result<()>,
) -> io::Result<()> {
    const MAX_CHUNK_ROWS: usize = 1 << 8;
    const MAX_PENDING_CHUNKS: usize = 16;
    let max_pending = (rayon::current_num_threads() * 4).min(MAX_PENDING_CHUNKS);
    let mut size = rows.len().div_ceil(max_pending).clamp(1, MAX_CHUNK_ROWS);
    rayon::in_place_scope(|scope| {
        let mut pending = VecDeque::new();
        let mut next = rows.start;
        loop {
            while pending.len() < max_pending && next < rows.end {
                let from = next;
                let end = rows.end.min(next + size);
                let (sender, receiver) = mpsc::sync_channel(1);
                scope.spawn(move |_| {
                    // Nobody listens any more if the output has failed.
                    let _ = sender.send(format(from..end));
                });
                pending.push_back((from, end, receiver));
                next = end;
            }
            let Some((from, end, receiver)) = pending.pop_front() else { return Ok(()) };
            // If this is a thread of the pool, there may be no other to do the work.
            while rayon::yield_local() == Some(rayon::Yield::Executed) {}
            let (chunk, stopped) = receiver.recv().map_err(io::Error::other)?;
            let stopped = stopped.clamp(from + 1, end);
            print(chunk, stopped)?;
            if stopped < end {
                size = (from..stopped).len().div_ceil(2);
                format_chunks_in_parallel(stopped..end, format, print)?;
            } else {
                size = MAX_CHUNK_ROWS.min(size + 1);
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::format_chunks_in_parallel;

    #[test]
    fn single_thread_pool_does_not_deadlock() {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap();
        pool.install(rows_come_once_and_in_order_when_chunks_stop_early);
    }

    #[test]
    fn rows_come_once_and_in_order_when_chunks_stop_early() {
        for stop in [1, 3, usize::MAX] {
            let mut printed = Vec::new();
            let format = |rows: std::ops::Range<usize>| {
                let end = rows.start.saturating_add(stop).min(rows.end);
                ((rows.start..end).collect::<Vec<_>>(), end)
            };
            format_chunks_in_parallel(7..5000, &format, &mut |chunk, end| {
                assert_eq!(chunk.last(), Some(&(end - 1)));
                printed.extend(chunk);
                Ok(())
            })
            .unwrap();
            assert!(printed.into_iter().eq(7..5000), "{stop}");
        }
    }
}
