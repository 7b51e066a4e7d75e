//! The details of an outage: which partitions it harms, and what is left of the quorum.

use super::outage_wording::{
    describe_further_assumptions, describe_impact, describe_stoppable_voters, part_name,
};
use super::row::{MAX_ROWS, StepRow};
use crate::answers::doubts::dead_node;
use crate::base::answer::Emphasis;
use crate::base::sort::sorted_by_key;
use crate::base::text::{
    MAX_LISTED, Thousands, counted, join_all_with_noun, join_and, join_examples, join_with_noun,
};
use crate::log::ServerProperties;
use crate::plan::{Assessment, Premises};
use crate::predict::outage::{AffectedPartition, Impact, Outage, RemainingVoters};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeSet;

const BROKER: &str = "Broker";

/// What `whatif` says about the files, whichever broker it is asked about.
#[derive(Debug)]
pub(crate) struct StopDoubts {
    has_unread_file: bool,
    /// A clause and a sentence.
    dead_node: Option<String>,
}

impl StopDoubts {
    /// The `given` files may be those of any nodes.
    pub(crate) fn new(
        Assessment { cluster, .. }: &Assessment,
        given: &[ServerProperties],
        has_unread_file: bool,
        is_past: bool,
    ) -> Self {
        let dead_node = if is_past { None } else { dead_node::find_doubt(cluster, given) };
        Self {
            has_unread_file: has_unread_file || cluster.has_unreadable_input,
            dead_node: dead_node.map(|caveat| caveat.summary),
        }
    }

    /// Harm that was found stands, unless a file could contradict it.
    fn describe_effect(&self, outage: &Outage<'_>) -> StepRow {
        let impact = describe_impact(outage);
        let text = if self.has_unread_file {
            format!("unknown, because a file was not read. By the others, {impact}")
        } else if outage.is_harmful() {
            impact
        } else if self.dead_node.is_some() {
            format!("unknown. As of the last record, {impact}")
        } else {
            return StepRow::new("Effect", impact);
        };
        StepRow::new("Effect", text).with_emphasis(Emphasis::Warning)
    }
}

/// What the page of a broker says about stopping it.
pub(crate) enum StopSummary {
    /// The files allow no prediction. This is a sentence.
    Unknown(String),
    /// The cluster must be repaired first. This is a sentence.
    Refused(String),
    Predicted {
        effect: StepRow,
        details: Vec<StepRow>,
    },
}

impl StopSummary {
    /// `is_incomplete` is whether the state lacks records.
    pub(crate) fn new(
        outage: &Outage<'_>,
        premises: &Premises,
        doubts: &StopDoubts,
        is_incomplete: bool,
    ) -> Self {
        if let Some(reason) = &premises.unknown_because {
            return Self::Unknown(format!("No prediction is possible. {reason}"));
        }
        if let Some(reason) = &premises.unsafe_because {
            return Self::Refused(format!("Repair this cluster first. {reason}"));
        }

        let mut details = Vec::new();
        if !outage.affected_partitions.is_empty() {
            details.push(StepRow::new("Topics", describe_topics(outage)));
        }
        details.extend(outage_summary_rows(outage));
        if let Some(assumed) = describe_further_assumptions(outage) {
            details.push(StepRow::new("Assumed", assumed));
        }
        if is_incomplete {
            let text = "some records, which are missing or cannot be read";
            details.push(StepRow::new("Not checked", text).with_emphasis(Emphasis::Warning));
        }
        details.extend(doubts.dead_node.as_deref().map(StepRow::note));
        Self::Predicted { effect: doubts.describe_effect(outage), details }
    }
}

fn describe_topics(outage: &Outage<'_>) -> String {
    const MAX_NAMED: usize = 3;
    let mut topics = outage.affected_partitions.iter().map(|it| it.topic.name()).unique();
    let mut parts: Vec<String> = topics.by_ref().take(MAX_NAMED).map(ToString::to_string).collect();
    if let more @ 1.. = topics.count() {
        parts.push(format!("{} more", Thousands(more as u64)));
    }
    join_and(parts)
}

/// The failure of each broker and each rack in turn.
pub(crate) fn rows_of_each(brokers: &[Outage<'_>], racks: &[Outage<'_>]) -> Vec<StepRow> {
    let mut rows = part_rows(BROKER, brokers, describe_broker_outage);
    rows.extend(part_rows("Rack", racks, describe_impact));
    if let Some(first) = brokers.first() {
        rows.extend(controller_rows(first));
    }
    rows.extend(coordinator_row(brokers));
    rows
}

