//! Field definitions, shared by all commands, output formats and docs.
//!
//! In the getters, `o` is the [`Object`], `d` the [`DerivedState`] and `to` the [`ValueSink`].

/// `Some` of the result if the pattern matches, otherwise `None`, which a sink writes as null.
macro_rules! extract {
    ($value:expr, $pattern:pat => $result:expr) => {
        if let $pattern = $value { Some($result) } else { None }
    };
}

mod aliases;
mod columns;
mod configs;
pub(super) mod diff;
mod features;
mod files;
mod nodes;
pub(super) mod origin;
pub(super) mod problems;
mod quorum;
mod replicas;
mod security;
mod topics;
mod users;

use super::object::possible::Estimator;
use super::value::DirectoryId;
use super::{DerivedState, Fields, Kind, Object, ObjectData, Value, ValueSink};
use crate::base::ids::Uuid;
use crate::base::problem::{Defect, Problem};
use crate::base::text::{distance_if_similar, named};
use crate::image::{BrokerList, Directories, Partition};

named! {
    /// The type of a field's values. Every type is nullable.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum FieldType {
        /// An integer.
        Number = "number",
        /// A floating-point number.
        Real = "real",
        /// A size in bytes.
        Size = "size",
        /// A string.
        Text = "text",
        /// True or false.
        Bool = "yes/no",
        /// A point in time, in milliseconds.
        Time = "time",
        /// A 16-byte id.
        Uuid = "id",
        /// A list of integers, such as broker ids.
        Numbers = "numbers",
        /// A list of strings.
        Texts = "texts",
        /// A list of 16-byte ids.
        Uuids = "ids",
        /// Addresses by listener name.
        Endpoints = "endpoints",
        /// A range of supported levels.
        LevelRange = "range",
        /// Supported ranges by feature.
        FeatureRanges = "ranges",
        /// A group of named values, or a list of such groups.
        Fields = "fields",
    }
}

impl FieldType {
    /// The element type, if this is a list type.
    pub(crate) fn element_type(self) -> Option<Self> {
        match self {
            Self::Numbers => Some(Self::Number),
            Self::Texts | Self::Endpoints | Self::FeatureRanges => Some(Self::Text),
            Self::Uuids => Some(Self::Uuid),
            _ => None,
        }
    }

    /// Whether the type is numeric, and so right-aligned in tables.
    pub(crate) fn is_numeric(self) -> bool {
        matches!(self, Self::Number | Self::Real | Self::Size)
    }
}

/// A field of an object kind.
#[derive(Debug)]
pub struct Field {
    /// Camel-case or the key of a config, the same in JSON, `--where`, `--only`, tables and `cat`.
    pub name: &'static str,
    /// The type of its values.
    pub value_type: FieldType,
    /// What the number counts or identifies; empty if the type implies it.
    pub unit: &'static str,
    /// One line of help.
    pub description: &'static str,
    /// Whether tables show it by default.
    pub is_default_column: bool,
    /// Whether it changes on its own in normal operation, like epochs and incarnation ids.
    pub is_volatile: bool,
    /// Whether it identifies the object, and so is equal on both sides of a diff.
    pub is_identity: bool,
    /// Whether all partitions of a topic have the same value.
    pub same_per_topic: bool,
    /// Whether all objects last set by the same snapshot have the same value.
    pub same_for_snapshot_objects: bool,
    /// Whether its value may take a replay of the log from the oldest files.
    pub(crate) needs_history: bool,
    /// Whether it follows from other fields of the object, which excludes it from diffs.
    is_derived_from_own_fields: bool,
    /// Whether it is a value of a config or quota, whose key then decides its unit. That is the
    /// field's name if [`Self::is_named_after_config`], and otherwise the key of the row.
    pub(crate) has_unit_of_key: bool,
    /// Whether its allowed values are in ascending order, so that `severity >= warning` works.
    pub(crate) is_ranked: bool,
    /// Whether each row has its own type, as the old and the new value of a change do.
    pub(crate) has_any_type: bool,
    allowed_values: fn() -> Vec<&'static str>,
    getter: Getter,
    pub(super) estimator: Option<Estimator>,
}

