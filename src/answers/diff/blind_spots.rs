//! Finds the codes in `--fail-on` whose evidence is not selected. Such a gate would always pass.

use crate::base::ids::Uuid;
use crate::diff::{
    Action, Aspect, RiskCode, RiskFilter, RiskSource, Selection, SelectionTerm, sources_of,
};
use crate::image::{ConfigResource, QuotaEntity};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, Kind, RecordSubject};
use crate::record::Text;

/// A name and a number that only a wildcard matches.
pub(super) const ANY_NAME: &str = "\0\0\0\0";
const ANY_NUMBER: i32 = i32::MIN;

/// Whether no selected change can have this risk. `has_static_configs` says whether the inputs
/// show any.
pub(super) fn is_never_selected(
    code: RiskCode,
    selection: &Selection,
    risks: &RiskFilter,
    has_static_configs: bool,
) -> bool {
    if risks.ignore.contains(&code) {
        return true;
    }

    let mut sources = sources_of(code).to_vec();
    // If nothing else can show the risk, the inputs are at fault, and not the selection.
    if !has_static_configs && sources.len() > 1 {
        sources.retain(|source| !matches!(source, RiskSource::StaticConfig));
    }
    for terms in [&selection.objects, &selection.only] {
        if !terms.is_empty() {
            sources.retain(|source| terms.iter().any(|term| source.may_match(term)));
        }
    }
    if !risks.only.is_empty() {
        let wanted = risks.only.iter().flat_map(|code| sources_of(*code));
        let kinds = Vec::from_iter(wanted.map(|source| source.kind()));
        sources.retain(|source| kinds.contains(&source.kind()));
    }

    let remainder = Selection { ignore: selection.ignore.clone(), ..Selection::default() };
    !sources.iter().any(|source| source.is_selected_by(&remainder))
}

impl RiskSource {
    fn kind(self) -> Kind {
        self.example().0.kind()
    }

    /// Whether a term of `--only` selects some changes of this kind.
    fn may_match(self, term: &SelectionTerm) -> bool {
        let alone = Selection { only: vec![term.clone()], ..Selection::default() };
        match (term, self.example().1) {
            (SelectionTerm::Field(name), Some(field)) => {
                name.split('.').next() == field.split('.').next()
            }
            (SelectionTerm::AdminSettings | SelectionTerm::KafkaImage, _) => {
                self.is_selected_by(&alone)
            }
            _ if term.can_match(self.kind()) => true,
            // Partitions share the risk of their topic, and a topic that of a removed broker.
            _ => match self {
                Self::Topic(_) => term.can_match(Kind::Partition),
                Self::Broker(Aspect::Removed) => alone.asks_for_topics(),
                _ => false,
            },
        }
    }

    fn is_selected_by(self, selection: &Selection) -> bool {
        let (id, field) = self.example();
        let mut subject = RecordSubject::of(id);
        match self {
            Self::Topic(_) | Self::Partition(_) => {
                subject.topic = Some(Text::new(ANY_NAME.as_bytes()))
            }
            Self::Acl | Self::Token(_) => {
                subject.principal_or_leader = Some(format!("User:{ANY_NAME}").into())
            }
            _ => {}
        }

        match field {
            Some(field) => selection.parts_of(&subject, Action::Changed).has_field(field),
            None => selection.parts_of(&subject, Action::Removed).has_any(&[]),
        }
    }

    /// An object that is ignored only if all of its kind are, and the field that shows the risk.
    fn example(self) -> (Id, Option<&'static str>) {
        let uuid = Uuid([0xff; 16]);
        let config = |kind: ConfigResourceType| {
            Id::Config(ConfigResource { kind: kind.0, name: ANY_NAME.into() }, ANY_NAME.into())
        };
        match self {
            Self::Topic(_) => (Id::Topic(uuid), None),
            Self::Partition(aspect) => (Id::Partition(uuid, ANY_NUMBER), aspect.field()),
            Self::Broker(aspect) => (Id::Broker(ANY_NUMBER), aspect.field()),
            Self::Controller(aspect) => (Id::Controller(ANY_NUMBER), aspect.field()),
            Self::Voter(aspect) => (Id::Voter(ANY_NUMBER), aspect.field()),
            Self::TopicConfig => (config(ConfigResourceType::TOPIC), Some("value")),
            Self::BrokerConfig => (config(ConfigResourceType::BROKER), Some("value")),
            Self::StaticConfig => (Id::StaticConfig(ANY_NUMBER, ANY_NAME.into()), Some("value")),
            Self::Quota => {
                let entity = QuotaEntity::from_parts([(ANY_NAME, Some(ANY_NAME))]);
                (Id::Quota(entity, ANY_NAME.into()), Some("value"))
            }
            Self::Acl => (Id::Acl(uuid), None),
            Self::Scram(aspect) => (Id::Scram(i8::MIN, ANY_NAME.into()), aspect.field()),
            Self::Token(aspect) => (Id::Token(ANY_NAME.into()), aspect.field()),
            Self::Feature => (Id::Feature(ANY_NAME.into()), Some("level")),
            Self::ProducerIds => (Id::ProducerIds, Some("nextProducerId")),
            Self::Migration => (Id::ZkMigration, Some("state")),
        }
    }
}
