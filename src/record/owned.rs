//! Owned records as a tree of named fields. Used as encoder input, and to compare the results of
//! different decoders.

use crate::base::ids::Uuid;

/// The value of a field.
#[derive(Clone, Debug, PartialEq)]
pub enum OwnedValue {
    /// Null, for a nullable field.
    Null,
    /// `bool`.
    Bool(bool),
    /// An integer of any width.
    Int(i64),
    /// `float64`.
    Float(f64),
    /// `uuid`.
    Uuid(Uuid),
    /// A string; bytes that need not be UTF-8.
    Text(Vec<u8>),
    /// `bytes`.
    Bytes(Vec<u8>),
    /// A list of any type.
    List(Vec<OwnedValue>),
    /// A nested struct.
    Struct(Fields),
}

/// The explicitly set fields of a record or nested struct. Absent fields have their schema default.
///
/// ```
/// # #[cfg(feature = "cli")] {
/// use kraftlens::internal::record::fields;
/// let endpoint = fields().set("Name", "PLAINTEXT").set("Host", "broker-1").set("Port", 9092);
/// # }
/// ```
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Fields {
    pub(super) values: Vec<(String, OwnedValue)>,
    pub(super) raw_tags: Vec<(u32, Vec<u8>)>,
}

/// Creates an empty set of fields.
pub fn fields() -> Fields {
    Fields::default()
}

impl Fields {
    /// Sets a field by its schema name, replacing any previous value.
    pub fn set(mut self, name: &str, value: impl Into<OwnedValue>) -> Self {
        self.put(name, value.into());
        self
    }

    /// Sets a field by its schema name, replacing any previous value.
    pub fn put(&mut self, name: &str, value: OwnedValue) {
        match self.values.iter_mut().find(|(n, _)| n == name) {
            Some((_, old)) => *old = value,
            None => self.values.push((name.to_owned(), value)),
        }
    }

    /// Adds a tagged field as raw bytes, without checking the schema.
    pub fn raw_tag(mut self, tag: u32, bytes: impl Into<Vec<u8>>) -> Self {
        self.raw_tags.push((tag, bytes.into()));
        self
    }

    /// What a field is set to.
    pub fn get(&self, name: &str) -> Option<&OwnedValue> {
        self.values.iter().find(|(n, _)| n == name).map(|(_, value)| value)
    }

    /// The fields that are set, in the order they were set.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &OwnedValue)> {
        self.values.iter().map(|(name, value)| (name.as_str(), value))
    }
}

macro_rules! impl_from {
    ($(|$value:ident: $type:ty| $owned:expr;)*) => {$(
        impl From<$type> for OwnedValue {
            fn from($value: $type) -> Self {
                $owned
            }
        }
    )*};
}

impl_from! {
    |number: i8| Self::Int(number.into());
    |number: i16| Self::Int(number.into());
    |number: u16| Self::Int(number.into());
    |number: i32| Self::Int(number.into());
    |number: i64| Self::Int(number);
    |number: f64| Self::Float(number);
    |flag: bool| Self::Bool(flag);
    |id: Uuid| Self::Uuid(id);
    |text: &str| Self::Text(text.as_bytes().to_vec());
    |text: &String| Self::Text(text.as_bytes().to_vec());
    |text: String| Self::Text(text.into_bytes());
    |bytes: &[u8]| Self::Bytes(bytes.to_vec());
    |fields: Fields| Self::Struct(fields);
}

impl<T: Into<OwnedValue>> From<Option<T>> for OwnedValue {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}

impl<T: Into<OwnedValue>> From<Vec<T>> for OwnedValue {
    fn from(value: Vec<T>) -> Self {
        Self::List(value.into_iter().map(Into::into).collect())
    }
}

impl<T: Into<OwnedValue>, const N: usize> From<[T; N]> for OwnedValue {
    fn from(value: [T; N]) -> Self {
        Self::List(value.into_iter().map(Into::into).collect())
    }
}
