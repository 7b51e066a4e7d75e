use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("unknown-controller-tag",
    Severity::Warning, Check::State(check), {
    title: "Controller registrations with an unknown tagged field",
    summary: SummaryTemplate::WithCount(
        "controller registration(s) {has a tagged field|have tagged fields} that no known \
         release writes",
    ),
    meaning:
        "A fork may have decommissioned the controller in this way. Stock Kafka skips the field \
         and does not write it into its snapshots, so it is lost with the next one.",
    advice:
        "Ask whoever maintains the fork what the field means. If it decommissions a controller \
         that is no longer a voter, do that again with the fork's current version.",
    kafka_references: "RegisterControllerRecord, KAFKA-20395",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    if image.features().confluent_feature().is_some() {
        return;
    }
    for controller in image.cluster().controllers().values() {
        let Some(record) = image.records().controller_record(controller.registration) else {
            continue;
        };
        let tags = record
            .unknown_tags
            .iter()
            .map(|(tag, bytes)| format!("tag {tag} of {} bytes", bytes.len()))
            .join(", ");
        if !tags.is_empty() {
            violations.add(Id::Controller(controller.id), controller.registration, tags);
        }
    }
}
