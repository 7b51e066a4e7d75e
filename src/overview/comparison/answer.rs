//! What the copies of one cluster relate to each other, as a sentence, and what to do. What loses nothing comes first. No
//! voter is told to start with an empty directory while there may be no leader: it would vote for one that lacks records.

mod damage;
mod voters;

use super::{ClusterReport, Comparison, CopyReport, ForkReport, MemberReport, VoterList};
use crate::analysis::admin_endpoints;
use crate::audit::is_of_copy;
use crate::compare::{AtStake, Election, Unseen, Verdict};
use crate::diagnosis::first_problem;
use crate::ids::NodeId;
use crate::image::State;
use crate::kafka::levels::{LevelText, MINIMUM_4X};
use crate::page::{Row, Tone};
use crate::problem::{Code, Fix, Severity};
use crate::text::{Utc, listed, shell_word};
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The answer on the copies of one cluster.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Answer {
    /// The first line of the text.
    pub(crate) headline: String,
    /// How bad it is; null where nothing is wrong between the copies.
    pub(crate) severity: Option<Severity>,
    /// What would happen otherwise.
    pub(crate) why: Option<String>,
    /// What to do, in this order.
    pub(crate) steps: Vec<Fix>,
    /// The copies that these steps repair. Advice for one of them alone could undo the repair.
    #[serde(skip)]
    pub(crate) repairs: Vec<usize>,
}

impl Answer {
    fn new(severity: impl Into<Option<Severity>>, headline: impl Into<String>) -> Self {
        Self { headline: headline.into(), severity: severity.into(), ..Self::default() }
    }

    fn repairs(self, copies: &[usize]) -> Self {
        Self { repairs: copies.to_vec(), ..self }
    }

    fn why(self, why: impl Into<String>) -> Self {
        Self { why: Some(why.into()), ..self }
    }

    fn step(self, what: impl Into<String>) -> Self {
        self.step_when(None, what)
    }

    fn step_when(mut self, when: impl Into<Option<&'static str>>, what: impl Into<String>) -> Self {
        self.steps.push(Fix::new(what).when(when));
        self
    }

    fn steps(mut self, steps: impl IntoIterator<Item = Fix>) -> Self {
        self.steps.extend(steps);
        self
    }

    pub(crate) fn is_bad(&self) -> bool {
        self.severity == Some(Severity::Error)
    }

    pub(crate) fn tone(&self) -> Option<Tone> {
        self.severity.and_then(Tone::of)
    }

    /// Why, and what to do.
    pub(crate) fn rows(&self) -> Vec<Row> {
        let why = self.why.iter().map(|why| Row::new("why", why));
        let mut labels = std::iter::once("fix").chain(std::iter::repeat("then"));
        let steps = self.steps.iter().map(|step| {
            let label = step.when.or_else(|| labels.next()).unwrap_or_default();
            Row::new(label, &step.action)
        });
        why.chain(steps).collect()
    }
}

/// What is right only when the voters are lost.
const LOST: &str = "if none comes back";

/// `voter 3`, or `voters 4 and 5`.
fn voters_named(ids: &[NodeId]) -> String {
    format!("{} {}", if ids.len() == 1 { "voter" } else { "voters" }, listed(ids))
}

/// A cluster, and what its copies are called.
pub(super) struct Names<'a> {
    pub(super) comparison: &'a Comparison,
    pub(super) cluster: &'a ClusterReport,
    pub(super) states: &'a [State],
}

impl<'a> Names<'a> {
    pub(super) fn members(&self) -> impl Iterator<Item = &'a MemberReport> + use<'a> {
        self.cluster.histories.iter().flat_map(|history| &history.copies)
    }

