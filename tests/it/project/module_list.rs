//! A test file that no `mod` line names would never run.

use crate::support::{project, walk};
use std::fs;

#[test]
fn every_test_file_is_declared_as_module() {
    let root = project().join("tests/it");
    for file in walk(&root)
        .iter()
        .filter(|file| file.extension().is_some_and(|extension| extension == "rs"))
    {
        let module = if file.ends_with("mod.rs") { file.parent().unwrap() } else { file };
        let dir = module.parent().unwrap();
        let name = module.file_stem().unwrap().to_str().unwrap();
        let parent = dir.join(if dir == root { "main.rs" } else { "mod.rs" });
        let is_declared = fs::read_to_string(&parent).unwrap().contains(&format!("mod {name};"));
        assert!(
            is_declared || *file == parent,
            "{} is not declared in {}",
            file.display(),
            parent.display()
        );
    }
}
