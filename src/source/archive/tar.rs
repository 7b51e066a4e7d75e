//! Reads tar members sequentially, from a file or a decompressing stream.

use super::index::inner;
use super::keep::{Piece, Taker};
use crate::source::Access;
use std::io::{self, BufRead, Read};
use std::path::{Path, PathBuf};
use tar::{EntryType, GnuExtSparseHeader, GnuSparseHeader, Header, PaxExtensions};

const BLOCK: u64 = 512;
/// The tape record size. The last record is padded with zeros.
const RECORD: u64 = 20 * BLOCK;
/// The chunk size for reading a member.
pub(super) const PIECE: usize = 64 << 10;
/// The longest name: no system has longer paths.
const LONGEST_NAME: usize = 4 << 10;
/// The longest extended header that is read.
const LONGEST: u64 = 64 << 10;
/// The most pieces that a sparse member may have.
const PIECES: usize = 10_000;

/// The message for a tar that is truncated between members.
const CUT_AT_END: &str = "it is truncated: its last blocks are missing";

/// Where a tar is read from.
pub(super) trait Stream: Read {
    /// Skips up to `bytes` bytes and returns the number skipped.
    fn skip(&mut self, bytes: u64) -> io::Result<u64>;
    /// The read position in the archive file.
    fn position(&self) -> u64;
    /// Consumes the last record's `filling` bytes of padding and runs any end-of-stream checks.
    fn finish(&mut self, filling: u64) -> io::Result<()>;
}

#[derive(Debug)]
pub(super) enum Kind {
    Directory,
    File,
    /// A link to another member.
    Link {
        target: PathBuf,
        symbolic: bool,
    },
    /// Something that cannot be read, and why.
    Refused(String),
    /// An entry without content, such as a directory.
    Nothing,
}

#[derive(Debug)]
pub(super) struct Entry {
    /// Where its content begins in the tar.
    pub(super) content: u64,
    /// Its path below the root of the archive.
    pub(super) name: PathBuf,
    pub(super) kind: Kind,
    /// The file size in bytes.
    pub(super) size: u64,
    pub(super) access: Option<Access>,
    /// Offset and length of each stored region of a sparse file.
    pub(super) pieces: Option<Vec<(u64, u64)>>,
}

/// Something wrong with a tar.
#[derive(Debug)]
pub(super) struct Fault {
    /// The position in the archive file.
    pub(super) position: u64,
    pub(super) what: String,
}

/// Reads members.
pub(super) struct Tar<S> {
    stream: S,
    /// Tar bytes consumed so far.
    at: u64,
    /// Unread content bytes of the current member, which `padding` follows.
    content: u64,
    padding: u64,
    /// The maximum number of bytes to read.
    most: u64,
}

/// Extended header attributes for the next member.
#[derive(Default)]
struct Extended {
    name: Option<Vec<u8>>,
    /// The real name of a sparse file, whose regular name field is a placeholder.
    sparse_name: Option<Vec<u8>>,
    link: Option<Vec<u8>>,
    size: Option<u64>,
    /// The real size of a sparse file. `sparse_form` is its format version.
    sparse: Option<u64>,
    sparse_form: Option<(u64, u64)>,
}

/// Whether a block is a member header with a valid checksum.
pub(super) fn is_header(block: &[u8; BLOCK as usize]) -> bool {
    let header = Header::from_byte_slice(block);
    let Ok(stored) = header.cksum() else {
        return false;
    };
    let field = 148..156;
    let bytes = block.iter().enumerate().map(|(at, byte)| {
        // The checksum treats its own field as spaces.
        if field.contains(&at) { b' ' } else { *byte }
    });
    let unsigned = bytes.clone().map(u32::from).fold(0, u32::wrapping_add);
    // Some old writers summed signed bytes.
    let signed = bytes.map(|byte| i32::from(byte as i8));
    let signed = signed.fold(0, i32::wrapping_add).cast_unsigned();
    block.first().is_some_and(|b| *b != 0) && (stored == unsigned || stored == signed)
}

