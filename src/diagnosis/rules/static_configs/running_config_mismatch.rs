use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::{self, ALLOW_EVERYONE_KEY, SUPER_USERS_KEY};
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_in_file};
use crate::log::ServerProperties;

pub(crate) const RULE: Rule = rule!("running-config-mismatch", Severity::Warning, Check::State(check), {
    title: "Nodes that run with other static configs than their server.properties",
    summary: SummaryTemplate::WithCount(
        "static config(s) {differs|differ} between server.properties and the running nodes"
    ),
    meaning:
        "The output of kafka-configs.sh shows that a node runs with another static value than \
         its server.properties has. Either the file was edited after the node started, and the \
         next restart will apply it, or the node is started with `--override`. The output has no \
         date, so the node may also have restarted since then. Secrets and values from a config \
         provider are not compared.",
    advice:
        "Find out which value is intended before the node restarts. If it has restarted already, \
         run kafka-configs.sh again.",
    kafka_references: "Kafka.getPropsFromArgs, ConfigHelper.describeConfigs",
    properties: [NeedsStaticConfigs, AdviceOnlyInspects],
});

const CAUSE: &str =
    "Either the file was edited after the node started, or the node is started with --override.";

/// What a file or a section shows of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Shown<'a> {
    Unset,
    /// It is set, and its value must not or cannot be shown.
    Hidden,
    Value(&'a str),
}

impl<'a> Shown<'a> {
    /// `None` for a key that an excerpt lacks.
    fn of(configs: &'a ServerProperties, key: &str) -> Option<Self> {
        let Some(value) = configs.get(key) else {
            return configs.is_complete().then_some(Self::Unset);
        };
        let is_hidden = is_masked_or_from_provider(Some(value)) || is_secret_in_file(configs, key);
        Some(if is_hidden { Self::Hidden } else { Self::Value(value) })
    }

    fn describe(self) -> &'a str {
        match self {
            Self::Unset => "not set",
            Self::Hidden => "set",
            Self::Value("") => "empty",
            Self::Value(value) => value,
        }
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut nodes_by_mismatch: BTreeMap<_, Vec<i32>> = BTreeMap::new();
    for file in context.open_files_with_sections(violations) {
        let Some((id, section)) = file.node_id().zip(file.described()) else { continue };
        let keys: BTreeSet<&str> = file.entries().chain(section.entries()).map(|it| it.0).collect();
        for key in keys {
            if let Some(running) = Shown::of(section, key)
                && let Some(written) = Shown::of(file, key)
                && differs(key, running, written)
            {
                nodes_by_mismatch.entry((key, running, written)).or_default().push(id);
            }
        }
    }

    let mut reported = Vec::new();
    for ((key, running, written), mut ids) in nodes_by_mismatch {
        ids.sort_unstable();
        let [running, written] = [running, written].map(Shown::describe);
        let nodes = join_with_noun("node", &ids);
        let values = format!("{running} on running {nodes}, but {written} in server.properties");
        let subject = Subject::new(SubjectId::Setting(key.to_owned()))
            .with_value(format!("{written} on {}", ids.iter().join(",")));
        if violations.add_subject(subject, None, format!("it is {values}")) {
            reported.push((key, values));
        }
    }

    if let [(key, values)] = reported.as_slice() {
        violations.set_full_summary_if_one(format!("{key} is {values}"));
        return violations.set_explanation(CAUSE.to_owned());
    }
    for (key, values) in reported {
        violations.add_list_item(format!("{key}: {values}"));
    }
    violations.add_note(CAUSE);
}

fn differs(key: &str, running: Shown<'_>, written: Shown<'_>) -> bool {
    // Start scripts pass these with --override, so that all nodes can share one file.
    if key == "broker.id" || (written == Shown::Unset && configs::is_node_specific(key)) {
        return false;
    }
    let Some(known) = configs::definition(ConfigResourceType::BROKER, key) else {
        // Kafka shows only whether such a key is set. Another one may be a part of a secret.
        let is_of_authorizer = [ALLOW_EVERYONE_KEY, SUPER_USERS_KEY].contains(&key);
        return is_of_authorizer && (running == Shown::Unset) != (written == Shown::Unset);
    };

    match (running, written) {
        (Shown::Value(one), Shown::Value(other)) => known.canonical(one) != known.canonical(other),
        (Shown::Value(value), Shown::Unset) | (Shown::Unset, Shown::Value(value)) => {
            !known.is_default(value)
        }
        (Shown::Hidden, Shown::Unset) | (Shown::Unset, Shown::Hidden) => true,
        _ => false,
    }
}
