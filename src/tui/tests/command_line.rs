//! The command line at `$`: it prints what is seen.

use super::{DYNAMIC, STATIC, keys, open_tree};

#[test]
fn command_line_matches_view() {
    let partition = "/image/topics/byName/orders/0";
    let go = format!(":{partition}<Enter>");
    for (sample, text, command) in [
        (DYNAMIC, "1", format!("info {DYNAMIC}")),
        (DYNAMIC, &format!("{go}d"), format!("cat {DYNAMIC} {partition}")),
        (DYNAMIC, &format!("{go}H"), format!("history {DYNAMIC} {partition}")),
        (DYNAMIC, &format!("{go}b"), format!("records {DYNAMIC} --from 218 --to 218 --raw")),
        (STATIC, "44c", format!("list effective-configs {STATIC} --where 'broker = 1'")),
    ] {
        let mut model = open_tree(sample, (120, 40));
        keys(&mut model, text);
        keys(&mut model, "$");
        let message = model.status_message.unwrap_or_default();
        assert_eq!(message, format!("kraftlens {command}"), "after {text}");
    }
    // What has no flag for letters is filtered by the shell.
    let mut model = open_tree(DYNAMIC, (120, 40));
    keys(&mut model, "8/orders<Enter>$");
    let message = model.status_message.unwrap();
    assert!(message.ends_with(" | grep -iE -e orders"), "{message}");
}
