//! Looking at real files: each sample opens, each view is reached, and keys lead where they should.

use super::session::Session;
use crate::support::trees;

const SAMPLE: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";

/// The level is the one that Kafka's own tree of the same directory has.
#[test]
fn every_sample_opens() {
    let samples = trees();
    assert!(samples.len() > 15);
    for golden in samples {
        let text = golden.text();
        let (_, level) =
            text.split_once("/metadataVersion\",\"kind\":\"file\",\"text\":\"Optional[").expect("a metadata.version");
        let (level, _) = level.split_once(']').unwrap();
        let mut session = Session::browse(&golden.sample);
        session.see("1 Overview").press(":features<Enter>").see("Features: ").see(&format!("{level} ("));
        session.press("<C-c>");
        assert_eq!(session.end(), Ok(0), "{}", golden.name());
    }
}

#[test]
fn every_view_is_a_key_away() {
    let mut session = Session::browse(SAMPLE);
    // What stands in it is what Kafka's shell says of these files.
    for (key, heading, seen) in [
        ("2", "Timeline: ", "controller 3003"),
        ("3", "Topics: 7", "weird_name-1.2"),
        ("4", "Brokers: 3", "localhost:19001"),
        ("5", "Dynamic configs: 16", "cleanup.policy"),
        ("6", "ACLs: 3", "User:carol"),
        ("6", "SCRAM credentials: 1", "SCRAM-SHA-256"),
        ("7", "Tree: ", "▸ clientQuotas"),
        ("8", "Records: ", "broker registration change"),
        ("9", "Problems: 0", "■ shut down"),
        ("1", "Cluster", "MkU3OEVBNTcwNTJENDM2Qg"),
        (":features<Enter>", "Features: ", "eligible.leader.replicas.version"),
        (":partitions<Enter>", "Partitions: 19", "__transaction_state"),
    ] {
        session.press(key).see(heading).see(seen);
    }
    session.press("?").see("Keys that work here").press("?").see("All keys");
    session.press("q").see_no("All keys").press("<C-c>");
    assert_eq!(session.end(), Ok(0));
}

#[test]
fn filters_jumps_and_drills() {
    let mut session = Session::browse(SAMPLE);
    session.press("3").see("weird_name-1.2");
    session.press("/pay").see_no("weird_name-1.2");
    session.see("payments").press("<Enter>").see("? help");
    session.press("<Enter>").see("payments: 5 partitions");
    session.see("/image/topics/byName/payments/0").press("<Esc>");
    session.see_no("payments: 5").press("<Esc>");
    session.see("weird_name-1.2").press(":partitions<Enter>/minIsr > 1 and topic = orders");
    session.see("6 found").press("<C-u>minIsr > ").see("/minIsr >");
    session.press("<Esc>").see("? help");
    session.press(":cd /image/topics/byName/ord<Tab><Enter>");
    session.see("Tree: ").see("▾ orders").see("/image/topics/byName/orders");
    session.press("<C-c>");
    assert_eq!(session.end(), Ok(0));
}

/// From a partition to the bytes that took its leader away, to that record in the log, and back.
#[test]
fn an_object_leads_to_its_bytes_its_record_and_its_history() {
    let mut session = Session::browse(SAMPLE);
    session.press(":partitions<Enter>/orders-3").see("1 found").press("<Enter>");
    session.press("b").see("Kw2VS5wuTUquOQK7Rq2PBQ");
    // The list is there, and not only the record that is looked for.
    session.press("<Enter>").see("Records: ").see("offset 221").see("weird_name-1.2-0");
    session.press("H").see("History").see("2 -> none");
    session.press("<Esc>").see("Records: ");
    session.press(":offset 163").see("partition change");
    session.press("<Enter>").see("offset 163").press("q");
    assert_eq!(session.end(), Ok(0));
}

#[test]
fn the_screen_follows_the_size_of_the_terminal() {
    let mut session = Session::browse(SAMPLE);
    session.press("3").see("weird_name-1.2");
    session
        .resize(40, 10)
        .see("Topics: 7")
        .see_no("weird_name-1.2")
        // Only the program leaves out names: it has seen the new size, and not only the terminal.
        .see_no("4 Nodes");
    session.press("G").see("weird_name-1.2");
    session.resize(30, 5).see("terminal too small");
    session.resize(160, 50).see("weird_name-1.2");
    session.until("lines longer than before", |screen| screen.rows(0, 160).any(|row| row.chars().count() > 100));
    session.press("q");
    assert_eq!(session.end(), Ok(0));
}

/// Both come at the same moment, and the one must not take the place of the other.
#[test]
fn a_key_beside_a_change_of_the_size_is_not_lost() {
    let mut session = Session::browse(SAMPLE);
    session.press("3").see("weird_name-1.2");
    for round in 0..20 {
        for (rows, key, topic) in [(20, "G", "weird_name-1.2"), (30, "g", "__transaction_state")] {
            session.resize(100, rows).press(key);
            session.until(&format!("round {round}: {key} and {rows} rows"), |screen| {
                let lines: Vec<String> = screen.rows(0, 100).collect();
                lines.last().is_some_and(|line| line.contains("? help"))
                    && lines.iter().any(|l| l.contains(&format!("/image/topics/byName/{topic}")))
            });
        }
    }
    session.press("q");
    assert_eq!(session.end(), Ok(0));
}

