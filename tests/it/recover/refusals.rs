//! Inputs that `recover` refuses, each beside the most similar one that it accepts.

use super::*;
use crate::cli::{arg, kraftlens};
use crate::support::builder::{config, feature};
use crate::support::copy_dir;
use kraftlens::internal::record::record;

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_node_is_given_or_declared_lost() {
    for (node, id) in [("broker-6", 6), ("controller-3", 3)] {
        let drill = Drill::healthy();
        let lost = RecoverOptions { lost_nodes: vec![id], ..none() };
        assert_eq!(drill.refusal(&lost), Reason::InvalidOption);
        drill.remove(node);
        assert_eq!(drill.refusal(&none()), Reason::MissingNodeOrDisk);
        assert_eq!(subjects(&drill.recover(&lost), NoteCode::LostNode), [format!("node {id}")]);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_disk_is_given() {
    let drill = Drill::new("several-disks");
    drill.remove("broker-6/data2");
    assert_eq!(drill.refusal(&none()), Reason::MissingNodeOrDisk);
    drill.edit("broker-6/server.properties", |text| text.replace(",broker-6/data2", ""));
    drill.recover(&none());
    // Then only its registration shows the second disk.
    drill.remove("broker-6/server.properties");
    assert_eq!(drill.refusal(&none()), Reason::MissingNodeOrDisk);
}

#[test]
fn node_is_given_once() {
    let drill = Drill::healthy();
    copy_dir(&drill.path("broker-4"), &drill.path("yesterday"));
    assert_eq!(drill.refusal(&none()), Reason::Inconsistent);
}

#[test]
fn static_quorum_needs_one_voter_list_and_a_majority() {
    let drill = Drill::new("majority-lost-static");
    let lost = RecoverOptions { lost_nodes: vec![2, 3], ..none() };
    ["controller-2", "controller-3"].into_iter().for_each(|node| drill.remove(node));
    assert_eq!(drill.refusal(&lost), Reason::WouldNotStart);
    let others = ",2@controller-2.example:9302,3@controller-3.example:9303";
    let shorten = |node: &str| {
        drill.edit(&format!("{node}/server.properties"), |text| text.replace(others, ""))
    };
    shorten("controller-1");
    assert_eq!(drill.refusal(&lost), Reason::Inconsistent);
    ["broker-4", "broker-5", "broker-6"].into_iter().for_each(shorten);
    assert_eq!(drill.recover(&lost).repaired_cluster.voters, [1]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn unknown_records_and_unproven_features_are_refused() {
    let unknown_field = config(2, "orders", "segment.ms", Some("60000")).raw_tag(9, [1]);
    for unproven in [
        unknown_field,
        config(2, "orders", "remote.storage.enable", Some("true")),
        feature("confluent.metadata.version", 1),
        feature("metadata.version", 35),
        record("ZkMigrationStateRecord", 0).set("ZkMigrationState", 1),
    ] {
        let drill = Drill::healthy();
        drill.append("", std::slice::from_ref(&unproven));
        assert_eq!(drill.refusal(&none()), Reason::Unsupported, "{unproven:?}");
    }
    let drill = Drill::healthy();
    drill.append("", &[config(2, "orders", "remote.storage.enable", Some("false"))]);
    drill.edit("broker-4/server.properties", |text| {
        text + "\nremote.log.storage.system.enable=true\nremote.log.storage.manager.class.name=a.B\n"
    });
    drill.recover(&none());
}

#[test]
fn masked_bundle_is_refused_but_not_a_compressed_tar() {
    let drill = Drill::new("corrupt-batch-single");
    let out = tempfile::tempdir().unwrap();
    let masked = out.path().join("masked.tar.gz");
    let plain = out.path().join("plain.tar.zst");
    assert_eq!(kraftlens(["bundle", arg(drill.root()), "--out", arg(&masked)]).status, 0);
    let mut archive = tar::Builder::new(
        zstd::Encoder::new(fs::File::create(&plain).unwrap(), 1).unwrap().auto_finish(),
    );
    archive.append_dir_all("cluster", drill.root()).unwrap();
    drop(archive);

    let evidence = collect(&[masked], &[], &LogOptions::default());
    let refusal = recover(&evidence, &Evidence::default(), &none()).unwrap_err();
    assert_eq!(refusal.reason, Reason::SecretsMasked);

    let plans =
        [plain.as_path(), drill.root()].map(|path| crate::cli::run_json(&["recover", arg(path)]));
    assert_eq!(plans[0]["planId"].as_str().unwrap(), plans[1]["planId"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn only_the_operator_decides_what_the_files_cannot_show() {
    assert_eq!(Drill::new("metadata-lost").refusal(&none()), Reason::NeedsOption);
    assert_eq!(Drill::new("metadata-lost-started-once").refusal(&none()), Reason::NeedsOption);
    assert_eq!(Drill::new("config-lockout").refusal(&none()), Reason::WouldNotStart);
    let drill = Drill::new("recreated-and-majority-lost");
    assert_eq!(
        drill.refusal(&RecoverOptions { keep_topic_ids: Vec::new(), ..old_orders(&drill) }),
        Reason::NeedsOption
    );
    assert_eq!(
        subjects(&drill.recover(&old_orders(&drill)), NoteCode::NameTaken),
        ["topic:orders"]
    );
}

#[test]
fn misspelled_options_are_refused() {
    let drill = Drill::healthy();
    for options in [
        RecoverOptions { topics_to_undelete: vec!["ordres".into()], ..none() },
        RecoverOptions { drop_configs: vec!["max.conections".into()], ..none() },
        RecoverOptions { keep_topic_ids: vec![kraftlens::Uuid([9; 16])], ..none() },
        RecoverOptions { source_copy: Some(drill.path("broker-7")), ..none() },
        with_release("4.4"),
    ] {
        assert_eq!(drill.refusal(&options), Reason::InvalidOption, "{options:?}");
    }
}

#[test]
fn lost_topic_id_is_not_guessed_if_two_topics_had_the_name() {
    let drill = Drill::new("recreated-and-majority-lost");
    drill.remove("broker-4/data/refunds-0/partition.metadata");
    assert_eq!(subjects(&drill.recover(&none()), NoteCode::TopicId).len(), 1);
    drill.remove("broker-4/data/orders-0/partition.metadata");
    assert_eq!(drill.refusal(&none()), Reason::Inconsistent);
}

#[test]
fn topic_name_that_kafka_rejects_is_refused() {
    for (name, is_legal) in [("..", false), ("...", true)] {
        let drill = Drill::new("metadata-lost");
        let from = drill.path("node-1/data/orders-1");
        let to = drill.path(&format!("node-1/data/{name}-0"));
        copy_dir(&from, &to);
        fs::write(to.join("partition.metadata"), "version: 0\ntopic_id: BwcHBwcHBwcHBwcHBwcHBw")
            .unwrap();
        let reason =
            drill.try_recover(&super::with_release("4.4")).err().map(|refusal| refusal.reason);
        assert_eq!(reason, (!is_legal).then_some(Reason::Inconsistent), "{name}");
    }
}

#[test]
fn directory_that_stops_a_broker_is_refused() {
    let drill = Drill::healthy();
    fs::create_dir(drill.path("controller-1/data/lost+found")).unwrap();
    drill.recover(&none());
    fs::create_dir(drill.path("broker-4/data/lost+found")).unwrap();
    assert_eq!(drill.refusal(&none()), Reason::WouldNotStart);
}

#[test]
fn linked_partition_directory_is_refused_as_a_link() {
    let drill = Drill::healthy();
    let elsewhere = tempfile::tempdir().unwrap();
    let partition = drill.path("broker-4/data/orders-1");
    let target = elsewhere.path().join("orders-1");
    fs::rename(&partition, &target).unwrap();
    std::os::unix::fs::symlink(&target, &partition).unwrap();
    assert_eq!(drill.refusal(&none()), Reason::Link);
}

#[test]
fn chosen_backup_without_the_topics_needs_only_the_release() {
    let drill = Drill::new("metadata-lost");
    let backup = project().join("sample-snapshots/broken/node-1/data");
    let backups = collect(std::slice::from_ref(&backup), &[], &LogOptions::default());
    let options = RecoverOptions { source_copy: Some(backup), ..none() };

    let hint = recover(&drill.evidence(), &backups, &options).err().unwrap().hint;
    assert!(hint.contains("--release") && !hint.contains("--backup"), "{hint}");
}

#[test]
fn command_in_the_refusal_for_a_lost_cluster_id_leads_to_a_repair() {
    let drill = Drill::new("corrupt-batch-single");
    let id = drill.recover(&none()).plan.cluster_id;
    drill.remove("node-1/data/meta.properties");

    let hint = drill.try_recover(&none()).unwrap_err().hint;
    let command = hint.rsplit('`').nth(1).unwrap().replace("=ID", &format!("={id}"));
    assert!(std::process::Command::new("sh").args(["-c", &command]).status().unwrap().success());

    let plan = drill.recover(&none()).plan;
    assert_eq!(plan.cluster_id, id);
    drill.apply(&plan);
}
