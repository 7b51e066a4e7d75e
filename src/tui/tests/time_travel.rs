//! Time travel: navigation keys, the changes at an offset, and comparison with a mark.

use super::{
    DEMO, DYNAMIC, browser, keys, line_with, open_overview, open_tree, open_with_held_tasks,
    summary, text,
};
use crate::base::ids::Timestamp;
use crate::base::problem::Severity;
use crate::tui::app::{Action, Model};
use crate::tui::data::context::LoadedState;
use std::path::PathBuf;

fn offset(model: &Model) -> i64 {
    browser(model).time_travel.log_position.offset.0
}

#[test]
fn keys_travel_in_time() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    let end = Some("its end");
    for (text, expected, message) in [
        ("", 235, None),
        ("J", 235, Some("end")),
        // `kraftlens history` ends with the events at 197-212, 213-230 and 231-232. The first two
        // are in one batch.
        ("K", 230, None),
        ("K", 195, None),
        ("J", 230, None),
        (":@220<Enter>", 230, Some("inside a batch")),
        (":@232<Enter>J", 235, None),
        // Among records, a step is a batch. NoOp records are skipped.
        ("8K", 234, None),
        ("K7", 232, None),
        (":@102<Enter>", 102, None),
        // The last record of that second, although it is a NoOp.
        (":06:05:00<Enter>", 179, None),
        (":end<Enter>", 235, None),
        (":start<Enter>", 0, None),
        ("K", 0, Some("earlier")),
        (":@2,000<Enter>", 235, end),
        (":2030-01-01<Enter>", 235, end),
        // An unreachable time leaves the position unchanged.
        (":2020-01-01<Enter>", 235, Some("offset 0, 2026-11-30T06:04:46.176Z")),
        (":-1m<Enter>", 0, Some("its start")),
        // A number that is not a node id is an offset.
        (":232<Enter>", 232, None),
    ] {
        keys(&mut model, text);
        assert_eq!(offset(&model), expected, "after {text}");
        let actual = model.status_message.as_deref();
        assert_eq!(actual.is_some(), message.is_some(), "after {text}: {actual:?}");
        assert!(
            actual.unwrap_or_default().contains(message.unwrap_or_default()),
            "after {text}: {actual:?}"
        );
    }
    keys(&mut model, ":@noon<Enter>");
    let message = model.status_message.unwrap();
    assert!(message.contains("yesterday"), "{message}");
}

/// The log ends with a shutdown that the brokers announced from offset 201 on.
/// The transactions are at offsets 6-16, 17-24, and from 26 to the end at 32.
#[test]
fn no_state_is_inside_a_batch_or_a_transaction() {
    let mut model = open_tree("sample-snapshots/transactions", (80, 24));
    for (text, expected, message) in [
        (":@3<Enter>", 5, Some("inside a batch")),
        (":@5<Enter>", 5, None),
        (":@12<Enter>", 16, Some("inside a transaction")),
        (":@28<Enter>", 25, Some("never ends")),
        ("8K", 24, None),
        ("K", 16, None),
        ("K", 5, None),
        ("J", 16, None),
        ("J", 24, None),
        ("J", 32, None),
    ] {
        keys(&mut model, text);
        assert_eq!(offset(&model), expected, "after {text}");
        if let Some(message) = message {
            assert!(model.status_message.as_ref().unwrap().contains(message), "after {text}");
        }
    }
}

/// The log has neither 18:00 of its last day, nor of the day before.
#[test]
fn a_time_of_day_means_the_same_day_as_for_at() {
    let mut model = open_tree(DEMO, (80, 24));
    let end = offset(&model);
    keys(&mut model, ":12:50<Enter>:18:00<Enter>");
    assert_eq!(offset(&model), end);
}

