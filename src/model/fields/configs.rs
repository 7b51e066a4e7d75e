//! Fields of dynamic, static and effective configs, quotas and producer ids.

use super::{Field, FieldType as T};
use crate::base::ids::Timestamp;
use crate::image::{ConfigResource, QuotaEntity};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey};
use crate::kafka::releases::Release;
use crate::kafka::secrets;
use crate::model::effective_configs::{
    BrokersWithValue, ConfigAgreement, ConfigLink, ConfigSource, KeyComparison, Setting,
    setting_name, synonyms_of,
};
use crate::model::nodes::EventTime;
use crate::model::{
    DerivedState, Id, Object, ObjectData, PossibleValues, Value, ValueSink, quota_entity_name,
};
use crate::record::MetadataRecord;
use std::borrow::Cow;
use std::cmp::Ordering;

const NAME: Field =
    Field::text("name", "its key").default_column().identity().read(|o, to| match o.id() {
        Id::Config(_, key)
        | Id::StaticConfig(_, key)
        | Id::EffectiveConfig(_, key)
        | Id::ConfigDifference(key)
        | Id::Quota(_, key) => to.put(&**key),
        _ => to.null(),
    });

const BROKER: Field =
    Field::number("broker", "broker ID", "the broker").default_column().identity().read(|o, to| {
        to.put(extract!(o.id(), Id::StaticConfig(id, _) | Id::EffectiveConfig(id, _) => *id))
    });

const VALUE_TYPE: Field = Field::text(
    "valueType",
    "the type that Kafka gives its values; null for a key that no release defines",
)
.one_of(|| configs::Type::ALL.map(configs::Type::name).into())
.derive(|o, to| to.put(definition(o).map(|known| known.kind.name())));

const DEFAULT: Field = Field::text(
    "default",
    "the default of the brokers' release; empty for an empty list or text, null if it is unknown",
)
.in_unit_of_key()
.derive_from_state(|o, d, to| {
    to.put(definition_and_release(o, d).and_then(|(known, release)| known.default_in(release)))
});

/// The source of a key that Kafka ignores.
const UNREAD_SOURCE: &str = "not-read";
/// The source of `log.retention.hours` if `log.retention.ms` is set.
const OVERRIDDEN_SOURCE: &str = "overridden";

const NON_DEFAULT: Field =
    Field::flag("nonDefault", "the value is not the default; null if that is unknown")
        .estimated_by(estimate_non_default)
        .derive_from_state(|o, d, to| {
            let Some((known, release)) = definition_and_release(o, d) else { return to.null() };
            to.put(match value_and_is_secret(o) {
                // No secret has a default.
                Some((value, is_secret)) => {
                    is_secret || !known.is_default_in(release, Some(&value))
                }
                None => !known.is_default_in(release, None),
            });
        });

const DIFFERS: Field = Field::flag(
    "differs",
    "the nodes run with different values of this key; null if that is unknown",
)
.estimated_by(unknown_if_null)
.derive_from_state(|o, d, to| match comparison(o, d) {
    Some(key) if key.agreement == ConfigAgreement::Unknown => to.null(),
    key => to.put(key.is_some_and(KeyComparison::differs)),
});

const STATIC_FILE: Field =
    Field::text("staticFile", "its file from --server-properties; null if it reported the key")
        .derive_from_state(|o, d, to| {
            let file = match (o.id(), o.data()) {
                (_, ObjectData::ConfigFile(file)) => Some(file),
                _ if static_setting(o, d).is_some_and(|it| it.source != ConfigSource::File) => None,
                (Id::EffectiveConfig(broker, _), _) => d.broker_configs().file(*broker),
                _ => None,
            };
            to.put(file.map(|file| file.path.display().to_string()));
        });

const UPDATE_MODE: Field = Field::text(
    "updateMode",
    "read-only if a change needs a restart, else per-broker or cluster-wide; null if that is unknown for the brokers' release",
)
.one_of(|| configs::UPDATE_MODES.to_vec())
.estimated_by(unknown_if_null)
.default_column()
.derive_from_state(|o, d, to| to.put(update_mode(o, d)));

const FIRST_RELEASE: Field = Field::text("firstRelease", "first release since 3.3 that defines it")
    .derive(|o, to| to.put(definition(o).map(|known| known.first_release)));

const LAST_RELEASE: Field = Field::text("lastRelease", "last known release that defines it")
    .derive(|o, to| to.put(definition(o).map(|known| known.last_release)));

