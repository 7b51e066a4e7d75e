"""Each law returns its faults, or None if it does not apply to an answer."""

import json
from collections import namedtuple

from judges.offline.starts.advice import Action, find_loss, read_lists
from judges.offline.starts.cluster import VOTERS
from judges.offline.starts.views import VIEWS_WITH_DISKS, config_options
from judges.support import kraftlens

Case = namedtuple("Case", "binary cluster root view answer")


def audit(binary, *paths):
    (answer,) = json.loads(kraftlens.output(binary, "audit", *paths, "-o", "json"))["clusters"]
    assert not answer["damage"], f"the files of {paths} count as damaged"
    return answer


def audit_view(binary, root, view):
    options = [] if view in VIEWS_WITH_DISKS else config_options(root)
    return audit(binary, root / view, *options)


def find_losses(cluster, answer):
    cluster = cluster.under_worst_controller()
    lists = read_lists(answer)
    if kraftlens.shows_no_risk(answer["start"]):
        lists["the verdict"] = [Action("start", list(cluster.brokers))]

    faults = []
    for name, actions in lists.items():
        if loss := find_loss(cluster, actions):
            faults.append(f"{name} allows: {loss}")
    return faults


def no_loss(case):
    # Only this view has the brokers' files.
    if case.view == "disks":
        return find_losses(case.cluster.under_edited_retention(), case.answer)
    return find_losses(case.cluster, case.answer)


def find_proven(case):
    """The stopped brokers whose start this view proves harmless."""
    cluster = case.cluster
    recorded = cluster.recorded()
    proven = [id for id in recorded.stopped() if recorded.is_proven(id)]
    if case.view == "snapshot" and cluster.setup.replicas > 1:
        snapshot_at, _ = cluster.late_snapshot
        return [id for id in proven if recorded.brokers[id].last_in_isr >= snapshot_at]

    if case.view == "disks" and cluster.has_edited_retention:
        return []

    # The disks may show a danger, whose steps concern all nodes.
    has_all_folders = all(broker.has_folder for broker in cluster.brokers.values())
    if case.view in VIEWS_WITH_DISKS and (proven != cluster.stopped() or not has_all_folders):
        return []
    return proven


def steps_before_start(actions, id):
    """None if the actions do not start that broker."""
    for index, action in enumerate(actions):
        if action.kind == "start" and id in action.nodes:
            return actions[:index]
    return None


def calm(case):
    proven = find_proven(case)
    if not proven:
        return None

    faults = []
    for id in proven:
        is_advised = False
        for name, actions in read_lists(case.answer).items():
            before = steps_before_start(actions, id)
            is_advised |= before is not None
            has_check = any(action.kind == "check" for action in before or [])
            if has_check or any(it.kind == "backup" and id in it.nodes for it in actions):
                faults.append(f"{name} guards broker {id}")
        if not is_advised:
            faults.append(f"nothing says to start broker {id}")
    return faults


def find_checks(answer):
    """Includes those that have a condition."""
    lists = read_lists(answer, is_wanted=lambda step: True)
    return [action for actions in lists.values() for action in actions if action.kind == "check"]


def check_ends(case):
    checks = find_checks(case.answer)
    if not checks:
        return None
    if case.view in VIEWS_WITH_DISKS:
        return ["a check remains although every directory was passed"]

    named = sorted({id for check in checks for id in check.nodes})
    paths = [case.root / "disks" / f"node-{id}" for id in named]
    controller = case.root / case.view / f"node-{VOTERS[0]}"
    answer = audit(case.binary, controller, *paths, *config_options(case.root))

    faults = [f"after the check, {loss}" for loss in find_losses(case.cluster, answer)]
    if find_checks(answer):
        faults.append(f"a check remains after passing nodes {named}")
    return faults


def no_idle_wait(case):
    cluster = case.cluster.recorded()
    unelectable = [id for id in cluster.stopped() if not cluster.could_be_elected(id)]
    if not unelectable or case.view == "no-configs":
        return None

    faults = []
    for name, actions in read_lists(case.answer).items():
        for id in unelectable:
            before = steps_before_start(actions, id) or []
            if any(it.kind == "wait-for-leaders" and id in it.nodes for it in before):
                faults.append(f"{name} makes broker {id} wait")
    return faults


LAWS = {"no-loss": no_loss, "calm": calm, "check-ends": check_ends, "no-idle-wait": no_idle_wait}
