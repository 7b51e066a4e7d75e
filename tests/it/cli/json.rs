//! JSON answers have the documented shapes.

use super::{arg, kraftlens};
use crate::support::{project, samples, small_trees, walk};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// Holds a value against a schema: the part of JSON Schema that ours use, and an error at any other.
#[derive(Clone)]
struct Schema(Arc<Value>);

impl Schema {
    fn read(name: &str) -> Self {
        static READ: Mutex<BTreeMap<String, Schema>> = Mutex::new(BTreeMap::new());
        let mut read = READ.lock().unwrap();
        let schema = read.entry(name.to_owned()).or_insert_with(|| {
            let path = project().join("docs/schema").join(name);
            Self(Arc::new(serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()))
        });
        schema.clone()
    }

    fn definition(&self, pointer: &str) -> &Value {
        self.0.pointer(pointer).unwrap_or_else(|| panic!("no {pointer}"))
    }

    fn check(&self, value: &Value) -> Result<(), String> {
        self.check_at(&self.0, value, "")
    }

    fn check_at(&self, schema: &Value, value: &Value, at: &str) -> Result<(), String> {
        let wrong = |what: &str| Err(format!("{at}: {} {what}", type_of(value)));
        for (key, rule) in schema.as_object().unwrap() {
            match key.as_str() {
                "$schema" | "$defs" | "title" | "description" => {}
                "$ref" => match rule.as_str().unwrap().split_once('#').unwrap() {
                    ("", own) => self.check_at(self.definition(own), value, at)?,
                    (file, other) => {
                        let file = Self::read(file);
                        file.check_at(file.definition(other), value, at)?;
                    }
                },
                "const" if rule != value => return wrong("is another constant"),
                "enum" if !rule.as_array().unwrap().contains(value) => {
                    return wrong("is not listed");
                }
                "const" | "enum" => {}
                "type" => {
                    let types = rule.as_array().cloned().unwrap_or_else(|| vec![rule.clone()]);
                    if !types.iter().any(|t| t == type_of(value)) {
                        return wrong(&format!("is no {rule}"));
                    }
                }
                "allOf" => {
                    for one in rule.as_array().unwrap() {
                        self.check_at(one, value, at)?;
                    }
                }
                "anyOf" | "oneOf" => {
                    let mut all = rule.as_array().unwrap().iter();
                    if !all.any(|one| self.check_at(one, value, at).is_ok()) {
                        return wrong("fits none");
                    }
                }
                "properties" => self.check_properties(rule, value, at)?,
                "required" => {
                    for name in rule.as_array().unwrap() {
                        if value.get(name.as_str().unwrap()).is_none() {
                            return wrong(&format!("has no {name}"));
                        }
                    }
                }
                "additionalProperties" if rule == &Value::Bool(true) => {}
                "additionalProperties" if rule.is_object() => {
                    for (name, value) in value.as_object().unwrap_or(&Map::new()) {
                        self.check_at(rule, value, &format!("{at}/{name}"))?;
                    }
                }
                "additionalProperties" => {
                    let known = schema["properties"].as_object().unwrap();
                    for name in value.as_object().unwrap_or(&Map::new()).keys() {
                        if !known.contains_key(name) {
                            return wrong(&format!("has {name}"));
                        }
                    }
                }
                "items" => {
                    for (n, item) in value.as_array().unwrap_or(&Vec::new()).iter().enumerate() {
                        self.check_at(rule, item, &format!("{at}/{n}"))?;
                    }
                }
                other => panic!("the schema uses {other}"),
            }
        }
        Ok(())
    }

