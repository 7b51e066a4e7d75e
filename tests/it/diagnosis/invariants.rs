//! Invariants of the diagnosis, for any directory and for real clusters at every moment of a
//! restart.

use crate::assessed::{
    assess_all, assess_changed, assess_log, assess_only, assess_path, codes, describe, edits,
    evidence, find, starts,
};
use crate::cli::{arg, kraftlens, only_cluster};
use crate::support::{case, copy_dir, samples, sweep, walk};
use kraftlens::internal::base::ids::Offset;

use kraftlens::internal::diagnosis::{BackupStatus, DiagnoseOptions, Situation};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions, ServerProperties};
use kraftlens::internal::plan::{Action, Assessment, Condition, FileEdit, Safety};
use std::fs;
use std::path::Path;
use std::sync::Arc;

const METADATA: &str = "__cluster_metadata-0";
const THREE_VOTERS: &str = "elections/last-election-on-one-node/stopped-in-turn";
const EMPTY_AND_LAGGING: &str = "quorum/empty-disk-beside-a-lagging-one";

/// Inverts a byte of a node's first segment.
fn damage(node: &Path, position: usize) {
    let file = node.join(METADATA).join("00000000000000000000.log");
    let mut bytes = fs::read(&file).unwrap();
    bytes[position] ^= 0xff;
    fs::write(file, bytes).unwrap();
}

fn with_config(path: &Path, file: &Path) -> Assessment {
    let config = ServerProperties::read_from_disk(file).unwrap();
    assess_only(evidence(&[path.to_owned()], &[config]), &DiagnoseOptions::default())
}

/// The codes of the problems of all clusters in a directory.
fn all_codes(path: &Path) -> Vec<&'static str> {
    assess_all(evidence(&[path.to_owned()], &[]), &DiagnoseOptions::default())
        .iter()
        .flat_map(codes)
        .collect()
}

/// Whether the plan has a start step that depends on nothing but unchanged configs.
fn starts_unconditionally(answer: &Assessment) -> bool {
    answer.plan.steps.iter().any(|step| {
        matches!(step.action, Action::Start { .. })
            && matches!(step.only_if, None | Some(Condition::ConfigsUnchanged))
    })
}

fn open(path: &Path) -> Arc<Log> {
    Arc::new(Log::open(path, &LogOptions::default()).unwrap())
}

#[test]
fn partial_checks_point_to_audit() {
    for (command, broken, healthy) in [
        (
            "verify",
            "upgrades/level-too-old-for-kafka-4/level-6",
            "snapshots/ahead-of-the-log/one-of-three",
        ),
        ("verify", "elections/hang-after-cold-start", "brokers/healthy-restarts/kafka-4.4.0"),
    ] {
        assert!(
            kraftlens([command, arg(&case(broken))]).out.contains("kraftlens audit"),
            "{command}"
        );
        let ran = kraftlens([command, arg(&case(healthy))]);
        assert!(ran.status == 0 && !ran.out.contains("kraftlens audit"), "{}", ran.out);
    }
}

#[test]
fn no_step_needs_leader_without_quorum() {
    let needs_leader = |answer: &Assessment| {
        answer.plan.steps.iter().any(|step| match &step.action {
            Action::Fix { fix, .. } if step.only_if.is_none() => {
                fix.command_to_run().is_some_and(|command| command.needs_leader)
            }
            _ => false,
        })
    };
    let state = concat!(
        r#"{"clusterId":"","leaderId":-1,"leaderEpoch":900,"votedId":-1,"appliedOffset":0,"#,
        r#""currentVoters":[],"data_version":0}"#
    );
    for name in ["partitions/offline", "configs/values-that-brokers-ignore"] {
        assert!(needs_leader(&assess_path(&case(name))), "{name}");
        let answer = assess_changed(&case(name), |node| {
            fs::write(node.join(METADATA).join("quorum-state"), state).unwrap()
        });
        assert!(
            matches!(answer.diagnosis.situation, Situation::NoLeader { .. })
                && !needs_leader(&answer),
            "{name}"
        );
        assert_eq!(codes(&answer)[0], "failed-elections");
    }
}

