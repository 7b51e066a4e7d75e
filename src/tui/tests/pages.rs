//! Pages, the grid of brokers, the access view, and the lists behind counts. What happened in the
//! demo is in its README.

use super::{
    DEMO, DYNAMIC, breadcrumbs, browser, click_on, keys, line_with, open_overview,
    open_with_held_tasks, selection, summary, text,
};
use crate::base::ids::{Epoch, Offset, Timestamp, Uuid};
use crate::log::writer::{BatchWriter, segment_name};
use crate::record::{RecordBuilder, record};
use crate::tui::app::{Action, Model};
use tempfile::TempDir;

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 40), (200, 50)];
const TOPIC: Uuid = Uuid([7; 16]);

fn open_page(name: &str, size: (u16, u16)) -> Model {
    let mut model = open_overview(DEMO, size);
    keys(&mut model, &format!(":{name}<Enter>"));
    model
}

fn row_count(model: &Model) -> usize {
    browser(model).active_view().list_cursor().len()
}

/// Writes a log that begins at midnight, with an hour between its batches.
fn write_log(dir: &std::path::Path, batches: &[Vec<RecordBuilder>]) {
    let level = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
    let first = vec![level.set("FeatureLevel", 14i16)];

    let mut bytes = Vec::new();
    let mut offset = 0;
    for (hour, records) in (0..).zip(std::iter::once(&first).chain(batches)) {
        let time = Timestamp(1_767_225_600_000 + hour * 3_600_000);
        let mut batch = BatchWriter::new(Offset(offset), Epoch(1), time);
        for record in records {
            batch = batch.record(None, Some(&record.to_bytes().unwrap()));
            offset += 1;
        }
        batch.write(&mut bytes);
    }

    std::fs::write(dir.join(segment_name(Offset(0))), bytes).unwrap();
}

fn open_log(batches: &[Vec<RecordBuilder>], size: (u16, u16)) -> (Model, TempDir) {
    let dir = tempfile::tempdir().unwrap();
    write_log(dir.path(), batches);
    (open_overview(dir.path().to_str().unwrap(), size), dir)
}

/// Brokers in three racks, each the first replica of 20 partitions that the next two follow. The
/// first `down_count` are down, so that the one after them takes over.
fn busy_cluster(broker_count: i32, down_count: i32) -> Vec<RecordBuilder> {
    let mut records = Vec::new();
    for id in 1..=broker_count {
        let broker = record("RegisterBrokerRecord", 0).set("BrokerId", id);
        let rack = format!("rack-{}", id % 3);
        records.push(broker.set("Rack", rack.as_str()).set("Fenced", false));
        if id <= down_count {
            records.push(record("FenceBrokerRecord", 0).set("Id", id));
        }
    }

    records.push(record("TopicRecord", 0).set("Name", "events").set("TopicId", TOPIC));
    for number in 0..broker_count * 20 {
        let replicas: Vec<i32> = (0..3).map(|n| (number + n) % broker_count + 1).collect();
        let mut isr: Vec<i32> = replicas.iter().copied().filter(|id| *id > down_count).collect();
        let leader = isr.first().copied().unwrap_or(-1);
        if isr.is_empty() {
            isr.push(replicas[2]);
        }
        let partition = record("PartitionRecord", 0).set("TopicId", TOPIC).set("Leader", leader);
        records
            .push(partition.set("PartitionId", number).set("Replicas", replicas).set("Isr", isr));
    }
    records
}

#[test]
fn broker_page_leads_with_the_config_in_which_it_differs() {
    for size in SIZES {
        let model = open_page("broker:3", size);
        let (state, _) = line_with(&model, &["Up since 13:08:58"]);
        let (config, _) =
            line_with(&model, &["num.io.threads", "2 since 13:08:56", "8 on brokers"]);
        let (next, _) = line_with(&model, &["If it stops"]);
        assert!(state < config && config < next, "{}", text(&model));
        assert!(!text(&open_page("broker:1", size)).contains("num.io.threads"));
    }
}

#[test]
fn controller_page_has_its_history_and_what_it_blocks() {
    for size in SIZES {
        let model = open_page("controller:3000", size);
        line_with(&model, &["10:40:15", "removed from the voters"]);
        line_with(&model, &["10:52:40", "decommissioned"]);
        line_with(&model, &["blocks", "4.5-IV1"]);
    }
}

#[test]
fn what_billing_may_write_and_since_when() {
    for size in SIZES {
        let mut model = open_page("User:billing", size);
        line_with(&model, &["topic invoices.v2", "WRITE", "since 15:21:30"]);
        assert!(!line_with(&model, &["topics payments*", "WRITE"]).1.contains("since"));
        assert!(!line_with(&model, &["topic orders"]).1.contains("WRITE"));

        keys(&mut model, ":15:21:29<Enter>");
        line_with(&model, &["topics payments*"]);
        // The bar of time names the topic, which was just created.
        let is_right = |line: &str| line.contains("invoices.v2") && line.contains("WRITE");
        assert!(!text(&model).lines().any(is_right), "{}", text(&model));
    }
}

