//! Bundles with equal logs share their bytes in memory, and that changes no plan.

use super::*;

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn bundles_give_the_plan_of_their_directories_from_their_own_files() {
    let drill = Drill::new("old-backup");
    let change = crate::support::builder::config(2, "orders", "segment.ms", Some("600000"));
    drill.append("broker-6", &[change]);

    let bundles = drill.bundles();
    let evidence = collect(&[bundles.path().into()], &[], &LogOptions::default());
    let recovery = recover(&evidence, &Evidence::default(), &none()).unwrap();
    let expected = drill.recover(&none());
    assert_eq!(recovery.plan.id(), expected.plan.id());
    assert_eq!(recovery.simpler_repair(), expected.simpler_repair());
    for node in &evidence.clusters[0].nodes {
        assert!(node.log.files().iter().all(|file| file.path.starts_with(node.path())));
    }
}
