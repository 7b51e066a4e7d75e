//! A bundle is diagnosed like its directories.

use super::{decompress, pack, unpack};
use crate::assessed::{assess_all, assess_path, assess_paths, codes};
use crate::cli::{arg, kraftlens};
use crate::support::{all_cases, case, copy_dir, samples, subdirs, sweep, walk};
use kraftlens::LogOptions;
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::evidence::collect;
use kraftlens::internal::evidence::log_dirs::PartitionSummary;
use kraftlens::internal::plan::{Action, Assessment, FileEdit};
use rayon::prelude::*;
use std::fs;
use std::path::{Path, PathBuf};

fn assess(path: &Path) -> Vec<Assessment> {
    assess_all(
        collect(&[path.to_owned()], &[], &LogOptions::default()),
        &DiagnoseOptions::default(),
    )
}

/// The code, severity, nodes and location of every problem, and the summary of every partition.
fn facts(answers: &[Assessment]) -> Vec<String> {
    let mut facts = Vec::new();
    for Assessment { cluster, diagnosis, .. } in answers {
        for (cause, problem) in
            diagnosis.causes.iter().flat_map(|cause| cause.problems().map(move |own| (cause, own)))
        {
            let nodes: Vec<_> = cause.nodes.iter().map(|&node| cluster.nodes[node].id()).collect();
            let place = (problem.location.offset, problem.location.position);
            let effect = problem.startup_effect;
            facts.push(format!(
                "{} {} {nodes:?} {place:?} {effect:?}",
                problem.code, problem.severity
            ));
        }
        let options = LogOptions::default();
        for dir in cluster.nodes.iter().flat_map(|node| &node.log_dirs) {
            let read = |name: &str| {
                std::sync::Arc::new(PartitionSummary::read(&dir.path.join(name), &options))
            };
            for own in &dir.partitions {
                let mut summary = (*own.summary.clone().unwrap_or_else(|| read(&own.name))).clone();
                // A bundle must not have a checksum of messages.
                if let Ok(summary) = &mut summary {
                    summary.last_batch = None;
                }
                facts.push(format!("{} {summary:?}", own.name));
            }
        }
    }
    facts
}

/// The same as [`facts`], without the byte positions, which the padding of a mask shifts.
fn unshifted_facts(answers: &[Assessment]) -> Vec<String> {
    let position = regex::Regex::new(r"Position\(\d+\)").unwrap();
    facts(answers).iter().map(|fact| position.replace(fact, "").into_owned()).collect()
}

