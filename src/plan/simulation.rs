//! Carries out file edits in memory, and reads the changed nodes again.

use super::FileEdit;
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::log::LogOptions;
use crate::source::Overlay;
use std::sync::Arc;

/// A cluster's nodes as they would be after some edits. No file is changed.
#[derive(Clone, Debug)]
pub(crate) struct Simulation {
    nodes: Vec<Arc<Node>>,
    overlay: Overlay,
    edits: Vec<(NodeIndex, FileEdit)>,
}

impl Simulation {
    pub(crate) fn new(cluster: &Cluster) -> Self {
        Self { nodes: cluster.nodes.clone(), overlay: Overlay::default(), edits: Vec::new() }
    }

    /// The simulation after one more edit. `None` if the node's files cannot be opened afterwards.
    pub(crate) fn with_edit(&self, node: NodeIndex, edit: FileEdit) -> Option<Self> {
        let options = |overlay: &Overlay| LogOptions {
            overlay: Some(Arc::new(overlay.clone())),
            ..self.nodes[node].log.options().clone()
        };
        let files = |path| options(&self.overlay).open_storage(path).ok();
        let mut next = self.clone();
        match &edit {
            FileEdit::MoveAway { paths } => paths.iter().for_each(|path| next.overlay.remove(path)),
            FileEdit::Rename { from, to } => {
                next.overlay.copy_from(to, files(from)?, from);
                next.overlay.remove(from);
            }
            FileEdit::CopyLog { from, to } => next.overlay.copy_from(to, files(from)?, from),
            FileEdit::WriteMetaProperties { path, lines } => {
                next.overlay.write(path, (lines.join("\n") + "\n").into_bytes())
            }
            // Owners affect only Kafka, not what is read here.
            FileEdit::ChangeOwner { .. } => {}
        }
        next.nodes[node] = Arc::new(self.nodes[node].reload(&options(&next.overlay)).ok()?);
        next.edits.push((node, edit));
        Some(next)
    }

    pub(crate) fn node(&self, node: NodeIndex) -> &Node {
        &self.nodes[node]
    }

    /// The edits so far, in order.
    pub(crate) fn edits(&self) -> &[(NodeIndex, FileEdit)] {
        &self.edits
    }

    /// Compares the nodes as they are now.
    pub(crate) fn cluster(&self) -> Cluster {
        Cluster::new(self.nodes.clone())
    }
}
