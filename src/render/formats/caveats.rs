//! What could make an answer wrong or incomplete, in the same form in the output of every command.

use super::csv::CsvWriter;
use super::rows::RowWriter;
use crate::base::caveat::Caveat;
use crate::base::ids::{Offset, Position};
use crate::base::problem::Defect;
use crate::base::text::to_sentence;
use crate::evidence::CopyIdentity;
use crate::history::{Contradiction, Gap};
use crate::image::State;
use crate::log::AssumedConfigs;
use itertools::Itertools as _;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::Arc;

/// How every JSON document that answers from a state begins, after its `version`.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Envelope<'a> {
    /// The copy of the metadata that was read, and up to where.
    source: CopyIdentity,
    #[serde(flatten)]
    caveats: Caveats<'a>,
    /// The values of `--assume` that the answer has needed, as `KEY=VALUE`.
    #[serde(rename = "assumedConfigs", skip_serializing_if = "Vec::is_empty")]
    assumed_configs: Vec<String>,
    /// Only before the oldest snapshot: how many objects of each kind have unknown values.
    #[serde(skip_serializing_if = "Option::is_none")]
    unknown: Option<BTreeMap<&'static str, u64>>,
    #[serde(skip)]
    assumed: Arc<AssumedConfigs>,
}

/// How a document ends whose rows resolve their configs while they are written.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct EnvelopeTail {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    assumed_configs: Vec<String>,
}

impl EnvelopeTail {
    pub(crate) fn new(state: &State) -> Self {
        Self { assumed_configs: state.image().log().assumed_configs().used() }
    }
}

/// How many objects have unknown values, by the name of their kind.
pub(crate) fn count_unknown_objects(state: &State) -> Option<BTreeMap<&'static str, u64>> {
    let counts = state.image().unknowns()?.counts();
    Some(counts.into_iter().map(|(kind, count)| (kind.name(), count)).collect())
}

/// A sentence on the values of `--assume` that the answer has needed so far.
pub(crate) fn describe_assumptions(state: &State) -> Option<String> {
    state.image().log().assumed_configs().describe_used().map(|it| to_sentence(&it.summary))
}

impl<'a> Envelope<'a> {
    pub(crate) fn new(state: &State, caveats: Caveats<'a>) -> Self {
        Self {
            source: CopyIdentity::new(state),
            caveats,
            assumed_configs: state.image().log().assumed_configs().used(),
            unknown: count_unknown_objects(state),
            assumed: Arc::clone(&state.image().log().options().internal.assumed_configs),
        }
    }

    /// Without what an [`EnvelopeTail`] has.
    pub(crate) fn head(&self) -> Self {
        Self { assumed_configs: Vec::new(), ..self.clone() }
    }

    /// With the assumptions that have been needed by now.
    pub(crate) fn tail(&self) -> EnvelopeTail {
        EnvelopeTail { assumed_configs: self.assumed.used() }
    }
}

/// What could make an answer wrong.
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Caveats<'a> {
    /// What the files lack of the period that was asked about.
    pub gaps: &'a [Gap],
    /// The contradictions that the answer depends on. With any, the exit status is 2.
    pub contradictions: &'a [Contradiction],
    /// Why records are missing from the answer. With any, the exit status is 1 (2 for `diff`), or 0
    /// with `--include-damaged`.
    pub damage: &'a [Damage],
    /// What else is unknown, was assumed or was left out.
    #[serde(rename = "caveats")]
    pub others: &'a [Caveat],
}

/// Damaged data, or records that are missing or not understood.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Damage {
    /// Only in `diff`: which of the two states it is in.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("enum" = ["before", "after"])))]
    pub state: Option<&'static str>,
    /// For `kraftlens explain`.
    code: &'static str,
    summary: String,
    file: Option<String>,
    position: Option<Position>,
    /// Null if it is unknown, and for a damaged batch of a snapshot.
    offset: Option<Offset>,
}

impl Damage {
    pub(crate) fn new(defect: &Defect) -> Self {
        let location = &defect.location;
        Self {
            state: None,
            code: defect.code.as_str(),
            summary: defect.summary.clone(),
            file: location.file.as_ref().map(|file| file.to_string_lossy().into_owned()),
            position: location.position,
            offset: location.offset.and_then(Offset::known),
        }
    }

    /// What keeps records out of a state.
    pub(crate) fn of_state(state: &State) -> Vec<Self> {
        state.lost_records().iter().map(Self::new).collect()
    }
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
    /// All but the damage, for a document that is handed on without stderr.
    pub(crate) fn sentences(self) -> Vec<String> {
        let mut sentences = self.describe_periods();
        sentences.extend(self.others.iter().map(|caveat| to_sentence(&caveat.summary)));
        // Both states of a diff can have the same limit.
        sentences.into_iter().unique().collect()
    }

    /// The contradictions and then the gaps. Only these have rows in CSV and JSON lines.
    fn describe_periods(self) -> Vec<String> {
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
        for ((mark, from, to), summary) in contradictions.chain(gaps).zip(self.describe_periods()) {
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
    /// Writes a row for each gap and contradiction. A JSON document has them in its head instead.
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
                let contradictions = caveats.contradictions.iter().map(Period::Contradiction);
                let all = contradictions.chain(caveats.gaps.iter().map(Period::Gap));
                for (period, summary) in all.zip(caveats.describe_periods()) {
                    self.write(&CaveatLine { period, summary }, out)?;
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
    period: Period<'a>,
    summary: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
enum Period<'a> {
    Gap(&'a Gap),
    Contradiction(&'a Contradiction),
}
