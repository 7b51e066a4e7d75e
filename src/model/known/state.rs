//! The answers that are derived from a whole state, and are computed only once.

use super::{Known, KnownImage, KnownPartition, NotKnown};
use crate::image::rewind::Key;
use crate::image::{BrokerList, FieldSet, METADATA_VERSION, State};
use crate::log::ServerProperties;
use crate::model::access::{Acl, Authorizer, RoleSettings};
use crate::model::availability::{MIN_ISR_KEY, PastElections, find_past_elections};
use crate::model::effective_configs::{ConfigSource, NO_NODE};
use crate::model::{DerivedState, Kind};
use crate::source::RecordRef;
use itertools::Itertools as _;
use std::borrow::Borrow;
use std::sync::OnceLock;

/// What is known of a state, given the `server.properties` of any of its nodes.
#[derive(Debug)]
pub(crate) struct KnownState<'a, D = DerivedState<'a>> {
    image: KnownImage<'a>,
    derived: D,
    racks: OnceLock<foldhash::HashMap<i32, String>>,
    all_acls: OnceLock<Known<()>>,
    authorizer_inputs: OnceLock<Known<()>>,
    /// Takes the place of the state's own.
    supposed_authorizer: Option<Box<Authorizer>>,
}

impl<'a> KnownState<'a> {
    /// Computes nothing yet.
    pub(crate) fn new(state: &'a State, files: &'a [ServerProperties]) -> Self {
        Self::of(DerivedState::with_server_properties(state, files))
    }

    /// The same state with other settings of the brokers and the controllers. `None` if they are
    /// its own.
    pub(crate) fn supposing(
        &self,
        brokers: RoleSettings,
        controllers: RoleSettings,
    ) -> Option<Self> {
        let own = self.derived.authorizer();
        if own.settings.brokers.decides_like(&brokers)
            && own.settings.controllers.decides_like(&controllers)
        {
            return None;
        }

        let mut authorizer = own.clone();
        authorizer.settings.brokers = brokers;
        authorizer.settings.controllers = controllers;
        Some(Self { supposed_authorizer: Some(Box::new(authorizer)), ..self.duplicate() })
    }

    /// It shares the ACLs, and nothing else that was computed.
    pub(crate) fn duplicate(&self) -> Self {
        let derived =
            DerivedState::with_server_properties(self.derived.state(), self.server_properties());
        Self::of(derived.with_authorizer_of(&self.derived))
    }
}

impl<'a, D: Borrow<DerivedState<'a>>> KnownState<'a, D> {
    /// With a reference, it shares the caches of `derived`.
    pub(crate) fn of(derived: D) -> Self {
        let image = KnownImage::new(derived.borrow().state().image());
        Self {
            image,
            derived,
            racks: OnceLock::new(),
            all_acls: OnceLock::new(),
            authorizer_inputs: OnceLock::new(),
            supposed_authorizer: None,
        }
    }

    fn derived(&self) -> &DerivedState<'a> {
        self.derived.borrow()
    }

    /// Replays the records that lead from `earlier` to this state.
    pub(crate) fn elections_since(&self, earlier: &Self) -> PastElections {
        find_past_elections(self.derived().state().image(), earlier.derived().state())
    }

    pub(crate) fn image(&self) -> KnownImage<'a> {
        self.image
    }

    pub(crate) fn server_properties(&self) -> &'a [ServerProperties] {
        self.derived().server_properties()
    }

    /// The effective min.insync.replicas of a partition, and where it comes from.
    pub(crate) fn min_isr(&self, partition: KnownPartition<'_>) -> Known<(i32, ConfigSource)> {
        let view = self.image();
        let topic = partition.topic();
        let resolver = self.derived().min_isr();
        if let Some(value) = resolver.topic_override(topic.topic) {
            return Ok((value, ConfigSource::Topic));
        }
        view.require_object(|| Key::Config(topic.config_resource(), MIN_ISR_KEY.into()))?;

        let inherited_from = |leader| {
            let (value, source) = resolver.resolve(None, leader);
            match view.first_unknown_source(leader, &[MIN_ISR_KEY], None) {
                Some(unknown) if unknown <= source => Err(NotKnown),
                _ => Ok((value, source)),
            }
        };
        if let Ok(leader) = partition.leader() {
            return inherited_from(leader);
        }

        // It rarely matters which replica leads, if any.
        let leaders = partition.list(BrokerList::Replicas)?.iter().chain([NO_NODE]);
        leaders.map(inherited_from).all_equal_value().unwrap_or(Err(NotKnown))
    }

    /// The min.insync.replicas of a partition whose leader is known to refuse writes.
    pub(crate) fn unmet_min_isr(&self, partition: KnownPartition<'_>) -> Known<Option<i32>> {
        // With all replicas in sync, the value need not be known.
        if partition.refuses_writes(i32::MAX) == Ok(false) {
            return Ok(None);
        }
        let (min_isr, _) = self.min_isr(partition)?;
        Ok(partition.refuses_writes(min_isr)?.then_some(min_isr))
    }

    /// How many replicas are assigned to a broker.
    pub(crate) fn replica_count(&self, broker: i32) -> Known<u64> {
        if self.derived().lacks_in_partitions(FieldSet::REPLICAS) {
            return Err(NotKnown);
        }
        Ok(self.derived().broker_load(broker).replica_count)
    }

    /// `None` if the broker has no rack, or is not registered.
    pub(crate) fn rack(&self, broker: i32) -> Known<Option<&str>> {
        let racks = self.racks.get_or_init(|| {
            let image = self.derived().state().image();
            let racks = image.cluster().brokers().values().filter_map(|broker| {
                let rack = image.broker_view(broker)?.registration.rack?;
                Some((broker.id, rack.to_str().into_owned()))
            });
            racks.collect()
        });
        self.image().broker(broker, FieldSet::REGISTRATION)?;
        Ok(racks.get(&broker).map(String::as_str))
    }

    /// Any ACL can change any decision, so this needs all of them.
    pub(crate) fn authorizer(&self) -> Known<&Authorizer> {
        (*self.all_acls.get_or_init(|| self.image().require_all(Kind::Acl)))?;
        self.authorizer_of_known_acls()
    }

    /// It lacks the ACLs of which only the ID is known, so any of its decisions may be wrong.
    pub(crate) fn authorizer_of_known_acls(&self) -> Known<&Authorizer> {
        let inputs = self.authorizer_inputs.get_or_init(|| self.require_authorizer_inputs());
        inputs.map(|()| self.supposed_authorizer.as_deref().unwrap_or(self.derived().authorizer()))
    }

    fn require_authorizer_inputs(&self) -> Known<()> {
        let view = self.image();
        view.require_static_configs()?;

        // The level decides whether a host can be a range of addresses.
        if self.derived().authorizer().acls.iter().any(|acl| acl.binding.host.contains('/')) {
            view.require_object(|| Key::Feature(METADATA_VERSION.into()))?;
        }
        Ok(())
    }

    /// The ACL that a record of this state has created.
    pub(crate) fn acl(&self, record: RecordRef) -> Known<Option<Acl>> {
        let supports_ranges = self.authorizer_of_known_acls()?.acls.supports_ranges;
        Ok(Acl::read(self.derived().state().image().records(), record, supports_ranges))
    }
}
