//! Log directories and configs are read as the user meant them, and the gate says how it matched
//! the two.

use super::broker_starts::saved;
use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::case;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// Three combined nodes that were shut down. All have the same `log.dirs`.
struct Hosts {
    dir: PathBuf,
    _temp: TempDir,
}

impl Hosts {
    fn new() -> Self {
        let (temp, dir) = saved("own-file-ignored/near-miss");
        Self { dir, _temp: temp }
    }

    fn data(&self, node: i32) -> PathBuf {
        self.dir.join(format!("kafka-{node}/data"))
    }

    fn config(&self, node: i32) -> PathBuf {
        self.dir.join(format!("kafka-{node}/config/server.properties"))
    }

    fn set_log_dirs(&self, node: i32, dir: &Path) {
        replace(&self.config(node), "/srv/kafka/data", arg(dir));
    }

    /// Copies a node's config to where Kafka 3.x has it, and no search looks for it.
    fn add_kraft_config(&self, node: i32) -> PathBuf {
        let file = self.dir.join(format!("kafka-{node}/config/kraft/server.properties"));
        fs::create_dir(file.parent().unwrap()).unwrap();
        fs::copy(self.config(node), &file).unwrap();
        file
    }

    fn verify(&self, more: &[&str]) -> Value {
        only_cluster(&[&["verify", arg(&self.dir)], more].concat())
    }

    /// The status of `--require-safe-start`, and the reason of the verdict.
    fn gate(&self, more: &[&str]) -> Value {
        let ran = kraftlens([&["verify", "--require-safe-start", arg(&self.dir)], more].concat());
        json!([ran.status, self.verify(more)["start"]["reason"]])
    }
}

fn replace(file: &Path, old: &str, new: &str) {
    let text = fs::read_to_string(file).unwrap();
    assert!(text.contains(old), "{old}");
    fs::write(file, text.replace(old, new)).unwrap();
}

fn break_config(file: &Path) {
    replace(file, "controller.listener.names=CONTROLLER\n", "");
}

#[test]
fn own_directory_is_not_the_disk_of_other_hosts_with_the_same_path() {
    let hosts = Hosts::new();
    for node in 1..=3 {
        hosts.set_log_dirs(node, &hosts.data(2));
    }
    assert_eq!(hosts.gate(&[]), json!([0, null]));
}

#[test]
fn swapped_log_dirs_are_an_error() {
    let hosts = Hosts::new();
    hosts.set_log_dirs(1, &hosts.data(2));
    hosts.set_log_dirs(2, &hosts.data(1));
    assert_eq!(hosts.gate(&[])[0], 1);
    assert!(codes(&hosts.verify(&[])).contains(&"identity-mismatch"));
}

#[test]
fn two_nodes_on_this_host_cannot_share_a_directory() {
    let hosts = Hosts::new();
    let both = format!("{},{}", arg(&hosts.data(1)), arg(&hosts.data(2)));
    hosts.set_log_dirs(1, Path::new(&both));
    hosts.set_log_dirs(2, &hosts.data(2));
    assert!(codes(&hosts.verify(&[])).contains(&"identity-mismatch"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn named_config_is_read_inside_a_passed_folder() {
    let hosts = Hosts::new();
    let files = [1, 2, 3].map(|node| hosts.add_kraft_config(node));
    for node in 1..=3 {
        fs::remove_file(hosts.config(node)).unwrap();
    }
    let [one, two, three] = files.each_ref().map(|file| arg(file));

    // This is what the shell makes of a wildcard after the option.
    let after_option = ["--server-properties", one, two, three];
    assert_eq!(hosts.gate(&[one, two, three]), json!([0, null]));
    assert_eq!(hosts.gate(&after_option), json!([0, null]));
    assert_eq!(hosts.gate(&[one, two]), json!([2, "ignored-configs"]));

    break_config(&files[2]);
    assert_eq!(codes(&hosts.verify(&[three])), ["server-properties"]);
    assert_eq!(codes(&hosts.verify(&after_option)), ["server-properties"]);
    assert!(codes(&hosts.verify(&[])).is_empty());

    let bundle = hosts.dir.with_file_name("all.tar.gz");
    assert_eq!(kraftlens(["bundle", arg(&hosts.dir), three, "--out", arg(&bundle)]).status, 0);
    assert_eq!(codes(&only_cluster(&["verify", arg(&bundle)])), ["server-properties"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn only_the_option_settles_which_of_two_configs_is_in_use() {
    let hosts = Hosts::new();
    let [first, second] = [hosts.config(3), hosts.add_kraft_config(3)];
    for file in [&first, &second] {
        assert_eq!(hosts.gate(&[arg(file)]), json!([2, "ignored-configs"]));
        assert_eq!(hosts.gate(&["--server-properties", arg(file)]), json!([0, null]));
    }

    break_config(&second);
    assert_eq!(codes(&hosts.verify(&[arg(&second)])), ["server-properties"]);
    assert!(codes(&hosts.verify(&[arg(&first)])).is_empty());
    assert_eq!(hosts.gate(&[arg(&first), arg(&second)]), json!([2, "ignored-configs"]));
}

#[test]
fn named_config_does_not_displace_that_of_another_cluster() {
    let hosts = Hosts::new();
    let named = hosts.add_kraft_config(1);
    let other = case("disks/only-replica-comes-back-empty/offline");
    let clusters = |more: &[&str]| {
        let answer = run_json(&[&["audit", arg(&hosts.dir), arg(&other)], more].concat());
        let all = items(&answer["clusters"]).iter().map(|it| codes(it).join(" "));
        all.collect::<Vec<_>>()
    };
    assert_eq!(clusters(&[arg(&named)]), clusters(&[]));
}

#[test]
fn naming_the_configs_that_are_found_anyway_changes_nothing() {
    let hosts = Hosts::new();
    replace(&hosts.config(3), "node.id=3", "node.id=2");
    let files = [1, 2, 3].map(|node| hosts.config(node));
    let named = hosts.verify(&files.each_ref().map(|file| arg(file)));
    assert_eq!(named["problems"], hosts.verify(&[])["problems"]);
}

#[test]
fn gate_says_that_a_copy_does_not_confirm_log_dirs() {
    let hosts = Hosts::new();
    let has_caveat = || {
        assert_eq!(hosts.gate(&[]), json!([0, null]));
        let answer = hosts.verify(&[]);
        items(&answer["notSeen"]).iter().any(|entry| entry.to_string().contains("log.dirs"))
    };

    assert!(has_caveat());
    for node in 1..=3 {
        hosts.set_log_dirs(node, &hosts.data(node));
    }
    assert!(!has_caveat());
}