/// The name and the type of a column.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Column<Name = &'static str>(pub(crate) Name, pub(crate) FieldType);

impl From<&Field> for Column {
    fn from(field: &Field) -> Self {
        Self(field.name, field.value_type)
    }
}

/// How a field's value is obtained.
#[derive(Clone, Copy, Debug)]
enum Getter {
    /// A number stored in the partition. No record is decoded, so filtering millions of partitions
    /// is fast.
    NumberFromPartition(fn(&Partition) -> Option<i64>),
    /// A count stored in the partition, as fast as `NumberFromPartition`.
    CountFromPartition(fn(&Partition) -> usize),
    /// A partition's broker list. Membership can usually be tested without decoding the record.
    Brokers(BrokerList),
    /// A partition's directories.
    Directories,
    /// Read from the object's own records.
    FromObject(fn(&Object<'_>, &mut dyn ValueSink)),
    /// Read from a defect, without the log.
    FromDefect(fn(&Defect, &mut dyn ValueSink)),
    /// Read from what a diagnosis adds to a defect, without the log.
    FromProblem(fn(&Problem, &mut dyn ValueSink)),
    /// Derived from the whole state. Never compared.
    FromState(for<'a> fn(&Object<'a>, &DerivedState<'a>, &mut dyn ValueSink)),
    /// A topic's effective value of the config that the field is named after.
    TopicConfig,
}

impl Field {
    /// The name of the column that needs [`DerivedState::set_stop_verdicts`].
    pub(crate) const CAN_STOP: &str = "canStop";

    pub(crate) const fn new(
        name: &'static str,
        value_type: FieldType,
        unit: &'static str,
        description: &'static str,
    ) -> Self {
        Self {
            name,
            value_type,
            unit,
            description,
            is_default_column: false,
            is_volatile: false,
            is_identity: false,
            same_per_topic: false,
            same_for_snapshot_objects: false,
            needs_history: false,
            is_derived_from_own_fields: false,
            has_unit_of_key: false,
            is_ranked: false,
            has_any_type: false,
            allowed_values: Vec::new,
            getter: Getter::FromObject(|_, sink| sink.null()),
            estimator: None,
        }
    }

    pub(crate) const fn text(name: &'static str, description: &'static str) -> Self {
        Self::new(name, FieldType::Text, "", description)
    }

    pub(crate) const fn number(
        name: &'static str,
        unit: &'static str,
        description: &'static str,
    ) -> Self {
        Self::new(name, FieldType::Number, unit, description)
    }

    pub(crate) const fn flag(name: &'static str, description: &'static str) -> Self {
        Self::new(name, FieldType::Bool, "", description)
    }

    pub(crate) const fn time(name: &'static str, description: &'static str) -> Self {
        Self::new(name, FieldType::Time, "", description)
    }

    /// Milliseconds, which a condition can also write as `5m`.
    pub(crate) const fn duration(name: &'static str, description: &'static str) -> Self {
        Self::number(name, "ms", description).in_unit_of_key()
    }

    /// A column that holds the values of other fields, each with its own type and unit.
    pub(crate) const fn of_any_type(name: &'static str, description: &'static str) -> Self {
        Self { has_any_type: true, ..Self::text(name, description).in_unit_of_key() }
    }

    const fn broker_list(name: &'static str, list: BrokerList, description: &'static str) -> Self {
        Self {
            getter: Getter::Brokers(list),
            ..Self::new(name, FieldType::Numbers, "broker IDs", description)
        }
    }

    pub(crate) const fn default_column(self) -> Self {
        Self { is_default_column: true, ..self }
    }

    const fn volatile(self) -> Self {
        Self { is_volatile: true, ..self }
    }

    const fn identity(self) -> Self {
        Self { is_identity: true, ..self }
    }

    const fn same_per_topic(self) -> Self {
        Self { same_per_topic: true, ..self }
    }

    const fn same_for_snapshot_objects(self) -> Self {
        Self { same_for_snapshot_objects: true, ..self }
    }

    const fn in_unit_of_key(self) -> Self {
        Self { has_unit_of_key: true, ..self }
    }

    /// Declares that its value is not always exact.
    const fn estimated_by(self, estimator: Estimator) -> Self {
        Self { estimator: Some(estimator), ..self }
    }

    /// Lists all values that a text field can have.
    pub(crate) const fn one_of(self, allowed_values: fn() -> Vec<&'static str>) -> Self {
        Self { allowed_values, ..self }
    }

    /// Like [`Self::one_of`], for values that have an order: the lowest comes first.
    pub(crate) const fn ranked(self, allowed_values: fn() -> Vec<&'static str>) -> Self {
        Self { is_ranked: true, ..self.one_of(allowed_values) }
    }

    const fn number_from_partition(self, get: fn(&Partition) -> Option<i64>) -> Self {
        Self { getter: Getter::NumberFromPartition(get), ..self }
    }

    const fn count_from_partition(self, get: fn(&Partition) -> usize) -> Self {
        Self { getter: Getter::CountFromPartition(get), is_derived_from_own_fields: true, ..self }
    }

    const fn directory_list(self) -> Self {
        Self { getter: Getter::Directories, ..self }
    }

    const fn read_defect(self, get: fn(&Defect, &mut dyn ValueSink)) -> Self {
        Self { getter: Getter::FromDefect(get), ..self }
    }

    const fn read_problem(self, get: fn(&Problem, &mut dyn ValueSink)) -> Self {
        Self { getter: Getter::FromProblem(get), ..self }
    }

    const fn read(self, get: fn(&Object<'_>, &mut dyn ValueSink)) -> Self {
        Self { getter: Getter::FromObject(get), ..self }
    }

    /// Sets a getter for a value that is derived from the object's own records and excluded from
    /// diffs.
    const fn derive(self, get: fn(&Object<'_>, &mut dyn ValueSink)) -> Self {
        Self { getter: Getter::FromObject(get), is_derived_from_own_fields: true, ..self }
    }

    const fn topic_config(self) -> Self {
        Self { getter: Getter::TopicConfig, ..self.estimated_by(topics::estimate_config) }
    }

    const fn derive_from_state(
        self,
        get: for<'a> fn(&Object<'a>, &DerivedState<'a>, &mut dyn ValueSink),
    ) -> Self {
        Self { getter: Getter::FromState(get), ..self }
    }

    /// Like [`Self::derive_from_state`], for a getter that asks when or how an object was set.
    const fn derive_from_history(
        self,
        get: for<'a> fn(&Object<'a>, &DerivedState<'a>, &mut dyn ValueSink),
    ) -> Self {
        Self { needs_history: true, ..self.derive_from_state(get) }
    }

    /// All values that it can have, apart from null and `unknown (CODE)`. Empty if it is not an
    /// enumeration.
    pub(crate) fn allowed_values(&self) -> Vec<&'static str> {
        (self.allowed_values)()
    }

    /// Whether it is a list whose order means nothing, as in an ISR.
    pub(crate) fn is_set(&self) -> bool {
        matches!(self.getter, Getter::Brokers(list) if list != BrokerList::Replicas)
    }

    /// Whether it is a column such as `retention.ms`.
    pub(crate) fn is_named_after_config(&self) -> bool {
        matches!(self.getter, Getter::TopicConfig)
    }

    /// Whether it is how long something lasted, as opposed to a config.
    pub(crate) fn is_duration(&self) -> bool {
        self.unit == "ms" && self.has_unit_of_key && !self.is_named_after_config()
    }

    /// Whether it holds the name of a topic.
    pub(crate) fn is_topic_name(&self) -> bool {
        self.name == "topic" || topics::TOPIC.first() == Some(self)
    }

    /// Whether the value consists of named subfields.
    pub(crate) fn has_subfields(&self) -> bool {
        matches!(self.value_type, FieldType::Endpoints | FieldType::FeatureRanges)
    }

    /// Whether it is derived from other fields or from the whole state.
    pub(crate) fn is_derived(&self) -> bool {
        self.is_derived_from_own_fields || self.depends_on_state()
    }

    pub(super) fn depends_on_state(&self) -> bool {
        matches!(self.getter, Getter::FromState(_) | Getter::TopicConfig)
    }

    /// Whether it says when or by which record the object was set.
    pub(crate) fn is_about_origin(&self) -> bool {
        origin::LIFETIME.iter().chain(origin::ORIGIN).any(|field| field.name == self.name)
    }

    /// Writes the value, or null if it depends on the whole state and `derived` is `None`.
    #[inline(always)]
    pub(crate) fn write<'a>(
        &self,
        object: &Object<'a>,
        derived: Option<&DerivedState<'a>>,
        sink: &mut dyn ValueSink,
    ) {
        match self.unknown_value(object, derived) {
            Some(unknown) => sink.scalar(&unknown),
            None => self.write_known(object, derived, sink),
        }
    }

    /// Like [`Self::write`], for a state that has no unknowns.
    #[inline(always)]
    pub(crate) fn write_known<'a>(
        &self,
        object: &Object<'a>,
        derived: Option<&DerivedState<'a>>,
        sink: &mut dyn ValueSink,
    ) {
        match self.getter {
            Getter::NumberFromPartition(get) => sink.put(object.partition().and_then(get)),
            Getter::CountFromPartition(get) => sink.put(object.partition().map(get)),
            Getter::Brokers(list) => sink.put(object.partition_view().map(|view| view.list(list))),
            Getter::Directories => sink.put_all(directories(object).map(DirectoryId)),
            Getter::FromObject(get) => get(object, sink),
            Getter::FromDefect(_) | Getter::FromProblem(_) => match object.data() {
                ObjectData::Problem(defect, problem) => self.write_problem(defect, problem, sink),
                _ => sink.null(),
            },
            Getter::FromState(get) => match derived {
                Some(derived) => get(object, derived, sink),
                None => sink.null(),
            },
            Getter::TopicConfig => topics::write_config(self.name, object, derived, sink),
        }
    }

    /// Writes a field of a defect or problem, or null if it requires the log.
    fn write_problem(&self, defect: &Defect, problem: Option<&Problem>, sink: &mut dyn ValueSink) {
        match (self.getter, problem) {
            (Getter::FromDefect(get), _) => get(defect, sink),
            (Getter::FromProblem(get), Some(problem)) => get(problem, sink),
            _ => sink.null(),
        }
    }

    pub(crate) fn value<'a>(
        &self,
        object: &Object<'a>,
        derived: Option<&DerivedState<'a>>,
    ) -> Value {
        Value::build(|sink| self.write(object, derived, sink))
    }

    /// A fast equality check that builds no values. False means different or unknown.
    fn is_known_equal(&self, one: &Object<'_>, other: &Object<'_>) -> bool {
        match self.getter {
            Getter::NumberFromPartition(get) => {
                one.partition().and_then(get) == other.partition().and_then(get)
            }
            Getter::Brokers(list) => {
                one.partition_view().map(|view| view.list(list))
                    == other.partition_view().map(|view| view.list(list))
            }
            Getter::Directories => directories(one).eq(directories(other)),
            _ => false,
        }
    }

    /// The list of a partition that it holds, if any.
    pub(super) fn as_broker_list(&self) -> Option<BrokerList> {
        extract!(self.getter, Getter::Brokers(list) => list)
    }

    /// Its getter, if it is a number that a partition stores.
    pub(super) fn as_number_of_partition(&self) -> Option<fn(&Partition) -> Option<i64>> {
        extract!(self.getter, Getter::NumberFromPartition(get) => get)
    }

    /// Fast path for integers. Returns `Some(None)` for null, and `None` if the field has no fast
    /// path.
    #[inline]
    pub(crate) fn read_int_without_decoding(&self, object: &Object<'_>) -> Option<Option<i64>> {
        match self.getter {
            Getter::NumberFromPartition(get) => Some(object.partition().and_then(get)),
            Getter::CountFromPartition(get) => {
                Some(object.partition().map(|p| i64::try_from(get(p)).unwrap_or(i64::MAX)))
            }
            _ => None,
        }
    }

    /// Whether the list contains `broker`, without building the list. `None` if the field is not a
    /// broker list.
    #[inline]
    pub(crate) fn list_contains_broker(&self, object: &Object<'_>, broker: i64) -> Option<bool> {
        let Getter::Brokers(list) = self.getter else { return None };
        let partition = object.partition()?;
        let broker = i32::try_from(broker).ok();
        Some(
            broker
                .is_some_and(|broker| object.records().is_broker_in_list(partition, list, broker)),
        )
    }
}

fn directories<'a>(object: &Object<'a>) -> impl Iterator<Item = Uuid> + use<'a> {
    object
        .partition_view()
        .map_or(Directories::AllMigrating { replica_count: 0 }, |view| view.directories)
        .iter()
}

