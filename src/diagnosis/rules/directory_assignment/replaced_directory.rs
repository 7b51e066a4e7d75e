use crate::diagnosis::backup_fix;
use crate::diagnosis::causes::lossy_election::stop_without_unclean_election;
use crate::diagnosis::rules::framework::*;
use crate::evidence::ReplicaContents;
use crate::model::availability::ReplacedReplica;

pub(crate) const RULE: Rule = rule!("replaced-directory", Severity::Error, Check::State(check), {
    title: "Partitions whose last in-sync replica came back in a new log directory",
    summary: SummaryTemplate::WithNames(
        "partition", "lost {its|their} only in-sync replica(s) when a log directory was replaced",
    ),
    meaning:
        "The broker started with a new log directory in place of the one that had the replica. \
         Kafka still counts on that replica, and elects it even if it is empty. Any other replicas \
         then truncate their logs to match. After that election, this is a warning, unless \
         another broker may still have the messages. It is not reported if the new replica \
         has a leader epoch from before the replacement. Such a copy is compared with the other \
         replicas if you pass them.",
    advice:
        "Find the original disk, and keep it.\n\
         If the partition has no leader yet, stop the broker and mount that disk. If the disk is \
         gone, copy the longest of the other replicas to the broker before you start it.\n\
         Otherwise, notify the topic owners.",
    kafka_references: "ReplicationControlManager.handleAssignReplicasToDirs, KIP-858",
});

const IF_DISK_EXISTS: &str = "if the original disk still exists";
const IF_DISK_IS_GONE: &str = "if the original disk is gone for good";
/// With more partitions than this, `recover` is less work than copying each.
const MAX_COPIES_BY_HAND: usize = 100;
/// The disk may have lost its metadata log in the meantime, even to a step of the same plan.
const AUDIT_AGAIN: &str = "Run `kraftlens audit` on it before you start Kafka";

struct Affected<'a> {
    topic: Uuid,
    partition: &'a Partition,
    broker: i32,
    replica: ReplacedReplica,
    contents: ReplicaContents,
}

/// Whether a partition is offline, and about to get a leader that is probably empty.
pub(crate) fn awaits_empty_leader(partition: &PartitionContext<'_>) -> bool {
    let replaced = &partition.context.replaced_replicas;
    partition.view.replicas.iter().any(|broker| {
        let found = replaced.get(&(partition.topic.id(), partition.state.id(), broker));
        found.is_some_and(|(replica, contents)| !replica.has_led && contents.suggests_loss())
    })
}

/// Whether a broker's next startup would give some partition a leader that is probably empty.
pub(crate) fn would_lead_from_new_disk(context: &Context<'_>, id: i32) -> bool {
    context.replaced_replicas.iter().any(|(&(_, _, broker), &(replica, contents))| {
        broker == id
            && !replica.has_led
            && contents.suggests_loss()
            && contents != ReplicaContents::OnOriginalDisk
    })
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut all = find_affected(context);
    // With the directory as its value, a baseline does not hide the next replacement.
    all.retain(|it| {
        let id = Id::Partition(it.topic, it.partition.id());
        let directory = it.replica.directories.old.to_string();
        violations.add_with_value(id, directory, Some(it.replica.record), describe(context, it))
    });
    if all.is_empty() {
        return;
    }

    if all.iter().all(|it| it.contents == ReplicaContents::BesideCopies) {
        let phrase = "{has|have} no messages from before a log directory was replaced";
        violations.set_summary_template(SummaryTemplate::WithNames("partition", phrase));
        violations.add_note(
            "other partitions were copied to the new disk, so first check whether these ever had \
             messages",
        );
    } else if all.iter().any(|it| it.contents != ReplicaContents::Empty) {
        let phrase =
            "likely lost {its|their} only in-sync replica(s) when a log directory was replaced";
        violations.set_summary_template(SummaryTemplate::WithNames("partition", phrase));
    }
    if all.iter().any(|it| it.contents == ReplicaContents::Unknown) {
        violations.add_note("these files do not show whether someone copied the messages over");
    }

    let (elected, waiting): (Vec<_>, Vec<_>) = all.iter().partition(|it| it.replica.has_led);
    if waiting.is_empty() {
        violations.set_severity(Severity::Warning);
    } else {
        violations.count_partitions(context, awaits_empty_leader);
        violations.set_casts_doubt_on_start();
    }

    if !waiting.is_empty() {
        advise_before_election(context, &waiting, !elected.is_empty(), violations);
    }
    advise_backup_after_replacement(context, violations);
    if !elected.is_empty() {
        advise_after_election(&all, violations);
    }
    advise_start_on_new_disk(context, &waiting, violations);
}

