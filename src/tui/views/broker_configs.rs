//! The effective configs of all brokers as a grid, those that differ first. The details show where
//! each value comes from.
//!
//! ```text
//!    key                  1   2   3
//!  ! num.io.threads       8   8   2
//!    min.insync.replicas  2*  2*  2*  static values differ
//! ```

use super::View;
use super::list_view::{ListRow, ListView, Listing};
use super::table::TableView;
use crate::base::sort::sorted_by_key;
use crate::base::text::{
    counted, display_width, escape, humanize_config_value, join_examples, truncate_middle,
};
use crate::image::{ConfigResource, Needs};
use crate::kafka::codes::ConfigResourceType;
use crate::model::effective_configs::{
    BrokerConfigs, ConfigLink, ConfigSource, ConfigValue, KeyComparison, NOT_READ, Setting,
    setting_name, synonyms_of,
};
use crate::model::nodes::{EventTime, NodeHistory, format_since};
use crate::model::{Id, Kind};
use crate::query::table::quote_value;
use crate::query::tree::Node;
use crate::render::config_grid::{
    ConfigCell, ConfigGrid, ConfigRow, MAX_GRID_WIDTH, format_id_ranges,
};
use crate::render::time_axis::{short_event_time, short_time};
use crate::render::{self, Page, RowValue, Tone};
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::{CopyItem, config_items};
use crate::tui::keymap::Command;
use crate::tui::task::TaskProgress;
use crate::tui::theme::{self, Status};
use crate::tui::widgets::grid::Column;
use itertools::Itertools as _;
use ratatui::text::{Line, Span};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The most chains that the details of a key show.
const MAX_GROUPS_IN_DETAILS: usize = 6;
/// The most values of a key that the copy menu offers.
const MAX_COPIED_VALUES: usize = 3;
/// The room that the most common value leaves for the exceptions, with the gaps between columns.
const MIN_EXCEPTIONS_WIDTH: usize = 22;
/// A longer value would push the IDs of its brokers out of the row.
const MAX_ODD_VALUE_WIDTH: usize = 30;
/// The most common value is never cut to less than this.
const MIN_VALUE_WIDTH: usize = 10;

pub(super) fn open() -> Box<dyn View> {
    ListView::open("Broker configs", vec![Column::key("key")], &[Command::ToggleShowAll], load)
        .needing(Needs::BrokerConfigs)
        .with_conditions_on(TableView::new(Kind::EffectiveConfig))
}

/// Only the row of one key.
pub(crate) fn open_key(name: String) -> Box<dyn View> {
    let condition = format!("name = {}", quote_value(&name));
    let table = TableView::new_where(Kind::EffectiveConfig, &name, condition);
    ListView::open("Broker config", vec![Column::key("key")], &[], move |ctx, _, progress| {
        let layer_renderer = ConfigLayerRenderer::new(ctx, progress)?;
        let keys = [layer_renderer.configs.compare(&name)];
        let grid = ConfigGrid::new(&keys);
        let listing = grid_listing(&grid, Vec::from_iter(&grid.rows), &layer_renderer)?;
        Some(listing.with_summary(&name).with_command_line("list effective-configs"))
    })
    .needing(Needs::BrokerConfigs)
    .with_conditions_on(table)
}

/// None if canceled.
fn grid_listing(
    grid: &ConfigGrid<'_>,
    rows: Vec<&ConfigRow<'_>>,
    layer_renderer: &ConfigLayerRenderer<'_>,
) -> Option<Listing> {
    let fits = grid.fits();
    let mut columns = vec![Column::key("key")];
    if fits {
        columns.extend(grid.headings().map(|heading| Column::value(&heading)));
        columns.push(Column::text("remark").with_hidden_title());
    } else {
        columns.extend([Column::whole("most"), Column::wrapped("except")]);
    }

    let key_width = rows.iter().map(|row| display_width(&row.comparison.key)).max().unwrap_or(0);
    let value_width =
        MAX_GRID_WIDTH.saturating_sub(key_width + MIN_EXCEPTIONS_WIDTH).max(MIN_VALUE_WIDTH);
    let mut list_rows = Vec::new();
    for row in &rows {
        layer_renderer.progress.continue_unless_canceled()?;
        let cells = if fits { grid_cells(row) } else { exception_cells(row, value_width) };
        list_rows.push(key_row(row, cells, layer_renderer));
    }

    let empty = "No broker reported its static configs. Pass their files with --server-properties.";
    let legend = if fits { legend(&rows) } else { String::new() };
    Some(Listing { columns: Some(columns), legend, ..Listing::new(list_rows, empty) })
}

