//! Everything that the Markdown files refer to exists: linked files, repository paths and Rust
//! names.

use crate::support::{project, walk};
use regex::Regex;
use std::collections::HashSet;
use std::fs;
use std::path::{Path, PathBuf};

/// Text in backticks is treated as a path if it starts with one of these directories.
const ROOTS: [&str; 7] = ["src", "tests", "docs", "benches", "fuzz", "sample-snapshots", ".ci"];

/// All Markdown files with their text, except those in build directories.
fn pages() -> Vec<(PathBuf, String)> {
    let shallow =
        ["", "fuzz"].into_iter().flat_map(|dir| fs::read_dir(project().join(dir)).unwrap());
    let deep = ["docs", "tests", "sample-snapshots"]
        .into_iter()
        .flat_map(|dir| walk(&project().join(dir)));
    let files = shallow.map(|entry| entry.unwrap().path()).chain(deep);
    let pages = files.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    pages.map(|path| (path.clone(), fs::read_to_string(path).unwrap())).collect()
}

/// Asserts `exists` for the first group of each match in any page. It gets the page's directory.
fn assert_all_exist(pattern: &str, exists: impl Fn(&Path, &str) -> bool) {
    let pattern = Regex::new(pattern).unwrap();
    let mut checked = 0;
    let mut missing = Vec::new();
    for (path, text) in pages() {
        for found in pattern.captures_iter(&text) {
            checked += 1;
            if !exists(path.parent().unwrap(), &found[1]) {
                missing.push(format!(
                    "{}: {}",
                    path.strip_prefix(project()).unwrap().display(),
                    &found[1]
                ));
            }
        }
    }
    assert!(checked > 10, "only {checked} matches of {pattern}");
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}

#[test]
fn links_lead_to_files() {
    assert_all_exist(r"\]\(([^):#]+)[)#]", |dir, link| dir.join(link).exists());
}

#[test]
fn paths_in_code_font_exist() {
    let is_placeholder = |part: &str| {
        part.trim_end_matches(".rs").bytes().all(|b| b.is_ascii_uppercase() || b == b'_')
    };
    assert_all_exist(&format!(r"`((?:{})/[\w./-]+)[` ]", ROOTS.join("|")), |dir, path| {
        let path: PathBuf = path.split('/').take_while(|part| !is_placeholder(part)).collect();
        project().join(&path).exists() || dir.join(&path).exists()
    });
}

/// Only checks that each part of a name such as `image::Timeline` is defined somewhere, which
/// catches most renames.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn rust_names_are_defined() {
    let definition =
        Regex::new(r"(?m)\b(?:mod|struct|enum|trait|type|fn|const|static) (\w+)|^ +([A-Z]\w*)")
            .unwrap();
    let mut names = HashSet::new();
    for path in walk(&project().join("src"))
        .iter()
        .filter(|path| path.extension().is_some_and(|e| e == "rs"))
    {
        let source = fs::read_to_string(path).unwrap();
        names.extend(
            definition.captures_iter(&source).map(|found| found.extract::<1>().1[0].to_owned()),
        );
    }
    assert_all_exist(r"`(\w+(?:::\w+)+)`", |_, name| {
        name.split("::").all(|part| part == "kraftlens" || names.contains(part))
    });
}

#[test]
fn index_lists_every_page() {
    let docs = project().join("docs");
    let index = fs::read_to_string(docs.join("README.md")).unwrap();
    for (path, _) in pages() {
        let Ok(page) = path.strip_prefix(&docs) else {
            continue;
        };
        let is_listed = index.contains(&format!("]({})", page.display()));
        assert!(is_listed || page == Path::new("README.md"), "{}", page.display());
    }
}

/// The anchor that GitHub gives a heading.
fn anchor(heading: &str) -> String {
    let text = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    text.chars().filter(|c| c.is_alphanumeric() || ['-', '_'].contains(c)).collect()
}

#[test]
fn links_lead_to_headings() {
    let link = Regex::new(r"\]\(([^):#]*)#([^)]+)\)").unwrap();
    let mut missing = Vec::new();
    for (path, text) in pages() {
        for found in link.captures_iter(&text) {
            let target = match &found[1] {
                "" => text.clone(),
                file => fs::read_to_string(path.with_file_name(file)).unwrap_or_default(),
            };
            let mut headings = target.lines().filter(|line| line.starts_with('#'));
            if !headings.any(|heading| anchor(heading) == found[2]) {
                missing.push(format!("{}: {}", path.display(), &found[0]));
            }
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}