impl PartialEq for Field {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Kind {
    /// The kind's own fields, followed by those that locate the record that last set the object.
    pub fn fields(self) -> impl Iterator<Item = &'static Field> + Clone {
        let of_kind = match self {
            Self::Provenance => quorum::PROVENANCE,
            Self::Feature => features::FEATURE,
            Self::Broker => nodes::BROKER,
            Self::Controller => nodes::CONTROLLER,
            Self::Topic => topics::TOPIC,
            Self::Partition => topics::PARTITION,
            Self::Replica => replicas::REPLICA,
            Self::Config => configs::CONFIG,
            Self::Quota => configs::QUOTA,
            Self::ProducerIds => configs::PRODUCER_IDS,
            Self::Acl => security::ACL,
            Self::Scram => security::SCRAM,
            Self::Token => security::TOKEN,
            Self::User => users::USER,
            Self::Voter => quorum::VOTER,
            Self::EpochLeader => quorum::EPOCH_LEADER,
            Self::ZkMigration => quorum::ZK_MIGRATION,
            Self::StaticConfig => configs::STATIC_CONFIG,
            Self::EffectiveConfig => configs::EFFECTIVE_CONFIG,
            Self::ConfigDifference => configs::CONFIG_DIFFERENCE,
            Self::Transaction => files::TRANSACTION,
            Self::File => files::FILE,
            Self::Problem => problems::PROBLEM,
        };
        let has_origin = !matches!(
            self,
            Self::File
                | Self::Problem
                | Self::Provenance
                | Self::ConfigDifference
                | Self::User
                | Self::Replica
        );
        let lifetime = match self {
            Self::Acl => origin::ACL_LIFETIME,
            Self::Scram => origin::SCRAM_LIFETIME,
            _ if self.appears_in_diffs() && !self.is_volatile() => origin::LIFETIME,
            _ => &[],
        };
        of_kind.iter().chain(lifetime).chain(if has_origin { origin::ORIGIN } else { &[] })
    }

