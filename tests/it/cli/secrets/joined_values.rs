//! Secrets that a backslash, a colon or a variable has attached to a harmless value.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder;
use std::fs;
use std::path::Path;

const BROKER: &str = "process.roles=broker\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
    controller.quorum.voters=3000@c0:9093\nlisteners=PLAINTEXT://b1:9092\nlog.dirs=/node/data\n";

/// Each has `SECRET` in the place of one.
pub(super) const LEAKING_LINES: [&str; 27] = [
    "ssl.truststore.location=/trust.jks\\\ndelegation.token.secret.key:SECRET",
    "ssl.truststore.location=/trust.jks\\\n  SECRET",
    "ssl.keystore.location=/key.jks:SECRET",
    "ssl.keystore.location=${env:DIR}:SECRET",
    "ssl.keystore.type=${env:TYPE:-SECRET}",
    "sasl.oauthbearer.token.endpoint.url=https://sso/token:SECRET",
    "principal.builder.class=com.example.Builder\\\nSECRET",
    "authorizer.class.name=com.example.Authorizer:SECRET",
    "super.users=User:ops\\\nSECRET",
    "super.users=User:ops;\\\ndelegation.token.secret.key:SECRET",
    "broker.rack=a\\\nSECRET",
    "early.start.listeners=PLAINTEXT,\\\nSECRET",
    "early.start.listeners=PLAINTEXT,SECRET",
    "controller.listener.names=CONTROLLER,\\\nSECRET",
    "controller.listener.names=CONTROLLER\\\nSECRET",
    "inter.broker.listener.name=SECRET",
    "listeners=PLAINTEXT://b1:9092,\\\nSECRET",
    "listeners=PLAINTEXT://b1:9092:SECRET",
    "listeners=PLAINTEXT://${HOST:-SECRET}:9092",
    "listener.security.protocol.map=CONTROLLER:SSL,SECRET",
    "controller.quorum.voters=3000@c0:9093\\\nSECRET",
    "controller.quorum.bootstrap.servers=admin:SECRET@c0",
    "log.dirs=/node/data,\\\nSECRET",
    "log.dirs=/node/data,/node/more\\\nSECRET",
    "log.dirs=/node/data,/node/more:SECRET",
    "metadata.log.dir=/node/data\\\nSECRET",
    "cordoned.log.dirs=/node/data\\\nSECRET",
];

