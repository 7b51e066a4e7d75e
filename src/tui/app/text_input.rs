//! What keys do while something is typed: a filter, or a line at `:`.

use super::prompt_commands::PromptOutcome;
use super::{Effect, Mode, Model};
use crate::tui::keymap::Command;
use tui_input::{Input, InputRequest};

const PROMPT_EXAMPLES: &str =
    "orders, broker 2, 14:00, -2h, offset 1234; 9:00.. shows what changed since; cd, ls, cat, find";

/// Whether a command closes the prompt without a result.
fn cancels_input(command: Command, line: &Input) -> bool {
    command == Command::Cancel
        || command == Command::Edit(InputRequest::DeletePrevChar) && line.value().is_empty()
}

impl Model {
    pub(crate) fn open_prompt(&mut self) {
        self.prompt_search = Default::default();
        self.mode = Mode::Prompt {
            line: Input::default(),
            hint: Some(PROMPT_EXAMPLES.to_owned()),
            history_steps_back: 0,
        };
    }

    pub(crate) fn handle_in_filter(&mut self, command: Command) {
        let (Mode::Filter { line }, Some(browser)) = (&mut self.mode, &mut self.browser) else {
            return;
        };
        let (view, ctx) = browser.active_view_mut();
        match command {
            _ if command == Command::Accept || cancels_input(command, line) => {
                let response = view.end_filter(command == Command::Accept);
                self.status_message = browser.apply_response(response);
                self.mode = Mode::Panes;
            }
            Command::Edit(request) => {
                line.handle(request);
                view.set_filter(line.value());
            }
            _ => {
                view.handle(command, ctx, 1);
            }
        }
    }

    pub(crate) fn handle_in_prompt(&mut self, command: Command) -> Option<Effect> {
        let (Mode::Prompt { line, hint, history_steps_back }, Some(browser)) =
            (&mut self.mode, &mut self.browser)
        else {
            return None;
        };
        match command {
            _ if cancels_input(command, line) => self.mode = Mode::Panes,
            Command::Accept if line.value().trim().is_empty() => self.mode = Mode::Panes,
            Command::Accept => {
                self.prompt_history.retain(|earlier| earlier != line.value());
                self.prompt_history.push(line.value().to_owned());
                // A match that was selected with the arrows wins; the best match is the fallback.
                let found = self.prompt_search.selected().cloned();
                let outcome = match &found {
                    Some(target) if self.prompt_search.has_user_selection => {
                        PromptOutcome::Done(browser.go(target.clone()))
                    }
                    _ => browser.execute_prompt_line(line.value()),
                };
                match (outcome, found) {
                    (PromptOutcome::Done(message), _) => self.status_message = message,
                    (PromptOutcome::Failed(_), Some(target)) => {
                        self.status_message = browser.go(target)
                    }
                    (PromptOutcome::Failed(reason), None) => {
                        *hint = Some(reason);
                        return None;
                    }
                    (PromptOutcome::LoadPath(path), _) => {
                        self.mode = Mode::Panes;
                        return self.request_load(vec![path], None);
                    }
                    (PromptOutcome::Quit, _) => return Some(Effect::Quit),
                }
                self.mode = Mode::Panes;
            }
            Command::Complete => match browser.complete_prompt_line(line.value()) {
                Some(completion) => {
                    self.prompt_search.start(&completion.text, &browser.ctx);
                    *line = Input::new(completion.text);
                    *hint = completion.candidates_hint;
                }
                None => *hint = Some("no match".to_owned()),
            },
            Command::PreviousMatch | Command::NextMatch => {
                let older = command == Command::PreviousMatch;
                if *history_steps_back == 0
                    && !line.value().is_empty()
                    && self.prompt_search.try_move_selection(if older { -1 } else { 1 })
                {
                    return None;
                }
                *history_steps_back = if older {
                    self.prompt_history.len().min(*history_steps_back + 1)
                } else {
                    history_steps_back.saturating_sub(1)
                };
                let earlier =
                    self.prompt_history.get(self.prompt_history.len() - *history_steps_back);
                *line = Input::new(earlier.cloned().unwrap_or_default());
                *hint = None;
            }
            Command::Edit(request) => {
                line.handle(request);
                *hint = None;
                *history_steps_back = 0;
                self.prompt_search.start(line.value(), &browser.ctx);
            }
            _ => {}
        }
        None
    }
}
