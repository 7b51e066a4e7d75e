//! What must hold for the diagnosis of any directory, and for real clusters at every moment of their restarts.

use crate::cli::{arg, json_of, kraftlens};
use crate::started::copy_folder;
use crate::support::{project, samples, walk};
use kraftlens::audit::{Effort, Parameters};
use kraftlens::diagnosis::{Backup, Diagnosis, Situation, look};
use kraftlens::ids::Offset;
use kraftlens::image::State;
use kraftlens::log::{Base, Log, Options, ServerProperties};
use kraftlens::problem::{Code, Fix, Severity};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const METADATA: &str = "__cluster_metadata-0";

fn case(name: &str) -> PathBuf {
    project().join("tests/cases").join(name)
}

fn open(path: &Path) -> Arc<Log> {
    Arc::new(Log::open(path, &Options::default()).unwrap())
}

fn diagnose(log: &Arc<Log>, parameters: &Parameters) -> Diagnosis {
    Diagnosis::of(&look(log, parameters, Effort::First, &()).unwrap())
}

fn codes(diagnosis: &Diagnosis) -> Vec<&'static str> {
    diagnosis.problems.iter().map(|cause| cause.problem.code.as_str()).collect()
}

/// The diagnosis of a changed copy of a directory.
fn changed(from: &Path, change: impl Fn(&Path)) -> Diagnosis {
    let folder = tempfile::tempdir().unwrap();
    let node = folder.path().join("node");
    copy_folder(from, &node);
    change(&node);
    diagnose(&open(&node), &Parameters::default())
}

