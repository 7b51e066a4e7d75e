//! The steps that start a broker, and those that come before them, in words.

use super::proof::Check;
use crate::base::ids::NodeId;
use crate::base::problem::{BrokerReturn, Fix, FixAction, Precaution};
use crate::base::text::{
    MAX_LISTED, ShortForm, Thousands, counted, join_all_with_noun, join_with_noun,
};
use crate::diagnosis::{backup_fix, name_backup_contents};
use crate::evidence::Cluster;
use crate::predict::{ExposedTail, Removal, RemovalCause, RiskyFile};
use std::collections::BTreeSet;

/// A start that is proven harmless.
pub(super) fn start(brokers: &[NodeId], how: BrokerReturn) -> Fix {
    Fix::start(brokers.iter().copied(), describe_harmless_start(brokers, how))
}

/// A start that is harmless as long as the leaders are up, which the step before it confirms.
pub(super) fn start_beside_leaders(brokers: &[NodeId], how: BrokerReturn) -> Fix {
    Fix::start(brokers.iter().copied(), format!("then {}", describe_harmless_start(brokers, how)))
}

fn describe_harmless_start(brokers: &[NodeId], how: BrokerReturn) -> String {
    let mut text = describe_start(brokers, how);
    if how == BrokerReturn::InsteadOfReassigning {
        text += ". No reassignment is needed";
    }
    text
}

/// A start that depends on the step before it.
pub(super) fn start_afterwards(brokers: &[NodeId], how: BrokerReturn) -> Fix {
    Fix::start(brokers.iter().copied(), format!("only then {}", describe_start(brokers, how)))
}

/// A start that depends on the answer of another audit.
pub(super) fn start_if_no_risk(brokers: &[NodeId], how: BrokerReturn) -> Fix {
    Fix::start(brokers.iter().copied(), describe_start(brokers, how)).when(Fix::IF_NO_RISK)
}

fn describe_start(brokers: &[NodeId], how: BrokerReturn) -> String {
    let names = join_all_with_noun("broker", brokers);
    let its = if brokers.len() == 1 { "its" } else { "their" };
    match how {
        BrokerReturn::WithExistingData | BrokerReturn::InsteadOfReassigning => {
            format!("start {names} with {its} existing data")
        }
        BrokerReturn::OnOriginalDisk => {
            format!("start {names} on {its} original disk, unless that disk is gone")
        }
        BrokerReturn::AfterFixingError => {
            format!("start {names} again, once you have fixed the error in the server log")
        }
        BrokerReturn::OnNewRelease => format!("start {names} on the new release"),
    }
}

/// The check before these brokers start. If there is nothing more to pass, it is only the backup.
pub(super) fn check(brokers: &[NodeId], check: &Check<'_>) -> Fix {
    let starting = join_all_with_noun("broker", brokers);
    let to_pass = Vec::from_iter(check.to_pass.iter().copied());
    let to_back_up = Vec::from_iter(check.to_back_up.iter().copied());
    let contents = name_backup_contents(&check.partitions);

    let mut holders = join_all_with_noun("broker", &to_back_up);
    if to_pass.is_empty() {
        let reason = format!(
            " before you start {starting}. These files do not rule out that a replica would be \
             truncated"
        );
        return backup_fix(&check.partitions, to_back_up, &reason);
    }

    let wanted = join_all_with_noun("broker", &to_pass);
    if to_back_up == to_pass {
        holders = if to_pass.len() == 1 { "that broker" } else { "those brokers" }.to_owned();
    }
    let text = format!(
        "before you start {starting}, run `kraftlens audit` again and pass the log directories or \
         bundles of {wanted} too, or else back up {contents} on {holders}"
    );
    Fix::precaution(Precaution::Check { to_pass, to_back_up }, text)
}