    /// The columns about an object's neighbors. A table has them only if a query names them.
    pub fn extra_fields(self) -> &'static [Field] {
        match self {
            Self::Broker => nodes::BROKER_EXTRAS,
            Self::Topic => &topics::TOPIC_CONFIGS,
            Self::Partition => topics::PARTITION_EXTRAS,
            _ => &[],
        }
    }

    /// Every field that a query can name.
    pub(crate) fn queried_fields(self) -> impl Iterator<Item = &'static Field> + Clone {
        self.fields().chain(self.extra_fields())
    }

    /// The fields that diffs compare: those that are neither derived nor part of the object's name.
    pub(crate) fn diffed_fields(self) -> impl Iterator<Item = &'static Field> {
        self.fields().filter(|field| !field.is_derived() && !field.is_identity)
    }

    /// Looks up a field by its name or an alias, ignoring case, hyphens and underscores:
    /// `min-isr` finds `minIsr`.
    pub(crate) fn field(self, name: &str) -> Result<&'static Field, UnknownField> {
        let mut aliases = self.field_aliases().iter();
        let alias = aliases.find(|(alias, _)| normalize_name(alias).eq(normalize_name(name)));
        find_field(self.queried_fields(), alias.map_or(name, |(_, field)| field), self.plural())
    }
}

