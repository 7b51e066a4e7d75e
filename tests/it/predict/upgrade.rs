//! Runs `preflight` on the samples and cases, and checks the results that their READMEs describe.

use crate::cli::{arg, kraftlens};
use crate::support::{builder, case, samples, sweep};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{RecordBuilder, fields, record};
use serde_json::{Value, json};
use std::path::Path;

/// Returns the JSON output of `preflight`, and asserts that it agrees with the exit status.
pub(super) fn answer(path: &Path, request: &[&str]) -> Value {
    let mut args = vec!["preflight", arg(path), "--format", "json"];
    args.extend(request);
    let ran = kraftlens(&args);
    let answer: Value = serde_json::from_str(&ran.out)
        .unwrap_or_else(|e| panic!("{args:?}: {e}: {}{}", ran.out, ran.err));
    let mut caveats = answer["caveats"].as_array().unwrap().iter();
    let lacks_configs = caveats.any(|it| it["code"] == "unknown-configs" && it["isDoubt"] == true);
    let status = match answer["accepted"].as_bool() {
        Some(true) if lacks_configs => 2,
        _ if answer["safe"] != true => 1,
        Some(is_accepted) => i32::from(!is_accepted),
        None => 2,
    };
    assert_eq!(ran.status, status, "{args:?}: {}", ran.err);
    answer
}

/// Whether stock and patched Kafka accept.
fn accepted_by_variant(answer: &Value) -> (bool, bool) {
    let extract = |n: usize, name: &str| {
        let variant = &answer["variants"][n];
        assert_eq!(variant["variant"], name);
        variant["accepted"].as_bool().unwrap()
    };
    (extract(0, "stock"), extract(1, "patched"))
}

/// The nodes that block the first change in one Kafka variant: role, id and maximum supported
/// level.
fn blockers(answer: &Value, variant: usize) -> Vec<(String, i64, i64)> {
    let refusals = &answer["variants"][variant]["changes"][0]["refusals"];
    let extract = |refusal: &Value| {
        let node = &refusal["blocker"];
        // A voter without a registration is named by its id alone.
        let (role, id) = if node.is_null() {
            ("controller", &refusal["id"])
        } else {
            (node["role"].as_str().unwrap(), &node["id"])
        };
        let max = refusal["range"][1].as_i64().unwrap_or(-1);
        (role.to_owned(), id.as_i64().unwrap(), max)
    };
    refusals.as_array().unwrap().iter().map(extract).collect()
}

/// The fix commands, without their `--bootstrap-*` option.
fn commands(answer: &Value, variant: usize) -> Vec<String> {
    let fixes = answer["variants"][variant]["fixes"].as_array().unwrap();
    fixes.iter().filter_map(|fix| without_bootstrap(&fix["command"])).collect()
}

fn without_bootstrap(command: &Value) -> Option<String> {
    let mut args: Vec<_> =
        command["argv"].as_array()?.iter().map(|arg_text| arg_text.as_str().unwrap()).collect();
    let index = args.iter().position(|arg_text| arg_text.starts_with("--bootstrap-")).unwrap();
    args.drain(index..index + 2);
    Some(args.join(" "))
}

#[test]
fn stock_and_patched_match_sample_readme() {
    let marked = samples().join("marked-controllers");
    for (sample, stock, patched) in [
        ("stale-unmarked", false, false),
        ("option-a", false, true),
        ("option-g", true, true),
        ("option-a-and-g", true, true),
        ("bare-mark", false, true),
        // Its kept range ends at 25.
        ("marked-live-voter", false, true),
    ] {
        let answer = answer(&marked.join(sample), &["metadata.version=26"]);
        assert_eq!(accepted_by_variant(&answer), (stock, patched), "{sample}");
        let notes: Vec<&str> = answer["notes"]
            .as_array()
            .unwrap()
            .iter()
            .map(|r| r["code"].as_str().unwrap())
            .collect();
        let expected: &[&str] = match sample {
            "option-g" => &["open-ranges"],
            "bare-mark" => &["decommissioned-without-levels"],
            _ => &[],
        };
        assert_eq!(notes, expected, "{sample}");
    }
    let stale = answer(&marked.join("stale-unmarked"), &["metadata.version=26"]);
    let blocker = ("controller".to_owned(), 3000, 25);
    assert_eq!(blockers(&stale, 0), std::slice::from_ref(&blocker));
    assert_eq!(blockers(&stale, 1), [blocker]);
    assert_eq!(commands(&stale, 1), ["kafka-cluster.sh decommission-controller --id 3000"]);
    let option_a = answer(&marked.join("option-a"), &["metadata.version=26"]);
    let skipped = &option_a["variants"][1]["skipped"];
    assert_eq!(*skipped, json!([3000]));
    let bare_mark = answer(&marked.join("bare-mark"), &["metadata.version=26"]);
    let blocker = &bare_mark["variants"][0]["blockers"][0];
    assert_eq!((&blocker["id"], &blocker["range"]), (&json!(3000), &Value::Null));
}