    pub(super) fn copy(&self, at: usize) -> Option<&'a CopyReport> {
        self.comparison.copies.get(at)
    }

    pub(super) fn node(&self, at: usize) -> Option<NodeId> {
        self.copy(at)?.subject.node_id
    }

    pub(super) fn has_log(&self, at: usize) -> bool {
        self.copy(at).and_then(|copy| copy.last_offset).is_some_and(|last| last >= 0)
    }

    /// Its node, or its directory where several copies are of one node.
    pub(super) fn name(&self, at: usize) -> String {
        let node = self.node(at).filter(|id| self.members().filter(|m| self.node(m.copy) == Some(*id)).count() == 1);
        node.map_or_else(|| self.path(at), |id| format!("node {id}"))
    }

    /// `node 1`, `nodes 1 and 2`, or directories where nodes are not known or have several copies.
    fn names(&self, copies: &[usize]) -> String {
        let names: Vec<String> = copies.iter().map(|copy| self.name(*copy)).collect();
        let nodes: Option<Vec<&str>> = names.iter().map(|name| name.strip_prefix("node ")).collect();
        match nodes {
            Some(mut nodes) if nodes.len() > 1 => {
                nodes.sort_by_key(|id| id.parse::<i32>().unwrap_or(i32::MAX));
                format!("nodes {}", listed(&nodes))
            }
            _ => listed(&names),
        }
    }

    /// Its log directory, below the directory that all copies are in.
    pub(super) fn path(&self, at: usize) -> String {
        let all = self.comparison.copies.iter().map(|copy| Path::new(&copy.subject.path));
        let common = all.reduce(|one, other| one.ancestors().find(|above| other.starts_with(above)).unwrap_or(one));
        let path = self.copy(at).map_or(Path::new(""), |copy| Path::new(&copy.subject.path));
        let own = path.parent().filter(|_| path.ends_with("__cluster_metadata-0")).unwrap_or(path);
        let below = common.and_then(|common| own.strip_prefix(common).ok()).filter(|below| *below != Path::new(""));
        below.unwrap_or(own).to_string_lossy().into_owned()
    }

    /// The metadata directory of a copy, quoted for a shell.
    fn folder(&self, at: usize) -> String {
        shell_word(&self.metadata_directory(at).to_string_lossy()).into_owned()
    }

    /// The metadata directory of a copy, also where its log directory was given.
    fn metadata_directory(&self, at: usize) -> PathBuf {
        let folder = self.states.get(at).and_then(|state| state.image().log().folder());
        let given = || Path::new(self.copy(at).map_or("", |copy| &copy.subject.path));
        let folder = folder.unwrap_or_else(given);
        // One that never started has none yet.
        let is_log_dir = self.copy(at).is_some_and(|copy| copy.last_offset.is_none_or(|last| last < 0));
        match is_log_dir && !folder.ends_with("__cluster_metadata-0") {
            true => folder.join("__cluster_metadata-0"),
            false => folder.to_owned(),
        }
    }

    fn folders(&self, copies: &[usize]) -> String {
        listed(&copies.iter().map(|copy| self.folder(*copy)).collect::<Vec<_>>())
    }

    /// The furthest copy that counts as right.
    fn best(&self) -> usize {
        self.cluster.best.copy
    }

    /// The answer with what the audit finds in copies that agree.
    pub(super) fn audited(&self) -> Option<Answer> {
        /// More than a quorum has voters.
        const MOST: usize = 20;
        let answer = Some(&self.cluster.answer).filter(|answer| answer.severity <= Some(Severity::Info))?;
        let copies = self.members().map(|member| member.copy);
        // Older copies of a node are not going to be started.
        let copies = copies.filter(|at| *at == self.best() || self.node(*at) != self.node(self.best())).take(MOST);
        let found: Vec<_> =
            copies.filter_map(|at| Some((at, first_problem(self.states.get(at)?.image().log())?))).collect();
        if let Some((at, cause)) =
            found.iter().find(|(_, cause)| cause.problem.severity == Severity::Error && is_of_copy(&cause.problem))
        {
            let words = format!("The copies agree, but do not start {} yet. {}", self.name(*at), cause.sentence());
            return Some(Answer::new(Severity::Error, words).steps(cause.problem.fixes.clone()));
        }
        let (_, cause) = found.iter().find(|(at, _)| *at == self.best())?;
        Some(
            answer
                .clone()
                .step_when("also", format!("{} See `kraftlens audit {}`", cause.short(), self.folder(self.best()))),
        )
    }

    pub(super) fn answer(&self, is_partial: bool) -> Answer {
        let copies: Vec<usize> = self.members().map(|member| member.copy).collect();
        let count = copies.len();
        if let Some(answer) = self.wrong_headers() {
            return answer;
        }
        if let Some(fork) = self.cluster.forks.iter().find(|fork| fork.reading == "split-brain") {
            return self.split(fork);
        }
        if count == 1 {
            return Answer::new(None, "There is only one copy of this cluster.");
        }
        if let Some(answer) = self.standalone() {
            return answer;
        }
        if !copies.iter().any(|copy| self.has_log(*copy)) {
            let is_gone = copies.iter().filter_map(|copy| self.copy(*copy)).any(|copy| copy.errors > 0);
            return match is_gone {
                true => Answer::new(Severity::Error, "None of these nodes has its metadata log any more.")
                    .step("look for a complete copy before any node starts: without one they form an empty cluster"),
                false => Answer::new(None, "None of these nodes has ever started."),
            };
        }
        let found = self
            .misformatted()
            .or_else(|| self.ids())
            .or_else(|| self.of_one_node())
            .or_else(|| self.one_id())
            .or_else(|| self.cloned())
            .or_else(|| self.voter_lists());
        let found = found.or_else(|| self.only_in_damaged()).or_else(|| self.no_majority(count));
        let restore = || self.voters_behind().or_else(|| self.empty_voter());
        let order = |records| restore().unwrap_or_else(|| self.first(records));
        let found = found.or_else(|| self.cluster.at_stake.as_ref().map(order));
        let found = found.or_else(|| self.cluster.unseen.as_ref().map(|unseen| self.unseen(unseen)));
        let found = found.or_else(restore);
        let found = found.or_else(|| self.differing()).or_else(|| self.stuck(count)).or_else(|| self.damaged(count));
        let found = found.or_else(|| self.without_vote(count)).or_else(|| self.without_identity());
        found.unwrap_or_else(|| match is_partial {
            true => Answer::new(
                Severity::Warning,
                "The readable copies agree, but an unreadable one may have more records.",
            ),
            false => self.agreed(count),
        })
    }

    /// Nothing prevents a start.
    fn agreed(&self, count: usize) -> Answer {
        let Election { removed, observers, voters, here, needed, .. } = &self.cluster.election;
        let absent: Vec<NodeId> = voters.iter().copied().filter(|id| *needed > 0 && !here.contains(id)).collect();
        let were = if removed.len() == 1 { "was" } else { "were" };
        let answer = Answer::new(
            None,
            match removed.as_slice() {
                [] if !absent.is_empty() => format!(
                    "The {count} copies agree and can elect a leader. There is no copy of {}.",
                    voters_named(&absent)
                ),
                [] => format!("The {count} copies agree. Start the nodes; nothing needs to be copied or wiped."),
                all => format!(
                    "The {count} copies agree. Start all nodes but {}, which {were} removed from the voters.",
                    listed(all)
                ),
            },
        );
        let level = self.states.get(self.best()).and_then(|state| state.image().features().metadata_version());
        let answer = match level.filter(|(level, _)| *level < MINIMUM_4X) {
            Some((level, _)) => {
                answer.step(format!("start them with Kafka 3.x: 4.x refuses metadata.version {}", LevelText(level)))
            }
            None => answer,
        };
        let server = self.server();
        answer.steps(observers.iter().map(|node| {
            Fix::new(format!(
                "controller {node} has no vote. To make it a voter, run on that node: {}",
                add_controller(&server)
            ))
            .when(Fix::LED)
        }))
    }

    fn server(&self) -> String {
        let image = self.states.get(self.best()).map(State::image);
        let endpoints = image.map(admin_endpoints).unwrap_or_default();
        match (endpoints.controllers.as_slice(), endpoints.broker) {
            ([], broker) => format!("--bootstrap-server {}", broker.as_deref().unwrap_or("HOST:9092")),
            (all, _) => format!("--bootstrap-controller {}", all.join(",")),
        }
    }

    /// Two quorums continued alone.
    fn split(&self, fork: &ForkReport) -> Answer {
        let side = |furthest: usize| {
            let history = self.cluster.histories.iter().find(|h| h.copies.iter().any(|own| own.copy == furthest));
            let copies = history.into_iter().flat_map(|history| &history.copies).map(|member| member.copy);
            let goes_on = |copy: &usize| self.copy(*copy).is_some_and(|copy| copy.last_offset >= Some(fork.offset));
            copies.filter(goes_on).collect::<Vec<usize>>()
        };
        let keep = self.best();
        let (mut kept, mut other) = (side(fork.left.copy), side(fork.right.copy));
        if other.contains(&keep) {
            std::mem::swap(&mut kept, &mut other);
        }
        let time = fork.left.time;
        let time = if time.0 < 0 { String::new() } else { format!(" ({})", Utc(time)) };
        let both = [kept.as_slice(), &other].concat();
        let headline = match (fork.last_common_offset, both.as_slice()) {
            (None, _) => {
                format!("Split brain: {} and {} have no record in common.", self.names(&kept), self.names(&other))
            }
            (Some(offset), [_, _]) => {
                format!("Split brain: {} diverged after offset {offset}{time}.", self.names(&both))
            }
            (Some(offset), _) => format!(
                "Split brain: {} and {} diverged after offset {offset}{time}.",
                self.names(&kept),
                self.names(&other)
            ),
        };
        // The epoch of a batch is not covered by its CRC.
        let has_bad_epoch = |copy: &usize| {
            self.states
                .get(*copy)
                .is_some_and(|state| state.problems().counts().any(|(code, ..)| code == Code::EpochFalls))
        };
        let headline = match other.as_slice() {
            [one] if has_bad_epoch(one) => {
                format!("The log of {} is damaged: it has a wrong epoch at offset {}.", self.name(*one), fork.offset)
            }
            _ => headline,
        };
        let answer = Answer::new(Severity::Error, headline).repairs(&other);
        let (source, rival) = (self.folder(keep), other.first().copied().unwrap_or(keep));
        let diff = format!("`kraftlens diff {source} {}`", self.folder(rival));
        // Checked with Kafka 4.4.0: both nodes then lead and follow with the same records.
        match &self.cluster.best.why {
            Some(why) if !self.cluster.best.is_tie => answer
                .step(format!("keep the log of {}, because {why}", self.names(&kept)))
                .step(format!("save what only {} has: {diff}", self.names(&other)))
                .step(format!("before any node starts, move {} to a safe place and replace it with a copy of {source}, including quorum-state", self.folders(&other))),
            _ => answer
                .step(format!(
                    "choose one log: those of {} are equally new, and nothing on disk shows which is right",
                    self.names(&both)
                ))
                .step(format!("see what each of them has: {diff}"))
                .step("before any node starts, move the other log to a safe place and replace it with a copy of the chosen one"),
        }
    }

    /// Copies of one node: of its disk at several times, or several directories of it.
    fn of_one_node(&self) -> Option<Answer> {
        let nodes: BTreeSet<Option<NodeId>> = self.members().map(|member| self.node(member.copy)).collect();
        let keep = self.best();
        let node = self.node(keep).filter(|_| nodes.len() == 1)?;
        let others: Vec<usize> = self.members().map(|member| member.copy).filter(|copy| *copy != keep).collect();
        let directory = |copy: usize| self.copy(copy).and_then(|copy| copy.subject.directory_id);
        if others.iter().any(|other| directory(*other) != directory(keep)) {
            let (folder, count) = (self.metadata_directory(keep), others.len().saturating_add(1));
            let words = format!(
                "Node {node} has {count} metadata directories here, but Kafka accepts only one. {} is the newest.",
                self.path(keep)
            );
            let answer = Answer::new(Severity::Error, words)
                .step(format!(
                    "make sure that metadata.log.dir points to {}",
                    shell_word(folder.to_string_lossy().trim_end_matches("/__cluster_metadata-0"))
                ))
                .step(format!("move {} out of the log directory, and nothing else", self.folders(&others)));
            return Some(answer);
        }
        if self.cluster.verdict == Verdict::SnapshotsDiffer {
            return None;
        }
        let end = |copy: usize| self.copy(copy).and_then(|copy| copy.last_offset);
        let (path, best) = (self.path(keep), &self.cluster.best);
        let is_behind = others.iter().any(|other| end(*other) > end(keep));
        let words = if others.iter().all(|other| best.equals.contains(other)) {
            format!("These copies of node {node} are equal: use any of them.")
        } else if others.iter().all(|other| end(*other) == end(keep)) {
            format!("These copies of node {node} end at the same offset, and {path} has the fewest problems.")
        } else if is_behind {
            format!("These are copies of node {node} from different times. {path} is the newest without damage.")
        } else {
            format!("These are copies of node {node} from different times. {path} is the newest.")
        };
        Some(Answer::new(None, words))
    }

    /// Two disks that say they are of one node, among those of others.
    fn one_id(&self) -> Option<Answer> {
        let directory = |copy: usize| self.copy(copy).and_then(|copy| copy.subject.directory_id);
        let end = |copy: usize| self.copy(copy).and_then(|copy| copy.last_offset);
        let copies: Vec<usize> = self.members().map(|member| member.copy).collect();
        let (one, other) = copies.iter().enumerate().find_map(|(at, one)| {
            let is_other = |other: &&usize| {
                self.node(**other).is_some_and(|id| self.node(*one) == Some(id))
                    && directory(**other).zip(directory(*one)).is_some_and(|(other, one)| other != one)
                    // An earlier disk of the node ends earlier.
                    && self.has_log(**other)
                    && end(**other) == end(*one)
            };
            let other = copies.iter().skip(at.saturating_add(1)).find(is_other)?;
            Some((*one, *other))
        })?;
        let (node, one, other) = (self.node(one)?, self.path(one), self.path(other));
        let words = format!("{one} and {other} are different disks, but both claim to be node {node}.");
        let answer =
            Answer::new(Severity::Error, words).why("node ids must be unique, so Kafka refuses the second one");
        Some(answer.step("find out whose disk each is, and correct node.id in the meta.properties of the wrong one"))
    }

    /// One cluster under several ids.
    fn ids(&self) -> Option<Answer> {
        let ids = &self.cluster.other_ids;
        let own = self.cluster.id.as_ref().filter(|_| !ids.is_empty())?;
        let quoted: Vec<String> = ids.iter().map(|id| format!("\"{id}\"")).collect();
        let words = format!("The copies agree, but their cluster.id does not: \"{own}\", {}.", quoted.join(", "));
        let what = "see which cluster.id the running nodes have, and write it into every meta.properties";
        Some(Answer::new(Severity::Error, words).step(what))
    }

    /// Nodes of a static quorum that were configured with different voters.
    fn voter_lists(&self) -> Option<Answer> {
        let (first, others) = self.cluster.voter_lists.split_first()?;
        let told = |list: &VoterList| {
            let has = if list.copies.len() == 1 { "has" } else { "have" };
            format!("{} {has} {}", self.names(&list.copies), listed(&list.voters))
        };
        let all: Vec<String> = std::iter::once(first).chain(others).map(told).collect();
        let words = format!("The nodes do not agree on who votes: {}.", all.join(", but "));
        let answer = Answer::new(Severity::Error, words)
            .why("each list has its own majority, so two leaders at once are possible")
            .step("stop all controllers, and give every node the same controller.quorum.voters")
            .step("delete quorum-state where it has another list, and nothing else: Kafka 3.x refuses to start with it")
            .step("start all of them");
        Some(answer)
    }

    /// Too few voters are here to elect a leader.
    fn no_majority(&self, count: usize) -> Option<Answer> {
        let Election { voters, here, needed, other_disk, .. } = &self.cluster.election;
        if here.len() >= *needed {
            return None;
        }
        // Copies of a few nodes tell nothing of the others; a node without a vote or a log does.
        let is_short = !other_disk.is_empty() || !here.is_empty() && self.members().any(|m| !self.has_log(m.copy));
        let voters = match (here.len(), voters.len()) {
            (0, all) => format!("none of the {all} voters is here"),
            (1, all) => format!("1 of {all} voters is here"),
            (here, all) => format!("{here} of {all} voters are here"),
        };
        let need = if *needed == 1 { "is" } else { "are" };
        let answer = match is_short {
            true => Answer::new(
                Severity::Error,
                format!(
                    "The {count} copies agree, but these nodes cannot elect a leader: {voters}, and {needed} {need} \
                     needed."
                ),
            ),
            false => Answer::new(
                Severity::Info,
                format!("The {count} copies agree, but {voters}, and {needed} {need} needed to elect a leader."),
            ),
        };
        Some(answer.steps(self.ask_for_absent()).steps(self.votes()))
    }

    /// How to get a majority.
    fn votes(&self) -> Vec<Fix> {
        let Election { voters, here, needed, other_disk, swapped, directories, .. } = &self.cluster.election;
        let step = |when: Option<&'static str>, what: String| Fix::new(what).when(when);
        if !swapped.is_empty() {
            return vec![self.swapped()];
        }
        let missing = needed.saturating_sub(here.len());
        let replaced: Vec<NodeId> = other_disk.iter().filter_map(|copy| self.node(*copy)).collect();
        let away: Vec<NodeId> =
            voters.iter().copied().filter(|id| !here.contains(id) && !replaced.contains(id)).collect();
        let mut steps = Vec::new();
        if !away.is_empty() {
            let all = listed(&away);
            let words = match missing {
                _ if away.len() == 1 => format!("start voter {all} with its own disk"),
                1 => format!("start one of the voters {all} with its own disk"),
                _ if missing >= away.len() => format!("start voters {all} with their own disks"),
                _ => format!("start {missing} of the voters {all} with their own disks"),
            };
            steps.push(step(None, words));
            steps.extend(replaced.iter().flat_map(|node| self.votes_again(*node)));
        }
        let when = Some(LOST).filter(|_| !steps.is_empty());
        // What has the log already is a better voter than a new disk.
        let (with_log, empty): (Vec<usize>, Vec<usize>) = other_disk.iter().partition(|copy| self.has_log(**copy));
        let stand_in = with_log.iter().filter_map(|copy| {
            let id = self.node(*copy)?;
            Some(format!(
                "save a copy of {}. Then write directory.id={}, which voter {id} has, into its meta.properties",
                self.folder(*copy),
                directories.get(&id)?
            ))
        });
        let stand_ins: Vec<String> = stand_in.take(missing).collect();
        // Checked with Kafka 4.4.0: two new disks with the log of a broker elected a leader, and nothing was lost.
        let empty = empty.iter().filter_map(|copy| self.node(*copy));
        let new = empty.chain(away.iter().copied()).take(missing.saturating_sub(stand_ins.len()));
        let new = new.map(|id| match directories.get(&id) {
            Some(directory) => format!("node.id={id} and directory.id={directory}"),
            None => format!("node.id={id}"),
        });
        let new: Vec<String> = new.collect();
        steps.extend(stand_ins.into_iter().map(|words| step(when, words)));
        if !new.is_empty() {
            let disks = if new.len() == 1 { "a new disk" } else { "new disks" };
            let words = format!(
                "give {disks} a copy of {}, and of the meta.properties beside it, with {}. Start these voters before any \
                 broker. What only the lost voters had is lost",
                self.folder(self.best()),
                new.join(", with ")
            );
            steps.push(step(when, words));
        }
        steps
    }

    fn swapped(&self) -> Fix {
        let what = match self.cluster.election.swapped.as_slice() {
            [node] => format!("the disk of node {node} is in the wrong machine: put it back"),
            nodes => format!("the disks of nodes {} are in the wrong machines: put them back", listed(nodes)),
        };
        Fix::new(what)
    }

    /// How a node gets its vote back whose disk is not that of the voter.
    fn votes_again(&self, node: NodeId) -> [Fix; 2] {
        let old = self.cluster.election.directories.get(&node);
        let old = old.map_or_else(String::new, |id| format!(" --controller-directory-id {id}"));
        let what = format!(
            "node {node} does not have the disk that voter {node} registered: kafka-metadata-quorum.sh {} \
             remove-controller --controller-id {node}{old}",
            self.server()
        );
        let add = format!("on node {node}, run {}", add_controller(&self.server()));
        [Fix::new(what).when(Fix::LED), Fix::new(add).when("then")]
    }

    /// Voters that are here on another disk only, where the others are a majority.
    fn without_vote(&self, count: usize) -> Option<Answer> {
        let Election { here, other_disk, swapped, .. } = &self.cluster.election;
        let nodes = other_disk.iter().filter_map(|copy| self.node(*copy)).filter(|node| !here.contains(node));
        let nodes: BTreeSet<NodeId> = nodes.collect();
        let nodes: Vec<NodeId> = nodes.into_iter().collect();
        let (noun, has) = if nodes.len() == 1 { ("node", "has") } else { ("nodes", "have") };
        let words = format!("The {count} copies agree, but {noun} {} {has} no vote.", listed(&nodes));
        let steps: Vec<Fix> = match swapped.is_empty() {
            true => nodes.iter().flat_map(|node| self.votes_again(*node)).collect(),
            false => vec![self.swapped()],
        };
        (!nodes.is_empty()).then(|| Answer::new(Severity::Warning, words).steps(steps))
    }

    /// Who must start first.
    fn first(&self, AtStake { from, to, holders, without, empty, first }: &AtStake) -> Answer {
        let (holder, nodes) = (listed(holders), if holders.len() == 1 { "node" } else { "nodes" });
        let are = if without.len() > first.len() { "missing on most voters" } else { "on no other voter" };
        let here = if self.cluster.unseen.is_some() { " here" } else { "" };
        let words = format!("Start {nodes} {holder} first: offsets {from} to {to} are {are}{here}.");
        let why =
            format!("nodes {} could elect a leader without these records, and they would be lost", listed(without));
        let answer = Answer::new(Severity::Error, words).repairs(&self.truncated(without)).why(why);
        let answer = answer.steps(self.ask_for_absent()).step(self.save_all());
        // Checked with Kafka 4.4.0: an empty voter gives its vote to the one with the records.
        let answer = answer.step(format!("start nodes {}", listed(first)));
        let rest: Vec<_> = self.cluster.election.voters.iter().filter(|id| !first.contains(id)).collect();
        let whose = match rest.as_slice() {
            [one] if empty.contains(one) => format!("node {one}, whose disk is empty,"),
            _ => "the rest".to_owned(),
        };
        let server = self.server();
        answer.step(format!(
            "start {whose} when `kafka-metadata-quorum.sh {server} describe --replication` shows no lag on the running nodes"
        ))
    }

    /// A plan that uses the vote of a wiped node can lose committed records that only absent voters still have.
    fn ask_for_absent(&self) -> Option<Fix> {
        let absent = voters_named(&self.cluster.unseen.as_ref()?.absent);
        let what = format!(
            "compare again with the original logs of {absent} if you can: the steps below may lose committed records that are only there"
        );
        Some(Fix::new(what))
    }

    /// What the voters that are not here may have.
    fn unseen(&self, Unseen { absent, short }: &Unseen) -> Answer {
        let Election { here, needed, .. } = &self.cluster.election;
        let able = here.iter().filter(|id| !short.contains(id)).count().saturating_add(absent.len());
        let (they, them) = if absent.len() == 1 { ("it", "it") } else { ("they", "them") };
        let when = match able < *needed {
            true => "last: without them there is no majority",
            false => "when the others have a leader",
        };
        let nodes = if short.len() == 1 { "node" } else { "nodes" };
        let (absent, short) = (voters_named(absent), format!("{nodes} {}", listed(short)));
        let words = format!("Start {absent} as well, before {short}: {they} may have records that no copy here has.");
        let folders: Vec<usize> = self.members().map(|member| member.copy).filter(|copy| self.has_log(*copy)).collect();
        let save = (!folders.is_empty()).then(|| Fix::new(format!("save a copy of {}", self.folders(&folders))));
        Answer::new(Severity::Error, words)
            .steps(save)
            .why(format!(
                "the log of {short} is gone or damaged, so the nodes here could elect a leader that lacks committed \
                 records"
            ))
            .step(format!("compare again with {absent}, or start {them} with the nodes whose logs are intact"))
            .step(format!("start {short} {when}"))
    }

    /// Copies that differ, though nothing shows two quorums.
    fn differing(&self) -> Option<Answer> {
        match self.cluster.verdict {
            Verdict::SnapshotsDiffer => {
                let words =
                    "The logs agree, but snapshots with the same name differ, so nodes that load them will disagree.";
                let snapshots = self.comparison.snapshots.iter().flat_map(|unequal| unequal.copies);
                let copies: BTreeSet<usize> = snapshots.filter(|at| self.members().any(|m| m.copy == *at)).collect();
                let checks = copies.iter().take(2).map(|at| format!("`kraftlens verify {}`", self.folder(*at)));
                let checks = listed(&checks.collect::<Vec<_>>());
                Some(Answer::new(Severity::Error, words).step(format!("see which snapshot is wrong: {checks}")))
            }
            Verdict::Unconnected => Some(Answer::new(
                Severity::Warning,
                "No differences were found, but some copies do not overlap and cannot be compared.",
            )),
            Verdict::UncommittedTail => Some(Answer::new(
                Severity::Info,
                "The copies agree except for a tail that was probably never committed. Start the nodes: Kafka \
                 truncates it.",
            )),
            Verdict::OneHistory | Verdict::SplitBrain => None,
        }
    }

    /// A follower whose next fetch fails.
    fn stuck(&self, count: usize) -> Option<Answer> {
        let mut stuck = self.cluster.histories.iter().flat_map(|history| &history.inside_batch).copied();
        let stuck = stuck.find(|at| self.node(*at) != self.node(self.best()))?;
        let name = self.name(stuck);
        let words = format!("The {count} copies agree, but {name} cannot follow: its log ends inside a batch.");
        Some(Answer::new(Severity::Error, words).steps(self.refilled(&[stuck])))
    }
}

fn add_controller(server: &str) -> String {
    crate::kafka::tools::AdminCommand::AddController.argv(&[server]).join(" ")
}
