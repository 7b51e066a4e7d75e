//! Predictions of what Kafka would do, checked against what it did.

#[cfg(feature = "cli")]
mod can_stop;
pub(crate) mod outage;
#[cfg(feature = "cli")]
pub(crate) mod outcome;
#[cfg(feature = "cli")]
mod patched_kafka;
pub(crate) mod premises;
#[cfg(feature = "cli")]
mod real_answers;
pub(crate) mod real_starts;
#[cfg(feature = "cli")]
pub(crate) mod upgrade;
