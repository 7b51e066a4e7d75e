//! Assesses the risk that a difference poses to a cluster.
//!
//! Only selected fields are assessed, so anything a selection filters out raises no risk.
//!
//! The rules see the two states only through [`crate::model::known`]. A rule that needs an unknown
//! value returns `Err`, and the risks that were found until then remain. Independent rules are
//! joined with `Result::and`, so that all of them run.

mod access;
mod cluster;
mod code;
mod config_view;
mod configs;
mod listeners;
mod new_partitions;
mod node_configs;
mod partitions;
mod quotas;
mod steps;
mod topic_configs;
mod topic_defaults;
mod values;

pub(crate) use access::rate_lone_acl;
pub(crate) use code::list::{Assumption, Dependence};
pub(crate) use code::{Aspect, DecidingConfigs, Outcomes, RiskSet, RiskSource, sources_of};
pub use code::{RiskCode, RiskLevel};
pub(crate) use configs::decides_what_is_kept;
pub(super) use partitions::PAST_ELECTION_FIELD;
pub(crate) use quotas::rate_lone_quota;
pub(crate) use steps::{StepOrder, StepRater};
pub(crate) use topic_defaults::UnknownDefaults;
pub(crate) use values::{is_high_risk_config_change, rate_lone_config, restates_values};

use super::{Action, Difference, Selection};
use crate::image::Image;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::checks::Mistake;
use crate::model::access::Acl;
use crate::model::availability::{DirectoryHistory, PastElections};
use crate::model::known::{Known, KnownImage, KnownState, KnownTopic, NotKnown, is_any_true};
use crate::model::{Id, Value};
use access::{AccessFacts, AuthorizerCases, CheckedPasswords};
use code::list::{Premise, RiskList};
use config_view::{ConfigView, Filling};
use configs::Transition;
use listeners::BrokersByAddress;
use node_configs::CutOffNode;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock};
use topic_configs::InheritedEffect;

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
    /// Set if it depends on a static config that is not known: `unless the brokers already keep
    /// less than 10 minutes`.
    pub condition: Option<String>,
}

/// A difference and its risks.
#[derive(Clone, Debug, PartialEq)]
pub struct AssessedDifference {
    /// The object, and its selected fields that differ.
    pub difference: Difference,
    /// Worst first, each code at most once. If they depend on static configs that no input shows,
    /// these are the risks with Kafka's defaults.
    pub risks: Vec<Risk>,
    /// The further risks that it has for other values of those configs, worst first.
    pub possible_risks: Vec<Risk>,
    pub(crate) dependence: Dependence,
    /// The changes to the configs of a topic that was created or deleted. The topic's fields and
    /// risks include theirs.
    pub configs: Vec<AssessedDifference>,
    /// False if it may have any other risk, because a state itself is only partly known.
    pub is_fully_rated: bool,
    /// In a preview, the line that makes this change, if a later one overrides it.
    pub(crate) undone_line: Option<usize>,
}

impl AssessedDifference {
    pub(crate) fn worst_risk(&self) -> Option<RiskCode> {
        self.risks.first().map(|risk| risk.code)
    }

    fn may_be_high_risk(&self) -> bool {
        !self.is_fully_rated || self.all_risks().any(RiskCode::is_high)
    }

    /// The codes of its risks, for any values of the configs that are not known.
    pub(crate) fn all_risks(&self) -> impl Iterator<Item = RiskCode> {
        self.dependence.outcomes.all_risks().iter()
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

/// One of the two states.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Side {
    Before,
    After,
}

/// Assesses the differences between two states.
#[derive(Debug)]
pub(super) struct RiskAssessor<'a> {
    before: KnownImage<'a>,
    after: KnownImage<'a>,
    is_cross_cluster: bool,
    derived_before: KnownState<'a>,
    derived_after: KnownState<'a>,
    configs_before: ConfigView<'a>,
    configs_after: ConfigView<'a>,
    /// Says which topics [`Reach::SelectedTopics`] means.
    selection: Option<&'a Selection>,
    /// Whether that may include a topic of unknown name.
    may_select_nameless_topic: bool,
    /// Set if only one of two clusters shows any static config of its brokers.
    side_without_statics: Option<Side>,

    // What many differences have in common is computed once. None of it runs in parallel, so the
    // threads that wait for it cannot deadlock.
    inherited_effects: Mutex<HashMap<(Transition, Reach), InheritedEffect>>,
    cleanup_groups: OnceLock<Vec<Vec<i32>>>,
    /// By node.
    new_mistakes: Mutex<HashMap<i32, Vec<Mistake>>>,
    cut_off_nodes: OnceLock<Known<Vec<CutOffNode>>>,
    access_facts: AccessFacts,
    checked_passwords: CheckedPasswords,
    /// The sorted names of the topics that are known to be in both states.
    remaining_topics: OnceLock<Vec<Arc<str>>>,
    /// In the second state, as the brokers have registered.
    registered_addresses: OnceLock<Known<BrokersByAddress>>,
    /// The same after a restart with their files.
    configured_addresses: OnceLock<Known<BrokersByAddress>>,
    authorizer_cases: AuthorizerCases<'a>,
    /// The highest min ISR that is allowed for, where it is not known.
    highest_min_isr: OnceLock<i32>,

