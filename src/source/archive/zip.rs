//! Reads zip members from the central directory or, if that is missing, from the local headers.

use super::tar::Fault;
use crate::bytes::Cursor;
use flate2::bufread::{DeflateDecoder, DeflateEncoder};
use flate2::{Compression, Crc};
use rawzip::{CompressionMethod, ErrorKind, ZipArchive};
use std::io::Read as _;
use std::ops::Range;

#[derive(Debug)]
pub(super) struct Entry {
    /// Its path as stored in the zip.
    pub(super) name: String,
    /// The file size in bytes.
    pub(super) size: u64,
    /// Its stored data, or why it is unreadable.
    pub(super) data: Result<Packed, String>,
}

/// The location and compression of a member's data.
#[derive(Clone, Debug)]
pub(super) struct Packed {
    pub(super) range: Range<usize>,
    deflated: bool,
    /// The expected CRC, if known.
    crc: Option<u32>,
}

/// Calls `each` for every member until it returns false, and `tell` for every fault.
pub(super) fn entries(bytes: &[u8], tell: &mut dyn FnMut(Fault), each: &mut dyn FnMut(Entry) -> bool) {
    match ZipArchive::from_slice(bytes) {
        Ok(zip) => listed(&zip, tell, each),
        Err(error) => {
            let what = match error.kind() {
                ErrorKind::MissingEndOfCentralDirectory => {
                    "it is truncated: its central directory is missing".to_owned()
                }
                _ => format!("its directory cannot be parsed ({error})"),
            };
            let position = error.eocd_offset().unwrap_or(bytes.len() as u64);
            tell(Fault { position, what });
            in_turn(bytes, tell, each);
        }
    }
}

fn listed(zip: &rawzip::ZipSliceArchive<&[u8]>, tell: &mut dyn FnMut(Fault), each: &mut dyn FnMut(Entry) -> bool) {
    let mut entries = zip.entries();
    let mut seen = 0u64;
    loop {
        let header = match entries.next_entry() {
            Ok(Some(header)) => header,
            Ok(None) => break,
            Err(error) => {
                let what = format!("its directory cannot be parsed after {seen} members ({error})");
                let position = zip.directory_offset();
                return tell(Fault { position, what });
            }
        };
        seen = seen.saturating_add(1);
        if header.is_dir() {
            continue;
        }
        let method = header.compression_method();
        let data = if header.flags().is_encrypted() {
            Err("it is encrypted".to_owned())
        } else if header.mode().is_symlink() {
            Err("it is a link, and those in a zip are not followed".to_owned())
        } else if method != CompressionMethod::STORE && method != CompressionMethod::DEFLATE {
            let name = method.name().unwrap_or("unknown");
            let number = method.as_u16();
            Err(format!("it is compressed by method {number} ({name}); stored and deflated members are read"))
        } else {
            match zip.get_entry(header.wayfinder()) {
                Ok(entry) => packed(entry.compressed_data_range(), method, Some(header.crc32())),
                Err(error) => Err(format!("its local header cannot be parsed ({error})")),
            }
        };
        let entry = Entry { name: text(header.file_path().as_bytes()), size: header.uncompressed_size_hint(), data };
        if !each(entry) {
            return;
        }
    }
    if seen != zip.entries_hint() {
        let announced = zip.entries_hint();
        tell(Fault {
            position: zip.eocd_offset(),
            what: format!("{announced} members are declared, but its directory lists {seen}"),
        });
    }
}

fn packed((start, end): (u64, u64), method: CompressionMethod, crc: Option<u32>) -> Result<Packed, String> {
    let place = |n: u64| usize::try_from(n).map_err(|e| e.to_string());
    Ok(Packed { range: place(start)?..place(end)?, deflated: method == CompressionMethod::DEFLATE, crc })
}

