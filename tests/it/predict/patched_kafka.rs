//! `preflight` on the logs that Aiven's patch wrote, against what that cluster answered.

use super::upgrade::answer;
use crate::cli::{arg, items, only_cluster, run_json};
use crate::support::builder::{self, T};
use crate::support::samples;
use kraftlens::internal::kafka::features::supported_ranges;
use kraftlens::internal::kafka::releases::Release;
use kraftlens::internal::record::{RecordBuilder, fields};
use serde_json::{Value, json};
use std::path::PathBuf;

fn sample(state: &str) -> PathBuf {
    samples().join("decommissioned-by-fork").join(state)
}

fn ask(state: &str, request: &str) -> Value {
    // Without a file, it is unknown what enabling eligible leader replicas does to the min ISR.
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "process.roles=broker,controller\nmin.insync.replicas=1\n").unwrap();
    let words = request.split(' ').chain(["--server-properties", arg(file.path())]);
    answer(&sample(state), &Vec::from_iter(words))
}

/// The arguments for a row of answers.txt; `None` if it is not about the files.
fn arguments(state: &str, request: &str) -> Option<String> {
    // These are about another node, and about a later state.
    if request.ends_with("asked of a follower") || request.starts_with("on stock 4.4.0") {
        return None;
    }

    let words: Vec<&str> = request.split(' ').collect();
    let mut args = match words[..] {
        ["decommission", "a", "following", "voter,", ..] => {
            "--decommission 3002 --voters 3001,3002,3003".to_owned()
        }
        ["decommission", id, ..] => format!("--decommission {id}"),
        ["upgrade", "--release-version", release] => release.to_owned(),
        ["upgrade", feature, "to", level] => format!("{feature}={level}"),
        ["downgrade", feature, "to", level] => format!("{feature}={level} --downgrade"),
        _ => panic!("{request}"),
    };
    // That cluster never had controller.quorum.voters.
    if let Some((_, offset)) = state.split_once(" at offset ") {
        args += &format!(" --at {offset} --voters none");
    }
    Some(args + " --kafka patched")
}

/// The outcome of a retirement that each of the patch's answers stands for.
const OUTCOMES: [(&str, &str); 5] = [
    ("static", "static-voter"),
    ("cannot decommission itself", "active-controller"),
    ("is not registered", "not-registered"),
    ("one RegisterControllerRecord", "decommissions"),
    ("no record", "unchanged"),
];

#[test]
fn verdicts_are_those_of_the_patch() {
    let answers = std::fs::read_to_string(sample("answers.txt")).unwrap();
    let mut compared = 0;
    for line in answers.lines().skip(1) {
        let [state, request, kafka] = line.split('\t').collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        let Some(args) = arguments(state, request) else { continue };
        let ours = ask(state.split(' ').next().unwrap(), &args);

        assert_eq!(ours["accepted"], kafka.starts_with("success"), "{line}");
        if request.starts_with("decommission") {
            let (_, outcome) = OUTCOMES.iter().find(|(text, _)| kafka.contains(text)).unwrap();
            assert_eq!(ours["retirements"][0]["outcome"], *outcome, "{line}");
        } else if kafka.contains("Controller 3000") {
            let blockers = items(&ours["variants"][0]["blockers"]);
            assert_eq!(blockers.iter().map(|it| &it["id"]).collect::<Vec<_>>(), [3000], "{line}");
        }
        compared += 1;
    }
    assert_eq!(compared, answers.lines().count() - 3);
}

#[test]
fn decommissioning_a_dynamic_voter_is_unknown_without_the_files() {
    let voter = ask("after", "--decommission 3002");
    assert_eq!((&voter["accepted"], &voter["safe"]), (&Value::Null, &json!(false)));

    assert_eq!(ask("after", "--decommission 3000")["accepted"], true);
}

/// The sample `after` has what Kafka wrote for this request.
#[test]
fn upgrade_is_safe_and_includes_what_kafka_writes() {
    let upgrade = ask("marked", "4.3");
    assert_eq!((&upgrade["accepted"], &upgrade["safe"]), (&json!(true), &json!(true)));
    assert_eq!(items(&upgrade["steps"]).len(), 1);

    let configs = run_json(&["list", arg(&sample("after")), "configs"]);
    let min_isr = &upgrade["afterwards"]["minIsr"];
    assert_eq!(configs["rows"][0]["value"], min_isr["default"].to_string());
    assert_eq!(min_isr["writesDefault"], true);
    assert_eq!(upgrade["afterwards"]["makesQuorumDynamic"], true);
    // Kafka refused to go back from 30 to 25, although metadata also changed at 23.
    assert_eq!(upgrade["afterwards"]["downgradeFloor"], 30);

    assert_eq!(ask("marked", "metadata.version=22")["afterwards"]["downgradeFloor"], Value::Null);
}