impl<S: Stream> Tar<S> {
    /// Creates a reader that consumes at most `most` bytes.
    pub(super) fn new(stream: S, most: u64) -> Self {
        Self { stream, at: 0, content: 0, padding: 0, most }
    }

    /// The read position in the archive file.
    pub(super) fn position(&self) -> u64 {
        self.stream.position()
    }

    fn fault(&self, what: impl Into<String>) -> Fault {
        Fault { position: self.stream.position(), what: what.into() }
    }

    /// Returns the next member. Damage is reported to `tell` and skipped where possible.
    pub(super) fn next(&mut self, tell: &mut dyn FnMut(Fault)) -> Option<Entry> {
        let found = self.find(tell);
        found.unwrap_or_else(|error| {
            tell(self.fault(error.to_string()));
            None
        })
    }

    fn find(&mut self, tell: &mut dyn FnMut(Fault)) -> io::Result<Option<Entry>> {
        let mut extended = Extended::default();
        let mut astray = false;
        loop {
            let left = self.content.saturating_add(self.padding);
            if self.at.saturating_add(left) > self.most {
                let most = self.most >> 30;
                tell(self.fault(format!("only the first {most} GiB are read")));
                return Ok(None);
            }
            let passed = self.stream.skip(left)?;
            self.at = self.at.saturating_add(passed);
            if passed < left {
                tell(self.fault(match self.content.saturating_sub(passed) {
                    0 => CUT_AT_END.to_owned(),
                    missing => format!("it is truncated: {missing} bytes of its last member are missing"),
                }));
                return Ok(None);
            }
            (self.content, self.padding) = (0, 0);
            let mut block = [0; BLOCK as usize];
            let read = fill(&mut self.stream, &mut block)?;
            self.at = self.at.saturating_add(read as u64);
            if read < block.len() {
                if !astray {
                    tell(self.fault(CUT_AT_END));
                }
                return Ok(None);
            }
            if block.iter().all(|b| *b == 0) && !astray {
                return Ok(None);
            }
            let header = Header::from_byte_slice(&block);
            let size = header.entry_size();
            let (true, Ok(size)) = (is_header(&block), size) else {
                if !astray {
                    tell(self.fault("a member header is missing: the data up to the next header is lost"));
                }
                astray = true;
                extended = Extended::default();
                continue;
            };
            astray = false;
            self.hold(size);
            match header.entry_type() {
                EntryType::GNULongName => extended.name = self.text(size, tell)?,
                EntryType::GNULongLink => extended.link = self.text(size, tell)?,
                EntryType::XHeader => self.attributes(size, &mut extended, tell)?,
                EntryType::XGlobalHeader => {}
                _ => {
                    if let Some(entry) = self.entry(header, extended, tell)? {
                        return Ok(Some(entry));
                    }
                    extended = Extended::default();
                }
            }
        }
    }

    /// Expects `content` bytes next, padded to a whole block.
    fn hold(&mut self, content: u64) {
        self.content = content;
        let blocks = content.div_ceil(BLOCK);
        self.padding = blocks.saturating_mul(BLOCK).saturating_sub(content);
    }

    /// Reads an extended header; `None` if it is too long.
    fn extension(&mut self, size: u64, tell: &mut dyn FnMut(Fault)) -> io::Result<Option<Vec<u8>>> {
        if size > LONGEST {
            tell(self.fault(format!("a name or attributes of {size} bytes")));
            return Ok(None);
        }
        let mut bytes = Vec::new();
        self.read_to_end(&mut bytes)?;
        Ok(Some(bytes))
    }

    fn text(&mut self, size: u64, tell: &mut dyn FnMut(Fault)) -> io::Result<Option<Vec<u8>>> {
        let mut bytes = self.extension(size, tell)?;
        if let Some(bytes) = &mut bytes
            && let Some(end) = bytes.iter().position(|b| *b == 0)
        {
            bytes.truncate(end);
        }
        Ok(bytes)
    }

