//! The macro that turns the declarations in `generated` into structs and their decoders.

/// Defines structs that borrow from a record's bytes, and implements `Decode` for them.
///
/// A struct's name may be followed by its `api_key` or `control_type` and its `highest_version`,
/// which become constants, and by `inline(always)` for its decoder. Fields are in schema order, and
/// have one of four forms:
///
/// ```text
/// id: i32 = "Id";                                    in every version
/// id: Field<i32> = "Id", since 2 else -1;            from version 2 on; before that it is -1
/// id: Field<i32> = "Id", tag 0 else -1;              tagged; -1 if the record leaves it out
/// id: Field<i32> = "Id", tag 0, since 2 else -1;     tagged, from version 2 on
/// ```
///
/// The calling module imports the names that the expansion uses.
macro_rules! record_structs {
    ($(
        #[$doc:meta]
        pub struct $name:ident<'a>
        $(, api_key $api_key:literal)?
        $(, control_type $control_type:literal)?
        $(, highest_version $highest_version:literal)?
        $(, inline $always:tt)?
        {$(
            #[$field_doc:meta]
            $field:ident: $type:ty = $schema_name:literal
            $(, since $since:literal else $default:expr)?
            $(, tag $tag:literal $(, since $tag_since:literal)? else $tag_default:expr)?;
        )*}
    )*) => {$(
        #[$doc]
        #[derive(Clone, Copy, Debug, PartialEq)]
        pub struct $name<'a> {
            $(#[$field_doc] pub $field: $type,)*
            /// Tagged fields that the schema does not know.
            pub unknown_tags: UnknownTags<'a>,
        }

        impl $name<'_> {
            $(#[doc = "The apiKey."] pub const API_KEY: i16 = $api_key;)?
            $(#[doc = "The control record type."] pub const TYPE: i16 = $control_type;)?
            $(
                /// The highest version known.
                pub const HIGHEST_VERSION: i16 = $highest_version;
            )?
        }

        #[allow(
            unused_mut,
            unused_variables,
            clippy::never_loop,
            clippy::match_single_binding,
            reason = "not every struct has fields, or tagged ones"
        )]
        impl<'a> Decode<'a> for $name<'a> {
            #[inline $($always)?]
            fn read<S: SpanSink>(
                cursor: &mut Cursor<'a>,
                version: i16,
                spans: &mut S,
            ) -> CursorResult<Self> {
                const KNOWN_TAGS: u32 = 0 $($(| (1 << $tag))?)*;
                $(let mut $field = record_structs!(
                    @before_tags version, value::read_field(cursor, version, spans, $schema_name)?
                    $(, since $since else $default)?
                    $(, tag $(since $tag_since)? else $tag_default)?
                );)*
                let mut tags = TagReader::new(cursor, KNOWN_TAGS)?;
                while let Some(tag) = tags.next_known(cursor, spans)? {
                    match tag.number {
                        $($($tag $(if version >= $tag_since)? => {
                            $field = Field::Present(tag.read(version, spans, $schema_name)?)
                        })?)*
                        _ => return Err(tag.not_in_version_error()),
                    }
                }
                Ok(Self { $($field,)* unknown_tags: tags.into_unknown_tags(cursor) })
            }
        }
    )*};

    // The value of a field before the tagged fields are read, for each of the four forms.
    (@before_tags $version:ident, $read:expr) => { $read };
    (@before_tags $version:ident, $read:expr, since $since:literal else $default:expr) => {
        if $version >= $since { Field::Present($read) } else { Field::NotInVersion($default) }
    };
    (@before_tags $version:ident, $read:expr, tag else $default:expr) => {
        Field::Default($default)
    };
    (@before_tags $version:ident, $read:expr, tag since $since:literal else $default:expr) => {
        if $version >= $since { Field::Default($default) } else { Field::NotInVersion($default) }
    };
}

pub(super) use record_structs;
