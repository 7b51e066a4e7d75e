//! The `report` command: what the page contains, and what it must never contain.

use super::{assert_no_secret, write_hostile_cluster, write_secret_cluster};
use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{self, LogBuilder};
use crate::support::{case, copy_dir, project, samples, sha256};
use kraftlens::internal::base::ids::{Timestamp, Uuid};
use kraftlens::internal::record::{RecordBuilder, record};
use regex::Regex;
use std::fs;
use tempfile::tempdir;

const DEMO: &str = "sample-snapshots/demo";

fn report(args: &[&str]) -> String {
    let ran = kraftlens([&["report", "--out", "-"], args].concat());
    assert_eq!(ran.status, 0, "{}", ran.err);
    assert!(ran.out.starts_with("<!DOCTYPE html>") && ran.out.ends_with("</html>\n"));
    ran.out
}

/// The first group of each match.
fn captures(pattern: &str, text: &str) -> Vec<String> {
    Regex::new(pattern).unwrap().captures_iter(text).map(|found| found[1].to_owned()).collect()
}

/// A section of the first cluster, by its number.
fn section(page: &str, number: usize) -> String {
    captures(&format!(r#"(?s)<section id="c1-{number}">(.*?)</section>"#), page).remove(0)
}

fn access_offsets(page: &str) -> Vec<i64> {
    captures(r#"<td class="number">(\d+)<"#, &section(page, 5))
        .iter()
        .map(|offset| offset.parse().unwrap())
        .collect()
}

fn verdict(page: &str) -> String {
    captures(r#"class="verdict (\w+)""#, page).join(" ")
}

/// This also shows that the same input gives the same bytes.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn demo_report_is_current() {
    let path = project().join("docs/demo-report.html");
    let page = report(&[DEMO]);
    if std::env::var_os("KRAFTLENS_REWRITE").is_some() {
        fs::write(&path, &page).unwrap();
    }
    assert!(
        fs::read_to_string(path).unwrap() == page,
        "KRAFTLENS_REWRITE=1 updates docs/demo-report.html"
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn page_agrees_with_audit_and_history() {
    let page = report(&[DEMO]);
    let history = run_json(&["history", DEMO]);
    let audit = crate::cli::only_cluster(&["audit", DEMO]);
    assert_eq!(
        captures(r"Background and evidence \(<code>([a-z-]+)<", &page),
        crate::cli::codes(&audit)
    );
    let is_access = |kind: &str| ["acl", "scram", "token", "quota"].contains(&kind);
    let changes = items(&history["events"])
        .iter()
        .filter(|event| event["kind"].as_str().is_some_and(is_access));
    assert_eq!(
        access_offsets(&page),
        changes.map(|event| event["offset"].as_i64().unwrap()).collect::<Vec<_>>()
    );
    // The time without a leader, audit-0 during the restart of broker 2, and the outage at the end.
    let labels = captures(r#"<text class="label[^>]*>([^<]*)"#, &page);
    for length in ["up to 24s", "6m 12s", "≥ 48m"] {
        assert!(
            labels.iter().any(|label| label == length) && section(&page, 2).contains(length),
            "{labels:?}"
        );
    }
}

/// The demo has a crash that lasts, a rolling restart that took audit-0 offline, and an election.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn outages_are_grouped_by_incident_and_the_worst_is_first() {
    let outages = section(&report(&[DEMO]), 2);
    let incidents = captures(r#"(?s)<details class="incident(.*?)</summary>"#, &outages);
    assert_eq!(incidents.len(), 3, "{incidents:?}");
    for (incident, time) in incidents.iter().zip(["16:57:02", "12:24:00", "11:54:48"]) {
        assert!(incident.contains(time), "{incident}");
    }
    assert_eq!(outages.matches(" open>").count(), 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn period_limits_the_history_but_not_the_verdict() {
    let page = report(&[DEMO, "--from", "482227", "--to", "2026-12-07T15:00:00Z"]);
    assert_eq!(access_offsets(&page), [482_227, 482_228, 483_720]);
    assert!(section(&page, 2).contains("6m 12s") && !section(&page, 2).contains("48m"));
    assert_eq!(verdict(&page), "error");
    let uncovered = kraftlens(["report", "--out", "-", DEMO, "--to", "2020-01-01"]);
    assert!(uncovered.status == 2 && !uncovered.out.contains("<svg"));
}

#[test]
fn reversed_period_is_refused() {
    for (from, to, status) in [("200", "10", 2), ("2026-12-08", "2026-12-07", 2), ("10", "10", 0)] {
        let path = case("brokers/cluster-stopped/one-broker-down");
        assert_eq!(
            kraftlens(["report", arg(&path), "--from", from, "--to", to, "--out", "-"]).status,
            status,
            "{from}"
        );
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn only_a_cluster_without_doubt_is_green() {
    let healthy = samples().join("kafka-4.4.0-dynamic");
    assert_eq!(verdict(&report(&[arg(&healthy)])), "good");
    let ran = kraftlens(["report", arg(&healthy), "absent-node", "--out", "-"]);
    assert_eq!((ran.status, verdict(&ran.out)), (2, "warning".to_owned()));
    assert!(section(&ran.out, 6).contains("absent-node"));
    let both = report(&[arg(&healthy), arg(&case("brokers/cluster-stopped/one-broker-down"))]);
    assert!(["good error", "error good"].contains(&&*verdict(&both)));
}

#[test]
fn snapshot_has_no_timeline_and_no_count_of_changes() {
    let page = report(&[&format!(
        "{DEMO}/controller-3001/__cluster_metadata-0/00000000000000484119-0000000007.checkpoint"
    )]);
    assert!(
        !page.contains("<svg")
            && !page.contains("no changes")
            && section(&page, 5).contains("User:billing")
    );
}

fn acl(id: u16, user: &str) -> RecordBuilder {
    builder::acl(acl_id(id), ("t", 3), (user, "*"), 4, 3)
}

#[test]
fn changes_of_access_are_never_cut() {
    let dir = tempdir().unwrap();
    builder::write(
        dir.path(),
        &(0..450).map(|id| acl(id, &format!("User:{id}"))).collect::<Vec<_>>(),
    );
    let page = report(&[arg(dir.path())]);
    assert_eq!(access_offsets(&page), (0..450).collect::<Vec<_>>());
    assert!(section(&page, 5).contains("<summary>440 more rows"));
}

#[test]
fn each_side_of_a_split_brain_has_its_changes() {
    let dir = tempdir().unwrap();
    for (node, user) in [(1, "User:east"), (2, "User:west")] {
        let records = [builder::feature("metadata.version", 29), acl(0, "User:both"), acl(1, user)];
        let path = dir.path().join(node.to_string());
        LogBuilder::from_timed((1..).map(Timestamp).zip(&records))
            .write(&path.join("__cluster_metadata-0"));
        fs::write(
            path.join("meta.properties"),
            format!("version=1\nnode.id={node}\ncluster.id=c\n"),
        )
        .unwrap();
    }
    let page = report(&[arg(dir.path())]);
    assert_eq!(page.matches("<figure").count(), 2);
    let changes = captures(r"ACL added: User:(\w+ .*?<td>[^<]*)", &section(&page, 5));
    let changes: Vec<_> =
        changes.iter().map(|row| (&row[..4], crate::support::numbers(row))).collect();
    assert_eq!(changes, [("both", vec![1, 2]), ("east", vec![1]), ("west", vec![2])]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn checksums_are_added_only_on_request() {
    let dir = tempdir().unwrap();
    copy_dir(&samples().join("demo/controller-3001"), dir.path());
    fs::write(dir.path().join("meta.properties"), "version=1\nnode.id=3001\ncluster.id=c\n")
        .unwrap();
    let hashes = |args: &[&str]| {
        captures(r"\b([0-9a-f]{64})\b", &report(&[&[arg(dir.path())], args].concat()))
    };
    assert_eq!(hashes(&[]), [] as [String; 0]);
    let mut expected: Vec<String> = crate::support::walk(dir.path())
        .iter()
        .map(|path| sha256(&fs::read(path).unwrap()))
        .collect();
    let mut found = hashes(&["--checksums"]);
    expected.sort();
    found.sort();
    assert_eq!(found, expected);
}

#[test]
fn page_has_secrets_only_when_revealed() {
    let dir = write_secret_cluster();
    assert_no_secret(&report(&[arg(dir.path()), "--checksums"]));
    assert_no_secret(&report(&[arg(dir.path()), "--include-damaged"]));
    // A single change is not folded, so its value would be shown.
    let dir = tempdir().unwrap();
    builder::write(dir.path(), &[builder::config(4, "1", "ssl.key.password", Some("hunter2"))]);
    assert!(report(&[arg(dir.path()), "--reveal"]).contains("hunter2"));
    let page = report(&[arg(dir.path())]);
    assert!(section(&page, 2).contains("ssl.key.password") && !page.contains("hunter2"));
}

#[test]
fn hostile_names_stay_text() {
    let page = report(&[arg(write_hostile_cluster().path())]);
    assert!(page.matches("&lt;script&gt;alert(1)").count() > 5);
    assert!(!page.contains(['\x1b', '\u{202e}']));
    let tags = captures(r"<([^<>]*)>", &page).join("\n");
    assert!(
        !Regex::new(r"(?i)script|^img|\nimg|evil|onerror|!--|src=|href=.[^#]")
            .unwrap()
            .is_match(&tags),
        "{tags}"
    );
    assert_eq!(page.matches("</style>").count(), 1);
    // The timeline is drawn for wide screens and for narrow ones.
    assert_eq!(page.matches("</svg>").count(), 2);
    assert!(!page.contains("url(") && !page.contains("@import"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn file_is_complete_or_absent_and_replaces_nothing() {
    let dir = tempdir().unwrap();
    let out = dir.path().join("report.html");
    let node = dir.path().join("node");
    copy_dir(&samples().join("demo/controller-3001"), &node);
    let args = ["report", arg(&node), "--out", arg(&out)];
    for gets_signal in [false, true] {
        super::run_with_size_limit(&args, gets_signal);
        assert!(!out.exists());
    }
    fs::write(&out, "mine").unwrap();
    assert_eq!(kraftlens(args).status, 2);
    assert_eq!(fs::read(&out).unwrap(), b"mine");
    assert_eq!(kraftlens([&args[..], &["--force"]].concat()).status, 0);
    assert_eq!(fs::read_to_string(&out).unwrap(), report(&[arg(&node)]));
    assert_eq!(
        kraftlens(["report", arg(&node), "--force", "--out", arg(&node.join("meta.properties"))])
            .status,
        2
    );
}

#[test]
fn many_healthy_brokers_share_a_lane() {
    let dir = tempdir().unwrap();
    let mut records = vec![builder::feature("metadata.version", 29)];
    records.extend((1..=20).map(|id| builder::broker(id, 3, 29, "a", &[]).set("Fenced", false)));
    records.push(record("FenceBrokerRecord", 0).set("Id", 17).set("Epoch", 10i64));
    builder::write(dir.path(), &records);

    let page = report(&[arg(dir.path())]);
    let lanes = captures(r#"class="lane"[^>]*>([^<]*roker[^<]*)"#, &page);
    assert_eq!(lanes, ["Broker 17", "19 brokers"].repeat(2));
    assert_eq!(captures(r"<tr><td>([0-9]+)</td>", &page)[..2], ["17", "1"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn tables_and_the_timeline_leave_the_zone_to_the_heading() {
    let page = report(&[DEMO]);
    assert_eq!(page.matches("All times are in UTC").count(), 1);

    let times = captures(r"<(?:td|title|span class=.intro.)[^>]*>([^<]*\d:\d\d:\d\d[^<]*)", &page);
    assert!(times.len() > 50, "{times:?}");
    // A sentence is the same as in a terminal, and keeps its zone.
    let mut cells = times.iter().filter(|time| !time.contains("(the last at "));
    assert_eq!(cells.find(|time| time.contains("UTC")), None);
}

#[test]
fn name_that_looks_like_a_time_keeps_its_zone() {
    let dir = tempdir().unwrap();
    let user = "batch 02:00:00 UTC daily";
    let records = [builder::feature("metadata.version", 29), builder::scram(user, 1, 7, 4096)];
    builder::write(dir.path(), &records);

    assert!(report(&[arg(dir.path())]).contains(user));
}

#[test]
fn acls_are_given_once() {
    // One row for the permission. The ACL is older than the log, so no change lists it.
    assert_eq!(section(&report(&[DEMO]), 5).matches("checkout-").count(), 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn nodes_and_configs_are_marked_by_their_problems() {
    let page = report(&[DEMO]);
    let nodes = section(&page, 3);
    assert_eq!(captures(r#"class="state error"[^>]*>([^<]*)"#, &nodes), ["down", "broker-down"]);
    assert_eq!(captures("<mark>([^<]*)", &section(&page, 4)), ["2"]);

    let no_leader = report(&[arg(&case("quorum/two-of-three-run-and-none-leads"))]);
    assert!(nodes.contains("state good") && !no_leader.contains("state good"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn card_has_the_fault_then_the_action_then_the_background() {
    let problems = section(&report(&[DEMO]), 1);
    let cards = captures(r#"(?s)<div class="card">(.*?)</details>"#, &problems);
    assert_eq!(captures(r#"<h4 class="(\w+)""#, &problems), ["error", "warning", "warning"]);
    for card in &cards {
        assert_eq!(captures("(<h4|What to do|<details)", card), ["<h4", "What to do", "<details"]);
    }

    // The second has a plan in place of advice.
    let damaged = section(&report(&["sample-snapshots/broken"]), 1);
    assert!(damaged.contains(r##"href="#c1-plan""##) && damaged.contains(r#"id="c1-plan""#));
    for marker in ["error[", "note[", "--&gt;", "help:", "note:"] {
        assert!(!problems.contains(marker) && !damaged.contains(marker), "{marker}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn affected_topics_are_listed_with_the_worst_first() {
    let problems = section(&report(&[DEMO]), 1);
    let topics = captures(r#"<td class="what"><span class="name">([^<]*)"#, &problems);
    assert_eq!((topics.len(), &*topics[0]), (20, "audit"));

    let healthy = report(&[arg(&samples().join("kafka-4.4.0-dynamic"))]);
    assert!(!healthy.contains("Affected topics"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn what_damage_hides_is_unknown() {
    let offline = |page: &str| captures(r"Offline</dt><dd[^>]*>(\w+)", &section(page, 3));
    let damaged = report(&["sample-snapshots/broken"]);
    assert_eq!(offline(&damaged), ["unknown"]);
    assert!(section(&damaged, 4).contains("Unknown") && !damaged.contains("None found"));
    assert_eq!(offline(&report(&[DEMO])), ["1"]);
}

#[test]
fn topics_that_came_and_went_are_left_out_before_older_changes() {
    let mut records = vec![
        builder::feature("metadata.version", 29),
        record("TopicRecord", 0).set("Name", "lasting").set("TopicId", Uuid([1; 16])),
    ];
    for run in 0..300_u128 {
        let id = Uuid((run + 100).to_be_bytes());
        records.push(record("TopicRecord", 0).set("Name", "temporary").set("TopicId", id));
        records.push(record("RemoveTopicRecord", 0).set("TopicId", id));
    }

    let events = section(&hourly_report(&records, &[]), 2);
    assert!(events.contains("These are 200 of"), "{events}");
    assert!(unfolded(&events).contains("lasting"), "{events}");
    assert!(!unfolded(&events).contains("temporary"), "{events}");
}

/// What a reader sees without a click.
fn unfolded(html: &str) -> String {
    Regex::new(r#"(?s)<details class="more">.*?</details>"#).unwrap().replace_all(html, "").into()
}

/// The report of records that are an hour apart, so that no events are grouped.
fn hourly_report(records: &[RecordBuilder], args: &[&str]) -> String {
    let times = (1..).map(|hour| Timestamp(hour * 3_600_000));
    let dir = tempdir().unwrap();
    LogBuilder::from_timed(times.zip(records)).write(&dir.path().join("__cluster_metadata-0"));
    report(&[&[arg(dir.path())], args].concat())
}

fn acl_id(id: u16) -> Uuid {
    Uuid((u128::from(id) + 100).to_be_bytes())
}

fn acl_removal(id: u16) -> RecordBuilder {
    record("RemoveAccessControlEntryRecord", 0).set("Id", acl_id(id))
}

fn all_on_every_topic(id: u16, user: &str) -> RecordBuilder {
    builder::acl(acl_id(id), ("*", 3), (user, "*"), 2, 3)
}

#[test]
fn objects_that_came_and_went_are_folded_unless_they_could_do_harm() {
    let mut records = vec![builder::feature("metadata.version", 29), acl(0, "User:veteran")];
    for run in 1..=30 {
        let user = format!("ci-{run}");
        records.extend([
            builder::scram(&user, 1, 7, 4096),
            acl(run, &format!("User:{user}")),
            builder::config(4, "", "num.io.threads", Some("16")),
            builder::config(4, "", "num.io.threads", None),
            acl_removal(run),
            record("RemoveUserScramCredentialRecord", 0).set("Name", &*user).set("Mechanism", 1i8),
        ]);
    }
    records.extend([
        acl_removal(0),
        all_on_every_topic(99, "User:intruder"),
        acl_removal(99),
        builder::config(4, "", "log.retention.ms", Some("1000")),
        builder::config(4, "", "log.retention.ms", None),
    ]);
    let page = hourly_report(&records, &[]);

    let access = unfolded(&section(&page, 5));
    assert!(!access.contains("ci-") && section(&page, 5).contains("ci-30"), "{access}");
    // Each has a revoked permission and two changes.
    for user in ["User:veteran", "User:intruder"] {
        assert_eq!(access.matches(user).count(), 3, "{access}");
    }
    let events = unfolded(&section(&page, 2));
    assert!(events.contains("log.retention.ms") && !events.contains("num.io.threads"), "{events}");
}

#[test]
fn high_risks_are_neither_folded_nor_cut() {
    let mut records = vec![
        builder::feature("metadata.version", 29),
        builder::topic("ledger", Uuid([1; 16])),
        builder::acl(acl_id(0), ("ledger", 3), ("User:writer", "*"), 4, 3),
        builder::acl(acl_id(1), ("ledger", 3), ("User:writer", "*"), 3, 3),
    ];
    records.extend((2..250).map(|id| acl(id, &format!("User:a{id}"))));
    records.extend((2..250).map(acl_removal));
    records.extend((250..500).map(|id| acl(id, &format!("User:a{id}"))));
    records.extend([acl_removal(0), builder::acl(acl_id(500), ("*", 3), ("User:z", "*"), 3, 3)]);

    let access = unfolded(&section(&hourly_report(&records, &["--from", "4"]), 5));
    assert_eq!(captures("high risk: ([a-z-]+)", &access), ["locked-out", "acl-opened-widely"]);
    for user in ["User:writer", "User:z"] {
        assert!(access.contains(&format!(r#"<span class="name">{user}<"#)), "{access}");
    }

    // What happens after the period does not count.
    let earlier = hourly_report(&records, &["--from", "4", "--to", "600"]);
    assert!(!earlier.contains("high risk"));
}

#[test]
fn many_grants_do_not_hide_a_revocation() {
    let mut records = vec![builder::feature("metadata.version", 29), acl(0, "User:former")];
    records.extend((1..40).map(|id| acl(id, &format!("User:a{id}"))));
    records.push(acl_removal(0));

    let access = unfolded(&section(&hourly_report(&records, &["--from", "2"]), 5));
    assert!(
        access.contains("ACL removed: User:former") && !access.contains("User:a39"),
        "{access}"
    );
}

#[test]
fn long_name_is_one_piece_of_text() {
    let user = "User:svc-payments-ledger-reconciler-eu-west-1-production";
    let page = hourly_report(&[builder::feature("metadata.version", 29), acl(0, user)], &[]);
    assert!(page.contains(&format!(r#"<span class="name">{user}</span>"#)));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn partly_known_past_is_named_in_the_report_and_the_export() {
    for (name, is_partial) in [("aged/kept", true), ("aged/whole", false)] {
        let path = samples().join(name);
        assert_eq!(report(&[arg(&path)]).contains("only partly known"), is_partial, "{name}");

        let out = tempdir().unwrap();
        kraftlens(["export", arg(&path), "-o", "jsonl", "--out", arg(out.path())]);
        let files = crate::support::walk(out.path());
        let tables: String = files.iter().map(|it| fs::read_to_string(it).unwrap()).collect();
        assert_eq!(tables.contains("only partly known"), is_partial, "{name}");
    }
}
