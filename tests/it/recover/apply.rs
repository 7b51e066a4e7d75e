//! `apply` changes exactly what the plan says, whatever interrupts it.

use super::*;
use crate::assessed::{assess_path, finding};
use crate::cli::{arg, kraftlens};
use crate::support::sweep;
use kraftlens::internal::recover::apply::Step;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

pub(super) fn lock<'a>(
    plan: &'a RecoveryPlan,
    id: i32,
    dirs: &[PathBuf],
) -> Result<NodeRepair<'a>, Refusal> {
    NodeRepair::lock_and_check(plan, id, dirs, None)
}

/// Executes the first `limit` steps, and stops as if killed. Returns how many steps were pending
/// before.
pub(super) fn take_steps(
    plan: &RecoveryPlan,
    (id, dirs): &(i32, Vec<PathBuf>),
    undo: bool,
    limit: usize,
) -> usize {
    let repair = lock(plan, *id, dirs).unwrap();
    let mut steps = if undo { repair.undo_steps() } else { repair.remaining_steps() }.unwrap();
    steps.retain(|step| *step != Step::Sync);
    steps.iter().take(limit).for_each(|step| repair.execute(step).unwrap());
    steps.len()
}

/// An unmasked bundle of all nodes.
fn bundle(drill: &Drill, dir: &Path) -> PathBuf {
    let out = dir.join("all.tar.gz");
    assert_eq!(
        kraftlens(["bundle", arg(drill.root()), "--reveal", "--force", "--out", arg(&out)]).status,
        0
    );
    out
}

pub(super) fn saved_plan(drill: &Drill, options: &RecoverOptions) -> PathBuf {
    fs::write(drill.path("plan"), drill.recover(options).plan.to_bytes()).unwrap();
    drill.path("plan")
}

