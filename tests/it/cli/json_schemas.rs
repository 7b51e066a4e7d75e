//! JSON output conforms to the schemas in `docs/schema`.

use super::{arg, items, kraftlens};
use crate::support::{all_cases, project, samples, small_trees, sweep, walk};
use regex::Regex;
use serde_json::{Value, json};
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::Path;
use std::sync::{LazyLock, Mutex};

/// A compiled schema. Supports only the JSON Schema keywords that our schemas use, and panics on
/// any other.
struct Schema(Vec<Rule>);

enum Rule {
    /// A file and a pointer into it, compiled on first use because definitions may be recursive.
    Ref(String, String, OnceCell<Schema>),
    Const(Value),
    Enum(Vec<Value>),
    Type(Vec<String>),
    AllOf(Vec<Schema>),
    Tuple(Vec<Schema>),
    AnyOf(Vec<Schema>),
    Properties(BTreeMap<String, Schema>, ExtraKeys),
    Required(Vec<String>),
    Items(Schema),
}

/// The rule for properties that are not listed.
enum ExtraKeys {
    Allowed,
    Forbidden,
    Fit(Schema),
}

/// The JSON pointer of an invalid value, and the keyword that it violates.
type Violation = (String, &'static str);

impl Schema {
    fn read(file: &str) -> Self {
        Self::from_pointer(file, "")
    }

    fn from_pointer(file: &str, pointer: &str) -> Self {
        static READ: Mutex<BTreeMap<String, Value>> = Mutex::new(BTreeMap::new());
        let mut read = READ.lock().unwrap();
        let document = read.entry(file.to_owned()).or_insert_with(|| {
            let path = project().join("docs/schema").join(file);
            serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
        });
        assert_eq!(document["$id"], file, "references between the files need it");
        Self::compile(file, document.pointer(pointer).expect(pointer), false)
    }

    /// A variant lists only the keys that it adds to those of the schema around it.
    fn compile(file: &str, schema: &Value, is_variant: bool) -> Self {
        let compile = |schema: &Value| Self::compile(file, schema, false);
        let has_own_keys = schema.get("properties").is_some();
        let compile_variant = |schema: &Value| Self::compile(file, schema, has_own_keys);
        let is_complete = schema["type"] == "object"
            && !is_variant
            && ["anyOf", "oneOf"].iter().all(|key| schema.get(key).is_none());
        let mut rules = Vec::new();
        for (key, rule) in schema.as_object().unwrap() {
            let list = rule.as_array().map_or(std::slice::from_ref(rule), Vec::as_slice);
            let names = || list.iter().map(|name| name.as_str().unwrap().to_owned()).collect();
            rules.push(match key.as_str() {
                "$schema" | "$id" | "$defs" | "title" | "description" | "x-unstable" => continue,
                "$ref" => {
                    let (other, pointer) = rule.as_str().unwrap().split_once('#').unwrap();
                    Rule::Ref(
                        if other.is_empty() { file } else { other }.into(),
                        pointer.into(),
                        OnceCell::new(),
                    )
                }
                "const" => Rule::Const(rule.clone()),
                "enum" => Rule::Enum(list.to_vec()),
                "type" => Rule::Type(names()),
                "allOf" => Rule::AllOf(list.iter().map(compile).collect()),
                "anyOf" | "oneOf" => Rule::AnyOf(list.iter().map(compile_variant).collect()),
                "additionalProperties" if schema.get("properties").is_some() => continue,
                "properties" | "additionalProperties" => {
                    let listed = schema["properties"].as_object().into_iter().flatten();
                    let others = match &schema["additionalProperties"] {
                        Value::Bool(false) => panic!("{file} forbids the keys of later versions"),
                        // Later versions may add keys, but this one must document all that it has.
                        Value::Null if is_complete => ExtraKeys::Forbidden,
                        Value::Null | Value::Bool(true) => ExtraKeys::Allowed,
                        others => ExtraKeys::Fit(compile(others)),
                    };
                    Rule::Properties(
                        listed.map(|(name, rule)| (name.clone(), compile(rule))).collect(),
                        others,
                    )
                }
                "required" => Rule::Required(names()),
                "prefixItems" => Rule::Tuple(list.iter().map(compile).collect()),
                "items" => Rule::Items(compile(rule)),
                other => panic!("the schema uses {other}"),
            });
        }
        Self(rules)
    }

    /// Checks a document against the schema, and against the conventions of docs/json.md.
    fn check(&self, document: &Value) -> Result<(), Violation> {
        self.validate(document)?;
        check_conventions("", document)
    }

    fn validate(&self, value: &Value) -> Result<(), Violation> {
        let require =
            |fits: bool, keyword| if fits { Ok(()) } else { Err((String::new(), keyword)) };
        let prefix_location = |name: &dyn Display, checked: Result<(), Violation>| {
            checked.map_err(|(location, keyword)| (format!("/{name}{location}"), keyword))
        };
        for rule in &self.0 {
            match rule {
                Rule::Ref(file, pointer, schema) => {
                    schema.get_or_init(|| Self::from_pointer(file, pointer)).validate(value)?
                }
                Rule::Const(constant) => require(constant == value, "const")?,
                Rule::Enum(values) => require(values.contains(value), "enum")?,
                Rule::Type(types) => {
                    require(types.iter().any(|name| name == type_of(value)), "type")?
                }
                Rule::AllOf(all) => all.iter().try_for_each(|one| one.validate(value))?,
                Rule::AnyOf(all) => {
                    require(all.iter().any(|one| one.validate(value).is_ok()), "anyOf")?
                }
                Rule::Properties(listed, others) => {
                    for (name, value) in value.as_object().into_iter().flatten() {
                        match (listed.get(name), others) {
                            (Some(schema), _) | (None, ExtraKeys::Fit(schema)) => {
                                prefix_location(name, schema.validate(value))?
                            }
                            (None, ExtraKeys::Forbidden) => {
                                return Err((format!("/{name}"), "additionalProperties"));
                            }
                            (None, ExtraKeys::Allowed) => {}
                        }
                    }
                }
                Rule::Required(names) => {
                    for name in names {
                        prefix_location(name, require(value.get(name).is_some(), "required"))?;
                    }
                }
                Rule::Tuple(schemas) => {
                    for (n, (schema, item)) in
                        schemas.iter().zip(value.as_array().into_iter().flatten()).enumerate()
                    {
                        prefix_location(&n, schema.validate(item))?;
                    }
                }
                Rule::Items(schema) => {
                    for (n, item) in value.as_array().into_iter().flatten().enumerate() {
                        prefix_location(&n, schema.validate(item))?;
                    }
                }
            }
        }
        Ok(())
    }
}

/// The rules that hold for a key wherever it is. Returns the key that breaks one.
fn check_conventions(key: &str, value: &Value) -> Result<(), Violation> {
    static TIME: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"^\d{4}-\d\d-\d\dT\S+Z$").unwrap());
    let is_offset = key.to_lowercase().contains("offset");
    let broken_rule = match value {
        Value::Number(number) if is_offset && number.as_i64() == Some(-1) => "-1 as an offset",
        Value::String(text) if TIME.is_match(text) && text.len() != 24 => "no milliseconds",
        Value::String(_) if key == "command" => "a command as text",
        Value::Object(_) | Value::Array(_) if key == "node" => "not an ID",
        Value::Object(_) if key == "nodes" => "not an ID",
        Value::Array(items) => return items.iter().try_for_each(|it| check_conventions(key, it)),
        // These are Kafka's own records and files.
        Value::Object(_) if key == "data" || key == "content" => return Ok(()),
        Value::Object(fields) => {
            return fields.iter().try_for_each(|(key, value)| check_conventions(key, value));
        }
        _ => return Ok(()),
    };
    Err((key.to_owned(), broken_rule))
}

