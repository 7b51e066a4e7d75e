//! The effective value of a config on a node.

use crate::support::builder::{broker, cluster, config, state};
use crate::support::project;
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions, ServerProperties};
use kraftlens::internal::model::availability::MinIsrResolver;
use kraftlens::internal::model::effective_configs::{ConfigSource as S, EffectiveConfigs};
use std::sync::Arc;

/// The source and value of each setting, highest precedence first.
fn sources(
    settings: Vec<kraftlens::internal::model::effective_configs::Setting>,
) -> Vec<(S, Option<String>)> {
    settings.into_iter().map(|s| (s.source, s.value)).collect()
}

fn set(source: S, value: &str) -> (S, Option<String>) {
    (source, Some(value.to_owned()))
}

/// The expected values are those of the case.
#[test]
fn broker_config_follows_precedence() {
    let case = project().join("tests/data/cases/configs/static-default-and-override");
    let log = Log::open(&case, &LogOptions::default()).unwrap();
    let state = State::read(Arc::new(log));
    let configs = EffectiveConfigs::new(state.image(), None);
    let settings_for = |broker| sources(configs.broker_settings(broker, "num.io.threads"));
    let default = || set(S::Default, "8");
    let cluster = || set(S::ClusterDefault, "4");
    assert_eq!(settings_for(1), [cluster(), set(S::BrokerStatic, "2"), default()]);
    assert_eq!(
        settings_for(2),
        [set(S::Broker, "6"), cluster(), set(S::BrokerStatic, "8"), default()]
    );
    assert_eq!(settings_for(3), [cluster(), default()]);
}

#[test]
fn topic_config_falls_back_to_leader() {
    let mut records = cluster();
    records.extend([
        config(4, "2", "log.retention.ms", Some("300000")),
        config(4, "", "log.retention.ms", Some("-1")),
        // The broker ignores it.
        config(4, "4", "log.retention.ms", Some("")),
        broker(4, 3, 33, "d", &[("log.retention.hours", Some("2"))]),
    ]);
    let state = state(&records);
    let configs = EffectiveConfigs::new(state.image(), None);
    let settings_for =
        |topic, broker| sources(configs.topic_settings(topic, broker, "retention.ms"));
    assert_eq!(settings_for("t", 2)[0], set(S::Topic, "86400000"));
    let default = || set(S::Default, "604800000");
    assert_eq!(
        settings_for("u", 2),
        [set(S::Broker, "300000"), set(S::ClusterDefault, "-1"), default()]
    );
    assert_eq!(
        settings_for("u", 4),
        [set(S::ClusterDefault, "-1"), set(S::BrokerStatic, "7200000"), default()]
    );
}

#[test]
fn server_properties_replace_unreported_configs() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("server.properties");
    std::fs::write(&path, "min.insync.replicas=3\n").unwrap();
    let file = ServerProperties::read_from_disk(&path).unwrap();
    // Broker 1 reports the value 2, broker 2 reports no static configs, and broker 4 reports some
    // but not this key.
    let mut records = cluster();
    records.push(broker(4, 3, 33, "d", &[("super.users", None)]));
    let state = state(&records);
    let settings_for = |id| {
        MinIsrResolver::from_configs(EffectiveConfigs::new(state.image(), Some(&file)))
            .resolve(None, id)
    };
    assert_eq!(settings_for(1), (2, S::BrokerStatic));
    assert_eq!(settings_for(2), (3, S::File));
    assert_eq!(settings_for(4), (3, S::File));
}

/// A null value counts as not set, so the next synonym is tried.
#[test]
fn null_static_config_falls_back_to_synonym() {
    let mut records = cluster();
    records.extend([
        broker(
            4,
            3,
            33,
            "d",
            &[
                ("log.retention.ms", None),
                ("log.retention.minutes", None),
                ("log.retention.hours", Some("2")),
            ],
        ),
        broker(5, 3, 33, "d", &[("log.retention.ms", None)]),
    ]);
    let state = state(&records);
    let configs = EffectiveConfigs::new(state.image(), None);
    let default = set(S::Default, "604800000");
    let settings_for = |broker| sources(configs.inherited_topic_settings(broker, "retention.ms"));
    assert_eq!(settings_for(4), [set(S::BrokerStatic, "7200000"), default.clone()]);
    assert_eq!(settings_for(5), [default]);
    // The broker's own setting is still reported, as null.
    let own = sources(configs.broker_settings(5, "log.retention.ms"));
    assert_eq!(own[0], (S::BrokerStatic, None));
}
