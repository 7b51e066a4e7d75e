"""Checks that what kraftlens says in sentences agrees with its own tables. It needs no Kafka.

tests/judge cross_check KRAFTLENS FOLDER...   each FOLDER is one input, as `kraftlens info` would get it
tests/judge cross_check KRAFTLENS --saved     sample-snapshots, tests/data/cases and the archives of saved moments

It prints each kind of fault with a command that shows it, and a score. The exit status is 1 if any
law is broken.

hints   Each read-only command that info, audit, verify, whatif, preflight and cat suggest runs, and
        prints something. One that is offered to list partitions lists those of its problem, and no
        others. Of any other command, only the name and the options are checked, against --help.
counts  Each count of topics, partitions, brokers and replicas in info, audit, cat and the report is
        what the rows of `list` give for the same state. The counts of a problem may be those of its
        own brokers or partitions, if all of them are. A count may leave out the offline partitions
        if it says so: "9 more are ...". "Before the shutdown" means the last state in which as many
        brokers were up as `info` says.
width   In a terminal of 80 columns, the prose of a line fits. Commands and paths do not count, nor
        does the `error:` with which a command refuses its input.
state   Whatever says how the cluster stopped contradicts nothing else that does.

The laws read sentences. If one is reworded, adapt its pattern: the score counts the checks of each
kind, so a drop shows.
"""

import argparse
import collections
import fcntl
import functools
import html
import json
import os
import pty
import re
import shlex
import struct
import subprocess
import sys
import tempfile
import termios
import unicodedata
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from judges.support import kraftlens
from judges.support.project import PROJECT, TESTS, unpack

ARCHIVES = ["operations/moments", "chaos/incident-moments", "chaos/healthy-clusters"]
WIDTH = 80
RELEASE = "4.4"
MAX_PAGES = 8  # of brokers, and of topics, for each input
READ_ONLY = set(
    "info list records history access cat growth audit verify preflight whatif diff explain".split()
)
SAYS_SUBSET = r"(?:more|other|others|online)"
NUMBER = r"(?<![\w.,:-])(\d+(?:,\d{3})*)"
END, UNKNOWN = "end", "unknown"  # States of a cluster; any other is given by its offset.

Check = collections.namedtuple("Check", "law kind holds folder command detail")


# ---- Running the product


def run_in_pipe(cwd, args):
    return kraftlens.run(KRAFTLENS, *args, cwd=cwd, timeout=300)


