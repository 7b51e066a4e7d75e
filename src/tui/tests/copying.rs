//! The menu of `y`.

use super::{DEMO, browser, keys, line_with, open_overview};
use crate::tui::app::{Mode, Model};

/// The texts that `y` offers. The menu is closed again.
fn offered(model: &mut Model) -> Vec<String> {
    keys(model, "y");
    let Mode::CopyMenu(menu) = model.mode.clone() else { return Vec::new() };
    keys(model, "<Esc>");
    menu.items.into_iter().map(|(_, item)| item.text).collect()
}

#[test]
fn menu_has_the_values_of_the_selection() {
    let mut model = open_overview(DEMO, (120, 40));
    for (typed, expected) in [
        ("3", &["audit", "X1LdLamii5-RiTyrLSpUTg", "/image/topics/byName/audit"][..]),
        ("4", &["2", "kafka-2.shop.example:9092", "/image/cluster/brokers/2"]),
        ("5", &["num.io.threads", "8", "num.io.threads=8", "2", "num.io.threads=2"]),
        // A page offers its own object first, until the cursor has been moved.
        (":topic:audit<Enter>", &["audit", "X1LdLamii5-RiTyrLSpUTg"]),
        ("jk", &["1", "min.insync.replicas", "min.insync.replicas=1"]),
        (":partition:audit-0<Enter>", &["audit-0", "audit"]),
        ("jk", &["2", "kafka-2.shop.example:9092"]),
        (":group:billing<Enter>", &["billing"]),
        (":User:billing<Enter>g", &["User:billing", "billing"]),
    ] {
        keys(&mut model, typed);
        let texts = offered(&mut model);
        assert_eq!(texts[..expected.len()], *expected, "{typed}");
    }
    assert_eq!(model.copied_texts, [] as [&str; 0]);
}

#[test]
fn letters_and_enter_choose() {
    let mut model = open_overview(DEMO, (120, 40));
    keys(&mut model, "3yyyiyjj<Enter>yq");
    let expected = ["audit", "X1LdLamii5-RiTyrLSpUTg", "/image/topics/byName/audit"];
    assert_eq!(model.copied_texts, expected);
}

#[test]
fn problem_gives_its_command_on_one_line() {
    let mut model = open_overview(DEMO, (60, 24));
    keys(&mut model, "jyy");
    let words = shlex::split(&model.copied_texts[0]).unwrap();
    assert_eq!(words[1], "unregister-controller");
    assert!(words.windows(2).any(|pair| pair == ["--id", "3000"]), "{words:?}");
    assert!(words.iter().all(|word| !word.contains([' ', '\\'])), "{words:?}");
}

#[test]
fn cursor_skips_headings_and_no_line_gives_screen_text() {
    for size in [(80, 24), (200, 50)] {
        let mut model = open_overview(DEMO, size);
        keys(&mut model, ":broker:3<Enter>g");
        for _ in 0..40 {
            let line = browser(&model).active_view().selected_page_line().unwrap().text();
            assert!(!line.contains("───") && !line.trim().is_empty(), "{line}");
            for text in offered(&mut model) {
                assert!(text.is_ascii() && !text.contains(' '), "{text}");
            }
            keys(&mut model, "j");
        }
        keys(&mut model, &"k".repeat(40));
        line_with(&model, &["Up since"]);
    }
}
