//! What changed between two moments, or at the last step: an object per line, in the detail field by field.

use super::{Object, Step, View};
use crate::diff::{Action, Danger, Difference, Risks, Selection, diff};
use crate::image::{State, Timeline};
use crate::page::mark;
use crate::text::{Thousands, escape};
use crate::tui::changes::{About, ChangedObject, SharedAbout};
use crate::tui::fit::cut_start;
use crate::tui::keys::Command;
use crate::tui::list::List;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use crate::tui::work::{Task, answer};
use crate::tui::world::World;
use std::path::PathBuf;
use std::sync::Arc;

/// The most differences that are kept; the rest is counted.
const KEPT: usize = 100_000;

/// The maximum width of the path in the title.
const PATH: usize = 36;

/// What the state on the screen is compared with.
#[derive(Clone, Debug)]
pub(in crate::tui) enum Against {
    /// The mark; without one, what the last step changed.
    Mark,
    /// The state of another path.
    Path(PathBuf),
}

#[derive(Clone, Debug, Default)]
struct Found {
    /// The state before; none when only a step is shown.
    before: Option<Arc<State>>,
    /// Escaped.
    title: String,
    listed: Arc<Vec<ChangedObject>>,
    all: usize,
}

#[derive(Debug)]
pub(in crate::tui) struct DiffView {
    against: Against,
    /// Whether the worst come first.
    by_risk: bool,
    found: Result<Found, String>,
    task: Option<Task<Result<Found, String>>>,
    filter: String,
    /// The indexes that match the filter, if there is one.
    kept: Option<Vec<usize>>,
    filtering: Option<Task<Vec<usize>>>,
    list: List,
    about: Option<(usize, SharedAbout)>,
}

impl DiffView {
    /// The differences to the mark, or those of the last step.
    pub(super) fn open(world: &World) -> Box<dyn View> {
        Box::new(Self::against(Against::Mark, world))
    }

    pub(in crate::tui) fn against(against: Against, world: &World) -> Self {
        let mut view = Self {
            against,
            by_risk: false,
            found: Ok(Found::default()),
            task: None,
            filter: String::new(),
            kept: None,
            filtering: None,
            list: List::default(),
            about: None,
        };
        view.compute(world);
        view
    }

    fn compute(&mut self, world: &World) {
        self.about = None;
        self.task = None;
        let by_risk = self.by_risk;
        let after = world.state.clone();
        let here = world.here.clone();
        match (&self.against, &world.mark) {
            (Against::Mark, None) => {
                let found = Ok(Found {
                    before: None,
                    title: format!("changed at {}", here.words()),
                    listed: here.listed.clone(),
                    all: here.all,
                });
                self.take(found, world);
            }
            (Against::Mark, Some(mark)) => {
                let mark = mark.clone();
                self.task = Some(world.work.start(move |watch| {
                    // Whichever was marked, time runs forward.
                    let back = mark.here.offset > here.offset;
                    let title = match back {
                        true => {
                            format!("from {} to the mark at {}", here.words(), mark.here.words())
                        }
                        false => format!("since the mark at {}", mark.here.words()),
                    };
                    let (before, after) = match back {
                        true => (after, mark.state),
                        false => (mark.state, after),
                    };
                    compare(before, &after, title, by_risk, &|| watch.go_on(0)).map(Ok)
                }));
            }
            (Against::Path(path), _) => {
                let (path, options) = (path.clone(), world.options.clone());
                self.task = Some(world.work.start(move |watch| {
                    let path_words = escape(&path.to_string_lossy()).into_owned();
                    let title = format!("from {} (old) to this one (new)", cut_start(&path_words, PATH));
                    let state = match Timeline::open(&path, options, watch) {
                        Ok((_, stop)) => Arc::new(stop.state),
                        Err(error) => return Some(Err(escape(&error.to_string()).into_owned())),
                    };
                    compare(state, &after, title, by_risk, &|| watch.go_on(0)).map(Ok)
                }));
            }
        }
    }

    fn take(&mut self, found: Result<Found, String>, world: &World) {
        self.found = found;
        self.apply_filter(world);
    }

    fn all(&self) -> &[ChangedObject] {
        self.found.as_ref().map_or(&[], |found| &found.listed)
    }