    fn attributes(&mut self, size: u64, extended: &mut Extended, tell: &mut dyn FnMut(Fault)) -> io::Result<()> {
        let bytes = self.extension(size, tell)?.unwrap_or_default();
        let (mut major, mut minor) = (None, 0);
        for attribute in PaxExtensions::new(&bytes).filter_map(Result::ok) {
            let value = attribute.value_bytes();
            let number = || std::str::from_utf8(value).ok()?.trim().parse().ok();
            match attribute.key_bytes() {
                b"path" => extended.name = Some(value.into()),
                b"GNU.sparse.name" => extended.sparse_name = Some(value.into()),
                b"linkpath" => extended.link = Some(value.into()),
                b"size" => extended.size = number(),
                b"GNU.sparse.realsize" | b"GNU.sparse.size" => extended.sparse = number(),
                b"GNU.sparse.major" => major = number(),
                b"GNU.sparse.minor" => minor = number().unwrap_or(0),
                b"GNU.sparse.map" | b"GNU.sparse.numblocks" => major = major.or(Some(0)),
                _ => {}
            }
        }
        extended.sparse_form = major.map(|major| (major, minor));
        Ok(())
    }

    fn entry(&mut self, header: &Header, extended: Extended, tell: &mut dyn FnMut(Fault)) -> io::Result<Option<Entry>> {
        // A size beyond 8 GiB does not fit the field, and then is in the attributes.
        let stored = extended.size.unwrap_or(self.content);
        self.hold(stored);
        let path = extended.sparse_name.or(extended.name);
        let path = path.unwrap_or_else(|| header.path_bytes().into_owned());
        let id = |id: io::Result<u64>| u32::try_from(id.ok()?).ok();
        let access =
            || Some(Access { uid: id(header.uid())?, gid: id(header.gid())?, mode: header.mode().ok()? & 0o7777 });
        let mut entry = Entry {
            content: self.at,
            name: PathBuf::new(),
            kind: Kind::File,
            size: stored,
            access: access(),
            pieces: None,
        };
        match header.entry_type() {
            EntryType::Symlink | EntryType::Link => {
                let link = extended.link;
                let link = link.or_else(|| Some(header.link_name_bytes()?.into_owned()));
                entry.kind = Kind::Link {
                    target: path_of(&link.unwrap_or_default()),
                    symbolic: header.entry_type() == EntryType::Symlink,
                };
                // Some writers give a hard link its target's size, but it has no content.
                self.hold(0);
            }
            EntryType::GNUSparse => self.old_sparse(header, &mut entry)?,
            EntryType::Block | EntryType::Char | EntryType::Fifo => {
                entry.kind = Kind::Refused("it is not a regular file".to_owned());
                self.hold(0);
            }
            EntryType::Directory => {
                entry.kind = Kind::Directory;
                self.hold(0);
            }
            // GNU extensions: volume labels, multi-volume continuations and directory listings.
            kind if b"VMDN".contains(&kind.as_byte()) => entry.kind = Kind::Nothing,
            // Old tars mark directories only by a trailing slash.
            EntryType::Regular if path.ends_with(b"/") => entry.kind = Kind::Directory,
            _ => match extended.sparse_form {
                None => {}
                Some((1, 0)) => self.sparse(extended.sparse, &mut entry)?,
                Some((major, minor)) => {
                    let words = format!(
                        "a sparse file in the form {major}.{minor}, which is not read: pack it without \
                         --sparse"
                    );
                    entry.kind = Kind::Refused(words);
                }
            },
        }
        if path.len() > LONGEST_NAME {
            tell(self.fault(format!("a member with a name of {} bytes", path.len())));
            return Ok(None);
        }
        let Some(name) = inner(Path::new(""), &path_of(&path)) else {
            if matches!(entry.kind, Kind::File) {
                tell(self.fault("a member without a name"));
            }
            return Ok(None);
        };
        entry.name = name;
        Ok(Some(entry))
    }

