//! Bundles: the same answers as their directories, no secrets, and clear errors.

mod command;
mod masking;
mod padding;
mod rewritten_secrets;
mod same_answers;

use kraftlens::internal::export::bundle::{BundleContents, BundleOptions, write_bundle};
use kraftlens::{LogOptions, Timestamp};
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// Packs a path into `out`, with the top directory `b`.
fn pack(path: &Path, out: &Path, reveal: bool) -> PathBuf {
    let options = BundleOptions {
        reveal,
        top_dir_name: "b".into(),
        created_at: Timestamp(0),
        log_options: LogOptions::default(),
    };
    let contents = BundleContents::find(&[path.to_owned()], &[], &options.log_options)
        .unwrap_or_else(|error| panic!("{error}"));
    write_bundle(&contents, &options, &mut std::fs::File::create(out).unwrap(), &()).unwrap();
    out.to_owned()
}

/// The tar inside a bundle.
fn decompress(bundle: &Path) -> Vec<u8> {
    let mut tar = Vec::new();
    flate2::read::GzDecoder::new(std::fs::File::open(bundle).unwrap())
        .read_to_end(&mut tar)
        .unwrap();
    tar
}

fn unpack(bundle: &Path, into: &Path) {
    tar::Archive::new(&decompress(bundle)[..]).unpack(into).unwrap();
}

/// Makes an unpacked bundle an ordinary directory, which may be changed.
fn remove_manifest(dir: &Path) {
    for name in ["kraftlens-manifest.json", "kraftlens-manifest.required"] {
        std::fs::remove_file(dir.join(name)).unwrap();
    }
}