/// Three combined nodes were stopped together, killed, suspended and stopped in turn. A copy can be
/// taken at any time.
#[test]
fn healthy_restarts_raise_no_alarm() {
    for node in [
        "brokers/healthy-restarts/kafka-4.4.0/k3",
        "brokers/healthy-restarts/kafka-3.7.2/k3",
        "brokers/healthy-restarts/kafka-3.5.2/k3",
    ] {
        let log = open(&case(node)).reopen(None, BaseSnapshot::Earliest).unwrap();
        // An idle batch has 72 bytes.
        let batches = log.batches().filter(|batch| {
            !batch.in_snapshot()
                && batch.header.base_offset >= log.first_applied_offset()
                && batch.bytes().len() > 72
        });
        for batch in sweep::one_in(8, batches) {
            let offset = batch.header.last_offset();
            let then = Arc::new(log.reopen(Some(offset), BaseSnapshot::Newest).unwrap());
            let answer = assess_log(then);
            let mut found = codes(&answer);

            // Until the last broker stops, the others' partitions with one replica are an outage.
            let image = answer.cluster.best_node().state().image();
            let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
            if image.cluster().brokers().values().any(|broker| broker.in_controlled_shutdown)
                || partitions.any(|partition| partition.leader().0 < 0)
            {
                found.retain(|code| !["broker-down", "stopping-broker"].contains(code));
            }
            assert_eq!(found, [""; 0], "{node} at {offset}");
        }
    }
}

#[test]
fn partial_copy_has_one_problem() {
    let node = case("brokers/healthy-restarts/kafka-4.4.0/k1");
    let log = |node: &Path| node.join(METADATA).join("00000000000000000000.log");
    for answer in [
        assess_changed(&node, |node| fs::remove_file(log(node)).unwrap()),
        assess_changed(&node, |node| fs::write(log(node), "").unwrap()),
        assess_changed(&node, |node| fs::remove_dir_all(node.join(METADATA)).unwrap()),
    ] {
        assert_eq!(
            (codes(&answer), &answer.diagnosis.situation),
            (vec!["missing-end"], &Situation::LogMissing)
        );
    }
}

/// Deleting partition.metadata repairs the metadata directory, but turns a topic partition into a
/// stray.
#[test]
fn metadata_advice_is_not_applied_to_partitions() {
    let append = |text: &'static str| {
        assess_changed(&case("brokers/healthy-restarts/kafka-4.4.0/k1"), |node| {
            for file in walk(node).iter().filter(|file| file.ends_with("partition.metadata")) {
                fs::write(file, fs::read_to_string(file).unwrap() + text).unwrap();
            }
        })
    };
    let answer = append("garbage");
    let expected = ["bad-side-file", "bad-side-file", "broker-down"];
    assert_eq!(codes(&answer), expected, "{}", describe(&answer));
    let mut moves = edits(&answer);
    moves.retain(|(_, edit)| !matches!(edit, FileEdit::WriteMetaProperties { .. }));
    let [(_, FileEdit::MoveAway { paths })] = moves[..] else { panic!("{}", describe(&answer)) };
    assert!(paths.iter().all(|path| path.parent().unwrap().ends_with(METADATA)), "{paths:?}");
    assert_eq!(codes(&append("\r")), ["broker-down"]);
}

#[test]
fn only_brokers_reject_foreign_dirs() {
    let with_notes = |node: &str| {
        codes(&assess_changed(&samples().join(node), |node| {
            fs::create_dir(node.join("notes")).unwrap()
        }))
    };
    assert_eq!(with_notes("kafka-4.4.0-dynamic/broker-1/d1"), ["unexpected-directory"]);
    assert_eq!(with_notes("kafka-4.4.0-dynamic/controller-3001"), [""; 0]);
}

