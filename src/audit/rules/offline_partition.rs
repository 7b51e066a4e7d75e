use crate::analysis::Candidates;
use crate::audit::{Case, Check, Context, Rule, Summary, Violations};
use crate::kafka::tools::AdminCommand;
use crate::model::Id;
use crate::problem::{ConsequenceKind, Fix, RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "offline-partition", severity: Severity::Error },
    title: "Partitions that are offline though brokers are up",
    says: Summary::Named("partition", ["has no leader", "have no leader"]),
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
enum Fate {
    /// An active controller elects a complete replica.
    Elected,
    /// A complete replica is up, but Kafka does not consider it.
    Eligible,
    /// An active controller elects one that lacks records.
    Loses,
    /// No replica is known to be complete.
    Unknown,
}

impl Fate {
    fn of(case: &Case<'_>) -> Self {
        let candidates = case.candidates();
        if !candidates.ready.is_empty() {
            Self::Elected
        } else if case.eligible().is_some() {
            Self::Eligible
        } else if loses(case, &candidates.unclean) {
            Self::Loses
        } else {
            Self::Unknown
        }
    }

    fn words(self) -> &'static str {
        match self {
            Self::Elected => "elected without loss",
            Self::Eligible => "can be elected without loss",
            Self::Loses => "elected with loss",
            Self::Unknown => "no complete replica",
        }
    }
}

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let mut first: Vec<(Fate, Case<'_>)> = Vec::new();
    for &(topic, partition) in &context.offline {
        let case = Case::of(context, topic, partition, context.min_isr.of_topic(topic));
        let object = || (Id::Partition(topic.id(), partition.id()), Some(partition.leader_record()), next(&case));
        if !hits.add_if_room(object) {
            continue;
        }
        let fate = Fate::of(&case);
        hits.count_part(ConsequenceKind::Group(fate.words()));
        if first.iter().all(|(known, _)| *known != fate) {
            first.push((fate, case));
        }
    }
    hits.of(context.image().topics().partition_count() as u64);
    first.sort_by_key(|(fate, _)| *fate);
    for (fate, case) in first {
        hits.fix(help(fate, &case));
    }
}

/// The fix for the first partition with this outlook.
fn help(fate: Fate, case: &Case<'_>) -> Fix {
    let Candidates { ready, last_known, unclean, .. } = case.candidates();
    let name = format!("{}-{}", case.topic.name(), case.partition.id());
    let election = case.context.command(AdminCommand::ElectUnclean(case.topic.name().to_string(), case.partition.id()));
    let leader = match fate {
        Fate::Elected => ready.first().copied(),
        Fate::Eligible => case.eligible(),
        Fate::Loses | Fate::Unknown => {
            last_known.filter(|id| unclean.contains(id)).or_else(|| unclean.first().copied())
        }
    };
    let leader = leader.map_or_else(|| "another broker".to_owned(), |id| format!("broker {id}"));
    match fate {
        Fate::Elected => {
            Fix::new(format!("check that a controller is active: it elects {leader} for {name} without loss"))
        }
        Fate::Eligible => {
            Fix::new(format!("elect {leader} for {name}, which loses no committed record")).command(election)
        }
        Fate::Loses => {
            Fix::new(format!("wait: a controller elects {leader} for {name}, and any records it lacks are lost"))
        }
        Fate::Unknown => {
            Fix::new(format!("elect {leader} for {name}, which loses any records it lacks")).command(election)
        }
    }
}

/// Whether an unclean election will pick a live replica that lacks records.
// Kafka: ReplicationControlManager.maybeElectUncleanLeaders runs every few minutes.
fn loses(case: &Case<'_>, unclean: &[i32]) -> bool {
    !unclean.is_empty() && case.context.unclean.of_topic(case.topic)
}

/// Describes which replica can lead next, and whether records would be lost.
fn next(case: &Case<'_>) -> String {
    let Candidates { ready, awaited, last_known, unclean } = case.candidates();
    let named = |ids: &[i32]| case.context.brokers.words(ids.iter().copied());
    let from = |id: i32| match case.view.isr.iter().any(|other| other == id) {
        true => "in the ISR",
        false => "in the ELR",
    };
    if let Some(first) = ready.first() {
        let others = match awaited.is_empty() {
            true => String::new(),
            false => format!("; {} has all records too", named(&awaited)),
        };
        return format!("{first} is up and {}: an active controller elects it without loss{others}", from(*first));
    }
    if let Some(first) = case.eligible() {
        return format!(
            "{first} is up and in the ELR, so it has all committed records; {} is in the ISR",
            named(&awaited)
        );
    }
    if let (true, Some(first)) = (loses(case, &unclean), unclean.first()) {
        let lost = match awaited.is_empty() {
            true => String::new(),
            false => format!(": records that only {} has are lost", named(&awaited)),
        };
        return format!(
            "an active controller elects {first} although it lacks records, because unclean.leader.election.enable is \
             on{lost}"
        );
    }
    let alive = match (unclean.is_empty(), case.partition.replica_count()) {
        (false, _) => format!("up, but out of sync: {}", named(&unclean)),
        (true, 1) => "there is no other replica".to_owned(),
        (true, _) => "no other replica is up".to_owned(),
    };
    match (awaited.first(), last_known) {
        (Some(first), _) => {
            let one_of = if awaited.len() > 1 { "one of " } else { "" };
            format!("waits for {one_of}{}, {}; {alive}", named(&awaited), from(*first))
        }
        (None, Some(last)) => {
            format!(
                "no replica is known to be complete; electing {}, the last leader, may lose records",
                named(&[last])
            )
        }
        (None, None) => format!("no replica is known to be complete; {alive}"),
    }
}