#[test]
fn irreversible_effects_are_predicted_after_a_remedy_too() {
    assert_eq!(ask("blocked", "4.3")["afterwards"], ask("marked", "4.3")["afterwards"]);
}

/// The subcommand of each step; an empty text for one without a command.
fn subcommands(steps: &Value) -> Vec<&str> {
    let is_subcommand = |word: &&str| word.chars().all(|c| c.is_ascii_lowercase() || c == '-');
    let mut found = Vec::new();
    for step in items(steps) {
        let words = step["command"]["argv"].as_array().into_iter().flatten();
        let mut words = words.filter_map(Value::as_str).filter(|word| !word.starts_with('-'));
        found.push(words.find(is_subcommand).unwrap_or_default());
    }
    found
}

#[test]
fn later_steps_do_not_bring_a_retired_controller_back() {
    let plan = ask("still-listed", "4.3 --decommission 3000");

    let mut commands = subcommands(&plan["steps"]);
    commands.retain(|name| !name.is_empty());
    assert_eq!(commands, ["describe", "decommission-controller", "upgrade"]);
    assert_eq!(plan["variants"][0]["remedy"], Value::Null);
}

/// Its registration also blocks the level at which it could be unregistered.
#[test]
fn stock_kafka_is_sent_to_a_temporary_node_instead_of_a_later_level() {
    let plan = ask("still-listed", "4.3 --decommission 3000 --kafka stock");
    assert_eq!(plan["retirements"][0]["outcome"], "needs-patch");
    let steps = plan["steps"].to_string();
    assert!(steps.contains("temporary") && !steps.contains("decommission-controller"), "{steps}");

    let plan = ask("blocked", "4.3 --kafka stock");
    assert!(plan["steps"].to_string().contains("temporary"), "{}", plan["steps"]);
}

#[test]
fn decommissioning_is_offered_only_if_it_has_not_been_done() {
    let offers_it =
        |state| ask(state, "--unregister 3000")["steps"].to_string().contains("--decommission");

    assert!(offers_it("blocked"));
    assert!(!offers_it("after"));
}

/// The drill tests/judges/live/retired_controller.py runs these files.
#[test]
fn temporary_node_gets_the_voters_as_its_quorum_needs_them() {
    let temporary_node = |state, request| {
        let step = ask(state, request)["steps"][0].clone();
        let quorum = items(&step["steps"][1]["file"]["lines"]).last().unwrap().clone();
        let format = items(&step["steps"][2]["command"]["argv"]).to_vec();
        (quorum, format.contains(&json!("--no-initial-controllers")))
    };

    let voters = "controller.quorum.voters=3001@controller-3001.example:9101,\
                  3002@controller-3002.example:9102,3003@controller-3003.example:9103,3000@HOST:9093";
    assert_eq!(temporary_node("blocked", "4.3 --kafka stock"), (json!(voters), false));

    let (servers, joins) = temporary_node("dynamic-live-voter", "4.3 --kafka stock --at 16");
    assert!(servers.as_str().unwrap().starts_with("controller.quorum.bootstrap.servers="));
    assert!(joins);
}

#[test]
fn min_isr_that_kafka_would_replace_is_unsafe() {
    let range = |(name, min, max)| {
        fields().set("Name", name).set("MinSupportedVersion", min).set("MaxSupportedVersion", max)
    };
    let enable_elr = |min_isr: &str, more: &[RecordBuilder]| {
        let features: Vec<_> = supported_ranges(Release::new(4, 3)).map(range).collect();
        let broker = builder::broker(1, 3, 30, "a", &[("min.insync.replicas", Some(min_isr))]);
        let records = [
            builder::feature("metadata.version", 30),
            broker.set("Features", features),
            builder::topic("t", T),
            builder::partition(T, 0, &[1]),
        ];
        let dir = tempfile::tempdir().unwrap();
        builder::write(dir.path(), &[&records[..], more].concat());
        answer(dir.path(), &["eligible.leader.replicas.version=1"])
    };

    let replaced = enable_elr("2", &[]);
    assert_eq!((&replaced["accepted"], &replaced["safe"]), (&json!(true), &json!(false)));
    assert!(
        items(&replaced["steps"][0]["command"]["argv"]).contains(&json!("min.insync.replicas=2"))
    );

    // The active controller's value was not seen, and may be 2.
    let unseen = enable_elr("1", &[]);
    assert_eq!((&unseen["breaks"], &unseen["safe"]), (&json!([]), &json!(false)));
    let default = builder::config(4, "", "min.insync.replicas", Some("2"));
    assert_eq!(enable_elr("2", &[default])["safe"], true);
}