#[test]
fn the_diagnosis_agrees_with_kafka_and_with_verify() {
    let mut wrong = Vec::new();
    for start in crate::starts::VERIFIED.iter() {
        let diagnosis = &start.diagnosis;
        let is_healthy = diagnosis.problems.is_empty() && diagnosis.caveat.is_none();
        let is_up = start.kafka["start"] == "up";
        if is_healthy && !is_up {
            wrong.push(format!("{}: healthy, but Kafka {}", start.name, start.kafka["start"]));
        }
        let files = &start.problems;
        if let Some(problem) = files.iter().find(|problem| is_healthy && problem.severity > Severity::Info) {
            wrong.push(format!("{}: healthy, but verify finds {}", start.name, problem.code));
        }
        for problem in diagnosis.problems.iter().map(|cause| &cause.problem) {
            // Kafka was given an identity where a directory has none.
            let refuses = problem.kafka.as_deref() == Some("refuses to start") && problem.code != Code::NoIdentity;
            let empties = |step: &Fix| step.action.contains("it copies the log") && step.when != Some(Fix::LED);
            if problem.fixes.is_empty() || refuses && is_up || problem.fixes.iter().any(empties) {
                wrong.push(format!("{}: {problem:?}", start.name));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn commands_that_check_a_part_point_to_the_rest() {
    for (command, broken, sound) in [
        ("verify", "KF-04-level-too-old-for-the-software/level-6", "RF-10-checkpoint-ahead-of-its-log/one-of-three"),
        (
            "disks",
            "KF-03-one-unknown-record-among-good-ones/unknown-type",
            "NB-03-one-voter-left-of-three/controller-4",
        ),
        ("compare", "NB-13-sound-disks-after-a-cold-start", "restarts/kafka-4.4.0"),
    ] {
        assert!(kraftlens([command, arg(&case(broken))]).out.contains("kraftlens audit"), "{command}");
        let ran = kraftlens([command, arg(&case(sound))]);
        assert!(ran.status == 0 && !ran.out.contains("kraftlens audit"), "{}", ran.out);
    }
}

#[test]
fn no_step_needs_a_leader_where_there_is_none() {
    let needs_leader = |diagnosis: &Diagnosis| {
        let mut steps = diagnosis.problems.iter().flat_map(|cause| &cause.problem.fixes);
        steps.any(|step| step.when.is_none() && step.command.as_ref().is_some_and(|command| command.needs_leader))
    };
    let state = r#"{"clusterId":"","leaderId":-1,"leaderEpoch":900,"votedId":-1,"appliedOffset":0,"currentVoters":[],"data_version":0}"#;
    for name in ["BR-42-leaderless-partitions", "KF-07-values-that-brokers-ignore"] {
        assert!(needs_leader(&changed(&case(name), |_| {})), "{name}");
        let diagnosis =
            changed(&case(name), |node| fs::write(node.join(METADATA).join("quorum-state"), state).unwrap());
        assert!(matches!(diagnosis.situation, Situation::NoLeader { .. }) && !needs_leader(&diagnosis), "{name}");
        assert_eq!(codes(&diagnosis)[0], "failed-elections");
    }
}

/// Three combined nodes were stopped together, killed, suspended and stopped in turn. A copy can be taken at any time.
#[test]
fn restarts_of_a_healthy_cluster_raise_no_alarm() {
    let mut parameters = Parameters::default();
    parameters.given.earlier = true;
    for node in ["restarts/kafka-4.4.0/k3", "restarts/kafka-3.7.2/k3", "restarts/kafka-3.5.2/k3"] {
        let log = open(&case(node)).again(None, Base::Earliest).unwrap();
        // An idle batch has 72 bytes.
        for batch in log.batches().filter(|batch| {
            !batch.in_checkpoint() && batch.header().base_offset >= log.apply_from() && batch.bytes().len() > 72
        }) {
            let at = batch.header().last_offset();
            let then = Arc::new(log.again(Some(at), Base::Newest).unwrap());
            assert_eq!(codes(&diagnose(&then, &parameters)), [""; 0], "{node} at {at}");
        }
    }
}

#[test]
fn a_partial_copy_has_one_problem() {
    let node = case("restarts/kafka-4.4.0/k1");
    let log = |node: &Path| node.join(METADATA).join("00000000000000000000.log");
    for diagnosis in [
        changed(&node, |node| fs::remove_file(log(node)).unwrap()),
        changed(&node, |node| fs::write(log(node), "").unwrap()),
        changed(&node, |node| fs::remove_dir_all(node.join(METADATA)).unwrap()),
    ] {
        assert_eq!((codes(&diagnosis), &diagnosis.situation), (vec!["missing-end"], &Situation::LogGone));
    }
}

/// Deleting partition.metadata repairs the metadata directory, but turns a topic partition into a stray.
#[test]
fn advice_for_the_metadata_is_not_applied_to_partitions() {
    let append = |text: &'static str| {
        changed(&case("restarts/kafka-4.4.0/k1"), |node| {
            for file in walk(node).iter().filter(|file| file.ends_with("partition.metadata")) {
                fs::write(file, fs::read_to_string(file).unwrap() + text).unwrap();
            }
        })
    };
    assert_eq!(codes(&append("garbage")), ["bad-side-file"; 2]);
    assert_eq!(codes(&append("\r")), [""; 0]);
}

#[test]
fn only_brokers_mind_other_directories() {
    let with_notes =
        |node: &str| codes(&changed(&samples().join(node), |node| fs::create_dir(node.join("notes")).unwrap()));
    assert_eq!(with_notes("kafka-4.4.0-dynamic/broker-1/d1"), ["unexpected-directory"]);
    assert_eq!(with_notes("kafka-4.4.0-dynamic/controller-3001"), [""; 0]);
}

#[test]
fn roles_and_directories_of_a_configuration_are_checked() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("server.properties");
    let log = open(&samples().join("kafka-4.4.0-dynamic/broker-1"));
    let right = "node.id=1\nprocess.roles=broker\nlog.dirs=/a/d1,/a/d2\ncontroller.quorum.bootstrap.servers=lb:9093\n";
    for (line, is_wrong) in [
        ("", false),
        ("log.dirs=/x,/y", false),
        ("log.dirs=/a/d2,/a/d1\nmetadata.log.dir=/a/d1", false),
        ("log.dirs=/a/d2,/a/d1", true),
        ("metadata.log.dir=/a/new", true),
        ("log.dirs=/a/d1", true),
        ("process.roles=controller", true),
        ("controller.quorum.bootstrap.servers=localhost:19001", true),
        ("listeners=A://:1", true),
        ("listeners=A://:1\ncontroller.listener.names=C", false),
    ] {
        fs::write(&file, format!("{right}{line}")).unwrap();
        let parameters = Parameters { properties: ServerProperties::read(&file).ok(), ..Parameters::default() };
        assert_eq!(
            codes(&diagnose(&log, &parameters)),
            Vec::from_iter(is_wrong.then_some("server-properties")),
            "{line}"
        );
    }
}

#[test]
fn a_backup_says_how_far_it_goes_and_what_it_holds() {
    let backup = |name| Backup::of(&State::read(open(&case(name))));
    let secrets = backup("BR-49-tokens-and-secrets");
    assert_eq!((secrets.secret_configs, secrets.scram_credentials, secrets.missing[0]), (3, 1, "meta.properties"));
    assert_eq!(backup("BR-09-checksum-fault").complete_up_to, Some(Offset(5)));
    assert_eq!(backup("BR-08-log-starts-above-zero/a").complete_up_to, None);
    let whole = backup("NB-03-one-voter-left-of-three/controller-1");
    assert_eq!((whole.complete_up_to, whole.missing.len()), (Some(Offset(149)), 0));
}

/// BR-54: the migration is finished, and broker 2 was left in ZooKeeper mode. KF-10: it is still going on.
#[test]
fn preflight_and_audit_agree_on_a_migration() {
    use kraftlens::preflight::{Cluster, Given};
    let left = |name| Cluster::of(State::read(open(&case(name))).image(), &Given::default()).left_behind;
    assert_eq!(left("BR-54-migration-left-a-broker"), [2]);
    assert_eq!(left("KF-10-migration-state-that-skipped-its-steps/in-order"), [0; 0]);
}

#[test]
fn a_snapshot_must_not_lose_an_acl() {
    use crate::made::{DENY, cluster, no_acl, state};
    let without = state(&[cluster(), vec![no_acl(DENY)]].concat());
    assert!(kraftlens::verify::lost_object(&state(&cluster()), &without).is_some());
    assert_eq!(kraftlens::verify::lost_object(&without, &without), None);
}

/// Before 3.7 only the broker's own files show that a replica was on this disk.
#[test]
fn a_replica_is_missed_where_the_broker_last_had_it() {
    let without = |listed: &'static str| {
        changed(&samples().join("kafka-3.3.2-static/broker-1"), |node| {
            let replica =
                ["d1", "d2"].map(|disk| node.join(disk).join("orders-0")).into_iter().find(|dir| dir.is_dir()).unwrap();
            fs::remove_dir_all(&replica).unwrap();
            for name in ["replication", "recovery-point", "log-start"] {
                fs::write(replica.with_file_name(format!("{name}-offset-checkpoint")), listed).unwrap();
            }
        })
    };
    assert_eq!(codes(&without("0\n1\norders 0 5\n")), ["missing-replica"]);
    let unknown = without("0\n0\n");
    assert!(unknown.problems.is_empty() && unknown.caveat.is_some());
}

/// NB-08: SCRAM users come with level 11.
#[test]
fn an_upgrade_says_what_it_brings() {
    let brings_scram = |name| {
        kraftlens(["preflight", arg(&case("NB-08-scram-below-its-level").join(name)), "3.7"]).out.contains("SCRAM")
    };
    assert!(brings_scram("too-old") && !brings_scram("old-enough"));
}

/// Brokers 1 and 2 announce their shutdown in one batch, at offsets 197 and 213.
#[test]
fn a_shutdown_is_not_seen_before_it_happens() {
    let log = open(&samples().join("kafka-4.4.0-dynamic/controller-3001"));
    let is_stopped = |at| {
        let then = Arc::new(log.again(Some(Offset(at)), Base::Newest).unwrap());
        matches!(diagnose(&then, &Parameters::default()).situation, Situation::Stopped { .. })
    };
    assert!(!is_stopped(200) && is_stopped(213));
}

#[test]
fn a_controller_without_meta_properties_is_not_called_ready() {
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    assert!(changed(&node, |node| fs::remove_file(node.join("meta.properties")).unwrap()).caveat.is_some());
    assert_eq!(changed(&node, |_| {}).caveat, None);
}

/// BR-42: orders-3 had an unclean election, and only broker 5 can be elected for orders-2.
#[test]
fn one_piece_of_advice_does_not_undo_another() {
    use kraftlens::{analysis::EffectiveConfigs, impact::Without};
    let log = open(&case("BR-42-leaderless-partitions"));
    assert!(diagnose(&log, &Parameters::default()).problems[0].problem.fixes[0].action.contains("orders-3"));
    let state = State::read(log);
    let without = Without::each_broker(EffectiveConfigs::of(state.image(), None));
    assert!(without[&5].is_harmful() && !without[&6].is_harmful());
}

/// The steps that `compare` gives for a changed copy of a cluster; none if it finds nothing.
fn compared(from: &Path, change: impl Fn(&Path)) -> Option<String> {
    let folder = tempfile::tempdir().unwrap();
    copy_folder(from, folder.path());
    change(folder.path());
    let answer: serde_json::Value =
        serde_json::from_str(&kraftlens(["compare", arg(folder.path()), "-o", "json"]).out).unwrap();
    let cluster = &answer["clusters"][0];
    (!cluster["severity"].is_null()).then(|| cluster["steps"].to_string())
}

/// NB-12 with a bad byte on the only node that has offsets 640 to 899. Started as it is, Kafka lost two topics.
#[test]
fn records_behind_damage_prevent_a_start() {
    let restarts = |node: &'static str| {
        compared(&case("NB-12-an-empty-disk-beside-a-lagging-one"), |all| {
            let file = all.join(node).join(METADATA).join("00000000000000000000.log");
            let mut bytes = fs::read(&file).unwrap();
            bytes[2000] ^= 0xff;
            fs::write(file, bytes).unwrap();
        })
        .unwrap()
        .contains("start")
    };
    assert!(!restarts("controller-1") && restarts("controller-2"));
}

