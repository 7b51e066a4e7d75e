//! The steps that change the voters of a running quorum, and that retire a controller. `audit` and
//! `preflight` both take them from here, so that they have the same precautions and order.
//!
//! `tests/judges/live/retired_controller.py` carries them out with real Kafka.

use crate::base::ids::NodeId;
use crate::base::problem::{Downtime, Fix, FixAction};
use crate::base::text::join_all_with_noun;
use crate::image::{BrokerList, Image};
use crate::kafka::admin_commands::{AdminCommand, Endpoints};
use crate::kafka::configs::{AUTO_JOIN_KEY, BOOTSTRAP_SERVERS_KEY};
use crate::kafka::levels;
use crate::kafka::releases::Release;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::model::effective_configs::EffectiveConfigs;
use crate::model::effective_configs::keys::Key;
use crate::model::nodes::ids::{broker_and_voter_ids, to_node_ids};
use crate::model::nodes::quorum_routes::{Contact, QuorumRoutes};
use crate::model::nodes::{admin_endpoints, admin_endpoints_without};
use crate::predict::upgrade::{ClusterFeatures, ClusterOverrides, RegisteredNode, RetirementKind};
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// The first release that starts although `quorum-state` lists other voters than its configuration.
// Kafka: QuorumState.initialize.
const ACCEPTS_NEW_VOTERS_SINCE: Release = Release::new(3, 9);

/// Plans for the state in `cluster`, which earlier steps may have changed since `image`.
#[derive(Clone, Copy)]
pub(crate) struct VoterChanges<'a> {
    pub image: &'a Image,
    pub cluster: &'a ClusterFeatures,
    /// The `server.properties` of any nodes.
    pub files: &'a [ServerProperties],
}

/// Whether a running controller adds itself to the voters whenever it is not among them.
// Kafka: KafkaRaftClient.pollFollowerAsObserver, since 4.2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AutoJoin {
    Enabled,
    Disabled,
    Unknown,
}

/// Whether each majority of one list of voters shares a node with each majority of the other.
// Kafka: VoterSet.hasOverlappingMajority.
pub(crate) fn have_overlapping_majorities<T: Ord>(one: &BTreeSet<T>, other: &BTreeSet<T>) -> bool {
    one.symmetric_difference(other).count() <= 1
}

/// Whether [`have_overlapping_majorities`] holds for any two of these lists.
pub(crate) fn all_majorities_overlap(lists: &[&Vec<NodeId>]) -> bool {
    let mut pairs = lists.iter().map(|ids| BTreeSet::from_iter(*ids)).array_combinations();
    pairs.all(|[one, other]| have_overlapping_majorities(&one, &other))
}

/// Whether a static quorum can go from any of these lists to any other, one node at a time.
pub(crate) fn is_rolling_change(image: &Image, lists: &[&Vec<NodeId>]) -> bool {
    let features = ClusterFeatures::from_image(image, &ClusterOverrides::default());
    all_majorities_overlap(lists)
        && VoterChanges { image, cluster: &features, files: &[] }.accepts_new_list()
}

/// Names the voters that stay. There are none if an only voter leaves, until the steps have added
/// one whose ID is for the operator to choose.
fn name_remaining(noun: &str, voters: &[i32]) -> String {
    if voters.is_empty() { format!("the new {noun}") } else { join_all_with_noun(noun, voters) }
}

/// The steps that point the brokers at `voters` whose addresses would no longer lead to the leader.
// Checked with Kafka 4.4.0: a broker that lists only a removed voter keeps working at first, and is
// fenced when the next leader stops.
fn redirect_brokers(contacts: &[(i32, Contact)], voters: &[i32]) -> Vec<Fix> {
    let mut steps = Vec::new();
    for key in [BOOTSTRAP_SERVERS_KEY, STATIC_VOTERS_KEY] {
        let lost = contacts.iter().filter(|(_, contact)| *contact == Contact::Lost { key });
        let brokers = BTreeSet::from_iter(lost.map(|(broker, _)| broker));
        if brokers.is_empty() {
            continue;
        }

        let them = if brokers.len() == 1 { "it" } else { "them one at a time" };
        let redirect = format!(
            "make sure that {key} lists {} on {}, and restart {them}",
            name_remaining("voter", voters),
            join_all_with_noun("broker", &Vec::from_iter(&brokers))
        );
        steps.push(Fix::restart(to_node_ids(brokers), redirect));
    }
    steps
}

