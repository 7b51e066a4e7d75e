//! Finds the nodes that reached the quorum in the first state and cannot in the second, and the
//! changes that are to blame.

use crate::base::text::join_with_noun;
use crate::diff::risk::config_view::ConfigView;
use crate::diff::risk::{Premise, RiskAssessor, RiskCode as R, RiskList};
use crate::kafka::configs::{BOOTSTRAP_SERVERS_KEY, CONTROLLER_NAMES_KEY, PROTOCOL_MAP_KEY};
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::model::effective_configs::Config;
use crate::model::effective_configs::keys::Key;
use crate::model::known::Known;
use crate::model::nodes::quorum_routes::{Loopback, Obstacle, ObstacleKind};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// The settings that say where a node looks for the controllers.
const ADDRESS_KEYS: [&str; 2] = [STATIC_VOTERS_KEY, BOOTSTRAP_SERVERS_KEY];
/// Those that say where a controller is found.
const ENDPOINT_KEYS: [&str; 4] =
    ["listeners", "advertised.listeners", "process.roles", STATIC_VOTERS_KEY];
/// Those on which both sides must agree.
const PROTOCOL_KEYS: [&str; 2] = [CONTROLLER_NAMES_KEY, PROTOCOL_MAP_KEY];

/// A node with an obstacle that it did not have before.
#[derive(Debug)]
pub(in crate::diff::risk) struct CutOffNode {
    id: i32,
    obstacle: Obstacle,
    /// Its own settings that have changed and have a part in this. If there are none, the cause
    /// lies with its peers.
    changed_keys: Vec<&'static str>,
}

impl CutOffNode {
    /// Whether a change to a node's setting, or with `None` to its place in the quorum, has a part.
    fn is_due_to(&self, node: i32, key: Option<&str>) -> bool {
        if !self.changed_keys.is_empty() {
            return node == self.id && key.is_some_and(|key| self.changed_keys.contains(&key));
        }
        let (_, keys_of_peers) = keys_for(self.obstacle.kind);
        self.obstacle.peers.contains(&node) && key.is_none_or(|key| keys_of_peers.contains(&key))
    }
}

/// The settings that can cause an obstacle: those of the node itself, and those of its peers.
fn keys_for(kind: ObstacleKind) -> (&'static [&'static str], &'static [&'static str]) {
    match kind {
        ObstacleKind::NoVoter | ObstacleKind::WrongAddress(_) => (&ADDRESS_KEYS, &ENDPOINT_KEYS),
        ObstacleKind::UnservedEndpoint => (&ENDPOINT_KEYS, &[]),
        ObstacleKind::Loopback(Loopback::Bootstrap(_)) => (&ADDRESS_KEYS, &[]),
        ObstacleKind::Loopback(Loopback::Bound | Loopback::InterBroker) => (&["listeners"], &[]),
        ObstacleKind::Loopback(Loopback::Advertised) => (&["advertised.listeners"], &[]),
        ObstacleKind::ListenerName(_) => (&[CONTROLLER_NAMES_KEY], &[CONTROLLER_NAMES_KEY]),
        ObstacleKind::Protocol(_) => (&PROTOCOL_KEYS, &PROTOCOL_KEYS),
    }
}

