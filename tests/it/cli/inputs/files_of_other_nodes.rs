//! The `server.properties` of nodes whose directories are not here is used, or a note says why not.

use super::described_configs::Folder;
use crate::support::copy_dir;
use std::fs;

const GATE: &str = "--only settings --fail-on high";
const CHANGE: &str = "retention falls from 7 days to 2 hours";

fn copies() -> Folder {
    Folder::unpack("beside-a-controller", "")
}

#[test]
fn a_gate_reads_the_brokers_files_beside_a_controller() {
    let folder = copies();
    let output = folder.expect(&format!("diff @/before @/after {GATE}"), 1);
    assert!(output.out.contains(CHANGE), "{}", output.out);

    let output = folder.expect(&format!("diff @/before @/near-miss {GATE}"), 0);
    assert_eq!(output.err, "");
}

#[test]
fn a_gate_reads_them_in_nightly_copies() {
    let folder = copies();
    fs::remove_dir_all(folder.join("near-miss")).unwrap();
    let output = folder.expect(&format!("diff @ --from 177 {GATE}"), 1);
    assert!(output.out.contains(CHANGE), "{}", output.out);
}

#[test]
fn bundles_answer_as_their_folders() {
    let folder = copies();
    folder.expect("bundle @/before --out @/before.tar.gz", 0);
    folder.expect("bundle @/near-miss --out @/near-miss.tar.gz", 0);
    folder.expect(
        "bundle @/after/node-1 --server-properties @/after/broker-4.properties --out @/after.tar.gz",
        0,
    );

    let output = folder.expect(&format!("diff @/before.tar.gz @/after.tar.gz {GATE}"), 1);
    assert!(output.out.contains(CHANGE), "{}", output.out);
    folder.expect(&format!("diff @/before.tar.gz @/near-miss.tar.gz {GATE}"), 0);

    let output = folder.expect("list @/after.tar.gz static-configs --reveal", 0);
    assert!(!output.out.contains("ScramLoginModule"), "{}", output.out);
}

#[test]
fn a_foreign_file_gets_a_note_and_an_example_does_not() {
    let folder = copies();
    folder.write(
        "near-miss/config/controller.properties",
        "process.roles=controller\nnode.id=2\nlisteners=CONTROLLER://:9093\n\
         log.dirs=/tmp/kraft-controller-logs\nlog.retention.hours=1\n",
    );
    let gate = format!("diff @/before @/near-miss {GATE}");
    assert_eq!(folder.expect(&gate, 0).err, "");

    let foreign = folder.read("after/broker-4.properties").replace("node.id=4", "node.id=44");
    folder.write("near-miss/staging.properties", foreign);
    for line in [gate.as_str(), "list @/near-miss topics"] {
        let output = folder.expect(line, 0);
        assert!(output.err.contains("staging.properties"), "{line}: {}", output.err);
    }

    let pass = folder.expect("audit @/near-miss", 0);
    assert!(pass.out.split("\n\n").next().unwrap().contains("staging.properties"), "{}", pass.out);
    assert_eq!(pass.err, "");
}

#[test]
fn a_file_from_another_host_or_from_before_a_migration_is_no_rival() {
    let folder = copies();
    let file = folder.read("after/broker-4.properties");
    let gate = format!("diff @/before @/near-miss {GATE}");
    for (stray, cause) in [
        (file.replace("node-4.example", "node-4.staging"), "is on another host"),
        ("broker.id=4\nzookeeper.connect=zk:2181\nlog.dirs=/data\n".to_owned(), "stray.properties"),
    ] {
        folder.write("near-miss/stray.properties", stray);
        let output = folder.expect(&gate, 0);
        assert!(output.err.contains(cause), "{}", output.err);
    }

    // Neither another port nor a missing host shows that it is foreign.
    for stray in [file.replace(":9104", ":9105"), file.replace("node-4.example", "")] {
        folder.write("near-miss/stray.properties", stray);
        folder.expect(&gate, 2);
    }
}

#[test]
fn different_files_for_one_node_fail_a_gate() {
    let folder = copies();
    copy_dir(&folder.join("near-miss"), &folder.join("two"));
    folder.write("two/copy.properties", folder.read("two/broker-4.properties"));
    folder.expect(&format!("diff @/before @/two {GATE}"), 0);

    folder.write("two/copy.properties", folder.read("after/broker-4.properties"));
    folder.expect("bundle @/two --out @/two.tar.gz", 0);
    for after in ["two", "two.tar.gz"] {
        let output = folder.expect(&format!("diff @/before @/{after} {GATE}"), 2);
        assert!(output.err.contains("have the same node.id (4)"), "{}", output.err);
    }

    // Then neither state has a file that the other lacks.
    folder.write("before/copy.properties", folder.read("after/broker-4.properties"));
    folder.expect(&format!("diff @/before @/two {GATE}"), 2);
    folder.expect(
        &format!("diff @/before @/two {GATE} --server-properties @/two/copy.properties"),
        0,
    );
}
