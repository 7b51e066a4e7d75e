//! The laws of what `audit` says.

use super::cluster::{Cluster, IDENTITY, METADATA};
use super::disaster::Disaster;
use super::operator::{Answer, Site, text};
use super::{Verdict, check_law, disasters_where, has_files, layouts, require_none};
use crate::cli::inputs::archives::write_tar;
use crate::cli::{arg, items, kraftlens};
use crate::support::random_history::random::Random;
use crate::support::{case, numbers, project, subdirs};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

/// Sound: if a plain start fails or loses messages, and the files show it, an error says so.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn harm_is_announced() {
    check_law(60, disasters_where(has_files), |disaster, site| {
        let answer = site.audit()?;
        for name in disaster.damaged.nodes.keys() {
            if disaster.is_refused_by_kafka(name) {
                require!(!answer.comes_up(name), "{name} is said to come up");
                require!(answer.has_error(), "{name} cannot start, and that is no error");
            }
        }
        if disaster.has_forgotten_topic() {
            require!(answer.has_error(), "the controllers lack a topic, and that is no error");
        }

        // Those brokers do not start, and have their messages again once the disks are put back.
        if disaster.has_disk_in_wrong_machine() {
            return Ok(());
        }
        if disaster.is_traceless() {
            return Ok(());
        }
        for partition in disaster.partitions() {
            check_loss_is_announced(disaster, &answer, partition)?;
        }
        check_safe_plan(disaster, site, &answer)
    });
}

fn check_loss_is_announced(disaster: &Disaster, answer: &Answer, partition: &str) -> Verdict {
    let gone = disaster.provably_gone(partition);
    let endangered = disaster.endangered(&disaster.damaged, partition);
    if !answer.has_error() {
        require_none(&endangered, partition, "are at risk, and that is no error")?;
        // A copy of a running broker can lack the end of a log, so a warning is enough for that.
        let is_tail = gone.first() > disaster.existing(partition).last();
        let may_have_run = disaster.was_killed || disaster.has_lost_shutdown_marker();
        if !(is_tail && may_have_run) {
            require_none(&gone, partition, "are gone, and that is no error")?;
        }
    }

    // Without intact metadata, the error is about entire topics.
    if disaster.intact_controller_count() == 0 && answer.has_error() {
        return Ok(());
    }
    let announced = answer.announced("/start/loss", partition);
    require_none(&(&gone - &announced), partition, "are gone, and not announced")?;
    require_none(&(&endangered - &announced), partition, "are at risk, and not announced")
}

/// After the steps of a safe plan, every replica that can lead has every message that existed.
fn check_safe_plan(disaster: &Disaster, site: &Site, answer: &Answer) -> Verdict {
    if !answer.is_safe() {
        return Ok(());
    }
    site.follow_steps(answer);
    let edited = Cluster::read(&site.root);
    for partition in disaster.partitions() {
        let endangered = disaster.endangered(&edited, partition);
        require_none(&endangered, partition, "are at risk after the steps of a safe plan")?;
    }
    Ok(())
}