#[test]
fn l_goes_to_last_healthy_moment() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    keys(&mut model, "L1");
    let image = browser(&model).ctx.state.image().clone();
    assert!(offset(&model) < 235, "{}", offset(&model));
    assert_eq!(image.topics().partition_counts().offline, 0);
    assert!(image.cluster().brokers().values().all(|broker| !broker.fenced));
    assert_eq!(browser(&model).ctx.diagnosis.as_ref().unwrap().count(Severity::Error), 0);
}

/// The batch at offset 148 is damaged, although all brokers stay up.
#[test]
fn l_goes_to_before_the_damage() {
    let mut model = open_tree("sample-snapshots/broken", (80, 24));
    keys(&mut model, "L");
    assert_eq!(offset(&model), 147);
}

#[test]
fn header_keeps_verdict_after_travel() {
    let mut model = open_tree("sample-snapshots/demo", (80, 24));
    keys(&mut model, "3:17:00<Enter>");
    line_with(&model, &["16:59:32", "✗ 1 error"]);

    // Durations count up to that moment, not up to the last change before it.
    keys(&mut model, "1:12:50<Enter>");
    line_with(&model, &["✗ 2", "down 4m"]);
}

#[test]
fn mark_is_compared_with_other_moments() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    keys(&mut model, ":@186<Enter>mD");
    assert!(summary(&model).starts_with("0 "));
    keys(&mut model, ":end<Enter>");
    line_with(&model, &["3003"]);
    for (typed, range) in [
        ("$", "186 --to 235"),
        (":100..186<Enter>$", "102 --to 186"),
        (":120..<Enter>$", "121 --to 235"),
    ] {
        keys(&mut model, typed);
        assert_eq!(model.status_message, Some(format!("kraftlens diff {DYNAMIC} --from {range}")));
    }
}

#[test]
fn command_line_includes_moment() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    keys(&mut model, ":@186<Enter>3$");
    let command = format!("kraftlens list {DYNAMIC} topics --at 186");
    assert_eq!(model.status_message.as_deref(), Some(&*command));
}

/// The browser follows a growing log, and stops following when the user travels back.
#[test]
fn live_log_is_followed() {
    let dir = tempfile::tempdir().unwrap();
    let segment = "00000000000000000000.log";
    let sample = format!("{DYNAMIC}/__cluster_metadata-0/{segment}");
    let bytes = std::fs::read(sample).unwrap();
    let path = dir.path().join(segment);
    std::fs::write(&path, &bytes[..9000]).unwrap();
    let mut model = open_tree(dir.path().to_str().unwrap(), (80, 24));
    let before = offset(&model);
    keys(&mut model, "F");
    assert_eq!(offset(&model), before);
    std::fs::write(&path, &bytes).unwrap();
    // Tests have no background polling, so restart following to poll again.
    keys(&mut model, "FF");
    assert_eq!(offset(&model), 235);
    keys(&mut model, "K");
    assert!(browser(&model).time_travel.following.is_none());
    assert_eq!(offset(&model), 230);
}

/// A directory with the log of the sample and its snapshots.
fn copy_sample() -> (tempfile::TempDir, std::path::PathBuf) {
    let dir = tempfile::tempdir().unwrap();
    for file in std::fs::read_dir(format!("{DYNAMIC}/__cluster_metadata-0")).unwrap() {
        let file = file.unwrap();
        std::fs::copy(file.path(), dir.path().join(file.file_name())).unwrap();
    }
    let segment = dir.path().join("00000000000000000000.log");
    (dir, segment)
}

fn truncate(segment: &std::path::Path, length: u64) {
    let file = std::fs::File::options().write(true).open(segment);
    file.unwrap().set_len(length).unwrap();
}

