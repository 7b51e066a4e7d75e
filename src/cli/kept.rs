//! State that is kept between runs: the prompt history.

use etcetera::BaseStrategy as _;
use std::path::PathBuf;

/// The path of a file in the user's state directory, if the user has one.
pub(super) fn place(name: &str) -> Option<PathBuf> {
    let folders = etcetera::choose_base_strategy().ok()?;
    let folder = folders.state_dir().unwrap_or_else(|| folders.data_dir());
    Some(folder.join("kraftlens").join(name))
}

/// Like [`place`], but creates the directory with private permissions.
pub(super) fn file(name: &str) -> Option<PathBuf> {
    let file = place(name)?;
    let mut builder = std::fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(file.parent()?).ok()?;
    Some(file)
}
