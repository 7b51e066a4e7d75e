//! Other moments: where keys lead, what changed there, what differs from a mark.

use super::{DYNAMIC, browser, keys, line_with, opened, summary};
use crate::problem::Severity;
use crate::tui::model::{Content, Model};

fn offset(model: &Model) -> i64 {
    browser(model).time.here.offset.0
}

#[test]
fn keys_lead_to_other_moments() {
    let mut model = opened(DYNAMIC, (80, 24));
    let end = Some("its end");
    for (text, expected, message) in [
        ("", 235, None),
        ("J", 235, Some("end")),
        // What says nothing is skipped.
        ("K", 234, None),
        ("K", 232, None),
        (":@100<Enter>", 100, None),
        (":06:05:00<Enter>", 177, Some("J")),
        (":end<Enter>", 235, None),
        (":start<Enter>", 0, None),
        ("K", 0, Some("earlier")),
        (":@2,000<Enter>", 235, end),
        (":2030-01-01<Enter>", 235, end),
        // what cannot be reached leaves all as it is
        (":2020-01-01<Enter>", 235, Some("offset 0, 2026-11-30T06:04:46.176Z")),
        (":-1m<Enter>", 0, Some("its start")),
        // A number that is no node is an offset.
        (":232<Enter>", 232, None),
    ] {
        keys(&mut model, text);
        assert_eq!(offset(&model), expected, "after {text}");
        let said = model.message.as_deref();
        assert_eq!(said.is_some(), message.is_some(), "after {text}: {said:?}");
        assert!(said.unwrap_or_default().contains(message.unwrap_or_default()), "after {text}: {said:?}");
    }
    keys(&mut model, ":@noon<Enter>");
    let said = model.message.unwrap();
    assert!(said.contains("yesterday 14:00"), "{said}");
}

/// The log ends with a shutdown that the brokers announced from offset 201 on.
#[test]
fn a_key_leads_to_the_last_healthy_moment() {
    let mut model = opened(DYNAMIC, (80, 24));
    keys(&mut model, "L1");
    let image = browser(&model).world.state.image().clone();
    assert!(offset(&model) < 235, "{}", offset(&model));
    assert_eq!(image.topics().sums().offline, 0);
    assert!(image.cluster().brokers().values().all(|broker| !broker.fenced));
    assert_eq!(browser(&model).world.health.as_ref().unwrap().count(Severity::Error), 0);
}

#[test]
fn the_header_keeps_its_verdict_at_other_moments() {
    let mut model = opened("sample-snapshots/demo", (80, 24));
    keys(&mut model, "3:17:00<Enter>");
    line_with(&model, &["16:57", "✗ 1 error"]);
}

#[test]
fn a_mark_is_held_against_other_moments() {
    let mut model = opened(DYNAMIC, (80, 24));
    keys(&mut model, ":@186<Enter>mD");
    assert!(summary(&model).starts_with("0 "));
    keys(&mut model, ":end<Enter>");
    line_with(&model, &["3003"]);
    for (typed, range) in
        [("$", "186 --to 235"), (":100..186<Enter>$", "100 --to 186"), (":120..<Enter>$", "120 --to 235")]
    {
        keys(&mut model, typed);
        assert_eq!(model.message, Some(format!("kraftlens diff {DYNAMIC} --from {range}")));
    }
}

#[test]
fn the_command_line_names_the_moment() {
    let mut model = opened(DYNAMIC, (80, 24));
    keys(&mut model, ":@186<Enter>3$");
    let command = format!("kraftlens list topics {DYNAMIC} --at 186");
    assert_eq!(model.message.as_deref(), Some(&*command));
}

/// A log that a node writes is followed by the screen, and left alone when someone looks elsewhere.
#[test]
fn a_live_log_is_followed() {
    let folder = tempfile::tempdir().unwrap();
    let segment = "00000000000000000000.log";
    let sample = format!("{DYNAMIC}/__cluster_metadata-0/{segment}");
    let bytes = std::fs::read(sample).unwrap();
    let path = folder.path().join(segment);
    std::fs::write(&path, &bytes[..9000]).unwrap();
    let mut model = opened(folder.path().to_str().unwrap(), (80, 24));
    let before = offset(&model);
    keys(&mut model, "F");
    assert_eq!(offset(&model), before);
    std::fs::write(&path, &bytes).unwrap();
    // In a test nobody waits for news: whoever asks again has it.
    keys(&mut model, "FF");
    assert_eq!(offset(&model), 235);
    let following = browser(&model).time.following.as_ref().unwrap();
    assert!(following.changes > 50, "{}", following.changes);
    keys(&mut model, "K");
    assert!(browser(&model).time.following.is_none());
    assert_eq!(offset(&model), 234);
}

