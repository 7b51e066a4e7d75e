//! What every user meets on the first day: names, times, queries, narrow terminals and hints.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{T, U, acl, broker, cluster, feature, partition, topic, write};
use crate::support::sweep;
use kraftlens::Kind;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::cli::{help_pages, run_in_process};

/// Its records are from 2026-12-07, 09:00 to 17:45. Topic invoices was deleted at 15:36:19.
const DEMO: &str = "sample-snapshots/demo/controller-3001/__cluster_metadata-0";

/// The commands that take an object after PATH.
const OBJECT_COMMANDS: [&str; 7] = ["list", "records", "history", "cat", "ls", "find", "tree"];

/// The values of a column, for `list` with these arguments.
fn column(name: &str, args: &[&str]) -> Vec<String> {
    let document = run_json(&[&["list", DEMO], args].concat());
    let cells = items(&document["rows"]).iter().map(|row| &row[name]);
    cells.map(|cell| cell.as_str().map_or(cell.to_string(), str::to_owned)).collect()
}

/// The output in a terminal of 80 columns.
fn in_terminal(args: &[&str]) -> String {
    let (status, out, err) = run_in_process(args, true);
    // Without the nodes' files, a list of rights may be incomplete.
    let expected = u8::from(args[0] == "access");
    assert_eq!(status, expected, "{args:?}: {}", String::from_utf8_lossy(&err));
    String::from_utf8(out).unwrap()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_command_resolves_a_bare_name_to_the_same_object() {
    for (typed, meant) in [
        ("audit", "topic:audit"),
        ("orders-0", "partition:orders-0"),
        ("2", "broker:2"),
        ("3000", "controller:3000"),
    ] {
        for command in OBJECT_COMMANDS {
            let ran = kraftlens([command, DEMO, typed]);
            assert_eq!(ran.status, 0, "{command} {typed}: {}", ran.err);
            assert_ne!(ran.out, "", "{command} {typed}");
            assert_eq!(ran.out, kraftlens([command, DEMO, meant]).out, "{command} {typed}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_command_suggests_the_same_object_for_a_wrong_name() {
    for (typed, meant) in [
        ("ordres", "topic:orders?"),
        ("topic:fraud", "topic:fraud-scores?"),
        ("partition:ordres-3", "partition:orders-3?"),
        ("audit-1", "audit-0"),
        ("billing", "User:billing?"),
        ("broker:9", "brokers 1, 2 and 3"),
    ] {
        for command in OBJECT_COMMANDS {
            let ran = kraftlens([command, DEMO, typed]);
            assert_eq!((ran.status, ran.out.as_str()), (2, ""), "{command} {typed}");
            let help = ran.err.lines().last().unwrap();
            assert!(help.ends_with(meant), "{command} {typed}: {}", ran.err);
        }
    }
}

#[test]
fn filters_and_access_suggest_the_same_topic() {
    let only = kraftlens(["diff", DEMO, "--from", "-1h", "--only", "topic:ordres"]);
    assert!(only.status == 2 && only.err.contains("topic:orders?"), "{}", only.err);

    // ACLs may name a topic that does not exist.
    let access = kraftlens(["access", DEMO, "topic:ordres", super::AUTHORIZER]);
    assert!(access.status == 0 && access.out.contains("topic:orders?"), "{}", access.out);
}

#[test]
fn object_of_another_moment_is_dated() {
    for (args, time) in [
        (&["topic:invoices"][..], "15:36:19"),
        (&["invoices-0"], "15:36:19"),
        (&["topic:invoices.v2", "--at", "12:00"], "15:20:44"),
        (&["controller:3003", "--at", "10:00"], "10:21:07"),
    ] {
        for (command, status) in [("list", 0), ("ls", 2)] {
            let ran = kraftlens([&[command, DEMO], args].concat());
            assert_eq!(ran.status, status, "{command} {args:?}: {}", ran.err);
            assert!(ran.err.contains(time), "{command} {args:?}: {}", ran.err);
        }
    }
}

#[test]
fn empty_table_has_a_note_and_succeeds() {
    for (args, expected) in [
        (&["tokens"][..], "no tokens"),
        (&["partitions", "--where", "leader = 7"], "--where"),
        (&["partitions", "--where", "topic = ordrs"], "topic = orders?"),
        (&["acls", "--where", "principal = User:biling"], "principal = User:billing?"),
        (&["topic:x*"], "topic:x*"),
        (&["config:orders"], "config:TOPIC:orders"),
        (&["acl:User:billing"], "principal = User:billing"),
    ] {
        let args = [&["list", DEMO, "-o", "jsonl"], args].concat();
        let ran = kraftlens(&args);
        assert_eq!((ran.status, ran.out.as_str()), (0, ""), "{args:?}");
        assert!(ran.err.starts_with("note: ") && ran.err.contains(expected), "{}", ran.err);
        assert_eq!(kraftlens([&args[..], &["-q"]].concat()).err, "", "{args:?}");
    }
    assert_eq!(kraftlens(["list", DEMO, "topic:orders"]).err, "");
}

#[test]
fn conditions_that_cannot_match_are_errors() {
    for (kind, wrong, right) in [
        ("partitions", "offline and topic=audit*", "offline and topic ~ audit*"),
        ("topics", "name in (a, b*)", "name in (a, b)"),
        ("topics", "partitions > 7d", "partitions > 7"),
        ("configs", "value < 7days", "value < 7d"),
        ("quotas", "value < 7d", "value < 70M"),
        ("quotas", "value in (7d)", "value in (70M)"),
        ("configs", "segment.ms = 1", "name = segment.ms and value = 1"),
        ("brokers", "rack > 1d", "rack = 1d"),
        ("acls", "principal < 1G", "principal = User:*"),
    ] {
        let ran = kraftlens(["list", DEMO, kind, "--where", wrong]);
        assert!(ran.status == 2 && ran.err.contains("help: "), "{wrong}: {}", ran.err);
        assert_eq!(kraftlens(["list", DEMO, kind, "--where", right]).status, 0, "{right}");
    }
}

#[test]
fn config_values_compare_as_numbers_in_their_unit() {
    let sorted = column("value", &["config:retention.ms", "--sort", "-value"]);
    let as_millis = |value: &String| if value == "-1" { i64::MAX } else { value.parse().unwrap() };
    let millis: Vec<i64> = sorted.iter().map(as_millis).collect();
    assert!(millis.is_sorted_by(|a, b| a >= b), "{millis:?}");
    assert!(!sorted.is_sorted_by(|a, b| a >= b), "the sample must tell the two orders apart");

    // Retention is the only duration here.
    let week = 7 * 86_400_000;
    let short = millis.iter().filter(|millis| (0..week).contains(*millis)).count();
    assert!(short > 0 && short < millis.len());
    for condition in ["value < 7d", "1w > value"] {
        let keys = column("name", &["configs", "--where", condition]);
        assert_eq!(keys, vec!["retention.ms"; short], "{condition}");
    }
    assert_eq!(column("name", &["configs", "--where", "value = 100M"])[0], "segment.bytes");
    assert_eq!(column("entity", &["quotas", "--where", "value = 50M"]), ["user=analytics"]);
    assert!(kraftlens(["list", DEMO, "quotas", "-o", "csv"]).out.contains(",52428800,"));
}

#[test]
fn in_compares_each_value_as_equality_does() {
    let cases = [
        ("configs", "value", ["3d", "100M"], "resource"),
        ("topics", "retention.ms", ["3d", "1000"], "name"),
        ("quotas", "value", ["50M", "1"], "entity"),
        ("brokers", "state", ["down", "fenced"], "id"),
    ];
    for (kind, field, [one, other], shown) in sweep::one_in(4, cases) {
        let rows = |condition: String| column(shown, &[kind, "--where", &condition]);
        let equal = rows(format!("{field} = {one} or {field} = {other}"));
        assert_ne!(equal, [""; 0], "{kind}");
        assert_eq!(rows(format!("{field} in ({one}, {other})")), equal, "{kind}");

        let unequal = rows(format!("{field} != {one} and {field} != {other}"));
        assert_eq!(rows(format!("{field} not in ({one}, {other})")), unequal, "{kind}");
    }
}

#[test]
fn no_limit_is_the_greatest_value() {
    let unlimited = column("resource", &["config:retention.ms", "--where", "value = -1"]);
    assert_ne!(unlimited, [""; 0]);
    let sorted = column("resource", &["config:retention.ms", "--sort", "-value"]);
    assert_eq!(sorted[..unlimited.len()], unlimited);
    assert_eq!(column("resource", &["config:retention.ms", "--where", "value > 9999d"]), unlimited);
}

#[test]
fn isr_is_a_set_and_replicas_are_a_list() {
    let count = |at, test| column("topic", &["partitions", "--at", at, "--where", test]).len();
    assert_eq!(count("14:00", "underReplicated"), 0);
    assert_eq!(count("14:00", "isr != replicas"), 0);
    assert_eq!(count("17:00", "replicas != isr"), count("17:00", "underReplicated"));
    assert_eq!(count("14:00", "isr = (3, 1, 2)"), count("14:00", "replicaCount = 3"));
    assert!(count("14:00", "replicas = (3, 1, 2)") < count("14:00", "replicaCount = 3"));
}

// Kafka: Partition.effectiveMinIsr.
#[test]
fn single_replica_is_not_under_min_isr() {
    // Topic t has min.insync.replicas=2.
    let mut records = cluster();
    records.push(partition(T, 2, &[1]));
    records.push(partition(T, 3, &[1, 2]).set("Isr", vec![1]));
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &records);

    let document = run_json(&["list", arg(dir.path()), "partitions", "--where", "underMinIsr"]);
    let rows = items(&document["rows"]);
    assert!(rows.len() == 1 && rows[0]["partition"] == 3, "{document}");
}

#[test]
fn history_of_the_isr_has_the_events_that_shrank_it() {
    let events = kraftlens(["history", DEMO, "--only", "isr"]).out;
    assert!(events.contains("broker 2 down") && !events.contains("ACL"), "{events}");
}

#[test]
fn period_ends_at_the_first_such_time_after_its_start() {
    for command in sweep::one_in(4, ["history", "records", "diff", "access"]) {
        let run = |from, to| kraftlens([command, DEMO, "--from", from, "--to", to]);
        let short = run("16:00", "18:00");
        let full = run("2026-12-07 16:00", "2026-12-07 18:00");
        assert_ne!(short.out, "", "{command}: {}", short.err);
        assert_eq!((short.status, short.out, short.err), (full.status, full.out, full.err));
    }

    let overnight = kraftlens(["history", DEMO, "--from", "23:00", "--to", "10:00"]);
    assert!(overnight.out.contains("09:14:31") && !overnight.out.contains("10:21:07"));
    assert!(overnight.err.contains("2026-12-06 23:00:00"), "{}", overnight.err);

    // The end is on the day of the start, and not on that of the last record.
    let day_before = kraftlens(["history", DEMO, "--from", "2026-12-06 03:00", "--to", "10:00"]);
    assert!(day_before.err.contains("2026-12-06 10:00:00"), "{}", day_before.err);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn moment_after_the_files_has_one_note() {
    let note = "History ends at 2026-12-07 17:45:02 UTC";
    for (command, operands) in [
        ("list", &["brokers"][..]),
        ("info", &[]),
        ("cat", &["broker:1"]),
        ("whatif", &[]),
        ("access", &[]),
    ] {
        for (at, count) in [("2026-12-29", 1), ("18:00", 1), ("17:45:02", 0)] {
            let ran = kraftlens([&[command, DEMO, "--at", at], operands].concat());
            assert_eq!((ran.out + &ran.err).matches(note).count(), count, "{command} {at}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn default_tables_fit_80_columns_with_their_names() {
    const NAME_COLUMNS: [&str; 7] =
        ["name", "topic", "resource", "resourceName", "principal", "user", "entity"];
    let assert_fits = |text: &str| {
        // An argument that is to be pasted cannot be broken.
        let mut lines = text.lines().filter(|line| !line.contains("authorizer.class.name=org."));
        assert!(lines.all(|line| line.chars().count() <= 80), "{text}");
    };

    for kind in Kind::tables().map(Kind::plural) {
        let text = in_terminal(&["list", DEMO, kind]);
        assert_fits(&text);

        // A pipe has all default columns, and the terminal names those that it lacks.
        let piped = kraftlens(["list", DEMO, kind]).out;
        let headings: Vec<&str> = piped.lines().next().unwrap().split_whitespace().collect();
        let shown_count = text.lines().next().unwrap().split_whitespace().count();
        assert_eq!(shown_count < headings.len(), text.contains("Not shown: "), "{text}");
        assert!(!piped.contains('…'), "{piped}");

        for name_column in NAME_COLUMNS.into_iter().filter(|name| headings.contains(name)) {
            for (name, line) in column(name_column, &[kind]).iter().zip(text.lines().skip(1)) {
                assert!(name.len() > 24 || name == "null" || line.contains(name), "{name}: {line}");
            }
        }
    }

    for args in [&["list", DEMO][..], &["access", DEMO], &["access", DEMO, "topic:orders"]] {
        assert_fits(&in_terminal(args));
    }
}

#[test]
fn narrow_table_keeps_what_was_asked_for() {
    let headings = |args: &[&str]| {
        let text = in_terminal(&[&["list", DEMO, "topics"], args].concat());
        text.lines().next().unwrap().split_whitespace().collect::<Vec<_>>().join(",")
    };
    assert!(!headings(&[]).contains("reassigning"));
    assert!(headings(&["--sort", "reassigning"]).contains("reassigning"));
    assert!(headings(&["--where", "reassigning = 0"]).contains("reassigning"));
    let all = "name,id,partitions,replicationFactor,reassigning";
    assert_eq!(headings(&["--columns", all]), all);

    let files = in_terminal(&["list", DEMO, "files"]);
    assert!(files.contains("/00000000000000482185.log"), "{files}");
}

#[test]
fn wildcard_history_shortens_the_state_at_the_start() {
    let is_shortened = |object| kraftlens(["history", DEMO, object]).out.contains("\n  - and ");
    assert!(is_shortened("topic:*"));
    assert!(!is_shortened("topic:orders"));
}

#[test]
fn shortened_whatif_begins_with_the_worst_broker() {
    let directories = |id: u8| vec![Uuid([id; 16])];
    let mut records = vec![feature("metadata.version", 29)];
    for id in 1..=20_u8 {
        records.push(broker(id.into(), 3, 33, "a", &[]).set("LogDirs", directories(id)));
    }
    records.push(topic("lonely", U));
    records.push(partition(U, 0, &[20]).set("Directories", directories(20)));
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &records);

    let text = kraftlens(["whatif", arg(dir.path())]).out;
    let first_row = text.lines().find(|line| line.starts_with("  ")).unwrap();
    assert!(first_row.starts_with("  Broker 20 "), "{text}");
    // Those without replicas share a row.
    assert!(text.contains("  19 brokers "), "{text}");
}

#[test]
fn shortened_page_keeps_the_producer() {
    const READ: i8 = 3;
    const WRITE: i8 = 4;
    let mut records = cluster();
    for n in 0..15 {
        let reader = format!("User:reader-{n}");
        // With the same host, they would share a row.
        let host = format!("10.0.0.{n}");
        records.push(acl(Uuid([100 + n; 16]), ("t", 3), (&reader, &host), READ, 3));
    }
    records.push(acl(Uuid([99; 16]), ("t", 3), ("User:writer", "*"), WRITE, 3));
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &records);

    let page = kraftlens(["cat", arg(dir.path()), "t"]).out;
    let (_, access) = page.split_once("\nAccess\n").unwrap();
    let (listed, _) = access.split_once(" more\n").unwrap();
    assert!(listed.contains("User:writer") && !listed.contains("User:reader-9"), "{page}");
}

#[test]
fn refused_options_get_our_form_or_no_hint() {
    for (args, expected) in [
        (&["history", DEMO, "--since", "1h"][..], Some("--from")),
        (&["list", DEMO, "topics", "--since", "1h"], Some("history PATH --from")),
        (&["info", DEMO, "--topic", "orders"], Some("topic:NAME")),
        (&["records", DEMO, "-n", "5"], Some("tail")),
        (&["--snapshot", DEMO], Some("shell --snapshot")),
        (&["list", DEMO, "--colums", "name"], Some("--columns")),
        (&["list", DEMO, "--revael"], Some("--reveal")),
        (&["info", DEMO, "--stats"], None),
        (&["info", DEMO, "-x"], None),
    ] {
        let ran = kraftlens(args);
        let hints: Vec<&str> = ran.err.lines().filter(|line| line.starts_with("help:")).collect();
        // The last one points to --help.
        assert_eq!(hints.len(), 1 + usize::from(expected.is_some()), "{args:?}: {}", ran.err);
        assert!(hints[0].contains(expected.unwrap_or("--help")), "{args:?}: {}", ran.err);
    }
}

#[test]
fn words_in_the_wrong_place_get_the_right_form() {
    for (args, expected) in [
        (&["history", DEMO, "retention.ms"][..], "config:retention.ms"),
        (&["history", DEMO, "config:num.io.threads"], "'static-config:*/num.io.threads'"),
        (&["history", DEMO, "--from", "1796659200000"], "2026-12-07T16:00:00Z"),
        (&["list", DEMO, "partitions", "orders"], "--where"),
    ] {
        let ran = kraftlens(args);
        assert!(ran.status == 2 && ran.err.contains(expected), "{args:?}: {}", ran.err);
    }
}

#[test]
fn unread_standard_input_is_noted() {
    let segment = std::fs::File::open(format!("{DEMO}/00000000000000482185.log")).unwrap();
    for (args, is_noted) in [(&["list", "brokers"][..], true), (&["list", ".", "brokers"], false)] {
        let mut command = crate::cli::command();
        command.current_dir(DEMO).args(args).stdin(segment.try_clone().unwrap());
        let err = String::from_utf8(command.output().unwrap().stderr).unwrap();
        assert_eq!(err.contains("standard input"), is_noted, "{args:?}: {err}");
    }
}

/// Those examples that need nothing but one log directory.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn help_examples_print_something_on_the_demo() {
    // They wait for input, change files, or need another file or a broker's directory.
    const SKIPPED: [&str; 6] =
        [" -f ", " apply ", "--server-", "baseline", "shell /var/lib/kafka\n", " bundle "];
    let demo = std::path::absolute(DEMO).unwrap();

    let mut count = 0;
    for (_, page) in help_pages() {
        let examples = page.split_inclusive('\n').filter(|it| it.starts_with("  kraftlens "));
        for example in examples.filter(|line| line.contains("/var/lib/kafka")) {
            if SKIPPED.iter().any(|part| example.contains(part)) {
                continue;
            }

            let dir = tempfile::tempdir().unwrap();
            let line = example.replace("/var/lib/kafka", "\"$1\"");
            let script = format!("kraftlens() {{ \"$0\" \"$@\"; }}\n{line}");
            let mut shell = std::process::Command::new("bash");
            shell.args(["-c", &script, env!("CARGO_BIN_EXE_kraftlens"), arg(&demo)]);
            let output = shell.current_dir(dir.path()).output().unwrap();

            let errors = String::from_utf8_lossy(&output.stderr);
            let has_written_file = dir.path().read_dir().unwrap().next().is_some();
            assert!(!output.stdout.is_empty() || has_written_file, "{example}{errors}");
            assert!(
                !errors.contains("error:") && !errors.contains("note: no"),
                "{example}{errors}"
            );
            count += 1;
        }
    }
    assert!(count > 30, "only {count} examples were found");
}

#[test]
fn notes_and_warnings_are_wrapped_only_for_a_terminal() {
    let widths = |is_terminal| {
        let arguments = ["diff", "sample-snapshots/demo", "--from", "483999"];
        let (_, out, err) = kraftlens::internal::cli::run_in_process(arguments, is_terminal);
        [out, err].map(|bytes| String::from_utf8(bytes).unwrap().lines().map(str::len).max())
    };
    assert!(widths(true).iter().all(|width| *width <= Some(80)), "{:?}", widths(true));
    assert!(widths(false).iter().all(|width| *width > Some(80)), "{:?}", widths(false));
}