#[test]
fn plan_on_stdin_is_applied_only_if_complete_and_confirmed() {
    let drill = Drill::new("corrupt-batch-single");
    let plan = drill.recover(&none()).plan;
    let bytes = plan.to_bytes();
    let dir = drill.path("node-1/data");
    let original = contents(&dir);
    let apply = |input: &[u8], flags: &[&str]| {
        fs::write(drill.path("input"), input).unwrap();
        let mut command = crate::cli::command();
        command.args(["apply", "-", "--node", "1", arg(&dir)]).args(flags);
        command.stdin(fs::File::open(drill.path("input")).unwrap());
        command.output().unwrap().status.code()
    };

    assert_eq!(apply(&[], &["--yes"]), Some(2));
    assert_eq!(apply(&bytes[..bytes.len() - 1], &["--yes"]), Some(2));
    assert_eq!(apply(&bytes, &[]), Some(2));
    assert!(contents(&dir) == original);

    assert_eq!(apply(&bytes, &["--yes"]), Some(0));
    assert_eq!(take_steps(&plan, &(1, vec![dir.clone()]), false, 0), 0);

    assert_eq!(apply(&bytes, &["--yes", "--undo"]), Some(0));
    assert!(contents(&dir) == original);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_interruption_can_be_finished_or_undone() {
    let recreated = Drill::new("recreated-and-majority-lost");
    let disks = Drill::new("several-disks");
    // This directory gets both a new file and a new name.
    let deleted = subdirs(&recreated.path("broker-4/data"))
        .into_iter()
        .find(|dir| arg(dir).contains("orders-1."));
    fs::write(deleted.unwrap().join("leader-epoch-checkpoint"), "0\n0\n").unwrap();
    for (drill, options, ids) in
        [(&recreated, old_orders(&recreated), [2, 4]), (&disks, none(), [4, 5])]
    {
        let plan = drill.recover(&options).plan;
        for node in drill.nodes().iter().filter(|(id, _)| ids.contains(id)) {
            let root = node.1[0].parent().unwrap();
            let original = contents(root);
            let count = take_steps(&plan, node, false, usize::MAX);
            let applied = contents(root);
            assert_eq!(take_steps(&plan, node, false, usize::MAX), 0);
            let is_kept = |bytes: &Vec<u8>| applied.values().any(|own| own.3 == *bytes);
            assert!(original.values().all(|own| is_kept(&own.3)), "nothing is deleted");
            let state = |undo| if undo { &original } else { &applied };
            let interruptions = itertools::iproduct!(0..count, [false, true], [false, true]);
            for (limit, first, second) in sweep::one_in(12, interruptions) {
                take_steps(&plan, node, !first, usize::MAX);
                take_steps(&plan, node, first, limit);
                take_steps(&plan, node, second, usize::MAX);
                assert!(
                    contents(root) == *state(second),
                    "node {}, undo: {first}, {limit} steps, undo: {second}",
                    node.0
                );
            }
        }
    }
}

#[test]
fn half_repaired_node_can_neither_start_nor_be_planned_again() {
    let drill = Drill::healthy();
    let plan = drill.recover(&none()).plan;
    let node = &drill.nodes()[0];
    for limit in 2..take_steps(&plan, node, false, 0) {
        take_steps(&plan, node, true, usize::MAX);
        take_steps(&plan, node, false, limit);
        assert!(!node.1[0].join("meta.properties").exists());
    }
    assert_eq!(drill.refusal(&none()), Reason::Inconsistent);
    let temp = tempfile::tempdir().unwrap();
    let bundled = crate::assessed::evidence(&[bundle(&drill, temp.path())], &[]);
    assert_eq!(
        recover(&bundled, &Evidence::default(), &none()).unwrap_err().reason,
        Reason::Inconsistent
    );
    take_steps(&plan, node, false, usize::MAX);
    drill.recover(&none());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn changed_directories_are_refused() {
    let changes: [fn(&Drill); 6] = [
        |drill| {
            let files = walk(&drill.path("broker-4/data").join(METADATA));
            let segment = files.iter().find(|path| arg(path).ends_with(".log")).unwrap();
            let mut bytes = fs::read(segment).unwrap();
            bytes[30] ^= 1;
            fs::write(segment, bytes).unwrap();
        },
        |drill| drill.append_message("broker-4/data/refunds-0", 10, 0),
        |drill| drill.append("broker-4", &[kraftlens::internal::record::record("NoOpRecord", 0)]),
        |drill| drill.remove("broker-4/data/orders-1"),
        |drill| {
            drill.edit("broker-4/data/meta.properties", |text| {
                text.replace("node.id=4", "node.id=7")
            })
        },
        |drill| fs::create_dir(drill.path("broker-4/data/new-0")).unwrap(),
    ];
    for change in changes {
        let drill = Drill::healthy();
        let plan = drill.recover(&none()).plan;
        change(&drill);
        assert_eq!(
            lock(&plan, 4, &[drill.path("broker-4/data")]).unwrap_err().reason,
            Reason::DiskMismatch
        );
    }
}

#[test]
fn wrong_directories_are_refused() {
    let drill = Drill::new("several-disks");
    let plan = drill.recover(&none()).plan;
    for (id, dirs, reason) in [
        (6, &["broker-6/data"][..], Reason::MissingNodeOrDisk),
        (6, &["broker-6/data", "broker-6/../broker-6/data"], Reason::MissingNodeOrDisk),
        (9, &["broker-6/data"], Reason::MissingNodeOrDisk),
        (5, &["broker-6/data", "broker-6/data2"], Reason::DiskMismatch),
        (1, &["controller-1"], Reason::DiskMismatch),
        (1, &["controller-2/data"], Reason::DiskMismatch),
    ] {
        let dirs: Vec<_> = dirs.iter().map(|dir| drill.path(dir)).collect();
        assert_eq!(lock(&plan, id, &dirs).unwrap_err().reason, reason, "{dirs:?}");
    }
    lock(&plan, 6, &[drill.path("broker-6/data2"), drill.path("broker-6/data")]).unwrap();
}

#[test]
fn empty_disk_must_have_its_name_in_the_plan() {
    let drill = Drill::new("several-disks");
    let plan = drill.recover(&none()).plan;
    let mount = drill.path("controller-3/mount");
    fs::rename(drill.path("controller-3/data"), &mount).unwrap();
    assert_eq!(
        lock(&plan, 3, std::slice::from_ref(&mount)).unwrap_err().reason,
        Reason::DiskMismatch
    );
    std::os::unix::fs::symlink(&mount, drill.path("controller-3/data")).unwrap();
    lock(&plan, 3, &[drill.path("controller-3/data")]).unwrap();
}

#[test]
fn unpacked_bundle_and_damaged_snapshot_are_refused() {
    let drill = Drill::healthy();
    let temp = tempfile::tempdir().unwrap();
    let plan = drill.recover(&none()).plan;
    let packed = flate2::read::GzDecoder::new(fs::File::open(bundle(&drill, temp.path())).unwrap());
    tar::Archive::new(packed).unpack(temp.path()).unwrap();
    for (id, dirs) in drill.nodes() {
        let unpacked = temp.path().join("all").join(dirs[0].strip_prefix(drill.root()).unwrap());
        assert!(unpacked.join("meta.properties").exists());
        assert_eq!(lock(&plan, id, &[unpacked]).unwrap_err().reason, Reason::DiskMismatch);
    }
    let (id, dirs) = &drill.nodes()[0];
    // A truncated bundle has no manifest, and a controller's bundle has no partitions.
    fs::remove_file(temp.path().join("all/kraftlens-manifest.json")).unwrap();
    for (id, dirs) in drill.nodes() {
        let unpacked = temp.path().join("all").join(dirs[0].strip_prefix(drill.root()).unwrap());
        assert_eq!(lock(&plan, id, &[unpacked]).unwrap_err().reason, Reason::DiskMismatch);
    }
    for snapshot in [b"junk", &plan.snapshot[..plan.snapshot.len() / 2]] {
        let damaged = RecoveryPlan { snapshot: snapshot.to_vec(), ..plan.clone() };
        assert_eq!(lock(&damaged, *id, dirs).unwrap_err().reason, Reason::BadPlan);
    }
}

#[test]
fn undo_is_refused_once_kafka_has_started() {
    let drill = Drill::healthy();
    let plan = drill.recover(&none()).plan;
    drill.apply(&plan);
    let dir = drill.path("controller-1/data");
    fs::write(dir.join(METADATA).join(writer::segment_name(Offset(plan.end_offset))), "").unwrap();
    assert_eq!(lock(&plan, 1, &[dir]).unwrap_err().reason, Reason::StartedSinceApply);
}

#[test]
fn locked_directory_and_missing_consent_change_nothing() {
    let drill = Drill::healthy();
    let plan = saved_plan(&drill, &none());
    let dir = drill.path("broker-4/data");
    let before = contents(&dir);
    let args = ["apply", arg(&plan), "--node", "4", arg(&dir), "--yes"];
    let lock = fs::OpenOptions::new().write(true).open(dir.join(".lock")).unwrap();
    rustix::fs::fcntl_lock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive).unwrap();
    assert_eq!(kraftlens(args).status, 2);
    drop(lock);
    assert_eq!(kraftlens(&args[..5]).status, 2);
    assert!(contents(&dir) == before);
    assert_eq!(kraftlens(args).status, 0);
    assert!(contents(&dir) != before);
}

#[test]
fn failed_write_loses_nothing() {
    let drill = Drill::healthy();
    let plan = saved_plan(&drill, &none());
    let dir = drill.path("broker-4/data");
    let before = contents(&dir);
    let args = ["apply", arg(&plan), "--node", "4", arg(&dir), "--yes"];
    // The snapshot is larger than this limit.
    let script =
        ["-c", "trap '' XFSZ; ulimit -f 2; exec \"$@\"", "sh", env!("CARGO_BIN_EXE_kraftlens")];
    assert_eq!(Command::new("sh").args(script).args(args).output().unwrap().status.code(), Some(2));
    let after = contents(&dir);
    assert!(after != before && before.iter().all(|(path, file)| after.get(path) == Some(file)));
    assert_eq!(kraftlens(args).status, 0);
    assert_eq!(kraftlens([&args[..], &["--undo"]].concat()).status, 0);
    assert!(contents(&dir) == before);
}

#[test]
fn new_files_get_the_modes_of_the_old() {
    let drill = Drill::healthy();
    let plan = drill.recover(&none()).plan;
    let dir = drill.path("broker-4/data");
    for (name, mode) in [(METADATA, 0o2770), ("meta.properties", 0o640)] {
        fs::set_permissions(dir.join(name), fs::Permissions::from_mode(mode)).unwrap();
    }
    let before = contents(&dir);
    drill.apply(&plan);
    let after = contents(&dir);
    assert!(
        [METADATA, "meta.properties"]
            .map(Path::new)
            .iter()
            .all(|name| before[*name] == after[*name])
    );
    let old = &before[Path::new(METADATA)];
    let snapshot = &after[&Path::new(METADATA).join(plan.snapshot_name())];
    assert_eq!((snapshot.0, snapshot.1, snapshot.2 & 0o7777), (old.0, old.1, 0o660));
}

#[test]
fn plan_file_is_private_and_checked() {
    let drill = Drill::new("truncated-snapshot");
    let out = tempfile::tempdir().unwrap();
    let file = out.path().join("plan");
    let args = ["recover", arg(drill.root()), "--out", arg(&file)];
    assert_eq!([kraftlens(args).status, kraftlens(args).status], [0, 2]);
    assert_eq!(kraftlens([&args[..3], &[arg(&drill.path("node-1/data/plan"))]].concat()).status, 2);
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o600);
    let bytes = fs::read(file).unwrap();
    let plan = RecoveryPlan::parse(&bytes).unwrap();
    assert!(
        (0..bytes.len()).step_by(97).all(|length| RecoveryPlan::parse(&bytes[..length]).is_err())
    );
    for name in [
        "../t-0",
        "/etc/t-0.a-stray",
        "t-0/../../u-0",
        "../leader-epoch-checkpoint",
        "..",
        "",
        "server.properties",
        METADATA,
    ] {
        let mut changed = [plan.clone(), plan.clone(), plan.clone()];
        changed[0].disks[0].set_aside.push(name.into());
        changed[1].disks[0].restore.push(name.into());
        changed[2].disks[0].files.insert(name.into(), String::new());
        for plan in changed {
            assert_eq!(
                RecoveryPlan::parse(&plan.to_bytes()).unwrap_err().reason,
                Reason::BadPlan,
                "{name}"
            );
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn audit_advises_no_start_until_every_node_has_the_plan() {
    let drill = Drill::new("old-backup");
    let plan = drill.recover(&none()).plan;
    let temp = tempfile::tempdir().unwrap();
    let verdicts = || {
        [drill.root(), &bundle(&drill, temp.path())].map(|path| {
            let cluster = crate::cli::only_cluster(&["audit", arg(path)]);
            (
                cluster["plan"]["safety"].clone(),
                crate::cli::codes(&cluster).first() == Some(&"partly-applied-plan"),
            )
        })
    };
    take_steps(&plan, &drill.nodes()[3], false, usize::MAX);
    assert_eq!(verdicts(), [("do-not-start".into(), true), ("do-not-start".into(), true)]);
    let answer = assess_path(drill.root());
    assert_eq!(finding!(answer, PartlyAppliedPlan).plan, plan.id());
    drill.apply(&plan);
    assert_eq!(verdicts(), [("safe".into(), false), ("safe".into(), false)]);
}

#[test]
fn empty_disk_needs_the_configuration_that_names_it() {
    let drill = Drill::new("several-disks");
    let plan = saved_plan(&drill, &none());
    for id in [2, 3] {
        let name = format!("controller-{id}/server.properties");
        let dir = drill.path(&format!("controller-{id}/data"));
        drill.edit(&name, |text| format!("{text}\nlog.dirs={}\n", dir.display()));
        fs::rename(drill.path(&name), drill.path(&format!("{id}.properties"))).unwrap();
    }

    for (disk, config, status) in [(3, None, 2), (2, Some(2), 2), (2, Some(3), 2), (3, Some(3), 0)]
    {
        let dir = drill.path(&format!("controller-{disk}/data"));
        let config = config.map(|id| drill.path(&format!("{id}.properties")));
        let mut args = vec!["apply", arg(&plan), "--node", "3", "--yes", arg(&dir)];
        if let Some(config) = &config {
            args.extend(["--server-properties", arg(config)]);
        }
        let ran = kraftlens(args);
        assert_eq!(ran.status, status, "{disk} {config:?}: {}", ran.err);
        assert_eq!(dir.join(METADATA).exists(), status == 0);
    }
}

#[test]
fn apply_fails_while_kafka_could_not_start() {
    let drill = Drill::healthy();
    let plan = saved_plan(&drill, &none());
    let dir = drill.path("broker-4/data");
    let args = ["apply", arg(&plan), "--node", "4", arg(&dir), "--yes"];

    fs::create_dir(dir.join("notes")).unwrap();
    assert_eq!(kraftlens(args).status, 2);
    fs::remove_dir(dir.join("notes")).unwrap();
    assert_eq!(kraftlens(args).status, 0);
    drill.edit("broker-4/server.properties", |text| text + "\nnum.io.threads=0\n");
    assert_eq!(kraftlens(args).status, 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn audit_advises_only_apply_after_any_interruption() {
    for (name, node) in
        sweep::one_in(3, [("truncated-snapshot", 0), ("several-disks", 0), ("several-disks", 4)])
    {
        let drill = Drill::new(name);
        let plan = drill.recover(&none()).plan;
        let (id, dirs) = &drill.nodes()[node];
        let repair = NodeRepair::lock_and_check(&plan, *id, dirs, None).unwrap();

        let mut has_checked = false;
        for step in repair.remaining_steps().unwrap() {
            repair.execute(&step).unwrap();
            if dirs.iter().all(|dir| dir.join("meta.properties").exists()) {
                continue;
            }

            let cluster = crate::cli::only_cluster(&["audit", arg(drill.root())]);
            assert_eq!(crate::cli::codes(&cluster)[0], "partly-applied-plan", "{name} {step:?}");
            assert_eq!(cluster["plan"]["safety"], "do-not-start");
            let answer = assess_path(drill.root());
            let interrupted = &finding!(answer, InterruptedApply).path;
            assert!(dirs.iter().any(|dir| interrupted.starts_with(dir)), "{interrupted:?}");
            assert!(cluster["plan"].to_string().contains("kraftlens apply"));
            assert!(!answer.diagnosis.has_code(Code::NoMetaProperties), "{name} {step:?}");
            assert_eq!(drill.refusal(&none()), Reason::Inconsistent);
            has_checked = true;
        }
        assert!(has_checked);
    }
}
