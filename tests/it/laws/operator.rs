//! Runs the commands on a disaster as an operator would, and reads their JSON.

use super::acknowledged::Offsets;
use super::cluster::Cluster;
use super::disaster::Disaster;
use crate::cli::{command, items};
use crate::support::{copy_dir, numbers};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

/// More than any partition has. A damaged header can make an announced range much longer.
const MAX_OFFSET: i64 = 200;

/// A directory with a copy of a cluster.
pub(super) struct Site {
    pub(super) root: PathBuf,
    needs_deep: bool,
}

impl Site {
    pub(super) fn new(root: PathBuf, cluster: &Cluster, disaster: &Disaster) -> Self {
        cluster.write(&root);
        Self { root, needs_deep: disaster.needs_deep }
    }

    /// A site on which every batch is read.
    pub(super) fn deep(root: PathBuf, cluster: &Cluster) -> Self {
        cluster.write(&root);
        Self { root, needs_deep: true }
    }

    /// Returns the output of a command, or the message with which it refuses.
    pub(super) fn run(&self, args: &[&str]) -> Result<Vec<u8>, String> {
        let mut command = command();
        command.current_dir(&self.root).args(args);
        if self.needs_deep && !["apply", "list", "recover"].contains(&args[0]) {
            command.arg("--deep");
        }

        let output = command.output().unwrap();
        let message = String::from_utf8_lossy(&output.stderr).replace('\n', " ");
        match output.status.code() {
            Some(0 | 1) => Ok(output.stdout),
            Some(2) => Err(format!("{} refuses: {message}", args[0])),
            _ => panic!("{args:?} crashed in {}: {message}", self.root.display()),
        }
    }

    fn run_json(&self, args: &[&str]) -> Result<Value, String> {
        Ok(serde_json::from_slice(&self.run(&[args, &["-o", "json"]].concat())?).unwrap())
    }

    /// Runs `info`, `audit` or `verify`.
    pub(super) fn check(&self, command: &str, paths: &[&str]) -> Result<Answer, String> {
        let document = self.run_json(&[&[command], paths].concat())?;
        Ok(Answer(items(&document["clusters"]).to_vec()))
    }

    pub(super) fn audit(&self) -> Result<Answer, String> {
        self.check("audit", &["."])
    }

    pub(super) fn audit_verbosely(&self, paths: &[&str]) -> Result<Answer, String> {
        self.check("audit", &[paths, &["-v"]].concat())
    }

    /// Makes the changes to files that the plan of `audit` orders unconditionally.
    pub(super) fn follow_steps(&self, answer: &Answer) {
        // These files are the nodes' own.
        let applies =
            |step: &&Value| step["onlyIf"].is_null() || step["onlyIf"]["kind"] == "not-copies";
        for step in answer.list("/plan/steps").filter(applies) {
            let edit = &step["action"]["edit"];
            let path = |value: &Value| self.root.join(text(value));
            match edit["kind"].as_str() {
                Some("move-away") => {
                    for moved in items(&edit["paths"]) {
                        remove(&path(moved));
                    }
                }
                Some("rename") => fs::rename(path(&edit["from"]), path(&edit["to"])).unwrap(),
                Some("copy-log") => {
                    remove(&path(&edit["to"]));
                    copy_dir(&path(&edit["from"]), &path(&edit["to"]));
                }
                // The others move no messages.
                _ => {}
            }
        }
    }

    /// Plans a repair as the runbook says: with an empty disk in the place of each lost one.
    pub(super) fn recover(&self, cluster: &Cluster) -> Result<Repair, String> {
        for (name, node) in &cluster.nodes {
            for disk in node.configured_disks() {
                fs::create_dir_all(self.root.join(name).join(disk)).unwrap();
            }
        }

        let mut args = vec!["recover", ".", "--out", "../plan"];
        let mut result = self.run_json(&args);
        if result.as_ref().is_err_and(|message| message.contains("--release")) {
            args.push("--release=4.4");
            result = self.run_json(&args);
        }
        result.map(Repair)
    }

    /// Applies that plan on all nodes, and returns their files.
    pub(super) fn apply(&self, cluster: &Cluster) -> Result<Cluster, String> {
        for (name, node) in &cluster.nodes {
            let disks = node.configured_disks();
            let paths: Vec<_> = disks.iter().map(|disk| format!("{name}/{disk}")).collect();
            let config = format!("--server-properties={name}/server.properties");
            let mut args = vec!["apply", "../plan", "--yes", "--node", node.id(), &config];
            args.extend(paths.iter().map(String::as_str));
            self.run(&args)?;
        }
        Ok(Cluster::read(&self.root))
    }

    /// The rows of `list partitions` for the metadata of that plan.
    pub(super) fn planned_partitions(&self) -> Result<Vec<Value>, String> {
        let lines = self.run(&["list", "partitions", "../plan", "-o", "jsonl"])?;
        let rows = serde_json::Deserializer::from_slice(&lines).into_iter();
        Ok(rows.map(Result::unwrap).collect())
    }
}

fn remove(path: &Path) {
    if path.is_dir() {
        fs::remove_dir_all(path).unwrap();
    } else if path.exists() {
        fs::remove_file(path).unwrap();
    }
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a string: {value}"))
}

/// What a check says of each cluster. A disk with another cluster id may count as a second one.
pub(super) struct Answer(Vec<Value>);

