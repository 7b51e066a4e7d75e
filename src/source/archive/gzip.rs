//! Streaming gzip decompression.

use super::tar::{Plain, Stream};
use flate2::bufread::GzDecoder;
use std::io::{self, BufRead, Read};

/// A stream of one or more gzip members, read to the end so that all checksums are verified.
pub(super) struct Gzip<R> {
    /// None at the end.
    decoder: Option<GzDecoder<Plain<R>>>,
    position: u64,
}

impl<R: BufRead> Gzip<R> {
    pub(super) fn new(from: R) -> Self {
        Self { decoder: Some(GzDecoder::new(Plain::new(from))), position: 0 }
    }
}

impl<R: BufRead> Read for Gzip<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while let Some(decoder) = &mut self.decoder {
            let read = decoder.read(out).map_err(in_words)?;
            self.position = decoder.get_ref().position();
            if read > 0 || out.is_empty() {
                return Ok(read);
            }
            let mut rest = self.decoder.take().map(GzDecoder::into_inner);
            // Tapes are padded with zeros, and a pipe's writer might never close it.
            let next = rest.as_mut().and_then(|rest| rest.fill_buf().ok()?.first().copied());
            self.decoder = rest.filter(|_| next.is_some_and(|byte| byte != 0)).map(GzDecoder::new);
        }
        Ok(0)
    }
}

fn in_words(error: io::Error) -> io::Error {
    let words = match error.kind() {
        io::ErrorKind::UnexpectedEof => "the gzip is truncated".to_owned(),
        io::ErrorKind::TimedOut => return error,
        _ => format!("the gzip is damaged: {error}"),
    };
    io::Error::new(error.kind(), words)
}

impl<R: BufRead> Stream for Gzip<R> {
    fn skip(&mut self, bytes: u64) -> io::Result<u64> {
        io::copy(&mut self.by_ref().take(bytes), &mut io::sink())
    }

    fn position(&self) -> u64 {
        self.position
    }

    fn finish(&mut self, _: u64) -> io::Result<()> {
        /// An upper bound on trailing padding.
        const FILLING: u64 = 1 << 20;
        self.skip(FILLING).map(drop)
    }
}
