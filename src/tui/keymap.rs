//! The keymap: one table that leads from keys to commands, and makes the footer, the help and the
//! guide.

use crate::base::text::named;
use std::fmt;
use tui_input::InputRequest;

/// A key as the browser knows it, whatever terminal it came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Key {
    Char(char),
    Ctrl(char),
    Up,
    Down,
    Left,
    Right,
    ShiftLeft,
    ShiftRight,
    PageUp,
    PageDown,
    Home,
    End,
    Tab,
    BackTab,
    Enter,
    Esc,
    Backspace,
    Delete,
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Char(' ') => "Space",
            Self::Char(c) => return write!(f, "{c}"),
            Self::Ctrl(c) => return write!(f, "Ctrl-{c}"),
            Self::Up => "↑",
            Self::Down => "↓",
            Self::Left => "←",
            Self::Right => "→",
            Self::ShiftLeft => "Shift-←",
            Self::ShiftRight => "Shift-→",
            Self::PageUp => "PgUp",
            Self::PageDown => "PgDn",
            Self::Home => "Home",
            Self::End => "End",
            Self::Tab => "Tab",
            Self::BackTab => "Shift-Tab",
            Self::Enter => "Enter",
            Self::Esc => "Esc",
            Self::Backspace => "Backspace",
            Self::Delete => "Delete",
        })
    }
}

/// What a key asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Command {
    Up,
    Down,
    HalfPageUp,
    HalfPageDown,
    PageUp,
    PageDown,
    First,
    Last,
    Left,
    Right,
    Open,
    Details,
    History,
    GoToRecord,
    Bytes,
    ShowConfigs,
    ShowPartitions,
    ShowInTree,
    Copy,
    /// An item of the open menu, by its index.
    Choose(usize),
    Filter,
    NextMatch,
    PreviousMatch,
    Sort,
    /// Counts the rows for each value of a column.
    CountBy,
    ToggleShowAll,
    /// To another moment of the log, forward or back.
    StepInTime {
        forward: bool,
    },
    /// To the last moment at which nothing was wrong.
    LastHealthy,
    /// To the end of the log.
    EndOfLog,
    /// Zooms the timeline.
    ZoomIn,
    ZoomOut,
    /// Lists the topics that outages have hit.
    ShowOutages,
    /// Unfolds or folds an event.
    ToggleFold,
    /// Lists a directory of the tree. It has no key: `cd` and `ls` send it.
    ExpandDirectory,
    /// Opens the next node's copy of the metadata.
    NextLogCopy,
    /// Sets the mark that other moments are compared with.
    ToggleMark,
    Diff,
    ToggleFollow,
    /// Shows a tab, by its index.
    SelectTab(usize),
    OpenPrompt,
    /// To the next or previous panel.
    CycleFocus {
        forward: bool,
    },
    Back,
    /// Closes what is on top, the browser last.
    Close,
    Help,
    Reload,
    ShowCommandLine,
    ToggleSecrets,
    Suspend,
    Quit,
    // At a prompt.
    Accept,
    Cancel,
    Complete,
    Edit(InputRequest),
}

named! {
    /// A section of the help. The last one applies only while typing.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(crate) enum HelpGroup {
        Go = "Go",
        Selection = "Selection",
        List = "Lists",
        Time = "Time",
        Move = "Move",
        Typing = "While you type",
    }
}

/// A line of the keymap.
#[derive(Debug)]
pub(crate) struct Binding {
    pub(crate) group: HelpGroup,
    pub(crate) keys: &'static [Key],
    pub(crate) command: Command,
    /// What the footer calls it.
    pub(crate) footer_label: &'static str,
    pub(crate) help: &'static str,
}

const fn bind(
    group: HelpGroup,
    keys: &'static [Key],
    command: Command,
    footer_label: &'static str,
    help: &'static str,
) -> Binding {
    Binding { group, keys, command, footer_label, help }
}

