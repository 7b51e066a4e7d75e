//! Assesses the risk that a difference poses to a cluster.
//!
//! Only selected fields are assessed, so anything a selection filters out raises no risk.

mod cluster;
mod code;
mod configs;
mod partitions;
mod security;

pub use code::{RiskCode, RiskLevel};

use super::{Action, Difference};
use crate::image::{Image, State};
use crate::model::analysis::MinIsr;
use crate::model::{Id, Value};
use std::collections::HashMap;
use std::sync::OnceLock;

/// A risk of one difference.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Risk {
    pub code: RiskCode,
    /// [`RiskCode::reason`], followed by any facts that the difference itself does not show.
    pub reason: String,
}

/// Assesses the differences between two states.
#[derive(Debug)]
pub struct RiskAssessor<'a> {
    before: &'a Image,
    after: &'a Image,
    min_isr_before: OnceLock<MinIsr<'a>>,
    min_isr_after: OnceLock<MinIsr<'a>>,
    replicas_after: OnceLock<HashMap<i32, u64>>,
}

impl<'a> RiskAssessor<'a> {
    pub fn new(before: &'a State, after: &'a State) -> Self {
        Self {
            before: before.image(),
            after: after.image(),
            min_isr_before: OnceLock::new(),
            min_isr_after: OnceLock::new(),
            replicas_after: OnceLock::new(),
        }
    }

    fn min_isr_before(&self) -> &MinIsr<'a> {
        self.min_isr_before.get_or_init(|| MinIsr::new(self.before))
    }

    fn min_isr_after(&self) -> &MinIsr<'a> {
        self.min_isr_after.get_or_init(|| MinIsr::new(self.after))
    }

    /// The known risks of a difference, worst first.
    pub fn assess(&self, difference: &Difference) -> Vec<Risk> {
        let mut found = RiskList(Vec::new());
        match &difference.id {
            Id::Topic(_) => {
                found.add_if(difference.action == Action::Removed, RiskCode::TopicRemoved);
                // The former topic may still exist, if two share the name.
                found.add_if(difference.former_id.is_some(), RiskCode::TopicRecreated);
            }
            Id::Partition(topic, number) => partitions::assess_partition(difference, *topic, *number, self, &mut found),
            Id::Broker(id) => cluster::assess_broker(difference, *id, self, &mut found),
            Id::Controller(_) => cluster::assess_controller(difference, &mut found),
            Id::Voter(_) => cluster::assess_voter(difference, self, &mut found),
            Id::Feature(name) => cluster::assess_feature(difference, name, &mut found),
            Id::ZkMigration => found.add_if(difference.field("state").is_some(), RiskCode::MigrationChanged),
            Id::ProducerIds => found.add_if(difference.decreased("nextProducerId"), RiskCode::ProducerIdsWentBack),
            Id::Config(resource, key) => configs::assess_config(difference, resource, key, self, &mut found),
            Id::StaticConfig(_, key) => configs::assess_static_config(difference, key, &mut found),
            Id::Quota(..) => configs::assess_quota(difference, &mut found),
            Id::Acl(_) => security::assess_acl(difference, self, &mut found),
            Id::Scram(mechanism, user) => security::assess_credential(difference, *mechanism, user, self, &mut found),
            Id::Token(_) if difference.action == Action::Removed => found.add(RiskCode::TokenRemoved),
            Id::Token(_) => found.add_if(difference.field("owner").is_some(), RiskCode::TokenAdded),
            Id::Provenance | Id::EpochLeader(_) | Id::EffectiveConfig(..) | Id::ConfigDifference(_) => {}
            Id::File(_) | Id::IgnoredFile(_) | Id::SideFile(_) | Id::Problem(_) | Id::Transaction(_) => {}
        }
        found.0.sort_by_key(|risk| risk.code);
        found.0
    }
}

/// The risks found so far.
struct RiskList(Vec<Risk>);

impl RiskList {
    fn add(&mut self, code: RiskCode) {
        self.add_if(true, code);
    }

    fn add_if(&mut self, applies: bool, code: RiskCode) {
        self.0.extend(applies.then(|| Risk { code, reason: code.reason().to_owned() }));
    }

    fn add_with(&mut self, code: RiskCode, details: String) {
        self.0.push(Risk { code, reason: format!("{} ({details})", code.reason()) });
    }
}

impl Difference {
    /// Whether a numeric field is lower than it was.
    fn decreased(&self, name: &str) -> bool {
        let number = |value: &Option<Value>| value.as_ref()?.as_i64();
        self.field(name)
            .and_then(|field| number(&field.before).zip(number(&field.after)))
            .is_some_and(|(old, new)| new < old)
    }
}
