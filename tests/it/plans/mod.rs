//! One answer for the whole cluster, and a plan that is safe.

mod cases;
mod pairs;
#[cfg(feature = "cli")]
mod same_answer;
