//! Field definitions, shared by all commands, output formats and docs.

pub(super) mod brokers;
pub(super) mod configs;
pub(super) mod features;
pub(super) mod files;
pub(super) mod quorum;
pub(super) mod security;
pub(super) mod topics;

use super::{DerivedState, Object, ObjectData, Value, ValueBuilder, ValueSink};
use crate::base::ids::Uuid;
use crate::base::problem::{Defect, Problem};
use crate::base::text::named;
use crate::image::{BrokerList, Directories, Partition};
use std::fmt;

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
        Text = "text",
        Bool = "yes/no",
        Time = "time",
        /// A 16-byte id.
        Id = "id",
        Numbers = "numbers",
        Texts = "texts",
        Ids = "ids",
        /// Addresses by listener name.
        Endpoints = "endpoints",
        /// A range of supported levels.
        Range = "range",
        /// Supported ranges by feature.
        Ranges = "ranges",
        /// A group of named values, or a list of such groups.
        Fields = "fields",
    }
}

impl FieldType {
    /// The element type, if this is a list type.
    pub(crate) fn element(self) -> Option<Self> {
        match self {
            Self::Numbers => Some(Self::Number),
            Self::Texts | Self::Endpoints | Self::Ranges => Some(Self::Text),
            Self::Ids => Some(Self::Id),
            _ => None,
        }
    }

    /// Whether the type is numeric, and so right-aligned in tables.
    pub(crate) fn is_numeric(self) -> bool {
        matches!(self, Self::Number | Self::Real | Self::Size)
    }
}

/// A field of an object kind.
pub struct Field {
    /// Camel-case, the same in JSON, `--where`, `--only`, tables and `cat`.
    pub name: &'static str,
    pub value_type: FieldType,
    /// What the number counts or identifies; empty if the type implies it.
    pub unit: &'static str,
    /// One line of help.
    pub description: &'static str,
    /// Whether tables show it by default.
    pub usual: bool,
    /// Whether it changes on its own in normal operation, like epochs and incarnation ids.
    pub volatile: bool,
    /// Whether it identifies the object, and so is equal on both sides of a diff.
    pub identity: bool,
    /// Whether all partitions of a topic have the same value.
    pub same_per_topic: bool,
    /// Whether all objects last set by the same snapshot have the same value.
    pub same_per_snapshot: bool,
    computed: bool,
    values: fn() -> Vec<&'static str>,
    getter: Getter,
}

