//! A backup that is printed has the messages. The clusters are those of
//! `tests/data/chaos/last-copies.tar.zst`.

use crate::assessed::{assess_path, assess_paths};
use crate::cli::{arg, kraftlens};
use crate::recover::Drill;
use crate::support::{case, copy_dir, project, unpack, walk};
use kraftlens::internal::plan::{Action, Assessment, FileEdit};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const FIRST_SEGMENT: &str = "00000000000000000000.log";

pub(crate) fn saved_cluster(name: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(&project().join("tests/data/chaos/last-copies.tar.zst"), name, temp.path());
    (temp, dir)
}

/// Pastes the commands of these steps into a shell. Returns SAVE_DIR, with each tar unpacked.
fn run_steps(answer: &Assessment, is_wanted: impl Fn(&Action) -> bool) -> TempDir {
    let saved = tempfile::tempdir().unwrap();
    for step in answer.plan.steps.iter().filter(|step| is_wanted(&step.action)) {
        let line = step.action.shell_line(&answer.cluster).unwrap();
        let ran = Command::new("sh").args(["-c", &line]).env("SAVE_DIR", saved.path()).output();
        assert!(ran.unwrap().status.success(), "{line}");
    }

    for file in walk(saved.path()) {
        if file.file_name().unwrap().to_string_lossy().starts_with("tar.") {
            tar::Archive::new(fs::File::open(&file).unwrap()).unpack(saved.path()).unwrap();
        }
    }
    saved
}

/// Asserts that the printed backups have the bytes of these files, and not just links to them.
#[track_caller]
fn assert_backed_up(answer: &Assessment, files: &[PathBuf]) {
    let saved = run_steps(answer, |action| matches!(action, Action::Backup { .. }));
    for file in files {
        let copy = saved.path().join(file.strip_prefix("/").unwrap());
        let is_in_backup = copy
            .canonicalize()
            .is_ok_and(|it| it.starts_with(saved.path().canonicalize().unwrap()));
        assert!(is_in_backup, "{file:?}");

        let bytes = fs::read(file).unwrap();
        assert!(!bytes.is_empty() && fs::read(&copy).unwrap() == bytes, "{file:?}");
    }
}

/// Moves a file or directory to `volume`, and leaves a link in its place.
fn replace_with_link(path: &Path, volume: &Path) {
    fs::rename(path, volume).unwrap();
    symlink(volume, path).unwrap();
}

pub(super) fn nodes_in(dir: &Path, ids: &[i32]) -> Vec<PathBuf> {
    ids.iter().map(|id| dir.join(format!("node-{id}"))).collect()
}

#[test]
fn backup_of_linked_log_directories_has_the_messages() {
    let (_temp, dir) = saved_cluster("linked-dirs");
    assert!(dir.join("node-4/data").is_symlink());

    let files = [
        dir.join("node-4/data/orders-0").join(FIRST_SEGMENT),
        dir.join("node-5/data/orders-0").join(FIRST_SEGMENT),
        dir.join("node-1/data/__cluster_metadata-0").join(FIRST_SEGMENT),
    ];
    assert_backed_up(&assess_paths(&nodes_in(&dir, &[1, 4, 5])), &files);
}

#[test]
fn backup_follows_links_inside_a_log_directory() {
    let (temp, dir) = saved_cluster("linked-dirs");
    let answer = assess_paths(&nodes_in(&dir, &[1, 4, 5]));

    let partition = dir.join("node-4/data/orders-0");
    let metadata = dir.join("node-1/data/__cluster_metadata-0");
    replace_with_link(&partition, &temp.path().join("partition"));
    replace_with_link(&metadata, &temp.path().join("metadata"));
    assert_backed_up(&answer, &[partition.join(FIRST_SEGMENT), metadata.join(FIRST_SEGMENT)]);
}

#[test]
fn copy_of_a_linked_replica_does_not_share_its_files() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("cluster");
    copy_dir(&case("partitions/empty-last-leader"), &dir);
    let answer = assess_path(&dir);

    for node in ["node-4", "node-5"] {
        replace_with_link(&dir.join(node).join("data/orders-0"), &temp.path().join(node));
    }
    run_steps(&answer, |it| matches!(it, Action::Edit { edit: FileEdit::CopyLog { .. }, .. }));

    let copy = dir.join("node-6/data/orders-0");
    assert!(!copy.is_symlink());
    assert!(fs::metadata(copy.join(FIRST_SEGMENT)).unwrap().len() > 0);
}

