//! The `bundle` command, and bundles that were truncated or altered.

use super::{decompress, pack, unpack};
use crate::cli::{arg, command, kraftlens, only_cluster};
use crate::support::builder::{cluster, write};
use crate::support::{case, copy_dir, sweep, walk};
use kraftlens::internal::export::bundle::{BundleContents, BundleOptions, write_bundle};
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use kraftlens::{Epoch, LogOptions, Offset, Timestamp};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// A node without problems, with a message in its partition.
fn node(temp: &Path) -> PathBuf {
    let data = temp.join("node/data");
    copy_dir(&case("disks/partition-without-topic-id/data"), &data);
    fs::copy(data.join("orders-0/partition.metadata"), data.join("orders-1/partition.metadata"))
        .unwrap();
    let mut log = Vec::new();
    BatchWriter::new(Offset(0), Epoch(0), Timestamp(1))
        .record(None, Some(b"a customer's order"))
        .write(&mut log);
    fs::write(data.join("orders-0").join(segment_name(Offset(0))), log).unwrap();
    data
}

#[test]
fn exact_bundle_has_the_metadata_and_no_message() {
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    let out = temp.path().join("n.tar.gz");
    assert_eq!(kraftlens(["bundle", arg(&data), "--reveal", "--out", arg(&out)]).status, 0);
    assert_eq!(std::os::unix::fs::MetadataExt::mode(&out.metadata().unwrap()) & 0o777, 0o600);
    assert!(memchr::memmem::find(&decompress(&out), b"customer").is_none());
    unpack(&out, temp.path());
    let read = |dir: &Path| {
        walk(&dir.join("__cluster_metadata-0"))
            .iter()
            .map(|file| fs::read(file).unwrap())
            .collect::<Vec<_>>()
    };
    assert_eq!(read(&temp.path().join("n/data")), read(&data));
    assert_eq!(kraftlens(["bundle", arg(&data), "--out", arg(&out)]).status, 2);
    assert_eq!(kraftlens(["bundle", arg(&data), "--out", arg(&out), "--force"]).status, 0);
    for (input, out) in [(&data, &data.join("meta.properties")), (&out, &out)] {
        assert_eq!(kraftlens(["bundle", arg(input), "--out", arg(out), "--force"]).status, 2);
    }
}

#[test]
fn stream_has_only_the_archive_and_keeps_a_given_config() {
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    let config = temp.path().join("kafka.conf");
    let out = temp.path().join("out");
    fs::write(&config, "node.id=77\nprocess.roles=broker\nlog.dirs=/elsewhere\n").unwrap();
    let given = ["--server-properties", arg(&config)];
    let output = command()
        .current_dir(&data)
        .args(["bundle", ".", "--out", "-"])
        .args(given)
        .output()
        .unwrap();
    assert!(output.status.success());
    fs::write(&out, output.stdout).unwrap();
    let expected = only_cluster(&[&["audit", arg(&data)][..], &given].concat());
    assert!(crate::cli::codes(&expected).contains(&"server-properties"));
    assert_eq!(
        crate::cli::codes(&only_cluster(&["audit", arg(&out)])),
        crate::cli::codes(&expected)
    );
}

#[test]
fn names_that_mean_something_to_a_reader_are_not_misread() {
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    let odd = temp.path().join("node/kraftlens-manifest.json");
    fs::rename(&data, &odd).unwrap();
    let expected = only_cluster(&["audit", arg(&odd)]);
    for name in ["lost+found", "meta.properties", "quorum-state", "plain"] {
        let out = temp.path().join(format!("{name}.tgz"));
        assert_eq!(
            kraftlens(["bundle", arg(&odd), "--reveal", "--out", arg(&out)]).status,
            0,
            "{name}"
        );
        // This fails if the manifest has the path of a directory.
        unpack(&out, tempfile::tempdir().unwrap().path());
        let found = only_cluster(&["audit", arg(&out)]);
        assert_eq!(crate::cli::codes(&found), crate::cli::codes(&expected), "{name}");
        assert_eq!(found["copies"].as_array().unwrap().len(), 1, "{name}");
    }
}

