//! The commands of `kafka-topics`.
//!
//! Kafka: `TopicCommand`.

use super::options::{BOOTSTRAP_SERVER, COMMAND_CONFIG, Grammar, Options};
use crate::kafka::MAX_TOPIC_NAME_LEN;
use crate::preview::request::{Layout, NewPartitions, NewTopic, Request, TopicPattern};
use crate::preview::{PreviewError, Stop, refuse};
use itertools::Itertools as _;
use std::collections::BTreeMap;

const TOPIC: &str = "--topic";
const PARTITIONS: &str = "--partitions";
const REPLICATION_FACTOR: &str = "--replication-factor";
const ASSIGNMENT: &str = "--replica-assignment";
const CONFIG: &str = "--config";
const IF_EXISTS: &str = "--if-exists";
const IF_NOT_EXISTS: &str = "--if-not-exists";

pub(super) const GRAMMAR: Grammar = Grammar {
    flags: &[
        "--create",
        "--alter",
        "--delete",
        "--list",
        "--describe",
        IF_EXISTS,
        IF_NOT_EXISTS,
        "--exclude-internal",
        "--under-replicated-partitions",
        "--unavailable-partitions",
        "--under-min-isr-partitions",
        "--at-min-isr-partitions",
        "--topics-with-overrides",
    ],
    with_value: &[
        BOOTSTRAP_SERVER,
        COMMAND_CONFIG,
        TOPIC,
        "--topic-id",
        PARTITIONS,
        REPLICATION_FACTOR,
        ASSIGNMENT,
        CONFIG,
    ],
};

pub(super) fn read(options: &Options<'_>) -> Result<Option<Request>, Stop> {
    let action = options.action(&["--create", "--alter", "--delete", "--list", "--describe"])?;
    let request = match action {
        "--create" => {
            let allowed =
                [TOPIC, PARTITIONS, REPLICATION_FACTOR, ASSIGNMENT, CONFIG, IF_NOT_EXISTS];
            options.allow_only(action, &allowed)?;
            options.forbid(ASSIGNMENT, &[PARTITIONS, REPLICATION_FACTOR])?;
            Request::CreateTopic(read_new_topic(options)?)
        }
        "--alter" => {
            options.allow_only(action, &[TOPIC, PARTITIONS, ASSIGNMENT, IF_EXISTS])?;
            Request::AddPartitions(NewPartitions {
                topics: read_pattern(options)?,
                total: parse_count(PARTITIONS, options.required(PARTITIONS)?)?,
                assignment: options.one(ASSIGNMENT)?.map(parse_assignment).transpose()?,
            })
        }
        "--delete" => {
            options.allow_only(action, &[TOPIC, IF_EXISTS])?;
            Request::DeleteTopics(read_pattern(options)?)
        }
        _ => {
            options.forbid(action, &[PARTITIONS, REPLICATION_FACTOR, ASSIGNMENT, CONFIG])?;
            return Ok(None);
        }
    };
    Ok(Some(request))
}

fn read_new_topic(options: &Options<'_>) -> Result<NewTopic, Stop> {
    let name = options.required(TOPIC)?.to_owned();
    let count = |option: &str| options.one(option)?.map(|it| parse_count(option, it)).transpose();
    let layout = match options.one(ASSIGNMENT)? {
        Some(text) => Layout::Assigned(parse_assignment(text)?),
        None => {
            Layout::Counted { partitions: count(PARTITIONS)?, replicas: count(REPLICATION_FACTOR)? }
        }
    };

    let mut configs = BTreeMap::new();
    for pair in options.all(CONFIG) {
        let Some((key, value)) = pair.split_once('=') else {
            return refuse(format!("{CONFIG} needs KEY=VALUE"));
        };
        configs.insert(key.trim_ascii().to_owned(), value.trim_ascii().to_owned());
    }
    Ok(NewTopic { name, layout, configs, may_exist: options.has(IF_NOT_EXISTS) })
}

fn parse_count(option: &str, text: &str) -> Result<usize, Stop> {
    match text.parse::<i32>().map(usize::try_from) {
        Ok(Ok(count @ 1..)) => Ok(count),
        _ => refuse(format!("{option} must be a number above 0")),
    }
}

/// Reads `1:2,2:3`.
fn parse_assignment(text: &str) -> Result<Vec<Vec<i32>>, Stop> {
    // Java: String.split drops the empty parts at the end.
    let mut partitions: Vec<Vec<i32>> = Vec::new();
    for part in text.trim_end_matches(',').split(',') {
        let brokers = part.trim_end_matches(':').split(':').map(|id| id.trim_ascii().parse());
        let Ok(brokers) = brokers.collect::<Result<Vec<i32>, _>>() else {
            return refuse(format!("{ASSIGNMENT} must be lists of broker IDs, such as 1:2,2:3"));
        };
        if !brokers.iter().all_unique() {
            return refuse(format!("{ASSIGNMENT} has a broker twice in one partition"));
        }
        partitions.push(brokers);
    }

    if !partitions.iter().map(Vec::len).all_equal() {
        return refuse(format!("{ASSIGNMENT} has partitions with different numbers of replicas"));
    }
    Ok(partitions)
}

fn read_pattern(options: &Options<'_>) -> Result<TopicPattern, PreviewError> {
    let mut rest = options.required(TOPIC)?.as_bytes();
    let mut characters = Vec::new();
    while characters.len() <= MAX_TOPIC_NAME_LEN {
        let (character, after) = match rest {
            [] => return Ok(TopicPattern { characters, may_be_absent: options.has(IF_EXISTS) }),
            [b'\\', b'.', after @ ..] | [b'[', b'.', b']', after @ ..] => (Some(b'.'), after),
            [b'.', after @ ..] => (None, after),
            [c, after @ ..] if c.is_ascii_alphanumeric() || b"_-".contains(c) => (Some(*c), after),
            _ => break,
        };
        characters.push(character);
        rest = after;
    }
    Err(PreviewError::new(format!("{TOPIC} is a pattern, and not the name of a topic"))
        .with_help("write one command for each topic, with its full name"))
}
