//! What the files could not show, so that "No problems found" claims no more than was checked.

use super::DiagnoseOptions;
use super::cross_node::voter_addresses::find_nodes_with_unknown_addresses;
use super::rule_runner::{Audit, skipped_rules};
use crate::base::problem::{Code, Defect};
use crate::base::text::{ByteSize, Thousands, capitalize, join_all, join_and, join_with_noun};
use crate::evidence::log_dirs::TopicIdFile;
use crate::evidence::{
    Assumed, Cluster, Node, NodeIndex, Support, UncheckedData, strip_common_prefix,
};
use crate::history::Gap;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::checks::Settings;
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_config};
use crate::log::{ReadDepth, ServerProperties, file_name};
use crate::predict::{Outcome, Unknown, Verdict};
use itertools::Itertools as _;
use serde::{Serialize, Serializer};
use std::collections::BTreeSet;
use std::fmt;

/// The codes of the checks that compare or classify values which a bundle masks.
const CHECKS_SKIPPED_IF_MASKED: [&str; 6] = [
    "bad-utf8",
    "reported-secret",
    "shadowed-static-config",
    "static-config-drift",
    "snapshots-disagree",
    "split-brain",
];

const KEY_STORES: &str = "key stores";

/// One entry under "Not checked". Text and JSON both have its phrase.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NotChecked {
    /// The cluster comes without any configuration file.
    ServerProperties,
    /// A node uses SASL, and has no login in its `server.properties`.
    JaasFile,
    /// The records before the newest snapshot were skipped.
    OlderRecords,
    /// A phrase that names the server logs among the files.
    ServerLogs(String),
    /// A phrase about this input, on which no decision depends.
    Other(String),
}

impl NotChecked {
    /// A noun phrase, or a clause that begins with "whether".
    pub fn phrase(&self) -> &str {
        match self {
            Self::ServerProperties => "server.properties",
            Self::JaasFile => "the JAAS file",
            Self::OlderRecords => "older records that Kafka does not load (use `verify`)",
            Self::ServerLogs(phrase) | Self::Other(phrase) => phrase,
        }
    }
}

impl fmt::Display for NotChecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.phrase())
    }
}

impl Serialize for NotChecked {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.phrase())
    }
}

/// Leaves out the entry that matters only to an answer that the files have no errors.
pub(crate) fn without_older_records(entries: &[NotChecked]) -> Vec<NotChecked> {
    entries.iter().filter(|entry| **entry != NotChecked::OlderRecords).cloned().collect()
}

/// What is particular to this input comes before what most inputs lack.
pub(super) fn find_not_checked(
    cluster: &Cluster,
    audit: &Audit,
    outcome: &Outcome,
    verdict: &Verdict,
    options: &DiagnoseOptions,
) -> Vec<NotChecked> {
    let mut phrases = find_open_questions(cluster, outcome);
    for uses in outcome.assumptions.chunk_by(|a, b| a.assumption == b.assumption) {
        if uses[0].support == Support::NotChecked {
            phrases.push(format!("whether {}", describe_uses(cluster, uses)));
        }
    }
    phrases.extend(find_unseen_values(cluster, audit));
    let mut entries = Vec::from_iter(phrases.into_iter().map(NotChecked::Other));

    let mut configs = cluster.nodes.iter().filter_map(|node| node.config.as_ref());
    if configs.any(|file| Settings::from_file(file).needs_jaas_file()) {
        entries.push(NotChecked::JaasFile);
    }
    entries.extend(find_unseen_files(cluster, audit, outcome).into_iter().map(NotChecked::Other));
    if cluster.best_node().log.cutoff_offset().is_none() {
        entries.extend(unseen_server_properties(cluster));
    }
    if !cluster.nodes.iter().all(|node| options.reads_every_record(node)) {
        entries.push(NotChecked::OlderRecords);
    }

    // "Safe" must not be taken for a promise about what no file can show.
    if matches!(verdict, Verdict::Safe | Verdict::Unknown(Unknown::AbsentConfigs)) {
        if has_copy_with_config(cluster) {
            let phrase = "whether log.dirs points to these files (copies are matched only by name)";
            entries.push(NotChecked::Other(phrase.to_owned()));
        }
        entries.retain(|entry| entry.phrase() != KEY_STORES);
        for phrase in ["the network", KEY_STORES, "plugins"] {
            entries.push(NotChecked::Other(phrase.to_owned()));
        }
    }
    entries
}

/// Whether the files of a node are not where its `server.properties` says. Its `log.dirs` could
/// then name another disk with the same last name.
fn has_copy_with_config(cluster: &Cluster) -> bool {
    let mut nodes = cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]);
    nodes.any(|node| node.config.is_some() && !node.is_in_place())
}

