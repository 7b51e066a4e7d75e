//! The text above the panels: the verdict, or what is true of all rows.

use crate::base::text::{PadRight, capitalize, escape, join_examples_with_noun, to_sentence};
use crate::image::Needs;
use crate::model::UnknownPast;
use crate::tui::data::context::Context;
use crate::tui::data::liveness::{Liveness, describe_staleness};
use crate::tui::theme::{self, Status};
use crate::tui::views::ScreenId;
use itertools::Itertools as _;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Paragraph, Widget as _};

/// Columns for the symbol before a text, and the space after it.
const MARGINS: usize = 4;

struct Banner {
    lines: Vec<Line<'static>>,
    width: usize,
}

/// The lines for a screen that is `width` columns wide. `screen` is its tab, and
/// `is_overview` is false for a list that was opened from the overview.
pub(crate) fn lines(
    screen: ScreenId,
    is_overview: bool,
    ctx: &Context,
    liveness: Option<Liveness>,
    width: usize,
) -> Vec<Line<'static>> {
    let mut banner = Banner { lines: Vec::new(), width: width.saturating_sub(MARGINS).max(1) };
    if !is_overview && ctx.state.image().is_incomplete() {
        let text = "Incomplete: some records are missing or unreadable. Press 1 for details.";
        banner.add(Status::Error, text, theme::ERROR);
    }
    if screen == ScreenId::Overview
        && !is_overview
        && let Some(warning) = ctx.diagnosis.as_ref().and_then(|it| it.start_warning.as_ref())
    {
        banner.add(Status::Error, warning, Status::Error.verdict_style());
    }
    match screen {
        _ if is_overview => banner.add_verdict(ctx, liveness),
        ScreenId::Overview | ScreenId::Topics | ScreenId::Partitions | ScreenId::Nodes
            if ctx.is_cluster_stopped() =>
        {
            let text = "Shut down, so no partition has a leader. Press L to see the state before.";
            banner.add(Status::Warning, text, theme::WARNING);
        }
        ScreenId::Topics | ScreenId::Partitions => banner.add_brokers_down(ctx),
        _ => {}
    }

    // Without a diagnosis, the caveat has taken the place of the verdict.
    let has_caveat = is_overview && !ctx.knows(Needs::Health);
    if let Some(unknowns) = ctx.state.image().unknowns()
        && !has_caveat
        && !matches!(screen, ScreenId::Timeline | ScreenId::Outages | ScreenId::Records)
    {
        let caveat =
            if is_overview { unknowns.describe() } else { UnknownPast::Entries.to_string() };
        banner.add(Status::Plain, &to_sentence(&caveat), theme::DIM);
    }
    banner.lines
}

/// Draws as many lines as there is room for. If that is not all, the last ends with an ellipsis.
pub(super) fn draw(lines: &[Line<'static>], area: Rect, buffer: &mut Buffer) {
    Paragraph::new(lines.to_vec()).render(area, buffer);
    let mut hidden = lines.iter().skip(area.height.into());
    if area.is_empty() || hidden.all(|line| line.to_string().trim().is_empty()) {
        return;
    }

    // Each line ends with a margin, so there is a free cell after its text.
    let y = area.bottom() - 1;
    let last_used = (area.left()..area.right()).rfind(|x| buffer[(*x, y)].symbol() != " ");
    let x = last_used.map_or(area.left(), |x| x.saturating_add(2)).min(area.right() - 1);
    buffer[(x, y)].set_symbol("…");
}

impl Banner {
    /// Adds a raw text. Its style fills the lines.
    fn add(&mut self, status: Status, text: &str, style: Style) {
        let options =
            textwrap::Options::new(self.width).word_splitter(textwrap::WordSplitter::NoHyphenation);
        let mut symbol = status.symbol();
        for part in textwrap::wrap(&escape(text), options) {
            let line = format!(" {symbol} {} ", PadRight(&part, self.width));
            self.lines.push(Span::styled(line, style).into());
            symbol = " ";
        }
    }

    fn add_verdict(&mut self, ctx: &Context, liveness: Option<Liveness>) {
        let Some(diagnosis) = &ctx.diagnosis else {
            self.add(Status::Plain, "Checking the cluster …", theme::DIM);
            if !ctx.awaits_new_diagnosis() {
                self.lines.push(Line::default());
            }
            return;
        };
        // An all-clear must not outlive the records that it is about.
        match (describe_staleness(liveness, ctx), diagnosis.status) {
            (Some((status, text)), Status::Good | Status::Plain) => {
                self.add(status, &text, status.verdict_style());
                self.add(Status::Plain, &diagnosis.verdict, theme::DIM);
            }
            (staleness, status) => {
                if let Some((status, text)) = staleness {
                    self.add(status, &text, status.verdict_style());
                }
                self.add(status, &diagnosis.verdict, status.verdict_style());
            }
        }

        let mut copies = ctx.input.copies_if_several.iter();
        if let Some(error) = copies.find_map(|copy| copy.last_record.as_ref().err()) {
            self.add(Status::Error, &format!("Not read: {error}"), theme::ERROR);
        }

        let ids = ctx.input.copies_if_several.iter().filter_map(|copy| copy.cluster_id.as_ref());
        if ids.unique().count() > 1 && diagnosis.status != Status::Error {
            let text = "These paths have more than one cluster ID. Press C to open the next copy.";
            self.add(Status::Warning, text, theme::WARNING);
        }

        // Advice for an earlier moment must not be followed today.
        if ctx.log_position.is_end {
            let text = diagnosis.next_step.iter().chain(&diagnosis.limits).join(" ");
            self.add(Status::Plain, &text, theme::TEXT);
        } else if let Some(limits) = &diagnosis.limits {
            self.add(Status::Plain, limits, theme::TEXT);
        }
    }

    fn add_brokers_down(&mut self, ctx: &Context) {
        let image = ctx.state.image();
        let fenced =
            image.cluster().brokers().values().filter(|broker| image.is_known_to_be_fenced(broker));
        let ids: Vec<i64> = fenced.map(|broker| broker.id.into()).collect();
        if ids.is_empty() {
            return;
        }

        let verb = if ids.len() == 1 { "is" } else { "are" };
        let text = format!("{} {verb} down.", capitalize(&join_examples_with_noun("broker", &ids)));
        self.add(Status::Warning, &text, theme::TITLE);
    }
}
