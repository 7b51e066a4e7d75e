//! Rules on static and dynamic configs.

use super::Example;
use crate::support::builder::*;
use kraftlens::internal::record::RecordBuilder;

type Configs<'a> = &'a [(&'a str, Option<&'a str>)];

/// Three brokers that report these configs. The third supports metadata.version up to `level`, the
/// others up to 33.
fn brokers(level: i16, configs: [Configs<'_>; 3]) -> Vec<RecordBuilder> {
    let levels = [33, 33, level];
    let all = (1..).zip(levels).zip(configs);
    all.map(|((id, level), configs)| broker(id, 3, level, "a", configs)).collect()
}

fn concat(mut records: Vec<RecordBuilder>, more: Vec<RecordBuilder>) -> Vec<RecordBuilder> {
    records.extend(more);
    records
}

const THREADS: &str = "num.io.threads";
const LINGER: &str = "group.coordinator.append.linger.ms";
const POLICY: &str = "client.configs.policy.class.name";
const SIZE: &str = "client.configs.max.bytes";

#[expect(clippy::too_many_lines, reason = "a table of examples")]
pub(super) fn examples() -> Vec<Example> {
    let eight: Configs<'_> = &[(THREADS, Some("8")), ("node.id", Some("1"))];
    let four: Configs<'_> = &[(THREADS, Some("4")), ("node.id", Some("3"))];
    // Kafka 4.2 changed this default.
    let old_default: Configs<'_> = &[(LINGER, Some("5")), ("node.id", Some("3"))];
    let new_default: Configs<'_> = &[(LINGER, Some("-1")), ("node.id", Some("1"))];
    let secret: Configs<'_> = &[("my.password", Some("hunter2"))];
    let other_secret: Configs<'_> = &[("my.password", Some("hunter3"))];
    let rack = |name| [("broker.rack", Some(name))];
    let push = |policy, size| [(POLICY, policy), (SIZE, Some(size))];
    vec![
        Example {
            rule: "static-config-drift",
            violating: brokers(33, [eight, four, eight]),
            expected: &["static config num.io.threads of broker 2: 4 2 8"],
            // node.id always differs, and the other key only between releases.
            near_miss: brokers(27, [new_default, new_default, old_default]),
        },
        Example {
            rule: "static-config-drift",
            violating: brokers(
                33,
                [
                    &[("a", None), ("b", Some("7"))],
                    &[("a", Some("")), ("b", Some("7"))],
                    &[("a", None), ("b", None)],
                ],
            ),
            expected: &["static config a of broker 2: empty 2", "static config b of broker 3: 2 7"],
            // A dynamic config overrides the value on the broker that differs.
            near_miss: concat(
                brokers(33, [eight, four, eight]),
                vec![config(4, "2", THREADS, Some("8"))],
            ),
        },
        Example {
            rule: "static-config-drift",
            violating: brokers(33, [&[("broker.rack", None)], &rack("a"), &rack("b")]),
            expected: &["static config broker.rack of broker 1: 2"],
            // Secrets are not compared, so the output does not reveal whether they are equal.
            near_miss: brokers(33, [secret, other_secret, &[("my.password", None)]]),
        },
        Example {
            rule: "static-config-drift",
            violating: brokers(33, [eight, eight, four]),
            expected: &["static config num.io.threads of broker 3: 4 2 8"],
            near_miss: concat(
                brokers(33, [eight, four, eight]),
                vec![config(4, "", THREADS, Some("8"))],
            ),
        },
        Example {
            rule: "static-config-by-release",
            violating: brokers(27, [new_default, new_default, old_default]),
            expected: &[
                "static config group.coordinator.append.linger.ms of broker 1: 5 4.1-IV1 27 -1 \
                 4.4-IV2 33",
            ],
            // No release has this default, so somebody has set it.
            near_miss: brokers(30, [eight, eight, four]),
        },
        Example {
            rule: "shadowed-static-config",
            violating: concat(
                brokers(33, [eight, four, eight]),
                vec![config(4, "2", THREADS, Some("16")), config(4, "", THREADS, Some("9"))],
            ),
            expected: &[
                "static config num.io.threads of broker 2: 4 dynamic 16 2023-11-14 22:13:48",
            ],
            // 8 is Kafka's default, and the static value of broker 2 equals its dynamic one.
            near_miss: concat(
                brokers(33, [eight, four, eight]),
                vec![config(4, "2", THREADS, Some("4")), config(4, "", THREADS, Some("9"))],
            ),
        },
        Example {
            rule: "shadowed-static-config",
            violating: concat(
                brokers(33, [secret, &[], &[]]),
                vec![config(4, "", "my.password", Some("hunter3"))],
            ),
            expected: &[
                "static config my.password of broker 1: [redacted] default [redacted] 2023-11-14 22:13:48",
            ],
            near_miss: brokers(33, [secret, &[], &[]]),
        },
        Example {
            rule: "reported-secret",
            violating: brokers(33, [eight, &[("ssl.key.password", Some("hunter2"))], eight]),
            expected: &["static config ssl.key.password of broker 2:"],
            // This is how a broker reports a sensitive config.
            near_miss: brokers(33, [eight, &[("ssl.key.password", None)], eight]),
        },
        Example {
            rule: "no-static-configs",
            violating: brokers(30, [eight, eight, &[]]),
            expected: &["broker 3: metadata.version 4.3-IV0 30"],
            // No broker reports static configs.
            near_miss: brokers(33, [&[], &[], &[]]),
        },
        Example {
            rule: "client-push-policy",
            violating: brokers(
                33,
                [
                    &push(Some("org.example.Policy"), "9"),
                    &push(None, "9"),
                    &push(Some("org.example.Policy"), "9"),
                ],
            ),
            expected: &["broker 2: org.example.Policy 2"],
            near_miss: brokers(33, [&push(None, "9"), &push(Some(""), "9"), &push(None, "9")]),
        },
        Example {
            rule: "client-push-size",
            violating: brokers(
                33,
                [&push(Some("P"), "9"), &push(Some("P"), "9"), &push(Some("P"), "8")],
            ),
            expected: &["broker 3: 8 9 2"],
            // A broker without a policy accepts no configs, so its size limit does not matter.
            near_miss: brokers(
                33,
                [&push(Some("P"), "9"), &push(Some("P"), "9"), &push(None, "8")],
            ),
        },
        Example {
            rule: "orphan-broker-config",
            violating: vec![
                config(4, "9", THREADS, Some("16")),
                config(4, "nine", THREADS, Some("16")),
            ],
            expected: &[
                "config num.io.threads of broker 9: 9",
                "config num.io.threads of broker nine:",
            ],
            // A controller has configs, too.
            near_miss: vec![
                config(4, "3000", THREADS, Some("16")),
                config(4, "", THREADS, Some("16")),
            ],
        },
        Example {
            rule: "orphan-topic-config",
            violating: vec![config(2, "gone", "retention.ms", Some("1"))],
            expected: &["config retention.ms of topic gone:"],
            near_miss: vec![
                config(2, "gone", "retention.ms", Some("1")),
                config(2, "gone", "retention.ms", None),
                config(32, "a-group", "consumer.session.timeout.ms", Some("1")),
            ],
        },
        Example {
            rule: "refused-topic-config",
            violating: vec![
                config(2, "t", "segment.bytes", Some("16384")),
                config(2, "t", "retention.ms", Some("forever")),
            ],
            expected: &[
                "config retention.ms of topic t: forever 64-bit",
                "config segment.bytes of topic t: 16384 4.1 1048576 14",
            ],
            // The configs of a deleted topic are never read.
            near_miss: vec![
                config(2, "t", "segment.bytes", Some("1048576")),
                config(2, "gone", "segment.bytes", Some("16384")),
            ],
        },
        Example {
            rule: "ignored-broker-config",
            violating: vec![
                config(4, "", "num.io.threads", Some("abc")),
                config(4, "", "listeners", Some("PLAINTEXT://:9092")),
                config(4, "1", "node.id", Some("7")),
            ],
            expected: &[
                "config listeners of every broker: PLAINTEXT://:9092",
                "config num.io.threads of every broker: abc 32-bit",
                "config node.id of broker 1: 7 file",
            ],
            near_miss: vec![
                config(4, "", "num.io.threads", Some("12")),
                config(4, "1", "listeners", Some("PLAINTEXT://:9092")),
                config(4, "1", "some.plugin.key", Some("7")),
            ],
        },
        Example {
            rule: "dropped-config",
            violating: vec![
                config(2, "t", "message.format.version", Some("2.8")),
                config(2, "t", "retention.msec", Some("1")),
                config(8, "1", "kafka.server", Some("DEBUG")),
            ],
            expected: &[
                "config message.format.version of topic t: removed 3.9.2",
                "config retention.msec of topic t:",
                "config kafka.server of broker logger 1:",
            ],
            // For brokers, Kafka keeps every key.
            near_miss: vec![config(4, "1", "retention.msec", Some("1"))],
        },
        Example {
            rule: "elr-min-isr",
            violating: vec![
                feature("eligible.leader.replicas.version", 1),
                config(4, "", "min.insync.replicas", Some("2")),
                config(4, "1", "min.insync.replicas", Some("1")),
            ],
            expected: &["config min.insync.replicas of broker 1: 1 cluster-wide default 2"],
            near_miss: vec![config(4, "1", "min.insync.replicas", Some("1"))],
        },
        Example {
            rule: "elr-min-isr",
            violating: vec![feature("eligible.leader.replicas.version", 1)],
            expected: &["config min.insync.replicas of every broker: every"],
            near_miss: vec![
                feature("eligible.leader.replicas.version", 1),
                config(4, "", "min.insync.replicas", Some("2")),
            ],
        },
        Example {
            rule: "elr-without-feature",
            violating: vec![
                partition_change(0).set("Isr", vec![1]).set("EligibleLeaderReplicas", vec![2]),
            ],
            expected: &["t-0: [2] []"],
            near_miss: vec![
                feature("eligible.leader.replicas.version", 1),
                partition_change(0).set("Isr", vec![1]).set("EligibleLeaderReplicas", vec![2]),
            ],
        },
        Example {
            rule: "unsupported-feature",
            violating: vec![
                broker(3, 3, 21, "c", &[]),
                controller(3000, 3, false),
                feature("metadata.version", 34),
            ],
            expected: &[
                "broker 1: metadata.version 4.5-IV0 34 7 33",
                "broker 2: metadata.version 4.5-IV0 34 7 33",
                "broker 3: metadata.version 4.5-IV0 34 7 21 group.version 1",
                "controller 3000: metadata.version 4.5-IV0 34 7 33",
            ],
            near_miss: vec![feature("metadata.version", 33)],
        },
    ]
}
