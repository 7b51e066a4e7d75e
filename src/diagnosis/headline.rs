//! The first line of an answer.

use super::rule_runner::operations::describe_in_one_sentence;
use super::rules::migration::migration_dual_write::rollback_condition;
use super::{Cause, Diagnosis, Scope, Situation};
use crate::base::problem::{Code, Severity};
use crate::base::sort::sorted_by_key;
use crate::base::text::{HumanTime, Thousands, counted, join_and, join_with_noun};
use crate::evidence::Cluster;
use crate::kafka::releases::NEWEST_RELEASE;
use crate::log::Break;
use crate::predict::{AdminObject, Loss, MessageLoss, Outcome, ReplicaFate};
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::path::PathBuf;

/// `1 error and 2 warnings`
pub(crate) fn count_by_severity(problems: &[&Cause]) -> String {
    let mut counts = Vec::new();
    for (severity, one, many) in [
        (Severity::Error, "error", "errors"),
        (Severity::Warning, "warning", "warnings"),
        (Severity::Info, "note", "notes"),
    ] {
        let count = problems.iter().filter(|it| it.problem.severity == severity).count();
        if count > 0 {
            counts.push(counted(Thousands(count as u64), one, many));
        }
    }
    join_and(counts)
}

impl Diagnosis {
    /// The answer: the worst problem, or the situation. The first line has at most two sentences.
    pub(crate) fn headline_lines(&self, cluster: &Cluster) -> Vec<String> {
        let Some(first) = self.actionable_causes().next() else {
            if let Some(lines) = self.unknown_health_lines() {
                return lines.to_vec();
            }
            if let Some(lines) = &self.unchecked_data_lines {
                return lines.to_vec();
            }
            if let Some(line) = self.describe_short_log(cluster) {
                return vec![line];
            }
            if cluster.has_unreadable_input || cluster.has_unread_archive {
                return self.partly_read_lines();
            }
            return self.no_problem_lines();
        };

        let mut lines = first.headline_lines(cluster, self);
        // The rules judged the state before the shutdown, so the shutdown is said first.
        let is_down =
            matches!(self.situation, Situation::Stopped { .. } | Situation::Starting { .. });
        if is_down && first.scope == Scope::State {
            if self.running_nodes_summary.is_some() {
                lines.insert(0, self.describe_situation());
            } else {
                lines[0] = format!("{} {}", self.describe_situation(), lines[0]);
            }
        }
        lines.extend(self.describe_doubt_about_copy(cluster));
        if let Some(unchecked) = &self.unchecked_data_lines {
            lines.push(unchecked.join(" "));
        }

        // Damage to the files comes first, and says itself what is missing.
        if let Some(unknown) = self.unknown_health_lines()
            && !first.is_error_on_disk()
        {
            lines.splice(0..0, unknown);
        }
        lines
    }

    /// What takes the place of an all-clear if some files could not be read.
    pub(crate) fn partly_read_lines(&self) -> Vec<String> {
        let line = "No problems found in the files that could be read.";
        vec![line.to_owned(), self.describe_situation()]
    }

    /// That the files cannot show the cluster's health, and then what to do about it.
    pub(crate) fn unknown_health_lines(&self) -> Option<[String; 2]> {
        let reason = self.broken_by?;
        let advice = match reason {
            Break::LeftOut(..) | Break::DetachedAfter(_) => {
                "Pass the entire __cluster_metadata-0 directory."
            }
            Break::Lost(..) | Break::DamagedSnapshot => "Pass the metadata of another node too.",
            Break::UndecodedRecords => "To judge the other records anyway, add --include-damaged.",
            Break::DamagedArchive => "Copy it again.",
        };
        Some([
            format!("These files cannot show the cluster's health, because {reason}."),
            format!("{advice} For the events that they do show, run `kraftlens history`."),
        ])
    }

    /// What a start would cost the cluster, for a headline about a cause. Empty for all but the
    /// worst.
    pub(crate) fn impact_of(&self, cause: &Cause) -> Impact {
        match &self.impact {
            Some((worst, impact)) if worst.is_same_problem(cause) => impact.clone(),
            _ => Impact::default(),
        }
    }

    /// Whether no other problem in the files can have a part in what a start would do.
    pub(crate) fn is_only_cause_on_disk(&self, cause: &Cause) -> bool {
        let on_disk = self.actionable_causes().filter(|it| it.scope != Scope::State);
        on_disk.eq([cause])
    }

