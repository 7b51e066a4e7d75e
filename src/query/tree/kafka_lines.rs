//! Kafka's tree with one line per node, for comparison with Kafka itself.

use super::{Node, Tree, is_known_mechanism, names};
use crate::base::text::Append as _;
use crate::record::json::add_string;
use std::fmt;

/// A node of Kafka's tree as a server holds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KafkaLine {
    /// Its path without `/image`, `/` for the root.
    pub path: String,
    /// `dir` or `file`.
    pub kind: &'static str,
    /// The text of a file, with its final newline.
    pub text: Option<String>,
}

/// Formats the line as JSON, with the same escaping as Kafka's JSON writer.
impl fmt::Display for KafkaLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut line = String::from("{\"path\":");
        add_string(&mut line, &self.path);
        line.add(",\"kind\":\"").add(self.kind).add("\"");
        if let Some(text) = &self.text {
            add_string(line.add(",\"text\":"), text);
        }
        f.write_str(line.add("}"))
    }
}

impl Tree<'_> {
    /// Calls `line` for every node of Kafka's tree, parents first. As in Kafka, paths are unquoted and names that are
    /// listed but do not resolve are skipped.
    ///
    /// # Errors
    /// Returns the first error from `line`.
    pub fn kafka_lines<E>(&self, line: &mut impl FnMut(KafkaLine) -> Result<(), E>) -> Result<(), E> {
        self.kafka_node(String::new(), &Node::Image, line)
    }

    fn kafka_node<E>(
        &self,
        path: String,
        node: &Node,
        line: &mut impl FnMut(KafkaLine) -> Result<(), E>,
    ) -> Result<(), E> {
        let shown = if path.is_empty() { "/".to_owned() } else { path.clone() };
        if !node.is_directory() {
            let mut text = self.kafka_text(node).unwrap_or_default();
            text.push('\n');
            return line(KafkaLine { path: shown, kind: "file", text: Some(text) });
        }
        line(KafkaLine { path: shown, kind: "dir", text: None })?;
        for (name, child) in self.kafka_children(node) {
            self.kafka_node(format!("{path}/{name}"), &child, line)?;
        }
        Ok(())
    }

    /// The children that Kafka's node lists and can look up, under Kafka's names.
    fn kafka_children(&self, node: &Node) -> Vec<(String, Node)> {
        let named =
            |nodes: Vec<super::Child>| nodes.into_iter().map(|child| (child.name, child.node)).collect::<Vec<_>>();
        match node {
            // Kafka: a listed name resolves to the entity without its default parts. That may be a different entity,
            // which is listed too, or may not exist.
            Node::Quotas => {
                let quotas = self.state().image().quotas();
                let mut list: Vec<(String, Node)> = quotas
                    .iter()
                    .filter_map(|(entity, _)| {
                        let plain = entity.without_defaults();
                        let known = !plain.is_empty() && quotas.get(&plain).is_some();
                        known.then(|| (names::kafka_entity(entity), Node::Entity(plain)))
                    })
                    .collect();
                list.sort_by(|a, b| crate::base::text::java_cmp(&a.0, &b.0));
                list
            }
            Node::Scram => {
                let all = named(self.children(node)).into_iter();
                all.filter(|(_, child)| matches!(child, Node::Mechanism(code) if is_known_mechanism(*code))).collect()
            }
            _ => named(self.children(node)),
        }
    }
}
