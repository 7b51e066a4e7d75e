//! Finds state that the image's metadata.version cannot represent, as after a downgrade.

use crate::base::problem::{Code, Defect, Defects};
use crate::base::text::join_and;
use crate::image::conflict::record_location;
use crate::image::state_machine::partition::Directories;
use crate::image::{Image, Partition};
use crate::kafka::levels::{self, MetadataVersionText};
use crate::log::Log;
use crate::record::Frame;
use crate::source::RecordRef;

/// Reports the kinds of objects that the level cannot represent, with one example record.
// Kafka: MetadataLoader.initializeNewPublishers writes the image again at its level before
// publishing it, and ImageWriterOptions throws if metadata would be lost.
pub(crate) fn check(log: &Log, image: &Image, defects: &mut Defects) {
    let Some((level, set)) = image.features().metadata_version() else {
        return;
    };
    let by_kind = [
        unsupported_broker(image, level),
        unsupported_partition(image, level),
        unsupported_mirror(image, level),
    ];
    let lost: Vec<_> =
        by_kind.into_iter().flatten().chain(unsupported_records(image, level)).collect();
    let Some(&(_, first)) = lost.first() else {
        return;
    };
    let kinds: Vec<_> = lost.iter().map(|(description, _)| *description).collect();
    let message = format!(
        "the state contains {}, which metadata.version {} does not support",
        join_and(&kinds),
        MetadataVersionText(level)
    );
    defects.push(
        Defect::new(Code::UnrepresentableState, record_location(log, set), message)
            .identified_by((kinds, level))
            .conflicts_with(record_location(log, first), "the first such record")
            .kafka_behavior(
                "No controller would start. While loading, it rewrites the state at that level, \
                 and fails because metadata would be lost.",
            ),
    );
}

type FirstUnsupportedObject = Option<(&'static str, RecordRef)>;

fn unsupported_broker(image: &Image, level: i16) -> FirstUnsupportedObject {
    if level >= levels::CORDONED_DIRECTORIES {
        return None;
    }
    let mut views =
        image.cluster().brokers().values().filter_map(|broker| image.broker_view(broker));
    views.find_map(|view| {
        let description =
            if level < levels::ZK_MIGRATION && view.registration.is_migrating_zk_broker.value() {
                "brokers migrating from ZooKeeper"
            } else if level < levels::DIRECTORY_ASSIGNMENT && !view.log_dirs.is_empty() {
                "broker log directories"
            } else if view.cordoned_dirs.is_some() {
                "cordoned log directories"
            } else {
                return None;
            };
        Some((description, view.broker.last_record))
    })
}

/// Objects whose records the level does not write.
fn unsupported_records(
    image: &Image,
    level: i16,
) -> impl Iterator<Item = (&'static str, RecordRef)> {
    let controller =
        image.cluster().controllers().values().next().map(|controller| controller.registration);
    image.one_record_per_kind().chain(controller).filter_map(move |handle| {
        let first = image.records().min_metadata_version(handle)?;
        (level < first.level).then_some((first.description, handle))
    })
}

fn unsupported_partition(image: &Image, level: i16) -> FirstUnsupportedObject {
    if level >= levels::DIRECTORY_ASSIGNMENT {
        return None;
    }
    let mut all = image.topics().iter().flat_map(|topic| topic.partitions());
    let first = all.find(|partition| lists_directories(image, partition))?;
    Some(("replicas with log directories", first.last_record()))
}

fn lists_directories(image: &Image, partition: &Partition) -> bool {
    // Record version 0 has no directories, so nearly all records can be skipped without decoding.
    let handle = partition.directories_record();
    let frame = image.records().value(handle).and_then(|value| Frame::parse(value).ok());
    frame.is_none_or(|frame| frame.version > 0)
        && matches!(image.partition_view(partition).directories, Directories::Listed(_))
}

fn unsupported_mirror(image: &Image, level: i16) -> FirstUnsupportedObject {
    if level >= levels::CLUSTER_MIRRORS {
        return None;
    }
    let first = image.topics().iter().find_map(|topic| topic.mirror_record())?;
    Some(("topics in a cluster mirror", first))
}