    fn no_problem_lines(&self) -> Vec<String> {
        let situation = self.describe_situation();
        if self.has_code(Code::ZookeeperDirectory) {
            let text = "This log directory belongs to a broker in ZooKeeper mode. Its metadata is \
                        in ZooKeeper.";
            return vec![text.to_owned()];
        }
        if !self.situation.has_cluster_state() {
            return vec![situation];
        }
        if let Some(caveat) = self.no_problem_caveat() {
            return vec![situation, caveat];
        }

        if let Some(in_progress) = describe_in_one_sentence(&self.operations_in_progress()) {
            return match self.situation.time_of_state() {
                Some(time) if self.running_nodes_summary.is_none() => {
                    vec![format!("No problems found as of {}. {in_progress}", HumanTime(time))]
                }
                _ => vec![format!("No problems found. {in_progress}"), situation],
            };
        }

        match (&self.running_nodes_summary, &self.situation) {
            (Some(_), Situation::Running { .. }) => {}
            (Some(_), _) => return vec!["No problems found.".to_owned(), situation],
            (None, Situation::Running { last, has_later_records: false, .. })
                if last.time.0 >= 0 =>
            {
                let time = HumanTime(last.time);
                return vec![format!("No problems found as of the last record, {time}.")];
            }
            (None, _) => {
                if let Some(time) = self.situation.time_of_state() {
                    return vec![format!("No problems found as of {}.", HumanTime(time))];
                }
            }
        }
        vec![format!("No problems found. {situation}")]
    }

    /// `Found 1 error and 2 warnings as of TIME.`, and the situation if a time does not say it all.
    pub(crate) fn problems_heading(&self, problems: &[&Cause]) -> (String, Option<String>) {
        let found = format!("Found {}", count_by_severity(problems));
        if self.running_nodes_summary.is_none() {
            if let Some(time) = self.situation.time_of_state() {
                return (format!("{found} as of {}.", HumanTime(time)), None);
            }
            if matches!(self.situation, Situation::LogMissing | Situation::NeverStarted) {
                return (format!("{found}."), None);
            }
        }
        (format!("{found}."), Some(self.describe_situation()))
    }

    fn describe_dual_write(&self) -> String {
        let mut text = "The metadata has been migrated from ZooKeeper. You can still finalize the \
            migration or roll it back."
            .to_owned();
        if let Some(condition) = rollback_condition(self.audited_state.image()) {
            text += &format!(" Before a rollback, {condition}.");
        }
        text
    }

    /// What is worth saying instead of "No problems found", although no action is needed.
    pub fn no_problem_caveat(&self) -> Option<String> {
        if let Some(lines) = self.unknown_health_lines() {
            return Some(lines.join(" "));
        }
        if let Some(lines) = &self.unchecked_data_lines {
            return Some(lines.join(" "));
        }
        if self.ends_without_leader && matches!(self.situation, Situation::Running { .. }) {
            return Some("The quorum had no leader when these files were last written.".to_owned());
        }

        let mut events = self.outcome.nodes.iter().flat_map(|start| &start.metadata.events);
        let all_down =
            self.audited_state.image().cluster().brokers().values().all(|broker| broker.fenced);
        let refusal =
            events.find(|event| matches!(event.code, Code::DraftVersion | Code::UnsupportedLevel));

        match refusal {
            Some(event) if event.code == Code::DraftVersion => Some(format!(
                "Only a development build can load this log. Controllers up to Kafka \
                 {NEWEST_RELEASE} would fail to start."
            )),
            Some(_) => Some(
                "Kafka 4.x cannot start on this log until a snapshot covers its old \
                     metadata.version."
                    .to_owned(),
            ),
            None if self.has_code(Code::DeletedTopicData)
                && self.running_nodes_summary.is_none() =>
            {
                Some(
                    "The messages of a deleted topic are still in *-delete directories, which \
                     Kafka removes after a minute. If the deletion was a mistake, back them up \
                     for `kraftlens recover --undelete`."
                        .to_owned(),
                )
            }
            None if self.offline_partition_count() == 0 => {
                self.has_code(Code::MIGRATION_DUAL_WRITE).then(|| self.describe_dual_write())
            }
            None if all_down && matches!(self.situation, Situation::Stopped { .. }) => {
                Some("These files do not show the state before the shutdown.".to_owned())
            }
            None => Some(format!(
                "{} offline, waiting for a broker.",
                counted(
                    Thousands(self.offline_partition_count()),
                    "partition was",
                    "partitions were"
                )
            )),
        }
    }
}

