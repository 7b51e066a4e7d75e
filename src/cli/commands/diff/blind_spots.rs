//! Finds the codes in `--fail-on` whose evidence is not selected. Such a gate would always pass.

use crate::base::ids::Uuid;
use crate::diff::{Action, RiskCode, RiskFilter, Selection, SelectionTerm};
use crate::image::{ConfigResource, QuotaEntity};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, Kind, RecordSubject};
use crate::record::Text;

/// A name and a number that only a wildcard matches.
const ANY_NAME: &str = "\0\0\0\0";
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
        sources.retain(|source| !matches!(source, Source::StaticConfig));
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

/// A field that changes. `None` stands for an object that comes or goes.
type Field = Option<&'static str>;

/// A kind of change that can have a risk.
#[derive(Clone, Copy)]
enum Source {
    Topic,
    Partition(Field),
    Broker(Field),
    Controller(Field),
    Voter(Field),
    TopicConfig,
    BrokerConfig,
    StaticConfig,
    Quota,
    Acl,
    Scram(Field),
    Token(Field),
    Feature,
    ProducerIds,
    Migration,
}

impl Source {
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
                Self::Topic => term.can_match(Kind::Partition),
                Self::Broker(None) => alone.asks_for_topics(),
                _ => false,
            },
        }
    }

    fn is_selected_by(self, selection: &Selection) -> bool {
        let (id, field) = self.example();
        let mut subject = RecordSubject::of(id);
        match self {
            Self::Topic | Self::Partition(_) => {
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
    fn example(self) -> (Id, Field) {
        let uuid = Uuid([0xff; 16]);
        let config = |kind: ConfigResourceType| {
            Id::Config(ConfigResource { kind: kind.0, name: ANY_NAME.into() }, ANY_NAME.into())
        };
        match self {
            Self::Topic => (Id::Topic(uuid), None),
            Self::Partition(field) => (Id::Partition(uuid, ANY_NUMBER), field),
            Self::Broker(field) => (Id::Broker(ANY_NUMBER), field),
            Self::Controller(field) => (Id::Controller(ANY_NUMBER), field),
            Self::Voter(field) => (Id::Voter(ANY_NUMBER), field),
            Self::TopicConfig => (config(ConfigResourceType::TOPIC), Some("value")),
            Self::BrokerConfig => (config(ConfigResourceType::BROKER), Some("value")),
            Self::StaticConfig => (Id::StaticConfig(ANY_NUMBER, ANY_NAME.into()), Some("value")),
            Self::Quota => {
                let entity = QuotaEntity::from_parts([(ANY_NAME, Some(ANY_NAME))]);
                (Id::Quota(entity, ANY_NAME.into()), Some("value"))
            }
            Self::Acl => (Id::Acl(uuid), None),
            Self::Scram(field) => (Id::Scram(i8::MIN, ANY_NAME.into()), field),
            Self::Token(field) => (Id::Token(ANY_NAME.into()), field),
            Self::Feature => (Id::Feature(ANY_NAME.into()), Some("level")),
            Self::ProducerIds => (Id::ProducerIds, Some("nextProducerId")),
            Self::Migration => (Id::ZkMigration, Some("state")),
        }
    }
}

/// The changes for which `crate::diff::risk` reports a code, or a worse one that it includes.
#[rustfmt::skip]
fn sources_of(code: RiskCode) -> &'static [Source] {
    use RiskCode as R;
    use Source::*;
    const ENDPOINTS: Field = Some("endpoints");
    // `removingReplicas` shows the same risks, but only while a reassignment is in progress.
    const REPLICAS: Source = Partition(Some("replicas"));

    match code {
        R::TopicRecreated | R::TopicRemoved => &[Topic],
        R::SingleReplica => &[Topic, StaticConfig],
        R::PartitionRemoved | R::KeyedPartitionsAdded | R::PartitionsAdded => &[Partition(None)],
        R::UncleanElection => &[Partition(Some("leaderRecoveryState"))],
        R::PartitionOffline => &[Partition(Some("leader"))],
        R::IsrShrunk => &[Partition(Some("isr"))],
        R::ReplicaDirectoryLost => &[Partition(Some("directories"))],
        R::ReplicasReduced | R::ReplicationLowered | R::AllReplicasReplaced => &[REPLICAS],
        R::SingleRack | R::RackToleranceLost => &[REPLICAS, Broker(Some("rack"))],
        R::UnderMinIsr => &[Partition(Some("isr")), Topic, TopicConfig, BrokerConfig, StaticConfig],
        R::MinIsrAboveReplicas => &[REPLICAS, TopicConfig, BrokerConfig, StaticConfig],

        R::RetentionCut | R::RetentionShortened | R::CleanupPolicyAdded | R::RemoteStorageDisabled
        | R::MinIsrLowered | R::MinIsrRelaxed | R::UncleanElectionEnabled | R::ExtremeValue
        | R::MessageSizeLowered | R::SecretChanged | R::ConfigChanged
            => &[TopicConfig, BrokerConfig, StaticConfig],
        R::DefaultWeakened | R::AuthorizationChanged | R::SecurityConfigChanged
            => &[BrokerConfig, StaticConfig],
        R::DataDirectoryDropped | R::NodeCannotStart | R::CleanerDisabled
        | R::DefaultReplicationLowered => &[StaticConfig],
        R::QuotaTooLow | R::QuotaTightened | R::QuotaLoosened => &[Quota],

        R::NodesCutOff => &[Acl, Scram(None), BrokerConfig, StaticConfig],
        R::ClientsCutOff
            => &[Broker(ENDPOINTS), Controller(ENDPOINTS), Scram(None), BrokerConfig, StaticConfig],
        R::ListenerWeakened
            => &[Broker(ENDPOINTS), Controller(ENDPOINTS), BrokerConfig, StaticConfig],
        R::LockedOut => &[Acl, Scram(None), StaticConfig],
        R::DenyRemoved | R::AclOpenedWidely | R::AclWidened | R::AclClosedWidely | R::AclNarrowed
            => &[Acl],
        R::ScramWeakened | R::ScramAdded | R::ScramRemoved => &[Scram(None)],
        R::ScramPasswordChanged
            => &[Scram(Some("salt")), Scram(Some("storedKey")), Scram(Some("serverKey"))],
        R::TokenAdded => &[Token(Some("owner"))],
        R::TokenRemoved => &[Token(None)],

        R::BrokerRemoved => &[Broker(None)],
        R::BrokerFenced => &[Broker(Some("fenced")), Broker(Some("inControlledShutdown"))],
        R::LogDirectoryLost => &[Broker(Some("logDirs"))],
        R::RackChanged => &[Broker(Some("rack"))],
        R::SoftwareOlder => &[
            Broker(Some("features.metadata.version")),
            Controller(Some("features.metadata.version")),
        ],
        R::ControllerRemoved => &[Controller(None)],
        R::Decommissioned | R::Recommissioned => &[Controller(Some("decommissioned"))],
        R::QuorumTooSmall => &[Voter(None), StaticConfig],
        R::VoterRemoved | R::VoterAdded => &[Voter(None)],
        R::VoterReplaced => &[Voter(Some("directoryId"))],
        R::VoterEndpointChanged => &[Voter(ENDPOINTS)],

        R::FeatureLowered | R::FeatureRaised | R::UpgradeIrreversible => &[Feature],
        R::ProducerIdsWentBack => &[ProducerIds],
        R::MigrationChanged => &[Migration],
    }
}
