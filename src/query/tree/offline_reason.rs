//! Why a partition is offline.

use super::{Node, Tree};
use crate::model::availability::OfflineCause;

impl Tree<'_> {
    /// `None` unless the node is a partition without a leader.
    pub(crate) fn offline_reason(&self, node: &Node) -> Option<OfflineCause> {
        OfflineCause::find(self.object(node)?.partition()?, self.state().image())
    }
}