/// The answer follows from the verdict: one that forbids a start comes with an error, and leads the
/// first line. An all-clear never stands beside a loss.
#[test]
fn answer_follows_from_the_verdict() {
    check_law(60, disasters_where(has_files), |_, site| check_verdict_is_stated(&site.root));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn answer_follows_from_the_verdict_on_saved_inputs() {
    let cases = subdirs(&case("")).into_iter().flat_map(|subject| subdirs(&subject));
    let inputs = cases.flat_map(|dir| subdirs(&dir).into_iter().chain([dir]));
    let mut count = 0;
    for dir in inputs.chain(subdirs(&project().join("sample-snapshots"))) {
        check_verdict_is_stated(&dir).unwrap_or_else(|error| panic!("{dir:?}: {error}"));
        count += 1;
    }
    assert!(count > 300, "{count}");
}

#[test]
fn two_clusters_with_one_id_must_not_be_started_as_one() {
    let [new, old] =
        ["kafka-4.4.0", "kafka-3.5.2"].map(|it| case("brokers/healthy-restarts").join(it));
    let output = kraftlens(["audit", arg(&new), arg(&old), "-o", "json"]);
    let answer = &serde_json::from_str::<Value>(&output.out).unwrap()["clusters"][0];
    assert_eq!(answer["start"]["verdict"], "do-not-start");
    assert_eq!(answer["start"]["reason"], "loses-metadata");
    assert_eq!(answer["problems"][0]["code"], "unsafe-start");
    assert_eq!(output.status, 1);
}

fn check_verdict_is_stated(path: &Path) -> Verdict {
    let output = kraftlens(["audit", arg(path), "-o", "json"]);
    let Ok(document) = serde_json::from_str::<Value>(&output.out) else { return Ok(()) };
    for answer in items(&document["clusters"]) {
        let headline = text(&answer["headline"]);
        let start = &answer["start"];
        require!(start["reason"].is_null() == (start["verdict"] == "safe"), "the reason: {start}");
        for cause in items(&answer["problems"]) {
            for problem in items(&cause["symptoms"]).iter().chain([cause]) {
                require!(problem["subjects"]["count"].as_u64() > Some(0), "no subject: {problem}");
            }
        }

        if start["verdict"] == "cannot-start" {
            require!(answer["severity"] == "error", "no error: {headline}");
        }
        // A script may accept that reason.
        let shows_no_risk = start["verdict"] == "safe" || start["reason"] == "absent-configs";
        if shows_no_risk {
            require!(start["quorum"]["hasMajority"] == true, "safe without a leader: {headline}");
            require!(items(&answer["absentVoters"]).is_empty(), "safe without all voters");
            let is_only_cluster = items(&document["clusters"]).len() == 1;
            let fails = is_only_cluster && kraftlens(["verify", arg(path)]).status != 0;
            require!(!fails, "safe, but verify fails: {headline}");
        }
        if keeps_nodes_down(answer) {
            require!(answer["severity"] == "error", "nodes must stay down, but there is no error");
            require!(!shows_no_risk, "safe, but nodes must stay down: {headline}");
        }
        if start["verdict"] == "do-not-start" {
            require!(answer["severity"] == "error", "no error: {headline}");
            require!(output.status != 0, "the status is 0: {headline}");
            let is_running = items(&answer["copies"]).iter().any(|it| it["runState"] == "running");
            require!(is_running || headline.starts_with("Do not start"), "no warning: {headline}");
        } else {
            require!(answer["plan"]["safety"] != "do-not-start", "only the plan forbids it");
        }

        let loss = &answer["plan"]["loss"];
        let has_loss = !items(&loss["offsets"]).is_empty()
            || items(&loss["replicas"]).iter().any(|it| it["fate"] == "strayed")
            || items(&loss["messages"]).iter().any(|it| it["isCertain"] == true);
        require!(
            !(has_loss && headline.contains("No problems found")),
            "an all-clear beside {loss}"
        );
    }
    Ok(())
}

/// Whether a step stops a node that is not running, which the text gives as "Do not start".
fn keeps_nodes_down(answer: &Value) -> bool {
    let stops = crate::cli::steps(answer, "stop");
    let mut indexes = stops.iter().flat_map(|step| items(&step["action"]["copies"]));
    indexes.any(|index| answer["copies"][index.as_u64().unwrap() as usize]["runState"] != "running")
}

/// Quiet: a start that loses nothing, whoever is elected, is not forbidden.
#[test]
fn harmless_start_is_allowed() {
    let generate = |seed| Some(Disaster::generate_harmless(seed));
    check_law(30, generate, |disaster, site| {
        let answer = site.audit()?;
        // After a crash, a follower that lags looks like one that has lost its last messages.
        let may_have_lost_tail =
            disaster.was_killed && disaster.events.iter().any(|event| event.contains(" lags in "));
        let is_unproven = answer.values("/start/reason").all(|it| it == "uncommitted-messages");
        let is_allowed = answer.is_safe() || (may_have_lost_tail && is_unproven);
        require!(is_allowed && !answer.has_error(), "false alarm: {}", answer.headline());
        require!(!answer.has_step("recover"), "a repair is offered");

        let loss = answer.list("/start/loss/messages").next();
        require!(loss.is_none(), "a loss is announced: {loss:?}");
        Ok(())
    });
}

/// More evidence never hides a problem: each warning and error that a damaged node has alone is
/// still reported of it as other nodes are added, or the answer says what disproved it.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn more_nodes_hide_no_problem() {
    let generate = disasters_where(|it| it.kind != "single" && damaged_nodes(it).next().is_some());
    check_law(15, generate, |disaster, site| {
        let mut random = Random::new(disaster.seed);
        let all = site.audit_verbosely(&["."])?;
        for name in damaged_nodes(disaster) {
            let others: Vec<&str> = nodes_with_files(disaster).filter(|it| *it != name).collect();
            let mut paths = vec![name];
            paths.extend(random.sample(&others, 1));

            let alone = site.check("audit", &[name])?;
            check_nothing_hidden(disaster, name, &alone, &site.audit_verbosely(&paths)?)?;
            check_nothing_hidden(disaster, name, &alone, &all)?;
        }
        Ok(())
    });
}

