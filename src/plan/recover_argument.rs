//! The options that a step passes to `kraftlens recover`.

use std::fmt;
use std::path::PathBuf;

/// One option of `kraftlens recover`. It is displayed as on the command line, without quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecoverArgument {
    /// Start from this copy of the metadata.
    Source(PathBuf),
    /// Leave out the dynamic configs with this key.
    DropConfig(String),
    /// Bring back this deleted topic.
    Undelete(String),
    /// Go on without this node.
    LostNode(i32),
    /// The Kafka release, which the operator has to fill in.
    Release,
}

impl fmt::Display for RecoverArgument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Source(path) => write!(f, "--source={}", path.display()),
            Self::DropConfig(key) => write!(f, "--drop-config={key}"),
            Self::Undelete(topic) => write!(f, "--undelete={topic}"),
            Self::LostNode(id) => write!(f, "--lost-node={id}"),
            Self::Release => f.write_str("--release=VERSION"),
        }
    }
}
