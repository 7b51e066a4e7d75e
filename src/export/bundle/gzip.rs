//! A gzip writer that compresses on all cores.
//!
//! Like pigz, it deflates chunks separately and joins them into a single gzip member (RFC 1952),
//! which any reader accepts. The output does not depend on the number of cores.
//!
//! Our reader allows an archive memory in proportion to its size. Masked records can compress too
//! well for that, so the output is padded with empty blocks until its budget is large enough.

use crate::base::zeros::is_all_zero;
use crate::source::BUDGET_PER_INPUT_BYTE;
use flate2::Crc;
use rayon::prelude::*;
use std::io::{self, Write};
use zlib_rs::{Deflate, DeflateFlush};

/// Large enough that it costs little to start each chunk without a dictionary.
const CHUNK_BYTES: usize = 512 * 1024;
/// How many chunks are compressed at once. This bounds the memory.
const CHUNKS_PER_ROUND: usize = 16;
const ROUND_BYTES: usize = CHUNK_BYTES * CHUNKS_PER_ROUND;

/// On a large snapshot, this takes 15% longer than level 2, and the result is a third smaller.
const LEVEL: i32 = 3;
/// A window of 32 KiB, the largest that deflate has.
const WINDOW_BITS: u8 = 15;

/// The magic number, deflate, "has a comment", no time, no extra flags, and an unknown system.
const HEADER: [u8; 10] = [0x1f, 0x8b, 0x08, 0x10, 0, 0, 0, 0, 0, 0xff];
/// An empty deflate block that is marked as the last one.
const LAST_BLOCK: [u8; 2] = [0x03, 0x00];

/// A stored deflate block of no bytes.
const EMPTY_BLOCK: [u8; 5] = [0x00, 0x00, 0x00, 0xff, 0xff];
/// How much of the budget that even the smallest archive gets is relied on.
const FREE_BUDGET: u64 = 24 << 20;

/// Only [`Self::finish`] completes the stream, so one that was abandoned never looks complete.
pub(super) struct GzipWriter<W> {
    out: W,
    /// Input that is not compressed yet, up to [`ROUND_BYTES`].
    pending: Vec<u8>,
    /// The checksum and length of all input that has been compressed.
    crc: Crc,
    written_bytes: u64,
    /// What a reader needs for the output so far, in bytes.
    needed_budget: u64,
}

impl<W: Write> GzipWriter<W> {
    /// Writes the header. `comment` must not contain a zero byte.
    pub(super) fn new(mut out: W, comment: &[u8]) -> io::Result<Self> {
        out.write_all(&HEADER)?;
        out.write_all(comment)?;
        out.write_all(&[0])?;
        Ok(Self { out, pending: Vec::new(), crc: Crc::new(), written_bytes: 0, needed_budget: 0 })
    }

    /// Makes sure that a reader has this many bytes in its budget, beyond those of the content.
    pub(super) fn reserve_budget(&mut self, bytes: u64) {
        self.needed_budget = self.needed_budget.saturating_add(bytes);
    }

    fn pad(&mut self) -> io::Result<()> {
        let min_bytes = self.needed_budget.saturating_sub(FREE_BUDGET) / BUDGET_PER_INPUT_BYTE;
        let missing = min_bytes.saturating_sub(self.written_bytes) as usize;
        self.write_blocks(&EMPTY_BLOCK.repeat(missing.div_ceil(EMPTY_BLOCK.len())))
    }

    fn write_blocks(&mut self, blocks: &[u8]) -> io::Result<()> {
        self.written_bytes += blocks.len() as u64;
        self.out.write_all(blocks)
    }

    /// Writes the remaining input and the trailer.
    pub(super) fn finish(&mut self) -> io::Result<()> {
        self.compress_pending()?;
        self.out.write_all(&LAST_BLOCK)?;
        self.out.write_all(&self.crc.sum().to_le_bytes())?;
        self.out.write_all(&self.crc.amount().to_le_bytes())?;
        self.out.flush()
    }

    fn compress_pending(&mut self) -> io::Result<()> {
        let chunks: io::Result<Vec<_>> =
            self.pending.par_chunks(CHUNK_BYTES).map(deflate).collect();
        self.crc.update(&self.pending);
        // A reader needs no memory for zeros, such as those of a preallocated index.
        let used = self.pending.chunks(CHUNK_BYTES).filter(|it| !is_all_zero(it));
        let used_bytes: usize = used.map(<[u8]>::len).sum();
        self.reserve_budget(used_bytes as u64);
        self.pending.clear();

        for chunk in chunks? {
            self.write_blocks(&chunk)?;
        }
        // From a pipe, the budget grows only with what has been read so far.
        self.pad()
    }
}

impl<W: Write> Write for GzipWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.pending.len() == ROUND_BYTES {
            self.compress_pending()?;
        }

        let length = bytes.len().min(ROUND_BYTES - self.pending.len());
        self.pending.extend_from_slice(&bytes[..length]);
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.compress_pending()?;
        self.out.flush()
    }
}

/// Deflate blocks that end at a byte boundary, so that those of the next chunk can follow.
fn deflate(chunk: &[u8]) -> io::Result<Vec<u8>> {
    // Input that does not compress grows by an eighth at most.
    let mut blocks = vec![0; chunk.len() + chunk.len() / 8 + 64];
    let mut compressor = Deflate::new(LEVEL, false, WINDOW_BITS);
    let status = compressor.compress(chunk, &mut blocks, DeflateFlush::SyncFlush);
    status.map_err(|error| io::Error::other(error.as_str()))?;

    let length = compressor.total_out() as usize;
    if length == blocks.len() {
        return Err(io::Error::other("the compressor needs more space than its format allows"));
    }
    blocks.truncate(length);
    Ok(blocks)
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::read::GzDecoder;
    use std::io::Read as _;

    /// Bytes that do not compress, from the multiplier of Knuth's MMIX.
    fn noise(length: usize) -> Vec<u8> {
        let mut state = 1_u64;
        let mut bytes = Vec::with_capacity(length + 8);
        while bytes.len() < length {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            bytes.extend_from_slice(&state.to_be_bytes());
        }
        bytes.truncate(length);
        bytes
    }

    #[test]
    fn a_reader_of_one_member_gets_all_input() {
        let inputs = [
            Vec::new(),
            noise(1),
            noise(CHUNK_BYTES),
            noise(CHUNK_BYTES + 1),
            vec![7; ROUND_BYTES],
            [vec![7; ROUND_BYTES], noise(100)].concat(),
        ];
        for input in inputs {
            let mut packed = Vec::new();
            let mut writer = GzipWriter::new(&mut packed, b"a comment").unwrap();
            writer.write_all(&input).unwrap();
            writer.finish().unwrap();

            let mut reader = GzDecoder::new(packed.as_slice());
            let mut unpacked = Vec::new();
            reader.read_to_end(&mut unpacked).unwrap();
            assert!(unpacked == input, "{} bytes", input.len());
            assert_eq!(reader.header().unwrap().comment(), Some(&b"a comment"[..]));
        }
    }

    #[test]
    fn an_abandoned_stream_is_truncated() {
        let mut packed = Vec::new();
        let mut writer = GzipWriter::new(&mut packed, b"").unwrap();
        writer.write_all(b"some input").unwrap();
        writer.flush().unwrap();
        drop(writer);

        let error = GzDecoder::new(packed.as_slice()).read_to_end(&mut Vec::new()).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
    }
}
