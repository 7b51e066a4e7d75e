//! `--format csv`: one row per record. Damage is reported on stderr.

use super::jsonl::Repeats;
use super::walk::Form;
use crate::cli::follow::cut_words;
use crate::cli::sheet::add_csv_row;
use crate::log::Diverged;
use crate::record_text::{Line, Plain, Step, kind};
use crate::text::{Rfc3339, escape};

pub(super) const HEADER: &str = "offset,epoch,time,applied,type,object,value";

pub(super) struct Rows {
    pub(super) reveal: bool,
}

impl Form for Rows {
    fn fork(&self) -> Box<dyn Form> {
        Box::new(Self { ..*self })
    }

    fn record(&self, step: &Step<'_, '_>, _: &mut Repeats, out: &mut String) {
        let value = Line { step, reveal: self.reveal, paint: Plain, only_value: true }.to_string();
        let cells = [
            step.offset.to_string(),
            step.batch.header().epoch.to_string(),
            if step.time.0 < 0 { String::new() } else { Rfc3339(step.time).to_string() },
            step.batch.counts().to_string(),
            kind(step),
            escape(&step.about().query()).into_owned(),
            value.trim().trim_start_matches("= ").to_owned(),
        ];
        add_csv_row(cells, out);
    }

    fn parted(&mut self, parted: &Diverged, out: &mut String) {
        add_csv_row(["", "", "", "", "", "", &escape(&cut_words(parted))], out);
    }
}
