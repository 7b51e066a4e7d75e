//! The answer to a question about a history: its rows, and the unknowns that could change them.

use super::doubts::{Doubts, notes};
use crate::base::answer::{Answer, Doubt};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{Thousands, counted, shell_quote};
use crate::diff::{Selection, SelectionTerm};
use crate::history::rows::{BlindSpots, EventRow, IntervalRow, event_rows};
use crate::history::{
    ClusterEvent, ClusterHistory, Coverage, Elapsed, EventRanking, HistoryBounds, ObjectEvent,
    ObjectHistory, ObjectName, events_named, total_duration,
};
use crate::image::{State, TransactionEnd};
use crate::log::Log;
use crate::model::{Kind, Selector};
use crate::query::table::{MatchCounts, Query, Row};

const OFFLINE_TIME_NOTE: &str = "time spent offline is not included, so add --only offline";

/// What the page says about its inputs. It has no headline, so all of that ends the page.
pub(crate) fn doubts_about_inputs(caveats: &[Caveat], log: &Log) -> Doubts {
    Doubts::of_inputs(caveats, log, false)
}

/// What is asked of a history.
pub(crate) struct HistoryQuestion<'a> {
    query: &'a Query,
    bounds: HistoryBounds,
    /// What the replay has led to.
    state: &'a State,
    blind_spots: BlindSpots,
    is_covered: bool,
}

/// What a history lists if it has no query.
pub(crate) struct HistoryListing<'a> {
    pub selection: &'a Selection,
    /// Whether its rows are intervals, and not events.
    pub is_of_intervals: bool,
    /// Whether the intervals follow its events.
    pub adds_intervals: bool,
    /// Whether it is saved or handed on, and may be read with any question in mind.
    pub is_document: bool,
    /// Whether it includes the events or intervals of this name.
    pub includes_kind: &'a dyn Fn(&str) -> bool,
    /// Whether that leaves out any.
    pub selects_kinds: bool,
    /// Whether it has the refused writes, but not the time spent offline.
    pub leaves_out_offline_time: bool,
}

impl HistoryListing<'_> {
    /// `None` if it has rows.
    fn explain_emptiness(&self, history: &ClusterHistory, bounds: HistoryBounds) -> Option<String> {
        let note = if self.is_of_intervals {
            if history.intervals.iter().any(|it| (self.includes_kind)(it.kind_name())) {
                return None;
            }
            if self.leaves_out_offline_time {
                return Some(format!("no outages match; {OFFLINE_TIME_NOTE}"));
            }
            "no outages match; without --intervals, events are listed"
        } else if self.selects_kinds {
            let named = events_named(&history.events, self.includes_kind);
            return named.is_empty().then(|| notes::no_match("events"));
        } else if !history.events.is_empty() {
            return None;
        } else if history.problems_at_start(bounds).is_empty() {
            "no events; `kraftlens records` lists every record"
        } else {
            "the problems of this period began before it; --intervals lists them with their causes"
        };
        Some(note.to_owned())
    }
}

/// What a query has found.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    pub matches: MatchCounts,
    /// Whether the files may lack a row that would match. Totals are then only bounds.
    pub may_lack_rows: bool,
    pub caveats: Vec<Caveat>,
}

impl Findings {
    fn new(matches: MatchCounts, missing_rows: Option<Caveat>) -> Self {
        let may_lack_rows = missing_rows.is_some();
        let mut caveats = Vec::from_iter(missing_rows);
        if matches.possible > 0 {
            let rows = counted(matches.possible, "row", "rows");
            let summary = format!(
                "{rows} may or may not match, because a value is unknown or only a lower bound"
            );
            caveats.push(Caveat::doubt(CaveatCode::UndecidedCondition, summary));
        }
        Self { matches, may_lack_rows, caveats }
    }
}

impl<'a> HistoryQuestion<'a> {
    pub(crate) fn new(
        query: &'a Query,
        bounds: HistoryBounds,
        coverage: &Coverage,
        state: &'a State,
    ) -> Self {
        let blind_spots = BlindSpots::new(coverage, bounds, state);
        Self { query, bounds, state, blind_spots, is_covered: coverage.covers_any(bounds) }
    }

    fn log(&self) -> &Log {
        self.state.image().log()
    }

