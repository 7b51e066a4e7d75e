//! Sets and deletes dynamic configs.
//!
//! Kafka: `ConfigAdminManager` on the broker, and `ConfigurationControlManager`.

use super::Cluster;
use super::topics::describe_absent_topic;
use crate::base::text::distance_if_similar;
use crate::diff::{ScriptStep, decides_what_is_kept};
use crate::image::ConfigResource;
use crate::kafka::admin_commands::ConfigChange;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{
    self, Scope, THREAD_COUNT_KEYS, can_resize_thread_pool, definition, why_change_is_refused,
};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::kafka::secrets::is_secret_config;
use crate::model::Id;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::known::KnownImage;
use crate::model::nodes::ConfigRoute;
use crate::preview::{PreviewError, Stop, refuse};
use crate::record::record;

impl Cluster<'_> {
    pub(super) fn alter(&mut self, change: &ConfigChange) -> Result<(), Stop> {
        let (kind, name) = match change.entity.as_slice() {
            [("topics", name)] => (ConfigResourceType::TOPIC, name),
            [("brokers", name)] => (ConfigResourceType::BROKER, name),
            [("groups", name)] => (ConfigResourceType::GROUP, name),
            [("client-metrics", name)] => (ConfigResourceType::CLIENT_METRICS, name),
            _ => return self.alter_quotas_or_credentials(change),
        };
        let name = name.as_deref().unwrap_or_default();
        let resource = ConfigResource { kind: kind.0, name: name.into() };
        self.check_change(&resource, change)?;

        let set = change.set.iter().map(|(key, value)| (key, Some(value)));
        let mut edits = Vec::new();
        for (key, value) in set.chain(change.delete.iter().map(|key| (key, None))) {
            self.write_config(&resource, key, value.map(String::as_str))?;
            if decides_what_is_kept(kind, key) {
                edits.push((key.clone(), value.cloned()));
            }
        }
        if !edits.is_empty() {
            self.retention_steps.push(ScriptStep { line: self.line, resource, edits });
        }
        Ok(())
    }

    pub(super) fn write_config(
        &mut self,
        resource: &ConfigResource,
        key: &str,
        value: Option<&str>,
    ) -> Result<(), PreviewError> {
        // If an equal secret were no change, a script could be used to guess it. A no-break space
        // makes it differ, and leaves a JAAS entry readable.
        let value = value.map(|value| {
            let is_secret = is_secret_config(ConfigResourceType(resource.kind), key, value);
            if is_secret { format!("{value}\u{a0}") } else { value.to_owned() }
        });
        let record = record("ConfigRecord", 0)
            .set("ResourceType", resource.kind)
            .set("ResourceName", &*resource.name)
            .set("Name", key)
            .set("Value", value);
        self.write(Id::Config(resource.clone(), key.into()), &record)
    }

    // Kafka: older tools refuse to delete a key that is not set, but no state shows their release.
    fn check_change(&self, resource: &ConfigResource, change: &ConfigChange) -> Result<(), Stop> {
        let kind = ConfigResourceType(resource.kind);
        if self.image().lacks_topic_of(resource) {
            return refuse(describe_absent_topic(&resource.name));
        }
        self.check_route(change)?;

        // Only a broker checks the values of broker configs.
        if kind != ConfigResourceType::BROKER || !change.is_sent_to_controllers {
            for (key, value) in &change.set {
                self.check_value(resource, key, value)?;
                self.check_thread_count(resource, key, value)?;
            }
        }
        Ok(())
    }

    fn check_route(&self, change: &ConfigChange) -> Result<(), Stop> {
        match ConfigRoute::find(change, self.image()) {
            ConfigRoute::InvalidNodeId => refuse("the name of a broker must be its ID"),
            // A snapshot does not name static voters.
            ConfigRoute::NeedsRegistration(id)
                if !change.is_sent_to_controllers
                    || !KnownImage::new(self.image()).may_be_voter(id) =>
            {
                refuse(format!("broker {id} is not registered"))
            }
            ConfigRoute::NeedsElrDisabled => refuse(format!(
                "with eligible leader replicas, all brokers need one cluster-wide {MIN_ISR_KEY}"
            )),
            _ => Ok(()),
        }
    }

    pub(super) fn check_value(
        &self,
        resource: &ConfigResource,
        key: &str,
        value: &str,
    ) -> Result<(), Stop> {
        let kind = ConfigResourceType(resource.kind);
        let Some(config) = definition(kind, key) else {
            // Plugins have their own broker configs, and a later release has more of each kind.
            if kind == ConfigResourceType::BROKER || self.releases.newest > NEWEST_RELEASE {
                return Ok(());
            }
            return refuse(describe_unknown_key(kind, key));
        };

        let is_cluster_wide = resource.name.is_empty();
        match why_change_is_refused(config, key, value, is_cluster_wide, self.releases) {
            Some(reason) => refuse(format!("{} cannot be set: {reason}", config.name)),
            None => Ok(()),
        }
    }

    /// A default is checked by whichever broker gets the request, so all of them must refuse it.
    fn check_thread_count(
        &self,
        resource: &ConfigResource,
        key: &str,
        value: &str,
    ) -> Result<(), Stop> {
        if resource.kind != ConfigResourceType::BROKER.0 || !THREAD_COUNT_KEYS.contains(&key) {
            return Ok(());
        }
        let Ok(wanted) = value.parse::<u32>() else { return Ok(()) };

        let configs = self.configs();
        let refuses = |broker: i32| {
            configs.thread_count(broker, key).is_some_and(|it| !can_resize_thread_pool(it, wanted))
        };
        let has_own_value = |broker: i32| {
            let own = ConfigResource { kind: resource.kind, name: broker.to_string().into() };
            self.image().configs().get(&own).is_some_and(|configs| configs.contains_key(key))
        };
        let brokers = self.image().cluster().brokers();
        let is_refused = match resource.name.parse() {
            Ok(broker) => refuses(broker),
            Err(_) => {
                !brokers.is_empty() && brokers.keys().all(|id| !has_own_value(*id) && refuses(*id))
            }
        };
        if is_refused {
            return refuse(format!("{key} can at most be doubled or halved in one step"));
        }
        Ok(())
    }
}

fn describe_unknown_key(kind: ConfigResourceType, key: &str) -> String {
    let scope = Scope::from_resource_type(kind);
    let known = configs::all().iter().filter(|config| Some(config.scope) == scope);
    let similar = known.filter_map(|it| Some((distance_if_similar(key, it.name)?, it.name)));

    let noun = kind.display_name().to_lowercase().replace('_', " ");
    match similar.min() {
        Some((_, nearest)) => format!("unknown {noun} config; did you mean {nearest}?"),
        None => format!("unknown {noun} config"),
    }
}