#[test]
fn configured_roles_and_dirs_are_checked() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("server.properties");
    let node = samples().join("kafka-4.4.0-dynamic/broker-1");
    let valid_config = "node.id=1\nprocess.roles=broker\nlog.dirs=/a/d1,/a/d2\n\
         controller.quorum.bootstrap.servers=lb:9093\n";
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
        // Kafka 4.4.0: "No security protocol defined for listener A".
        ("listeners=A://:1\ncontroller.listener.names=C", true),
        ("listeners=PLAINTEXT://:1\ncontroller.listener.names=CONTROLLER", false),
        // The voters of this dynamic quorum have no listener C.
        ("listeners=PLAINTEXT://:1\ncontroller.listener.names=C", true),
    ] {
        fs::write(&file, format!("{valid_config}{line}")).unwrap();
        assert_eq!(
            codes(&with_config(&node, &file)),
            Vec::from_iter(is_wrong.then_some("server-properties")),
            "{line}"
        );
    }
}

/// A real broker starts without its second directory.
#[test]
fn dropping_a_log_dir_does_not_prevent_a_start() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("server.properties");
    let cluster = samples().join("kafka-4.4.0-dynamic");
    let config = fs::read_to_string(samples().join("server-properties/broker-1.properties"));
    let config = config.unwrap();

    for (line, verdict) in
        [("log.dirs=/a/d1", "unknown"), ("log.dirs=/a/d1\nnum.io.threads=0", "cannot-start")]
    {
        fs::write(&file, format!("{config}{line}\n")).unwrap();
        let answer = only_cluster(&["verify", arg(&cluster), "--server-properties", arg(&file)]);
        assert_eq!(answer["start"]["verdict"], verdict, "{line}");
        assert_eq!(answer["problems"][0]["code"], "server-properties", "{line}");
    }
}

#[test]
fn backup_reports_its_end_and_contents() {
    let backup = |name| BackupStatus::from_state(&State::read(open(&case(name))));
    let secrets = backup("security/tokens-and-secrets");
    assert_eq!(
        (secrets.secret_configs, secrets.scram_credentials, secrets.missing[0]),
        (3, 1, "meta.properties")
    );
    assert_eq!(backup("segments/crc-mismatch").complete_up_to, Some(Offset(5)));
    assert_eq!(backup("segments/log-starts-above-zero/a").complete_up_to, None);
    let complete = backup("quorum/one-voter-left-of-three/controller-1");
    assert_eq!((complete.complete_up_to, complete.missing.len()), (Some(Offset(149)), 0));
}

/// The migration is finished, but broker 2 was left in ZooKeeper mode. In the near miss the
/// migration is still running.
#[test]
fn preflight_and_audit_agree_on_migration() {
    use kraftlens::internal::predict::upgrade::{ClusterFeatures, ClusterOverrides};
    let left = |name| {
        ClusterFeatures::from_image(
            State::read(open(&case(name))).image(),
            &ClusterOverrides::default(),
        )
        .zk_brokers_after_migration
    };
    assert_eq!(left("migration/broker-left-in-zookeeper-mode"), [2]);
    assert_eq!(left("migration/skipped-steps/in-order"), [0; 0]);
}

#[test]
fn snapshot_missing_acl_is_reported() {
    let answer = assess_changed(&samples().join("kafka-4.4.0-dynamic/controller-3001"), |node| {
        let file = node.join(METADATA).join("00000000000000000158-0000000001.checkpoint");
        let mut bytes = fs::read(&file).unwrap();
        // Finds the frame of an AccessControlEntryRecord, then changes its id and its principal.
        let record = bytes.windows(3).position(|frame| frame == [1, 18, 0]).unwrap();
        let user = bytes[record..].windows(5).position(|text| text == b"User:").unwrap();
        bytes[record + 4] ^= 1;
        bytes[record + user + 5] ^= 1;
        let mut start = 0;
        while start < bytes.len() {
            let end = start
                + 12
                + u32::from_be_bytes(bytes[start + 8..start + 12].try_into().unwrap()) as usize;
            kraftlens::internal::log::writer::update_crc(&mut bytes[start..end]);
            start = end;
        }
        fs::write(file, bytes).unwrap();
    });
    assert_eq!(codes(&answer), ["snapshot-differs"], "{}", describe(&answer));
}

