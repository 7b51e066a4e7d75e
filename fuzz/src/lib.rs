//! What is fuzzed, and what fuzzing begins with. The same bodies run on a stable compiler in the
//! project's own tests.

mod cluster;
pub mod corpus;
mod recovery;
pub mod targets;
mod zip;

/// Keeps parallel work on this thread: handing it to another takes longer than a small input does.
pub fn one_thread() {
    rayon::ThreadPoolBuilder::new().num_threads(1).use_current_thread().build_global().expect("no pool yet");
}
