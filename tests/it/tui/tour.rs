//! Browsing real files: every sample opens, every view is reachable, and keys navigate as expected.

use super::session::Session;
use crate::support::trees;

const SAMPLE: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";

/// The expected metadata.version comes from Kafka's own tree of the same directory.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_sample_opens() {
    let samples = trees();
    assert!(samples.len() > 15);
    for golden in samples {
        let text = golden.text();
        let (_, level) = text
            .split_once("/metadataVersion\",\"kind\":\"file\",\"text\":\"Optional[")
            .expect("a metadata.version");
        let (level, _) = level.split_once(']').unwrap();
        let mut session = Session::browse(&golden.sample);
        session
            .wait_for("1 Overview")
            .press(":features<Enter>")
            .wait_for("Features: ")
            .wait_for(&format!("{level} ("));
        session.quit();
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_view_opens_by_key() {
    let mut session = Session::browse(SAMPLE);
    // The expected contents come from Kafka's shell on the same files.
    for (key, heading, expected) in [
        ("2", "Timeline: ", "controller 3003"),
        ("3", "Topics: 1/7", "weird_name-1.2"),
        ("4", "Brokers: 1/3", "localhost:19001"),
        ("55", "Dynamic configs: 1/16", "cleanup.policy"),
        ("6", "Access: ", "User:carol"),
        ("6", "Credentials: 1/1", "SCRAM-SHA-256"),
        ("7", "Tree: ", "▸ clientQuotas"),
        ("8", "Records: ", "partition change"),
        (":problems<Enter>", "Problems: 0", "■ shut down"),
        ("1", "Cluster", "MkU3OEVBNTcwNTJENDM2Qg"),
        (":features<Enter>", "Features: ", "eligible.leader.replicas.version"),
        (":partitions<Enter>", "Partitions: 1/19", "__transaction_state"),
    ] {
        session.press(key).wait_for(heading).wait_for(expected);
    }
    session.press("?").wait_for("Keys that work here").press("?").wait_for("All keys");
    session.press("q").wait_for_absence("All keys").quit();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn filter_prompt_and_drill_down_work() {
    let mut session = Session::browse(SAMPLE);
    session.press("3").wait_for("weird_name-1.2");
    session.press("/pay").wait_for_absence("weird_name-1.2");
    session.wait_for("payments").press("<Enter>").wait_for("? help");
    session.press("p").wait_for("payments: 1/5");
    session.wait_for("/image/topics/byName/payments/0").press("<Esc>");
    session.wait_for_absence("payments: 1/5").press("<Esc>");
    session.wait_for("weird_name-1.2").press(":partitions<Enter>/minIsr > 1 and topic = orders");
    session.wait_for("6 found").press("<C-u>minIsr > ").wait_for("/minIsr >");
    session.press("<Esc>").wait_for("? help");
    session.press(":cd /image/topics/byName/ord<Tab><Enter>");
    session.wait_for("Tree: ").wait_for("▾ orders").wait_for("/image/topics/byName/orders");
    session.quit();
}

/// Navigates from a partition to the bytes of the record that removed its leader, to that record in
/// the log, and back.
#[test]
fn object_links_to_bytes_record_and_history() {
    let mut session = Session::browse(SAMPLE);
    session.press(":partitions<Enter>/orders-3").wait_for("1 found").press("<Enter>");
    session.press("b").wait_for("Kw2VS5wuTUquOQK7Rq2PBQ");
    // Wait for the whole list, not only the selected record.
    session
        .press("<Enter>")
        .wait_for("Records: ")
        .wait_for("offset 221")
        .wait_for("weird_name-1.2-0");
    session.press("H").wait_for("History").wait_for("offline");
    session.press("<Esc>").wait_for_absence("History");
    session.press(":offset 163<Enter>").wait_for("? help").wait_for("offset 163 ").press("q");
    assert_eq!(session.wait_for_exit(), Ok(0));
}

/// If Esc and a key arrive in one read, their bytes are the same as for Alt plus that key.
#[test]
fn key_right_after_escape_is_not_lost() {
    let mut session = Session::browse(SAMPLE);
    session
        .wait_for("1 Overview")
        .press("?")
        .wait_for("Keys that work here")
        .send(b"\x1b:features\r");
    session.wait_for("Features: ").quit();
}

#[test]
fn screen_follows_terminal_size() {
    let mut session = Session::browse(SAMPLE);
    session.press("3").wait_for("weird_name-1.2");
    session
        .resize(40, 10)
        .wait_for("Topics: 1/7")
        .wait_for_absence("weird_name-1.2")
        // Only the program drops the tab names, so this proves that it has seen the new size.
        .wait_for_absence("4 Nodes");
    session.press("G").wait_for("weird_name-1.2");
    session.resize(30, 5).wait_for("terminal too small");
    session.resize(160, 50).wait_for("weird_name-1.2");
    session.wait_until("lines longer than before", |screen| {
        screen.rows(0, 160).any(|row| row.chars().count() > 100)
    });
    session.press("q");
    assert_eq!(session.wait_for_exit(), Ok(0));
}

/// A resize and a key arrive at the same time, and neither may be lost.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn key_during_resize_is_not_lost() {
    let mut session = Session::browse(SAMPLE);
    session.press("3").wait_for("weird_name-1.2");
    for round in 0..20 {
        for (rows, key, topic) in [(20, "G", "weird_name-1.2"), (30, "g", "__transaction_state")] {
            session.resize(100, rows).press(key);
            session.wait_until(&format!("round {round}: {key} and {rows} rows"), |screen| {
                let lines: Vec<String> = screen.rows(0, 100).collect();
                lines.last().is_some_and(|line| line.contains("? help"))
                    && lines.iter().any(|l| l.contains(&format!("/image/topics/byName/{topic}")))
            });
        }
    }
    session.press("q");
    assert_eq!(session.wait_for_exit(), Ok(0));
}

#[test]
fn metadata_shell_commands_work_at_prompt() {
    let mut session = Session::browse(SAMPLE);
    session.wait_for("1 Overview").press(":ls /image/topics/byN<Tab>");
    session.wait_for(":ls /image/topics/byName/").press("<Enter>");
    session.wait_for("▾ byName").wait_for("weird_name-1.2").wait_for("? help");
    session.press(":<Up>").wait_for(":ls /image/topics/byName/").press("<Esc>");
    session.wait_for("? help").press(":cd /image/cluster<Enter>").wait_for("▸ brokers");
    session.press(":cat brokers/1<Enter>").wait_for("Broker 1").wait_for("/brokers/1 ");
    session.quit();
}

/// The offsets come from the sample's log, and the changes are those that `kraftlens diff` reports
/// between them.
#[test]
fn moments_can_be_marked_and_compared() {
    let mut session = Session::browse(SAMPLE);
    session.wait_for("1 Overview").press(":partitions<Enter>").wait_for("Partitions: 1/19");
    session.press(":@172<Enter>").wait_for("(offset 172) · ");
    session.wait_for("partition payments-4  isr 2,3,1 -> 2,1");
    // The mark is set at the offset that the preceding keys selected.
    session.press("m").wait_for("mark at 172");
    session.press(":@186<Enter>").wait_for("(offset 186) · ").press("D");
    session.wait_for("Changes: ").wait_for("3003");
    session.press("$").wait_for("--from 172 --to 186");
    // Commands use the same offset.
    session.press(":list voters<Enter>").wait_for("Voters: 1/2");
    session.press("$").wait_for(&format!("list {SAMPLE} voters --at 186"));
    session.press(":end<Enter>").wait_for("· end");
    session.quit();
}

#[test]
fn several_nodes_open_as_one_cluster() {
    let mut session = Session::browse("sample-snapshots/kafka-4.4.0-dynamic");
    session.wait_for("newest of 4").press("C").wait_for("copy 2 of 4").press("q");
    assert_eq!(session.wait_for_exit(), Ok(0));
}

#[test]
fn archive_on_stdin_takes_keys_from_terminal() {
    let mut session = Session::start("sh", |command| {
        command.args([
            "-c",
            &format!("tar c -C {SAMPLE} . | \"$0\" -"),
            env!("CARGO_BIN_EXE_kraftlens"),
        ]);
    });
    session
        .wait_for("1 Overview")
        .press("3")
        .wait_for("weird_name-1.2")
        .press(":@50<Enter>")
        .wait_for("(offset 50)")
        .press("q");
    assert_eq!(session.wait_for_exit(), Ok(0));
}

/// Keys that are typed before the rows have loaded still apply to those rows.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn keys_wait_for_rows() {
    let dir = tempfile::tempdir().unwrap();
    crate::cli::inputs::truncated_while_mapped::write_large_log(dir.path());
    let mut session = Session::browse(dir.path());
    session.press("3G").wait_for("Topics: 6,000/6,000").wait_for("5999xxx");
    session.press("q");
    assert_eq!(session.wait_for_exit(), Ok(0));
    let mut session = Session::browse("sample-snapshots/static-configs");
    session.press("4c/log.roll.h").wait_for("Configs of broker 1: 1 of ");
    // The first Ctrl-C clears the typed filter, and the second quits.
    session.press("<C-c>").wait_for_absence(": 1 of ");
    session.quit();
}

