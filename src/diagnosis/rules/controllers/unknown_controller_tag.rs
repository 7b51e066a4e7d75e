use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("unknown-controller-tag",
    Severity::Warning, Check::State(check), {
    title: "Controller registrations with an unknown tagged field",
    summary: SummaryTemplate::WithCount(
        "controller registration(s) {has a tagged field|have tagged fields} that no known \
         release writes",
    ),
    meaning:
        "A fork of Kafka may use this field to mark the controller as decommissioned. Stock Kafka \
         skips the field and leaves it out of snapshots, so it is lost with the next snapshot.",
    advice:
        "Ask the fork's maintainers what the field means. If it decommissions a controller that is \
         no longer a voter, decommission that controller again with the fork's current version.",
    kafka_references: "RegisterControllerRecord, KAFKA-20395",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    for controller in image.cluster().controllers().values() {
        let Some(record) = image.records().controller_record(controller.registration) else {
            continue;
        };
        let tags = record
            .unknown_tags
            .iter()
            .map(|(tag, bytes)| format!("tag {tag} ({} bytes)", bytes.len()))
            .join(", ");
        if !tags.is_empty() {
            violations.add(Id::Controller(controller.id), controller.registration, tags);
        }
    }
}