    /// Up to the second state. Unlike the values above, its replay does run in parallel.
    directory_history: OnceLock<DirectoryHistory>,
    /// Between the two states. The same goes for its replay.
    past_elections: OnceLock<PastElections>,
}

impl<'a> RiskAssessor<'a> {
    /// With `is_cross_cluster` the states are of different clusters, where topics with the same
    /// name correspond.
    pub(super) fn new(
        before: KnownState<'a>,
        after: KnownState<'a>,
        is_cross_cluster: bool,
    ) -> Self {
        let has_acls = before.image().has_acls() || after.image().has_acls();
        let filling = Filling { has_acls, ..Filling::NONE };
        Self {
            before: before.image(),
            after: after.image(),
            is_cross_cluster,
            configs_before: ConfigView::new(before.image(), before.server_properties(), filling),
            configs_after: ConfigView::new(after.image(), after.server_properties(), filling),
            derived_before: before,
            derived_after: after,
            selection: None,
            may_select_nameless_topic: false,
            side_without_statics: None,
            inherited_effects: Mutex::default(),
            cleanup_groups: OnceLock::new(),
            new_mistakes: Mutex::default(),
            cut_off_nodes: OnceLock::new(),
            access_facts: AccessFacts::default(),
            checked_passwords: CheckedPasswords::default(),
            remaining_topics: OnceLock::new(),
            registered_addresses: OnceLock::new(),
            configured_addresses: OnceLock::new(),
            authorizer_cases: AuthorizerCases::default(),
            highest_min_isr: OnceLock::new(),
            directory_history: OnceLock::new(),
            past_elections: OnceLock::new(),
        }
    }

    /// Fills in what `--assume` says. No guard may rest on that.
    pub(super) fn with_assumptions(mut self) -> Self {
        self.configs_before.filling.uses_assumptions = true;
        self.configs_after.filling.uses_assumptions = true;
        self
    }

    pub(super) fn with_selection(
        self,
        selection: &'a Selection,
        may_select_nameless_topic: bool,
    ) -> Self {
        Self { selection: Some(selection), may_select_nameless_topic, ..self }
    }

    /// Whether a selected topic inherits a changed default, has a replica on a removed broker, or
    /// is put at risk by the cleaner or the authorizer.
    pub(super) fn reaches_selected_topic(&self, difference: &Difference) -> Known<bool> {
        let selected = || self.topics_within(Reach::SelectedTopics);
        if let Id::Broker(id) = difference.id {
            return Ok(!self.after.has_broker(id)?
                && is_any_true(selected().map(|topic| topic?.has_replica_on(&[id])))?);
        }

        let Some(place) = self.place_of(difference) else { return Ok(false) };
        if matches!(difference.action, Action::Reported | Action::Unreported) {
            return Ok(false);
        }
        let Some(config) = place.inheriting_config() else {
            return self.endangers_selected_topic(place);
        };

        // Even a topic that overrides this default can lose its retention to it.
        let mut found = RiskList::default();
        let rated = self.assess_dropped_durations(place, Reach::SelectedTopics, &mut found);
        if !found.codes().is_empty() {
            return Ok(true);
        }
        rated?;

        // A selected topic that seems new may have replaced one of unknown name, and so be an heir.
        let by_former_name = selected().map(|topic| self.before.topic_named(topic?.name()));
        let has_hidden_heir = is_any_true(by_former_name.map(|former| former.map(|_| false)));

        let has_one_sided_heir = self.has_one_sided_heir(config.name);
        let Ok(transitions) = self.transitions(place) else {
            let heirs = selected().map(|topic| self.inherits(topic?, config.name));
            let has_heir = is_any_true(heirs.chain([has_one_sided_heir, has_hidden_heir]))?;
            return if has_heir { Err(NotKnown) } else { Ok(false) };
        };
        if has_one_sided_heir == Ok(true) && transitions.iter().any(Transition::may_differ) {
            return Ok(true);
        }
        let effects =
            transitions.into_iter().map(|it| self.assess_inherited(it, Reach::SelectedTopics));
        is_any_true(effects.map(|effect| effect.reaches_a_topic).chain([has_hidden_heir]))
    }

    /// Whether a selected topic that only one of two clusters has inherits a config. Its copy in
    /// the other cluster would get the default of that one.
    fn has_one_sided_heir(&self, key: &str) -> Known<bool> {
        let Some(selection) = self.selection else { return Ok(false) };
        if !self.is_cross_cluster {
            return Ok(false);
        }

        let sides = [(&self.configs_before, self.after), (&self.configs_after, self.before)];
        is_any_true(sides.into_iter().map(|(configs, other)| {
            is_any_true(configs.image.topics().map(|topic| {
                let topic = topic?;
                Ok(selection.names_topic(topic)
                    && other.topic_named(topic.name())?.is_none()
                    && configs.topic_override(topic, key)?.is_none())
            }))
        }))
    }