/// Walks consecutive local headers.
fn in_turn(bytes: &[u8], tell: &mut dyn FnMut(Fault), each: &mut dyn FnMut(Entry) -> bool) {
    /// The total to decompress when measuring members of unknown size: 256 MiB.
    const LOOKED_AT: u64 = 256 << 20;
    let (mut at, mut left) = (0, LOOKED_AT);
    while let Some((entry, next)) = local(bytes, at, &mut left) {
        let cut = entry.data.as_ref().is_ok_and(|packed| packed.crc.is_none());
        if cut {
            let what = format!("the member {} is truncated", entry.name);
            tell(Fault { position: at as u64, what });
        }
        if !entry.name.ends_with('/') && !each(entry) {
            return;
        }
        let Some(next) = next.filter(|_| !cut) else {
            return;
        };
        at = next;
    }
}

/// Parses a member from its local header, and returns the next header's position if known. `left` is the remaining
/// decompression budget for finding it.
fn local(bytes: &[u8], at: usize, left: &mut u64) -> Option<(Entry, Option<usize>)> {
    /// The name and extra fields come after these bytes.
    const HEADER: usize = 30;
    const ENCRYPTED: u16 = 1;
    /// The sizes and CRC are in a data descriptor after the content.
    const TRAILED: u16 = 8;
    let mut c = Cursor::at(bytes, at);
    if c.take(4) != Ok(b"PK\x03\x04") {
        return None;
    }
    let mut small = || c.take(2).ok().and_then(|b| b.try_into().ok()).map(u16::from_le_bytes);
    let (_, flags, method, _, _) = (small()?, small()?, small()?, small()?, small()?);
    let mut large = || c.take(4).ok().and_then(|b| b.try_into().ok()).map(u32::from_le_bytes);
    let (crc, stored, size) = (large()?, large()?, large()?);
    let mut small = || c.take(2).ok().and_then(|b| b.try_into().ok()).map(u16::from_le_bytes);
    let (named, extra) = (small()?, small()?);
    let name = text(c.take(usize::from(named)).ok()?);
    let start = at.checked_add(HEADER)?.checked_add(usize::from(named))?.checked_add(usize::from(extra))?;
    let rest = bytes.get(start..).unwrap_or_default();
    let method = CompressionMethod::new(method);
    let refused = |why: &str| {
        let entry = Entry { name: name.clone(), size: 0, data: Err(why.to_owned()) };
        Some((entry, None))
    };
    let trailed = flags & TRAILED != 0;
    if flags & ENCRYPTED != 0 {
        return refused("it is encrypted");
    }
    if method == CompressionMethod::STORE && trailed {
        return refused("its end is unknown without the zip's central directory");
    }
    if method != CompressionMethod::STORE && method != CompressionMethod::DEFLATE {
        return refused("its compression method is not supported");
    }
    if stored == u32::MAX || size == u32::MAX {
        return refused("its size is unknown without the zip's central directory");
    }
    let mut crc = Some(crc);
    let mut size = u64::from(size);
    let (length, next) = if trailed {
        let (used, expanded, whole) = deflated(rest, left);
        size = expanded;
        let (sum, trailer) = trailer(rest.get(used..).unwrap_or_default());
        crc = whole.then_some(sum);
        (used, used.checked_add(trailer))
    } else {
        let stored = usize::try_from(stored).ok()?;
        if stored > rest.len() {
            crc = None;
        }
        (stored.min(rest.len()), Some(stored))
    };
    let next = next.and_then(|next| start.checked_add(next));
    let range = (start as u64, start.saturating_add(length) as u64);
    let data = packed(range, method, crc);
    Some((Entry { name, size, data }, next))
}

/// Measures a deflate stream: compressed size, decompressed size, and whether it is complete.
fn deflated(bytes: &[u8], left: &mut u64) -> (usize, u64, bool) {
    let mut decoder = DeflateDecoder::new(bytes);
    let mut out = [0; 16 << 10];
    let mut size = 0u64;
    let whole = loop {
        match decoder.read(&mut out) {
            Ok(0) => break true,
            Ok(n) => size = size.saturating_add(n as u64),
            Err(_) => break false,
        }
        if size > *left {
            break false;
        }
    };
    *left = left.saturating_sub(size);
    let used = usize::try_from(decoder.total_in()).unwrap_or(bytes.len());
    (used.min(bytes.len()), size, whole)
}