/// The wait for leaders that may have failed after the last record.
pub(super) fn wait_for_leaders(brokers: &[NodeId], leaders: &BTreeSet<NodeId>) -> Fix {
    let starting = join_all_with_noun("broker", brokers);
    let is = if leaders.len() == 1 { "is" } else { "are" };
    let names = join_all_with_noun("broker", &Vec::from_iter(leaders));

    let claim = format!(
        "{names} {is} still up, or {starting} could be elected without the latest messages"
    );
    let kind = Precaution::WaitForLeaders { brokers: brokers.to_vec() };
    let fix = Fix::precaution(kind, format!("confirm that {claim}"));
    if leaders.len() <= MAX_LISTED {
        return fix;
    }

    let its = if brokers.len() == 1 { "its" } else { "their" };
    let count = Thousands(leaders.len() as u64);
    let short = format!("the {count} leaders of {its} partitions are still up");
    fix.with_short_form(ShortForm::summary(claim, short))
}

/// The wait before the start of brokers whose replicas of these topics are behind.
pub(in crate::plan) fn wait_for_topics(brokers: &[NodeId], topics: &[&str]) -> Fix {
    let text = format!(
        "wait until the partitions of {} have leaders. Until then, an unclean election could \
         choose a replica that is behind",
        join_all_with_noun("topic", topics)
    );
    Fix::precaution(Precaution::WaitForLeaders { brokers: brokers.to_vec() }, text)
}

/// The same, if the files do not show whether the topics allow unclean elections. If they do not, a
/// partition may get no leader before these brokers are back. So the wait is for the `complete` ones.
pub(super) fn wait_for_complete(brokers: &[NodeId], complete: &BTreeSet<NodeId>) -> Fix {
    let reason = format!(
        "If unclean elections are enabled, {} could otherwise be elected without the latest \
         messages",
        join_all_with_noun("broker", brokers)
    );
    wait_until_up(complete, brokers.to_vec(), &reason)
}

/// The wait before the start of the `lacking` brokers. The `leaders` have all messages of the tails.
pub(super) fn wait_for_holders(
    lacking: &BTreeSet<NodeId>,
    leaders: &BTreeSet<NodeId>,
    tails: &[&ExposedTail],
) -> Fix {
    let brokers = Vec::from_iter(lacking.iter().copied());
    let partitions = ShortForm::of_names(&Vec::from_iter(tails.iter().map(|tail| tail.name())));
    let reason = format!(
        "Otherwise, {} could be elected without the last messages of {}",
        join_with_noun("broker", &brokers),
        partitions.full()
    );
    wait_until_up(leaders, brokers, &reason).with_short_form(partitions)
}

fn wait_until_up(awaited: &BTreeSet<NodeId>, brokers: Vec<NodeId>, reason: &str) -> Fix {
    let is = if awaited.len() == 1 { "is" } else { "are" };
    let ids = Vec::from_iter(awaited);
    let names = join_all_with_noun("broker", &ids);
    let text = format!("wait until {names} {is} up (unfenced). {reason}");
    let fix = Fix::precaution(Precaution::WaitForLeaders { brokers }, text);
    if ids.len() <= MAX_LISTED {
        return fix;
    }
    fix.with_short_form(ShortForm::of_ids("broker", &ids, &[]))
}

/// A precaution for brokers whose start does not follow it as a step.
pub(super) fn before_start_of(brokers: &[NodeId], mut precaution: Fix) -> Fix {
    if let FixAction::Precaution { instruction, .. } = &mut precaution.action {
        let names = join_all_with_noun("broker", brokers);
        *instruction = format!("before you start {names}, {instruction}");
    }
    precaution
}

/// Takes the place of a wait if no order keeps the tails.
pub(super) fn back_up_tails(tails: &[&ExposedTail]) -> Fix {
    let partitions = tails.iter().map(|tail| (&*tail.topic, tail.partition)).collect();
    let holders: BTreeSet<NodeId> = tails.iter().flat_map(|it| &it.holders).copied().collect();
    let count = tails.iter().map(|tail| tail.message_count).fold(0, u64::saturating_add);
    let reason = format!(
        ". The start could truncate {} that may have been acknowledged",
        counted(Thousands(count), "message", "messages")
    );
    backup_fix(&partitions, Vec::from_iter(holders), &reason)
}