def run_in_terminal(cwd, args):
    """Both streams, as a terminal gets them. kraftlens ignores COLUMNS."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, WIDTH, 0, 0))
    process = subprocess.Popen(
        [KRAFTLENS, *args, "--no-pager"],
        cwd=cwd,
        stdin=subprocess.DEVNULL,
        stdout=theirs,
        stderr=theirs,
    )
    os.close(theirs)
    data = b""
    try:
        while chunk := os.read(ours, 1 << 16):
            data += chunk
    except OSError:  # Linux reports the end of a terminal's output as an error.
        pass
    os.close(ours)
    text = data.decode(errors="replace")
    kraftlens.check_no_crash(args, process.wait(), text)
    return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", text).replace("\r\n", "\n")


@functools.cache
def run_without_input(*args):
    return run_in_pipe(PROJECT, args)


def number(text):
    return int(text.replace(",", ""))


def html_as_text(page):
    """One line for each paragraph, item or row, with two spaces between cells."""
    page = re.sub(r"(?s)<(style|svg|title).*?</\1>", "", page).replace("\n", "")
    page = re.sub(r"</(td|th|dt)>", "  ", page)
    page = re.sub(r"</(p|li|tr|dd|h\d|summary|nav|figure)>", "\n", page)
    return html.unescape(re.sub(r"<[^>]*>", "", page))


class Input:
    """One folder, the product's answers about it, and the checks made so far."""

    def __init__(self, folder):
        self.folder, self.name = folder, folder.name
        self.answers, self.tables, self.checks = {}, {}, []

    def run(self, *args):
        if args not in self.answers:
            self.answers[args] = run_in_pipe(self.folder.parent, args)
        return self.answers[args]

    def check(self, law, kind, holds, args, detail):
        self.checks.append(
            Check(law, kind, bool(holds), self.folder, shlex.join(["kraftlens", *args]), detail)
        )

    def rows(self, kind, at=END):
        """None if `list` refuses the input."""
        if (kind, at) not in self.tables:
            answer = self.run(
                "list", self.name, kind, "-o", "jsonl", *([] if at == END else ["--at", str(at)])
            )
            self.tables[kind, at] = (
                None
                if answer.returncode == 2
                else [json.loads(line) for line in answer.stdout.splitlines()]
            )
        return self.tables[kind, at]

    @functools.cached_property
    def clusters(self):
        out = self.run("audit", self.name, "-o", "json").stdout
        return json.loads(out)["clusters"] if out.strip() else []

    def problems(self, code=None):
        return [
            it
            for cluster in self.clusters
            for it in cluster["problems"]
            if code in (None, it["code"])
        ]

    @functools.cached_property
    def cat(self):
        """One command for some brokers and topics, the unhealthy ones first, or None."""
        brokers = sorted(self.rows("brokers") or [], key=lambda it: it["state"] == "up")
        partitions = sorted(
            self.rows("partitions") or [],
            key=lambda it: -it["offline"] - bool(it["underMinIsr"]) - it["underReplicated"],
        )
        ids = collections.defaultdict(set)
        for partition in partitions:
            ids[partition["topic"]].add(partition["topicId"])
        topics = [
            name for name in ids if len(ids[name]) == 1 and re.fullmatch(r"[\w.-]+", name or "")
        ]
        objects = [f"broker:{it['id']}" for it in brokers[:MAX_PAGES]] + [
            f"topic:{name}" for name in topics[:MAX_PAGES]
        ]
        return ("cat", self.name, *objects) if objects else None

    def commands(self, *names):
        """The argument lists of these commands: 'audit -v' is ('audit', FOLDER, '-v')."""
        words = [name.split() for name in names if name != "cat"]
        return [(first, self.name, *rest) for first, *rest in words] + (
            [self.cat] if "cat" in names and self.cat else []
        )

    def text(self, args):
        answer = self.run(*args)
        return html_as_text(answer.stdout) if args[0] == "report" else answer.stdout

    @functools.cached_property
    def offset_before_shutdown(self):
        """The last offset at which as many brokers were up as `info` says, or UNKNOWN."""
        said = re.search(
            r"(\d+) up (until the shutdown|before the restart)",
            self.run("info", self.name, "-v").stdout,
        )
        if not said:
            return UNKNOWN
        # A broker changes, is fenced, leaves, or registers.
        types = [word for it in ("17", "7", "1", "0") for word in ("--type", it)]
        lines = map(
            json.loads, self.run("records", self.name, "-o", "jsonl", *types).stdout.splitlines()
        )
        starts = sorted(
            {it["baseOffset"] for it in lines if it["kind"] == "batch" and not it["inSnapshot"]},
            reverse=True,
        )
        for start in starts[:40]:
            if sum(it["state"] == "up" for it in self.rows("brokers", start - 1) or []) == int(
                said[1]
            ):
                return start - 1
        return UNKNOWN


# ---- The law `hints`

FILTER_OF = {
    "offline": "offline",
    "under-replicated": "underReplicated",
    "under min ISR": "underMinIsr",
}


def suggestions(text):
    """(command, the lines up to its own) for each command in backticks, or on a line of its own."""
    lines = text.splitlines()
    for index, line in enumerate(lines):
        for command in re.findall(r"`(kraftlens [^`]+)`", line) + re.findall(
            r"^ {2,}(?:\S.*?  +)?(kraftlens .+)$", line
        ):
            yield command, lines[: index + 1]