/// Returns the CRC and length of a data descriptor.
fn trailer(bytes: &[u8]) -> (u32, usize) {
    let marked = bytes.starts_with(b"PK\x07\x08");
    let sum = bytes.get(if marked { 4..8 } else { 0..4 });
    let sum = sum.and_then(|b| b.try_into().ok()).map_or(0, u32::from_le_bytes);
    let size = if marked { 16 } else { 12 };
    // Assume 64-bit sizes if the next header does not line up otherwise.
    let fits = |size: usize| bytes.get(size..).is_none_or(|rest| rest.starts_with(b"PK"));
    let size = if fits(size) { size } else { size.saturating_add(8) };
    (sum, size)
}

impl Packed {
    /// Deflates bytes into a buffer of their own.
    pub(super) fn of(plain: &[u8]) -> (Vec<u8>, Self) {
        let mut crc = Crc::new();
        crc.update(plain);
        let mut packed = Vec::new();
        // Reading from memory cannot fail.
        let _ = DeflateEncoder::new(plain, Compression::fast()).read_to_end(&mut packed);
        let range = 0..packed.len();
        (packed, Self { range, deflated: true, crc: Some(crc.sum()) })
    }

    /// Whether the member is stored uncompressed.
    pub(super) fn is_stored(&self) -> bool {
        !self.deflated
    }

    /// Decompresses at most `limit` bytes, and describes any damage.
    pub(super) fn expand(&self, bytes: &[u8], size: u64, limit: u64) -> (Vec<u8>, Option<String>) {
        let mut out = Vec::new();
        let stored = bytes.get(self.range.clone()).unwrap_or_default();
        let most = size.min(limit);
        let reserve = usize::try_from(most).unwrap_or(usize::MAX);
        // Deflate expands at most about a thousandfold, so do not preallocate for a larger declared size.
        if reserve <= stored.len().saturating_mul(1100) && out.try_reserve_exact(reserve).is_err() {
            return (out, Some("it does not fit into memory".to_owned()));
        }
        let mut decoder = DeflateDecoder::new(stored);
        let read = decoder.by_ref().take(most).read_to_end(&mut out);
        let got = out.len() as u64;
        let fault = match read {
            Err(error) => Some(format!("it cannot be decompressed ({error})")),
            // Only the beginning was wanted.
            Ok(_) if limit < size => None,
            Ok(_) if self.crc.is_none() => Some("the archive ends in the middle of it".to_owned()),
            Ok(_) if got < size => {
                let missing = size.saturating_sub(got);
                Some(format!("it expands to {missing} bytes less than declared"))
            }
            Ok(_) if decoder.read(&mut [0]).is_ok_and(|n| n > 0) => {
                Some("it expands to more bytes than declared".to_owned())
            }
            Ok(_) => self.check(&out),
        };
        (out, fault)
    }

    /// Verifies the CRC and returns a message on failure.
    pub(super) fn check(&self, bytes: &[u8]) -> Option<String> {
        let Some(stored) = self.crc else {
            return Some("the archive ends in the middle of it".to_owned());
        };
        let mut crc = Crc::new();
        crc.update(bytes);
        (crc.sum() != stored).then(|| {
            let computed = crc.sum();
            format!("its CRC in the zip is {stored}, but the computed CRC is {computed}")
        })
    }
}

/// Decodes a member name. Old programs use various code pages, so invalid UTF-8 is replaced. Some Windows programs use
/// backslashes as separators.
fn text(bytes: &[u8]) -> String {
    let name = String::from_utf8_lossy(bytes).into_owned();
    if name.contains('/') { name } else { name.replace('\\', "/") }
}
