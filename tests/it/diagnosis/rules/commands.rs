//! Quoting of names from the log in suggested commands.

use super::audit_records;
use crate::support::builder::{U, broker, cluster, config, feature, partition, topic};
use kraftlens::internal::base::ids::NodeId;
use kraftlens::internal::base::problem::{Code, Consequence, Severity};
use kraftlens::internal::diagnosis::rule_runner::AuditOptions;
use kraftlens::internal::record::{RecordBuilder, fields, record};

#[track_caller]
fn assert_advises(more: &[RecordBuilder], expected: &str) {
    let records: Vec<_> =
        (0..).step_by(600).zip(cluster().into_iter().chain(more.iter().cloned())).collect();
    let problems = audit_records(&records, &AuditOptions::default()).rule_problems;
    let steps: Vec<_> = problems
        .iter()
        .flat_map(|problem| &problem.fixes)
        .filter_map(|fix| Some(fix.command_to_run()?.to_string()))
        .collect();
    assert!(steps.iter().any(|step| step.contains(expected)), "{expected} in {steps:#?}");
}

#[test]
fn names_are_quoted() {
    let offline = |isr: &[i32]| partition(U, 0, &[1, 2]).set("Leader", -1).set("Isr", isr.to_vec());
    let down = super::brokers::fence(1);
    let later = record("NoOpRecord", 0);
    assert_advises(&[topic("a;id", U), offline(&[1]), down, later], "--topic 'a;id' ");
    assert_advises(&[topic("a;id", U), offline(&[])], "--topic 'a;id' ");
    let invalid = config(2, "a;id", "retention.ms", Some("forever"));
    assert_advises(&[topic("a;id", U), partition(U, 0, &[1]), invalid], "--entity-name 'a;id' ");
}

/// Each outcome was checked with Kafka 4.4.0.
#[test]
fn config_commands_are_ones_that_kafka_accepts() {
    let commands = |code: &str, more: &[RecordBuilder]| {
        let records: Vec<_> =
            (0..).zip(cluster().into_iter().chain(more.iter().cloned())).collect();
        let problems = audit_records(&records, &AuditOptions::default()).rule_problems;
        let problem = problems.iter().find(|problem| problem.code.as_str() == code).unwrap();
        let commands = problem.fixes.iter().filter_map(|fix| fix.command_to_run());
        // The base cluster has mistakes of its own.
        let commands = commands.filter(|command| !command.to_string().contains(" ssl."));
        commands
            .map(|command| format!("{} {}", command.argv[1], command.argv[3]))
            .collect::<Vec<_>>()
    };
    let invalid = |broker| config(4, broker, "num.io.threads", Some("many"));

    assert_eq!(commands("ignored-broker-config", &[invalid("1")]), ["--bootstrap-server --alter"]);
    let while_down = [invalid("1"), super::brokers::fence(1)];
    assert_eq!(commands("ignored-broker-config", &while_down), ["--bootstrap-controller --alter"]);
    assert_eq!(commands("orphan-broker-config", &[invalid("9")]), [""; 0]);

    let min_isr = |broker| config(4, broker, "min.insync.replicas", Some("2"));
    let under_elr = [feature("eligible.leader.replicas.version", 1), min_isr(""), min_isr("1")];
    let steps = commands("elr-min-isr", &under_elr);
    assert_eq!(steps[..2], ["--bootstrap-server downgrade", "--bootstrap-server --alter"]);
}

#[test]
fn invalid_host_becomes_placeholder() {
    let hostile = |id| {
        broker(id, 3, 33, "a", &[])
            .set("EndPoints", [fields().set("Name", "A").set("Host", "$(id)").set("Port", id)])
    };
    let orphan = config(2, "gone", "retention.ms", Some("1"));
    assert_advises(&[hostile(1), hostile(2), hostile(3), orphan], "--bootstrap-server HOST:9092 ");
}

#[test]
fn topic_name_is_not_mistaken_for_placeholder() {
    assert_advises(
        &[topic("News", U), partition(U, 0, &[1]), config(2, "News", "retention.ms", Some("x"))],
        "--entity-name News --delete-config",
    );
}

#[test]
fn quoted_names_round_trip_through_bash() {
    use kraftlens::internal::render::{Page, Row};
    for name in [r"CORP\ann", r"a\\b\", r"\'; echo no; '\", "\\\x1b[2J'\n$(echo no)", "a\u{202e}b"]
    {
        let word = kraftlens::internal::base::text::shell_quote(name);
        let mut page = Page::default();
        page.rows(vec![Row::command("", format!("printf %s {word} 'b c' {word}"))]);
        for width in [None, Some(10)] {
            let lines: Vec<_> =
                page.pane_lines(width).into_iter().map(|line| line.spans[1].1.clone()).collect();
            assert!(lines.concat().bytes().all(|byte| matches!(byte, b' '..=b'~')), "{lines:?}");
            let ran = std::process::Command::new("bash")
                .args(["-c", &lines.join("\n")])
                .output()
                .unwrap();
            assert_eq!(
                String::from_utf8(ran.stdout).unwrap(),
                format!("{name}b c{name}"),
                "{lines:?}"
            );
        }
    }
}

#[test]
fn start_fix_lists_brokers() {
    let down = super::brokers::fence(2);
    let later = record("NoOpRecord", 0);
    let records: Vec<_> =
        (0..).step_by(600).zip(cluster().into_iter().chain([down, later])).collect();
    let problems = audit_records(&records, &AuditOptions::default()).rule_problems;
    let down = problems.iter().find(|problem| problem.code == Code::BROKER_DOWN).unwrap();
    assert_eq!(down.fixes[0].nodes_to_start(), [NodeId(2)]);
}

/// Whether a broker is down, stale or unregistered, the affected partitions can be found by their
/// own rule's code.
#[test]
fn symptoms_are_found_under_every_cause() {
    let fenced = || broker(4, 3, 33, "a", &[]).set("Fenced", true);
    let unregistered =
        record("UnregisterBrokerRecord", 0).set("BrokerId", 4).set("BrokerEpoch", 2i64);
    for (cause, change, seconds) in [
        ("broker-down", vec![fenced()], 3600),
        ("stale-broker", vec![fenced()], 2 * 86_400),
        ("unregistered-broker", vec![fenced().set("BrokerEpoch", 2i64), unregistered], 3600),
    ] {
        let min_isr = config(2, "u", "min.insync.replicas", Some("2"));
        let short = [topic("u", U), partition(U, 0, &[1, 4]).set("Isr", vec![1]), min_isr];
        let mut records: Vec<_> =
            cluster().into_iter().chain(short).chain(change).map(|r| (0, r)).collect();
        records.extend((1..=seconds / 50).map(|n| (n * 50, record("NoOpRecord", 0))));
        let problems = audit_records(&records, &AuditOptions::default()).rule_problems;
        let problem = problems.iter().find(|problem| problem.code.as_str() == cause).expect(cause);
        let symptoms: Vec<_> = problem.consequences.iter().filter_map(Consequence::code).collect();
        assert_eq!(symptoms, [Code::UNDER_MIN_ISR, Code::UNDER_REPLICATED_PARTITION], "{cause}");
        assert_eq!(problem.severity, Severity::Error, "{cause}");
    }
}
