//! The page of a broker: in what it differs from the others, and what stopping it would do.

use super::marks::shows_downtime;
use super::{PageBuilder, Subject};
use crate::answers::maintenance::outage_rows::{StopDoubts, StopSummary};
use crate::answers::maintenance::outage_wording::describe_shutdown;
use crate::base::lazy::get_or_init_parallel;
use crate::base::text::{Thousands, join_with_noun};
use crate::diff::format_setting_value;
use crate::history::{BrokerPhase, ClusterHistory, IntervalKind};
use crate::image::{BrokerState, ConfigResource, FieldSet, Image, Needs, State};
use crate::kafka::codes::ConfigResourceType;
use crate::model::effective_configs::{ConfigAgreement, ConfigSource, ConfigValue, KeyComparison};
use crate::model::nodes::NodeRole;
use crate::model::{DerivedState, Id, Object, ObjectData, Value};
use crate::plan::Premises;
use crate::predict::outage::{Component, FailedComponents, Outage};
use crate::render::lanes::{Lane, LaneState};
use crate::render::{Link, Page, Row, RowValue, Tone};
use std::collections::BTreeMap;
use std::sync::OnceLock;

const BAR_WIDTH: u64 = 12;

/// How many partitions the brokers that are up lead.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LeaderBalance {
    pub(crate) median: u64,
    pub(crate) max: u64,
    /// Whether some leaders are unknown, so that each count is a lower bound.
    is_partial: bool,
}

impl LeaderBalance {
    pub(crate) fn new(derived: &DerivedState<'_>) -> Self {
        let brokers = derived.state().image().cluster().brokers().values();
        let up = brokers.filter(|broker| broker.state() == BrokerState::Active);
        let counts: Vec<u64> = up.map(|it| derived.broker_load(it.id).leader_count).collect();
        Self {
            max: counts.iter().copied().max().unwrap_or(0),
            median: median(counts),
            is_partial: derived.lacks_in_partitions(FieldSet::LEADER),
        }
    }

    /// Whether a count is off by more than half. A few partitions cannot be spread evenly.
    pub(crate) fn is_outlier(self, leader_count: u64) -> bool {
        const MIN_DIFFERENCE: u64 = 5;
        !self.is_partial
            && leader_count.abs_diff(self.median) > (self.median / 2).max(MIN_DIFFERENCE)
    }

    /// `1,200`, or `>=1,200` for a lower bound.
    pub(crate) fn describe_count(self, leader_count: u64) -> String {
        format!("{}{}", if self.is_partial { ">=" } else { "" }, Thousands(leader_count))
    }

    pub(crate) fn value_of_count(self, leader_count: u64) -> Value {
        if self.is_partial { Value::AtLeast(leader_count) } else { Value::Int(leader_count as i64) }
    }
}

fn median(mut counts: Vec<u64>) -> u64 {
    counts.sort_unstable();
    counts.get(counts.len().saturating_sub(1) / 2).copied().unwrap_or(0)
}

/// The cluster without a broker's process, as `whatif` predicts it. `None` if there is no such
/// node.
pub(crate) fn simulate_stop<'a>(
    broker: i32,
    state: &'a State,
    premises: &'a Premises,
) -> Option<Outage<'a>> {
    let cluster = premises.serving_cluster(state);
    Some(Outage::simulate(&cluster, node_failure(broker, cluster.image)?))
}

fn node_failure(broker: i32, image: &Image) -> Option<FailedComponents> {
    FailedComponents::resolve(image, &[], &[Component::Node(broker)]).ok()
}

/// What stopping each broker of one state would do.
///
/// A simulation reads every partition, which is too slow for each move of the cursor. So the first
/// page simulates all brokers in one pass, and keeps only the text.
#[derive(Debug)]
pub(crate) struct StopPredictions {
    pub(crate) premises: Premises,
    doubts: StopDoubts,
    /// Set if no other broker's page will be shown.
    only_brokers: Option<Vec<i32>>,
    sections_by_broker: OnceLock<BTreeMap<i32, StopSection>>,
}

