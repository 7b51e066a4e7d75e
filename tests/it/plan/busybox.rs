//! Each shell step as it runs in the official Kafka image: with BusyBox alone, and without a locale.
//! `.ci/run test` runs these if BusyBox is installed.

use crate::assessed::assess_path;
use crate::recover::Drill;
use crate::support::walk;
use kraftlens::internal::plan::{Action, Assessment, FileEdit};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{MetadataExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const FILES: [(&str, &str); 5] = [
    ("data/.kafka_cleanshutdown", "live mark"),
    ("data/p-0/0.log", "live messages"),
    ("data/p-0/._0.log", "from macOS"),
    ("old/.kafka_cleanshutdown", "old mark"),
    ("old/p-0/0.log", "old messages"),
];

struct Host {
    temp: TempDir,
    /// Its name has a space, an apostrophe and a letter in ISO-8859-1.
    home: PathBuf,
    answer: Assessment,
}

impl Host {
    fn new() -> Self {
        let temp = tempfile::tempdir().unwrap();
        let home = temp.path().join(OsStr::from_bytes(b"caf\xe9's node"));
        for (name, content) in FILES {
            let path = home.join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }
        symlink("old", home.join("link")).unwrap();

        let bin = temp.path().join("bin");
        fs::create_dir(&bin).unwrap();
        fs::create_dir(temp.path().join("saved")).unwrap();
        let installed = Command::new("busybox").args(["--install", "-s"]).arg(bin).status();
        assert!(installed.unwrap().success());
        Self { temp, home, answer: assess_path(Drill::healthy().root()) }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.home.join(name)
    }

    fn saved(&self) -> PathBuf {
        self.temp.path().join("saved")
    }

    /// Pastes a step after the line `setup`. Returns whether it succeeded.
    fn paste(&self, setup: &str, action: &Action) -> bool {
        let line = action.shell_line(&self.answer.cluster).unwrap();
        let bin = self.temp.path().join("bin");
        let mut shell = Command::new(bin.join("sh"));
        shell.env_clear().env("PATH", bin).env("SAVE_DIR", self.saved());
        let output = shell.args(["-c", &format!("{setup}\n{line}\necho status $?")]).output();

        let out = String::from_utf8(output.unwrap().stdout).unwrap();
        assert!(out.starts_with("status "), "{line} ended the shell, or printed {out}");
        out == "status 0\n"
    }

    fn edit(&self, edit: FileEdit) {
        assert!(self.paste("", &Action::Edit { node: 0, edit }));
    }

    fn edits_that_move_files_away(&self) -> [FileEdit; 3] {
        let paths = vec![self.path("data/p-0"), self.path("data/.kafka_cleanshutdown")];
        [
            FileEdit::MoveAway { paths },
            FileEdit::CopyLog { from: self.path("link/p-0"), to: self.path("data/p-0") },
            FileEdit::RestoreLogDir { from: self.path("link"), to: self.path("data") },
        ]
    }
}

fn files_in(dir: &Path) -> BTreeMap<PathBuf, String> {
    let read = |path: PathBuf| Some((path.clone(), fs::read_to_string(path).ok()?));
    walk(dir).into_iter().filter_map(read).collect()
}

fn contents_in(dir: &Path) -> Vec<String> {
    let mut contents = Vec::from_iter(files_in(dir).into_values());
    contents.sort();
    contents
}

#[test]
#[ignore = "needs BusyBox"]
fn backup_follows_links() {
    let host = Host::new();
    assert!(host.paste("", &Action::Backup { paths: vec![host.path("link")] }));

    let [backup]: [PathBuf; 1] = walk(&host.saved()).try_into().unwrap();
    let unpacked = host.path("unpacked");
    tar::Archive::new(fs::File::open(backup).unwrap()).unpack(&unpacked).unwrap();
    assert_eq!(contents_in(&unpacked), ["old mark", "old messages"]);
}

#[test]
#[ignore = "needs BusyBox"]
fn failed_backup_removes_only_its_own_file() {
    let host = Host::new();
    fs::write(host.saved().join("tar.earlier"), "earlier").unwrap();
    for (setup, dir) in
        [("unset SAVE_DIR", "data"), ("ulimit -c 0; ulimit -f 1", "data"), ("", "absent")]
    {
        let setup = format!("NEW=$SAVE_DIR/tar.earlier; {setup}");
        let backup = Action::Backup { paths: vec![host.path("old"), host.path(dir)] };
        assert!(!host.paste(&setup, &backup), "{setup}");
        assert_eq!(contents_in(&host.saved()), ["earlier"], "{setup}");
    }
}

#[test]
#[ignore = "needs BusyBox"]
fn what_is_moved_away_is_kept() {
    let expected: [[&[&str]; 2]; 3] = [
        [&[], &["from macOS", "live mark", "live messages"]],
        [&["live mark", "old messages"], &["from macOS", "live messages"]],
        [&["old mark", "old messages"], &["from macOS", "live mark", "live messages"]],
    ];
    for (index, [left, saved]) in expected.into_iter().enumerate() {
        let host = Host::new();
        host.edit(host.edits_that_move_files_away()[index].clone());
        assert_eq!(contents_in(&host.path("data")), left, "{index}");
        assert_eq!(contents_in(&host.saved()), saved, "{index}");
    }
}

#[test]
#[ignore = "needs BusyBox"]
fn nothing_is_moved_without_a_place_for_it() {
    let host = Host::new();
    let before = files_in(&host.home);

    // These only leave a trace. Without a target, the real ones would move files to `/`.
    let trace = host.saved().join("trace");
    let fake = format!("mv() {{ echo > '{}'; }}; find() {{ mv; }}", trace.display());

    for edit in host.edits_that_move_files_away() {
        let action = Action::Edit { node: 0, edit };
        for setup in ["unset SAVE_DIR", "SAVE_DIR=$SAVE_DIR/absent"] {
            assert!(!host.paste(&format!("{fake}; {setup}"), &action), "{action:?}");
            assert!(!trace.exists() && files_in(&host.home) == before, "{action:?}");
        }
    }
}

#[test]
#[ignore = "needs BusyBox"]
fn other_edits_have_their_effect() {
    let host = Host::new();
    let data = host.path("data");
    fs::create_dir(data.join("lost+found")).unwrap();
    host.edit(FileEdit::MoveAway { paths: vec![data.join("lost+found")] });
    host.edit(FileEdit::DeleteAppleDoubles { path: data.clone() });
    host.edit(FileEdit::Rename { from: data.join("p-0"), to: data.join("q-0") });
    host.edit(FileEdit::ChangeOwner { path: data.clone(), uid: data.metadata().unwrap().uid() });
    let lines = vec!["version=1".to_owned(), r"cluster.id=%s\r".to_owned()];
    host.edit(FileEdit::WriteMetaProperties { path: data.join("meta.properties"), lines });

    let expected = [
        (".kafka_cleanshutdown", "live mark"),
        ("meta.properties", "version=1\ncluster.id=%s\\r\n"),
        ("q-0/0.log", "live messages"),
    ];
    let expected = expected.map(|(name, content)| (data.join(name), content.to_owned()));
    assert_eq!(files_in(&data), BTreeMap::from(expected));
    assert!(!data.join("lost+found").exists());
}
