use crate::diagnosis::rules::framework::*;
use crate::diagnosis::voter_changes::{VoterChanges, have_overlapping_majorities};
use crate::predict::upgrade::VoterSource;
use std::path::Path;

pub(crate) const RULE: Rule = rule!("static-voters", Severity::Warning, Check::State(check), {
    title: "Static voters that do not match the quorum",
    summary: SummaryTemplate::WithCount(
        "{mismatch|mismatches} between controller.quorum.voters and the log",
    ),
    meaning:
        "With kraft.version 1, the voters are stored in the log and Raft ignores \
         controller.quorum.voters. However, the controller still requires a registration for every \
         ID in that list when it validates an upgrade, so a node that is gone blocks all upgrades. \
         In a static quorum, a broker cannot reach a leader that it does not list, and controllers \
         whose lists differ by more than one voter can elect two leaders. The list is taken from \
         --voters, server.properties or quorum-state.",
    advice:
        "In a dynamic quorum, replace controller.quorum.voters with \
         controller.quorum.bootstrap.servers. In a static quorum, give every node the same \
         controller.quorum.voters. Either way, restart each node whose file you change.",
    kafka_references: "QuorumFeatures, controller.quorum.voters, IgnoredStaticVoters",
    properties: [NeedsStaticConfigs],
});

/// The voters that one node lists.
struct VoterList {
    ids: BTreeSet<i32>,
    /// Whether the node was running with it. A file may have been edited for the next start.
    is_in_use: bool,
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // The rule runs again for each of the other files.
    context.open_files(NodeSet::Voters, violations);
    let quorum = context.image().quorum();
    let last_election = quorum.leader_history().last().map(|last| last.record);
    let Some(record) = quorum.voters().map(|set| set.record).or(last_election) else { return };
    let voters: BTreeSet<i32> = quorum.voter_ids().iter().map(|id| id.0).collect();
    let Some(list) = find_list(context, &voters) else { return };
    if is_of_removed_voter(context, &list.ids, &voters) {
        return;
    }

    let is_of_broker = is_only_broker(context, &list.ids);
    if let Some((1.., record)) = quorum.kraft_version() {
        let detail = "the quorum is dynamic, but controller.quorum.voters is still set";
        violations.add(Id::Feature(KRAFT_VERSION.into()), record, detail);
        violations.add_fix(Fix::restart(
            broker_and_voter_ids(context.image()),
            "remove controller.quorum.voters from server.properties, list all voters in \
             controller.quorum.bootstrap.servers on every node, and restart the nodes one at a \
             time, ending with the voters",
        ));
    }
    if quorum.voters().is_none() && list.ids != voters {
        violations.set_summary_template(SummaryTemplate::WithCount(
            "voter(s) {differs|differ} between controller.quorum.voters and the log",
        ));
        if let Some((id, path)) = find_foreign_voter(context, &list.ids) {
            report_foreign_voter(id, path, &voters, violations);
        } else if awaits_only_startup(context, &list.ids, &voters) {
            violations.identify_by((&list.ids, &voters, is_of_broker));
            report_complete_change(&voters, violations);
        } else if is_of_broker {
            report_list_of_broker(context, &list, &voters, violations);
        } else {
            report_list_of_controller(context, &list.ids, &voters, violations);
        }
    }

    let nodes = context.cluster_features();
    for id in list.ids.difference(&voters) {
        let is_joining =
            node_id(context) == Some(*id) && allows_rolling_change(context, &list.ids, &voters);
        let blocks_upgrades = !is_of_broker
            && !is_joining
            && nodes.checks_controller_ranges()
            && !nodes.controllers.contains_key(id);
        let detail = if blocks_upgrades {
            "listed, but neither a voter nor registered, so it blocks upgrades"
        } else {
            "listed, but not a voter"
        };
        violations.add(Id::Voter(*id), record, detail);
    }
    for id in voters.difference(&list.ids) {
        violations.add(Id::Voter(*id), record, "a voter, but not listed");
    }
}

/// Whether the quorum can change over to this list one node at a time.
fn allows_rolling_change(
    context: &Context<'_>,
    listed: &BTreeSet<i32>,
    voters: &BTreeSet<i32>,
) -> bool {
    let is_dynamic = context.image().quorum().voters().is_some();
    is_dynamic
        || (have_overlapping_majorities(listed, voters)
            && context.voter_changes().accepts_new_list())
}

/// The configured list or, if that is right or unknown, the one that the node runs with.
fn find_list(context: &Context<'_>, voters: &BTreeSet<i32>) -> Option<VoterList> {
    let configured = match &context.overrides.static_voters {
        Some((ids, _)) => ids.clone(),
        None => {
            context.server_properties.and_then(|it| it.static_voters().ok()).unwrap_or_default()
        }
    };
    let configured = BTreeSet::from_iter(configured);
    let in_use = find_list_in_use(context).filter(|ids| ids != voters);

    if let Some(ids) = in_use
        && (configured.is_empty() || configured == *voters || configured == ids)
    {
        return Some(VoterList { ids, is_in_use: true });
    }
    // Without a list the quorum is dynamic, or another rule reports it.
    if configured.is_empty() { None } else { Some(VoterList { ids: configured, is_in_use: false }) }
}

