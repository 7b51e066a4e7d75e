//! What the files could not show, so that "No problems found" claims no more than was checked.

mod entry;

pub(super) use entry::Bearing;
pub use entry::{NotChecked, Unchecked};

use super::DiagnoseOptions;
use super::cross_node::voter_addresses::find_nodes_with_unknown_addresses;
use super::proof::{Proof, find_nodes_with_absent_log_dirs};
use super::rule_runner::{Audit, skipped_rules};
use crate::base::problem::{Code, Defect};
use crate::base::text::{
    ByteSize, ShortForm, Thousands, capitalize, join_and, join_examples, join_with_noun,
};
use crate::evidence::log_dirs::TopicIdFile;
use crate::evidence::{
    Assumed, Cluster, Fit, Node, NodeIndex, Support, UncheckedData, strip_common_prefix,
};
use crate::history::Gap;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::checks::Settings;
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_config};
use crate::log::{ReadDepth, ServerProperties, file_name};
use crate::predict::{Outcome, UnknownReason, Verdict};
use itertools::Itertools as _;
use std::collections::BTreeSet;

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

/// Leaves out the entry that matters only to an answer that the files have no errors.
pub(crate) fn without_older_records(entries: &[NotChecked]) -> Vec<NotChecked> {
    entries.iter().filter(|entry| entry.kind != Unchecked::OlderRecords).cloned().collect()
}

/// What is particular to this input comes before what most inputs lack.
pub(super) fn find_not_checked(
    cluster: &Cluster,
    audit: &Audit,
    outcome: &Outcome,
    options: &DiagnoseOptions,
) -> Vec<NotChecked> {
    let mut entries = find_open_questions(cluster, outcome);
    for uses in outcome.assumptions.chunk_by(|a, b| a.assumption == b.assumption) {
        if uses[0].support == Support::NotChecked {
            let phrase = format!("whether {}", describe_uses(cluster, uses));
            entries.push(NotChecked::new(Unchecked::RemovedMessages, phrase));
        }
    }
    entries.extend(find_unseen_values(cluster, audit));
    entries.extend(find_unseen_files(cluster, audit, outcome));
    if cluster.best_node().log.cutoff_offset().is_none() {
        entries.extend(unseen_server_properties(cluster));
    }
    if !cluster.nodes.iter().all(|node| options.reads_every_record(node)) {
        let phrase = "older records that Kafka does not load (use `verify`)";
        entries.push(NotChecked::new(Unchecked::OlderRecords, phrase));
    }
    entries
}

