//! A repair stays within one cluster, and keeps its id.

use super::*;

const ID: &str = "ZHJpbGwtY2x1c3Rlci0wMQ";
const OTHER_ID: &str = "kWFjDzksQ8Ww1lUMWb1n0A";

fn refusal_of_backup(drill: &Drill, backup: &Path, is_source: bool) -> Option<Reason> {
    let backups = collect(&[backup.into()], &[], &LogOptions::default());
    let mut options = RecoverOptions { source_copy: is_source.then(|| backup.into()), ..none() };
    if !drill.path("node-1/data").join(METADATA).exists() {
        options.fallback_release = Some("4.4".into());
    }
    recover(&drill.evidence(), &backups, &options).err().map(|refusal| refusal.reason)
}

#[test]
fn backup_of_another_cluster_is_refused() {
    let same = Drill::new("backup-only");
    let other = Drill::new("metadata-lost");
    let copy = Drill::new("backup-only");
    let backup = copy.path("node-1/data");
    assert_eq!(refusal_of_backup(&same, &backup, false), None);
    assert_eq!(refusal_of_backup(&other, &backup, false), Some(Reason::NeedsOption));
    assert_eq!(refusal_of_backup(&other, &backup, true), None);

    copy.edit("node-1/data/meta.properties", |text| text.replace(ID, OTHER_ID));
    assert_eq!(refusal_of_backup(&other, &backup, false), Some(Reason::Inconsistent));
    assert_eq!(refusal_of_backup(&other, &backup, true), Some(Reason::Inconsistent));
    assert_eq!(refusal_of_backup(&same, &backup, false), Some(Reason::Inconsistent));
    assert_eq!(refusal_of_backup(&same, &backup, true), None);
}

#[test]
fn cluster_id_is_written_as_on_most_disks() {
    let drill = Drill::new("backup-only");
    let wrapped = format!("Some({ID})");
    for (node, expected, rewritten) in [(1, ID, 1), (2, &wrapped, 1), (3, &wrapped, 0)] {
        drill.edit(&format!("node-{node}/data/meta.properties"), |text| text.replace(ID, &wrapped));
        let recovery = drill.recover(&none());
        assert_eq!(recovery.plan.cluster_id, expected);
        assert_eq!(subjects(&recovery, NoteCode::Identity).len(), rewritten);
    }
}

#[test]
fn carriage_return_stays_in_the_cluster_id() {
    let drill = Drill::new("backup-only");
    let escaped = format!("{ID}\\r");
    for node in 1..=2 {
        drill.edit(&format!("node-{node}/data/meta.properties"), |text| text.replace(ID, &escaped));
    }
    let plan = drill.recover(&none()).plan;
    assert_eq!(plan.cluster_id, format!("{ID}\r"));

    drill.apply(&plan);
    let rewritten = fs::read_to_string(drill.path("node-3/data/meta.properties")).unwrap();
    assert!(rewritten.contains(&format!("cluster.id={escaped}\n")), "{rewritten}");
}
