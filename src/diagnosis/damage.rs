//! What helps where a copy of the log is damaged. What loses nothing comes first, and no voter is told to start empty
//! while nobody leads: it would vote for a leader that lacks records.

use crate::image::Image;
use crate::problem::{Code, Problem, Severity, Step};
use std::path::Path;

/// Adds what the other nodes can do, drops what needs them where there are none, and says what helps in general where
/// nothing better is known.
pub(super) fn complete(problems: &mut [Problem], image: &Image) {
    let side_files = image.log().side_files();
    let own = side_files.meta_properties.as_ref().and_then(|file| file.node_id);
    let mut voters = image.quorum().voter_ids();
    if voters.is_empty() {
        let known = side_files.quorum_state.as_ref().and_then(|file| file.current_voters.clone());
        voters = known.into_iter().flatten().collect();
    }
    let is_voter = own.is_none_or(|own| voters.is_empty() || voters.contains(&own));
    let is_alone = is_voter && voters.len() == 1;
    if let Some(folder) = image.log().folder() {
        of_damage(problems, folder, (is_voter, is_alone));
    }
    fill(problems, is_alone);
}

/// What the other nodes can do for a damaged copy.
fn of_damage(problems: &mut [Problem], folder: &Path, (is_voter, is_alone): (bool, bool)) {
    let folder = folder.display();
    for problem in problems {
        let has_own = problem.steps.iter().any(|step| step.when.is_none());
        if problem.code == Code::MissingEnd && !has_own {
            let what = "look for a complete copy: this one may have been made without its *.log files".to_owned();
            problem.steps.push(Step { when: None, what });
        }
        if problem.severity == Severity::Error && can_be_copied(problem.code) && !has_own {
            let is_cut = problem.kafka.as_ref().is_some_and(|kafka| kafka.starts_with("cuts"));
            if is_cut && !is_voter {
                problem.severity = Severity::Warning;
                problem.kafka = Some("truncates the log there, and copies the rest from the leader again".to_owned());
            }
            if problem.steps.is_empty() && is_cut {
                let what = format!("save a copy of {folder} before the node starts: whatever Kafka truncates is lost");
                problem.steps.push(Step { when: Some(Step::ALONE), what });
            }
            let at = problem.steps.iter().take_while(|step| step.when.is_none()).count();
            let what = match is_cut && !is_voter {
                true => "start this node: it fetches the truncated records from the leader".to_owned(),
                false => format!(
                    "move {folder} out of the log directory, then start this node: it copies the log from the leader"
                ),
            };
            problem.steps.insert(at, Step { when: Some(Step::LED), what });
            if is_voter {
                let what = "start the other voters first; do not start this node with an empty directory".to_owned();
                problem.steps.insert(at.saturating_add(1), Step { when: Some(Step::LEADERLESS), what });
            }
        }
        if is_alone {
            // What has another way keeps that.
            problem.steps.retain(|step| !matches!(step.when, Some(Step::LED | Step::LEADERLESS)));
            for step in &mut problem.steps {
                step.when = step.when.filter(|when| *when != Step::ALONE);
            }
        }
    }
}

fn fill(problems: &mut [Problem], is_alone: bool) {
    let bare = problems.iter_mut().filter(|problem| problem.severity > Severity::Info && problem.steps.is_empty());
    for problem in bare {
        let Some(help) = problem.code.help() else { continue };
        let advice = if is_alone { help.advice.to_owned() } else { help.all_advice() };
        let sentences = advice.split_inclusive(". ").map(str::trim_end);
        problem.steps = sentences.map(|what| Step { when: None, what: what.to_owned() }).collect();
    }
}

/// Whether another node has what is wrong here: damage of files, not what the leader wrote.
fn can_be_copied(code: Code) -> bool {
    matches!(
        code,
        Code::CrcMismatch
            | Code::CutBatch
            | Code::ZeroTail
            | Code::NotABatch
            | Code::UnsupportedMagic
            | Code::BadCompression
            | Code::BadRecordFrame
            | Code::RecordCountMismatch
            | Code::OffsetGap
            | Code::OffsetOverlap
            | Code::MisnumberedBatch
            | Code::NameMismatch
            | Code::NoFooter
            | Code::NoHeader
            | Code::HollowSnapshot
            | Code::StateBeforeUnknown
            | Code::SnapshotMismatch
            | Code::MissingEnd
            | Code::UnreadableFile
    )
}
