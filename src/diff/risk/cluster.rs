//! Risks from changes to nodes, voters and features.

use super::{Action, Difference, MIN_SAFE_COPIES, RiskAssessor, RiskCode as R, RiskList, Value};
use crate::base::text::{Thousands, counted};
use crate::image::KRAFT_VERSION;
use crate::kafka::levels::{METADATA_VERSION, downgrade_blocker};
use crate::model::Id;
use crate::model::known::{Known, KnownState, NotKnown, is_any_true};

impl RiskAssessor<'_> {
    pub(super) fn assess_broker(
        &self,
        difference: &Difference,
        id: i32,
        found: &mut RiskList,
    ) -> Known<()> {
        if difference.action == Action::Removed {
            self.assess_removed_broker(id, found)?;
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
                let is_last_rack = !has_several_racks(&self.derived_after)?;
                found.add_if(
                    is_last_rack && has_several_racks(&self.derived_before)?,
                    R::SingleRack,
                );
            }
        }
        self.assess_registration(difference, found)
    }

    fn assess_removed_broker(&self, id: i32, found: &mut RiskList) -> Known<()> {
        match self.derived_after.replica_count(id) {
            Ok(0) => {}
            Ok(count) => {
                let replicas = counted(Thousands(count), "replica", "replicas");
                found.add_with_details(R::BrokerRemoved, replicas);
            }
            Err(NotKnown) => {
                let answers = self.after.topics().map(|topic| topic?.has_replica_on(&[id]));
                found.add_if(is_any_true(answers)?, R::BrokerRemoved);
            }
        }
        Ok(())
    }

    pub(super) fn assess_voter(
        &self,
        difference: &Difference,
        id: i32,
        found: &mut RiskList,
    ) -> Known<()> {
        let count = self.after.voter_count()?;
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
                found.add_if(has_new_endpoints(difference), R::VoterEndpointChanged);
            }
        }
        let has_moved = difference.action == Action::Changed && has_new_endpoints(difference);
        if difference.action == Action::Removed || has_moved {
            self.assess_unseen_quorum_addresses(found);
        }
        self.assess_cut_off_nodes(id, None, found)
    }

    pub(super) fn assess_controller(
        &self,
        difference: &Difference,
        id: i32,
        found: &mut RiskList,
    ) -> Known<()> {
        let was_decommissioned = difference
            .field("decommissioned")
            .is_some_and(|field| field.before == Some(true.into()));
        found.add_if(difference.action == Action::Removed, R::ControllerRemoved);
        found.add_if(difference.became_true("decommissioned"), R::Decommissioned);
        found.add_if(difference.action == Action::Changed && was_decommissioned, R::Recommissioned);

        let mut rated = self.assess_registration(difference, found);
        if has_new_endpoints(difference) {
            rated = rated.and(self.assess_cut_off_nodes(id, None, found));
            if difference.action == Action::Changed && self.after.may_be_voter(id) {
                self.assess_unseen_quorum_addresses(found);
            }
        }

        // From metadata.version 4.4-IV2 on, decommissioning deletes the registration.
        let is_retired =
            difference.became_true("decommissioned") || difference.action == Action::Removed;
        if is_retired && !self.is_cross_cluster {
            found.add_if(self.after.is_voter(id)?, R::VoterDecommissioned);
        }
        rated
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
        if after < before && self.is_cross_cluster {
            found.add_with_reason(R::FeatureLowered, "the second cluster has a lower level");
        } else if after < before {
            found.add(R::FeatureLowered);
        } else if after > before && is_irreversible && !self.is_cross_cluster {
            found.add(R::UpgradeIrreversible);
        } else if after > before {
            found.add(R::FeatureRaised);
        }
    }

    /// The listeners and the release of a broker or controller.
    fn assess_registration(&self, difference: &Difference, found: &mut RiskList) -> Known<()> {
        // Nobody connects to a controller that does not vote.
        let had_clients =
            !matches!(difference.id, Id::Controller(id) if !self.before.may_be_voter(id));
        if had_clients && has_new_endpoints(difference) {
            self.assess_registered_listeners(&difference.id, found)?;
        }
        if let [Some(Value::LevelRange(_, old)), Some(Value::LevelRange(_, new))] =
            difference.old_and_new("features.metadata.version")
        {
            found.add_if(new < old, R::SoftwareOlder);
        }
        Ok(())
    }
}

fn has_new_endpoints(difference: &Difference) -> bool {
    difference.fields.iter().any(|field| field.name.starts_with("endpoints."))
}

fn has_several_racks(state: &KnownState<'_>) -> Known<bool> {
    let mut first = None;
    is_any_true(state.image().possible_broker_ids().into_iter().map(|broker| {
        Ok(state.rack(broker)?.is_some_and(|rack| *first.get_or_insert(rack) != rack))
    }))
}
