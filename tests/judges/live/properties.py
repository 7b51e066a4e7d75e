"""Compares the checks of a server.properties with those of real Kafka.

tests/judge properties judge KRAFTLENS RELEASE SEEDS   for example: judge target/debug/kraftlens 3.9.2 300
tests/judge properties lines KRAFTLENS RELEASE COUNT   checks the corrections for that many wrong lines
tests/judge properties record                          asks Kafka again about tests/data/configs/answers.tsv
tests/judge properties working KRAFTLENS SEEDS         a cluster that works is never condemned: 0-199
tests/judge properties start                           starts each rewrite of `working` on Kafka, as root

Each seed gives two files: one with harmless edits, and one that also has mistakes. `judge` prints
each of these results, and exits with 1 if there is one:
  missed        Kafka rejects the file, and kraftlens names none of the settings at fault
  false alarm   Kafka accepts it, but kraftlens has an error, or a warning about harmless edits
The other results are only counted:
  warned        Kafka rejects a JAAS entry, a variable or a class, and kraftlens has a warning
  not checked   Kafka needs a JAAS file, and kraftlens says that it did not check that
  fails later   Kafka accepts it, but the node would fail to bind a port or to elect a leader

`lines` misspells real keys, changes their units, and joins lines. It exits with 1 for any of these:
  rejected      Kafka rejects the line that kraftlens proposes
  other meaning That line sets something else, or another amount
  overlooked    two settings are on one line, and kraftlens does not say so

`working` needs no Kafka. It rewrites the files of a saved healthy cluster in ways that Kafka does not
mind, and passes them with all logs, some or none. It exits with 1 if an answer has the verdict
`cannot-start` or `do-not-start`, says "cannot start", or mentions `recover`. An error counts too,
unless a leftover file is there to have it.

Kafka's answers are cached in target/oracle/config, so only the first run needs Java.
"""

import hashlib
import json
import random
import re
import subprocess
import sys
import tempfile
from collections import Counter, namedtuple
from functools import partial
from pathlib import Path

from judges.live.configs import rewrites, wrong_lines
from judges.live.configs.files import ADVERTISED, LISTENERS, PROTOCOL_MAP, VALID_FILES, File
from judges.live.configs.mistakes import HARMLESS_EDITS, MISTAKES, apply_edits
from judges.live.disasters.saved_clusters import saved
from judges.support import clusters, kafka, kraftlens
from judges.support.parallel import map_seeds
from judges.support.project import PROJECT, TESTS, read_rows
from judges.support.seeds import parse_seeds

CONFIGS = TESTS / "data/configs"
CHECKER = TESTS / "oracle/java/CheckConfig.java"
FAILURES = ("missed", "false alarm")
HEALTHY_CLUSTERS = ("dynamic", "dynamic", "static-combined", "single")
CONDEMNATION = re.compile(r".*(\brecover\b|cannot start|repair this cluster).*")

# `mistakes` has the keys that each mistake changed, by its name.
Case = namedtuple("Case", "seed text mistakes")


def generate_cases(release, seed_count):
    """Yields two cases for each seed: one without mistakes, and one with them."""
    major, minor = release.split(".")[:2]
    has_dynamic_quorums = (int(major), int(minor)) >= (3, 9)

    for seed in range(seed_count):
        rng = random.Random(seed)
        name = rng.choice(sorted(VALID_FILES))
        is_dynamic = rng.random() < 0.4 and has_dynamic_quorums
        edit_count = rng.choice((1, 1, 2))

        file = File(name, is_dynamic, rng)
        apply_edits(file, HARMLESS_EDITS, edit_count)
        yield Case(seed, file.text(), {})

        mistakes = apply_edits(file, MISTAKES, edit_count)
        yield Case(seed, file.text(), mistakes)


def run_checker(release, texts):
    """Returns the output of CheckConfig.java: a JSON line for each text."""
    with tempfile.TemporaryDirectory() as scratch:
        paths = []
        for index, text in enumerate(texts):
            path = Path(scratch, f"{index}.properties")
            path.write_bytes(text.encode())
            paths.append(path)
        return subprocess.check_output([kafka.RUN, "config", release, *paths], text=True)


def ask_kafka(release, texts):
    """Returns Kafka's answer for each text."""
    digest = hashlib.sha256(CHECKER.read_bytes() + json.dumps(texts).encode()).hexdigest()
    cache = PROJECT / f"target/oracle/config/{release}-{digest[:16]}.jsonl"
    if not cache.exists():
        answers = run_checker(release, texts)
        cache.parent.mkdir(parents=True, exist_ok=True)
        cache.write_text(answers)
    return read_rows(cache)