#[test]
fn following_restarts_after_truncation() {
    let (dir, segment) = copy_sample();
    for file in std::fs::read_dir(dir.path()).unwrap() {
        let file = file.unwrap().path();
        if file.extension().is_some_and(|e| e == "checkpoint") {
            std::fs::remove_file(file).unwrap();
        }
    }
    let mut model = open_tree(dir.path().to_str().unwrap(), (80, 24));
    keys(&mut model, "F");
    truncate(&segment, 9000);
    keys(&mut model, "FF");
    let time = &browser(&model).time_travel;
    assert_eq!(
        (time.log_position.offset.0, time.offset_range.0.0, time.offset_range.1.0),
        (98, 0, 98)
    );
    let message = model.status_message.unwrap();
    assert!(message.contains("truncated"), "{message}");
}

#[test]
fn travel_into_truncated_log_is_refused() {
    let (dir, segment) = copy_sample();
    let mut model = open_tree(dir.path().to_str().unwrap(), (80, 24));
    truncate(&segment, 9000);
    keys(&mut model, ":@140<Enter>");
    assert_eq!(offset(&model), 235);
    let message = model.status_message.as_deref().unwrap();
    assert!(message.contains("changed"), "{message}");
    // Data that was already read is still available.
    keys(&mut model, ":@230<Enter>");
    assert_eq!(offset(&model), 230);
}

/// A table's selection survives time travel, even through offsets at which the object does not
/// exist.
#[test]
fn selection_survives_travel() {
    for text in ["3jj", ":partitions<Enter>jjjjjjj", ":partitions<Enter>/orders<Enter>jj", "4j"] {
        let mut model = open_tree(DYNAMIC, (120, 40));
        keys(&mut model, text);
        let path = super::selection(&model).0.to_owned();
        assert!(path.starts_with("/image/"), "{path}");
        for step in ["K", ":start<Enter>", ":@100<Enter>", "F", "K", "J"] {
            keys(&mut model, step);
            if step != ":start<Enter>" {
                assert_eq!(super::selection(&model).0, path, "after {text} {step}");
            }
        }
    }
}

/// For a batch, the time bar names the record whose change it shows.
#[test]
fn time_bar_names_record_of_shown_change() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    keys(&mut model, "8KKK");
    let here = &browser(&model).time_travel.log_position;
    assert!(
        here.last_step_first_change.as_ref().unwrap().object_description().starts_with("broker "),
        "{here:?}"
    );
    assert_eq!(here.record_type_name, Some("BrokerRegistrationChangeRecord"));
}

#[test]
fn following_resumes_after_log_returns() {
    let (dir, _) = copy_sample();
    let path = dir.path().join("log");
    let away = dir.path().join("away");
    std::fs::create_dir(&path).unwrap();
    for file in std::fs::read_dir(dir.path()).unwrap() {
        let file = file.unwrap();
        if file.path().is_file() {
            std::fs::rename(file.path(), path.join(file.file_name())).unwrap();
        }
    }
    let segment = path.join("00000000000000000000.log");
    let complete = std::fs::read(&segment).unwrap();
    truncate(&segment, 9000);
    let mut model = open_tree(path.to_str().unwrap(), (80, 24));
    keys(&mut model, "F");
    std::fs::rename(&path, &away).unwrap();
    let poll = |model: &mut Model| {
        model.update(Action::Tick(Timestamp(0)));
        model.status_message.take().unwrap_or_default()
    };
    let message = poll(&mut model);
    assert!(message.starts_with("waiting for the log"), "{message}");
    // The message is shown only once.
    assert_eq!(poll(&mut model), "");
    std::fs::rename(&away, &path).unwrap();
    assert!(poll(&mut model).contains("is back"));
    std::fs::write(&segment, complete).unwrap();
    poll(&mut model);
    assert_eq!(offset(&model), 235);
    assert!(browser(&model).time_travel.following.is_some());
}

