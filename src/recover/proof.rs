//! Diagnoses the disks as they will be after a repair, before anybody can apply it. The verdict is
//! the one that `audit` would give then.

use super::{NoteCode, Reason, RecoveryPlan, Refusal, lockout};
use crate::base::problem::{Code, Severity};
use crate::base::text::{ShortForm, join_with_noun};
use crate::diagnosis::{DiagnoseOptions, Diagnosis, Scope, diagnose};
use crate::evidence::{Cluster, Node};
use crate::log::{BACKUP_DIR_PREFIX, Log, LogOptions, METADATA_DIR};
use crate::plan::repair::{Repair, list_offsets};
use crate::predict::{
    Obstacle, Outcome, PartitionOutcome, RemovalCause, Safety, StartCondition, verdict,
};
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
        Log::open(&dir, &LogOptions::default().with_overlay(overlay))
    }
}

/// Refuses if the repaired nodes would not start, or would lose what no note announces. Returns the
/// problems that remain.
pub(super) fn prove(
    plan: &RecoveryPlan,
    repair: &mut Repair<'_>,
) -> Result<Vec<(Code, Severity)>, Refusal> {
    let metadata = read_snapshot_back(plan, repair)?;
    let cluster = repaired_cluster(&metadata, plan, repair);
    let options = DiagnoseOptions { is_only_for_plan: true, ..DiagnoseOptions::default() };
    let diagnosis =
        diagnose(&cluster, &options, &()).ok_or_else(|| refuse("it was not simulated"))?;

    check_nodes_start(&cluster, &diagnosis)?;
    match verdict(&diagnosis.outcome).safety() {
        Safety::Safe => {}
        Safety::Unknown if repair.notes.has(NoteCode::UncheckedData) => {}
        Safety::Unknown => _ = repair.notes.add(NoteCode::UnprovenStart, "cluster", ""),
        Safety::DoNotStart => {
            let first = diagnosis.actionable_causes().next();
            let title = first.map(|cause| cause.title(&cluster));
            return Err(refuse(title.as_deref().unwrap_or("a startup could lose data")));
        }
    }
    check_losses_are_announced(&diagnosis.outcome, repair)?;

    lockout::note_lockouts(metadata.state().image(), &diagnosis, repair);
    note_removals(&diagnosis, repair);
    note_remaining_problems(&diagnosis, repair);
    let causes = diagnosis.actionable_causes();
    Ok(causes.map(|cause| (cause.problem.code, cause.problem.severity)).collect())
}

fn refuse(why: impl Display) -> Refusal {
    let hint = "`kraftlens audit` on the same paths may show the cause";
    Reason::WouldNotStart.refuse(format!("the recovery would not work: {why}"), hint)
}

fn read_snapshot_back(plan: &RecoveryPlan, repair: &Repair<'_>) -> Result<Node, Refusal> {
    let metadata = Node::from_log(Arc::new(plan.open_snapshot().map_err(refuse)?));

    let defects = metadata.defects().stored();
    if let Some(defect) = defects.iter().find(|defect| defect.severity == Severity::Error) {
        return Err(refuse(&defect.summary));
    }

    let topics = metadata.state().image().topics();
    if topics.len() != repair.topics.len() || topics.partition_count() != repair.partition_count() {
        return Err(refuse("the new snapshot lacks partitions"));
    }
    Ok(metadata)
}

/// The nodes as `apply` leaves them. All get the same snapshot, so it is replayed only once.
fn repaired_cluster(metadata: &Node, plan: &RecoveryPlan, repair: &Repair<'_>) -> Cluster {
    let plan_id = plan.id();
    let mut nodes = Vec::new();
    for id in repair.disks.node_ids() {
        let mut log_dirs = repair.disks.edited_log_dirs(id);
        for disk in &mut log_dirs {
            let backup = disk.path.join(format!("{BACKUP_DIR_PREFIX}{plan_id}"));
            disk.recovery_backup_dirs = vec![(plan_id.clone(), backup)];
            disk.is_locked = false;
        }

        let config = repair.disks.server_properties(id).cloned();
        let mut node = metadata.with_log_dirs(log_dirs, config);
        node.has_shared_log = !nodes.is_empty();
        nodes.push(Arc::new(node));
    }
    Cluster::new(nodes)
}

