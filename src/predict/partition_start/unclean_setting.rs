//! Whether the files rule out an unclean election. An unknown setting is not taken for the default.

use crate::base::ids::NodeId;
use crate::evidence::{Cluster, find_missing_keys};
use crate::image::{Image, Topic};
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::log::ServerProperties;
use crate::model::availability::{UNCLEAN_ELECTION_KEY, UncleanElectionPolicy};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UncleanSetting {
    Disabled,
    Enabled,
    /// It depends on a controller's file that was not passed, or does not show it.
    Unknown,
}

pub(super) struct UncleanSettings<'a> {
    policy: UncleanElectionPolicy<'a>,
    /// `None` if the file of every voter shows the setting.
    without_files: Option<UncleanElectionPolicy<'a>>,
    /// The result for a topic whose setting was not seen.
    pub(super) if_unseen: UncleanSetting,
}

impl<'a> UncleanSettings<'a> {
    pub(super) fn new(cluster: &Cluster, image: &'a Image) -> Self {
        let files = cluster.server_properties(&[]);

        // Any voter can become the active controller, so the file of each one counts.
        let voters = cluster.voters().ids;
        let of_controllers = files.iter().filter(|file| {
            file.is_controller() || file.node_id().is_some_and(|id| voters.contains(&NodeId(id)))
        });
        let of_controllers = Vec::from_iter(of_controllers);
        let has_all_files = !of_controllers.is_empty()
            && cluster.voters_without_config().is_empty()
            && of_controllers.into_iter().all(shows_setting);

        let policy = UncleanElectionPolicy::from_files(image, &files);
        let mut without_files = None;
        if !has_all_files || policy.has_hidden_default() {
            without_files = Some(UncleanElectionPolicy::from_files(image, []));
        }
        Self { policy, without_files, if_unseen: UncleanSetting::Unknown }
    }

    pub(super) fn of(&self, topic: &Topic) -> UncleanSetting {
        if self.policy.is_enabled(topic) {
            UncleanSetting::Enabled
        } else if self.without_files.as_ref().is_some_and(|it| !it.is_setting_known(topic)) {
            self.if_unseen
        } else {
            UncleanSetting::Disabled
        }
    }
}

/// Whether some topic may allow unclean elections through a file that was not passed.
pub(crate) fn has_unseen_unclean_setting(cluster: &Cluster, image: &Image) -> bool {
    let settings = UncleanSettings::new(cluster, image);
    image.topics().iter().any(|topic| settings.of(topic) == UncleanSetting::Unknown)
}

fn shows_setting(file: &ServerProperties) -> bool {
    match file.get(UNCLEAN_ELECTION_KEY) {
        Some(value) => !is_masked_or_from_provider(Some(value)),
        None => find_missing_keys(file).is_empty(),
    }
}
