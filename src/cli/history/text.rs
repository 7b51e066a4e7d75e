//! The history of an object as text: a small page per event, so that it can be streamed.

use super::Form;
use crate::cli::console::{Paint, Tone};
use crate::history::Event;
use crate::log::{FileKind, Log};
use crate::page::Page;
use std::io::{self, Write};

pub(super) struct Text {
    pub(super) paint: Paint,
    pub(super) width: Option<usize>,
    pub(super) reveal: bool,
}

impl Form for Text {
    fn begin(&mut self, log: &Log, out: &mut dyn Write) -> io::Result<()> {
        let begins = match log.checkpoint().map(|file| file.kind()) {
            Some(FileKind::Checkpoint { end, epoch }) => format!("-- the history begins with snapshot {end}-{epoch}"),
            Some(_) => "-- the history begins with a snapshot".to_owned(),
            None if log.apply_from().0 == 0 => return Ok(()),
            None => format!("-- the history begins at offset {}", log.apply_from()),
        };
        writeln!(out, "{}", self.paint.text(Tone::Quiet, begins))
    }

    fn event(&mut self, event: &Event<'_>, out: &mut dyn Write) -> io::Result<()> {
        let mut page = Page::default();
        page.event(event, self.reveal, true);
        self.paint.page(&page, self.width, out)
    }

    fn end(&mut self, _: &mut dyn Write) -> io::Result<()> {
        Ok(())
    }
}
