//! The fuzz targets and their seeds. The project's own tests run the same targets on a stable
//! compiler.

mod cluster;
pub mod corpus;
mod recovery;
pub mod targets;
mod zip;

/// Keeps parallel work on this thread: handing it to another takes longer than a small input does.
pub fn one_thread() {
    rayon::ThreadPoolBuilder::new()
        .num_threads(1)
        .use_current_thread()
        .build_global()
        .expect("no pool yet");
}