/// The voters in the node's quorum-state, if it was written under the last leader of a static
/// quorum.
fn find_list_in_use(context: &Context<'_>) -> Option<BTreeSet<i32>> {
    let quorum = context.image().quorum();
    if !context.has_log_of_node || quorum.voters().is_some() {
        return None;
    }

    let file = context.quorum_state()?;
    let ids = file.current_voters.as_ref().filter(|ids| !ids.is_empty())?;
    let is_current = quorum.leader_history().last()?.epoch == file.leader_epoch;
    is_current.then(|| ids.iter().map(|id| id.0).collect())
}

fn node_id(context: &Context<'_>) -> Option<i32> {
    let configured = context.server_properties.and_then(|file| file.node_id());
    if !context.has_log_of_node {
        return configured;
    }
    context.node_and_directory_id.map(|(id, _)| id.0).or(configured)
}

/// Whether the list differs only in the node itself, which has left a static quorum. The rule
/// `removed-controller` reports that.
fn is_of_removed_voter(
    context: &Context<'_>,
    listed: &BTreeSet<i32>,
    voters: &BTreeSet<i32>,
) -> bool {
    let Some(id) = node_id(context) else { return false };
    let quorum = context.image().quorum();
    quorum.voters().is_none()
        && !voters.contains(&id)
        && listed.symmetric_difference(voters).eq([&id])
        && quorum.leader_history().iter().any(|election| election.voters.contains(&NodeId(id)))
}

/// Whether the list is that of a node which never votes.
// Kafka: KafkaConfig.validateValues makes a controller list itself, and forbids that for a broker.
fn is_only_broker(context: &Context<'_>, listed: &BTreeSet<i32>) -> bool {
    if matches!(context.overrides.static_voters, Some((_, VoterSource::CommandLine))) {
        return false;
    }
    match context.server_properties.filter(|file| file.has_roles()) {
        Some(file) => file.is_only_broker(),
        None => node_id(context).is_some_and(|id| {
            !listed.contains(&id) && !context.image().quorum().voter_ids().contains(&NodeId(id))
        }),
    }
}

fn find_foreign_voter<'a>(
    context: &Context<'a>,
    listed: &BTreeSet<i32>,
) -> Option<(NodeId, &'a Path)> {
    let (id, path) = context.foreign_voters?.iter().find(|(id, _)| listed.contains(&id.0))?;
    Some((*id, path))
}

// Checked with Kafka 3.9.2: no broker served clients after any of four such joins. In two, a node
// took records of the other log, and then no longer started with its old list either.
fn report_foreign_voter(
    id: NodeId,
    path: &Path,
    voters: &BTreeSet<i32>,
    violations: &mut Violations<'_>,
) {
    violations.identify_by((id, voters));
    set_unsafe_to_start(violations);
    violations.set_summary(format!(
        "controller.quorum.voters lists node {id}, which has the log of another cluster"
    ));
    violations.set_kafka_behavior(
        "Kafka cannot merge two metadata logs. If their cluster IDs are equal, a node could take \
         records from the other log, and then fail to start at all.",
    );
    violations.add_note(format!("The log of node {id} is in {}.", path.display()));

    violations.add_fix(format!(
        "list only {} in controller.quorum.voters again, so that each cluster runs by itself",
        join_and(voters)
    ));
    violations.add_fix_when(
        "if you want one cluster",
        "keep one of them, and copy the other's messages into it with a client. Only then add the \
         other's nodes, each with an empty log directory",
    );
}

/// Whether every node has this list, and all steps of the change but the startup are done.
fn awaits_only_startup(
    context: &Context<'_>,
    listed: &BTreeSet<i32>,
    voters: &BTreeSet<i32>,
) -> bool {
    let complete = context.complete_voter_list.iter().map(|id| &id.0);
    complete.eq(listed) && !allows_rolling_change(context, listed, voters)
}

/// The startup is simulated with the new list, so any risk in it is a problem of its own.
fn report_complete_change(voters: &BTreeSet<i32>, violations: &mut Violations<'_>) {
    violations.set_severity(Severity::Info);
    violations.set_kafka_behavior("The new list takes effect when the controllers start.");
    violations.add_fix_when("if you want to undo the change", describe_undo(voters));
}

fn describe_undo(voters: &BTreeSet<i32>) -> String {
    format!("list only {} in controller.quorum.voters on every node", join_and(voters))
}

