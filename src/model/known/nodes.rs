//! What is known of brokers, controllers and voters.

use super::{Known, KnownImage, NotKnown};
use crate::base::ids::Uuid;
use crate::image::rewind::Key;
use crate::image::{Broker, FieldSet};
use crate::kafka::releases::ReleaseRange;
use crate::log::ServerProperties;
use crate::model::availability::describe_absence;
use crate::model::nodes::quorum_routes::QuorumRoutes;
use crate::model::nodes::{BrokerPhase, possible_releases};
use crate::model::{Id, Kind, Object, find_data_in_image};
use crate::record::Text;

impl<'a> KnownImage<'a> {
    /// A broker, for reading these fields. `None` if it is not registered.
    pub(super) fn broker(self, id: i32, fields: FieldSet) -> Known<Option<&'a Broker>> {
        self.require_object(|| Key::Broker(id))?;
        self.unknown_if(|unknowns| unknowns.of_broker(id).has_any(fields))?;
        Ok(self.image.cluster().brokers().get(&id).map(AsRef::as_ref))
    }

    pub(crate) fn has_broker(self, id: i32) -> Known<bool> {
        Ok(self.image.cluster().brokers().contains_key(&id)
            || self.exists_unseen(&Key::Broker(id))?)
    }

    /// The brokers that are or may be registered, in order.
    pub(crate) fn possible_broker_ids(self) -> Vec<i32> {
        let mut ids = Vec::from_iter(self.image.cluster().brokers().keys().copied());
        if let Some(unknowns) = self.image.unknowns() {
            for (key, _) in unknowns.objects().range(Key::Broker(i32::MIN)..) {
                let Key::Broker(id) = key else { break };
                ids.push(*id);
            }
            ids.sort_unstable();
        }
        ids
    }

    pub(crate) fn is_unfenced(self, broker: i32) -> Known<bool> {
        Ok(self.broker(broker, FieldSet::FENCED)?.is_some_and(|broker| !broker.fenced))
    }

    /// False if it is not registered.
    pub(crate) fn is_fenced(self, broker: i32) -> Known<bool> {
        Ok(self.broker(broker, FieldSet::FENCED)?.is_some_and(|broker| broker.fenced))
    }

    /// Whether a voter is down if the broker with its ID is fenced.
    ///
    /// A combined node is one process. But a quorum that has outlived most of its brokers shows
    /// that these nodes are only controllers now.
    pub(crate) fn are_voters_combined(self) -> Known<bool> {
        self.require_object(|| Key::Voters)?;
        let voters = self.image.quorum().voter_ids();
        let fenced = voters.iter().filter(|id| self.is_fenced(id.0) == Ok(true)).count();
        if fenced * 2 >= voters.len() {
            return Ok(false);
        }

        let unknown = voters.iter().filter(|id| self.is_fenced(id.0).is_err()).count();
        if (fenced + unknown) * 2 < voters.len() { Ok(true) } else { Err(NotKnown) }
    }

    /// `None` if it is not registered. A fenced broker is down, unless more is known.
    pub(crate) fn phase(self, broker: i32) -> Known<Option<BrokerPhase>> {
        let Some(broker) = self.broker(broker, FieldSet::NONE)? else { return Ok(None) };
        BrokerPhase::if_known(broker, self.image).map(Some).ok_or(NotKnown)
    }

    /// Why a broker cannot lead anything, as the rest of a sentence. `None` if it can.
    pub(crate) fn absence(self, broker: i32) -> Known<Option<&'static str>> {
        self.phase(broker)?;
        Ok(describe_absence(broker, self.image))
    }

    /// `None` if the broker is not registered.
    pub(crate) fn log_dirs(self, broker: i32) -> Known<Option<Vec<Uuid>>> {
        let broker = self.broker(broker, FieldSet::REGISTRATION | FieldSet::LOG_DIRS)?;
        let view = broker.and_then(|broker| self.image.broker_view(broker));
        Ok(view.map(|view| view.log_dirs.iter().collect()))
    }

    /// Whether a broker has a log directory that takes no new replicas (KIP-1066).
    pub(crate) fn has_cordoned_dirs(self, broker: i32) -> Known<bool> {
        let broker = self.broker(broker, FieldSet::REGISTRATION | FieldSet::CORDONED_DIRS)?;
        Ok(broker.is_some_and(|broker| self.image.has_cordoned_dirs(broker)))
    }

    /// Whether a broker's registration has its static configs (KIP-1326).
    pub(crate) fn reports_static_configs(self, broker: i32) -> Known<bool> {
        let broker = self.broker(broker, FieldSet::REGISTRATION)?;
        Ok(broker.is_some_and(|broker| self.image.records().static_configs(broker).is_some()))
    }

    /// The releases of Kafka that a node may run, going by its registration.
    pub(crate) fn releases(self, node: i32) -> Known<ReleaseRange> {
        if self.broker(node, FieldSet::REGISTRATION)?.is_none() {
            self.require_object(|| Key::Controller(node))?;
        }
        Ok(possible_releases(self.image, node))
    }

    /// The name, host, port and security protocol of each listener of a broker or controller.
    pub(crate) fn endpoints(self, node: &Id) -> Known<Vec<(Text<'a>, Text<'a>, u16, i16)>> {
        self.unknown_if(|unknowns| unknowns.object(node).is_some())?;
        if let Id::Broker(id) = node {
            self.broker(*id, FieldSet::REGISTRATION)?;
        }

        let Some(data) = find_data_in_image(self.image, node) else { return Ok(Vec::new()) };
        Ok(Object::new(self.image.log(), node.clone(), data).endpoints())
    }

    /// Fails unless a controller's registration and its place in the quorum are known.
    pub(crate) fn require_controller(self, id: i32) -> Known<()> {
        self.require_object(|| Key::Controller(id))?;
        self.require_object(|| Key::Voters)
    }

    /// The registered controllers, in order.
    pub(crate) fn controller_ids(self) -> Known<impl Iterator<Item = i32>> {
        self.require_all(Kind::Controller)?;
        Ok(self.image.cluster().controllers().keys().copied())
    }

    /// Which voters the nodes reach with these files.
    pub(crate) fn quorum_routes(self, files: &'a [ServerProperties]) -> Known<QuorumRoutes<'a>> {
        self.require_all(Kind::Controller)?;
        self.require_object(|| Key::Voters)?;
        Ok(QuorumRoutes::new(self.image, files))
    }

    /// 0 for a static quorum, which does not list its voters.
    pub(crate) fn voter_count(self) -> Known<usize> {
        self.require_object(|| Key::Voters)?;
        Ok(self.image.quorum().voters().map_or(0, |set| set.voters.len()))
    }

    /// Empty unless the voters are named.
    pub(crate) fn voter_ids(self) -> Vec<i32> {
        if self.voter_count().is_err() {
            return Vec::new();
        }
        self.image.quorum().voter_ids().iter().map(|id| id.0).collect()
    }

    /// Whether the voters are named, and this node is among them.
    pub(crate) fn is_voter(self, node: i32) -> Known<bool> {
        self.require_object(|| Key::Voters)?;
        Ok(self.image.quorum().voter_ids().iter().any(|id| id.0 == node))
    }

    /// False only if the voters are named, and this node is not among them.
    pub(crate) fn may_be_voter(self, node: i32) -> bool {
        let voters = self.image.quorum().voter_ids();
        self.voter_count().is_err() || voters.is_empty() || voters.iter().any(|id| id.0 == node)
    }
}
