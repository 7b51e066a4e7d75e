//! Judges the disks as they will be after a repair, before anybody can apply it.

use super::{NoteCode, Reason, RecoveryPlan, Refusal};
use crate::base::problem::{Code, Severity};
use crate::diagnosis::{DiagnoseOptions, Scope, diagnose};
use crate::evidence::{Cluster, Node};
use crate::log::{Log, LogOptions, METADATA_DIR};
use crate::plan::repair::{Assignment, Repair, list_offsets};
use crate::predict::{Obstacle, Outcome, PartitionOutcome, Scenario, StartCondition, outcome};
use crate::source::Overlay;
use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

impl RecoveryPlan {
    /// Opens a metadata directory with only the new snapshot, without writing it anywhere.
    ///
    /// # Errors
    /// When it is no snapshot.
    pub fn open_snapshot(&self) -> crate::base::error::Result<Log> {
        let root = Path::new("the plan");
        let dir = root.join(METADATA_DIR);
        let mut overlay = Overlay::default();
        overlay.create_dir(root);
        overlay.create_dir(&dir);
        overlay.write(&dir.join(self.snapshot_name()), self.snapshot.clone());
        Log::open(&dir, &LogOptions { overlay: Some(Arc::new(overlay)), ..LogOptions::default() })
    }
}

/// Refuses if the repaired nodes would not start, or would lose what no note announces.
pub(super) fn prove(plan: &RecoveryPlan, repair: &mut Repair<'_>) -> Result<(), Refusal> {
    let log = plan.open_snapshot().map_err(refuse)?;
    let metadata = Arc::new(Node::from_log(Arc::new(log)));
    check_state(&metadata, repair)?;

    let cluster = repaired_cluster(&metadata, repair);
    let outcome = outcome(&cluster, &Scenario::default());
    check_starts(&cluster, &outcome)?;
    for partition in &outcome.partitions {
        check_messages(partition, repair)?;
    }
    Ok(())
}

fn refuse(why: impl Display) -> Refusal {
    let hint = "`kraftlens audit` on the same paths may show the cause";
    Reason::WouldNotStart.refuse(format!("the recovery would not work: {why}"), hint)
}

/// Reads the new snapshot back, and runs the rules on it.
fn check_state(metadata: &Arc<Node>, repair: &mut Repair<'_>) -> Result<(), Refusal> {
    let alone = Cluster::new(vec![Arc::clone(metadata)]);
    let diagnosis = diagnose(&alone, &DiagnoseOptions::default(), &());

    let mut defects = metadata.defects().stored().iter();
    if let Some(defect) = defects.find(|defect| defect.severity == Severity::Error) {
        return Err(refuse(&defect.summary));
    }
    let topics = metadata.state().image().topics();
    if topics.len() != repair.topics.len() || topics.partition_count() != repair.partition_count() {
        return Err(refuse("the new snapshot lacks partitions"));
    }

    let causes = diagnosis.iter().flat_map(|diagnosis| diagnosis.actionable_causes());
    for cause in causes.filter(|cause| cause.scope == Scope::State) {
        if let Some(problem) = cause.fatal_config() {
            let hint = "remove the config with --drop-config KEY; `kraftlens audit` names it";
            return Err(Refusal { hint: hint.to_owned(), ..refuse(&problem.summary) });
        }
        // Replicas that are behind have their own note, and catch up by themselves.
        let transient = [Code::UNDER_REPLICATED_PARTITION, Code::UNDER_MIN_ISR, Code::AT_MIN_ISR];
        if !transient.contains(&cause.problem.code) {
            repair.notes.add(NoteCode::Problem, cause.problem.code, &cause.problem.summary);
        }
    }
    Ok(())
}

/// All nodes get the same snapshot, so it is replayed only once.
fn repaired_cluster(metadata: &Node, repair: &Repair<'_>) -> Cluster {
    let mut nodes = Vec::new();
    for id in repair.disks.node_ids() {
        let mut log_dirs = repair.disks.edited_log_dirs(id);
        for disk in &mut log_dirs {
            // `apply` makes sure of that.
            disk.is_locked = false;
        }
        let config = repair.disks.server_properties(id).cloned();
        nodes.push(Arc::new(metadata.with_log_dirs(log_dirs, config)));
    }
    Cluster::new(nodes)
}

fn check_starts(cluster: &Cluster, outcome: &Outcome) -> Result<(), Refusal> {
    for (node, start) in cluster.nodes.iter().zip(&outcome.nodes) {
        if let Some(event) = start.metadata.events.first() {
            return Err(refuse(event.description.trim_end_matches('.').to_owned()));
        }
        if let Some(obstacle) = start.obstacles.iter().find(|obstacle| is_certain(obstacle)) {
            return Err(refuse(format!(
                "in {}, {}",
                node.path().display(),
                obstacle.defect.summary
            )));
        }
    }

    if outcome.quorum.has_majority == Some(false) {
        return Err(refuse("too few voters would start to elect a leader"));
    }
    if let Some(ahead) = outcome.data_ahead.first() {
        return Err(refuse(format!("{} would be newer than the metadata", ahead.path.display())));
    }
    if let Some(replica) = outcome.loss.replicas.first() {
        return Err(refuse(format!("Kafka would stop using {}", replica.path.display())));
    }
    Ok(())
}

fn is_certain(obstacle: &Obstacle) -> bool {
    // A copy does not show the space and the owners of its original, which `apply` checks. And a
    // foreign directory is left only where the node's role makes it harmless.
    obstacle.condition != StartCondition::SpaceAndRights
        && obstacle.defect.code != Code::UnexpectedDirectory
}

/// What the disks had before decides which messages count. With fewer replicas in sync, the trace
/// of a tail that was never committed can look like a loss.
fn check_messages(partition: &PartitionOutcome, repair: &Repair<'_>) -> Result<(), Refusal> {
    let name = partition.name();
    let Some(assignment) = find_assignment(partition, repair) else {
        return Err(refuse(format!("{name} is not in the plan")));
    };

    let unannounced = partition.gone.union(&partition.at_risk).intersection(&assignment.promised);
    if !unannounced.is_empty() {
        return Err(refuse(format!("{name} would lose {}", list_offsets(&unannounced))));
    }
    Ok(())
}

fn find_assignment<'r>(
    partition: &PartitionOutcome,
    repair: &'r Repair<'_>,
) -> Option<&'r Assignment> {
    let index = repair.topics.binary_search_by(|topic| topic.name.cmp(&partition.topic)).ok()?;
    repair.topics[index].partitions.get(&partition.partition)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::evidence::collect;
    use crate::plan::repair::choose_repair;
    use crate::recover::{RecoverOptions, write_plan};

    /// Whether the repair of the broken sample passes, after `spoil` has made a wrong choice.
    fn is_proven(spoil: impl FnOnce(&mut Repair<'_>)) -> bool {
        let sample = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots/broken");
        let evidence = collect(&[sample], &[], &LogOptions::default());
        let options = RecoverOptions::default();
        let mut repair = choose_repair(&evidence.clusters, &[], &options).unwrap();
        spoil(&mut repair);
        let (plan, _) = write_plan(&mut repair, &options).unwrap();
        prove(&plan, &mut repair).is_ok()
    }

    #[test]
    fn wrong_choices_are_refused() {
        assert!(is_proven(|_| {}));
        assert!(!is_proven(|repair| repair.topics.retain(|topic| topic.name != "orders")));
        assert!(!is_proven(|repair| repair.next_producer_id = 0));
        assert!(!is_proven(|repair| repair.disks.all[0].edits.set_aside.push("orders-1".into())));
    }
}