def law_hints(it):
    for args in it.commands(
        "info", "info -v", "audit", "audit -v", "verify", "whatif", f"preflight {RELEASE}", "cat"
    ):
        answer = it.run(*args)
        for command, lines in suggestions(answer.stdout + answer.stderr):
            words = tuple(shlex.split(command)[1:])
            operands = [word for word in words[1:] if not word.startswith("-")]
            has_placeholder = any(
                re.fullmatch(r"(--[\w-]+=)?[A-Z]{3,}(\.\.\.)?", word) for word in words
            )
            if words[0] not in READ_ONLY or not operands or has_placeholder:
                usage = run_without_input(words[0], "--help")
                known = usage.stdout + run_without_input("help", "options").stdout
                options = [word.split("=")[0] for word in words if word.startswith("--")]
                it.check(
                    "hints",
                    "a mentioned command and its options exist",
                    usage.returncode == 0 and all(option in known for option in options),
                    args,
                    command,
                )
                continue
            result = run_without_input(*words) if words[0] == "explain" else it.run(*words)
            it.check(
                "hints",
                "a suggested command runs",
                result.returncode in (0, 1) and result.stdout.strip(),
                args,
                f"`{command}` exits with {result.returncode}: "
                f"{(result.stderr.strip() or 'no output').splitlines()[0]}",
            )
            is_offered_as_list = "to list the partitions" in " ".join(lines[-2:]).lower()
            if is_offered_as_list and words[0] == "list" and result.returncode != 2:
                check_list_of_problem(it, args, words, lines)
            if is_offered_as_list and words[0] == "whatif" and result.returncode != 2:
                check_list_of_whatif(it, args, words, lines)


def check_list_of_problem(it, args, words, lines):
    rows = [json.loads(line) for line in it.run(*words, "-o", "jsonl").stdout.splitlines()]
    listed = set(map(name_of, rows))
    code = re.findall(r"(?m)^\w+\[([\w-]+)\]", "\n".join(lines))[-1]
    condition = words[words.index("--where") + 1] if "--where" in words else None
    claims = []  # (how many partitions, some of their names)
    for problem in it.problems(code):
        if names := named_partitions(problem):
            claims.append((problem["subjects"]["count"], names))
        for effect in problem.get("consequences", []):
            if condition not in FILTER_OF.values() or FILTER_OF.get(effect["summary"]) == condition:
                claims.append((effect["partitions"], {effect.get("firstPartition")} - {None}))
    kind = (
        "a suggested `list --at` gives the partitions of the problem"
        if "--at" in words
        else "a suggested `list` gives the partitions of the problem"
    )
    it.check(
        "hints",
        kind,
        any(count == len(rows) and names <= listed for count, names in claims),
        args,
        f"{code} has {sorted(count for count, _ in claims)}, "
        f"but `{shlex.join(words[2:])}` lists {len(rows)}",
    )


def check_list_of_whatif(it, args, words, lines):
    def counts(text):
        return sorted(map(number, re.findall(NUMBER + r" (?:\w+ )?(?:partitions? )?would", text)))

    part = words[-1]
    label = f"Rack {part[5:]}" if part.startswith("rack:") else f"Broker {part}"
    row = next((line for line in lines if line.startswith(f"  {label}  ")), None)
    if row:  # It may be among the rows that were left out.
        answer = " ".join(
            line
            for line in it.run(*words).stdout.split("\n\n")[0].splitlines()
            if not line.startswith("`kraftlens")
        )
        it.check(
            "hints",
            "a suggested `whatif` gives the counts of its row",
            counts(row) == counts(answer),
            args,
            f'"{row.strip()}", but "{answer}"',
        )


# ---- The law `counts`


def is_offline(row):
    return row["leader"] in (None, -1)


