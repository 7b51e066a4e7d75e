#!/usr/bin/env python3
"""Compares the checks of a server.properties with those of real Kafka.

  properties.py judge KRAFTLENS RELEASE SEEDS   for example: judge target/release/kraftlens 3.9.2 300
  properties.py record                          asks Kafka again about each row of tests/configs/answers.tsv

Each seed gives two files: one with harmless edits, and one with mistakes on top. judge prints each
  missed          Kafka refuses the file, and kraftlens names none of the settings at fault
  false alarm     Kafka accepts it, and kraftlens has an error. Or it is harmless, and has a warning
and exits with 1 if there is any. The other results are only counted:
  warned          Kafka refuses it for a JAAS entry, a variable or a class, and kraftlens warns
  not checked     Kafka misses a JAAS file, and kraftlens says that it has not checked that
  fails later     Kafka accepts it, but the node would fail to bind a port or to elect a leader

Kafka's answers are kept in target/oracle/config, so only the first run needs Java.
"""
import hashlib, json, random, re, subprocess, sys, tempfile
from collections import Counter
from pathlib import Path
sys.dont_write_bytecode = True
from mistakes import ADVERTISED, HARMLESS, LISTENERS, MAP, MISTAKES, SOUND, File, apply

PROJECT = Path(__file__).resolve().parents[3]
CONFIGS = PROJECT / 'tests/configs'


def ask_kafka(release, texts):
    """Kafka's answer for each text."""
    digest = hashlib.sha256(Path(__file__).with_name('CheckConfig.java').read_bytes() + json.dumps(texts).encode())
    cache = PROJECT / f'target/oracle/config/{release}-{digest.hexdigest()[:16]}.jsonl'
    if not cache.exists():
        with tempfile.TemporaryDirectory() as scratch:
            paths = [Path(scratch, f'{index}.properties') for index in range(len(texts))]
            for path, text in zip(paths, texts): path.write_bytes(text.encode())
            command = ['bash', PROJECT / 'tests/oracle/run', 'config', release, *paths]
            answers = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
        cache.parent.mkdir(parents=True, exist_ok=True)
        cache.write_text(answers)
    return [json.loads(line) for line in cache.read_text().splitlines()]


def make(release, count):
    """The seed, the text and the mistakes of each file."""
    has_dynamic_quorums = tuple(map(int, release.split('.')[:2])) >= (3, 9)
    for seed in range(count):
        rng = random.Random(seed)
        name, dynamic, edits = rng.choice(sorted(SOUND)), rng.random() < 0.4 and has_dynamic_quorums, rng.choice((1, 1, 2))
        file = File(name, dynamic, rng)
        apply(file, HARMLESS, edits)
        yield seed, file.text(), {}
        mistakes = apply(file, MISTAKES, edits)
        yield seed, file.text(), mistakes


def ask_kraftlens(kraftlens, release, text):
    """What it says in errors and in warnings, and what it has not checked."""
    with tempfile.NamedTemporaryFile(suffix='.properties') as file:
        Path(file.name).write_bytes(text.encode())
        run = subprocess.run([kraftlens, 'audit', file.name, '--release', release, '-o', 'json'], capture_output=True, text=True)
    if run.returncode not in (0, 1): sys.exit(run.stderr)
    answer = json.loads(run.stdout)['configFiles']
    said = {'error': '', 'warning': '', 'not checked': ' '.join(answer['notSeen'])}
    for problem in answer['problems']:
        said[problem['severity']] += ''.join(shown['what'] + '; ' for shown in problem['evidence']['objects'])
    return said


def settings_in(text):
    return set(re.findall(r'\blisteners\b|[a-z][\w-]*(?:\.[\w-]+)+', text))


def verdict(text, mistakes, kafka, said):
    changed = set().union(*mistakes.values())
    if kafka.get('noRole'): return 'not KRaft'
    if kafka['accepted']:
        if not mistakes and said['warning']: return 'false alarm'
        if not said['error']: return 'both accept'
        fails_later = ':90933' in text or changed & {'super.users', 'sasl.mechanism.controller.protocol'}
        return 'fails later' if fails_later else 'false alarm'

    at_fault = settings_in(kafka['message']) | changed
    if changed & {LISTENERS, ADVERTISED} or 'No security protocol' in kafka['message']: at_fault.add(MAP)
    if at_fault & settings_in(said['error']): return 'both refuse'
    cannot_be_known = kafka['step'] in ('jaas', 'authorizer') or '${' in text
    if cannot_be_known and at_fault & settings_in(said['warning']): return 'warned'
    if kafka['step'] == 'jaas' and 'JAAS file' in said['not checked']: return 'not checked'
    return 'missed'


def judge(kraftlens, release, count):
    files = list(make(release, count))
    counts = Counter()
    for (seed, text, mistakes), kafka in zip(files, ask_kafka(release, [text for _, text, _ in files]), strict=True):
        said = ask_kraftlens(kraftlens, release, text)
        result = verdict(text, mistakes, kafka, said)
        counts[result] += 1
        if result in ('missed', 'false alarm'):
            print(f'{result}: seed {seed}: {mistakes}\n  Kafka: {kafka.get("message", "accepted")}\n  kraftlens: {said}')
    print(f'{release}, {len(files)} files:', ', '.join(f'{count} {result}' for result, count in counts.most_common()))
    return counts['missed'] + counts['false alarm'] > 0


def edited(role, changes):
    """A sound file in which `KEY=VALUE` sets a key, and `KEY` removes it."""
    lines = (CONFIGS / f'{role}.properties').read_text().splitlines()
    for change in changes.split(' | '):
        lines = [line for line in lines if line.split('=')[0] != change.split('=')[0]]
        if '=' in change: lines.insert(0, change)
    return '\n'.join(lines)


def record():
    path = CONFIGS / 'answers.tsv'
    header, *rows = [line.split('\t') for line in path.read_text().splitlines()]
    rows = [row[:3] for row in rows]
    texts = [edited(role, changes) for _, role, changes in rows]
    for release in header[3:]:
        for row, kafka in zip(rows, ask_kafka(release, texts), strict=True):
            row.append('accepted' if kafka['accepted'] else 'refused')
    path.write_text(''.join('\t'.join(row) + '\n' for row in [header, *rows]))


if __name__ == '__main__':
    match sys.argv[1:]:
        case ['judge', kraftlens, release, count]: sys.exit(judge(kraftlens, release, int(count)))
        case ['record']: record()
        case _: sys.exit(__doc__)
