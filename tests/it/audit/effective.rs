//! What a node takes a config for.

use crate::made::{broker, cluster, config, state};
use crate::support::project;
use kraftlens::analysis::ConfigSource as S;
use kraftlens::analysis::{EffectiveConfigs, MinIsr};
use kraftlens::image::State;
use kraftlens::log::{Log, Options, ServerProperties};
use std::sync::Arc;

/// Where a config is set and what for, the strongest first.
fn told(settings: Vec<kraftlens::analysis::Setting>) -> Vec<(S, Option<String>)> {
    settings.into_iter().map(|s| (s.source, s.value)).collect()
}

fn set(source: S, value: &str) -> (S, Option<String>) {
    (source, Some(value.to_owned()))
}

/// The table of the case's right answer.
#[test]
fn a_broker_takes_the_strongest_of_all_places() {
    let case = project().join("tests/cases/BR-43-effective-broker-config");
    let log = Log::open(&case, &Options::default()).unwrap();
    let state = State::read(Arc::new(log));
    let configs = EffectiveConfigs::of(state.image(), None);
    let of = |broker| told(configs.of_broker(broker, "num.io.threads"));
    let default = || set(S::Default, "8");
    let cluster = || set(S::ClusterDefault, "4");
    assert_eq!(of(1), [cluster(), set(S::BrokerStatic, "2"), default()]);
    assert_eq!(of(2), [set(S::Broker, "6"), cluster(), set(S::BrokerStatic, "8"), default()]);
    assert_eq!(of(3), [cluster(), default()]);
}

#[test]
fn a_topic_takes_from_its_leader_what_it_does_not_set() {
    let mut records = cluster();
    records.extend([
        config(4, "2", "log.retention.ms", Some("300000")),
        config(4, "", "log.retention.ms", Some("-1")),
        // The broker ignores it, as in case KF-07.
        config(4, "4", "log.retention.ms", Some("")),
        broker(4, 3, 33, "d", &[("log.retention.hours", Some("2"))]),
    ]);
    let state = state(&records);
    let configs = EffectiveConfigs::of(state.image(), None);
    let of = |topic, broker| told(configs.of_topic(topic, broker, "retention.ms"));
    assert_eq!(of("t", 2)[0], set(S::Topic, "86400000"));
    let default = || set(S::Default, "604800000");
    assert_eq!(of("u", 2), [set(S::Broker, "300000"), set(S::ClusterDefault, "-1"), default()]);
    assert_eq!(of("u", 4), [set(S::ClusterDefault, "-1"), set(S::BrokerStatic, "7200000"), default()]);
}

#[test]
fn a_given_file_stands_in_for_what_a_broker_does_not_report() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("server.properties");
    std::fs::write(&path, "min.insync.replicas=3\n").unwrap();
    let file = ServerProperties::read(&path).unwrap();
    // Broker 1 reports 2, broker 2 nothing, and broker 4 a file without the key.
    let mut records = cluster();
    records.push(broker(4, 3, 33, "d", &[("super.users", None)]));
    let state = state(&records);
    let of = |id| MinIsr::with(EffectiveConfigs::of(state.image(), Some(&file))).resolve(None, id);
    assert_eq!(of(1), (2, S::BrokerStatic));
    assert_eq!(of(2), (3, S::File));
    assert_eq!(of(4), (1, S::Default));
}

/// A null counts as not set: the next key that may give the default is asked.
#[test]
fn a_null_of_a_file_leads_to_the_next_key() {
    let mut records = cluster();
    records.extend([
        broker(
            4,
            3,
            33,
            "d",
            &[("log.retention.ms", None), ("log.retention.minutes", None), ("log.retention.hours", Some("2"))],
        ),
        broker(5, 3, 33, "d", &[("log.retention.ms", None)]),
    ]);
    let state = state(&records);
    let configs = EffectiveConfigs::of(state.image(), None);
    let default = set(S::Default, "604800000");
    let of = |broker| told(configs.of_any_topic(broker, "retention.ms"));
    assert_eq!(of(4), [set(S::BrokerStatic, "7200000"), default.clone()]);
    assert_eq!(of(5), [default]);
    // What the broker itself has is null, and that is told.
    let own = told(configs.of_broker(5, "log.retention.ms"));
    assert_eq!(own[0], (S::BrokerStatic, None));
}
