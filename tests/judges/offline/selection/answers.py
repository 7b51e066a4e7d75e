"""Asks kraftlens. A command is a tuple of its arguments."""

import functools
import json

from judges.support import kraftlens

# The judge sets it.
binary = None


class Refusal(Exception):
    """Its arguments are those of a fault: a name, details and the command."""


@functools.lru_cache(maxsize=200)
def run(*args):
    done = kraftlens.run(binary, *map(str, args), timeout=60)
    if done.returncode == 2:
        raise Refusal("refused", " ".join(done.stderr.split())[:200], args)
    return done.stdout


def document(*args):
    return json.loads(run(*args, "-ojson"))


def rows(*args):
    return [json.loads(it) for it in run(*args, "-ojsonl").splitlines()]


def steps(*args):
    """The events of a history without those that only group others, as a filter regroups them.

    An uncertain event does not claim to match the filter, so it is left out too.
    """
    events = [it for it in document(*args)["events"] if not it["uncertain"]]
    groups = {(it["parent"], it["offset"]) for it in events if it.get("parent") is not None}
    return [it for it in events if it["time"] and (it.get("id"), it["offset"]) not in groups]


def span(event):
    return range(event["offset"], event.get("lastOffset", event["offset"]) + 1)


def covered(*args):
    """The offsets that `records` lists, or that the events of `history` stand for."""
    if args[0] == "history":
        return {at for it in steps(*args) for at in span(it)}
    return {it["offset"] for it in rows(*args) if it["kind"] == "record" and not it["inSnapshot"]}


def changes(*args):
    """The objects that `diff` lists, or the offsets at which the events of `history` begin."""
    if args[0] == "diff":
        return {it["object"] for it in document(*args)["changes"]}
    return {it["offset"] for it in steps(*args)}


def clocks(events):
    return {it["time"][11:19] for it in events if it["time"] and it.get("parent") is None}