/// In the order of the topics' names, and without the replicas that were copied.
fn find_affected<'a>(context: &Context<'a>) -> Vec<Affected<'a>> {
    let topics = context.image().topics();
    let mut all = Vec::new();
    for (&(topic, number, broker), &(replica, contents)) in &context.replaced_replicas {
        if contents.suggests_loss()
            && let Some(partition) = topics.by_id(topic).and_then(|it| it.partition(number))
        {
            all.push(Affected { topic, partition, broker, replica, contents });
        }
    }
    all.sort_by_key(|it| topics.by_id(it.topic).map(|topic| topic.name()));
    all
}

fn describe(context: &Context<'_>, affected: &Affected<'_>) -> String {
    let Affected { broker, replica, contents, .. } = affected;
    let what = match contents {
        ReplicaContents::Empty | ReplicaContents::BesideCopies => "an empty replica",
        _ => "a new log directory",
    };
    let time = context.format_at(replica.record);
    let election = if replica.has_led { ", and was elected" } else { "" };
    format!("broker {broker} came back with {what} {time}{election}")
}

fn advise_before_election(
    context: &Context<'_>,
    waiting: &[&Affected<'_>],
    are_others_elected: bool,
    violations: &mut Violations<'_>,
) {
    let ids: Vec<i32> = waiting.iter().map(|it| it.broker).sorted().dedup().collect();
    let brokers = join_all_with_noun("broker", &ids);
    violations.set_faulty_nodes(&ids);
    // Kafka: leader.imbalance.check.interval.seconds.
    violations.add_note(
        "Kafka would elect the new replica at its next leader balancing, by default within 5 minutes",
    );

    let image = context.image();
    let mut topics = BTreeSet::new();
    if !context.is_before_shutdown {
        let replicated = waiting.iter().filter(|it| it.partition.replica_count() > 1);
        let exposed = replicated.filter_map(|it| image.topics().by_id(it.topic));
        topics.extend(exposed.map(|topic| &**topic.name()));
    }
    let policy = &context.unclean_elections;
    let stop = format!("stop {brokers} now");
    for fix in stop_without_unclean_election(image, policy, topics, to_node_ids(&ids), stop) {
        violations.add_fix(fix);
    }
    if let Some(backup) = back_up_other_replicas(context, waiting) {
        violations.add_fix(backup);
    }

    // An elected replica may have new messages, so going back to the old disk has a price.
    if !are_others_elected {
        let mount = format!("set the new replicas aside, and mount that disk. {AUDIT_AGAIN}");
        violations.add_fix_when(IF_DISK_EXISTS, mount);
    }
}

/// `None` if these partitions have no other replicas.
fn back_up_other_replicas(context: &Context<'_>, waiting: &[&Affected<'_>]) -> Option<Fix> {
    let image = context.image();
    let mut partitions = BTreeSet::new();
    let mut others = BTreeSet::new();
    for affected in waiting {
        let topic = image.topics().by_id(affected.topic)?;
        for id in image.partition_view(affected.partition).replicas.iter() {
            if id != affected.broker {
                partitions.insert((&**topic.name(), affected.partition.id()));
                others.insert(NodeId(id));
            }
        }
    }
    if others.is_empty() {
        return None;
    }

    let reason = ". Those replicas would be truncated to match the new one";
    Some(backup_fix(&partitions, Vec::from_iter(others), reason))
}