    /// Reads an old-style GNU sparse map, stored in the header and the blocks after it.
    fn old_sparse(&mut self, header: &Header, entry: &mut Entry) -> io::Result<()> {
        let Some(gnu) = header.as_gnu() else {
            entry.kind = Kind::Refused("a sparse file without a sparse map".to_owned());
            return Ok(());
        };
        let mut pieces = Vec::new();
        let mut whole = true;
        let mut take = |list: &[GnuSparseHeader]| {
            for piece in list.iter().filter(|piece| !piece.is_empty()) {
                match (piece.offset(), piece.length()) {
                    (Ok(offset), Ok(length)) if pieces.len() < PIECES => {
                        pieces.push((offset, length));
                    }
                    _ => whole = false,
                }
            }
        };
        take(&gnu.sparse);
        let mut more = gnu.is_extended();
        while more {
            let mut block = GnuExtSparseHeader::new();
            if fill(&mut self.stream, block.as_mut_bytes())? < BLOCK as usize {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            self.at = self.at.saturating_add(BLOCK);
            take(block.sparse());
            more = block.is_extended();
        }
        entry.content = self.at;
        let size = gnu.real_size().ok().filter(|_| whole);
        set_pieces(entry, size, pieces, self.content);
        Ok(())
    }

    /// Reads a format 1.0 sparse map, stored as text before the content.
    fn sparse(&mut self, size: Option<u64>, entry: &mut Entry) -> io::Result<()> {
        let mut numbers = Vec::new();
        let mut wanted = 1usize;
        let mut digits = String::new();
        'blocks: while numbers.len() < wanted && self.content >= BLOCK {
            let mut block = [0; BLOCK as usize];
            self.read_exact(&mut block)?;
            for byte in block {
                match byte {
                    b'0'..=b'9' if digits.len() < 20 => digits.push(char::from(byte)),
                    b'\n' => {
                        let Ok(number) = digits.parse::<u64>() else {
                            break 'blocks;
                        };
                        digits.clear();
                        if numbers.is_empty() {
                            let count = usize::try_from(number).unwrap_or(usize::MAX);
                            if count > PIECES {
                                break 'blocks;
                            }
                            wanted = count.saturating_mul(2).saturating_add(1);
                        }
                        numbers.push(number);
                        if numbers.len() == wanted {
                            break;
                        }
                    }
                    _ => break 'blocks,
                }
            }
        }
        entry.content = self.at;
        let whole = numbers.len() == wanted;
        let pieces = numbers.get(1..).unwrap_or_default().chunks_exact(2);
        let pieces = pieces.filter_map(|pair| Some((*pair.first()?, *pair.get(1)?)));
        set_pieces(entry, size.filter(|_| whole), pieces.collect(), self.content);
        Ok(())
    }

    /// Consumes the padding of the last record.
    pub(super) fn finish(&mut self, tell: &mut dyn FnMut(Fault)) {
        let filling = self.at.next_multiple_of(RECORD).saturating_sub(self.at);
        if let Err(error) = self.stream.finish(filling) {
            tell(self.fault(error.to_string()));
        }
    }

    /// Feeds the current member's content to `each` until it returns false, skipping sparse holes. Returns a
    /// description of any damage.
    pub(super) fn content(&mut self, entry: &Entry, each: &mut Taker<'_>) -> Option<String> {
        let whole = [(0, entry.size)];
        let mut room = vec![0; PIECE.min(usize::try_from(entry.size).unwrap_or(PIECE))];
        for &(offset, length) in entry.pieces.as_deref().unwrap_or(&whole) {
            let (mut at, end) = (offset, offset.saturating_add(length));
            while at < end {
                let left = usize::try_from(end.saturating_sub(at)).unwrap_or(PIECE);
                let wanted = left.min(room.len());
                let piece = room.get_mut(..wanted).unwrap_or_default();
                let (read, error) = salvage(self, piece);
                let bytes = piece.get(..read).unwrap_or_default();
                if read > 0 && !each(Piece { bytes, at, read: self.position() }) {
                    return None;
                }
                at = at.saturating_add(read as u64);
                if let Some(error) = error {
                    return Some(error.to_string());
                }
                if read < wanted {
                    let missing = end.saturating_sub(at);
                    return Some(format!("the archive is truncated: {missing} bytes are missing"));
                }
            }
        }
        // It may end with a hole.
        each(Piece { bytes: &[], at: entry.size, read: self.position() });
        None
    }
}

