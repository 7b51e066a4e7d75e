//! The effective broker configs as a grid, for the browser and the report.
//!
//! ```text
//!   key                 1, 6-50  2  3    5
//! ! background.threads  10       5  10   ?
//! ! num.io.threads      8        8  16*  ?
//! ```
//!
//! If the columns do not fit, each key lists its exceptions instead.
//!
//! ```text
//!   key                   most    except
//! ! log.retention.ms      7 days  1 hour on 17, dynamic
//! ! num.replica.fetchers  4       2 on 46-50
//! ```

use crate::base::text::{Thousands, counted, display_width, truncate_middle};
use crate::model::effective_configs::{
    ConfigAgreement, ConfigValue, KeyComparison, NOT_READ, describe_value,
};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// A longer list of IDs is counted in the heading of its column.
const MAX_HEADING_WIDTH: usize = 14;
/// The same for the brokers that share an exception.
const MAX_EXCEPTION_IDS_WIDTH: usize = 30;
/// What a terminal of 80 columns leaves beside the frame and the symbol of a row.
pub(crate) const MAX_GRID_WIDTH: usize = 74;
const COLUMN_GAP: usize = 2;

pub(crate) struct ConfigGrid<'a> {
    /// The IDs of the nodes in each column, ascending. They agree on every key that is not
    /// specific to a node.
    pub(crate) columns: Vec<Vec<i32>>,
    /// Those that differ come first.
    pub(crate) rows: Vec<ConfigRow<'a>>,
}

pub(crate) struct ConfigRow<'a> {
    pub(crate) comparison: &'a KeyComparison,
    /// One for each column.
    pub(crate) cells: Vec<ConfigCell<'a>>,
    /// Whether brokers are known to run with different values.
    pub(crate) differs: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ConfigCell<'a> {
    pub(crate) value: CellValue<'a>,
    pub(crate) is_dynamic: bool,
    /// Whether most brokers have another value, or no value is the most common.
    pub(crate) is_odd: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CellValue<'a> {
    Shared(&'a ConfigValue),
    /// Each node of the column has its own.
    PerNode,
    /// The value of nodes that the key does not concern.
    NotCompared(&'a ConfigValue),
}

/// A row without columns. Its texts are not escaped.
pub(crate) struct Exceptions {
    /// The value of the largest group of nodes: `7 days`.
    pub(crate) most: String,
    /// The other values, the most common first: `1 hour on 17, dynamic`.
    pub(crate) others: Vec<String>,
}

/// A node's effective value for a key, and whether a dynamic config sets it.
type NodeValue<'a> = (CellValue<'a>, bool);

impl<'a> ConfigGrid<'a> {
    pub(crate) fn new(keys: &'a [KeyComparison]) -> Self {
        let values: Vec<_> = keys.iter().map(values_by_node).collect();
        let nodes: BTreeSet<i32> = values.iter().flat_map(BTreeMap::keys).copied().collect();

        let mut nodes_by_values = BTreeMap::<_, Vec<i32>>::new();
        for node in nodes {
            let compared = keys.iter().zip(&values);
            let shared = compared.filter(|(key, _)| key.agreement != ConfigAgreement::PerNode);
            let node_values = Vec::from_iter(shared.map(|(_, values)| values.get(&node)));
            nodes_by_values.entry(node_values).or_default().push(node);
        }
        // The largest group comes first, as the one to compare the others with.
        let mut columns: Vec<Vec<i32>> = nodes_by_values.into_values().collect();
        columns.sort_by(|a, b| b.len().cmp(&a.len()).then(a.cmp(b)));

        let rows = keys.iter().zip(&values).map(|(key, it)| ConfigRow::new(key, it, &columns));
        let mut rows: Vec<_> = rows.collect();
        rows.sort_by_key(|row| !row.differs);
        Self { columns, rows }
    }

    /// `1, 6-50`, or `1 and 24 more` if that would be long.
    pub(crate) fn headings(&self) -> impl Iterator<Item = String> {
        self.columns.iter().map(|ids| format_ids_within(ids, MAX_HEADING_WIDTH))
    }

    /// Whether the keys in which brokers differ can be shown with all columns and whole values.
    pub(crate) fn fits(&self) -> bool {
        let mut key_width = 0;
        let mut widths: Vec<usize> = self.headings().map(|heading| heading.len()).collect();
        for row in self.rows.iter().filter(|row| row.is_notable()) {
            key_width = key_width.max(display_width(&row.comparison.key));
            for (width, cell) in widths.iter_mut().zip(&row.cells) {
                let sign_width = usize::from(cell.is_dynamic);
                *width = (*width).max(display_width(&cell.text()) + sign_width);
            }
        }
        key_width + widths.iter().map(|width| width + COLUMN_GAP).sum::<usize>() <= MAX_GRID_WIDTH
    }

    /// `3 of 232 keys differ`.
    pub(crate) fn summary(&self) -> String {
        let differing = self.rows.iter().filter(|row| row.differs).count();
        let verb = if differing == 1 { "differs" } else { "differ" };
        format!("{differing} of {} {verb}", counted(self.rows.len(), "key", "keys"))
    }
}

