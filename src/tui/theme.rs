//! Text styles, in the terminal's own palette. Color means state, and is never the only cue: every
//! state also has a symbol or a word.

use crate::base::problem::Severity;
use crate::query::tree::StatusMark;
use crate::render::subject::Mark;
use ratatui::buffer::{Buffer, Cell};
use ratatui::style::{Color, Modifier, Style};

/// Whether the browser uses colors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Theme {
    Color,
    /// Bold, dim and reversed text only.
    Monochrome,
}

impl Theme {
    /// Adapts a finished frame.
    pub(super) fn apply(self, buffer: &mut Buffer) {
        match self {
            Self::Color => buffer.content.iter_mut().for_each(keep_contrast),
            Self::Monochrome => buffer.set_style(buffer.area, Style::new().fg(Color::Reset)),
        }
    }
}

/// Yellow, green and cyan are too pale for text on white, and a terminal does not say what its
/// background is. So they color only shapes, and the background of black text.
fn keep_contrast(cell: &mut Cell) {
    if !matches!(cell.fg, Color::Yellow | Color::Green | Color::Cyan) {
        return;
    }

    let is_warning = cell.fg == Color::Yellow;
    if cell.modifier.contains(Modifier::REVERSED) || is_warning && cell.symbol() == "!" {
        // The usual cyan is too dark for black text in some palettes.
        cell.bg = if cell.fg == Color::Cyan { Color::LightCyan } else { cell.fg };
        cell.fg = Color::Black;
        // Many terminals draw bold black as gray.
        cell.modifier.remove(Modifier::REVERSED | Modifier::BOLD | Modifier::DIM);
    } else if !cell.symbol().starts_with(is_shape) {
        cell.fg = Color::Reset;
        if is_warning {
            cell.modifier.insert(Modifier::BOLD);
        }
    }
}

/// Borders, bars, lanes and the symbols of states.
fn is_shape(c: char) -> bool {
    matches!(c, '\u{2500}'..='\u{25ff}' | '★' | '·' | '‹' | '›')
}

pub(super) const TEXT: Style = Style::new();
/// Labels, defaults and the past.
pub(super) const DIM: Style = Style::new().fg(Color::Reset).add_modifier(Modifier::DIM);
pub(super) const TITLE: Style = Style::new().add_modifier(Modifier::BOLD);
/// The focus, keys and links.
pub(super) const ACCENT: Style = TITLE.fg(Color::Cyan);
pub(super) const GOOD: Style = Style::new().fg(Color::Green);
pub(super) const WARNING: Style = Style::new().fg(Color::Yellow);
pub(super) const ERROR: Style = Style::new().fg(Color::Red);
/// A value that is not like those beside it.
pub(super) const ODD_VALUE: Style = WARNING.add_modifier(Modifier::REVERSED);
/// A replica on a broker that is down.
pub(super) const BROKER_DOWN: Style = ERROR.add_modifier(Modifier::CROSSED_OUT);
pub(super) const FILTER_MATCH: Style = ACCENT.add_modifier(Modifier::UNDERLINED);
pub(super) const CHANGED_BY_STEP: Style = TITLE.add_modifier(Modifier::UNDERLINED);

/// How much of the focus a pane has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PaneFocus {
    Unfocused,
    /// The details of its selection have the focus.
    DetailsFocused,
    Focused,
}

/// The selected row.
pub(super) fn selection_style(focus: PaneFocus) -> Style {
    match focus {
        PaneFocus::Unfocused => TEXT,
        PaneFocus::DetailsFocused => TITLE,
        PaneFocus::Focused => {
            TEXT.fg(Color::Cyan).remove_modifier(Modifier::DIM).add_modifier(Modifier::REVERSED)
        }
    }
}

/// The state of the object that a row is about. A more serious status compares greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Status {
    /// Former, stopped or left at its default.
    Inactive,
    Decommissioned,
    /// Fine as of the last record, but nothing shows that it still is. Also for an unknown state.
    LastSeen,
    #[default]
    Plain,
    Good,
    /// The leader of the quorum.
    Leader,
    Warning,
    Error,
}

impl Status {
    /// The worse of this state and that of a problem.
    pub(super) fn with_mark(self, mark: Option<&Mark>) -> Self {
        mark.map_or(self, |mark| self.max(mark.severity.into()))
    }

    /// One column wide.
    pub(super) fn symbol(self) -> &'static str {
        match self {
            Self::Plain | Self::Inactive => " ",
            Self::Decommissioned => "⊘",
            Self::LastSeen => "?",
            Self::Good => "●",
            Self::Leader => "★",
            Self::Warning => "!",
            Self::Error => "✗",
        }
    }

    pub(super) fn symbol_style(self) -> Style {
        match self {
            Self::Good | Self::Leader => GOOD,
            Self::Decommissioned => TITLE,
            _ => self.text_style().add_modifier(Modifier::BOLD),
        }
    }

    /// A bar across the screen, which is stronger than anything else.
    pub(super) fn verdict_style(self) -> Style {
        self.symbol_style().add_modifier(Modifier::BOLD | Modifier::REVERSED)
    }

    /// Only the past is dim as a row. Color is for the symbol, and the cell that is wrong.
    pub(super) fn row_style(self) -> Style {
        if self < Self::Plain { DIM } else { TEXT }
    }

    /// For the text that names the state.
    pub(super) fn text_style(self) -> Style {
        match self {
            Self::Plain | Self::Good | Self::Leader => TEXT,
            Self::Inactive | Self::Decommissioned | Self::LastSeen => DIM,
            Self::Warning => WARNING,
            Self::Error => ERROR,
        }
    }
}

impl From<StatusMark> for Status {
    fn from(sign: StatusMark) -> Self {
        match sign {
            StatusMark::Good => Self::Good,
            StatusMark::Warning => Self::Warning,
            StatusMark::Error => Self::Error,
            StatusMark::Decommissioned => Self::Decommissioned,
        }
    }
}

impl From<Severity> for Status {
    fn from(severity: Severity) -> Self {
        StatusMark::from_severity(severity).map_or(Self::Plain, Self::from)
    }
}