/// The voters are 3001 and 3002. The log of 3003 ends 46 offsets before that of the broker.
#[test]
fn restored_wiped_and_reformatted_voters_are_not_started() {
    let sample = samples().join("kafka-4.4.0-dynamic");
    let log = |all: &Path, id: i32| all.join(format!("controller-{id}")).join(METADATA);
    let restored = |ids: &'static [i32]| {
        compared(&sample, |all| {
            for id in ids {
                fs::remove_dir_all(log(all, *id)).unwrap();
                copy_folder(&log(all, 3003), &log(all, *id));
            }
        })
    };
    assert!(restored(&[3001, 3002]).unwrap().contains("broker-1"));
    assert_eq!(restored(&[3002]), None);
    assert!(compared(&sample, |all| fs::remove_dir_all(log(all, 3002)).unwrap()).unwrap().contains("controller-3002"));
    // BR-01 has a disk that was formatted with node 1 as the only voter.
    let standalone = compared(&case("RF-11-last-election-on-one-node/stopped-in-turn"), |all| {
        fs::remove_dir_all(all.join("n1").join(METADATA)).unwrap();
        copy_folder(&case("BR-01-healthy-control-records/formatted"), &all.join("n1"));
    });
    assert!(standalone.unwrap().contains("--no-initial-controllers"));
}

