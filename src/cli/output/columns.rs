//! Names in columns, as `ls` shows them at the prompt.

use crate::base::text::display_width;
use std::io::{self, Write};

/// Writes names one per line, or in as many columns as fit a width, column by column.
// Kafka: LsCommandHandler.
pub(crate) fn write_columns(names: &[impl AsRef<str>], width: Option<usize>, out: &mut dyn Write) -> io::Result<()> {
    let layout = width.and_then(|width| ColumnLayout::widest(names, width));
    let Some(layout) = layout else {
        for name in names {
            writeln!(out, "{}", name.as_ref())?;
        }
        return Ok(());
    };
    for row in 0..layout.rows {
        for (column, column_width) in layout.widths.iter().enumerate() {
            let index = column.saturating_mul(layout.rows).saturating_add(row);
            let Some(name) = names.get(index) else { break };
            let last = column.saturating_add(1) == layout.widths.len();
            let pad = if last { 0 } else { column_width.saturating_sub(display_width(name.as_ref())) };
            write!(out, "{}{:pad$}", name.as_ref(), "")?;
        }
        writeln!(out)?;
    }
    Ok(())
}

struct ColumnLayout {
    rows: usize,
    /// The width of each column, the spaces after it counted.
    widths: Vec<usize>,
}

impl ColumnLayout {
    /// The most columns that fit.
    fn widest(names: &[impl AsRef<str>], width: usize) -> Option<Self> {
        const MIN_WIDTH: usize = 4;
        let lengths: Vec<usize> = names.iter().map(|name| display_width(name.as_ref())).collect();
        let max_columns = (width / MIN_WIDTH).min(names.len());
        (2..=max_columns).rev().find_map(|count| {
            let rows = lengths.len().div_ceil(count);
            let widths: Vec<usize> =
                lengths.chunks(rows).map(|column| column.iter().max().map_or(0, |w| w.saturating_add(2))).collect();
            let total = widths.iter().fold(0, |sum: usize, w| sum.saturating_add(*w));
            // Fewer chunks than columns: the last ones would be empty.
            (widths.len() == count && total <= width).then_some(Self { rows, widths })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render(names: &[&str], width: usize) -> String {
        let mut out = Vec::new();
        write_columns(names, Some(width), &mut out).unwrap();
        String::from_utf8(out).unwrap()
    }

    // A row that ends before the last column keeps its spaces, as in Kafka's shell.
    #[test]
    fn columns_fill_downwards() {
        let names = ["acls", "clientQuotas", "cluster", "configs", "features"];
        assert_eq!(render(&names, 40), "acls          cluster  features\nclientQuotas  configs  \n");
        assert_eq!(render(&names, 7), "acls\nclientQuotas\ncluster\nconfigs\nfeatures\n");
        assert_eq!(render(&[], 80), "");
        assert_eq!(render(&["a", "b"], 80), "a  b\n");
    }
}
