//! What the rules about elections say of the brokers that may still have the lost messages.

use super::{Context, PartitionName, Violations};
use crate::base::problem::{Fix, Severity};
use crate::base::text::{capitalize, join_all_with_noun, join_with_noun};
use crate::diagnosis::BackupBeforeStart;
use crate::model::availability::{ReplicaKey, TruncationCause};
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// Returns whether there is anything to back up.
pub(crate) fn advise_backup_after_unclean_election(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
) -> bool {
    let causes = [TruncationCause::UncleanElection, TruncationCause::UncleanElectionOnNewDisk];
    advise_backup(context, violations, &causes)
}

pub(crate) fn advise_backup_after_replacement(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
) {
    advise_backup(context, violations, &[TruncationCause::ReplacedDirectory]);
}

fn advise_backup(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    causes: &[TruncationCause],
) -> bool {
    let all = &context.pending_truncations;
    let of_rule = all.iter().filter(|(_, it)| causes.contains(&it.cause)).collect_vec();
    if of_rule.is_empty() {
        return false;
    }
    let Some(backup) = BackupBeforeStart::new(all, context.image()) else { return false };
    violations.add_fix(backup.fix);
    violations.set_casts_doubt_on_start();

    let behind_empty_leader = of_rule.iter().filter(|(_, it)| it.cause.is_empty_leader());
    let last_copies = behind_empty_leader.map(|(key, _)| **key).collect_vec();
    if !last_copies.is_empty() {
        report_last_copies(context, violations, &last_copies);
    }
    true
}

/// Behind an empty leader, a fetch would erase everything that these replicas have.
fn report_last_copies(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    replicas: &[ReplicaKey],
) {
    let mut partitions = BTreeSet::new();
    let mut holders = BTreeSet::new();
    let mut leaders = BTreeSet::new();
    for &(topic_id, number, broker) in replicas {
        let Some(topic) = context.image().topics().by_id(topic_id) else { continue };
        partitions.insert(PartitionName(topic, number).to_string());
        holders.insert(broker);
        if let Some(partition) = topic.partition(number)
            && !partition.is_offline()
        {
            leaders.insert(partition.leader().0);
        }
    }

    violations.set_severity(Severity::Error);
    let partitions = violations.join_names(&Vec::from_iter(partitions));
    violations.add_note(format!(
        "{} may have the only copies of the older messages in {partitions}.",
        capitalize(&join_with_noun("broker", &Vec::from_iter(&holders))),
    ));

    let unseen =
        holders.union(&leaders).filter(|id| context.presence(**id).is_none()).collect_vec();
    if !unseen.is_empty() {
        violations.add_fix(Fix::inspect(format!(
            "to see what is at risk, run `kraftlens audit` again, and pass the log directories of \
             {} too",
            join_all_with_noun("broker", &unseen)
        )));
    }
}
