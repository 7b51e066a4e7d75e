//! The page of a present or former controller: its role, and the upgrades that it blocks.

use super::history::add_period;
use super::{PageBuilder, Subject, address_rows};
use crate::history::{ClusterHistory, IntervalKind};
use crate::model::Id;
use crate::model::nodes::{ControllerEvent, ControllerLifecycle, ControllerState};
use crate::render::lanes::{Lane, LaneState};
use crate::render::{Page, Row, Tone};

impl PageBuilder<'_, '_> {
    pub(super) fn controller_page(&self, controller: &ControllerLifecycle) -> Page {
        let (symbol, tone) = match controller.state {
            ControllerState::Leader => ("★", Tone::Added),
            ControllerState::Voter | ControllerState::RoleUnknown => ("●", Tone::Added),
            ControllerState::NotAVoter => ("!", Tone::Warning),
            ControllerState::DecommissionedVoter => ("✗", Tone::Error),
            ControllerState::Decommissioned | ControllerState::Unregistered => ("⊘", Tone::Heading),
        };
        let state = format!("{}{}", controller.state.name(), self.since(controller.state_since));
        let mut page = Page::default();
        if self.options.marks.is_some_and(|marks| marks.down_voters.contains(&controller.id)) {
            self.add_state("✗", &format!("{state}, but its node is down"), Tone::Error, &mut page);
        } else {
            self.add_state(symbol, &state, tone, &mut page);
        }

        let mut upgrades = Vec::new();
        if let Some(blocked) = controller.describe_blocked_upgrades() {
            upgrades.push(Row::new("Effect", blocked).with_link("/image/features"));
        }
        if let Some(advice) = controller.cleanup_advice() {
            upgrades.push(Row::new("Next step", advice));
        }
        page.section("Upgrades", upgrades.into());
        page.section("Node", self.controller_node_rows(controller).into());

        if let Some(history) = self.read_history() {
            let lanes = vec![voter_lane(controller, &history), leader_lane(controller, &history)];
            self.add_history(&history, lanes, &mut page);
        }
        page
    }

    fn controller_node_rows(&self, controller: &ControllerLifecycle) -> Vec<Row> {
        let mut rows = Vec::new();
        if let Some(object) = self.derived.object(Id::Controller(controller.id)) {
            rows = address_rows(&object);
        }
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

fn leader_lane(controller: &ControllerLifecycle, history: &ClusterHistory) -> Lane {
    let mut lane = Lane::new("leader");
    for interval in &history.intervals {
        if let IntervalKind::QuorumLeader { id: Some(id), .. } = interval.kind
            && id.0 == controller.id
        {
            lane.add(LaneState::Up, interval.start, interval.end);
        }
    }
    lane
}
