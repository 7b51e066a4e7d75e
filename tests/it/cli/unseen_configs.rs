//! A doubt about a static config says what settles it, and that then does. The README of
//! `tests/data/answers` describes these clusters.

use super::kraftlens;
use super::unseen_values::{FILES, Folder};
use std::fs;

/// Runs a command that cannot tell, and returns the `--assume` options that it offers.
#[track_caller]
fn offered_assumptions(folder: &Folder, line: &str) -> String {
    let ran = folder.run(line);
    assert_eq!(ran.status, 2, "{line}: {}{}", ran.out, ran.err);
    let text = ran.out + &ran.err;
    assert_eq!(text.matches("--server-properties").count(), 1, "{line}: {text}");

    let offer = text.split('`').find(|part| part.starts_with("--assume"));
    offer.unwrap_or_else(|| panic!("{line}: {text}")).replace('\'', "")
}

#[test]
fn the_assumption_that_a_doubt_offers_settles_it() {
    let folder = Folder::new("guessed");
    for (line, status) in [
        ("access @/before User:eve topic:clicks --operation write", 1),
        ("whatif @/before 12", 0),
        ("audit @/one-down --fail-on error", 0),
    ] {
        let settled = folder.run(&format!("{line} {}", offered_assumptions(&folder, line)));
        assert_eq!(settled.status, status, "{line}: {}{}", settled.out, settled.err);
    }
}

#[test]
fn an_assumption_can_fail_a_check() {
    let folder = Folder::new("guessed");
    let two = "--assume min.insync.replicas=2";
    folder.expect(&format!("whatif @/before 12 {two}"), 1, "Without node 12, 2 partitions");
    folder.expect(&format!("audit @/one-down --fail-on error {two}"), 1, "Found 1 error");
    let eve = "access @/before User:eve topic:ledger --operation read";
    folder.expect(&format!("{eve} --assume super.users=User:eve"), 0, "Yes");
}

#[test]
fn an_assumed_min_isr_is_not_said_to_come_from_a_file() {
    let folder = Folder::new("min-isr-of-three");
    for (option, source) in [
        ("--assume min.insync.replicas=3", "3 required by --assume"),
        ("--server-properties @/files", "3 required by the given configuration file"),
    ] {
        let ran = folder.run(&format!("audit @/two-in-sync {option}"));
        assert!(ran.out.contains(source), "{option}: {}", ran.out);
    }
}

#[test]
fn an_assumption_settles_a_doubt_about_an_election_only_by_ruling_it_out() {
    let folder = Folder::of_archive("answers/starts", "unclean-in-a-file");
    let line = "audit @/shutdown --only missing-replica --assume unclean.leader.election.enable";
    assert_eq!(folder.run(&format!("{line}=false")).status, 0);

    let enabled = folder.run(&format!("{line}=true"));
    assert!(enabled.status == 2 && enabled.out.contains("Only their own files"), "{}", enabled.out);
}

#[test]
fn a_doubt_says_why_a_file_has_not_settled_it() {
    let folder = Folder::new("guessed");
    let whole = fs::read_to_string(folder.path.join("files/broker-11.properties")).unwrap();
    let provided = whole.replace("min.insync.replicas=2", "min.insync.replicas=${env:MIN}");
    let controller = fs::read_to_string(folder.path.join("files/controller-1.properties")).unwrap();
    for (text, reason) in [
        (controller.as_str(), "those of other nodes"),
        ("node.id=11\nprocess.roles=broker\n", "given.properties is incomplete"),
        (provided.as_str(), "comes from a config provider"),
    ] {
        fs::write(folder.path.join("given.properties"), text).unwrap();
        for line in ["whatif @/before 12", "audit @/one-down --fail-on error"] {
            let ran = folder.run(&format!("{line} --server-properties @/given.properties"));
            assert!(ran.status == 2 && ran.out.contains(reason), "{line}: {}", ran.out);
        }
    }
}

