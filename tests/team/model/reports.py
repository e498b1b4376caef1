"""The steps and messages of a run, as text, as JSON and as an event log."""

import collections

from tests.team.model import values


class Report:
    """What one run has done or planned. Providers use it as their `EngineLog`."""

    def __init__(self, *, is_preview):
        self.is_preview = is_preview
        self.steps = []
        self.diagnostics = []
        self._events = []

    @property
    def has_failed(self):
        return any(item["severity"] == "error" for item in self.diagnostics)

    def add_step(self, operation, old, new, paths=()):
        entry = new or old
        step = {"op": operation, "urn": entry["urn"], "type": entry["type"]}
        if operation != "same":
            self.steps.append(step | {"oldState": old, "newState": new})

        step |= values.mask({"old": old, "new": new})
        step["detailedDiff"] = {path: {"diffKind": "update"} for path in paths}
        is_replacement = operation == "create-replacement"
        for name in [operation, "replace"] if is_replacement else [operation]:
            event = {"metadata": step | {"op": name}, "planning": self.is_preview}
            self._events += [{"resourcePreEvent": event}, {"resOutputsEvent": event}]

    def log(self, severity, urn, message):
        self.diagnostics.append({"severity": severity, "urn": urn, "message": message})

    def progress(self, urn, message):
        """Drop a line that Pulumi shows only while a step runs."""

    def info(self, urn, message):
        self.log("info", urn, message)

    def warn(self, urn, message):
        self.log("warning", urn, message)

    def error(self, urn, message):
        self.log("error", urn, message)

    def make_text(self):
        lines = ["Previewing update:" if self.is_preview else "Updating:"]
        for step in self.steps:
            name = step["urn"].rpartition("::")[2]
            lines.append(f"    {step['type']} {name} {step['op']}")
        for item in self.diagnostics:
            lines.append(f"    {item['severity']}: {item['message']}")
        return "\n".join(lines) + "\n"

    def make_json(self):
        """Return the output of `preview --json`, which has one step for a replacement."""
        steps = [
            step | {"op": "replace"} if step["op"] == "create-replacement" else step
            for step in self.steps
            if step["op"] != "delete-replaced"
        ]
        diagnostics = []
        for item in self.diagnostics:
            prefix = "" if item["severity"] == "info" else f"{item['severity']}: "
            diagnostics.append(item | {"message": f"{prefix}{item['message']}\n"})
        return {
            "steps": values.mask(steps),
            "diagnostics": diagnostics,
            "changeSummary": collections.Counter(step["op"] for step in steps),
        }

    def list_events(self):
        events = list(self._events)
        for item in self.diagnostics:
            colored = f"<{{%reset%}}>{item['message']}<{{%reset%}}>\n"
            events.append({"diagnosticEvent": item | {"message": colored}})
        return [*events, {"summaryEvent": {"isPreview": self.is_preview}}]