fn nodes_with_files(disaster: &Disaster) -> impl Iterator<Item = &str> {
    let nodes = disaster.damaged.nodes.iter();
    let nodes = nodes.filter(|(_, node)| node.disks.values().any(|disk| !disk.files.is_empty()));
    nodes.map(|(name, _)| name.as_str())
}

fn damaged_nodes(disaster: &Disaster) -> impl Iterator<Item = &str> {
    nodes_with_files(disaster)
        .filter(|name| disaster.damaged.nodes[*name] != disaster.healthy.nodes[*name])
}

fn check_nothing_hidden(
    disaster: &Disaster,
    name: &str,
    alone: &Answer,
    together: &Answer,
) -> Verdict {
    require!(alone.comes_up(name) || !together.comes_up(name), "{name} comes up only with others");

    // The disks of its machine then belong to other nodes, and their problems have other codes.
    if disaster.has_disk_in_wrong_machine() && !alone.comes_up(name) {
        let mut causes = together.causes_on(name).into_iter();
        require!(causes.any(|it| it["severity"] == "error"), "{name} has no error");
        return Ok(());
    }

    let of_cluster = together.list("/problems").filter(|cause| items(&cause["copies"]).is_empty());
    let mut codes = Vec::new();
    for cause in of_cluster.chain(together.causes_on(name)) {
        codes.push(&cause["code"]);
        codes.extend(items(&cause["symptoms"]).iter().map(|symptom| &symptom["code"]));
    }

    for cause in alone.list("/problems").filter(|cause| cause["severity"] != "info") {
        let code = &cause["code"];
        if codes.contains(&code) {
            continue;
        }
        let Some(disproof) = together.disproof(name, code) else {
            return Err(format!("other nodes hide {code} of {name}"));
        };
        // The reason has to be true. Without damage, a copy lacks nothing that would explain it.
        let is_intact = disaster.is_dir_unchanged(name, METADATA);
        let blames_copy = disproof["kind"] == "better-metadata" && cause["scope"] != "state";
        require!(!(blames_copy && is_intact), "{code} of {name} is put down to intact metadata");
    }
    Ok(())
}

/// What must not depend on the layout.
fn essence(answer: &Answer) -> Value {
    json!({
        "hasError": answer.has_error(),
        "safety": Vec::from_iter(answer.values("/plan/safety")),
        "hasMajority": Vec::from_iter(answer.values("/start/quorum/hasMajority")),
        "nodesUp": answer.list("/copies").filter(|node| node["comesUp"] == true).count(),
        "objects": Vec::from_iter(answer.list("/start/loss/objects")),
        "messages": Vec::from_iter(answer.list("/start/loss/messages")),
    })
}

fn check_same_essence(before: &Answer, after: &Answer) -> Verdict {
    let after = essence(after);
    for (key, value) in essence(before).as_object().unwrap() {
        require!(*value == after[key], "{key} changes from {value} to {}", after[key]);
    }
    Ok(())
}

fn check_layout(count: usize, rearrange: fn(&Disaster) -> Cluster) {
    let generate = disasters_where(|disaster| rearrange(disaster) != disaster.damaged);
    check_law(count, generate, |disaster, site| {
        let root = site.root.with_file_name("rearranged");
        let rearranged = Site::new(root, &rearrange(disaster), disaster);
        check_same_essence(&site.audit()?, &rearranged.audit()?)
    });
}

#[test]
fn layout_with_metadata_disks_does_not_matter() {
    check_layout(15, layouts::with_metadata_disks);
}