impl<'a> ConfigRow<'a> {
    fn new(
        comparison: &'a KeyComparison,
        values: &BTreeMap<i32, NodeValue<'a>>,
        columns: &[Vec<i32>],
    ) -> Self {
        let mut known = comparison.effective_groups.iter().filter(|it| it.value.is_comparable());
        let first = known.next();
        let second = known.next();
        let differs = comparison.differs();
        let usual = match (first, second) {
            (Some(first), Some(second)) if first.brokers.len() > second.brokers.len() => {
                Some(&first.value)
            }
            _ => None,
        };

        let mut cells = Vec::new();
        for ids in columns {
            let mut of_nodes = ids.iter().map(|id| values.get(id).copied());
            let (value, is_dynamic) = match of_nodes.all_equal_value() {
                Ok(Some(shared)) => shared,
                _ => (CellValue::PerNode, false),
            };
            let is_odd = differs
                && matches!(value, CellValue::Shared(it) if it.is_comparable() && Some(it) != usual);
            cells.push(ConfigCell { value, is_dynamic, is_odd });
        }
        Self { comparison, cells, differs }
    }

    /// Whether it is listed without being asked for: brokers differ in it, may differ, or would
    /// without an override.
    pub(crate) fn is_notable(&self) -> bool {
        self.comparison.agreement <= ConfigAgreement::DiffersOverridden
    }

    /// The row as the value of most nodes, and the nodes that have another. A value of
    /// theirs that is wider than `max_width` loses its middle, so that their IDs stay in view.
    pub(crate) fn exceptions(&self, max_width: usize) -> Exceptions {
        let key = self.comparison;
        if key.agreement == ConfigAgreement::PerNode {
            return Exceptions { most: "per node".to_owned(), others: Vec::new() };
        }

        let mut nodes_by_value = BTreeMap::<_, Vec<i32>>::new();
        for (id, (value, is_dynamic)) in values_by_node(key) {
            if let CellValue::Shared(value) = value {
                nodes_by_value.entry((value, is_dynamic)).or_default().push(id);
            }
        }
        let mut groups = Vec::from_iter(nodes_by_value);
        groups.sort_by_key(|(_, ids)| Reverse(ids.len()));

        let mut exceptions = Exceptions { most: String::new(), others: Vec::new() };
        for (index, ((value, is_dynamic), ids)) in groups.into_iter().enumerate() {
            let value = describe_value(&key.key, value, &key.effective_groups);
            let source = if is_dynamic { ", dynamic" } else { "" };
            if index == 0 {
                exceptions.most = format!("{value}{source}");
            } else {
                let value = truncate_middle(&value, max_width);
                let ids = format_ids_within(&ids, MAX_EXCEPTION_IDS_WIDTH);
                exceptions.others.push(format!("{value} on {ids}{source}"));
            }
        }
        exceptions
    }

    /// What the values do not show.
    pub(crate) fn remark(&self) -> String {
        match self.comparison.agreement {
            _ if self.comparison.is_unread => NOT_READ.to_owned(),
            ConfigAgreement::DiffersOverridden => "static values differ".to_owned(),
            _ => String::new(),
        }
    }
}

impl ConfigCell<'_> {
    /// Not escaped.
    pub(crate) fn text(&self) -> String {
        match self.value {
            CellValue::Shared(ConfigValue::Unknown) => "?".to_owned(),
            CellValue::Shared(value) | CellValue::NotCompared(value) => value.to_string(),
            CellValue::PerNode => "per node".to_owned(),
        }
    }

    pub(crate) fn is_compared(&self) -> bool {
        !matches!(self.value, CellValue::NotCompared(_))
    }

    pub(crate) fn is_unknown(&self) -> bool {
        self.value == CellValue::Shared(&ConfigValue::Unknown)
    }
}

fn values_by_node(key: &KeyComparison) -> BTreeMap<i32, NodeValue<'_>> {
    let dynamic: BTreeSet<i32> = key.dynamic_overrides.values().flatten().copied().collect();
    let mut values = BTreeMap::new();
    for group in &key.effective_groups {
        for id in &group.brokers {
            values.insert(*id, (CellValue::Shared(&group.value), dynamic.contains(id)));
        }
    }
    for group in &key.uncompared_groups {
        for id in &group.brokers {
            values.insert(*id, (CellValue::NotCompared(&group.value), false));
        }
    }
    values
}

/// `1, 6-50`, or `1 and 24 more` if that would be wider.
fn format_ids_within(ids: &[i32], max_width: usize) -> String {
    let ranges = format_id_ranges(ids);
    if ranges.len() > max_width {
        format!("{} and {} more", ids[0], Thousands(ids.len() as u64 - 1))
    } else {
        ranges
    }
}

/// `1, 2, 6-50`, for ascending IDs.
pub(crate) fn format_id_ranges(ids: &[i32]) -> String {
    let runs = ids.chunk_by(|a, b| a.checked_add(1) == Some(*b));
    let mut texts = runs.map(|run| match run {
        [first, _, .., last] => format!("{first}-{last}"),
        _ => run.iter().join(", "),
    });
    texts.join(", ")
}
