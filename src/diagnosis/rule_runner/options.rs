//! What the rules are given besides the log.

use crate::base::ids::{Epoch, NodeId, Timestamp};
use crate::diagnosis::rule_runner::Baseline;
use crate::diagnosis::rule_runner::operations::Presence;
use crate::diagnosis::rules::framework::{Context, Rule, Violations};
use crate::evidence::ReplicaContents;
use crate::image::{Image, State, UnbrokenState};
use crate::log::{QuorumState, ServerProperties};
use crate::model::availability::ReplicaKey;
use crate::predict::upgrade::{ClusterOverrides, VoterSource};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

/// Audit options, and input that the log does not contain.
#[derive(Clone, Debug)]
pub struct AuditOptions {
    /// Release, static voters, and whether an earlier state was requested.
    pub overrides: ClusterOverrides,
    /// A node's configuration file, for brokers that do not report theirs.
    pub server_properties: Option<ServerProperties>,
    /// The configuration files of all nodes, for the rules that compare them.
    pub node_configs: Vec<ServerProperties>,
    /// The `quorum-state` with the highest epoch among all nodes.
    pub newest_quorum_state: Option<QuorumState>,
    /// The nodes whose `quorum-state` has no leader, each with its epoch.
    pub leaderless_nodes: Vec<(NodeId, Epoch)>,
    /// The other nodes whose own files show that they were shut down.
    pub stopped_nodes: Vec<NodeId>,
    /// The SCRAM credentials that the other nodes were formatted with: node, mechanism and user.
    pub formatted_credentials: Vec<(NodeId, i8, Arc<str>)>,
    /// What the files of each node that was passed show about its process.
    pub node_presence: BTreeMap<NodeId, Presence>,
    /// The state that each node would start with, and its ID. The audited state stands for its own
    /// node unless that is listed too.
    pub node_states: Vec<(Option<NodeId>, Arc<State>)>,
    /// The state at the end of the newest log, if the rules are given an earlier one.
    pub latest_state: Option<Arc<State>>,
    /// The nodes whose process has run on since their broker was shut down.
    pub nodes_without_broker: Vec<NodeId>,
    /// The nodes of this cluster whose own directories were passed.
    pub given_nodes: Vec<NodeId>,
    /// The nodes that are listed as voters and have the log of another cluster, each with its path.
    pub foreign_voters: BTreeMap<NodeId, PathBuf>,
    /// The new static voters, if all nodes list them and no `quorum-state` has the old ones.
    pub complete_voter_list: Vec<NodeId>,
    /// What the replicas have whose log directory was replaced, by topic ID, partition and broker.
    pub replica_contents: BTreeMap<ReplicaKey, ReplicaContents>,
    /// The replicas of stopped brokers that are known to have no messages that their leader lacks.
    pub nothing_to_truncate: BTreeSet<ReplicaKey>,
    /// The current time; `None` uses the time of the last record.
    pub now: Option<Timestamp>,
    /// Previously accepted problems.
    pub baseline: Baseline,
    /// The maximum number of objects listed per problem.
    pub max_listed_objects: usize,
    /// Whether to list the partitions of each consequence, at the cost of a pass for each.
    pub lists_counted_partitions: bool,
    /// Whether to leave out the pass over the partitions, so that the rules see none.
    pub skips_partitions: bool,
    /// Whether to leave out the notes that nothing else depends on.
    pub skips_isolated_notes: bool,
    /// Set if the rules also go by `--assume` and by the output of `kafka-configs.sh`, which prove
    /// no start. It has the static configs of all nodes, from any source.
    pub unproven_configs: Option<Vec<ServerProperties>>,
    /// Whether they then leave out `--assume`.
    pub ignores_assumptions: bool,
    /// The value that a config which was not seen is taken to have, in place of the likeliest.
    pub candidate: Option<Candidate>,
}

/// Another value that an unseen config could have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Candidate {
    /// The min.insync.replicas of each leader, as far as it fits the replicas of each partition.
    MinIsr(BTreeMap<i32, i32>),
    /// The controllers allow unclean elections.
    UncleanElections,
}

