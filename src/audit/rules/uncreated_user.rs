use crate::audit::{Check, Context, Rule, Summary, Violations, Watcher};
use crate::image::{Change, State};
use crate::model::Id;
use crate::problem::{RuleCode, Severity};
use crate::record::MetadataRecord;
use crate::source::RecordRef;
use std::sync::Arc;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "uncreated-user", severity: Severity::Warning },
    title: "SCRAM users that formatting asked for, but that do not exist",
    says: Summary::Counted([
        "SCRAM user that formatting asked for does not exist",
        "SCRAM users that formatting asked for do not exist",
    ]),
    meaning: "Only the first leader of a cluster writes its bootstrap.checkpoint to the log. A user given to \
              --add-scram on another node, or at a later time, is silently ignored. If the beginning of the log is gone, \
              the user may also have been deleted, and this is only a note.",
    advice: "Create the user with kafka-configs.sh. Formatting again does not help.",
    kafka: "ActivationRecordsGenerator, BootstrapDirectory, KIP-900",
    messages: &[],
    check: Check::Log(|| Box::new(Deleted::default())),
};

/// The records of the first objects that were deleted, credentials among them.
#[derive(Default)]
struct Deleted(Vec<RecordRef>);

impl Watcher for Deleted {
    fn change(&mut self, _: RecordRef, change: &Change) {
        const KEPT: usize = 10_000;
        if let Change::Record { before: Some(before), after: None } = change
            && self.0.len() < KEPT
        {
            self.0.push(*before);
        }
    }

    fn finish(self: Box<Self>, context: &Context<'_>, hits: &mut Violations<'_>) {
        let image = context.image();
        if image.features().metadata_version().is_none() || context.missing.is_some() {
            return;
        }
        let Some(asked) = context.log().bootstrap().map(|log| State::read(Arc::new(log))) else { return };
        if context.log().apply_from().0 > 0 {
            hits.weigh(Severity::Info);
        }
        for (key @ (mechanism, user), _) in asked.image().scram().iter() {
            let is_user = |at: &RecordRef| matches!(image.records().read(*at), Some(MetadataRecord::UserScramCredential(r)) if r.name == **user);
            if image.scram().get(key).is_none() && !self.0.iter().any(is_user) {
                hits.headline(format!("formatting asked for the SCRAM user {user}, who does not exist"));
                hits.add(&Id::Scram(*mechanism, user.clone()), None, "only in this node's bootstrap.checkpoint");
            }
        }
    }
}
