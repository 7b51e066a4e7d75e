//! What keys do while something is typed: a filter, or a line at `:`.

use super::prompt_commands::PromptOutcome;
use super::{Effect, Mode, Model};
use crate::tui::keymap::Command;
use crate::tui::views::{CONDITION_REFUSED, Response, set_typed_filter};
use tui_input::{Input, InputRequest};

const PROMPT_EXAMPLES: &str =
    "any name or ID, 14:00, -2h, 9:00.. (changes since), w FILE.csv, cd, ls, cat";

/// Whether a command closes the prompt without a result.
fn cancels_input(command: Command, line: &Input) -> bool {
    command == Command::Cancel
        || command == Command::Edit(InputRequest::DeletePrevChar) && line.value().is_empty()
}

impl Model {
    pub(crate) fn open_prompt(&mut self) {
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
        if command == Command::Complete && browser.has_other_panels() {
            browser.active_view_mut().0.end_filter(true);
            browser.activate_next_panel(true);

            let (view, _) = browser.active_view_mut();
            view.begin_filter();
            set_typed_filter(view, line.value());
            return;
        }

        let (view, ctx) = browser.active_view_mut();
        match command {
            _ if command == Command::Accept || cancels_input(command, line) => {
                let is_accepted = command == Command::Accept;
                let mut response = view.end_filter(is_accepted);
                if is_accepted && view.refuses_filter(line.value()) {
                    response = Response::Message(CONDITION_REFUSED.to_owned());
                }
                self.status_message = browser.apply_response(response);
                self.mode = Mode::Panes;
            }
            Command::Edit(request) => {
                line.handle(request);
                set_typed_filter(view, line.value());
            }
            _ => {
                view.handle(command, ctx, 1);
            }
        }
    }

    fn submit_prompt_line(&mut self, line: &str) -> Option<Effect> {
        self.prompt_history.retain(|earlier| earlier != line);
        self.prompt_history.push(line.to_owned());

        let browser = self.browser.as_mut()?;
        let outcome = match self.prompt_search.selected_target() {
            Some(target) => PromptOutcome::Done(browser.go(target)),
            None => browser.execute_prompt_line(line),
        };

        let mut effect = None;
        let mut failure = None;
        match outcome {
            PromptOutcome::Done(message) => self.status_message = message,
            PromptOutcome::Failed(reason) => failure = Some(reason),
            PromptOutcome::Help => {
                self.mode = Mode::Help { top: 0, shows_all_keys: false };
                return None;
            }
            PromptOutcome::Save(request) => {
                failure = self.start_saving(request).err().map(str::to_owned)
            }
            PromptOutcome::LoadPath(path) => effect = self.request_load(vec![path], None),
            PromptOutcome::Quit => effect = Some(Effect::Quit),
        }

        // A line that failed stays, so that it can be corrected.
        match &mut self.mode {
            Mode::Prompt { hint, .. } if failure.is_some() => *hint = failure,
            mode => *mode = Mode::Panes,
        }
        effect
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
                let line = line.value().to_owned();
                return self.submit_prompt_line(&line);
            }
            Command::Complete => match browser.complete_prompt_line(line.value()) {
                Some(completion) => {
                    self.prompt_search
                        .start(&completion.text, browser.describe_prompt_line(&completion.text));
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
                self.prompt_search.start(line.value(), browser.describe_prompt_line(line.value()));
                *hint = None;
            }
            Command::Edit(request) => {
                line.handle(request);
                *hint = None;
                *history_steps_back = 0;
                self.prompt_search.start(line.value(), browser.describe_prompt_line(line.value()));
            }
            _ => {}
        }
        None
    }
}
