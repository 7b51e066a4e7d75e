//! The page of `preflight`: yes or no and who blocks it, what that node is, what to type.

use super::steps::{Step, nodes};
use super::words::Words;
use crate::ids::Timestamp;
use crate::kafka::levels::{METADATA_VERSION, downgrade_blocker};
use crate::page::{Page, Row, Tone};
use crate::preflight::{
    Action, Answer, Condition, KRAFT_UPGRADES, Member, Preflight, RangeSource, Reading, Refusal, Verdict, VoterSource,
    Who, gains,
};
use crate::text::{Rfc3339, Thousands, listed};
use crate::tree::level_name;

/// How many of a kind are shown.
const SHOWN: usize = 12;

pub(super) struct Screen<'a> {
    pub(super) preflight: &'a Preflight,
    pub(super) words: &'a Words<'a>,
    /// None when that may depend on records that the state lacks.
    pub(super) accepted: Option<bool>,
    /// Whether Kafka would say yes, and change nothing.
    pub(super) in_vain: bool,
    /// Kafka's command for the request.
    pub(super) command: &'a str,
}

/// The status of a blocking node, shared by similar nodes.
#[derive(PartialEq)]
enum Standing {
    Registered { with: String, status: &'static str },
    Runs(String),
    NeverRegistered(&'static str),
    Ignored,
}

struct Blockers {
    who: Vec<Who>,
    standing: Standing,
    /// The first and last registration dates; from a snapshot these are upper bounds.
    days: Option<(Timestamp, Timestamp)>,
    in_snapshot: bool,
}

impl Screen<'_> {
    pub(super) fn page(&self, all: bool) -> Page {
        let mut page = Page::default();
        let Some((answer, others)) = self.preflight.answers.split_first() else {
            return page;
        };
        let blockers = self.blockers(answer);
        let tone = if self.accepted == Some(true) { Tone::Heading } else { Tone::Bad };
        let by_nodes = self.in_two_steps(answer, &blockers).or_else(|| self.blocked_by(answer, &blockers));
        page.line(by_nodes.clone().unwrap_or_else(|| self.headline(answer)), tone);
        let is_of_nodes = by_nodes.is_some() && self.obstacle(answer).is_none();
        if let ([one], true) = (blockers.as_slice(), is_of_nodes) {
            let it = if one.who.len() == 1 { "It" } else { "They" };
            page.line(format!("{it} {}.", one.words(one.who.len())), None);
        }
        let mut rows = Vec::new();
        if blockers.len() > 1 && is_of_nodes {
            for group in blockers.iter().take(SHOWN) {
                let mut who = group.who.clone();
                who.sort_unstable();
                let of_role = who.chunk_by(|a, b| matches!(a, Who::Broker(_)) == matches!(b, Who::Broker(_)));
                rows.extend(of_role.map(|who| Row::new(named(who), group.words(who.len()))));
            }
        }
        rows.extend(self.steps(answer, others.first()));
        if self.accepted == Some(true) {
            rows.extend(self.effects());
        }
        rows.extend(self.notes(answer));
        if !rows.is_empty() {
            page.gap();
            page.rows(rows);
        }
        if all {
            self.details(&mut page);
        }
        page
    }

    /// The headline if only the running software blocks the upgrade.
    fn in_two_steps(&self, answer: &Answer, blockers: &[Blockers]) -> Option<String> {
        let remedy = answer.remedy.as_ref().filter(|remedy| remedy.stuck.is_empty() && !remedy.actions.is_empty())?;
        let is_plain = |group: &Blockers| match &group.standing {
            Standing::Registered { status, .. } => status.is_empty(),
            Standing::Runs(_) => true,
            Standing::NeverRegistered(_) | Standing::Ignored => false,
        };
        let release = |action: &Action| match action {
            Action::Run { release, .. } => Some(*release),
            _ => None,
        };
        let needed = remedy.actions.iter().map(release).collect::<Option<Vec<_>>>()?.into_iter().max()?;
        let is_release = self.preflight.request.release.is_some() && self.accepted == Some(false);
        (is_release && blockers.iter().all(is_plain)).then(|| {
            let who: Vec<Who> = blockers.iter().flat_map(|group| group.who.iter().copied()).collect();
            let target = self.target(answer);
            format!("Not yet: first run Kafka {needed} on {}, then raise the cluster to {target}.", named(&who))
        })
    }

    /// The headline if nodes block the upgrade and there is a remedy.
    fn blocked_by(&self, answer: &Answer, blockers: &[Blockers]) -> Option<String> {
        let is_of_node =
            |refusal: &Refusal| matches!(refusal, Refusal::Unsupported { .. } | Refusal::NotRegistered { .. });
        let is_hopeless =
            answer.remedy.as_ref().is_some_and(|remedy| remedy.stuck.iter().any(|(_, refusal)| !is_of_node(refusal)));
        if let Some(obstacle) = self.obstacle(answer).filter(|_| self.accepted == Some(false)) {
            return Some(format!("No: {obstacle}."));
        }
        let who: Vec<Who> = blockers.iter().flat_map(|group| group.who.iter().copied()).collect();
        if self.accepted != Some(false) || is_hopeless || who.is_empty() {
            return None;
        }
        let block = if who.len() == 1 { "blocks" } else { "block" };
        Some(format!("No: {} {block} {}.", named(&who), self.target(answer)))
    }

    /// A cluster-wide obstacle, which comes before any work on nodes.
    fn obstacle(&self, answer: &Answer) -> Option<String> {
        if self.in_vain {
            return Some(self.words.condition(Condition::NoEffect));
        }
        answer.remedy.iter().flat_map(|remedy| &remedy.actions).find_map(|action| match action {
            Action::FinishMigration if !self.preflight.cluster.left_behind.is_empty() => {
                let left: Vec<Who> = self.preflight.cluster.left_behind.iter().map(|id| Who::Broker(*id)).collect();
                Some(format!("the migration left {} in ZooKeeper mode, which Kafka 4.x does not have", named(&left)))
            }
            Action::FinishMigration => {
                Some("the migration from ZooKeeper is not finished, and Kafka 4.x cannot finish it".to_owned())
            }
            Action::RaiseFirst { .. } => {
                let level = self.preflight.cluster.metadata_version.map(level_name).unwrap_or_default();
                Some(format!("Kafka 4.x does not start on {METADATA_VERSION} {level}, which the cluster has"))
            }
            _ => None,
        })
    }

    fn headline(&self, answer: &Answer) -> String {
        let target = self.target(answer);
        match self.accepted {
            None => "Unknown: some records could not be applied, and they may change the answer.".to_owned(),
            Some(true) if answer.verdicts.iter().all(|verdict| verdict.from == verdict.change.level) => {
                format!("Yes, but nothing would change: the cluster is already at {target}.")
            }
            Some(true) => {
                let is_down = answer.verdicts.first().is_some_and(|verdict| verdict.change.level < verdict.from);
                format!("Yes: the cluster can go {}to {target}.", if is_down { "back " } else { "" })
            }
            Some(false) => {
                let stuck =
                    answer.remedy.as_ref().and_then(|remedy| self.words.stuck(remedy, answer).into_iter().next());
                let mut refusals =
                    answer.verdicts.iter().filter_map(|verdict| Some((verdict.refusals.first()?, verdict)));
                let first = || refusals.next().map(|(refusal, verdict)| self.words.refusal(refusal, verdict));
                format!("No: {}.", stuck.or_else(first).unwrap_or_default())
            }
        }
    }

    /// The requested target, or the part of it that is refused.
    fn target(&self, answer: &Answer) -> String {
        let is_refused = |verdict: &&Verdict| !verdict.refusals.is_empty();
        let refused: Vec<&Verdict> = answer.verdicts.iter().filter(is_refused).collect();
        let all = if refused.is_empty() { answer.verdicts.iter().collect() } else { refused };
        let name = |verdict: &&Verdict| {
            let level = verdict.change.level;
            match &*verdict.change.feature {
                METADATA_VERSION => format!("{METADATA_VERSION} {}", level_name(level)),
                feature => format!("{feature} {level}"),
            }
        };
        // People know a release by its metadata.version.
        let main = all.iter().find(|verdict| *verdict.change.feature == *METADATA_VERSION);
        match main.filter(|_| self.preflight.request.release.is_some()) {
            Some(main) => name(main),
            None => listed(&all.iter().map(name).collect::<Vec<_>>()),
        }
    }

    /// The blocking nodes, grouped by status.
    fn blockers(&self, answer: &Answer) -> Vec<Blockers> {
        let (words, cluster) = (self.words, &self.preflight.cluster);
        let is_stopped = cluster.brokers.values().all(|broker| broker.fenced);
        let mut seen = std::collections::BTreeSet::new();
        let mut groups: Vec<Blockers> = Vec::new();
        for verdict in &answer.verdicts {
            let feature = &*verdict.change.feature;
            for refusal in &verdict.refusals {
                let (who, standing) = match refusal {
                    // A combined node is already listed as a broker.
                    Refusal::Unsupported { who: Who::Local, .. } if cluster.is_led_by_broker() => continue,
                    Refusal::Unsupported { who, range } => {
                        let release = match who {
                            Who::Local => cluster.local.release,
                            _ => words.member(*who).and_then(Member::release),
                        };
                        let levels = match (feature, words.lists(*who, feature)) {
                            (METADATA_VERSION, true) => format!("levels {} to {}", range.0, range.1),
                            (_, true) => format!("{feature} {} to {}", range.0, range.1),
                            (_, false) => format!("no {feature}"),
                        };
                        let with = release.map_or_else(|| levels.clone(), |r| format!("Kafka {r} ({levels})"));
                        let status = match who {
                            Who::Broker(_) if !is_stopped && words.fenced(*who) == Some(true) => "down",
                            Who::Controller(_) if words.decommissioned(*who) => "decommissioned",
                            Who::Controller(_) if words.voter(*who) == Some(false) => "no longer a voter",
                            _ => "",
                        };
                        let is_registered = *who != Who::Local || cluster.local.source == RangeSource::Registration;
                        (*who, if is_registered { Standing::Registered { with, status } } else { Standing::Runs(with) })
                    }
                    Refusal::NotRegistered { id, decommissioned: true } => (Who::Controller(*id), Standing::Ignored),
                    Refusal::NotRegistered { id, .. } => {
                        (Who::Controller(*id), Standing::NeverRegistered(words.required_voter()))
                    }
                    _ => continue,
                };
                let named = match (who, cluster.local.id()) {
                    (Who::Local, Some(id)) => Who::Controller(id),
                    (who, _) => who,
                };
                if !seen.insert(named) {
                    continue;
                }
                let origin = words.registration(who).and_then(|at| self.words.origin(at));
                let time = origin.as_ref().map(|origin| origin.time).filter(|time| time.0 >= 0);
                let in_snapshot = origin.is_some_and(|origin| origin.in_checkpoint);
                match groups.iter_mut().find(|group| group.standing == standing) {
                    Some(group) => {
                        group.who.push(named);
                        group.in_snapshot |= in_snapshot;
                        group.days = match (group.days, time) {
                            (Some((first, last)), Some(time)) => Some((first.min(time), last.max(time))),
                            (days, time) => days.or(time.map(|time| (time, time))),
                        };
                    }
                    None => {
                        groups.push(Blockers {
                            who: vec![named],
                            standing,
                            days: time.map(|time| (time, time)),
                            in_snapshot,
                        });
                    }
                }
            }
        }
        groups
    }

    /// What to do, and then what to type.
    fn steps(&self, answer: &Answer, other: Option<&Answer>) -> Vec<Row> {
        let steps = |answer: &Answer| {
            let actions = answer.remedy.as_ref().map(|remedy| remedy.actions.as_slice());
            let mut steps = self.words.steps(actions.unwrap_or_default(), &answer.verdicts);
            if self.in_vain {
                steps.push(Step::Order(format!("upgrade every node to Kafka {KRAFT_UPGRADES} or later")));
            }
            steps
        };
        let own = steps(answer);
        let others = other.map(steps).unwrap_or_default();
        let differs = other.is_some_and(|other| other.accepted() != answer.accepted() || others != own);
        let mut rows = Vec::new();
        let commands: Vec<Step> = self.commands(answer).into_iter().map(Step::Command).collect();
        if self.accepted == Some(true) {
            rows.extend(labelled("command", &commands));
        }
        if let Some(other) = other.filter(|_| differs) {
            let (both, alone): (Vec<Step>, Vec<Step>) = own.into_iter().partition(|step| others.contains(step));
            let mut theirs: Vec<Step> = others.into_iter().filter(|step| !both.contains(step)).collect();
            if other.accepted() {
                let ignored = nodes("controller", &other.skipped);
                let are = is_or_are(other.skipped.len());
                theirs.push(Step::Order(format!("accepts it, because {ignored} {are} decommissioned")));
            } else if answer.accepted() {
                let blockers = self.blockers(other);
                let why = blockers
                    .first()
                    .map(|group| format!("refuses it: {} {}", named(&group.who), group.words(group.who.len())));
                theirs.insert(0, Step::Order(why.unwrap_or_else(|| "refuses it".to_owned())));
            }
            rows.extend(labelled("first", &both));
            rows.extend(labelled(label(answer.reading), &alone));
            rows.extend(labelled(label(other.reading), &theirs));
        } else {
            rows.extend(labelled("first", &own));
        }
        if self.accepted == Some(false) {
            rows.extend(labelled("then", &commands));
        }
        rows
    }

    /// The final commands; none if they would fail or change nothing.
    fn commands(&self, answer: &Answer) -> Vec<String> {
        let asked = &self.preflight.request;
        let Some(remedy) = &answer.remedy else {
            let changes = answer.verdicts.iter().any(|verdict| verdict.from != verdict.change.level);
            return if changes { vec![self.command.to_owned()] } else { Vec::new() };
        };
        match remedy.request(asked) {
            _ if !remedy.stuck.is_empty() => Vec::new(),
            wanted if wanted == asked.changes => vec![self.command.to_owned()],
            wanted => self.words.commands(&wanted),
        }
    }

    /// What else matters for the decision.
    fn notes(&self, answer: &Answer) -> Vec<Row> {
        let (words, cluster) = (self.words, &self.preflight.cluster);
        let mut rows = Vec::new();
        let conditions = answer.verdicts.iter().flat_map(|verdict| &verdict.conditions);
        let conditions = conditions.filter(|condition| **condition != Condition::NoEffect);
        rows.extend(conditions.map(|condition| Row::new("condition", words.condition(*condition))));
        if self.accepted == Some(true) {
            for loss in &self.preflight.losses {
                let brought = loss.brought.iter().map(|(_, what)| Step::Order((*what).to_owned()));
                rows.extend(labelled("you lose", &brought.collect::<Vec<_>>()));
                rows.extend(loss.held.iter().map(|held| {
                    Row::new("deleted", format!("{} {}", Thousands(held.count), held.what)).toned(Tone::Notice)
                }));
            }
        }
        let is_every_voter_checked =
            cluster.live_voters.iter().flatten().all(|id| cluster.controllers.contains_key(id))
                && cluster.live_voters.is_some()
                && cluster.controllers_count();
        let is_supposed = matches!(
            cluster.local.source,
            RangeSource::Brokers | RangeSource::NoLeader | RangeSource::NotRegistered | RangeSource::Permissive
        );
        if is_supposed && !is_every_voter_checked {
            rows.push(Row::new(
                "supposed",
                format!(
                    "the active controller runs Kafka {}; if not, add --release",
                    cluster.local.release.map(|r| r.to_string()).unwrap_or_default()
                ),
            ));
        }
        if cluster.kraft_version == 0
            && cluster.controllers_count()
            && cluster.static_voters.source == VoterSource::Nowhere
        {
            rows.push(Row::new(
                "unknown",
                "whether all controller.quorum.voters have registered; add --server-properties FILE",
            ));
        }
        let vital = self.preflight.remarks.iter().filter(|remark| remark.is_vital());
        rows.extend(vital.map(|remark| Row::new("note", &remark.words).toned(Tone::Notice)));
        rows
    }

    /// What an accepted request brings, and whether it can be undone.
    fn effects(&self) -> impl Iterator<Item = Row> {
        let Preflight { cluster, request, .. } = self.preflight;
        let from = cluster.level(METADATA_VERSION);
        let raised = request.changes.iter().find(|change| *change.feature == *METADATA_VERSION && change.level > from);
        let blocker = raised.and_then(|change| downgrade_blocker(change.level, from));
        let is_final = blocker
            .map(|level| Row::new("no way back", format!("Kafka cannot downgrade below {} afterwards", level.name)));
        let gains = Some(gains(cluster, request)).filter(|all| !all.is_empty());
        gains.map(|all| Row::new("brings", all.join(", "))).into_iter().chain(is_final)
    }

    /// Everything else.
    fn details(&self, page: &mut Page) {
        let (words, cluster) = (self.words, &self.preflight.cluster);
        page.gap();
        let readings = self.preflight.answers.iter();
        let head = ["feature", "now", "asked"].into_iter().chain(readings.clone().map(|answer| label(answer.reading)));
        let mut table = vec![head.map(str::to_owned).collect::<Vec<_>>()];
        for (n, change) in self.preflight.request.changes.iter().enumerate() {
            let level = |level| match &*change.feature {
                METADATA_VERSION => level_name(level).into_owned(),
                _ => level.to_string(),
            };
            let verdicts = readings.clone().filter_map(|answer| answer.verdicts.get(n));
            let answers = verdicts.map(|verdict| if verdict.refusals.is_empty() { "yes" } else { "no" }.to_owned());
            let row = [change.feature.to_string(), level(cluster.level(&change.feature)), level(change.level)];
            table.push(row.into_iter().chain(answers).collect());
        }
        page.table(table);
        page.gap();
        let mut rows = vec![Row::new("decided by", words.local()), Row::new("voters", words.voters())];
        let mut seen: Vec<Who> = Vec::new();
        for answer in readings {
            for group in self.blockers(answer) {
                seen.extend(group.who.into_iter().filter(|who| words.registration(*who).is_some()));
            }
            rows.extend(answer.skipped.iter().take(SHOWN).map(|id| Row::new("ignored", words.skipped(*id))));
        }
        seen.sort_unstable();
        seen.dedup();
        rows.extend(seen.iter().take(SHOWN).map(|who| Row::new(words.node(*who), words.about(*who))));
        if let more @ 1.. = seen.len().saturating_sub(SHOWN) {
            rows.push(Row::new("", format!("and {} more; --format json has them all", Thousands(more as u64))));
        }
        let others = self.preflight.remarks.iter().filter(|remark| !remark.is_vital());
        rows.extend(others.map(|remark| Row::new("note", &remark.words)));
        page.rows(rows);
    }
}

/// One row per step; only the first has the label.
fn labelled(label: &str, steps: &[Step]) -> Vec<Row> {
    let row = |(n, step): (usize, &Step)| {
        let label = if n == 0 { label } else { "" };
        match step {
            Step::Order(words) => Row::new(label, words),
            Step::Command(command) => Row::command(label, command),
        }
    };
    steps.iter().enumerate().map(row).collect()
}

fn label(reading: Reading) -> &'static str {
    match reading {
        Reading::Stock => "stock Kafka",
        Reading::Patched => "patched Kafka",
    }
}