/// The keys are typed at once, so that each has to wait for the one before.
#[test]
fn filtered_table_is_saved_before_the_browser_quits() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("topics.csv");
    let mut session = Session::browse(SAMPLE);
    session.wait_for("1 Overview").press(&format!("3/pay<Enter>:w {}<Enter>q", file.display()));
    assert_eq!(session.wait_for_exit(), Ok(0));

    let csv = std::fs::read_to_string(file).unwrap();
    let names = Vec::from_iter(csv.lines().map(|line| line.split(',').next().unwrap()));
    assert_eq!(names, ["name", "payments"]);
}

#[test]
fn open_switches_to_another_path() {
    let mut session = Session::browse(SAMPLE);
    session.press("4").wait_for("Brokers: 1/3");
    session.press(":open nowhere<Enter>").wait_for("nowhere: ");
    session.press(":open sample-snapshots/static-configs<Enter>").wait_for("Brokers: 1/5");
    // Commands and reloading use the new path too.
    session.press(":ls /static-configs<Enter>").wait_for("▾ static-configs").press("$");
    session.wait_for("kraftlens ls sample-snapshots/static-configs /static-configs");
    session.press("R").wait_for("read sample-snapshots/static-configs").quit();
}

#[test]
fn diff_treats_other_path_as_old() {
    let mut session = Session::browse("sample-snapshots/static-configs");
    session.wait_for("1 Overview");
    session
        .press(&format!(":diff {SAMPLE}<Enter>"))
        .wait_for("(old) to this one (new)")
        .wait_for("- streams.version");
    session.quit();
}

