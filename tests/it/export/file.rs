//! An output file is either complete or absent, and replaces an existing file only on request.

use kraftlens::internal::export::{OutputFile, OutputOptions};
use std::fs;
use std::io::Write as _;

#[test]
fn file_appears_only_on_commit() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("out");
    let mut file = OutputFile::create(&path, OutputOptions::default()).unwrap();
    file.write_all(&[7; 100_000]).unwrap();
    assert!(!path.exists());
    drop(file);
    assert_eq!(dir.path().read_dir().unwrap().count(), 0);

    let mut file = OutputFile::create(&path, OutputOptions::default()).unwrap();
    file.write_all(b"new").unwrap();
    file.commit().unwrap();
    assert_eq!(fs::read(&path).unwrap(), b"new");
}

#[test]
fn existing_file_is_replaced_only_on_request() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("out");
    let late = OutputFile::create(&path, OutputOptions::default()).unwrap();
    fs::write(&path, "old").unwrap();
    assert!(late.commit().is_err());
    assert!(OutputFile::create(&path, OutputOptions::default()).is_err());
    assert_eq!(fs::read(&path).unwrap(), b"old");

    let replace = OutputOptions { overwrite: true, ..OutputOptions::default() };
    assert!(OutputFile::create(dir.path(), replace).is_err());
    OutputFile::create(&path, replace).unwrap().commit().unwrap();
    assert_eq!(fs::read(&path).unwrap(), b"");
}

#[test]
fn file_with_secrets_is_private() {
    use std::os::unix::fs::PermissionsExt as _;
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("out");
    OutputFile::create(&path, OutputOptions { has_secrets: true, overwrite: false })
        .unwrap()
        .commit()
        .unwrap();
    assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
}
