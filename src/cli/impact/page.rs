//! The page of `whatif`.

use super::report::Report;
use crate::cli::common::Common;
use crate::impact::{Harm, Hit, Part, Voters, Without};
use crate::page::{Page, Row, Tone};
use crate::text::{Thousands, Utc, counted, listed};

/// How many brokers or partitions are shown; JSON has them all.
const SHOWN: usize = 12;

pub(super) fn page(report: &Report<'_>, common: &Common) -> Page {
    let mut page = Page::default();
    match report.without.as_slice() {
        [(parts, without)] if !report.is_of_all => one(parts, without, &mut page),
        all => each(all, report, common, &mut page),
    }
    if let Some((shutdown, before)) = &report.audit.shutdown {
        let brokers = before.image().cluster().brokers();
        page.gap();
        page.line(
            match brokers.values().all(|broker| broker.fenced) {
                true => "The cluster is shut down, and these files do not have its earlier state.".to_owned(),
                false => format!("This is based on the state before the shutdown at {}.", Utc(shutdown.time)),
            },
            None,
        );
    }
    page
}

/// Each broker in turn.
fn each(all: &[(Vec<Part>, Without<'_>)], report: &Report<'_>, common: &Common, page: &mut Page) {
    let id = |without: &Without<'_>| without.gone.brokers.first().copied();
    let is_down = |id: i32| report.is_down(id);
    let safe = report.safe();
    let (words, tone) = match safe.as_slice() {
        _ if all.is_empty() => ("There are no brokers here.".to_owned(), Tone::Heading),
        [] => ("No broker can be switched off safely.".to_owned(), Tone::Bad),
        [one] => (format!("Broker {one} can be switched off."), Tone::Heading),
        many if many.len() == all.len() => {
            (format!("Any one of the {} brokers can be switched off.", many.len()), Tone::Heading)
        }
        many => (format!("Brokers {} can be switched off, one at a time.", listed(many)), Tone::Heading),
    };
    page.line(words, tone);
    page.gap();
    let mut rows: Vec<Row> = all
        .iter()
        .take(SHOWN)
        .map(|(_, without)| {
            let id = id(without).unwrap_or_default();
            let already = if is_down(id) { "down already; if its disk is lost: " } else { "" };
            Row::new(format!("broker {id}"), format!("{already}{}", effect(without)))
                .toned(without.is_harmful().then_some(Tone::Notice))
        })
        .collect();
    if let more @ 1.. = all.len().saturating_sub(SHOWN) {
        rows.push(Row::new("", format!("and {more} more: -o json has them all")));
    }
    if let Some((_, first)) = all.first() {
        let Voters { all: voters, needed, .. } = &first.voters;
        let is_spare = voters.len() > *needed;
        let words = match voters.len() {
            0 => "unknown: the log names no voters".to_owned(),
            1 => format!("{}, the only voter: without it no metadata changes", listed(voters)),
            _ if is_spare => format!("any one of {} can be switched off", listed(voters)),
            _ => format!("none can be switched off (voters {})", listed(voters)),
        };
        rows.push(Row::new("controllers", words));
    }
    page.rows(rows);
    if let Some(id) = all.iter().find(|(_, it)| !it.hits.is_empty()).and_then(|(_, it)| id(it)) {
        page.gap();
        let command = common.hint(&["whatif", &report.path.to_string_lossy(), &id.to_string()]);
        page.line(format!("`{command}` lists the partitions."), Tone::Quiet);
    }
}

/// The impact in a few words, worst first.
fn effect(without: &Without<'_>) -> String {
    let partitions = [
        (Harm::Loss, "loses records", "lose records"),
        (Harm::NoLeader, "goes offline", "go offline"),
        (
            Harm::LastCopy,
            "that is offline loses the replica that it needs",
            "that are offline lose the replicas that they need",
        ),
        (Harm::UnderMinIsr, "refuses writes with acks=all", "refuse writes with acks=all"),
    ];
    let partitions = partitions.into_iter().filter_map(|(harm, one, many)| {
        let count = without.count(harm);
        let words = counted(Thousands(count), &format!("partition {one}"), &format!("partitions {many}"));
        (count > 0).then_some(words)
    });
    let quorum = (without.voters.survive() == Some(false)).then(|| "the controllers lose their majority".to_owned());
    let all: Vec<String> = partitions.chain(quorum).collect();
    match (all.as_slice(), without.new_leaders()) {
        ([], 0) => "nothing stops".to_owned(),
        ([], leaders) => {
            let leaders = counted(Thousands(leaders), "partition gets", "partitions get");
            format!("nothing stops; {leaders} another leader")
        }
        (all, _) => listed(all),
    }
}

/// The parts that were named.
fn one(parts: &[Part], without: &Without<'_>, page: &mut Page) {
    let tone = if without.is_harmful() { Tone::Bad } else { Tone::Heading };
    page.line(format!("Without {}: {}.", listed(parts), effect(without)), tone);
    page.gap();
    let mut rows: Vec<Row> = without.hits.iter().take(SHOWN).map(|hit| hurt(without, hit)).collect();
    if let more @ 1.. = without.hits.len().saturating_sub(SHOWN) {
        rows.push(Row::new("", format!("and {} more: -o json has them all", Thousands(more as u64))));
    }
    let may_lose = |hit: &Hit<'_>| {
        let is_open = hit.harm == Harm::NoLeader && !without.unclean.is_known(hit.topic);
        is_open && !without.chances(hit.topic, hit.partition).candidates.unclean.is_empty()
    };
    if without.hits.iter().take(SHOWN).any(may_lose) {
        let words = "whether unclean.leader.election.enable is set on the controllers; if so, others lead and records \
                     are lost: add --server-properties FILE";
        rows.push(Row::new("unknown", words).toned(Tone::Notice));
    }
    let mut leaders: Vec<(i32, u64)> = without.takes_over.iter().map(|(broker, count)| (*broker, *count)).collect();
    leaders.sort_by_key(|(broker, count)| (std::cmp::Reverse(*count), *broker));
    if !leaders.is_empty() {
        let leaders: Vec<String> =
            leaders.iter().map(|(broker, count)| format!("{} on broker {broker}", Thousands(*count))).collect();
        rows.push(Row::new("new leaders", listed(&leaders)));
    }
    rows.push(quorum(&without.voters));
    page.rows(rows);
}

/// A partition that is harmed.
fn hurt(without: &Without<'_>, hit: &Hit<'_>) -> Row {
    let chances = without.chances(hit.topic, hit.partition);
    let complete = &chances.candidates.awaited;
    let words = match hit.leader {
        Some(leader) if hit.harm == Harm::Loss => match complete.as_slice() {
            [] => format!("broker {leader} leads, and may lack records"),
            others => format!("broker {leader} leads; what only {} had is lost", either(others)),
        },
        Some(leader) => {
            let (count, min) = (chances.isr.len(), hit.min_isr.0);
            format!("broker {leader} leads, with {count} in sync; min.insync.replicas is {min}")
        }
        None => {
            let until = match complete.as_slice() {
                [] => "offline: no replica is known to have all records".to_owned(),
                others if without.electable(hit, others.len()) < others.len() => {
                    format!("offline until broker {} is back, whichever stopped last", either(others))
                }
                others => format!("offline until broker {} is back", either(others)),
            };
            match chances.candidates.unclean.as_slice() {
                [] => until,
                others => format!("{until}; broker {} lacks records", either(others)),
            }
        }
    };
    let tone = if hit.harm == Harm::UnderMinIsr { Tone::Notice } else { Tone::Bad };
    Row::new(format!("{}-{}", hit.topic.name(), hit.partition.id()), words).toned(tone)
}

/// Ids of which any will do: `1, 2 or 3`.
fn either(all: &[i32]) -> String {
    let words = listed(all);
    match words.rsplit_once(" and ") {
        Some((first, last)) if !last.ends_with(" more") => format!("{first} or {last}"),
        _ => words,
    }
}

fn quorum(voters: &Voters) -> Row {
    let (left, all) = (voters.left.len(), counted(voters.all.len(), "voter", "voters"));
    let counts = format!("{left} of {all} left, {} needed", voters.needed);
    match voters.survive() {
        None if voters.all.is_empty() => Row::new("quorum", "unknown: the log names no voters"),
        None => {
            let unplaced = listed(&voters.unplaced);
            let first = voters.unplaced.first().copied().unwrap_or_default();
            let words = format!(
                "unknown: the metadata has no racks for controllers. If {unplaced} run in that rack, add them: \
                 rack:NAME,controller:{first}"
            );
            Row::new("quorum", words).toned(Tone::Notice)
        }
        Some(true) if voters.leader_gone == Some(true) => {
            Row::new("quorum", format!("{counts}; it elects a new leader"))
        }
        Some(true) => Row::new("quorum", counts),
        Some(false) => {
            Row::new("quorum", format!("{counts}: no metadata changes until a majority is back")).toned(Tone::Bad)
        }
    }
}