fn is_or_are(count: usize) -> &'static str {
    if count == 1 { "is" } else { "are" }
}

/// `broker 1 and controllers 3, 4 and 5`.
fn named(who: &[Who]) -> String {
    let of = |take: fn(&Who) -> Option<i32>| who.iter().filter_map(take).collect::<Vec<i32>>();
    let brokers = of(|who| if let Who::Broker(id) = who { Some(*id) } else { None });
    let controllers = of(|who| if let Who::Controller(id) = who { Some(*id) } else { None });
    let active = who.contains(&Who::Local).then(|| "the active controller".to_owned());
    let role = |role: &str, ids: Vec<i32>| match ids.len() {
        0 => None,
        1..=7 => Some(nodes(role, &ids)),
        many => Some(format!("{} {role}s", Thousands(many as u64))),
    };
    let all = [active, role("broker", brokers), role("controller", controllers)];
    all.into_iter().flatten().collect::<Vec<_>>().join(" and ")
}

impl Blockers {
    /// The description that follows the names of these nodes.
    fn words(&self, count: usize) -> String {
        let is_one = count == 1;
        match &self.standing {
            Standing::Registered { with, status } => {
                let day = |time: Timestamp| Rfc3339(time).to_string().chars().take(10).collect::<String>();
                let days = self.days.map(|(first, last)| (day(first), day(last)));
                let when = match days {
                    None => String::new(),
                    Some((_, last)) if self.in_snapshot => format!(" on {last} or earlier"),
                    Some((first, last)) if first == last => format!(" on {last}"),
                    Some((first, last)) => format!(" between {first} and {last}"),
                };
                let status = match (*status, is_one) {
                    ("", _) => String::new(),
                    ("no longer a voter", false) => " and are no longer voters".to_owned(),
                    (status, _) => format!(" and {} {status}", is_or_are(count)),
                };
                format!("last registered{when} with {with}{status}")
            }
            Standing::Runs(what) if is_one => format!("runs {what}"),
            Standing::Runs(what) => format!("run {what}"),
            Standing::NeverRegistered(voter) if is_one => format!("is {voter} and has never registered"),
            Standing::NeverRegistered(_) => "are voters and have never registered".to_owned(),
            Standing::Ignored => {
                format!("{} decommissioned, but still in controller.quorum.voters", is_or_are(count))
            }
        }
    }
}
