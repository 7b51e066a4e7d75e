//! The configs in force for one broker or topic, those that somebody set first.
//!
//! ```text
//!   name                 value      source
//!   cleanup.policy       compact    this topic
//!   min.insync.replicas  2          all brokers
//!   retention.ms         604800000  default
//! ```

use super::View;
use super::broker_configs::{ConfigLayerRenderer, history_terms, setting_node, with_unit};
use super::list_view::{ListRow, ListView, Listing};
use super::table::TableView;
use crate::base::sort::sort_by_key;
use crate::base::text::join_with_noun;
use crate::image::{ConfigResource, Needs};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Scope};
use crate::kafka::releases::Release;
use crate::kafka::secrets::{REDACTED, is_secret_config};
use crate::model::effective_configs::{
    BrokerConfigs, ConfigSource, EffectiveConfigs, NO_NODE, NOT_READ, Setting, setting_name,
    synonyms_of,
};
use crate::model::{Id, Kind, Value};
use crate::query::table::quote_value;
use crate::query::tree::Node;
use crate::render::{self, Page};
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::config_items;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::grid::Column;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::sync::Arc;

/// None unless the node is or belongs to a broker or topic.
pub(crate) fn open(node: &Node, ctx: &Context) -> Option<Box<dyn View>> {
    let columns = vec![Column::key("name"), Column::text("value"), Column::text("source")];
    Some(match *node {
        Node::Object(Id::Broker(id) | Id::StaticConfig(id, _)) | Node::BrokerStaticConfigs(id) => {
            let title = format!("Configs of broker {id}");
            let condition = format!("broker = {id}");
            let table = TableView::new_where(Kind::EffectiveConfig, &title, condition.clone());
            ListView::open(&title, columns, &[], move |ctx, _, progress| {
                let layer_renderer = ConfigLayerRenderer::new(ctx, progress)?;
                let keys = layer_renderer.configs.keys(id);
                let names: BTreeSet<&str> = keys.iter().map(|key| setting_name(key)).collect();
                let rows =
                    names.iter().map(|key| broker_row(id, key, &layer_renderer, ctx)).collect();
                Some(listing(rows, "effective-configs", &condition))
            })
            .needing(Needs::BrokerConfigs)
            .with_conditions_on(table)
        }
        Node::Topic(_, id) | Node::Partition(_, id, _) => {
            let topic = ctx.state.image().topics().by_id(id)?.name().clone();
            ListView::open(&format!("Configs of {topic}"), columns, &[], move |ctx, _, progress| {
                let condition = format!("type = TOPIC and resource = {}", quote_value(&topic));
                Some(listing(topic_rows(&topic, ctx, progress)?, "configs", &condition))
            })
            .needing(Needs::BrokerConfigs)
        }
        _ => return None,
    })
}

fn listing(mut rows: Vec<ListRow>, kind: &str, condition: &str) -> Listing {
    sort_by_key(&mut rows, |row| row.grid_row.status == Status::Inactive);
    let listing =
        Listing::new(rows, "The log sets none, and this broker did not report its static configs.");
    Listing {
        command_line: ["list", kind, "--where", condition].map(str::to_owned).into(),
        ..listing
    }
}

/// A row for a setting. Brokers report their defaults too, which are dimmed like any default.
fn setting_row(
    key: &str,
    value: &str,
    setting: &Setting,
    is_default: bool,
    is_assumed: bool,
) -> ListRow {
    let (status, source) = match setting.source {
        ConfigSource::Topic => (Status::Plain, "this topic"),
        ConfigSource::Broker => (Status::Plain, "dynamic, per broker"),
        ConfigSource::ClusterDefault => (Status::Plain, "dynamic, all brokers"),
        ConfigSource::BrokerStatic | ConfigSource::File if !is_default => (Status::Plain, "static"),
        _ => (Status::Inactive, "default"),
    };
    // A narrow screen has no room for the source.
    let value = if is_assumed { format!("{value} · assumed") } else { value.to_owned() };
    ListRow::new(status, [key, &value, source])
}

/// Whether a setting has the default that a release has for `key`.
fn is_default(kind: ConfigResourceType, key: &str, setting: &Setting, release: Release) -> bool {
    match configs::definition(kind, key) {
        Some(known) => known.is_default_in(release, setting.value.as_deref()),
        None => setting.value.is_none(),
    }
}

fn broker_row(
    broker: i32,
    key: &str,
    layer_renderer: &ConfigLayerRenderer<'_>,
    ctx: &Context,
) -> ListRow {
    let mut details = Page::default();
    details.rows(layer_renderer.layer_rows(broker, key));
    let link = layer_renderer.configs.effective_link(broker, key);
    let row = match &link {
        Some(link) => {
            let setting = &link.setting;
            let configs = &layer_renderer.configs;
            let release = configs.releases(broker).newest;
            setting_row(
                key,
                &layer_renderer.display_value(setting),
                setting,
                is_default(ConfigResourceType::BROKER, &setting.key, &link.as_written(), release),
                !link.is_shown(),
            )
        }
        None if !layer_renderer.configs.is_read(broker, key) => {
            row_without_value(Status::Inactive, key, NOT_READ)
        }
        None => row_without_value(Status::Inactive, key, "not set"),
    };
    let node = link.and_then(|link| setting_node(&link.setting, "", broker));
    let items = config_items(key, layer_renderer.plain_value(broker, key).as_deref());
    let synonyms = synonyms_of(key).iter().map(ToString::to_string).collect();
    row.with_copy_items(items)
        .with_search_texts(synonyms)
        .with_details(key, details, node.as_ref().map(|node| (node, ctx)))
        .with_history(history_terms(Some(broker), key))
}