#[derive(Debug)]
struct StopSection {
    title: &'static str,
    body: Page,
}

impl StopPredictions {
    pub(crate) fn new(premises: Premises, doubts: StopDoubts) -> Self {
        Self { premises, doubts, only_brokers: None, sections_by_broker: OnceLock::new() }
    }

    /// Leaves out the brokers that are not among these subjects.
    pub(crate) fn limit_to(&mut self, subjects: &[Subject]) {
        let ids = subjects.iter().filter_map(|subject| match subject {
            Subject::Broker(id) | Subject::Controller(id) => Some(*id),
            _ => None,
        });
        self.only_brokers = Some(ids.collect());
    }

    fn section(&self, broker: i32, derived: &DerivedState<'_>) -> Option<&StopSection> {
        get_or_init_parallel(&self.sections_by_broker, || self.simulate_all(derived)).get(&broker)
    }

    fn simulate_all(&self, derived: &DerivedState<'_>) -> BTreeMap<i32, StopSection> {
        let cluster = self.premises.serving_cluster(derived.state());
        let mut ids = Vec::new();
        let mut failures = Vec::new();
        for &id in derived.state().image().cluster().brokers().keys() {
            if self.only_brokers.as_ref().is_none_or(|only| only.contains(&id))
                && let Some(failed) = node_failure(id, cluster.image)
            {
                ids.push(id);
                failures.push(failed);
            }
        }

        let mut sections = BTreeMap::new();
        for (id, outage) in ids.into_iter().zip(Outage::simulate_each(&cluster, &failures)) {
            let is_down = outage.includes_fenced_broker();
            let title = if is_down { "If its data is lost" } else { "If it stops" };
            let body = describe_stop(id, &outage, self, derived);
            sections.insert(id, StopSection { title, body });
        }
        sections
    }
}

fn describe_stop(
    broker: i32,
    outage: &Outage<'_>,
    StopPredictions { premises, doubts, .. }: &StopPredictions,
    derived: &DerivedState<'_>,
) -> Page {
    let mut body = Page::default();
    match StopSummary::new(outage, premises, doubts, derived.state().image().is_incomplete()) {
        StopSummary::Unknown(reason) => body.note(reason),
        StopSummary::Refused(reason) => body.line(reason, Tone::Error),
        StopSummary::Predicted { effect, details } => {
            let mut effect = Row::from(effect);
            if !outage.affected_partitions.is_empty() {
                effect = effect.with_link(Link::Outage(broker));
            }
            let mut rows = vec![effect];
            rows.extend(details.into_iter().map(Row::from));
            body = rows.into();
            if let Some(note) = describe_shutdown(premises) {
                body.note(note);
            }
        }
    }
    body
}