impl RiskAssessor<'_> {
    /// Reports the nodes that are cut off by a change to a node's setting `key`, or with `None` by
    /// a change to it as a voter or controller.
    pub(in crate::diff::risk) fn assess_cut_off_nodes(
        &self,
        node: i32,
        key: Option<&str>,
        found: &mut RiskList,
    ) -> Known<()> {
        let mut keys = ADDRESS_KEYS.iter().chain(&ENDPOINT_KEYS).chain(&PROTOCOL_KEYS);
        if key.is_some_and(|key| !keys.any(|it| *it == key)) {
            return Ok(());
        }

        let all = self.cut_off_nodes.get_or_init(|| self.find_cut_off_nodes());
        let all = all.as_ref().map_err(Clone::clone)?;
        let cut_off = Vec::from_iter(all.iter().filter(|it| it.is_due_to(node, key)));
        let Some(first) = cut_off.first() else { return Ok(()) };

        // The same edit on several nodes has the same reason, and is then one row.
        let mut reason = first.obstacle.reason.clone();
        if cut_off.iter().any(|it| it.id != node) {
            let ids = Vec::from_iter(BTreeSet::from_iter(cut_off.iter().map(|it| it.id)));
            let nodes = join_with_noun("node", &ids);
            reason = format!("{nodes} can no longer reach the quorum ({reason})");
        }
        found.add_with_reason(R::NodesCutOff, reason);
        Ok(())
    }

    /// For a voter that has left or moved. Only their configs show which voters the brokers know.
    pub(in crate::diff::risk) fn assess_unseen_quorum_addresses(&self, found: &mut RiskList) {
        if self.is_cross_cluster {
            return;
        }
        let brokers = self.after.possible_broker_ids().into_iter();
        let is_stranded =
            Config::any(brokers.map(|id| may_list_any_voter(&self.configs_after, id)));
        let premise = Premise::unlikely(is_stranded, "a broker knows no other way to the quorum");
        found.add_where(&premise, R::NodesCutOff);
    }

    fn find_cut_off_nodes(&self) -> Known<Vec<CutOffNode>> {
        let mut ids = BTreeSet::from_iter(self.after.possible_broker_ids());
        ids.extend(self.configs_after.files.iter().filter_map(ServerProperties::node_id));

        let mut cut_off = Vec::new();
        for id in ids {
            let former = self.former_node(id);
            let Some(old) = quorum_settings(&self.configs_before, former)? else { continue };
            let Some(new) = quorum_settings(&self.configs_after, id)? else { continue };
            // Only a broker or a voter is known to have reached the quorum, and still needs to.
            if !is_member(&self.configs_before, former)? || !is_member(&self.configs_after, id)? {
                continue;
            }

            let known = self.configs_before.quorum_routes()?.obstacles(&old);
            for obstacle in self.configs_after.quorum_routes()?.obstacles(&new) {
                if known.iter().any(|it| it.kind == obstacle.kind) {
                    continue;
                }
                let (own_keys, _) = keys_for(obstacle.kind);
                let mut changed_keys = own_keys.to_vec();
                changed_keys.retain(|key| old.get_list(key) != new.get_list(key));
                cut_off.push(CutOffNode { id, obstacle, changed_keys });
            }
        }
        Ok(cut_off)
    }
}

fn is_member(configs: &ConfigView<'_>, node: i32) -> Known<bool> {
    Ok(configs.image.has_broker(node)? || configs.quorum_routes()?.voters().contains(&node))
}

/// False if an input shows where a broker looks for the controllers.
fn may_list_any_voter(configs: &ConfigView<'_>, broker: i32) -> Config<bool> {
    // The change to an unknown registration is unrated by itself.
    if configs.image.reports_static_configs(broker) == Ok(true) {
        return false.into();
    }
    let effective = configs.effective();
    let [voters, servers] =
        ADDRESS_KEYS.map(|key| effective.get(Key::<Vec<String>>::of_node(key), broker));
    let is_set = |list: &Config<Vec<String>>| list.known().is_some_and(|it| !it.is_empty());
    if is_set(&voters) || is_set(&servers) {
        return false.into();
    }

    // The brokers of a static quorum list its voters.
    let mut lists = [servers, voters];
    if configs.image.voter_count() == Ok(0) {
        lists.reverse();
    }
    let unseen = lists.into_iter().find(Config::is_fillable);
    unseen.map_or_else(|| false.into(), |list| list.differs_from_likeliest())
}

/// A node's file, with the addresses that are known in another way. `None` if nothing is.
fn quorum_settings<'a>(
    configs: &ConfigView<'a>,
    node: i32,
) -> Known<Option<Cow<'a, ServerProperties>>> {
    let own_file = configs.file_of(node);
    let mut settings = own_file.map(Cow::Borrowed);
    if own_file.is_some_and(ServerProperties::is_complete) {
        return Ok(settings);
    }

    for key in ADDRESS_KEYS {
        if configs.effective().knows_static_config(node, key) {
            let value = configs.of_node(node, key)?;
            let file = settings.get_or_insert_with(|| Cow::Owned(ServerProperties::excerpt(node)));
            file.to_mut().edit(key, value.text());
        }
    }
    Ok(settings)
}
