//! A page of sentences and rows, as the command line prints it. Enter goes where a row leads.

use super::{Object, Step, View};
use crate::page::Line;
use crate::tui::fit::folded;
use crate::tui::judged::Judged;
use crate::tui::keys::{Command, moved};
use crate::tui::layout::Share;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use crate::tui::world::World;
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::tui) enum What {
    Overview,
    Problems,
    /// One of them, by its index.
    Problem(usize),
}

/// A page on the screen.
#[derive(Debug)]
pub(in crate::tui) struct PageView {
    what: What,
    /// What the lines were made of, and their width.
    of: Option<(Arc<Judged>, usize)>,
    lines: Vec<Line>,
    /// The selected line, which leads somewhere, if any does.
    chosen: usize,
    top: usize,
    object: Option<Object>,
}

impl PageView {
    pub(in crate::tui) fn open(what: What) -> Box<dyn View> {
        Box::new(Self { what, of: None, lines: Vec::new(), chosen: 0, top: 0, object: None })
    }

    fn lead(&self) -> Option<&String> {
        self.lines.get(self.chosen)?.leads_to.as_ref()
    }

    /// Whether a line is the first one of a row that leads somewhere.
    fn is_link(&self, at: usize) -> bool {
        let lead = |at: usize| self.lines.get(at).and_then(|line| line.leads_to.as_ref());
        lead(at).is_some() && at.checked_sub(1).and_then(lead) != lead(at)
    }

    /// To the next row that leads somewhere, if it is on the screen; else the text moves on.
    fn step(&mut self, by: isize, height: usize) {
        let shown = self.top..self.top.saturating_add(height);
        let next = match by {
            0.. => (self.chosen.saturating_add(1)..self.lines.len()).find(|at| self.is_link(*at)),
            _ => (0..self.chosen).rfind(|at| self.is_link(*at)),
        };
        match next.filter(|next| by.unsigned_abs() == 1 && shown.contains(next)) {
            Some(next) => self.chosen = next,
            None => self.scroll(by, height),
        }
    }
}

impl View for PageView {
    fn crumb(&self, world: &World) -> String {
        match self.what {
            What::Overview => "overview".to_owned(),
            What::Problems => "problems".to_owned(),
            What::Problem(n) => world.judged.as_ref().map_or("problem", |judged| judged.code(n)).to_owned(),
        }
    }

    fn count(&self, world: &World) -> Option<String> {
        let judged = world.judged.as_ref()?;
        (self.what == What::Problems && !judged.is_complete())
            .then(|| "showing file damage only; the audit is still running".to_owned())
    }

    fn chosen(&self, _: &World) -> Option<Object> {
        self.object.clone()
    }

    fn act(&mut self, command: Command, _: &World, height: usize) -> Step {
        match command {
            Command::Open | Command::Right => match self.lead() {
                Some(lead) => return Step::Follow(lead.clone()),
                None => return Step::Stay,
            },
            Command::Back | Command::Left => return Step::Back,
            _ => {
                if let Some(by) = moved(command, height) {
                    self.step(by, height);
                }
            }
        }
        Step::Stay
    }

    fn settle(&mut self, world: &World, (width, height): (usize, usize)) {
        let is_same = |(of, at): &(Arc<Judged>, usize), judged| Arc::ptr_eq(of, judged) && *at == width;
        if let Some(judged) = &world.judged
            && width > 0
            && !self.of.as_ref().is_some_and(|of| is_same(of, judged))
        {
            let lead = self.lead().cloned();
            self.lines = match self.what {
                What::Overview => judged.overview(width),
                What::Problems => judged.problems().lines(Some(width)),
                What::Problem(n) => judged.problem(n).lines(Some(width)),
            };
            self.lines = std::mem::take(&mut self.lines).into_iter().flat_map(|line| folded(line, width)).collect();
            self.of = Some((judged.clone(), width));
            let links = || (0..self.lines.len()).filter(|at| self.is_link(*at));
            let again = links().find(|at| lead.is_some() && self.lines.get(*at).map(|l| &l.leads_to) == Some(&lead));
            self.chosen = again.or_else(|| links().next()).unwrap_or(0);
        }
        self.scroll(0, height);
        let path = self.lead().filter(|path| path.starts_with('/'));
        let node = path.and_then(|path| world.tree().find(path).into_iter().next());
        self.object = node.filter(|node| node.object().is_some()).map(Object::Node);
    }

    fn draw(&self, _: &World, canvas: &mut Canvas<'_>) {
        if self.lines.is_empty() {
            let faint = canvas.style(Role::Faint);
            canvas.line(0).write("checking …", faint);
        }
        canvas.page(self.lines.iter().skip(self.top));
        if let Some(line) = self.chosen.checked_sub(self.top).filter(|_| self.lead().is_some()) {
            canvas.choose(line);
        }
    }

    fn has_rows(&self) -> bool {
        !self.lines.is_empty()
    }

    fn shows_diagnosis(&self) -> bool {
        true
    }

    fn share(&self) -> Share {
        Share::ALONE
    }

    fn click(&mut self, (_, line): (usize, usize), double: bool, world: &World) -> Step {
        let line = self.top.saturating_add(line);
        let first = (0..=line).rfind(|at| self.is_link(*at));
        let lead = |at: usize| self.lines.get(at).and_then(|line| line.leads_to.as_ref());
        match first.filter(|first| lead(line).is_some() && lead(*first) == lead(line)) {
            Some(first) => self.chosen = first,
            None => return Step::Stay,
        }
        if double { self.act(Command::Open, world, 1) } else { Step::Stay }
    }

    /// Moves the window, and selects the first row on it that leads somewhere when the selected one is left after.
    fn scroll(&mut self, by: isize, height: usize) {
        let last = self.lines.len().saturating_sub(height);
        let before = self.top;
        self.top = self.top.saturating_add_signed(by).min(last);
        let mut shown = self.top..self.top.saturating_add(height).min(self.lines.len());
        let at_edge = self.top == before && by != 0;
        if at_edge || !shown.contains(&self.chosen) {
            let next = match by {
                0.. if at_edge => shown.rfind(|at| self.is_link(*at)),
                _ => shown.find(|at| self.is_link(*at)),
            };
            self.chosen = next.unwrap_or(self.chosen);
        }
    }

    fn renew(&mut self, _: &World) {
        self.of = None;
        self.lines.clear();
    }

    fn command_line(&self, _: &World) -> Vec<String> {
        let command = if self.what == What::Overview { "info" } else { "audit" };
        vec![command.to_owned()]
    }

    fn place(&self) -> (usize, usize, usize) {
        (self.top, self.top, self.lines.len())
    }
}
