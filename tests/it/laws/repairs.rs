//! The laws of `recover` and `apply`.

use super::acknowledged::Offsets;
use super::cluster::Cluster;
use super::disaster::Disaster;
use super::operator::{Answer, Repair, Site, text};
use super::{Verdict, check_law, disasters_where, has_files, require_none};
use crate::cli::items;
use serde_json::Value;

/// Whether the files are enough for a repair. Only `meta.properties` has the cluster id.
fn is_repairable(disaster: &Disaster) -> bool {
    let cluster_id = disaster.healthy.disks().next().unwrap().identity("cluster.id");
    has_files(disaster)
        && !disaster.has_disk_in_wrong_machine()
        && disaster.damaged.disks().any(|disk| disk.identity("cluster.id") == cluster_id)
}

/// The repair works: all nodes come up, and what is missing was announced and was on no disk.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn repair_keeps_every_message_that_exists() {
    check_law(25, disasters_where(is_repairable), check_repair);
}

/// The same where it is hardest: no directory has all that is left of its partition.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn repair_joins_replicas_that_each_lack_other_messages() {
    check_law(15, |seed| Some(Disaster::generate_scattered(seed)).filter(needs_join), check_repair);
}

/// No loss is invented. What the plan calls lost is missing afterwards, and a partition that no
/// fault has struck neither is nor may be short of messages.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn what_the_plan_calls_lost_is_missing() {
    let generate = |seed| match seed % 3 {
        0 => Some(Disaster::generate_scattered(seed)),
        _ => Some(Disaster::generate(seed)).filter(is_repairable),
    };
    check_law(20, generate, |disaster, site| {
        let repair = site.recover(&disaster.damaged)?;
        let repaired = site.apply(&disaster.damaged)?;

        let rows = site.planned_partitions()?;
        for partition in disaster.partitions() {
            let served = served_by_any_leader(disaster, &repaired, &rows, partition);
            let invented = &repair.announced_as(&["lost"], partition) & &served;
            require_none(&invented, partition, "are called lost, but are served")?;

            let mut names = disaster.damaged.nodes.keys();
            if names.all(|name| disaster.is_dir_unchanged(name, partition)) {
                let doubted = &repair.announced_as(&["may-be-lost"], partition) & &served;
                require_none(&doubted, partition, "are undamaged, but may be lost")?;
            }
        }
        Ok(())
    });
}

/// The original keeps its directory id, whether its node id is the lower or the higher one.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn repair_gives_a_cloned_disk_a_new_directory_id() {
    for (clone, id) in [("node-1", "1"), ("node-3", "3")] {
        let mut disaster = Disaster::undamaged("static-combined", "stopped");
        let original = disaster.damaged.nodes["node-2"].disks["data"].clone();
        let mut disk = original.clone();
        disk.set_identity("node.id", id);
        disaster.damaged.node_mut(clone).disks.insert("data".to_owned(), disk);

        let temp = tempfile::tempdir().unwrap();
        let site = Site::new(temp.path().join("cluster"), &disaster.damaged, &disaster);
        check_repair(&disaster, &site).unwrap();
        for (name, node) in Cluster::read(&site.root).nodes {
            let id = node.disks["data"].identity("directory.id");
            assert_eq!(id == original.identity("directory.id"), name == "node-2");
        }
    }
}

fn needs_join(disaster: &Disaster) -> bool {
    disaster.acknowledged.iter().any(|(partition, acknowledged)| {
        let existing = disaster.existing(partition);
        let mut copies = disaster.damaged.copies(partition);
        !existing.is_empty() && copies.all(|copy| acknowledged.held_by([copy]) != existing)
    })
}

pub(super) fn check_repair(disaster: &Disaster, site: &Site) -> Verdict {
    let repair = site.recover(&disaster.damaged)?;
    let repaired = site.apply(&disaster.damaged)?;

    let rows = site.planned_partitions()?;
    for partition in disaster.partitions() {
        let served = served_by_any_leader(disaster, &repaired, &rows, partition);
        let dropped = &disaster.existing(partition) - &served;
        require_none(&dropped, partition, "are given up, although a disk had them")?;
        let unannounced = &disaster.provably_gone(partition) - &repair.announced(partition);
        require_none(&unannounced, partition, "are lost, and not announced")?;
    }

    let answer = site.audit()?;
    for name in repaired.nodes.keys() {
        require!(answer.comes_up(name), "{name} does not come up: {}", answer.headline());
    }
    require!(answer.is_safe(), "no start is safe after the repair: {}", answer.headline());
    if repair.losses().next().is_none() {
        require!(!answer.has_error(), "an error is left: {}", answer.headline());
    }
    Ok(())
}

/// The messages that consumers get, whichever in-sync replica of the plan leads.
fn served_by_any_leader(
    disaster: &Disaster,
    repaired: &Cluster,
    rows: &[Value],
    partition: &str,
) -> Offsets {
    let name = |row: &Value| format!("{}-{}", text(&row["topic"]), row["partition"]);
    let Some(row) = rows.iter().find(|row| name(row) == partition) else { return Offsets::new() };
    let isr: Vec<String> = items(&row["isr"]).iter().map(Value::to_string).collect();

    let in_sync = repaired.nodes.values().filter(|node| isr.iter().any(|id| id == node.id()));
    let served =
        in_sync.map(|node| disaster.acknowledged[partition].served_by(node.dir(partition)));
    served.reduce(|first, second| &first & &second).unwrap_or_default()
}

/// `recover` agrees with `audit`, and leaves the undamaged partitions alone.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn recover_agrees_with_audit() {
    let generate = |seed| match seed % 4 {
        3 => Some(Disaster::generate_harmless(seed)),
        _ => Some(Disaster::generate(seed)).filter(has_files),
    };
    check_law(20, generate, |disaster, site| {
        let answer = site.audit()?;
        let repair = match site.recover(&disaster.damaged) {
            Ok(repair) => repair,
            Err(refusal) => {
                require!(!answer.has_step("recover"), "audit offers a repair, but {refusal}");
                return Ok(());
            }
        };

        check_same_verdict(&answer, &repair)?;
        let repaired = site.apply(&disaster.damaged)?;
        for partition in disaster.partitions() {
            let unannounced = &answer.gone(partition) - &repair.announced(partition);
            require_none(&unannounced, partition, "are gone for audit, but not for recover")?;
            check_untouched(disaster, &repaired, partition)?;
        }
        Ok(())
    });
}

fn check_same_verdict(answer: &Answer, repair: &Repair) -> Verdict {
    let allows_start = answer.is_safe() && !answer.has_error() && !answer.has_step("edit");
    if repair.offers_plain_start() {
        require!(allows_start, "only recover offers a plain start: {}", answer.headline());
    } else if allows_start && answer.list("/start/loss/messages").next().is_none() {
        let losses: Vec<_> = repair.losses().map(|note| text(&note["code"])).collect();
        return Err(format!("only audit offers a plain start, recover loses {losses:?}"));
    }
    Ok(())
}

/// If no fault has struck a partition, its replicas stay as they are, byte for byte.
fn check_untouched(disaster: &Disaster, repaired: &Cluster, partition: &str) -> Verdict {
    let nodes = &disaster.damaged.nodes;
    if nodes.keys().all(|name| disaster.is_dir_unchanged(name, partition)) {
        for (name, node) in nodes {
            let is_same = repaired.nodes[name].dir(partition) == node.dir(partition);
            require!(is_same, "the repair changes the undamaged {partition} on {name}");
        }
    }
    Ok(())
}
