//! The page of `whatif`.

use crate::base::sort::sorted_by_key;
use crate::base::text::{
    HumanTime, Thousands, counted, join_all, join_all_with_noun, join_and, join_with_noun,
    to_sentence,
};
use crate::plan::Premises;
use crate::predict::outage::{
    AffectedPartition, Impact, Outage, OutageAssumptions, PossibleHarm, RemainingVoters,
};
use crate::render::{Page, Row, Tone};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// How many brokers or partitions are shown; JSON has them all.
const MAX_ROWS: usize = 12;

/// The first rows, and a count of the others, which are not built.
pub(super) fn capped_rows(all: impl ExactSizeIterator<Item = Row>) -> Vec<Row> {
    let more = all.len().saturating_sub(MAX_ROWS);
    let rest = (more > 0)
        .then(|| Row::new("", format!("and {} more (use -o json)", Thousands(more as u64))));
    all.take(MAX_ROWS).chain(rest).collect()
}

/// Says which state a page is based on, if the log ends with a shutdown.
pub(crate) fn describe_shutdown(premises: &Premises) -> Option<String> {
    let (shutdown, before) = premises.shutdown.as_ref()?;
    Some(if before.image().cluster().brokers().values().all(|broker| broker.fenced) {
        "The cluster is shut down, and these files do not have its earlier state.".to_owned()
    } else {
        format!("This is based on the state before the shutdown at {}.", HumanTime(shutdown.time))
    })
}

