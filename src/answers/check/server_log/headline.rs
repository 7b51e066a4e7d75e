//! The first line of the answer, and the next step if nothing explains the failure.

use crate::base::problem::Code;
use crate::base::text::{join_and, join_examples, to_sentence};
use crate::diagnosis::Cause;
use crate::server_log::causes::{Checked, Missing};
use crate::server_log::confirmation::{CauseCertainty, Confirmation, find_named_setting};
use crate::server_log::incidents::{Entries, Incident, LogHistory, Obstacle, Zone};
use crate::server_log::inquiry::{Audited, Inquiry};
use crate::server_log::reading::{LoggedFailure, ServerLog};

/// What the log says by itself.
pub(super) fn of_log(log: &ServerLog) -> String {
    let headline = match log.failures.first() {
        None if log.has_log_entries => {
            return format!("The server log has {}.", log.describe_absence_of_failures());
        }
        None => "The server log was not checked: kraftlens does not recognize its messages.",
        Some(failure) if failure.is_harmless() => {
            "The server log has only errors that a healthy cluster logs too."
        }
        Some(LoggedFailure { message: Some(message), .. }) => message.meaning,
        Some(_) => {
            "The cause of the error in the server log is unknown, and was not checked: kraftlens \
             does not recognize its message."
        }
    };
    headline.to_owned()
}

pub(super) fn of_incident(incident: &Incident, entries: &Entries, is_only_error: bool) -> String {
    let mut error = "the error".to_owned();
    if !is_only_error {
        error += &format!(" at {}", entries.failure.line);
    }

    let explains = if incident.has_unknown_start() { "may explain" } else { "explains" };
    let mut verdict = match entries.zone {
        _ if entries.wall.is_none() => format!("If {error} is from that time, this {explains} it."),
        Zone::Assumed(zone) => {
            format!("If the log's times are in {zone}, this {explains} {error}.")
        }
        Zone::Known(_) | Zone::Unknown => format!("This {explains} {error}."),
    };
    if let Some(ending) = incident.ending() {
        verdict += &format!(" {}", ending.sentence());
    }
    format!("{} {verdict}", incident.describe())
}

/// Why the log still counts as failed, after a sentence that calls an error over.
pub(super) fn of_open_failure(failure: &LoggedFailure, is_leading: bool) -> String {
    let line = failure.line;
    if failure.message.is_none() {
        format!("However, kraftlens does not know the error at {line}, which may still matter.")
    } else if failure.has_ended_run {
        format!("However, no later start is known for the node that failed at {line}.")
    } else if is_leading {
        "However, that is not certain for every entry with this message.".to_owned()
    } else {
        format!("However, the error at {line} may not be over.")
    }
}

/// The same for entries that an incident explains only if they are from its time.
pub(super) fn of_unknown_time(entries: &Entries) -> &'static str {
    match entries.wall {
        Some(_) => "However, that is certain only if you pass the log's --time-zone.",
        None => "However, that is not certain, because the error has no time.",
    }
}

/// `error` is how the sentence refers to the failure.
pub(super) fn of_cause(
    Audited { cluster, diagnosis }: Audited<'_>,
    Confirmation { index, certainty }: Confirmation,
    failure: &LoggedFailure,
    error: &str,
) -> String {
    let cause = &diagnosis.causes[index];

    // Here the log has the cause, and the files have its effect.
    if let Some(ending) = failure.describe_run_ending() {
        return format!("{ending} That is the likely reason why {}.", cause.problem.summary);
    }

    let sentence = describe_one_of_several_mistakes(cause, failure)
        .unwrap_or_else(|| cause.headline_lines(cluster, diagnosis).join(" "));
    match certainty {
        CauseCertainty::Certain => format!("{sentence} This explains {error}."),
        CauseCertainty::IfCurrent => {
            format!("{sentence} If the error still occurs, this explains it.")
        }
        CauseCertainty::Possible => format!("{sentence} This may explain {error}."),
    }
}