    /// Applies the filter in the background.
    fn apply_filter(&mut self, world: &World) {
        self.filtering = None;
        self.about = None;
        let wanted = self.filter.to_lowercase();
        let found = self.found.as_ref().ok().filter(|_| !wanted.is_empty());
        let Some(listed) = found.map(|found| found.listed.clone()) else {
            self.kept = None;
            return;
        };
        let secrets = world.secrets;
        self.filtering = Some(world.work.start(move |watch| {
            watch.expect(listed.len());
            let has = |text: &str| text.to_lowercase().contains(&wanted);
            let mut kept = Vec::new();
            for (at, listed) in listed.iter().enumerate() {
                if !watch.go_on(1) {
                    return None;
                }
                if has(&listed.name) || has(&listed.path) || has(&listed.words(secrets)) {
                    kept.push(at);
                }
            }
            Some(kept)
        }));
    }

    fn len(&self) -> usize {
        self.kept.as_ref().map_or(self.all().len(), Vec::len)
    }

    fn place(&self, line: usize) -> usize {
        self.kept.as_ref().map_or(line, |kept| kept.get(line).copied().unwrap_or(usize::MAX))
    }

    fn object(&self, line: usize) -> Option<&ChangedObject> {
        self.all().get(self.place(line))
    }

    fn enter(&self, world: &World) -> Step {
        let Some(listed) = self.object(self.list.cursor()) else {
            return Step::Stay;
        };
        let node = world.tree().find(&listed.path).into_iter().next();
        match node.filter(|_| !listed.path.is_empty()) {
            Some(node) => Step::Visit(world.familiar(node)),
            None => Step::Say(format!("{} does not exist at this point in time", listed.name)),
        }
    }
}

/// Computes the differences, keeping the first ones. None if canceled.
fn compare(before: Arc<State>, after: &State, title: String, by_risk: bool, go_on: &dyn Fn() -> bool) -> Option<Found> {
    let risks = Risks::between(&before, after);
    let mut listed = Vec::new();
    let mut all = 0usize;
    let mut each = |difference: Difference| {
        all = all.saturating_add(1);
        if listed.len() < KEPT {
            let risks = risks.of(&difference);
            listed.push(ChangedObject::of(difference, risks));
        }
        if go_on() { Ok(()) } else { Err(()) }
    };
    diff(&before, after, &Selection::default(), &mut each).ok()?;
    if by_risk {
        listed.sort_by_key(|listed| {
            let worst = listed.risks.first().map(|risk| risk.code);
            (worst.is_none(), worst)
        });
    }
    Some(Found { before: Some(before), title, listed: Arc::new(listed), all })
}