def is_under_replicated(row):
    return len(row["isr"]) < len(row["replicas"]) - len(row["addingReplicas"])


def is_under_min_isr(row):
    """Whether the minimum is capped at the replicas depends on the release, so the flag decides."""
    if row["minIsr"] is None:
        return is_offline(row)  # Nothing may be counted by a guess.
    if is_offline(row) or len(row["isr"]) < min(row["minIsr"], len(row["replicas"])):
        return True
    return len(row["isr"]) < row["minIsr"] and row["underMinIsr"]


def is_open(row, column):
    """Whether a flag is null for a reason: a replica is missing, and the min ISR is unknown."""
    return (
        column == "underMinIsr"
        and row[column] is None
        and row["minIsr"] is None
        and not is_offline(row)
        and len(row["isr"]) < len(row["replicas"])
    )


CONDITIONS = {
    "offline": is_offline,
    "under-replicated": is_under_replicated,
    "under min ISR": is_under_min_isr,
}
CLAUSE = re.compile(
    NUMBER + rf"(?: of {NUMBER})? ({SAYS_SUBSET} )?(?:partitions? )?(?:(?:is|are|was|were) )?"
    r"(offline|under-replicated|under min ISR|below min\.insync\.replicas)(?! partition)"
)


def clauses(line):
    """(count, total or None, is a subset, condition) for each "3 partitions are offline"."""
    for count, total, subset, condition in CLAUSE.findall(line):
        yield (
            number(count),
            number(total) if total else None,
            bool(subset),
            condition if condition in CONDITIONS else "under min ISR",
        )


def count(rows, condition, only_online=False):
    return sum(
        CONDITIONS[condition](row)
        for row in rows
        if not (only_online and condition != "offline" and is_offline(row))
    )


def waits_for(row, broker):
    return broker in row["isr"] + (row["elr"] or []) + (row["lastKnownElr"] or [])


def name_of(row):
    return f"{row['topic']}-{row['partition']}"


def named_partitions(problem):
    return {it["name"] for it in problem["subjects"]["objects"] if it["kind"] == "partition"}


def scopes_of(problem, all_problems, rows):
    """The sets of partitions that can fairly be called those of a problem."""
    brokers = {
        node
        for it in problem["subjects"]["objects"]
        if it["kind"] == "node"
        for node in it["nodes"]
    }
    names = named_partitions(problem)
    of_other_errors = {
        name
        for it in all_problems
        if it is not problem and it["severity"] == "error"
        for name in named_partitions(it)
    }
    touched = [row for row in rows if name_of(row) in names or brokers & set(row["replicas"])]
    harmed = [
        row
        for row in rows
        if (
            any(waits_for(row, broker) for broker in brokers)
            if is_offline(row)
            else brokers & (set(row["replicas"]) - set(row["isr"]))
        )
    ]
    scopes = [touched, harmed]
    scopes += [[row for row in scope if name_of(row) not in of_other_errors] for scope in scopes]
    return [scope for scope in scopes if scope]


def check_clauses(it, args, place, line, scopes):
    """All counts of a line must be of one of the scopes, of which the first is the widest."""

    def fit(rows):
        return sum(
            said in (count(rows, condition), count(rows, condition, True))
            for said, _, _, condition in clauses(line)
        )

    rows = max(scopes, key=fit)
    for said, total, is_subset, condition in clauses(line):
        truth = count(rows, condition, is_subset)
        is_silent_subset = said != truth and said == count(rows, condition, True)
        kind = f"{place}: {condition}" + (
            ", silently without the offline ones" if is_silent_subset else ""
        )
        it.check(
            "counts",
            kind,
            said == truth and total in (None, len(scopes[0])),
            args,
            f'`list` has {truth} {condition} among {len(rows)}: "{line.strip()}"',
        )