/// The failure of each broker and each rack in turn. `command` makes the command line that shows a
/// single part.
pub(crate) fn each_outage_page(
    brokers: &[Outage<'_>],
    racks: &[Outage<'_>],
    command: impl Fn(&str) -> String,
) -> Page {
    let mut page = Page::default();
    let (mut headline, tone) = describe_safe_brokers(brokers);
    let needed: Vec<&str> = racks.iter().filter(|rack| rack.is_harmful()).map(part_name).collect();
    if needed.len() == racks.len() && !racks.is_empty() {
        headline += " The cluster cannot afford to lose any rack.";
    } else if !needed.is_empty() {
        headline +=
            &format!(" The cluster cannot afford to lose {}.", join_with_noun("rack", &needed));
    }
    page.line(headline, tone);

    let mut rows = part_rows("Broker", brokers, describe_broker_outage);
    rows.extend(part_rows("Rack", racks, describe_impact));
    if let Some(first) = brokers.first() {
        rows.extend(controller_rows(first));
    }
    rows.extend(help_rows(brokers));
    page.paragraph(rows);

    let harms_partitions = |outage: &&Outage<'_>| !outage.affected_partitions.is_empty();
    let broker = brokers.iter().find(harms_partitions).map(|it| part_name(it).to_owned());
    let rack = racks.iter().find(harms_partitions).map(|it| format!("rack:{}", part_name(it)));
    if let Some(part) = broker.or(rack) {
        page.blank_line();
        page.line(format!("To list the partitions, run `{}`.", command(&part)), Tone::Dim);
    }
    page
}

/// The id or name of the only part that fails: `a` for rack a.
fn part_name<'a>(outage: &'a Outage<'_>) -> &'a str {
    &outage.failed.first_name
}

fn describe_safe_brokers(all: &[Outage<'_>]) -> (String, Tone) {
    let mut safe = Vec::new();
    let mut open = Vec::new();
    let mut assumptions = OutageAssumptions::default();
    for outage in all.iter().filter(|it| it.may_be_safe_to_stop()) {
        if outage.possible_harm().is_empty() {
            safe.push(part_name(outage));
            assumptions.merge(&outage.assumptions);
        } else {
            open.push(part_name(outage));
        }
    }

    let mut sentences = Vec::new();
    if !open.is_empty() {
        sentences
            .push(format!("Unknown whether {} can be shut down.", join_with_noun("broker", &open)));
    }
    let answer = match safe.as_slice() {
        _ if all.is_empty() => "There are no brokers here".to_owned(),
        [] if open.is_empty() => {
            return ("No broker can be shut down safely.".to_owned(), Tone::Error);
        }
        [] => return (sentences.concat(), Tone::Warning),
        [one] => format!("Broker {one} can be shut down"),
        many if many.len() == all.len() => {
            format!("Any one of the {} brokers can be shut down", many.len())
        }
        many => format!("Brokers {} can be shut down one at a time", join_and(many)),
    };
    sentences.push(with_conditions(answer, &list_conditions(&assumptions)) + ".");
    (sentences.join(" "), if open.is_empty() { Tone::Heading } else { Tone::Warning })
}

/// What would settle the open questions of these outages, and what must come before them.
fn help_rows(outages: &[Outage<'_>]) -> Vec<Row> {
    let mut rows = Vec::new();
    for doubt in PossibleHarm::of_all(outages).to_doubts() {
        rows.push(Row::prose("help:", to_sentence(&doubt.summary)));
    }

    if outages.iter().any(|outage| !outage.would_move_coordinators.is_empty()) {
        let text = "Partitions were added to an internal topic, and a broker reads their count on \
            startup. Before any broker restarts, take the steps that `kraftlens audit` shows.";
        rows.push(Row::prose("help:", text));
    }
    rows
}

/// Each assumption as a clause that follows "if".
fn list_conditions(assumptions: &OutageAssumptions) -> Vec<String> {
    let mut conditions = Vec::new();
    if let Some(highest) = assumptions.highest_min_isr {
        conditions.push(format!("the brokers' min.insync.replicas is at most {highest}"));
    }

    let voters = Vec::from_iter(&assumptions.healthy_voters);
    if !voters.is_empty() {
        let is = if voters.len() == 1 { "is" } else { "are" };
        conditions.push(format!("{} {is} healthy", join_with_noun("voter", &voters)));
    }

    let brokers = Vec::from_iter(&assumptions.metadata_elsewhere);
    if !brokers.is_empty() {
        let brokers = join_with_noun("broker", &brokers);
        conditions.push(format!("the metadata log of {brokers} is in another directory"));
    }
    conditions
}

fn with_conditions(answer: String, conditions: &[String]) -> String {
    if conditions.is_empty() {
        return answer;
    }
    format!("{answer} if {}", conditions.join(" and "))
}

/// A row for each broker or rack. If they are too many, the worst come first, and those with the
/// same impact share a row.
fn part_rows(noun: &str, all: &[Outage<'_>], describe: fn(&Outage<'_>) -> String) -> Vec<Row> {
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
            text += &format!(" (each of {})", join_all(&names));
        }
        rows.push(Row::new(label, text).with_tone(is_harmful.then_some(Tone::Warning)));
    }

    let left_out: Vec<&Outage<'_>> = left_out.into_iter().flat_map(|(_, group)| group).collect();
    if !left_out.is_empty() {
        let mut text = format!("and {} more (use -o json)", Thousands(left_out.len() as u64));
        let harmful = left_out.iter().filter(|outage| outage.is_harmful());
        let names = join_all(harmful.map(|outage| part_name(outage)));
        if !names.is_empty() {
            text += &format!("; of these, the cluster cannot afford to lose {names}");
        }
        rows.push(Row::new("", text));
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
fn controller_rows(any: &Outage<'_>) -> Vec<Row> {
    let mut rows = Vec::new();
    let outages = Outage::of_each_voter(&any.cluster);
    for (voter, outage) in &outages {
        if let Some(harm) = outage.describe_cut_off() {
            rows.push(Row::new(format!("Controller {voter}"), harm).with_tone(Tone::Warning));
        }
    }
    if rows.is_empty() {
        rows.push(controllers_row(&any.quorum));
    }
    if let Some(assumed) = Outage::describe_quorum_assumptions(outages.values()) {
        rows.push(Row::new("Assumed", assumed));
    }
    rows
}

fn controllers_row(quorum: &RemainingVoters) -> Row {
    let voters = join_and(&quorum.all);
    let text = match quorum.all.len() {
        0 => "unknown: the log names no voters".to_owned(),
        1 => format!("{voters}, the only voter: the metadata cannot change without it"),
        count
            if count > quorum.majority + quorum.broken.len() && quorum.shared_address.is_none() =>
        {
            format!("any one of {voters} can be shut down")
        }
        _ => format!("none can be shut down (voters {voters})"),
    };
    Row::new("Controllers", text)
}

/// Whether the partitions that are left without a leader have none yet.
fn are_all_offline(outage: &Outage<'_>) -> bool {
    let mut leaderless =
        outage.affected_partitions.iter().filter(|it| it.impact == Impact::NoLeader);
    leaderless.all(|it| it.partition.is_offline())
}

/// The impact in a few words, worst first.
pub(crate) fn describe_impact(outage: &Outage<'_>) -> String {
    let partitions = outage.counts_by_impact.iter().map(|(impact, count)| {
        let partitions = counted(Thousands(*count), "partition", "partitions");
        match impact {
            Impact::UncleanElection => format!("{partitions} would lose messages"),
            Impact::NoLeader if are_all_offline(outage) => {
                format!("{partitions} would stay offline")
            }
            Impact::NoLeader => format!("{partitions} would go offline"),
            Impact::LosesLastReplica => {
                let offline = counted(Thousands(*count), "offline partition", "offline partitions");
                format!("{offline} would lose the last complete replica")
            }
            Impact::PossibleLoss => {
                let affected = outage.affected_partitions.iter().filter(|it| it.impact == *impact);
                let names = affected.map(|it| format!("{}-{}", it.topic.name(), it.partition.id()));
                format!("messages in {} could be lost", join_and(names))
            }
            Impact::UnderMinIsr => format!("{partitions} would reject writes with acks=all"),
            Impact::PossiblyUnderMinIsr => {
                format!("{partitions} could reject writes with acks=all")
            }
        }
    });
    let mut harms: Vec<String> = partitions.collect();
    let quorum = &outage.quorum;
    if quorum.has_lost_majority_already() {
        harms.push("the controllers would still have no majority".to_owned());
    } else if outage.loses_quorum() {
        harms.push("the controllers would lose their majority".to_owned());
    } else if quorum.is_at_risk() {
        harms.push("the controllers may not elect a new leader".to_owned());
    }
    harms.extend(outage.describe_cut_off());
    if !outage.cannot_restart.is_empty() {
        let nodes = join_with_noun("node", &outage.cannot_restart);
        harms.push(format!("{nodes} may not start again"));
    }
    if !outage.would_move_coordinators.is_empty() {
        harms.push("groups or transactions could lose their state on restart".to_owned());
    }
    if !harms.is_empty() {
        return join_and(harms);
    }

    let possible = outage.possible_harm();
    if !possible.is_empty() {
        return possible.clauses.join(", and ");
    }

    let mut conditions = list_conditions(&outage.assumptions);
    if quorum.has_majority.is_none() && !quorum.voters_with_unknown_rack.is_empty() {
        conditions.push("most controllers are in other racks".to_owned());
    }
    let text = with_conditions("nothing would stop".to_owned(), &conditions);
    // A broker that halts hands over the partitions of its other directories too.
    let at_least = if outage.assumptions.metadata_elsewhere.is_empty() { "" } else { "at least " };
    match outage.new_leaders_by_broker.values().sum() {
        0 => text,
        count => format!(
            "{text}; {at_least}{} would get a new leader",
            counted(Thousands(count), "partition", "partitions")
        ),
    }
}

/// The failure of the components that were named.
pub(crate) fn outage_page(outage: &Outage<'_>) -> Page {
    let mut page = Page::default();
    let tone = if outage.is_harmful() { Tone::Error } else { Tone::Heading };
    let parts = join_and(&outage.failed.requested_names);
    let impact = describe_impact(outage);
    // What is down cannot be stopped, so the only question is whether it comes back.
    if outage.has_only_fenced_brokers()
        && outage.counts_by_impact.contains_key(&Impact::LosesLastReplica)
    {
        let brokers = join_with_noun("Broker", &Vec::from_iter(&outage.failed.brokers));
        let is = if outage.failed.brokers.len() == 1 { "is" } else { "are" };
        let text =
            format!("{brokers} {is} already down. If the data of {parts} is lost, {impact}.");
        page.line(text, tone);
    } else if !outage.possible_harm().is_empty() {
        page.line(format!("Unknown: without {parts}, {impact}."), Tone::Warning);
    } else {
        page.line(format!("Without {parts}, {impact}."), tone);
    }

    let mut rows: Vec<Row> = if outage.affected_partitions.len() > MAX_ROWS {
        let by_impact = outage.counts_by_impact.keys().map(|impact| impact_row(outage, *impact));
        by_impact.chain(start_order_row(outage)).collect()
    } else {
        outage.affected_partitions.iter().map(|affected| partition_row(outage, affected)).collect()
    };
    rows.push(quorum_row(&outage.quorum));
    if !outage.quorum.unregistered.is_empty() {
        let voters = join_with_noun("voter", &outage.quorum.unregistered);
        rows.push(Row::new("Unregistered", format!("{voters}, not counted")));
    }
    rows.extend(outage_summary_rows(outage));
    rows.extend(help_rows(std::slice::from_ref(outage)));
    page.paragraph(rows);
    page
}

/// The topics that suffer one kind of harm, those with the most partitions first.
fn impact_row(outage: &Outage<'_>, impact: Impact) -> Row {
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

    let (label, tone) = match impact {
        Impact::UncleanElection => ("Lost messages", Tone::Error),
        Impact::NoLeader => ("Offline", Tone::Error),
        Impact::LosesLastReplica => ("Last replica", Tone::Error),
        Impact::PossibleLoss => ("At risk", Tone::Error),
        Impact::UnderMinIsr | Impact::PossiblyUnderMinIsr => ("Under min ISR", Tone::Warning),
    };
    Row::new(label, join_and(parts)).with_tone(tone)
}

/// Warns of the offline topics that would elect whichever replica is back first.
fn start_order_row(outage: &Outage<'_>) -> Option<Row> {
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

    let topics = join_and(topics);
    let text =
        format!("messages of {topics} could be lost if a replica that is behind is back first");
    Some(Row::new("Start order", text).with_tone(Tone::Error))
}

/// What the simulation could not know, and who takes over.
pub(crate) fn outage_summary_rows(outage: &Outage<'_>) -> Vec<Row> {
    let mut rows = Vec::new();
    if outage.affected_partitions.iter().take(MAX_ROWS).any(|it| outage.may_elect_uncleanly(it)) {
        let text = "If unclean.leader.election.enable is set on the controllers, other replicas \
             would take over and messages would be lost. To confirm, pass --server-properties \
             FILE.";
        rows.push(Row::note(text).with_tone(Tone::Warning));
    }
    // A yes has this in its headline.
    if outage.is_harmful() && !outage.assumptions.metadata_elsewhere.is_empty() {
        let brokers = Vec::from_iter(&outage.assumptions.metadata_elsewhere);
        let text = format!(
            "If the metadata log of {} is in that directory, the whole node would stop.",
            join_with_noun("broker", &brokers)
        );
        rows.push(Row::note(&text).with_tone(Tone::Warning));
    }
    if outage.loses_quorum()
        && outage.partitions_losing_replica > outage.affected_partitions.len() as u64
    {
        let text = "Once the quorum is lost, no leader can be elected and no ISR can shrink. Any \
             partition that loses a replica could go offline or stop accepting writes.";
        rows.push(Row::note(text).with_tone(Tone::Warning));
    }
    if !outage.new_leaders_by_broker.is_empty() {
        let leaders =
            sorted_by_key(&outage.new_leaders_by_broker, |(_, count)| Reverse(**count)).into_iter();
        let leaders =
            leaders.map(|(broker, count)| format!("{} on broker {broker}", Thousands(*count)));
        rows.push(Row::new("New leaders", join_and(leaders)));
    }
    if let Some(assumed) = Outage::describe_quorum_assumptions([outage]) {
        rows.push(Row::new("Assumed", assumed));
    }
    if !outage.could_be_cut_off.is_empty() {
        rows.push(Row::note("A broker that is cut off is fenced, and its replicas go offline."));
        let text = format!(
            "First change {} so that {} can reach every voter. This takes a restart.",
            join_and(&outage.cut_off_by),
            join_with_noun("node", &outage.could_be_cut_off)
        );
        rows.push(Row::prose("help:", text));
    }
    rows
}

/// A partition that is harmed.
pub(crate) fn partition_row(outage: &Outage<'_>, affected: &AffectedPartition<'_>) -> Row {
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
    let tone = if affected.impact == Impact::UnderMinIsr { Tone::Warning } else { Tone::Error };
    Row::new(format!("{}-{}", affected.topic.name(), affected.partition.id()), text).with_tone(tone)
}

/// Ids of which any will do: `1, 2 or 3`.
fn join_or(all: &[i32]) -> String {
    const MAX_LISTED: usize = 5;
    match all {
        [others @ .., last] if (2..=MAX_LISTED).contains(&all.len()) => {
            let others: Vec<String> = others.iter().map(i32::to_string).collect();
            format!("{} or {last}", others.join(", "))
        }
        _ => join_and(all),
    }
}

fn quorum_row(voters: &RemainingVoters) -> Row {
    let left = voters.votes();
    let all = counted(voters.all.len(), "voter", "voters");
    let counts = format!("{left} of {all} left, {} needed", voters.majority);
    match voters.has_majority {
        None if voters.all.is_empty() => Row::new("Quorum", "unknown: the log names no voters"),
        None if voters.is_at_risk() => {
            let address = voters.shared_address.as_deref().unwrap_or_default();
            Row::new("Quorum", format!("{counts}, but several have the address {address}"))
                .with_tone(Tone::Error)
        }
        None if voters.voters_with_unknown_rack.is_empty() => {
            let text = format!("{counts}, but not all of them may be controllers");
            Row::new("Quorum", text).with_tone(Tone::Warning)
        }
        None => {
            let unplaced = join_with_noun("controller", &voters.voters_with_unknown_rack);
            let text = format!("{counts}, but {unplaced} may be in that rack");
            Row::new("Quorum", text).with_tone(Tone::Warning)
        }
        Some(true) if voters.leader_gone == Some(true) => {
            Row::new("Quorum", format!("{counts}; a new leader would be elected"))
        }
        Some(true) => Row::new("Quorum", counts),
        Some(false) => Row::new(
            "Quorum",
            format!("{counts}: the metadata cannot change until a majority is back"),
        )
        .with_tone(Tone::Error),
    }
}
