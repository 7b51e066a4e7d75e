//! What a plan says about the life of the cluster after it.

use super::damaged_files::change_segment;
use super::*;
use kraftlens::internal::recover::SimplerRepair;

const SCRAM_BETWEEN_BROKERS: &str = "
inter.broker.listener.name=SASL_PLAINTEXT
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=\
org.apache.kafka.common.security.scram.ScramLoginModule required \
username=\"alice\" password=\"hunter2\";
";

fn configure_all(drill: &Drill, lines: &str) {
    for node in subdirs(drill.root()) {
        let path = node.join("server.properties");
        fs::write(&path, fs::read_to_string(&path).unwrap() + lines).unwrap();
    }
}

/// The tool of each command in the notes with this code.
fn tools(recovery: &Recovery, code: NoteCode) -> Vec<&str> {
    let items = recovery.notes.iter().filter(|note| note.code == code).flat_map(|note| &note.items);
    items.map(|item| &*item.command.as_ref().unwrap().argv[0]).collect()
}

#[test]
fn lost_inter_broker_user_gets_its_acl_and_then_its_credential() {
    let drill = Drill::new("metadata-lost");
    let recover = || drill.recover(&with_release("4.4"));
    assert_eq!(tools(&recover(), NoteCode::MissingLogin), [""; 0]);

    configure_all(&drill, SCRAM_BETWEEN_BROKERS);
    let recovery = recover();
    assert_eq!(tools(&recovery, NoteCode::MissingLogin), ["kafka-acls.sh", "kafka-configs.sh"]);
    assert_eq!(subjects(&recovery, NoteCode::MissingNodeAcls), ["cluster"]);
    assert!(!format!("{:?}", recovery.notes).contains("hunter2"));

    configure_all(&drill, "super.users=User:ANONYMOUS;User:alice\n");
    assert_eq!(tools(&recover(), NoteCode::MissingLogin), ["kafka-configs.sh"]);

    configure_all(&drill, "allow.everyone.if.no.acl.found=true\n");
    let recovery = recover();
    assert_eq!(subjects(&recovery, NoteCode::MissingNodeAcls), [""; 0]);
    assert_eq!(subjects(&recovery, NoteCode::OpenAccess), ["cluster"]);
}

#[test]
fn surviving_user_locks_nobody_out() {
    let drill = Drill::new("backup-only");
    configure_all(&drill, SCRAM_BETWEEN_BROKERS);
    let recovery = drill.recover(&none());
    assert_eq!(subjects(&recovery, NoteCode::MissingLogin), [""; 0]);
    assert_eq!(subjects(&recovery, NoteCode::MissingNodeAcls), [""; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn lost_transaction_state_names_the_command_for_hanging_transactions() {
    let drill = Drill::healthy();
    for broker in 4..=6 {
        assert_eq!(tools(&drill.recover(&none()), NoteCode::HangingTransactions), [""; 0]);
        for partition in 0..2 {
            let dir = drill.path(&format!("broker-{broker}/data/__transaction_state-{partition}"));
            fs::write(dir.join(writer::segment_name(Offset(0))), "").unwrap();
        }
    }
    let recovery = drill.recover(&none());
    assert_eq!(tools(&recovery, NoteCode::HangingTransactions), ["kafka-transactions.sh"; 3]);
}

#[test]
fn configuration_that_kafka_refuses_fails_the_proof() {
    let drill = Drill::new("controllers-lost");
    drill.recover(&none());
    drill.edit("controller-2/server.properties", |text| text + "controller.listener.names=NOPE\n");
    assert_eq!(drill.refusal(&none()), Reason::WouldNotStart);
}

#[test]
fn given_configuration_takes_the_place_of_one_that_fails_the_proof() {
    use crate::cli::{arg, kraftlens};

    let drill = Drill::new("controllers-lost");
    let temp = tempfile::tempdir().unwrap();
    let copy = temp.path().join("copy.properties");
    fs::copy(drill.path("broker-4/server.properties"), &copy).unwrap();
    drill.edit("broker-4/server.properties", |text| text + "num.io.threads=0\n");

    let refused = kraftlens(["recover", arg(drill.root())]);
    assert!(refused.status == 2 && refused.err.contains("--server-properties"), "{}", refused.err);
    let planned = kraftlens(["recover", arg(drill.root()), "--server-properties", arg(&copy)]);
    assert!(planned.status < 2, "{}", planned.err);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn plan_that_fixes_nothing_says_so() {
    let drill = Drill::healthy();
    for node in subdirs(drill.root()) {
        let path = node.join("server.properties");
        fs::write(&path, fs::read_to_string(&path).unwrap().replace(".west", "")).unwrap();
    }
    let advice = || drill.recover(&none()).simpler_repair();
    for broker in 4..=6 {
        assert_ne!(advice(), Some(SimplerRepair::NoEffect));
        change_segment(&drill, broker, Vec::clear);
    }
    assert_eq!(advice(), Some(SimplerRepair::NoEffect));
}
