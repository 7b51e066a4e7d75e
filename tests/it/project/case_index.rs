//! `tests/data/cases/README.md` lists every case.

use crate::support::{all_cases, case};
use std::collections::BTreeSet;

#[test]
fn index_lists_exactly_the_case_dirs() {
    let readme = std::fs::read_to_string(case("README.md")).unwrap();
    let names =
        readme.lines().filter_map(|line| Some(line.strip_prefix("| `")?.split_once('`')?.0));
    let listed: BTreeSet<_> = names.filter(|name| name.contains('/')).map(case).collect();
    let on_disk: BTreeSet<_> = all_cases().into_iter().collect();
    let differing: Vec<_> = listed.symmetric_difference(&on_disk).collect();
    assert!(differing.is_empty(), "only in the index, or only on disk: {differing:#?}");
}