#[test]
fn the_commands_of_the_metadata_shell_work_inside() {
    let mut session = Session::browse(SAMPLE);
    session.see("1 Overview").press(":ls /image/topics/byN<Tab>");
    session.see(":ls /image/topics/byName/").press("<Enter>");
    session.see("▾ byName").see("weird_name-1.2").see("? help");
    session.press(":<Up>").see(":ls /image/topics/byName/").press("<Esc>");
    session.see("? help").press(":cd /image/cluster<Enter>").see("▸ brokers");
    session.press(":cat brokers/1<Enter>").see("rack-1");
    session.press("<C-c>");
    assert_eq!(session.end(), Ok(0));
}

/// What changed, when, and by whom: the offsets are those of the sample's log, the changes those that
/// `kraftlens diff` tells of them.
#[test]
fn other_moments_are_gone_to_marked_and_compared() {
    let mut session = Session::browse(SAMPLE);
    session.see("1 Overview").press(":partitions<Enter>").see("Partitions: 19");
    session.press(":@163<Enter>").see("(offset 163) · ");
    session.see("partition orders-2  leader 3 -> 2");
    // The mark is for where the keys before it lead.
    session.press("m").see("mark at 163");
    session.press(":@186<Enter>").see("(offset 186) · ").press("D");
    session.see("Changes: ").see("3003");
    session.press("$").see("--from 163 --to 186");
    // Commands tell of the same moment.
    session.press(":list voters<Enter>").see("Voters: 2");
    session.press("$").see(&format!("list voters {SAMPLE} --at 186"));
    session.press(":end<Enter>").see("the end");
    session.press("<C-c>");
    assert_eq!(session.end(), Ok(0));
}

#[test]
fn several_nodes_open_as_one_cluster() {
    let mut session = Session::browse("sample-snapshots/kafka-4.4.0-dynamic");
    session.see("newest of 4").press("C").see("copy 2 of 4").press("q");
    assert_eq!(session.end(), Ok(0));
}

#[cfg(unix)]
#[test]
fn an_archive_on_stdin_is_browsed_with_the_keys_of_the_terminal() {
    let mut session = Session::start("sh", |command| {
        command.args(["-c", &format!("tar c -C {SAMPLE} . | \"$0\" -"), env!("CARGO_BIN_EXE_kraftlens")]);
    });
    session.see("1 Overview").press("3").see("weird_name-1.2").press(":@50<Enter>").see("(offset 50)").press("q");
    assert_eq!(session.end(), Ok(0));
}

/// Keys go to the rows that they are meant for, also when those have to be made first.
#[test]
fn keys_wait_for_what_they_are_about() {
    let folder = tempfile::tempdir().unwrap();
    crate::cli::cut::plant(folder.path());
    let mut session = Session::browse(folder.path());
    session.press("3G").see("Topics: 6,000").see("5999xxx");
    session.press("q");
    assert_eq!(session.end(), Ok(0));
    let mut session = Session::browse("sample-snapshots/static-configs");
    session.press("44c/log.roll.h").see("Configs of broker 1: 1 of ");
    // First what is typed is dropped, then the browser left.
    session.press("<C-c>").see_no(": 1 of ");
    session.press("<C-c>");
    assert_eq!(session.end(), Ok(0));
}

#[test]
fn another_path_is_opened_from_the_same_place() {
    let mut session = Session::browse(SAMPLE);
    session.press("4").see("Brokers: 3");
    session.press(":open nowhere<Enter>").see("nowhere: ");
    session.press(":open sample-snapshots/static-configs<Enter>").see("Brokers: 5");
    // Commands are over it too, and it is what is read again.
    session.press(":ls /static-configs<Enter>").see("▾ static-configs").press("$");
    session.see("kraftlens ls sample-snapshots/static-configs /static-configs");
    session.press("R").see("read sample-snapshots/static-configs").press("<C-c>");
    assert_eq!(session.end(), Ok(0));
}

/// The other one is the old side.
#[test]
fn a_diff_goes_one_way() {
    let mut session = Session::browse("sample-snapshots/static-configs");
    session.see("1 Overview");
    session.press(&format!(":diff {SAMPLE}<Enter>")).see("(old) to this one (new)").see("4.4-IV2 -> 4.5-IV0");
    session.press("<C-c>");
    assert_eq!(session.end(), Ok(0));
}

/// A colleague who runs the line sees the same.
#[test]
fn the_command_line_has_the_flags_of_the_browser() {
    for flags in [["--as-kafka"].as_slice(), &["--untrusted", "--reveal"]] {
        let mut session = Session::browse_with(SAMPLE, flags);
        session.see("1 Overview").press("$").see(&format!("kraftlens info {SAMPLE} {}", flags[0]));
        session.press("q");
        assert_eq!(session.end(), Ok(0));
    }
}
