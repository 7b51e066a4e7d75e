//! Risks from changes to nodes, voters and features.

use super::{Action, Difference, MIN_SAFE_COPIES, RiskAssessor, RiskCode as R, RiskList, Value};
use crate::base::text::{Thousands, counted};
use crate::image::{Image, KRAFT_VERSION};
use crate::kafka::levels::{METADATA_VERSION, downgrade_blocker};
use itertools::Itertools as _;
use std::collections::HashMap;

impl RiskAssessor<'_> {
    pub(super) fn assess_broker(&self, difference: &Difference, id: i32, found: &mut RiskList) {
        if difference.action == Action::Removed {
            if let count @ 1.. = self.derived_after.broker_load(id).replica_count {
                found.add_with_details(
                    R::BrokerRemoved,
                    counted(Thousands(count), "replica", "replicas"),
                );
            }
        } else if difference.action == Action::Changed {
            found.add_if(
                difference.became_true("fenced") || difference.became_true("inControlledShutdown"),
                R::BrokerFenced,
            );
            if let [Some(Value::List(before)), Some(Value::List(after))] =
                difference.old_and_new("logDirs")
            {
                found.add_if(before.iter().any(|id| !after.contains(id)), R::LogDirectoryLost);
            }
            if difference.field("rack").is_some() {
                found.add(R::RackChanged);
                let [had_several, has_several] =
                    self.racks().each_ref().map(|racks| !racks.values().all_equal());
                found.add_if(had_several && !has_several, R::SingleRack);
            }
        }
        self.assess_registration(difference, found);
    }

    /// The rack of each broker that has one, in the first and in the second state.
    pub(super) fn racks(&self) -> &[HashMap<i32, String>; 2] {
        self.racks.get_or_init(|| [self.before, self.after].map(racks_by_broker))
    }

    pub(super) fn assess_voter(&self, difference: &Difference, found: &mut RiskList) {
        let count = self.after.quorum().voters().map_or(0, |set| set.voters.len());
        let quorum = || format!("a majority is now {} of {count}", count / 2 + 1);
        match difference.action {
            Action::Removed => {
                found.add_with_details(R::VoterRemoved, quorum());
                // A static quorum does not list its voters.
                found.add_if((1..MIN_SAFE_COPIES).contains(&count), R::QuorumTooSmall);
            }
            Action::Added => found.add_with_details(R::VoterAdded, quorum()),
            _ => {
                found.add_if(difference.field("directoryId").is_some(), R::VoterReplaced);
                found.add_if(
                    difference.fields.iter().any(|field| field.name.starts_with("endpoints.")),
                    R::VoterEndpointChanged,
                );
            }
        }
    }

    pub(super) fn assess_controller(&self, difference: &Difference, found: &mut RiskList) {
        let was_decommissioned = difference
            .field("decommissioned")
            .is_some_and(|field| field.before == Some(true.into()));
        found.add_if(difference.action == Action::Removed, R::ControllerRemoved);
        found.add_if(difference.became_true("decommissioned"), R::Decommissioned);
        found.add_if(difference.action == Action::Changed && was_decommissioned, R::Recommissioned);
        self.assess_registration(difference, found);
    }

    pub(super) fn assess_feature(&self, difference: &Difference, name: &str, found: &mut RiskList) {
        // A missing feature has level 0, except metadata.version, which every log has.
        let is_metadata_version = name == METADATA_VERSION;
        let level = |level: Option<i64>| {
            i16::try_from(if is_metadata_version { level? } else { level.unwrap_or(0) }).ok()
        };
        let [Some(before), Some(after)] = difference.old_and_new_numbers("level").map(level) else {
            return;
        };
        let is_irreversible = name == KRAFT_VERSION
            || (is_metadata_version && downgrade_blocker(after, before).is_some());
        found.add_if(after < before, R::FeatureLowered);
        if after > before && is_irreversible && !self.is_cross_cluster {
            found.add(R::UpgradeIrreversible);
        } else if after > before {
            found.add(R::FeatureRaised);
        }
    }

    /// The listeners and the release of a broker or controller.
    fn assess_registration(&self, difference: &Difference, found: &mut RiskList) {
        if difference.fields.iter().any(|field| field.name.starts_with("endpoints.")) {
            self.assess_registered_listeners(&difference.id, found);
        }
        if let [Some(Value::LevelRange(_, old)), Some(Value::LevelRange(_, new))] =
            difference.old_and_new("features.metadata.version")
        {
            found.add_if(new < old, R::SoftwareOlder);
        }
    }
}

fn racks_by_broker(image: &Image) -> HashMap<i32, String> {
    let mut racks = HashMap::new();
    for broker in image.cluster().brokers().values() {
        if let Some(rack) = image.broker_view(broker).and_then(|view| view.registration.rack) {
            racks.insert(broker.id, rack.to_str().into_owned());
        }
    }
    racks
}
