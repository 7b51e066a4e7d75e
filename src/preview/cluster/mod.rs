//! A cluster in memory, which writes the records for each request as a controller would.
//!
//! It refuses only what Kafka is certain to refuse. A broker that is down may be back by then, and
//! a policy or an authorizer may refuse more.

mod acls;
mod configs;
mod topic_names;
mod topics;
mod users;

use super::request::{Command, Request};
use super::{PreviewError, Refusal, Rehearsal, Stop};
use crate::base::ids::Uuid;
use crate::diff::ScriptStep;
use crate::image::{Image, StandIns, State};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::releases::ReleaseRange;
use crate::log::ServerProperties;
use crate::model::Id;
use crate::model::access::{Credential, find_logins};
use crate::model::effective_configs::{EffectiveConfigs, NO_NODE};
use crate::model::nodes::possible_releases;
use crate::record::RecordBuilder;
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, HashMap};

/// One short command can stand for very many partitions or ACLs.
const MAX_OBJECTS: usize = 1_000_000;

pub(super) fn rehearse(
    commands: &[Command],
    state: &State,
    files: &[ServerProperties],
) -> Result<Rehearsal, PreviewError> {
    let mut cluster = Cluster::new(state, files);
    for Command { line, request } in commands {
        cluster.line = *line;
        let outcome = match request {
            Ok(request) => cluster.handle(request),
            Err(reason) => Err(Stop::Refused(reason.clone())),
        };
        match outcome {
            Ok(()) => {}
            Err(Stop::Refused(reason)) => cluster.refusals.push(Refusal { line: *line, reason }),
            Err(Stop::Unreadable(error)) => return Err(error.at(*line)),
        }
    }
    cluster.finish()
}

/// A stand-in for an ID that Kafka generates. As text, it begins with `preview-`.
///
/// It depends only on `content`, so an `--ignore` never approves another object after an edit.
fn stand_in_id(content: &str) -> Uuid {
    const PREFIX: [u8; 6] = [0xA6, 0xB7, 0xAF, 0x89, 0xEC, 0x3E];
    let mut id = [0; 16];
    id[..6].copy_from_slice(&PREFIX);
    id[6..].copy_from_slice(&Sha256::digest(content.as_bytes())[..10]);
    Uuid(id)
}

struct Cluster<'a> {
    first: &'a Image,
    files: &'a [ServerProperties],
    state: State,
    /// Those that its nodes may run.
    releases: ReleaseRange,
    brokers: topics::Brokers,
    /// These two are built when a command first needs them.
    topic_names: Option<topic_names::TopicNames>,
    acls: Option<acls::AclIndex>,
    /// The credentials with which nodes log in, and the new password of each, if any.
    node_passwords: BTreeMap<Credential, Option<users::Password>>,

    /// That of the current command.
    line: usize,
    object_count: usize,

    stand_ins: StandIns,
    refusals: Vec<Refusal>,
    unmatched_removals: Vec<usize>,
    names_log_dirs: bool,
    lines: HashMap<Id, usize>,
    retention_steps: Vec<ScriptStep>,
}

impl<'a> Cluster<'a> {
    fn new(state: &'a State, files: &'a [ServerProperties]) -> Self {
        let first = state.image();
        let voters = first.quorum().voter_ids().into_iter().map(|id| id.0);
        let nodes = first.cluster().brokers().keys().copied().chain(voters);
        let releases = nodes.map(|node| possible_releases(first, node)).reduce(ReleaseRange::union);
        let configs = EffectiveConfigs::from_files(first, files);
        let brokers = topics::Brokers::new(first, configs);
        let stand_ins = brokers.to_stand_ins(first);
        let logins = files.iter().flat_map(find_logins);
        Self {
            first,
            files,
            state: state.clone(),
            releases: releases.unwrap_or_else(|| possible_releases(first, NO_NODE)),
            brokers,
            topic_names: None,
            acls: None,
            node_passwords: logins.map(|login| (login.credential(), None)).collect(),
            line: 0,
            object_count: 0,
            stand_ins,
            refusals: Vec::new(),
            unmatched_removals: Vec::new(),
            names_log_dirs: false,
            lines: HashMap::new(),
            retention_steps: Vec::new(),
        }
    }

    fn handle(&mut self, request: &Request) -> Result<(), Stop> {
        match request {
            Request::CreateTopic(topic) => self.create_topic(topic),
            Request::AddPartitions(partitions) => self.add_partitions(partitions),
            Request::DeleteTopics(pattern) => self.delete_topics(pattern),
            Request::Reassign(assignment) => self.reassign(assignment),
            Request::AlterConfigs(change) => self.alter(change),
            Request::AddAcls(acls) => self.add_acls(acls),
            Request::RemoveAcls(acls) => self.remove_acls(acls),
        }
    }

    fn image(&self) -> &Image {
        self.state.image()
    }

    fn configs(&self) -> EffectiveConfigs<'_> {
        EffectiveConfigs::from_files(self.image(), self.files).with_assumptions()
    }

    /// Applies a record that sets or deletes an object.
    fn write(&mut self, object: Id, record: &RecordBuilder) -> Result<(), PreviewError> {
        self.lines.insert(object, self.line);
        self.apply(record)
    }

    fn apply(&mut self, record: &RecordBuilder) -> Result<(), PreviewError> {
        self.state.apply_record(record).ok_or_else(|| {
            PreviewError::new("it does not fit into a metadata record")
                .with_help("Kafka stores at most 32,767 bytes of a name or a value")
        })
    }

    /// Call this before working on that many partitions, topics or ACLs.
    fn count_objects(&mut self, count: usize) -> Result<(), PreviewError> {
        self.object_count = self.object_count.saturating_add(count);
        if self.object_count <= MAX_OBJECTS {
            return Ok(());
        }
        Err(PreviewError::new("the commands affect more than 1,000,000 partitions and ACLs")
            .with_help("split the file"))
    }

    fn finish(mut self) -> Result<Rehearsal, PreviewError> {
        self.write_node_credentials()?;

        // A new topic has no messages to lose, and a deleted one loses all of them anyway.
        let [first, last] = [self.first, self.state.image()].map(Image::topics);
        self.retention_steps.retain(|step| {
            let topic = first.by_name(&step.resource.name);
            step.resource.kind != ConfigResourceType::TOPIC.0
                || topic.is_some_and(|topic| last.by_id(topic.id()).is_some())
        });
        Ok(Rehearsal {
            state: self.state.with_stand_ins(self.stand_ins),
            refusals: self.refusals,
            unmatched_removals: self.unmatched_removals,
            names_log_dirs: self.names_log_dirs,
            lines: self.lines,
            retention_steps: self.retention_steps,
        })
    }
}
