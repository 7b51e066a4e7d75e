//! What other processes do in a log directory while `apply` runs.

use super::apply::{lock, saved_plan, take_steps};
use super::*;
use crate::cli::{arg, kraftlens};
use kraftlens::internal::recover::apply::Step;
use std::os::unix::fs::{PermissionsExt as _, symlink};

/// Every path that a step uses, with the directories above it.
fn paths_used(step: &Step, dir: &Path, backup: &Path) -> Vec<PathBuf> {
    let mut paths = vec![dir.join(".lock"), dir.join("meta.properties")];
    paths.extend(["old", "new", "partial"].map(|part| backup.join(part).join(METADATA)));
    if let Step::Rename(_, entry) = step {
        paths.extend([dir.join(&entry.from), dir.join(&entry.to)]);
    }

    let all = paths.iter().flat_map(|path| path.ancestors());
    let possible = all.filter(|path| path.starts_with(dir) && path.parent().unwrap().exists());
    itertools::Itertools::unique(possible).map(Path::to_owned).collect()
}

/// The owner, mode and size of all below `dir`. It opens no file, and follows no link.
fn listing(dir: &Path) -> BTreeMap<PathBuf, (u32, u32, u64)> {
    let mut all = BTreeMap::new();
    for entry in fs::read_dir(dir).unwrap().map(Result::unwrap) {
        let stat = entry.metadata().unwrap();
        all.insert(entry.path(), (stat.uid(), stat.mode(), stat.len()));
        if stat.is_dir() {
            all.extend(listing(&entry.path()));
        }
    }
    all
}

fn assert_link_is_refused(repair: &NodeRepair<'_>, step: &Step, link: &Path, node_dir: &Path) {
    // The link leads to what was in its place, so that following it would succeed.
    let victim = node_dir.join("victim");
    let replaces_entry = link.exists() && link != node_dir.join("data");
    let aside = if replaces_entry { victim.clone() } else { node_dir.join("aside") };
    let was_moved = fs::rename(link, &aside).is_ok();
    if !replaces_entry {
        fs::create_dir(&victim).unwrap();
        fs::set_permissions(&victim, fs::Permissions::from_mode(0o700)).unwrap();
    }
    symlink(&victim, link).unwrap();

    let before = listing(node_dir);
    let expected = if link.ends_with("data") { Reason::DiskMismatch } else { Reason::Link };
    assert_eq!(
        repair.execute(step).map_err(|refusal| refusal.reason),
        Err(expected),
        "{step:?} {link:?}"
    );
    assert!(listing(node_dir) == before, "{step:?} {link:?}");

    fs::remove_file(link).unwrap();
    if was_moved {
        fs::rename(aside, link).unwrap();
    }
    if !replaces_entry {
        fs::remove_dir(victim).unwrap();
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn link_is_refused_at_every_step_in_both_directions() {
    let drill = Drill::new("recreated-and-majority-lost");
    let dir = drill.path("broker-4/data");
    // This directory gets both a new file and a new name.
    let deleted = subdirs(&dir).into_iter().find(|dir| dir.to_str().unwrap().contains("orders-1."));
    fs::write(deleted.unwrap().join("leader-epoch-checkpoint"), "0\n0\n").unwrap();
    let plan = drill.recover(&old_orders(&drill)).plan;
    let original = contents(&dir);

    for undo in [false, true] {
        let repair = lock(&plan, 4, std::slice::from_ref(&dir)).unwrap();
        let (.., backup) = repair.disk_repairs().next().unwrap();
        for step in if undo { repair.undo_steps() } else { repair.remaining_steps() }.unwrap() {
            for link in paths_used(&step, &dir, &backup) {
                assert_link_is_refused(&repair, &step, &link, &drill.path("broker-4"));
            }
            repair.execute(&step).unwrap();
        }
        drop(repair);
        assert_eq!(contents(&dir) == original, undo);
    }
}

#[test]
fn file_swapped_during_the_question_is_noticed_and_not_copied() {
    let drill = Drill::healthy();
    let plan = drill.recover(&none()).plan;
    let repair = lock(&plan, 4, &[drill.path("broker-4/data")]).unwrap();
    repair.check_unchanged().unwrap();

    fs::write(drill.path("secret"), "hunter2").unwrap();
    drill.remove("broker-4/data/meta.properties");
    fs::hard_link(drill.path("secret"), drill.path("broker-4/data/meta.properties")).unwrap();
    assert_eq!(repair.check_unchanged().unwrap_err().reason, Reason::DiskMismatch);
    assert_eq!(repair.execute(&Step::Stage(0)).unwrap_err().reason, Reason::DiskMismatch);
}

#[test]
fn second_apply_and_a_pipe_as_lock_are_refused() {
    let drill = Drill::healthy();
    let plan = drill.recover(&none()).plan;
    let dirs = [drill.path("broker-4/data")];
    let first = lock(&plan, 4, &dirs).unwrap();
    assert_eq!(lock(&plan, 4, &dirs).unwrap_err().reason, Reason::ApplyRunning);
    drop(first);

    drill.remove("broker-4/data/.lock");
    let made = std::process::Command::new("mkfifo").arg(dirs[0].join(".lock")).status();
    assert!(made.unwrap().success());
    assert_eq!(lock(&plan, 4, &dirs).unwrap_err().reason, Reason::DiskMismatch);
}

#[test]
fn final_checks_keep_the_lock() {
    let drill = Drill::healthy();
    let file = saved_plan(&drill, &none());
    let plan = RecoveryPlan::parse(&fs::read(&file).unwrap()).unwrap();
    let node = (4, vec![drill.path("broker-4/data")]);
    take_steps(&plan, &node, false, usize::MAX);
    let repair = lock(&plan, 4, &node.1).unwrap();
    repair.remaining_steps().unwrap();
    repair.check_unchanged().unwrap();
    repair.check_startup().unwrap();

    // Through a hard link in another directory, a second process meets only Kafka's kind of lock.
    let other = drill.path("broker-5/data");
    drill.remove("broker-5/data/.lock");
    fs::hard_link(node.1[0].join(".lock"), other.join(".lock")).unwrap();
    let args = ["apply", arg(&file), "--node", "5", "--yes", arg(&other)];
    assert_eq!(kraftlens(args).status, 2);
    drop(repair);
    assert_eq!(kraftlens(args).status, 0);
}
