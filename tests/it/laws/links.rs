//! Symbolic links in the place of segments and partitions, in a directory and in its tar.

use super::disaster::Disaster;
use super::operator::{Answer, Site};
use crate::support::sweep;
use std::fs;
use std::os::unix::fs::symlink;

const PARTITION: &str = "node-3/data/orders-1";

fn audit_directory_and_tar(site: &Site) -> [Answer; 2] {
    let mut tar = tar::Builder::new(Vec::new());
    tar.follow_symlinks(false);
    tar.append_dir_all("cluster", &site.root).unwrap();
    fs::write(site.root.with_extension("tar"), tar.into_inner().unwrap()).unwrap();
    [site.audit().unwrap(), site.check("audit", &["../cluster.tar"]).unwrap()]
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn segment_behind_a_broken_link_is_missing() {
    for offsets in sweep::one_in(3, [0..70, 70..80, 90..100]) {
        let disaster = Disaster::undamaged("static-combined", "stopped");
        let temp = tempfile::tempdir().unwrap();
        let site = Site::new(temp.path().join("cluster"), &disaster.damaged, &disaster);
        let name = format!("{:020}.log", offsets.start);
        let segment = site.root.join(PARTITION).join(&name);
        let target = temp.path().join("moved");
        fs::rename(&segment, &target).unwrap();
        symlink(&target, &segment).unwrap();
        assert!(!site.audit().unwrap().has_error());

        fs::remove_file(target).unwrap();
        for answer in audit_directory_and_tar(&site) {
            assert_eq!(answer.announced("/start/loss", "orders-1"), offsets.clone().collect());
            assert!(answer.has_error() && !answer.has_step("recover"));
        }
        assert!(site.recover(&disaster.damaged).is_err_and(|message| message.contains(&name)));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn link_to_a_partition_stops_the_node_only_if_it_is_broken() {
    let disaster = Disaster::undamaged("static-combined", "stopped");
    let temp = tempfile::tempdir().unwrap();
    let site = Site::new(temp.path().join("cluster"), &disaster.damaged, &disaster);
    let target = site.root.join("moved");
    fs::rename(site.root.join(PARTITION), &target).unwrap();
    symlink("../../moved", site.root.join(PARTITION)).unwrap();
    for answer in audit_directory_and_tar(&site) {
        assert!(answer.comes_up("node-3"), "{}", answer.headline());
        assert!(answer.announced("/start/loss", "orders-1").is_empty());
    }

    fs::remove_dir_all(target).unwrap();
    for answer in audit_directory_and_tar(&site) {
        assert!(!answer.comes_up("node-3"), "{}", answer.headline());
    }
}
