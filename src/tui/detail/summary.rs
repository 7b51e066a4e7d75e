//! The page that describes the selection: that of `kraftlens cat`, with links to related objects.

use super::bytes::decode_fields;
use crate::base::text::Thousands;
use crate::kafka::codes::ConfigResourceType;
use crate::model::{DerivedState, Id, origin_fields};
use crate::query::tree::{Node, Tree};
use crate::render::subject::Subject;
use crate::render::{Page, Row, Tone, fields_page};
use crate::source::RecordRef;
use crate::tui::data::context::Context;
use crate::tui::views::Selection;
use crate::tui::views::subject::PageLoader;

const MAX_LISTED_CHILDREN: usize = 100;

/// `shows_all_fields` asks for every field, and for the position of the record.
pub(super) fn load(selection: Selection, shows_all_fields: bool, ctx: &Context) -> PageLoader {
    match (selection.subject(ctx), selection) {
        (_, Selection::Subject(subject)) => PageLoader::for_preview(subject, ctx),
        (Some(subject), _) if !shows_all_fields => PageLoader::for_preview(subject, ctx),
        (_, Selection::Node(node)) if node.object_id().is_some() => {
            PageLoader::for_object(Some(node.clone()), ctx, move |derived, ctx, _| {
                Some(describe_node(&node, shows_all_fields, derived, ctx))
            })
        }
        (_, Selection::Node(node)) => PageLoader::for_page(ctx, move |ctx, _| {
            let page =
                |derived: &DerivedState<'_>| describe_node(&node, shows_all_fields, derived, ctx);
            Some(ctx.with_state_alone(page))
        }),
        (_, Selection::Custom(custom)) => {
            PageLoader::for_page(ctx, move |_, _| Some(custom.page.clone()))
        }
        (_, Selection::Record(record)) => PageLoader::for_page(ctx, move |ctx, _| {
            Some(describe_record(record, shows_all_fields, ctx))
        }),
    }
}

fn describe_record(record: RecordRef, shows_all_fields: bool, ctx: &Context) -> Page {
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

fn describe_node(
    node: &Node,
    shows_all_fields: bool,
    derived: &DerivedState<'_>,
    ctx: &Context,
) -> Page {
    let tree =
        Tree::new(derived.state(), ctx.secrets).with_server_properties(derived.server_properties());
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
            0 if found.total == 0 && tree.doubt_about_children(node).is_some() => {
                page.line("No entry is known.", Tone::Dim)
            }
            0 if found.total == 0 => page.line(ctx.empty_message("It is empty."), Tone::Dim),
            0 => {}
            more => page.line(format!("and {} more", Thousands(more as u64)), Tone::Dim),
        }
        return page;
    }

    if let Some(marks) = ctx.marks() {
        page.add_marks(marks.of_tree_path(tree.path(node)));
    }
    page.append(fields_page(&tree, node, derived, shows_all_fields));
    if let Some(owner) = owner(node, &tree) {
        page.paragraph(vec![Row::new("Parent", owner.title()).with_link(owner.to_string())]);
    }
    page
}

/// The topic, node or user that a config, credential, quota or ACL belongs to.
fn owner(node: &Node, tree: &Tree<'_>) -> Option<Subject> {
    Some(match node.object_id()? {
        Id::Config(resource, _) => match ConfigResourceType(resource.kind) {
            ConfigResourceType::TOPIC => Subject::Topic(resource.name),
            ConfigResourceType::BROKER => Subject::Broker(resource.name.parse().ok()?),
            _ => return None,
        },
        Id::StaticConfig(id, _) => Subject::Broker(id),
        Id::Voter(id) => Subject::Controller(id),
        Id::Scram(_, name) => Subject::User(format!("User:{name}").into()),
        Id::Quota(entity, _) => {
            Subject::User(format!("User:{}", entity.part_name("user")??).into())
        }
        Id::Acl(_) => Subject::User(tree.object(node)?.get("principal")?.as_text()?.into()),
        Id::Token(_) => Subject::User(tree.object(node)?.get("owner")?.as_text()?.into()),
        _ => return None,
    })
}
