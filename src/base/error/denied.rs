//! Permission errors, with the owner and mode of the inaccessible path.
//!
//! These are common. Kafka's snapshots are readable only by their owner while its segments are
//! readable by everyone, so another user can read only a part of a directory.

#![allow(
    clippy::disallowed_methods,
    reason = "permission errors come from the disk, and `source` is above this module"
)]

use std::path::{Path, PathBuf};
use std::{fmt, io};

/// The current user was denied access to a file or directory. Other users, including Kafka's, may
/// still have access.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct PermissionDenied {
    /// The ancestor directory that blocks access; `None` if the path itself does.
    blocking_ancestor: Option<PathBuf>,
    owner_and_mode: Option<(String, u32)>,
}

impl PermissionDenied {
    /// Returns `None` unless the error is a permission error.
    pub(crate) fn from_io_error(error: &io::Error, path: &Path) -> Option<Self> {
        (error.kind() == io::ErrorKind::PermissionDenied).then(|| Self::from_denied_path(path))
    }

    /// Finds the path component that denies access.
    fn from_denied_path(path: &Path) -> Self {
        let found = path.ancestors().find_map(|part| Some((part, part.metadata().ok()?)));
        let (part, metadata) = found.unzip();
        Self {
            blocking_ancestor: part.filter(|part| *part != path).map(Path::to_path_buf),
            owner_and_mode: metadata.as_ref().map(owner_and_mode),
        }
    }

    /// What to do about it, with the user who owns the path.
    pub(crate) fn advice(&self) -> String {
        let Some((owner, mode)) = &self.owner_and_mode else { return Self::ADVICE.to_owned() };
        if mode & 0o400 == 0 {
            return "run kraftlens as root, because not even the owner can read it".to_owned();
        }
        let group = if mode & 0o040 == 0 { "" } else { ", or as a member of the file's group" };
        format!(
            "run kraftlens as {owner}{group}. A copy made as your own user would be missing this \
             file"
        )
    }

    /// What to do about it, if the owner is unknown.
    pub(crate) const ADVICE: &str = "run kraftlens as the Kafka user, or on a copy made by that \
        user. A copy made as your own user would be missing this file";
}

impl fmt::Display for PermissionDenied {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.blocking_ancestor {
            Some(ancestor) => write!(f, "permission denied at {}", ancestor.display())?,
            None => f.write_str("permission denied")?,
        }
        match &self.owner_and_mode {
            Some((owner, mode)) => write!(f, " (owner {owner}, mode {mode:04o})"),
            None => Ok(()),
        }
    }
}

fn owner_and_mode(metadata: &std::fs::Metadata) -> (String, u32) {
    use std::os::unix::fs::MetadataExt as _;
    let uid = metadata.uid();
    let passwd = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let owner = user_name(uid, &passwd).unwrap_or_else(|| format!("uid {uid}"));
    (owner, metadata.mode() & 0o7777)
}

/// Looks up a user name in the contents of `/etc/passwd`.
fn user_name(uid: u32, passwd: &str) -> Option<String> {
    passwd.lines().find_map(|line| {
        let mut fields = line.split(':');
        let name = fields.next().filter(|name| !name.is_empty())?;
        (fields.nth(1)?.parse() == Ok(uid)).then(|| name.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uid_is_resolved_from_passwd() {
        let passwd =
            "root:x:0:0:root:/root:/bin/bash\n# a note\n\nkafka:x:1000:1000::/opt/kafka:\n";
        assert_eq!(user_name(1000, passwd).as_deref(), Some("kafka"));
        assert_eq!(user_name(1001, passwd), None);
    }

    #[test]
    fn message_names_blocking_path_and_owner() {
        use std::os::unix::fs::PermissionsExt as _;
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("a.checkpoint");
        std::fs::write(&file, "").unwrap();
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).unwrap();
        let message = PermissionDenied::from_denied_path(&file).to_string();
        assert!(message.starts_with("permission denied (owner "), "{message}");
        assert!(message.ends_with(", mode 0600)"), "{message}");
        let below = PermissionDenied::from_denied_path(&dir.path().join("gone/b.log")).to_string();
        let ancestor = format!("permission denied at {} (owner ", dir.path().display());
        assert!(below.starts_with(&ancestor), "{below}");
    }
}
