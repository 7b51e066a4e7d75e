"""A model of Kafka's controller for one partition, and of each replica's messages."""

import copy
import itertools
from collections import namedtuple

from judges.support.snapshots import record

TOPIC_ID = 777
VOTERS = [101, 102, 103]
NO_LEADER = -1
IDLE_MS = 500
TOPIC_CONFIG = 2
BROKER_CONFIG = 4
UNCLEAN_KEY = "unclean.leader.election.enable"
FEATURES = [
    {"Name": name, "MinSupportedVersion": first, "MaxSupportedVersion": last}
    for name, first, last in [
        ("metadata.version", 7, 33),
        ("eligible.leader.replicas.version", 0, 1),
        ("kraft.version", 0, 1),
    ]
]
CHECKPOINT_SECONDS = 5
# Kafka 3.8 ignores unclean.leader.election.enable.
OLD_FEATURES = [{"Name": "metadata.version", "MinSupportedVersion": 1, "MaxSupportedVersion": 20}]
SESSION_TIMEOUT_MS = 9000
START_MS = 1767225600000

# What sets a voter apart from the active controller, which is the first. Each has the voters with a
# dynamic config that allows unclean elections, those whose file does, and those that run Kafka 3.8.
VoterSettings = namedtuple("VoterSettings", "dynamic in_file old", defaults=[(), (), ()])
VOTER_SETTINGS = {
    "alike": VoterSettings(),
    "dynamic": VoterSettings(dynamic=(102,)),
    "file": VoterSettings(in_file=(103,)),
    "half-upgraded": VoterSettings(in_file=VOTERS, old=(101,)),
    "all-old": VoterSettings(in_file=VOTERS, old=VOTERS),
    "only-on-old": VoterSettings(dynamic=(102,), old=(101, 102)),
}

# The producer is "acks-all" (and never interrupted), "acks-1" or "idempotent".
Setup = namedtuple(
    "Setup",
    "replicas min_isr has_elr allows_unclean producer voters",
    defaults=["acks-all", "alike"],
)
# After an outage of the quorum, a new epoch begins before the batch.
Batch = namedtuple("Batch", "idle_before records outage_ms", defaults=[0])
# The claim of a safe start does not cover a message that was still being replicated.
Message = namedtuple("Message", "number leader_epoch is_covered time")
PartitionState = namedtuple(
    "PartitionState", "Leader Isr EligibleLeaderReplicas LastKnownElr LeaderRecoveryState"
)


class Record(namedtuple("Record", "name version fields")):
    """Most stories are only played, so a record is encoded when its files are written."""

    def encode(self):
        return record(self.name, self.version, **self.fields)


IDLE = Record("NoOpRecord", 0, {})


def config_record(resource_type, resource, key, value):
    fields = dict(ResourceType=resource_type, ResourceName=resource, Name=key, Value=value)
    return Record("ConfigRecord", 0, fields)


def endpoints(name, host, port):
    return [{"Name": name, "Host": f"{host}.example", "Port": port}]


class Broker:
    def __init__(self, directory):
        self.directory = directory
        self.epoch = 0
        self.is_up = False
        self.stopped_cleanly = True
        self.is_in_controlled_shutdown = False
        # Whether it has shut down cleanly, although the metadata has it up.
        self.has_stopped_unrecorded = False
        self.messages = ()
        # The epoch and the offset at which it last began to lead.
        self.led_from = None
        self.high_watermark = 0
        self.has_folder = True
        # How many batches it had fetched when it stopped.
        self.metadata_end = None
        self.last_in_isr = 0
        self.always_led_since = True