#[test]
fn an_assumption_does_not_replace_a_whole_file() {
    let line = "audit @/before --only static-config-drift --assume defaults";
    let (text, _) = Folder::new("guessed").expect(line, 2, "Cannot tell");
    assert!(text.out.contains("An assumption cannot replace"), "{}", text.out);
}

#[test]
fn the_higher_min_isr_counts_if_a_broker_runs_with_another_than_its_file_has() {
    let folder = Folder::new("guessed");
    let mut described = String::new();
    for id in [11, 12, 13] {
        let path = folder.path.join(format!("files/broker-{id}.properties"));
        let text = fs::read_to_string(&path).unwrap();
        fs::write(path, text.replace("min.insync.replicas=2", "min.insync.replicas=1")).unwrap();
        described += &format!(
            "All configs for broker {id} are:\n  min.insync.replicas=2 sensitive=false \
             synonyms={{STATIC_BROKER_CONFIG:min.insync.replicas=2}}\n"
        );
    }
    fs::write(folder.path.join("described.txt"), described).unwrap();

    for line in ["whatif @/before 12", "audit @/one-down --fail-on error"] {
        assert_eq!(folder.run(&format!("{line} {FILES}")).status, 0, "{line}");
        let ran = folder.run(&format!("{line} {FILES} --server-properties @/described.txt"));
        assert_eq!(ran.status, 1, "{line}: {}{}", ran.out, ran.err);
    }
}

#[test]
fn an_outage_takes_no_min_isr_from_the_file_of_another_broker() {
    let folder = Folder::new("guessed");
    let line = "whatif @/before 12 --server-properties @/files/broker-12.properties";
    folder.expect(line, 2, "Without node 12, 2 partitions");
}

#[test]
fn four_replicas_may_have_a_min_isr_of_three() {
    let folder = Folder::new("min-isr-of-three");
    for line in ["whatif @/one-down 12", "audit @/two-in-sync --fail-on error"] {
        let (text, _) = folder.expect(line, 2, "");
        assert!(text.out.contains("min.insync.replicas is 3"), "{line}: {}", text.out);
        assert_eq!(folder.run(&format!("{line} {FILES}")).status, 1, "{line}");
    }

    // With one more, no broker could ever be restarted. That is assumed not to be so.
    for (line, highest) in [
        ("whatif @/healthy 12", 3),
        ("whatif @/three-replicas 12", 2),
        ("audit @/one-down --fail-on error", 3),
    ] {
        let ran = folder.run(line);
        let text = ran.out + &ran.err;
        assert!(ran.status == 0 && text.contains(&format!("at most {highest}")), "{line}: {text}");
    }
    assert_eq!(folder.run("audit @/healthy --fail-on error").err, "");
}

#[test]
fn a_rack_may_hold_the_quorum() {
    let folder = Folder::new("controllers-in-a-rack");
    let line = "whatif @/node-1 rack:a";
    let (text, _) = folder.expect(line, 2, "Without rack a, the quorum would lose");
    assert!(text.out.contains("rack:a,controller:1"), "{}", text.out);
    let lost = "Without rack a, the controllers would lose their majority";
    folder.expect(&format!("{line} {FILES}"), 1, lost);

    folder.expect(&format!("whatif @/node-1 rack:b {FILES}"), 0, "Without rack b, nothing");
    folder.expect("whatif @/node-1 rack:b,controller:3", 0, "Without");
    folder.expect("whatif @/node-1 11", 0, "Without");
    folder.expect("whatif @/node-1", 0, "Any one of");
}

#[test]
fn only_the_files_show_whether_an_old_level_has_several_log_directories() {
    let ask = |sample: &str| kraftlens(["audit", sample, "--only", "old-metadata-version"]);
    let old = ask("sample-snapshots/kafka-3.3.2-static");
    assert!(old.status == 2 && old.out.contains("cannot be checked"), "{}", old.out);
    assert_eq!(ask("sample-snapshots/demo").status, 0);
}
