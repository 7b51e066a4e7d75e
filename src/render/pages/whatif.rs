//! The page of `whatif`.

use crate::base::sort::sorted_by_key;
use crate::base::text::{HumanTime, Thousands, counted, join_and, join_with_noun};
use crate::plan::Premises;
use crate::predict::outage::{AffectedPartition, Impact, Outage, QuorumOutcome};
use crate::render::{Page, Row, Tone};

/// How many brokers or partitions are shown; JSON has them all.
const MAX_ROWS: usize = 12;

/// The first rows, and a count of the others, which are not built.
pub(super) fn capped_rows(all: impl ExactSizeIterator<Item = Row>) -> Vec<Row> {
    let more = all.len().saturating_sub(MAX_ROWS);
    let rest = (more > 0).then(|| {
        Row::new("", format!("and {} more: -o json has them all", Thousands(more as u64)))
    });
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
        headline += " No rack can be lost.";
    } else if !needed.is_empty() {
        headline += &format!(" {} cannot be lost.", join_with_noun("Rack", &needed));
    }
    page.line(headline, tone);

    let mut rows = capped_rows(brokers.iter().map(broker_row));
    rows.extend(capped_rows(racks.iter().map(|rack| {
        Row::new(format!("rack {}", part_name(rack)), describe_impact(rack))
            .with_tone(rack.is_harmful().then_some(Tone::Warning))
    })));
    rows.extend(brokers.first().map(|first| controllers_row(&first.quorum)));
    page.paragraph(rows);

    let harms_partitions = |outage: &&Outage<'_>| !outage.affected_partitions.is_empty();
    let broker = brokers.iter().find(harms_partitions).map(|it| part_name(it).to_owned());
    let rack = racks.iter().find(harms_partitions).map(|it| format!("rack:{}", part_name(it)));
    if let Some(part) = broker.or(rack) {
        page.blank_line();
        page.line(format!("`{}` lists the partitions.", command(&part)), Tone::Dim);
    }
    page
}

/// The id or name of the only part that fails: `a` for rack a.
fn part_name<'a>(outage: &'a Outage<'_>) -> &'a str {
    let label = outage.failed.requested_names.first();
    label.and_then(|label| label.split_once(' ')).map_or("", |(_, name)| name)
}

fn describe_safe_brokers(all: &[Outage<'_>]) -> (String, Tone) {
    let safe: Vec<&str> = all.iter().filter(|it| it.is_safe_to_stop()).map(part_name).collect();
    let text = match safe.as_slice() {
        _ if all.is_empty() => "There are no brokers here.".to_owned(),
        [] => return ("No broker can be switched off safely.".to_owned(), Tone::Error),
        [one] => format!("Broker {one} can be switched off."),
        many if many.len() == all.len() => {
            format!("Any one of the {} brokers can be switched off.", many.len())
        }
        many => format!("Brokers {} can be switched off, one at a time.", join_and(many)),
    };
    (text, Tone::Heading)
}

fn broker_row(outage: &Outage<'_>) -> Row {
    let mut text = describe_impact(outage);
    if outage.includes_fenced_broker() {
        text = format!("down already; if its disk is lost: {text}");
    }
    Row::new(format!("broker {}", part_name(outage)), text)
        .with_tone(outage.is_harmful().then_some(Tone::Warning))
}

fn controllers_row(quorum: &QuorumOutcome) -> Row {
    let voters = join_and(&quorum.all);
    let text = match quorum.all.len() {
        0 => "unknown: the log names no voters".to_owned(),
        1 => format!("{voters}, the only voter: the metadata cannot change without it"),
        count
            if count > quorum.majority + quorum.broken.len() && quorum.shared_address.is_none() =>
        {
            format!("any one of {voters} can be switched off, if the others are healthy")
        }
        _ => format!("none can be switched off (voters {voters})"),
    };
    Row::new("controllers", text)
}

/// The impact in a few words, worst first.
pub(crate) fn describe_impact(outage: &Outage<'_>) -> String {
    let partitions = outage.counts_by_impact.iter().map(|(impact, count)| {
        let (one, many) = match impact {
            Impact::UncleanElection => ("loses records", "lose records"),
            Impact::NoLeader => ("goes offline", "go offline"),
            Impact::LosesLastReplica => (
                "that is offline loses the replica that it needs",
                "that are offline lose the replicas that they need",
            ),
            Impact::UnderMinIsr => ("refuses writes with acks=all", "refuse writes with acks=all"),
        };
        counted(Thousands(*count), &format!("partition {one}"), &format!("partitions {many}"))
    });
    let mut harms: Vec<String> = partitions.collect();
    let quorum = &outage.quorum;
    if quorum.has_majority == Some(false) {
        harms.push("the controllers lose their majority".to_owned());
    } else if quorum.is_at_risk() {
        harms.push("the controllers may not elect a new leader".to_owned());
    }
    if !outage.cannot_restart.is_empty() {
        let nodes = join_with_noun("node", &outage.cannot_restart);
        harms.push(format!("{nodes} may not start again"));
    }
    if !harms.is_empty() {
        return join_and(harms);
    }

    let mut text = "nothing stops".to_owned();
    if quorum.has_majority.is_none() && !quorum.voters_with_unknown_rack.is_empty() {
        text += " if most controllers are in other racks";
    } else if quorum.relies_on_unseen_voters() {
        let is = if quorum.not_seen.len() == 1 { "is" } else { "are" };
        text = format!(
            "the quorum survives if {} {is} healthy, which these files do not show",
            join_with_noun("voter", &quorum.not_seen)
        );
    }
    match outage.new_leaders_by_broker.values().sum() {
        0 => text,
        count => format!(
            "{text}; {} another leader",
            counted(Thousands(count), "partition gets", "partitions get")
        ),
    }
}

/// The failure of the components that were named.
pub(crate) fn outage_page(outage: &Outage<'_>) -> Page {
    let mut page = Page::default();
    let tone = if outage.is_harmful() { Tone::Error } else { Tone::Heading };
    page.line(
        format!(
            "Without {}: {}.",
            join_and(&outage.failed.requested_names),
            describe_impact(outage)
        ),
        tone,
    );
    let mut rows = capped_rows(
        outage.affected_partitions.iter().map(|affected| partition_row(outage, affected)),
    );
    rows.extend(outage_summary_rows(outage));
    rows.push(quorum_row(&outage.quorum));
    page.paragraph(rows);
    page
}

/// What the simulation could not know, and who takes over.
pub(crate) fn outage_summary_rows(outage: &Outage<'_>) -> Vec<Row> {
    let mut rows = Vec::new();
    let may_lose = |affected: &AffectedPartition<'_>| {
        let is_open = affected.impact == Impact::NoLeader
            && !outage.cluster.unclean_policy.is_setting_known(affected.topic);
        is_open
            && !outage
                .predict_election(affected.topic, affected.partition)
                .candidates
                .out_of_sync_active
                .is_empty()
    };
    if outage.affected_partitions.iter().take(MAX_ROWS).any(may_lose) {
        let text = "whether unclean.leader.election.enable is set on the controllers; if so, \
             others lead and records are lost: add --server-properties FILE";
        rows.push(Row::new("unknown", text).with_tone(Tone::Warning));
    }
    if !outage.new_leaders_by_broker.is_empty() {
        let leaders =
            sorted_by_key(&outage.new_leaders_by_broker, |(_, count)| std::cmp::Reverse(**count))
                .into_iter();
        let leaders =
            leaders.map(|(broker, count)| format!("{} on broker {broker}", Thousands(*count)));
        rows.push(Row::new("new leaders", join_and(leaders)));
    }
    rows
}