    /// The caveats of a history that is listed without a query.
    pub(crate) fn find_caveats(
        &self,
        history: &ClusterHistory,
        listing: &HistoryListing<'_>,
    ) -> Vec<Caveat> {
        let mut caveats = Vec::from_iter(self.find_missed_outages(listing));
        if listing.is_of_intervals {
            if !(listing.includes_kind)("unknown") {
                caveats.extend(self.find_silence(history));
            }
            caveats.extend(self.find_possible_refusals());
        } else if listing.adds_intervals {
            let refusals = &history.coverage.possible_refusals;
            caveats.extend(refusals.to_doubt(&refusals.periods));
        }
        caveats
    }

    /// The note on rows that are absent. `matches` are those of a query, and `is_complete` says
    /// that the files have records of the period, and no damage.
    pub(crate) fn explain_rows(
        &self,
        history: &ClusterHistory,
        listing: &HistoryListing<'_>,
        matches: Option<MatchCounts>,
        caveats: &[Caveat],
        is_complete: bool,
    ) -> Option<String> {
        let may_lack_refusals = caveats.iter().any(|it| it.code == CaveatCode::UnknownConfigs);
        if listing.is_of_intervals && may_lack_refusals {
            return listing.leaves_out_offline_time.then(|| OFFLINE_TIME_NOTE.to_owned());
        }
        if !is_complete {
            return None;
        }

        let Some(matches) = matches else { return listing.explain_emptiness(history, self.bounds) };
        (matches == MatchCounts::default()).then(|| notes::no_match(self.query.schema.plural()))
    }

    /// The caveat of a period with records that no snapshot precedes. Nearly every log has some, so
    /// only a document has it regardless of the question.
    fn find_missed_outages(&self, listing: &HistoryListing<'_>) -> Option<Caveat> {
        if !self.blind_spots.may_miss_outages() {
            return None;
        }

        // The events of a broker name the outages that it caused.
        let selection = listing.selection;
        let is_doubt = selection.can_select(Kind::Partition) || selection.can_select(Kind::Broker);
        let asks_for_outages = if listing.is_of_intervals {
            self.blind_spots.hidden_intervals().into_iter().any(listing.includes_kind)
        } else {
            // Whoever names such a time wants to know all that happened then, and the history of a
            // partition is mostly its outages.
            self.bounds != HistoryBounds::default() || selection.wanted_terms().any(is_partitions)
        };
        let summary = Coverage::MAY_MISS_OUTAGES.to_owned();
        let caveat = Caveat::new(CaveatCode::UnknownPast, summary, is_doubt);
        (listing.is_document || (is_doubt && asks_for_outages)).then_some(caveat)
    }

    /// The caveat of a list of some intervals that a silence could add to. A gap has its own.
    fn find_silence(&self, history: &ClusterHistory) -> Option<Caveat> {
        if self.blind_spots.missing_rows(self.query).is_some() {
            return None;
        }
        self.blind_spots.intervals_in_silence(self.query, history)
    }

    /// The caveat of a list of intervals that an unseen min.insync.replicas could add to.
    fn find_possible_refusals(&self) -> Option<Caveat> {
        self.blind_spots.refused_writes(self.query)
    }