/// What leads the answer if Kafka would check data on startup that was not read.
pub(super) fn describe_unchecked_data(cluster: &Cluster) -> Option<[String; 2]> {
    let UncheckedData { nodes, bytes, unreadable_dirs } = cluster.unchecked_data()?;
    let ids = cluster.node_ids(&nodes);
    let brokers = if ids.is_empty() {
        "Kafka".to_owned()
    } else {
        capitalize(&join_with_noun("broker", &ids))
    };
    let is_one = ids.len() <= 1;

    let machine = if is_one { "its machine" } else { "a machine" };
    let them = if is_one { "it" } else { "them" };

    if !unreadable_dirs.is_empty() {
        let names = join_and(unreadable_dirs.iter().map(|dir| file_name(dir)).unique());
        let fact = format!("{brokers} did not shut down cleanly, and {names} could not be read.");
        let advice = format!(
            "If {machine} crashed or lost power, check a readable copy without links (`cp -RL`) \
             before you start {them}."
        );
        return Some([fact, advice]);
    }

    let their = if is_one { "its" } else { "their" };
    let fact = format!(
        "{brokers} did not shut down cleanly, and {} of {their} data was not checked.",
        ByteSize(bytes)
    );

    let mut disks = nodes.iter().flat_map(|&node| &cluster.nodes[node].log_dirs);
    let is_bundled = disks.any(|disk| disk.has_only_summaries && disk.unchecked_bytes() > 0);
    let command = if is_bundled { "`kraftlens bundle`" } else { "this" };
    let advice = format!(
        "If {machine} crashed or lost power, run {command} again with --deep before you start {them}."
    );
    Some([fact, advice])
}

/// A clause for each kind of assumption that an outcome rests on.
pub(crate) fn describe_assumptions(cluster: &Cluster, outcome: &Outcome) -> Vec<String> {
    let by_kind = outcome.assumptions.chunk_by(|a, b| a.assumption == b.assumption);
    by_kind.map(|uses| describe_uses(cluster, uses)).collect()
}

/// `uses` are of one kind, and not empty.
fn describe_uses(cluster: &Cluster, uses: &[Assumed]) -> String {
    let first = &uses[0];
    let roots = cluster.nodes.iter().map(|node| node.path());
    let mut place = strip_common_prefix(&first.path, roots);
    if !first.offsets.is_empty() {
        place += &format!(", {}", first.offsets.describe());
    }
    if uses.len() > 1 {
        place += &format!(", and {} more", Thousands(uses.len() as u64 - 1));
    }
    format!("{} ({place})", first.assumption.describe())
}

/// What the user has to confirm about the present files.
fn find_open_questions(cluster: &Cluster, outcome: &Outcome) -> Vec<String> {
    let mut phrases = Vec::new();
    if cluster.best_node().log.cutoff_offset().is_some() {
        return phrases;
    }

    let renamed = cluster.node_ids(&find_nodes_with_other_log_dirs(cluster));
    if !renamed.is_empty() {
        phrases.push(format!(
            "whether log.dirs points to the files of {}",
            join_with_noun("node", &renamed)
        ));
    }
    if !cluster.outdated_bundles.is_empty() {
        let nodes = cluster.node_names(&cluster.outdated_bundles);
        phrases.push(format!("the current files of {nodes} (bundle all nodes at the same time)"));
    }
    if cluster.nodes.iter().any(|node| has_packed_apple_doubles(node)) {
        phrases.push(
            "whether the archive's ._* files are on the node too (Kafka would not start with them)"
                .to_owned(),
        );
    }
    if !cluster.unopened_archives.is_empty() {
        let paths = join_and(cluster.unopened_archives.iter().map(|path| path.display()));
        phrases.push(format!("{paths} (not unpacked, because the node is running)"));
    }
    phrases.extend(describe_choice_of_copies(cluster));
    phrases.extend(describe_unsearched_copies(cluster, outcome));

    phrases.extend(describe_unknown_addresses(cluster));
    phrases.extend(unseen_link_targets(cluster));
    if cluster.log_dirs().any(|dir| dir.has_other_owner_than_its_files()) {
        phrases.push(
            "whether Kafka can write to its files (they have a different owner than their \
             directory)"
                .to_owned(),
        );
    }
    phrases
}

/// macOS adds such files when it packs a directory, but a restore also leaves them on a node.
fn has_packed_apple_doubles(node: &Node) -> bool {
    let Some(archive) = node.log.storage().archive() else { return false };
    let mut dirs = node.log_dirs.iter().map(|disk| &*disk.path).chain(node.log.dir());
    dirs.any(|dir| archive.has_apple_doubles_in(dir))
}

