//! The configs of all brokers side by side, those that differ first. The details show where each
//! value comes from.
//!
//! ```text
//!    key                  most brokers          others         in force
//!  ! num.io.threads       8 on brokers 1 and 2  2 on broker 3  differs
//!    min.insync.replicas  2 on brokers 1 and 3  1 on broker 2  2 everywhere: cluster default
//! ```

use super::View;
use super::list_view::{ListRow, ListView, Listing};
use crate::base::text::{counted, humanize_config_value, join_and, join_with_noun};
use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::model::Id;
use crate::model::effective_configs::{
    BrokerConfigs, BrokersWithValue, ConfigAgreement, ConfigLayer, ConfigSource, KeyComparison,
    Setting,
};
use crate::model::nodes::{EventTime, NodeHistory};
use crate::query::tree::Node;
use crate::render::time_axis::{format_since, short_event_time, short_time};
use crate::render::{self, Page, Tone};
use crate::tui::data::context::Context;
use crate::tui::keymap::Command;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;
use itertools::Itertools as _;

/// The most brokers whose chains the details of a key show.
const MAX_BROKERS_IN_DETAILS: usize = 6;
/// More brokers with the same value are counted.
const MAX_NAMED_BROKERS: usize = 3;

pub(super) fn open() -> Box<dyn View> {
    ListView::open("Broker configs", columns(), &[Command::ToggleShowAll], load)
}

/// Only the row of one key.
pub(crate) fn open_key(name: String) -> Box<dyn View> {
    ListView::open("Broker config", columns(), &[], move |ctx, _, progress| {
        let layer_renderer = ConfigLayerRenderer::new(ctx, progress)?;
        let keys = layer_renderer.configs.compare_all();
        let named = keys.iter().filter(|key| *key.key == *name);
        let rows = named.map(|key| key_row(key, &layer_renderer)).collect();
        let listing = Listing::new(rows, "No broker sets it.").with_summary(&name);
        Some(listing.with_command_line("list effective-configs"))
    })
}

fn columns() -> Vec<Column> {
    vec![
        Column::name("key"),
        Column::text("majority"),
        Column::text("others").with_status_color(),
        Column::text("effective"),
    ]
}

fn key_row(key: &KeyComparison, layer_renderer: &ConfigLayerRenderer<'_>) -> ListRow {
    let status =
        if key.agreement == ConfigAgreement::Differs { Status::Warning } else { Status::Plain };
    let mut groups = key.displayed_groups().iter().map(|group| describe_group(&key.key, group));
    let majority = groups.next().unwrap_or_default();
    let others = groups.join("; ");

    ListRow::new(status, [&*key.key, &majority, &others, &key.describe_effective()]).with_details(
        &*key.key,
        layer_renderer.comparison_page(key),
        None,
    )
}

/// `8 on brokers 1 and 2`.
fn describe_group(key: &str, group: &BrokersWithValue) -> String {
    let value = with_unit(key, &group.value.to_string());
    if group.brokers.len() > MAX_NAMED_BROKERS {
        return format!("{value} on {} brokers", group.brokers.len());
    }
    format!("{value} on {}", join_with_noun("broker", &group.brokers))
}

/// `7 days (604800000)`. The number stays, since two that differ may be rounded alike.
pub(super) fn with_unit(key: &str, value: &str) -> String {
    match humanize_config_value(key, value) {
        Some(amount) => format!("{amount} ({value})"),
        None => value.to_owned(),
    }
}

fn load(ctx: &Context, shows_all: bool, progress: &TaskProgress) -> Option<Listing> {
    let image = ctx.state.image();
    let layer_renderer = ConfigLayerRenderer::new(ctx, progress)?;
    let keys = layer_renderer.configs.compare_all();
    let differing =
        keys.iter().filter(|key| key.agreement <= ConfigAgreement::DiffersOverridden).count();
    // With nothing that differs, there is room for the rest.
    let shows_all = shows_all || differing == 0;
    let mut rows = Vec::new();
    for key in keys.iter().take(if shows_all { keys.len() } else { differing }) {
        progress.continue_unless_canceled()?;
        rows.push(key_row(key, &layer_renderer));
    }
    if !shows_all && keys.len() > differing {
        rows.push(ListRow::hint(&format!("Press a to show {} more.", keys.len() - differing)));
    }
    let brokers = image.cluster().brokers();
    let unknown: Vec<i32> = brokers
        .keys()
        .copied()
        .filter(|id| !layer_renderer.configs.knows_static_configs(*id))
        .collect();
    let verb = if differing == 1 { "differs" } else { "differ" };
    let counts = format!("{differing} of {} {verb}", counted(keys.len(), "key", "keys"));
    let summary = match unknown.len() {
        _ if keys.is_empty() => "unknown".to_owned(),
        0 if brokers
            .keys()
            .any(|id| layer_renderer.configs.reported_static_configs(*id).is_none()) =>
        {
            format!("{counts}; from server.properties")
        }
        0 => counts,
        count if count == brokers.len() => format!("{counts}; static configs unknown"),
        _ => format!("{counts}; static configs of {} unknown", join_and(&unknown)),
    };
    let empty = "No broker reported its static configs. Pass their files with --server-properties.";
    Some(
        Listing::new(rows, empty)
            .with_summary(summary)
            .with_command_line("list config-differences"),
    )
}