#[test]
fn a_zeroed_offset_file_stops_a_broker() {
    let with = |text: &'static str| {
        codes(&changed(&case("restarts/kafka-4.4.0/k1"), |node| {
            fs::write(node.join("replication-offset-checkpoint"), text).unwrap()
        }))
    };
    assert_eq!(with("\0\0\0\0"), ["bad-side-file"]);
    assert_eq!(with(""), [""; 0]);
}

/// BR-19: metadata.version was raised to 3.8-IV0.
#[test]
fn the_level_is_checked_against_the_release() {
    let with = |release: &str| {
        let mut parameters = Parameters::default();
        parameters.given.release = release.parse().ok();
        codes(&diagnose(&open(&case("BR-19-level-raised-then-downgraded/a-as-reported")), &parameters))
    };
    assert_eq!(with("3.7"), ["unsupported-feature"]);
    assert_eq!(with("3.8"), [""; 0]);
}

const THREE_VOTERS: &str = "RF-11-last-election-on-one-node/stopped-in-turn";

/// The exit status of `audit` for a changed copy of a cluster, and the code of each problem that it prints.
fn audited(name: &str, change: impl Fn(&Path)) -> (bool, Vec<String>) {
    let folder = tempfile::tempdir().unwrap();
    copy_folder(&case(name), folder.path());
    change(folder.path());
    let ran = kraftlens(["audit", arg(folder.path())]);
    let heads = ran.out.lines().filter(|line| line.starts_with("ERROR") || line.starts_with("WARN"));
    (ran.status == 1, heads.map(|line| line.rsplit(' ').next().unwrap().to_owned()).collect())
}

