//! One description for every code, whether a rule or a reader reports it.

use crate::base::problem::Code;
use crate::diagnosis::rules::find_rule;
use serde::Serialize;
use std::borrow::Cow;

/// What a code means, and what to do in general. It has no severity: that depends on the problem.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Explanation {
    #[serde(rename = "code")]
    pub id: &'static str,
    pub title: &'static str,
    pub meaning: &'static str,
    /// How Kafka behaves; null where the meaning says it.
    pub behaviour: Option<&'static str>,
    /// One step in each line.
    pub advice: Cow<'static, str>,
    /// Where Kafka defines it; null for file problems.
    #[serde(rename = "kafka")]
    pub kafka_references: Option<&'static str>,
}

impl Explanation {
    /// `None` for the code of a rule that does not exist.
    pub(crate) fn new(code: Code) -> Option<Self> {
        let (title, meaning, behaviour, advice, kafka_references) =
            if let Some(rule) = find_rule(code) {
                (rule.title, rule.meaning, None, rule.advice.into(), Some(rule.kafka_references))
            } else {
                let help = code.help()?;
                let advice =
                    [help.advice, help.multi_controller_advice].join("\n").trim_end().to_owned();
                (
                    code.description().trim_end_matches('.'),
                    help.meaning,
                    Some(help.kafka_behavior),
                    advice.into(),
                    None,
                )
            };
        Some(Self { id: code.as_str(), title, meaning, behaviour, advice, kafka_references })
    }
}
