//! What to do with damaged logs of several nodes: whether the others have all that they had, and what is left where none is
//! whole.

use super::{Answer, Names};
use crate::compare::{WrongHeader, changes_from};
use crate::ids::{NodeId, Offset};
use crate::image::State;
use crate::problem::{Code, Fix, Problem, Severity};
use crate::text::{listed, shell_word};
use crate::verify::{self, Does, hindrances};

impl<'a> Names<'a> {
    /// Batches whose offset or epoch can be restored from another copy. Nothing else can be judged before that.
    pub(super) fn wrong_headers(&self) -> Option<Answer> {
        let all = Some(&self.cluster.wrong_headers).filter(|all| !all.is_empty())?;
        let copies: Vec<usize> = all.iter().map(|wrong| wrong.copy).collect();
        let words =
            format!("Do not start any node yet: a batch on {} has a damaged offset or epoch.", self.names(&copies));
        let repair = |WrongHeader { offset, file, position, intact_file, intact_position, .. }: &WrongHeader| {
            let files = [format!("if={intact_file}"), format!("of={file}")];
            let ([from, to], count) = (files.each_ref().map(|file| shell_word(file)), WrongHeader::LENGTH);
            // The output file comes last, so that half of this command writes to no log.
            let what = format!(
                "restore the header at offset {offset} from an intact copy: `dd conv=notrunc bs=1 count={count} \
                 skip={intact_position} seek={position} {from} {to}`"
            );
            Fix::new(what)
        };
        let answer = Answer::new(Severity::Error, words).repairs(&copies);
        let answer = answer
            .why("the CRC covers neither, so the node could win an election and truncate the intact logs".to_owned());
        let answer = answer.step(format!("save a copy of {}", self.folders(&copies)));
        Some(answer.steps(all.iter().map(repair)).step("run this comparison again"))
    }

    /// Changes that only damaged logs have, while the intact voters are no majority: they may have been committed.
    pub(super) fn only_in_damaged(&self) -> Option<Answer> {
        let log = |copy: usize| self.states.get(copy).map(|state| state.image().log());
        let copies = self.members().map(|member| member.copy).filter(|copy| self.has_log(*copy));
        let (damaged, intact): (Vec<usize>, Vec<usize>) = copies.partition(|copy| {
            self.copy(*copy).is_some_and(|copy| copy.errors > 0)
                && log(*copy).is_some_and(|log| log.kafka_cut().is_some() || log.missing().is_some())
        });
        let best = intact.iter().copied().max_by_key(|copy| self.end(*copy));
        let end = best.map_or(Offset(0), |best| self.end(best));
        let has_more = damaged
            .iter()
            .filter_map(|copy| log(*copy))
            .any(|log| log.missing().is_none_or(|gap| gap.code != Code::MissingEnd) && changes_from(log, end) > 0);
        let is_majority = self.voting().filter(|copy| intact.contains(copy)).count() >= self.cluster.election.needed;
        let last = damaged.iter().map(|copy| self.end(*copy).plus(-1).0).max();
        (has_more && !is_majority).then(|| self.none_whole(&damaged, best, last))
    }

    /// Copies that are damaged, where the others have all that they had.
    pub(super) fn damaged(&self, count: usize) -> Option<Answer> {
        let is_damaged = |copy: &usize| self.copy(*copy).is_some_and(|copy| copy.errors > 0);
        let damaged: Vec<usize> = self.members().map(|member| member.copy).filter(is_damaged).collect();
        if damaged.is_empty() {
            return None;
        }
        let end = |copy: usize| self.copy(copy).and_then(|copy| copy.last_offset);
        let last = self.members().filter_map(|member| end(member.copy)).max();
        let best = Some(self.best()).filter(|best| !is_damaged(best));
        // What is wrong with the small files beside a log costs no records.
        let is_cut = |copy: &usize| {
            let log = self.states.get(*copy).map(|state| state.image().log());
            log.is_some_and(|log| log.kafka_cut().is_some()) || self.stopped_by(*copy).is_some()
        };
        let is_behind = best.is_none_or(|best| end(best) < last);
        if !damaged.iter().any(is_cut) && is_behind {
            let words =
                format!("The {count} copies agree, but {} cannot start without a repair.", self.names(&damaged));
            let each = damaged.iter().map(|copy| format!("`kraftlens info {}`", self.folder(*copy)));
            return Some(
                Answer::new(Severity::Error, words)
                    .step(format!("see what to do: {}", listed(&each.collect::<Vec<_>>()))),
            );
        }
        if is_behind && self.others(&damaged) < self.cluster.election.needed {
            return Some(self.none_whole(&damaged, best, last));
        }
        let names = self.names(&damaged);
        let words = match damaged.as_slice() {
            [_] => format!("The {count} copies agree, but the log of {names} is damaged."),
            _ => format!("The {count} copies agree, but the logs of {names} are damaged."),
        };
        Some(Answer::new(Severity::Error, words).repairs(&damaged).steps(self.refilled(&damaged)))
    }