def ask_kraftlens(binary, release, text):
    """Returns the text of its errors, warnings and notes, and of what it did not check."""
    with tempfile.NamedTemporaryFile(suffix=".properties") as file:
        Path(file.name).write_bytes(text.encode())
        output = kraftlens.output(binary, "audit", file.name, "--release", release, "-o", "json")

    answer = json.loads(output)["configFiles"]
    findings = {"error": "", "warning": "", "info": "", "not checked": " ".join(answer["notSeen"])}
    for problem in answer["problems"]:
        for subject in problem["subjects"]["objects"]:
            findings[problem["severity"]] += subject.get("summary", problem["summary"]) + "; "
    return findings


def keys_in(text):
    """Returns everything in a message that looks like the key of a setting."""
    return set(re.findall(r"\blisteners\b|[a-z][\w-]*(?:\.[\w-]+)+", text))


def changed_keys(case):
    return set().union(*case.mistakes.values())


def classify_accepted(case, findings):
    if not case.mistakes and findings["warning"]:
        return "false alarm"
    if not findings["error"]:
        return "both accept"

    has_invalid_port = ":90933" in case.text
    breaks_quorum = changed_keys(case) & {"super.users", "sasl.mechanism.controller.protocol"}
    if has_invalid_port or breaks_quorum:
        return "fails later"
    return "false alarm"


def classify_rejected(case, answer, findings):
    changed = changed_keys(case)
    at_fault = keys_in(answer["message"]) | changed
    if changed & {LISTENERS, ADVERTISED} or "No security protocol" in answer["message"]:
        at_fault.add(PROTOCOL_MAP)
    if at_fault & keys_in(findings["error"]):
        return "both refuse"

    depends_on_environment = answer["step"] in ("jaas", "authorizer") or "${" in case.text
    if depends_on_environment and at_fault & keys_in(findings["warning"]):
        return "warned"
    if answer["step"] == "jaas" and "JAAS file" in findings["not checked"]:
        return "not checked"
    return "missed"


def classify(case, answer, findings):
    """Compares Kafka's answer with the findings of kraftlens."""
    if answer.get("noRole"):
        return "not KRaft"
    if answer["accepted"]:
        return classify_accepted(case, findings)
    return classify_rejected(case, answer, findings)


def judge(binary, release, seed_count):
    """Prints the failures and a summary, and returns the exit status."""
    cases = list(generate_cases(release, seed_count))
    answers = ask_kafka(release, [case.text for case in cases])

    counts = Counter()
    for case, answer in zip(cases, answers, strict=True):
        findings = ask_kraftlens(binary, release, case.text)
        result = classify(case, answer, findings)
        counts[result] += 1
        if result in FAILURES:
            print(f"{result}: seed {case.seed}: {case.mistakes}")
            print(f"  Kafka: {answer.get('message', 'accepted')}")
            print(f"  kraftlens: {findings}")

    summary = ", ".join(f"{count} {result}" for result, count in counts.most_common())
    print(f"{release}, {len(cases)} files: {summary}")
    return 1 if any(counts[result] for result in FAILURES) else 0


def proposed_line(binary, release, base, wrong):
    """Returns what kraftlens says about a wrong line, and the key and value that it proposes."""
    with tempfile.NamedTemporaryFile(suffix=".properties") as file:
        Path(file.name).write_text(f"{base}{wrong.text}\n")
        output = kraftlens.output(binary, "audit", file.name, "--release", release, "-o", "json")

    problems = json.loads(output)["configFiles"]["problems"]
    fixes = "\n".join(fix["summary"] for problem in problems for fix in problem["fixes"])
    if wrong.second:
        return ("split" if "on a line of its own" in fixes else "overlooked"), None
    if found := re.search(r"(?im)^replace \S+ with ([^\s=]+?)(?:=(\S+?))?\.?$", fixes):
        return "proposed", (found[1], found[2] or wrong.value)
    return ("no name" if problems else "not found"), None


def judge_lines(binary, release, count):
    """Prints the failures and a summary for each kind of mistake, and returns the exit status."""
    base = (CONFIGS / "broker.properties").read_text()
    lines = wrong_lines.generate(release, count, re.findall(r"(?m)^[^=]+", base))
    results = {wrong: proposed_line(binary, release, base, wrong) for wrong in lines}
    proposals = {wrong: line for wrong, (_, line) in results.items() if line}
    texts = [f"{base}{key}={value}\n" for key, value in proposals.values()]
    answers = dict(zip(proposals, ask_kafka(release, texts), strict=True))

    counts = {kind: Counter() for kind in sorted({wrong.kind for wrong in lines})}
    status = 0
    for wrong, (result, line) in results.items():
        if line and wrong_lines.meaning_of(*line) != wrong.meaning:
            result = "other meaning"
        elif line and not answers[wrong]["accepted"]:
            result = "rejected"
        counts[wrong.kind][result] += 1
        if result in ("rejected", "other meaning", "overlooked"):
            print(f"{result}: {wrong.text!r} -> {line} {answers.get(wrong, {}).get('message', '')}")
            status = 1

    for kind, counter in counts.items():
        print(f"{kind}:", ", ".join(f"{count} {result}" for result, count in counter.most_common()))
    return status


