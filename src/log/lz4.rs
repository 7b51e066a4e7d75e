//! LZ4 frames as Kafka reads them: independent blocks, one frame per batch.
//!
//! The frame reader of `lz4_flex` fills a buffer of the declared block size for every frame, so a file of small batches
//! that each declare 4 MiB would take half a minute.

use crate::bytes::Cursor;
use std::io::{self, Read};
use twox_hash::XxHash32;

const MAGIC: u32 = 0x184d_2204;
/// Mask for the format version in the descriptor's first byte. The version must be 1.
const VERSION: u8 = 0b1100_0000;
const VERSION_1: u8 = 0b0100_0000;
const INDEPENDENT: u8 = 0b0010_0000;
const BLOCK_CHECKSUM: u8 = 0b0001_0000;
const CONTENT_SIZE: u8 = 0b0000_1000;
/// The reserved bit and the dictionary flag, which Kafka does not support either.
const RESERVED: u8 = 0b0000_0011;
/// Set in a block's length if the block is uncompressed.
const STORED: u32 = 1 << 31;
/// Maximum output per input byte, reached by a byte that extends a match length.
const MOST_OF_A_BYTE: usize = 255;

/// Reads the single frame that contains a batch's records.
// Kafka: Lz4BlockInputStream. Nothing after the end mark is read, not even the content checksum.
#[derive(Debug)]
pub(super) struct Frame<'a> {
    left: Cursor<'a>,
    has_checksums: bool,
    /// Maximum decompressed block size.
    most: usize,
    block: Vec<u8>,
    /// Bytes of `block` already returned.
    given: usize,
    has_ended: bool,
}

impl<'a> Frame<'a> {
    /// Parses the frame header.
    ///
    /// # Errors
    /// When it is invalid, or Kafka would reject it.
    pub(super) fn new(bytes: &'a [u8]) -> io::Result<Self> {
        let mut c = Cursor::new(bytes);
        if little(&mut c)? != MAGIC {
            return Err(refused("no LZ4 frame"));
        }
        let start = c.position();
        let (flags, size) = (byte(&mut c)?, byte(&mut c)?);
        if flags & VERSION != VERSION_1 || flags & RESERVED != 0 {
            return Err(refused(format!("an LZ4 frame with the flags {flags:#04x}")));
        }
        if flags & INDEPENDENT == 0 {
            return Err(refused("dependent LZ4 blocks, which Kafka does not support"));
        }
        let most = match size {
            0x40 => 64 << 10,
            0x50 => 256 << 10,
            0x60 => 1 << 20,
            0x70 => 4 << 20,
            _ => return Err(refused(format!("LZ4 blocks of the size {size:#04x}"))),
        };
        if flags & CONTENT_SIZE != 0 {
            c.take(8).map_err(refused)?;
        }
        let checksum = XxHash32::oneshot(0, c.since(start)).to_le_bytes();
        if checksum.get(1) != Some(&byte(&mut c)?) {
            return Err(refused("wrong checksum in the LZ4 frame header"));
        }
        Ok(Self {
            left: c,
            has_checksums: flags & BLOCK_CHECKSUM != 0,
            most,
            block: Vec::new(),
            given: 0,
            has_ended: false,
        })
    }

    /// Replaces the current block with the next one.
    fn next(&mut self) -> io::Result<()> {
        let length = little(&mut self.left)?;
        let is_stored = length & STORED != 0;
        let length = (length & !STORED) as usize;
        self.given = 0;
        if length == 0 {
            self.block.clear();
            self.has_ended = true;
            return Ok(());
        }
        if length > self.most {
            let most = self.most;
            return Err(refused(format!("an LZ4 block of {length} bytes exceeds the limit of {most}")));
        }
        let bytes = self.left.take(length).map_err(refused)?;
        if self.has_checksums && little(&mut self.left)? != XxHash32::oneshot(0, bytes) {
            return Err(refused("wrong checksum in an LZ4 block"));
        }
        if is_stored {
            self.block.clear();
            self.block.extend_from_slice(bytes);
            return Ok(());
        }
        // The declared size is untrusted, so allocate no more than the block can expand to.
        let room = self.most.min(length.saturating_mul(MOST_OF_A_BYTE));
        self.block.resize(room, 0);
        let given = lz4_flex::block::decompress_into(bytes, &mut self.block).map_err(refused)?;
        self.block.truncate(given);
        Ok(())
    }
}