/// The keymap.
pub(crate) const BINDINGS: &[Binding] = {
    use Command as C;
    use HelpGroup::{Go, List, Move, Selection, Time, Typing};
    use InputRequest as I;
    use Key as K;
    &[
        bind(
            Go,
            &[K::Char(':')],
            C::OpenPrompt,
            "go to",
            "go to any name, view or time; :w FILE saves a table",
        ),
        bind(
            Go,
            &[K::Tab],
            C::CycleFocus { forward: true },
            "next panel",
            "the next panel or list, or the details",
        ),
        bind(
            Go,
            &[K::BackTab],
            C::CycleFocus { forward: false },
            "previous panel",
            "the previous panel or list",
        ),
        bind(Go, &[K::Esc], C::Back, "back", "clear the filter, close the details, or go back"),
        bind(
            Go,
            &[K::Char('q')],
            C::Close,
            "quit",
            "close what is on top, or quit from a main view",
        ),
        bind(
            Go,
            &[K::Char('?')],
            C::Help,
            "help",
            "show the keys that work here; press again for all keys",
        ),
        bind(
            Go,
            &[K::Char('C')],
            C::NextLogCopy,
            "next copy",
            "switch to the next node's copy of the metadata",
        ),
        bind(Go, &[K::Char('R')], C::Reload, "reload", "reload the files"),
        bind(
            Go,
            &[K::Char('$')],
            C::ShowCommandLine,
            "command line",
            "show the equivalent command line",
        ),
        bind(
            Go,
            &[K::Char('S')],
            C::ToggleSecrets,
            "secrets",
            "show or mask secrets, if started with --reveal",
        ),
        bind(Go, &[K::Ctrl('z')], C::Suspend, "suspend", "suspend to the shell (resume with fg)"),
        bind(Go, &[K::Ctrl('c')], C::Quit, "quit", "quit"),
        bind(Selection, &[K::Enter], C::Open, "open", "open it, or go to the moment of an event"),
        bind(
            Selection,
            &[K::Char('d')],
            C::Details,
            "details",
            "details; lines with › can be opened",
        ),
        bind(Selection, &[K::Char('H')], C::History, "history", "its history, newest first"),
        bind(
            Selection,
            &[K::Char('r')],
            C::GoToRecord,
            "record",
            "go to the record that last changed it",
        ),
        bind(
            Selection,
            &[K::Char('b')],
            C::Bytes,
            "bytes",
            "the bytes of that record, field by field",
        ),
        bind(
            Selection,
            &[K::Char('c')],
            C::ShowConfigs,
            "configs",
            "the effective configs, and where they are set",
        ),
        bind(
            Selection,
            &[K::Char('p')],
            C::ShowPartitions,
            "partitions",
            "the partitions of a topic or broker, as a table",
        ),
        bind(
            Selection,
            &[K::Char('t')],
            C::ShowInTree,
            "tree",
            "show it in the tree of kafka-metadata-shell",
        ),
        bind(
            Selection,
            &[K::Char('y')],
            C::Copy,
            "copy",
            "copy a name, ID, value or command; yy copies the first",
        ),
        bind(
            List,
            &[K::Char('/')],
            C::Filter,
            "filter",
            "filter: text, !text, a|b, or a condition: leader = 3",
        ),
        bind(
            List,
            &[K::Char('n')],
            C::NextMatch,
            "next",
            "next match; on a page: the next line with ›",
        ),
        bind(List, &[K::Char('N')], C::PreviousMatch, "previous", "previous match"),
        bind(
            List,
            &[K::Char('s')],
            C::Sort,
            "sort",
            "sort by a column; choose it again to reverse",
        ),
        bind(
            List,
            &[K::Char('#')],
            C::CountBy,
            "count by",
            "group the rows by a column, and count them",
        ),
        bind(
            List,
            &[K::Char('a')],
            C::ToggleShowAll,
            "all",
            "show or hide the remaining rows, columns or fields",
        ),
        bind(
            List,
            &[K::Char(' ')],
            C::ToggleFold,
            "unfold",
            "unfold or fold an event or a directory",
        ),
        bind(
            Time,
            &[K::Char('D')],
            C::Diff,
            "what changed",
            "what changed: last, since the mark, or in this event",
        ),
        bind(Time, &[K::Char('m')], C::ToggleMark, "mark", "mark this moment, to compare with D"),
        bind(
            Time,
            &[K::Char('K'), K::ShiftLeft],
            C::StepInTime { forward: false },
            "earlier",
            "the previous event; in Records: the previous batch",
        ),
        bind(
            Time,
            &[K::Char('J'), K::ShiftRight],
            C::StepInTime { forward: true },
            "later",
            "the next event; in Records: the next batch",
        ),
        bind(Time, &[K::Char('L')], C::LastHealthy, "last healthy", "go to the last healthy state"),
        bind(Time, &[K::Char('E')], C::EndOfLog, "end of log", "back to the end of the log"),
        bind(Time, &[K::Char('+'), K::Char('=')], C::ZoomIn, "zoom in", "zoom into the timeline"),
        bind(Time, &[K::Char('-')], C::ZoomOut, "out", "zoom out of the timeline"),
        bind(
            Time,
            &[K::Char('o')],
            C::ShowOutages,
            "topics hit",
            "the topics hit by outages, or by this event",
        ),
        bind(
            Time,
            &[K::Char('F')],
            C::ToggleFollow,
            "follow",
            "pause or resume following a running node",
        ),
        bind(Move, &[K::Down, K::Char('j')], C::Down, "down", "one line down"),
        bind(Move, &[K::Up, K::Char('k')], C::Up, "up", "one line up"),
        bind(Move, &[K::PageDown, K::Ctrl('f')], C::PageDown, "page down", "a page down"),
        bind(Move, &[K::PageUp, K::Ctrl('b')], C::PageUp, "page up", "a page up"),
        bind(Move, &[K::Ctrl('d')], C::HalfPageDown, "half down", "half a page down"),
        bind(Move, &[K::Ctrl('u')], C::HalfPageUp, "half up", "half a page up"),
        bind(Move, &[K::Home, K::Char('g')], C::First, "first", "to the first line"),
        bind(Move, &[K::End, K::Char('G')], C::Last, "last", "to the last line"),
        bind(
            Move,
            &[K::Right, K::Char('l')],
            C::Right,
            "right",
            "scroll right; timeline: later; tree: expand",
        ),
        bind(
            Move,
            &[K::Left, K::Char('h')],
            C::Left,
            "left",
            "scroll left; timeline: earlier; tree: collapse",
        ),
        bind(Typing, &[K::Enter], C::Accept, "go", "apply the filter, or go there"),
        bind(Typing, &[K::Esc, K::Ctrl('c')], C::Cancel, "cancel", "cancel"),
        bind(Typing, &[K::Up], C::PreviousMatch, "up", "previous match, or previous input"),
        bind(Typing, &[K::Down], C::NextMatch, "down", "next match, or next input"),
        bind(
            Typing,
            &[K::Tab],
            C::Complete,
            "complete",
            "complete a command or path, or filter the next list",
        ),
        bind(
            Typing,
            &[K::Backspace, K::Ctrl('h')],
            C::Edit(I::DeletePrevChar),
            "",
            "delete a character, or cancel on an empty line",
        ),
        bind(
            Typing,
            &[K::Delete],
            C::Edit(I::DeleteNextChar),
            "",
            "delete the character under the cursor",
        ),
        bind(Typing, &[K::Ctrl('w')], C::Edit(I::DeletePrevWord), "", "delete the last word"),
        bind(
            Typing,
            &[K::Ctrl('u')],
            C::Edit(I::DeleteFromStart),
            "",
            "delete to the start of the line",
        ),
        bind(Typing, &[K::Left], C::Edit(I::GoToPrevChar), "", "cursor left"),
        bind(Typing, &[K::Right], C::Edit(I::GoToNextChar), "", "cursor right"),
        bind(Typing, &[K::Home, K::Ctrl('a')], C::Edit(I::GoToStart), "", "to the start"),
        bind(Typing, &[K::End, K::Ctrl('e')], C::Edit(I::GoToEnd), "", "to the end"),
    ]
};