def check_broker_item(it, args, line, broker, rows):
    """- broker 4: it has been down ...; 7 partitions are offline; 5 replicas are not in the ISR"""
    partitions = [row for row in rows if broker in row["replicas"]]
    check_clauses(
        it,
        args,
        "one broker",
        line,
        [partitions, [row for row in partitions if waits_for(row, broker)]],
    )
    outside = [row for row in partitions if broker not in row["isr"]]
    if said := re.search(
        NUMBER + rf" ({SAYS_SUBSET} )?replicas? (of online partitions )?"
        r"(?:is|are|was|were) not in the ISR",
        line,
    ):
        if said[2] or said[3]:
            outside = [row for row in outside if not is_offline(row)]
        allowed = len(outside), sum(broker not in row["addingReplicas"] for row in outside)
        it.check(
            "counts",
            "one broker: replicas outside the ISR",
            number(said[1]) in allowed,
            args,
            f'`list` has {len(outside)}: "{line.strip()}"',
        )
    if said := re.search(NUMBER + r" replicas?, (\d[\d,]*) in sync", line):
        truth = len(partitions), sum(broker in row["isr"] for row in rows)
        it.check(
            "counts",
            "one broker: replicas, and those in sync",
            (number(said[1]), number(said[2])) == truth,
            args,
            f'`list` has {truth}: "{line.strip()}"',
        )


def check_summary_row(it, args, line, judged):
    """Checks the rows Brokers, Topics and Partitions. Returns whether the line is one."""
    names_earlier_state = re.search("(until|before) the (shutdown|restart)", line, re.IGNORECASE)
    if row := re.match(r" *Brokers  +(\d+ (?:up|shut|down|starting).*)", line):
        at = judged if names_earlier_state else END
        if at != UNKNOWN:
            said = {
                state: int(n)
                for n, state in re.findall(
                    r"(\d+) (up|shutting down|shut down|down|starting)", row[1]
                )
            }
            truth = dict(collections.Counter(broker["state"] for broker in it.rows("brokers", at)))
            it.check(
                "counts",
                "the row Brokers",
                said == truth,
                args,
                f'`list` has {truth}: "{line.strip()}"',
            )
    elif row := re.match(rf" *Topics  +{NUMBER} \({NUMBER} partitions?\)", line):
        truth = len(it.rows("topics")), len(it.rows("partitions"))
        it.check(
            "counts",
            "the row Topics",
            (number(row[1]), number(row[2])) == truth,
            args,
            f'`list` has {truth}: "{line.strip()}"',
        )
    elif row := re.match(r" *Partitions  +(\d|[Bb]efore)", line):
        at = judged
        if judged != END and not names_earlier_state:
            rows = it.rows("partitions")
            is_of_end = all(
                said == count(rows, condition)
                for said, _, _, condition in clauses(line)
                if condition != "under min ISR"
            )
            it.check(
                "counts",
                "the row Partitions: says so if it is about the state before a shutdown",
                is_of_end,
                args,
                f'`list` has {count(rows, "offline")} offline: "{line.strip()}"',
            )
            at = END if is_of_end else judged
        if at != UNKNOWN:
            check_clauses(it, args, "the row Partitions", line, [it.rows("partitions", at)])
    return bool(row)


