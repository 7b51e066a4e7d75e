use crate::base::text::named;
use crate::diagnosis::causes::lossy_election::prevent_unclean_elections;
use crate::diagnosis::rules::directory_assignment::replaced_directory::awaits_empty_leader;
use crate::diagnosis::rules::framework::*;
use crate::model::availability::LeaderCandidates;

pub(crate) const RULE: Rule = rule!("offline-partition", Severity::Error, Check::State(check), {
    title: "Partitions that are offline even though brokers are up",
    summary: SummaryTemplate::WithNames("partition", "{has|have} no leader"),
    meaning:
        "Clients cannot produce to or consume from these partitions, and starting a broker is not \
         enough to fix them. Partitions that are only waiting for a broker to come back are \
         reported as broker-down.",
    advice:
        "Keep unclean.leader.election.enable false for the topic until you have decided.\n\
         Bring back a broker that is in the partition's ISR or ELR. First run `kraftlens audit` \
         on the directories of all nodes to see whether that is safe, and in what order to \
         start them.\n\
         Only if none of those brokers can come back, back up the partition on every broker that \
         still has it, and then run an unclean election. Kafka does not choose the longest log, \
         and any messages that the new leader does not have are lost.",
    kafka_references: "ControllerMetadataMetrics, PartitionRegistration.hasLeader",
    properties: [Transient, FollowsShutdown],
});

named! {
    /// What an election would do for an offline partition, best first.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    enum ElectionPrediction {
        /// An active controller elects a complete replica.
        CleanElection = "that would get a leader from the ISR or ELR",
        /// A complete replica is up, but Kafka does not consider it.
        ManualElectionFromElr = "that can be given a leader from the ELR",
        /// An active controller elects one that lacks records.
        UncleanElection = "that would get a leader but lose messages",
        /// No replica is known to be complete.
        NoCompleteReplica = "with no complete replica",
    }
}

impl ElectionPrediction {
    fn predict(partition: &PartitionContext<'_>) -> Self {
        let leader_candidates = partition.leader_candidates();
        if !leader_candidates.electable.is_empty() {
            Self::CleanElection
        } else if partition.lossless_unclean_candidate().is_some() {
            Self::ManualElectionFromElr
        } else if partition.will_elect_unclean(&leader_candidates.out_of_sync_active) {
            Self::UncleanElection
        } else {
            Self::NoCompleteReplica
        }
    }
}

pub(crate) fn predicted_consequence(partition: &PartitionContext<'_>) -> ConsequenceKind {
    ConsequenceKind::Custom(ElectionPrediction::predict(partition).name())
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut first_by_prediction = BTreeMap::new();
    let mut endangered_topics = BTreeSet::new();
    for &(topic, state) in &context.unexplained_offline {
        let partition =
            PartitionContext::new(context, topic, state, context.min_isr.topic_override(topic));
        if awaits_empty_leader(&partition) {
            continue;
        }

        let object = || {
            (
                Id::Partition(topic.id(), state.id()),
                Some(state.leader_record()),
                describe_prediction(&partition),
            )
        };
        if !violations.add_lazy(object) {
            continue;
        }
        let prediction = ElectionPrediction::predict(&partition);
        violations.increment_consequence(ConsequenceKind::Custom(prediction.name()), 1);
        if prediction == ElectionPrediction::UncleanElection && may_be_elected_now(&partition) {
            endangered_topics.insert(&**topic.name());
        }
        let (_, count) = first_by_prediction.entry(prediction).or_insert((partition, 0));
        *count += 1;
    }

    if context.is_before_shutdown {
        violations.set_summary_template(SummaryTemplate::WithNames("partition", "had no leader"));
    }
    for fix in prevent_unclean_elections(context.image(), &endangered_topics) {
        violations.add_fix(fix);
    }
    for (prediction, (partition, count)) in first_by_prediction {
        violations.add_fix(fix_for(prediction, &partition, count));
    }
}

/// Whether a replica that is out of sync may still be running. Otherwise, the order of the start
/// decides who leads.
fn may_be_elected_now(partition: &PartitionContext<'_>) -> bool {
    let context = partition.context;
    let mut candidates = partition.leader_candidates().out_of_sync_active.into_iter();
    !context.is_before_shutdown
        && candidates.any(|id| context.presence(id).is_none_or(Presence::is_alive))
}

