//! What holds for the `--out` of every command that has one.

use crate::cli::{arg, command, kraftlens};
use crate::recover::Drill;
use crate::support::walk;
use kraftlens::internal::cli;
use std::fs;
use std::os::unix::fs::symlink;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::Stdio;
use tempfile::tempdir;

fn commands_with_out() -> Vec<String> {
    let mut names = Vec::new();
    for command in cli::command().get_subcommands() {
        if command.get_arguments().any(|arg| arg.get_long() == Some("out")) {
            names.push(command.get_name().to_owned());
        }
    }
    assert!(names.contains(&"recover".to_owned()));
    names
}

fn contents(dir: &Path) -> Vec<Vec<u8>> {
    walk(dir).iter().map(|path| fs::read(path).unwrap()).collect()
}

fn force(name: &str, input: &Path, out: &Path) -> i32 {
    kraftlens([name, arg(input), "--out", arg(out), "--force"]).status
}

#[test]
fn baseline_is_not_written_among_the_inputs() {
    let drill = Drill::healthy();
    for (name, is_allowed) in [("broker-4/data/accepted.json", false), ("accepted.json", true)] {
        let out = drill.path(name);
        kraftlens(["audit", arg(&drill.path("broker-4")), "--write-baseline", arg(&out)]);
        assert_eq!(out.exists(), is_allowed, "{name}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_input_is_replaced() {
    let drill = Drill::healthy();
    let elsewhere = tempdir().unwrap();
    symlink(drill.path("broker-4"), elsewhere.path().join("link")).unwrap();
    let before = contents(drill.root());

    for name in commands_with_out() {
        for out in [
            drill.path("broker-4/server.properties"),
            drill.path("broker-4/data/meta.properties"),
            drill.path("absent/../broker-4/data/new"),
            elsewhere.path().join("link/server.properties"),
        ] {
            assert_eq!(force(&name, drill.root(), &out), 2, "{name} {out:?}");
            assert!(contents(drill.root()) == before, "{name} {out:?}");
        }
    }

    // Beside the nodes there is room.
    for name in commands_with_out() {
        force(&name, drill.root(), &drill.path("out"));
        fs::rename(drill.path("out"), elsewhere.path().join(&name)).expect(&name);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn archive_found_in_a_directory_is_not_replaced() {
    let drill = Drill::healthy();
    let bundles = tempdir().unwrap();
    let bundle = bundles.path().join("all.tar.gz");
    kraftlens(["bundle", arg(drill.root()), "--reveal", "--out", arg(&bundle)]);
    let before = fs::read(&bundle).unwrap();

    for name in commands_with_out() {
        assert_eq!(force(&name, bundles.path(), &bundle), 2, "{name}");
        assert!(fs::read(&bundle).unwrap() == before, "{name}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn export_follows_no_link_below_its_directory() {
    let drill = Drill::healthy();
    let node = drill.path("broker-4");
    let first = tempdir().unwrap();
    let named_link = drill.path("link");
    symlink(first.path(), &named_link).unwrap();
    assert_eq!(force("export", &node, &named_link), 0);

    let table = walk(&first.path().join("topics")).remove(0);
    let relative = table.strip_prefix(first.path()).unwrap();
    for place in relative.ancestors().filter(|place| *place != Path::new("")) {
        let out = tempdir().unwrap();
        let victim = tempdir().unwrap();
        let link = out.path().join(place);
        fs::create_dir_all(link.parent().unwrap()).unwrap();
        symlink(victim.path(), &link).unwrap();

        assert_eq!(force("export", &node, out.path()), 2, "{place:?}");
        assert_eq!(victim.path().read_dir().unwrap().count(), 0, "{place:?}");
    }
}

/// Sends a signal as soon as a command has begun to write. Returns whether that ended it.
#[expect(unsafe_code, reason = "starting kill(1) takes longer than the write")]
fn interrupt(name: &str, input: &Path, signal: i32) -> bool {
    use std::os::unix::process::CommandExt as _;

    let dir = tempdir().unwrap();
    let mut command = command();
    command.args([name, arg(input), "--reveal", "--out", arg(&dir.path().join("out"))]);
    // Tests that run in the background inherit an ignored SIGINT.
    // SAFETY: signal(2) may be called between fork and exec.
    unsafe {
        command.pre_exec(move || {
            libc::signal(signal, libc::SIG_DFL);
            Ok(())
        });
    }
    let mut child = command.stdout(Stdio::null()).spawn().unwrap();
    while walk(dir.path()).is_empty() {
        if child.try_wait().unwrap().is_some() {
            return false;
        }
        std::thread::sleep(std::time::Duration::from_millis(1));
    }
    // SAFETY: the child has not been waited for, so the id is still its own.
    unsafe { libc::kill(child.id().cast_signed(), signal) };

    let status = child.wait().unwrap();
    let left = walk(dir.path());
    assert!(!left.iter().any(|path| arg(path).ends_with(".partial")), "{name}: {left:?}");
    status.signal() == Some(signal) && left.is_empty()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn signal_leaves_no_hidden_file() {
    let drill = Drill::healthy();
    for name in ["bundle", "export"] {
        for signal in [libc::SIGINT, libc::SIGTERM, libc::SIGHUP] {
            // The command may finish before the signal arrives.
            assert!((0..20).any(|_| interrupt(name, drill.root(), signal)), "{name} {signal}");
        }
    }
}

#[test]
fn no_output_goes_into_a_log_directory_that_was_not_given() {
    let drill = crate::recover::Drill::healthy();
    let metadata = crate::support::walk(&drill.path("broker-4/data/__cluster_metadata-0"));
    let segment = metadata.iter().find(|path| arg(path).ends_with(".log")).unwrap();

    for name in ["report", "export"] {
        for place in ["broker-4/data", "broker-4/data/orders-0", "controller-1/data", "broker-4"] {
            let out = drill.path(place).join(name);
            let ran = kraftlens([name, arg(segment), "--out", arg(&out), "--force"]);
            assert_eq!(out.exists(), place == "broker-4", "{name} {place}: {}", ran.err);
        }
    }
}

#[test]
fn file_on_stdin_is_not_replaced() {
    let drill = crate::recover::Drill::healthy();
    let input = drill.path("in.tar.gz");
    kraftlens(["bundle", arg(&drill.path("broker-4")), "--out", arg(&input)]);
    let before = fs::read(&input).unwrap();

    for (out, status) in [(&input, 2), (&drill.path("other"), 0)] {
        let mut command = crate::cli::command();
        command.args(["report", "-", "--force", "--out", arg(out)]);
        command.stdin(fs::File::open(&input).unwrap());
        assert_eq!(command.output().unwrap().status.code(), Some(status));
    }
    assert_eq!(fs::read(&input).unwrap(), before);
}