/// A partition that is harmed.
pub(crate) fn partition_row(outage: &Outage<'_>, affected: &AffectedPartition<'_>) -> Row {
    let outcome = outage.predict_election(affected.topic, affected.partition);
    let complete = &outcome.candidates.electable_once_active;
    let text = match affected.leader_after {
        Some(leader) if affected.impact == Impact::UncleanElection => match complete.as_slice() {
            [] => format!("broker {leader} leads, and may lack records"),
            others => format!("broker {leader} leads; what only {} had is lost", join_or(others)),
        },
        Some(leader) => {
            let count = outcome.isr.len();
            let min = affected.min_isr.0;
            format!("broker {leader} leads, with {count} in sync; min.insync.replicas is {min}")
        }
        None => {
            let until = match complete.as_slice() {
                [] => "offline: no replica is known to have all records".to_owned(),
                others
                    if outage.count_electable_on_return(affected, others.len()) < others.len() =>
                {
                    format!(
                        "offline until broker {} is back, whichever stopped last",
                        join_or(others)
                    )
                }
                others => format!("offline until broker {} is back", join_or(others)),
            };
            match outcome.candidates.out_of_sync_active.as_slice() {
                [] => until,
                others => format!("{until}; broker {} lacks records", join_or(others)),
            }
        }
    };
    let tone = if affected.impact == Impact::UnderMinIsr { Tone::Warning } else { Tone::Error };
    Row::new(format!("{}-{}", affected.topic.name(), affected.partition.id()), text).with_tone(tone)
}

/// Ids of which any will do: `1, 2 or 3`.
fn join_or(all: &[i32]) -> String {
    let text = join_and(all);
    match text.rsplit_once(" and ") {
        Some((first, last)) if !last.ends_with(" more") => format!("{first} or {last}"),
        _ => text,
    }
}

fn quorum_row(voters: &QuorumOutcome) -> Row {
    let left = voters.votes();
    let all = counted(voters.all.len(), "voter", "voters");
    let counts = format!("{left} of {all} left, {} needed", voters.majority);
    match voters.has_majority {
        None if voters.all.is_empty() => Row::new("quorum", "unknown: the log names no voters"),
        None if voters.is_at_risk() => {
            let address = voters.shared_address.as_deref().unwrap_or_default();
            Row::new("quorum", format!("{counts}, but several have the address {address}"))
                .with_tone(Tone::Error)
        }
        None => {
            let unplaced = join_and(&voters.voters_with_unknown_rack);
            let first = voters.voters_with_unknown_rack.first().copied().unwrap_or_default();
            let text = format!(
                "unknown: the metadata has no racks for controllers. If {unplaced} run in that \
                 rack, add them: rack:NAME,controller:{first}"
            );
            Row::new("quorum", text).with_tone(Tone::Warning)
        }
        Some(true) if voters.leader_gone == Some(true) => {
            Row::new("quorum", format!("{counts}; it elects a new leader"))
        }
        Some(true) => Row::new("quorum", counts),
        Some(false) => Row::new(
            "quorum",
            format!("{counts}: the metadata cannot change until a majority is back"),
        )
        .with_tone(Tone::Error),
    }
}