fn type_of(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(n) if n.is_f64() => "number",
        Value::Number(_) => "integer",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn histories_fit_their_schema() {
    let schema = Schema::read("history.json");
    let mut events = 0;
    for golden in sweep::one_in(8, small_trees()) {
        // Without an object, `history` covers the whole cluster.
        for object in ["", "broker:1", "topic:orders", "voters", "epoch-leaders", "static-configs"]
        {
            let path = arg(&golden.sample);
            let history = |format| {
                let args = ["history", path, "--format", format].into_iter();
                kraftlens(args.chain(Some(object).filter(|object| !object.is_empty()))).out
            };
            // A sample may never have had this object.
            if object.contains(':')
                && kraftlens(["history", path, object]).err.contains("nothing in these files")
            {
                continue;
            }
            let document: Value = serde_json::from_str(&history("json")).unwrap();
            schema.check(&document).unwrap();
            events += document["events"].as_array().unwrap().len();
            let lines = history("jsonl");
            let lines: Vec<Value> =
                lines.lines().map(|l| serde_json::from_str(l).unwrap()).collect();
            let (gaps, lines): (Vec<_>, Vec<_>) =
                lines.into_iter().partition(|line| line["gap"].is_object());
            assert_eq!(document["gaps"].as_array().unwrap().len(), gaps.len(), "{path}");
            assert_eq!(document["events"], Value::Array(lines), "{path} {object}");
        }
    }
    assert!(events > sweep::quick_or_full(0, 100), "{events} events");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn answers_fit_their_schemas() {
    let nodes = Schema::read("tree.json");
    let audit = Schema::read("audit.json");
    let access = Schema::read("access.json");
    let growth = Schema::read("growth.json");
    let mut dirs = sweep::one_in(8, small_trees().into_iter().map(|tree| tree.sample));
    dirs.push(samples().join("every-record"));
    dirs.push(project().join("tests/data/cases/snapshots/controllers-missing/level-16"));
    for dir in &dirs {
        let path = arg(dir);
        for (schema, args) in [
            (&access, vec!["access", path]),
            (&growth, vec!["growth", path]),
            (&audit, vec!["audit", path]),
            (&nodes, vec!["ls", path, "/", "/*", "/*/*"]),
            (&nodes, vec!["cat", path, "/*/*/*", "/problems/*"]),
            (&nodes, vec!["cat", path, "/nope"]),
            (&nodes, vec!["find", path]),
            (&nodes, vec!["tree", path, "/"]),
        ] {
            let mut args = args;
            args.extend(["--format", "json"]);
            let ran = kraftlens(&args);
            let answer: Value = serde_json::from_str(&ran.out).unwrap();
            let checked = schema.check(&answer);
            assert_eq!(checked, Ok(()), "{args:?}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn diagnoses_of_all_cases_fit_their_schema() {
    let schema = Schema::read("audit.json");
    let clusters = ["kafka-3.3.2-static", "kafka-3.9.2-static", "kafka-4.4.0-dynamic"]
        .map(|name| samples().join(name));
    let paths = sweep::one_in(10, all_cases().into_iter().chain(clusters));
    for (path, command) in paths.into_iter().zip(["audit", "info", "verify"].iter().cycle()) {
        assert_valid_check(command, &path);
    }
    let compared = super::run_json(&["verify", "tests/data/cases/segments/log-starts-above-zero"]);
    assert_eq!(schema.check(&compared), Ok(()));
}

/// Runs `info`, `audit` or `verify`, and checks its document.
#[track_caller]
pub(super) fn assert_valid_check(command: &str, path: &Path) {
    thread_local!(static SCHEMA: Schema = Schema::read("audit.json"));
    let answer = super::run_json(&[command, arg(path)]);
    let checked = SCHEMA.with(|schema| schema.check(&answer));
    assert_eq!(checked, Ok(()), "{command} {}", path.display());
    items(&answer["clusters"]).iter().for_each(check_steps);
}

fn begins_with_condition(text: &str) -> bool {
    let first_word = text.split(' ').next().unwrap().to_lowercase();
    ["if", "once", "unless", "when"].contains(&first_word.as_str())
}

/// The general advice for a code becomes a step without `onlyIf`. Not every code has a saved input.
#[test]
fn general_advice_begins_with_something_that_is_always_done() {
    let explained = super::run_json(&["explain"]);
    for list in ["rules", "reading"] {
        let explanations = items(&explained[list]);
        assert!(!explanations.is_empty(), "{list}");
        for explanation in explanations {
            let advice = explanation["advice"].as_str().unwrap();
            assert!(!begins_with_condition(advice), "{explanation}");
        }
    }
}

/// A step has `onlyIf` exactly if people read a condition in it, and its `nodes` are IDs.
#[track_caller]
fn check_steps(cluster: &Value) {
    for step in items(&cluster["plan"]["steps"]) {
        let summary = step["summary"].as_str().unwrap();
        let action = &step["action"];
        if let Some(condition) = step["onlyIf"]["summary"].as_str() {
            assert!(summary.starts_with(condition), "{step}");
        } else {
            assert!(!begins_with_condition(summary), "{step}");
        }

        if action["kind"] == "stop" || action["kind"] == "start" {
            let indexes = items(&action["copies"]).iter().map(|it| it.as_u64().unwrap() as usize);
            let ids = indexes.filter_map(|index| cluster["copies"][index]["nodeId"].as_i64());
            assert_eq!(action["nodes"], json!(Vec::from_iter(ids)), "{step}");
        }
    }
}

#[test]
fn an_unclean_election_has_a_condition() {
    let cluster = super::only_cluster(&["audit", "tests/data/cases/partitions/offline"]);
    let mut steps = items(&cluster["plan"]["steps"]).iter();
    let orders_1 = [json!("orders"), json!("--partition"), json!("1")];
    let is_for_orders_1 = |argv: &Value| argv.as_array().is_some_and(|it| it.ends_with(&orders_1));
    let election = steps.find(|step| is_for_orders_1(&step["command"]["argv"])).unwrap();
    assert_eq!(election["onlyIf"]["kind"], "dangerous");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_commands_accept_the_objects_of_problems() {
    let cluster = super::only_cluster(&["audit", "sample-snapshots/demo"]);
    let problem = &cluster["problems"][0];
    assert_eq!(problem["code"], "broker-down");
    assert_eq!(problem["subjects"]["objects"][0]["object"], "broker:2");

    for problem in items(&cluster["problems"]) {
        let Some(object) = problem["subjects"]["objects"][0]["object"].as_str() else { continue };
        let ran = kraftlens(["history", "sample-snapshots/demo/controller-3001", object]);
        assert_eq!(ran.status, 0, "{object}: {}", ran.err);
    }
}

#[test]
fn every_answer_from_a_state_has_the_envelope() {
    let path = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";
    let expected = super::only_cluster(&["info", path]);
    assert_eq!(expected["source"]["nodeId"], 3001);
    for command in [
        "list topics",
        "ls",
        "access",
        "history",
        "history broker:1",
        "growth",
        "whatif",
        "preflight 4.4",
    ] {
        let mut args: Vec<&str> = command.split(' ').collect();
        args.insert(1, path);
        let answer = super::run_json(&args);
        assert!(answer["caveats"].is_array(), "{command}");
        for key in ["source", "damage", "gaps", "contradictions"] {
            assert_eq!(answer[key], expected[key], "{command}: {key}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_problem_needs_its_promised_keys() {
    let schema = Schema::from_pointer("audit.json", "/$defs/ProblemEntry");
    let problem = &super::only_cluster(&["audit", "sample-snapshots/demo"])["problems"][0];
    assert_eq!(schema.check(problem), Ok(()));
    for key in ["severity", "code", "summary", "subjects", "fixes", "nodes", "symptoms"] {
        let mut incomplete = problem.clone();
        incomplete.as_object_mut().unwrap().remove(key);
        assert_eq!(schema.check(&incomplete), Err((format!("/{key}"), "required")));
    }
}

#[test]
fn broken_conventions_are_detected() {
    for document in [
        json!({"rows": [{"originOffset": -1}]}),
        json!({"time": "2026-01-01T00:00:00Z"}),
        json!({"command": "kraftlens recover"}),
        json!({"nodes": [{"path": "/"}]}),
    ] {
        assert!(check_conventions("", &document).is_err(), "{document}");
    }
    assert_eq!(check_conventions("", &json!({"leader": -1, "data": {"offset": -1}})), Ok(()));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn preflights_fit_their_schema() {
    let schema = Schema::read("preflight.json");
    let mut dirs = sweep::one_in(8, small_trees().into_iter().map(|tree| tree.sample));
    dirs.push(project().join("tests/data/cases/upgrades/blocked-by-old-controllers"));
    dirs.push(project().join("tests/data/cases/brokers/gone-but-registered"));
    for dir in &dirs {
        for tokens in [
            &["4.4"][..],
            &["3.3", "--downgrade"],
            &["4.2", "--decommission", "3000", "--unregister", "1"],
            &["group.version=-1", "no.such=1", "--voters", "1,2"],
        ] {
            let mut args = vec!["preflight", arg(dir), "--format", "json"];
            args.extend(tokens);
            let ran = kraftlens(&args);
            let answer: Value = serde_json::from_str(&ran.out).unwrap();
            assert_eq!(schema.check(&answer), Ok(()), "{args:?}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn clusters_without_parts_fit_their_schema() {
    let schema = Schema::read("whatif.json");
    for golden in sweep::one_in(8, small_trees()) {
        let path = arg(&golden.sample);
        let brokers =
            kraftlens(["list", "brokers", path, "--columns", "id", "--format", "jsonl"]).out;
        for line in brokers.lines() {
            let id = serde_json::from_str::<Value>(line).unwrap()["id"].to_string();
            let ran = kraftlens(["whatif", path, &id, "--format", "json"]);
            let answer: Value = serde_json::from_str(&ran.out).unwrap();
            assert_eq!(schema.check(&answer), Ok(()), "{path} without {id}");
        }
        let answer: Value =
            serde_json::from_str(&kraftlens(["whatif", path, "--format", "json"]).out).unwrap();
        assert_eq!(schema.check(&answer), Ok(()), "{path}");
        assert!(answer["answers"].as_array().unwrap().len() >= brokers.lines().count(), "{path}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn tables_fit_their_schema() {
    let schema = Schema::read("tables.json");
    for sample in ["every-record", "static-configs", "kafka-4.4.0-dynamic/controller-3001"] {
        let path = samples().join(sample);
        for kind in sweep::one_in(3, kraftlens::internal::model::Kind::tables()) {
            let list = |more: &[&str]| {
                let mut args = vec!["list", kind.plural(), arg(&path)];
                args.extend(more);
                kraftlens(&args).out
            };
            let document: Value = serde_json::from_str(&list(&["--format", "json"])).unwrap();
            assert_eq!(schema.check(&document), Ok(()), "{sample} {kind}");
            // Each jsonl line equals a row of the JSON document, and has every field.
            let mut names: Vec<&str> = kind.fields().map(|field| field.name).collect();
            names.sort_unstable();
            let lines = list(&["--format", "jsonl"]);
            let mut rows = document["rows"].as_array().unwrap().iter();
            for line in lines.lines() {
                let line: Value = serde_json::from_str(line).unwrap();
                assert_eq!(Some(&line), rows.next());
                let mut keys: Vec<&str> = line.as_object().unwrap().keys().map(|k| &**k).collect();
                keys.sort_unstable();
                assert_eq!(keys, names);
            }
            assert_eq!(rows.next(), None);
            let first = kind.fields().next().unwrap().name;
            let counts = list(&["--count-by", first, "--format", "json"]);
            let counts: Value = serde_json::from_str(&counts).unwrap();
            assert_eq!(schema.check(&counts), Ok(()), "{sample} {kind}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn lines_of_records_fit_their_schema() {
    let schema = Schema::read("records.json");
    let mut lines = BTreeMap::new();
    let mut shapes = BTreeMap::new();
    for dir in [samples(), project().join("tests/data/dump-log")] {
        let files = walk(&dir).into_iter().filter(|file| {
            let name = file.to_str().unwrap();
            !crate::support::is_large(file)
                && (name.ends_with(".log") || name.ends_with(".checkpoint"))
        });
        for file in files {
            let ran = kraftlens(["records", arg(&file), "--format", "jsonl"]);
            for line in ran.out.lines() {
                let line: Value = serde_json::from_str(line).unwrap();
                let kind = line["kind"].as_str().unwrap().to_owned();
                *lines.entry(kind).or_insert(0) += 1;
                // Thousands of lines have the same shape, so check only the first few of each.
                let keys: Vec<String> = line.as_object().unwrap().keys().cloned().collect();
                let shape_count = shapes.entry((
                    keys,
                    line["type"].to_string(),
                    line["data"]["version"].to_string(),
                ));
                let shape_count = shape_count.or_insert(0);
                *shape_count += 1;
                if *shape_count < 10 {
                    assert_eq!(schema.check(&line), Ok(()), "{}", file.display());
                }
            }
        }
    }
    // Every kind of line occurred. Faults and problems come from the odd logs in tests/data/dump-log.
    assert_eq!(lines.len(), 4);
    assert!(lines["record"] > 2500 && lines["fault"] > 2, "{lines:?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn jsonl_lines_equal_json_nodes() {
    let sample = samples().join("static-configs");
    let document = kraftlens(["tree", arg(&sample), "/", "--format", "json"]).out;
    let document: Value = serde_json::from_str(&document).unwrap();
    let lines = kraftlens(["tree", arg(&sample), "/", "--format", "jsonl"]).out;
    let lines: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert!(lines.len() > 900);
    assert_eq!(document["entries"].as_array().unwrap(), &lines);
}

/// Tests the validator itself.
#[test]
fn schema_violations_are_detected() {
    let schema = Schema::read("tree.json");
    let source = &super::run_json(&["ls", arg(&samples().join("static-configs"))])["source"];
    for (answer, location, keyword) in [
        (r#""version":2,"entries":[]"#, "/version", "const"),
        (r#""version":1"#, "/entries", "required"),
        (r#""version":1,"entries":[],"more":0"#, "/more", "additionalProperties"),
        (
            r#""version":1,"entries":[{"path":1,"kind":"root","directory":true}]"#,
            "/entries/0/path",
            "type",
        ),
        (
            r#""version":1,"entries":[{"path":"/","kind":"topic"}]"#,
            "/entries/0/directory",
            "required",
        ),
    ] {
        let answer = format!(
            r#"{{"source":{source},"gaps":[],"contradictions":[],"damage":[],"caveats":[],{answer}}}"#
        );
        let checked = schema.check(&serde_json::from_str(&answer).unwrap());
        assert_eq!(checked, Err((location.to_owned(), keyword)), "{answer}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn differences_fit_their_schema() {
    let schema = Schema::read("diff.json");
    let sample = |name: &str| samples().join(name);
    let dynamic = sample("kafka-4.4.0-dynamic/controller-3001");
    let every = sample("every-record");
    let static_configs = sample("static-configs");
    let mut kinds = std::collections::BTreeSet::new();
    let marked = sample("marked-controllers");
    let unmarked = marked.join("option-g");
    let marked = marked.join("option-a-and-g");
    for (before, after) in [(&dynamic, &every), (&every, &static_configs), (&unmarked, &marked)] {
        for more in [&[][..], &["--exact"], &["--only", "image"]] {
            let diff = |format: &str| {
                let mut args = vec!["diff", arg(before), arg(after), "--format", format];
                args.extend(more);
                kraftlens(&args)
            };
            let document = diff("json");
            assert_eq!(
                document.status,
                if [before, after].contains(&&every) { 2 } else { 1 },
                "{}",
                document.err
            );
            let document: Value = serde_json::from_str(&document.out).unwrap();
            assert_eq!(schema.check(&document), Ok(()), "{more:?}");
            let changes = document["changes"].as_array().unwrap();
            let rated = changes.iter().filter(|change| {
                // Only the risk of such a change is open.
                change["unrated"].is_null() || change["possibleRisks"].is_array()
            });
            assert_eq!(document["total"], rated.count());
            let lines = diff("jsonl").out;
            let lines: Vec<Value> =
                lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
            assert_eq!(&lines, changes);
            for line in &lines {
                kinds.insert(line["kind"].as_str().unwrap().to_owned());
            }
        }
    }
    let all = kraftlens::internal::model::Kind::ALL.iter().filter(|kind| kind.appears_in_diffs());
    let missing: Vec<_> =
        all.map(|kind| kind.name()).filter(|kind| !kinds.contains(*kind)).collect();
    // No sample holds a token.
    assert_eq!(missing, ["token"]);
}
