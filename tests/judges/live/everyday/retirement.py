"""Retires the leader of the voters with the steps of `preflight --unregister`, on stock Kafka."""

import re
import shlex
import time

from judges.live.everyday.drill import Drill, check
from judges.live.everyday.month import NEW_CONTROLLER
from judges.support.nodes import wait_for

RELEASE = "4.4.0"
STATIC_SEED = 2
DYNAMIC_SEED = 5
SEPARATE = dict.fromkeys((1, 2, 3, 7), "controller") | dict.fromkeys((4, 5, 6), "broker")
PAIR = dict.fromkeys((1, 2), "controller") | dict.fromkeys((4, 5, 6), "broker")
ONLY_VOTER = {1: "controller"} | dict.fromkeys((4, 5, 6), "broker")
COMBINED = dict.fromkeys((3, 4, 5, 6), "broker,controller")
LAYOUTS = {
    "static-voter": (STATIC_SEED, SEPARATE),
    "static-combined": (STATIC_SEED, COMBINED),
    "dynamic-voter": (DYNAMIC_SEED, SEPARATE),
    "dynamic-combined": (DYNAMIC_SEED, COMBINED),
    "auto-join": (DYNAMIC_SEED, SEPARATE),
    "auto-join-pair": (DYNAMIC_SEED, PAIR),
    "only-voter": (DYNAMIC_SEED, ONLY_VOTER),
}
SESSION_SECONDS = 15
AUTO_JOIN = "controller.quorum.auto.join.enable"
# What a step without a command says, and the method that does it to the nodes that it names.
MANUAL_STEPS = {
    r"controller (\d+) is the only voter, .* --no-initial-controllers": "format_new_voter",
    r"start the new controller()": "start_new_voter",
    r"make sure that \S+ lists the new voter() on brokers? .*": "list_new_voter",
    r"move all replicas away from node (\d+) .*": "drain",
    r"restart controller (\d+), so that another voter becomes the leader": "hand_over_leadership",
    r"remove controller (\d+) from controller.quorum.voters on every other node": "unlist",
    r"restart controllers (.*) one at a time, ending with the leader\. Keep .*": "restart_voters",
    r"make sure that \S+ lists voters? (.*) on brokers? .*": "list_voters",
    r"stop (?:controller|node) (\d+) and disable automatic restarts.*": "take_down",
    rf"restart controller (\d+) with {AUTO_JOIN}=false.* pauses .*": "disable_auto_join",
    r"restart brokers (.*) one at a time, .*": "restart_each",
}


