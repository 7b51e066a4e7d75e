//! What is fuzzed, and what fuzzing begins with. The same bodies run on a stable compiler in the
//! project's own tests.

pub mod corpus;
pub mod targets;
mod zip;