pub(super) static CONFIG: &[Field] = &[
    Field::text("type", "TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS or GROUP")
        .one_of(ConfigResourceType::names)
        .default_column()
        .identity()
        .read(|o, to| {
            to.put(resource(o).map(|resource| ConfigResourceType(resource.kind).display_name()))
        }),
    Field::text("resource", "what it belongs to; empty for the default of the type")
        .default_column()
        .identity()
        .read(|o, to| to.put(resource(o).map(|resource| &*resource.name))),
    NAME,
    Field::text("value", "its value").default_column().in_unit_of_key().read(write_value),
    VALUE_TYPE,
    DEFAULT,
    NON_DEFAULT,
    FIRST_RELEASE,
    LAST_RELEASE,
    Field::flag("dropped", "Kafka 4.2 and later drop it when they load the record").derive(
        |o, to| {
            let Id::Config(resource, key) = o.id() else { return to.null() };
            to.put(!configs::survives_kafka_replay(ConfigResourceType(resource.kind), key));
        },
    ),
    Field::text("withoutIt", "what would apply if it were deleted, and where that is set; assumes that each broker runs with the file that was passed")
        .default_column()
        .derive_from_state(|o, d, to| {
            let Id::Config(resource, key) = o.id() else { return to.null() };
            let text = d.describe_without_override(resource, key);
            if text.is_empty() { to.null() } else { to.put(text) }
        }),
];

pub(super) static STATIC_CONFIG: &[Field] = &[
    BROKER,
    NAME,
    Field::text("value", "its value; null when it is sensitive or not set")
        .default_column()
        .in_unit_of_key()
        .read(write_value),
    Field::text("source", "broker-static if the broker reported it, or file")
        .one_of(|| vec![ConfigSource::BrokerStatic.name(), ConfigSource::File.name()])
        .default_column()
        .derive(|o, to| match o.data() {
            ObjectData::ConfigFile(_) => to.put(ConfigSource::File.name()),
            _ => to.put(ConfigSource::BrokerStatic.name()),
        }),
    STATIC_FILE,
    VALUE_TYPE,
    DEFAULT.default_column(),
    DIFFERS,
    FIRST_RELEASE,
    LAST_RELEASE,
];

pub(super) static EFFECTIVE_CONFIG: &[Field] = &[
    BROKER,
    NAME,
    Field::text("value", "the effective value; null if it is not set or unknown")
        .estimated_by(estimate_effective_value)
        .default_column()
        .in_unit_of_key()
        .derive_from_state(|o, d, to| match effective_value(o, d) {
            (_, Some(UNREAD_SOURCE | OVERRIDDEN_SOURCE)) => to.null(),
            _ if is_effective_value_unknown(o, d) => to.guess(&Value::Unknown),
            (setting, _) => write_setting(setting, d, to),
        }),
    Field::text(
        "source",
        "where that is set: broker, cluster-default, broker-static, file or default; assumed-default or assumed-static if it is not certain; not-read if Kafka ignores the key; overridden if the same setting in another unit takes precedence",
    )
    .one_of(|| {
        [ConfigSource::names_with_assumed(), vec![UNREAD_SOURCE, OVERRIDDEN_SOURCE]].concat()
    })
    .estimated_by(estimate_source)
    .default_column()
    .derive_from_state(|o, d, to| to.put(effective_value(o, d).1)),
    Field::text("dynamic", "the dynamic config of this broker")
        .default_column()
        .in_unit_of_key()
        .derive_from_state(|o, d, to| write_dynamic(o, ConfigSource::Broker, d, to)),
    Field::text("clusterDefault", "the dynamic config of all brokers")
        .default_column()
        .in_unit_of_key()
        .derive_from_state(|o, d, to| write_dynamic(o, ConfigSource::ClusterDefault, d, to)),
    Field::text("static", "the value that the broker reported, or the one in its file")
        .estimated_by(estimate_static_value)
        .default_column()
        .in_unit_of_key()
        .derive_from_state(|o, d, to| write_setting(static_setting(o, d), d, to)),
    DEFAULT.default_column(),
    Field::new("ignored", T::Texts, "", "the dynamic configs that the broker does not apply: broker, cluster-default")
        .default_column()
        .derive_from_state(|o, d, to| to.put_all(ignored_sources(o, d).into_iter())),
    UPDATE_MODE,
    STATIC_FILE,
];

