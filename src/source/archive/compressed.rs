//! Streaming gzip and zstd decompression.

use super::tar::{CountingReader, TarInput, count_bytes, is_header};
use crate::source::fill;
use flate2::bufread::GzDecoder;
use std::io::{self, BufRead, Read};
use zstd::stream::read::Decoder as ZstdDecoder;

/// Real data does not compress this well for long. Only runs of equal bytes do, such as the
/// preallocated indexes of a running broker.
const MAX_PLAUSIBLE_RATIO: u64 = 500;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Compression {
    Gzip,
    Zstd,
}

impl Compression {
    /// Detects the compression by its magic number.
    pub(super) fn detect(bytes: &[u8]) -> Option<Self> {
        match bytes {
            [0x1f, 0x8b, 0x08, ..] => Some(Self::Gzip),
            [0x28, 0xb5, 0x2f, 0xfd, ..] => Some(Self::Zstd),
            _ => None,
        }
    }

    fn describe_error(self, error: io::Error) -> io::Error {
        let name = if self == Self::Gzip { "gzip stream" } else { "zstd stream" };
        let message = match error.kind() {
            io::ErrorKind::UnexpectedEof => format!("the {name} is truncated"),
            io::ErrorKind::TimedOut => return error,
            _ => format!("the {name} is damaged: {error}"),
        };
        io::Error::new(error.kind(), message)
    }
}

/// A stream of one or more gzip members or zstd frames, read to the end so that all checksums are
/// verified.
pub(super) struct Decompressor<R: BufRead> {
    compression: Compression,
    /// The input between two frames.
    input_between_frames: Option<CountingReader<R>>,
    frame: Option<FrameDecoder<CountingReader<R>>>,
    pub(super) compressed_position: u64,
    unpacked_bytes: u64,
    max_unpacked_bytes: u64,
}

enum FrameDecoder<R> {
    Gzip(Box<GzDecoder<R>>),
    Zstd(ZstdDecoder<'static, R>),
}

impl<R: BufRead> Decompressor<R> {
    pub(super) fn new(compression: Compression, input: R, max_unpacked_bytes: u64) -> Self {
        let input_between_frames = Some(count_bytes(input));
        Self {
            compression,
            input_between_frames,
            frame: None,
            compressed_position: 0,
            unpacked_bytes: 0,
            max_unpacked_bytes,
        }
    }

    /// Whether the output is both too large and out of proportion to the input. Every read fails
    /// from then on.
    pub(super) fn is_over_limit(&self) -> bool {
        let plausible_bytes = self.compressed_position.saturating_mul(MAX_PLAUSIBLE_RATIO);
        self.unpacked_bytes > self.max_unpacked_bytes.max(plausible_bytes)
    }
}

impl<R: BufRead> Read for Decompressor<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.is_over_limit() {
            return Err(io::ErrorKind::FileTooLarge.into());
        }

        loop {
            if let Some(input) = self.input_between_frames.take() {
                self.frame = Some(match self.compression {
                    Compression::Gzip => FrameDecoder::Gzip(Box::new(GzDecoder::new(input))),
                    // The library refuses windows above 128 MiB, which bounds the memory.
                    Compression::Zstd => {
                        FrameDecoder::Zstd(ZstdDecoder::with_buffer(input)?.single_frame())
                    }
                });
            }
            let (read, input) = match &mut self.frame {
                Some(FrameDecoder::Gzip(decoder)) => (decoder.read(out), decoder.get_ref()),
                Some(FrameDecoder::Zstd(decoder)) => (decoder.read(out), decoder.get_ref()),
                None => return Ok(0),
            };
            let read = read.map_err(|error| self.compression.describe_error(error))?;
            self.compressed_position = input.archive_position();
            self.unpacked_bytes = self.unpacked_bytes.saturating_add(read as u64);
            if read > 0 || out.is_empty() {
                return Ok(read);
            }
            let mut rest = self.frame.take().map(|frame| match frame {
                FrameDecoder::Gzip(decoder) => decoder.into_inner(),
                FrameDecoder::Zstd(decoder) => decoder.finish(),
            });
            // Tapes are padded with zeros, and a pipe's writer might never close it.
            let next = rest.as_mut().and_then(|rest| rest.fill_buf().ok()?.first().copied());
            if next.is_some_and(|byte| byte != 0) {
                self.input_between_frames = rest;
            }
        }
    }
}

impl<R: BufRead> TarInput for &mut Decompressor<R> {
    fn skip(&mut self, bytes: u64) -> io::Result<u64> {
        io::copy(&mut self.by_ref().take(bytes), &mut io::sink())
    }

    fn archive_position(&self) -> u64 {
        self.compressed_position
    }

    fn finish(&mut self, _: u64) -> io::Result<()> {
        /// An upper bound on trailing padding.
        const MAX_PADDING: u64 = 1 << 20;
        let mut rest = self.take(MAX_PADDING);
        let mut block = [0; _];
        while fill(&mut rest, &mut block)? == block.len() {
            if is_header(&block) {
                return Err(io::Error::other(
                    "a second archive is appended to it; pass each one as a separate file",
                ));
            }
        }
        Ok(())
    }
}
