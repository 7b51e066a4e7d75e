//! Runs the fuzz targets on their seeds and on small mutations, so that they keep working and a
//! normal test run finds shallow bugs.

#[allow(dead_code, unreachable_pub, reason = "the fuzz crate uses and exports all of it")]
#[path = "../../../fuzz/src/cluster.rs"]
mod cluster;
#[allow(unreachable_pub, reason = "the fuzz crate exports it")]
#[path = "../../../fuzz/src/corpus.rs"]
mod corpus;
#[allow(unreachable_pub, reason = "the fuzz crate exports it")]
#[path = "../../../fuzz/src/recovery.rs"]
mod recovery;
#[allow(dead_code, unreachable_pub, reason = "the fuzz crate uses and exports all of it")]
#[path = "../../../fuzz/src/targets.rs"]
mod targets;

use crate::support::{samples, sweep};
use std::collections::BTreeSet;

/// A deterministic pseudo-random generator (xorshift).
struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 11) as usize % limit.max(1)
    }

    /// Applies one to three small mutations.
    fn mutate(&mut self, seed: &[u8]) -> Vec<u8> {
        let mut bytes = seed.to_vec();
        for _ in 0..=self.below(3) {
            let position = self.below(bytes.len());
            match self.below(6) {
                0 if position < bytes.len() => bytes[position] ^= 1 << self.below(8),
                1 if position < bytes.len() => {
                    bytes[position] = [0, 1, 0x7f, 0x80, 0xff][self.below(5)]
                }
                2 => bytes.truncate(position),
                3 => bytes.insert(position, self.below(256) as u8),
                4 => {
                    let end = (position + self.below(16)).min(bytes.len());
                    bytes.drain(position..end);
                }
                _ => {
                    let end = (position + self.below(16)).min(bytes.len());
                    let repeated = bytes[position..end].to_vec();
                    bytes.splice(position..position, repeated);
                }
            }
        }
        bytes
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_target_passes_on_seeds_and_mutations() {
    let seeds = corpus::Seeds::from_samples(&samples()).unwrap();
    let mut random = Random(0x9e37_79b9_7f4a_7c15);
    std::thread::scope(|scope| {
        for (name, target) in targets::ALL {
            let seeds = seeds.for_target(name);
            assert!(!seeds.is_empty(), "{name} has no seeds");
            // Targets that read files take a hundred times as long.
            let mutation_count = match *name {
                "report_export" => 10,
                "audit" | "browser" | "bundle" => 30,
                "archive" | "directory" | "image" | "recover" => 100,
                "batches" | "codecs" | "schema" | "side_files" | "filter" | "glob" => 500,
                _ => 5000,
            };
            let mutated: Vec<_> =
                (0..mutation_count).map(|n| random.mutate(&seeds[n % seeds.len()])).collect();
            // Copies of one log give the same seeds.
            let inputs = BTreeSet::from_iter(seeds.iter().cloned().chain(mutated));
            let inputs = sweep::one_in(10, inputs);
            scope.spawn(move || inputs.iter().for_each(|input| target(input)));
        }
    });
}

/// Mutations seldom make two replicas of one partition, so these are generated.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn laws_of_recover_hold_for_replicas_with_any_epochs_and_damage() {
    const NO_METADATA: [u8; 2] = [0x14, 0];
    let count = sweep::quick_or_full(10, 400);
    let mut random = Random(1);
    for _ in 0..count {
        let mut input = NO_METADATA.to_vec();
        for partition in 0..4 {
            for node in 0..2 {
                let epoch_steps = random.below(256) & 0b1_0101;
                let dir = [partition << 3 | node, random.below(5), epoch_steps, random.below(256)];
                input.extend(dir.map(|byte| byte as u8));
            }
        }
        targets::recover(&input);
    }
}

#[test]
fn every_target_has_fuzz_binary() {
    let programs = crate::support::project().join("fuzz/fuzz_targets");
    let manifest = crate::support::project().join("fuzz/Cargo.toml");
    let manifest = std::fs::read_to_string(manifest).unwrap();
    for (name, _) in targets::ALL {
        let program = std::fs::read_to_string(programs.join(format!("{name}.rs"))).unwrap();
        assert!(program.contains(&format!("targets::{name}(data)")), "{name}");
        assert!(manifest.contains(&format!("fuzz_targets/{name}.rs")), "{name}");
    }
    assert_eq!(
        std::fs::read_dir(programs).unwrap().count(),
        targets::ALL.len(),
        "every program is a target"
    );
}
