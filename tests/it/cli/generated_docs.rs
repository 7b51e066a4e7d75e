//! The generated reference pages and schemas in `docs/` are up to date.

use crate::support::project;
use kraftlens::internal::base::problem::Code;
use kraftlens::internal::diagnosis::rule_runner::RULES;
use kraftlens::internal::diff::{RiskCode, RiskLevel};
use kraftlens::internal::model::{Field, FieldType, Kind};
use serde_json::{Value, json};
use std::fmt::Write as _;

/// `docs/cli.md` is generated from the help texts; KRAFTLENS_REWRITE=1 regenerates it.
#[test]
fn cli_reference_is_current() {
    let mut page = String::from(
        "# Command reference\n\nEvery command and option, generated from `--help`. For JSON see \
         [json.md](json.md).\n",
    );
    for (command, help) in kraftlens::internal::cli::help_pages() {
        let lines: Vec<&str> = help.lines().map(str::trim_end).collect();
        let _ = write!(page, "\n## {command}\n\n```text\n{}\n```\n", lines.join("\n").trim_end());
    }
    check_generated("docs/cli.md", &page);
}

/// `docs/audit-rules.md` is generated from the rules; KRAFTLENS_REWRITE=1 regenerates it.
#[test]
fn rule_reference_is_current() {
    let mut page = String::from(
        "# Problem codes\n\n\
         What does this code mean, and what should I do? Generated from the rules; `kraftlens \
         explain CODE` prints the same.\n\
         `audit --only` and `--ignore` take these codes.\n\n\
         | code | finds |\n\
         |---|---|\n",
    );
    for rule in RULES {
        let id = rule.code.id;
        let title = rule.title;
        let _ = writeln!(page, "| [`{id}`](#{id}) | {title} |");
    }
    for rule in RULES {
        let id = rule.code.id;
        let title = rule.title;
        let _ = write!(
            page,
            "\n## {id}\n\n**{title}**\n\n{}\n\nWhat to do: {}\n\nKafka: {}\n",
            rule.meaning,
            rule.advice.replace('\n', " "),
            rule.kafka_references
        );
    }
    page.push_str(
        "\n\
         ## Problems in the files\n\n\
         `audit` also reports damage, and records that are unknown or cannot be applied.\n\n\
         | code | meaning |\n\
         |---|---|\n",
    );
    for code in Code::ALL {
        let _ = writeln!(page, "| `{code}` | {} |", code.description());
    }
    check_generated("docs/audit-rules.md", &page);
}

/// `docs/risks.md` is generated from the risk codes; KRAFTLENS_REWRITE=1 regenerates it.
#[test]
fn risk_reference_is_current() {
    let mut page = String::from(
        "# Risk codes\n\n\
         Which changes does [`diff`](diff.md#risks) call risky, and why? Generated from the \
         codes, which `--fail-on`, `--only` and `--ignore` take.\n",
    );
    let sections = [
        (RiskLevel::High, "## High\n\n| code | why it matters | threshold |\n|---|---|---|"),
        (RiskLevel::Medium, "## Medium\n\n| code | why it matters |\n|---|---|"),
        (RiskLevel::Low, "## Low\n\n| code | why it matters |\n|---|---|"),
    ];
    for (level, heading) in sections {
        let _ = writeln!(page, "\n{heading}");
        for code in RiskCode::ALL.into_iter().filter(|code| code.level() == level) {
            let (initial, rest) = code.reason().split_at(1);
            let _ = write!(page, "| `{code}` | {}{rest} |", initial.to_uppercase());
            if let Some(threshold) = code.threshold() {
                let _ = write!(page, " {threshold} |");
            }
            page.push('\n');
        }
    }
    check_generated("docs/risks.md", &page);
}

/// `docs/fields.md` is generated from the object model; KRAFTLENS_REWRITE=1 regenerates it.
#[test]
fn field_reference_is_current() {
    let mut page = String::from(
        "# Objects and their fields\n\n\
         Which fields can I filter, sort and print? Generated from the object model.\n\n\
         The names are the same in `list`, `cat`, `tree`, `diff`, `history`, JSON and the \
         browser. Filters also take Kafka's terms, such as `state = fenced` and \
         `underReplicated`. Any value may be null. Fields with a star are printed as text without \
         `--columns`. [A few](queries.md#columns-of-neighbors) are printed only with it, in any format.\n",
    );
    let table = "\n| field | type | unit | meaning |\n|---|---|---|---|\n";
    let line = |field: &Field| {
        let star = if field.is_default_column { "*" } else { "" };
        let about = field.description.replace('|', "\\|");
        format!("| `{}`{star} | {} | {} | {about} |\n", field.name, field.value_type, field.unit)
    };
    let is_origin =
        |field: &&Field| field.name.starts_with("origin") || field.name == "afterSnapshot";
    for kind in Kind::tables() {
        let fields = kind.fields().filter(|field| !is_origin(field));
        let fields = fields.chain(kind.extra_fields()).map(line);
        let _ = write!(
            page,
            "\n## {}\n\n{}\n{table}{}",
            kind.plural(),
            kind.description(),
            fields.collect::<String>()
        );
    }
    let origin = Kind::Topic.fields().filter(is_origin).map(line).collect::<String>();
    let _ = write!(
        page,
        "\n## The record that last set an object\n\nAll but provenance, files and problems have \
         these.\n{table}{origin}"
    );
    check_generated("docs/fields.md", &page);
}

