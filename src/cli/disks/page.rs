//! The page of `disks`: whether a node starts with these log directories, what is wrong, and what is in them.

use super::report::{DirReport, NodeReport, Report};
use crate::diagnosis::Cause;
use crate::log_dirs::{AtStart, Class};
use crate::page::{Page, Row, Tone};
use crate::problem::Problems;
use crate::text::{Thousands, counted, listed};

/// `is_metadata`: whether there is the metadata and nothing else.
pub(super) fn page(report: &Report, problems: &Problems, is_metadata: bool, other: Option<&Cause>) -> Page {
    let mut page = Page::default();
    let mut all = problems.kept().to_vec();
    all.sort_by_key(|problem| std::cmp::Reverse(problem.severity));
    let causes = Cause::group(all);
    let nodes: Vec<String> = report.nodes.iter().filter_map(|node| node.id).map(|id| id.to_string()).collect();
    let whose = match nodes.as_slice() {
        [] => "an unknown node".to_owned(),
        [id] => format!("node {id}"),
        ids => format!("nodes {}", listed(ids)),
    };
    let tone = causes.iter().map(|cause| cause.problem.severity).max().and_then(Tone::of);
    let words = match causes.len() {
        _ if report.nodes.iter().any(|node| !node.starts) => {
            format!("Kafka refuses to start with these log directories of {whose}.")
        }
        0 if is_metadata && report.nodes.iter().any(|node| node.without.0 > 0) => {
            "No partitions are here. If this is the disk of the node and not a copy of its metadata, its \
                             data is gone."
                .to_owned()
        }
        0 if report.is_empty() => format!("The log directories of {whose} are formatted, and still empty."),
        0 => format!("The log directories of {whose} match the metadata."),
        count => format!("{} in the log directories of {whose}", counted(count, "problem", "problems")),
    };
    page.line(words, tone.unwrap_or(Tone::Heading));
    page.other_problem(other);
    for cause in &causes {
        page.gap();
        page.cause(cause, None);
    }
    page.gap();
    page.rows(facts(report));
    page.gap();
    page.table(identities(&report.log_dirs));
    page
}

/// What the log directories are compared with, and what is in them.
fn facts(report: &Report) -> Vec<Row> {
    let mut rows = vec![match &report.copy {
        Some(copy) if copy.offset.0 < 0 => Row::new("metadata", format!("{}, which has no records", copy.path)),
        Some(copy) => Row::new("metadata", format!("{}, up to offset {}", copy.path, copy.offset)),
        None => {
            Row::new("metadata", "none in these log directories; give a copy with --metadata PATH").toned(Tone::Notice)
        }
    }];
    if report.nodes.len() > 1 {
        let words = "several, according to meta.properties. Kafka refuses to start if one node uses them all; check \
                     that with --node ID";
        rows.push(Row::new("nodes", words));
    }
    for node in &report.nodes {
        rows.extend(about(node));
    }
    rows
}

/// The log directories side by side.
fn identities(dirs: &[DirReport]) -> Vec<Vec<String>> {
    let none = || "-".to_owned();
    let head = ["log directory", "node.id", "directory.id", "cluster.id", "in the metadata"].map(str::to_owned);
    let rows = dirs.iter().map(|dir| {
        let standing = match dir.standing {
            "registered" => "registered",
            "voter" => "the voter's",
            "unregistered" => "not registered",
            "unknown-node" => "no such node",
            _ => "-",
        };
        vec![
            dir.path.clone(),
            dir.node_id.map_or_else(none, |id| id.to_string()),
            dir.directory_id.map_or_else(none, |id| id.to_string()),
            dir.cluster_id.clone().unwrap_or_else(none),
            standing.to_owned(),
        ]
    });
    std::iter::once(head.to_vec()).chain(rows).collect()
}

fn words(class: Class) -> &'static str {
    match class {
        Class::Right => "as expected",
        Class::WrongDirectory => "in another log directory",
        Class::Duplicate => "there twice",
        Class::Misnamed => "misnamed",
        Class::Recreated => "of an older topic with the same name",
        Class::UnknownTopic => "of an unknown topic",
        Class::UnknownPartition => "of an unknown partition",
        Class::NotAReplica => "of other brokers' partitions",
        Class::NoTopicId => "without a topic id",
        Class::BadTopicId => "with an unreadable topic id",
        Class::Unread => "not read",
        Class::Future => "being copied (-future)",
        Class::Stray => "stray",
        Class::Delete => "to be deleted",
        Class::Unjudged => "not judged",
    }
}

fn about(node: &NodeReport) -> Vec<Row> {
    let id = node
        .id
        .map_or_else(|| "unknown: there is no meta.properties; set it with --node ID".to_owned(), |id| id.to_string());
    let roles = if node.roles.is_empty() { String::new() } else { format!(" ({})", node.roles.join(", ")) };
    let mut rows = vec![Row::new("node", id + &roles)];
    let classes = node.classes.iter().map(|(class, count)| format!("{} {}", Thousands(*count), words(*class)));
    let classes: Vec<String> = classes.collect();
    rows.push(Row::new("partitions", if classes.is_empty() { "none".to_owned() } else { classes.join(", ") }));
    for (class, names) in &node.apart {
        rows.push(Row::new("", format!("{}: {}", words(*class), listed(names))));
    }
    let (missing, copies) = node.without;
    if missing > 0 {
        let words = counted(Thousands(missing), "replica is not on these disks", "replicas are not on these disks");
        rows.push(Row::new("missing", words));
    }
    let does = node.at_start.iter().filter_map(|(does, count)| {
        let count = Thousands(*count);
        Some(match does {
            AtStart::Opens => format!("opens {count}"),
            AtStart::PutsAside => format!("renames {count} to -stray"),
            AtStart::Leaves => format!("ignores {count}"),
            AtStart::Deletes => format!("deletes {count}"),
            AtStart::TakesOver => format!("puts {count} of the copies in place"),
            AtStart::GoesOn => format!("continues copying {count}"),
            AtStart::FailsDirectory => format!("leaves {count} offline with their log directory"),
            AtStart::Refuses | AtStart::Unknown => return None,
        })
    });
    let mut steps: Vec<String> = does.collect();
    if let again @ 1.. = missing.saturating_sub(copies) {
        steps.push(format!("recreates {} without data", Thousands(again)));
    }
    if !node.starts {
        rows.push(Row::new("at start", "Kafka refuses to start").toned(Tone::Bad));
    }
    if !steps.is_empty() {
        let (label, once) = if node.starts { ("at start", "Kafka") } else { ("", "once it starts, it") };
        rows.push(Row::new(label, format!("{once} {}", steps.join(", "))));
    }
    rows
}
