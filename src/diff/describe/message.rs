//! What happened to an object, with the broker IDs kept apart from the words. Messages that differ
//! only in those IDs can then be merged.

use crate::base::text::{join_examples, join_examples_with_noun};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The words of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::diff) enum Wording {
    /// A message that is complete as it is.
    Text(String),
    /// A phrase that ends in the brokers of [`Message::to`], such as `left the ISR on`.
    BeforeBrokers(&'static str),
    ReplicasMoved,
    LeaderChanged,
    /// The former leader can no longer lead.
    LeaderFailedOver,
    Offline,
    OnlineAgain,
}

/// One thing that happened to one or more objects.
#[derive(Clone, Debug)]
pub(in crate::diff) struct Message {
    pub(in crate::diff) wording: Wording,
    pub(in crate::diff) from: BTreeSet<i64>,
    pub(in crate::diff) to: BTreeSet<i64>,
    /// The brokers that caused it, each with why it cannot lead: `is down`.
    pub(in crate::diff) absences: BTreeMap<i32, &'static str>,
    /// Whether some of its objects have only a part of these causes.
    pub(in crate::diff) has_mixed_causes: bool,
}

impl Message {
    pub(in crate::diff) fn new(
        wording: Wording,
        from: impl IntoIterator<Item = i64>,
        to: impl IntoIterator<Item = i64>,
    ) -> Self {
        Self {
            wording,
            from: from.into_iter().collect(),
            to: to.into_iter().collect(),
            absences: BTreeMap::new(),
            has_mixed_causes: false,
        }
    }

    pub(in crate::diff) fn text(text: impl Into<String>) -> Self {
        Self::new(Wording::Text(text.into()), [], [])
    }

    pub(in crate::diff) fn with_brokers(phrase: &'static str, brokers: Vec<i64>) -> Self {
        Self::new(Wording::BeforeBrokers(phrase), [], brokers)
    }

    /// Adds the brokers of another message with the same wording.
    pub(in crate::diff) fn merge(&mut self, other: Self) {
        self.from.extend(other.from);
        self.to.extend(other.to);
        self.has_mixed_causes |=
            self.wording == Wording::Offline && self.absences != other.absences;
        self.absences.extend(other.absences);
    }

    /// `from broker 1 to brokers 2 and 3`. In a rebalance most brokers both give and take, and two
    /// lists of them would say nothing.
    fn describe_route(&self) -> String {
        let involved = self.from.union(&self.to).count();
        if self.from.intersection(&self.to).count() * 2 > involved {
            return format!("among {involved} brokers");
        }
        let [from, to] = [&self.from, &self.to].map(|ids| Vec::from_iter(ids.iter().copied()));
        format!(
            "from {} to {}",
            join_examples_with_noun("broker", &from),
            join_examples_with_noun("broker", &to)
        )
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let from = Vec::from_iter(self.from.iter().copied());
        let to = Vec::from_iter(self.to.iter().copied());
        let brokers = |ids: &[i64]| join_examples_with_noun("broker", ids);
        match &self.wording {
            Wording::Text(text) => f.write_str(text)?,
            Wording::BeforeBrokers(phrase) => write!(f, "{phrase} {}", brokers(&to))?,
            Wording::ReplicasMoved => write!(f, "moved {}", self.describe_route())?,
            Wording::LeaderChanged | Wording::LeaderFailedOver => match (&from[..], &to[..]) {
                ([old], [new]) => write!(f, "leader {old} -> {new}")?,
                _ => write!(f, "leaders moved {}", self.describe_route())?,
            },
            Wording::Offline => f.write_str("offline")?,
            Wording::OnlineAgain => {
                write!(f, "online again, {}", join_examples_with_noun("leader", &to))?
            }
        }

        if self.absences.is_empty() {
            return Ok(());
        }
        let causes = self.absences.iter().map(|(id, absence)| format!("broker {id} {absence}"));
        let link = if self.has_mixed_causes { " while" } else { ", because" };
        write!(f, "{link} {}", join_examples(causes))
    }
}