impl VoterChanges<'_> {
    pub(crate) fn auto_join(self, id: i32) -> AutoJoin {
        if self.cluster.live_voters.is_none() {
            return AutoJoin::Disabled;
        }

        let file = self.files.iter().find(|file| file.node_id() == Some(id));
        let chain = EffectiveConfigs::new(self.image, file).chain(id, AUTO_JOIN_KEY);
        // Without any link, its release does not have the key.
        let Some(link) = chain.winner() else { return AutoJoin::Disabled };
        let text = link.setting.value.as_deref();
        match text.and_then(|text| Key::<bool>::of_node(AUTO_JOIN_KEY).parse(text)) {
            _ if link.is_guessed() => AutoJoin::Unknown,
            Some(true) => AutoJoin::Enabled,
            Some(false) => AutoJoin::Disabled,
            None => AutoJoin::Unknown,
        }
    }

    /// Whether a voter is stopped before it is removed, so that it cannot join again. It still
    /// counts until then, so the others must be a majority without it. The first step of
    /// [`Self::remove_voter`] makes sure that they run.
    fn stops_before_removal(self, id: i32) -> bool {
        self.auto_join(id) != AutoJoin::Disabled && self.other_voters(id).len() >= self.majority()
    }

    fn majority(self) -> usize {
        self.voters().len() / 2 + 1
    }

    /// Whether all nodes would start with another list of static voters than they had before.
    pub(crate) fn accepts_new_list(self) -> bool {
        let level = self.cluster.metadata_version.unwrap_or(0);
        if levels::first_production_release(level) >= Some(ACCEPTS_NEW_VOTERS_SINCE) {
            return true;
        }

        let is_new = |node: &RegisteredNode| {
            node.inferred_release().is_some_and(|release| release >= ACCEPTS_NEW_VOTERS_SINCE)
        };
        let voters = self.voters();
        let mut controllers = voters.iter().filter_map(|id| self.cluster.controllers.get(id));
        !self.cluster.controllers.is_empty()
            && controllers.all(is_new)
            && self.cluster.brokers.values().all(is_new)
    }

    /// For a change to a static quorum that cannot be made one node at a time.
    pub(crate) fn replace_list() -> Fix {
        let change = format!(
            "stop all controllers, and set the same {STATIC_VOTERS_KEY} on every node. The cluster \
             has no quorum until they are back. Wherever quorum-state has a different list, \
             delete that file and nothing else. The brokers need a restart too. Before you start \
             any controller, run `kraftlens audit` on the log directories and server.properties of \
             all of them: in the wrong order, new voters can elect a leader without the metadata"
        );
        FixAction::ChangeStaticVoters(change).into()
    }

    /// What adding these controllers assumes, if their directories were not passed.
    pub(crate) fn check_logs_of_new_voters(ids: &[i32]) -> Option<Fix> {
        if ids.is_empty() {
            return None;
        }
        let (have, their) = if ids.len() == 1 { ("has", "its") } else { ("have", "their") };
        Some(Fix::new(format!(
            "make sure that {} {have} never run in another quorum, or pass {their} directories too. \
             A metadata log from elsewhere could corrupt this one",
            join_all_with_noun("controller", ids)
        )))
    }

    /// Adds a controller to a static quorum. Its log must be empty, or a copy of this quorum's.
    pub(crate) fn add_static_voter(self, id: i32) -> Vec<Fix> {
        if !self.accepts_new_list() {
            return vec![Self::replace_list()];
        }

        // A broker cannot reach a leader that it does not list, so the brokers go first.
        let mut steps = self.prepare_restarts();
        steps.push(Fix::new(format!("add controller {id} to {STATIC_VOTERS_KEY} on every node")));
        steps.extend(self.restart_brokers(id));
        steps.push(Fix::start([NodeId(id)], format!("start controller {id}")));
        steps.push(self.restart_others(id, ""));
        steps
    }

    /// Takes a voter out of the quorum and stops it. A combined node also leaves as a broker.
    /// `may_be_listed` says whether a dynamic quorum may still have it among its static voters.
    pub(crate) fn remove_voter(self, id: i32, may_be_listed: bool) -> Vec<Fix> {
        let others = self.other_voters(id);
        let is_broker = self.cluster.brokers.contains_key(&id);
        let mut steps = Vec::new();
        if others.is_empty() {
            steps = self.add_successor(id);
        }
        steps.push(self.check_other_voters(id, &others));
        if self.cluster.live_voters.is_some() {
            steps.extend(self.prepare_stop(&[id]));
        } else {
            steps.extend(self.prepare_restarts_without(&[id]));
        }
        if is_broker && self.has_replicas(id) {
            steps.push(Fix::new(format!(
                "move all replicas away from node {id} with kafka-reassign-partitions.sh, because \
                 it is also a broker"
            )));
        }

        if self.cluster.live_voters.is_some() {
            if may_be_listed {
                steps.push(self.remove_from_unused_list(id));
            }
            steps.extend(self.remove_dynamic_voter(id));
        } else {
            steps.extend(self.remove_static_voter(id));
        }

        if is_broker {
            let unregister = AdminCommand::UnregisterBroker(NodeId(id));
            let command = unregister.command(&self.endpoints_without(id));
            steps.push(Fix::new(format!("unregister broker {id}")).command(command));
        }
        steps
    }

    /// Adds the voter that takes over from the only one.
    fn add_successor(self, id: i32) -> Vec<Fix> {
        let format = format!(
            "controller {id} is the only voter, so add another first. Format an empty directory for \
             it with this cluster's ID"
        );
        if self.cluster.live_voters.is_some() {
            let add = "once it has caught up, add it to the voters by running this command on it";
            return vec![
                Fix::new(format!("{format} and --no-initial-controllers")),
                Fix::start([], "start the new controller"),
                self.with_command(add.to_owned(), &AdminCommand::AddController),
            ];
        }

        let mut steps = vec![Fix::new(format)];
        if !self.accepts_new_list() {
            steps.push(Self::replace_list());
            return steps;
        }
        steps
            .push(Fix::new(format!("add the new controller to {STATIC_VOTERS_KEY} on every node")));
        steps.extend(self.restart_brokers(id));
        steps.push(Fix::start([], "start the new controller"));
        steps.push(Fix::restart([NodeId(id)], format!("restart controller {id}")));
        steps
    }

    /// A dynamic quorum does not vote by this list, but the active controller checks it before an
    /// upgrade.
    pub(crate) fn remove_from_unused_list(self, id: i32) -> Fix {
        let mut others = broker_and_voter_ids(self.image);
        others.retain(|other| other.0 != id);
        let remove = format!(
            "remove controller {id} from {STATIC_VOTERS_KEY} on every other node that still sets \
             it, and restart those nodes one at a time"
        );
        Fix::restart(others, remove)
    }

    /// Decommissions or unregisters a controller that has left the quorum.
    // Checked with Kafka 4.4.0: one that still runs registers again within a second.
    pub(crate) fn retire(self, kind: RetirementKind, id: i32, is_stopped: bool) -> Fix {
        let (verb, command) = match kind {
            RetirementKind::Decommission => {
                ("decommission", AdminCommand::DecommissionController(NodeId(id)))
            }
            RetirementKind::Unregister => {
                ("unregister", AdminCommand::UnregisterController(NodeId(id)))
            }
        };

        // It had to be stopped before it was decommissioned, and a start would have undone that.
        let is_marked = self.is_decommissioned(id);
        let stop_first =
            if is_stopped || is_marked { None } else { Some((NodeId(id), self.describe_stop(id))) };
        let command = command.command(&self.endpoints_without(id));
        FixAction::Retire { verb, node: format!("controller {id}"), stop_first, command }.into()
    }

    /// Ends a controller that is no voter. Its node may go on as a broker. It needs
    /// [`Self::prepare_stop`] first.
    pub(crate) fn stop_former_voter(self, id: i32) -> Fix {
        Fix::stop(Downtime::OutOfService, [NodeId(id)], self.describe_stop(id))
    }

    fn describe_stop(self, id: i32) -> String {
        let mut text = if self.cluster.brokers.contains_key(&id) {
            format!("make sure that node {id} no longer runs as a controller")
        } else {
            format!("stop controller {id} if it is still running")
        };
        if self.auto_join(id) == AutoJoin::Enabled {
            text += ", check that auto-join has not made it a voter again";
        }
        text
    }

    /// The steps that come before these controllers are stopped for good, so that no broker depends
    /// on them. A decommissioned one has been stopped already.
    pub(crate) fn prepare_stop(self, ids: &[i32]) -> Vec<Fix> {
        if ids.is_empty() {
            return Vec::new();
        }
        let mut voters = self.voters();
        let is_voter_leaving = voters.iter().any(|id| ids.contains(id));
        voters.retain(|id| !ids.contains(id));

        let mut contacts = self.broker_contacts(&QuorumRoutes::new(self.image, self.files), ids);
        if is_voter_leaving && voters.is_empty() {
            // No broker has been told of a voter that is yet to be added.
            for (_, contact) in &mut contacts {
                *contact = Contact::Lost { key: BOOTSTRAP_SERVERS_KEY };
            }
        }
        let mut steps = redirect_brokers(&contacts, &voters);

        // A broker's file may have been edited without a restart. That shows only at the first
        // election after the controller has stopped.
        let is_unconfirmed =
            contacts.iter().any(|(_, contact)| !matches!(contact, Contact::Lost { .. }));
        let may_run = is_voter_leaving || !ids.iter().all(|id| self.is_decommissioned(*id));
        if self.cluster.live_voters.is_some() && is_unconfirmed && may_run {
            steps.push(Fix::new(format!(
                "make sure that each broker was started with {} in {BOOTSTRAP_SERVERS_KEY}",
                join_all_with_noun("voter", &voters)
            )));
        }
        steps
    }

    /// The steps that come before the voters are restarted one at a time.
    pub(crate) fn prepare_restarts(self) -> Vec<Fix> {
        self.prepare_restarts_without(&[])
    }

    /// Like [`Self::prepare_restarts`], if the `leaving` voters are also stopped for good.
    pub(crate) fn prepare_restarts_without(self, leaving: &[i32]) -> Vec<Fix> {
        let routes = QuorumRoutes::new(self.image, self.files);
        let mut voters = self.voters();
        voters.retain(|id| !leaving.contains(id));

        let mut contacts = self.broker_contacts(&routes, leaving);
        for voter in voters.iter().filter(|id| self.cluster.controllers.contains_key(id)) {
            let mut stopped = leaving.to_vec();
            stopped.push(*voter);
            contacts.extend(self.broker_contacts(&routes, &stopped));
        }
        redirect_brokers(&contacts, &voters)
    }

    /// For each broker outside the quorum, once `ids` and the voters that left earlier are gone.
    fn broker_contacts(self, routes: &QuorumRoutes<'_>, ids: &[i32]) -> Vec<(i32, Contact)> {
        let voters = BTreeSet::from_iter(self.voters());
        let mut stopped = routes.voters() - &voters;
        stopped.extend(ids);

        let brokers = self.cluster.brokers.keys().filter(|id| !voters.contains(id));
        brokers.map(|&id| (id, routes.contact_without(id, &stopped))).collect()
    }

    fn is_decommissioned(self, id: i32) -> bool {
        self.cluster.controllers.get(&id).is_some_and(|it| it.decommissioned)
    }

    fn check_other_voters(self, id: i32, others: &[i32]) -> Fix {
        let names = name_remaining("controller", others);
        let are = if others.len() < 2 { "is running and has" } else { "are running and have" };
        let mut text = format!("make sure that {names} {are} caught up");

        let mut down = others.to_vec();
        down.retain(|voter| self.cluster.brokers.get(voter).is_some_and(|broker| broker.fenced));
        if !down.is_empty() {
            let nodes = join_all_with_noun("node", &down);
            text += &format!(". Do not go on while {nodes} may be down");
        }
        if matches!(others.len(), 1 | 2) {
            text += &format!(
                ". Without controller {id}, the quorum could not survive a failure or a restart, \
                 so add a replacement first if you can"
            );
        }
        self.with_command(text, &AdminCommand::DescribeQuorum)
    }

    fn remove_dynamic_voter(self, id: i32) -> Vec<Fix> {
        let mut steps = Vec::new();
        let auto_join = self.auto_join(id);
        let stops_first = self.stops_before_removal(id);
        if stops_first {
            let reason = if auto_join == AutoJoin::Enabled { "Because" } else { "If" };
            let stop = format!(
                "{}, but only while at least {} other voters are running. {reason} it has \
                 {AUTO_JOIN_KEY}=true, it would rejoin if it were removed first",
                self.describe_stop_for_good(id),
                self.majority()
            );
            // An earlier step has moved its replicas away.
            let downtime =
                if self.has_replicas(id) { Downtime::AfterReassignment } else { Downtime::ForGood };
            steps.push(Fix::stop(downtime, [NodeId(id)], stop));
        } else if auto_join != AutoJoin::Disabled {
            steps.push(Self::restart_without_auto_join(id, auto_join));
        }

        let voters = self.image.quorum().voters().into_iter().flat_map(|set| &set.voters);
        for voter in voters.filter(|voter| voter.id == NodeId(id)) {
            let remove =
                AdminCommand::RemoveController { id: voter.id, directory_id: voter.directory_id };
            steps.push(self.with_command(format!("remove voter {id}"), &remove));
        }
        if auto_join != AutoJoin::Disabled {
            let check = format!("check that controller {id} is no longer a voter");
            steps.push(self.with_command(check, &AdminCommand::DescribeQuorum));
        }
        if !stops_first {
            steps.push(self.stop_removed_voter(id));
        }
        steps
    }

    /// For a voter without which the others are no majority.
    fn restart_without_auto_join(id: i32, auto_join: AutoJoin) -> Fix {
        let unless = if auto_join == AutoJoin::Unknown {
            ", unless it already runs without auto-join"
        } else {
            ""
        };
        let restart = format!(
            "restart controller {id} with {AUTO_JOIN_KEY}=false{unless}. The quorum pauses until \
             it is back; to avoid that, add another voter first"
        );
        Fix::restart([NodeId(id)], restart)
    }

    fn remove_static_voter(self, id: i32) -> Vec<Fix> {
        if !self.accepts_new_list() {
            return vec![Self::replace_list()];
        }

        // A node that no longer lists the leader cannot send it heartbeats.
        let mut steps = Vec::new();
        if self.cluster.active_controller.id() == Some(id) {
            let restart =
                format!("restart controller {id}, so that another voter becomes the leader");
            steps.push(Fix::restart([NodeId(id)], restart));
        }
        steps.push(Fix::new(format!(
            "remove controller {id} from {STATIC_VOTERS_KEY} on every other node"
        )));

        // Until the leader has the new list, the majority includes the voter that is leaving.
        let mut ending = String::new();
        if self.cluster.controllers.contains_key(&id) {
            ending = format!(". Keep controller {id} running until then");
        }
        steps.push(self.restart_others(id, &ending));
        steps.push(self.stop_removed_voter(id));
        steps.extend(self.restart_brokers(id));
        steps
    }

    fn describe_stop_for_good(self, id: i32) -> String {
        let noun = if self.cluster.brokers.contains_key(&id) { "node" } else { "controller" };
        format!("stop {noun} {id} and disable automatic restarts")
    }

    fn stop_removed_voter(self, id: i32) -> Fix {
        Fix::stop(Downtime::OutOfService, [NodeId(id)], self.describe_stop_for_good(id))
    }

    /// The restart of all voters but `id`. `ending` continues its text.
    fn restart_others(self, id: i32, ending: &str) -> Fix {
        let others = self.other_voters(id);
        let names = name_remaining("controller", &others);
        let pace = if others.len() < 2 { "" } else { " one at a time, ending with the leader" };
        Fix::restart(to_node_ids(&others), format!("restart {names}{pace}{ending}"))
    }

    /// The brokers that are neither voters nor node `id`.
    fn brokers_outside_quorum(self, id: i32) -> Vec<i32> {
        let voters = self.voters();
        let mut brokers: Vec<i32> = self.cluster.brokers.keys().copied().collect();
        brokers.retain(|broker| *broker != id && !voters.contains(broker));
        brokers
    }

    /// The restart of the brokers outside the quorum, if there are any.
    fn restart_brokers(self, id: i32) -> Option<Fix> {
        let brokers = self.brokers_outside_quorum(id);
        let names = join_all_with_noun("broker", &brokers);
        let restart = match brokers.len() {
            0 => return None,
            1 => format!("restart {names}, so that it uses the new list"),
            _ => format!("restart {names} one at a time, so that they use the new list"),
        };
        Some(Fix::restart(to_node_ids(&brokers), restart))
    }

    /// The controllers that vote, sorted. A list from a file may be ahead of the quorum.
    fn voters(self) -> Vec<i32> {
        let mut ids: Vec<i32> = self.image.quorum().voter_ids().iter().map(|id| id.0).collect();
        if ids.is_empty() {
            ids.clone_from(&self.cluster.static_voters.ids);
        }
        ids.retain(|id| self.cluster.is_live_voter(*id));
        ids.sort_unstable();
        ids
    }

    fn other_voters(self, id: i32) -> Vec<i32> {
        let mut others = self.voters();
        others.retain(|voter| *voter != id);
        others
    }

    fn has_replicas(self, broker: i32) -> bool {
        let records = self.image.records();
        let mut partitions = self.image.topics().iter().flat_map(|topic| topic.partitions());
        partitions.any(|it| records.is_broker_in_list(it, BrokerList::Replicas, broker))
    }

    /// For a command that is run after node `id`, and any voter that left before it, has stopped.
    fn endpoints_without(self, id: i32) -> Endpoints {
        let mut stopped: Vec<i32> = self.image.quorum().voter_ids().iter().map(|it| it.0).collect();
        stopped.retain(|voter| self.cluster.is_former_voter(*voter));
        stopped.push(id);
        admin_endpoints_without(self.image, &stopped)
    }

    fn with_command(self, action: String, command: &AdminCommand) -> Fix {
        Fix::new(action).command(command.command(&admin_endpoints(self.image)))
    }
}