/// Before 3.7 only the broker's own files show that a replica was on this disk.
#[test]
fn missing_replica_is_reported_in_its_last_dir() {
    let without = |listed: &'static str| {
        assess_changed(&samples().join("kafka-3.3.2-static/broker-1"), |node| {
            let replica = ["d1", "d2"]
                .map(|disk| node.join(disk).join("orders-0"))
                .into_iter()
                .find(|dir| dir.is_dir())
                .unwrap();
            fs::remove_dir_all(&replica).unwrap();
            for name in ["replication", "recovery-point", "log-start"] {
                fs::write(replica.with_file_name(format!("{name}-offset-checkpoint")), listed)
                    .unwrap();
            }
        })
    };
    assert_eq!(codes(&without("0\n1\norders 0 5\n")), ["missing-replica"]);
    let unknown = without("0\n0\n");
    assert!(
        codes(&unknown).is_empty() && unknown.diagnosis.outcome.nodes[0].may_have_more_disks,
        "{}",
        describe(&unknown)
    );
}

/// SCRAM users need metadata.version level 11.
#[test]
fn upgrade_lists_new_features() {
    let brings_scram = |name| {
        kraftlens(["preflight", arg(&case("security/scram-needs-newer-level").join(name)), "3.7"])
            .out
            .contains("SCRAM")
    };
    assert!(brings_scram("too-old") && !brings_scram("old-enough"));
}

/// Brokers 1 and 2 announce their shutdown in one batch, at offsets 197 and 213.
#[test]
fn shutdown_is_not_reported_at_earlier_offset() {
    let log = open(&samples().join("kafka-4.4.0-dynamic/controller-3001"));
    let is_stopped = |offset| {
        let then = Arc::new(log.reopen(Some(Offset(offset)), BaseSnapshot::Newest).unwrap());
        matches!(assess_log(then).diagnosis.situation, Situation::Stopped { .. })
    };
    assert!(!is_stopped(200) && is_stopped(213));
}

#[test]
fn controller_without_meta_properties_is_not_ready() {
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let lacks_meta_properties = |answer: Assessment| {
        answer.diagnosis.not_checked.iter().any(|it| it.phrase() == "meta.properties")
    };
    assert!(lacks_meta_properties(assess_changed(&node, |node| fs::remove_file(
        node.join("meta.properties")
    )
    .unwrap())));
    assert!(!lacks_meta_properties(assess_path(&node)));
}

/// orders-3 had an unclean election, and only broker 5 can be elected for orders-2.
#[test]
fn advice_is_not_contradictory() {
    use crate::predict::outage::simulate;
    let log = open(&case("partitions/offline"));
    let fix = &assess_log(Arc::clone(&log)).diagnosis.causes[0].problem.fixes[0];
    assert!(fix.text().contains("orders-3"), "{fix:?}");
    let state = State::read(log);
    assert!(simulate(&state, &["5"]).is_harmful() && !simulate(&state, &["6"]).is_harmful());
}

/// One corrupt byte on the only node that has offsets 640 to 899. Started without a repair, Kafka
/// lost two topics.
#[test]
fn records_after_damage_prevent_start() {
    let damaged =
        |node: &str| assess_changed(&case(EMPTY_AND_LAGGING), |all| damage(&all.join(node), 2000));
    let only = damaged("controller-1");
    let lagging = damaged("controller-2");
    assert!(
        only.plan.safety_of_given_nodes() == Safety::DoNotStart && !starts_unconditionally(&only),
        "{}",
        describe(&only)
    );
    assert!(
        lagging.plan.safety_of_given_nodes() == Safety::Safe && starts_unconditionally(&lagging),
        "{}",
        describe(&lagging)
    );
    // Audited alone, this node must not rely on a leader that lacks its records.
    let alone =
        assess_changed(&case(EMPTY_AND_LAGGING).join("controller-1"), |node| damage(node, 2000));
    let condition = alone.plan.steps.last().and_then(|step| step.only_if.clone());
    assert_eq!(
        condition,
        Some(Condition::LeaderHasOffset { offset: Offset(899) }),
        "{}",
        describe(&alone)
    );
}

