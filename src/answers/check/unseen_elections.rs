//! The controllers' `unclean.leader.election.enable`, if their files were not passed. It decides
//! whether an offline partition waits for a broker, and whether a replica that is behind can lead.

use super::depends_on;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::diagnosis::Diagnosis;
use crate::diagnosis::rule_runner::AuditOptions;
use crate::image::Progress;
use crate::plan::Assessment;
use crate::predict::has_unseen_unclean_setting;

/// A doubt if the `result` of the check would differ with unclean elections. The outer `None` is
/// for a cancellation.
pub(super) fn find_doubt<T: PartialEq>(
    assessment: &Assessment,
    result: impl Fn(&Diagnosis) -> T,
    progress: &dyn Progress,
) -> Option<Option<Caveat>> {
    let assume = |options: &mut AuditOptions| options.assumes_unclean_elections = true;
    if !may_matter(assessment) || !depends_on(assessment, assume, result, progress)? {
        return Some(None);
    }

    let summary = "if unclean.leader.election.enable is true on the controllers, a replica that \
        lacks messages can be elected. Pass the controllers' files with --server-properties";
    Some(Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary)))
}

/// This saves a second diagnosis where no election is in sight.
fn may_matter(Assessment { cluster, diagnosis, .. }: &Assessment) -> bool {
    let image = diagnosis.audited_state.image();
    let has_replicas = cluster.nodes.iter().any(|node| node.partition_dirs().next().is_some());
    (has_replicas || image.topics().partition_counts().offline > 0)
        && has_unseen_unclean_setting(cluster, image)
}
