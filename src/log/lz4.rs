//! LZ4 frames as Kafka reads them: independent blocks, one frame a batch.
//!
//! `lz4_flex` has a reader of frames too, which for each one fills a buffer of the size that the frame
//! announces: a file of small batches that announce 4 MiB each would take half a minute.

use crate::bytes::Cursor;
use std::io::{self, Read};
use twox_hash::XxHash32;

const MAGIC: u32 = 0x184d_2204;
/// Of the first byte of the descriptor: the version of the format, which must be 1.
const VERSION: u8 = 0b1100_0000;
const VERSION_1: u8 = 0b0100_0000;
const INDEPENDENT: u8 = 0b0010_0000;
const BLOCK_CHECKSUM: u8 = 0b0001_0000;
const CONTENT_SIZE: u8 = 0b0000_1000;
/// The bits that no version has given a meaning yet, and the dictionary, which Kafka does not know either.
const RESERVED: u8 = 0b0000_0011;
/// Of the length of a block: its bytes are uncompressed.
const STORED: u32 = 1 << 31;
/// More than this no byte of a block can represent: it says how much longer a match is.
const MOST_OF_A_BYTE: usize = 255;

/// Reads the one frame that the records of a batch are.
// Kafka: Lz4BlockInputStream. What is behind the end of the frame, its own checksum included, is not read.
#[derive(Debug)]
pub(super) struct Frame<'a> {
    left: Cursor<'a>,
    has_checksums: bool,
    /// The most bytes that a block may give.
    most: usize,
    block: Vec<u8>,
    /// So many bytes of the block are given out.
    given: usize,
    has_ended: bool,
}

impl<'a> Frame<'a> {
    /// Reads the beginning of a frame.
    ///
    /// # Errors
    /// When it is none, or one that Kafka refuses.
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

    /// Reads the next block into the place of the one before.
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
        // What is announced need not be true: no more is filled than the block can give.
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

/// Kafka's own numbers have their highest byte first, those of the frame their lowest.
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

    /// Some that repeat themselves, some that do not, and more than one block of 64 KiB.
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
