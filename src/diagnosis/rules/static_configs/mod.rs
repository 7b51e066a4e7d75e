//! Static configs, as brokers report them or as `server.properties` has them.

pub(crate) mod client_push_policy;
pub(crate) mod client_push_size;
pub(crate) mod config_mismatch;
pub(crate) mod no_static_configs;
pub(crate) mod reported_secret;
pub(crate) mod server_properties;
pub(crate) mod shadowed_static_config;
pub(crate) mod static_config_by_release;
pub(crate) mod static_config_drift;
pub(crate) mod tiered_storage_mismatch;

use crate::base::problem::AffectedObject;

const SETTING_PATH_PREFIX: &str = "/static-configs/*/";

/// The tree path of an affected object that is a setting, on whichever node.
fn setting_path(key: &str) -> String {
    format!("{SETTING_PATH_PREFIX}{key}")
}

/// The setting that an affected object is, if it is one.
pub(crate) fn setting_of(object: &AffectedObject) -> Option<&str> {
    object.tree_path.strip_prefix(SETTING_PATH_PREFIX)
}
