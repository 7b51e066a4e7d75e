//! The sentences that answer a question about an outage.

use crate::base::answer::{Emphasis, Headline};
use crate::base::text::{
    HumanTime, ShortForm, Thousands, capitalize, counted, join_and, join_examples, join_with_noun,
};
use crate::plan::Premises;
use crate::predict::outage::{Impact, Outage, OutageAssumptions, RemainingVoters};
use itertools::Itertools as _;

/// Says which state an answer is based on, if the log ends with a shutdown.
pub(crate) fn describe_shutdown(premises: &Premises) -> Option<String> {
    let (shutdown, before) = premises.shutdown.as_ref()?;
    Some(if before.image().cluster().brokers().values().all(|broker| broker.fenced) {
        "The cluster is shut down, and these files do not have its earlier state.".to_owned()
    } else {
        format!("This is based on the state before the shutdown at {}.", HumanTime(shutdown.time))
    })
}

/// The id or name of the only part that fails: `a` for rack a.
pub(crate) fn part_name<'a>(outage: &'a Outage<'_>) -> &'a str {
    &outage.failed.first_name
}

/// For the parts that were named.
pub(super) fn headline_of_one(outage: &Outage<'_>) -> Headline {
    let parts = join_and(&outage.failed.requested_names);
    let impact = describe_impact(outage);
    let emphasis = if outage.is_harmful() {
        Emphasis::Error
    } else if outage.possible_harm().is_empty() {
        Emphasis::Calm
    } else {
        Emphasis::Warning
    };

    // What is down cannot be stopped, so the only question is whether it comes back.
    if outage.has_only_fenced_brokers()
        && outage.counts_by_impact.contains_key(&Impact::LosesLastReplica)
    {
        let brokers = join_with_noun("Broker", &Vec::from_iter(&outage.failed.brokers));
        let is = if outage.failed.brokers.len() == 1 { "is" } else { "are" };
        let text =
            format!("{brokers} {is} already down. If the data of {parts} is lost, {impact}.");
        return Headline::new(text, emphasis);
    }
    Headline::new(format!("Without {parts}, {impact}."), emphasis)
}

/// For the loss of each broker and each rack in turn. It names every broker that can stop.
pub(super) fn headline_of_each(brokers: &[Outage<'_>], racks: &[Outage<'_>]) -> Headline {
    let candidates = brokers.iter().filter(|outage| outage.may_be_safe_to_stop());
    let (safe, open): (Vec<_>, Vec<_>) = candidates.partition(|it| it.possible_harm().is_empty());

    let mut sentences = Vec::new();
    if !safe.is_empty() {
        let conditions = list_conditions(&merge_assumptions(&safe));
        let answer = capitalize(&describe_stop(&safe, brokers));
        sentences.push(with_conditions(answer, &conditions) + ".");
    }
    if !open.is_empty() {
        let mut conditions = list_conditions(&merge_assumptions(&open));
        let others = open.iter().flat_map(|outage| outage.possible_harm().other_conditions);
        conditions.extend(others.unique());
        // The condition comes first, so that half a sentence is no go-ahead.
        let answer = describe_stop(&open, brokers);
        sentences.push(format!("If {}, {answer}.", conditions.join(" and ")));
    }

    let mut emphasis = if open.is_empty() { Emphasis::Calm } else { Emphasis::Warning };
    if brokers.is_empty() {
        sentences.push("There are no brokers here.".to_owned());
    } else if sentences.is_empty() {
        sentences.push("No broker can be shut down safely.".to_owned());
        emphasis = Emphasis::Error;
    }

    let needed = Vec::from_iter(racks.iter().filter(|rack| rack.is_harmful()).map(part_name));
    if !needed.is_empty() {
        let is_any = needed.len() == racks.len();
        let which = if is_any { "any rack".to_owned() } else { join_with_noun("rack", &needed) };
        sentences.push(format!("The cluster cannot afford to lose {which}."));
    }
    Headline::new(sentences.join(" "), emphasis)
}

/// Says that the brokers of these outages, which are some of `all`, can be shut down.
fn describe_stop(outages: &[&Outage<'_>], all: &[Outage<'_>]) -> String {
    let ids = Vec::from_iter(outages.iter().flat_map(|outage| &outage.failed.brokers));
    let all = Vec::from_iter(all.iter().flat_map(|outage| &outage.failed.brokers));
    let short_form = ShortForm::of_ids("broker", &ids, &all);
    let brokers = short_form.with_every_item();
    match ids.len() {
        1 => format!("{brokers} can be shut down"),
        count if count == all.len() => format!("any one of the {count} brokers can be shut down"),
        _ => format!("{brokers} can be shut down one at a time"),
    }
}

fn merge_assumptions(outages: &[&Outage<'_>]) -> OutageAssumptions {
    let mut all = OutageAssumptions::default();
    for outage in outages {
        all.merge(&outage.assumptions);
    }
    all
}

/// What an outage takes for granted about the quorum, as a clause. `None` if [`describe_impact`]
/// says all of that.
pub(crate) fn describe_further_assumptions(outage: &Outage<'_>) -> Option<String> {
    let names_voters = !outage.is_harmful()
        && outage.possible_harm().is_empty()
        && !outage.assumptions.healthy_voters.is_empty();
    if names_voters && !outage.rests_on_routes() {
        return None;
    }
    Outage::describe_quorum_assumptions([outage])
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

/// Which voters can be shut down, if that cuts off no other node.
pub(crate) fn describe_stoppable_voters(quorum: &RemainingVoters) -> String {
    let voters = join_and(&quorum.all);
    match quorum.all.len() {
        0 => "unknown: the log names no voters".to_owned(),
        1 => format!("{voters}, the only voter: the metadata cannot change without it"),
        count
            if count > quorum.majority + quorum.broken.len() && quorum.shared_address.is_none() =>
        {
            format!("any one of {voters} can be shut down")
        }
        _ => format!("none can be shut down (voters {voters})"),
    }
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
                format!("messages in {} could be lost", join_examples(names))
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
