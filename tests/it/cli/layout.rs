//! What all answers about a cluster have in common: the first step is on the first screen, long
//! lists are short without `-v`, and a condition is stated once.

use super::{arg, items, kraftlens, only_cluster, problems, run_json};
use crate::recover::Drill;
use crate::support::builder::{self, T, feature, partition, topic};
use crate::support::{case, copy_dir, member_paths, project, samples, subdirs, sweep, unpack};
use itertools::Itertools as _;
use kraftlens::Uuid;
use kraftlens::internal::cli::run_in_process;
use kraftlens::internal::record::{RecordBuilder, record};
use kraftlens::internal::tui::HeadlessApp;
use std::path::{Path, PathBuf};

const SCREEN_LINES: usize = 24;

/// Without the case and the spaces, which depend on where a text stands and how it is wrapped.
fn squeeze(text: &str) -> String {
    text.split_whitespace().collect::<String>().to_lowercase()
}

#[track_caller]
fn assert_shows(screen: &str, text: &str) {
    assert!(squeeze(screen).contains(&squeeze(text)), "{text:?} is not in:\n{screen}");
}

/// What a terminal of 80x24 shows of `info`, which must not scroll.
fn info_screen(path: &Path) -> String {
    let (_, out, _) = run_in_process(["info", arg(path)], true);
    let screen = String::from_utf8(out).unwrap();
    assert!(screen.lines().count() <= SCREEN_LINES, "{screen}");
    screen
}

fn browser_screen(path: &Path) -> String {
    let screen = HeadlessApp::open(path).unwrap().resize(80, SCREEN_LINES as u16).wait_for_screen();
    screen.lines().map(|line| line.trim_matches('"')).join("\n")
}

/// Takes the first step from the JSON. Returns false if there is no problem with a step.
fn assert_first_step_is_on_screen(path: &Path) -> bool {
    let answer = run_json(&["info", arg(path)]);
    let [cluster] = items(&answer["clusters"]) else { return false };
    let Some(step) = items(&cluster["plan"]["steps"]).first() else { return false };
    if problems(cluster).is_empty() {
        return false;
    }

    let summary = step["summary"].as_str().unwrap();
    assert_shows(&browser_screen(path), summary);

    // Here a condition may stand on a line of its own, and a command names what it is for.
    let screen = info_screen(path);
    let condition = step["onlyIf"]["summary"].as_str().unwrap_or_default();
    assert_shows(&screen, condition);
    if step["action"]["fix"] == "retire" {
        assert_shows(&screen, step["command"]["argv"][1].as_str().unwrap());
    } else {
        let mut instruction = summary[condition.len()..].trim_start_matches(", ");
        // The headline may have named the node.
        if instruction.starts_with("on node")
            && let Some((node, rest)) = instruction.split_once(", ")
        {
            assert_shows(&screen, node);
            instruction = rest;
        }
        assert_shows(&screen, instruction);
    }
    true
}

#[test]
fn the_first_step_of_a_damaged_node_is_on_the_first_screen() {
    assert!(assert_first_step_is_on_screen(&samples().join("broken")));
}

#[test]
fn a_plan_that_does_not_fit_keeps_its_first_step_and_says_that_more_follow() {
    let path = case("snapshots/topic-missing/topic-lost");
    assert!(assert_first_step_is_on_screen(&path));
    assert_shows(&info_screen(&path), "For the remaining steps, run `kraftlens audit`.");
}

fn sample_dirs() -> Vec<PathBuf> {
    let mut dirs = subdirs(&samples());
    // Each of these has several clusters, or none.
    for group in ["aged", "decommissioned-by-fork", "marked-controllers", "server-properties"] {
        dirs.retain(|dir| !dir.ends_with(group));
        dirs.extend(subdirs(&samples().join(group)));
    }
    dirs
}

