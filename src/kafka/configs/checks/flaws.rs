//! What Kafka would make of a file that it reads otherwise than its author meant. This runs last,
//! because the other checks show whether Kafka refuses the value.

use super::{Check, Checker, MistakeCertainty, OLDEST_CHECKED_RELEASE, Settings};
use crate::kafka::secrets::reportable_flaws;
use crate::log::ServerProperties;
use crate::log::java_text::{Flaw, FlawKind};
use std::collections::BTreeSet;

/// The flaws that a masked bundle stores, as it may lack the values that show them.
pub(crate) fn flaws_for_bundle(file: &ServerProperties) -> Vec<Flaw> {
    let mut flaws = reportable_flaws(file);
    let mistakes = Settings::from_file(file).find_mistakes_since(OLDEST_CHECKED_RELEASE);
    let certain = mistakes.iter().filter(|mistake| mistake.certainty == MistakeCertainty::Certain);
    let refused_keys: BTreeSet<_> = certain.map(|mistake| &mistake.key).collect();
    for flaw in &mut flaws {
        flaw.is_refused = refused_keys.contains(&flaw.key);
    }
    flaws
}

pub(super) fn check(checker: &mut Checker<'_>) {
    let Some(file) = checker.settings.file else { return };
    let faulty_keys: BTreeSet<_> = checker.mistakes.iter().map(|it| it.key.clone()).collect();
    for flaw in reportable_flaws(file) {
        match flaw.kind {
            FlawKind::Utf16 => report_utf16(checker),
            FlawKind::ConflictMarker => report_conflict_marker(checker, &flaw),
            FlawKind::Invisible | FlawKind::Utf8 => {
                check_character(checker, &flaw, faulty_keys.contains(&flaw.key));
            }
            // It is no mistake, and has a rule of its own.
            FlawKind::Overridden => {}
        }
    }
}

// Java: Properties.load reads one character per byte, so it finds none of the keys.
fn report_utf16(checker: &mut Checker<'_>) {
    let fault = "server.properties is in UTF-16: either it was converted in copying, or Kafka \
                 would refuse it";
    let fix = "check the file on the node. If it is in UTF-16 there too, save it as UTF-8 \
               without a byte order mark. Otherwise, copy it again";
    checker.refuse(Check::Utf16, "encoding", fault, fix);
}

fn report_conflict_marker(checker: &mut Checker<'_>, flaw: &Flaw) {
    let fault = "server.properties has an unresolved merge conflict, and Kafka reads both sides";
    let fix = "resolve the conflict. Where both sides set a key, Kafka now uses the later value";
    let mistake =
        checker.report(MistakeCertainty::Doubtful, Check::Encoding, "the merge", fault, fix);
    mistake.line = Some(flaw.line);
}

/// `has_mistake` is whether another check has objected to the value.
fn check_character(checker: &mut Checker<'_>, flaw: &Flaw, has_mistake: bool) {
    let mut certainty =
        if flaw.is_refused { MistakeCertainty::Certain } else { MistakeCertainty::Doubtful };
    let mut check = Check::Encoding;
    if has_mistake {
        // An accent in a comment after the value is not what Kafka trips over.
        let value = checker.settings.values.get(flaw.key.as_str()).copied().unwrap_or_default();
        if value.split_once('#').is_some_and(|(before, _)| before.is_ascii()) {
            return;
        }

        if flaw.kind == FlawKind::Utf8 {
            // It can be seen, so the other mistake makes sense, and may have another cause.
            certainty = MistakeCertainty::Doubtful;
        } else {
            // The value looks right, so the other mistakes would only puzzle.
            for mistake in checker.mistakes.extract_if(.., |it| it.key == flaw.key) {
                certainty = certainty.max(mistake.certainty);
                check = mistake.check;
            }
        }
    }
    report_character(checker, flaw, certainty, check);
}

fn report_character(
    checker: &mut Checker<'_>,
    flaw: &Flaw,
    certainty: MistakeCertainty,
    check: Check,
) {
    let Flaw { key, line, .. } = flaw;
    if !checker.is_set(key) {
        return;
    }

    let character = flaw.code_point.and_then(char::from_u32);
    let (fault, mut fix) = if flaw.kind == FlawKind::Invisible {
        let name = character.map_or_else(|| "an invisible character".to_owned(), name_invisible);
        let fault = format!("{key} has {name}, which Kafka takes as a part of its value");
        (fault, format!("delete the line with {key}, and type it again"))
    } else {
        let name = character.map_or_else(|| "a character".to_owned(), |c| format!("'{c}'"));
        let fault = format!("{key} has {name} in UTF-8, but Kafka reads the file as ISO-8859-1");
        (fault, describe_escape(key, character))
    };

    // A node may have run like this for years, in that other directory or with that password.
    if certainty != MistakeCertainty::Certain {
        fix = format!(
            "check whether anything depends on the value that Kafka reads now, such as a \
             directory or a login. If not, {fix}"
        );
    }
    let mistake = checker.report(certainty, check, key, fault, fix);
    mistake.line = Some(*line);
    mistake.identified_by((flaw.kind, flaw.code_point));
}

fn name_invisible(character: char) -> String {
    let name = match character {
        '\u{a0}' => "a no-break space",
        '\u{200b}' => "a zero-width space",
        _ => "an invisible character",
    };
    format!("{name} (U+{:04X})", u32::from(character))
}

/// It has no backslash, which would be escaped when it is printed.
fn describe_escape(key: &str, character: Option<char>) -> String {
    match character.and_then(|c| Some((c, u16::try_from(u32::from(c)).ok()?))) {
        Some((character, unit)) => {
            format!("write '{character}' in {key} as an escape: a backslash and u{unit:04x}")
        }
        None => format!("write each character outside ASCII in {key} as a Unicode escape"),
    }
}