/// How a field's value is obtained.
#[derive(Clone, Copy)]
enum Getter {
    /// A number stored in the partition. No record is decoded, so filtering millions of partitions is fast.
    Packed(fn(&Partition) -> Option<i64>),
    /// A count stored in the partition, as fast as `Packed`.
    Counted(fn(&Partition) -> usize),
    /// A partition's broker list. Membership can usually be tested without decoding the record.
    Brokers(BrokerList),
    /// A partition's directories.
    Directories,
    /// Read from the object's own records.
    Read(fn(&Object<'_>, &mut dyn ValueSink)),
    /// Read from a defect, without the log.
    Defect(fn(&Defect, &mut dyn ValueSink)),
    /// Read from what a diagnosis adds to a defect, without the log.
    Problem(fn(&Problem, &mut dyn ValueSink)),
    /// Derived from the whole state. Never compared.
    Derive(for<'a> fn(&Object<'a>, &DerivedState<'a>, &mut dyn ValueSink)),
}

impl Field {
    pub(super) const fn new(
        name: &'static str,
        kind: FieldType,
        unit: &'static str,
        description: &'static str,
    ) -> Self {
        Self {
            name,
            value_type: kind,
            unit,
            description,
            usual: false,
            volatile: false,
            identity: false,
            same_per_topic: false,
            same_per_snapshot: false,
            computed: false,
            values: Vec::new,
            getter: Getter::Read(|_, sink| sink.null()),
        }
    }

    pub(super) const fn usual(mut self) -> Self {
        self.usual = true;
        self
    }

    pub(super) const fn volatile(mut self) -> Self {
        self.volatile = true;
        self
    }

    pub(super) const fn identity(mut self) -> Self {
        self.identity = true;
        self
    }

    pub(super) const fn same_per_topic(mut self) -> Self {
        self.same_per_topic = true;
        self
    }

    pub(super) const fn same_per_snapshot(mut self) -> Self {
        self.same_per_snapshot = true;
        self
    }

    /// Lists all values that a text field can have.
    pub(super) const fn one_of(mut self, values: fn() -> Vec<&'static str>) -> Self {
        self.values = values;
        self
    }

    /// Marks the field as derived from the object's other fields, which excludes it from diffs.
    pub(super) const fn computed(mut self) -> Self {
        self.computed = true;
        self
    }

    pub(super) const fn packed(mut self, get: fn(&Partition) -> Option<i64>) -> Self {
        self.getter = Getter::Packed(get);
        self
    }

    pub(super) const fn counted(mut self, get: fn(&Partition) -> usize) -> Self {
        self.getter = Getter::Counted(get);
        self
    }

    pub(super) const fn brokers(mut self, list: BrokerList) -> Self {
        self.getter = Getter::Brokers(list);
        self
    }

    pub(super) const fn directories(mut self) -> Self {
        self.getter = Getter::Directories;
        self
    }

    pub(super) const fn defect(mut self, get: fn(&Defect, &mut dyn ValueSink)) -> Self {
        self.getter = Getter::Defect(get);
        self
    }

    pub(super) const fn problem(mut self, get: fn(&Problem, &mut dyn ValueSink)) -> Self {
        self.getter = Getter::Problem(get);
        self
    }

    pub(super) const fn read(mut self, get: fn(&Object<'_>, &mut dyn ValueSink)) -> Self {
        self.getter = Getter::Read(get);
        self
    }

    /// Sets a getter for a value that is derived from the object's own records and excluded from diffs.
    pub(super) const fn compute(self, get: fn(&Object<'_>, &mut dyn ValueSink)) -> Self {
        self.read(get).computed()
    }

    pub(super) const fn derive(mut self, get: for<'a> fn(&Object<'a>, &DerivedState<'a>, &mut dyn ValueSink)) -> Self {
        self.getter = Getter::Derive(get);
        self
    }

    /// All values that it can have, apart from null and `unknown (CODE)`. Empty if it is not an enumeration.
    pub(crate) fn values(&self) -> Vec<&'static str> {
        (self.values)()
    }

    /// Whether the value consists of named subfields.
    pub(crate) fn has_subfields(&self) -> bool {
        matches!(self.value_type, FieldType::Endpoints | FieldType::Ranges)
    }

    /// Whether it is derived from other fields or from the whole state.
    pub(crate) fn is_derived(&self) -> bool {
        self.computed || matches!(self.getter, Getter::Derive(_))
    }

    /// Writes the value, or null if it depends on the whole state and `derived` is `None`.
    #[inline(always)]
    pub(crate) fn write<'a>(&self, object: &Object<'a>, derived: Option<&DerivedState<'a>>, sink: &mut dyn ValueSink) {
        match self.getter {
            Getter::Packed(get) => sink.put(object.partition().and_then(get)),
            Getter::Counted(get) => sink.put(object.partition().map(get)),
            Getter::Brokers(list) => sink.put(object.partition_view().map(|view| view.list(list))),
            Getter::Directories => sink.all(directories(object).map(topics::DirectoryId)),
            Getter::Read(get) => get(object, sink),
            Getter::Defect(_) | Getter::Problem(_) => match object.data() {
                ObjectData::Problem(defect, problem) => self.write_problem(defect, problem, sink),
                _ => sink.null(),
            },
            Getter::Derive(get) => match derived {
                Some(derived) => get(object, derived, sink),
                None => sink.null(),
            },
        }
    }

    /// Writes a field of a defect or problem, or null if it requires the log.
    pub(super) fn write_problem(&self, defect: &Defect, problem: Option<&Problem>, sink: &mut dyn ValueSink) {
        match (self.getter, problem) {
            (Getter::Defect(get), _) => get(defect, sink),
            (Getter::Problem(get), Some(problem)) => get(problem, sink),
            _ => sink.null(),
        }
    }

    pub(crate) fn value<'a>(&self, object: &Object<'a>, derived: Option<&DerivedState<'a>>) -> Value {
        let mut builder = ValueBuilder::default();
        self.write(object, derived, &mut builder);
        builder.finish()
    }

    /// A fast equality check that builds no values. False means different or unknown.
    pub(super) fn is_same(&self, one: &Object<'_>, other: &Object<'_>) -> bool {
        match self.getter {
            Getter::Packed(get) => one.partition().and_then(get) == other.partition().and_then(get),
            Getter::Brokers(list) => {
                one.partition_view().map(|view| view.list(list)) == other.partition_view().map(|view| view.list(list))
            }
            Getter::Directories => directories(one).eq(directories(other)),
            _ => false,
        }
    }

    /// Fast path for integers. Returns `Some(None)` for null, and `None` if the field has no fast path.
    #[inline]
    pub(crate) fn packed_int(&self, object: &Object<'_>) -> Option<Option<i64>> {
        match self.getter {
            Getter::Packed(get) => Some(object.partition().and_then(get)),
            Getter::Counted(get) => Some(object.partition().map(|p| i64::try_from(get(p)).unwrap_or(i64::MAX))),
            _ => None,
        }
    }

    /// Whether the list contains `broker`, without building the list. `None` if the field is not a broker list.
    #[inline]
    pub(crate) fn has_broker(&self, object: &Object<'_>, broker: i64) -> Option<bool> {
        let Getter::Brokers(list) = self.getter else {
            return None;
        };
        let partition = object.partition()?;
        let broker = i32::try_from(broker).ok();
        Some(broker.is_some_and(|broker| object.records().has_broker(partition, list, broker)))
    }
}

fn directories<'a>(object: &Object<'a>) -> impl Iterator<Item = Uuid> + use<'a> {
    object.partition_view().map_or(Directories::Migrating(0), |view| view.directories).iter()
}

impl fmt::Debug for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Field").field(&self.name).finish()
    }
}

impl PartialEq for Field {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}
