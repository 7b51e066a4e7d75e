//! Enums whose variants have names.
//!
//! `strum` would need three derives and an attribute on each variant, and would accept a variant
//! without a name or a label. Here, a renamed variant cannot change a name in JSON.

/// Declares an enum as `Variant = "name"`, with `ALL`, `name()` and `Display`. With
/// `Variant = "name" => "label"` it also has `label()`.
macro_rules! named {
    (
        $(#[$meta:meta])*
        $vis:vis enum $enum:ident {
            $($(#[$each:meta])* $variant:ident = $name:literal => $label:literal,)+
        }
    ) => {
        named! { $(#[$meta])* $vis enum $enum { $($(#[$each])* $variant = $name,)+ } }

        impl $enum {
            /// How it is put in a sentence.
            pub(crate) fn label(self) -> &'static str {
                match self { $(Self::$variant => $label,)+ }
            }
        }
    };
    (
        $(#[$meta:meta])*
        $vis:vis enum $enum:ident { $($(#[$each:meta])* $variant:ident = $name:literal,)* }
    ) => {
        $(#[$meta])*
        $vis enum $enum {
            $($(#[$each])* $variant,)*
        }

        impl $enum {
            /// All variants, in their order.
            #[allow(dead_code, reason = "not every enum is listed")]
            $vis const ALL: [Self; [$($name),*].len()] = [$(Self::$variant),*];

            /// Its name in text and JSON.
            $vis fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)* }
            }
        }

        impl std::fmt::Display for $enum {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.name())
            }
        }
    };
}

pub(crate) use named;