/// The way on for the brokers that [`advise_before_election`] stops.
// Checked with Kafka 3.9.2 and 4.4.0: a start without the copy left none of the messages.
fn advise_start_on_new_disk(
    context: &Context<'_>,
    waiting: &[&Affected<'_>],
    violations: &mut Violations<'_>,
) {
    let ids: Vec<i32> = waiting.iter().map(|it| it.broker).sorted().dedup().collect();
    if ids.is_empty() {
        return;
    }

    // The start also affects the partitions that a baseline has accepted.
    let mut to_copy = find_affected(context);
    to_copy.retain(|it| {
        !it.replica.has_led && it.partition.replica_count() > 1 && ids.contains(&it.broker)
    });
    if to_copy.len() > MAX_COPIES_BY_HAND {
        let recover = "stop all nodes, and run `kraftlens recover`, which keeps the longest \
             replica of each partition";
        return violations.add_fix_when(IF_DISK_IS_GONE, FixAction::Recover(recover.to_owned()));
    }

    for &broker in &ids {
        let of_broker = Vec::from_iter(to_copy.iter().filter(|it| it.broker == broker));
        if !of_broker.is_empty() {
            violations.add_fix_when(IF_DISK_IS_GONE, copy_fix(context, broker, &of_broker));
        }
    }
    let mut start = format!("start {} on the new disk", join_all_with_noun("broker", &ids));
    if !to_copy.is_empty() {
        start += " after these steps. Without them, Kafka would erase the other replicas";
    }
    violations.add_fix_when(IF_DISK_IS_GONE, Fix::start(to_node_ids(&ids), start));
}

/// Without a leader nothing is written, so the replica of a running broker can be copied. Its
/// indexes are padded, though.
fn copy_fix(context: &Context<'_>, broker: i32, replicas: &[&Affected<'_>]) -> Fix {
    let image = context.image();
    let mut names = Vec::new();
    let mut sources = BTreeSet::new();
    for affected in replicas {
        if let Some(topic) = image.topics().by_id(affected.topic) {
            names.push(PartitionName(topic, affected.partition.id()).to_string());
        }
        sources.extend(image.partition_view(affected.partition).replicas.iter());
    }
    sources.remove(&broker);

    let has_choice = replicas.iter().any(|it| it.partition.replica_count() > 2);
    let source = if has_choice { "longest replica" } else { "replica" };
    let (directory, it) =
        if names.len() == 1 { ("directory", "it") } else { ("directories", "each") };
    let mut text = format!(
        "move the empty {directory} of {} on broker {broker} out of log.dirs, and replace {it} with \
         a copy of its {source} on {}, without the index files",
        join_and(&names),
        join_all_with_noun("broker", &Vec::from_iter(sources))
    );
    if has_choice {
        text += ". Once that broker is stopped, `kraftlens audit` finds that replica if you pass \
                 the log directories of all nodes";
    }
    Fix::edit_files(text)
}

fn advise_after_election(all: &[Affected<'_>], violations: &mut Violations<'_>) {
    violations.add_note("an empty replica starts again at offset 0, so notify the topic owners");

    let backup = Fix::back_up_files("back it up before any broker starts on it");
    violations.add_fix_when(IF_DISK_EXISTS, backup);

    // If another replica can lead, the broker would truncate the old messages to match it.
    if all.iter().all(|it| it.partition.replica_count() == 1) {
        let ids: Vec<i32> = all.iter().map(|it| it.broker).sorted().dedup().collect();
        let brokers = join_all_with_noun("broker", &ids);
        let warning = "if you accept losing the messages that are only on the new disk";
        let stop = Fix::stop(Downtime::ForRepair, to_node_ids(&ids), format!("stop {brokers}"));
        violations.add_dangerous_fix(warning, stop);
        let mount = format!("mount the original disk to get the old messages back. {AUDIT_AGAIN}");
        violations.add_dangerous_fix(warning, mount);
    }
}
