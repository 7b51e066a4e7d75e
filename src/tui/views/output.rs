//! What a command of `kraftlens` prints about the state on the screen.

use super::{Object, Step, View};
use crate::text::{counted, display_width, escape};
use crate::tui::fit::{behind, cut, wrap};
use crate::tui::keys::{Command, moved};
use crate::tui::layout::Share;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use crate::tui::work::{Task, answer};
use crate::tui::world::World;

#[derive(Debug)]
pub(in crate::tui) struct OutputView {
    words: Vec<String>,
    /// The raw output; `lines` is wrapped to the screen.
    printed: Vec<String>,
    lines: Vec<String>,
    task: Option<Task<Vec<String>>>,
    top: usize,
    /// The horizontal scroll offset.
    left: usize,
    /// Columns of the screen, and whether a line on it continues to the right.
    width: usize,
    overflows: bool,
    filter: String,
}

impl OutputView {
    /// Runs the words of a command, PATH left out.
    pub(in crate::tui) fn new(words: Vec<String>, world: &World) -> Self {
        let mut view = Self {
            words,
            printed: Vec::new(),
            lines: Vec::new(),
            task: None,
            top: 0,
            left: 0,
            width: 0,
            overflows: false,
            filter: String::new(),
        };
        view.run(world);
        view
    }

    fn run(&mut self, world: &World) {
        let (commands, seen) = (world.commands.clone(), world.seen());
        let words = self.words.clone();
        self.task = Some(world.work.start(move |watch| {
            let text = commands.run(&seen, &words, watch);
            Some(text.lines().map(str::to_owned).collect())
        }));
    }

    /// The next or previous line that matches the filter.
    fn hit(&self, forward: bool) -> Option<usize> {
        let hits = |at: &usize| self.lines.get(*at).is_some_and(|line| self.is_hit(line));
        if forward {
            let after = self.top.saturating_add(1)..self.lines.len();
            after.chain(0..self.top).find(hits)
        } else {
            let after = self.top.saturating_add(1)..self.lines.len();
            after.chain(0..self.top).rfind(hits)
        }
    }

    /// Whether the output is a table, which scrolls instead of wrapping.
    fn is_table(&self) -> bool {
        const TABLES: [&str; 5] = ["list", "records", "tree", "growth", "ls"];
        self.words.first().is_some_and(|command| TABLES.contains(&command.as_str()))
    }

    fn is_hit(&self, line: &str) -> bool {
        !self.filter.is_empty() && line.to_lowercase().contains(&self.filter)
    }
}

impl View for OutputView {
    fn crumb(&self, _: &World) -> String {
        cut(&escape(&self.words.join(" ")), 40)
    }

    fn count(&self, _: &World) -> Option<String> {
        let more = if self.overflows { " ─ → more" } else { "" };
        match self.lines.len() {
            0 | 1 if !self.overflows => None,
            n => Some(format!("{}{more}", counted(n, "line", "lines"))),
        }
    }

    fn chosen(&self, _: &World) -> Option<Object> {
        None
    }

    fn act(&mut self, command: Command, _: &World, height: usize) -> Step {
        match command {
            Command::Right if self.overflows => self.left = self.left.saturating_add(self.width / 2),
            Command::Left if self.left > 0 => self.left = self.left.saturating_sub(self.width / 2),
            Command::Back | Command::Left => return Step::Back,
            Command::NextHit | Command::PreviousHit => match self.hit(command == Command::NextHit) {
                Some(line) => self.top = line,
                None => return Step::Say("no more matches".to_owned()),
            },
            _ => {
                if let Some(by) = moved(command, height) {
                    self.scroll(by, height);
                }
            }
        }
        Step::Stay
    }

    fn settle(&mut self, _: &World, (width, height): (usize, usize)) {
        let printed = answer(&mut self.task);
        if printed.is_some() || width != self.width {
            self.printed = printed.unwrap_or_else(|| std::mem::take(&mut self.printed));
            self.lines = match self.is_table() {
                true => self.printed.clone(),
                false => self.printed.iter().flat_map(|line| wrap(line, width)).map(str::to_owned).collect(),
            };
        }
        self.scroll(0, height);
        self.width = width;
        let end = self.left.saturating_add(width);
        let mut shown = self.lines.iter().skip(self.top).take(height);
        self.overflows = shown.any(|line| display_width(line) > end);
    }

    fn draw(&self, _: &World, canvas: &mut Canvas<'_>) {
        let (text, hit) = (canvas.style(Role::Text), canvas.style(Role::Hit));
        let shown = self.lines.iter().skip(self.top);
        for (at, line) in (0..canvas.height()).zip(shown) {
            let style = if self.is_hit(line) { hit } else { text };
            canvas.line(at).write(behind(line, self.left), style);
        }
    }

    fn is_output(&self) -> bool {
        true
    }

    fn share(&self) -> Share {
        Share::ALONE
    }

    fn click(&mut self, _: (usize, usize), _: bool, _: &World) -> Step {
        Step::Stay
    }

    fn scroll(&mut self, by: isize, height: usize) {
        let last = self.lines.len().saturating_sub(height);
        self.top = self.top.saturating_add_signed(by).min(last);
    }

    fn busy(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&str> {
        Some(&self.filter)
    }

    fn set_filter(&mut self, text: &str, _: &World) {
        self.filter = text.to_lowercase();
        let here = self.lines.get(self.top).is_some_and(|l| self.is_hit(l));
        if !here && let Some(line) = self.hit(true) {
            self.top = line;
        }
    }

    fn filter_hint(&self) -> String {
        let hits = self.lines.iter().filter(|line| self.is_hit(line)).count();
        counted(hits, "line", "lines")
    }

    fn renew(&mut self, world: &World) {
        self.run(world);
    }

    fn command_line(&self, _: &World) -> Vec<String> {
        self.words.clone()
    }

    fn place(&self) -> (usize, usize, usize) {
        (self.top, self.top, self.lines.len())
    }
}