/// What the headings and the signs in these rows mean.
fn legend(rows: &[&ConfigRow<'_>]) -> String {
    let mut cells = rows.iter().flat_map(|row| &row.cells);
    let mut parts = Vec::new();
    if !rows.is_empty() {
        parts.push("columns are node IDs");
    }
    if cells.clone().any(|cell| cell.is_dynamic) {
        parts.push("* dynamic");
    }
    if cells.any(ConfigCell::is_unknown) {
        parts.push("? static value unknown");
    }
    parts.join(" · ")
}

fn grid_cells(row: &ConfigRow<'_>) -> Vec<Line<'static>> {
    let mut cells: Vec<_> = row.cells.iter().map(value_cell).collect();
    cells.push(Span::styled(row.remark(), theme::DIM).into());
    cells
}

fn exception_cells(row: &ConfigRow<'_>, value_width: usize) -> Vec<Line<'static>> {
    let exceptions = row.exceptions(MAX_ODD_VALUE_WIDTH);
    let most = truncate_middle(&escape(&exceptions.most), value_width);

    let mut others = exceptions.others;
    others.push(row.remark());
    others.retain(|text| !text.is_empty());
    let style = if row.differs { theme::ODD_VALUE } else { theme::DIM };
    vec![most.into(), Span::styled(escape(&others.join("; ")).into_owned(), style).into()]
}

fn key_row(
    row: &ConfigRow<'_>,
    cells: Vec<Line<'static>>,
    layer_renderer: &ConfigLayerRenderer<'_>,
) -> ListRow {
    let key = &*row.comparison.key;
    let status = if row.differs { Status::Warning } else { Status::Plain };
    let marks = layer_renderer.ctx.marks().map_or(&[][..], |marks| marks.of_broker_config(key));
    let mut list_row = ListRow::new(status.with_mark(marks.first()), [key]);
    list_row.grid_row.cells.extend(cells);

    let items = copy_items(row.comparison, layer_renderer);
    let mut details = Page::default();
    details.add_marks(marks);
    details.append(layer_renderer.comparison_page(row.comparison));
    let mut texts = Vec::from_iter(row.cells.iter().map(ConfigCell::text));
    texts.extend(synonyms_of(key).iter().map(ToString::to_string));
    let list_row = list_row.with_copy_items(items).with_search_texts(texts);
    list_row.with_details(key, details, None).with_history(history_terms(None, key))
}

/// What selects the changes to a config of one broker or of all, in any layer and unit. In braces,
/// a name need not occur in the log.
pub(super) fn history_terms(broker: Option<i32>, key: &str) -> Vec<String> {
    let keys = match synonyms_of(key) {
        [] => key.to_owned(),
        synonyms => synonyms.join(","),
    };
    let (node, node_or_default) = match broker {
        Some(id) => (id.to_string(), format!("{{{id},}}")),
        None => ("*".to_owned(), "*".to_owned()),
    };
    vec![
        format!("static-config:{node}/{{{keys}}}"),
        format!("config:BROKER:{node_or_default}/{{{keys}}}"),
    ]
}

/// The key, and each value with the first broker that has it.
fn copy_items(key: &KeyComparison, layer_renderer: &ConfigLayerRenderer<'_>) -> Vec<CopyItem> {
    let mut items = vec![CopyItem::new("name", &key.key)];
    for group in key.effective_groups.iter().take(MAX_COPIED_VALUES) {
        let broker = group.brokers[0];
        let value = layer_renderer.plain_value(broker, &key.key);
        for mut item in config_items(&key.key, value.as_deref()) {
            if key.effective_groups.len() > 1 {
                item.label += &format!(" on {} {broker}", layer_renderer.configs.role(broker));
            }
            items.push(item);
        }
    }
    items
}

fn value_cell(cell: &ConfigCell<'_>) -> Line<'static> {
    let style = if cell.is_odd {
        theme::ODD_VALUE
    } else if cell.is_unknown() || !cell.is_compared() {
        theme::DIM
    } else {
        theme::TEXT
    };
    let value = Span::styled(escape(&cell.text()).into_owned(), style);
    if cell.is_dynamic { value + Span::styled("*", theme::DIM) } else { value.into() }
}

/// `7 days (604800000)`. The number stays, since two that differ may be rounded alike.
pub(super) fn with_unit(key: &str, value: &str) -> String {
    match humanize_config_value(key, value) {
        Some(amount) => format!("{amount} ({value})"),
        None => value.to_owned(),
    }
}

fn load(ctx: &Context, shows_all: bool, progress: &TaskProgress) -> Option<Listing> {
    let layer_renderer = ConfigLayerRenderer::new(ctx, progress)?;
    let keys = layer_renderer.configs.compare_all();
    let grid = ConfigGrid::new(&keys);

    // With nothing that differs, there is room for the rest.
    let mut rows = Vec::from_iter(&grid.rows);
    let severity = |row: &ConfigRow<'_>| {
        Some(ctx.marks()?.of_broker_config(&row.comparison.key).first()?.severity)
    };
    let is_listed = |row: &&ConfigRow<'_>| row.is_notable() || severity(row).is_some();
    rows.sort_by_key(|row| Reverse(severity(row)));
    if !shows_all && rows.iter().any(is_listed) {
        rows.retain(is_listed);
    }
    let hidden = grid.rows.len() - rows.len();
    let mut listing = grid_listing(&grid, rows, &layer_renderer)?;
    if hidden > 0 {
        listing.rows.add_hint(&format!("Press a to show {hidden} more."));
    }

    let summary = summarize(&grid, &layer_renderer.configs, ctx);
    Some(listing.with_summary(summary).with_command_line("list config-differences"))
}

/// How many keys differ, and where the static values come from.
fn summarize(grid: &ConfigGrid<'_>, configs: &BrokerConfigs<'_>, ctx: &Context) -> String {
    let brokers = Vec::from_iter(ctx.state.image().cluster().brokers().keys().copied());
    let unknown = Vec::from_iter(brokers.iter().filter(|id| !configs.knows_static_configs(**id)));
    let counts = grid.summary();
    if grid.rows.is_empty() {
        "unknown".to_owned()
    } else if unknown.len() == brokers.len() {
        format!("{}; static configs unknown", counted(grid.rows.len(), "key", "keys"))
    } else if !unknown.is_empty() {
        format!("{counts}; static configs of {} unknown", join_examples(unknown))
    } else if brokers.iter().any(|id| configs.reported_static_configs(*id).is_none()) {
        format!("{counts}; from server.properties")
    } else {
        counts
    }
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
        let configs = BrokerConfigs::new(ctx.state.image(), &ctx.input.server_properties)
            .doubting_corrected_files()
            .with_assumptions();
        let history = ctx.kafka_node_history(progress)?;
        Some(Self { configs, history, ctx, progress: progress.clone() })
    }

    /// A chain for each group of brokers that get the same values from the same places, the
    /// smallest group first.
    fn comparison_page(&self, key: &KeyComparison) -> Page {
        let mut groups = BTreeMap::<_, Vec<i32>>::new();
        for (index, group) in key.effective_groups.iter().enumerate() {
            for id in &group.brokers {
                let has_id = |ids: &[i32]| ids.binary_search(id).is_ok();
                let statics = key.static_groups.iter().position(|it| has_id(&it.brokers));
                let dynamic = key.dynamic_overrides.values().position(|ids| has_id(ids));
                groups
                    .entry((index, statics, dynamic, self.configs.role(*id)))
                    .or_default()
                    .push(*id);
            }
        }
        let mut groups = sorted_by_key(groups.into_values(), Vec::len);
        groups.truncate(MAX_GROUPS_IN_DETAILS);
        groups.extend(key.uncompared_groups.iter().map(|group| group.brokers.clone()));

        let mut page = Page::default();
        for ids in groups {
            let mut heading = format!("On {} {}", self.configs.role(ids[0]), ids[0]);
            if ids.len() > 1 {
                heading += &format!(" (the same on {})", format_id_ranges(&ids[1..]));
            }
            page.blank_line();
            page.line(heading, Tone::Heading);
            page.rows(self.layer_rows(ids[0], &key.key));
        }
        page
    }

    /// A broker's effective value as a command takes it. None if it is unknown, unset or masked.
    pub(super) fn plain_value(&self, broker: i32, key: &str) -> Option<String> {
        self.unmasked_value(&self.configs.effective_setting(broker, key)?)
    }

    fn unmasked_value(&self, setting: &Setting) -> Option<String> {
        if self.ctx.tree().reveals_secrets() {
            return setting.value.clone();
        }
        match self.configs.display_value(setting) {
            ConfigValue::Text(text) => Some(text),
            _ => None,
        }
    }

    /// The value as it may be shown.
    pub(super) fn display_value(&self, setting: &Setting) -> String {
        let revealed = setting
            .value
            .clone()
            .filter(|value| self.ctx.tree().reveals_secrets() && !value.is_empty());
        let value = revealed.unwrap_or_else(|| self.configs.display_value(setting).to_string());
        with_unit(setting_name(&setting.key), &value)
    }

    /// The four places where a broker looks for a setting.
    pub(super) fn layer_rows(&self, broker: i32, key: &str) -> Vec<render::Row> {
        const LAYERS: [(&str, &[ConfigSource]); 4] = [
            ("dynamic, this node", &[ConfigSource::Broker]),
            ("dynamic, all brokers", &[ConfigSource::ClusterDefault]),
            ("static", &[ConfigSource::BrokerStatic, ConfigSource::File]),
            ("Kafka default", &[ConfigSource::Default]),
        ];
        let chain = self.configs.chain(broker, key);
        let effective = self.configs.effective_link(broker, key);

        let mut rows = Vec::new();
        for (label, sources) in LAYERS {
            let links = chain.links().iter().filter(|link| sources.contains(&link.setting.source));
            let Some(link) = links.find_or_first(|link| link.setting.value.is_some()) else {
                let is_unknown =
                    sources.contains(&ConfigSource::File) && self.configs.file(broker).is_none();
                let text = if is_unknown { "not reported" } else { "not set" };
                rows.push(render::Row::new(format!("  {label}"), text).with_tone(Tone::Dim));
                continue;
            };

            let is_effective = effective.as_ref() == Some(link);
            let label = format!("{} {label}", if is_effective { "▶" } else { " " });
            let mut row =
                render::Row::new(label, self.describe_link(broker, key, link, is_effective))
                    .with_value(RowValue::config(key, self.unmasked_value(&link.setting)))
                    .with_tone(is_effective.then_some(Tone::Heading));
            row.link =
                setting_node(&link.setting, "", broker).map(|node| self.ctx.tree().path(&node));
            rows.push(row);
        }
        rows
    }

    fn describe_link(
        &self,
        broker: i32,
        key: &str,
        link: &ConfigLink,
        is_effective: bool,
    ) -> String {
        let setting = &link.setting;
        let mut text = self.display_value(setting);
        if setting.key != key && setting.source != ConfigSource::Default {
            text += &format!(", as {}", setting.key);
        }
        if let Some(origin) = self.describe_origin(broker, setting) {
            text += &format!(", {origin}");
        }

        if let Some(why) = &link.why_ignored {
            text += &format!("; ignored: {why}");
        } else if is_effective && !link.is_shown() {
            text += "; assumed";
        } else if setting.source == ConfigSource::File && !self.configs.is_read(broker, key) {
            text += &format!("; {NOT_READ}");
        }
        text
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
                            with_unit(
                                &before.key,
                                &self.configs.display_value(&before).to_string()
                            )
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
