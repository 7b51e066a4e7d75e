//! The files that a report was made from.

use super::markup::{HeadingZone, table, text_to_html};
use super::{ClusterReport, Report};
use crate::base::problem::Defects;
use crate::base::text::{Thousands, counted, join_and};
use crate::evidence::series::CopyReceipt;
use crate::evidence::sha256_hex;
use crate::log::Log;
use crate::source::{SourceBuffers, Storage};
use maud::{Html, html};
use std::collections::BTreeMap;
use std::path::Path;

pub(super) fn to_html(inputs: &ClusterReport<'_>, report: &Report<'_>) -> Html {
    let ClusterReport { assessment, server_properties, older_copies, .. } = inputs;
    let cluster = &assessment.cluster;

    // The files by directory, each with the log that it belongs to.
    let mut dirs: BTreeMap<&Path, BTreeMap<&Path, &Log>> = BTreeMap::new();
    for node in &cluster.nodes {
        let log = &*node.log;
        let side = node.log.side_files();
        let others = [
            side.meta_properties.as_ref().map(|file| &*file.path),
            side.quorum_state.as_ref().map(|file| &*file.path),
            side.leader_epochs.as_ref().map(|file| &*file.path),
            side.partition_metadata.as_ref().map(|file| &*file.path),
            log.storage().archive().map(|archive| &**archive.path()),
        ];
        let files = log
            .files()
            .iter()
            .map(|file| &*file.path)
            .chain(log.snapshot_paths().map(|path| &**path));
        let files = files
            .chain(log.ignored_files().iter().map(|file| &*file.path))
            .chain(others.into_iter().flatten());
        for path in
            files.chain(server_properties.iter().chain(&node.config).map(|file| &*file.path))
        {
            dirs.entry(path.parent().unwrap_or(path)).or_default().insert(path, log);
        }
    }
    let head = &["File", "Bytes", "SHA-256"][..if report.shows_checksums { 3 } else { 2 }];
    let mut rows = Vec::new();
    for (dir, files) in &dirs {
        rows.push(html! {
            tr.directory { td colspan=(head.len()) { (text_to_html(&dir.to_string_lossy())) } }
        });
        for (path, log) in files {
            rows.push(file_row(path, log, report.shows_checksums));
        }
    }
    let partitions: usize = cluster.log_dirs().map(|dir| dir.partitions.len()).sum();
    html! {
        p.intro {
            "Read from "
            (text_to_html(&join_and(report.input_paths.iter().map(|path| path.display()))))
            "."
            @if partitions > 0 {
                " The names and ids of " (Thousands(partitions as u64))
                " partition directories were checked too."
            }
            " No file was changed."
        }
        (table(head, rows.into_iter()))
        @if cluster.superseded_copy_count > 0 {
            p.intro {
                "The history also comes from "
                (counted(cluster.superseded_copy_count, "older copy", "older copies")) "."
            }
        }
        @if !older_copies.is_empty() { (older_copies_table(older_copies, inputs.zone())) }
    }
}

fn file_row(path: &Path, log: &Log, shows_checksum: bool) -> Html {
    let (size, hash) = size_and_sha256(path, log, shows_checksum).unzip();
    // How well an archive compresses depends on the secrets in it.
    let is_archive = log.storage().archive().is_some_and(|archive| **archive.path() == *path);
    let size = match size {
        _ if is_archive && !shows_checksum && !log.is_masked() => String::new(),
        Some(size) => Thousands(size).to_string(),
        None => "unknown".to_owned(),
    };
    html! { tr.file {
        td { (text_to_html(&path.file_name().unwrap_or_default().to_string_lossy())) }
        td.number { (size) }
        @if shows_checksum {
            td.hash { (hash.flatten().as_deref().unwrap_or("could not be read")) }
        }
    } }
}

fn older_copies_table(copies: &[CopyReceipt], zone: HeadingZone) -> Html {
    let rows = copies.iter().map(|copy| {
        html! {
            tr.file {
                td { (text_to_html(&copy.path)) }
                td { (zone.format(copy.to)) }
                td.hash { (copy.sha256.as_deref().unwrap_or("not a single file")) }
            }
        }
    });
    table(&["Copy", "Last record", "SHA-256"], rows)
}

/// The size of a file, and its SHA-256 if that is wanted and the file can be read.
fn size_and_sha256(path: &Path, log: &Log, computes_sha256: bool) -> Option<(u64, Option<String>)> {
    let hash = |bytes: &[u8]| computes_sha256.then(|| sha256_hex(bytes));
    // On a running node, the file may have grown since these bytes were read.
    if let Some(file) = log.file(path) {
        return Some((file.size, hash(log.buffers().bytes(file.buffer))));
    }
    // Opening a path would look into an archive.
    let storage = if Storage::Disk.is_file(path) { &Storage::Disk } else { log.storage() };
    let source = SourceBuffers::default();
    let buffer = computes_sha256
        .then(|| storage.load(&source, path, log.options().mmap, &mut Defects::default()).ok());
    Some((storage.size(path)?, buffer.flatten().and_then(|buffer| hash(source.bytes(buffer)))))
}
