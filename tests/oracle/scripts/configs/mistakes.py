"""Sound server.properties files, and the edits and mistakes that people make in them."""
import re

ROLES, ID, LISTENERS, ADVERTISED = 'process.roles', 'node.id', 'listeners', 'advertised.listeners'
NAMES, MAP, BETWEEN = 'controller.listener.names', 'listener.security.protocol.map', 'inter.broker.listener.name'
VOTERS, BOOTSTRAP = 'controller.quorum.voters', 'controller.quorum.bootstrap.servers'
PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="kafka" password="example" user_kafka="example";'
SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="kafka" password="example";'
TLS = {'ssl.keystore.location': '/etc/kafka/node.p12', 'ssl.keystore.password': 'example', 'ssl.truststore.location': '/etc/kafka/ca.p12'}
ACLS = {'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer', 'super.users': 'User:kafka;User:admin'}

# Each has its voters, and its settings but for the quorum, which is static or dynamic.
SOUND = {
    'single': ([1], {
        ROLES: 'broker,controller', ID: '1', LISTENERS: 'PLAINTEXT://:9092,CONTROLLER://:9093', ADVERTISED: 'PLAINTEXT://broker-1.example:9092',
        NAMES: 'CONTROLLER', 'offsets.topic.replication.factor': '1'}),
    'combined': ([1, 2, 3], {
        ROLES: 'broker,controller', ID: '1', LISTENERS: 'INTERNAL://0.0.0.0:9092,CONTROLLER://ctl-1.example:9093,EXTERNAL://0.0.0.0:9094',
        ADVERTISED: 'INTERNAL://broker-1.example:9092,EXTERNAL://public-1.example:9094', NAMES: 'CONTROLLER', BETWEEN: 'INTERNAL',
        MAP: 'INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT'}),
    'combined-sasl': ([1, 2, 3], {
        ROLES: 'broker,controller', ID: '1', LISTENERS: 'SASL_PLAINTEXT://:9092,CONTROLLER://ctl-1.example:9093',
        ADVERTISED: 'SASL_PLAINTEXT://broker-1.example:9092', NAMES: 'CONTROLLER', 'security.inter.broker.protocol': 'SASL_PLAINTEXT',
        MAP: 'SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT', 'sasl.enabled.mechanisms': 'PLAIN',
        'sasl.mechanism.inter.broker.protocol': 'PLAIN', 'sasl.mechanism.controller.protocol': 'PLAIN',
        'listener.name.sasl_plaintext.plain.sasl.jaas.config': PLAIN, 'listener.name.controller.plain.sasl.jaas.config': PLAIN, **ACLS}),
    'broker': ([1, 2, 3], {
        ROLES: 'broker', ID: '4', LISTENERS: 'PLAINTEXT://broker-4.example:9092', NAMES: 'CONTROLLER', MAP: 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT'}),
    'broker-sasl-ssl': ([1, 2, 3], {
        ROLES: 'broker', ID: '4', LISTENERS: 'INTERNAL://:9092,EXTERNAL://:9094', NAMES: 'CONTROLLER', BETWEEN: 'INTERNAL',
        ADVERTISED: 'INTERNAL://broker-4.example:9092,EXTERNAL://public-4.example:9094', MAP: 'INTERNAL:SASL_SSL,EXTERNAL:SSL,CONTROLLER:SSL',
        'sasl.enabled.mechanisms': 'SCRAM-SHA-512', 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
        'listener.name.internal.scram-sha-512.sasl.jaas.config': SCRAM, 'listener.name.external.ssl.client.auth': 'required', **TLS, **ACLS}),
    'controller': ([1, 2, 3], {ROLES: 'controller', ID: '1', LISTENERS: 'CONTROLLER://ctl-1.example:9093', NAMES: 'CONTROLLER'}),
    'controller-ssl': ([1, 2, 3], {
        ROLES: 'controller', ID: '1', LISTENERS: 'CONTROLLER://:9093', NAMES: 'CONTROLLER', MAP: 'CONTROLLER:SSL', 'ssl.client.auth': 'required', **TLS}),
}

# Settings that people tune, with a sound value.
TUNED = {
    'num.partitions': '3', 'default.replication.factor': '1', 'min.insync.replicas': '1', 'num.network.threads': '3', 'num.io.threads': '8',
    'num.replica.fetchers': '2', 'num.recovery.threads.per.data.dir': '2', 'socket.send.buffer.bytes': '102400', 'socket.request.max.bytes': '104857600',
    'message.max.bytes': '10485760', 'replica.fetch.max.bytes': '10485760', 'log.retention.hours': '168', 'log.retention.ms': '86400000',
    'log.retention.bytes': '1073741824', 'log.segment.bytes': '536870912', 'log.roll.hours': '24', 'log.roll.ms': '3600000',
    'log.retention.check.interval.ms': '300000', 'log.flush.interval.messages': '10000', 'log.cleanup.policy': 'delete', 'log.cleaner.threads': '2',
    'log.cleaner.min.cleanable.ratio': '0.5', 'log.cleaner.delete.retention.ms': '86400000', 'log.message.timestamp.type': 'CreateTime',
    'compression.type': 'producer', 'auto.create.topics.enable': 'false', 'delete.topic.enable': 'true', 'unclean.leader.election.enable': 'false',
    'offsets.retention.minutes': '10080', 'transaction.state.log.min.isr': '1', 'transaction.state.log.replication.factor': '1',
    'group.initial.rebalance.delay.ms': '0', 'connections.max.idle.ms': '600000', 'max.connections.per.ip': '1000', 'replica.lag.time.max.ms': '30000',
    'controller.quorum.election.timeout.ms': '2000', 'metadata.log.segment.bytes': '104857600', 'broker.rack': 'zone-a',
}
OUT_OF_RANGE = ['0', '-1', '-2', '1', '1000', '5368709120']
WRONG_TYPE = ['', '1.5', '1GB', '7d', 'yes', '1,000', 'none', '{value};', '"{value}"', '{value} # as agreed', '{{{{ value }}}}']
AT_ODDS = [
    {'replica.fetch.wait.max.ms': '60000'}, {'replica.lag.time.max.ms': '100'}, {'queued.max.request.bytes': '1048576'},
    {'max.connections.per.ip': '0'}, {'max.connections.per.ip.overrides': 'app.example=100'}, {'connections.max.idle.ms': '100'},
    {'log.cleaner.threads': '8', 'log.cleaner.dedupe.buffer.size': '4194304'}, {'early.start.listeners': 'ADMIN'},
    {'log.cleaner.min.compaction.lag.ms': '86400000', 'log.cleaner.max.compaction.lag.ms': '3600000'},
    {'group.consumer.session.timeout.ms': '10000'}, {'group.consumer.heartbeat.interval.ms': '3000'}, {'group.coordinator.rebalance.protocols': 'consumer'},
    {'controller.quorum.auto.join.enable': 'true'}, {'cordoned.log.dirs': '/mnt/old'},
]
OF_ZOOKEEPER = [
    {'zookeeper.connect': 'zk.example:2181'}, {'broker.id': '0'}, {'control.plane.listener.name': 'CONTROLLER'}, {'inter.broker.protocol.version': '2.8'},
    {'zookeeper.metadata.migration.enable': 'true'}, {'log.message.format.version': '2.8'}, {'advertised.host.name': 'old.example', 'port': '9092'},
    {'authorizer.class.name': 'kafka.security.auth.SimpleAclAuthorizer'},
]


class File:
    """The settings of a file, and how it is written. An edit returns the settings that it changed, or nothing if it does not apply."""

    def __init__(self, name, dynamic, rng):
        voters, settings = SOUND[name]
        quorum = {BOOTSTRAP: ','.join(f'ctl-{v}.example:9093' for v in voters)} if dynamic else {VOTERS: ','.join(f'{v}@ctl-{v}.example:9093' for v in voters)}
        self.settings, self.rng, self.quorum = {**settings, **quorum, 'log.dirs': '/var/lib/kafka/data'}, rng, next(iter(quorum))
        self.head, self.equals, self.comma, self.newline = [], '=', ',', '\n'

    def text(self):
        lines = [key + self.equals + (value.replace(',', self.comma) if key in (LISTENERS, ADVERTISED, MAP, ROLES, self.quorum) else value) for key, value in self.settings.items()]
        return '\n'.join([*self.head, *lines, '']).replace('\n', self.newline)

    def set(self, changes):
        changed = [key for key, value in changes.items() if self.settings.get(key) != value]
        self.settings.update(changes)
        return changed

    def pick(self, *keys):
        """One of these settings that the file has, or of all."""
        return self.rng.choice([key for key in keys or self.settings if key in self.settings] or [None])

    def change(self, key, edit):
        return key in self.settings and self.set({key: edit(self.settings[key])})

    def change_entry(self, key, edit):
        """Replaces one entry of a list by what `edit` makes of it; by nothing, if that is empty."""
        entries = self.settings.get(key, '').split(',')
        at = self.rng.randrange(len(entries))
        entries[at] = edit(entries[at])
        return self.change(key, lambda _: ','.join(filter(None, entries)))

    def sub(self, key, pattern, *replacements):
        return self.change_entry(key, lambda entry: re.sub(pattern, self.rng.choice(replacements), entry, count=1))

    def drop(self, key):
        return self.settings.pop(key, None) is not None and [key]

    def misspell(self, key):
        self.settings[self.rng.choice([key[:-1], key.replace('.', '_').upper(), 'kafka.' + key])] = self.settings[key]
        return self.drop(key)

    def tune(self, values):
        key = self.rng.choice(sorted(TUNED))
        return self.set({key: self.rng.choice(values).format(value=TUNED[key])})

    def write_as(self, **style):
        vars(self).update(style)
        return list(style)


HARMLESS = {
    'tuned': lambda f: f.tune(['{value}']),
    'trailing blank': lambda f: f.change(f.pick(), lambda value: value + ' '),
    'blanks around =': lambda f: f.write_as(equals=f.rng.choice([' = ', ': ', ' '])),
    'blank after comma': lambda f: f.write_as(comma=', '),
    'continued lines': lambda f: f.write_as(comma=',\\\n    '),
    'Windows line ends': lambda f: f.write_as(newline='\r\n'),
    'comments': lambda f: f.write_as(head=['# listeners=OLD://0.0.0.0:9092', '! node.id=7', '']),
    'overridden line': lambda f: f.write_as(head=[f'{f.pick()}=old']),
    'order': lambda f: f.write_as(settings=dict(f.rng.sample(list(f.settings.items()), len(f.settings)))),
    'order of roles': lambda f: f.change(ROLES, lambda roles: ','.join(reversed(roles.split(',')))),
    'broker.id as well': lambda f: f.set({'broker.id': f.settings[ID]}),
    'unknown setting': lambda f: f.set({'vendor.metrics.enable': 'false'}),
    'unused protocol': lambda f: f.change(MAP, lambda entries: entries + ',SPARE:SSL'),
    'protocol in lower case': lambda f: f.change_entry(MAP, lambda entry: re.sub(r':\w+', lambda protocol: protocol[0].lower(), entry)),
    'IPv6': lambda f: f.sub(LISTENERS, r'^(?!CONTROLLER)(\w+)://(0.0.0.0)?:', r'\1://[::]:'),
    'upper-case boolean': lambda f: f.set({'auto.create.topics.enable': 'FALSE'}),
}

MISTAKES = {
    'line dropped': lambda f: f.drop(f.pick()),
    'key misspelt': lambda f: f.misspell(f.pick()),
    'value empty': lambda f: f.change(f.pick(), lambda _: ''),
    'value quoted': lambda f: f.change(f.pick(), lambda value: f'"{value}"'),
    'comment after value': lambda f: f.change(f.pick(), lambda value: value + ' # changed'),
    'variable not expanded': lambda f: f.change(f.pick(ID, ADVERTISED, f.quorum), lambda value: re.sub(r'\d', f.rng.choice(['${ID}', '$ID']), value, count=1)),
    'trailing comma': lambda f: f.change(f.pick(LISTENERS, ADVERTISED, MAP, NAMES, ROLES, f.quorum), lambda value: value + ','),
    'wrong separator': lambda f: f.change(f.pick(LISTENERS, ADVERTISED, MAP, ROLES, f.quorum), lambda value: value.replace(',', f.rng.choice('; '))),
    'entry dropped': lambda f: f.change_entry(f.pick(LISTENERS, ADVERTISED, MAP, f.quorum), lambda _: ''),
    'entry twice': lambda f: f.change_entry(f.pick(LISTENERS, ADVERTISED, ROLES, f.quorum), lambda entry: f'{entry},{entry}'),
    'listener renamed': lambda f: f.sub(f.pick(LISTENERS, ADVERTISED, MAP, NAMES, BETWEEN), r'^\w+', 'BROKER', 'PLAINTEXT', 'SSL', 'CONTROLLER'),
    'listener in lower case': lambda f: f.change_entry(f.pick(LISTENERS, ADVERTISED, NAMES, BETWEEN), str.lower),
    'listener without name': lambda f: f.sub(f.pick(LISTENERS, ADVERTISED), r'^\w+://', ''),
    'listener added': lambda f: f.change(f.pick(LISTENERS, ADVERTISED), lambda value: value + f.rng.choice([',PLAINTEXT://localhost:29092', ',SSL://localhost:9095', ',HOST://localhost:29092'])),
    'controller advertised': lambda f: f.set({ADVERTISED: ','.join(filter(None, [f.settings.get(ADVERTISED), 'CONTROLLER://ctl-1.example:9093']))}),
    'controller listens on broker': lambda f: f.settings.get(ROLES) == 'broker' and f.change(LISTENERS, lambda value: value + ',CONTROLLER://:9093'),
    'second controller listener': lambda f: f.change(NAMES, lambda value: value + ',' + f.rng.choice(['SSL', 'INTERNAL', 'PLAINTEXT'])),
    'listener between brokers': lambda f: f.set(f.rng.choice([{BETWEEN: 'CONTROLLER'}, {BETWEEN: 'PLAINTEXT'}, {'security.inter.broker.protocol': 'SSL'}])),
    'wrong protocol': lambda f: f.sub(MAP, r':\w+', ':TLS', ':SASL', ':SASL_PLAINTEXT', ':SASL_SSL', '=PLAINTEXT'),
    'wrong port': lambda f: f.sub(f.pick(LISTENERS, ADVERTISED, f.quorum), r':\d+', ':9092', ':9093', ':90933', ''),
    'wrong host': lambda f: f.sub(f.pick(LISTENERS, ADVERTISED, f.quorum), r'[\w.-]+(?=:\d)', 'localhost', '', 'http://kafka.example', '<host>'),
    '0.0.0.0': lambda f: f.sub(f.pick(LISTENERS, ADVERTISED, f.quorum), r'[\w.-]*(?=:\d)', '0.0.0.0'),
    'form of the voters': lambda f: f.sub(VOTERS, r'^(\d+)@', '', r'kafka-\1@', r'\1:', r'\1@CONTROLLER://') or f.sub(BOOTSTRAP, '^', '1@', 'CONTROLLER://'),
    'id of a voter': lambda f: f.sub(VOTERS, r'^\d+', '0', '1', '2', '4'),
    'bootstrap servers for voters': lambda f: f.drop(VOTERS) and [VOTERS, *f.set({BOOTSTRAP: 'ctl-1.example:9093'})],
    'wrong role': lambda f: f.set({ROLES: f.rng.choice(['broker', 'controller', 'broker,controller', 'Broker,Controller', 'combined'])}),
    'wrong id': lambda f: f.set({ID: f.rng.choice(['0', '2', '7', '-1', 'kafka-1'])}),
    'SASL mechanism': lambda f: f.change(f.pick('sasl.enabled.mechanisms', 'sasl.mechanism.inter.broker.protocol', 'sasl.mechanism.controller.protocol'),
                                         lambda value: f.rng.choice([value.lower(), 'SCRAM-SHA-256', 'GSSAPI'])),
    'JAAS syntax': lambda f: f.sub(next((key for key in f.settings if key.endswith('jaas.config')), None), f.rng.choice([';', ' required']), ''),
    'class misspelt': lambda f: f.sub('authorizer.class.name', r'metadata\.', '', 'server.'),
    'out of range': lambda f: f.tune(OUT_OF_RANGE),
    'wrong type': lambda f: f.tune(WRONG_TYPE),
    'settings at odds': lambda f: f.set(f.rng.choice(AT_ODDS)),
    'left from ZooKeeper': lambda f: f.set(f.rng.choice(OF_ZOOKEEPER)),
}
WEIGHTS = {'line dropped': 4, 'out of range': 3, 'wrong type': 2, 'settings at odds': 2, 'left from ZooKeeper': 2, '0.0.0.0': 2, 'listener renamed': 2}


def apply(file, edits, count):
    """Makes that many different edits. Returns the settings that each changed."""
    made = {}
    while len(made) < count:
        name, = file.rng.choices(list(edits), [WEIGHTS.get(name, 1) for name in edits])
        if name not in made and (keys := edits[name](file)): made[name] = keys
    return made
