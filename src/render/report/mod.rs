//! The report: one HTML page for somebody who will never run the tool.
//!
//! It only lays out the answer of `info`, its [`Assessment`] and a history. `maud` escapes all text,
//! and the page needs no other file.

mod access;
mod configs;
mod events;
mod incidents;
mod input_files;
mod markup;
mod problems;
mod ratings;
mod timeline;

use super::formats::caveats::describe_assumptions;
use super::pages::info::cluster_summary_rows;
use super::pages::verify::log_end_rows;
use super::subject::ProblemMarks;
use super::{Page, Row};
use crate::answers::check::{ClusterSummary, Standing};
use crate::answers::stopped_cluster::stopped_cluster_note;
use crate::base::answer::Headline;
use crate::base::ids::Offset;
use crate::base::problem::Severity;
use crate::base::side_by_side::side_by_side;
use crate::base::text::{Detail, Thousands, counted, escape, to_sentence, zone_name};
use crate::diff::RiskCode;
use crate::evidence::NodeIndex;
use crate::evidence::series::CopyReceipt;
use crate::history::{ClusterEvent, ClusterHistory, HistoryBounds, Importance, PointInTime};
use crate::image::Image;
use crate::image::rewind::describe_unknown_past;
use crate::log::ServerProperties;
use crate::model::{DerivedState, Kind, LifetimeFocus};
use crate::plan::Assessment;
use markup::{
    HeadingZone, MAX_ROWS, object_table, page_to_html, prose_to_html, ranked_table, table,
    text_to_html,
};
use maud::{DOCTYPE, Html, html};
use ratings::Ratings;
use std::collections::BTreeMap;
use std::path::PathBuf;
use timeline::Timeline;

/// The kinds of objects that decide who may do what.
const ACCESS_CONTROL_KINDS: [(Kind, &str); 4] = [
    (Kind::Acl, "ACLs"),
    (Kind::Scram, "SCRAM users"),
    (Kind::Token, "Delegation tokens"),
    (Kind::Quota, "Quotas"),
];
const SECTION_TITLES: [&str; 7] = [
    "Problems and plan",
    "Outages and events",
    "Nodes",
    "Differing configs",
    "Access",
    "Not checked",
    "Inputs",
];

/// Everything that a report shows.
pub(crate) struct Report<'a> {
    /// About all clusters together.
    pub(crate) headline: Headline,
    pub(crate) clusters: Vec<ClusterReport<'a>>,
    /// What the clusters have to do with each other.
    pub(crate) id_collision_notes: Vec<String>,
    /// The paths as they were given.
    pub(crate) input_paths: &'a [PathBuf],
    /// Why some of them could not be read.
    pub(crate) read_errors: Vec<String>,
    pub(crate) shows_checksums: bool,
}

/// What a report shows about one cluster.
pub(crate) struct ClusterReport<'a> {
    pub(crate) assessment: &'a Assessment,
    pub(crate) summary: ClusterSummary,
    pub(crate) server_properties: Vec<ServerProperties>,
    pub(crate) history_bounds: HistoryBounds,
    pub(crate) reveals_secrets: bool,
    /// The superseded copies of a series, oldest first. They are listed only with checksums.
    pub(crate) older_copies: Vec<CopyReceipt>,
    /// The history of the copy to keep, then one for each group of copies that diverged from it.
    pub(crate) histories_by_lineage: Vec<(Vec<NodeIndex>, ClusterHistory)>,
}

/// A change to an ACL, a credential, a token or a quota.
struct AccessChange {
    point: PointInTime,
    offset: Option<Offset>,
    summary: String,
    risk: Option<RiskCode>,
    /// Those whose copies have it.
    nodes: Vec<NodeIndex>,
}

