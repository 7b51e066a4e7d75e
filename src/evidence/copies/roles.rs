//! Whether a node is a broker, a controller or both.

use crate::evidence::Node;
use crate::evidence::log_dirs::is_or_was_controller;
use crate::history::shutdown::has_broker_files;
use crate::image::Image;

/// The `process.roles` of a node. Neither is set if nothing shows them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Roles {
    pub(crate) is_controller: bool,
    pub(crate) is_broker: bool,
}

impl Node {
    /// The roles that it has in `image` or in its `server.properties`.
    pub(crate) fn roles(&self, image: &Image) -> Roles {
        let mut roles = self.recorded_roles(image);
        if let Some(config) = &self.config
            && !self.has_foreign_config()
        {
            roles.is_controller |= config.is_controller();
            roles.is_broker |= config.is_broker();
        }
        roles
    }

    /// Without a registration, its log directories decide.
    fn recorded_roles(&self, image: &Image) -> Roles {
        let Some(id) = self.id() else { return Roles::default() };
        let is_controller = is_or_was_controller(image, id);

        let Some(broker) = image.cluster().brokers().get(&id.0) else {
            // The registration is lost with the metadata, but only a broker has partitions.
            let has_data = has_broker_files(&self.log) || self.partition_dirs().next().is_some();
            return Roles { is_controller, is_broker: has_data && !self.has_records() };
        };

        // A broker in ZooKeeper mode is never a combined node: with a controller's id, it is
        // another process.
        let record = image.records().broker_record(broker.registration);
        let is_broker =
            record.is_some_and(|record| !(is_controller && record.is_migrating_zk_broker.value()));
        Roles { is_controller, is_broker }
    }
}
