//! What one run of a tool asks a cluster to do.

use crate::diff::expect::Assignment;
use crate::kafka::admin_commands::ConfigChange;
use crate::kafka::codes::{AclOperation, AclPatternType, AclPermissionType, AclResourceType};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(super) struct Command {
    /// The line on which it begins.
    pub(super) line: usize,
    /// `Err` has the reason why the tool itself refuses it.
    pub(super) request: Result<Request, String>,
}

pub(super) enum Request {
    CreateTopic(NewTopic),
    AddPartitions(NewPartitions),
    DeleteTopics(TopicPattern),
    Reassign(Assignment),
    /// Also for quotas and SCRAM credentials.
    AlterConfigs(ConfigChange),
    AddAcls(Acls),
    RemoveAcls(Acls),
}

pub(super) struct NewTopic {
    pub(super) name: String,
    pub(super) layout: Layout,
    pub(super) configs: BTreeMap<String, String>,
    pub(super) may_exist: bool,
}

pub(super) enum Layout {
    /// The brokers of each partition.
    Assigned(Vec<Vec<i32>>),
    /// `None` stands for the nodes' default.
    Counted { partitions: Option<usize>, replicas: Option<usize> },
}

pub(super) struct NewPartitions {
    pub(super) topics: TopicPattern,
    pub(super) total: usize,
    /// The brokers of each partition, including those that exist.
    pub(super) assignment: Option<Vec<Vec<i32>>>,
}

/// The `--topic` of a command for existing topics, which is a regular expression.
pub(super) struct TopicPattern {
    /// `None` matches any character.
    pub(super) characters: Vec<Option<u8>>,
    pub(super) may_be_absent: bool,
}

impl TopicPattern {
    /// The name that was probably meant.
    pub(super) fn name(&self) -> String {
        self.characters.iter().map(|it| char::from(it.unwrap_or(b'.'))).collect()
    }
}

/// Each operation of each resource, for each of the clients.
pub(super) struct Acls {
    pub(super) resources: Vec<AclResource>,
    /// If there are none, a removal is about all ACLs of the resources.
    pub(super) clients: Vec<AclClients>,
}

pub(super) struct AclResource {
    pub(super) kind: AclResourceType,
    pub(super) name: Arc<str>,
    /// A removal can also have `ANY` or `MATCH`.
    pub(super) pattern: AclPatternType,
    pub(super) operations: BTreeSet<AclOperation>,
}

/// Each of these principals from each of these hosts.
pub(super) struct AclClients {
    pub(super) permission: AclPermissionType,
    pub(super) principals: BTreeSet<Arc<str>>,
    pub(super) hosts: BTreeSet<Arc<str>>,
}
