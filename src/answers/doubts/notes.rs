//! Notes on how the input was read, and on what an output does not show.
//!
//! They change no status, and a saved answer does without them. Each is an unescaped clause.

use crate::base::answer::{Answer, Doubt};
use crate::base::error::Error;
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::{HumanTime, Thousands, counted, join_examples, join_with_noun};
use crate::evidence::Cluster;
use crate::history::{ObjectName, ResolvedName};
use crate::image::State;
use crate::kafka::codes::AclResourceType;
use crate::log::{Log, Reset, file_name};
use crate::model::known::KnownImage;
use crate::model::{Kind, Selector, suggest_names};
use crate::query::table::Table;
use std::path::{Path, PathBuf};

pub(crate) const NOTHING_TO_REVEAL: &str =
    "there is nothing to reveal: these files are from a masked bundle";
pub(crate) const UNREAD_STDIN: &str =
    "reading the current directory; to read standard input, pass - as PATH";

pub(crate) fn ignored(error: &Error) -> String {
    format!("ignored {error}")
}

pub(crate) fn not_read(error: &Error) -> String {
    format!("not read: {error}")
}

/// The files that a bundle lacks.
pub(crate) fn not_packed(errors: &[Error]) -> Vec<String> {
    const MAX_LISTED: usize = 5;
    let listed = errors.iter().take(MAX_LISTED);
    let mut notes = Vec::from_iter(listed.map(|error| format!("not packed: {error}")));
    if let more @ 1.. = errors.len().saturating_sub(MAX_LISTED) {
        notes.push(format!("not packed: {} more", Thousands(more as u64)));
    }
    notes
}

/// The outputs of `kafka-configs.sh` that a recovery of `cluster` cannot use.
pub(crate) fn of_configs_unfit_for_recovery(cluster: &Cluster) -> Vec<String> {
    let mut notes = Vec::new();
    for configs in cluster.static_configs(&[]) {
        if let Some(section) = configs.section() {
            let path = section.path.display();
            notes.push(format!("ignored {path}: a recovery needs the real server.properties"));
        }
    }
    notes
}

/// The metadata directories that were found through a node's config, outside the `given` paths.
pub(crate) fn of_metadata_elsewhere(cluster: &Cluster, given: &[PathBuf]) -> Vec<String> {
    let is_given =
        |dir: &Path| given.iter().any(|path| dir.starts_with(path) || path.starts_with(dir));
    let mut notes = Vec::new();
    for node in &cluster.nodes {
        if let [first, _, ..] = node.log_dirs.as_slice()
            && !is_given(&first.path)
        {
            let dir = first.path.display();
            notes.push(format!("the metadata of this node is in {dir}, which was read too"));
        }
    }
    notes
}

/// Unlike a snapshot that is not needed, an ignored segment may have records that are not printed.
pub(crate) fn of_ignored_segments(log: &Log) -> Option<String> {
    let segments =
        log.ignored_files().iter().filter(|file| !file.is_snapshot() && !file.needs_note);
    let names = Vec::from_iter(segments.map(|file| file_name(&file.path)));
    (!names.is_empty()).then(|| format!("ignored {}; -v says why", join_examples(&names)))
}

pub(crate) fn of_older_snapshot(copy: &Path, snapshot: &Path) -> String {
    let snapshot = snapshot.display();
    format!("both states are of {}; {snapshot} is read as an older snapshot of it", copy.display())
}

pub(crate) fn of_events_before(reset: &Reset) -> String {
    format!("{reset}; `kraftlens history` has the earlier events")
}

/// What a relative `--at` came to, since `-2h` does not count from now.
pub(crate) fn of_relative_time(time: Timestamp) -> String {
    format!("relative to the last record, the requested time is {}", HumanTime(time))
}

