//! Kafka repeats a value in its error, with any comment or line that Java has joined to it.

use crate::cli::{arg, kraftlens};
use crate::support::{builder, sweep};
use itertools::iproduct;
use std::fs;

const CONFIG: &str = "org.apache.kafka.common.config.ConfigException";
const KAFKA: &str = "org.apache.kafka.common.KafkaException";
const ARGUMENT: &str = "java.lang.IllegalArgumentException";

const ERRORS: [(&str, &str); 16] = [
    (KAFKA, "Class com.example.Reporter # api key canary cannot be found"),
    (KAFKA, "Failed to load SSL keystore /k.jks # opens with canary of type JKS"),
    (KAFKA, "Failed to load SSL keystore /k.jks of type JKSssl.key.password=canary"),
    (CONFIG, "Invalid value canary for configuration ssl.key.password: Expected a string"),
    (CONFIG, "Invalid value 8 canary for configuration num.io.threads: Not a number of type INT"),
    (CONFIG, "Invalid value canary for configuration s3.sk: Not a number of type INT"),
    (CONFIG, "Unknown process role 'controller # canary'"),
    (CONFIG, "Failed to parse host name from entry 1@h:9093ssl.key.password=canary"),
    (ARGUMENT, "Value not specified for key 'canary' in JAAS config"),
    (ARGUMENT, "Unable to parse PLAINTEXT://:9092ssl.key.password=canary to a broker endpoint"),
    (ARGUMENT, "No security protocol defined for listener CONTROLLERSSL.KEY.PASSWORD=CANARY"),
    ("java.lang.NumberFormatException", "For input string: \"canary\""),
    ("java.lang.ClassNotFoundException", "a.b.Cssl.key.password=canary"),
    ("java.nio.file.AccessDeniedException", "/data/kafkassl.key.password=canary"),
    ("com.example.VaultException", "login failed with canary"),
    ("com.example.VaultException", "x\nCaused by: java.io.IOException: https://u:canary@vault/x"),
];

/// As the cause of a failed startup, and as an entry of its own.
fn logs_with(error: &str) -> [String; 2] {
    let start = "[2026-01-01 00:10:00,120] ERROR [BrokerServer id=1]";
    let fatal = "Fatal error during broker startup. Prepare to shutdown";
    [
        format!("{start} {fatal} (kafka.server.BrokerServer)\n{error}\n"),
        format!("{start} {error}\n"),
    ]
}

#[test]
fn no_quote_has_a_secret_unless_it_is_revealed() {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("node");
    builder::write(&node, &[builder::topic("t", builder::T)]);
    let log = temp.path().join("kafka.txt");
    let commands = [&["explain"][..], &["audit", arg(&node), "-v", "--server-log"]];

    let logs = ERRORS.iter().flat_map(|(class, text)| logs_with(&format!("{class}: {text}")));
    for (text, command) in sweep::one_in(2, iproduct!(logs, commands)) {
        fs::write(&log, &text).unwrap();
        let shows_canary = |option: &str| {
            let ran = kraftlens([command, &[arg(&log), option]].concat());
            (ran.out + &ran.err).to_lowercase().contains("canary")
        };
        let shown = ["-otext", "-ojson", "--reveal"].map(shows_canary);
        assert_eq!(shown, [false, false, true], "{command:?}: {text}");
    }
}