/// Writes broker 1, whose `server.properties` ends with these lines.
pub(super) fn write_broker(node: &Path, lines: &str) {
    fs::create_dir_all(node.join("data/__cluster_metadata-0")).unwrap();
    fs::write(node.join("data/meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n").unwrap();
    fs::write(node.join("server.properties"), format!("{BROKER}{lines}\n")).unwrap();
}

fn listed_value(lines: &str) -> String {
    let temp = tempfile::tempdir().unwrap();
    write_broker(temp.path(), lines);
    builder::write(&temp.path().join("data/__cluster_metadata-0"), &builder::cluster()[..2]);
    let (key, _) = lines.split_once('=').unwrap();
    let listed = run_json(&["list", arg(temp.path()), "static-configs"]);
    let row = items(&listed["rows"]).iter().find(|row| row["name"] == key).unwrap();
    row["value"].as_str().unwrap().to_owned()
}

#[test]
fn value_with_an_attached_secret_is_hidden() {
    for lines in LEAKING_LINES {
        assert_eq!(listed_value(&lines.replace("SECRET", "Tr0ub4dor")), "[redacted]", "{lines}");
    }
}

#[test]
fn secret_with_a_dollar_or_a_bracket_is_not_taken_for_a_placeholder() {
    for lines in [
        "early.start.listeners=PLAINTEXT,Pa$$w0rd",
        "early.start.listeners=PLAINTEXT,Pa[w0rd",
        "early.start.listeners=PLAINTEXT,\\\nPA$$W0RD",
        "listeners=PLAINTEXT://b1:9092,Pa$$w0rd",
        "log.dirs=/node/data,\\\n$ecret",
    ] {
        assert_eq!(listed_value(lines), "[redacted]", "{lines}");
    }
}

#[test]
fn listener_name_on_a_continued_line_is_checked_as_kafka_reads_it() {
    for (lines, is_refused) in [
        ("inter.broker.listener.name=PLAIN\\\nTEXT", false),
        ("controller.listener.names=CONTROL\\\nLER", false),
        // No other setting has this name, so it is hidden.
        ("controller.listener.names=\\\nKRAFT", false),
        ("inter.broker.listener.name=PLAINTEXT\\\nKRAFT", true),
    ] {
        let temp = tempfile::tempdir().unwrap();
        write_broker(temp.path(), lines);
        let out = kraftlens(["audit", arg(&temp.path().join("server.properties"))]).out;
        assert_eq!(out.contains("Kafka would refuse to start"), is_refused, "{lines}: {out}");
        assert!(!out.contains("KRAFT"), "{out}");
    }
}

#[test]
fn value_that_is_continued_on_purpose_is_shown() {
    for (lines, value) in [
        ("advertised.listeners=\\\n  PLAINTEXT://b1:9092", "PLAINTEXT://b1:9092"),
        ("super.users=User:ops;\\\n  User:kafka@SHOP.COM", "User:ops;User:kafka@SHOP.COM"),
        ("log.dirs=/node/data,\\\n  /pci-00:1f/data", "/node/data,/pci-00:1f/data"),
        ("controller.quorum.voters=1@\\\n  c1.\\\n  shop:9093", "1@c1.shop:9093"),
        ("listeners=PLAINTEXT://\\\n  b1:9092", "PLAINTEXT://b1:9092"),
        ("listeners=A://$HOST:$PORT,B://$host:$port", "A://$HOST:$PORT,B://$host:$port"),
        ("log.dirs=/node/data,\\\n  $DATA_DIR", "/node/data,$DATA_DIR"),
        ("log.dirs=C:/kafka/data", "C:/kafka/data"),
        ("listeners=a://[::1]:1\\\n  ,b://:2\nearly.start.listeners=b", "a://[::1]:1,b://:2"),
        ("early.start.listeners=CONTROLLER,\\\n  own\nlisteners=OWN://:1", "CONTROLLER,own"),
        ("inter.broker.listener.name=INTERNL", "INTERNL"),
        ("ssl.keystore.location=${file:/conf:dir}/key.jks", "${file:/conf:dir}/key.jks"),
        ("num.network.threads=${env:THREADS:-8}", "${env:THREADS:-8}"),
        ("sasl.oauthbearer.jwks.endpoint.url=https://sso:8443/k", "https://sso:8443/k"),
    ] {
        assert_eq!(listed_value(lines), value);
    }
}

#[test]
fn dynamic_config_with_a_login_or_a_default_is_hidden() {
    for (key, value, is_shown) in [
        ("metric.reporters", "admin:Tr0ub4dor@host", false),
        ("metric.reporters", "a,admin:Tr0 ub4dor@host/path", false),
        ("ssl.keystore.type", "${env:TYPE:-Tr0ub4dor}", false),
        ("ssl.keystore.type", "${TYPE-Tr0ub4dor}", false),
        ("ssl.keystore.type", "${env:TYPE}", true),
        ("ssl.keystore.type", "${AWS-SM:type}", true),
        ("ssl.principal.mapping.rules", "RULE:^CN=(.*)@shop$/$1/,DEFAULT", true),
    ] {
        let temp = tempfile::tempdir().unwrap();
        builder::write(temp.path(), &[builder::config(4, "", key, Some(value))]);
        let listed = run_json(&["list", arg(temp.path()), "configs"]);
        assert_eq!(listed["rows"][0]["value"], if is_shown { value } else { "[redacted]" });
    }
}

#[test]
fn bundle_keeps_the_mistake_of_a_hidden_entry() {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("node");
    write_broker(&node, "controller.quorum.voters=3000@c0,3001@c1");
    builder::write(&node.join("data/__cluster_metadata-0"), &builder::cluster());
    let bundle = temp.path().join("b.tgz");
    kraftlens(["bundle", arg(&node), "--out", arg(&bundle)]);

    for path in [&node, &bundle] {
        let out = kraftlens(["audit", arg(path), "-ojson"]).out;
        assert!(out.contains("entry 1 of controller.quorum.voters is not"), "{out}");
    }
}
