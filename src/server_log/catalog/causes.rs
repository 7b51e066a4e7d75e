//! The possible causes of a message, each with the way to check it.

use super::Condition;
use crate::base::problem::Code;
use crate::diagnosis::rule_runner::all_codes;
use crate::diagnosis::rules::find_rule;
use serde::Serialize;

/// One reason for a message.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PossibleCause {
    /// The problem that `audit` reports for it; null if there is none.
    pub code: Option<Code>,
    /// For people.
    #[serde(rename = "summary")]
    pub text: String,
    #[serde(skip)]
    pub(crate) test: Test,
}

/// What shows whether a cause holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Test {
    /// A problem in the diagnosis.
    Problem(Code),
    /// The files lack the value that the message requires.
    RequiredValue,
    /// One of the message's conditions held at its time.
    Condition(Condition),
    Fact(Fact),
    /// Nothing in the files, as for the network or the limits of a machine.
    Outside,
}

/// Something that the files show, and that is no problem without the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fact {
    /// The topic in the message existed.
    TopicExists,
    /// The node in the message was a controller, and no broker.
    ControllerId,
    /// It was a broker, and no controller.
    BrokerId,
    /// It had been unregistered.
    Unregistered,
    /// No record had named it.
    UnknownId,
    /// It was up as a broker.
    BrokerUp,
    /// It is a voter.
    Voter,
    /// Fewer brokers were registered than the `{limit}` in the message.
    FewBrokers,
    /// The same for the replication factor of __remote_log_metadata.
    FewBrokersForRemoteMetadata,
    /// The broker registered shortly afterwards.
    SessionExpired,
    BrokersStarting,
    Cordoned,
    Reassigning,
    /// The metadata.version is too low for controllers to register.
    NoControllerRegistration,
    /// The quorum had a leader while the node was waiting for one.
    Leader,
    /// It had none. A leader rules this out, but the lack of one does not say why.
    NoMajority,
    /// Every copy of the metadata ends where the message begins.
    QuorumStopped,
    /// The partition had just had an unclean election.
    UncleanLeader,
    /// The topic or its broker sets a limit on timestamps.
    TimestampLimit,
    /// The node that logged it has been a controller.
    FormerController,
    /// The server.properties of the node has this key.
    Set(&'static str),
    Unset(&'static str),
}

impl PossibleCause {
    /// Parses a line of the catalog.
    pub(super) fn parse(key: &str, value: &'static str) -> Option<Self> {
        let (name, sentence) = value.split_once(": ").unwrap_or((value, ""));
        let (test, text) = match key {
            "code" => return Self::parse_problem(name, sentence),
            "if" => (Test::parse(name)?, sentence),
            "value" => (Test::RequiredValue, value),
            "cause" => (Test::Outside, value),
            _ => return None,
        };
        Some(Self { code: None, text: text.to_owned(), test })
    }

    /// Without a sentence, the title of the problem says enough.
    fn parse_problem(name: &str, sentence: &str) -> Option<Self> {
        let code = all_codes().find(|code| code.as_str() == name)?;
        let text = match find_rule(code) {
            _ if !sentence.is_empty() => sentence.to_owned(),
            Some(rule) => format!("{}.", rule.title),
            None => code.description().to_owned(),
        };
        Some(Self { code: Some(code), text, test: Test::Problem(code) })
    }
}

impl Test {
    fn parse(name: &'static str) -> Option<Self> {
        if let Some(condition) = Condition::ALL.into_iter().find(|it| it.name() == name) {
            return Some(Self::Condition(condition));
        }
        Some(Self::Fact(match name {
            "topic-exists" => Fact::TopicExists,
            "controller-id" => Fact::ControllerId,
            "broker-id" => Fact::BrokerId,
            "unregistered" => Fact::Unregistered,
            "unknown-id" => Fact::UnknownId,
            "broker-up" => Fact::BrokerUp,
            "voter" => Fact::Voter,
            "few-brokers" => Fact::FewBrokers,
            "few-brokers-for-remote-metadata" => Fact::FewBrokersForRemoteMetadata,
            "unclean-leader" => Fact::UncleanLeader,
            "timestamp-limit" => Fact::TimestampLimit,
            "former-controller" => Fact::FormerController,
            "brokers-starting" => Fact::BrokersStarting,
            "session-expired" => Fact::SessionExpired,
            "cordoned" => Fact::Cordoned,
            "reassigning" => Fact::Reassigning,
            "no-controller-registration" => Fact::NoControllerRegistration,
            "leader" => Fact::Leader,
            "no-majority" => Fact::NoMajority,
            "quorum-stopped" => Fact::QuorumStopped,
            _ => match name.split_once(' ')? {
                ("set", key) => Fact::Set(key),
                ("unset", key) => Fact::Unset(key),
                _ => return None,
            },
        }))
    }
}
