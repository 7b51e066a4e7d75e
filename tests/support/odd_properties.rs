//! Random `server.properties` files with odd encodings, white space, escapes and line ends.

use super::random_history::random::Random;
use kraftlens::internal::kafka::configs::checks::{MistakeCertainty, Settings};
use kraftlens::internal::log::ServerProperties;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

const SETTINGS: [(&str, &str); 11] = [
    ("process.roles", "broker,controller"),
    ("node.id", "1"),
    ("controller.quorum.voters", "1@host-1:9093,2@host-2:9093"),
    ("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"),
    ("controller.listener.names", "CONTROLLER"),
    ("log.dirs", "/data/a,/data/b"),
    ("log.retention.hours", "720"),
    ("auto.create.topics.enable", "false"),
    ("log.cleanup.policy", "compact,delete"),
    ("broker.rack", "rack-1"),
    ("super.users", "User:admin;User:CN=ops,O=shop"),
];

/// What gets into a value: UTF-8, ISO-8859-1, and white space that Java does or does not trim.
const ODD_BYTES: [&[u8]; 10] = [
    "\u{a0}".as_bytes(),
    "\u{200b}".as_bytes(),
    "ü".as_bytes(),
    "à".as_bytes(),
    b"\xa0",
    b"\x85",
    b"\xe9",
    b" ",
    b"\t",
    b"\x1f",
];

const LINE_ENDS: [&str; 3] = ["\n", "\r\n", "\r"];
const SEPARATORS: [&str; 6] = ["=", "=", " = ", ":", "\t", " \x0c: "];
const OTHER_LINES: [&[u8]; 7] =
    [b"", b" \t", b"# caf\xe9", "! für \\".as_bytes(), b"#\\u12", b"\\", b" \\"];

pub(crate) struct OddFile {
    pub bytes: Vec<u8>,
    /// What Java must read, with trimmed values. `None` if the whole file was spoiled.
    pub values: Option<BTreeMap<String, String>>,
}

pub(crate) fn generate(seed: u64) -> OddFile {
    let mut random = Random::new(seed);
    let mut bytes = Vec::new();
    let mut values = BTreeMap::new();
    if random.percent(30) {
        bytes.extend(b"log.retention.hours=never\n");
    }

    for (key, value) in random.sample(&SETTINGS, SETTINGS.len()) {
        let mut value = value.as_bytes().to_vec();
        if random.percent(8) {
            let after_comma = value.iter().position(|byte| *byte == b',').map(|index| index + 1);
            let index = *random.pick(&[0, value.len(), after_comma.unwrap_or(0)]);
            value.splice(index..index, random.pick(&ODD_BYTES).iter().copied());
        }
        let read: String = value.iter().copied().map(char::from).collect();
        values.insert(key.to_owned(), read.trim_matches(|c| c <= ' ').to_owned());
        write_setting(&mut random, key, &value, &mut bytes);
    }

    match random.below(25) {
        0 => bytes.splice(0..0, "\u{feff}".bytes()).for_each(drop),
        1 => bytes = bytes.into_iter().flat_map(|byte| [byte, 0]).collect(),
        2 => bytes.extend(random.pick(&["a=C:\\users", "a=\\u+123", "a=\\u12"]).bytes()),
        _ => return OddFile { bytes, values: Some(values) },
    }
    OddFile { bytes, values: None }
}

fn write_setting(random: &mut Random, key: &str, value: &[u8], out: &mut Vec<u8>) {
    while random.percent(20) {
        out.extend(*random.pick(&OTHER_LINES));
        out.extend(random.pick(&LINE_ENDS).bytes());
    }
    out.extend(random.pick(&["", "", " ", "\t\x0c"]).bytes());
    write_text(random, key.as_bytes(), out);
    out.extend(random.pick(&SEPARATORS).bytes());
    write_text(random, value, out);
    out.extend(random.pick(&["", "", " ", "\t"]).bytes());
    out.extend(random.pick(&LINE_ENDS).bytes());
}

/// Writes the bytes with needless escapes and continuations.
fn write_text(random: &mut Random, text: &[u8], out: &mut Vec<u8>) {
    for (index, &byte) in text.iter().enumerate() {
        // Java drops the white space that follows a continuation.
        if index > 0 && !byte.is_ascii_whitespace() && random.percent(2) {
            out.extend(format!("\\{}  ", random.pick(&LINE_ENDS)).bytes());
        }
        if random.percent(2) {
            out.extend(format!("\\u{byte:04X}").bytes());
        } else if !b"tnrfu".contains(&byte) && random.percent(2) {
            out.extend([b'\\', byte]);
        } else {
            out.push(byte);
        }
    }
}

pub(crate) fn parse(bytes: &[u8]) -> Option<ServerProperties> {
    let file = ServerProperties::parse(Path::new("server.properties"), bytes).ok()?;
    Some(file.into_complete())
}

pub(crate) fn values_of(file: &ServerProperties) -> BTreeMap<String, String> {
    file.entries().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// How we differ from `answer`, which is a line of `tests/oracle/run config`.
pub(crate) fn disagreement(bytes: &[u8], answer: &Value, release: &str) -> Option<String> {
    let is_refused = answer["accepted"] == false;
    let Some(file) = parse(bytes) else {
        return (answer["step"] != "load").then(|| "only we cannot load it".to_owned());
    };
    let mistakes = Settings::from_file(&file).find_mistakes(release.parse().unwrap());
    if mistakes.iter().any(|it| it.certainty == MistakeCertainty::Certain) != is_refused {
        return Some(format!("Kafka says {}, and we say {mistakes:?}", answer["message"]));
    }

    // Of a file in UTF-16, we take only the node's ID.
    if bytes.contains(&0) {
        return None;
    }
    let values = serde_json::to_value(values_of(&file)).unwrap();
    if values != answer["values"] {
        return Some(format!("Kafka reads {}, and we read {values}", answer["values"]));
    }
    let dirs = serde_json::to_value(file.get_list("log.dirs")).unwrap();
    let has_other_dirs = !is_refused && !dirs.is_null() && dirs != answer["logDirs"];
    has_other_dirs.then(|| format!("Kafka uses {}, and we use {dirs}", answer["logDirs"]))
}