/// Who is hurt according to the outcome of a start, as far as the worst problem does not say that
/// itself. So the largest loss is in the first line, whichever check comes first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Impact {
    /// A sentence about the cluster and its topics.
    pub main: Option<String>,
    /// A sentence about what could be lost on top of that.
    pub further: Option<String>,
    /// Whether these name the topics that could be lost.
    pub names_loss: bool,
}

impl Impact {
    pub(super) fn new(worst: &Cause, cluster: &Cluster, outcome: &Outcome) -> Self {
        if !worst.is_error_on_disk() || worst.may_explain_anything() {
            return Self::default();
        }

        let main = describe_impact(worst, cluster, outcome);
        let mut strayed = BTreeMap::new();
        let names_loss =
            is_loss_known(worst, cluster) && describe_lost_topics(cluster, outcome).is_some();
        if names_loss {
            strayed = count_lost_topic_messages(cluster, outcome);
        }
        let truncated = find_truncated_besides(&outcome.loss, &strayed);
        let further = describe_further_messages(worst, &truncated);
        let truncated = sum_counts(&truncated);

        // Incomplete replicas can cost more than the topics that the metadata would lose.
        let strayed = strayed.into_values().fold(0, u64::saturating_add);
        let has_two_counts = main.is_some() && further.is_some() && strayed > 0;
        if has_two_counts
            && truncated > strayed
            && worst.lost_messages().is_none()
            && outcome.quorum.has_majority != Some(false)
        {
            let messages = counted(Thousands(truncated), "message", "messages");
            let topics = describe_lost_topics(cluster, outcome);
            return Self {
                main: Some(format!("Incomplete replicas could lose up to {messages}.")),
                further: topics.map(|topics| format!("You could also lose {topics}.")),
                names_loss: true,
            };
        }
        Self { main, further, names_loss }
    }
}

/// A voter that is not here may have all records.
fn is_loss_known(cause: &Cause, cluster: &Cluster) -> bool {
    cause.scope == Scope::Quorum || cluster.absent_voters().is_empty()
}

fn describe_impact(cause: &Cause, cluster: &Cluster, outcome: &Outcome) -> Option<String> {
    let is_down = outcome.quorum.has_majority == Some(false);
    let is_loss_known = is_loss_known(cause, cluster);
    let topics = if is_loss_known { describe_lost_topics(cluster, outcome) } else { None };
    let drops_new_messages = is_loss_known && !outcome.data_ahead.is_empty();
    Some(match topics {
        Some(topics) if is_down => {
            format!("The cluster cannot start, and forcing it could lose {topics}.")
        }
        Some(topics) => format!("On startup, you could lose {topics}."),
        None if is_down && drops_new_messages => {
            "The cluster cannot start, and once it does, brokers could silently drop new messages."
                .to_owned()
        }
        None if is_down => "The cluster cannot start.".to_owned(),
        None if drops_new_messages => {
            "Once started, brokers could silently drop new messages.".to_owned()
        }
        None if is_loss_known && cause.problem.lost.is_none() => {
            match outcome.loss.offsets.first()? {
                (first, last) if first == last => {
                    format!("On startup, you could lose metadata offset {first}.")
                }
                (first, last) => {
                    format!("On startup, you could lose metadata offsets {first}-{last}.")
                }
            }
        }
        None => return None,
    })
}

/// `812 messages in orders and other topics`, the largest first.
fn describe_lost_topics(cluster: &Cluster, outcome: &Outcome) -> Option<String> {
    let loss = &outcome.loss;
    let mut counts = sum_by_topic(count_lost_topic_messages(cluster, outcome));
    for topic in loss.objects.iter().filter_map(AdminObject::as_topic) {
        counts.entry(topic).or_default();
    }

    let names = sorted_by_key(counts.keys().copied(), |name| Reverse(counts[name]));
    let largest = names.first()?;
    let messages = counts.values().copied().fold(0, u64::saturating_add);
    Some(match (messages, names.len()) {
        (0, ..=3) => join_with_noun("topic", &names),
        (0, count) => format!("{} topics, including {largest}", Thousands(count as u64)),
        (_, count) => {
            let messages = counted(Thousands(messages), "message", "messages");
            if count <= 3 {
                format!("{messages} in {}", join_and(counts.keys()))
            } else {
                format!("{messages} in {largest} and other topics")
            }
        }
    })
}