#[test]
fn decommissioned_static_voter_blocks_only_patched() {
    let marked = samples().join("marked-controllers");
    // The LeaderChange records list the static voters 3001, 3002 and 3003.
    let log = answer(&marked.join("static-quorum-log"), &["metadata.version=22"]);
    assert_eq!(accepted_by_variant(&log), (true, false));
    assert_eq!(log["cluster"]["staticVoters"]["ids"], json!([3001, 3002, 3003]));
    assert_eq!(log["cluster"]["staticVoters"]["source"], "leader-change");
    assert_eq!(log["cluster"]["activeController"]["leader"]["id"], 3002);
    assert_eq!(blockers(&log, 1), [("controller".to_owned(), 3003, -1)]);
    let action = &log["variants"][1]["remedy"]["actions"][0];
    assert_eq!(action["action"], "leave-static-voters");
    // The first mark lasted from offset 7 to 11. Until it was marked again, the registration
    // counted.
    let clear = answer(&marked.join("static-quorum-log"), &["metadata.version=22", "--at", "11"]);
    assert_eq!(clear["variants"][1]["skipped"], json!([]));
    // The recommended form is blocked too, if `--voters` lists the id as a static voter.
    let both = marked.join("option-a-and-g");
    for flags in [["--voters", "3000,3001"], ["--voters", "3000@a:9093,3001@b:9093"]] {
        let answer = answer(&both, &[&["metadata.version=26"][..], &flags[..]].concat());
        assert_eq!(accepted_by_variant(&answer), (true, false));
        assert_eq!(answer["cluster"]["staticVoters"]["source"], "named");
    }
    let temp = tempfile::tempdir().unwrap();
    let config = temp.path().join("server.properties");
    std::fs::write(&config, "controller.quorum.voters=3000@a:9093,77@b:9093\n").unwrap();
    let configured = answer(&both, &["metadata.version=26", "--server-properties", arg(&config)]);
    assert_eq!(accepted_by_variant(&configured), (false, false));
    assert_eq!(blockers(&configured, 0), [("controller".to_owned(), 77, -1)]);
    assert_eq!(blockers(&configured, 1).len(), 2);
    let none =
        answer(&marked.join("static-quorum-log"), &["metadata.version=22", "--voters", "none"]);
    assert_eq!(accepted_by_variant(&none), (true, true));
}

// Blocked by controllers 3, 4, 5 and nothing else; brokers 0-2 and controllers 90-92 allow 21.
#[test]
fn only_former_controllers_block() {
    let case = case("upgrades/blocked-by-old-controllers");
    for level in ["21", "3.9-IV0", "3.9", "20"] {
        let answer = answer(&case, &[&format!("metadata.version={level}")]);
        let expected: Vec<_> = [3, 4, 5].map(|id| ("controller".to_owned(), id, 19)).into();
        assert_eq!(blockers(&answer, 0), expected);
        assert_eq!(blockers(&answer, 1), expected);
        let first = &answer["variants"][0]["blockers"][0];
        assert_eq!(
            first["registered"],
            json!({"offset": 4, "time": "2024-01-01T00:00:00.500Z", "isExact": true})
        );
        assert_eq!(first["endpoints"][0], "ctl-3.example:9093");
        assert_eq!(first["status"], "not-a-voter");
        // Below level 33 no record removes a registration. Only running a newer release updates it.
        assert!(commands(&answer, 0).is_empty());
        let actions = &answer["variants"][0]["remedy"]["actions"];
        assert_eq!(actions.as_array().unwrap().len(), 3);
        assert_eq!(actions[0]["action"], "run-release");
    }
    let same = answer(&case, &["metadata.version=19"]);
    assert_eq!(accepted_by_variant(&same), (true, true));
}

// Blocked by brokers 1002 and 1003, although they are fenced. 1002 is safe to unregister, and 1003
// has two replicas.
#[test]
fn fenced_old_brokers_block() {
    let case = case("brokers/gone-but-registered");
    // No record shows the controller's release.
    let answer = answer(&case, &["3.7", "--release", "3.7"]);
    let expected: Vec<_> = [1002, 1003].map(|id| ("broker".to_owned(), id, 14)).into();
    assert_eq!(blockers(&answer, 0), expected);
    assert_eq!(answer["notes"][0]["code"], "controllers-not-checked");
    assert_eq!(
        commands(&answer, 0),
        ["kafka-cluster.sh unregister --id 1002", "kafka-cluster.sh unregister --id 1003"]
    );
    let fixes = answer["variants"][0]["fixes"].as_array().unwrap();
    let [.., first, second] = fixes.as_slice() else { panic!("{fixes:?}") };
    assert!(first["summary"].as_str().unwrap().contains("no replica"), "{first}");
    assert!(second["summary"].as_str().unwrap().contains("2 replicas"), "{second}");
}

