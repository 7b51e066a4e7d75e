//! A plan can be recognized and read before it is applied.

use super::apply::saved_plan;
use super::*;
use crate::cli::{arg, kraftlens, only_cluster, run_json};
use crate::support::sha256;

#[test]
fn id_is_the_sha256_of_the_file() {
    let drill = Drill::new("truncated-snapshot");
    let bytes = fs::read(saved_plan(&drill, &none())).unwrap();
    let hash = sha256(&bytes);
    assert_eq!(RecoveryPlan::parse(&bytes).unwrap().id(), hash[..32]);
}

#[test]
fn plan_reads_as_the_snapshot_that_it_installs() {
    let drill = Drill::new("truncated-snapshot");
    let file = saved_plan(&drill, &none());
    let mut bytes = fs::read(&file).unwrap();
    let plan = RecoveryPlan::parse(&bytes).unwrap();
    drill.apply(&plan);
    let installed = drill.path("node-1/data").join(METADATA).join(plan.snapshot_name());

    for kind in ["acls", "scram", "partitions", "configs"] {
        let listed = kraftlens(["list", kind, arg(&file), "-o", "csv"]);
        assert!(listed.out.lines().count() > 1, "{kind}: {}", listed.err);
        let expected = kraftlens(["list", kind, arg(&installed), "-o", "csv"]).out;
        assert_eq!(listed.out, expected.replace(arg(&installed), arg(&file)));
    }
    assert_eq!(kraftlens(["diff", arg(&drill.path("node-1")), arg(&file)]).status, 0);
    assert_eq!(kraftlens(["verify", arg(&file)]).status, 0);
    assert!(kraftlens(["records", arg(&file), "-o", "jsonl"]).out.contains("[redacted]"));

    bytes.pop();
    fs::write(&file, bytes).unwrap();
    assert_eq!(kraftlens(["list", "acls", arg(&file)]).status, 2);
}

#[test]
fn plan_among_nodes_changes_no_answer() {
    let drill = Drill::new("truncated-snapshot");
    let file = saved_plan(&drill, &none());
    let node = drill.path("node-1");

    assert_eq!(run_json(&["recover", arg(&node), arg(&file)]), run_json(&["recover", arg(&node)]));
    let together = only_cluster(&["verify", arg(&file), arg(&node)]);
    let alone = only_cluster(&["verify", arg(&node)]);
    assert_eq!(together["copies"], alone["copies"]);
    assert_eq!(together["problems"], alone["problems"]);
    assert_eq!(kraftlens(["recover", arg(&node), "--backup", arg(&file)]).status, 2);
}

#[test]
fn plan_names_itself_and_its_cluster() {
    let drill = Drill::new("truncated-snapshot");
    let file = saved_plan(&drill, &none());
    let plan = RecoveryPlan::parse(&fs::read(&file).unwrap()).unwrap();

    assert_eq!(only_cluster(&["info", arg(&file)])["id"], plan.cluster_id);
    assert!(kraftlens(["info", arg(&file)]).out.contains(&plan.id()));
    assert!(kraftlens(["verify", arg(&file)]).out.contains(" 1 file ("));
    assert_eq!(kraftlens(["export", arg(&file), "--out", arg(&drill.path("tables"))]).status, 0);
}

#[test]
fn verify_shows_or_refuses_an_added_change() {
    let drill = Drill::new("truncated-snapshot");
    let plan = drill.recover(&none()).plan;
    let file = drill.path("forged");
    for (name, status) in [("orders-0", 0), ("../orders-0", 2)] {
        let mut forged = plan.clone();
        forged.disks[0].set_aside.push(name.into());
        fs::write(&file, forged.to_bytes()).unwrap();

        let ran = kraftlens(["verify", arg(&file)]);
        assert_eq!(ran.status, status, "{name}");
        assert_eq!(ran.out.contains(name) && ran.out.contains(&forged.id()), status == 0);
    }
}

#[test]
fn apply_refuses_ids_that_the_disk_would_not_have() {
    let drill = Drill::new("truncated-snapshot");
    let mut forged = vec![drill.recover(&none()).plan; 3];
    forged[0].cluster_id = "other".into();
    forged[1].disks[0].node = 2;
    let identity = "version=1\ncluster.id=other\nnode.id=1\n";
    forged[2].disks[0].files.insert("meta.properties".into(), identity.into());

    for plan in forged {
        let dirs = [drill.path("node-1/data")];
        let result = NodeRepair::lock_and_check(&plan, plan.disks[0].node, &dirs, None);
        assert_eq!(result.unwrap_err().reason, Reason::BadPlan);
    }
}

#[test]
fn suggested_diff_shows_the_changes_to_a_damaged_copy() {
    let temp = tempfile::tempdir().unwrap();
    let broken = project().join("sample-snapshots/broken");
    let page =
        kraftlens(["recover", "-v", arg(&broken), "--out", arg(&temp.path().join("plan"))]).out;

    let line = page.lines().find_map(|line| line.split_once("kraftlens diff")).unwrap().1;
    assert!(
        kraftlens(["diff"].into_iter().chain(line.split_whitespace())).out.contains("retention.ms")
    );
}

#[test]
fn plan_is_not_saved_under_the_name_of_stdout() {
    let drill = Drill::new("truncated-snapshot");
    let mut command = crate::cli::command();
    command.current_dir(drill.root()).args(["recover", "node-1", "--out", "-"]);
    assert_eq!(command.output().unwrap().status.code(), Some(2));
    assert!(!drill.path("-").exists());
}
