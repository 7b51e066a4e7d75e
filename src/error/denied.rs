//! Permission errors, with the owner and mode of the inaccessible path.

use std::path::{Path, PathBuf};
use std::{fmt, io};

/// The current user was denied access to a file or directory. Other users, including Kafka's, may still have access.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Denied {
    /// The ancestor directory that blocks access; `None` if the path itself does.
    above: Option<PathBuf>,
    /// Owner and mode.
    owner: Option<(Owner, u32)>,
}

/// The user that a file belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Owner {
    uid: u32,
    name: Option<String>,
}

impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            Some(name) => f.write_str(name),
            None => write!(f, "uid {}", self.uid),
        }
    }
}

impl Denied {
    /// Returns `None` unless the error is a permission error.
    pub fn of(error: &io::Error, path: &Path) -> Option<Self> {
        (error.kind() == io::ErrorKind::PermissionDenied).then(|| Self::at(path))
    }

    /// Finds the path component that denies access.
    fn at(path: &Path) -> Self {
        let found = path
            .ancestors()
            .find_map(|part| Some((part, owner(&part.metadata().ok()?))))
            .filter(|(part, _)| !part.as_os_str().is_empty());
        let Some((part, owner)) = found else {
            return Self { above: None, owner: None };
        };
        Self { above: (part != path).then(|| part.to_owned()), owner }
    }

    /// What to do about it.
    pub const ADVICE: &str = "run kraftlens as the user that Kafka runs as, or on a copy made by that user: a copy \
         that you make yourself would miss this file";
}

impl fmt::Display for Denied {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.above {
            Some(above) => write!(f, "permission denied at {}", above.display())?,
            None => f.write_str("permission denied")?,
        }
        match &self.owner {
            Some((owner, mode)) => write!(f, " (owner {owner}, mode {mode:04o})"),
            None => Ok(()),
        }
    }
}

#[cfg(unix)]
fn owner(metadata: &std::fs::Metadata) -> Option<(Owner, u32)> {
    use std::os::unix::fs::MetadataExt as _;
    let uid = metadata.uid();
    let users = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let name = name_of(uid, &users);
    Some((Owner { uid, name }, metadata.mode() & 0o7777))
}

#[cfg(not(unix))]
fn owner(_: &std::fs::Metadata) -> Option<(Owner, u32)> {
    None
}

/// Looks up a user name in the contents of `/etc/passwd`.
#[cfg(unix)]
fn name_of(uid: u32, users: &str) -> Option<String> {
    users.lines().find_map(|line| {
        let mut fields = line.split(':');
        let name = fields.next().filter(|name| !name.is_empty())?;
        (fields.nth(1)?.parse() == Ok(uid)).then(|| name.to_owned())
    })
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn users_are_named_where_the_system_knows_them() {
        let users = "root:x:0:0:root:/root:/bin/bash\n# a note\n\nkafka:x:1000:1000::/opt/kafka:\n";
        assert_eq!(name_of(1000, users).as_deref(), Some("kafka"));
        assert_eq!(name_of(1001, users), None);
    }

    #[test]
    fn it_says_what_refuses_and_whose_it_is() {
        use std::os::unix::fs::PermissionsExt as _;
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.checkpoint");
        std::fs::write(&file, "").unwrap();
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).unwrap();
        let words = Denied::at(&file).to_string();
        assert!(words.starts_with("permission denied (owner "), "{words}");
        assert!(words.ends_with(", mode 0600)"), "{words}");
        let below = Denied::at(&folder.path().join("gone/b.log")).to_string();
        let above = format!("permission denied at {} (owner ", folder.path().display());
        assert!(below.starts_with(&above), "{below}");
    }
}