    fn check_properties(&self, rules: &Value, value: &Value, at: &str) -> Result<(), String> {
        for (name, rule) in rules.as_object().unwrap() {
            if let Some(value) = value.get(name) {
                self.check_at(rule, value, &format!("{at}/{name}"))?;
            }
        }
        Ok(())
    }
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
fn histories_fit_their_schema() {
    let schema = Schema::read("history.json");
    let mut events = 0;
    for golden in small_trees() {
        // Without an object it is the story of the cluster.
        for object in ["", "broker:1", "topic:orders", "voters", "epoch-leaders", "static-configs"] {
            let path = arg(&golden.sample);
            let history = |format| {
                let args = ["history", path, "--format", format].into_iter();
                kraftlens(args.chain(Some(object).filter(|object| !object.is_empty()))).out
            };
            let document: Value = serde_json::from_str(&history("json")).unwrap();
            schema.check(&document).unwrap();
            events += document["events"].as_array().unwrap().len();
            let lines = history("jsonl");
            let lines: Vec<Value> = lines.lines().map(|l| serde_json::from_str(l).unwrap()).collect();
            assert_eq!(document["events"], Value::Array(lines), "{path} {object}");
        }
    }
    assert!(events > 100, "{events} events");
}

#[test]
fn answers_fit_their_schemas() {
    let (nodes, info) = (Schema::read("nodes.json"), Schema::read("info.json"));
    let growth = Schema::read("growth.json");
    let (verify, audit) = (Schema::read("verify.json"), Schema::read("audit.json"));
    let mut folders: Vec<_> = small_trees().into_iter().map(|tree| tree.sample).collect();
    folders.push(samples().join("every-record"));
    folders.push(project().join("tests/cases/BR-29-checkpoint-lost-controllers/level-16"));
    for folder in &folders {
        let path = arg(folder);
        for (schema, args) in [
            (&info, vec!["info", path]),
            (&growth, vec!["growth", path]),
            (&audit, vec!["audit", path]),
            (&verify, vec!["verify", path]),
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
    let several = kraftlens(["info", arg(&samples().join("kafka-4.4.0-dynamic")), "--format", "json"]);
    let answer: Value = serde_json::from_str(&several.out).unwrap();
    assert_eq!(info.check(&answer), Ok(()));
    let copies = answer["copies"].as_array().unwrap();
    assert_eq!(copies.len(), 4);
}

#[test]
fn comparisons_fit_their_schema() {
    let schema = Schema::read("compare.json");
    let cases = project().join("tests/cases");
    for (paths, status) in [
        (vec![samples().join("kafka-4.4.0-dynamic")], 0),
        (vec![samples().join("kafka-3.9.2-static")], 0),
        (vec![cases.join("BR-17-two-histories")], 1),
        (vec![cases.join("BR-08-log-starts-above-zero")], 1),
        (vec![samples().join("static-configs"), cases.join("BR-14-snapshot-inside-a-batch")], 0),
    ] {
        let mut args = vec!["compare", "--format", "json"];
        args.extend(paths.iter().map(|path| arg(path)));
        let ran = kraftlens(&args);
        let answer: Value = serde_json::from_str(&ran.out).unwrap();
        assert_eq!(schema.check(&answer), Ok(()), "{args:?}");
        assert_eq!(ran.status, status, "{args:?}: {}", ran.err);
        // A snapshot ahead of the log has the last record of a copy.
        for copy in answer["copies"].as_array().unwrap() {
            let ahead = copy["snapshot"] == "00000000000000000140-0000000002.checkpoint";
            assert!(!ahead || copy["epoch"] == 2, "{copy}");
        }
    }
}

#[test]
fn carvings_fit_their_schema() {
    let schema = Schema::read("carve.json");
    let folder = tempfile::tempdir().unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let log = std::fs::read(sample.join("00000000000000000000.log")).unwrap();
    // Twice, with a hole of zeros and a wrong CRC in the second, and cut at the end.
    let mut dump = log.clone();
    dump.extend([0; 300]);
    dump.extend(&log[..log.len() - 5]);
    dump[log.len() + 300 + 80] ^= 1;
    let file = folder.path().join("dump");
    std::fs::write(&file, dump).unwrap();
    let out = folder.path().join("out.log");
    let mut args = vec!["carve", arg(&file), "--format"];
    let lines = kraftlens([&args[..], &["jsonl"]].concat()).out;
    args.extend(["json", "--out", arg(&out)]);
    let ran = kraftlens(&args);
    let document: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(schema.check(&document), Ok(()));
    let lines: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(document["items"].as_array().unwrap(), &lines);
    let kinds: std::collections::BTreeSet<_> = lines.iter().map(|l| l["kind"].as_str().unwrap()).collect();
    assert_eq!(kinds.len(), 4, "{kinds:?}");
    // The second copy adds nothing.
    assert_eq!(std::fs::read(&out).unwrap(), log);
    assert_eq!(document["suspects"], 2);
}

#[test]
fn preflights_fit_their_schema() {
    let schema = Schema::read("preflight.json");
    let mut folders: Vec<_> = small_trees().into_iter().map(|tree| tree.sample).collect();
    folders.push(project().join("tests/cases/BR-25-controllers-that-block-an-upgrade"));
    folders.push(project().join("tests/cases/BR-27-brokers-that-are-gone"));
    for folder in &folders {
        for words in [&["4.4"][..], &["3.3", "--downgrade"], &["group.version=-1", "no.such=1", "--voters", "1,2"]] {
            let mut args = vec!["preflight", arg(folder), "--format", "json"];
            args.extend(words);
            let ran = kraftlens(&args);
            let answer: Value = serde_json::from_str(&ran.out).unwrap();
            assert_eq!(schema.check(&answer), Ok(()), "{args:?}");
        }
    }
}

#[test]
fn clusters_without_parts_fit_their_schema() {
    let schema = Schema::read("whatif.json");
    for golden in small_trees() {
        let path = arg(&golden.sample);
        let brokers = kraftlens(["list", "brokers", path, "--columns", "id", "--format", "jsonl"]).out;
        for line in brokers.lines() {
            let id = serde_json::from_str::<Value>(line).unwrap()["id"].to_string();
            let ran = kraftlens(["whatif", path, &id, "--format", "json"]);
            let answer: Value = serde_json::from_str(&ran.out).unwrap();
            assert_eq!(schema.check(&answer), Ok(()), "{path} without {id}");
        }
        let answer: Value = serde_json::from_str(&kraftlens(["whatif", path, "--format", "json"]).out).unwrap();
        assert_eq!(schema.check(&answer), Ok(()), "{path}");
        assert!(answer["answers"].as_array().unwrap().len() >= brokers.lines().count(), "{path}");
    }
}

#[test]
fn log_dirs_fit_their_schema() {
    let schema = Schema::read("disks.json");
    let cases = project().join("tests/cases");
    for folder in [
        samples().join("kafka-4.4.0-dynamic"),
        samples().join("kafka-3.3.2-static"),
        cases.join("BR-35-partition-without-topic-id"),
        cases.join("BR-36-disk-against-metadata"),
        cases.join("BR-38-identity-mismatch"),
        cases.join("BR-38-identity-mismatch/node-1003"),
    ] {
        let ran = kraftlens(["disks", arg(&folder), "--format", "json"]);
        let answer: Value = serde_json::from_str(&ran.out).unwrap();
        assert_eq!(schema.check(&answer), Ok(()), "{}", folder.display());
    }
}

#[test]
fn tables_fit_their_schema() {
    let schema = Schema::read("tables.json");
    for sample in ["every-record", "static-configs", "kafka-4.4.0-dynamic/controller-3001"] {
        let path = samples().join(sample);
        for kind in kraftlens::model::Kind::ALL {
            let list = |more: &[&str]| {
                let mut args = vec!["list", kind.plural(), arg(&path)];
                args.extend(more);
                kraftlens(&args).out
            };
            let document: Value = serde_json::from_str(&list(&["--format", "json"])).unwrap();
            assert_eq!(schema.check(&document), Ok(()), "{sample} {kind}");
            // A line is a row of the document, with every field.
            let names: Vec<&str> = kind.fields().map(|field| field.name).collect();
            let lines = list(&["--format", "jsonl"]);
            let mut rows = document["rows"].as_array().unwrap().iter();
            for line in lines.lines() {
                let line: Value = serde_json::from_str(line).unwrap();
                assert_eq!(Some(&line), rows.next());
                let mut keys: Vec<&str> = line.as_object().unwrap().keys().map(|k| &**k).collect();
                let mut names = names.clone();
                keys.sort_unstable();
                names.sort_unstable();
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
fn lines_of_records_fit_their_schema() {
    let schema = Schema::read("records.json");
    let (mut lines, mut shapes) = (BTreeMap::new(), BTreeMap::new());
    for folder in [samples(), project().join("tests/dump-log")] {
        let files = walk(&folder).into_iter().filter(|file| {
            let name = file.to_str().unwrap();
            !crate::support::is_large(file) && (name.ends_with(".log") || name.ends_with(".checkpoint"))
        });
        for file in files {
            let ran = kraftlens(["records", arg(&file), "--format", "jsonl"]);
            let raw = kraftlens(["records", arg(&file), "--format", "jsonl", "--raw"]);
            for line in raw.out.lines().chain(ran.out.lines()) {
                let line: Value = serde_json::from_str(line).unwrap();
                let kind = line["kind"].as_str().unwrap().to_owned();
                *lines.entry(kind).or_insert(0) += 1;
                // Thousands are alike.
                let keys: Vec<String> = line.as_object().unwrap().keys().cloned().collect();
                let alike = shapes.entry((keys, line["type"].to_string(), line["data"]["version"].to_string()));
                let alike = alike.or_insert(0);
                *alike += 1;
                if *alike < 10 {
                    assert_eq!(schema.check(&line), Ok(()), "{}", file.display());
                }
            }
        }
    }
    // Every kind of line was there, faults and problems in the odd logs.
    assert_eq!(lines.len(), 4);
    assert!(lines["record"] > 5000 && lines["fault"] > 5, "{lines:?}");
}

#[test]
fn a_line_is_a_node_of_the_document() {
    let sample = samples().join("static-configs");
    let document = kraftlens(["tree", arg(&sample), "/", "--format", "json"]).out;
    let document: Value = serde_json::from_str(&document).unwrap();
    let lines = kraftlens(["tree", arg(&sample), "/", "--format", "jsonl"]).out;
    let lines: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert!(lines.len() > 900);
    assert_eq!(document["nodes"].as_array().unwrap(), &lines);
}

/// The checker itself finds what does not fit.
#[test]
fn what_does_not_fit_is_told() {
    let schema = Schema::read("nodes.json");
    for (answer, wrong) in [
        (r#"{"version":1,"nodes":[]}"#, "is another constant"),
        (r#"{"version":2}"#, "has no \"nodes\""),
        (r#"{"version":2,"nodes":[],"more":0}"#, "has more"),
        (r#"{"version":2,"nodes":[{"path":1,"kind":"root","directory":true}]}"#, "is no \"string\""),
        (r#"{"version":2,"nodes":[{"path":"/","kind":"topic"}]}"#, "has no \"directory\""),
    ] {
        let checked = schema.check(&serde_json::from_str(answer).unwrap());
        assert!(checked.clone().is_err_and(|e| e.contains(wrong)), "{answer}: {checked:?}");
    }
}

#[test]
fn differences_fit_their_schema() {
    let schema = Schema::read("diff.json");
    let change = schema.definition("/$defs/Change").clone();
    let sample = |name: &str| samples().join(name);
    let (dynamic, every) = (sample("kafka-4.4.0-dynamic/controller-3001"), sample("every-record"));
    let static_configs = sample("static-configs");
    let mut kinds = std::collections::BTreeSet::new();
    let marked = sample("marked-controllers");
    let (unmarked, marked) = (marked.join("option-g"), marked.join("option-a-and-g"));
    for (before, after) in [(&dynamic, &every), (&every, &static_configs), (&unmarked, &marked)] {
        for more in [&[][..], &["--all"], &["--risk"], &["--only", "image"]] {
            let diff = |format: &str| {
                let mut args = vec!["diff", arg(before), arg(after), "--format", format];
                args.extend(more);
                kraftlens(&args)
            };
            let document = diff("json");
            assert_eq!(document.status, 1, "{}", document.err);
            let document: Value = serde_json::from_str(&document.out).unwrap();
            assert_eq!(schema.check(&document), Ok(()), "{more:?}");
            let changes = document["changes"].as_array().unwrap();
            assert_eq!(document["total"], changes.len());
            let lines = diff("jsonl").out;
            let lines: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
            assert_eq!(&lines, changes);
            for line in &lines {
                assert_eq!(schema.check_at(&change, line, ""), Ok(()));
                kinds.insert(line["kind"].as_str().unwrap().to_owned());
            }
        }
    }
    let all = kraftlens::model::Kind::ALL.iter().filter(|kind| kind.is_compared());
    let missing: Vec<_> = all.map(|kind| kind.name()).filter(|kind| !kinds.contains(*kind)).collect();
    // No sample holds a token.
    assert_eq!(missing, ["token"]);
}
