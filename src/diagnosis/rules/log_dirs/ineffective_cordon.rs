use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::kafka::levels::{CORDONED_DIRECTORIES, LevelText};
use crate::model::Id;

const KEY: &str = "cordoned.log.dirs";

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "ineffective-cordon", severity: Severity::Warning },
    title: "Cordoned log directories that still take replicas",
    summary: Summary::Named(
        "broker",
        ["cordons log directories without effect", "cordon log directories without effect"],
    ),
    meaning: "Brokers report cordoned.log.dirs to the controller from metadata.version 4.3-IV0 on. Below that it \
              keeps placing new replicas on the directory that somebody wants to empty.",
    advice: "Raise metadata.version to 4.3-IV0 or later, or move new replicas by hand until the directory is \
             taken out of log.dirs.",
    kafka: "BrokerLifecycleManager, MetadataVersion.isCordonedLogDirsSupported, KIP-1066",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let level = context.image().features().metadata_version();
    let Some((level, _)) = level.filter(|(level, _)| *level < CORDONED_DIRECTORIES) else {
        return;
    };
    for &id in context.image().cluster().brokers().keys() {
        let mut settings = context.configs.broker_settings(id, KEY).into_iter();
        let Some(setting) = settings.next() else {
            continue;
        };
        let record = setting.record;
        let cordons = |value: &String| !value.trim().is_empty();
        if let Some(value) = context.display_value(setting).filter(cordons) {
            let detail = format!("{KEY}={value}, at metadata.version {}", LevelText(level));
            violations.add(&Id::Broker(id), record, detail);
        }
    }
}
