//! The problems that rules find: in the state of the copy to keep, and in what only the other nodes
//! have, such as their `server.properties` and `quorum-state`.

use super::config_files::{check_files_without_nodes, check_voters_without_nodes};
use super::mistyped_log_dirs::check_log_dirs_exist;
use super::undeleted_topic::explain_failed_starts;
use super::unmatched_config::check_unmatched_configs;
use super::voter_addresses::check_voter_addresses;
use crate::base::problem::{Code, Problem, Severity};
use crate::diagnosis::node_files::liveness::find_leaderless_nodes;
use crate::diagnosis::rule_runner::operations::Presence;
use crate::diagnosis::rule_runner::{self, Audit, AuditOptions};
use crate::diagnosis::rules::Property;
use crate::diagnosis::rules::quorum::failed_starts;
use crate::diagnosis::rules::security::credentials::missing_bootstrap_user::formatted_credentials;
use crate::diagnosis::{Cause, DiagnoseOptions, Scope};
use crate::evidence::{Cluster, Node, RunState};
use crate::history::shutdown::has_outlived_its_broker;
use crate::log::ServerProperties;
use std::sync::Arc;

/// `audit` is that of the copy to keep.
pub(in crate::diagnosis) fn check_rules(
    cluster: &Cluster,
    audit: &Audit,
    options: &DiagnoseOptions,
) -> Vec<Cause> {
    let mut causes = check_other_configs(cluster, options);
    causes.extend(check_configs_of_absent_nodes(cluster, options));
    for problem in &audit.rule_problems {
        let problem = in_view_of_disks(problem.clone(), cluster);
        if rule_runner::is_node_rule(problem.code)
            || is_wrong_voter_list(&problem, cluster, options)
        {
            causes.push(Cause::new(problem, Scope::Node, [cluster.best_node_index]));
        } else {
            causes.push(Cause::new(problem, Scope::State, []));
        }
    }

    if !causes.iter().any(|cause| cause.problem.code.has(Property::MeansNoLeader)) {
        causes.extend(find_isolated_voter(cluster, options));
    }
    add_problems_of_other_copies(cluster, options, &mut causes);
    let misaddressed = check_voter_addresses(cluster, &causes);
    causes.extend(misaddressed);
    causes.extend(check_log_dirs_exist(cluster));
    causes.extend(check_unmatched_configs(cluster));
    merge_ignored_voter_lists(cluster, &mut causes);
    causes
}

/// A dynamic quorum ignores every list of static voters, so all have the same remedy.
fn merge_ignored_voter_lists(cluster: &Cluster, causes: &mut Vec<Cause>) {
    if cluster.best_node().state().image().quorum().voters().is_none() {
        return;
    }

    // The last one is about a node that was passed, if any is.
    let is_list = |cause: &Cause| cause.problem.code == Code::STATIC_VOTERS;
    let Some(last) = causes.iter().rposition(is_list) else { return };
    let others: Vec<Cause> = causes.extract_if(..last, |cause| is_list(cause)).collect();
    if others.is_empty() {
        return;
    }
    let merged = &mut causes[last - others.len()];
    for other in others {
        merged.add_as_symptom(other);
    }

    let mut files = cluster.server_properties(&[]);
    files.retain(|file| file.static_voters().is_ok_and(|voters| !voters.is_empty()));
    let paths = Vec::from_iter(files.iter().map(|file| file.path.display()));
    merged.problem.add_listing("it is set in ", &paths, "");
}

/// Completes a problem with what a rule cannot see in the metadata.
fn in_view_of_disks(problem: Problem, cluster: &Cluster) -> Problem {
    match problem.code {
        // A removed controller that is not started harms no other node.
        Code::REMOVED_CONTROLLER if cluster.nodes.len() > 1 => problem.severity(Severity::Info),
        // A repair leaves only the most complete replicas in the ISR. The others catch up at the
        // start.
        Code::UNDER_REPLICATED_PARTITION | Code::UNDER_MIN_ISR | Code::AT_MIN_ISR
            if cluster.best_node().awaits_start_after_repair() =>
        {
            problem.severity(Severity::Info)
        }
        code if code == failed_starts::RULE.code() => explain_failed_starts(problem, cluster),
        _ => problem,
    }
}

/// The options for the copy to keep, with what the other nodes add.
pub(in crate::diagnosis) fn options_for_cluster(
    cluster: &Cluster,
    options: &DiagnoseOptions,
) -> AuditOptions {
    let mut audit_options = options_for_node(cluster, cluster.best_node(), options);
    audit_options.node_configs = cluster.server_properties(&[]);
    if audit_options.overrides.is_past_state {
        return audit_options;
    }

    let files = cluster.nodes.iter().flat_map(|node| &node.log.side_files().quorum_state);
    let newest = files.max_by_key(|file| (file.leader_epoch, file.leader_id));
    audit_options.newest_quorum_state = newest.cloned();
    audit_options.leaderless_nodes = find_leaderless_nodes(cluster);
    audit_options.node_presence = Presence::of_nodes(cluster);

    for index in cluster.one_copy_per_node() {
        let node = &cluster.nodes[index];
        let Some(id) = node.id() else { continue };
        if has_outlived_its_broker(&node.log) {
            audit_options.nodes_without_broker.push(id);
        }
        if index == cluster.best_node_index {
            continue;
        }

        if cluster.agrees_with_best(index) {
            audit_options.node_states.push((Some(id), Arc::clone(node.shared_state())));
        }
        if node.run_state() == RunState::Stopped {
            audit_options.stopped_nodes.push(id);
        }
        for (mechanism, user) in formatted_credentials(&node.log) {
            audit_options.formatted_credentials.push((id, mechanism, user));
        }
    }
    audit_options
}

