//! Before the oldest snapshot, a question is refused only if it needs something that is unknown.

use super::rewind::{KEPT, OUTAGE, WHOLE};
use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::builder::{
    LogBuilder, T, WRITE_TIME, broker, config, feature, partition, quota, scram, snapshot, topic,
};
use crate::support::{project, walk};
use kraftlens::internal::log::writer::snapshot_name;
use kraftlens::internal::record::RecordBuilder;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use tempfile::TempDir;

/// A log of which Kafka has kept two records, and a snapshot after them.
struct Cleaned {
    dir: TempDir,
    /// The offset of the first of those records.
    moment: String,
}

impl Cleaned {
    /// The cluster has a fenced broker, a weak credential and a quota on a hostname.
    fn ending_with(last: RecordBuilder) -> Self {
        let records = [
            feature("metadata.version", 29),
            broker(1, 0, 33, "a", &[]),
            broker(2, 0, 33, "b", &[]).set("Fenced", true),
            scram("weak", 1, 1, 10),
            quota(&[("ip", Some("gateway"))], "connection_creation_rate", Some(10.0)),
            topic("t", T),
            partition(T, 0, &[1, 2]).set("Isr", vec![1]),
            last,
        ];
        let mut log = LogBuilder::from_timed(records.iter().map(|record| (WRITE_TIME, record)));
        log.batches.drain(..records.len() - 2);

        let dir = tempfile::tempdir().unwrap();
        log.write(dir.path());
        let bytes = snapshot(log.epoch, WRITE_TIME, WRITE_TIME, &records).finish();
        fs::write(dir.path().join(snapshot_name(log.end, log.epoch)), bytes).unwrap();
        Self { dir, moment: log.batches[0].offset.to_string() }
    }

    fn args<'a>(&'a self, command: &'a str) -> Vec<&'a str> {
        args(command, arg(self.dir.path()), &self.moment)
    }
}

fn args<'a>(command: &'a str, path: &'a str, at: &'a str) -> Vec<&'a str> {
    let mut args = Vec::from_iter(command.split(' '));
    args.splice(1..1, ["--at", at, path]);
    args
}

#[test]
fn unknown_credentials_or_quotas_skip_only_the_rules_that_read_them() {
    let new_quota = quota(&[("user", Some("new"))], "producer_byte_rate", Some(1e6));
    for (last, skipped, checked) in [
        (scram("new", 1, 1, 8192), "invalid-scram", "ip-quota-by-name"),
        (new_quota, "ip-quota-by-name", "invalid-scram"),
    ] {
        let files = Cleaned::ending_with(last);
        let at_end = only_cluster(&["audit", arg(files.dir.path())]);
        let mut expected = BTreeSet::from_iter(codes(&at_end));
        assert!(expected.remove(skipped));

        let cluster = only_cluster(&files.args("audit"));
        assert_eq!(BTreeSet::from_iter(codes(&cluster)), expected);
        let not_checked = cluster["notSeen"].to_string();
        assert!(not_checked.contains(skipped) && !not_checked.contains(checked), "{not_checked}");

        let status = |command: &str| kraftlens(files.args(command)).status;
        assert_eq!(status(&format!("audit --only {skipped}")), 2);
        assert_eq!(status(&format!("audit --only {checked}")), 1);
        assert_eq!(status("info --fail-on warning"), 1);
        assert_eq!(status("whatif 1"), 1);
        assert_ne!(status("preflight 4.4"), 2);
        assert_eq!(status("list problems"), 1);
        assert_eq!(status("tree -o lines"), 2);
    }
}

#[test]
fn an_unknown_config_refuses_only_what_reads_it() {
    let of_topic = Cleaned::ending_with(config(2, "t", "retention.ms", Some("1000")));
    let of_broker = Cleaned::ending_with(config(4, "1", "log.retention.ms", Some("1000")));
    for (command, expected) in [
        ("audit", [2, 2]),
        ("list effective-configs", [0, 2]),
        ("list config-differences", [0, 2]),
        ("list files", [0, 0]),
        ("list replicas", [0, 0]),
    ] {
        let statuses = [&of_topic, &of_broker].map(|files| kraftlens(files.args(command)).status);
        assert_eq!(statuses, expected, "{command}");
    }
}

/// Otherwise it would take an unknown credential or quota for a missing one.
#[test]
fn a_rule_that_reads_credentials_or_quotas_says_so() {
    for path in walk(&project().join("src/diagnosis/rules")) {
        let Ok(source) = fs::read_to_string(&path) else { continue };
        for (getter, property) in [(".scram()", "ReadsCredentials"), (".quotas()", "ReadsQuotas")] {
            assert!(!source.contains(getter) || source.contains(property), "{}", path.display());
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_listing_is_true_or_has_one_caveat() {
    let dirs =
        ["cluster/controllers", "topics", "topics/byName/ledger", "configs", "scram", "acls/byId"];
    let mut statuses = BTreeSet::new();
    for at in ["678", OUTAGE] {
        for dir in dirs {
            for verb in ["ls", "find", "tree", "shell ls"] {
                let command = format!("{verb} /image/{dir}");
                let kept = kraftlens(args(&command, KEPT, at));
                if kept.status == 0 {
                    assert_eq!(kept.out, kraftlens(args(&command, WHOLE, at)).out, "{command}");
                }
                let caveats = kept.err.matches("oldest snapshot").count();
                assert_eq!(caveats, usize::from(kept.status == 1), "{command}: {}", kept.err);
                statuses.insert(kept.status);
            }
        }
    }
    assert_eq!(statuses, BTreeSet::from([0, 1]));
}

#[test]
fn the_tree_shows_no_value_from_the_future() {
    let tree = kraftlens(args("tree /image/topics/byName/clicks", KEPT, "678")).out;
    assert!(tree.contains("leader ?") && tree.contains("name: clicks"), "{tree}");
}

#[test]
fn each_field_of_a_user_is_true_or_unknown() {
    for at in ["678", "03:32:12", OUTAGE] {
        let [kept, whole] = [KEPT, WHOLE].map(|path| run_json(&args("list users", path, at)));
        let mut known_count = 0;
        for truth in items(&whole["rows"]) {
            let row = items(&kept["rows"]).iter().find(|it| it["principal"] == truth["principal"]);
            let row = row.unwrap();
            for field in ["login", "quotas", "aclCount", "rights"] {
                let is_known = !items(&row["unknownFields"]).contains(&json!(field));
                let expected = if is_known { &truth[field] } else { &Value::Null };
                assert_eq!(&row[field], expected, "{field} at {at}: {row}");
                known_count += usize::from(is_known);
            }
        }
        assert!(known_count > 0);
    }
}

#[test]
fn a_user_that_may_have_been_created_later_is_in_doubt_in_any_column() {
    let new_user = Cleaned::ending_with(scram("new", 1, 1, 8192));
    assert_eq!(kraftlens(new_user.args("list users --columns principal")).status, 1);

    // Its other credential shows that this user existed.
    let old_user = Cleaned::ending_with(scram("weak", 2, 1, 8192));
    assert_eq!(kraftlens(old_user.args("list users --columns principal")).status, 0);
}
