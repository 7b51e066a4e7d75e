//! Assesses the risk that a difference poses to a cluster.
//!
//! Only selected fields are assessed, so anything a selection filters out raises no risk.

mod access;
mod cluster;
mod code;
mod config_view;
mod configs;
mod limits;
mod listeners;
mod node_configs;
mod partitions;
mod quotas;
mod steps;
mod topic_configs;
mod values;

pub(crate) use access::rate_lone_acl;
pub use code::{RiskCode, RiskLevel};
pub(crate) use configs::decides_what_is_kept;
pub(crate) use steps::StepRater;
pub(crate) use values::is_high_risk_config_change;

use super::{Action, Difference, Selection};
use crate::base::sort::sort_by_key;
use crate::image::{Image, State, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::checks::Mistake;
use crate::log::ServerProperties;
use crate::model::access::Acl;
use crate::model::{DerivedState, Id, Value};
use access::{AccessFacts, CheckedPasswords};
use config_view::ConfigView;
use configs::{ConfigPlace, Transition};
use listeners::BrokersByAddress;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock};
use topic_configs::InheritedEffect;
use values::ValueChange;

/// With fewer replicas or voters, one failure during a restart is an outage.
const MIN_SAFE_COPIES: usize = 3;

/// A risk of one difference.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Risk {
    /// What kind of risk it is.
    pub code: RiskCode,
    /// Why this change matters, without a full stop. It is as specific as the states allow, and
    /// otherwise [`RiskCode::reason`].
    pub reason: String,
    /// What the change does, if the difference does not show it: `retention falls from 7 days to
    /// 10 minutes on 41 topics`. It is also a part of `reason`.
    pub effect: Option<String>,
}

/// A difference and its risks.
#[derive(Clone, Debug, PartialEq)]
pub struct AssessedDifference {
    /// The object, and its selected fields that differ.
    pub difference: Difference,
    /// Worst first, each code at most once.
    pub risks: Vec<Risk>,
    /// The changes to the configs of a topic that was created or deleted. The topic's fields and
    /// risks include theirs.
    pub configs: Vec<AssessedDifference>,
}

impl AssessedDifference {
    pub(crate) fn worst_risk(&self) -> Option<RiskCode> {
        self.risks.first().map(|risk| risk.code)
    }

    fn is_high_risk(&self) -> bool {
        self.worst_risk().is_some_and(RiskCode::is_high)
    }

    /// The level of its worst risk.
    pub fn worst_risk_level(&self) -> Option<RiskLevel> {
        self.worst_risk().map(RiskCode::level)
    }
}

/// The topics for which a change to a broker or to a default is assessed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Reach {
    AllTopics,
    /// The change is selected only because these topics inherit it.
    SelectedTopics,
}

/// Assesses the differences between two states.
#[derive(Debug)]
pub(super) struct RiskAssessor<'a> {
    before: &'a Image,
    after: &'a Image,
    is_cross_cluster: bool,
    derived_before: DerivedState<'a>,
    derived_after: DerivedState<'a>,
    configs_before: ConfigView<'a>,
    configs_after: ConfigView<'a>,
    /// Says which topics [`Reach::SelectedTopics`] means.
    pub(super) selection: Option<&'a Selection>,

    // What many differences have in common is computed once. None of it runs in parallel, so the
    // threads that wait for it cannot deadlock.
    inherited_effects: Mutex<HashMap<(Transition, Reach), InheritedEffect>>,
    /// By node.
    new_mistakes: Mutex<HashMap<i32, Vec<Mistake>>>,
    access_facts: OnceLock<AccessFacts>,
    checked_passwords: CheckedPasswords,
    /// The sorted names of the topics that are in both states.
    remaining_topics: OnceLock<Vec<Arc<str>>>,
    /// In the second state, as the brokers have registered.
    registered_addresses: OnceLock<BrokersByAddress>,
    /// The same after a restart with their files.
    configured_addresses: OnceLock<BrokersByAddress>,
    racks: OnceLock<[HashMap<i32, String>; 2]>,
}

impl<'a> RiskAssessor<'a> {
    /// With `is_cross_cluster` the states are of different clusters, where topics with the same
    /// name correspond.
    pub(super) fn new(before: &'a State, after: &'a State, is_cross_cluster: bool) -> Self {
        Self {
            before: before.image(),
            after: after.image(),
            is_cross_cluster,
            derived_before: DerivedState::new(before),
            derived_after: DerivedState::new(after),
            configs_before: ConfigView::new(before.image(), &[]),
            configs_after: ConfigView::new(after.image(), &[]),
            selection: None,
            inherited_effects: Mutex::default(),
            new_mistakes: Mutex::default(),
            access_facts: OnceLock::new(),
            checked_passwords: CheckedPasswords::default(),
            remaining_topics: OnceLock::new(),
            registered_addresses: OnceLock::new(),
            configured_addresses: OnceLock::new(),
            racks: OnceLock::new(),
        }
    }

    pub(super) fn set_server_properties(
        &mut self,
        before: &'a [ServerProperties],
        after: &'a [ServerProperties],
    ) {
        self.derived_before =
            DerivedState::with_server_properties(self.derived_before.state(), before);
        self.derived_after =
            DerivedState::with_server_properties(self.derived_after.state(), after);
        self.configs_before = ConfigView::new(self.before, before);
        self.configs_after = ConfigView::new(self.after, after);
    }