/// For an offset that was `asked` for, although Kafka never has a state there.
pub(crate) fn of_split_write(
    asked: Offset,
    used: Offset,
    is_transaction: bool,
    is_left_open: bool,
) -> String {
    let place = if is_transaction { "a transaction" } else { "a batch" };
    let clause = if is_left_open { " that never ends" } else { "" };
    let state = if used < asked { "before it" } else { "at its end" };
    format!(
        "offset {asked} is inside {place}{clause}, so the state {state} is used (offset {used})"
    )
}

/// Kafka removes a topic, an ACL or a token by its ID, which does not say what it was.
pub(crate) fn of_unknown_removals(count: u64) -> Option<String> {
    let removals = counted(count, "removal", "removals");
    (count > 0).then(|| {
        format!(
            "not shown: {removals} that may match, because these files have only the ID of the \
             topic, ACL or token; `kraftlens history PATH` lists all events"
        )
    })
}

/// Why an answer about an object is empty.
pub(crate) fn of_absence(resolved: &ResolvedName, log: &Log) -> String {
    let reason = resolved.describe_absence();
    match resolved.help(log) {
        Some(help) => format!("{reason}; {help}"),
        None => reason,
    }
}

/// `may_lack_objects` is for states that are damaged, or only partly known.
pub(crate) fn of_unmatched_pattern(pattern: &str, may_lack_objects: bool) -> String {
    let nothing = if may_lack_objects { "nothing that is known" } else { "nothing" };
    format!("'{pattern}' matches {nothing} in either state; check its spelling")
}

pub(crate) fn no_match(plural: &str) -> String {
    format!("no {plural} match")
}

pub(crate) fn none_in_files(plural: &str) -> String {
    format!("no {plural} in these files")
}

/// `similar` is a condition that the user may have meant.
pub(crate) fn no_matching_row(kind: Kind, row_count: usize, similar: Option<String>) -> String {
    let checked = counted(row_count, "row", "rows");
    let mut note = format!("no {} match --where ({checked} checked)", kind.plural());
    if let Some(condition) = similar {
        note += &format!("; did you mean {condition}?");
    }
    note
}

/// For a table that has no rows of this `name`, even without any condition.
pub(crate) fn of_empty_table(table: &Table<'_>, name: &ObjectName) -> Option<String> {
    let kind = table.kind;
    let image = table.state().image();
    let scope = if image.is_incomplete() { "the records that were read" } else { "this state" };
    if table.rows().is_empty() {
        return match kind {
            Kind::Replica => None,
            Kind::Problem => Some("no problems found".to_owned()),
            _ => Some(format!("no {} in {scope}", kind.plural())),
        };
    }

    let mut note = format!("nothing in {scope} matches '{}'", name.text);
    if let Selector::AclsForResource(AclResourceType::USER, user) = &name.selector {
        let condition = format!("principal = User:{}", &**user);
        note += &format!("; for the ACLs of a user, list acls with --where '{condition}'");
    } else if let Some(hint) = suggest_names(&name.selector, image, &[]) {
        note += &format!("; {hint}");
    }
    Some(note)
}

pub(crate) fn of_cordoned_dirs(state: &State) -> Option<String> {
    let view = KnownImage::new(state.image());
    let mut ids = view.possible_broker_ids();
    ids.retain(|id| view.has_cordoned_dirs(*id) == Ok(true));
    if ids.is_empty() {
        return None;
    }
    let brokers = join_with_noun("broker", &ids);
    Some(format!("log directories are cordoned on {brokers}, and get no new replicas"))
}

pub(crate) fn no_matching_record(answer: &Answer, log: &Log) -> String {
    let first = log.batches().next().map_or(Offset(0), |first| first.header.base_offset);
    let scope = if answer.has_doubt(Doubt::LostRecords) { " that could be read" } else { "" };
    let mut note = format!("no record{scope} matches");
    if first.0 > 0 {
        note += &format!("; the first one here has offset {first}");
    }
    note
}

/// The warning of `recover`. `running` is a sentence on the nodes that run.
pub(crate) fn of_running_nodes(running: &str) -> String {
    format!(
        "{running} `recover` is for a cluster that is down: run `kraftlens audit` before you stop \
         any node."
    )
}
