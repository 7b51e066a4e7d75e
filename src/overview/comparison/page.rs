//! A comparison for people: whether the nodes can be started, what to do first, and how far each copy goes.

use super::answer::Names;
use super::{ClusterReport, Comparison, MemberReport};
use crate::compare::{Namesakes, Relation};
use crate::page::{Page, Row, Tone};
use crate::text::{Thousands, Utc, counted, listed};
use std::collections::BTreeSet;

/// What several copies relate to each other, behind rows on those that were not read.
pub(crate) fn page(comparison: &Comparison, unread: Vec<Row>) -> Page {
    let mut page = Page::default();
    let names = |cluster| Names { comparison, cluster, states: &[] };
    let (single, several): (Vec<&ClusterReport>, Vec<_>) =
        comparison.clusters.iter().partition(|cluster| names(cluster).members().count() == 1);
    if comparison.clusters.len() > 1 {
        page.line(comparison.headline().1, Tone::Bad);
        page.gap();
        page.rows(single.iter().flat_map(|cluster| names(cluster).alone()).collect());
        page.rows(namesakes(comparison).into_iter().map(|words| Row::new("note", words)).collect());
    }
    page.rows(unread);
    let shown = if comparison.clusters.len() > 1 { several } else { comparison.clusters.iter().collect() };
    for cluster in shown {
        page.gap();
        let names = names(cluster);
        if comparison.clusters.len() > 1 {
            page.line(names.whole(), Tone::Heading);
        }
        let answer = &cluster.answer;
        page.line(&answer.headline, if answer.severity.is_none() { Some(Tone::Heading) } else { answer.tone() });
        page.gap();
        page.rows(names.members().map(|member| names.row(member)).chain(answer.rows()).collect());
        let more = names.reasons();
        if !more.is_empty() {
            page.gap();
            page.rows(more);
        }
    }
    page
}

/// What clusters that share an id or a beginning have to do with each other, in sentences.
pub(crate) fn namesakes(comparison: &Comparison) -> Vec<String> {
    let of = |relation| comparison.namesakes.iter().filter(move |pair: &&Namesakes| pair.relation == relation);
    let copies = |cluster: usize| {
        let Some(cluster) = comparison.clusters.get(cluster) else { return String::new() };
        let names = Names { comparison, cluster, states: &[] };
        listed(&names.members().map(|member| names.path(member.copy)).collect::<Vec<_>>())
    };
    let mut all = Vec::new();
    for Namesakes { older, newer, .. } in of(Relation::Replaced) {
        all.push(format!(
            "{}: the current cluster. {}: an older one with the same cluster.id. Keep it as an archive, and do not \
             start it alongside the others.",
            copies(*newer),
            copies(*older)
        ));
    }
    for Namesakes { older, newer, .. } in of(Relation::FormattedAgain) {
        all.push(format!(
            "{}: the current node. {}: the same node before it was formatted again, an archive.",
            copies(*newer),
            copies(*older)
        ));
    }
    // One sentence reports all.
    let first = |relation| {
        let clusters: BTreeSet<usize> = of(relation).flat_map(|pair| [pair.older, pair.newer]).collect();
        let first = clusters.iter().filter_map(|at| {
            let names = Names { comparison, cluster: comparison.clusters.get(*at)?, states: &[] };
            Some(names.path(names.cluster.best.copy))
        });
        first.collect::<Vec<String>>()
    };
    let clones = first(Relation::Cloned);
    if !clones.is_empty() {
        let mut ends = of(Relation::Cloned).filter_map(|pair| pair.last_common);
        let until = ends.next().filter(|_| ends.next().is_none());
        let until = until.map_or_else(String::new, |offset| format!(" up to offset {offset}"));
        all.push(format!(
            "{} have the same records{until}, then diverge: a copy or a backup was started as a separate cluster. Do \
             not start them side by side.",
            listed(&clones)
        ));
    }
    let strangers = first(Relation::Strangers);
    if !strangers.is_empty() {
        all.push(format!(
            "The clusters of {} have only their cluster.id in common. Give new clusters their own id \
             (kafka-storage.sh random-uuid): with a shared id Kafka does not notice when a node reaches the wrong \
             cluster.",
            listed(&strangers)
        ));
    }
    all
}

