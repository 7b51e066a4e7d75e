//! Whether a node still reaches the controllers with its new configs.

use crate::diff::risk::config_view::ConfigView;
use crate::diff::risk::{RiskAssessor, RiskCode as R, RiskList};
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::model::known::Known;
use crate::model::nodes::quorum_routes::{AddressList, Reach};
use std::borrow::Cow;

impl RiskAssessor<'_> {
    /// For a change to `key`, which has the static voters or the bootstrap servers.
    pub(super) fn assess_quorum_addresses(
        &self,
        node: i32,
        key: &str,
        found: &mut RiskList,
    ) -> Known<()> {
        let before = self.configs_before.quorum_routes()?;
        let after = self.configs_after.quorum_routes()?;
        let old = list_in_use(&self.configs_before, self.former_node(node), key)?;
        let new = list_in_use(&self.configs_after, node, key)?;
        if old.key != key && new.key != key {
            return Ok(());
        }

        if new.is_static {
            let mut changed = new.routes.iter().filter(|route| !old.routes.contains(route));
            if let Some(reason) = changed.find_map(|route| new.describe_fault(route)) {
                found.add_with_reason(R::NodesCutOff, reason);
                return Ok(());
            }
        }

        let needs_list = !after.voters().contains(&node);
        if needs_list && after.reach(&new) == Reach::None && before.reach(&old) != Reach::None {
            found.add_with_reason(R::NodesCutOff, "none of these addresses leads to a voter");
        } else if !new.routes.is_empty()
            && before.has_controller_port(&old)
            && !after.has_controller_port(&new)
        {
            // An unknown host may be an alias, but that would have the same ports.
            found.add_with_reason(R::NodesCutOff, "no controller listens on any of these ports");
        }
        Ok(())
    }

    /// For a change to the name or the protocol of the controller listener.
    pub(super) fn assess_quorum_protocol(&self, node: i32, found: &mut RiskList) -> Known<()> {
        let Some(old) = self.configs_before.file_of(self.former_node(node)) else { return Ok(()) };
        let Some(new) = self.configs_after.file_of(node) else { return Ok(()) };

        if let Some(conflict) = self.configs_after.quorum_routes()?.protocol_conflict(new)
            && self.configs_before.quorum_routes()?.protocol_conflict(old).is_none()
        {
            found.add_with_reason(R::NodesCutOff, format!("the node {}", conflict.describe()));
        }
        Ok(())
    }
}

/// The list in `key`, or the one that the node uses in its place.
fn list_in_use(configs: &ConfigView<'_>, node: i32, key: &str) -> Known<AddressList> {
    let file = match configs.file_of(node) {
        Some(file) => Cow::Borrowed(file),
        None => {
            let reported = configs.of_node(node, key)?.value;
            Cow::Owned(ServerProperties::excerpt(node, key, reported.as_deref()))
        }
    };

    let routes = configs.quorum_routes()?;
    if key == STATIC_VOTERS_KEY
        && let Some(list) = routes.static_list(&file)
    {
        return Ok(list);
    }
    Ok(routes.bootstrap_list(&file))
}
