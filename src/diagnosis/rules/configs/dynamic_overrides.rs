//! Checks a `server.properties` once more, with the values that its broker's dynamic configs put in
//! place of its own. A running broker can accept a change that takes effect only at its next start.

use crate::diagnosis::rules::framework::*;
use crate::diagnosis::rules::static_configs::server_properties::{Misconfiguration, find_mistakes};
use crate::image::ConfigResource;
use crate::kafka::configs::checks::{self, MistakeCertainty};
use crate::log::ServerProperties;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs};

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";

/// The mistakes that only the file and the dynamic configs together have.
pub(crate) fn find_conflicts(
    context: &Context<'_>,
    file: &ServerProperties,
) -> Vec<Misconfiguration> {
    let Some(effective) = apply_dynamic_configs(context, file) else { return Vec::new() };
    let mut conflicts = find_moved_listeners(file, &effective);

    let known = find_mistakes(context, file);
    for mistake in find_mistakes(context, &effective) {
        // Other rules report a dynamic value that is invalid by itself.
        let is_new = mistake.check != checks::Check::Value
            && known.iter().all(|it| it.fingerprint != mistake.fingerprint);
        if is_new && mistake.certainty == MistakeCertainty::Certain {
            let detail = format!("with the broker's dynamic configs, {}", mistake.fault);
            let fix = "correct the dynamic config or the file, so that they agree again";
            let conflict = Misconfiguration::new(&mistake.key, detail, fix, mistake.fingerprint);
            conflicts.push(conflict.into_warning());
        }
    }
    conflicts
}

/// `None` if no dynamic config applies to the node.
fn apply_dynamic_configs(
    context: &Context<'_>,
    file: &ServerProperties,
) -> Option<ServerProperties> {
    if !file.is_broker() {
        return None;
    }
    let broker = file.node_id()?;
    let image = context.image();
    let configs = EffectiveConfigs::new(image, Some(file));

    let mut effective = None;
    for name in [String::new(), broker.to_string()] {
        let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name: name.into() };
        for key in image.configs().get(&resource).into_iter().flat_map(|it| it.keys()) {
            if let Some(setting) = configs.broker_settings(broker, key).first()
                && setting.source <= ConfigSource::ClusterDefault
                && !setting.is_masked()
            {
                effective.get_or_insert_with(|| file.clone()).edit(key, setting.value.as_deref());
            }
        }
    }
    effective
}

/// A file that has the same port in both settings has no port mapping.
// Checked with Kafka 4.1.2: the broker keeps its port until it restarts, and no client reaches it
// afterwards.
fn find_moved_listeners(
    file: &ServerProperties,
    effective: &ServerProperties,
) -> Vec<Misconfiguration> {
    let mut conflicts = Vec::new();
    for (name, _, port) in effective.addresses(LISTENERS) {
        let Some(name) = name else { continue };
        let Some(advertised) = find_port(effective, ADVERTISED, name) else { continue };
        if advertised == port || find_port(file, LISTENERS, name) != Some(advertised) {
            continue;
        }

        let detail = format!(
            "a dynamic config makes the broker listen on port {port} for {name} when it starts, \
             but it advertises port {advertised}, where no client can then reach it"
        );
        let fix = format!(
            "set the port of {name} in {ADVERTISED} to {port}. That takes effect at the broker's \
             next start"
        );
        conflicts.push(Misconfiguration::new(ADVERTISED, detail, fix, (name, port)).into_warning());
    }
    conflicts
}

fn find_port(file: &ServerProperties, key: &str, listener: &str) -> Option<u16> {
    let mut addresses = file.addresses(key);
    let found =
        addresses.find(|(name, ..)| name.is_some_and(|it| it.eq_ignore_ascii_case(listener)));
    found.map(|(_, _, port)| port)
}
