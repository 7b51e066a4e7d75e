//! Kafka's text files as people type and save them. The expected results are those of Kafka 4.4.0.

use super::cluster::Cluster;
use crate::cli::{arg, codes, items, kraftlens, only_cluster};
use crate::support::odd_properties::{generate, parse, values_of};
use crate::support::sweep;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// Three stopped nodes, of which node 1 is edited.
struct Nodes(TempDir);

impl Nodes {
    fn new() -> Self {
        let temp = tempfile::tempdir().unwrap();
        Cluster::saved("static-combined", "stopped").write(&temp.path().join("cluster"));
        Self(temp)
    }

    fn root(&self) -> PathBuf {
        self.0.path().join("cluster")
    }

    fn edit(&self, file: &str, edit: impl FnOnce(String) -> Vec<u8>) {
        let path = self.root().join("node-1").join(file);
        fs::write(&path, edit(fs::read_to_string(&path).unwrap())).unwrap();
    }

    fn with_replaced(old: &str, new: &str) -> Self {
        let nodes = Self::new();
        nodes.edit("server.properties", |text| {
            assert!(text.contains(old), "{old} is not in {text}");
            text.replacen(old, new, 1).into_bytes()
        });
        nodes
    }

    fn with_added(lines: &str) -> Self {
        let nodes = Self::new();
        nodes.edit("server.properties", |text| format!("{text}\n{lines}\n").into_bytes());
        nodes
    }

    /// The folder, and its masked bundle.
    fn both_forms(&self) -> [PathBuf; 2] {
        let bundle = self.0.path().join("bundle.tar.gz");
        assert_eq!(kraftlens(["bundle", arg(&self.root()), "--out", arg(&bundle)]).status, 0);
        [self.root(), bundle]
    }
}

/// The severity and the JSON of the problem with this code.
fn find(path: &Path, code: &str) -> (String, String) {
    let audit = only_cluster(&["audit", arg(path)]);
    let problem = items(&audit["problems"]).iter().find(|it| it["code"] == code);
    let problem = problem.unwrap_or_else(|| panic!("{code} is not among {:?}", codes(&audit)));
    (problem["severity"].as_str().unwrap().to_owned(), problem.to_string())
}

fn start_gate(path: &Path) -> i32 {
    kraftlens(["verify", arg(path), "--require-safe-start"]).status
}