def check_verdict(it, args, text):
    """What info, audit and the first section of the report say."""
    # The state that the problems are about.
    judged = (
        it.offset_before_shutdown if it.clusters[0]["situation"] in ("stopped", "starting") else END
    )
    code = None
    for line in text.splitlines():
        if heading := re.match(r"\w+\[([\w-]+)\]", line):
            code = heading[1]
        if check_summary_row(it, args, line, judged):
            continue
        if said := re.search(NUMBER + r" brokers? (?:was|were) up (?:as of|when|at)", line):
            states = [broker["state"] for broker in it.rows("brokers")]
            allowed = states.count("up"), states.count("up") + states.count("shutting down")
            it.check(
                "counts",
                "brokers that were up",
                number(said[1]) in allowed,
                args,
                f'`list` has {allowed[0]}: "{line.strip()}"',
            )
        if re.search(r", so [\d,]+ partitions? (is|are) offline", line):
            check_clauses(it, args, "the note on a stopped cluster", line, [it.rows("partitions")])
        elif judged != UNKNOWN:
            rows = it.rows("partitions", judged)
            if item := re.match(r" *(?:- )?broker (\d+): ", line):
                check_broker_item(it, args, line, int(item[1]), rows)
            elif CLAUSE.search(line):
                scopes = [
                    scope
                    for problem in it.problems(code)
                    for scope in scopes_of(problem, it.problems(), rows)
                ]
                check_clauses(it, args, "a problem", line, [rows, *scopes])


def check_pages(it, args, text):
    """What `cat` says of brokers and topics."""
    rows = it.rows("partitions")
    for kind, name, page in re.findall(
        r"(?ms)^(broker|topic) (\S+)\n(.*?)(?=^(?:broker|topic) \S+$|\Z)", text
    ):
        one = ("cat", it.name, f"{kind}:{name}")
        top = page.split("\n\n")[0].splitlines()
        for line in top:
            if re.search(r", so [\d,]+ partitions? (is|are) offline", line):
                check_clauses(it, one, "the note on a stopped cluster", line, [rows])
        if kind == "broker":
            partitions = [row for row in rows if int(name) in row["replicas"]]
            for label, truth in (
                ("Leaders", sum(row["leader"] == int(name) for row in rows)),
                ("Replicas", len(partitions)),
            ):
                if said := re.search(rf"(?m)^  {label} +\S+ {NUMBER};", page):
                    it.check(
                        "counts",
                        f"cat broker: {label}",
                        number(said[1]) == truth,
                        one,
                        f'`list` has {truth}: "{said[0].strip()}"',
                    )
            continue
        partitions = [row for row in rows if row["topic"] == name]
        for line in top:
            if re.match(r"\W \d", line):
                check_clauses(it, one, "cat topic", line, [partitions])
            elif "All partitions are online and in sync" in line:
                it.check(
                    "counts",
                    "cat topic: all is well",
                    not any(count(partitions, each) for each in CONDITIONS),
                    one,
                    line,
                )
            elif said := re.match(NUMBER + " partitions? ×", line):
                it.check(
                    "counts",
                    "cat topic: partitions",
                    number(said[1]) == len(partitions),
                    one,
                    f'`list` has {len(partitions)}: "{line}"',
                )


def check_tables(it, args, report):
    """The flags of `list partitions`, the sums of `list topics`, and the report's topics."""
    by_id, by_name = collections.defaultdict(list), collections.defaultdict(list)
    for row in it.rows("partitions"):
        by_id[row["topicId"]].append(row)
        by_name[row["topic"]].append(row)
    for condition, column in FILTER_OF.items():
        wrong = [
            row
            for row in it.rows("partitions")
            if row[column] != CONDITIONS[condition](row) and not is_open(row, column)
        ]
        it.check(
            "counts",
            "list partitions: the flags",
            not wrong,
            ("list", it.name, "partitions"),
            f"{column} in {wrong[:1]}",
        )
        wrong = [
            topic["name"]
            for topic in it.rows("topics")
            if topic[column] != count(by_id[topic["id"]], condition)
            and not (
                topic[column] is None and any(is_open(row, column) for row in by_id[topic["id"]])
            )
        ]
        it.check(
            "counts",
            "list topics: the sums",
            not wrong,
            ("list", it.name, "topics"),
            f"{column} of {wrong[:3]}",
        )
    table = re.search(
        r"(?m)^Topic  Partitions  Offline  Under min ISR  Under-replicated *\n"
        r"((?:.+?(?:  (?:(?:>=)?[\d,]+|\?)){4} *\n)+)",
        report,
    )
    for line in table[1].splitlines() if table else []:
        name, *said = line.strip().rsplit("  ", 4)
        partitions = by_name[name]
        if len({row["topicId"] for row in partitions}) == 1:
            truth = [len(partitions)] + [
                count(partitions, condition)
                for condition in ("offline", "under min ISR", "under-replicated")
            ]
            it.check(
                "counts",
                "report: affected topics",
                [0 if cell == "?" else number(cell.removeprefix(">=")) for cell in said] == truth,
                args,
                f'`list` has {truth}: "{line}"',
            )