    /// A row for each of the events and their parts, and what the query finds among them.
    pub(crate) fn events<'e>(
        &self,
        events: &'e [ClusterEvent],
        ranking: &EventRanking,
    ) -> (Vec<EventRow<'e>>, Findings) {
        let mut rows = event_rows(events, ranking, &mut 0);
        self.blind_spots.mark(&mut rows);
        let missing = self.blind_spots.missing_events(self.query, &rows);
        let mut findings = Findings::new(self.count_matches(&rows), missing);
        findings.caveats.extend(self.blind_spots.events_that_may_refuse(self.query, &rows));
        findings.caveats.extend(EventRow::find_double_counting(self.query, &rows));
        (rows, findings)
    }

    /// A row for each interval, and what the query finds among them.
    pub(crate) fn intervals<'h>(
        &self,
        history: &'h ClusterHistory,
    ) -> (Vec<IntervalRow<'h>>, Findings) {
        let causes = history.causes();
        let row = |it| IntervalRow::new(it, causes.of(it)).within(self.bounds, self.log());
        let rows = Vec::from_iter(history.intervals.iter().map(row));
        let missing = self.blind_spots.missing_intervals(self.query, history);
        let mut findings = Findings::new(self.count_matches(&rows), missing);
        if let Some(doubt) = self.find_possible_refusals() {
            findings.may_lack_rows = true;
            findings.caveats.push(doubt);
        }
        findings.caveats.extend(IntervalRow::find_shared_time(self.query, &rows));
        (rows, findings)
    }

    /// What the query has found among the changes, which were not kept.
    pub(crate) fn changes(&self, matches: MatchCounts) -> Findings {
        let before_reset = self.log().former().and_then(|former| {
            self.bounds.before_reset(&former.reset)?;
            let summary = format!("{}; the changes before that are not listed", former.reset);
            Some(Caveat::doubt(CaveatCode::MissingRecords, summary))
        });
        Findings::new(
            matches,
            before_reset.or_else(|| self.blind_spots.missing_changes(self.query)),
        )
    }

    fn count_matches(&self, rows: &[impl Row]) -> MatchCounts {
        let mut matches = MatchCounts::default();
        for row in rows {
            matches.add(self.query.decide(row));
        }
        matches
    }

    /// For how long within the period any of the matching intervals was the case.
    pub(crate) fn total_duration(&self, rows: &[IntervalRow<'_>], findings: &Findings) -> Elapsed {
        let mut parts = Vec::new();
        let mut is_incomplete = findings.may_lack_rows;
        for row in rows.iter().filter(|row| self.query.decide(*row).is_listed()) {
            match row.source().and_then(|interval| interval.clip(self.bounds, self.log())) {
                Some(part) => parts.push(part),
                None => is_incomplete = true,
            }
        }

        let mut total = total_duration(&parts);
        total.may_begin_earlier |= is_incomplete;
        total
    }

    /// `caveats` are all that the answer states. They leave the status of a listing alone, since
    /// nearly every log begins before its oldest snapshot.
    pub(crate) fn answer(&self, is_gate: bool, matches: MatchCounts, caveats: &[Caveat]) -> Answer {
        let answer = if is_gate {
            Answer::of_check(matches.certain > 0).with_caveats(caveats.iter().cloned())
        } else {
            Answer::shown()
        };
        let mut answer = answer.with_doubts(self.state.doubt());
        if !self.is_covered {
            answer.add_doubt(Doubt::NotCovered);
        }
        answer
    }
}

/// Set if the files have no records of the period.
pub(crate) fn explain_lack_of_records(
    coverage: &Coverage,
    has_records: bool,
    bounds: HistoryBounds,
) -> Option<Caveat> {
    let summary = if !coverage.covers_any(bounds) {
        Coverage::NOT_COVERED
    } else if !has_records {
        "a snapshot has no history; open the whole metadata directory to read the log"
    } else {
        return None;
    };
    Some(Caveat::doubt(CaveatCode::MissingRecords, summary))
}

fn is_partitions(term: &SelectionTerm) -> bool {
    matches!(
        term,
        SelectionTerm::Objects(
            Selector::Partition(..)
                | Selector::Named(Kind::Partition, _)
                | Selector::Kind(Kind::Partition)
        )
    )
}

/// A remark on the records of an object that are no events, because they were not applied.
pub(crate) fn find_unapplied_records(
    object: &ObjectName,
    state: &State,
    bounds: HistoryBounds,
) -> Option<Caveat> {
    // Counting them takes another pass.
    if state.defects().is_empty()
        && state.transactions().iter().all(|it| matches!(it.end, TransactionEnd::Committed(_)))
    {
        return None;
    }

    let log = state.image().log();
    let mut count = 0;
    let add = |event: &ObjectEvent<'_>| count += u64::from(event.kind.is_unapplied());
    ObjectHistory::new(log, object.selector.clone(), bounds, add).read(log, &());
    if count == 0 {
        return None;
    }
    let records = counted(Thousands(count), "record was", "records were");
    let command = format!("kraftlens records PATH {} --changes", shell_quote(&object.text));
    let summary = format!("{records} not applied normally; see `{command}`");
    Some(Caveat::remark(CaveatCode::NoEffect, summary))
}
