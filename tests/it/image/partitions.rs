//! The summaries that an image caches to answer quickly for millions of partitions must match the
//! records.

use crate::support::builder::{T, partition, partition_change, state, topic};
use crate::support::random_history::History;
use kraftlens::internal::base::ids::{Offset, Uuid};
use kraftlens::internal::image::{
    BrokerList, Image, PartitionCounts, RecordResolver, StepSize, Timeline,
};
use kraftlens::internal::log::LogOptions;

const LISTS: [BrokerList; 6] = [
    BrokerList::Replicas,
    BrokerList::Isr,
    BrokerList::Removing,
    BrokerList::Adding,
    BrokerList::Elr,
    BrokerList::LastKnownElr,
];

/// Checks the summaries. Also queries broker ids that do not exist, including ids that share a bit
/// in the filter.
fn check(image: &Image) {
    let mut counts = PartitionCounts::default();
    let mut names = Vec::new();
    for topic in image.topics().iter() {
        names.push((topic.name().encode_utf16().collect::<Vec<_>>(), topic.id()));
        for partition in topic.partitions() {
            let view = image.partition_view(partition);
            for (list, broker) in LISTS.iter().flat_map(|list| (-30..80).map(move |id| (*list, id)))
            {
                assert_eq!(
                    RecordResolver::from_log(image.log())
                        .is_broker_in_list(partition, list, broker),
                    view.list(list).contains(&broker),
                    "{list:?} of {}-{} and {broker}",
                    topic.name(),
                    partition.id()
                );
            }
            counts.total += 1;
            counts.offline += usize::from(partition.leader().0 == -1);
            let target_count = view.replicas.len().saturating_sub(view.adding.len());
            counts.under_replicated += usize::from(view.isr.len() < target_count);
            counts.reassigning += usize::from(view.adding.len() + view.removing.len() > 0);
        }
    }
    assert_eq!(image.topics().partition_counts(), counts);
    names.sort_by(|a, b| a.0.cmp(&b.0).then_with(|| a.1.java_cmp(&b.1)));
    let ordered = image.topics().sorted_by_name();
    let ordered = ordered.map(|topic| (topic.name().encode_utf16().collect(), topic.id()));
    assert_eq!(ordered.collect::<Vec<(Vec<u16>, Uuid)>>(), names);
}

/// The images of one timeline share their cached summaries.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn partition_summaries_match_records_in_random_histories() {
    let dir = tempfile::tempdir().unwrap();
    for seed in 0..27 {
        let path = dir.path().join(seed.to_string());
        History::new(seed).write(&path);
        let (mut timeline, end) = Timeline::open(&path, LogOptions::default(), &()).unwrap();
        check(end.state.image());
        for step in 0..12 {
            let offset = (step * 37) % (end.offset.0 + 1);
            let point = timeline.state_at(Offset(offset), StepSize::Record, &());
            check(point.unwrap().unwrap().state.image());
        }
    }
}

#[test]
fn partition_summaries_match_records_for_invalid_lists() {
    let lists = [
        vec![1, 2, 3],
        // Ids that are far apart and partly share filter bits.
        vec![1, 25, 49],
        vec![-1, 15, 24],
        vec![0, 0, 0],
        vec![],
    ];
    let mut records = vec![topic("t", T)];
    for (id, replicas) in (0..).zip(&lists[..4]) {
        records.push(partition(T, id, replicas));
    }
    check(state(&records).image());
    for isr in &lists {
        let with_list = |name: &str| partition_change(1).set(name, isr.clone());
        for name in [
            "Isr",
            "Replicas",
            "AddingReplicas",
            "RemovingReplicas",
            "EligibleLeaderReplicas",
            "LastKnownElr",
        ] {
            records.push(with_list(name).set("Directories", Vec::<Uuid>::new()));
            check(state(&records).image());
        }
        // A partition that is created with an ISR that differs from its replicas.
        records.push(partition(T, 2, &[5, 6]).set("Isr", isr.clone()));
        check(state(&records).image());
    }
}
