//! What a diagnosis says about single topics, for their pages.

use crate::base::problem::SubjectId;
use crate::base::text::{join_and, to_sentence};
use crate::plan::Assessment;
use crate::predict::Loss;
use crate::render::{Page, Tone};
use std::collections::{BTreeMap, BTreeSet};

/// Raw sentences by the name of their topic.
#[derive(Debug, Default)]
pub(crate) struct TopicWarnings(BTreeMap<String, Vec<(String, Option<Tone>)>>);

impl TopicWarnings {
    pub(crate) fn new(assessment: &Assessment) -> Self {
        let mut warnings = Self::default();
        warnings.add_losses(&assessment.plan.loss);

        for cause in assessment.diagnosis.actionable_causes() {
            let topics: BTreeSet<&str> =
                cause.problem.subjects.ids().filter_map(SubjectId::topic).collect();
            for topic in topics {
                let title = to_sentence(&cause.standalone_title(&assessment.cluster));
                warnings.add(topic, title, Tone::from_severity(cause.problem.severity));
            }
        }
        warnings
    }

    fn add_losses(&mut self, loss: &Loss) {
        let mut losses = BTreeMap::<&str, BTreeSet<&str>>::new();
        for object in &loss.objects {
            let config = object.strip_prefix("config:TOPIC:").and_then(|it| it.split_once('/'));
            if let Some(topic) = object.strip_prefix("topic:").or(config.map(|(topic, _)| topic)) {
                losses.entry(topic).or_default().insert("metadata");
            }
        }
        for replica in &loss.replicas {
            losses.entry(&replica.topic).or_default().insert("replicas");
        }
        for messages in &loss.messages {
            if let Some((topic, _)) = messages.partition.rsplit_once('-') {
                losses.entry(topic).or_default().insert("messages");
            }
        }

        for (topic, kinds) in losses {
            let kinds = join_and(kinds);
            let text =
                format!("This topic could lose {kinds}. Run an audit before you start any node.");
            self.add(topic, text, Some(Tone::Error));
        }
    }

    fn add(&mut self, topic: &str, text: String, tone: Option<Tone>) {
        self.0.entry(topic.to_owned()).or_default().push((text, tone));
    }

    pub(super) fn add_to_page(&self, topic: &str, page: &mut Page) {
        for (text, tone) in self.0.get(topic).into_iter().flatten() {
            let symbol = if *tone == Some(Tone::Error) { "✗" } else { "!" };
            page.line(format!("{symbol} {text}"), *tone);
        }
    }
}