/// Broker 2 is down, so each partition on broker 1 would have one replica left, and needs two.
#[test]
fn what_happens_without_broker_1() {
    for size in SIZES {
        let mut model = open_page("broker:1", size);
        keys(&mut model, "p");
        let replicas = row_count(&model);
        keys(&mut model, "<Esc>");
        line_with(&model, &[&format!("{replicas} partitions would reject")]);

        click_on(&mut model, "would reject", true);
        assert_eq!(row_count(&model), replicas);
        line_with(&model, &["broker 3 would lead with 1 in the ISR"]);
    }
}

#[test]
fn a_list_below_the_overview_keeps_only_a_warning_not_to_start() {
    let mut model = open_page("broker:1", (80, 24));
    keys(&mut model, "p");
    assert!(browser(&model).banner.is_empty(), "{}", text(&model));

    let mut model = open_overview("sample-snapshots/broken", (80, 24));
    keys(&mut model, ":broker:1<Enter>p");
    line_with(&model, &["Do not start node 1."]);
}

#[test]
fn a_long_title_drops_its_oldest_breadcrumbs() {
    let mut model = open_page("__consumer_offsets", (60, 24));
    keys(&mut model, "p");
    line_with(&model, &["┏ … ›", " __consumer_offsets: 1/"]);
}

#[test]
fn what_invoices_was_like_before_it_was_deleted() {
    for size in SIZES {
        let mut model = open_page("invoices", size);
        line_with(&model, &["deleted", "15:36:19"]);
        line_with(&model, &["12 partitions × 3 replicas"]);
        // Broker 2 went down later.
        assert!(!line_with(&model, &["partition 0", "★"]).1.contains('✗'));

        keys(&mut model, "<Enter>");
        assert!(browser(&model).ctx.state.image().topics().by_name("invoices").is_some());
    }
}

#[test]
fn which_broker_of_a_busy_cluster_leads_too_much() {
    for size in SIZES {
        let (mut model, _dir) = open_log(&[busy_cluster(50, 3)], size);
        line_with(&model, &["✗ 1, 2 and 3", "down"]);
        line_with(&model, &["! 4 ", "leads 60; median 20"]);
        if size.0 > 80 {
            line_with(&model, &["rack-1", " 1✗", " 4█", " 7▃"]);
        } else {
            assert_eq!(line_with(&model, &["rack-1", "✗", "█"]).1.matches('▃').count(), 15);
        }

        click_on(&mut model, "█", true);
        assert_eq!(breadcrumbs(&model), "overview › broker 4");
        keys(&mut model, "<Esc>l<Enter>");
        assert_eq!(breadcrumbs(&model), "overview › broker 7");
        keys(&mut model, "<Esc>g<Enter>");
        assert_eq!(row_count(&model), 3);
    }
}

#[test]
fn even_cluster_has_no_outlier_and_a_cell_for_each_broker() {
    let (mut model, _dir) = open_log(&[busy_cluster(200, 0)], (120, 40));
    let screen = text(&model);
    let racks = screen.lines().filter(|line| line.contains("rack-"));
    assert_eq!(racks.map(|line| line.matches('▄').count()).sum::<usize>(), 200, "{screen}");
    assert!(!screen.contains("median"), "{screen}");

    keys(&mut model, "<Tab><Tab><Tab><Tab><Tab>Gl");
    model.update(Action::Resize(40, 10));
    line_with(&model, &["◆"]);
}

#[test]
fn pages_name_what_they_assume_without_static_configs() {
    let (mut model, _dir) = open_log(&[busy_cluster(4, 0)], (120, 40));
    keys(&mut model, ":topic:events<Enter>");
    line_with(&model, &["cleanup.policy", "delete", "assumed"]);
    line_with(&model, &["no ACLs"]);
    keys(&mut model, ":broker:1<Enter>");
    line_with(&model, &["min.insync.replicas"]);
    assert!(!text(&open_page("broker:1", (120, 40))).contains("defaults to 1"));
}

/// 20 partitions have all their replicas on the three brokers, and 80 more have some.
#[test]
fn counts_in_a_problem_open_their_lists() {
    let idle = vec![record("NoOpRecord", 0)];
    for (label, count) in
        [("20 partitions are offline", 20), ("100 partitions", 100), ("List all 3", 3)]
    {
        let (mut model, _dir) = open_log(&[busy_cluster(50, 3), idle.clone()], (120, 40));
        keys(&mut model, ":broker-down<Enter>");
        click_on(&mut model, label, true);
        assert_eq!(row_count(&model), count, "{}", text(&model));
    }
}