impl Report<'_> {
    /// The whole page. The same input gives the same bytes.
    pub(crate) fn to_html(&self) -> String {
        let title = match self.clusters.as_slice() {
            [only] => only.title(),
            all => format!("{} Kafka clusters", all.len()),
        };
        let page = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    meta http-equiv="Content-Security-Policy"
                        content="default-src 'none'; style-src 'unsafe-inline'";
                    title { (escape(&title)) ": metadata report" }
                    style { (Html::from_already_escaped_const(include_str!("style.css"))) }
                }
                body {
                    @if self.clusters.len() > 1 { (self.verdict_table(&title)) }
                    @for (index, cluster) in self.clusters.iter().enumerate() {
                        (cluster.article(index + 1, self))
                    }
                    footer {
                        "Written by kraftlens " (env!("CARGO_PKG_VERSION"))
                        " from files, without connecting to Kafka."
                        @if self.clusters.iter().any(|cluster| cluster.reveals_secrets) {
                            " It was written with --reveal, and may contain passwords and keys."
                        } @else {
                            " Passwords and keys are left out."
                        }
                    }
                }
            }
        };
        page.into_string() + "\n"
    }

    fn verdict_table(&self, title: &str) -> Html {
        let rows = self.clusters.iter().enumerate().map(|(index, cluster)| {
            html! { tr.(cluster.verdict_class()) {
                td { a href={ "#c" (index + 1) } { (text_to_html(&cluster.title())) } }
                td { (text_to_html(cluster.assessment.cluster.id().unwrap_or_default())) }
                td.what { (prose_to_html(&cluster.summary.headline.text())) }
            } }
        });
        html! {
            header {
                p.kicker { "Metadata report" }
                h1 { (title) }
                p { (prose_to_html(&self.headline.text())) }
            }
            (table(&["Cluster", "ID", "Verdict"], rows))
            @for note in &self.id_collision_notes { p.notice { (prose_to_html(note)) } }
        }
    }
}

