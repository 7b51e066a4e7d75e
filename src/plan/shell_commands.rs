//! The steps that change files, as lines for a POSIX shell. None deletes a file of Kafka's.

use super::{Action, FileEdit, Preparation};
use crate::base::text::shell_quote;
use crate::evidence::{Cluster, Node};
use itertools::Itertools as _;
use std::path::{Path, PathBuf};

/// A new directory for what is saved or moved away. Without the variable, the command fails.
const NEW_DIR: &str = r#""$(mktemp -d "${SAVE_DIR:?}/XXXXXX")""#;
const NEW_FILE: &str = r#""$(mktemp "${SAVE_DIR:?}/tar.XXXXXX")""#;

impl Action {
    /// The line that carries out a backup or an edit. There is none if the files are in an archive
    /// or a bundle, whose paths are not those on the nodes.
    pub fn shell_line(&self, cluster: &Cluster) -> Option<String> {
        if has_archive_or_bundle(cluster) {
            return None;
        }
        match self {
            Self::Backup { paths } => {
                let paths = paths.iter().map(|path| quote(path)).join(" ");
                Some(format!("tar -cSf {NEW_FILE} {paths}"))
            }
            Self::Edit { node, edit } => {
                let line = edit.shell_line();
                match edit.absent_log_dir(&cluster.nodes[*node]) {
                    Some(dir) => Some(format!("mkdir -p {} && {line}", quote(dir))),
                    None => Some(line),
                }
            }
            _ => None,
        }
    }

    /// The lines that have to be run before [`Self::tool_line`].
    pub(super) fn preparation_lines(&self, cluster: &Cluster) -> Vec<String> {
        match self {
            Self::Recover { preparations, .. } if !has_archive_or_bundle(cluster) => {
                preparations.iter().map(Preparation::shell_line).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Whether its [`Self::shell_line`] or its [`Self::preparation_lines`] write into SAVE_DIR.
    pub(super) fn uses_save_dir(&self, cluster: &Cluster) -> bool {
        if has_archive_or_bundle(cluster) {
            return false;
        }
        match self {
            Self::Backup { .. } => true,
            Self::Edit { edit, .. } => edit.uses_save_dir(),
            Self::Recover { preparations, .. } => {
                preparations.iter().any(Preparation::uses_save_dir)
            }
            _ => false,
        }
    }
}

impl FileEdit {
    /// The log directory that has to be created before a file can be written into it.
    fn absent_log_dir<'a>(&self, node: &'a Node) -> Option<&'a Path> {
        let Self::WriteMetaProperties { path, .. } = self else { return None };
        let disk = node.log_dirs.iter().find(|disk| path.parent() == Some(&disk.path))?;
        if disk.exists { None } else { Some(&disk.path) }
    }

    fn uses_save_dir(&self) -> bool {
        match self {
            Self::MoveAway { paths } => !is_only_lost_and_found(paths),
            Self::CopyLog { .. } | Self::RestoreLogDir { .. } => true,
            Self::Rename { .. }
            | Self::WriteMetaProperties { .. }
            | Self::DeleteAppleDoubles { .. }
            | Self::ChangeOwner { .. } => false,
        }
    }

    fn shell_line(&self) -> String {
        match self {
            Self::MoveAway { paths } => move_away_line(paths),
            Self::Rename { from, to } => format!("mv -n {} {}", quote(from), quote(to)),
            Self::CopyLog { from, to } => {
                let to = quote(to);
                format!("mkdir -p {to} && mv {to} {NEW_DIR} && cp -a {} {to}", quote(from))
            }
            Self::RestoreLogDir { from, to } => {
                // Unlike `*`, this includes .kafka_cleanshutdown. Only root may move lost+found.
                let to = quote(to);
                let entries = format!("find {to}/. ! -name . -prune ! -name lost+found");
                let moved = format!(r#"{entries} -exec sh -c 'mv "$@" "$0"' {NEW_DIR} {{}} +"#);
                format!("{moved} && cp -a {}/. {to}", quote(from))
            }
            Self::WriteMetaProperties { path, lines } => {
                let lines = lines.iter().map(|line| shell_quote(line)).join(" ");
                format!("printf '%s\\n' {lines} > {}", quote(path))
            }
            Self::DeleteAppleDoubles { path } => {
                format!("find {}/. -type f -name '._*' -delete", quote(path))
            }
            Self::ChangeOwner { path, uid } => format!("chown -R {uid} {}", quote(path)),
        }
    }
}

impl Preparation {
    fn uses_save_dir(&self) -> bool {
        match self {
            Self::CreateLogDir { .. } => false,
            Self::MoveAway { path, .. } => !is_only_lost_and_found(std::slice::from_ref(path)),
        }
    }

    fn shell_line(&self) -> String {
        match self {
            Self::CreateLogDir { path, .. } => format!("mkdir -p {}", quote(path)),
            Self::MoveAway { path, .. } => move_away_line(std::slice::from_ref(path)),
        }
    }
}

fn move_away_line(paths: &[PathBuf]) -> String {
    let quoted = paths.iter().map(|path| quote(path)).join(" ");
    if is_only_lost_and_found(paths) {
        // It belongs to root, so Kafka's user cannot move it. If it is not empty, this fails, and
        // somebody should look at what fsck has put there.
        return format!("rmdir {quoted}");
    }
    format!("mv {quoted} {NEW_DIR}")
}

fn is_only_lost_and_found(paths: &[PathBuf]) -> bool {
    matches!(paths, [path] if path.ends_with("lost+found"))
}

fn has_archive_or_bundle(cluster: &Cluster) -> bool {
    let has_archive = cluster.nodes.iter().any(|node| node.log.storage().archive().is_some());
    let has_bundle = cluster.nodes.iter().any(|node| node.bundled_at.is_some());
    // Only these give away a bundle whose manifest was deleted.
    let has_summaries = cluster.log_dirs().any(|disk| disk.has_only_summaries);

    has_archive || has_bundle || has_summaries
}

/// A path as one argument, which no program takes for an option.
fn quote(path: &Path) -> String {
    let text = path.to_string_lossy();
    let prefix = if text.starts_with('-') { "./" } else { "" };
    format!("{prefix}{}", shell_quote(&text))
}