/// Explains where the values of brokers come from.
pub(super) struct ConfigLayerRenderer<'w> {
    pub(super) configs: BrokerConfigs<'w>,
    history: &'w NodeHistory,
    ctx: &'w Context,
    progress: TaskProgress,
}

impl<'w> ConfigLayerRenderer<'w> {
    /// None if canceled.
    pub(super) fn new(ctx: &'w Context, progress: &TaskProgress) -> Option<Self> {
        let configs = BrokerConfigs::new(ctx.state.image(), &ctx.input.server_properties);
        let history = ctx.kafka_node_history(progress)?;
        Some(Self { configs, history, ctx, progress: progress.clone() })
    }

    /// A chain for each value, the rarest first.
    fn comparison_page(&self, key: &KeyComparison) -> Page {
        let mut page = Page::default();
        let overriding = key.dynamic_overrides.get(&ConfigSource::Broker).into_iter().flatten();
        let one_per_value =
            key.displayed_groups().iter().rev().filter_map(|group| group.brokers.first());
        for broker in overriding.chain(one_per_value).unique().take(MAX_BROKERS_IN_DETAILS) {
            page.blank_line();
            page.line(format!("On broker {broker}"), Tone::Heading);
            page.rows(self.layer_rows(*broker, &key.key));
        }
        page
    }

    /// The value as it may be shown.
    pub(super) fn display_value(&self, setting: &Setting) -> String {
        let revealed = setting
            .value
            .clone()
            .filter(|value| self.ctx.tree().reveals_secrets() && !value.is_empty());
        let value = revealed.unwrap_or_else(|| self.configs.display_value(setting).to_string());
        with_unit(&setting.key, &value)
    }

    /// The four places where a broker looks for a key.
    pub(super) fn layer_rows(&self, broker: i32, key: &str) -> Vec<render::Row> {
        let row = |link: ConfigLayer| {
            let label = format!("{} {}", if link.is_effective { "▶" } else { " " }, link.label());
            let Some(setting) = &link.setting else {
                let is_unknown = link.source == ConfigSource::BrokerStatic;
                return render::Row::new(
                    label,
                    if is_unknown { "not reported" } else { "not set" },
                )
                .with_tone(Tone::Dim);
            };
            let origin = self
                .describe_origin(broker, setting)
                .map(|origin| format!(", {origin}"))
                .unwrap_or_default();
            let row = render::Row::new(label, self.display_value(setting) + &origin)
                .with_tone(link.is_effective.then_some(Tone::Heading));
            render::Row {
                link: setting_node(setting, "", broker).map(|node| self.ctx.tree().path(&node)),
                ..row
            }
        };
        self.configs.layers(broker, key).map(row).into()
    }

    fn describe_origin(&self, broker: i32, setting: &Setting) -> Option<String> {
        let since = |since: EventTime| short_event_time(since, self.ctx.time_with_obvious_date());
        Some(match setting.source {
            ConfigSource::File => format!("in {}", self.configs.properties_path(broker)?.display()),
            ConfigSource::BrokerStatic => {
                match self.history.last_static_config_change(broker, &setting.key)? {
                    (when, Some(before)) => {
                        format!(
                            "reported on startup, {}; it was {} before",
                            since(when),
                            self.display_value(&before)
                        )
                    }
                    (when, None) => {
                        format!("reported since {}", since(EventTime { is_exact: true, ..when }))
                    }
                }
            }
            _ => {
                let id = setting_node(setting, "", broker)?.object_id()?;
                let lifetime = self.ctx.with_derived_state(&self.progress, |derived| {
                    derived.lifetime(&derived.object(id)?)
                })??;
                let today = self.ctx.time_with_obvious_date();
                format_since(lifetime.changed, |time| short_time(time, today))
            }
        })
    }
}

/// The tree node of a setting of a topic or broker, if the log has one.
pub(super) fn setting_node(setting: &Setting, topic: &str, broker: i32) -> Option<Node> {
    let key = || setting.key.as_str().into();
    let dynamic = |kind: ConfigResourceType, name: &str| {
        Id::Config(ConfigResource { kind: kind.0, name: name.into() }, key())
    };
    Some(Node::Object(match setting.source {
        ConfigSource::Topic => dynamic(ConfigResourceType::TOPIC, topic),
        ConfigSource::Broker => dynamic(ConfigResourceType::BROKER, &broker.to_string()),
        ConfigSource::ClusterDefault => dynamic(ConfigResourceType::BROKER, ""),
        ConfigSource::BrokerStatic => Id::StaticConfig(broker, key()),
        ConfigSource::File | ConfigSource::Default => return None,
    }))
}