class Retirement(Drill):
    def __init__(self, binary, layout):
        super().__init__(binary, RELEASE, *LAYOUTS[layout])
        self.commits = 0
        self.listed_by_brokers = self.voters
        self.has_auto_join = layout.startswith("auto-join")
        if self.has_auto_join:
            self.edits |= dict.fromkeys(self.voters, f"{AUTO_JOIN}=true\n")

    def run(self):
        self.start_all()
        self.tool("topics --create --topic orders --partitions 4 --replication-factor 2")
        self.settle()
        retired = self.facts["leader"]
        if self.has_auto_join:
            self.check_that_it_rejoins(retired)
        if self.is_dynamic:
            # As in a cluster that has grown from this one controller.
            self.restart_brokers_with([retired])

        for step in self.ask("preflight", "live", "--unregister", str(retired))["steps"]:
            print("-", step["summary"], flush=True)
            self.carry_out(step)
            self.check_majority()
            errors = [it["code"] for it in self.problems() if it["severity"] == "error"]
            check(not errors, f"audit has the errors {errors} after this step")

        # A controller that was left running would have registered again by now.
        time.sleep(3)
        self.settle()
        check(str(retired) not in self.facts["voters"], "the controller is still a voter")
        for table in ("controllers", "brokers"):
            ids = [row["id"] for row in self.ask("list", "live", table)["rows"]]
            check(retired not in ids, f"the node is still among the {table}")
        for path in ("live", *(f"live/node-{node}" for node in self.running())):
            codes = [problem["code"] for problem in self.problems(path)]
            check(not codes, f"audit {path} reports {codes}")

        # The retired leader told the brokers of its successor. They must find the next one too.
        if len(self.facts["voters"]) > 2:
            self.restart_each(self.facts["leader"])
        elif len(self.facts["voters"]) == 1:
            self.check_brokers_find_only_voter()

    def check_brokers_find_only_voter(self):
        """A broker that has lost the quorum is fenced when its session ends."""
        voter = self.facts["leader"]
        self.take_down(voter)
        self.start(voter)
        time.sleep(SESSION_SECONDS + 5)
        unfenced = sorted(self.fresh_facts()["unfenced"])
        check(unfenced == self.running("broker"), f"only brokers {unfenced} are up")
        self.check_majority()

    def check_that_it_rejoins(self, node):
        """Removes a voter while it runs. Kafka must take it back, and `audit` must say so."""
        steps = self.ask("preflight", "live", "--unregister", str(node))["steps"]
        commands = [step["command"]["argv"] for step in steps if step["command"]]
        [removal] = [argv for argv in commands if "remove-controller" in argv]
        self.run_command(removal)

        def is_reported():
            return any(it["code"] == "returned-controller" for it in self.problems())

        wait_for("the warning about its return", is_reported, interval=3)
        check(str(node) in self.fresh_facts()["voters"], "the controller has not rejoined")

    def disable_auto_join(self, node):
        self.take_down(node)
        self.edits[node] = f"{AUTO_JOIN}=false\n"
        self.start(node)

    def carry_out(self, step):
        if step["command"] and "add-controller" in step["command"]["argv"]:
            self.add_new_voter(step["command"]["argv"])
            return
        if step["command"]:
            self.run_command(step["command"]["argv"])
            return

        for pattern, method in MANUAL_STEPS.items():
            if found := re.fullmatch(pattern, step["summary"]):
                getattr(self, method)(*(int(it) for it in re.findall(r"\d+", found[1])))
                return
        check(False, "the drill does not know how to do this")

    def format_new_voter(self, _only_voter):
        self.add_node(NEW_CONTROLLER, "controller", self.release)
        self.format(NEW_CONTROLLER)

    def start_new_voter(self):
        self.start(NEW_CONTROLLER)

    def add_new_voter(self, argv):
        """The command is for the new controller's directory. Kafka refuses it while that lags."""
        file = f"live/node-{NEW_CONTROLLER}/server.properties"
        line = shlex.join(
            ["quorum", *(file if it == "server.properties" else it for it in argv[1:])]
        )

        def is_added():
            self.tool(line, must_succeed=False)
            return str(NEW_CONTROLLER) in self.fresh_facts()["voters"]

        wait_for("the new voter", is_added, interval=2)
        self.voters = [*self.voters, NEW_CONTROLLER]

    def list_new_voter(self):
        self.restart_brokers_with([NEW_CONTROLLER])

    def check_majority(self):
        """Commits a change. No stopped node is started meanwhile, so the others are a majority."""
        self.commits += 1
        line = f"configs --alter --user drill --add-config producer_byte_rate={self.commits}000000"
        wait_for("a majority", lambda: self.tool(line, must_succeed=False)["accepted"])

    def bootstrap_voters(self, node):
        return self.voters if node in self.voters else self.listed_by_brokers

    def restart_brokers_with(self, voters):
        self.listed_by_brokers = voters
        self.restart_each(*(it for it in self.with_role("broker") if it not in self.voters))

    def list_voters(self, *voters):
        self.restart_brokers_with(voters)

    def unlist(self, node):
        self.voters.remove(node)
        self.edit_files(it for it in self.nodes if it != node)

    def restart_voters(self, *nodes):
        remaining = list(nodes)
        while remaining:
            leader = self.fresh_facts()["leader"]
            node = min(remaining, key=lambda it: it == leader)
            remaining.remove(node)
            self.restart_each(node)

    def restart_each(self, *nodes):
        for node in nodes:
            self.take_down(node)
            self.check_majority()
            self.start(node)