#[test]
fn a_missing_meta_properties_counts_unless_only_metadata_directories_were_copied() {
    let remove = |node: &Path| fs::remove_file(node.join("meta.properties")).unwrap();
    let without = |nodes: &[&str]| audited(THREE_VOTERS, |all| nodes.iter().for_each(|node| remove(&all.join(node)))).0;
    assert!(without(&["n3"]) && !without(&["n1", "n2", "n3"]));
    // This one has a bootstrap.checkpoint.
    assert_eq!(codes(&changed(&samples().join("kafka-3.3.2-static/controller-3001"), remove)), ["no-identity"]);

    let folder = tempfile::tempdir().unwrap();
    let (node, file) = (folder.path().join("node"), folder.path().join("server.properties"));
    copy_folder(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &node);
    remove(&node);
    for (configured, status) in [(arg(&node), 1), ("/var/lib/kafka", 0)] {
        fs::write(&file, format!("node.id=3001\nlog.dirs={}\n", configured.replace('\\', "/"))).unwrap();
        assert_eq!(kraftlens(["audit", arg(&node), "--server-properties", arg(&file)]).status, status);
    }
}

#[test]
fn a_disk_formatted_with_the_wrong_cluster_id_is_a_problem_of_the_cluster_that_expects_it() {
    let formatted = |node: i32| {
        audited(THREE_VOTERS, |all| {
            fs::remove_dir_all(all.join("n3").join(METADATA)).unwrap();
            let identity = format!("version=1\nnode.id={node}\ncluster.id=kWFjDzksQ8Ww1lUMWb1n0A\n");
            fs::write(all.join("n3/meta.properties"), identity).unwrap();
        })
        .0
    };
    // Voter 1 is here with its own disk, and 7 is not a voter.
    assert_eq!([3, 1, 7].map(formatted), [true, false, false]);
    // The cluster.id of disk-c, and the duplicate directory.id of node 1003.
    assert_eq!(audited("BR-38-identity-mismatch", |_| {}).1, ["compare", "identity-mismatch"]);
}

#[test]
fn a_cause_that_several_copies_share_is_reported_once() {
    let emptied = |second: &str| {
        let (_, codes) = audited(THREE_VOTERS, |all| {
            fs::write(all.join("n1").join(METADATA).join("quorum-state"), "").unwrap();
            fs::write(all.join("n2").join(METADATA).join(second), "").unwrap();
        });
        codes.iter().filter(|code| *code == "bad-side-file").count()
    };
    assert_eq!(["quorum-state", "partition.metadata"].map(emptied), [1, 2]);
    // Alone, this node would be told to start the others first, which loses two topics here.
    let (_, codes) = audited("NB-12-an-empty-disk-beside-a-lagging-one", |all| {
        let file = all.join("controller-1").join(METADATA).join("00000000000000000000.log");
        let mut bytes = fs::read(&file).unwrap();
        bytes[2000] ^= 0xff;
        fs::write(file, bytes).unwrap();
        let steps = |path: &Path| {
            let json: serde_json::Value =
                serde_json::from_str(&kraftlens(["audit", arg(path), "-o", "json"]).out).unwrap();
            json["copies"][0]["problems"][0]["fixes"].as_array().unwrap().len()
        };
        assert!(steps(all) == 1 && steps(&all.join("controller-1")) > 1);
    });
    assert_eq!(codes, ["compare"]);
}

