"""What a story is, and how it reads the answer of `audit`."""

import shlex

STORIES = {}


def story(function):
    """Registers a function that takes a Cluster. Its docstring says what the state is."""
    STORIES[function.__name__.replace("_", "-")] = function
    return function


def story_on_both_releases(function):
    """Like `story`, and registers it a second time with all nodes on Kafka 3.9."""

    def on_3_9(cluster):
        """The same on Kafka 3.9.2."""
        cluster.servers.old_release = "3.9.2"
        cluster.servers.old_nodes.update(range(1, 8))
        function(cluster)

    story(function)
    on_3_9.__name__ = f"{function.__name__}_on_3_9"
    story(on_3_9)
    return function


class AdviceChanged(Exception):
    """`audit` no longer says what a story follows."""


class LostRace(Exception):
    """Kafka left the state that a story is about before `audit` could see it."""


class Audit:
    def __init__(self, answer, page):
        self.page = page
        self.problems = []
        self.steps = []
        self.start = None
        self.verdict = None
        for cluster in answer["clusters"]:
            self.steps += cluster["plan"]["steps"]
            self.start = cluster["start"]
            self.verdict = cluster["start"]["verdict"]
            for problem in cluster["problems"]:
                self.problems += [problem, *problem["symptoms"]]
        self.codes = {problem["code"] for problem in self.problems}
        self.alarms = {it["code"] for it in self.problems if it["severity"] != "info"}

    def __str__(self):
        return " ".join(sorted(self.codes))

    def mentions(self, words):
        return words in str(self.problems)

    def fixes(self, code):
        return [fix for it in self.problems if it["code"] == code for fix in it["fixes"]]

    def commands(self, code):
        return [shlex.join(fix["command"]["argv"]) for fix in self.fixes(code) if fix["command"]]

    def advises(self, code, words):
        """Returns the first fix that has these words."""
        for fix in self.fixes(code):
            if words.lower() in fix["summary"].lower():
                return fix
        raise AdviceChanged(f"{code}: {words}")

    def warning(self, code, words):
        """Returns the warning of the fix that has these words, or "" if it has none."""
        condition = self.advises(code, words)["onlyIf"]
        return condition["summary"] if condition and condition["kind"] == "dangerous" else ""
