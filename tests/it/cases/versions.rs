//! metadata.version levels, and record versions that do not match them.

use super::{Case, contains_all};
use kraftlens::internal::base::problem::{Code, Severity};

#[test]
fn raised_level_shows_its_origin() {
    let case = Case::open_log("upgrades/level-raised/a-as-reported");
    case.assert_no_problems();
    case.assert_provenance(1612, 1, "2026-01-01T00:00:05.250Z");
    assert_level_20_since_1609(&case);
    case.assert_info_shows(&["3.8-IV0 (20)"]);
}

#[test]
fn record_version_ahead_of_level_warns() {
    let case = Case::open_log("upgrades/level-raised/b-newer-record");
    let ahead = case.sole_problem(Code::PrematureRecordVersion, Severity::Warning);
    assert_eq!(ahead.location.offset.unwrap().0, 1613, "{}", case.context("where"));
    let parts = ["PartitionRecord", "version 2", "20", "23", "4.0-IV1"];
    assert!(
        contains_all(&ahead.summary, &parts),
        "{}",
        case.context("version, level, and the level it needs")
    );
    assert_level_20_since_1609(&case);
    case.assert_info_codes(&["elr-without-feature"]);
    case.assert_info_shows_error(&["3.8-IV0 (20)"]);
}

fn assert_level_20_since_1609(case: &Case) {
    let level = case.fields("/image/features/metadataVersion");
    assert_eq!(level["level"], 20, "{}", case.context("level"));
    assert_eq!(level["levelName"], "3.8-IV0", "{}", case.context("its name"));
    assert_eq!(level["neededRelease"], "3.8", "{}", case.context("release needed to start"));
    assert_eq!(level["originOffset"], 1609, "{}", case.context("raised at"));
    assert_eq!(level["originTime"], "2026-01-01T00:00:04.750Z", "{}", case.context("raised when"));
    let log = &case.log;
    let batch = log.batches().find(|b| b.header.last_offset().0 >= 1609).unwrap();
    assert_eq!(batch.position().0, 19_787, "{}", case.context("position of its batch"));
}

#[test]
fn snapshot_without_controllers_defines_state() {
    for (part, level, codes) in [("level-16", 16, &["snapshot-differs"][..]), ("level-14", 14, &[])]
    {
        let case = Case::open_log(&format!("snapshots/controllers-missing/{part}"));
        case.assert_problems(Severity::Error, &[]);
        case.assert_problems(Severity::Warning, &[]);
        assert_eq!(
            case.field("/image/features/metadataVersion", "level"),
            level,
            "{}",
            case.context("level")
        );
        case.assert_children(
            "/image/cluster/controllers",
            &[],
            "the checkpoint has no controllers",
        );
        case.assert_children("/image/cluster/brokers", &["11"], "broker");
        assert_eq!(
            case.field("/image/cluster/brokers/11", "epoch"),
            4,
            "{}",
            case.context("its epoch")
        );
        case.assert_topics(&["orders"]);
        assert_eq!(case.state.image().provenance().offset.0, 89, "{}", case.context("as of"));
        case.assert_info_codes(codes);
        case.assert_info_shows(if codes.is_empty() {
            &["offset 89"]
        } else {
            &["offset 89", "controller 1", "controller 2", "controller 3"]
        });
    }
}