pub(super) fn back_up_contested(partitions: &BTreeSet<(&str, i32)>, holders: Vec<NodeId>) -> Fix {
    let reason = ". If another controller takes over and allows unclean elections, it elects a \
        running replica that is behind. To rule that out, pass every controller's server.properties";
    backup_fix(partitions, holders, reason)
}

/// The backup before brokers start that may remove segments.
pub(super) fn back_up_removal(removal: &Removal) -> Fix {
    let partitions = removal.partitions.iter().map(|(topic, number)| (&**topic, *number)).collect();
    let reason = match &removal.cause {
        RemovalCause::Retention(setting) => format!(
            ", or correct server.properties and audit again. With {setting}, the start could \
             delete messages that Kafka was still keeping"
        ),
        RemovalCause::File(_) if removal.needs_newer_bundle => format!(
            ", or bundle {} again. An older bundle does not show whether the leftover files there \
             are harmless",
            join_all_with_noun("broker", &Vec::from_iter(&removal.brokers))
        ),
        RemovalCause::File(kind) => format!(". {}", explain_risky_file(*kind)),
    };
    backup_fix(&partitions, removal.holders.iter().copied().collect(), &reason)
}

fn explain_risky_file(kind: RiskyFile) -> &'static str {
    match kind {
        RiskyFile::Swap => {
            "The start replaces segments with any .swap files beside them, which is harmless only \
             if the log cleaner left those intact"
        }
        RiskyFile::FutureReplica => {
            "The start replaces a replica with its -future directory, which is harmless only if \
             that has caught up"
        }
        RiskyFile::LogStart => {
            "The start deletes the messages below the offset in log-start-offset-checkpoint. To \
             keep them, set that offset to 0 on each broker, and audit again"
        }
        RiskyFile::OffsetIndex => {
            "Kafka could take the newest segment for empty. To have its .index file rebuilt, move \
             that file elsewhere, and audit again with --deep"
        }
        RiskyFile::TimeIndex => {
            "The oldest segment has an empty time index, so retention goes by the time at which its \
             file was modified. That is harmless unless a copy has set it back"
        }
    }
}

/// Takes the place of the wait for the other brokers if no order works.
pub(super) fn check_controller_configs(cluster: &Cluster, behind: &[NodeId]) -> Fix {
    let nodes = cluster.voters_without_config();
    let mut wanted = "the controllers' server.properties, with the actual value of \
        unclean.leader.election.enable"
        .to_owned();
    if !nodes.is_empty() {
        wanted =
            format!("the server.properties of {} too", join_all_with_noun("controller", &nodes));
    }
    let text = format!(
        "run `kraftlens audit` again and pass {wanted}. If unclean elections are enabled there, {} \
         could be elected without the latest messages",
        join_all_with_noun("broker", behind)
    );
    Fix::precaution(Precaution::CheckConfigs { nodes }, text)
}

/// The check before nodes without records that could outvote the voters.
pub(super) fn check_possible_voters(nodes: &[NodeId]) -> Fix {
    let (they_are, they) = if nodes.len() == 1 {
        ("it is configured as a voter", "it")
    } else {
        ("they are configured as voters", "they")
    };
    let text = format!(
        "run `kraftlens audit` again and pass the server.properties of {} too. If {they_are}, \
         {they} could elect a leader without any metadata",
        join_all_with_noun("node", nodes)
    );
    Fix::precaution(Precaution::CheckConfigs { nodes: nodes.to_vec() }, text)
}

pub(super) fn disable_unclean_elections(topics: &[&str]) -> Fix {
    let text = format!(
        "set unclean.leader.election.enable=false for {}, or a replica that is behind could be \
         elected",
        join_all_with_noun("topic", topics)
    );
    Fix::precaution(Precaution::DisableUncleanElections, text)
}