fn find_unseen_values(cluster: &Cluster, audit: &Audit) -> Vec<String> {
    let mut phrases = Vec::new();
    if cluster.nodes.iter().any(|node| node.log.is_masked()) {
        phrases.push(format!("masked values (for {})", join_all(CHECKS_SKIPPED_IF_MASKED)));
    }

    let skipped = skipped_rules(audit.audited_state());
    if !skipped.is_empty() {
        phrases.push(format!("values before the oldest snapshot (for {})", join_all(skipped)));
    }

    let unknown = unknown_config_keys(cluster);
    if !unknown.is_empty() {
        phrases.push(format!("{} in server.properties", join_and(unknown)));
    }

    let mut configs = cluster.nodes.iter().filter_map(|node| node.config.as_ref());
    if configs.clone().any(has_tls_listener) {
        phrases.push(KEY_STORES.to_owned());
    }
    if configs.any(ServerProperties::is_broker_with_tiered_storage) {
        phrases.push("tiered storage".to_owned());
    }
    phrases
}

fn find_unseen_files(cluster: &Cluster, audit: &Audit, outcome: &Outcome) -> Vec<String> {
    let mut phrases = Vec::new();
    if Gap::after_cutoff(&cluster.best_node().log).is_some() {
        phrases.push("the state at that time (it falls in a gap between two copies)".to_owned());
    }
    if cluster.best_node().log.cutoff_offset().is_some() {
        phrases.push("other nodes and partition data at that time".to_owned());
        return phrases;
    }

    phrases.extend(unseen_segments(cluster));
    phrases.extend(unseen_nodes_and_log_dirs(cluster, audit, outcome));
    phrases.extend(unseen_partition_files(cluster));
    if cluster.nodes.iter().any(|node| node.log.dir().is_some() && node.meta_properties().is_none())
    {
        phrases.push("meta.properties".to_owned());
    }
    phrases
}

/// Drift is found only among the nodes whose static configs are known.
fn unseen_server_properties(cluster: &Cluster) -> Option<NotChecked> {
    let has_own_file = cluster.nodes.iter().any(|node| node.config.is_some());
    if !has_own_file && cluster.other_configs.is_empty() {
        return Some(NotChecked::ServerProperties);
    }

    let image = cluster.best_node().state().image();
    let mut ids = BTreeSet::new();
    for broker in image.cluster().brokers().values() {
        if image.records().static_configs(broker).is_none() {
            ids.insert(broker.id);
        }
    }
    ids.extend(cluster.nodes.iter().filter_map(|node| Some(node.id()?.0)));

    for node in cluster.nodes.iter().filter(|node| node.config.is_some()) {
        if let Some(id) = node.id() {
            ids.remove(&id.0);
        }
    }
    for id in cluster.server_properties(&[]).iter().filter_map(ServerProperties::node_id) {
        ids.remove(&id);
    }
    if ids.is_empty() {
        return None;
    }
    let nodes = join_with_noun("node", &Vec::from_iter(ids));
    Some(NotChecked::Other(format!("server.properties of {nodes}")))
}

fn has_tls_listener(file: &ServerProperties) -> bool {
    let mut names = file.addresses("listeners").filter_map(|(name, ..)| name);
    names.any(|name| file.listener_protocol(name).unwrap_or(name).to_uppercase().ends_with("SSL"))
}

fn describe_unknown_addresses(cluster: &Cluster) -> Option<String> {
    let nodes = find_nodes_with_unknown_addresses(cluster);
    if nodes.is_empty() {
        return None;
    }
    Some(format!(
        "whether {} can reach the quorum (server.properties has no known address of a voter)",
        cluster.node_names(&nodes)
    ))
}

/// The rest of a log whose segments were given one by one.
fn unseen_segments(cluster: &Cluster) -> Option<String> {
    let mut logs = cluster.nodes.iter().map(|node| &node.log);
    let log = logs.find(|log| log.dir().is_none() && !log.segments().is_empty())?;

    let notes = log.defects().stored().iter().filter(|defect| defect.code == Code::PartialLog);
    let ranges = notes.filter_map(Defect::lost_offsets).sorted();
    let ranges: Vec<_> = ranges.map(|(first, last)| format!("{first}-{last}")).collect();

    let mut phrase = "the other files of this log".to_owned();
    if !ranges.is_empty() {
        phrase += &format!(" (including offsets {})", join_and(&ranges));
    }
    Some(phrase)
}

