//! Turns what the readers found into problems, with advice where the general help of a code is not
//! specific enough.

use crate::base::error::PermissionDenied;
use crate::base::ids::Offset;
use crate::base::problem::{Code, Defect, DefectSpecialCase, Downtime, Fix, Problem, Severity};

impl From<Defect> for Problem {
    fn from(defect: Defect) -> Self {
        // An answer about a past moment has no fixes.
        if defect.special_case == Some(DefectSpecialCase::AffectsOnlyPastState) {
            return Self::without_advice(defect).note(
                "The files do not contain the full state at this point. Choose a later time or \
                 offset.",
            );
        }

        let fixes = match &defect.special_case {
            Some(detail) => Vec::from_iter(advise_on_detail(detail, &defect)),
            None if defect.code == Code::SharedDirectoryId => advise_on_shared_directory(),
            None => Vec::from_iter(advise_on_code(&defect)),
        };
        let problem = Self { fixes, ..Self::without_advice(defect) };
        if problem.is_position_shifted {
            return problem.note(
                "Masking has shifted the bytes of this file. For their positions on the node, \
                 audit its own files.",
            );
        }
        problem
    }
}

/// The stop names no broker, because the one on the copy may have been the first to register.
fn advise_on_shared_directory() -> Vec<Fix> {
    let condition = "if other brokers have all the messages in the copy";
    let stop = "stop the broker that runs on a copy of the other's log directory";
    let reformat = "with that broker stopped, reformat the copy so that it gets new IDs. Run \
                    `kraftlens audit` again before you start the broker";
    vec![
        Fix::stop(Downtime::ForRepair, [], stop).dangerous(condition),
        Fix::edit_files(reformat).dangerous(condition),
    ]
}

fn advise_on_detail(detail: &DefectSpecialCase, defect: &Defect) -> Option<Fix> {
    const MOVE_AWAY: &str = "move it elsewhere before starting the node";
    Some(match detail {
        DefectSpecialCase::LogDroppedForSnapshot => {
            let last = defect.lost_offsets().map(|(_, last)| last);
            let inspect = last.map_or_else(String::new, |last| {
                format!("inspect the records with --at {last}. Then, ")
            });
            Fix::edit_files(format!(
                "{inspect}unless the node has just fetched this snapshot from the leader, \
                 {MOVE_AWAY}"
            ))
        }
        DefectSpecialCase::RenamedSnapshot => Fix::edit_files(format!(
            "{MOVE_AWAY}. It was renamed, unless the controllers' clocks differ by that much"
        )),
        DefectSpecialCase::CutBeforeSnapshot if defect.is_position_shifted => Fix::inspect(
            "this copy may have been cut short. Audit the node's own files, together with the \
             other nodes, before you start it",
        ),
        DefectSpecialCase::CutBeforeSnapshot => Fix::inspect(format!(
            "if the file on the node has more than {} bytes, copy it again. Otherwise, audit the \
             node together with the others before you start it",
            size_with_tail(defect)?
        )),
        DefectSpecialCase::MayBeInDeletedSnapshot(name) => Fix::new(format!(
            "copy the directory and remove .deleted from the name of {name}, which may contain \
             the missing state"
        )),
        DefectSpecialCase::InUnusedSnapshot if defect.code == Code::SnapshotDiffersFromLog => {
            Fix::inspect(
                "compare the snapshots with those of other nodes and backups, to find out whether \
                 a file was edited. Until then, do not rely on answers about that time",
            )
        }
        DefectSpecialCase::InUnusedSnapshot => Fix::inspect("check the disk for errors"),
        DefectSpecialCase::ForeignLogDir => Fix::new(
            "correct log.dirs in server.properties. If that disk is meant for Kafka, use a new, \
             empty subdirectory",
        ),
        DefectSpecialCase::SnapshotLacksController => Fix::restart(
            [],
            "before the next upgrade, restart any of these controllers that still exist",
        ),
        DefectSpecialCase::SnapshotLacksUser(_)
        | DefectSpecialCase::AppleDouble
        | DefectSpecialCase::AffectsOnlyPastState => return None,
    })
}

fn advise_on_code(defect: &Defect) -> Option<Fix> {
    let is_meta_properties =
        defect.location.file.as_ref().is_some_and(|file| file.ends_with("meta.properties"));
    if defect.code == Code::NoMetaProperties
        || (defect.code == Code::BadSideFile && is_meta_properties)
    {
        return Some(Fix::edit_files(
            "recreate meta.properties with version=1, this node's node.id, the cluster.id from \
             another node, and the directory.id from its registration or the voter set",
        ));
    }

    let advice = match defect.code {
        Code::NotPermitted => PermissionDenied::ADVICE,
        Code::BadArchive => "copy the files again. The originals may be complete",
        Code::ZeroTail if defect.severity == Severity::Error => {
            "look for an intact copy on another node or in a backup before starting this node"
        }
        // A batch begins with its offset, whose first bytes are zeros.
        Code::ZeroTail if defect.lost.as_ref()?.bytes? < size_of::<Offset>() as u64 => {
            if defect.is_position_shifted {
                return Some(Fix::inspect(
                    "this is either from a crash, or from a copy that was cut short. To tell \
                     which, audit the node's own files",
                ));
            }
            return Some(Fix::inspect(format!(
                "this is either from a crash, or from a copy that was cut short. If the file on \
                 the node has more than {} bytes, copy it again. Otherwise, leave it as it is",
                size_with_tail(defect)?
            )));
        }
        Code::ZeroTail => "leave the file as it is. Kafka removes the zeros on startup",
        Code::NoMetadataVersion if defect.severity == Severity::Error => {
            "look for a copy that contains the record. Upgrading through Kafka 3.9 will not help"
        }
        Code::RecordsAfterAbort => {
            let restart = "restart the brokers after the next snapshot, so that they load the \
                 controllers' state";
            return Some(Fix::restart([], restart));
        }
        Code::UnrepresentableState => {
            "look for an older copy, and check it before starting from it. No Kafka tool can \
             change the level without a running controller"
        }
        _ => return None,
    };
    Some(Fix::inspect(advice))
}

/// The size of a file whose defect is in its last bytes.
fn size_with_tail(defect: &Defect) -> Option<u64> {
    Some(defect.location.position?.0.saturating_add(defect.lost.as_ref()?.bytes?))
}
