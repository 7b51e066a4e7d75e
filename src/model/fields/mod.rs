//! Field definitions, shared by all commands, output formats and docs.

pub(super) mod brokers;
pub(super) mod configs;
pub(super) mod features;
pub(super) mod files;
pub(super) mod quorum;
pub(super) mod security;
pub(super) mod topics;

use super::{Derived, Keep, Object, Part, Sink, Value};
use crate::ids::Uuid;
use crate::image::{BrokerList, Directories, Partition};
use crate::problem::{Defect, Problem};
use crate::text::named;
use std::fmt;

named! {
    /// The type of a field's values. Every type is nullable.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Type {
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

impl Type {
    /// The element type, if this is a list type.
    pub fn element(self) -> Option<Self> {
        match self {
            Self::Numbers => Some(Self::Number),
            Self::Texts | Self::Endpoints | Self::Ranges => Some(Self::Text),
            Self::Ids => Some(Self::Id),
            _ => None,
        }
    }

    /// Whether the type is numeric, and so right-aligned in tables.
    pub fn is_amount(self) -> bool {
        matches!(self, Self::Number | Self::Real | Self::Size)
    }
}

/// A field of an object kind.
pub struct Field {
    /// Camel-case, the same in JSON, `--where`, `--only`, tables and `cat`.
    pub name: &'static str,
    pub kind: Type,
    /// What the number counts or identifies; empty if the type implies it.
    pub unit: &'static str,
    /// One line of help.
    pub about: &'static str,
    /// Whether tables show it by default.
    pub usual: bool,
    /// Whether it changes on its own in normal operation, like epochs and incarnation ids.
    pub volatile: bool,
    /// Whether it identifies the object, and so is equal on both sides of a diff.
    pub identity: bool,
    /// Whether all partitions of a topic have the same value.
    pub of_topic: bool,
    /// Whether all objects last set by the same snapshot have the same value.
    pub of_snapshot: bool,
    follows: bool,
    values: fn() -> Vec<&'static str>,
    get: Get,
}

/// How a field's value is obtained.
#[derive(Clone, Copy)]
enum Get {
    /// A number stored in the partition. No record is decoded, so filtering millions of partitions is fast.
    Packed(fn(&Partition) -> Option<i64>),
    /// A count stored in the partition, as fast as `Packed`.
    Counted(fn(&Partition) -> usize),
    /// A partition's broker list. Membership can usually be tested without decoding the record.
    Brokers(BrokerList),
    /// A partition's directories.
    Directories,
    /// Read from the object's own records.
    Read(fn(&Object<'_>, &mut dyn Sink)),
    /// Read from a defect, without the log.
    Defect(fn(&Defect, &mut dyn Sink)),
    /// Read from what a diagnosis adds to a defect, without the log.
    Problem(fn(&Problem, &mut dyn Sink)),
    /// Derived from the whole state. Never compared.
    Derive(for<'a> fn(&Object<'a>, &Derived<'a>, &mut dyn Sink)),
}

impl Field {
    pub(super) const fn new(name: &'static str, kind: Type, unit: &'static str, about: &'static str) -> Self {
        Self {
            name,
            kind,
            unit,
            about,
            usual: false,
            volatile: false,
            identity: false,
            of_topic: false,
            of_snapshot: false,
            follows: false,
            values: Vec::new,
            get: Get::Read(|_, to| to.null()),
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

    pub(super) const fn of_topic(mut self) -> Self {
        self.of_topic = true;
        self
    }

    pub(super) const fn of_snapshot(mut self) -> Self {
        self.of_snapshot = true;
        self
    }

    /// Lists all values that a text field can have.
    pub(super) const fn one_of(mut self, values: fn() -> Vec<&'static str>) -> Self {
        self.values = values;
        self
    }

    /// Marks the field as derived from the object's other fields, which excludes it from diffs.
    pub(super) const fn follows(mut self) -> Self {
        self.follows = true;
        self
    }

    pub(super) const fn packed(mut self, get: fn(&Partition) -> Option<i64>) -> Self {
        self.get = Get::Packed(get);
        self
    }

    pub(super) const fn counted(mut self, get: fn(&Partition) -> usize) -> Self {
        self.get = Get::Counted(get);
        self
    }

    pub(super) const fn brokers(mut self, list: BrokerList) -> Self {
        self.get = Get::Brokers(list);
        self
    }

    pub(super) const fn directories(mut self) -> Self {
        self.get = Get::Directories;
        self
    }

    pub(super) const fn defect(mut self, get: fn(&Defect, &mut dyn Sink)) -> Self {
        self.get = Get::Defect(get);
        self
    }

    pub(super) const fn problem(mut self, get: fn(&Problem, &mut dyn Sink)) -> Self {
        self.get = Get::Problem(get);
        self
    }

    pub(super) const fn read(mut self, get: fn(&Object<'_>, &mut dyn Sink)) -> Self {
        self.get = Get::Read(get);
        self
    }

    /// Sets a getter for a value that is derived from the object's own records and excluded from diffs.
    pub(super) const fn follow(self, get: fn(&Object<'_>, &mut dyn Sink)) -> Self {
        self.read(get).follows()
    }

    pub(super) const fn derive(mut self, get: for<'a> fn(&Object<'a>, &Derived<'a>, &mut dyn Sink)) -> Self {
        self.get = Get::Derive(get);
        self
    }

    /// All values that it can have, apart from null and `unknown (CODE)`. Empty if it is not an enumeration.
    pub fn values(&self) -> Vec<&'static str> {
        (self.values)()
    }

    /// Whether the value consists of named subfields.
    pub fn has_parts(&self) -> bool {
        matches!(self.kind, Type::Endpoints | Type::Ranges)
    }

    /// Whether it is derived from other fields or from the whole state.
    pub fn is_derived(&self) -> bool {
        self.follows || matches!(self.get, Get::Derive(_))
    }

    /// Writes the value, or null if it depends on the whole state and `derived` is `None`.
    #[inline(always)]
    pub fn write<'a>(&self, object: &Object<'a>, derived: Option<&Derived<'a>>, to: &mut dyn Sink) {
        match self.get {
            Get::Packed(get) => to.put(object.partition().and_then(get)),
            Get::Counted(get) => to.put(object.partition().map(get)),
            Get::Brokers(list) => to.put(object.view().map(|view| view.list(list))),
            Get::Directories => to.all(directories(object).map(topics::Directory)),
            Get::Read(get) => get(object, to),
            Get::Defect(_) | Get::Problem(_) => match object.part() {
                Part::Problem(defect, problem) => self.write_problem(defect, problem, to),
                _ => to.null(),
            },
            Get::Derive(get) => match derived {
                Some(derived) => get(object, derived, to),
                None => to.null(),
            },
        }
    }

    /// Writes a field of a defect or problem, or null if it requires the log.
    pub(super) fn write_problem(&self, defect: &Defect, problem: Option<&Problem>, to: &mut dyn Sink) {
        match (self.get, problem) {
            (Get::Defect(get), _) => get(defect, to),
            (Get::Problem(get), Some(problem)) => get(problem, to),
            _ => to.null(),
        }
    }

    pub fn value<'a>(&self, object: &Object<'a>, derived: Option<&Derived<'a>>) -> Value {
        let mut kept = Keep::default();
        self.write(object, derived, &mut kept);
        kept.value()
    }

    /// A fast equality check that builds no values. False means different or unknown.
    pub(super) fn is_same(&self, one: &Object<'_>, other: &Object<'_>) -> bool {
        match self.get {
            Get::Packed(get) => one.partition().and_then(get) == other.partition().and_then(get),
            Get::Brokers(list) => one.view().map(|view| view.list(list)) == other.view().map(|view| view.list(list)),
            Get::Directories => directories(one).eq(directories(other)),
            _ => false,
        }
    }

    /// Fast path for integers. Returns `Some(None)` for null, and `None` if the field has no fast path.
    #[inline]
    pub fn whole(&self, object: &Object<'_>) -> Option<Option<i64>> {
        match self.get {
            Get::Packed(get) => Some(object.partition().and_then(get)),
            Get::Counted(get) => Some(object.partition().map(|p| i64::try_from(get(p)).unwrap_or(i64::MAX))),
            _ => None,
        }
    }

    /// Whether the list contains `broker`, without building the list. `None` if the field is not a broker list.
    #[inline]
    pub fn has_broker(&self, object: &Object<'_>, broker: i64) -> Option<bool> {
        let Get::Brokers(list) = self.get else {
            return None;
        };
        let partition = object.partition()?;
        let broker = i32::try_from(broker).ok();
        Some(broker.is_some_and(|broker| object.records().has_broker(partition, list, broker)))
    }
}

fn directories<'a>(object: &Object<'a>) -> impl Iterator<Item = Uuid> + use<'a> {
    object.view().map_or(Directories::Migrating(0), |view| view.directories).iter()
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