def law_counts(it):
    if len(it.clusters) != 1 or it.rows("partitions") is None:
        return  # `list` shows one cluster.
    for args in it.commands("info", "info -v", "audit", "audit -v"):
        check_verdict(it, args, it.text(args))
    if it.cat:
        check_pages(it, it.cat, it.text(it.cat))
    args = ("report", it.name, "--out", "-")
    report = it.text(args)
    # The rest is about the past.
    check_verdict(it, args, re.split(r"(?m)^\dOutages and events", report)[0])
    check_tables(it, args, report)


# ---- The law `width`


def columns(text):
    return sum(
        0 if unicodedata.combining(it) else 2 if unicodedata.east_asian_width(it) in "WF" else 1
        for it in text
    )


def prose_of(line):
    """The line without what cannot be broken: commands, paths, and words of half a line."""
    line = re.sub(r"`[^`]*`", "", line)
    line = re.sub(
        r"(^|  )(kraftlens|kafka-[\w-]+\.sh|tar|mv|cp|rm|mkdir|chown|sed|printf|echo"
        r"|--\w[\w-]*) .*",
        "",
        line,
    )
    return re.sub(rf"\S*(/|\.log|\.checkpoint)\S*|\S{{{WIDTH // 2},}}", "", line).rstrip()


def law_width(it):
    for args in it.commands(
        "info",
        "info -v",
        "audit",
        "audit -v",
        "verify",
        "whatif",
        f"preflight {RELEASE}",
        "history",
        "access",
        "cat",
    ):
        answer = re.split(r"(?m)^error: ", run_in_terminal(it.folder.parent, args))[0]
        long = [
            line
            for line in answer.splitlines()
            if len(line.encode()) > WIDTH and columns(prose_of(line)) > WIDTH
        ]
        it.check(
            "width",
            args[0],
            not long,
            args,
            f'{columns(long[0])} columns: "{long[0]}"' if long else "",
        )


# ---- The law `state`

CLEAN, CRASHED, UNFINISHED, RUNNING = "clean", "crashed", "unfinished", "running"
STATEMENTS = {  # What each sentence leaves possible.
    r"the cluster (was|is) shut down|all brokers were shut down": {CLEAN},
    r"a shutdown began": {UNFINISHED},
    r"the last broker went down|down after an unclean shutdown": {CRASHED},
    r"no broker has been up since|the cluster was stopped|(before|until) the shutdown": {
        CLEAN,
        CRASHED,
        UNFINISHED,
    },
    r"brokers? (was|were) up as of the last record": {RUNNING},
}


def law_state(it):
    if len(it.clusters) != 1:
        return
    commands = it.commands(
        "info", "audit", "verify", "whatif", f"preflight {RELEASE}", "report --out -", "cat"
    )
    if (brokers := it.rows("brokers")) and all(broker["state"] != "up" for broker in brokers):
        commands += it.commands("list brokers")
    said = {}  # (sentence, command): what it leaves possible
    for args in commands:
        text = (it.text(args) + it.run(*args).stderr).lower()
        for pattern, possible in STATEMENTS.items():
            if found := re.search(pattern, text):
                said.setdefault((found[0], args[0]), possible)
    if len({command for _, command in said}) > 1:
        clashing = collections.defaultdict(list)
        for (sentence, command), possible in said.items():
            if any(not possible & other for other in said.values()):
                clashing[sentence].append(command)
        detail = "; ".join(
            f'"{sentence}" in {", ".join(names)}' for sentence, names in clashing.items()
        )
        it.check("state", "the commands agree", not clashing, ("info", it.name), detail)