/// The first broker, or else rack, whose failure harms partitions, as `whatif` takes it.
pub(crate) fn first_harmful_part(brokers: &[Outage<'_>], racks: &[Outage<'_>]) -> Option<String> {
    let harms_partitions = |outage: &&Outage<'_>| !outage.affected_partitions.is_empty();
    let broker = brokers.iter().find(harms_partitions).map(|it| part_name(it).to_owned());
    let rack = racks.iter().find(harms_partitions).map(|it| format!("rack:{}", part_name(it)));
    broker.or(rack)
}

/// What must come before these outages, if an internal topic has grown.
fn coordinator_row(outages: &[Outage<'_>]) -> Option<StepRow> {
    outages.iter().find(|outage| !outage.would_move_coordinators.is_empty())?;
    let text = "Partitions were added to an internal topic, and a broker reads their count on \
        startup. Before any broker restarts, take the steps that `kraftlens audit` shows.";
    Some(StepRow::help(text))
}

/// A row for each broker or rack. If they are too many, the worst come first, and those with the
/// same impact share a row.
fn part_rows(noun: &str, all: &[Outage<'_>], describe: fn(&Outage<'_>) -> String) -> Vec<StepRow> {
    const MAX_NAMES_IN_LABEL: usize = 3;
    let is_shortened = all.len() > MAX_ROWS;
    let mut outages: Vec<&Outage<'_>> = all.iter().collect();
    if is_shortened {
        outages.sort_by_cached_key(|outage| Reverse(harm_rank(outage)));
    }

    let mut groups: Vec<(String, Vec<&Outage<'_>>)> = Vec::new();
    for outage in outages {
        let text = describe(outage);
        match groups.iter_mut().find(|(other, _)| is_shortened && *other == text) {
            Some((_, members)) => members.push(outage),
            None => groups.push((text, vec![outage])),
        }
    }

    let left_out = groups.split_off(groups.len().min(MAX_ROWS));
    let mut rows = Vec::new();
    for (mut text, members) in groups {
        let names: Vec<&str> = members.iter().map(|outage| part_name(outage)).collect();
        let is_harmful = members.iter().any(|outage| outage.is_harmful());
        let mut label = join_all_with_noun(noun, &names);
        // A label cannot be wrapped.
        if names.len() > MAX_NAMES_IN_LABEL {
            label = format!("{} {}s", names.len(), noun.to_lowercase());
            text += &format!(" (each of {})", join_and(&names));
        }
        let emphasis = if is_harmful { Emphasis::Warning } else { Emphasis::Plain };
        rows.push(StepRow::new(label, text).with_emphasis(emphasis));
    }

    let left_out: Vec<&Outage<'_>> = left_out.into_iter().flat_map(|(_, group)| group).collect();
    if !left_out.is_empty() {
        let mut text = format!("and {} more (use -o json)", Thousands(left_out.len() as u64));
        let harmful = left_out.iter().filter(|outage| outage.is_harmful());
        let names = Vec::from_iter(harmful.map(|outage| part_name(outage)));
        // The headline names all the brokers that can stop, but not all such racks.
        if noun == BROKER && names.len() > MAX_LISTED {
            text += &format!("; the cluster cannot afford to lose {} of these", names.len());
        } else if !names.is_empty() {
            let names = join_and(names);
            text += &format!("; of these, the cluster cannot afford to lose {names}");
        }
        rows.push(StepRow::new("", text));
    }
    rows
}

/// Orders outages by the harm they do. The fields are in order of importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct HarmRank {
    endangers_quorum: bool,
    /// How many partitions have each impact, the worst impact first.
    partition_counts: [u64; 5],
    is_harmful: bool,
    is_open: bool,
    is_already_down: bool,
}

fn harm_rank(outage: &Outage<'_>) -> HarmRank {
    let impacts = [
        Impact::UncleanElection,
        Impact::NoLeader,
        Impact::LosesLastReplica,
        Impact::PossibleLoss,
        Impact::UnderMinIsr,
    ];
    HarmRank {
        endangers_quorum: outage.loses_quorum() || outage.quorum.is_at_risk(),
        partition_counts: impacts.map(|it| outage.counts_by_impact.get(&it).copied().unwrap_or(0)),
        is_harmful: outage.is_harmful(),
        is_open: !outage.possible_harm().is_empty(),
        is_already_down: outage.includes_fenced_broker(),
    }
}

fn describe_broker_outage(outage: &Outage<'_>) -> String {
    let text = describe_impact(outage);
    if outage.includes_fenced_broker() {
        return format!("already down; if its data is lost, {text}");
    }
    text
}

/// Which voters can be shut down. `any` is any outage of the cluster.
fn controller_rows(any: &Outage<'_>) -> Vec<StepRow> {
    let mut rows = Vec::new();
    let outages = Outage::of_each_voter(&any.cluster);
    for (voter, outage) in &outages {
        if let Some(harm) = outage.describe_cut_off() {
            rows.push(
                StepRow::new(format!("Controller {voter}"), harm).with_emphasis(Emphasis::Warning),
            );
        }
    }
    if rows.is_empty() {
        rows.push(StepRow::new("Controllers", describe_stoppable_voters(&any.quorum)));
    }
    rows
}

/// The failure of the components that were named.
pub(crate) fn rows_of_one(outage: &Outage<'_>) -> Vec<StepRow> {
    let mut rows: Vec<StepRow> = if outage.affected_partitions.len() > MAX_ROWS {
        let by_impact = outage.counts_by_impact.keys().map(|impact| impact_row(outage, *impact));
        by_impact.chain(start_order_row(outage)).collect()
    } else {
        outage.affected_partitions.iter().map(|affected| partition_row(outage, affected)).collect()
    };
    rows.push(quorum_row(&outage.quorum));
    if !outage.quorum.unregistered.is_empty() {
        let voters = join_with_noun("voter", &outage.quorum.unregistered);
        rows.push(StepRow::new("Unregistered", format!("{voters}, not counted")));
    }
    rows.extend(outage_summary_rows(outage));
    rows.extend(coordinator_row(std::slice::from_ref(outage)));
    rows
}

/// The topics that suffer one kind of harm, those with the most partitions first.
fn impact_row(outage: &Outage<'_>, impact: Impact) -> StepRow {
    const MAX_TOPICS: usize = 3;
    let affected = outage.affected_partitions.iter().filter(|it| it.impact == impact);
    let counts = affected.map(|it| it.topic.name()).counts();
    let topics = sorted_by_key(counts, |&(name, count)| (Reverse(count), name));

    let mut parts = Vec::new();
    for (name, count) in topics.iter().take(MAX_TOPICS) {
        parts.push(format!("{name} ({})", Thousands(*count as u64)));
    }
    if let more @ 1.. = (topics.len() - parts.len()) as u64 {
        parts.push(counted(Thousands(more), "more topic", "more topics") + " (use -o json)");
    }

    let (label, emphasis) = match impact {
        Impact::UncleanElection => ("Lost messages", Emphasis::Error),
        Impact::NoLeader => ("Offline", Emphasis::Error),
        Impact::LosesLastReplica => ("Last replica", Emphasis::Error),
        Impact::PossibleLoss => ("At risk", Emphasis::Error),
        Impact::UnderMinIsr | Impact::PossiblyUnderMinIsr => ("Under min ISR", Emphasis::Warning),
    };
    StepRow::new(label, join_and(parts)).with_emphasis(emphasis)
}

/// Warns of the offline topics that would elect whichever replica is back first.
fn start_order_row(outage: &Outage<'_>) -> Option<StepRow> {
    let mut topics = BTreeSet::new();
    for affected in outage.affected_partitions.iter().filter(|it| it.leader_after.is_none()) {
        let outcome = outage.predict_election(affected.topic, affected.partition);
        let complete = outcome.candidates.electable_once_active.len();
        let depends_on_order = outage.cluster.unclean_policy.is_enabled(affected.topic)
            && outage.count_electable_on_return(affected, complete) < complete;
        if depends_on_order || (complete > 0 && !outcome.unclean_on_return.is_empty()) {
            topics.insert(affected.topic.name());
        }
    }
    if topics.is_empty() {
        return None;
    }

    let topics = join_examples(topics);
    let text =
        format!("messages of {topics} could be lost if a replica that is behind is back first");
    Some(StepRow::new("Start order", text).with_emphasis(Emphasis::Error))
}

/// What the simulation could not know, and who takes over.
fn outage_summary_rows(outage: &Outage<'_>) -> Vec<StepRow> {
    let mut rows = Vec::new();
    if outage.affected_partitions.iter().take(MAX_ROWS).any(|it| outage.may_elect_uncleanly(it)) {
        let text = "If unclean.leader.election.enable is set on the controllers, other replicas \
             would take over and messages would be lost. To confirm, pass --server-properties \
             FILE.";
        rows.push(StepRow::note(text).with_emphasis(Emphasis::Warning));
    }
    // A yes has this in its headline.
    if outage.is_harmful() && !outage.assumptions.metadata_elsewhere.is_empty() {
        let brokers = Vec::from_iter(&outage.assumptions.metadata_elsewhere);
        let text = format!(
            "If the metadata log of {} is in that directory, the whole node would stop.",
            join_with_noun("broker", &brokers)
        );
        rows.push(StepRow::note(&text).with_emphasis(Emphasis::Warning));
    }
    if outage.loses_quorum()
        && outage.partitions_losing_replica > outage.affected_partitions.len() as u64
    {
        let text = "Once the quorum is lost, no leader can be elected and no ISR can shrink. Any \
             partition that loses a replica could go offline or stop accepting writes.";
        rows.push(StepRow::note(text).with_emphasis(Emphasis::Warning));
    }
    if !outage.new_leaders_by_broker.is_empty() {
        let leaders =
            sorted_by_key(&outage.new_leaders_by_broker, |(_, count)| Reverse(**count)).into_iter();
        let leaders =
            leaders.map(|(broker, count)| format!("{} on broker {broker}", Thousands(*count)));
        rows.push(StepRow::new("New leaders", join_examples(leaders)));
    }
    if !outage.could_be_cut_off.is_empty() {
        rows.push(StepRow::note(
            "A broker that is cut off is fenced, and its replicas go offline.",
        ));
        let text = format!(
            "First change {} so that {} can reach every voter. This takes a restart.",
            join_and(&outage.cut_off_by),
            join_with_noun("node", &outage.could_be_cut_off)
        );
        rows.push(StepRow::help(&text));
    }
    rows
}

/// A partition that is harmed.
pub(crate) fn partition_row(outage: &Outage<'_>, affected: &AffectedPartition<'_>) -> StepRow {
    let outcome = outage.predict_election(affected.topic, affected.partition);
    let complete = &outcome.candidates.electable_once_active;
    let text = match affected.leader_after {
        Some(leader) if affected.impact == Impact::UncleanElection => match complete.as_slice() {
            [] => format!("broker {leader} would lead, and may lack messages"),
            others => format!(
                "broker {leader} would lead; messages that only {} had would be lost",
                join_or(others)
            ),
        },
        Some(leader) if affected.impact == Impact::PossibleLoss => {
            format!("broker {leader} leads, and may lack messages that the stopped replica has")
        }
        Some(leader) => {
            let count = outcome.isr.len();
            let min = affected.min_isr.0;
            format!(
                "broker {leader} would lead with {count} in the ISR; min.insync.replicas is {min}"
            )
        }
        None => {
            let depends_on_order =
                outage.count_electable_on_return(affected, complete.len()) < complete.len();
            let allows_unclean = outage.cluster.unclean_policy.is_enabled(affected.topic);
            let until = match complete.as_slice() {
                [] => "offline: no replica is known to have all messages".to_owned(),
                others if depends_on_order => {
                    format!(
                        "offline until broker {} is back, whichever stopped last",
                        join_or(others)
                    )
                }
                others => format!("offline until broker {} is back", join_or(others)),
            };
            match outcome.candidates.out_of_sync_active.as_slice() {
                [] if depends_on_order && allows_unclean => {
                    format!("{until}; messages could be lost if another is back first")
                }
                [] if !complete.is_empty() && !outcome.unclean_on_return.is_empty() => format!(
                    "{until}; messages would be lost if broker {} is back first",
                    join_or(&outcome.unclean_on_return)
                ),
                [] => until,
                others => format!("{until}; broker {} lacks messages", join_or(others)),
            }
        }
    };
    let emphasis =
        if affected.impact == Impact::UnderMinIsr { Emphasis::Warning } else { Emphasis::Error };
    StepRow::new(format!("{}-{}", affected.topic.name(), affected.partition.id()), text)
        .with_emphasis(emphasis)
}

/// Ids of which any will do: `1, 2 or 3`.
fn join_or(all: &[i32]) -> String {
    join_and(all).replace(" and ", " or ")
}

fn quorum_row(voters: &RemainingVoters) -> StepRow {
    let left = voters.votes();
    let all = counted(voters.all.len(), "voter", "voters");
    let counts = format!("{left} of {all} left, {} needed", voters.majority);
    match voters.has_majority {
        None if voters.all.is_empty() => StepRow::new("Quorum", "unknown: the log names no voters"),
        None if voters.is_at_risk() => {
            let address = voters.shared_address.as_deref().unwrap_or_default();
            StepRow::new("Quorum", format!("{counts}, but several have the address {address}"))
                .with_emphasis(Emphasis::Error)
        }
        None if voters.voters_with_unknown_rack.is_empty() => {
            let text = format!("{counts}, but not all of them may be controllers");
            StepRow::new("Quorum", text).with_emphasis(Emphasis::Warning)
        }
        None => {
            let unplaced = join_with_noun("controller", &voters.voters_with_unknown_rack);
            let text = format!("{counts}, but {unplaced} may be in that rack");
            StepRow::new("Quorum", text).with_emphasis(Emphasis::Warning)
        }
        Some(true) if voters.leader_gone == Some(true) => {
            StepRow::new("Quorum", format!("{counts}; a new leader would be elected"))
        }
        Some(true) => StepRow::new("Quorum", counts),
        Some(false) => StepRow::new(
            "Quorum",
            format!("{counts}: the metadata cannot change until a majority is back"),
        )
        .with_emphasis(Emphasis::Error),
    }
}
