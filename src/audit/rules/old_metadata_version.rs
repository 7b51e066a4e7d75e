use crate::audit::{Check, Context, Rule, Violations};
use crate::kafka::levels::{self, LevelText, METADATA_VERSION};
use crate::model::Id;
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "old-metadata-version", severity: Severity::Warning },
    title: "A metadata.version that Kafka 4.x does not start on",
    says: ["metadata.version is too old for Kafka 4.x", "metadata.versions are too old for Kafka 4.x"],
    meaning: "Kafka 4.0 and later read metadata.version 3.3-IV3 (7) and newer. On an older one no node starts.",
    advice: "Raise it on 3.x before you upgrade to 4.x: kafka-features.sh upgrade --metadata 3.9.",
    kafka: "MetadataVersion.MINIMUM_VERSION",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let level = context.image().features().metadata_version();
    if let Some((level, at)) = level.filter(|(level, _)| *level < levels::MINIMUM_4X) {
        if context.parameters.given.release.is_some_and(|release| level < levels::lowest(release)) {
            hits.weigh(Severity::Error);
        }
        hits.headline(format!("no node of Kafka 4.x starts on metadata.version {}", LevelText(level)));
        hits.add(&Id::Feature(METADATA_VERSION.into()), at, format!("{} {}", LevelText(level), context.since(at)));
    }
}