/// The tasks run one at a time, so every frame that a slow machine could draw is seen.
#[test]
fn screen_keeps_its_contents_while_a_step_loads() {
    for tab in ["3", "4<Enter>", "5"] {
        let (mut model, tasks) = open_with_held_tasks(DEMO);
        keys(&mut model, tab);
        tasks.run_all(&mut model);
        keys(&mut model, "K");
        let panels = |model: &Model| text(model).lines().skip(2).take(18).collect::<String>();
        let before = panels(&model);

        while text(&model).contains("loading …") {
            assert_eq!(panels(&model), before);
            tasks.0.try_recv().unwrap()();
            model.update(Action::TaskDone);
        }
        assert!(!browser(&model).ctx.log_position.is_end);
        tasks.run_all(&mut model);
        assert!(!text(&model).contains("ing …"), "{}", text(&model));
    }
}

#[test]
fn state_is_shown_before_its_verdict() {
    let (mut model, tasks) = open_with_held_tasks(DEMO);
    keys(&mut model, "K");
    tasks.0.try_recv().unwrap()();
    model.update(Action::TaskDone);

    // The panels are still those of the moment before, but its verdict is gone.
    line_with(&model, &["Brokers: 2 of 3 up"]);
    assert!(!text(&model).contains("has been down"), "{}", text(&model));

    // The diagnosis is started first, and here it takes the longest.
    let diagnose = tasks.0.try_recv().unwrap();
    tasks.run_all(&mut model);
    line_with(&model, &["● 2", "up"]);
    line_with(&model, &["Checking the cluster …"]);
    let screen = text(&model);
    assert!(!screen.contains("has been down") && !screen.contains("o problems"), "{screen}");

    diagnose();
    model.update(Action::TaskDone);
    tasks.run_all(&mut model);
    let screen = text(&model);
    assert!(!screen.contains("checking") && !screen.contains("has been down"), "{screen}");
}

#[test]
fn d_without_a_mark_shows_the_last_change() {
    let mut model = open_overview(DEMO, (120, 40));
    keys(&mut model, "D");
    line_with(&model, &["16:57:02", "broker 2 down"]);
    line_with(&model, &["audit-0"]);
    keys(&mut model, "K");
    line_with(&model, &["- topic invoices"]);

    let snapshot = "__cluster_metadata-0/00000000000000000158-0000000001.checkpoint";
    let mut model = open_overview(&format!("{DYNAMIC}/{snapshot}"), (80, 24));
    keys(&mut model, "D");
    line_with(&model, &["No earlier state"]);
}

/// The rolling restart lasts from 12:28 until after 12:50.
#[test]
fn d_inside_an_event_says_that_it_shows_a_part() {
    let mut model = open_overview(DEMO, (120, 40));
    keys(&mut model, ":12:50<Enter>D");
    line_with(&model, &["since 12:28:41", "part of an event"]);
}

#[test]
fn d_compares_two_snapshots_in_the_order_of_time() {
    for names in [["before", "after"], ["after", "before"]] {
        let paths = names.map(|name| PathBuf::from(format!("sample-snapshots/{name}.checkpoint")));
        let loaded = LoadedState::open(&paths, None, &Default::default(), &Default::default());
        let mut model = super::loading_model((120, 40));
        model.update(Action::Loaded(Box::new(Ok(loaded.unwrap()))));
        keys(&mut model, "D");
        line_with(&model, &["from before.checkpoint to after.checkpoint"]);
        line_with(&model, &["- topic "]);
    }
}

#[test]
fn keys_that_come_while_a_step_loads_are_merged() {
    let steps = "KKKKKJKKKK";
    let mut one_by_one = open_overview(DYNAMIC, (80, 24));
    keys(&mut one_by_one, steps);

    let (mut model, tasks) = open_with_held_tasks(DYNAMIC);
    keys(&mut model, steps);
    tasks.run_all(&mut model);
    assert_eq!(browser(&model).time_travel.load_count, 2);
    assert_eq!(text(&model), text(&one_by_one));
}

fn open_two_snapshots() -> Model {
    let paths =
        ["before", "after"].map(|it| PathBuf::from(format!("sample-snapshots/{it}.checkpoint")));
    let loaded = LoadedState::open(&paths, None, &Default::default(), &Default::default());
    let mut model = super::loading_model((120, 40));
    model.update(Action::Loaded(Box::new(Ok(loaded.unwrap()))));
    model
}

