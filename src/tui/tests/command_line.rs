//! `$` shows the command line that prints the current view.

use super::{DYNAMIC, STATIC, keys, open_tree};

#[test]
fn command_line_matches_view() {
    let partition = "/image/topics/byName/orders/0";
    let go = format!(":{partition}<Enter>");
    for (sample, text, command) in [
        (DYNAMIC, "1", format!("info {DYNAMIC}")),
        (DYNAMIC, &go, format!("cat {DYNAMIC} partition:orders-0")),
        (DYNAMIC, &format!("{go}pd"), format!("cat {DYNAMIC} {partition}")),
        (DYNAMIC, &format!("{go}H"), format!("history {DYNAMIC} {partition}")),
        (DYNAMIC, &format!("{go}b"), format!("records {DYNAMIC} --from 218 --to 218 --raw")),
        // Offsets 159 to 172 are one batch.
        (DYNAMIC, ":@172<Enter>D", format!("diff {DYNAMIC} --from 158 --to 172")),
        (STATIC, "44c", format!("list {STATIC} effective-configs --where 'broker = 1'")),
    ] {
        let mut model = open_tree(sample, (120, 40));
        keys(&mut model, text);
        keys(&mut model, "$");
        let message = model.status_message.unwrap_or_default();
        assert_eq!(message, format!("kraftlens {command}"), "after {text}");
    }
    // A text filter has no flag in `records`, so the command is piped to grep.
    for (filter, grep) in [("orders", "-iF -e orders"), ("!Orders|x", "-vE -e 'Orders|x'")] {
        let mut model = open_tree(DYNAMIC, (120, 40));
        keys(&mut model, &format!("8/{filter}<Enter>$"));
        assert!(model.status_message.unwrap().ends_with(&format!(" | grep {grep}")), "{filter}");
    }
}
