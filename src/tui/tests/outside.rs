//! The command line at `$`: it prints what is seen.

use super::{DYNAMIC, STATIC, keys, opened};

#[test]
fn the_command_line_prints_what_is_seen() {
    let partition = "/image/topics/byName/orders/0";
    let go = format!(":{partition}<Enter>");
    for (sample, text, command) in [
        (DYNAMIC, "1", format!("info {DYNAMIC}")),
        (DYNAMIC, &format!("{go}d"), format!("cat {DYNAMIC} {partition}")),
        (DYNAMIC, &format!("{go}H"), format!("history {DYNAMIC} {partition}")),
        (DYNAMIC, &format!("{go}b"), format!("records {DYNAMIC} --from 218 --to 218 --raw")),
        (STATIC, "44c", format!("list effective-configs {STATIC} --where 'broker = 1'")),
    ] {
        let mut model = opened(sample, (120, 40));
        keys(&mut model, text);
        keys(&mut model, "$");
        let said = model.message.unwrap_or_default();
        assert_eq!(said, format!("kraftlens {command}"), "after {text}");
    }
    // What has no flag for letters is filtered by the shell.
    let mut model = opened(DYNAMIC, (120, 40));
    keys(&mut model, "8/orders<Enter>$");
    let said = model.message.unwrap();
    assert!(said.ends_with(" | grep -iE -e orders"), "{said}");
}