pub(super) static CONFIG_DIFFERENCE: &[Field] = &[
    NAME,
    Field::text(
        "majority",
        "the most common effective value and its nodes; the static one if only those differ",
    )
    .derive_from_state(|o, d, to| {
        to.put(
            comparison(o, d)
                .and_then(|key| key.displayed_groups().first().map(ToString::to_string)),
        )
    }),
    Field::new("others", T::Texts, "", "the other values, and their nodes").derive_from_state(
        |o, d, to| to.put_all(minority_groups(o, d).iter().map(ToString::to_string)),
    ),
    Field::text("effective", "what the nodes run with, and where that is set")
        .default_column()
        .derive_from_state(|o, d, to| {
            to.put(comparison(o, d).map(|it| d.broker_configs().describe_comparison(it)))
        }),
    Field::time(
        "since",
        "when a broker last changed to one of the other values, if the log shows it",
    )
    .default_column()
    .derive_from_state(|o, d, to| {
        let brokers = minority_groups(o, d).into_iter().flat_map(|group| group.brokers);
        to.put(brokers.filter_map(|broker| time_of_difference(o, d, broker)).max());
    }),
    UPDATE_MODE,
    DIFFERS,
    Field::new("brokers", T::Numbers, "broker IDs", "the brokers with other values")
        .derive_from_state(|o, d, to| {
            to.put_all(minority_groups(o, d).into_iter().flat_map(|group| group.brokers))
        }),
];

pub(super) static QUOTA: &[Field] = &[
    Field::text("entity", "the entity that the quota applies to")
        .default_column()
        .identity()
        .read(|o, to| to.put(entity(o).map(quota_entity_name))),
    Field::text("user", "the user; null when it is for every user or names none")
        .derive(|o, to| to.put(entity(o).and_then(|e| e.part_name("user")).flatten())),
    Field::text("clientId", "the client id; null when it is for every client or names none")
        .derive(|o, to| to.put(entity(o).and_then(|e| e.part_name("client-id")).flatten())),
    Field::text("ip", "the address; null when it is for every address or names none")
        .derive(|o, to| to.put(entity(o).and_then(|e| e.part_name("ip")).flatten())),
    Field::new("defaultFor", T::Texts, "", "entity types for which this is the default quota")
        .derive(|o, to| {
            let defaults = entity(o)
                .into_iter()
                .flat_map(QuotaEntity::parts)
                .filter(|(_, name)| name.is_none());
            to.put_all(defaults.map(|(kind, _)| kind));
        }),
    NAME,
    Field::new(
        "value",
        T::Real,
        "depends on the key",
        "bytes per second, percent of a thread, or operations per second",
    )
    .default_column()
    .in_unit_of_key()
    .read(|o, to| to.put(extract!(o.data(), ObjectData::Quota(value, _) => value))),
];

pub(super) static PRODUCER_IDS: &[Field] =
    &[Field::number("nextProducerId", "producer ID", "the first id of the next block")
        .default_column()
        .read(|o, to| to.put(extract!(o.data(), ObjectData::ProducerIds(next, _) => next)))];

/// The value of a dynamic or static config, and whether it is a secret.
fn value_and_is_secret<'a>(object: &Object<'a>) -> Option<(Cow<'a, str>, bool)> {
    let must_hide = |secret: bool| {
        secret
            || object.origin_record().is_none_or(|record| !object.records().has_valid_crc(record))
    };
    match object.id() {
        Id::Config(resource, key) => {
            let Some(MetadataRecord::Config(record)) = object.record() else { return None };
            let value = record.value?.to_str();
            let secret = secrets::is_secret_config(ConfigResourceType(resource.kind), key, &value);
            Some((value, must_hide(secret)))
        }
        Id::StaticConfig(_, key) => {
            if let ObjectData::ConfigFile(file) = object.data() {
                let value = file.get(key)?;
                return Some((value.into(), secrets::is_secret_in_file(file, key)));
            }
            let ObjectData::Broker(broker) = object.data() else { return None };
            let value = object.records().static_configs(broker)?.get(key)??;
            let secret = secrets::is_secret_static_config(key, &value);
            Some((value, must_hide(secret)))
        }
        _ => None,
    }
}

fn write_value(object: &Object<'_>, to: &mut dyn ValueSink) {
    match value_and_is_secret(object) {
        Some((value, secret)) => to.text_or_secret(&value, secret),
        None => to.null(),
    }
}

