//! For every sample, our tree equals the one that Kafka's own classes build.

use crate::support;
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::query::tree::{Secrets, Tree};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;

#[test]
fn tree_matches_kafka_for_every_sample() {
    let goldens = support::trees();
    assert!(goldens.len() >= 25, "only {} trees", goldens.len());
    let mut failed = Vec::new();
    for golden in goldens {
        let log = Log::open(&golden.sample, &LogOptions::default()).unwrap();
        let state = State::read(Arc::new(log));
        let mut ours = BTreeSet::new();
        Tree::new(&state, Secrets::Revealed)
            .for_each_kafka_line(&mut |line| {
                ours.insert(line.to_string());
                Ok::<_, Infallible>(())
            })
            .unwrap();
        let expected: BTreeSet<String> = golden.text().lines().map(str::to_owned).collect();
        for line in expected.difference(&ours).take(3) {
            failed.push(format!("{}: missing {line}", golden.name()));
        }
        for line in ours.difference(&expected).take(3) {
            failed.push(format!("{}: unexpected {line}", golden.name()));
        }
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}
