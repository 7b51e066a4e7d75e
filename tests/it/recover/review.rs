//! A plan can be recognized and read before it is applied.

use super::apply::saved_plan;
use super::*;
use crate::cli::{arg, kraftlens};
use sha2::{Digest as _, Sha256};

#[test]
fn id_is_the_sha256_of_the_file() {
    let drill = Drill::new("truncated-snapshot");
    let bytes = fs::read(saved_plan(&drill, &none())).unwrap();
    let hash = format!("{:x}", Sha256::digest(&bytes));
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
