//! The page of a present or former controller: its role, and the upgrades that it blocks.

use super::history::add_period;
use super::{PageBuilder, ProblemMarks, Subject};
use crate::history::{ClusterHistory, IntervalKind};
use crate::image::Needs;
use crate::kafka::codes::ConfigResourceType;
use crate::model::Id;
use crate::model::known::{Known, KnownImage};
use crate::model::nodes::{ControllerEvent, ControllerLifecycle, ControllerState};
use crate::render::lanes::{Lane, LaneState};
use crate::render::{Page, Row, Tone};

impl PageBuilder<'_, '_> {
    /// `None` if no record names the controller.
    pub(super) fn controller_page(&self, id: i32) -> Option<Page> {
        let lifecycle = self.derived.controller_lifecycle(id);
        if self.known(self.view().require_controller(id)).is_some() {
            return Some(self.known_controller_page(lifecycle?));
        }
        if lifecycle.is_none() {
            self.derived.object(Id::Controller(id))?;
        }

        let mut page = Page::default();
        self.add_state("?", "its state is unknown", Tone::Dim, &mut page);
        self.add_caveat(&mut page);
        page.section("Node", self.address_rows(&Id::Controller(id)).into());
        if let Some(history) = self.read_history() {
            self.add_history(&history, vec![leader_lane(id, &history)], &mut page);
        }
        Some(page)
    }

    fn known_controller_page(&self, controller: &ControllerLifecycle) -> Page {
        let (symbol, tone) = match controller.state {
            ControllerState::Leader => ("★", Tone::Added),
            ControllerState::Voter | ControllerState::RoleUnknown => ("●", Tone::Added),
            ControllerState::NotAVoter => ("!", Tone::Warning),
            ControllerState::DecommissionedVoter => ("✗", Tone::Error),
            ControllerState::Decommissioned | ControllerState::Unregistered => ("⊘", Tone::Heading),
        };
        let state = format!("{}{}", controller.state.name(), self.since(controller.state_since));
        let mut page = Page::default();
        match self.known(is_controller_down(controller, self.view(), self.options.marks)) {
            Some(true) => self.add_state(
                "✗",
                &format!("{state}, but its node is down"),
                Tone::Error,
                &mut page,
            ),
            None if tone == Tone::Added => self.add_state(
                "?",
                &format!("{state}, but its node may be down"),
                Tone::Dim,
                &mut page,
            ),
            // A follower writes no records, so the files do not show whether it runs.
            _ if tone == Tone::Added
                && controller.state != ControllerState::Leader
                && !self.options.is_state_outdated =>
            {
                self.add_state(symbol, &state, Tone::Heading, &mut page)
            }
            _ => self.add_state(symbol, &state, tone, &mut page),
        }
        self.add_caveat(&mut page);

        let mut upgrades = Vec::new();
        if let Some(blocked) = controller.describe_blocked_upgrades() {
            upgrades.push(Row::new("Effect", blocked).with_link("/image/features"));
        }
        if let Some(advice) = controller.cleanup_advice() {
            upgrades.push(Row::new("Next step", advice));
        }
        // What it blocks depends on the other nodes, and on the features.
        if self.knows(Needs::BrokerConfigs) {
            page.section("Upgrades", upgrades.into());
        }
        page.section("Node", self.controller_node_rows(controller).into());
        page.section("Dynamic configs", self.controller_config_rows(controller.id).into());

        if let Some(history) = self.read_history() {
            let lanes =
                vec![voter_lane(controller, &history), leader_lane(controller.id, &history)];
            self.add_history(&history, lanes, &mut page);
        }
        page
    }

    /// Kafka keeps the configs of a controller under its ID among those of the brokers.
    fn controller_config_rows(&self, id: i32) -> Vec<Row> {
        let mut rows = self.dynamic_config_rows(ConfigResourceType::BROKER, &id.to_string());
        for default in self.dynamic_config_rows(ConfigResourceType::BROKER, "") {
            if rows.iter().all(|row| row.label != default.label) {
                rows.push(default);
            }
        }
        rows
    }

    fn controller_node_rows(&self, controller: &ControllerLifecycle) -> Vec<Row> {
        let mut rows = self.address_rows(&Id::Controller(controller.id));
        if let Some(release) = controller.describe_release() {
            rows.push(Row::new("Release", release));
        }
        if self.image().cluster().brokers().contains_key(&controller.id) {
            let broker = Subject::Broker(controller.id);
            rows.push(Row::new("Other role", broker.title()).with_link(broker.to_string()));
        }
        rows
    }
}

/// Whether it is a voter whose node is down. Without a diagnosis, only its broker can show that.
pub(crate) fn is_controller_down(
    controller: &ControllerLifecycle,
    view: KnownImage<'_>,
    marks: Option<&ProblemMarks>,
) -> Known<bool> {
    if let Some(marks) = marks
        && view.require(Needs::Health).is_ok()
    {
        return Ok(marks.down_voters.contains(&controller.id));
    }

    // The leader has written the last record.
    if controller.state == ControllerState::Leader || !view.may_be_voter(controller.id) {
        return Ok(false);
    }
    Ok(view.is_fenced(controller.id)? && view.are_voters_combined()?)
}

fn voter_lane(controller: &ControllerLifecycle, history: &ClusterHistory) -> Lane {
    let mut lane = Lane::new("voter");
    let mut since = None;
    for &(event, time) in &controller.events {
        if event == ControllerEvent::AddedAsVoter {
            since = Some(time);
        } else if event == ControllerEvent::RemovedAsVoter && since.is_some() {
            add_period(&mut lane, since.take(), Some(time), history);
        }
    }
    if since.is_some() {
        add_period(&mut lane, since, None, history);
    }
    lane
}

fn leader_lane(controller: i32, history: &ClusterHistory) -> Lane {
    let mut lane = Lane::new("leader");
    for interval in &history.intervals {
        if let IntervalKind::QuorumLeader { id: Some(id), .. } = interval.kind
            && id.0 == controller
        {
            lane.add(LaneState::Up, interval.start, interval.end);
        }
    }
    lane
}
