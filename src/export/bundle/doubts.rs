//! The doubts about a start that masking and packing would remove. The manifest records them, so
//! that a bundle never gets a better verdict than its folder.

use super::mask_side_files::mask_server_properties;
use crate::diagnosis::{does_mask_hide_mistake, is_config_whole};
use crate::evidence::{Cluster, Node, PackedDoubt};
use crate::log::ServerProperties;

/// The node may come from a bundle itself, whose doubts are then passed on.
pub(super) fn find_doubts(cluster: &Cluster, node: &Node) -> Vec<PackedDoubt> {
    let mut doubts = Vec::new();
    if !is_config_whole(node) || has_maskable_mistake(node) {
        doubts.push(PackedDoubt::Config);
    }
    if !cluster.ignored_configs.is_empty() || node.was_packed_with(PackedDoubt::IgnoredConfig) {
        doubts.push(PackedDoubt::IgnoredConfig);
    }
    if !cluster.loose_meta_properties.is_empty()
        || node.was_packed_with(PackedDoubt::LooseMetaProperties)
    {
        doubts.push(PackedDoubt::LooseMetaProperties);
    }
    if node.may_lack_link_targets() {
        doubts.push(PackedDoubt::BrokenLink);
    }
    doubts
}

fn has_maskable_mistake(node: &Node) -> bool {
    let Some(file) = &node.config else { return false };
    let masked = ServerProperties::parse(&file.path, &mask_server_properties(file));
    masked.map_or(true, |masked| does_mask_hide_mistake(node, masked))
}
