//! State that is kept between runs: the prompt history.

use etcetera::BaseStrategy as _;
use std::path::PathBuf;

/// The path of a file in the user's state directory, if the user has one.
pub(crate) fn state_path(name: &str) -> Option<PathBuf> {
    let dirs = etcetera::choose_base_strategy().ok()?;
    let dir = dirs.state_dir().unwrap_or_else(|| dirs.data_dir());
    Some(dir.join("kraftlens").join(name))
}

/// Like [`state_path`], but creates the directory with private permissions.
pub(crate) fn create_state_path(name: &str) -> Option<PathBuf> {
    let path = state_path(name)?;
    let mut builder = std::fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(path.parent()?).ok()?;
    Some(path)
}
