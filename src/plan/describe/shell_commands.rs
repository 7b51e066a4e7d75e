//! The steps that change files, as lines for a POSIX shell. None deletes a file of Kafka's.
//!
//! They are pasted into the operator's own shell, so none may end it or change its options.

use crate::base::text::{shell_quote, shell_quote_path};
use crate::evidence::{Cluster, Node};
use crate::plan::{Action, FileEdit, Preparation};
use itertools::Itertools as _;
use std::path::{Path, PathBuf};

/// Creates the directory for what is moved away. This must be a command of its own: as an argument,
/// a failure would leave an empty word, which BusyBox's `mv` takes for the root directory.
const CREATE_NEW_DIR: &str = r#"NEW=$(mktemp -d "${SAVE_DIR:?}/XXXXXX")"#;

/// Without -h, tar stores a log directory that is a link as just that link. Only GNU tar needs -S to
/// keep the padded indexes sparse, and BusyBox rejects it. GNU tar also exits with 1 if a running
/// broker has changed a file, whereas for the others that is a failure.
const DEFINE_PACK: &str = concat!(
    "pack() { if tar --version 2>&1 | grep -q 'GNU tar'; ",
    r#"then tar -chSf "$@" || [ $? = 1 ]; else tar -chf "$@"; fi; }"#
);
/// Begins each line that needs the backup. The subshell keeps the failure from ending a script.
pub(super) const IF_BACKED_UP: &str = r#"(: "${BACKUP:?take the backup first}") &&"#;

/// Sets BACKUP to the new file only once that is complete, and removes it otherwise.
fn backup_lines(paths: &[PathBuf]) -> String {
    let paths = paths.iter().map(|path| quote(path)).join(" ");
    let create = r#"BACKUP=; NEW=$(mktemp "${SAVE_DIR:?}/tar.XXXXXX")"#;
    let finish = r#"BACKUP=$NEW || { rm -f "$NEW"; false; }"#;
    format!("{DEFINE_PACK}\n{create} && pack \"$NEW\" {paths} && {finish}")
}

impl Action {
    /// The line that carries out an edit, or the two for a backup. There is none if the files are in
    /// an archive or a bundle, whose paths are not those on the nodes.
    pub fn shell_line(&self, cluster: &Cluster) -> Option<String> {
        if cluster.has_archive_or_bundle() {
            return None;
        }
        match self {
            Self::Backup { paths } => Some(backup_lines(paths)),
            Self::Edit { node, edit } => {
                let node = &cluster.nodes[*node];
                let mut commands = Vec::new();
                if let Some(dir) = edit.absent_log_dir(node) {
                    commands.push(format!("mkdir -p {}", quote(dir)));
                }
                if let Some(file) = edit.overwritten_file(node) {
                    commands.push(move_away_line(&[file.to_owned()]));
                }
                commands.push(edit.shell_line());
                Some(commands.join(" && "))
            }
            _ => None,
        }
    }

    /// The lines that have to be run before [`Self::tool_line`].
    pub(super) fn preparation_lines(&self, cluster: &Cluster) -> Vec<String> {
        match self {
            Self::Recover { preparations, .. } if !cluster.has_archive_or_bundle() => {
                preparations.iter().map(Preparation::shell_line).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Whether its [`Self::shell_line`] or its [`Self::preparation_lines`] write into SAVE_DIR.
    pub(super) fn uses_save_dir(&self, cluster: &Cluster) -> bool {
        if cluster.has_archive_or_bundle() {
            return false;
        }
        match self {
            Self::Backup { .. } => true,
            Self::Edit { node, edit } => {
                edit.uses_save_dir() || edit.overwritten_file(&cluster.nodes[*node]).is_some()
            }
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

    /// The existing file in whose place it writes another.
    pub(super) fn overwritten_file(&self, node: &Node) -> Option<&Path> {
        let Self::WriteMetaProperties { path, .. } = self else { return None };
        let disk = node.log_dirs.iter().find(|disk| path.starts_with(&disk.path))?;
        if disk.storage.is_file(path) { Some(path) } else { None }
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
                // Without -L, the copy of a link would share the files of its source.
                let to = quote(to);
                let moved = format!(r#"mkdir -p {to} && mv {to} "$NEW""#);
                format!("{CREATE_NEW_DIR} && {moved} && cp -aL {} {to}", quote(from))
            }
            Self::RestoreLogDir { from, to } => {
                // Unlike `*`, this includes .kafka_cleanshutdown. Only root may move lost+found.
                let to = quote(to);
                let entries = format!("find {to}/. ! -name . -prune ! -name lost+found");
                let moved = format!(r#"{entries} -exec sh -c 'mv "$@" "$0"' "$NEW" {{}} +"#);
                format!("{CREATE_NEW_DIR} && {moved} && cp -aL {}/. {to}", quote(from))
            }
            Self::WriteMetaProperties { path, lines } => {
                let lines = lines.iter().map(|line| shell_quote(line)).join(" ");
                format!("printf '%s\\n' {lines} > {}", quote(path))
            }
            Self::DeleteAppleDoubles { path } => {
                // Not every BusyBox has `-delete`.
                format!("find {}/. -type f -name '._*' -exec rm -f {{}} +", quote(path))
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
    format!(r#"{CREATE_NEW_DIR} && mv {quoted} "$NEW""#)
}

fn is_only_lost_and_found(paths: &[PathBuf]) -> bool {
    matches!(paths, [path] if path.ends_with("lost+found"))
}

/// A path as one argument, which no program takes for an option.
fn quote(path: &Path) -> String {
    let prefix = if path.to_string_lossy().starts_with('-') { "./" } else { "" };
    format!("{prefix}{}", shell_quote_path(path))
}
