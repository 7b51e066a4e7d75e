use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::SegmentOverlap;
use crate::evidence::partition_assessment::topic_configs::is_compacted;
use crate::log::file_name;
use crate::log::writer::segment_name;
use crate::model::effective_configs::EffectiveConfigs;

// Kafka: LocalLog.read starts in the last segment that begins at or before the fetch offset.
const KAFKA_BEHAVIOR: &str = "Kafka loads such a log without a warning. A consumer that resumes \
    inside the overlap reads the later file, and can skip messages of the earlier one.";

/// A partition directory in which segments cover the same offsets.
#[derive(Clone, Debug, PartialEq)]
pub struct OverlappingSegments {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// Never empty.
    pub overlaps: Vec<SegmentOverlap>,
    /// Whether compaction explains all of them.
    pub is_left_from_compaction: bool,
}

impl OverlappingSegments {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Vec<Self> {
        let image = facts.image().unwrap_or_else(|| facts.node.state().image());
        let broker = facts.node.id().map_or(-1, |id| id.0);

        let mut all = Vec::new();
        for (disk, dir) in facts.node.partition_dirs() {
            let Some(summary) = dir.loaded_summary() else { continue };
            if summary.overlaps.is_empty() || dir.suffix.is_some() {
                continue;
            }

            let configs = EffectiveConfigs::new(image, facts.node.config.as_ref());
            let cleaned = disk.checkpoints.get(dir.topic(), dir.partition).cleaned;
            let is_compacted = is_compacted(&configs, dir.topic(), broker);
            let mut overlaps = summary.overlaps.clone();
            overlaps.retain(|overlap| overlap.is_plausible(is_compacted || cleaned.is_some()));
            if overlaps.is_empty() {
                continue;
            }

            all.push(Self {
                node: facts.index,
                path: disk.path.join(&*dir.name),
                overlaps,
                is_left_from_compaction: is_compacted
                    && summary.overlaps.iter().all(|it| it.is_explained_by_cleaner(cleaned)),
            });
        }
        all
    }
}

impl Report for OverlappingSegments {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::OverlappingSegments,
        help(
            "Compaction merges several segments into one. A backup that is refreshed without \
             deleting files keeps the old ones too. If compaction does not explain the overlap, \
             a batch has a damaged offset, or files of different replicas were mixed.",
            KAFKA_BEHAVIOR,
            "Move only the old segments that `kraftlens audit` names. If it names none, back up \
             the directory, and compare its segments with those of another replica.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let name = file_name(&self.path);
        let covered = self.overlaps.iter().flat_map(|overlap| &overlap.covered);
        let merged = self.overlaps.iter().map(|overlap| &overlap.segment);
        let bases: Vec<_> = merged.chain(covered.clone()).sorted().collect();
        let summary = format!("{} of {name} overlap", join_examples_with_noun("segment", &bases));
        let problem = Problem::new(Code::OverlappingSegments, Location::file(&*self.path), summary)
            .identified_by((&name, &bases));

        if !self.is_left_from_compaction {
            let compare = "compare them with kafka-dump-log.sh, and do not remove any. Each may \
                have messages that the others lack";
            return problem
                .severity(Severity::Error)
                .kafka_behavior(KAFKA_BEHAVIOR)
                .fix(Fix::inspect(compare));
        }

        let behavior = format!(
            "A compaction has probably replaced {}. {KAFKA_BEHAVIOR}",
            join_examples_with_noun("segment", &Vec::from_iter(covered.clone()))
        );
        let move_aside = format!(
            "with the broker stopped, move {} and the matching index files from {name} to a \
             directory outside log.dirs",
            join_and(covered.map(|base| segment_name(*base)))
        );
        let fix = Fix::edit_files(move_aside).when("if no segment was copied from another replica");
        problem.kafka_behavior(behavior).fix(fix)
    }
}