#[test]
fn masked_config_that_a_check_needs_is_reported_as_not_checked() {
    for (voters, is_masked) in [("1@user:hunter2@host:9093", true), ("1@host:9093", false)] {
        let temp = tempfile::tempdir().unwrap();
        node(temp.path());
        let login = "listener.name.controller.plain.sasl.jaas.config";
        let config = format!(
            "node.id=1\ncontroller.quorum.voters={voters}\nssl.key.password=hunter2\n{login}=x\n"
        );
        fs::write(temp.path().join("node/server.properties"), config).unwrap();
        let bundle = pack(&temp.path().join("node"), &temp.path().join("b.tgz"), false);
        let not_checked = only_cluster(&["info", arg(&bundle)])["notSeen"].to_string();
        assert_eq!(
            (not_checked.contains("controller.quorum.voters"), not_checked.contains("ssl.key")),
            (is_masked, false)
        );
        assert!(not_checked.contains(login));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn altered_bundle_fails_and_names_the_file() {
    type Change = fn(&Path);
    let changes: [(&str, Change); 9] = [
        ("data/meta.properties", |path| {
            fs::write(path, [fs::read(path).unwrap(), b"\n".into()].concat()).unwrap()
        }),
        ("data/kraftlens-partitions/summaries.jsonl", |path| fs::write(path, "").unwrap()),
        ("data/__cluster_metadata-0/masked-do-not-restore.snapshot", |path| {
            fs::remove_file(path).unwrap()
        }),
        ("data/notes", |path| fs::write(path, "").unwrap()),
        ("data/__cluster_metadata-0/._00000000000000000999.log", |path| {
            fs::write(path, "").unwrap()
        }),
        ("data/added-0", |path| fs::create_dir(path).unwrap()),
        ("data/empty", |path| fs::remove_dir(path).unwrap()),
        ("kraftlens-manifest.json", |path| fs::write(path, "{").unwrap()),
        // A truncated bundle has no manifest.
        ("kraftlens-manifest.json", |path| fs::remove_file(path).unwrap()),
    ];
    for (name, change) in sweep::one_in(5, changes) {
        let temp = tempfile::tempdir().unwrap();
        let data = node(temp.path());
        fs::create_dir(data.join("empty")).unwrap();
        unpack(&pack(&data, &temp.path().join("b.tar.gz"), false), temp.path());
        let [dir, repacked, link] = ["b", "again.tar", "link"].map(|name| temp.path().join(name));
        std::os::unix::fs::symlink("b/data", &link).unwrap();
        fs::write(dir.join("data/.DS_Store"), "").unwrap();
        assert_eq!(
            kraftlens(["report", arg(&dir), "--out", arg(&dir.join("report.html"))]).status,
            2
        );
        assert_eq!(kraftlens(["records", arg(&link)]).status, 0);
        change(&dir.join(name));
        let mut tar = tar::Builder::new(fs::File::create(&repacked).unwrap());
        tar.append_dir_all("b", &dir).and_then(|()| tar.finish()).unwrap();
        for path in [&dir, &repacked, &dir.join("data"), &link] {
            assert_eq!(
                crate::cli::codes(&only_cluster(&["verify", arg(path)])).first(),
                Some(&"bad-archive")
            );
            for command in ["verify", "records", "history"] {
                let output = kraftlens([command, arg(path)]);
                assert_eq!(output.status, 2, "{command} {name}");
                assert!(
                    output.err.contains(if name.ends_with(".json") { "manifest" } else { name }),
                    "{}",
                    output.err
                );
            }
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn config_from_an_altered_bundle_is_refused() {
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    fs::write(temp.path().join("node/server.properties"), "node.id=1\n").unwrap();
    unpack(&pack(&temp.path().join("node"), &temp.path().join("b.tgz"), false), temp.path());
    let config = temp.path().join("b/server.properties");
    assert_ne!(kraftlens(["verify", arg(&data), arg(&config)]).status, 2);
    fs::write(&config, "node.id=2\n").unwrap();
    assert_eq!(kraftlens(["verify", arg(&data), arg(&config)]).status, 2);
}

#[test]
fn intact_bundle_with_odd_directories_matches_its_manifest_in_every_form() {
    use std::os::unix::ffi::OsStrExt as _;
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    // Docker creates a directory in place of a mounted file that does not exist.
    for name in ["empty", "cleaner-offset-checkpoint"] {
        fs::create_dir(data.join(name)).unwrap();
    }
    let [dir, zip] = ["b", "b.zip"].map(|name| temp.path().join(name));
    unpack(&pack(&data, &temp.path().join("b.tgz"), false), temp.path());
    let named = |file: &PathBuf| {
        (arg(file.strip_prefix(&dir).unwrap()).to_owned(), fs::read(file).unwrap())
    };
    let mut members: Vec<_> = walk(&dir).iter().map(named).collect();
    members.extend(
        ["data/empty/", "data/cleaner-offset-checkpoint/"]
            .map(|name| (name.to_owned(), Vec::new())),
    );
    fs::write(&zip, crate::zip::zip(members, true)).unwrap();
    let output = kraftlens(["verify", arg(&zip)]);
    assert_eq!(output.status, 1, "{}", output.err);

    fs::remove_dir_all(&dir).unwrap();
    for name in [b"\xfe", b"\xff"].map(|name| std::ffi::OsStr::from_bytes(name)) {
        fs::write(data.join("__cluster_metadata-0").join(name), "").unwrap();
    }
    unpack(&pack(&data, &temp.path().join("b.tgz"), false), temp.path());
    assert_eq!(kraftlens(["verify", arg(&dir)]).status, 1);
    assert_eq!(walk(&dir).iter().filter(|path| path.to_str().is_none()).count(), 2);
}

#[test]
fn summary_cannot_name_a_path_outside_its_log_directory() {
    let temp = tempfile::tempdir().unwrap();
    unpack(&pack(&node(temp.path()), &temp.path().join("b.tar.gz"), true), temp.path());
    super::remove_manifest(&temp.path().join("b"));
    let dir = temp.path().join("b");
    let file = temp.path().join("b/data/kraftlens-partitions/summaries.jsonl");
    let lines = fs::read_to_string(&file).unwrap();
    for (name, is_accepted) in [("..orders-0", true), ("../orders-0", false), ("orders", false)] {
        fs::write(&file, lines.replace("orders-0", name)).unwrap();
        let evidence = kraftlens::internal::evidence::collect(
            std::slice::from_ref(&dir),
            &[],
            &LogOptions::default(),
        );
        assert_eq!(evidence.read_errors.is_empty(), is_accepted, "{name}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn cut_bundle_never_passes() {
    let temp = tempfile::tempdir().unwrap();
    let path = pack(&node(temp.path()), &temp.path().join("b.tar.gz"), false);
    let bytes = fs::read(&path).unwrap();
    for end in
        (1..bytes.len()).step_by(bytes.len() / 20).chain([5, 20, bytes.len() - 1, bytes.len() - 9])
    {
        fs::write(&path, &bytes[..end]).unwrap();
        // The directory also has the intact node.
        for (command, path) in [("verify", &*path), ("records", &path), ("verify", temp.path())] {
            assert_eq!(
                kraftlens([command, arg(path)]).status,
                2,
                "{command} {path:?}, {end} bytes"
            );
        }
    }
}

/// This happens when the output of a loop over `ssh` is redirected to one file.
#[test]
fn concatenated_bundles_are_refused() {
    let temp = tempfile::tempdir().unwrap();
    let path = pack(&node(temp.path()), &temp.path().join("b.tar.gz"), false);
    let bytes = fs::read(&path).unwrap();
    for (tail, is_refused) in [(&bytes[..], true), (&[0; 4096], false)] {
        fs::write(&path, [&bytes, tail].concat()).unwrap();
        assert_eq!(kraftlens(["verify", arg(&path)]).status == 2, is_refused);
    }
}

#[test]
fn failed_stream_has_no_gzip_trailer() {
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    fs::write(data.join("server.properties"), "node.id=1\n").unwrap();
    let options = BundleOptions {
        reveal: false,
        top_dir_name: "b".into(),
        created_at: Timestamp(0),
        log_options: LogOptions::default(),
    };
    let contents =
        BundleContents::find(std::slice::from_ref(&data), &[], &options.log_options).unwrap();
    let mut out = Vec::new();
    fs::remove_file(data.join("server.properties")).unwrap();
    assert!(write_bundle(&contents, &options, &mut out, &()).is_err());
    assert!(
        std::io::copy(&mut flate2::read::GzDecoder::new(&out[..]), &mut std::io::sink()).is_err()
    );
}

#[test]
fn hostile_names_stay_inside_the_bundle() {
    use std::os::unix::ffi::OsStrExt as _;
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    let out = temp.path().join("..tar.gz");
    let names: [&[u8]; 4] = [b"\x1b[2J\n$(x)-0", b"..-1", b"\xff\xfe", &[b'x'; 250]];
    for name in names.map(std::ffi::OsStr::from_bytes) {
        fs::create_dir(data.join(name)).unwrap();
        fs::write(data.join("__cluster_metadata-0").join(name), "x").unwrap();
    }
    std::os::unix::fs::symlink("/nowhere", data.join("__cluster_metadata-0/link")).unwrap();
    let output = kraftlens(["bundle", arg(&data), "--out", arg(&out)]);
    assert_eq!(output.status, 0, "{}", output.err);
    for entry in tar::Archive::new(&decompress(&out)[..]).entries().unwrap().map(Result::unwrap) {
        assert!(
            entry
                .path()
                .unwrap()
                .components()
                .all(|part| matches!(part, std::path::Component::Normal(_)))
        );
        assert!(entry.link_name().unwrap().is_none_or(|target| target.iter().count() == 1));
    }
    let answer = kraftlens(["verify", arg(&out)]);
    assert_eq!((answer.status, answer.out.contains('\x1b')), (1, false), "{}", answer.err);
}

/// The Kafka user can create symlinks, and root may be the one who creates the bundle.
#[test]
fn nothing_is_copied_through_a_link() {
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    let private = temp.path().join("shadow");
    let moved = temp.path().join("moved");
    let dir = data.join("__cluster_metadata-0");
    let link = |to, from| std::os::unix::fs::symlink(to, from).unwrap();
    fs::write(&private, "root:private-hash\n").unwrap();
    let names = [
        "99.index",
        "00000000000000000999.log.deleted",
        "notes",
        "../cleaner-offset-checkpoint",
        "../server.properties",
    ];
    names.iter().for_each(|name| link(&private, dir.join(name)));
    let tar = decompress(&pack(&data, &temp.path().join("b.tar.gz"), true));
    assert!(memchr::memmem::find(&tar, b"private-hash").is_none());

    // Without this segment, the bundle would look like a damaged node.
    let segment = walk(&dir).into_iter().find(|path| arg(path).ends_with(".log")).unwrap();
    fs::rename(&segment, &moved).unwrap();
    link(&moved, segment);
    let out = temp.path().join("c.tar.gz");
    assert_eq!(kraftlens(["bundle", "--reveal", arg(&data), "--out", arg(&out)]).status, 2);
    assert!(!out.exists());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn files_may_vanish_while_a_node_is_packed() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data/__cluster_metadata-0");
    let done = AtomicBool::new(false);
    write(&dir, &cluster());
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for offset in (0..20_000).take_while(|_| !done.load(Ordering::Relaxed)) {
                let path = dir.join(format!("{offset:020}.timeindex.deleted"));
                fs::write(&path, "x").unwrap();
                std::thread::sleep(std::time::Duration::from_millis(1));
                fs::remove_file(path).unwrap();
                std::thread::sleep(std::time::Duration::from_millis(3));
            }
        });
        for _ in 0..100 {
            let tar = decompress(&pack(&dir, &temp.path().join("b.tar.gz"), false));
            assert!(memchr::memmem::find(&tar, b"unreadable").is_none());
        }
        done.store(true, Ordering::Relaxed);
    });
}

/// Thousands of identical lines compress so well that they could be mistaken for a decompression
/// bomb.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn bundle_of_many_partitions_fits_the_memory_budget() {
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    for partition in 2..14_000 {
        let dir = data.join(format!("orders-{partition}"));
        fs::create_dir(&dir).unwrap();
        fs::hard_link(data.join("orders-0/partition.metadata"), dir.join("partition.metadata"))
            .unwrap();
    }
    let evidence =
        crate::assessed::evidence(&[pack(&data, &temp.path().join("b.tar.gz"), false)], &[]);
    let node = &evidence.clusters[0].nodes[0];
    assert_eq!(
        (node.log_dirs[0].partitions.len(), node.defects().has_damage_errors()),
        (14_000, false)
    );
}

/// Summarizing a partition reads less than 1% of its log, according to the kernel's I/O counter for
/// this thread.
#[cfg(target_os = "linux")]
#[test]
fn summary_reads_only_the_end_of_a_large_log() {
    use kraftlens::internal::evidence::log_dirs::PartitionSummary;
    let temp = tempfile::tempdir().unwrap();
    let size = crate::evidence::partition_summary::write_segment(temp.path(), 0..500)
        .metadata()
        .unwrap()
        .len();
    let bytes_read =
        || crate::support::numbers(&fs::read_to_string("/proc/thread-self/io").unwrap())[0];
    let before = bytes_read();
    assert_eq!(
        PartitionSummary::read(temp.path(), &LogOptions::default()).unwrap().end_offset,
        Offset(500)
    );
    assert!(bytes_read() - before < size / 100);
}

#[test]
fn masked_config_without_a_log_makes_no_backup() {
    let temp = tempfile::tempdir().unwrap();
    let data = node(temp.path());
    let node = temp.path().join("node");
    fs::remove_dir_all(data.join("__cluster_metadata-0")).unwrap();
    fs::write(node.join("server.properties"), "log.dirs=/data\nssl.key.password=hunter2\n")
        .unwrap();
    for (reveal, status) in [(false, 2), (true, 0)] {
        let first = pack(&node, &temp.path().join("b.tgz"), reveal);
        let second = temp.path().join("again.tgz");
        assert_eq!(
            kraftlens(["bundle", arg(&first), "--reveal", "--out", arg(&second)]).status,
            status
        );
    }
}
