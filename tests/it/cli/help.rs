//! What the command line says of itself.

use crate::support::project;
use kraftlens::audit::RULES;
use kraftlens::model::{Field, Kind, Type};
use kraftlens::problem::Code;
use serde_json::{Value, json};
use std::fmt::Write as _;

/// `docs/cli.md` is made of the help texts; KRAFTLENS_REWRITE=1 writes it again.
#[test]
fn the_reference_is_what_the_commands_say() {
    let mut page = String::from(
        "# Command reference\n\nEvery command and option, generated from `--help`. For JSON see [json.md](json.md).\n",
    );
    for (words, help) in kraftlens::cli::help_pages() {
        let lines: Vec<&str> = help.lines().map(str::trim_end).collect();
        let _ = write!(page, "\n## {words}\n\n```text\n{}\n```\n", lines.join("\n").trim_end());
    }
    held("docs/cli.md", &page);
}

/// `docs/audit-rules.md` is made of the rules themselves; KRAFTLENS_REWRITE=1 writes it again.
#[test]
fn the_rules_are_what_the_audit_has() {
    let mut page = String::from(
        "# Problem codes\n\nWhat does this code mean, and what should I do? Generated from the rules; \
         `kraftlens explain CODE` prints the same.\n`audit --rule` and `--ignore` take these codes.\n\n\
         | code | severity | finds |\n|---|---|---|\n",
    );
    for rule in RULES {
        let (id, severity, title) = (rule.code.id, rule.code.severity, rule.title);
        let _ = writeln!(page, "| [`{id}`](#{id}) | {severity} | {title} |");
    }
    for rule in RULES {
        let (id, severity, title) = (rule.code.id, rule.code.severity, rule.title);
        let _ = write!(
            page,
            "\n## {id}\n\n**{title}** ({severity})\n\n{}\n\nWhat to do: {}\n\nKafka: {}\n",
            rule.meaning, rule.advice, rule.kafka
        );
    }
    page.push_str(
        "\n## Problems in the files\n\n`audit` also reports damage, and records that are unknown or cannot be \
         applied.\n\n| code | severity | meaning |\n|---|---|---|\n",
    );
    for code in Code::ALL {
        let _ = writeln!(page, "| `{code}` | {} | {} |", code.severity(), code.meaning());
    }
    held("docs/audit-rules.md", &page);
}

/// `docs/fields.md` is made of the object model; KRAFTLENS_REWRITE=1 writes it again.
#[test]
fn the_fields_are_those_of_the_model() {
    let mut page = String::from(
        "# Objects and their fields\n\nWhich fields can I filter, sort and print? \
         Generated from the object model.\n\nThe names are the same in `list`, `cat`, \
         `tree`, `diff`, `history`, JSON and the browser. Any value may be null. Fields with a star are printed as text \
         without `--columns`.\n",
    );
    let table = "\n| field | type | unit | meaning |\n|---|---|---|---|\n";
    let line = |field: &Field| {
        let star = if field.usual { "*" } else { "" };
        let about = field.about.replace('|', "\\|");
        format!("| `{}`{star} | {} | {} | {about} |\n", field.name, field.kind, field.unit)
    };
    let is_origin = |field: &&Field| field.name.starts_with("origin") || field.name == "afterSnapshot";
    for kind in Kind::ALL {
        let fields = kind.fields().filter(|field| !is_origin(field)).map(line);
        let _ = write!(page, "\n## {}\n\n{}\n{table}{}", kind.plural(), kind.about(), fields.collect::<String>());
    }
    let origin = Kind::Topic.fields().filter(is_origin).map(line).collect::<String>();
    let _ = write!(
        page,
        "\n## The record that last set an object\n\nAll but provenance, files and problems have these.\n{table}{origin}"
    );
    held("docs/fields.md", &page);
}

/// `docs/schema/tables.json` is made of the object model; KRAFTLENS_REWRITE=1 writes it again.
#[test]
fn the_schema_of_tables_is_that_of_the_model() {
    let counts = json!({
        "description": "With --count-by: a value under the name of the field, and how many rows have it.",
        "type": "array",
        "items": {"type": "object", "properties": {"count": {"type": "integer"}}, "required": ["count"]},
    });
    let mut page = format!(
        r#"{{
"$schema": "https://json-schema.org/draft/2020-12/schema",
"title": "kraftlens list with --format json",
"description": "With --format jsonl each line is one of the rows or counts. A row has all fields, or those of --columns.",
"type": "object",
"properties": {{
  "version": {{"const": 2}},
  "kind": {{"type": "string"}},
  "rows": {{"type": "array"}},
  "counts": {counts}
}},
"required": ["version", "kind"],
"additionalProperties": false,
"anyOf": [
"#
    );
    let of_kind = |kind: &Kind| {
        let row = format!("#/$defs/{kind}");
        let properties = json!({"kind": {"const": kind.plural()}, "rows": {"items": {"$ref": row}}});
        format!("  {}", json!({ "properties": properties }))
    };
    page.push_str(&Kind::ALL.iter().map(of_kind).collect::<Vec<_>>().join(",\n"));
    page.push_str("\n],\n\"$defs\": {\n");
    let definition = |kind: &Kind| {
        let property = |field: &Field| {
            let mut schema = of_type(field.kind);
            schema["description"] = field.about.into();
            format!("    {:?}: {schema}", field.name)
        };
        let properties: Vec<String> = kind.fields().map(property).collect();
        let about = json!(kind.about());
        format!(
            "  \"{kind}\": {{\"description\": {about}, \"type\": \"object\", \"additionalProperties\": false, \
             \"properties\": {{\n{}\n  }}}}",
            properties.join(",\n")
        )
    };
    page.push_str(&Kind::ALL.iter().map(definition).collect::<Vec<_>>().join(",\n"));
    page.push_str("\n}\n}\n");
    held("docs/schema/tables.json", &page);
}

/// What the values of a type are in JSON.
fn of_type(kind: Type) -> Value {
    let levels = json!({"type": "object", "properties": {"min": {"type": "integer"}, "max": {"type": "integer"}}});
    let list = |element: &str| json!({"type": ["array", "null"], "items": {"type": element}});
    match kind {
        Type::Number | Type::Size => json!({"type": ["integer", "null"]}),
        // NaN and infinities are texts.
        Type::Real => json!({"type": ["number", "string", "null"]}),
        Type::Bool => json!({"type": ["boolean", "null"]}),
        Type::Text | Type::Time | Type::Id => json!({"type": ["string", "null"]}),
        Type::Numbers => list("integer"),
        Type::Texts | Type::Ids => list("string"),
        Type::Range => json!({"anyOf": [levels, {"type": "null"}]}),
        Type::Endpoints | Type::Ranges => json!({"type": "object"}),
        Type::Fields => json!({"type": ["object", "array", "null"]}),
    }
}

/// Holds a page of the docs against what it is made of, or writes it.
fn held(name: &str, page: &str) {
    let path = project().join(name);
    if std::env::var_os("KRAFTLENS_REWRITE").is_some() {
        std::fs::write(&path, page).unwrap();
    }
    let written = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(written == page, "{name} is stale: KRAFTLENS_REWRITE=1 writes it again");
}