/// Broker 3 was down before the shutdown. Snapshot 7785 was taken during it, and 9012 when broker 1 had left too.
#[test]
fn a_broker_that_was_already_down_is_found_in_a_snapshot_of_the_shutdown() {
    let without = |files: &[&str]| {
        changed(&samples().join("kafka-4.3.1-dynamic/controller-3001"), |node| {
            files.iter().for_each(|file| fs::remove_file(node.join(METADATA).join(file)).unwrap());
        })
    };
    let files = ["00000000000000004635.log", "00000000000000007785-0000000002.checkpoint"];
    let found = without(&files[..1]);
    assert_eq!((codes(&found), found.problems[0].offline), (vec!["broker-down"], 1));
    let unknown = without(&files);
    assert!(unknown.is_unknown && unknown.problems.is_empty());
}

#[test]
fn commands_stand_apart_from_their_sentences() {
    let mut commands = 0;
    for name in [
        "BR-25-controllers-that-block-an-upgrade",
        "BR-27-brokers-that-are-gone",
        "BR-54-migration-left-a-broker",
        "NB-04-two-of-three-run-and-none-leads/node-0",
        "NB-10-a-topic-named-like-the-metadata/node-1",
    ] {
        let diagnosis = diagnose(&open(&case(name)), &Parameters::default());
        let steps = diagnosis.problems.iter().flat_map(|cause| &cause.problem.fixes);
        for step in steps {
            assert!(!step.action.contains("--bootstrap-"), "{name}: {}", step.action);
            commands += usize::from(step.command.is_some());
        }
    }
    assert!(commands >= 5);
}

/// KF-09: broker 21 has the disk of another broker. RF-01: a broker is down, which does not stop this node.
#[test]
fn verify_fails_for_intact_files_on_which_the_node_does_not_start() {
    let status = |name| kraftlens(["verify", arg(&case(name))]).status;
    assert_eq!(status("KF-09-disks-in-the-wrong-machines/broker-21"), 1);
    assert_eq!(status("RF-01-cluster-that-was-stopped/one-broker-down"), 0);
}

/// BR-16: three logs without a cluster.id, each with an error.
#[test]
fn copies_that_cannot_be_compared_are_audited_one_by_one() {
    let (_, codes) = audited("BR-16-broker-epoch-mismatch", |_| {});
    assert_eq!(codes, ["broker-epoch-mismatch", "broker-epoch-mismatch", "unknown-broker"]);
}

#[test]
fn info_diagnoses_a_large_cluster_too() {
    let folder = tempfile::tempdir().unwrap();
    let padding = crate::made::config(2, "t", "padding", Some(&"x".repeat(32_000)));
    let mut records = crate::made::cluster();
    records.extend(vec![padding; (kraftlens::audit::Effort::MOST / 32_000) as usize + 1]);
    records.push(crate::made::partition(crate::made::T, 7, &[1, 1]));
    crate::made::write(folder.path(), &records);
    assert!(kraftlens(["info", arg(folder.path()), "-o", "json"]).out.contains("\"broken-partition\""));
}

#[test]
fn a_zeroed_page_is_one_problem_that_loses_everything_from_its_first_batch() {
    let diagnosis = changed(&case("restarts/kafka-4.4.0/k2"), |node| {
        let file = node.join(METADATA).join("00000000000000000000.log");
        let mut bytes = fs::read(&file).unwrap();
        bytes[8192..12288].fill(0);
        fs::write(file, bytes).unwrap();
    });
    assert_eq!(codes(&diagnosis), ["crc-mismatch"]);
    let problem = &diagnosis.problems[0].problem;
    assert_eq!(problem.lost.as_ref().and_then(|lost| lost.offsets).map(|(first, _)| first), problem.place.offset);
}

