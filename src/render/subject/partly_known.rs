//! The page of a subject before the oldest snapshot: its fields and its history, and no verdict.

use super::{PageBuilder, Subject};
use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::model::find_topic;
use crate::query::tree::{Node, Tree};
use crate::render::{Page, Tone, fields_page};

impl Subject {
    /// The node that has the dynamic configs of a topic or a broker.
    pub(crate) fn configs_node(&self, tree: &Tree<'_>) -> Option<Node> {
        let (kind, name) = match self {
            Self::Topic(name) => {
                (ConfigResourceType::TOPIC, find_topic(tree.state().image(), name)?.name().clone())
            }
            Self::Broker(id) => (ConfigResourceType::BROKER, id.to_string().into()),
            _ => return None,
        };
        Some(Node::ConfigResource(ConfigResource { kind: kind.0, name }))
    }
}

impl PageBuilder<'_, '_> {
    pub(super) fn partly_known_page(&self) -> Option<Page> {
        let mut page = Page::default();
        if let Subject::User(principal) = self.subject {
            let note = "Before the oldest snapshot, it may have had other ACLs, credentials and \
                        quotas as well.";
            page.line(note, Tone::Warning);
            page.append(self.user_page(principal).unwrap_or_default());
            return Some(page);
        }

        let tree = self.tree();
        let node = self.subject.node(&tree)?;
        page.line("Before the oldest snapshot, some values may be unknown (?).", Tone::Dim);
        page.section("Fields", fields_page(&tree, &node, self.derived, false));
        if let Some(configs) = self.subject.configs_node(&tree) {
            page.section("Configs", fields_page(&tree, &configs, self.derived, false));
        }
        if let Some(history) = self.read_history() {
            self.add_history(&history, Vec::new(), &mut page);
        }
        Some(page)
    }
}