/// Kafka logs only the first mistake in a file.
fn describe_one_of_several_mistakes(cause: &Cause, failure: &LoggedFailure) -> Option<String> {
    let problem = &cause.problem;
    if problem.code != Code::SERVER_PROPERTIES || problem.subjects.count < 2 {
        return None;
    }
    let mistake = find_named_setting(problem, failure.message?, &failure.subjects)?;
    Some(to_sentence(&mistake.description))
}

/// What the files leave of the causes of a message that they do not explain. `None` if there is
/// nothing to add to its meaning.
pub(super) fn describe_remaining_causes(
    failure: &LoggedFailure,
    checks: &[Checked],
    inquiry: &Inquiry<'_>,
) -> Option<String> {
    let history = inquiry.history;
    if failure.message?.sole_cause().is_some() {
        return None;
    }
    if failure.clock_step.is_some() && is_beyond_metadata(failure, history) {
        return Some("The clock of its node went backward, so it was not looked up.".to_owned());
    }
    if is_beyond_metadata(failure, history) {
        return Some(format!(
            "The metadata does not cover the time of the error in the server log. It covers {}.",
            history.describe_coverage()
        ));
    }
    if let Some(all_was_well) = describe_healthy_subjects(failure, history) {
        return Some(all_was_well);
    }
    if checks.is_empty() || failure.run_ending().is_some() {
        return None;
    }
    if inquiry.witness(failure).may_lack_its_node() {
        return Some("The files of its node were not passed, so they confirm nothing.".to_owned());
    }

    let text = match checks.iter().filter(|check| **check != Checked::NotFound).count() {
        0 => "The cause of the error in the server log was not found in the files.",
        1 => "One possible cause remains, but the files do not confirm it.",
        _ => {
            "The cause of the error in the server log is unknown: there are several possibilities."
        }
    };
    Some(text.to_owned())
}

/// If the history has no trouble for what the entries name, only what it cannot show is left.
fn describe_healthy_subjects(failure: &LoggedFailure, history: &LogHistory) -> Option<String> {
    let rest = failure.message?.otherwise?;
    let (obstacle, entries) = history.find_unexplained(failure)?;
    if failure.is_of_startup || *obstacle != Obstacle::NotFound || !entries.is_time_known() {
        return None;
    }
    let subjects = join_examples(&entries.subjects);
    Some(format!("The metadata shows no outage of {subjects} at that time. That leaves {rest}."))
}

/// Whether a running node or a client logged it at a time of which there are no records.
pub(super) fn is_beyond_metadata(failure: &LoggedFailure, history: &LogHistory) -> bool {
    !failure.is_of_startup
        && failure.message.is_some_and(|message| message.codes().next().is_some())
        && !history.covered.is_empty()
        && history.misses_time_of(failure)
        // Then no later metadata may exist.
        && history.find_end_at_onset(failure).is_none()
}

/// For a failure that nothing explains.
pub(super) fn describe_next_step(
    failure: &LoggedFailure,
    checks: &[Checked],
    inquiry: &Inquiry<'_>,
) -> Option<String> {
    let message = failure.message?;
    if failure.clock_step.is_some() {
        return None;
    }
    if is_beyond_metadata(failure, inquiry.history) {
        return Some("Add a copy of the metadata that covers that time, and audit again.".into());
    }
    // The metadata is the same on every node, and it has been searched.
    let is_at_end = inquiry.history.find_end_at_onset(failure).is_some();
    if !failure.is_of_startup && !is_at_end && inquiry.history.find_unexplained(failure).is_some() {
        return None;
    }

    if !is_at_end && checks.contains(&Checked::Needs(Missing::StateAtTime)) {
        return Some("To see the cluster at the time of the error, audit it with --at.".into());
    }

    let missing = Missing::join_files(checks);
    if !missing.is_empty() {
        return Some(format!("Add {}, and audit again.", join_and(missing)));
    }
    let has_sound_settings = message.causes.iter().zip(checks).any(|(cause, check)| {
        cause.code == Some(Code::SERVER_PROPERTIES) && *check == Checked::NotFound
    });
    if has_sound_settings {
        return Some(
            "Check whether a start script or a container overrides server.properties.".into(),
        );
    }
    None
}