// Checked with Kafka 4.3.1: the broker follows the log, but is fenced once an unlisted voter leads.
fn report_list_of_broker(
    context: &Context<'_>,
    list: &VoterList,
    voters: &BTreeSet<i32>,
    violations: &mut Violations<'_>,
) {
    let lacks_leader = context.image().last_leader().is_some_and(|id| !list.ids.contains(&id.0));
    let broker = node_id(context).and_then(|id| context.image().cluster().brokers().get(&id));
    let is_cut_off = lacks_leader && broker.is_some_and(|broker| broker.fenced);
    violations.identify_by((&list.ids, voters, list.is_in_use, is_cut_off));

    if is_cut_off || list.ids.is_disjoint(voters) {
        set_unsafe_to_start(violations);
    } else if only_drops_retired_voter(context, &list.ids, voters) {
        violations.set_severity(Severity::Info);
    }
    if is_cut_off && let Some(broker) = broker {
        violations.set_faulty_nodes(&[broker.id]);
        violations.set_summary(
            "the broker is down (fenced) because its controller.quorum.voters lacks the leader"
                .to_owned(),
        );
    }
    if !voters.is_subset(&list.ids) {
        violations.set_kafka_behavior(
            "A broker cannot send heartbeats to a leader that it does not list, and is then \
             fenced.",
        );
    }

    let mut action = format!(
        "list only {} in the broker's controller.quorum.voters, and restart that broker. If \
         there are several, restart them one at a time",
        join_all_with_noun("controller", &Vec::from_iter(voters))
    );
    if !context.voter_changes().accepts_new_list() {
        action +=
            ". Before Kafka 3.9, it only starts if its quorum-state is absent or has that list";
    }
    let action = Fix::restart(node_id(context).map(NodeId), action);
    // While the voters are being changed, a working broker runs with a list that the log lacks.
    if list.is_in_use && is_cut_off {
        violations.add_fix(action);
    } else {
        violations.add_fix_when("unless you are in the middle of changing the voters", action);
    }
}

fn report_list_of_controller(
    context: &Context<'_>,
    listed: &BTreeSet<i32>,
    voters: &BTreeSet<i32>,
    violations: &mut Violations<'_>,
) {
    let changes = context.voter_changes();
    let is_rolling = allows_rolling_change(context, listed, voters);
    let added = listed.difference(voters).next();
    let only_adds_itself = is_rolling && added.is_some() && added.copied() == node_id(context);
    violations.identify_by((listed, voters, only_adds_itself));

    // Nothing shows where the new voters have run before, unless their directories were passed.
    let mut unseen = Vec::from_iter(listed.difference(voters).copied());
    unseen.retain(|id| !context.given_nodes.contains(&NodeId(*id)));
    let check_logs = VoterChanges::check_logs_of_new_voters(&unseen);

    let undo = describe_undo(voters);
    if !is_rolling {
        set_unsafe_to_start(violations);
        violations.set_kafka_behavior(if have_overlapping_majorities(listed, voters) {
            "Before 3.9, Kafka would refuse to start with a list that differs from quorum-state."
        } else {
            "Older releases would refuse to start, and newer ones could elect two leaders."
        });
        if added.is_some() {
            violations.add_note("A node that is only a broker need not be among the voters.");
        }
        violations.add_fix_when("if you want to undo the change", undo);
        for step in check_logs.into_iter().chain([VoterChanges::replace_list()]) {
            violations.add_fix_when("if you want to change the voters", step);
        }
        return;
    }

    // A voter that never registered may never have been installed.
    let controllers = &context.cluster_features().controllers;
    let registered = listed.iter().filter(|id| controllers.contains_key(id)).count();
    if added.is_none() && !controllers.is_empty() && registered * 2 <= listed.len() {
        set_unsafe_to_start(violations);
        violations.set_kafka_behavior("Too few of the listed voters are known to elect a leader.");
        return violations.add_fix(undo);
    }

    // A controller that has yet to join the quorum has to list itself.
    if only_adds_itself || only_drops_retired_voter(context, listed, voters) {
        violations.set_severity(Severity::Info);
    }
    if let Some(&id) = added {
        for step in check_logs.into_iter().chain(changes.add_static_voter(id)) {
            violations.add_fix_when("if you are adding that voter", step);
        }
    } else if let Some(&id) = voters.difference(listed).next() {
        for step in changes.remove_voter(id, false) {
            violations.add_fix_when("if you are removing that voter", step);
        }
    }
    if !only_adds_itself {
        let undo = format!("{undo}, and restart those that have run with another list");
        let undo = Fix::restart(node_id(context).map(NodeId), undo);
        violations.add_fix_when("if the voters are to stay as they are", undo);
    }
}

/// Whether the list lacks just one voter, which never registered or was decommissioned.
fn only_drops_retired_voter(
    context: &Context<'_>,
    listed: &BTreeSet<i32>,
    voters: &BTreeSet<i32>,
) -> bool {
    let Ok(dropped) = voters.difference(listed).exactly_one() else { return false };
    let controllers = &context.cluster_features().controllers;
    listed.is_subset(voters)
        && listed.iter().all(|id| controllers.contains_key(id))
        && controllers.get(dropped).is_none_or(|controller| controller.decommissioned)
}

/// A node that starts with such a list may be cut off, or split the quorum.
fn set_unsafe_to_start(violations: &mut Violations<'_>) {
    violations.set_severity(Severity::Error);
    violations.set_endangers_start();
}
