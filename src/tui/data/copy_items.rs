//! The values that can be copied from an object.

use super::context::Context;
use crate::base::text::escape;
use crate::kafka::secrets::REDACTED;
use crate::model::{Id, Object, Value};
use crate::query::tree::Node;
use crate::render::subject::{Subject, host_and_port};
use itertools::Itertools as _;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CopyItem {
    pub(crate) label: String,
    /// Safe for a terminal.
    pub(crate) text: String,
}

impl CopyItem {
    /// Escapes control characters. Backslashes stay single, or a pasted pattern would differ.
    pub(crate) fn new(label: &str, text: impl ToString) -> Self {
        Self { label: label.to_owned(), text: text.to_string().split('\\').map(escape).join("\\") }
    }

    /// None for the placeholder of a secret, which must not end up in a command.
    pub(crate) fn unless_masked(label: &str, text: &str) -> Option<Self> {
        (!text.contains(REDACTED)).then(|| Self::new(label, text))
    }
}

/// The value, the key, and both as `kafka-configs.sh` and `server.properties` take them.
pub(crate) fn config_items(key: &str, value: Option<&str>) -> Vec<CopyItem> {
    let Some(value) = value.filter(|value| !value.contains(REDACTED)) else {
        return vec![CopyItem::new("name", key)];
    };
    vec![
        CopyItem::new("value", value),
        CopyItem::new("name", key),
        CopyItem::new("setting", format!("{key}={value}")),
    ]
}

pub(crate) fn subject_items(subject: &Subject, ctx: &Context) -> Vec<CopyItem> {
    if let Some(node) = subject.node(&ctx.tree()) {
        return node_items(&node, ctx);
    }
    match subject {
        Subject::Topic(name) | Subject::Coordinated(_, name) => vec![CopyItem::new("name", name)],
        Subject::Partition(topic, number) => {
            vec![CopyItem::new("name", format!("{topic}-{number}")), CopyItem::new("topic", topic)]
        }
        Subject::Broker(id) | Subject::Controller(id) => vec![CopyItem::new("ID", id)],
        Subject::User(principal) => {
            let mut items = vec![CopyItem::new("principal", principal)];
            items.extend(principal.strip_prefix("User:").map(|name| CopyItem::new("name", name)));
            items
        }
    }
}

/// The values of a node of the tree, the most useful first, and its path.
pub(crate) fn node_items(node: &Node, ctx: &Context) -> Vec<CopyItem> {
    let tree = ctx.tree();
    let mut items = Vec::new();
    if matches!(node, Node::TopicField(..)) {
        items.extend(tree.metadata_shell_text(node).map(|text| CopyItem::new("value", text)));
    } else if let Some(object) = tree.object(node) {
        items = object_items(&object, ctx);
    }
    items.push(CopyItem::new("path", tree.path(node)));
    items
}

fn object_items(object: &Object<'_>, ctx: &Context) -> Vec<CopyItem> {
    let field = |name: &str| {
        let mut value =
            object.get(name).filter(|value| *value != Value::Null && !value.is_unknown())?;
        if ctx.tree().reveals_secrets() {
            value = value.revealed();
        }
        Some(value.as_text().map_or_else(|| value.to_line(), str::to_owned))
    };
    let fields = |labels_and_names: &[(&str, &str)]| {
        let present = labels_and_names.iter();
        present.filter_map(|(label, name)| CopyItem::unless_masked(label, &field(name)?)).collect()
    };

    let topic = object.topic().map_or("", |topic| topic.name());
    match object.id() {
        Id::Topic(id) => vec![CopyItem::new("name", topic), CopyItem::new("ID", id)],
        Id::Partition(id, number) => vec![
            CopyItem::new("name", format!("{topic}-{number}")),
            CopyItem::new("topic", topic),
            CopyItem::new("ID of the topic", id),
        ],
        Id::Broker(id) | Id::Controller(id) | Id::Voter(id) => {
            let mut items = vec![CopyItem::new("ID", id)];
            for (_, host, port, _) in object.endpoints() {
                items.push(CopyItem::new("address", host_and_port(&host.to_str(), port)));
            }
            items.extend(field("directoryId").map(|id| CopyItem::new("directory ID", id)));
            items
        }
        Id::Config(_, key) | Id::StaticConfig(_, key) | Id::Quota(_, key) => {
            config_items(key, field("value").as_deref())
        }
        Id::Feature(name) => vec![CopyItem::new("name", name)],
        Id::Scram(_, user) => vec![CopyItem::new("name", user)],
        Id::Acl(_) => {
            fields(&[("principal", "principal"), ("resource", "resourceName"), ("ID", "id")])
        }
        Id::Token(id) => vec![CopyItem::new("ID", id)],
        _ => fields(&[("value", "value"), ("file", "path")]),
    }
}
