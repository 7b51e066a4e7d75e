//! LZ4 frames as Kafka reads them: independent blocks, one frame per batch.
//!
//! The frame reader of `lz4_flex` fills a buffer of the declared block size for every frame, so a
//! file of small batches that each declare 4 MiB would take half a minute.

use crate::base::bytes::Cursor;
use std::io::{self, Read};
use twox_hash::XxHash32;

const MAGIC: u32 = 0x184d_2204;
/// Mask for the format version in the descriptor's first byte. The version must be 1.
const VERSION_MASK: u8 = 0b1100_0000;
const VERSION_1: u8 = 0b0100_0000;
const INDEPENDENT_BLOCKS: u8 = 0b0010_0000;
const BLOCK_CHECKSUM: u8 = 0b0001_0000;
const CONTENT_SIZE: u8 = 0b0000_1000;
/// The reserved bit and the dictionary flag, which Kafka does not support either.
const UNSUPPORTED_FLAGS: u8 = 0b0000_0011;
/// Set in a block's length if the block is uncompressed.
const UNCOMPRESSED_BLOCK: u32 = 1 << 31;
/// Maximum output per input byte, reached by a byte that extends a match length.
const MAX_EXPANSION_RATIO: usize = 255;

/// Reads the single frame that contains a batch's records.
// Kafka: Lz4BlockInputStream. Nothing after the end mark is read, not even the content checksum.
#[derive(Debug)]
pub(crate) struct Lz4FrameReader<'a> {
    input: Cursor<'a>,
    has_checksums: bool,
    /// Maximum decompressed block size.
    max_block_size: usize,
    block: Vec<u8>,
    /// Bytes of `block` already returned.
    block_position: usize,
    has_ended: bool,
}

impl<'a> Lz4FrameReader<'a> {
    /// Parses the frame header.
    ///
    /// # Errors
    /// When it is invalid, or Kafka would reject it.
    pub(crate) fn new(bytes: &'a [u8]) -> io::Result<Self> {
        let mut cursor = Cursor::new(bytes);
        if read_u32_le(&mut cursor)? != MAGIC {
            return Err(invalid_data("no LZ4 frame"));
        }
        let start = cursor.position();
        let flags = cursor.u8().map_err(invalid_data)?;
        let size = cursor.u8().map_err(invalid_data)?;
        if flags & VERSION_MASK != VERSION_1 || flags & UNSUPPORTED_FLAGS != 0 {
            return Err(invalid_data(format!("an LZ4 frame with the flags {flags:#04x}")));
        }
        if flags & INDEPENDENT_BLOCKS == 0 {
            return Err(invalid_data("dependent LZ4 blocks, which Kafka does not support"));
        }
        let max_block_size = match size {
            0x40 => 64 << 10,
            0x50 => 256 << 10,
            0x60 => 1 << 20,
            0x70 => 4 << 20,
            _ => return Err(invalid_data(format!("LZ4 blocks of the size {size:#04x}"))),
        };
        if flags & CONTENT_SIZE != 0 {
            cursor.take(8).map_err(invalid_data)?;
        }
        let checksum = XxHash32::oneshot(0, cursor.bytes_since(start)).to_le_bytes();
        if checksum.get(1) != Some(&cursor.u8().map_err(invalid_data)?) {
            return Err(invalid_data("wrong checksum in the LZ4 frame header"));
        }
        Ok(Self {
            input: cursor,
            has_checksums: flags & BLOCK_CHECKSUM != 0,
            max_block_size,
            block: Vec::new(),
            block_position: 0,
            has_ended: false,
        })
    }

