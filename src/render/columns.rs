//! Puts the sections of a page side by side where there is room.

use super::{Block, Page, StyledLine, Tone};
use crate::base::text::{display_width, escape};

/// The least width of a pane that has two columns.
const MIN_WIDTH_FOR_COLUMNS: usize = 110;
/// Room for the sign of a link, and a margin.
pub(crate) const COLUMN_GAP: usize = 4;

/// A part of a page with a title.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Section {
    pub(super) title: String,
    pub(super) body: Page,
    /// Whether it never has another section beside it.
    pub(super) is_wide: bool,
}

/// One or two columns of equal width, which begin on the same line.
pub(crate) struct Band {
    pub(crate) column_width: usize,
    pub(crate) columns: Vec<Vec<StyledLine>>,
}

impl Page {
    /// Adds a section, unless its body is empty.
    pub(crate) fn section(&mut self, title: impl Into<String>, body: Self) {
        if !body.blocks.is_empty() {
            self.blocks.push(Block::Section(Section { title: title.into(), body, is_wide: false }));
        }
    }

    /// Adds a section that takes the full width.
    pub(crate) fn wide_section(&mut self, title: impl Into<String>, body: Self) {
        self.blocks.push(Block::Section(Section { title: title.into(), body, is_wide: true }));
    }

    /// The page in a pane, from top to bottom. Sections begin with a rule, and with an empty line
    /// above it only if `is_spacious`.
    pub(crate) fn bands(&self, width: usize, is_spacious: bool) -> Vec<Band> {
        let mut bands = Vec::new();
        for blocks in self.blocks.chunk_by(|a, b| a.is_narrow_section() && b.is_narrow_section()) {
            if blocks.len() > 1 && width >= MIN_WIDTH_FOR_COLUMNS {
                bands.push(two_columns(blocks, (width - COLUMN_GAP) / 2, is_spacious));
            } else {
                let lines =
                    blocks.iter().flat_map(|block| block.ruled_lines(width, is_spacious)).collect();
                bands.push(Band { column_width: width, columns: vec![lines] });
            }
        }
        bands
    }
}

/// Keeps the order, and breaks where the taller column is shortest.
fn two_columns(blocks: &[Block], column_width: usize, is_spacious: bool) -> Band {
    let sections: Vec<_> =
        blocks.iter().map(|block| block.ruled_lines(column_width, is_spacious)).collect();
    let height = |sections: &[Vec<StyledLine>]| sections.iter().map(Vec::len).sum::<usize>();
    let best = (1..sections.len())
        .min_by_key(|&split| height(&sections[..split]).max(height(&sections[split..])));

    let (left, right) = sections.split_at(best.unwrap_or(0));
    Band { column_width, columns: vec![left.concat(), right.concat()] }
}

impl Block {
    fn is_narrow_section(&self) -> bool {
        matches!(self, Self::Section(section) if !section.is_wide)
    }

    fn ruled_lines(&self, width: usize, is_spacious: bool) -> Vec<StyledLine> {
        let Self::Section(section) = self else {
            return Page { blocks: vec![self.clone()] }.pane_lines(Some(width));
        };

        let title = format!("{} ", escape(&section.title));
        let rule = "─".repeat(width.saturating_sub(display_width(&title)));
        let spans = vec![(Some(Tone::Heading), title), (Some(Tone::Dim), rule)];
        let mut lines = vec![StyledLine::from_spans(spans)];
        if is_spacious {
            lines.insert(0, StyledLine::default());
        }
        lines.extend(section.body.pane_lines(Some(width)));
        lines
    }
}
