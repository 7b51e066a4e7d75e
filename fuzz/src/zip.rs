//! Writes zip archives, for seeds and for the project's tests.

use flate2::write::DeflateEncoder;
use rawzip::{CompressionMethod, DataDescriptorOutput, ZipArchiveWriter, ZipDataWriterConfig};
use std::io::Write;

/// An archive of named files, all deflated or all stored. A name that ends in a slash is a
/// directory.
pub(crate) fn zip(files: impl IntoIterator<Item = (String, Vec<u8>)>, deflate: bool) -> Vec<u8> {
    let method = if deflate { CompressionMethod::DEFLATE } else { CompressionMethod::STORE };
    let mut archive = ZipArchiveWriter::new(Vec::new());
    for (name, bytes) in files {
        if name.ends_with('/') {
            archive.new_dir(name.as_str()).create().expect("a valid name");
            continue;
        }
        let (mut entry, config) = archive
            .new_file(name.as_str())
            .compression_method(method)
            .start()
            .expect("a valid name");
        let descriptor = match deflate {
            true => write(
                &bytes,
                config,
                DeflateEncoder::new(&mut entry, flate2::Compression::default()),
            ),
            false => write(&bytes, config, &mut entry),
        };
        entry.finish(descriptor).expect("writing to memory");
    }
    archive.finish().expect("writing to memory")
}

/// Drops `to`, which finishes an encoder.
fn write(bytes: &[u8], config: ZipDataWriterConfig, to: impl Write) -> DataDescriptorOutput {
    let mut writer = config.wrap(to);
    writer.write_all(bytes).expect("writing to memory");
    writer.finish().expect("writing to memory").1
}