impl ClusterReport<'_> {
    /// People know a cluster by its hosts, not by its id.
    fn title(&self) -> String {
        let node = self.assessment.cluster.best_node();
        let image = node.state().image();
        let brokers = image.cluster().brokers().values().filter_map(|it| image.broker_view(it));
        let endpoints = brokers.filter_map(|broker| broker.registration.end_points.iter().next());
        let mut hosts = endpoints.map(|endpoint| endpoint.host.to_str());

        match hosts.find(|host| !["", "localhost", "127.0.0.1"].contains(&&**host)) {
            Some(host) => format!("Kafka cluster at {host}"),
            None => format!("Kafka cluster in {}", node.path().display()),
        }
    }

    fn zone(&self) -> HeadingZone {
        HeadingZone::at(self.assessment.cluster.best_node().state().image().provenance().time)
    }

    /// The reasons to doubt the verdict.
    fn verdict_caveats(&self, report: &Report<'_>) -> Vec<String> {
        let read_errors = report.read_errors.iter().map(|error| format!("Not read: {error}"));
        self.summary
            .doubts
            .last_lines(Detail::Overview)
            .sentences
            .into_iter()
            .chain(read_errors)
            .collect()
    }

    /// The CSS class of the verdict. Only a cluster without any doubt is green.
    fn verdict_class(&self) -> &'static str {
        match self.summary.standing {
            Standing::Healthy | Standing::Idle => "good",
            Standing::InDoubt | Standing::Warning => "warning",
            Standing::Error => "error",
        }
    }

    fn article(&self, cluster_number: usize, report: &Report<'_>) -> Html {
        let cluster = &self.assessment.cluster;
        let state = cluster.best_node().state();
        let caveats = self.verdict_caveats(report);
        let zone = self.zone();
        let derived = DerivedState::with_server_properties(state, &self.server_properties)
            .with_full_replay()
            .revealing_secrets(self.reveals_secrets);
        let marks = ProblemMarks::new(self.assessment);
        let (ratings, access_history) = side_by_side(
            || self.rate_histories(),
            || {
                derived.read_access_and_lifetimes(LifetimeFocus::default());
                derived.access_history()
            },
        );
        let objects = |kind| object_table(&derived, kind, &marks, &ratings[0], zone);
        let timeline = |(nodes, history): &(Vec<NodeIndex>, _)| {
            Timeline::new(history, &cluster.nodes[nodes[0]].log, self.history_bounds)
        };
        let timelines: Vec<_> = self.histories_by_lineage.iter().map(timeline).collect();
        let unknown_configs = describe_unknown_configs(&derived);
        let mut copies = Page::default();
        copies.rows(log_end_rows(&self.assessment.cluster));
        let lineages = self.histories_by_lineage.iter().zip(&timelines);
        let first_fork = cluster.forks.iter().map(|fork| fork.offset).min();
        let sections = [
            problems::to_html(self.assessment, &derived, &format!("c{cluster_number}-plan")),
            html! { @for (index, ((nodes, history), timeline)) in lineages.enumerate() {
                // What all copies have is listed once.
                @let fork = if index > 0 { first_fork } else { None };
                (self.source_nodes_note(nodes, fork))
                @if let Some(timeline) = timeline {
                    (incidents::to_html(timeline.outages(fork), history, zone))
                    (events::to_html(history, &ratings[index], fork, zone))
                }
                @else { p.empty { "Unknown: these files have no records of this period." } }
            } },
            html! {
                (self.source_nodes_note(&self.histories_by_lineage[0].0, None))
                h3 { "Controllers" } (objects(Kind::Controller))
                h3 { "Brokers" } (objects(Kind::Broker))
                h3 { "Partitions" } (partition_counts(state.image()))
                h3 { "Copies of the metadata" } (page_to_html(&copies))
            },
            html! {
                (configs::to_html(&derived, &marks))
                @if let Some(limit) = &unknown_configs { p { (limit) } }
            },
            html! {
                (self.source_nodes_note(&self.histories_by_lineage[0].0, None))
                (access::to_html(
                    state.image(), access_history, self.history_bounds, &ratings[0], zone
                ))
                (self.access_changes(&ratings, timelines.iter().any(Option::is_some)))
                (self.source_nodes_note(&self.histories_by_lineage[0].0, None))
                @for (kind, name) in ACCESS_CONTROL_KINDS {
                    // The permissions above are the ACLs.
                    @if kind != Kind::Acl && !derived.ids(kind).is_empty() {
                        h3 { (name) " at the end of the log" } (objects(kind))
                    }
                }
            },
            html! { ul {
                @let unknowns = self.describe_unknowns();
                @let assumptions = describe_assumptions(state);
                @for gap in caveats.iter().chain(&unknown_configs).chain(&unknowns).chain(&assumptions) {
                    li { (prose_to_html(gap)) }
                }
            } },
            input_files::to_html(self, report),
        ];
        html! { article #{ "c" (cluster_number) } {
            (self.header())
            (self.verdict(&caveats))
            (markup::rows_to_html(&cluster_summary_rows(self.assessment)))
            @if marks.is_state_outdated {
                p.intro.last-seen { "The states of the nodes are as they were last seen." }
            }
            @for ((nodes, _), timeline) in self.histories_by_lineage.iter().zip(&timelines) {
                @if let Some(timeline) = timeline {
                    figure.no-leader[marks.has_no_leader] { (self.source_nodes_note(nodes, None)) (timeline.to_svg_figure(zone)) }
                }
            }
            nav {
                @for (index, name) in (1..).zip(SECTION_TITLES) {
                    a href={ "#c" (cluster_number) "-" (index) } { (name) }
                }
            }
            @for (index, (name, content)) in SECTION_TITLES.iter().zip(sections).enumerate() {
                (markup::LINE_BREAK)
                section #{ "c" (cluster_number) "-" (index + 1) } {
                    h2 { span { (index + 1) } (name) } (content)
                }
            }
        } }
    }

    fn header(&self) -> Html {
        let end = self.assessment.cluster.best_node().state().image().provenance();
        html! { header {
            p.kicker { "Metadata report" }
            h1 { (text_to_html(&self.title())) }
            p.intro {
                @if end.time.0 > 0 {
                    "State as of " (self.zone().format(end.time))
                    @if let Some(offset) = end.offset.known() { ", up to offset " (offset) }
                    ". "
                }
                "All times are in " (zone_name(end.time)) "."
            }
        } }
    }

    /// In the order of [`Self::histories_by_lineage`].
    fn rate_histories(&self) -> Vec<Ratings> {
        let mut all = Vec::new();
        for (nodes, history) in &self.histories_by_lineage {
            let state = self.assessment.cluster.nodes[nodes[0]].state();
            all.push(Ratings::new(history, state, &self.server_properties, self.history_bounds));
        }
        all
    }

    fn verdict(&self, caveats: &[String]) -> Html {
        let diagnosis = &self.assessment.diagnosis;
        let count = |severity| {
            diagnosis.actionable_causes().filter(|cause| cause.problem.severity == severity).count()
        };
        html! {
            div.verdict.(self.verdict_class()) {
                p.kicker {
                    "Verdict"
                    @let errors = count(Severity::Error);
                    @let warnings = count(Severity::Warning);
                    @for (count, name) in [(errors, "error"), (warnings, "warning")] {
                        @if count > 0 { " · " (counted(count, name, &format!("{name}s"))) }
                    }
                }
                p.headline { (prose_to_html(&self.summary.headline.text())) }
                @if let Some(step) = &self.summary.next_step {
                    p { (prose_to_html(step)) }
                }
                @for caveat in caveats.iter().take(3) { p { strong { (prose_to_html(caveat)) } } }
            }
        }
    }

    /// Says whose records follow, if the copies diverged.
    fn source_nodes_note(&self, nodes: &[NodeIndex], from: Option<Offset>) -> Html {
        html! { @if self.histories_by_lineage.len() > 1 { p.source {
            "According to " (text_to_html(&self.assessment.cluster.node_names(nodes)))
            @if let Some(offset) = from { ", from offset " (offset) " on" }
        } } }
    }

    /// Every change in log order. Of diverged copies, each has its own.
    fn find_access_changes(&self, ratings: &[Ratings]) -> Vec<(Importance, AccessChange)> {
        let mut changes = BTreeMap::new();
        for ((nodes, history), ratings) in self.histories_by_lineage.iter().zip(ratings) {
            for event in history.expanded_events() {
                if !is_access_change(event) {
                    continue;
                }
                let change = AccessChange {
                    point: event.start,
                    offset: history.coverage.real_offset(event.start.offset),
                    summary: event.summary(),
                    risk: ratings.own_risk(event),
                    nodes: Vec::new(),
                };
                let key = (change.point, change.offset, change.summary.clone());
                let (_, change) = changes.entry(key).or_insert((ratings.of_event(event), change));
                change.nodes.extend(nodes);
            }
        }
        changes.into_values().collect()
    }

    /// This table is never cut, however many changes there are.
    fn access_changes(&self, ratings: &[Ratings], has_history: bool) -> Html {
        let changes = self.find_access_changes(ratings);
        let head = &["Time", "Offset", "Change", "Recorded on"]
            [..if self.histories_by_lineage.len() > 1 { 4 } else { 3 }];
        let zone = self.zone();
        let to_row = |change: &AccessChange| {
            html! { tr {
                td.time { (zone.format(change.point.time)) }
                td.number { @if let Some(offset) = change.offset { (offset) } }
                (events::change_cell(&change.summary, change.risk))
                @if head.len() > 3 {
                    td { (text_to_html(&self.assessment.cluster.node_names(&change.nodes))) }
                }
            } }
        };
        html! {
            h3 { "Changes" }
            @if !has_history {
                p.empty { "Unknown: these files have no records of this period." }
            } @else {
                p.intro {
                    "In the period of the timeline, the log has "
                    @if changes.is_empty() { "no changes" }
                    @else { (counted(Thousands(changes.len() as u64), "change", "changes")) }
                    " to ACLs, SCRAM users, delegation tokens and quotas."
                    @if self.assessment.cluster.best_node().state().image().is_incomplete() {
                        " Any changes in the records that could not be read are unknown."
                    }
                }
                @if !changes.is_empty() { (ranked_table(head, &changes, usize::MAX, to_row)) }
            }
        }
    }

    /// What these files cannot show, a sentence each.
    fn describe_unknowns(&self) -> Vec<String> {
        let cluster = &self.assessment.cluster;
        let mut gaps = Vec::from_iter(self.summary.doubts.last_lines(Detail::Overview).not_checked);
        for (nodes, history) in &self.histories_by_lineage {
            let source = if self.histories_by_lineage.len() > 1 {
                format!("On {}: ", cluster.node_names(nodes))
            } else {
                String::new()
            };
            for gap in history.coverage.gaps(self.history_bounds).iter().take(MAX_ROWS) {
                gaps.push(format!("{source}{gap}"));
            }
            if let Some(text) = describe_unknown_past(&cluster.nodes[nodes[0]].log) {
                gaps.push(format!("{source}{text}"));
            }
        }
        gaps.push("Kafka records what changed and when, but not who asked for it.".to_owned());
        gaps.push(
            "The metadata does not show who can log in with a certificate, Kerberos, OAuth or \
             PLAIN."
                .to_owned(),
        );
        gaps.push("Times come from the clock of the controller that was the leader.".to_owned());
        gaps
    }
}

