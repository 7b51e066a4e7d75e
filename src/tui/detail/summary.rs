//! The page that describes the selection: that of `kraftlens cat`, with links to related objects.

use super::bytes::decode_fields;
use crate::base::ids::Offset;
use crate::base::text::Thousands;
use crate::kafka::codes::ConfigResourceType;
use crate::model::{DerivedState, Id, origin_fields};
use crate::query::tree::{Node, TopicsBy, Tree};
use crate::render::{Page, Row, Tone, details_page};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::views::Selection;
use crate::tui::views::overview::describe_broker_state;

const MAX_LISTED_CHILDREN: usize = 100;

/// `shows_all_fields` adds the empty and derived fields, and the position of the record.
pub(super) fn describe(selection: &Selection, shows_all_fields: bool, ctx: &Context) -> Page {
    let record = match selection {
        Selection::Custom(custom) => return custom.page.clone(),
        Selection::Node(node) => {
            let derived =
                DerivedState::with_server_properties(&ctx.state, &ctx.input.server_properties);
            return describe_node(node, shows_all_fields, &derived, ctx);
        }
        Selection::Record(record) => *record,
    };
    let mut fields = decode_fields(&ctx.state, record, ctx.secrets).unwrap_or_default();
    if shows_all_fields && let Some(origin) = origin_fields(ctx.state.image(), record) {
        fields.add("position", origin);
    }
    let mut page = Page::default();
    page.rows(
        fields.labeled_lines().into_iter().map(|(label, text)| Row::new(label, text)).collect(),
    );
    page
}

/// The same with the times of records before the snapshot, and the offset that last set the node.
/// None if canceled.
pub(super) fn describe_with_exact_times(
    node: &Node,
    shows_all_fields: bool,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<(Page, Option<Offset>)> {
    ctx.with_derived_state(progress, |derived| {
        let object = node.object_id().and_then(|id| derived.object(id));
        let since = object
            .and_then(|object| derived.time_of_record(&object, |object| object.origin_record()));
        (
            describe_node(node, shows_all_fields, derived, ctx),
            since.filter(|since| since.is_exact).map(|since| since.offset),
        )
    })
}

fn describe_node(
    node: &Node,
    shows_all_fields: bool,
    derived: &DerivedState<'_>,
    ctx: &Context,
) -> Page {
    let tree = Tree::new(derived.state(), ctx.secrets);
    let mut page = Page::default();
    if node.object_id().is_none() && node.is_directory() {
        let found = tree.complete(node, "", MAX_LISTED_CHILDREN);
        let children = found
            .first_matches
            .iter()
            .filter_map(|(name, _)| Some((name, tree.child(node, name)?)));
        page.rows(
            children
                .map(|(name, child)| {
                    Row::new(name, tree.annotation(&child).text).with_link(tree.path(&child))
                })
                .collect(),
        );
        match found.total - found.first_matches.len() {
            0 if found.total == 0 => page.line("It is empty.", Tone::Dim),
            0 => {}
            more => page.line(format!("and {} more", Thousands(more as u64)), Tone::Dim),
        }
        return page;
    }
    if let Some(why) = tree.offline_reason(node) {
        page.line(
            format!("Offline: {why}."),
            if ctx.is_cluster_stopped() { Tone::Dim } else { Tone::Error },
        );
    }
    page.append(details_page(&tree, node, derived, shows_all_fields));
    let related =
        related_object_rows(node, ctx).into_iter().filter(|(_, node)| tree.object(node).is_some());
    page.blank_line();
    page.rows(
        related
            .map(|(row, node)| row.with_link(tree.path(&ctx.prefer_by_name_node(node))))
            .collect(),
    );
    page
}

/// The topic and brokers that a node belongs to.
fn related_object_rows(node: &Node, ctx: &Context) -> Vec<(Row, Node)> {
    let image = ctx.state.image();
    let topic_row = |topic: &crate::image::Topic| {
        (Row::new("topic", &**topic.name()), Node::Topic(TopicsBy::Id, topic.id()))
    };
    let broker_row = |id: i32| {
        let (_, state) = describe_broker_state(image.cluster().brokers().get(&id)?, ctx);
        Some((Row::new(format!("broker {id}"), state), Node::Object(Id::Broker(id))))
    };
    match node {
        Node::Partition(_, id, number) => {
            let Some(topic) = image.topics().by_id(*id) else { return Vec::new() };
            let replicas = topic
                .partition(*number)
                .into_iter()
                .flat_map(|p| image.partition_view(p).replicas.iter());
            replicas
                .take(MAX_LISTED_CHILDREN)
                .filter_map(broker_row)
                .chain([topic_row(topic)])
                .collect()
        }
        Node::Object(Id::Config(resource, _)) if resource.kind == ConfigResourceType::TOPIC.0 => {
            image
                .topics()
                .by_name(&resource.name)
                .map(|topic| topic_row(topic))
                .into_iter()
                .collect()
        }
        Node::Object(Id::Config(resource, _)) if resource.kind == ConfigResourceType::BROKER.0 => {
            resource.name.parse().ok().and_then(broker_row).into_iter().collect()
        }
        Node::Object(Id::StaticConfig(id, _)) => broker_row(*id).into_iter().collect(),
        _ => Vec::new(),
    }
}