/// `docs/schema/tables.json` is generated from the object model; KRAFTLENS_REWRITE=1 regenerates
/// it.
#[test]
fn table_schema_is_current() {
    let counts = json!({
        "description": "With --count-by, --sum, --min or --max: the values of a group \
            under the names of their fields, how many rows it has, and its totals.",
        "type": "array",
        "items": {"type": "object", "properties": {"count": {"type": "integer"}},
            "required": ["count"], "additionalProperties": true},
    });
    let mut page = format!(
        r#"{{
"$schema": "https://json-schema.org/draft/2020-12/schema",
"$id": "tables.json",
"title": "kraftlens list with --format json",
"description": "With --format jsonl each line is one of the rows or counts. A row has all fields, or those of --columns.",
"type": "object",
"properties": {{
  "version": {{"const": 1}},
  "kind": {{"type": "string"}},
  "source": {{"$ref": "history.json#/$defs/CopyIdentity"}},
  "gaps": {{"type": "array", "items": {{"$ref": "history.json#/$defs/Gap"}}}},
  "contradictions": {{"type": "array", "items": {{"$ref": "history.json#/$defs/Contradiction"}}}},
  "caveats": {{"type": "array", "items": {{"$ref": "history.json#/$defs/Caveat"}}}},
  "damage": {{"type": "array", "items": {{"$ref": "history.json#/$defs/Damage"}}}},
  "rows": {{"type": "array"}},
  "counts": {counts}
}},
"required": ["version", "kind", "source", "gaps", "contradictions", "damage", "caveats"],
"anyOf": [
  {{"properties": {{"kind": {{"const": "kinds"}}}}, "required": ["counts"]}},
"#
    );
    let kind_schema = |kind: Kind| {
        let row = format!("#/$defs/{kind}");
        let properties =
            json!({"kind": {"const": kind.plural()}, "rows": {"items": {"$ref": row}}});
        format!("  {}", json!({ "properties": properties }))
    };
    page.push_str(&Kind::tables().map(kind_schema).collect::<Vec<_>>().join(",\n"));
    page.push_str("\n],\n\"$defs\": {\n");
    let definition = |kind: &Kind| {
        let property = |field: &Field| {
            let mut schema = match (kind, field.name) {
                (Kind::Problem, "subjects") => nullable_reference("ProblemSubjects"),
                (Kind::Problem, "fixes") => {
                    json!({"type": ["array", "null"], "items": {"$ref": "audit.json#/$defs/Fix"}})
                }
                _ => json_type(field.value_type),
            };
            schema["description"] = field.description.into();
            format!("    {:?}: {schema}", field.name)
        };
        let properties: Vec<String> = kind.fields().map(property).collect();
        let about = json!(kind.description());
        format!(
            "  \"{kind}\": {{\"description\": {about}, \"type\": \"object\", \
             \"properties\": {{\n\
             {}\n  \
             }}}}",
            properties.join(",\n")
        )
    };
    page.push_str(&Kind::ALL.iter().map(definition).collect::<Vec<_>>().join(",\n"));
    page.push_str("\n}\n}\n");
    check_generated("docs/schema/tables.json", &page);
}

/// The JSON schema of a field type.
fn nullable_reference(name: &str) -> Value {
    json!({"anyOf": [{"$ref": format!("audit.json#/$defs/{name}")}, {"type": "null"}]})
}

fn json_type(kind: FieldType) -> Value {
    let levels = json!({
        "type": "object",
        "properties": {"min": {"type": "integer"}, "max": {"type": "integer"}}
    });
    let list = |element: &str| json!({"type": ["array", "null"], "items": {"type": element}});
    match kind {
        FieldType::Number | FieldType::Size => json!({"type": ["integer", "null"]}),
        // NaN and infinities are strings.
        FieldType::Real => json!({"type": ["number", "string", "null"]}),
        FieldType::Bool => json!({"type": ["boolean", "null"]}),
        FieldType::Text | FieldType::Time | FieldType::Uuid => json!({"type": ["string", "null"]}),
        FieldType::Numbers => list("integer"),
        FieldType::Texts | FieldType::Uuids => list("string"),
        FieldType::LevelRange => json!({"anyOf": [levels, {"type": "null"}]}),
        FieldType::Endpoints | FieldType::FeatureRanges => json!({"type": "object"}),
        FieldType::Fields => json!({"type": ["object", "array", "null"]}),
    }
}

/// Compares a file with its generated content. With KRAFTLENS_REWRITE set, writes the file first.
pub(crate) fn check_generated(name: &str, page: &str) {
    let path = project().join(name);
    if std::env::var_os("KRAFTLENS_REWRITE").is_some() {
        std::fs::write(&path, page).unwrap();
    }
    let written = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(written == page, "{name} is stale: KRAFTLENS_REWRITE=1 regenerates it");
}