    /// Topics of the second state. An `Err` stands for those whose names are unknown.
    fn topics_within(&self, reach: Reach) -> impl Iterator<Item = Known<KnownTopic<'a>>> {
        self.after.topics().filter(move |topic| match topic {
            _ if reach == Reach::AllTopics => true,
            Ok(topic) => self.selection.is_some_and(|it| it.names_topic(*topic)),
            Err(NotKnown) => self.may_select_nameless_topic,
        })
    }

    /// The topic with this name in the second state. A topic of unknown name is older than the
    /// records, so it cannot have the name of one that they delete.
    fn topic_after(&self, name: &str) -> Known<Option<KnownTopic<'a>>> {
        self.after.topic_named(name).or_else(|NotKnown| {
            let former = self.before.topic_named(name)?.ok_or(NotKnown)?;
            self.after.topic(former.id())
        })
    }

    /// Whether a topic of the second state was created under a free name. If it may replace a topic
    /// of unknown name, it is the deletion of that one which cannot be rated.
    fn is_new(&self, topic: KnownTopic<'_>) -> Known<bool> {
        let former = self.before.topic_named(topic.name());
        Ok(former.or_else(|NotKnown| self.before.topic(topic.id()))?.is_none())
    }

    /// For a config that came or went with its topic, the risk of that topic.
    pub(super) fn risk_of_owning_topic(&self, difference: &Difference) -> Option<RiskCode> {
        let Id::Config(resource, _) = &difference.id else { return None };
        if resource.kind != ConfigResourceType::TOPIC.0 {
            return None;
        }

        let old = self.before.topic_named(&resource.name).ok()??;
        match self.topic_after(&resource.name).ok()? {
            None => Some(RiskCode::TopicRemoved),
            Some(new) if new.id() == old.id() || self.is_cross_cluster => None,
            Some(_) => Some(RiskCode::TopicRecreated),
        }
    }

    /// Adds the known risks to a difference.
    pub(super) fn assess(&self, difference: Difference, reach: Reach) -> AssessedDifference {
        let mut found = RiskList::default();
        let is_fully_rated = self.find_risks(&difference, reach, &mut found).is_ok();
        found.into_change(difference, is_fully_rated)
    }

    fn find_risks(&self, difference: &Difference, reach: Reach, found: &mut RiskList) -> Known<()> {
        match &difference.id {
            Id::Topic(id) => {
                found.add_if(difference.action == Action::Removed, RiskCode::TopicRemoved);
                // The former topic may still exist, if two share the name.
                found.add_if(difference.former_id.is_some(), RiskCode::TopicRecreated);
                if difference.action == Action::Added {
                    self.assess_new_topic(*id, found)?;
                }
            }
            Id::Partition(topic, number) => {
                self.assess_partition(difference, *topic, *number, found)?
            }
            Id::Broker(id) => self.assess_broker(difference, *id, found)?,
            Id::Controller(id) => self.assess_controller(difference, *id, found)?,
            Id::Voter(id) => self.assess_voter(difference, *id, found)?,
            Id::Feature(name) => self.assess_feature(difference, name, found),
            Id::ZkMigration => {
                found.add_if(difference.field("state").is_some(), RiskCode::MigrationChanged)
            }
            Id::ProducerIds => found
                .add_if(difference.has_decreased("nextProducerId"), RiskCode::ProducerIdsWentBack),
            Id::Config(..) | Id::StaticConfig(..) => {
                self.assess_config(difference, reach, found)?
            }
            Id::Quota(entity, key) if difference.field("value").is_some() => {
                self.assess_quota(entity, key, found)?
            }
            Id::Acl(_) => self.assess_acl(difference, found)?,
            Id::Scram(mechanism, user) => {
                self.assess_credential(difference, *mechanism, user, found)?
            }
            Id::Token(_) if difference.action == Action::Removed => {
                found.add(RiskCode::TokenRemoved)
            }
            Id::Token(_) => found.add_if(difference.field("owner").is_some(), RiskCode::TokenAdded),
            _ => {}
        }
        Ok(())
    }
}

impl Difference {
    /// The risk of a new ACL, without the rest of the state. `image` is any image of the same log.
    pub(crate) fn lone_acl_risk(&self, image: &Image) -> Option<RiskCode> {
        let Id::Acl(_) = self.id else { return None };
        rate_lone_acl(&Acl::read(image.records(), self.after_record?, true)?)
    }

    /// Whether a numeric field is lower than it was.
    fn has_decreased(&self, name: &str) -> bool {
        matches!(self.old_and_new_numbers(name), [Some(old), Some(new)] if new < old)
    }
}