class Cluster:
    """The controller's decisions follow Kafka's PartitionChangeBuilder."""

    def __init__(self, setup):
        self.setup = setup
        self.voter_settings = VOTER_SETTINGS[setup.voters]
        self.story = []
        self.batches = []
        self.idle = 0
        self.offset = 1
        self.next_batch_time = START_MS + IDLE_MS
        self.brokers = {id: Broker(2000 + id) for id in range(1, setup.replicas + 1)}
        self.leader = 1
        self.isr = list(self.brokers)
        self.elr = []
        self.last_known_elr = []
        self.recovering = 0
        self.leader_epoch = 0
        self.partition_epoch = 0
        self.produced = 0
        self.uncommitted = frozenset()
        self.has_edited_retention = False
        self.applies_edited_retention = False
        self.before_power_cut = None
        self.late_snapshot = None

        self.append(*self.cluster_records())
        for id, broker in self.brokers.items():
            self.register(id)
            broker.is_up = True
            self.append(self.broker_change(id, Fenced=-1))
        self.append(*self.topic_records())
        self.story_start = len(self.batches)
        self.settle(seconds=10)

    def clone(self):
        other = copy.copy(self)
        other.brokers = {id: copy.copy(broker) for id, broker in self.brokers.items()}
        other.story = list(self.story)
        other.batches = list(self.batches)
        return other

    def under_edited_retention(self):
        """The same cluster, whose brokers start with the files that they have now."""
        other = self.clone()
        other.applies_edited_retention = self.has_edited_retention
        return other

    def under_worst_controller(self):
        """The same cluster, once any of its voters has become the active controller."""
        other = self.clone()
        if self.has_voter_that_allows_unclean():
            other.setup = self.setup._replace(allows_unclean=True)
        return other

    def has_voter_that_allows_unclean(self):
        dynamic, in_file, old = self.voter_settings
        return bool({*dynamic, *in_file} - {*old})

    def now(self):
        return self.next_batch_time + self.idle * IDLE_MS

    def stopped(self):
        return [id for id, broker in self.brokers.items() if not broker.is_up]

    def running(self):
        return [id for id, broker in self.brokers.items() if broker.is_up]

    def recorded(self):
        """The cluster as its metadata has it."""
        return self.before_power_cut or self

    def is_proven(self, id):
        """Whether the whole history proves that the start of a broker is harmless."""
        if self.setup.replicas == 1:
            # The clean stop of the only broker is a shutdown.
            return not self.brokers[id].stopped_cleanly
        return self.leader != NO_LEADER and self.brokers[id].always_led_since

    def could_be_elected(self, id):
        allows_unclean = self.setup.allows_unclean or self.has_voter_that_allows_unclean()
        return id in self.isr + self.elr + self.last_known_elr or allows_unclean

    # Records

    def append(self, *records, outage_ms=0):
        records = [it for it in records if it]
        if records:
            self.batches.append(Batch(self.idle, records, outage_ms))
            leader_changes = 1 if outage_ms else 0
            self.offset += self.idle + leader_changes + len(records)
            self.next_batch_time = self.now() + outage_ms + (leader_changes + 1) * IDLE_MS
            self.idle = 0

    def partition_version(self):
        return 1 if self.voter_settings.old else 2

    def cluster_records(self):
        levels = {"metadata.version": 20 if self.voter_settings.old else 29}
        if self.setup.has_elr:
            levels["eligible.leader.replicas.version"] = 1

        records = []
        for name, level in levels.items():
            records.append(Record("FeatureLevelRecord", 0, dict(Name=name, FeatureLevel=level)))
        for id in VOTERS:
            features = OLD_FEATURES if id in self.voter_settings.old else FEATURES
            fields = dict(ControllerId=id, IncarnationId=900 + id, Features=features)
            fields["EndPoints"] = endpoints("CONTROLLER", f"ctl-{id}", 9093)
            records.append(Record("RegisterControllerRecord", 0, fields))
        for id in self.voter_settings.dynamic:
            records.append(config_record(BROKER_CONFIG, str(id), UNCLEAN_KEY, "true"))
        if self.setup.has_elr:
            records.append(config_record(BROKER_CONFIG, "", "min.insync.replicas", "1"))
        if self.setup.producer == "idempotent":
            fields = dict(BrokerId=1, BrokerEpoch=0, NextProducerId=1000)
            records.append(Record("ProducerIdsRecord", 0, fields))
        return records

    def topic_records(self):
        configs = {"min.insync.replicas": str(self.setup.min_isr)}
        if self.setup.allows_unclean:
            configs[UNCLEAN_KEY] = "true"

        partition = dict(
            TopicId=TOPIC_ID,
            Replicas=list(self.brokers),
            Isr=self.isr,
            Leader=self.leader,
            LeaderEpoch=self.leader_epoch,
            PartitionEpoch=self.partition_epoch,
            LeaderRecoveryState=self.recovering,
            Directories=self.directories(),
        )
        if self.setup.has_elr:
            partition |= dict(EligibleLeaderReplicas=self.elr, LastKnownElr=self.last_known_elr)
        return [
            Record("TopicRecord", 0, dict(Name="orders", TopicId=TOPIC_ID)),
            *[config_record(TOPIC_CONFIG, "orders", *config) for config in configs.items()],
            Record("PartitionRecord", self.partition_version(), partition),
        ]

    def directories(self):
        return [broker.directory for broker in self.brokers.values()]

    def registration(self, id):
        broker = self.brokers[id]
        fields = dict(
            BrokerId=id,
            IncarnationId=500 + id,
            BrokerEpoch=broker.epoch,
            EndPoints=endpoints("PLAINTEXT", f"broker-{id}", 9092),
            Features=FEATURES,
            Rack=None,
            Fenced=not broker.is_up,
            InControlledShutdown=broker.is_in_controlled_shutdown,
            LogDirs=[broker.directory],
        )
        return Record("RegisterBrokerRecord", 3, fields)

    def register(self, id):
        self.brokers[id].epoch = self.offset + self.idle
        self.brokers[id].is_in_controlled_shutdown = False
        self.append(self.registration(id))

    def broker_change(self, id, **fields):
        fields |= dict(BrokerId=id, BrokerEpoch=self.brokers[id].epoch)
        return Record("BrokerRegistrationChangeRecord", 1, fields)

    # The controller

    def min_isr(self):
        return min(self.setup.min_isr, self.setup.replicas)

    def elect(self, isr, elr, is_forced):
        """Returns the leader, and whether its election is unclean."""
        usable = self.running()
        if clean := [id for id in usable if id in (isr or elr)]:
            return (self.leader if self.leader in clean else clean[0]), False
        if not isr and not elr and self.last_known_elr and self.last_known_elr[0] in usable:
            return self.last_known_elr[0], True
        if usable and (is_forced or self.setup.allows_unclean):
            return usable[0], True
        return NO_LEADER, False

    def state(self):
        return PartitionState(self.leader, self.isr, self.elr, self.last_known_elr, self.recovering)

    def next_state(self, isr, crashed, is_forced):
        elr = []
        if self.setup.has_elr and len(isr) < self.min_isr():
            complete = self.elr + self.isr
            elr = [id for id in self.brokers if id in complete and id not in isr and id != crashed]
        leader, is_unclean = self.elect(isr, elr, is_forced)

        recovering = self.recovering
        if is_unclean:
            recovering = 1
        elif len(isr) > len(self.isr):
            recovering = 0

        if is_unclean or leader in elr:
            isr = [leader]
            elr = [] if is_unclean else [id for id in elr if id != leader]

        last_known = self.last_known_elr
        if not self.setup.has_elr:
            # The last member stays.
            isr = isr or self.isr
        elif isr or self.isr:
            last_known = [] if isr else [self.leader]
        return PartitionState(leader, isr, elr, last_known, recovering)

    def change(self, isr=None, crashed=None, is_forced=False, **fields):
        """Asks for an ISR, holds an election, and returns the record, if anything changes."""
        new = self.next_state(self.isr if isr is None else isr, crashed, is_forced)
        for name, was, now in zip(new._fields, self.state(), new, strict=True):
            if was != now:
                fields[name] = now
        if not fields:
            return None

        for id, broker in self.brokers.items():
            is_still_led = broker.always_led_since and new.Leader in self.isr
            broker.always_led_since = id in new.Isr or is_still_led
            if id in self.isr + new.Isr:
                broker.last_in_isr = len(self.batches)

        self.leader, self.isr, self.elr, self.last_known_elr, self.recovering = new
        self.leader_epoch += "Leader" in fields
        self.partition_epoch += 1
        fields["TopicId"] = TOPIC_ID
        return Record("PartitionChangeRecord", self.partition_version(), fields)

    # The brokers

    def settle(self, seconds, lagging=None):
        """Followers truncate and catch up, a producer sends a message, and time passes."""
        if self.leader != NO_LEADER:
            self.replicate(lagging)
            self.produce()
            if seconds >= CHECKPOINT_SECONDS:
                for id in self.running():
                    self.checkpoint(self.brokers[id])
        self.idle += seconds * 1000 // IDLE_MS

    def replicate(self, lagging):
        leader = self.brokers[self.leader]
        truth = leader.messages
        if not leader.led_from or leader.led_from[0] != self.leader_epoch:
            leader.led_from = self.leader_epoch, len(truth)
        for id in self.running():
            broker = self.brokers[id]
            kept = tuple(message for message in broker.messages if message in truth)
            broker.messages = kept if id == lagging else truth
            broker.high_watermark = min(broker.high_watermark, len(broker.messages))
            if id not in self.isr and id != lagging:
                self.idle += 1
                self.append(self.change(self.isr + [id]))

    def produce(self):
        """Under min ISR, a leader still acknowledges acks=1, but commits nothing."""
        has_min_isr = len(self.isr) >= self.min_isr()
        if has_min_isr or self.setup.producer == "acks-1":
            self.write(self.isr, is_covered=True)
        if has_min_isr:
            self.uncommitted -= set(self.brokers[self.leader].messages)

    def write(self, ids, is_covered, delay_ms=0):
        self.produced += 1
        message = Message(self.produced, self.leader_epoch, is_covered, self.now() + delay_ms)
        self.uncommitted |= {message}
        for id in ids:
            self.brokers[id].messages += (message,)

    def checkpoint(self, broker):
        committed = itertools.takewhile(lambda it: it not in self.uncommitted, broker.messages)
        broker.high_watermark = len(list(committed))

    def interrupt_producer(self, id):
        """A batch has reached only the leader when a member of the ISR stops."""
        if self.setup.producer == "acks-all" or id not in self.isr or len(self.isr) == 1:
            return
        if id == self.leader or self.setup.producer == "idempotent":
            self.write([self.leader], is_covered=False)

    def stop(self, id, cleanly):
        self.interrupt_producer(id)
        self.fence(id, cleanly)

    def fence(self, id, cleanly):
        broker = self.brokers[id]
        was_leader = self.leader == id
        broker.is_up = False
        broker.stopped_cleanly = cleanly

        # It has fetched the idle records so far. Without them, its disk would look like a backup.
        self.append(IDLE)
        broker.metadata_end = len(self.batches)
        if cleanly:
            self.checkpoint(broker)
        else:
            self.idle += SESSION_TIMEOUT_MS // IDLE_MS

        change = None
        if id in self.isr:
            change = self.change([other for other in self.isr if other != id])
        if cleanly and was_leader:
            broker.is_in_controlled_shutdown = True
            self.append(self.broker_change(id, InControlledShutdown=1), change)
            broker.metadata_end = len(self.batches)
            change = None
        self.append(change, self.broker_change(id, Fenced=1))

    def fence_all(self, last):
        """They are all dead already. The controller takes them in any order, and this is the worst."""
        end = len(self.batches)
        for id in sorted(self.running(), key=lambda id: id == last):
            self.fence(id, cleanly=False)
            self.brokers[id].metadata_end = end

    def lose_power(self, id, with_controllers):
        """All brokers crash. The last message has not reached the disk of `id`, or any checkpoint."""
        produced = self.produced
        self.produce()
        if self.produced > produced:
            self.brokers[id].messages = self.brokers[id].messages[:-1]

        self.append(IDLE)
        if with_controllers:
            self.before_power_cut = self.clone()
        self.fence_all(last=id)

    def lose_quorum(self, id, delay_ms, crashed):
        """Follower `id` stops, but stays in the ISR. The others lead on, and stop after the delay."""
        self.append(IDLE)
        if self.setup.producer != "acks-all":
            is_covered = self.setup.producer == "acks-1" and delay_ms > SESSION_TIMEOUT_MS
            self.write([other for other in self.isr if other != id], is_covered, delay_ms)

        stopped_cleanly = [other for other in self.running() if other not in crashed]
        for other in stopped_cleanly:
            self.checkpoint(self.brokers[other])
        self.before_power_cut = self.clone()

        end = len(self.batches)
        running = self.running()
        self.append(IDLE, outage_ms=delay_ms + SESSION_TIMEOUT_MS)
        self.fence_all(last=id)
        for other in running:
            self.brokers[other].metadata_end = end
        for other in stopped_cleanly:
            self.brokers[other].stopped_cleanly = True
            self.before_power_cut.brokers[other].has_stopped_unrecorded = True

    def start(self, id, on_empty_disk):
        broker = self.brokers[id]
        if on_empty_disk:
            broker.led_from = None
            broker.directory += 10
            broker.messages = ()
            broker.high_watermark = 0
        if self.applies_edited_retention:
            broker.messages = ()
        if id in self.elr and (on_empty_disk or not broker.stopped_cleanly):
            self.append(self.change(crashed=id))
        self.register(id)
        if on_empty_disk:
            self.append(self.change(Directories=self.directories()))

        broker.is_up = True
        broker.has_folder = True
        broker.metadata_end = None
        self.idle = 1
        election = self.change() if self.leader == NO_LEADER else None
        self.append(self.broker_change(id, Fenced=-1), election)

    def take_snapshot(self):
        self.append(IDLE)
        registrations = [self.registration(id) for id in self.brokers]
        records = self.cluster_records() + registrations + self.topic_records()
        self.late_snapshot = len(self.batches), records

    def play(self, event, seconds=10):
        self.story.append(event)
        verb, *numbers = event.split()
        id, *more = [int(number) for number in numbers] or [0]
        if verb == "delete-folder":
            self.brokers[id].led_from = None
            self.brokers[id].messages = ()
            self.brokers[id].has_folder = False
        elif verb.startswith("start"):
            self.start(id, on_empty_disk=verb == "start-empty")
        elif verb in ("stop", "kill"):
            self.stop(id, cleanly=verb == "stop")
        elif verb == "elect":
            self.append(self.change(is_forced=True))
        elif verb in ("elect-and-stop", "elect-and-kill"):
            # The other replicas have no time to truncate their logs.
            self.append(self.change(is_forced=True))
            self.stop(self.leader, cleanly=verb == "elect-and-stop")
        elif verb == "edit-retention":
            self.has_edited_retention = True
            return
        elif verb == "snapshot":
            self.take_snapshot()
        elif verb == "wait":
            seconds = 360
        elif verb in ("blackout", "blackout-of-brokers"):
            self.lose_power(id, with_controllers=verb == "blackout")
        elif verb == "lose-quorum":
            # lose-quorum FOLLOWER SECONDS CRASHED...
            self.lose_quorum(id, delay_ms=more[0] * 1000, crashed=more[1:])
        elif verb == "regain-quorum":
            self.before_power_cut = None
        elif verb in ("shutdown", "power-cut"):
            self.before_power_cut = self.clone() if verb == "power-cut" else None
            for other in reversed(self.running()):
                self.stop(other, cleanly=verb == "shutdown")
            seconds = 1
        self.settle(seconds, lagging=id if verb == "start-lagging" else None)
