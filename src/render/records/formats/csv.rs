//! `--format csv`: one row per record. Damage is reported on stderr.

use super::formatter::{LineCache, RecordFormatter, describe_divergence};
use crate::base::text::{JsonTime, escape};
use crate::log::Divergence;
use crate::render::formats::csv::add_csv_row;
use crate::render::records::{RecordContext, describe_value, record_type_label};

pub(crate) const HEADER: &str = "offset,epoch,time,applied,type,object,value";

pub(crate) struct CsvFormatter {
    pub(crate) reveal: bool,
}

impl RecordFormatter for CsvFormatter {
    fn clone_for_thread(&self) -> Box<dyn RecordFormatter> {
        Box::new(Self { ..*self })
    }

    fn write_record(&self, context: &RecordContext<'_, '_>, _: &mut LineCache, out: &mut String) {
        let cells = [
            context.origin_offset().to_string(),
            context.batch.header.epoch.to_string(),
            if context.origin_time().0 < 0 {
                String::new()
            } else {
                JsonTime(context.origin_time()).to_string()
            },
            context.batch.may_be_applied().to_string(),
            record_type_label(context),
            escape(&context.subject().selector_text()).into_owned(),
            describe_value(context, self.reveal).trim_end().trim_start_matches("= ").to_owned(),
        ];
        add_csv_row(cells, out);
    }

    fn write_log_truncation(&mut self, divergence: &Divergence, out: &mut String) {
        add_csv_row(["", "", "", "", "", "", &escape(&describe_divergence(divergence))], out);
    }
}