#[test]
fn topic_page_counts_offline_partitions_as_under_replicated_too() {
    let (mut model, _dir) = open_log(&[busy_cluster(50, 3)], (120, 40));
    keys(&mut model, "3");
    line_with(&model, &["events", " 20 ", " 100 "]);
    line_with(&model, &["20 partitions are offline"]);
    line_with(&model, &["100 partitions are under-replicated"]);
}

/// The newest snapshot is from 17:00, but the older files have this config too.
#[test]
fn dynamic_config_is_as_old_as_the_files_show() {
    let mut model = open_overview(DEMO, (120, 40));
    keys(&mut model, "5j");
    line_with(&model, &["dynamic, all brokers", "2, since at least 09:00:00"]);
}

#[test]
fn copies_that_contradict_each_other_are_a_problem() {
    for (name_in_second_copy, is_contradiction) in [("a", false), ("b", true)] {
        let dir = tempfile::tempdir().unwrap();
        for (day, name) in [(1, "a"), (2, name_in_second_copy)] {
            let copy = dir.path().join(format!("day-{day}"));
            let metadata = copy.join("__cluster_metadata-0");
            std::fs::create_dir_all(&metadata).unwrap();
            let meta = "version=1\nnode.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n";
            std::fs::write(copy.join("meta.properties"), meta).unwrap();

            let mut batches = vec![vec![record("NoOpRecord", 0)]; day * 24];
            batches[5] = vec![record("TopicRecord", 0).set("Name", name).set("TopicId", TOPIC)];
            write_log(&metadata, &batches);
        }

        let mut model = open_overview(dir.path().to_str().unwrap(), (120, 40));
        let is_shown = |model: &Model| {
            let problems = &browser(model).ctx.diagnosis.as_ref().unwrap().problems;
            problems.iter().any(|problem| problem.code == "contradiction")
        };
        assert_eq!(is_shown(&model), is_contradiction, "{}", text(&model));
        keys(&mut model, ":@6<Enter>");
        assert_eq!(is_shown(&model), is_contradiction, "{}", text(&model));
        keys(&mut model, ":@1<Enter>");
        assert!(!is_shown(&model), "{}", text(&model));
    }
}

#[test]
fn page_of_a_problem_has_the_steps_for_the_others_too() {
    let mut model =
        super::open_tree("tests/data/cases/disks/partitions-differ-from-metadata/data", (200, 60));
    keys(&mut model, "1<Enter>");
    // The third step saves the directory of the last problem.
    let (heading, _) = line_with(&model, &["problems together"]);
    assert!(heading < line_with(&model, &[" 3. "]).0);

    let mut model = super::open_tree("sample-snapshots/broken", (200, 60));
    keys(&mut model, "1<Enter>");
    line_with(&model, &["Next steps:"]);
}

#[test]
fn a_count_leaves_out_the_partitions_of_another_cause() {
    // Its broker is up, so this partition only waits for an election.
    let partition = record("PartitionRecord", 0).set("TopicId", TOPIC).set("PartitionId", 1000);
    let offline = partition.set("Leader", -1).set("Replicas", vec![9]).set("Isr", vec![9]);
    for (label, count) in [("20 partitions are offline", 20), ("100 partitions", 100)] {
        let (mut model, _dir) = open_log(&[busy_cluster(50, 3), vec![offline.clone()]], (120, 40));
        keys(&mut model, ":broker-down<Enter>");
        click_on(&mut model, label, true);
        assert_eq!(row_count(&model), count, "{}", text(&model));
    }
}

#[test]
fn a_pane_that_is_hidden_while_it_loads_keeps_nobody_waiting() {
    let (mut model, tasks) = open_with_held_tasks(DEMO);
    model.update(Action::Resize(200, 50));
    keys(&mut model, "4");
    tasks.run_all(&mut model);

    keys(&mut model, "j");
    assert!(browser(&model).is_busy());
    keys(&mut model, "<Enter>");
    tasks.run_all(&mut model);
    assert!(!browser(&model).is_busy());
}

#[test]
fn pane_has_the_events_of_its_selection_only() {
    let mut model = open_overview(DEMO, (200, 50));
    keys(&mut model, "3/^audit<Enter>");
    line_with(&model, &["writable", "×"]);
    assert!(!text(&model).contains("broker 1 "), "{}", text(&model));

    keys(&mut model, "/<C-u>^payments$<Enter>");
    assert!(!line_with(&model, &["writable", "━"]).1.contains('×'));
    assert!(!text(&model).contains("audit-0"));
    line_with(&model, &["12:24:00", "rolling restart"]);
    click_on(&mut model, "16:57:02  ", true);
    assert_eq!((&*breadcrumbs(&model), selection(&model).0), ("timeline", "broker:2"));
}