impl Default for AuditOptions {
    fn default() -> Self {
        Self {
            overrides: ClusterOverrides::default(),
            server_properties: None,
            node_configs: Vec::new(),
            newest_quorum_state: None,
            leaderless_nodes: Vec::new(),
            stopped_nodes: Vec::new(),
            formatted_credentials: Vec::new(),
            node_presence: BTreeMap::new(),
            node_states: Vec::new(),
            latest_state: None,
            nodes_without_broker: Vec::new(),
            given_nodes: Vec::new(),
            foreign_voters: BTreeMap::new(),
            complete_voter_list: Vec::new(),
            replica_contents: BTreeMap::new(),
            nothing_to_truncate: BTreeSet::new(),
            now: None,
            baseline: Baseline::default(),
            max_listed_objects: 100,
            lists_counted_partitions: false,
            skips_partitions: false,
            skips_isolated_notes: false,
            unproven_configs: None,
            ignores_assumptions: false,
            candidate: None,
        }
    }
}

impl AuditOptions {
    /// Takes all that shows the static configs of the nodes, and keeps the files apart.
    pub(crate) fn set_static_configs(&mut self, configs: Vec<ServerProperties>) {
        self.node_configs = ServerProperties::only_files(&configs);
        let has_section = configs.iter().any(|it| it.section().is_some());
        self.unproven_configs = has_section.then_some(configs);
    }

    /// Sets the node's own configuration, and takes the static voters from it unless they were
    /// given. A broker's list has no say in what the controllers do.
    pub(crate) fn set_server_properties(&mut self, config: Option<ServerProperties>) {
        if self.overrides.static_voters.is_none()
            && let Some(config) = &config
            && !config.is_only_broker()
        {
            self.overrides.static_voters = config
                .static_voters()
                .ok()
                .map(|ids| (ids, VoterSource::Config(Arc::clone(&config.path))));
        }
        self.server_properties = config;
    }

    /// The input of the rules.
    pub(super) fn new_context<'a>(&'a self, state: UnbrokenState<'a>) -> Context<'a> {
        self.new_context_for_node_rules(state.get())
    }

    /// The input of the rules about one node, which has to start on whatever records it has.
    pub(in crate::diagnosis) fn new_context_for_node_rules<'a>(
        &'a self,
        state: &'a State,
    ) -> Context<'a> {
        let mut context = Context::new(
            state,
            &self.overrides,
            self.server_properties.as_ref(),
            &self.node_configs,
            self.unproven_configs.as_deref(),
            self.unproven_configs.is_some() && !self.ignores_assumptions,
            self.now.unwrap_or(state.image().provenance().time),
        );
        context.newest_quorum_state = self.newest_quorum_state.as_ref();
        context.leaderless_nodes = &self.leaderless_nodes;
        context.stopped_nodes = &self.stopped_nodes;
        context.node_states = &self.node_states;
        context.nodes_without_broker = &self.nodes_without_broker;
        context.given_nodes = &self.given_nodes;
        context.foreign_voters = Some(&self.foreign_voters);
        context.complete_voter_list = &self.complete_voter_list;
        context.formatted_credentials = &self.formatted_credentials;
        context.lists_counted_partitions = self.lists_counted_partitions;
        match &self.candidate {
            Some(Candidate::MinIsr(by_leader)) => context.candidate_min_isrs = Some(by_leader),
            Some(Candidate::UncleanElections) => context.unclean_elections.settle_default(true),
            None => {}
        }
        context.node_presence = Some(&self.node_presence);
        if let Some(latest) = &self.latest_state {
            context.use_releases_of(latest.image());
        }
        context
    }

    pub(in crate::diagnosis) fn new_violations<'a>(
        &'a self,
        rule: &'static Rule,
        image: &'a Image,
    ) -> Violations<'a> {
        Violations::new(
            rule,
            image,
            self.max_listed_objects,
            self.baseline.accepted_for(rule.code()),
        )
    }
}