    /// Damaged copies without which there is no majority, where no whole one has all that they have. `best` is a whole
    /// one, and `last` the last offset of any.
    // Checked with Kafka 4.4.0: each node cuts its own log, so that all lose records. At a record that stops a controller
    // nothing is cut, and whoever leads hands it on.
    fn none_whole(&self, damaged: &[usize], best: Option<usize>, last: Option<i64>) -> Answer {
        let (names, folders) = (self.names(damaged), self.folders(damaged));
        let save = self.save_all();
        if let Some(problem) = damaged.iter().find_map(|copy| self.stopped_by(*copy)) {
            let words = format!("No controller stays up with the log of {names}: {}.", problem.summary);
            let answer = Answer::new(Severity::Error, words).repairs(damaged).step(save);
            return match best.and_then(|best| Some((self.folder(best), self.copy(best)?.last_offset?))) {
                Some((whole, end)) => answer.step(format!(
                    "replace {folders} with a copy of {whole} before any node starts: what came after offset {end} is lost"
                )),
                None => answer.step("look for a release that reads the record, and do not start an older copy alongside these"),
            };
        }
        let kept =
            self.voting().chain(damaged.iter().copied()).filter_map(|copy| self.kept(copy)).max().unwrap_or_default();
        let answer = Answer::new(Severity::Error, format!("Do not start any node yet: the log of {names} is damaged."))
            .repairs(damaged)
            .step(save);
        match last.filter(|last| *last >= kept.0) {
            Some(last) => answer.why(format!(
                "each node truncates its log at the damage when it starts, and offsets {kept} to {last} would be lost"
            )),
            None => answer,
        }
    }

    /// What is left of the log of a copy when its node has opened it: the offset after it.
    fn kept(&self, at: usize) -> Option<Offset> {
        let is_usable = |state: &&State| state.problems().counts().all(|(code, ..)| code != Code::MisnumberedBatch);
        let recovery = self.states.get(at).filter(is_usable)?.image().log().recovery()?;
        recovery.ok().map(|recovery| recovery.end)
    }

    /// The copies of these nodes that Kafka truncates at startup, and then refills from the leader.
    pub(super) fn truncated(&self, nodes: &[NodeId]) -> Vec<usize> {
        let copies = self.voting().filter(|copy| self.node(*copy).is_some_and(|node| nodes.contains(&node)));
        copies.filter(|copy| self.kept(*copy).is_some_and(|kept| kept < self.end(*copy))).collect()
    }

    /// What stops a controller that reads all of a copy.
    fn stopped_by(&self, at: usize) -> Option<&'a Problem> {
        let state = self.states.get(at)?;
        let steps = hindrances(state.image().log(), state.problems());
        let stops =
            |step: &&verify::Step| matches!(step.does, Does::StopsAtRecord | Does::StopsAtState | Does::StopsReading);
        let place = &steps.iter().find(stops)?.place;
        let mut problems = state.problems().kept().iter();
        problems.find(|problem| problem.place == *place)
    }

    /// How many voters are here besides the nodes of these copies.
    pub(super) fn others(&self, copies: &[usize]) -> usize {
        let nodes: Vec<NodeId> = copies.iter().filter_map(|copy| self.node(*copy)).collect();
        self.cluster.election.here.iter().filter(|id| !nodes.contains(id)).count()
    }

    /// How nodes get their log again: from the leader, if the others can elect one.
    pub(super) fn refilled(&self, copies: &[usize]) -> Vec<Fix> {
        let (folders, names) = (self.folders(copies), self.names(copies));
        if self.others(copies) < self.cluster.election.needed {
            let what = format!(
                "replace {folders} with a copy of {} before any node starts: without {names} there is no majority",
                self.folder(self.best())
            );
            let save = format!("save a copy of {folders}");
            return [save, what].map(Fix::new).into();
        }
        let it = if copies.len() == 1 { "it copies" } else { "they copy" };
        let led = format!("move {folders} out of the log directory, then start {names}: {it} the log from the leader");
        let leaderless = "start the others first; do not start a node with an empty directory".to_owned();
        vec![Fix::new(led).when(Fix::LED), Fix::new(leaderless).when(Fix::LEADERLESS)]
    }
}
