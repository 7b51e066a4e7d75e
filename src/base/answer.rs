//! The answer of a command: its headline, what the known facts say, and what could still change
//! that.
//!
//! The exit status is derived here and nowhere else.

use super::caveat::Caveat;
use super::problem::{Code, Defect, Defects, Severity};
use std::collections::BTreeSet;

/// What the known facts say.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Conclusion {
    /// The command shows or writes something, and was asked for no judgment.
    #[default]
    Shown,
    /// A check found nothing, or the answer to a question is yes.
    Passed,
    /// A check found something, or the answer to a question is no.
    Failed,
}

/// Why an answer may be wrong or incomplete. Whoever adds one also tells the user the reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Doubt {
    /// Records are damaged or missing.
    LostRecords,
    /// A value or an object was not seen, and could add to what was found.
    Unseen,
    /// What is unknown could turn the conclusion either way.
    Undecided,
    /// The files do not cover the time that was asked about.
    NotCovered,
    /// The files contradict each other.
    Contradiction,
    /// A file was not read, and could contradict the others.
    UnreadFile,
    /// A part of the request failed.
    Error,
    /// `--strict` accepts no damaged or unknown data, even if that is harmless.
    Strictness,
}

impl Doubt {
    /// Whether even what was found may be wrong. The other doubts can only hide something.
    fn undermines_findings(self) -> bool {
        !matches!(self, Self::LostRecords | Self::Unseen)
    }
}

/// What an answer comes to, with its doubts taken into account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AnswerStatus {
    /// Exit status 0.
    Clear,
    /// Exit status 1: a check has failed, or what is shown may be incomplete.
    Flagged,
    /// Exit status 2: there is no answer that a script could act on.
    Unknown,
}

/// How much a line of a headline stands out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Emphasis {
    /// It supports another line.
    Plain,
    /// An answer that is no cause for concern.
    Calm,
    Warning,
    Error,
}

impl From<Option<Severity>> for Emphasis {
    /// For a line about the worst problem that was found, if there is one.
    fn from(worst: Option<Severity>) -> Self {
        match worst {
            Some(Severity::Error) => Self::Error,
            Some(Severity::Warning) => Self::Warning,
            Some(Severity::Info) => Self::Plain,
            None => Self::Calm,
        }
    }
}

/// The first lines of an answer: what it is, and what it assumes or has not read. Each line has
/// full sentences, and is not escaped.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Headline {
    lines: Vec<(String, Emphasis)>,
}

impl Headline {
    pub(crate) fn new(line: impl Into<String>, emphasis: Emphasis) -> Self {
        Self { lines: vec![(line.into(), emphasis)] }
    }

    pub(crate) fn push(&mut self, line: impl Into<String>, emphasis: Emphasis) {
        self.lines.push((line.into(), emphasis));
    }

    pub(crate) fn push_all(&mut self, lines: impl IntoIterator<Item = String>, emphasis: Emphasis) {
        self.lines.extend(lines.into_iter().map(|line| (line, emphasis)));
    }

    pub(crate) fn insert_below_first(&mut self, line: String, emphasis: Emphasis) {
        self.lines.insert(self.lines.len().min(1), (line, emphasis));
    }

    pub(crate) fn append(&mut self, other: Self) {
        self.lines.extend(other.lines);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    pub(crate) fn lines(&self) -> impl Iterator<Item = (&str, Emphasis)> {
        self.lines.iter().map(|(line, emphasis)| (line.as_str(), *emphasis))
    }

    /// All lines as one paragraph.
    pub(crate) fn text(&self) -> String {
        Vec::from_iter(self.lines().map(|(line, _)| line)).join(" ")
    }
}

/// The first error that is about damaged data, or else the first such warning.
pub(crate) fn find_worst_damage(defects: &Defects) -> Option<&Defect> {
    [Severity::Error, Severity::Warning].into_iter().find_map(|severity| {
        defects.stored().iter().find(|it| it.severity == severity && it.code.is_data_damage())
    })
}

/// The result of a command that ran to its end.
#[derive(Clone, Debug, Default)]
#[must_use]
pub(crate) struct Answer {
    conclusion: Conclusion,
    headline: Headline,
    doubts: BTreeSet<Doubt>,
    caveats: Vec<Caveat>,
    defects: Defects,
}

impl Answer {
    pub(crate) fn new(conclusion: Conclusion) -> Self {
        Self { conclusion, ..Self::default() }
    }

    /// For a command that has shown or written what it was asked for.
    pub(crate) fn shown() -> Self {
        Self::new(Conclusion::Shown)
    }

    pub(crate) fn of_check(has_failed: bool) -> Self {
        Self::new(if has_failed { Conclusion::Failed } else { Conclusion::Passed })
    }