/// The printed command line must reproduce the same view.
#[test]
fn command_line_includes_reading_flags() {
    for flags in [["--as-kafka"].as_slice(), &["--include-damaged", "--reveal"]] {
        let mut session = Session::browse_with(SAMPLE, flags);
        session
            .wait_for("1 Overview")
            .press("$")
            .wait_for(&format!("kraftlens info {SAMPLE} {}", flags[0]));
        session.press("q");
        assert_eq!(session.wait_for_exit(), Ok(0));
    }
}

/// The sample is a controller's directory, so the properties files belong to none of its nodes.
#[test]
fn server_properties_supply_static_configs() {
    let dir = tempfile::tempdir().unwrap();
    let files = [(1, 8), (2, 3)].map(|(id, threads)| {
        let path = dir.path().join(format!("{id}.properties"));
        std::fs::write(&path, format!("node.id={id}\nnum.io.threads={threads}\n")).unwrap();
        format!("--server-properties={}", path.display())
    });
    let mut session = Session::browse_with(SAMPLE, &[&files[0], &files[1]]);
    session
        .wait_for("1 Overview")
        .press("5/num.io<Enter>")
        .wait_for("key             1  2  3")
        .wait_for("! num.io.threads  8  3  ?");
    session.press("$").wait_for("2.properties").quit();
}
