"""Writes logs with what the real ones hardly have, such as removed ACLs."""

from judges.support.snapshots import CONTROL_BATCH, batch, control_record, record

TOPIC = 2
BROKER = 4
LITERAL = 3
PREFIXED = 4
READ = 3
ALLOW = 3
TOPICS = ["orders", "orders.eu", "payments"]
USERS = ["alice", "bob"]
SPARE_BROKER = 4
VERSION = record("FeatureLevelRecord", Name="metadata.version", FeatureLevel=14)


class Writer:
    """A log of four segments. Brokers 1 to 3 have all replicas, and broker 4 is a spare."""

    def __init__(self, rng, folder):
        self.rng = rng
        self.folder = folder
        self.segment_start = 0
        self.next_offset = 0
        self.time = 1_767_225_600_000
        self.brokers = {}
        self.topics = {}
        self.acls = {}
        self.settings = {}

    def write(self):
        self.folder.mkdir(parents=True)
        voters = [{"VoterId": 9}]
        election = control_record(
            "LeaderChangeMessage", LeaderId=9, Voters=voters, GrantingVoters=voters
        )
        self.append(election, attributes=CONTROL_BATCH)
        self.append(VERSION)
        for broker in (1, 2, 3, SPARE_BROKER):
            self.start(broker)
        for name in TOPICS:
            self.create(name)

        steps = [self.acl] * 3 + [self.config, self.login, self.quota, self.recreate, self.spare]
        for segment in range(4):
            if segment:
                self.write_snapshot()
                self.segment_start = self.next_offset
            for _ in range(10):
                self.rng.choice(steps)()

    def append(self, *records, attributes=0):
        self.time += 10_000
        with open(self.folder / f"{self.segment_start:020}.log", "ab") as segment:
            segment.write(batch(self.next_offset, self.time, records, attributes))
        self.next_offset += len(records)

    def write_snapshot(self):
        records = [VERSION, *map(self.registration, self.brokers)]
        for name in self.topics:
            records += self.topic_records(name)
        records += self.settings.values()

        header = [control_record("SnapshotHeaderRecord", LastContainedLogTimestamp=self.time)]
        footer = [control_record("SnapshotFooterRecord")]
        (self.folder / f"{self.next_offset:020}-{1:010}.checkpoint").write_bytes(
            batch(0, self.time, header, CONTROL_BATCH)
            + batch(1, self.time, records, 0)
            + batch(1 + len(records), self.time, footer, CONTROL_BATCH)
        )

    def registration(self, broker):
        endpoint = {"Name": "PLAINTEXT", "Host": f"broker-{broker}.example", "Port": 9092}
        levels = {"Name": "metadata.version", "MinSupportedVersion": 7, "MaxSupportedVersion": 25}
        return record(
            "RegisterBrokerRecord",
            1,
            BrokerId=broker,
            IncarnationId=500 + broker,
            EndPoints=[endpoint],
            Features=[levels],
            **self.brokers[broker],
        )

    def start(self, broker):
        rack = self.rng.choice("ab")
        self.brokers[broker] = {"BrokerEpoch": self.next_offset, "Rack": rack, "Fenced": True}
        self.append(self.registration(broker))
        self.fence(broker, False)

    def fence(self, broker, is_fenced):
        self.brokers[broker]["Fenced"] = is_fenced
        who = {"BrokerId": broker, "BrokerEpoch": self.brokers[broker]["BrokerEpoch"]}
        self.append(record("BrokerRegistrationChangeRecord", Fenced=1 if is_fenced else -1, **who))

    def spare(self):
        if self.brokers[SPARE_BROKER]["Fenced"]:
            self.start(SPARE_BROKER)
        else:
            self.fence(SPARE_BROKER, True)

    def topic_records(self, name):
        topic_id = self.topics[name]
        yield record("TopicRecord", Name=name, TopicId=topic_id)
        for number, replicas in enumerate([[1, 2, 3], [2, 3, 1]]):
            placement = {"Replicas": replicas, "Isr": replicas, "Leader": replicas[0]}
            yield record("PartitionRecord", TopicId=topic_id, PartitionId=number, **placement)

    def create(self, name):
        self.topics[name] = 1000 + self.next_offset
        self.append(*self.topic_records(name))

    def recreate(self):
        name = self.rng.choice(TOPICS)
        self.append(record("RemoveTopicRecord", TopicId=self.topics[name]))
        self.settings.pop(("config", name), None)
        self.create(name)

    def toggle(self, key, addition, removal):
        if self.settings.pop(key, None):
            self.append(removal)
        else:
            self.append(self.settings.setdefault(key, addition))

    def acl(self):
        scopes = [("orders", LITERAL), ("payments", LITERAL), ("*", LITERAL), ("ord", PREFIXED)]
        user = self.rng.choice(USERS)
        name, pattern = self.rng.choice(scopes)
        scope = {"ResourceType": TOPIC, "ResourceName": name, "PatternType": pattern}
        right = {
            "Principal": f"User:{user}",
            "Host": "*",
            "Operation": READ,
            "PermissionType": ALLOW,
        }
        if (key := ("acl", user, name)) not in self.settings:
            self.acls[key] = 5000 + self.next_offset
        addition = record("AccessControlEntryRecord", Id=self.acls[key], **scope, **right)
        self.toggle(key, addition, record("RemoveAccessControlEntryRecord", Id=self.acls[key]))

    def config(self):
        name = self.rng.choice([*TOPICS, "1"])
        key = {"ResourceType": TOPIC, "ResourceName": name, "Name": "retention.ms"}
        if name == "1":
            key |= {"ResourceType": BROKER, "Name": "num.io.threads"}
        addition = record("ConfigRecord", Value="12", **key)
        self.toggle(("config", name), addition, record("ConfigRecord", Value=None, **key))

    def login(self):
        who = {"Name": self.rng.choice(USERS), "Mechanism": 1}
        secret = {"Salt": b"salt", "StoredKey": bytes(32), "ServerKey": bytes(32)}
        addition = record("UserScramCredentialRecord", Iterations=4096, **who, **secret)
        removal = record("RemoveUserScramCredentialRecord", **who)
        self.toggle(("login", who["Name"]), addition, removal)

    def quota(self):
        user = self.rng.choice(USERS)
        key = {"Entity": [{"EntityType": "user", "EntityName": user}], "Key": "producer_byte_rate"}
        addition = record("ClientQuotaRecord", Value=1e6, **key)
        self.toggle(("quota", user), addition, record("ClientQuotaRecord", Remove=True, **key))