/// A directory with the log of the sample and its snapshots.
fn copied() -> (tempfile::TempDir, std::path::PathBuf) {
    let folder = tempfile::tempdir().unwrap();
    for file in std::fs::read_dir(format!("{DYNAMIC}/__cluster_metadata-0")).unwrap() {
        let file = file.unwrap();
        std::fs::copy(file.path(), folder.path().join(file.file_name())).unwrap();
    }
    let segment = folder.path().join("00000000000000000000.log");
    (folder, segment)
}

fn cut(segment: &std::path::Path, length: u64) {
    let file = std::fs::File::options().write(true).open(segment);
    file.unwrap().set_len(length).unwrap();
}

#[test]
fn a_log_that_is_cut_while_it_is_followed_is_another_one() {
    let (folder, segment) = copied();
    for file in std::fs::read_dir(folder.path()).unwrap() {
        let file = file.unwrap().path();
        if file.extension().is_some_and(|e| e == "checkpoint") {
            std::fs::remove_file(file).unwrap();
        }
    }
    let mut model = opened(folder.path().to_str().unwrap(), (80, 24));
    keys(&mut model, "F");
    cut(&segment, 9000);
    keys(&mut model, "FF");
    let time = &browser(&model).time;
    assert_eq!((time.here.offset.0, time.span.0.0, time.span.1.0), (98, 0, 98));
    let following = time.following.as_ref().unwrap();
    assert_eq!((following.since.offset.0, following.changes), (98, 0));
    let said = model.message.unwrap();
    assert!(said.contains("truncated"), "{said}");
}

#[test]
fn moments_of_a_log_that_was_cut_meanwhile_are_not_mixed_with_what_is_there() {
    let (folder, segment) = copied();
    let mut model = opened(folder.path().to_str().unwrap(), (80, 24));
    cut(&segment, 9000);
    keys(&mut model, ":@140<Enter>");
    assert_eq!(offset(&model), 235);
    let said = model.message.as_deref().unwrap();
    assert!(said.contains("changed"), "{said}");
    // What was read is still there.
    keys(&mut model, ":@200<Enter>");
    assert_eq!(offset(&model), 200);
}

/// What is selected in a table is followed through time, also past moments at which it does not exist.
#[test]
fn the_chosen_row_stays_chosen_at_other_moments() {
    for text in ["3jj", ":partitions<Enter>jjjjjjj", ":partitions<Enter>/orders<Enter>jj", "44j"] {
        let mut model = opened(DYNAMIC, (120, 40));
        keys(&mut model, text);
        let path = super::place(&model).0.to_owned();
        assert!(path.starts_with("/image/"), "{path}");
        for step in ["K", ":start<Enter>", ":@100<Enter>", "F", "K", "J"] {
            keys(&mut model, step);
            if step != ":start<Enter>" {
                assert_eq!(super::place(&model).0, path, "after {text} {step}");
            }
        }
    }
}

/// For a batch, the time bar names the record whose change it shows.
#[test]
fn the_record_is_that_of_the_change_beside_it() {
    let mut model = opened(DYNAMIC, (120, 40));
    keys(&mut model, "KKK");
    let here = &browser(&model).time.here;
    assert!(here.first.as_ref().unwrap().words().starts_with("broker "), "{here:?}");
    assert_eq!(here.record, Some("BrokerRegistrationChangeRecord"));
}

#[test]
fn a_log_that_is_away_for_a_while_is_followed_on() {
    let (folder, _) = copied();
    let (path, away) = (folder.path().join("log"), folder.path().join("away"));
    std::fs::create_dir(&path).unwrap();
    for file in std::fs::read_dir(folder.path()).unwrap() {
        let file = file.unwrap();
        if file.path().is_file() {
            std::fs::rename(file.path(), path.join(file.file_name())).unwrap();
        }
    }
    let segment = path.join("00000000000000000000.log");
    let whole = std::fs::read(&segment).unwrap();
    cut(&segment, 9000);
    let mut model = opened(path.to_str().unwrap(), (80, 24));
    keys(&mut model, "F");
    std::fs::rename(&path, &away).unwrap();
    let look = |model: &mut Model| {
        // In a test nobody waits for news: this looks again.
        if let Content::Ready(browser) = &mut model.content {
            let work = browser.world.work.clone();
            browser.time.watch_log(&work);
        }
        model.update(crate::tui::model::Action::Worked);
        model.message.take().unwrap_or_default()
    };
    let said = look(&mut model);
    assert!(said.starts_with("waiting for the log"), "{said}");
    // Once is enough.
    assert_eq!(look(&mut model), "");
    std::fs::rename(&away, &path).unwrap();
    assert!(look(&mut model).contains("is back"));
    std::fs::write(&segment, whole).unwrap();
    look(&mut model);
    assert_eq!(offset(&model), 235);
    assert!(browser(&model).time.following.is_some());
}
