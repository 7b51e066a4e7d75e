//! A printed command works with the operator's tools, or says which it needs. What each release's
//! kafka-configs.sh did with these commands is in tests/data/tools/README.md.

use crate::cli::{arg, kraftlens};
use crate::support::{builder, project, unpack};

fn run(command: &str, cluster: &str, more: &[&str]) -> String {
    let temp = tempfile::tempdir().unwrap();
    let path = unpack(&project().join("tests/data/tools/clusters.tar.zst"), cluster, temp.path());
    kraftlens([&[command, arg(&path)], more].concat()).out
}

#[test]
fn command_for_a_stopped_node_names_every_voter() {
    let out = run("audit", "stopped-voter", &[]);
    let voters = "--bootstrap-controller localhost:19091,localhost:19092,localhost:19093 --alter";
    assert!(out.contains(voters) && !out.contains("This needs the"), "{out}");
}

#[test]
fn step_names_the_release_whose_tool_it_needs() {
    for (cluster, release) in [
        ("refused-topic", "4.3"),
        ("stopped-broker", "4.3"),
        ("password", "4.0"),
        ("unknown-key", "4.0"),
    ] {
        let out = run("audit", cluster, &[]);
        let note = format!("This needs the kafka-configs.sh of Kafka {release} or later");
        assert!(out.contains(&note), "{cluster}: {out}");
    }
}

#[test]
fn hint_of_preflight_lists_the_topic() {
    let out = run("preflight", "unknown-key", &["4.1"]);
    let hint = out.split('`').find(|part| part.starts_with("audit --only")).unwrap();
    let options = Vec::from_iter(hint.split(' ').skip(1));
    assert!(run("audit", "unknown-key", &options).contains("segment.bytes"), "{hint}");
}

#[test]
fn revert_script_sets_a_locale_only_for_a_name_outside_ascii() {
    for (client, needs_locale) in [("müller", true), ("miller", false)] {
        let temp = tempfile::tempdir().unwrap();
        let [before, after] = [1.0, 2.0].map(|rate| {
            let dir = temp.path().join(rate.to_string());
            let quota =
                builder::quota(&[("client-id", Some(client))], "request_percentage", Some(rate));
            builder::write(&dir, &[quota]);
            dir
        });
        let script = kraftlens(["diff", arg(&before), arg(&after), "-ocommands"]).out;
        assert!(script.contains("kafka-configs.sh"), "{script}");
        assert_eq!(script.contains("export LC_ALL=C.UTF-8"), needs_locale, "{script}");
    }
}

#[test]
fn step_keeps_the_bytes_of_a_folder_name_in_latin1() {
    use std::os::unix::ffi::OsStrExt as _;
    let temp = tempfile::tempdir().unwrap();
    let folder = temp.path().join(std::ffi::OsStr::from_bytes(b"caf\xe9"));
    crate::support::copy_dir(&crate::support::samples().join("broken"), &folder);
    let out = kraftlens(["audit".as_ref(), folder.as_os_str()]).out;
    assert!(out.contains(r"caf$'\xe9'/node-1/data"), "{out}");
    assert!(out.contains("kraftlens recover PATH... --out"), "{out}");
}

#[test]
fn suggested_command_keeps_the_bytes_of_a_folder_name_in_latin1() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt as _;
    let temp = tempfile::tempdir().unwrap();
    let folder = temp.path().join(OsStr::from_bytes(b"caf\xe9"));
    crate::support::copy_dir(&crate::support::samples().join("demo"), &folder);

    for (name, operand) in [("records", "7"), ("ls", "/absent")] {
        let err = kraftlens([OsStr::new(name), folder.as_os_str(), OsStr::new(operand)]).err;
        let command = format!(r"kraftlens {name} {}/caf$'\xe9'", arg(temp.path()));
        assert!(err.contains(&command), "{err}");
    }
}
