"""Compares the saved answers of `whatif` with what Kafka did. See outages.py for the laws."""

import collections
import json

from judges.live.outage.protocol import NOT_ENOUGH_REPLICAS, TIMED_OUT
from judges.live.outage.views import VIEWS, read_facts

# Below this seed, every broker lists all voters, so none can be cut off.
FIRST_FAILOVER = 1000
LAWS = ("partitions", "leaders", "quorum", "status")
# `is_binding` says whether it fails the run.
Fault = collections.namedtuple("Fault", "law kind details is_binding")


def real_impacts(facts, name):
    """Returns the impacts that are right for a partition, the best first. None is no impact."""
    before = facts["before"][name]
    after = facts["after"][name]
    if after["end"] is None:
        return [None, "last-copy"] if before["end"] is None else ["no-leader"]

    # For up to replica.lag.time.max.ms, a leader still waits for a follower whose disk has failed.
    if facts["hasQuorum"] and TIMED_OUT in (before["error"], after["error"]):
        return [None, "under-min-isr", "loss"]

    committed = facts["committed"].get(name, 0)
    was_complete = before["end"] is None or before["end"] >= committed
    if was_complete and after["end"] < committed:
        return ["loss"]

    impacts = ["under-min-isr" if before["error"] == 0 and after["error"] != 0 else None]
    # A leader from outside the ISR has lost at most what was written with acks=1, or nothing.
    if after["leader"] not in before["isr"]:
        impacts.append("loss")
    return impacts


def real_new_leaders(facts):
    counts = collections.Counter()
    for name, after in facts["after"].items():
        if after["leader"] >= 0 and facts["before"][name]["leader"] not in (-1, after["leader"]):
            counts[str(after["leader"])] += 1
    return dict(counts)


def names_failed_assumption(facts, answer, headline):
    """Whether a false yes has the assumption that failed, both in its JSON and in its headline.

    What it assumes about the files that it lacks need not be in the headline.
    """
    assumed = answer.get("assumes", {})
    if not facts["hasQuorum"]:
        down = set(assumed.get("healthyVoters", [])) & set(facts["down"])
        if any(str(voter) in headline.partition(" if ")[2] for voter in down):
            return True

    if facts.get("cutOff"):
        return set(facts["cutOff"]) <= set(assumed.get("reachOtherVoters", []))

    if facts["how"] == "disk" and facts["stopped"]:
        return facts["stopped"] == assumed.get("metadataElsewhere") and "metadata log" in headline

    harmed = [name for name in facts["before"] if None not in real_impacts(facts, name)]
    errors = {facts["after"][name]["error"] for name in harmed}
    if facts["hasQuorum"] and errors == {NOT_ENOUGH_REPLICAS}:
        return bool(assumed.get("minIsr")) and "min.insync.replicas" in headline
    return False


def find_faults(seed, facts, saved, view):
    """In the views other than `live`, only a missing answer and a bare false yes are binding."""
    document = saved["document"]
    if not document or document["unsafeBecause"]:
        yield Fault("status", "no prediction", document and document["unsafeBecause"], True)
        return

    answer = document["answers"][0]
    is_live = view == "live"
    fenced = set(facts.get("cutOff", []))
    at_risk = set(answer.get("couldBeCutOff", []))
    # That a node may not start again is not judged.
    is_harmed = not facts["hasQuorum"] or bool(answer["cannotRestart"]) or bool(fenced)

    # Without a quorum, the leaders depend on how the nodes stop.
    if facts["hasQuorum"] and not fenced:
        impacts = {
            f"{row['topic']}-{row['partition']}": row["impact"] for row in answer["partitions"]
        }
        for name, before in facts["before"].items():
            said = impacts.get(name)
            right = real_impacts(facts, name)
            is_harmed |= (said if said in right else right[0]) is not None
            if said not in right:
                details = f"{name}: {before}, then {facts['after'][name]}"
                yield Fault("partitions", f"says {said}, but it is {right[0]}", details, is_live)

        elected = real_new_leaders(facts)
        if elected != answer["newLeadersByBroker"]:
            details = f"{elected}, not {answer['newLeadersByBroker']}"
            yield Fault("leaders", "other new leaders", details, is_live)

    has_majority = answer["voters"]["hasMajority"]
    if has_majority is False and answer["newLeadersByBroker"]:
        yield Fault("quorum", "new leaders without a quorum", answer["newLeadersByBroker"], True)
    if has_majority is not None and has_majority != facts["hasQuorum"]:
        details = f"already down: {facts['down']}"
        yield Fault("quorum", f"hasMajority is {has_majority}", details, is_live)

    if saved["status"] and fenced - at_risk:
        has_all_files = view in ("live", "copy")
        yield Fault("status", "misses a fenced broker", sorted(fenced - at_risk), has_all_files)
    if facts["hasQuorum"] and at_risk - fenced:
        survivors = sorted(at_risk - fenced)
        is_binding = is_live and seed < FIRST_FAILOVER
        yield Fault("alarms", "a broker that could be cut off survived", survivors, is_binding)

    if saved["status"] and not is_harmed and not at_risk:
        yield Fault("status", "a false no", saved["headline"], is_live)
    elif is_harmed and not saved["status"]:
        if names_failed_assumption(facts, answer, saved["headline"]):
            yield Fault(
                "status", "a false yes that names its assumption", saved["headline"], is_live
            )
        else:
            yield Fault("status", "a false yes", saved["headline"], True)


def score(folders):
    """Prints an example of each kind of fault, its seeds, and a score. Returns the exit status."""
    seeds_by_kind = collections.defaultdict(set)
    seeds_by_law = collections.defaultdict(set)
    for folder in folders:
        seed = int(folder.name.removeprefix("seed-"))
        for view in VIEWS:
            saved = json.loads((folder / f"{view}.json").read_text())
            for fault in find_faults(seed, read_facts(folder), saved, view):
                label = "WRONG" if fault.is_binding else "differs"
                kind = f"{label}: {view}: {fault.law}: {fault.kind}"
                if not seeds_by_kind[kind]:
                    print(f"{folder.name}: {kind}: {saved['command']}: {fault.details}")
                seeds_by_kind[kind].add(seed)
                seeds_by_law[view, fault.law].add(seed)

    print()
    for kind, seeds in sorted(seeds_by_kind.items()):
        print(f"{len(seeds):4} {kind} (seeds {' '.join(map(str, sorted(seeds)))})")
    for view in VIEWS:
        scores = ", ".join(f"{law} {len(folders) - len(seeds_by_law[view, law])}" for law in LAWS)
        print(f"Of {len(folders)} seeds, these keep the law in the view {view}: {scores}")

    if not folders:
        return 2
    return int(any(kind.startswith("WRONG") for kind in seeds_by_kind))