/// A node that does not start loses nothing, so the verdict does not cover this.
fn check_nodes_start(cluster: &Cluster, diagnosis: &Diagnosis) -> Result<(), Refusal> {
    if let Some(problem) = diagnosis.actionable_causes().find_map(|cause| cause.fatal_config()) {
        let hint = "remove the config with --drop-config KEY; `kraftlens audit` names it";
        return Err(Refusal { hint: hint.to_owned(), ..refuse(&problem.summary) });
    }

    for (index, start) in diagnosis.outcome.nodes.iter().enumerate() {
        let Some(obstacle) = start.obstacles.iter().find(|obstacle| is_certain(obstacle)) else {
            continue;
        };
        let node = cluster.node_name(index);
        let mut refusal = refuse(format!("on {node}, {}", obstacle.defect.summary));
        if obstacle.condition == StartCondition::Configuration {
            refusal.hint = "correct its server.properties, and create the plan again. If you know \
                that Kafka accepts the file, make a copy that avoids this error, and pass it to \
                `recover` and `apply` with --server-properties"
                .to_owned();
        }
        return Err(refusal);
    }

    if diagnosis.outcome.quorum.has_majority == Some(false) {
        return Err(refuse("too few voters would start to elect a leader"));
    }
    Ok(())
}

fn is_certain(obstacle: &Obstacle) -> bool {
    // A copy does not show the space and the owners of its original, which `apply` checks. And a
    // foreign directory is left only where the node's role makes it harmless.
    obstacle.condition != StartCondition::SpaceAndRights
        && obstacle.defect.code != Code::UnexpectedDirectory
}

/// A safe start loses nothing that is in use. It does not know what the repair has set aside.
fn check_losses_are_announced(outcome: &Outcome, repair: &Repair<'_>) -> Result<(), Refusal> {
    if let Some(replica) = outcome.loss.replicas.first() {
        return Err(refuse(format!("Kafka would stop using {}", replica.path.display())));
    }

    for partition in &outcome.partitions {
        let PartitionOutcome { topic, partition: number, gone, at_risk, .. } = partition;
        let index = repair.topics.binary_search_by(|planned| planned.name.cmp(topic)).ok();
        let Some(planned) = index.and_then(|index| repair.topics[index].partitions.get(number))
        else {
            return Err(refuse(format!("{} is not in the plan", partition.name())));
        };

        // What the disks had before decides which messages count. With fewer replicas in sync, the
        // trace of a tail that was never committed can look like a loss.
        let unannounced = gone.union(at_risk).intersection(&planned.promised);
        if !unannounced.is_empty() {
            let offsets = list_offsets(&unannounced);
            return Err(refuse(format!("{} would lose {offsets}", partition.name())));
        }
    }
    Ok(())
}

fn note_removals(diagnosis: &Diagnosis, repair: &mut Repair<'_>) {
    for removal in &diagnosis.removals {
        let (code, subject) = match &removal.cause {
            RemovalCause::Retention(setting) => (NoteCode::ShortRetention, setting.to_string()),
            RemovalCause::File(kind) => {
                let brokers = join_with_noun("broker", &Vec::from_iter(&removal.brokers));
                (NoteCode::ReplicaFiles, format!("{} on {brokers}", kind.name()))
            }
        };
        let names = removal.partitions.iter().map(|(topic, number)| format!("{topic}-{number}"));
        let partitions = ShortForm::of_names(&Vec::from_iter(names));
        let item = repair.notes.add(code, subject, partitions.full());
        item.short_form = Some(partitions);
    }
}

fn note_remaining_problems(diagnosis: &Diagnosis, repair: &mut Repair<'_>) {
    // These have notes of their own.
    let announced = [
        Code::UNDER_REPLICATED_PARTITION,
        Code::UNDER_MIN_ISR,
        Code::AT_MIN_ISR,
        lockout::MISSING_USER,
    ];
    for cause in diagnosis.actionable_causes() {
        let code = cause.problem.code;
        let is_left = cause.scope == Scope::State || code == Code::MissingTransactionIndex;
        if is_left && !announced.contains(&code) {
            repair.notes.add(NoteCode::Problem, code, &cause.problem.summary);
        }
    }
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
