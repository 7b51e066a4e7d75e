//! Writes the seeds of each target: `cargo run --example seeds [TEMP_DIR]`, `corpus` without one.

use kraftlens_fuzz::{corpus, targets};
use std::path::PathBuf;

fn main() -> std::io::Result<()> {
    let directory = std::env::args().nth(1).unwrap_or_else(|| "corpus".into());
    let samples = PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/../sample-snapshots"));
    let seeds = corpus::Seeds::from_samples(&samples)?;
    for (name, _) in targets::ALL {
        let into = PathBuf::from(&directory).join(name);
        std::fs::create_dir_all(&into)?;
        let seeds = seeds.for_target(name);
        println!("{name}: {} seeds", seeds.len());
        for (n, seed) in seeds.iter().enumerate() {
            std::fs::write(into.join(format!("seed-{n:04}")), seed)?;
        }
    }
    Ok(())
}
