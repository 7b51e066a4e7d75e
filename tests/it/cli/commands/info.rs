//! The short output of `info`.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json, shows, start_order};
use crate::support::{all_cases, case, samples, subdirs, sweep};
use kraftlens::internal::cli::run_in_process;

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn healthy_cluster_fits_fifteen_lines() {
    for path in [
        case("brokers/cluster-stopped/three-nodes-stopped"),
        case("disks/metadata-log-missing/just-formatted"),
        case("elections/last-election-on-one-node/stopped-in-turn"),
        samples().join("kafka-3.9.2-static/before-upgrade-controller-3001"),
        samples().join("kafka-4.3.1-dynamic"),
        samples().join("kafka-4.4.0-dynamic"),
    ] {
        let short = kraftlens(["info", arg(&path)]);
        assert_eq!((short.status, short.err.as_str()), (0, ""), "{}", path.display());
        assert!(short.out.lines().count() <= 15, "{}", short.out);
        let all = kraftlens(["info", arg(&path), "-v"]);
        assert!(all.out.lines().count() > short.out.lines().count(), "{}", path.display());
    }
}

/// Runs on every case and sample, and on each of their direct subdirectories.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_case_and_sample_fits_on_a_screen() {
    let cases = [all_cases(), subdirs(&samples())].concat();
    let parts = cases
        .iter()
        .flat_map(|case| subdirs(case))
        .filter(|path| !path.ends_with("__cluster_metadata-0"));
    for path in sweep::one_in(15, parts.chain(cases.iter().cloned())) {
        let ran = kraftlens(["info", arg(&path)]);
        assert!(ran.out.lines().count() <= 15, "{}:\n{}", path.display(), ran.out);

        let first_line = ran.out.lines().next().unwrap_or_default();
        let first_sentence = first_line.split(". ").next().unwrap();
        assert!(first_sentence.split(' ').count() <= 25, "{}: {first_line}", path.display());

        let (_, screen, _) = run_in_process(["info", arg(&path)], true);
        let screen = String::from_utf8(screen).unwrap();
        assert!(screen.lines().count() <= 24, "{}:\n{screen}", path.display());
    }
}

/// Copies are grouped by their records, not by cluster.id. The March copy continues the February
/// one; the January copy is from before the node was reformatted.
#[test]
fn copies_are_grouped_by_their_records() {
    for (name, expected) in [
        (
            "copies/unrelated-with-one-cluster-id",
            &[("office", 1, false), ("one-quorum-torn", 2, true), ("shop", 1, false)][..],
        ),
        ("copies/node-reformatted", &[("january", 1, false), ("march", 2, false)]),
        ("copies/old-cluster-beside-its-successor/one-left-behind", &[("n1", 3, false)]),
        ("copies/two-histories", &[("controller-2", 2, true), ("one-log", 1, false)]),
    ] {
        let answer = run_json(&["info", arg(&case(name))]);
        let text = kraftlens(["info", arg(&case(name))]).out;
        let mut found = Vec::new();
        for cluster in items(&answer["clusters"]) {
            let best = cluster["copies"][cluster["bestCopy"].as_u64().unwrap() as usize]["path"]
                .as_str()
                .unwrap();
            let best = best.strip_prefix(arg(&case(name))).unwrap().split('/').nth(1).unwrap();
            let is_split = codes(cluster).contains(&"split-brain");
            found.push((best, items(&cluster["copies"]).len(), is_split));
            assert!(shows(&text, &cluster["headline"]), "{text}");
            assert!(
                !is_split
                    || shows(text.lines().next().unwrap(), &cluster["problems"][0]["summary"]),
                "{text}"
            );
        }
        found.sort_unstable();
        assert_eq!(found, expected, "{name}");
    }
    let text = kraftlens(["info", arg(&case("copies/node-reformatted"))]).out;
    assert!(
        text.find("march").unwrap() < text.find("january").unwrap(),
        "the current node comes first: {text}"
    );
}

/// An empty disk beside a lagging one, in three variants: formatted by Kafka 4.x, formatted by
/// Kafka 3.2, and belonging to a broker, which has no vote.
#[test]
fn freshly_formatted_disk_has_vote() {
    let case = case("quorum/empty-disk-beside-a-lagging-one");
    let bootstrap = "00000000000000000000-0000000000.checkpoint";
    for (id, has_bootstrap) in [(3, true), (3, false), (7, true)] {
        let dir = tempfile::tempdir().unwrap();
        for node in ["controller-1", "controller-2"] {
            std::os::unix::fs::symlink(case.join(node), dir.path().join(node)).unwrap();
        }
        let new = dir.path().join("new");
        std::fs::create_dir(&new).unwrap();
        let identity = std::fs::read_to_string(case.join("controller-3/meta.properties")).unwrap();
        std::fs::write(
            new.join("meta.properties"),
            identity.replace("node.id=3", &format!("node.id={id}")),
        )
        .unwrap();
        if has_bootstrap {
            let snapshot = case.join("controller-3/__cluster_metadata-0").join(bootstrap);
            std::fs::copy(snapshot, new.join("bootstrap.checkpoint")).unwrap();
        }
        let cluster = only_cluster(&["info", arg(dir.path())]);
        assert_eq!(codes(&cluster).contains(&"records-at-risk"), id == 3, "{cluster}");
        assert_eq!(start_order(&cluster) == [vec![1, 2], vec![3]], id == 3, "{cluster}");
    }
}