impl Read for Frame<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        loop {
            let ready = self.block.get(self.given..).unwrap_or_default();
            if !ready.is_empty() || self.has_ended || out.is_empty() {
                let read = { ready }.read(out)?;
                self.given = self.given.saturating_add(read);
                return Ok(read);
            }
            self.next()?;
        }
    }
}

fn byte(c: &mut Cursor<'_>) -> io::Result<u8> {
    c.u8().map_err(refused)
}

/// LZ4 frames are little-endian, unlike Kafka's own formats.
fn little(c: &mut Cursor<'_>) -> io::Result<u32> {
    c.u32().map(u32::swap_bytes).map_err(refused)
}

fn refused(why: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use lz4_flex::frame::{BlockMode, BlockSize, FrameEncoder, FrameInfo};
    use std::io::Write as _;

    fn frame(info: FrameInfo, bytes: &[u8]) -> Vec<u8> {
        let mut encoder = FrameEncoder::with_frame_info(info, Vec::new());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap()
    }

    fn read(bytes: &[u8]) -> io::Result<Vec<u8>> {
        let mut out = Vec::new();
        Frame::new(bytes)?.read_to_end(&mut out)?;
        Ok(out)
    }

    /// A mix of compressible and incompressible bytes, longer than one 64 KiB block.
    fn plain() -> Vec<u8> {
        let mixed = (0..40_000u32).flat_map(|n| n.wrapping_mul(2_654_435_761).to_be_bytes());
        vec![7; 90_000].into_iter().chain(mixed).collect()
    }

    #[test]
    fn frames_of_every_kind_that_kafka_reads_give_their_bytes() {
        let plain = plain();
        for size in [BlockSize::Max64KB, BlockSize::Max256KB, BlockSize::Max4MB] {
            for sums in [false, true] {
                let info = FrameInfo::new()
                    .block_size(size)
                    .block_checksums(sums)
                    .content_checksum(sums)
                    .content_size(sums.then_some(plain.len() as u64));
                let framed = frame(info, &plain);
                assert!(read(&framed).unwrap() == plain, "{size:?} {sums}");
                assert!(read(&framed[..framed.len() - 9]).is_err(), "{size:?} {sums}");
            }
        }
        assert_eq!(read(&frame(FrameInfo::new(), b"")).unwrap(), b"");
    }

    #[test]
    fn what_kafka_refuses_is_refused_for_its_reason() {
        let summed = frame(FrameInfo::new().block_checksums(true), b"metadata");
        let linked = frame(FrameInfo::new().block_mode(BlockMode::Linked), &plain());
        let changed = |at: usize, to: u8| {
            let mut bytes = summed.clone();
            bytes[at] = to;
            bytes
        };
        for (bytes, why) in [
            (linked, "dependent"),
            (changed(0, 0), "no LZ4 frame"),
            (changed(4, 0xb0), "flags 0xb0"),
            (changed(5, 0x30), "size 0x30"),
            (changed(6, !summed[6]), "frame header"),
            (changed(13, b'?'), "checksum in an LZ4 block"),
        ] {
            let said = read(&bytes).unwrap_err().to_string();
            assert!(said.contains(why), "{why}: {said}");
        }
    }

    #[test]
    fn a_frame_takes_what_its_blocks_can_give_and_not_what_it_announces() {
        let small = frame(FrameInfo::new().block_size(BlockSize::Max4MB), &[7; 500]);
        let mut frame = Frame::new(&small).unwrap();
        frame.next().unwrap();
        assert_eq!(frame.block.len(), 500);
        assert!(frame.block.capacity() < 10_000, "{}", frame.block.capacity());
    }
}
