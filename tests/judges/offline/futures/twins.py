"""The directories of a seed, and the gates that are put to them."""

import collections
import itertools
import random
from pathlib import Path

from judges.offline.futures.stories import PLOTS, idle, save, tell_at_random, tell_plot
from judges.offline.rewind.past import effect, mistakes
from judges.offline.rewind.twins import cut, past, run

PLOT_EVERY = 5  # seeds
Gate = collections.namedtuple("Gate", "command period selection risk said true")
# Some risks, and the tables of `Past` in which something must change for them.
RISK_TABLES = {
    "topic-removed": {"topics"},
    "retention-cut": {"topics", "configs"},
    "min-isr-lowered": {"topics", "configs"},
    "replicas-lost": {"topics", "partitions"},
    "partition-offline": {"topics", "partitions"},
    "broker-removed": {"brokers"},
    "quota-too-low": {"quotas"},
    "acl-opened": {"acls"},
    "locked-out": {"acls", "scram"},
    "scram-weakened": {"scram"},
}


class Twins:
    """A folder with `whole` and `kept`, and periods to ask about. A period may have no end."""

    def __init__(self, binary, folder, periods, rng):
        self.binary = binary
        self.folder = folder
        self.periods = periods
        self.rng = rng
        self.past = past(folder / "kept")
        self.truth = past(folder / "whole")
        self.gates = None

    def ask_gates(self):
        """The questions depend only on the whole, so that two binaries get the same ones."""
        if self.gates is None:
            self.gates = [it for period in self.periods for it in self.gates_of(period)]
        return self.gates

    def gates_of(self, period):
        def ask(selection, risk):
            only = [f"--only={selection}"] if selection else []
            command = "diff", *options(period), *only, f"--fail-on={risk}"
            answers = [run(self.binary, self.folder / it, *command) for it in ("kept", "whole")]
            return Gate(command, period, selection, risk, *answers)

        everything = ask(None, "high")
        changed = {it["topic"] for it in everything.true.get("changes", []) if it.get("topic")}
        topic = self.rng.choice(sorted(changed or self.truth.names.values()) or ["t"])
        gates = [everything, ask("settings", "high"), ask(f"topic:{topic}", "high")]
        hits = sorted({(it.selection or "", code) for it in gates for _, code in risks(it.true)})
        hits = self.rng.sample(hits, min(4, len(hits)))
        return gates + [ask(*it) for it in hits] + [ask(None, self.rng.choice(list(RISK_TABLES)))]


def options(period):
    return [f"--{name}={it}" for name, it in zip(("from", "to"), period)]


def written(binary, seed):
    """The twins, of whose periods the first two end by T."""
    rng = random.Random(seed)
    folder = Path(f"stories/{seed}")
    if seed % PLOT_EVERY == 0:
        first, moments, ends = tell_plot(seed, PLOTS[seed // PLOT_EVERY % len(PLOTS)])
    else:
        first, moments, ends = tell_at_random(seed, rng)
    end = max(it.next for it in ends) + 2
    for place, cluster in zip([folder, folder / "other"], ends):
        while cluster.next < end:
            idle(cluster)
        save(place / "whole", cluster, first)
        save(place / "kept", cluster)

    steps = list(itertools.pairwise(moments))
    periods = [steps[-1], (rng.choice(moments[:-2]), moments[-1]), rng.choice(steps[:-1])]
    twins = Twins(binary, folder, periods, rng)
    known = [it for it in [*twins.past.moments(), end - 2] if not unknowns(twins, it)]
    periods.append(rng.choice([(rng.choice(moments),), (known[0], end - 1)]))

    other = past(folder / "other/kept")
    for it in moments:
        state = twins.past.at(it)
        assert state.objects() == other.at(it).objects(), f"seed {seed}: the futures reveal more"
        assert not any(mistakes(state, twins.truth.at(it).objects())), f"seed {seed}: untrue"
    return twins


def real(binary, seed):
    case = cut(binary, seed)
    rng = random.Random(seed)
    moments = [*case.past.moments(), case.past.end - 1]
    starts = [rng.randrange(len(moments) - 1) for _ in range(3)]
    periods = [(moments[it], rng.choice(moments[it + 1 : it + 8])) for it in starts]
    return Twins(binary, case.kept.parent, periods, rng)


def risks(answer):
    changes = answer.get("changes", [])
    return {(it["object"], risk["code"]) for it in changes for risk in it["risks"]}


def unknowns(twins, moment):
    """The keys of the objects that are not wholly known. It errs towards too many."""
    state = twins.past.at(moment).objects()
    true = twins.truth.at(moment).objects()
    found = {key for key in state | true if state.get(key, "absent") != true.get(key, "absent")}
    for it in twins.past.records:
        # `Past` has no model of these.
        if moment < it.offset < twins.past.end:
            if it.type == "BrokerRegistrationChange" and it.data["CordonedLogDirs"] is not None:
                found.add(("brokers", "", it.data["BrokerId"]))
            elif it.type not in ("NoOp", "ClearElr") and not effect(it):
                found.add((it.type, "", ""))
    return found