    /// Whether a selected topic inherits a changed default, has a replica on a removed broker, or
    /// is put at risk by the cleaner or the authorizer.
    pub(super) fn reaches_selected_topic(&self, difference: &Difference) -> bool {
        if let (Id::Broker(id), Action::Removed) = (&difference.id, difference.action) {
            let mut topics = self.after.topics().iter();
            return topics.any(|topic| {
                self.is_within(Reach::SelectedTopics, topic) && self.has_replica_on(topic, &[*id])
            });
        }

        let Some(place) = ConfigPlace::of(&difference.id) else { return false };
        if matches!(difference.action, Action::Reported | Action::Unreported) {
            return false;
        }
        if place.inheriting_config().is_none() {
            return self.endangers_selected_topic(place);
        }
        let mut transitions = self.transitions(place).into_iter();
        transitions.any(|it| self.assess_inherited(it, Reach::SelectedTopics).reaches_a_topic)
    }

    fn is_within(&self, reach: Reach, topic: &Topic) -> bool {
        reach == Reach::AllTopics || self.selection.is_some_and(|it| it.names_topic(topic))
    }

    /// For a config that came or went with its topic, the risk of that topic.
    pub(super) fn risk_of_owning_topic(&self, difference: &Difference) -> Option<RiskCode> {
        let Id::Config(resource, _) = &difference.id else { return None };
        if resource.kind != ConfigResourceType::TOPIC.0 {
            return None;
        }

        let old = self.before.topics().by_name(&resource.name)?;
        match self.after.topics().by_name(&resource.name) {
            None => Some(RiskCode::TopicRemoved),
            Some(new) if new.id() == old.id() || self.is_cross_cluster => None,
            Some(_) => Some(RiskCode::TopicRecreated),
        }
    }

    /// Adds the known risks to a difference.
    pub(super) fn assess(&self, difference: Difference, reach: Reach) -> AssessedDifference {
        let mut found = RiskList::default();
        match &difference.id {
            Id::Topic(id) => {
                if difference.action == Action::Added {
                    self.assess_new_topic(*id, &mut found);
                }
                found.add_if(difference.action == Action::Removed, RiskCode::TopicRemoved);
                // The former topic may still exist, if two share the name.
                found.add_if(difference.former_id.is_some(), RiskCode::TopicRecreated);
            }
            Id::Partition(topic, number) => {
                self.assess_partition(&difference, *topic, *number, &mut found)
            }
            Id::Broker(id) => self.assess_broker(&difference, *id, &mut found),
            Id::Controller(_) => self.assess_controller(&difference, &mut found),
            Id::Voter(_) => self.assess_voter(&difference, &mut found),
            Id::Feature(name) => self.assess_feature(&difference, name, &mut found),
            Id::ZkMigration => {
                found.add_if(difference.field("state").is_some(), RiskCode::MigrationChanged)
            }
            Id::ProducerIds => found
                .add_if(difference.has_decreased("nextProducerId"), RiskCode::ProducerIdsWentBack),
            Id::Config(..) | Id::StaticConfig(..) => {
                self.assess_config(&difference, reach, &mut found)
            }
            Id::Quota(entity, key) if difference.field("value").is_some() => {
                self.assess_quota(entity, key, &mut found)
            }
            Id::Acl(_) => self.assess_acl(&difference, &mut found),
            Id::Scram(mechanism, user) => {
                self.assess_credential(&difference, *mechanism, user, &mut found)
            }
            Id::Token(_) if difference.action == Action::Removed => {
                found.add(RiskCode::TokenRemoved)
            }
            Id::Token(_) => found.add_if(difference.field("owner").is_some(), RiskCode::TokenAdded),
            _ => {}
        }
        let mut risks = found.0;
        sort_by_key(&mut risks, |risk| risk.code);
        risks.dedup_by_key(|risk| risk.code);
        AssessedDifference { difference, risks, configs: Vec::new() }
    }
}

/// The risks found so far.
#[derive(Default)]
struct RiskList(Vec<Risk>);

impl RiskList {
    fn add(&mut self, code: RiskCode) {
        self.add_if(true, code);
    }

    fn add_if(&mut self, applies: bool, code: RiskCode) {
        if applies {
            self.0.push(Risk { code, reason: code.reason().to_owned(), effect: None });
        }
    }

    /// For a code that can mean several things. The reason must not quote a config's value.
    fn add_with_reason(&mut self, code: RiskCode, reason: impl Into<String>) {
        self.0.push(Risk { code, reason: reason.into(), effect: None });
    }

    fn add_with_details(&mut self, code: RiskCode, details: String) {
        self.0.push(Risk { code, reason: format!("{} ({details})", code.reason()), effect: None });
    }

    fn add_with_effect(&mut self, code: RiskCode, effect: Option<String>) {
        let Some(effect) = effect else { return self.add(code) };
        let reason = format!("{} ({effect})", code.reason());
        self.0.push(Risk { code, reason, effect: Some(effect) });
    }

    /// Leaves only the codes of the risks that have an effect, which may quote a value.
    fn forget_effects(&mut self) {
        for risk in &mut self.0 {
            if risk.effect.take().is_some() {
                risk.reason = risk.code.reason().to_owned();
            }
        }
    }
}

impl Difference {
    /// The risk of a config's change or of a new ACL, without the rest of the state. `image` is any
    /// image of the same log.
    pub(crate) fn isolated_risk(&self, image: &Image) -> Option<RiskCode> {
        match &self.id {
            Id::Config(resource, key) => {
                let [old, new] = self.old_and_new("value").map(|value| value?.as_text());
                ValueChange::new(ConfigResourceType(resource.kind), key, old, new).rate()
            }
            Id::Acl(_) => rate_lone_acl(&Acl::read(image.records(), self.after_record?, true)?),
            _ => None,
        }
    }

    /// Whether a numeric field is lower than it was.
    fn has_decreased(&self, name: &str) -> bool {
        matches!(self.old_and_new_numbers(name), [Some(old), Some(new)] if new < old)
    }
}