/// Looks up one of the `fields` of the rows that are called `plural`, as [`Kind::field`] does.
pub(crate) fn find_field(
    fields: impl Iterator<Item = &'static Field> + Clone,
    name: &str,
    plural: &'static str,
) -> Result<&'static Field, UnknownField> {
    let wanted: String = normalize_name(name).collect();
    if let Some(field) = fields.clone().find(|it| normalize_name(it.name).eq(wanted.chars())) {
        return Ok(field);
    }

    let similar = fields.filter_map(|field| {
        let known = String::from_iter(normalize_name(field.name));
        Some((distance_if_similar(&wanted, &known)?, field.name))
    });
    let nearest = similar.min_by_key(|(edits, _)| *edits).map(|(_, name)| name);
    Err(UnknownField { plural, name: name.to_owned(), nearest })
}

fn normalize_name(name: &str) -> impl Iterator<Item = char> {
    name.chars().filter(|c| !matches!(c, '-' | '_')).map(|c| c.to_ascii_lowercase())
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{plural} have no field {name}")]
pub(crate) struct UnknownField {
    /// What the rows are called.
    pub plural: &'static str,
    pub name: String,
    /// The closest existing field name.
    pub nearest: Option<&'static str>,
}

impl<'a> Object<'a> {
    /// All fields with their values. Those that depend on the whole state are null if `derived` is
    /// `None`.
    pub(crate) fn fields(&self, derived: Option<&DerivedState<'a>>) -> Fields {
        self.id()
            .kind()
            .fields()
            .fold(Fields::new(), |all, field| all.with(field.name, field.value(self, derived)))
    }

    /// The value of a field, or `None` if [the kind](Kind::fields) has no such field. A field that
    /// depends on the whole state, and not just on this object, is [`Value::Null`] here.
    pub fn get(&self, name: &str) -> Option<Value> {
        Some(self.id().kind().fields().find(|field| field.name == name)?.value(self, None))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::HashSet;

    #[test]
    fn field_names_are_unique_after_normalization() {
        for kind in Kind::ALL {
            let mut seen = HashSet::new();
            for field in kind.fields() {
                let name = field.name;
                assert!(
                    seen.insert(String::from_iter(normalize_name(name))),
                    "{kind} has two fields {name}"
                );
                assert_eq!(kind.field(name), Ok(field));
                assert!(!field.description.is_empty(), "{name}");
                assert!(name.chars().all(|c| c.is_ascii_alphanumeric() || c == '.'), "{name}");
                // Filter keywords are reserved.
                let reserved = ["and", "or", "not", "in", "is", "null", "contains", "len"];
                assert!(!reserved.contains(&name), "{name}");
            }
            assert!(kind.fields().any(|field| field.is_default_column), "{kind}");
            assert_eq!(Kind::from_name(kind.name()), Some(kind));
            assert_eq!(Kind::from_name(kind.plural()), Some(kind));
        }
        assert_eq!(Kind::Partition.field("Under-Min_ISR").unwrap().name, "underMinIsr");
        assert_eq!(Kind::Partition.field("isrcount2").unwrap_err().nearest, Some("isrCount"));
    }
}
