//! Fields of objects: each is described once, for every command, format and page of the docs.

pub(super) mod brokers;
pub(super) mod configs;
pub(super) mod features;
pub(super) mod files;
pub(super) mod quorum;
pub(super) mod security;
pub(super) mod topics;

use super::{Derived, Keep, Object, Part, Sink, Value};
use crate::image::{BrokerList, Partition};
use crate::problem::Problem;
use crate::text::named;
use std::fmt;

named! {
    /// What the values of a field are. Any may be null.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Type {
        /// A whole number.
        Number = "number",
        /// A number with a fraction.
        Real = "real",
        /// Bytes.
        Size = "size",
        Text = "text",
        Bool = "yes/no",
        /// A point in time.
        Time = "time",
        /// A 16-byte id.
        Id = "id",
        Numbers = "numbers",
        Texts = "texts",
        Ids = "ids",
        /// Addresses by the name of the listener.
        Endpoints = "endpoints",
        /// Levels that are supported.
        Range = "range",
        /// The same by feature.
        Ranges = "ranges",
        /// Values with names, or a list of such.
        Fields = "fields",
    }
}

impl Type {
    /// The type of one element, when it is a list.
    pub fn element(self) -> Option<Self> {
        match self {
            Self::Numbers => Some(Self::Number),
            Self::Texts | Self::Endpoints | Self::Ranges => Some(Self::Text),
            Self::Ids => Some(Self::Id),
            _ => None,
        }
    }

    /// Whether its values are amounts, which are at the right of a column.
    pub fn is_amount(self) -> bool {
        matches!(self, Self::Number | Self::Real | Self::Size)
    }
}

/// A field of a kind of objects.
pub struct Field {
    /// Camel-case, the same in JSON, `--where`, `--only`, tables and `cat`.
    pub name: &'static str,
    pub kind: Type,
    /// What its numbers count or identify; empty where the type says it.
    pub unit: &'static str,
    /// One line of help.
    pub about: &'static str,
    /// Whether a table shows it when no columns are asked for.
    pub usual: bool,
    /// Whether it changes without anybody wanting it: epochs and incarnations.
    pub volatile: bool,
    /// Whether it is part of what the object is called, and so the same on both sides of a comparison.
    pub identity: bool,
    /// Whether all partitions of a topic have the same value.
    pub of_topic: bool,
    /// Whether all that was last set by records of one snapshot has the same value.
    pub of_snapshot: bool,
    follows: bool,
    get: Get,
}

/// The way to a value.
#[derive(Clone, Copy)]
enum Get {
    /// A number of a partition; no record is read, so that filters over millions of them are quick.
    Packed(fn(&Partition) -> Option<i64>),
    /// A number of things in a partition, as quick.
    Counted(fn(&Partition) -> usize),
    /// A list of brokers of a partition; whether one is in it is known without the record.
    Brokers(BrokerList),
    /// What the object's own records say.
    Read(fn(&Object<'_>, &mut dyn Sink)),
    /// What a problem says by itself.
    Problem(fn(&Problem, &mut dyn Sink)),
    /// What follows from the whole state. It is never compared.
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

    /// The same field, which follows from others of the object and is not compared.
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

    pub(super) const fn problem(mut self, get: fn(&Problem, &mut dyn Sink)) -> Self {
        self.get = Get::Problem(get);
        self
    }

    pub(super) const fn read(mut self, get: fn(&Object<'_>, &mut dyn Sink)) -> Self {
        self.get = Get::Read(get);
        self
    }

    /// A value that follows from the object's own records, and is not compared.
    pub(super) const fn follow(self, get: fn(&Object<'_>, &mut dyn Sink)) -> Self {
        self.read(get).follows()
    }

    pub(super) const fn derive(mut self, get: for<'a> fn(&Object<'a>, &Derived<'a>, &mut dyn Sink)) -> Self {
        self.get = Get::Derive(get);
        self
    }

    /// Whether its value is made of parts with names.
    pub fn has_parts(&self) -> bool {
        matches!(self.kind, Type::Endpoints | Type::Ranges)
    }

    /// Whether it follows from other fields or from the whole state.
    pub fn is_derived(&self) -> bool {
        self.follows || matches!(self.get, Get::Derive(_))
    }

    /// Writes its value; null for a derived one when nothing is given to derive it from.
    #[inline(always)]
    pub fn write<'a>(&self, object: &Object<'a>, derived: Option<&Derived<'a>>, to: &mut dyn Sink) {
        match self.get {
            Get::Packed(get) => to.put(object.partition().and_then(get)),
            Get::Counted(get) => to.put(object.partition().map(get)),
            Get::Brokers(list) => to.put(object.view().map(|view| view.list(list))),
            Get::Read(get) => get(object, to),
            Get::Problem(get) => match object.part() {
                Part::Problem(problem) => get(problem, to),
                _ => to.null(),
            },
            Get::Derive(get) => match derived {
                Some(derived) => get(object, derived, to),
                None => to.null(),
            },
        }
    }

    /// What a problem by itself says of it; none when that takes a log.
    pub(super) fn of_problem(&self, problem: &Problem) -> Option<Value> {
        let Get::Problem(get) = self.get else {
            return None;
        };
        let mut kept = Keep::default();
        get(problem, &mut kept);
        Some(kept.value())
    }

    /// Its value, kept.
    pub fn value<'a>(&self, object: &Object<'a>, derived: Option<&Derived<'a>>) -> Value {
        let mut kept = Keep::default();
        self.write(object, derived, &mut kept);
        kept.value()
    }

    /// Whether two objects have the same value, where that is known without making it.
    pub(super) fn is_same(&self, one: &Object<'_>, other: &Object<'_>) -> bool {
        match self.get {
            Get::Packed(get) => one.partition().and_then(get) == other.partition().and_then(get),
            Get::Brokers(list) => one.view().map(|view| view.list(list)) == other.view().map(|view| view.list(list)),
            _ => false,
        }
    }

    /// Its value as a number, none for null; nothing for fields that do not have it ready.
    #[inline]
    pub fn whole(&self, object: &Object<'_>) -> Option<Option<i64>> {
        match self.get {
            Get::Packed(get) => Some(object.partition().and_then(get)),
            Get::Counted(get) => Some(object.partition().map(|p| i64::try_from(get(p)).unwrap_or(i64::MAX))),
            _ => None,
        }
    }

    /// Whether a broker is in its list, without making the list; nothing for other fields.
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