#[test]
fn csv_has_one_row_per_blocker_and_variant() {
    let sample = samples().join("marked-controllers/stale-unmarked");
    let ran = kraftlens(["preflight", arg(&sample), "metadata.version=26", "-o", "csv"]);
    let rows: Vec<Vec<&str>> =
        ran.out.lines().map(|line| line.split(',').take(3).collect()).collect();
    let expected = [
        ["variant", "role", "id"],
        ["stock", "controller", "3000"],
        ["patched", "controller", "3000"],
    ];
    assert_eq!((rows, ran.status), (expected.map(Vec::from).into(), 1));
}

#[test]
fn steps_remove_voter_then_retire_it_then_upgrade() {
    let sample = samples().join("marked-controllers/stale-unmarked");
    let verbs = |request: &[&str]| -> Vec<String> {
        let answer = answer(&sample, request);
        let commands = answer["steps"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(|step| without_bootstrap(&step["command"]));
        commands.map(|command| command.split(' ').nth(1).unwrap().to_owned()).collect()
    };
    let both = ["metadata.version=26", "--decommission", "3003", "--decommission", "3000"];
    assert_eq!(
        verbs(&both),
        [
            "describe",
            "remove-controller",
            "describe",
            "decommission-controller",
            "decommission-controller",
            "upgrade"
        ]
    );
    // A request that cannot succeed has no steps.
    assert_eq!(verbs(&["metadata.version=26", "--decommission", "7"]), [""; 0]);
}

#[test]
fn retired_combined_node_is_also_unregistered_as_a_broker() {
    let steps = |is_broker: bool| {
        let temp = tempfile::tempdir().unwrap();
        let mut records = vec![builder::feature("metadata.version", 33)];
        records.push(builder::voters(&[(1, 1, "a"), (2, 2, "b"), (3, 3, "c")]));
        records.extend([1, 2, 3].map(|id| builder::controller(id, 3, false)));
        records.push(builder::broker(if is_broker { 3 } else { 4 }, 3, 33, "a", &[]));
        builder::write(temp.path(), &records);
        answer(temp.path(), &["--unregister", "3"])["steps"].to_string()
    };
    let combined = steps(true);
    let separate = steps(false);

    let subcommand = r#""unregister""#;
    assert!(combined.contains(subcommand) && !separate.contains(subcommand));
    // Only a broker that is not a voter needs this list to find the next leader.
    let key = "controller.quorum.bootstrap.servers";
    assert!(separate.contains(key) && !combined.contains(key));
}

/// All brokers of a stopped cluster are fenced, but are expected to return.
#[test]
fn stopped_cluster_gets_no_unregister_advice() {
    let sample = samples().join("kafka-4.3.1-dynamic/controller-3001");
    let answer = answer(&sample, &["4.4"]);
    assert_eq!(accepted_by_variant(&answer), (false, false));
    let actions = answer["variants"][0]["remedy"]["actions"].as_array().unwrap();
    let actions: Vec<_> = actions.iter().map(|a| a["action"].as_str().unwrap()).collect();
    assert_eq!(actions, ["run-release"; 6]);
}

// The level was raised from 19 to 20, which changed no record format, so a downgrade is possible.
#[test]
fn level_without_metadata_change_can_be_downgraded() {
    for input in ["a-as-reported", "b-newer-record"] {
        let case = case("upgrades/level-raised").join(input);
        let upgrade = answer(&case, &["metadata.version=19"]);
        assert_eq!(accepted_by_variant(&upgrade), (false, false));
        let refusal = &upgrade["variants"][0]["changes"][0]["refusals"][0];
        assert_eq!(refusal["reason"], "lowers");
        assert_eq!(upgrade["variants"][0]["remedy"]["actions"][0]["action"], "ask-as");
        // No downgrade command before the operator has seen the losses.
        assert_eq!(upgrade["variants"][0]["commands"], json!([]));
        assert!(
            upgrade["variants"][0]["fixes"][0]["summary"].as_str().unwrap().contains("--downgrade")
        );
        let downgrade = answer(&case, &["metadata.version=19", "--downgrade"]);
        assert_eq!(accepted_by_variant(&downgrade), (true, true));
        // Level 20 added no capability.
        let loss = &downgrade["losses"][0];
        assert_eq!(loss["feature"], "metadata.version");
        assert_eq!(loss["capabilities"], json!([]));
        let far = answer(&case, &["metadata.version=16", "--downgrade", "--unsafe"]);
        let refusal = &far["variants"][0]["changes"][0]["refusals"][0];
        assert_eq!(refusal["reason"], "crosses-change");
        assert_eq!(refusal["level"], 17);
        assert_eq!(far["variants"][0]["remedy"]["actions"], json!([]));
    }
}

// Since 4.0 the ZooKeeper migration state does not affect the decision. Only registrations do.
#[test]
fn migration_state_does_not_block_3x_levels() {
    let waits = answer(&case("migration/waits-to-begin"), &["metadata.version=19"]);
    assert_eq!(accepted_by_variant(&waits), (true, true));
    assert_eq!(waits["notes"], json!([]));
    let left = answer(&case("migration/broker-left-in-zookeeper-mode"), &["metadata.version=14"]);
    assert_eq!(accepted_by_variant(&left), (true, true));
    assert_eq!(left["notes"][0]["code"], "controllers-not-checked");
}

/// The case waits for its migration to begin, and Kafka 4 cannot finish one. The sample never had
/// one.
#[test]
fn migration_must_finish_before_kafka_4() {
    let first = |path: &Path| {
        let answer = answer(path, &["4.0"]);
        answer["variants"][0]["remedy"]["actions"][0]["action"].clone()
    };
    assert_eq!(first(&case("migration/waits-to-begin")), "finish-migration");
    assert_eq!(first(&samples().join("kafka-3.9.2-static/controller-3001")), "run-release");
}

/// Kafka 3.9 reports that it raised kraft.version, but does not raise it.
#[test]
fn ineffective_kraft_upgrade_is_not_accepted() {
    let conditions = |sample: &str| {
        let answer = answer(&samples().join(sample), &["kraft.version=1"]);
        (answer["accepted"].clone(), answer["variants"][0]["changes"][0]["conditions"][0].clone())
    };
    assert_eq!(
        conditions("kafka-3.9.2-static/controller-3001"),
        (false.into(), "no-effect".into())
    );
    assert_eq!(conditions("kafka-4.3.1-dynamic/controller-3001"), (true.into(), Value::Null));
}

#[test]
fn answer_names_source_of_active_controller_release() {
    let four = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let registered = answer(&four, &["4.4"]);
    assert_eq!(registered["cluster"]["activeController"]["source"], "registration");
    assert_eq!(registered["cluster"]["activeController"]["release"], "4.4");
    let given = answer(&four, &["4.4", "--release", "4.3"]);
    assert_eq!(given["cluster"]["activeController"]["source"], "given");
    let blocker = &given["variants"][0]["changes"][0]["refusals"][0];
    assert_eq!(blocker["blocker"]["role"], "active-controller");
    let lone = samples().join("marked-controllers/option-a");
    let newest = answer(&lone, &["metadata.version=25"]);
    assert_eq!(newest["cluster"]["activeController"]["source"], "controllers");
    assert_eq!(newest["cluster"]["activeController"]["leader"]["id"], Value::Null);
    let patched = answer(&lone, &["metadata.version=26", "--kafka", "patched"]);
    assert_eq!(patched["accepted"], true);
    assert_eq!(patched["variants"].as_array().unwrap().len(), 1);
}

// 4.0 and later read levels from 7 on. In the second case the only node registered levels 1 to 19,
// which is 3.7.
#[test]
fn old_cluster_upgrades_in_steps() {
    let actions = |answer: &Value| {
        let actions = answer["variants"][0]["remedy"]["actions"].as_array().unwrap().iter();
        actions.map(|action| action["action"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    let old = case("upgrades/level-too-old-for-kafka-4");
    let four = answer(&old.join("level-6"), &["4.0"]);
    assert_eq!(actions(&four)[0], "raise-first");
    assert_eq!(commands(&four, 0), ["kafka-features.sh upgrade --metadata 3.9"]);
    assert!(!actions(&answer(&old.join("level-7"), &["4.0"])).contains(&"raise-first".to_owned()));
    let scram = answer(&case("security/scram-needs-newer-level").join("too-old"), &["3.7"]);
    assert_eq!(
        (&scram["accepted"], &scram["cluster"]["activeController"]["release"]),
        (&true.into(), &"3.7".into())
    );
    assert_eq!(scram["cluster"]["activeController"]["source"], "combined-node");
    assert_eq!(
        without_bootstrap(&scram["variants"][0]["commands"][0]).unwrap(),
        "kafka-features.sh upgrade --metadata 3.7"
    );
}

#[test]
fn invalid_arguments_are_refused() {
    let sample = samples().join("marked-controllers/option-a");
    for request in [
        &["4.4", "--release", "9.9"][..],
        &["nine"],
        &["4.4", "group.version=1"],
        &["group.version=1", "group.version=0"],
        &["4.4", "--unsafe"],
        &["4.4", "--voters", "a"],
        &["4.4", "--server-properties", "no-such-file"],
        &[],
    ] {
        let mut args = vec!["preflight", arg(&sample)];
        args.extend(request);
        let ran = kraftlens(&args);
        assert_eq!((ran.status, ran.out.as_str()), (2, ""), "{request:?}");
        assert!(!ran.err.is_empty());
    }
}

#[test]
fn answer_fits_one_screen() {
    let marked = samples().join("marked-controllers");
    let text = |sample: &str, request: &[&str]| {
        let path = marked.join(sample);
        let mut args = vec!["preflight", arg(&path)];
        args.extend(request);
        let out = kraftlens(&args).out;
        // The steps for a temporary node include its config file, and those that remove a voter
        // their precautions.
        let mut limit = 15;
        if out.contains("temporary.properties") {
            limit = 32;
        } else if out.contains("describe --replication") {
            limit = 20;
        }
        assert!(request.contains(&"-v") || out.lines().count() <= limit, "{out}");
        out.replace(arg(&path), sample)
    };
    insta::assert_snapshot!("stale", text("stale-unmarked", &["metadata.version=26"]));
    insta::assert_snapshot!("differs", text("option-a", &["metadata.version=26"]));
    insta::assert_snapshot!("static", text("static-quorum-log", &["4.1", "-v"]));
    insta::assert_snapshot!("down", text("static-quorum-log", &["3.7", "--downgrade"]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn thousand_old_brokers_are_summarized() {
    let temp = tempfile::tempdir().unwrap();
    let mut records = vec![builder::feature("metadata.version", 25)];
    let own_dir = |id: i32| vec![Uuid((1000 + i128::from(id)).to_be_bytes())];
    records.extend(
        (1..=1000).map(|id| builder::broker(id, 3, 25, "a", &[]).set("LogDirs", own_dir(id))),
    );
    builder::write(temp.path(), &records);
    for asked in ["metadata.version=33", "4.4"] {
        let ran = kraftlens(["preflight", arg(temp.path()), asked]);
        assert!(ran.out.lines().next().unwrap().contains("1,000 brokers"), "{}", ran.out);
        assert!(ran.out.lines().count() < 15, "{}", ran.out);
    }
}

/// Brokers of 4.1 and later do not start with some topic configs that 3.9 allowed.
#[test]
fn upgrade_to_4_notes_refused_topic_configs() {
    use builder::{T, broker, config, feature, partition, topic, write};
    let notes = |bytes: &str, level: &str| {
        let dir = tempfile::tempdir().unwrap();
        let records = [
            feature("metadata.version", 20),
            broker(1, 3, 27, "a", &[]),
            topic("t", T),
            partition(T, 0, &[1]),
            config(2, "t", "segment.bytes", Some(bytes)),
        ];
        write(dir.path(), &records);
        let answer = answer(dir.path(), &[level, "--release", "4.1"]);
        let notes = answer["notes"].as_array().unwrap();
        let names = notes.iter().map(|note| note["code"].to_string());
        names.collect::<Vec<_>>().join(" ")
    };
    let has_note = |names: String| names.contains("refused-topic-config");
    assert!(has_note(notes("16384", "metadata.version=27")));
    assert!(!has_note(notes("1048576", "metadata.version=27")));
    assert!(!has_note(notes("16384", "metadata.version=21")));
}

#[test]
fn unreleased_version_notes_other_levels() {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let open = |args: &[&str]| {
        let answer = answer(&path, args);
        let notes = answer["notes"].as_array().unwrap().clone();
        let open = notes.into_iter().find(|note| note["code"] == "level-open");
        (
            answer["variants"][0]["changes"][0]["level"].clone(),
            open.map(|note| note["summary"].as_str().unwrap().to_owned()),
        )
    };
    let (to, others) = open(&["4.5", "--release", "4.5"]);
    assert_eq!(to, 35);
    let others = others.unwrap();
    assert!(others.contains("4.4-IV2 (33)") && others.contains("4.5-IV0 (34)"), "{others}");
    assert_eq!(open(&["4.5-IV0"]), (34.into(), None));
    assert_eq!(open(&["4.4"]).1, None);
}

/// Registers with the ranges of Kafka 3.9 (level 21) or 4.0 (level 25).
fn old_node(role: &str, id: i32, level: i16) -> RecordBuilder {
    let release = kraftlens::internal::kafka::levels::first_production_release(level).unwrap();
    let range = |(name, min, max)| {
        fields().set("Name", name).set("MinSupportedVersion", min).set("MaxSupportedVersion", max)
    };
    let features: Vec<_> =
        kraftlens::internal::kafka::features::supported_ranges(release).map(range).collect();
    let version = if role == "Broker" { 5 } else { 0 };
    record(&format!("Register{role}Record"), version)
        .set(&format!("{role}Id"), id)
        .set("Features", features)
}

/// A static quorum of controller 1 at metadata.version 3.9-IV0, with these brokers.
fn static_quorum(level: i16, brokers: Vec<RecordBuilder>) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    let leader = record("LeaderChangeMessage", 0)
        .set("LeaderId", 1)
        .set("Voters", [fields().set("VoterId", 1)]);
    let records =
        [leader, builder::feature("metadata.version", 21), old_node("Controller", 1, level)];
    builder::write(dir.path(), &[&records[..], &brokers].concat());
    dir
}

/// Kafka 4.0.1 accepts `upgrade --release-version 4.0` on a static quorum, and reaches 4.0-IV3.
#[test]
fn release_is_accepted_although_kraft_version_stays() {
    let dir = static_quorum(25, vec![old_node("Broker", 2, 25)]);
    let release = answer(dir.path(), &["4.0"]);
    assert_eq!(release["accepted"], true);
    assert_eq!(
        without_bootstrap(&release["variants"][0]["commands"][0]).unwrap(),
        "kafka-features.sh upgrade --release-version 4.0"
    );
    assert_eq!(answer(dir.path(), &["kraft.version=1"])["accepted"], false);
}

#[test]
fn unknown_leader_gets_release_of_voters() {
    let sample = samples().join("marked-controllers/option-a-and-g");
    let answer = answer(&sample, &["mirror.version=1"]);
    assert_eq!(answer["cluster"]["activeController"]["release"], "4.3");
    assert!(!kraftlens(["preflight", arg(&sample), "mirror.version=1", "-v"]).out.contains("4.4"));
}
#[test]
fn dynamic_quorum_needs_4_1_on_every_voter() {
    let case = case("upgrades/static-to-dynamic-quorum");
    for input in ["one-runs-3.7", "one-runs-3.9"] {
        let actions =
            &answer(&case.join(input), &["kraft.version=1"])["variants"][0]["remedy"]["actions"];
        let upgrade = json!({
            "action": "run-release", "blocker": {"role": "controller", "id": 9}, "release": "4.1"
        });
        assert_eq!(*actions, json!([upgrade]), "{input}");
    }
    let ready = kraftlens(["preflight", arg(&case.join("all-run-4.2")), "kraft.version=1"]);
    assert!(
        ready.status == 0 && ready.out.contains("controller.quorum.bootstrap.servers"),
        "{}",
        ready.out
    );
}

/// The node, key and value of each config problem of a kind.
fn config_problems(answer: &Value, kind: &str) -> Value {
    let problems = answer["configs"][kind].as_array().unwrap().iter();
    problems
        .map(|problem| json!([problem["foundOn"]["id"], problem["key"], problem["value"]]))
        .collect()
}

#[test]
fn reported_configs_are_checked_against_target_release() {
    let broker = |id, segment: &str, max_id: &str| {
        let config = |(name, value): (&str, &str)| fields().set("Name", name).set("Value", value);
        let configs =
            [("log.segment.bytes", segment), ("reserved.broker.max.id", max_id)].map(config);
        old_node("Broker", id, 21).set("StaticConfigs", configs)
    };
    let dir = static_quorum(21, vec![broker(2, "1000", "1000"), broker(3, "1048576", "5000")]);
    let four = answer(dir.path(), &["4.0"]);
    assert_eq!(config_problems(&four, "refused"), json!([[2, "log.segment.bytes", "1000"]]));
    // 1000 was the default of the key that 4.0 dropped.
    assert_eq!(config_problems(&four, "removed"), json!([[3, "reserved.broker.max.id", "5000"]]));
    let same = answer(dir.path(), &["3.9"]);
    assert_eq!((&same["safe"], config_problems(&same, "removed")), (&json!(true), json!([])));
}

#[test]
fn files_are_checked_where_brokers_report_nothing() {
    let dir = static_quorum(
        25,
        vec![old_node("Broker", 2, 21), old_node("Broker", 3, 21), old_node("Broker", 4, 21)],
    );
    let files = tempfile::tempdir().unwrap();
    let [two, three] = [
        ("2", "node.id=2\nlog.segment.bytes=1000\npassword.encoder.secret=hunter2"),
        ("3", "node.id=3\nlog.segment.bytes=${env:SEGMENT}\nssl.key.password=hunter2"),
    ]
    .map(|(name, text)| {
        std::fs::write(files.path().join(name), text).unwrap();
        files.path().join(name)
    });
    let args = ["4.0", "--server-properties", arg(&two), "--server-properties", arg(&three)];
    let answer = answer(dir.path(), &args);
    assert_eq!(config_problems(&answer, "refused"), json!([[2, "log.segment.bytes", "1000"]]));
    assert_eq!(answer["configs"]["refused"][0]["file"], arg(&two));
    assert_eq!(
        config_problems(&answer, "removed"),
        json!([[2, "password.encoder.secret", "[redacted]"]])
    );
    assert_eq!(answer["configs"]["uncheckedBrokers"], json!([4]));
    let text = kraftlens([&["preflight", arg(dir.path())], &args[..]].concat()).out;
    assert!(
        text.lines().next().unwrap().contains("broker 2") && text.contains(arg(&two)),
        "{text}"
    );
}

/// The expected results are those of `KafkaConfig` in 4.1.1 and 4.2.0.
#[test]
fn empty_list_entries_are_refused_from_4_2() {
    let dir = static_quorum(25, vec![old_node("Broker", 2, 25)]);
    let file = tempfile::NamedTempFile::new().unwrap();
    for (line, expected) in [
        ("log.dirs=/a,", [false, true]),
        ("listeners=PLAINTEXT://:9104,,SASL_PLAINTEXT://:9204", [false, true]),
        ("advertised.listeners=", [false, true]),
        ("group.consumer.assignors=", [false, true]),
        ("controller.quorum.bootstrap.servers=a:1,", [true, true]),
        ("metric.reporters=", [false, false]),
        ("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,", [false, false]),
    ] {
        std::fs::write(&file, format!("node.id=2\n{line}")).unwrap();
        let answers = ["4.1", "4.2"]
            .map(|release| answer(dir.path(), &[release, "--server-properties", arg(file.path())]));
        assert_eq!(
            answers.map(|answer| config_problems(&answer, "refused") != json!([])),
            expected,
            "{line}"
        );
    }
}

/// The expected results are those of `KafkaConfig` in 3.9.2 and 4.0.0.
#[test]
fn listeners_are_checked_against_target_release() {
    let dir = static_quorum(21, Vec::new());
    let file = tempfile::NamedTempFile::new().unwrap();
    let controller = "node.id=1\nprocess.roles=controller\nlisteners=CONTROLLER://:9093\n\
                      controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@a:9093";
    for (key, value, expected) in [
        ("inter.broker.listener.name", "CONTROLLER", [false, true]),
        ("inter.broker.listener.name", "PLAINTEXT", [false, false]),
        ("listener.security.protocol.map", "SSL:SSL", [true, true]),
    ] {
        std::fs::write(&file, format!("{controller}\n{key}={value}")).unwrap();
        for (release, is_refused) in ["3.9", "4.0"].into_iter().zip(expected) {
            let answer = answer(dir.path(), &[release, "--server-properties", arg(file.path())]);
            let expected = if is_refused { json!([[1, key, value]]) } else { json!([]) };
            assert_eq!(config_problems(&answer, "refused"), expected, "{release}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn retirement_follows_stock_and_patched_rules() {
    let marked = samples().join("marked-controllers");
    let demo = samples().join("demo");
    let static_log = marked.join("static-quorum-log");
    let before_registration = case("brokers/gone-but-registered");
    let rows = [
        // Below level 33.
        (
            &marked.join("stale-unmarked"),
            "--decommission 3000 --voters none",
            "decommissions",
            true,
            true,
        ),
        (&marked.join("option-a"), "--decommission 3000 --voters none", "unchanged", true, true),
        (&marked.join("stale-unmarked"), "--decommission 7", "not-registered", false, true),
        (
            &marked.join("stale-unmarked"),
            "--decommission 3003 --voters none",
            "decommissions",
            true,
            false,
        ),
        (&marked.join("stale-unmarked"), "--unregister 3000", "level-too-low", false, true),
        (&static_log, "--decommission 3001", "static-voter", false, true),
        (&static_log, "--decommission 3002", "active-controller", false, true),
        (&before_registration, "--decommission 1", "level-too-low", false, true),
        // From level 33 on.
        (&demo, "--decommission 3000 --voters none", "unregisters", true, true),
        (&demo, "--unregister 3000 --voters none", "unregisters", true, true),
        (&demo, "--unregister 3002", "active-controller", false, true),
        (&demo, "--unregister 3003 --voters none", "unregisters", true, false),
        (&demo, "--unregister 3000 --voters 3000", "unregisters", true, false),
        (&demo, "--decommission 3000 --voters 3000", "static-voter", false, true),
        (&demo, "--unregister 7", "not-registered", false, true),
        (&demo, "--unregister 3000 --unregister 3000", "not-registered", false, true),
    ];
    for (path, request, outcome, accepted, safe) in sweep::one_in(4, rows) {
        let answer = answer(path, &request.split(' ').collect::<Vec<_>>());
        let last = answer["retirements"].as_array().unwrap().last().unwrap();
        let found = json!([last["outcome"], answer["accepted"], answer["safe"]]);
        assert_eq!(found, json!([outcome, accepted, safe]), "{} {request}", path.display());
    }
}

#[test]
fn target_is_checked_after_decommissioning() {
    let stale = samples().join("marked-controllers/stale-unmarked");
    assert_eq!(answer(&stale, &["4.2", "--kafka", "patched"])["accepted"], false);
    let after = answer(&stale, &["4.2", "--decommission", "3000", "--voters", "none"]);
    assert_eq!(
        (&after["accepted"], &after["variants"][0]["variant"]),
        (&json!(true), &json!("patched"))
    );
    // Three controllers block.
    let three = case("upgrades/blocked-by-old-controllers");
    let one_left = answer(&three, &["3.9", "--decommission", "3", "--decommission", "4"]);
    assert_eq!(blockers(&one_left, 0), [("controller".to_owned(), 5, 19)]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn steps_for_a_voter_do_not_bring_it_back() {
    let answer = answer(&samples().join("demo"), &["--decommission", "3001", "--voters", "none"]);
    let steps = answer["steps"].as_array().unwrap().iter();
    let commands: Vec<String> = steps.map(|step| step["command"]["argv"].to_string()).collect();

    // The first step backs up the demo's offline partition.
    assert_eq!(commands.len(), 7, "{commands:?}");
    assert!(commands[4].contains("remove-controller"), "{commands:?}");
    assert!(commands[6].contains("decommission-controller"), "{commands:?}");
}

fn note_codes(answer: &Value) -> Vec<&str> {
    let notes = answer["notes"].as_array().unwrap();
    notes.iter().map(|note| note["code"].as_str().unwrap()).collect()
}

/// Kafka 4.0.2 refuses `downgrade --release-version 3.9` on a static quorum, and 3.9.2 starts.
#[test]
fn rollback_before_finalizing_needs_no_command() {
    let dir = static_quorum(25, vec![old_node("Broker", 2, 25)]);
    let rollback = answer(dir.path(), &["3.9", "--downgrade"]);
    assert_eq!((&rollback["accepted"], &rollback["steps"]), (&json!(true), &json!([])));
    assert_eq!(answer(dir.path(), &["4.0", "--downgrade"])["accepted"], false);

    let in_use = static_quorum(25, vec![builder::feature("group.version", 1)]);
    let rollback = answer(in_use.path(), &["3.9", "--downgrade"]);
    assert_eq!(
        without_bootstrap(&rollback["steps"][0]["command"]).unwrap(),
        "kafka-features.sh downgrade --feature group.version=0"
    );
}

/// Both were tried with Kafka 4.0.2.
#[test]
fn features_at_level_0_are_not_sent() {
    let dir = static_quorum(25, vec![old_node("Broker", 2, 25)]);
    let upgrade = answer(dir.path(), &["group.version=1", "transaction.version=0"]);
    assert_eq!(
        without_bootstrap(&upgrade["steps"][0]["command"]).unwrap(),
        "kafka-features.sh upgrade --feature group.version=1"
    );
    for (feature, is_known) in [("group.version=0", true), ("share.version=0", false)] {
        assert_eq!(answer(dir.path(), &[feature, "--downgrade"])["accepted"], is_known);
    }
}

/// Kafka 4.4.0 does not start with either setting, and 3.9.2 does.
#[test]
fn oauth_settings_are_checked_against_kafka_4() {
    let dir = static_quorum(21, vec![old_node("Broker", 2, 21)]);
    let file = tempfile::NamedTempFile::new().unwrap();
    for (package, release, refused, has_note) in
        [("secured.", "4.0", 1, true), ("", "4.0", 0, true), ("secured.", "3.9", 0, false)]
    {
        let text = format!(
            "node.id=2\nprocess.roles=broker\nlisteners=SASL_SSL://b:9092\n\
             listener.security.protocol.map=SASL_SSL:SASL_SSL,CONTROLLER:SSL\n\
             inter.broker.listener.name=SASL_SSL\ncontroller.listener.names=CONTROLLER\n\
             controller.quorum.voters=1@c:9093\nsasl.enabled.mechanisms=OAUTHBEARER\n\
             sasl.mechanism.inter.broker.protocol=OAUTHBEARER\n\
             sasl.oauthbearer.jwks.endpoint.url=https://login.example/keys\n\
             listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class=\
             org.apache.kafka.common.security.oauthbearer.{package}\
             OAuthBearerValidatorCallbackHandler"
        );
        std::fs::write(&file, text).unwrap();
        let answer = answer(dir.path(), &[release, "--server-properties", arg(file.path())]);
        assert_eq!(answer["configs"]["refused"].as_array().unwrap().len(), refused, "{answer}");
        assert_eq!(note_codes(&answer).contains(&"oauth-url"), has_note, "{release}");
    }
}

#[test]
fn dynamic_configs_that_kafka_4_ignores_get_a_note() {
    for (key, value, is_ignored) in [
        ("log.message.timestamp.difference.max.ms", "60000", true),
        ("log.segment.bytes", "100000", true),
        ("log.segment.bytes", "1048576", false),
    ] {
        let dir = static_quorum(21, vec![builder::config(4, "", key, Some(value))]);
        let has_note = |release| {
            note_codes(&answer(dir.path(), &[release])).contains(&"ignored-dynamic-config")
        };
        assert_eq!([has_note("4.4"), has_note("3.9")], [is_ignored, false], "{key}={value}");
    }
}

/// Kafka 4.4.0 exits at such a record, also if a later one raises the level.
#[test]
fn temporary_node_waits_for_a_snapshot_if_the_log_has_a_level_below_7() {
    for (first_level, needs_wait) in [(4, true), (7, false)] {
        let temp = tempfile::tempdir().unwrap();
        let records = [
            builder::feature("metadata.version", first_level),
            builder::feature("metadata.version", 19),
            builder::voters(&[(1, 1, "a")]),
            old_node("Controller", 1, 21),
            old_node("Controller", 9, 19),
        ];
        builder::write(temp.path(), &records);

        let request = ["metadata.version=21", "--kafka=stock", "--release=3.9"];
        let steps = answer(temp.path(), &request)["steps"].to_string();
        let (earlier, _) = steps.split_once("from a temporary node").expect(&steps);
        assert_eq!(earlier.contains("has written a snapshot"), needs_wait, "{steps}");
    }
}
