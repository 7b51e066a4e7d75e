use crate::diagnosis::rules::framework::*;
use crate::history::log_activity::snapshots;
use crate::log::has_metadata_dir_name;
use crate::model::effective_configs::{EffectiveConfigs, NO_NODE};

pub(crate) const RULE: Rule = rule!("missing-snapshot", Severity::Warning, Check::State(check), {
    title: "Metadata logs with an overdue snapshot",
    summary: SummaryTemplate::WithCount("metadata log(s) {is|are} long overdue for a snapshot"),
    meaning:
        "Every node writes a snapshot after metadata.log.max.record.bytes.between.snapshots (20 \
         MiB) and, since Kafka 3.4, after metadata.log.max.snapshot.interval.ms (1 hour). Without \
         snapshots, old segments are never deleted, so the disk fills up and startup gets slower \
         and slower. Only entire directories are checked. A directory that was copied without its \
         snapshots looks the same.",
    advice:
        "Check the node's server log for errors from SnapshotGenerator and SnapshotEmitter. Run \
         `kraftlens verify` to confirm that the metadata is readable.",
    kafka_references: "SnapshotGenerator, KIP-876",
});

const SNAPSHOT_BYTES_KEY: &str = "metadata.log.max.record.bytes.between.snapshots";
const SNAPSHOT_INTERVAL_KEY: &str = "metadata.log.max.snapshot.interval.ms";
const MINUTE_MS: u64 = 60_000;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let log = context.log();
    let Some(segment) = log.segments().last() else { return };
    // Any other folder has the files that somebody picked.
    if !log.dir().is_some_and(has_metadata_dir_name) {
        return;
    }

    // A state needs another copy's snapshot only if Kafka has cleaned the copy with its records.
    if log.is_joined() {
        return;
    }

    // The snapshots of that time have been deleted since. Kafka cuts leader-epoch-checkpoint at the
    // oldest one that it keeps, even if the segment still begins at offset 0.
    let first_epoch = log.side_files().leader_epochs.as_ref().and_then(|file| file.entries.first());
    let oldest_kept =
        log.rewind().map(|it| it.snapshot_end).or(first_epoch.map(|(_, start)| *start));
    if oldest_kept.is_some_and(|end| !log.is_within_cutoff(end.plus(-1))) {
        return;
    }

    let configs = EffectiveConfigs::new(context.image(), context.server_properties);
    let limit = |key| {
        let value = configs.get(Key::<i64>::of_node(key), NO_NODE).unless_hidden()?;
        u64::try_from(value).ok()
    };
    let since = snapshots(log).iter().map(|s| s.end).max().unwrap_or(Offset(0));
    let after = || {
        log.folded_batches_with_offsets(since..=Offset(i64::MAX)).filter(|batch| {
            let base = batch.header.base_offset;
            base >= since && log.is_within_cutoff(base)
        })
    };
    let far_exceeds = |amount: u64, limit: u64| limit > 0 && amount > limit.saturating_mul(2);

    // Pauses and restarts only lower the amounts, and finding them takes a pass over the whole log.
    let most_bytes = after().map(|batch| batch.size_with_folded()).sum();
    let steps = after().map(|batch| batch.header.max_timestamp).tuple_windows();
    let steps = steps.map(|(from, to)| u64::try_from(to.millis_since(from)).unwrap_or(0));
    let most_ms = steps.fold(0, u64::saturating_add);
    let may_exceed = |amount, key| limit(key).is_some_and(|limit| far_exceeds(amount, limit));
    if !may_exceed(most_bytes, SNAPSHOT_BYTES_KEY) && !may_exceed(most_ms, SNAPSHOT_INTERVAL_KEY) {
        return;
    }

    let mut bytes = 0u64;
    let mut batches = 0u64;
    // Find how long the node's last process has run. A restart resets the snapshot interval, and a
    // pause stops it.
    let activity = context.activity();
    let pauses: HashSet<Offset> = activity.controller_gaps.iter().map(|gap| gap.after).collect();
    let this_node = activity
        .registrations
        .iter()
        .filter(|node| context.node_and_directory_id.is_none_or(|(id, _)| id.0 == node.id));
    let restarts: HashSet<Offset> =
        this_node.flat_map(|node| &node.registrations).map(|restart| restart.offset).collect();
    let mut longest_run = 0i64;
    let mut current_run = 0i64;
    let mut before = None;
    for batch in after() {
        let header = batch.header;
        bytes += batch.size_with_folded();
        batches += batch.count_with_folded();
        let Some(before) = before.replace(header) else { continue };
        // Kafka: SnapshotGenerator counts only the bytes that arrive once the node has caught up.
        if restarts.contains(&before.last_offset()) {
            bytes = 0;
            // The log does not show when the previous process ended.
            longest_run = 0;
        }
        let is_pause = pauses.contains(&before.last_offset());
        if restarts.contains(&before.last_offset()) || is_pause && header.epoch > before.epoch {
            current_run = 0;
        } else if !is_pause {
            current_run =
                current_run.saturating_add(header.max_timestamp.millis_since(before.max_timestamp));
        }
        longest_run = longest_run.max(current_run);
    }
    let longest_run_ms = u64::try_from(longest_run).unwrap_or(0);
    // A log that nobody writes to needs no snapshot, however much time it spans.
    let is_busy = batches >= longest_run_ms / MINUTE_MS;
    // 3.4, which brought the migration, is also the first release with time-based snapshots.
    let has_interval = context.metadata_version() >= levels::ZK_MIGRATION;
    let is_late = has_interval
        && is_busy
        && limit(SNAPSHOT_INTERVAL_KEY).is_some_and(|limit| far_exceeds(longest_run_ms, limit));
    if !is_late && !limit(SNAPSHOT_BYTES_KEY).is_some_and(|limit| far_exceeds(bytes, limit)) {
        return;
    }
    let since = match since {
        Offset(0) => "no snapshot".to_owned(),
        end => format!("the last snapshot ends at offset {end}"),
    };
    let detail = format!(
        "{since}; the log has grown by {} over {}",
        ByteSize(bytes),
        HumanDuration(longest_run)
    );
    let amount = if is_late {
        HumanDuration(longest_run).to_string()
    } else {
        format!("{} of log", ByteSize(bytes))
    };
    violations.set_summary_if_one(format!("no snapshot has been written for {amount}"));
    violations.add_file(&segment.path, None, detail);
}
