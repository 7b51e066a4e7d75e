//! The authorizer's settings over time, as the `server.properties` of nightly copies show them.

use super::{AuthorizerSettings, Deciders, Period, RoleSettings};
use crate::base::ids::NodeId;
use crate::image::Image;
use crate::log::{Log, ServerProperties};
use crate::model::effective_configs::EffectiveConfigs;
use crate::model::nodes::EventTime;
use std::collections::BTreeMap;

/// Each value of the settings, with the time at which it began. The last is that of the state.
#[derive(Clone, Debug)]
pub(super) struct PastSettings {
    /// Never empty. The first has no time, and is assumed for all earlier times too.
    values: Vec<(Option<EventTime>, AuthorizerSettings)>,
    /// Whether the state is between the two copies that show the last change.
    is_last_change_pending: bool,
    /// Whether any copy had a file.
    pub(super) has_evidence: bool,
}

impl PastSettings {
    /// `current` are the settings of `image`, which is a state of `log`. `voters` are those of the
    /// last election in it.
    pub(super) fn new(
        log: &Log,
        image: &Image,
        current: &AuthorizerSettings,
        voters: &[NodeId],
    ) -> Self {
        let end = image.provenance();
        let copies = log.dated_properties();
        let past = Vec::from_iter(copies.iter().take_while(|copy| copy.offset <= end.offset));
        let mut settings = Self {
            values: Vec::new(),
            is_last_change_pending: false,
            has_evidence: !past.is_empty(),
        };

        let mut latest_by_node = BTreeMap::new();
        for copy in &past {
            let previous = latest_by_node.insert(copy.file.node_id(), *copy);
            let files: Vec<ServerProperties> =
                latest_by_node.values().map(|it| it.file.clone()).collect();
            let after = Some(previous.unwrap_or(past[0]).time);
            let since = EventTime { offset: copy.offset, time: copy.time, is_exact: false, after };
            let configs = EffectiveConfigs::from_files(image, &files).with_assumptions();
            settings.push(since, AuthorizerSettings::from_configs(configs, voters));
        }

        let next = copies.get(past.len());
        let since = EventTime {
            offset: end.offset,
            time: next.map_or(end.time, |copy| copy.time),
            is_exact: false,
            after: past.last().map(|copy| copy.time),
        };
        settings.is_last_change_pending = settings.push(since, current.clone()) && next.is_some();
        settings
    }

    /// Returns whether this is a change.
    fn push(&mut self, since: EventTime, settings: AuthorizerSettings) -> bool {
        let is_change = self.values.last().is_some_and(|(_, last)| !last.decides_like(&settings));
        if is_change || self.values.is_empty() {
            self.values.push((is_change.then_some(since), settings));
        }
        is_change
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &AuthorizerSettings> {
        self.values.iter().map(|(_, settings)| settings)
    }

    /// The settings of the copy before the state, if they may still have been in effect.
    pub(super) fn alternative(&self) -> Option<&AuthorizerSettings> {
        match self.values.as_slice() {
            [.., (_, previous), _] if self.is_last_change_pending => Some(previous),
            _ => None,
        }
    }

    /// The periods in which the settings of each role met a condition.
    pub(super) fn periods_by_role(&self, is_met: impl Fn(&RoleSettings) -> bool) -> RolePeriods {
        RolePeriods {
            brokers: self.periods_where(|settings| is_met(&settings.brokers)),
            controllers: self.periods_where(|settings| is_met(&settings.controllers)),
        }
    }

    fn periods_where(&self, is_met: impl Fn(&AuthorizerSettings) -> bool) -> Vec<Period> {
        let mut periods: Vec<Period> = Vec::new();
        for (since, settings) in &self.values {
            match periods.last_mut().filter(|last| last.is_current()) {
                Some(last) if !is_met(settings) => last.until = *since,
                None if is_met(settings) => periods.push(Period { since: *since, until: None }),
                _ => {}
            }
        }
        periods
    }
}

/// When something was true on any broker, and when on any controller. Both are oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct RolePeriods {
    pub(super) brokers: Vec<Period>,
    pub(super) controllers: Vec<Period>,
}

impl RolePeriods {
    /// When it was true on any of these nodes. The periods do not overlap.
    pub(super) fn on(&self, deciders: Deciders) -> Vec<Period> {
        match deciders {
            Deciders::Brokers => self.brokers.clone(),
            Deciders::Controller => self.controllers.clone(),
            Deciders::Both if self.are_alike() => self.brokers.clone(),
            Deciders::Both => {
                let mut periods = self.brokers.clone();
                for period in &self.controllers {
                    periods.extend(period.without(self.brokers.clone()));
                }
                periods
            }
        }
    }

    pub(super) fn are_alike(&self) -> bool {
        self.brokers == self.controllers
    }
}
