//! Typed records, generated from the schemas by `tests/it/record/codegen.rs`, which also tells when
//! they are stale.

pub(crate) mod control;
pub(crate) mod metadata;
