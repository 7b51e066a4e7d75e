//! Kafka's tree with one line per node, for comparison with Kafka itself.

use super::{Node, Tree, entity_names};
use crate::base::text::{Append as _, java_cmp};
use crate::kafka::codes::ScramMechanism;
use crate::record::json::add_string;
use itertools::Itertools;
use std::fmt;

/// A node of Kafka's tree as a server holds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KafkaTreeLine {
    /// Its path without `/image`, `/` for the root.
    pub path: String,

    /// The text of a file, with its final newline; `None` for a directory.
    pub text: Option<String>,
}

/// Formats the line as JSON, with the same escaping as Kafka's JSON writer.
impl fmt::Display for KafkaTreeLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut line = String::from("{\"path\":");
        add_string(&mut line, &self.path);
        match &self.text {
            Some(text) => add_string(line.add(",\"kind\":\"file\",\"text\":"), text),
            None => line.push_str(",\"kind\":\"dir\""),
        }
        f.write_str(line.add("}"))
    }
}

impl Tree<'_> {
    /// Calls `line` for every node of Kafka's tree, parents first. As in Kafka, paths are unquoted
    /// and names that are listed but do not resolve are skipped.
    ///
    /// # Errors
    /// Returns the first error from `line`.
    pub fn for_each_kafka_line<E>(
        &self,
        line: &mut impl FnMut(KafkaTreeLine) -> Result<(), E>,
    ) -> Result<(), E> {
        self.visit_kafka_lines("", &Node::Image, line)
    }

    fn visit_kafka_lines<E>(
        &self,
        path: &str,
        node: &Node,
        line: &mut impl FnMut(KafkaTreeLine) -> Result<(), E>,
    ) -> Result<(), E> {
        let shown = if path.is_empty() { "/" } else { path }.to_owned();
        if !node.is_directory() {
            let text = self.metadata_shell_text(node).unwrap_or_default() + "\n";
            return line(KafkaTreeLine { path: shown, text: Some(text) });
        }
        line(KafkaTreeLine { path: shown, text: None })?;
        for (name, child) in self.children_listed_by_kafka(node) {
            child.map_or(Ok(()), |child| {
                self.visit_kafka_lines(&format!("{path}/{name}"), &child, line)
            })?;
        }
        Ok(())
    }

    /// The children that Kafka lists, under Kafka's names. The node is `None` if Kafka cannot look
    /// the name up.
    pub(super) fn children_listed_by_kafka(&self, node: &Node) -> Vec<(String, Option<Node>)> {
        if *node != Node::Quotas {
            let children =
                self.children(node).into_iter().filter(|child| is_known_to_kafka(&child.node));
            return children.map(|child| (child.name.into(), Some(child.node))).collect();
        }
        // Kafka: a listed name resolves to the entity without its default parts. That may be a
        // different entity, which is listed too, or may not exist.
        let quotas = self.state.image().quotas();
        let listed = quotas.iter().map(|(entity, _)| {
            // Kafka: ClientQuotasImageNode omits default parts, so the name may be empty or
            // ambiguous.
            let plain = entity.without_defaults();
            let exists = !plain.is_empty() && quotas.get(&plain).is_some();
            (entity_names::quota_shell_name(&plain), exists.then_some(Node::QuotaEntity(plain)))
        });
        listed.sorted_by(|a, b| java_cmp(&a.0, &b.0)).collect()
    }
}

/// Kafka's tree leaves out SCRAM mechanisms that it does not know.
// Kafka: ScramImageNode.
pub(super) fn is_known_to_kafka(node: &Node) -> bool {
    !matches!(node, Node::ScramMechanism(code) if ScramMechanism(*code).name().is_none())
}