/// The voters are 3001 and 3002. The log of 3003 ends 46 offsets before that of the broker.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn restored_wiped_and_reformatted_voters_are_not_started() {
    let sample = samples().join("kafka-4.4.0-dynamic");
    let log = |all: &Path, id: i32| all.join(format!("controller-{id}")).join(METADATA);
    let restored = |ids: &[i32]| {
        assess_changed(&sample, |all| {
            for id in ids {
                fs::remove_dir_all(log(all, *id)).unwrap();
                copy_dir(&log(all, 3003), &log(all, *id));
            }
        })
    };
    let gets_log = |answer: &Assessment, id: i32, source: &str| {
        let is_from = |path: &Path| path.iter().any(|name| name == source);
        edits(answer).iter().any(|edit| {
            matches!(edit, (owner, FileEdit::CopyLog { from, .. })
                if *owner == id && is_from(from))
        })
    };
    let both = restored(&[3001, 3002]);
    assert!(
        gets_log(&both, 3001, "broker-1") && gets_log(&both, 3002, "broker-1"),
        "{}",
        describe(&both)
    );
    assert_eq!(codes(&restored(&[3002])), [""; 0]);
    let wiped = assess_changed(&sample, |all| fs::remove_dir_all(log(all, 3002)).unwrap());
    assert!(gets_log(&wiped, 3002, "controller-3001"), "{}", describe(&wiped));
    // This disk was formatted with node 1 as the only voter.
    let standalone = assess_changed(&case(THREE_VOTERS), |all| {
        fs::remove_dir_all(all.join("n1").join(METADATA)).unwrap();
        copy_dir(&case("snapshots/healthy-control-records/formatted"), &all.join("n1"));
    });
    assert_eq!(codes(&standalone), ["standalone-voter"], "{}", describe(&standalone));
    assert_eq!(starts(&standalone), [vec![2, 3], vec![1]]);
    assert!(
        matches!(edits(&standalone)[..], [.., (1, FileEdit::MoveAway { .. })]),
        "{}",
        describe(&standalone)
    );
}

#[test]
fn zeroed_offset_checkpoint_stops_broker() {
    let with = |text: &'static str| {
        codes(&assess_changed(&case("brokers/healthy-restarts/kafka-4.4.0/k1"), |node| {
            fs::write(node.join("replication-offset-checkpoint"), text).unwrap()
        }))
    };
    // This node stopped first, and its copy ends with a partition offline.
    assert_eq!(with("\0\0\0\0"), ["bad-side-file", "broker-down"]);
    assert_eq!(with(""), ["broker-down"]);
}

/// metadata.version was raised to 3.8-IV0.
#[test]
fn level_is_checked_against_release() {
    let with = |release: &str| {
        let mut options = DiagnoseOptions::default();
        options.audit_options.overrides.active_controller_release = release.parse().ok();
        codes(&assess_only(evidence(&[case("upgrades/level-raised/a-as-reported")], &[]), &options))
    };
    assert_eq!(with("3.7"), ["unsupported-feature"]);
    assert_eq!(with("3.8"), [""; 0]);
}

