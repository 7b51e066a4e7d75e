//! The answer of `recover`: what its plan restores, and what is lost.

use crate::base::answer::{Answer, Doubt, Emphasis, Headline};
use crate::base::text::{Thousands, counted};
use crate::plan::repair::{Certainty, Note, NoteCode, SimplerRepair};

/// What planning a recovery has found.
pub(crate) struct RecoveryFindings<'a> {
    pub topic_count: usize,
    pub partition_count: usize,
    pub notes: &'a [Note],
    pub may_have_losses: bool,
    /// Whether the plan relies on replicas in which damage may not have been found.
    pub has_unread_replicas: bool,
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
        } else if self.has_unread_replicas {
            ("Not all of their messages were checked.", Emphasis::Calm)
        } else {
            ("No loss was found.", Emphasis::Calm)
        };
        headline.push(format!("This plan restores {topics} ({partitions}). {losses}"), emphasis);
        answer.with_headline(headline)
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