fn definition(object: &Object<'_>) -> Option<&'static ConfigKey> {
    match object.id() {
        Id::Config(resource, key) => configs::definition(ConfigResourceType(resource.kind), key),
        Id::StaticConfig(_, key) | Id::EffectiveConfig(_, key) => {
            configs::definition(ConfigResourceType::BROKER, key)
        }
        _ => None,
    }
}

/// A config's definition, with the release whose default applies. `None` if the brokers that it
/// concerns lack the key, or may have different defaults.
fn definition_and_release(
    object: &Object<'_>,
    derived: &DerivedState<'_>,
) -> Option<(&'static ConfigKey, Release)> {
    let known = definition(object)?;
    let broker = match object.id() {
        Id::StaticConfig(broker, _) | Id::EffectiveConfig(broker, _) => Some(*broker),
        Id::Config(resource, _) if resource.kind == ConfigResourceType::BROKER.0 => {
            resource.name.parse().ok()
        }
        _ => None,
    };

    let configs = derived.broker_configs();
    let releases = broker.map_or(configs.broker_releases, |id| configs.releases(id));
    let is_known = known.exists_in_any(releases) && !known.default_changes_within(releases);
    is_known.then_some((known, releases.newest))
}

fn update_mode(object: &Object<'_>, derived: &DerivedState<'_>) -> Option<&'static str> {
    let brokers = derived.broker_configs();
    match object.id() {
        Id::EffectiveConfig(broker, key) => configs::update_mode(key, brokers.releases(*broker)),
        Id::ConfigDifference(key) => configs::update_mode(key, brokers.broker_releases),
        _ => None,
    }
}

/// The value of an effective config in the unit of its key, and the name of its source.
fn effective_value(
    object: &Object<'_>,
    derived: &DerivedState<'_>,
) -> (Option<Setting>, Option<&'static str>) {
    let Id::EffectiveConfig(broker, key) = object.id() else { return (None, None) };
    let configs = derived.broker_configs();
    let Some(link) = configs.effective_link(*broker, key) else {
        return (None, (!configs.is_read(*broker, key)).then_some(UNREAD_SOURCE));
    };

    let source = link.setting.source;
    let source = if link.is_shown() { source.name() } else { source.assumed_name() };
    if setting_name(key) == &**key {
        return (Some(link.setting), Some(source));
    }

    let rank = |name: &str| synonyms_of(key).iter().position(|synonym| *synonym == name);
    match rank(&link.setting.key).cmp(&rank(key)) {
        Ordering::Less => (None, Some(OVERRIDDEN_SOURCE)),
        Ordering::Equal => (Some(link.as_written()), Some(source)),
        // log.retention.minutes is not set, so the hours apply.
        Ordering::Greater => (None, Some(ConfigSource::Default.name())),
    }
}

fn estimate_effective_value(
    _: &Field,
    object: &Object<'_>,
    derived: &DerivedState<'_>,
) -> Option<PossibleValues> {
    let is_open = is_effective_value_unknown(object, derived) || is_from_provider(object, derived);
    is_open.then_some(PossibleValues::Any)
}

/// The cell then shows the variable. A password is left out, since no condition can test it.
fn is_from_provider(object: &Object<'_>, derived: &DerivedState<'_>) -> bool {
    let Id::EffectiveConfig(broker, key) = object.id() else { return false };
    let Some(setting) = derived.broker_configs().effective_setting(*broker, key) else {
        return false;
    };
    setting.value.as_deref().is_some_and(configs::has_provider_variable)
        && configs::definition(ConfigResourceType::BROKER, key)
            .is_some_and(|known| known.kind != configs::Type::Password)
}

fn is_effective_value_unknown(object: &Object<'_>, derived: &DerivedState<'_>) -> bool {
    let Id::EffectiveConfig(broker, key) = object.id() else { return false };
    let configs = derived.broker_configs();
    match configs.effective_link(*broker, key) {
        Some(link) => !link.is_known() || configs.effective().is_file_disputed(*broker, key),
        None => configs.is_read(*broker, key) && !configs.knows_static_value(*broker, key),
    }
}

/// A file that is missing may set the key or not, but cannot make it a dynamic config.
fn estimate_source<'a>(
    field: &Field,
    object: &Object<'a>,
    derived: &DerivedState<'a>,
) -> Option<PossibleValues> {
    estimate_static_value(field, object, derived)?;
    estimate_effective_value(field, object, derived)?;
    let mut sources = vec![field.value(object, Some(derived))];
    sources.extend([ConfigSource::File, ConfigSource::Default].map(|it| it.name().into()));
    Some(PossibleValues::OneOf(sources))
}

