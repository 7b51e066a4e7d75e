//! Gaps and contradictions, in the same form in the output of every command.

use super::csv::CsvWriter;
use super::rows::RowWriter;
use crate::history::{Contradiction, Gap};
use serde::Serialize;
use serde_json::json;
use std::io::{self, Write};

/// What could make an answer about the past wrong.
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Caveats<'a> {
    /// What the files lack of the period that was asked about.
    pub gaps: &'a [Gap],
    /// The contradictions that the answer depends on. With any, the exit status is 2.
    pub contradictions: &'a [Contradiction],
}

/// Where a command's CSV has room for a caveat.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CaveatColumns {
    /// Gets `gap` or `contradiction`.
    pub mark: &'static str,
    pub summary: &'static str,
    /// The columns for its start and its end.
    pub period: Option<[&'static str; 2]>,
}

impl Caveats<'_> {
    pub(crate) fn sentences(self) -> Vec<String> {
        let contradictions = self.contradictions.iter().map(ToString::to_string);
        contradictions.chain(self.gaps.iter().map(ToString::to_string)).collect()
    }

    pub(crate) fn write_csv(
        self,
        csv: &CsvWriter,
        columns: CaveatColumns,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        let contradictions = self.contradictions.iter();
        let contradictions = contradictions.map(|it| ("contradiction", Some(it.from), it.to));
        let gaps = self.gaps.iter().map(|gap| ("gap", gap.from, gap.to));
        for ((mark, from, to), summary) in contradictions.chain(gaps).zip(self.sentences()) {
            let mut row = json!({ (columns.mark): mark, (columns.summary): summary });
            if let Some([start, end]) = columns.period {
                row[start] = json!(from);
                row[end] = json!(to);
            }
            csv.write_row(&row, out)?;
        }
        Ok(())
    }
}

impl RowWriter {
    /// Writes a row for each caveat, except in a JSON document, which has them in its head.
    pub(crate) fn write_caveats(
        &mut self,
        caveats: Caveats<'_>,
        columns: CaveatColumns,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        match self {
            Self::Json(_) => Ok(()),
            Self::Csv(csv) => caveats.write_csv(csv, columns, out),
            Self::Jsonl => {
                let contradictions = caveats.contradictions.iter().map(Caveat::Contradiction);
                let all = contradictions.chain(caveats.gaps.iter().map(Caveat::Gap));
                for (caveat, summary) in all.zip(caveats.sentences()) {
                    self.write(&CaveatLine { caveat, summary }, out)?;
                }
                Ok(())
            }
        }
    }
}

/// A line of `-o jsonl` that is no row.
#[derive(Serialize)]
struct CaveatLine<'a> {
    #[serde(flatten)]
    caveat: Caveat<'a>,
    summary: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
enum Caveat<'a> {
    Gap(&'a Gap),
    Contradiction(&'a Contradiction),
}