    /// Replaces the current block with the next one.
    fn next_block(&mut self) -> io::Result<()> {
        let length = read_u32_le(&mut self.input)?;
        let is_stored = length & UNCOMPRESSED_BLOCK != 0;
        let length = (length & !UNCOMPRESSED_BLOCK) as usize;
        self.block_position = 0;
        if length == 0 {
            self.block.clear();
            self.has_ended = true;
            return Ok(());
        }
        if length > self.max_block_size {
            let max_block_size = self.max_block_size;
            return Err(invalid_data(format!(
                "an LZ4 block of {length} bytes exceeds the limit of {max_block_size}"
            )));
        }
        let bytes = self.input.take(length).map_err(invalid_data)?;
        if self.has_checksums && read_u32_le(&mut self.input)? != XxHash32::oneshot(0, bytes) {
            return Err(invalid_data("wrong checksum in an LZ4 block"));
        }
        if is_stored {
            self.block.clear();
            self.block.extend_from_slice(bytes);
            return Ok(());
        }
        // The declared size is untrusted, so allocate no more than the block can expand to.
        let capacity = self.max_block_size.min(length.saturating_mul(MAX_EXPANSION_RATIO));
        self.block.resize(capacity, 0);
        let decompressed =
            lz4_flex::block::decompress_into(bytes, &mut self.block).map_err(invalid_data)?;
        self.block.truncate(decompressed);
        Ok(())
    }
}

impl Read for Lz4FrameReader<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        loop {
            let ready = self.block.get(self.block_position..).unwrap_or_default();
            if !ready.is_empty() || self.has_ended || out.is_empty() {
                let read = { ready }.read(out)?;
                self.block_position = self.block_position.saturating_add(read);
                return Ok(read);
            }
            self.next_block()?;
        }
    }
}

/// LZ4 frames are little-endian, unlike Kafka's own formats.
fn read_u32_le(cursor: &mut Cursor<'_>) -> io::Result<u32> {
    cursor.u32().map(u32::swap_bytes).map_err(invalid_data)
}

fn invalid_data(reason: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.to_string())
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
        Lz4FrameReader::new(bytes)?.read_to_end(&mut out)?;
        Ok(out)
    }

    /// A mix of compressible and incompressible bytes, longer than one 64 KiB block.
    fn plain() -> Vec<u8> {
        let mixed = (0..40_000u32).flat_map(|n| n.wrapping_mul(2_654_435_761).to_be_bytes());
        vec![7; 90_000].into_iter().chain(mixed).collect()
    }

    #[test]
    fn frames_that_kafka_reads_round_trip() {
        let plain = plain();
        for size in [BlockSize::Max64KB, BlockSize::Max256KB, BlockSize::Max4MB] {
            for checksums in [false, true] {
                let info = FrameInfo::new()
                    .block_size(size)
                    .block_checksums(checksums)
                    .content_checksum(checksums)
                    .content_size(checksums.then_some(plain.len() as u64));
                let framed = frame(info, &plain);
                assert!(read(&framed).unwrap() == plain, "{size:?} {checksums}");
                assert!(read(&framed[..framed.len() - 9]).is_err(), "{size:?} {checksums}");
            }
        }
        assert_eq!(read(&frame(FrameInfo::new(), b"")).unwrap(), b"");
    }

    #[test]
    fn frames_that_kafka_rejects_are_rejected() {
        // With its size, the header has 15 bytes.
        let info = FrameInfo::new().block_checksums(true).content_size(Some(8));
        let checksummed = frame(info, b"metadata");
        let linked = frame(FrameInfo::new().block_mode(BlockMode::Linked), &plain());
        let changed = |position: usize, to: u8| {
            let mut bytes = checksummed.clone();
            bytes[position] = to;
            bytes
        };
        for (bytes, reason) in [
            (linked, "dependent"),
            (changed(0, 0), "no LZ4 frame"),
            (changed(4, 0xb0), "flags 0xb0"),
            (changed(5, 0x30), "size 0x30"),
            (changed(14, !checksummed[14]), "frame header"),
            (changed(21, b'?'), "checksum in an LZ4 block"),
        ] {
            let message = read(&bytes).unwrap_err().to_string();
            assert!(message.contains(reason), "{reason}: {message}");
        }
    }

    #[test]
    fn declared_block_size_is_not_preallocated() {
        let small = frame(FrameInfo::new().block_size(BlockSize::Max4MB), &[7; 500]);
        let mut frame = Lz4FrameReader::new(&small).unwrap();
        frame.next_block().unwrap();
        assert_eq!(frame.block.len(), 500);
        assert!(frame.block.capacity() < 10_000, "{}", frame.block.capacity());
    }
}