fn estimate_static_value(
    _: &Field,
    object: &Object<'_>,
    derived: &DerivedState<'_>,
) -> Option<PossibleValues> {
    let Id::EffectiveConfig(broker, key) = object.id() else { return None };
    (!derived.broker_configs().knows_static_value(*broker, key)).then_some(PossibleValues::Any)
}

/// A key that the brokers do not define has no default that could be unknown.
fn estimate_non_default<'a>(
    field: &Field,
    object: &Object<'a>,
    derived: &DerivedState<'a>,
) -> Option<PossibleValues> {
    if !definition(object)?.exists_in_any(derived.broker_configs().broker_releases) {
        return None;
    }
    unknown_if_null(field, object, derived)
}

fn unknown_if_null<'a>(
    field: &Field,
    object: &Object<'a>,
    derived: &DerivedState<'a>,
) -> Option<PossibleValues> {
    (field.value(object, Some(derived)) == Value::Null).then_some(PossibleValues::Any)
}

/// The dynamic configs that have exactly the key of an effective config.
fn dynamic_links(object: &Object<'_>, derived: &DerivedState<'_>) -> Vec<ConfigLink> {
    let Id::EffectiveConfig(broker, key) = object.id() else { return Vec::new() };
    let chain = derived.broker_configs().chain(*broker, key);
    chain.links().iter().filter(|it| it.is_dynamic() && it.setting.key == **key).cloned().collect()
}

fn static_setting(object: &Object<'_>, derived: &DerivedState<'_>) -> Option<Setting> {
    let Id::EffectiveConfig(broker, key) = object.id() else { return None };
    derived.broker_configs().static_setting(*broker, key)
}

fn ignored_sources(object: &Object<'_>, derived: &DerivedState<'_>) -> Vec<&'static str> {
    let ignored = dynamic_links(object, derived).into_iter().filter(|it| it.why_ignored.is_some());
    ignored.map(|link| link.setting.source.name()).collect()
}

fn write_dynamic(
    object: &Object<'_>,
    source: ConfigSource,
    derived: &DerivedState<'_>,
    to: &mut dyn ValueSink,
) {
    let link = dynamic_links(object, derived).into_iter().find(|it| it.setting.source == source);
    write_setting(link.map(|link| link.as_written()), derived, to);
}

fn write_setting(setting: Option<Setting>, derived: &DerivedState<'_>, to: &mut dyn ValueSink) {
    match &setting {
        Some(setting @ Setting { value: Some(value), .. }) => {
            to.text_or_secret(value, derived.broker_configs().should_redact(setting))
        }
        _ => to.null(),
    }
}

/// When a broker got the value that a difference shows, if the log has the exact time.
fn time_of_difference(
    object: &Object<'_>,
    derived: &DerivedState<'_>,
    broker: i32,
) -> Option<Timestamp> {
    let comparison = comparison(object, derived)?;
    let mut chain = derived.broker_configs().chain(broker, &comparison.key);
    if comparison.agreement == ConfigAgreement::DiffersOverridden {
        chain = chain.without_dynamic();
    }

    let link = chain.winner()?;
    let since = if link.is_dynamic() {
        EventTime::from(&derived.state().image().log().origin(link.setting.record?)?)
    } else {
        derived.node_history().last_static_config_change(broker, &link.setting.key)?.0
    };
    since.is_exact.then_some(since.time)
}

/// `None` if the nodes agree on the key.
fn comparison<'d>(object: &Object<'_>, derived: &'d DerivedState<'_>) -> Option<&'d KeyComparison> {
    let key = extract!(object.id(), Id::ConfigDifference(key) | Id::StaticConfig(_, key) => key)?;
    derived
        .differing_broker_configs()
        .iter()
        .find(|comparison| *comparison.key == *setting_name(key))
}

/// The values of a key other than the most common one.
fn minority_groups(object: &Object<'_>, derived: &DerivedState<'_>) -> Vec<BrokersWithValue> {
    comparison(object, derived)
        .iter()
        .flat_map(|key| key.displayed_groups().iter().skip(1))
        .cloned()
        .collect()
}

fn resource<'o>(object: &'o Object<'_>) -> Option<&'o ConfigResource> {
    extract!(object.id(), Id::Config(resource, _) => resource)
}

fn entity<'o>(object: &'o Object<'_>) -> Option<&'o QuotaEntity> {
    extract!(object.id(), Id::Quota(entity, _) => entity)
}