/// The command for a key, depending on whether a prompt is open.
pub(crate) fn command_for_key(is_typing: bool, key: Key) -> Option<Command> {
    let applies = |binding: &&Binding| {
        (binding.group == HelpGroup::Typing) == is_typing && binding.keys.contains(&key)
    };
    if let Some(binding) = BINDINGS.iter().find(applies) {
        return Some(binding.command);
    }
    match key {
        Key::Char(c) if is_typing => Some(Command::Edit(InputRequest::InsertChar(c))),
        Key::Char(digit @ '1'..='8') => Some(Command::SelectTab(digit as usize - '1' as usize)),
        _ => None,
    }
}

/// The line of the keymap for a command, outside of what is typed.
pub(crate) fn non_typing_binding(command: Command) -> Option<&'static Binding> {
    BINDINGS.iter().find(|binding| binding.command == command && binding.group != HelpGroup::Typing)
}

/// The lines that a command moves by; None if it is not a movement.
pub(crate) fn line_delta(command: Command, page: usize) -> Option<isize> {
    let page = isize::try_from(page).unwrap_or(isize::MAX);
    Some(match command {
        Command::Up => -1,
        Command::Down => 1,
        Command::HalfPageUp => -(page / 2).max(1),
        Command::HalfPageDown => (page / 2).max(1),
        Command::PageUp => -(page - 1).max(1),
        Command::PageDown => (page - 1).max(1),
        Command::First => isize::MIN,
        Command::Last => isize::MAX,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_key_is_bound_twice() {
        for is_typing in [true, false] {
            let bindings = BINDINGS.iter().filter(|b| (b.group == HelpGroup::Typing) == is_typing);
            let mut all: Vec<Key> = bindings.flat_map(|b| b.keys).copied().collect();
            all.extend(('1'..='8').map(Key::Char));
            for (n, key) in all.iter().enumerate() {
                assert!(!all[n + 1..].contains(key), "{key}");
            }
        }
    }
}
