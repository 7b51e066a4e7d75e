//! The answers of `recover` and `apply`: what a plan restores, what is lost, and when to start.

use crate::base::answer::{Answer, Doubt, Emphasis, Headline};
use crate::base::ids::Offset;
use crate::base::text::{ByteSize, Detail, ShortForm, Thousands, counted, join_and};
use crate::model::Kind;
use crate::plan::repair::{Certainty, Note, NoteCode, NoteItem, SimplerRepair};

/// What planning a recovery has found.
pub(crate) struct RecoveryFindings<'a> {
    pub topic_count: usize,
    pub partition_count: usize,
    pub notes: &'a [Note],
    pub may_have_losses: bool,
    /// The parts of replicas that the plan relies on, and in which damage may not have been found.
    pub not_checked: Vec<String>,
    /// The limit that `--deep` lifts. `None` if a bundle lacks those parts.
    pub read_limit: Option<ByteSize>,
    pub simpler_repair: Option<SimplerRepair>,
}

impl RecoveryFindings<'_> {
    /// `audit_command` is that command for the same paths.
    pub(crate) fn answer(&self, audit_command: &str) -> Answer {
        let mut headline = Headline::default();
        if let Some(repair) = self.simpler_repair {
            headline.push(describe_simpler_repair(repair, audit_command), Emphasis::Calm);
        }

        let topics = counted(Thousands(self.topic_count as u64), "topic", "topics");
        let partitions = counted(Thousands(self.partition_count as u64), "partition", "partitions");
        let mut answer = Answer::shown();
        let (losses, emphasis) = if self.may_have_losses {
            answer.add_doubt(Doubt::LostRecords);
            (describe_losses(self.notes), Emphasis::Error)
        } else if !self.not_checked.is_empty() {
            ("Not all of their messages were checked.", Emphasis::Calm)
        } else {
            ("No loss was found.", Emphasis::Calm)
        };
        headline.push(format!("This plan restores {topics} ({partitions}). {losses}"), emphasis);
        // It bears on the steps below, so it cannot wait for the end of the page.
        headline.push_all(self.describe_unread(), Emphasis::Plain);
        answer.with_headline(headline)
    }

    fn describe_unread(&self) -> Option<String> {
        if self.not_checked.is_empty() {
            return None;
        }
        let help = match &self.read_limit {
            Some(limit) => format!("add --deep to read more than {limit}"),
            None => "create the bundles again with --deep".to_owned(),
        };
        let unread = self.not_checked.join(", ");
        Some(format!("Not checked: {unread}. If a disk may be damaged, {help}."))
    }
}

/// The headline and the text of a common note, if they can take the place of its list. `end` is the
/// last offset of the copy that the plan is made from.
pub(crate) fn summarize_note(note: &Note, end: Option<Offset>) -> Option<(String, String)> {
    match (note.code, note.items.as_slice()) {
        (NoteCode::MissingRecords, [NoteItem { damaged_batch: Some(offset), .. }]) => {
            let end = end?;
            Some((
                format!("the plan skips the damaged batch at offset {offset}"),
                format!(
                    "Any config, ACL, user or quota change in it, or after offset {end}, is lost."
                ),
            ))
        }
        (NoteCode::RevokedAccess, items) => {
            let mut counts = Vec::new();
            for (kind, one, many) in [
                (Kind::Acl, "ACL", "ACLs"),
                (Kind::Scram, "SCRAM credential", "SCRAM credentials"),
                (Kind::Token, "delegation token", "delegation tokens"),
            ] {
                let count = items.iter().filter(|item| item.access_kind == Some(kind)).count();
                if count > 0 {
                    counts.push(counted(Thousands(count as u64), one, many));
                }
            }
            let them = if items.len() == 1 { "it" } else { "them" };
            Some((
                format!("the plan keeps {} that may be outdated", join_and(counts)),
                format!(
                    "The lost records may have revoked {them}. Review {them} (-v) before clients \
                     connect."
                ),
            ))
        }
        (NoteCode::RetentionOff, items) => {
            let names = Vec::from_iter(items.iter().filter_map(|it| it.topic_name.as_deref()));
            let topics = ShortForm::of_names(&names).text(Detail::Brief);
            Some((format!("the plan disables retention for {topics}"), note.detail.to_owned()))
        }
        _ => None,
    }
}

/// One run of `apply`.
pub(crate) struct Application<'a> {
    pub plan_id: String,
    pub cluster_id: &'a str,
    pub node: i32,
    /// All nodes of the plan.
    pub nodes: Vec<i32>,
    pub is_undo: bool,
}

impl Application<'_> {
    /// What stands above the changes, before the user agrees to them.
    pub(crate) fn announce(&self) -> Headline {
        let Self { plan_id, cluster_id, node, .. } = self;
        if !self.is_undo {
            let line =
                format!("This applies plan {plan_id} to node {node} of cluster {cluster_id}.");
            return Headline::new(line, Emphasis::Calm);
        }

        let line = format!("This undoes plan {plan_id} on node {node}.");
        let mut headline = Headline::new(line, Emphasis::Calm);
        headline.push(
            "Do not continue if any other node has been started since the plan was applied. The \
             old files would no longer match the cluster.",
            Emphasis::Warning,
        );
        headline
    }

    /// For when all changes have been made.
    pub(crate) fn answer(&self) -> Answer {
        let Self { plan_id, node, nodes, .. } = self;
        let mut headline = Headline::default();
        if self.is_undo {
            headline.push(format!("Undid plan {plan_id} on node {node}."), Emphasis::Calm);
            return Answer::shown().with_headline(headline);
        }

        headline.push(format!("Applied plan {plan_id} to node {node}."), Emphasis::Calm);
        let next_step = if nodes.len() > 1 {
            let nodes = join_and(nodes);
            format!("Do not start any node until this plan has been applied to nodes {nodes}.")
        } else {
            "It is the only node in the plan, so you can start it now.".to_owned()
        };
        headline.push(next_step, Emphasis::Plain);
        Answer::shown().with_headline(headline)
    }
}

fn describe_simpler_repair(repair: SimplerRepair, audit_command: &str) -> String {
    match repair {
        SimplerRepair::PlainStart => format!(
            "No recovery seems necessary: `{audit_command}` finds nothing that prevents startup."
        ),
        SimplerRepair::ByHand => format!(
            "Consider a smaller manual repair first. For the manual steps, run `{audit_command}`."
        ),
        SimplerRepair::NoEffect => format!(
            "This plan fixes none of the problems that `{audit_command}` reports. Follow its \
             advice instead."
        ),
    }
}

/// The worst that the files show, messages before metadata.
fn describe_losses(notes: &[Note]) -> &'static str {
    let of_messages = notes.iter().filter(|note| note.code.is_about_messages());
    let worst = of_messages.flat_map(|note| &note.items).filter_map(|item| item.certainty).max();
    let has_no_metadata = notes.iter().any(|note| note.code == NoteCode::NoMetadata);
    match worst {
        Some(Certainty::Lost) => "Some messages are lost.",
        Some(Certainty::Unknown) => "An unknown number of messages may be lost.",
        Some(Certainty::MayBeLost) => "Some messages may be lost.",
        None if has_no_metadata => "All configs, ACLs and users are lost.",
        None if notes.iter().any(|note| note.code.is_about_metadata()) => {
            "Some metadata may be lost."
        }
        None => "Consumer group offsets may be lost.",
    }
}
