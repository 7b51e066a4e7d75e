use crate::diagnosis::rules::framework::*;
use crate::kafka::secrets::reportable_flaws;
use crate::log::java_text::FlawKind;

pub(crate) const RULE: Rule = rule!("repeated-config", Severity::Info, Check::State(check), {
    title: "Keys that are set more than once in a server.properties",
    summary: SummaryTemplate::WithCount("key(s) {is|are} set more than once in server.properties"),
    meaning:
        "Kafka uses the last line that sets a key, and ignores the earlier ones without a warning. \
         Scripts that append their settings to a template rely on that, but an edit of an earlier \
         line has no effect.",
    advice: "No action is needed if the last value is the intended one.",
    kafka_references: "Utils.loadProps",
    properties: [NeedsStaticConfigs, AdviceOnlyInspects],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut places_by_key: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for file in context.open_files(NodeSet::All, violations) {
        for flaw in reportable_flaws(file) {
            if flaw.kind == FlawKind::Overridden {
                let place = format!("{} (line {})", file.path.display(), flaw.line);
                places_by_key.entry(flaw.key).or_default().push(place);
            }
        }
    }

    for (key, places) in places_by_key {
        let detail = format!("a later line overrides it in {}", violations.join_names(&places));
        violations.add_subject(Subject::new(SubjectId::Setting(key)), None, detail);
    }
}