impl View for DiffView {
    fn offers(&self) -> &'static [Command] {
        &[Command::Sort, Command::Mark]
    }

    fn columns(&self) -> Vec<String> {
        ["kind and name", "risk"].map(str::to_owned).to_vec()
    }

    fn sort(&mut self, column: usize, world: &World) {
        self.by_risk = column == 1;
        self.compute(world);
    }

    fn crumb(&self, _: &World) -> String {
        match &self.found {
            Ok(found) if !found.title.is_empty() => found.title.clone(),
            _ => "diff".to_owned(),
        }
    }

    fn count(&self, _: &World) -> Option<String> {
        let found = self.found.as_ref().ok()?;
        let count = |n: usize| Thousands(n as u64).to_string();
        let mut words = count(found.all);
        if !self.filter.is_empty() {
            words = format!("{} of {words} with {}", count(self.len()), escape(&self.filter));
        } else if found.all > found.listed.len() {
            words = format!("{words}, the first {}", count(found.listed.len()));
        }
        Some(if self.by_risk { format!("{words}, by risk") } else { words })
    }

    fn chosen(&self, _: &World) -> Option<Object> {
        self.about.as_ref().map(|(_, about)| Object::About(about.clone()))
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match command {
            Command::Open => return self.enter(world),
            Command::Right => return Step::Detail,
            Command::Back if !self.filter.is_empty() => self.set_filter("", world),
            Command::Back => return Step::Back,
            _ => {
                self.list.go(command, height);
            }
        }
        Step::Stay
    }

    fn settle(&mut self, world: &World, (_, height): (usize, usize)) {
        if let Some(found) = answer(&mut self.task) {
            self.take(found, world);
        }
        if let Some(kept) = answer(&mut self.filtering) {
            self.kept = Some(kept);
        }
        self.list.settle(self.len(), height);
        let place = self.place(self.list.cursor());
        if self.about.as_ref().is_some_and(|(of, _)| *of == place) {
            return;
        }
        let before = self.found.as_ref().ok().and_then(|found| found.before.clone());
        self.about = self.object(self.list.cursor()).map(|listed| {
            let about = About {
                path: listed.path.clone(),
                record: listed.record(),
                facts: listed.facts(before.as_deref(), &world.state, world.secrets),
            };
            (place, Arc::new(about))
        });
    }

    fn draw(&self, world: &World, canvas: &mut Canvas<'_>) {
        let faint = canvas.style(Role::Faint);
        if let Err(why) = &self.found {
            let style = canvas.style(Role::Warning);
            canvas.line(0).write(why, style);
            return;
        }
        if self.len() == 0 && self.task.is_none() {
            let words = match (&self.against, &world.mark) {
                (Against::Mark, None) => "nothing changed here; press m to mark a point in time to compare with",
                _ if !self.filter.is_empty() => "none",
                _ => "nothing differs",
            };
            canvas.line(0).write(words, faint);
        }
        for line in 0..canvas.height() {
            let place = self.list.top().saturating_add(line);
            let Some(listed) = self.object(place) else {
                break;
            };
            let role = match listed.action {
                Action::Added => Role::Good,
                Action::Removed | Action::Recreated => Role::Error,
                Action::Changed => Role::Changed,
                Action::Renumbered => Role::Faint,
            };
            let danger = listed.risks.first().map(|risk| risk.code.danger());
            let (text, sign) = (canvas.style(Role::Text), canvas.style(role));
            let danger = danger.map(|danger| match danger {
                Danger::High => ("✗ ", canvas.style(Role::Error)),
                Danger::Medium => ("! ", canvas.style(Role::Warning)),
                Danger::Low => ("· ", faint),
            });
            let mut pen = canvas.line(line);
            pen.write(mark(listed.action).0, sign);
            pen.skip(1);
            match danger {
                Some((glyph, style)) => pen.write(glyph, style),
                None => pen.skip(2),
            }
            pen.write(&listed.name, sign);
            pen.skip(2);
            pen.write(&listed.words(world.secrets), text);
            if place == self.list.cursor() {
                canvas.choose(line);
            }
        }
    }

    fn list(&self) -> Option<&List> {
        Some(&self.list)
    }

    fn list_mut(&mut self) -> Option<&mut List> {
        Some(&mut self.list)
    }

    fn busy(&self) -> Option<usize> {
        let filtering = self.filtering.as_ref().map(Task::percent);
        self.task.as_ref().map(Task::percent).or(filtering)
    }

    fn filter(&self) -> Option<&str> {
        Some(&self.filter)
    }

    fn set_filter(&mut self, text: &str, world: &World) {
        self.filter = text.to_owned();
        self.apply_filter(world);
    }

    fn renew(&mut self, world: &World) {
        self.compute(world);
    }

    fn command_line(&self, world: &World) -> Vec<String> {
        let mut words = vec!["diff".to_owned()];
        let here = &world.here;
        match (&self.against, &world.mark) {
            (Against::Path(_), _) if here.is_end => {}
            (Against::Path(_), _) => words.extend(["--to".to_owned(), here.offset.to_string()]),
            (Against::Mark, mark) => {
                let from = mark.as_ref().map_or(here.offset.plus(-1), |mark| mark.here.offset);
                let (first, last) = (from.min(here.offset), from.max(here.offset));
                words.extend(["--from".to_owned(), first.to_string(), "--to".to_owned(), last.to_string()]);
            }
        }
        if self.by_risk {
            words.push("--risk".to_owned());
        }
        words
    }

    fn path_before(&self) -> Option<String> {
        match &self.against {
            Against::Path(path) => Some(path.to_string_lossy().into_owned()),
            Against::Mark => None,
        }
    }
}
