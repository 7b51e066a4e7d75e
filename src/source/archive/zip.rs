//! Reads zip members from the central directory.

use super::ArchiveDamage;
use super::tar::CHUNK_SIZE;
use crate::source::fill;
use flate2::bufread::{DeflateDecoder, DeflateEncoder};
use flate2::{Compression, Crc};
use rawzip::{CompressionMethod, ErrorKind, ZipArchive};
use std::io::Read as _;
use std::ops::Range;

#[derive(Debug)]
pub(super) struct ZipEntry {
    /// Its path as stored in the zip. That of a directory ends in a slash.
    pub(super) name: String,
    /// The file size in bytes.
    pub(super) uncompressed_size: u64,
    pub(super) is_link: bool,
    /// Its stored data, or why it is unreadable.
    pub(super) data: Result<DataLocation, String>,
}

/// The location and compression of a member's data.
#[derive(Clone, Debug)]
pub(super) struct DataLocation {
    pub(super) range: Range<usize>,
    pub(super) is_deflated: bool,
    expected_crc: u32,
}

/// Calls `consume` for every member until it returns false. Fails at damage to the directory.
pub(super) fn for_each_entry(
    bytes: &[u8],
    consume: &mut dyn FnMut(ZipEntry) -> bool,
) -> Result<(), ArchiveDamage> {
    let zip = ZipArchive::from_slice(bytes).map_err(|error| {
        let message = match error.kind() {
            ErrorKind::MissingEndOfCentralDirectory => {
                "it is truncated: its central directory is missing".to_owned()
            }
            _ => format!("its directory cannot be parsed ({error})"),
        };
        ArchiveDamage { position: error.eocd_offset().unwrap_or(bytes.len() as u64), message }
    })?;
    let mut entries = zip.entries();
    let mut seen = 0u64;
    while let Some(header) = entries.next_entry().map_err(|error| ArchiveDamage {
        position: zip.directory_offset(),
        message: format!("its directory cannot be parsed after {seen} members ({error})"),
    })? {
        seen = seen.saturating_add(1);
        let method = header.compression_method();
        let data = if header.flags().is_encrypted() {
            Err("it is encrypted".to_owned())
        } else if header.mode().is_symlink() {
            Err("it is a symlink, and symlinks in a zip are not followed".to_owned())
        } else if method != CompressionMethod::STORE && method != CompressionMethod::DEFLATE {
            let name = method.name().unwrap_or("unknown");
            let number = method.as_u16();
            Err(format!(
                "it uses compression method {number} ({name}); only stored and deflated members \
                 are supported"
            ))
        } else {
            match zip.get_entry(header.wayfinder()) {
                Ok(entry) => {
                    let (start, end) = entry.compressed_data_range();
                    let is_deflated = method == CompressionMethod::DEFLATE;
                    Ok(DataLocation {
                        range: start as usize..end as usize,
                        is_deflated,
                        expected_crc: header.crc32(),
                    })
                }
                Err(error) => Err(format!("its local header cannot be parsed ({error})")),
            }
        };
        let entry = ZipEntry {
            name: decode_name(header.file_path().as_bytes()),
            uncompressed_size: header.uncompressed_size_hint(),
            is_link: header.mode().is_symlink(),
            data,
        };
        if !consume(entry) {
            return Ok(());
        }
    }
    let declared = zip.entries_hint();
    if seen != declared {
        let message = format!("{declared} members are declared, but its directory lists {seen}");
        return Err(ArchiveDamage { position: zip.eocd_offset(), message });
    }
    Ok(())
}

impl DataLocation {
    /// Deflates bytes into a buffer of their own.
    pub(super) fn deflate(plain: &[u8]) -> (Vec<u8>, Self) {
        let mut crc = Crc::new();
        crc.update(plain);
        let mut packed = Vec::new();
        // Reading from memory cannot fail.
        let _ = DeflateEncoder::new(plain, Compression::fast()).read_to_end(&mut packed);
        let range = 0..packed.len();
        (packed, Self { range, is_deflated: true, expected_crc: crc.sum() })
    }

    /// At most `limit` bytes from the start of the member.
    pub(super) fn head(&self, bytes: &[u8], limit: usize) -> Vec<u8> {
        if self.is_deflated {
            return self.decompress(bytes, u64::MAX, limit as u64).0;
        }
        let stored = bytes.get(self.range.clone()).unwrap_or_default();
        stored.get(..limit).unwrap_or(stored).to_vec()
    }

    /// Decompresses at most `limit` bytes, and describes any damage.
    pub(super) fn decompress(
        &self,
        bytes: &[u8],
        declared_size: u64,
        limit: u64,
    ) -> (Vec<u8>, Option<String>) {
        let mut out = Vec::new();
        let stored = bytes.get(self.range.clone()).unwrap_or_default();
        let max_size = declared_size.min(limit);
        let reserve = usize::try_from(max_size).unwrap_or(usize::MAX);
        // Deflate expands at most about a thousandfold, so do not preallocate for a larger declared
        // size.
        if reserve <= stored.len().saturating_mul(1100) && out.try_reserve_exact(reserve).is_err() {
            return (out, Some("it does not fit in memory".to_owned()));
        }
        let mut decoder = DeflateDecoder::new(stored);
        let read = decoder.by_ref().take(max_size).read_to_end(&mut out);
        let got = out.len() as u64;
        let damage = match read {
            Err(error) => Some(format!("it cannot be decompressed ({error})")),
            // Only the beginning was wanted.
            Ok(_) if limit < declared_size => None,
            Ok(_) if got < declared_size => {
                let missing = declared_size.saturating_sub(got);
                Some(format!("it expands to {missing} bytes less than declared"))
            }
            Ok(_) if decoder.read(&mut [0]).is_ok_and(|n| n > 0) => {
                Some("it expands to more bytes than declared".to_owned())
            }
            Ok(_) => self.describe_crc_mismatch(&out),
        };
        (out, damage)
    }

    /// Inflates the member in chunks, until `consume` returns false. Returns whether it has taken
    /// all of them, and there was no damage.
    pub(super) fn stream(
        &self,
        bytes: &[u8],
        declared_size: u64,
        consume: &mut dyn FnMut(&[u8]) -> bool,
    ) -> bool {
        let mut decoder = DeflateDecoder::new(bytes.get(self.range.clone()).unwrap_or_default());
        let mut buffer = vec![0; CHUNK_SIZE];
        let mut crc = Crc::new();
        while let Ok(read) = fill(&mut decoder, &mut buffer) {
            let chunk = buffer.get(..read).unwrap_or_default();
            if chunk.is_empty() {
                return decoder.total_out() == declared_size && crc.sum() == self.expected_crc;
            }
            if decoder.total_out() > declared_size || !consume(chunk) {
                break;
            }
            crc.update(chunk);
        }
        false
    }

    pub(super) fn describe_crc_mismatch(&self, bytes: &[u8]) -> Option<String> {
        let mut crc = Crc::new();
        crc.update(bytes);
        // Either CRC would confirm a guess at a password in the file.
        (crc.sum() != self.expected_crc).then(|| "it does not match its CRC in the zip".to_owned())
    }
}

/// Decodes a member name. Old programs use various code pages, so invalid UTF-8 is replaced. Some
/// Windows programs use backslashes as separators.
fn decode_name(bytes: &[u8]) -> String {
    let name = String::from_utf8_lossy(bytes).into_owned();
    if name.contains('/') { name } else { name.replace('\\', "/") }
}
