use crate::base::problem::{ConsequenceKind, Fix, RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, PartitionContext, Rule, Summary, Violations};
use crate::kafka::tools::AdminCommand;
use crate::model::Id;
use crate::model::analysis::LeaderCandidates;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "offline-partition", severity: Severity::Error },
    title: "Partitions that are offline though brokers are up",
    summary: Summary::Named("partition", ["has no leader", "have no leader"]),
    meaning: "Clients cannot read or write them, and starting a broker is not enough. Partitions that only need a \
              broker to come back are reported under broker-down.",
    advice: "Start a broker that is in the ISR or the ELR of the partition. Only when none of them comes back, elect \
             a leader from the rest in an unclean election: records that it lacks are lost.",
    kafka: "ControllerMetadataMetrics, PartitionRegistration.hasLeader",
    messages: &["Cannot trigger unclean leader election for offline partition"],
    check: Check::State(check),
};

/// The outlook for an offline partition, best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ElectionOutlook {
    /// An active controller elects a complete replica.
    Elected,
    /// A complete replica is up, but Kafka does not consider it.
    Eligible,
    /// An active controller elects one that lacks records.
    ElectedWithLoss,
    /// No replica is known to be complete.
    Unknown,
}

impl ElectionOutlook {
    fn predict(checked: &PartitionContext<'_>) -> Self {
        let candidates = checked.candidates();
        if !candidates.ready.is_empty() {
            Self::Elected
        } else if checked.eligible_leader().is_some() {
            Self::Eligible
        } else if will_elect_unclean(checked, &candidates.unclean) {
            Self::ElectedWithLoss
        } else {
            Self::Unknown
        }
    }

    fn label(self) -> &'static str {
        match self {
            Self::Elected => "elected without loss",
            Self::Eligible => "can be elected without loss",
            Self::ElectedWithLoss => "elected with loss",
            Self::Unknown => "no complete replica",
        }
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut first: Vec<(ElectionOutlook, PartitionContext<'_>)> = Vec::new();
    for &(topic, partition) in &context.offline {
        let checked = PartitionContext::new(context, topic, partition, context.min_isr.topic_override(topic));
        let object =
            || (Id::Partition(topic.id(), partition.id()), Some(partition.leader_record()), describe_outlook(&checked));
        if !violations.add_lazy(object) {
            continue;
        }
        let outlook = ElectionOutlook::predict(&checked);
        violations.count_consequence(ConsequenceKind::Group(outlook.label()));
        if first.iter().all(|(known, _)| *known != outlook) {
            first.push((outlook, checked));
        }
    }
    violations.set_total(context.image().topics().partition_count() as u64);
    first.sort_by_key(|(outlook, _)| *outlook);
    for (outlook, checked) in first {
        violations.add_fix(fix_for(outlook, &checked));
    }
}

/// The fix for the first partition with this outlook.
fn fix_for(outlook: ElectionOutlook, checked: &PartitionContext<'_>) -> Fix {
    let LeaderCandidates { ready, last_known, unclean, .. } = checked.candidates();
    let name = format!("{}-{}", checked.topic.name(), checked.state.id());
    let election =
        checked.context.command(AdminCommand::ElectUnclean(checked.topic.name().to_string(), checked.state.id()));
    let leader = match outlook {
        ElectionOutlook::Elected => ready.first().copied(),
        ElectionOutlook::Eligible => checked.eligible_leader(),
        ElectionOutlook::ElectedWithLoss | ElectionOutlook::Unknown => {
            last_known.filter(|id| unclean.contains(id)).or_else(|| unclean.first().copied())
        }
    };
    let leader = leader.map_or_else(|| "another broker".to_owned(), |id| format!("broker {id}"));
    match outlook {
        ElectionOutlook::Elected => {
            Fix::new(format!("check that a controller is active: it elects {leader} for {name} without loss"))
        }
        ElectionOutlook::Eligible => {
            Fix::new(format!("elect {leader} for {name}, which loses no committed record")).command(election)
        }
        ElectionOutlook::ElectedWithLoss => {
            Fix::new(format!("wait: a controller elects {leader} for {name}, and any records it lacks are lost"))
        }
        ElectionOutlook::Unknown => {
            Fix::new(format!("elect {leader} for {name}, which loses any records it lacks")).command(election)
        }
    }
}

/// Whether an unclean election will pick a live replica that lacks records.
// Kafka: ReplicationControlManager.maybeElectUncleanLeaders runs every few minutes.
fn will_elect_unclean(checked: &PartitionContext<'_>, unclean: &[i32]) -> bool {
    !unclean.is_empty() && checked.context.unclean_elections.is_enabled(checked.topic)
}

/// Describes which replica can lead next, and whether records would be lost.
fn describe_outlook(checked: &PartitionContext<'_>) -> String {
    let LeaderCandidates { ready, inactive: awaited, last_known, unclean } = checked.candidates();
    let describe_ids = |ids: &[i32]| checked.context.brokers.describe_ids(ids.iter().copied());
    let membership = |id: i32| match checked.view.isr.iter().any(|other| other == id) {
        true => "in the ISR",
        false => "in the ELR",
    };
    if let Some(first) = ready.first() {
        let others = match awaited.is_empty() {
            true => String::new(),
            false => format!("; {} has all records too", describe_ids(&awaited)),
        };
        return format!(
            "{first} is up and {}: an active controller elects it without loss{others}",
            membership(*first)
        );
    }
    if let Some(first) = checked.eligible_leader() {
        return format!(
            "{first} is up and in the ELR, so it has all committed records; {} is in the ISR",
            describe_ids(&awaited)
        );
    }
    if let (true, Some(first)) = (will_elect_unclean(checked, &unclean), unclean.first()) {
        let lost = match awaited.is_empty() {
            true => String::new(),
            false => format!(": records that only {} has are lost", describe_ids(&awaited)),
        };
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
            format!("waits for {one_of}{}, {}; {alive}", describe_ids(&awaited), membership(*first))
        }
        (None, Some(last)) => {
            format!(
                "no replica is known to be complete; electing {}, the last leader, may lose records",
                describe_ids(&[last])
            )
        }
        (None, None) => format!("no replica is known to be complete; {alive}"),
    }
}