impl<'a> PageBuilder<'_, 'a> {
    pub(super) fn broker_page(&self, id: i32) -> Option<Page> {
        let object = self.derived.object(Id::Broker(id))?;
        let history = self.read_history();

        let mut page = Page::default();
        self.add_broker_state(id, &object, &mut page);
        self.add_stopped_cluster_note(&mut page);
        self.add_caveat(&mut page);

        let differences = self.config_difference_rows(id);
        if !differences.is_empty() {
            page.wide_section("Configs that differ", differences.into());
        }
        if let Some(predictions) = self.options.stop_predictions
            && let Some(section) = predictions.section(id, self.derived)
        {
            page.section(section.title, section.body.clone());
        }
        page.section("Load", self.load_rows(id, &object).into());
        page.section("Node", self.node_rows(id, &object).into());
        page.section("Dynamic configs", self.broker_config_rows(id).into());

        if let Some(history) = history {
            self.add_history(&history, vec![uptime_lane(id, &history)], &mut page);
        }
        Some(page)
    }

    fn add_broker_state(&self, id: i32, object: &Object<'a>, page: &mut Page) {
        let Some(phase) = self.known(self.view().phase(id)).flatten() else {
            let state = match self.view().has_broker(id) {
                Ok(_) => "it is unknown whether it is up",
                Err(_) => "it is unknown whether it is registered",
            };
            return self.add_state("?", state, Tone::Dim, page);
        };

        let began = self.derived.time_of_record(object, |object| match object.data() {
            ObjectData::Broker(broker) => Some(phase.first_record(broker)),
            _ => None,
        });
        if phase == BrokerPhase::Down && shows_downtime(self.marks()) {
            return;
        }

        let (symbol, tone) = match phase {
            BrokerPhase::Up => ("●", Tone::Added),
            BrokerPhase::Down => ("✗", Tone::Error),
            _ => ("!", Tone::Warning),
        };
        self.add_state(symbol, &format!("{}{}", phase.label(), self.since(began)), tone, page);
    }

    fn broker_config_rows(&self, broker: i32) -> Vec<Row> {
        let configs = self.derived.broker_configs();
        let mut rows = self.dynamic_config_rows(ConfigResourceType::BROKER, &broker.to_string());
        if !self.knows(Needs::BrokerConfigs) {
            return rows;
        }

        for row in &mut rows {
            let chain = configs.chain(broker, &row.label);
            let link = chain.links().iter().find(|link| link.setting.key == row.label);
            if let Some(why) = link.and_then(|link| link.why_ignored.as_ref()) {
                row.text += &format!("; ignored: {why}");
            }
        }
        rows
    }

    fn config_difference_rows(&self, broker: i32) -> Vec<Row> {
        if !self.knows(Needs::BrokerConfigs) {
            return Vec::new();
        }

        let keys = self.derived.differing_broker_configs().iter();
        let mut rows: Vec<Row> = keys.filter_map(|key| self.difference_row(broker, key)).collect();
        let omitted = rows.len().saturating_sub(self.row_limit());
        rows.truncate(self.row_limit());
        if let Some(more) = Row::and_n_more(omitted as u64) {
            rows.push(self.link_unless_removed(more, "/image/configs"));
        }
        rows
    }

    /// `None` if the broker has the most common value, or if its value is unknown.
    fn difference_row(&self, broker: i32, comparison: &KeyComparison) -> Option<Row> {
        let key = &comparison.key;
        if comparison.agreement == ConfigAgreement::Unknown {
            return None;
        }
        let is_effective = comparison.differs();
        let groups =
            if is_effective { &comparison.effective_groups } else { &comparison.static_groups };
        let group = groups.iter().find(|group| group.brokers.contains(&broker))?;
        let others = groups.iter().find(|others| others.value != group.value)?;
        if group.brokers.len() > others.brokers.len() || !group.value.is_comparable() {
            return None;
        }

        let mut chain = self.derived.broker_configs().chain(broker, key);
        if !is_effective {
            chain = chain.without_dynamic();
        }
        let source = chain.winner().map(|link| link.setting.source);
        let written_key = chain.winner().map_or(&**key, |link| &link.setting.key).into();
        let dynamic_resource = match source {
            Some(ConfigSource::Broker) => Some(broker.to_string().into()),
            Some(ConfigSource::ClusterDefault) => Some("".into()),
            _ => None,
        };
        let id = if let Some(name) = dynamic_resource {
            let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name };
            Id::Config(resource, written_key)
        } else {
            Id::StaticConfig(broker, written_key)
        };

        let show = |value: &ConfigValue| format_setting_value(key, &Value::Text(value.to_string()));
        let kind = if matches!(id, Id::Config(..)) { "dynamic" } else { "static" };
        // A value from a file has no date, and no place in the tree.
        let is_in_log =
            source != Some(ConfigSource::File) && self.derived.object(id.clone()).is_some();
        let since =
            if is_in_log { self.since(self.last_change(id.clone())) } else { String::new() };
        let mut text = format!("{}{since} ({kind})", show(&group.value));
        let configs = self.derived.broker_configs();
        let are_brokers = others.brokers.iter().all(|id| configs.role(*id) == NodeRole::Broker);
        let brokers = join_with_noun(if are_brokers { "broker" } else { "node" }, &others.brokers);
        text += &format!("; {} on {brokers}", show(&others.value));
        let row = if is_effective {
            Row::new(&**key, text).with_tone(Tone::Warning)
        } else {
            Row::new(&**key, text + "; overridden").with_tone(Tone::Dim)
        };

        let value = match &group.value {
            ConfigValue::Text(text) => Some(text.clone()),
            _ => None,
        };
        let row = row.with_value(RowValue::config(key, value));

        Some(if is_in_log { self.link_to_object(row, id) } else { row })
    }

    fn load_rows(&self, id: i32, object: &Object<'a>) -> Vec<Row> {
        let rows = if self.knows(Needs::Health) {
            self.compare_load(id)
        } else {
            self.field_rows(object, &[("Leaders", "leads"), ("Replicas", "replicaCount")])
        };

        let conditions = [format!("leader = {id}"), format!("{id} in replicas")];
        let rows = rows.into_iter().zip(&conditions);
        rows.map(|(row, condition)| self.link_unless_removed(row, Link::Partitions(condition)))
            .collect()
    }

    /// Its leaders and its replicas, beside those of the other brokers.
    fn compare_load(&self, id: i32) -> Vec<Row> {
        let load = self.derived.broker_load(id);
        let balance = LeaderBalance::new(self.derived);
        let share = describe_share(load.leader_count, balance.median, balance.max);
        let mut leaders = Row::new("Leaders", share);
        if self.view().phase(id) == Ok(Some(BrokerPhase::Up))
            && balance.is_outlier(load.leader_count)
        {
            leaders = leaders.with_tone(Tone::Warning);
        }

        let ids = self.image().cluster().brokers().keys();
        let counts: Vec<u64> = ids.map(|id| self.derived.broker_load(*id).replica_count).collect();
        let max = counts.iter().copied().max().unwrap_or(0);
        let replicas =
            Row::new("Replicas", describe_share(load.replica_count, median(counts), max));
        vec![leaders, replicas]
    }

    fn node_rows(&self, id: i32, object: &Object<'a>) -> Vec<Row> {
        let mut rows = self.address_rows(object.id());
        let fields = [
            ("Rack", "rack"),
            ("Release", "release"),
            ("Directories", "logDirs"),
            ("Cordoned", "cordonedLogDirs"),
        ];
        rows.extend(self.field_rows(object, &fields));

        if self.image().cluster().controllers().contains_key(&id) {
            let controller = Subject::Controller(id);
            rows.push(Row::new("Other role", controller.title()).with_link(controller.to_string()));
        }
        if self.view().reports_static_configs(id).is_ok()
            && !self.derived.broker_configs().knows_static_configs(id)
        {
            let text = "its static configs: add --server-properties";
            rows.push(Row::new("Not checked", text).with_tone(Tone::Dim));
        }
        rows
    }
}

/// The topics that are hit worst, and how many others are hit.
/// `■■■■········ 4,000; the median is 4,000`.
fn describe_share(count: u64, median: u64, max: u64) -> String {
    let filled = (count * BAR_WIDTH).div_ceil(max.max(1)).min(BAR_WIDTH);
    let bar = "■".repeat(filled as usize) + &"·".repeat((BAR_WIDTH - filled) as usize);
    format!("{bar} {}; the median is {}", Thousands(count), Thousands(median))
}

fn uptime_lane(broker: i32, history: &ClusterHistory) -> Lane {
    let mut lane = Lane::new("up");
    for (id, start, end) in history.unknown_phases() {
        if id == broker {
            lane.add(LaneState::Unproven, start, end);
        }
    }
    for interval in &history.intervals {
        let state = match interval.kind {
            IntervalKind::Broker { state: BrokerPhase::Up, .. } => LaneState::Up,
            IntervalKind::Broker { state: BrokerPhase::Down, .. } => LaneState::Down,
            IntervalKind::Broker { .. } => LaneState::Degraded,
            _ => continue,
        };
        lane.add(state, interval.start, interval.end);
    }
    lane
}
