use crate::base::text::named;
use crate::diagnosis::rules::framework::*;
use crate::model::analysis::LeaderCandidates;

pub(crate) const RULE: Rule = rule!("offline-partition", Severity::Error, Check::State(check), {
    title: "Partitions that are offline though brokers are up",
    summary: Summary::Named("partition", "{has|have} no leader"),
    meaning: "Clients cannot read or write them, and starting a broker is not enough. Partitions that only need a \
              broker to come back are reported under broker-down.",
    advice: "Start a broker that is in the ISR or the ELR of the partition. Only when none of them comes back, elect \
             a leader from the rest in an unclean election: records that it lacks are lost.",
    kafka_references: "ControllerMetadataMetrics, PartitionRegistration.hasLeader",
    server_log_messages: &["Cannot trigger unclean leader election for offline partition"],
});

named! {
    /// The outlook for an offline partition, best first.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    enum Outlook {
        /// An active controller elects a complete replica.
        CleanElection = "elected without loss",
        /// A complete replica is up, but Kafka does not consider it.
        ElectableFromElr = "can be elected without loss",
        /// An active controller elects one that lacks records.
        UncleanElection = "elected with loss",
        /// No replica is known to be complete.
        NoCompleteReplica = "no complete replica",
    }
}

impl Outlook {
    fn predict(checked: &PartitionContext<'_>) -> Self {
        let candidates = checked.candidates();
        if !candidates.electable.is_empty() {
            Self::CleanElection
        } else if checked.unclean_leader_in_elr().is_some() {
            Self::ElectableFromElr
        } else if checked.will_elect_unclean(&candidates.unclean) {
            Self::UncleanElection
        } else {
            Self::NoCompleteReplica
        }
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut first: Vec<(Outlook, PartitionContext<'_>)> = Vec::new();
    for &(topic, partition) in &context.unexplained_offline {
        let checked = PartitionContext::new(context, topic, partition, context.min_isr.topic_override(topic));
        let object =
            || (Id::Partition(topic.id(), partition.id()), Some(partition.leader_record()), describe_outlook(&checked));
        if !violations.add_lazy(object) {
            continue;
        }
        let outlook = Outlook::predict(&checked);
        violations.count_consequence(ConsequenceKind::Custom(outlook.name()));
        if first.iter().all(|(known, _)| *known != outlook) {
            first.push((outlook, checked));
        }
    }

    first.sort_by_key(|(outlook, _)| *outlook);
    for (outlook, checked) in first {
        violations.add_fix(fix_for(outlook, &checked));
    }
}

/// The fix for the first partition with this outlook.
fn fix_for(outlook: Outlook, checked: &PartitionContext<'_>) -> Fix {
    let LeaderCandidates { electable: ready, last_known_leader: last_known, unclean, .. } = checked.candidates();
    let name = checked.name();
    let election =
        checked.context.command(AdminCommand::ElectUnclean(checked.topic.name().to_string(), checked.state.id()));
    let leader = match outlook {
        Outlook::CleanElection => ready.first().copied(),
        Outlook::ElectableFromElr => checked.unclean_leader_in_elr(),
        Outlook::UncleanElection | Outlook::NoCompleteReplica => {
            last_known.filter(|id| unclean.contains(id)).or_else(|| unclean.first().copied())
        }
    };
    let leader = leader.map_or_else(|| "another broker".to_owned(), |id| format!("broker {id}"));
    match outlook {
        Outlook::CleanElection => {
            Fix::new(format!("check that a controller is active: it elects {leader} for {name} without loss"))
        }
        Outlook::ElectableFromElr => {
            Fix::new(format!("elect {leader} for {name}, which loses no committed record")).command(election)
        }
        Outlook::UncleanElection => {
            Fix::new(format!("wait: a controller elects {leader} for {name}, and any records it lacks are lost"))
        }
        Outlook::NoCompleteReplica => {
            Fix::new(format!("elect {leader} for {name}, which loses any records it lacks")).command(election)
        }
    }
}

/// Describes which replica can lead next, and whether records would be lost.
fn describe_outlook(checked: &PartitionContext<'_>) -> String {
    let LeaderCandidates { electable: ready, inactive_complete: awaited, last_known_leader: last_known, unclean } =
        checked.candidates();
    let describe_ids = |ids: &[i32]| checked.context.brokers.describe_ids(ids.iter().copied());
    let membership =
        |id: i32| if checked.view.isr.iter().any(|other| other == id) { "in the ISR" } else { "in the ELR" };
    let complete = describe_ids(&awaited);
    let unless_none = |text: String| if awaited.is_empty() { String::new() } else { text };
    if let Some(first) = ready.first() {
        let (list, others) = (membership(*first), unless_none(format!("; {complete} has all records too")));
        return format!("{first} is up and {list}: an active controller elects it without loss{others}");
    }
    if let Some(first) = checked.unclean_leader_in_elr() {
        return format!("{first} is up and in the ELR, so it has all committed records; {complete} is in the ISR");
    }
    if checked.will_elect_unclean(&unclean) {
        let (first, lost) = (unclean[0], unless_none(format!(": records that only {complete} has are lost")));
        return format!(
            "an active controller elects {first} although it lacks records, because unclean.leader.election.enable is \
             on{lost}"
        );
    }
    let alive = match (unclean.is_empty(), checked.state.replica_count()) {
        (false, _) => format!("up, but out of sync: {}", describe_ids(&unclean)),
        (true, 1) => "there is no other replica".to_owned(),
        (true, _) => "no other replica is up".to_owned(),
    };
    match (awaited.first(), last_known) {
        (Some(first), _) => {
            let one_of = if awaited.len() > 1 { "one of " } else { "" };
            format!("waits for {one_of}{complete}, {}; {alive}", membership(*first))
        }
        (None, Some(last)) => {
            let last = describe_ids(&[last]);
            format!("no replica is known to be complete; electing {last}, the last leader, may lose records")
        }
        (None, None) => format!("no replica is known to be complete; {alive}"),
    }
}