impl Names<'_> {
    /// `Cluster XuKV9HAAQNGKQ3zEPwcnPw in n1, n2 and n3`
    fn whole(&self) -> String {
        let id = self.cluster.id.as_deref().filter(|id| !id.is_empty()).unwrap_or("without an id");
        let paths: Vec<String> = self.members().map(|member| self.path(member.copy)).collect();
        format!("Cluster {id} in {}", listed(&paths))
    }

    /// The only copy of a cluster, beside other clusters.
    fn alone(&self) -> Option<Row> {
        let member = self.members().next()?;
        let row = self.row(member);
        let id = self.cluster.id.as_deref().filter(|id| !id.is_empty()).map(|id| format!("cluster {id}, "));
        let node = self.node(member.copy).map(|node| format!("node {node}, "));
        let time = self.copy(member.copy).map(|copy| copy.subject.time).filter(|time| time.0 > 0);
        let time = time.map_or_else(String::new, |time| format!(", last record {}", Utc(time)));
        let words = [id.unwrap_or_default(), node.unwrap_or_default(), row.words, time].concat();
        Some(Row { label: self.path(member.copy), words, ..row })
    }

    fn row(&self, member: &MemberReport) -> Row {
        let Some(copy) = self.copy(member.copy) else { return Row::default() };
        let fork = self.cluster.forks.iter().find_map(|fork| {
            let (own, other) = match member.copy {
                at if at == fork.left.copy => (&fork.left, &fork.right),
                at if at == fork.right.copy => (&fork.right, &fork.left),
                _ => return None,
            };
            Some((own, other, fork.offset))
        });
        let mut words = match copy.last_offset {
            None | Some(-1) if copy.errors > 0 => "its log is gone".to_owned(),
            None | Some(-1) => "never started".to_owned(),
            Some(last) => format!("up to offset {last}"),
        };
        if !self.cluster.wrong_headers.is_empty() {
            // Forks and distances are only symptoms.
            if let Some(wrong) = self.cluster.wrong_headers.iter().find(|wrong| wrong.copy == member.copy) {
                return Row::new(self.name(member.copy), format!("damaged at offset {}", wrong.offset))
                    .toned(Tone::Bad);
            }
        } else if let Some((own, other, from)) = fork {
            let wins = if own.epoch > other.epoch { ", newer: it would win an election" } else { "" };
            let count = own.last_offset.saturating_sub(from).saturating_add(1);
            let records = counted(count, "record", "records");
            let name = |topic: &String| {
                if other.topics.contains(topic) { format!("{topic} (different id)") } else { topic.clone() }
            };
            let topics = match own.topics.iter().map(name).collect::<Vec<_>>().as_slice() {
                [] => String::new(),
                [one] => format!("topic {one}, "),
                all => format!("topics {}, ", listed(all)),
            };
            words = format!("{words}, epoch {}{wins}. Only here: {topics}{records}", own.epoch);
        } else if member.offsets_behind > 0 && copy.last_offset.is_some_and(|last| last >= 0) {
            words.push_str(&format!(", {} behind", counted(member.offsets_behind, "offset", "offsets")));
        } else if let Some(changes) = member.only_here {
            words.push_str(&match changes {
                0 => ": no data that is only here".to_owned(),
                more => format!(": {} that no other copy has", counted(Thousands(more), "change", "changes")),
            });
        }
        if copy.errors > 0 {
            words.push_str(&format!("; damaged ({})", counted(Thousands(copy.errors), "error", "errors")));
        }
        words.push_str(&self.newer(member.copy).unwrap_or_default());
        let node = copy.subject.node_id;
        if node.is_some_and(|node| self.cluster.election.removed.contains(&node)) {
            words.push_str("; removed from the voters");
        }
        Row::new(self.name(member.copy), words).toned((copy.errors > 0).then_some(Tone::Bad))
    }

    /// That a node among others has a newer copy here.
    fn newer(&self, copy: usize) -> Option<String> {
        let node = self.node(copy)?;
        let nodes: BTreeSet<_> = self.members().map(|member| self.node(member.copy)).collect();
        let newest = self.members().map(|member| member.copy).find(|other| self.node(*other) == Some(node))?;
        let is_older = newest != copy && nodes.len() > 1;
        is_older.then(|| format!("; node {node} has a newer copy in {}: start it with that one", self.path(newest)))
    }

    /// How it is known.
    fn reasons(&self) -> Vec<Row> {
        let has_log = |member: &MemberReport| self.copy(member.copy).is_some_and(|copy| copy.last_offset >= Some(0));
        if !self.members().any(has_log) || !self.cluster.wrong_headers.is_empty() {
            return Vec::new();
        }
        let mut rows: Vec<Row> =
            self.cluster.forks.iter().flat_map(|f| &f.reasons).map(|r| Row::new("because", r)).collect();
        if let Some(history) = self.cluster.histories.first().filter(|_| self.members().count() > 1) {
            let because = match history.snapshot_of {
                Some(copy) => format!("a snapshot of {} has them", self.name(copy)),
                None => history.committed_because.clone(),
            };
            let words = match history.committed_below {
                0 => format!("unknown: {because}"),
                end => format!("offsets below {end}: {because}"),
            };
            rows.push(Row::new("committed", words));
        }
        let snapshots = self.comparison.snapshots.iter();
        for unequal in snapshots.filter(|own| self.members().any(|m| own.copies.contains(&m.copy))) {
            let copies = unequal.copies.map(|copy| self.name(copy));
            let objects = counted(Thousands(unequal.objects), "object", "objects");
            rows.push(Row::new("differs", format!("{} on {}: {objects}", unequal.name, listed(&copies))));
            rows.extend(unequal.paths.iter().map(|path| Row::new("", path)));
        }
        rows
    }
}