/// The plans, with only the last component of each path.
fn plans(answers: &[Assessment]) -> String {
    let plans: Vec<_> = answers.iter().map(|answer| &answer.plan).collect();
    regex::Regex::new(r#"[^ ",`]*/"#).unwrap().replace_all(&format!("{plans:?}"), "").into()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_case_and_sample_keeps_its_problems_and_its_plan() {
    let samples =
        subdirs(&samples()).into_iter().filter(|path| !path.ends_with("kafka-4.3.1-dynamic"));
    let is_log_file =
        |path: &PathBuf| path.extension().is_some_and(|end| end == "log" || end == "checkpoint");
    let single_files = ["every-record", "transactions", "demo/controller-3001"]
        .map(|name| walk(&crate::support::samples().join(name)));
    let single_files = single_files.into_iter().flatten().filter(is_log_file);
    let without_identity = case("disks/nested-log-dirs/no-identity/__cluster_metadata-0");
    let single_files =
        single_files.chain([without_identity.join("00000000000000000000.log"), without_identity]);

    // Beside its node, this case has a text file that is named like a segment, which is refused.
    let with_text = case("segments/empty-segment-on-new-node");
    assert_eq!(kraftlens(["bundle", arg(&with_text), "--out", "-"]).status, 2);
    let mut cases = all_cases();
    cases.retain(|path| *path != with_text);
    cases.push(with_text.join("fresh"));

    let inputs = sweep::one_in(12, cases.into_iter().chain(samples).chain(single_files));
    let compared = inputs.par_iter().filter(|path| {
        let temp = tempfile::tempdir().unwrap();
        // The bundle of this metadata directory has the log directory around it, which shows that
        // it has no identity.
        let log_dir = case("disks/nested-log-dirs/no-identity");
        let is_inside = path.starts_with(&log_dir) && path.is_dir();
        let expected = assess(if is_inside { &log_dir } else { path });
        for reveal in [false, true].into_iter().filter(|_| !expected.is_empty()) {
            let bundle = pack(path, &temp.path().join("b.tar.gz"), reveal);
            let is_padded =
                memchr::memmem::find(&decompress(&bundle), b"\"version\": 2,\n  \"kraft").is_some();
            let facts = if is_padded { unshifted_facts } else { facts };
            let found = assess(&bundle);
            assert_eq!(facts(&found), facts(&expected), "{path:?}, reveal: {reveal}");
            assert!(!reveal || plans(&found) == plans(&expected), "{path:?}: {}", plans(&found));
        }
        !expected.is_empty()
    });
    assert!(compared.count() > sweep::quick_or_full(0, 100));
}

#[test]
fn masked_copy_agrees_with_an_original_of_another_node() {
    let temp = tempfile::tempdir().unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic");
    let first = sample.join("controller-3001");
    let second = sample.join("broker-1");
    let masked = pack(&first, &temp.path().join("b.tar.gz"), false);
    let mixed = assess_paths(&[masked, second.clone()]);
    let expected = assess_paths(&[first, second]);
    assert_eq!(mixed.cluster.nodes.iter().filter(|node| node.log.is_masked()).count(), 1);
    assert_eq!(codes(&mixed), codes(&expected));
    assert_eq!(mixed.diagnosis.not_checked.len(), expected.diagnosis.not_checked.len() + 1);
    let unchecked: Vec<&str> = mixed.diagnosis.not_checked[0]
        .phrase()
        .split([' ', ',', ')'])
        .filter(|word| word.contains('-'))
        .collect();
    assert!(unchecked.contains(&"static-config-drift"));
    assert!(unchecked.iter().all(|code| kraftlens(["explain", code]).status == 0), "{unchecked:?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_plan_copies_masked_metadata() {
    let copies = |answer: &Assessment| {
        let mut actions = answer.plan.steps.iter().map(|step| &step.action);
        actions.any(|action| match action {
            Action::Edit { edit: FileEdit::CopyLog { to, .. }, .. } => {
                to.ends_with("__cluster_metadata-0")
            }
            _ => matches!(action, Action::ReplaceVoter { .. }),
        })
    };
    let inputs: Vec<_> =
        all_cases().into_par_iter().filter(|path| assess(path).iter().any(copies)).collect();
    assert!(!inputs.is_empty());
    for path in inputs {
        let temp = tempfile::tempdir().unwrap();
        unpack(&pack(&path, &temp.path().join("b.tar.gz"), false), temp.path());
        let answers = assess(&temp.path().join("b"));
        let mut steps = answers.iter().flat_map(|answer| &answer.plan.steps);
        assert!(!answers.iter().any(copies), "{path:?}");
        assert!(steps.any(|step| matches!(step.action, Action::UseOriginal { .. })), "{path:?}");
    }
}

/// The command would move the replica away, and then find nothing to copy.
#[test]
fn no_command_copies_a_partition_from_an_unpacked_bundle() {
    let nodes = case("partitions/empty-last-leader");
    let describe_copy = |source: PathBuf| {
        let mut paths = Vec::from_iter(["node-1", "node-5", "node-6"].map(|it| nodes.join(it)));
        paths.push(source);
        let answer = assess_paths(&paths);
        let mut steps = answer.plan.steps.iter().enumerate();
        let (index, copy) = steps.find(|(_, step)| is_copy(&step.action)).unwrap();
        (copy.action.shell_line(&answer.cluster), answer.plan.describe_step(index, &answer.cluster))
    };

    let (command, text) = describe_copy(nodes.join("node-4"));
    assert!(command.is_some());
    assert!(!text.contains("original"), "{text}");

    let temp = tempfile::tempdir().unwrap();
    unpack(&pack(&nodes.join("node-4"), &temp.path().join("b.tar.gz"), true), temp.path());
    let (command, text) = describe_copy(temp.path().join("b"));
    assert_eq!(command, None);
    assert!(text.contains("original"), "{text}");
}

/// The command would succeed, and leave the broker as it is.
#[test]
fn no_command_copies_a_partition_into_an_unpacked_bundle() {
    let nodes = case("partitions/empty-last-leader");

    // The bundle of a broker without partitions has no summaries.
    for has_partition in [true, false] {
        let temp = tempfile::tempdir().unwrap();
        let broker = temp.path().join("node-6");
        copy_dir(&nodes.join("node-6"), &broker);
        if !has_partition {
            fs::remove_dir_all(broker.join("data/orders-0")).unwrap();
        }
        unpack(&pack(&broker, &temp.path().join("b.tar.gz"), true), temp.path());

        let mut paths = Vec::from_iter(["node-1", "node-4", "node-5"].map(|it| nodes.join(it)));
        paths.push(temp.path().join("b"));
        let answer = assess_paths(&paths);
        let copy = answer.plan.steps.iter().find(|step| is_copy(&step.action)).unwrap();
        assert_eq!(copy.action.shell_line(&answer.cluster), None, "{has_partition}");
    }
}

fn is_copy(action: &Action) -> bool {
    matches!(action, Action::Edit { edit: FileEdit::CopyLog { .. }, .. })
}

#[test]
fn summaries_beside_real_partitions_do_not_count() {
    let temp = tempfile::tempdir().unwrap();
    unpack(
        &pack(&case("disks/partition-without-topic-id/data"), &temp.path().join("b.tar.gz"), true),
        temp.path(),
    );
    let data = temp.path().join("b/data");
    super::remove_manifest(&temp.path().join("b"));
    assert_eq!(codes(&assess_path(&data)), ["no-topic-id"]);
    fs::create_dir(data.join("orders-0")).unwrap();
    let answer = assess_path(&data);
    let dir = &answer.cluster.nodes[0].log_dirs[0];
    assert_eq!(
        (dir.partitions.len(), &dir.unexpected_dirs[..]),
        (1, &["kraftlens-partitions".into()][..])
    );
}

#[test]
fn unformatted_disk_on_another_mount_is_kept() {
    for (content, is_configured) in
        [("", true), ("lost+found", true), ("orders-0", true), ("lost+found", false)]
    {
        let temp = tempfile::tempdir().unwrap();
        let [root, data, blank] =
            ["node", "node/disk1/kafka", "node/disk2/kafka"].map(|dir| temp.path().join(dir));
        copy_dir(&case("disks/partition-without-topic-id/data"), &data);
        fs::create_dir_all(blank.join(content)).unwrap();
        if is_configured {
            let id = assess_path(&data).cluster.nodes[0].id().unwrap();
            let config = format!("node.id={id}\nlog.dirs={},{}\n", data.display(), blank.display());
            fs::write(root.join("disk1/server.properties"), config).unwrap();
        }
        let expected = assess(&root);
        let node_count: usize = expected.iter().map(|answer| answer.cluster.nodes.len()).sum();
        assert_eq!(node_count, if is_configured { 1 } else { 2 }, "{content}");
        assert!(expected.iter().any(|answer| codes(answer).contains(&"no-identity")), "{content}");
        let bundle = pack(&root, &temp.path().join("b.tar.gz"), false);
        unpack(&bundle, temp.path());
        for path in [bundle, temp.path().join("b")] {
            assert_eq!(facts(&assess(&path)), facts(&expected), "{content} in {path:?}");
        }
    }
}

#[test]
fn malformed_identity_stays_malformed() {
    let temp = tempfile::tempdir().unwrap();
    let data = temp.path().join("data");
    copy_dir(&case("disks/partition-without-topic-id/data"), &data);
    fs::write(data.join("meta.properties"), "version=1\nx=\\u12").unwrap();
    let packed = assess(&pack(&data, &temp.path().join("b.tar.gz"), false));
    assert!(packed[0].cluster.nodes[0].log_dirs[0].meta_properties.is_err());
    assert_eq!(facts(&packed), facts(&assess(&data)));
}

#[test]
fn files_that_were_given_one_by_one_stay_apart() {
    let temp = tempfile::tempdir().unwrap();
    let segment = samples().join("every-record/00000000000000000000.log");
    let paths = ["00000000000000000000.log", "monday"].map(|name| temp.path().join(name));
    // With the same bytes, the second would be only a duplicate.
    let bytes = fs::read(segment).unwrap();
    fs::write(&paths[0], &bytes).unwrap();
    fs::write(&paths[1], [bytes, vec![0; 64]].concat()).unwrap();
    let out = tempfile::tempdir().unwrap();
    let bundle = out.path().join("b.tgz");
    assert_eq!(
        kraftlens(["bundle", arg(&paths[0]), arg(&paths[1]), "--reveal", "--out", arg(&bundle)])
            .status,
        0
    );
    unpack(&bundle, out.path());
    let expected = [assess_paths(&paths)];
    assert_eq!(expected[0].cluster.nodes.len(), 2);
    for path in [bundle, out.path().join("b")] {
        assert_eq!(
            (facts(&assess(&path)), plans(&assess(&path))),
            (facts(&expected), plans(&expected)),
            "{path:?}"
        );
    }
}

#[test]
fn file_that_is_given_with_its_directory_raises_no_alarm() {
    let temp = tempfile::tempdir().unwrap();
    let node = samples().join("kafka-4.4.0-dynamic/broker-1");
    let segment = walk(&node)
        .into_iter()
        .find(|path| arg(path).contains("metadata-0") && arg(path).ends_with(".log"))
        .unwrap();
    let bundle = temp.path().join("b.tgz");
    assert_eq!(kraftlens(["bundle", arg(&node), arg(&segment), "--out", arg(&bundle)]).status, 0);
    assert_eq!(unshifted_facts(&assess(&bundle)), unshifted_facts(&assess(&node)));
}

#[test]
fn file_that_is_given_beside_a_metadata_directory_is_kept() {
    let temp = tempfile::tempdir().unwrap();
    let segment = samples().join("every-record/00000000000000000000.log");
    let [data, file, bundle] =
        ["data", "data/monday.log", "b.tgz"].map(|name| temp.path().join(name));
    copy_dir(&case("disks/partition-without-topic-id/data"), &data);
    fs::copy(segment, &file).unwrap();
    assert_eq!(kraftlens(["bundle", arg(&data), arg(&file), "--out", arg(&bundle)]).status, 0);
    assert_eq!(assess(&bundle).iter().map(|answer| answer.cluster.nodes.len()).sum::<usize>(), 2);
}

#[test]
fn single_file_is_packed_without_the_faults_of_its_log_directory() {
    let file = case("disks/nested-log-dirs/no-identity/__cluster_metadata-0")
        .join("00000000000000000000.log");
    assert_eq!(codes(&assess_path(&file)), [""; 0]);
}

#[test]
fn disk_that_is_in_two_bundles_counts_once() {
    let temp = tempfile::tempdir().unwrap();
    let node = samples().join("kafka-3.3.2-static/broker-1");
    let bundles = ["d1", "d2"]
        .map(|disk| pack(&node.join(disk), &temp.path().join(format!("{disk}.tgz")), false));
    let found = assess_paths(&bundles);
    assert_eq!(
        (codes(&found), found.cluster.nodes[0].log_dirs.len()),
        (codes(&assess_path(&node)), 2)
    );
}

#[test]
fn bootstrap_file_does_not_pass_for_a_node_that_never_ran() {
    let temp = tempfile::tempdir().unwrap();
    let file = samples().join("kafka-3.3.2-static/broker-1/d1/bootstrap.checkpoint");
    let packed = assess_path(&pack(&file, &temp.path().join("b.tgz"), true));
    assert_eq!(packed.diagnosis.situation, assess_path(&file).diagnosis.situation);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn masked_snapshot_keeps_a_footer_in_a_damaged_batch() {
    const FOOTER_BATCH_BYTES: usize = 75;
    const MAGIC: usize = 16;
    const CRC: usize = 17;
    const ATTRIBUTES: usize = 21;

    for (field, zeros_after) in [(MAGIC, 0), (CRC, 0), (ATTRIBUTES, 0), (CRC, 100)] {
        let temp = tempfile::tempdir().unwrap();
        let node = temp.path().join("node");
        copy_dir(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &node);
        let path = node.join("__cluster_metadata-0/00000000000000000158-0000000001.checkpoint");
        let mut bytes = fs::read(&path).unwrap();
        let footer_start = bytes.len() - FOOTER_BATCH_BYTES;
        bytes[footer_start + field] ^= 4;
        bytes.resize(bytes.len() + zeros_after, 0);
        fs::write(&path, bytes).unwrap();

        let masked = pack(&node, &temp.path().join("b.tar.gz"), false);
        let damage = format!("byte {field}, and {zeros_after} zeros");
        assert_eq!(unshifted_facts(&assess(&masked)), unshifted_facts(&assess(&node)), "{damage}");
    }
}

/// The stray bytes and the start of the next batch look like a header, which confirms the first.
#[test]
fn masked_snapshot_keeps_a_batch_of_another_magic_before_a_short_gap() {
    const LENGTH: std::ops::Range<usize> = 8..12;
    const MAGIC: usize = 16;
    const STRAY_BYTES: [u8; 15] = [0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];

    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("node");
    copy_dir(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &node);
    let path = node.join("__cluster_metadata-0/00000000000000000158-0000000001.checkpoint");
    let mut bytes = fs::read(&path).unwrap();
    let first_end = LENGTH.end + u32::from_be_bytes(bytes[LENGTH].try_into().unwrap()) as usize;
    bytes[MAGIC] = 0xc1;
    bytes.splice(first_end..first_end, STRAY_BYTES);
    fs::write(&path, bytes).unwrap();

    let masked = pack(&node, &temp.path().join("b.tar.gz"), false);
    for path in [&node, &masked] {
        let problems = kraftlens(["list", "problems", arg(path)]).out;
        assert!(problems.contains("unsupported-magic"), "{problems}");
    }
}

/// The inserted byte shifts the epoch into the place of the magic, and changes the length.
#[test]
fn masked_snapshot_keeps_a_batch_of_another_magic() {
    const LAST_BYTE_OF_LENGTH: usize = 11;

    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("node/__cluster_metadata-0");
    copy_dir(&samples().join("marked-controllers/option-a-and-g"), &dir);
    for path in crate::support::walk(&dir) {
        if path.extension().is_some_and(|extension| extension == "checkpoint") {
            let mut bytes = fs::read(&path).unwrap();
            bytes.insert(LAST_BYTE_OF_LENGTH, 0);
            fs::write(&path, bytes).unwrap();
        }
    }

    let masked = pack(&dir, &temp.path().join("b.tar.gz"), false);
    for path in [&dir, &masked] {
        let problems = crate::cli::kraftlens(["list", "problems", crate::cli::arg(path)]).out;
        assert!(problems.contains("unsupported-magic"), "{problems}");
    }
}