/// The keys of server.properties that a check reads, but whose values the files do not show.
fn unknown_config_keys(cluster: &Cluster) -> BTreeSet<&str> {
    // The only secrets that checks read are logins, whose users must exist or be super users.
    let is_checked = |key: &str| {
        !is_secret_config(ConfigResourceType::BROKER, key, "text")
            || key.ends_with(".plain.sasl.jaas.config")
            || (key.contains(".scram-sha-") && key.ends_with(".sasl.jaas.config"))
    };
    let configs = cluster.nodes.iter().filter_map(|node| node.config.as_ref());
    let unknown = configs
        .clone()
        .flat_map(|file| file.entries())
        .filter(|(_, value)| is_masked_or_from_provider(Some(value)));
    let mut unknown: BTreeSet<&str> =
        unknown.map(|(key, _)| key).filter(|key| is_checked(key)).collect();

    // These may come from `--override`, so their absence is no problem.
    for file in configs.filter(|file| file.get("zookeeper.connect").is_none()) {
        unknown
            .extend(["node.id", "process.roles"].into_iter().filter(|key| file.get(key).is_none()));
    }
    unknown
}

fn unseen_nodes_and_log_dirs(cluster: &Cluster, audit: &Audit, outcome: &Outcome) -> Vec<String> {
    let image = audit.audited_state().image();
    let mut phrases = Vec::new();

    let mut absent = cluster.absent_voters();
    absent.retain(|id| cluster.nodes.iter().all(|node| node.id() != Some(*id)));
    if !absent.is_empty() {
        phrases.push(format!("metadata on {}", join_with_noun("node", &absent)));
    }

    let has_partitions = |id: i32| {
        let mut nodes =
            cluster.nodes.iter().filter(|node| node.id().is_some_and(|node_id| node_id.0 == id));
        nodes.any(|node| node.partition_dirs().next().is_some())
            || outcome.incomplete_replicas().any(|(_, replica)| replica.broker == id)
    };
    let brokers: Vec<i32> =
        image.cluster().brokers().keys().copied().filter(|id| !has_partitions(*id)).collect();
    if !brokers.is_empty() && !image.topics().is_empty() {
        if brokers.len() == image.cluster().brokers().len() {
            phrases.push("partition data".to_owned());
        } else {
            phrases.push(format!("partition data on {}", join_with_noun("broker", &brokers)));
        }
    }

    let partial = find_nodes_with_absent_log_dirs(cluster, outcome).into_iter();
    let partial = partial.filter_map(|node| Some(cluster.nodes[node].id()?.0));
    let partial: Vec<i32> = partial.filter(|id| !brokers.contains(id)).dedup().collect();
    if !partial.is_empty() {
        phrases.push(format!("some log directories of {}", join_with_noun("node", &partial)));
    }
    phrases
}

/// The nodes that have configured or registered a log directory which was not passed.
pub(crate) fn find_nodes_with_absent_log_dirs(
    cluster: &Cluster,
    outcome: &Outcome,
) -> Vec<NodeIndex> {
    let mut nodes = cluster.one_copy_per_node();
    nodes.retain(|&index| {
        let node = &cluster.nodes[index];
        let configured = node.config.as_ref().map_or(0, |file| file.metadata_and_log_dirs().len());
        outcome.nodes[index].may_have_more_disks || configured > node.log_dirs.len().max(1)
    });
    nodes
}

/// Names the directories that were taken for the current ones, where no `log.dirs` shows it.
fn describe_choice_of_copies(cluster: &Cluster) -> Option<String> {
    let is_guess = |index: NodeIndex| {
        let node = &cluster.nodes[index];
        let has_rival = cluster.node_indexes().any(|other| {
            let copy = &cluster.nodes[other];
            let is_possible = !cluster.unused_copies.contains(&other)
                || (!node.has_records() && copy.has_configured_name());
            let is_copy = copy.id() == node.id() && !copy.has_other_role_than(node);
            other != index && is_copy && copy.config.is_some() && is_possible
        });
        node.config.is_some()
            && !node.is_in_place()
            && !node.is_running()
            && (has_rival || cluster.superseded_copy_count > 0)
    };
    let mut guessed = cluster.one_copy_per_node();
    guessed.retain(|&index| is_guess(index) || cluster.is_taken_for_restored(index));

    if !guessed.is_empty() {
        let paths = join_and(guessed.iter().map(|&index| cluster.nodes[index].path().display()));
        Some(format!(
            "whether Kafka uses {paths} or another copy (to confirm, pass only the directories in \
             log.dirs)"
        ))
    } else if cluster.is_series() {
        Some("the current log directories (only the newest copy of each node was checked)".into())
    } else {
        None
    }
}