#[test]
fn layout_with_more_data_disks_does_not_matter() {
    check_layout(15, layouts::with_more_data_disks);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn layout_with_many_segments_does_not_matter() {
    check_layout(5, layouts::with_many_segments);
}

#[test]
fn layout_with_a_bundle_per_node_does_not_matter() {
    let generate = disasters_where(|it| nodes_with_files(it).count() == it.damaged.nodes.len());
    check_law(10, generate, |disaster, site| {
        let names: Vec<_> = disaster.damaged.nodes.keys().cloned().collect();
        check_same_essence(&site.audit()?, &audit_bundles(site, &names)?)
    });
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn layout_with_a_bundle_per_disk_does_not_matter() {
    // Apart from the other disks, one without its identity belongs to no node.
    let generate = disasters_where(|disaster| {
        let nodes = &disaster.damaged.nodes;
        disaster.damaged.disks().count() > nodes.len()
            && nodes.keys().all(|name| disaster.is_file_unchanged(name, IDENTITY))
    });
    check_law(5, generate, |disaster, site| {
        for name in disaster.damaged.nodes.keys() {
            fs::remove_file(site.root.join(name).join("server.properties")).unwrap();
        }
        let before = site.audit()?;

        // Each disk is mounted apart, or `bundle` would find the others and pack them too.
        let mut paths = Vec::new();
        for (name, node) in &disaster.damaged.nodes {
            for disk in node.disks.keys() {
                let path = format!("{name}-{disk}/on-{name}/{disk}");
                fs::create_dir_all(site.root.join(&path)).unwrap();
                fs::rename(site.root.join(name).join(disk), site.root.join(&path)).unwrap();
                paths.push(path);
            }
        }
        check_same_essence(&before, &audit_bundles(site, &paths)?)
    });
}

/// It is read as a stream, like a tar on standard input.
#[test]
fn layout_as_a_compressed_tar_does_not_matter() {
    check_law(15, disasters_where(has_files), |_, site| {
        let file = fs::File::create(site.root.with_file_name("all.tar.zst")).unwrap();
        write_tar(&site.root, zstd::Encoder::new(file, 1).unwrap().auto_finish());
        check_same_essence(&site.audit()?, &site.check("audit", &["../all.tar.zst"])?)
    });
}

fn audit_bundles(site: &Site, paths: &[String]) -> Result<Answer, String> {
    let mut bundles = Vec::new();
    for path in paths {
        let bundle = format!("../{}.tar.gz", path.replace('/', "-"));
        site.run(&["bundle", path, "--reveal", "--out", &bundle])?;
        bundles.push(bundle);
    }
    let bundles: Vec<_> = bundles.iter().map(String::as_str).collect();
    site.check("audit", &bundles)
}

/// The first line names the largest loss, with its size and who is hurt.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn first_line_names_the_largest_loss() {
    // With the disks put back, nothing may be lost at all.
    let generate = disasters_where(|disaster| {
        has_files(disaster) && !disaster.has_disk_in_wrong_machine() && !disaster.is_traceless()
    });
    check_law(50, generate, |disaster, site| {
        let answer = site.audit()?;
        let headline = answer.headline();

        let voters = disaster.healthy.names_with_role("controller");
        let refused = voters.iter().filter(|name| disaster.is_refused_by_kafka(name)).count();
        if refused * 2 > voters.len() {
            require!(headline.contains("cannot start"), "the outage is not named: {headline}");
        }

        if disaster.has_forgotten_topic() {
            let count = disaster.existing("invoices-0").len() as u64;
            let mut topics = disaster.partitions().filter_map(|name| name.rsplit_once('-'));
            require!(topics.any(|(topic, _)| headline.contains(topic)), "no topic: {headline}");
            require!(message_count(headline) >= count, "a topic loses {count}: {headline}");
            return Ok(());
        }
        check_names_lost_messages(disaster, &answer)
    });
}

fn check_names_lost_messages(disaster: &Disaster, answer: &Answer) -> Verdict {
    let headline = answer.headline();
    let counts: Vec<usize> =
        disaster.partitions().map(|name| loss_count(disaster, answer, name)).collect();
    let total = counts.iter().sum::<usize>() as u64;
    if total == 0 {
        return Ok(());
    }
    // Without any .log file the copy is probably incomplete, so a count would claim too much.
    if headline.contains("no .log files") && headline.contains("any topic") {
        return Ok(());
    }
    require!(message_count(headline) >= total, "{total} messages are lost: {headline}");

    // Where the metadata is damaged too, entire topics may be the larger loss.
    let mut strayed = answer.list("/start/loss/replicas");
    if strayed.any(|replica| headline.contains(text(&replica["topic"]))) {
        return Ok(());
    }
    let named = disaster.partitions().filter(|partition| headline.contains(partition));
    let worst_named = named.map(|name| answer.announced("/start/loss", name).len()).max();
    require!(worst_named >= counts.into_iter().max(), "another partition loses more: {headline}");
    Ok(())
}

/// How many messages of a partition are gone, or are lost under one of its possible leaders. That
/// they are found at all is the first law.
fn loss_count(disaster: &Disaster, answer: &Answer, partition: &str) -> usize {
    let lost =
        &disaster.provably_gone(partition) | &disaster.endangered(&disaster.damaged, partition);
    lost.intersection(&answer.announced("/start/loss", partition)).count()
}

/// The sum of the numbers that count messages in a text.
fn message_count(text: &str) -> u64 {
    let text = text.replace(',', "");
    let tokens: Vec<_> = text.split(' ').collect();
    let counts = tokens.windows(2).filter(|pair| pair[1].starts_with("message"));
    counts.flat_map(|pair| numbers(pair[0])).fold(0, u64::saturating_add)
}