fn row_without_value(status: Status, key: &str, reason: &str) -> ListRow {
    ListRow::new(status, [key, "-", reason]).with_saved_value(1, Value::Null)
}

fn topic_row(topic: &str, key: &str, configs: &BrokerConfigs<'_>, ctx: &Context) -> ListRow {
    let image = ctx.state.image();
    let is_masked = |setting: &Setting| {
        let is_secret = setting
            .value
            .as_ref()
            .is_some_and(|value| is_secret_config(ConfigResourceType::TOPIC, key, value));
        let is_hidden = is_secret
            || setting.source == ConfigSource::File && setting.is_secret_on_broker()
            || setting.record.is_some_and(|record| !image.records().has_valid_crc(record));
        is_hidden && !ctx.tree().reveals_secrets()
    };
    let show = |setting: &Setting| {
        if is_masked(setting) {
            REDACTED.to_owned()
        } else {
            with_unit(key, setting.value.as_deref().unwrap_or("-"))
        }
    };
    let row = |setting: &Setting, is_effective: bool| {
        let label = format!("{} {}", if is_effective { "▶" } else { " " }, setting.source.label());
        let mut text = show(setting);
        if setting.key != key && setting.source != ConfigSource::Default {
            text += &format!(", as {}", setting.key);
        }
        render::Row::new(label, text)
    };

    let on_topic =
        EffectiveConfigs::new(image, None).dynamic_setting(ConfigSource::Topic, topic, key);
    // Without a broker, only what the log sets for all of them counts.
    let inherited =
        configs.inherited_by_topics(key, configs.broker_ids().pad_using(1, |_| NO_NODE));
    let groups = Vec::from_iter(inherited.groups());
    let mut details = Page::default();
    for group in &groups {
        if groups.len() > 1 || inherited.is_partly_known() {
            let brokers = join_with_noun("broker", &group.brokers);
            details.line(format!("On {brokers}"), render::Tone::Heading);
        }
        let settings = on_topic.iter().chain(group.chain.usable().map(|link| &link.setting));
        details.rows(settings.enumerate().map(|(index, it)| row(it, index == 0)).collect());
    }

    let first = groups.first().and_then(|it| Some((it.chain.winner()?, *it.brokers.first()?)));
    let (setting, broker) = match (&on_topic, first) {
        (Some(setting), _) => (setting, NO_NODE),
        _ if groups.len() > 1 => {
            let row = row_without_value(Status::Plain, key, "differs between brokers");
            return row.with_details(key, details, None);
        }
        _ if inherited.is_partly_known() => {
            let row = row_without_value(Status::Plain, key, "unknown on some brokers");
            return row.with_details(key, details, None);
        }
        (None, Some((link, broker))) => (&link.setting, broker),
        (None, None) => return row_without_value(Status::Inactive, key, "not set"),
    };

    let node = setting_node(setting, topic, broker);
    let plain_value = if is_masked(setting) { None } else { setting.value.as_deref() };
    let release = configs.releases(broker).newest;
    let is_default = is_default(ConfigResourceType::TOPIC, key, setting, release);
    let is_assumed = on_topic.is_none() && !inherited.are_all_shown();
    setting_row(key, &show(setting), setting, is_default, is_assumed)
        .with_copy_items(config_items(key, plain_value))
        .with_details(key, details, node.as_ref().map(|node| (node, ctx)))
}

/// What selects the changes to a config of a topic, and to the default that it inherits.
fn topic_history(topic: &str, key: &str) -> Vec<String> {
    let mut terms = vec![format!("config:TOPIC:{topic}/{{{key}}}")];
    let definition = configs::definition(ConfigResourceType::TOPIC, key);
    if let Some(default) = definition.and_then(|config| config.broker_synonyms.first()) {
        terms.extend(history_terms(None, default));
    }
    terms
}

fn topic_rows(topic: &Arc<str>, ctx: &Context, progress: &TaskProgress) -> Option<Vec<ListRow>> {
    let overrides = ctx.state.image().configs().for_topic(topic);
    let mut keys: BTreeSet<&str> =
        overrides.iter().flat_map(|overrides| overrides.keys()).map(|key| &**key).collect();
    let brokers = BrokerConfigs::new(ctx.state.image(), &ctx.input.server_properties)
        .doubting_corrected_files()
        .with_assumptions();
    let releases = brokers.broker_releases;
    let known = configs::all()
        .iter()
        .filter(|config| config.scope == Scope::Topic && config.exists_in_release(releases.newest));
    keys.extend(known.map(|config| config.name));

    let resource = ConfigResource { kind: ConfigResourceType::TOPIC.0, name: topic.clone() };
    let image = ctx.state.image();
    let mut rows = Vec::new();
    for key in keys {
        progress.continue_unless_canceled()?;
        let id = Id::Config(resource.clone(), key.into());
        if image
            .unknowns()
            .is_some_and(|it| it.object(&id).is_some() || image.lacks_topic_of(&resource))
        {
            rows.push(ListRow::new(Status::Plain, [key, "?", "unknown"]));
        } else {
            rows.push(topic_row(topic, key, &brokers, ctx).with_history(topic_history(topic, key)));
        }
    }
    Some(rows)
}