/// The fix for the first of `count` partitions with this prediction.
fn fix_for(prediction: ElectionPrediction, partition: &PartitionContext<'_>, count: u64) -> Fix {
    let LeaderCandidates { electable, last_known_leader, out_of_sync_active, .. } =
        partition.leader_candidates();
    let mut name = partition.name().to_string();
    if count > 1 {
        name += &format!(" (one of {} such partitions)", Thousands(count));
    }
    let topic = partition.topic.name().to_string();
    let id = partition.state.id();
    let election =
        partition.context.admin_command(AdminCommand::ElectUnclean { topic, partition: id });
    let leader = match prediction {
        ElectionPrediction::CleanElection => electable.first().copied(),
        ElectionPrediction::ManualElectionFromElr => partition.lossless_unclean_candidate(),
        ElectionPrediction::UncleanElection | ElectionPrediction::NoCompleteReplica => {
            last_known_leader
                .filter(|id| out_of_sync_active.contains(id))
                .or_else(|| out_of_sync_active.first().copied())
        }
    };
    let leader = leader.map_or_else(|| "another broker".to_owned(), |id| format!("broker {id}"));
    match prediction {
        ElectionPrediction::CleanElection => Fix::wait(format!(
            "wait for the controller to elect {leader} for {name}. If it has not after the next \
             leader balancing, check that there is an active controller"
        )),
        ElectionPrediction::ManualElectionFromElr => Fix::new(format!(
            "elect {leader} as leader of {name}. If its log directory is intact, it has all \
             committed messages"
        ))
        .command(election),
        ElectionPrediction::UncleanElection => Fix::inspect(format!(
            "run `kraftlens audit` on all nodes afterwards, to see how to give {name} a leader"
        )),
        ElectionPrediction::NoCompleteReplica => Fix::new(format!(
            "elect {leader} as leader of {name}. Any messages that broker does not have would be \
             lost"
        ))
        .last_resort("if you accept the loss")
        .command(election),
    }
}

/// Describes which replica can lead next, and whether records would be lost.
fn describe_prediction(partition: &PartitionContext<'_>) -> String {
    let LeaderCandidates {
        electable,
        electable_once_active: awaited,
        last_known_leader,
        out_of_sync_active,
    } = partition.leader_candidates();
    let describe_ids = |ids: &[i32]| partition.context.brokers.describe_ids(ids.iter().copied());
    let membership = |id: i32| {
        if partition.view.isr.iter().any(|other| other == id) { "in the ISR" } else { "in the ELR" }
    };
    let complete = describe_ids(&awaited);
    let unless_none = |text: String| if awaited.is_empty() { String::new() } else { text };
    if let Some(first) = electable.first() {
        let list = membership(*first);
        let others = unless_none(format!("; broker {complete} is eligible too"));
        return format!(
            "broker {first} is up and {list}, so an active controller would elect it{others}"
        );
    }
    if let Some(first) = partition.lossless_unclean_candidate() {
        return format!("broker {first} is up and in the ELR; broker {complete} is in the ISR");
    }
    if partition.will_elect_unclean(&out_of_sync_active) {
        let first = out_of_sync_active[0];
        let lost =
            unless_none(format!("; messages that are only on broker {complete} would be lost"));
        return format!(
            "an active controller would elect broker {first} even though it is missing messages, \
             because unclean.leader.election.enable is true{lost}"
        );
    }

    let alive = if !out_of_sync_active.is_empty() {
        format!("up but not in the ISR: {}", describe_ids(&out_of_sync_active))
    } else if partition.state.replica_count() == 1 {
        "there is no other replica".to_owned()
    } else {
        "no other replica is up".to_owned()
    };
    match (awaited.first(), last_known_leader) {
        (Some(first), _) => {
            let one_of = if awaited.len() > 1 { "one of brokers " } else { "broker " };
            format!("waiting for {one_of}{complete}, {}; {alive}", membership(*first))
        }
        (None, Some(last)) => {
            let last = describe_ids(&[last]);
            format!(
                "no replica is known to be complete; electing the last leader, broker {last}, \
                 could lose messages"
            )
        }
        (None, None) => format!("no replica is known to be complete; {alive}"),
    }
}