    /// For a command that has printed an error in place of an answer.
    pub(crate) fn error() -> Self {
        Self::shown().with_doubts([Doubt::Error])
    }

    pub(crate) fn with_headline(self, headline: Headline) -> Self {
        Self { headline, ..self }
    }

    pub(crate) fn with_doubts(mut self, doubts: impl IntoIterator<Item = Doubt>) -> Self {
        self.doubts.extend(doubts);
        self
    }

    /// Adds the doubts of an answer that this one builds on.
    pub(crate) fn with_doubts_of(self, other: &Self) -> Self {
        self.with_doubts(other.doubts())
    }

    /// Adds limits that the answer states. One that is a doubt counts as [`Doubt::Unseen`].
    pub(crate) fn with_caveats(mut self, caveats: impl IntoIterator<Item = Caveat>) -> Self {
        for caveat in caveats {
            self.add_caveat(caveat);
        }
        self
    }

    /// Adds defects to report on stderr. By themselves, they change the status only with
    /// `--strict`.
    pub(crate) fn with_defects(mut self, defects: &Defects) -> Self {
        self.add_defects(defects);
        self
    }

    /// Applies `--strict` to its defects. A headline that would look like a pass then says so
    /// first. Applying it again changes nothing.
    pub(crate) fn with_strictness(mut self, is_strict: bool) -> Self {
        // An unknown tag is only a note, but it is unknown data all the same.
        let has_unknown_tag = || self.defects.counts().any(|(code, ..)| code == Code::UnknownTag);
        if !is_strict || (self.worst_damage().is_none() && !has_unknown_tag()) {
            return self;
        }

        if self.status() == AnswerStatus::Clear {
            let line = "Fails --strict, because the files have damaged or unknown data.";
            self.headline.lines.insert(0, (line.to_owned(), Emphasis::Warning));
        }
        self.with_doubts([Doubt::Strictness])
    }

    pub(crate) fn worst_damage(&self) -> Option<&Defect> {
        find_worst_damage(&self.defects)
    }

    pub(crate) fn add_doubt(&mut self, doubt: Doubt) {
        self.doubts.insert(doubt);
    }

    pub(crate) fn add_caveat(&mut self, caveat: Caveat) {
        if caveat.is_doubt {
            self.add_doubt(Doubt::Unseen);
        }
        self.caveats.push(caveat);
    }

    pub(crate) fn add_defects(&mut self, defects: &Defects) {
        self.defects.extend(defects.clone());
    }

    pub(crate) fn conclusion(&self) -> Conclusion {
        self.conclusion
    }

    /// It has no lines if the answer is only rows, as for a table.
    pub(crate) fn headline(&self) -> &Headline {
        &self.headline
    }

    pub(crate) fn has_doubt(&self, doubt: Doubt) -> bool {
        self.doubts.contains(&doubt)
    }

    pub(crate) fn doubts(&self) -> impl Iterator<Item = Doubt> {
        self.doubts.iter().copied()
    }

    pub(crate) fn caveats(&self) -> &[Caveat] {
        &self.caveats
    }

    /// The caveats that could change it.
    pub(crate) fn doubtful_caveats(&self) -> impl Iterator<Item = &Caveat> {
        self.caveats.iter().filter(|caveat| caveat.is_doubt)
    }

    pub(crate) fn defects(&self) -> &Defects {
        &self.defects
    }

    /// An all-clear needs the absence of any doubt. A finding stands unless it may be wrong itself.
    pub(crate) fn status(&self) -> AnswerStatus {
        if self.doubts.iter().any(|doubt| doubt.undermines_findings()) {
            return AnswerStatus::Unknown;
        }
        match self.conclusion {
            Conclusion::Shown | Conclusion::Passed if self.doubts.is_empty() => AnswerStatus::Clear,
            Conclusion::Shown | Conclusion::Failed => AnswerStatus::Flagged,
            Conclusion::Passed => AnswerStatus::Unknown,
        }
    }

    /// The first line of an answer that the files themselves put in doubt, whatever it found.
    pub(crate) fn describe_doubt_about_files(&self) -> Option<&'static str> {
        if !self.is_unknown() {
            return None;
        }
        self.doubts.iter().rev().find_map(|doubt| match doubt {
            Doubt::UnreadFile => Some("Unknown, because a file was not read."),
            Doubt::Contradiction => Some("Unknown, because the files contradict each other."),
            Doubt::LostRecords => Some("Unknown, because some of the metadata is damaged."),
            _ => None,
        })
    }

    pub(crate) fn is_unknown(&self) -> bool {
        self.status() == AnswerStatus::Unknown
    }
}
