//! Whether a table or a part of the tree would be different if it were read from another node.
//!
//! Kafka can keep the configs of a deleted topic in the snapshots of some nodes, and a new topic of
//! that name inherits them.

use super::table::{TableQuestion, select_rows};
use crate::base::answer::{Answer, Doubt};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::evidence::series::OtherConfigs;
use crate::evidence::snapshots_and_epochs::TopicConfigKey;
use crate::image::State;
use crate::kafka::codes::ConfigResourceType;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::MAIN_TOPIC_KEYS;
use crate::model::{DerivedState, Field, Id, Kind, Value};
use crate::query::table::{RowIndex, Table};
use crate::query::tree::Node;
use std::collections::BTreeMap;

impl TableQuestion<'_> {
    /// Whether it asks about the configs of topics, so that the other nodes are worth reading.
    pub(crate) fn is_about_topic_configs(&self, kind: Kind) -> bool {
        kind == Kind::Config || !self.config_columns(kind).is_empty()
    }

    /// Puts the answer in doubt if one of the `others` gives other rows than `table`.
    pub(crate) fn compare_nodes(
        &self,
        mut answer: Answer,
        table: &Table<'_>,
        others: &[OtherConfigs],
    ) -> Answer {
        for other in others {
            let derived = DerivedState::with_server_properties(
                &other.state,
                table.derived().server_properties(),
            );
            let of_other =
                Table::for_listing(derived, table.kind, table.reveal_secrets, self.filters);
            let rows = select_rows(table, self.selector, self.filters);
            let other_rows = select_rows(&of_other, self.selector, self.filters);
            let differs = |key: &&TopicConfigKey| {
                self.rows_about(key, table, &rows) != self.rows_about(key, &of_other, &other_rows)
            };
            let Some(key) = other.keys.iter().find(differs) else { continue };

            answer.add_doubt(Doubt::Contradiction);
            answer.add_caveat(describe_difference(key, table.state(), &other.state));
        }
        answer
    }

    /// The named columns that follow from a topic's configs.
    fn config_columns(&self, kind: Kind) -> Vec<&'static Field> {
        const DERIVED: [&str; 6] =
            ["configs", "configsDiffer", "minIsr", "minIsrFrom", "underMinIsr", "atMinIsr"];
        if !matches!(kind, Kind::Topic | Kind::Partition) {
            return Vec::new();
        }
        let named = kind.fields().filter(|field| self.named_columns.contains(&field.name));
        named
            .filter(|it| DERIVED.contains(&it.name) || MAIN_TOPIC_KEYS.contains(&it.name))
            .collect()
    }

    /// The selected rows that a config has a say in, each with the cells that follow from it.
    fn rows_about(
        &self,
        (resource, key): &TopicConfigKey,
        table: &Table<'_>,
        selected: &[RowIndex],
    ) -> BTreeMap<Id, Vec<Value>> {
        let mut columns = self.config_columns(table.kind);
        columns.retain(|field| match field.name {
            "configs" | "configsDiffer" => true,
            name if MAIN_TOPIC_KEYS.contains(&name) => name == &**key,
            _ => &**key == MIN_ISR_KEY,
        });
        let config = Id::Config(resource.clone(), key.clone());

        let mut rows = BTreeMap::new();
        let mut cursor = table.cursor();
        for &row in selected {
            let Some(object) = cursor.seek(row) else { continue };
            let is_of_topic = object.topic().is_some_and(|topic| *topic.name() == resource.name);
            if *object.id() == config || (is_of_topic && !columns.is_empty()) {
                let cells = columns.iter().map(|field| field.value(object, Some(table.derived())));
                rows.insert(object.id().clone(), cells.collect());
            }
        }
        rows
    }
}

/// What is asked of the tree.
pub(crate) struct TreeQuestion<'a> {
    /// Finds the entries that it names in the tree of a state.
    pub find_entries: &'a dyn Fn(&State) -> Vec<Node>,
    /// Whether it also asks for all that is below them.
    pub is_recursive: bool,
    /// Whether it asks for the pages of topics, which have their configs.
    pub has_pages: bool,
}

impl TreeQuestion<'_> {
    /// Whether it may be about the configs of topics, so that the other nodes are worth reading.
    pub(crate) fn is_about_topic_configs(&self, shown: &State) -> bool {
        (self.find_entries)(shown).iter().any(|entry| match entry {
            Node::Root | Node::Image => self.is_recursive,
            Node::Configs => true,
            Node::ConfigResource(resource) | Node::Object(Id::Config(resource, _)) => {
                resource.kind == ConfigResourceType::TOPIC.0
            }
            Node::Topic(..) => self.has_pages,
            _ => false,
        })
    }

    /// The answer for `shown`, which is in doubt if one of the `others` would give another.
    pub(crate) fn compare_nodes(&self, shown: &State, others: &[OtherConfigs]) -> Answer {
        let mut answer = Answer::shown();
        for other in others {
            let mut entries = (self.find_entries)(shown);
            entries.extend((self.find_entries)(&other.state));

            let is_named =
                |key: &&TopicConfigKey| entries.iter().any(|it| self.names(it, key, shown));
            let is_included = entries.iter().any(|entry| match entry {
                Node::Root | Node::Image => self.is_recursive,
                entry => *entry == Node::Configs,
            });
            // The leftovers of a deleted topic have no effect until its name is used again.
            let has_effect = |(resource, _): &&TopicConfigKey| {
                is_included && shown.image().topics().by_name(&resource.name).is_some()
            };

            if let Some(key) = other.keys.iter().find(|key| is_named(key) || has_effect(key)) {
                answer.add_doubt(Doubt::Contradiction);
                answer.add_caveat(describe_difference(key, shown, &other.state));
            } else if is_included && let Some(key) = other.keys.first() {
                let caveat = describe_difference(key, shown, &other.state);
                answer.add_caveat(Caveat { is_doubt: false, ..caveat });
            }
        }
        answer
    }

    /// Whether an entry is this config, or its topic.
    fn names(&self, entry: &Node, (resource, key): &TopicConfigKey, shown: &State) -> bool {
        match entry {
            Node::ConfigResource(named) => named == resource,
            Node::Object(Id::Config(named, named_key)) => named == resource && named_key == key,
            Node::Topic(_, id) if self.has_pages => {
                shown.image().topics().by_name(&resource.name).is_some_and(|it| it.id() == *id)
            }
            _ => false,
        }
    }
}

fn describe_difference((resource, key): &TopicConfigKey, shown: &State, other: &State) -> Caveat {
    let is_shown = shown.image().configs().get(resource).is_some_and(|it| it.contains_key(key));
    let (holder, lacking) = if is_shown { (shown, other) } else { (other, shown) };
    let summary = format!(
        "the nodes disagree: {} has {}, and {} does not. This answer is from {}. See `kraftlens \
         explain orphan-topic-config`",
        name_node(holder),
        Id::Config(resource.clone(), key.clone()).describe(None),
        name_node(lacking),
        name_node(shown)
    );
    Caveat::doubt(CaveatCode::NotCompared, summary)
}

fn name_node(state: &State) -> String {
    let log = state.image().log();
    match log.side_files().meta_properties.as_ref().and_then(|file| file.node_id) {
        Some(id) => format!("node {id}"),
        None => log.path().display().to_string(),
    }
}