impl Answer {
    /// The value at a JSON pointer in each cluster.
    pub(super) fn values(&self, pointer: &'static str) -> impl Iterator<Item = &Value> {
        self.0.iter().map(move |cluster| cluster.pointer(pointer).expect(pointer))
    }

    /// The items of an array in all clusters.
    pub(super) fn list(&self, pointer: &'static str) -> impl Iterator<Item = &Value> {
        self.values(pointer).flat_map(items)
    }

    pub(super) fn headline(&self) -> &str {
        self.values("/headline").next().map_or("", text)
    }

    pub(super) fn has_error(&self) -> bool {
        self.values("/severity").any(|severity| severity == "error")
    }

    /// Whether the steps keep what is on the nodes that were passed. The laws hold them to that
    /// even if a machine is gone.
    pub(super) fn is_safe(&self) -> bool {
        self.0.iter().all(|cluster| crate::cli::safety_of_given_nodes(cluster) == "safe")
    }

    pub(super) fn has_step(&self, kind: &str) -> bool {
        self.list("/plan/steps").any(|step| step["action"]["kind"] == kind)
    }

    /// Whether it says of a node that it comes up.
    pub(super) fn comes_up(&self, name: &str) -> bool {
        self.list("/copies")
            .any(|node| text(&node["path"]).contains(name) && node["comesUp"] == true)
    }

    /// What it holds against a problem that a node has alone.
    pub(super) fn disproof(&self, name: &str, code: &Value) -> Option<&Value> {
        for cluster in &self.0 {
            for entry in items(&cluster["disproved"]) {
                let node = &cluster["copies"][entry["copy"].as_u64().unwrap() as usize];
                if entry["code"] == *code && text(&node["path"]).contains(name) {
                    return Some(&entry["by"]);
                }
            }
        }
        None
    }

    /// The causes that name a node.
    pub(super) fn causes_on(&self, name: &str) -> Vec<&Value> {
        let mut causes = Vec::new();
        for cluster in &self.0 {
            for cause in items(&cluster["problems"]) {
                let mut indexes = items(&cause["copies"]).iter().filter_map(Value::as_u64);
                let nodes = items(&cluster["copies"]);
                if indexes.any(|index| text(&nodes[index as usize]["path"]).contains(name)) {
                    causes.push(cause);
                }
            }
        }
        causes
    }

    /// The offsets of a partition that it says are on no disk.
    pub(super) fn gone(&self, partition: &str) -> Offsets {
        let losses = self.list("/start/loss/messages");
        let losses = losses.filter(|loss| loss["partition"] == partition);
        losses.flat_map(|loss| offsets(&loss["gone"])).collect()
    }

    /// The offsets of a partition that `/start/loss` or `/plan/loss` warns of.
    pub(super) fn announced(&self, pointer: &'static str, partition: &str) -> Offsets {
        let mut announced = Offsets::new();
        for loss in self.values(pointer).flat_map(|loss| items(&loss["messages"])) {
            if loss["partition"] != partition {
                continue;
            }
            announced.extend(offsets(&loss["gone"]));
            announced.extend(offsets(&loss["atRisk"]));
            if loss["isEndKnown"] == false {
                announced.extend(announced.last().copied().unwrap_or(0)..MAX_OFFSET);
            }
        }
        announced
    }
}

/// The offsets in a list of ranges.
pub(super) fn offsets(ranges: &Value) -> Offsets {
    let mut offsets = Offsets::new();
    for range in items(ranges) {
        let first = range["firstOffset"].as_i64().unwrap_or(0);
        let last = range["lastOffset"].as_i64().unwrap();
        offsets.extend(first..=last.min(MAX_OFFSET - 1));
    }
    offsets
}

/// What `recover` says.
pub(super) struct Repair(Value);

impl Repair {
    pub(super) fn offers_plain_start(&self) -> bool {
        self.0["alternative"] == "plain-start"
    }

    pub(super) fn has_note(&self, code: &str) -> bool {
        items(&self.0["notes"]).iter().any(|note| note["code"] == code)
    }

    pub(super) fn losses(&self) -> impl Iterator<Item = &Value> {
        items(&self.0["notes"]).iter().filter(|note| note["section"] == "lost")
    }

    /// The offsets of a partition whose loss it announces.
    pub(super) fn announced(&self, partition: &str) -> Offsets {
        self.announced_as(&["lost", "may-be-lost", "unknown"], partition)
    }

    /// The same for the items with one of these certainties.
    pub(super) fn announced_as(&self, certainties: &[&str], partition: &str) -> Offsets {
        let mut announced = Offsets::new();
        for note in self.losses() {
            for item in items(&note["items"]) {
                let is_wanted = certainties.contains(&text(&item["certainty"]));
                if is_wanted && text(&item["subject"]).ends_with(partition) {
                    announced.extend(offsets_in_note(text(&note["code"]), text(&item["detail"])));
                }
            }
        }
        announced
    }
}

fn offsets_in_note(code: &str, detail: &str) -> Offsets {
    // A path may follow the offsets.
    let detail = detail.split(" in ").next().unwrap();
    let numbers: Vec<_> = numbers(detail).iter().map(|&n| (n as i64).min(MAX_OFFSET)).collect();
    match code {
        "no-replica" | "vanished-partition" | "unknown-directory" => (0..MAX_OFFSET).collect(),
        "last-replica" => (*numbers.last().unwrap()..MAX_OFFSET).collect(),
        _ => numbers.as_chunks().0.iter().flat_map(|&[first, last]| first..=last).collect(),
    }
}
