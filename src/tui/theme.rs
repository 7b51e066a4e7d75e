//! Text styles. Color is never the only cue: symbols, words and weight carry the same meaning.

use crate::tree::Sign;
use ratatui::style::{Color, Modifier, Style};

/// The colors of the browser: the terminal's own, which its user has made readable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Theme {
    #[default]
    Colours,
    /// Bold, dim and reversed text only.
    Plain,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Text,
    Faint,
    Title,
    Rule,
    FocusedRule,
    Label,
    Good,
    Warning,
    Error,
    Mark,
    Hit,
    Key,
    /// What the last step changed.
    Changed,
}

impl Sign {
    /// One column wide, so that it is seen without colors too.
    pub(super) fn glyph(self) -> &'static str {
        match self {
            Self::Good => "✓",
            Self::Warning => "!",
            Self::Error => "✗",
            Self::Decommissioned => "⊘",
        }
    }

    pub(super) fn role(self) -> Role {
        match self {
            Self::Good => Role::Good,
            Self::Warning => Role::Warning,
            Self::Error => Role::Error,
            Self::Decommissioned => Role::Mark,
        }
    }
}

impl Theme {
    /// Default yellow, cyan and green are hard to read on white, and blue on black, so no warning uses them.
    pub(super) fn style(self, role: Role) -> Style {
        let (colour, modifier) = match role {
            Role::Text => (None, Modifier::empty()),
            Role::Faint | Role::Rule | Role::Label => (None, Modifier::DIM),
            Role::Title | Role::FocusedRule | Role::Key => (None, Modifier::BOLD),
            Role::Good => (Some(Color::Green), Modifier::empty()),
            Role::Warning | Role::Mark => (Some(Color::Magenta), Modifier::BOLD),
            Role::Error => (Some(Color::Red), Modifier::BOLD),
            Role::Hit => (None, Modifier::UNDERLINED),
            Role::Changed => (None, Modifier::BOLD.union(Modifier::UNDERLINED)),
        };
        let style = Style::new().add_modifier(modifier);
        match colour.filter(|_| self == Self::Colours) {
            Some(colour) => style.fg(colour),
            None => style,
        }
    }

    /// The style of the selected row.
    pub(super) fn chosen(self, focused: bool) -> Style {
        let style = Style::new().fg(Color::Reset).remove_modifier(Modifier::DIM);
        match focused {
            true => style.add_modifier(Modifier::REVERSED),
            false => style.add_modifier(Modifier::BOLD | Modifier::UNDERLINED),
        }
    }
}