#[test]
fn two_snapshots_without_names_are_two_states() {
    let has_invoices =
        |model: &Model| browser(model).ctx.state.image().topics().by_name("invoices").is_some();
    let mut model = open_two_snapshots();
    assert!(!has_invoices(&model));
    keys(&mut model, "K");
    assert!(has_invoices(&model));
    assert!(!text(&model).contains("offset 1"), "{}", text(&model));
    assert!(!text(&model).contains("ACL added"), "{}", text(&model));
    keys(&mut model, "J");
    assert!(!has_invoices(&model));

    keys(&mut model, "2");
    assert!(!text(&model).contains("Offsets"), "{}", text(&model));
    keys(&mut model, "D");
    line_with(&model, &["- topic invoices"]);
}

#[test]
fn latest_events_do_not_tell_the_future() {
    let mut model = open_overview(DEMO, (160, 50));
    line_with(&model, &["broker 2 down for at least 48m so far"]);
    keys(&mut model, ":17:00<Enter>");
    line_with(&model, &["broker 2 down for at least 2m"]);
    keys(&mut model, ":12:50<Enter>");
    line_with(&model, &["broker 2 shut down for 4m"]);
    assert!(!text(&model).contains("rolling restart"), "{}", text(&model));
}

#[test]
fn several_clusters_are_listed_and_none_is_opened() {
    let paths = [DEMO, DYNAMIC].map(PathBuf::from);
    let error = LoadedState::open(&paths, None, &Default::default(), &Default::default());
    let error = error.map(|_| ()).unwrap_err();
    let crate::base::error::ErrorKind::AmbiguousCopies { choices, .. } = error.kind() else {
        panic!("{error}");
    };
    assert_eq!(choices.len(), 4);
}

#[test]
fn advice_that_does_not_fit_ends_with_an_ellipsis() {
    let is_cut = |size| {
        let model = open_overview("sample-snapshots/broken", size);
        let screen = text(&model);
        let mut banner = screen.lines().take_while(|line| !line.contains(['╭', '┏']));
        banner.any(|line| line.contains('…'))
    };
    assert!(is_cut((60, 15)));
    assert!(!is_cut((160, 50)));
}

#[test]
fn a_moment_before_the_oldest_snapshot_shows_outages_and_unknown_values() {
    let mut model = open_overview("sample-snapshots/aged/kept", (120, 36));
    keys(&mut model, ":03:33:30<Enter>");
    let diagnosis = browser(&model).ctx.diagnosis.clone().unwrap();
    assert!(diagnosis.problems.is_empty() && diagnosis.next_step.is_none());
    assert!(text(&model).contains("Broker 6 down"), "{}", text(&model));

    keys(&mut model, "55");
    line_with(&model, &["retention.bytes", "?"]);
    keys(&mut model, ":start<Enter>123456781");
    assert_eq!(offset(&model), 678);
    keys(&mut model, ":end<Enter>");
    assert!(!browser(&model).ctx.is_partly_known());
}

#[test]
fn a_change_to_something_unknown_is_still_a_change() {
    let mut model = open_overview("sample-snapshots/aged/kept", (120, 36));
    keys(&mut model, ":720<Enter>");
    line_with(&model, &["topic ID", "deleted", "RemoveTopicRecord"]);
}

#[test]
fn a_count_is_a_lower_bound_only_if_rows_may_be_missing() {
    let mut model = open_overview("sample-snapshots/aged/kept", (120, 36));
    keys(&mut model, ":03:32:20<Enter>:urp<Enter>");
    assert!(summary(&model).starts_with("18 certain and at least 3 possible"), "{}", text(&model));
    keys(&mut model, ":03:33:30<Enter>");
    assert!(summary(&model).parse::<usize>().is_ok(), "{}", text(&model));
}