# ---- The inputs, and the score

LAWS = {"hints": law_hints, "counts": law_counts, "width": law_width, "state": law_state}


def subfolders(folder, pattern="*"):
    return sorted(
        path for path in folder.glob(pattern) if path.is_dir() and path.name != "expected"
    )


def saved_inputs(unpacked):
    samples = PROJECT / "sample-snapshots"
    found = subfolders(samples) + subfolders(samples, "*/*")
    for case in subfolders(TESTS / "data/cases", "*/*"):
        variants = subfolders(case)
        has_nodes = (
            sum(bool(re.fullmatch(r"(controller-|broker-|node-|n)\d+", it.name)) for it in variants)
            > 1
        )
        found += variants + ([case] if has_nodes or not variants else [])
    for name in ARCHIVES:
        folder = unpacked / name
        folder.mkdir(parents=True)
        unpack(TESTS / f"data/{name}.tar.zst", folder)
        found += sorted({path.parent.parent for path in folder.rglob("server.properties")})
    return found


def check_folder(folder, laws):
    it = Input(folder.resolve())
    for law in laws:
        LAWS[law](it)
    return it.checks


def print_score(checks, laws, limit):
    for law in laws:
        of_law = [check for check in checks if check.law == law]
        broken = [check for check in of_law if not check.holds]
        print(
            f"\n{law}: {len(of_law)} checks, {len(broken)} failed, "
            f"in {len({it.folder for it in broken})} inputs"
        )
        for kind, total in sorted(collections.Counter(check.kind for check in of_law).items()):
            of_kind = [check for check in broken if check.kind == kind]
            first_of_each = list({check.folder: check for check in reversed(of_kind)}.values())[
                ::-1
            ]
            print(
                f"  {len(of_kind):4} of {total:5}  {kind}"
                + (f" ({len(first_of_each)} inputs)" if of_kind else "")
            )
            for check in of_kind if limit is None else first_of_each[:limit]:
                print(
                    f"        in {os.path.relpath(check.folder.parent)}: {check.command}\n"
                    f"          {check.detail[:300]}"
                )


def main():
    global KRAFTLENS
    parser = argparse.ArgumentParser(
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        usage=argparse.SUPPRESS,
    )
    parser.add_argument("kraftlens", type=kraftlens.find)
    parser.add_argument("folders", type=Path, nargs="*")
    parser.add_argument("--saved", action="store_true")
    parser.add_argument("--one-in", type=int, default=1, metavar="N", help="every Nth input")
    parser.add_argument("--law", action="append", choices=LAWS)
    parser.add_argument("--all", action="store_true", help="every fault, not three of each kind")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() + 1)
    options = parser.parse_intermixed_args()
    if not options.folders and not options.saved:
        parser.error("pass some folders, or --saved")
    KRAFTLENS = options.kraftlens
    laws = options.law or list(LAWS)
    os.environ.update(NO_COLOR="1", PAGER="cat", TERM="xterm")
    with tempfile.TemporaryDirectory() as unpacked, ThreadPoolExecutor(options.jobs) as pool:
        folders = options.folders + (saved_inputs(Path(unpacked)) if options.saved else [])
        folders = folders[:: options.one_in]
        checks = [
            check
            for some in pool.map(lambda folder: check_folder(folder, laws), folders)
            for check in some
        ]
    print(f"{len(folders)} inputs")
    print_score(checks, laws, None if options.all else 3)
    if not checks:
        print("nothing was judged", file=sys.stderr)
        return 2
    return 0 if all(check.holds for check in checks) else 1


if __name__ == "__main__":
    sys.exit(main())
