"""Asks `preflight` about a running cluster, and compares its answer with Kafka's."""

import collections
import json
import re
import time
from pathlib import Path

from judges.live.upgrade.cluster import NEWEST
from judges.support import kraftlens


def literal_command(request, tools):
    """The command that an operator would type for a request, without asking `preflight`."""
    words = request.split()
    if "--release" in words:
        words = words[: words.index("--release")]

    verb = "downgrade" if "--downgrade" in words else "upgrade"
    if "--unsafe" in words:
        verb += " --unsafe"
    release_option = "--release-version" if tools > "4" else "--metadata"
    targets = [word for word in words if not word.startswith("--")]
    options = (f"--feature {it}" if "=" in it else f"{release_option} {it}" for it in targets)
    return f"kafka-features.sh {verb} {' '.join(options)}"


def expected_levels(before, answer):
    levels = dict(before)
    if answer["accepted"]:
        for change in answer["variants"][0]["changes"]:
            if "no-effect" not in change["conditions"]:
                levels[change["feature"]] = change["level"]
    return {feature: level for feature, level in levels.items() if level}


def needs_snapshot(answer):
    return any("snapshot" in step["summary"] for step in answer["steps"])


class Judge:
    def __init__(self, binary):
        self.binary = binary
        self.score = collections.Counter()
        self.unjudged = 0

    def check(self, is_right, what):
        self.score[bool(is_right)] += 1
        print("right" if is_right else "WRONG", what, flush=True)

    def ask(self, cluster, name, request, is_shown=True):
        """Keeps a copy of the cluster as `name`. Returns the JSON, with status, text and commands."""
        cluster.save(name)
        args = ["preflight", "live", *request.split()]
        page = kraftlens.run(self.binary, *args)
        report = f"preflight {name} {request}\n{page.stderr}{page.stdout}status {page.returncode}\n"
        Path(f"{name}.txt").write_text(report)
        if is_shown:
            print(f"\n==== {report}", end="", flush=True)

        document = kraftlens.run(self.binary, *args, "-o", "json").stdout
        lines = [line.strip() for line in page.stdout.splitlines()]
        return json.loads(document) | {
            "status": page.returncode,
            "text": page.stdout,
            "commands": [line for line in lines if re.match(r"kafka-\S+\.sh ", line)],
        }

    def follow(self, cluster, name, request, tools=NEWEST, is_shown=True):
        """After a yes, it runs the printed commands. After a no, it sends the request anyway, and
        then any corrected request. If `preflight` cannot tell, it is given the controllers' release.
        """
        before = cluster.levels(tools)
        answer = self.ask(cluster, name, request, is_shown)
        if answer["accepted"] is None:
            self.check(before["metadata.version"] < 15, f"{name}: no controller is registered")
            request += f" --release {cluster.releases[1][:3]}"
            answer = self.ask(cluster, f"{name}-with-release", request, is_shown)

        # A yes that prints no command needs none. Kafka must still accept the request as it is,
        # unless its tool has no way to say "leave this as it is".
        commands = [literal_command(request, tools)]
        is_rollback = "--downgrade" in request and "=" not in request
        keeps_level_0 = "--downgrade" not in request and re.search(r"=0\b", request)
        if answer["accepted"] and (answer["commands"] or is_rollback or keeps_level_0):
            commands = answer["commands"]
        if not commands and expected_levels(before, answer) == before:
            self.unjudged += 1
            print(f"not judged {name} {request}: there is no request to send", flush=True)
            return answer

        results = [cluster.tool(line, tools) for line in commands]
        is_accepted = all(succeeded for succeeded, _ in results)

        expected = expected_levels(before, answer)
        after = cluster.levels(tools)
        if after != expected:
            time.sleep(1.5)
            after = cluster.levels(tools)

        # Before 4.1, Kafka says that it has raised kraft.version, and does not. That is a no, and
        # the rest of the request takes effect.
        asks_for_dynamic_quorum = "kraft.version=1" in request and "--downgrade" not in request
        if is_accepted and asks_for_dynamic_quorum and "kraft.version" not in after:
            is_accepted = False
            expected = after

        is_right = is_accepted == answer["accepted"] and after == expected
        what = f"{name} {request}: we say {answer['accepted']}, and Kafka {is_accepted}"
        if is_shown or not is_right:
            what += f": {[output[:400] for _, output in results]} {before} -> {after}"
        self.check(is_right, what)

        needs_other_nodes = re.search(r"\d\. (Upgrade|Start)", answer["text"])
        if not answer["accepted"] and not is_accepted and not needs_other_nodes:
            for line in answer["commands"]:
                succeeded, output = cluster.tool(line, tools)
                self.check(succeeded, f"{name} corrected: {line}: {output[:300]}")
        return answer

    def check_audit(self, release, would_start):
        """`audit --release` must know whether that release starts on the files as they are."""
        args = ["audit", "live", "--release", release[:3], "--only", "unsupported-feature"]
        status = kraftlens.run(self.binary, *args).returncode
        self.check(
            (status == 0) == would_start, f"audit --release {release[:3]} exits with {status}"
        )