#[test]
fn odd_files_give_the_values_that_were_written() {
    for seed in 0..if sweep::is_full() { 20_000 } else { 500 } {
        let file = generate(seed);
        let parsed = parse(&file.bytes);
        if let Some(expected) = file.values {
            assert_eq!(values_of(&parsed.unwrap()), expected, "seed {seed}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_break_space_has_the_weight_of_what_kafka_does() {
    let rows = [
        ("broker,controller", "broker,\u{a0}controller", "error"),
        (",SASL_PLAINTEXT://", ",\u{a0}SASL_PLAINTEXT://", "error"),
        (".StandardAuthorizer", ".StandardAuthorizer\u{a0}", "error"),
        ("node-1/data", "node-1/data\u{a0}", "warning"),
    ];
    for (old, new, severity) in sweep::one_in(2, rows) {
        let nodes = Nodes::with_replaced(old, new);
        for path in &nodes.both_forms() {
            let (found, json) = find(path, "server-properties");
            assert_eq!(found, severity, "{json}");
            assert!(json.contains("U+00A0") && json.contains("server.properties, line "), "{json}");
            assert_ne!(start_gate(path), 0, "{new} in {path:?}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn what_kafka_reads_as_it_was_meant_is_no_problem() {
    let nodes = Nodes::with_replaced("broker,controller", " broker,\tcontroller \t");
    nodes.edit("server.properties", |text| {
        let lines = b"\n# caf\xe9\nmy.plugin.a=caf\xe9\nmy.plugin.b=M\\u00fcller\n";
        ["\u{feff}# für\n".as_bytes(), text.as_bytes(), lines].concat()
    });
    let clean = Nodes::new();
    let expected = only_cluster(&["audit", arg(&clean.root())]);
    assert_eq!(codes(&only_cluster(&["audit", arg(&nodes.root())])), codes(&expected));
    assert_eq!(start_gate(&nodes.root()), 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn byte_order_mark_is_an_error_only_before_a_key_that_the_node_needs() {
    for (key, severity) in [("listeners", "error"), ("log.roll.hours", "warning")] {
        let nodes = Nodes::with_replaced(&format!("\n{key}="), &format!("\n\u{feff}{key}="));
        let (found, json) = find(&nodes.root(), "server-properties");
        assert!(found == severity && json.contains("byte order mark"), "{json}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn key_with_a_zero_width_space_is_not_read() {
    let nodes = Nodes::with_replaced("log.retention.hours", "\u{200b}log.retention.hours");
    for path in nodes.both_forms() {
        let (severity, json) = find(&path, "unread-config");
        assert!(severity == "warning" && json.contains("U+200B"), "{json}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn super_user_in_utf8_is_another_user() {
    let nodes = Nodes::new();
    let users = "User:ANONYMOUS;User:CN=admin,O=Müller GmbH;User:CN=ops,O=M\\u00fcller GmbH";
    for id in 1..=3 {
        nodes.edit(&format!("../node-{id}/server.properties"), |text| {
            text.replace("super.users=User:ANONYMOUS", &format!("super.users={users}")).into()
        });
    }

    let root = nodes.root();
    let may_alter =
        |user| kraftlens(["access", arg(&root), user, "topic:no-acls", "--operation=alter"]).status;
    assert_eq!(may_alter("User:CN=admin,O=Müller GmbH"), 1);
    assert_eq!(may_alter("User:CN=ops,O=Müller GmbH"), 0);
    for path in nodes.both_forms() {
        let (severity, json) = find(&path, "server-properties");
        assert!(severity == "warning" && json.contains("u00fc"), "{json}");
    }
}

#[test]
fn no_character_of_a_secret_is_quoted_or_bundled() {
    let cases = ["ssl.key.password=pässword", "s3.sk=pässword", "broker.rack=a # pässword"];
    for line in sweep::one_in(3, cases) {
        let nodes = Nodes::with_added(line);
        let [root, bundle] = nodes.both_forms();
        for path in [&root, &bundle] {
            let (_, json) = find(path, "server-properties");
            assert!(!json.contains('ä') && !json.to_lowercase().contains("u00e4"), "{json}");
        }
        let tar = flate2::read::MultiGzDecoder::new(fs::File::open(bundle).unwrap());
        let mut members = tar::Archive::new(tar);
        let mut configs = members.entries().unwrap().map(Result::unwrap);
        let config = configs.find(|it| it.path().unwrap().ends_with("node-1/server.properties"));
        let text = std::io::read_to_string(config.unwrap()).unwrap();
        assert!(text.contains("utf-8") && !text.contains("codePoint"), "{text}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn repeated_key_is_a_note_and_a_merge_conflict_a_warning() {
    let repeated = Nodes::with_added("num.io.threads=2");
    for path in repeated.both_forms() {
        let (severity, json) = find(&path, "repeated-config");
        assert!(severity == "info" && json.contains("(line "), "{json}");
    }
    assert_eq!(start_gate(&repeated.root()), 0);

    let conflict = Nodes::with_added("<<<<<<< HEAD\nmy.a=1\n=======\nmy.a=2\n>>>>>>> main");
    for path in conflict.both_forms() {
        let (severity, json) = find(&path, "server-properties");
        assert!(severity == "warning" && json.contains("merge conflict"), "{json}");
    }
}

/// Release 0.1.0 wrote the same escape for a character in UTF-8 and in ISO-8859-1.
#[test]
fn older_masked_file_has_no_known_value_outside_ascii() {
    let text = "# Masked by kraftlens: secrets and comments are left out.\n\
                \\ufeffnode.id=4\nlog.dirs=/a,/donn\\u00e9es\nnum.io.threads=8\n";
    let values = values_of(&parse(text.as_bytes()).unwrap());
    assert_eq!(values["log.dirs"], "/a,${[redacted]}");
    assert_eq!(values["num.io.threads"], "8");

    let widened = text.replace("\\ufeff", "").bytes().flat_map(|it| [it, 0]).collect::<Vec<_>>();
    assert_eq!(values_of(&parse(&widened).unwrap()), [("node.id".into(), "4".into())].into());
}

#[test]
fn unknown_value_of_an_older_bundle_is_neither_a_change_nor_equal() {
    let stored = Nodes::new();
    stored.edit("server.properties", |text| {
        let header = "# Masked by kraftlens: secrets and comments are left out.";
        format!("{header}\n{text}\nbroker.rack=z\\u00fcrich\n").into_bytes()
    });
    let diff = |line| {
        let live = Nodes::with_added(line);
        kraftlens(["diff", arg(&stored.root()), arg(&live.root())]).status
    };
    assert_eq!(diff("broker.rack=zürich"), 2);
    assert_eq!(diff("broker.rack=basel"), 1);
}

#[test]
fn values_of_a_file_in_utf16_are_unknown_and_not_unset() {
    let to_utf16 = |text: String| text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let before = Nodes::new();
    let after = Nodes::with_added("log.retention.hours=1");
    before.edit("server.properties", to_utf16);
    after.edit("server.properties", to_utf16);
    assert_eq!(kraftlens(["diff", arg(&before.root()), arg(&after.root())]).status, 2);

    let root = before.root();
    let access = ["access", arg(&root), "User:nobody", "topic:no-acls", "--operation=alter"];
    assert_ne!(kraftlens(access).status, 0);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn meta_properties_are_judged_no_more_strictly_than_by_kafka() {
    let nodes = Nodes::new();
    nodes.edit("data/meta.properties", |text| {
        let (before, rest) = text.split_once("directory.id=").unwrap();
        let mut id = rest.as_bytes().to_vec();
        // The last character is one of A, Q, g and w, whose spare bits are zero.
        id[21] += 1;
        [b"# caf\xe9\n", before.as_bytes(), b"directory.id=", &id].concat()
    });
    for path in nodes.both_forms() {
        assert!(!codes(&only_cluster(&["audit", arg(&path)])).contains(&"bad-side-file"));
    }
    assert_eq!(start_gate(&nodes.root()), 0);
}

#[test]
fn encoding_of_a_refused_side_file_is_named() {
    for file in ["meta.properties", "__cluster_metadata-0/quorum-state"] {
        let nodes = Nodes::new();
        nodes.edit(&format!("data/{file}"), |text| {
            text.encode_utf16().flat_map(u16::to_le_bytes).collect()
        });
        assert!(find(&nodes.root(), "bad-side-file").1.contains("UTF-16"), "{file}");
    }
}

#[test]
fn stray_white_space_in_a_refused_side_file_is_named() {
    let cases = [
        ("replication-offset-checkpoint", "\n", "is blank"),
        ("__cluster_metadata-0/leader-epoch-checkpoint", "\n", "is blank"),
        ("meta.properties", "node.id=1 \n", "node.id has white space"),
    ];
    for (file, end, cause) in sweep::one_in(3, cases) {
        let nodes = Nodes::new();
        nodes.edit(&format!("data/{file}"), |text| (text + end).into());
        assert!(find(&nodes.root(), "bad-side-file").1.contains(cause), "{file}");
    }
}

#[test]
fn indented_quorum_state_is_named() {
    let nodes = Nodes::new();
    nodes.edit("data/__cluster_metadata-0/quorum-state", |text| text.replace(',', ",\n").into());
    assert!(find(&nodes.root(), "bad-side-file").1.contains("several lines"));
}

#[test]
fn file_in_utf16_is_not_compared_and_passes_no_gate() {
    let clean = Nodes::new();
    let converted = Nodes::new();
    converted
        .edit("server.properties", |text| text.encode_utf16().flat_map(u16::to_le_bytes).collect());
    let roots = [clean.root(), converted.root()];
    let [clean, converted] = roots.each_ref().map(|root| arg(root));

    for [before, after] in [[clean, converted], [converted, clean]] {
        let ran = kraftlens(["diff", before, after]);
        assert_eq!((ran.status, ran.out.contains("no longer set")), (2, false), "{}", ran.out);
        assert!(ran.err.contains("is in UTF-16"), "{}", ran.err);
    }

    let query = |path: &str| {
        let condition = "--where=broker = 1 and name = log.roll.jitter.ms";
        kraftlens(["list", path, "static-configs", condition, "--fail-on-match"])
    };
    assert_eq!(query(clean).status, 0);
    let ran = query(converted);
    assert!(ran.status == 2 && ran.err.contains("is in UTF-16"), "{}", ran.err);

    let out = kraftlens(["preflight", converted, "4.4"]).out;
    assert!(out.contains("save it as UTF-8") && !out.contains("encoding="), "{out}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn malformed_checkpoint_of_the_cleaner_matters_only_if_that_runs() {
    const CHECKPOINT: &str = "node-1/data/cleaner-offset-checkpoint";
    for (setting, content, status) in [
        ("log.cleaner.enable=true", "0\n0\n\n", 1),
        ("log.cleaner.enable=true", "0\n0\n", 0),
        ("log.cleaner.enable=true", "", 0),
        ("log.cleaner.enable=false", "0\n0\n\n", 0),
    ] {
        let nodes = Nodes::with_added(setting);
        fs::write(nodes.root().join(CHECKPOINT), content).unwrap();
        for path in nodes.both_forms() {
            let audit = only_cluster(&["audit", arg(&path)]);
            assert_eq!(codes(&audit).contains(&"bad-side-file"), status == 1, "{setting}");
        }
        assert_eq!(start_gate(&nodes.root()), status, "{setting}: {content:?}");
    }
}

#[test]
fn file_that_fits_no_node_because_of_its_quotes_is_named() {
    let nodes = Nodes::new();
    nodes.edit("server.properties", |text| {
        let settings = text.lines().filter_map(|line| line.split_once('='));
        String::from_iter(settings.map(|(key, value)| format!("{key}=\"{value}\"\n"))).into()
    });
    let ran = kraftlens(["verify", arg(&nodes.root()), "--require-safe-start"]);
    let output = ran.out + &ran.err;
    assert!(ran.status != 0 && output.contains("its node ID is not a number"), "{output}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn offset_checkpoints_matter_only_on_a_broker() {
    let temp = tempfile::tempdir().unwrap();
    Cluster::saved("dynamic", "stopped").write(temp.path());
    for (node, is_reported) in [("controller-1", false), ("broker-4", true)] {
        for name in ["cleaner-offset-checkpoint", "log-start-offset-checkpoint"] {
            fs::write(temp.path().join(node).join("data").join(name), "junk\n").unwrap();
        }
        let audit = only_cluster(&["audit", arg(temp.path())]);
        assert_eq!(codes(&audit).contains(&"bad-side-file"), is_reported, "{node}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn chmod_and_format_commands_need_a_path_in_utf8() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt as _;
    use std::os::unix::fs::{PermissionsExt as _, chown, symlink};

    for (name, has_commands) in [(&b"cafe"[..], true), (&b"caf\xe9"[..], false)] {
        let nodes = Nodes::new();
        let root = nodes.0.path().join(OsStr::from_bytes(name));
        let audit = || kraftlens([OsStr::new("audit"), root.as_os_str(), OsStr::new("-v")]).out;
        let data = nodes.root().join("node-1/data");
        symlink(nodes.root(), &root).unwrap();

        nodes.edit("server.properties", |text| text.replace("node-1/data", arg(&data)).into());
        for file in crate::support::walk(&data) {
            // No mode keeps root out. For any other user this fails, and is not needed.
            let _ = chown(&file, Some(1000), None);
            let _ = chown(file.parent().unwrap(), Some(1000), None);
        }
        let set_mode = |mode| {
            fs::set_permissions(data.join("orders-0"), fs::Permissions::from_mode(mode)).unwrap();
        };
        set_mode(0o555);
        let out = audit();
        assert!(out.contains("wrong-mode"), "{out}");
        assert_eq!(out.contains("chmod -R"), has_commands, "{out}");
        set_mode(0o755);

        let disk = nodes.root().join("node-1/disk-2");
        fs::create_dir(&disk).unwrap();
        let _ = chown(&disk, Some(1000), None);
        let both = format!("\nlog.dirs={},{}\n", arg(&data), arg(&disk));
        nodes.edit("server.properties", |text| (text + &both).into());
        let out = audit();
        assert!(out.contains("kafka-storage.sh"), "{out}");
        assert_eq!(out.contains("--config="), has_commands, "{out}");
    }
}
