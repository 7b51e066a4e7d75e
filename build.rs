//! Names the commit of a release build for `--version`, where there is one: a tarball has no git.

use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let git = |args: &[&str]| {
        let output = Command::new("git")
            .args(args)
            .output()
            .ok()
            .filter(|output| output.status.success())?;
        String::from_utf8(output.stdout).ok().map(|text| text.trim_end().to_owned())
    };
    // Other builds would begin again after each commit.
    // PROFILE is also `release` for the optimized build of the tests, which has a feature of its
    // own.
    let is_for_tests = std::env::var_os("CARGO_FEATURE_EXHAUSTIVE").is_some();
    let is_release =
        !is_for_tests && std::env::var("PROFILE").is_ok_and(|profile| profile == "release");
    // An unpacked tarball may lie within another repository.
    let is_ours = git(&["ls-files", "--error-unmatch", "build.rs"]).is_some();
    let commit =
        (is_release && is_ours).then(|| git(&["log", "-1", "--format= (%h, %cs)"])).flatten();
    if commit.is_some()
        && let Some(log) = git(&["rev-parse", "--git-path", "logs/HEAD"])
    {
        println!("cargo::rerun-if-changed={log}");
    }
    println!("cargo::rustc-env=KRAFTLENS_COMMIT={}", commit.unwrap_or_default());
}
