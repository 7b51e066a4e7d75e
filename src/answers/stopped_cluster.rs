//! A cluster that was shut down looks like one in an outage, so an answer about it says which it is.

use crate::base::text::{HumanTime, Thousands, counted};
use crate::image::{Image, Needs};
use crate::model::nodes::{EventTime, format_since};

/// Explains why a table of topics, partitions or brokers shows everything as down. `None` if any
/// broker is up. How the cluster came to stop is for the diagnosis to say.
pub(crate) fn stopped_cluster_note(image: &Image) -> Option<String> {
    let brokers = image.cluster().brokers();
    if brokers.is_empty()
        || !Needs::Health.are_met_by(image)
        || brokers.values().any(|broker| !broker.fenced && !broker.in_controlled_shutdown)
    {
        return None;
    }
    let last = brokers.values().filter_map(|broker| {
        let record = if broker.in_controlled_shutdown {
            broker.shutdown_change_record
        } else {
            broker.fenced_change_record
        };
        Some(EventTime::from(&image.log().origin(record)?))
    });
    let since = format_since(last.max_by_key(|it| it.offset)?, |time| HumanTime(time).to_string());
    let offline = counted(
        Thousands(image.topics().partition_counts().offline as u64),
        "partition is",
        "partitions are",
    );
    Some(format!("no broker has been up {since}, so {offline} offline"))
}
