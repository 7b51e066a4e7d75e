//! Fix steps for a damaged copy of the log. Lossless steps come first. Never advises starting a voter empty while there
//! is no leader: it would vote for a candidate that lacks records.

use crate::image::Image;
use crate::log::Log;
use crate::problem::{Code, Fix, Problem, Severity};
use std::path::Path;

/// Adds steps that recover from other nodes, drops them for a single voter, and falls back to general advice.
pub(super) fn complete(problems: &mut [Problem], image: &Image) {
    let side_files = image.log().side_files();
    let own = side_files.meta_properties.as_ref().and_then(|file| file.node_id);
    let voters = image.quorum().voter_ids();
    let is_voter = own.is_none_or(|own| voters.is_empty() || voters.contains(&own));
    let is_alone = is_voter && voters.len() == 1;
    if let Some(folder) = image.log().folder() {
        of_damage(problems, image.log(), folder, (is_voter, is_alone));
    }
    let leader = side_files.quorum_state.as_ref().map(|file| file.leader_id).filter(|id| id.0 >= 0);
    let has_others = !is_voter || voters.len() > 1 || leader.zip(own).is_some_and(|(leader, own)| leader != own);
    for problem in problems {
        if problem.code == Code::MissingEnd
            && has_others
            && let Some(alone) = problem.kafka.take()
        {
            problem.kafka = Some(format!("fetches the records again if the leader has them; otherwise it {alone}"));
        }
        // One of two voters never leads alone.
        if is_voter && own.is_some() && voters.len() == 2 {
            problem.fixes.retain(|step| step.when != Some(Fix::LED));
            for step in problem
                .fixes
                .iter_mut()
                .filter(|step| step.when == Some(Fix::LEADERLESS) && can_be_copied(problem.code))
            {
                let what = "before either voter starts, run `kraftlens compare` on both to see how to repair this log"
                    .to_owned();
                *step = Fix::new(what);
            }
        }
        fill(problem, is_alone);
        let is_identity = problem.place.file.as_ref().is_some_and(|file| file.ends_with("meta.properties"));
        if let Some(set) =
            image.quorum().voters().filter(|_| is_identity && own.is_none() && problem.severity == Severity::Error)
        {
            let ids: Vec<_> =
                set.voters.iter().map(|voter| format!("{} for node {}", voter.directory, voter.id)).collect();
            let what = format!("it needs its old directory.id to vote: {}", ids.join(", "));
            problem.fixes.push(Fix::new(what).when("if it is a voter"));
        }
    }
}

/// Adds the recovery steps for a damaged copy.
fn of_damage(problems: &mut [Problem], log: &Log, folder: &Path, (is_voter, is_alone): (bool, bool)) {
    let folder = folder.display();
    for problem in problems {
        let has_own = problem.fixes.iter().any(|step| step.when.is_none());
        let left_out = match problem.code {
            Code::MissingEnd if !has_own => Some(if log.segments().is_empty() {
                "have been made without its *.log files"
            } else {
                "be truncated, or lack its newest segments"
            }),
            Code::StateBeforeUnknown if problem.fixes.is_empty() => {
                Some("have been made without its snapshots, which only Kafka's user may read")
            }
            _ => None,
        };
        if let Some(how) = left_out {
            let what = format!("look for a complete copy before the node starts: this one may {how}");
            problem.fixes.push(Fix::new(what));
        }
        let stops =
            problem.rest_loads.is_some() && problem.severity == Severity::Error && !problem.code.is_unread_record();
        if stops && problem.fixes.is_empty() && problem.because.is_none() {
            problem.fixes.push(Fix::new(format!("save a copy of {folder}")));
            if !is_alone {
                let what = "check with `kraftlens compare` whether another controller has a log without this record"
                    .to_owned();
                problem.fixes.push(Fix::new(what));
            }
        }
        if problem.code == Code::SnapshotInsideBatch && problem.severity == Severity::Error {
            let what = format!(
                "save a copy of {folder}, then move its *.log files away: everything from offset {} on is lost",
                log.apply_from()
            );
            problem.fixes.push(Fix::new(what).when(Fix::ALONE));
        }
        if problem.severity == Severity::Error && can_be_copied(problem.code) && !has_own {
            let is_cut = problem.lost.is_some() && log.kafka_cut().is_some_and(|cut| cut.place == problem.place);
            if is_cut && !is_voter {
                problem.severity = Severity::Warning;
                problem.kafka = Some("truncates the log there, and copies the rest from the leader again".to_owned());
            }
            if problem.fixes.is_empty() && is_cut {
                let what = format!("save a copy of {folder} before the node starts: whatever Kafka truncates is lost");
                problem.fixes.push(Fix::new(what).when(Fix::ALONE));
            }
            let at = problem.fixes.iter().take_while(|step| step.when.is_none()).count();
            let what = match is_cut && !is_voter {
                true => "start this node: it fetches the truncated records from the leader".to_owned(),
                false => format!(
                    "move {folder} out of the log directory, then start this node: it copies the log from the leader"
                ),
            };
            problem.fixes.insert(at, Fix::new(what).when(Fix::LED));
            if is_voter {
                let what = "start the other voters first; do not start this node with an empty directory".to_owned();
                problem.fixes.insert(at.saturating_add(1), Fix::new(what).when(Fix::LEADERLESS));
            }
        }
        if is_alone {
            // Keep only the steps that need no other node.
            problem.fixes.retain(|step| !matches!(step.when, Some(Fix::LED | Fix::LEADERLESS)));
            for step in &mut problem.fixes {
                step.when = step.when.filter(|when| *when != Fix::ALONE);
            }
        }
    }
}

/// Gives the general advice for its code to a problem that has no steps of its own.
pub(super) fn fill(problem: &mut Problem, is_alone: bool) {
    if problem.severity > Severity::Info
        && problem.fixes.is_empty()
        && let Some(help) = problem.code.help()
    {
        let advice = if is_alone { help.advice.to_owned() } else { help.all_advice() };
        let sentences = advice.split_inclusive(". ").map(str::trim_end);
        problem.fixes = sentences.map(Fix::new).collect();
    }
}

/// Whether copying from another node fixes this: true for file damage, false for records that the leader wrote.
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
            | Code::SnapshotInsideBatch
            | Code::MissingEnd
            | Code::UnreadableFile
    )
}