#[test]
fn missing_meta_properties_is_reported_unless_only_metadata_dirs_were_copied() {
    let remove = |node: &Path| fs::remove_file(node.join("meta.properties")).unwrap();
    let without = |nodes: &[&str]| {
        codes(&assess_changed(&case(THREE_VOTERS), |all| {
            nodes.iter().for_each(|node| remove(&all.join(node)))
        }))
    };
    assert_eq!(without(&["n3"]), ["no-identity"]);
    assert_eq!(without(&["n1", "n2", "n3"]), [""; 0]);
    // This one has a bootstrap.checkpoint.
    assert_eq!(
        codes(&assess_changed(&samples().join("kafka-3.3.2-static/controller-3001"), remove)),
        ["no-identity"]
    );

    let dir = tempfile::tempdir().unwrap();
    let node = dir.path().join("node");
    let file = dir.path().join("server.properties");
    copy_dir(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &node);
    remove(&node);
    for (configured, status) in [(arg(&node), 1), ("/var/lib/kafka", 0)] {
        fs::write(&file, format!("node.id=3001\nlog.dirs={}\n", configured.replace('\\', "/")))
            .unwrap();
        assert_eq!(
            kraftlens(["audit", arg(&node), "--server-properties", arg(&file)]).status,
            status
        );
    }
}

#[test]
fn wrong_cluster_id_is_reported_for_expecting_cluster() {
    let formatted = |node: i32| {
        let all = tempfile::tempdir().unwrap();
        copy_dir(&case(THREE_VOTERS), all.path());
        fs::remove_dir_all(all.path().join("n3").join(METADATA)).unwrap();
        let identity = format!("version=1\nnode.id={node}\ncluster.id=kWFjDzksQ8Ww1lUMWb1n0A\n");
        fs::write(all.path().join("n3/meta.properties"), identity).unwrap();
        all_codes(all.path()).contains(&"cluster-id-mismatch")
    };
    // Voter 1 is here with its own disk, and 7 is not a voter.
    assert_eq!([3, 1, 7].map(formatted), [true, false, false]);
    // The cluster.id of disk-c, the duplicate directory.id of node 1003, and node 1389.
    assert_eq!(
        all_codes(&case("disks/identity-mismatch")),
        ["identity-mismatch", "identity-mismatch", "unregistered-node"]
    );
}

#[test]
fn shared_cause_is_reported_once() {
    let emptied = |second: &str| {
        codes(&assess_changed(&case(THREE_VOTERS), |all| {
            fs::write(all.join("n1").join(METADATA).join("quorum-state"), "").unwrap();
            fs::write(all.join("n2").join(METADATA).join(second), "").unwrap();
        }))
    };
    assert_eq!(emptied("quorum-state"), ["bad-side-file"]);
    assert_eq!(emptied("partition.metadata"), ["bad-side-file"; 2]);
}

/// Broker 3 was down before the shutdown. Snapshot 7785 was taken during it, and 9012 after broker
/// 1 left too.
#[test]
fn broker_down_before_shutdown_is_found_in_snapshot() {
    let without = |files: &[&str]| {
        assess_changed(&samples().join("kafka-4.3.1-dynamic/controller-3001"), |node| {
            files.iter().for_each(|file| fs::remove_file(node.join(METADATA).join(file)).unwrap());
        })
    };
    let files = ["00000000000000004635.log", "00000000000000007785-0000000002.checkpoint"];
    let found = without(&files[..1]);
    assert_eq!(
        (codes(&found), found.diagnosis.offline_partition_count()),
        (vec!["broker-down"], 1)
    );
    let unknown = without(&files);
    assert!(unknown.diagnosis.no_problem_caveat().is_some() && codes(&unknown).is_empty());
}

/// Broker 21 has the disk of another broker. In the near miss a broker is down, which does not
/// prevent a start.
#[test]
fn verify_fails_for_intact_files_that_do_not_start() {
    let status = |name| kraftlens(["verify", arg(&case(name))]).status;
    assert_eq!(status("disks/in-the-wrong-machines/broker-21"), 1);
    assert_eq!(status("brokers/cluster-stopped/one-broker-down"), 0);
}

/// Three logs without a cluster.id, each with an error.
#[test]
fn copies_that_cannot_be_compared_are_audited_one_by_one() {
    let codes = all_codes(&case("records/broker-epoch-mismatch"));
    assert_eq!(codes, ["broker-epoch-mismatch", "broker-epoch-mismatch", "unknown-broker"]);
}

