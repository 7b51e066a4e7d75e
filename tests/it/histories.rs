//! The random histories themselves: repeatable, and sound as kraftlens sees them. What Kafka makes of them
//! is compared by the target `oracle`.

use crate::random_history::{History, LEVELS};
use crate::support;
use kraftlens::history::{Bounds, Event, History as Events};
use kraftlens::image::{BrokerList, State};
use kraftlens::log::{Log, Options};
use kraftlens::model::{Kind, Query};
use kraftlens::problem::Severity;
use std::path::Path;
use std::sync::Arc;

#[test]
fn the_same_seed_gives_the_same_bytes() {
    for seed in 0..LEVELS.count() as u64 {
        assert_eq!(History::new(seed), History::new(seed));
    }
    assert_ne!(History::new(0).segments, History::new(27).segments);
}

#[test]
fn valid_histories_have_no_problems_to_act_on() {
    let folder = tempfile::tempdir().unwrap();
    for seed in 0..2 * LEVELS.count() as u64 {
        let path = folder.path().join(seed.to_string());
        let history = History::new(seed);
        history.write(&path);
        let log = Log::open(&path, &Options::default()).unwrap();
        let state = State::read(Arc::new(log));
        let wrong: Vec<_> = state.defects().kept().iter().filter(|problem| problem.severity > Severity::Info).collect();
        assert!(wrong.is_empty(), "seed {seed}: {wrong:#?}");
        let end = *history.ends.last().unwrap();
        // Of a batch in which a transaction begins, what stands before it is published too.
        assert!(state.image().provenance().offset.0 + 1 >= end, "seed {seed}");
    }
}

/// The changes of an object, told by a pass whose image has all partitions, or only those asked for.
fn told(log: &Arc<Log>, query: &Query, alone: bool) -> (Vec<String>, usize) {
    let mut told = Vec::new();
    let sink = |event: &Event<'_>| told.push(format!("{event:?}"));
    let events = Events::new(log, query.clone(), Bounds::default(), sink);
    let events = if alone { events.alone() } else { events };
    let (state, _) = events.read(log, &()).unwrap();
    (told, state.image().topics().partition_count())
}

#[test]
fn a_history_alone_tells_what_others_tell() {
    let folder = tempfile::tempdir().unwrap();
    let (mut of_partitions, mut fewer) = (0, 0);
    for seed in 0..27 {
        let path = folder.path().join(seed.to_string());
        History::new(seed).write(&path);
        let log = Arc::new(Log::open(&path, &Options::default()).unwrap());
        let state = State::read(log.clone());
        let topics = state.image().topics().iter().take(4);
        let asked = topics.flat_map(|topic| {
            let (name, id) = (topic.name().to_string(), topic.id().to_string());
            [
                Query::Partition(name.clone().into(), 0),
                Query::Partition(id.into(), 1),
                Query::Named(Kind::Topic, name.into()),
            ]
        });
        for query in asked.chain([Query::Kind(Kind::Broker), Query::Anything]) {
            let (whole, all) = told(&log, &query, false);
            let (alone, kept) = told(&log, &query, true);
            assert_eq!(alone, whole, "seed {seed}: {query:?}");
            let partitions = alone.iter().filter(|event| event.contains("Partition"));
            of_partitions += partitions.count();
            fewer += all - kept;
        }
    }
    assert!(of_partitions > 100 && fewer > 100, "{of_partitions} {fewer}");
}

/// Whoever listens has the records of partitions applied one by one, as `Image::apply` does it.
#[test]
fn partitions_applied_at_once_are_those_applied_one_by_one() {
    let whole = |state: &State| {
        let (image, problems) = (state.image(), state.defects());
        let topics: Vec<_> = image.topics().by_order().collect();
        let types: Vec<_> = state.log_tally().metadata().chain(state.checkpoint_tally().metadata()).collect();
        format!("{topics:?} {:?} {:?} {problems:?} {types:?}", image.topics().sums(), image.provenance())
    };
    let mut partitions = 0;
    let mut check = |path: &Path| {
        let log = Arc::new(Log::open(path, &Options::default()).unwrap());
        let state = State::read(Arc::clone(&log));
        assert_eq!(whole(&state), whole(&State::read_watched(log, &mut |_, _| {})), "{}", path.display());
        // What a partition keeps about its lists is what its records say.
        for partition in state.image().topics().iter().flat_map(|topic| topic.partitions()) {
            let (records, view) = (state.image().records(), state.image().partition(partition));
            assert_eq!(partition.has_preferred_leader(), view.replicas.first().unwrap_or(-1) == partition.leader().0);
            assert_eq!(partition.replica_count(), view.replicas.len());
            for (list, broker) in (0..4).flat_map(|id| [(BrokerList::Replicas, id), (BrokerList::Isr, id)]) {
                assert_eq!(records.has_broker(partition, list, broker), view.list(list).contains(&broker));
            }
            partitions += 1;
        }
    };
    support::files("dump.txt").iter().for_each(|golden| check(&golden.sample));
    support::trees().iter().for_each(|golden| check(&golden.sample));
    let folder = tempfile::tempdir().unwrap();
    for seed in 0..2 * LEVELS.count() as u64 {
        let path = folder.path().join(seed.to_string());
        History::new(seed).write(&path);
        check(&path);
    }
    // Enough changes to be split among threads, some of them for topics and partitions that do not exist.
    crate::large::checkpoint(folder.path(), 150, 20);
    crate::large::changes(folder.path(), &Vec::from_iter((0..153).map(crate::large::topic_id)), 21, 3);
    check(folder.path());
    assert!(partitions > 3500, "{partitions}");
}

#[test]
fn a_history_ends_with_the_batch_in_which_its_output_fails() {
    let folder = tempfile::tempdir().unwrap();
    crate::large::checkpoint(folder.path(), 1, 20);
    crate::large::changes(folder.path(), &[crate::large::topic_id(0)], 20, 1);
    let log = Arc::new(Log::open(folder.path(), &Options::default()).unwrap());
    let events = |fails: bool| {
        let (failed, mut count) = (std::cell::OnceCell::<std::io::Error>::new(), 0);
        let sink = |_: &Event<'_>| {
            count += 1;
            fails.then(|| failed.set(std::io::ErrorKind::BrokenPipe.into()));
        };
        Events::new(&log, Query::Kind(Kind::Partition), Bounds::default(), sink).read(&log, &failed);
        count
    };
    assert_eq!([true, false].map(events), [20, 40]);
}