#[test]
fn a_missing_identity_does_not_change_how_the_cluster_is_judged() {
    let remove = |node: &Path| fs::remove_file(node.join("meta.properties")).unwrap();
    assert_eq!(codes(&changed(&case("restarts/kafka-3.5.2/k3"), remove)), ["no-identity"]);
}

/// Alone, each damaged node is advised to start the others first. Two of them would then elect a truncated log.
#[test]
fn the_plan_for_all_copies_replaces_the_steps_for_one() {
    for damaged in [&["n1", "n2"][..], &["n1", "n2", "n3"]] {
        audited(THREE_VOTERS, |all| {
            for node in damaged {
                let file = all.join(node).join(METADATA).join("00000000000000000000.log");
                let mut bytes = fs::read(&file).unwrap();
                bytes[700] ^= 0xff;
                fs::write(file, bytes).unwrap();
            }
            for [command, flag] in [["info", "-ojson"], ["info", "--all"], ["audit", "-ojson"], ["audit", "--all"]] {
                let has_own = |path: &Path| kraftlens([command, arg(path), flag]).out.contains(Fix::LEADERLESS);
                assert!(!has_own(all) && has_own(&all.join("n1")), "{command} {flag} {damaged:?}");
            }
            assert_eq!(json_of(&["info", arg(all)])["copies"][0]["problems"][0]["code"], "crc-mismatch");
        });
    }
}

#[test]
fn a_problem_between_copies_is_in_sarif_and_junit() {
    for (name, count) in [("NB-12-an-empty-disk-beside-a-lagging-one", 1), (THREE_VOTERS, 0)] {
        for (format, mark) in [("sarif", r#""ruleId": "compare""#), ("junit", r#"type="compare""#)] {
            let ran = kraftlens(["audit", arg(&case(name)), "-o", format]);
            assert_eq!(ran.out.matches(mark).count(), count, "{name} {format}");
        }
    }
}

#[test]
fn a_problem_between_copies_is_selected_like_any_other() {
    let folder = tempfile::tempdir().unwrap();
    let (nodes, baseline) = (folder.path().join("nodes"), folder.path().join("accepted.json"));
    copy_folder(&case("NB-12-an-empty-disk-beside-a-lagging-one"), &nodes);
    let assert_reported = |more: &[&str], expected: bool| {
        for (format, mark) in [("sarif", r#""ruleId": "compare""#), ("text", "  compare\n")] {
            let ran = kraftlens(["audit", arg(&nodes), "--fail-on", "error", "-o", format].iter().chain(more));
            assert_eq!((ran.out.contains(mark), ran.status), (expected, expected.into()), "{more:?}: {}", ran.out);
        }
    };
    assert_reported(&["--rule", "compare"], true);
    assert_reported(&["--rule", "wide-acl"], false);
    assert_reported(&["--ignore", "compare"], false);
    assert_reported(&["--write-baseline", arg(&baseline)], true);
    assert_reported(&["--baseline", arg(&baseline)], false);
    // Now something else is wrong between them.
    fs::remove_dir_all(nodes.join("controller-1")).unwrap();
    assert_reported(&["--baseline", arg(&baseline)], true);
}

#[test]
fn info_fails_whenever_a_node_cannot_start_safely() {
    let folder = tempfile::tempdir().unwrap();
    copy_folder(&samples().join("kafka-4.4.0-dynamic/broker-1"), folder.path());
    fs::create_dir(folder.path().join("d1/__cluster_metadata-0.bak")).unwrap();
    let statuses = |path: &Path| {
        ["-otext", "-ojson", "--fail-on=error", "--fail-on=never"]
            .map(|flag| kraftlens(["info", arg(path), flag]).status)
    };
    assert_eq!(statuses(folder.path()), [1, 1, 1, 0]);
    assert_eq!(statuses(&case("NB-12-an-empty-disk-beside-a-lagging-one")), [1, 1, 1, 0]);
    // A broker is down, but this node can start.
    assert_eq!(statuses(&samples().join("kafka-4.3.1-dynamic/controller-3001")), [0, 0, 1, 0]);
}