#[test]
fn large_cluster_is_diagnosed() {
    let dir = tempfile::tempdir().unwrap();
    let padding = crate::support::builder::config(2, "t", "padding", Some(&"x".repeat(32_000)));
    let mut records = crate::support::builder::cluster();
    // More than the size up to which every record is decoded.
    records.extend(vec![padding; (32 << 20) / 32_000 + 1]);
    records.push(crate::support::builder::partition(crate::support::builder::T, 7, &[1, 1]));
    crate::support::builder::write(dir.path(), &records);
    assert!(find(&assess_path(dir.path()), "invalid-partition").is_some());
}

#[test]
fn zeroed_page_is_one_problem_with_loss_from_first_batch() {
    let answer = assess_changed(&case("brokers/healthy-restarts/kafka-4.4.0/k2"), |node| {
        let file = node.join(METADATA).join("00000000000000000000.log");
        let mut bytes = fs::read(&file).unwrap();
        bytes[8192..12288].fill(0);
        fs::write(file, bytes).unwrap();
    });
    assert_eq!(codes(&answer), ["crc-mismatch"]);
    let problem = &answer.diagnosis.causes[0].problem;
    assert_eq!(
        problem.lost.as_ref().and_then(|lost| lost.first_and_last_offset).map(|(first, _)| first),
        problem.location.offset
    );
}

#[test]
fn missing_identity_does_not_change_cluster_diagnosis() {
    let remove = |node: &Path| fs::remove_file(node.join("meta.properties")).unwrap();
    assert_eq!(
        codes(&assess_changed(&case("brokers/healthy-restarts/kafka-3.5.2/k3"), remove)),
        ["no-identity"]
    );
}

/// If two of three voters start with truncated logs, they elect one of themselves.
#[test]
fn damaged_voters_are_not_started_as_majority() {
    let damaged = |nodes: &[&str]| {
        assess_changed(&case(THREE_VOTERS), |all| {
            nodes.iter().for_each(|node| damage(&all.join(node), 700))
        })
    };
    let two = damaged(&["n1", "n2"]);
    assert!(
        two.plan.safety_of_given_nodes() == Safety::Safe && starts(&two)[0].contains(&3),
        "{}",
        describe(&two)
    );
    assert_eq!(
        starts(&two)[0].len(),
        2,
        "only two voters start, so a leader needs the vote of node 3"
    );
    let all = damaged(&["n1", "n2", "n3"]);
    assert!(
        all.plan.safety_of_given_nodes() == Safety::DoNotStart && !starts_unconditionally(&all),
        "{}",
        describe(&all)
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn problem_between_copies_can_be_selected() {
    let dir = tempfile::tempdir().unwrap();
    let nodes = dir.path().join("nodes");
    let baseline = dir.path().join("accepted.json");
    copy_dir(&case(EMPTY_AND_LAGGING), &nodes);
    let assert_reported = |more: &[&str], expected: bool| {
        for (format, mark) in [
            ("jsonl", r#""code":"records-at-risk""#),
            ("junit", r#"type="records-at-risk""#),
            ("text", "error[records-at-risk]: "),
        ] {
            let ran = kraftlens(
                ["audit", arg(&nodes), "--fail-on", "error", "-o", format].iter().chain(more),
            );
            assert_eq!(
                (ran.out.contains(mark), ran.status),
                (expected, expected.into()),
                "{more:?}: {}",
                ran.out
            );
        }
    };
    assert_reported(&["--only", "records-at-risk"], true);
    assert_reported(&["--only", "permissive-acl"], false);
    assert_reported(&["--ignore", "records-at-risk"], false);
    assert_reported(&["--write-baseline", arg(&baseline)], true);
    assert_reported(&["--baseline", arg(&baseline)], false);
    // A new problem is not covered by the baseline.
    damage(&nodes.join("controller-1"), 2000);
    assert_eq!(
        kraftlens(["audit", arg(&nodes), "--fail-on", "error", "--baseline", arg(&baseline)])
            .status,
        1
    );
}