#[test]
fn links_lead_from_a_topic_to_its_partitions_brokers_and_users() {
    for size in SIZES {
        let mut model = open_page("topic:audit", size);
        click_on(&mut model, "User:checkout", true);
        keys(&mut model, "<Esc>");
        model.update(Action::Resize(130, 30));
        keys(&mut model, "<Enter>");
        assert_eq!(selection(&model).0, "User:checkout");
        keys(&mut model, "<Esc>");
        click_on(&mut model, "partition 0", true);
        assert_eq!(selection(&model).0, "/image/topics/byName/audit/0");
        keys(&mut model, "nN<Enter>");
        assert_eq!(selection(&model).0, "/image/cluster/brokers/2");
    }
}

/// `audit` says that starting the node would lose a replica of orders, and nothing of clicks.
#[test]
fn page_of_a_topic_has_what_the_verdict_says_about_it() {
    let mut model = open_overview("sample-snapshots/broken", (120, 40));
    keys(&mut model, ":topic:orders<Enter>");
    line_with(&model, &["✗", "could lose", "replicas"]);
    keys(&mut model, ":topic:clicks<Enter>");
    assert!(!text(&model).contains("could lose"));
}

#[test]
fn events_have_their_date_if_the_log_has_several_days() {
    let topic = |number: u8| {
        let name = format!("t{number}");
        vec![record("TopicRecord", 0).set("Name", name.as_str()).set("TopicId", Uuid([number; 16]))]
    };
    let batches: Vec<_> = (1..=25).map(topic).collect();
    let (mut model, _dir) = open_log(&batches, (120, 40));
    keys(&mut model, "2");
    line_with(&model, &["2026-01-02 01:00:00", "t25"]);
}

#[test]
fn moving_the_cursor_needs_no_log_files() {
    let copy = tempfile::tempdir().unwrap();
    let files = std::fs::read_dir(format!("{DEMO}/controller-3001/__cluster_metadata-0"));
    for file in files.unwrap().map(Result::unwrap) {
        std::fs::copy(file.path(), copy.path().join(file.file_name())).unwrap();
    }
    let mut model = open_overview(copy.path().to_str().unwrap(), (200, 50));
    keys(&mut model, "3");

    // Only the older segments have the rolling restart.
    drop(copy);
    keys(&mut model, "/^payments$<Enter>");
    line_with(&model, &["12:24:00", "rolling restart"]);
}

#[test]
fn page_reports_a_subject_that_does_not_exist_yet() {
    let mut model = open_overview(DYNAMIC, (80, 24));
    keys(&mut model, ":topic:orders<Enter>:start<Enter>");
    line_with(&model, &["does not exist"]);
    keys(&mut model, "E");
    line_with(&model, &["6 partitions ×"]);
}

#[test]
fn access_is_listed_by_principal_resource_or_time_at_any_moment() {
    let grant = |id: u8, principal: &str, topic: &str| {
        let acl = record("AccessControlEntryRecord", 0).set("Id", Uuid([id; 16]));
        let acl = acl.set("ResourceType", 2i8).set("ResourceName", topic).set("PatternType", 3i8);
        let acl = acl.set("Principal", principal).set("Host", "*");
        vec![acl.set("Operation", 4i8).set("PermissionType", 3i8)]
    };
    let revoke = vec![record("RemoveAccessControlEntryRecord", 0).set("Id", Uuid([1; 16]))];
    let log =
        [grant(1, "User:bob", "b"), grant(2, "User:al", "c"), grant(3, "User:cy", "a"), revoke];
    let (mut model, _dir) = open_log(&log, (120, 40));

    for (typed, first) in
        [(":access<Enter>", "User:al"), ("sj<Enter>", "User:cy"), ("sj<Enter>", "User:bob")]
    {
        keys(&mut model, &format!("{typed}<Enter>"));
        assert_eq!(selection(&model).0, first);
        keys(&mut model, "<Esc>");
    }
    line_with(&model, &["⊘ User:bob", "01:00:00", "04:00:00"]);

    keys(&mut model, ":02:30<Enter>");
    assert_eq!(summary(&model), "2 rules");
    assert!(!line_with(&model, &["User:bob", "01:00:00"]).1.contains("04:00:00"));
}

/// In the rolling restart, payments refused writes, which only the whole log shows.
#[test]
fn outages_before_the_oldest_snapshot_are_not_denied() {
    for (path, is_bound) in [("aged/kept", true), ("aged/whole", false)] {
        let mut model = open_overview(&format!("sample-snapshots/{path}"), (120, 36));
        keys(&mut model, ":outages<Enter>");
        let (_, title) = line_with(&model, &["Outages", " hit"]);
        assert_eq!(title.contains("at least"), is_bound, "{title}");
    }
}