/// Checks one in `n` of the clusters in an archive, whose paths have `depth` parts. Returns how
/// many of them have a step.
fn assert_first_steps_in(archive: &str, depth: usize, n: usize) -> usize {
    let archive = project().join(format!("tests/data/chaos/{archive}.tar.zst"));
    let paths = member_paths(&archive);
    let nodes = paths.iter().filter(|path| path.split('/').count() > depth);
    let names = nodes.map(|path| path.split('/').take(depth).join("/")).unique();

    let mut count = 0;
    for name in sweep::sample(n, names) {
        let temp = tempfile::tempdir().unwrap();
        count += usize::from(assert_first_step_is_on_screen(&unpack(&archive, &name, temp.path())));
    }
    count
}

#[test]
fn the_first_step_of_some_saved_incidents_is_on_the_first_screen() {
    assert!(assert_first_steps_in("stops", 1, 8) >= 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_first_step_of_each_sample_is_on_the_first_screen() {
    let count = sample_dirs().iter().filter(|dir| assert_first_step_is_on_screen(dir)).count();
    assert!(count >= 5, "{count}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_first_step_of_each_saved_incident_is_on_the_first_screen() {
    assert!(assert_first_steps_in("incident-moments", 2, 1) >= 5);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_first_step_is_on_the_first_screen_when_the_last_copy_is_in_danger() {
    assert!(assert_first_steps_in("last-copies", 1, 1) >= 5);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_first_step_is_on_the_first_screen_when_a_node_has_to_stop() {
    assert!(assert_first_steps_in("stops", 1, 1) >= 5);
}

#[test]
fn an_unproven_start_does_not_begin_with_an_all_clear() {
    let path = case("brokers/cluster-stopped/three-nodes-stopped");
    let ran = kraftlens(["verify", arg(&path), "--require-safe-start"]);
    assert!(ran.status == 2 && ran.out.starts_with("Cannot tell"), "{}", ran.out);
}

/// An unfenced broker without log directories.
fn registration(id: i32) -> RecordBuilder {
    record("RegisterBrokerRecord", 3)
        .set("BrokerId", id)
        .set("BrokerEpoch", 1i64)
        .set("Features", vec![builder::feature_range("metadata.version", 7, 33)])
        .set("Fenced", false)
}

/// Broker 100 is down, and each of these brokers leads one of its partitions.
fn write_outage(dir: &Path, leaders: &[i32]) {
    let mut records = vec![feature("metadata.version", 23), registration(100)];
    records.extend(leaders.iter().map(|&id| registration(id)));
    records.push(topic("orders", T));
    for (number, &leader) in (0..).zip(leaders) {
        records.push(partition(T, number, &[leader, 100]));
    }
    for (number, &leader) in (0..).zip(leaders) {
        records.push(builder::partition_change(number).set("Isr", vec![leader]));
    }
    records.push(record("FenceBrokerRecord", 0).set("Id", 100).set("Epoch", 1i64));

    let mut log = builder::LogBuilder::default();
    log.append(builder::WRITE_TIME, &records);
    let later = kraftlens::Timestamp(builder::WRITE_TIME.0 + 3_600_000);
    log.append(later, &[record("NoOpRecord", 0)]);
    log.write(dir);
}

#[test]
fn many_leaders_are_counted_before_the_start_and_listed_on_request() {
    let temp = tempfile::tempdir().unwrap();
    let leaders = Vec::from_iter((1..48).step_by(2));
    write_outage(temp.path(), &leaders);
    let path = arg(temp.path());

    let guard = "Confirm that the 24 leaders of its partitions are still up";
    let start = "Then start broker 100 with its existing data.";
    assert_shows(&info_screen(temp.path()), &format!("{guard} (-v lists them). {start}"));
    assert_shows(&kraftlens(["audit", path]).out, &format!("{guard} (-v lists them)."));
    let overview = format!("{guard} (`kraftlens audit -v` lists them). {start}");
    assert_shows(&browser_screen(temp.path()), &overview);

    let list = format!("brokers {} and 47 are still up", leaders[..23].iter().join(", "));
    for command in ["info", "audit"] {
        assert_shows(&kraftlens([command, path, "-v"]).out, &list);
        let cluster = only_cluster(&[command, path]);
        assert_shows(cluster["plan"]["steps"][0]["summary"].as_str().unwrap(), &list);
    }
}

#[test]
fn five_leaders_are_named() {
    let temp = tempfile::tempdir().unwrap();
    write_outage(temp.path(), &[1, 3, 5, 7, 9]);
    assert_shows(&info_screen(temp.path()), "Confirm that brokers 1, 3, 5, 7 and 9 are still up");
}

#[test]
fn a_step_names_every_broker_that_it_acts_on() {
    let log_dirs = |id: i32| [1, 2].map(|disk| Uuid([id as u8 * 2 + disk; 16]));
    let broker = |id| builder::broker(id, 0, 33, "a", &[]).set("LogDirs", log_dirs(id).to_vec());
    let mut records = vec![feature("metadata.version", 23), topic("orders", T), broker(100)];
    for (number, id) in (0..).zip([1, 3, 5, 7, 9, 11]) {
        let [sound, failed] = log_dirs(id);
        let replicas = partition(T, number, &[100, id]).set("Isr", vec![100]);
        let change = record("BrokerRegistrationChangeRecord", 2).set("BrokerId", id);
        records.extend([
            broker(id),
            replicas.set("Directories", vec![log_dirs(100)[0], failed]),
            change.set("BrokerEpoch", 10i64).set("LogDirs", vec![sound]),
        ]);
    }
    let temp = tempfile::tempdir().unwrap();
    builder::write(temp.path(), &records);

    let page = kraftlens(["audit", arg(temp.path())]).out;
    assert_shows(&page, "log directories of brokers 1, 3, 5 and 3 more have failed");
    assert_shows(&page, "restart brokers 1, 3, 5, 7, 9 and 11.");
}

/// Broker 100 is down, and these partitions of each topic are being moved to it from broker 1.
fn write_stalled_reassignment(dir: &Path, topic_count: u8, partitions: &[i32]) {
    let mut records = vec![feature("metadata.version", 23), registration(1), registration(100)];
    for number in 0..topic_count {
        let mut id = Uuid([7; 16]);
        id.0[0] = number;
        records.push(topic(&format!("orders.{number}"), id));
        for index in 0..=partitions[partitions.len() - 1] {
            records.push(partition(id, index, &[1]));
        }
        for &index in partitions {
            let change = builder::partition_change(index)
                .set("TopicId", id)
                .set("Replicas", vec![1, 100])
                .set("AddingReplicas", vec![100])
                .set("Directories", vec![builder::D1; 2]);
            records.push(change);
        }
    }
    records.push(record("FenceBrokerRecord", 0).set("Id", 100).set("Epoch", 1i64));

    let mut log = builder::LogBuilder::default();
    log.append(builder::WRITE_TIME, &records);
    let later = kraftlens::Timestamp(builder::WRITE_TIME.0 + 3_600_000);
    log.append(later, &[record("NoOpRecord", 0)]);
    log.write(dir);
}

#[test]
fn a_step_names_every_partition_whose_reassignment_it_cancels() {
    let page = |topic_count, partitions: &[i32]| {
        let temp = tempfile::tempdir().unwrap();
        write_stalled_reassignment(temp.path(), topic_count, partitions);
        kraftlens(["audit", arg(temp.path())]).out
    };
    let four = "orders.0-0, orders.0-2, orders.1-0 and orders.1-2 by running";
    assert_shows(&page(2, &[0, 2]), &format!("cancel the reassignment of {four}"));
    let ranges = "orders.0 (partitions 0-4 and 7) by running";
    assert_shows(&page(1, &[0, 1, 2, 3, 4, 7]), &format!("cancel the reassignment of {ranges}"));
}

#[test]
fn partitions_that_would_fill_the_screen_are_listed_on_request() {
    let temp = tempfile::tempdir().unwrap();
    write_stalled_reassignment(temp.path(), 200, &[0]);
    let path = arg(temp.path());

    let count = "cancel the reassignment of 200 partitions (-v lists them) by running";
    assert_shows(&kraftlens(["audit", path]).out, count);
    let last = "orders.98-0 and orders.99-0 by running";
    assert_shows(&kraftlens(["audit", path, "-v"]).out, last);
    assert_shows(&only_cluster(&["audit", path])["plan"].to_string(), last);
}

#[test]
fn a_remedy_names_every_node_to_pass() {
    let temp = tempfile::tempdir().unwrap();
    let log = temp.path().join("log");
    let mut records = vec![feature("metadata.version", 23)];
    records.extend([11, 13, 15, 17, 19, 21].map(registration));
    builder::write(&log, &records);
    let file = temp.path().join("controller.properties");
    let configs = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
        listeners=CONTROLLER://:9093\ncontroller.quorum.voters=1@a:9093,2@b:9093,3@c:9093\n";
    std::fs::write(&file, configs).unwrap();

    let ran =
        kraftlens(["verify", arg(&log), "--require-safe-start", "--server-properties", arg(&file)]);
    let remedy = "pass the log directories of nodes 2, 3, 11, 13, 15, 17, 19 and 21";
    assert_shows(&ran.out, remedy);
}

#[test]
fn the_files_with_one_mistake_are_all_named_with_verbose_and_in_json() {
    let temp = tempfile::tempdir().unwrap();
    for id in 1..=6 {
        let file = format!(
            "process.roles=broker\nnode.id={id}\ncontroller.listener.names=CONTROLLER\n\
             controller.quorum.voters=9@controller:9093\nlog.retention.hour=1\n"
        );
        std::fs::write(temp.path().join(format!("{id}.properties")), file).unwrap();
    }
    let files = Vec::from_iter((1..=6).map(|id| temp.path().join(format!("{id}.properties"))));
    let audit = |options: &[&str]| {
        let paths = files.iter().map(|file| arg(file));
        kraftlens(["audit"].into_iter().chain(paths).chain(options.iter().copied())).out
    };

    assert_shows(&audit(&[]), "3.properties (line 5) and 3 more (");
    for options in [&["-v"][..], &["-o", "json"]] {
        let answer = audit(options);
        assert!(answer.contains("6.properties (line 5)") && !answer.contains("3 more"), "{answer}");
    }
}

#[test]
fn a_full_screen_still_says_what_was_not_checked() {
    let screen = info_screen(&case("brokers/gone-but-registered"));
    assert_shows(&screen, "Unregister broker 1003:");
    assert_shows(&screen, "Not checked: ");
}

#[test]
fn a_recovery_counts_many_topics_without_retention_and_lists_them_on_request() {
    let drill = Drill::new("corrupt-batch-single");
    let topics = [("stock", Uuid([81; 16])), ("tickets", Uuid([82; 16]))];
    let records = topics.map(|(name, id)| [topic(name, id), partition(id, 0, &[1])]);
    drill.append("node", records.as_flattened());
    let path = arg(drill.root());

    let warning = "disables retention for clicks, orders, payments and 3 more (-v lists them)";
    assert_shows(&kraftlens(["recover", path]).out, warning);

    let page = kraftlens(["recover", path, "-v"]).out;
    let (_, rest) = page.split_once("disables retention for these topics").unwrap();
    let listed = rest.lines().skip(2).take(6).join("\n");
    for name in ["clicks", "orders", "payments", "refunds", "stock", "tickets"] {
        assert_shows(&listed, name);
    }
}

#[test]
fn steps_that_share_a_condition_are_numbered_under_it() {
    let path = case("elections/majority-stopped/left-running");
    let page = kraftlens(["audit", arg(&path), "--only", "lost-majority"]).out;
    let lines = Vec::from_iter(page.lines().skip_while(|line| !line.contains("shows no risk")));
    assert_eq!(lines[0], "  help: If that shows no risk:", "{page}");
    assert!(lines[1].starts_with("    1. Confirm that broker 1 is still up"), "{page}");
    assert!(lines[2].starts_with("    2. Start nodes 2 and 3."), "{page}");
    assert_eq!(page.matches("shows no risk").count(), 1, "{page}");
}

#[test]
fn a_condition_about_one_node_is_not_taken_for_one_about_all() {
    let page = kraftlens(["audit", arg(&case("brokers/gone-but-registered"))]).out;
    assert!(page.contains("help: For each node, if it never comes back:\n    1. "), "{page}");
}

#[test]
fn the_codes_of_skipped_checks_need_verbose() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/stops.tar.zst");
    let bundle = unpack(&archive, "diverged-broker/node-1.tar.gz", temp.path());
    let path = arg(&bundle);

    let page = kraftlens(["audit", path]).out;
    assert!(page.contains("masked values") && !page.contains("bad-utf8"), "{page}");
    assert_shows(&kraftlens(["audit", path, "-v"]).out, "masked values (for bad-utf8");
    assert_shows(&only_cluster(&["audit", path])["notSeen"].to_string(), "bad-utf8");
}

#[test]
fn an_acl_on_every_topic_is_a_note_that_changes_no_status() {
    let temp = tempfile::tempdir().unwrap();
    let grant = builder::acl(builder::ALLOW, ("*", 3), ("User:mirror", "*"), 2, 3);
    builder::write(temp.path(), &[feature("metadata.version", 21), grant]);

    let ran = kraftlens(["audit", arg(temp.path())]);
    assert!(ran.status == 0 && !ran.out.contains("User:mirror"), "{}", ran.out);
    let page = kraftlens(["audit", arg(temp.path()), "-v"]).out;
    assert!(page.contains("note[wildcard-topic-acl]") && page.contains("User:mirror"), "{page}");
}

#[test]
fn many_files_that_are_ignored_for_one_reason_take_one_line() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("kafka-4.4.0-dynamic/controller-3001"), temp.path());
    let audit_with_dump = |number: u32| {
        let name = format!("__cluster_metadata-0/00000000000000000000.log.{number}.txt");
        std::fs::write(temp.path().join(name), "a dump").unwrap();
        kraftlens(["audit", arg(temp.path())])
    };

    for count in 1..=3 {
        let page = audit_with_dump(count).out;
        assert_eq!(page.matches("\nIgnored ").count(), count as usize, "{page}");
    }
    let ran = audit_with_dump(4);
    let line = "Ignored 4 files for the same reason (Kafka does not read a file of this name).";
    assert_eq!(ran.out.lines().nth(1), Some(line), "{}", ran.out);
    assert!(!ran.out.contains(".txt"), "{}", ran.out);
    assert_eq!(ran.err.matches(".txt").count(), 4, "{}", ran.err);

    let verbose = kraftlens(["audit", arg(temp.path()), "-v"]);
    assert_eq!(verbose.out.matches("\nIgnored ").count(), 4, "{}", verbose.out);
    assert_eq!(verbose.err, "");
}

#[test]
fn pass_for_all_brokers_has_its_assumptions_in_the_first_lines() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let ran = kraftlens(["whatif", arg(&unpack(&archive, "five/four", temp.path()))]);
    assert_eq!(ran.status, 0, "{}", ran.out);

    let assumption = "the other voters are healthy";
    assert!(ran.out.lines().nth(1).unwrap().contains(assumption), "{}", ran.out);
    assert_eq!(ran.out.matches(assumption).count(), 1, "{}", ran.out);
}