def edited(role, changes):
    """Returns a valid file after the changes: `KEY=VALUE` sets a key, and `KEY` removes it."""
    lines = (CONFIGS / f"{role}.properties").read_text().splitlines()
    for change in changes.split(" | "):
        key = change.partition("=")[0]
        lines = [line for line in lines if line.partition("=")[0] != key]
        if "=" in change:
            lines.insert(0, change)
    return "\n".join(lines)


def record():
    """Rewrites the column of each release in answers.tsv."""
    path = CONFIGS / "answers.tsv"
    header, *rows = [line.split("\t") for line in path.read_text().splitlines()]
    rows = [row[:3] for row in rows]
    texts = [edited(role, changes) for _, role, changes in rows]

    for release in header[3:]:
        for row, answer in zip(rows, ask_kafka(release, texts), strict=True):
            row.append("accepted" if answer["accepted"] else "refused")
    path.write_text("".join("\t".join(row) + "\n" for row in [header, *rows]))


def find_condemnations(binary, folder, may_have_errors):
    answer = json.loads(kraftlens.output(binary, "audit", folder, "-o", "json"))
    problems = list((answer.get("configFiles") or {}).get("problems", []))
    for cluster in answer["clusters"]:
        problems += cluster["problems"]
        if cluster["start"]["verdict"] in ("cannot-start", "do-not-start"):
            yield cluster["start"]["verdict"]
    for problem in problems:
        if problem["severity"] == "error" and not may_have_errors:
            yield f"error: {problem['summary']}"

    for command, *options in [["audit", "-v"], ["verify"], ["whatif"], ["preflight", "4.4"]]:
        done = kraftlens.run(binary, command, folder, *options)
        if found := CONDEMNATION.search(done.stdout + done.stderr):
            yield f"{command}: {found[0].strip()}"


def judge_working_cluster(binary, originals, seed):
    """Returns whether the law holds for a seed."""
    rng = random.Random(seed)
    original = rng.choice(originals)
    with tempfile.TemporaryDirectory() as scratch:
        cluster = Path(scratch, "cluster")
        clusters.copy(original, cluster)
        made = rewrites.rewrite_at_random(cluster, rng)

        nodes = clusters.nodes(cluster)
        without_logs = rng.choice([[], [], nodes, rng.sample(nodes, rng.randrange(len(nodes)))])
        for node in without_logs:
            (node / "server.properties").rename(cluster / f"{node.name}.properties")
            clusters.remove(node)

        has_leftover = any(it in rewrites.LEFTOVERS for it in made)
        faults = list(find_condemnations(binary, cluster, has_leftover))

    if faults:
        names = ", ".join(it.__name__ for it in made)
        logs = f"{len(nodes) - len(without_logs)} of {len(nodes)} logs"
        print(f"seed {seed}, {original.parent.name}, {names}, {logs}:", *faults, sep="\n  ")
    return not faults


def judge_working_clusters(binary, seeds):
    originals = [saved(kind) / "stopped" for kind in HEALTHY_CLUSTERS]
    results = map_seeds(partial(judge_working_cluster, binary, originals), seeds)
    print(f"{sum(results)} of {len(results)} working clusters are not condemned")
    return 0 if all(results) else 1


def start_rewritten_clusters():
    """Kafka must have all messages, and take new ones. It never reads the leftover files."""
    status = 0
    for kind, *pair in [
        ("dynamic", rewrites.load_balancer, rewrites.wildcard_listeners),
        ("dynamic", rewrites.short_names, rewrites.advertised_wildcard_listeners),
        ("dynamic", rewrites.own_short_names, rewrites.load_balancer),
        ("dynamic", rewrites.own_ip_addresses, rewrites.advertised_wildcard_listeners),
        ("static-combined", rewrites.ip_addresses, rewrites.wildcard_listeners),
        ("static-combined", rewrites.forwarded_ports, rewrites.load_balancer),
    ]:
        with tempfile.TemporaryDirectory() as scratch:
            cluster = Path(scratch)
            clusters.copy(saved(kind) / "stopped", cluster)
            for rewrite in [*pair, *rewrites.LEFTOVERS]:
                rewrite(cluster, clusters.nodes(cluster), random.Random(0))
            verdict = kafka.judge(cluster, rewrites.network(cluster))["verdict"]

        print(f"{kind}, {', '.join(it.__name__ for it in pair)}: {verdict}", flush=True)
        if verdict != "whole":
            status = 1
    return status


def main(args):
    match args:
        case ["judge", binary, release, seed_count]:
            return judge(kraftlens.find(binary), release, int(seed_count))
        case ["lines", binary, release, count]:
            return judge_lines(kraftlens.find(binary), release, int(count))
        case ["working", binary, seeds]:
            return judge_working_clusters(kraftlens.find(binary), parse_seeds(seeds))
        case ["start"]:
            return start_rewritten_clusters()
        case ["record"]:
            record()
            return 0
    return __doc__


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
