//! `cat` names the same coordinators as a running cluster does.

use crate::harness;
use crate::support::coordinators::assert_coordinators_match;

#[test]
fn coordinators_match_a_running_cluster() {
    let dir = tempfile::tempdir().unwrap();
    harness::run(["coordinators".as_ref(), dir.path().as_os_str()]);
    assert_coordinators_match(dir.path());
}
