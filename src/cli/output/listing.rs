//! The layout of `ls`.
// Kafka: LsCommandHandler.

use super::console::{Console, Tone};
use crate::base::text::{Escaped, PadRight, display_width};
use std::borrow::Cow;
use std::io::{self, Write};

/// A name in a listing.
pub(crate) struct ListingEntry {
    pub(crate) name: String,
    pub(crate) note: Option<(Tone, String)>,
}

/// Quotes or escapes a name for printing.
pub(crate) type NameEscaper = fn(&str) -> Cow<'_, str>;

/// Writes the leaves as one block, then a block for each directory, which is a name with its
/// children.
pub(crate) fn write_listing(
    leaves: &[ListingEntry],
    dirs: impl ExactSizeIterator<Item = (String, Vec<ListingEntry>)>,
    format: NameEscaper,
    console: &mut Console<'_>,
) -> io::Result<()> {
    let has_headings = !leaves.is_empty() || dirs.len() > 1;
    write_block(leaves, format, console)?;
    // Kafka: an empty directory shows nothing, and yet the next one is no longer the first.
    for (index, (name, children)) in
        dirs.enumerate().filter(|(_, (_, children))| !children.is_empty())
    {
        if has_headings {
            let separator = if index == 0 && leaves.is_empty() { "" } else { "\n" };
            writeln!(
                console.out,
                "{separator}{}:",
                console.paint.colorize(Tone::Heading, format(&name))
            )?;
        }
        write_block(&children, format, console)?;
    }
    Ok(())
}

fn write_block(
    entries: &[ListingEntry],
    format: NameEscaper,
    console: &mut Console<'_>,
) -> io::Result<()> {
    const MAX_NAME_WIDTH: usize = 40;
    /// Columns are of no use to names of this length, and all of them at once may not fit in
    /// memory.
    const MAX_NAME_LEN_FOR_COLUMNS: usize = 4096;
    let is_plain =
        |entry: &ListingEntry| entry.note.is_none() && entry.name.len() < MAX_NAME_LEN_FOR_COLUMNS;
    if let Some(width) = console.listing_width
        && entries.iter().all(is_plain)
    {
        let names: Vec<_> = entries.iter().map(|entry| format(&entry.name)).collect();
        return write_columns(&names, width, console.out);
    }
    let widths = entries
        .iter()
        .filter(|entry| entry.note.is_some())
        .map(|entry| display_width(&format(&entry.name)));
    let width = widths.filter(|width| *width <= MAX_NAME_WIDTH).max().unwrap_or(0);
    entries.iter().try_for_each(|ListingEntry { name, note }| match note {
        Some((tone, note)) => {
            let note = console.paint.colorize(*tone, Escaped(note));
            writeln!(console.out, "{}  {note}", PadRight(&format(name), width))
        }
        None => writeln!(console.out, "{}", format(name)),
    })
}

/// Writes names in as many columns as fit, column by column.
fn write_columns(names: &[impl AsRef<str>], width: usize, out: &mut dyn Write) -> io::Result<()> {
    const MIN_COLUMN_WIDTH: usize = 4;
    let lengths: Vec<usize> = names.iter().map(|name| display_width(name.as_ref())).collect();
    let fitting = (2..=names.len().min(width / MIN_COLUMN_WIDTH)).rev().find_map(|count| {
        let columns = lengths.chunks(lengths.len().div_ceil(count));
        let widths: Vec<usize> =
            columns.map(|column| column.iter().max().unwrap_or(&0) + 2).collect();
        // With fewer chunks than columns, the last columns would be empty.
        (widths.len() == count && widths.iter().sum::<usize>() <= width).then_some(widths)
    });
    let widths = fitting.unwrap_or_else(|| vec![0]);
    let rows = names.len().div_ceil(widths.len());
    for row in 0..rows {
        for (column, index) in (row..names.len()).step_by(rows).enumerate() {
            let padding =
                if column + 1 == widths.len() { 0 } else { widths[column] - lengths[index] };
            write!(out, "{}{:padding$}", names[index].as_ref(), "")?;
        }
        writeln!(out)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render(names: &[&str], width: usize) -> String {
        let mut out = Vec::new();
        write_columns(names, width, &mut out).unwrap();
        String::from_utf8(out).unwrap()
    }

    // A row that ends before the last column keeps its spaces, as in Kafka's shell.
    #[test]
    fn columns_fill_downwards() {
        let names = ["acls", "clientQuotas", "cluster", "configs", "features"];
        assert_eq!(
            render(&names, 40),
            "acls          cluster  features\nclientQuotas  configs  \n"
        );
        assert_eq!(render(&names, 7), "acls\nclientQuotas\ncluster\nconfigs\nfeatures\n");
        assert_eq!(render(&[], 80), "");
        assert_eq!(render(&["a", "b"], 80), "a  b\n");
    }
}