/// The whole list: the missing proofs, the `others`, and the limits of the verdict.
pub(super) fn complete(
    missing_proofs: Vec<NotChecked>,
    others: Vec<NotChecked>,
    cluster: &Cluster,
    verdict: &Verdict<Proof>,
) -> Vec<NotChecked> {
    let mut entries = missing_proofs;
    entries.extend(others);

    // "Safe" must not be taken for a promise about what no file can show.
    if matches!(verdict, Verdict::Safe(_) | Verdict::Unknown(UnknownReason::AbsentConfigs)) {
        let mut places = cluster.log_dirs().filter_map(|disk| disk.place.as_ref());
        if places.any(|place| matches!(place.fit, Fit::Copy(_))) {
            let phrase = "whether these copies were taken from the directories in log.dirs";
            entries.push(NotChecked::new(Unchecked::FileSystem, phrase));
        }
        entries.retain(|entry| entry.phrase() != KEY_STORES);
        for phrase in ["the network", KEY_STORES, "plugins"] {
            entries.push(NotChecked::new(Unchecked::Environment, phrase));
        }
    }
    entries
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
        let names = join_examples(unreadable_dirs.iter().map(|dir| file_name(dir)).unique());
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
fn find_open_questions(cluster: &Cluster, outcome: &Outcome) -> Vec<NotChecked> {
    let mut entries = Vec::new();
    if cluster.best_node().log.cutoff_offset().is_some() {
        return entries;
    }

    if !cluster.outdated_bundles.is_empty() {
        let nodes = cluster.node_names(&cluster.outdated_bundles);
        let phrase = format!("the current files of {nodes} (bundle all nodes at the same time)");
        entries.push(NotChecked::new(Unchecked::CurrentFiles, phrase));
    }
    if cluster.nodes.iter().any(|node| has_packed_apple_doubles(node)) {
        let phrase =
            "whether the archive's ._* files are on the node too (Kafka would not start with them)";
        entries.push(NotChecked::new(Unchecked::FileSystem, phrase));
    }
    let archives = Vec::from_iter(cluster.unopened_archives.iter().map(|path| path.display()));
    let why = " (not unpacked, because the node is running)";
    entries.extend(NotChecked::listing(Unchecked::SpareCopies, "", &archives, why));
    entries.extend(describe_choice_of_copies(cluster));
    entries.extend(describe_unsearched_copies(cluster, outcome));

    let optional = [
        (Unchecked::QuorumAddresses, describe_unknown_addresses(cluster)),
        (Unchecked::UnreadablePartitions, unseen_link_targets(cluster)),
    ];
    for (kind, phrase) in optional {
        entries.extend(phrase.map(|phrase| NotChecked::new(kind, phrase)));
    }

    if cluster.log_dirs().any(|dir| dir.has_other_owner_than_its_files()) {
        let phrase = "whether Kafka can write to its files (they have a different owner than \
            their directory)";
        entries.push(NotChecked::new(Unchecked::FileSystem, phrase));
    }
    entries
}

/// macOS adds such files when it packs a directory, but a restore also leaves them on a node.
fn has_packed_apple_doubles(node: &Node) -> bool {
    let Some(archive) = node.log.storage().archive() else { return false };
    let mut dirs = node.log_dirs.iter().map(|disk| &*disk.path).chain(node.log.dir());
    dirs.any(|dir| archive.has_apple_doubles_in(dir))
}

fn find_unseen_values(cluster: &Cluster, audit: &Audit) -> Vec<NotChecked> {
    let mut entries = Vec::new();
    if cluster.nodes.iter().any(|node| node.log.is_masked()) {
        let checks = only_with_verbose(&join_and(CHECKS_SKIPPED_IF_MASKED));
        entries.push(NotChecked::ending_in(Unchecked::MaskedRecords, "masked values", checks));
    }

    let skipped = skipped_rules(audit.audited_state());
    if !skipped.is_empty() {
        let lead = "values before the oldest snapshot";
        let checks = only_with_verbose(&join_and(skipped));
        entries.push(NotChecked::ending_in(Unchecked::ExpiredRecords, lead, checks));
    }

    let keys = Vec::from_iter(unknown_config_keys(cluster));
    let place = " in server.properties";
    entries.extend(NotChecked::listing(Unchecked::ConfigValues, "", &keys, place));

    let configs = Vec::from_iter(cluster.nodes.iter().filter_map(|node| node.config.as_ref()));
    if configs.iter().any(|file| has_tls_listener(file)) {
        entries.push(NotChecked::new(Unchecked::Environment, KEY_STORES));
    }
    if configs.iter().any(|file| file.is_broker_with_tiered_storage()) {
        entries.push(NotChecked::new(Unchecked::Environment, "tiered storage"));
    }
    if configs.iter().any(|file| Settings::from_file(file).needs_jaas_file()) {
        entries.push(NotChecked::new(Unchecked::Environment, "the JAAS file"));
    }
    entries
}

/// The codes of the checks that were skipped mean nothing to most readers.
fn only_with_verbose(codes: &str) -> ShortForm {
    ShortForm::equivalent(format!(" (for {codes})"), "")
}

fn find_unseen_files(cluster: &Cluster, audit: &Audit, outcome: &Outcome) -> Vec<NotChecked> {
    let mut entries = Vec::new();
    if Gap::after_cutoff(&cluster.best_node().log).is_some() {
        let phrase = "the state at that time (it falls in a gap between two copies)";
        entries.push(NotChecked::new(Unchecked::EarlierTime, phrase));
    }
    if cluster.best_node().log.cutoff_offset().is_some() {
        let phrase = "other nodes and partition data at that time";
        entries.push(NotChecked::new(Unchecked::EarlierTime, phrase));
        return entries;
    }

    if let Some(phrase) = unseen_segments(cluster) {
        entries.push(NotChecked::new(Unchecked::RestOfLooseLog, phrase));
    }
    entries.extend(unseen_nodes_and_log_dirs(cluster, audit, outcome));
    entries.extend(unseen_partition_files(cluster));
    if cluster.nodes.iter().any(|node| node.log.dir().is_some() && node.meta_properties().is_none())
    {
        entries.push(NotChecked::new(Unchecked::Identity, "meta.properties"));
    }
    entries
}

/// Drift is found only among the nodes whose static configs are known.
fn unseen_server_properties(cluster: &Cluster) -> Option<NotChecked> {
    let has_own_file = cluster.nodes.iter().any(|node| node.config.is_some());
    if !has_own_file && cluster.other_configs.is_empty() {
        return Some(NotChecked::new(Unchecked::AllConfigs, "server.properties"));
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

    // What a broker has reported is not what it would start with.
    let lacking = cluster.nodes_without_config();
    ids.extend(cluster.node_ids(&lacking).iter().map(|id| id.0));
    let kind = match (lacking.is_empty(), ids.is_empty()) {
        (true, true) => return None,
        (true, false) => Unchecked::ConfigsOfAbsentNodes,
        (false, true) => return Some(NotChecked::new(Unchecked::SomeConfigs, "server.properties")),
        (false, false) => Unchecked::SomeConfigs,
    };
    let nodes = ShortForm::of_ids("node", &Vec::from_iter(ids), &[]);
    Some(NotChecked::ending_in(kind, "server.properties of ", nodes))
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
        .flat_map(|file| file.entries())
        .filter(|(_, value)| is_masked_or_from_provider(Some(value)));
    unknown.map(|(key, _)| key).filter(|key| is_checked(key)).collect()
}

fn unseen_nodes_and_log_dirs(
    cluster: &Cluster,
    audit: &Audit,
    outcome: &Outcome,
) -> Vec<NotChecked> {
    let image = audit.audited_state().image();
    let mut entries = Vec::new();

    let mut absent = cluster.absent_voters();
    absent.retain(|id| cluster.nodes.iter().all(|node| node.id() != Some(*id)));
    if !absent.is_empty() {
        let nodes = ShortForm::of_ids("node", &absent, &[]);
        entries.push(NotChecked::ending_in(Unchecked::Voters, "metadata on ", nodes));
    }

    let has_partitions = |id: i32| {
        let mut nodes =
            cluster.nodes.iter().filter(|node| node.id().is_some_and(|node_id| node_id.0 == id));
        nodes.any(|node| node.partition_dirs().next().is_some())
            || outcome.incomplete_replicas().any(|(_, replica)| replica.broker == id)
    };
    let all = Vec::from_iter(image.cluster().brokers().keys().copied());
    let brokers = Vec::from_iter(all.iter().copied().filter(|id| !has_partitions(*id)));
    if !brokers.is_empty() && !image.topics().is_empty() {
        let has_all_replicas = outcome.missing_input.is_none();
        let kind = if has_all_replicas { Unchecked::IdleBrokers } else { Unchecked::PartitionData };
        if brokers.len() < all.len() {
            let names = ShortForm::of_ids("broker", &brokers, &all);
            entries.push(NotChecked::ending_in(kind, "partition data on ", names));
        } else {
            entries.push(NotChecked::new(kind, "partition data"));
        }
    }

    let partial = find_nodes_with_absent_log_dirs(cluster, outcome).into_iter();
    let partial = partial.filter_map(|node| Some(cluster.nodes[node].id()?.0));
    let partial: Vec<i32> = partial.filter(|id| !brokers.contains(id)).dedup().collect();
    if !partial.is_empty() {
        let nodes = ShortForm::of_ids("node", &partial, &[]);
        entries.push(NotChecked::ending_in(Unchecked::LogDirs, "some log directories of ", nodes));
    }
    entries
}

/// Names the directories that were taken for the current ones, where no `log.dirs` shows it.
fn describe_choice_of_copies(cluster: &Cluster) -> Option<NotChecked> {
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

    if guessed.is_empty() && cluster.is_series() {
        let phrase = "the current log directories (only the newest copy of each node was checked)";
        return Some(NotChecked::new(Unchecked::ChoiceOfCopies, phrase));
    }
    let paths = Vec::from_iter(guessed.iter().map(|&index| cluster.nodes[index].path().display()));
    let tail = " or another copy (to confirm, pass only the directories in log.dirs)";
    NotChecked::listing(Unchecked::ChoiceOfCopies, "whether Kafka uses ", &paths, tail)
}

/// Only the directories that Kafka would use are searched for the messages that a replica lacks.
fn describe_unsearched_copies(cluster: &Cluster, outcome: &Outcome) -> Option<NotChecked> {
    let mut paths = Vec::new();
    for node in &cluster.nodes {
        paths.extend(node.unconfigured_dirs.iter().map(|dir| dir.display()));
    }
    let mut replicas = outcome.incomplete_replicas();
    if replicas.any(|(_, replica)| !replica.is_harmless() && replica.newer_backup.is_none()) {
        paths.extend(cluster.unused_data_disks().iter().map(|disk| disk.path.display()));
    }
    let lead = "the copies of partitions in ";
    NotChecked::listing(Unchecked::SpareCopies, lead, &paths, " (not searched for messages)")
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

fn unseen_partition_files(cluster: &Cluster) -> Vec<NotChecked> {
    let mut entries = Vec::new();

    let mut partitions = cluster.log_dirs().flat_map(|dir| &dir.partitions);
    if partitions.any(|dir| dir.is_link() || matches!(dir.topic_id, TopicIdFile::Unreadable(_))) {
        let phrase = "partition directories that are links or unreadable";
        entries.push(NotChecked::new(Unchecked::UnreadablePartitions, phrase));
    }
    match unseen_segments_of_topics(cluster) {
        Some(entry) => entries.push(entry),
        None => entries.extend(unseen_in_packed_segments(cluster)),
    }
    entries
}

/// What a bundle or a stream does not keep of the segments, although every batch was read.
fn unseen_in_packed_segments(cluster: &Cluster) -> Vec<NotChecked> {
    let mut has_unchecked_aborts = false;
    let mut has_bundled_messages = false;
    for (disk, dir) in cluster.nodes.iter().flat_map(|node| node.partition_dirs()) {
        if dir.may_have_messages() {
            has_unchecked_aborts |= dir.loaded_summary().is_some_and(|it| !it.has_checked_aborts);
            has_bundled_messages |= disk.has_only_summaries;
        }
    }

    let mut entries = Vec::new();
    if has_unchecked_aborts && has_transactions(cluster) {
        let phrase = "transaction indexes (pass the log directories themselves)";
        entries.push(NotChecked::new(Unchecked::FlushedSegments, phrase));
    }
    if has_bundled_messages && cluster.nodes.len() > 1 {
        let phrase = "whether the replicas have the same messages (bundles do not show that)";
        entries.push(NotChecked::new(Unchecked::FlushedSegments, phrase));
    }
    entries
}

fn may_have_unread_aborts(cluster: &Cluster) -> bool {
    let dirs = cluster.log_dirs().flat_map(|disk| &disk.partitions);
    let mut logs = dirs.filter_map(|dir| dir.loaded_summary());
    has_transactions(cluster) && logs.any(|log| log.unread_bytes() > 0)
}

fn has_transactions(cluster: &Cluster) -> bool {
    cluster.best_node().state().image().topics().by_name("__transaction_state").is_some()
}

fn unseen_segments_of_topics(cluster: &Cluster) -> Option<NotChecked> {
    if cluster.log_dirs().any(|dir| dir.is_copy_without_segments) {
        return Some(NotChecked::new(Unchecked::PartitionData, "the segments of some partitions"));
    }

    let partitions = cluster.log_dirs().flat_map(|dir| &dir.partitions);
    let with_messages = partitions.filter(|dir| dir.may_have_messages());
    let depths = with_messages.map(|dir| dir.loaded_summary().map(|log| log.depth));
    let (kind, phrase) = match depths.min()? {
        None => (
            Unchecked::UnreadablePartitions,
            "the segments of some partitions (unreadable, or too damaged for an archive)",
        ),
        Some(ReadDepth::Listing | ReadDepth::NewestSegment) => {
            (Unchecked::FlushedSegments, "older segments on running brokers (use `verify`)")
        }
        Some(ReadDepth::SegmentEnds) if may_have_unread_aborts(cluster) => (
            Unchecked::FlushedSegments,
            "the contents of topic segments and transaction indexes (use --deep)",
        ),
        Some(ReadDepth::SegmentEnds) => {
            (Unchecked::FlushedSegments, "the contents of topic segments (use --deep)")
        }
        Some(ReadDepth::EveryBatch) => return None,
    };
    Some(NotChecked::new(kind, phrase))
}