/// A verdict has these counts only if they are part of its problem.
fn partition_counts(image: &Image) -> Html {
    let counts = image.topics().partition_counts();
    let row = |label: &str, count: usize| {
        let number = Thousands(count as u64);
        if !image.is_incomplete() {
            Row::new(label, number.to_string())
        } else if count == 0 {
            Row::new(label, "unknown")
        } else {
            Row::new(label, format!("unknown ({number} in the records that were read)"))
        }
    };
    let rows = [
        row("Total", counts.total),
        row("Offline", counts.offline),
        row("Under-replicated", counts.under_replicated),
    ];
    html! {
        (markup::rows_to_html(&rows))
        @if let Some(note) = stopped_cluster_note(image) {
            p.intro { (text_to_html(&to_sentence(&note))) }
        }
    }
}

fn describe_unknown_configs(derived: &DerivedState<'_>) -> Option<String> {
    let brokers = derived.state().image().cluster().brokers().keys();
    let count = brokers.filter(|id| !derived.broker_configs().knows_static_configs(**id)).count();
    (count > 0).then(|| {
        format!("The static configs of {} are unknown.", counted(count, "broker", "brokers"))
    })
}

fn is_access_change(event: &ClusterEvent) -> bool {
    event.object_update().is_some_and(|update| {
        ACCESS_CONTROL_KINDS.iter().any(|(kind, _)| *kind == update.id.kind())
    })
}