/// Messages by topic and partition number.
type MessageCounts<'a> = BTreeMap<(&'a str, i32), u64>;

/// The strayed messages of the topics that the metadata would lose.
fn count_lost_topic_messages<'a>(cluster: &Cluster, outcome: &'a Outcome) -> MessageCounts<'a> {
    let loss = &outcome.loss;
    let mut counts = count_strayed_by_partition(cluster, loss);

    // A replica without its topic ID is renamed too, but its topic stays, and its own problem
    // counts what that costs.
    let incomplete = outcome.incomplete_replicas().filter_map(|(_, it)| it.path.as_ref());
    let incomplete: HashSet<&PathBuf> = incomplete.collect();
    let others = loss.replicas.iter().filter(|replica| !incomplete.contains(&replica.path));
    let topics: HashSet<&str> = others.map(|replica| &*replica.topic).collect();
    counts.retain(|(topic, _), _| topics.contains(topic));
    counts
}

/// For each topic, the offsets in the longest strayed replica of each of its partitions.
pub(crate) fn count_strayed_messages<'a>(
    cluster: &Cluster,
    loss: &'a Loss,
) -> BTreeMap<&'a str, u64> {
    sum_by_topic(count_strayed_by_partition(cluster, loss))
}

fn count_strayed_by_partition<'a>(cluster: &Cluster, loss: &'a Loss) -> MessageCounts<'a> {
    let mut longest = MessageCounts::new();
    for replica in loss.replicas.iter().filter(|it| it.fate == ReplicaFate::RenamedToStray) {
        let count = longest.entry((&replica.topic, replica.partition)).or_default();
        let dir = cluster.nodes[replica.node].find_partition_dir(&replica.path);
        if let Some(log) = dir.and_then(|dir| dir.loaded_summary()) {
            let end = log.end_after_corrupt_batch.unwrap_or(log.end_offset);
            *count = end.0.abs_diff(log.start_offset.0).max(*count);
        }
    }
    longest
}

fn sum_by_topic(by_partition: MessageCounts<'_>) -> BTreeMap<&str, u64> {
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    for ((topic, _), count) in by_partition {
        let sum = counts.entry(topic).or_default();
        *sum = sum.saturating_add(count);
    }
    counts
}

fn count_messages(loss: &MessageLoss) -> u64 {
    loss.gone.union(&loss.at_risk).count()
}

/// What incomplete replicas cost each partition on top of its `strayed` messages, which may be the
/// same ones.
fn find_truncated_besides<'a>(
    loss: &'a Loss,
    strayed: &MessageCounts<'_>,
) -> Vec<(&'a MessageLoss, u64)> {
    let names =
        strayed.iter().map(|((topic, number), count)| (format!("{topic}-{number}"), *count));
    let by_name: BTreeMap<String, u64> = names.collect();

    let mut truncated = Vec::new();
    for messages in &loss.messages {
        let counted_already = by_name.get(&messages.partition).copied().unwrap_or(0);
        truncated.push((messages, count_messages(messages).saturating_sub(counted_already)));
    }
    truncated
}

fn sum_counts(truncated: &[(&MessageLoss, u64)]) -> u64 {
    truncated.iter().map(|(_, count)| *count).fold(0, u64::saturating_add)
}

/// What incomplete replicas cost in all, if that is more than a cause has counted.
fn describe_further_messages(cause: &Cause, truncated: &[(&MessageLoss, u64)]) -> Option<String> {
    let total = sum_counts(truncated);
    // Copying a running broker may explain all of it.
    let is_certain = truncated.iter().any(|(loss, _)| loss.is_certain);
    if !is_certain || total <= cause.lost_messages().unwrap_or(0) {
        return None;
    }

    let (worst, _) = truncated.iter().min_by_key(|(_, count)| Reverse(*count))?;
    let offsets = worst.gone.union(&worst.at_risk).describe();
    let messages = counted(Thousands(total), "message", "messages");
    let cost = match cause.lost_messages() {
        Some(_) => format!("could lose up to {messages} in total"),
        None => format!("could also lose up to {messages}"),
    };
    Some(format!(
        "Incomplete replicas {cost}. The worst affected is {} ({offsets}).",
        worst.partition
    ))
}