fn options_for_node(cluster: &Cluster, node: &Node, options: &DiagnoseOptions) -> AuditOptions {
    let mut audit_options = options.audit_options.clone();
    audit_options.overrides.is_past_state |= node.log.cutoff_offset().is_some();
    audit_options.set_server_properties(node.config.clone());
    audit_options.given_nodes = cluster.node_ids(&cluster.one_copy_per_node());
    audit_options.foreign_voters.clone_from(&cluster.foreign_voters);
    if let Some(list) = cluster.new_voter_list()
        && list.is_complete()
    {
        audit_options.complete_voter_list = list.voters.ids;
    }
    audit_options
}

/// Checks the `server.properties` of each node but the one with the copy to keep.
fn check_other_configs(cluster: &Cluster, options: &DiagnoseOptions) -> Vec<Cause> {
    let current = cluster.one_copy_per_node();
    let mut controller_configs = cluster.server_properties(&[]);
    controller_configs.retain(|file| file.is_controller());

    let mut causes = Vec::new();
    for (index, node) in cluster.nodes.iter().enumerate() {
        let would_start = current.contains(&index) || node.has_foreign_config();
        if index == cluster.best_node_index || node.config.is_none() || !would_start {
            continue;
        }

        let mut audit_options = options_for_node(cluster, node, options);
        audit_options.node_configs.clone_from(&controller_configs);
        // A node that fails on startup may not have fetched its own registration.
        if cluster.agrees_with_best(index) {
            audit_options.latest_state = Some(Arc::clone(cluster.best_node().shared_state()));
        }
        if let Some(problem) = rule_runner::check_server_properties(node.state(), &audit_options) {
            causes.push(Cause::new(problem, Scope::Node, [index]));
        }
    }
    causes
}

/// Whether the checks find less in the `masked` form of a node's file than in the original.
pub(crate) fn does_mask_hide_mistake(node: &Node, masked: ServerProperties) -> bool {
    let rate = |file: Option<ServerProperties>| {
        let mut options = AuditOptions::default();
        options.set_server_properties(file);
        let problem = rule_runner::check_server_properties(node.state(), &options);
        problem.map(|it| (it.severity, it.subjects.count))
    };
    rate(Some(masked)) < rate(node.config.clone())
}

/// These problems keep none of the nodes that were passed from starting.
fn check_configs_of_absent_nodes(cluster: &Cluster, options: &DiagnoseOptions) -> Vec<Cause> {
    if cluster.other_configs.is_empty() {
        return Vec::new();
    }

    let audit_options = options_for_cluster(cluster, options);
    let state = cluster.best_node().state();
    let mut problems = check_files_without_nodes(&cluster.other_configs, state, &audit_options);
    problems.extend(check_voters_without_nodes(&cluster.other_configs, state, &audit_options));
    problems.into_iter().map(|problem| Cause::new(problem, Scope::State, [])).collect()
}

/// The failed elections of a node other than the best. Only records of those epochs clear them.
fn find_isolated_voter(cluster: &Cluster, options: &DiagnoseOptions) -> Option<Cause> {
    let (last_epoch, _) = cluster.best_node().log_end();
    cluster.one_copy_per_node().into_iter().find_map(|index| {
        let node = &cluster.nodes[index];
        let epoch = node.log.side_files().quorum_state.as_ref()?.leader_epoch;
        if index == cluster.best_node_index || epoch <= last_epoch {
            return None;
        }
        let problem = rule_runner::check_failed_elections(
            node.state(),
            &options_for_node(cluster, node, options),
        )?;
        Some(Cause::new(problem, Scope::State, []))
    })
}

/// Some rules about the state also read a node's own files, of which the copy to keep knows
/// nothing.
fn add_problems_of_other_copies(
    cluster: &Cluster,
    options: &DiagnoseOptions,
    causes: &mut Vec<Cause>,
) {
    for index in cluster.one_copy_per_node() {
        let node = &cluster.nodes[index];
        if index == cluster.best_node_index || !cluster.agrees_with_best(index) {
            continue;
        }

        let current = cluster.best_node().state();
        let audit_options = options_for_node(cluster, node, options);
        for mut problem in rule_runner::check_other_copy(node.state(), current, &audit_options) {
            let mut known = causes.iter().map(|cause| &cause.problem);
            if is_wrong_voter_list(&problem, cluster, options) {
                causes.push(Cause::new(problem, Scope::Node, [index]));
            } else if known.all(|it| it.code != problem.code || it.severity < problem.severity) {
                problem.summary = format!("on {}, {}", cluster.node_name(index), problem.summary);
                problem.add_identifying_facts(index);
                causes.push(Cause::new(problem, Scope::State, []));
            }
        }
    }
}

/// In a static quorum, such a list is a fault of its node, and fails `verify`.
fn is_wrong_voter_list(problem: &Problem, cluster: &Cluster, options: &DiagnoseOptions) -> bool {
    let is_from_file = options.audit_options.overrides.static_voters.is_none();
    let is_static = || cluster.best_node().state().image().quorum().voters().is_none();
    is_from_file && problem.code == Code::STATIC_VOTERS && is_static()
}
