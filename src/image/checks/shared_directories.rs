//! Log directories that several brokers have registered.

use crate::base::ids::Uuid;
use crate::base::problem::{Code, Defect, Defects};
use crate::image::Image;
use crate::image::conflict::record_location;
use crate::log::Log;
use crate::source::RecordRef;
use std::collections::HashMap;

/// Reports each broker that registers a directory that belongs to another broker. A controller stops at such a record.
// Kafka: ClusterControlManager tracks the owner of each directory and throws if another broker claims it.
pub(crate) fn report_shared(log: &Log, image: &Image, defects: &mut Defects) {
    let mut brokers: Vec<_> = image.cluster().brokers().values().collect();
    brokers.sort_by_key(|broker| broker.log_dirs);
    let mut owners: HashMap<Uuid, (i32, RecordRef)> = HashMap::new();
    for broker in brokers {
        let Some(view) = image.broker(broker) else {
            continue;
        };
        let own = (broker.id, broker.log_dirs);
        for directory in view.log_dirs.iter() {
            let (owner, record) = *owners.entry(directory).or_insert(own);
            if owner == broker.id {
                continue;
            }
            let message =
                format!("broker {} registers log directory {directory}, which belongs to broker {owner}", broker.id);
            let mut defect = Defect::new(Code::SharedDirectory, record_location(log, broker.log_dirs), message)
                .conflicts_with(record_location(log, record), format!("broker {owner} with the same directory"))
                .kafka("a controller stops at this record; brokers apply it");
            defect.rest_loads = Some(true);
            defects.push(defect);
        }
    }
}
