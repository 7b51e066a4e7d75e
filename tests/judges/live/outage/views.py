"""Asks `whatif` about a seed, and saves each answer as VIEW.json and VIEW.txt."""

import contextlib
import fcntl
import json
import os

from judges.support import kraftlens

VIEWS = ("live", "node", "copy", "bare")


def read_facts(folder):
    return json.loads((folder / "kafka.json").read_text())


def save_answer(binary, folder, view, path, part, env=None):
    document = kraftlens.run(binary, "whatif", path, part, "-o", "json", cwd=folder, env=env)
    page = kraftlens.run(binary, "whatif", path, part, cwd=folder, env=env)
    answer = {
        "command": f"kraftlens whatif {path} {part}",
        "status": document.returncode,
        # The lines below it do not count: a yes must have its condition in the first one.
        "headline": page.stdout.partition("\n")[0],
        "document": json.loads(document.stdout or "null"),
    }
    (folder / f"{view}.json").write_text(json.dumps(answer))
    (folder / f"{view}.txt").write_text(page.stderr + page.stdout)


def ask_copies(binary, folder):
    part = read_facts(folder)["part"]
    save_answer(binary, folder, "copy", "copy", part)
    save_answer(binary, folder, "bare", "bare/data", part)


def ask_as_if_running(binary, folder, fixed_clock):
    """Answers `live` and `node` from the copy, with Kafka's locks and the clock of that time."""
    facts = read_facts(folder)
    now_ms = int(facts["clock"] * 1000)
    env = os.environ | {"LD_PRELOAD": str(fixed_clock), "MOMENT_MS": str(now_ms)}

    with contextlib.ExitStack() as locks:
        for path in folder.glob("copy/node-*/disk-*/.lock"):
            node = int(path.parent.parent.name.removeprefix("node-"))
            if node not in facts["down"]:
                fcntl.lockf(locks.enter_context(open(path, "r+")), fcntl.LOCK_EX)

        save_answer(binary, folder, "live", "copy", facts["part"], env)
        save_answer(binary, folder, "node", f"copy/node-{facts['viewer']}", facts["part"], env)