/// Only the directories that Kafka would use are searched for the messages that a replica lacks.
fn describe_unsearched_copies(cluster: &Cluster, outcome: &Outcome) -> Option<String> {
    let mut paths = Vec::new();
    for node in &cluster.nodes {
        paths.extend(node.unconfigured_dirs.iter().map(|dir| dir.display()));
    }
    let mut replicas = outcome.incomplete_replicas();
    if replicas.any(|(_, replica)| !replica.is_harmless() && replica.newer_backup.is_none()) {
        paths.extend(cluster.unused_data_disks().iter().map(|disk| disk.path.display()));
    }
    if paths.is_empty() {
        return None;
    }
    Some(format!("the copies of partitions in {} (not searched for messages)", join_and(paths)))
}

/// Such a segment counts as missing, but its messages may be on a disk that is not mounted.
fn unseen_link_targets(cluster: &Cluster) -> Option<String> {
    let mut dirs = cluster.nodes.iter().flat_map(|node| node.partition_dirs());
    let path = dirs.find_map(|(disk, dir)| {
        let name = dir.loaded_summary()?.ignored_segment_name()?;
        Some(disk.path.join(&*dir.name).join(name))
    })?;
    Some(format!(
        "segments that are broken links or not regular files (such as {}; mount or copy its \
         target first)",
        path.display()
    ))
}

fn unseen_partition_files(cluster: &Cluster) -> Vec<String> {
    let mut phrases = Vec::new();

    let mut partitions = cluster.log_dirs().flat_map(|dir| &dir.partitions);
    if partitions.any(|dir| dir.is_link() || matches!(dir.topic_id, TopicIdFile::Unreadable(_))) {
        phrases.push("partition directories that are links or unreadable".to_owned());
    }

    let with_messages =
        || cluster.log_dirs().flat_map(|dir| &dir.partitions).filter(|dir| dir.may_have_messages());
    if cluster.log_dirs().any(|dir| dir.is_copy_without_segments) {
        phrases.push("the segments of some partitions".to_owned());
    } else if with_messages().any(|dir| dir.loaded_summary().is_none()) {
        phrases.push(
            "the segments of some partitions (unreadable, or too damaged for an archive)"
                .to_owned(),
        );
    } else {
        let depth = with_messages().filter_map(|dir| Some(dir.loaded_summary()?.depth)).min();
        match depth {
            Some(ReadDepth::Listing | ReadDepth::NewestSegment) => {
                phrases.push("older segments on running brokers (use `verify`)".to_owned())
            }
            Some(ReadDepth::SegmentEnds) => {
                phrases.push("the contents of topic segments (use --deep)".to_owned())
            }
            Some(ReadDepth::EveryBatch) | None => {}
        }
    }
    phrases
}

/// The nodes that Kafka may not start on these files, going by their `server.properties`.
pub(super) fn find_nodes_with_other_log_dirs(cluster: &Cluster) -> Vec<NodeIndex> {
    let mut nodes = cluster.one_copy_per_node();
    nodes.retain(|&index| {
        let node = &cluster.nodes[index];
        // A node does not claim a file that names another directory. The one in `config` may just
        // be Kafka's example.
        let config = node.config.clone().or_else(|| {
            let beside = ServerProperties::find_beside(&node.log);
            beside.filter(|file| !file.path.ends_with("config/server.properties"))
        });
        config.is_some_and(|config| names_other_dirs(&config, node))
    });
    nodes
}

/// Whether a file lacks the name of one of a node's log directories, as after a typo or in a
/// renamed copy, or names an unformatted directory elsewhere on this machine.
fn names_other_dirs(config: &ServerProperties, node: &Node) -> bool {
    let configured = config.metadata_and_log_dirs();
    let storage = node.log.storage();
    let names_unformatted_dir = configured.iter().any(|dir| {
        dir.is_absolute() && storage.is_dir(dir) && !storage.is_file(&dir.join("meta.properties"))
    });
    if names_unformatted_dir && !node.is_in_place() {
        return true;
    }

    node.log_dirs.iter().any(|dir| {
        // An archive without a top folder does not have the directory's name.
        if dir.storage.archive().is_some_and(|archive| *archive.path() == dir.path) {
            return false;
        }
        let place = dir.storage.canonical(&dir.path);
        !configured.iter().any(|named| {
            is_masked_or_from_provider(named.to_str())
                || place.file_name() == named.file_name()
                || dir.path.file_name() == named.file_name()
        })
    })
}