/// Reads the current member's content.
impl<S: Stream> Read for Tar<S> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let most = usize::try_from(self.content).unwrap_or(usize::MAX);
        let budget = out.len().min(most);
        let read = self.stream.read(out.get_mut(..budget).unwrap_or_default())?;
        self.content = self.content.saturating_sub(read as u64);
        self.at = self.at.saturating_add(read as u64);
        Ok(read)
    }
}

/// Accepts a sparse map if its regions are ascending, in bounds, and add up to the stored size.
fn set_pieces(entry: &mut Entry, size: Option<u64>, pieces: Vec<(u64, u64)>, stored: u64) {
    let mut end = Some(0u64);
    let mut sum = 0u64;
    for &(offset, length) in &pieces {
        end = end.filter(|end| offset >= *end);
        end = end.and_then(|_| offset.checked_add(length));
        sum = sum.saturating_add(length);
    }
    match (size, end) {
        (Some(size), Some(end)) if end <= size && sum == stored => {
            entry.size = size;
            entry.pieces = Some(pieces);
        }
        _ => {
            let words = "a sparse file whose map does not match its content";
            entry.kind = Kind::Refused(words.to_owned());
        }
    }
}

/// Reads until a buffer is full or the stream ends.
fn fill(stream: &mut impl Read, out: &mut [u8]) -> io::Result<usize> {
    let (filled, error) = salvage(stream, out);
    error.map_or(Ok(filled), Err)
}

/// Like [`fill`], but also returns how much was read before an error.
pub(super) fn salvage(stream: &mut impl Read, out: &mut [u8]) -> (usize, Option<io::Error>) {
    let mut filled = 0usize;
    while let Some(rest) = out.get_mut(filled..).filter(|rest| !rest.is_empty()) {
        match stream.read(rest) {
            Ok(0) => break,
            Ok(n) => filled = filled.saturating_add(n),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return (filled, Some(error)),
        }
    }
    (filled, None)
}

/// A pass-through reader that counts bytes.
pub(super) struct Plain<R> {
    from: R,
    passed: u64,
}

impl<R> Plain<R> {
    pub(super) fn new(from: R) -> Self {
        Self { from, passed: 0 }
    }
}

impl<R: BufRead> BufRead for Plain<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.from.fill_buf()
    }

    fn consume(&mut self, bytes: usize) {
        self.from.consume(bytes);
        self.passed = self.passed.saturating_add(bytes as u64);
    }
}

impl<R: BufRead> Read for Plain<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let read = self.from.read(out)?;
        self.passed = self.passed.saturating_add(read as u64);
        Ok(read)
    }
}

impl<R: BufRead> Stream for Plain<R> {
    fn skip(&mut self, bytes: u64) -> io::Result<u64> {
        let mut left = bytes;
        while left > 0 {
            let there = self.fill_buf()?.len();
            if there == 0 {
                break;
            }
            let skipped = there.min(usize::try_from(left).unwrap_or(usize::MAX));
            self.consume(skipped);
            left = left.saturating_sub(skipped as u64);
        }
        Ok(bytes.saturating_sub(left))
    }

    fn position(&self) -> u64 {
        self.passed
    }

    fn finish(&mut self, filling: u64) -> io::Result<()> {
        self.skip(filling).map(drop)
    }
}

#[cfg(unix)]
fn path_of(bytes: &[u8]) -> PathBuf {
    use std::os::unix::ffi::OsStrExt as _;
    std::ffi::OsStr::from_bytes(bytes).into()
}

#[cfg(not(unix))]
fn path_of(bytes: &[u8]) -> PathBuf {
    String::from_utf8_lossy(bytes).into_owned().into()
}
