//! Named archives of at most 1 MiB, built to be as expensive to read as possible.

use super::files::{HostileFile, MAX_FILE_SIZE};
use flate2::Compression;
use flate2::write::{DeflateEncoder, GzEncoder};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::BatchWriter;
use std::io::Write as _;
use tar::{EntryType, Header};

const TAR: &str = "backup.tar.gz";
/// More members than kraftlens accepts in an archive of this size.
const MAX_MEMBERS: u64 = 35_000;

/// Two records in a batch.
fn batch() -> Vec<u8> {
    const NO_OP: &[u8] = &[1, 20, 0, 0];
    let mut bytes = Vec::new();
    let empty = BatchWriter::new(Offset(0), Epoch(1), Timestamp(1_700_000_000_000));
    let both = empty.record(None, Some(NO_OP)).record(None, Some(NO_OP));
    both.write(&mut bytes);
    bytes
}

fn segment(n: u64) -> String {
    format!("__cluster_metadata-0/{n:020}.log")
}

/// A gzipped tar with `members` members, or as many as fit.
fn gzipped_tar(members: u64, mut add: impl FnMut(&mut Vec<u8>, u64)) -> Vec<u8> {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
    let mut tar = Vec::new();
    for n in 0..members {
        tar.clear();
        add(&mut tar, n);
        gzip.write_all(&tar).unwrap();
        // Leaves room for the output that the encoder still buffers.
        if gzip.get_ref().len() > MAX_FILE_SIZE - (64 << 10) {
            break;
        }
    }
    gzip.write_all(&[0; 1024]).unwrap();
    gzip.finish().unwrap()
}

fn member(tar: &mut Vec<u8>, name: &str, kind: EntryType, link: &str, content: &[u8]) {
    let mut header = Header::new_ustar();
    header.set_entry_type(kind);
    header.set_size(content.len() as u64);
    header.set_mode(0o644);
    header.as_ustar_mut().unwrap().name[..name.len()].copy_from_slice(name.as_bytes());
    header.as_ustar_mut().unwrap().linkname[..link.len()].copy_from_slice(link.as_bytes());
    header.set_cksum();
    tar.extend(header.as_bytes());
    tar.extend(content);
    tar.resize(tar.len().next_multiple_of(512), 0);
}

/// A zip whose central directory lists the same deflated bytes under many names.
fn zip_with_shared_content(plain: &[u8]) -> Vec<u8> {
    let mut deflate = DeflateEncoder::new(Vec::new(), Compression::best());
    deflate.write_all(plain).unwrap();
    let packed = deflate.finish().unwrap();
    let mut crc = flate2::Crc::new();
    crc.update(plain);
    // Version, flags, method 8, time and date; then the CRC and both sizes.
    let mut shared = vec![20, 0, 0, 0, 8, 0, 0, 0, 0, 0];
    let sizes = [crc.sum(), packed.len() as u32, plain.len() as u32];
    shared.extend(sizes.iter().flat_map(|n| n.to_le_bytes()));
    let mut zip = b"PK\x03\x04".to_vec();
    zip.extend(&shared);
    zip.extend([1, 0, 0, 0, b'x']); // a name of one byte
    zip.extend(&packed);
    let directory = zip.len();
    let mut count = 0u64;
    while zip.len() < MAX_FILE_SIZE - 200 {
        let name = segment(count);
        zip.extend(b"PK\x01\x02\x14\0");
        zip.extend(&shared);
        zip.extend((name.len() as u16).to_le_bytes());
        zip.extend([0; 16]); // no extra field, no comment, offset 0
        zip.extend(name.as_bytes());
        count += 1;
    }
    let size = zip.len() - directory;
    zip.extend(b"PK\x05\x06\0\0\0\0");
    let count = u16::try_from(count).unwrap();
    zip.extend([count.to_le_bytes(), count.to_le_bytes()].concat());
    zip.extend((size as u32).to_le_bytes());
    zip.extend((directory as u32).to_le_bytes());
    zip.extend([0, 0]);
    zip
}

pub(super) fn all() -> Vec<HostileFile> {
    let tar = |name: &str, make: fn() -> Vec<u8>| HostileFile::new(name, TAR, make);
    vec![
        tar("tar-of-empty-segments", || {
            gzipped_tar(MAX_MEMBERS, |tar, n| member(tar, &segment(n), EntryType::Regular, "", &[]))
        }),
        tar("tar-of-segments", || {
            gzipped_tar(MAX_MEMBERS, |tar, n| {
                member(tar, &segment(n), EntryType::Regular, "", &batch())
            })
        }),
        tar("tar-of-folders", || {
            let name = |n| format!("{n}/{}", segment(0));
            gzipped_tar(MAX_MEMBERS, |tar, n| {
                member(tar, &name(n), EntryType::Regular, "", &batch())
            })
        }),
        tar("tar-of-links-to-one", || {
            gzipped_tar(MAX_MEMBERS, |tar, n| match n {
                0 => member(tar, &segment(0), EntryType::Regular, "", &batch()),
                n => member(tar, &segment(n), EntryType::Link, &segment(0), &[]),
            })
        }),
        tar("tar-of-links-in-a-row", || {
            gzipped_tar(MAX_MEMBERS, |tar, n| {
                member(tar, &segment(n), EntryType::Link, &segment(n + 1), &[])
            })
        }),
        tar("tar-of-long-names", || {
            let deep = "a/".repeat(30_000);
            gzipped_tar(20_000, |tar, n| {
                let name = format!("{deep}{n}");
                member(tar, "././@LongLink", EntryType::GNULongName, "", name.as_bytes());
                member(tar, "x", EntryType::Regular, "", &[]);
            })
        }),
        tar("gzip-of-zeros", || {
            let mut gzip = GzEncoder::new(Vec::new(), Compression::best());
            for _ in 0..900 {
                gzip.write_all(&vec![0; 1 << 20]).unwrap();
            }
            gzip.finish().unwrap()
        }),
        HostileFile::new("zip-of-one-content", "backup.zip", || {
            // Beside so many members, a larger content would be refused without being unpacked.
            zip_with_shared_content(&batch().repeat(100_000))
        }),
        HostileFile::new("zip-of-one-small-content", "backup.zip", || {
            zip_with_shared_content(&batch())
        }),
    ]
}