#[test]
fn lists_show_the_release_before_the_mark_and_disabled_features() {
    let controllers = run_json(&["list", arg(&sample("after")), "controllers"]);
    assert_eq!(controllers["rows"][0]["release"], "3.9");

    let features = run_json(&["list", arg(&sample("marked")), "features"]);
    let groups = items(&features["rows"]).iter().find(|row| row["name"] == "group.version");
    assert_eq!(groups.unwrap()["level"], 0);
}

#[test]
fn upgrade_with_a_decommissioned_voter_is_unsafe_until_it_restarts() {
    let marked = ask("dynamic-live-voter", "4.3");
    assert_eq!((&marked["accepted"], &marked["safe"]), (&json!(true), &json!(false)));
    assert!(marked["steps"][0]["summary"].as_str().unwrap().contains("3001"));

    // Only the retired controller is marked at this offset.
    assert_eq!(ask("dynamic-live-voter", "4.3 --at 17")["safe"], true);
}

#[test]
fn upgrade_that_allows_it_ends_with_unregistering() {
    assert_eq!(
        subcommands(&ask("after", "4.4")["steps"]),
        ["", "upgrade", "unregister-controller"]
    );
}

#[test]
fn retirement_that_leaves_two_voters_is_noted() {
    let is_noted = |state| {
        let answer = ask(state, "--decommission 3000");
        answer["steps"][0]["summary"].as_str().unwrap().contains("add a replacement")
    };

    assert!(is_noted("still-listed"));
    assert!(!is_noted("blocked"));
}

#[test]
fn the_decommissioned_voter_is_blamed_and_not_the_node_that_was_read() {
    let path = crate::support::samples().join("decommissioned-by-fork/dynamic-live-voter");
    let cluster = crate::cli::only_cluster(&["audit", crate::cli::arg(&path)]);
    let [problem] = crate::cli::problems(&cluster)[..] else { panic!("{cluster}") };
    assert_eq!(problem["code"], "decommissioned-voter");
    assert_eq!(problem["subjects"]["count"], 1);
    assert_eq!(problem["subjects"]["objects"][0]["path"], "/image/cluster/controllers/3001");
}

#[test]
fn a_marked_cluster_needs_both_variants() {
    let voters = "4.3 --voters 3000,3001,3002,3003";
    assert_eq!(ask("marked", voters)["accepted"], false);
    assert_eq!(ask("marked", &format!("{voters} --kafka stock"))["accepted"], true);
    assert_eq!(ask("marked", "4.3")["accepted"], true);
}

/// A cluster of Kafka 4.4 at 4.0-IV3, in which controller 9 has a mark that opens these features.
fn cluster_with_mark(opened: &[&str]) -> tempfile::TempDir {
    let of_release = supported_ranges(Release::new(4, 4));
    let current: Vec<_> =
        of_release.map(|(name, min, max)| builder::feature_range(name, min, max)).collect();
    let mut marked: Vec<_> =
        opened.iter().map(|name| builder::feature_range(name, 0, i16::MAX)).collect();
    marked.push(builder::feature_range("__decommissioned_controller", 1, 1));

    let dir = tempfile::tempdir().unwrap();
    let records = [
        builder::feature("metadata.version", 25),
        builder::voters(&[(1, 1, "a")]),
        builder::controller(1, 0, false).set("Features", current),
        builder::controller(9, 0, true).set("Features", marked),
    ];
    builder::write(dir.path(), &records);
    dir
}

#[test]
fn a_mark_blocks_the_features_that_it_does_not_open() {
    let all = Vec::from_iter(supported_ranges(Release::new(4, 4)).map(|(name, ..)| name));
    let mut without_share_groups = all.clone();
    without_share_groups.retain(|name| *name != "share.version");

    // Share groups come with 4.2-IV0.
    for (opened, is_blocked) in [(all, false), (without_share_groups, true)] {
        let dir = cluster_with_mark(&opened);
        assert_eq!(answer(dir.path(), &["4.1"])["accepted"], true);
        assert_eq!(answer(dir.path(), &["4.2-IV0"])["accepted"], !is_blocked);
        assert_eq!(answer(dir.path(), &["4.2-IV0", "--kafka", "patched"])["accepted"], true);

        let table = run_json(&["list", arg(dir.path()), "controller:9"]);
        let upgrades = table["rows"][0]["upgrades"].as_str().unwrap();
        assert_eq!(upgrades.contains("4.2-IV0"), is_blocked, "{upgrades}");

        let audit = only_cluster(&["audit", arg(dir.path())]);
        let mut all = items(&audit["problems"]).iter();
        let problem = all.find(|it| it["code"] == "decommissioned-controller").unwrap();
        assert_eq!(problem.to_string().contains(upgrades), is_blocked, "{problem}");
    }
}