#[test]
fn file_that_a_step_overwrites_is_saved_first() {
    let drill = crate::predict::premises::sound_cluster();
    fs::write(drill.path("broker-4/data/orders-0/partition.metadata"), "versi").unwrap();

    let answer = assess_path(drill.root());
    let saved = run_steps(&answer, |action| matches!(action, Action::Edit { .. }));
    let contents = walk(saved.path()).into_iter().filter_map(|file| fs::read(file).ok());
    assert_eq!(Vec::from_iter(contents), [b"versi"]);
}

/// The backups and edits for a bundle of a cluster, which must be those for an archive of it.
fn describe_steps_for_packed(nodes: &Path) -> String {
    let temp = tempfile::tempdir().unwrap();
    let bundle = temp.path().join("copy.tar.gz");
    assert_eq!(kraftlens(["bundle", arg(nodes), "--out", arg(&bundle)]).status, 0);

    let archive = temp.path().join("copy.tar");
    let mut builder = tar::Builder::new(fs::File::create(&archive).unwrap());
    builder.append_dir_all("copy", nodes).unwrap();
    builder.finish().unwrap();

    let [of_bundle, of_archive] = [bundle, archive].map(|input| {
        let answer = assess_path(&input);
        let mut text = String::new();
        for (index, step) in answer.plan.steps.iter().enumerate() {
            if matches!(step.action, Action::Backup { .. } | Action::Edit { .. }) {
                assert!(!step.action.node_ids(&answer.cluster).is_empty(), "{step:?}");
                text += &answer.plan.describe_step(index, &answer.cluster);
            }
        }
        text
    });
    assert!(!of_archive.contains("copy.tar"), "{of_archive}");
    assert!(of_bundle.starts_with(of_archive.split(". ").next().unwrap()), "{of_bundle}");
    of_bundle
}

#[test]
fn steps_for_archives_and_bundles_name_the_node_and_no_path_in_the_copy() {
    let edit = describe_steps_for_packed(&case("partitions/empty-last-leader"));
    let backup = describe_steps_for_packed(&case("disks/last-copies-on-stopped-brokers"));
    insta::assert_snapshot!(format!("{edit}\n{backup}"));
}

/// The commands on the page for the truncated snapshot: a backup, and the edits after it.
fn printed_commands(drill: &Drill) -> String {
    let page = kraftlens(["audit", arg(drill.root())]).out;
    let lines = page.lines().map(str::trim_start);
    let commands =
        lines.filter(|line| ["pack()", "BACKUP=", "(: "].iter().any(|it| line.starts_with(it)));
    let commands = Vec::from_iter(commands);
    assert!(commands.len() > 2 && !page.contains("\n       NEW="), "{page}");
    commands.join("\n") + "\necho the shell is still there"
}

/// Pastes them into a shell whose `tar` is this script. Returns the files in SAVE_DIR, which had
/// the file `earlier`.
fn paste_with_tar(drill: &Drill, tar: &str) -> Vec<String> {
    let saved = tempfile::tempdir().unwrap();
    fs::write(saved.path().join("earlier"), "a backup").unwrap();
    let script = format!("tar() {{ {tar}; }}\n{}", printed_commands(drill));
    let mut shell = Command::new("sh");
    shell.args(["-c", &script]).env("SAVE_DIR", saved.path()).env("BACKUP", "from an earlier run");
    assert!(shell.output().unwrap().stdout.ends_with(b"the shell is still there\n"));

    let files = walk(saved.path()).into_iter();
    files.map(|file| file.file_name().unwrap().to_string_lossy().into_owned()).collect()
}

#[test]
fn backup_works_with_a_tar_that_rejects_sparse_files() {
    let drill = Drill::new("truncated-snapshot");
    let files_before = walk(drill.root()).len();
    let like_busybox = r#"case $1 in --version | *S*) return 1;; esac; command tar "$@""#;
    let saved = paste_with_tar(&drill, like_busybox);
    assert_eq!(saved.iter().filter(|name| name.starts_with("tar.")).count(), 1, "{saved:?}");
    assert!(walk(drill.root()).len() < files_before);
}

#[test]
fn failed_backup_leaves_no_file_and_no_later_command_runs() {
    let drill = Drill::new("truncated-snapshot");
    let files_before = walk(drill.root());
    let gnu_on_a_full_disk =
        r#"[ $1 = --version ] && echo GNU tar || { echo half > "$2"; return 2; }"#;
    for tar in [gnu_on_a_full_disk, "return 1"] {
        assert_eq!(paste_with_tar(&drill, tar), ["earlier"], "{tar}");
        assert_eq!(walk(drill.root()), files_before, "{tar}");
    }
}
